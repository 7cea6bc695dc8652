"""Name the cause of some pods' state, where Kubernetes' own messages and columns leave it out."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.formats import jsonpath
from kubelab.api.helpers import tolerations
from kubelab.api.helpers.nodeaffinity import pod_matches_node
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import Obj, get, labels_of, name_of, namespace_of
from kubelab.cluster.cluster import Cluster
from kubelab.explain.health import clues
from kubelab.explain.health.problems import Problem
from kubelab.sim.interface.plurals import join_names

REVISION = "deployment.kubernetes.io/revision"


def explain_missing_file(pod: Obj | None, log: str) -> str:
    for path in jsonpath.find_values(".spec.containers[*].volumeMounts[*].mountPath", pod):
        if "No such file" in log and f"{path.rstrip('/')}/" in log:
            return f"The mountPath {path} hides the image's own files there."
    return ""


def explain_pod(cluster: Cluster, pod: Obj, root: Problem) -> str:
    """Name the setting behind a pod's problem."""
    if probe := root.values.get("probe"):
        return _explain_probe(cluster, pod, str(probe))
    plugins = root.hold.values.get("plugins", ()) if root.hold else ()
    if "NodeResourcesFit" in plugins:
        requests = jsonpath.find_values(".spec.containers[*].resources.requests", pod)
        amounts = [
            f"{amount} whole cores"
            if name == "cpu" and amount.isdecimal() and amount != "1"
            else f"{amount} of {name}"
            for one in requests
            for name, amount in one.items()
        ]
        return f"It requests {join_names(amounts)}." if amounts else ""
    if "TaintToleration" in plugins or "NodeAffinity" in plugins:
        return _explain_node_rules(cluster, pod)
    for end in jsonpath.find_values(".status.containerStatuses..terminated", pod):
        if end.get("reason") == "StartError" and end.get("message"):
            paths = jsonpath.find_values(".spec.containers[*].volumeMounts[*].mountPath", pod)
            if path := next((one for one in paths if one in end["message"]), ""):
                return f"The mountPath {path} fails. Without a subPath, it must be a directory."
    running = jsonpath.find_values(".status.containerStatuses[*].state.running", pod)
    exits = jsonpath.find_values(".status.containerStatuses[*].state.terminated.exitCode", pod)
    if running and 0 in exits and pod["spec"]["restartPolicy"] != "Always":
        return "A sidecar belongs under initContainers, with `restartPolicy: Always`."
    for status in get(pod, "status", "initContainerStatuses") or ():
        container = next(
            one for one in pod["spec"]["initContainers"] if one["name"] == status["name"]
        )
        if get(status, "state", "running") and container.get("restartPolicy") != "Always":
            return "A sidecar would need its own `restartPolicy: Always`."
    return ""


def _explain_probe(cluster: Cluster, pod: Obj, probe: str) -> str:
    ports = clues.name_open_ports(cluster, pod)
    probed = jsonpath.find_values(f".spec.containers[*].{probe}Probe..port", pod)
    if not probed or "/" not in ports:
        return ""
    declared = jsonpath.find_values(".spec.containers[*].ports[*]", pod)
    numbers = {one.get("name"): one["containerPort"] for one in declared}
    is_open = f" {numbers.get(probed[0], probed[0])}/TCP" in f" {ports}"
    return "" if is_open else f"It listens on {ports}."


def _explain_node_rules(cluster: Cluster, pod: Obj) -> str:
    """Name the label or the taint, because the scheduler's message only counts nodes."""
    nodes, wanted = cluster.moment().list("Node"), get(pod, "spec", "nodeSelector") or {}
    for key, value in wanted.items():
        if all(labels_of(node).get(key) != value for node in nodes):
            return f"No node has the label {key}={value}."
    own = tolerations.parse_tolerations(get(pod, "spec", "tolerations"))
    for node in nodes:
        taints = tolerations.parse_taints(get(node, "spec", "taints"))
        taint = tolerations.find_untolerated_taint(own, taints)
        # A toleration is no remedy for Kubernetes' own taints, such as that of a failed node.
        if not taint or "kubernetes.io/" in taint.key:
            continue
        if pod_matches_node(pod["spec"], labels_of(node), name_of(node)):
            pair = f"{taint.key}={taint.value}".removesuffix("=")
            return f"No toleration matches {name_of(node)}'s taint {pair}:{taint.effect}."
    return ""


def explain_idle_node(cluster: Cluster, pods: Sequence[Obj]) -> str:
    """Say why a Ready node has none of the pods, while another has several."""
    places = [get(pod, "spec", "nodeName") for pod in pods]
    if not all(places) or len(set(places)) == len(places):
        return ""
    placed = max(_get_transition_time(pod, "PodScheduled") for pod in pods)
    for node in cluster.moment().list("Node"):
        name = name_of(node)
        if name in places or not is_ready(node):
            continue
        if not all(pod_matches_node(pod["spec"], labels_of(node), name) for pod in pods):
            continue
        if get(node, "spec", "unschedulable"):
            return f"{name} is cordoned."
        if not get(node, "spec", "taints") and _get_transition_time(node, "Ready") >= placed:
            return f"A pod never moves, but the replacement for a deleted pod can go to {name}."
    return ""


def _get_transition_time(obj: Obj, condition: str) -> str:
    path = f'.status.conditions[?(@.type=="{condition}")].lastTransitionTime'
    return "".join(map(str, jsonpath.find_values(path, obj)))


def explain_revisions(cluster: Cluster, pods: Sequence[Obj]) -> str:
    """Name the revision that works, if a stuck Deployment is more than one undo away from it."""
    owners = {_get_owner(pod) for pod in pods if not is_ready(pod)}
    replica_sets = cluster.moment().list("ReplicaSet", namespace_of(pods[0]))
    for stuck in (one for one in replica_sets if name_of(one) in owners and _get_owner(one)):
        siblings = [one for one in replica_sets if _get_owner(one) == _get_owner(stuck)]
        siblings.sort(key=_get_revision)
        working = [one for one in siblings if get(one, "status", "readyReplicas")]
        if len(working) == 1 and working[0] not in siblings[-2:]:
            return (
                f"The Ready pods are from revision {_get_revision(working[0])}, "
                "which an undo now reaches only with `--to-revision`."
            )
    return ""


def _get_owner(obj: Obj) -> str:
    return "".join(jsonpath.find_values(".metadata.ownerReferences[*].name", obj)[:1])


def _get_revision(replica_set: Obj) -> int:
    text = get(replica_set, "metadata", "annotations", REVISION, default="")
    return int(text) if text.isdecimal() else 0
