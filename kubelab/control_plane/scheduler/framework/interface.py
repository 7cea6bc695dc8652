"""The scheduling framework's extension points and plugin interface.

PreEnqueue and QueueSort run before a scheduling cycle. The cycle then runs PreFilter, Filter,
PostFilter (if no node is feasible), PreScore, Score with NormalizeScore, Reserve, Permit, PreBind,
Bind and PostBind. A plugin implements an extension point by defining the corresponding method, such
as `pre_filter` or `filter`. The method returns None for success, SKIP, or a `Status` with reasons
for the user. A plugin stores only its arguments. It keeps per-pod data in `cycle.state` and reads
the cluster through `cycle.handle`.

By returning a key from `local_filter` or `local_score`, a plugin declares that its result depends
only on that key and the node. The framework can then cache the result until the node changes, and
score identical nodes once, so unchanged nodes cost little. Other plugins are called every time.

Upstream: k8s.io/kube-scheduler/framework (interface.go). Extenders are not supported.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from kubelab.api.objects import EMPTY, Obj
from kubelab.control_plane.scheduler.dra.device_cache import DeviceCache
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo

if TYPE_CHECKING:
    from kubelab.control_plane.scheduler.backend.cache import Cache, NodeInfo
    from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
    from kubelab.control_plane.scheduler.backend.node_memo import Memo
    from kubelab.control_plane.scheduler.backend.nominator import Nominator
    from kubelab.control_plane.scheduler.framework.profile import Profile

MAX_SCORE = 100
# The module prefix of the built-in plugins.
BUILT_IN = "kubelab.control_plane.scheduler.plugins."

SUCCESS = "Success"
ERROR = "Error"
UNSCHEDULABLE = "Unschedulable"
UNRESOLVABLE = "UnschedulableAndUnresolvable"
WAIT = "Wait"

# Each extension point and the method that implements it.
POINTS = {
    "preEnqueue": "pre_enqueue",
    "queueSort": "sort_key",
    "preFilter": "pre_filter",
    "filter": "filter",
    "postFilter": "post_filter",
    "preScore": "pre_score",
    "score": "score",
    "reserve": "reserve",
    "permit": "permit",
    "preBind": "pre_bind",
    "bind": "bind",
    "postBind": "post_bind",
}


class Status(NamedTuple):
    """A plugin result other than success.

    `UNSCHEDULABLE` means that preemption may help, and `UNRESOLVABLE` means that it cannot.
    `detail` contains the values that were compared.
    """

    code: str
    reasons: tuple[str, ...] = ()
    plugin: str = ""
    detail: Obj = EMPTY

    @property
    def rejected(self) -> bool:
        """Whether the pod was rejected, as opposed to an error occurring."""
        return self.code in (UNSCHEDULABLE, UNRESOLVABLE)

    @property
    def message(self) -> str:
        """The reasons, joined into one string."""
        return ", ".join(self.reasons)


SKIP = Status("Skip")


def unschedulable(*reasons: str, detail: Obj = EMPTY) -> Status:
    """Return a rejection that removing pods from the node might resolve."""
    return Status(UNSCHEDULABLE, reasons, detail=detail)


def unresolvable(*reasons: str, detail: Obj = EMPTY) -> Status:
    """Return a rejection that preemption cannot resolve."""
    return Status(UNRESOLVABLE, reasons, detail=detail)


def wait(seconds: float) -> Status:
    """Return a Permit result that reserves the node but delays binding until the pod is allowed."""
    return Status(WAIT, detail=Obj(seconds=seconds))


class PendingPatch(NamedTuple):
    """A patch to a volume or claim that a plugin needs the scheduler to send."""

    kind: str
    namespace: str
    name: str
    patch: Obj
    subresource: str = ""
    # The name of the plugin that requested it.
    plugin: str = ""


class Lister(Protocol):
    """Read access to cached API objects. `kind` has the form `v1/Service`."""

    def get(self, kind: str, key: str) -> Obj | None:
        """Return the object with the key `namespace/name` or `name`, or None."""

    def list(self, kind: str, namespace: str = "") -> list[Obj]:
        """Return all objects of a kind, or those in one namespace."""


class Handle:
    """The cluster state and shared data that plugins can access."""

    def __init__(self, lister: Lister, cache: Cache, nominator: Nominator, memo: Memo) -> None:
        self.lister = lister
        self.cache = cache
        self.nominator = nominator
        self.memo = memo
        # Volumes that an assumed pod is about to bind, mapped to their claims.
        self.assumed_volumes: dict[str, str] = {}
        # The number of victims still being deleted for each preemptor, by pod UID.
        self.preempting: dict[str, int] = {}
        self.devices = DeviceCache()

    def namespace_labels(self, name: str) -> Obj:
        """Return the labels of a namespace."""
        namespace = self.lister.get("v1/Namespace", name)
        labels: Obj = (namespace or EMPTY).get("metadata", EMPTY).get("labels") or EMPTY
        return labels


class CycleState:
    """The state of one pod's scheduling cycle.

    `filters` lists the Filter plugins that were not skipped, and `state` holds each plugin's data.
    `passing` contains the feasible nodes, as slices of the cache's order.
    """

    __slots__ = (
        "draw",
        "filters",
        "handle",
        "nodes",
        "now",
        "passing",
        "pod",
        "profile",
        "state",
    )

    def __init__(
        self,
        pod: PodInfo,
        profile: Profile,
        handle: Handle,
        now: int = 0,
        draw: Callable[[int], int] | None = None,
    ) -> None:
        self.pod = pod
        self.profile = profile
        self.handle = handle
        self.now = now
        # Returns a random integer below a limit.
        self.draw = draw or _get_always_zero
        self.nodes: list[NodeInfo] = handle.cache.list_nodes()
        self.state: dict[str, Any] = {}
        self.filters: list[Plugin] = []
        self.passing: tuple[slice, ...] = ()

    def select_feasible(self, column: Any) -> Any:
        """Select the entries for the feasible nodes from a list or string that covers all nodes."""
        first, *others = self.passing or (slice(0),)
        selected = column[first]
        for span in others:
            selected += column[span]
        return selected

    def fork(self) -> CycleState:
        """Return a copy of the cycle in which plugin states can be replaced independently."""
        clone = CycleState.__new__(CycleState)
        clone.pod, clone.profile, clone.handle = self.pod, self.profile, self.handle
        clone.now, clone.draw, clone.nodes = self.now, self.draw, self.nodes
        clone.state = dict(self.state)
        clone.filters, clone.passing = self.filters, self.passing
        return clone


def _get_always_zero(limit: int) -> int:
    return 0


class Plugin:
    """The base class for scheduler plugins, with a name, arguments and neutral defaults.

    Subclasses implement extension points by defining the methods listed in POINTS:

    - `pre_filter(cycle)` returns None, SKIP, a Status, or a tuple of the only nodes to consider.
    - `filter(cycle, node)` returns None, or the reason for a rejection as a string or a Status.
    - `pre_score(cycle, nodes)` prepares for scoring.
    - `score(cycle, node)` returns an integer.
    - `normalize(cycle, nodes, scores)` scales the scores to the range 0 to 100.
    - `unreserve(handle, pod)` undoes `reserve` if binding fails, and may return requests to send.
    """

    name = ""
    # The cluster events, as (resource, action), for which `hint` is called.
    events: tuple[tuple[str, str], ...] = ()
    built_in = False

    def __init_subclass__(cls) -> None:
        cls.built_in = cls.__module__.startswith(BUILT_IN)

    def __init__(self, args: Obj = EMPTY) -> None:
        self.args = args

    def local_filter(self, cycle: CycleState) -> Hashable:
        """Return a key that, with the node, determines the filter result, or None if none does."""
        return None

    def local_score(self, cycle: CycleState) -> Hashable:
        """Return a key that, with the node, determines the raw score, or None if none does."""
        return None

    def filter_labels(self, cycle: CycleState) -> tuple[str, ...]:
        """Return the node labels that alone determine the filter result in this cycle, if any.

        The result is then computed once for all the nodes with the same values.
        """
        return ()

    def traits_key(self, cycle: CycleState) -> Hashable:
        """Return a key that, with the node, determines the node's traits, or None if none does.

        A plugin whose score also depends on other nodes defines `traits(cycle, node)`, which
        returns everything it reads from one node, and `rate(cycle, traits)`, which returns the
        score.
        """
        return None

    def with_pod(
        self, cycle: CycleState, state: Any, pod: PodInfo, node: NodeInfo, sign: int
    ) -> Any:
        """Return the `pre_filter` state with `pod` added to (+1) or removed from (-1) a node."""
        return state

    def hint(self, handle: Handle, pod: PodInfo, event: ClusterEvent) -> bool:
        """Check whether an event may make a pod that this plugin rejected schedulable."""
        return True


def implements_extension_point(plugin: Plugin, point: str) -> bool:
    """Check whether a plugin implements an extension point."""
    return hasattr(plugin, POINTS[point])


def default_normalize_score(scores: Sequence[int], *, reverse: bool = False) -> list[int]:
    """Scale raw scores so that the highest becomes 100, or 0 if `reverse` is true."""
    highest = max(scores, default=0)
    if highest == 0:
        return [MAX_SCORE if reverse else 0] * len(scores)
    scaled = [MAX_SCORE * score // highest for score in scores]
    return [MAX_SCORE - score for score in scaled] if reverse else scaled
