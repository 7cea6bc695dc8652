"""What all parts of the map share: who is lit, and how a component becomes a piece."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from kubelab.explain.apps.autoscalers import AUTOSCALER
from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import Box
from kubelab.views.core.drawing.evidence import Fact
from kubelab.views.core.drawing.fonts import clip_text, measure_text
from kubelab.views.core.drawing.palette import get_actor
from kubelab.views.core.drawing.picture import THINGS, Picture, draw_rect

EXPIRED = "certificate expired"


def is_lit(data: Frame, names: Iterable[str]) -> bool:
    """Check whether any of some components or pods takes part in the step."""
    return any(name in data["involved"] and name not in data["stopped"] for name in names)


def has_large_formula(data: Frame) -> bool:
    """Check for a projected map with an HPA, on which idle labels give way to its formula."""
    return "has_large_text" in data and any(kind == AUTOSCALER for kind, *_ in data["card_names"])


def get_acts(data: Frame, names: Sequence[str]) -> Fact | None:
    """Return the fact that names the step's handler, if that is one of `names`."""
    return data["acts"] if data["acts"] and data["acts"]["value"] in names else None


def get_state(data: Frame, name: str) -> str:
    """Return a component's state in a word or two."""
    if name in data.get("unstarted", ()):
        return "not started"
    if name in data["stopped"]:
        return "stopped"
    if name in data.get("expired", ()):
        return EXPIRED
    if name in data.get("leaderless", ()):
        return "idle without its Lease"
    return "running"


def choose_wording(
    wordings: Sequence[str], room: float, size: float = 12, *, bold: bool = False
) -> str:
    """Return the first wording that fits, or else a shortened form of the last one."""
    fitting = (one for one in wordings if measure_text(one, size, bold) <= room)
    return next(fitting, None) or clip_text(wordings[-1], room, size, bold)


def draw_outline(w: float, h: float, radius: float = 8) -> str:
    """Draw the place of something that has not been set up yet."""
    return draw_rect(0, 0, w, h, radius=radius, fill="paper", stroke="edge", width=1, dash="4 4")


def add_component(
    picture: Picture,
    data: Frame,
    box: Box,
    name: str,
    body: str,
    *,
    also: Sequence[str] = (),
    state: str = "",
    facts: Sequence[Fact] = (),
    layer: int = THINGS,
) -> None:
    """Add a component that can be clicked. It `also` stands for some other names in the trace."""
    state, names = state or get_state(data, name), (name, *also)
    picture.put(
        name,
        box.x,
        box.y,
        box.w,
        box.h,
        body,
        kind="component",
        name=name,
        state=state,
        actor=get_actor(name),
        label=f"{name}: {state}",
        stands_for=names,
        acts=get_acts(data, names),
        facts=tuple(facts),
        layer=layer,
    )
