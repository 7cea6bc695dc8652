"""The syntax of a Dockerfile: instructions, line continuations, here-documents and variables.

Upstream: BuildKit's frontend/dockerfile/parser and frontend/dockerfile/shell.
"""

from __future__ import annotations

import difflib
import json
import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from kubelab.node.runtime.custom_images.image import ImageError, Pairs

MAX_BYTES = 100_000
MAX_INSTRUCTIONS = 500
MAX_WORD_LENGTH = 100_000

INSTRUCTIONS = (
    "ADD ARG CMD COPY ENTRYPOINT ENV EXPOSE FROM HEALTHCHECK LABEL MAINTAINER ONBUILD RUN SHELL "
    "STOPSIGNAL USER VOLUME WORKDIR"
)
_HEREDOC = re.compile(r"""(?:^|\s)<<(-?)(["']?)([A-Za-z_][\w.]*)\2""")
_VARIABLE = re.compile(r"\$(?:(\w+)|\{(\w+)(?:(:?)([-+?])([^{}]*(?:\{[^{}]*\}[^{}]*)*))?\})")


class Instruction(NamedTuple):
    """One instruction. `documents` holds the marker and text of each of its here-documents."""

    line: int
    name: str
    text: str
    flags: Pairs = ()
    documents: Pairs = ()

    def json_form(self) -> list[str] | None:
        """Return the arguments if they are written as a JSON array of strings."""
        try:
            words = json.loads(self.text) if re.match(r'\[\s*["\]]', self.text) else None
        except (ValueError, RecursionError):
            return None
        return words if words is not None and all(isinstance(w, str) for w in words) else None


def parse(text: str, file: str) -> list[Instruction]:
    """Split a Dockerfile into instructions. Raises ImageError."""
    escape = "`" if re.match(r"(?:#.*\n)?#\s*escape\s*=\s*`", text, re.IGNORECASE) else "\\"
    lines = enumerate(text.replace("\r\n", "\n").split("\n"), 1)
    instructions = []
    for number, line in lines:
        if _is_blank(line):
            continue
        while line.rstrip().endswith(escape):
            line = line.rstrip()[:-1] + next((more for _, more in lines if not _is_blank(more)), "")
        if line.strip():
            instructions.append(_parse_instruction(file, number, line.strip(), lines))
        if len(instructions) > MAX_INSTRUCTIONS:
            raise ImageError(file, number, f"at most {MAX_INSTRUCTIONS} instructions are allowed")
    return instructions


def _is_blank(line: str) -> bool:
    return line.strip()[:1] in ("", "#")


def _parse_instruction(
    file: str, number: int, line: str, lines: Iterator[tuple[int, str]]
) -> Instruction:
    word = line.split()[0]
    name, text = word.upper(), line[len(word) :].strip()
    if name not in INSTRUCTIONS.split():
        close = difflib.get_close_matches(name[:50], INSTRUCTIONS.split(), n=1)
        hint = f" (did you mean {close[0]}?)" if close else ""
        raise ImageError(file, number, f"unknown instruction: {word[:50]!r}{hint}")
    flags = []
    while match := re.match(r"--([\w-]+)(?:=(\S*))?\s*", text):
        flags.append((match[1], match[2] or ""))
        text = text[match.end() :]
    if not text:
        raise ImageError(file, number, f"{name} requires at least one argument")
    documents = []
    for dash, quote, marker in _HEREDOC.findall(text) if name in ("RUN", "COPY", "ADD") else ():
        body = []
        for _, body_line in lines:
            if body_line.strip() == marker:
                break
            body.append((body_line.lstrip("\t") if dash else body_line) + "\n")
        else:
            raise ImageError(file, number, f"the here-document has no closing {marker} line")
        documents.append((f"{quote}{marker}{quote}", "".join(body)))
    return Instruction(number, name, text, tuple(flags), tuple(documents))


def substitute_variables(text: str, variables: Mapping[str, str]) -> str:
    """Replace `$NAME`, `${NAME}` and forms such as `${NAME:-default}`. Raises ValueError."""
    size = 0

    def replace(match: re.Match[str]) -> str:
        nonlocal size
        name, colon, operator, word = match[1] or match[2], match[3], match[4], match[5]
        value = variables.get(name, "")
        is_set = bool(value) if colon else name in variables
        if operator == "?" and not is_set:
            raise ValueError(f"{name}: {word or 'is not allowed to be unset'}")
        if operator == ("+" if is_set else "-"):
            value = substitute_variables(word, variables)
        size += len(value)
        _check_length(size)
        return value

    return _VARIABLE.sub(replace, text)


def expand_document(text: str, variables: Mapping[str, str]) -> str:
    """Replace the variables in a here-document, except after a backslash. Raises ValueError."""
    expanded = ""
    for place, piece in enumerate(re.split(r"\\([$\\])", text)):
        expanded += piece if place % 2 else substitute_variables(piece, variables)
        _check_length(len(expanded) - len(text))
    return expanded


def split_words(text: str, variables: Mapping[str, str], *, splits: bool = True) -> list[str]:
    """Split arguments as a shell does, removing quotes and replacing variables."""
    words: list[list[str]] = []
    quote, position, size, in_word = "", 0, 0, False
    while position < len(text):
        piece = text[position]
        position += 1
        if splits and piece.isspace() and not quote:
            in_word = False
            continue
        if piece in "\"'" and quote in ("", piece):
            quote, piece = "" if quote else piece, ""
        elif piece == "\\" and (not quote or (quote == '"' and text[position:][:1] in '"$\\')):
            piece = text[position : position + 1]
            position += 1
        elif piece == "$" and quote != "'":
            if match := _VARIABLE.match(text, position - 1):
                piece, position = substitute_variables(match[0], variables), match.end()
            elif text.startswith("{", position):
                raise ValueError("bad substitution; expected ${NAME} or ${NAME:-default}")
        if not in_word:
            words.append([])
            in_word = True
        words[-1].append(piece)
        size += len(piece)
        _check_length(size)
    if quote:
        raise ValueError(f"the quote {quote} is not closed")
    return ["".join(word) for word in words]


def _check_length(size: int) -> None:
    if size > MAX_WORD_LENGTH:
        raise ValueError(f"the arguments expand to more than {MAX_WORD_LENGTH:,} characters")
