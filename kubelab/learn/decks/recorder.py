"""An IPython extension that displays views, questions and verdicts as data for slides."""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.cluster.cluster import Cluster
from kubelab.learn.catalog import PredictionQuestion
from kubelab.learn.decks import frames
from kubelab.learn.decks.records import EXPERIMENT_CELL, MIME_TYPE, Answer, Frame, Output, Question
from kubelab.learn.exercises import session
from kubelab.learn.exercises.causes import SEEN
from kubelab.learn.exercises.manifest_display import ManifestListing
from kubelab.learn.predictions import page
from kubelab.learn.rendering import Note, Renderable, Verdict
from kubelab.learn.tasks.challenge_widget import Challenge
from kubelab.sim.interface.tables import Tabular
from kubelab.sim.trace import Event
from kubelab.views.core.view import View

if TYPE_CHECKING:
    from IPython.core.interactiveshell import ExecutionInfo, InteractiveShell

# With fewer chapters, a story has nothing between the action and its ending.
MIN_STORY_FRAMES = 3
MAX_LINE_LENGTH = 110


class Recorder:
    """Follows a lesson as it runs, and makes sure that each question's experiment is shown."""

    def __init__(self, shell: InteractiveShell) -> None:
        self.shell = shell
        self.source = ""
        self.questions: dict[str, PredictionQuestion] = {}
        # Where each cluster stood after each cell that was not part of an open experiment.
        self.last_events: list[Event] = []
        self.has_shown_view = False
        self.last_story: list[str] = []

    def on_cell_started(self, info: ExecutionInfo) -> None:
        self.source = (info.raw_cell or "").strip()

    def on_cell_finished(self, _: object) -> None:
        if not self.questions:
            clusters = page.find_user_clusters()
            self.last_events += [one.trace[-1] for one in clusters if len(one.trace)]

    def on_view(self, view: View) -> None:
        if cell := EXPERIMENT_CELL.match(self.source):
            try:
                self._publish({"experiment": frames.record_experiment(view, cell[1].strip())})
                return
            except ValueError as error:
                self._publish({"warning": str(error)})
        recorded = frames.record_view(view)
        view.note_display()
        story = [frame["what"] for frame in recorded]
        # A lesson may show a story's outcome after the learner has stepped through it.
        self._publish({"frames": recorded[-1:] if story == self.last_story else recorded})
        self.last_story, self.has_shown_view = story, True

    def on_course_object(self, shown: Renderable) -> None:
        """Record a question, an answer or a problem. Reviews and reports are not for slides."""
        if isinstance(shown, (session.Prediction, session.ProjectedQuestion)):
            self._ask(shown.moment)
        elif isinstance(shown, Verdict) and shown.id in self.questions:
            if shown.id in SEEN:
                self._answer(self.questions.pop(shown.id))
            else:
                self._publish({"error": shown.plain()})
        elif isinstance(shown, Challenge):
            self._publish({"markdown": f"- **{shown.item.title}.** {shown.item.text}"})
        elif isinstance(shown, Note):
            self._publish({"text": shown.plain()})
        elif isinstance(shown, ManifestListing):
            self._publish({"markdown": shown._repr_mimebundle_()["text/markdown"]})

    def on_table(self, shown: Tabular) -> None:
        """Record a table as text, or by cell if its lines would wrap."""
        table = shown._build_table()
        if max(map(len, table.text().split("\n"))) <= MAX_LINE_LENGTH or not table.rows:
            self._publish({"text": f"{table.text()}\n"})
        else:
            self._publish({"rows": table._build_cells()[0]})

    def _ask(self, question: PredictionQuestion) -> None:
        self.questions[question.id], self.has_shown_view = question, False
        self._publish({"question": _describe_question(question)})

    def _answer(self, question: PredictionQuestion) -> None:
        outcome = SEEN[question.id]
        story: list[Frame] = []
        if not self.has_shown_view and isinstance(outcome.cluster, Cluster):
            trace = outcome.cluster.trace
            shared = [e.id for e in self.last_events if e.id <= len(trace) and trace[e.id - 1] == e]
            story = frames.record_actions(outcome.cluster, max(shared, default=0))
        options = question.displayed_options
        keys = [option.key for option in options]
        correct = keys.index(outcome.key) if outcome.key in keys else None
        # The prepared reason is for the expected outcome, which is the one without feedback.
        is_expected = correct is not None and not options[correct].feedback
        answer: Answer = {
            "question": _describe_question(question),
            "correct": correct,
            "reason": question.reason if is_expected else "",
            "evidence": outcome.tells,
            "feedback": [option.feedback for option in options],
            "story": story if len(story) >= MIN_STORY_FRAMES else [],
        }
        self.has_shown_view = True
        self._publish({"answer": answer})

    def _publish(self, output: Output) -> None:
        self.shell.display_pub.publish({MIME_TYPE: output})


def _describe_question(question: PredictionQuestion) -> Question:
    options = question.displayed_options
    return {
        "id": question.id,
        "text": question.asks,
        "options": [option.text for option in options],
        "first_label": question.get_option_label(options[0].key),
    }


def load_ipython_extension(shell: InteractiveShell) -> None:
    recorder = Recorder(shell)
    assert shell.display_formatter is not None
    formatter = shell.display_formatter.ipython_display_formatter
    formatter.for_type(View, recorder.on_view)
    formatter.for_type(Renderable, recorder.on_course_object)
    formatter.for_type(Tabular, recorder.on_table)
    shell.events.register("pre_run_cell", recorder.on_cell_started)
    shell.events.register("post_run_cell", recorder.on_cell_finished)
    shell.config.InlineBackend.figure_formats = {"svg"}
