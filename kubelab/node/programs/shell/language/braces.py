"""Brace expansion, which turns `a{1..3}` and `a{b,c}` into several words in bash."""

from __future__ import annotations

import re
from itertools import groupby, pairwise

from kubelab.node.programs.shell.language.lexer import Word, WordPart
from kubelab.node.programs.shell.language.streams import OutOfMemory

MAX_WORDS = 100_000
_SEQUENCE = re.compile(r"(-?\d{1,18}|[A-Za-z])\.\.(-?\d{1,18}|[A-Za-z])(?:\.\.-?(\d{1,18}))?")
# A word as a list of unquoted characters and other parts.
Atoms = list[str | WordPart]


def expand_braces(word: Word) -> list[Word]:
    """Return the words that a word stands for. Raises OutOfMemory if there are too many."""
    if not any(_is_plain(part) and "{" in part.text for part in word):
        return [word]
    atoms: Atoms = []
    for part in word:
        atoms += part.text if _is_plain(part) else [part]
    words, pending = [], [atoms]
    while pending:
        atoms = pending.pop()
        alternatives = _expand_first_group(atoms)
        pending += reversed(alternatives)
        if not alternatives:
            words.append(_join_atoms(atoms))
        if len(words) + len(pending) > MAX_WORDS:
            raise OutOfMemory
    return words


def _is_plain(part: WordPart) -> bool:
    return part.kind == "text" and not part.quoted


def _expand_first_group(atoms: Atoms) -> list[Atoms]:
    """Expand the first list or sequence in braces, or return an empty list if there is none."""
    for start in (place for place, atom in enumerate(atoms) if atom == "{"):
        depth, bounds = 0, [start]
        for end in range(start, len(atoms)):
            depth += (atoms[end] == "{") - (atoms[end] == "}")
            if not depth or (depth == 1 and atoms[end] == ","):
                bounds.append(end)
            if not depth:
                items = [atoms[left + 1 : right] for left, right in pairwise(bounds)]
                items = items if len(items) > 1 else _expand_sequence(items[0])
                if items:
                    return [[*atoms[:start], *item, *atoms[end + 1 :]] for item in items]
                break
    return []


def _expand_sequence(atoms: Atoms) -> list[Atoms]:
    match = _SEQUENCE.fullmatch("".join(atom if isinstance(atom, str) else " " for atom in atoms))
    if match is None or match[1].isalpha() != match[2].isalpha():
        return []
    ends = match[1], match[2]
    first, last = (ord(end) if end.isalpha() else int(end) for end in ends)
    step = int(match[3] or 1) or 1
    numbers = range(first, last + 1, step) if first <= last else range(first, last - 1, -step)
    if len(numbers) > MAX_WORDS:
        raise OutOfMemory
    width = max(map(len, ends)) if any(re.match(r"0\d", end) for end in ends) else 0
    return [[chr(number) if ends[0].isalpha() else f"{number:0{width}}"] for number in numbers]


def _join_atoms(atoms: Atoms) -> Word:
    parts: list[WordPart] = []
    for is_text, group in groupby(atoms, key=lambda atom: isinstance(atom, str)):
        if is_text:
            parts.append(WordPart("text", "".join(map(str, group))))
        else:
            parts += [atom for atom in group if isinstance(atom, WordPart)]
    return tuple(parts)
