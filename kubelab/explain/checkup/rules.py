"""Report the placement rules, budgets and policies that have no effect."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.helpers.links.record import format_pointer
from kubelab.explain.checkup.record import Concern, Harm, build_concern
from kubelab.explain.health.idle_rules import IdleRules
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.links.wording import describe_miss
from kubelab.explain.health.problems import Problems
from kubelab.explain.records.holds import name_subject

NOUNS = {"PodDisruptionBudget": "budget", "NetworkPolicy": "policy"}


def iter_idle_rules(problems: Problems) -> Iterator[Concern]:
    """Yield each rule that a likely slip leaves without effect."""
    for rule in IdleRules(problems.stored).iter_all():
        subject = get_subject(rule.holder)
        part = f"the {rule.noun} of " if rule.noun else ""
        if rule.miss:
            text = f"{part}{describe_miss(rule.miss)}, so the {NOUNS.get(subject.kind, 'rule')}"
            text += " has no effect"
        else:
            text = f"{part}{name_subject(subject)} has no effect, because {rule.reason}"
        reason = format_pointer(rule.path)
        concern = build_concern(problems, Harm.IDLE_RULE, subject, reason, text, miss=rule.miss)
        # No failure goes before it, so the two values alone would not say why they matter.
        yield concern._replace(cause=text)
