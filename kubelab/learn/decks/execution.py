"""Read a lesson's notebook, and run its cells in a new kernel to get their outputs."""

from __future__ import annotations

import os
import re
import tempfile
from base64 import b64encode
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

from kubelab.learn.decks.records import MIME_TYPE, Cell, Output
from kubelab.learn.lessons.sources import read_sources

if TYPE_CHECKING:
    from nbformat import NotebookNode

CELL_TIMEOUT_SECONDS = 600
# The path of a Unix socket is limited to about 100 bytes.
MAX_SOCKET_FOLDER_LENGTH = 80
START_RECORDING = "%load_ext kubelab.learn.decks.recorder"
# Students do these parts on their own.
EXERCISE_TAGS = frozenset({"exercises", "exercise", "solution"})


def read_cells(notebook: Path) -> list[Cell]:
    """Return a notebook's cells without outputs. Raise ValueError if it is not a notebook."""
    return [Cell(*source) for source in read_sources(notebook)]


def is_exercise(cell: Cell) -> bool:
    return bool(cell.tags & EXERCISE_TAGS) or "exercises" in cell.section_tags


def run_cells(cells: list[Cell], folder: Path) -> list[Cell]:
    """Return the cells with their outputs. A cell that fails does not stop the ones after it.

    Raises:
        ValueError: A cell does not finish, or the kernel exits.
    """
    from nbformat import v4

    # No slide depends on the cells after this one.
    shown = (n for n, one in enumerate(cells) if "no-slide" not in one.tags | one.section_tags)
    last_shown = max(shown, default=0)
    code = {
        index: v4.new_code_cell(cell.source)  # type: ignore[no-untyped-call]
        for index, cell in enumerate(cells)
        if cell.is_code and not is_exercise(cell) and index <= last_shown
    }
    if code:
        first = v4.new_code_cell(START_RECORDING)  # type: ignore[no-untyped-call]
        notebook = v4.new_notebook()  # type: ignore[no-untyped-call]
        notebook.cells = [first, *code.values()]
        _execute(notebook, folder)
    return [
        cell._replace(outputs=tuple(_convert_outputs(code[index]))) if index in code else cell
        for index, cell in enumerate(cells)
    ]


def _execute(notebook: NotebookNode, folder: Path) -> None:
    from nbclient import NotebookClient
    from nbclient.exceptions import CellTimeoutError, DeadKernelError

    client = NotebookClient(
        notebook, timeout=CELL_TIMEOUT_SECONDS, allow_errors=True, store_widget_state=False
    )
    # Without installed kernels to choose from, Jupyter uses this Python, which has kubelab.
    manager = client.create_kernel_manager()
    manager.kernel_spec_manager.kernel_dirs = []
    with tempfile.TemporaryDirectory() as scratch:
        if os.name == "posix" and len(scratch) <= MAX_SOCKET_FOLDER_LENGTH:
            manager.transport, manager.ip = "ipc", f"{scratch}/kernel"
        environment = os.environ | {
            "KUBELAB_STILL": "1",
            "KUBELAB_PROGRESS": str(Path(scratch, "progress.json")),
            "IPYTHONDIR": scratch,
            "MPLBACKEND": "module://matplotlib_inline.backend_inline",
        }
        try:
            client.execute(cwd=str(folder), env=environment)
        except (CellTimeoutError, DeadKernelError) as error:
            raise ValueError(f"the lesson did not run to its end: {error}") from None


def _convert_outputs(cell: NotebookNode) -> Iterator[Output]:
    for output in cell.outputs:
        data = output.get("data", {})
        if output.output_type == "error":
            yield {"error": f"{output.ename}: {output.evalue}"}
        elif output.output_type == "stream":
            yield {"text": re.sub(r"\x1b\[[\d;]*m", "", output.text)}
        elif MIME_TYPE in data:
            yield data[MIME_TYPE]
        elif "image/svg+xml" in data:
            yield {"image": to_data_url(data["image/svg+xml"].encode(), "image/svg+xml")}
        elif "image/png" in data:
            yield {"image": f"data:image/png;base64,{data['image/png']}"}
        elif "text/markdown" in data:
            yield {"markdown": data["text/markdown"]}
        elif image := re.search(r'<img [^>]*src="(data:image/[^"]+)"', data.get("text/html", "")):
            yield {"image": image[1]}
        elif "text/plain" in data:
            yield {"text": f"{data['text/plain']}\n"}


def to_data_url(content: bytes, mime_type: str) -> str:
    return f"data:{mime_type};base64,{b64encode(content).decode()}"
