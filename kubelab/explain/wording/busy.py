"""Name what keeps a cluster busy, from its latest events."""

from __future__ import annotations

from collections import Counter
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.explain.past import find_object, split_name
from kubelab.explain.readers.milestones import get_workload
from kubelab.explain.records.actions import REQUEST_VERBS
from kubelab.sim.kernel import SECOND, Event

SAMPLE_EVENTS = 1000
# In a request loop, such a sample spans at most this time and has at least this many requests.
MAX_LOOP_NS, MIN_LOOP_REQUESTS = 2 * SECOND, 20
# A workload or a pod is named if at least this many events of the sample are about it.
MIN_POD_WRITES, MIN_POD_EVENTS = 20, 200
POD_KEYS = "/registry/pods/"


class RequestLoop(NamedTuple):
    """A pod that sends one request after another. `url` is empty if they do not use HTTP."""

    pod: str
    url: str
    per_second: int


def find_request_loop(cluster: ClusterLike) -> RequestLoop | None:
    """Return the busiest pod, if the requests of pods fill the latest events."""
    events = cluster.trace[-SAMPLE_EVENTS:]
    requests = [one for one in events if _is_request(one)]
    if len(requests) < MIN_LOOP_REQUESTS or not 0 < events[-1].ns - events[0].ns <= MAX_LOOP_NS:
        return None
    pod, count = Counter(one.detail["pod"] for one in requests).most_common(1)[0]
    last = next(one for one in reversed(requests) if one.detail["pod"] == pod)
    per_second = count * SECOND / (events[-1].ns - events[0].ns)
    return RequestLoop(pod, last.detail.get("url", ""), round(per_second))


def _is_request(event: Event) -> bool:
    is_request = event.verb in REQUEST_VERBS and event.target.startswith("tools/")
    # A node's own tools send their requests from a pod without a namespace.
    return is_request and bool(split_name(event.detail.get("pod", ""))[0])


def describe_busy(cluster: ClusterLike) -> str:
    """Say what causes most of the work. For a request loop, also say what to do instead."""
    if loop := find_request_loop(cluster):
        return _describe_loop(cluster, loop)
    events = cluster.trace[-SAMPLE_EVENTS:]
    workloads = Counter(filter(None, (_find_written_workload(cluster, one) for one in events)))
    for name, count in workloads.most_common(1):
        if count >= MIN_POD_WRITES:
            return f"The pods of {name} keep changing."
    pods = Counter(filter(None, (one.detail.get("pod") for one in events)))
    for pod, count in pods.most_common(1):
        if count >= MIN_POD_EVENTS:
            return f"Pod {split_name(pod)[1]} keeps the cluster busy."
    component = Counter(one.target for one in events).most_common(1)[0][0]
    return f"The busiest component is {component}."


def _find_written_workload(cluster: ClusterLike, event: Event) -> str:
    key = str(event.detail.get("key"))
    if "change" not in event.detail or not key.startswith(POD_KEYS):
        return ""
    pod = find_object(cluster.at(event=event.id), "Pod", key.removeprefix(POD_KEYS))
    return get_workload(pod) if pod else ""


def _describe_loop(cluster: ClusterLike, loop: RequestLoop) -> str:
    namespace, name = split_name(loop.pod)
    pod, is_default = find_object(cluster.moment(), "Pod", loop.pod), namespace == "default"
    remedy = "Stop the loop"
    if pod and not get(pod, "metadata", "ownerReferences"):
        # A shell ignores SIGTERM, so the loop would go on for the whole grace period.
        remedy += f" (`kubectl delete pod {name}{'' if is_default else f' -n {namespace}'} --now`)"
    # A load resolves short names in the default namespace.
    load = f"{loop.url} {loop.per_second}" if loop.url and is_default else "URL RPS"
    return (
        f"Pod {name} sends about {loop.per_second} requests per second, which is slow to simulate. "
        f"{remedy}, and use `load {load}` instead."
    )
