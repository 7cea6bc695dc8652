"""Checks on the file names that a pack supplies.

A pack is untrusted. Every name in it is checked twice: as text, so that it is a plain relative path
on every operating system, and on disk, so that no symbolic link leads out of the intended folder.
"""

from __future__ import annotations

import os
import re
import unicodedata
from collections.abc import Iterator
from pathlib import Path

MAX_FILES = 5_000
MAX_BYTES = 50_000_000
MAX_DEPTH = 20
MAX_NAME_LENGTH = 1_000
# Backslashes and colons separate folders, drives and streams on Windows.
_SPECIAL_CHARACTER = re.compile(r"[\\:\x00-\x1f\x7f-\x9f\ud800-\udfff]")
_WINDOWS_DEVICE = re.compile(r"(?:con|prn|aux|nul|com\d|lpt\d|conin\$|conout\$) *(?:\.|$)", re.I)


class UnsafePathError(ValueError):
    """A pack names a file that it must not read or write."""


def compose_name(name: str) -> str:
    """Return a name as it is typed. macOS may store a letter and its accent as two characters."""
    return unicodedata.normalize("NFC", name)


def is_plain_name(name: str) -> bool:
    """Return whether a name is a relative path that cannot leave the folder it is joined to."""
    parts = [part for part in name.split("/") if part not in ("", ".")]
    return (
        0 < len(name) <= MAX_NAME_LENGTH
        and len(parts) <= MAX_DEPTH
        and not name.startswith("/")
        and not _SPECIAL_CHARACTER.search(name)
        # This rejects "..", and also ".. ", because Windows ignores trailing spaces.
        and all(part.strip(". ") for part in parts)
        and not (os.name == "nt" and any(_WINDOWS_DEVICE.match(part) for part in parts))
    )


def resolve_inside(folder: Path, name: str) -> Path:
    """Return the real path of `name` in `folder`, following symbolic links.

    Raises:
        UnsafePathError: If the name is not a plain relative path, or leads out of the folder.
    """
    if is_plain_name(name):
        root = Path(os.path.realpath(folder))
        path = Path(os.path.realpath(root / name))
        # A second pass changes the result only if the first one stopped at a loop of links.
        if path.is_relative_to(root) and os.path.realpath(path) == str(path):
            return path
    raise UnsafePathError(
        f"`{name[:200]}` is not in the pack's folder; use a relative path without `..`, `\\` or "
        "`:`, and no links that lead outside"
    )


def walk(folder: Path, names: list[str]) -> Iterator[tuple[str, Path]]:
    """Yield the name and real path of the given files and folders, and of everything in them.

    Git metadata is skipped, because a shell prompt that shows the Git status would run the commands
    configured there.

    Raises:
        UnsafePathError: If an entry leads out of the folder, is neither a regular file nor a
            folder, or takes the total over the limits.
        OSError: If a folder cannot be listed.
    """
    pending, count, size = names[::-1], 0, 0
    while pending:
        name = pending.pop()
        if any(part.lower().rstrip(". ") == ".git" for part in name.split("/")):
            continue
        path = resolve_inside(folder, name)
        if path.is_dir():
            pending += [f"{name}/{child}" for child in sorted(os.listdir(path), reverse=True)]
        elif path.is_file():
            size += path.stat().st_size
        else:
            raise UnsafePathError(f"`{name}` is not a regular file or a folder")
        count += 1
        check_totals(count + len(pending), size)
        yield name, path


def check_totals(count: int, size: int) -> None:
    """Raise UnsafePathError if an item gives the learner too many files or bytes."""
    if count > MAX_FILES or size > MAX_BYTES:
        raise UnsafePathError(
            f"`files` is limited to {MAX_FILES:,} files and {MAX_BYTES // 10**6} MB"
        )
