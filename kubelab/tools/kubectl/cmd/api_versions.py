"""kubectl api-versions: list the API groups and versions that the server offers.

Upstream: k8s.io/kubectl/pkg/cmd/apiresources/apiversions.go.
"""

from __future__ import annotations

from kubelab.api import kinds
from kubelab.tools.kubectl.cmd.api_resources import reject_arguments
from kubelab.tools.kubectl.resources import discover_custom_versions
from kubelab.tools.kubectl.session import Session


def api_versions(session: Session, args: list[str]) -> None:
    """Run `kubectl api-versions`."""
    reject_arguments("api-versions", args)
    known = {kind.api_version for kind in kinds.ALL}
    session.out += [
        f"{version}\n" for version in sorted(known.union(discover_custom_versions(session)))
    ]
