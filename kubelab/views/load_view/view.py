"""`views.load`: the charts as an interactive view, with its steps, its slider and its text."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any

from kubelab.addons.load.client import get_loads
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import key_of, uid_of
from kubelab.control_plane.controllers.podautoscaler.horizontal import HorizontalController
from kubelab.control_plane.controllers.podautoscaler.reading import READING_KEY
from kubelab.explain.apps.autoscalers import AUTOSCALER
from kubelab.explain.chapters.chapter import CHANGE, Chapter
from kubelab.explain.story import Story
from kubelab.node.runtime.work import MAX_RPS
from kubelab.sim.interface import arguments
from kubelab.sim.kernel import Event
from kubelab.views.core.arguments import Misuse, require_cluster, require_one_of
from kubelab.views.core.controls.control import Control, join_command
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.picture import STACK_BELOW, Picture
from kubelab.views.core.frames.words import Table, Words, plural
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.stepping.steppers import AxisStepper, ChapterStepper
from kubelab.views.core.view import Kind, View
from kubelab.views.load_view import autoscaling_drawing, drawing, markers, settings
from kubelab.views.load_view.autoscaling import Frame
from kubelab.views.load_view.clock import format_elapsed_time, to_view_time
from kubelab.views.load_view.drawing import (
    describe_caveats,
    describe_failure,
    format_latency,
    round_up,
)
from kubelab.views.load_view.frame import build_frame
from kubelab.views.load_view.subject import find_autoscaler, get_shown_name
from kubelab.views.load_view.summary import summarize_period

MAX_SECONDS = 86_400
# With steps by decision, the view also stops once in this many seconds.
STEP_SECONDS = 5
# After a change of the rate, the cluster runs this long to show its effect.
PREVIEW_SECONDS = 10
FIRST_RPS = 50
MAX_TABLE_ROWS = 12
# The entry for the charts that an autoscaler takes the place of.
LATENCY = "Latency and CPU"


def load(
    cluster: ClusterLike,
    name: str | None = None,
    *,
    hpa: str | bool = True,
    last: int = 600,
    by: str = "decision",
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show a load's rate, errors, latency, CPU usage and replicas over time.

    Markers show the events that moved the charts. Click an error to see why the request failed.
    The latency chart covers only the requests that got an HTTP response, so it leaves out timeouts.
    The slider changes the rate and then runs the cluster for ten seconds.

    If a HorizontalPodAutoscaler scales the load's pods, its metric, its recommendations and the
    nodes take the place of latency and CPU usage. Click a check to see its calculation. Two more
    sliders preview another target or stabilization window. These charts also work without a load.

    Args:
        cluster: The cluster.
        name: The load to show. The default is the one named `default`, or else the newest one.
        hpa: The autoscaler to show, as `name` or `namespace/name`. The default is the first one
            whose pods the load reaches. With False, the view shows latency and CPU usage.
        last: How many seconds to show, up to a day.
        by: The size of a step. `decision` stops at each marked event, at each of the autoscaler's
            checks, and every five seconds of a load. `message` stops every second. `outcome` runs
            the cluster until it has settled.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid, or there is no load or autoscaler with this name.

    Example:
        >>> c.load.start("http://web/", rps=100)
        >>> view = views.load(c).run(60)
    """
    names = list(get_loads(require_cluster(cluster, "load").world))
    if name is not None and name not in names:
        known = f"the loads are {', '.join(names)}" if names else "start one with c.load.start(url)"
        raise Misuse(f"there is no load named {name!r}; {known}")
    options = {
        "name": name or "",
        "hpa": hpa if isinstance(hpa, bool) else _require_autoscaler(cluster, hpa),
        "last": arguments.check_integer(last, "last", 1, MAX_SECONDS),
        "url": "",
    }
    return View(cluster, KIND, options, by=by, play=play, projector=projector)


def _require_autoscaler(cluster: ClusterLike, name: str) -> str:
    """Return the key of the autoscaler with a name, which needs no namespace if it is unique."""
    keys = list(map(key_of, cluster.moment().list(AUTOSCALER)))
    matches = [key for key in keys if name in (key, key.partition("/")[2])]
    if f"default/{name}" in matches or len(matches) == 1:
        return min(matches, key=lambda key: key != f"default/{name}")
    known = f"choose one of {', '.join(keys)}" if keys else "create one with kubectl autoscale"
    problem = "are several autoscalers" if matches else "is no autoscaler"
    raise Misuse(f"there {problem} named {name!r}; {known}")


def build_step_filter(
    cluster: ClusterLike, by: str, options: dict[str, Any]
) -> Callable[[Event], bool]:
    """Return the test for the events at which the view stops."""

    def is_stop(event: Event) -> bool:
        if READING_KEY in event.detail and not markers.get_marker_label(event):
            scaler = find_autoscaler(cluster, event.id, options)
            return scaler is not None and uid_of(scaler) == event.detail[READING_KEY]["uid"]
        if event.target != "load" or event.verb not in ("tick", "failed"):
            return bool(markers.get_marker_label(event))
        if event.detail["load"] != get_shown_name(cluster, options):
            return False
        if event.verb == "failed" or by == "message" or "finished" in event.detail:
            return True
        return bool(event.detail["second"] % STEP_SECONDS == 0)

    return is_stop


def has_routine_steps(cluster: ClusterLike, by: str, options: dict[str, Any]) -> bool:
    """Check for a running load or an autoscaler, either of which has a step at regular times."""
    return bool(cluster.world.continuous or find_autoscaler(cluster, len(cluster.trace), options))


def draw(data: Frame, width: float) -> Picture:
    if "autoscaler" in data:
        return autoscaling_drawing.draw(data, width)
    return drawing.draw(data, width)


def build_inputs(view: View, data: Frame) -> list[Control]:
    """Return the controls of the load and of the autoscaler."""
    controls = _list_load_controls(view, data)
    if data["autoscalers"]:
        shown = _name_charts(data["autoscaler"]["key"]) if "autoscaler" in data else LATENCY
        charts = [*map(_name_charts, data["autoscalers"]), LATENCY]
        choice = Control("charts", "Charts", "choice", shown, options=charts)
        if "autoscaler" in data:
            choice.at, choice.width = ("autoscaler", 12, 3), 168
        controls.append(choice)
    if "autoscaler" in data:
        controls += settings.list_controls(view, data)
    if data["name"] or "autoscaler" in data:
        controls.append(Control("minute", "Run 1 minute", run="sleep 60"))
    return controls


def _name_charts(key: str) -> str:
    return f"HPA {key.removeprefix('default/')}"


def _list_load_controls(view: View, data: Frame) -> list[Control]:
    """Return the rate slider, or the controls that start a first load."""
    x, y = (12, 33) if view.width < STACK_BELOW else (76, 3)
    if not data["name"]:
        url = view.options["url"] or next(iter(data["urls"]), "")
        return [
            Control(
                "url", "URL", "text", url, options=data["urls"], width=240, at=("clients", x, y)
            ),
            Control(
                "start",
                "Start",
                run=lambda _: _build_start_command(url),
                seconds=PREVIEW_SECONDS,
                style="primary",
                width=70,
                at=("clients", x + 246, y),
            ),
        ]
    row = []
    if len(data["names"]) > 1:
        row.append(Control("name", "Load", "choice", data["name"], options=data["names"]))
    if data["is_adjustable"]:
        peak = max([data["rps"], *(column["requests"] / 1.5 for column in data["columns"])])
        most = round(min(MAX_RPS, round_up(max(100, 3 * peak))))
        text = f"{data['rps']:.4g}" if data["rps"] < 1000 else f"{data['rps']:.0f}"
        noun = "request" if text == "1" else "requests"
        row.append(
            Control(
                "rps",
                "Rate",
                "range",
                data["rps"],
                f"{text} {noun} per second{', varying' if data['varies'] else ''}",
                max=most,
                step=most // 100,
                run=lambda rps: join_command("set_rate", rps, data["name"]),
                seconds=PREVIEW_SECONDS,
                previews=True,
                width=min(view.width - 24, 420),
                at=("clients", -12, y),
            )
        )
    return row


def _build_start_command(url: str) -> str:
    if not url:
        raise Misuse("Enter a URL first, such as http://web/ for a Service named web.")
    return join_command("load", url, FIRST_RPS)


def apply_input(view: View, name: str, value: str) -> View:
    """Choose the load or the charts to show, or the URL of the first load."""
    view.end_preview()
    if require_one_of(name, ("name", "url", "charts"), "the input") == "url":
        return view.change(url=value.strip())
    if name == "charts":
        charts = {_name_charts(key): key for key in view.frame["autoscalers"]} | {LATENCY: False}
        return view.change(hpa=charts[require_one_of(value, list(charts), "the charts")])
    return view.change(name=require_one_of(value, list(get_loads(view.cluster.world)), "the load"))


def build_details(
    cluster: ClusterLike, cursor: Cursor, data: Frame, kind: str, name: str
) -> list[list[str]]:
    """Explain the selected check, or a kind of failure with the path of its first request."""
    if kind == settings.CHECK:
        check = data["autoscaler"]["focus"] if "autoscaler" in data else None
        if check is None or str(check["event"]) != name:
            return [["check", "not in the period shown"]]
        return [["time", format_elapsed_time(check["time"])], *check["steps"]]
    row = next(
        (r for r in data.get("failures", ()) if name == f"{data['name']}/{r['number']}"), None
    )
    if kind != "failure" or row is None:
        return [["requests", "none failed in this way during the period shown"]]
    failure = get_loads(cluster.world)[data["name"]].recorder.failures[row["number"]]
    elapsed = failure.exchange.elapsed_ns / 1e9
    rows = [
        [
            "the client saw",
            failure.error + (f" after {format_latency(elapsed)}" if elapsed else ""),
        ],
        ["because", describe_failure(row)],
        [
            "requests",
            f"{row['requests']:,} in the period shown, the first at "
            f"{format_elapsed_time(to_view_time(cluster, failure.time))}",
        ],
    ]
    for position, hop in enumerate(failure.exchange.hops, 1):
        change = f" → {hop.after.rpartition(' ')[2]}" if hop.after != hop.before else ""
        rows.append([f"{position}. {hop.node}", f"{hop.chain}: {hop.get_reason()}{change}"])
    return rows


def describe_frame(data: Frame) -> Words:
    """Describe the charts for the headline, for screen readers and for the picture's tables."""
    if not (data["columns"] or "autoscaler" in data):
        alt = "The load has no results yet." if data["name"] else "No load is running."
        return Words(alt=alt, sentence="" if data["name"] else alt, tells_age=bool(data["name"]))
    parts = [_describe_load(data)] if data["columns"] else []
    parts += [_describe_autoscaler(data["autoscaler"])] if "autoscaler" in data else []
    tables = [*(table for part in parts for table in part.tables), _list_events(data)]
    is_step = data["is_at_event"] and "draft" not in data
    return Words(
        alt=" ".join(part.alt for part in parts),
        result=None if is_step else summarize_period(data),
        shows_state=not is_step,
        tells_age=is_step,
        tables=tuple(table for table in tables if table.rows),
    )


def _describe_autoscaler(scaler: Frame) -> Words:
    alt = f"Charts of the autoscaler of {scaler['app']}."
    if check := scaler["focus"]:
        alt += f" At the check at {format_elapsed_time(check['time'])}, {check['sentence']}."
    checks = scaler["checks"]
    # Of many checks, those remain at which the recommendation or the size has changed.
    sizes = [(one["proposed"], one["desired"]) for one in checks]
    changes = [one for at, one in enumerate(checks) if not at or sizes[at] != sizes[at - 1]]
    rows = tuple(
        (
            format_elapsed_time(one["time"]),
            one["usage"],
            str(one["proposed"]) if one["metric"] else "",
            "failed" if one["desired"] is None else str(one["desired"]),
        )
        for one in (checks if len(checks) <= MAX_TABLE_ROWS else changes[-2 * MAX_TABLE_ROWS :])
    )
    return Words(
        alt, tables=(Table("Checks", ("time", "measured", "recommended", "wanted"), rows),)
    )


def _describe_load(data: Frame) -> Words:
    latest = {field: fact["value"] for field, fact in data["latest"].items()}
    median = f"The median latency of the responses was {format_latency(latest['p50'])}. "
    alt = (
        f"Charts of the load on {data['url']}. {describe_caveats(data, '. ')}"
        f"In the second up to {format_elapsed_time(data['columns'][-1]['to'])}, "
        f"{plural(latest['requests'], 'request')} finished with {plural(latest['errors'], 'error')}"
        f". {median if latest['p50'] else ''}"
        f"The backend pool had {plural(latest['pods'], 'replica')}, "
        f"with a CPU usage of {latest['cpu']:.2f} cores."
    )
    columns = data["columns"][:: -max(1, len(data["columns"]) // MAX_TABLE_ROWS)][::-1]
    series = tuple(
        (
            format_elapsed_time(column["to"]),
            f"{column['requests']:.0f}",
            f"{column['errors']:.0f}",
            *(map(format_latency, column["latency"]) if column["latency"] else ("", "", "")),
            f"{column['cpu']:.2f}",
            str(column["pods"]),
        )
        for column in columns
    )
    heads = ("time", "requests/s", "errors/s", "p50", "p95", "p99", "CPU cores", "replicas")
    failures = tuple(
        (f["error"], str(f["requests"]), describe_failure(f)) for f in data["failures"]
    )
    results = Table("Results", heads, series)
    return Words(
        alt, tables=(results, Table("Failures", ("error", "requests", "reason"), failures))
    )


def _list_events(data: Frame) -> Table:
    ranked = sorted(
        data["markers"], key=lambda m: (markers.PRIORITY.index(m["label"]), -m["event"])
    )
    listed = sorted(ranked[:MAX_TABLE_ROWS], key=lambda m: m["event"])
    events = tuple((format_elapsed_time(m["time"]), m["sentence"]) for m in listed)
    if omitted := len(ranked) - len(listed):
        events += (("", f"and {plural(omitted, 'other event')}"),)
    return Table("Events", ("time", "event"), events)


KIND = Kind(
    "load",
    lambda data: f"load · {data['url']}" if data["name"] else "load",
    build_frame,
    draw,
    describe_frame,
    build_step_filter,
    controls=build_inputs,
    use=apply_input,
    details=build_details,
    routine=has_routine_steps,
    stepper=AxisStepper,
    component=None,
)


def _list_decisions(cluster: ClusterLike, story: Story, _: Mapping[str, object]) -> list[Chapter]:
    """Leave out the chapters that carry out a new size, which take no time on the charts."""
    chapters = story.list_chapters(cluster)
    if not any(one.actor == HorizontalController.name for one in chapters):
        return chapters
    return [one for one in chapters if one.kind != CHANGE or one.actor == HorizontalController.name]


def open_for_question(cluster: ClusterLike) -> View:
    """Open the view with the chapters of the story as its steps, which lead to a verdict."""
    kind = replace(KIND, stepper=ChapterStepper, retell=_list_decisions)
    return View(cluster, kind, load(cluster).options, by=BY_CHAPTER)
