"""Apply the default field values of every kind.

`apply_defaults` fills in each field that Kubernetes sets when the client omits it. Unchanged parts
are shared with the input, and an object that needs no defaults is returned as is. Each family of
kinds has its own file, built on the functions in `helpers.py`.

Invariant: a default depends only on the object itself. Values that depend on the time, on other
objects or on earlier versions are set by the strategy, admission or the Service allocator. These
include uid, creationTimestamp, generation, clusterIP, node ports, IP families, the service account
and its token volume, tolerations, priority, a Job's selector, volume finalizers, a pod's phase and
QoS class, and a DaemonSet's template generation.

Upstream: pkg/apis/*/*/defaults.go, and the zero values that Go's JSON encoder writes.
"""

from __future__ import annotations

from collections.abc import Callable

from kubelab.api.kinds import CustomKind, Kind
from kubelab.control_plane.apiserver.crd import discovery
from kubelab.control_plane.apiserver.defaults import core, policies, workloads
from kubelab.control_plane.apiserver.defaults.helpers import fill_unset
from kubelab.sim.tree import Obj, freeze

DEFAULTS: dict[tuple[str, str], Callable[[Obj], Obj]] = {
    **core.DEFAULTS,
    **workloads.DEFAULTS,
    **policies.DEFAULTS,
}

_NODE_INFO = dict.fromkeys(
    (
        "machineID",
        "systemUUID",
        "bootID",
        "kernelVersion",
        "osImage",
        "containerRuntimeVersion",
        "kubeletVersion",
        "kubeProxyVersion",
        "operatingSystem",
        "architecture",
    ),
    "",
)
# The zero values that appear in a status before anything has written to it.
_EMPTY: dict[tuple[str, str], dict[str, object]] = {
    ("", "Namespace"): {},
    ("", "Node"): {
        "daemonEndpoints": {"kubeletEndpoint": {"Port": 0}},
        "nodeInfo": _NODE_INFO,
    },
    ("", "PersistentVolume"): {},
    ("", "PersistentVolumeClaim"): {},
    ("", "Pod"): {},
    ("", "ReplicationController"): {"replicas": 0},
    ("", "ResourceQuota"): {},
    ("", "Service"): {"loadBalancer": {}},
    ("apiextensions.k8s.io", "CustomResourceDefinition"): {
        "conditions": None,
        "acceptedNames": {"plural": "", "kind": ""},
        "storedVersions": None,
    },
    ("apiregistration.k8s.io", "APIService"): {},
    ("admissionregistration.k8s.io", "ValidatingAdmissionPolicy"): {},
    ("apps", "DaemonSet"): {
        "currentNumberScheduled": 0,
        "numberMisscheduled": 0,
        "desiredNumberScheduled": 0,
        "numberReady": 0,
    },
    ("apps", "Deployment"): {},
    ("apps", "ReplicaSet"): {"replicas": 0},
    ("apps", "StatefulSet"): {"replicas": 0, "availableReplicas": 0},
    ("autoscaling", "HorizontalPodAutoscaler"): {"desiredReplicas": 0, "currentMetrics": None},
    # Older versions of a kind are keyed by their apiVersion.
    ("autoscaling/v1", "HorizontalPodAutoscaler"): {"currentReplicas": 0, "desiredReplicas": 0},
    ("batch", "CronJob"): {},
    ("batch", "Job"): {},
    ("certificates.k8s.io", "CertificateSigningRequest"): {},
    ("flowcontrol.apiserver.k8s.io", "FlowSchema"): {},
    ("flowcontrol.apiserver.k8s.io", "PriorityLevelConfiguration"): {},
    ("networking.k8s.io", "Ingress"): {"loadBalancer": {}},
    ("networking.k8s.io", "ServiceCIDR"): {},
    ("policy", "PodDisruptionBudget"): {
        "disruptionsAllowed": 0,
        "currentHealthy": 0,
        "desiredHealthy": 0,
        "expectedPods": 0,
    },
    ("certificates.k8s.io", "PodCertificateRequest"): {},
    ("resource.k8s.io", "DeviceTaintRule"): {},
    ("resource.k8s.io", "ResourceClaim"): {},
    ("storagemigration.k8s.io", "StorageVersionMigration"): {},
    ("storage.k8s.io", "VolumeAttachment"): {"attached": False},
}
EMPTY_STATUS: dict[tuple[str, str], Obj] = {key: freeze(value) for key, value in _EMPTY.items()}


def apply_defaults(kind: Kind, obj: Obj) -> Obj:
    """Return the object with its defaults applied, or the same object if none are missing."""
    if isinstance(kind, CustomKind):
        return discovery.apply_schema_defaults(kind, obj)
    key = (kind.group, kind.kind)
    fill = DEFAULTS.get(key)
    if fill is not None:
        obj = fill(obj)
    zero = EMPTY_STATUS.get((kind.api_version, kind.kind), EMPTY_STATUS.get(key))
    if zero is None:
        return obj
    status = obj.get("status")
    if status is None:
        return Obj(obj, status=zero)
    complete = fill_unset(status, zero) if zero else status
    return obj if complete is status else Obj(obj, status=complete)
