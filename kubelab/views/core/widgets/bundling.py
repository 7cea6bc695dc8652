"""Joins ES modules into one, because a notebook loads a widget from a blob without a directory."""

from __future__ import annotations

import re
from pathlib import Path

_IMPORT = re.compile(r'^import \{[^}]*\} from "(\.[^"]+)";$', re.MULTILINE)


def bundle_module(entry: Path) -> str:
    """Return a module with its relative imports inlined. Their top-level names must all differ."""
    included: set[Path] = set()

    def inline(path: Path) -> str:
        if path in included:
            return ""
        included.add(path)
        text = path.read_text("utf-8")
        return _IMPORT.sub(lambda match: inline((path.parent / match[1]).resolve()), text)

    return inline(entry.resolve())
