"""Arrange a lesson's cells and their outputs as slides.

A section opens with its first paragraph. Paragraphs that define a term in bold, explanations,
figures, tables, lists and the cells' results get slides too, and the remaining prose becomes
speaker notes. An experiment is three slides, which take in the text before and after its cell. The
structure comes from Markdown and from cell tags, so a lesson can be in any language.
"""

from __future__ import annotations

import mimetypes
import re
from collections.abc import Mapping
from html import escape
from itertools import takewhile
from pathlib import Path
from urllib.parse import quote, unquote

from kubelab.learn.decks import markup
from kubelab.learn.decks.execution import is_exercise, to_data_url
from kubelab.learn.decks.records import (
    EXPERIMENT_CELL,
    LAST_PICTURE,
    Answer,
    Cell,
    Output,
    Question,
    Slide,
)
from kubelab.learn.packs.course import DRILL_NOTEBOOK, DRILL_TAG, WORKBENCH_TAG

IMAGE = re.compile(r"!\[([^\]]*)\]\((?!\w+:)([^)]+\.(?:svg|png|jpe?g|gif|webp))\)", re.I)
HEADING = re.compile(r"(#{1,4}) (.+)")
# A fenced code block, a heading, or else a paragraph.
BLOCK = re.compile(r"```.*?```|#{1,4} [^\n]*|\S.*?(?=\n\s*\n|\n#{1,4} |\n```|\Z)", re.S)
LIST_OR_TABLE = re.compile(r"[-*] |\d+\. |\|")
PARAGRAPH_OR_CODE = re.compile(rf"(?!#|!\[|{LIST_OR_TABLE.pattern})")
SENTENCE_END = re.compile(r"(?<=[.?!])\s+(?=[^\sa-z])|(?<=[。？！])")
BOLD = re.compile(r"\*\*(.+?)\*\*")
PARTS = "chart|code|diagram|figure|list|manifest|output|rule|table"
# A sentence that tells the reader how to operate the notebook. The views' buttons have these names
# in a lesson of any language, whereas the other phrases are recognized only in English.
INSTRUCTION = re.compile(
    r"\*\*(Back|Check|Delete|End|Hint|Play|Replay|Step|Step through|Submit|Undo|Zoom in|\?)\*\*"
    r"|\*\*(⋯|Step size|Keys and terms)\*\*"
    r"|\b(?:[Rr]un (?:the|a) cell|the (?:next|exercise) cell|Click|by clicking|[Dd]rag)\b"
    r"|\b(?:To follow along|the controls around)\b"
    r"|\b(?:(?:[Ii]n|of) the picture|The (?:picture|captions))\b"
    r"|\b[Pp]ress \*\*"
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
# The Python that stands for a command, and that command. The rest of the Python stays off slides.
COMMAND = re.compile(
    r"""%kubectl (?P<magic>.+)|\.(?P<method>kubectl|apply|faults\.\w+)\(f?"""
    r"""(?P<quote>"{3}|["'])(?P<argument>.+?)(?P=quote)"""
)
# Without this line, the output would seem to come from the commands.
PRINTED_NOTE = "# Some of the output comes from Python code that is not shown."
PROGRAMS = {"apply": "kubectl apply -f"}
# Code that defines a file, a class or a manifest, which later slides are likely to discuss.
DEFINITION = re.compile(r"^(?:%%writefile |class |cat .*<<)|\bapiVersion\b", re.M)
# The lines that drive the notebook, which are left out of such code.
NOTEBOOK_LINE = re.compile(
    r"^(?:import |from \S+ import |%load_ext |\w+ = experiment\("
    r"|(?:learn\.)?(?:challenge|check|predict|recall|report|show_manifest)\(|views\.)"
    r"(?:.*[^(,\n])?$\n?",
    re.M,
)
# The characters of prose that fit on a slide of their own, and above a figure or a listing.
MAX_PROSE_LENGTH = 620
MAX_CAPTION_LENGTH = 280
MAX_CAPTIONED_LINES = 14
# The characters of prose and code that fit beside a question.
MAX_SETUP_LENGTH = 600
# Where JupyterLab serves its folder by default.
JUPYTER_URL = "http://localhost:8888/lab/tree/"


class Outline:
    """Walks through a lesson's cells and collects its slides.

    A workbench becomes a link to `workbench_url`, or else to the notebook `file` in JupyterLab.
    Likewise, the drill is at `drill_url`, or else in its notebook.
    """

    def __init__(
        self,
        folder: Path,
        labels: Mapping[str, str],
        file: str = "",
        workbench_url: str = "",
        drill_url: str = "",
    ) -> None:
        self.folder, self.labels = folder, labels
        self.file, self.workbench_url, self.drill_url = file, workbench_url, drill_url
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
        self.exercises: list[str] = []
        self.tags: frozenset[str] = frozenset()
        # The blocks that set up the next experiment, and the experiment that awaits its conclusion.
        self.setup: list[str] = []
        self.unconcluded: Answer | None = None

    def add_cell(self, cell: Cell, next_source: str = "") -> None:
        if "no-slide" in cell.tags | cell.section_tags or "solution" in cell.tags:
            return
        if cell.is_code:
            if not is_exercise(cell):
                self._add_code(cell)
            return
        text = re.sub(r"(?s)<summary>.*?</summary>|</?details>|<!--.*?-->", "", cell.source)
        blocks = BLOCK.findall(LAST_PICTURE.sub("", text))
        # A slide cannot draw such a diagram, and its source would mean nothing to a class.
        blocks = [block for block in blocks if not block.startswith("```mermaid")]
        is_explanation = "explanation" in cell.tags
        if self.unconcluded and blocks and BOLD.match(blocks[0]):
            self._conclude(self.unconcluded, blocks.pop(0))
        elif cell.source.startswith("<details"):
            is_explanation = True
        self.unconcluded = None
        if EXPERIMENT_CELL.match(next_source) and not is_exercise(cell):
            self._take_setup(blocks)
        if is_explanation:
            # Like a section, an explanation opens with its first paragraph.
            self.is_heading_shown = False
        is_task = any(line.startswith("challenge(") for line in next_source.splitlines())
        while blocks:
            block = blocks.pop(0)
            heading = HEADING.fullmatch(block)
            if heading and len(heading[1]) > 2 and is_exercise(cell):
                self.exercises.append(f"- {heading[2]}")
            elif heading:
                self.end_section()
                self.heading, self.is_heading_shown = heading[2].replace("`", ""), False
                self.tags = cell.section_tags | ({"exercises"} if is_task else set())
            elif image := IMAGE.fullmatch(block.strip()):
                path = self.folder / unquote(image[2])
                url = to_data_url(path.read_bytes(), mimetypes.guess_type(path)[0] or "")
                self._add_slide(markup.render_image(url, image[1]))
            elif is_exercise(cell) or (is_task and self.slides):
                self.notes.append(block)
            elif "reveal-rows" in cell.tags and block.startswith("|"):
                has_conclusion = blocks and BOLD.fullmatch(blocks[0].strip())
                conclusion = blocks.pop(0) if has_conclusion else ""
                self._add_slide(markup.render_row_frames(block, conclusion))
            else:
                self._add_block(block)
        if DRILL_TAG in cell.tags:
            self._add_link(self.labels["drill"], self.drill_url, DRILL_NOTEBOOK)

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
        sentences = _split_sentences(paragraph)
        self.caption = _pop_introduction(sentences)
        terms = [at for at, sentence in enumerate(sentences) if BOLD.search(sentence)]
        is_short = self.caption and len(paragraph) <= MAX_CAPTION_LENGTH
        if (self.is_heading_shown or self.sentences) and not is_short:
            # Keep a definition with the sentences that lead up to it, and the two that follow.
            sentences = sentences[: terms[-1] + 3] if terms else []
        if sentences and len("".join(self.sentences + sentences)) > MAX_PROSE_LENGTH:
            self._add_prose_slide()
        self.sentences += sentences
        self.notes.append(paragraph)

    def _take_setup(self, blocks: list[str]) -> None:
        """Move the last paragraphs and listings of a cell to the slide of the next question."""
        while blocks and PARAGRAPH_OR_CODE.match(blocks[-1]):
            if len("".join([blocks[-1], *self.setup])) > MAX_SETUP_LENGTH:
                break
            self.setup.insert(0, blocks.pop())

    def _add_experiment(self, answer: Answer, commands: str) -> None:
        """Add the question, the story and the answer."""
        if answer["evidence"]:
            # The suggestion is about controls that a slide does not have.
            answer = {**answer, "evidence": f"{self.labels['in_notebook']} {answer['evidence']}"}
        self._add_prose_slide()
        shown = (b if b.startswith("```") else " ".join(_split_sentences(b)) for b in self.setup)
        self.notes += self.setup
        self._append(self.heading, markup.render_vote(answer["question"], shown, commands))
        self._append(self.heading, markup.render_frames(answer["story"]))
        self._append(self.heading, markup.render_conclusion(answer, answer["reason"]), answer)
        self.unconcluded = answer

    def _conclude(self, answer: Answer, paragraph: str) -> None:
        """Put the lesson's own conclusion in the place of the answer's reason."""
        sentences = _split_sentences(paragraph)
        self.caption = _pop_introduction(sentences)
        body = markup.render_conclusion(answer, " ".join(sentences))
        self.slides[-1] = self.slides[-1]._replace(body=body)
        self._append_notes([answer["reason"]])

    def _add_code(self, cell: Cell) -> None:
        experiment = EXPERIMENT_CELL.match(cell.source)
        answers = [output["experiment"] for output in cell.outputs if "experiment" in output]
        if experiment and answers:
            self._add_experiment(answers[0], experiment[2])
            self.slides[-1] = self.slides[-1]._replace(is_optional="optional" in cell.tags)
        elif WORKBENCH_TAG in cell.tags:
            self._link_workbench()
        else:
            for block in self.setup:
                self._add_block(block)
            self._add_results(cell)
        self.caption, self.setup = "", []

    def _link_workbench(self) -> None:
        """End the section's latest slide with the link, and give it time in the plan."""
        path = f"{quote(self.file)}#{quote(self.heading.replace(' ', '-'))}"
        self._add_link(self.labels["workbench"], self.workbench_url, path)
        last = self.slides[-1]
        self.slides[-1] = last._replace(tags=last.tags | {WORKBENCH_TAG})

    def _add_link(self, text: str, url: str, path: str) -> None:
        """End the section's latest slide with a link to `url`, or else to a path in JupyterLab."""
        note = "" if url else self.labels["workbench_in_jupyter"]
        self._add_prose_slide()
        if not (self.slides and self.is_heading_shown):
            self._add_slide("")
        last = self.slides[-1]
        body = last.body + markup.render_link(url or JUPYTER_URL + path, text, note)
        self.slides[-1] = last._replace(body=body)

    def _add_results(self, cell: Cell) -> None:
        code = _select_code(cell).strip("\n")
        text = "".join(output.get("text", "") for output in cell.outputs).strip("\n")
        has_story = any("frames" in output for output in cell.outputs)
        if "%load_ext kubelab" in cell.source:
            code = text = ""
        # A class needs to see what an experiment does, but not how it is set up. A story's first
        # chapter says what was done.
        is_needed = text or any("rows" in one for one in cell.outputs) or "show-code" in cell.tags
        is_code_shown = (
            is_needed or DEFINITION.search(code) or (self.question_end and not has_story)
        )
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
            story = Slide(self.heading, markup.render_frames(answer["story"]), "", self.heading)
            self.slides.insert(self.question_end or len(self.slides), story)
        self.caption, self.question_end = "", 0
        self._add_prose_slide()
        self._append(self._format_title("answer", question), body, answer)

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

    def _append(self, title: str, body: str, answer: Answer | None = None) -> None:
        if answer:
            pairs = zip(answer["question"]["options"], answer["feedback"], strict=True)
            feedback = (f"- *{option.removesuffix('.')}*: {text}" for option, text in pairs if text)
            self.notes += [answer["evidence"], "\n".join(feedback)]
        notes = "\n\n".join(self.notes)
        self.slides.append(Slide(title, body, notes, self.heading, self.tags, answer))
        self.notes, self.is_heading_shown = [], True

    def _append_notes(self, notes: list[str]) -> None:
        if self.slides:
            last = self.slides[-1]
            self.slides[-1] = last._replace(notes="\n\n".join([last.notes, *notes]))


def _split_sentences(paragraph: str) -> list[str]:
    """Return a paragraph's sentences as a slide has them, up to the first about the notebook."""
    text = " ".join(paragraph.split())
    for pattern, replacement in REWORDINGS:
        text = pattern.sub(replacement, text)
    sentences = filter(None, SENTENCE_END.split(text))
    return list(takewhile(lambda sentence: not INSTRUCTION.search(sentence), sentences))


def _pop_introduction(sentences: list[str]) -> str:
    """Remove and return a last sentence that introduces a list or a listing."""
    return sentences.pop() if sentences and sentences[-1].endswith((":", "：")) else ""


def _select_code(cell: Cell) -> str:
    """Return what a slide shows of a cell: a file, a definition, or else only its commands."""
    if cell.source.startswith(("%%terminal", "%%experiment")):
        return cell.source.partition("\n")[2]
    if cell.source.startswith("%%") or "show-code" in cell.tags:
        return cell.source
    if DEFINITION.search(cell.source):
        return NOTEBOOK_LINE.sub("", cell.source)
    commands = "\n".join(map(_format_command, COMMAND.finditer(cell.source)))
    return f"{commands}\n{PRINTED_NOTE}" if commands and "print(" in cell.source else commands


def _format_command(call: re.Match[str]) -> str:
    method = (call["method"] or "kubectl").removeprefix("faults.")
    return f"{PROGRAMS.get(method, method)} {call['magic'] or call['argument']}"


def _has_room_for_caption(body: str) -> bool:
    lines = body.count("<tr>") * 2 or markup.count_lines(body) - 1 + body.count("<li>") * 2
    return lines <= MAX_CAPTIONED_LINES
