"""Say what became of the queries for one name of a lookup, and where the server looked."""

from __future__ import annotations

from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.sentences import to_upper
from kubelab.explain.traffic.lookups import Detail, LookupRecord, describe_response
from kubelab.network.dns.narration import describe_rewrite, explain_missing_name
from kubelab.sim.interface.plurals import format_count

FROM_MEMORY = "It answers from memory, because it watches Services through the API server."
SILENCES = {"TIMEOUT": "times out", "REFUSED": "is refused", "UNREACHABLE": "finds no route"}


def describe_query(record: LookupRecord, rejecting_node: str = "") -> Caption | None:
    """Sum up the queries for the latest name, if the resolver has finished them."""
    last = record.results[-1] if record.results else {}
    if not last.keys() & {"next", "result"}:
        return None
    name, response = last["name"].removesuffix("."), record.find_response(last["name"])
    results = [one for one in record.results if one["name"] == last["name"]]
    result = max(results[::-1], key=lambda one: bool(one.get("answers")))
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
    answer = describe_response({**(response or result), "answers": records})
    if response:
        handled = response.get("rewritten", name).removesuffix(".")
        caption = _describe_response(handled, response, answer)
        caption = caption._replace(why=join_sentences(describe_rewrite(response), caption.why))
    else:
        title = f"The name server {result.get('server')} returns {answer} for {name}"
        caption = Caption(title, "It answers instead of CoreDNS.")
    retries = f"This was attempt {tries}." if tries > 1 else ""
    following = _describe_next(record, last, "The resolver")
    return caption._replace(why=join_sentences(caption.why, retries, following))


def _describe_next(record: LookupRecord, result: Detail, resolver: str) -> str:
    if "next" in result:
        return f"{resolver} tries {result['next'].removesuffix('.')} next."
    # BusyBox's nslookup decides for itself whether to continue.
    if result["found"] or record.start.detail.get("completed_by") == "busybox":
        return ""
    return f"{resolver} tries no other name."


def _describe_response(name: str, response: Detail, answer: str) -> Caption:
    """Say which of CoreDNS's plugins has answered, and from what."""
    source = response.get("source") or {}
    plain = f"CoreDNS returns {answer} for {name}"
    if problem := response.get("problem"):
        return Caption(plain, f"It reports: {problem}.", is_failure=True)
    if "stand_in" in response:
        return Caption(plain, f"This response comes from {response['stand_in']}.")
    # For an alias, only the name that it points to is cached or forwarded.
    if "service" in source:
        return _describe_service(response)
    if "cached" in response:
        why = f"It repeats an earlier answer, {answer}, for {response['seconds_left']} s more."
        return Caption(f"CoreDNS finds {name} in its cache", why)
    if response.get("origin") == "upstream":
        why = f"It does not serve this name itself. The upstream server returns {answer}."
        return Caption(f"CoreDNS forwards {name} to the upstream server", why)
    if "missing" in source and response["rcode"] == "NXDOMAIN":
        return _describe_missing(name, response)
    plugin = response.get("plugin")
    return Caption(plain, f"This response comes from its {plugin} plugin." if plugin else "")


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
