"""Convert objects to the Tables that `kubectl get` displays.

The server computes the cells, so a client can list a kind without knowing it. Each kind has a
string of column names and a function that returns an object's cells, defined in the neighboring
modules. Custom resources use their printer columns, or else name and age. Ages are relative to the
server's clock.

Upstream: pkg/printers/internalversion and the API server's registry/rest/table.go. Most column
descriptions are omitted.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from typing import Any

from kubelab.api import kinds
from kubelab.api.formats import jsonpath
from kubelab.api.formats.durations import format_age
from kubelab.api.helpers.volumes import get_default_class
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import NOTHING, Arr, Obj, get, name_of
from kubelab.api.schema import openapi
from kubelab.control_plane.apiserver.storage.watch_cache import INITIAL_EVENTS_END
from kubelab.control_plane.apiserver.tables import access, cluster, network, workloads
from kubelab.control_plane.apiserver.tables.pods import COMPLETED

ROWS = {
    **workloads.ROWS,
    **network.ROWS,
    **cluster.ROWS,
    **access.ROWS,
}
JSONPATH_COLUMN = "Custom resource definition column (in JSONPath format)"
# The columns of a kind that defines none.
PLAIN = "Name!, Created At@"
# Columns that display a metadata field.
METADATA = {"Age": "creationTimestamp", "Created At": "creationTimestamp"}
OBJECT_META = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"
TYPES = {"#": "integer", "?": "boolean", "@": "date"}


@cache
def parse_column_definitions(line: str) -> Arr:
    """Parse a comma-separated list of column names into columnDefinitions.

    A name can have these suffixes: `!` for the object's name, `#` for an integer, `?` for a
    boolean, `@` for a date, and `+` for a column that appears only in wide output.
    """
    columns = []
    for word in line.split(", "):
        name = word.rstrip("!#?@+")
        marks = word[len(name) :]
        type_ = next((TYPES[mark] for mark in marks if mark in TYPES), "string")
        columns.append(_build_column(name, type_, "name" if "!" in marks else "", "+" in marks))
    return Arr(columns)


def _build_column(name: str, type_: str, format_: str, priority: int, description: str = "") -> Obj:
    field = "name" if format_ == "name" else METADATA.get(name, "")
    description = description or openapi.load_descriptions()[OBJECT_META].get(field, "")
    return Obj(
        name=name, type=type_, format=format_, description=description, priority=int(priority)
    )


def convert_to_table(
    kind: Kind, body: Obj, now_ns: int, include: str = "Metadata", printer: Sequence[Any] = ()
) -> Obj:
    """Convert an object or a List to a Table.

    `printer` holds the additionalPrinterColumns of a custom resource.
    """
    is_list = "items" in body
    items = body["items"] if is_list else [body]
    word = kind.kind if is_list else body.get("kind", kind.kind)
    columns, cells = _select_printer(word, kind, printer)
    # Only a list shows which of several marked classes is the default, so one class has no mark.
    is_class_list = is_list and kind.built_in_name == "StorageClass"
    default_class = get_default_class(items) if is_class_list else None
    rows = []
    for item in items:
        values = cells(item, now_ns)
        if item is default_class:
            values[0] += " (default)"
        row = {"cells": Arr(values), "object": _build_row_object(kind, item, include)}
        if word == "Pod" and get(item, "status", "phase") in COMPLETED:
            row["conditions"] = COMPLETED[item["status"]["phase"]]
        rows.append(Obj(row))
    if is_list:
        metadata = body["metadata"]
    else:
        metadata = Obj(resourceVersion=get(body, "metadata", "resourceVersion", default=""))
    return Obj(
        kind="Table",
        apiVersion="meta.k8s.io/v1",
        metadata=metadata,
        columnDefinitions=columns,
        rows=Arr(rows),
    )


def _select_printer(word: str, kind: Kind, printer: Sequence[Any]) -> tuple[Arr, Any]:
    if isinstance(kind, CustomKind):
        return build_custom_columns(printer), CustomResourcePrinter(printer).build_cells
    if word in ROWS:
        line, cells = ROWS[word]
        return parse_column_definitions(line), cells
    if kinds.find(kind.api_version, kind.kind) is not None:
        return parse_column_definitions(PLAIN), _print_default
    return build_custom_columns(printer), CustomResourcePrinter(printer).build_cells


def _print_default(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), get(obj, "metadata", "creationTimestamp")]


def _build_row_object(kind: Kind, item: Obj, include: str) -> Any:
    if include == "None" and not get(item, "metadata", "annotations", INITIAL_EVENTS_END):
        return None
    if include == "Object":
        return Obj({"kind": kind.kind, "apiVersion": kind.api_version, **item})
    return Obj(kind="PartialObjectMetadata", apiVersion="meta.k8s.io/v1", metadata=item["metadata"])


# Custom resources.


def build_custom_columns(printer: Sequence[Any]) -> Arr:
    """Return a custom resource's columns: its name, followed by its printer columns."""
    if not printer:
        return parse_column_definitions("Name!, Age@")
    columns = [
        _build_column(
            item["name"],
            item["type"],
            item.get("format", ""),
            item.get("priority", 0),
            item.get("description") or f"{JSONPATH_COLUMN}: {item['jsonPath']}",
        )
        for item in printer
    ]
    return Arr([_build_column("Name", "string", "name", 0), *columns])


class CustomResourcePrinter:
    """Computes the cells of custom resources from their printer columns."""

    def __init__(self, printer: Sequence[Any]) -> None:
        self.printer = printer or ({"type": "date", "jsonPath": ".metadata.creationTimestamp"},)

    def build_cells(self, obj: Obj, now_ns: int) -> list[Any]:
        """Return the name and the value at each column's JSONPath, or None where it is missing."""
        return [name_of(obj), *(self._compute_cell(column, obj, now_ns) for column in self.printer)]

    @staticmethod
    def _compute_cell(column: Any, obj: Obj, now_ns: int) -> Any:
        matches = jsonpath.find_values("{" + column["jsonPath"] + "}", obj) or NOTHING
        if not matches:
            return None
        value = matches[0]
        if column["type"] == "date":
            return format_age(value, now_ns) if isinstance(value, str) else "<invalid>"
        if column["type"] == "string":
            return jsonpath.as_text(value)
        return value
