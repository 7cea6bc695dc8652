"""What became of the user's action: it waits, was refused, was undone, or is in effect."""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator

from kubelab.api.objects import Obj, get, key_of, name_of, uid_of
from kubelab.explain.apps.dependencies import API_SERVICE
from kubelab.explain.endings import access, apps, network_rules
from kubelab.explain.endings.comparison import Comparison, is_system
from kubelab.explain.endings.components import count_objects
from kubelab.explain.endings.configuration import list_corefile_facts, list_source_facts
from kubelab.explain.endings.record import Change, Fact, Fate, Rank
from kubelab.explain.endings.undoings import Reply, Undoing, find_undoing
from kubelab.explain.health.cycles import OUSTING_KINDS
from kubelab.explain.health.inference import is_active, is_deleted
from kubelab.explain.health.problems import Problem
from kubelab.explain.health.routes import is_gateway_api
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.readers.transitions import list_ready_endpoints
from kubelab.explain.records.actions import get_action_log, is_action
from kubelab.explain.records.corefile import COREFILE
from kubelab.explain.records.holds import describe_hold
from kubelab.explain.records.permissions import explain_access
from kubelab.explain.records.settings import describe_setting, is_static, name_setting
from kubelab.explain.records.versions import list_written_keys
from kubelab.explain.traffic.packets import list_slices
from kubelab.explain.traffic.requests import describe_request
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.records.differences import DATA, EMPTY_DATA
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

SETTINGS = ("ConfigMap", "Secret")
RBAC = ("Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding")
# These take effect without any change to a pod, so saying that none changed would mislead.
PODLESS = (
    *RBAC,
    "ServiceAccount",
    "Ingress",
    "IngressClass",
    "NetworkPolicy",
    "Service",
    "HTTPRoute",
)
# The rule by which a change to an object of some kind leaves the running pods alone.
NO_EFFECT = {
    **dict.fromkeys(SETTINGS, "settings"),
    **dict.fromkeys(("ResourceQuota", "LimitRange"), "limits"),
    "Node": "placement",
    "PodDisruptionBudget": "evictions",
}
MAX_REQUEST_NS = 30 * SECOND


def find_change(story: Comparison, repeated: Milestone | None) -> Change:
    """Return the fate of the action. `repeated` is what keeps happening, if anything does."""
    change = (
        _find_loss(story)
        or _find_replacements(repeated)
        or _find_wait(story)
        or _find_cycle(story, repeated)
        or _find_refusal(story)
        or _find_reversal(story)
        or _find_response(story)
        or network_rules.find_routing_change(story)
        or _find_new_permissions(story)
        or _build_success(story)
    )
    if change.fate is not Fate.REFUSED:
        facts = (
            *_iter_late_writes(story),
            *_list_dropped_fields(story),
            *access.iter_actor_facts(story),
        )
        change = change._replace(access=facts)
    return change._replace(written=tuple(story.writes))


def _find_loss(story: Comparison) -> Change | None:
    """Return what the deletion of a range in etcd has destroyed, if it spans several kinds."""
    if story.action is None or story.action.detail.get("method") != "delete_range":
        return None
    lost = [one for one in story.writes.values() if one.kind is MilestoneKind.USER_DELETED]
    kinds = Counter(one.subject.kind for one in lost)
    if len(kinds) < 2:
        return None
    named = [kind for kind in ("Node", "Pod", "Service") if kind in kinds] or list(kinds)[:2]
    fact = Fact("lost", {"names": [format_count(kinds[kind], kind) for kind in named]})
    return Change(Fate.IN_EFFECT, None, Rank.BLOCKED, (fact,))


def _find_wait(story: Comparison) -> Change | None:
    """Return the first written object that falls short of what the user asked for."""
    for subject in sorted(story.writes, key=lambda one: one not in story.now.apps):
        app = story.now.apps.get(subject)
        problem = app.problem if app else story.now.failures.get(subject)
        if problem and _is_blocking(story, subject, problem):
            facts = apps.list_failure_facts(story, problem)
            if app and (old := story.before.apps.get(subject)):
                facts += apps.find_resize(old, app)
            return Change(Fate.WAITING, subject, Rank.BLOCKED, facts, problem)
    return None


def _is_blocking(story: Comparison, subject: Subject, problem: Problem) -> bool:
    """Check whether a problem is in the way. An earlier one does not block a new label."""
    old, new = story.before.find(subject), story.now.find(subject)
    if not (old and new and story.is_unchanged(problem)):
        return True
    return is_deleted(new) or uid_of(old) != uid_of(new) or old.get("spec") != new.get("spec")


def _find_replacements(repeated: Milestone | None) -> Change | None:
    """Return a cycle of evictions. It comes first, because it explains the pod that is missing."""
    if repeated is None or repeated.kind not in OUSTING_KINDS:
        return None
    verb = "evicted" if repeated.kind is MilestoneKind.EVICTED else "preempted"
    fact = Fact("replacements", {"workload": repeated.workload or repeated.name, "verb": verb})
    return Change(Fate.IN_EFFECT, repeated.subject, Rank.BLOCKED, (fact,), is_contested=True)


def _find_cycle(story: Comparison, repeated: Milestone | None) -> Change | None:
    if repeated is None:
        return None
    if repeated.kind is MilestoneKind.STATIC_POD and story.now.problems.outages.lacks_majority():
        # An API server keeps restarting without etcd, which undoes nothing.
        return None
    fact = Fact("cycle", {"step": repeated})
    return Change(Fate.UNDONE, repeated.subject, Rank.REJECTED, (fact,), is_contested=True)


def _find_refusal(story: Comparison) -> Change | None:
    """Return the refusal of the user's last request, or the outage that it ran into."""
    problems = story.now.problems
    for one in reversed(story.milestones):
        if one.kind is MilestoneKind.REFUSED and one.actor == "you":
            if one.values["is_timeout"]:
                return _find_timeout(story, one)
            facts = [Fact("refused", {"reason": one})]
            if "access" in one.values:
                facts.append(Fact("cause", {"reason": explain_access(one.values["access"])}))
            if origin := one.values["origin"]:
                facts.append(Fact("value origin", {"reason": origin}))
            holds = problems.holds.get(one.values["budget"], ()) if "budget" in one.values else ()
            if budgets := [hold for hold in holds if hold.reason == Reason.BUDGET]:
                facts.append(Fact("cause", {"reason": describe_hold(budgets[0])}))
            return Change(Fate.REFUSED, None, Rank.REJECTED, tuple(facts))
        if one.is_user:
            return _find_skipped_manifest(story)
    if _is_request(story.action) and (outage := problems.find_outage()):
        fact = Fact("unanswered", {"reason": outage.root.brief})
        return Change(Fate.REFUSED, outage.subject, Rank.REJECTED, (fact,), outage)
    return _find_skipped_manifest(story)


def _find_timeout(story: Comparison, timeout: Milestone) -> Change | None:
    """Return a write that has timed out, unless it was stored all the same."""
    if _was_stored(story, timeout):
        return None
    problems, has_response = story.now.problems, "is_lost" not in timeout.values
    # If an API server has responded, a task leaves what lies behind it to the learner.
    outage = None if has_response and problems.hides_causes else problems.find_outage()
    reason = outage.root.brief if outage else timeout.values["message"]
    result = Fact("not stored yet", {"failure": _name_failure(timeout)})
    facts = result, Fact("cause", {"reason": reason}), Fact("may be stored")
    if outage and not has_response:
        return Change(Fate.REFUSED, outage.subject, Rank.REJECTED, facts, outage)
    return Change(Fate.REFUSED, None, Rank.REJECTED, facts)


def _was_stored(story: Comparison, timeout: Milestone) -> bool:
    """Check for a write by the request that timed out. The user sends one request at a time."""
    actions = get_action_log(story.cluster).actions
    request = actions[bisect_left(actions, timeout.event) - 1]
    return any(one.is_user and one.decided == request for one in story.milestones)


def _iter_late_writes(story: Comparison) -> Iterator[Fact]:
    for one in story.milestones:
        if one.values.get("is_timeout") and _was_stored(story, one):
            yield Fact("stored anyway", {"failure": _name_failure(one)})


def _list_dropped_fields(story: Comparison) -> list[Fact]:
    texts = [one.effects["dropped"] for one in story.writes.values() if "dropped" in one.effects]
    return [Fact("cause", {"reason": text}) for text in texts[-1:]]


def _name_failure(timeout: Milestone) -> Fact:
    return Fact("no response" if "is_lost" in timeout.values else "timeout")


def _find_skipped_manifest(story: Comparison) -> Change | None:
    """Return the refusal of a manifest, after which `kubectl apply` went on with the others."""
    log = get_action_log(story.cluster)
    reason = log.events[log.actions[-1]].detail.get("earlier_refusal") if story.action else None
    if not reason:
        return None
    return Change(Fate.REFUSED, None, Rank.REJECTED, (Fact("skipped", {"reason": reason}),))


def _is_request(action: Event | None) -> bool:
    return action is not None and action.verb == "ask" and action.detail.get("method") != "GET"


def _find_reversal(story: Comparison) -> Change | None:
    for subject, write in story.writes.items():
        if subject == API_SERVICE and len(story.writes) > 1:
            # `delete all --all` includes it, but is about the user's own objects.
            continue
        if fact := _find_undoing(story, write):
            steps = () if write.kind is MilestoneKind.USER_DELETED else _iter_undoer(story, write)
            return Change(Fate.UNDONE, subject, Rank.REJECTED, (fact, *steps))
    return None


def _find_undoing(story: Comparison, write: Milestone) -> Fact | None:
    cluster, subject = story.cluster, write.subject
    event = cluster.trace[write.event - 1]
    key = next((one for one in list_written_keys(event) if one.endswith(f"/{subject.key}")), "")
    # A pod that is replaced is told as its app's recovery.
    if not key or (write.kind is MilestoneKind.USER_DELETED and subject.kind == "Pod"):
        return None
    match find_undoing(cluster, event, key, len(cluster.trace)):
        case Undoing(reply=Reply.RECREATED) if subject.kind != "Pod":
            return Fact("created again")
        case Undoing(reply=Reply.REPLACED, result=new) if new and subject.kind != "Pod":
            return Fact("created anew", {"name": name_of(new)})
        # A Job is meant to go when it has finished.
        case Undoing(reply=Reply.DELETED) if subject.kind != "Job":
            return Fact("deleted again") if write.kind is MilestoneKind.USER_CREATED else None
        case Undoing(reply=Reply.REVERTED, is_partial=False):
            is_applied = write.values.get("is_applied")
            return (
                Fact("manifest reverted", {"count": write.note}) if is_applied else Fact("reverted")
            )
    return None


def _iter_undoer(story: Comparison, write: Milestone) -> Iterator[Fact]:
    """Yield the last step of a component's reaction to a write, and its reason."""
    steps = [
        one
        for one in story.milestones
        if one.subject == write.subject and one.event > write.event and one.decision
        if one.kind not in (MilestoneKind.SCHEDULED, MilestoneKind.ENDPOINTS)
    ]
    if write.kind is MilestoneKind.USER_CREATED:
        # An adoption only comes before the deletion that undoes the creation.
        steps = [one for one in steps if one.kind is not MilestoneKind.ADOPTED]
    if steps:
        # An autoscaler can take several steps back to the old size.
        first = steps[0]
        alike = [one for one in steps if one.kind is first.kind and one.actor == first.actor]
        last = alike[-1]
        yield Fact("undoer", {"step": last})
        yield Fact("cause", {"reason": last})


def _find_response(story: Comparison) -> Change | None:
    """Return the verdict on the user's request, which may have run in a pod of its own."""
    start = get_action_log(story.cluster).last_request
    if start is None or story.action is None:
        return None
    client = Subject("Pod", start.detail.get("pod", ""))
    write = story.writes.get(client)
    pod = story.before.find(client) if write else None
    # `kubectl run --rm` deletes its pod as soon as that has finished. After a shell, in which each
    # line begins a story, the deletion has one of its own.
    is_cleanup = pod and not is_active(pod) and story.action.ns - start.ns < MAX_REQUEST_NS
    if write and write.kind is MilestoneKind.USER_DELETED and story.action.id < start.id:
        is_cleanup = True
    if not is_cleanup and (start.id < story.action.id or not is_action(story.cluster, start)):
        return None
    title, why, has_failed = describe_request(story.cluster, start, len(story.cluster.trace))
    facts = Fact("response", {"verdict": title}), Fact("cause", {"reason": why})
    rank = Rank.OUTAGE if is_cleanup else Rank.RESPONSE
    return Change(Fate.IN_EFFECT, None, rank, facts, is_failed_request=has_failed, request=start.id)


def _find_new_permissions(story: Comparison) -> Change | None:
    facts = access.list_permission_facts(story)
    written = [one for one in story.writes if one.kind in RBAC]
    return Change(Fate.IN_EFFECT, written[-1], Rank.CHANGE, facts) if facts else None


def _build_success(story: Comparison) -> Change:
    """Return a change that is in effect. Its facts are told only if it has changed no app."""
    for subject, write in story.writes.items():
        facts = tuple(_iter_write_facts(story, write))
        if subject == COREFILE:
            # In a task, another difference in the file may be the one to find.
            changes = () if story.now.problems.hides_causes else _iter_setting_facts(story)
            facts = (*(list_corefile_facts(story) or facts), *changes)
        elif subject.kind in SETTINGS:
            refreshed, outdated = list_source_facts(story, subject)
            facts = (*(refreshed or facts), *outdated)
        if facts:
            return Change(Fate.IN_EFFECT, subject, Rank.CHANGE, facts)
    first = next(iter(story.writes), None)
    if first is None:
        if change := _find_new_setting(story):
            return change
        return Change(Fate.IN_EFFECT, None, Rank.CHANGE, _list_action_facts(story))
    return Change(Fate.IN_EFFECT, first, Rank.CHANGE, tuple(_iter_storage_facts(story)))


def _find_new_setting(story: Comparison) -> Change | None:
    """Return an edit of the control plane, which matters more than the restart that applies it."""
    restarted = [name_of(app.obj) for app in story.changed if is_static(app.obj)]
    if not restarted or not (settings := list(_iter_setting_facts(story))):
        return None
    facts = *settings, Fact("restarted for it", {"names": restarted})
    return Change(Fate.IN_EFFECT, story.changed[0].subject, Rank.SYSTEM_APP, facts)


def _iter_storage_facts(story: Comparison) -> Iterator[Fact]:
    """Name the written keys that have expired, and then the writes that are still stored."""
    expired: list[str] = []
    stored: list[str] = []
    for subject, write in story.writes.items():
        names = expired if _has_expired(story, write) else stored
        names.append(f"{subject.kind} {subject.key.removeprefix('default/')}")
    removed = dict.fromkeys(
        one.subject for one in story.milestones if one.kind is MilestoneKind.POD_REMOVED
    )
    if count := sum(map(is_deleted, filter(None, map(story.before.find, removed)))):
        yield Fact("pods removed", {"count": count})
    if expired:
        yield Fact("key expired", {"names": expired})
    if stored:
        omits_pods = _has_removed_pod(story) or any(
            one.kind in ("Pod", *PODLESS) for one in story.writes
        )
        yield Fact("stored" if omits_pods else "only stored", {"names": stored})


def _has_removed_pod(story: Comparison) -> bool:
    """Check for the removal of a pod, which changes no app if it was already terminating."""
    return any(one.kind is MilestoneKind.POD_REMOVED for one in story.milestones)


def _iter_write_facts(story: Comparison, write: Milestone) -> Iterator[Fact]:
    subject, kind = write.subject, write.subject.kind
    obj = story.now.find(subject)
    if write.kind is MilestoneKind.USER_DELETED and obj and is_deleted(obj):
        yield Fact("marked", {"kind": kind, "name": write.qualified_name})
    elif write.kind is MilestoneKind.USER_DELETED or _is_finalized(write, obj):
        # That its pods outlive a Service is worth saying.
        is_podless = kind in PODLESS and kind != "Service"
        omits_pods = is_podless or kind == "Pod" or _has_removed_pod(story)
        yield Fact(
            "gone" if omits_pods else "deleted", {"kind": kind, "name": write.qualified_name}
        )
    elif kind == "Deployment" and subject in story.before.apps and not story.list_fields(subject):
        yield Fact("unchanged")
    elif obj and (kind == "Ingress" or (kind in ("Gateway", "HTTPRoute") and is_gateway_api(obj))):
        yield from network_rules.list_route_facts(story, obj)
    elif kind == "NetworkPolicy" and obj:
        yield from network_rules.iter_policy_facts(story, obj)
    elif kind == "Service" and get(obj, "spec", "type") == "ExternalName":
        yield Fact("alias", {"name": get(obj, "spec", "externalName")})
    elif kind == "Service" and obj and _has_new_endpoints(story, subject):
        yield Fact("endpoints", {"count": _count_endpoints(story, obj)})
    elif not _has_removed_pod(story) and (rule := _find_sparing_rule(story, write)):
        yield Fact("no pod changed because", {"rule": rule})


def _is_finalized(write: Milestone, obj: Obj | None) -> bool:
    return write.kind is MilestoneKind.USER_FINALIZED and obj is None


def _has_expired(story: Comparison, write: Milestone) -> bool:
    expiries = (one for one in story.milestones if one.kind is MilestoneKind.KEY_EXPIRED)
    return any(one.subject == write.subject and one.event > write.event for one in expiries)


def _has_new_endpoints(story: Comparison, service: Subject) -> bool:
    changes = (one for one in story.milestones if one.kind is MilestoneKind.ENDPOINTS)
    return any(one.subject == service for one in changes)


def _count_endpoints(story: Comparison, service: Obj) -> int:
    slices = list_slices(story.now.problems.stored.moment, key_of(service))
    return len({name for one in slices for name in list_ready_endpoints(one)})


def _find_sparing_rule(story: Comparison, write: Milestone) -> Fact | None:
    """Return the rule by which a write leaves the running pods as they are."""
    subject = write.subject
    if subject in story.before.apps and subject in story.now.apps:
        return apps.find_update_rule(story.before.apps[subject], story.now.apps[subject])
    if any(taint.endswith(":NoExecute") for taint in write.values.get("taints", ())):
        return None
    is_unused = subject.kind in SETTINGS and write.kind is MilestoneKind.USER_CREATED
    if subject.kind not in NO_EFFECT or is_unused or all(map(is_system, story.now.apps)):
        return None
    return Fact(NO_EFFECT[subject.kind])


def _list_action_facts(story: Comparison) -> tuple[Fact, ...]:
    """Return the result of an action that wrote nothing."""
    action, counts = story.action, count_objects(story)
    if action is None:
        return (counts,)
    if action.target == "load":
        return Fact("load stopped" if action.verb == "end" else "load running"), counts
    if not story.is_fault and (unlisted := _find_unlisted_pod(story)):
        return *unlisted, *_iter_setting_facts(story)
    result = Fact("nothing new" if _is_request(action) else "no pod changed")
    return *([] if _has_removed_pod(story) else [result]), *_iter_setting_facts(story), counts


def _find_unlisted_pod(story: Comparison) -> tuple[Fact, ...]:
    """Return what became of a static pod that has no mirror, and so is in neither state."""
    for one in reversed(story.milestones):
        if one.kind is MilestoneKind.STATIC_POD_STOPPED and not story.before.find(one.subject):
            return (Fact("static pod stopped", {"name": one.name}),)
        if (key := one.values.get("mirror")) and not story.now.find(Subject("Pod", key)):
            refused = Fact("mirror refused", {"name": key.partition("/")[2]})
            return refused, Fact("cause", {"reason": one}), Fact("needs no mirror")
    return ()


def _iter_setting_facts(story: Comparison) -> Iterator[Fact]:
    old = {name_setting(one): one for one in story.before.problems.settings.changed}
    new = {name_setting(one): one for one in story.now.problems.settings.changed}
    for name, one in new.items():
        if name not in old or old[name].actual != one.actual:
            # A second edit is compared with the first, and not with kubeadm's file.
            change = one._replace(generated=old[name].actual) if name in old else one
            yield Fact("setting changed", {"change": describe_setting(change)})
    remaining = {(one.node, one.file) for one in story.cluster.world.differences.list_all()}
    for name, one in old.items():
        if (one.node, one.file) not in remaining and one.setting not in (DATA, EMPTY_DATA):
            yield Fact("setting restored", {"name": name})
