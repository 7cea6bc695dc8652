"""Build the output of `kubectl describe` from lines whose tabs are aligned at the end.

Upstream: PrefixWriter and the print helpers in k8s.io/kubectl/pkg/describe.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from kubelab.api import selectors
from kubelab.api.formats.durations import format_age
from kubelab.api.objects import (
    Obj,
    annotations_of,
    controller_of,
    get,
    labels_of,
    name_of,
    namespace_of,
)
from kubelab.sim.kernel import parse_timestamp, to_datetime
from kubelab.tools.kubectl.cmd.apply.patcher import LAST_APPLIED
from kubelab.tools.kubectl.cmd.events import format_interval
from kubelab.tools.kubectl.printers import tabwriter

MAX_ANNOTATION_LENGTH = 140
NONE = "<none>"


class PrefixWriter:
    """Collects lines of output, indented by two spaces per level."""

    def __init__(self, now_ns: int) -> None:
        self.now_ns = now_ns
        self.parts: list[str] = []
        self.has_omitted_events = False

    def write(self, level: int, text: str) -> None:
        """Write one line at an indentation level."""
        self.parts.append("  " * level + tabwriter.escape_terminal(text).replace("\f", "\n") + "\n")

    def render(self) -> str:
        """Return all lines with their columns aligned."""
        return tabwriter.align_columns("".join(self.parts))

    def write_header(self, obj: Obj, *, namespace: bool = True) -> None:
        """Write an object's name and namespace."""
        self.write(0, f"Name:\t{name_of(obj)}")
        if namespace:
            self.write(0, f"Namespace:\t{namespace_of(obj)}")

    def write_labels_and_annotations(self, obj: Obj) -> None:
        """Write an object's labels and annotations."""
        self.write_labels("Labels", labels_of(obj))
        self.write_annotations("Annotations", annotations_of(obj))

    def write_labels(self, title: str, labels: Mapping[str, str] | None, indent: str = "") -> None:
        """Write labels, one per line."""
        pairs = [f"{key}={labels[key]}" for key in sorted(labels)] if labels else [NONE]
        self.write_multiline(title, pairs, indent)

    def write_multiline(self, title: str, texts: Sequence[str], indent: str = "") -> None:
        """Write a title with its values next to it, one per line."""
        for at, text in enumerate(texts):
            self.write(0, f"{indent}{title}:\t{text}" if not at else f"\t{text}")

    def write_annotations(
        self, title: str, annotations: Mapping[str, str], indent: str = ""
    ) -> None:
        """Write annotations, except last-applied-configuration. Long values get their own lines."""
        texts: list[str] = []
        for key in sorted(annotations):
            if key == LAST_APPLIED:
                continue
            value = annotations[key].removesuffix("\n")
            if len(value) + len(key) + 2 > MAX_ANNOTATION_LENGTH or "\n" in value:
                texts.append(f"{key}:")
                texts += [f"  {_truncate(line)}" for line in value.split("\n")]
            else:
                texts.append(f"{key}: {value}")
        self.write_multiline(title, texts or [NONE], indent)

    def write_controller(self, obj: Obj) -> None:
        """Write the object's controller, if it has one."""
        owner = controller_of(obj)
        if owner is not None:
            self.write(0, f"Controlled By:\t{owner['kind']}/{owner['name']}")

    def write_conditions(self, obj: Obj, title: str = "Conditions:") -> None:
        """Write the object's conditions as a table, if it has any."""
        rows = get(obj, "status", "conditions", default=())
        if rows:
            self.write(0, title)
            self.write(1, "Type\tStatus\tLastTransitionTime\tReason\tMessage")
            self.write(1, "----\t------\t------------------\t------\t-------")
        for row in rows:
            time = format_time(row.get("lastTransitionTime"))
            reason, message = row.get("reason", ""), row.get("message", "")
            self.write(1, f"{row['type']}\t{row['status']}\t{time}\t{reason}\t{message}")

    def write_timed_conditions(self, obj: Obj, time_field: str) -> None:
        """Write the conditions with their messages, a time of theirs and their transition time."""
        conditions = get(obj, "status", "conditions", default=())
        if not conditions:
            return
        title = time_field[0].upper() + time_field[1:]
        self.write(0, "Conditions:")
        self.write(1, f"Type\tStatus\t{title}\tLastTransitionTime\tReason\tMessage")
        self.write(1, "----\t------\t-----------------\t------------------\t------\t-------")
        for row in conditions:
            self.write(
                1,
                f"{row['type']} \t{row['status']} \t{format_time(row.get(time_field))} \t"
                f"{format_time(row.get('lastTransitionTime'))} \t{row.get('reason', '')} \t"
                f"{row.get('message', '')}",
            )

    def write_events(self, events: Sequence[Obj] | None) -> None:
        """Write the object's events as a table."""
        if events is None:
            self.has_omitted_events = True
            return
        if not events:
            self.write(0, f"Events:\t{NONE}")
            return
        self.write(0, "Events:\n  Type\tReason\tAge\tFrom\tMessage")
        self.write(1, "----\t------\t----\t----\t-------")
        for event in events:
            source = event.get("source") or {}
            component = source.get("component") or event.get("reportingComponent") or ""
            part, message = (
                event["involvedObject"].get("fieldPath"),
                event.get("message", "").strip(),
            )
            if part:
                message = f"{part}: {message}"
            self.write(
                1,
                f"{event.get('type', '')}\t{event.get('reason', '')}\t"
                f"{format_interval(event, self.now_ns)}\t{component}\t{message}",
            )

    def format_age(self, timestamp: str | None) -> str:
        """Format the time since a timestamp."""
        return format_age(timestamp, self.now_ns)


def _truncate(text: str) -> str:
    most = MAX_ANNOTATION_LENGTH - 2
    return text if len(text) <= most else text[:most] + "..."


def format_time(timestamp: str | None) -> str:
    """Format a timestamp as `describe` does (RFC 1123 with a numeric zone)."""
    if not timestamp:
        return "Mon, 01 Jan 0001 00:00:00 +0000"
    return to_datetime(parse_timestamp(timestamp)).strftime("%a, %d %b %Y %H:%M:%S +0000")


def format_selector(selector: Any) -> str:
    """Format a LabelSelector, or return `<none>`."""
    return str(selectors.compile_selector(selector)) or NONE if selector else NONE


def format_labels(labels: Any) -> str:
    """Format labels on one line, or return `<none>`."""
    return str(selectors.selector_from_set(labels)) or NONE


def format_bool(value: Any, unset: str = "<unset>") -> str:
    """Format an optional boolean as `True`, `False` or `<unset>`."""
    return unset if value is None else "True" if value else "False"


def format_list(values: Any) -> str:
    """Format a list as Go does, such as `[a b]`."""
    return f"[{' '.join(str(value) for value in values or ())}]"
