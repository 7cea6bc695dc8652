"""Adds machines, node groups and metrics to a running cluster.

These functions implement the `Cluster` methods of the same names. With a real cluster, you would
use a cloud provider's console and a monitoring system.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any

from kubelab.api import names, quantity
from kubelab.api.objects import Obj, labels_of, name_of, with_, without
from kubelab.api.rest import MERGE_PATCH
from kubelab.cluster import nodes
from kubelab.cluster.nodes import CONTROL_PLANE_ROLE
from kubelab.control_plane.apiserver.admission.plugins import is_forbidden_label
from kubelab.node.kubelet.kubelet import Kubelet
from kubelab.node.runtime import images
from kubelab.node.runtime.custom_images import store
from kubelab.sim.interface import arguments, notices

if TYPE_CHECKING:
    from kubelab.cluster.cluster import Cluster

# The largest cluster that Kubernetes supports.
MAX_NODES = 5000
ZONE = "topology.kubernetes.io/zone"


def _list_worker_nodes(known: Mapping[str, Obj]) -> list[Obj]:
    """Return the nodes that are not part of the control plane."""
    return [node for node in known.values() if CONTROL_PLANE_ROLE not in labels_of(node)]


def add_nodes(
    cluster: Cluster,
    count: int,
    like: str,
    *,
    cpu: str | float | None = None,
    memory: str | int | None = None,
    zone: str = "",
    labels: Mapping[str, str] | None = None,
) -> tuple[str, ...]:
    """Add machines that register themselves as nodes."""
    arguments.check_integer(count, "count", 1, MAX_NODES)
    labels = _build_labels(zone, labels)
    moment = cluster.moment()
    known = {name_of(node): node for node in moment.list("Node")}
    if not known:
        parts = (part for _, part in cluster.world.components.peek_items())
        starting = [part for part in parts if isinstance(part, Kubelet) and not part.stopped]
        known = {name_of(kubelet.manifest): kubelet.manifest for kubelet in starting}
    if not like and not known and cluster.machines:
        raise ValueError(
            "the cluster has no node to copy; call c.settle() to let its nodes register"
        )
    models = [*_list_worker_nodes(known), *known.values(), *nodes.build_node_manifests(1)]
    model = moment.get("Node", like) if like else models[0]
    for resource, amount in (("cpu", cpu), ("memory", memory)):
        if amount is not None:
            model = _resize_node(model, resource, amount)
    if labels and not like:
        model = without(without(model, ("metadata", "labels")), ("spec", "taints"))
    # A machine that was just added has no Node yet.
    taken = {*known, *cluster.machines}
    added = []
    for _ in range(count):
        node = nodes.clone_node(model, taken, "" if taken else name_of(model))
        # With a reserved label, such as a role, the API server would refuse the registration.
        copied = {key: one for key, one in labels_of(node).items() if not is_forbidden_label(key)}
        node = with_(node, ("metadata", "labels"), {**copied, **labels})
        taken.add(name_of(node))
        known[name_of(node)] = node
        added.append(name_of(node))
        cluster.act("you", "join", *nodes.next_machine(cluster.world, node, known.values()))
    return tuple(added)


def _build_labels(zone: str, labels: Mapping[str, str] | None) -> dict[str, str]:
    if not isinstance(labels, (Mapping, type(None))):
        raise arguments.WrongType(
            f"labels must be a dictionary such as {{'disk': 'ssd'}}, got {labels!r}"
        )
    merged = dict(labels or {})
    if zone != "" and merged.setdefault(ZONE, arguments.validate_text(zone, "zone", "a")) != zone:
        raise ValueError(f"zone={zone!r} contradicts the label {ZONE}={merged[ZONE]}")
    for key, value in merged.items():
        if not isinstance(key, str) or not isinstance(value, str):
            raise arguments.WrongType(f"labels must be strings, got {key!r}: {value!r}")
        if problems := names.validate_qualified_name(key) or names.validate_label_value(value):
            raise ValueError(f"label {key}={value}: {problems[0]}")
        if is_forbidden_label(key):
            raise ValueError(
                f"label {key} must be set after the node has joined, because a kubelet may not set "
                f"it; call c.settle() and c.kubectl('label node NAME {key}={value}')"
            )
    return merged


def warn_about_reserved_labels(manifests: list[Obj]) -> None:
    """Tell the user about Node manifests with which a kubelet cannot register."""
    reserved = [key for node in manifests for key in labels_of(node) if is_forbidden_label(key)]
    if reserved:
        notices.Notices().show(
            "labels",
            f"Warning: a kubelet may not set the label {reserved[0]}, so a node that has it cannot "
            "join. Remove it from the manifest, and add it later with kubectl label node.",
        )


def _resize_node(node: Obj, resource: str, amount: str | float) -> Obj:
    try:
        size = str(quantity.canonicalize(str(amount)))
    except ValueError:
        size = "0"
    if quantity.milli_value(size) <= 0:
        raise ValueError(
            f"{resource} must be a positive quantity such as 8 or 16Gi, got {amount!r}"
        )
    for field in ("capacity", "allocatable"):
        node = with_(node, ("status", field, resource), size)
    return node


def join_node(cluster: Cluster, manifest: Mapping[str, Any]) -> None:
    """Add a machine that registers itself as the given Node."""
    (node,) = nodes.build_node_manifests([manifest])
    with cluster.lock:
        if name_of(node) in cluster.machines:
            raise ValueError(f"a machine named {name_of(node)!r} already exists")
        known = cluster.moment().list("Node")
        cluster.act("you", "join", *nodes.next_machine(cluster.world, node, known))


def add_machine(cluster: Cluster, name: str, like: str) -> str:
    """Add a machine that has not joined the cluster."""
    if not any(part.startswith("systemd/") for part in cluster.world.components):
        raise ValueError(
            "add_machine works only with control_plane='kubeadm'; use add_nodes instead"
        )
    moment = cluster.moment()
    known = {name_of(node): node for node in moment.list("Node")}
    plain = nodes.build_node_manifests(1)[0]
    model = moment.get("Node", like) if like else next(iter(_list_worker_nodes(known)), plain)
    taken = dict.fromkeys([*known, *cluster.machines])
    if name and (wrong := names.validate_dns1123_subdomain(name)):
        raise ValueError(f"name={name!r}: {wrong[0]}")
    if name in taken:
        raise ValueError(f"a machine named {name!r} already exists")
    node = nodes.clone_node(model, taken, name)
    machine = nodes.next_machine(cluster.world, node, known.values(), joined=False)
    cluster.act("you", "join", *machine)
    return name_of(node)


def add_node_group(
    cluster: Cluster,
    name: str,
    bounds: tuple[int, int],
    resources: Mapping[str, Any],
    zone: str,
    labels: Mapping[str, str],
    taints: Iterable[str],
) -> None:
    """Add a node group. The first call also starts the cluster autoscaler."""
    # Imported lazily, because most clusters do not need it.
    from kubelab.addons.autoscaler import node_groups
    from kubelab.cluster.cloud_provider import SimulatedCloudAutoscaler

    cluster.refuse_watched()
    for number, argument in zip(bounds, ("min_nodes", "max_nodes"), strict=True):
        arguments.check_integer(number, argument, 0, MAX_NODES)
    labels = {node_groups.ZONE: zone, **labels} if zone else labels
    group = node_groups.make_node_group(
        arguments.validate_text(name, "name"), bounds, resources, labels, taints
    )
    cluster.act("you", "offer", SimulatedCloudAutoscaler, group)


def set_metric(
    cluster: Cluster, what: str, metric: str, value: Any, namespace: str, labels: Mapping[str, str]
) -> None:
    """Set one series of a metric, installing an adapter if the cluster has none."""
    # Imported lazily, because most clusters do not need it.
    from kubelab.addons.metrics import adapter, series

    kind, name, namespace = cluster.moment().resolve_reference(
        arguments.validate_text(what, "what"), None, namespace
    )
    cluster.refuse_watched()
    obj = cluster.get(kind, name, namespace)
    text = series.update_series(obj, arguments.validate_text(metric, "metric"), value, labels)
    if cluster.request("GET", f"/apis/{adapter.CUSTOM}").status == 404:
        cluster.act("you", "serve_metrics", adapter.PrometheusAdapter)
        cluster.apply(adapter.build_api_services())
    patch = {"metadata": {"annotations": {series.PREFIX + metric: text}}}
    place, merge = cluster._get_object_path(kind, name, namespace), {"Content-Type": MERGE_PATCH}
    cluster._call("PATCH", place, patch, merge)


def load_image(cluster: Cluster, name: str) -> int:
    """Copy a built image onto each node with a running runtime, and return how many have none."""
    from kubelab.tools.standins import images as local_images

    names = [node["metadata"]["name"] for node in cluster.moment().list("Node")]
    runtimes = {node: cluster.world.components.get(f"runtime/{node}") for node in names}
    running = [node for node, runtime in runtimes.items() if runtime and not runtime.stopped]
    image = images.fetch_image(name, added=store.added_images(cluster.world))
    local_images.load_image(cluster, running, image)
    return len(names) - len(running)
