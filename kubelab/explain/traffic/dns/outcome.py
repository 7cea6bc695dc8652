"""Say what a finished lookup came to, and find the fact that decided it."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.helpers.links.record import Miss
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.health.links.wording import add_miss
from kubelab.explain.sentences import to_upper
from kubelab.explain.traffic.dns import client, loading, plugins, services
from kubelab.explain.traffic.dns.cause import Cause, Decider
from kubelab.explain.traffic.dns.meaning import Meaning, find_intended_query, read_meaning
from kubelab.explain.traffic.dns.misses import find_lookup_miss
from kubelab.explain.traffic.dns.record import (
    FINAL_RCODES,
    LookupRecord,
    Query,
    describe_record,
    name_upstream,
    strip_dot,
)
from kubelab.explain.traffic.dns.rehearsal import has_same_result, remember, repeat_lookup
from kubelab.explain.traffic.dns.way import explain_silence
from kubelab.network.addresses import is_address
from kubelab.network.dns.narration import explain_missing_name
from kubelab.network.dns.trail import Outcome, Step
from kubelab.network.dns.upstream import PUBLIC_NAME
from kubelab.network.resolvconf import CLUSTER_DNS, CLUSTER_DOMAIN
from kubelab.sim.interface.plurals import format_count, join_names

OTHER_SEARCH_NAMES = (
    "NXDOMAIN for the other search domains is harmless, although BusyBox's nslookup then exits "
    "with code 1."
)


class Verdict(NamedTuple):
    """The result of a lookup in words, and the fact behind it."""

    caption: Caption
    cause: Cause
    miss: Miss | None = None


def judge_lookup(record: LookupRecord) -> Verdict:
    """Return the address that a finished lookup found, or the root cause of its failure."""
    start, name = record.start.detail, record.name
    if start.get("known"):
        why = f"No query is needed, because {start['known']}."
        cause = Cause(Decider.NAME if is_address(name) else Decider.HOSTS_FILE, why=why)
        return Verdict(Caption(f"{name} resolves to {join_names(start['addresses'])}", why), cause)
    if not record.end:
        why = "It is not a valid DNS name." if start["servers"] else "It has no name server."
        cause = Cause(Decider.NAME if start["servers"] else Decider.NAME_SERVER, why=why)
        return Verdict(Caption(f"The resolver sends no query for {name}", why), cause)
    last = record.find_query(record.end["name"])
    assert last is not None
    if values := _list_values(record, last):
        cause = _explain_success(record, last)
        why = join_sentences(cause.why, _describe_unused(record, last), _describe_effort(record))
        return Verdict(Caption(f"{name} resolves to {join_names(values)}", why), cause)
    cause = _explain_failure(record, last)
    if cause.decider is Decider.RECORD_TYPE:
        return Verdict(Caption(cause.title, cause.why), cause)
    verb = "is not found" if record.end["result"] in FINAL_RCODES else "cannot be resolved"
    query = cause.query or last
    if cause.decider is Decider.OUTSIDE and (error := loading.find_rejection(record, query)):
        # The new Corefile may have been written for this name, so neither fact is given as a cause.
        title = f"{name} {verb}, and CoreDNS still uses its old Corefile"
        return Verdict(Caption(title, f"The new one is invalid: {error}.", True), cause)
    caption = Caption(f"{name} {verb}, because {cause.title}", cause.why, True)
    miss = find_lookup_miss(record, cause)
    return Verdict(add_miss(caption, miss), cause, miss)


def _list_values(record: LookupRecord, query: Query) -> list[str]:
    """List the records that the program gets, with an empty string for each that is not traced."""
    kinds, found = record.start.detail["type"].split("+"), record.end["found"]
    if not found:
        return []
    answered = (one for one in record.queries if one.name == query.name)
    records = dict.fromkeys(row for one in answered for row in one.records)
    values = [describe_record(one) for one in records if one.split()[0] in kinds or "ANY" in kinds]
    rest = query.response.get("records", 0) - len(query.response.get("answers", ()))
    return values + [""] * rest if values else []


def _explain_success(record: LookupRecord, query: Query) -> Cause:
    source = services.describe_service(record, query)
    cause = None if record.hides_causes else plugins.explain_answer(query)
    if unloaded := loading.find_unloaded_corefile(record, query):
        return unloaded._replace(why=f"{unloaded.title}, which would give another answer.")
    if search := None if record.hides_causes else client.explain_search_hit(record, query):
        return search.add(cause.why if cause else source)
    if cause:
        return cause.add(source)
    if "service" in query.source:
        return Cause(Decider.SERVICE, why=source, query=query)
    if query.handling is None and (setting := client.explain_name_server(record.start)):
        return Cause(Decider.NAME_SERVER, why=setting, query=query)
    if query.response.get("origin") == "upstream":
        place = "its cache" if query.trail.find(Outcome.CACHED) else "the upstream server"
        return Cause(Decider.OUTSIDE, why=f"CoreDNS got the answer from {place}.", query=query)
    return Cause(Decider.UNKNOWN, query=query)


def _describe_effort(record: LookupRecord) -> str:
    start = record.start.detail
    if "tries_others" in start or "typed" in start:
        return OTHER_SEARCH_NAMES
    # BusyBox's nslookup makes a lookup of each query, so this is only one of several.
    if start.get("completed_by") == "busybox":
        return ""
    count = f"The lookup took {format_count(record.sent, 'query')}"
    lost = next((one for one in record.queries if one.rcode not in FINAL_RCODES), None)
    if lost is None or record.hides_causes or (lost.is_answered and not lost.trail.steps):
        return f"{count}."
    cause = plugins.explain_failure(record, lost) if lost.handling else None
    if cause is None and lost.is_answered:
        return f"{count}."
    cause = cause or explain_silence(record, lost)
    verb = "timed out" if lost.rcode == "TIMEOUT" else "failed"
    return f"{count}, and one {verb}, because {cause.title}."


def _explain_failure(record: LookupRecord, last: Query) -> Cause:
    meaning = read_meaning(record)
    cause = _find_first_fault(record, meaning, last)
    query = cause.query or last
    is_in_corefile = cause.decider in (Decider.LINE, Decider.CACHE, Decider.UPSTREAM) or cause.line
    is_own_edit = cause.problem and not query.trail.find(Outcome.REWRITTEN)
    if record.hides_causes and is_in_corefile and not is_own_edit:
        # In a task, the learner has to find the line in the Corefile.
        return Cause(Decider.UNKNOWN, f"CoreDNS returns {last.rcode} for it", query=query)
    if not query.handling or cause.decider is Decider.TRUNCATED:
        return cause
    unloaded = loading.find_unloaded_corefile(record, query)
    return unloaded or cause.add(_describe_unused(record, query))


def _describe_unused(record: LookupRecord, query: Query) -> str:
    """Mention configuration that had no effect, although the user may have counted on it."""
    if record.hides_causes:
        return ""
    if error := loading.find_rejection(record, query):
        return f"CoreDNS keeps its old Corefile, because the new one is invalid: {error}."
    return plugins.describe_unsimulated(query.trail)


def _find_first_fault(record: LookupRecord, meaning: Meaning, last: Query) -> Cause:
    """Follow the query that mattered from the client to the records, up to the first fault."""
    query = _choose_query(record, meaning, last)
    if not any(one.handling for one in record.queries):
        if cause := client.find_kubelet_server(record):
            return cause
    first = record.queries[0]
    if not first.is_answered and not (query or last).handling and first.server != last.server:
        # The first name server has not responded, so the resolver has asked the next one.
        query = first
    if cause := client.find_variable(record) or client.explain_other_server(
        record, meaning, query or last
    ):
        return cause
    # No name could be resolved by a server of the user's choice that does not respond.
    is_stranded = not last.is_answered and last.server != CLUSTER_DNS
    if (
        query is None
        and not is_stranded
        and (cause := client.explain_unlisted_name(record, meaning))
    ):
        return cause
    if query is None and (cause := client.explain_early_stop(record, last)):
        return cause
    # A query that fails ends the search, so that the resolver never tries the intended name.
    failed = (one for one in record.list_outcomes() if one.rcode not in FINAL_RCODES)
    return _explain_query(record, meaning, query or next(failed, last))


def _choose_query(record: LookupRecord, meaning: Meaning, last: Query) -> Query | None:
    """Return the query that explains a failure, or None if the client never sent it."""
    if record.end["found"] or last.records:
        # An answer ends the search, even if it is of no use.
        return last
    intended = find_intended_query(record, meaning)
    if intended and (meaning.service or intended.rcode not in FINAL_RCODES):
        return intended
    outcomes = [*filter(None, [intended]), *reversed(record.list_outcomes())]
    # A line that was written for one of the names tells best what the name was meant to be.
    specific = (
        one for one in outcomes if plugins.is_specific(one.trail) and "service" not in one.source
    )
    typed = f"{record.name.lower().removesuffix('.')}."
    wanted = (
        one
        for one in specific
        if one is intended or one.name.lower() == typed or one.trail.find(Outcome.REWRITTEN)
    )
    return next(wanted, intended)


def _explain_query(record: LookupRecord, meaning: Meaning, query: Query) -> Cause:
    query = record.find_uncached(query)
    trail = query.trail
    if not query.is_answered and (query.is_truncated or not trail.find(Outcome.FORWARDED)):
        return explain_silence(record, query)
    if query.handling is None:
        setting = client.explain_name_server(record.start)
        if query.rcode not in FINAL_RCODES:
            return Cause(
                Decider.NAME_SERVER, f"the name server returns {query.rcode}", setting, query
            )
        outside = services.explain_outside(record, meaning, query)
        if query.rcode == "NXDOMAIN" and (meaning.is_internal or not services.is_public(record)):
            title = "the name server does not know it"
            if meaning.homes and not (setting or record.namespace or record.present):
                title = "the names of Services resolve only in pods"
            return Cause(Decider.NAME_SERVER, title, setting, query)
        return outside if query.rcode == "NXDOMAIN" else _explain_record_type(record, query)
    if query.records:
        return _explain_useless_answer(record, query)
    if trail.deciding and trail.deciding.outcome is Outcome.REWRITTEN:
        return _explain_rewrite(record, query)
    if cause := _explain_unserved(record, meaning, query) or plugins.explain_failure(record, query):
        return cause
    if not query.is_answered:
        return explain_silence(record, query)
    return _explain_records(record, meaning, query)


def _explain_useless_answer(record: LookupRecord, query: Query) -> Cause:
    """Explain records from which the program gets no address."""
    trail, others = query.trail, [one for one in record.queries if one.name == query.name]
    if record.is_musl and (failed := [one for one in others if one.rcode != "NOERROR"]):
        kind, rcode = failed[-1].result.detail.get("type", "AAAA"), failed[-1].rcode
        title = f"musl, unlike glibc, discards its address when the {kind} query gets {rcode}"
        step = failed[-1].trail.deciding
        if step is None or not plugins.is_edited(step):
            return Cause(Decider.MUSL, title, query=failed[-1])
        why = f"That response comes from {plugins.name_plugin(step)}."
        return Cause(Decider.MUSL, title, why, failed[-1], step.line)
    if (step := trail.find(Outcome.NOT_RENAMED, depth=0)) and step.line:
        title = f"{plugins.name_line(step.line)} rewrites the question, but not the answer"
        why = (
            f"The record is for {strip_dot(step.values['name'])}, so glibc ignores it. "
            "Add answer auto to that line."
        )
        return plugins.blame_line(record, query, step, title, why)
    target = describe_record(query.records[-1])
    if cause := plugins.explain_failure(record, query, depth=1):
        return cause._replace(why=join_sentences(f"The name is an alias for {target}.", cause.why))
    reply = trail.reply
    if reply and reply.values.get("missing_target"):
        return services.explain_missing_target(record, query, reply)
    if not trail.find(Outcome.LOOKED_UP):
        return _explain_unfollowed_alias(record, query, target)
    wanted = record.start.detail["type"].replace("A+AAAA", "A")
    title = f"{record.name} is an alias for {target}, which has no {wanted} record"
    return Cause(Decider.RECORD_TYPE, title, query=query)


def _explain_unfollowed_alias(record: LookupRecord, query: Query, target: str) -> Cause:
    """Explain an alias of whose target nothing is known, because CoreDNS has not looked it up."""
    forwarded = query.trail.find(Outcome.FORWARDED)
    if forwarded is None or forwarded.line is None:
        title = f"the answer is only an alias for {target}, without an address"
        return Cause(Decider.ALIAS_TARGET, title, query=query)
    title = f"the upstream server {name_upstream(forwarded)} returns only an alias for {target}"
    why = f"{to_upper(plugins.name_plugin(forwarded))} does not look up the target of an alias."
    line = forwarded.line if plugins.is_edited(forwarded) else None
    return Cause(Decider.UPSTREAM, title, why, query, line)


def _explain_rewrite(record: LookupRecord, query: Query) -> Cause:
    """Explain the failure of a name that CoreDNS has turned into another one."""
    trail = query.trail
    step, last = trail.deciding, trail.find(Outcome.REWRITTEN, depth=0)
    assert step and step.line and step.block and last
    title = f"{plugins.name_line(step.line)} rewrites the name to {strip_dot(last.values['to'])}"
    further = plugins.explain_failure(record, query)
    reason = explain_missing_name(query.response) if query.rcode == "NXDOMAIN" else ""
    reason = reason or (further.title if further else "")
    has_kubernetes = any(one.plugin == "kubernetes" for one in step.block.directives)
    if last.values["to"].endswith(f".svc.{CLUSTER_DOMAIN}.") and not has_kubernetes:
        if query.rcode != "NOERROR" and not query.relayed:
            reason = "it stays in its server block, which has no kubernetes plugin"
    elif not reason and PUBLIC_NAME.fullmatch(last.values["to"]) and query.rcode == "NXDOMAIN":
        reason = "that outside host is not simulated"
    if not reason and trail.find(Outcome.FORWARDED):
        reason = "its server block forwards it to a server that does not know it"
    result = "no record" if query.rcode == "NOERROR" else query.rcode
    result = "no response" if not query.is_answered else result
    why = f"That name gets {result}, because {reason}." if reason else f"That name gets {result}."
    return plugins.blame_line(record, query, step, title, why)


def _explain_unserved(record: LookupRecord, meaning: Meaning, query: Query) -> Cause | None:
    """Explain the full name of a Service that has passed every kubernetes plugin by."""
    trail = query.trail
    if not (meaning.is_internal and trail.steps and meaning.is_full_name(query.name)):
        return None
    step = trail.reply or trail.steps[-1]
    if step.plugin not in ("", "forward") or any(one.plugin == "kubernetes" for one in trail.steps):
        return None
    if step.values.get("reason") not in (None, *plugins.PASSED_BY):
        return None
    domain = strip_dot(query.name.lower().rpartition(".svc.")[2])
    return plugins.explain_unserved_zone(record, query, domain) or client.explain_other_domain(
        record, meaning._replace(domain=domain), query
    )


def _explain_records(record: LookupRecord, meaning: Meaning, query: Query) -> Cause:
    """Explain a query for which the records, or the cache, have nothing."""
    reply = query.trail.reply
    if reply and reply.outcome is Outcome.CACHED:
        # Otherwise the cache only repeats what a new query would get too.
        origin = reply.values.get("plugin")
        directives = reply.block.directives if reply.block else ()
        is_usual = all(one.is_default for one in directives if one.plugin == origin != "kubernetes")
        if meaning.service or not is_usual:
            return _explain_cached(record, query, reply)
    if query.rcode not in FINAL_RCODES:
        return Cause(Decider.UNKNOWN, f"the name server returns {query.rcode}", query=query)
    if reply and reply.values.get("missing_target"):
        return services.explain_missing_target(record, query, reply)
    if query.rcode == "NOERROR":
        return _explain_record_type(record, query)
    if cause := plugins.explain_kubernetes_setting(record, meaning, query):
        return cause
    if "service" in query.source:
        return services.explain_empty_service(record.problems, query)
    cause = services.explain_missing(record, meaning, query)
    if cause.decider is Decider.OUTSIDE and (
        other := client.describe_unasked_server(record, query)
    ):
        return cause._replace(why=other)
    return _mention_cache(record, query, cause)


def _explain_cached(record: LookupRecord, query: Query, step: Step) -> Cause:
    """Name the cache if the lookup goes differently without it, or else the fault behind it."""

    def find_hidden_fault() -> Cause | None:
        fresh = repeat_lookup(record)
        if fresh is None or not has_same_result(record, fresh):
            return None
        last = fresh.find_query(fresh.end["name"])
        assert last is not None
        return _find_first_fault(fresh, read_meaning(fresh), last)._replace(query=query)

    hidden = None if record.is_rehearsal else remember(record, None, find_hidden_fault)
    return _mention_cache(record, query, hidden) if hidden else plugins.explain_cached(query, step)


def _mention_cache(record: LookupRecord, query: Query, cause: Cause) -> Cause:
    # On a copy, it is the earlier test queries that have filled the cache.
    is_told = not (record.hides_causes or record.present)
    return cause.add(plugins.describe_cached(query.trail)) if is_told else cause


def _explain_record_type(record: LookupRecord, query: Query) -> Cause:
    kind = record.start.detail["type"]
    title = f"{record.name} exists, but has no {kind.replace('+', ' or ')} record"
    return Cause(Decider.RECORD_TYPE, title, "It has no IPv6 address." * (kind == "AAAA"), query)
