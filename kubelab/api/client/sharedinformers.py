"""Informers that the nodes of a large cluster share instead of each running its own.

Each kubelet has three watches and each kube-proxy has four, and across a thousand nodes nearly all
of them receive the same events. In a large cluster, a single component named `kubelets` runs these
watches. It sends each kubelet the events for its node and pods, exactly as the API server would. A
component that starts later, such as a kube-proxy when the first packet needs its rules, seeds its
caches from here and then watches on its own.

Invariant: a kubelet receives the same events at the same time as it would from its own watch. Once
a kubelet has been stopped, or partitioned differently from this component, it switches to its own
watches, because what it receives then depends on its own connection.

Upstream: comparable to a SharedInformerFactory, which is shared only within one process.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import kinds
from kubelab.api.client.client import Client, InFlightRequest
from kubelab.api.client.deferredevents import DeferredEvents
from kubelab.api.client.events import BUFFER_COMPONENT as NAME
from kubelab.api.client.informer import Informer, index_by_node
from kubelab.api.objects import EMPTY, Obj, key_of, name_of
from kubelab.api.rest import Request
from kubelab.sim.kernel import World

# The call IDs of a kubelet's shared watches. Its own calls have positive IDs.
SHARED_WATCH_IDS = {"nodes": -1, "pods": -2}
KINDS = (
    "v1/Node",
    "v1/Pod",
    "v1/Service",
    "discovery.k8s.io/v1/EndpointSlice",
    "v1/ConfigMap",
    "networking.k8s.io/v1/NetworkPolicy",
    "v1/Namespace",
)
# The namespace and field selector for kinds that are only partly watched.
WATCH_SCOPES = {"v1/ConfigMap": ("kube-system", "metadata.name=kube-proxy")}


class SharedInformers(Client):
    """The `kubelets` component, which runs the shared watches."""

    def __init__(self, servers: tuple[str, ...]) -> None:
        super().__init__(NAME, servers=servers, agent="kubelet")
        # The nodes whose kubelets receive their events from this component.
        self.subscribers: dict[str, None] = {}
        self.deferred = DeferredEvents(self)

    def start(self) -> None:
        super().start()
        for kind in KINDS:
            namespace, selector = WATCH_SCOPES.get(kind, ("", ""))
            self.inform(kind, namespace=namespace, selector=selector)
        self.informers["nodes"].add_event_handler("on_node")
        self.informers["pods"].index("node", index_by_node)
        self.informers["pods"].add_event_handler("on_pod")

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Forward a Node event to its kubelet."""
        self._forward_event(name_of(new or old or EMPTY), "nodes", old, new)

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Forward a Pod event to its kubelet, which first sees the pod when it is bound."""
        node = (new or old or EMPTY)["spec"].get("nodeName")
        if node in self.subscribers:
            before = old if old is not None and old["spec"].get("nodeName") else None
            self._forward_event(node, "pods", before, new)

    def _forward_event(self, node: str, informer: str, old: Obj | None, new: Obj | None) -> None:
        if node in self.subscribers:
            type_ = "DELETED" if new is None else "ADDED" if old is None else "MODIFIED"
            self.send(f"kubelet/{node}", "watched", SHARED_WATCH_IDS[informer], type_, new or old)

    def is_frozen(self, pod: Obj) -> bool:
        """Check whether a pod is frozen in a state whose cause is unknown, so kubelets leave it."""
        return False

    def get_cached_object(self, obj: Obj) -> Obj | None:
        """Return an object as a newly started kubelet sees it, or None if it is delivered later."""
        return obj

    def events_wanted(self, client: str, server: str, call_id: int, request: Request) -> None:
        """Write the buffered Events before forwarding a request for them."""
        self.deferred.flush_for_request(client, server, call_id, request)

    def undelivered(self, target: str, verb: str, args: tuple[Any, ...], reason: str) -> None:
        if verb == "watched":
            self.leave(target.partition("/")[2])
        else:
            super().undelivered(target, verb, args, reason)

    def leave(self, node: str) -> None:
        """Stop forwarding events to a kubelet, which switches to its own watches."""
        self.subscribers.pop(node, None)


def get_shared_informers(world: World) -> SharedInformers | None:
    """Return the shared informers of a large cluster, or None for a small one."""
    component = world.components.get(NAME)
    return component if isinstance(component, SharedInformers) else None


def subscribe(client: Client, kind: str, selector: str) -> Informer:
    """Create a kubelet informer that is fed only by the shared watches.

    For a node that joins later, it is seeded from the shared cache.
    """
    kind_info = kinds.get_by_qualified_name(kind)
    informer = Informer(client, kind_info.plural, kind_info, selector=selector)
    shared = get_shared_informers(client.world)
    if shared is not None and shared.informers[kind_info.plural].synced:
        source, value = shared.informers[kind_info.plural], selector.partition("=")[2]
        relevant = (
            [source.get(value)] if kind_info.kind == "Node" else source.get_by_index("node", value)
        )
        visible = [shared.get_cached_object(obj) for obj in relevant if obj is not None]
        informer.store = {key_of(obj): obj for obj in visible if obj is not None}
        informer.revision = source.revision
    client.informers[kind_info.plural] = informer
    informer.synced = True
    client.calls[SHARED_WATCH_IDS[kind_info.plural]] = InFlightRequest(
        Request("GET", ""), "", (), 0, kind_info.plural
    )
    return informer


def unsubscribe(client: Client) -> None:
    """Switch a client to its own watches, resuming where the shared ones left off."""
    for key, number in SHARED_WATCH_IDS.items():
        if client.calls.pop(number, None) is not None:
            client.informers[key].resume()


class OnDemand(Client):
    """A node process that starts when it is first needed.

    It seeds its caches from the shared informers, so it can work immediately even if no API server
    is reachable, and then watches on its own.
    """

    on_demand = False

    def defer_start(self) -> None:
        """Defer startup until the process is first needed."""
        self.stopped, self.starting, self.on_demand = False, True, True

    def ensure_started(self) -> None:
        """Start the process if it was deferred, and finish its initial work before returning."""
        if self.on_demand and self.starting:
            self.starting = False
            self.start()
            self.run_startup_work()

    def run_startup_work(self) -> None:
        """Synchronously do the work that would normally follow startup."""

    def stop(self) -> None:
        self.on_demand = False
        super().stop()

    def inform(
        self, kind: str, *, key: str = "", namespace: str = "", selector: str = ""
    ) -> Informer:
        shared = get_shared_informers(self.world) if self.on_demand else None
        source = shared.informers.get(kinds.get_by_qualified_name(kind).plural) if shared else None
        if source is None or not source.synced:
            return super().inform(kind, key=key, namespace=namespace, selector=selector)
        informer = Informer(self, key or source.key, source.kind, namespace, selector)
        self.informers[informer.key] = informer
        name = selector.removeprefix("metadata.name=")
        informer.seed_cache(
            [obj for obj in source.list(namespace) if name in ("", name_of(obj))], source
        )
        return informer
