"""kubectl create namespace.

Upstream: k8s.io/kubectl/pkg/cmd/create/create_namespace.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.tools.kubectl.flags import name_from_args
from kubelab.tools.kubectl.session import Session


def generate_namespace(session: Session, args: list[str]) -> Any:
    return {
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {"name": name_from_args(session.flags, args)},
        "spec": {},
        "status": {},
    }
