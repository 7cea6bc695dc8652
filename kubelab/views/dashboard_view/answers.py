"""Choose the view, and its options, that explains the selected item.

The scheduler view explains why a pod has a node or has none, and the kubelet view what is wrong
with it on that node. A Service is explained by the last request to it, or else by the pods that it
selects. etcd and the controller manager have their own views, and a node or a stopped component
gets a list of the events that affected it.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.explain.apps.autoscalers import AUTOSCALER
from kubelab.explain.health.inference import Stored
from kubelab.explain.past import find_object, split_name
from kubelab.explain.records.outages import list_stopped_components
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject
from kubelab.views.controllers_view.view import KIND as CONTROLLERS
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.inspection.etcd_journal import get_journal
from kubelab.views.core.inspection.items import (
    MAX_SEARCHED_EVENTS,
    explain_item,
    find_decision,
    iter_recent_events,
)
from kubelab.views.core.inspection.topic import Topic
from kubelab.views.core.kind import Kind
from kubelab.views.core.view import View
from kubelab.views.dashboard_view.reasons import KIND as REASONS
from kubelab.views.dashboard_view.tabs import NODE_ROLES, get_clicked_node
from kubelab.views.etcd_view.story_keys import Opened, is_outside_story
from kubelab.views.etcd_view.view import KIND as ETCD
from kubelab.views.kubelet_view.view import KIND as KUBELET
from kubelab.views.owners_view.view import KIND as OWNERS
from kubelab.views.owners_view.view import OWNER_KINDS
from kubelab.views.raft_view.view import KIND as RAFT
from kubelab.views.request_parts.chapters import PROGRAMS
from kubelab.views.request_parts.hops import OUTSIDE, parse_host_port
from kubelab.views.scheduler_view.view import KIND as SCHEDULER
from kubelab.views.traffic_view.view import KIND as TRAFFIC


def build_panel(shown: Any, kind: Kind, options: dict[str, Any], cursor: Cursor) -> dict[str, Any]:
    """Return another view's frame, positioned at its last stop before the cursor."""
    focus = _find_last_stop(shown, kind, options, cursor.event)
    return {
        "kind": kind.name,
        "verdict": explain_item(get_desk(shown).selection or ("", ""), shown, cursor),
        "frame": kind.frame(shown, Cursor(cursor.event, focus, 999), options),
    }


def open_explanation(cluster: ClusterLike, cursor: Cursor) -> View | None:
    """Open the view that explains the selection, with a headline that matches its picture."""
    chosen, item = choose_explanation(cluster, cursor), get_desk(cluster).selection
    if chosen is None or item is None:
        return None
    kind, options = chosen
    if kind is KUBELET and not cursor.read_problems(cluster).find(Subject(*item)):
        kind = SCHEDULER if find_decision(cluster, item[1], cursor.event) else kind
    return View(cluster, kind, options | {"item": item}, by="decision")


def _find_request(
    cluster: ClusterLike, event: int, is_wanted: Callable[[str, str], bool]
) -> Event | None:
    """Return the start of the last request whose pod and host are wanted."""
    for item in iter_recent_events(cluster, event):
        if item.verb in PROGRAMS and item.target.startswith("tools/"):
            pod, url = item.detail.get("pod"), item.detail.get("url")
            if pod and url and is_wanted(pod, parse_host_port(url)[0]):
                return item
    return None


def find_selected_request(cluster: ClusterLike, event: int) -> Event | None:
    """Return the last request from the selected pod or to the selected Service, or else any."""
    kind, name = get_desk(cluster).selection or ("", "")
    if kind == "Service":
        return _find_request_to(cluster, name, event)
    return _find_request(cluster, event, lambda pod, _: kind != "Pod" or pod == name)


def build_request_options(start: Event) -> dict[str, object]:
    """Return the options with which the traffic view shows a request, and never repeats it."""
    detail = start.detail
    return {
        "pod": detail.get("pod") or OUTSIDE,
        "url": detail.get("url"),
        "protocol": "TCP",
        "is_recorded": True,
    }


def choose_tab_view(shown: Any, tab: str, cursor: Cursor) -> dict[str, Any] | None:
    """Return the options that narrow a tab's view to the clicked item, or else to nothing."""
    topic = Topic(shown, cursor)
    kind, name = topic.clicked or ("", "")
    if tab == "scheduler":
        return {"pod": name if kind == "Pod" else None}
    if tab in ("node", "kubelet"):
        node = get_clicked_node(shown, *NODE_ROLES) if topic.clicked else ""
        pod = topic.clicked_pod
        return {"pod": pod or None, "node": None if pod else node or None}
    if tab == "etcd":
        key = get_journal(shown).find_key(kind, name) if kind else ""
        opened = Opened(key, cursor.event) if key else None
        owner = key if key and find_object(cursor.read_store(shown), kind, name) else ""
        if owner and is_outside_story(shown, cursor.event, owner):
            # The headline tells the story, so the object only gets a row beside the story's.
            owner = ""
        return {"owner": owner, "opened": opened}
    if tab == "traffic":
        return {"hpa": name} if kind == AUTOSCALER else None
    if tab != "request":
        return None
    start = find_selected_request(shown, cursor.event)
    options = build_request_options(start) if start else {}
    node = get_clicked_node(shown, "kube-proxy")
    return options | {"node": node} if node else options


def choose_explanation(shown: Any, cursor: Cursor) -> tuple[Kind, dict[str, Any]] | None:
    """Return the view that explains the selection, and its options."""
    selection = get_desk(shown).selection
    if selection is None:
        return None
    kind, name = selection
    around = {"namespace": split_name(name)[0] or "default", "only": selection}
    if kind == "Pod":
        pod = find_object(cursor.read_store(shown), "Pod", name)
        return (KUBELET if get(pod, "spec", "nodeName") else SCHEDULER), {"pod": name}
    if kind == "Service":
        is_served = name in Stored(shown.at(event=cursor.event), 0).served
        last = _find_request_to(shown, name, cursor.event) if is_served else None
        return (TRAFFIC, build_request_options(last)) if last else (OWNERS, around)
    if kind in OWNER_KINDS:
        return OWNERS, around
    if kind == "component" and name not in list_stopped_components(shown, cursor.event):
        return _choose_component_view(shown, name)
    return (REASONS, {"name": name}) if kind in ("Node", "component") else None


def _find_request_to(shown: Any, service: str, event: int) -> Event | None:
    """Return the start of the last request to a Service."""
    obj = find_object(shown.at(event=event), "Service", service)
    namespace, short = split_name(service)
    if obj is None:
        return None
    names = [short] if namespace == "default" else []
    names += [f"{short}.{namespace}", str((obj.get("spec") or {}).get("clusterIP"))]
    domain = f"{short}.{namespace}.svc"
    return _find_request(shown, event, lambda _, host: host in names or host.startswith(domain))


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
