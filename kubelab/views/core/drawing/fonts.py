"""Measure and shorten text without a browser.

Pictures are laid out in Python, so widths come from tables for DejaVu Sans, the widest font that
notebooks commonly use. Characters that are not in the tables count as wide ones. A browser test
checks that text is never wider on the page than it is measured here.
"""

from __future__ import annotations

import re
from functools import lru_cache
from itertools import repeat

from kubelab.views.core.drawing.names import OTHER, Names, get_names

FAMILY = (
    '-apple-system, "Segoe UI", Roboto, "Noto Sans", "Helvetica Neue", "DejaVu Sans", sans-serif'
)
MONO = 'ui-monospace, SFMono-Regular, Consolas, "DejaVu Sans Mono", monospace'

# The widths of the printable ASCII characters, starting with the space, in hundredths of an em.
_REGULAR_ASCII_WIDTHS = (
    32, 40, 46, 84, 64, 95, 78, 27, 39, 39, 50, 84, 32, 36, 32, 34, 64, 64, 64, 64, 64, 64, 64, 64,
    64, 64, 34, 34, 84, 84, 84, 53, 100, 68, 69, 70, 77, 63, 58, 77, 75, 29, 29, 66, 56, 86, 75, 79,
    60, 79, 69, 63, 61, 73, 68, 99, 69, 61, 69, 39, 34, 39, 84, 50, 50, 61, 63, 55, 63, 62, 35, 63,
    63, 28, 28, 58, 28, 97, 63, 61, 63, 63, 41, 52, 39, 63, 59, 82, 59, 59, 52, 64, 34, 64, 84,
)  # fmt: skip
_BOLD_ASCII_WIDTHS = (
    35, 46, 52, 84, 70, 100, 87, 31, 46, 46, 52, 84, 38, 42, 38, 37, 70, 70, 70, 70, 70, 70, 70, 70,
    70, 70, 40, 40, 84, 84, 84, 58, 100, 77, 76, 73, 83, 68, 68, 82, 84, 37, 37, 77, 64, 100, 84,
    85, 73, 85, 77, 72, 68, 81, 77, 110, 77, 72, 73, 46, 37, 46, 84, 50, 50, 67, 72, 59, 72, 68, 44,
    72, 71, 34, 34, 67, 34, 104, 71, 69, 72, 72, 49, 60, 48, 71, 65, 92, 65, 65, 58, 71, 37, 71, 84,
)  # fmt: skip
_SYMBOL_WIDTHS = {"…": 100, "→": 84, "·": 38, "–": 50, "×": 84, "−": 84, "“": 66, "”": 66, "’": 38}
_FALLBACK_WIDTH = 104
# In a phrase, a shorter word is left alone, even if an object happens to have it as its name.
LONG_NAME = re.compile(r"[a-z0-9][a-z0-9.-]{10,}[a-z0-9]")
# The least room for a name in a phrase, in ems.
MIN_NAME_ROOM = 5

WIDTHS = {chr(32 + at): width for at, width in enumerate(_REGULAR_ASCII_WIDTHS)} | _SYMBOL_WIDTHS
BOLD_WIDTHS = {chr(32 + at): width for at, width in enumerate(_BOLD_ASCII_WIDTHS)} | _SYMBOL_WIDTHS


@lru_cache(maxsize=16384)
def measure_text(words: str, size: float = 14, bold: bool = False, mono: bool = False) -> float:
    """Return an upper bound on the width of a string, in pixels."""
    if mono:
        return len(words) * 0.602 * size
    table = BOLD_WIDTHS if bold else WIDTHS
    return sum(map(table.get, words, repeat(_FALLBACK_WIDTH))) * size / 100


def shorten_names(
    names: list[str], room: float, size: float = 14, bold: bool = False, mono: bool = False
) -> list[str]:
    """Fit names into `room`, leaving out what they share before what tells them apart.

    An object's name is compared with all others of its kind in the cluster that is being drawn. Any
    other name is compared with the rest of `names`. A name that fits is unchanged.
    """
    labels = list(names)
    for at, name in enumerate(names):
        if measure_text(name, size, bold, mono) > room:
            known = get_names()
            if len(names) > 1 and name not in known:
                known = _group_names(frozenset(names))
            labels[at] = _abbreviate(known, name, room, size, bold, mono)
    return labels


def shorten_name(
    name: str, room: float, size: float = 14, bold: bool = False, mono: bool = False
) -> str:
    """Fit one object's name into `room`, as `shorten_names` does."""
    return shorten_names([name], room, size, bold, mono)[0]


@lru_cache(maxsize=64)
def _group_names(names: frozenset[str]) -> Names:
    return Names({OTHER: names})


@lru_cache(maxsize=512)
def _abbreviate(known: Names, name: str, room: float, size: float, bold: bool, mono: bool) -> str:
    return known.abbreviate(name, lambda label: measure_text(label, size, bold, mono) <= room)


def _shorten_names_in(words: str, room: float, size: float, bold: bool, mono: bool) -> str:
    """Shorten the names of the objects that a text mentions. It may still be too wide."""
    if measure_text(words, size, bold, mono) <= room:
        return words
    if " " not in words and words in get_names():
        return shorten_name(words, room, size, bold, mono)
    spans = []
    for match in LONG_NAME.finditer(words):
        # A DNS name starts with that of a Service or a pod.
        name = match[0] if match[0] in get_names() else match[0].partition(".")[0]
        if name in get_names():
            spans.append((match.start(), name))
    # Work from the end, so that the positions of the other names stay valid.
    while spans:
        widths = [measure_text(name, size, bold, mono) for _, name in spans]
        spare = room - measure_text(words, size, bold, mono) + sum(widths)
        share = max(spare / len(spans), spare - sum(widths[:-1]), MIN_NAME_ROOM * size)
        start, name = spans.pop()
        label = shorten_name(name, share, size, bold, mono)
        words = words[:start] + label + words[start + len(name) :]
    return words


def clip_end(words: str, room: float, size: float = 14, bold: bool = False) -> str:
    """Fit text into `room` by shortening the names in it, and then by cutting off its end."""
    return _cut_end(_shorten_names_in(words, room, size, bold, False), room, size, bold)


def clip_text(
    words: str, room: float, size: float = 14, bold: bool = False, mono: bool = False
) -> str:
    """Fit text into `room` by shortening the names in it, and then by cutting out its middle."""
    if measure_text(words, size, bold, mono) <= room:
        return words
    return _cut_middle(_shorten_names_in(words, room, size, bold, mono), room, size, bold, mono)


def clip_words(text: str, room: float, size: float = 14) -> str:
    """Fit a sentence into `room` by leaving out whole words from its middle."""
    words = text.split()
    # No word is narrower than half of the font size, with its space.
    for kept in range(min(len(words), int(room / size * 2)), 1, -1):
        start, end = words[: kept - kept // 2], words[len(words) - kept // 2 :]
        cut = " ".join([*start, *["…"] * (kept < len(words)), *end])
        if measure_text(cut, size) <= room:
            return cut
    return clip_text(text, room, size)


@lru_cache(maxsize=1024)
def _cut_end(words: str, room: float, size: float, bold: bool) -> str:
    if measure_text(words, size, bold) <= room:
        return words
    while words and measure_text(f"{words}…", size, bold) > room:
        words = words[:-1]
    return f"{words.removesuffix('…')}…"


@lru_cache(maxsize=1024)
def _cut_middle(words: str, room: float, size: float, bold: bool, mono: bool) -> str:
    if measure_text(words, size, bold, mono) <= room:
        return words
    # No character is narrower than a quarter of the font size.
    kept = min(len(words) - 1, int(room / size * 4))
    while kept > 1:
        tail = kept // 2
        cut = f"{words[: kept - tail].rstrip('…')}…{words[len(words) - tail :].lstrip('…')}"
        if measure_text(cut, size, bold, mono) <= room:
            return cut
        kept -= 1
    return "…"


def wrap_text(words: str, room: float, size: float = 14, bold: bool = False) -> list[str]:
    """Wrap text into lines that fit `room`. A word that is too long for a line is shortened."""
    out: list[str] = []
    for word in words.split():
        longer = f"{out[-1]} {word}" if out else word
        if out and measure_text(longer, size, bold) <= room:
            out[-1] = longer
        else:
            out.append(clip_text(word, room, size, bold))
    return out


def count_columns(room: float, size: float = 12) -> int:
    """Return how many monospace characters fit into a width."""
    return max(int(room / measure_text("m", size, mono=True)), 2)


def wrap_code(text: str, columns: int) -> list[str]:
    """Wrap monospace text without losing any, after a dot, a slash or a space if possible.

    An IP address stays whole if it fits on a line.
    """
    if len(text) <= columns:
        return [text]
    lines, word = [""], rf"[^./ ]{{0,{columns - 1}}}[./ ]|[^./ ]{{1,{columns}}}"
    for index, chunk in enumerate(re.split(r"\b(\d{1,3}(?:\.\d{1,3}){3})\b", text)):
        is_whole = index % 2 and len(chunk) <= columns
        for part in [chunk] if is_whole else re.findall(word, chunk):
            if len(lines[-1] + part) > columns:
                lines.append("")
            lines[-1] += part
    return lines
