"""Walk from a problem to the link that is broken."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from kubelab.api.helpers.links import labels, names, values
from kubelab.api.helpers.links.record import End, Grade, Link, Miss, choose_nearest
from kubelab.api.helpers.links.table import (
    CLAIM,
    CONTAINERS,
    TEMPLATES,
    VOLUME,
    get_pod_path,
    iter_paths,
    list_references,
    read_end,
)
from kubelab.api.helpers.links.values import Port
from kubelab.api.helpers.nodeaffinity import REQUIRED, pod_matches_node
from kubelab.api.helpers.tolerations import (
    HARD_EFFECTS,
    find_untolerated_taint,
    parse_taints,
    parse_tolerations,
)
from kubelab.api.helpers.volumes import NO_PROVISIONER, get_storage_class_name
from kubelab.api.objects import Obj, get, key_of, labels_of, name_of, namespace_of
from kubelab.explain.health.clues import find_container, list_open_ports
from kubelab.explain.health.inference import Stored
from kubelab.explain.health.links import access, policies, services
from kubelab.explain.health.links.intent import weigh_label, weigh_taint
from kubelab.explain.health.links.objects import (
    find_author,
    find_claim_template,
    find_name_miss,
    iter_references,
    list_distinct_pods,
    list_in,
    read_pod_labels,
)
from kubelab.explain.health.problems import IN_PROGRAM, Problem, Problems
from kubelab.explain.past import find_object
from kubelab.explain.records.holds import find_subject
from kubelab.sim.records.reason_names import Reason

SETTINGS = ("ConfigMap", "Secret")
# The kinds whose absence can lead to each reason.
NAMED_KINDS: dict[str, tuple[str, ...]] = {
    **dict.fromkeys((Reason.CANNOT_START, Reason.MOUNT, Reason.NO_SETUP), (*SETTINGS, CLAIM)),
    Reason.PULL_FAILED: ("Secret",),
    Reason.REFUSED: ("ServiceAccount", "PriorityClass", "RuntimeClass"),
    Reason.UNSCHEDULABLE: (CLAIM,),
    Reason.NODE_LOST: ("Node",),
    Reason.NO_METRICS: tuple(TEMPLATES),
}
PROBE_ACTIONS = "httpGet|tcpSocket|grpc"


def find_miss(problems: Problems, problem: Problem | None) -> Miss | None:
    """Return the broken link behind a problem, unless the learner has to find it."""
    if problem is None or not can_tell(problems):
        return None
    # An outage or a changed setting explains the failure, whatever else is wrong.
    if problem.root.is_fault or problem.root.setting:
        return None
    for link in reversed(problem.chain):
        if miss := choose_nearest(_iter_misses(problems, link)):
            return miss
    return None


def can_tell(problems: Problems) -> bool:
    """Check that the cluster is no task's, in which even `diagnose` names no candidate."""
    return problems.has_api and not problems.cluster.history.hides_causes


def _iter_misses(problems: Problems, problem: Problem) -> Iterator[Miss | None]:
    stored, reason = problems.stored, problem.reason
    obj = find_subject(stored.moment, problem.subject)
    if obj is None:
        return
    if reason in NAMED_KINDS:
        yield from _iter_reference_misses(stored, find_author(stored, obj), reason)
    if isinstance(gate := problem.values.get("gate"), Obj):
        yield policies.find_policy_miss(stored, gate)
    elif obj["kind"] == "Service":
        yield services.find_service_miss(problems, obj, problem)
    elif obj["kind"] == CLAIM:
        yield from _iter_claim_misses(stored, obj)
    elif obj["kind"] == "Pod":
        yield from _iter_pod_misses(problems, obj, problem)


def iter_name_misses(stored: Stored, obj: Obj, kinds: Collection[str]) -> Iterator[Miss | None]:
    """Yield the candidates for the missing objects of some kinds that an object requires."""
    for reference in list_references(obj):
        if reference.kind in kinds and not reference.is_optional:
            yield find_name_miss(stored, reference)


def _iter_reference_misses(stored: Stored, obj: Obj, reason: str) -> Iterator[Miss | None]:
    for reference in list_references(obj):
        if reference.kind not in NAMED_KINDS[reason] or reference.is_optional:
            continue
        # The Secret of a registry matters only to a pull, and the others only to a container.
        if ("imagePullSecrets" in reference.end.path) != (reason == Reason.PULL_FAILED):
            continue
        yield find_name_miss(stored, reference)
        if reference.keys and (source := find_object(stored.moment, reference.kind, reference.key)):
            users = (one for one in iter_references(stored, reference.kind))
            uses = [key for one in users if one.key == reference.key for key in one.keys]
            yield from (names.compare_key(key, source, uses) for key in reference.keys)


def _iter_pod_misses(problems: Problems, pod: Obj, problem: Problem) -> Iterator[Miss | None]:
    stored = problems.stored
    author = find_author(stored, pod)
    if problem.reason == Reason.UNSCHEDULABLE:
        yield from _iter_placement_misses(stored, pod, author, problem.plugins)
    elif problem.reason == Reason.CLOSED_PORT:
        yield services.find_listener_miss(stored, problem)
    elif "probe" in problem.values and not problem.values.get("is_early"):
        yield _find_probe_miss(problems, pod, author, problem)
    if problem.reason in (Reason.FORBIDDEN, *IN_PROGRAM):
        yield access.find_pod_miss(problems, pod)


# Scheduling.


def _iter_placement_misses(
    stored: Stored, pod: Obj, author: Obj, plugins: Collection[str]
) -> Iterator[Miss | None]:
    spec, nodes = get(author, *get_pod_path(author, "spec")), stored.list_kind("Node")
    tolerations = parse_tolerations(spec.get("tolerations"))
    taints = {
        name_of(one): find_untolerated_taint(
            tolerations, parse_taints(get(one, "spec", "taints")), HARD_EFFECTS
        )
        for one in nodes
    }
    nodes = sorted(nodes, key=lambda one: taints[name_of(one)] is not None)
    wanted = [one for one in nodes if pod_matches_node(spec, labels_of(one), name_of(one))]
    if not wanted:
        selector = labels.read_set(author, get_pod_path(author, "spec", "nodeSelector"))
        path = get_pod_path(author, "spec", "affinity", "nodeAffinity", REQUIRED)
        yield weigh_label(stored, _compare_nodes(author, path, nodes, selector))
    for node in wanted if "TaintToleration" in plugins else ():
        if taint := taints[name_of(node)]:
            index = parse_taints(node["spec"]["taints"]).index(taint)
            yield weigh_taint(stored, labels.compare_tolerations(author, node, taint, index))
    if "VolumeBinding" in plugins:
        yield from _iter_volume_misses(stored, pod, nodes)
    if "InterPodAffinity" in plugins:
        yield from _iter_affinity_misses(stored, author)
    if "InterPodAffinity" in plugins or "PodTopologySpread" in plugins:
        yield from _iter_topology_misses(author, nodes)


def _compare_nodes(
    obj: Obj, path: tuple[str | int, ...], nodes: list[Obj], more: Collection[labels.Demand] = ()
) -> Miss | None:
    """Compare the nodes with each term of the node selector at a path."""
    terms = [labels.read_selector(obj, one) for one in iter_paths(obj, "nodeSelectorTerms.*", path)]
    rows, candidates = (
        [[*more, *term] for term in terms or [[]]],
        list(map(labels.read_labels, nodes)),
    )
    if any(not labels.list_unmet(row, one.labels) for row in rows for one in candidates):
        return None
    miss = choose_nearest(labels.compare_labels(Link.NODE_LABEL, row, candidates) for row in rows)
    # If no node has the label at all, none of them is nearer than another.
    return miss if miss and miss.found.value is not None else None


def _iter_volume_misses(stored: Stored, pod: Obj, nodes: list[Obj]) -> Iterator[Miss | None]:
    for reference in (one for one in list_references(pod) if one.kind == CLAIM):
        if (claim := find_object(stored.moment, CLAIM, reference.key)) is None:
            continue
        name, own = get(claim, "spec", "volumeName"), get_storage_class_name(claim)
        if not name:
            yield from _iter_claim_misses(stored, claim)
        for volume in stored.list_kind(VOLUME):
            is_free = not (name or get(volume, "spec", "claimRef"))
            if name_of(volume) == name or (is_free and get_storage_class_name(volume) == own):
                miss = _compare_nodes(volume, ("spec", "nodeAffinity", "required"), nodes)
                yield weigh_label(stored, miss)


def _iter_affinity_misses(stored: Stored, author: Obj) -> Iterator[Miss | None]:
    start = get_pod_path(author, "spec", "affinity", "podAffinity", REQUIRED)
    for path in iter_paths(author, "*", start):
        term = get(author, *path)
        if "namespaceSelector" in term:
            continue
        spaces = term.get("namespaces") or [namespace_of(author)]
        pods = (pod for one in spaces for pod in list_in(stored, "Pod", one))
        placed = list_distinct_pods(pod for pod in pods if get(pod, "spec", "nodeName"))
        demands = labels.read_selector(author, (*path, "labelSelector"))
        candidates = [read_pod_labels(stored, pod) for pod in placed]
        miss = labels.compare_labels(Link.POD_LABEL, demands, candidates)
        # Any other app's pods have some value for a label such as `app`.
        yield weigh_label(stored, miss) if miss and miss.grade is Grade.LIKELY else None


def _iter_topology_misses(author: Obj, nodes: list[Obj]) -> Iterator[Miss | None]:
    start = get_pod_path(author, "spec")
    for pattern in (f"affinity.podAffinity.{REQUIRED}", "topologySpreadConstraints"):
        for path in iter_paths(author, f"{pattern}.*.topologyKey", start):
            yield labels.compare_topology_key(read_end(author, path), nodes)


# Claims.


def _iter_claim_misses(stored: Stored, claim: Obj) -> Iterator[Miss | None]:
    if get(claim, "status", "phase") == "Bound":
        return
    if get(claim, "spec", "volumeName"):
        yield from iter_name_misses(stored, claim, [VOLUME])
        return
    holder, path = _locate_claim(stored, claim)
    own = find_object(stored.moment, "StorageClass", get_storage_class_name(claim))
    if own and own.get("provisioner") != NO_PROVISIONER:
        return
    volumes = stored.list_kind(VOLUME)
    miss = values.compare_volumes(claim, holder, path, volumes)
    if miss and "labels" in miss.found.path:
        miss = weigh_label(stored, miss)
    elif miss and miss.noun == "class" and miss.grade is Grade.LIKELY and own:
        # Two classes that both exist are meant to differ.
        other = find_object(stored.moment, "StorageClass", str(miss.found.value or ""))
        miss = miss.as_fact() if other else miss
    yield miss
    # A class that only pairs claims with volumes need not exist as an object.
    if all(get_storage_class_name(one) != get_storage_class_name(claim) for one in volumes):
        for reference in list_references(holder):
            if reference.end.path == (*path, "storageClassName"):
                miss = find_name_miss(stored, reference)
                # A class is there for any claim, so that it is unused says nothing.
                yield miss if miss and miss.grade is Grade.LIKELY else None
                yield _find_only_class(stored, reference.end)


def _find_only_class(stored: Stored, wanted: End) -> Miss | None:
    """Return the cluster's only class, for a claim that comes from a cluster with other classes."""
    classes = stored.list_kind("StorageClass")
    # With a free volume, the user is pairing claims and volumes by hand.
    is_manual = any(not get(one, "spec", "claimRef") for one in stored.list_kind(VOLUME))
    if len(classes) != 1 or is_manual or classes[0].get("provisioner") == NO_PROVISIONER:
        return None
    found = read_end(classes[0], ("metadata", "name"))
    return Miss(Link.NAME, wanted.with_patch_to(found.value), found, Grade.LIKELY, "StorageClass")


def _locate_claim(stored: Stored, claim: Obj) -> tuple[Obj, tuple[str | int, ...]]:
    """Return the StatefulSet and the template that a claim's spec comes from, or the claim."""
    if template := find_claim_template(stored, claim):
        owner, path = template
        own = get(owner, *path, "spec", "storageClassName")
        if own in (None, get(claim, "spec", "storageClassName")):
            return owner, (*path, "spec")
    return claim, ("spec",)


# Probes.


def _find_probe_miss(problems: Problems, pod: Obj, author: Obj, problem: Problem) -> Miss | None:
    name = get(find_container(pod, problem), "name")
    containers = iter_paths(author, f"{CONTAINERS}.*", get_pod_path(author, "spec"))
    start = next((one for one in containers if get(author, *one, "name") == name), None)
    pattern = f"{problem.values['probe']}Probe.{PROBE_ACTIONS}.port"
    path = next(iter_paths(author, pattern, start), None) if start else None
    if start is None or path is None:
        return None
    if isinstance(port := get(author, *path), str):
        if miss := values.compare_port_name(read_end(author, path), author, "ports.*", start):
            return _keep_shared_name(problems.stored, pod, miss)
        declared = iter_paths(author, "ports.*", start)
        path = next(
            (*one, "containerPort") for one in declared if get(author, *one, "name") == port
        )
    # The kernel knows only which ports are open now.
    is_present = problems.event >= len(problems.cluster.trace)
    if not is_present or key_of(pod).startswith("kube-system/"):
        return None
    listeners = services.list_listeners(list_open_ports(problems.cluster, pod) or ())
    return values.compare_ports(Link.LISTENER, Port(author, path, get(author, *path)), listeners)


def _keep_shared_name(stored: Stored, pod: Obj, miss: Miss) -> Miss:
    """Leave a probe's port name alone if a Service uses the same one."""
    wanted: End = miss.wanted
    for service in list_in(stored, "Service", namespace_of(pod)):
        targets = [get(row, "targetPort") for row in get(service, "spec", "ports", default=())]
        if wanted.value in targets and miss.found.patch and pod in stored.list_pods(service):
            return miss._replace(wanted=wanted.without_patch())
    return miss
