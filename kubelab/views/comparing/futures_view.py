"""Two futures of a cluster side by side, with their differences marked.

Both sides show the same simulated time. If one cluster has not reached that time, a private copy
of it is run forward, so that looking never changes either cluster.

The view compares the status, spec and labels of workloads, Services and nodes, and the status,
restart count, spec and labels of pods. Its sentences begin with what users notice: failed
requests, latency, lost data, and the other findings of the checkup that only one side has. While a
load is running, pictures of the apps take the place of the rows.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable
from itertools import accumulate
from typing import Any, TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.podspecs import TOKEN_VOLUME_PREFIX
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import Obj
from kubelab.explain.checkup.findings import run_checkup, subtract
from kubelab.explain.checkup.graph import loads
from kubelab.explain.checkup.graph.builder import build_graph
from kubelab.explain.checkup.record import Harm
from kubelab.explain.health.links.walk import can_tell
from kubelab.explain.health.problems import Problems
from kubelab.explain.readers.transitions import PRESSURES
from kubelab.explain.records.outages import list_stopped_components
from kubelab.explain.sentences import join_sentences, split_title
from kubelab.explain.wording.titles import MAX_REASON_LENGTH
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.sim.kernel import SECOND, Event
from kubelab.views.app_view.drawing import read_tones
from kubelab.views.architecture_view import steps
from kubelab.views.architecture_view.facts import store
from kubelab.views.architecture_view.facts.pod_rows import (
    PodRow,
    Relevance,
    build_pod_row,
    name_pods,
)
from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import Box
from kubelab.views.architecture_view.picture.pieces import choose_wording
from kubelab.views.architecture_view.picture.pods import draw_pod_list
from kubelab.views.comparing.app_pictures import draw_apps
from kubelab.views.core.arguments import Misuse, require_cluster
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.diagram import draw_label
from kubelab.views.core.drawing.evidence import (
    Fact,
    cite,
    cite_name,
    cite_state,
    compute,
    constant,
    mark_side,
)
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.marks import (
    CHANGED,
    GONE,
    NEW,
    draw_badge,
    draw_marked_box,
    measure_badge,
)
from kubelab.views.core.drawing.picture import HEIGHT, STACK_BELOW, Picture
from kubelab.views.core.drawing.shapes import (
    draw_service_outline,
    draw_workload_stripe,
)
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.frames.words import Table, Words, plural
from kubelab.views.core.inspection import causes
from kubelab.views.core.stepping.steppers import AxisStepper
from kubelab.views.core.view import Kind, View

KINDS = ("Deployment", "StatefulSet", "DaemonSet", "CronJob", "Job", "Service")
UNSCHEDULED = "without a node"
GUTTER, HEADER, FOOTER, GAP = 28, 26, 18, 4
# The room for three lines of pods, and for the name and the status of a node beside them.
PODS_HEIGHT, NODE_TITLE_WIDTH = 46, 128
MAX_STACKED_HEIGHT = 680
MAX_DESCRIBED = 3
FELT_HARMS = (Harm.LOST_DATA, Harm.REQUESTS_FAIL, Harm.SLOW)
# A comparison shows no step, so none of its pods is highlighted.
NO_STEP: Frame = dict.fromkeys(("involved", "subjects", "selected_pods", "apps", "acts"), ())


class _Advanced:
    """A copy that was run forward, and the original's last event and time when it was made."""

    copy: ClusterLike
    version: tuple[Event | None, int] | None = None


class Cell(TypedDict):
    """One side of a row."""

    status: str
    failed: bool
    # Each pod's state, its status in kubectl and its number of restarts.
    pods: dict[str, tuple[str, str, int]]
    pod_rows: list[PodRow]
    # The object's labels and the fields of its spec, which are compared but not drawn.
    settings: dict[str, object]
    # The same for each pod.
    pod_settings: dict[str, dict[str, object]]
    facts: list[Fact]
    # What shows that the row exists on this side, or None if it does not.
    source: Fact | None


def _make_cell(status: str, source: Fact | None, *, failed: bool = False) -> Cell:
    return {
        "status": status,
        "failed": failed,
        "pods": {},
        "pod_rows": [],
        "settings": {},
        "pod_settings": {},
        "facts": [],
        "source": source,
    }


def _read_settings(obj: Obj) -> dict[str, object]:
    spec = {f"spec.{field}": value for field, value in (obj.get("spec") or {}).items()}
    return spec | {"metadata.labels": obj["metadata"].get("labels") or {}}


def _read_pod_settings(pod: Obj) -> dict[str, object]:
    """Read a pod's settings, without the volume for its token, which has a random name."""

    def list_own(rows: Iterable[Obj] | None) -> list[Obj]:
        return [row for row in rows or () if not row["name"].startswith(TOKEN_VOLUME_PREFIX)]

    settings, spec = _read_settings(pod), pod["spec"]
    settings["spec.volumes"] = list_own(spec.get("volumes"))
    for field in ("containers", "initContainers"):
        settings[f"spec.{field}"] = [
            {**one, "volumeMounts": list_own(one.get("volumeMounts"))}
            for one in spec.get(field) or ()
        ]
    return settings


def _list_differing_fields(before: dict[str, object], after: dict[str, object]) -> list[str]:
    return [field for field in before | after if before.get(field) != after.get(field)]


def side_by_side(
    original: ClusterLike,
    fork: ClusterLike,
    *,
    names: tuple[str, str] = ("Original", "What if"),
    by: str = "decision",
    projector: bool = False,
) -> View:
    """Compare two futures of a cluster, and mark the nodes, pods and workloads that differ.

    The sentences begin with failed requests, latency and the problems that only one side has.
    While a load is running, each side is drawn as the picture of its apps.
    Both sides show the same simulated time. The buttons step through the history of the fork.

    Args:
        original: The cluster on the left.
        fork: The cluster on the right, usually made with `original.fork()`.
        names: The titles of the two sides.
        by: The size of a step: `message`, `decision` or `outcome`.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> fork = c.fork()
        >>> fork.faults.stop_node("node-1")
        >>> fork.run(60)
        >>> view = views.side_by_side(c, fork)
    """
    if not isinstance(names, tuple | list) or [type(name) for name in names] != [str, str]:
        raise Misuse(f"names must be two strings, such as ('Before', 'After'), got {names!r}")
    options = {"original": require_cluster(original, "side_by_side"), "names": list(names)}
    return View(fork, KIND, options, by=by, projector=projector)


def _advance_to_time(cluster: ClusterLike, ns: int) -> tuple[ClusterLike, int]:
    """Return a cluster that has reached a time, and its last event up to that time."""
    if cluster.world.now < ns and not cluster.followed:
        version = cluster.trace[-1] if cluster.trace else None, cluster.world.now
        advanced = cluster.caches.of(_Advanced)
        if advanced.version != version:
            advanced.version, advanced.copy = version, cluster.fork()
        cluster = advanced.copy
        cluster.run(max(ns - cluster.world.now, 0) / SECOND)
    trace = cluster.trace
    event = bisect_right(range(len(trace)), ns, key=lambda at: trace[at].ns)
    # A cluster that has not started has no event.
    return cluster, min(max(event, trace.begins + 1), len(trace))


def _read_cells(cluster: ClusterLike, event: int, side: str) -> dict[tuple[str, str], Cell]:
    """Summarize a cluster, by the kind and the name of each row."""
    snapshot, stopped = cluster.at(event=event), list_stopped_components(cluster, event)
    cells: dict[tuple[str, str], Cell] = {}
    for kind in KINDS:
        for obj in snapshot.list(kind):
            _, namespace, name = store.get_identity(obj)
            status, facts = store.summarize_object(obj)
            status = "exists" if status == kind else status
            cell = _make_cell(status, cite_name(kind, f"{namespace}/{name}"))
            cell["facts"] = [mark_side(fact, side, event) for fact in facts]
            cell["settings"] = _read_settings(obj)
            cells[kind, f"{namespace}/{name}"] = cell
    for node in snapshot.list("Node"):
        name = node["metadata"]["name"]
        status = "Ready" if get_condition(node, "Ready").get("status") == "True" else "NotReady"
        status = "powered off" if f"kernel/{name}" in stopped else status
        notes = [one for one in PRESSURES if get_condition(node, one).get("status") == "True"]
        notes += ["cordoned"] if node["spec"].get("unschedulable") else []
        cells["Node", name] = _make_cell(
            ", ".join([status, *notes]), cite_name("Node", name), failed=status != "Ready"
        )
        cells["Node", name]["settings"] = _read_settings(node)
    for pod in snapshot.list("Pod"):
        node_name = pod["spec"].get("nodeName")
        key = ("Node", node_name) if ("Node", node_name) in cells else ("Pod", UNSCHEDULED)
        name = "/".join(store.get_identity(pod)[1:])
        if key not in cells:
            cells[key] = _make_cell("", cite_name("Pod", name))
        row = build_pod_row(pod)
        cells[key]["pods"][name] = row["state"], row["word"], row["restarts"]
        cells[key]["pod_rows"].append(row)
        cells[key]["pod_settings"][name] = _read_pod_settings(pod)
        cells[key]["facts"].append(mark_side(cite_name("Pod", name), side, event))
    pod_rows = [row for cell in cells.values() for row in cell["pod_rows"]]
    name_pods(pod_rows, get_workload_colors(cluster, event))
    for name in stopped:
        if not name.startswith("coredns/") and f"kernel/{name.partition('/')[2]}" not in stopped:
            cells["component", name] = _make_cell(
                "stopped", cite_state(event, name, True, "stopped"), failed=True
            )
    for cell in cells.values():
        cell["source"] = cell["source"] and mark_side(cell["source"], side, event)
    return cells


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Pair up the rows of both clusters."""
    original = options["original"]
    sides = {"original": original, "fork": cluster}
    if cursor.event >= len(cluster.trace):
        ahead = "original" if original.world.now > cluster.world.now else "fork"
        last, now = len(sides[ahead].trace), sides[ahead].world.now
        time = mark_side(cite_state(last, "", now, "now"), ahead, last)
    else:
        time = cite(cluster.trace[max(cursor.event, 1) - 1], "ns")
    ns = time["value"]
    # Both sides finish the instant, because otherwise a shared past would appear to differ.
    moments = {side: _advance_to_time(one, ns) for side, one in sides.items()}
    left, right = (_read_cells(*moment, side) for side, moment in moments.items())
    order = ("component", *KINDS, "Node", "Pod")
    keys = sorted(
        {*left, *right}, key=lambda key: (order.index(key[0]), get_natural_sort_key(key[1]))
    )
    rows, colors = [], [get_workload_colors(one) for one in sides.values()]
    for kind, name in keys:
        status = {"component": "running", "Pod": "none"}.get(kind, "does not exist")
        cells = [side.get((kind, name), _make_cell(status, None)) for side in (left, right)]
        one, other = (
            (cell["status"], cell["failed"], cell["pods"], cell["settings"], cell["pod_settings"])
            for cell in cells
        )
        tones = [
            {name: side.get_tone(kind, name)}
            | {pod: side.get_tone("Pod", pod) for pod in cell["pods"]}
            for side, cell in zip(colors, cells, strict=True)
        ]
        # The first replica has no number in its name, so it would seem to be the only one.
        is_replica = kind == "component" and any(
            f"{name}-2" in side.world.components for side in sides.values() if "/" not in name
        )
        rows.append(
            {
                "kind": kind,
                "name": name,
                "title": f"{name}-1" if is_replica else name,
                "cells": cells,
                "differs": one != other,
                "tones": tones,
            }
        )
    return {
        "names": options["names"],
        "clock": causes.format_elapsed(ns - cluster.trace[0].ns if cluster.trace else 0),
        "time": time,
        "rows": rows,
        **_compare_apps([Problems(*moment) for moment in moments.values()]),
    }


def _compare_apps(sides: list[Problems]) -> dict[str, object]:
    """Return what only one side's users notice, and the graphs if a load is running."""
    can_tell_causes = all(map(can_tell, sides))
    before, after = (run_checkup(one) if can_tell_causes else [] for one in sides)
    own = [(1, one) for one in subtract(after, before)]
    own += [(0, one) for one in subtract(before, after)]
    # Deleted data is quiet because it cannot be brought back, which is what a comparison is for.
    own = [row for row in own if not row[1].is_quiet or row[1].harm is Harm.LOST_DATA]
    own.sort(key=lambda row: row[1].harm)
    findings = [("Only in", side, one.text) for side, one in own if one.harm in FELT_HARMS]
    figures = loads.compare_loads(sides[0], sides[1], [one for _, one in own])
    findings += [("In", 1, text) for text in figures]
    findings += [("Only in", side, one.text) for side, one in own if one.harm not in FELT_HARMS]
    graphs = []
    if any(map(loads.get_loads, sides)):
        graphs = [build_graph(*pair) for pair in zip(sides, (before, after), strict=True)]
    graphs = graphs if any(one.has_load for one in graphs) else []
    return {
        "findings": findings,
        "graphs": graphs,
        "graph_tones": [
            read_tones(get_workload_colors(side.cluster), graph)
            for side, graph in zip(sides, graphs, strict=False)
        ],
    }


def draw(data: dict[str, Any], width: float) -> Picture:
    """Draw as many rows as fit, giving priority to those that differ."""
    if data["graphs"]:
        return draw_apps(data["names"], data["graphs"], data["graph_tones"], width)
    picture, w = Picture(HEIGHT, width=width), (width - GUTTER) / 2
    is_narrow = width < STACK_BELOW
    for side, name in enumerate(data["names"]):
        title = draw_label(12, 16, name, w - 12, size=14, bold=True)
        picture.add(f"title/{side}", side * (w + GUTTER), 0, title, facts=(constant(name),))
    ranked = sorted(data["rows"], key=_get_row_sort_key)
    bottoms = list(accumulate(_measure_row(row, is_narrow=is_narrow) + GAP for row in ranked))
    room = MAX_STACKED_HEIGHT if is_narrow else HEIGHT - HEADER - FOOTER
    hidden = ranked[bisect_right(bottoms, room) :]
    omitted = {(row["kind"], row["name"]) for row in hidden}
    y = HEADER
    for row in (row for row in data["rows"] if (row["kind"], row["name"]) not in omitted):
        h = _measure_row(row, is_narrow=is_narrow)
        area = Box(NODE_TITLE_WIDTH, 5, w - NODE_TITLE_WIDTH - 6, PODS_HEIGHT)
        if is_narrow:
            area = Box(8, h - PODS_HEIGHT - 2, w - 14, PODS_HEIGHT)
        for side, cell in enumerate(row["cells"]):
            pods = Picture(h)
            draw_pod_list(pods, area, NO_STEP, _list_marked_pods(row, side))
            body = _draw_cell(row, side, w, h, is_narrow=is_narrow)
            body += "".join(piece.markup(data=False) for piece in pods.pieces)
            counts = (fact for piece in pods.pieces for fact in piece.facts)
            picture.put(
                f"{side}/{row['kind']}/{row['name']}",
                side * (w + GUTTER),
                y,
                w,
                h,
                body,
                # Selecting looks an item up in the fork, so only that side can be clicked.
                kind=row["kind"],
                name=row["name"] if side and row["kind"] != "Pod" else "",
                state=cell["status"],
                ring=row["differs"],
                facts=(*(cell["facts"] or filter(None, [cell["source"]])), *counts),
            )
        sign = draw_label(0, 5, "≠" * row["differs"], GUTTER, size=16, bold=True, anchor="middle")
        picture.add(f"sign/{row['kind']}/{row['name']}", width / 2, y + h / 2, sign)
        y += h + GAP
    differing = [row for row in hidden if row["differs"]]
    note = f"At {data['clock']}."
    if findings := len(data["findings"]):
        note += f" {plural(findings, 'problem')} on one side only."
    if hidden:
        note += f" {plural(len(hidden), 'more row')}, with {plural(len(differing), 'difference')}."
    facts = (data["time"], _count_rows(hidden), _count_rows(differing), constant(findings))
    body = diagram.draw_heading(12, 14, note, width - 12)
    picture.put("more", 0, y, width, FOOTER, body, facts=facts)
    return picture


def _has_pods(row: Frame) -> bool:
    return any(cell["pods"] for cell in row["cells"])


def _measure_row(row: Frame, *, is_narrow: bool) -> int:
    if is_narrow:
        return 46 + PODS_HEIGHT * _has_pods(row)
    return PODS_HEIGHT + 6 if _has_pods(row) else 32


def _count_rows(rows: list[dict[str, Any]]) -> Fact:
    sources = (row["cells"][0]["source"] or row["cells"][1]["source"] for row in rows)
    return compute("count", *sources)


def _get_row_sort_key(row: dict[str, Any]) -> tuple[bool, bool, bool]:
    is_system = row["name"].startswith("kube-system/") or row["name"] == "default/kubernetes"
    has_same_status = row["cells"][0]["status"] == row["cells"][1]["status"]
    return not row["differs"], is_system, has_same_status


def _list_marked_pods(row: Frame, side: int) -> list[PodRow]:
    """List the pods of one side. Those of the fork are marked by how they differ."""
    before, after = (
        {name: (state, cell["pod_settings"][name]) for name, state in cell["pods"].items()}
        for cell in row["cells"]
    )
    pods = {pod["name"]: pod for cell in row["cells"][: side + 1] for pod in cell["pod_rows"]}
    marked = []
    for name, pod in pods.items():
        differs, mark = before.get(name) != after.get(name), ""
        if differs and side:
            mark = GONE if name not in after else CHANGED if name in before else NEW
        is_unready = (pod["state"], pod["word"]) == ("working", "Running")
        fields = {
            "mark": mark,
            "state": GONE if mark == GONE else pod["state"],
            "status": "not ready" if is_unready else pod["word"],
            "note": [plural(pod["restarts"], "restart")] if pod["restarts"] else [],
            "tone": row["tones"][side].get(name),
            "relevance": Relevance.STORY if differs else Relevance.OTHER,
            "has_news": differs,
            "component": "",
        }
        if pod["app"] == "kube-system/coredns":
            fields |= {"caption": "CoreDNS", "workload": "CoreDNS"}
        marked.append(pod | fields)
    return marked


def _find_mark(row: Frame) -> str:
    """Return what the fork has done to a row's own object, apart from its pods."""
    before, after = row["cells"]
    if row["kind"] in ("component", "Pod"):
        return ""
    if not (before["source"] and after["source"]):
        return GONE if before["source"] else NEW
    is_same = (before["status"], before["settings"]) == (after["status"], after["settings"])
    return "" if is_same else CHANGED


def _draw_cell(row: Frame, side: int, w: float, h: float, *, is_narrow: bool) -> str:
    """Draw one side of a row, with its name, its status and its mark."""
    cell, kind, mark = row["cells"][side], row["kind"], _find_mark(row) if side else ""
    if cell["failed"] or not (cell["source"] or mark):
        body = diagram.draw_card(0, 0, w, h, failed=cell["failed"])
    elif kind == "Service":
        body = draw_service_outline(w, h)
    else:
        body = draw_marked_box(0, 0, w, h, mark)
        if kind in KINDS and not row["name"].startswith("kube-system/"):
            body += draw_workload_stripe(h, row["tones"][side][row["name"]])
    name = "No node" if kind == "Pod" else row["title"].removeprefix("default/")
    short = name.rpartition("/")[2]
    titles = [f"{kind} {name}", f"{kind} {short}", short] if kind in KINDS else [name]
    end = NODE_TITLE_WIDTH if _has_pods(row) and not is_narrow else w - 6
    has_two_lines = is_narrow or _has_pods(row)
    room = end - 12 if has_two_lines else w * 0.55
    title = next((one for one in titles if measure_text(one, 12, True) <= room), titles[-1])
    body += draw_label(12, 20, title, room, bold=True, fill="ink" if row["differs"] else "muted")
    x, y = (12.0, 37) if has_two_lines else (min(measure_text(title, 13, True), room) + 22, 20)
    if measure_text(cell["status"], 12) + measure_badge(mark) + 4 <= end - x:
        body += draw_badge(end, y - 4, mark)
    ink = "deep-alarm" if cell["failed"] else "ink" if mark else "muted"
    status = choose_wording([cell["status"], cell["status"].removeprefix("Ready, ")], end - x)
    return body + draw_label(x, y, status, end - x, size=12, fill=ink)


def _summarize_cell(cell: Cell) -> str:
    pods = []
    for name, (_, status, restarts) in cell["pods"].items():
        note = f", {plural(restarts, 'restart')}" if restarts else ""
        pods.append(f"{name.partition('/')[2]} ({status}{note})")
    return "; ".join(filter(None, (cell["status"], ", ".join(pods))))


def _describe_difference(kind: str, name: str, left: Cell, right: Cell) -> str:
    name = name.removeprefix("default/")
    if kind == "Pod" and len(left["pods"]) != len(right["pods"]):
        return f"Pods without a node: {len(left['pods'])} → {len(right['pods'])}."
    name = f"{kind} {name}" if kind in KINDS else name
    if left["status"] != right["status"]:
        return f"{name}: {left['status']} → {right['status']}."
    if left["pods"].keys() != right["pods"].keys():
        return "Different pods have no node." if kind == "Pod" else f"{name} has different pods."
    pairs = [(state, right["pods"][pod]) for pod, state in left["pods"].items()]
    where = UNSCHEDULED if kind == "Pod" else f"on {name}"
    if changed := sum(one[:2] != other[:2] for one, other in pairs):
        return f"The status of {plural(changed, 'pod')} {where} differs."
    if changed := sum(one != other for one, other in pairs):
        return f"The restart count of {plural(changed, 'pod')} {where} differs."
    for pod, settings in left["pod_settings"].items():
        if fields := _list_differing_fields(settings, right["pod_settings"][pod]):
            return f"Pod {pod.removeprefix('default/')} differs in {', '.join(fields)}."
    fields = _list_differing_fields(left["settings"], right["settings"])
    return f"{name} differs in {', '.join(fields)}."


def describe_frame(data: dict[str, Any]) -> Words:
    """List the differences."""
    differing = sorted((row for row in data["rows"] if row["differs"]), key=_get_row_sort_key)
    rows = [
        ("problem", *(text if at == side else "" for at in (0, 1)))
        for _, side, text in data["findings"]
    ]
    rows += [
        (f"{row['kind']} {row['title']}", *map(_summarize_cell, row["cells"])) for row in differing
    ]
    if not rows:
        sentence = "The two futures have the same nodes, pods and workloads."
        if data["graphs"]:
            sentence += " Their requests fare alike."
        return Words(alt=sentence, sentence=sentence, actor="you")
    sentence = f"The two futures differ in {plural(len(differing), 'place')}."
    others = [_describe_difference(row["kind"], row["title"], *row["cells"]) for row in differing]
    if data["findings"]:
        first, *rest = (
            f"{where} “{data['names'][at]}”, {text}" for where, at, text in data["findings"]
        )
        statement, _, details = first.partition(". ")
        title, cause = split_title(statement)
        others = [join_sentences([one]) for one in (cause, details, *rest) if one] + others
        sentence = f"{title}."
    # The first sentence stays even if it is long. The table has those that do not fit.
    lengths = list(accumulate(len(one) + 1 for one in others[:MAX_DESCRIBED]))
    why = " ".join(others[: max(bisect_right(lengths, MAX_REASON_LENGTH), 1)])
    table = Table("Differences", ("what", *data["names"]), tuple(rows))
    return Words(alt=f"{sentence} {why}", sentence=sentence, why=why, actor="you", tables=(table,))


KIND = Kind(
    "futures",
    lambda data: " and ".join(data["names"]),
    build_frame,
    draw,
    describe_frame,
    steps.build_step_filter,
    stepper=AxisStepper,
    component=None,
)
