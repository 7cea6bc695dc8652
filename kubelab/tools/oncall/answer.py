"""The result of a diagnosis: a summary, reasons, suggested fixes and a confidence level.

An answer can have parts, such as one for each kind of problem among a Deployment's pods.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.sim.interface.escaping import escape_controls
from kubelab.sim.interface.plurals import format_count as format_count
from kubelab.sim.kernel import SECOND, parse_timestamp

if TYPE_CHECKING:
    from kubelab.explain.health.problems import RootCause
    from kubelab.tools.oncall.remedies import Remedy

# Confidence levels, which are explained in docs/reference/own-cluster.md.
CERTAIN, LIKELY, UNKNOWN = "certain", "likely", "cannot say"
CONFIDENCE = {CERTAIN: "certain", LIKELY: "likely", UNKNOWN: "unknown"}
# The state of an answer for which data is missing.
NO_ANSWER = "NoAnswer"
ALL_CLEAR = " No problems found."
MINUTE, HOUR, DAY = 60, 3600, 86400


class Answer(NamedTuple):
    """A diagnosis for an on-call engineer."""

    # The subject, such as `pod/shop/web`.
    about: str
    # A machine-readable state, such as `Unschedulable`, `ImagePullBackOff` or `Healthy`.
    state: str
    says: str
    reasons: tuple[str, ...] = ()
    remedies: tuple[Remedy, ...] = ()
    # Suggestions that cannot be tested on a copy, such as correcting an image name.
    advice: tuple[str, ...] = ()
    sure: str = CERTAIN
    notes: tuple[str, ...] = ()
    # Nested answers.
    parts: tuple[Any, ...] = ()
    # The reason and the object at the end of the chain, as the ending of a story gives them.
    root_cause: RootCause | None = None

    def text(self) -> str:
        """Format the answer for a terminal."""
        lines = [self.says, *(f"  {reason}" for reason in self.reasons)]
        if self.remedies:
            several = len(self.remedies) > 1
            lines.append("Any one of these would fix it:" if several else "This would fix it:")
            beside = [len(remedy.words) for remedy in self.remedies if _format_node_count(remedy)]
            width = min(max(beside, default=0), 60)
            lines += [
                f"  {remedy.words:<{width}}  {_format_node_count(remedy)}".rstrip()
                for remedy in self.remedies
            ]
        # A headline that only introduces its parts claims nothing of its own.
        if self.state != NO_ANSWER and (self.reasons or not self.parts):
            lines.append(f"Confidence: {CONFIDENCE.get(self.sure, self.sure)}.")
        # The confidence does not cover advice, which was not tried, or what was not checked.
        lines += [*self.advice, *self.notes]
        return "\n\n".join([escape_controls("\n".join(lines)), *(one.text() for one in self.parts)])

    def __repr__(self) -> str:
        return self.text()

    def to_dict(self) -> dict[str, Any]:
        """Return the answer as a JSON-serializable dict."""
        return {
            "about": self.about,
            "state": self.state,
            "says": self.says,
            "reasons": list(self.reasons),
            "remedies": [remedy.to_dict() for remedy in self.remedies],
            "advice": list(self.advice),
            "sure": self.sure,
            "notes": list(self.notes),
            "parts": [part.to_dict() for part in self.parts],
        }


def _format_node_count(remedy: Remedy) -> str:
    """Format how many nodes the pod would fit on, unless the fix already names a node."""
    if remedy.target.startswith("node/") or not remedy.nodes:
        return ""
    return f"(fits on {format_count(len(remedy.nodes), 'node')})"


def format_duration(ns: int) -> str:
    """Format a duration, such as `50 seconds`, `4 minutes` or `3 days`."""
    seconds = max(0, ns // SECOND)
    if seconds < 2 * MINUTE:
        return format_count(seconds, "second")
    if seconds < 2 * HOUR:
        return format_count(seconds // MINUTE, "minute")
    if seconds < 2 * DAY:
        return format_count(seconds // HOUR, "hour")
    return format_count(seconds // DAY, "day")


def format_age(text: str | None, now_ns: int) -> str:
    """Format the time since an API timestamp, or return "" if there is none."""
    return format_duration(now_ns - parse_timestamp(text)) if text else ""
