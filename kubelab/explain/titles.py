"""Put milestones into words."""

from __future__ import annotations

from collections.abc import Container, Iterable, Sequence

from kubelab.explain.milestones import Milestone
from kubelab.explain.transitions import NETWORK, USER
from kubelab.sim.plurals import format_count, get_natural_sort_key, join_names

MAX_NOTE_LENGTH = 130
COMMON_NOUNS = {
    "Pod": "pod",
    "new Pod": "new pod",
    "old Pod": "old pod",
    "Node": "node",
    "Key": "key",
}
REPEATS = "The same steps repeat: "
SENTENCE_STARTS = ("You ", "The ", "A ", "No ", "Pod ", "Key ", "At least ")


def write_title(milestones: Sequence[Milestone]) -> str:
    """Write one clause for each kind of milestone."""
    clauses: list[list[str]] = []
    previous = ""
    removed = {one.subject for one in milestones if one.transition.label.endswith(" removed")}
    for group in group_by_key(milestones):
        if all(one.transition.label == "Terminating" and one.subject in removed for one in group):
            continue
        who = _name_subjects(group)
        clause = _write_clause(group, who)
        # Do not repeat the subject, or what the user does to several kinds.
        lead = who if clause.startswith(who) else clause.removesuffix(who)
        if lead and lead == previous:
            clauses[-1].append(clause.removeprefix(lead).strip())
        else:
            clauses.append([clause])
        previous = lead
    return join_clauses([join_names(parts, len(parts)) for parts in clauses])


def write_repeat_title(milestones: Sequence[Milestone], known: Container[object]) -> str:
    """Sum up further rounds of a cycle. `known` is as for `write_outcomes`."""
    title = write_outcomes(milestones, known)
    is_cycle = len({one.key for one in milestones if one.transition.topic != NETWORK}) > 2
    return f"{REPEATS}{to_lower(title)}" if is_cycle else title


def write_outcomes(milestones: Sequence[Milestone], known: Container[object]) -> str:
    """Sum up milestones by what has become of each subject.

    `known` has the key of each earlier milestone, paired with its name and with its series.
    """
    latest: dict[tuple[str, ...], Milestone] = {}
    for one in (one for one in milestones if one.transition.topic != NETWORK):
        if one.transition.topic == USER:
            # The outcome of an action must not seem to have come about by itself.
            action = (*one.subject, USER)
            latest[action] = one
        previous = latest.get(one.subject)
        if previous is not None and previous.transition.label in ("Failed", "Completed"):
            # A pod that is cleaned up still counts among those that have ended.
            ended = (*one.subject, "ended")
            latest[ended] = previous
        # A restart says more about a crash loop than the state in which it was last seen.
        is_looping = previous is not None and previous.transition.label == "Restart"
        if not (is_looping and one.transition.topic == "containers"):
            latest[one.subject] = one
    clauses = []
    for group in group_by_key(latest.values()):
        if all((one.key, one.name) in known for one in group):
            clause = _write_clause(group, _name_subjects(group))
            # Each round of scaling reaches another size.
            is_scaling = group[0].transition.label.startswith("Scaled")
            # A clause that consists of a note can say something new, such as another result.
            is_new = is_scaling or group[0].transition.text == "{note}"
            # Each init container finishes only once.
            is_new |= group[0].transition.label == "Init done"
            clauses.append(clause if is_new else f"{clause} again")
        else:
            is_continued = any((one.key, one.series) in known for one in group)
            has_known = any((one.key, one.name) in known for one in group)
            more = "more " if is_continued and not has_known else ""
            clauses.append(_write_clause(group, _name_subjects(group, more)))
    if endpoints := [one for one in milestones if one.transition.topic == NETWORK]:
        clauses.append(write_title(endpoints))
    return join_clauses(clauses)


def join_clauses(clauses: Sequence[str]) -> str:
    # The announcement of a repeat would seem to cover the clauses that are added after it.
    plain = [one.replace(REPEATS, "").replace(to_lower(REPEATS), "") for one in clauses[:-1]]
    clauses = [*plain, *clauses[-1:]]
    text = "; ".join([*clauses[:1], *map(to_lower, clauses[1:])])
    return (
        text[0].upper() + text[1:]
        if text.startswith(("pod ", "key ", "the ", "at least "))
        else text
    )


def to_lower(text: str) -> str:
    """Continue a sentence with a clause, without changing the spelling of a name."""
    return text[0].lower() + text[1:] if f"{text} ".startswith(SENTENCE_STARTS) else text


def shorten_note(note: str) -> str:
    note = " ".join(note.split())
    return note if len(note) <= MAX_NOTE_LENGTH else f"{note[: MAX_NOTE_LENGTH - 1]}…"


def group_by_key(milestones: Iterable[Milestone]) -> list[list[Milestone]]:
    groups: dict[tuple[str, ...], list[Milestone]] = {}
    for one in milestones:
        groups.setdefault(one.key, []).append(one)
    return list(groups.values())


def _name_subjects(group: list[Milestone], more: str = "") -> str:
    owned, bare = [one for one in group if one.group], [one for one in group if not one.group]
    if owned and bare:
        # A pod without an owner is not a workload.
        return f"{_name_subjects(owned, more)} and {_name_subjects(bare)}"
    kind, names = group[0].kind, list(dict.fromkeys(one.name for one in group))
    if any(one.kind != kind for one in group):
        # Only some of the pods are old or new.
        kind = kind.rpartition(" ")[2]
    noun = COMMON_NOUNS.get(kind, kind)
    if not kind or (kind == "Node" and len(names) < 3):
        return join_names([to_lower(name) for name in sorted(names)])
    # A StatefulSet's pods are known by their names, and other pods by their workload.
    is_ordinal = names[0].removeprefix(f"{group[0].group}-").isdigit()
    if len(names) == 1 and (not group[0].group or is_ordinal):
        return f"{noun.split()[-1]} {names[0]}"
    counted = format_count(len(names), more + noun)
    if group[0].transition.label == "Blocked":
        # One failed read can hold up several pods on a node, but the trace names only one.
        counted = f"at least {counted}"
    if owned:
        owners = list(dict.fromkeys(one.group for one in group))
        whose = join_names(owners) if len(owners) <= 3 else format_count(len(owners), "workload")
        # "2 pods of a and b" would read as if a had both.
        return f"{counted} (of {whose})" if 1 < len(owners) <= 3 else f"{counted} of {whose}"
    return (
        f"{counted} ({join_names(sorted(names, key=get_natural_sort_key))})"
        if kind != "Node" and len("".join(names)) <= 24
        else counted
    )


def _write_clause(group: list[Milestone], who: str) -> str:
    is_plural = len({one.name for one in group}) > 1
    notes = [one.transition.note for one in group]
    distinct = [to_lower(shorten_note(note)) for note in dict.fromkeys(notes)]
    if who:
        distinct.sort(key=get_natural_sort_key)
    else:
        distinct[0] = shorten_note(notes[0])
    latest = dict.fromkeys({one.name: one.transition.note for one in group}.values())
    words = {
        "who": who,
        "is": "are" if is_plural else "is",
        "s": "" if is_plural else "s",
        "note": shorten_note(" or ".join(list(latest)[:3])),
        "notes": join_names(distinct, 3 if len(distinct[0]) < 30 else 1 if who else 2),
        "total": format_count(
            sum(int(note) for note in notes if note.isdecimal()), "ready endpoint"
        ),
    }
    text = group[0].transition.text
    if is_plural:
        # Each kind of component elects its leader with a Lease of its own.
        text = text.replace("the leader Lease", "their leader Leases")
        text = text.replace("{total}", "{total} in total")
    if distinct[1:] and len({one.group or one.name for one in group}) > 1:
        # "a and b are scheduled to x and y" would read as if a went to x.
        text = text.replace("scheduled to", "scheduled across")
    return text.format_map(words)
