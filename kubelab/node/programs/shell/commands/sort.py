"""sort and uniq. Text is ordered as in the C locale."""

from __future__ import annotations

import re
from itertools import groupby
from typing import TYPE_CHECKING

from kubelab.api.command_line import NotSimulated, Options, Syntax
from kubelab.node.programs.shell.commands.inputs import is_waiting, join_lines, read_lines
from kubelab.node.programs.shell.language import control
from kubelab.node.programs.shell.language.operands import Status, write_file

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script


SORT = Syntax(
    "b|ignore-leading-blanks c|check C d|dictionary-order f|ignore-case g|general-numeric-sort "
    "h|human-numeric-sort n|numeric-sort|numeric r|reverse s|stable u|unique V|version-sort "
    "k|key= t|field-separator= o|output=",
    harmless="S|buffer-size= T|temporary-directory= parallel=",
)
UNIQ = Syntax(
    "c|count d|repeated D i|ignore-case u|unique f|skip-fields= s|skip-chars= w|check-chars=",
    max_operands=2,
)
KEY_FLAGS = "bdfghnrV"
Rank = tuple[object, ...]


def get_version_key(text: str) -> Rank:
    """Return a key that orders versions as GNU's filevercmp does."""

    def split(name: str) -> Rank:
        return tuple(
            (
                [
                    *(
                        -1 if char == "~" else ord(char) + 256 * (not char.isalpha())
                        for char in word
                    ),
                    0,
                ],
                int(digits or 0),
            )
            for word, digits in re.findall(r"([^0-9]*)([0-9]{0,100})", name)
        )

    return split(re.sub(r"(?:\.[A-Za-z~][A-Za-z0-9~]*){1,9}$", "", text)), split(text)


class _Key:
    """A sort key such as `2,2nr` or `1.5`."""

    def __init__(self, text: str, options: Options) -> None:
        position = rf"([1-9]\d*)(?:\.(\d+))?([{KEY_FLAGS}]*)"
        match = re.fullmatch(f"{position}(?:,{position})?", text)
        if match is None:
            raise NotSimulated(f"the key '{text}'", verdict="invalid or not simulated")
        self.first, self.first_char, self.last, self.last_char = (
            int(match[n] or 0) for n in (1, 2, 4, 5)
        )
        inherited = "".join(flag for flag in KEY_FLAGS if flag in options)
        self.flags, self.separator = match[3] + (match[6] or "") or inherited, options.get("t")

    def _extract(self, line: str) -> str:
        mark = self.separator
        fields = line.split(mark) if mark else re.findall(r"[ \t]*[^ \t]+|[ \t]+", line)

        def find_start(number: int) -> int:
            start = sum(len(text + mark) for text in fields[: number - 1])
            return len(line) - len(line[start:].lstrip(" \t")) if "b" in self.flags else start

        end = (
            find_start(self.last) + self.last_char
            if self.last_char
            else len(mark.join(fields[: self.last or None]))
        )
        return line[find_start(self.first) + max(0, self.first_char - 1) : end]

    def rank(self, line: str) -> Rank:
        text, flags = self._extract(line), self.flags
        if "g" in flags:
            match = re.match(r"\s*[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?", text)
            return (float(match[0]),) if match else ()
        if "n" in flags or "h" in flags:
            match = re.match(r"\s*(-?\d+\.?\d*|-?\.\d+)([kKMGTPE]?)", text)
            number = float(match[1]) if match else 0
            power = " KMGTPE".index(match[2].upper()) if match and number and "h" in flags else 0
            return -power if number < 0 else power, number
        text = re.sub(r"[^A-Za-z0-9 \t]", "", text) if "d" in flags else text
        text = text.upper() if "f" in flags else text
        return get_version_key(text) if "V" in flags else (text,)


def sort(script: Script, args: list[str]) -> Status:
    """Run `sort [FILE…]`."""
    options = SORT.parse(args)
    keys = [_Key(text, options) for text in options.get_all("k") or ["1"]]
    if len(options.get("t")) > 1:
        script.error(f"sort: multi-character tab '{options.get('t')}'")
        return 2
    if is_waiting(script, options.operands):
        return control.READ
    lines, status = read_lines(script, "sort", options.operands)
    if status:
        return 2

    def arrange(rows: list[str]) -> list[str]:
        rows = list(rows) if options.has("s", "u") else sorted(rows, reverse="r" in options)
        for key in reversed(keys):
            rows.sort(key=key.rank, reverse="r" in key.flags)
        if "u" in options:
            return [
                next(same) for _, same in groupby(rows, lambda row: [key.rank(row) for key in keys])
            ]
        return rows

    if not options.has("c", "C"):
        write_file(script, options.get("o", "/dev/stdout"), join_lines(arrange(lines)))
        return 0
    for at in range(len(lines) - 1):
        if arrange(lines[at : at + 2]) != lines[at : at + 2]:
            if "c" in options:
                name = (options.operands or ["-"])[0]
                script.error(f"sort: {name}:{at + 2}: disorder: {lines[at + 1]}")
            return 1
    return 0


def uniq(script: Script, args: list[str]) -> Status:
    """Run `uniq [INPUT [OUTPUT]]`."""
    options = UNIQ.parse(args)
    if is_waiting(script, options.operands[:1]):
        return control.READ
    lines, status = read_lines(script, "uniq", options.operands[:1])

    def get_key(line: str) -> str:
        text = "".join(re.findall(r"\s*\S+|\s+", line)[options.get_number("f", 0) :])
        text = text[options.get_number("s", 0) :][: options.get_number("w", len(line))]
        return text.lower() if "i" in options else text

    output = []
    for _, group in groupby(lines, key=get_key):
        first, *others = group
        if not ("u" in options if others else options.has("d", "D")):
            output.append(f"{len(others) + 1:7} {first}" if "c" in options else first)
            output += others if "D" in options else []
    if not status:
        write_file(script, (options.operands[1:] or ["/dev/stdout"])[0], join_lines(output))
    return status


COMMANDS = {"sort": sort, "uniq": uniq}
