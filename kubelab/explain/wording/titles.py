"""Put milestones into words: a label, a title that says who does what, and the reason for it."""

from __future__ import annotations

import re
from collections.abc import Callable, Container, Iterable, Sequence

from kubelab.api.client.reasons import REASONS, fill_decision
from kubelab.explain.health.refusals import describe_refusal
from kubelab.explain.readers.field_changes import describe_changes
from kubelab.explain.readers.milestone_kinds import (
    DECISION,
    DETAIL,
    ESSENTIAL,
    NETWORK,
    SERVER_EFFECTS,
    MilestoneKind,
    Text,
    choose_case,
)
from kubelab.explain.readers.milestones import NEW, Milestone
from kubelab.explain.records.hold_reasons import Telling
from kubelab.explain.records.holds import fill_hold_text, get_reason
from kubelab.explain.records.permissions import explain_access, name_user
from kubelab.explain.sentences import (
    MAX_NOTE_LENGTH,
    join_sentences,
    merge_actions,
    shorten_error,
    shorten_message,
    shorten_note,
    to_lower,
    to_upper,
)
from kubelab.explain.wording.decisions import describe_decision
from kubelab.explain.wording.naming import name_actors, name_containers, name_subjects
from kubelab.explain.wording.placement import describe_placement
from kubelab.sim.interface.plurals import format_count, get_natural_sort_key, join_names
from kubelab.sim.records.reasons import Hold
from kubelab.sim.templates import ROLE_NAMES, fill_template, get_placeholders
from kubelab.sim.tree import Obj

# The space below a title, in characters.
MAX_REASON_LENGTH = 210
MIN_COMMAND_LENGTH = 40

# Milestones that have the same key.
Group = Sequence[Milestone]


def write_label(milestone: Milestone) -> str:
    return _fill(milestone.row.label, [milestone])


def write_chapter_label(milestones: Sequence[Milestone]) -> str:
    """Return the first milestone's label, unless it would stand for other kinds of fault too."""
    first = milestones[0]
    if first.values.get("is_fault") and len(set(map(_identify_fault, milestones))) > 1:
        return "Actions" if first.values["may_repair"] else "Faults"
    return write_label(first)


def _identify_fault(milestone: Milestone) -> tuple[object, ...]:
    """Return what faults of one kind have in common, whatever their targets are."""
    return tuple(milestone.values.get(name) for name in ("verb", "cuts_power", "restores_power"))


def write_title(group: Group, more: str = "") -> str:
    """Write one clause for a group. `more` goes between a number of subjects and their noun."""
    title = _fill(group[0].row.text, group, more)
    if group[0].is_user and (access := group[0].values.get("access")):
        return f"As {name_user(access['user'])}, {to_lower(title)}"
    return to_upper(title)


def describe_reason(milestone: Milestone, *, is_plural: bool = False) -> str:
    """Give the reason that a milestone's actor recorded, or else the rule in its row."""
    if milestone.hold:
        return _describe_hold(milestone.hold)[1]
    rule = _write_rule([milestone])
    recorded = _describe_decision(milestone, has_rule=bool(rule), is_plural=is_plural)
    effects = [
        fill_template(SERVER_EFFECTS[name], {"value": value, "name": milestone.name})
        for name, value in milestone.effects.items()
    ]
    return join_sentences([recorded, *effects]) if effects else recorded or rule


def _write_rule(group: Group) -> str:
    first = group[0]
    return "" if first.row.is_policy and not first.is_built_in else _fill(first.row.why, group)


def _describe_decision(milestone: Milestone, *, has_rule: bool, is_plural: bool) -> str:
    decision = milestone.decision
    if (
        decision is None
        or not milestone.row.uses_decision
        or milestone.values.get("is_decision_told")
    ):
        return ""
    if is_plural and (plural := REASONS[decision.reason].plural):
        return fill_decision(plural, decision)
    text = describe_decision(decision)
    is_obvious = decision.reason.startswith("report-") or milestone.kind is MilestoneKind.DECIDED
    return text.reason if text.reason or has_rule or is_obvious else f"It {text.action}"


def _describe_hold(hold: Hold) -> tuple[str, str]:
    row = get_reason(hold)
    state, cause = fill_hold_text(row.state, hold), fill_hold_text(row.because, hold)
    rule = "" if row.telling is Telling.IF_SHORT else fill_hold_text(row.rule, hold)
    return shorten_note(state), join_sentences([cause, rule])


def write_reason(group: Group) -> str:
    """Give the reason for a group, with the facts that go with it."""
    row = group[0].row
    preface, addendum = _fill(row.preface, group), _fill(row.addendum, group)
    reasons = [explain_access(one.values["access"]) for one in group if "access" in one.values]
    access = reasons[0] if len(set(reasons)) == 1 else ""
    origins = [one.values["origin"] for one in group if "origin" in one.values]
    origin = origins[0] if len(set(origins)) == 1 else ""
    reason = _write_repeated_reason(group) or _write_shared_reason(_merge_pods(group))
    return join_sentences([preface, reason, access, origin, addendum])


def _write_repeated_reason(group: Group) -> str:
    """Give one reason for several replacements, whose own counts would not match the title's."""
    decisions = [one.decision for one in group if one.decision and not one.effects]
    if len(decisions) < len(group) or len({one.event for one in decisions}) == 1:
        return ""
    first = decisions[0]
    text = REASONS[first.reason].repeated
    aims = {(one.reason, one.subject, one.values.get("desired")) for one in decisions}
    if not text or len(aims) > 1:
        return ""
    # A large number of pods also takes several decisions, but each leaves a part of the gap open.
    counts = (one.values for one in decisions)
    is_paced = any(one["current"] + one["count"] < one["desired"] for one in counts)
    return "" if is_paced else fill_decision(text, first)


def _merge_pods(group: Group) -> Group:
    """Combine the decisions that differ only in their `pods`, as a Service's updates do."""
    decisions = [one.decision for one in group if one.decision]
    lists = [one.values.get("pods") for one in decisions]
    is_same = len({(one.reason, one.subject) for one in decisions}) == 1
    if not is_same or not all(isinstance(one, list) for one in lists):
        return group
    pods = sorted({pod for one in decisions for pod in one.values["pods"]})
    merged = decisions[0]._replace(values=Obj(decisions[0].values, pods=pods))
    return [group[0]._replace(decision=merged)]


def _write_shared_reason(group: Group) -> str:
    """Give the reason that a group has in common. One milestone must not stand for the others."""
    first = group[0]
    others = [one for one in group if one.subject != first.subject]
    examples: dict[str, Milestone] = {}
    for one in group:
        examples.setdefault(describe_reason(one, is_plural=bool(others)), one)
    reasons = [shorten_note(one, MAX_REASON_LENGTH) for one in examples if one]
    if first.hold:
        also = f"The same goes for {name_subjects(others, 'more ')}" if others else ""
        return join_sentences([*reasons[:1], also])
    if not reasons:
        return ""
    has_pronoun = to_lower(reasons[0]).startswith(("it ", "its "))
    if len(examples) == 1:
        return f"In each case, {to_lower(reasons[0])}" if others and has_pronoun else reasons[0]
    if first.row.is_general:
        return _write_rule(group)
    is_sequence = first.source and all(one.source == first.source for one in group)
    if is_sequence and len(reasons) == 2 and len("".join(reasons)) < MAX_REASON_LENGTH:
        return join_sentences([reasons[0], f"Then {to_lower(reasons[1])}"])
    example = next(one for reason, one in examples.items() if reason)
    names_object = example.source not in (None, example.subject) or any(
        "name" in get_placeholders(SERVER_EFFECTS[effect]) for effect in example.effects
    )
    if not others or (names_object and not has_pronoun):
        fits = others and len(reasons) == 2 and len("".join(reasons)) < MAX_REASON_LENGTH
        return join_sentences(reasons) if fits else reasons[0]
    name = name_subjects([example._replace(workload="")])
    return shorten_note(f"For {name}, {to_lower(reasons[0])}", MAX_REASON_LENGTH)


def describe_repeats(
    milestones: Sequence[Milestone], known: Container[object], begun: Container[object] = ()
) -> tuple[str, str, Group]:
    """Return the title and the reason for steps that the story has told before, and their lead.

    The lead is the first group that these words tell, or the first of them that has an actor.

    `known` has each earlier milestone's step, paired with its subject. `begun` has the subjects
    whose round an earlier chapter of repeats has begun to tell.
    """
    groups = _group_by_key(one for one in milestones if one.row.topic != NETWORK)
    # Endpoints that both come and go, as in a rollout, add nothing to the story.
    endpoints = _group_by_key(one for one in milestones if one.row.topic == NETWORK)
    effect = write_title(endpoints[0]) if groups and len(endpoints) == 1 else ""
    # Of several rounds of scaling, only the last one is still true.
    groups = list({(one[0].step, one[0].subject): one for one in groups or endpoints}.values())
    for group in groups:
        if len(groups) == 1 or (group[0].row.sums_up_round and all(_check_known(group, known))):
            return _write_repeat(group, known), join_sentences([write_reason(group), effect]), group
    why, told = _write_round(groups, known)
    lead = next((group for group in told if group[0].names_actor), told[0])
    return _write_round_title(groups, known, begun), why, lead


def list_consequences(milestones: Sequence[Milestone], known: Container[object]) -> list[str]:
    """Return a clause for each repeated step besides the rescales, decisions first."""
    groups = _group_by_key(one for one in milestones if one.kind is not MilestoneKind.SCALED)
    groups = [one for one in _sort(groups) if one[0].importance > DETAIL]
    groups.sort(key=lambda group: group[0].importance < DECISION)
    return [_write_repeat(group, known) for group in groups]


def _check_known(milestones: Iterable[Milestone], known: Container[object]) -> list[bool]:
    return [one.occurrence in known for one in milestones]


def _write_repeat(group: Group, known: Container[object]) -> str:
    is_known = _check_known(group, known)
    title = write_title(group, "" if any(is_known) else "more ")
    return f"{title} again" if all(is_known) and not group[0].row.is_cumulative else title


def _write_round_title(
    groups: list[Group], known: Container[object], begun: Container[object]
) -> str:
    steps = [one for group in groups for one in group if one.name]
    pods = [one for one in steps if one.is_pod]
    # A round that the user has begun on another node is about that node, and not about its pods.
    nodes = [one for one in steps if one.is_user and one.subject.kind == "Node"]
    subjects = nodes or [one for one in pods if one.age == NEW] or pods or steps
    is_again = any(_check_known(subjects, known))
    if subjects and not is_again and all(one.subject in begun for one in subjects):
        return f"The remaining steps follow for {name_subjects(subjects, '')}"
    subjects = [one for one in subjects if is_again or one.subject not in begun]
    who = name_subjects(subjects, "" if is_again else "more ")
    return f"The same steps repeat for {who}" if who else "The same steps repeat"


def _write_round(groups: list[Group], known: Container[object]) -> tuple[str, list[Group]]:
    """List the steps of a round. If they do not fit, the least important ones are left out."""
    clauses = [(group, _write_repeat(group, known)) for group in _sort(groups)]
    while len(clauses) > 2 and sum(len(text) for _, text in clauses) > MAX_REASON_LENGTH:
        least = min(clauses, key=lambda clause: clause[0][0].importance)
        # Otherwise, the round keeps its beginning, its result and its decisions.
        routine = [one for one in clauses[:-1] if one[0][0].importance < DECISION] or clauses[:-1]
        clauses.remove(least if least[0][0].importance < ESSENTIAL else routine[-1])
    return join_sentences(text for _, text in clauses), [group for group, _ in clauses]


def _sort(groups: list[Group]) -> list[Group]:
    """Keep the groups in order, but tell none before an earlier step of one of its pods."""
    waiting = {
        at: {one.subject: one.event for one in reversed(group) if one.is_pod}
        for at, group in enumerate(groups)
    }

    def is_due(at: int) -> bool:
        steps = waiting[at].items()
        return all(
            event <= other.get(pod, event) for other in waiting.values() for pod, event in steps
        )

    ordered = []
    while waiting:
        at = next(filter(is_due, waiting), min(waiting))
        ordered.append(groups[at])
        del waiting[at]
    return ordered


def _group_by_key(milestones: Iterable[Milestone]) -> list[Group]:
    groups: dict[object, list[Milestone]] = {}
    for one in milestones:
        groups.setdefault(one.key, []).append(one)
    return list(groups.values())


def _fill(text: Text, group: Group, more: str = "") -> str:
    """Fill in the case of a row's text that applies to a group."""
    first = group[0]
    values = {
        **_get_record_values(first),
        **first.values,
        "note": shorten_note(first.note),
        "several_subjects": _has_several_subjects(group),
        "several_notes": len(_list_notes(group)) > 1,
    }
    template = text if isinstance(text, str) else text[choose_case(text, values)]
    for name in get_placeholders(template):
        if name == "who":
            values[name] = name_subjects(group, more)
        elif name in PHRASES:
            values[name] = PHRASES[name](group)
    return fill_template(template, values)


def _get_record_values(milestone: Milestone) -> dict[str, object]:
    """Return what a milestone's hold or decision contributes to its texts."""
    hold, decision = milestone.hold, milestone.decision
    if hold:
        return {"label": get_reason(hold).label, "state": _describe_hold(hold)[0]}
    if decision and milestone.kind is MilestoneKind.DECIDED:
        row = REASONS[decision.reason]
        return {"label": row.label, "action": fill_decision(row.action, decision)}
    return decision.values if decision else {}


def _has_several_subjects(group: Group) -> bool:
    return any(one.subject != group[0].subject for one in group)


def _list_notes(group: Group) -> list[str]:
    return sorted({one.note for one in group}, key=get_natural_sort_key)


def _name_nodes(group: Group) -> str:
    nodes = _list_notes(group)
    return f"{len(nodes)} nodes" if len(nodes) > 3 else join_names(nodes)


def _count_endpoints(group: Group) -> str:
    total = format_count(sum(int(one.note) for one in group), "ready endpoint")
    return f"a total of {total}" if _has_several_subjects(group) else total


def _name_request(group: Group) -> str:
    if group[0].actor == "you":
        return "your request"
    return f"a request from {to_lower(name_actors(group))}"


def _describe_rejections(group: Group) -> str:
    text, decision = str(group[0].values["faults"]), group[0].decision
    if decision and decision.values.get("is_reserved"):
        # A nomination takes up room on a node where no picture shows a pod.
        text += ", counting the room reserved for higher-priority pods"
    return text


def _quote_command(sentence: str) -> str:
    """Put a command in quotation marks, and shorten it so that the rest of the sentence fits."""

    def quote(match: re.Match[str]) -> str:
        room = MAX_NOTE_LENGTH - (len(sentence) - len(match[1]))
        return f"“{shorten_note(match[1], max(room + 1, MIN_COMMAND_LENGTH))}”"

    return re.sub("`(.*?)`", quote, sentence)


def _quote_narration(group: Group) -> str:
    """Fit the sentence of `c.tell` into a title. Several faults share one."""
    if not group[0].values.get("is_fault") or len({one.narration for one in group}) == 1:
        return shorten_note(_quote_one(group[0]))
    verbs: dict[object, list[str]] = {}
    for one in group:
        # A result would seem to follow from all the actions.
        action = _quote_one(one._replace(narration=one.values["action"]))
        verbs.setdefault(_identify_fault(one), []).append(action)
    return shorten_note(merge_actions(list(verbs.values())))


def _quote_one(first: Milestone) -> str:
    text = _quote_command(first.narration) if first.is_user else first.narration
    if first.kind is MilestoneKind.NOT_DELIVERED:
        # Without the source address, the title has room for the reason. A ping has no port.
        text = re.sub(r"packet \S+ > (\S+?)(?::0)?(?=:? )", r"a packet to \1", text)
    for role in first.values.get("replicated", ()):
        text = text.replace(ROLE_NAMES[role], f"{ROLE_NAMES[role].removeprefix('the ')} 1")
    return text.rstrip(".")


# The placeholders that are made from a whole group, or that need more than a value's plain text.
PHRASES: dict[str, Callable[[Group], str]] = {
    "actor": name_actors,
    "v": lambda group: "s" if len({one.stand_in or one.actor for one in group}) == 1 else "",
    "s": lambda group: "" if _has_several_subjects(group) else "s",
    "noun": lambda group: "Pods" if group[0].is_pod else group[0].subject.kind,
    "notes": lambda group: join_names(_list_notes(group), 4),
    "sequence": lambda group: join_names([one.note for one in group], 4),
    "nodes": _name_nodes,
    "the_container": lambda group: name_containers([group[0].container]),
    "total": _count_endpoints,
    "changes": lambda group: shorten_note(describe_changes(group[0].values["changes"])),
    "error": lambda group: shorten_message(group[0].values["message"]),
    "logged_error": lambda group: shorten_error(group[0].values["log"]),
    "refusal_cause": lambda group: describe_refusal(
        group[0].values["refusal"], group[0].values["refused_pod"]
    ),
    "placement": describe_placement,
    "request": _name_request,
    "rejections": _describe_rejections,
    "narration": _quote_narration,
}
