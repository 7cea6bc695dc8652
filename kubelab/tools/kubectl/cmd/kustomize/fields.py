"""The fields of a kustomization, and their types.

Upstream: sigs.k8s.io/kustomize/api/types.
"""

from __future__ import annotations

from kubelab.api.formats.jsonpath import as_text
from kubelab.tools.kubectl.errors import make_command_error

TYPE_NAMES = {str: "a string", bool: "true or false", int: "an integer", list: "a list"}

# A list stands for a list of its item, and a dictionary for a map. The key `*` matches any other.
STRINGS = {"*": str}
OPTIONS = {"labels": STRINGS, "annotations": STRINGS, "*": bool}
GENERATOR = {
    "name": str, "literals": [str], "files": [str], "envs": [str], "options": OPTIONS, "*": str
}  # fmt: skip
PATCH = {"path": str, "patch": str, "target": STRINGS, "options": {"*": bool}}
FIELD_OPTIONS = {"delimiter": str, "index": int, "create": bool}
TARGET = {"select": STRINGS, "reject": [STRINGS], "fieldPaths": [str], "options": FIELD_OPTIONS}
FIELDS: dict[str, object] = {
    **dict.fromkeys(("apiVersion", "kind", "namePrefix", "nameSuffix", "namespace"), str),
    **{name: [str] for name in ("resources", "bases", "components", "transformers")},
    "metadata": {"name": str},
    "commonLabels": STRINGS,
    "commonAnnotations": STRINGS,
    "labels": [{"pairs": STRINGS, "includeSelectors": bool, "includeTemplates": bool}],
    "images": [{"name": str, **STRINGS}],
    "replicas": [{"name": str, "count": int}],
    "patches": [PATCH],
    "patchesStrategicMerge": [str],
    "patchesJson6902": [PATCH],
    "configMapGenerator": [GENERATOR],
    "secretGenerator": [GENERATOR],
    "generatorOptions": OPTIONS,
    "replacements": [
        {"source": {"options": FIELD_OPTIONS, **STRINGS}, "targets": [TARGET], **STRINGS}
    ],
    "sortOptions": {"order": str},
    "buildMetadata": [str],
}


def validate_types(value: object, schema: object = FIELDS, path: str = "") -> None:
    """Raise CommandError for the first field of a kustomization that has the wrong type."""
    if value is None or schema is None:
        return
    if isinstance(schema, list) and isinstance(value, list):
        for index, item in enumerate(value):
            validate_types(item, schema[0], f"{path}[{index}]")
    elif isinstance(schema, dict) and isinstance(value, dict):
        for key, item in value.items():
            validate_types(item, schema.get(key, schema.get("*")), f"{path}.{key}".lstrip("."))
    elif type(value) is not schema:
        advice = "; put it in quotes" if schema is str and isinstance(value, (int, float)) else ""
        raise make_command_error(
            f"invalid Kustomization: {path or 'the file'} must be {_describe_type(schema)}, "
            f"got {as_text(value):.60}{advice}"
        )


def _describe_type(schema: object) -> str:
    if not isinstance(schema, dict):
        return TYPE_NAMES[schema if isinstance(schema, type) else list]
    example = next(iter(schema))
    return "a map" if example == "*" else f'a map with fields such as "{example}"'
