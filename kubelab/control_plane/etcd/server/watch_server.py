"""The message handlers and timers that serve a member's watches.

`watch.py` decides which changes each watch receives, and this module sends them. While any watch is
behind, a timer sends each such watch a batch of history every 100 ms.

Upstream: go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc/watch.go, and `syncWatchersLoop` in
server/v3/storage/mvcc/watchable_store.go.
"""

from __future__ import annotations

from kubelab.api.etcd_events import record_range
from kubelab.control_plane.etcd import records
from kubelab.control_plane.etcd.errors import NO_LEADER
from kubelab.control_plane.etcd.server import explain
from kubelab.control_plane.etcd.server.maintenance import MaintenanceMixin
from kubelab.control_plane.etcd.store.watch import Delivery, Watchers
from kubelab.sim.kernel import SECOND
from kubelab.sim.tree import intern_object

CATCH_UP_SECONDS = 0.1
PROGRESS_SECONDS = 600
# Three election timeouts.
LEADERLESS_SECONDS = 3


class WatchServer(MaintenanceMixin):
    """The part of a member that serves watches."""

    def reset_watches(self) -> None:
        """Initialize the state with no open watches."""
        self.started_ns = self.now
        # The clients that have been sent a response since startup and may still be connected.
        self.clients: dict[str, None] = {}
        self.watchers = Watchers(self.store)
        self.catch_up_timer: int | None = None
        self.leaderless_timer: int | None = None

    def watch(
        self,
        client: str,
        call_id: int,
        request: records.WatchRequest,
        stream: int = 0,
        require_leader: bool = False,
    ) -> None:
        """Open a watch, whose responses are sent as `watch_response(call_id, response)`.

        With `require_leader`, the stream is closed once this member has been without a leader for a
        while, because the member's data may be stale by then.
        """
        if require_leader:
            if not self.raft.leader and not self.raft.alone:
                self.note(error=NO_LEADER.message)
                self.send(client, "answered", call_id, NO_LEADER)
                return
            self.watchers.require_leader(client, stream)
        self.clients[client] = None
        answers = self.watchers.create(client, call_id, stream, request)
        response = answers[0].response
        self.note(
            key=explain.format_range(request.key, request.range_end),
            key_range=record_range(request.key, request.range_end),
            start=request.start_revision,
            revision=self.store.revision,
            watch_id=response.watch_id,
        )
        if response.cancel_reason:
            self.note(error=response.cancel_reason)
        self._send_responses(answers)
        self._schedule_catch_up()
        if request.progress_notify and not response.canceled:
            number = self.watchers.streams[client, stream]
            self._schedule_progress((number, response.watch_id))

    def watch_cancel(
        self, client: str, call_id: int, request: records.WatchCancelRequest, stream: int = 0
    ) -> None:
        """Cancel a watch and confirm this in its final response."""
        self.note(watch_id=request.watch_id)
        self._send_responses(self.watchers.cancel(client, stream, request.watch_id))

    def watch_progress(
        self, client: str, call_id: int, request: records.WatchProgressRequest, stream: int = 0
    ) -> None:
        """Report the current revision if all watches on a stream are up to date."""
        self._send_responses(self.watchers.report_progress(client, call_id, stream))

    def catch_up(self) -> None:
        """Send the next batch of history to every watch that is behind."""
        self.catch_up_timer = None
        self._send_responses(self.watchers.catch_up())
        self._schedule_catch_up()

    def notify_progress(self, key: tuple[int, int], last_sent: int) -> None:
        """Send a progress notification to a watch that has received nothing since the last one."""
        watch = self.watchers.watches.get(key)
        if watch is None:
            return
        if watch.synced and self.watchers.sent.get(key, 0) == last_sent:
            response = records.WatchResponse(self.store.build_header(), key[1])
            self._send_responses([Delivery(watch.client, watch.call_id, response)])
        self._schedule_progress(key)

    def update_leaderless_timer(self) -> None:
        """Start or cancel the timer that closes streams when there is no leader."""
        if self.raft.leader or self.raft.alone:
            self.cancel(self.leaderless_timer)
            self.leaderless_timer = None
        elif self.leaderless_timer is None:
            self.leaderless_timer = self.after(LEADERLESS_SECONDS, "no_leader", background=True)

    def no_leader(self) -> None:
        """Close the streams that require a leader, after three election timeouts without one."""
        self.leaderless_timer = None
        ended = self.watchers.end_leaderless()
        self.note(watches=len(ended))
        self._send_responses(ended)

    def disconnect(self, client: str) -> None:
        """Cancel a client's watches because its connection has closed."""
        self.clients.pop(client, None)
        self.note(watches=self.watchers.disconnect(client))

    def _send_responses(self, answers: list[Delivery]) -> None:
        """Send watch responses to their clients."""
        woken: dict[str, int] = {}
        for client, call_id, response in answers:
            if response.events:
                woken[client] = woken.get(client, 0) + 1
            self.send(client, "watch_response", call_id, response)
        if woken:
            self.note(woken=intern_object(*woken.items()))

    def _schedule_catch_up(self) -> None:
        if self.watchers.unsynced and self.catch_up_timer is None:
            self.catch_up_timer = self.after(
                self._get_seconds_until_tick(CATCH_UP_SECONDS), "catch_up"
            )

    def _schedule_progress(self, key: tuple[int, int]) -> None:
        wait = PROGRESS_SECONDS * (1 + self.chance.random() / 10)
        sent = self.watchers.sent.get(key, 0)
        self.after(wait, "notify_progress", key, sent, background=True)

    def _get_seconds_until_tick(self, period: float, not_before_ns: int = 0) -> float:
        """Return the seconds until the next tick of a periodic loop that started with this
        member.
        """
        period_ns = round(period * SECOND)
        elapsed = max(self.now + 1, not_before_ns) - self.started_ns
        due = self.started_ns + -(-elapsed // period_ns) * period_ns
        return (due - self.now) / SECOND
