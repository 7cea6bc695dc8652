"""Write an object as YAML, a line at a time, for the panels that put a note beside each line."""

from __future__ import annotations

import json
from collections.abc import Sequence

from kubelab.api.formats.yamltext import to_yaml
from kubelab.sim.records.passages import FieldPath

MAX_VALUE_LENGTH, MAX_FLOW_ITEMS = 100, 8
FIRST_KEYS = ("apiVersion", "kind", "metadata", "name", "image")


def list_children(tree: object) -> Sequence[tuple[str | int, object]]:
    if isinstance(tree, dict):
        keys = dict.fromkeys([*(key for key in FIRST_KEYS if key in tree), *tree])
        return [(key, tree[key]) for key in keys]
    return list(enumerate(tree)) if isinstance(tree, list) else []


def format_value(value: object) -> str:
    """Write a value as YAML on one line, which is cut off if it is long."""
    if isinstance(value, dict):
        keys = sorted(value, key=lambda key: key not in ("name", "key"))[:MAX_FLOW_ITEMS]
        items = [f"{key}: {format_value(value[key])}" for key in keys]
        text = "{" + ", ".join(items + ["…"] * (len(value) > len(items))) + "}"
    elif isinstance(value, list):
        items = [format_value(item) for item in value[:MAX_FLOW_ITEMS]]
        text = "[" + ", ".join(items + ["…"] * (len(value) > len(items))) + "]"
    elif isinstance(value, str) and "\n" in value:
        text = json.dumps(value[:MAX_VALUE_LENGTH], ensure_ascii=False)
    else:
        text = to_yaml(value).strip().replace("\n", " ")
    return text if len(text) <= MAX_VALUE_LENGTH else f"{text[: MAX_VALUE_LENGTH - 1]}…"


def format_indent(path: FieldPath, *, opens_item: bool) -> str:
    """Return what comes before a field. The first field of a list's item carries the dash."""
    indent = "  " * (sum(isinstance(part, str) for part in path[:-1]) + isinstance(path[0], int))
    return f"{indent[:-2]}- " if opens_item or isinstance(path[-1], int) else indent
