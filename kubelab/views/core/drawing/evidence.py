"""Facts: values that remember where they came from.

A view never puts a bare number, actor or arrow into a drawing. It reads the value with `cite` or
`cite_object`, keeps the resulting fact in its frame, and attaches the fact to the piece that shows
it. The page names the source in a tooltip, and tests/views/truth.py compares it with the trace.

Facts are plain dictionaries, so a frame that contains them can still be written as JSON.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any, TypedDict

from kubelab.api.helpers.podresources import get_pod_requests, parse_amounts, to_node_units
from kubelab.api.objects import Obj
from kubelab.sim.kernel import SECOND, Event, parse_timestamp

# The fields of an event itself. Any other field is looked up in its `detail`.
ENVELOPE = ("id", "ns", "actor", "verb", "target", "cause")


class Fact(TypedDict, total=False):
    """A value and its source: an event, a stored object, or a calculation on other facts."""

    value: Any
    event: int
    field: list[str | int]
    # The kind, namespace and name of a stored object.
    object: list[str]
    # An etcd key, and the revision at which it was read.
    key: str
    revision: int
    # Present if `field` is a path in the scheduler's full record of the event's decision. It holds
    # the changes that were made for a what-if, if any.
    record: dict[str, Any]
    # Present if `field` is a path in a component's memory just after the event. An empty name
    # stands for the simulation itself.
    component: str
    # In a comparison of two clusters, the one that the fact was read from: `original` or `fork`.
    side: str
    operation: str
    inputs: list[Fact]


OPERATIONS: dict[str, Callable[[list[Any]], Any]] = {
    "sum": sum,
    "difference": lambda values: values[0] - sum(values[1:]),
    "product": lambda values: values[0] * values[1],
    "quotient": lambda values: values[0] / values[1],
    "min": min,
    "max": max,
    # The number of input facts.
    "count": len,
    # The length of the only input, which is a list or a dictionary.
    "length": lambda values: len(values[0] or ()),
    "or zero": lambda values: values[0] or 0,
    # The number of input facts that are false.
    "count false": lambda values: sum(not value for value in values),
    # The number of true values in the only input, which is a dictionary.
    "votes": lambda values: sum(map(bool, values[0].values())),
    "majority": lambda values: values[0] // 2 + 1,
    # The whole milliseconds from the second time until the first, both in nanoseconds.
    "milliseconds left": lambda values: max(values[0] - values[1], 0) // 1_000_000,
    # The whole seconds from a timestamp until a time in nanoseconds.
    "age": lambda values: max(values[1] - parse_timestamp(values[0]), 0) // SECOND,
    "whole quotient": lambda values: values[0] // values[1],
    # The number of ready endpoints in the `endpoints` lists of EndpointSlices.
    "ready endpoints": lambda lists: sum(
        read_field(endpoint, ("conditions", "ready")) is not False
        for endpoints in lists
        for endpoint in endpoints or ()
    ),
    # A CPU quantity, such as "1.5".
    "millicores": lambda values: to_node_units(parse_amounts({"cpu": values[0] or "0"}))["cpu"],
    # The millicores that pods request, from their specs.
    "CPU requests": lambda specs: sum(
        to_node_units(get_pod_requests(Obj(spec=spec))).get("cpu", 0) for spec in specs
    ),
    "memory requests": lambda specs: sum(
        to_node_units(get_pod_requests(Obj(spec=spec))).get("memory", 0) for spec in specs
    ),
    # A node's allocatable resources, less the requests in the pod specs that follow.
    "free cpu": lambda values: _subtract_requests("cpu", values[0], values[1:]),
    "free memory": lambda values: _subtract_requests("memory", values[0], values[1:]),
}


def _subtract_requests(resource: str, allocatable: Any, specs: list[Any]) -> int:
    requested = sum(
        to_node_units(get_pod_requests({"spec": spec})).get(resource, 0) for spec in specs
    )
    return to_node_units(parse_amounts(allocatable)).get(resource, 0) - requested


def read_field(data: Any, field: Iterable[str | int]) -> Any:
    """Follow a path of keys and indexes. Return None if any part of it is missing."""
    for part in field:
        try:
            data = data[part]
        except (KeyError, IndexError, TypeError):
            return None
    return data


def cite(event: Event, *field: str | int) -> Fact:
    """Read a field of an event, such as `cite(event, "actor")` or `cite(event, "totals", node)`.

    Start the path with "detail" if a key of the detail has the same name as a field of the event.
    """
    path = list(field) if field[0] in (*ENVELOPE, "detail") else ["detail", *field]
    value = read_field(getattr(event, str(path[0])), path[1:])
    return {"value": value, "event": event.id, "field": path}


def cite_object(obj: Mapping[str, Any], *field: str | int, event: int = 0, kind: str = "") -> Fact:
    """Read a field of a stored object.

    Args:
        obj: The object.
        *field: The path of the field.
        event: The event after which the object was read. The default is the moment shown.
        kind: The object's kind, if the object does not state it.
    """
    metadata = obj["metadata"]
    fact: Fact = {
        "value": read_field(obj, field),
        "object": [kind or obj["kind"], metadata.get("namespace", ""), metadata["name"]],
        "field": list(field),
    }
    if event:
        fact["event"] = event
    return fact


def cite_key(key: str, revision: int, value: Any, *field: str) -> Fact:
    """Cite something that was read from an etcd key at a revision.

    The field is an attribute of the key, such as `version`, or `value` followed by a path that
    `changes.flat` returns, or `count` for the number of keys that begin with `key`.
    """
    return {"value": value, "key": key, "revision": revision, "field": list(field)}


def cite_name(kind: str, name: str, event: int = 0) -> Fact:
    """Cite the existence of a stored object, given as `namespace/name`, in order to count it."""
    namespace, _, name = name.rpartition("/")
    fact: Fact = {"value": name, "object": [kind, namespace, name], "field": ["metadata", "name"]}
    if event:
        fact["event"] = event
    return fact


def cite_fields(event: Event, *fields: str) -> list[Fact]:
    """Cite those of some fields that an event's detail has."""
    return [cite(event, "detail", field) for field in fields if field in event.detail]


def cite_state(event: int, component: str, value: Any, *field: str | int) -> Fact:
    """Cite something that a component held in memory just after an event, such as a Raft term."""
    return {"value": value, "event": event, "component": component, "field": list(field)}


def cite_revision(event: int, revision: int) -> Fact:
    """Cite the revision that the store had reached after an event."""
    return {"value": revision, "event": event, "field": ["store", "revision"]}


def count_events(ids: Iterable[int]) -> Fact:
    """Count events, given their IDs."""
    facts: list[Fact] = [{"value": one, "event": one, "field": ["id"]} for one in ids]
    return compute("count", *facts)


def count_rest(total: Fact, shown: int) -> Fact:
    """Count the items that are left over when a picture has room for only `shown` of them."""
    return compute("difference", total, constant(shown))


def mark_side(fact: Fact, side: str, event: int) -> Fact:
    """Record that a fact was read from one side of a comparison, after one of that side's
    events.
    """
    if "inputs" in fact:
        return {**fact, "inputs": [mark_side(one, side, event) for one in fact["inputs"]]}
    return {**fact, "side": side, "event": event}


def compute(operation: str, *inputs: Fact) -> Fact:
    """Calculate a fact from other facts, with one of `OPERATIONS`."""
    value = OPERATIONS[operation]([fact["value"] for fact in inputs])
    return {"value": value, "operation": operation, "inputs": list(inputs)}


def constant(value: float | str) -> Fact:
    """Mark a number that does not come from the cluster, such as a row number or a unit."""
    return {"value": value}


def describe_source(fact: Fact) -> str:
    """Name the source of a fact, such as `event 1719: detail.node`."""
    if "inputs" in fact:
        inputs = [text for one in fact["inputs"][:2] if (text := describe_source(one))]
        more = ", …" if len(fact["inputs"]) > 2 else ""
        return f"{fact['operation']} of {', '.join(inputs)}{more}" if inputs else ""
    field = ".".join(str(part) for part in fact.get("field", ()))
    if "side" in fact:
        plain = fact.copy()
        return f"{plain.pop('side')}: {describe_source(plain)}"
    if "component" in fact:
        return f"{fact['component'] or 'the clock'} after event {fact['event']}: {field}"
    if "key" in fact:
        return f"{fact['key']} at revision {fact['revision']}: {field}"
    if "record" in fact:
        return f"{'what-if on' if fact['record'] else 'decision in'} event {fact['event']}: {field}"
    if "object" in fact:
        kind, _, name = fact["object"]
        return f"{kind} {name}: {field}"
    return f"event {fact['event']}: {field}" if "event" in fact else ""
