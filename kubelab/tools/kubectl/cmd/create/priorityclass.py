"""kubectl create priorityclass.

Upstream: k8s.io/kubectl/pkg/cmd/create/create_priorityclass.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.tools.kubectl.cmd.create.util import new_object
from kubelab.tools.kubectl.flags import name_from_args
from kubelab.tools.kubectl.session import Session


def generate_priority_class(session: Session, args: list[str]) -> Any:
    flags, name = session.flags, name_from_args(session.flags, args)
    out = {
        **new_object("scheduling.k8s.io/v1", "PriorityClass", name),
        "value": flags.get_int("value"),
        "preemptionPolicy": flags.get_string("preemption-policy", "PreemptLowerPriority"),
    }
    if flags.on("global-default"):
        out["globalDefault"] = True
    if flags.has("description"):
        out["description"] = flags.get_string("description")
    return out
