"""Write a class's results as CSV, JUnit XML and an HTML overview."""

from __future__ import annotations

import csv
import io
import re
from collections.abc import Iterable, Sequence
from html import escape
from xml.etree import ElementTree

from kubelab.learn.grading.assignment import Assignment, GradedItem
from kubelab.learn.grading.predictions import MissedQuestion, list_missed
from kubelab.learn.grading.renamed_tasks import describe_unanswered
from kubelab.learn.grading.results import NEEDS_REVIEW, Mark, StudentResult, group_by_reason
from kubelab.learn.grading.shared_work import EXPLANATION, SharedWork
from kubelab.learn.packs.results.rendering import escape_csv_cell
from kubelab.sim.interface.escaping import escape_controls
from kubelab.sim.interface.plurals import format_count

MAX_QUESTIONS = 10
OTHER_RELEASES = (
    "This work fails today, but may have been right with the release of kubelab that made it. "
    "Grading with that release gives its mark."
)
STYLE = """
:root { color-scheme: light dark; }
body { font: 16px/1.5 system-ui, sans-serif; max-width: 60rem; margin: 2rem auto; padding: 0 1rem; }
table { border-collapse: collapse; display: block; overflow-x: auto; }
th, td { padding: .3rem .8rem; border-bottom: 1px solid #8886; text-align: left; }
th[scope=col] { font-size: .8rem; }
h3 { margin-bottom: .2rem; }
meter { width: 10rem; }
summary { cursor: pointer; }
li, summary { overflow-wrap: anywhere; }
.failed { background: #d1242f26; }
.review { background: #d4a72c40; }
"""


def format_points(points: float) -> str:
    """Format points with at most two decimals."""
    return f"{round(points, 2):g}"


def format_total(result: StudentResult, items: Sequence[GradedItem]) -> str:
    """Format a student's points. The text is empty if they need review."""
    return "" if result.needs_review else format_points(result.sum_points(items))


def _format_mark(mark: Mark, item: GradedItem) -> str:
    return "" if mark.needs_review else format_points(mark.share * item.points)


def _list_flags(marks: Iterable[Mark]) -> dict[str, str]:
    """Return each reason for a review, with the IDs of the items to which it applies."""
    groups = group_by_reason(mark for mark in marks if mark.needs_review)
    return {reason: ", ".join(mark.item for mark in own) for reason, own in groups.items()}


def format_csv(assignment: Assignment, results: Sequence[StudentResult]) -> str:
    """Return a table with a row for each student and a column for each item."""
    items, text = assignment.items, io.StringIO()
    possible = format_points(sum(item.points for item in items))
    rows: list[list[object]] = [
        [
            "student",
            "seed",
            "points",
            "possible",
            *(item.id for item in items),
            "comments",
            "review",
        ]
    ]
    for result in results:
        points = map(_format_mark, result.marks, items)
        reasons = [f"{m.item}: {m.reason}" for m in result.marks if m.reason and not m.needs_review]
        reasons += [
            f"{ids}: {NEEDS_REVIEW if reason in result.notes else reason}"
            for reason, ids in _list_flags(result.marks).items()
        ]
        comments = " ".join([*result.warnings, *result.notes, *reasons])
        flagged = ", ".join(mark.item for mark in result.marks if mark.needs_review)
        total = format_total(result, items)
        rows.append([result.name, result.seed, total, possible, *points, comments, flagged])
    csv.writer(text).writerows([escape_csv_cell(cell) for cell in row] for row in rows)
    return text.getvalue()


def format_junit(assignment: Assignment, results: Sequence[StudentResult]) -> str:
    """Return JUnit XML with a test suite for each student and a test case for each item."""

    def count(marks: Sequence[Mark]) -> dict[str, str]:
        errors = sum(mark.needs_review for mark in marks)
        failures = sum(mark.share < 1 for mark in marks) - errors
        return {"tests": str(len(marks)), "failures": str(failures), "errors": str(errors)}

    all_marks = [mark for result in results for mark in result.marks]
    root = ElementTree.Element("testsuites", count(all_marks), name=_clean(assignment.title))
    for result in results:
        name = _clean(result.name)
        suite = ElementTree.SubElement(root, "testsuite", count(result.marks), name=name)
        properties = ElementTree.SubElement(suite, "properties")
        points = format_total(result, assignment.items)
        for key, value in (("seed", str(result.seed)), ("points", points)):
            ElementTree.SubElement(properties, "property", name=key, value=value)
        for mark in result.marks:
            case = ElementTree.SubElement(suite, "testcase", classname=name, name=_clean(mark.item))
            if mark.share < 1:
                tag = "error" if mark.needs_review else "failure"
                failure = ElementTree.SubElement(case, tag, message=_clean(mark.mistake))
                failure.text = _clean(mark.reason)
        if notes := result.warnings + result.notes:
            ElementTree.SubElement(suite, "system-err").text = _clean("\n".join(notes))
    ElementTree.indent(root)
    return f'<?xml version="1.0" encoding="UTF-8"?>\n{ElementTree.tostring(root, "unicode")}\n'


def format_overview(
    assignment: Assignment, results: Sequence[StudentResult], shared: Sequence[SharedWork] = ()
) -> str:
    """Return a page that groups the class's mistakes by item, starting with the hardest item."""
    items, title = assignment.items, _escape(assignment.title)
    graded = [result for result in results if not result.needs_review]
    average = sum(result.sum_points(items) for result in graded) / max(len(graded), 1)
    waiting = format_count(len(results) - len(graded), "student")
    flags = _format_flags(results, has_other_release=False)
    old_flags = _format_flags(results, has_other_release=True)
    old_heading = f"<h2>Needs your review: work from another release</h2><p>{OTHER_RELEASES}</p>"
    unanswered = describe_unanswered(items, results)
    possible = sum(item.points for item in items)
    order = sorted(range(len(items)), key=lambda i: sum(one.marks[i].share for one in results))
    problems = [
        f"<b>{_escape(one.name)}</b>: {_escape(n)}"
        for one in results
        for n in one.warnings + one.notes
        if n not in _list_flags(one.marks)
    ]
    parts = [
        '<!doctype html><html lang="en"><meta charset="utf-8">',
        '<meta name="viewport" content="width=device-width">',
        f"<title>Results: {title}</title><style>{STYLE}</style><h1>Results: {title}</h1>",
        f"<p><b>{_escape(unanswered)}</b></p>" if unanswered else "",
        f"<p>{format_count(len(graded), 'student')} earned an average of {format_points(average)} "
        f"out of {format_points(possible)} points."
        + (f" This leaves out {waiting} whose work needs your review." if flags + old_flags else "")
        + "</p>",
        f"<h2>Needs your review</h2>{_format_list(flags)}" if flags else "",
        f"{old_heading}{_format_list(old_flags)}" if old_flags else "",
        "<h2>What the class got wrong</h2>",
        *(_format_item(items[i], [(one.name, one.marks[i]) for one in results]) for i in order),
        _format_predictions(list_missed(items, results)),
        _format_shared_work(shared),
        f"<h2>Problems with hand-ins</h2>{_format_list(problems)}" if problems else "",
        f"<h2>Points</h2>{_format_table(items, results)}</html>\n",
    ]
    return "\n".join(parts)


def _format_flags(results: Sequence[StudentResult], *, has_other_release: bool) -> list[str]:
    lines = []
    for result in results:
        marks = [mark for mark in result.marks if mark.has_other_release == has_other_release]
        for reason, ids in _list_flags(marks).items():
            lines.append(f"<b>{_escape(result.name)}</b>, {_escape(ids)}: {_escape(reason)}")
    return lines


def _format_shared_work(shared: Sequence[SharedWork]) -> str:
    lines = _format_list(
        "<br>".join(map(_escape, [one.describe(), *one.origins])) for one in shared
    )
    return f"<h2>Shared work</h2><p>{EXPLANATION}</p>{lines}" if shared else ""


def _format_item(item: GradedItem, marks: Sequence[tuple[str, Mark]]) -> str:
    marks = [(name, mark) for name, mark in marks if not mark.needs_review]
    by_mistake: dict[str, list[str]] = {}
    for name, mark in marks:
        if mark.share < 1:
            detail = "" if mark.reason == mark.mistake else f": {_escape(mark.reason)}"
            by_mistake.setdefault(mark.mistake, []).append(f"<b>{_escape(name)}</b>{detail}")
    passed = sum(mark.share == 1 for _, mark in marks)
    groups = "".join(
        f"<details><summary><b>{format_count(len(lines), 'student')}.</b> {_escape(mistake)}"
        f"</summary>{_format_list(lines)}</details>"
        for mistake, lines in sorted(by_mistake.items(), key=lambda pair: -len(pair[1]))
    )
    meter = f'<meter aria-hidden="true" value="{passed}" max="{len(marks)}"></meter>'
    return f"<h3>{_escape(item.id)}</h3><div>{meter} {passed} of {len(marks)} passed</div>{groups}"


def _format_predictions(missed: Sequence[MissedQuestion]) -> str:
    parts = []
    for question in missed[:MAX_QUESTIONS]:
        count = f"{question.mistakes.total()} of {question.answers} wrong"
        parts.append(f"<h3>{_escape(question.id)}: {count}</h3><div>{_escape(question.text)}</div>")
        ranked = question.mistakes.most_common()
        lines = [f"<b>{format_count(n, 'student')}:</b> {_escape(text)}" for text, n in ranked]
        parts.append(_format_list(lines))
    heading = "<h2>The most common wrong predictions</h2><p>These first guesses are not graded.</p>"
    return heading + "".join(parts) if parts else ""


def _format_table(items: Sequence[GradedItem], results: Sequence[StudentResult]) -> str:
    headings = ("Student", "Total", *(_escape(item.id).replace("/", "/<wbr>") for item in items))
    rows = ["".join(f'<th scope="col">{text}</th>' for text in headings)]
    for result in results:
        cells = "".join(
            '<td class="review">review</td>'
            if mark.needs_review
            else f'<td class="{"failed" if mark.share < 1 else "passed"}">'
            f"{format_points(mark.share * item.points)}</td>"
            for mark, item in zip(result.marks, items, strict=True)
        )
        total = format_total(result, items) or "review"
        rows.append(f'<th scope="row">{_escape(result.name)}</th><td>{total}</td>{cells}')
    return "<table>" + "".join(f"<tr>{row}</tr>\n" for row in rows) + "</table>"


def _format_list(lines: Iterable[str]) -> str:
    return "<ul>" + "".join(f"<li>{line}</li>" for line in lines) + "</ul>"


def _clean(text: str) -> str:
    """Replace the characters that XML does not allow."""
    return re.sub("[\ufffe\uffff]", "\ufffd", escape_controls(text))


def _escape(text: str) -> str:
    return escape(_clean(text))
