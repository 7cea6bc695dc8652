"""Diagnose a workload, covering pods that were never created and pods that do not run.

Pods with the same problem are reported once, using one of them as an example.
"""

from __future__ import annotations

from functools import partial

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.podstatus import PodSummary, is_true
from kubelab.api.objects import Obj, freeze, get, name_of, namespace_of
from kubelab.explain.checkup.trials import Verdict, try_change
from kubelab.explain.health import inference
from kubelab.explain.health.clues import list_clues, list_outdated
from kubelab.explain.health.doubts import iter_workload_doubts
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.problems import Problem
from kubelab.sim.records.reason_names import Reason
from kubelab.tools.oncall import coverage
from kubelab.tools.oncall.answer import LIKELY, Answer, format_age, format_count
from kubelab.tools.oncall.case import Case, format_about, format_name
from kubelab.tools.oncall.rejected import diagnose_rejection
from kubelab.tools.oncall.remedies import Remedy
from kubelab.tools.oncall.running import check_ready_pods
from kubelab.tools.oncall.steps import PatchStep, carry_out
from kubelab.tools.oncall.templates import get_desired_pod_count, get_owner_uid, list_workload_pods

KINDS = ("Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "ReplicationController", "Job")
# The maximum number of distinct problems to report.
MAX_PROBLEMS = 4
# How long a rollout on a copy may take to get one more new pod ready.
ROLLOUT_SECONDS = 90


def diagnose_workload(case: Case, owner: Obj) -> Answer:
    """Diagnose a workload."""
    about, name, count = format_about(owner), format_name(owner), get_desired_pod_count(owner)
    status, problem = owner.get("status"), case.problems.find_for(owner)
    owned = list_workload_pods(case.stored.moment, owner)
    failed = [pod for pod in owned if get(pod, "status", "phase") == "Failed"]
    if is_true(status, "Complete"):
        return Answer(about, "Complete", f"{name} completed successfully.")
    if problem and problem.reason == Reason.JOB_FAILED:
        reason = next(
            row["reason"] for row in owner["status"]["conditions"] if row["type"] == "Failed"
        )
        return Answer(about, reason, f"{problem.text}.", parts=case.follow(*failed[-1:]))
    pods = list(filter(inference.is_active, owned))
    if (get(status, "readyReplicas") or get(status, "numberReady")) and case.facts and not pods:
        return coverage.build_no_answer(
            about, f"{name} reports ready pods, but none of them were read"
        )
    if get(owner, "spec", "suspend"):
        return Answer(about, "Suspended", f"{name} is suspended, so it creates no pods.")
    doubts = tuple(iter_workload_doubts(case.problems, owner))
    if count == 0 and not pods and not problem:
        if owner["kind"] == "DaemonSet":
            headline = f"{name} has no pods, because no node is eligible."
            return Answer(about, "ScaledToZero", headline, doubts)
        return Answer(about, "ScaledToZero", f"{name} is scaled to zero.")
    ready = sum(map(inference.is_ready, pods))
    headline = f"{name} has {ready} of {format_count(count, 'pod')} ready."
    if awaited := inference.list_awaited_pods(owner, owned):
        outcome, left = inference.find_job_outcome(owner), format_count(len(awaited), "pod")
        headline = f"{name} has the condition {outcome}, and waits for {left} to terminate."
    is_rolling = owner["kind"] != "Job" and inference.is_rolling_out(owner)
    headline += " Its rollout is incomplete." * is_rolling
    parts = _diagnose_pods(case, pods + failed * (owner["kind"] == "Job"))
    missing = max(
        count - (get(status, "updatedReplicas", default=0) if is_rolling else len(pods)), 0
    )
    reasons: tuple[str, ...] = ()
    # The pods of a Deployment whose ReplicaSets were not read are known only by their names.
    if problem and (missing or parts or is_rolling or problem.reason == Reason.UNOBSERVED):
        reasons, more = _explain_controller(case, owner, problem, missing, failed)
        # A pod that is merely starting adds nothing to a known cause.
        parts = more + tuple(one for one in parts if not (more and one.state == "Starting"))
    notes = ("It is paused, so changes to its template are not rolled out.",)
    answer = Answer(about, "Healthy", headline, notes=notes if get(owner, "spec", "paused") else ())
    if not parts and not reasons:
        return check_ready_pods(case, answer._replace(reasons=doubts), pods)
    answer = answer._replace(state="Degraded", reasons=reasons, parts=parts[:MAX_PROBLEMS])
    if is_rolling and any(part.state in ("Unschedulable", "FailedCreate") for part in parts):
        return _try_removing_an_old_pod(case, owner, answer)
    return answer


def _explain_controller(
    case: Case, owner: Obj, problem: Problem, missing: int, failed: list[Obj]
) -> tuple[tuple[str, ...], tuple[Answer, ...]]:
    """Say what a workload's controller waits for, as reasons and as parts of the answer."""
    about, many = format_about(owner), f"{format_count(missing, 'pod')} cannot be created:"
    if missing and not case.problems.find_outage():
        if rejection := diagnose_rejection(case.twin, owner, missing):
            clues = (
                list_clues(case.problems, problem.root)
                if problem.root.reason == Reason.REFUSED
                else []
            )
            # An imported cluster has no record of the controller's own request.
            if rejection.origin and not (clues or case.cluster.history.hides_causes):
                clues = [rejection.origin]
            return (), (
                Answer(
                    about, "FailedCreate", many, (rejection.message, *clues), rejection.remedies
                ),
            )
    pod = next((one for one in problem.chain if one.subject.kind == "Pod"), None)
    if pod is None or not (obj := case.find(*pod.subject)):
        cause = problem.cause or problem
        if cause.root.reason != Reason.REFUSED:
            return (), (case.explain(about, "NotCreated", cause),)
        note = "This is the controller's last error. A dry run of the pod alone succeeds."
        answer = case.explain(about, "FailedCreate", cause.root)
        return (), (answer._replace(sure=LIKELY, notes=(note,)),)
    reasons = [one.text for one in problem.chain[1 : problem.chain.index(pod)] if one.hold]
    if obj in failed and (node := get(owner, "spec", "template", "spec", "nodeName")):
        reasons.append(
            f"{format_count(len(failed), 'pod')} failed on {node}, where nodeName puts each new "
            "pod without asking the scheduler whether it fits"
        )
    reasons += list_outdated(case.stored, obj)
    # The active pods have been diagnosed, each with an example.
    return tuple(reasons), () if inference.is_active(obj) else case.follow(obj)


def _try_removing_an_old_pod(case: Case, owner: Obj, answer: Answer) -> Answer:
    """Test on a copy whether a Deployment's old pods are what keeps its new ones out."""
    if get(owner, "spec", "strategy", "type") != "RollingUpdate" or case.problems.find_outage():
        return answer
    space, name = namespace_of(owner), name_of(owner)
    patch = freeze({"spec": {"strategy": {"rollingUpdate": {"maxUnavailable": 1}}}})
    step, nodes = PatchStep("Deployment", space, name, patch), len(case.stored.list_kind("Node"))

    def is_complete(c: ClusterLike) -> bool:
        status = c.moment().get("Deployment", name, space)["status"]
        counts = {status.get(key) for key in ("replicas", "updatedReplicas", "availableReplicas")}
        return counts == {owner["spec"]["replicas"]}

    def rolls_out(fork: ClusterLike) -> bool:
        # With a new node, an autoscaler has made the room.
        return (
            fork.run_until(is_complete, ROLLOUT_SECONDS)
            and len(fork.moment().list("Node")) == nodes
        )

    if try_change(case.cluster, partial(carry_out, [step]), rolls_out).verdict is not Verdict.FIX:
        return answer
    reason = "its own old pods are in the way of the new ones, and are kept until those are ready"
    words = "set maxUnavailable to 1, so that an old pod goes first (as with strategy Recreate)"
    remedy = Remedy(words, f"deployment/{name}", patch, step.command, (), 1, (step,))
    return answer._replace(reasons=(reason,), remedies=(remedy,))


def diagnose_cronjob(case: Case, cron: Obj) -> Answer:
    """Diagnose a CronJob by diagnosing its active Jobs and its latest one."""
    about, name = format_about(cron), format_name(cron)
    if get(cron, "spec", "suspend"):
        return Answer(about, "Suspended", f"{name} is suspended, so it starts no Jobs.")
    active = [ref["name"] for ref in get(cron, "status", "active", default=())]
    owned = case.stored.list_owned(cron)
    jobs = [job for job in owned if name_of(job) in active or job is owned[-1]]
    parts = tuple(one for one in case.follow_unhealthy(*jobs[-2:]) if one.state != "Complete")
    holds = case.describe_holds(cron)
    if parts:
        headline = f"{name} has {format_count(len(parts), 'Job')} with a problem."
        return Answer(about, "Degraded", headline, holds, parts=parts)
    if any(hold.reason == Reason.FORBID for hold in case.problems.holds.get(get_subject(cron), ())):
        headline = f"{name} misses its schedule, because an earlier Job is still running."
        return Answer(about, "Degraded", headline, holds)
    last = get(cron, "status", "lastScheduleTime")
    ago = f"Its last Job was scheduled {format_age(last, case.stored.now_ns)} ago."
    headline = f"{name} has no failing Jobs. {ago if last else 'It has not started any yet.'}"
    return Answer(about, "Healthy", headline, holds, sure=LIKELY)


def _diagnose_pods(case: Case, pods: list[Obj]) -> tuple[Answer, ...]:
    """Diagnose one pod for each distinct problem, most common first."""
    groups: dict[tuple[str, str, str], list[Obj]] = {}
    for pod in pods:
        if problem := case.problems.find_for(pod):
            # The fault of one node does not explain the pods of another.
            cause = problem.root.text if problem.root.names else problem.root.reason
            key = PodSummary(pod).word, get_owner_uid(pod), cause
            groups.setdefault(key, []).append(pod)
    parts = []
    for rows in sorted(groups.values(), key=len, reverse=True)[:MAX_PROBLEMS]:
        for answer in case.follow(rows[0]):
            more = [f"The same applies to {format_count(len(rows) - 1, 'more pod')}."] * bool(
                rows[1:]
            )
            # The notes after the first one apply only to this pod.
            parts.append(answer._replace(notes=(*answer.notes[:1], *more, *answer.notes[1:])))
    return tuple(parts)
