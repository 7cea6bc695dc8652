"""The exceptions and helpers that exercises, incidents and pack checks use for grading.

The first unmet requirement raises `CheckFailedError` with what was examined, found and expected.
Grading never advances the learner's cluster, because all experiments run on a copy.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.sim.running import time_skip

if TYPE_CHECKING:
    from kubelab.cluster.cluster import Cluster
    from kubelab.explain.traffic.probes import Probe
    from kubelab.sim.records.reasons import Subject


class Finding(NamedTuple):
    """What the learner is told about an unmet check of a task."""

    # The words that follow "The check saw".
    observation: str = ""
    # A command with which the learner can look.
    command: str = ""
    condition: str = ""
    # The commands that changed the check's fork before it looked.
    steps: tuple[str, ...] = ()
    # The fork as the check left it, unless the learner's own cluster shows the same.
    fork: Cluster | None = None
    # The object that is not in the expected state, as arguments of `kubectl get`.
    target: str = ""
    # The request that got the wrong response, or none.
    probe: Probe | None = None
    # The word of `each` with which the check failed.
    word: str = ""
    # What to do about the learner's files, and whether `command` does that instead of looking.
    advice: str = ""
    is_remedy: bool = False
    # What happened, in few words, if that is more than the value of a field. A report keeps it.
    effect: str = ""
    # The sentences that say why it happened.
    cause: str = ""
    # The object in which the check could not run a command.
    needs: Subject | None = None
    # A clause about what the check needed, and the learner has deleted or stopped.
    loss: str = ""


class CheckFailedError(Exception):
    """Raised when a requirement is not met."""

    # Only the checks of packs fill this in.
    finding = Finding()

    def __init__(self, looked_at: str, saw: str, wanted: str) -> None:
        super().__init__(f"looked at: {looked_at} · saw: {saw} · wanted: {wanted}")
        self.looked_at, self.saw, self.wanted = looked_at, saw, wanted


def build_failure(
    looked_at: str, saw: object, wanted: object, finding: Finding
) -> CheckFailedError:
    """Return the error for an unmet check of a pack."""
    error = CheckFailedError(looked_at, truncate_value(saw), truncate_value(wanted))
    error.finding = finding
    return error


class CannotGradeError(Exception):
    """Raised when something cannot be graded. `todo` tells the learner what to do next."""

    def __init__(self, message: str, todo: str) -> None:
        super().__init__(message)
        self.todo = todo


class NotStartedError(Exception):
    """Raised when an exercise has not been started."""


def fork_cluster(cluster: Cluster) -> Any:
    """Fork a cluster for an experiment. The fork skips heartbeats during idle periods."""
    twin = cluster.fork()
    time_skip.enable_always_skip(twin.history.world)
    return twin


def require(holds: object, looked_at: str, saw: object, wanted: object) -> None:
    """Raise CheckFailedError unless a condition is true."""
    if not holds:
        raise CheckFailedError(looked_at, truncate_value(saw), truncate_value(wanted))


def truncate_value(value: object, most: int = 160) -> str:
    """Convert a value to text, truncating it to fit in a sentence."""
    text = value if isinstance(value, str) else repr(value)
    return text if len(text) <= most else text[: most - 1] + "…"
