"""Build one row of the picture, from its gauges and from what its controller has done."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Literal, NamedTuple, TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import key_of, owners_of
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.health.controllers import OPERATOR
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.holds import fill_hold_text, get_reason
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Hold, Subject
from kubelab.views.controllers_view import wording
from kubelab.views.controllers_view.gauges import (
    AUTOSCALER,
    COLLECTOR,
    KINDS,
    Gauge,
    Slot,
    measure_one,
)
from kubelab.views.controllers_view.totals import sum_up
from kubelab.views.controllers_view.work import Work, get_pod_verb
from kubelab.views.core.drawing.evidence import (
    Fact,
    cite,
    cite_object,
    compute,
    constant,
    count_events,
)

MAX_REFUSAL_LENGTH = 100

State = Literal["idle", "gap", "waiting", "acting", "failed", "stopped"]


class Comparison(TypedDict):
    """Two values with their captions. `old` counts what has an earlier pod template."""

    captions: list[str]
    desired: str
    current: str
    old: int
    differs: bool


class Row(TypedDict):
    """A controller and its objects. Without a `comparison`, `saw` says what it has noticed."""

    key: str
    name: str
    label: str
    subject: str
    # What follows the subject: `old`, `new`, or a Job's successes so far.
    note: str
    comparison: Comparison | None
    saw: str
    action: str
    state: State
    is_lit: bool
    # Why the last attempt was rejected, for a lit row, whose action leaves no room for that.
    refusal: str
    event: int
    facts: list[Fact]


@dataclass
class Part:
    """What the story so far says about one slot.

    Attributes:
        work: Its latest action.
        is_answered: Whether it has acted since its gap opened.
        lit: Its work in the step that is shown.
        before: Its gauge just before that step.
        hold: The hold that keeps it waiting now.
        held: The objects of its latest hold, if that is more recent than its latest action.
        look: The latest reconciliation of a user's controller, which alone knows its numbers.
        results: Its writes in the story so far.
        has_all_results: False if the story has stopped reading them, as it does in a cycle.
        pending: A decision that it has made, whose writes the picture does not have yet.
        age: `NEW` or `OLD`, for the ReplicaSets of a rollout.
    """

    slot: Slot
    gauge: Gauge | None = None
    work: list[Work] = field(default_factory=list)
    is_answered: bool = False
    lit: list[Work] = field(default_factory=list)
    before: Gauge | None = None
    hold: Hold | None = None
    held: list[Subject] = field(default_factory=list)
    is_lit: bool = False
    look: Event | None = None
    results: list[Milestone] = field(default_factory=list)
    has_all_results: bool = True
    pending: Work | None = None
    age: str = ""

    @property
    def has_gap(self) -> bool:
        return self.gauge is not None and self.gauge.has_gap

    @property
    def is_measured(self) -> bool:
        return self.slot.actor in KINDS and bool(self.slot.key)

    def list_subjects(self) -> list[Subject]:
        if self.is_measured:
            return [Subject(self.slot.kind, self.slot.key)]
        if self.gauge and not self.lit:
            return [Subject(self.slot.kind, key_of(one)) for one in self.gauge.current.objects]
        if self.held and not self.lit:
            return self.held
        subjects = [one.subject for one in self.lit or self.work]
        if not self.lit:
            subjects += [one.source for one in self.results if one.source]
        return subjects or [Subject(self.slot.kind, self.slot.key)]


class Values(NamedTuple):
    """The desired, current and old amounts of one object, each with its source."""

    desired: Fact
    current: Fact
    old: Fact


def build_row(cluster: ClusterLike, key: str, parts: Sequence[Part], *, is_stopped: bool) -> Row:
    """Build the row of one slot, or of several that share it. A lit row has only those that act."""
    parts = [one for one in parts if one.is_lit] or parts
    work = [one for part in parts for one in part.lit]
    name = parts[0].slot.actor.removeprefix(OPERATOR)
    subjects = list(dict.fromkeys(one for part in parts for one in part.list_subjects()))
    comparison, facts = _compare_completions(parts)
    note = ""
    if comparison is None:
        values = [one for part in parts if (one := _read_values(cluster, part))]
        comparison, facts = _compare(parts[0].slot.actor, values)
        note, note_facts = _build_note(parts)
        facts += note_facts
    if work:
        state, action = _describe_work(parts, work, comparison)
    else:
        results = [one for part in parts for one in part.results]
        total = sum_up(results, is_complete=all(one.has_all_results for one in parts))
        state, action = _describe_rest(parts, total.text)
        facts += total.facts
    if is_stopped and not work:
        state, action = "stopped", "stopped"
    told = work or [one for part in parts for one in part.work]
    return {
        "key": key,
        "name": name,
        "label": ACTORS.get(parts[0].slot.actor, f"Controller {name}"),
        "subject": wording.name_subjects(subjects),
        "note": note,
        "comparison": comparison,
        "saw": "" if comparison else _describe_sight(parts, work),
        "action": action,
        "state": state,
        "is_lit": parts[0].is_lit,
        "refusal": _describe_refusal(parts) if parts[0].is_lit else "",
        "event": told[-1].event.id if told else 0,
        "facts": [*facts, *_cite_words(parts, told, len(subjects))],
    }


def _build_note(parts: Sequence[Part]) -> tuple[str, list[Fact]]:
    gauge = parts[0].gauge
    if len(parts) > 1 or gauge is None:
        return "", []
    if gauge.succeeded is None:
        return parts[0].age, []
    facts = [one.cite() for one in (gauge.succeeded, gauge.completions) if one]
    return f"{' of '.join(str(one['value']) for one in facts)} succeeded", facts


def _compare_completions(parts: Sequence[Part]) -> tuple[Comparison | None, list[Fact]]:
    """Compare the successes of Jobs that neither want nor have pods, which would read 0 = 0."""
    values = []
    for part in (one for one in parts if one.gauge or one.lit):
        gauge = part.gauge
        if not (gauge and gauge.completions and gauge.succeeded):
            return None, []
        if gauge.desired.value or gauge.current.value or get_pod_verb(part.lit):
            return None, []
        values.append(Values(gauge.completions.cite(), gauge.succeeded.cite(), constant(0)))
    comparison, facts = _compare("job", values)
    if comparison:
        comparison["captions"] = list(wording.COMPLETION_CAPTIONS)
    return comparison, facts


def _describe_refusal(parts: Sequence[Part]) -> str:
    refusals = (one.gauge.refusal for one in parts if one.gauge and one.has_gap)
    # The first clause names the quota or the policy, and the headline has room for the rest.
    refusal = next(filter(None, refusals), "").partition(", ")[0]
    if len(refusal) > MAX_REFUSAL_LENGTH:
        # A wrapped error ends with its cause.
        refusal = refusal.rpartition(": ")[2]
    return f"the last attempt was rejected: {refusal}" if refusal else ""


def _read_values(cluster: ClusterLike, part: Part) -> Values | None:
    if part.slot.actor.startswith(OPERATOR):
        event = part.lit[-1].event if part.lit else part.look
        if event is None or not {"desired", "current"} <= event.detail.keys():
            return None
        return Values(cite(event, "desired"), cite(event, "current"), constant(0))
    if not part.is_measured:
        return None
    if len(part.lit) == 1:
        return _read_compared_values(cluster, part.lit[0])
    # Several reconciliations each saw a part of the gap that the chapter closes.
    gauge = (part.before if part.lit else None) or part.gauge
    return _cite_gauge(gauge) if gauge else None


def _cite_gauge(gauge: Gauge, event: int = 0) -> Values:
    return Values(gauge.desired.cite(event), gauge.current.cite(event), gauge.old.cite(event))


def _read_compared_values(cluster: ClusterLike, work: Work) -> Values | None:
    """Return what a controller compared. What it does not record is read from that moment."""
    event = work.event
    gauge = measure_one(cluster.at(event=event.id), work.actor, work.subject)
    stored = _cite_gauge(gauge, event.id) if gauge else None
    if not all(isinstance(event.detail.get(name), int) for name in ("desired", "current")):
        return stored
    if stored and work.actor == "endpointslice":
        # Its `desired` and `current` also count the endpoints that are not ready.
        return stored._replace(desired=cite(event, "ready")) if "ready" in event.detail else stored
    if stored and stored.old["value"]:
        return stored._replace(desired=cite(event, "desired"))
    return Values(cite(event, "desired"), cite(event, "current"), constant(0))


def _compare(actor: str, values: Sequence[Values]) -> tuple[Comparison | None, list[Fact]]:
    """Add up the values of a row's objects. Those of a user's controller need not be numbers."""
    are_numbers = all(isinstance(fact["value"], int) for one in values for fact in one)
    if not values or not (are_numbers or len(values) == 1):
        return None, []
    facts = list(values[0])
    if len(values) > 1:
        facts = [compute("sum", *column) for column in zip(*values, strict=True)]
    desired, current, old = (fact["value"] for fact in facts)
    comparison: Comparison = {
        "captions": list(wording.COMPARISON_CAPTIONS.get(actor, ("desired", "current"))),
        "desired": _format_state(desired),
        "current": _format_state(current),
        "old": old,
        "differs": desired != current or bool(old),
    }
    if actor == "endpointslice":
        facts.append(compute("difference", facts[0], facts[1]))
    return comparison, facts


def _format_state(value: object) -> str:
    """Format a desired or current state, which may be a mapping such as `{"pods": 2}`."""
    if isinstance(value, dict):
        return ", ".join(f"{key} {each}" for key, each in value.items())
    return "none" if value in (None, "") else str(value)


def _describe_work(
    parts: Sequence[Part], work: Sequence[Work], comparison: Comparison | None
) -> tuple[State, str]:
    action = wording.describe_work(work)
    if any(one.refusal for one in work):
        return "failed", f"cannot {action}"
    if "error" in work[-1].event.detail:
        return "failed", action
    if comparison and parts[0].slot.actor == "endpointslice" and action != wording.IDLE_TEXT:
        difference = int(comparison["desired"]) - int(comparison["current"])
        return "acting", wording.describe_endpoint_change(difference)
    return "acting", action


def _awaits_completion(part: Part) -> bool:
    return part.slot.actor == "job" and part.gauge is not None and part.gauge.is_due


def _describe_rest(parts: Sequence[Part], total: str) -> tuple[State, str]:
    """Say where a row stands whose controller does not act in this step."""
    gaps = [one for one in parts if one.has_gap]
    if (refusal := _describe_refusal(parts)) and not parts[0].is_lit:
        return "failed", refusal
    unanswered = [one for one in gaps if not (one.is_answered or one.hold)]
    if gaps and all(_awaits_completion(one) and not one.hold for one in gaps):
        # The numbers agree, so the words have to say what is left to do.
        return "gap", "has yet to mark it Complete"
    if unanswered:
        return "gap", "has not acted yet"
    if hold := next((one.hold for one in parts if one.hold), None):
        return "waiting", f"waits {fill_hold_text(get_reason(hold).purpose, hold)}"
    if gaps:
        return "gap", "has more to do"
    if pending := next((one.pending for one in parts if one.pending), None):
        # Another controller has closed the gap since this one looked.
        return "gap", f"has already decided to {wording.describe_work([pending])}"
    part = parts[-1]
    if part.look and "error" in part.look.detail:
        return "failed", str(part.look.detail["act"])
    if total:
        return "idle", total
    if not part.work or part.work[-1].refusal or part.work[-1].decision is None:
        return "idle", wording.IDLE_TEXT
    return "idle", f"earlier: {wording.describe_work(part.work)}"


def _describe_sight(parts: Sequence[Part], work: Sequence[Work]) -> str:
    part = parts[0]
    if work:
        return wording.describe_sight(work)
    if part.slot.actor == COLLECTOR and part.gauge:
        references = (ref for one in part.gauge.current.objects for ref in owners_of(one))
        owners = {f"{one['kind']}/{one['name']}" for one in references}
        return f"owner {min(owners)} is gone" if len(owners) == 1 else "their owners are gone"
    if part.is_measured:
        return "" if part.slot.actor == AUTOSCALER else "nothing left to compare"
    return wording.HOLD_SIGHTS.get(part.hold.reason, "") if part.hold else ""


def _cite_words(parts: Sequence[Part], work: Sequence[Work], count: int) -> list[Fact]:
    """Cite the sources of the numbers in a row's words."""
    names = ("act", "desired", "current", "decision_record")
    facts = [
        cite(one.event, name) for one in work[-1:] for name in names if name in one.event.detail
    ]
    if len(work) > 1:
        facts.append(count_events(one.event.id for one in work))
    facts.append(count_events(request.id for one in work for request in one.requests))
    facts += [cite(one.pending.event, "decision_record") for one in parts if one.pending]
    refused = (one.gauge.desired.objects[0] for one in parts if one.gauge and one.gauge.refusal)
    facts += [cite_object(one, "status", "conditions") for one in refused]
    return [*facts, constant(count), constant(wording.count_pods(work))]
