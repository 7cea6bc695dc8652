"""Choose the view, and its options, that explains the selected item.

An unscheduled pod is explained by the scheduler view, and a bound pod by the kubelet view. A
Service is explained by the last request to it, or else by the pods that it selects. etcd and the
controller manager have their own views, and a node or a stopped component gets a list of the events
that affected it.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import kinds
from kubelab.explain.index import index_of
from kubelab.explain.inference import Stored
from kubelab.explain.outages import list_stopped_components
from kubelab.explain.past import find_object, split_name
from kubelab.sim.kernel import Event
from kubelab.views.controllers_view.view import KIND as CONTROLLERS
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.kind import Kind
from kubelab.views.dashboard_view.reasons import KIND as REASONS
from kubelab.views.etcd_view.view import KIND as ETCD
from kubelab.views.kubelet_view.life import get_pod
from kubelab.views.kubelet_view.view import KIND as KUBELET
from kubelab.views.owners_view.view import KIND as OWNERS
from kubelab.views.owners_view.view import OWNER_KINDS
from kubelab.views.raft_view.view import KIND as RAFT
from kubelab.views.request_view.traffic import KIND as TRAFFIC
from kubelab.views.request_view.traffic import PROGRAMS, parse_host_port
from kubelab.views.scheduler_view.view import KIND as SCHEDULER

# The maximum number of events to search for the last one about the selection.
MAX_SEARCHED_EVENTS = 20_000
KINDS = {
    kind.name: kind
    for kind in (KUBELET, SCHEDULER, OWNERS, RAFT, ETCD, CONTROLLERS, TRAFFIC, REASONS)
}


def build_panel(shown: Any, kind: Kind, options: dict[str, Any], cursor: Cursor) -> dict[str, Any]:
    """Return another view's frame, positioned at its last stop before the cursor."""
    focus = _find_last_stop(shown, kind, options, cursor.event)
    panel = {
        "kind": kind.name,
        "verdict": "",
        "frame": kind.frame(shown, Cursor(cursor.event, focus, 999), options),
    }
    if kind is KUBELET:
        panel["verdict"] = _explain_pod(shown, options["pod"], cursor.event)
    return panel


def explain_selection(cluster: Any, cursor: Cursor, options: dict[str, Any]) -> str:
    """Return the headline of the Why tab for a pod, or an empty string for anything else."""
    is_about_pod = get_desk(cluster).selection == ("Pod", options.get("pod"))
    return _explain_pod(cluster, options["pod"], cursor.event) if is_about_pod else ""


def choose_tab_view(shown: Any, tab: str, cursor: Cursor) -> tuple[Kind, dict[str, Any]] | None:
    """Return the view and options for a tab, narrowed to the selection where that applies."""
    kind, name = get_desk(shown).selection or ("", "")
    if tab == "scheduler":
        return SCHEDULER, {"pod": name if kind == "Pod" else None}
    if tab == "etcd":
        known = next((each for each in kinds.ALL if each.kind == kind), None)
        there = (
            known is not None and find_object(shown.at(event=cursor.event), kind, name) is not None
        )
        prefix = f"{known.prefix}{name}" if known is not None and there else "/registry/"
        return ETCD, {"prefix": prefix, "noise": False}
    if tab == "request":
        wanted = _get_last_request_to(shown, name, cursor.event) if kind == "Service" else None
        wanted = wanted or _get_last_request_from(
            shown, name if kind == "Pod" else "", cursor.event
        )
        return (TRAFFIC, wanted) if wanted is not None else None
    return None


def _get_last_request_from(shown: Any, pod: str, event: int) -> dict[str, Any] | None:
    """Return the traffic view's options for a pod's last request, or for any pod's if it is
    empty.
    """
    for index in range(event - 1, max(event - MAX_SEARCHED_EVENTS, 0) - 1, -1):
        item = shown.trace[index]
        if item.verb in PROGRAMS and item.target.startswith("tools/") and item.detail.get("url"):
            if pod in ("", item.detail.get("pod")):
                return {
                    "pod": item.detail.get("pod"),
                    "url": item.detail.get("url"),
                    "protocol": "TCP",
                }
    return None


def _last_failure(cluster: Any, pod: str, until: int) -> Event | None:
    """Find the failed probe or the container exit that explains why a pod is unhealthy."""
    restart = unready = None
    killed_by_probe = False
    for number in index_of(cluster, "pods", get_pod).list_until(pod, until):
        event = cluster.trace[number - 1]
        detail = event.detail
        if detail.get("arrives"):
            restart, unready, killed_by_probe = None, None, False
        elif detail.get("outcome") and detail.get("probe") == "readiness":
            unready = None if detail["outcome"] == "success" else event
        elif detail.get("outcome") == "failure":
            if detail.get("in_a_row", 0) >= detail.get("threshold", 1):
                restart, killed_by_probe = event, True
        elif detail.get("ended") and detail.get("exit_code") is not None:
            # After a failed liveness probe, the container's exit is only the consequence.
            if detail["exit_code"] and not killed_by_probe:
                restart = event
        elif event.verb == "start_container":
            killed_by_probe = False
    return restart or unready


def _explain_pod(shown: Any, pod: str, event: int) -> str:
    """Narrate a pod's most recent failure or, if it has had none, its scheduling decision."""
    failure = _last_failure(shown, pod, event)
    if failure is not None:
        return str(shown.tell(failure))
    for index in range(event - 1, max(event - MAX_SEARCHED_EVENTS, 0) - 1, -1):
        item = shown.trace[index]
        if item.verb == "schedule_one" and item.detail.get("pod") == pod:
            return str(shown.tell(item))
    return ""


def choose_explanation(shown: Any, cursor: Cursor) -> tuple[Kind, dict[str, Any]] | None:
    """Return the view that explains the selection, and its options."""
    selection = get_desk(shown).selection
    if selection is None:
        return None
    kind, name = selection
    around = {"namespace": split_name(name)[0] or "default", "only": selection}
    if kind == "Pod":
        pod = find_object(shown.at(event=cursor.event), "Pod", name)
        bound = pod is not None and bool((pod.get("spec") or {}).get("nodeName"))
        return (KUBELET if bound else SCHEDULER), {"pod": name}
    if kind == "Service":
        last = _get_last_request_to(shown, name, cursor.event)
        return (TRAFFIC, last) if last else (OWNERS, around)
    if kind in OWNER_KINDS:
        return OWNERS, around
    if kind == "component" and name not in list_stopped_components(shown, cursor.event):
        return _choose_component_view(shown, name)
    return (REASONS, {"name": name}) if kind in ("Node", "component") else None


def _get_last_request_to(shown: Any, service: str, event: int) -> dict[str, Any] | None:
    """Return the traffic view's options for the last request to a Service, or None."""
    obj = find_object(shown.at(event=event), "Service", service)
    namespace, short = split_name(service)
    if obj is None or service not in Stored(shown.at(event=event), 0).served:
        return None
    names = [short] if namespace == "default" else []
    names += [f"{short}.{namespace}", str((obj.get("spec") or {}).get("clusterIP"))]
    for index in range(event - 1, max(event - MAX_SEARCHED_EVENTS, 0) - 1, -1):
        item = shown.trace[index]
        if item.verb in PROGRAMS and item.target.startswith("tools/"):
            url = str(item.detail.get("url") or item.detail.get("host") or "")
            host = parse_host_port(url)[0]
            if host in names or host.startswith(f"{short}.{namespace}.svc"):
                return {
                    "pod": item.detail.get("pod"),
                    "url": item.detail.get("url"),
                    "protocol": "TCP",
                }
    return None


def _choose_component_view(shown: Any, name: str) -> tuple[Kind, dict[str, Any]] | None:
    if name.startswith("etcd-"):
        if "etcd-2" in shown.world.components:
            return RAFT, {"beats": False}
        return ETCD, {"prefix": "/registry/", "noise": False}
    if name == "controller-manager":
        return CONTROLLERS, {"controller": None}
    if name == "scheduler":
        return SCHEDULER, {"pod": None}
    return None


def _find_last_stop(shown: Any, kind: Kind, options: dict[str, Any], event: int) -> int:
    """Return the ID of a view's last stop up to an event, or 0 if there is none."""
    test: Any = kind.matters(shown, "decision", options)
    for index in range(event - 1, max(event - MAX_SEARCHED_EVENTS, 0) - 1, -1):
        is_stop = test(shown.trace[index])
        if kind is TRAFFIC and index + 1 in test.members:
            # The traffic view's filter only recognizes a request's events in chronological order.
            later = (at + 1 for at in range(index + 1, event) if test(shown.trace[at]))
            return max(later, default=index + 1)
        if is_stop:
            return index + 1
    return 0
