"""kubectl explain: document the fields of a kind from the server's OpenAPI schema.

The schema is fetched for the kind's group and version, so custom resources work like any other
kind.

Upstream: the plaintext template in k8s.io/kubectl/pkg/explain/v2.
"""

from __future__ import annotations

import json
import textwrap
from typing import Any

from kubelab.api import kinds
from kubelab.api.errors import ApiError
from kubelab.api.kinds import Kind
from kubelab.tools.kubectl.cmd.explain import openapi_v2
from kubelab.tools.kubectl.cmd.explain.schema import Schemas
from kubelab.tools.kubectl.errors import CommandError, make_command_error
from kubelab.tools.kubectl.resources import discover_custom_kinds, resolve_kind
from kubelab.tools.kubectl.session import Session

OPENAPI_V2_FORMAT = "plaintext-openapiv2"
WIDTH = 76
# The maximum number of enum values shown in a field list.
MAX_ENUM_VALUES = 4
PLAIN = ("Time", "MicroTime", "Duration")
NO_TYPE = (
    'You must specify the type of resource to explain. Use "kubectl api-resources" for a complete '
    "list of supported resources."
)


def run(session: Session, args: list[str]) -> None:
    """Run `kubectl explain`."""
    if not args:
        raise CommandError(f"error: {NO_TYPE}")
    if len(args) > 1:
        raise make_command_error("We accept only this format: explain RESOURCE")
    form = session.flags.get_string("output", "plaintext")
    if form not in ("plaintext", OPENAPI_V2_FORMAT):
        raise make_command_error(f"unrecognized format: {form}")
    word, *path = args[0].split(".")
    kind = _resolve_kind(session, word)
    if not session.flags.has("api-version"):
        kind, path = _split_group(session, kind, path)
    depth = session.flags.get_int("max-depth")
    if depth < 0:
        raise make_command_error("--max-depth must be non-negative")
    if depth and not session.flags.on("recursive"):
        raise make_command_error("--max-depth requires --recursive")
    page = ExplanationPrinter(session, _fetch_schemas(session, kind))
    schema = page.find_by_kind(kind)
    if schema is None:
        raise make_command_error(
            f'couldn\'t find resource for "{kind.group}/{kind.version}, Kind={kind.kind}"'
        )
    # Ignore empty path segments.
    path = [step for step in path if step]
    if form == OPENAPI_V2_FORMAT:
        openapi_v2.explain(session, page, kind, schema, path)
        return
    page.print_header(kind)
    if path:
        page.print_field(schema, path)
    else:
        page.print_schema(schema, schema.get("description", ""))


def _split_group(session: Session, kind: Kind, path: list[str]) -> tuple[Kind, list[str]]:
    """Separate the group from the field path in an argument such as `jobs.batch.spec`."""
    for candidate in (kind, *kinds.ALL, *discover_custom_kinds(session)) if path else ():
        group = candidate.group.split(".")
        if candidate.plural == kind.plural and candidate.group and path[: len(group)] == group:
            return candidate, path[len(group) :]
    return kind, path


def _resolve_kind(session: Session, word: str) -> Kind:
    """Resolve a resource name to its kind in the requested API version."""
    try:
        kind = resolve_kind(session, word)
    except CommandError as error:
        raise CommandError(error.text.removeprefix("error: ")) from None
    requested = session.flags.get_string("api-version")
    if not requested or requested == kind.api_version:
        return kind
    for row in (*kinds.ALL, *discover_custom_kinds(session)):
        if row.plural == kind.plural and row.api_version == requested:
            return row
    shown = requested if "/" in requested else f"/{requested}"
    raise make_command_error(f'couldn\'t find resource for "{shown}, Resource={kind.plural}"')


def _fetch_schemas(session: Session, kind: Kind) -> Any:
    try:
        document = session.call("GET", f"/openapi/v3{kind.path}")
    except ApiError:
        return {}
    return document["components"]["schemas"]


class ExplanationPrinter(Schemas):
    """Prints explanations from the schemas in one OpenAPI document."""

    def __init__(self, session: Session, schemas: Any) -> None:
        super().__init__(schemas)
        self.session = session
        self.print = session.print

    def format_type(self, schema: Any) -> str:
        """Return a field's type, such as `string`, `[]Container` or `map[string]string`."""
        name = self.get_referenced_name(schema)
        if name:
            short = name.rpartition(".")[2]
            referenced = self.schemas.get(name, {})
            return "string" if short in PLAIN and not referenced.get("properties") else short
        if schema.get("type") == "array":
            return f"[]{self.format_type(schema.get('items') or {})}"
        more = schema.get("additionalProperties")
        if isinstance(more, dict):
            return f"map[string]{self.format_type(more)}"
        type_ = str(schema.get("type") or "Object")
        return "Object" if type_ == "object" else type_

    # Output.

    def print_header(self, kind: Kind) -> None:
        """Print the group, kind and version."""
        if kind.group:
            self.print(f"GROUP:      {kind.group}")
        self.print(f"KIND:       {kind.kind}")
        self.print(f"VERSION:    {kind.version}\n")

    def print_field(self, schema: Any, path: list[str]) -> None:
        """Print the documentation for the field at a path."""
        field = self.find_field(schema, path)
        self.print(f"FIELD: {path[-1]} <{self.format_type(field)}>")
        if field.get("enum"):
            self.print("\n    ".join(["ENUM:", *map(_format_enum_value, field["enum"])]))
        else:
            self.print()
        self.print()
        inner = self.resolve(field)
        texts = [field.get("description"), inner.get("description") if inner is not field else ""]
        self.print_schema(inner, "\n".join(text for text in texts if text))

    def print_schema(self, schema: Any, about: str) -> None:
        """Print a schema's description and fields."""
        self.print("DESCRIPTION:")
        self.session.out += [line + "\n" for line in _wrap(about or "<empty>", 4)]
        if about:
            self.print("    ")
        if schema.get("properties"):
            self.print("FIELDS:")
            self.print_fields(schema, 2, recursive=self.session.flags.on("recursive"), above=())
        self.print()

    def print_fields(
        self, schema: Any, indent: int, *, recursive: bool, above: tuple[Any, ...]
    ) -> None:
        """Print an object's fields, with their descriptions or, if recursive, their subfields."""
        for key in sorted(schema.get("properties") or {}):
            field = schema["properties"][key]
            required = " -required-" if key in (schema.get("required") or ()) else ""
            self.print(f"{' ' * indent}{key}\t<{self.format_type(field)}>{required}")
            if field.get("enum"):
                values = list(map(_format_enum_value, field["enum"]))
                more = ", ...." if len(values) > MAX_ENUM_VALUES else ""
                self.print(f"{' ' * indent}enum: {', '.join(values[:MAX_ENUM_VALUES])}{more}")
            if not recursive:
                text = field.get("description") or "<no description>"
                self.session.out += [line + "\n" for line in _wrap(text, indent + 2)]
                self.print()
                continue
            if indent // 2 == self.session.flags.get_int("max-depth"):
                continue
            inner = self.resolve(field)
            # Expand a recursive schema only once.
            if inner is not field and not any(inner is ancestor for ancestor in above):
                self.print_fields(inner, indent + 2, recursive=True, above=(*above, inner))
            elif inner is field and field.get("properties"):
                self.print_fields(field, indent + 2, recursive=True, above=above)


def _format_enum_value(value: Any) -> str:
    """Format an enum value as Go does, where all JSON numbers are floats."""
    if isinstance(value, (int, float)) and not isinstance(value, bool):
        short = f"{value:g}"
        return short if float(short) == value else str(value)
    if value is None:
        return "<no value>"
    return str(value) if value and isinstance(value, str) else json.dumps(value)


def _wrap(text: str, indent: int) -> list[str]:
    blank = " " * indent
    lines: list[str] = []
    for paragraph in text.split("\n"):
        wrapped = textwrap.wrap(
            paragraph,
            WIDTH,
            expand_tabs=False,
            replace_whitespace=False,
            break_long_words=False,
            break_on_hyphens=False,
        ) or [""]
        lines += [blank + line for line in wrapped]
    return lines
