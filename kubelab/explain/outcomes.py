"""Say what has become of an app, which is a workload or a pod without one, during a story."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.objects import Obj, controller_of, get, name_of, uid_of
from kubelab.explain import inference
from kubelab.explain.holds import name_subject
from kubelab.explain.inference import get_subject, is_active
from kubelab.explain.problems import WORKLOADS, Problem, Problems
from kubelab.explain.summary import explain
from kubelab.explain.transitions import list_container_statuses, list_images
from kubelab.sim.plurals import format_count, join_names
from kubelab.sim.reasons import Subject

OWNERS = (*WORKLOADS, "CronJob")
# The links of a chain that add nothing between the symptom and the root cause.
OBVIOUS = ("node lost", "NotReady", "degraded", "rollout", "no endpoints", "no class", "undecided")


class App(NamedTuple):
    """An app at one moment. `pods` holds all of its pods, including those that have ended."""

    obj: Obj
    pods: list[Obj]
    problem: Problem | None

    @property
    def active(self) -> list[Obj]:
        return list(filter(is_active, self.pods))

    @property
    def state(self) -> object:
        """What differs between two moments if the app has changed."""
        kept = [pod for pod in self.pods if not inference.is_deleted(pod)]
        pods = [(uid_of(pod), get(pod, "status", "phase"), _count_restarts(pod)) for pod in kept]
        reason = self.problem and self.problem.root.reason
        return uid_of(self.obj), get(self.obj, "spec", "suspend"), sorted(pods), reason


def read_apps(problems: Problems) -> dict[Subject, App]:
    stored = problems.stored
    return {
        get_subject(obj): App(obj, stored.list_pods(obj), problems.find_for(obj))
        for kind in ((*OWNERS, "Pod") if problems.has_api else ())
        for obj in stored.list_kind(kind)
        if get(controller_of(obj), "kind") not in OWNERS
    }


def name_app(subject: Subject) -> str:
    name = subject.key.rpartition("/")[2]
    is_plain = subject.kind in ("Deployment", "StatefulSet", "DaemonSet")
    return name if is_plain else name_subject(Subject(subject.kind, name))


def describe_success(old: App | None, new: App) -> str:
    """Say in a clause what an app that has reached its desired state has come to."""
    obj, kind, name = new.obj, new.obj["kind"], name_app(get_subject(new.obj))
    count = len(new.active)
    pods = format_count(count, "pod")
    if kind == "CronJob":
        done = sum(get(pod, "status", "phase") == "Succeeded" for pod in new.pods)
        return f"{name} has {format_count(done, 'completed pod')} so far"
    if get(obj, "spec", "suspend"):
        return f"{name} is suspended"
    if kind == "Job" and not count:
        succeeded = get(obj, "status", "succeeded", default=0)
        return f"{name} is complete with {format_count(succeeded, 'successful pod')}"
    if kind == "Pod":
        state = "is Ready" if count else "has completed"
        again = " again" if old and count and old.active and not old.problem else ""
        return f"{name} {state}{again} on {get(obj, 'spec', 'nodeName')}"
    if old is None:
        return f"{name} is running with {format_count(count, 'Ready pod')}"
    wanted = inference.count_wanted_pods(old.obj)
    is_replaced = count and not set(map(uid_of, old.active)) >= set(map(uid_of, new.active))
    updated = _count_updated(obj) if explain_old_pods(old, new) else count
    if is_replaced and updated and _has_new_template(old, new):
        pods = pods if updated == count else f"{updated} of {pods}"
        images = [one for one in list_images(obj) if one not in list_images(old.obj)]
        return f"{name} now runs {join_names(images, empty='the new template')} in {pods}"
    if inference.count_wanted_pods(obj) != wanted:
        return f"{name} now has {pods} instead of {wanted}"
    if old.problem and old.problem.reason != "rollout":
        return f"{name} now has {format_count(count, 'Ready pod')}"
    if kind == "DaemonSet" and _list_nodes(old.active) != _list_nodes(new.active):
        return f"{name} now runs on {join_names(_list_nodes(new.active))}"
    return f"{name} is back to {pods}"


def explain_old_pods(old: App, new: App) -> str:
    """Name the rule that keeps a changed template from some of an app's pods, if one does."""
    if not _has_new_template(old, new) or _count_updated(new.obj) >= len(new.active):
        return ""
    strategy = get(new.obj, "spec", "updateStrategy")
    if get(strategy, "type") == "OnDelete":
        return "the OnDelete strategy gives a pod the new template only when you delete it"
    if partition := get(strategy, "rollingUpdate", "partition"):
        return f"the partition keeps the old template in pods with an ordinal below {partition}"
    return "a paused Deployment replaces no pods" if get(new.obj, "spec", "paused") else ""


def describe_turnover(old: App, new: App) -> str:
    """Say what became of an app's pods, since an app that heals itself ends as it began."""
    if _has_new_template(old, new) or new.obj["kind"] in ("Job", "CronJob"):
        return explain_old_pods(old, new)
    before, after = ({uid_of(pod): pod for pod in app.active} for app in (old, new))
    lost = [pod for uid, pod in before.items() if uid not in after]
    gained = [pod for uid, pod in after.items() if uid not in before]
    spec = new.obj["spec"]
    if lost and not gained and spec.get("volumeClaimTemplates"):
        is_kept = get(spec, "persistentVolumeClaimRetentionPolicy", "whenScaled") != "Delete"
        return "The claims of the removed pods are kept, with their data" if is_kept else ""
    if lost and gained and new.obj["kind"] != "Pod":
        text = f"It lost {_locate(lost, 'pod')} and got {_locate(gained, 'new pod')}"
        is_same = sorted(map(name_of, lost)) == sorted(map(name_of, gained))
        return f"{text} with the same name{'s' * (len(lost) > 1)}" if is_same else text
    restarted = [
        name_of(pod)
        for uid, pod in after.items()
        if _count_restarts(pod) > _count_restarts(before.get(uid, pod))
    ]
    return f"A container restarted in pod {join_names(restarted)}" if restarted else ""


def describe_failure(problem: Problem) -> list[str]:
    """Say in a clause what is stuck and why, followed by the links between the two."""
    name, values = name_app(problem.subject), problem.values
    if problem.root.reason == "paused":
        return [problem.root.text]
    if problem.reason == "rollout":
        title = explain(problem, f"the rollout of {name} is stuck")
    elif problem.reason == "degraded":
        wanted = format_count(int(str(values["wanted"])), "pod")
        title = explain(problem, f"{name} is stuck with {values['ready']} of {wanted} Ready")
    elif problem.reason == "job failed" and problem.cause:
        return [explain(problem, f"{name} has failed"), str(values["message"])]
    else:
        title = explain(problem)
    return [title, *(one.text for one in problem.chain[1:-1] if one.reason not in OBVIOUS)]


def _has_new_template(old: App, new: App) -> bool:
    return bool(get(old.obj, "spec", "template") != get(new.obj, "spec", "template"))


def _count_updated(obj: Obj) -> int:
    field = "updatedNumberScheduled" if obj["kind"] == "DaemonSet" else "updatedReplicas"
    return int(get(obj, "status", field, default=0))


def _count_restarts(pod: Obj) -> int:
    return sum(status.get("restartCount", 0) for status in list_container_statuses(pod))


def _list_nodes(pods: list[Obj]) -> list[str]:
    nodes = {str(get(pod, "spec", "nodeName")) for pod in pods}
    return sorted(nodes, key=lambda name: (len(name), name))


def _locate(pods: list[Obj], noun: str) -> str:
    nodes = _list_nodes(pods)
    is_short = len(nodes) <= 2 and all(get(pod, "spec", "nodeName") for pod in pods)
    return format_count(len(pods), noun) + (f" on {join_names(nodes)}" if is_short else "")
