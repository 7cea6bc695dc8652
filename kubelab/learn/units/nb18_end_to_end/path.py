"""The fourteen steps from apply to the first response in notebook 18, located in a trace."""

from __future__ import annotations

from collections.abc import Callable
from itertools import pairwise

from kubelab.api.objects import get
from kubelab.cluster import Cluster
from kubelab.learn import checks, traces, worlds
from kubelab.learn.rendering import Note, Renderable, format_html_table, format_table
from kubelab.sim.kernel import Event
from kubelab.sim.rng import Rng

APP = "web"
LETTERS = "abcdefghijklmn"
# The number of a pod's steps that come before the client's request.
STEPS_BEFORE_REQUEST = 9
STEPS = (
    "the API server admits your Deployment, and etcd stores it",
    "a controller creates a ReplicaSet from the template",
    "another controller finds too few pods and creates one",
    "the scheduler compares the nodes and assigns the pod to one",
    "a kubelet sees that the pod is assigned to its node",
    "the runtime creates the pod's sandbox, which has an IP address",
    "the image is available, and a container is created from it",
    "the container's process starts",
    "the kubelet reports that the pod is Ready",
    "a controller adds the pod's IP address to the Service's endpoints",
    "kube-proxy on the client's node writes a rule for the pod's IP address",
    "CoreDNS sends the Service's ClusterIP to the client",
    "a rule on the client's node replaces the ClusterIP with the pod's IP address",
    "the pod responds to the client's request",
)


def list_steps(c: Cluster) -> list[int]:
    """Return the events of the steps that were reached, in order.

    The steps belong to the latest Deployment `web` and to the pod that got furthest.
    """
    result = list_steps_by_pod(c)
    return max(result, key=lambda way: (len(way), -way[-1]), default=[])


def list_steps_by_pod(c: Cluster) -> list[list[int]]:
    """Return the steps for each pod of the latest Deployment `web`, or the steps before any pod."""
    stored = traces.list_etcd_writes(c, 0, f"/registry/deployments/default/{APP}", "create")
    if not stored:
        return []
    begin = stored[-1].id
    sets = traces.list_etcd_writes(c, begin, f"/registry/replicasets/default/{APP}-", "create")
    if not sets:
        return [[begin]]
    write_events = traces.list_etcd_writes(c, begin, f"/registry/pods/default/{APP}-", "create")
    pods = [str(event.detail["key"]).rpartition("/")[2] for event in write_events]
    head = [begin, sets[0].id]
    return [[*head, *_list_pod_steps(c, sets[0].id, pod)] for pod in pods] or [head]


def _list_pod_steps(c: Cluster, since: int, pod: str) -> list[int]:
    """Return the steps of one pod, stopping at the first that was not reached."""
    name = f"default/{pod}"
    address = get(worlds.find_object(c, "Pod", pod) or {}, "status", "podIP", default="-")
    results: list[int] = []
    for holds in (
        lambda e: e.verb == "txn" and e.detail.get("key") == f"/registry/pods/{name}",
        lambda e: e.verb == "schedule_one" and e.detail.get("pod") == name and e.detail.get("node"),
        lambda e: (
            e.verb == "watched" and e.target.startswith("kubelet/") and e.detail.get("name") == pod
        ),
        lambda e: e.verb == "run_pod_sandbox" and e.detail.get("pod") == name,
        lambda e: e.verb == "create_container" and e.detail.get("pod") == name,
        lambda e: e.verb == "start_container" and e.detail.get("pod") == name,
        _match_ready(c, pod),
        _match_endpoint(c, pod),
        _match_rule(c, address),
        lambda e: (
            e.verb == "answered"
            and e.target.startswith("resolver/")
            and bool(e.detail["answers"])
            and str(e.detail.get("name")).startswith(f"{APP}.")
        ),
        lambda e: e.verb == "transmit" and f"> {address}:" in str(e.detail.get("packet")),
        lambda e: e.verb == "answered" and e.detail.get("answered_by") == name,
    ):
        begin = results[-1] if results else since
        if len(results) == STEPS_BEFORE_REQUEST:
            begin = _find_request_start(c, name, begin)
        event = traces.find_first(c, begin, holds)
        if event is None:
            break
        results.append(event.id)
    return results


def _find_request_start(c: Cluster, name: str, since: int) -> int:
    """Return the event after which to search for the network steps.

    That is `since` if the pod has responded, and otherwise the client's last request.
    """
    if traces.find_first(c, since, lambda e: e.detail.get("answered_by") == name):
        return since
    last = traces.find_last(
        c, lambda e: e.verb == "curl" and e.detail.get("pod") == "default/client"
    )
    return max(since, last)


def _match_ready(c: Cluster, pod: str) -> Callable[[Event], bool]:
    """Return a predicate for the write that made a pod Ready."""

    def holds(event: Event) -> bool:
        if event.verb != "txn" or event.detail.get("key") != f"/registry/pods/default/{pod}":
            return False
        result = c.at(event=event.id).find(worlds.resolve_kind("Pod"), pod, "default")
        return result is not None and checks.is_ready_and_active(result)

    return holds


def _match_endpoint(c: Cluster, pod: str) -> Callable[[Event], bool]:
    """Return a predicate for the write that made a pod a ready endpoint of the Service."""

    def holds(event: Event) -> bool:
        key = str(event.detail.get("key", ""))
        if event.verb != "txn" or not key.startswith(f"/registry/endpointslices/default/{APP}-"):
            return False
        piece = c.at(event=event.id).find(
            worlds.resolve_kind("EndpointSlice"), key.rpartition("/")[2], "default"
        )
        rows = get(piece or {}, "endpoints", default=()) or ()
        ready = [row for row in rows if get(row, "conditions", "ready", default=True)]
        return pod in [get(row, "targetRef", "name", default="") for row in ready]

    return holds


def _match_rule(c: Cluster, address: str) -> Callable[[Event], bool]:
    """Return a predicate for the sync that wrote a rule for an address on the client's node."""
    client = worlds.find_object(c, "Pod", "client")
    node = get(client or {}, "spec", "nodeName", default="")

    def holds(event: Event) -> bool:
        if event.actor != f"kube-proxy/{node}" or event.verb != "sync":
            return False
        change = event.detail.get("changed", {}).get(f"default/{APP}", {})
        return any(str(end).startswith(f"{address}:") for end in change.get("after", ()))

    return holds


# The card-sorting activity.


class StepCards(Renderable):
    """The steps as cards, either shuffled or in the order in which they happened."""

    def __init__(self, rows: list[list[str]], said: str) -> None:
        self.rows, self.said = rows, said

    def plain(self) -> str:
        """Return the table and its caption as text."""
        return f"{format_table(self.rows)}\n{self.said}"

    def html(self) -> str:
        """Return the table and its caption as HTML."""
        return format_html_table(self.rows, self.said)


def shuffle_cards() -> list[int]:
    """Return the step numbers in the order of their card letters."""
    return list(Rng(18, "cards").shuffled(list(range(len(STEPS)))))


def sort_cards(order: str = "", cluster: Cluster | None = None) -> Renderable:
    """Show the cards, or compare an order such as `"kab…"` with what happened in a cluster."""
    deal = shuffle_cards()
    mine = [letter for letter in str(order).lower() if letter in LETTERS]
    if cluster is None:
        rows = [["card", "what happens"]]
        rows += [[letter, STEPS[card]] for letter, card in zip(LETTERS, deal, strict=True)]
        message = f"Your order so far: {' '.join(mine) or 'none'}."
        return StepCards(
            rows,
            message
            if mine
            else 'Put the cards in order by setting order = "…" to their 14 letters.',
        )
    reached = list_steps(checks.require_cluster(cluster))
    if not reached:
        return Note("there is no Deployment web in this cluster", "apply web.yaml first")
    right = [LETTERS[deal.index(number)] for number in range(len(STEPS))]
    rows = [["card", "yours", "seconds", "what happens"]]
    for number, event in enumerate(reached):
        seconds = f"{traces.get_seconds_between(cluster, reached[0], event):.3f}"
        actual = mine[number] if number < len(mine) else "–"
        rows.append([right[number], actual, seconds, STEPS[number]])
    pairs = list(pairwise(mine))
    good = sum(right.index(one) < right.index(other) for one, other in pairs)
    message = (
        f"{good} of your {len(pairs)} adjacent pairs are in the right order."
        if pairs
        else "You did not enter an order."
    )
    return StepCards(rows, message)
