"""Collect and draw the dashboard.

The dashboard lists current problems and has tabs for the cluster, a request, a scheduling decision
and etcd. The selection determines what each tab shows. On the cluster tab, an explanation of the
selected item appears below the picture.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.kernel import Event
from kubelab.views.cluster_view import search
from kubelab.views.cluster_view.view import KIND as CLUSTER
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.fonts import clip_text, wrap_text
from kubelab.views.core.idle import is_settled
from kubelab.views.core.kind import Side, draw_frame
from kubelab.views.core.picture import STACK_BELOW, Picture, draw_text
from kubelab.views.core.view import Kind, View
from kubelab.views.core.words import Words
from kubelab.views.dashboard_view import attention
from kubelab.views.dashboard_view.answers import (
    KINDS,
    build_panel,
    choose_explanation,
    choose_tab_view,
)

TABS = {"cluster": "Cluster", "request": "Request", "scheduler": "Scheduler", "etcd": "etcd"}
# The maximum number of nodes in the menu of faults.
MAX_MENU_NODES = 12


def dashboard(
    cluster: ClusterLike, *, by: str = "decision", play: bool = False, projector: bool = False
) -> View:
    """Show an overview of the whole cluster that steps through its history.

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
        >>> view = views.dashboard(c).back()
    """
    return View(cluster, KIND, {}, by=by, play=play, projector=projector)


def make_stop_filter(shown: Any, by: str, options: dict[str, Any]) -> Callable[[Event], bool]:
    """Return the cluster view's predicate for stops."""
    return CLUSTER.matters(shown, by, options)


def build_frame(shown: Any, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Return the cluster's frame, the list of problems, and the panel for the current tab."""
    whole = CLUSTER.frame(shown, cursor, options)
    tab = options.get("tab") or "cluster"
    chosen = (
        choose_explanation(shown, cursor)
        if tab == "cluster"
        else choose_tab_view(shown, tab, cursor)
    )
    now = shown.trace[cursor.event - 1].ns if cursor.event else 0
    settled = cursor.event >= len(shown.trace) and is_settled(shown)
    selected = list(get_desk(shown).selection or ())
    problems = attention.list_problems(shown.at(event=cursor.event), whole, now, settled)
    tabs, explains = dict(TABS), False
    if tab == "cluster" and chosen is not None:
        tabs["why"], explains = "Why", bool(options.get("why"))
    return {
        "revision": whole["revision"],
        "cluster": whole,
        "tab": tab,
        "tabs": [
            [name, label, name == ("why" if explains else tab)] for name, label in tabs.items()
        ],
        "explains": explains,
        "panel": build_panel(shown, *chosen, cursor) if chosen is not None else None,
        "selected": selected,
        "attention": problems,
        "faults": list_fault_actions(whole),
    }


def list_fault_actions(whole: dict[str, Any]) -> list[list[str]]:
    """Return the label, action, kind and name of each entry in the menu of faults."""
    out = [
        [
            f"{'Start' if part['stopped'] else 'Stop'} {part['label']}",
            "start" if part["stopped"] else "stop",
            "component",
            part["name"],
        ]
        for part in whole["components"]
        if part["name"] != "you"
    ]
    for node in whole["nodes"][:MAX_MENU_NODES]:
        off = all(part["stopped"] for part in node["parts"])
        words = f"Power on {node['name']}" if off else f"Power off {node['name']}"
        out.append([words, "start_node" if off else "stop_node", "Node", node["name"]])
    return out


def build_frame_before_step(data: dict[str, Any]) -> dict[str, Any] | None:
    """Return the frame before the step. Only the cluster tab is animated."""
    if data["tab"] != "cluster" or CLUSTER.before is None:
        return None
    return {**data, "cluster": CLUSTER.before(data["cluster"])}


def draw(data: dict[str, Any], width: float) -> Picture:
    picture = Picture(height=0, width=width)
    top = 0.0
    # A cell has room for either the cluster or the explanation. On a phone, they are stacked.
    is_stacked = width < STACK_BELOW
    if data["tab"] == "cluster" and (is_stacked or not data["explains"]):
        # Leave room for a row of inputs, or for a list of problems that wraps below the tabs.
        board = {**data["cluster"], "compact": True}
        top = picture.include(CLUSTER.draw(board, width), "", top)
    panel = data["panel"]
    if panel is not None and (is_stacked or data["explains"] or data["tab"] != "cluster"):
        kind = KINDS[panel["kind"]]
        if data["tab"] == "cluster" and is_stacked:
            top = _draw_panel_heading(picture, panel, top + 12)
        top = picture.include(draw_frame(kind, panel["frame"], width), "why/", top)
    elif data["tab"] != "cluster":
        selected, name = data["selected"] or ("", "")
        caption = "No requests have been sent yet."
        if selected == "Pod":
            caption = f"The selected pod, {name}, has not sent a request yet."
        caption += " Send one from the menu or with c.curl()."
        for line in wrap_text(caption, width, 15):
            picture.put(f"hint/{top}", 0, top, width, 22, draw_text(0, 18, line, size=15))
            top += 22
    picture.height = max(top, picture.height)
    return picture


def _draw_panel_heading(picture: Picture, panel: dict[str, Any], top: float) -> float:
    """Draw the heading and summary of the explanation panel, and return their bottom edge."""
    width = picture.width
    head = clip_text(f"Why: {KINDS[panel['kind']].title(panel['frame'])}", width, 14, True)
    picture.put("why", 0, top, width, 24, draw_text(0, 17, head, size=14, bold=True))
    top += 28
    for at, line in enumerate(wrap_text(panel["verdict"], width, 13)[:3]):
        picture.put(f"verdict/{at}", 0, top, width, 20, draw_text(0, 14, line, size=13))
        top += 20
    return top + 6


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the combined alt text and tables of the cluster and the panel."""
    whole = CLUSTER.words(data["cluster"])
    alt = whole.alt
    caption = [row["text"] for row in data["attention"]]
    if caption:
        alt += f" Needs attention: {'; '.join(caption)}."
    tables = list(whole.tables)
    if data["panel"] is not None:
        more = KINDS[data["panel"]["kind"]].words(data["panel"]["frame"])
        alt += f" {more.alt}"
        tables += more.tables
        if data["explains"]:
            sentence = data["panel"]["verdict"] or more.sentence or more.alt
            return Words(alt=alt, sentence=sentence, tables=tuple(tables))
    return Words(alt=alt, why=whole.why, tables=tuple(tables))


def format_title(data: dict[str, Any]) -> str:
    return CLUSTER.title(data["cluster"]).replace("cluster", "dashboard", 1)


def list_inputs(data: dict[str, Any], options: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the cluster view's inputs while the cluster tab is open."""
    is_open = data["tab"] == "cluster" and not data["explains"]
    return search.list_inputs(data["cluster"], options) if is_open else []


def on_click(view: View, kind: str, name: str) -> bool:
    """Switch to a clicked tab, keeping the selection."""
    if kind != "tab":
        # A problem opens its explanation at once. For anything else, the user presses the tab.
        problems = [(row["kind"], row["name"]) for row in view.frame["attention"]]
        view.options = {**view.options, "why": (kind, name) in problems}
        return False
    if name not in (*TABS, "why"):
        return False
    view.change(tab="cluster" if name == "why" else name, why=name == "why")
    view.desk.refresh()
    return True


def find_clicked_node(
    data: dict[str, Any], picture: Picture, key: str, x: float, y: float
) -> tuple[str, str]:
    """Return the kind and name of the node at a position in the mosaic."""
    return CLUSTER.at(data["cluster"], picture, key, x, y) if CLUSTER.at else ("", "")


def split_by_line(
    data: dict[str, Any], picture: Picture, side: Side
) -> tuple[list[str], list[str]]:
    """Split the nodes and components by the side of a line that they are on."""
    return CLUSTER.cut(data["cluster"], picture, side) if CLUSTER.cut else ([], [])


KIND = Kind(
    "dashboard",
    format_title,
    build_frame,
    draw,
    describe_frame,
    make_stop_filter,
    inputs=list_inputs,
    use=search.handle_input,
    pick=on_click,
    before=build_frame_before_step,
    lands_ns=CLUSTER.lands_ns,
    alike=CLUSTER.alike,
    at=find_clicked_node,
    cut=split_by_line,
    summarizes=True,
)
