"""Draw the panel below the history: what a write changed, who asked for it and whom it woke."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any, NamedTuple, cast

from kubelab.api.helpers.amounts import format_size
from kubelab.explain.sentences import to_lower
from kubelab.sim.interface.plurals import join_names
from kubelab.views.core.drawing.diagram import (
    draw_label,
    draw_panel,
    draw_paragraph,
    draw_verdict,
    get_deep_shade,
)
from kubelab.views.core.drawing.evidence import Fact, constant
from kubelab.views.core.drawing.fonts import clip_text, count_columns, measure_text, wrap_code
from kubelab.views.core.drawing.picture import (
    GROUND,
    HEIGHT,
    STACK_BELOW,
    Picture,
    draw_rect,
    draw_text,
)
from kubelab.views.core.drawing.scrolling import add_scrolling_list
from kubelab.views.core.frames.words import plural
from kubelab.views.etcd_view.browsing import KEY_HISTORY, VALUE
from kubelab.views.etcd_view.fields import ADDED, REMOVED, Field
from kubelab.views.etcd_view.heartbeats import Silence
from kubelab.views.etcd_view.maintenance import FileSize
from kubelab.views.etcd_view.story_keys import Outcome
from kubelab.views.etcd_view.subjects import STORES_NOTHING
from kubelab.views.etcd_view.wakes import Watching, add_woken
from kubelab.views.etcd_view.yaml_diff import Line, fit_diff

PADDING, LINE_HEIGHT, FOOTER_HEIGHT = 12, 15, 25
# On a narrow screen, the notes are below the diff, and the panel ends here.
STACKED_BOTTOM, NOTES_HEIGHT = 390, 89
MAX_TITLE_LINES = 2
SIZE_LABEL_WIDTH = 48
COMPARISON = re.compile(r'(\w+)\(".*?"\) (\S+) "(.*?)"(?: and |$)', re.S)
TARGETS = {"mod": "mod_revision", "create": "create_revision"}
SECRETS, NOT_ENCRYPTED = "/registry/secrets/", "  # base64, not encrypted"
ACTIONS = {"created": "creates", "changed": "updates", "deleted": "deletes"}
SIGNS = {"created": "+", "changed": "~", "deleted": "−"}


class Content(NamedTuple):
    """What the panel says. The `verdict` is marked by whether it has `passed`."""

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
    heading: str = ""
    # Whether the panel shows the current write, and so has a writer.
    is_write: bool = False
    size: FileSize | None = None


def add_link(
    picture: Picture, fold: str, x: float, y: float, words: str, room: float, hidden: str = ""
) -> None:
    """Draw the words that open or close a fold. A still picture only says what is `hidden`."""
    width = min(measure_text(words, 12), room)
    body = f'<rect width="{width:.0f}" height="20" fill="transparent"/>'
    body += draw_label(0, 14, words, room, size=12, fill="deep-api")
    facts = (constant(words),)
    still = draw_label(0, 14, hidden, room, size=12, fill="muted") if hidden else ""
    picture.add(
        f"fold/{fold}", x, y, body, kind="fold", name=fold, label=words, facts=facts, still=still
    )


def add_footer(picture: Picture, bottom: float, room: float, link: str, hidden: str = "") -> None:
    """Add the row that holds the link to the whole value and the slider."""
    picture.put("footer", PADDING, bottom - 26, room, 26, "")
    if link:
        add_link(picture, VALUE, PADDING, bottom - 23, link, room, hidden)


def add_panel(picture: Picture, data: dict[str, Any], top: float) -> None:
    """Draw the panel for the current step, with the diff on the left and notes on the right."""
    content, width = _describe(data), picture.width
    is_stacked = width < STACK_BELOW
    bottom = STACKED_BOTTOM if is_stacked else HEIGHT
    height = bottom - top
    picture.put("panel", 0, top, width, height, draw_panel(width, height), layer=GROUND)
    room = width - 2 * PADDING if is_stacked else width * 0.52
    bottom -= NOTES_HEIGHT * is_stacked
    is_key = content.is_write or any(row["key"] == content.title for row in data["rows"])
    body, used = draw_label(0, 13, content.title, room, bold=True), 15
    if is_key:
        body, used = _draw_key(content.title, room)
    link = {"kind": "key", "name": content.title} if is_key else {}
    facts = (*content.facts, constant(content.title))
    picture.put("title", PADDING, top + 3, room, used, body, facts=facts, **link)
    y = top + used + 6
    if content.size:
        _add_size(picture, content.size, y, room)
    omitted = _add_diff(picture, content, y, room, bottom - FOOTER_HEIGHT + 2 - y)
    words, rest = "Show the whole value" if content.fields else "", ""
    if omitted and not is_stacked:
        is_update = content.is_diff and not all(one["levels"][0]["sign"] for one in content.fields)
        rest = f"+{plural(omitted, 'change')}" if is_update else plural(omitted, "more field")
        words += f" ({rest})"
    add_footer(picture, bottom, room, words, rest)
    x, y = (PADDING, bottom) if is_stacked else (room + 3 * PADDING, top + 3)
    _add_notes(picture, data, content, x, y)


def _add_size(picture: Picture, size: FileSize, top: float, room: float) -> None:
    """Draw the file before and after some maintenance, as a bar whose used part is filled."""
    rows = {
        "Before": (size["bytes_before"], size["used_before"]),
        "After": (size["bytes"], size["used"]),
    }
    scale = (room - SIZE_LABEL_WIDTH) / max(size["bytes_before"]["value"], size["bytes"]["value"])
    for index, (label, (total, used)) in enumerate(rows.items()):
        words = f"{format_size(total['value'])} file, {format_size(used['value'])} in use"
        x, width = SIZE_LABEL_WIDTH, total["value"] * scale
        body = draw_text(0, 14, label, size=12, fill="muted")
        body += draw_rect(x, 0, used["value"] * scale, 20, radius=3, fill="tint-etcd")
        body += draw_rect(x, 0, width, 20, radius=3, fill="none", stroke="deep-etcd", width=1)
        body += draw_label(x + 6, 14, words, room - x - 6, size=12)
        facts = total, used, constant(words)
        picture.put(f"size/{label}", PADDING, top + 24 * index, room, 20, body, facts=facts)


def _add_diff(picture: Picture, content: Content, top: float, room: float, height: float) -> int:
    """Draw as much of the diff as fits, and return the number of fields that are left out."""
    rows = int(height // LINE_HEIGHT) - len(content.lines)
    lines, count = fit_diff(content.fields, count_columns(room) - 2, rows)
    if content.title.startswith(SECRETS):
        lines = [_explain_encoding(line) for line in lines]
    lines += content.lines

    def add_line(at: int, y: float) -> None:
        line = lines[at]
        key = f"{line.key}/{at}" if line.key in picture.keys else line.key
        if content.is_diff:
            body = draw_diff_line(line, room)
        else:
            body = draw_label(0, 12, line.text, room, size=12, mono=True)
        picture.put(key, PADDING, y, room, LINE_HEIGHT, body, facts=tuple(line.facts))

    # A comparison has no footer, so its keys get that room too.
    box = PADDING, top, room, height + 20 * (bool(content.lines) and not content.fields)
    add_scrolling_list(
        picture, "more", box, count=len(lines), row_height=LINE_HEIGHT, add_row=add_line
    )
    return content.field_count - count


def _explain_encoding(line: Line) -> Line:
    """Add a comment to the line above a Secret's values, which only look encrypted."""
    if line.key != "parent/data":
        return line
    text = line.text + NOT_ENCRYPTED
    return line._replace(text=text, facts=[constant(text)])


def _add_notes(
    picture: Picture, data: dict[str, Any], content: Content, x: float, y: float
) -> None:
    room, facts = picture.width - x - PADDING, (*content.facts, constant(content.title))
    pitch = 17 if picture.width < STACK_BELOW else 19
    if data["outcome"] and not data["history"]["is_detail"]:
        add_link(picture, KEY_HISTORY, x + room - 62, y - 1, "Its history", 66)
    if content.heading:
        body = draw_label(0, 13, content.heading, room, bold=True)
        used = measure_text(content.heading, 13, True) + 6
        body += draw_label(used, 13, content.caption, room - used, fill="muted")
        picture.add("caption", x, y, body, facts=facts)
        y += pitch
    elif content.caption:
        body, height = draw_paragraph(0, 13, content.caption, room, fill="muted")
        picture.add("caption", x, y, body, facts=facts)
        y += height + 2
    if content.is_write:
        _add_writer(picture, data["current"], x, y, room)
        y += pitch
    if content.verdict:
        inset = 0 if content.passed is None else 20
        ink = "deep-alarm" if content.passed is False else "muted"
        most = 1 if content.passed else 3
        body, height = draw_paragraph(
            inset, 13, content.verdict, room - inset, max_lines=most, fill=ink
        )
        body += draw_verdict(6, 9, passed=bool(content.passed), r=6) if inset else ""
        picture.put("verdict", x, y, room, height, body, facts=facts)
        y += height + pitch - 17
    outcome, current = data["outcome"], data["current"]
    is_latest = outcome and current and outcome["key"] == current["key"]
    if content.is_write or is_latest or data["expiry"]:
        add_woken(picture, cast("Watching", data), x, y, room)


def _add_writer(picture: Picture, current: dict[str, Any], x: float, y: float, room: float) -> None:
    words, writer = "Asked for by", current["writer"]
    writer = to_lower(writer) if writer.startswith(("The ", "You")) else writer
    if current["actor"] == "etcd":
        words, writer = "Done by", "etcd itself"
    used, ink = measure_text(f"{words} ", 13), get_deep_shade(current["actor"])
    body = draw_text(0, 13, words, fill="muted")
    body += draw_label(used, 13, writer, room - used, bold=True, fill=ink)
    picture.add("writer", x, y, body, facts=(constant(writer),))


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


def draw_diff_line(line: Line, room: float, *, context: str = "muted") -> str:
    """Draw a line with its sign. One without a sign has the color `context`."""
    fill = {ADDED: "tint-ok", REMOVED: "room"}.get(line.sign)
    body = draw_rect(-6, 0, room + 12, LINE_HEIGHT, radius=0, fill=fill) if fill else ""
    text, ink = f"{line.sign or ' '} {line.text}", "ink" if line.sign else context
    is_bold = line.sign == ADDED and line.key.startswith("field/")
    return body + draw_label(0, 12, text, room, size=12, mono=True, bold=is_bold, fill=ink)


def _describe(data: dict[str, Any]) -> Content:
    current = data["current"]
    if read := data.get("read"):
        return Content(
            read["key"],
            "",
            read["facts"],
            verdict=read["sentence"],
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
    if data["silence"]:
        return _describe_silence(data["silence"])
    if data["no_write"] == STORES_NOTHING:
        # The count of routine writes can still rise, which would seem to contradict the title.
        note = "Events, heartbeats and most status reports only count as routine writes."
        return Content("This step stores nothing", note if data["history"]["routine"] else "")
    if data["no_write"]:
        return Content("This step changes none of these keys")
    if current is None:
        return Content("No write yet", "" if data["is_story"] else "Press Step, or put a key.")
    if current["verb"] == "compact":
        facts = data["transaction"]["facts"]
        caption = "Every key keeps its current value, but older versions are gone."
        verdict = f"A read or a watch that starts before revision {facts[0]['value']} now fails."
        title = f"Compacted up to revision {facts[0]['value']}"
        return Content(title, caption, facts, (), verdict, size=data["size"])
    if current["verb"] == "defragment":
        caption = "The member copies what is in use to a new file."
        return Content(
            "Defragmented", caption, verdict="No key and no revision changes.", size=data["size"]
        )
    return _describe_write(data)


def _describe_silence(silence: Silence) -> Content:
    node, ready, renewed = silence["node"], silence["ready"], silence["renewed"]
    texts = (
        f"# Node {node}, status.conditions",
        "- type: Ready",
        f'  status: "{ready["value"]}"',
        f"# Lease {node}, spec",
        f"renewTime: {renewed['value']}",
    )
    lines = [Line("stored", "", text, [ready, renewed, constant(text)]) for text in texts]
    caption = (
        "Nothing is stored when a node falls silent, so it keeps its last status. "
        "Only its Lease stops changing."
    )
    return Content(f"What etcd still says about {node}", caption, lines=lines, is_diff=False)


def _describe_outcome(outcome: Outcome) -> Content:
    writes, first = outcome["writes"], outcome["first_revision"]
    caption = "Not changed in this story" if outcome["exists"] else "This key does not exist."
    if first:
        caption = f"{plural(writes['value'], 'write')} since revision {first['value']}"
        caption = f"After {caption}" if outcome["exists"] else f"Gone after {caption}"
    numbers, verdict = outcome["numbers"], ""
    if numbers:
        created, changed = (fact["value"] for fact in numbers)
        verdict = f"Created at revision {created}, and last written at {changed}."
    return Content(
        outcome["key"],
        caption,
        [writes, first, *numbers] if first else numbers,
        verdict=verdict,
        fields=outcome["fields"],
        field_count=outcome["field_count"],
        is_diff=bool(first),
    )


def _describe_write(data: dict[str, Any]) -> Content:
    current, value = data["current"], data["value"]
    notes: list[str] = []
    facts = [*data["transaction"]["facts"], *filter(None, [current["source"]])]
    is_relayed = current["source"] and len(current["messages"]) > 1
    lease = value["lease"] or {}
    for template, fact in (
        ("one of {} keys", not is_relayed and current.get("key_count")),
        ("took {:.0f} ms", current.get("took_ms")),
        ("lease of {} s", lease.get("ttl")),
    ):
        notes += [template.format(fact["value"])] if fact else []
        facts += [fact] if fact else []
    verdict, passed = _describe_guard(data)
    heading = f"Revision {current['revision']}" if current["source"] else "Not stored"
    is_stale = "shows_missed" in data
    if current["source"]:
        notes.insert(
            0, f"{ACTIONS[value['what']]} the key" + ", via the API server" * bool(is_relayed)
        )
    elif is_stale:
        notes.append("because the key has had these changes")
    elif value["exists"]:
        notes.append("so the key keeps this value")
    return Content(
        current["key"],
        " · ".join(notes),
        facts,
        _list_kept(data),
        verdict=verdict,
        passed=passed,
        fields=data["fields"][: value["lead_count"] or None],
        field_count=value["field_count"],
        heading=heading,
        is_diff=bool(current["source"] or is_stale),
        is_write=True,
    )


def _list_kept(data: dict[str, Any]) -> list[Line]:
    """Add a comment to an apply's diff, with the fields that it has left alone."""
    current = data["current"]
    kept = [
        one
        for one in data["kept"]
        if (one["key"], one["revision"]) == (current["key"], current["revision"])
    ]
    text = f"# kept: {join_names([one['name'] for one in kept], 2)}" if kept else ""
    return [Line("kept", "", text, [constant(text)])] if kept else []


def _describe_guard(data: dict[str, Any]) -> tuple[str, bool | None]:
    """Say what a write depended on, and whether that held."""
    kind, values = data["transaction"]["type"], [f["value"] for f in data["transaction"]["facts"]]
    if kind == "stale":
        code, sent, stored = values
        return f"{code} Conflict: it has resourceVersion {sent}, but the key is at {stored}", False
    if kind == "conflict":
        return f"{values[0]} {values[1]}: {values[2]}", False
    if kind == "refused":
        return f"The API server refused the request with {values[0]} {values[1]}", False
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
    elif set(terms) == {("mod", "=", "0")}:
        # A Service is created in one transaction with its address.
        condition = "the keys are new"
    return (f"Stored only if {condition}" + ("" if succeeded else f", {found}")), succeeded
