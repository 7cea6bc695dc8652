"""Convert a dump into the initial contents of an imported cluster's store.

The store is restored as if from an etcd snapshot: UIDs, versions and timestamps are preserved, and
admission does not run. Objects from the same template share their equal parts, as do later versions
of them.

Invariant: controllers find no work to do that the real cluster's controllers did not also have.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_network
from typing import Any, NamedTuple

from kubelab.api import kinds
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.kinds import Kind
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    freeze,
    get,
    key_of,
    name_of,
    namespace_of,
    owners_of,
    uid_of,
)
from kubelab.sim.kernel import EPOCH_NS, from_datetime, parse_timestamp
from kubelab.tools.imported import placeholders, templates
from kubelab.tools.imported.agreement import get_unschedulable_message
from kubelab.tools.imported.dump import Dump, NamespaceFallback, RefusedResource
from kubelab.tools.imported.files import HINT, DumpError

DEFAULT_SCHEDULER = "default-scheduler"
CIDRS = ("10.96.0.0/12",)
# The last address is reserved for documentation, so no node uses it.
CANDIDATE_IPS = ("192.168.0.2", "192.0.2.2")
# Known node autoscalers.
AUTOSCALERS = ("cluster-autoscaler", "karpenter")
# The field that an object of each kind must have to be usable.
REQUIRED_FIELDS = {"Pod": ("spec", "containers"), "Node": ("metadata", "name")}


class InitialState(NamedTuple):
    """The initial contents of the store, and related facts about the cluster."""

    # The resourceVersion and object for each key.
    objects: dict[str, tuple[int, Obj]]
    revision: int
    now: int
    # The UIDs of owners that were not read and are assumed to exist.
    owners: frozenset[str]
    nodes: tuple[str, ...]
    # Nodes whose kubelets have stopped reporting.
    silent: tuple[str, ...]
    facts: ImportSummary


def get_service_cidrs(objects: dict[str, tuple[int, Obj]]) -> tuple[str, ...]:
    """Return the Service CIDRs, inferring them from the `kubernetes` Service if necessary."""
    service_cidr = objects.get("/registry/servicecidrs/kubernetes")
    if service_cidr is not None:
        return tuple(service_cidr[1]["spec"]["cidrs"])
    first = objects.get("/registry/services/specs/default/kubernetes")
    address = get(first[1], "spec", "clusterIP", default="") if first is not None else ""
    try:
        return (str(ip_network(f"{address}/{20 if '.' in address else 112}", strict=False)),)
    except ValueError:
        return CIDRS  # The Service was not read, or its ClusterIP was removed.


def pick_control_plane_ip(objects: dict[str, tuple[int, Obj]]) -> str:
    """Return an IP address for the simulated API server that no node uses."""
    taken = [
        row.get("address")
        for _, obj in objects.values()
        if obj["kind"] == "Node"
        for row in get(obj, "status", "addresses", default=NOTHING)
    ]
    return next(address for address in CANDIDATE_IPS if address not in taken)


class ImportSummary(NamedTuple):
    """A summary of what was and was not read from a cluster."""

    version: str
    now: int
    refused: tuple[RefusedResource, ...]
    # The number of objects of each kind that were read, skipped and created as placeholders.
    read: Obj
    left_out: Obj
    made_up: Obj
    # The kinds defined by CustomResourceDefinitions.
    custom: tuple[str, ...]
    # The real scheduler's message for each pending pod, by `namespace/name`.
    messages: Obj
    # The number of pending pods for each non-default scheduler.
    schedulers: Obj
    # The number of scheduled pods that are failing.
    failing: int
    # The node autoscaler, if one was detected.
    autoscaler: str
    # Refused resources that were read in one namespace instead.
    scoped: tuple[NamespaceFallback, ...] = ()
    # Whether kubelab did the reading. In kubectl's output, an absent kind may just be left out.
    is_complete: bool = False


def from_dump(dump: Dump, decode: templates.Decode | None = None) -> InitialState:
    """Build the initial state from a dump. Raises DumpError if the dump is invalid.

    For a cluster that will be simulated, pass the API server's `decode` function. Templates are
    then normalized, and placeholders are added for required objects that were not read.
    """
    try:
        return _build_state(dump, decode)
    except (AttributeError, KeyError, TypeError) as error:
        message = f"this dump contains a field with an invalid value ({error})"
        raise DumpError(message) from None


def _build_state(dump: Dump, decode: templates.Decode | None) -> InitialState:
    rows = {(row.api_version, row.kind): row for row in _iter_custom_kinds(dump)}
    objects: dict[str, tuple[int, Obj]] = {}
    read, left_out = Counter[str](), Counter[str]()
    for item in dump.items:
        place = (str(item.get("apiVersion")), str(item["kind"]))
        row = kinds.find(*place) or rows.get(place)
        key = _build_storage_key(row, item) if row is not None and row.stored else ""
        if not key:
            # Do not count virtual resources, which are never stored.
            left_out[place[1]] += row is None or row.stored
            continue
        metadata = dict(item["metadata"])
        version = metadata.pop("resourceVersion", None)
        written = int(version) if str(version).isdecimal() else 1
        metadata.setdefault("uid", f"unread-{key}")
        obj = Obj(item, metadata=Obj(metadata))
        obj = templates.normalize(obj, decode) if decode else obj
        read[place[1]] += key not in objects
        if key not in objects or written >= objects[key][0]:
            objects[key] = (written, obj)
    if not read["Node"]:
        others = f"{sum(read.values())} other objects" if read else "no other known objects"
        raise DumpError(f"this dump contains no nodes (and {others}); {HINT}")
    known = {uid_of(obj) for _, obj in objects.values()}
    owners = {ref["uid"] for _, obj in objects.values() for ref in owners_of(obj)}
    now = from_datetime(dump.date) if dump.date else _get_latest_timestamp(objects)
    nodes = [obj for _, obj in objects.values() if obj["kind"] == "Node"]
    names = tuple(map(name_of, nodes))
    silent = tuple(name_of(node) for node in nodes if not _is_reporting(node))
    made_up = Counter[str]()
    alive = [name for name in names if name not in silent]
    for key, obj in placeholders.create_placeholders(objects, alive, now) if decode else ():
        objects[key] = (1, obj)
        made_up[obj["kind"]] += 1
    pods = [obj for _, obj in objects.values() if obj["kind"] == "Pod"]
    messages = {key_of(pod): message for pod in pods if (message := get_unschedulable_message(pod))}
    facts = ImportSummary(
        dump.version,
        now,
        dump.refused,
        freeze(dict(read)),
        freeze(dict(+left_out)),
        freeze(dict(made_up)),
        tuple(kind for _, kind in rows if kind in read),
        freeze(messages),
        freeze(dict(_count_other_schedulers(pods))),
        sum(map(_is_failing, pods)),
        _detect_autoscaler(pods),
        dump.scoped,
        dump.date is not None,
    )
    return InitialState(
        objects, dump.revision, now, frozenset(owners - known), names, silent, facts
    )


def _count_other_schedulers(pods: list[Obj]) -> Counter[str]:
    """Count the pending pods of each non-default scheduler."""
    names = (
        pod["spec"].get("schedulerName") or DEFAULT_SCHEDULER
        for pod in pods
        if not pod["spec"].get("nodeName")
    )
    return Counter(name for name in names if name != DEFAULT_SCHEDULER)


def _is_failing(pod: Obj) -> bool:
    """Check whether a container is waiting because of an error or backoff."""
    for row in get(pod, "status", "containerStatuses", default=NOTHING):
        waits = (row.get("state") or EMPTY).get("waiting")
        if waits and waits.get("reason", "").endswith(("BackOff", "Error")):
            return True
    return False


def _detect_autoscaler(pods: list[Obj]) -> str:
    """Detect a node autoscaler from the names of the images."""
    images = dict.fromkeys(
        str(item.get("image")) for pod in pods for item in pod["spec"]["containers"]
    )
    autoscalers = (name for image in images for name in AUTOSCALERS if name in image)
    return next(autoscalers, "")


def _iter_custom_kinds(dump: Dump) -> Iterator[Kind]:
    """Yield every version of each kind that the dump's CRDs define."""
    for item in dump.items:
        if item["kind"] == "CustomResourceDefinition":
            row = kinds.from_definition(freeze(item))
            if row is not None:
                for version in item["spec"]["versions"]:
                    yield replace(row, version=version["name"])


def _build_storage_key(row: Kind, item: dict[str, Any]) -> str:
    """Return an object's storage key, or "" if the object is incomplete."""
    name = name_of(item) if isinstance(item.get("metadata"), dict) else ""
    if not name or (row.kind in REQUIRED_FIELDS and not get(item, *REQUIRED_FIELDS[row.kind])):
        return ""
    if not row.namespaced:
        return f"{row.prefix}{name}"
    namespace = namespace_of(item)
    return f"{row.prefix}{namespace}/{name}" if namespace else ""


def _get_latest_timestamp(objects: dict[str, tuple[int, Obj]]) -> int:
    """Return the latest timestamp found in the objects."""
    timestamps: dict[str | None, None] = {}
    before = NOTHING
    for _, obj in objects.values():
        timestamps[obj["metadata"].get("creationTimestamp")] = None
        timestamps[get(obj, "spec", "renewTime")] = None
        rows = get(obj, "status", "conditions", default=NOTHING)
        # Objects from the same template usually share their conditions.
        if rows is not before:
            for row in rows:
                timestamps[row.get("lastTransitionTime")] = timestamps[
                    row.get("lastHeartbeatTime")
                ] = None
            before = rows
    # UTC timestamps sort correctly as strings.
    newest = max((text for text in timestamps if text), default="")
    return parse_timestamp(newest) if newest else EPOCH_NS


def _is_reporting(node: Obj) -> bool:
    """Check whether a node's kubelet is reporting status, even if the node is not ready."""
    return bool(get_condition(node, "Ready").get("status", "Unknown") != "Unknown")
