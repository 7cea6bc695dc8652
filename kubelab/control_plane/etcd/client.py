"""The etcd client that sends the user's own calls, from Python and from etcdctl.

A call enters the world as an event from the actor `you` and is forwarded to a member. Its response
is stored here until the caller collects it, and watch responses accumulate here too. If a watch's
member stops, the watch resumes from where it left off as soon as the member is back.

etcdctl sends its calls to `relay`, and receives one `etcd_answered` message for each of them.

Upstream: go.etcd.io/etcd/client/v3, as etcdctl uses it.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api.etcd_events import record_range
from kubelab.control_plane.etcd import narration
from kubelab.control_plane.etcd.arguments import (
    build_method_request,
    build_request,
    convert_to_fields,
)
from kubelab.control_plane.etcd.records import (
    Failure,
    WatchCancelRequest,
    WatchRequest,
    WatchResponse,
)
from kubelab.control_plane.etcd.server import explain
from kubelab.sim.kernel import Component, Event
from kubelab.sim.tree import Obj

NAME = "you/etcd"
RETRY_SECONDS = 1
RELAYED_IDS = 1_000_000_000
# These calls change the members themselves, so no write to the store shows their effect.
MAINTENANCE_METHODS = ("member_add", "member_remove", "member_promote", "move_leader", "defragment")
DEADLINE_EXCEEDED = Failure(4, "context deadline exceeded")
# The component that runs an etcdctl command, and its token for that command. Without a component,
# the response is stored under the token.
Caller = tuple[str, Any]


class Watch(NamedTuple):
    """An open watch, with the request needed to reopen it."""

    member: str
    request: WatchRequest
    extra: tuple[Any, ...]


class RelayedCall(NamedTuple):
    """A command's current call, the timer of its deadline, and how many responses it has had."""

    call_id: int
    timer: int | None
    delivered: int = 0
    is_waiting: bool = True


class EtcdClient(Component):
    """Sends calls to members and stores their responses by call ID."""

    def __init__(self, name: str = NAME) -> None:
        super().__init__(name)
        self.last_call = 0
        self.calls: dict[int, tuple[str, str]] = {}
        self.watches: dict[int, Watch] = {}
        self.answers: dict[int, Any] = {}
        self.streams: dict[int, list[WatchResponse]] = {}
        self.relayed: dict[Caller, RelayedCall] = {}

    def call(self, call_id: int, member: str, method: str, request: Any, *extra: Any) -> None:
        """Forward one of the user's calls to a member."""
        self.last_call = max(self.last_call, call_id)
        self._send_call(call_id, member, method, request, *extra)

    def _send_call(self, call_id: int, member: str, method: str, request: Any, *extra: Any) -> None:
        if method == "watch":
            self.streams[call_id] = []
            self.watches[call_id] = Watch(member, request, extra)
            self.note(key_range=record_range(request.key, request.range_end))
        elif not method.startswith("watch_"):
            self.calls[call_id] = method, member
        self.note(method=method, member=member)
        if method in MAINTENANCE_METHODS or (method == "alarm" and request.action != "GET"):
            self.note_effect("member")
        if getattr(request, "key", None):
            self.note(key=explain.format_range(request.key, getattr(request, "range_end", b"")))
        self.send(member, method, self.name, call_id, request, *extra)

    def relay(self, caller: Caller, member: str, method: str, fields: Obj, seconds: float) -> None:
        """Forward a command's call. The method `receive` asks for its watch's next response."""
        if method == "receive":
            if caller in self.relayed:
                self.relayed[caller] = self.relayed[caller]._replace(is_waiting=True)
        else:
            # Python chooses its next ID before its call arrives here, so use a separate range.
            timer = self.after(seconds, "abandon", caller)
            call_id = RELAYED_IDS + timer
            self.relayed[caller] = RelayedCall(call_id, timer)
            target = self.world.components.get(member)
            if refusal := target and target.explain_unsupported(method):
                self.answers[call_id] = Failure(12, f"kubelab: {refusal}")
            elif method == "watch":
                self.note(start=fields["start_revision"])
                self._send_call(
                    call_id, member, method, build_request(WatchRequest, fields), call_id, True
                )
            else:
                self._send_call(call_id, member, method, build_method_request(method, fields))
        self._deliver_relayed()

    def _deliver_relayed(self) -> None:
        """Send each waiting command its next response, if that has arrived."""
        for caller, (call_id, timer, delivered, is_waiting) in list(self.relayed.items()):
            stream = self.streams.get(call_id, [])
            if call_id in self.answers:
                self._reply(caller, self.answers[call_id])
                self.hang_up(caller)
            elif is_waiting and delivered < len(stream):
                self.cancel(timer)
                self.relayed[caller] = RelayedCall(call_id, None, delivered + 1, is_waiting=False)
                self._reply(caller, stream[delivered])
                if stream[delivered].canceled:
                    self.hang_up(caller)

    def _reply(self, caller: Caller, result: object) -> None:
        component, token = caller
        if component:
            self.send(component, "etcd_answered", token, convert_to_fields(result))
        else:
            self.answers[token] = convert_to_fields(result)

    def abandon(self, caller: Caller) -> None:
        """Fail a command's call at its deadline. A write may still take effect."""
        self.relayed[caller] = self.relayed[caller]._replace(timer=None)
        self._reply(caller, DEADLINE_EXCEEDED)
        self.hang_up(caller)

    def hang_up(self, caller: Caller) -> None:
        """Forget a command's call, and cancel its watch."""
        if caller not in self.relayed:
            return
        call_id, timer, _, _ = self.relayed.pop(caller)
        self.cancel(timer)
        for table in (self.calls, self.answers, self.streams):
            table.pop(call_id, None)
        if watch := self.watches.pop(call_id, None):
            self.note(watched=explain.format_range(*watch.request[:2]))
            request = WatchCancelRequest()
            self.send(watch.member, "watch_cancel", self.name, call_id, request, call_id)

    def answered(self, call_id: int, result: Any) -> None:
        """Store the response to a call."""
        if call_id in self.watches:
            if self.streams[call_id]:
                # The watch's member has restarted but has no leader yet.
                self.after(RETRY_SECONDS, "watch_again", call_id, background=True)
                return
            del self.watches[call_id]
            self.calls[call_id] = "watch", ""
        if call_id not in self.calls:
            return
        method, _ = self.calls.pop(call_id)
        self.note(method=method)
        if isinstance(result, Failure):
            self.note(error=result.message)
        self.answers[call_id] = result
        self._deliver_relayed()

    def watch_response(self, call_id: int, response: WatchResponse) -> None:
        """Append a response to its watch's stream."""
        self.note(events=len(response.events), revision=response.header.revision)
        if call_id > RELAYED_IDS and call_id not in self.streams:
            self.note(canceled=response.canceled)
            return
        if call_id > RELAYED_IDS and call_id in self.watches:
            self.note(watched=explain.format_range(*self.watches[call_id].request[:2]))
        responses = self.streams.setdefault(call_id, [])
        if response.canceled:
            self.note(canceled=True)
            if response.compact_revision:
                self.note(compact_revision=response.compact_revision)
            self.watches.pop(call_id, None)
        elif response.created and responses:
            return
        responses.append(response)
        self._deliver_relayed()

    def closed(self, peer: tuple[str, int]) -> None:
        """Fail the pending calls to a member that has stopped, and retry its watches."""
        member, _ = peer
        self.note(unanswered=member)
        for call_id, (_, target) in list(self.calls.items()):
            if target == member:
                self.answered(call_id, Failure(14, "error reading from server: EOF"))
        for call_id, watch in self.watches.items():
            if watch.member == member and self.streams[call_id]:
                self.after(RETRY_SECONDS, "watch_again", call_id, background=True)

    def watch_again(self, call_id: int) -> None:
        """Reopen a watch from the revision after the last one that it delivered."""
        watch, responses = self.watches.get(call_id), self.streams.get(call_id, [])
        if watch is not None:
            last_revision = next(
                (r.events[-1].kv.mod_revision for r in responses[::-1] if r.events), 0
            )
            start_revision = watch.request.start_revision or responses[0].header.revision + 1
            request = watch.request._replace(
                start_revision=max(start_revision, last_revision + 1),
                watch_id=responses[0].watch_id,
            )
            self.send(watch.member, "watch", self.name, call_id, request, *watch.extra)

    def undelivered(self, target: str, verb: str, args: tuple[Any, ...], reason: str) -> None:
        """Handle a call that could not reach its member."""
        if verb == "etcd_answered":
            self.note(unanswered=target)
            self.hang_up((target, args[0]))
            return
        if args[1] in self.watches and self.streams[args[1]]:
            self.after(RETRY_SECONDS, "watch_again", args[1], background=True)
            return
        self.watches.pop(args[1], None)
        self.calls.pop(args[1], None)
        cause = "connect: connection refused" if reason == "refused" else "i/o timeout"
        text = f'connection error: desc = "transport: Error while dialing: dial tcp {target}:2379: '
        self.note(unanswered=target)
        self.answers[args[1]] = Failure(14, f'{text}{cause}"')
        self._deliver_relayed()

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell_client(event)
