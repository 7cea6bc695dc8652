"""Collect the data for one step of a lookup."""

from __future__ import annotations

from itertools import takewhile
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import EMPTY, Obj, get, key_of
from kubelab.api.references import choose_client
from kubelab.explain.cut import Cut
from kubelab.explain.past import find_object
from kubelab.explain.records.outages import list_stopped_components
from kubelab.explain.traffic.dns.cause import Cause, Decider
from kubelab.explain.traffic.dns.outcome import judge_lookup
from kubelab.explain.traffic.dns.record import LookupRecord
from kubelab.network import resolvconf
from kubelab.network.dns.trail import Outcome, read_trail
from kubelab.network.dns.zone import describe_target
from kubelab.network.payloads import describe_reply
from kubelab.sim.kernel import Event
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.evidence import cite
from kubelab.views.core.drawing.palette import get_label
from kubelab.views.core.drawing.workload_colors import get_workload_tone
from kubelab.views.core.spoilers import hides_drawings
from kubelab.views.dns_view.chain import read_chain
from kubelab.views.dns_view.dns_way import find_chosen_pod
from kubelab.views.dns_view.query_path import find_arrow, read_path
from kubelab.views.dns_view.stage_words import describe_stage
from kubelab.views.dns_view.words import join_records, narrate_step
from kubelab.views.request_parts.hops import read_hops
from kubelab.views.request_parts.lookup_stages import StageKind, read_stages
from kubelab.views.request_parts.lookups import (
    build_query,
    choose_exchange,
    find_client,
    find_root,
    group_earlier_lookups,
    new_query,
)
from kubelab.views.request_parts.records import (
    DNS_PORT,
    KUBE_DNS,
    describe_service,
    list_records,
    list_servers,
)
from kubelab.views.request_parts.scene import Moment, build_scene, find_host
from kubelab.views.request_parts.zones import read_zone

# The table lists at most this many of a query's hops.
MAX_HOPS = 10


def build_lookup_frame(
    cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]
) -> dict[str, Any]:
    root = find_root(cluster, cursor.focus, ("lookup",))
    # The cluster may have changed since the lookup, so the objects are those of its last step.
    event = cursor.focus if root else cursor.event
    moment = cluster.at(event=event) if root else cursor.read_store(cluster)
    service = find_object(moment, "Service", KUBE_DNS) or EMPTY
    stopped = list_stopped_components(cluster, event)
    data: dict[str, Any] = {
        "revision": cluster.at(event=cursor.event).revision,
        "name": options.get("name") or "",
        "pod": options["pod"],
        "type": options["type"],
        "hide": bool(options.get("hide")),
        "asked": root is not None,
        "focus": cursor.focus,
        "address": get(service, "spec", "clusterIP", default=""),
        "servers": list_servers(moment, event, stopped),
        "earlier": []
        if options.get("draft")
        else group_earlier_lookups(cluster, root.id if root is not None else cursor.event),
        "questions": [],
        "hops": [],
        "result": "",
        "answers": [],
        # The name that is being queried, and the reason if the lookup needs no query at all.
        "current": "",
        "known": "",
        "facts": [],
        "arrow": None,
        # The hops of the request that follows the lookup, or of the query if they were asked for.
        "scene": None,
        "request": None,
        "shows_file": bool(options.get("file")),
        # The plugins that the current query has met, and what has decided a finished lookup.
        "chain": None,
        "shows_chain": False,
        "cause": None,
        "sentence": "",
        "actor": "",
        "who": "",
        # The result of the stage that ends with this step, as a title and its reason.
        "stage": None,
        "stage_actor": "",
        # The kind of that stage, if the picture leaves out what belongs to later ones.
        "step": "",
        "draft": options.get("draft") or {},
        "preview": get(options, "draft", "line", default=""),
    }
    if root is None:
        if not data["name"] and find_object(moment, "Pod", data["pod"]) is None:
            client = choose_client(moment)
            if find_object(moment, "Pod", client):
                data["pod"] = client
        _read_pod(data, find_object(moment, "Pod", data["pod"]) or EMPTY)
        if f"kernel/{data['node']}" in stopped:
            data["is_node_off"] = True
        return data | _read_records(cluster, moment, cursor.get_cut(), data)
    _read_start(data, cluster, moment, root)
    record = LookupRecord.read(cluster, root, cursor.focus)
    focus = cluster.trace[cursor.focus - 1]
    stages = read_stages(cluster, focus, is_quiz=data["hide"]).parts
    kind = stages[min(cursor.part, len(stages) - 1)].kind
    verdict = None
    if focus.verb == "resolved" and kind == "result":
        verdict = judge_lookup(record)
    events = _read_queries(data, record, focus, verdict.cause if verdict else None)
    if hides_drawings(cluster) and data["path"]["plugin"] != "forward":
        # The error would name the plugin that the learner has to find.
        data["path"]["error"] = ""
    data["sentence"], data["actor"], data["who"] = narrate_step(data, cluster, focus)
    data |= _read_records(cluster, moment, Cut(event), data)
    if kind == "file":
        # The event's own sentence is about the first query, which comes in its second part.
        data["sentence"], data["shows_file"] = "", True
    elif options.get("by_stage") and options.get("file_at", focus.id) != focus.id:
        # A file that was opened at another step would cover what this one is about.
        data["shows_file"] = False
    caption, data["stage_actor"] = describe_stage(data, cluster, kind, root, focus, events)
    # A preview of ndots has a sentence of its own.
    if verdict and not data["sentence"]:
        caption = verdict.caption
    if verdict and verdict.caption.is_failure:
        # The program gets no address, whatever records the responses had.
        data["answers"] = []
    data["stage"] = list(caption) if caption else None
    # A quiz reads its answers from the queries as soon as they are sent.
    is_whole_stage = caption and options.get("by_stage") and not data["hide"]
    if is_whole_stage or kind == "file" or (kind == "result" and focus.verb == "resolved"):
        _keep_to_stage(data, kind, focus)
    _read_chain(data, cluster, options, root, verdict.cause if verdict else None)
    if options.get("expanded") and events:
        data["scene"] = build_scene(
            cluster,
            moment,
            [event for event in events if "packet" in event.detail or event.verb == "expire"],
            pod=data["pod"],
            node=data["node"],
            address=data["path"]["nameserver"],
            port=DNS_PORT,
            focus=cursor.focus,
            request="query",
        )
    return data


def _read_chain(
    data: dict[str, Any],
    cluster: ClusterLike,
    options: dict[str, Any],
    root: Event,
    cause: Cause | None,
) -> None:
    """Add the current query's chain of plugins, which opens if an edited line has decided."""
    line = cause.line if cause else None
    if cause:
        data["cause"] = {"decider": cause.decider.value, "line": line.number if line else 0}
    experiment = get_desk(cluster).experiment
    is_asked = experiment and experiment.tab == "dns" and root.id <= experiment.since
    # The lines of the Corefile would answer a question, or show the fault that a task is about.
    if data["hide"] or is_asked or hides_drawings(cluster) or not data["path"]["handled"]:
        return
    if data["step"] in ("file", "names", "way"):
        return
    data["chain"] = read_chain(cluster.trace[data["path"]["handled"] - 1], line)
    lookup, is_open = options.get("chain") or (0, False)
    is_decided = cause is not None and (line is not None or cause.decider is Decider.LINE)
    data["lookup"] = root.id
    data["shows_chain"] = (is_open if lookup == root.id else is_decided) and not data["shows_file"]


def _keep_to_stage(data: dict[str, Any], kind: StageKind, focus: Event) -> None:
    """Leave out what the last event of a stage has already done for the next stage."""
    data["step"], queries = kind, data["questions"]
    if kind in ("file", "names"):
        data["questions"] = [new_query(one["name"], one["type"], "not yet") for one in queries]
        data["current"], data["arrow"] = "", None
    elif kind == "record":
        for index, query in enumerate(queries):
            if query["name"] == focus.detail.get("next"):
                queries[index] = new_query(query["name"], query["type"], "not yet")
            elif data["answers"] and query["name"] == data["current"]:
                # The answer returns in the result.
                waiting = new_query(query["name"], query["type"], "asked", query["server"])
                waiting["facts"] = query["facts"][:1]
                queries[index], data["arrow"] = waiting, None
        data["result"], data["answers"] = "", []


def _read_records(
    cluster: ClusterLike, moment: Moment, cut: Cut, data: dict[str, Any]
) -> dict[str, object]:
    """Return the records that CoreDNS has, and the workload colors of the pods."""
    source = get(data["path"]["recorded"], "source", "value") or {}
    namespace = source.get("service", "").partition("/")[0]
    # Until the query has been sent to a pod, any ready one stands for CoreDNS.
    pod = find_chosen_pod(data["path"], data["servers"])
    pod = pod or next((one for one in data["servers"] if one["ready"]), None)
    server = data["path"]["server"] or (f"coredns/{pod['name']}" if pod else "")
    zone = read_zone(cluster, server, cut) if server else None
    if zone is None and server not in cluster.world.components:
        # The CoreDNS of an imported cluster records nothing, so the stored Services stand in.
        zone = {key_of(one): Obj(target=describe_target(one)) for one in moment.list("Service")}
    return {
        "service": describe_service(moment, data["path"]["nameserver"]),
        "records": list_records(zone or {}, source),
        "is_unsynced": bool(data["path"]["server"]) and zone is None,
        "tone": get_workload_tone(cluster, data["pod"]),
        "tones": {
            name: get_workload_tone(cluster, f"{namespace}/{name}", "api")
            for name, _, _ in source.get("endpoints", ())
        },
    }


def _read_conf(data: dict[str, Any], conf: Obj) -> None:
    data["file"] = resolvconf.render(resolvconf.without_musl_rules(conf)).splitlines()
    data["search"] = [domain.rstrip(".") for domain in conf.get("searches", ())]
    data["nameservers"] = list(conf.get("nameservers", ()))
    data["ndots"] = resolvconf.get_option(conf, "ndots", 1)
    data["dots"] = data["name"].rstrip(".").count(".")
    data["is_musl"] = bool(resolvconf.get_option(conf, "musl", 0))
    data["absolute"] = data["name"].endswith(".")


def _read_pod(data: dict[str, Any], pod: Obj) -> None:
    """Fill in a frame from the client pod, before it has looked anything up."""
    conf = resolvconf.get_pod_dns(pod).conf if pod else EMPTY
    _read_conf(data, conf)
    if not pod:
        data["file"] = ["(the pod does not exist)"]
    data["node"] = get(pod, "spec", "nodeName", default="")
    data["client"] = get(pod, "status", "podIP", default="")
    if get(pod, "status", "phase") in ("Succeeded", "Failed"):
        data["has_ended"] = True
    data["candidates"] = (
        list(resolvconf.list_candidates(conf, data["name"])) if data["name"] else []
    )
    nameserver = next(iter(data["nameservers"]), resolvconf.CLUSTER_DNS)
    data["path"] = read_path([], data["client"], nameserver, None)


def _read_start(data: dict[str, Any], cluster: ClusterLike, moment: Moment, root: Event) -> None:
    """Fill in a frame from the event that started the lookup."""
    detail = root.detail
    data["name"], data["type"], data["client"] = detail["name"], detail["type"], detail["source"]
    data["node"] = root.target.partition("/")[2]
    data["pod"] = (
        find_client(cluster.trace, root)
        or find_host(moment, detail["source"])["name"]
        # The lookup is that of a node, or of the machine outside the cluster.
        or data["node"]
    )
    _read_conf(data, resolvconf.parse(detail.get("resolv_conf", "")))
    data["candidates"] = list(detail.get("candidates") or ())
    data["completed_by"] = detail.get("completed_by", "")
    data["known"] = detail.get("known", "")
    data["result"] = "NOERROR" if data["known"] else ""
    data["facts"] = [cite(root, field) for field in ("resolv_conf", "dots", "ndots")]


def _read_queries(
    data: dict[str, Any], record: LookupRecord, focus: Event, cause: Cause | None
) -> list[Event]:
    """Add the queries to a frame, and return the events of the one that the picture follows."""
    queries = data["questions"] = [build_query(record, one) for one in record.exchanges]
    if record.end:
        data["result"] = describe_reply(record.end["result"], record.end.get("origin") or "")
        data["answers"] = [answer for query in queries for answer in query["answers"]]
    elif not data["hide"]:
        # After timeouts, the resolver skips names, and it never returns to them.
        tried = {query["name"] for query in queries}
        untried = list(takewhile(lambda name: name not in tried, reversed(data["candidates"])))
        queries += [
            new_query(name, record_type, "not yet")
            for name in reversed(untried)
            for record_type in data["type"].split("+")
        ]
    query = choose_exchange(record, cause.query.result if cause and cause.query else None)
    if query is None:
        data["path"] = read_path([], data["client"], next(iter(data["nameservers"]), ""), focus)
        return []
    events = query.events
    data["current"] = query.name
    data["path"] = read_path(events, data["client"], query.server, focus)
    data["arrow"] = find_arrow(data["path"], focus, query.type)
    data["hops"] = [hop for event in events for hop in _list_hops(event)][-MAX_HOPS:]
    return events


def _list_hops(event: Event) -> list[dict[str, object]]:
    """Return the table rows for an event: rules that rewrote the packet, and what became of it."""
    detail = event.detail
    if event.target.startswith("kernel/"):
        return [
            {
                "where": hop["where"],
                "what": hop["what"],
                "text": f"{hop['before']}  →  {hop['after']}" if hop["rule"] else hop["after"],
                "event": event.id,
                "bad": hop["bad"],
            }
            for hop in read_hops(event)
            if not hop["rule"] or hop["before"] != hop["after"]
        ]
    records = list(detail.get("answers") or ())
    forwarded = read_trail(detail).find(Outcome.FORWARDED)
    text = join_records(records, detail.get("records", 0)) or detail.get("rcode", "")
    text += f" from {detail['origin']}" if detail.get("origin") else ""
    return [
        {
            "where": get_label(event.target),
            "what": "response" if text else "query",
            "text": text or (f"to {forwarded.values['upstream']}" if forwarded else ""),
            "event": event.id,
            "bad": False,
        }
    ]
