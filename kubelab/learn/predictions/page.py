"""The notebook widget for questions, and access to the learner's cluster variables.

The widget receives the full state of its questions in one trait and sends back small commands.
Without anywidget, questions are displayed statically and answered with function calls.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import cache
from pathlib import Path
from typing import Any

from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.rendering import format_widget_states
from kubelab.views.core.drawing.palette import build_theme_css
from kubelab.views.core.widgets.bundling import bundle_module
from kubelab.views.core.widgets.saved_output import WIDGET_MIME_TYPE as WIDGET_MIME_TYPE
from kubelab.views.core.widgets.saved_output import Still, define_widget
from kubelab.views.terminal_view import view as terminal_view

HERE = Path(__file__).parent
# Scripts are named by their path below this folder.
LEARN = HERE.parent
# The open widgets by question, so that rerunning a cell closes its previous widget.
_SHOWN: dict[str, list[Any]] = {}
# The same for widgets that stay open however many others follow.
_PERMANENT: dict[str, list[Any]] = {}
MAX_OPEN_WIDGETS = 40


def find_user_clusters() -> list[Any]:
    """Return the clusters in the learner's variables: `c` first, then the others, newest first."""
    try:
        from IPython import get_ipython
    except ImportError:
        return []
    shell = get_ipython()
    if shell is None:
        return []
    contents = {
        name: value
        for name, value in reversed(shell.user_ns.items())
        if not name.startswith("_")
        and not isinstance(value, type)
        and hasattr(value, "fork")
        and hasattr(value, "trace")
    }
    first = [contents.pop("c")] if "c" in contents else []
    return first + list(contents.values())


@cache
def load_widget_class(script: str = "predictions/page.js") -> Any:
    """Return the widget class for a script, or None if anywidget is not installed."""
    css = (HERE / "page.css").read_text("utf-8")
    if script == "tasks/task.js":
        css += build_theme_css() + terminal_view.load_stylesheet()
        css += (LEARN.parent / "views/core/web/checklist.css").read_text("utf-8")
    else:
        css += (LEARN.parent / "views/core/web/working.css").read_text("utf-8")
    # Reuse the colors of the views, scoped to questions.
    theme = build_theme_css().replace(".kl", ".klq")
    return define_widget(bundle_module(LEARN / script), theme + css)


def build_widget_bundle(
    *questions: Any,
    folded: bool = False,
    record: Callable[[], Mapping[str, object]] = dict,
    script: str = "predictions/page.js",
    subscribe: Callable[[Callable[[], None]], object] = lambda _: None,
) -> dict[str, Any]:
    """Return a MIME bundle with a widget for the questions. It is empty without anywidget.

    `record` returns more MIME types to save in the notebook. `subscribe` receives a function that
    redraws the widget and saves them again.
    """
    result = load_widget_class(script)
    if result is None:
        return {}
    widget = result()
    still = Still(widget, lambda: {**format_widget_states(**widget.whole), **record()})

    def draw() -> None:
        widget.whole = {"folded": folded, "questions": [one.get_state() for one in questions]}
        still.update()

    def on_message(_: Any, content: dict[str, Any], __: Any) -> None:
        chosen = next((one for one in questions if one.id == content.get("id")), None)
        if chosen is None:
            return
        try:
            chosen.on_command(content)
        except KeyboardInterrupt:
            chosen.alert = "The command was interrupted."
        except Exception as error:
            # A traceback in a message handler would not appear in the notebook.
            chosen.alert = f"That did not work: {error}"
        if problem := get_progress_store().error:
            chosen.alert = f"{chosen.alert} Warning: {problem}.".lstrip()
        draw()
        # The page waits for a reply, and a state that has not changed is not sent.
        widget.send({})

    draw()
    subscribe(draw)
    widget.on_msg(on_message)
    register_widget(widget, "/".join(f"{type(one).__name__} {one.id}" for one in questions))
    return still.show()


def register_widget(widget: Any, name: str, is_permanent: bool = False) -> None:
    """Close the previous widget with this name, and the oldest ones if too many are open."""
    widgets = _PERMANENT if is_permanent else _SHOWN
    for old in widgets.pop(name, []):
        old.close()
    widgets[name] = [widget]
    while len(_SHOWN) > MAX_OPEN_WIDGETS:
        for old in _SHOWN.pop(next(iter(_SHOWN))):
            old.close()


def load_autosave_class() -> type | None:
    """Return the class of the widget that runs `autosave.js`, or None without anywidget."""
    widget_class: type | None = define_widget(bundle_module(LEARN / "saved_work/autosave.js"), "")
    return widget_class
