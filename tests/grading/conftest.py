"""A fixture that makes grading cheap enough for many hand-ins."""

from __future__ import annotations

import sys
from contextlib import nullcontext
from types import SimpleNamespace

import pytest


@pytest.fixture
def in_process(monkeypatch, tmp_path):
    """Grade in the test's own process and folder, instead of starting a process for each file."""
    from kubelab.grading import command, process, worker
    from kubelab.learn import practice_widget, student

    def run_worker(_, job, home, directory):
        with pytest.MonkeyPatch.context() as patch:
            patch.chdir(directory)
            patch.setenv("KUBELAB_STILL", "1")
            patch.setenv(student.SEED_VARIABLE, str(job.seed or 0))
            patch.setattr(practice_widget, "_SESSIONS", {})
            # An IPython shell would outlive the test.
            patch.setitem(sys.modules, "IPython.core.interactiveshell", None)
            patch.delitem(sys.modules, "IPython", raising=False)
            worker.run_job(job)
        return "it did not finish"

    pool = nullcontext(SimpleNamespace(map=map))
    monkeypatch.setattr(process.Grader, "_run_worker", run_worker)
    monkeypatch.setattr(process, "_copy_course", lambda _: None)
    monkeypatch.setattr(command, "ThreadPoolExecutor", lambda _: pool)
    monkeypatch.chdir(tmp_path)
