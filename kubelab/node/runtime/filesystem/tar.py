"""Reading and writing whole trees of files, and formatting their sizes and times."""

from __future__ import annotations

import math
from collections.abc import Iterator

from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.node.runtime.filesystem.files import FileSystem
from kubelab.sim.kernel import to_datetime


def walk_tree(files: FileSystem, path: str) -> Iterator[tuple[str, str | None]]:
    """Yield each path under `path` with its contents, which are None for a directory."""
    path = normalize_path(path)
    if files.is_directory(path):
        yield path, None
        for name in files.names(path):
            yield from walk_tree(files, f"{path}/{name}")
    elif (text := files.read(path)) is not None:
        yield path, text


def write_entry(files: FileSystem, path: str, text: str | None) -> None:
    """Write a file, creating its parents, or a directory if `text` is None. Raises ReadOnly."""
    path = normalize_path(path)
    folder = path if text is None else path.rpartition("/")[0]
    if folder and not files.is_directory(folder):
        files.make_directory(folder)
    if text is not None:
        files.write(path, text)


def format_mtime(now_ns: int) -> str:
    """Format a timestamp as `ls -l` does."""
    return to_datetime(now_ns).strftime("%b %e %H:%M")


def format_size(size: int, *, gnu: bool = False) -> str:
    """Format a size with a unit, as the `-h` option does."""
    number, units = float(size), ["", "K", "M", "G", "T"]
    while number >= 1024 and len(units) > 1:
        number, units = number / 1024, units[1:]
    if gnu and units[0]:
        number = math.ceil(number * 10) / 10
        return f"{number if number < 10 else math.ceil(number)}{units[0]}"
    return f"{number:.1f}{units[0]}" if units[0] else str(size)
