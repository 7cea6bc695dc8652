"""Widgets whose last state is saved in the notebook.

A widget needs its kernel, so a reopened notebook would show "model not found" in its place. Each
widget is therefore displayed as two outputs: a *still* in plain HTML, followed by the widget. A
live widget hides its still, and the still hides a widget that could not be loaded. An untrusted
notebook skips the widget, and a page that has its state but no kernel leaves it empty.

The page reports when the widget has stopped changing, and the kernel then replaces the still.
The random key that links the two is in the output's metadata, which nbval does not compare.
"""

from __future__ import annotations

import uuid
from collections import deque
from collections.abc import Callable, Mapping
from html import escape
from typing import TYPE_CHECKING, Any
from zlib import crc32

from kubelab.sim.host import optional
from kubelab.views.core.widgets import page
from kubelab.views.core.widgets.editing import identify_launch

if TYPE_CHECKING:
    from ipywidgets import Box

Bundle = dict[str, Any]

WIDGET_MIME_TYPE = "application/vnd.jupyter.widget-view+json"
# The number of outputs that are kept up to date when one widget is displayed repeatedly.
MAX_DISPLAYS = 10
# JupyterLab renders a widget, and its error message, in a panel.
HIDE_DEAD_WIDGET = (
    ".jp-OutputArea-child:has(> * > .kubelab-still) + "
    ".jp-OutputArea-child:has(> .lm-Panel):not(:has(.kubelab-live)) { display: none }"
)
# Only an export keeps the advice folded. In JupyterLab, the reader can act on it.
UNFOLD_ADVICE = (
    ".jp-NotebookPanel .kubelab-still > details::details-content { content-visibility: visible }"
    ".jp-NotebookPanel .kubelab-still > details > summary { display: block; cursor: auto }"
)
AFTER_RESTART = "If the kernel has restarted, run the cells above it first."
# This suits a widget whose work comes back when its cell runs.
RESUME_ADVICE = f"To continue, run this cell. {AFTER_RESTART}"


def define_widget(module: str, css: str) -> Any:
    """Return a widget class for an ES module, or None if anywidget is not installed.

    The module receives its content in the `whole` trait, in custom messages, or in both.
    """
    if not optional.can_import("anywidget", "a live view"):
        return None
    import anywidget
    import traitlets

    class Widget(anywidget.AnyWidget):
        _esm = page.build_loader(module)
        _css = css
        whole = traitlets.Dict().tag(sync=True)
        launch = traitlets.Unicode().tag(sync=True)
        # `Still` and saved_output.js communicate through these traits.
        still_key = traitlets.Unicode().tag(sync=True)
        still = traitlets.Dict().tag(sync=True)
        pauses = traitlets.Int().tag(sync=True)
        # The HTML that a container shows in the widget's place if the page has no kernel.
        embedded_still = traitlets.Unicode().tag(sync=True)

        def __init__(self) -> None:
            self._listeners: list[Callable[..., object]] = []
            super().__init__(still_key=f"kubelab-{uuid.uuid4().hex}", launch=identify_launch())

        def __repr__(self) -> str:
            # A notebook stores this text for a container, so it must not have a memory address.
            return "<kubelab widget>"

        def on_msg(self, callback: Callable[..., object], remove: bool = False) -> None:
            super().on_msg(callback, remove=remove)
            self._listeners = [one for one in self._listeners if one != callback]
            if not remove:
                self._listeners.append(callback)

        def close(self) -> None:
            # The page keeps the state of closed widgets, so make that state small.
            self.still, self.embedded_still = {}, ""
            # A container keeps its closed children, so let go of the callbacks and their cluster.
            self.unobserve_all()
            for callback in self._listeners:
                self.on_msg(callback, remove=True)
            # A widget does not close its layout, which is a separate widget.
            self.layout.close()
            super().close()

    # anywidget keeps one style sheet per class name, so each kind of widget needs its own name.
    Widget.__name__ = f"Widget{crc32(css.encode()):08x}"
    return Widget


def advise_on_cluster(cluster: object, call: str = "{}.show()") -> str:
    """Say how to get back to a cluster. Its view's cell may also create it, or change it.

    `call` is the code that displays the cluster, with a gap for the name of its variable.
    """
    from IPython import get_ipython

    variables = getattr(get_ipython(), "user_ns", {})
    names = [name for name, value in variables.items() if value is cluster and name[:1] != "_"]
    if not names or not hasattr(cluster, "show"):
        return f"To start again, run this cell. {AFTER_RESTART}"
    return (
        f"To continue, run {call.format(names[0])} in a cell of its own. If the kernel has "
        "restarted, the cluster is gone. Run the cells above and this one to start over, or, if "
        "you have saved the cluster, open its file with Cluster.open."
    )


class Still:
    """The output that stands in for a widget from `define_widget` when there is no kernel.

    `render` returns a new MIME bundle with `text/plain` and `text/html`. Any other entry, such as
    JSON data, is saved in the notebook too. `advice` tells the reader how to get the widget back.
    It is folded in an export, whose readers have no kernel.
    """

    def __init__(
        self, widget: Any, render: Callable[[], Mapping[str, object]], advice: str = RESUME_ADVICE
    ) -> None:
        self.widget, self.render, self.advice = widget, render, advice
        self._display_ids: deque[str] = deque(maxlen=MAX_DISPLAYS)
        self._published: Bundle = {}
        self._metadata = {"kubelab": {"still_key": widget.still_key}}
        widget.observe(lambda _: self.update(), "pauses")

    def show(self, container: Box | None = None) -> Bundle:
        """Display the still, and return the widget's bundle for `_repr_mimebundle_` to return.

        `container` is a box around the widget, to display in its place.
        Outside a Jupyter kernel, nothing is displayed and the bundle contains both forms.
        """
        from IPython import get_ipython
        from IPython.display import display

        bundle = self.widget._repr_mimebundle_()
        data, metadata = bundle if isinstance(bundle, tuple) else (bundle or {}, {})
        if container is not None and WIDGET_MIME_TYPE in data:
            data[WIDGET_MIME_TYPE]["model_id"] = container.model_id
        live = {WIDGET_MIME_TYPE: data[WIDGET_MIME_TYPE]} if WIDGET_MIME_TYPE in data else {}
        if not live or getattr(get_ipython(), "kernel", None) is None:
            return {**self.render(), **live}
        still = self._published = self._build_bundle()
        display_id = uuid.uuid4().hex
        self._display_ids.append(display_id)
        display(still, raw=True, display_id=display_id, metadata=self._metadata)  # type: ignore[no-untyped-call]
        if metadata:
            # Colab finds its manager for third-party widgets in the metadata of their output.
            display(live, raw=True, metadata=metadata)  # type: ignore[no-untyped-call]
            live = {}
        # A front end that skips the widget must not repeat what the still shows.
        return {"text/plain": "", "text/html": "<span></span>", **live}

    def update(self) -> None:
        """Replace the still now, if it has been displayed and its content has changed."""
        from IPython.display import update_display

        if not self._display_ids or (still := self._build_bundle()) == self._published:
            return
        self._published = still
        for display_id in list(self._display_ids):
            update_display(still, raw=True, display_id=display_id, metadata=self._metadata)  # type: ignore[no-untyped-call]
        self.widget.still = still

    def _build_bundle(self) -> Bundle:
        data = self.render()
        html = (
            '<div class="kubelab-still">'
            f"<details><summary><i>Saved output</i></summary>{escape(self.advice)}</details>"
            f"{data['text/html']}<style>{HIDE_DEAD_WIDGET}{UNFOLD_ADVICE}</style></div>"
        )
        return {**data, "text/html": html}
