"""Diagnose a workload, covering pods that were never created and pods that do not run.

Pods with the same problem are reported once, using one of them as an example.
"""

from __future__ import annotations

from collections.abc import Callable

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.api.podstatus import PodSummary, is_true
from kubelab.tools.imported.rejections import get_replica_failure
from kubelab.tools.oncall import coverage
from kubelab.tools.oncall.answer import LIKELY, Answer, format_age, format_count
from kubelab.tools.oncall.rejected import diagnose_rejection
from kubelab.tools.oncall.running import build_ready_answer
from kubelab.tools.oncall.templates import get_desired_pod_count, get_owner_uid, list_workload_pods

KINDS = ("Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "ReplicationController", "Job")
TERMINAL_PHASES = ("Succeeded", "Failed")
# The maximum number of distinct problems to report.
MAX_PROBLEMS = 4


def diagnose_workload(
    cluster: ClusterLike,
    owner: Obj,
    of_pod: Callable[[Obj], Answer],
    twin: ClusterLike | None = None,
) -> Answer:
    """Diagnose a workload. `of_pod` diagnoses one pod, and dry runs are sent to `twin`."""
    about = f"{owner['kind'].lower()}/{namespace_of(owner)}/{name_of(owner)}"
    name, count = about.replace("/", " ", 1), get_desired_pod_count(owner)
    if owner["kind"] == "Job":
        done = _diagnose_finished_job(about, name, owner)
        if done is not None:
            return done
    pods = [
        pod
        for pod in list_workload_pods(cluster.moment(), owner)
        if get(pod, "status", "phase") not in TERMINAL_PHASES or owner["kind"] == "Job"
    ]
    reported = get(owner, "status", "readyReplicas") or get(owner, "status", "numberReady")
    if reported and not pods and coverage.get_import_facts(cluster) is not None:
        return coverage.build_no_answer(
            about, f"{name} reports ready pods, but none of them were read"
        )
    ready = [pod for pod in pods if is_true(pod.get("status"), "Ready")]
    there = [pod for pod in pods if not get(pod, "metadata", "deletionTimestamp")]
    if get(owner, "spec", "suspend"):
        return Answer(about, "Suspended", f"{name} is suspended, so it creates no pods.")
    if count == 0 and not there:
        return Answer(about, "ScaledToZero", f"{name} is scaled to zero.")
    headline = f"{name} has {len(ready)} of {format_count(count, 'pod')} ready."
    notes: tuple[str, ...] = (
        ("It is paused, so changes to its template are not rolled out.",)
        if get(owner, "spec", "paused")
        else ()
    )
    parts = _diagnose_pods(there, of_pod)
    missing = count - len(there)
    if missing <= 0 and owner["kind"] == "Deployment" and get_replica_failure(owner):
        # The old pods keep running while those of a rollout are rejected.
        missing = count - get(owner, "status", "updatedReplicas", default=0)
        if missing > 0:
            headline += " Its rollout is incomplete."
    ordered = (
        owner["kind"] == "StatefulSet"
        and get(owner, "spec", "podManagementPolicy", default="OrderedReady") == "OrderedReady"
    )
    if missing > 0 and not (ordered and parts):
        parts.insert(0, _diagnose_missing_pods(twin or cluster, about, owner, missing))
    elif missing > 0:
        notes += (
            f"{format_count(missing, 'more pod')} will be created in order, once these are ready.",
        )
    if not parts:
        return build_ready_answer(cluster, about, headline, there, notes)
    return Answer(about, "Degraded", headline, parts=tuple(parts[:MAX_PROBLEMS]), notes=notes)


def diagnose_cronjob(
    cluster: ClusterLike,
    cron: Obj,
    of_pod: Callable[[Obj], Answer],
    twin: ClusterLike | None = None,
) -> Answer:
    """Diagnose a CronJob by diagnosing its active Jobs."""
    about = f"cronjob/{namespace_of(cron)}/{name_of(cron)}"
    name = about.replace("/", " ", 1)
    if get(cron, "spec", "suspend"):
        return Answer(about, "Suspended", f"{name} is suspended, so it starts no Jobs.")
    active = [ref["name"] for ref in get(cron, "status", "active", default=())]
    jobs = [
        job for job in cluster.moment().list("Job", namespace_of(cron)) if name_of(job) in active
    ]
    parts = [diagnose_workload(cluster, job, of_pod, twin) for job in jobs[-MAX_PROBLEMS:]]
    late = tuple(part for part in parts if part.state != "Healthy")
    if late:
        headline = f"{name} has {format_count(len(jobs), 'unfinished Job')}."
        return Answer(about, "Degraded", headline, parts=late)
    last = get(cron, "status", "lastScheduleTime")
    ago = f" Its last Job was scheduled {format_age(last, cluster.world.now)} ago." if last else ""
    return Answer(about, "Healthy", f"{name} has no stuck Jobs.{ago}")


def _diagnose_pods(pods: list[Obj], of_pod: Callable[[Obj], Answer]) -> list[Answer]:
    """Diagnose one pod for each distinct problem, most common first."""
    groups: dict[tuple[str, str], list[Obj]] = {}
    for pod in pods:
        if not is_true(pod.get("status"), "Ready") and get(pod, "status", "phase") != "Succeeded":
            uid = get_owner_uid(pod)
            groups.setdefault((PodSummary(pod).word, uid), []).append(pod)
    parts = []
    for rows in sorted(groups.values(), key=len, reverse=True)[:MAX_PROBLEMS]:
        diagnosis = of_pod(rows[0])
        if rows[1:]:
            more = f"The same applies to {format_count(len(rows) - 1, 'more pod')}."
            # The notes after the first one apply only to this pod.
            diagnosis = diagnosis._replace(notes=(*diagnosis.notes[:1], more, *diagnosis.notes[1:]))
        parts.append(diagnosis)
    return parts


def _diagnose_missing_pods(cluster: ClusterLike, about: str, owner: Obj, missing: int) -> Answer:
    """Explain why a workload's missing pods were never created."""
    many = f"{format_count(missing, 'pod')} cannot be created"
    diagnosis = diagnose_rejection(cluster, owner, missing)
    if diagnosis is not None:
        return Answer(about, "FailedCreate", f"{many}:", (diagnosis.message,), diagnosis.remedies)
    if failure := get_replica_failure(owner):
        note = "This is the controller's last error. A dry run suggests that a retry may succeed."
        return Answer(about, "FailedCreate", f"{many}:", (failure,), sure=LIKELY, notes=(note,))
    headline = (
        f"{format_count(missing, 'pod')} {'has' if missing == 1 else 'have'} not been created yet."
    )
    advice = ("A dry run of the pod succeeds. Check that kube-controller-manager is running.",)
    return Answer(about, "NotCreated", headline, advice=advice)


def _diagnose_finished_job(about: str, name: str, job: Obj) -> Answer | None:
    for row in get(job, "status", "conditions", default=()):
        if row["status"] == "True" and row["type"] == "Complete":
            return Answer(about, "Complete", f"{name} completed successfully.")
        if row["status"] == "True" and row["type"] == "Failed":
            why = row.get("message") or row["reason"]
            headline = f"{name} has failed and will not start more pods: {why}."
            advice = (f"Check the logs: kubectl logs job/{name_of(job)} -n {namespace_of(job)}",)
            return Answer(about, str(row.get("reason")), headline, advice=advice)
    return None
