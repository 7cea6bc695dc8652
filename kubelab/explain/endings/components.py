"""What an action has caused among the nodes and components: new faults, and their repair."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.endings.comparison import Comparison, is_system
from kubelab.explain.endings.record import Effect, EffectKind, Fact, Rank
from kubelab.explain.endings.stalls import find_blocker
from kubelab.explain.health.faults import COMPONENT, name_component
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.problems import Problem
from kubelab.explain.health.summary import describe_counts
from kubelab.explain.records.outages import PERMANENT, Outages, find_last_link_change
from kubelab.explain.records.settings import is_manifest_removed
from kubelab.sim.kernel import EFFECT_KEY, Event
from kubelab.sim.links import get_role
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

ROLES = ("apiserver", "controller-manager", "scheduler")
PODS_SPARED, NO_WRITES = Fact("pods spared"), Fact("no writes")


def iter_effects(story: Comparison, new_faults: list[Problem]) -> Iterator[Effect]:
    """Yield the effects on components. Within a rank, the more important ones come first."""
    problems, action = story.now.problems, story.action
    has_members = any(one.problems.outages.members[1:] for one in (story.before, story.now))
    if assembly := _find_assembly(story):
        yield assembly
    elif not problems.has_api or (action and has_members and _is_about_etcd(story, action)):
        facts = find_etcd_state(story.cluster), *_list_spared(story)
        yield Effect(EffectKind.CHANGED, Subject(COMPONENT, "etcd"), Rank.COMPONENT, facts)
    yield from _iter_repairs(story)
    yield from _iter_node_changes(story)
    # A cordon harms no running pod, so it is the first to be left out.
    for fault in sorted(new_faults, key=lambda one: one.reason == Reason.CORDONED):
        yield _build_fault(story, fault)


def _is_about_etcd(story: Comparison, action: Event) -> bool:
    """Check whether etcd's state is the result. A healthy etcd that is out of reach is not."""
    outages = story.now.problems.outages
    started = set(map(get_role, _list_started(story)))
    if story.undoes_fault and not action.detail.get("node") and started & set(ROLES):
        # Starting the whole control plane only begins with etcd.
        return False
    is_bypassed = _list_lost_roles(story) and any(map(outages.has_quorum, outages.members))
    return _concerns_etcd(action) and not (is_bypassed and action.verb == "partition")


def split_faults(story: Comparison) -> tuple[list[Problem], list[Problem]]:
    """Return the faults in force that the story has brought about, and those that it found."""
    before, now = story.before.problems, story.now.problems
    known = {key for fault in before.faults for key in _list_keys(fault, before.outages)}
    new, earlier = [], []
    for fault in now.faults:
        keys = _list_keys(fault, now.outages)
        if fault.subject.kind == "Node" and not story.is_fault:
            known |= {key for key in keys if not story.reach.includes(Subject("Node", key[1]))}
        added = [name for reason, name in keys if (reason, name) not in known]
        kept = [name for reason, name in keys if (reason, name) in known]
        if added:
            new.append(now.narrow_fault(fault, added) if kept else fault)
        if kept:
            earlier.append(now.narrow_fault(fault, kept) if added else fault)
    failed = [one.text for one in before.failed_settings]
    for fault in now.failed_settings:
        (earlier if fault.text in failed else new).append(fault)
    return new, earlier


def _list_keys(fault: Problem, outages: Outages) -> list[tuple[str, str]]:
    """Return what identifies a fault, for each node or component that it affects."""
    if fault.reason == Reason.PARTITIONED:
        return [(fault.reason, str(outages.groups))]
    names = fault.names or [f"{fault.subject.key} {fault.values}"]
    return [(fault.reason, name) for name in names]


def _list_lost_roles(story: Comparison) -> list[str]:
    before, now = story.before.problems, story.now.problems
    return [role for role in ROLES if now.find_outage(role) and not before.find_outage(role)]


def _build_fault(story: Comparison, fault: Problem) -> Effect:
    lost = _list_lost_roles(story)
    if lost[:1] != ["apiserver"]:
        # Another fault of the same action may have cost the other role.
        lost.sort(key=lambda role: role not in map(get_role, fault.names))
    setting = fault.root.setting
    if fault.setting and fault.setting.node and fault.setting.component != "containerd":
        outage = story.now.problems.find_outage(fault.subject.key)
        fault = outage if outage and outage.root == fault else fault
    problems = story.now.problems
    blocker = find_blocker(problems, lost[0]) if lost and not problems.hides_causes else None
    if blocker and _is_part_of(fault, blocker):
        # An earlier fault of another replica decides as much as the new one does.
        fault = fault._replace(text=blocker.text, brief=blocker.text, values=blocker.values)
    facts = [Fact(f"no {lost[0]}" if lost else "fault", {"fault": fault.text})]
    if fault.reason == Reason.NO_QUORUM and not story.is_fault:
        # The API servers have only exited for lack of etcd, and would crowd out its quorum.
        members = problems.find_outage("etcd") or fault
        facts = [Fact("fault", {"fault": members.text}), Fact("cause", {"reason": NO_WRITES})]
    if not story.writes:
        facts += _list_spared(story)
    # A cordon is told as the write that it is.
    rank = Rank.ASIDE if fault.reason == Reason.CORDONED else Rank.FAULT
    if fault.reason == Reason.DAMAGED and not story.now.problems.find_outage():
        rank = Rank.BLOCKED
    if fault.reason == Reason.STALE_CACHE:
        # No stored status can be trusted, so this comes before what became of any app. A restart
        # takes more events than a trial on a fork may, but always fills the caches anew.
        rank, facts = Rank.BLOCKED, [*facts, Fact("cause", {"reason": fault.remedy.rstrip(".")})]
    symptoms = story.now.problems.static_pod_problems.values()
    if fault.reason == Reason.EXPIRED and any(one.root == fault for one in symptoms):
        # The certificate matters more than the pod of the control plane that shows it.
        rank = Rank.BLOCKED
    if setting and not story.is_fault and not is_manifest_removed(setting):
        # Whatever else has happened follows from the edit.
        rank, facts = Rank.BLOCKED, facts[:1] + [Fact("suspected")] * fault.root.is_inferred
    return Effect(EffectKind.BROKEN, fault.subject, rank, tuple(facts), fault)


def _is_part_of(fault: Problem, outage: Problem) -> bool:
    if fault.reason == Reason.PARTITIONED:
        return outage.reason == Reason.PARTITIONED
    return bool(fault.names) and set(fault.names) <= set(outage.names)


def _list_spared(story: Comparison) -> list[Fact]:
    has_own_apps = not all(map(is_system, story.now.apps))
    is_spared = has_own_apps and _list_lost_roles(story)
    return [PODS_SPARED] if is_spared else []


def count_objects(story: Comparison) -> Fact:
    return Fact("counts", {"counts": describe_counts(story.now.problems)})


def _name_components(story: Comparison, name: str, components: list[str]) -> Fact:
    labels = [name_component(one, story.cluster.world) for one in components]
    return Fact(name, {"names": labels, "count": len(labels)})


def _list_started(story: Comparison) -> list[str]:
    started = story.before.problems.outages.stopped - story.now.problems.outages.stopped
    # A stopped member that has been removed is no longer missed, but it has not started.
    started -= {*story.before.problems.outages.members} - {*story.now.problems.outages.members}
    names = [name for name in story.cluster.world.components if name in started]
    return [name for name in names if name.startswith((*PERMANENT, "kube-proxy/"))]


def _find_assembly(story: Comparison) -> Effect | None:
    """Return the progress of a cluster that is being assembled by hand."""
    outages = story.now.problems.outages
    unstarted = sorted(name for name in outages.unstarted if "/" not in name)
    if not unstarted:
        return None
    permanent = [name for name in story.cluster.world.components if name.startswith(PERMANENT)]
    running = [name for name in permanent if name not in outages.stopped]
    names = _list_started(story) or [name for name in running if "/" not in name] or running
    facts = [_name_components(story, "started", names)] if names else []
    facts.append(_name_components(story, "unstarted", unstarted))
    subject = Subject(COMPONENT, (names or unstarted)[0])
    return Effect(EffectKind.NEW, subject, Rank.COMPONENT, tuple(facts))


def _lacks_etcd(story: Comparison) -> bool:
    problems, outages = story.now.problems, story.now.problems.outages
    if problems.hides_causes or not outages.members:
        return False
    return not any(map(outages.has_quorum, outages.servers))


def has_replaced_partition(story: Comparison) -> bool:
    """Check whether a new partition has reconnected what an earlier one had cut off."""
    problems = story.now.problems
    if story.action is None or problems.hides_causes or not problems.outages.groups:
        return False
    event = find_last_link_change(story.cluster, problems.event)
    return event >= story.action.id and "reconnects" in story.cluster.trace[event - 1].detail


def _iter_repairs(story: Comparison) -> Iterator[Effect]:
    outages = story.now.problems.outages
    if story.action and (started := _list_started(story)):
        subject, fact = Subject(COMPONENT, started[0]), _name_components(story, "started", started)
        # A command's node is only where it was typed.
        if node := story.is_fault and story.action.detail.get("node"):
            subject, fact = Subject("Node", node), Fact("started", {"names": [node], "count": 1})
        elif set(started) & set(outages.servers) and _lacks_etcd(story):
            servers = [name for name in started if name in outages.servers]
            fact = _name_components(story, "waits for etcd", servers)
        yield Effect(EffectKind.REPAIRED, subject, Rank.COMPONENT, (fact, count_objects(story)))
    remaining = {fault.root_cause for fault in story.now.problems.faults}
    for fault in story.before.problems.faults:
        if fault.root_cause not in remaining:
            yield Effect(EffectKind.REPAIRED, fault.subject)


def _iter_node_changes(story: Comparison) -> Iterator[Effect]:
    old = set(map(get_subject, story.before.list_kind("Node")))
    old |= {one for one in story.booted if one.kind == "Node"}
    new = set(map(get_subject, story.now.list_kind("Node")))
    if len(old) != len(new):
        facts = Fact("nodes", {"count": len(new), "earlier": len(old)}), count_objects(story)
        for node in sorted(old ^ new):
            kind = EffectKind.NEW if node in new else EffectKind.GONE
            yield Effect(kind, node, Rank.COMPONENT, facts)


def _concerns_etcd(action: Event) -> bool:
    groups = [action.detail.get("started") or (), action.detail.get("stopped") or ()]
    names = [name for group in (*groups, *action.detail.get("groups", ())) for name in group]
    is_membership = action.verb.endswith("_member") or action.detail.get(EFFECT_KEY) == "member"
    return is_membership or any(name.startswith("etcd-") for name in names)


def find_etcd_state(cluster: ClusterLike) -> Fact:
    """Return how many members etcd has now, which of them leads, and whether it accepts writes."""
    outages, components = Outages(cluster, len(cluster.trace)), cluster.world.components
    values: dict[str, object] = {"revision": cluster.at(event=len(cluster.trace)).revision}
    voters, quorum = outages.voters, outages.quorum
    running = {name: components[name].raft for name in voters if name not in outages.stopped}
    if outages.stopped.issuperset(outages.members):
        return Fact("etcd stopped" if outages.members else "etcd revision", values)
    if not running:
        return Fact("etcd no voter", values)
    learners = [name for name in outages.members if name not in voters]
    is_told = learners and not cluster.history.hides_causes
    aside = f" (not counting the learner {learners[0]})" if is_told else ""
    values |= {"size": len(voters), "quorum": quorum, "learner": aside}
    for name, raft in running.items():
        count = len(outages.list_reachable(name, voters))
        if raft.role == "leader" and count >= quorum:
            values |= {"leader": name, "term": raft.term, "count": count}
            state = "etcd whole" if count == len(voters) else "etcd degraded"
            return Fact(state if len(voters) > 1 else "etcd alone", values)
    has_quorum = any(map(outages.has_quorum, running))
    return Fact("etcd leaderless" if has_quorum else "etcd no quorum", values)
