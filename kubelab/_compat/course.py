"""Keep learners' copies of the released course notebooks working.

Those notebooks load manifests such as `web.yaml` from their own folder. The course now keeps its
manifests in a subfolder and may change them, so the released versions are stored here. When a cell
of an old notebook names one that is missing from the course folder, it is put back.

They also link to each other by their old names, where an upgrade leaves a forwarding notebook.
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from kubelab.sim.host import storage

MANIFESTS = Path(__file__).with_name("course_manifests")
QUOTED_FILE_NAME = re.compile(r"""["']([a-z]+\.yaml)["']""")
CURRENT_PATH = re.compile(r"""["'](\.\./)?manifests/""")


def build_forwarding_notebook(path: str) -> bytes:
    """Return a notebook that has nothing but a link to a lesson's current path."""
    text = f"This lesson has moved to [{path}]({path})."
    kernel = {"display_name": "Python 3", "language": "python", "name": "python3"}
    notebook = {
        "cells": [{"cell_type": "markdown", "metadata": {}, "source": text}],
        "metadata": {"kernelspec": kernel},
        "nbformat": 4,
        "nbformat_minor": 4,
    }
    return json.dumps(notebook, indent=1).encode()


def restore_manifests(cells: Sequence[str], folder: Path) -> None:
    """Copy the released manifests that the last of a session's cells names into a course folder.

    Existing files are never replaced. Nothing happens outside a course folder, or in a session that
    uses the current paths, where a missing file is an ordinary mistake.
    """
    names = [name for name in QUOTED_FILE_NAME.findall(cells[-1]) if (MANIFESTS / name).is_file()]
    if not names or any(CURRENT_PATH.search(cell) for cell in cells):
        return
    is_course = any((folder / name).is_file() for name in ("0-start.ipynb", "00-tour.ipynb"))
    if not (is_course and (folder / "manifests").is_dir()):
        return
    for name in names:
        if not (folder / name).exists():
            # In a read-only folder, the cell itself reports the missing file.
            with suppress(OSError):
                storage.write_file(folder / name, (MANIFESTS / name).read_bytes())


def support_released_notebooks(shell: Any) -> None:
    """Restore manifests for the running cell of an IPython shell, and for every later cell."""

    def on_cell(info: Any = None) -> None:
        cells = [*getattr(shell.history_manager, "input_hist_raw", [""])]
        if info is not None:
            cells.append(info.raw_cell or "")
        restore_manifests(cells, Path())

    on_cell()
    shell.events.register("pre_run_cell", on_cell)
