"""kubectl explain --output=plaintext-openapiv2: the legacy output format.

Upstream: model_printer, fields_printer and recursive_fields_printer in k8s.io/kubectl/pkg/explain.
"""

from __future__ import annotations

import textwrap
from typing import Any

from kubelab.api.kinds import Kind
from kubelab.tools.kubectl.cmd.explain.schema import Schemas
from kubelab.tools.kubectl.session import Session

WIDTH = 75


def explain(session: Session, schemas: Schemas, kind: Kind, schema: Any, path: list[str]) -> None:
    """Print the documentation for the field at a path."""
    session.print(f"KIND:     {kind.kind}\nVERSION:  {kind.api_version}\n")
    field, above = schemas.find_field(schema, path), ""
    inner = schemas.resolve(field)
    holds = bool(inner.get("properties"))
    if path:
        title = "RESOURCE:" if holds else "FIELD:   "
        session.print(f"{title} {path[-1]} <{_get_type_name(schemas, field)}>\n")
        above = field.get("description") or ""
    session.print("DESCRIPTION:")
    texts = [above, inner.get("description") if inner is not field or not path else ""]
    shown = [text for text in texts if text] or ["<empty>"]
    session.out.append("\n".join(_wrap(text, 5) for text in shown))
    if holds:
        session.print("\nFIELDS:")
        _print_fields(session, schemas, inner, 3, ())


def _get_type_name(schemas: Schemas, field: Any) -> str:
    """Return a field's type name. Any type that has fields is `Object`."""
    name = schemas.get_referenced_name(field)
    if name:
        resolved = schemas.resolve(field)
        if resolved.get("properties"):
            return "Object"
        # No type is shown for values that can be a number or a string, such as quantities.
        return "map[string]" if resolved.get("type") == "object" else str(resolved.get("type", ""))
    if field.get("type") == "array":
        return f"[]{_get_type_name(schemas, field.get('items') or {})}"
    if isinstance(field.get("additionalProperties"), dict):
        return f"map[string]{_get_type_name(schemas, field['additionalProperties'])}"
    type_ = str(field.get("type") or "Object")
    return "Object" if type_ == "object" else type_


def _print_fields(
    session: Session, schemas: Schemas, schema: Any, indent: int, above: tuple[Any, ...]
) -> None:
    deep = session.flags.on("recursive")
    for key in sorted(schema["properties"]):
        field = schema["properties"][key]
        required = " -required-" if key in (schema.get("required") or ()) and not deep else ""
        session.print(f"{' ' * indent}{key}\t<{_get_type_name(schemas, field)}>{required}")
        if not deep:
            text = field.get("description") or schemas.resolve(field).get("description")
            session.print(_wrap(text or "<no description>", indent + 2).rstrip("\n") + "\n")
            continue
        inner = schemas.resolve(field)
        if inner.get("properties") and not any(inner is ancestor for ancestor in above):
            _print_fields(session, schemas, inner, indent + 3, (*above, inner))


def _wrap(text: str, indent: int) -> str:
    lines: list[str] = []
    for paragraph in text.split("\n"):
        lines += textwrap.wrap(
            " ".join(paragraph.split()), WIDTH, break_long_words=False, break_on_hyphens=False
        ) or [""]
    return "".join(f"{' ' * indent}{line}\n" if line else "\n" for line in lines)
