"""The scheduler's parsed representation of a pod.

A `PodInfo` is immutable: updating a pod or assigning it to a node creates a new one. It stores
integers, parsed selectors and tuples, which keeps the plugins short and fast. `obj` is the pod at
the time of parsing, so its spec is current but its status may be stale.

Upstream: the scheduler framework's PodInfo.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from kubelab.api.helpers.nodeaffinity import (
    PREFERRED,
    REQUIRED,
    NodeTerm,
    parse_node_term,
    parse_node_terms,
)
from kubelab.api.helpers.podresources import get_pod_requests, to_node_units
from kubelab.api.helpers.tolerations import Toleration, parse_tolerations
from kubelab.api.objects import EMPTY, Obj, controller_of, get, uid_of
from kubelab.control_plane.scheduler.framework.resources import (
    DEFAULTS,
    Resources,
    get_scoring_defaults,
    resources_from_milli,
)
from kubelab.control_plane.scheduler.framework.selectors import (
    AffinityTerm,
    Selector,
    parse_affinity_terms,
    parse_label_selector,
    parse_weighted_terms,
)
from kubelab.sim.host.cache import clear_if_full, create_memo

# A host IP, protocol and port.
HostPort = tuple[str, str, int]


class SpreadConstraint(NamedTuple):
    """A parsed topology spread constraint."""

    max_skew: int
    topology_key: str
    hard: bool
    selector: Selector
    min_domains: int
    honor_affinity: bool
    honor_taints: bool


class PodInfo(NamedTuple):
    """The scheduling-related fields of a pod."""

    key: str
    namespace: str
    name: str
    uid: str
    obj: Obj
    labels: Obj
    priority: int
    node: str
    terminating: bool
    scheduler_name: str
    gates: tuple[str, ...]
    requests: Resources
    # The CPU and memory that the pod adds to its node's total, with the scoring defaults applied.
    nonzero_cpu: int
    nonzero_memory: int
    # The container requests used to score the incoming pod, with the defaults applied.
    scored: Resources
    ports: tuple[HostPort, ...]
    tolerations: tuple[Toleration, ...]
    node_selector: tuple[tuple[str, str], ...]
    node_terms: tuple[NodeTerm, ...] | None
    preferred_nodes: tuple[tuple[int, NodeTerm], ...]
    affinity: tuple[AffinityTerm, ...]
    anti_affinity: tuple[AffinityTerm, ...]
    preferred_affinity: tuple[AffinityTerm, ...]
    preferred_anti_affinity: tuple[AffinityTerm, ...]
    constraints: tuple[SpreadConstraint, ...]
    images: tuple[str, ...]
    # The number of containers, including init containers.
    containers: int
    # The volumes that can restrict placement: claims and disks.
    volumes: tuple[Obj, ...]

    def with_node(self, node: str) -> PodInfo:
        """Return a copy of the pod that is assigned to a node."""
        return PodInfo._make((*self[:NODE], node, *self[NODE + 1 :]))

    @property
    def has_affinity(self) -> bool:
        """Whether the pod has any pod affinity or anti-affinity terms."""
        return bool(
            self.affinity
            or self.anti_affinity
            or self.preferred_affinity
            or self.preferred_anti_affinity
        )


NODE = PodInfo._fields.index("node")

# The most recently parsed pod and its inputs, by controller UID or else by namespace. This cache
# depends only on the pods, so it is not part of any simulation's state.
_SIBLINGS: dict[str, tuple[tuple[Any, ...], PodInfo]] = create_memo()
DISKS = ("gcePersistentDisk", "awsElasticBlockStore", "iscsi", "rbd")
# The volume types that can restrict which nodes a pod runs on.
PLACEMENT_VOLUME_TYPES = frozenset((*DISKS, "persistentVolumeClaim", "ephemeral"))
# The spec and container fields that affect scheduling and are shared by sibling pods.
SCHEDULING_FIELDS = (
    "affinity",
    "tolerations",
    "nodeSelector",
    "topologySpreadConstraints",
    "priority",
    "schedulerName",
    "schedulingGates",
    "overhead",
    "resources",
)
CONTAINER_SCHEDULING_FIELDS = ("name", "image", "resources", "ports", "restartPolicy")


def parse_pod(pod: Obj) -> PodInfo:
    """Parse a pod, reusing the result for a sibling from the same template if possible."""
    spec, meta, owner = pod["spec"], pod["metadata"], controller_of(pod)
    namespace, name = meta.get("namespace", "default"), meta["name"]
    cache_key, inputs = owner["uid"] if owner else namespace, _parse_inputs(pod)
    before, sibling = _SIBLINGS.get(cache_key, (None, None))
    if sibling is None or before != inputs:
        clear_if_full(_SIBLINGS)
        sibling = _parse_uncached(pod)
        _SIBLINGS[cache_key] = (inputs, sibling)
        return sibling
    key = f"{namespace}/{name}"
    # Only the first nine fields, except labels and priority, and the last field differ per pod.
    return PodInfo._make(
        (
            key,
            namespace,
            name,
            meta.get("uid") or key,
            pod,
            sibling.labels,
            sibling.priority,
            spec.get("nodeName") or "",
            bool(meta.get("deletionTimestamp")),
            *sibling[9:-1],
            _get_placement_volumes(spec),
        )
    )


def _parse_inputs(pod: Obj) -> tuple[Any, ...]:
    """Return all the inputs of a PodInfo other than the pod's name, node and volumes."""
    spec, status = pod["spec"], pod.get("status") or EMPTY
    inputs = [pod["metadata"].get("namespace"), pod["metadata"].get("labels")]
    inputs += map(spec.get, SCHEDULING_FIELDS)
    for field in ("containers", "initContainers"):
        for item in spec.get(field) or ():
            inputs += map(item.get, CONTAINER_SCHEDULING_FIELDS)
    # During a resize, the allocated resources of the pod and its containers also count.
    if spec.get("resources"):
        inputs.append(status.get("allocatedResources"))
    for field in ("containerStatuses", "initContainerStatuses"):
        for row in status.get(field) or ():
            inputs += [row.get("name"), row.get("resources"), row.get("allocatedResources")]
    inputs += [row for row in status.get("conditions") or () if row["type"] == "PodResizePending"]
    inputs += [row for row in spec.get("volumes") or () if "image" in row]
    return tuple(inputs)


def _parse_uncached(pod: Obj) -> PodInfo:
    spec, meta = pod["spec"], pod["metadata"]
    namespace, name = meta.get("namespace", "default"), meta["name"]
    requests = get_pod_requests(pod)
    defaults = get_scoring_defaults(pod, requests)
    counted = to_node_units(get_pod_requests(pod, defaults=defaults) if defaults else requests)
    node_affinity = get(spec, "affinity", "nodeAffinity", default=EMPTY)
    pod_affinity = get(spec, "affinity", "podAffinity", default=EMPTY)
    anti_affinity = get(spec, "affinity", "podAntiAffinity", default=EMPTY)
    labels = meta.get("labels") or EMPTY
    return PodInfo(
        key=f"{namespace}/{name}",
        namespace=namespace,
        name=name,
        uid=uid_of(pod) or f"{namespace}/{name}",
        obj=pod,
        labels=labels,
        priority=spec.get("priority") or 0,
        node=spec.get("nodeName") or "",
        terminating=bool(meta.get("deletionTimestamp")),
        scheduler_name=spec.get("schedulerName") or "default-scheduler",
        gates=tuple(gate["name"] for gate in spec.get("schedulingGates") or ()),
        requests=resources_from_milli(requests),
        nonzero_cpu=counted.get("cpu", 0),
        nonzero_memory=counted.get("memory", 0),
        scored=resources_from_milli(get_pod_requests(pod, defaults=DEFAULTS, pod_level=False)),
        ports=tuple(_get_host_ports(spec)),
        tolerations=parse_tolerations(spec.get("tolerations")),
        node_selector=tuple((spec.get("nodeSelector") or {}).items()),
        node_terms=parse_node_terms(node_affinity.get(REQUIRED)),
        preferred_nodes=tuple(
            (item["weight"], parse_node_term(item.get("preference") or {}))
            for item in node_affinity.get(PREFERRED) or ()
        ),
        affinity=parse_affinity_terms(pod_affinity.get(REQUIRED), namespace, labels),
        anti_affinity=parse_affinity_terms(anti_affinity.get(REQUIRED), namespace, labels),
        preferred_affinity=parse_weighted_terms(pod_affinity.get(PREFERRED), namespace, labels),
        preferred_anti_affinity=parse_weighted_terms(
            anti_affinity.get(PREFERRED), namespace, labels
        ),
        constraints=tuple(
            parse_spread_constraint(item, labels)
            for item in spec.get("topologySpreadConstraints") or ()
        ),
        images=tuple(_get_image_names(spec)),
        containers=len(spec.get("containers") or ()) + len(spec.get("initContainers") or ()),
        volumes=_get_placement_volumes(spec),
    )


def parse_spread_constraint(item: Mapping[str, Any], labels: Mapping[str, str]) -> SpreadConstraint:
    """Parse a constraint, narrowing its selector by the pod's values for `matchLabelKeys`."""
    selector = parse_label_selector(item.get("labelSelector"))
    own = {key: labels[key] for key in item.get("matchLabelKeys") or () if key in labels}
    if own and selector is not None:
        selector += parse_label_selector({"matchLabels": own}) or ()
    return SpreadConstraint(
        item["maxSkew"],
        item["topologyKey"],
        item.get("whenUnsatisfiable", "DoNotSchedule") == "DoNotSchedule",
        selector,
        item.get("minDomains") or 1,
        item.get("nodeAffinityPolicy") != "Ignore",
        item.get("nodeTaintsPolicy") == "Honor",
    )


def _get_host_ports(spec: Mapping[str, Any]) -> list[HostPort]:
    """Return the host ports that a pod's containers and sidecars request."""
    ports = []
    sidecars = [c for c in spec.get("initContainers") or () if c.get("restartPolicy") == "Always"]
    for container in [*(spec.get("containers") or ()), *sidecars]:
        for port in container.get("ports") or ():
            if port.get("hostPort"):
                address = port.get("hostIP") or "0.0.0.0"
                ports.append((address, port.get("protocol") or "TCP", port["hostPort"]))
    return ports


def _get_placement_volumes(spec: Mapping[str, Any]) -> tuple[Obj, ...]:
    """Return the volumes that are claims or disks with restricted sharing."""
    volumes = spec.get("volumes") or ()
    return tuple([volume for volume in volumes if not PLACEMENT_VOLUME_TYPES.isdisjoint(volume)])


def _get_image_names(spec: Mapping[str, Any]) -> list[str]:
    """Return the tagged names of a pod's container images, followed by its image volumes."""
    containers = [*(spec.get("initContainers") or ()), *(spec.get("containers") or ())]
    names = [container.get("image") or "" for container in containers]
    sources = [volume.get("image") for volume in spec.get("volumes") or ()]
    names += [source.get("reference") or "" for source in sources if source]
    return [normalize_image_name(name) for name in names]


def normalize_image_name(image: str) -> str:
    """Append `:latest` to an image name without a tag. A colon before the last slash is a port."""
    return image if image.rfind(":") > image.rfind("/") else f"{image}:latest"
