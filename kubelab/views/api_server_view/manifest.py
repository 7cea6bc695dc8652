"""Write a request's object as YAML, with its changed fields marked and the routine ones folded.

Each line gets a rank, so that a panel of any size keeps the lines that matter and their parents.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from enum import IntEnum
from typing import NamedTuple

from kubelab.explain.records.passages import Passage, Step, apply_steps
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.records.passages import ADDED, CHANGED, DEFAULT, DROPPED, ETCD, FieldPath, Stage
from kubelab.views.api_server_view.marks import (
    LAST_APPLIED,
    SENDER,
    Mark,
    list_marks,
)
from kubelab.views.api_server_view.model import Line, Panel, make_panel
from kubelab.views.core.inspection.request_names import format_tag
from kubelab.views.core.inspection.yaml_lines import format_indent, format_value, list_children

MAX_LINES, MAX_FLOW_LENGTH = 24, 30
SIGNS = {ADDED: "+", CHANGED: "~", DROPPED: "−"}
# The panel's title already says what these do.
IDENTITY = (("apiVersion",), ("kind",), ("metadata", "name"), ("metadata", "namespace"))
# Of a long manifest, these are the parts that validation and admission most often object to.
CHECKED_KEYS = frozenset(
    ("labels", "selector", "securityContext", "limits", "requests", "hostPath")
)
# Of the routine fields, these teach the most.
TELLING_KEYS = (
    "restartPolicy",
    "imagePullPolicy",
    "replicas",
    "strategy",
    "volumes",
    "uid",
    "requests",
)


class Weight(IntEnum):
    REFUSED = 0
    NOTABLE = 1
    REQUESTED = 2
    ROUTINE = 3
    SENT = 4
    METADATA = 5
    # The line appears only as the parent of another.
    FOLDED = 6


class Field(NamedTuple):
    """A line before it is ranked. `mark` is the field's own, or that of the nearest parent."""

    path: FieldPath
    text: str
    mark: Mark | None
    weight: Weight
    is_leaf: bool = True


def show_body(title: str, body: object) -> Panel:
    """Show a body as it was sent."""
    return _build_panel(title, list(_Writer((), (), (), Weight.SENT).write(body)), "")


def show_object(
    title: str,
    passage: Passage,
    steps: Sequence[Step],
    unfolded: Collection[str] = (),
    refused: Sequence[str] = (),
) -> Panel:
    """Show the object after some steps, with the routine changes of the `unfolded` stages."""
    start = passage.submitted or passage.old
    if start is None:
        return make_panel(title)
    obj, marks = apply_steps(start, steps), list_marks(passage, steps)
    paths = [path for field in refused if (path := _find_field(obj, field))]
    # Most of a stored object has nothing to do with a request that changes it.
    writer = _Writer(marks, unfolded, paths, Weight.FOLDED if passage.old else Weight.SENT)
    fields = [one for one in writer.write(obj) if LAST_APPLIED not in one.path]
    if "spec" in obj and not (passage.refusal and len(steps) == len(passage.steps)):
        # Labels would come and go with the room, and move the spec. A refusal may be about them.
        fields = [
            one._replace(weight=Weight.FOLDED) if one.weight is Weight.METADATA else one
            for one in fields
        ]
    if passage.verb == "delete":
        # The finalizers decide whether the object goes or stays.
        fields = [
            one._replace(weight=Weight.SENT) if "finalizers" in one.path and not one.mark else one
            for one in fields
        ]
    if any(
        one.is_leaf and one.weight < Weight.FOLDED for one in fields if one.path not in IDENTITY
    ):
        fields = [one for one in fields if one.path not in IDENTITY or one.weight < Weight.SENT]
    else:
        fields = [
            one._replace(weight=Weight.SENT) if one.path in IDENTITY else one for one in fields
        ]
    folded = [one for one in marks if writer.weigh(one.change.path, one) is Weight.FOLDED]
    return _build_panel(title, fields, _describe_folded(folded))


def _describe_folded(marks: Sequence[Mark]) -> str:
    defaults = sum(one.actor == DEFAULT and one.stage == Stage.DEFAULTS for one in marks)
    counts = {"default": defaults, "other routine field": len(marks) - defaults}
    text = join_names(format_count(count, noun) for noun, count in counts.items() if count)
    return f"Not shown: {text if defaults else text.replace('other ', '')}" if marks else ""


def _find_field(obj: object, field: str) -> FieldPath:
    """Return the path of a field such as `spec.containers[0].image`, up to a missing part."""
    path: list[str | int] = []
    for index, name in re.findall(r"\[([^\]]*)\]|([^.\[]+)", field):
        if isinstance(obj, list) and index.isdecimal() and int(index) < len(obj):
            path.append(int(index))
            obj = obj[int(index)]
        elif isinstance(obj, dict):
            path.append(index or name)
            obj = obj.get(index or name)
        else:
            break
    return tuple(path)


class _Writer:
    def __init__(
        self,
        marks: Sequence[Mark],
        unfolded: Collection[str],
        refused: Sequence[FieldPath],
        unmarked: Weight,
    ) -> None:
        self.marks = {one.change.path: one for one in marks if one.change.action != DROPPED}
        self.dropped = [one for one in marks if one.change.action == DROPPED]
        self.unfolded, self.unmarked = unfolded, unmarked
        # If a whole spec is refused, as a pod's is, the request's own changes say more.
        self.refused = [path for path in refused if path != ("spec",)]
        paths = [*(one.change.path for one in marks), *self.refused]
        self.parents = {path[:depth] for path in paths for depth in range(len(path))}

    def weigh(self, path: FieldPath, mark: Mark | None) -> Weight:
        if any(path[: len(one)] == one for one in self.refused):
            return Weight.REFUSED
        if mark is None:
            is_minor = path[0] in ("metadata", "status") and path not in IDENTITY
            return max(self.unmarked, Weight.METADATA if is_minor else Weight.SENT)
        if mark.is_notable:
            return Weight.NOTABLE
        if mark.is_requested:
            return Weight.REQUESTED
        if mark.stage in self.unfolded:
            return Weight.ROUTINE
        # A value that the server has only rewritten is still one that the user has sent.
        return self.unmarked if mark.change.action == CHANGED else Weight.FOLDED

    def write(self, tree: object, at: FieldPath = (), outer: Mark | None = None) -> Iterator[Field]:
        for key, value in list_children(tree):
            path = (*at, key)
            mark = self.marks.get(path, outer)
            weight = self.weigh(path, mark)
            has_marks = path in self.parents and isinstance(value, dict | list)
            if has_marks or (_is_block(value, key) and weight is not Weight.ROUTINE):
                yield Field(path, _introduce(key).strip(), mark, weight, is_leaf=False)
                yield from self.write(value, path, mark)
                continue
            text = "…" if key == LAST_APPLIED else format_value(value)
            if (
                path in self.marks
                and mark
                and mark.change.action == CHANGED
                and weight < Weight.SENT
            ):
                text = f"{format_value(mark.change.old)} → {text}"
            yield Field(path, _introduce(key) + text, mark, weight)
        for mark in self.dropped:
            path, _, old, _ = mark.change
            if path[:-1] == at:
                text = _introduce(path[-1]) + format_value(old)
                yield Field(path, text, mark, self.weigh(path, mark))
        for path in dict.fromkeys(self.refused):
            if path[:-1] == at and isinstance(tree, dict) and path[-1] not in tree:
                yield Field(path, f"{path[-1]}: (not set)", None, Weight.REFUSED)


def _is_block(value: object, key: str | int) -> bool:
    """Check whether a value takes several lines. A short map of plain values takes one."""
    children = [child for _, child in list_children(value)]
    if not children:
        return False
    if isinstance(key, int) or key in ("metadata", "spec", "data"):
        return True
    is_nested = any(isinstance(child, dict | list) for child in children)
    return is_nested or len(format_value(value)) > MAX_FLOW_LENGTH


def _introduce(key: str | int) -> str:
    return "" if isinstance(key, int) else f"{key}: "


def _rank_sent(path: FieldPath) -> int:
    if path in (("kind",), ("metadata", "name")) or not CHECKED_KEYS.isdisjoint(path):
        return 0
    return 2 if path in IDENTITY or "env" in path else 1


def _rank(fields: Sequence[Field]) -> dict[int, int]:
    """Rank the fields to show, by index. Actors take turns, so that each gets a line."""
    turns = Counter[object]()
    order: dict[int, tuple[int, int, int]] = {}
    for at in sorted(range(len(fields)), key=lambda at: fields[at].path[-1] not in TELLING_KEYS):
        path, _, mark, weight, is_leaf = fields[at]
        if not is_leaf or weight is Weight.FOLDED:
            continue
        actor = mark.actor if mark else None
        if weight is Weight.SENT and path[-1] == "image":
            # The image is what makes a pod recognizable among its defaults.
            weight = Weight.ROUTINE
        elif actor == ETCD and weight is Weight.ROUTINE:
            # The resourceVersion is all that the step of storage adds.
            weight = Weight.NOTABLE
        elif weight is Weight.METADATA and path == ("metadata", "resourceVersion"):
            # In a body, it decides whether the update conflicts.
            weight = Weight.ROUTINE
        turns[weight, actor] += 1
        order[at] = weight, turns[weight, actor] if weight < Weight.SENT else _rank_sent(path), at
    parents = {one.path: at for at, one in enumerate(fields) if not one.is_leaf}
    ranks: dict[int, int] = {}
    for rank, at in enumerate(sorted(order, key=order.__getitem__)):
        ranks.setdefault(at, rank)
        path = fields[at].path
        for depth in range(1, len(path)):
            parent = parents[path[:depth]]
            # An item of a list has no line of its own. Its first field carries the dash.
            ranks.setdefault(parent + isinstance(path[depth - 1], int), rank)
    return ranks


def _build_panel(title: str, fields: Sequence[Field], note: str) -> Panel:
    ranks, panel = _rank(fields), make_panel(title, note=note)
    kept = sorted(sorted(ranks, key=lambda at: (ranks[at], at))[:MAX_LINES])
    tagged: list[Mark] = []
    for at in kept:
        path, text, mark, weight, _ = fields[at]
        opens_item = (
            len(path) > 1 and isinstance(path[-2], int) and fields[at - 1].path == path[:-1]
        )
        mark = mark if weight < Weight.SENT else None
        line = Line(
            text=format_indent(path, opens_item=opens_item) + text,
            tone=_choose_tone(mark, weight),
            sign=SIGNS[mark.change.action] if mark else "",
            tag=_format_author(mark) if mark and mark not in tagged else "",
            rank=ranks[at],
            is_brief=weight >= Weight.ROUTINE,
        )
        panel["lines"].append(line)
        tagged += [mark] if mark else []
    panel["omitted"] = len(ranks) - len(kept)
    return panel


def _choose_tone(mark: Mark | None, weight: Weight) -> str:
    if weight is Weight.REFUSED:
        return "alarm"
    if mark is None:
        return ""
    if mark.change.action == DROPPED:
        return "amber"
    return "api" if mark.actor == SENDER else "ok"


def _format_author(mark: Mark) -> str:
    return f"{'dropped by ' if mark.change.action == DROPPED else ''}{format_tag(mark.actor)}"
