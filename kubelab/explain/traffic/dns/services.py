"""The causes in the records: a missing Service, another namespace, or no ready endpoint."""

from __future__ import annotations

from ipaddress import ip_address

from kubelab.api.objects import get, key_of, name_of, namespace_of
from kubelab.explain.captions import join_sentences
from kubelab.explain.health.inference import is_active
from kubelab.explain.health.problems import Problems
from kubelab.explain.traffic.dns import plugins
from kubelab.explain.traffic.dns.cause import Cause, Decider
from kubelab.explain.traffic.dns.meaning import Meaning
from kubelab.explain.traffic.dns.record import ADDRESS_TYPES, Detail, LookupRecord, Query, strip_dot
from kubelab.explain.traffic.packets import name_root_cause, shorten
from kubelab.network.addresses import is_address
from kubelab.network.dns.narration import explain_missing_name
from kubelab.network.dns.trail import Outcome, Step
from kubelab.network.dns.upstream import ONLY_SITE, PUBLIC_NAME
from kubelab.network.resolvconf import CLUSTER_DOMAIN
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.records.reasons import Subject


def describe_service(record: LookupRecord, query: Query) -> str:
    """Say what an answer is to the Service that it comes from, if it does."""
    source = query.source
    service = f"Service {shorten(source.get('service', ''))}"
    if source.get("external_name"):
        return f"{service} is an alias for {source['external_name']}."
    if record.start.detail["type"] not in ADDRESS_TYPES:
        return ""
    if source.get("hostname"):
        return f"That is the address of one pod of {service}."
    if source.get("cluster_ip") == "None":
        return f"{service} is headless, so its name stands for its ready endpoints."
    return f"That is the ClusterIP of {service}." if source.get("cluster_ip") else ""


def explain_missing_target(record: LookupRecord, query: Query, step: Step) -> Cause:
    """Explain an alias whose target does not exist."""
    service, target = query.source.get("service"), strip_dot(step.values["missing_target"])
    alias = f"Service {shorten(service)}" if service else "it"
    title, why = f"{alias} is an alias for {target}, which does not exist", ""
    label, _, rest = target.partition(".")
    stored = record.problems.stored.list_kind("Service")
    homes = [
        namespace_of(one) for one in stored if name_of(one) == label and key_of(one) != service
    ]
    namespace = rest.partition(".")[0]
    if ".svc." in target:
        why = f"Namespace {namespace} has no Service named {label}." * (namespace not in homes)
    elif homes and (not rest or namespace in homes):
        full = f"{label}.{namespace or homes[0]}.svc.{CLUSTER_DOMAIN}"
        why = f"No search domain is added to an alias's target, so it has to be {full}."
    elif PUBLIC_NAME.fullmatch(f"{target}."):
        title, why = f"{alias} is an alias for {target}, which is not simulated", ONLY_SITE
    return Cause(Decider.ALIAS_TARGET, title, why, query)


def explain_missing(record: LookupRecord, meaning: Meaning, query: Query) -> Cause:
    """Explain NXDOMAIN by the Service that the name seems to mean."""
    stored, labels, label = record.problems.stored, meaning.labels, meaning.label
    name = record.name.lower().removesuffix(".")
    if cause := _explain_reverse(record, query):
        return cause
    if meaning.service:
        if query.source.get("missing") == "service" and query.source["name"] == meaning.service:
            title = f"CoreDNS has not seen Service {shorten(meaning.service)} yet"
            why = "It answers from its own copy of the Services, which is out of date."
            return Cause(Decider.NOT_SYNCED, title, why, query)
        title = f"CoreDNS does not serve Service {shorten(meaning.service)}"
        return Cause(Decider.UNKNOWN, title, query=query)
    if ("." in name or not meaning.homes) and (ingress := _find_ingress(record.problems, name)):
        why = f"Send the request to the address of Ingress {ingress}, with this Host header."
        return Cause(Decider.NO_SERVICE, "an Ingress creates no DNS record", why, query)
    if label == "pod" and len(labels) == 3 and meaning.is_internal:
        why = "Such a name begins with the pod's address, with dashes instead of dots."
        title = f"no pod in namespace {labels[1]} has the IP address {labels[0]}"
        return Cause(Decider.NAME, title, why, query)
    if meaning.homes:
        where = f"This pod searches {join_names(meaning.searched, empty='no namespace')}"
        where = f"The name says {meaning.named}" if meaning.named else where
        why = f"{where}, and the Service is in {join_names(meaning.homes)}."
        return Cause(Decider.OTHER_NAMESPACE, "it is in another namespace", why, query)
    services = stored.list_kind("Service")
    homes = [namespace_of(one) for one in services if [name_of(one)] == labels[:-1]]
    if labels[1:] and not meaning.named and (homes or meaning.is_internal):
        why = f"Service {labels[0]} is in {join_names(homes)}." if set(homes) - {label} else ""
        return Cause(Decider.OTHER_NAMESPACE, f"there is no namespace {label}", why, query)
    if not meaning.is_internal:
        return explain_outside(record, meaning, query)
    has_pod = any(name_of(one) == label for one in stored.list_kind("Pod"))
    why = "A pod has that name, but only a Service gives a pod a DNS name." * has_pod
    return Cause(Decider.NO_SERVICE, f"no Service is named {label}", why, query)


def _explain_reverse(record: LookupRecord, query: Query) -> Cause | None:
    """Explain why the kubernetes plugin has passed on the reverse name of a private address."""
    octets = query.name.lower().removesuffix(f".{plugins.REVERSE_ZONE}.").split(".")
    address = ".".join(reversed(octets))
    if not is_address(address):
        return None
    stored = record.problems.stored
    # A pod on the host network has its node's address, so nodes come first.
    owners = [
        f"node {name_of(node)}"
        for node in stored.list_kind("Node")
        if any(one["address"] == address for one in get(node, "status", "addresses", default=()))
    ]
    pods = (pod for pod in stored.list_kind("Pod") if get(pod, "status", "podIP") == address)
    owners += [f"pod {shorten(key_of(pod))}" for pod in pods if is_active(pod)]
    if not owners and ip_address(address).is_global:
        return None
    if not any(step.plugin == "kubernetes" for step in query.trail.steps):
        unserved = plugins.explain_unserved_zone(record, query, plugins.REVERSE_ZONE)
        # A cached response does not tell which plugins the first query has passed.
        cached = query.trail.find(Outcome.CACHED)
        if unserved or not cached:
            return plugins.explain_cached(query, cached) if cached else unserved
    rule = "only Services and their ready endpoints have PTR records."
    why = f"It belongs to {owners[0]}, but {rule}" if owners else f"In a cluster, {rule}"
    return Cause(Decider.NAME, f"CoreDNS knows no Service or endpoint at {address}", why, query)


def is_public(record: LookupRecord) -> bool:
    """Check whether a lookup's name may exist on the real internet."""
    return bool(PUBLIC_NAME.fullmatch(f"{record.name.lower().removesuffix('.')}."))


def explain_outside(record: LookupRecord, meaning: Meaning, query: Query) -> Cause:
    """Explain NXDOMAIN for a name that is not the cluster's."""
    name = record.name.lower().removesuffix(".")
    service, is_service, domain = name.partition(".svc.")
    if is_service and query.handling:
        why = f"A Service's full name would be {service}.svc.{meaning.zone}."
        return Cause(Decider.NAME, f"the cluster's domain is not {domain}", why, query)
    if is_public(record):
        return Cause(Decider.OUTSIDE, "that outside host is not simulated", ONLY_SITE, query)
    title = "it is neither a Service nor a name that the upstream server knows"
    return Cause(Decider.OUTSIDE, title, ONLY_SITE, query)


def _find_ingress(problems: Problems, host: str) -> str:
    """Return the name of an Ingress that has a rule for a host, if there is one."""
    patterns = host.lower(), f"*.{host.lower().partition('.')[2]}"
    for ingress in problems.stored.list_kind("Ingress"):
        if any(rule.get("host") in patterns for rule in get(ingress, "spec", "rules", default=())):
            return shorten(key_of(ingress))
    return ""


def explain_empty_service(problems: Problems, query: Query) -> Cause:
    """Explain NXDOMAIN for a name whose Service CoreDNS knows."""
    source = query.source
    why = ""
    if source.get("total") == 0 or (source.get("ready") == 0 and not source.get("hostname")):
        why = name_root_cause(problems.find(Subject("Service", source["service"])))
    rows = source.get("endpoints", ())
    if any(not ready and source.get("hostname") in (None, name) for name, _, ready in rows):
        why = join_sentences(why, "With publishNotReadyAddresses, DNS includes unready pods.")
    why = why or _explain_subdomain(problems, source)
    title = explain_missing_name(query.response) or "CoreDNS has no record for it"
    decider = Decider.NO_READY_ENDPOINT if "total" in source else Decider.SERVICE
    return Cause(decider, title, why, query)


def _explain_subdomain(problems: Problems, source: Detail) -> str:
    """Name the setting that keeps an existing pod from having a DNS name under a Service."""
    namespace, _, service = source["service"].partition("/")
    for pod in problems.stored.list_kind("Pod") if "hostname" in source else ():
        hostname, subdomain = get(pod, "spec", "hostname"), get(pod, "spec", "subdomain")
        if (namespace_of(pod), hostname or name_of(pod)) != (namespace, source["hostname"]):
            continue
        if hostname and subdomain == service:
            return ""
        for owner in get(pod, "metadata", "ownerReferences", default=()):
            if owner["kind"] == "StatefulSet":
                setting = f"serviceName: {subdomain}" if subdomain else "no serviceName"
                return f"StatefulSet {owner['name']} has {setting}, but this name needs {service}."
        return f"The pod needs hostname: {source['hostname']} and subdomain: {service} for that."
    return ""
