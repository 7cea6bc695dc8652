"""Sum up the period that the load view shows, for its headline."""

from __future__ import annotations

import math
from collections.abc import Iterator
from itertools import groupby
from operator import itemgetter

from kubelab.control_plane.controllers.podautoscaler.horizontal import PERIOD_SECONDS
from kubelab.explain.captions import Caption
from kubelab.explain.records.holds import format_duration
from kubelab.explain.sentences import to_upper
from kubelab.sim.kernel import SECOND
from kubelab.views.core.frames.words import plural
from kubelab.views.load_view.autoscaling import Frame
from kubelab.views.load_view.clock import format_elapsed_time

WINDOW = "stabilization window"
MAX_LISTED_SIZES = 8
# A headline whose second line is longer than this is set in smaller type.
MAX_REASON_LENGTH = 108
# A new size is stored within this many seconds of its check.
WRITE_SECONDS = 1


def summarize_period(data: Frame) -> Caption:
    """Say what the autoscaler has done, or else how the requests have fared."""
    if "autoscaler" not in data:
        return _summarize_requests(data)
    if not (draft := data.get("draft")):
        return _summarize_autoscaler(data)
    # The user can step through a preview, whose ending is true of its last moment only.
    is_at_ending = abs(data["autoscaler"]["now"] - draft["start"] - draft["seconds"]) < 1
    title, why, is_failure = draft["ending"] if is_at_ending else _summarize_autoscaler(data)
    return Caption(f"Preview: {title}", why, is_failure)


def _summarize_requests(data: Frame) -> Caption:
    totals, period = data["totals"], _format_seconds(data["columns"][-1]["to"] - data["start"])
    age = f"The results ended {_format_seconds(data['age'])} ago." if "age" in data else ""
    if not totals["requests"]:
        return Caption(f"The load completed no requests in {period}", age)
    requests = plural(totals["requests"], "request")
    if not totals["errors"]:
        return Caption(f"The load completed {requests} in {period}, without an error", age)
    title = f"{totals['errors']:,} of {requests} failed in {period}"
    if data["latest"]["errors"]["value"] and not age:
        return Caption(title, "Requests are still failing.", True)
    last = f"The last failure was at {format_elapsed_time(totals['last_error'])}."
    # Errors also stop when a load sends nothing, so the count tells a recovery from that.
    latest = plural(data["latest"]["requests"]["value"], "request")
    why = f"{last} {age or f'The load completed {latest} in the latest second.'}"
    return Caption(title, why, _is_failing(data))


def _is_failing(data: Frame) -> bool:
    if not data["columns"] or "age" in data:
        return False
    # A slow load has seconds without a request, which are no sign of a recovery.
    return bool(data["latest"]["errors"]["value"] or (data["rps"] and data["ends_in_errors"]))


def _format_seconds(seconds: float) -> str:
    return format_duration(round(seconds * SECOND), exact_below=120)


def _summarize_autoscaler(data: Frame) -> Caption:
    scaler = data["autoscaler"]
    app, last = scaler["app"], scaler["last"]
    if last is None:
        return Caption(f"The autoscaler has not checked {app} yet", _join(_iter_requests(data)))
    if (silence := scaler["now"] - last["time"]) > 2 * PERIOD_SECONDS:
        title = f"The autoscaler has not checked {app} for {_format_seconds(silence)}"
        return Caption(title, _join(_iter_facts(data)), True)
    if last["desired"] is None:
        why = _join(iter([to_upper(last["sentence"]), *_iter_requests(data)]))
        return Caption(f"The autoscaler cannot scale {app}", why, True)
    title = f"The autoscaler {_describe_sizes(scaler)}"
    return Caption(title, _join(_iter_facts(data)), _is_failing(data))


def _join(sentences: Iterator[str]) -> str:
    """Join the first sentence, and those of the others that there is room for."""
    text = ""
    for sentence in sentences:
        if not text or len(text) + len(sentence) < MAX_REASON_LENGTH:
            text = f"{text} {sentence}.".strip()
    return text


def list_rescales(scaler: Frame) -> list[tuple[int, int]]:
    """Return the sizes before and after each check that has changed the workload."""

    def is_stored(check: Frame) -> bool:
        # The API server can refuse the new size.
        later = (
            size for time, size in scaler["wanted"] if 0 <= time - check["time"] < WRITE_SECONDS
        )
        return check["desired"] in later

    changes = (one for one in scaler["checks"] if one["desired"] not in (None, one["current"]))
    stored = [one for one in changes if is_stored(one)]
    # After a conflict, the check is repeated at once.
    ends = [*(one["time"] for one in stored[1:]), math.inf]
    return [
        (check["current"], check["desired"])
        for check, end in zip(stored, ends, strict=False)
        if end - check["time"] >= WRITE_SECONDS
    ]


def _describe_sizes(scaler: Frame) -> str:
    app, rescales = scaler["app"], list_rescales(scaler)
    if not rescales:
        sizes = [size for _, size in scaler["wanted"]]
        is_constant = sizes and min(sizes) == max(sizes)
        return f"kept {app} at {plural(sizes[0], 'pod')}" if is_constant else f"left {app} alone"
    runs: list[list[int]] = []
    for before, after in rescales:
        if not runs or runs[-1][-1] != before:
            # Another writer has changed the size in between.
            runs.append([before])
        runs[-1].append(after)
    chosen = [size for run in runs for size in run]
    if len(chosen) > MAX_LISTED_SIZES:
        return f"scaled {app} {len(rescales)} times, between {min(chosen)} and {max(chosen)} pods"
    return f"scaled {app} " + ", and then ".join(" → ".join(map(str, run)) for run in runs)


def list_held_stretches(scaler: Frame) -> list[list[Frame]]:
    """Group the checks at which a window kept the same size, and give each check its `end`."""
    ends = [*(check["time"] for check in scaler["checks"][1:]), scaler["now"]]
    checks = [
        # A controller that has stopped holds nothing back.
        {**check, "end": min(end, check["time"] + PERIOD_SECONDS + WRITE_SECONDS)}
        for check, end in zip(scaler["checks"], ends, strict=False)
    ]
    groups = groupby(checks, itemgetter("is_stabilized", "desired"))
    return [list(group) for (is_held, _), group in groups if is_held]


def measure_stretch(stretch: list[Frame]) -> float:
    return float(stretch[-1]["end"] - stretch[0]["time"])


def _iter_facts(data: Frame) -> Iterator[str]:
    """Yield what else happened in the period, beginning with what still matters at its end."""
    scaler = data["autoscaler"]
    last, metric = scaler["last"], scaler["metric"]
    if scaler["ready"] and (ready := scaler["ready"][-1][1]) < (wanted := scaler["wanted"][-1][1]):
        yield f"{ready} of {plural(wanted, 'pod')} {'is' if ready == 1 else 'are'} Ready"
    if last["limit"] == "TooManyReplicas" and last["metric"]:
        yield f"It calls for {last['proposed']}, but its maximum is {last['desired']}"
    longest = max(list_held_stretches(scaler), key=measure_stretch, default=None)
    if last["is_stabilized"]:
        yield f"It calls for {last['proposed']}, but its {WINDOW} still holds {last['recent']}"
    elif longest and measure_stretch(longest) > 2 * PERIOD_SECONDS:
        pods, time = plural(longest[0]["desired"], "pod"), _format_seconds(measure_stretch(longest))
        yield f"Its {WINDOW} kept {pods} for {time}"
    yield from _iter_requests(data)
    if metric:
        name = "CPU" if metric["label"] == "CPU" else f"The metric {metric['label']}"
        yield f"{name} peaked at {metric['peak']}, and the target is {metric['target']}"
    nodes = [count for _, count in scaler["nodes"]]
    if min(nodes) < max(nodes):
        yield f"The cluster had between {min(nodes)} and {max(nodes)} Ready nodes"


def _iter_requests(data: Frame) -> Iterator[str]:
    totals = data.get("totals")
    if totals and totals["errors"]:
        last = format_elapsed_time(totals["last_error"])
        requests = plural(totals["requests"], "request")
        yield f"Of {requests}, {totals['errors']:,} failed, the last at {last}"
    elif totals and totals["requests"]:
        yield "No request failed"
