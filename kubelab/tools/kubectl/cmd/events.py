"""kubectl events: list events in chronological order.

Upstream: k8s.io/kubectl/pkg/cmd/events.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import kinds
from kubelab.api.formats.durations import format_age
from kubelab.api.objects import Arr, Obj, get, namespace_of
from kubelab.sim.kernel import parse_timestamp
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.printers import output, tabwriter
from kubelab.tools.kubectl.resources import resolve_kind
from kubelab.tools.kubectl.session import Session

EVENT = kinds.get_by_qualified_name("v1/Event")


def get_last_seen(event: Obj) -> int:
    """Return the time of an Event's last occurrence, in nanoseconds."""
    series = get(event, "series", "lastObservedTime")
    timestamp = series or event.get("lastTimestamp") or event.get("eventTime")
    return parse_timestamp(timestamp) if timestamp else 0


def format_interval(event: Obj, now_ns: int) -> str:
    """Format an Event's age and, if it repeated, how many times over what period."""
    first = event.get("firstTimestamp") or event.get("eventTime")
    started = format_age(first, now_ns)
    if event.get("series"):
        last = format_age(get(event, "series", "lastObservedTime"), now_ns)
        return f"{last} (x{event['series'].get('count')} over {started})"
    if event.get("count", 1) > 1:
        return (
            f"{format_age(event.get('lastTimestamp'), now_ns)} (x{event['count']} over {started})"
        )
    return started


def run(session: Session, args: list[str]) -> None:
    """Run `kubectl events`."""
    flags = session.flags
    if args:
        raise make_command_error(
            f'unknown command {args[0]!r} for "kubectl events"'.replace("'", '"')
        )
    if flags.on("watch"):
        raise make_command_error(
            "the built-in kubectl does not support events --watch; use kubectl get events --watch"
        )
    fields = _build_field_selector(session, flags.get_string("for")) if flags.has("for") else ""
    everywhere = flags.on("all-namespaces")
    events = session.list(EVENT, "" if everywhere else session.namespace, "", fields)
    types = [word.lower() for given in flags.get_list("types") for word in given.split(",")]
    if set(types) - {"normal", "warning"}:
        raise make_command_error("valid --types are Normal or Warning")
    events = [event for event in events if not types or event.get("type", "").lower() in types]
    events.sort(key=get_last_seen)
    if not events:
        where = "" if everywhere else f" in {session.namespace} namespace"
        session.warn(f"No events found{where}.")
        return
    form = flags.get_string("output")
    if form:
        if form != "name":
            body = Obj(apiVersion="v1", kind="EventList", metadata=Obj(), items=Arr(events))
            session.out.append(output.render(body, form))
        return
    head = ["LAST SEEN", "TYPE", "REASON", "OBJECT", "MESSAGE"]
    rows = [["NAMESPACE", *head] if everywhere else head]
    rows = [] if flags.on("no-headers") else rows
    for event in events:
        row = _format_row(event, session.now_ns)
        rows.append([namespace_of(event), *row] if everywhere else row)
    session.out.append(tabwriter.format_rows(rows))


def _format_row(event: Obj, now_ns: int) -> list[str]:
    about: Any = event.get("involvedObject") or {}
    return [
        format_interval(event, now_ns),
        event.get("type", ""),
        event.get("reason", ""),
        f"{about.get('kind', '')}/{about.get('name', '')}",
        event.get("message", "").strip(),
    ]


def _build_field_selector(session: Session, text: str) -> str:
    word, slash, name = text.partition("/")
    if not slash:
        raise make_command_error("--for must be in resource/name form")
    kind = resolve_kind(session, word)
    return (
        f"involvedObject.kind={kind.kind},involvedObject.apiVersion={kind.api_version},"
        f"involvedObject.name={name}"
    )
