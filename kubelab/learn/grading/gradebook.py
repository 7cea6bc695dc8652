"""Fill in one column of a gradebook, so that Canvas or Moodle can import it again.

See also: `docs/teaching/grading.md`.

Upstream: Canvas's `lib/gradebook_exporter.rb` and `lib/gradebook_importer.rb`, and Moodle's
`mod/assign/gradingtable.php` and `mod/assign/feedback/offline/importgradeslib.php`.
"""

from __future__ import annotations

import csv
import io
import re
from collections.abc import Mapping

from kubelab.learn.grading.assignment import Assignment, GradingError
from kubelab.learn.grading.reports import format_points
from kubelab.learn.grading.roster import Member, Roster, find_maximum_column, is_points_row
from kubelab.learn.grading.sheets import get_cell, normalize_heading

# Canvas writes `Week 3 (55)`, and Moodle's course gradebook writes `Assignment: Week 3 (Real)`.
ASSIGNMENT_HEADING = re.compile(r"(?is)(.*)\(\d+\)|assignment:(.*)\(real\)")
CANVAS_TOTAL = re.compile(r"(?:Current|Final|Override) (?:Score|Points|Grade) \(")
# Canvas marks a student who is excused, or to whom the assignment was not given.
EXEMPT = ("EX", "N/A")


class Gradebook:
    """The column that receives the marks. Raises GradingError if it cannot be determined."""

    def __init__(self, roster: Roster, assignment: Assignment, heading: str | None) -> None:
        self.sheet, self.lms = roster.sheet, roster.lms
        if not roster.members:
            raise GradingError(f"{self.sheet.path} lists no students; export the gradebook again")
        self.column = self._choose_column(heading, assignment.title)
        self.possible = sum(item.points for item in assignment.items)
        text = self._find_maximum(roster.members)
        match = re.fullmatch(r"(\d[\d\s.,']{0,15}?)(?:([.,])(\d{1,2}|\d{4,5}))?", text or "0")
        # Moodle can show three decimals, but it never separates thousands.
        if self.lms == "Moodle" and text:
            match = re.fullmatch(r"(\d{1,9})(?:([.,])(\d+))?", text)
        if match is None:
            raise GradingError(f"{self.sheet.path}: the maximum grade {text!r} is not a number")
        whole = re.sub(r"\D", "", match[1])
        self.maximum = float(f"{whole}.{match[3] or 0}")
        self.decimal_separator = match[2] or "."

    def describe(self) -> str:
        """Say where the marks go, and on which scale."""
        where = f"Marks go into the gradebook's column {self.sheet.header[self.column].strip()!r}"
        if self.maximum:
            return f"{where}, scaled to its maximum of {format_points(self.maximum)}."
        return f"{where}. It states no maximum, so they are out of {format_points(self.possible)}."

    def fill_in(self, points: Mapping[Member, float]) -> bytes:
        """Return the file with these students' marks. All other cells stay as they are."""
        rows = {line: list(row) for line, row in self.sheet.rows.items()}
        for member, earned in points.items():
            row = rows[member.line]
            row += [""] * (len(self.sheet.header) - len(row))
            if get_cell(row, self.column).upper() not in EXEMPT:
                mark = format_points(earned / self.possible * (self.maximum or self.possible))
                row[self.column] = mark.replace(".", self.decimal_separator)
        text = io.StringIO()
        # Canvas accepts only commas and semicolons.
        writer = csv.writer(text, delimiter=";" if self.sheet.delimiter == ";" else ",")
        writer.writerows([self.sheet.header, *rows.values()])
        return self.sheet.encode(text.getvalue())

    def _choose_column(self, heading: str | None, title: str) -> int:
        sheet = self.sheet
        if heading and heading in sheet.header:
            return sheet.header.index(heading)
        titles = {
            column: normalize_heading(match[1] or match[2] or "")
            for column, text in enumerate(sheet.header)
            if (match := ASSIGNMENT_HEADING.fullmatch(text.strip()))
            and not CANVAS_TOTAL.search(text)
        }
        if heading or not titles:
            if (column := sheet.find_column(heading or "grade")) is not None:
                return column
            if not heading and self.lms == "Moodle" and (maximum := find_maximum_column(sheet)):
                return maximum - 1
        wanted = normalize_heading(heading or title)
        matches = [column for column, text in titles.items() if text == wanted]
        if not matches and not heading:
            # The only assignment is the right one, whatever its title.
            matches = list(titles)
        if len(matches) == 1:
            return matches[0]
        choices = ", ".join(repr(sheet.header[n]) for n in titles or range(len(sheet.header)))
        raise GradingError(
            f"{sheet.path}: choose the column for the marks with --column, from {choices}"
        )

    def _find_maximum(self, members: list[Member]) -> str:
        sheet = self.sheet
        if self.lms == "Moodle":
            if sheet.find_column("scale") is not None:
                raise GradingError(
                    f"{sheet.path} uses a scale; set the assignment's grade type to Point in Moodle"
                )
            column = sheet.find_column("maximum grade")
            if column is None and sheet.find_column("grade") is None:
                column = find_maximum_column(sheet)
            return max(get_cell(sheet.rows[member.line], column) for member in members)
        return get_cell(next(filter(is_points_row, sheet.rows.values()), []), self.column)
