"""Rosters: who is in the class, under which names, and with which seeds.

A roster is a teacher's own table, a Canvas gradebook, or a Moodle grading worksheet or gradebook.
"""

from __future__ import annotations

import html
import itertools
import re
import unicodedata
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from kubelab.learn.grading.assignment import GradingError
from kubelab.learn.grading.lms import clean_group_name
from kubelab.learn.grading.sheets import Sheet, get_cell, normalize_heading, read_sheet

ROSTER_NAME = "seeds.csv"
MAX_NAME_LENGTH, MAX_WORDS = 300, 20
NAMES = ("student", "student name", "full name", "name")
FIRST_NAMES = ("first name", "given name")
LAST_NAMES = ("last name", "surname", "family name")
ACCOUNTS = ("username", "login", "sis login id", "email", "email address")
NUMBERS = ("student id", "id number", "sis user id", "id", "identifier")
SEEDS = ("seed", "seeds", "student seed")
HEADINGS = set(map(normalize_heading, NAMES + FIRST_NAMES + LAST_NAMES + ACCOUNTS + NUMBERS))
# A spreadsheet may show 17 as 17.0 or 17,00. It is unclear whether 17.000 means 17 or 17000.
SEED = re.compile(r"['+]?(\d{1,18})(?:[.,]00?)?")
MOODLE_PARTICIPANT = re.compile(r"\D+(\d+)")
MOODLE_NUMBER = re.compile(r"\d+(?:[.,]\d+)?")
COPY_MARK = re.compile(
    r"(?i)^copy of |(?: ?\((?:\d{1,2}|copy)\)|(?: - |[ _-])copy ?\d*|\.(?:ipynb|ya?ml|py))$"
)
MIN_MOODLE_COLUMNS = 6
MAX_SUMMARY_ROWS = 3
# `Sum` and `Mean` are missing, because they are also people's names.
SUMMARY = re.compile(
    r"(?:(?:grand|class|sub) ?)?(?:totals?|average|median)(?: (?:of )?students)?"
    r"|summe|gesamt|ergebnis|durchschnitt|totale|totaal|moyenne|promedio"
)


@dataclass(eq=False)
class Member:
    """A student's row. `lms_id` is the number that Canvas or Moodle puts into file names."""

    line: int
    name: str
    aliases: tuple[str, ...]
    seed: int | None
    lms_id: str
    group: str


class Roster:
    """The students in a CSV file. Raises GradingError if the file is invalid."""

    def __init__(self, path: Path) -> None:
        self.sheet = sheet = _supply_header(read_sheet(path, _score_header))
        self.lms = _identify_lms(sheet)
        self.members = _drop_repeats(path, list(self._read_members()), self._has_id)
        self.has_seeds = sheet.find_column(*SEEDS) is not None
        self._index: defaultdict[tuple[str, str], list[Member]] = defaultdict(list)
        for member in self.members:
            for key in dict.fromkeys(_list_keys(member)):
                self._index[key].append(member)

    def find(self, name: str, lms_id: str = "") -> list[Member]:
        """Return the students that a name may refer to, using the strictest rule that matches."""
        members = self.find_exactly(name) or self._index["letters", _join_letters(name)]
        if lms_id and self.lms:
            # Moodle numbers groups and participants separately, so the number alone can mislead.
            is_conclusive = self.lms == "Canvas" or name == "Participant"
            return [
                one
                for one in self._index["id", lms_id]
                if is_conclusive or one in members or _shares_word(name, one.name)
            ]
        if not self.find_exactly(name) and (original := strip_copy_marks(name)) != name:
            members = list(dict.fromkeys([*members, *self.find(original)]))
        numbered = self._index["exact", lms_id] if lms_id else []
        return [one for one in numbered if one in members or one.name == lms_id] or members

    def find_exactly(self, name: str) -> list[Member]:
        """Return the students who have a name, apart from case and punctuation."""
        return self._index["exact", fold_name(name)] or self._index["words", _join_words(name)]

    def find_within(self, name: str) -> list[Member]:
        """Return the students whose name is a part of another, such as `ada lovelace final`."""
        words = _split_plain(name)[:MAX_WORDS]
        spans = itertools.combinations(range(len(words) + 1), 2)
        parts = [_join_letters(" ".join(words[start:end])) for start, end in spans]
        # A short number is more likely to be that of a week or a version than a student's ID.
        parts = [part for part in parts if not part.isdecimal() or len(part) > 3]
        return [member for part in parts for member in self._index["letters", part]]

    def find_group(self, name: str, lms_id: str) -> list[Member]:
        """Return the members of the Moodle groups that a name may refer to."""
        # In an export, a name can be the exact one of one group and the cleaned one of another.
        exact = [] if lms_id else self._index["group", name]
        if members := exact or self._index["group folder", clean_group_name(name)]:
            return members
        return [] if self.find_exactly(name) else self._index["group letters", _join_letters(name)]

    def _has_id(self, member: Member) -> bool:
        """Check whether a row identifies its student by more than a name."""
        row, columns = self.sheet.rows[member.line], map(self.sheet.find_column, ACCOUNTS + NUMBERS)
        return bool(member.lms_id) or any(get_cell(row, column) for column in columns)

    def _read_members(self) -> Iterator[Member]:
        sheet, find = self.sheet, self.sheet.find_column
        full, first, last, seed = find(*NAMES), find(*FIRST_NAMES), find(*LAST_NAMES), find(*SEEDS)
        others = [column for column in map(find, NAMES + ACCOUNTS + NUMBERS) if column is not None]
        if first is not None and last is None and full == find("name"):
            full, last = None, full
        id_column, group = find("id") if self.lms == "Canvas" else None, None
        if self.lms == "Moodle":
            id_column, group = find("identifier"), find("group")
            if id_column is None:
                id_column, full = 0, 1
        elif not others and first is None and last is None:
            others = [n for n, heading in enumerate(sheet.header) if heading.strip() and n != seed]
        for line, row in sheet.rows.items():
            lms_id = re.sub(r"^\D+|[.,]0{1,2}$|\D", "", get_cell(row, id_column))
            if (self.lms and not lms_id) or (not self.lms and _is_summary_row(row)):
                continue
            names = [get_cell(row, full), f"{get_cell(row, first)} {get_cell(row, last)}".strip()]
            names += [get_cell(row, column) for column in others]
            names += [name.partition("@")[0] for name in names]
            aliases = tuple(dict.fromkeys(unicodedata.normalize("NFC", n) for n in names if n))
            where, text = f"{sheet.path}, line {line}", get_cell(row, seed)
            match = SEED.fullmatch(text)
            if text and not (aliases and match):
                problem = f"{text!r} is not a seed" if aliases else "the name is missing"
                raise GradingError(
                    f"{where}: expected a name and a seed, as in ada,17, but {problem}; a seed has "
                    "up to 18 digits, and the columns are named `student` and `seed`"
                )
            if any(len(name) > MAX_NAME_LENGTH for name in aliases):
                raise GradingError(f"{where}: a name is too long; is a quotation mark missing?")
            if aliases:
                number = int(match[1]) if match else None
                group_name = unicodedata.normalize("NFC", get_cell(row, group))
                yield Member(line, aliases[0], aliases, number, lms_id, group_name)


def is_points_row(row: list[str]) -> bool:
    """Recognize the row in which Canvas lists the maximum of each assignment."""
    return "pointspossible" in map(normalize_heading, row)


def _is_summary_row(row: list[str]) -> bool:
    """Recognize a row such as `Total,25`, which has a label and otherwise only numbers."""
    words = [word for word in _split_plain(" ".join(row)) if not word.isdecimal()]
    return SUMMARY.fullmatch(" ".join(words)) is not None


def _score_header(row: list[str]) -> int:
    # A student in a file without a header may be called `student`.
    if len(row) > 1 and SEED.fullmatch(row[1].strip()):
        return 0
    headings = set(map(normalize_heading, row))
    return len(headings & (HEADINGS | set(map(normalize_heading, SEEDS))))


def _supply_header(sheet: Sheet) -> Sheet:
    """Handle a translated Moodle worksheet, and a list of names and seeds that has no header."""
    if sheet.header:
        return sheet
    rows = dict(sheet.rows)
    translated = sheet._replace(header=rows.pop(min(rows, default=0), []), rows=rows)
    return translated if _identify_lms(translated) else sheet._replace(header=["student", "seed"])


def _identify_lms(sheet: Sheet) -> Literal["Canvas", "Moodle", ""]:
    def has(*headings: str) -> bool:
        return sheet.find_column(*headings) is not None

    if has("id") and (has("sis login id") or any(map(is_points_row, sheet.rows.values()))):
        return "Canvas"
    if has("identifier") and has("grade"):
        return "Moodle"
    # Moodle translates the headings, but the order of the columns stays the same.
    is_translated = (
        len(sheet.header) >= MIN_MOODLE_COLUMNS
        and not has(*NAMES, *FIRST_NAMES, *LAST_NAMES)
        # A teacher may have added a row of totals or averages.
        and len(sheet.rows) - len(_list_participant_rows(sheet)) <= MAX_SUMMARY_ROWS
        and find_maximum_column(sheet) is not None
    )
    return "Moodle" if is_translated else ""


def _list_participant_rows(sheet: Sheet) -> list[list[str]]:
    return [row for row in sheet.rows.values() if MOODLE_PARTICIPANT.fullmatch(row[0])]


def find_maximum_column(sheet: Sheet) -> int | None:
    """Find Moodle's maximum grade: the last column with the same number in every row."""
    rows, seed = _list_participant_rows(sheet), sheet.find_column(*SEEDS)
    for column in reversed(range(1, len(sheet.header))):
        values = {get_cell(row, column) for row in rows}
        if len(values) != 1 or not MOODLE_NUMBER.fullmatch(min(values)):
            continue
        if not min(values).isdecimal():
            return column
        # A spreadsheet saves 100,00 as 100, which could also be a year or a seed.
        grades = filter(None, (get_cell(row, column - 1) for row in rows))
        is_last = column == len(sheet.header) - 1
        if not is_last and seed not in (column - 1, column):
            if all(map(MOODLE_NUMBER.fullmatch, grades)):
                return column
    return None


def _drop_repeats(
    path: Path, members: list[Member], has_id: Callable[[Member], bool]
) -> list[Member]:
    """Keep one row for each student. Only an ID shows that two rows are the same person's."""
    unique: dict[tuple[str, ...], Member] = {}
    for member in members:
        key = (member.lms_id, *map(fold_name, member.aliases))
        first = unique.setdefault(key, member)
        where = f"{path}, lines {first.line} and {member.line}"
        if first.seed != member.seed:
            raise GradingError(
                f"{where}: {member.name} has two different seeds; if these are two students, add "
                "an `id` or `email` column"
            )
        if first is not member and not has_id(member):
            raise GradingError(
                f"{where}: {member.name} is listed twice; if these are two students, add an `id` "
                "or `email` column, and otherwise remove one row"
            )
    return list(unique.values())


def _list_keys(member: Member) -> Iterator[tuple[str, str]]:
    yield "id", member.lms_id
    if member.group:
        yield "group", member.group
        yield "group folder", clean_group_name(member.group)
        yield "group folder", clean_group_name(html.escape(member.group, quote=False))
        yield "group letters", _join_letters(member.group)
    for alias in member.aliases:
        yield "exact", fold_name(alias)
        yield "words", _join_words(alias)
        # Canvas writes Ada Lovelace as `lovelaceada`.
        words = _split_plain(alias)
        for n in range(len(words)):
            yield "letters", _join_letters(" ".join(words[n:] + words[:n]))


def fold_name(name: str) -> str:
    """Return a form of a name that ignores case, and how its accents are encoded."""
    return unicodedata.normalize("NFKC", name).casefold()


def _join_words(name: str) -> str:
    return re.sub(r"[\s_.,'’-]+", " ", fold_name(name)).strip()


# These letters have no decomposition into a base letter and an accent.
PLAIN_LETTERS = str.maketrans("\u0131øłđħ", "ioldh")


def _split_plain(name: str) -> list[str]:
    """Split a name into words without accents."""
    letters = re.sub("[\u0300-\u036f]", "", unicodedata.normalize("NFD", fold_name(name)))
    letters = letters.translate(PLAIN_LETTERS)
    return "".join(c if unicodedata.category(c)[0] in "LMN" else " " for c in letters).split()


def _join_letters(name: str) -> str:
    """Reduce a name to its letters and digits. Numbers stay apart, since 1-12 is not 11-2."""
    return re.sub(r"(?<!\d) | (?!\d)", "", " ".join(_split_plain(name)))


def _shares_word(first: str, second: str) -> bool:
    return any(len(word) > 1 and word in _split_plain(second) for word in _split_plain(first))


def strip_copy_marks(name: str) -> str:
    """Remove what browsers, file managers, Jupyter and Colab add to the name of a second copy."""
    while (shorter := COPY_MARK.sub("", name)) not in (name, ""):
        name = shorter
    return name
