"""A teacher's plan for a lesson, which shares the lesson's minutes among its slides."""

from __future__ import annotations

from collections.abc import Mapping
from html import escape
from itertools import groupby

from kubelab.learn.decks import markup
from kubelab.learn.decks.records import Answer, Slide
from kubelab.learn.packs.course import WORKBENCH_TAG
from kubelab.learn.packs.items import Item
from kubelab.views.core.exports.still import render_code_spans

# How much longer than an ordinary slide a vote, a section of tasks and an open workbench take.
VOTE_WEIGHT, TASK_WEIGHT, WORKBENCH_WEIGHT = 1, 6, 4
PAGE = """<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>{title}</title>
<style>
body {{ max-width: 50em; margin: 1em auto; font: 11pt/1.3 system-ui, sans-serif; }}
h1 {{ font-size: 1.4em; }}
h2 {{ margin: 0.8em 0 0.3em; font-size: 1.1em; }}
p, ul, pre {{ margin: 0.2em 0; white-space: normal; }}
pre {{ white-space: pre-wrap; overflow-wrap: anywhere; }}
table {{ width: 100%; border-collapse: collapse; }}
th, td {{ padding: 0.2em 0.5em 0.2em 0; border-top: 1px solid #8c959f; text-align: start;
  vertical-align: top; }}
td:nth-child(-n + 2) {{ white-space: nowrap; }}
@page {{ margin: 12mm; }}
@media print {{ body {{ max-width: none; margin: 0; font-size: 8.5pt; line-height: 1.15; }} }}
</style></head><body>
<h1>{title}: a plan for {minutes} minutes</h1>
{goal}{notes}
<h2>Sections and votes</h2>
<table><tr><th>Minutes</th><th>Slides</th><th>Section</th><th>Vote</th></tr>
{rows}
</table>
{tasks}
</body></html>
"""


def render_plan(
    slides: list[Slide], minutes: int, tasks: list[Item], notes: Mapping[str, str] | None = None
) -> str:
    """Return the plan as an HTML page. `notes` are advice for the teacher, by their labels."""
    rows, passed, number = [], 0, 0
    scale = minutes / sum(map(_weigh, slides))
    for section, group in groupby(slides, lambda slide: slide.section):
        own = list(group)
        start, passed = passed, passed + sum(map(_weigh, own))
        first, number = number + 1, number + len(own)
        cells = (
            _format_range(round(start * scale), round(passed * scale)),
            _format_range(first, number),
            escape(section),
            "".join(_render_vote(one.answer, one.is_optional) for one in own if one.answer),
        )
        rows.append(f"<tr><td>{'</td><td>'.join(cells)}</td></tr>")
    takeaways = "".join(slide.body for slide in slides if "takeaways" in slide.tags)
    return PAGE.format(
        title=escape(slides[0].title),
        minutes=minutes,
        goal=takeaways and f"<h2>Goal</h2>{takeaways}",
        notes=_render_notes(notes) if notes else "",
        rows="\n".join(rows),
        tasks="\n".join(map(_render_task, tasks)),
    )


def _render_notes(notes: Mapping[str, str]) -> str:
    lines = (
        f"<p><b>{escape(label)}:</b> {render_code_spans(text)}</p>" for label, text in notes.items()
    )
    return f"<h2>Teaching notes</h2>{''.join(lines)}"


def _render_task(task: Item) -> str:
    """Render a task and its solution, without the files that the previous task already had."""
    parts = [f"<h2>Task: {escape(task.title)}</h2>", markup.render_markdown(task.text)]
    if task.names and not task.previous:
        parts.append("<p><i>The names and numbers are those of seed 0.</i></p>")
    earlier = task.previous.solution_files if task.previous else {}
    for path, text in task.solution_files.items():
        if earlier.get(path) != text:
            parts.append(f"<pre><b>Solution: {escape(path)}</b>\n{escape(text)}</pre>")
    if task.solution.text:
        parts.append(f"<pre><b>Solution:</b> {escape(task.solution.text)}</pre>")
    return "".join(parts)


def _weigh(slide: Slide) -> int:
    weight = 1 + VOTE_WEIGHT * bool(slide.answer)
    if "exercises" in slide.tags:
        return weight + TASK_WEIGHT
    return weight + WORKBENCH_WEIGHT * (WORKBENCH_TAG in slide.tags)


def _format_range(first: int, last: int) -> str:
    return str(first) if first == last else f"{first}–{last}"


def _render_vote(answer: Answer, is_optional: bool) -> str:
    """Render a question with its answer, and with its first wrong option as the likely mistake."""
    question, correct = answer["question"], answer["correct"]
    mark = "<b>[Can be skipped]</b> " if is_optional else ""
    lines = [mark + render_code_spans(question["text"])]
    if correct is not None:
        lines.append(f"<b>Answer: {markup.render_option(question, correct)}</b>")
    mistake = 1 if correct == 0 else 0
    reply = render_code_spans(answer["feedback"][mistake])
    lines.append(f"Likely mistake: {markup.render_option(question, mistake)} <i>{reply}</i>")
    return f"<p>{'<br>'.join(lines)}</p>"
