"""Measure and shorten text without a browser.

Pictures are laid out in Python, so widths come from tables for DejaVu Sans, the widest font that
notebooks commonly use. Characters that are not in the tables count as wide ones. A browser test
checks that text is never wider on the page than it is measured here.
"""

from __future__ import annotations

import re
from functools import lru_cache
from itertools import repeat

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
# The prefix lengths to try when a name is too long to fit.
PREFIX_LENGTHS = (7, 6, 5, 4, 3)
_SYMBOL_WIDTHS = {"…": 100, "→": 84, "·": 38, "–": 50, "×": 84, "−": 84, "“": 66, "”": 66, "’": 38}
_FALLBACK_WIDTH = 104
# A last part of this length may be random, so it is shortened before the start of a name is.
SUFFIX_LENGTH = 5

WIDTHS = {chr(32 + at): width for at, width in enumerate(_REGULAR_ASCII_WIDTHS)} | _SYMBOL_WIDTHS
BOLD_WIDTHS = {chr(32 + at): width for at, width in enumerate(_BOLD_ASCII_WIDTHS)} | _SYMBOL_WIDTHS


@lru_cache(maxsize=16384)
def measure_text(words: str, size: float = 14, bold: bool = False, mono: bool = False) -> float:
    """Return an upper bound on the width of a string, in pixels."""
    if mono:
        return len(words) * 0.602 * size
    table = BOLD_WIDTHS if bold else WIDTHS
    return sum(map(table.get, words, repeat(_FALLBACK_WIDTH))) * size / 100


def _get_start(name: str) -> str:
    """Return what to keep before the ellipsis in a name like `web-5c77bfdc8b-d4pk7`, or else "".

    This only decides where a name that is too long is cut. It says nothing about a pod's owner.
    """
    parts = name.split("-")
    has_suffix = len(parts[-1]) == SUFFIX_LENGTH and not parts[-1].isdecimal()
    return "-".join(parts[:-2]) if has_suffix else ""


@lru_cache(maxsize=1024)
def clip_end(
    words: str, room: float, size: float = 14, bold: bool = False, *, tail: str = ""
) -> str:
    """Keep as much of the start of a text as fits, followed by an ellipsis and `tail`."""
    if not tail and measure_text(words, size, bold) <= room:
        return words
    while words and measure_text(f"{words}…{tail}", size, bold) > room:
        words = words[:-1]
    return f"{words}…{tail}"


def shorten_names(names: list[str], room: float, size: float = 14, bold: bool = False) -> list[str]:
    """Abbreviate pod names in the same way, using the longest form in which all of them fit.

    The template hash is removed first (`coredns-…-d4pk7`), then most of a random suffix
    (`coredns…k7`), and then the end of the workload's name (`core…k7`). Any other suffix, such as
    an ordinal, is never shortened, and neither is one that is needed to tell the pods apart.
    """
    for form in (names, [_elide_hash(name) for name in names]):
        if all(measure_text(name, size, bold) <= room for name in form):
            return form
    if all(map(_get_start, names)):
        workloads = {name: _get_start(name) for name in names}
        is_roomy = all(measure_text(f"{workloads[n]}…{n[-5:]}", size, bold) <= room for n in names)
        for kept in (5,) if is_roomy else (2, 3):
            form = [clip_end(workloads[n], room, size, bold, tail=n[-kept:]) for n in names]
            if len(set(form)) == len(workloads) and not any(one[0] == "…" for one in form):
                return form
    heads = [
        [name[:kept] + _keep_suffix(name) if "-" in name[kept:] else name for name in names]
        for kept in PREFIX_LENGTHS
    ]
    forms = [*heads, [_keep_suffix(name) for name in names]]
    for form in forms:
        if all(measure_text(name, size, bold) <= room for name in form):
            return form
    return [name.removeprefix("…") for name in forms[-1]]


def shorten_name(name: str, room: float, size: float = 14, bold: bool = False) -> str:
    """Abbreviate a pod name to the longest form that fits."""
    return shorten_names([name], room, size, bold)[0]


def shorten_host_name(name: str, room: float, size: float = 14, bold: bool = False) -> str:
    """Fit a node's name into `room`, first by dropping the domain, which all nodes share."""
    host = name if measure_text(name, size, bold) <= room else name.partition(".")[0]
    return clip_text(host, room, size, bold)


def _elide_hash(name: str) -> str:
    """Remove the template hash from a pod name: `web-5c77bfdc8b-d4pk7` becomes `web-…-d4pk7`."""
    parts = name.split("-")
    return f"{'-'.join(parts[:-2])}-…-{parts[-1]}" if len(parts) > 2 else name


def _keep_suffix(name: str) -> str:
    parts = name.split("-")
    return f"…{parts[-1]}" if len(parts) > 1 else name


def clip_text(
    words: str, room: float, size: float = 14, bold: bool = False, mono: bool = False
) -> str:
    """Shorten text, such as a label, to fit `room` by replacing its middle with an ellipsis."""
    if measure_text(words, size, bold, mono) <= room:
        return words
    workload = _get_start(words)
    if workload and " " not in words:
        # The name of a pod's workload says more than its template hash.
        for length in range(len(workload), min(len(workload), 6) - 1, -1):
            cut = f"{workload[:length]}…{words[-5:]}"
            if measure_text(cut, size, bold, mono) <= room:
                return cut
    # No character is narrower than a quarter of the font size.
    kept = min(len(words) - 1, int(room / size * 4))
    while kept > 1:
        tail = kept // 2
        cut = f"{words[: kept - tail]}…{words[len(words) - tail :]}"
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
    """Wrap monospace text without losing any, after a dot, a slash or a space if possible."""
    if len(text) <= columns:
        return [text]
    lines = [""]
    for part in re.findall(rf"[^./ ]{{0,{columns - 1}}}[./ ]|[^./ ]{{1,{columns}}}", text):
        if len(lines[-1] + part) > columns:
            lines.append("")
        lines[-1] += part
    return lines
