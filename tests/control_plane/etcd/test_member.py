"""A single member: requests, responses, message order, restarts and disconnected clients."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.control_plane.etcd import records
from kubelab.control_plane.etcd.server.member import Member
from kubelab.sim.kernel import SECOND, Component, World
from kubelab.sim.tree import freeze


class Caller(Component):
    """A client that records the messages it receives, in order."""

    def __init__(self, name: str = "apiserver-1") -> None:
        super().__init__(name)
        self.heard: list[Any] = []

    def answered(self, call_id: int, result: Any) -> None:
        self.heard.append(("answered", call_id, result))

    def watch_response(self, call_id: int, response: Any) -> None:
        self.heard.append(("watch_response", call_id, response))


class Bench:
    """A World with one member and one client."""

    def __init__(self) -> None:
        self.world = World()
        self.member = Member("etcd-1")
        self.caller = Caller()
        self.world.add(self.member)
        self.world.add(self.caller)
        self.calls = 0
        self.run(0)

    def run(self, seconds: float) -> None:
        """Advance the simulation by the given number of seconds."""
        deadline = self.world.now + round(seconds * SECOND)
        while (due := self.world.next_time()) is not None and due <= deadline:
            self.world.step()
        self.world.now = deadline

    def send(self, verb: str, request: Any) -> int:
        """Send a request without waiting for the response."""
        self.calls += 1
        self.world.send("apiserver-1", "etcd-1", verb, ("apiserver-1", self.calls, request))
        return self.calls

    def call(self, verb: str, request: Any) -> Any:
        """Send a request and return the response, which must be the only message received."""
        call_id = self.send(verb, request)
        self.run(0.01)
        ((what, number, result),) = self.taken()
        assert (what, number) == ("answered", call_id)
        return result

    def taken(self) -> list[Any]:
        """Return the messages received since the last call."""
        heard, self.caller.heard = self.caller.heard, []
        return heard

    def detail(self, verb: str) -> Any:
        """Return the detail of the latest event with the given verb."""
        return next(
            event.detail for event in reversed(list(self.world.trace)) if event.verb == verb
        )


def test_watchers_are_notified_before_the_writer() -> None:
    bench = Bench()
    bench.send("watch", records.WatchRequest(b"a"))
    bench.send("put", records.PutRequest(b"a", b"1"))
    bench.run(0.01)
    heard = [(what, call_id) for what, call_id, _ in bench.taken()]
    assert heard == [("watch_response", 1), ("watch_response", 1), ("answered", 2)]


def test_failed_call_returns_etcds_code_and_message() -> None:
    bench = Bench()
    assert bench.call("put", records.PutRequest(b"")) == records.Failure(
        3, "etcdserver: key is not provided"
    )
    assert bench.call("range", records.RangeRequest(b"a", revision=9)).code == 11
    large = records.PutRequest(b"k", b"x" * 1_572_840)
    assert bench.call("put", large) == (3, "etcdserver: request is too large")
    fits = records.PutRequest(b"k", b"x" * 1_572_839)
    assert bench.call("put", fits).header.revision == 2
    huge = bench.call("put", records.PutRequest(b"k", b"x" * 2_100_000))
    assert huge.code == 8


def test_trace_records_the_details_of_a_transaction() -> None:
    bench = Bench()
    obj = freeze({"kind": "Pod"})
    bench.send("watch", records.WatchRequest(b"/registry/pods/", b"/registry/pods0"))
    key = b"/registry/pods/default/web"
    compare = records.Compare(key=key, target="MOD", result="EQUAL", mod_revision=0)
    put = records.RequestOp(request_put=records.PutRequest(key, obj))
    bench.send("txn", records.TxnRequest((compare,), (put,)))
    bench.run(0.01)
    assert bench.detail("txn") == {
        "compare": 'mod("/registry/pods/default/web") = "0"',
        "compared": "/registry/pods/default/web",
        "expected": 0,
        "found": 0,
        "succeeded": True,
        "revision": 2,
        "key": "/registry/pods/default/web",
        "change": "create",
        "woken": {"apiserver-1": 1},
        "author": "apiserver-1",
        "call_event": 4,
    }
    ((revision, event_id),) = bench.member.written
    assert revision == 2
    event = bench.world.trace[event_id - 1]
    assert Member.tell(event) == (
        "etcd creates key /registry/pods/default/web at revision 2 and notifies the API server."
    )
    bench.taken()
    bench.call("txn", records.TxnRequest((compare,), (put,)))
    assert Member.tell(bench.world.trace[-2]) == (
        "etcd rejects the API server's write because /registry/pods/default/web already exists "
        "at revision 2."
    )


def test_restart_keeps_the_store_and_drops_watches() -> None:
    bench = Bench()
    bench.send("watch", records.WatchRequest(b"a"))
    bench.send("put", records.PutRequest(b"a", b"1"))
    bench.run(1)
    bench.taken()
    bench.world.stop_component("etcd-1")
    bench.world.begin("etcd-1")
    bench.run(1)
    response = bench.call("put", records.PutRequest(b"a", b"2"))
    assert (response.header.revision, response.header.raft_term) == (3, 3)


def test_leases_expire_within_half_a_second_each_in_its_own_revision() -> None:
    bench = Bench()
    for lease in (5, 6):
        bench.call("lease_grant", records.LeaseGrantRequest(3, lease))
        for key in (b"a%d" % lease, b"b%d" % lease):
            bench.call("put", records.PutRequest(key, lease=lease))
    granted = bench.world.now
    bench.run(2.9)
    assert bench.member.store.revision == 5
    bench.run(0.7)
    assert bench.member.store.revision == 7
    assert bench.detail("expire") == {
        "change": "delete",
        "key": "a6",
        "keys": ["a6", "b6"],
        "changes": ["delete", "delete"],
        "leases": [5, 6],
        "revision": 7,
        "revoked": 6,
        "expired": True,
        "earlier": [
            {
                "change": "delete",
                "key": "a5",
                "keys": ["a5", "b5"],
                "changes": ["delete", "delete"],
                "revision": 6,
                "revoked": 5,
                "expired": True,
            }
        ],
    }
    assert bench.world.now - granted < 4 * SECOND
    assert bench.call("range", records.RangeRequest(b"\0", b"\0")).count == 0


def test_idle_lessor_produces_no_events() -> None:
    bench = Bench()
    before = len(bench.world.trace)
    bench.run(100)
    assert len(bench.world.trace) == before
    bench.call("lease_grant", records.LeaseGrantRequest(3600))
    before = len(bench.world.trace)
    bench.run(3000)
    assert len(bench.world.trace) == before


def test_keep_alive_and_restart_postpone_expiry() -> None:
    bench = Bench()
    bench.call("lease_grant", records.LeaseGrantRequest(10, 7))
    for _ in range(5):
        bench.run(8)
        response = bench.call("lease_keep_alive", records.LeaseKeepAliveRequest(7))
        assert response.TTL == 10
    bench.run(8)
    bench.world.stop_component("etcd-1")
    bench.world.begin("etcd-1")
    bench.run(8)
    assert bench.call("lease_leases", records.LeaseLeasesRequest()).leases == ((7,),)
    bench.run(10)
    assert bench.call("lease_leases", records.LeaseLeasesRequest()).leases == ()


def test_time_to_live_reports_whole_seconds_remaining() -> None:
    bench = Bench()
    bench.call("lease_grant", records.LeaseGrantRequest(60, 7))
    bench.call("put", records.PutRequest(b"a", lease=7))
    response = bench.call("lease_time_to_live", records.LeaseTimeToLiveRequest(7, True))
    assert (response.TTL, response.grantedTTL, response.keys) == (59, 60, (b"a",))
    response = bench.call("lease_time_to_live", records.LeaseTimeToLiveRequest(8))
    assert (response.TTL, response.grantedTTL) == (-1, 0)


def test_generated_lease_id_is_positive() -> None:
    bench = Bench()
    response = bench.call("lease_grant", records.LeaseGrantRequest(60))
    assert 0 < response.ID < 1 << 63
    assert Bench().call("lease_grant", records.LeaseGrantRequest(60)) == response


def test_past_events_are_delivered_by_the_100ms_sync_loop() -> None:
    bench = Bench()
    for _ in range(3):
        bench.call("put", records.PutRequest(b"a"))
    bench.send("watch", records.WatchRequest(b"a", start_revision=2))
    bench.run(0.01)
    ((_, _, first),) = bench.taken()
    assert first.created
    bench.run(0.15)
    ((_, _, second),) = bench.taken()
    assert [event.kv.mod_revision for event in second.events] == [2, 3, 4]


def test_idle_watch_gets_a_progress_notification_after_ten_minutes() -> None:
    bench = Bench()
    bench.send("watch", records.WatchRequest(b"a", progress_notify=True))
    bench.run(661)
    (_, _, created), (_, _, progress) = bench.taken()
    assert created.created
    assert (progress.watch_id, progress.events, progress.header.revision) == (0, (), 1)
    bench.call_put = bench.send("put", records.PutRequest(b"a"))  # type: ignore[attr-defined]
    bench.run(600)
    assert [what for what, _, response in bench.taken() if what == "watch_response"] == [
        "watch_response"
    ]


def test_stopped_client_loses_its_watches() -> None:
    bench = Bench()
    bench.send("watch", records.WatchRequest(b"a"))
    bench.run(0.01)
    bench.world.stop_component("apiserver-1")
    bench.world.send("you", "etcd-1", "put", ("", 1, records.PutRequest(b"a")))
    bench.run(0.01)
    assert bench.member.watchers.watches == {}


def test_lost_response_ends_a_watch_and_notifies_the_client_later() -> None:
    bench = Bench()
    bench.send("watch", records.WatchRequest(b"a"))
    bench.run(0.01)
    bench.world.links.partition(["apiserver-1"], ["etcd-1"])
    bench.world.send("you", "etcd-1", "put", ("", 1, records.PutRequest(b"a")))
    bench.run(15)
    bench.world.links.heal()
    bench.run(15)
    assert bench.member.watchers.watches == {}
    assert [response.canceled for _, _, response in bench.taken()] == [False, True]


def test_status_and_member_list_of_a_new_member() -> None:
    bench = Bench()
    status = bench.call("status", records.StatusRequest())
    assert (status.raftTerm, status.raftIndex, status.leader) == (2, 4, status.header.member_id)
    listed = bench.call("member_list", records.MemberListRequest())
    assert [member.name for member in listed.members] == ["etcd-1"]
    assert status.leader == listed.members[0].ID
    assert listed.header.revision == 0


@pytest.mark.parametrize("deletions", [0, 1])
def test_written_log_has_one_entry_per_revision(deletions: int) -> None:
    bench = Bench()
    bench.call("delete_range", records.DeleteRangeRequest(b"a"))
    for _ in range(deletions):
        bench.call("put", records.PutRequest(b"a"))
        bench.call("delete_range", records.DeleteRangeRequest(b"a"))
    rows = list(bench.member.written)
    assert [revision for revision, _ in rows] == list(range(2, 2 + 2 * deletions))
    for revision, event_id in rows:
        assert bench.world.trace[event_id - 1].detail["revision"] == revision
