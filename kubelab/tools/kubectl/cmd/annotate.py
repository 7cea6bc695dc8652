"""kubectl annotate: add, change or remove annotations.

Upstream: k8s.io/kubectl/pkg/cmd/annotate.
"""

from __future__ import annotations

from kubelab.tools.kubectl.cmd.label import update_metadata
from kubelab.tools.kubectl.session import Session


def annotate(session: Session, args: list[str]) -> None:
    """Run `kubectl annotate`."""
    update_metadata(session, args, "annotations")
