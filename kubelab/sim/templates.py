"""Select the sentence template for an event and fill in its placeholders.

Each component keeps a table of templates in its `narration.py`. The table maps an event's verb to
its outcomes, and each outcome to a template. An outcome names a value in the event's detail. The
first outcome whose value is truthy, and whose placeholders all have values, is selected. The
outcome "" always applies.

A placeholder names a value in the event's detail, or one of three that are always available:
`{who}` is the component that handled the event, written to start a sentence; `{by}` is the sender
of the message; and `{whose}` is the sender as a possessive, such as "your".

There are three format specs. `{count:pod}` gives a number with its noun, "1 pod" or "3 pods".
`{count:is|are}` gives the first word for 1 or a list of one, and else the second. `{text:…}`
truncates a long text, and can appear once in a template. Objects in the `default` namespace are
shown without their namespace, as in kubectl.

See also: `kubelab/RECIPES.md`.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import cache
from string import Formatter
from typing import Any

from kubelab.sim.interface.plurals import format_count as format_count
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.links import get_role

Outcomes = Mapping[str, str]
Table = Mapping[str, Outcomes]

# A long text is truncated so that its sentence fits in `MAX_WORDS` words. A long list is cut to
# `MAX_NAMES` names.
MAX_WORDS, MAX_NAMES = 40, 3
# The parts of an error that take the most room and say the least: a rejected object, or a URL.
BULK = re.compile(
    r'(?<=value: )[\[{].*?[\]}](?=: )|(?:failed to call webhook: )?\b\w+ "https?://\S+"'
)
MAX_ERROR_LENGTH = 240
TRUNCATE_SPEC, TEXT_MARKER = "…", "\0"

# How to refer to each role in the middle of a sentence. The node or pod name is appended.
ROLE_NAMES = {
    "you": "you",
    "faults": "you",
    "apiserver": "the API server",
    "controller-manager": "the controller manager",
    "scheduler": "the scheduler",
    "kubelet": "the kubelet on",
    "kubelet-login": "the kubelet on",
    "kubelets": "the group of kubelets",
    "runtime": "the container runtime on",
    "resolver": "the DNS resolver on",
    "tools": "a program on",
    "kube-proxy": "kube-proxy on",
    "kube-network-policies": "kube-network-policies on",
    "coredns": "CoreDNS in",
    "ingress-nginx": "ingress-nginx in",
    "traefik": "Traefik in",
    "nginx-gateway": "the Gateway control plane in",
    "nginx-gateway-proxy": "nginx in",
    "operator": "controller",
    "cluster-autoscaler": "the cluster autoscaler",
    "internet": "the internet",
    "network": "the network",
    "load": "the load generator",
    "door": "the API server",
    # A real cluster that kubelab only observes.
    "cluster": "the cluster",
}

# Hosts that are described rather than named.
HOST_NAMES = {"internet": "the internet", "control-plane": "the control plane"}


def describe_component(component: str) -> str:
    """Name a component for use within a sentence, such as `the kubelet on node-1`."""
    role, place = get_role(component), component.partition("/")[2]
    place = HOST_NAMES.get(place, place)
    if role in ("kernel", "outside"):
        # A node's kernel goes by the name of the node, and a real program by its own.
        return place
    if role not in ROLE_NAMES or role == "you":
        return ROLE_NAMES.get(role, component)
    number = component.rpartition("-")[2]
    if number.isdigit() and number != "1" and not place:
        return f"{ROLE_NAMES[role].removeprefix('the ')} {number}"
    return (
        f"{ROLE_NAMES[role]} {place}"
        if place
        else ROLE_NAMES[role].removesuffix(" on").removesuffix(" in")
    )


def format_subject(component: str) -> str:
    """Name a component to start a sentence: `The kubelet on node-1`, `kube-proxy on node-2`."""
    name = describe_component(component)
    # Program names, such as etcd and kube-proxy, keep their spelling.
    if name == "you" or name.startswith(("the ", "a ", "controller ", "scheduler ")):
        return name[0].upper() + name[1:]
    return name


# Templates for connection events, which any component can receive.
CONNECTIONS: Table = {
    "repeat": {"": "{who} retransmits a message that the network dropped."},
    "closed": {"": "{who} notices that the other end has closed a connection."},
    "undelivered": {"": "{who} notices that the other end of a connection is gone."},
}


def default_sentence(event: Event) -> str:
    """Describe an event for which the component has no template of its own."""
    sentence = tell(CONNECTIONS, event)
    return sentence or (
        f"{format_subject(event.target)} handles a message from {describe_component(event.actor)}."
    )


def tell(table: Table, event: Event, **more: Any) -> str:
    """Describe an event using a table, or return "" if no template applies.

    Keyword arguments supply extra values and override those in the event's detail.
    """
    outcomes = table.get(event.verb)
    return choose_sentence(outcomes, event, **more) if outcomes else ""


def choose_sentence(outcomes: Outcomes, event: Event, **more: Any) -> str:
    """Fill in the first template whose outcome applies and whose placeholders all have values."""
    by = describe_component(event.actor)
    values: dict[str, Any] = {
        "who": format_subject(event.target),
        "by": by,
        "whose": "your" if by == "you" else f"{by}'s",
        **event.detail,
        **more,
    }
    for outcome, template in outcomes.items():
        if (not outcome or values.get(outcome)) and all(
            values.get(name) is not None for name in get_placeholders(template)
        ):
            return fill_template(template, values)
    return ""


@cache
def get_placeholders(sentence: str) -> tuple[str, ...]:
    """Return the names of a template's placeholders."""
    return tuple(name for _, name, _, _ in Formatter().parse(sentence) if name)


def fill_template(sentence: str, known: Mapping[str, Any]) -> str:
    """Fill in a template, truncating its long text to the number of words that remain."""
    text = _FORMATTER.vformat(sentence, (), known)
    if TEXT_MARKER not in text:
        return text
    room = MAX_WORDS - len(text.split()) + 1
    long_fields = [
        name for _, name, spec, _ in Formatter().parse(sentence) if name and spec == TRUNCATE_SPEC
    ]
    if not long_fields:
        # The marker is part of a value, such as a binary etcd key.
        return text
    return text.replace(TEXT_MARKER, truncate_words(str(known[long_fields[0]]), room))


def omit_bulk(error: str, limit: int = MAX_ERROR_LENGTH) -> str:
    """Leave the objects and URLs out of an error that is longer than a limit."""
    return BULK.sub("…", error) if len(error) > limit else error


def truncate_words(text: str, room: int) -> str:
    """Truncate a text to `room` words, at a clause boundary if possible, with no final period.

    For a chain of wrapped errors (`request failed: reason: cause`), keep the end, which names the
    cause.
    """
    text = omit_bulk(text)
    parts = text.split(": ")
    for start in range(1, min(len(parts), 3)):
        end = ": ".join(parts[start:])
        if len(text.split()) > room >= len(end.split()) > 1:
            return end.rstrip(".")
    words = text.split()
    if len(words) <= room:
        return " ".join(words).rstrip(".")
    kept = words[: max(room, 1)]
    ends = [place for place, word in enumerate(kept, 1) if word[-1] in ",;" and place > room / 2]
    return " ".join(kept[: ends[-1]] if ends else kept).rstrip(".:;,") + ("" if ends else "…")


def join_object_names(names: Any) -> str:
    """Join names without the default namespace. A single extra name is shown, not counted."""
    shown = [_strip_default_namespace(name) for name in names]
    return join_names(shown, MAX_NAMES + 1 if len(shown) == MAX_NAMES + 1 else MAX_NAMES)


def _strip_default_namespace(value: Any) -> str:
    return str(value).removeprefix("default/")


class _SentenceFormatter(Formatter):
    def format_field(self, value: Any, format_spec: str) -> str:
        if format_spec == TRUNCATE_SPEC:
            return TEXT_MARKER
        one, bar, many = format_spec.partition("|")
        if bar:
            count = len(value) if isinstance(value, (list, tuple)) else value
            return one if count == 1 else many
        if format_spec:
            return format_count(value, format_spec)
        if isinstance(value, float):
            return f"{value:g}"
        return (
            join_object_names(value)
            if isinstance(value, (list, tuple))
            else _strip_default_namespace(value)
        )


_FORMATTER = _SentenceFormatter()
