"""Predicates for stops that remember earlier events, and can be copied for a rewind."""

from __future__ import annotations

from collections.abc import Callable
from copy import copy
from typing import Generic, TypeVar

from kubelab.sim import fork
from kubelab.sim.kernel import Event

State = TypeVar("State")


class CopyableFilter:
    """A predicate whose copies share only its `cluster` and `options`."""

    def fork(self) -> CopyableFilter:
        twin = copy(self)
        for name, value in vars(self).items():
            if name not in ("cluster", "options"):
                setattr(twin, name, fork.copy(value))
        return twin


class StatefulFilter(CopyableFilter, Generic[State]):
    """Passes a function its state, which could not be copied out of a closure."""

    def __init__(self, is_stop: Callable[[Event, State], bool], state: State) -> None:
        self.is_stop, self.state = is_stop, state

    def __call__(self, event: Event) -> bool:
        return self.is_stop(event, self.state)
