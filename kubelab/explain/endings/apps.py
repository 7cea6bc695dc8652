"""What has become of one app: the state that it has reached, or the evidence of its failure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kubelab.api.helpers.revisions import get_revision
from kubelab.api.objects import Obj, get, name_of, uid_of
from kubelab.explain.endings import releases, runs
from kubelab.explain.endings.comparison import App, Comparison
from kubelab.explain.endings.record import Fact
from kubelab.explain.endings.scaling import iter_missing_request
from kubelab.explain.health.inference import (
    count_restarts,
    count_wanted_pods,
    get_subject,
    is_ready,
)
from kubelab.explain.health.problems import Problem
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.readers.transitions import describe_memory_limit, get_container, list_images
from kubelab.explain.records.logs import read_errors
from kubelab.explain.records.settings import get_pod_component, is_static
from kubelab.explain.sentences import shorten_error
from kubelab.explain.wording.naming import name_containers
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.sim.records.reason_names import Reason

MAX_NAMED_NODES = 2


def find_result(old: App | None, new: App) -> Fact:
    """Return what an app that has reached its desired state has come to."""
    obj, kind, count = new.obj, new.obj["kind"], len(new.active)
    if get(obj, "spec", "suspend"):
        return Fact("suspended")
    if kind == "Job" and not count:
        return Fact("job complete", {"count": get(obj, "status", "succeeded", default=0)})
    if kind == "Pod":
        return Fact(_name_pod_result(old, new), {"node": get(obj, "spec", "nodeName")})
    if old is None:
        return Fact("running" if count else "no pods", {"count": _count_ready(new)})
    return _find_rollout(old, new) or _compare_sizes(old, new)


def _name_pod_result(old: App | None, new: App) -> str:
    if not new.active:
        return "pod complete"
    if not _count_ready(new):
        return "pod not ready"
    return "pod ready again" if old and old.active and not old.problem else "pod ready"


def has_only_new_mirror(old: Obj, new: Obj) -> bool:
    """Check whether a static pod has kept its containers, although its mirror pod is a new one."""
    before, after = (
        [one.get("containerID") for one in get(pod, "status", "containerStatuses") or ()]
        for pod in (old, new)
    )
    return is_static(new) and uid_of(old) != uid_of(new) and any(after) and before == after


def _count_ready(app: App) -> int:
    return sum(map(is_ready, app.active))


def _find_rollout(old: App, new: App) -> Fact | None:
    count, serving = len(new.active), list(filter(is_ready, old.active))
    updated = _count_updated(new.obj) if find_update_rule(old, new) else count
    if not (updated and _has_new_template(old, new) and _subtract(new.active, serving)):
        return None
    earlier = [list_images(one) for one in _subtract(old.active, new.active) or [old.obj]]
    images = [one for one in list_images(new.obj) if any(one not in row for row in earlier)]
    name = "new image" if images else "new template"
    values = {"images": images, "count": count, "updated": updated}
    return Fact(name if updated == count else f"partly {name}", values)


def _compare_sizes(old: App, new: App) -> Fact:
    count, wanted = len(new.active), count_wanted_pods(old.obj)
    if count_wanted_pods(new.obj) != wanted:
        return Fact("resized", {"count": count, "earlier": wanted})
    if old.problem and old.problem.reason != Reason.ROLLOUT:
        return Fact("recovered", {"count": _count_ready(new)})
    if new.obj["kind"] == "DaemonSet" and _list_nodes(old.active) != _list_nodes(new.active):
        return Fact("moved", {"nodes": _list_nodes(new.active)})
    return Fact("healed", {"count": count})


def find_resize(old: App, new: App) -> tuple[Fact, ...]:
    """Return the new size of an app that has reached it, whatever else it waits for."""
    wanted = count_wanted_pods(new.obj)
    has_arrived = len(new.active) == wanted and all(map(is_ready, new.active))
    is_resized = has_arrived and wanted != count_wanted_pods(old.obj)
    return (_compare_sizes(old, new),) if is_resized else ()


def find_update_rule(old: App, new: App) -> Fact | None:
    """Return the rule that keeps a changed template from some of an app's pods, if one does."""
    if not _has_new_template(old, new) or _count_updated(new.obj) >= len(new.active):
        return None
    strategy = get(new.obj, "spec", "updateStrategy")
    if get(strategy, "type") == "OnDelete":
        return Fact("OnDelete")
    if partition := get(strategy, "rollingUpdate", "partition"):
        return Fact("partition", {"partition": partition})
    return Fact("paused") if get(new.obj, "spec", "paused") else None


def find_turnover(story: Comparison, old: App, new: App) -> Fact | None:
    """Return what became of an app's pods, since an app that heals itself ends as it began."""
    if _has_new_template(old, new) or new.obj["kind"] in ("Job", "CronJob"):
        return find_update_rule(old, new)
    lost, gained = _subtract(old.active, new.active), _subtract(new.active, old.active)
    if lost and gained and new.obj["kind"] != "Pod":
        existing = filter(None, (story.before.find(get_subject(pod)) for pod in gained))
        if adopted := set(map(uid_of, existing)) & set(map(uid_of, gained)):
            return Fact("adopted", {"lost": len(lost), "count": len(adopted)})
        is_same = sorted(map(name_of, lost)) == sorted(map(name_of, gained))
        counts = {"lost": len(lost), "gained": len(gained)}
        places = {"old_place": _locate(lost), "new_place": _locate(gained)}
        return Fact("namesakes" if is_same else "replaced", {**counts, **places})
    earlier = {uid_of(pod): pod for pod in old.active}
    restarted = [
        name_of(pod)
        for pod in new.active
        if count_restarts(pod) > count_restarts(earlier.get(uid_of(pod), pod))
    ]
    return Fact("restarts", {"pods": restarted}) if restarted else None


def find_restart(milestones: Sequence[Milestone]) -> tuple[Fact, ...]:
    """Return a restart and its cause, if some milestones are about one pod that had one."""
    latest = {one.kind: one for one in milestones}
    restart = latest.get(MilestoneKind.RESTARTED)
    if restart is None or any(one.subject != restart.subject for one in milestones):
        return ()
    cause = latest.get(MilestoneKind.KILLED) or latest.get(MilestoneKind.EXITED)
    if restart.values.get("is_unreported"):
        cause = restart
    causes = [Fact("cause", {"reason": cause})] if cause else []
    containers = name_containers([one.container for one in milestones if one.kind is restart.kind])
    values = {"pod": restart.name, "containers": containers}
    return Fact("restarted", values), *causes, Fact("same pod")


def list_failure_facts(story: Comparison, problem: Problem) -> tuple[Fact, ...]:
    """Return a problem as a fact, with the best evidence of what lies behind its root cause."""
    if problem.reason == Reason.NODE_LOST:
        # The pod may be running although its status says otherwise.
        troubles = (one for one in story.list_troubles() if one.subject == problem.subject)
        problem = next(troubles, problem)
    if not problem.cause and (facts := tuple(iter_missing_request(story, problem.subject))):
        return facts
    fact = Fact("problem", {"problem": problem})
    evidence = next(_iter_evidence(story, problem.root), None)
    # A CronJob has the problem of its latest Job.
    is_job = problem.subject.kind == "Job"
    app = story.now.apps.get(story.get_owner(problem.subject) if is_job else problem.subject)
    return fact, *filter(None, [evidence]), *(list_background(story, app) if app else ())


def list_background(story: Comparison, app: App) -> list[Fact]:
    """Return what an app's release, settings or earlier runs add to its result or its problem."""
    if app.subject.kind == "CronJob":
        return (
            []
            if story.keeps_old_trouble(app.subject)
            else list(runs.Runs(story, app).iter_details())
        )
    if app.subject.kind == "Job":
        return [*runs.iter_disruptions(story, app), *runs.list_attempt_facts(app.obj)]
    return [*_iter_evictions(story, app), *releases.list_release_facts(story, app)]


def _iter_evictions(story: Comparison, app: App) -> Iterator[Fact]:
    """Yield the evictions that leave a healthy app short of pods until the new ones are Ready."""
    old = story.before.apps.get(app.subject)
    if old is None or old.problem or not app.problem or app.subject.kind == "Pod":
        return
    if not (app.problem.is_passing or app.problem.root.reason == Reason.PROBE_FAILS):
        return
    evicted = {one.subject for one in story.milestones if one.kind is MilestoneKind.USER_EVICTED}
    if count := sum(get_subject(pod) in evicted for pod in old.active):
        yield Fact("evicted", {"count": count})


def _iter_evidence(story: Comparison, root: Problem) -> Iterator[Fact]:
    obj = story.now.find(root.subject)
    if obj and obj["kind"] == "Pod":
        yield from _iter_pod_evidence(story, root, obj)
    if root.is_inferred:
        yield Fact("suspected" if root.setting else "inferred")


def _iter_pod_evidence(story: Comparison, root: Problem, pod: Obj) -> Iterator[Fact]:
    container = get_container(pod, str(root.values.get("container")))
    if root.values.get("exit_reason") == "OOMKilled":
        yield Fact("cause", {"reason": describe_memory_limit(container)})
    # The log would name the setting that the learner has to find.
    is_hidden = get_pod_component(pod) in story.now.problems.settings.hidden_failures
    if container and root.root_cause.reason == Reason.CRASH_BACK_OFF and not is_hidden:
        for line in read_errors(story.cluster, pod, container):
            yield Fact("log", {"line": shorten_error(line)})


def _has_new_template(old: App, new: App) -> bool:
    """Check for a template that has changed, or that had yet to reach the pods."""
    is_changed = bool(get(old.obj, "spec", "template") != get(new.obj, "spec", "template"))
    if get_revision(new.obj) == 1:
        # The first template replaces no other, however late its pods come.
        return is_changed
    has_caught_up = _count_updated(old.obj) < min(len(old.active), _count_updated(new.obj))
    return is_changed or has_caught_up or bool(old.problem and old.problem.reason == Reason.ROLLOUT)


def _count_updated(obj: Obj) -> int:
    field = "updatedNumberScheduled" if obj["kind"] == "DaemonSet" else "updatedReplicas"
    return int(get(obj, "status", field, default=0))


def _subtract(pods: list[Obj], others: list[Obj]) -> list[Obj]:
    uids = set(map(uid_of, others))
    return [pod for pod in pods if uid_of(pod) not in uids]


def _list_nodes(pods: list[Obj]) -> list[str]:
    nodes = {get(pod, "spec", "nodeName", default="") for pod in pods}
    return sorted(nodes, key=get_natural_sort_key)


def _locate(pods: list[Obj]) -> Fact | None:
    nodes = _list_nodes(pods)
    is_short = len(nodes) <= MAX_NAMED_NODES and all(nodes)
    return Fact("on nodes", {"nodes": nodes}) if is_short else None
