"""The sentences, the alt text and the tables of the DNS view."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.traffic.dns.record import describe_response
from kubelab.explain.traffic.policies import describe_drop
from kubelab.network.dns.trail import Outcome, read_trail
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.views.core.drawing.chips import describe_chips
from kubelab.views.core.frames.words import Narration, Table, Words, plural
from kubelab.views.dns_view.origin import (
    describe_origin,
)
from kubelab.views.dns_view.query_path import get_recorded
from kubelab.views.dns_view.stage_words import explain_order
from kubelab.views.request_parts.hops import describe_refusal
from kubelab.views.request_parts.lookups import (
    describe_event,
    name_resolver,
)
from kubelab.views.traffic_view import view as traffic

# The table lists at most this many Services.
MAX_SERVICES = 100


def join_records(records: list[str], total: int) -> str:
    """Name the first records and count the rest, including those that the trace leaves out."""
    return join_names(records + [""] * (total - len(records))) if records else ""


def narrate_step(data: dict[str, Any], cluster: ClusterLike, event: Event) -> Narration:
    for gate in data["path"]["gates"]:
        if not gate["passed"] and gate["fact"]["event"] == event.id:
            return Narration(describe_drop(gate["record"], "query"), "api", "NetworkPolicy")
    narration = describe_event(cluster, event, data["pod"])
    text = _describe_step(data, event)
    return narration._replace(text=text) if text or event.verb == "resolved" else narration


def _describe_step(data: dict[str, Any], event: Event) -> str:
    detail = event.detail
    if event.verb == "resolved" and "ndots" in data["draft"]:
        outcome = "resolve" if data["answers"] else "fail"
        return (
            f"With ndots {data['ndots']}, {data['name']} would {outcome} after "
            f"{plural(len(data['questions']), 'query')}."
        )
    if event.verb == "resolved":
        return ""
    reply = read_trail(detail).reply
    if reply and reply.outcome is Outcome.CACHED and detail.get("origin") == "upstream":
        return (
            f"CoreDNS answers the {detail['type']} query for {detail['name'].rstrip('.')} from its "
            f"cache; the entry expires in {reply.values['seconds_left']} s."
        )
    if detail.get("found") and event.target.startswith("resolver/"):
        queries = plural(len(data["questions"]), "query")
        return (
            f"{name_resolver(data['pod'])} resolves {data['name']} after "
            f"{queries}; {data['current'].rstrip('.')} has a record, so the search ends."
        )
    arrow = data["arrow"]
    if arrow and not arrow["failed"] and event.target.startswith("kernel/"):
        # The kernel's own sentence would call CoreDNS "the client".
        upstream = data["path"]["upstream"]
        if (arrow["source"], arrow["target"]) == ("upstream", "server"):
            return f"The upstream server {upstream} has answered {arrow['words']} to CoreDNS."
        if arrow["target"] == "upstream" and detail["verdict"] == "delivered":
            return f"The query arrives at the upstream server {upstream}."
    recorded = get_recorded(data["path"])
    is_arrival = event.target.startswith("kernel/") and detail.get("verdict") == "answered"
    if is_arrival and "rcode" in recorded:
        return (
            f"The response for {data['current'].rstrip('.')} reaches pod "
            f"{data['pod'].rpartition('/')[2]}: CoreDNS answered {describe_response(recorded)}."
        )
    return describe_refusal(event)


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the sentence, the alt text and the tables of a frame."""
    words = describe_origin(data["origin"]) if data["origin"] else _describe_lookup(data)
    alt = words.alt + describe_chips(data["chips"])
    words = replace(words, alt=alt, is_chosen=bool(data.get("is_clicked")))
    if data["origin"] or not data["is_pod_gone"]:
        return words
    note = f"Pod {data['pod'].removeprefix('default/')} has since been deleted."
    return replace(words, why=f"{words.why} {note}".strip())


def _describe_lookup(data: dict[str, Any]) -> Words:
    if data["request"] is not None:
        return traffic.describe_frame(data["request"])
    name, pod = data["name"] or "a name", data["pod"]
    if not data["asked"]:
        ready = plural(sum(server["ready"] for server in data["servers"]), "CoreDNS pod")
        text = f"Pod {pod} has not looked up {name} yet."
        advice = "Press Step to ask." if data["name"] else "Press Look up."
        if not (data["name"] or data["client"]):
            text, advice = "A lookup needs a running pod.", "Press Look up to start one."
        elif data.get("is_node_off"):
            text = f"Pod {pod} cannot look up {name} because {data['node']} is powered off."
            advice = "Use a running pod."
        elif data.get("has_ended"):
            text, advice = (
                f"Pod {pod} has ended, so it cannot look up {name}.",
                "Use a running pod.",
            )
        words = Words(alt=f"{text} {ready} ready.", sentence=f"{text} {advice}", summary=text)
        # An outage takes the headline, and a lookup is how the user finds out more.
        is_down = not any(server["ready"] for server in data["servers"])
        return replace(words, hint=advice) if is_down else words
    answered = sum(query["state"] == "answered" for query in data["questions"])
    summary = f"Lookup of {data['type']} {name} from {pod}: {plural(answered, 'query')} finished."
    alt = f"{summary} {explain_order(data)}"
    if data["result"]:
        total = sum(query["records"] for query in data["questions"])
        alt += f" Result: {join_records(data['answers'], total).rstrip('.') or data['result']}."
    for gate in data["path"]["gates"]:
        alt += "" if gate["passed"] else f" {describe_drop(gate['record'], 'query')}"
    sentence, actor, who = data["sentence"], data["actor"], data["who"]
    tables = tuple(table for table in _build_tables(data) if table.rows)
    result = Caption(*data["stage"]) if data["stage"] else None
    why = "This field is immutable, so changing it takes a new object." if data["draft"] else ""
    if "ndots" in data["draft"]:
        why = "A pod's ndots is immutable, so changing it takes a new pod."
    if "corefile" in data["draft"]:
        why = "Apply stores this Corefile, which CoreDNS loads within two minutes."
        if data["draft"]["restarts"]:
            why = "Apply stores this Corefile, and restarts CoreDNS, which would not reload it."
    result_who, ending = data["stage_actor"], data["draft"].get("ending")
    if ending and ending.is_failure and result and result.is_failure:
        why = f"{ending.title}. {why}"
    elif ending and ending.is_failure:
        # A lookup can fall between two crashes, or need nothing of what has broken.
        reason = join_sentences(ending.why, "This one lookup has still succeeded.")
        result = Caption(f"Preview: {ending.title}", reason, is_failure=True)
        sentence, why, who, result_who = result.text, "", "", ""
    return Words(alt, sentence, why, actor, who, tables, result, result_who, summary=summary)


def _build_tables(data: dict[str, Any]) -> list[Table]:
    queries = tuple(
        (
            query["name"],
            query["type"],
            query["outcome"] or query["state"],
            join_records(query["answers"], query["records"]),
            query["origin"],
        )
        for query in data["questions"]
    )
    recorded = get_recorded(data["path"])
    records = zip(recorded.get("answers", ()), map(str, recorded.get("ttls", ())), strict=True)
    endpoints = tuple(
        (name, address, "ready" if ready else "not ready")
        for name, address, ready in recorded.get("source", {}).get("endpoints", ())
    )
    hops = tuple((hop["where"], hop["what"], hop["text"]) for hop in data["hops"])
    history = tuple((row["name"], row["result"], row["text"]) for row in data["earlier"])
    plugins = tuple(
        (row["plugin"], str(row["lines"][-1][0]) if row["lines"] else "", row["down"], row["up"])
        for row in (data["chain"]["rows"] if data["shows_chain"] else ())
    )
    return [
        Table("Plugins", ("plugin", "line", "query", "answer"), plugins),
        Table("Queries", ("name", "type", "response", "records", "answered by"), queries),
        Table("Records", ("record", "TTL"), tuple(records)),
        Table("Endpoints", ("pod", "address", "state"), endpoints),
        Table("Services", ("Service", "stands for"), tuple(data["records"].items())[:MAX_SERVICES]),
        Table("Hops", ("where", "what", "addresses"), hops),
        Table("Earlier lookups", ("name", "result", "how often"), history),
    ]
