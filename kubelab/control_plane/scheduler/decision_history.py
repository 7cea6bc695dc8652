"""Keep the most recent scheduling decisions of every pod, within a memory limit.

Each pod keeps its last few decisions. When their total size grows too large, the oldest records are
trimmed to the best and the first rejected nodes. When there are too many records, the oldest are
dropped. A real scheduler discards each decision at the end of its cycle.
"""

from __future__ import annotations

from collections.abc import Callable

from kubelab.control_plane.scheduler.decision import Decision

MAX_DECISIONS_PER_POD = 4
# The limits on the total size of untrimmed records and on the number of records.
MAX_TOTAL_SIZE = 200_000
MAX_RECORDS = 50_000


class DecisionHistory:
    """Decisions by pod, oldest first."""

    def __init__(self) -> None:
        self.by_pod: dict[str, tuple[Decision, ...]] = {}
        # The untrimmed records by sequence number, oldest first, as (pod, time, size, trimmed
        # record). A dict is used because it is cheap to copy when the world is forked.
        self.full: dict[int, tuple[str, int, int, Decision]] = {}
        # A name can be reused. This has the UID of its latest pod, and that pod's first decision.
        self.latest_pods: dict[str, tuple[str, int]] = {}
        self.added = 0
        self.size = 0

    def add(self, decision: Decision, brief: Decision | None = None, uid: str = "") -> None:
        """Store a decision. `brief` is its trimmed form, if the caller has already computed it."""
        key, size = decision.pod, decision.size
        decisions = self.by_pod.pop(key, ())
        self.by_pod[key] = (*decisions[1 - MAX_DECISIONS_PER_POD :], decision)
        if not decisions or self.latest_pods[key][0] != uid:
            self.latest_pods[key] = uid, decision.ns
        self.added += 1
        self.full[self.added] = (key, decision.ns, size, brief or decision.trim())
        self.size += size
        while self.size > MAX_TOTAL_SIZE and len(self.full) > 1:
            self._trim_record(*self._pop_oldest())
        while len(self.by_pod) > MAX_RECORDS:
            oldest = next(iter(self.by_pod))
            del self.by_pod[oldest], self.latest_pods[oldest]
        while len(self.full) > MAX_RECORDS:
            self.size -= self._pop_oldest()[2]

    def list_for_pod(self, key: str, uid: str | None) -> list[Decision]:
        """Return the decisions about one pod. Without a UID, it is the latest pod of its name."""
        latest_uid, since_ns = self.latest_pods.get(key, (None, 0))
        if uid not in (None, latest_uid):
            return []
        return [decision for decision in self.by_pod.get(key, ()) if decision.ns >= since_ns]

    def mark_failed(self, key: str, message: str) -> None:
        """Mark a pod's latest decision as failed, because its binding did not complete."""
        decisions = self.by_pod.get(key)
        if decisions:
            self.by_pod[key] = (*decisions[:-1], decisions[-1]._replace(node=None, message=message))

    def discard_deleted(self, ns: int, exists: Callable[[str], bool]) -> None:
        """Drop the deleted pods whose last decision was made before a time."""
        self.by_pod = {
            key: rows for key, rows in self.by_pod.items() if rows[-1].ns >= ns or exists(key)
        }
        self.latest_pods = {key: self.latest_pods[key] for key in self.by_pod}
        self.full = {number: row for number, row in self.full.items() if row[0] in self.by_pod}
        self.size = sum(size for _, _, size, _ in self.full.values())

    def _pop_oldest(self) -> tuple[str, int, int, Decision]:
        return self.full.pop(next(iter(self.full)))

    def _trim_record(self, key: str, ns: int, size: int, brief: Decision) -> None:
        self.size -= size
        if key in self.by_pod:
            self.by_pod[key] = tuple(
                [
                    decision_record
                    if decision_record.ns != ns
                    else brief
                    if (decision_record.node, decision_record.message)
                    == (brief.node, brief.message)
                    else brief._replace(node=decision_record.node, message=decision_record.message)
                    for decision_record in self.by_pod[key]
                ]
            )
