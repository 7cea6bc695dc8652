"""diff and cmp, which compare two files."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from kubelab.api.command_line import NotSimulated, Syntax
from kubelab.node.programs.shell.commands.inputs import (
    STDIN_NAMES,
    is_waiting,
    read_files,
    split_after_newlines,
)
from kubelab.node.programs.shell.language import control
from kubelab.node.programs.shell.language.operands import exists, resolve_path

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

# Finding the differences takes quadratic time.
MAX_LINES = 10_000
MAX_COMPARISONS = 250_000
DIFF = Syntax(
    "q|brief s|report-identical-files u U= unified=? N|new-file b|ignore-space-change "
    "w|ignore-all-space i|ignore-case",
    harmless="a|text color=?",
)
CMP = Syntax("s|silent|quiet")


class _MinimalMatcher(difflib.SequenceMatcher[str]):
    """Finds the fewest changes, as diff does. For large files, difflib's heuristic is used."""

    def __init__(self, old: list[str], new: list[str]) -> None:
        super().__init__(None, old, new)
        self.old, self.new = old, new

    def get_matching_blocks(self) -> list[difflib.Match]:
        old, new = self.old, self.new
        if len(old) * len(new) > MAX_COMPARISONS:
            return super().get_matching_blocks()
        # The length of the longest common subsequence of old[i:] and new[j:].
        common = [[0] * (len(new) + 1) for _ in range(len(old) + 1)]
        for i in reversed(range(len(old))):
            row, below = common[i : i + 2]
            for j in reversed(range(len(new))):
                row[j] = below[j + 1] + 1 if old[i] == new[j] else max(below[j], row[j + 1])
        blocks, i, j = [], 0, 0
        while common[i][j]:
            size = 0
            while common[i][j] and old[i] == new[j]:
                i, j, size = i + 1, j + 1, size + 1
            if size:
                blocks.append(difflib.Match(i - size, j - size, size))
            else:
                i, j = (i + 1, j) if common[i + 1][j] == common[i][j] else (i, j + 1)
        return [*blocks, difflib.Match(len(old), len(new), 0)]


def _read_pair(script: Script, command: str, names: list[str]) -> list[str]:
    """Return the texts of two files, or fewer after reporting an error."""
    if len(names) != 2:
        script.error(f"{command}: expected two files")
        return []
    return [text for _, text in read_files(script, command, names)[0]]


def diff(script: Script, args: list[str]) -> Any:
    """Run `diff [-qsuw] [-U N] FILE FILE`. Like the real one, BusyBox's prints unified diffs."""
    options = DIFF.parse(args)
    names = options.operands
    if names and is_waiting(script, names):
        return control.READ
    if any(script.files.is_directory(resolve_path(script, name)) for name in names):
        raise NotSimulated("comparing directories")
    absent = [
        name
        for name in names
        if "N" in options
        and name not in STDIN_NAMES
        and not exists(script.files, resolve_path(script, name))
    ]
    texts = _read_pair(script, "diff", ["/dev/null" if name in absent else name for name in names])
    if len(texts) < 2:
        return 2
    old, new = map(split_after_newlines, texts)

    def get_key(line: str) -> str:
        if options.has("b", "w"):
            line = re.sub(r"\s+", "" if "w" in options else " ", line.rstrip())
        return line.lower() if "i" in options else line

    keys = [list(map(get_key, lines)) for lines in (old, new)]
    if keys[0] == keys[1]:
        script.write(f"Files {names[0]} and {names[1]} are identical\n" * ("s" in options))
        return 0
    if "q" in options or max(len(old), len(new)) > MAX_LINES:
        script.write(f"Files {names[0]} and {names[1]} differ\n")
        return 1
    matcher = _MinimalMatcher(keys[0], keys[1])
    if options.has("u", "U", "unified") or not script.process.system.gnu:
        script.write(f"--- {names[0]}\n+++ {names[1]}\n")
        context = options.get_number("unified" if options.get("unified") else "U", 3)
        lines = _format_unified(old, new, matcher, context)
    else:
        lines = _format_changes(old, new, matcher)
    missing = "\n\\ No newline at end of file\n"
    script.write("".join(line if line.endswith("\n") else line + missing for line in lines))
    return 1


def _format_unified(
    old: list[str], new: list[str], matcher: difflib.SequenceMatcher[str], context: int
) -> Iterator[str]:
    """Yield the hunks of a unified diff. Unlike difflib's own, these respect -b, -w and -i."""

    def format_range(start: int, end: int) -> str:
        return str(end) if end == start + 1 else f"{min(start + 1, end)},{end - start}"

    for hunk in matcher.get_grouped_opcodes(context):
        first, last = hunk[0], hunk[-1]
        yield f"@@ -{format_range(first[1], last[2])} +{format_range(first[3], last[4])} @@\n"
        for change, old_start, old_end, new_start, new_end in hunk:
            yield from (
                f"{' ' if change == 'equal' else '-'}{line}" for line in old[old_start:old_end]
            )
            yield from (f"+{line}" for line in new[new_start:new_end] if change != "equal")


def _format_changes(
    old: list[str], new: list[str], matcher: difflib.SequenceMatcher[str]
) -> Iterator[str]:
    """Yield the lines of diff's normal format."""

    def format_range(start: int, end: int) -> str:
        return f"{start + 1},{end}" if end > start + 1 else str(end)

    for change, old_start, old_end, new_start, new_end in matcher.get_opcodes():
        if change != "equal":
            letter = {"replace": "c", "delete": "d", "insert": "a"}[change]
            yield f"{format_range(old_start, old_end)}{letter}{format_range(new_start, new_end)}\n"
            yield from (f"< {line}" for line in old[old_start:old_end])
            yield from ["---\n"] * (change == "replace")
            yield from (f"> {line}" for line in new[new_start:new_end])


def cmp(script: Script, args: list[str]) -> Any:
    """Run `cmp [-s] FILE FILE`."""
    options = CMP.parse(args)
    names = options.operands
    if names and is_waiting(script, names):
        return control.READ
    texts = _read_pair(script, "cmp", names)
    if len(texts) < 2 or texts[0] == texts[1]:
        return 0 if len(texts) == 2 else 2
    if "s" not in options:
        place = next(
            (at for at, pair in enumerate(zip(*texts, strict=False)) if pair[0] != pair[1]), None
        )
        if place is None:
            script.error(f"cmp: EOF on {names[len(texts[1]) < len(texts[0])]}")
        else:
            line = texts[0].count("\n", 0, place) + 1
            # Containers use the POSIX locale, which requires the word "char".
            unit = "byte" if script.process.container_id == "terminal" else "char"
            script.write(f"{names[0]} {names[1]} differ: {unit} {place + 1}, line {line}\n")
    return 1


COMMANDS: dict[str, Any] = {"diff": diff, "cmp": cmp}
