"""Arrange a lesson's cells and their outputs as slides.

A section opens with its first paragraph. Paragraphs that define a term in bold, figures, tables,
lists and the cells' results get slides too, and the remaining prose becomes speaker notes. The
structure comes from Markdown and from cell tags, so a lesson can be in any language.
"""

from __future__ import annotations

import mimetypes
import re
from collections.abc import Mapping
from html import escape
from itertools import takewhile
from pathlib import Path
from typing import NamedTuple
from urllib.parse import unquote

from kubelab.learn.decks import markup
from kubelab.learn.decks.execution import is_exercise, to_data_url
from kubelab.learn.decks.records import Answer, Cell, Output, Question

IMAGE = re.compile(r"!\[([^\]]*)\]\((?!\w+:)([^)]+\.(?:svg|png|jpe?g|gif|webp))\)", re.I)
HEADING = re.compile(r"(#{1,4}) (.+)")
# A fenced code block, a heading, or else a paragraph.
BLOCK = re.compile(r"```.*?```|#{1,4} [^\n]*|\S.*?(?=\n\s*\n|\n#{1,4} |\n```|\Z)", re.S)
LIST_OR_TABLE = re.compile(r"[-*] |\d+\. |\|")
SENTENCE_END = re.compile(r"(?<=[.?!])\s+(?=[^\sa-z])|(?<=[。？！])")
BOLD = re.compile(r"\*\*(.+?)\*\*")
PARTS = "chart|code|diagram|figure|list|manifest|output|rule|table"
# A sentence that tells the reader how to operate the notebook. The views' buttons have these names
# in a lesson of any language, whereas the other phrases are recognized only in English.
INSTRUCTION = re.compile(
    r"\*\*(Back|Check|Delete|End|Hint|Play|Replay|Step|Submit|Undo|Zoom in|\?)\*\*"
    r"|\*\*(⋯|Step size|Keys and terms)\*\*"
    r"|\b(?:[Rr]un (?:the|a) cell|the (?:next|exercise) cell|Click|by clicking|[Dd]rag the)\b"
    r"|\b(?:To follow along|the controls around)\b"
)
# References to places in the notebook, and the words that replace them on a slide.
REWORDINGS = (
    (re.compile(r"\b(?:The next|The following|This) cell\b"), "This example"),
    (re.compile(r"\bthis cell\b"), "this example"),
    (re.compile(r",?(?: and [^,]+)? before you run the cell(?: below(?: it)?)?"), ""),
    (re.compile(rf"\bthe ({PARTS}) above(?=[.,:]| to )"), r"the previous \1"),
    (re.compile(rf"\b([Tt]he (?:{PARTS})) below(?=[.,:]| is )"), r"\1"),
    (re.compile(r"(`|\bphases) below(?= (?!the |an? |its? )[a-z])"), r"\1"),
)
# The lines that drive the notebook, as opposed to the cluster.
NOTEBOOK_LINE = re.compile(
    r"^(?:import |from \S+ import |%load_ext |\w+ = experiment\((?!.*Cluster)"
    r"|(?:learn\.)?(?:challenge|check|predict|recall|report|show_manifest)\(|views\.)"
    r"(?:.*[^(,\n])?$\n?",
    re.M,
)
# Code that defines a file, a class or a manifest, which later slides are likely to discuss.
DEFINITION = re.compile(r"^(?:%%writefile |class |cat .*<<)|\bapiVersion\b", re.M)
EXPERIMENT = re.compile(
    r'^\w+ = experiment\("(?P<name>[^"]+)"(?:, start="(?P<start>[^"]+)"\))?', re.M
)
# The characters of prose that fit on a slide of their own, and above a figure or a listing.
MAX_PROSE_LENGTH = 620
MAX_CAPTION_LENGTH = 280
MAX_CAPTIONED_LINES = 14


class Slide(NamedTuple):
    """A slide's title as text, its body as HTML, and its speaker notes as Markdown."""

    title: str
    body: str
    notes: str = ""


class Outline:
    """Walks through a lesson's cells and collects its slides."""

    def __init__(self, folder: Path, labels: Mapping[str, str]) -> None:
        self.folder, self.labels = folder, labels
        self.slides: list[Slide] = []
        self.heading = ""
        self.is_heading_shown = True
        # The sentences for the next slide of prose, and one that introduces whatever follows it.
        self.sentences: list[str] = []
        self.caption = ""
        self.notes: list[str] = []
        # The number of slides up to the question that is waiting for its answer, if there is one.
        self.question_end = 0
        # Whether a cell has drawn a chart since the last question.
        self.has_chart = False
        self.last_experiment = ""
        self.exercises: list[str] = []

    def add_cell(self, cell: Cell) -> None:
        if "no-slide" in cell.tags | cell.section_tags or "solution" in cell.tags:
            return
        if cell.is_code:
            if not is_exercise(cell):
                self._add_code(cell)
            return
        is_folded = "explanation" in cell.tags or cell.source.startswith("<details")
        text = re.sub(r"(?s)<summary>.*?</summary>|</?details>|<!--.*?-->", "", cell.source)
        for block in BLOCK.findall(text):
            heading = HEADING.fullmatch(block)
            if heading and len(heading[1]) > 2 and is_exercise(cell):
                self.exercises.append(f"- {heading[2]}")
            elif heading:
                self.end_section()
                self.heading, self.is_heading_shown = heading[2].replace("`", ""), False
            elif image := IMAGE.fullmatch(block.strip()):
                path = self.folder / unquote(image[2])
                url = to_data_url(path.read_bytes(), mimetypes.guess_type(path)[0] or "")
                self._add_slide(markup.render_image(url, image[1]))
            elif is_folded and self.slides:
                self._append_notes([block])
            elif is_exercise(cell):
                self.notes.append(block)
            else:
                self._add_block(block)

    def end_section(self) -> None:
        """Finish a section's slides, and attach the rest of its prose to the last one."""
        self._add_prose_slide()
        if self.exercises or not self.is_heading_shown:
            self._add_slide(markup.render_markdown("\n".join(self.exercises or self.notes[:1])))
        self._append_notes(self.notes)
        self.notes, self.exercises, self.caption = [], [], ""

    def _add_block(self, block: str) -> None:
        if block.startswith("```"):
            listing = block.partition("\n")[2].removesuffix("```")
            for page in markup.render_listing(listing, "code"):
                self._add_slide(page)
        elif LIST_OR_TABLE.match(block):
            self._add_slide(markup.render_markdown(block))
        elif not self.slides:
            self._add_slide("" if INSTRUCTION.search(block) else markup.render_markdown(block))
        else:
            self._add_paragraph(block)

    def _add_paragraph(self, paragraph: str) -> None:
        text = " ".join(paragraph.split())
        for pattern, replacement in REWORDINGS:
            text = pattern.sub(replacement, text)
        sentences = [one for one in SENTENCE_END.split(text) if one]
        sentences = list(takewhile(lambda sentence: not INSTRUCTION.search(sentence), sentences))
        is_introduction = bool(sentences) and sentences[-1].endswith((":", "："))
        self.caption = sentences.pop() if is_introduction else ""
        terms = [at for at, sentence in enumerate(sentences) if BOLD.search(sentence)]
        is_short = is_introduction and len(paragraph) <= MAX_CAPTION_LENGTH
        if (self.is_heading_shown or self.sentences) and not is_short:
            # Keep a definition with the sentences that lead up to it, and the two that follow.
            sentences = sentences[: terms[-1] + 3] if terms else []
        if sentences and len("".join(self.sentences + sentences)) > MAX_PROSE_LENGTH:
            self._add_prose_slide()
        self.sentences += sentences
        self.notes.append(paragraph)

    def _add_code(self, cell: Cell) -> None:
        code = _remove_notebook_lines(cell.source).strip("\n")
        if experiment := EXPERIMENT.search(cell.source):
            # Without this line, the code would seem to continue from the previous slide. A question
            # describes its own starting point.
            if experiment["start"] not in (None, self.last_experiment) and not self.question_end:
                code = f"{experiment[0]}\n{code}"
            self.last_experiment = experiment["name"]
        text = "".join(output.get("text", "") for output in cell.outputs).strip("\n")
        has_picture = any("image" in output or "frames" in output for output in cell.outputs)
        # A class needs to see what an experiment does, but not how it is set up or plotted.
        is_code_shown = text or DEFINITION.search(code) or (self.question_end and not has_picture)
        pages = markup.render_listing(code, "code") if is_code_shown else []
        results = markup.render_listing(text, "output")
        if (
            pages
            and results
            and markup.count_lines(pages[-1] + results[0]) + 3 <= markup.MAX_COLUMN_LINES
        ):
            pages[-1] += results.pop(0)
        for page in pages + results:
            self._add_slide(page)
        for output in cell.outputs:
            self._add_output(output)
        self.caption = ""

    def _add_output(self, output: Output) -> None:
        if "frames" in output:
            self.caption = ""
            self._add_prose_slide()
            self._add_slide(markup.render_frames(output["frames"]))
        elif "question" in output:
            title = self._format_title("predict", output["question"])
            self._add_slide(markup.render_question(output["question"]), title)
            self.question_end, self.has_chart = len(self.slides), False
        elif "answer" in output:
            self._add_answer(output["answer"])
        elif "image" in output:
            self.has_chart = True
            self._add_slide(markup.render_image(output["image"], self.caption or self.heading))
        elif "rows" in output:
            for page in markup.render_table(output["rows"]):
                self._add_slide(page)
        elif "markdown" in output:
            for block in BLOCK.findall(output["markdown"]):
                self._add_block(block)
        elif "error" in output:
            self._add_slide(f'<pre class="error">{escape(output["error"])}</pre>')

    def _add_answer(self, answer: Answer) -> None:
        question = answer["question"]
        body = markup.render_question(question, answer["correct"])
        body += f'<p class="reason">{escape(answer["reason"] or answer["evidence"])}</p>'
        if answer["story"] and not self.has_chart:
            # The story comes before the experiment's printed results, which give away its ending.
            story = Slide(self.heading, markup.render_frames(answer["story"]))
            self.slides.insert(self.question_end or len(self.slides), story)
        self.caption, self.question_end = "", 0
        self._add_slide(body, self._format_title("answer", question))
        pairs = zip(question["options"], answer["feedback"], strict=True)
        feedback = (f"- *{option}*: {text}" for option, text in pairs if text)
        self._append_notes([answer["evidence"], "\n".join(feedback)])

    def _format_title(self, label: str, question: Question) -> str:
        return f"{self.labels[label]} ({question['id'].rpartition('/')[2]})"

    def _add_prose_slide(self) -> None:
        if self.sentences:
            body = markup.render_markdown("\n\n".join(self.sentences))
            self.sentences = []
            self._append(self.heading, f'<div class="prose">{body}</div>')

    def _add_slide(self, body: str, title: str = "") -> None:
        prose = " ".join([*self.sentences, self.caption]).strip()
        if not title and len(prose) <= MAX_CAPTION_LENGTH and _has_room_for_caption(body):
            self.sentences, self.caption = [], prose
        self._add_prose_slide()
        if title and not self.is_heading_shown:
            self._append(self.heading, "")
        if self.caption:
            body = f'<div class="caption">{markup.render_markdown(self.caption)}</div>{body}'
        self.caption = ""
        self._append(title or self.heading, body)

    def _append(self, title: str, body: str) -> None:
        self.slides.append(Slide(title, body, "\n\n".join(self.notes)))
        self.notes, self.is_heading_shown = [], True

    def _append_notes(self, notes: list[str]) -> None:
        if self.slides:
            last = self.slides[-1]
            self.slides[-1] = last._replace(notes="\n\n".join([last.notes, *notes]))


def _remove_notebook_lines(source: str) -> str:
    # An import in one of these cells belongs to a file that the cell writes.
    if source.startswith("%%terminal"):
        return source.partition("\n")[2]
    return source if source.startswith("%%writefile") else NOTEBOOK_LINE.sub("", source)


def _has_room_for_caption(body: str) -> bool:
    lines = body.count("<tr>") * 2 or markup.count_lines(body) - 1 + body.count("<li>") * 2
    return lines <= MAX_CAPTIONED_LINES
