"""Trials whose world is a whole cluster.

The cluster is booted once per process and prepared once per test, and each run uses a fork of it.
While time passes, the invariants are checked after every write to etcd.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache
from typing import Any, ClassVar

from kubelab.api.objects import Obj
from kubelab.cluster import Cluster
from kubelab.learn.diy.hosting import Host
from kubelab.learn.diy.log import read_log
from kubelab.learn.diy.search import Belief, Step, Trial, Violation
from kubelab.sim.host.gc_pause import pause_gc
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.links import DEFAULT_NS
from kubelab.sim.rng import Rng
from kubelab.sim.user_code.mistakes import Mistake

API_SERVER = "apiserver-1"
# A component that needs more events than this for one story is caught in a feedback loop.
MAX_EVENTS = 40_000

# A function that returns the objects of a kind, as either the component or etcd has them.
Lister = Callable[[str], Sequence[Obj]]


class RecordedMistake(Mistake):
    """A mistake that a host has recorded in the trace, with its message."""

    def __init__(self, message: str) -> None:
        Exception.__init__(self, message)


def has_mistake(event: Event) -> bool:
    """Check whether the user's code made a mistake in an event.

    CoreDNS and kube-proxy use the same key in their details to report a broken configuration.
    """
    is_users_code = "stand_in" in event.detail or event.target.startswith("operator/")
    return is_users_code and "mistake" in event.detail


@cache
def _boot_cluster(create: Callable[[], Cluster]) -> Cluster:
    cluster = create()
    cluster.settle()
    return cluster


def warm_up(cluster: Cluster, seconds: float) -> Cluster:
    """Return a cluster that has run for a while, or the original if the code made a mistake then.

    In that case, the first story runs into the same mistake and reports it.
    """
    warm = cluster.fork()
    warm.run(seconds)
    has_failed = any(map(has_mistake, warm.trace[len(cluster.trace) :]))
    return cluster if has_failed else warm


class ClusterTrial(Trial):
    """A trial that runs a student's class in a cluster, with steps for the common faults.

    Subclasses set `lab` and `noun`, and override `create_cluster`, `check`, `check_goal` and
    `describe_state`.
    """

    # The name of the lab, and what a story calls the component.
    lab: ClassVar[str] = ""
    noun = "your controller"
    # After the faults are repaired, the goal must be reached in `goal_seconds`, and must then hold
    # for `stable_seconds`.
    goal_seconds = 60.0
    stable_seconds = 3.0
    # How long the student's class runs before the stories begin. This is simulated only once.
    warm_up_seconds = 0.0

    @staticmethod
    def create_cluster() -> Cluster:
        """Create the cluster and its workloads, with the built-in components. This runs once."""
        return Cluster(nodes=2, dns=False)

    @classmethod
    def prepare(cls, program: type) -> Cluster:
        cluster = _boot_cluster(cls.create_cluster).fork()
        cluster.replace(cls.lab, program)
        return warm_up(cluster, cls.warm_up_seconds)

    def __init__(self, base: Cluster) -> None:
        self.cluster = base.fork()
        self.first_event = self._scanned = len(self.cluster.trace)
        self._revision = self.cluster.revision
        # The event at which an invariant broke. It is None if the goal was missed instead.
        self.broken_at: Event | None = None
        self.has_faults = self._was_disconnected = False
        self._delay = 0.0
        # When the story last restarted the component, in seconds.
        self.restarted_at = 0.0
        # When a temporary partition ends, in nanoseconds.
        self._reconnect_ns: int | None = None
        # The time of the event for which `describe_state` is being called.
        self.compared_at_ns = 0

    # Methods for subclasses to override.

    def check_goal(self) -> None:
        """Raise Violation unless the cluster is in the state that it must eventually reach."""

    def inspect_event(self, event: Event) -> None:
        """Raise Violation if an event itself breaks an invariant. This is called for each one."""

    def describe_state(self, list_objects: Lister) -> dict[str, str]:
        """Summarize the objects that matter, as a short text for each subject."""
        return {}

    def list_components(self) -> list[str]:
        """Return the names of the components under test."""
        components = self.cluster.world.components.peek_items()
        return [name for name, component in components if isinstance(component, Host)]

    # Reading and writing.

    def list_objects(self, kind: str, namespace: str | None = None) -> Sequence[Obj]:
        """Return the objects in etcd, without advancing the simulation."""
        return self.cluster.moment().list(kind, namespace)

    def send(self, method: str, path: str, body: object = None) -> bool:
        """Send a request as the user, and return whether it succeeded. This is faster than
        kubectl.
        """
        headers = {"Content-Type": "application/merge-patch+json"} if method == "PATCH" else None
        return self.cluster.request(method, path, body, headers).ok

    @property
    def seconds(self) -> float:
        """The simulated time, in seconds since the cluster started."""
        return (self.cluster.world.now - self.cluster.world.epoch) / SECOND

    # Time.

    def wait(self, seconds: float) -> None:
        world = self.cluster.world
        deadline = world.now + round(seconds * SECOND)
        # These events were handled while a step was waiting for a response.
        for missed in self.cluster.trace[self._scanned :]:
            self.observe(missed)
        if self._reconnect_ns is not None and self._reconnect_ns <= deadline:
            self._advance_to(self._reconnect_ns)
            self.reconnect()
        self._advance_to(deadline)

    def _advance_to(self, deadline: int) -> None:
        world = self.cluster.world
        with pause_gc():
            while world.is_due(deadline) and (event := world.step()) is not None:
                self.observe(event)
        world.now = max(world.now, deadline)

    def observe(self, event: Event) -> None:
        """Check the invariants if an event may have broken one."""
        self._scanned = event.id
        try:
            if has_mistake(event):
                raise RecordedMistake(event.detail["mistake"])
            if event.id - self.first_event > MAX_EVENTS:
                raise Violation(
                    f"The cluster never comes to rest, because {self.noun} keeps making changes.",
                    hint="Make a change only if the current state differs from the desired one.",
                )
            self.inspect_event(event)
            if event.target.startswith("etcd-") and self._revision != self.cluster.revision:
                self._revision = self.cluster.revision
                self.check()
        except (Violation, Mistake):
            self.broken_at = event
            raise

    def await_goal(self) -> None:
        """Require the goal in the middle of a story, where the next step could hide a mistake."""
        deadline = self.seconds + self.goal_seconds
        while not self.has_faults:
            self.wait(0.5)
            try:
                self.check_goal()
                return
            except Violation:
                if self.seconds >= deadline:
                    raise

    def finish(self) -> None:
        self.repair()
        deadline, reached_at = self.seconds + self.goal_seconds, None
        while reached_at is None or self.seconds < reached_at + self.stable_seconds:
            self.wait(1)
            try:
                self.check_goal()
            except Violation:
                if self.seconds >= deadline:
                    raise
                reached_at = None
            else:
                reached_at = self.seconds if reached_at is None else reached_at

    # Faults. Each of these is a step.

    def delay(self, seconds: float) -> str | None:
        """Slow down the connection between the component and the API server, once per story."""
        if self._delay:
            return None
        self._set_latency(seconds)
        self.has_faults, self._delay = True, seconds
        return f"Delay the messages between {self.noun} and the API server by {seconds:g} s."

    def _set_latency(self, seconds: float) -> None:
        for name in self.list_components():
            self.cluster.faults.set_latency(API_SERVER, name, seconds)

    def stop(self) -> str | None:
        """Stop the component until `start` or the end of the story."""
        running = [name for name in self.list_components() if not self._is_stopped(name)]
        if not running:
            return None
        self.narrate(f"Stop {self.noun}.")
        for name in running:
            self.cluster.faults.stop(name)
        self.has_faults = True
        # A real restart is never so fast that it overtakes the last requests of the old process.
        self.wait(0.5)
        return self.current_sentence

    def start(self) -> str | None:
        """Start the component if it is stopped."""
        stopped = [name for name in self.list_components() if self._is_stopped(name)]
        for name in stopped:
            self.cluster.faults.start(name)
            self.restarted_at = self.seconds
        return f"Start {self.noun} again, with empty memory." if stopped else None

    def crash(self) -> str | None:
        """Stop the component and start it again."""
        if self.stop() is None:
            return None
        self.start()
        return f"Crash {self.noun} and restart it with empty memory."

    def disconnect(self, seconds: float | None = None) -> str | None:
        """Cut the component off from the API server, until `reconnect` or for a given time.

        A story has only one timed partition, which limits how far a cache can fall behind.
        """
        if self.cluster.world.links.groups or (seconds and self._was_disconnected):
            return None
        self.cluster.faults.partition(self.list_components(), [API_SERVER])
        self.has_faults = self._was_disconnected = True
        if seconds is None:
            return f"Cut {self.noun} off from the API server."
        self._reconnect_ns = self.cluster.world.now + round(seconds * SECOND)
        return f"Cut {self.noun} off from the API server for the next {seconds:g} s."

    def reconnect(self) -> str | None:
        """Heal a partition."""
        self._reconnect_ns = None
        if not self.cluster.world.links.groups:
            return None
        self.cluster.faults.heal()
        return "Repair the network."

    def repair(self) -> None:
        """Undo all faults."""
        if self._reconnect_ns is not None:
            self.wait(max(0, self._reconnect_ns - self.cluster.world.now) / SECOND)
        self.reconnect()
        self.start()
        if self._delay:
            # Let the last step's round trip happen at the slow speed.
            self.wait(2 * self._delay + 0.1)
            self._set_latency(DEFAULT_NS / SECOND)

    def _is_stopped(self, name: str) -> bool:
        return bool(self.cluster.world.components[name].stopped)

    # Explaining a failure.

    def is_own_event(self, event: Event) -> bool:
        """Check whether the code under test ran in an event."""
        return "stand_in" in event.detail

    def find_mistake(self) -> Event:
        """Return the decision that broke an invariant, or the last event if a goal was missed."""
        causes = self.cluster.why(self.broken_at) if self.broken_at else ()
        own = (event for event in reversed(causes) if self.is_own_event(event))
        return next(own, self.broken_at or self.cluster.trace[-1])

    def compare_beliefs(self, event: int) -> list[Belief]:
        """Summarize the component's caches just after an event, next to the contents of etcd."""
        past = self.cluster.fork(event)
        self.compared_at_ns = past.world.now
        names = self.list_components()
        target = self.cluster.event(event).target
        component: Any = past.world.components.get(target if target in names else names[0])
        informers = {} if component.stopped else getattr(component, "informers", {})
        caches = {informer.kind.kind: informer.list() for informer in informers.values()}
        believed = self.describe_state(lambda kind: caches.get(kind, ()))
        actual = self.describe_state(past.moment().list)
        return [
            Belief(subject, believed.get(subject, "unknown"), actual.get(subject, "does not exist"))
            for subject in {**actual, **believed}
        ]

    def list_beliefs(self) -> Sequence[Belief]:
        return self.compare_beliefs(self.find_mistake().id)

    def describe_beliefs_moment(self) -> str:
        mistake = self.find_mistake()
        if self.broken_at is None or not self.is_own_event(mistake):
            return ""
        sentence = self.cluster.tell(mistake)
        return f"{sentence} The table shows the moment just before that took effect."

    def show(self, violation: str) -> object:
        # Imported lazily, because most tests never draw anything.
        from kubelab.learn.diy.belief_view import open_view

        return open_view(self, violation)

    def list_log(self) -> Sequence[str]:
        lines = read_log(self.cluster, since=self.first_event)
        mistake = self.broken_at.detail.get("mistake") if self.broken_at else None
        return [line for line in lines if not (mistake and line.endswith(mistake))]


def draw_steps(rng: Rng, choices: Sequence[Step], least: int = 3, most: int = 6) -> list[Step]:
    """Draw a story of random length from a list of steps. Repeat a step to make it more likely."""
    return [rng.choice(choices) for _ in range(least + rng.randbelow(most - least + 1))]
