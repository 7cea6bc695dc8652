"""The exercise for notebook 22: a Terminating pod that keeps its replacement out of a zone."""

from __future__ import annotations

from kubelab.api.objects import Obj, get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, traces, worlds
from kubelab.learn.checks import CannotGradeError, require
from kubelab.learn.rendering import pluralize

ZONE = "topology.kubernetes.io/zone"
REQUIRED_RULES = ("affinity", "podAntiAffinity", "requiredDuringSchedulingIgnoredDuringExecution")
# Long enough for the pod garbage collector to remove the pods of a deleted node.
RECOVERY_SECONDS = 90


def check_database(c: Cluster, seed: int) -> str:
    """Require a ready database pod in each zone, with the rule in place and node-3 still off."""
    failure = traces.find_fault(c, "halt", "kubelet/node-3")
    if not failure:
        raise CannotGradeError(
            "node-3 has not failed in this cluster", "first run the cell that turns it off"
        )
    is_off = traces.find_fault(c, "begin", "kubelet/node-3") < failure
    require(is_off, "node-3", "that it was started again", "a repair that works without it")
    c.run(RECOVERY_SECONDS)
    pods = worlds.list_ready_pods(c, "app=db", "shop")
    zones = {name_of(node): get(node, "metadata", "labels", ZONE) for node in c.list("Node")}
    used = {zones.get(pod["spec"]["nodeName"]) for pod in pods} - {None}
    state = f"{pluralize(len(pods), 'ready pod')} in {pluralize(len(used), 'zone')}"
    require(len(used) >= 3, "the database", state, "a ready pod in each of the three zones")
    checks.require_scheduled(c, [pod for pod in pods if _is_created_after(c, pod, failure)])
    for pod in pods:
        rules = get(pod, "spec", *REQUIRED_RULES, default=())
        has_rule = any(rule["topologyKey"] == ZONE for rule in rules)
        require(has_rule, name_of(pod), "no anti-affinity rule for zones", "the original rule")
    return f"The database has {state}, and its anti-affinity rule is still in place."


def _is_created_after(c: Cluster, pod: Obj, event: int) -> bool:
    return bool(traces.list_etcd_writes(c, event, f"/registry/pods/shop/{name_of(pod)}", "create"))
