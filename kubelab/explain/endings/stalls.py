"""Find the work that is left undone, because no replica of a role runs and can write.

`WORK` lists what each role is needed for. It reads only the stored objects and the test
connections, so it needs no fork. A fault whose role has nothing to do is not part of the answer.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import cached_property
from typing import NamedTuple

from kubelab.api.helpers.nodeaffinity import pod_matches_node
from kubelab.api.helpers.podresources import get_pod_requests, parse_amounts
from kubelab.api.helpers.tolerations import Taint, parse_taints, parse_tolerations, tolerates_taint
from kubelab.api.objects import Obj, controller_of, get, key_of, labels_of, name_of
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import UNREACHABLE
from kubelab.explain.endings.comparison import App, Comparison, is_system
from kubelab.explain.endings.record import Clients, Fact, Stall
from kubelab.explain.health import faults, inference
from kubelab.explain.health.inference import get_subject, is_active, is_ready
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.readers.transitions import list_ready_endpoints
from kubelab.explain.traffic.packets import list_slices
from kubelab.sim.links import get_role
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

# The owners that replace a pod which its kubelet cannot confirm to have stopped.
REPLACING = ("ReplicaSet", "ReplicationController", "Job")
# The problems of a pod that has no other node to go to.
NO_ROOM = (Reason.UNSCHEDULABLE, Reason.ALL_NODES_DOWN)
SILENCE = Taint(UNREACHABLE, "", "NoExecute")


class Work(NamedTuple):
    """What a role would do for an object. `trigger` is the fault that has made that necessary."""

    subject: Subject
    fact: Fact
    trigger: Problem | None = None


def find_blocker(problems: Problems, role: str) -> Problem | None:
    """Return the injected fault that keeps a role, or a component such as a kubelet, from working.

    A component of the control plane that cannot write soon exits, so what it depends on is checked
    before it is. One on a node keeps running, and does some of its work without the API server.
    """
    outages = problems.outages
    names = problems.cluster.world.components
    replicas = [role] if "/" in role else [one for one in names if get_role(one) == role]
    outage = problems.find_outage("etcd") or problems.find_outage() or problems.find_outage(role)
    # A Lease only delays the next leader, and a component that never ran has not failed.
    if outage is None or outage.reason == Reason.LEASE or outages.unstarted:
        return None
    if "/" in role and role in outages.stopped:
        return problems.find_outage(role)
    if outages.groups and (cut := faults.describe_cut(outages, replicas)):
        return problems.blame_partition()._replace(text=cut.text, brief=cut.text, values=cut.values)
    return outage


def list_stalls(story: Comparison, clients: Clients, *, has_failed: bool) -> tuple[Stall, ...]:
    """Return the most important work that each fault holds up. `has_failed` is about requests."""
    problems = story.now.problems
    # In a task, finding the fault is the learner's job.
    if problems.hides_causes or not (problems.has_api and problems.faults):
        return ()
    backlog, stalls = Backlog(story, clients, has_failed=has_failed), dict[str, Stall]()
    for role in _list_roles(problems):
        if (outage := find_blocker(problems, role)) is None:
            continue
        is_new = find_blocker(story.before.problems, role) is None
        for work in WORK[get_role(role)](backlog, role):
            if backlog.is_current(work.subject, is_fault_new=is_new):
                stall = Stall(outage, work.fact, work.trigger, problems.find_outage(role))
                stalls.setdefault(outage.text, stall)
                break
    return (*stalls.values(), *_iter_lost_room(backlog))


def _list_roles(problems: Problems) -> list[str]:
    """Return the roles of the control plane, and the nodes' components that may be affected."""
    outages = problems.outages
    affected = sorted({*outages.stopped, *outages.list_isolated()})
    on_nodes = [
        name
        for name in affected
        # A node without power has nothing to do.
        if get_role(name) in WORK and f"kernel/{name.partition('/')[2]}" not in outages.stopped
    ]
    return ["controller-manager", "scheduler", *(name for name in on_nodes if "/" in name)]


class Backlog:
    """The objects that may have work outstanding at the end of a story."""

    def __init__(self, story: Comparison, clients: Clients, *, has_failed: bool) -> None:
        self.story, self.clients, self.has_failed = story, clients, has_failed
        self.problems = story.now.problems
        self.apps = [app for app in story.now.apps.values() if self._is_told(app.subject)]

    def _is_told(self, app: Subject) -> bool:
        return not is_system(app) or app in self.story.touched

    def list_pods(self, node: str) -> list[Obj]:
        pods = (pod for app in self.apps for pod in app.active)
        return [pod for pod in pods if get(pod, "spec", "nodeName") == node]

    @cached_property
    def _concerned(self) -> set[Subject]:
        story = self.story
        subjects = story.touched | {app.subject for app in story.changed}
        nodes = map(name_of, story.now.list_kind("Node"))
        before = story.before.problems
        subjects |= {
            Subject("Node", name)
            for name in nodes
            if _find_silence(self.problems, name) and not _find_silence(before, name)
        }
        for service in story.now.list_kind("Service"):
            pods = (
                self.problems.stored.list_pods(service) if get(service, "spec", "selector") else []
            )
            if any(story.get_owner(get_subject(pod)) in subjects for pod in pods):
                subjects.add(get_subject(service))
        return subjects

    def is_current(self, subject: Subject, *, is_fault_new: bool) -> bool:
        """Check whether the work on an object matters to this story, and not to an older one."""
        action = self.story.action
        if subject in self._concerned:
            return True
        if not self.story.reach.includes(subject):
            return False
        # After a repair or a new node, the question is why things are still not right.
        if is_fault_new or action is None or action.verb in ("begin", "heal", "join"):
            return True
        if subject.kind == "HorizontalPodAutoscaler":
            return action.target == "load"
        return self.has_failed and subject.kind in ("Node", "Service")


def _find_silence(problems: Problems, node: str) -> Problem | None:
    """Return the fault that keeps one node from sending heartbeats, as opposed to all of them."""
    outages = problems.outages
    # A component that has yet to start is not among the faults.
    down = outages.stopped - outages.unstarted
    if f"kernel/{node}" in down:
        return next(one for one in problems.faults if one.reason == Reason.POWERED_OFF)
    stopped = next((one for one in problems.faults if f"kubelet/{node}" in one.names), None)
    if stopped:
        kubelets = [name for name in stopped.names if name.startswith("kubelet/")]
        return problems.narrow_fault(stopped, kubelets)
    if outages.is_cut_off(node) and f"kubelet/{node}" in outages.list_isolated():
        return problems.blame_partition()
    return None


# The controller manager.


def _iter_controller_work(backlog: Backlog, _: str) -> Iterator[Work]:
    yield from _iter_node_work(backlog)
    for app in backlog.apps:
        if fact := _find_app_work(backlog, app):
            yield Work(app.subject, fact)
    story = backlog.story
    for subject, app in story.before.apps.items():
        left = [pod for pod in map(story.now.find, map(get_subject, app.active)) if pod]
        if not story.now.find(subject) and (count := sum(map(is_active, left))):
            yield Work(subject, Fact("no collection", {"count": count}))
    for scaler in map(get_subject, story.now.list_kind("HorizontalPodAutoscaler")):
        yield Work(scaler, Fact("no reaction", {"name": scaler}))
    for service in story.now.list_kind("Service"):
        if not is_system(get_subject(service)) and _has_stale_endpoints(backlog.problems, service):
            yield Work(get_subject(service), Fact("no endpoints", {"name": get_subject(service)}))


def _iter_node_work(backlog: Backlog) -> Iterator[Work]:
    """Yield the silent nodes that are still Ready, and the pods that would have to leave a node."""
    problems, story = backlog.problems, backlog.story
    nodes = {name_of(node): node for node in story.now.list_kind("Node")}
    silent = {name: fault for name in nodes if (fault := _find_silence(problems, name))}
    # With every node down, the node controller assumes that the fault is its own, and evicts none.
    evicts = len(silent) < len(nodes)
    unmarked = [name for name in silent if is_ready(nodes[name])]
    pods = [pod for name in unmarked for pod in backlog.list_pods(name)] if evicts else []
    count = sum(_is_replaced(pod) and _must_leave(pod, SILENCE) for pod in pods)
    for name in unmarked:
        fact = Fact("no recovery" if count else "no mark", {"nodes": unmarked, "count": count})
        yield Work(Subject("Node", name), fact, silent[name])
    for name, node in nodes.items():
        taints = parse_taints(get(node, "spec", "taints"))
        evicting = [one for one in taints if one.effect == "NoExecute"]
        pods = backlog.list_pods(name) if evicting and evicts else []
        if count := sum(any(_must_leave(pod, one) for one in evicting) for pod in pods):
            fact = Fact("no eviction", {"count": count, "node": name})
            yield Work(get_subject(node), fact, silent.get(name))
    placed = (get(pod, "spec", "nodeName") for app in backlog.apps for pod in app.active)
    for name in sorted(set(filter(None, placed)) - set(nodes)):
        values = {"count": len(backlog.list_pods(name)), "node": name}
        yield Work(Subject("Node", name), Fact("no cleanup", values))


def _is_replaced(pod: Obj) -> bool:
    return get(controller_of(pod), "kind") in REPLACING


def _must_leave(pod: Obj, taint: Taint) -> bool:
    """Check whether a NoExecute taint evicts a pod, at once or after a time."""
    tolerations = parse_tolerations(get(pod, "spec", "tolerations"))
    return not any(tolerates_taint(one, taint) and one.seconds is None for one in tolerations)


def _find_app_work(backlog: Backlog, app: App) -> Fact | None:
    obj, values = app.obj, {"name": app.subject}
    if obj["kind"] == "Pod" or get(obj, "spec", "suspend") or inference.is_deleted(obj):
        return None
    if obj["kind"] == "CronJob":
        return Fact("no runs", values)
    if inference.is_unobserved(obj):
        return Fact("no observation", values)
    earlier = backlog.story.find_earlier_problem(app.subject)
    if earlier and earlier.root.reason in (Reason.REFUSED, Reason.FORBIDDEN):
        # The API server would refuse the missing pods anyway.
        return None
    if inference.is_rolling_out(obj) and all(map(is_ready, app.active)):
        return None if get(obj, "spec", "paused") else Fact("no rollout", values)
    # A StatefulSet's next pod waits for the others, and for its name to be free.
    is_waiting = not all(is_active(pod) and is_ready(pod) for pod in app.pods)
    missing = inference.count_wanted_pods(obj) - len(app.active)
    if missing <= 0 or (obj["kind"] == "StatefulSet" and is_waiting):
        return None
    if obj["kind"] == "Job":
        # Its next step may as well be to mark it as complete.
        return Fact("no reaction", values)
    return Fact("no pods created", {**values, "count": missing})


def _has_stale_endpoints(problems: Problems, service: Obj) -> bool:
    spec = service.get("spec") or {}
    if not spec.get("selector") or spec.get("publishNotReadyAddresses"):
        return False
    slices = list_slices(problems.stored.moment, key_of(service))
    listed = {address for one in slices for address in list_ready_endpoints(one)}
    pods = [pod for pod in problems.stored.list_pods(service) if is_active(pod) and is_ready(pod)]
    addresses = {get(pod, "status", "podIP") for pod in pods}
    return spec.get("type") != "ExternalName" and listed != addresses


# The other roles.


def _iter_scheduler_work(backlog: Backlog, _: str) -> Iterator[Work]:
    # A change to a node can make room for a pod that fitted nowhere.
    nodes = [one for one in backlog.story.writes if one.kind == "Node"]
    for app in backlog.apps:
        pending = [pod for pod in app.active if not get(pod, "spec", "nodeName")]
        specs = [pod["spec"] for pod in pending if not get(pod, "spec", "schedulingGates")]
        if count := sum(one.get("schedulerName") == "default-scheduler" for one in specs):
            name = "no node" if app.subject.kind == "Pod" else "no placement"
            fact = Fact(name, {"count": count, "name": app.subject})
            for subject in (app.subject, *nodes):
                yield Work(subject, fact, _find_displacement(backlog.story, app))


def _find_displacement(story: Comparison, app: App) -> Problem | None:
    """Return the fault of a node that an app has had to leave during the story."""
    old = story.before.apps.get(app.subject)
    kept = set(map(get_subject, app.active))
    lost = [pod for pod in (old.active if old else ()) if get_subject(pod) not in kept]
    nodes = (get(pod, "spec", "nodeName") for pod in lost)
    return next(filter(None, (_find_silence(story.now.problems, node) for node in nodes)), None)


def _iter_kubelet_work(backlog: Backlog, component: str) -> Iterator[Work]:
    node = component.partition("/")[2]
    for pod in backlog.list_pods(node):
        phase = get(pod, "status", "phase")
        state, _ = backlog.problems.outages.correct_pod(key_of(pod), node, "working", phase)
        if state != "unreported" and (phase == "Pending" or state == "failed"):
            fact = Fact("no start", {"name": get_subject(pod)})
            yield Work(backlog.story.get_owner(get_subject(pod)), fact)
    story = backlog.story
    if not (story.is_fault and component in story.before.problems.outages.stopped):
        return
    # A pod whose container was killed may have been evicted since, because of the same fault.
    for subject in sorted(one for one in story.touched if one.kind == "Pod"):
        spec = get(story.before.find(subject), "spec")
        if get(spec, "nodeName") == node and get(spec, "restartPolicy") != "Never":
            yield Work(subject, Fact("no restart", {"name": subject}))


def _iter_proxy_work(backlog: Backlog, component: str) -> Iterator[Work]:
    node = Subject("Node", component.partition("/")[2])
    for one in backlog.clients.connections:
        if one.problem and (one.problem.reason, one.problem.subject) == (Reason.STALE_RULES, node):
            if one.is_news or backlog.has_failed:
                yield Work(one.subject, Fact("no rules", {"node": node.key}))


def _iter_lost_room(backlog: Backlog) -> Iterator[Stall]:
    """Yield the nodes that were lost earlier, if one could take a pod that fits nowhere else."""
    story = backlog.story
    crowded = [
        app
        for app in story.changed
        if app.problem and any(link.reason in NO_ROOM for link in app.problem.chain)
    ]
    # With every node down, the pods that need another node still have their old one.
    waiting = [pod for app in crowded for pod in app.active if not is_ready(pod)]
    nodes = story.now.list_kind("Node") if waiting else []
    earlier = (one for one in nodes if _find_silence(story.before.problems, name_of(one)))
    names = (name_of(node) for node in earlier if any(_could_take(node, pod) for pod in waiting))
    lost = filter(None, (_find_silence(backlog.problems, name) for name in names))
    if fault := next(lost, None):
        # Only one sentence is left beside the cause, so it names the other lost nodes too.
        usable = (name_of(one) for one in nodes if any(_could_take(one, pod) for pod in waiting))
        others = list(filter(None, (_find_silence(backlog.problems, name) for name in usable)))
        yield Stall(backlog.problems.join_faults(fault, others), Fact("no room"))


def _could_take(node: Obj, pod: Obj) -> bool:
    """Check whether a node has the labels that a pod asks for, and is large enough for it."""
    if not pod_matches_node(pod["spec"], labels_of(node), name_of(node)):
        return False
    supply = parse_amounts(get(node, "status", "allocatable"))
    return all(amount <= supply.get(name, 0) for name, amount in get_pod_requests(pod).items())


# What each role is needed for, with the most important work first.
WORK: dict[str, Callable[[Backlog, str], Iterator[Work]]] = {
    "controller-manager": _iter_controller_work,
    "scheduler": _iter_scheduler_work,
    "kubelet": _iter_kubelet_work,
    "kube-proxy": _iter_proxy_work,
}
