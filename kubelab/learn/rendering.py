"""Render questions as plain text, and as HTML that also displays in untrusted notebooks.

Both forms have the same content, and the widget in `predictions/page.py` adds buttons. Verdicts and
reports are rendered by `learn/packs/results/rendering.py`.
"""

from __future__ import annotations

from collections.abc import Iterable
from html import escape
from typing import Any

from kubelab.learn.catalog import PredictionQuestion
from kubelab.learn.packs.results.labels import get_labels
from kubelab.learn.packs.results.rendering import BOX as BOX
from kubelab.learn.packs.results.rendering import MARKS as MARKS
from kubelab.learn.packs.results.rendering import Note as Note
from kubelab.learn.packs.results.rendering import Renderable as Renderable
from kubelab.learn.packs.results.rendering import Verdict as Verdict
from kubelab.learn.packs.results.rendering import format_html_table as format_html_table
from kubelab.learn.packs.results.rendering import format_table as format_table
from kubelab.learn.packs.results.rendering import is_static as is_static
from kubelab.learn.packs.results.rendering import pluralize as pluralize
from kubelab.sim.interface import plurals
from kubelab.sim.interface.escaping import escape_controls
from kubelab.sim.templates import describe_component as describe_component

PROJECTED_FONT_SIZE = 26


def join_names(names: Iterable[str], most: int = 5) -> str:
    """Join the names in a question's evidence. The result is empty if there are none."""
    return plurals.join_names(names, most, empty="")


def format_answer_call(question: PredictionQuestion, more: str = "") -> str:
    """Return an example of the call that answers a question without buttons."""
    label = question.get_option_label(question.displayed_options[0].key)
    answer = label if label.isdecimal() else f'"{label}"'
    return f'predict("{question.id}", {answer}{more})'


def enlarge(html: str) -> str:
    """Set a question or its answer in type that a class can read from a projector."""
    wide = html.replace(BOX, f"{BOX};max-width:none")
    return f'<div style="font-size:{PROJECTED_FONT_SIZE}px;line-height:1.3">{wide}</div>'


def _format_title(id: str) -> str:
    return f"{get_labels(id)['predict']} {id}"


def format_question(
    moment: PredictionQuestion, guess: dict[str, Any] | None, tail: str = ""
) -> str:
    """Format a question and its options as text."""
    lines = [f"{_format_title(moment.id)}: {moment.asks}"]
    for option in moment.displayed_options:
        mark = "✎" if guess and guess["key"] == option.key else " "
        lines.append(f" {mark} {moment.format_option(option.key)}")
    return "\n".join(lines + ([tail] if tail else []))


def format_question_html(
    moment: PredictionQuestion, guess: dict[str, Any] | None, tail: str = ""
) -> str:
    """Format a question and its options as HTML."""
    rows = "".join(
        f'<div style="margin:2px 0 2px 16px">{escape(moment.format_option(option.key))}'
        f"{' ✎' if guess and guess['key'] == option.key else ''}</div>"
        for option in moment.displayed_options
    )
    return (
        f'<div style="{BOX}"><b>{escape(_format_title(moment.id))}.</b> {escape(moment.asks)}'
        f"{rows}{escape(tail)}</div>"
    )


def format_widget_states(questions: list[dict[str, Any]], folded: bool) -> dict[str, str]:
    """Return what a widget shows, without its buttons, as a MIME bundle for a reopened notebook."""
    texts, html = [], ""
    for state in questions:
        if state.get("kind") == "task":
            title, screen, chosen = state["head"], "\n".join(state["lines"]), state["answered"]
            options = [(letter, f"{letter}) {text}") for letter, text in state["options"]]
            question, feedback = [state["text"]], [state["said"]]
        else:
            title = state["asks"] and f"{_format_title(state['id'])}: {state['asks']}"
            screen, chosen, options = "", state["key"], state["options"]
            question, feedback = [], [state["verdict"], state["why"] if state["events"] else ""]
            feedback += [f"{number}  {text}" for number, text in state["events"]]
        mark = f" ✎ {get_labels(state['id'])['your_answer']}"
        question += [text + (mark if key == chosen else "") for key, text in options]
        parts = [
            ("<b>{}</b>", title),
            *(("<div>{}</div>", line) for line in question),
            ('<pre style="max-height:320px;overflow:auto;margin:6px 0">{}</pre>', screen),
            *(('<div style="margin-top:6px">{}</div>', one) for one in (*feedback, state["alert"])),
        ]
        texts += [text for _, text in parts if text]
        body = "".join(tag.format(escape(text)) for tag, text in parts if text)
        # These classes keep MathJax from reading the dollar signs of commands as mathematics.
        classes = "tex2jax_ignore mathjax_ignore"
        html += f'<div class="{classes}" style="{BOX};white-space:pre-wrap">{body}</div>'
    if folded:
        html = f"<details><summary>Two review questions (1 minute)</summary>{html}</details>"
    return {"text/plain": escape_controls("\n".join(texts)), "text/html": html}
