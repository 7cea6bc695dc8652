"""The hook through which `kubelab grade` follows a student's code while it runs."""

from __future__ import annotations

from contextvars import ContextVar
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from kubelab.learn.packs.items import Pack
    from kubelab.learn.packs.playing.stage import Stage
    from kubelab.learn.packs.results.rendering import Renderable


class GradingHook(Protocol):
    """Supplies the teacher's packs, and receives the student's answers."""

    def resolve_location(self, location: str) -> tuple[Pack, str] | None:
        """Return the teacher's copy of a pack and an item's name, or None if it is not assigned."""

    def on_task_started(self, stage: Stage) -> None:
        """Receive a practice task that the code has opened."""

    def on_task_checked(self, stage: Stage) -> None:
        """Receive a practice task whose checks the code has requested."""

    def on_check(self, id: str, thing: object) -> Renderable:
        """Handle a call to `learn.check`, and return its result."""


grading_hook: ContextVar[GradingHook | None] = ContextVar("grading_hook", default=None)
