"""Every reason for which a built-in component acts, with the words that describe it.

A row is filled in from a decision's values. `kubelab/sim/templates.py` explains the placeholders.
"""

from __future__ import annotations

from typing import NamedTuple

# The `act` of a sync in which a controller finds nothing to do.
IDLE = "—"


class Reason(NamedTuple):
    """The words for one kind of decision.

    Attributes:
        act: The short text for the `act` field of the event's detail, or "" to leave it out.
        action: What the actor does, such as `creates {count:pod}`.
        because: Why it does so, as a clause. It is empty if the action says it all.
        link: What joins the action and the clause in one sentence.
    """

    act: str
    action: str
    because: str = ""
    link: str = " because "

    @property
    def sentence(self) -> str:
        return f"{{who}} {self.action}{self.link if self.because else ''}{self.because}."


REASONS = {
    # The user, and controllers that describe their actions with `note(act=…)`.
    "user-action": Reason("{act}", "{act}"),
    "noted": Reason("", "reconciles {key}", "{act:…}", ": "),
    # Any controller.
    "report-status": Reason("", "updates the status of {resource}"),
}
