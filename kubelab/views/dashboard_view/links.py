"""The controls that lead from one view of the workbench to another."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.explain.apps.autoscalers import AUTOSCALER
from kubelab.explain.health.inference import is_ready
from kubelab.explain.health.routes import ROUTING_KINDS
from kubelab.explain.past import find_object
from kubelab.explain.records.actions import get_action_log
from kubelab.sim.links import get_role
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.controls import objects, workloads
from kubelab.views.core.controls.control import Control, make_menu
from kubelab.views.core.view import View
from kubelab.views.dashboard_view.attention import list_problems
from kubelab.views.dashboard_view.chapter_requests import find_creation, find_request
from kubelab.views.dashboard_view.tabs import MAP, NODE_ROLES

if TYPE_CHECKING:
    from kubelab.views.dashboard_view.view import Workbench

MAX_PROBLEMS = 12
# The latest requests, among which a finished pod's own is looked for.
MAX_REQUESTS = 20
# What a learner may ask about a healthy object.
QUESTIONS = {
    **dict.fromkeys(workloads.KINDS, "What does it own?"),
    "Pod": "Why is it on {}?",
    "Node": "What has happened to it?",
    "Service": "Where does it send requests?",
}
# The views that explain a kind of object or a component's role, and the label of each entry.
VIEWS = {
    **dict.fromkeys(workloads.KINDS, (("controllers", "Show the controllers at work"),)),
    "Pod": (("request", "Follow a request from it"),),
    "Service": (("request", "Follow a request to it"),),
    AUTOSCALER: (("traffic", "Why this many pods?"),),
    "load": (("traffic", "How are the requests doing?"),),
    "scheduler": (("scheduler", "How does it decide?"),),
    "etcd": (("etcd", "What does it store?"), ("raft", "Show its members' logs")),
    "apiserver": (
        ("api_server", "How does it handle a request?"),
        ("timeline", "Who talks to it?"),
    ),
    "controller-manager": (("controllers", "What are the controllers doing?"),),
    "operator": (("controllers", "What is it doing?"),),
    "coredns": (("dns", "How is a name looked up?"),),
    "kube-proxy": (("request", "How is a request routed?"),),
    **dict.fromkeys(NODE_ROLES, (("node", "How does it run a pod?"),)),
}


def list_links(shown: View, bench: Workbench) -> list[Control]:
    """Return the selection's links, and the list of problems or the switch between two panes."""

    def link(name: str, label: str, target: str, item: tuple[str, str] | None = None) -> Control:
        def follow(view: View, _: str) -> None:
            view.desk.selection = item or view.desk.selection
            bench.look_inside(target)

        return Control(name, label, apply=follow, place="selection")

    tab, (kind, name) = bench.tab, shown.desk.selection or ("", "")
    targets = VIEWS.get(get_role(name) if kind == "component" else kind, ())
    question, is_healthy = _choose_question(shown, kind, name)
    if question:
        # Only a healthy pod can send a request, but any pod may have sent one.
        is_idle = kind == "Pod" and not (is_healthy or _has_sent_request(shown.cluster, name))
        targets = (("why", question), *(() if is_idle else targets))
    if kind[:1].isupper():
        targets = (*targets, ("etcd", "Show its key in etcd"))
    links = [link(target, label, target) for target, label in targets if target != tab]
    if bench.can_look_inside:
        links = _add_requests(shown, bench, links)
    is_question = bool(links) and links[0].label.endswith("?")
    controls = [replace(links[0], style="link"), *links[1:]] if is_question else links
    if tab in ("etcd", "raft"):
        controls.append(Control("pane-divider", "|", "note", at=("", -72, 0)))
        for pane, label, x in (("etcd", "Keys", -81), ("raft", "Members", -1)):
            switch = replace(link(f"pane-{pane}", label, pane), style="link", at=("", x, 0))
            controls.append(replace(switch, type="note", style="strong") if pane == tab else switch)
    elif tab == MAP and (problems := list_problems(shown.cluster, shown.cursor)):
        label = f"Needs attention: {len(problems)}"
        controls.append(Control("problems", label, apply=lambda *_: bench.look_inside("app")))
    elif tab == "app" and (problems := list_problems(shown.cluster, shown.cursor)):
        entries = []
        for index, one in enumerate(problems[:MAX_PROBLEMS]):
            # No view says more about a route than its entry does, so the map opens its details.
            target = MAP if one["kind"] in ROUTING_KINDS else "why"
            item = one["kind"], one["name"]
            entries.append(link(f"problem-{index}", one["text"], target, item))
        controls.append(make_menu("problems", "Explain", *entries))
    return controls


def _has_sent_request(cluster: ClusterLike, pod: str) -> bool:
    starts = (cluster.trace[one - 1] for one in get_action_log(cluster).requests[-MAX_REQUESTS:])
    return any(one.detail.get("pod") == pod and "url" in one.detail for one in starts)


def _add_requests(shown: View, bench: Workbench, links: list[Control]) -> list[Control]:
    """Say which request the API server's link opens, or add a link to a pod's admission."""
    cluster, (kind, name) = shown.cluster, shown.desk.selection or ("", "")
    if kind == "Pod" and (creation := find_creation(cluster, name, shown.player.shared.event)):

        def follow(view: View, _: str) -> None:
            bench.look_inside("api_server", request=creation)

        admission = Control(
            "admission", "Show how it was admitted", apply=follow, place="selection"
        )
        return sorted([*links, admission], key=lambda one: one.name == "etcd")
    if links and links[0].name == "api_server" and (cursor := bench.find_map_chapter()):
        request = find_request(cluster, cursor)
        if request and not request.is_own:
            return [replace(links[0], label="How did it handle your request?"), *links[1:]]
    return links


def _choose_question(shown: View, kind: str, name: str) -> tuple[str, bool]:
    """Return what a learner is most likely to ask about an item, and whether it is healthy."""
    if kind == "component":
        is_stopped = objects.is_stopped(shown.cluster, name)
        return ("Why is it stopped?" if is_stopped else ""), not is_stopped
    if kind not in QUESTIONS:
        return "", True
    problems = shown.cursor.read_problems(shown.cluster)
    obj = find_object(problems.stored.moment, kind, name)
    node = get(obj, "spec", "nodeName")
    if obj is None or get(obj, "status", "phase") in ("Succeeded", "Failed"):
        return "What happened to it?", False
    if get(obj, "metadata", "deletionTimestamp"):
        return "Why is it still here?", False
    if kind == "Pod" and not is_ready(obj):
        return ("Why is it not Ready?" if node else "Why is it Pending?"), False
    if problems.find(Subject(kind, name)) is not None:
        return "What is wrong with it?", False
    return QUESTIONS[kind].format(node), True
