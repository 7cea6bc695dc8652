"""An IPython shell in the test's own process, which is much cheaper to start than a kernel."""

from __future__ import annotations

import atexit
import builtins
import io
import sys
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from typing import NamedTuple

import pytest

from kubelab.learn.exercises import causes, session
from kubelab.learn.exercises.progress import get_progress_store
from kubelab.learn.predictions import experiments
from kubelab.views.core.view import View


class Output(NamedTuple):
    text: str
    value: object
    error: BaseException | None


class StudentShell:
    def __init__(self, shell):
        self.shell, self.names = shell, shell.user_ns

    def run(self, source: str) -> Output:
        text = io.StringIO()
        with redirect_stdout(text), redirect_stderr(text):
            result = self.shell.run_cell(source, store_history=True)
        error = result.error_before_exec or result.error_in_exec
        return Output(text.getvalue(), result.result, error)


@contextmanager
def open_shell(folder):
    """Start a shell in a folder, with no progress and no experiments. Views are not drawn."""
    from IPython.core.interactiveshell import InteractiveShell
    from traitlets.config import Config

    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("KUBELAB_STILL", "1")
        patch.setenv("MPLBACKEND", "agg")
        patch.setattr(experiments, "_experiments", {})
        patch.setattr(session, "_is_projected", {})
        # The shell replaces all of these.
        patch.setitem(sys.modules, "__main__", sys.modules["__main__"])
        patch.setattr(builtins, "display", None, raising=False)
        patch.setattr(InteractiveShell, "_instance", None)
        shell = InteractiveShell(config=Config(HistoryManager={"enabled": False}), cache_size=0)
        InteractiveShell._instance = shell
        # Each shell would collect garbage at exit, which takes minutes after hundreds of tests.
        atexit.unregister(shell.atexit_operations)
        shell.displayhook.write_output_prompt = lambda: None
        shell.display_formatter.active_types = ["text/plain"]
        shell.display_formatter.ipython_display_formatter.for_type(View, lambda view: None)
        get_progress_store().entries.clear()
        try:
            yield StudentShell(shell)
        finally:
            get_progress_store().entries.clear()
            causes.SEEN.clear()
            shell.user_ns.clear()
