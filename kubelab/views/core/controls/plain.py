"""Plain drawings of the controls on a picture, for stills, exports and saved images."""

from __future__ import annotations

from kubelab.views.core.controls.control import Control, format_value
from kubelab.views.core.drawing.diagram import draw_label, draw_meter
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import Picture, draw_rect

# The kind of these pieces. A live page leaves them out, because it shows the real controls.
PLAIN_CONTROL = "control"
HEIGHT, BASELINE, GAP = 26, 17.5, 8


def add_plain_control(picture: Picture, control: Control, x: float, y: float, right: bool) -> None:
    """Draw a control's label and value. If `right` is set, `x` is its right edge."""
    label, value = control.label, ""
    if control.type == "toggle":
        value = "on" if control.value else "off"
    elif control.type in ("text", "choice", "range", "stepper"):
        value = control.text or format_value(control.value)
    elif control.style == "strong":
        label, value = "", label
    is_boxed = control.type in ("button", "form", "menu") and control.style != "link"
    start = measure_text(label, 13) + GAP * bool(label and value)
    needed = start + measure_text(value, 13, True) + 2 * GAP * is_boxed
    width = control.width or min(needed, x if right else picture.width - x)
    if is_boxed:
        body = draw_rect(0, 0, width, HEIGHT, radius=6, fill="paper", stroke="rule", width=1)
        body += draw_label(width / 2, BASELINE, label, width - GAP, fill="muted", anchor="middle")
    else:
        body = draw_label(0, BASELINE, label, width, fill="muted")
    if control.type == "range" and width > needed + GAP:
        share = (float(control.value or 0) - control.min) / (control.max - control.min or 1)
        body += draw_meter(start, 11, width - needed - GAP, share)
        start += width - needed
    body += draw_label(start, BASELINE, value, width - start + 1, bold=True)
    picture.add(f"control/{control.name}", x - width * right, y, body, kind=PLAIN_CONTROL)
