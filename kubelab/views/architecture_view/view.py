"""`views.architecture`: the map as an interactive view, with its text and its links to others."""

from __future__ import annotations

from collections.abc import Callable

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.apps.autoscalers import AUTOSCALER
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.links import get_role
from kubelab.views.architecture_view import controls
from kubelab.views.architecture_view.frame import (
    Frame,
    build_frame,
    count_nodes,
    get_in_transit_frame,
)
from kubelab.views.architecture_view.picture.drawing import build_layout, draw
from kubelab.views.architecture_view.picture.fleet import place_tiles
from kubelab.views.architecture_view.picture.nodes_only import draw_nodes_only
from kubelab.views.architecture_view.steps import build_step_filter
from kubelab.views.core.arguments import require_cluster
from kubelab.views.core.drawing.picture import Picture
from kubelab.views.core.drawing.rule_table import describe_table
from kubelab.views.core.frames.words import Table, Words, plural
from kubelab.views.core.inspection.etcd_journal import get_key_of, get_prefix_of_kind
from kubelab.views.core.kind import Side
from kubelab.views.core.stepping.steppers import SummaryStepper
from kubelab.views.core.view import Kind, View


def architecture(
    cluster: ClusterLike, *, by: str | None = None, play: bool = False, projector: bool = False
) -> View:
    """Show every component of the cluster on one map, with the messages between them.

    Click an object, a node or a component to get the controls that change it.

    Args:
        cluster: The cluster.
        by: The size of a step. `decision` stops at each decision and at the write that follows
            it. `message` also stops at each request and watch event. `outcome` runs the cluster
            until it has settled. `chapter` goes to the next named part of the story. By
            default, the buttons step by chapter, and `step` by decision.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.architecture(c).mine().step(3)
    """
    require_cluster(cluster, KIND.name)
    return View(cluster, KIND, {}, by=by, python_by="decision", play=play, projector=projector)


def describe_frame(data: Frame) -> Words:
    """Describe the map for screen readers and for the table of the picture."""
    nodes = data["nodes"]
    pods = [(pod, node["name"]) for node in nodes for pod in node["pods"]]
    hops = tuple(
        (hop["sender"]["value"], hop["receiver"]["value"], hop["label"]) for hop in data["hops"]
    )
    alt = (
        f"A map of the control plane and {plural(count_nodes(data), 'node')} with "
        f"{plural(len(pods), 'pod')}."
    )
    alt += "".join(f" From {sender} to {receiver}: {label}." for sender, receiver, label in hops)
    if down := [f"{node['name']} ({node['status']})" for node in nodes if node["failed"]]:
        alt += f" Down: {join_names(down)}."
    if failing := [
        f"{pod['title']} ({pod['status']})" for pod, _ in pods if pod["state"] == "failed"
    ]:
        alt += f" Failing: {join_names(failing)}."
    if data["tray"]:
        alt += f" Without a node: {plural(len(data['tray']), 'pod')}."
    if clients := data["clients"]:
        alt += f" {clients['title']}: {clients['note']}."
    if path := data.get("path"):
        alt += "".join(
            f" {describe_table(one)}." for one in (path["routes"], path["policies"]) if one
        )
    if refusal := data["refusal"]:
        alt += f" Refused by {refusal['refuser'] or 'the API server'}: {refusal['request']}."
    if data["stopped"]:
        alt += f" Stopped: {join_names(data['stopped'])}."
    if data.get("unstarted"):
        alt += f" Not started: {join_names(data['unstarted'])}."
    if data["isolated"]:
        alt += f" Cut off by a network partition: {join_names(data['isolated'])}."
    if data["no_quorum"]:
        alt += f" Without a quorum: {join_names(data['no_quorum'])}."
    components = tuple(
        (
            one["name"],
            "stopped"
            if one["name"] in data["stopped"]
            else "not started"
            if one["name"] in data.get("unstarted", ())
            else "idle without its Lease"
            if one["name"] in data.get("leaderless", ())
            else "leader"
            if one.get("leader")
            else "running",
        )
        for group in data["components"].values()
        for one in group
        # kubeadm sets up the cluster and exits.
        if one["name"] != "kubeadm"
    )
    objects = [(row["name"], row["kind"], row["status"]) for row in data["objects"]]
    if data["hidden"]:
        objects.append((data["hidden"]["text"], "", ""))
    gone = [pod for node in nodes for pod in node.get("gone", ())]
    changes = [(one["name"], one["kind"], one["mark"], one["text"]) for one in data["cards"]]
    marked = [one for one in (*gone, *(pod for pod, _ in pods), *data["tray"]) if one.get("mark")]
    changes += [(one["name"], "Pod", one["mark"], "".join(one["note"][:1])) for one in marked]
    tables = (
        Table("Messages", ("from", "to", "message"), hops),
        Table("Control plane", ("component", "state"), components),
        Table("Objects in etcd", ("name", "kind", "status"), tuple(objects)),
        Table(
            "Nodes",
            ("node", "status", "zone", "pods"),
            tuple((n["name"], n["status"], n["zone"], str(len(n["pods"]))) for n in nodes),
        ),
        Table(
            "Pods",
            ("pod", "node", "status"),
            tuple((pod["name"], node, pod["status"]) for pod, node in pods)
            + tuple((pod["name"], "none", pod["status"]) for pod in data["tray"]),
        ),
        Table(
            "Services",
            ("service", "address", "ready endpoints"),
            tuple(
                (one["name"], one["address"], str(one["count"]["value"]))
                for one in data["services"]
                if not one["is_gone"]
            ),
        ),
        Table(
            "Changes", ("name", "kind", "mark", "detail"), tuple(one for one in changes if one[2])
        ),
    )
    return Words(
        alt=alt,
        sentence=data.get("sentence", ""),
        why=data.get("why", ""),
        explains_story="has_delivery" in data,
        tables=tuple(table for table in tables if table.rows),
    )


def find_node_at(data: Frame, picture: Picture, key: str, x: float, y: float) -> tuple[str, str]:
    """Return the node nearest to a click in a zone of a very large cluster."""
    fleet = build_layout(data, picture.width).fleet
    for zone, _, tiles in place_tiles(data, fleet) if fleet else ():
        if key.partition("/")[2] == zone:
            node, _ = min(tiles, key=lambda one: abs(one[1].cx - x) + abs(one[1].cy - y))
            return "Node", node["name"]
    return "", ""


def split_by_line(data: Frame, picture: Picture, side: Side) -> tuple[list[str], list[str]]:
    """Split the nodes and the control plane by the side of a line that they are on."""
    names = {node["name"] for node in data["nodes"]}
    names |= {one["name"] for group in data["components"].values() for one in group} - {"kubeadm"}
    groups: tuple[list[str], list[str]] = ([], [])
    drawn = (one for one in picture.pieces if not one.key.startswith(("power/", "card/")))
    for name, piece in {one.name: one for one in drawn if one.name in names}.items():
        groups[side(piece.x + piece.w / 2, piece.y + piece.h / 2)].append(name)
    return groups


def get_related_view(view: View, kind: str, name: str) -> tuple[str, Callable[[], View]] | None:
    """Return the name of the view that shows the inside of a component, and how to open it."""
    # Imported here, because the package imports this module.
    from kubelab import views

    cluster, role, place = view.cluster, get_role(name), name.partition("/")[2]
    if kind == "Pod":
        return "kubelet", lambda: views.kubelet(cluster, name)
    if kind == AUTOSCALER:
        return "load", lambda: views.load(cluster).change(hpa=name)
    if kind != "Node" and get_prefix_of_kind(kind):
        return "etcd", lambda: views.etcd(cluster, get_key_of(kind, name))
    if kind != "component":
        return None
    if role in ("kubelet", "runtime"):
        pods = [
            pod for node in view.frame["nodes"] if node["name"] == place for pod in node["pods"]
        ]
        return ("kubelet", lambda: views.kubelet(cluster, pods[-1]["name"])) if pods else None
    if role == "etcd" and "etcd-2" in cluster.world.components:
        return "Raft", lambda: views.raft(cluster)
    choices: dict[str, tuple[str, Callable[[], View]]] = {
        "etcd": ("etcd", lambda: views.etcd(cluster)),
        "scheduler": ("scheduler", lambda: views.scheduler(cluster)),
        "controller-manager": ("controllers", lambda: views.controllers(cluster)),
        "operator": ("controllers", lambda: views.controllers(cluster)),
        "apiserver": ("timeline", lambda: views.timeline(cluster)),
        "coredns": ("DNS", lambda: views.dns(cluster)),
        "kube-proxy": ("traffic", lambda: views.traffic(cluster)),
    }
    return choices.get(role)


KIND = Kind(
    "architecture",
    lambda data: f"architecture · {plural(len(data['nodes']), 'node')}",
    build_frame,
    draw,
    describe_frame,
    build_step_filter,
    before=get_in_transit_frame,
    controls=controls.list_controls,
    selection_controls=controls.describe_selection,
    cut=split_by_line,
    at=find_node_at,
    related=get_related_view,
    draw_small=draw_nodes_only,
    stepper=SummaryStepper,
    component=None,
)
