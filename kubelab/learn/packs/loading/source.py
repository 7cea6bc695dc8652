"""A YAML loader for packs that keeps line numbers and leaves scalars as strings.

The caller decides what a value means, so `says: yes` and `tag: 1.10` stay exactly as written.
`to_python` converts values as Kubernetes would. Input that is too large, is nested too deeply or
expands too much through aliases is rejected early.
"""

from __future__ import annotations

import re
import stat
from pathlib import Path
from typing import Any

from yaml import events
from yaml.error import MarkedYAMLError
from yaml.reader import ReaderError

from kubelab.api.formats import manifests, yamlreader, yamlscanner

# A 100-line item takes about 5 KB. Large manifests belong in their own files.
MAX_BYTES = 200_000
MAX_DEPTH = 40
MAX_VALUES = 20_000
# The total length of all values, counting each use of an alias.
MAX_CHARACTERS = 400_000
_UNUSUAL_INDENT = re.compile(r" *([\xa0\u2000-\u200a\u202f\u3000])")
# A text that begins with Markdown, a placeholder or a quotation, which YAML reads as syntax.
_SPECIAL_START = re.compile(
    r""" *(?:- +|(?:- +)?\w+: +)([`@%]|\*\*|(?:\{\w+\}|"[^"\\]*"(?!:)) *[^\s#,\]}])"""
)


class PackError(ValueError):
    """An error in a pack file, with its location, such as `refused.yaml:17: …`."""

    def __init__(self, file: str, line: int, text: str) -> None:
        super().__init__(f"{file}:{line}: {text}" if line else f"{file}: {text}")
        self.file, self.line, self.text = file, line, text


class Scalar(str):
    """A scalar with its line number. `bare` means unquoted, and `block` means `|` or `>`."""

    line: int
    bare: bool
    block: bool

    @classmethod
    def from_text(cls, text: str, line: int, *, bare: bool = True, block: bool = False) -> Scalar:
        """Create a scalar at a line."""
        word = cls(text)
        word.line, word.bare, word.block = line, bare, block
        return word

    def with_text(self, text: str) -> Scalar:
        """Return a scalar with different text at the same location."""
        return Scalar.from_text(text, self.line, bare=self.bare, block=self.block)

    def get_file_line(self, number: int) -> int:
        """Return the file line number for a line of this text."""
        return self.line + number + 1 if self.block else self.line


class LocatedMapping(dict[Any, Any]):
    """A mapping with a line number. Its keys are `Scalar` objects."""

    line = 0


class LocatedList(list[Any]):
    """A list with a line number."""

    line = 0


def read_pack_file(path: Path, largest: int = MAX_BYTES) -> str:
    """Read a pack file. Raises PackError if it is unreadable or too large."""
    try:
        # Opening a named pipe or a device could block forever.
        if not stat.S_ISREG(path.stat().st_mode):
            raise PackError(path.name, 0, "is not a regular file")
        with path.open("rb") as file:
            data = file.read(largest + 1)
    except OSError as error:
        raise PackError(path.name, 0, f"cannot be read: {error.strerror}") from None
    if len(data) > largest:
        raise PackError(path.name, 0, f"the file is larger than the limit of {largest // 1000} KB")
    return manifests.decode_text(data).replace("\r\n", "\n")


def parse_source(text: str, name: str) -> Any:
    """Parse the first YAML document in a text. Raises PackError if it is invalid."""
    try:
        tree = _DocumentBuilder(name).read(text)
    except MarkedYAMLError as error:
        raise _build_syntax_error(error, text, name) from None
    except ReaderError:
        raise PackError(name, 0, "control characters are not allowed") from None
    if _count_characters(tree) > MAX_CHARACTERS:
        raise PackError(name, 0, f"aliases expand to more than {MAX_CHARACTERS:,} characters")
    return tree


def _count_characters(value: Any) -> int:
    if isinstance(value, dict):
        return sum(len(key) + _count_characters(child) for key, child in value.items())
    return sum(map(_count_characters, value)) if isinstance(value, list) else len(value or "")


def _build_syntax_error(error: MarkedYAMLError, text: str, name: str) -> PackError:
    mark = error.problem_mark or error.context_mark
    line = mark.line if mark is not None else 0
    lines = text.split("\n")
    if "mapping values are not allowed" in str(error.problem) or "block end" in str(error.problem):
        line_text = lines[line] if line < len(lines) else ""
        if ": " in line_text.partition(": ")[2]:
            message = "invalid YAML: quote a string that contains `: `, or use a `|` block"
            return PackError(name, line + 1, message)
    culprit = lines[line][mark.column :][:1] if mark and line < len(lines) else ""
    if culprit in ("{", "[") and "flow" in str(error.context):
        message = f"inside `{{…}}` or `[…]`, put quotes around a text that contains `{culprit}`"
        return PackError(name, line + 1, f"invalid YAML: {message}")
    if "\t" in (lines[line][:1] if line < len(lines) else ""):
        return PackError(name, line + 1, "invalid YAML: indent with spaces, not tabs")
    # The parser takes such a space for a part of a key, and may only fail on a later line.
    for number in range(max(line - 1, 0), min(line + 1, len(lines))):
        if space := _UNUSUAL_INDENT.match(lines[number]):
            message = f"invalid YAML: indent with ordinary spaces, not U+{ord(space[1]):04X}"
            return PackError(name, number + 1, message)
    if line < len(lines) and (start := _SPECIAL_START.match(lines[line])):
        message = f"put quotes around all of a text that begins with {start[1][0]}"
        return PackError(name, line + 1, f"invalid YAML: {message}, or use a `|` block")
    why = re.sub(r"^line \d+: ", "", yamlscanner.translate_error(error))
    return PackError(name, line + 1, f"invalid YAML: {why}")


class _DocumentBuilder:
    """Builds a document from YAML parser events."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.open: list[Any] = []
        self.keys: list[Scalar | None] = []
        self.names: list[str | None] = []
        self.anchors: dict[str, tuple[Any, int]] = {}
        self.sizes: list[int] = []
        self.count = 0
        self.root: Any = None

    def read(self, text: str) -> Any:
        """Return the value of the first document."""
        source = yamlscanner.EventStream(text.removeprefix("\ufeff"))
        while True:
            event = source.get_event()
            line = event.start_mark.line + 1
            if isinstance(event, events.ScalarEvent):
                bare = event.implicit[0] and event.style is None
                word = Scalar.from_text(
                    event.value, line, bare=bare, block=event.style in ("|", ">")
                )
                self.add(word, 1, line, event.anchor)
            elif isinstance(event, events.CollectionStartEvent):
                self.begin(
                    LocatedMapping() if type(event) is events.MappingStartEvent else LocatedList(),
                    event,
                )
            elif isinstance(event, events.CollectionEndEvent):
                done, size = self.open.pop(), self.sizes.pop()
                self.keys.pop()
                self.add(done, size, done.line, self.names.pop())
            elif isinstance(event, events.AliasEvent):
                if event.anchor not in self.anchors:
                    raise PackError(
                        self.name,
                        line,
                        f"the anchor &{event.anchor} is not defined before this alias",
                    )
                value, size = self.anchors[event.anchor]
                self.count += size
                self.add(value, size, line)
            elif isinstance(event, (events.DocumentEndEvent, events.StreamEndEvent)):
                return self.root

    def begin(self, value: Any, event: Any) -> None:
        """Open a list or mapping."""
        value.line = event.start_mark.line + 1
        if len(self.open) >= MAX_DEPTH:
            raise PackError(
                self.name, value.line, f"the YAML is nested more than {MAX_DEPTH} levels deep"
            )
        self.open.append(value)
        self.keys.append(None)
        self.names.append(event.anchor)
        self.sizes.append(1)

    def add(self, value: Any, size: int, line: int, anchor: str | None = None) -> None:
        """Add a complete value to the innermost open collection."""
        self.count += 1
        if self.count > MAX_VALUES:
            raise PackError(self.name, line, f"the file has more than {MAX_VALUES:,} values")
        if anchor:
            self.anchors[anchor] = (value, size)
        if not self.open:
            self.root = value
            return
        into = self.open[-1]
        self.sizes[-1] += size
        if isinstance(into, LocatedList):
            into.append(value)
        elif self.keys[-1] is None:
            if not isinstance(value, Scalar):
                raise PackError(self.name, line, "a key must be a string, not a list or a mapping")
            if value in into:
                raise PackError(self.name, line, f"duplicate key `{value}`")
            self.keys[-1] = value
        else:
            into[self.keys[-1]], self.keys[-1] = value, None


def to_python(value: Any) -> Any:
    """Convert a value as Kubernetes would, resolving numbers, booleans and null."""
    if isinstance(value, Scalar):
        return yamlreader.resolve_scalar(value)[1] if value.bare else str(value)
    if isinstance(value, dict):
        return {str(key): to_python(one) for key, one in value.items()}
    return [to_python(one) for one in value] if isinstance(value, list) else value
