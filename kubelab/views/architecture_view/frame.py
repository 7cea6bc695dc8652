"""Collect what the map shows at a moment: components, nodes, stored objects and messages."""

from __future__ import annotations

from itertools import chain
from typing import Any

from kubelab.addons.autoscaler.findings import DELETION_CANDIDATE_TAINT
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import Obj, get, key_of, labels_of, name_of
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import CORDONED
from kubelab.control_plane.controllers.podautoscaler.horizontal import HorizontalController
from kubelab.explain.chapters.chapter import Chapter
from kubelab.explain.cut import Cut
from kubelab.explain.index import Index, index_of
from kubelab.explain.past import find_object, split_name
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import list_leading
from kubelab.explain.readers.transitions import PRESSURES
from kubelab.explain.records.outages import Outages
from kubelab.explain.traffic.deliveries import find_delivery
from kubelab.network.load_balancer import is_manual
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.sim.kernel import Event, World
from kubelab.sim.links import get_role
from kubelab.sim.records.reason_names import DecisionReason
from kubelab.sim.records.reasons import Subject, get_reason
from kubelab.views.architecture_view import steps
from kubelab.views.architecture_view.facts import obstacles, store, traffic
from kubelab.views.architecture_view.facts.cards import Cards
from kubelab.views.architecture_view.facts.control_loop import describe_control_loop
from kubelab.views.architecture_view.facts.disk_rows import list_disks
from kubelab.views.architecture_view.facts.gauges import add_readings
from kubelab.views.architecture_view.facts.node_groups import describe_node_groups
from kubelab.views.architecture_view.facts.pod_marks import (
    list_gone_pods,
    list_waiting_pods,
    mark_pods,
    rank_pods,
)
from kubelab.views.architecture_view.facts.pod_rows import CONTROL_PLANE, describe_pods
from kubelab.views.architecture_view.facts.request_path import find_path
from kubelab.views.architecture_view.facts.requests import add_requests, describe_allocation
from kubelab.views.architecture_view.facts.static_pods import add_static_pods, list_expired_servers
from kubelab.views.architecture_view.facts.story_state import (
    StoryState,
    find_ending,
    find_story,
    get_setup_end,
)
from kubelab.views.architecture_view.facts.versions import Version
from kubelab.views.architecture_view.layout import MAX_DETAILED_NODES
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.evidence import Fact, cite, cite_object, compute
from kubelab.views.core.drawing.stand_ins import get_stand_in_names
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.inspection.decisions import is_refusal
from kubelab.views.core.inspection.etcd_journal import get_key_of
from kubelab.views.core.inspection.topic import Topic

Frame = dict[str, Any]

ZONE = "topology.kubernetes.io/zone"
CARRIERS = ("apiserver", "etcd", "runtime")
ADD_ONS = (
    "operator",
    "outside",
    "metrics-server",
    "prometheus-adapter",
    "cluster-autoscaler",
    "kubeadm",
)


def _get_event_topic(event: Event) -> str:
    """Index the events from which the map reads state that is not stored in an object."""
    detail = event.detail
    if "change" in detail and steps.is_write(event):
        return "write"
    if "routing" in detail:
        return "routing"
    is_election = "leads" in detail or (
        get_reason(detail) in (DecisionReason.LEAD, DecisionReason.STOP_LEADING)
    )
    if is_election or ("role" in detail and event.target.startswith("etcd")):
        return f"role/{event.target}"
    return "request" if traffic.is_finished_request(event) else ""


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> Frame:
    """Return the data for the moment and the step that a cursor points to.

    With the option `events`, the step is a whole chapter or decision, which consists of those
    events. With `requests`, nodes show what their pods request.
    """
    trace, is_whole = cluster.trace, bool(options.get("events"))
    index = index_of(cluster, "architecture", _get_event_topic)
    if cursor.event == get_setup_end(cluster) and not is_whole:
        cursor = cursor._replace(focus=0)
    cut, story = cursor.get_cut(), find_story(cluster, cursor.event)
    last = find_ending(cluster, story, cursor)
    state = StoryState(cluster, story, cut, last.ending if last else None)
    topic = Topic(cluster, cursor._replace(chapter=last or cursor.chapter))
    numbers = options.get("events") or ([cursor.focus] if cursor.focus else [])
    events = [trace[number - 1] for number in numbers]
    chapter = cursor.chapter if is_whole else None
    leading = list_leading(chapter.milestones) if chapter else []
    # The actors are those of the events that a chapter's words begin with.
    acting = [trace[one.event - 1] for one in leading] or events
    events = sorted(events, key=lambda one: one.id != acting[0].id)
    event = events[0] if events else None
    messages = steps.get_step_messages(trace, event, is_whole=is_whole) if event else []
    if event and chapter:
        is_hold = bool(leading and leading[0].hold)
        messages = [] if is_hold else steps.add_arrival(cluster, chapter, event, messages)
    server, stages = steps.get_api_stages(trace, event, messages) if event else ("", {})
    hops = [steps.describe_hop(trace, message, is_brief=is_whole) for message in messages]
    if event and is_refusal(event):
        hops[-1]["failed"] = True
    if delivery := find_delivery(trace, leading[0]) if leading else None:
        hops = [steps.describe_delivery(delivery)]
    recent = traffic.read_traffic(state, index)
    involved = _list_involved(hops, acting, chapter)
    if delivery and delivery.translation:
        involved.append(f"kube-proxy/{delivery.translation.node}")
    data: Frame = {
        "focus": cursor.focus,
        "is_whole": is_whole,
        "shows_requests": bool(options.get("requests")),
        "has_switches": hasattr(cluster, "faults"),
        "components": _list_components(cluster, index, cursor.event),
        "acts": steps.get_event_handler(event) if event else None,
        "involved": involved,
        "controller": steps.get_controller_name(event) if event else "",
        "is_autoscaling": bool(event and steps.get_controller(event) == HorizontalController.name),
        "hops": hops,
        "stages": {server: stages},
        "stored": store.describe_writes(cluster, events),
        "flows": recent.flows,
        "clients": traffic.describe_clients(recent, state),
        "apps": topic.apps,
        **_read_state(state, topic, index, events, options),
    }
    if not data["shows_requests"] and (path := find_path(state, index, data["clients"])):
        data["path"] = path
    if host := traffic.find_requested_host(trace, event) if event and chapter else "":
        data["requested"] = host
    if leaderless := _list_leaderless(data, index, cursor.event):
        data["leaderless"] = leaderless
    if stand_ins := get_stand_in_names(cluster, cursor.event):
        data["stand_ins"] = stand_ins
    if delivery and chapter:
        # The sentence follows the chapter's words, so it would seem to be about their last fact.
        is_alone = len(chapter.milestones) == 1
        data["has_delivery"], data["why"] = True, delivery.describe() if is_alone else ""
    if event is None:
        return data
    if not steps.is_write(event):
        if _is_unstored_report(cluster, event, cursor.event):
            data["why"] = "The API keeps the earlier status until the kubelet's report is stored."
        return data
    if not is_whole and (subject := store.find_subject(cluster, event)[0]):
        data["sentence"], data["why"] = steps.describe_write(cluster, event, subject[0], subject[2])
    # While its messages travel, a write is shown with the state that it is about to change.
    if messages and (is_whole or cursor.event == event.id):
        before = StoryState(cluster, story, cut.before or Cut(event.id - 1))
        data["before"] = _read_state(before, topic, index, events, options)
    return data


def _list_involved(
    hops: list[steps.Hop], events: list[Event], chapter: Chapter | None
) -> list[str]:
    """List the components to light: those that act in a step, and those that carry its messages."""
    # etcd only passes a watch event on, so it stays quiet unless it stores something.
    involved = [hop["receiver"]["value"] for hop in hops]
    for hop in hops:
        sender = hop["sender"]["value"]
        if not hop["watch"] or hop is hops[-1] or get_role(sender) != "etcd":
            involved.append(sender)
    for one in events:
        if get_role(one.target) == get_role(events[0].target):
            involved += steps.get_initiator(one), steps.get_event_handler(one)["value"]
    milestones = chapter.milestones if chapter else ()
    if milestones and milestones[0].is_passive:
        involved = [name for name in involved if get_role(name) in CARRIERS]
    elif chapter and chapter.actor:
        # The reason says that these update their rules, unless it lists several folded chapters.
        involved += [one.actor for one in milestones if one.kind is MilestoneKind.RULES]
    return list(dict.fromkeys(involved))


def _list_clicked_services(topic: Topic) -> list[str]:
    """List the clicked Service, or those of the clicked app."""
    if topic.clicked is None:
        return []
    if topic.clicked.kind == "Service":
        return [topic.clicked.key]
    apps = set(topic.list_apps(topic.clicked))
    return [one for one in topic.services if apps & {*topic.list_apps(Subject("Service", one))}]


def _is_unstored_report(cluster: ClusterLike, event: Event, moment: int) -> bool:
    """Check for a kubelet's report on a pod whose stored status has not changed by a moment."""
    if get_role(event.target) != "kubelet" or not event.detail.get("status"):
        return False
    key = str(event.detail.get("pod"))
    then, now = (find_object(cluster.at(event=at), "Pod", key) for at in (event.id, moment))
    return now is not None and get(then, "status") == get(now, "status")


def _list_leaderless(data: Frame, index: Index, moment: int) -> list[str]:
    """List the running replicas of the components that cannot act, because none of them leads."""
    names: list[str] = []
    down = {*data["stopped"], *data.get("unstarted", ())}
    for role in ("controller-manager", "scheduler"):
        running = [one for one in data["components"][role] if one["name"] not in down]
        if all(
            not one["leader"] and index.find_last(f"role/{one['name']}", moment) for one in running
        ):
            names += [one["name"] for one in running]
    return names


def count_nodes(data: Frame) -> int:
    """Count a frame's nodes, without the deleted ones that are still drawn."""
    return sum(not node.get("is_deleted") for node in data["nodes"])


def get_in_transit_frame(data: Frame) -> Frame | None:
    """Return the frame to show while a step's messages are still traveling."""
    if not data["hops"]:
        return None
    return {**data, **data.get("before", {}), "hops": [], "acts": None, "stored": None}


def _read_state(
    story: StoryState, topic: Topic, index: Index, events: list[Event], options: dict[str, Any]
) -> Frame:
    cluster, cut = story.cluster, story.cut
    snapshot, event = story.snapshot, events[0] if events else None
    moment, pods = cut.end, snapshot.list("Pod")
    outages = Outages(cluster, moment)
    stopped = outages.stopped
    subject, written = store.find_subject(cluster, event) if event else (None, None)
    has_happened = event is not None and cut.includes(event.id)
    colors = get_workload_colors(cluster, moment)
    kind, selected = topic.clicked or ("", "")
    selection = (kind, *split_name(selected))
    tree = store.ObjectTree(snapshot, pods, subject, written if has_happened else None)
    # A selected object keeps its row after an action has changed the subject.
    row_kind, row_name = get_desk(cluster).selection or ("", "")
    rows = tree.list_rows((row_kind, *split_name(row_name)), colors)
    if event and has_happened and steps.is_write(event) and written is None:
        rows = [store.build_plain_key_row(event), *rows]

    stored = snapshot.list("Node")
    deleted = _find_deleted_nodes(story, stored, pods)
    nodes = [*stored, *(node for node, _ in deleted.values())]
    nodes.sort(key=lambda node: get_natural_sort_key(name_of(node)))
    names = [name_of(node) for node in nodes]
    pod_rows = describe_pods(pods, outages, colors)
    pods_by_node: dict[str, list[Frame]] = {name: [] for name in (*names, "")}
    for row in pod_rows:
        pods_by_node.get(row["node"], pods_by_node[""]).append(row)
    if len(names) > MAX_DETAILED_NODES:
        down = [one for one in names if f"kubelet/{one}" in stopped or outages.is_cut_off(one)]
        used = [row for row in pod_rows if not row["name"].startswith("kube-system/")]
        hosts = [row["node"] for row in used if row["app"] in topic.apps[:1]]
        told = [one.key for one in (topic.subject, *story.written) if one and one.kind == "Node"]
        # A node that is down comes first in its own story, in which the user writes nothing.
        first = [*hosts, *down] if story.written or topic.clicked else [*down, *hosts]
        first = [*told, *first, *(row["node"] for row in used[:1])]
        first = [one for one in first if one and one in pods_by_node][:1]
        names = [_choose_node(topic, [*first, *names], pods, event, subject)]
    node_rows = [
        _describe_node(node, pods_by_node[name], outages) | {"detailed": name in names}
        for node in nodes
        for name in [name_of(node)]
    ]
    gone = list_gone_pods(pod_rows, story, pods, names)
    drawn = [row for name in (*names, "") for row in pods_by_node[name]]
    versions = mark_pods([*drawn, *gone], story, tree, topic)
    step_pods = [pod for one in events if (pod := store.get_pod_name(cluster.trace, one))]
    rank_pods([*drawn, *gone], topic, step_pods)
    disks = list_disks([*drawn, *gone], story, topic)
    arithmetic = add_readings(drawn, story, topic)
    groups, stays = describe_node_groups(story, pods)
    for row, node in zip(node_rows, nodes, strict=True):
        if row["name"] in stays:
            row["stay"] = stays[row["name"]]
            if row["taints"] == [DELETION_CANDIDATE_TAINT]:
                # The reason says in plain words what this taint means.
                row["restrictions"] = ["cordoned"] * bool(get(node, "spec", "unschedulable"))
        if row["detailed"]:
            row["gone"] = [one for one in gone if one["node"] == row["name"]]
            row |= describe_allocation(node, pods, colors)
    add_static_pods(node_rows, story, pods, outages)
    expired = list_expired_servers(story)
    if options.get("requests"):
        add_requests(node_rows, nodes, pods, stopped)
    for row in node_rows:
        if row["name"] in deleted:
            row |= _describe_deleted_node(deleted[row["name"]][1], outages)
    own = [pod for pod in pods if _is_in_queue(pod, cluster.world)]
    tray = list_waiting_pods(pods_by_node[""])
    shown = {row["name"] for row in tray}
    queue = [pod for pod in own if key_of(pod) in shown]
    services = traffic.list_services(story, outages)
    last_write = _cite_revision(cluster, index, cut, events)
    return {
        "isolated": outages.list_isolated(),
        "sides": outages.links.groups,
        "no_quorum": [
            name for name in outages.members if name not in stopped and not outages.has_quorum(name)
        ],
        "revision": last_write["value"] if last_write and cut.versions else snapshot.revision,
        "last_write": last_write,
        "objects": rows,
        "hidden": tree.count_hidden(rows),
        "selection": list(get_desk(cluster).selection or ("", "")),
        "selected_pods": tree.list_pods_of(selection),
        "subject": f"{subject[1]}/{subject[2]}" if subject and subject[0] == "Pod" else "",
        "subjects": step_pods,
        "service": store.find_service(tree),
        **describe_control_loop(tree, topic, story, colors, event),
        "stopped": sorted(stopped - {*outages.unstarted, *outages.awaited}),
        **_describe_missing_parts(outages, nodes),
        "unscheduled": compute("count", *(cite_object(pod, "spec", "nodeName") for pod in queue)),
        "tray": tray,
        "nodes": node_rows,
        **({"node_groups": groups} if groups else {}),
        **({"expired": expired} if expired else {}),
        "disks": disks,
        "arithmetic": arithmetic,
        "services": services,
        "own_services": topic.services if services else [],
        # A single Service needs no ranking.
        "clicked_services": _list_clicked_services(topic) if services[1:] else [],
        **_describe_story(story, tree, topic, own, versions),
    }


def _find_deleted_nodes(
    story: StoryState, stored: list[Obj], pods: list[Obj]
) -> dict[str, tuple[Obj, Obj]]:
    """Return a stand-in and a pod for each machine that pods name although its Node is gone."""
    names = {"", *map(name_of, stored)}
    strays = {pod["spec"].get("nodeName", ""): pod for pod in pods}
    deleted = {}
    for name in sorted(strays.keys() - names):
        # The original's zone keeps its tile in place.
        original = story.find_original(Subject("Node", name))
        # Any other name is a typing mistake, or a node that an import has not read.
        if original or name in story.cluster.machines:
            metadata = Obj(name=name, labels=labels_of(original) if original else Obj())
            info = Obj(nodeInfo=get(original, "status", "nodeInfo", default=Obj()))
            deleted[name] = Obj(kind="Node", metadata=metadata, status=info), strays[name]
    return deleted


def _describe_deleted_node(pod: Obj, outages: Outages) -> Frame:
    """Return what differs in the row of a node that only its pods still refer to."""
    name = pod["spec"]["nodeName"]
    return {
        "is_deleted": True,
        "status": "deleted",
        "short_statuses": ["deleted"],
        "word": "deleted",
        "failed": f"kernel/{name}" in outages.stopped or outages.is_cut_off(name),
        "facts": [cite_object(pod, "spec", "nodeName")],
    }


def date_facts(data: object, cut: Cut) -> None:
    """Make each fact about an object that a cut holds back name the event at which it was true."""
    if type(data) is dict and "object" in data and "field" in data:
        kind, namespace, name = data["object"]
        version = cut.versions.get(get_key_of(kind, f"{namespace}/{name}"))
        if version and data.get("event", cut.end) == cut.end:
            data["event"] = version.event
    elif isinstance(data, dict | list):
        for item in data.values() if isinstance(data, dict) else data:
            date_facts(item, cut)


def _describe_story(
    story: StoryState,
    tree: store.ObjectTree,
    topic: Topic,
    waiting: list[Obj],
    versions: dict[Subject, Version],
) -> Frame:
    refusal = obstacles.find_refusal(story)
    stored = Cards(story, tree, topic, obstacles.list_causes(story, refusal))
    cards = stored.list_cards(versions)
    if story.cut.versions:
        date_facts([card["facts"] for card in cards], story.cut)
    return {
        "cards": cards,
        "other_pods": stored.count_other_pods(),
        "card_names": [list(one) for one in stored.list_names()],
        "refusal": refusal,
        "is_unanswered": obstacles.is_unanswered(story),
        "pod_trouble": obstacles.describe_pod_trouble(story, waiting),
        "machine_change": obstacles.describe_machine_change(story),
    }


def _is_in_queue(pod: Obj, world: World) -> bool:
    """Check whether a pod waits for the cluster's own scheduler."""
    if pod["spec"].get("nodeName") or pod["metadata"].get("deletionTimestamp"):
        return False
    wanted = pod["spec"].get("schedulerName") or "default-scheduler"
    if wanted == "default-scheduler":
        return True
    return wanted in getattr(world.components.get("scheduler"), "profiles", ())


def _describe_missing_parts(outages: Outages, nodes: list[Obj]) -> Frame:
    """List the outlines of new etcd members, and of a cluster that is being assembled."""
    if not is_manual(outages.cluster.world):
        return {"unstarted": outages.awaited} if outages.awaited else {}
    joined = [node["metadata"]["name"] for node in nodes]
    machines = [name for name in outages.cluster.machines if name not in joined]
    return {
        "unstarted": sorted(n for n in outages.unstarted if "network-policies" not in n)
        + outages.awaited,
        "machines": machines[: max(MAX_DETAILED_NODES - len(nodes), 0)],
        "lacks_network": all("cni" in get_condition(n, "Ready").get("message", "") for n in nodes),
    }


def _cite_revision(cluster: ClusterLike, index: Index, cut: Cut, told: list[Event]) -> Fact | None:
    """Cite the store's revision. A cut that hides writes has none, so cite the write being told."""
    if not cut.versions:
        has_writes = index.find_last("write", cut.end)
        return _cite_newest_revision(cluster, index, cut.end) if has_writes else None
    own = sorted((one.id for one in told if steps.is_write(one)), reverse=True)
    number = next(filter(cut.includes, chain(own, index.iter_backward("write", cut.end))), 0)
    return cite(cluster.trace[number - 1], "revision") if number else None


def _cite_newest_revision(cluster: ClusterLike, index: Index, moment: int) -> Fact:
    """Cite the highest revision. The last write may be that of a member that is catching up."""
    revision = cluster.at(event=moment).revision
    newest: Fact = {"value": 0}
    for number in index.iter_backward("write", moment):
        fact = cite(cluster.trace[number - 1], "revision")
        newest = max(newest, fact, key=lambda one: one["value"] or 0)
        if newest["value"] >= revision:
            break
    return newest


def _choose_node(
    topic: Topic,
    names: list[str],
    pods: list[Obj],
    event: Event | None,
    subject: store.Identity | None,
) -> str:
    """Choose the one node of a large cluster to show in detail: the selected or the active one."""
    kind, selected = topic.clicked or ("", "")
    candidates = [selected if kind == "Node" else selected.partition("/")[2]]
    if event is not None:
        involved = [event, *steps.get_step_messages(topic.cluster.trace, event)]
        candidates += [end.partition("/")[2] for one in involved for end in (one.target, one.actor)]
        candidates.append(str(event.detail.get("node")))
    for pod in pods:
        name = f"{pod['metadata']['namespace']}/{pod['metadata']['name']}"
        if (kind, selected) == ("Pod", name) or selected == f"coredns/{pod['metadata']['name']}":
            candidates.insert(0, pod["spec"].get("nodeName"))
        elif store.get_identity(pod) == subject or (
            event and event.target == f"coredns/{pod['metadata']['name']}"
        ):
            candidates.append(pod["spec"].get("nodeName"))
    return next((name for name in candidates if name in names), names[0])


def _describe_node(node: Obj, pods: list[Frame], outages: Outages) -> Frame:
    name = node["metadata"]["name"]
    is_ready = get_condition(node, "Ready").get("status") == "True"
    # The API server still reports Ready until the node lifecycle controller notices the outage.
    status = reported = "Ready" if is_ready else "NotReady"
    short = []
    if f"kernel/{name}" in outages.stopped:
        status = f"powered off, API says {reported}"
        short = [f"off, API says {reported}", f"off, API: {reported}", "off"]
    elif outages.is_cut_off(name):
        status, short = f"cut off, API says {reported}", [f"cut off, API: {reported}", "cut off"]
    if short and not is_ready:
        short[:-1] = [f"{short[-1]} · NotReady"]
    has_failed, is_cordoned = status != "Ready", bool(get(node, "spec", "unschedulable"))
    effects = {
        taint["key"].rpartition("/")[2]: taint.get("effect", "")
        for taint in get(node, "spec", "taints") or ()
        # This taint only follows the cordon, a moment later.
        if taint["key"] != CORDONED
    }
    taints = list(effects)
    if not has_failed and (is_cordoned or taints):
        status = "cordoned" if is_cordoned else f"Ready, taint {', '.join(taints)}"
    elif not has_failed and (pressures := _list_pressures(node)):
        # The kubelet reports the condition before the node lifecycle controller adds its taint.
        status = f"Ready, {', '.join(pressures)}"
        short = [status, "Ready, pressure"]
    runtime = str(get(node, "status", "nodeInfo", "containerRuntimeVersion", default=""))
    return {
        "name": name,
        "status": status,
        "short_statuses": short,
        "taints": taints,
        "restrictions": _describe_restrictions(effects, is_cordoned=is_cordoned),
        "failed": has_failed,
        "zone": get(node, "metadata", "labels", ZONE, default=""),
        "runtime": runtime.partition(":")[0] or "runtime",
        "facts": [cite_object(node, "metadata", "name")],
        "pods": pods,
    }


def _list_pressures(node: Obj) -> list[str]:
    conditions = get(node, "status", "conditions") or ()
    return [
        c["type"] for c in conditions if c.get("type") in PRESSURES and c.get("status") == "True"
    ]


def _describe_restrictions(effects: dict[str, str], *, is_cordoned: bool) -> list[str]:
    """Describe a node's cordon and taints, in wordings from longest to shortest."""
    keys = list(effects)
    if not keys:
        return ["cordoned"] * is_cordoned
    full = ", ".join(f"{key}:{effects[key]}" for key in keys)
    wordings = [f"taint {full}", f"taint {', '.join(keys)}", "tainted"]
    return [*(f"cordoned, {one}" for one in wordings), "cordoned"] if is_cordoned else wordings


def _list_components(cluster: ClusterLike, index: Index, moment: int) -> dict[str, list[Frame]]:
    """List the replicas of each control plane component, and the add-ons."""
    groups: dict[str, list[Frame]] = {role: [] for role in (*CONTROL_PLANE, "add-ons")}
    outages = Outages(cluster, moment)
    others = [name for name in cluster.world.components if get_role(name) != "etcd"]
    members = {*outages.members, *(name for name in outages.unstarted if get_role(name) == "etcd")}
    for name in (*others, *sorted(members, key=get_natural_sort_key)):
        if name.startswith(ADD_ONS):
            if name in ("kubeadm", "metrics-server") and is_manual(cluster.world):
                services = (one["spec"] for one in cluster.at(event=moment).list("APIService"))
                if not any(get(spec, "service", "name") == name for spec in services):
                    continue
            groups["add-ons"].append({"name": name})
        elif name.startswith(CONTROL_PLANE) and get_role(name) in CONTROL_PLANE:
            leader = None
            if number := index.find_last(f"role/{name}", moment):
                event = cluster.trace[number - 1]
                field = (
                    "act"
                    if get_reason(event.detail)
                    in (DecisionReason.LEAD, DecisionReason.STOP_LEADING)
                    else "leads"
                )
                fact = cite(event, "role" if get_role(name) == "etcd" else field)
                leader = fact if fact["value"] in ("leader", "lead", True) else None
            groups[get_role(name)].append({"name": name, "leader": leader})
    return groups
