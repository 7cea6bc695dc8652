"""Show the whole value of a key, with the lines that have changed marked."""

from __future__ import annotations

from difflib import SequenceMatcher
from math import ceil
from typing import TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.past import read_key_at
from kubelab.views.core.drawing.diagram import draw_label, draw_panel
from kubelab.views.core.drawing.evidence import cite_key, constant
from kubelab.views.core.drawing.fonts import count_columns, wrap_code
from kubelab.views.core.drawing.picture import (
    GROUND,
    HEIGHT,
    STACK_BELOW,
    Picture,
    translate_markup,
)
from kubelab.views.core.drawing.scrolling import MAX_ROWS, add_scrolling_list
from kubelab.views.core.inspection.facts import format_yaml
from kubelab.views.etcd_view.fields import ADDED, REMOVED
from kubelab.views.etcd_view.panel import LINE_HEIGHT, PADDING, add_footer, draw_diff_line
from kubelab.views.etcd_view.yaml_diff import Line

MAX_LINES = 1200


class WholeValue(TypedDict):
    """A key at a revision. Each line is a sign and a text."""

    key: str
    revision: int
    # The revision of the last write, if the key holds an object, or else 0.
    resource_version: int
    lines: list[list[str]]


def describe_whole_value(cluster: ClusterLike, key: str, since: int, revision: int) -> WholeValue:
    """Read a key at a revision, and compare it with the revision `since`."""
    old, new = (_read_lines(cluster, key, at) for at in (since, revision))
    lines = []
    for tag, start, end, first, last in SequenceMatcher(None, old or new, new).get_opcodes():
        if tag != "equal":
            lines += [[REMOVED, text] for text in old[start:end]]
        lines += [["" if tag == "equal" else ADDED, text] for text in new[first:last]]
    record = read_key_at(cluster, revision, key) if new else None
    version = record.mod_revision if record and isinstance(record.value, dict) else 0
    return WholeValue(key=key, revision=revision, resource_version=version, lines=lines)


def _read_lines(cluster: ClusterLike, key: str, revision: int) -> list[str]:
    record = read_key_at(cluster, revision, key) if revision > 0 else None
    if record is None:
        return []
    value = record.value
    text = value.decode("utf-8", "replace") if isinstance(value, bytes) else format_yaml(value)
    return text.splitlines()[: MAX_LINES + 1]


def add_whole_value(picture: Picture, value: WholeValue, top: float) -> None:
    """Draw a value in the place of the history, scrolled to its first change."""
    width, height, key = picture.width, HEIGHT - top, value["key"]
    picture.put("panel", 0, top, width, height, draw_panel(width, height), layer=GROUND)
    room = width - 2 * PADDING
    title = draw_label(0, 17, key, room, size=12, mono=True, bold=True)
    note, facts = f"at revision {value['revision']}", [constant(key), constant(value["revision"])]
    if version := value["resource_version"]:
        note += f" · resourceVersion {version}"
        if width >= STACK_BELOW:
            note += ", which is the revision that wrote this value"
        facts.append(cite_key(key, value["revision"], version, "mod_revision"))
    title += draw_label(0, 32, note, room, size=12, fill="muted")
    picture.add("title", PADDING, top, title, facts=tuple(facts))
    add_footer(picture, HEIGHT, room, "‹ Back to the writes")
    columns = count_columns(room) - 3
    lines = [
        Line("", sign, part)
        for sign, text in value["lines"]
        for part in wrap_code(text[: (MAX_LINES + 1) * columns], columns)
    ]
    if lines[MAX_LINES:]:
        lines[MAX_LINES - 1 :] = [Line("", "", "… etcdctl get prints the rest.")]
    # A list can scroll through only so many rows, so a long value has several lines in each.
    size = max(ceil(len(lines) / MAX_ROWS), 1)

    def add_row(index: int, y: float) -> None:
        own = lines[index * size : (index + 1) * size]
        body = "".join(
            translate_markup(0, at * LINE_HEIGHT, draw_diff_line(line, room - 6, context="ink"))
            for at, line in enumerate(own)
        )
        text = "\n".join(line.text for line in own)
        facts = (constant(text),)
        picture.add(
            f"value/{index}",
            PADDING,
            y,
            body,
            kind="line",
            name=str(index),
            label=text,
            facts=facts,
        )

    changes = (at for at, line in enumerate(lines) if line.sign)
    add_scrolling_list(
        picture,
        "value",
        (PADDING, top + 38, room + 6, height - 66),
        count=len(lines),
        per_row=size,
        row_height=size * LINE_HEIGHT,
        add_row=add_row,
        reveal=(next(changes, 0) + 5) // size,
    )
