"""etcd's Maintenance and Cluster services: status, alarms, space, membership and leadership.

Membership, alarms and published names are replicated through Raft, just like keys (see
`ReplicatedState`). A member checks the database size before each write. If the write would exceed
the quota, the member raises the NOSPACE alarm, and all members reject writes that need space until
an operator clears it. Membership changes happen one at a time, and only when enough members are
connected. Unlike etcd, a member does not require its connections to be five seconds old.

Upstream: go.etcd.io/etcd/server/v3/etcdserver (`api/v3rpc/maintenance.go`, `quota.go`,
`server.go`), server/v3/etcdserver/api/membership and storage/quota.go.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any, NamedTuple

from kubelab.api.etcd_events import Membership
from kubelab.api.release import ETCD
from kubelab.control_plane.etcd import admin, records
from kubelab.control_plane.etcd.consensus.raftlog import ConfChange
from kubelab.control_plane.etcd.errors import (
    BAD_LEADER_TRANSFEREE,
    CANNOT_PROMOTE,
    INVALID_MEMBER_URLS,
    LEARNER_NOT_READY,
    MEMBER_NOT_FOUND,
    NO_SPACE,
    NOT_ENOUGH_STARTED,
    NOT_LEADER,
    PEER_URL_EXISTS,
    TIMED_OUT,
    TOO_MANY_LEARNERS,
    UNHEALTHY,
)
from kubelab.control_plane.etcd.records import Failure, ResponseHeader
from kubelab.control_plane.etcd.server.entries import Entry
from kubelab.control_plane.etcd.server.identity import (
    compute_added_member_id,
    compute_cluster_id,
    compute_member_id,
)
from kubelab.control_plane.etcd.server.peer import Peer
from kubelab.control_plane.etcd.server.pending_calls import PendingRead
from kubelab.control_plane.etcd.store import hashing, snapshot
from kubelab.control_plane.etcd.store.archive import Archive
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.control_plane.etcd.store.sizes import compute_size_bound
from kubelab.sim.kernel import SECOND

QUOTA_BYTES = 2 * 1024**3

# The space that a write may need beyond its payload, and an allowance for an API object.
OVERHEAD_BYTES = 256
OBJECT_BYTES = 16_384


class Attributes(NamedTuple):
    """The name and URLs of a member, if they do not follow from the name of its component."""

    component: str
    name: str
    peer_urls: tuple[str, ...]
    client_urls: tuple[str, ...] = ()


class ReplicatedState(NamedTuple):
    """The replicated state that a snapshot carries: member IDs, names, alarms and the keys."""

    ids: tuple[tuple[str, int], ...]
    published: tuple[str, ...]
    alarms: tuple[admin.AlarmMember, ...]
    version: str
    cluster_id: int
    image: Any
    attributes: tuple[Attributes, ...] = ()
    archive: Archive = Archive()


class MaintenanceMixin(Peer):
    """The part of a member that implements the Cluster and Maintenance services."""

    version = ETCD
    advertised: Attributes | None = None
    # Whether a new member could build this member's state by replaying the log from its start.
    is_log_replayable = True

    def __init__(
        self,
        name: str,
        *,
        members: tuple[str, ...] = (),
        joining: bool = False,
        quota_bytes: int = QUOTA_BYTES,
    ) -> None:
        super().__init__(name, members=members, joining=joining)
        self.store = Store()
        self.quota_bytes = quota_bytes
        self.ids = {} if joining else {n: compute_member_id(n) for n in members or (name,)}
        self.published: dict[str, None] = {}
        # This includes former members, so that a URL keeps its component when it is added again.
        self.attributes: dict[str, Attributes] = {}
        self.alarms: dict[admin.AlarmMember, None] = {}
        # The file only shrinks when defragmented. `grown` bounds its growth since it was measured.
        self.file_bytes = snapshot.EMPTY_BYTES
        self.grown = 0
        self.store.cluster_id = 0 if joining else compute_cluster_id(members or (name,))
        self.store.member_id = self.ids.get(name, 0)
        # Each membership that this member has applied, for inspecting the past.
        self.memberships: tuple[Membership, ...] = ()
        if not joining:
            self.record_membership(0, is_founding=True)

    # Status.

    def status(self, client: str, call_id: int, request: records.StatusRequest) -> None:
        """Respond with this member's status."""
        store, raft = self.store, self.raft
        used = self.measure_size()
        response = records.StatusResponse(
            store.build_header(),
            self.version,
            self.file_bytes,
            self.ids.get(raft.leader, 0),
            raft.log.last_index,
            raft.term,
            raft.applied,
            self._list_status_errors(),
            used,
            self.name in raft.learners,
            self.storage_version,
            self.quota_bytes,
            self.state,
            raft.commit,
            tuple(raft.log.entries),
        )
        self.answer(client, call_id, request, response)

    @property
    def state(self) -> str:
        """The member's role: `learner`, or its Raft role."""
        return "learner" if self.name in self.raft.learners else self.raft.role

    def _list_status_errors(self) -> tuple[str, ...]:
        leaderless = () if self.raft.leader else ("etcdserver: no leader",)
        raised = (f"memberID:{alarm.memberID} alarm:{alarm.alarm} " for alarm in self.alarms)
        return (*leaderless, *raised)

    def snapshot(self, client: str, call_id: int, request: records.SnapshotRequest) -> None:
        """Respond with a snapshot of the entire store."""
        blob = snapshot.dump(self.store)
        response = records.SnapshotResponse(self.store.build_header(), 0, blob, self.version)
        self.answer(client, call_id, request, response)

    def hash_kv(self, client: str, call_id: int, request: admin.HashKVRequest) -> None:
        """Respond with a checksum of the records up to a revision, which all members agree on."""
        store = self.store
        result: Any = hashing.hash_by_revision(store, request.revision)
        if not isinstance(result, Failure):
            at = request.revision or store.revision
            result = admin.HashKVResponse(store.build_header(), result, store.compacted, at)
        self.answer(client, call_id, request, result)

    # Storage quota.

    def measure_size(self) -> int:
        """Return the number of bytes in use, and grow the file size to at least that."""
        used = snapshot.estimate_size(self.store)
        self.file_bytes = max(self.file_bytes, used)
        self.grown = 0
        return used

    @contextmanager
    def noting_size(self) -> Iterator[None]:
        """Record the size of the file and of its used part, before and after some work."""
        self.note(used_before=self.measure_size(), bytes_before=self.file_bytes)
        yield
        self.note(used=self.measure_size(), bytes=self.file_bytes)

    def defragment(self, client: str, call_id: int, request: admin.DefragmentRequest) -> None:
        """Release unused space in the database file."""
        with self.noting_size():
            self.file_bytes = self.measure_size()
        response = admin.DefragmentResponse(self.store.build_header())
        self.answer(client, call_id, request, response)

    def check_quota(self, entry: Entry, bound: int) -> Failure | None:
        """Return NO_SPACE and raise the alarm if a write would exceed the quota, or else None.

        The exact size is only computed once the upper bounds (`bound`) of recent writes add up to
        enough that the database could be full.
        """
        if (
            self.is_out_of_space(entry)
            and self.file_bytes + estimate_cost(entry) > self.quota_bytes
        ):
            # Components keep retrying, and each attempt would measure the whole store again.
            return NO_SPACE
        self.grown += bound + OBJECT_BYTES
        if self.file_bytes + self.grown > self.quota_bytes and (cost := estimate_cost(entry)):
            self.measure_size()
            self.grown = OBJECT_BYTES
            if self.file_bytes + cost > self.quota_bytes:
                own_alarm = admin.AlarmMember(self.store.member_id, "NOSPACE")
                if own_alarm not in self.alarms:
                    request = admin.AlarmRequest("ACTIVATE", *own_alarm)
                    self.note(bytes=self.file_bytes, quota=self.quota_bytes)
                    self.propose(Entry("alarm", request, "", 0))
                return NO_SPACE
        return None

    def alarm(self, client: str, call_id: int, request: admin.AlarmRequest) -> None:
        """Propose a request that lists, raises or clears alarms."""
        self.propose(Entry("alarm", request, client, call_id))

    def apply_alarm(self, request: admin.AlarmRequest) -> admin.AlarmResponse:
        """Apply an alarm request, which has the same effect on every member."""
        requested = admin.AlarmMember(request.memberID, request.alarm)
        alarms: tuple[admin.AlarmMember, ...] = ()
        if request.action == "GET":
            alarms = tuple(a for a in self.alarms if request.alarm in ("NONE", a.alarm))
        elif request.action == "ACTIVATE":
            if request.alarm != "NONE":
                self.alarms[requested] = None
                alarms = (requested,)
        else:
            # Clear the alarm for the given member, or for all members if none is given.
            alarms = tuple(
                a
                for a in self.alarms
                if a.alarm == request.alarm and request.memberID in (0, a.memberID)
            )
            for ended in alarms:
                del self.alarms[ended]
        if alarms and request.action != "GET":
            self.note(alarms=[one.alarm for one in self.alarms])
        return admin.AlarmResponse(self.store.build_header(), alarms)

    def is_out_of_space(self, entry: Entry) -> bool:
        """Check whether the NOSPACE alarm prevents a write from being applied."""
        return any(a.alarm == "NOSPACE" for a in self.alarms) and bool(estimate_cost(entry))

    # Membership.

    def record_membership(self, event: int, *, is_founding: bool = False) -> None:
        """Record the voters and learners that this member knows as of an event."""
        raft = self.raft
        voters, learners = tuple(raft.voters), tuple(raft.learners)
        self.memberships += (Membership(event, raft.applied, voters, learners, is_founding),)

    def list_members(self) -> tuple[records.EtcdMember, ...]:
        """Return the members, sorted by ID."""
        return tuple(sorted(map(self._describe_member, self.ids)))

    def _describe_member(self, component: str) -> records.EtcdMember:
        default = Attributes(component, "", (f"http://{component}:2380",))
        _, name, peer_urls, client_urls = self.attributes.get(component, default)
        if component in self.published and not name:
            name, client_urls = component, (f"http://{component}:2379",)
        is_learner = component in self.raft.learners
        return records.EtcdMember(self.ids[component], name, peer_urls, client_urls, is_learner)

    def _get_membership_header(self) -> ResponseHeader:
        """Return the header for a membership response, which has no revision."""
        return self.store.build_header()._replace(revision=0)

    def member_list(self, client: str, call_id: int, request: records.MemberListRequest) -> None:
        """Respond with the list of members."""
        read = PendingRead("member_list", client, call_id, request)
        if request.linearizable:
            self.read_linearizable(read)
        else:
            self.serve(read)

    def member_add(self, client: str, call_id: int, request: admin.MemberAddRequest) -> None:
        """Add a voting member or a learner. The new member is started afterward."""
        known = (one for one in self.attributes.values() if {*one.peer_urls} & {*request.peerURLs})
        name = request.component or next(
            (one.component for one in known), parse_member_name(request.peerURLs)
        )
        refusal = None
        if not isinstance(self.world.components.get(name, self), Peer):
            refusal = INVALID_MEMBER_URLS
        elif name in self.ids:
            refusal = PEER_URL_EXISTS
        elif request.isLearner and self.raft.learners:
            refusal = TOO_MANY_LEARNERS
        else:
            refusal = self._check_addition(is_learner=request.isLearner)
        if refusal is not None:
            self.answer(client, call_id, request, refusal)
            return
        member_id = compute_added_member_id(name, self.now // SECOND)
        kind = "add_learner" if request.isLearner else "add"
        self.propose(ConfChange(kind, name, client, call_id, member_id, request.peerURLs))

    def member_remove(self, client: str, call_id: int, request: admin.MemberRemoveRequest) -> None:
        """Remove a member, which stops once it applies the change."""
        name = self._find_member_name(request.ID)
        refusal = None if name else MEMBER_NOT_FOUND
        if name in self.raft.voters:
            refusal = self._check_removal(name)
        if refusal is not None:
            self.answer(client, call_id, request, refusal)
            return
        self.propose(ConfChange("remove", name, client, call_id, request.ID))

    def member_promote(
        self, client: str, call_id: int, request: admin.MemberPromoteRequest
    ) -> None:
        """Promote a learner to a voter, provided that the leader sees it has nearly caught up."""
        read = PendingRead("member_promote", client, call_id, request)
        if not self.is_leader:
            self._track_call(client, call_id)
            if self.raft.leader:
                self.send(self.raft.leader, "forward_call", self.name, read)
            return
        refusal = self.check_promotion(request.ID)
        if refusal is not None:
            self.answer(client, call_id, request, refusal)
        else:
            self.propose(self.build_promotion(read))

    def build_promotion(self, read: PendingRead) -> ConfChange:
        """Build the configuration change that promotes a learner."""
        member_id = read.request.ID
        return ConfChange(
            "promote", self._find_member_name(member_id), read.client, read.call_id, member_id
        )

    def check_promotion(self, number: int) -> Failure | None:
        """Return the reason why a member cannot be promoted now, or None if it can."""
        raft, name = self.raft, self._find_member_name(number)
        if not name:
            return MEMBER_NOT_FOUND
        if name not in raft.learners:
            return CANNOT_PROMOTE
        if not self.is_leader:
            return TIMED_OUT
        if raft.progress[name].match * 10 < raft.log.last_index * 9:
            return LEARNER_NOT_READY
        return None

    def _find_member_name(self, member_id: int) -> str:
        return next((name for name, known in self.ids.items() if known == member_id), "")

    def _check_addition(self, *, is_learner: bool) -> Failure | None:
        """Reject a new member unless a quorum of the enlarged cluster exists without it.

        This is `mayAddMember` since etcd 3.6.11. Earlier releases needed every voter.
        """
        voters = self.raft.voters
        if len(voters) == 1:
            # A single voter could never grow otherwise.
            return None
        quorum = (len(voters) + 1) // 2 + 1
        if not is_learner and sum(name in self.published for name in voters) < quorum:
            return NOT_ENOUGH_STARTED
        return UNHEALTHY if len(self._list_connected_voters()) < quorum else None

    def _check_removal(self, voter: str) -> Failure | None:
        """Reject the removal of a voter that the quorum needs, as `mayRemoveMember` does."""
        remaining = [name for name in self.raft.voters if name != voter]
        quorum = len(remaining) // 2 + 1
        if sum(name in self.published for name in remaining) < quorum:
            return NOT_ENOUGH_STARTED
        connected = self._list_connected_voters()
        if voter in connected and len(connected) - 1 < quorum:
            return UNHEALTHY
        return None

    def _list_connected_voters(self) -> list[str]:
        """List this member and the voters to which it has a stream, whatever its Raft role."""
        return [name for name in self.raft.voters if name == self.name or self.is_connected(name)]

    def apply_change(self, change: ConfChange) -> None:
        """Apply a committed membership change and respond to the client that requested it."""
        if change.kind == "remove":
            self.ids.pop(change.member, None)
            self.published.pop(change.member, None)
            self.is_log_replayable = False
        elif change.kind != "promote":
            self.ids[change.member] = change.member_id or compute_member_id(change.member)
            if change.peer_urls:
                self.attributes[change.member] = Attributes(change.member, "", change.peer_urls)
            was_alone = change.member_id and len(self.ids) == 2
            if (was_alone or not self.is_log_replayable) and not self.raft.log.start:
                # Without the first entry, the leader has to send the new member a snapshot.
                self.raft.log.compact(1)
            if change.member == self.name:
                self.store.member_id = self.ids[self.name]
                self.publish()
            elif not change.member_id:
                self.store.cluster_id = compute_cluster_id(tuple(self.ids))
        self.record_membership(self.world.current or 0)
        self.note(membership=change.kind, member=change.member, voters=list(self.raft.voters))
        if change.client:
            result: Any = admin.MembersResponse(self._get_membership_header(), self.list_members())
            if change.kind.startswith("add"):
                listed = {member.ID: member for member in self.list_members()}
                added = listed[self.ids[change.member]]
                result = admin.MemberAddResponse(
                    self._get_membership_header(), added, self.list_members()
                )
            self.answer_applied(change.client, change.call_id, change, result)
        if change.kind == "remove" and change.member == self.name:
            self.after(0, "leave")

    def leave(self) -> None:
        """Stop this member after it has been removed from the cluster."""
        self.world.stop_component(self.name)

    def publish(self) -> None:
        """Publish this member's name and client URLs to the cluster, unless it already has."""
        if self.name in self.ids and self.name not in self.published:
            self.propose(Entry("publish", self.advertised or self.name, "", 0))

    def apply_publication(self, published: Attributes | str) -> None:
        """Record that a member has started, along with its name and URLs."""
        name = published if isinstance(published, str) else published.component
        if name in self.ids:
            self.published[name] = None
            if not isinstance(published, str):
                self.attributes[name] = published

    @property
    def storage_version(self) -> str:
        """The member's minor version, which is also the cluster's version that it proposes."""
        return f"{self.version.rpartition('.')[0]}.0"

    def advertise(self, flags: Mapping[str, str], image_tag: str) -> None:
        """Take the names, URLs and quota from etcd's flags, before the member starts."""
        self.version, self.is_log_replayable = image_tag.lstrip("v").partition("-")[0], False
        quota = flags.get("quota-backend-bytes", "")
        self.quota_bytes = int(quota if quota.isdecimal() else 0) or QUOTA_BYTES
        self.advertised = Attributes(
            self.name,
            flags.get("name", "default"),
            tuple(flags.get("initial-advertise-peer-urls", "http://localhost:2380").split(",")),
            tuple(flags.get("advertise-client-urls", "http://localhost:2379").split(",")),
        )
        initial = [pair.partition("=") for pair in flags.get("initial-cluster", "").split(",")]
        if not self.attributes and len(initial) == len(self.ids):
            for component, (name, _, url) in zip(self.ids, initial, strict=True):
                self.attributes[component] = Attributes(component, name, (url,))
        if self.attributes.get(self.name) != self.advertised:
            self.published.pop(self.name, None)

    # Leadership transfer.

    def move_leader(self, client: str, call_id: int, request: admin.MoveLeaderRequest) -> None:
        """Transfer leadership to another member. Only the leader accepts this request."""
        raft, target = self.raft, self._find_member_name(request.targetID)
        if not self.is_leader:
            self.answer(client, call_id, request, NOT_LEADER)
        elif target not in raft.voters:
            self.answer(client, call_id, request, BAD_LEADER_TRANSFEREE)
        elif target == self.name:
            self.answer(
                client, call_id, request, admin.MoveLeaderResponse(self.store.build_header())
            )
        else:
            self.note(target=target)
            self.moving = (client, call_id, target)
            self._track_call(client, call_id)
            raft.transfer(target, self._read_clock())
            self.ready()

    def finish_leader_transfer(self) -> None:
        """Respond to a pending leadership transfer once its target has become the leader."""
        if self.moving is not None and self.raft.leader == self.moving[2]:
            client, call_id, _ = self.moving
            self.moving = None
            response = admin.MoveLeaderResponse(self.store.build_header())
            self.answer(client, call_id, admin.MoveLeaderRequest(), response)

    moving: tuple[str, int, str] | None = None


def parse_member_name(urls: tuple[str, ...]) -> str:
    """Derive a member's name from the host in its first peer URL."""
    return urls[0].partition("://")[2].partition("/")[0].rpartition(":")[0] if urls else ""


def estimate_cost(entry: Entry) -> int:
    """Return how many bytes a write may add. A transaction counts its more expensive branch."""
    request = entry.request
    if entry.method == "put":
        return OVERHEAD_BYTES + compute_size_bound(request)
    if entry.method == "lease_grant":
        return 64
    if entry.method == "txn":
        return max(_estimate_branch_cost(request.success), _estimate_branch_cost(request.failure))
    return 0


def _estimate_branch_cost(operations: tuple[records.RequestOp, ...]) -> int:
    total = 0
    for operation in operations:
        if operation.request_put is not None:
            total += OVERHEAD_BYTES + compute_size_bound(operation.request_put)
        elif operation.request_txn is not None:
            inner = operation.request_txn
            total += max(_estimate_branch_cost(inner.success), _estimate_branch_cost(inner.failure))
    return total
