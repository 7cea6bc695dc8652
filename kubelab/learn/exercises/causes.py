"""The follow-up to a prediction: which event caused the outcome?

The learner chooses between the true cause and the question's distractors, by clicking one or
entering its number. The feedback for a wrong choice says what that event led to and how it relates
to the cause. Nothing
in this module advances the learner's cluster.
"""

from __future__ import annotations

from dataclasses import dataclass
from html import escape
from typing import Any, NamedTuple

from kubelab.api.etcd_events import has_real_etcd
from kubelab.cluster.cluster import Cluster
from kubelab.learn import catalog, traces
from kubelab.learn.catalog import PredictionQuestion
from kubelab.learn.exercises import lookup
from kubelab.learn.exercises.progress import get_progress_store
from kubelab.learn.packs.results.labels import get_labels
from kubelab.learn.predictions import page
from kubelab.learn.rendering import BOX, MARKS, Verdict, enlarge, is_static
from kubelab.sim.interface.escaping import escape_controls


class Outcome(NamedTuple):
    """A snapshot of a question's outcome, kept because later cells may change the cluster."""

    cluster: Any
    key: str
    tells: str
    causes: tuple[int, ...]
    events: tuple[tuple[int, str], ...]


# The latest outcome of each question, by ID.
SEEN: dict[str, Outcome] = {}
# Verbs of decisions and changes, whose descriptions make sense on their own.
CANDIDATE_VERBS = (
    "ask",
    "sync",
    "schedule_one",
    "txn",
    "halt",
    "begin",
    "start_container",
    "run_pod_sandbox",
    "watched",
    "election_timeout",
    "vote_result",
    "append_entries",
    "partition",
    "heal",
)

# Traces longer than this are not searched for an outcome that the learner has since undone.
MAX_REWIND_EVENTS = 50_000
# Heartbeats and status reports happen constantly, so they are not worth mentioning.
NOISE = ("/registry/leases/", "/registry/events/", " Lease ")


def list_candidates(moment: PredictionQuestion, cluster: Cluster) -> list[tuple[int, str]]:
    """Return the events to offer as possible causes, with their descriptions, in trace order."""
    if moment.cause is None or moment.distractors is None or not (best := moment.cause(cluster)):
        return []
    # Keyed by description, to avoid two buttons with the same text.
    events = {cluster.tell(best[0]): best[0]}
    for number in moment.distractors(cluster):
        if number and number not in best:
            events.setdefault(cluster.tell(number), number)
    return sorted((number, text) for text, number in events.items()) if len(events) > 1 else []


def record_outcome(moment: PredictionQuestion, cluster: Cluster) -> Outcome | None:
    """Record and return a question's outcome, or return None if it has not happened yet."""
    key, when = moment.answer(cluster), ""
    if key is None:
        earlier = rewind_to_outcome(moment, cluster)
        if earlier is None:
            return None
        cluster, key = earlier, moment.answer(earlier)
        when = "This was true until you changed the cluster again. "
    assert key is not None
    causes = moment.cause(cluster) if moment.cause else ()
    events = tuple(list_candidates(moment, cluster))
    outcome = SEEN[moment.id] = Outcome(cluster, key, when + moment.tells(cluster), causes, events)
    return outcome


def rewind_to_outcome(moment: PredictionQuestion, cluster: Cluster) -> Any:
    """Return the cluster as it was before a recent action that undid the outcome, if any.

    This lets learners check a prediction even after they have restarted a component or repaired a
    fault.
    """
    if has_real_etcd(cluster.history.world) or len(cluster.trace) > MAX_REWIND_EVENTS:
        # A cluster backed by a real etcd cannot be rewound, and rewinding a long trace is too slow.
        return None
    earlier = (
        traces.fork_at(cluster, event) for event in traces.list_events_before_actions(cluster)
    )
    return next((one for one in earlier if moment.answer(one) is not None), None)


def check_cause(moment: PredictionQuestion, event: Any) -> Verdict:
    """Check whether the event that the learner chose is the cause."""
    outcome = SEEN.get(moment.id)
    if outcome is None:
        todo = f'check("{moment.id}", c)'
        return Verdict(moment.id, "open", "Check your prediction first.", todo=todo)
    number = getattr(event, "id", event)
    if moment.cause is None:
        return Verdict(
            moment.id,
            "refused",
            "This question does not ask for an event.",
            todo="continue with the notebook",
        )
    cluster, causes = outcome.cluster, outcome.causes
    last = len(cluster.trace)
    if not 1 <= number <= last:
        todo = f"choose an event from 1 to {last}; c.trace lists them all"
        return Verdict(moment.id, "refused", f"There is no event {number}.", todo=todo)
    right = number in causes
    get_progress_store().get_entry(moment.id).update(clicked=right)
    get_progress_store().save()
    description = cluster.tell(number)
    if right:
        return Verdict(moment.id, "passed", f"Yes, event {number}: {description}")
    message = f"Event {number}: {description} {describe_effects(cluster, number)}"
    if catalog.get_hint_delay(moment.id) < 2:
        message += f" {describe_relation(cluster, number, causes)}"
    hint = "choose the event without which the result would not have happened"
    return Verdict(moment.id, "failed", message, wanted="the cause", hint=hint)


def describe_effects(cluster: Cluster, number: int) -> str:
    """Describe how many events an event led to, and the last decision or write among them."""
    after = {number}
    last = 0
    for event in traces.iter_events_after(cluster, number):
        if event.cause not in after:
            continue
        after.add(event.id)
        if event.verb not in CANDIDATE_VERBS or event.detail.get("act") == "—":
            continue
        if not any(word in cluster.tell(event.id) for word in NOISE):
            last = event.id
    if len(after) == 1:
        return "It did not lead to any other event."
    count = len(after) - 1
    many = "one event" if count == 1 else f"{count} events"
    if not last:
        return f"It led to {many}, but not to a decision or a change."
    return f"It led to {many}. The last decision or change was: {cluster.tell(last)}"


def describe_relation(cluster: Cluster, number: int, causes: tuple[int, ...]) -> str:
    """Describe how an event relates to the true cause."""
    if not causes:
        return ""
    if number in traces.list_ancestors(cluster, causes[0]):
        return "It also led to the cause: look further along this chain."
    if causes[0] in traces.list_ancestors(cluster, number):
        return "It is a consequence of the cause, so follow its chain backward."
    way = "later" if causes[0] > number else "earlier"
    return f"It is unrelated to the cause, which happened {way}."


@dataclass(frozen=True, repr=False)
class VerdictWithCauses(Verdict):
    """The verdict on a prediction, in which `said` has one line for each part.

    It may include candidate causes, which a live notebook shows as buttons.
    """

    why: str = ""
    events: tuple[tuple[int, str], ...] = ()

    @property
    def asks(self) -> str:
        """The follow-up question, with instructions for answering it without buttons."""
        return f'{self.why} Answer with its number: check("{self.id}", …)'

    def plain(self) -> str:
        """Return the verdict, followed by one line for each event."""
        lines = [f"{self.id} {MARKS[self.state]}  {self.said}"]
        if self.events:
            lines += [self.asks, *(f"{number:>7}  {text}" for number, text in self.events)]
        return escape_controls("\n".join(lines))

    def html(self) -> str:
        """Return the verdict and the events as HTML."""
        first, *rest = self.said.split("\n")
        rows = [f"<b>{escape(self.id)} {MARKS[self.state]}</b> {escape(first)}"]
        for line in rest:
            label, colon, text = line.partition(": ")
            rows.append(f"<b>{escape(label)}:</b> {escape(text)}" if colon else escape(line))
        if self.events:
            rows.append(escape(self.asks))
            rows += [f"<b>{number}</b> {escape(text)}" for number, text in self.events]
        body = "".join(f'<div style="margin:4px 0">{row}</div>' for row in rows)
        return f'<div style="{BOX}">{body}</div>'

    def _repr_mimebundle_(self, **_: Any) -> dict[str, Any]:
        data: dict[str, Any] = {"text/plain": self.plain(), "text/html": self.html()}
        return (
            data
            if is_static() or not self.events
            else data | page.build_widget_bundle(CauseButtons(self))
        )


class PredictionRequest(VerdictWithCauses):
    """A request for a prediction. It displays no events, because they give the answer away."""

    plain = Verdict.plain
    html = Verdict.html
    _repr_mimebundle_ = Verdict._repr_mimebundle_


class ProjectedAnswer(VerdictWithCauses):
    """The answer to a question that a class has voted on, in large type."""

    def html(self) -> str:
        return enlarge(VerdictWithCauses(self.id, self.state, self.said).html())

    _repr_mimebundle_ = Verdict._repr_mimebundle_


class CauseButtons:
    """The widget model for a verdict, with a button for each event."""

    def __init__(self, verdict: VerdictWithCauses) -> None:
        self.verdict, self.id = verdict, verdict.id
        self.alert = ""

    def get_state(self) -> dict[str, Any]:
        """Return the state that the widget displays."""
        message = f"{self.id} {MARKS[self.verdict.state]}  {self.verdict.said}"
        return {
            "id": self.id,
            "asks": "",
            "labels": get_labels(self.id),
            "options": [],
            "key": "",
            "sure": 0,
            "verdict": message,
            "next": "",
            "why": self.verdict.why,
            "events": list(self.verdict.events),
            "alert": self.alert,
        }

    def on_command(self, command: dict[str, Any]) -> None:
        """Handle a click on an event."""
        moment = lookup.find_by_id(self.id)
        assert isinstance(moment, PredictionQuestion)
        self.alert = check_cause(moment, int(command["event"])).plain()
