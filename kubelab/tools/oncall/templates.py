"""Follow owner references between pods and the workloads whose templates created them."""

from __future__ import annotations

from typing import Any

from kubelab.api.errors import ApiError
from kubelab.api.objects import (
    Obj,
    annotations_of,
    controller_of,
    get,
    name_of,
    namespace_of,
    thaw,
    uid_of,
)
from kubelab.node.kubelet.static_pods import MIRROR


def find_template_owner(moment: Any, pod: Obj) -> Obj | None:
    """Return the topmost owner with a pod template, or None if there is no known owner."""
    owner_found, current = None, pod
    while (ref := controller_of(current)) is not None:
        try:
            row = moment.row_of(f"{ref['apiVersion']}/{ref['kind']}")
        except ApiError:
            return owner_found
        owner = moment.find(row, ref["name"], namespace_of(pod))
        if owner is None or get(owner, "spec", "template") is None:
            return owner_found
        owner_found = current = owner
    return owner_found


def list_workload_pods(moment: Any, owner: Obj) -> list[Obj]:
    """Return a workload's pods, including those of a Deployment's ReplicaSets."""
    space = namespace_of(owner)
    uids = {uid_of(owner)}
    if owner["kind"] == "Deployment":
        sets = moment.list("ReplicaSet", space)
        uids |= {uid_of(one) for one in sets if get_owner_uid(one) in uids}
        if len(uids) == 1:
            # Its ReplicaSets were not read, but they are named after it and the template's hash.
            return [pod for pod in moment.list("Pod", space) if _is_named_after(pod, owner)]
    return [pod for pod in moment.list("Pod", space) if get_owner_uid(pod) in uids]


def _is_named_after(pod: Obj, deployment: Obj) -> bool:
    suffix = get(pod, "metadata", "labels", "pod-template-hash")
    return bool(get(controller_of(pod), "name") == f"{name_of(deployment)}-{suffix}")


def get_owner_uid(obj: Obj) -> str:
    """Return the UID of an object's controller, or "" if it has none."""
    return str(get(controller_of(obj), "uid", default=""))


def next_pod(owner: Obj) -> dict[str, Any]:
    """Build a mutable pod from a workload's template, for use in a dry run."""
    template = thaw(get(get(owner, "spec", "jobTemplate", default=owner), "spec", "template"))
    spec, own = template["spec"], claim_template_names(owner)
    if own:
        shared = [one for one in spec.get("volumes") or () if one["name"] not in own]
        claims = [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in own]
        spec["volumes"] = [*claims, *shared]
    metadata = {**(template.get("metadata") or {}), "name": "kubelab-dry-run"}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


def claim_template_names(owner: Obj) -> list[str]:
    """Return the names of a StatefulSet's volume claim templates."""
    return [name_of(one) for one in get(owner, "spec", "volumeClaimTemplates", default=())]


def belongs_to_node(pod: Obj) -> bool:
    """Check whether a pod is tied to its node, because it is a DaemonSet or static pod."""
    return get(controller_of(pod), "kind") == "DaemonSet" or MIRROR in annotations_of(pod)


def get_desired_pod_count(owner: Obj) -> int:
    """Return the number of pods that a workload should have."""
    if owner["kind"] == "DaemonSet":
        return int(get(owner, "status", "desiredNumberScheduled", default=0))
    field = "parallelism" if owner["kind"] == "Job" else "replicas"
    return int(get(owner, "spec", field, default=1))
