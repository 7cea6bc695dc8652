"""Clusters that a learner has modified, and the verdicts expected for them.

Each module in `changes/` repeats a notebook's steps with different numbers, nodes, seeds or
manifests. For each question, it gives the key of the option that is entirely true, ELSE if no
option is, or None if the event has not happened.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from importlib import import_module
from typing import Any, NamedTuple

from kubelab.cluster import Cluster
from kubelab.learn import worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.exercises import lookup

__all__ = ["ELSE", "Run", "changed", "runs", "shop"]


class Run(NamedTuple):
    """A scenario's description, the function that builds it, and its verdict for each question."""

    words: str
    make: Callable[[], Any]
    keys: dict[str, str | None]


_RUNS: list[Run] = []


@cache
def base(nodes: int, seed: int, **options: Any) -> Cluster:
    """Return a cached, settled cluster. Each scenario runs on a fork of it."""
    return worlds.build_cluster(nodes, seed, **options)


def changed(
    keys: dict[str, str | None], nodes: int = 3, seed: int = 0, dns: bool = False, **options: Any
) -> Any:
    """Register a function that performs the learner's steps on a fork of a settled cluster.

    CoreDNS is off by default, which halves the work. Pass `dns=True` if the scenario resolves
    names.
    """

    def keep(act: Callable[[Any], Any]) -> Callable[[Any], Any]:
        def make() -> Any:
            c = base(nodes, seed, dns=dns, **options).fork() if nodes else None
            return act(c) or c

        words = f"{act.__module__.rpartition('.')[2]} {act.__name__.replace('_', ' ')}"
        _RUNS.append(Run(words, make, keys))
        return act

    return keep


def shop(c: Any, replicas: int = 3, seconds: float = 0, **more: Any) -> None:
    """Apply the `web` Deployment, its Service and a client pod, and wait for them to start."""
    c.apply(
        [
            worlds.build_deployment("web", replicas, **more),
            worlds.build_service("web"),
            worlds.build_client_pod(),
        ]
    )
    c.run(seconds) if seconds else c.settle()


def runs() -> list[Run]:
    """Import and return all the scenarios."""
    if not _RUNS:
        for unit in lookup.load_units():
            if unit.moments:
                import_module(f"tests.learn.changes.nb{unit.number}")
    return _RUNS
