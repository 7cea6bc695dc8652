"""Divide the milestones of one wave among future chapters, and put those in order.

Milestones are taken in the order of their decisions. One joins a draft with the same key, unless
that draft has led to it by way of another. What was already told accumulates in a draft of repeats.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from kubelab.explain.readers.milestone_kinds import DECISION, MilestoneKind
from kubelab.explain.readers.milestones import Milestone

# With more workloads than this, one tells a step for all of them.
MAX_TOLD_WORKLOADS = 3
COUNT_CHANGES = (MilestoneKind.CREATED, MilestoneKind.DELETED)


@dataclass(eq=False)
class Draft:
    """The milestones of a future chapter, and the drafts that must be told before it."""

    milestones: list[Milestone]
    is_repeat: bool = False
    causes: list[Draft] = field(default_factory=list)
    # kube-proxy's rules are told together with the endpoints that they follow.
    rules: list[Milestone] = field(default_factory=list)

    def list_ancestors(self) -> list[Draft]:
        found = list(self.causes)
        for draft in found:
            found += [one for one in draft.causes if one not in found]
        return found


class Grouping:
    """Groups the waves of a story, one after another."""

    def __init__(self, start: int) -> None:
        self.start = start
        # The steps that have been placed, and those that have been told, each with its subject.
        self.steps: set[object] = set()
        self.known: set[object] = set()
        # The steps that have been placed as decisions.
        self._decided: set[object] = set()
        # The latest draft if it has repeats, to which the next wave can add.
        self.repeats: Draft | None = None
        self.has_own_pods = False
        self._drafts: list[Draft] = []
        # The workloads that have taken each step.
        self._series: dict[object, set[object]] = {}

    @property
    def is_crowd(self) -> bool:
        return any(len(names) > MAX_TOLD_WORKLOADS for names in self._series.values())

    def group(self, milestones: list[Milestone]) -> list[Draft]:
        """Return the drafts that a wave completes."""
        self._drafts = [self.repeats] if self.repeats else []
        # The drafts that tell each event, and the latest news about each object.
        told: dict[object, list[Draft]] = {}
        for one in sorted(milestones, key=self._get_order):
            self._add(one, told)
        drafts = _sort_drafts(self._drafts)
        self.repeats = drafts.pop() if drafts and drafts[-1].is_repeat else None
        return drafts

    def _get_order(self, milestone: Milestone) -> int:
        # A write that was still on its way as the story began must not precede the story's action.
        return milestone.decided if milestone.decided >= max(self.start, 1) else milestone.event

    def _add(self, milestone: Milestone, told: dict[object, list[Draft]]) -> None:
        links = _list_links(milestone)
        sources = (milestone.cause, milestone.source, *links)
        causes = list(dict.fromkeys(one for link in sources for one in told.get(link, ())))
        latest = causes
        if draft := self._place(milestone, causes):
            draft.milestones.append(milestone)
            draft.causes += [one for one in causes if one not in (draft, *draft.causes)]
            latest = [draft]
        told.update(dict.fromkeys(links, latest))
        told[milestone.event] = [*told.get(milestone.event, ()), *latest]

    def _place(self, milestone: Milestone, causes: list[Draft]) -> Draft | None:
        """Return the draft for a milestone, or None if it gets no place of its own."""
        if milestone.kind is MilestoneKind.RULES:
            # On their own, the rules would only interrupt the story of the pods.
            if self._attach_rules(milestone, causes) or self.has_own_pods:
                return None
        step, key = milestone.step, milestone.key
        # An action that is told in its own words, such as starting another member, is no repeat.
        is_repeat = self._is_told(milestone) and milestone.kind is not MilestoneKind.ACTION
        if milestone.importance == DECISION and not self.is_crowd:
            # The same step may have been mere routine so far.
            is_repeat &= step in self._decided
            self._decided.add(step)
        self.steps.add(step)
        self._series.setdefault(step[:-1], set()).add(step[-1])
        if self._drafts and _continues_faults(milestone, self._drafts[-1].milestones[0]):
            # The faults of one line are one action, unless a write comes between them.
            return self._drafts[-1]
        free = self._list_free_drafts(causes)
        for draft in free:
            if not draft.is_repeat and draft.milestones[0].key == key:
                return draft
        return self._place_repeat(milestone, free) if is_repeat else self._open(is_repeat=False)

    def _is_told(self, milestone: Milestone) -> bool:
        """Check for a step that was told for this workload or, in a crowd, for another one."""
        step = milestone.step
        if step in self.steps:
            return True
        is_routine = not (milestone.is_failure or milestone.is_user)
        return is_routine and self.is_crowd and step[:-1] in self._series

    def _list_free_drafts(self, causes: list[Draft]) -> list[Draft]:
        earlier = {draft for cause in causes for draft in cause.list_ancestors()}
        return [draft for draft in self._drafts if draft not in earlier]

    def _place_repeat(self, milestone: Milestone, free: list[Draft]) -> Draft | None:
        is_another_pod = milestone.is_pod and milestone.occurrence not in self.known
        is_news = is_another_pod or milestone.kind is MilestoneKind.ENDPOINTS
        if milestone.row.is_minor and not is_news:
            return None
        # The repeats of earlier waves precede everything that is new in this one.
        closed = self.repeats if len(self._drafts) > 1 else None
        for draft in reversed(free):
            if draft.is_repeat and draft is not closed:
                return draft
        return self._open(is_repeat=True)

    def _open(self, *, is_repeat: bool) -> Draft:
        self._drafts.append(Draft([], is_repeat, [self.repeats] if self.repeats else []))
        return self._drafts[-1]

    def _attach_rules(self, rules: Milestone, causes: list[Draft]) -> bool:
        for host in reversed(self._drafts):
            if host.is_repeat or host.milestones[0].kind is not MilestoneKind.ENDPOINTS:
                continue
            if set(causes) <= {host, *host.list_ancestors()}:
                host.rules.append(rules)
                self.steps.add(rules.step)
                return True
        return False


def _continues_faults(milestone: Milestone, earlier: Milestone) -> bool:
    """Check for two faults, or two repairs. A repair keeps apart from the fault that it ends."""
    if not (milestone.values.get("is_fault") and earlier.values.get("is_fault")):
        return False
    return bool(milestone.values["may_repair"] == earlier.values["may_repair"])


def _list_links(milestone: Milestone) -> list[object]:
    """Return the sequences that stay in order: an object's changes, and the decisions about it."""
    if milestone.kind is MilestoneKind.ENDPOINTS:
        # Each endpoint follows its own pod, whatever has happened to the others.
        return [(milestone.subject, address) for address in milestone.values["addresses"]]
    links: list[object] = [milestone.subject] if milestone.name else []
    if milestone.source:
        links.append((milestone.role, milestone.source))
    if milestone.is_pod and milestone.workload and milestone.kind in COUNT_CHANGES:
        # In any other order, a rollout would show a number of pods that it never had.
        links.append(milestone.workload)
    return links


def _sort_drafts(drafts: list[Draft]) -> list[Draft]:
    """Put each draft after its causes. Otherwise, keep the order, but with repeats last."""
    ordered: list[Draft] = []
    waiting = sorted(drafts, key=lambda draft: draft.is_repeat)

    def visit(draft: Draft) -> None:
        if draft in waiting:
            waiting.remove(draft)
            for cause in draft.causes:
                visit(cause)
            ordered.append(draft)

    while waiting:
        visit(waiting[0])
    return ordered
