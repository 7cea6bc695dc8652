"""A Job's backoff after failures: 10, 20, 40 seconds and so on, up to 600 seconds.

The delay depends on the number of failures since the last success, and starts when the latest
failed pod finished. With `backoffLimitPerIndex`, each index has its own backoff, based on the
annotations of its last pod. `backoff_limit.py` decides when the Job itself fails.

Upstream: pkg/controller/job/backoff_utils.go.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import NOTHING, Obj, get
from kubelab.control_plane.controllers.job.backoff_limit import get_index_failure_count
from kubelab.control_plane.controllers.job.completion import PodTally
from kubelab.sim.kernel import SECOND, parse_timestamp

BACKOFF_SECONDS, BACKOFF_LIMIT_SECONDS = 10, 600


class Backoff(NamedTuple):
    """The number of failures since the last success, and the time of the latest one."""

    failures: int = 0
    last_ns: int = 0

    def with_finished_pods(self, tally: PodTally) -> Backoff:
        """Return the backoff updated with the newly finished pods."""
        ends = sorted(map(get_finished_at_ns, tally.fresh_failed))
        if tally.fresh_succeeded:
            success = max(map(get_finished_at_ns, tally.fresh_succeeded))
            ends = [end for end in ends if end > success]
            return Backoff(len(ends), ends[-1]) if ends else Backoff()
        return Backoff(self.failures + len(ends), ends[-1]) if ends else self

    def get_remaining_seconds(self, now_ns: int) -> float:
        """Return the seconds until the next pod may be created."""
        if not self.failures:
            return 0
        delay = min(BACKOFF_SECONDS << min(self.failures - 1, 10), BACKOFF_LIMIT_SECONDS)
        return max(0.0, (self.last_ns + delay * SECOND - now_ns) / SECOND)


def get_remaining_seconds_for_index(pod: Obj | None, now_ns: int) -> float:
    """Return the seconds until an index may be retried, given its last failed pod."""
    if pod is None:
        return 0
    return Backoff(get_index_failure_count(pod) + 1, get_finished_at_ns(pod)).get_remaining_seconds(
        now_ns
    )


def get_finished_at_ns(pod: Obj) -> int:
    """Return when a pod's last container finished, falling back on its readiness or deletion."""
    sidecars = [
        item["name"]
        for item in pod["spec"].get("initContainers") or ()
        if item.get("restartPolicy") == "Always"
    ]
    statuses = [*get(pod, "status", "containerStatuses", default=NOTHING)]
    init_statuses = get(pod, "status", "initContainerStatuses", default=NOTHING)
    statuses += [status for status in init_statuses if status["name"] in sidecars]
    ends = [get(status, "state", "terminated", "finishedAt") for status in statuses]
    if ends and all(ends):
        return max(map(parse_timestamp, ends))
    ready = get_condition(pod, "Ready")
    if ready.get("status") == "False" and ready.get("lastTransitionTime"):
        return parse_timestamp(ready["lastTransitionTime"])
    metadata = pod["metadata"]
    if metadata.get("deletionTimestamp"):
        grace = metadata.get("deletionGracePeriodSeconds") or 0
        return parse_timestamp(metadata["deletionTimestamp"]) - grace * SECOND
    return parse_timestamp(metadata["creationTimestamp"])
