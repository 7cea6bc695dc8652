"""Extract the allowed values of enum fields for `schema.py`.

For a field whose Go type is marked `+enum`, an API server publishes the allowed values, but the
OpenAPI files in the Kubernetes repository do not. The npm package `kubernetes-models` is generated
from a running API server, so its TypeScript declarations have types such as `"TCP" | "UDP"`.

Upstream: kube-openapi/pkg/generators/enum.go.
"""

from __future__ import annotations

import re
import tarfile
from pathlib import Path
from typing import Any

from generators.inputs import require_input

# Matches the name under which the package exports a definition's interface.
_NAMED = re.compile(r"export type \{ I\w+ as I(\w+),")
_INTERFACE = re.compile(r"^export interface .*?^\}", re.MULTILINE | re.DOTALL)
_FIELD = re.compile(
    r'^    (?:/\*\*\n((?:     \*.*\n)*)     \*/\n    )?"([^"]+)"\??: ([^;]*);', re.MULTILINE
)
# The values can apply to the field itself, to a list's items or to a map's values.
_VALUES = re.compile(r'(?:Array<|\{\s*\[key: string\]: )?("[^"]*"(?: \| "[^"]*")*)>?')


Enumerations = dict[str, dict[str, list[str]]]


def read(package: Path) -> Enumerations:
    """Return the enums of every definition (such as `IoK8sApiCoreV1ContainerPort`) by field."""
    require_input("enumerations", package)
    found: Enumerations = {}
    with tarfile.open(package) as files:
        for member in files:
            held = files.extractfile(member) if member.name.endswith(".d.ts") else None
            text = held.read().decode() if held else ""
            name, interface = _NAMED.search(text), _INTERFACE.search(text)
            if name and interface:
                found[name[1]] = _fields(interface[0])
    return found


def _fields(interface: str) -> dict[str, list[str]]:
    found = {}
    for comment, field, type_ in _FIELD.findall(interface):
        values = _VALUES.fullmatch(type_.rstrip())
        # Skip apiVersion and kind, which have a single value and no comment.
        if values and comment:
            found[field] = re.findall(r'"([^"]*)"', values[1])
    return found


def add(name: str, schema: dict[str, Any], known: Enumerations) -> None:
    """Add the enums to a definition, such as `io.k8s.api.core.v1.ContainerPort`."""
    alias = "".join(part[0].upper() + part[1:] for part in re.split("[.-]", name))
    for field, values in known.get(alias, {}).items():
        held = schema["properties"][field]
        (held.get("items") or held.get("additionalProperties") or held)["enum"] = values
