"""What an autoscaler measured and calculated in one check, as it is recorded for the views."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from kubelab.sim.interface.plurals import format_count
from kubelab.sim.tree import EMPTY

READING_KEY = "autoscaler_reading"
MEBIBYTE = 1 << 20
# The name and the wording of each rule that can follow the stabilization window.
BOUNDS = {
    "TooManyReplicas": ("maximum", "the maximum is {}"),
    "TooFewReplicas": ("minimum", "the minimum is {}"),
    "ScaleUpLimit": ("rate limit", "its rate limit allows only {} for now"),
    "ScaleDownLimit": ("rate limit", "its rate limit keeps {} for now"),
}


class Step(NamedTuple):
    """One line of a check's calculation: a short name, and a clause."""

    name: str
    text: str


class Reading(NamedTuple):
    """One check, with the metric that decided it. Amounts are percentages or milli-units.

    The replicas go from `current` through `proposed` and `stabilized` to `desired`.

    Attributes:
        uid: The autoscaler's UID.
        metric: The metric's name, or nothing if none was read.
        position: Its index in the autoscaler's metrics, several of which can have one name.
        rivals: The number of the autoscaler's other metrics, none of which called for more.
        pods: The usage of each pod that was measured, by name.
        measured: The usage of those pods alone, which is the figure that kubectl shows.
        assumed: The number of pods without a usable metric that were counted all the same.
        assumed_usage: The usage that was assumed for each of those.
        usage: The usage that was compared with the target.
        counted: The number of pods by which their ratio was multiplied.
        total: For one value that the pods share, the value that was divided by the target instead.
        tolerance: How far the ratio may be from 1, on the side where it is.
        is_tolerated: Whether the difference was too small or too uncertain to act on.
        is_uncertain: Whether that is because the assumed usage reversed the direction.
        current: The number of replicas before the check.
        proposed: The number that the metric calls for, which upstream calls the recommendation.
        window: The seconds of the stabilization window in the direction of that recommendation.
        recent: The highest recommendation in that window, or the lowest for scaling up.
        stabilized: The number of replicas after the window has been applied.
        bound: The key in `BOUNDS` of the rule that has changed that number again, if any has.
        desired: The number after all rules, or None if the check has failed.
        limit: Upstream's name for the rule that keeps `desired` from `proposed`.
        error: Why the check has failed.
        unrequested: The pod and the container whose missing request made it fail.
    """

    uid: str = ""
    metric: str = ""
    position: int = 0
    rivals: int = 0
    is_percent: bool = False
    target: int = 0
    pods: Mapping[str, int] = EMPTY
    measured: int = 0
    assumed: int = 0
    assumed_usage: int = 0
    usage: int = 0
    counted: int = 0
    total: int | None = None
    tolerance: float = 0.0
    is_tolerated: bool = False
    is_uncertain: bool = False
    current: int = 0
    proposed: int = 0
    window: int = 0
    recent: int = 0
    stabilized: int = 0
    bound: str = ""
    desired: int | None = None
    limit: str = ""
    error: str = ""
    unrequested: tuple[str, ...] = ()

    @property
    def label(self) -> str:
        return "CPU" if self.metric == "cpu" else self.metric

    @property
    def is_calculated(self) -> bool:
        """Whether a metric was compared with its target."""
        return bool(self.metric) and self.desired is not None

    @property
    def is_stabilized(self) -> bool:
        """Whether it is a window that keeps the replicas from the recommendation."""
        return self.limit in ("ScaleDownStabilized", "ScaleUpStabilized")

    def format_amount(self, amount: int) -> str:
        """Format a usage or a target in the units of `kubectl top`, so that the two compare."""
        if self.is_percent:
            return f"{amount}%"
        if self.metric == "memory":
            return f"{round(amount / 1000 / MEBIBYTE, 1):g}Mi"
        return f"{amount}m" if self.metric == "cpu" else f"{amount / 1000:.12g}"

    def format_formula(self) -> str:
        """Write the expression that gives the recommendation when it is rounded up."""
        target = self.format_amount(self.target)
        if self.total is not None:
            return f"{self.format_amount(self.total)} / {target}"
        return f"{self.counted} × {self.format_amount(self.usage)} / {target}"

    def describe(self) -> str:
        """Put the calculation and its limits into one sentence."""
        if self.desired is None:
            return self.error
        if not self.metric:
            return f"it had {format_count(self.current, 'replica')}, but {self._describe_bound()}"
        text, target = self._describe_usage(), self.format_amount(self.target)
        if self.assumed:
            text += f" ({self.format_amount(self.usage)} with {self._describe_assumption()})"
        if not self.is_tolerated:
            text += f", so the target of {target} calls for {self.proposed}"
        elif self.is_uncertain:
            text += f", which is too uncertain to compare with the target of {target}"
        else:
            text += f", which is close enough to the target of {target}"
        if self.is_stabilized:
            text += f", but {self._describe_window()}"
            return f"{text}, and {self._describe_bound()}" if self.bound else text
        return f"{text}, but {BOUNDS[self.limit][1].format(self.desired)}" if self.limit else text

    def list_steps(self) -> list[Step]:
        """List the lines of the calculation, leaving out the rules that changed nothing."""
        if self.desired is None:
            return [Step("failed", self.error)]
        steps = list(self._iter_metric_steps()) if self.metric else []
        if self.metric and self.stabilized != self.proposed:
            steps.append(Step("window", self._describe_window()))
        if self.bound:
            steps.append(Step(BOUNDS[self.bound][0], self._describe_bound()))
        change = "stays at" if self.desired == self.current else f"goes from {self.current} to"
        return [*steps, Step("result", f"the size {change} {self.desired}")]

    def _iter_metric_steps(self) -> Iterator[Step]:
        rivals = f", and none of the {self.rivals + 1} metrics calls for more" * bool(self.rivals)
        yield Step("measured", self._describe_usage() + rivals)
        usage, target = self.format_amount(self.usage), self.format_amount(self.target)
        if self.assumed:
            yield Step("assumed", f"with {self._describe_assumption()}, the average is {usage}")
        if self.is_uncertain:
            text = "the assumption would reverse the direction"
            yield Step("recommended", f"{text}, so it keeps {self.proposed}")
        elif self.is_tolerated:
            text = f"{usage} is within the tolerance of {self.tolerance * 100:g}% around {target}"
            yield Step("recommended", f"{text}, so it keeps {self.proposed}")
        else:
            yield Step("recommended", f"{self.format_formula()} = {self._format_quotient()}")

    def _format_quotient(self) -> str:
        """Write the formula's result with as many decimals as it takes to see how it is rounded."""
        if self.total is None:
            quotient = self.usage / self.target * self.counted
        else:
            quotient = self.total / self.target
        if quotient == self.proposed:
            return str(self.proposed)
        # As upstream, floats can make a whole result a little larger, which then adds a replica.
        texts = (f"{quotient:.{digits}f}" for digits in range(1, 17))
        text = next(one for one in texts if math.floor(float(one)) < float(one))
        return f"{text}, rounded up to {self.proposed}"

    def _describe_usage(self) -> str:
        usage = self.format_amount(self.measured) + " of the request" * self.is_percent
        pods = format_count(self.counted - self.assumed, "pod")
        if self.metric in ("cpu", "memory"):
            return f"the {self.label} usage of {pods} averaged {usage}"
        if self.total is not None:
            return f"the metric {self.metric} was at {self.format_amount(self.total)} for {pods}"
        return f"the metric {self.metric} was at {usage} with {pods}"

    def _describe_assumption(self) -> str:
        pods = format_count(self.assumed, "unmeasured pod")
        return f"{pods} counted as {self.format_amount(self.assumed_usage)}"

    def _describe_window(self) -> str:
        extreme = "highest" if self.stabilized > self.proposed else "lowest"
        text = f"the {extreme} recommendation of the last {self.window} s is {self.recent}"
        # With `behavior`, a window only prevents a change, and never causes the opposite one.
        return text if self.recent == self.stabilized else f"{text}, which keeps {self.stabilized}"

    def _describe_bound(self) -> str:
        return BOUNDS[self.bound][1].format(self.desired)
