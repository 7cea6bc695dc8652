"""Fill the card of a broken link with a change instead: its lines before and after."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.objects import key_of
from kubelab.explain.checkup.blame.suspects import Suspects
from kubelab.explain.checkup.blame.wording import EVIDENCE
from kubelab.explain.health.links.mends import Mend, describe_mends
from kubelab.explain.readers.edited_fields import Item
from kubelab.explain.readers.edits import Edit, Origin
from kubelab.explain.records.holds import name_subject
from kubelab.explain.wording.edits import name_field, name_place
from kubelab.sim.records.passages import HIDDEN
from kubelab.views.core.drawing.broken_link import (
    OBVIOUS_STEPS,
    Box,
    Card,
    Line,
    Offer,
    format_yaml,
)
from kubelab.views.core.drawing.evidence import constant

MAX_LINES, MAX_VALUE_LENGTH, MAX_LISTED_LENGTH = 5, 90, 28
FIND = "Find the change"
ABSENT = "(not set)"


def build_edit_card(suspects: Suspects, *, can_search: bool, restore: Mend | None = None) -> Card:
    """Return the card of one change as YAML, or of several with one line each."""
    edits, offers = suspects.edits, list[Offer]()
    if can_search:
        text = "This leaves each change out in a fork, and sees whether the problem stays away."
        offers.append(Offer(FIND, text if edits[1:] else text.replace("each", "the"), ""))
    elif restore:
        text = EVIDENCE.get(suspects.verdict) or describe_mends([restore])
        offers.append(Offer(restore.label, text, EVIDENCE.get(suspects.verdict, "")))
    elif evidence := EVIDENCE.get(suspects.verdict):
        offers.append(Offer("", evidence, ""))
    places = dict.fromkeys(map(name_place, edits))
    obj = edits[0].after if len({one.subject for one in edits}) == 1 else None
    boxes = []
    for side, time in enumerate(("before", "after")):
        if edits[1:]:
            lines = [_summarize(one, side, has_place=len(places) > 1) for one in edits]
        else:
            lines = list(_iter_lines(edits[0], side))
        if lines[MAX_LINES:]:
            lines[MAX_LINES - 1 :] = [Line(f"… and {len(lines) - MAX_LINES + 1} more")]
        title = f"{next(iter(places))}, {time}" if len(places) == 1 else time
        item = {"kind": obj["kind"], "name": key_of(obj)} if obj and side else {}
        facts = tuple(constant("".join(one)) for one in lines)
        boxes.append(Box(title[0].upper() + title[1:], lines, item, facts))
    return Card((boxes[0], boxes[1]), tuple(offers), is_change=True)


def _summarize(edit: Edit, side: int, *, has_place: bool) -> Line:
    value = edit.shown[side]
    if not edit.path:
        return Line(f"{name_subject(edit.subject)}: ", "(absent)" if value is None else "exists")
    if isinstance(value, dict) and "name" in value:
        value = value.get("value", value)
    text = ABSENT if value is None else _format(value, MAX_LISTED_LENGTH)
    place = f"{edit.subject.key.rpartition('/')[2]} " * has_place
    return Line(f"{place}{name_field(edit).removeprefix('the ')}: ", text)


def _iter_lines(edit: Edit, side: int) -> Iterator[Line]:
    """Yield a field below its parent, or an item below the name of its list."""
    value, (*parents, last) = edit.shown[side], edit.steps
    names = [one for one in parents if isinstance(one, str) and one not in OBVIOUS_STEPS]
    if not isinstance(last, str):
        yield Line(f"{names[-1]}:")
        if isinstance(value, dict):
            yield from _iter_block(value, "- ")
        else:
            yield Line("  ", "(removed)" if side else ABSENT)
        return
    # A probe's fields are the same in all three kinds.
    for name in [one for one in names if one.endswith("Probe")] or names[-1:]:
        yield Line(f"{name}:")
    indent, item = "  " * bool(names), parents[-1] if parents else None
    if isinstance(item, Item) and item.name and last != "name":
        yield Line(f"- name: {item.name}")
    other = edit.shown[1 - side]
    if isinstance(value, dict) and value:
        yield Line(indent, last, ":")
        yield from _iter_block(value, f"{indent}  ")
    elif isinstance(value, str) and "\n" in value.strip():
        yield Line(f"{indent}{last}: |")
        own = [one for one in value.splitlines() if one not in str(other).splitlines()]
        yield from (Line(f"{indent}  ", _format(one.strip())) for one in own if one.strip())
    else:
        is_default = side and edit.origin is Origin.DEFAULT
        text = ABSENT if value is None else _format(value)
        yield Line(f"{indent}{last}: ", text, "  # default" if is_default else "")


def _iter_block(block: dict[str, object], start: str) -> Iterator[Line]:
    for at, (key, value) in enumerate(block.items()):
        yield Line(" " * len(start) if at else start, f"{key}: {_format(value)}")


def _format(value: object, limit: int = MAX_VALUE_LENGTH) -> str:
    text = HIDDEN if value == HIDDEN else " ".join(format_yaml(value).split())
    return text if len(text) <= limit else f"{text[: limit - 1]}…"
