"""kubectl plugin list. The built-in kubectl does not run plugins.

Upstream: k8s.io/kubectl/pkg/cmd/plugin.
"""

from __future__ import annotations

from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.session import Session


def plugin(session: Session, args: list[str]) -> None:
    """Run `kubectl plugin`, which never finds any plugins."""
    raise make_command_error("unable to find any kubectl plugins in your PATH")
