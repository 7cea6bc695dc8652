"""A fake cluster for view tests, with only a scripted trace and store.

It implements the parts of `Cluster` that a view may use: `trace`, `step`, `run`, `settle`, `at`,
`tell`, `why`, `scheduler._recall` and the world's components. A test queues events in advance,
and each step plays one, so the test controls exactly what the view sees.
"""

from __future__ import annotations

from contextlib import nullcontext
from functools import cached_property
from types import SimpleNamespace
from typing import Any, NamedTuple

from kubelab.api import kinds
from kubelab.api.helpers.podresources import get_pod_requests
from kubelab.api.objects import Obj, freeze, get
from kubelab.control_plane.scheduler.decision import Decision, PluginScores
from kubelab.control_plane.scheduler.framework.interface import Status
from kubelab.control_plane.scheduler.narration import build_event_detail
from kubelab.sim.components import ComponentMap
from kubelab.sim.host.cache import Caches
from kubelab.sim.kernel import EPOCH_NS, SECOND, Event
from kubelab.sim.links import Links
from kubelab.sim.records.differences import DifferenceLog
from kubelab.sim.records.hold_log import HoldLog
from kubelab.sim.records.reasons import Origin
from kubelab.sim.trace import Trace


class KeyValue(NamedTuple):
    """An etcd key with its value, revisions and version."""

    key: bytes
    value: Any
    create_revision: int
    mod_revision: int
    version: int
    lease: int = 0


class Moment:
    """The objects in a fake cluster at one revision."""

    def __init__(self, writes: list[tuple[int, int, str, Any]], revision: int) -> None:
        self.revision = revision
        self.found: dict[str, KeyValue] = {}
        for number, _, key, value in writes:
            if number > revision:
                break
            old = self.found.pop(key, None)
            if value is not None:
                created = old.create_revision if old else number
                version = old.version + 1 if old else 1
                self.found[key] = KeyValue(key.encode(), value, created, number, version)

    def keys(self, prefix: str = "/registry/") -> list[KeyValue]:
        return [kv for key, kv in sorted(self.found.items()) if key.startswith(prefix)]

    def decode_key(self, key: str) -> Any:
        value = self.found[key].value if key in self.found else None
        return value if isinstance(value, Obj) else None

    def find_damage(self) -> dict[str, str]:
        return {}

    def list(self, kind: str, namespace: str | None = None) -> list[Any]:
        return [
            kv.value
            for kv in self.keys()
            if kv.value.get("kind") == kind
            and namespace in (None, get(kv.value, "metadata", "namespace"))
        ]

    def row_of(self, kind):
        return kinds.resolve(kind)

    def find(self, kind, name, namespace=""):
        objects = self.list(kind.kind, namespace or None) if kind else []
        return next((obj for obj in objects if obj["metadata"]["name"] == name), None)

    def get(self, kind: str, name: str, namespace: str = "default") -> Any:
        """Return an object, or raise KeyError if it does not exist."""
        for obj in self.by_name.get((kind, name), ()):
            if obj["metadata"].get("namespace", namespace) == namespace:
                return obj
        raise KeyError(name)

    @cached_property
    def by_name(self):
        index = {}
        for kv in self.keys():
            name = get(kv.value, "metadata", "name")
            index.setdefault((kv.value.get("kind"), name), []).append(kv.value)
        return index


class FaultLog:
    """Stands in for the component `faults`, which records when it stopped or started something."""

    def __init__(self, cluster: Any) -> None:
        self.trace = cluster.trace

    @property
    def stops_and_starts(self) -> list[int]:
        # The real component keeps its own list, so these reads must not count as the view's.
        faults = (event for event in self.trace.fork() if event.target == "faults")
        return [event.id for event in faults if event.verb in ("halt", "begin")]


class Parts:
    """A fake world, which lists the components and knows when the next event is due."""

    def __init__(self, cluster: StandIn) -> None:
        self.cluster = cluster
        self.components = ComponentMap(self)
        self.components |= dict.fromkeys(
            ("etcd-1", "apiserver-1", "controller-manager", "scheduler", "kubelet/node-1", "you")
        )
        self.seq = 0
        self.replacements = {}
        self.holds = HoldLog()
        self.differences = DifferenceLog()
        self.links = Links()
        self.switches = {}
        self.is_reopened = False

    @property
    def now(self) -> int:
        return self.cluster.trace[-1].ns if self.cluster.trace else EPOCH_NS

    def get_next_foreground_time(self) -> int | None:
        return self.cluster.future[0].ns if self.cluster.future else None

    next_time = get_next_foreground_time


class StandIn:
    """A fake cluster that plays scripted events."""

    has_terminal = False
    imported = None
    journal = None
    history = SimpleNamespace(
        hidden_until=-1,
        inputs=(),
        user_waits=(),
        action_starts=(),
        fork_points=(),
        is_served=False,
        followed=False,
        note_action_start=lambda: None,
        note_wait=lambda _: None,
        note_step=lambda: None,
        stepped_until=0,
        rewound_to=-1,
        hides_causes=False,
        created_at=0,
        setup_end=0,
        enforce=nullcontext,
    )

    def __init__(self) -> None:
        self.trace = Trace()
        self.caches = Caches()
        self.future: list[Event] = []
        self.writes: list[tuple[int, int, str, Any]] = []
        self.world = Parts(self)
        self.world.components["faults"] = FaultLog(self)
        self.scheduler = self
        self.made: dict[str, list[Decision]] = {}

    # Methods for scripting events.

    def will(
        self,
        actor: str,
        verb: str,
        target: str,
        *,
        cause: int | None = None,
        ms: int = 1,
        **detail: Any,
    ) -> int:
        """Queue an event and return its ID."""
        known = [*self.trace, *self.future]
        ns = known[-1].ns + ms * 1_000_000 if known else EPOCH_NS
        event = Event(len(known) + 1, ns, actor, verb, target, freeze(detail), cause)
        self.future.append(event)
        return event.id

    def writes_object(self, key: str, value: Any, cause: int | None = None) -> int:
        """Queue an etcd transaction that stores an object, or deletes it if `value` is None."""
        revision = (self.writes[-1][0] if self.writes else 1) + 1
        exists = any(written == key for _, _, written, _ in self.writes)
        known = [*self.trace, *self.future]
        author = known[cause - 1].actor if cause else "apiserver-1"
        event = self.will(
            "apiserver-1",
            "txn",
            "etcd-1",
            cause=cause,
            key=key,
            revision=revision,
            change="delete" if value is None else "update" if exists else "create",
            woken={"apiserver-1": 1},
            **Origin(author, None, cause or 0, len(known) + 1).to_detail(),
        )
        self.writes.append((revision, event, key, freeze(value) if value is not None else None))
        return event

    # Methods that views use.

    def step(self, n: int = 1) -> list[Event]:
        """Play the next `n` events."""
        events, self.future = self.future[:n], self.future[n:]
        for event in events:
            self.trace.append(event)
        return events

    def settle(self) -> None:
        """Play all remaining events."""
        self.step(len(self.future))

    def run(self, seconds: float) -> None:
        """Play the events that are due within `seconds`."""
        until = self.world.now + round(seconds * SECOND)
        while self.future and self.future[0].ns <= until:
            self.step()

    def at(self, *, event: int | None = None, revision: int | None = None) -> Moment:
        """Return the objects at an event or a revision."""
        if revision is None:
            done = [number for number, at, _, _ in self.writes if at <= (event or 0)]
            revision = done[-1] if done else 1
        return Moment(self.writes, revision)

    def moment(self) -> Moment:
        return self.at(event=len(self.trace))

    def tell(self, event: Event) -> str:
        """Describe an event in a sentence."""
        return f"{event.target} handles {event.verb} of {event.actor}."

    def why(self, what: int) -> list[Event]:
        """Return an event's causal chain."""
        return [self.trace[number - 1] for number in self.trace.get_causal_chain(what)]

    def _recall(self, pod: str) -> list[Decision]:
        return self.made.get(pod, [])

    def refusals(self, moment: Moment, pod: Any, names: list[str], ns: int) -> dict[str, Any]:
        """Return no rejections, because the fake cluster has no filters to rerun."""
        return {}


def node(name: str, cpu: str = "4") -> dict[str, Any]:
    """Build a Ready node."""
    return {
        "kind": "Node",
        "apiVersion": "v1",
        "metadata": {"name": name},
        "status": {
            "allocatable": {"cpu": cpu, "memory": "8Gi", "pods": "110"},
            "conditions": [{"type": "Ready", "status": "True"}],
        },
    }


def pod(name: str, cpu: str = "1", where: str = "", **status: Any) -> dict[str, Any]:
    """Build a pod that requests `cpu`, bound to the node `where` if one is given."""
    spec: dict[str, Any] = {
        "containers": [{"name": "main", "image": "nginx", "resources": {"requests": {"cpu": cpu}}}]
    }
    if where:
        spec["nodeName"] = where
    return {
        "kind": "Pod",
        "apiVersion": "v1",
        "metadata": {"name": name, "namespace": "default"},
        "spec": spec,
        "status": status or {"phase": "Pending"},
    }


def refused(cluster: StandIn, name: str, nodes: list[str]) -> Decision:
    """Build a decision in which every node is rejected for insufficient CPU."""
    short = freeze({"short": {"cpu": {"asks": 3000, "free": 2000, "of": 4000}}})
    status = Status("Unschedulable", ("Insufficient cpu",), "NodeResourcesFit", short)
    message = f"0/{len(nodes)} nodes are available: {len(nodes)} Insufficient cpu."
    return Decision(
        f"default/{name}",
        0,
        None,
        message,
        len(nodes),
        ("TaintToleration", "NodeResourcesFit"),
        tuple((each, status) for each in nodes),
        (),
        (),
        (),
    )


def picked(cluster: StandIn, name: str, nodes: list[str]) -> Decision:
    """Build a decision in which the first node has the highest score."""
    count = len(nodes)
    fit = PluginScores(
        "NodeResourcesFit", 1, tuple(range(90, 90 - count, -1)), tuple(range(90, 90 - count, -1))
    )
    taints = PluginScores("TaintToleration", 3, (0,) * count, (100,) * count)
    return Decision(
        f"default/{name}",
        0,
        nodes[0],
        "",
        count,
        ("TaintToleration", "NodeResourcesFit"),
        tuple((each, None) for each in nodes),
        tuple(nodes),
        (fit, taints),
        tuple(390 - at for at in range(count)),
    )


def decide(cluster: StandIn, decision: Decision, cause: int | None = None) -> int:
    """Queue the event for a scheduling decision and return its ID."""
    detail = build_event_detail(decision, decision.trim())
    stored = Moment(cluster.writes, cluster.writes[-1][0]).get("Pod", decision.pod.split("/")[1])
    detail["requests"] = [get_pod_requests(stored)["cpu"], 0]
    event = cluster.will("scheduler", "schedule_one", "scheduler", cause=cause, **detail)
    ns = cluster.future[-1].ns
    cluster.made.setdefault(decision.pod, []).append(decision._replace(ns=ns))
    return event


def story(cpu: str = "3", nodes: int = 3, fits: bool = False) -> StandIn:
    """Script a pod's creation, its watch events and the scheduler's decision."""
    cluster = StandIn()
    names = [f"node-{number}" for number in range(1, nodes + 1)]
    for name in names:
        cluster.writes_object(f"/registry/minions/{name}", node(name))
        cluster.writes_object(
            f"/registry/pods/default/old-{name[5:]}", pod(f"old-{name[5:]}", "2", name)
        )
    cluster.will(
        "apiserver-1",
        "response",
        "scheduler",
        kind="Pod",
        listed=nodes,
        revision=str(cluster.writes[-1][0] if cluster.writes else 1),
    )
    ask = cluster.will("you", "request", "apiserver-1", method="POST", kind="Pod", name="web")
    write = cluster.writes_object("/registry/pods/default/web", pod("web", cpu), ask)
    told = cluster.will(
        "etcd-1",
        "watch_response",
        "apiserver-1",
        cause=write,
        key="/registry/pods/default/web",
        revision=cluster.writes[-1][0],
    )
    heard = {"kind": "Pod", "namespace": "default", "name": "web", "type": "ADDED"}
    seen = cluster.will(
        "apiserver-1",
        "watched",
        "scheduler",
        cause=told,
        revision=str(cluster.writes[-1][0]),
        **heard,
    )
    make = picked if fits else refused
    decided = decide(cluster, make(cluster, "web", names), seen)
    if fits:
        bind = cluster.will(
            "scheduler",
            "request",
            "apiserver-1",
            cause=decided,
            method="POST",
            kind="Pod",
            namespace="default",
            name="web",
        )
        cluster.writes_object("/registry/pods/default/web", pod("web", cpu, names[0]), bind)
        cluster.will(
            "apiserver-1",
            "response",
            "scheduler",
            cause=bind,
            path="/api/v1/namespaces/default/pods/web/binding",
            code=201,
        )
    return cluster
