"""What the views know about the What if… question for which a cluster was set up."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any, Protocol

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj

if TYPE_CHECKING:
    from kubelab.views.core.controls.cell import Passage
    from kubelab.views.core.stepping.results import Stepping
    from kubelab.views.core.view import View


class Experiment(Protocol):
    """A question, whose story the view `tab` tells with the options in `subject`."""

    tab: str
    subject: Mapping[str, str | None]
    choice: str
    # The last event of the set-up.
    since: int
    # The number of the cluster's inputs after the commands, or None until they have run.
    end: int | None
    has_given_verdict: bool
    # False if the story was played without its question, which then gets no answer either.
    was_asked: bool
    # The pod in `subject`, without a node or a status, if the commands have yet to create it.
    announced_pod: Obj | None
    # The key of the Service whose rules the commands change, if they send no request.
    announced_service: str

    def is_open(self, view: View) -> bool:
        """Check whether the cluster still waits for the question's commands."""

    def awaits_verdict(self, view: View) -> bool:
        """Check whether a verdict is still to come."""

    def find_last_event(self, cluster: ClusterLike) -> int:
        """Return the last event to tell, which leaves out the looks that precede the verdict."""

    def hides_output(self, view: View) -> bool:
        """Check whether the command line would give away a stage that is still to come."""

    def run(self, view: View, choice: str = "") -> None:
        """Record the letter of the prediction, if any, and begin the story."""

    def extend(self, view: View, steps: Stepping, move: Callable[[View], Stepping]) -> Stepping:
        """Take a move's steps. If the story ends before the question's waits, go on after them."""

    def list_passages(self, view: View) -> list[Passage]:
        """Return the code of the setup, and of the commands unless the journal has them."""

    def describe(self, view: View) -> dict[str, object]:
        """Return the question while it is open, the verdict at the ending, or why there is none."""

    def add_advice(
        self, view: View, state: Mapping[str, object], *, is_preview: bool
    ) -> Mapping[str, object]:
        """Fit the result of `describe` to the controls that have been drawn, and to a preview."""


def get_open_experiment(view: View) -> Experiment | None:
    experiment = view.desk.experiment
    return experiment if experiment and experiment.is_open(view) else None


def add_experiment(
    head: dict[str, Any], view: View, question: Mapping[str, object], frame: Mapping[str, Any]
) -> None:
    """Add a question or its verdict to a header, and hide what would give the answer away."""
    if view.desk.experiment is None:
        return
    is_preview = bool(head["preview"] or frame.get("what_if"))
    head["experiment"] = view.desk.experiment.add_advice(view, question, is_preview=is_preview)
    if head["console"] and view.desk.experiment.hides_output(view):
        head["console"]["output"] = ""
    if head["console"] and "options" in question and not head["preview"]:
        head["console"]["preview"] = question["commands"]
