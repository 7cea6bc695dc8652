"""The file names in the zip files that Canvas and Moodle export and import.

Upstream: Canvas's `lib/content_zipper.rb` and `infer_comment_context_from_filename`, and Moodle's
`mod/assign/classes/downloader.php` and `mod/assign/feedback/file/importziplib.php`.
"""

from __future__ import annotations

import re
from typing import NamedTuple

# `lovelaceada_LATE_1001_70001_work.ipynb` or `lovelaceada_1001_link.html`. With anonymous grading,
# `anon_a1B2c` replaces both the name and the user's ID.
CANVAS = re.compile(
    r"(?:(?P<late_anonymous>LATE_)?(?P<anonymous>anon_[A-Za-z0-9]{5})"
    r"|(?P<name>.+?)_(?P<late>LATE_|late_)?(?P<id>[1-9]\d*))"
    r"_(?:[1-9]\d*_(?P<file>.+)|(?P<page>(?:text|link)\.html))"
)
# `Ada Lovelace_501_assignsubmission_file` is a folder, or the start of a file name.
MOODLE = re.compile(
    r"(?P<prefix>(?P<name>.+?)(?:_(?P<id>\d+))?_assignsubmission_[a-z0-9]+)(?:_(?P<file>.*))?"
)


class ExportedName(NamedTuple):
    """The parts of a name in an export. `feedback` is the path under which feedback is uploaded."""

    student: str
    id: str
    file: str
    feedback: str
    is_late: bool = False


def parse_name(name: str, is_folder: bool) -> ExportedName | None:
    """Parse a name at the top of an export. Return None if neither system would produce it."""
    if match := MOODLE.fullmatch(name):
        # All versions of Moodle accept the final underscore, and those before 4.1 require it.
        feedback = f"{match['prefix']}_/feedback.txt"
        return ExportedName(match["name"], match["id"] or "", match["file"] or "", feedback)
    if not is_folder and (match := CANVAS.fullmatch(name)):
        # Canvas accepts feedback only in reply to an uploaded file.
        student, file = match["name"] or match["anonymous"], match["file"] or match["page"]
        identifier = match["id"] or match["anonymous"]
        is_late = bool(match["late"] or match["late_anonymous"])
        return ExportedName(student, identifier, file, name if match["file"] else "", is_late)
    return None


def clean_group_name(name: str) -> str:
    """Return a group's name without the characters that Moodle removes from its folder."""
    return " ".join(re.sub(r"""[&<>"`|':\\/]""", "", name).replace("_", " ").split())
