"""Save the manifest that a control applies as a file, so that its command is short enough to type.

The files have a folder of their own, where they hide none of the files beside a notebook. They are
written by an ordinary command, which is recorded like any other.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import count

from kubelab.api.clusterlike import TerminalLike

FOLDER = "~/added"
SAVE = f"mkdir -p {FOLDER} && cat > "
MAX_STEM_LENGTH = 80


class ManifestCommand(str):
    """A kubectl command that contains its manifest. `expand` moves the manifest to a file."""

    verb: str
    text: str
    stem: str

    @classmethod
    def build(cls, verb: str, text: str, name: str) -> ManifestCommand:
        command = cls(pass_text(f"kubectl {verb} -f -", text))
        command.verb, command.text = verb, _normalize(text)
        command.stem = "-".join(re.findall(r"[a-z0-9]+", name.lower()))[:MAX_STEM_LENGTH]
        return command


def pass_text(command: str, text: str) -> str:
    """Return a command with a here document as its input."""
    end = "EOF"
    while end in text:
        end += "_" * len(end)
    return f"{command} <<'{end}'\n{_normalize(text)}{end}"


def abbreviate(command: str, terminal: TerminalLike | None = None) -> str:
    """Return a command as it will be shown. Without a terminal, its file's name counts as free."""
    if isinstance(command, ManifestCommand):
        if terminal:
            return expand([command], terminal)[-1].partition("\n")[0]
        return f"kubectl {command.verb} -f {FOLDER}/{command.stem}.yaml"
    return command


def expand(commands: Sequence[str], terminal: TerminalLike | None) -> list[str]:
    """Replace each `ManifestCommand` with one command that saves its file and one that uses it."""
    expanded = []
    for command in commands:
        # A file with the folder's name leaves no place for manifests.
        if isinstance(command, ManifestCommand) and terminal and _read(terminal, FOLDER) is None:
            path = _choose_path(command, terminal)
            expanded += [pass_text(SAVE + path, command.text), f"kubectl {command.verb} -f {path}"]
        else:
            expanded.append(str(command))
    return expanded


def find_saved_path(command: str) -> str:
    """Return the path to which a command from `expand` saves a manifest, if it does."""
    return command.removeprefix(SAVE).partition(" ")[0] if command.startswith(SAVE) else ""


def _choose_path(command: ManifestCommand, terminal: TerminalLike) -> str:
    """Return a path at which the manifest replaces no other text."""
    suffixes = (f"-{number}" if number > 1 else "" for number in count(1))
    paths = (f"{FOLDER}/{command.stem}{suffix}.yaml" for suffix in suffixes)
    return next(path for path in paths if _read(terminal, path) in (None, command.text))


def _read(terminal: TerminalLike, path: str) -> str | None:
    try:
        return terminal.read_file(path)
    except FileNotFoundError:
        return None


def _normalize(text: str) -> str:
    return text.removeprefix("\ufeff").replace("\r\n", "\n").rstrip() + "\n"
