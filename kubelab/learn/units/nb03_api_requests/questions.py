"""Questions for notebook 03: request checks, resource versions and API server replicas."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get
from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.units.nb03_api_requests.exercises import MAPS, PODS
from kubelab.learn.units.setups import build_settled

BOARD = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "board"},
    "data": {"text": "hello"},
}
BROKEN = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": "Not_A_Name"},
    "spec": {"containers": []},
}


def list_status_codes(c: Cluster, method: str, ending: str) -> list[tuple[int, int]]:
    """Return (event, status code) for each user request with this method and path suffix."""
    return [
        (event.id, event.detail["code"])
        for event in traces.iter_events_after(c, 0)
        if event.target == "you"
        and event.verb == "response"
        and event.detail.get("method") == method
        and str(event.detail.get("path", "")).endswith(ending)
    ]


def get_editor_codes(c: Cluster) -> list[int]:
    """Return the status codes of the last successful PUT that had a successor, and of that
    successor.
    """
    status_codes = [code for _, code in list_status_codes(c, "PUT", "/configmaps/board")]
    taken = [n for n in range(len(status_codes) - 1) if status_codes[n] == 200]
    return status_codes[taken[-1] :][:2] if taken else status_codes[-2:]


def answer_conflict(c: Cluster) -> str | None:
    """Determine the outcome of two updates that were based on the same read."""
    status_codes = get_editor_codes(c)
    if len(status_codes) < 2:
        return None
    return "first" if status_codes == [200, 409] else ELSE


def explain_conflict(c: Cluster) -> str:
    """Report both responses and the stored text."""
    first, second = get_editor_codes(c)
    text = get(worlds.find_object(c, "ConfigMap", "board"), "data", "text", default="")
    message = f"The responses were {first} and {second}, and the stored text is {text!r}."
    if second == 409:
        return f"{message} The second request had an outdated resourceVersion."
    return f"{message} The second request did not have an outdated resourceVersion."


def find_editors_cause(c: Cluster) -> tuple[int, ...]:
    """Find the first editor's write, which changed the resourceVersion."""
    event = traces.find_request(c, "PUT", "/configmaps/board")
    earlier = [
        e.id
        for e in traces.iter_events_after(c, 0)
        if e.actor == "you"
        and e.verb == "ask"
        and e.detail.get("method") == "PUT"
        and e.id < event
        and str(e.detail.get("path", "")).endswith("/configmaps/board")
    ]
    stored = (
        [
            e.id
            for e in traces.list_etcd_writes(c, earlier[-1], "/registry/configmaps/default/board")
            if e.id < event
        ]
        if earlier
        else []
    )
    return tuple(earlier[-1:] + stored)


def stage_conflict(seed: int) -> Cluster:
    """Send two updates that are based on the same read."""
    c = worlds.build_cluster(1, seed)
    c.apply(BOARD)
    observed = c.get("ConfigMap", "board")
    for text in ("Ada was here", "Bob was here"):
        c.request("PUT", f"{MAPS}/board", {**observed, "data": {"text": text}})
    return c


def find_write_through_first(c: Cluster) -> tuple[int, str]:
    """Return the event and path of the user's last write through apiserver-1 before it stopped."""
    stopped = traces.find_fault(c, "halt", "apiserver-1")

    def holds(e: Any) -> bool:
        wrote = e.verb == "request" and e.detail.get("stores")
        return bool(wrote) and e.actor == "you" and e.target == "apiserver-1" and e.id < stopped

    event = traces.find_last(c, holds) if stopped else 0
    if not event:
        return 0, ""
    detail = c.trace[event - 1].detail
    name, path = detail["stores"].rpartition("/")[2], detail["path"].partition("?")[0]
    return event, path if path.endswith(f"/{name}") else f"{path}/{name}"


def answer_replica_failure(c: Cluster) -> str | None:
    """Determine what is lost when the replica that accepted a write stops."""
    event, path = find_write_through_first(c)
    if not event or not c.world.components["apiserver-1"].stopped:
        return None
    return "nothing" if c.fork().request("GET", path).ok else ELSE


def explain_replica_failure(c: Cluster) -> str:
    """Report which replica serves the object, and its resourceVersion."""
    twin, (_, path) = c.fork(), find_write_through_first(c)
    read = twin.request("GET", path)
    if not read.ok:
        return (
            f"The same GET now fails ({get(read.body, 'message', default=read.status)}). The "
            "object is in etcd, but no API server can read it."
        )
    event = traces.find_first(
        twin,
        len(c.trace),
        lambda e: (
            e.verb == "request"
            and e.actor == "you"
            and e.target != "apiserver-1"
            and not e.detail.get("refused")
        ),
    )
    who = event.target if event else "another replica"
    return (
        f"{who} responds to the same GET with resourceVersion "
        f"{get(read.body, 'metadata', 'resourceVersion')}. All API servers share etcd and "
        "store nothing themselves."
    )


def stage_replica_failure(seed: int) -> Cluster:
    """Write through one of three replicas, and then stop that replica."""
    c = worlds.build_cluster(1, seed, apiservers=3)
    c.apply(BOARD)
    c.faults.stop("apiserver-1")
    c.run(2)
    return c


def find_storage_cause(c: Cluster) -> tuple[int, ...]:
    """Find the etcd write that persisted the object."""
    event, _ = find_write_through_first(c)
    key = str(c.trace[event - 1].detail["stores"]) if event else "-"
    found = [one.id for one in traces.list_etcd_writes(c, event, key)]
    return tuple(found[:1])


def answer_rejection(c: Cluster) -> str | None:
    """Determine which check rejects a request that is both forbidden and invalid."""
    status_codes = [
        code
        for event, code in list_status_codes(c, "POST", "/pods")
        if _is_response_to_jane(c, event)
    ]
    if not status_codes:
        return None
    return "may" if status_codes[-1] == 403 and "cannot create" in find_rejection(c)[1] else ELSE


def find_rejection(c: Cluster) -> tuple[int, str]:
    """Return the event and the message of the last response to jane."""
    status_codes = [
        event
        for event, _ in list_status_codes(c, "POST", "/pods")
        if _is_response_to_jane(c, event)
    ]
    return status_codes[-1], str(c.trace[status_codes[-1] - 1].detail.get("message", ""))


def find_rejection_cause(c: Cluster) -> tuple[int, ...]:
    """Find the API server's decision on the request."""
    return traces.find_nearest(c, find_rejection(c)[0], "request")


def _is_response_to_jane(c: Cluster, response: int) -> bool:
    for number in traces.list_ancestors(c, response):
        event = c.trace[number - 1]
        if event.verb == "request" and event.actor == "you":
            return str(event.detail.get("user")) == "jane"
    return False


def explain_rejection(c: Cluster) -> str:
    """Quote the API server's response."""
    event, said = find_rejection(c)
    words = f" ({said.removesuffix('.')})" if said else ""
    code = c.trace[event - 1].detail["code"]
    return (
        f"The response is {code}{words}. A request goes through authentication, "
        "authorization, admission and validation, in that order, before etcd stores the "
        "object."
    )


def stage_rejection(seed: int) -> Cluster:
    """Send an invalid pod as a user who has no permissions."""
    c = worlds.build_cluster(1, seed)
    c.request("POST", PODS, BROKEN, {"Impersonate-User": "jane"})
    return c


def find_created_response(c: Cluster) -> int:
    """Return the ID of the last 201 response for a Deployment, or 0."""

    def holds(e: Any) -> bool:
        detail = e.detail
        matches = e.target == "you" and e.verb == "response" and detail.get("code") == 201
        return matches and "/deployments" in str(detail.get("path", ""))

    return traces.find_last(c, holds)


def find_deployment_pods(c: Cluster) -> tuple[int, list[int]]:
    """Return the request that created the Deployment, and the events that created its pods."""
    event_id = find_created_response(c)
    asked = traces.find_nearest(c, event_id, "ask")[0]
    return asked, [event for event, _ in traces.list_resulting_pods(c, asked)]


def answer_creation(c: Cluster) -> str | None:
    """Determine how many pods a Deployment has when the API server confirms its creation."""
    event_id = find_created_response(c)
    if not event_id:
        return None
    return ELSE if any(event < event_id for event in find_deployment_pods(c)[1]) else "none"


def explain_creation(c: Cluster) -> str:
    """Compare the time of the response with the time when the pods were created."""
    told, made = find_created_response(c), find_deployment_pods(c)[1]
    if not made:
        return "The response is 201, and no pod has been created so far."
    last = traces.get_seconds_between(c, told, made[-1]) * 1000
    which = "the only pod" if len(made) == 1 else f"the last of {len(made)} pods"
    return (
        f"No pod existed when the response arrived. A controller created {which} {last:.0f} "
        "ms later, and starting a pod takes even longer."
    )


def find_creation_cause(c: Cluster) -> tuple[int, ...]:
    """Find the etcd write that the response confirms."""
    return traces.find_nearest(c, find_created_response(c), "txn")


def stage_creation(seed: int) -> Cluster:
    """Create a Deployment."""
    return build_settled(worlds.build_deployment("web", 3), seed, nodes=2)
