"""Drive a view without a browser."""

import json

from kubelab.views.core.controls import dispatch
from kubelab.views.core.controls.control import iter_controls
from kubelab.views.core.widgets.widget import LiveView


class Page:
    """Sends what a browser would send to a view."""

    def __init__(self, view):
        self.live = view.live = LiveView(view, self)
        self.head = self.whole["head"]

    def on_msg(self, callback):
        pass

    def send(self, message):
        self.reply = json.loads(json.dumps(message))
        assert "alert" not in message, message
        self.head = self.reply.get("update", {}).get("head", self.head)
        assert not self.head["alert"].startswith("Error"), self.head["alert"]

    def ask(self, command, **content):
        self.live.received(self, {"command": command, **content}, [])
        return self.reply

    def finish(self):
        """Press End, and return the header once the page has stopped asking for more."""
        while self.ask("finish") and self.head["searching"]:
            pass
        return self.head

    def select(self, kind, name):
        """Click an item of the picture or, as `Workbench.select` does, a tab or a question."""
        if kind in ("tab", "question"):
            self.ask(kind, name=name)
        else:
            self.ask("select", kind=kind, name=name)

    def use(self, name, value="", **content):
        """Use a control, and return its error, if any."""
        reply = self.ask("control", name=name, value=value, **content)
        return reply.get("refusal", {}).get("text", "")

    def list_commands(self):
        controls = iter_controls(dispatch.list_controls(self.live.view.owner))
        return [control for control in controls if control.run is not None]
