"""networkx graphs of a cluster: causes, ownership and messages.

Nodes and edges carry only plain data, so a graph can be stored and compared.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any

from kubelab.api import references
from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import Obj, get, name_of, namespace_of, uid_of
from kubelab.sim.host import optional
from kubelab.sim.interface import arguments
from kubelab.sim.kernel import SECOND
from kubelab.views.core.arguments import Misuse

if TYPE_CHECKING:
    from networkx import DiGraph

# The graph of owners has every object of these kinds, even if it has no owner or dependent.
MAIN_KINDS = (
    "Deployment",
    "StatefulSet",
    "DaemonSet",
    "CronJob",
    "Job",
    "ReplicaSet",
    "ReplicationController",
    "Service",
    "EndpointSlice",
    "Pod",
)


def build_graph(
    cluster: ClusterLike,
    what: str = "owners",
    about: str | int | None = None,
    namespace: str | None = None,
) -> Any:
    """Build a graph. See `Cluster.build_graph`."""
    if what not in GRAPHS:
        raise Misuse(f"graph {what!r}: there are {', '.join(GRAPHS)}")
    if isinstance(about, str) and what != "messages":
        kind, namespace, name = references.parse(cluster.moment(), about, namespace)
        about = "/".join(filter(None, (kind.resource, namespace, name)))
    graph = GRAPHS[what](cluster, about)
    if what == "owners" and about is None and namespace:
        graph = _select_namespace(graph, arguments.validate_text(namespace, "namespace", "shop"))
    # networkx displays only a memory address.
    graph._repr_mimebundle_ = partial(_describe_graph, graph)
    return graph


def _describe_graph(graph: object, **options: object) -> dict[str, str]:
    return {"text/plain": f"<{graph}; views.draw_graph draws it>"}


def _new_graph() -> Any:
    optional.require("networkx", "a graph")
    import networkx

    return networkx.DiGraph()


def graph_causes(cluster: ClusterLike, about: str | int | None) -> Any:
    """Graph the events that led to an event or to an object's changes, from cause to effect."""
    if about is None:
        raise Misuse(
            'the graph of causes needs an object or event, as in c.graph("causes", "pod/web")'
        )
    last = cluster.why(about)[-1]
    key = last.detail.get("key") if isinstance(about, str) else None
    ends = [last.id]
    if key:
        ends = [
            item.id
            for item in cluster.trace
            if item.detail.get("key") == key and item.detail.get("change")
        ]
    result, trace = _new_graph(), cluster.trace
    start = trace[0].ns
    for end in ends:
        number = end
        while number and number not in result:
            event = trace[number - 1]
            result.add_node(
                number,
                seconds=(event.ns - start) / SECOND,
                actor=str(event.actor),
                target=event.target,
                verb=event.verb,
                text=cluster.tell(event),
            )
            number = event.cause or 0
    result.add_edges_from((trace[n - 1].cause, n) for n in list(result) if trace[n - 1].cause)
    return result


def graph_owners(cluster: ClusterLike, about: str | int | None) -> Any:
    """Graph the current objects, from owners to dependents and from Services to their pods."""
    result, moment = _new_graph(), cluster.moment()
    names: dict[str, str] = {}
    rows = [(obj["kind"], obj) for obj in _list_related_objects(moment)]
    for kind, obj in rows:
        node = _name_node(kind, namespace_of(obj), name_of(obj))
        if node in result:
            # A custom kind can have the name of another kind.
            group = obj["apiVersion"].partition("/")[0]
            node = _name_node(f"{kind}.{group}", namespace_of(obj), name_of(obj))
        names[uid_of(obj)] = node
        result.add_node(node, kind=kind, name=name_of(obj), namespace=namespace_of(obj))
    pods = [obj for kind, obj in rows if kind == "Pod"]
    for kind, obj in rows:
        node = names[uid_of(obj)]
        for owner in obj["metadata"].get("ownerReferences") or ():
            if owner.get("uid") in names:
                result.add_edge(names[owner["uid"]], node, how="owns")
        selector: Any = get(obj, "spec", "selector") if kind == "Service" else None
        for pod in pods if isinstance(selector, dict) else ():
            same = pod["metadata"].get("namespace") == obj["metadata"].get("namespace")
            if same and selector.items() <= (pod["metadata"].get("labels") or {}).items():
                result.add_edge(node, names[pod["metadata"]["uid"]], how="selects")
    return result if about is None else _get_connected_subgraph(cluster, result, str(about))


def _list_related_objects(moment: SnapshotLike) -> list[Obj]:
    """Return the objects of the main kinds, and any other that is an owner or has one."""
    main = {uid_of(obj): obj for kind in MAIN_KINDS for obj in moment.list(kind)}
    keys = [record.key.decode(errors="replace") for record in moment.keys()]  # noqa: SIM118
    others = {
        uid_of(obj): obj
        for obj in map(moment.decode_key, keys)
        if obj and "kind" in obj and uid_of(obj) not in main
    }
    objects = main | others
    related = set(main)
    for uid, obj in objects.items():
        for owner in get(obj, "metadata", "ownerReferences", default=()):
            if owner.get("uid") in objects:
                related |= {uid, owner["uid"]}
    return [obj for uid, obj in objects.items() if uid in related]


def _name_node(kind: str, namespace: str, name: str) -> str:
    return "/".join(filter(None, (kind.lower(), namespace, name)))


def _select_namespace(graph: DiGraph, namespace: str) -> DiGraph:
    """Keep the objects of a namespace, and those of their owners that belong to no namespace."""
    import networkx

    kept = {node for node, own in graph.nodes(data="namespace") if own == namespace}
    owners = {owner for node in kept for owner in networkx.ancestors(graph, node)}
    graph.remove_nodes_from([node for node in graph if node not in kept and node not in owners])
    return graph


def _get_connected_subgraph(cluster: ClusterLike, result: Any, about: str) -> Any:
    import networkx

    word, _, rest = about.partition("/")
    kind = cluster.row_of(word)
    namespace, _, name = rest.rpartition("/")
    namespace = (namespace or "default") if kind.namespaced else ""
    node = _name_node(f"{kind.kind}.{kind.group}", namespace, name)
    if node not in result:
        node = _name_node(kind.kind, namespace, name)
    if node not in result:
        raise Misuse(f"{about!r}: there is no such object in the graph of owners")
    return result.subgraph(networkx.node_connected_component(result.to_undirected(), node)).copy()


def graph_messages(cluster: ClusterLike, about: str | int | None) -> Any:
    """Graph the components. Each edge counts the messages sent, in total and by verb."""
    result = _new_graph()
    for event in cluster.trace:
        source, target = str(event.actor), event.target
        if source == target:
            continue
        if not result.has_edge(source, target):
            result.add_edge(source, target, count=0, verbs={})
        edge = result.edges[source, target]
        edge["count"] += 1
        edge["verbs"][event.verb] = edge["verbs"].get(event.verb, 0) + 1
    if about is None:
        return result
    if about not in result:
        raise Misuse(f"{about!r}: no component of that name has sent or received anything")
    near = {about, *result.predecessors(about), *result.successors(about)}
    return result.subgraph([node for node in result if node in near]).copy()


GRAPHS: dict[str, Callable[[Any, Any], Any]] = {
    "causes": graph_causes,
    "owners": graph_owners,
    "messages": graph_messages,
}
