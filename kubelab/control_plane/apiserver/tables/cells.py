"""Formatting helpers for table cells.

Upstream: the helpers at the end of pkg/printers/internalversion/printers.go.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from kubelab.api import selectors
from kubelab.api.formats.durations import format_age as since
from kubelab.api.objects import Obj, get

NONE = "<none>"
UNSET = "<unset>"


def format_age(obj: Obj, now_ns: int) -> str:
    """Format the time since an object was created."""
    return since(get(obj, "metadata", "creationTimestamp"), now_ns)


def format_labels(labels: Mapping[str, str] | None) -> str:
    """Format labels as `a=b,c=d`, or `<none>` if there are none."""
    return str(selectors.selector_from_set(labels)) or NONE


def format_selector(selector: Mapping[str, Any] | None) -> str:
    """Format a LabelSelector in kubectl's syntax, or `<none>` if it is empty."""
    return str(selectors.compile_selector(selector)) or NONE if selector else NONE


def layout_container_cells(template: Any) -> list[str]:
    """Return the container names and the images of a pod template, as two cells."""
    container_list = get(template, "spec", "containers", default=())
    return [
        ",".join(c["name"] for c in container_list),
        ",".join(c.get("image", "") for c in container_list),
    ]


def format_list_with_more(texts: Iterable[str], most: int, empty: str, separator: str = ",") -> str:
    """Join the first `most` strings and append a count of the rest."""
    items = list(texts)
    if not items:
        return empty
    text = separator.join(items[:most])
    return text if len(items) <= most else f"{text} + {len(items) - most} more..."
