"""Turn the results of a task's checks into a checklist, for the notebook, terminal and site.

Only the first failure is explained, because later ones usually follow from it.

See also: `docs/reference/packs.md`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Literal, NamedTuple

from kubelab.learn.packs.items import Item
from kubelab.learn.packs.playing.checks import CheckResult
from kubelab.learn.packs.results.labels import Labels
from kubelab.learn.packs.results.verdicts import Finding, truncate_value

MAX_OBSERVATION_LENGTH = 240
MAX_STEPS_LENGTH = 100
# A failure lists the commands that prepared its fork only if it has no more words than this.
MAX_WORDS_WITH_STEPS = 36

State = Literal["open", "met", "failed"]


class Goal(NamedTuple):
    """One line of the checklist. Only the failed goal has a reason and a command."""

    text: str
    state: State = "open"
    reason: str = ""
    command: str = ""
    # The label of a button for `CheckResult.open_fork`, if the command shows the reason only there.
    fork: str = ""
    # What the checklist says above its goals, once they have been checked.
    note: str = ""


def list_goals(
    item: Item, results: Sequence[CheckResult], labels: Labels, *, opens_forks: bool = True
) -> list[Goal]:
    """Return a goal for each check. Without results, all of them are open.

    Without `opens_forks`, a command that shows the failure only on a fork is quoted, not offered.
    """
    goals = [Goal(check.that) for check in item.checks]
    for number, (result, state) in enumerate(iter_states(results)):
        goals[number] = Goal(result.check.that, state)
        if result.failed is not None and state == "failed":
            finding = result.failed.finding
            reason, command = _describe_reason(finding, labels), finding.command
            fork = "" if finding.fork is None else labels["open_fork"]
            if fork and not opens_forks:
                reason, command, fork = describe_evidence(finding, labels), "", ""
            goals[number] = Goal(result.check.that, state, reason, command, fork)
        goals[number] = goals[number]._replace(note=labels["checked_on_fork"])
    return goals


def iter_states(results: Iterable[CheckResult]) -> Iterator[tuple[CheckResult, State]]:
    """Pair each result with the state of its goal."""
    has_failed = False
    for result in results:
        # An experiment on something that does not work yet can pass for the wrong reason.
        if has_failed and (not result.holds or result.check.is_experiment):
            yield result, "open"
        else:
            yield result, "met" if result.holds else "failed"
        has_failed |= not result.holds


def format_results(results: Iterable[CheckResult], labels: Labels) -> list[str]:
    """Return the checklist as lines of text."""
    lines = []
    for result, state in iter_states(results):
        if result.failed is not None and state == "failed":
            lines.append(f"✗ {describe_finding(result.failed.finding, labels)}")
        else:
            lines.append(f"{'✓' if state == 'met' else '○'} {result.check.that}")
    return lines


def describe_finding(finding: Finding, labels: Labels) -> str:
    """Say what is not true yet, what the check saw, and how to look."""
    goal = describe_unmet_goal(finding.condition, labels)
    return f"{goal} {describe_evidence(finding, labels)}".rstrip()


def describe_unmet_goal(goal: str, labels: Labels) -> str:
    return labels.fill("not_true", condition=goal.removesuffix("."))


def describe_evidence(finding: Finding, labels: Labels) -> str:
    """Say what a check saw, and how to look. What it expected could give the answer away."""
    sentences = [_describe_reason(finding, labels)]
    if finding.command and not finding.is_remedy:
        key = "to_look" if finding.fork is None else "looked_with"
        sentences.append(labels.fill(key, command=f"`{finding.command}`"))
    return " ".join(sentences)


def _describe_reason(finding: Finding, labels: Labels) -> str:
    saw = _describe_observation(finding, labels) if finding.observation else ""
    # The cause is a setting in the cluster, which a file that is not applied may have corrected.
    why = finding.advice or truncate_value(finding.cause, MAX_OBSERVATION_LENGTH)
    return f"{saw} {why}".strip()


def _describe_observation(finding: Finding, labels: Labels) -> str:
    saw = truncate_value(" ".join(finding.observation.split()), MAX_OBSERVATION_LENGTH)
    steps = "; ".join(finding.steps)
    if not steps:
        return labels.fill("check_saw" if finding.fork is None else "check_saw_later", saw=saw)
    why = finding.advice or finding.cause
    words = f"{finding.condition} {steps} {saw} {why} {finding.command}".split()
    is_short = len(steps) <= MAX_STEPS_LENGTH and len(words) <= MAX_WORDS_WITH_STEPS
    key = "check_saw_after" if is_short else "check_saw_on_fork"
    return labels.fill(key, saw=saw, commands=f"`{steps}`")
