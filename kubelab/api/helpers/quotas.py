"""Quota evaluation: which kind a quota resource applies to, and how much an object uses.

The admission plugin and the quota controller share this code so that they count usage in the same
way.

Upstream: pkg/quota/v1/evaluator/core. Device requests are not simulated.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from fractions import Fraction

from kubelab.api import quantity
from kubelab.api.helpers.podresources import get_pod_limits, get_pod_requests
from kubelab.api.helpers.qos import BEST_EFFORT, get_qos_class
from kubelab.api.kinds import Kind
from kubelab.api.objects import EMPTY, NOTHING, Obj, get

KIND_BY_RESOURCE = {
    "pods": "v1/Pod",
    "services": "v1/Service",
    "secrets": "v1/Secret",
    "configmaps": "v1/ConfigMap",
    "persistentvolumeclaims": "v1/PersistentVolumeClaim",
    "replicationcontrollers": "v1/ReplicationController",
    "resourcequotas": "v1/ResourceQuota",
    "services.loadbalancers": "v1/Service",
    "services.nodeports": "v1/Service",
    "requests.storage": "v1/PersistentVolumeClaim",
}


def find_counted_kind(resource: str, served: Iterable[Kind]) -> Kind | None:
    """Return the first of the served kinds whose objects use a quota resource."""
    return next((kind for kind in served if is_counted(kind, resource)), None)


def is_counted(kind: Kind, resource: str) -> bool:
    """Check whether the objects of a built-in or custom kind use a quota resource."""
    if resource.startswith("count/"):
        return resource == f"count/{kind.resource}"
    is_storage = ".storageclass.storage.k8s.io/" in resource
    default = "v1/PersistentVolumeClaim" if is_storage else "v1/Pod"
    return KIND_BY_RESOURCE.get(resource, default) == f"{kind.api_version}/{kind.kind}"


def is_pod(kind: Kind) -> bool:
    """Check whether a kind is the built-in Pod, and not a custom kind of that name."""
    return kind.resource == "pods"


def matches_scopes(kind: Kind, obj: Obj, quota: Obj) -> bool:
    """Check whether an object matches all of a quota's scopes. Only pods and claims can."""
    spec = quota["spec"]
    chosen = [Obj(scopeName=scope, operator="Exists") for scope in spec.get("scopes") or ()]
    chosen += get(spec, "scopeSelector", "matchExpressions", default=NOTHING)
    if is_pod(kind):
        return all(_matches_scope(obj, item["scopeName"], item) for item in chosen)
    if kind.resource == "persistentvolumeclaims":
        return all(_matches_claim_scope(obj, item) for item in chosen)
    return not chosen


def _matches_claim_scope(claim: Obj, expression: Obj) -> bool:
    if expression["scopeName"] != "VolumeAttributesClass":
        return False
    names = (
        get(claim, "spec", "volumeAttributesClassName"),
        get(claim, "status", "currentVolumeAttributesClassName"),
        get(claim, "status", "modifyVolumeStatus", "targetVolumeAttributesClassName"),
    )
    return any(_matches_name(name, expression) for name in list(filter(None, names)) or [""])


def _matches_name(name: str, expression: Obj) -> bool:
    operator: str = expression["operator"]
    if operator in ("In", "NotIn"):
        return (name in expression.get("values", ())) == (operator == "In")
    return bool(name) == (operator == "Exists")


def _matches_scope(pod: Obj, scope: str, expression: Obj) -> bool:
    if scope == "PriorityClass":
        return _matches_name(get(pod, "spec", "priorityClassName", default=""), expression)
    if scope in ("BestEffort", "NotBestEffort"):
        best: bool = get_qos_class(pod) == BEST_EFFORT
        return best == (scope == "BestEffort")
    if scope in ("Terminating", "NotTerminating"):
        ends = get(pod, "spec", "activeDeadlineSeconds") is not None
        return ends == (scope == "Terminating")
    return scope == "CrossNamespacePodAffinity" and any(
        map(_is_cross_namespace, _get_affinity_terms(pod))
    )


def _get_affinity_terms(pod: Obj) -> Iterator[Obj]:
    for part in ("podAffinity", "podAntiAffinity"):
        rules = get(pod, "spec", "affinity", part, default=EMPTY)
        yield from rules.get("requiredDuringSchedulingIgnoredDuringExecution") or ()
        for row in rules.get("preferredDuringSchedulingIgnoredDuringExecution") or ():
            yield row["podAffinityTerm"]


def _is_cross_namespace(term: Obj) -> bool:
    return bool(term.get("namespaces")) or term.get("namespaceSelector") is not None


def get_pod_usage(pod: Obj, resource: str) -> Fraction:
    """Return a pod's usage of a quota resource."""
    if resource == "pods" or resource == "count/pods":
        return Fraction(1)
    part, _, name = resource.partition(".")
    if part not in ("requests", "limits"):
        part, name = "requests", resource

    totals = get_pod_requests(pod) if part == "requests" else get_pod_limits(pod)
    return Fraction(totals.get(name, 0), 1000)


def get_object_usage(obj: Obj, resource: str) -> Fraction:
    """Return the usage of a quota resource by an object other than a pod."""
    if resource == "services.loadbalancers":
        return Fraction(int(get(obj, "spec", "type") == "LoadBalancer"))
    if resource == "services.nodeports":
        ports = get(obj, "spec", "ports", default=NOTHING)
        return Fraction(sum(1 for port in ports if port.get("nodePort")))
    name, _, rest = resource.partition(".storageclass.storage.k8s.io/")
    if rest:
        if get(obj, "spec", "storageClassName") != name:
            return Fraction(0)
        resource = rest
    if resource == "requests.storage":
        requested = get(obj, "spec", "resources", "requests", "storage", default="0")
        return quantity.parse(requested)
    return Fraction(1)


def get_usage_suffix_family(obj: Obj, resource: str) -> str:
    """Return the suffix family (`Mi` or `M`) in which an object specifies a resource.

    Kubernetes writes a sum of quantities in the family of its first term.
    """
    if resource.startswith("count/"):
        return quantity.DECIMAL
    part, _, name = resource.rpartition(".storageclass.storage.k8s.io/")[2].partition(".")
    if part not in ("requests", "limits"):
        part, name = "requests", resource
    spec = obj.get("spec") or EMPTY
    for owner in (spec, *(spec.get("containers") or ()), *(spec.get("initContainers") or ())):
        amount = get(owner, "resources", part, name)
        if amount is not None:
            return quantity.get_suffix_family(amount)
    return quantity.DECIMAL
