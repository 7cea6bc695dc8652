"""What an action has caused among the stored objects: what is new, gone, broken or repaired."""

from __future__ import annotations

from collections.abc import Iterator
from typing import cast

from kubelab.api.helpers.podstatus import is_true
from kubelab.api.objects import Obj, get, uid_of
from kubelab.explain.endings import apps
from kubelab.explain.endings.comparison import OWNERS, App, Comparison, is_system
from kubelab.explain.endings.record import Effect, EffectKind, Fact, Rank
from kubelab.explain.endings.releases import is_rolled_back
from kubelab.explain.endings.runs import Runs
from kubelab.explain.health.inference import get_subject, is_active, is_ready
from kubelab.explain.health.problems import IN_PROGRAM, Problem
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.records.holds import describe_survival, find_subject, list_hold_changes
from kubelab.explain.records.settings import get_pod_component, is_static
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

FAILED_HOOKS = (DecisionReason.SIGNAL_AFTER_FAILED_HOOK, DecisionReason.SIGNAL_DURING_HOOK)


def list_effects(story: Comparison) -> list[Effect]:
    """Return the effects on objects. Within a rank, the more important ones come first."""
    # While the API server is stopped, its mirror pod stays Ready.
    stopped = story.now.problems.outages.stopped
    running = [app for app in story.changed if get_pod_component(app.obj) not in stopped]
    if story.now.problems.find_outage():
        # No mirror pod can be updated, so its status says nothing about a restarted container.
        running = [app for app in running if not is_static(app.obj)]
    running = [app for app in running if not _is_false_recovery(story, app)]
    arrivals = [_build_arrival(story, app) for app in running if not app.problem]
    effects = [*_iter_removals(story), *_iter_brief_jobs(story), *arrivals]
    effects += _iter_late_runs(story)
    # Workloads matter more than single pods, except for a pod that has just left one.
    effects.sort(key=lambda one: story.get_owner(one.subject).kind == "Pod")
    effects += _list_failures(story, effects)
    return effects + list(_iter_other_objects(story, {one.subject for one in effects}))


def _is_false_recovery(story: Comparison, app: App) -> bool:
    """Check whether only an app's stored status has recovered. A task does not say why."""
    problems = story.now.problems
    if not (problems.hides_causes and story.find_earlier_problem(app.subject)):
        return False
    return any(is_ready(pod) and problems.outages.is_down(pod) for pod in app.active)


def _rank_app(story: Comparison, subject: Subject, *, is_repaired: bool = False) -> Rank:
    if story.keeps_old_trouble(subject) and not is_repaired:
        return Rank.ASIDE
    return Rank.SYSTEM_APP if is_system(subject) else Rank.APP


def _add_delay(story: Comparison, fact: Fact, delay_ns: int) -> Fact:
    if delay_ns < SECOND // 2:
        return fact
    return Fact(fact.name, {**fact.values, "ns": delay_ns, "is_power_cut": story.is_power_cut})


def _build_arrival(story: Comparison, app: App) -> Effect:
    subject, old = app.subject, story.before.apps.get(app.subject)
    is_repaired = story.find_earlier_problem(subject) is not None
    kind = EffectKind.CHANGED if old else EffectKind.NEW
    return Effect(
        EffectKind.REPAIRED if is_repaired else kind,
        subject,
        _rank_app(story, subject, is_repaired=is_repaired),
        (*_list_arrival_facts(story, old, app), *apps.list_background(story, app)),
        fields=story.list_fields(subject),
    )


def _list_arrival_facts(story: Comparison, old: App | None, app: App) -> tuple[Fact, ...]:
    if app.subject.kind == "CronJob":
        return (Runs(story, app).find_result(),)
    if (owner := story.before.get_owner(app.subject)) != app.subject and app.obj["kind"] == "Pod":
        return (Fact("released", {"owner": owner.key.rpartition("/")[2]}),)
    if old and apps.has_only_new_mirror(old.obj, app.obj):
        return Fact("mirror renewed"), Fact("only a mirror")
    if old and not old.problem and not story.writes:
        pods = set(map(get_subject, (*old.pods, *app.pods)))
        if restart := apps.find_restart([one for one in story.milestones if one.subject in pods]):
            return restart
    # An app has arrived when its last pod becomes Ready, even if old pods take longer to stop.
    ready_ns = story.measure_delay(app.subject, [MilestoneKind.READY]) if app.active else 0
    # An autoscaler may resize it long after that.
    scaled_ns = ready_ns and story.measure_delay(app.subject, [MilestoneKind.SCALED])
    delay_ns = max(ready_ns, scaled_ns) or story.measure_delay(app.subject)
    result = apps.find_result(old, app)
    if not (old and _was_under_way(story, old, app)):
        result = _add_delay(story, result, delay_ns)
    if result.name == "new template" and is_rolled_back(story, app):
        result = result._replace(name="earlier template")
    turnover = apps.find_turnover(story, old, app) if old else None
    earlier = story.find_earlier_problem(app.subject)
    # An app that was paused, or whose program was only starting, was not stuck.
    was_waiting = earlier and (
        earlier.root.reason == Reason.PAUSED or "is_early" in earlier.root.values
    )
    if earlier and app.pods and not was_waiting:
        obstacle = _find_late_node(story, app, earlier.root) or earlier.root
        return result, *filter(None, [Fact("unstuck", {"reason": obstacle.brief}), turnover])
    return result, *filter(None, [turnover])


def _find_late_node(story: Comparison, app: App, root: Problem) -> Problem | None:
    """Return what was wrong with an app's node, if it joined after the scheduler had last tried."""
    tally = cast("list[Obj]", root.values.get("tally", ()))
    if not 0 < sum(one["node_count"] for one in tally) < len(story.before.list_kind("Node")):
        return None
    nodes = (Subject("Node", get(pod, "spec", "nodeName", default="")) for pod in app.active)
    problems = map(story.before.problems.find, filter(story.before.find, nodes))
    return next((one.root for one in problems if one), None)


def _was_under_way(story: Comparison, old: App, app: App) -> bool:
    """Check whether an app has only finished what an earlier command began."""
    if story.is_fault or story.find_earlier_problem(app.subject):
        return False
    if app.subject.kind == "Job":
        return bool(old.pods)
    has_same_pods = list(map(uid_of, old.pods)) == list(map(uid_of, app.pods))
    return bool(story.writes) and has_same_pods and old.obj.get("spec") == app.obj.get("spec")


def _iter_removals(story: Comparison) -> Iterator[Effect]:
    """Yield each namespace and app that is gone. A namespace stands for the apps in it."""
    gone = {key: app for key, app in story.before.apps.items() if not story.now.find(key)}
    # After a restore, an app that etcd has lost runs on until the caches learn of it.
    gone = {key: app for key, app in gone.items() if key not in story.now.problems.stale_objects}
    for subject in story.writes:
        if subject.kind == "Namespace" and not story.now.find(subject):
            inside = [gone.pop(one) for one in list(gone) if one.key.startswith(f"{subject.key}/")]
            yield _build_removal(story, subject, [pod for app in inside for pod in app.pods])
    for subject, app in gone.items():
        if subject in story.writes or (story.reach.includes(subject) and not is_system(subject)):
            yield _build_removal(story, subject, app.pods)


def _build_removal(story: Comparison, subject: Subject, pods: list[Obj]) -> Effect:
    remaining = list(filter(None, (story.now.find(get_subject(pod)) for pod in pods)))
    if subject.kind == "Pod":
        fact = Fact("pod gone")
    elif orphans := sum(map(is_active, remaining)):
        fact = Fact("gone without pods", {"count": orphans})
    elif remaining:
        fact = Fact("gone before pods", {"count": len(remaining)})
    else:
        fact = Fact("gone with pods" if pods else "gone", {"count": len(pods)})
    fact = _add_delay(story, fact, story.measure_delay(subject))
    # A drain evicts a broken pod along with the others, but is not about it.
    is_aside = (
        len(story.writes) > 1 and subject.kind == "Pod" and story.find_earlier_problem(subject)
    )
    rank = Rank.SYSTEM_APP if is_aside else _rank_app(story, subject)
    return Effect(EffectKind.GONE, subject, rank, (fact, *_list_stop_facts(story, pods)))


def _list_stop_facts(story: Comparison, pods: list[Obj]) -> list[Fact]:
    """Return why some pods had to be killed, or what went wrong with their preStop hook."""
    subjects, trace = set(map(get_subject, pods)), story.cluster.trace
    if story.now.problems.hides_causes or story.action is None or not pods:
        return []
    for one in story.milestones:
        if one.subject in subjects and one.decision and one.decision.reason in FAILED_HOOKS:
            return [Fact("cause", {"reason": one})]
    for change in list_hold_changes(story.cluster, story.action.id):
        hold = change.before
        if hold and hold.reason == Reason.GRACE_PERIOD and hold.subject in subjects:
            if change.event > trace.begins and trace[change.event - 1].verb == "kill_now":
                return [Fact("killed at last", {"reason": describe_survival(hold.values)})]
    return []


def _iter_brief_jobs(story: Comparison) -> Iterator[Effect]:
    """Yield each Job that the user created, and that has finished and been removed."""
    for subject in story.writes:
        if subject.kind != "Job" or story.before.find(subject) or story.now.find(subject):
            continue
        last = next(one for one in reversed(story.milestones) if one.subject == subject)
        job = find_subject(story.cluster.at(event=last.event - 1), subject)
        if job and not last.is_user:
            name = "job came and went" if is_true(job["status"], "Complete") else "failed job gone"
            fact = Fact(name, {"count": get(job, "status", "succeeded", default=0)})
            fact = _add_delay(story, fact, story.measure_delay(subject))
            yield Effect(EffectKind.GONE, subject, Rank.APP, (fact,))


def _iter_late_runs(story: Comparison) -> Iterator[Effect]:
    """Yield each CronJob that has made up for its missed runs after a repair."""
    for one in story.milestones if story.undoes_fault else ():
        if one.decision and one.decision.reason == DecisionReason.START_LATEST_JOB:
            fact = Fact("latest run", one.decision.values)
            yield Effect(EffectKind.CHANGED, one.decision.subject, Rank.APP, (fact,))


def _list_failures(story: Comparison, results: list[Effect]) -> list[Effect]:
    """Return the objects that are newly broken, beginning with the apps."""
    problems = [app.problem for app in story.now.apps.values() if app.problem]
    problems += [
        one
        for one in story.now.failures.values()
        if one.subject.kind not in (*OWNERS, "Pod") or one.reason == Reason.RETRY
    ]
    changed = {app.subject for app in story.changed if not story.keeps_old_trouble(app.subject)}
    changed |= {one.subject for one in results if one.rank is not Rank.ASIDE}
    is_about_node = any(one.kind == "Node" for one in story.writes)
    effects = []
    for problem in problems:
        # A drain moves a crashing pod along with the others, and is not expected to repair it.
        is_moved = is_about_node and problem.root.reason in IN_PROGRAM
        is_news = (problem.subject in changed and not is_moved) or not story.is_unchanged(problem)
        if is_news and not _is_incidental(story, story.get_owner(problem.subject), changed):
            facts = apps.list_failure_facts(story, problem)
            effects.append(Effect(EffectKind.BROKEN, problem.subject, Rank.BROKEN, facts, problem))
    return sorted(effects, key=lambda one: one.subject not in story.touched)


def _is_incidental(story: Comparison, subject: Subject, changed: set[Subject]) -> bool:
    """Check whether an object's new problem is beside the point of the story."""
    if story.keeps_old_trouble(subject):
        return True
    outages, app = story.now.problems.outages, story.now.apps.get(subject)
    if app and outages.lacks_majority() and get_pod_component(app.obj) in outages.servers:
        # An API server is expected to fail without etcd.
        return True
    if subject.kind == "Service":
        # A Service is expected to lose its endpoints along with its app.
        return bool(changed)
    return is_system(subject) and subject not in story.touched and not all(map(is_system, changed))


def _iter_other_objects(story: Comparison, known: set[Subject]) -> Iterator[Effect]:
    """Yield the differences in the other objects that the story mentions, such as single pods."""
    for subject in dict.fromkeys(one.subject for one in story.milestones):
        if subject in known or not subject.kind:
            continue
        old, new = story.before.find(subject), story.now.find(subject)
        if new and story.find_earlier_problem(subject) and subject not in story.now.failures:
            yield Effect(EffectKind.REPAIRED, subject, fields=story.list_fields(subject))
        elif story.keeps_old_trouble(story.get_owner(subject)):
            continue
        elif old and not new:
            yield Effect(EffectKind.GONE, subject)
        elif new and (not old or uid_of(old) != uid_of(new)):
            yield Effect(EffectKind.NEW, subject)
        elif fields := story.list_fields(subject):
            facts = _list_new_backends(story, subject)
            yield Effect(EffectKind.CHANGED, subject, facts=facts, fields=fields)


def _list_new_backends(story: Comparison, subject: Subject) -> tuple[Fact, ...]:
    """Return the apps that a Service selects, if its selector has changed."""
    old, new = story.before.find(subject), story.now.find(subject)
    selector = get(new, "spec", "selector") if subject.kind == "Service" else None
    if not (new and selector) or selector == get(old, "spec", "selector"):
        return ()
    pods = list(filter(is_active, story.now.problems.stored.list_pods(new)))
    names = sorted({story.get_owner(get_subject(pod)).key.partition("/")[2] for pod in pods})
    return (Fact("selects", {"count": len(pods), "names": names}),) if pods else ()
