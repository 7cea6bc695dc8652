"""Say what became of the queries for one name of a lookup, and where the server looked."""

from __future__ import annotations

from kubelab.api.objects import EMPTY
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.sentences import to_upper
from kubelab.explain.traffic.dns.meaning import get_service_label
from kubelab.explain.traffic.dns.plugins import describe_rewrite, is_edited, name_plugin
from kubelab.explain.traffic.dns.record import (
    Detail,
    LookupRecord,
    Query,
    describe_response,
    strip_dot,
)
from kubelab.network.dns.narration import explain_missing_name
from kubelab.network.dns.trail import Outcome, read_trail
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.kernel import Event

FROM_MEMORY = "It answers from memory, because it watches Services through the API server."
SILENCES = {"TIMEOUT": "times out", "REFUSED": "is refused", "UNREACHABLE": "finds no route"}


def describe_query(record: LookupRecord, rejecting_node: str = "") -> Caption | None:
    """Sum up the queries for the latest name, if the resolver has finished them."""
    last = record.queries[-1].result.detail if record.queries else EMPTY
    query = record.find_query(last["name"]) if last.keys() & {"next", "result"} else None
    if query is None:
        return None
    results = [one.result.detail for one in record.queries if one.name == query.name]
    name, response, result = strip_dot(query.name), query.response, query.result.detail
    tries = 1 + sum("again" in one for one in results[:-1])
    if not result.get("origin") and result["rcode"] in SILENCES:
        title = f"The query for {name} {SILENCES[result['rcode']]}"
        attempts = format_count(tries, "attempt")
        why = f"The resolver has no response after {attempts}."
        if result["rcode"] == "REFUSED":
            rules = rejecting_node and f"The rules on {rejecting_node} reject it."
            why = join_sentences(rules, f"The resolver gives up after {attempts}.")
        return Caption(title, join_sentences(why, _describe_next(record, last, "It")), True)
    # The queries for A and AAAA share a step, so their records are named together.
    records = list(dict.fromkeys(row for one in results for row in one.get("answers", ())))
    answer = describe_response({**response, "rcode": query.rcode, "answers": records})
    if response:
        caption = _describe_response(query, answer, hides_lines=record.hides_causes)
    else:
        title = f"The name server {result.get('server')} returns {answer} for {name}"
        caption = Caption(title, "It answers instead of CoreDNS.")
    retries = f"This was attempt {tries}." if tries > 1 else ""
    following = _describe_next(record, last, "The resolver")
    return caption._replace(why=join_sentences(caption.why, retries, following))


def describe_origin(record: LookupRecord, response: Event) -> str:
    """Say in a few words where a response came from, or why CoreDNS has no record."""
    label = get_service_label(record.start.detail["name"])
    detail, source = response.detail, response.detail.get("source") or {}
    reply = read_trail(detail).reply
    if reply and reply.outcome is Outcome.CACHED:
        return "unknown (cached)" if detail["rcode"] == "NXDOMAIN" else "cached"
    if detail.get("origin") == "upstream":
        return "unknown upstream" if detail["rcode"] == "NXDOMAIN" else "upstream"
    if source.get("missing") == "service" and source["name"].endswith(f"/{label}"):
        return str(source["name"]).replace("/", " has no ")
    if "total" in source and detail["rcode"] == "NXDOMAIN" and "ports" not in source:
        return "no such ready pod" if "hostname" in source else "no ready pod"
    reasons = {
        "namespace": "no such namespace",
        "service": "no such Service",
        "form": "not a Service name",
    }
    return reasons.get(source.get("missing", ""), "")


def _describe_next(record: LookupRecord, result: Detail, resolver: str) -> str:
    if "next" in result:
        return f"{resolver} tries {result['next'].removesuffix('.')} next."
    # BusyBox's nslookup decides for itself whether to continue.
    if result["found"] or record.start.detail.get("completed_by") == "busybox":
        return ""
    return f"{resolver} tries no other name."


def _describe_response(query: Query, answer: str, *, hides_lines: bool) -> Caption:
    """Say which of CoreDNS's plugins has answered, and from what."""
    rewritten = query.trail.find(Outcome.REWRITTEN, depth=0)
    if rewritten is None or hides_lines:
        return _describe_reply(query, strip_dot(query.name), answer, hides_lines=hides_lines)
    caption = _describe_reply(query, strip_dot(rewritten.values["to"]), answer, hides_lines=False)
    return caption._replace(why=join_sentences(describe_rewrite(query.trail), caption.why))


def _describe_reply(query: Query, name: str, answer: str, *, hides_lines: bool) -> Caption:
    response, step = query.response, query.trail.reply
    plain = f"CoreDNS returns {answer} for {name}"
    # An error begins with the name of a plugin, which a task must not give away.
    if step and step.values.get("error") and not (hides_lines and step.plugin != "forward"):
        return Caption(plain, f"It reports: {step.values['error']}.", is_failure=True)
    if "stand_in" in response:
        return Caption(plain, f"This response comes from {response['stand_in']}.")
    # For an alias, only the name that it points to is cached or forwarded.
    if "service" in query.source and not query.relayed:
        return _describe_service(response)
    if step and step.outcome is Outcome.CACHED:
        why = f"It repeats an earlier answer, {answer}, for {step.values['seconds_left']} s more."
        return Caption(f"CoreDNS finds {name} in its cache", why)
    if step and step.plugin == "forward":
        why = f"It does not serve this name itself. The upstream server returns {answer}."
        return Caption(f"CoreDNS forwards {name} to the upstream server", why)
    if "missing" in query.source and query.rcode == "NXDOMAIN":
        return _describe_missing(name, response)
    if step is None or not step.plugin:
        return Caption(plain)
    has_line = is_edited(step) and not hides_lines
    plugin = name_plugin(step) if has_line else f"its {step.plugin} plugin"
    return Caption(plain, f"This response comes from {plugin}.")


def _describe_missing(name: str, response: Detail) -> Caption:
    source = response["source"]
    if source["missing"] == "form":
        form = f"SERVICE.NAMESPACE.svc.{response['zone'].removesuffix('.')}"
        why = f"It expects {form}, so it returns NXDOMAIN."
        return Caption(f"CoreDNS cannot read {name} as a Service", why)
    namespace, _, service = source["name"].partition("/")
    what = f"namespace named {namespace}"
    if service:
        what = f"Service named {service} in namespace {namespace}"
    return Caption(f"CoreDNS finds no {what}", "It returns NXDOMAIN, which means no such name.")


def _describe_service(response: Detail) -> Caption:
    source = response["source"]
    namespace, _, service = source["service"].partition("/")
    title = f"CoreDNS finds Service {service} in namespace {namespace}"
    if not response.get("answers"):
        title = f"CoreDNS finds Service {service}, but returns {describe_response(response)}"
        if response["rcode"] == "NOERROR":
            return Caption(title, "The name exists, but has no record of this type.")
        reason = explain_missing_name(response)
        return Caption(title, f"{to_upper(reason)}." if reason else "")
    if alias := source.get("external_name"):
        return Caption(title, f"Its type is ExternalName, so the answer is an alias for {alias}.")
    if hostname := source.get("hostname"):
        return Caption(title, f"The first part of the name, {hostname}, selects one endpoint.")
    if source.get("cluster_ip") == "None":
        why = "The Service is headless, so the answer comes from its ready endpoints."
        return Caption(title, why)
    return Caption(title, FROM_MEMORY)
