"""The cluster view's inputs: searching for a node or pod, and healing a network partition."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.control import Control
from kubelab.views.core.desk import get_desk
from kubelab.views.core.facts import HEAL

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# The search field appears when there are more nodes than this.
SEARCH_THRESHOLD = 12


def list_isolated(cluster: ClusterLike) -> list[str]:
    """Return the nodes and components on the smallest side of the current network partition."""
    links = getattr(cluster.world, "links", None)
    groups: dict[int, dict[str, None]] = {}
    for part, number in (links.groups if links is not None else {}).items():
        if not part.startswith("coredns/"):
            groups.setdefault(number, {})[part.partition("/")[2] or part] = None
    return list(min(groups.values(), key=lambda group: len(group), default={}))


def found(rows: list[dict[str, Any]], wanted: str) -> list[str]:
    """Return the nodes whose name, or the name of one of whose pods, contains the search text."""
    wanted = wanted.strip().lower()
    if not wanted:
        return []
    return [
        row["name"]
        for row in rows
        if wanted in row["name"].lower() or any(wanted in pod["name"] for pod in row["pods"])
    ]


def get_selected_node(cluster: ClusterLike, rows: list[dict[str, Any]]) -> dict[str, Any] | None:
    """In a large cluster, return the selected node or the node of the selected pod."""
    selection = get_desk(cluster).selection
    if selection is None or len(rows) <= SEARCH_THRESHOLD:
        return None
    kind, name = selection
    for row in rows:
        is_on_node = kind == "Pod" and any(pod["name"] == name for pod in row["pods"])
        if is_on_node or (kind == "Node" and row["name"] == name):
            return row
    return None


def list_inputs(view: View, data: dict[str, Any]) -> list[Control]:
    """Return a search field for a large cluster, and a heal button during a partition."""
    search = Control("find", "Find a node or pod", "text", view.options.get("find"))
    controls = [search] if len(data["nodes"]) > SEARCH_THRESHOLD else []
    return [*controls, HEAL] if data["apart"] else controls


def handle_input(view: View, name: str, value: str) -> View:
    """Handle the search field."""
    if name != "find":
        raise Misuse(f"the cluster view has no input {name!r}")
    if not view.change(find=value).frame["found"] and value:
        view.alert = f"No node or pod has {value!r} in its name."
    return view
