"""Draw the panel beside the keys: what a write changed, and the check that guarded it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any, NamedTuple

from kubelab.sim.templates import describe_component
from kubelab.views.core.diagram import draw_label, draw_panel, draw_paragraph, draw_verdict
from kubelab.views.core.evidence import Fact, constant
from kubelab.views.core.fonts import clip_text, count_columns, wrap_code
from kubelab.views.core.picture import GROUND, Picture, draw_rect, draw_text
from kubelab.views.core.words import plural
from kubelab.views.etcd_view.fields import ADDED, REMOVED, Field
from kubelab.views.etcd_view.story_keys import Outcome
from kubelab.views.etcd_view.yaml_diff import Line, fit_diff

PANEL_HEIGHT, PADDING, LINE_HEIGHT = 298, 12, 16
# The space at the bottom of the panel for its controls.
CONTROLS_HEIGHT = 40
MAX_TITLE_LINES = 3
COMPARISON = re.compile(r'(\w+)\(".*?"\) (\S+) "(.*?)"(?: and |$)', re.S)
TARGETS = {"mod": "mod_revision", "create": "create_revision"}
NOT_STORED = "Your request was refused, so nothing was stored"
SIGNS = {"created": "+", "changed": "~", "deleted": "−"}


class Content(NamedTuple):
    """What the panel says. The `verdict` is at the bottom, marked by whether it has `passed`."""

    title: str
    caption: str = ""
    facts: Sequence[Fact] = ()
    lines: Sequence[Line] = ()
    verdict: str = ""
    passed: bool | None = None
    fields: Sequence[Field] = ()
    field_count: int = 0
    # Whether the fields are a change, rather than a value.
    is_diff: bool = True


def add_panel(picture: Picture, data: dict[str, Any], x: float, y: float, width: float) -> None:
    """Draw the panel for the current step."""
    content = _describe(data)
    picture.put("panel", x, y, width, PANEL_HEIGHT, draw_panel(width, PANEL_HEIGHT), layer=GROUND)
    x, room, bottom = x + PADDING, width - 2 * PADDING, y + PANEL_HEIGHT - CONTROLS_HEIGHT
    is_key = any(row["key"] == content.title for row in data["rows"])
    facts = (*content.facts, constant(content.title))
    body, top = draw_label(0, 13, content.title, room, bold=True), 15
    if is_key:
        body, top = _draw_key(content.title, room)
    caption, height = draw_paragraph(0, top + 14, content.caption, room, size=12, fill="muted")
    link = {"kind": "key", "name": content.title} if is_key else {}
    picture.put("title", x, y + 8, room, top + height, body + caption, facts=facts, **link)
    y += top + height + 15
    if content.verdict:
        inset = 0 if content.passed is None else 22
        ink = "deep-alarm" if content.passed is False else "ink"
        body, height = draw_paragraph(
            inset, 13, content.verdict, room - inset, max_lines=6, fill=ink
        )
        body += draw_verdict(7, 9, passed=bool(content.passed)) if inset else ""
        bottom -= height + 6
        picture.put(
            "verdict", x, bottom + 2 if content.fields else y, room, height, body, facts=facts
        )
    rows = max(int((bottom - y) // LINE_HEIGHT) - 1, 1)
    lines, count = fit_diff(content.fields, count_columns(room) - 2, rows)
    lines += content.lines[:rows]
    omitted = content.field_count - count + len(content.lines[rows:])
    for at, line in enumerate(lines):
        key = f"{line.key}/{at}" if line.key in picture.keys else line.key
        body = _draw_line(line, room, is_diff=content.is_diff)
        picture.put(key, x, y + at * LINE_HEIGHT, room, LINE_HEIGHT, body, facts=tuple(line.facts))
    if omitted:
        words = f"and {plural(omitted, 'more field' if content.fields else 'more key')}"
        body = draw_text(0, 13, words, size=12, fill="muted")
        picture.add("more", x, y + len(lines) * LINE_HEIGHT, body, facts=(constant(omitted),))


def _draw_key(key: str, room: float) -> tuple[str, int]:
    """Draw a key on as many lines as it needs, and return their height."""
    lines = wrap_code(key, count_columns(room))
    if rest := "".join(lines[MAX_TITLE_LINES - 1 :]):
        lines[MAX_TITLE_LINES - 1 :] = [clip_text(rest, room, 12, mono=True)]
    texts = (
        draw_text(0, 13 + 15 * at, line, size=12, mono=True, bold=True)
        for at, line in enumerate(lines)
    )
    return "".join(texts), 15 * len(lines)


def _draw_line(line: Line, room: float, *, is_diff: bool) -> str:
    if not is_diff:
        return draw_label(0, 12, line.text, room, size=12, mono=True)
    fill = {ADDED: "tint-ok", REMOVED: "room"}.get(line.sign)
    body = draw_rect(-6, 0, room + 12, LINE_HEIGHT, radius=0, fill=fill) if fill else ""
    text, ink = f"{line.sign or ' '} {line.text}", "ink" if line.sign else "muted"
    is_bold = line.sign == ADDED and line.key.startswith("field/")
    return body + draw_label(0, 12, text, room, size=12, mono=True, bold=is_bold, fill=ink)


def _describe(data: dict[str, Any]) -> Content:
    current = data["current"]
    if read := data.get("read"):
        return Content(
            read["key"],
            f"at revision {read['revision']}",
            read["facts"],
            verdict="" if read["fields"] else read["sentence"],
            passed=False if read["is_compacted"] else None,
            fields=read["fields"],
            field_count=read["field_count"],
            is_diff=False,
        )
    if data["outcome"]:
        return _describe_outcome(data["outcome"])
    if since := data["since"]:
        lines = [
            Line(key, SIGNS[row["what"]], key.removeprefix("/registry/"), [constant(key)])
            for row, key in ((row, row["key"]) for row in since["rows"])
        ]
        caption = f"{plural(len(since['rows']), 'key')} changed"
        return Content(f"Revision {since['from']} to {since['to']}", caption, since["facts"], lines)
    if expiry := data["expiry"]:
        title = "Watch canceled: compacted" if expiry["direct"] else "410 Gone"
        start = f"starts at revision {expiry['from']}" if expiry["from"] else "is behind"
        verdict = f"The watch {start}, but the history only goes back to {expiry['oldest']}"
        caption = "The client must list the keys again, and then watch from there."
        return Content(title, caption, [*expiry["facts"], constant(410)], (), verdict, False)
    if current is None:
        return Content("No write yet", "Press Step, or put a key.")
    if current["verb"] == "compact":
        facts = data["transaction"]["facts"]
        caption = "Every key keeps its current value, but older versions are gone."
        verdict = f"A read or a watch that starts before revision {facts[0]['value']} now fails."
        return Content(f"Compacted up to revision {facts[0]['value']}", caption, facts, (), verdict)
    return _describe_write(data)


def _describe_outcome(outcome: Outcome) -> Content:
    if not outcome["key"]:
        return Content("No write", verdict=NOT_STORED, passed=False)
    writes, first = outcome["writes"], outcome["first_revision"]
    caption = "not changed in this story" if outcome["exists"] else "This key does not exist."
    if first:
        caption = f"{plural(writes['value'], 'write')} since revision {first['value']}"
        caption = f"after {caption}" if outcome["exists"] else f"deleted, with {caption}"
    return Content(
        outcome["key"],
        caption,
        [writes, first] if first else [],
        verdict=NOT_STORED if outcome["is_refused"] else "",
        passed=False,
        fields=outcome["fields"],
        field_count=outcome["field_count"],
        is_diff=bool(first),
    )


def _describe_write(data: dict[str, Any]) -> Content:
    current, value = data["current"], data["value"]
    notes, facts = [f"by {describe_component(current['who'])}"], [*data["transaction"]["facts"]]
    # A replica's name has a number, as in `controller manager 2`.
    facts.append(constant(current["who"]))
    lease = value["lease"] or {}
    for template, fact in (
        ("version {}", value["exists"] and current["source"] and value["version"]),
        ("one of {} keys in this revision", current.get("key_count")),
        ("took {:.0f} ms to commit", current.get("took_ms")),
        ("lease of {} s", lease.get("ttl")),
    ):
        notes += [template.format(fact["value"])] if fact else []
        facts += [fact] if fact else []
    verdict, passed = _describe_guard(data)
    content = Content(current["key"], " · ".join(notes), facts, (), verdict, passed)
    return content._replace(fields=data["fields"], field_count=value["field_count"])


def _describe_guard(data: dict[str, Any]) -> tuple[str, bool | None]:
    """Say what a write depended on, and whether that held."""
    kind, values = data["transaction"]["type"], [f["value"] for f in data["transaction"]["facts"]]
    if kind == "conflict":
        return f"{values[0]} {values[1]}: {values[2]}", False
    if kind in ("expired", "revoked"):
        lease = f"Its lease of {values[1]} s" if values[1:] else "Its lease"
        return f"{lease} {'ran out' if kind == 'expired' else 'was revoked'}", None
    if kind != "compare":
        return "", None
    compare, succeeded, expected, actual = values
    terms = COMPARISON.findall(compare)
    conditions = (f"{TARGETS.get(target, target)} {sign} {value}" for target, sign, value in terms)
    condition = " and ".join(dict.fromkeys(conditions)) or compare
    found = "which is false"
    if len(terms) == 1 and terms[0][:2] == ("mod", "="):
        condition = f"the key is still at {expected}" if expected else "the key is new"
        found = f"but it is at {actual}" if actual else "but it does not exist"
    return (f"Stored only if {condition}" + ("" if succeeded else f", {found}")), succeeded
