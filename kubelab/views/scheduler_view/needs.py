"""Work out what would have to change for a pod to fit on a node that rejected it.

The scheduler stops at the first filter that rejects a node. This module runs all of the filters, so
the changes that it lists are sufficient. It lists nothing if no change is known to help.
"""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import ApiError
from kubelab.api.etcd_events import has_real_etcd
from kubelab.api.objects import Obj, key_of
from kubelab.control_plane.scheduler.framework.interface import Status
from kubelab.control_plane.scheduler.framework.profile import REGISTRY
from kubelab.control_plane.scheduler.whatif.closest_miss import (
    describe_closest_miss,
    needs_larger_node,
)
from kubelab.explain.health.components import is_unattended
from kubelab.explain.past import find_object
from kubelab.explain.scheduling.attempts import find_attempt
from kubelab.explain.scheduling.scene import MAX_SEARCHED_NODES, is_old_revision
from kubelab.sim.interface.plurals import get_natural_sort_key, join_names
from kubelab.sim.kernel import Event
from kubelab.views.core.controls.control import Refused
from kubelab.views.core.controls.pod_edits import find_workload
from kubelab.views.core.controls.rehearsal import (
    MAX_REHEARSED_PODS,
    Rehearsal,
    rehearse,
    run_to_end,
)
from kubelab.views.scheduler_view.replicas import is_active
from kubelab.views.scheduler_view.rollout import (
    has_starting_replicas,
    list_app_pods,
    list_strategy_changes,
)

MAX_CLOSEST_NODES = 3
RESOURCES_PLUGIN = "NodeResourcesFit"


def find_rejections(
    cluster: ClusterLike, event: int, pod: str, names: list[str]
) -> dict[str, list[Status]]:
    """Return every reason for which each of the named nodes rejects a pod after an event."""
    moment = cluster.at(event=event)
    obj = find_object(moment, "Pod", pod)
    if obj is None or not names:
        return {}
    return dict(cluster.scheduler.refusals(moment, obj, names, cluster.trace[event - 1].ns))


def find_smallest_change(
    cluster: ClusterLike, decision: Event, until: int, is_behind_old_pod: bool
) -> dict[str, str] | None:
    """Find the cheapest change that a fork's scheduler and API server accept for a rejected pod.

    `until` is the end of the story that the user sees, after which the change would be made.
    """
    detail = decision.detail
    if detail["total"] > MAX_SEARCHED_NODES or detail.get("victims"):
        return None
    if has_real_etcd(cluster.world):
        return None
    settings = getattr(cluster.world.components.get(decision.target), "settings", None)
    pod = find_object(cluster.at(event=decision.id), "Pod", detail["pod"])
    # A user's plugin may have side effects, and a nominated pod only waits for its victims to exit.
    if (
        not settings
        or settings.registry != REGISTRY
        or not pod
        or pod["status"].get("nominatedNodeName")
    ):
        return None
    source = _advance_to_change(cluster, decision, pod, until)
    try:
        fix = _find_strategy_change(source, pod) if is_behind_old_pod else None
        return fix or _find_remedy(source, pod)
    except (ApiError, TimeoutError, ConnectionError):
        return None


def list_fix_commands(command: str) -> list[str]:
    """Return what the button that makes a change runs."""
    return [command, "settle"]


def _find_strategy_change(cluster: ClusterLike, pod: Obj) -> dict[str, str] | None:
    """Return a strategy that removes old pods first, if the rollout ends with it."""
    if len(list_app_pods(cluster, pod)) > MAX_REHEARSED_PODS:
        return None
    for words, command in list_strategy_changes(cluster, pod):
        rehearsal = _rehearse_fix(cluster, command)
        pods = _list_active_pods(rehearsal.fork, pod) if rehearsal else []
        is_rolled_out = pods and not any(is_old_revision(one, pod) for one in pods)
        if rehearsal and is_rolled_out and _have_nodes(pods):
            advice = f"Usual fix: {words}, so that old pods stop first."
            return {"text": " ".join([advice, *rehearsal.list_losses()[:1]]), "command": command}
    return None


def _find_remedy(cluster: ClusterLike, pod: Obj) -> dict[str, str] | None:
    """Return the cheapest remedy after which the app's pods get nodes, and what it would undo."""
    is_small = len(list_app_pods(cluster, pod)) <= MAX_REHEARSED_PODS
    for remedy in cluster.scheduler.remedies(key_of(pod)):
        losses: list[str] = []
        # No command adds or repairs a machine, so such a remedy has no button.
        if is_small and remedy.command:
            rehearsal = _rehearse_fix(cluster, remedy.command)
            if rehearsal is None:
                continue
            if not (remedy.is_partial or _have_nodes(_list_active_pods(rehearsal.fork, pod))):
                continue
            # The words of a remedy that preempts already name what is lost.
            losses = [] if remedy.is_preempting else rehearsal.list_losses()
        who = "The recreated pod" if remedy.recreates_pod else "The pod"
        result = f"{who} then fits." if remedy.recreates_pod else ""
        if losses:
            result = losses[0]
        elif remedy.nodes and not remedy.is_preempting:
            nodes = f"on {join_names(list(remedy.nodes))}"
            result = f"{who} then fits {'there' if remedy.has_choice_of_nodes else nodes}."
        text = f"Smallest change: {remedy.words}. {result}".strip()
        return {"text": text, "command": remedy.command}
    return None


def _rehearse_fix(cluster: ClusterLike, command: str) -> Rehearsal | None:
    try:
        return rehearse(cluster, list_fix_commands(command))
    except Refused:
        return None


def _list_active_pods(cluster: ClusterLike, pod: Obj) -> list[Obj]:
    return list(filter(is_active, list_app_pods(cluster, pod)))


def _have_nodes(pods: list[Obj]) -> bool:
    return all(one["spec"].get("nodeName") for one in pods)


def _advance_to_change(cluster: ClusterLike, decision: Event, pod: Obj, until: int) -> ClusterLike:
    """Return the cluster as it will be when the user makes a change to help a rejected pod."""
    if decision.detail.get("recomputed"):
        return cluster
    # Later pods may have taken the room, and the rollout of a change has to keep Ready replicas.
    event = min(until, len(cluster.trace))
    latest = find_object(cluster.at(event=event), "Pod", key_of(pod))
    is_waiting = latest and is_active(latest) and not is_unattended(cluster, event, latest)
    if not (is_waiting and find_attempt(cluster, key_of(pod), event) == decision):
        event = decision.id
    is_deployment = (find_workload(pod) or ("",))[0] == "Deployment"
    source = cluster if event == len(cluster.trace) else cluster.fork(event)
    if is_deployment and has_starting_replicas(source, pod):
        source = source.fork() if source is cluster else source
        run_to_end(source)
    return source


def describe_remedy(refusals: list[Status]) -> str:
    """List everything that a node lacks, or return an empty string if no change would help."""
    changes = [describe_closest_miss(status) for status in refusals]
    if not all(changes) or any(map(needs_larger_node, refusals)):
        return ""
    return " and ".join(changes)


def find_nearest_fits(found: dict[str, list[Status]]) -> list[list[str]]:
    """Return the nodes that are closest to fitting, each with what it lacks."""
    ranking = sorted(
        found, key=lambda node: (_compute_fit_distance(found[node]), get_natural_sort_key(node))
    )
    remedies = ([node, describe_remedy(found[node])] for node in ranking)
    return [remedy for remedy in remedies if remedy[1]][:MAX_CLOSEST_NODES]


def _compute_fit_distance(refusals: list[Status]) -> float:
    """Count a node's rejections. A resource shortage counts as the fraction that is missing."""
    distance = 0.0
    for status in refusals:
        short = status.detail.get("short", {}) if status.plugin == RESOURCES_PLUGIN else {}
        missing = [(row["asks"] - row["free"]) / row["asks"] for row in short.values()]
        distance += max(missing, default=1.0)
    return distance
