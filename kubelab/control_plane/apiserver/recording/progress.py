"""How far one run of a request's handler has come.

Every request has a `Progress`, which only keeps references to the versions of the object.
`recorder.py` compares them for the few requests that it records.
"""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import Obj
from kubelab.sim.records.passages import SERVER, Actor, Stage


class Progress:
    """The steps that have finished, and the one that is responsible for an error right now."""

    __slots__ = ("current", "evidence", "is_recorded", "old", "steps", "submitted", "unknown")

    def __init__(self) -> None:
        self.current = Stage.DECODING, SERVER
        # The stage, the actor, and the object as the actor left it, or None after a mere check.
        self.steps: list[tuple[str, Actor, Obj | None]] = []
        self.old: Obj | None = None
        self.submitted: Obj | None = None
        # The decoder's reports of unknown fields.
        self.unknown: Sequence[str] = ()
        # More fields for the record, such as the sums of a quota.
        self.evidence: dict[str, object] = {}
        self.is_recorded = False

    def submit(self, obj: Obj, old: Obj | None = None) -> None:
        """Set the object that enters the stages, and the stored one that it would replace."""
        self.submitted, self.old, self.steps = obj, old, []

    def turn_to(self, stored: Obj) -> None:
        """Follow a stored object from here on, after the steps that have checked the body."""
        self.submitted = self.old = stored
        self.steps = [(stage, actor, None) for stage, actor, _ in self.steps]

    def enter(self, stage: str, actor: Actor = SERVER) -> None:
        """Begin a step that can refuse the request or make it wait."""
        self.current = stage, actor

    def leave(self, obj: Obj | None = None) -> None:
        """Finish the current step, with the object if the step can change it."""
        self.steps.append((*self.current, obj))

    def add(self, stage: str, actor: Actor, obj: Obj | None = None) -> None:
        """Add a finished step that could not have failed."""
        self.steps.append((stage, actor, obj))

    def complete(self, stage: str) -> None:
        """Finish a stage, which has run even if none of its plugins applied."""
        if not self.steps or self.steps[-1][0] != stage:
            self.steps.append((stage, SERVER, None))


def with_definition(actor: Actor, kind: Kind) -> Actor:
    """Name the CRD whose schema an actor follows, if the kind has one."""
    if type(kind) is CustomKind:
        return Actor(actor.part, "CustomResourceDefinition", f"{kind.plural}.{kind.group}")
    return actor
