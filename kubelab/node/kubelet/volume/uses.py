"""Record where a pod's containers find a volume that outlives the pod.

A later pod of the same app may no longer have that volume, and its own spec does not tell.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.objects import Obj, controller_of, get, labels_of
from kubelab.node.kubelet.object_cache import ObjectRef
from kubelab.node.kubelet.volume.claims import CLAIM
from kubelab.node.runtime.filesystem.disk import get_place, normalize_path

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

# The key under which an event's detail lists a `VolumeUse` for each mount that it has set up.
USES_KEY = "volume_uses"


class VolumeUse(NamedTuple):
    """One mount of a claim or a hostPath in one container.

    Attributes:
        replica: What the pod has in common with the pods that replace it.
        path: The mountPath.
        place: The volume's directory, as `get_place` identifies it.
        claim: The name of the claim, or nothing for a hostPath.
        volume: The name of the claim's PersistentVolume.
        created: The pod's creationTimestamp, which tells its siblings from its replacements.
    """

    replica: str
    pod_uid: str
    container: str
    image: str
    path: str
    place: str
    sub_path: str
    claim: str
    volume: str
    created: str


def identify_replica(pod: Obj) -> str:
    """Return a key that a pod shares with its replacements, even after a rollout."""
    metadata, owner = pod["metadata"], controller_of(pod) or Obj()
    name = metadata["name"]
    if owner.get("kind") == "DaemonSet":
        name = f"{owner.get('name')}@{get(pod, 'spec', 'nodeName')}"
    elif owner.get("kind") in ("ReplicaSet", "ReplicationController"):
        name = str(owner.get("name")).removesuffix(f"-{labels_of(pod).get('pod-template-hash')}")
    return f"{metadata.get('namespace')}/{name}"


def record_uses(worker: PodWorker, volume: Obj, host_path: str) -> None:
    """Record the mounts of a volume that has just been set up, unless it ends with its pod."""
    pod, kubelet = worker.pod, worker.kubelet
    claim = get(volume, "persistentVolumeClaim", "claimName", default="")
    if not (claim or "hostPath" in volume) or not kubelet.world.current:
        return
    stored = kubelet.objects.get(ObjectRef(CLAIM, pod["metadata"]["namespace"], claim))
    place = get_place(pod["spec"]["nodeName"], normalize_path(host_path))
    for container in pod["spec"]["containers"]:
        for mount in container.get("volumeMounts") or ():
            if mount["name"] == volume["name"]:
                sub_path = mount.get("subPath") or mount.get("subPathExpr") or ""
                use = VolumeUse(
                    identify_replica(pod),
                    worker.uid,
                    container["name"],
                    container["image"],
                    normalize_path(mount["mountPath"]),
                    place,
                    normalize_path(sub_path).lstrip("/"),
                    claim,
                    get(stored, "spec", "volumeName", default=""),
                    get(pod, "metadata", "creationTimestamp", default=""),
                )
                kubelet.world.detail.setdefault(USES_KEY, []).append(use._asdict())
