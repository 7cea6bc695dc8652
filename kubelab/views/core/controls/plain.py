"""The values of the controls on a picture, for stills, exports and saved images."""

from __future__ import annotations

from kubelab.views.core.controls.control import Control, format_value
from kubelab.views.core.drawing.diagram import draw_label
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import Picture

# The kind of these pieces. A live page leaves them out, because it shows the real controls.
PLAIN_CONTROL = "control"
BASELINE, GAP = 17.5, 8


def _describe(control: Control) -> tuple[str, str]:
    """Return a control's label and value. Both are empty if it is only there to be pressed."""
    if control.type == "note":
        return ("", control.label) if control.style == "strong" else (control.label, "")
    if control.type == "toggle":
        return control.label, "on" if control.value else "off"
    if control.type in ("text", "choice", "range", "stepper"):
        value = control.text or format_value(control.value)
        return control.label if value else "", value
    return control.text if control.type == "menu" else "", ""


def add_plain_control(picture: Picture, control: Control, x: float, y: float, right: bool) -> None:
    """Draw a control's label and value. If `right` is set, `x` is its right edge."""
    label, value = _describe(control)
    if not (label or value):
        return
    start = measure_text(label, 13) + GAP * bool(label and value)
    needed = start + measure_text(value, 13, True)
    width = control.width or min(needed, x if right else picture.width - x)
    body = draw_label(0, BASELINE, label, width, fill="muted")
    body += draw_label(start, BASELINE, value, width - start + 1, bold=True)
    picture.add(f"control/{control.name}", x - width * right, y, body, kind=PLAIN_CONTROL)
