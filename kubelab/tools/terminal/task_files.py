"""Read and replace the files in a terminal's home directory that belong to a task's folder."""

from __future__ import annotations

from collections.abc import Container
from contextlib import suppress

from kubelab.node.runtime.filesystem.files import DiskFull
from kubelab.tools.terminal.computer import HOME, Computer, EditorRequest
from kubelab.tools.terminal.files import TerminalFiles
from kubelab.tools.terminal.kubeconfig import DEFAULT_PATH


def is_task_path(path: str) -> bool:
    """Check whether a path is the learner's own. The kubeconfig belongs to the cluster."""
    return path.startswith(f"{HOME}/") and path != DEFAULT_PATH


def read_task_files(computer: Computer, known: Container[str]) -> dict[str, str]:
    """Return the learner's files. One that the terminal has provided counts only if `known`."""
    provided = {f"{HOME}/.bashrc": "", **computer.copied_files}
    files = {}
    for path, text in computer.process.files.own.items():
        name = path.removeprefix(f"{HOME}/")
        if is_task_path(path) and not path.endswith("/"):
            if name in known or provided.get(path) != text:
                files[name] = str(text)
    return files


def read_outside_files(computer: Computer) -> dict[str, str]:
    """Return the files that have been written outside the home directory, by their paths."""
    return {
        path: text
        for path, text in computer.process.files.own.items()
        if not (path.startswith(f"{HOME}/") or path.endswith("/") or path in computer.copied_files)
    }


def store_task_files(computer: Computer, changes: object) -> None:
    """Write files, and remove those whose text is None. Raises ValueError if they are damaged."""
    if not isinstance(changes, dict) or not all(
        isinstance(t, str | None) for t in changes.values()
    ):
        raise ValueError("the recorded files are damaged")
    files = computer.process.files
    for name, text in sorted(changes.items(), key=lambda change: change[1] is not None):
        path = f"{HOME}/{name}"
        if {"", ".", ".."} & set(name.split("/")):
            raise ValueError("the recorded files are damaged")
        # If the terminal is full, the command that needs the file reports it as missing.
        with suppress(OSError, DiskFull):
            if text is None or path in files.links or files.is_directory(path):
                files.remove(path)
            if text is not None:
                for link in [one for one in files.links if path.startswith(f"{one}/")]:
                    files.remove(link)
                TerminalFiles(computer.shell).create_file(path, text)
        if computer.editor is not None and computer.editor.path == path:
            computer.editor = EditorRequest(path, text or "")
