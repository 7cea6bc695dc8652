"""Find the line of a manifest that a kubectl error refers to.

A YAML syntax error includes a line number. A validation error names a field instead, such as
`spec.template.spec.containers[0].image`. In that case the result is the line of that field, or of
its nearest ancestor if the field is missing.
"""

from __future__ import annotations

import re
from typing import Any

import yaml

LINE = re.compile(r"\bline (\d+)")
FIELD = re.compile(
    r'(?:unknown field "|Go struct field \w+\.|: )([a-zA-Z][\w-]*(?:\.[\w-]+|\[\d+\])+)'
)
STEPS = re.compile(r"[\w-]+")


def locate_error(text: str, message: str) -> dict[str, Any]:
    """Return the line number (starting at 1) and the text of an error message."""
    if match := LINE.search(message):
        return {"line": int(match[1]), "text": message}
    lines = [1]
    if field := FIELD.search(message):
        try:
            documents = [node for node in yaml.compose_all(text, yaml.SafeLoader) if node]
        except yaml.YAMLError:
            documents = []
        steps = STEPS.findall(field[1])
        lines = [line for _, line in sorted(_deepest(node, steps) for node in documents)] or [1]
    return {"line": lines[-1], "text": message}


def _deepest(node: Any, steps: list[str]) -> tuple[int, int]:
    """Return how many steps of a field path exist in a document, and the line of the last one."""
    line, depth = node.start_mark.line + 1, 0
    for step in steps:
        inner = None
        if isinstance(node, yaml.MappingNode):
            inner = next((pair for pair in node.value if pair[0].value == step), None)
        elif isinstance(node, yaml.SequenceNode) and step.isdigit() and int(step) < len(node.value):
            inner = (node.value[int(step)],) * 2
        if inner is None:
            break
        line, node, depth = inner[0].start_mark.line + 1, inner[1], depth + 1
    return depth, line
