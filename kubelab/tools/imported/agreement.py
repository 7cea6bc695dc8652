"""Compare the simulated scheduler's results with those of the real cluster's scheduler.

Each unschedulable pod carries the message from its last scheduling attempt. Scheduling the imported
pod should produce exactly the same message. Older versions word some reasons differently, so the
fallback is to compare the reasons and their node counts, ignoring preemption.

Upstream: the PodScheduled condition's message, from `FitError` in pkg/scheduler/framework/types.go.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import NamedTuple

from kubelab.api.objects import NOTHING, Obj, get

HEAD = re.compile(r"0/(\d+) nodes are available: ")
COUNT = re.compile(r"(\d+) (.+)")
# Node-specific details in a reason, such as the taint or the plugin.
DETAIL = re.compile(r"\s*\{[^}]*\}|\(s\)|, that the pod didn't tolerate")
# Maps the wording of older versions to the current one.
OLD_WORDINGS = {"node had taint": "node had untolerated taint"}


class SchedulerVerdicts(NamedTuple):
    """The real and simulated schedulers' messages for one pending pod."""

    pod: str
    theirs: str
    ours: str

    @property
    def same_words(self) -> bool:
        """Whether the messages are identical."""
        return self.theirs == self.ours

    @property
    def agree(self) -> bool:
        """Whether the messages give the same reasons with the same node counts."""
        return self.same_words or parse_reasons(self.theirs) == parse_reasons(self.ours)

    @property
    def differs(self) -> tuple[str, ...]:
        """The reasons whose node counts differ between the two messages."""
        theirs, ours = parse_reasons(self.theirs), parse_reasons(self.ours)
        names = dict.fromkeys([*theirs, *ours])
        return tuple(
            f"{name}: {theirs.get(name, 0)} in the cluster, {ours.get(name, 0)} in the simulation"
            for name in names
            if theirs.get(name) != ours.get(name)
        )


class SchedulerComparison(NamedTuple):
    """The comparison for all pending pods."""

    verdicts: tuple[SchedulerVerdicts, ...]

    @property
    def others(self) -> tuple[SchedulerVerdicts, ...]:
        """The pods on which the schedulers disagree."""
        return tuple(verdict for verdict in self.verdicts if not verdict.agree)

    def __str__(self) -> str:
        count = len(self.verdicts)
        if not count:
            return "no pods were waiting to be scheduled"
        return f"agrees on {count - len(self.others)} of {count}"


def get_unschedulable_message(pod: Obj) -> str:
    """Return an unschedulable pod's last scheduling message, or "" for any other pod."""
    if get(pod, "spec", "nodeName"):
        return ""
    for row in get(pod, "status", "conditions", default=NOTHING):
        if row["type"] == "PodScheduled" and row.get("reason") == "Unschedulable":
            return str(row.get("message") or "")
    return ""


def compare_messages(theirs: Mapping[str, str], ours: Mapping[str, str]) -> SchedulerComparison:
    """Pair the real and simulated messages for each pod."""
    return SchedulerComparison(
        tuple(SchedulerVerdicts(key, text, ours.get(key, "")) for key, text in theirs.items())
    )


def parse_reasons(message: str) -> dict[str, int]:
    """Parse a scheduling message into the number of nodes for each reason."""
    head = HEAD.match(message)
    if head is None:
        return {message: 1}
    text = message[head.end() :].partition(" preemption: ")[0]
    counts: dict[str, int] = {"nodes": int(head[1])}
    for part in re.split(r", (?=\d+ )|\. ?", text):
        row = COUNT.fullmatch(part.strip())
        if row is not None:
            name = DETAIL.sub("", row[2])
            name = OLD_WORDINGS.get(name, name)
            counts[name] = counts.get(name, 0) + int(row[1])
        elif part.strip() and not part.startswith("no new claims"):
            counts[part.strip()] = 1
    return counts
