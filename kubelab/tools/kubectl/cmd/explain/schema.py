"""Look up schemas and resolve references in an OpenAPI document.

Upstream: k8s.io/kubectl/pkg/explain/v2/funcs.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.kinds import Kind
from kubelab.tools.kubectl.errors import CommandError


class Schemas:
    """The schemas of one OpenAPI document, by name."""

    def __init__(self, schemas: Any) -> None:
        self.schemas = schemas

    def find_by_kind(self, kind: Kind) -> Any:
        """Return the schema for a kind, or None."""
        about = {"group": kind.group, "version": kind.version, "kind": kind.kind}
        for schema in self.schemas.values():
            if about in (schema.get("x-kubernetes-group-version-kind") or ()):
                return schema
        return None

    def find_field(self, schema: Any, path: list[str]) -> Any:
        """Return the field at a path. Raises CommandError if it does not exist."""
        field = schema
        for step in path:
            field = (self.resolve(field).get("properties") or {}).get(step)
            if field is None:
                raise CommandError(f'error: field "{step}" does not exist')
        return field

    def get_referenced_name(self, schema: Any) -> str:
        """Return the name of the schema that this one references directly, or ""."""
        for part in (schema, *(schema.get("allOf") or ())):
            if "$ref" in part:
                return str(part["$ref"]).rpartition("/")[2]
        return ""

    def resolve(self, schema: Any) -> Any:
        """Resolve a field to the schema that it references, looking inside arrays and maps."""
        for part in (schema, schema.get("items"), schema.get("additionalProperties")):
            if isinstance(part, dict):
                name = self.get_referenced_name(part)
                if name:
                    return self.schemas.get(name, {})
                if part is not schema:
                    return self.resolve(part)
        return schema
