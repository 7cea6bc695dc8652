"""Helpers for the commands that patch objects.

Upstream: k8s.io/kubectl/pkg/cmd/util.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import Obj, freeze, get
from kubelab.tools.kubectl.paths import build_resource_path
from kubelab.tools.kubectl.resources import Target
from kubelab.tools.kubectl.session import Session


def get_dry_run_param(session: Session) -> str:
    """Return the query parameter for a server-side dry run, or ""."""
    return "&dryRun=All" if session.flags.get_string("dry-run") == "server" else ""


def is_client_dry_run(session: Session) -> bool:
    """Check whether this is a client-side dry run, which sends no writes."""
    return session.flags.get_string("dry-run") == "client"


def send_patch(
    session: Session, target: Target, change: Any, form: str, manager: str, subresource: str = ""
) -> Obj:
    """Send a patch and return the updated object. Raises ApiError on failure."""
    path = build_resource_path(target.kind, target.namespace, target.name, subresource)
    asked = (
        f"{path}?fieldManager={session.flags.get_string('field-manager', manager)}"
        f"{get_dry_run_param(session)}"
    )
    body = change if isinstance(change, bytes) else freeze(change)
    changed: Obj = session.call("PATCH", asked, body, {"Content-Type": form})
    return changed


def get_resource_version(obj: Obj) -> str:
    """Return the resourceVersion of an object, or "" if it has none."""
    return str(get(obj, "metadata", "resourceVersion", default=""))
