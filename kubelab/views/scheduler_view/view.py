"""The scheduler view's entry point, sentences, tables and side panel.

If no node fits, the view offers the smallest change that the scheduler and the API server accept on
a fork. Apply recreates a pod or patches its Deployment or StatefulSet, and copies a pod with any
other owner. If the rollout would get stuck, the preview shows where it stops, assuming that each
new pod becomes Ready.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.amounts import format_amount, format_resource
from kubelab.api.objects import get
from kubelab.api.references import NameOrObject
from kubelab.explain.captions import Caption
from kubelab.explain.sentences import to_lower
from kubelab.explain.wording.scheduling import describe_preference, describe_remaining
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.templates import format_subject
from kubelab.views.comparing import sweeps
from kubelab.views.core.arguments import Misuse, require_cluster, resolve_pod_name
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.chips import describe_chips
from kubelab.views.core.frames.account import Component
from kubelab.views.core.frames.words import Table, Words, plural
from kubelab.views.core.stepping.steppers import DecisionStepper
from kubelab.views.core.view import Kind, View
from kubelab.views.scheduler_view import controls, decided, drawing, model, needs, play, queue
from kubelab.views.scheduler_view.account import find_aside, give_account
from kubelab.views.scheduler_view.arithmetic import explain_score
from kubelab.views.scheduler_view.bars import Frame, get_usage
from kubelab.views.scheduler_view.chapters import find_result, get_stages, open_at, open_replica
from kubelab.views.scheduler_view.episodes import list_episodes
from kubelab.views.scheduler_view.placement import (
    describe_draft,
    summarize_binding,
    summarize_failure,
    summarize_preview,
    summarize_replicas,
    summarize_stall,
    summarize_volume_wait,
)
from kubelab.views.scheduler_view.preview import load_decision
from kubelab.views.scheduler_view.subject import choose_workload

MAX_NAMES = 20
SHORT_PLUGIN_NAMES = {
    "NodeResourcesFit": "ResourcesFit",
    "NodeResourcesBalancedAllocation": "BalancedAllocation",
}


def scheduler(
    cluster: ClusterLike,
    pod: NameOrObject | None = None,
    *,
    namespace: str | None = None,
    by: str | None = None,
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show how the scheduler filters and scores nodes for a pod and its replicas.

    Unless you name a pod, up to three other apps since the previous display appear as chips. Each
    takes one step, unless it found no node or preempted. A pod that was already Pending gets a chip
    only once it finds a node or preempts. The bars show the nodes at the time of the decision, so
    they lack pods that were placed later.

    To make a preview real, press Apply, which recreates the pod or patches its workload. A change
    to a node is real at once.

    Args:
        cluster: The cluster.
        pod: The pod, as `web`, `shop/web` or `deploy/web`. The name of a workload stands for its
            pods. By default, the view shows the pods that you have last acted on.
        namespace: The namespace of the pod, if its name does not include one.
        by: The size of a step: `message`, `decision`, `chapter` or `outcome`, or `sweep` to compare
            alternatives. By default, the view opens on the story so far. Its buttons step by
            chapter, and `step` by message.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.scheduler(c, "pod/client").back()
    """
    name = None if pod is None else resolve_pod_name(cluster, pod, namespace)
    options = {"pod": name, **choose_workload(require_cluster(cluster, "scheduler"), name)}
    view = View(cluster, KIND, options, by=by, play=play, projector=projector)
    if options["pod"]:
        # The user may yet create a workload of this name.
        view.player.narrow = _choose_workload_again
    return view


def _choose_workload_again(view: View) -> Mapping[str, object]:
    return choose_workload(view.cluster, view.options["pod"])


def apply_input(view: View, name: str, value: str) -> View:
    """Apply a setting that changes only what the view shows."""
    name = name.removeprefix("selected-")
    if name not in ("find", "plugin"):
        raise Misuse(f"the scheduler view has no control named {name!r} at this step")
    view.options = {**view.options, name: value.strip()}
    return view


def describe_step(data: dict[str, Any]) -> str:
    """Describe the current step, or return an empty string to use the event's own sentence."""
    step, plugin = data["step"]
    who, pod = format_subject("scheduler"), data["pod"].rpartition("/")[2]
    if step == "take" and data["woken_by"]:
        return f"{who} takes {pod} from its queue again, because {data['woken_by']}."
    if step == "take":
        # A replacement gives its own reason, and a previewed pod may have a node.
        is_brief = data.get("replaces") or data["what_if"]
        start = "it" if is_brief else "the pod has no node yet, so the scheduler"
        return f"{who} takes {pod} from its queue: {start} checks {plural(data['all'], 'node')}."
    if step == "filter":
        lost = next(gate["lost"] for gate in data["gates"] if gate["plugin"] == plugin)
        count = data["remaining"]
        rest = describe_remaining(count) if count else "none is left"
        if not (lost or count):
            return f"{who} has no nodes left to check with the {plugin} filter."
        if not lost:
            nodes, reason = plural(count, "node"), data["passed_because"]
            return f"{who} lets {nodes} pass the {plugin} filter: {reason}."
        rows = [row for row in data["rows"] if row["plugin"] == plugin]
        nodes = rows[0]["name"] if lost == 1 and rows and rows[0]["name"] else plural(lost, "node")
        reasons = {row["reason"] for row in rows}
        reason = min(reasons) if len(reasons) == 1 else ""
        if reason and not rows[0]["name"]:
            reason = f"they {reason}"
        elif reason and not rows[0]["has_subject"]:
            reason = f"{'each' if lost > 1 else 'it'} {reason}"
        reason = reason and f"{reason}, so "
        return f"{who} rules out {nodes} with the {plugin} filter: {reason}{rest}."
    if step == "end" and data["victims"]:
        return f"{who} finds no node for {pod}: it will try to preempt pods of lower priority."
    if not data["what_if"]:
        if step == "end" and data["points"] and not data["is_held"]:
            return f"{who} picks {data['winner']} for pod {pod}: {_describe_margin(data)}"
        return ""
    return _describe_preview(data)


def _describe_margin(data: Frame) -> str:
    points = data["points"]
    if plugin := points["decisive_plugin"]:
        lead = plural(points["lead"]["value"], "point")
        gaps = f" ({points['gap_list']})" if len(points["gaps"]) > 1 else ""
        return f"it is {lead} ahead of {points['rival']}, mainly due to {plugin}{gaps}."
    return str(points["summary"])


def _explain_decisive_score(data: dict[str, Any]) -> str:
    is_told = data["step"][0] == "end" and not data["what_if"]
    plugin = get(data, "points", "decisive_plugin", default="") if is_told else ""
    purpose, cause = plugin and describe_preference(plugin), data["cause"]
    if purpose and get(cause, "factors", 0, "plugin") == plugin:
        return f"{purpose.removesuffix('.')}, and {cause['clause']}."
    return purpose


def _describe_preview(data: dict[str, Any]) -> str:
    start, pod = describe_draft(data), data["labels"][data["pod"]]
    if obstacle := data["obstacle"]:
        otherwise = f" Otherwise, it would go to {data['winner']}." if data["winner"] else ""
        return f"{start}, {pod} would not be scheduled: {to_lower(obstacle)}{otherwise}"
    if winner := data["winner"]:
        reason = (
            data["points"]["summary"] if data["points"] else "no other node passes the filters."
        )
        reason = reason if data["points"] or data["all"] == data["total"] else "it needs no score."
        original = data["original_winner"]
        if data["bound"] not in ("", original):
            # The unchanged pod would not return to its node, so there is nothing to compare with.
            original = ""
        still = "still " * (winner == original)
        is_tie = data["points"] and not data["points"]["lead"]["value"]
        instead = f" instead of {original}" if original and not (still or is_tie) else ""
        return f"{start}, {pod} would {still}go to {winner}{instead}: {reason}"
    if data["victims"]:
        victims = join_names([key.rpartition("/")[2] for key in data["victims"]])
        return f"{start}, {pod} would preempt {victims} on {data['nominated']}."
    return f"{start}, {pod} would stay Pending: no node passes the filters."


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the alt text, the sentence and the tables for a frame."""
    current = (data["pod"], "active") if data["decided"] and not data["recomputed"] else None
    waiting = tuple(
        (name, "being scheduled" if (name, state) == current else queue.STATES[state])
        for name, state in ((row["name"], row["state"]) for row in data["waiting"])
    )
    tables = [Table("Pods without a node", ("pod", "queue"), waiting)]
    if not data["decided"]:
        alt = (
            f"{plural(len(waiting), 'pod')} without a node. {queue.explain_missing_decision(data)}"
        )
        rules = tuple((need["text"],) for need in data["needs"])
        tables.append(Table("The pod", ("requirement",), rules))
        return Words(
            alt=alt + describe_chips(data["chips"]),
            sentence=data.get("sentence", ""),
            result=Caption(*data["outcome"]) if "outcome" in data else None,
            # The frame is about the present, and not about the step that placed the earlier pod.
            is_chosen="is_namesake" in data,
            tables=tuple(table for table in tables if table.rows),
        )
    if data["winner"]:
        outcome = f"It picks {data['winner']}."
    elif data["preemption"]:
        outcome = f"It preempts {join_names(data['victims'])} on {data['nominated']}."
    elif data["done"] and not data["all"]:
        outcome = f"It cannot place the pod: {data['message']}"
    else:
        outcome = f"No node fits: {data['message']}" if data["done"] else "It is not decided yet."
    note = " (recomputed)" if data["recomputed"] else ""
    nodes = plural(data["total"], "node")
    progress = f"{data['all']} of {nodes} checked, {data['all'] - data['remaining']} rejected"
    if data["step"][0] == "take":
        progress = f"{nodes}, and no filter has run"
    alt = f"Decision on pod {data['pod']}{note}: {progress}. {outcome}"
    alt += f" {data['no_preemption']}" if "no_preemption" in data else ""
    alt += "".join(f" {data[key]['text']}" for key in ("preempted", "fix", "surprise") if data[key])
    alt += f" {drawing.describe_changed_nodes(data)}" if data["changed_nodes"] else ""
    text = describe_step(data)
    result = Caption(*data["stage"]) if data["stage"] else None
    if data["stall"] and data["done"]:
        text, result = "", summarize_stall(data)
    elif not data["what_if"]:
        result = _summarize_decision(data, result)
    elif data["unchanged"] and data["replicas"][1:] and data["done"]:
        text, result = "", summarize_preview(data)
    tables = [*_build_tables(data), *tables]
    return Words(
        alt=alt + describe_chips(data["chips"]),
        sentence=f"{text.removesuffix('.')}{note}." if text else "",
        why=data.get("replaces") or _explain_decisive_score(data),
        result=result._replace(title=result.title + note) if result else None,
        tables=tuple(table for table in tables if table.rows),
    )


def _summarize_decision(data: Frame, stage: Caption | None) -> Caption | None:
    """Return the outcome of a real decision and what decided it, or else the result of a stage."""
    victims = data.get("victim_cause")
    if data.get("volume"):
        return summarize_volume_wait(data)
    if data["victims"] and victims:
        names = join_names([key.rpartition("/")[2] for key in data["victims"]])
        return Caption(f"The scheduler preempts {names} on {data['nominated']}", victims["text"])
    result = summarize_replicas(data) or stage
    if result is stage and data["done"] and not (data["winner"] or data["victims"]):
        failure = summarize_failure(data)
        result = failure if failure.why else None
    if data["is_confirmation"]:
        result = summarize_binding(data, result)
    is_result = data["is_confirmation"] or (result and result.is_failure)
    # While stepping, the preemption has had a step of its own.
    if result and data["eviction"] and is_result and not data["is_at_step"]:
        is_own = data["winner"] and data["preempted"]
        why = [victims["text"]] if victims else []
        if not (is_own and victims):
            why.append(f"{result.title}." if victims else result.text)
        return result._replace(title=data["eviction"], why=" ".join(why))
    return result


def _build_tables(data: dict[str, Any]) -> list[Table]:
    ran = [gate["ran"] for gate in data["gates"]]
    verdict = "passes" if all(ran) else "passes so far" if any(ran) else "not checked yet"
    nodes = tuple(
        (
            row["name"] or plural(row["count"]["value"], "node"),
            format_amount(data["resource"], row["free"]["value"]) if row.get("free") else "",
            row["plugin"],
            row["reason"] or verdict,
        )
        for row in data["rows"]
    )
    scores = [
        (
            f"{row['plugin']} ×{row['weight']}",
            *(str(row["cells"].get(name, {}).get("weighted", 0)) for name in data["totals"]),
        )
        for row in data["scale"]
    ]
    if scores:
        scores.append(("total", *map(str, data["totals"].values())))
    candidates = tuple(
        (row["name"], ", ".join(row["victims"]), row["cost"], row["outcome"])
        for row in (data["preemption"] or {}).get("rows", ())
    )
    homes = tuple((one["name"], one["node"] or "Pending") for one in data["replicas"])
    return [
        Table("Replicas", ("pod", "node"), homes if homes[1:] else ()),
        Table("The pod", ("requirement",), tuple((need["text"],) for need in data["needs"])),
        Table(
            "Filters", ("node", f"unrequested {data['resource']}", "rejected by", "verdict"), nodes
        ),
        Table("Scores", ("plugin", *data["totals"]), tuple(scores)),
        Table("Preemption", ("node", "victims", "cost", "outcome"), candidates),
        Table("Closest nodes", ("node", "would fit with"), tuple(map(tuple, data["misses_near"]))),
    ]


def build_details(
    cluster: ClusterLike, cursor: Cursor, data: dict[str, Any], kind: str, name: str
) -> list[list[str]]:
    """Explain a selected rule, group, verdict or score."""
    plugin, _, node = name.rpartition("/")
    if kind == "answer":
        return [["message", data.get("message", "")]]
    if kind == "rule":
        return [[need["field"], need["text"]] for need in controls.find_rules(data, name)]
    if kind == "group":
        return [["nodes", join_names(controls.list_members(data, name), MAX_NAMES)]]
    if kind == "score":
        cells = {row["plugin"]: row["cells"][node] for row in data["scale"] if node in row["cells"]}
        return _explain_total(cluster, data, node, cells, plugin) if cells else []
    row = next((row for row in data["rows"] if row["name"] == node), None)
    if kind != "verdict" or not node or row is None:
        return []
    result = [["node", node], ["verdict", row["reason"] or "passes"]]
    if row["free"]:
        free = (
            format_resource(one, get_usage(data, row, one)["free"]["value"])
            for one in data["requests"]
        )
        result.append(["unrequested", ", ".join(free)])
    if row["verdict"] == "rejected" and not data["what_if"]:
        rejections = needs.find_rejections(cluster, data["event"], data["pod"], [node])
        result.append(["would pass with", needs.describe_remedy(rejections.get(node, [])) or "–"])
    return result


def _explain_total(
    cluster: ClusterLike, data: dict[str, Any], node: str, cells: dict[str, Any], plugin: str
) -> list[list[str]]:
    """Add up a node's points, beginning with the named plugin and those that differ."""
    record = load_decision(cluster, data["event"], data["changes"])
    differing = [name for column in data["points"]["columns"] for name in column["plugins"]]
    rows = [
        [SHORT_PLUGIN_NAMES.get(name, name), explain_score(record, name, node)]
        for name in dict.fromkeys([plugin, *differing, *cells])
        if name in cells
    ]
    if cell := cells.get(plugin):
        rows[1:1] = [
            ["raw points", str(cell["raw"])],
            ["normalized", f"{cell['normalized']} of 100"],
            ["weight", f"×{cell['weight']}"],
            ["counts", str(cell["weighted"])],
        ]
    terms = " + ".join(str(cell["weighted"]) for cell in cells.values())
    return [
        ["node", node],
        *rows,
        ["total", f"{terms} = {data['totals'][node]}; divisions round down"],
    ]


def get_title(data: dict[str, Any]) -> str:
    """Return the title of the view."""
    return f"{data.get('stand_in', 'scheduler')} · {data['pod'] or 'all pods'}"


KIND = Kind(
    "scheduler",
    get_title,
    model.build_frame,
    drawing.draw,
    describe_frame,
    model.select_stops,
    decided.count_steps,
    controls=controls.build_controls,
    selection_controls=controls.build_selection_controls,
    use=apply_input,
    pick=open_replica,
    play=play.SCHEDULER,
    sweep=sweeps.WEIGHT,
    details=build_details,
    before=lambda data: None,
    stages=get_stages,
    list_episodes=list_episodes,
    is_general=lambda options: not (options.get("pod") or options.get("app")),
    open_at=open_at,
    find_result=find_result,
    stepper=DecisionStepper,
    component=Component(("scheduler",), give_account, find_aside),
    explain_end=model.explain_end,
)
