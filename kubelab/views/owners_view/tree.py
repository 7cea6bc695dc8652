"""Draw the ownership trees, with each Service next to the pods that it selects.

A solid line means "owns" and a dashed line means "selects". Each generation has its own column,
except on narrow screens, where dependents are indented below their owner. The component that wrote
the step's object appears at the top. Siblings that do not fit are summarized as a count.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from kubelab.views.core import diagram
from kubelab.views.core.evidence import Fact, cite_name, cite_object, compute
from kubelab.views.core.fonts import clip_text, measure_text, shorten_name, shorten_names, wrap_text
from kubelab.views.core.picture import (
    GROUND,
    HEIGHT,
    LINES,
    ROW_HEIGHT,
    STACK_BELOW,
    Picture,
    Piece,
    draw_path,
    draw_rect,
    draw_text,
    format_number,
    translate_markup,
)
from kubelab.views.core.shapes import (
    draw_chip,
    draw_cross,
    draw_highlighted,
    draw_pod,
    get_pod_symbol,
    measure_chip,
)
from kubelab.views.core.words import plural

# From this width on, each generation has its own column, and so do the Services.
BESIDE = COLUMNS = STACK_BELOW
# In the stacked layout, the margin for arrows and the indentation of a dependent.
GUTTER, INDENT = 112.0, 22.0
COLUMN_GAP = 28.0
CARD_HEIGHT, PITCH, SUMMARY_HEIGHT = 42.0, 46.0, 30.0
MAX_TREES = 8
# The maximum height of the picture with a row of inputs, and without one.
MAX_HEIGHT_WITH_INPUTS, MAX_HEIGHT = HEIGHT - ROW_HEIGHT, HEIGHT
# The left edge of a card's text.
LEFT = 35.0
API_SERVERS = ("apiserver-*",)
# Prefixes of the labels that controllers add automatically.
GENERATED_LABELS = (
    "pod-template-hash=",
    "controller-revision-hash=",
    "pod-template-generation=",
    "controller-uid=",
    "batch.kubernetes.io/",
    "job-name=",
    "statefulset.kubernetes.io/",
    "apps.kubernetes.io/",
)


@dataclass
class TreeLayout:
    """The layout of the trees and Services at a given width."""

    width: float
    # The maximum numbers of dependents per owner and of trees.
    shown: int = 5
    trees: int = MAX_TREES
    has_services: bool = True
    max_height: float = MAX_HEIGHT
    # Maps each pod to its card, or to the summary that counts it.
    pods: dict[str, Piece] = field(default_factory=dict)
    # The positions reserved for pods that the step is about to create.
    coming: dict[str, Piece] = field(default_factory=dict)

    @property
    def services(self) -> tuple[float, float]:
        """The left edge and width of the Services."""
        if self.width < BESIDE:
            return 0, self.width - GUTTER
        return self.width - self._column, self._column

    @property
    def _column(self) -> float:
        return (self.width - 3 * COLUMN_GAP) / (4 if self.has_services else 3)

    def get_card_position(self, depth: int) -> tuple[float, float]:
        """Return the left edge and width of a card at a depth in the tree."""
        if self.width >= COLUMNS:
            column = min(depth, 2)
            aside = INDENT * (depth - column)
            return column * (self._column + COLUMN_GAP) + aside, self._column - aside
        room = self.width - GUTTER
        return INDENT * depth, room - INDENT * depth

    def is_beside(self, depth: int) -> bool:
        """Check whether an object's dependents go next to it rather than below it."""
        return self.width >= COLUMNS and depth < 2


def draw(data: dict[str, Any], width: float) -> Picture:
    picture = Picture(height=0, width=width)
    if not data["trees"] and not data["services"]:
        where = f"in namespace {data['namespace']}" if data["namespace"] else "here"
        hint = f"There are no workloads {where} yet. Apply a Deployment, then press Step."
        for at, words in enumerate(wrap_text(hint, width, 15)):
            picture.put(f"hint/{at}", 0, 20 + 22 * at, width, 22, draw_text(0, 17, words, size=15))
        return picture
    limit = MAX_HEIGHT_WITH_INPUTS if data["many"] or data["chosen"] else MAX_HEIGHT
    # Fold more and more siblings, and then whole trees, until the picture fits.
    for shown, trees in ((5, 8), (4, 8), (3, 8), (2, 8), (2, 5), (1, 5), (1, 3), (1, 2), (1, 1)):
        picture = Picture(height=0, width=width)
        plan = TreeLayout(width, shown, trees, bool(data["services"]), limit)
        top = _draw_trees(picture, data, plan)
        if width < COLUMNS or picture.height <= limit:
            break
    _draw_services(picture, data, plan, top)
    if data["who"]:
        _draw_writer(picture, data)
    return picture


def _draw_trees(picture: Picture, data: dict[str, Any], plan: TreeLayout) -> float:
    """Draw the trees below a row for the writer, and return the top edge of the Services."""
    width, top = plan.width, 34.0
    doomed = _count_doomed(data["trees"]) if data["deletion"] else ()
    for at, words in enumerate(wrap_text(data["deletion"], width, 12, True)):
        picture.put(
            f"preview/{at}",
            0,
            top,
            width,
            18,
            draw_text(0, 12, words, size=12, bold=True),
            facts=doomed,
        )
        top += 18
    start = top
    trees, rest = _split_rows(data["trees"], plan.trees)
    for root in trees:
        top = _draw_tree(picture, data, plan, root, (0, top)) + 4 if root["children"] else top
    alone = [root for root in trees if not root["children"]]
    across = 3 if width >= COLUMNS else 1
    for at, root in enumerate(alone):
        _draw_tree(picture, data, plan, root, (at % across, top + at // across * PITCH))
    top += -(-len(alone) // across) * PITCH
    if rest:
        caption = clip_text(f"and {plural(len(rest), 'more object')} without an owner", width, 13)
        picture.put(
            "trees-rest",
            0,
            top,
            measure_text(caption, 13),
            18,
            draw_text(0, 13, caption, size=13),
            facts=(_count_rows(rest),),
        )
        top += 24
    return start if width >= BESIDE else top + 4


def _count_rows(rows: list[dict[str, Any]]) -> Fact:
    """Count the objects that some rows represent. Placeholders exist only after the step."""
    names = (cite_name(row.get("kind", "Service"), row["name"], row["read_at"]) for row in rows)
    return compute("count", *names)


def _count_doomed(trees: list[dict[str, Any]]) -> tuple[Fact, ...]:
    """Count the dependents of each kind that the previewed deletion would remove."""
    by_kind: dict[str, list[dict[str, Any]]] = {}
    pending = list(trees)
    for row in pending:
        pending += row["children"]
        for child in row["children"] if row["fate"] else ():
            by_kind.setdefault(child["kind"], []).append(child)
    return tuple(map(_count_rows, by_kind.values()))


def _draw_writer(picture: Picture, data: dict[str, Any]) -> None:
    """Draw the component that wrote an object, with an arrow through the gap between columns."""
    who, width = data["who"], picture.width
    target = picture.piece(who["target"])
    from_left = who["depth"] < 0 and width >= COLUMNS
    tip = diagram.get_port(target, "left" if from_left else "right", 0.22) if target else (0.0, 0.0)
    lane = tip[0] + (-20 if from_left else 20)
    label_width = diagram.measure_pill(who["text"], bold=True)
    name = clip_text(who["label"], min(width - label_width, 260) - 30, 12, True)
    w = measure_chip(name, 12)
    x = max(min(lane - w / 2, width - w), 0)
    if width < COLUMNS:
        x = max(min(lane - w + 16, width - w), 0)
    picture.put(
        "who",
        x,
        0,
        w,
        24,
        draw_chip(name, who["actor"], acts=True, h=24, size=12),
        "component",
        kind="actor",
        actor=who["actor"],
        ring=True,
        label=who["label"],
        stands_for=tuple(who["names"]),
    )
    if target is None or data.get("still"):
        return
    offset = label_width / 2 + 6
    diagram.add_arrow(
        picture,
        "who",
        target.key,
        [(lane, 24), (lane, tip[1]), tip],
        sender=who["sender"],
        receiver=who["receiver"],
        tone=who["actor"],
        words=who["text"],
        event=who["event"],
        at=(x + w + offset if x + w + 2 * offset <= width else x - offset, 12),
    )


def _draw_tree(
    picture: Picture,
    data: dict[str, Any],
    plan: TreeLayout,
    row: dict[str, Any],
    place: tuple[int, float],
) -> float:
    """Draw an object and its dependents, and return the y position for the next sibling."""
    depth, top = place
    x, w = plan.get_card_position(depth)
    beside = plan.is_beside(depth)
    own = _draw_card(picture, data, row, (x, top, w))
    if row["kind"] == "Pod":
        (plan.coming if row.get("ghost") else plan.pods)[row["name"]] = own
    y = top if beside else top + PITCH
    shown, folded = _split_rows(row["children"], plan.shown)
    ends, names = [], _shorten_names(plan, shown, depth + 1)
    for child in shown:
        if not child.get("ghost"):
            ends.append(y + CARD_HEIGHT / 2)
        y = _draw_tree(picture, data, plan, {**child, "said": names[child["name"]]}, (depth + 1, y))
    if folded:
        ends.append(y + SUMMARY_HEIGHT / 2 - 2)
        _draw_summary(picture, plan, row, folded, (*plan.get_card_position(depth + 1), y))
        y += SUMMARY_HEIGHT + 4
    if ends:
        left = plan.get_card_position(depth + 1)[0]
        trunk = x + w + COLUMN_GAP / 3 if beside else x + INDENT / 2
        first = (
            f"M{format_number(x + w)} {format_number(top + CARD_HEIGHT / 2)}H{format_number(trunk)}"
            if beside
            else ""
        )
        first = first or f"M{format_number(trunk)} {format_number(top + CARD_HEIGHT)}"
        body = draw_path(f"{first}V{format_number(ends[-1])}", stroke="edge")
        body += "".join(
            draw_path(
                f"M{format_number(trunk)} {format_number(end)}H{format_number(left)}", stroke="edge"
            )
            for end in ends
        )
        picture.add(f"owns/{row['kind']}/{row['name']}", 0, 0, body, layer=LINES)
        picture.shapes["owns"] = None
    return max(y, top + PITCH)


def _shorten_names(plan: TreeLayout, rows: list[dict[str, Any]], depth: int) -> dict[str, str]:
    """Shorten the names of siblings in a consistent way."""
    room = plan.get_card_position(depth)[1] - LEFT - 8
    caption = shorten_names([row["short"] for row in rows], room, 12, True)
    return {
        row["name"]: clip_text(name, room, 12, True)
        for row, name in zip(rows, caption, strict=True)
    }


def _split_rows(
    rows: list[dict[str, Any]], most: int
) -> tuple[list[dict[str, Any]], list[dict[str, Any]]]:
    """Split rows into those to draw and those to summarize, preserving their order."""
    if len(rows) <= most + 1:
        return rows, []
    order = sorted(range(len(rows)), key=lambda at: _rank_row(rows[at]))
    kept = set(order[:most])
    return (
        [row for at, row in enumerate(rows) if at in kept],
        [row for at, row in enumerate(rows) if at not in kept],
    )


def _rank_row(row: dict[str, Any]) -> tuple[bool, ...]:
    """Rank search matches first, then changed objects, then objects that are not ready."""
    return not row["hit"], not _is_changed(row), row["state"] in ("ready", "stopped")


def _is_changed(row: dict[str, Any]) -> bool:
    return bool(row["changed"] or row.get("stays")) or any(
        _is_changed(child) for child in row["children"]
    )


def _draw_summary(
    picture: Picture,
    plan: TreeLayout,
    owner: dict[str, Any],
    rows: list[dict[str, Any]],
    place: tuple[float, float, float],
) -> None:
    """Draw a summary of the siblings that were left out."""
    x, w, y = place
    counts = (
        _count_rows(rows),
        _count_rows([r for r in rows if r["state"] not in ("ready", "stopped")]),
    )
    unready = counts[1]["value"]
    kinds = list(dict.fromkeys(row["kind"].replace("Pod", "pod") for row in rows))
    caption = plural(len(rows), f"more {kinds[0] if len(kinds) == 1 else 'object'}")
    caption += f", {unready} not ready" if unready else ", all ready" if rows[0]["word"] else ""
    if rows[0]["fate"]:
        caption = f"{len(rows)} more {rows[0]['fate']}"
    elif all(row["state"] == "stopped" and row["kind"] != "Pod" for row in rows):
        caption = caption.replace("all ready", "without pods")
    body = draw_rect(0, 0, w, SUMMARY_HEIGHT - 4, radius=8, fill="soft", stroke="rule")
    body += diagram.draw_label(8, 17, caption, w - 14)
    piece = picture.put(
        f"more/{owner['name']}", x, y, w, SUMMARY_HEIGHT - 4, body, label=caption, facts=counts
    )
    plan.pods |= {name: piece for row in rows for name in _iter_pod_names(row)}


def _iter_pod_names(row: dict[str, Any]) -> Iterator[str]:
    if row["kind"] == "Pod":
        yield row["name"]
    for child in row["children"]:
        yield from _iter_pod_names(child)


def _draw_card(
    picture: Picture, data: dict[str, Any], row: dict[str, Any], place: tuple[float, float, float]
) -> Piece:
    """Draw an object's name, its state, and the labels that Services select on."""
    x, y, w = place
    if row.get("ghost"):
        # Reserve the position of an object that is about to be created.
        return picture.put(
            f"own/{row['kind']}/{row['name']}", x, y, w, CARD_HEIGHT, "", layer=GROUND
        )
    state = (
        "leaving"
        if row["fate"] == "would be deleted" or row["fresh"] == ["deleted"]
        else row["state"]
    )
    is_pod, new = row["kind"] == "Pod", row["changed"]
    bad = state == "failed"
    body = draw_rect(
        0,
        0,
        w,
        CARD_HEIGHT,
        radius=8,
        fill="paper" if state != "stopped" else "soft",
        stroke="alarm" if bad else "ink" if new or row["hit"] else "edge",
        width=2 if new or bad or row["hit"] else 1.5,
        dash="5 3" if state == "leaving" else "",
    )
    symbol, left = get_pod_symbol(state, row["word"]), LEFT
    style = {"ready": "solid", "leaving": "dashed"}.get(state, "outline")
    icon = (
        draw_pod(symbol, 13, row["tone"])
        if is_pod
        else diagram.draw_heptagon(0, 0, row["kind"], r=13, tone=row["tone"], style=style)
    )
    body += translate_markup(18, CARD_HEIGHT / 2, icon)
    room = w - left - 8
    note = "" if is_pod else row["kind"]
    name = row.get("said") or clip_text(shorten_name(row["short"], room, 12, True), room, 12, True)
    body += draw_text(left, 18, name, size=12, bold=True)
    caption = [row["fate"]] if row["fate"] else [row["word"], note, *_choose_labels(data, row)]
    if row["revision"] and not row["fate"]:
        caption.insert(1, f"revision {row['revision']}")
    body += _draw_values([part for part in caption if part], row["fresh"], data["who"], left, room)
    word = row["fate"] or row["word"]
    shape = f"pod-{symbol}" if is_pod else "object"
    return picture.put(
        f"own/{row['kind']}/{row['name']}",
        x,
        y,
        w,
        CARD_HEIGHT,
        body,
        shape,
        stands_for=API_SERVERS,
        kind=row["kind"],
        name=row["name"],
        state=state,
        ring=new,
        actor="etcd" if new else "",
        event=data["event"] if new else None,
        label=f"{row['kind']} {row['short']}, {word}",
        facts=(_cite_labels(row),) if is_pod else tuple(row["facts"]),
    )


def _cite_labels(row: dict[str, Any]) -> Fact:
    namespace, _, name = row["name"].partition("/")
    labels = dict(label.split("=", 1) for label in row["labels"]) or None
    pod_ = {"metadata": {"namespace": namespace, "name": name, "labels": labels}}
    return cite_object(pod_, "metadata", "labels", event=row["read_at"], kind="Pod")


def _choose_labels(data: dict[str, Any], row: dict[str, Any]) -> list[str]:
    """Choose a pod's labels to show: new ones and those used in selectors, or else the first."""
    if row["kind"] != "Pod":
        return []
    keys = {caption.partition("=")[0] for svc in data["services"] for caption, _ in svc["selector"]}
    user_labels = [caption for caption in row["labels"] if not caption.startswith(GENERATED_LABELS)]
    relevant = [
        caption
        for caption in user_labels
        if caption in row["fresh"] or caption.partition("=")[0] in keys
    ]
    return sorted(relevant or user_labels[:1], key=lambda caption: caption not in row["fresh"])


def _draw_values(
    parts: list[str], fresh: list[str], who: dict[str, Any] | None, x: float, room: float
) -> str:
    """Draw values in a row. New values are highlighted, and come first if space is short."""
    if sum(measure_text(part, 11, part in fresh) + 10 for part in parts) > room:
        parts = sorted(parts, key=lambda part: part not in fresh)
    out, end = "", x + room
    for at, part in enumerate(parts):
        if at:
            # Omit an unchanged value rather than truncating it.
            if x + 10 + (70 if part in fresh else measure_text(part, 11)) > end:
                break
            out += draw_text(x + 3, 33, "·", size=11, fill="muted")
            x += 10
        if part in fresh and who:
            shown = clip_text(part, end - x - 6, 11, True)
            out += draw_highlighted(x + 3, 33, shown, who["actor"], 11)
            x += measure_text(shown, 11, True) + 8
        else:
            shown = clip_text(part, end - x, 11)
            out += draw_text(x, 33, shown, size=11, fill="muted")
            x += measure_text(shown, 11)
    return out


def _draw_services(picture: Picture, data: dict[str, Any], plan: TreeLayout, top: float) -> None:
    """Draw each Service near the first pod that it selects, with a line to each of its pods."""

    def get_first_position(svc: dict[str, Any]) -> float:
        near = svc.get("beside") or (*svc["fits"], *svc["lost"], svc["near"])
        there = plan.pods | plan.coming
        places = [piece.y for name in near if (piece := there.get(_get_full_pod_name(svc, name)))]
        return min(places, default=float("inf"))

    x, w = plan.services
    beside = plan.width >= BESIDE
    services = [
        {**svc, "hit": False, "children": [], "state": "ready" if svc["fits"] else "failed"}
        for svc in data["services"]
    ]

    def measure(svc: dict[str, Any]) -> float:
        return _draw_service(Picture(height=0), data, svc, (x, 0, w)).h + 6

    for most in range(MAX_TREES, 0, -1):
        rows, rest = _split_rows(services, most)
        needed = sum(map(measure, rows)) + 20 * bool(rest)
        if not beside or top + needed <= plan.max_height:
            break
    for at, svc in enumerate(sorted(rows, key=get_first_position)):
        wanted = get_first_position(svc)
        y = (
            max(top, min(wanted, plan.max_height - needed))
            if beside and wanted < float("inf")
            else top
        )
        piece = _draw_service(picture, data, svc, (x, y, w))
        top, needed = y + piece.h + 6, needed - piece.h - 6
        if not svc.get("ghost"):
            _draw_selector_lines(picture, plan, svc, piece, at)
    if rest:
        caption = f"and {plural(len(rest), 'more Service')}"
        picture.put(
            "services-rest",
            x,
            top,
            w,
            20,
            draw_text(0, 15, caption, size=13),
            facts=(_count_rows(rest),),
        )


def _get_full_pod_name(svc: dict[str, Any], pod_: str) -> str:
    return f"{svc['name'].partition('/')[0]}/{pod_}"


def _draw_service(
    picture: Picture, data: dict[str, Any], svc: dict[str, Any], place: tuple[float, float, float]
) -> Piece:
    x, y, w = place
    has_pods, new = bool(svc["fits"]), svc["changed"]
    state = "ready" if svc["ready"] else "working" if has_pods else "failed"
    ends = f"{svc['ready']} of {svc['endpoints']} endpoints ready"
    body, room = "", w - 24
    body += diagram.draw_heptagon(
        18, 21, "Service", r=13, tone=svc["tone"], style="solid" if svc["ready"] else "outline"
    )
    body += diagram.draw_label(LEFT, 18, svc["short"], w - LEFT - 6, bold=True)
    short = ends if measure_text(ends, 11) <= w - LEFT - 6 else ends.replace(" endpoints", "")
    body += diagram.draw_label(LEFT, 33, short, w - LEFT - 6, size=11, fill="muted")
    body, high = _draw_labels(body, "selects", svc["selector"], 54, room)
    if not has_pods:
        body += draw_text(12, high, "selects no pods", size=12, bold=True)
        high += 18
    if svc["near"]:
        body += draw_text(
            12,
            high,
            clip_text(f"closest: {shorten_name(svc['near'], room - 60, 12)}", room, 12),
            size=12,
            fill="muted",
        )
        body, high = _draw_labels(body, "has", svc["near_labels"], high + 18, room)
    h = high - 8
    if svc.get("ghost"):
        return picture.put(f"svc/{svc['name']}", x, y, w, h, "", layer=GROUND)
    edge = "ink" if new else "edge"
    body = (
        draw_rect(
            0,
            0,
            w,
            h,
            radius=8,
            fill="paper",
            stroke=edge if has_pods else "alarm",
            width=2 if new or not has_pods else 1.5,
        )
        + body
    )
    return picture.put(
        f"svc/{svc['name']}",
        x,
        y,
        w,
        h,
        body,
        "object",
        stands_for=API_SERVERS,
        kind="Service",
        name=svc["name"],
        state=state,
        ring=new,
        actor="etcd" if new else "",
        event=data["event"] if new else None,
        label=f"Service {svc['short']}, {ends}",
        facts=tuple(svc["facts"]),
    )


def _draw_labels(
    body: str, head: str, labels: list[list[Any]], y: float, room: float
) -> tuple[str, float]:
    """Append labels to `body`, underlining mismatches. Return the markup and the next baseline."""
    x = 12 + measure_text(head, 12) + 6
    body += draw_text(12, y, head, size=12, fill="muted")
    for words, equal in labels:
        w = measure_text(words, 12, True)
        if x + w > 12 + room and x > 12:
            x, y = 12, y + 18
        bold = x + w <= 12 + room
        shown = clip_text(words, 12 + room - x, 12, bold)
        body += draw_text(x, y, shown, size=12, bold=bold)
        if not equal:
            steps = "".join(
                f"l3 {3 if step % 2 else -3}"
                for step in range(int(measure_text(shown, 12, True) / 3))
            )
            body += draw_path(
                f"M{format_number(x)} {format_number(y + 5)}{steps}", stroke="alarm", width=1.5
            )
        x += w + 10
    return body, y + 18


def _draw_selector_lines(
    picture: Picture, plan: TreeLayout, svc: dict[str, Any], piece: Piece, at: int
) -> None:
    """Draw a dashed line to each selected pod, and a crossed one to a pod that stopped matching."""
    ends = {
        to.key: to for name in svc["fits"] if (to := plan.pods.get(_get_full_pod_name(svc, name)))
    }
    for to in ends.values():
        d, _ = _route_selector_line(plan, piece, to, at)
        picture.add(
            f"selects/{svc['name']}/{to.key}",
            0,
            0,
            draw_path(d, stroke="ink", width=1.5, dash="5 4"),
            layer=LINES,
        )
        picture.shapes["selects"] = None
    for name in svc["lost"]:
        lost = plan.pods.get(_get_full_pod_name(svc, name))
        if lost is None or lost.key in ends:
            continue
        d, (x, y) = _route_selector_line(plan, piece, lost, at)
        body = draw_path(d, stroke="muted", width=1.5, dash="2 5") + draw_cross(x, y)
        picture.add(f"lost/{svc['name']}/{lost.key}", 0, 0, body, layer=LINES)
        picture.shapes["stop"] = None


def _route_selector_line(
    plan: TreeLayout, piece: Piece, to: Piece, at: int
) -> tuple[str, tuple[float, float]]:
    """Return the path from a Service to a pod, and the position for a cross on it."""
    y1, y2 = piece.y + min(piece.h / 2, 22), to.y + to.h / 2
    if plan.width < BESIDE:
        lane = plan.width - GUTTER + 12 + 9 * min(at, 8)
        x1, x2 = piece.x + piece.w, to.x + to.w
        d = (
            f"M{format_number(x1)} "
            f"{format_number(y1)}H{format_number(lane)}V{format_number(y2)}H{format_number(x2)}"
        )
        return d, (lane, y2 + 24)
    x1, x2 = piece.x, to.x + to.w
    half = (x1 + x2) / 2
    d = (
        f"M{format_number(x1)} {format_number(y1)}C{format_number(half)} {format_number(y1)} "
        f"{format_number(half)} {format_number(y2)} "
    )
    return f"{d}{format_number(x2)} {format_number(y2)}", (x1 - 12, y1)
