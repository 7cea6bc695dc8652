"""Word the results of a task's checks, for the notebook, the terminal and the site."""

from __future__ import annotations

from collections.abc import Iterable

from kubelab.learn.packs.checks import CheckResult
from kubelab.learn.packs.labels import Labels
from kubelab.learn.packs.verdicts import Finding, truncate_value

MAX_OBSERVATION_LENGTH = 240
MAX_STEPS_LENGTH = 100


def format_results(results: Iterable[CheckResult], labels: Labels) -> list[str]:
    """Return a line for each check. Checks that fail for the same reason give it once."""
    lines, reasons = [], set()
    for result in results:
        if result.failed is None:
            lines.append(f"✓ {result.check.that}")
            continue
        finding = result.failed.finding
        is_repeated = (finding.observation, finding.command) in reasons
        reasons.add((finding.observation, finding.command))
        describe = _describe_condition if is_repeated else describe_finding
        lines.append(f"✗ {describe(finding, labels)}")
    return lines


def describe_finding(finding: Finding, labels: Labels) -> str:
    """Say what is not true yet, what the check saw, and how to look."""
    return f"{_describe_condition(finding, labels)} {describe_evidence(finding, labels)}"


def _describe_condition(finding: Finding, labels: Labels) -> str:
    return labels.fill("not_true", condition=finding.condition.removesuffix("."))


def describe_evidence(finding: Finding, labels: Labels) -> str:
    """Say what a check saw, and how to look. What it expected could give the answer away."""
    saw = truncate_value(" ".join(finding.observation.split()), MAX_OBSERVATION_LENGTH)
    steps = "; ".join(finding.steps)
    key = "check_saw_after" if len(steps) <= MAX_STEPS_LENGTH else "check_saw_on_fork"
    sentences = [labels.fill(key if steps else "check_saw", saw=saw, commands=f"`{steps}`")]
    if finding.command:
        # Without the steps, the command would show the learner something else.
        key = "looked_with" if steps else "to_look"
        sentences.append(labels.fill(key, command=f"`{finding.command}`"))
    return " ".join(sentences)
