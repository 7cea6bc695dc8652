"""A student who works in a notebook and in its views, and then hands the work in."""

from __future__ import annotations

import json
import shlex
from contextlib import contextmanager
from pathlib import Path

import pytest

from kubelab import learn, views
from kubelab.learn.exercises import lab
from kubelab.learn.packs.results import progress
from kubelab.learn.packs.results.rendering import Renderable
from kubelab.learn.tasks import practice_widget
from tests.learn.student_shell import open_shell
from tests.support.page import Page

IMPORTS = "from kubelab import Cluster, views\nfrom kubelab.learn import *\n%load_ext kubelab"


class Student:
    def __init__(self, shell):
        self.shell, self.cells, self.page = shell, [], None
        self.run(IMPORTS)

    @property
    def cluster(self):
        return self.shell.names["c"]

    def run(self, source, *, again=False):
        """Run a new cell, or the last one again, and return its value."""
        text, value, error = self.shell.run(source)
        assert error is None, text
        data = value._repr_mimebundle_() if isinstance(value, Renderable) else {}
        outputs = [{"output_type": "execute_result", "data": data}] if data else []
        cell = {"cell_type": "code", "source": source, "outputs": outputs}
        self.cells[len(self.cells) - again :] = [cell]
        return value

    def ask(self, command, **content):
        """Send the workbench a message, as its page would."""
        if self.page is None or self.page.live.root.cluster is not self.cluster:
            self.page = Page(self.cluster.show())
        reply = self.page.ask(command, **content)
        assert "refusal" not in reply, reply["refusal"]

    def use(self, kind, name, control, value=""):
        self.ask("select", kind=kind, name=name)
        self.ask("control", name=control, value=value)

    def type(self, line):
        self.ask("type", kind="feed", text=line)

    def type_in_terminal(self, *lines):
        terminal = views.terminal(self.cluster)
        for line in lines:
            terminal.handle({"type": "line", "text": line})
            for _ in range(4):
                terminal.handle({"type": "tick", "seconds": 0.5})

    def kubectl(self, arguments):
        return self.run(f"_ = c.kubectl({shlex.join(shlex.split(arguments))!r})")

    def get_notebook(self, *, outputs=True):
        cells = [cell if outputs else cell | {"outputs": []} for cell in self.cells]
        return json.dumps({"cells": cells})

    def list_hand_ins(self):
        """Return the files of each way to hand in, under a name for it."""
        Path("week.ipynb").write_text(self.get_notebook())
        assert learn.save_work("work.zip")
        saved = Path(progress.FILE).read_bytes()
        return {
            "notebook/week.ipynb": self.get_notebook(),
            "both/week.ipynb": self.get_notebook(),
            f"both/{progress.FILE}": saved,
            "cleared/week.ipynb": self.get_notebook(outputs=False),
            f"cleared/{progress.FILE}": saved,
            f"progress/{progress.FILE}": saved,
            "work.zip": Path("work.zip").read_bytes(),
        }


@contextmanager
def open_notebook(folder):
    folder.mkdir(exist_ok=True)
    with open_shell(folder) as shell, pytest.MonkeyPatch.context() as patch:
        patch.delenv("KUBELAB_STILL")
        patch.setenv("KUBELAB_PROGRESS", str(folder / progress.FILE))
        patch.setattr(practice_widget, "_SESSIONS", {})
        patch.setattr(lab, "_STARTED", {})
        yield Student(shell)
