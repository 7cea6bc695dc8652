"""The rules that release 0.14.0 added, and that can fail work which passed before.

A handed-in manifest does not say with which release it has worked. A component therefore announces
such a rule when it applies it, and the grader sends a manifest that then fails to review.
"""

from __future__ import annotations

from enum import Enum

from kubelab.sim.records.watchers import Watchers


class NewRule(Enum):
    """Each value is a clause for the teacher."""

    POSTGRES_MOUNT = "PostgreSQL 18 refuses a volume on /var/lib/postgresql/data"
    REFUSED_CLAIM = "a provisioner refuses a claim"
    PINNED_VOLUME = "a volume with Immediate binding is tied to one node"
    NO_EXPANSION = "a provisioner does not expand a volume"
    CERTIFICATE = "a certificate is rejected"
    BACKEND_PORT = "a route is rejected for the port of its backend"
    COREFILE = "CoreDNS rejects a Corefile"
    OTHER_NAME = "glibc ignores the records of a rewritten name"


_watchers: Watchers[NewRule] = Watchers()
watch = _watchers.watch


def announce(rule: NewRule) -> None:
    """Report that a rule has just been applied."""
    _watchers.announce([rule])
