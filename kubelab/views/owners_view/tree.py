"""Draw the ownership trees, with each Service next to the pods that it selects.

A solid line means "owns" and a dashed line means "selects". Each generation has its own column,
except on narrow screens, where dependents are indented below their owner. If the objects do not
fit, their cards get smaller, and then siblings are summarized as a count.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from kubelab.views.architecture_view.picture.column import draw_card_title
from kubelab.views.architecture_view.picture.pods import identify_pod
from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.diagram import draw_label, get_port
from kubelab.views.core.drawing.evidence import Fact, cite_name, compute, constant
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.marks import GONE, NEW, draw_marked_box, draw_small_mark
from kubelab.views.core.drawing.picture import (
    HEIGHT,
    LINES,
    STACK_BELOW,
    Picture,
    Piece,
    draw_path,
    translate_markup,
)
from kubelab.views.core.drawing.shapes import (
    draw_pod,
    draw_service_outline,
    draw_workload_stripe,
    get_pod_symbol,
)
from kubelab.views.core.frames.words import plural
from kubelab.views.owners_view.places import arrange, get_card_key

Row = dict[str, Any]

TOP, COLUMN_GAP, INDENT, LINE_HEIGHT = 38, 24, 16, 17
# On a narrow screen, the margin for arrows and for the lines from Services.
GUTTER = 40
LARGE, MEDIUM, SMALL = 48, 42, 29
# The distance between cards and the number of siblings to show, until one choice fits.
SIZES = ((LARGE, 5), (MEDIUM, 5), (SMALL, 5), (SMALL, 3), (SMALL, 2))
MAX_TREES = 9
SETTLED = ("ready", "stopped")
# Prefixes of the labels that controllers add automatically.
GENERATED_LABELS = (
    "pod-template-",
    "controller-revision-hash=",
    "controller-uid=",
    "batch.kubernetes.io/",
    "job-name=",
    "statefulset.kubernetes.io/",
    "apps.kubernetes.io/",
)


class Slot(NamedTuple):
    """The place of an object's card, or of the summary of several `rows`."""

    key: str
    rows: list[Row]
    x: float
    line: int
    w: float
    owner: str


class Detail(NamedTuple):
    """How much to show. An owner in the story can have more dependents than the others."""

    pitch: int
    siblings: int
    trees: int = MAX_TREES
    told_siblings: int = 0


class TreeLayout:
    """The slots of trees in which each owner shows a number of its dependents."""

    def __init__(self, width: float, columns: int, detail: Detail) -> None:
        self.is_narrow, self.detail = width < STACK_BELOW, detail
        self.pitch = (width + COLUMN_GAP) / columns
        self.card_width = width - GUTTER if self.is_narrow else self.pitch - COLUMN_GAP
        self.slots: list[Slot] = []

    def place(self, rows: list[Row], most: int, owner: Slot | None = None) -> None:
        """Place up to `most` siblings with their dependents, and a summary of the rest."""
        shown, folded = _split_rows(rows, most)
        for row in shown:
            slot = self._add_slot(get_card_key(row["kind"], row["name"]), [row], owner)
            told = self.detail.told_siblings if _is_told(row) else 0
            self.place(row["children"], max(self.detail.siblings, told), slot)
        if folded:
            self._add_slot(f"more/{owner.key if owner else ''}", folded, owner)

    def _add_slot(self, key: str, rows: list[Row], owner: Slot | None) -> Slot:
        # A dependent keeps its column even if its owner has no card.
        is_owned = owner is not None or all(row["owner"] for row in rows)
        column = 2 if all(row["kind"] == "Pod" for row in rows) else int(is_owned)
        x, indent = 0 if self.is_narrow else column * self.pitch, 0.0
        line = self.slots[-1].line + 1 if self.slots else 0
        if owner is not None and owner.x >= x:
            indent = owner.x - x + INDENT
        elif owner is not None and owner is self.slots[-1]:
            line = owner.line
        owner_key = owner.key if owner else ""
        self.slots.append(Slot(key, rows, x + indent, line, self.card_width - indent, owner_key))
        return self.slots[-1]


def _split_rows(rows: list[Row], most: int) -> tuple[list[Row], list[Row]]:
    """Split rows into those to draw and at least two to summarize, preserving their order."""
    if len(rows) <= most + 1:
        return rows, []
    # While a request travels, `drawn_as` is the row after it, so that the same cards are drawn.
    is_sole_change = sum(row.get("drawn_as", row)["changed"] for row in rows) == 1
    ranked = sorted(range(len(rows)), key=lambda at: _rank_row(rows[at], is_sole_change))
    return [rows[at] for at in sorted(ranked[:most])], [rows[at] for at in sorted(ranked[most:])]


def _rank_row(row: Row, is_sole_change: bool) -> tuple[bool, ...]:
    """Rank search matches first, and then what the story is about, so that few cards come and go.

    If a step is about several pods, their summary is marked instead of making room for them.
    """
    family = [one.get("drawn_as", one) for one in iter_rows([row])]
    own, is_pod = family[0], row.get("kind") == "Pod"
    is_changed = any(one["changed"] for one in family)
    is_told = _is_told(row)
    state = own.get("state", row["state"])
    return (
        not row.get("hit"),
        not (is_changed and (is_sole_change or not is_pod)),
        is_pod and _is_past(own),
        is_pod and state != "failed",
        not is_told,
        not is_told and state in SETTLED,
    )


def _is_told(row: Row) -> bool:
    """Check whether the story has changed an object or one of its dependents."""
    family = (one.get("drawn_as", one) for one in iter_rows([row]))
    return any(one["mark"] for one in family)


def _is_past(row: Row) -> bool:
    """Check for an object that an earlier step has deleted."""
    row = row.get("drawn_as", row)
    return bool(row.get("is_gone")) and not row["changed"]


def iter_rows(rows: list[Row]) -> Iterator[Row]:
    """Iterate over some objects and all of their dependents."""
    for row in rows:
        yield row
        yield from iter_rows(row.get("children", []))


def _list_services(data: Row) -> list[Row]:
    return [*data["services"], *data["gone_services"]]


def _count_rows(rows: list[Row]) -> Fact:
    """Count the objects that some rows represent. Placeholders exist only after the step."""
    names = (cite_name(row.get("kind", "Service"), row["name"], row["read_at"]) for row in rows)
    return compute("count", *names)


def _choose_layout(data: Row, width: float) -> tuple[TreeLayout, int]:
    """Return the most detailed layout that fits, and the distance between its cards."""
    rows = list(iter_rows([*data["trees"], *data["gone"]]))
    everything = arrange(rows)
    details = [Detail(*size) for size in SIZES]
    # In a large app, the workloads that the story leaves alone make room for its pods.
    if told := sum(map(_is_told, everything)):
        details += [Detail(SMALL, 1, count, 3) for count in range(MAX_TREES, told - 1, -1)]
    details += [Detail(SMALL, 1, count) for count in range(MAX_TREES, 0, -1)]
    choices = [(everything, detail) for detail in details]
    if any(map(_is_past, rows)):
        # The details of the objects that exist are worth more than the places of the others.
        homes = {row["home"] for row in rows if not _is_past(row)}
        current = arrange(
            row
            for row in rows
            if not _is_past(row) or get_card_key(row["kind"], row["name"]) in homes
        )
        choices[2:2] = [(current, detail) for detail in details[:2]]
    for roots, detail in choices:
        layout = TreeLayout(width, 4 if _list_services(data) else 3, detail)
        layout.place(roots, detail.trees)
        lines = layout.slots[-1].line + 1 if layout.slots else 0
        if layout.is_narrow or TOP + lines * detail.pitch <= HEIGHT + 4:
            break
    return layout, detail.pitch


def draw(data: Row, width: float) -> Picture:
    if not (data["trees"] or data["gone"] or _list_services(data) or data["who"]):
        where = f"in namespace {data['namespace']}" if data["namespace"] else "here"
        hint = f"There are no workloads {where} yet. Add an app first."
        return diagram.draw_empty_picture(hint, width)
    picture, (layout, pitch) = Picture(HEIGHT, width=width), _choose_layout(data, width)
    cards: dict[str, Piece] = {}
    # Each object's card, or the summary that counts it.
    holders: dict[str, Piece] = {}
    for slot in layout.slots:
        y = TOP + slot.line * pitch
        if not layout.is_narrow and y + pitch > HEIGHT + 4:
            break
        card = cards[slot.key] = _draw_slot(picture, data, slot, y, pitch - 5)
        held = iter_rows(slot.rows) if len(slot.rows) > 1 else slot.rows
        holders |= {get_card_key(row["kind"], row["name"]): card for row in held}
        if slot.owner and card.body and any(row["is_linked"] for row in slot.rows):
            owner, end = cards[slot.owner], get_port(card, "left")
            is_beside = card.x > owner.x + owner.w
            start = get_port(owner, "right") if is_beside else (owner.x + 8, owner.y + owner.h)
            bend = card.x - COLUMN_GAP / 2 if is_beside else start[0]
            route = [start, (bend, start[1]), (bend, end[1]), end]
            picture.add(f"owns/{slot.key}", 0, 0, _draw_line(route), layer=LINES)
        elif slot.owner and card.body:
            # The lines to its former siblings pass close by, and must not seem to lead to it.
            left, middle = get_port(card, "left")
            cross = diagram.draw_verdict(left - 6, middle, passed=False)
            picture.add(f"released/{slot.key}", 0, 0, cross)
    _draw_services(picture, data, layout, holders, is_small=pitch == SMALL)
    _draw_top_row(picture, data, layout, holders)
    return picture


def _draw_line(route: list[diagram.Point], dash: str = "") -> str:
    return draw_path(diagram.build_route_path(route), stroke="line", dash=dash)


def _draw_pod(row: Row, w: float, h: float, tone: str, state: str) -> str:
    """Draw a pod and its name. A `tone` marks the card that the step wrote."""
    body = diagram.draw_card(0, 0, w, h, tone=tone, active=bool(tone), failed=state == "failed")
    if row.get("is_gone") and not tone:
        body = draw_marked_box(0, 0, w, h, GONE)
    icon = draw_pod(get_pod_symbol(state, row["word"]), 8, row["tone"])
    body += translate_markup(16, 12.5, icon + draw_small_mark(8, row["mark"]))
    name = identify_pod(row, w - 36)
    ink = diagram.get_deep_shade(tone or ("muted" if state in ("stopped", "leaving") else "ink"))
    return body + draw_label(30, 17, name, w - 36, fill=ink)


def _draw_owner(row: Row, w: float, h: float, tone: str, state: str) -> str:
    """Draw an object as the card that it has in the map's etcd."""
    body = draw_marked_box(0, 0, w, h, GONE if state == "leaving" else row["mark"])
    if tone:
        body = diagram.draw_card(0, 0, w, h, tone=tone, active=True, radius=6)
    # A card that has changed or gone shows that by its outline.
    title = _draw_title(row["kind"], _name_owner(row), w, NEW if row["mark"] == NEW else "")
    return body + draw_workload_stripe(h, row["tone"]) + title


def _name_owner(row: Row) -> str:
    """Leave out the start of a name if the owner's card beside it shows that."""
    name, prefix = str(row["short"]), f"{row['owner'].partition(' ')[2]}-"
    return name.replace(prefix, "…", 1) if name.startswith(prefix) else name


def _fits_kind(kind: str, name: str, w: float) -> bool:
    return name.startswith("…") or measure_text(kind, 12) + measure_text(name, 12, True) <= w - 20


def _draw_title(kind: str, name: str, w: float, mark: str) -> str:
    """Draw a kind and a name, or only the name if that needs the room."""
    title = draw_label(9, 16.5, name, w - 16, size=12, bold=True)
    if _fits_kind(kind, name, w):
        title = translate_markup(1, 2, draw_card_title(kind, name, w - 16, mark))
    return title + (translate_markup(w - 10, 7, draw_small_mark(8, mark)) if mark else "")


def _draw_details(lines: list[str], w: float, h: float, tone: str, state: str) -> str:
    ink = "deep-alarm" if state == "failed" else "ink" if tone else "muted"
    return "".join(
        draw_label(9, min(18 + LINE_HEIGHT * number, h - 5), line, w - 14, size=12, fill=ink)
        for number, line in enumerate(lines[: int(h // LINE_HEIGHT) - 1], 1)
    )


def _draw_slot(picture: Picture, data: Row, slot: Slot, y: float, h: float) -> Piece:
    row, box = slot.rows[0], (slot.key, slot.x, y, slot.w, h)
    if len(slot.rows) > 1:
        caption, facts = _summarize_rows(slot.rows)
        tone = next(filter(None, (one.get("writer") for one in iter_rows(slot.rows))), "")
        body = diagram.draw_card(0, 0, slot.w, h, tone=tone, active=True) if tone else ""
        body += draw_label(8, h / 2 + 4.5, caption, slot.w - 8, fill="muted")
        return picture.put(*box, body, stands_for=("apiserver-*",), label=caption, facts=facts)
    if row.get("ghost"):
        # Reserve the position of an object that is about to be created.
        return picture.put(*box, "")
    state = "leaving" if row["fate"] == "would be deleted" else row["state"]
    tone = row.get("writer") or ("you" if row["hit"] else "")
    draw_object = _draw_pod if row["kind"] == "Pod" else _draw_owner
    lines = [row["fate"] or _describe_object(data, row, slot.w - 14)]
    return picture.put(
        *box,
        draw_object(row, slot.w, h, tone, state) + _draw_details(lines, slot.w, h, tone, state),
        stands_for=("apiserver-*",),
        # As on the map, an object that is gone cannot be selected.
        kind="" if _is_past(row) else row["kind"],
        name="" if _is_past(row) else row["name"],
        state=state,
        glides=True,
        event=data["event"] if row["changed"] else None,
        label=f"{row['kind']} {row['short']}, {row['fate'] or row['word']}",
        facts=tuple(row["facts"]),
    )


def _describe_object(data: Row, row: Row, room: float) -> str:
    """Give an owner's status, or a pod's status and labels, as far as they fit."""
    parts = [row["word"], row["revision"] and f"revision {row['revision']}"]
    if row["kind"] == "Pod":
        selectors = (one["selector"] for one in _list_services(data))
        keys = {label.partition("=")[0] for selector in selectors for label, _ in selector}
        labels = [label for label in row["labels"] if not label.startswith(GENERATED_LABELS)]
        selected = [one for one in labels if one in row["fresh"] or one.partition("=")[0] in keys]
        parts = sorted(
            [row["word"], *(selected or labels[:1])], key=lambda x: x not in row["fresh"]
        )
    elif not _fits_kind(row["kind"], _name_owner(row), room + 14):
        parts.insert(1, row["kind"])
    parts = [part for part in parts if part]
    while len(parts) > 1 and measure_text(", ".join(parts), 12) > room:
        parts.pop()
    return ", ".join(parts)


def _summarize_rows(rows: list[Row]) -> tuple[str, tuple[Fact, ...]]:
    """Describe the siblings that were left out."""
    if all(row.get("is_gone") for row in rows):
        return f"{len(rows)} more deleted", (_count_rows(rows),)
    rows = [row for row in rows if not row.get("is_gone")]
    unready = [row for row in rows if row["state"] not in SETTLED]
    kinds = {row["kind"].replace("Pod", "pod") for row in rows}
    caption = plural(len(rows), f"more {min(kinds) if len(kinds) == 1 else 'object'}")
    if rows[0]["fate"]:
        caption = f"{len(rows)} more {rows[0]['fate']}"
    elif unready:
        caption = f"{len(rows)} more, {len(unready)} not ready"
    elif kinds == {"pod"} and all(row["state"] == "ready" for row in rows):
        caption += ", all ready"
    return caption, (_count_rows(rows), _count_rows(unready))


def _describe_service(service: Row, *, is_small: bool) -> list[str]:
    """Return the lines of a Service's card, which is never small if it selects nothing."""
    if service.get("is_gone"):
        return [service["short"]] if is_small else [service["short"], service["word"]]
    selector = [f"selects {label}" for label, _ in service["selector"][:3]]
    if service["fits"]:
        status = f"{service['ready']} of {service['endpoints']} endpoints ready"
        return [service["short"]] if is_small else [service["short"], *selector, status]
    closest = [f"a pod has {label}" for label, matches in service["near_labels"] if not matches]
    return [service["short"], *selector, "but no pod matches", *closest[:2]]


def _draw_services(
    picture: Picture, data: Row, layout: TreeLayout, cards: dict[str, Piece], *, is_small: bool
) -> None:
    """Draw each Service near the first pod that it selects, with a line to each of its pods."""

    def find_cards(service: Row, names: list[str]) -> dict[str, Piece]:
        namespace = service["name"].partition("/")[0]
        keys = (get_card_key("Pod", f"{namespace}/{name}") for name in names)
        return {cards[key].key: cards[key] for key in keys if key in cards}

    def find_position(service: Row) -> float:
        final = service.get("drawn_as", service)
        near = [*final["fits"], *final["lost"], *final["former"], final["near"]]
        return min((card.y for card in find_cards(service, near).values()), default=HEIGHT)

    def measure(service: Row) -> float:
        return SMALL + 19 * len(_describe_service(service, is_small=is_small)[1:])

    services = [
        {"state": "ready" if one["fits"] else "failed"} | one for one in _list_services(data)
    ]
    services.sort(key=find_position)
    for most in range(9, -1, -1):
        shown, folded = _split_rows(services, most)
        needed = sum(map(measure, shown)) + SMALL * bool(folded)
        if layout.is_narrow or TOP + needed <= HEIGHT + 4:
            break
    w = layout.card_width
    x, y = (0, picture.height + 8) if layout.is_narrow else (picture.width - w, TOP)
    for number, service in enumerate(shown):
        if (wanted := find_position(service)) < HEIGHT:
            y = max(y, min(wanted, HEIGHT + 4 - needed))
        h = measure(service)
        if not service.get("ghost"):
            lines = _describe_service(service, is_small=is_small)
            start = _draw_service(picture, data, service, lines, (x, y, w, h - 5))
            bend = w + 8 + 3 * number if layout.is_narrow else x - 8 - 3 * (number % 4)
            start = (w, start[1]) if layout.is_narrow else start
            lost, matching = (find_cards(service, service[name]) for name in ("lost", "fits"))
            for key, card in () if service.get("is_gone") else (lost | matching).items():
                end = get_port(card, "right")
                body = _draw_line([start, (bend, start[1]), (bend, end[1]), end], "4 3")
                if key not in matching:
                    body += diagram.draw_verdict(end[0] + 7, end[1], passed=False)
                verb = "selects" if key in matching else "lost"
                picture.add(f"{verb}/{service['name']}/{key}", 0, 0, body, layer=LINES)
        y, needed = y + h, needed - h
    if folded:
        body = diagram.draw_heading(8, 17, plural(len(folded), "more Service"), w)
        picture.put("more/services", x, y, w, 24, body, facts=(_count_rows(folded),))


def _draw_service(
    picture: Picture, data: Row, service: Row, lines: list[str], box: tuple[float, ...]
) -> diagram.Point:
    """Draw a Service's card, and return the point where its lines start."""
    x, y, w, h = box
    state = service["state"]
    state = "working" if state == "ready" and not service["ready"] else state
    tone = service.get("writer", "")
    shade = "alarm" if state == "failed" else tone
    fill, stroke = diagram.get_tint(shade), diagram.get_deep_shade(shade or "edge")
    body = draw_service_outline(w, h, fill=fill, stroke=stroke, is_active=bool(tone))
    body += _draw_title("Service", lines[0], w, "" if service.get("is_gone") else service["mark"])
    picture.put(
        f"svc/{service['name']}",
        x,
        y,
        w,
        h,
        body + _draw_details(lines[1:], w, h, tone, state),
        stands_for=("apiserver-*",),
        kind="" if service.get("is_gone") else "Service",
        name="" if service.get("is_gone") else service["name"],
        state=state,
        event=data["event"] if service["changed"] else None,
        label=f"Service {', '.join(_describe_service(service, is_small=False))}",
        facts=() if service.get("is_gone") else tuple(service["facts"]),
    )
    return x, y + min(h / 2, (LARGE - 5) / 2)


def _find_entry(picture: Picture, card: Piece) -> tuple[float, diagram.Point]:
    """Return the lane beside a card in which arrows come down, and the point where they end."""
    is_last = card.x + card.w > picture.width - 1
    tip = get_port(card, "left" if is_last else "right", 0.25)
    return tip[0] + (-16 if is_last else 16), tip


def _draw_actor(picture: Picture, data: Row, holders: dict[str, Piece]) -> None:
    """Draw who acts, above the first marked card, with its request to each card that it writes."""
    who, width = data["who"], picture.width

    def find_card(key: str) -> Piece | None:
        return holders.get(key) or picture.piece(key)

    arrows = {card.key: (card, one) for one in who["arrows"] if (card := find_card(one["target"]))}
    marked = (row for row in iter_rows(data["trees"]) if row.get("writer"))
    keys = [*arrows, *(get_card_key(row["kind"], row["name"]) for row in marked)]
    first = next(filter(None, map(find_card, keys)), None)
    trunk = _find_entry(picture, first)[0] if first else width * 0.75
    w = min(measure_text(who["label"], 13, True) + 26, width - 90)
    x = max(min(trunk - w / 2, width - w), 0)
    body = diagram.draw_component(w, 26, who["label"], who["actor"], active=True)
    named: Row = {"kind": "actor", "actor": who["actor"], "label": who["label"]}
    picture.put("who", x, 1, w, 26, body, stands_for=tuple(who["names"]), **named)
    if data.get("still"):
        return
    words = who["text"]
    for card, arrow in arrows.values():
        lane, tip = _find_entry(picture, card)
        branch = [(trunk, 32), (lane, 32)] if lane != trunk else []
        diagram.add_arrow(
            picture,
            "who",
            card.key,
            [(trunk, 27), *branch, (lane, tip[1]), tip],
            sender=arrow["sender"],
            receiver=arrow["receiver"],
            tone=who["actor"],
            words=words,
            event=arrow["event"],
            at=(x - measure_text(words, 12) / 2 - 10, 14),
        )
        words = ""
    if not arrows and (room := x - 10) > 0:
        ink = diagram.get_deep_shade(who["actor"])
        body = draw_label(room, 18, words, room, size=12, fill=ink, anchor="end")
        picture.add("deed", 0, 0, body, facts=(constant(words),))


def _draw_top_row(
    picture: Picture, data: Row, layout: TreeLayout, holders: dict[str, Piece]
) -> None:
    """Draw a previewed deletion, or the step's actor with its requests, or else the headings."""
    if data["deletion"]:
        body, _ = diagram.draw_paragraph(0, 13, data["deletion"], picture.width, max_lines=2)
        picture.add("preview", 0, 0, body, facts=(constant(data["deletion"]),))
    elif data["who"]:
        _draw_actor(picture, data, holders)
    elif not layout.is_narrow:
        headings = ("Workloads", "", "Their pods", "Services that select them")
        body = "".join(
            diagram.draw_heading(column * layout.pitch + 8, 26, heading, layout.card_width)
            for column, heading in enumerate(headings[: 4 if _list_services(data) else 3])
        )
        picture.add("headings", 0, 0, body)
