"""Show an autoscaler's last check: each pod's usage against the target, and the arithmetic."""

from __future__ import annotations

from typing import TypedDict

from kubelab.api.objects import get
from kubelab.control_plane.controllers.podautoscaler.reading import Reading
from kubelab.explain.apps.autoscalers import AUTOSCALER, Check, list_own_checks
from kubelab.sim.interface.plurals import format_count
from kubelab.views.architecture_view.facts.pod_rows import PodRow, Relevance
from kubelab.views.architecture_view.facts.story_state import StoryState, read_kind, read_subject
from kubelab.views.core.drawing.diagram import draw_meter
from kubelab.views.core.drawing.picture import draw_line
from kubelab.views.core.inspection.topic import Topic

GAUGE_WIDTH, GAUGE_HEIGHT = 44, 9
# The long and the short wording of each limit.
LIMITS = {
    "TooManyReplicas": ("at most {}", "max {}"),
    "TooFewReplicas": ("at least {}", "min {}"),
}
PASSING_LIMIT = ("but {} for now", "now {}")


class Gauge(TypedDict):
    """A pod's usage, in words and as a multiple of the target."""

    text: str
    ratio: float


def add_readings(rows: list[PodRow], story: StoryState, topic: Topic) -> dict[str, list[str]]:
    """Give the measured pods a `gauge`, and return the wordings of each app's arithmetic."""
    checks = list_own_checks(
        story.cluster,
        read_kind(story.snapshot, AUTOSCALER).values(),
        {*story.mentioned, topic.subject},
        topic.apps,
        start=story.origin + 1,
        end=story.cut.end,
    )
    for check in checks:
        pods = [row for row in rows if row["app"] == check.target.key and row["state"] == "ready"]
        # The autoscaler names only the first pod of a template that lacks a request.
        lacking = {row["owner"] for row in pods if row["short"] in check.reading.unrequested[:1]}
        for row in pods:
            if check.autoscaler in story.mentioned or not row["has_news"]:
                _add_gauge(row, check.reading, lacks_request=row["owner"] in lacking)
    current = (check for check in checks if _is_in_force(check, story))
    return {check.target.key: _write_arithmetic(check.reading) for check in current}


def _add_gauge(row: PodRow, reading: Reading, *, lacks_request: bool) -> None:
    row["relevance"] = min(row["relevance"], Relevance.STORY)
    if row["short"] in reading.pods:
        usage = reading.pods[row["short"]]
        text = reading.format_amount(usage)
        row["gauge"] = Gauge(text=text, ratio=usage / max(reading.target, 1))
        row["note"], row["has_news"] = [f"{reading.label} {text}", text], False
    elif lacks_request:
        row["note"], row["has_news"] = [f"no {reading.label} request", "no request"], True


def _is_in_force(check: Check, story: StoryState) -> bool:
    """Check that neither the replicas nor the autoscaler have been changed since a calculation."""
    edit = story.written.get(check.autoscaler)
    if not check.reading.counted or (edit and edit.event > check.event.id):
        return False
    replicas = get(read_subject(story.snapshot, check.target), "spec", "replicas")
    if check.event.id <= story.origin and check.reading.counted != replicas:
        # It explains an earlier story's scaling, and counts pods that the picture does not have.
        return False
    return bool(replicas == check.reading.desired)


def _write_arithmetic(reading: Reading) -> list[str]:
    """Return the wordings of a calculation, the longest first."""
    result = f": stays {reading.proposed}" if reading.is_tolerated else f" → {reading.proposed}"
    long = short = reading.format_formula() + result
    if reading.limit:
        limits = LIMITS.get(reading.limit, PASSING_LIMIT)
        long, short = (f"{long}, {one.format(reading.desired)}" for one in limits)
    if reading.assumed:
        # Without this, the average would seem to contradict the gauges of the pods.
        usage = reading.format_amount(reading.assumed_usage)
        long += f" ({format_count(reading.assumed, 'pod')} counted as {usage})"
        short += f" ({reading.assumed} as {usage})"
    tight = short.replace(" × ", "×").replace(" / ", "/").replace("%", "", 2)
    return [f"autoscaler: {long}", f"HPA: {long}", f"HPA: {short}", short, tight]


def draw_gauge(x: float, y: float, gauge: Gauge, w: float = GAUGE_WIDTH) -> str:
    """Draw a bar that is centered on a point, where a tick marks the target."""
    tone = "deep-etcd" if gauge["ratio"] > 1 else "deep-ok"
    meter = draw_meter(x - w / 2, y - 2.5, w, gauge["ratio"] / 2, tone=tone)
    return meter + draw_line(x, y - GAUGE_HEIGHT / 2, x, y + GAUGE_HEIGHT / 2, stroke="ink")


def describe_range(pods: list[PodRow]) -> str:
    """Return the lowest and the highest usage among some pods, if any has been measured."""
    gauges = sorted((pod["gauge"] for pod in pods if "gauge" in pod), key=lambda one: one["ratio"])
    return "–".join(dict.fromkeys(one["text"] for one in gauges[:1] + gauges[-1:]))
