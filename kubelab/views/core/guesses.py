"""Say what to write when the user treats a view like a widget or a matplotlib figure."""

from __future__ import annotations

from types import FrameType

SAVING_WORDS = frozenset(("save", "savefig", "export", "svg", "png", "image"))
WIDGET_NAMES = frozenset(("layout", "observe", "children", "model_id", "as_widget", "to_widget"))
WIDGET_ADVICE = "write view.widget to use it as an ipywidget"


def suggest_for_guess(name: str) -> str:
    """Return advice about an attribute that a view does not have, or "" if there is none."""
    if name.startswith("_"):
        return ""
    if name in WIDGET_NAMES:
        return WIDGET_ADVICE
    if SAVING_WORDS.isdisjoint(name.split("_")):
        return ""
    return "write views.save_frame(view, 'picture.svg'), or views.export(view, 'steps.html')"


def is_rejected_by_container(caller: FrameType) -> bool:
    """Check whether traitlets asks for a view's `repr`, to quote it in an error.

    That is the only moment at which kubelab learns that a view was passed to `HBox` or `Tab`.
    """
    return caller.f_globals.get("__name__") == "traitlets.utils.descriptions"
