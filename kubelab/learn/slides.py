"""Turn a lesson into slides: one self-contained HTML page that a browser can present or print.

A deck has the lesson's figures, manifests, stored views, questions and takeaways, in order. The
prose that leads up to each of them becomes its speaker notes. Nothing is written by hand, so the
slides cannot disagree with the lesson.
"""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Iterator
from html import escape
from pathlib import Path
from typing import NamedTuple, TypedDict

from kubelab import storage
from kubelab.api import manifests
from kubelab.learn import catalog

HERE = Path(__file__).parent
IMAGE = re.compile(r"!\[([^\]]*)\]\(([^)]+\.svg)\)")
HEADING = re.compile(r"#{1,3} (.+)")
QUESTION = re.compile(r'predict\("([^"]+)"\)')
VIEW_IMAGE = re.compile(r'<img alt="[^"]*" src="data:[^"]*"')
# A fenced code block, or else a paragraph.
BLOCK = re.compile(r"```.*?```|\S.*?(?=\n\s*\n|\Z)", re.S)
LOCAL_LINK = re.compile(r"\[([^\]]+)\]\((?!https?:)[^)]+\)")
EXERCISES = "Exercises"
CLOSING_SECTIONS = ("Key takeaways", "On a real cluster", "Further reading")
# Longer manifests would be too small to read from the back of a room.
MAX_CODE_LINES = 44


class Output(TypedDict, total=False):
    """The part of a stored output that slides use."""

    data: dict[str, list[str]]


class Cell(TypedDict, total=False):
    """The part of a notebook cell that slides use."""

    cell_type: str
    source: list[str]
    outputs: list[Output]


class Slide(NamedTuple):
    """A slide's title as text, its body as HTML, and its speaker notes as Markdown."""

    title: str
    body: str
    notes: str = ""


def _render_markdown(text: str) -> str:
    import mistune

    return str(mistune.create_markdown(plugins=["table"])(LOCAL_LINK.sub(r"\1", text)))


class _DeckBuilder:
    """Walks through a lesson's cells and collects its slides."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.heading = folder, ""
        self.slides: list[Slide] = []
        self.notes: list[str] = []
        # The answer to the last question. Its slide waits until the lesson has checked it.
        self.answer: Slide | None = None

    def add_cell(self, cell: Cell) -> None:
        source = "".join(cell["source"])
        if cell["cell_type"] == "markdown":
            text = re.sub(r"<details><summary>.*?</summary>|</details>", "", source)
            for block in BLOCK.findall(text):
                self._add_block(block)
        elif self.heading != EXERCISES:
            self._add_code(source, cell.get("outputs", []))

    def _add_block(self, block: str) -> None:
        if heading := HEADING.match(block):
            if not (self.heading == EXERCISES and block.startswith("###")):
                self._end_section()
                self.heading = heading[1].replace("`", "")
        elif self.heading == EXERCISES:
            return
        elif not self.slides:
            self._add_slide(f'<div class="lead">{_render_markdown(block)}</div>')
        elif image := IMAGE.fullmatch(block.strip()):
            self._add_slide(_embed_svg((self.folder / image[2]).read_text("utf-8"), image[1]))
        elif block.startswith("|") and self.heading not in CLOSING_SECTIONS:
            self._add_slide(_render_markdown(block))
        elif self.heading in CLOSING_SECTIONS and block.startswith(("- ", "```")):
            self._add_slide(_render_markdown(block))
        else:
            self.notes.append(block)

    def _add_code(self, source: str, outputs: list[Output]) -> None:
        if question := QUESTION.search(source):
            self._add_question(question[1])
        elif self.answer is not None and "check(" in source:
            self.slides.append(self.answer)
            self.answer = None
        for data in (output.get("data", {}) for output in outputs):
            manifest = "".join(data.get("text/markdown", ()))
            if "show_manifest(" in source and 0 < manifest.count("\n") <= MAX_CODE_LINES:
                self._add_slide(_render_markdown(manifest))
            elif image := VIEW_IMAGE.search("".join(data.get("text/html", ()))):
                # A view that the learner is about to step through shows nothing of interest yet.
                if not any("**Step**" in note for note in self.notes[-1:]):
                    self._add_slide(f"{image[0]}>")

    def _add_question(self, question_id: str) -> None:
        question = catalog.find_by_id(question_id)
        assert isinstance(question, catalog.PredictionQuestion)

        def format_options(correct: str) -> str:
            rows = "".join(
                f'<li class="correct">{escape(option.text)} ✓</li>'
                if option.key == correct
                else f"<li>{escape(option.text)}</li>"
                for option in question.options
            )
            return f'<p>{escape(question.asks)}</p><ol type="a">{rows}</ol>'

        self._add_slide(format_options(""), f"Predict ({question_id})")
        # Every wrong option has feedback, and the course's tests check that against the cluster.
        correct = [option.key for option in question.options if not option.feedback]
        if len(correct) == 1:
            notes = (f"- *{one.text}*: {one.feedback}" for one in question.options if one.feedback)
            body = f"{format_options(correct[0])}<p>{escape(question.reason)}</p>"
            self.answer = Slide(f"Answer ({question_id})", body, "\n".join(notes))

    def _add_slide(self, body: str, title: str = "") -> None:
        self.slides.append(Slide(title or self.heading, body, "\n\n".join(self.notes)))
        self.notes = []

    def _end_section(self) -> None:
        """Attach the rest of a section's prose to its last slide."""
        if self.slides and self.notes:
            last = self.slides[-1]
            self.slides[-1] = last._replace(notes="\n\n".join([last.notes, *self.notes]))
        self.notes = []


def _embed_svg(svg: str, alt: str) -> str:
    data = base64.b64encode(svg.encode()).decode()
    return f'<img src="data:image/svg+xml;base64,{data}" alt="{escape(alt)}">'


def build_slides(notebook: Path) -> list[Slide]:
    """Return the slides of a lesson. Raise ValueError if the file is not a lesson."""
    builder = _DeckBuilder(notebook.parent)
    try:
        cells = json.loads(manifests.decode_text(notebook.read_bytes()))["cells"]
    except (ValueError, LookupError, TypeError):
        raise ValueError(f"{notebook} is not a Jupyter notebook") from None
    for cell in cells:
        builder.add_cell(cell)
    if not builder.slides:
        raise ValueError(f"{notebook} has no text to make slides from")
    return builder.slides


def render_deck(notebook: Path) -> str:
    """Return the slides of a lesson as an HTML page."""
    slides = build_slides(notebook)
    sections = "\n".join(
        f'<section aria-label="Slide {number} of {len(slides)}"><h1>{escape(slide.title)}</h1>'
        f'<div class="body">{slide.body}</div><aside>{_render_markdown(slide.notes)}</aside>'
        f"<footer>{number} / {len(slides)}</footer></section>"
        for number, slide in enumerate(slides, 1)
    )
    template = (HERE / "slides.html").read_text("utf-8")
    return template.replace("{title}", escape(slides[0].title)).replace("{slides}", sections)


def render_core_decks(notebooks: Path) -> Iterator[tuple[str, str]]:
    """Yield the file name and the HTML of each core lesson's slides."""
    for number in catalog.CORE_PATH:
        for notebook in notebooks.glob(f"{number}-*.ipynb"):
            yield f"{notebook.stem}.html", render_deck(notebook)


def write_decks(source: Path, target: Path) -> int:
    """Write the slides of one notebook, or of a directory's core lessons, and return their number.

    Raises:
        OSError: A file cannot be read or written.
        ValueError: `source` is not a lesson and does not contain any.
    """
    if source.is_dir():
        decks = dict(render_core_decks(source))
    else:
        decks = {f"{source.stem}.html": render_deck(source)}
    if not decks:
        raise ValueError(f"{source} contains no core lessons; pass the course's directory")
    target.mkdir(parents=True, exist_ok=True)
    for name, page in decks.items():
        storage.write_file(target / name, page)
    return len(decks)
