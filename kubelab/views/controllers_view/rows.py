"""Build one row of the picture, from its gauges and from what its controller has done."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Literal, NamedTuple, TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import key_of
from kubelab.control_plane.controllers.narration import ACTORS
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
from kubelab.views.controllers_view.loops import OPERATOR
from kubelab.views.controllers_view.work import Work
from kubelab.views.core.drawing.evidence import (
    Fact,
    cite,
    cite_object,
    compute,
    constant,
    count_events,
)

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
    values = [one for part in parts if (one := _read_values(cluster, part))]
    comparison, facts = _compare(parts[0].slot.actor, values)
    state, action = _describe_work(parts, work, comparison) if work else _describe_rest(parts)
    if is_stopped and not work:
        state, action = "stopped", "stopped"
    told = work or [one for part in parts for one in part.work]
    return {
        "key": key,
        "name": name,
        "label": ACTORS.get(parts[0].slot.actor, f"Controller {name}"),
        "subject": wording.name_subjects(subjects),
        "comparison": comparison,
        "saw": "" if comparison else _describe_sight(parts, work),
        "action": action,
        "state": state,
        "is_lit": parts[0].is_lit,
        "refusal": _describe_refusal(parts) if parts[0].is_lit else "",
        "event": told[-1].event.id if told else 0,
        "facts": [*facts, *_cite_words(parts, told, len(subjects))],
    }


def _describe_refusal(parts: Sequence[Part]) -> str:
    refusals = (one.gauge.refusal for one in parts if one.gauge and one.has_gap)
    # The first clause names the quota or the policy, and the headline has room for the rest.
    refusal = next(filter(None, refusals), "").partition(", ")[0]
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


def _describe_rest(parts: Sequence[Part]) -> tuple[State, str]:
    """Say where a row stands whose controller does not act in this step."""
    gaps = [one for one in parts if one.has_gap]
    if (refusal := _describe_refusal(parts)) and not parts[0].is_lit:
        return "failed", refusal
    unanswered = [one for one in gaps if not (one.is_answered or one.hold)]
    if unanswered and all(_awaits_completion(one) for one in unanswered):
        # The numbers agree, so the words have to say what is left to do.
        return "gap", "has yet to mark it Complete"
    if unanswered:
        return "gap", "has not acted yet"
    if hold := next((one.hold for one in parts if one.hold), None):
        return "waiting", f"waits {fill_hold_text(get_reason(hold).purpose, hold)}"
    if gaps:
        return "gap", "has more to do"
    part = parts[-1]
    if part.is_measured:
        return "idle", wording.IDLE_TEXT
    if part.look and "error" in part.look.detail:
        return "failed", str(part.look.detail["act"])
    has_looked_again = part.look and part.work and part.look.id > part.work[-1].event.id
    if has_looked_again or not part.work:
        return "idle", wording.IDLE_TEXT
    return "idle", f"earlier: {wording.describe_work(part.work)}"


def _describe_sight(parts: Sequence[Part], work: Sequence[Work]) -> str:
    part = parts[0]
    if work:
        return wording.describe_sight(work)
    if part.slot.actor == COLLECTOR and part.gauge:
        references = (one["metadata"]["ownerReferences"][0] for one in part.gauge.current.objects)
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
    refused = (one.gauge.desired.objects[0] for one in parts if one.gauge and one.gauge.refusal)
    facts += [cite_object(one, "status", "conditions") for one in refused]
    return [*facts, constant(count), constant(wording.count_pods(work))]
