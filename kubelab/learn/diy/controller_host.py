"""Running a student's controller in the place of one inside the controller manager.

This works as it does in a real cluster: the manager is restarted with the built-in controller
turned off, and the replacement runs as a separate process, `operator/<class>`.
"""

from __future__ import annotations

from dataclasses import dataclass

from kubelab.api.client.controller import Controller, ControllerManager
from kubelab.api.client.workqueue import RetryPolicy
from kubelab.control_plane.controllers import manager
from kubelab.learn.diy.hosting import Host, start_process, stop_process
from kubelab.sim.kernel import Component, World


class ControllerHost(Host, ControllerManager):
    """The process that runs one `HostedController`."""

    def start(self) -> None:
        self.start_program()
        super().start()

    @property
    def loop(self) -> Controller:
        """The controller that calls the student's class."""
        return self.controllers[self.agent]

    def is_impaired(self) -> bool:
        # Long runs normally skip heartbeats (`sim/running/time_skip.py`), which this prevents.
        return super().is_impaired() or getattr(self.kinds[0], "needs_heartbeats", False)


class HostedController(Controller):
    """A control loop that calls a student's class. It is named after that class."""

    process: ControllerHost
    retries = RetryPolicy(1, 300)

    def __init__(self, process: ControllerHost) -> None:
        self.name = process.agent
        super().__init__(process)

    def get_actor(self) -> str:
        return self.process.name


@dataclass(frozen=True)
class ReplaceControllers:
    """An installer that turns off the built-in controllers in `names` and runs `loop` instead."""

    names: tuple[str, ...]
    loop: type[HostedController]

    def install(self, world: World, program: type | None) -> None:
        for name, shared in list(world.components.peek_items()):
            if isinstance(shared, manager.ControllerManager):
                self._configure_manager(world.components[name], enabled=program is None)
            elif isinstance(shared, ControllerHost) and shared.kinds == (self.loop,):
                stop_process(world.components[name])
                world.remove(name)
        if program is not None:
            agent = program.__name__.replace(".", "-")
            if f"operator/{agent}" in world.components:
                agent = f"{agent}-{self.names[0]}"
            servers = world.components["you"].servers
            host = ControllerHost(f"operator/{agent}", (self.loop,), servers=servers, agent=agent)
            host.program = program
            # Late responses to an earlier process with this name must not match new requests.
            host.last_call = world.seq
            world.add(host)

    def adopt(self, component: Component, program: type) -> None:
        """Do nothing, because controller managers are not added to a running cluster."""

    def _configure_manager(self, process: manager.ControllerManager, *, enabled: bool) -> None:
        others = tuple(name for name in process.disabled if name not in self.names)
        disabled = others if enabled else (*others, *self.names)
        if len(disabled) != len(process.disabled):
            was_running = stop_process(process)
            process.disabled = disabled
            if was_running:
                start_process(process)
