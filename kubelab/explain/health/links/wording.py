"""Put a broken link into one sentence that has both values, and that blames neither end."""

from __future__ import annotations

import re

from kubelab.api.helpers.links.record import End, Grade, Link, Miss
from kubelab.api.helpers.links.table import CLAIM, TEMPLATES, VOLUME
from kubelab.api.objects import key_of, name_of, namespace_of
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.records.holds import name_subject
from kubelab.explain.sentences import to_upper
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.records.reasons import Subject

# What each end does with its value. A sentence and the two boxes of a picture share these.
CLAUSES: dict[Link, tuple[str, str]] = {
    Link.NAME: ("asks for {noun} {value}", "{place} has {noun} {value}"),
    Link.NAMESPACE: ("looks for {noun} {phrase} in namespace {raw}", "it is in {raw}"),
    Link.KEY: ("asks for the key {value}", "{who} has {value}"),
    Link.NODE_LABEL: ("asks for a node with {value}", "{who} has {value}"),
    Link.POD_LABEL: ("selects {value}", "{pods} {value}"),
    Link.POD_NAMESPACE: ("selects pods only in namespace {value}", "{who} matches in {value}"),
    Link.TAINT: ("tolerates {value}", "{who} has the taint {value}"),
    Link.VOLUME: ("asks for {noun} {value}", "{who} has {value}"),
    Link.PORT_NAME: ("uses the port name {value}", "{who} declares {value}"),
    Link.LISTENER: ("uses {field} {value}", "{who} listens on {value}"),
    Link.SERVICE_PORT: ("uses port {value}", "{who} has {value}"),
    Link.WORKLOAD: ("asks for {value}, which is a {noun}", "its Service is {value}"),
    Link.SUBDOMAIN: ("has serviceName {value}", "its headless Service is {value}"),
    Link.ROUTE: ("has the {noun} {value}", "{who} has {value}"),
    Link.FIELD: ("asks for the {noun} {value}", "{who} has {value}"),
    Link.PEER: ("selects {value}", "{pods} {value}"),
    Link.POLICY_PORT: ("allows port {value}", "{who} uses {value}"),
    Link.SUBJECT: ("names {value}", "{who} uses {value}"),
    Link.RULE: ("lists the {noun} {value}", "{who} has {value}"),
}
NOUNS = {CLAIM: "claim", VOLUME: "volume", "Node": "node", "Namespace": "namespace"}
UNUSED = {Link.NAME: ", which nothing uses", Link.POD_LABEL: ", which no Service selects"}
# An error names these values for other reasons, as it does the namespace of a request.
NEVER_IMPLIED = (Link.SUBJECT, Link.RULE, Link.WORKLOAD, Link.POD_LABEL, Link.PEER)
MAX_OTHERS = 4


def name_holder(end: End) -> str:
    """Name the object or the request at one end."""
    if isinstance(end.holder, str):
        return end.holder
    kind = end.holder["kind"]
    if kind in (VOLUME, "Namespace"):
        return f"{NOUNS[kind]} {name_of(end.holder)}"
    return name_subject(Subject(kind, key_of(end.holder)))


def format_value(value: object) -> str:
    """Write a value out, even if it is empty or absent."""
    if isinstance(value, (list, tuple)):
        return join_names(map(format_value, value))
    return "none" if value is None else str(value) or '""'


def describe_miss(miss: Miss) -> str:
    """Return a clause such as `pod web asks for the key colour, and ConfigMap ui has color`."""
    wanted = _fill(CLAUSES[miss.link][0], miss, miss.wanted)
    return f"{name_holder(miss.wanted)} {wanted}, and {describe_candidate(miss)}"


def describe_candidate(miss: Miss) -> str:
    """Return the second half of that clause."""
    others = miss.others if miss.found.value is not None else ()
    text = _fill(CLAUSES[miss.link][1], miss, miss.found)
    if others:
        is_plural = miss.link in (Link.NODE_LABEL, Link.VOLUME)
        text += f" ({'others have' if is_plural else 'also'} {join_names(others, MAX_OTHERS)})"
    # A lookup is not the only way to use a Service.
    is_unused = miss.grade is Grade.WEAK and miss.noun != "Service"
    return text + UNUSED.get(miss.link, "") * is_unused


def _fill(template: str, miss: Miss, end: End) -> str:
    who, obj = name_holder(end), end.obj
    value = end.phrase or format_value(end.value)
    if end.value is None and not end.phrase and end is miss.wanted:
        # "asks for class none" would read as a name.
        template = re.sub(r"(\S+) \{value\}", r"no \1", template)
    if miss.link is Link.POLICY_PORT and end.phrase and not end.beside:
        # A rule without a number allows "every UDP port".
        template = template.replace("port {value}", "{value}")
    if end.is_default:
        value += f" ({end.value} is the default)" if end.phrase else " (the default)"
    namespace = namespace_of(obj) if obj else ""
    is_workload = obj is not None and obj["kind"] in TEMPLATES and obj["kind"] != "Pod"
    return template.format(
        who=who,
        value=value,
        raw=format_value(end.value),
        phrase=end.phrase,
        noun=NOUNS.get(miss.noun, miss.noun),
        field=end.path[-1] if end.path[-1] in ("targetPort", "containerPort") else "port",
        place=f"namespace {namespace}" if namespace else "the cluster",
        pods=f"the pods of {who} have" if is_workload else f"{who} has",
    )


def write_sentence(miss: Miss) -> str:
    text = describe_miss(miss)
    return f"{text[0].upper()}{text[1:]}." if miss.wanted.obj is None else f"{to_upper(text)}."


def is_told(miss: Miss, text: str) -> bool:
    """Check whether a text already has both values, so that the sentence would only repeat it."""
    if describe_miss(miss)[1:] in text:
        return True
    if miss.link in NEVER_IMPLIED:
        return False
    if miss.link is Link.NAMESPACE and f" in {miss.found.value}" not in text:
        # An app often has the name of its namespace.
        return False
    ends = miss.wanted, miss.found
    if any(
        end.is_default or not isinstance(end.value, (str, int)) or not end.value for end in ends
    ):
        return False
    patterns = (rf"(?<![\w-]){re.escape(str(end.value))}(?![\w-])" for end in ends)
    return all(re.search(pattern, text) for pattern in patterns)


def add_miss(caption: Caption, miss: Miss | None) -> Caption:
    """Add the sentence of a miss to the reasons for a failure."""
    if miss is None or is_told(miss, caption.text):
        return caption
    return caption._replace(why=join_sentences(caption.why, write_sentence(miss)))
