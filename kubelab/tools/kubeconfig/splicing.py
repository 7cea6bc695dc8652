"""Changes the values in a kubeconfig's text without reformatting the rest of it.

A YAML library writes the whole document again, and even one that keeps comments changes the
indentation and loses the comments next to a removed entry. This module replaces only the characters
of the values that differ, so adding an entry and removing it again restores the original text.
"""

from __future__ import annotations

import json
import re
import textwrap
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import NamedTuple

import yaml

from kubelab.api.formats import manifests, yamltext


class _Edit(NamedTuple):
    start: int
    end: int
    text: str


class _Member(NamedTuple):
    """A field of a mapping, which starts at its `key`, or a named entry of a list."""

    name: str
    key: yaml.Node
    value: yaml.Node


class _CannotSplice(Exception):
    """A value has to be replaced as a whole."""


class _PositionLoader(yaml.SafeLoader):  # type: ignore[misc]
    """Gives an alias its own position in the text, instead of that of its anchor."""

    def compose_node(self, parent: yaml.Node | None, index: int) -> yaml.Node | None:
        if self.check_event(yaml.AliasEvent):
            event = self.get_event()
            return yaml.ScalarNode("alias", "", event.start_mark, event.end_mark)
        return super().compose_node(parent, index)


def rewrite(text: str, old: Mapping[str, object], new: Mapping[str, object]) -> str:
    """Return the text for `new`, given the text from which `old` was parsed."""
    if "\r\n" in text:
        return rewrite(text.replace("\r\n", "\n"), old, new).replace("\n", "\r\n")
    if text and not text.endswith("\n"):
        return rewrite(text + "\n", old, new).removesuffix("\n")
    if not text.strip():
        return json.dumps(new, indent=2) + "\n"
    with suppress(ValueError):
        json.loads(text)
        indent = re.search(r"\n([ \t]+)", text)
        return json.dumps(new, indent=indent[1] if indent else None, ensure_ascii=False) + "\n"
    with suppress(_CannotSplice, yaml.YAMLError, manifests.ManifestError):
        if old:
            edits = list(_splice(text, yaml.compose(text, _PositionLoader), old, new))
        else:
            edits = [_Edit(len(text), len(text), yamltext.to_yaml(new))]
        edits.sort(key=lambda edit: edit[:2])
        for start, end, replacement in reversed(edits):
            text = text[:start] + replacement + text[end:]
        if manifests.load_configuration(text) == new:
            return text
    # For example, the change affects a value that an alias refers to.
    return yamltext.to_yaml(new)


def _splice(text: str, node: yaml.Node, old: object, new: object) -> Iterator[_Edit]:
    """Yield the edits to the members of a mapping or list. Raises _CannotSplice."""
    before, after = _index_by_name(old), _index_by_name(new)
    if not isinstance(node, yaml.CollectionNode) or not before.keys() & after.keys():
        raise _CannotSplice
    is_mapping = isinstance(node, yaml.MappingNode)
    if is_mapping:
        members = [_Member(key.value, key, value) for key, value in node.value]
    else:
        members = [_Member(name, row, row) for name, row in zip(before, node.value, strict=True)]
    for index, member in enumerate(members):
        if member.name in before and member.name not in after:
            yield _remove(text, node, members, index)
        elif before.get(member.name) != after.get(member.name):
            try:
                yield from list(
                    _splice(text, member.value, before[member.name], after[member.name])
                )
            except _CannotSplice:
                if not is_mapping:
                    raise
                yield _replace(text, node, member, after[member.name])
    if added := {name: value for name, value in after.items() if name not in before}:
        value = added if is_mapping else list(added.values())
        end = _find_end(text, members[-1].value)
        if node.flow_style:
            yield _Edit(end, end, f", {json.dumps(value)[1:-1]}")
        else:
            end, column = text.index("\n", end), _find_column(text, _find_start(text, members[0]))
            yield _Edit(end, end, _format_block(value, column))


def _index_by_name(value: object) -> Mapping[str, object]:
    if isinstance(value, dict):
        return value
    if isinstance(value, list) and all(isinstance(row, dict) for row in value):
        rows = {str(row.get("name")): row for row in value}
        if len(rows) == len(value):
            return rows
    raise _CannotSplice


def _remove(text: str, parent: yaml.CollectionNode, members: list[_Member], index: int) -> _Edit:
    end = _find_end(text, members[index].value)
    if parent.flow_style and index:
        return _Edit(_find_end(text, members[index - 1].value), end, "")
    start = _find_start(text, members[index])
    line = start - _find_column(text, start)
    if parent.flow_style or text[line:start].strip():
        raise _CannotSplice
    return _Edit(max(line - 1, 0), text.index("\n", end), "")


def _replace(text: str, parent: yaml.CollectionNode, member: _Member, value: object) -> _Edit:
    start, end = text.index(":", member.key.end_mark.index) + 1, _find_end(text, member.value)
    style = member.value.style if isinstance(member.value, yaml.ScalarNode) else None
    if value and isinstance(value, dict | list) and not parent.flow_style:
        column = member.key.start_mark.column + (2 if isinstance(value, dict) else 0)
        return _Edit(start, end, _format_block(value, column))
    written = json.dumps(value, ensure_ascii=False)
    if isinstance(value, str) and style == "'":
        written = "'{}'".format(value.replace("'", "''"))
    elif style is None and yamltext.to_yaml({"key": value}) == f"key: {value}\n":
        written = str(value)
    padding = text[start : member.value.start_mark.index]
    return _Edit(start, end, (padding if re.fullmatch(" +", padding) else " ") + written)


def _format_block(value: object, column: int) -> str:
    return "\n" + textwrap.indent(yamltext.to_yaml(value), " " * column).removesuffix("\n")


def _find_start(text: str, member: _Member) -> int:
    """Return the position of a field's key, or of the dash before an entry of a list."""
    start: int = member.key.start_mark.index
    dash = re.compile(r"(?s:.*)^ *(-)\s", re.MULTILINE)
    match = dash.match(text, 0, start) if member.key is member.value else None
    return match.start(1) if match else start


def _find_column(text: str, position: int) -> int:
    return position - text.rfind("\n", 0, position) - 1


def _find_end(text: str, node: yaml.Node) -> int:
    """Return where a value ends. The parser's own mark includes the comments after a block."""
    while isinstance(node, yaml.CollectionNode) and not node.flow_style:
        node = node.value[-1][1] if isinstance(node, yaml.MappingNode) else node.value[-1]
    return len(text[: node.end_mark.index].rstrip())
