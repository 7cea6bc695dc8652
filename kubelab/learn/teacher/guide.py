"""Generate the answer key for the lessons in `more/`.

    python -m kubelab.learn guide notebooks docs/teaching

No cluster is needed, because a question's expected option is the only one without a `because`. The
tests make sure that it is the one that comes true.
"""

from __future__ import annotations

from pathlib import Path

from kubelab.learn.exercises import lookup
from kubelab.learn.packs import course

PAGE = "answers.md"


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


def write_pages(guide: Path) -> int:
    """Write the answer key, and return the number of questions."""
    page = guide / PAGE
    page.write_text(render_answers(page.read_text("utf-8")), "utf-8")
    return sum(len(unit.moments) for unit in lookup.load_units())
