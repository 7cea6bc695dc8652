"""The cluster view's entry point, text alternative and click handlers."""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.links import get_role
from kubelab.sim.plurals import join_names
from kubelab.views.cluster_view import board, mosaic, search
from kubelab.views.cluster_view.frame import build_frame, make_stop_filter
from kubelab.views.cluster_view.shown import LANDS_NS
from kubelab.views.core.kind import Side
from kubelab.views.core.landing import are_alike
from kubelab.views.core.picture import Picture
from kubelab.views.core.view import Kind, View
from kubelab.views.core.words import Table, Words, plural


def cluster(
    cluster: ClusterLike, *, by: str = "decision", play: bool = False, projector: bool = False
) -> View:
    """Show which pods run on which nodes, and which component changes them.

    Args:
        cluster: The cluster.
        by: The size of a step: `message`, `decision`, `chapter` or `outcome`.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.cluster(c).back()
    """
    return View(cluster, KIND, {}, by=by, play=play, projector=projector)


LATER_CHANGES = "Other changes made meanwhile appear in later steps."
NODE_COLUMNS = (
    "node",
    "status",
    "cpu requested",
    "memory requested",
    "declared cpu usage",
    "declared memory usage",
    "pods",
)


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the alt text and the tables."""
    nodes = data["nodes"]
    pods = [pod for node in nodes for pod in node["pods"]]
    ready = sum(node["state"] == "ready" for node in nodes)
    counts: dict[str, int] = {}
    for pod in pods:
        counts[pod["word"]] = counts.get(pod["word"], 0) + 1
    caption = [f"{count} {word}" for word, count in sorted(counts.items())]
    waiting = plural(len(data["tray"]), "pod")
    alt = f"{ready} of {plural(len(nodes), 'node')} ready, {plural(len(pods), 'pod')} on nodes"
    alt += f" ({join_names(caption, 5)})" if caption else ""
    alt += f", {waiting} without a node." if data["tray"] else "."
    stopped = [part["label"] for part in data["components"] if part["stopped"]]
    if stopped:
        alt += f" Stopped: {join_names(stopped)}."
    silent = [
        one["name"] for one in nodes if one["state"] == "ready" and one["parts"][0]["stopped"]
    ]
    if silent:
        alt += f" Reported Ready without a running kubelet: {join_names(silent)}."
    node_rows = tuple(
        (
            node["name"],
            node["word"],
            *(bar["text"] for bar in node["bars"]),
            *(bar["uses"] for bar in node["bars"]),
            str(len(node["pods"])),
        )
        for node in nodes
    )
    pod_rows = tuple(
        (pod["name"], pod["word"], str(pod["restarts"]), pod["node"] or "none", pod["ip"] or "none")
        for pod in [*data["tray"], *pods]
    )
    tables = (
        Table("Nodes", NODE_COLUMNS, node_rows),
        Table("Pods", ("pod", "status", "restarts", "node", "address"), pod_rows),
    )
    same = [caption for caption in data["same"] if caption]
    if get_role(data["acts"]) == "scheduler" and len(same) > 1:
        same = [f"nodes for {len(same)} more pods"]
    how = (
        "At the same time, it picks"
        if get_role(data["acts"]) == "scheduler"
        else "The same happens to"
        if data["acts"].startswith("controller/")
        else "The same happens on"
    )
    why = f"{how} {join_names(same)}." if same else ""
    if any(data["read_at"]):
        alt += f" {LATER_CHANGES}"
        why = why or LATER_CHANGES
    return Words(alt=alt, why=why, tables=tuple(table for table in tables if table.rows))


def format_title(data: dict[str, Any]) -> str:
    return f"cluster · {plural(len(data['nodes']), 'node')}"


def find_clicked_node(
    data: dict[str, Any], picture: Picture, key: str, x: float, y: float
) -> tuple[str, str]:
    """Return the kind and name of the node at a position in the mosaic."""
    piece = picture.piece(key)
    name = mosaic.find_node_at(data, piece.w, x, y) if piece is not None else ""
    return ("Node", name) if name else ("", "")


def split_by_line(
    data: dict[str, Any], picture: Picture, side: Side
) -> tuple[list[str], list[str]]:
    """Split the nodes and control plane components by the side of a line that they are on."""
    groups: tuple[list[str], list[str]] = ([], [])
    for piece in picture.pieces:
        node = piece.kind == "Node" and piece.key.startswith("no/")
        part = piece.kind == "component" and "/" not in piece.name and piece.name != "you"
        if node or part:
            groups[side(piece.x + 24, piece.y + 14)].append(piece.name)
    return groups


KIND = Kind(
    "cluster",
    format_title,
    build_frame,
    board.draw,
    describe_frame,
    make_stop_filter,
    controls=search.list_inputs,
    use=search.handle_input,
    cut=split_by_line,
    before=board.build_frame_before_step,
    lands_ns=LANDS_NS,
    alike=are_alike,
    at=find_clicked_node,
    summarizes=True,
)
