"""A notebook without a kernel: cells display views, and a test presses their buttons."""

from kubelab import Cluster, views
from kubelab.views.core.widgets.widget import refresh_stale_views


class Output:
    """What a page knows about one displayed view."""

    def __init__(self, view):
        view._repr_mimebundle_()
        self.view, self.live = view, view.live
        self.head = self.live.widget.whole["head"]
        self.live.widget.send = self._receive

    def _receive(self, message):
        self.reply = message
        if "update" in message:
            self.head = message["update"]["head"]

    def press(self, command, **fields):
        self.live.received(self.live.widget, {"command": command, **fields}, [])
        problem = self.reply.get("alert") or self.reply.get("refusal")
        assert not problem, problem
        assert not self.head["alert"].startswith("Error"), self.head["alert"]
        return self.press(command) if self.head["searching"] else self

    @property
    def is_earlier(self):
        return self.head.get("is_earlier", False)

    @property
    def text(self):
        return self.head["sentence"]["text"]

    @property
    def screen(self):
        return self.text, self.head["clock"], self.head["chapters"], list(self.live.sent.values())

    def read(self):
        """Return the picture, each step from Replay to beyond the end, and where End leads."""
        screens = [self.press("whole").screen, self.press("replay").screen]
        for _ in range(60):
            screens.append(self.press("step").screen)
            # A further step would continue an earlier action, which only the present can do.
            if screens[-1] == screens[-2] or self.live.view.player.can_continue:
                break
        return [*screens, self.press("replay").press("finish").screen]


class Notebook:
    def __init__(self, cluster=None):
        self.c = cluster or Cluster(nodes=3)
        self.outputs = []

    def run(self, code="", shown=""):
        """Run a cell that ends with the expression `shown`, and return its output."""
        names = {"c": self.c, "k": self.c.kubectl, "views": views}
        exec(code, names)
        if shown:
            self.outputs.append(Output(eval(shown, names) if isinstance(shown, str) else shown))
        refresh_stale_views()
        return self.outputs[-1] if shown else None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for output in self.outputs:
            output.live.close()
