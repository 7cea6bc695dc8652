"""The sliders for an autoscaler's target and window, which preview a change in a fork."""

from __future__ import annotations

import math
from collections.abc import Mapping
from functools import partial
from typing import Any, NamedTuple, TypedDict

from kubelab.api import quantity
from kubelab.api.objects import Obj, get, thaw
from kubelab.control_plane.controllers.podautoscaler.horizontal import PERIOD_SECONDS
from kubelab.control_plane.controllers.podautoscaler.reading import MEBIBYTE, Reading
from kubelab.control_plane.controllers.podautoscaler.stabilization import get_scaling_rules
from kubelab.explain.apps.autoscalers import AUTOSCALER, find_last_check
from kubelab.explain.captions import Caption
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.control import Control
from kubelab.views.core.controls.dispatch import is_exercise
from kubelab.views.core.controls.objects import find_target
from kubelab.views.core.controls.rehearsal import rehearse
from kubelab.views.core.controls.target import Target
from kubelab.views.core.drawing.picture import STACK_BELOW
from kubelab.views.core.view import View
from kubelab.views.load_view.clock import ns_to_view_time

# The field of a metric's target that has the amount, for each type of target.
AMOUNTS = {"Utilization": "averageUtilization", "AverageValue": "averageValue", "Value": "value"}
# The suffix of a resource's amounts on the slider, and the milli-units in one of them.
UNITS = {"cpu": ("m", 1), "memory": ("Mi", 1000 * MEBIBYTE)}
MAX_WINDOW_SECONDS, MAX_AMOUNT = 3600, 10**9
APPLY_WIDTH = 64
# The kind of a selected check.
CHECK = "check"


class Setting(TypedDict):
    """The target of one metric, in the unit of its slider."""

    metric: str
    amount: float
    unit: str


class Settings(TypedDict):
    targets: list[Setting]
    window: int


class Draft(TypedDict):
    """The sliders that a preview has moved, how to apply them, and how their story ends."""

    edits: dict[str, float]
    commands: list[str]
    # When the preview begins on the time axis, and how long it runs.
    start: float
    seconds: float
    # The length of a period that includes both the picture before it and the preview.
    last: int
    ending: Caption


def _get_source(metric: Mapping[str, Any]) -> Any:
    """Return the part of a metric that is named after its type, such as `resource`."""
    return metric[metric["type"][0].lower() + metric["type"][1:]]


def _describe_target(metric: Obj) -> Setting:
    source = _get_source(metric)
    name, target = source.get("name") or source["metric"]["name"], source["target"]
    field = _find_amount_field(target)
    if field == AMOUNTS["Utilization"]:
        return Setting(metric=name, amount=target[field], unit="%")
    unit, size = UNITS.get(name, ("", 1000))
    return Setting(metric=name, amount=quantity.milli_value(target[field]) / size, unit=unit)


def _find_amount_field(target: Mapping[str, object]) -> str:
    # As in the controller, the fields that are set count for more than the target's type.
    return next(field for field in ("averageValue", *AMOUNTS.values()) if field in target)


def describe_settings(scaler: Obj) -> Settings:
    rules = get_scaling_rules(get(scaler, "spec", "behavior"), "scaleDown")
    targets = list(map(_describe_target, scaler["spec"]["metrics"]))
    return Settings(targets=targets, window=rules["stabilizationWindowSeconds"])


class Sliders(NamedTuple):
    """The sliders of a stored autoscaler. `position` is the metric whose target they set."""

    scaler: Target
    position: int

    @property
    def stored(self) -> dict[str, float]:
        settings = describe_settings(self.scaler.obj)
        return {
            "target": settings["targets"][self.position]["amount"],
            "window": settings["window"],
        }

    def build_commands(self, edits: Mapping[str, float]) -> list[str]:
        changes: dict[str, object] = {}
        if "target" in edits:
            # A patch replaces the whole list of metrics.
            metrics = changes["metrics"] = thaw(self.scaler.obj["spec"]["metrics"])
            target = _get_source(metrics[self.position])["target"]
            unit = describe_settings(self.scaler.obj)["targets"][self.position]["unit"]
            amount = round(edits["target"]) if unit == "%" else f"{edits['target']:.12g}{unit}"
            target[_find_amount_field(target)] = amount
        if "window" in edits:
            seconds = round(edits["window"])
            changes["behavior"] = {"scaleDown": {"stabilizationWindowSeconds": seconds}}
        return [self.scaler.patch(changes)] if changes else []

    def edit(self, edits: Mapping[str, float], name: str, text: str) -> dict[str, float]:
        """Add a slider's value to some edits, and leave out those that change nothing."""
        least, most = (0, MAX_WINDOW_SECONDS) if name == "window" else (0.001, MAX_AMOUNT)
        try:
            value = float(text)
        except ValueError:
            value = math.nan
        if not least <= value <= most:
            raise Misuse(f"the {name} must be a number from {least} to {most:,}, got {text[:40]!r}")
        edited = {**edits, name: value}
        return {field: one for field, one in edited.items() if one != self.stored[field]}


def list_controls(view: View, data: Mapping[str, Any]) -> list[Control]:
    """Return the sliders and, in a preview, the button that applies it."""
    scaler = find_target(view, AUTOSCALER, data["autoscaler"]["key"])
    experiment = view.desk.experiment
    # After its verdict, a question has nothing left to give away.
    is_answered = experiment is not None and experiment.has_given_verdict
    if scaler is None or view.game is not None or (experiment and not is_answered):
        return []
    # The metric must not change during a drag, so it is not the one that decides in the preview.
    check = find_last_check(view.cluster, scaler.obj, view.cursor.event)
    settings = describe_settings(scaler.obj)
    index = _find_position(settings, check.reading) if check else 0
    sliders, unit = Sliders(scaler, index), settings["targets"][index]["unit"]
    draft: Draft | None = data.get("draft")
    edits = draft["edits"] if draft else {}
    has_preview = is_answered or not is_exercise(view.cluster)
    ranges = {
        "target": _choose_target_range(sliders.stored["target"], unit),
        "window": (0, max(600, sliders.stored["window"]), PERIOD_SECONDS),
    }
    controls = []
    for (name, (least, most, step)), place in zip(ranges.items(), _place(view.width), strict=True):
        value = edits.get(name, sliders.stored[name])
        text = f"{value:.12g}{unit if name == 'target' else ' s'}"
        slider = Control(name, name.capitalize(), "range", value, text, min=least, max=most)
        slider.step, slider.at, slider.width = step, ("autoscaler", *place[:2]), place[2]
        if has_preview:
            slider.apply = partial(_preview, sliders, edits, name)
        else:
            slider.run = partial(_build_change, sliders, name)
        controls.append(slider)
    if draft:
        # The cluster runs as long as the fork has, so that it arrives at the same picture.
        apply = Control("apply", "Apply", run=draft["commands"], seconds=draft["seconds"])
        apply.style, apply.width, apply.at = "primary", APPLY_WIDTH, ("autoscaler", -12, 3)
        apply.then = partial(_show_period, draft["last"])
        controls.append(apply)
    return controls


def _find_position(settings: Settings, reading: Reading) -> int:
    """Return the index of a reading's metric. The list may have been edited since that check."""
    same = [at for at, one in enumerate(settings["targets"]) if one["metric"] == reading.metric]
    return reading.position if reading.position in same else next(iter(same), 0)


def _choose_target_range(amount: float, unit: str) -> tuple[float, float, float]:
    """Return the least value, the greatest value and the step of a target's slider."""
    if unit == "%":
        return 5, max(100, 2 * amount), 5
    step = max(10.0 ** math.floor(math.log10(amount / 4)), 1 if unit else 0.001)
    return step, math.ceil(4 * amount / step) * step, step


def _place(width: float) -> list[tuple[float, float, float]]:
    """Return the offset and the width of both sliders on the autoscaler's card."""
    if width < STACK_BELOW:
        return [(12, 32, width - 24), (12, 60, width - 24)]
    room = (width - 276 - APPLY_WIDTH - 40) / 2
    return [(276, 3, room), (276 + room + 16, 3, room)]


def _show_period(last: int, view: View, _: int) -> None:
    view.change(last=last).now()


def _build_change(sliders: Sliders, name: str, text: str) -> list[str]:
    return sliders.build_commands(sliders.edit({}, name, text))


def _preview(
    sliders: Sliders, edits: Mapping[str, float], name: str, view: View, text: str
) -> None:
    """Show what the autoscaler would do with a slider's new value, in place of the view."""
    edits = sliders.edit(edits, name, text)
    if not edits:
        view.end_preview()
        return
    if view.desk.selection and view.desk.selection[0] == CHECK:
        # That check's calculation has the settings that the preview replaces.
        view.desk.selection = None
    cluster = view.cluster.fork(view.cursor.event) if view.is_past else view.cluster
    commands, start_ns = sliders.build_commands(edits), cluster.world.now
    rehearsal = rehearse(cluster, commands)
    draft = Draft(
        edits=edits,
        commands=commands,
        start=ns_to_view_time(cluster, start_ns),
        seconds=rehearsal.seconds,
        last=view.options["last"] + math.ceil(rehearsal.seconds),
        ending=rehearsal.describe_ending(),
    )
    view.show_preview(rehearsal.fork, commands, last=draft["last"], draft=draft)
