"""A fixture that makes grading cheap enough for many hand-ins."""

from __future__ import annotations

import builtins
import sys
from contextlib import nullcontext
from functools import partial
from types import SimpleNamespace

import pytest


@pytest.fixture
def magics(monkeypatch):
    """Let `in_process` run cells with IPython, which must not keep a history file open."""
    shell = pytest.importorskip("IPython").InteractiveShell
    config = pytest.importorskip("traitlets.config").Config(HistoryManager={"enabled": False})
    monkeypatch.setattr(shell, "instance", partial(shell.instance, config=config))


@pytest.fixture
def in_process(monkeypatch, tmp_path, request):
    """Grade in the test's own process and folder, instead of starting a process for each file."""
    from kubelab.learn.exercises import lab
    from kubelab.learn.grading import command, process, worker
    from kubelab.learn.predictions import experiments
    from kubelab.learn.tasks import practice_widget
    from kubelab.learn.workspace import student

    def run_worker(_, job, home, directory):
        with pytest.MonkeyPatch.context() as patch:
            patch.chdir(directory)
            patch.setenv("KUBELAB_STILL", "1")
            patch.setenv(student.SEED_VARIABLE, str(job.seed or 0))
            patch.setattr(practice_widget, "_SESSIONS", {})
            patch.setattr(experiments, "_experiments", {})
            patch.setattr(lab, "_STARTED", {})
            # An IPython shell must not outlive the job.
            if "magics" in request.fixturenames:
                patch.setattr("IPython.core.interactiveshell.InteractiveShell._instance", None)
                patch.setitem(sys.modules, "__main__", sys.modules["__main__"])
                patch.setattr(builtins, "display", None, raising=False)
            else:
                patch.setitem(sys.modules, "IPython.core.interactiveshell", None)
                patch.delitem(sys.modules, "IPython", raising=False)
            worker.run_job(job)
        return "it did not finish"

    pool = nullcontext(SimpleNamespace(map=map))
    monkeypatch.setattr(process.Grader, "_run_worker", run_worker)
    monkeypatch.setattr(process, "_copy_course", lambda _: None)
    monkeypatch.setattr(command, "ThreadPoolExecutor", lambda _: pool)
    monkeypatch.chdir(tmp_path)
