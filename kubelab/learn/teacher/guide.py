"""Generate the answer key and the teaching notes for the lessons in `more/`.

    python -m kubelab.learn guide notebooks docs/teaching

No cluster is needed, because a question's expected option is the only one without a `because`. The
tests make sure that it is the one that comes true.
"""

from __future__ import annotations

from pathlib import Path

from kubelab.learn.exercises import lookup
from kubelab.learn.packs import course
from kubelab.learn.tables.loading import load_table

PAGE = "answers.md"
NOTES_PAGE = "notes.md"


def render_answers(page: str) -> str:
    """Regenerate the tables of the answer key, keeping the introduction above them."""
    lines = [page.partition("\n## ")[0].rstrip()]
    for unit in lookup.load_units():
        file = course.NOTEBOOK_FILES[unit.number]
        lines += ["", f"## {unit.number} {unit.title}", ""]
        lines.append(f"[{file}](../../notebooks/{file}) takes {unit.minutes} minutes.")
        lines += [""] if unit.moments else []
        for question in unit.moments:
            expected = next(option for option in question.options if not option.feedback)
            lines.append(f"- **{question.id}**: {question.format_option(expected.key)}")
    return "\n".join(lines) + "\n"


def render_notes(page: str) -> str:
    """Regenerate the notes that the plans print, keeping the introduction above them."""
    lines = [page.partition("\n## ")[0].rstrip()]
    for number, notes in load_table("teaching_notes").items():
        file = course.NOTEBOOK_FILES[number]
        lines += ["", f"## {number} [{file}](../../notebooks/{file})", ""]
        lines += [f"- **{label}:** {text}" for label, text in notes.items()]
    return "\n".join(lines) + "\n"


def write_pages(guide: Path) -> int:
    """Write the answer key and the teaching notes, and return the number of questions."""
    for name, render in ((PAGE, render_answers), (NOTES_PAGE, render_notes)):
        page = guide / name
        page.write_text(render(page.read_text("utf-8")), "utf-8")
    return sum(len(unit.moments) for unit in lookup.load_units())
