"""Running a student's class inside a cluster, in the place of a built-in component.

A component is a process, and replacing it resembles installing a different binary: the process
stops, its class changes, and it starts again. It keeps its name, its credentials and its disk, so
the rest of the cluster needs to know nothing about the change. The class that it changes to is a
`Host`, which supplies the plumbing and calls the student's class through a `Guard`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Protocol

from kubelab.api.client.client import Client
from kubelab.api.client.leaderelection import Candidate
from kubelab.api.objects import with_
from kubelab.learn.diy.objects import describe_value
from kubelab.sim.interface import arguments
from kubelab.sim.kernel import SECOND, Component, World, parse_timestamp
from kubelab.sim.user_code.guard import Guard, get_host
from kubelab.sim.user_code.mistakes import Mistake, report_mistake

# What `Host.call_program` returns when the student's code has made a mistake.
FAILED: Any = type("Failed", (), {})
# How long a restarted leader waits, so that it finds its old Lease already released.
HANDOVER_NS = SECOND // 50
MAX_DELAY_SECONDS = 86_400


class Program:
    """The base class of the classes that students extend."""

    @property
    def now(self) -> float:
        """The simulated time, in seconds since the cluster started."""
        return float(get_host().seconds)

    def parse_time(self, timestamp: str) -> float:
        """Convert a timestamp from an object to seconds that you can compare with `self.now`.

        Args:
            timestamp: A value such as `2026-01-01T00:05:00Z`.

        Returns:
            The time, in seconds since the cluster started.
        """
        if not isinstance(timestamp, str):
            raise TypeError(
                "expected a timestamp such as '2026-01-01T00:05:00Z', "
                f"got {describe_value(timestamp)}"
            )
        return float((parse_timestamp(timestamp) - get_host().world.epoch) / SECOND)


def validate_delay(seconds: float) -> float:
    """Validate a delay. A very short one is lengthened, so that a retry cannot stop the clock."""
    return max(arguments.validate_number(seconds, "the delay", 0, MAX_DELAY_SECONDS), 0.1)


class Host(Component):
    """A component that runs a student's class. Combine it with the class that it replaces.

    Call `start_program` from `start`, and `call_program` to run a method. Those events get the
    detail `stand_in`, which makes `c.why` and the views name the student's class. To say what it
    did, add a phrase with `self.note(act="binds web to node-1")`.
    """

    program: type
    # The class to restore.
    built_in: type[Component]
    reported: tuple[str, ...] = ()

    @property
    def seconds(self) -> float:
        """The simulated time, in seconds since the cluster started."""
        return (self.now - self.world.epoch) / SECOND

    def start_program(self, *args: object) -> None:
        """Discard the instance of the student's class. The next call creates one with `args`."""
        self.guard = Guard(self.program, *args, seed=f"{self.world.seed}/{self.name}/{self.now}")

    def call_program(
        self, method: str, *args: object, convert: Callable[[Any], Any] | None = None
    ) -> Any:
        """Call a method of the student's class (see `Guard.call`), or return FAILED."""
        self.note(stand_in=self.program.__name__)
        try:
            return self.guard.call(self, method, *args, convert=convert, now=self.seconds)
        except Mistake as mistake:
            self._report(mistake)
            return FAILED
        finally:
            self._log_output(self.guard)

    def _log_output(self, guard: Guard) -> None:
        if guard.printed:
            self.note(log=(*self.world.detail.get("log", ()), *guard.printed))

    def _report(self, mistake: Mistake) -> None:
        self.note(mistake=str(mistake))
        self.reported = report_mistake(mistake, self.reported)


class Installer(Protocol):
    """Puts a student's class into a cluster. Implementations must be frozen dataclasses."""

    def install(self, world: World, program: type | None) -> None:
        """Run `program` from now on, or restore the built-in component if it is None."""

    def adopt(self, component: Component, program: type) -> None:
        """Convert a component that is added later, such as the kubelet of a new node."""


@dataclass(frozen=True)
class SwapClass:
    """An installer that turns every component of class `built_in` into a `host`."""

    built_in: type[Component]
    host: type[Host]

    def install(self, world: World, program: type | None) -> None:
        for name, shared in list(world.components.peek_items()):
            if isinstance(shared, self.built_in if program else self.host):
                component = world.components[name]
                was_running = stop_process(component)
                self._convert(component, program)
                if was_running:
                    start_process(component)

    def adopt(self, component: Component, program: type) -> None:
        if isinstance(component, self.built_in):
            self._convert(component, program)

    def _convert(self, component: Any, program: type | None) -> None:
        if program is None:
            component.__class__ = component.built_in
            del component.program
            component.guard = None
            return
        if not isinstance(component, self.host):
            component.built_in, component.__class__ = type(component), self.host
        component.program, component.reported = program, ()


def stop_process(component: Component) -> bool:
    """Stop a component gracefully, and return whether it was running."""
    if component.stopped:
        return False
    if not component.starting:
        if isinstance(component, Candidate) and component.leading:
            # Release the Lease, so that the next leader need not wait for it to expire.
            component.update(with_(component.lease, ("spec", "holderIdentity"), ""))
        if isinstance(component, Client):
            component.hang_up()
    component.world.stop_component(component.name, alone=True)
    return True


def start_process(component: Component) -> None:
    """Start a component that `stop_process` has stopped."""
    world, name = component.world, component.name
    if isinstance(component, Candidate) and component.leading:
        component.leading = False
        world.begin(name, HANDOVER_NS)
    else:
        world.begin(name)


@dataclass(frozen=True)
class Replacement:
    """A student's class that is installed in a world. `World.replacements` holds these."""

    installer: Installer
    program: type
    # The event at which it was installed.
    since: int = 0

    def adopt(self, component: Component) -> None:
        """Convert a new component if it is of the kind that was replaced."""
        self.installer.adopt(component, self.program)


def install_program(world: World, name: str, installer: Installer, program: type | None) -> None:
    """Install or remove a student's class. This runs inside the simulation, as an event."""
    previous = world.replacements.pop(name, None)
    if program is not None or previous is not None:
        installer.install(world, program)
    if program is not None:
        world.replacements[name] = Replacement(installer, program, world.current or 0)
