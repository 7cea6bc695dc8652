"""Draw the panel beside the keys: what a write changed, and the check that guarded it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import groupby
from typing import Any, NamedTuple

from kubelab.sim.templates import describe_component
from kubelab.views.core.changes import BOOKKEEPING, split_path
from kubelab.views.core.diagram import draw_label, draw_panel, draw_paragraph, draw_verdict
from kubelab.views.core.evidence import Fact, constant
from kubelab.views.core.fonts import clip_text, measure_text
from kubelab.views.core.picture import GROUND, Picture, draw_rect
from kubelab.views.core.words import plural

PANEL_HEIGHT, PADDING, LINE_HEIGHT = 298, 14, 21
# The space at the bottom of the panel for its controls.
CONTROLS_HEIGHT = 42
COMPARISON = re.compile(r'(\w+)\(".*?"\) (\S+) "(.*?)"(?: and |$)', re.S)
TARGETS = {"mod": "mod_revision", "create": "create_revision"}
SIGNS = {"created": "+", "changed": "~", "deleted": "−"}


class Line(NamedTuple):
    """A field or a key with its value. A line without a sign is context."""

    key: str
    sign: str
    name: str
    value: str = ""
    facts: Sequence[Fact] = ()


class Content(NamedTuple):
    """What the panel says. The `verdict` is at the bottom, marked by whether it has `passed`."""

    title: str
    caption: str = ""
    facts: Sequence[Fact] = ()
    lines: Sequence[Line] = ()
    verdict: str = ""
    passed: bool | None = None
    omitted: int = 0


def add_panel(picture: Picture, data: dict[str, Any], x: float, y: float, width: float) -> None:
    """Draw the panel for the current step."""
    content = _describe(data, width - 2 * PADDING)
    picture.put("panel", x, y, width, PANEL_HEIGHT, draw_panel(width, PANEL_HEIGHT), layer=GROUND)
    x, room, bottom = x + PADDING, width - 2 * PADDING, y + PANEL_HEIGHT - CONTROLS_HEIGHT
    is_key = any(row["key"] == content.title for row in data["rows"])
    facts = (*content.facts, constant(content.title))
    caption, height = draw_paragraph(0, 32, content.caption, room, size=12, fill="muted")
    body = draw_label(0, 13, content.title, room, bold=True, mono=is_key) + caption
    link = {"kind": "key", "name": content.title} if is_key else {}
    picture.put("title", x, y + 10, room, 20 + height, body, facts=facts, **link)
    y += 38 + height
    if content.verdict:
        inset = 0 if content.passed is None else 22
        ink = "deep-alarm" if content.passed is False else "ink"
        body, height = draw_paragraph(
            inset, 13, content.verdict, room - inset, max_lines=6, fill=ink
        )
        body += draw_verdict(7, 9, passed=bool(content.passed)) if inset else ""
        bottom -= height + 6
        picture.put(
            "verdict", x, bottom + 2 if content.lines else y, room, height, body, facts=facts
        )
    fitting = max(int((bottom - y) // LINE_HEIGHT), 1)
    lines, omitted = list(content.lines), content.omitted
    if len(lines) + bool(omitted) > fitting:
        # A field is shown either whole or not at all.
        hidden = {line.key for line in lines[fitting - 1 :]}
        lines = [line for line in lines if line.key not in hidden]
        omitted += len(hidden)
    if omitted:
        lines.append(Line("more", "", f"and {omitted} more", "", [constant(omitted)]))
    for at, line in enumerate(lines):
        key = f"{line.key}/{line.sign}" if line.key in picture.keys else line.key
        body = _draw_line(line, room)
        picture.put(key, x, y + at * LINE_HEIGHT, room, LINE_HEIGHT, body, facts=tuple(line.facts))


def _draw_line(line: Line, room: float) -> str:
    # Shorten the name and the value separately, so that both stay recognizable.
    sign, value = line.sign and f"{line.sign} ", line.value and f": {line.value}"
    name_room = max(room - measure_text(sign + value, 13, mono=True), room * 0.45)
    start = sign + clip_text(line.name, name_room, 13, mono=True)
    text = start + clip_text(value, room - measure_text(start, 13, mono=True), 13, mono=True)
    is_new = line.sign not in ("", "−")
    fill = "tint-ok" if line.sign == "+" else "room" if line.sign == "−" else "none"
    body = draw_rect(-6, 0, room + 12, LINE_HEIGHT - 1, fill=fill)
    return body + draw_label(
        0, 14.5, text, room, mono=True, bold=is_new, fill="ink" if is_new else "muted"
    )


def _describe(data: dict[str, Any], room: float) -> Content:
    current = data["current"]
    if read := data.get("read"):
        lines = [
            Line(f"read/{path}", " ", path, " ".join(fact["value"].split()), [fact, constant(path)])
            for path, fact in ((field["path"], field["fact"]) for field in read["fields"])
        ]
        caption, passed = f"at revision {read['revision']}", False if read["is_compacted"] else None
        return Content(
            read["key"], caption, read["facts"], lines, read["sentence"] * (not lines), passed
        )
    if since := data["since"]:
        lines = [
            Line(key, SIGNS[row["what"]], key.removeprefix("/registry/"), "", [constant(key)])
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
    return _describe_write(data, room)


def _describe_write(data: dict[str, Any], room: float) -> Content:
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
    # A timestamp is only counted, and so is the type of a condition, which its path already has.
    major = [one for one in data["fields"] if not one["path"].endswith((*BOOKKEEPING, "].type"))]
    shown, lines = major or data["fields"], []
    for parent, run in groupby(shown, lambda field: split_path(field["path"])[0]):
        fields = list(run)
        heading = Line(f"field/{fields[0]['path']}", "", f"{parent}:", "", [constant(parent)])
        lines += [heading] if parent else []
        lines += [line for field in fields for line in _describe_field(field, room)]
    verdict, passed = _describe_guard(data)
    omitted = value["field_count"] - len(shown)
    return Content(current["key"], " · ".join(notes), facts, lines, verdict, passed, omitted)


def _describe_field(field: dict[str, Any], room: float) -> list[Line]:
    """Return the old and the new value of a field, as the lines of a diff."""
    name, facts = (
        split_path(field["path"])[1] or "value",
        [*field["facts"], constant(field["path"])],
    )
    old, new = (" ".join(field[version].split()) for version in ("old", "new"))
    if measure_text(f"+ {name}: {max(old, new, key=len)}", 13, mono=True) > room:
        old, new = _drop_common_words(old, new)
    versions = (("−", old), ("+", new))
    return [
        Line(f"field/{field['path']}", sign, name, text, facts) for sign, text in versions if text
    ]


def _drop_common_words(old: str, new: str) -> tuple[str, str]:
    """Leave out the words with which two texts begin and end, so that their difference shows."""
    one, other = old.split(" "), new.split(" ")
    start = end = ""
    while one[1:] and other[1:] and one[0] == other[0]:
        one, other, start = one[1:], other[1:], "… "
    while one[1:] and other[1:] and one[-1] == other[-1]:
        one, other, end = one[:-1], other[:-1], " …"
    return start + " ".join(one) + end, start + " ".join(other) + end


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
