"""Where a record comes from: a Service's objects, and what each CoreDNS pod has made of them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import islice, pairwise
from typing import Any, TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import EMPTY, Obj, get, key_of
from kubelab.explain.captions import Caption
from kubelab.explain.chapters.chapter import CHAPTER
from kubelab.explain.endings.callers import is_name_of
from kubelab.explain.past import find_object
from kubelab.explain.records.actions import is_action
from kubelab.explain.records.outages import Outages, find_last_link_change, list_stopped_components
from kubelab.explain.records.waits import format_duration
from kubelab.explain.story import get_story
from kubelab.network.addresses import is_address
from kubelab.network.dns.names import index_by_service
from kubelab.network.dns.zone import HEADLESS, describe_target, format_record
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.drawing.evidence import cite
from kubelab.views.core.drawing.marks import GONE, NEW
from kubelab.views.core.frames.words import Table, Words, plural
from kubelab.views.core.inspection.topic import Topic
from kubelab.views.dns_view.record_chapters import describe_override, explain_target
from kubelab.views.request_parts.lookups import find_client, find_root
from kubelab.views.request_parts.records import (
    KUBE_DNS,
    CoreDnsPod,
    get_hostname,
    get_short_name,
    list_servers,
)
from kubelab.views.request_parts.scene import Backend, list_endpoints
from kubelab.views.request_parts.stored_service import (
    Row,
    StoredService,
    Watch,
    choose_mark,
    read_stored_service,
)
from kubelab.views.request_parts.zones import get_dns_index, list_zone_events, read_zone

# This many of the latest answers about a Service are searched for one that a pod asked for.
MAX_SEARCHED_ANSWERS = 8


class Replica(Watch):
    """The CoreDNS pods that have the same records for the Service, and the same state of watch."""

    pods: list[CoreDnsPod]
    is_stale: bool
    name: str
    target: str
    # What decides the answer in place of the records, which are then left out.
    override: str
    ttl: int
    total: int
    records: list[Row]


class LastAnswer(TypedDict):
    """The latest answer that a pod was given about the Service."""

    # The event that started the lookup.
    lookup: int
    pod: str
    age: str
    records: list[Row]
    is_stale: bool


class Origin(StoredService):
    """All that the picture shows."""

    replicas: list[Replica]
    others: list[Row]
    answer: LastAnswer | None


def find_clicked_service(topic: Topic) -> str:
    """Return the Service that the user has clicked, or whose EndpointSlice they have."""
    kind, key = topic.clicked or ("", "")
    if kind == "EndpointSlice":
        obj = find_object(topic.moment, kind, key)
        kind, key = "Service", index_by_service(obj) if obj else ""
    return key if kind == "Service" and key != KUBE_DNS else ""


def list_subjects(topic: Topic, options: Mapping[str, Any]) -> list[str]:
    """Return the Services that a moment is about. kube-dns belongs to the picture of a lookup."""
    cluster, cursor = topic.cluster, topic.cursor
    events = list_zone_events(cluster, _find_baseline(cluster, cursor), cursor.event)
    changed = [key for event in events for key in event.detail["zone_changes"]]
    chapter, moment = cursor.chapter, topic.moment
    if name := options.get("next_name"):
        # Of the Services that a new Corefile bears on, the one that its preview looked up leads.
        namespace = options["pod"].partition("/")[0]
        named = [key_of(one) for one in moment.list("Service") if is_name_of(one, name, namespace)]
        changed.sort(key=lambda key: key not in named)
    keys = [find_clicked_service(topic), *topic.services, *changed]

    def is_headless(key: str) -> bool:
        return bool(get(find_object(moment, "Service", key), "spec", "clusterIP") == "None")

    # Of an app's Services, a headless one has the most to show, because it follows the pods.
    if topic.apps and not keys[0]:
        headless = (Subject("Service", key) for key in topic.services if is_headless(key))
        keys[:0] = [one.key for one in headless if topic.apps[0] in topic.list_apps(one)]
        # A Service of the app's name matters even if it selects none of its pods.
        keys += [app for app in topic.apps[:1] if find_object(moment, "Service", app)]
    if chapter and cursor.shows == CHAPTER and not topic.clicked:
        told = [chapter.subject, *(one.subject for one in chapter.milestones)]
        services = [one.key for one in told if one and one.kind == "Service"]
        keys[:0] = sorted(services, key=is_headless, reverse=True)
    if not topic.apps and find_last_link_change(cluster, cursor.event):
        keys += _list_disputed(cluster, cursor)
    return [key for key in dict.fromkeys(keys) if key not in ("", KUBE_DNS)]


def _list_disputed(cluster: ClusterLike, cursor: Cursor) -> list[str]:
    """Return the Services about which the running CoreDNS pods disagree."""
    stopped = list_stopped_components(cluster, cursor.event)
    pods = list_servers(cursor.read_store(cluster), cursor.event, stopped)
    servers = [f"coredns/{pod['name']}" for pod in pods if not pod["stopped"]]
    zones = [zone for one in servers if (zone := read_zone(cluster, one, cursor.get_cut()))]
    return sorted({key for a, b in pairwise(zones) for key in a | b if a.get(key) != b.get(key)})


def _find_baseline(cluster: ClusterLike, cursor: Cursor) -> int:
    """Return the event to which marks are relative. The boot and an incident's setup have none."""
    start = get_story(cluster, cursor.event).start
    if cluster.history.hidden_until < start <= cursor.event and is_action(
        cluster, cluster.trace[start - 1]
    ):
        return start - 1
    return cursor.event


def read_origin(
    topic: Topic, subjects: Sequence[str], servers: Sequence[CoreDnsPod]
) -> Origin | None:
    """Describe the first of some Services, or return None if no CoreDNS pod has any records."""
    cluster, cursor = topic.cluster, topic.cursor
    key, cut, since = subjects[0], cursor.get_cut(), _find_baseline(cluster, cursor)
    now, then = topic.moment, cluster.at(event=since)
    events = [one for one in list_zone_events(cluster, since, cut.end) if cut.includes(one.id)]
    new = find_object(now, "Service", key)
    before, after = (list_endpoints(moment, key)[0] for moment in (then, now))
    # A CoreDNS pod that starts during the story finds these in its first list, not in its watch.
    created = [one for one in subjects if find_object(then, "Service", one) is None]
    outages, expected = Outages(cluster, cursor.event), _list_expected(new, after)
    replicas: dict[tuple[object, ...], Replica] = {}
    others: list[Row] = []
    for pod in servers:
        server = f"coredns/{pod['name']}"
        zone = None if pod["stopped"] else read_zone(cluster, server, cut)
        if zone is None:
            continue
        own = [event for event in events if event.target == server]
        replica = _read_replica(key, zone.get(key, EMPTY), own, cursor, is_new=key in created)
        replica["is_cut_off"] = not outages.list_reachable(server, outages.servers)
        records = list_current(replica)
        replica["is_stale"] = replica["total"] != len(expected) or not expected.issuperset(records)
        replica["is_stale"] &= not replica["override"]
        others = others or _list_others(zone, own, subjects, created)
        state = replica["is_cut_off"], replica["override"], *records
        replicas.setdefault(state, replica)["pods"].append(pod)
    if not replicas:
        return None
    ordered = sorted(replicas.values(), key=lambda one: (one["is_cut_off"], one["is_stale"]))
    if ordered[0]["is_stale"] and not ordered[0]["is_cut_off"]:
        # The news is still on its way, or the Corefile leaves the Service out.
        for replica in ordered:
            replica["is_stale"] &= list_current(replica) != list_current(ordered[0])
    pods = {format_record(one["address"]): one["name"].partition("/")[2] for one in before + after}
    for row in (row for replica in ordered for row in replica["records"]):
        row["note"] = row["note"] or pods.get(row["text"], "")
    return Origin(
        **read_stored_service(then, now, key),
        replicas=ordered,
        others=others,
        answer=None
        if ordered[0]["override"]
        else _find_last_answer(cluster, cursor, key, ordered[0]),
    )


def list_current(replica: Replica) -> list[str]:
    return [row["text"] for row in replica["records"] if row["mark"] != GONE]


def _list_expected(service: Obj | None, endpoints: list[Backend]) -> set[str]:
    """Return the records that the stored objects call for."""
    if service is None:
        return set()
    target = describe_target(service)
    if target == HEADLESS:
        return {format_record(one["address"]) for one in endpoints if one["ready"]}
    return set(map(format_record, get(service, "spec", "clusterIPs") or [target]))


def _read_replica(
    key: str, entry: Obj, events: list[Event], cursor: Cursor, *, is_new: bool
) -> Replica:
    events = [event for event in events if key in event.detail["zone_changes"]]
    versions = [*(event.detail["zone_changes"][key]["before"] or EMPTY for event in events), entry]
    if is_new and not events:
        versions.insert(0, EMPTY)
    held = [version.get("records", EMPTY) for version in versions]
    labels = {record: label for records in held for record, label in records.items()}
    latest = next(filter(None, reversed(versions)), EMPTY)
    override, rows = latest.get("override", ""), []
    for record, label in () if override else labels.items():
        mark = "" if all(record in records for records in held) else NEW
        mark = mark if record in held[-1] else GONE
        rows.append(
            Row(text=record, note=get_hostname(record, label), mark=mark, key=f"{key} {record}")
        )
    told = [event for event in events if cursor.chapter and event.id in cursor.chapter.events]
    watched = [event for event in told if event.actor.startswith("apiserver")]
    return Replica(
        pods=[],
        is_cut_off=False,
        is_stale=False,
        name=latest.get("name", ""),
        target=entry.get("target", ""),
        override=override,
        ttl=entry.get("ttl", 0),
        total=0 if override else entry.get("total", 0),
        records=sorted(rows, key=lambda row: (len(row["note"]), row["note"], row["text"])),
        message=[cite(event, end) for event in watched[-1:] for end in ("actor", "target")],
    )


def _list_others(
    zone: Mapping[str, Obj], events: list[Event], subjects: Sequence[str], created: Sequence[str]
) -> list[Row]:
    """List a pod's other Services, beginning with those of the story."""
    before: dict[str, Obj | None] = {**zone, **dict.fromkeys(created)}
    for event in reversed(events):
        before.update({key: one["before"] for key, one in event.detail["zone_changes"].items()})
    ranks = {key: index for index, key in enumerate(subjects)}
    rows = []
    for key in sorted(before, key=lambda key: (ranks.get(key, len(ranks)), "/kube" in key, key)):
        entry = zone.get(key) or before[key]
        if entry and key != subjects[0]:
            mark = choose_mark(before[key], zone.get(key))
            rows.append(Row(text=get_short_name(key), note=entry["target"], mark=mark, key=key))
    return rows


def _find_last_answer(
    cluster: ClusterLike, cursor: Cursor, key: str, replica: Replica
) -> LastAnswer | None:
    trace, answers = cluster.trace, get_dns_index(cluster).iter_backward(key, cursor.event)
    current = {one for one in list_current(replica) if not one.startswith("AAAA")}
    for number in islice(answers, MAX_SEARCHED_ANSWERS):
        event, root = trace[number - 1], find_root(cluster, number, ("lookup",))
        pod = find_client(trace, root) if root else ""
        # The name of one pod or port says nothing about the Service's own name.
        if not (root and pod) or event.detail["source"].keys() & {"hostname", "ports"}:
            continue
        records = event.detail["answers"]
        # The addresses that follow an alias are not the Service's.
        records = [one for one in records[:1] if one.startswith("CNAME")] or sorted(records)
        is_complete = replica["total"] == len(list_current(replica))
        rows = [
            Row(text=one, note="", mark=GONE if is_complete and one not in current else "", key="")
            for one in records
        ]
        nothing = event.detail["rcode"].replace("NOERROR", "no record")
        age_ns = get_time_ns(trace, cursor) - event.ns
        return LastAnswer(
            lookup=root.id,
            pod=pod,
            age=f"{format_duration(age_ns)} ago" if age_ns >= SECOND else "just now",
            records=rows or [Row(text=nothing, note="", mark="", key="")],
            is_stale=is_complete and set(records) != current,
        )
    return None


def name_nodes(replica: Replica) -> str:
    return join_names(sorted({pod["node"] for pod in replica["pods"]}))


def summarize_records(origin: Origin) -> Caption:
    """Describe a Service's records. Only a lookup shows whether its name resolves."""
    name, first = get_short_name(origin["key"]), origin["replicas"][0]
    if stale := next((one for one in origin["replicas"] if one["is_stale"]), None):
        state = "still has the old records of" if stale["total"] else "has no record yet for"
        why = "Its watch has yet to catch up, so it answers from what it last heard."
        if stale["is_cut_off"]:
            why = "It cannot reach the API server, so it answers from what it last heard."
        return Caption(f"CoreDNS on {name_nodes(stale)} {state} {name}", why, is_failure=True)
    if override := next((one["override"] for one in origin["replicas"] if one["override"]), ""):
        return describe_override(name, override)
    target = first["target"]
    if not target:
        if origin["exists"] or not first["name"]:
            return Caption(f"CoreDNS knows no Service {name}")
        why = "There is no such Service, so a query gets NXDOMAIN."
        return Caption(f"The name {name} has no record", why)
    title = f"The name {name} is an alias for {target}"
    if not first["total"]:
        title = f"The name {name} has no record"
    elif target == HEADLESS:
        title = f"CoreDNS has {plural(first['total'], 'address')} for {name}"
    elif is_address(target):
        is_same = not first["records"][0]["mark"] and any(
            row["mark"] for row in origin["endpoints"]
        )
        title = f"CoreDNS {'still ' * is_same}has the address {target} for {name}"
    return Caption(title, explain_target(target) if first["total"] or target == HEADLESS else "")


def describe_origin(origin: Origin) -> Words:
    """Say which records the Service's name has, and list everything that the picture shows."""
    result = summarize_records(origin)
    records = tuple(
        (row["text"], row["note"], pod["name"], row["mark"])
        for replica in origin["replicas"]
        for pod in replica["pods"]
        for row in replica["records"]
    )
    endpoints, others = (
        tuple((row["text"], row["note"], row["mark"]) for row in rows)
        for rows in (origin["endpoints"], origin["others"])
    )
    tables = (
        Table("Records in CoreDNS", ("record", "endpoint", "CoreDNS pod", "change"), records),
        Table("Stored endpoints", ("pod", "state", "change"), endpoints),
        Table("Other Services", ("Service", "stands for", "change"), others),
    )
    return Words(
        alt=result.text,
        summary=result.title,
        actor="dns",
        who="CoreDNS",
        tables=tuple(one for one in tables if one.rows),
        result=result,
        shows_state=True,
    )
