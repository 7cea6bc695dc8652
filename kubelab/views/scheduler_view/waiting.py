"""Describe a pod that has no decision to show: it waits, or it got its node in another way."""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.origins import was_bound_before_history
from kubelab.api.objects import EMPTY, Obj, controller_of, get, key_of, uid_of
from kubelab.explain.captions import Caption
from kubelab.explain.health.components import describe_unattended, is_unattended
from kubelab.explain.health.problems import Problems
from kubelab.explain.index import MAX_SCANNED_EVENTS, index_of
from kubelab.explain.past import find_object
from kubelab.explain.scheduling.attempts import find_attempt, get_event_pod
from kubelab.explain.scheduling.scene import RESOURCES
from kubelab.explain.sentences import to_upper
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.templates import format_subject
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.evidence import compute, constant
from kubelab.views.core.drawing.stand_ins import get_stand_in_name
from kubelab.views.scheduler_view import queue
from kubelab.views.scheduler_view.bars import Frame
from kubelab.views.scheduler_view.decided import summarize_requests
from kubelab.views.scheduler_view.shown import Shown


def describe_waiting(
    cluster: ClusterLike, cursor: Cursor, shown: Shown, waiting: list[dict[str, str]]
) -> Frame:
    """Say why there is no decision. If no scheduler can take the first waiting pod, mark it."""
    scene = shown.scene
    data = _describe_stand_in(cluster, cursor, shown.key)
    if shown.is_earlier:
        data["is_earlier"] = True
    if shown.is_namesake:
        data["is_namesake"] = True
        data["sentence"] = "The scheduler has seen only an earlier pod of this name."
    if shown.is_announced:
        # Its requests get no blocks in the nodes' bars, which would show where it fits.
        data |= {"is_announced": True, "requests": dict.fromkeys(RESOURCES, 0)}
    if shown.pod and get(shown.pod, "spec", "nodeName"):
        data |= _describe_bound(cluster, cursor, shown.pod)
    if not any(data.values()) and (
        outcome := explain_unqueued(cluster, cursor.event, shown.moment, shown.key)
    ):
        data["outcome"] = list(outcome)
    if waiting and shown.key in ("", waiting[0]["name"]):
        pending = find_object(shown.moment, "Pod", waiting[0]["name"])
        if pending and is_unattended(cluster, cursor.event, pending):
            waiting[0]["state"] = "unattended"
            if obstacle := describe_unattended(cluster, cursor.event, pending):
                data["obstacle"] = data["sentence"] = obstacle
    if scene.pod is not None:
        spec = constant(scene.pod["spec"]) if shown.is_announced else scene.cite(scene.pod, "spec")
        requests = {
            "cpu": compute("CPU requests", spec),
            "memory": compute("memory requests", spec),
        }
        data["needs"] = [summarize_requests(requests), *scene.requirements.summary]
    return data


def explain_unqueued(
    cluster: ClusterLike, event: int, moment: SnapshotLike, key: str
) -> Caption | None:
    """Say why a pod has never been in the scheduler's queue, and what became of it."""
    name, pod = key.rpartition("/")[2], find_object(moment, "Pod", key) if key else None
    if pod and not get(pod, "spec", "nodeName"):
        title = f"Pod {name} stays out of the scheduler's queue"
        if gates := [gate["name"] for gate in get(pod, "spec", "schedulingGates") or ()]:
            return Caption(
                title, f"It has the scheduling gate {join_names(gates)}.", is_failure=True
            )
        claim = queue.find_missing_claim(moment, pod)
        return Caption(title, f"Its resource claim {claim} does not exist.") if claim else None
    arrival = index_of(cluster, "scheduling", get_event_pod).find_last(key, event)
    if not arrival or cluster.trace[arrival - 1].verb != "watched":
        return None
    then = cluster.at(event=arrival)
    first = find_object(then, "Pod", key)
    node = get(first, "spec", "nodeName")
    binding = index_of(cluster, "bindings", _get_bound_pod).find_last(key, event)
    if not (first and node) or (binding and binding > arrival):
        return None
    if get(controller_of(first), "kind") == "Node":
        why = f"It is a static pod, which the kubelet of {node} runs from a file."
        return Caption(f"Pod {name} bypasses the scheduler", why)
    title = f"Pod {name} bypasses the scheduler, because its spec.nodeName is already {node}"
    if pod is None:
        missing = "" if find_object(then, "Node", node) else f"{node} does not exist, and "
        return Caption(title, to_upper(f"{missing}the pod has since been deleted."), bool(missing))
    problem = Problems(cluster, event, moment).find_for(pod)
    if problem and problem.is_lasting:
        return Caption(title, f"No filter has checked it, and {problem.root.text}.", True)
    return Caption(title, "No filter or score applies to such a pod.")


def _describe_bound(cluster: ClusterLike, cursor: Cursor, pod: Obj) -> Frame:
    data: Frame = {"predates": was_bound_before_history(cluster.world, pod)}
    is_cut = cluster.trace.begins or len(cluster.trace) > MAX_SCANNED_EVENTS
    events = index_of(cluster, "scheduling", get_event_pod)
    if is_cut and not events.find_last(key_of(pod), cursor.event):
        data["is_history_cut"] = True
    return data | _describe_other_binder(cluster, cursor, pod)


def _get_bound_pod(event: Event) -> str:
    detail = event.detail
    return f"{detail.get('namespace')}/{detail.get('name')}" if "binds" in detail else ""


def _describe_other_binder(cluster: ClusterLike, cursor: Cursor, pod: Obj) -> dict[str, str]:
    """Say who bound a pod, if it was a real program or a client instead of a scheduler."""
    number = index_of(cluster, "bindings", _get_bound_pod).find_last(key_of(pod), cursor.event)
    if not number:
        return {}
    request, node = cluster.trace[number - 1], pod["spec"]["nodeName"]
    role, _, name = request.actor.partition("/")
    waiting = find_object(cluster.at(event=number), "Pod", key_of(pod))
    if role.startswith("scheduler") or get(waiting, "metadata", "uid") != uid_of(pod):
        return {}
    if role == "outside":
        why = "It runs outside the simulation, so its filters and scores cannot be shown."
        return {
            "binder": f"{name} bound this pod to {node}. {why}",
            "sentence": f"{name} bound this pod.",
        }
    wanted = pod["spec"].get("schedulerName") or "default-scheduler"
    wait = "a scheduler" if wanted == "default-scheduler" else f"its own scheduler, {wanted}"
    text = f"A client bound this pod to {node}: the pod was waiting for {wait}."
    return {"binder": text, "sentence": text}


def _describe_stand_in(cluster: ClusterLike, cursor: Cursor, pod: str) -> dict[str, Any]:
    """Describe the user's own scheduler and its choice. It records no filters or scores."""
    attempt = find_attempt(cluster, pod, cursor.focus or cursor.event) if pod else None
    choice = attempt.detail if attempt else EMPTY
    name = choice.get("stand_in") or get_stand_in_name(cluster, "scheduler", cursor.event)
    if not name:
        return {}
    node, sentence = choice.get("node"), ""
    if cursor.focus:
        focus, subject = cluster.trace[cursor.focus - 1], format_subject("scheduler")
        if node and focus.verb == "response" and focus.detail.get("code") == 201:
            sentence = f"{name} has bound {pod.rpartition('/')[2]} to {node}."
        elif get_stand_in_name(cluster, "scheduler", focus.id) == name:
            text = cluster.tell(focus)
            sentence = name + text.removeprefix(subject) if text.startswith(subject) else ""
    return {
        "stand_in": name,
        "sentence": sentence,
        "winner": node,
        "is_attempt": attempt is not None and attempt.id == cursor.focus,
    }
