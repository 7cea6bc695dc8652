"""Lookup of executable scripts in a custom image."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable

from kubelab.node.runtime.filesystem import base_images


def find_script(word: str, directory: str, read: Callable[[str], str | None]) -> tuple[str, str]:
    """Return the interpreter (`sh` or `python`) and path of the script that a command names.

    Both are empty if the command is not such a script.
    """
    for folder in [directory] if "/" in word else base_images.PATH.split(":"):
        path = posixpath.normpath(posixpath.join(folder, word))
        match = re.match(r"#!.*\b(?:(python)|(?:ba|a|da)?sh\b)", read(path) or "")
        if match:
            return match[1] or "sh", path
    return "", ""
