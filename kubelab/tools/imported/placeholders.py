"""Create placeholders for required objects that were not read.

Secrets are never read, and ConfigMaps, ServiceAccounts and Namespaces may not be. So that new pods
can start, each gets a placeholder with the name and keys that pods and templates refer to. Every
namespace also gets its default objects.

Other missing objects are inferred: Leases for live nodes, ControllerRevisions from the pods'
revision hashes, and PriorityClasses and RuntimeClasses from the fields that admission set on pods.
RBAC is not read, so the cluster DNS is given the role that it needs.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from kubelab.addons.defaults import build_dns_rbac_objects
from kubelab.api import kinds
from kubelab.api.helpers.links.table import list_references
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    controller_of,
    freeze,
    get,
    labels_of,
    name_of,
    namespace_of,
    uid_of,
)
from kubelab.control_plane.controllers.manager import ROOT_CA
from kubelab.control_plane.controllers.serviceaccount.serviceaccounts_controller import (
    ROOT_CA_DESCRIPTION,
    ROOT_CA_NAME,
)
from kubelab.control_plane.controllers.util import controller_history
from kubelab.network.dns.corefile import DEFAULT_COREFILE as COREFILE
from kubelab.sim.kernel import format_micro_timestamp, format_timestamp
from kubelab.tools.imported import rejections

Objects = dict[str, tuple[int, Obj]]
LISTS = ("initContainers", "containers", "ephemeralContainers")
SYSTEM = ("default", "kube-system", "kube-node-lease")
LEASES = "kube-node-lease"
# Default values for well-known keys.
DEFAULT_VALUES = {"Corefile": COREFILE}


def create_placeholders(
    objects: Objects, alive: Sequence[str], now: int
) -> Iterator[tuple[str, Obj]]:
    """Yield each placeholder with its storage key. `alive` lists the live nodes."""
    wanted: dict[tuple[str, str, str], dict[str, Any]] = {}
    spaces, templates = dict.fromkeys(SYSTEM), dict[str, None]()
    read = {obj["kind"] for _, obj in objects.values()}
    for _, obj in list(objects.values()):
        space = name_of(obj) if obj["kind"] == "Namespace" else namespace_of(obj)
        if space:
            spaces[space] = None
        owner = controller_of(obj)
        if owner is not None and obj["kind"] == "Pod":
            # Pods from the same template have the same references.
            if owner["uid"] in templates:
                continue
            templates[owner["uid"]] = None
        spec = obj.get("spec") if obj["kind"] == "Pod" else get(obj, "spec", "template", "spec")
        if isinstance(spec, Obj) and spec.get("containers"):
            _collect_references(spec, space, wanted)
            if obj["kind"] == "Pod":
                wanted.update(_infer_classes(spec, read))
                wanted.update(_infer_dns_rbac(obj, read))
    authority = get_root_ca(objects)
    for space in spaces:
        wanted["v1/Namespace", "", space] = {
            "metadata": {"labels": {"kubernetes.io/metadata.name": space}},
            "spec": {"finalizers": ["kubernetes"]},
            "status": {"phase": "Active"},
        }
        wanted["v1/ServiceAccount", space, "default"] = {}
        wanted["v1/ConfigMap", space, ROOT_CA_NAME] = {
            "metadata": {"annotations": {"kubernetes.io/description": ROOT_CA_DESCRIPTION}},
            "data": {"ca.crt": authority},
        }
    for name in alive:
        wanted["coordination.k8s.io/v1/Lease", LEASES, name] = {
            "spec": {
                "holderIdentity": name,
                "leaseDurationSeconds": 40,
                "renewTime": format_micro_timestamp(now),
            }
        }
    wanted.update(_infer_revisions(objects))
    rejected = rejections.find_rejections(obj for _, obj in objects.values())
    wanted.update(rejections.build_stand_in_policies(rejected, read))
    for space, name in rejections.iter_missing_accounts(rejected):
        wanted.pop(("v1/ServiceAccount", space, name), None)
    for (kind, space, name), body in wanted.items():
        row = kinds.get_by_qualified_name(kind)
        key = f"{row.prefix}{space}/{name}" if space else f"{row.prefix}{name}"
        if key not in objects:
            metadata = {
                "name": name,
                **({"namespace": space} if space else {}),
                "uid": f"unread-{key}",
                "creationTimestamp": format_timestamp(now),
                **body.get("metadata", EMPTY),
            }
            head = {"apiVersion": row.api_version, "kind": row.kind}
            yield key, freeze({**head, **body, "metadata": metadata})


def get_root_ca(objects: Objects) -> str:
    """Return the cluster's root CA certificate if it was read, or the default one."""
    suffix = f"/{ROOT_CA_NAME}"
    certificates = (entry[1] for key, entry in objects.items() if key.endswith(suffix))
    return next((str(get(obj, "data", "ca.crt", default=ROOT_CA)) for obj in certificates), ROOT_CA)


def _collect_references(
    spec: Obj, space: str, wanted: dict[tuple[str, str, str], dict[str, Any]]
) -> None:
    """Record the ServiceAccounts, Secrets and ConfigMaps that a pod needs, with their keys."""
    pod = Obj(kind="Pod", metadata=Obj(namespace=space), spec=spec)
    containers = [one for field in LISTS for one in spec.get(field) or NOTHING]
    mounts = [mount for one in containers for mount in one.get("volumeMounts") or NOTHING]
    for reference in list_references(pod):
        if reference.kind not in ("ServiceAccount", "Secret", "ConfigMap"):
            continue
        body = wanted.setdefault((f"v1/{reference.kind}", space, reference.name), {})
        keys, path = [str(one.value) for one in reference.keys], reference.end.path
        if path[1] == "volumes" and not keys:
            # Without its key, a subPath would be a directory, which cannot be mounted on a file.
            volume = get(pod, *path[:3], "name")
            paths = [one.get("subPath") for one in mounts if one.get("name") == volume]
            keys = [one for one in paths if one and "/" not in one]
        if reference.kind != "ServiceAccount":
            body.setdefault("data", {}).update({key: DEFAULT_VALUES.get(key, "") for key in keys})


def _infer_classes(
    spec: Obj, read: set[str]
) -> Iterator[tuple[tuple[str, str, str], dict[str, Any]]]:
    """Yield a pod's PriorityClass and RuntimeClass, if those kinds were not read."""
    if "PriorityClass" not in read and (name := spec.get("priorityClassName")):
        policy = spec.get("preemptionPolicy", "PreemptLowerPriority")
        body = {"value": spec.get("priority", 0), "preemptionPolicy": policy}
        yield ("scheduling.k8s.io/v1/PriorityClass", "", name), body
    if "RuntimeClass" not in read and (name := spec.get("runtimeClassName")):
        overhead = {"overhead": {"podFixed": spec["overhead"]}} if spec.get("overhead") else {}
        yield ("node.k8s.io/v1/RuntimeClass", "", name), {"handler": "unread", **overhead}


def _infer_dns_rbac(
    pod: Obj, read: set[str]
) -> Iterator[tuple[tuple[str, str, str], dict[str, Any]]]:
    """Yield the RBAC objects for a cluster DNS pod, if no bindings were read."""
    is_dns = labels_of(pod).get("k8s-app") == "kube-dns" and namespace_of(pod) == "kube-system"
    if is_dns and "ClusterRoleBinding" not in read:
        for obj in build_dns_rbac_objects(pod["spec"].get("serviceAccountName") or "default"):
            yield (f"{obj['apiVersion']}/{obj['kind']}", "", name_of(obj)), obj


def _infer_revisions(objects: Objects) -> Iterator[tuple[tuple[str, str, str], dict[str, Any]]]:
    """Yield ControllerRevisions for the DaemonSets and StatefulSets that have none."""
    prefix = kinds.get_by_qualified_name(controller_history.KIND).prefix
    known = {
        str((controller_of(entry[1]) or EMPTY).get("uid"))
        for key, entry in objects.items()
        if key.startswith(prefix)
    }
    hashes: dict[str, tuple[str, str]] = {}
    for _, obj in objects.values():
        owner = controller_of(obj) if obj["kind"] == "Pod" else None
        if owner is not None and owner["kind"] in ("DaemonSet", "StatefulSet"):
            born = str(get(obj, "metadata", "creationTimestamp", default=""))
            hashes[owner["uid"]] = max(
                hashes.get(owner["uid"], ("", "")),
                (born, labels_of(obj).get(controller_history.HASH, "")),
            )
    for _, obj in list(objects.values()):
        if obj["kind"] not in ("DaemonSet", "StatefulSet") or uid_of(obj) in known:
            continue
        newest = hashes.get(uid_of(obj), ("", ""))[1]
        mark = get(obj, "status", "updateRevision", default="") or newest
        mark = str(mark).removeprefix(f"{name_of(obj)}-")
        if mark:
            body = controller_history.new_controller_revision(
                obj, mark, {**_get_template_labels(obj), controller_history.HASH: mark}, 1, {}
            )
            yield (controller_history.KIND, namespace_of(obj), name_of(body)), dict(body)


def _get_template_labels(owner: Obj) -> dict[str, str]:
    return dict(get(owner, "spec", "template", "metadata", "labels", default=EMPTY))
