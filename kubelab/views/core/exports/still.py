"""Render a view as static HTML and as plain text, for notebooks without a running kernel.

The picture is embedded as an `<img>`, because untrusted notebooks hide raw SVG and scripts. The
same frame always produces the same bytes, so that stored outputs can be compared.
"""

from __future__ import annotations

import re
from base64 import b64encode
from html import escape
from typing import Any

from kubelab.views.core.drawing.palette import LIGHT
from kubelab.views.core.drawing.picture import FONT

STILL_NOTE = "This is a still picture. Run the cell to get Step and the other controls."
# The value of KUBELAB_STILL with which the outputs of the course's notebooks are stored.
FOR_NOTEBOOK = "notebook"
CODE_SPAN = re.compile("`([^`]+)`")


def render_bundle(state: dict[str, Any], note: str = STILL_NOTE) -> dict[str, str]:
    """Render both forms as a MIME bundle."""
    return {"text/plain": render_text(state), "text/html": render_html(state, note)}


def render_html(state: dict[str, Any], note: str = STILL_NOTE) -> str:
    """Render the headline and the picture as HTML that even an untrusted notebook displays.

    The note comes first, because the text before the cell may tell the reader to press Step.
    """
    head = state["head"]
    data = b64encode(state["picture"].svg().encode()).decode()
    what, why = (format_spans(spans) for spans in head["headline"])
    chain = "".join(
        f"<li>{escape(link['clock'])} {format_sentence(link)}</li>" for link in head["chain"]
    )
    causes = f"<details><summary>Why?</summary><ol>{chain}</ol></details>" if chain else ""
    options = "".join(f"<li>{escape(text)}</li>" for text in _list_options(head))
    status = f"<div>{escape(head['title'])} · {escape(format_status_line(head))}</div>{causes}"
    choices = f'<ol type="a" style="color: {LIGHT["ink"]}">{options}</ol>' if options else ""
    footer = "" if options else _render_result(head.get("experiment", {})) + status
    return (
        f'<div style="max-width: 804px; padding: 8px 12px; border: 1px solid {LIGHT["rule"]}; '
        f"border-radius: 10px; background-color: {LIGHT['paper']}; color: {LIGHT['muted']}; "
        f'font-family: {FONT}; font-size: 13px; line-height: 1.35">'
        f'<div style="font-weight: bold; color: {LIGHT["deep-api"]}">{note}</div>'
        f'<div style="font-size: 19px; font-weight: bold; color: {LIGHT["ink"]}">{what}</div>'
        f'<div style="font-size: 14px; margin-bottom: 10px">{why}</div>{choices}'
        f'<img alt="{escape(head["alt"])}" src="data:image/svg+xml;base64,{data}" '
        'style="max-width: 100%; margin: 0">'
        f"{footer}</div>"
    )


def _render_result(experiment: dict[str, Any]) -> str:
    """Render the evidence and the verdict, if an experiment has reached them."""
    if "answer" not in experiment:
        return ""
    style = f"margin: 4px 0; padding: 4px 10px; color: {LIGHT['ink']}; background-color: "
    evidence = "".join(
        f'<pre style="{style}{LIGHT["soft"]}; font-size: 12px; white-space: pre-wrap">'
        f"<b>$ {escape(one['command'])}</b>\n{escape(one['output'].rstrip())}</pre>"
        for one in experiment.get("evidence", ())
    )
    choice, answer = experiment["choice"], experiment["answer"]
    mistake = f"You chose “{choice}” " if choice not in ("", answer) else ""
    reason = mistake + experiment["because"].replace("`", "")
    verdict = f"<b>The answer: {escape(answer)}</b> {escape(reason)}"
    return f'{evidence}<div style="{style}{LIGHT["tint-etcd"]}">{verdict}</div>'


def _list_options(head: dict[str, Any]) -> list[str]:
    """Return the possible answers, while the view asks a What if… question."""
    return list(head.get("experiment", {}).get("options", {}).values())


def format_spans(spans: list[tuple[str, str]]) -> str:
    """Format a line of the headline, with its actor or its failure in color."""
    return "".join(
        f'<span style="color: {LIGHT[f"deep-{tone}"]}">{escape(text)}</span>'
        if tone
        else render_code_spans(text)
        for text, tone in spans
    )


def render_code_spans(text: str) -> str:
    """Escape plain text, and show the parts between backticks as code."""
    return CODE_SPAN.sub(r"<code>\1</code>", escape(text))


def format_sentence(said: dict[str, Any]) -> str:
    """Format a sentence with its actor's name in bold, without repeating the name."""
    who, text = said["who"], said["text"]
    if not who:
        return escape(text)
    rest = text.removeprefix(f"{who} ")
    return f"<b>{escape(who)}{'.' if rest == text else ''}</b> {escape(rest)}"


def format_status_line(head: dict[str, Any]) -> str:
    """Format the time, the revision and the position in the trace as one line."""
    parts = [head["clock"]]
    if head["revision"] is not None:
        parts.append(f"revision {head['revision']}")
    parts.append(f"event {head['event']} of {head['total']}")
    return " · ".join(parts)


def render_text(state: dict[str, Any]) -> str:
    """Render the title, alt text, sentence and tables as plain text."""
    head = state["head"]
    lines = [f"{head['title']} · {format_status_line(head)}", head["alt"]]
    lines.append(head["sentence"]["text"])
    lines += [f"- {text}" for text in _list_options(head)]
    for table in head["tables"]:
        lines += ["", table["caption"], *align_columns([table["columns"], *table["rows"]])]
    return "\n".join(lines)


def align_columns(rows: list[list[str]]) -> list[str]:
    """Format rows of cells as lines with aligned columns."""
    count = max((len(row) for row in rows), default=0)
    widths = [max((len(row[c]) for row in rows if c < len(row)), default=0) for c in range(count)]
    return ["  ".join(cell.ljust(widths[c]) for c, cell in enumerate(row)).rstrip() for row in rows]
