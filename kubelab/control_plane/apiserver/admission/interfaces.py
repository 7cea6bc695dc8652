"""What an admission plugin receives, and how it refuses a request or asks for a retry.

Upstream: k8s.io/apiserver/pkg/admission/interfaces.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from kubelab.api import errors
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, get, name_of
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer


class AdmissionRequest(NamedTuple):
    """A CREATE, UPDATE, DELETE or CONNECT. For the last two, `obj` is empty."""

    server: APIServer
    pending: PendingRequest
    kind: Kind
    operation: str
    obj: Obj
    old: Obj | None = None

    def forbid(self, reason: str) -> errors.ApiError:
        """Return the error with which a plugin refuses the request."""
        return errors.new_forbidden(self.kind, self.pending.route.name or self.display_name, reason)

    @property
    def display_name(self) -> str:
        """The object's name for error messages, falling back to its generateName."""
        prefix = get(self.obj, "metadata", "generateName", default="Unknown")
        return name_of(self.obj) or str(prefix)


class RetryAdmission(Exception):
    """Raised to retry admission shortly. The client gets `error` after `tries` attempts."""

    def __init__(self, error: errors.ApiError, tries: int = 10) -> None:
        super().__init__(str(error))
        self.error = error
        self.tries = tries
