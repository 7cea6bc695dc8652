"""kubectl create quota.

Upstream: k8s.io/kubectl/pkg/cmd/create/create_quota.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import quantity
from kubelab.tools.kubectl.cmd.create.util import new_object
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.flags import name_from_args
from kubelab.tools.kubectl.session import Session


def generate_quota(session: Session, args: list[str]) -> Any:
    name = name_from_args(session.flags, args)
    hard: dict[str, str] = {}
    for pair in filter(None, session.flags.get_string("hard").split(",")):
        resource, equals, amount = pair.partition("=")
        if not equals:
            raise make_command_error(f"Invalid argument syntax {pair}, expected <resource>=<value>")
        try:
            quantity.parse(amount)
        except ValueError as error:
            raise make_command_error(str(error)) from None
        hard[resource] = amount
    spec: dict[str, Any] = {"hard": hard} if hard else {}
    if session.flags.has("scopes"):
        spec["scopes"] = session.flags.get_string("scopes").split(",")
    return {**new_object("v1", "ResourceQuota", name), "spec": spec, "status": {}}
