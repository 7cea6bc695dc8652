"""Put several changes of a workload's size into one chapter, such as "1 → 2 → 4 → 7"."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.sentences import (
    MAX_NOTE_LENGTH,
    join_sentences,
    shorten_note,
    to_lower,
    to_upper,
)
from kubelab.explain.wording.naming import name_actors, name_subjects
from kubelab.explain.wording.titles import (
    MAX_REASON_LENGTH,
    Group,
    describe_reason,
    write_label,
    write_title,
)
from kubelab.sim.records.reasons import Subject


def list_rescales(milestones: Sequence[Milestone]) -> list[Group]:
    """Return the sizes that controllers have chosen, for each workload and in their order."""
    groups: dict[Subject, list[Milestone]] = {}
    for one in sorted(milestones, key=lambda one: one.event):
        if one.kind is MilestoneKind.SCALED:
            groups.setdefault(one.subject, []).append(one)
    return list(groups.values())


def write_rescale_label(steps: Group) -> str:
    return write_label(steps[0]) if len({one.case for one in steps}) == 1 else "Rescaled"


def describe_rescales(groups: Sequence[Group], others: Sequence[str] = ()) -> tuple[str, str]:
    """Return a title for the first workload's sizes, and the rest as its reason.

    `others` are the clauses for the chapter's other steps, which are told as far as they fit.
    """
    steps, *rest = groups
    title, sizes = _write_clause(steps), []
    if len(title) > MAX_NOTE_LENGTH:
        title = f"{_write_action(steps)} {len(steps)} times"
        sizes = [f"The sizes are {_join_sizes(steps)}"]
    sizes += [f"{name_subjects(one)} goes {_join_sizes(one)}" for one in rest]
    reason = describe_reason(steps[-1])
    if reason and steps[1:]:
        reason = f"For the step to {steps[-1].note}, {to_lower(reason)}"
    if rest:
        # It would be taken for the reason of another workload.
        reason = ""
    why = join_sentences(sizes or [reason])
    for clause in [reason, *others] if sizes else others:
        longer = f"{why} {join_sentences([clause])}".strip()
        if len(longer) > MAX_REASON_LENGTH:
            break
        why = longer
    return to_upper(title), shorten_note(why, MAX_REASON_LENGTH)


def _write_clause(steps: Group) -> str:
    return f"{_write_action(steps)}: {_join_sizes(steps)}" if steps[1:] else write_title(steps)


def _write_action(steps: Group) -> str:
    verb = "scales" if len({one.stand_in or one.actor for one in steps}) == 1 else "scale"
    return f"{name_actors(steps)} {verb} {name_subjects(steps[:1])}"


def _join_sizes(steps: Group) -> str:
    return " → ".join([str(steps[0].values["earlier"]), *(one.note for one in steps)])
