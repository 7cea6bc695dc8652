"""Images whose program is a separate simulation component, such as CoreDNS or an Ingress
controller.

The code that builds the machine supplies a `Maker`, which decides whether a container gets a
component and creates it. Most components are created when the container starts and removed when it
exits.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from kubelab.node.runtime.arguments import report_unused_arguments
from kubelab.node.runtime.images import ImageReference
from kubelab.node.runtime.process import Process, Server

# Subcommands that run a one-off task instead of the component.
TASKS = {"generate-certs"}


class HostedProgram(Server):
    """A container that hosts a component. `begin` creates the component and returns its name.

    `used` matches the arguments that the component acts on, unless it reports the others itself.
    """

    def __init__(self, begin: Callable[[Process], str], *used: str) -> None:
        self.begin_component, self.used = begin, used
        self.component = ""
        # Whether the container comes from a saved cluster, in which it had completed its startup.
        self.was_serving = False

    def start(self, process: Process) -> None:
        if self.used:
            report_unused_arguments(process, *self.used)
        self.component = self.begin_component(process)

    def on_files_changed(self) -> None:
        """React to a command that may have changed the node's files."""

    def timer(self, process: Process, name: str) -> None:
        """Exit after the component has reported a fatal error."""
        if name == "fatal":
            process.exit(1)
        else:
            super().timer(process, name)

    def end(self, world: Any) -> None:
        """Remove the component after the container has exited."""
        switches = world.switches.get(self.component)
        world.remove(self.component)
        if switches:
            # The next container has the same name, so its start ends the outage.
            world.switches[self.component] = switches


class StatefulHostedProgram(HostedProgram):
    """A container for an existing component of the machine, which runs only while the container
    does.
    """

    def start(self, process: Process) -> None:
        super().start(process)
        if self.component:
            process.runtime.world.begin(self.component)

    def end(self, world: Any) -> None:
        """Stop the component, keeping the state on its disk."""
        if self.component in world.components:
            world.stop_component(self.component)


# Returns the program for a container that gets a component, or None if it does not.
Maker = Callable[[Process], HostedProgram | None]


def find_hosted_program(
    reference: ImageReference, process: Process, makers: Mapping[str, Maker]
) -> HostedProgram | None:
    """Return the program for an image that hosts a component, or None for other images and
    tasks.
    """
    for image, maker in makers.items():
        if f"/{reference.path}".endswith(f"/{image}") and not set(process.argv) & TASKS:
            return maker(process)
    return None
