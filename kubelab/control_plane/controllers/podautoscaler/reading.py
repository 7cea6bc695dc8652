"""What an autoscaler measured and calculated in one check, as it is recorded for the views."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from kubelab.sim.interface.plurals import format_count
from kubelab.sim.tree import EMPTY

READING_KEY = "autoscaler_reading"
MEBIBYTE = 1 << 20
PHRASES = {
    "TooManyReplicas": "but the maximum is {}",
    "TooFewReplicas": "but the minimum is {}",
    "ScaleUpLimit": "but its rate limit allows only {} for now",
    "ScaleDownLimit": "but its rate limit keeps {} for now",
    "ScaleUpStabilized": "but a recent check called for at most {}",
    "ScaleDownStabilized": "but a recent check called for at least {}",
}


class Reading(NamedTuple):
    """The metric that decided a check. Amounts are percentages of a request, or milli-units.

    Attributes:
        uid: The autoscaler's UID.
        metric: The metric's name, or nothing if none was read.
        pods: The usage of each pod that was measured, by name.
        usage: The usage that was compared with the target.
        counted: The number of pods by which their ratio was multiplied.
        assumed: How many of those had no usable metric, so that their usage was assumed.
        measured: The usage of the other pods alone, which is the figure that kubectl shows.
        is_tolerated: Whether the difference was too small or too uncertain to act on.
        proposed: The number of replicas that the metric calls for.
        desired: That number after all limits, or None if the check has failed.
        limit: Upstream's reason for a difference between the two, such as `TooManyReplicas`.
        unrequested: The pod and the container whose missing request made the check fail.
    """

    uid: str = ""
    metric: str = ""
    is_percent: bool = False
    target: int = 0
    pods: Mapping[str, int] = EMPTY
    usage: int = 0
    counted: int = 0
    assumed: int = 0
    is_tolerated: bool = False
    proposed: int = 0
    desired: int | None = None
    limit: str = ""
    unrequested: tuple[str, ...] = ()
    measured: int = 0

    @property
    def label(self) -> str:
        return "CPU" if self.metric == "cpu" else self.metric

    def format_amount(self, amount: int) -> str:
        """Format a usage or a target in the units of `kubectl top`, so that the two compare."""
        if self.is_percent:
            return f"{amount}%"
        if self.metric == "memory":
            return f"{round(amount / 1000 / MEBIBYTE, 1):g}Mi"
        return f"{amount}m" if self.metric == "cpu" else f"{amount / 1000:.12g}"

    def describe(self) -> str:
        """Put the calculation and its limit into one sentence."""
        target = self.format_amount(self.target)
        usage = self.format_amount(self.measured if self.assumed else self.usage)
        usage += " of the request" if self.is_percent else ""
        pods = format_count(self.counted - self.assumed, "pod")
        if self.metric in ("cpu", "memory"):
            text = f"the {self.label} usage of {pods} averaged {usage}"
        else:
            text = f"the metric {self.metric} was at {usage} with {pods}"
        if self.assumed:
            others = format_count(self.assumed, "unmeasured pod")
            state = "idle" if self.usage < self.measured else "busy"
            text += f" ({self.format_amount(self.usage)} with {others} counted as {state})"
        if not self.is_tolerated:
            text += f", so the target of {target} calls for {self.proposed}"
        elif self.assumed:
            text += f", which is too uncertain to compare with the target of {target}"
        else:
            text += f", which is close enough to the target of {target}"
        return f"{text}, {PHRASES[self.limit].format(self.desired)}" if self.limit else text
