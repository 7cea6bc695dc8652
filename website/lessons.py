"""Build a plain page for each main lesson and the lecture from its notebook, and an index.

An experiment becomes a recording. It goes live in place, as do the task and the report. Other code
is shown with its stored output, and cells with the tag `no-page` are left out.

See also: `docs/reference/website.md`.
"""

from __future__ import annotations

import json
import posixpath
import re
import shutil
from base64 import b64decode
from collections.abc import Mapping
from html import escape, unescape
from pathlib import Path
from typing import NamedTuple

from markdown_it import MarkdownIt

from kubelab.learn.decks.records import LAST_PICTURE
from kubelab.learn.packs import packs
from kubelab.learn.packs.course import (
    DRILL,
    DRILL_NOTEBOOK,
    LECTURE,
    MAIN_LESSONS,
    NOTEBOOK_FILES,
    NOTEBOOKS,
    PARTS,
    START_PAGE,
    WORKBENCH_TAG,
)
from website import frame
from website.recordings import Recording, render_file, render_listing, render_player

MARKDOWN = MarkdownIt("commonmark").enable("table")
EXPERIMENT = re.compile(r"%%experiment +(\S+)")
TASK = re.compile(r'(?m)^challenge\("(.+?)"(?:, tab="(.+?)")?')
REPORT = re.compile(r'report\("(.+?)"')
SETUP = re.compile(r"^%load_ext ", re.MULTILINE)
HEADING = re.compile(r"<h([23])>(.*?)</h\1>")
SENTENCE = re.compile(r"[A-Z](?:`[^`\n]*`|.)*?(?:[.?](?:\*\*)?(?= )|$)", re.MULTILINE)
# A recording offers only to answer and to step.
LIVE_ACTION = re.compile(r"(?i)\b(?:click |drag |press \*\*(?!Step)|(?:type|enter) `)")
LOCAL_LINK = re.compile(r'(<a href|<img src)="(?![a-z]+:)([^"#]+)(#[^"]*)?"')
LESSONS = (*MAIN_LESSONS, LECTURE)
DRILL_PAGE = f"play/#practice={DRILL}"
# The page that stands for a file of the course, from the front page.
PAGES = {
    START_PAGE: "lessons/",
    DRILL_NOTEBOOK: DRILL_PAGE,
    "glossary.md": "manual/glossary.html",
    **{NOTEBOOK_FILES[name]: f"lessons/{name}/" for name in LESSONS},
}
ABOUT = "Short lessons on Kubernetes, with experiments that you step through."
ABOUT_LECTURE = "Follow one app through every component in 45 minutes, and then try to break it."
WORKBENCH = (
    '<div class="task" id="workbench"><div class="view">'
    '<button class="button primary">Open the workbench</button></div></div>'
)
WORK_NOTE = 'This browser keeps <a href="#your-work">your work</a>.'


class Cell(NamedTuple):
    """A notebook's cell, with the text and the PNG images that it has stored."""

    is_code: bool
    source: str
    printed: str
    images: list[bytes]
    tags: list[str]


def read_cells(file: str) -> list[Cell]:
    """Return the cells of one of the course's notebooks that belong on a page."""
    cells = []
    for cell in json.loads((NOTEBOOKS / file).read_text("utf-8"))["cells"]:
        tags = cell["metadata"].get("tags", [])
        if "no-page" in tags:
            continue
        outputs = cell.get("outputs", ())
        printed = "".join("".join(one.get("text", "")) for one in outputs)
        encoded = ("".join(one.get("data", {}).get("image/png", "")) for one in outputs)
        images = [b64decode(one) for one in encoded if one]
        cells.append(
            Cell(cell["cell_type"] == "code", "".join(cell["source"]), printed, images, tags)
        )
    return cells


def list_experiments(lesson: str) -> list[str]:
    """Return the IDs of a core lesson's experiments, in order."""
    matches = (EXPERIMENT.match(cell.source) for cell in read_cells(NOTEBOOK_FILES[lesson]))
    return [match[1] for match in matches if match]


def build(site: Path, recordings: Mapping[str, Recording]) -> None:
    """Write the lessons' pages and their index."""
    start = "\n".join(cell.source for cell in read_cells(START_PAGE))
    summaries = dict(re.findall(r"^\d+\. \[.+?\]\((.+?)\): (.+?\.)", start, re.MULTILINE))
    summaries.update(re.findall(r'\]\((\S+) "(.+?)"\)', start))
    summaries[NOTEBOOK_FILES[LECTURE]] = ABOUT_LECTURE
    cards = dict.fromkeys([*PARTS, LECTURE], "")
    for lesson in LESSONS:
        page = LessonPage(site / "lessons" / lesson, NOTEBOOK_FILES[lesson], recordings)
        summary = summaries[page.file][0].upper() + summaries[page.file][1:]
        section, number, position = _locate_lesson(lesson)
        page.write(position, summary)
        experiments = " ".join(list_experiments(lesson))
        tasks = " ".join(page.tasks)
        cards[section] += (
            f'<a href="{lesson}/"><b>{number}{escape(page.title)}</b> {escape(summary)}'
            f'<small data-experiments="{experiments}" data-tasks="{tasks}"></small></a>'
        )
    body = frame.fill_template("lessons.html", {"about": ABOUT, "start": START_PAGE, **cards})
    index = frame.page("The course", body, root="../", here="lessons/", description=ABOUT)
    frame.write(site / "lessons/index.html", index)


def _locate_lesson(lesson: str) -> tuple[str, str, str]:
    """Return a lesson's section of the index, the number on its card, and its position in words."""
    for part_name, (part, lessons) in zip(("one", "two", "three"), PARTS.items(), strict=True):
        if lesson in lessons:
            number = lessons.index(lesson) + 1
            return part, f"{number}. ", f"Part {part_name} · Lesson {number} of {len(lessons)}"
    if lesson == LECTURE:
        return LECTURE, "", "One lecture"
    return "core", "", "Part one · Between lessons 2 and 3"


def mention_live_button(text: str) -> str:
    """Say how to get a live cluster, before the first sentence of some Markdown that needs one."""
    for sentence in SENTENCE.finditer(text):
        if LIVE_ACTION.search(sentence[0]):
            start = sentence.start()
            return f"{text[:start]}The next step needs **Try it live**. {text[start:]}"
    return text


def _locate_notebook(file: str) -> str:
    return f"{{{{root}}}}course/lab/index.html?path={file}"


class LessonPage:
    """Writes one lesson's page and its images into a folder."""

    def __init__(self, folder: Path, file: str, recordings: Mapping[str, Recording]) -> None:
        self.folder, self.file, self.recordings = folder, file, recordings
        first, *rest = read_cells(file)
        heading, _, introduction = first.source.partition("\n")
        self.title = heading.removeprefix("# ")
        self.cells = [first._replace(source=introduction), *rest]
        # The anchor of the latest heading, which is the same as in Jupyter.
        self.anchor = ""
        self.tasks = [task[1] for cell in self.cells if (task := TASK.search(cell.source))]
        # Each file is shown once, after the first cell that names it.
        self.shown_files: set[str] = set()

    def write(self, position: str, summary: str) -> None:
        self.folder.mkdir(parents=True, exist_ok=True)
        values = {
            "position": position,
            "title": escape(self.title),
            "notebook": _locate_notebook(self.file),
            "cells": "\n".join(self._render_cell(cell, at) for at, cell in enumerate(self.cells)),
        }
        values["work"] = WORK_NOTE if self.tasks else ""
        body = frame.fill_template("lesson.html", values)
        page = frame.page(
            self.title, body, root="../../", layout="lesson", here="lessons/", description=summary
        )
        frame.write(self.folder / "index.html", page)

    def _render_cell(self, cell: Cell, index: int) -> str:
        if not cell.is_code:
            text = LAST_PICTURE.sub("", cell.source)
            # The text just before the task is about the task, which has its own button.
            is_about_experiment = any(
                EXPERIMENT.match(one.source) for one in self.cells[max(index - 1, 0) :]
            )
            return self._render_markdown(mention_live_button(text) if is_about_experiment else text)
        if experiment := EXPERIMENT.match(cell.source):
            recording = self.recordings[experiment[1]]
            return self._render_new_files(recording.files) + render_player(recording)
        if task := TASK.search(cell.source):
            return self._render_task(*task.groups(""))
        if report := REPORT.match(cell.source):
            return frame.fill_template("report.html", {"lesson": report[1]})
        if WORKBENCH_TAG in cell.tags:
            return WORKBENCH
        if SETUP.search(cell.source):
            return ""
        html = render_listing(cell.source) + (cell.printed and render_listing(cell.printed))
        for at, image in enumerate(cell.images):
            name = f"plot-{index}-{at}.png"
            (self.folder / name).write_bytes(image)
            html += f'<p><img src="{name}" alt="The plot that this code draws" loading="lazy"></p>'
        return f"<details><summary>The code and its result</summary>{html}</details>"

    def _render_task(self, name: str, tab: str) -> str:
        item = packs.load_item(*packs.resolve_location(name), 0)
        html = (
            f'<aside class="task" id="{name}" data-tab="{tab}"><div class="view">'
            f"<h3>{escape(item.title)}</h3>{MARKDOWN.render(item.text)}"
            '<button class="button primary">Start the task</button></div></aside>'
        )
        if name != self.tasks[-1]:
            return html
        return html + (
            f'<p class="note"><a href="{_locate_notebook(self.file)}#{self.anchor}">'
            "Do the task in Jupyter</a> instead, after a larger download.</p>"
        )

    def _render_markdown(self, text: str) -> str:
        html = MARKDOWN.render(text).replace("<pre>", '<pre tabindex="0">')
        files = {
            posixpath.basename(path): (NOTEBOOKS / self._resolve(path)).read_text("utf-8")
            for _, path, _ in LOCAL_LINK.findall(html)
            if path.startswith("manifests/")
        }
        html = HEADING.sub(self._add_anchor, LOCAL_LINK.sub(self._translate_link, html))
        return html + self._render_new_files(files)

    def _render_new_files(self, files: Mapping[str, str]) -> str:
        new = [name for name in files if name not in self.shown_files]
        self.shown_files.update(new)
        return "".join(render_file(name, files[name]) for name in new)

    def _add_anchor(self, heading: re.Match[str]) -> str:
        level, html = heading.groups()
        self.anchor = escape(unescape(re.sub("<.*?>", "", html)).replace(" ", "-"))
        return f'<h{level} id="{self.anchor}">{html}</h{level}>'

    def _resolve(self, link: str) -> str:
        """Return the target of a link in this notebook, relative to the course's folder."""
        return posixpath.normpath(posixpath.join(posixpath.dirname(self.file), link))

    def _translate_link(self, link: re.Match[str]) -> str:
        start, path, fragment = link.groups("")
        name, file = posixpath.basename(path), self._resolve(path)
        if start == "<img src":
            shutil.copy(NOTEBOOKS / file, self.folder)
            return f'<img src="{name}"'
        if path.startswith("manifests/"):
            return f'<a href="#{name}"'
        page = "{{root}}" + PAGES[file] if file in PAGES else _locate_notebook(file)
        return f'<a href="{page}{fragment}"'
