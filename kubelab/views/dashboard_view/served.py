"""The workbench as a page of its own, for a cluster whose clock runs in another thread.

Each page has its own moment and selection. The pages of a cluster share one terminal, which is
separate from that of a notebook that serves the cluster.
"""

from __future__ import annotations

from collections.abc import Callable
from contextvars import Context
from html import escape
from pathlib import Path
from typing import TypeVar

from kubelab.api.clusterlike import ClusterLike, TerminalLike
from kubelab.sim.running.interrupts import cancel_when
from kubelab.views.core.controls.journal import OPEN_REMOTE_TERMINAL
from kubelab.views.core.desk import SCREEN, Screen
from kubelab.views.core.drawing.palette import DARK, LIGHT
from kubelab.views.core.widgets import page
from kubelab.views.core.widgets.bundling import bundle_module
from kubelab.views.core.widgets.widget import LiveView
from kubelab.views.dashboard_view.view import dashboard

# Real clients have seen what `rewind` would discard. The others are for notebooks and old links.
REFUSED_COMMANDS = ("rewind", "dock", "do", "use")
HTML = """\
<!DOCTYPE html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{name} - kubelab</title>
<link rel="icon" href="data:,">
<style>
{stylesheet}
:root {{ color-scheme: light dark; font: 14px system-ui, sans-serif; background: {light} }}
@media (prefers-color-scheme: dark) {{ :root {{ background: {dark} }} }}
body {{ max-width: 1280px; margin: 0 auto; padding: 0 8px }}
body > header {{ display: flex; gap: 12px; align-items: baseline; padding: 8px 10px }}
h1 {{ font-size: 16px; margin: 0; white-space: nowrap }}
#cancel {{ position: fixed; top: 6px; right: 18px; z-index: 10; font: inherit }}
main[inert] {{ opacity: .4 }}
.kl .kl-menu [aria-label^=Rewind] {{ display: none }}
</style>
<header><h1>{name}</h1><span id="status" role="status"></span>
<button id="cancel" hidden>Cancel the command</button></header>
<main></main>
<noscript><pre>
{text}
</pre></noscript>
<script type="module" nonce="{nonce}">
{script}
</script>
</html>
"""

Json = dict[str, object]
T = TypeVar("T")


class _Outbox:
    """Stands in for a widget. Messages wait here, so that a slow page never holds the lock."""

    def __init__(self) -> None:
        self.messages: list[Json] = []

    def on_msg(self, callback: object) -> None:
        """Do nothing, because `ServedPage` passes the commands on."""

    def send(self, message: Json) -> None:
        self.messages.append(message)

    def take(self) -> list[Json]:
        messages, self.messages = self.messages, []
        return messages


class ServedPage:
    """One open page. `open_terminal` creates the session for the cluster and for each fork."""

    def __init__(
        self, cluster: ClusterLike, name: str, open_terminal: Callable[[ClusterLike], TerminalLike]
    ) -> None:
        self._cluster, self._name = cluster, name
        self._outbox, self._context = _Outbox(), Context()
        self._context.run(SCREEN.set, Screen())
        self._context.run(OPEN_REMOTE_TERMINAL.set, open_terminal)
        self._live = self._run(
            lambda: LiveView(dashboard(cluster), self._outbox, in_notebook=False)
        )
        self._live.source.live = self._live

    def _run(self, function: Callable[[], T]) -> T:
        with self._cluster.lock:
            return self._context.run(function)

    def render_html(self, nonce: str) -> str:
        """Return the page, which includes the map as text for clients such as curl."""
        return HTML.format(
            name=escape(self._name),
            stylesheet=page.load_stylesheet(),
            light=LIGHT["paper"],
            dark=DARK["paper"],
            text=escape(self._run(lambda: repr(self._live.root))),
            nonce=nonce,
            script=bundle_module(Path(__file__).with_suffix(".js")),
        )

    def handle(self, command: Json, get_cancel_reason: Callable[[], str]) -> list[Json]:
        """Carry out a command from the page, and return the reply."""
        if (name := command.get("command")) in REFUSED_COMMANDS:
            alert = f"The dashboard does not support the command {name!r}."
            return [{"done": command.get("id", True), "alert": alert}]

        def receive() -> None:
            with cancel_when(get_cancel_reason):
                self._live.received(self._outbox, command, None)

        self._run(receive)
        return self._outbox.take()

    def poll(self) -> list[Json]:
        """Return an update if the page is visible and shows a present that has moved on."""
        self._run(self._live.follower.follow_present)
        return self._outbox.take()
