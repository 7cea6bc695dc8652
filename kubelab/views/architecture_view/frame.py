"""Collect what the map shows at a moment: components, nodes, stored objects and messages."""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get
from kubelab.api.podresources import parse_amounts, to_node_units
from kubelab.api.status_conditions import get_condition
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.index import Index, index_of
from kubelab.explain.outages import Outages
from kubelab.explain.past import find_object, split_name
from kubelab.explain.transitions import PRESSURES
from kubelab.network.load_balancer import is_manual
from kubelab.sim.kernel import Event, World
from kubelab.sim.links import get_role
from kubelab.sim.plurals import get_natural_sort_key
from kubelab.sim.reasons import get_reason
from kubelab.views.architecture_view import steps, store
from kubelab.views.architecture_view.flows import find_flows, is_finished_request
from kubelab.views.architecture_view.layout import MAX_DETAILED_NODES
from kubelab.views.capacity import get_requests
from kubelab.views.cluster_view.frame import get_pod_state
from kubelab.views.cluster_view.nodes import UNLISTED
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.evidence import Fact, cite, cite_object, compute
from kubelab.views.core.fonts import get_workload_name
from kubelab.views.core.stand_ins import get_stand_in_names
from kubelab.views.core.workload_colors import WorkloadColors, get_workload_colors

Frame = dict[str, Any]

ZONE = "topology.kubernetes.io/zone"
CONTROL_PLANE = ("controller-manager", "scheduler", "apiserver", "etcd")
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
    is_election = "leads" in detail or (get_reason(detail) in ("lead", "stop-leading"))
    if is_election or ("role" in detail and event.target.startswith("etcd")):
        return f"role/{event.target}"
    return "request" if is_finished_request(event) else ""


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> Frame:
    """Return the data for the moment and the step that a cursor points to."""
    trace = cluster.trace
    index = index_of(cluster, "architecture", _get_event_topic)
    event = trace[cursor.focus - 1] if cursor.focus else None
    messages = steps.get_step_messages(trace, event) if event else []
    server, stages = steps.get_api_stages(trace, event, messages) if event else ("", {})
    data: Frame = {
        "focus": cursor.focus,
        "components": _list_components(cluster, index, cursor.event),
        "acts": steps.get_event_handler(event) if event else None,
        "controller": ACTORS.get(str(event.detail.get("controller")), "") if event else "",
        "hops": [steps.describe_hop(trace, message) for message in messages],
        "stages": {server: stages},
        "flows": find_flows(trace, index, cursor.event),
        **_read_state(cluster, index, cursor.event, event),
    }
    if leaderless := _list_leaderless(data, index, cursor.event):
        data["leaderless"] = leaderless
    if stand_ins := get_stand_in_names(cluster, cursor.event):
        data["stand_ins"] = stand_ins
    if event and steps.is_write(event) and (subject := store.find_subject(cluster, event)[0]):
        data["sentence"], data["why"] = steps.describe_write(cluster, event, subject[0], subject[2])
    elif event and _is_unstored_report(cluster, event, cursor.event):
        data["why"] = "The API keeps the earlier status until the kubelet's report is stored."
    # While its messages travel, a write is shown with the state that it is about to change.
    if event and steps.is_write(event) and messages and cursor.event == event.id:
        data["before"] = _read_state(cluster, index, event.id - 1, event)
    return data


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


def get_in_transit_frame(data: Frame) -> Frame | None:
    """Return the frame to show while a step's messages are still traveling."""
    return {**data, **data.get("before", {}), "hops": [], "acts": None} if data["hops"] else None


def _read_state(cluster: ClusterLike, index: Index, moment: int, event: Event | None) -> Frame:
    snapshot = cluster.at(event=moment)
    pods, outages = snapshot.list("Pod"), Outages(cluster, moment)
    stopped = outages.stopped
    subject, written = store.find_subject(cluster, event) if event else (None, None)
    has_happened = event is not None and event.id <= moment
    colors = get_workload_colors(cluster)
    kind, selected = get_desk(cluster).selection or ("", "")
    selection = (kind, *split_name(selected))
    tree = store.ObjectTree(snapshot, pods, subject, written if has_happened else None)
    rows = tree.list_rows(selection, colors)
    if event and has_happened and steps.is_write(event) and written is None:
        rows = [store.build_plain_key_row(event), *rows]

    pods_by_node: dict[str, list[Obj]] = {}
    for pod in pods:
        pods_by_node.setdefault(pod["spec"].get("nodeName", ""), []).append(pod)
    nodes = sorted(
        snapshot.list("Node"), key=lambda node: get_natural_sort_key(node["metadata"]["name"])
    )
    names = [node["metadata"]["name"] for node in nodes]
    if len(names) > MAX_DETAILED_NODES:
        names = [_choose_node(cluster, names, pods, event, subject)]
    pending = [
        pod for pod in pods_by_node.get("", ()) if not pod["metadata"].get("deletionTimestamp")
    ]
    own = [pod for pod in pending if _is_for_main_scheduler(pod, cluster.world)]
    node_rows = [
        _describe_node(node, pods_by_node.get(name, []), outages, colors, detailed=name in names)
        for node in nodes
        for name in [node["metadata"]["name"]]
    ]
    for key, node in outages.list_unlisted_pods(pods):
        for row in node_rows:
            if row["name"] == node:
                row["pods"].append(_describe_unlisted_pod(key, colors))
    last_write = index.find_last("write", moment)
    return {
        "isolated": outages.list_isolated(),
        "sides": outages.links.groups,
        "no_quorum": [
            name for name in outages.members if name not in stopped and not outages.has_quorum(name)
        ],
        "revision": snapshot.revision,
        "last_write": _cite_newest_revision(cluster, index, moment) if last_write else None,
        "objects": rows,
        "hidden": tree.count_hidden(rows),
        "selection": [kind, selected],
        "selected_pods": tree.list_pods_of(selection),
        "subject": f"{subject[1]}/{subject[2]}" if subject and subject[0] == "Pod" else "",
        "stopped": sorted(stopped - outages.unstarted),
        **_describe_missing_parts(outages, nodes),
        "unscheduled": compute("count", *(cite_object(pod, "spec", "nodeName") for pod in own)),
        **({"has_other_pods": True} if len(own) < len(pending) else {}),
        "nodes": node_rows,
    }


def _is_for_main_scheduler(pod: Obj, world: World) -> bool:
    wanted = pod["spec"].get("schedulerName") or "default-scheduler"
    if wanted == "default-scheduler":
        return True
    return wanted in getattr(world.components.get("scheduler"), "profiles", ())


def _describe_missing_parts(outages: Outages, nodes: list[Obj]) -> Frame:
    """List the outlines of a cluster that is being assembled."""
    if not is_manual(outages.cluster.world):
        return {}
    joined = [node["metadata"]["name"] for node in nodes]
    machines = [name for name in outages.cluster.machines if name not in joined]
    return {
        "unstarted": sorted(n for n in outages.unstarted if "network-policies" not in n),
        "machines": machines[: max(MAX_DETAILED_NODES - len(nodes), 0)],
        "lacks_network": all("cni" in get_condition(n, "Ready").get("message", "") for n in nodes),
    }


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
    cluster: ClusterLike,
    names: list[str],
    pods: list[Obj],
    event: Event | None,
    subject: store.Identity | None,
) -> str:
    """Choose the one node of a large cluster to show in detail: the selected or the active one."""
    kind, selected = get_desk(cluster).selection or ("", "")
    candidates = [selected if kind == "Node" else selected.partition("/")[2]]
    if event is not None:
        involved = [event, *steps.get_step_messages(cluster.trace, event)]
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


def _describe_node(
    node: Obj, pods: list[Obj], outages: Outages, colors: WorkloadColors, *, detailed: bool
) -> Frame:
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
    has_failed, is_cordoned = status != "Ready", bool(get(node, "spec", "unschedulable"))
    effects = {
        taint["key"].rpartition("/")[2]: taint.get("effect", "")
        for taint in get(node, "spec", "taints") or ()
    }
    taints = list(effects)
    if not has_failed and (is_cordoned or taints):
        status = "cordoned" if is_cordoned else f"Ready, taint {', '.join(taints)}"
    elif not has_failed and (pressures := _list_pressures(node)):
        # The kubelet reports the condition before the node lifecycle controller adds its taint.
        status = f"Ready, {', '.join(pressures)}"
        short = [status, "Ready, pressure"]
    pods = sorted(pods, key=lambda pod: str(pod["metadata"].get("creationTimestamp")))
    row = {
        "name": name,
        "status": status,
        "short_statuses": short,
        "taints": taints,
        "restrictions": _describe_restrictions(effects, is_cordoned=is_cordoned),
        "failed": has_failed,
        "zone": get(node, "metadata", "labels", ZONE, default=""),
        "detailed": detailed,
        "facts": [cite_object(node, "metadata", "name")],
        "pods": [_describe_pod(pod, outages, colors) for pod in pods],
    }
    if detailed:
        running = [p for p in pods if get(p, "status", "phase") not in ("Succeeded", "Failed")]
        runtime = str(get(node, "status", "nodeInfo", "containerRuntimeVersion", default=""))
        row |= {
            "runtime": runtime.partition(":")[0] or "runtime",
            "requested": compute("CPU requests", *(cite_object(pod, "spec") for pod in running)),
            "allocatable": compute("millicores", cite_object(node, "status", "allocatable", "cpu")),
            "shares": _compute_shares(node, running, colors),
        }
    return row


def _list_pressures(node: Obj) -> list[str]:
    conditions = get(node, "status", "conditions") or ()
    return [
        c["type"] for c in conditions if c.get("type") in PRESSURES and c.get("status") == "True"
    ]


def _describe_restrictions(effects: dict[str, str], *, is_cordoned: bool) -> list[str]:
    """Describe a node's cordon and taints, in wordings from longest to shortest."""
    keys = [key for key in effects if not (is_cordoned and key == "unschedulable")]
    if not keys:
        return ["cordoned"] * is_cordoned
    full = ", ".join(f"{key}:{effects[key]}" for key in keys)
    wordings = [f"taint {full}", f"taint {', '.join(keys)}", "tainted"]
    return [*(f"cordoned, {one}" for one in wordings), "cordoned"] if is_cordoned else wordings


def _compute_shares(
    node: Obj, pods: list[Obj], colors: WorkloadColors
) -> dict[str, dict[str, float]]:
    """Return the share of a node's CPU and memory that is requested, by workload color."""
    totals = to_node_units(parse_amounts(get(node, "status", "allocatable")))
    shares: dict[str, dict[str, float]] = {"cpu": {}, "memory": {}}
    for pod in pods:
        tone = colors.get_tone("Pod", f"{pod['metadata']['namespace']}/{pod['metadata']['name']}")
        for resource, amount in get_requests(pod).items():
            if amount and resource in shares and totals.get(resource):
                shares[resource][tone] = shares[resource].get(tone, 0) + amount / totals[resource]
    return shares


def _find_hosted_component(pod: Obj, world: World) -> str:
    """Return the component that runs in a pod and has its own box, or an empty string."""
    if pod["metadata"]["namespace"] != "kube-system":
        return ""
    node, labels = pod["spec"]["nodeName"], pod["metadata"].get("labels") or {}
    if labels.get("k8s-app") == "kube-proxy" and not get(pod, "metadata", "deletionTimestamp"):
        return f"kube-proxy/{node}"
    if labels.get("tier") != "control-plane":
        return ""
    # Only a cluster that kubeadm set up needs this.
    from kubelab.node.kubeadm.processes import locate_manifest

    slot = getattr(world.components.get(f"runtime/{node}"), "control_plane_slot", "") or node
    manifest = slot, f"{labels.get('component')}.yaml"
    names = (name for name in world.components if name.startswith(CONTROL_PLANE))
    return next((name for name in names if locate_manifest(name) == manifest), "")


def _describe_pod(pod: Obj, outages: Outages, colors: WorkloadColors) -> Frame:
    metadata, node = pod["metadata"], pod["spec"]["nodeName"]
    name = f"{metadata['namespace']}/{metadata['name']}"
    state, word = outages.correct_pod(name, node, *get_pod_state(pod))
    is_coredns = get(pod, "metadata", "labels", "k8s-app") == "kube-dns"
    component = f"coredns/{metadata['name']}" if is_coredns else ""
    hosts = _find_hosted_component(pod, outages.cluster.world)
    if (component or hosts) in outages.stopped and state not in ("unknown", "failed", "leaving"):
        state, word = "failed", "stopped"
    elif state == "working" and word == "Running":
        state, word = "unready", "not ready"
    return {
        "name": name,
        "title": metadata["name"],
        "state": state,
        "status": get(pod, "status", "podIP", default=word) if state == "ready" else word,
        "component": component,
        "hosts": hosts,
        "tone": colors.get_tone("Pod", name),
        # The name of a static pod ends with the name of its node.
        "workload": get_workload_name(metadata["name"].removesuffix(f"-{node}")),
    }


def _describe_unlisted_pod(key: str, colors: WorkloadColors) -> Frame:
    title = split_name(key)[1]
    return {
        "name": key,
        # A StatefulSet's replacement has the same name, and needs a box of its own.
        "key": f"unlisted/{key}",
        "title": title,
        "state": "unreported",
        "status": UNLISTED,
        "component": "",
        "hosts": "",
        "tone": colors.get_tone("Pod", key),
        "workload": get_workload_name(title),
    }


def _list_components(cluster: ClusterLike, index: Index, moment: int) -> dict[str, list[Frame]]:
    """List the replicas of each control plane component, and the add-ons."""
    groups: dict[str, list[Frame]] = {role: [] for role in (*CONTROL_PLANE, "add-ons")}
    for name in cluster.world.components:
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
                field = "act" if get_reason(event.detail) in ("lead", "stop-leading") else "leads"
                fact = cite(event, "role" if get_role(name) == "etcd" else field)
                leader = fact if fact["value"] in ("leader", "lead", True) else None
            groups[get_role(name)].append({"name": name, "leader": leader})
    return groups
