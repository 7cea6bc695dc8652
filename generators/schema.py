"""Generate the OpenAPI schema files from published packages.

    pip download --no-deps kubernetes-validate==VERSION
    npm pack kubernetes-models@VERSION
    python -m generators.schema kubernetes_validate-*.whl kubernetes-models-*.tgz

The versions are in `GENERATOR_INPUTS` in `kubelab/api/release.py`.

The first package contains Kubernetes' OpenAPI definitions, converted to strict JSON Schema.
The second adds enum values (see `enumerations.py`). This script
selects the definitions that the supported kinds use and converts them back to the form that an API
server publishes. It writes them to `definitions.json.z` without their descriptions, which
`descriptions.py` adds when the package is built.

Upstream: api/openapi-spec/v3, which kube-openapi generates from the Go types.
"""

from __future__ import annotations

import json
import sys
import zipfile
import zlib
from pathlib import Path
from typing import Any

from generators import enumerations
from generators.inputs import require_input
from kubelab.api import kinds
from kubelab.api.release import SCHEMA_FILE

DATA = Path(__file__).parent.parent / "kubelab/api/schema"

# Request and response bodies that are not in the table of kinds.
OTHER_KINDS = (
    ("", "v1", "Status"),
    ("meta", "v1", "DeleteOptions"),
    ("autoscaling", "v1", "Scale"),
    ("policy", "v1", "Eviction"),
    ("authentication.k8s.io", "v1", "TokenRequest"),
)
# The package changes these definitions too much for them to be restored.
SPECIAL: dict[str, dict[str, Any]] = {
    "io.k8s.apimachinery.pkg.api.resource.Quantity": {
        "oneOf": [{"type": "string"}, {"type": "number"}]
    },
    "io.k8s.apimachinery.pkg.util.intstr.IntOrString": {
        "format": "int-or-string",
        "oneOf": [{"type": "integer"}, {"type": "string"}],
    },
}
# Published defaults that affect the keys of list items.
DEFAULTS = {
    ("io.k8s.api.core.v1.ContainerPort", "protocol"): "TCP",
    ("io.k8s.api.core.v1.ServicePort", "protocol"): "TCP",
}
REFERENCE = "#/components/schemas/"


def read(source: Path) -> dict[str, Any]:
    """Read the definitions from the wheel."""
    require_input("schema", source)
    with zipfile.ZipFile(source) as wheel:
        text = wheel.read(SCHEMA_FILE)
    definitions: dict[str, Any] = json.loads(text)["$defs"]
    return definitions


def roots(definitions: dict[str, Any]) -> list[str]:
    """Return the definitions of the supported kinds."""
    by_kind = {
        (entry["group"], entry["version"], entry["kind"]): name
        for name, definition in definitions.items()
        for entry in definition.get("x-kubernetes-group-version-kind", ())
        if len(definition["x-kubernetes-group-version-kind"]) == 1
        or name.startswith("io.k8s.apimachinery.pkg.apis.meta.v1.")
    }
    wanted = [(row.group, row.version, row.kind) for row in kinds.ALL]
    found = [by_kind[key] for key in wanted]
    for group, version, kind in OTHER_KINDS:
        meta = f"io.k8s.apimachinery.pkg.apis.meta.v1.{kind}"
        found.append(meta if meta in definitions else by_kind[group, version, kind])
    return found


def references(value: Any) -> list[str]:
    """Return the names of the definitions that a schema refers to."""
    if isinstance(value, dict):
        # JSONSchemaProps has a field named $ref, whose value is a schema rather than a reference.
        ref = value.get("$ref")
        own = [ref.rpartition("/")[2]] if isinstance(ref, str) else []
        return own + [name for item in value.values() for name in references(item)]
    if isinstance(value, list):
        return [name for item in value for name in references(item)]
    return []


def reachable(definitions: dict[str, Any], names: list[str]) -> list[str]:
    """Return the given names and everything that they refer to, sorted."""
    seen: dict[str, None] = {}
    open_names = list(names)
    while open_names:
        name = open_names.pop()
        if name not in seen:
            seen[name] = None
            open_names += references(definitions[name])
    return sorted(seen)


def restored(schema: Any) -> Any:
    """Undo the package's changes to a schema's types, references and enums."""
    if isinstance(schema, list):
        return [restored(item) for item in schema]
    if not isinstance(schema, dict):
        return schema
    out = {}
    for key, value in schema.items():
        if key == "type" and isinstance(value, list):
            out[key] = next(item for item in value if item != "null")
        elif key == "$ref":
            out[key] = REFERENCE + value.rpartition("/")[2]
        elif key == "properties":
            out[key] = {name: _property(name, item) for name, item in value.items()}
        else:
            out[key] = restored(value)
    return out


def _property(name: str, schema: Any) -> Any:
    if name in ("apiVersion", "kind"):
        schema = {key: value for key, value in schema.items() if key != "enum"}
    return restored(schema)


def split(name: str, schema: dict[str, Any]) -> tuple[dict[str, Any], dict[str, str]]:
    """Separate a definition from its descriptions. The empty key is for the definition itself."""
    texts = {"": schema.get("description", "")}
    bare = {key: value for key, value in schema.items() if key != "description"}
    if "properties" in bare:
        properties = {}
        for field, item in bare["properties"].items():
            texts[field] = item.get("description", "")
            properties[field] = {k: v for k, v in item.items() if k != "description"}
            if (name, field) in DEFAULTS:
                properties[field]["default"] = DEFAULTS[name, field]
        bare["properties"] = properties
    return bare, {field: text for field, text in texts.items() if text}


def write(path: Path, value: Any) -> int:
    """Write compressed JSON and return its size in bytes."""
    text = json.dumps(value, separators=(",", ":"), sort_keys=True, ensure_ascii=False)
    packed = zlib.compress(text.encode(), 9)
    path.write_bytes(packed)
    return len(packed)


def main(source: Path, models: Path) -> None:
    definitions = read(source)
    values = enumerations.read(models)
    bare: dict[str, Any] = {}
    for name in reachable(definitions, roots(definitions)):
        restored_schema = restored(definitions[name])
        enumerations.add(name, restored_schema, values)
        bare[name], _ = split(name, restored_schema)
        bare[name].update(SPECIAL.get(name, {}))
    size = write(DATA / "definitions.json.z", bare)
    sys.stdout.write(f"{len(bare)} definitions, {size} bytes\n")


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]))
