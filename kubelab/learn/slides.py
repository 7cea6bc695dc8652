"""Turn a lesson into slides: one self-contained HTML page that a browser can present or print.

The lesson runs while its deck is built (see `decks/`), so every picture and answer comes from the
simulator, and the finished page needs no kernel.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping
from html import escape
from pathlib import Path

from kubelab.learn.decks import execution, markup
from kubelab.learn.decks.outline import Outline, Slide
from kubelab.sim import optional, storage

DEFAULT_LABELS = {
    "predict": "Predict",
    "answer": "Answer",
    "keys": "Arrow keys: step · Shift: whole slides · N: notes · F: full screen",
}


def build_slides(notebook: Path, labels: Mapping[str, str] = DEFAULT_LABELS) -> list[Slide]:
    """Run a lesson and return its slides. Raise ValueError if the file is not a lesson."""
    cells = execution.read_cells(notebook)
    for module in ("mistune", "nbclient", "ipykernel"):
        optional.require(module, "making slides", ValueError)
    outline = Outline(notebook.parent, labels)
    for number, cell in enumerate(execution.run_cells(cells, notebook.parent), 1):
        outline.add_cell(cell)
        for output in cell.outputs:
            if "error" in output and "raises-exception" not in cell.tags:
                sys.stderr.write(f"warning: {notebook.name}, cell {number}: {output['error']}\n")
    outline.end_section()
    if not outline.slides:
        raise ValueError(f"{notebook} has no text to make slides from")
    return outline.slides


def build_deck(
    notebook: Path, *, labels: Mapping[str, str] = DEFAULT_LABELS, language: str = "en"
) -> str:
    """Run a lesson and return its slides as an HTML page."""
    labels = {**DEFAULT_LABELS, **labels}
    slides = build_slides(notebook, labels)
    values = {
        "language": escape(language),
        "title": escape(slides[0].title),
        "keys": escape(labels["keys"]),
        "slides": "\n".join(
            f'<section id="{number}"><h1>{escape(slide.title)}</h1>'
            f'<div class="body">{slide.body}</div>'
            f"<aside>{markup.render_markdown(slide.notes)}</aside>"
            f"<footer>{number} / {len(slides)}</footer></section>"
            for number, slide in enumerate(slides, 1)
        ),
    }
    template = Path(__file__).with_suffix(".html").read_text("utf-8")
    return re.sub(r"\{\{(\w+)\}\}", lambda name: values[name[1]], template)


def list_lessons(folder: Path) -> list[Path]:
    """Return the numbered notebooks in the course's folder."""
    return sorted(folder.glob("[0-9]*-*.ipynb"))


def write_decks(source: Path, target: Path) -> int:
    """Write the slides of one notebook, or of a directory's lessons, and return their number.

    Raises:
        OSError: A file cannot be read or written.
        ValueError: `source` is not a lesson and does not contain any.
    """
    lessons = list_lessons(source) if source.is_dir() else [source]
    if not lessons:
        raise ValueError(f"{source} contains no lessons; pass the course's directory")
    for lesson in lessons:
        page = build_deck(lesson)
        target.mkdir(parents=True, exist_ok=True)
        storage.save_file(target / f"{lesson.stem}.html", page)
    return len(lessons)
