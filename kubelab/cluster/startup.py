"""Help for the first calls on a new cluster, before the user knows that time stands still.

A request about nodes waits until the first boot has made them Ready, and a read that finds work
pending gets one notice. Both apply only if the direct caller is outside kubelab. Replays and the
built-in setups and checks call the same methods from inside, and keep their exact timing.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from functools import partial, wraps
from types import FunctionType
from typing import TYPE_CHECKING, TypeVar, cast

from kubelab.api.client.user import asks_to_store
from kubelab.api.helpers.podstatus import is_true
from kubelab.api.objects import get
from kubelab.api.rest import Request
from kubelab.control_plane.apiserver import routes
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.sim.interface import notices, usage
from kubelab.sim.kernel import SECOND, World
from kubelab.sim.running.settling import next_work_time

if TYPE_CHECKING:
    from kubelab.cluster.cluster import Cluster

_Method = TypeVar("_Method")

# A single etcd member needs 27 ms. Several members first spend about a second on an election.
MAX_BOOT_NS = 2 * SECOND
NOT_READY_TAINT = "node.kubernetes.io/not-ready"
NOTICE = (
    "Note: the cluster still has work to do, and simulated time stands still between your calls. "
    "To let it finish, call c.settle()."
)


@dataclass
class _Call:
    """What the requests of one of the user's calls have done so far."""

    has_read: bool = False
    has_written: bool = False
    has_waited: bool = False


@dataclass
class Startup:
    """The state of a cluster's first boot, and of its clock.

    Attributes:
        nodes: The nodes that register during the boot.
        deadline_ns: The time after which nothing waits for them.
        rest: The number of events and the time at which the last request ended. It is None once
            the user has been told how to run the clock.
        is_own: Whether the user has created the cluster, rather than a lesson.
        has_run: Whether the clock has ever run between two requests.
        has_changes: Whether a request has left work to do since the clock last ran.
        has_early_read: Whether the user has read the cluster while that work was pending.
    """

    nodes: tuple[str, ...] = ()
    deadline_ns: int = 0
    rest: tuple[int, int] | None = None
    is_own: bool = False
    has_run: bool = False
    has_changes: bool = False
    has_early_read: bool = False
    call: _Call | None = field(default=None, repr=False)

    def fork(self) -> Startup:
        return replace(self, call=None)

    @contextmanager
    def track_call(self, cluster: Cluster) -> Iterator[None]:
        """Treat the requests of a block as the user's own."""
        self.check_clock(cluster.world)
        is_over = not self._may_notify(cluster) and cluster.world.now >= self.deadline_ns
        if is_over or self.call is not None:
            yield
            return
        call = self.call = _Call()
        try:
            yield
        finally:
            self.check_clock(cluster.world)
            self.note_rest(cluster.world)
            self.call = None
            if self._may_notify(cluster) and self._is_early_read(cluster.world, call):
                self.has_early_read = True
                write_notice = partial(self._write_notice, cluster)
                cluster.caches.of(notices.Notices).show("standing time", write_notice)

    def _may_notify(self, cluster: Cluster) -> bool:
        if self.rest is None or cluster.history.is_served:
            return False
        # Lessons show pending work on purpose, and their stored outputs must stay as they are.
        return not self.has_run or (self.is_own and not os.environ.get("KUBELAB_STILL"))

    def _write_notice(self, cluster: Cluster) -> str:
        """Return the notice, unless the clock has run since the read that called for it."""
        self.check_clock(cluster.world)
        if not self.has_early_read:
            return ""
        self.rest = None
        return NOTICE

    def _is_early_read(self, world: World, call: _Call) -> bool:
        if call.has_written or not call.has_read:
            return False
        # The rest of the boot does not change the answer to a question about nodes.
        misses_boot = world.now < self.deadline_ns and not (call.has_waited or self.has_run)
        if not (self.has_changes or misses_boot):
            return False
        return next_work_time(world) is not None and not notices.is_called_back()

    def check_clock(self, world: World) -> None:
        """Find out whether the clock has run since the last request."""
        if self.rest is not None:
            events, ns = self.rest
            # A shell handles the events that are already due, even if no time passes.
            if world.now != ns or (self.call is None and len(world.trace) != events):
                self.has_run = True
                self.has_changes = self.has_early_read = False
                self.note_rest(world)

    def note_rest(self, world: World) -> None:
        """Record how far a request has advanced the simulation."""
        if self.rest is not None:
            self.rest = len(world.trace), world.now

    def prepare_request(self, cluster: Cluster, request: Request) -> None:
        """Record a request that is about to be sent, and wait for the nodes if it is about them."""
        is_write = request.method != "GET" and asks_to_store(request)
        self.check_clock(cluster.world)
        self.has_changes |= is_write and not self.has_run
        if self.call is None:
            return
        route = routes.parse(request)
        self.call.has_written |= is_write
        if not self.has_run:
            self.call.has_read |= request.path.startswith("/api") and not routes.is_watch(request)
        elif route is not None:
            # From now on, only lists count, after a change that a controller has to carry out.
            self.has_changes |= is_write and "status" in route.kind.subresources
            self.call.has_read |= route.verb == "list"
        # A watch sees the nodes arrive.
        if route is not None and route.kind.kind == "Node" and not routes.is_watch(request):
            self.wait_for_nodes(cluster)

    def wait_if_node(self, cluster: Cluster, reference: str) -> None:
        """Wait for the nodes if a reference such as `node/node-1` names one of them."""
        if reference.rpartition("/")[2] in self.nodes:
            self.wait_for_nodes(cluster)

    def wait_for_nodes(self, cluster: Cluster) -> None:
        """During one of the user's calls, advance the first boot until its nodes are Ready."""
        if self.call is None:
            return
        history, world = cluster.history, cluster.world
        if world.now >= self.deadline_ns or any(one.target == "faults" for one in history.inputs):
            return
        with cluster.lock, history.batch_run():
            self.check_clock(world)
            self.call.has_waited = True
            waiting = list(self.nodes)
            _drop_booted(cluster, waiting)
            while waiting and world.is_due(self.deadline_ns):
                event = history.step()
                if event is not None and event.target.startswith("etcd-"):
                    _drop_booted(cluster, waiting)
            if waiting:
                world.now = self.deadline_ns
            self.note_rest(world)


def _drop_booted(cluster: Cluster, names: list[str]) -> None:
    """Remove nodes from the end of a list, up to one that is still booting."""
    while names and not _is_booting(cluster, names[-1]):
        names.pop()


def _is_booting(cluster: Cluster, name: str) -> bool:
    """Check whether a node has yet to register, or to become Ready for pods."""
    moment = cluster.moment()
    kind = moment.row_of("Node")
    node = moment.find(kind, name)
    if node is None:
        # A node that has been deleted does not come back.
        key = etcd_keys.build_key_path(kind, "", name).encode()
        return key not in cluster.world.components["etcd-1"].store.past
    taints = [taint["key"] for taint in get(node, "spec", "taints") or ()]
    return NOT_READY_TAINT in taints or not is_true(node.get("status"), "Ready")


@contextmanager
def track_etcd_call(cluster: Cluster, is_own_read: bool) -> Iterator[None]:
    """Count a call to etcd as a request, although it does not pass through the API server."""
    startup = cluster.startup
    with startup.track_call(cluster) if is_own_read else nullcontext():
        startup.check_clock(cluster.world)
        if is_own_read and startup.call is not None:
            startup.call.has_read = True
        try:
            yield
        finally:
            startup.note_rest(cluster.world)


def track_user_calls(method: _Method) -> _Method:
    """Make a method of a cluster count as the user's own call."""
    call = cast("Callable[..., object]", method)

    @wraps(call)
    def tracked(self: Cluster, *args: object, **kwargs: object) -> object:
        if not notices.is_called_by_user():
            return call(self, *args, **kwargs)
        with self.startup.track_call(self):
            return call(self, *args, **kwargs)

    usage.WRAPPERS.add(cast(FunctionType, tracked).__code__)
    return cast(_Method, tracked)
