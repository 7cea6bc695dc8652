"""Detect the workloads whose pods are evicted one after another.

Each replacement becomes Ready, so most of the time no status shows anything.
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.objects import Obj, get, labels_of, uid_of
from kubelab.explain.checkup.record import Concern, Harm, build_concern, find_app
from kubelab.explain.health.inference import count_wanted_pods, get_subject, is_active
from kubelab.explain.health.problems import Problems
from kubelab.explain.index import index_of
from kubelab.explain.records.holds import name_subject
from kubelab.sim.kernel import SECOND, Event, parse_timestamp
from kubelab.sim.records.reason_names import Reason

OWNERS = ("ReplicaSet", "ReplicationController", "StatefulSet", "DaemonSet")
# The evictions have ended once a pod has lived twice as long as the last one, and this much longer.
MARGIN_NS = 20 * SECOND
MAX_READ = 50


def _get_owner_uid(event: Event) -> str:
    return str(event.detail.get("owner_uid", "")) if "evicts" in event.detail else ""


def iter_repeated_evictions(problems: Problems) -> Iterator[Concern]:
    """Yield each workload that has lost a pod, and then its replacement, to a kubelet."""
    stored, index = problems.stored, index_of(problems.cluster, "evictions", _get_owner_uid)
    for owner in (one for kind in OWNERS if index.ids for one in stored.list_kind(kind)):
        if uid_of(owner) not in index.ids or not count_wanted_pods(owner):
            continue
        evictions = index.list_latest(uid_of(owner), problems.event, MAX_READ)
        if evictions and _will_recur(problems, owner, evictions):
            subject = find_app(stored, get_subject(owner))
            message = str(evictions[0].detail["evicts"]).partition(". ")[0].rstrip(".")
            text = f"the kubelet keeps evicting the pods of {name_subject(subject)}: {message}"
            yield build_concern(problems, Harm.DOWN, subject, Reason.FAILED, text)


def _will_recur(problems: Problems, owner: Obj, evictions: list[Event]) -> bool:
    """Check that the latest evicted pod was itself a replacement, and that nothing has changed."""
    last, *earlier = evictions
    created_ns = parse_timestamp(last.detail["created"])
    # One shortage can cost a workload several pods, whose replacements then run elsewhere.
    if not any(one.ns <= created_ns + SECOND for one in earlier):
        return False
    if problems.stored.now_ns - last.ns > 2 * (last.ns - created_ns) + MARGIN_NS:
        return False
    pods = list(filter(is_active, problems.stored.list_owned(owner)))
    revisions = [labels_of(one).get("controller-revision-hash", "") for one in pods]
    # A replacement that cannot be placed has a problem of its own.
    is_waiting = any(not get(one, "spec", "nodeName") for one in pods)
    return not pods or (last.detail["revision_hash"] in revisions and not is_waiting)
