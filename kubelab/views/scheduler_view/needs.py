"""Work out what would have to change for a pod to fit on a node that rejected it.

The scheduler stops at the first filter that rejects a node. This module runs all of the filters, so
the changes that it lists are sufficient. It lists nothing if no change is known to help.
"""

from __future__ import annotations

__lazy_modules__ = ["kubelab.explain.checkup.losses", "kubelab.explain.checkup.trials"]

from functools import partial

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
from kubelab.explain.checkup.losses import list_drawbacks
from kubelab.explain.checkup.trials import Goal, Trial, Verdict, read_stored, try_change
from kubelab.explain.health.components import is_unattended
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.links.objects import find_author
from kubelab.explain.health.placement import describe_absent_devices
from kubelab.explain.past import find_object
from kubelab.explain.scheduling.attempts import find_attempt
from kubelab.explain.scheduling.scene import MAX_SEARCHED_NODES, is_old_revision
from kubelab.sim.interface.plurals import get_natural_sort_key, join_names
from kubelab.sim.kernel import Event
from kubelab.views.core.controls.control import Refused
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.controls.pod_edits import find_workload
from kubelab.views.core.controls.rehearsal import (
    MAX_REHEARSED_PODS,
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
        trial = _try_fix(cluster, pod, command, partial(_is_rolled_out, pod))
        if trial.verdict is Verdict.FIX:
            advice = f"Usual fix: {words}, so that old pods stop first."
            return {
                "text": " ".join([advice, *_list_drawbacks(cluster, trial)[:1]]),
                "command": command,
            }
    return None


def _find_remedy(cluster: ClusterLike, pod: Obj) -> dict[str, str] | None:
    """Return the first remedy after which the app's pods get nodes, and what it would undo."""
    is_small = len(list_app_pods(cluster, pod)) <= MAX_REHEARSED_PODS
    for remedy in cluster.scheduler.remedies(key_of(pod)):
        if remedy.is_guess:
            return {"text": f"Did you mean to {remedy.words}?", "command": remedy.command}
        drawbacks: list[str] = []
        # No command adds or repairs a machine, so such a remedy has no button.
        if is_small and remedy.command:
            goal = partial(_is_placed, pod, is_partial=remedy.is_partial)
            trial = _try_fix(cluster, pod, remedy.command, goal, may_preempt=remedy.is_preempting)
            if trial.verdict is not Verdict.FIX:
                continue
            # The words of a remedy that preempts already name what is lost.
            drawbacks = [] if remedy.is_preempting else _list_drawbacks(cluster, trial)
        who = "The recreated pod" if remedy.recreates_pod else "The pod"
        result = f"{who} then fits." if remedy.recreates_pod else ""
        if drawbacks:
            result = drawbacks[0]
        elif remedy.nodes and not remedy.is_preempting:
            nodes = f"on {join_names(list(remedy.nodes))}"
            result = f"{who} then fits {'there' if remedy.has_choice_of_nodes else nodes}."
        # Only what the user has probably meant costs less than an edit of one line.
        title = "Likely fix" if remedy.cost < 1 else "Smallest change"
        return {"text": f"{title}: {remedy.words}. {result}".strip(), "command": remedy.command}
    absent = describe_absent_devices(pod, cluster.moment().list("Node"))
    return {"text": absent, "command": ""} if absent else None


def _try_fix(
    cluster: ClusterLike, pod: Obj, command: str, goal: Goal, *, may_preempt: bool = False
) -> Trial:
    """Try a change as its button would make it, followed by End."""

    def press(fork: ClusterLike) -> None:
        try:
            get_journal(fork).run(list_fix_commands(command))
        except Refused as error:
            raise ValueError(error) from error
        run_to_end(fork)

    app = get_subject(find_author(read_stored(cluster), pod))
    return try_change(cluster, press, goal, spared=[app], may_preempt=may_preempt)


def _list_drawbacks(cluster: ClusterLike, trial: Trial) -> list[str]:
    return list_drawbacks(read_stored(cluster), read_stored(trial.fork))


def _is_placed(pod: Obj, fork: ClusterLike, *, is_partial: bool) -> bool:
    return is_partial or _have_nodes(_list_active_pods(fork, pod))


def _is_rolled_out(pod: Obj, fork: ClusterLike) -> bool:
    pods = _list_active_pods(fork, pod)
    return bool(pods) and _have_nodes(pods) and not any(is_old_revision(one, pod) for one in pods)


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
