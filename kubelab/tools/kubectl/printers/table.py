"""Select the columns and order the rows of `kubectl get` tables.

The server computes the cells. This module hides the wide columns, adds namespace and label columns,
and prefixes names with their kind when multiple kinds are listed.

Upstream: k8s.io/cli-runtime/pkg/printers/tableprinter.go and kubectl/pkg/cmd/get.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Any

from kubelab.api import quantity
from kubelab.api.formats import jsonpath
from kubelab.api.objects import Obj, labels_of, namespace_of
from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.flags import Flags
from kubelab.tools.kubectl.printers import tabwriter

NONE = "<none>"


def format_table_text(tables: Sequence[Obj], flags: Flags, *, prefix: str = "") -> str:
    """Format the pages of one kind as a single table."""
    return tabwriter.format_rows(get_table_lines(tables, flags, prefix=prefix))


def get_table_lines(
    tables: Sequence[Obj], flags: Flags, *, prefix: str = "", headers: bool = True
) -> list[list[str]]:
    """Return the cells of each line for the pages of one kind."""
    wide = flags.get_string("output") == "wide"
    definitions = tables[0]["columnDefinitions"]
    shown = [at for at, column in enumerate(definitions) if wide or not column.get("priority")]
    label_columns = [key for given in flags.get_list("label-columns") for key in given.split(",")]
    lines: list[list[str]] = []
    if headers and not flags.on("no-headers"):
        head = [definitions[at]["name"].upper() for at in shown]
        if flags.on("all-namespaces"):
            head.insert(0, "NAMESPACE")
        head += [key.rpartition("/")[2].upper() for key in label_columns]
        lines.append([*head, "LABELS"] if flags.on("show-labels") else head)
    for row in build_sorted_rows(tables, flags.get_string("sort-by")):
        cells = [_format_cell(row["cells"][at]) for at in shown]
        for at, column in enumerate(shown):
            if prefix and definitions[column].get("format") == "name":
                cells[at] = f"{prefix}/{cells[at]}"
                break
        if flags.on("all-namespaces"):
            cells.insert(0, namespace_of(row["object"]))
        labels = labels_of(row["object"] or {})
        cells += [labels.get(key, "") for key in label_columns]
        if flags.on("show-labels"):
            cells.append(",".join(f"{key}={labels[key]}" for key in sorted(labels)) or NONE)
        lines.append(cells)
    return lines


_BREAKS = re.compile("[\f\n\r]")


def _format_cell(value: Any) -> str:
    if value is None:
        return NONE
    if isinstance(value, bool):
        return "true" if value else "false"
    first, *more = _BREAKS.split(str(value), maxsplit=1)
    return f"{first}..." if more else first


def build_sorted_rows(tables: Sequence[Obj], path: str) -> list[Obj]:
    """Return the rows of all tables, sorted by the value at a JSONPath."""
    rows = [row for table in tables for row in table["rows"]]
    if not path:
        return rows
    keys = [sort_keys(row["object"], path) for row in rows]
    order = sorted(range(len(rows)), key=lambda at: keys[at])
    return [rows[at] for at in order]


def sort_keys(obj: Any, path: str) -> tuple[int, Any]:
    """Return an object's sort key: missing values first, then numbers and quantities, then text."""
    try:
        values = jsonpath.find_values(jsonpath.normalize_relaxed_path(path), obj)
    except jsonpath.JSONPathError as error:
        raise make_command_error(f"error parsing jsonpath {path}, {error}") from None
    if not values or values[0] is None:
        return (0, 0)
    value = values[0]
    if isinstance(value, (int, float)):
        return (1, value)
    try:
        return (1, quantity.parse(value))
    except (quantity.QuantityError, TypeError):
        return (2, jsonpath.as_text(value))


def read_columns_file(path: str) -> str:
    """Read a custom-columns file, which has a line of headers and a line of paths."""
    try:
        lines = [*filesystem.read_file(path).decode().splitlines(), "", ""]
    except OSError:
        raise make_command_error(
            f"error reading template {path}, open {path}: no such file or directory"
        ) from (None)
    names, paths = lines[0].split(), lines[1].split()
    if not names or len(names) != len(paths):
        raise make_command_error(
            f"number of headers ({len(names)}) and field specifications ({len(paths)}) don't match"
        )
    return ",".join(f"{name}:{path}" for name, path in zip(names, paths, strict=True))


def get_custom_lines(
    template: str, objects: Sequence[Obj], *, headers: bool = True
) -> list[list[str]]:
    """Return the cells of custom columns, line by line."""
    return list(iter_custom_lines(template, objects, headers=headers))


def iter_custom_lines(
    template: str, objects: Sequence[Obj], *, headers: bool = True
) -> Iterator[list[str]]:
    """Yield the lines of custom columns, up to the first object on which a path fails."""
    if not template:
        raise make_command_error("custom-columns format specified but no custom columns given")
    names, paths = [], []
    for part in template.split(","):
        name, colon, path = part.partition(":")
        if not colon:
            raise make_command_error(
                f"unexpected custom-columns spec: {part}, expected <header>:<json-path-expr>"
            )
        names.append(name)
        paths.append(jsonpath.normalize_relaxed_path(path))
        try:
            jsonpath.compile_template(paths[-1])
        except jsonpath.JSONPathError as error:
            raise make_command_error(f"error parsing jsonpath {paths[-1]}, {error}") from None
    if headers:
        yield names
    for obj in objects:
        try:
            results = [jsonpath.find_results(path, obj) for path in paths]
        except jsonpath.JSONPathError as error:
            raise make_command_error(str(error)) from None
        yield [",".join(map(_format_value, values)) or NONE for values in results]


def _format_value(value: Any) -> str:
    """Format a value as Go does."""
    if value is None:
        return "<nil>"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, dict):
        return f"map[{' '.join(f'{key}:{_format_value(value[key])}' for key in sorted(value))}]"
    if isinstance(value, list):
        return f"[{' '.join(_format_value(item) for item in value)}]"
    return str(value)
