"""The API server's background work: default roles, Event leases and etcd compaction.

Events are stored with an etcd lease, shared by many Events, so that they expire after an hour.
Every five minutes, the server compacts history that is more than five minutes old. If there are
several API servers, a transaction decides which one compacts.

Upstream: k8s.io/apiserver/pkg/storage/etcd3 (lease_manager.go, compact.go).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, cast

from kubelab.api import kinds
from kubelab.api.helpers.cordons import CORDON_EVENT_REASONS
from kubelab.api.objects import Obj, get, name_of
from kubelab.api.rbac.rule_resolver import CACHES as RIGHTS
from kubelab.control_plane.apiserver import bootstrap, identity
from kubelab.control_plane.apiserver.access import role_reconciliation
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.control_plane.etcd import records
from kubelab.sim.kernel import SECOND, Component, RoutineTimer

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

COMPACTION_SECONDS = 300
RECONCILE_SECONDS = 0.1
# Upstream checks the `kubernetes` Service at this interval. Here, only a deletion starts the timer.
SERVICE_RECONCILE_SECONDS = 10
# An Event that waits for a new lease is created again, and draws a second UID from the stream that
# names pods. Recorded attempts name pods, so a cordon's Events must not change which Event waits.
SHARED_LEASE, CORDON_LEASE = 0, 1


class HousekeepingMixin(Component):
    """The `APIServer` mixin that runs background maintenance."""

    service_cidrs: tuple[str, ...]
    image_tag: str
    restored: bool
    watched: bool

    def start_housekeeping(self) -> None:
        """Initialize the state and start the periodic tasks."""
        # For each group of Events: its lease, when its reuse ends, and how often it was used.
        self.event_leases: dict[int, tuple[int, int, int]] = {}
        self.lease_waiters: dict[int, list[int]] = {}
        # Whether reconciliation of the default roles has been scheduled.
        self.reconciles = False
        self.compaction = (0, 0)
        # The revision of the previous round of compaction, which is at least five minutes old.
        self.old_revision = 0
        if not self.watched:
            self.after(COMPACTION_SECONDS, "compact", background=True)
        if self.restored:
            return
        # The identity Lease shows that this server is alive.
        self.identity = self.world.get_rng(f"{self.name}/identity").generate_uid()
        self.send(
            self.name, "request", self.name, 0, identity.build_create_request(*self.get_identity())
        )
        self.after(identity.RENEW_SECONDS, "renew_identity", background=True)

    def get_identity(self) -> tuple[str, str, int]:
        """Return the server's name, the ID of this run, and the current time."""
        return self.name, self.identity, self.now

    def routine(self, verb: str, args: tuple[Any, ...]) -> RoutineTimer | None:
        seconds = identity.RENEW_SECONDS * SECOND
        return RoutineTimer(seconds, free=True) if verb == "renew_identity" else None

    def renew_identity(self) -> None:
        """Renew the identity Lease every 10 seconds."""
        self.after(identity.RENEW_SECONDS, "renew_identity", background=True)
        self.send(
            self.name, "request", self.name, 0, identity.build_renew_request(*self.get_identity())
        )

    def etcd(self, method: str, request: Any, then: str, token: Any = 0) -> int:
        """Call etcd. Implemented by `APIServer`."""
        raise NotImplementedError

    def open_cache(self, prefix: str, pending: PendingRequest | None = None) -> bool:
        """Open the cache for a prefix and return whether it is ready. Implemented by
        `CacherMixin`.
        """
        raise NotImplementedError

    def resume(self, token: int) -> None:
        """Resume a suspended request. Implemented by `APIServer`."""
        raise NotImplementedError

    def fail_request(self, token: int, message: str) -> None:
        """Answer a suspended request with an internal error. Implemented by `APIServer`."""
        raise NotImplementedError

    def seed_roles(self) -> None:
        """Write the default roles to etcd, unless they already exist."""
        self.is_seed_retry_scheduled = False
        chance = self.world.get_rng(f"{self.name}/roles")
        # A control plane without static pods starts as a whole, so it gets its accounts at once.
        for request in bootstrap.iter_bootstrap_transactions(
            chance, self.timestamp, self.service_cidrs, with_accounts=not self.image_tag
        ):
            self.etcd("txn", request, "on_roles_seeded")

    def on_roles_seeded(self, result: Any, token: int) -> None:
        """Retry a failed write of the default roles, or reconcile them if they already existed."""
        if isinstance(result, records.Failure):
            # One retry repeats all of the transactions, however many of them have failed.
            if not self.is_seed_retry_scheduled:
                self.is_seed_retry_scheduled = True
                self.after(1, "seed_roles", background=True)
        elif not result.succeeded and not self.reconciles:
            self.reconciles = True
            self.after(RECONCILE_SECONDS, "reconcile_roles")

    def reconcile_roles(self) -> None:
        """Restore the default roles of an existing cluster."""
        if not all(self.open_cache(prefix) for prefix in sorted(RIGHTS)):
            self.after(RECONCILE_SECONDS, "reconcile_roles")
            return
        mended = []
        for method, path, body in role_reconciliation.iter_reconcile_requests(
            cast("APIServer", self)
        ):
            mended.append(path)
            request = role_reconciliation.build_loopback_request(method, path, body)
            self.send(self.name, "request", self.name, 0, request)
        self.note(mended=mended)

    def on_delete_requested(self, path: str) -> None:
        """Schedule a check of the `kubernetes` Service if a request may delete a part of it."""
        if not self.restored and bootstrap.KUBERNETES_SERVICE_PATH.search(path):
            self.after(SERVICE_RECONCILE_SECONDS, "reconcile_kubernetes_service")

    def reconcile_kubernetes_service(self) -> None:
        """Create the `kubernetes` Service and its endpoints again if they are missing."""
        server, missing = cast("APIServer", self), []
        for obj in bootstrap.build_bootstrap_objects(server.address, *server.service_cidrs[:1]):
            prefix = kinds.get_by_kind(obj["apiVersion"], obj["kind"]).prefix
            if name_of(obj) == "kubernetes" and not server.get_cached_object(
                prefix, "default/kubernetes"
            ):
                missing.append(obj["kind"])
                self.send(self.name, "request", self.name, 0, bootstrap.build_create_request(obj))
        self.note(missing=missing)

    def acquire_event_lease(self, pending: PendingRequest, event: Obj | None) -> int:
        """Return the lease for storing an Event, or 0 if the request must wait for a new one."""
        group = CORDON_LEASE if get(event, "reason") in CORDON_EVENT_REASONS else SHARED_LEASE
        lease, until, count = self.event_leases.get(group, (0, 0, 0))
        if lease and self.now < until and count < 1000:
            self.event_leases[group] = (lease, until, count + 1)
            return lease
        waiting = self.lease_waiters.setdefault(group, [])
        waiting.append(pending.token)
        if len(waiting) == 1:
            request = records.LeaseGrantRequest(TTL=3660, ID=0)
            self.etcd("lease_grant", request, "on_lease_granted", group)
        return 0

    def on_lease_granted(self, result: Any, group: int) -> None:
        """Store a newly granted Event lease and resume the requests that were waiting for it."""
        waiting = self.lease_waiters.pop(group, [])
        if isinstance(result, records.Failure):
            # Asking again would go on forever while etcd is full.
            for waiter in waiting:
                self.fail_request(waiter, result.message)
            return
        self.event_leases[group] = (result.ID, self.now + 60 * SECOND, 0)
        for waiter in waiting:
            self.resume(waiter)

    def compact(self) -> None:
        """Try to claim the next compaction. This runs every five minutes."""
        self.after(COMPACTION_SECONDS, "compact", background=True)
        request = etcd_keys.build_compaction_txn(*self.compaction)
        self.etcd("txn", request, "on_compaction_claimed", 0)

    def on_compaction_claimed(self, result: Any, token: int) -> None:
        """Compact etcd if this server won the transaction."""
        if isinstance(result, records.Failure):
            return
        version, revision = self.compaction
        self.old_revision = revision
        if result.succeeded:
            self.compaction = (version + 1, result.header.revision)
            if revision:
                request = records.CompactionRequest(revision=revision)
                self.etcd("compact", request, "on_compacted", 0)
        else:
            self.compaction = etcd_keys.parse_lost_compaction(result)

    def on_compacted(self, result: Any, token: int) -> None:
        """Handle etcd's reply to a compaction, which requires no action."""
