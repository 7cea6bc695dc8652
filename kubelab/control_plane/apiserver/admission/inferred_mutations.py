"""Infer the effect of an imported cluster's mutating webhooks from its existing pods.

kubelab cannot run those webhooks, but it has the pods that they modified. A new pod receives the
sidecars, volumes and tolerations that a sibling has in addition to its template. A sibling is a pod
of the same controller or Deployment.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api.helpers.podspecs import TOKEN_VOLUME_PREFIX
from kubelab.api.objects import NOTHING, Arr, Obj, controller_of, get, merge_fields, namespace_of

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

PODS = "/registry/pods/"
LISTS = ("initContainers", "containers", "volumes")


def copy_sibling_mutations(server: APIServer, obj: Obj) -> Obj:
    """Copy a sibling's injected fields to a new pod. Other objects are returned unchanged."""
    if obj.get("kind", "Pod") != "Pod" or not get(obj, "spec", "containers"):
        return obj
    sibling, same = _find_sibling(server, obj)
    if sibling is None:
        return obj
    spec: dict[str, Any] = {}
    for field in LISTS:
        own = obj["spec"].get(field) or NOTHING
        names = [item["name"] for item in own]
        more = [
            item
            for item in sibling["spec"].get(field) or NOTHING
            if item["name"] not in names and not item["name"].startswith(TOKEN_VOLUME_PREFIX)
        ]
        if field == "containers" and same:
            sizes = {item["name"]: item.get("resources") for item in sibling["spec"][field]}
            own = [
                merge_fields(item, resources=sizes.get(item["name"], item.get("resources")))
                for item in own
            ]
        spec[field] = Arr([*own, *map(_remove_token_mount, more)]) or None
    tolerations = obj["spec"].get("tolerations") or NOTHING
    more = [
        item for item in sibling["spec"].get("tolerations") or NOTHING if item not in tolerations
    ]
    spec["tolerations"] = Arr([*tolerations, *more]) or None
    server.note(as_sibling=sibling["metadata"]["name"])
    return merge_fields(obj, spec=merge_fields(obj["spec"], **spec))


def _remove_token_mount(item: Obj) -> Obj:
    """Remove a container's service account token mount, because the new pod gets its own."""
    mounts = item.get("volumeMounts")
    if not mounts:
        return item
    return merge_fields(
        item,
        volumeMounts=Arr(
            [mount for mount in mounts if not mount["name"].startswith(TOKEN_VOLUME_PREFIX)]
        )
        or None,
    )


def _find_sibling(server: APIServer, pod: Obj) -> tuple[Obj | None, bool]:
    """Return a sibling pod, and whether it was created from the same template."""
    owner = controller_of(pod)
    if owner is None:
        return None, False
    # A ReplicaSet's name ends in the hash of its template.
    stem = owner["name"].rpartition("-")[0] if owner["kind"] == "ReplicaSet" else owner["name"]
    start, sibling = f"{namespace_of(pod)}/{stem}-", None
    for key, candidate in server.caches[PODS].objects.items():
        if key.startswith(start) and not candidate["metadata"].get("deletionTimestamp"):
            by = controller_of(candidate)
            if by is not None and by["uid"] == owner["uid"]:
                return candidate, True
            if by is not None and by["kind"] == owner["kind"] and _get_workload_name(by) == stem:
                sibling = candidate
    return sibling, False


def _get_workload_name(owner: Obj) -> str:
    name: str = owner["name"]
    return name.rpartition("-")[0] if owner["kind"] == "ReplicaSet" else name
