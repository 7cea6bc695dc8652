"""DefaultPreemption: if no node fits, find one where lower-priority pods can be evicted.

At PostFilter, it either nominates a node and selects victims, or reports why preemption would not
help on each node. At PreEnqueue, it keeps a pod out of the queue while its victims are being
deleted.

Upstream: pkg/scheduler/framework/plugins/defaultpreemption.
"""

from __future__ import annotations

from kubelab.api.objects import EMPTY, Obj, get
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.decision import format_fit_error
from kubelab.control_plane.scheduler.filtering import compile_filters
from kubelab.control_plane.scheduler.framework.interface import (
    ERROR,
    SUCCESS,
    UNRESOLVABLE,
    UNSCHEDULABLE,
    CycleState,
    Handle,
    Plugin,
    Status,
    unresolvable,
    unschedulable,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.preemption import obstacles
from kubelab.control_plane.scheduler.preemption.post_filter import Nomination
from kubelab.control_plane.scheduler.preemption.select_victims import (
    NOT_HELPFUL,
    Candidate,
    DisruptionBudget,
    describe_preemption,
    is_being_preempted,
    pick_one_node_for_preemption,
    select_victims_on_node,
)
from kubelab.control_plane.scheduler.schedule_one import ScheduleResult

NEVER = "not eligible due to preemptionPolicy=Never."
TERMINATING = "not eligible due to a terminating pod on the nominated node."
GATED = "waiting for the preemption for this pod to be finished"


class DefaultPreemption(Plugin):
    """Makes room for a pod by evicting pods of lower priority."""

    name = "DefaultPreemption"
    events = ((cluster_events.ASSIGNED_POD, cluster_events.DELETE),)

    def __init__(self, args: Obj = EMPTY) -> None:
        super().__init__(args)
        self.percentage = args.get("minCandidateNodesPercentage", 10)
        self.absolute = args.get("minCandidateNodesAbsolute", 100)

    def pre_enqueue(self, handle: Handle, pod: PodInfo) -> Status | None:
        return unresolvable(GATED) if pod.uid in handle.preempting else None

    def post_filter(self, cycle: CycleState, outcome: ScheduleResult) -> Nomination:
        statuses = outcome.get_node_statuses()
        if obstacle := self._find_ineligibility(cycle, outcome, statuses):
            is_waiting = obstacle["reason"] == obstacles.WAITING
            status = unschedulable(f"preemption: {TERMINATING if is_waiting else NEVER}")
            if not (is_waiting or obstacles.has_priority(cycle.pod)):
                return Nomination(None, status=status)
            considered = describe_preemption(cycle, [], {}, obstacle)
            return Nomination(None, status=status, considered=considered)
        absent = outcome.pre_filter or outcome.absent
        code_of_absent = absent.code if absent else UNRESOLVABLE
        potential = [
            node
            for node in cycle.nodes
            if (statuses[node.name].code if node.name in statuses else code_of_absent)
            == UNSCHEDULABLE
        ]
        stored = cycle.handle.lister.list("policy/v1/PodDisruptionBudget") if potential else ()
        budgets = [DisruptionBudget(obj) for obj in stored]
        candidates, failures = self._find_candidates(cycle, potential, budgets)
        error = next((status for status in failures.values() if status.code == ERROR), None)
        if not candidates and error is not None:
            return Nomination(None, status=Status(ERROR, (f"preemption: {error.message}",)))
        obstacle = None if candidates else obstacles.build_obstacle(cycle.pod, failures)
        considered = describe_preemption(cycle, candidates, failures, obstacle, budgets)
        if not candidates:
            total = len(cycle.nodes)
            text = format_fit_error(
                total,
                failures.values(),
                absent=unresolvable(NOT_HELPFUL),
                absent_count=total - len(failures),
            )
            return Nomination(
                "", status=unschedulable(f"preemption: {text}"), considered=considered
            )
        chosen = pick_one_node_for_preemption(cycle, candidates)
        text = (
            f"preemption: found a potential placement for pod on node {chosen.node}, "
            f"preempting {len(chosen.victims)} victims"
        )
        status = Status(SUCCESS, (text,))
        return Nomination(chosen.node, chosen.victims, status, considered=considered)

    def _find_ineligibility(
        self, cycle: CycleState, outcome: ScheduleResult, statuses: dict[str, Status]
    ) -> Obj | None:
        pod = cycle.pod
        if get(pod.obj, "spec", "preemptionPolicy") == "Never":
            return Obj(reason=obstacles.POLICY)
        name = cycle.handle.nominator.node_of.get(pod.key)
        node = cycle.handle.cache.get(name) if name else None
        if node is None:
            return None
        status = statuses.get(node.name) or outcome.pre_filter or outcome.absent
        if status is not None and status.code == UNRESOLVABLE:
            return None
        lister = cycle.handle.lister
        victims = [
            other.key
            for other in node.pods
            if other.priority < pod.priority and is_being_preempted(lister, other)
        ]
        return obstacles.build_wait(node.name, victims) if victims else None

    def _find_candidates(
        self, cycle: CycleState, potential: list[NodeInfo], budgets: list[DisruptionBudget]
    ) -> tuple[list[Candidate], dict[str, Status]]:
        """Dry-run preemption on nodes from a random offset until there are enough candidates."""
        total = len(potential)
        if not total:
            return [], {}
        num_candidates = min(total, max(self.absolute, total * self.percentage // 100))
        start = cycle.draw(total)
        blocks = compile_filters(cycle)
        non_violating: list[Candidate] = []
        violating: list[Candidate] = []
        failures: dict[str, Status] = {}
        for node in potential[start:] + potential[:start]:
            result = select_victims_on_node(cycle, node, blocks, budgets)
            if isinstance(result, Status):
                failures[node.name] = result
            else:
                (violating if result.violations else non_violating).append(result)
            if non_violating and len(non_violating) + len(violating) >= num_candidates:
                break
        return non_violating + violating, failures
