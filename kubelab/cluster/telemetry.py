"""Read the log or the metrics of a component by name, without advancing the simulation."""

from __future__ import annotations

from collections.abc import Callable
from difflib import get_close_matches

from kubelab.sim import fork
from kubelab.sim.interface import arguments
from kubelab.sim.kernel import Component, Event, World
from kubelab.sim.records.logbook import format_entries, get_log_filter
from kubelab.sim.records.metrics import format_metrics

PROGRAM_NAMES = {
    "apiserver": "apiserver-1",
    "etcd": "etcd-1",
    "kube-apiserver": "apiserver-1",
    "kube-controller-manager": "controller-manager",
    "kube-scheduler": "scheduler",
}


def find_component(world: World, name: str) -> Component:
    name = arguments.validate_text(name, "component", "scheduler")
    name = PROGRAM_NAMES.get(name, name)
    if name in world.components and get_log_filter(name):
        component: Component = world.components[name]
        return component
    known = list(filter(get_log_filter, world.components))
    similar = [one for one in known if name in one] or get_close_matches(name, known) or known
    raise ValueError(
        f"there is no simulated program {name!r}; try {', '.join(map(repr, similar[:4]))}, or use "
        "kubectl for a pod"
    )


def read_log(world: World, name: str, tail: int | None, tell: Callable[[Event], str]) -> str:
    # Only an event may change the world, so this updates a copy of the logbook.
    events = fork.copy(world.logbook).read(world.trace, find_component(world, name).name)
    lines = [f"{line}\n" for _, line in format_entries(events, tell)]
    count = len(lines) if tail is None else arguments.check_integer(tail, "tail", 0)
    return "".join(lines[max(0, len(lines) - count) :])


def read_metrics(world: World, name: str, prefix: str) -> str:
    component = find_component(world, name)
    if not isinstance(prefix, str):
        raise arguments.WrongType(f"prefix must be a string such as 'workqueue', got {prefix!r}")
    if component.stopped or component.starting:
        advice = "start it first" if component.stopped else "call settle() first"
        raise ValueError(f"{component.name} has no metrics because it is not running; {advice}")
    return format_metrics(one for one in component.collect_metrics() if one.name.startswith(prefix))
