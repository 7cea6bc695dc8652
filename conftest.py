"""Make `pytest --nbval notebooks` repeatable, however it is started."""

from __future__ import annotations

from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest


def pytest_configure(config: pytest.Config) -> None:
    """Give nbval's kernels static views, as in the stored outputs, and an empty progress file."""
    if not (config.getoption("nbval", False) or config.getoption("nbval_lax", False)):
        return
    stack = ExitStack()
    config.add_cleanup(stack.close)
    folder = stack.enter_context(TemporaryDirectory(prefix="kubelab-nbval-"))
    patch = stack.enter_context(pytest.MonkeyPatch.context())
    patch.setenv("KUBELAB_STILL", "notebook")
    patch.setenv("KUBELAB_PROGRESS", str(Path(folder) / "progress.json"))
