"""kubectl create poddisruptionbudget.

Upstream: k8s.io/kubectl/pkg/cmd/create/create_pdb.go.
"""

from __future__ import annotations

import re
from typing import Any

from kubelab.tools.kubectl.cmd.create.util import new_object
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.flags import name_from_args
from kubelab.tools.kubectl.session import Session


def generate_pdb(session: Session, args: list[str]) -> Any:
    flags, name = session.flags, name_from_args(session.flags, args)
    if not flags.has("selector"):
        raise make_command_error("a selector must be specified")
    if flags.has("min-available") == flags.has("max-unavailable"):
        raise make_command_error(
            "one of min-available or max-unavailable must be specified"
            if not flags.has("min-available")
            else "min-available and max-unavailable cannot be both specified"
        )
    labels = dict(pair.partition("=")[::2] for pair in flags.get_string("selector").split(","))
    field, flag = (
        ("minAvailable", "min-available")
        if flags.has("min-available")
        else ("maxUnavailable", "max-unavailable")
    )
    text = flags.get_string(flag)
    if not re.fullmatch("[0-9]+%?", text):
        raise make_command_error(f"invalid format specified for {flag}")
    counts = ("currentHealthy", "desiredHealthy", "disruptionsAllowed", "expectedPods")
    return {
        **new_object("policy/v1", "PodDisruptionBudget", name),
        "spec": {field: int(text) if text.isdigit() else text, "selector": {"matchLabels": labels}},
        "status": dict.fromkeys(counts, 0),
    }
