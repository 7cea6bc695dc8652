"""Draw the panel beside the grid: the current transaction, its diff and the path that it took."""

from __future__ import annotations

import re
from typing import Any

from kubelab.views.core.changes import BOOKKEEPING, MINOR_FIELDS, split_path
from kubelab.views.core.diagram import (
    add_arrow,
    draw_heading,
    draw_heptagon,
    draw_label,
    draw_paragraph,
    draw_verdict,
    get_deep_shade,
    get_port,
    get_tint,
)
from kubelab.views.core.evidence import Fact, constant
from kubelab.views.core.fonts import clip_text, measure_text
from kubelab.views.core.palette import get_actor, get_label
from kubelab.views.core.picture import GROUND, STACK_BELOW, Picture, draw_rect
from kubelab.views.core.words import plural
from kubelab.views.etcd_view.model import split_key
from kubelab.views.etcd_view.reading import ReadResult
from kubelab.views.etcd_view.watchers import name_component

PADDING, LINE_HEIGHT = 10, 16
CHIP_HEIGHT, CHIP_GAP = 24, 22
# The space at the bottom of the panel for the path of the messages.
PATH_HEIGHT = 78
COMPARISON = re.compile(r'(\w+)\(".*?"\) (\S+) "(.*?)"(?: and |$)', re.S)
TARGETS = {"mod": "mod_revision", "create": "create_revision"}
SIGNS = {"created": "+", "changed": "~", "deleted": "−"}


class PanelBuilder:
    """Adds sections to the panel from top to bottom."""

    def __init__(self, picture: Picture, x: float, y: float, width: float, height: float) -> None:
        self.picture, self.x, self.y = picture, x + PADDING, y + PADDING
        self.width, self.bottom = width - 2 * PADDING, y + height

    def add(self, key: str, body: str, height: float, facts: list[Fact], **data: Any) -> None:
        """Add a piece below the previous one."""
        self.picture.put(key, self.x, self.y, self.width, height, body, facts=tuple(facts), **data)
        self.y += height

    def add_heading(self, words: str) -> None:
        """Start a section."""
        self.add(f"heading/{words}", draw_heading(0, 20, words, self.width), 26, [])

    def add_text(
        self, key: str, words: str, facts: list[Fact], *, fill: str = "ink", lines: int = 6
    ) -> None:
        """Add a paragraph."""
        body, height = draw_paragraph(0, 13, words, self.width, max_lines=lines, fill=fill)
        self.add(key, body, height + 4, facts)

    def add_omitted(self, count: int, noun: str) -> None:
        """Say how many items have no room."""
        words = f"… and {plural(count, f'more {noun}')}"
        body = draw_label(0, 12, words, self.width, size=11, fill="muted")
        self.add("more", body, 14, [constant(count)])

    def add_title(
        self,
        title: str,
        caption: str,
        facts: list[Fact],
        kind: str = "",
        tone: str = "api",
        **data: Any,
    ) -> None:
        """Add the title, with the symbol of a kind if there is one."""
        x = 34 if kind else 0
        body = draw_heptagon(14, 16, kind, tone=tone) if kind else ""
        body += draw_label(x, 13, title, self.width - x, size=13, bold=True)
        body += draw_label(x, 29, caption, self.width - x, size=11, fill="muted")
        self.add("title", body, 34, facts, **data)


def add_panel(
    picture: Picture, data: dict[str, Any], x: float, y: float, width: float, height: float
) -> None:
    """Draw the panel for the current step."""
    box = PanelBuilder(picture, x, y, width, height)
    _add_sections(box, data)
    if picture.width < STACK_BELOW:
        height = box.y - y + PADDING
    background = draw_rect(0, 0, width, height, radius=8, fill="paper", stroke="rule", width=1)
    picture.put("panel", x, y, width, height, background, layer=GROUND)


def _add_sections(box: PanelBuilder, data: dict[str, Any]) -> None:
    current = data["current"]
    if "read" in data:
        _add_read(box, data["read"])
        return
    if data["since"]:
        _add_comparison(box, data["since"])
        return
    if data["expiry"]:
        _add_expired_watch(box, data["expiry"])
    elif current is None:
        words = "There is no recent write to show. Press Step, put a key or choose a scene."
        box.add_text("idle", words, [], fill="muted")
        return
    elif current["verb"] == "compact":
        _add_compaction(box, data["transaction"]["facts"][0])
    else:
        _add_key_title(box, data)
        _add_transaction(box, data)
        _add_diff(box, data)
    if box.picture.width >= STACK_BELOW:
        box.y = box.bottom - PATH_HEIGHT
    _add_path(box, data)
    if current and current["key"] and not data["expiry"] and data["value"]["exists"]:
        body = draw_label(
            0, 18, "Show the whole value", box.width, size=11, fill=get_deep_shade("api")
        )
        box.add("link", body, 20, [], kind="key", name=current["key"], label="Show the whole value")


def _add_key_title(box: PanelBuilder, data: dict[str, Any]) -> None:
    value, key = data["value"], data["current"]["key"]
    facts, caption = [constant(key)], "does not exist"
    if "version" in value:
        facts += [value["create_revision"], value["version"]]
        caption = f"created at {value['create_revision']['value']} · "
        caption += f"version {value['version']['value']}" if value["exists"] else "now deleted"
    tone = next((row.get("tone") for row in data["rows"] if row.get("key") == key), None)
    box.add_title(
        split_key(key)[1],
        caption,
        facts,
        data["kind"],
        tone or "api",
        shapes="object" if data["kind"] else "",
    )
    if took := data["current"].get("took_ms"):
        words = f"This write took {took['value']:.0f} ms to commit."
        box.add_text("took", words, [took], fill=get_deep_shade("alarm"))
    if lease := value["lease"]:
        words = f"Lease: {lease['left']['value']:.0f} of {lease['ttl']['value']} s left"
        box.add_text("lease", words, list(lease.values()), fill=get_deep_shade("etcd"))


def _add_transaction(box: PanelBuilder, data: dict[str, Any]) -> None:
    kind, facts = data["transaction"]["type"], data["transaction"]["facts"]
    values = [fact["value"] for fact in facts]
    if kind == "conflict":
        box.add_heading("Rejected by the API server")
        box.add_text("status", f"{values[0]} {values[1]}", facts, fill=get_deep_shade("alarm"))
        box.add_text("reason", str(values[2]), facts, lines=8)
    elif kind in ("expired", "revoked"):
        box.add_heading("Lease")
        lease = f"Its lease of {values[1]} s" if values[1:] else "Its lease"
        cause = "ran out" if kind == "expired" else "was revoked"
        words = f"{lease} {cause}, so etcd deleted the {plural(values[0], 'key')} attached to it."
        box.add_text("reason", words, facts)
    elif kind == "compare":
        _add_comparison_of_revisions(box, data, facts)


def _add_comparison_of_revisions(
    box: PanelBuilder, data: dict[str, Any], facts: list[Fact]
) -> None:
    compare, succeeded, expected, actual = (fact["value"] for fact in facts)
    box.add_heading("Transaction")
    terms = COMPARISON.findall(compare)
    conditions = [
        f"{TARGETS.get(target, target)} {sign} {operand}" for target, sign, operand in terms
    ]
    is_write = data["current"]["verb"] == "write"
    action = "delete the key" if data["value"]["what"] == "deleted" else "put the new value"
    lines = [(f"if   {conditions[0]}" if conditions else compare, "ink")]
    lines += [(f"and  {condition}", "ink") for condition in conditions[1:2]]
    lines += [(f"and  {len(conditions) - 2} more", "ink")] if conditions[2:] else []
    facts = [*facts, constant(len(conditions[2:]))]
    if succeeded:
        lines.append((f"then {action}", "ink"))
    else:
        lines += [
            ("then (skipped)", "muted"),
            (f"else {action if is_write else 'write nothing'}", "ink"),
        ]
    height = len(lines) * LINE_HEIGHT + 8
    body = draw_rect(
        0, 0, box.width, height, radius=6, fill="soft" if succeeded else get_tint("alarm")
    )
    for index, (words, ink) in enumerate(lines):
        body += draw_label(
            6, 16 + index * LINE_HEIGHT, words, box.width - 30, size=11, mono=True, fill=ink
        )
    body += draw_verdict(box.width - 13, 12, passed=succeeded, r=7)
    box.add("transaction", body, height + 2, facts, shapes="passed" if succeeded else "rejected")
    if not succeeded and actual is not None and actual != expected:
        if not actual:
            words = "The comparison fails because the key does not exist."
        elif expected:
            words = f"The comparison fails because the key was modified again at revision {actual}."
        else:
            words = f"The comparison fails because the key already exists, at revision {actual}."
        box.add_text("reason", words, facts, fill=get_deep_shade("alarm"))
        if expected and actual and len(data["current"]["messages"]) > 1:
            words = "The API server now retries with the latest value, or responds with a conflict."
            box.add_text("consequence", words, [], fill="muted")


def _add_diff(box: PanelBuilder, data: dict[str, Any]) -> None:
    if data["current"]["verb"] != "write":
        return
    box.add_heading("What changed")
    if count := data["current"].get("key_count"):
        words = f"This is one of {count['value']} keys in the revision."
        box.add_text("key count", words, [count], fill="muted")
    if not any(field["old"] or field["new"] for field in data["fields"]):
        is_update = data["value"]["what"] == "changed"
        words = "No field has a different value." if is_update else "The value is empty."
        box.add_text("unchanged", words, [], fill="muted")
    # Fields with the same parent are listed together, below the parent's path. Minor fields,
    # such as timestamps, stay at the end.
    groups: dict[tuple[str, bool], list[dict[str, Any]]] = {}
    for field in data["fields"]:
        is_minor = field["path"].endswith((*BOOKKEEPING, *MINOR_FIELDS))
        groups.setdefault((split_path(field["path"])[0], is_minor), []).append(field)
    fields = [
        (parent if field is group[0] else "", field)
        for (parent, _), group in groups.items()
        for field in group
    ]
    remaining = data["value"]["field_count"]
    for parent, field in fields:
        body, height = _draw_field(parent, field, box.width)
        if box.y + height + 14 * (remaining > 1) > box.bottom - PATH_HEIGHT:
            break
        facts = [*field["facts"], constant(field["path"])]
        box.add(f"field/{field['path']}", body, height, facts, label=field["path"])
        remaining -= 1
    if remaining:
        box.add_omitted(remaining, "field")


def _draw_field(parent: str, field: dict[str, Any], width: float) -> tuple[str, float]:
    """Draw the old and new values of a field as lines of a diff, below its parent if given."""
    body, y = "", 0.0
    if parent:
        parts = parent.split(".")
        while parts[1:] and measure_text(f"{parent}:", 11, mono=True) > width:
            parts.pop(0)
            parent = "…" + ".".join(parts)
        body, y = (
            draw_label(0, 12, f"{parent}:", width, size=11, mono=True, fill="muted"),
            LINE_HEIGHT,
        )
    name = split_path(field["path"])[1] or "value"
    old, new = (" ".join(field[version].split()) for version in ("old", "new"))
    if measure_text(f"+ {name}: {max(old, new, key=len)}", 11, mono=True) > width - 8:
        old, new = _drop_common_words(old, new)
    for sign, value, tone in (("−", old, "alarm"), ("+", new, "controllers")):
        if value:
            # Shorten the name and the value separately, so that both stay recognizable.
            room = max(width - 8 - measure_text(f"+ : {value}", 11, mono=True), width * 0.45)
            start = f"{sign} {clip_text(name, room, 11, mono=True)}: "
            value = clip_text(value, width - 8 - measure_text(start, 11, mono=True), 11, mono=True)
            body += draw_rect(0, y, width, LINE_HEIGHT, radius=0, fill=get_tint(tone))
            body += draw_label(4, y + 12, start + value, width - 6, size=11, mono=True)
            y += LINE_HEIGHT
    return body, y


def _drop_common_words(old: str, new: str) -> tuple[str, str]:
    """Leave out the words with which two texts begin and end, so that their difference shows."""
    one, other = old.split(" "), new.split(" ")
    start = end = ""
    while one[1:] and other[1:] and one[0] == other[0]:
        one, other, start = one[1:], other[1:], "… "
    while one[1:] and other[1:] and one[-1] == other[-1]:
        one, other, end = one[:-1], other[:-1], " …"
    return start + " ".join(one) + end, start + " ".join(other) + end


def _add_read(box: PanelBuilder, read: ReadResult) -> None:
    """Show a key as it was at a revision."""
    facts, fields = read["facts"], read["fields"]
    box.add_title(split_key(read["key"])[1], f"at revision {read['revision']}", facts)
    ink = get_deep_shade("alarm") if read["is_compacted"] else "ink"
    box.add_text("reason", read["sentence"], facts, fill=ink)
    for index, field in enumerate(fields):
        if box.y + 56 > box.bottom:
            box.add_omitted(len(fields) - index, "field")
            break
        path, text = field["path"], " ".join(field["fact"]["value"].split())
        body = draw_label(0, 16, f"{path or 'value'}:", box.width, size=11, mono=True, fill="muted")
        body += draw_label(10, 31, text, box.width - 10, size=13, mono=True, bold=True)
        box.add(f"read/{path}", body, 34, [field["fact"], constant(path)])


def _add_compaction(box: PanelBuilder, revision: Fact) -> None:
    box.add_title("Compaction", f"up to revision {revision['value']}", [revision])
    box.y += 8
    words = (
        f"etcd discards the versions that had been replaced or deleted by revision "
        f"{revision['value']}. Every key keeps its current value."
    )
    box.add_text("reason", words, [revision])
    words = f"A read or a watch that starts before revision {revision['value']} now fails."
    box.add_text("consequence", words, [revision])


def _add_expired_watch(box: PanelBuilder, expiry: dict[str, Any]) -> None:
    start, oldest = expiry["from"], expiry["oldest"]
    facts = expiry["facts"]
    if expiry["direct"]:
        box.add_title("Watch canceled", "required revision has been compacted", [])
        reason = f"etcd has compacted its history up to revision {oldest}"
    else:
        box.add_title("410 Gone", "too old resource version", [constant(410)])
        reason = f"the API server's watch cache only goes back to revision {oldest}"
    box.y += 8
    request = f"The watch starts at revision {start}" if start else "The watch is behind"
    box.add_text("reason", f"{request}, but {reason}.", facts, fill=get_deep_shade("alarm"))
    box.add_text(
        "consequence", "The client must list the keys again, and then watch from there.", []
    )


def _add_comparison(box: PanelBuilder, since: dict[str, Any]) -> None:
    """List the keys that differ between two revisions."""
    rows = since["rows"]
    caption = f"{plural(len(rows), 'key')} changed"
    box.add_title(f"Revision {since['from']} to {since['to']}", caption, since["facts"])
    for index, row in enumerate(rows):
        if box.y + 50 > box.bottom:
            box.add_omitted(len(rows) - index, "key")
            break
        words = f"{SIGNS[row['what']]} {row['key'].removeprefix('/registry/')}"
        body = draw_label(0, 14, words, box.width, size=11, mono=True)
        if row["fields"]:
            body += draw_label(13, 28, row["fields"], box.width - 13, size=11, fill="muted")
        facts = [*row["facts"], constant(row["key"])]
        box.add(
            f"difference/{row['key']}",
            body,
            32 if row["fields"] else 18,
            facts,
            kind="difference",
            name=row["key"],
        )


def _add_path(box: PanelBuilder, data: dict[str, Any]) -> None:
    """Draw the components that the step's messages pass through, with an arrow for each message."""
    is_watch = data["notification"] is not None
    current = data["current"]
    messages = [data["notification"]] if is_watch else current["messages"]
    is_write = current is not None and current["verb"] == "write"
    box.add_heading(
        "Latest notification" if is_watch else "Who wrote it" if is_write else "Who requested it"
    )
    names = (
        [messages[0][0]["value"], *(message[1]["value"] for message in messages)]
        if messages
        else [current["who"]]
    )
    titles = [_name_chip(name, len(names)) for name in names]
    widths = [measure_text(title, 11) + 10 for title in titles]
    room = box.width - CHIP_GAP * (len(names) - 1)
    widest = widths.index(max(widths))
    widths[widest] -= max(sum(widths) - room, 0)
    gap = min((box.width - sum(widths)) / max(len(names) - 1, 1), 48)
    x, chips = box.x, []
    for index, (name, title, w) in enumerate(zip(names, titles, widths, strict=True)):
        tone = get_actor(name)
        body = draw_rect(
            0,
            0,
            w,
            CHIP_HEIGHT,
            radius=6,
            fill=get_tint(tone),
            stroke=get_deep_shade(tone),
            width=1,
        )
        body += draw_label(w / 2, 16, title, w - 6, size=11, anchor="middle")
        piece = box.picture.put(
            f"path/{index}",
            x,
            box.y,
            w,
            CHIP_HEIGHT,
            body,
            shapes="component",
            kind="call",
            name=name,
            label=name_component(name),
            actor=tone,
            stands_for=(name,),
        )
        chips.append(piece)
        x += w + gap
    for index, (sender, receiver) in enumerate(() if data["in_flight"] else messages):
        source, target = chips[index], chips[index + 1]
        add_arrow(
            box.picture,
            source.key,
            target.key,
            [get_port(source, "right"), get_port(target, "left")],
            sender=sender,
            receiver=receiver,
            tone=get_actor(sender["value"]),
            dashed=is_watch,
            failed=bool(data["expiry"]),
            beat=index + 1,
        )
    box.y += CHIP_HEIGHT


def _name_chip(name: str, count: int) -> str:
    """Name a component briefly, because up to three names share the width of the panel."""
    role = name.partition("/")[0]
    if role == "kubelets":
        return "kubelets"
    if role == "controller-manager":
        return "controllers" if count > 2 else "controller manager"
    if count > 2 and role.startswith(("apiserver", "etcd")):
        return "API server" if role.startswith("apiserver") else "etcd"
    if role in ("you", "scheduler"):
        return get_label(name)
    return name_component(role if count > 2 else name)
