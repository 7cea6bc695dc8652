"""How kubelab differs from the golden data of Kubernetes 1.36.2 because it follows 1.37."""

from __future__ import annotations

import re
from typing import Any

from tests.stories.realplane.compare import differences

# A pattern for the name of a recorded entry with one of its differences, and the source in 1.37.
ACCEPTED = {
    r'(?i)(hpa|autoscaler).*\.(generation|observedGeneration): real "\(nothing\)", kubelab 1$': (
        "HPAGeneration in pkg/registry/autoscaling/horizontalpodautoscaler/strategy.go"
    ),
    r"^hpa: minReplicas 0 .*(must be greater than or equal to 1|\.causes)": (
        "HPAScaleToZero in pkg/registry/autoscaling/horizontalpodautoscaler/strategy.go"
    ),
    r'^hpa: hpa .*conditions: only kubelab .*"NotScaledToZero"': (
        "HPAScaleToZero in pkg/controller/podautoscaler/horizontal.go"
    ),
    # There is one more check, and it scales the Deployment before its first rollout has ended.
    r"^hpa: (events .*\.count: real (2, kubelab 3|3, kubelab 4)|deployment .*\.conditions\[)": (
        "enqueueHPA in pkg/controller/podautoscaler/horizontal.go"
    ),
    r'\.updateStrategy\.rollingUpdate\.maxUnavailable: real "\(nothing\)", kubelab 1$': (
        "SetDefaults_StatefulSet in pkg/apis/apps/v1/defaults.go"
    ),
    r"^(CustomResourceDefinition \S+|custom resource definition as Table) .*\.(cells|columnDef)": (
        "pkg/registry/customresourcedefinition/tableconvertor in k8s.io/apiextensions-apiserver"
    ),
}


def list_other_differences(entry: str, recorded: Any, actual: Any) -> list[str]:
    """List the differences between two responses that no change in 1.37 explains."""
    lines = (f"{entry} {line}" for line in differences(recorded, actual))
    return [line for line in lines if not any(re.search(pattern, line) for pattern in ACCEPTED)]
