"""Runs the phases of `kubeadm init` and `kubeadm join`.

Upstream: cmd/kubeadm/app/cmd/phases/workflow.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING, NamedTuple, TypeVar, cast

from kubelab.api.command_line import Options
from kubelab.node.kubeadm.manifests import ControlPlaneNode
from kubelab.node.kubeadm.packages import apply_file_mode
from kubelab.node.runtime.cri.runtime_service import Runtime
from kubelab.tools.nodetools.kubeadm.configuration import ConfigFile
from kubelab.tools.nodetools.requests import ProgramExit, ProgramRun

if TYPE_CHECKING:
    from kubelab.tools.nodetools.units import Systemd

T = TypeVar("T")


class Finished(NamedTuple):
    result: object


def run_once(run: ProgramRun, step: Callable[[], T]) -> T:
    """Run a step that may wait. Once it has finished, replays of the program skip all of it."""
    start = run.place
    first: object = run.call_once(lambda: "started")
    if isinstance(first, Finished):
        return cast(T, first.result)
    result = step()
    run.script.heard[start:] = [Finished(result)]
    run.place = start + 1
    return result


@dataclass
class Setup:
    """What the phases work with. Its methods are safe to call in a replay."""

    run: ProgramRun
    options: Options
    machine: ControlPlaneNode
    config: ConfigFile = field(default_factory=ConfigFile)

    @property
    def runtime(self) -> Runtime:
        return cast(Runtime, self.run.script.process.runtime)

    @property
    def systemd(self) -> Systemd:
        return cast("Systemd", self.runtime.world.components[f"systemd/{self.machine.name}"])

    def print(self, *lines: str) -> None:
        self.run.call_once(self.run.script.write, "".join(f"{line}\n" for line in lines))

    def warn(self, line: str) -> None:
        self.run.call_once(self.run.script.error, line)

    def read(self, path: str) -> str | None:
        return self.run.call_once(self.runtime.disk.text, path)

    def write(self, files: Mapping[str, str]) -> None:
        for path, text in files.items():
            self.run.call_once(self.runtime.disk.write, path, apply_file_mode(path, text))
            self.run.call_once(self.runtime.generated_files.pop, path, None)
        # The kubelet must see a manifest now, because kubeadm waits for its pod.
        self.run.call_once(self.runtime.notify_file_watchers)


Phase = Callable[[Setup], object]


def run_phases(setup: Setup, phases: Mapping[str, Phase]) -> None:
    """Run phases in order. Raises ProgramExit with the name of the one that fails."""
    for name, phase in phases.items():
        try:
            run_once(setup.run, partial(phase, setup))
        except ProgramExit as end:
            if "error execution phase" in str(end):
                raise
            why = str(end).removeprefix("error: ")
            raise ProgramExit(f"error: error execution phase {name}: {why}") from None
