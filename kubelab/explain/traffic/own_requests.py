"""Find the requests that a pod's program has made, and say why they fail."""

from __future__ import annotations

import re
from urllib.parse import urlsplit

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, key_of, namespace_of
from kubelab.explain.index import Index, index_of
from kubelab.explain.traffic.probes import Probe, Result, get_client, send_probes
from kubelab.explain.traffic.requests import describe_request
from kubelab.network.payloads import Exchange
from kubelab.network.resolvconf import CLUSTER_DOMAIN
from kubelab.sim.kernel import SECOND, Event, parse_timestamp

# A pod's requests are recent for longer than the longest back-off between its restarts.
RECENT_NS = 360 * SECOND
MAX_REPEATED, MAX_READ_PER_HOST = 4, 16
# The details in which each client program records its arguments.
ARGUMENTS = {"curl": ("url",), "connect": ("host", "port", "protocol"), "resolve": ("name",)}


def index_calls(cluster: ClusterLike) -> Index:
    """Return the first event of each request and lookup, under a key such as `default/app web`."""
    return index_of(cluster, "calls", identify_call)


def identify_call(event: Event) -> str:
    """Return the pod and the host of a request or a lookup that starts in an event."""
    if event.verb not in ARGUMENTS or not event.target.startswith("tools/"):
        return ""
    host = event.detail.get("host") or event.detail.get("name")
    return f"{event.detail.get('pod')} {host}" if host else ""


def find_port(call: Event) -> int:
    """Return the port to which a request was sent, or 0 for a lookup or an invalid URL."""
    if call.verb != "curl":
        return int(call.detail.get("port", 0))
    try:
        url = urlsplit(call.detail["url"])
        return url.port or {"http": 80, "https": 443}.get(url.scheme, 0)
    except ValueError:
        return 0


def list_recent_calls(cluster: ClusterLike, pod: Obj) -> list[Event]:
    """Return the events in which a pod's latest requests and lookups began, the newest first."""
    own = [
        ids for key, ids in index_calls(cluster).ids.items() if key.startswith(f"{key_of(pod)} ")
    ]
    numbers = sorted((number for ids in own for number in ids[-MAX_READ_PER_HOST:]), reverse=True)
    # An earlier pod may have had the same name.
    created_ns = parse_timestamp(pod["metadata"]["creationTimestamp"])
    since_ns = max(cluster.world.now - RECENT_NS, created_ns)
    events = (cluster.trace[number - 1] for number in numbers)
    return [one for one in events if one.ns >= since_ns and "has_answer" not in one.detail]


def build_probes(pod: Obj, calls: list[Event]) -> list[Probe]:
    """Return probes that repeat the first few distinct ones of a pod's calls."""
    probes: dict[Probe, None] = {}
    searches = rf"(((\.{namespace_of(pod)})?\.svc)?\.{CLUSTER_DOMAIN})?\.$"
    for event in calls:
        args = tuple(event.detail[key] for key in ARGUMENTS[event.verb])
        if event.verb == "resolve":
            # nslookup adds each search domain itself, and fails only if all of them do.
            args = (re.sub(searches, "", args[0]),)
        # The certificate is accepted, because the original request's options are unknown.
        options = ("GET", (), "", 0.0, True) if event.verb == "curl" else ()
        probes[Probe(get_client(pod), event.verb, args + options)] = None
    return list(probes)[:MAX_REPEATED]


def list_failures(twin: ClusterLike, probes: list[Probe]) -> list[Result]:
    """Send probes in a copy, and return those that get no response or an error of the server."""
    return [
        one
        for one in send_probes(twin, probes)
        if one.has_failed or (isinstance(one.reply, Exchange) and one.reply.status >= 500)
    ]


def recall_failure(cluster: ClusterLike, calls: list[Event]) -> str:
    """Say why the last request of a program that has exited failed, as it was recorded."""
    for start in calls[:1]:
        # One of nslookup's queries says nothing about the others.
        if start.verb != "resolve":
            verdict = describe_request(cluster, start, len(cluster.trace))
            return verdict.text if verdict.is_failure else ""
    return ""
