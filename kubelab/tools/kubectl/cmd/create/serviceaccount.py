"""kubectl create serviceaccount.

Upstream: k8s.io/kubectl/pkg/cmd/create/create_serviceaccount.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.tools.kubectl.flags import name_from_args
from kubelab.tools.kubectl.session import Session


def generate_service_account(session: Session, args: list[str]) -> Any:
    name = name_from_args(session.flags, args)
    return {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}}
