"""Questions for notebook 18: every step from apply to the first response."""

from __future__ import annotations

import json
from functools import cache
from itertools import pairwise

from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.units.nb18_end_to_end.exercises import first_answer
from kubelab.learn.units.nb18_end_to_end.path import STEPS, list_steps
from kubelab.sim.kernel import Event

APP = [worlds.build_deployment("web", 3), worlds.build_service("web")]
MANY_NODES = 50
COMPONENTS = ("controller-manager", "scheduler", "kubelet", "kube-proxy", "coredns")


def build_cluster(seed: int, nodes: int = 3) -> Cluster:
    """Build a cluster that runs only a client."""
    c = worlds.build_cluster(nodes, seed)
    c.apply(worlds.build_client_pod())
    c.run(10)
    return c


def stage(seed: int, nodes: int = 3) -> Cluster:
    """Apply web and send it requests until it responds."""
    c = build_cluster(seed, nodes)
    c.apply(APP)
    first_answer(c)
    return c


def find_first_result(c: Cluster) -> Event | None:
    """Find the client's first result after the Deployment was stored."""
    way = list_steps(c)
    return (
        traces.find_first(
            c,
            way[0],
            lambda e: (
                e.detail.get("program") == "curl"
                and e.verb in ("answered", "resolved")
                and ("status" in e.detail or "error" in e.detail)
            ),
        )
        if way
        else None
    )


def answer_early_request(c: Cluster) -> str | None:
    """Determine the result of a request that is sent right after apply returns."""
    event = find_first_result(c)
    if event is None:
        return None
    error = str(event.detail.get("error", ""))
    return "refused" if "(7)" in error else "name" if "(6)" in error else ELSE


def explain_early_request(c: Cluster) -> str:
    """Report curl's result and when it happened."""
    event = find_first_result(c)
    assert event is not None
    seconds = traces.get_seconds_between(c, list_steps(c)[0], event.id)
    when = f"{1000 * seconds:.0f} ms" if seconds < 1 else f"{seconds:.1f} s"
    message = event.detail.get("error") or f"status {event.detail.get('status')}"
    first = f"{when} after your Deployment was stored, the client got: {message}."
    if answer_early_request(c) == "refused":
        return f"{first} The Service had a name and a ClusterIP, but no ready endpoints yet."
    if answer_early_request(c) == "name":
        return f"{first} No Service with this name had been created."
    return f"{first} By then, the Service had an endpoint."


def find_early_request_cause(c: Cluster) -> tuple[int, ...]:
    """Find the event that decided what happened to the packet."""
    event = find_first_result(c)
    return (event.cause,) if event is not None and event.cause else ()


def find_slowest_step(c: Cluster) -> tuple[float, int]:
    """Return the longest delay between two steps, and the number of the later step."""
    way = list_steps(c)
    gaps = [traces.get_seconds_between(c, one, other) for one, other in pairwise(way)]
    return max(gaps), gaps.index(max(gaps)) + 2


def answer_slowest_step(c: Cluster) -> str | None:
    """Determine which step took the most time."""
    if len(list_steps(c)) < 14:
        return None
    return "image" if find_slowest_step(c)[1] == 7 and find_slowest_step_cause(c) else ELSE


def explain_slowest_step(c: Cluster) -> str:
    """Report the total time and the slowest step."""
    way = list_steps(c)
    gap, step = find_slowest_step(c)
    whole = traces.get_seconds_between(c, way[0], way[-1])
    if answer_slowest_step(c) == ELSE:
        return (
            f"Of the {whole:.2f} s in total, {gap:.2f} s were spent waiting for this step: "
            f"{STEPS[step - 1]}."
        )
    decided = traces.get_seconds_between(c, way[0], way[4])
    return (
        f"Of the {whole:.2f} s in total, {gap:.2f} s were spent pulling the image. All of the "
        f"decisions about the pod took {1000 * decided:.0f} ms."
    )


def find_slowest_step_cause(c: Cluster) -> tuple[int, ...]:
    """Find the call that pulled the image."""
    way = list_steps(c)
    chain = traces.list_ancestors(c, way[6]) if len(way) > 6 else []
    return tuple(n for n in chain if c.trace[n - 1].verb == "pull_image")[:1]


def get_component_type(name: str) -> str:
    """Return a component's type if it is one of `COMPONENTS`, and otherwise an empty string."""
    head = name.partition("/")[0]
    return head if head in COMPONENTS else ""


def list_direct_messages(c: Cluster) -> list[Event]:
    """List direct messages between component types since the apply. DNS queries do not count."""
    way = list_steps(c)
    return [
        event
        for event in traces.iter_events_after(c, way[0])
        if get_component_type(event.actor)
        and get_component_type(event.target)
        and get_component_type(event.actor) != get_component_type(event.target)
    ]


def answer_direct_messages(c: Cluster) -> str | None:
    """Determine how many messages the components sent to each other."""
    if len(list_steps(c)) < 14:
        return None
    return ELSE if list_direct_messages(c) else "none"


def find_kubelet_watch_event(c: Cluster) -> tuple[int, ...]:
    """Find the watch event through which the kubelet learned about the pod."""
    return tuple(list_steps(c)[4:5])


def explain_direct_messages(c: Cluster) -> str:
    """Compare the number of direct messages with the number of API requests."""
    way = list_steps(c)
    asked = [
        event
        for event in traces.iter_events_after(c, way[0])
        if event.id <= way[-1] and event.verb == "request" and get_component_type(event.actor)
    ]
    return (
        f"They sent {len(list_direct_messages(c))} messages to each other and {len(asked)} "
        "requests to the "
        "API server. Each component wrote its results there and watched the objects that "
        "concern it."
    )


def answer_large_cluster(c: Cluster) -> str | None:
    """Determine how the time on many nodes compares with the time on three."""
    way = list_steps(c)
    if len(way) < 14 or len(c.moment().list("Node")) < MANY_NODES:
        return None
    return (
        "same"
        if 0.67
        < traces.get_seconds_between(c, way[0], way[-1])
        / _measure_on_three_nodes(_serialize_app(c))
        < 1.5
        else ELSE
    )


def _serialize_app(c: Cluster) -> str:
    """Serialize the learner's Deployment and Service web, without their status or ClusterIP."""
    results = []
    for kind in ("Deployment", "Service"):
        obj = worlds.find_object(c, kind, APP[0]["metadata"]["name"])
        spec = {
            key: value
            for key, value in obj["spec"].items()
            if key not in ("clusterIP", "clusterIPs")
        }
        results.append(
            {
                **{key: obj[key] for key in ("apiVersion", "kind")},
                "spec": spec,
                "metadata": {"name": obj["metadata"]["name"]},
            }
        )
    return json.dumps(results)


@cache
def _measure_on_three_nodes(app: str) -> float:
    """Measure the seconds to the first response for the same app on three nodes."""
    small = build_cluster(0)
    small.apply(json.loads(app))
    first_answer(small)
    way = list_steps(small)
    return traces.get_seconds_between(small, way[0], way[-1])


def explain_large_cluster(c: Cluster) -> str:
    """Report both times and how many nodes the scheduler evaluated."""
    way = list_steps(c)
    looked = c.trace[way[3] - 1].detail.get("looked")
    return (
        f"It took {traces.get_seconds_between(c, way[0], way[-1]):.2f} s on "
        f"{len(c.moment().list('Node'))} nodes and "
        f"{_measure_on_three_nodes(_serialize_app(c)):.2f} s on three. The "
        f"scheduler evaluated {looked} nodes. The other kubelets never heard about the pod, "
        "because each watches only its own pods."
    )


def find_scheduling_step(c: Cluster) -> tuple[int, ...]:
    """Find the scheduling decision, which is the only step that involves many nodes."""
    return tuple(list_steps(c)[3:4])


def stage_large_cluster(seed: int) -> Cluster:
    """Run the same scenario on many nodes."""
    return stage(seed, MANY_NODES)


def answer_no_scheduler(c: Cluster) -> str | None:
    """Determine how far web has come, if it was applied while the scheduler was stopped."""
    stopped, steps = traces.find_fault(c, "halt", "scheduler"), list_steps(c)
    if not steps or not traces.find_fault(c, "begin", "scheduler") < stopped < steps[0]:
        return None
    if traces.get_seconds_between(c, steps[0], len(c.trace)) < 1:
        return None
    nodes = [pod["spec"].get("nodeName") for pod in c.moment().list("Pod", "default", "app=web")]
    return "deployment" if len(steps) == 1 else "unbound" if nodes and not any(nodes) else ELSE


def explain_no_scheduler(c: Cluster) -> str:
    count = len(list_steps(c))
    return f"The path ends at step {count} of {len(STEPS)}: {STEPS[count - 1].rstrip('.')}."


def stage_no_scheduler(seed: int) -> Cluster:
    c = build_cluster(seed)
    c.faults.stop("scheduler")
    c.apply(APP)
    c.run(30)
    return c


def stage_early_request(seed: int) -> Cluster:
    """Request web immediately after applying it."""
    c = build_cluster(seed)
    c.apply(APP)
    c.curl("default/client", "http://web/")
    return c
