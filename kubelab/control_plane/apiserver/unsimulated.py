"""Warnings about fields that kubelab does not simulate.

kubelab stores every valid object, as a real API server does. So that a learner does not assume that
an unsimulated field took effect, the response includes a `Warning` header for each one.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

from kubelab.api.helpers.podspecs import make_empty_check
from kubelab.api.helpers.provisioners import DIRECTORY, DISK, PROVISIONERS, SHARED_MODES
from kubelab.api.helpers.volumes import NO_PROVISIONER, get_storage_class_name
from kubelab.api.kinds import STORED_ONLY, CustomKind, Kind
from kubelab.api.objects import EMPTY, NOTHING, Obj, annotations_of, controller_of, get

# The Ingress controllers that kubelab simulates once they are installed.
SIMULATED_INGRESS_CONTROLLERS = ("k8s.io/ingress-nginx", "traefik.io/ingress-controller")
LEGACY_CLASS_ANNOTATION = "kubernetes.io/ingress.class"
VOLUMES = (
    "emptyDir",
    "configMap",
    "secret",
    "projected",
    "downwardAPI",
    "hostPath",
    "persistentVolumeClaim",
    "ephemeral",
)
NO_CSI_NODES = "kubelab does not simulate CSI drivers, so its kubelets create no CSINode objects"
PROJECTIONS = ("configMap", "secret", "downwardAPI", "serviceAccountToken")
POD_FIELDS = {
    "hostPID": "process and IPC namespaces are not modeled",
    "hostIPC": "process and IPC namespaces are not modeled",
}


def get_deprecation_warnings(kind: Kind) -> list[str]:
    """Return the warnings that Kubernetes sends for a deprecated kind."""
    if isinstance(kind, CustomKind):
        return [kind.deprecation] if kind.deprecation else []
    if kind.built_in_name == "Endpoints":
        return ["v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice"]
    if kind.built_in_name == "ComponentStatus":
        return ["v1 ComponentStatus is deprecated in v1.19+"]
    return []


def get_unsimulated_warnings(
    kind: Kind, obj: Obj, get_cached: Callable[[str, str], Obj | None]
) -> list[str]:
    """Return a warning for each requested feature that is not simulated."""
    messages: list[str] = []
    if isinstance(kind, CustomKind):
        return messages
    if effect := STORED_ONLY.get(kind.built_in_name):
        messages.append(f"kubelab stores this {kind.kind}, but does not act on it: {effect}")
    if kind.built_in_name == "Ingress":
        name = get(obj, "spec", "ingressClassName") or annotations_of(obj).get(
            LEGACY_CLASS_ANNOTATION, ""
        )
        ingress_class = get_cached("/registry/ingressclasses/", name) if name else None
        if get(ingress_class, "spec", "controller") not in SIMULATED_INGRESS_CONTROLLERS:
            reason = (
                f"no ingress controller is installed for class {name!r}"
                if name
                else "it has no class"
            )
            messages.append(f"kubelab stores this Ingress, but does not act on it: {reason}")
    if kind.built_in_name == "PersistentVolumeClaim" and not get(obj, "spec", "volumeName"):
        messages += _get_sharing_warnings(obj, get_cached)
    if kind.built_in_name == "StorageClass" and obj["provisioner"] not in (
        *PROVISIONERS,
        NO_PROVISIONER,
    ):
        messages.append(
            f"kubelab does not simulate the provisioner {obj['provisioner']}, so this class "
            f"creates no volumes: use {DISK} for zonal disks, or {DIRECTORY}"
        )
    if kind.built_in_name == "CSIDriver" and get(obj, "spec", "preventPodSchedulingIfMissing"):
        messages.append(
            "kubelab does not simulate spec.preventPodSchedulingIfMissing: its kubelets create no "
            "CSINode objects, so the scheduler assumes that every node has the driver"
        )
    messages += get_webhook_warnings(kind, obj)
    spec, path = _find_pod_spec(kind, obj)
    if spec is not None and not _is_fully_simulated(spec):
        messages += [
            f"kubelab does not simulate {text}" for text in _iter_unsimulated_fields(spec, path)
        ]
    return messages


def _get_sharing_warnings(claim: Obj, get_cached: Callable[[str, str], Obj | None]) -> list[str]:
    """Warn of a claim for many nodes, which the provisioner serves with a local directory."""
    name = get_storage_class_name(claim)
    modes = [one for one in get(claim, "spec", "accessModes") or () if one in SHARED_MODES]
    storage_class = get_cached("/registry/storageclasses/", name) if name and modes else None
    provisioner = PROVISIONERS.get(get(storage_class, "provisioner"))
    if provisioner is None or provisioner.sharing_error:
        return []
    return [
        f"kubelab does not simulate {mode} for StorageClass {name}: it provisions a directory on "
        "one node, which pods on other nodes cannot share"
        for mode in modes
    ]


def get_image_warnings(
    kind: Kind, obj: Obj, old: Obj | None, explain: Callable[[Obj, str], str]
) -> list[str]:
    """Return what `explain` says about each container with a new image, given its previous one."""
    if isinstance(kind, CustomKind) or controller_of(obj) is not None:
        return []
    previous = {one["name"]: one.get("image", "") for one in _list_containers(kind, old or EMPTY)}
    pairs = ((one, previous.get(one["name"], "")) for one in _list_containers(kind, obj))
    texts = (explain(one, image) for one, image in pairs if one.get("image") != image)
    return list(filter(None, texts))


def _list_containers(kind: Kind, obj: Obj) -> list[Obj]:
    spec = _find_pod_spec(kind, obj)[0] or EMPTY
    return [*(spec.get("initContainers") or NOTHING), *(spec.get("containers") or NOTHING)]


def get_webhook_warnings(kind: Kind, obj: Obj) -> list[str]:
    """Return a warning for each admission or conversion webhook that has a URL."""
    if kind.group == "admissionregistration.k8s.io":
        hooks = obj.get("webhooks") or NOTHING
    elif kind.group == "apiextensions.k8s.io":
        hooks = [get(obj, "spec", "conversion", "webhook")]
    else:
        return []
    return [
        describe_webhook_url(url) for hook in hooks if (url := get(hook, "clientConfig", "url"))
    ]


def describe_webhook_url(url: str) -> str:
    return (
        f"kubelab does not call the webhook at {url}, so every call fails: run the webhook in a "
        "pod, and set clientConfig.service instead of clientConfig.url"
    )


def _find_pod_spec(kind: Kind, obj: Obj) -> tuple[Any, str]:
    if kind.built_in_name == "Pod":
        return obj.get("spec"), "spec"
    if kind.built_in_name == "CronJob":
        path = ("spec", "jobTemplate", "spec", "template", "spec")
    else:
        path = ("spec", "template", "spec")  # type: ignore[assignment]
    return get(obj, *path), ".".join(path)


def _iter_unsimulated_fields(spec: Obj, path: str) -> Iterator[str]:
    for field, reason in POD_FIELDS.items():
        if spec.get(field):
            yield f"{path}.{field}: {reason}"
    for index, volume in enumerate(spec.get("volumes") or NOTHING):
        for source in volume:
            if source == "image":
                yield f"{path}.volumes[{index}].image: the image is pulled, but the volume is empty"
            elif source != "name" and source not in VOLUMES:
                yield f"{path}.volumes[{index}].{source}: the pod will wait for this volume"
        for at, projection in enumerate(get(volume, "projected", "sources") or NOTHING):
            for source in projection or NOTHING:
                if source not in PROJECTIONS:
                    where = f"{path}.volumes[{index}].projected.sources[{at}].{source}"
                    yield f"{where}: the pod will wait for this volume"
    yield from _iter_localhost_profiles(spec, path)
    for field in ("initContainers", "containers"):
        for index, container in enumerate(spec.get(field) or NOTHING):
            yield from _iter_localhost_profiles(container, f"{path}.{field}[{index}]")
            if container.get("volumeDevices"):
                yield f"{path}.{field}[{index}].volumeDevices: block devices are not supported"
            for resource in get(container, "resources", "limits", default=EMPTY):
                if "/" in resource or resource.startswith("hugepages-"):
                    yield (
                        f"{path}.{field}[{index}].resources.limits[{resource}]: it only "
                        "affects scheduling"
                    )


# A cached check that a pod spec uses only simulated features.
_is_fully_simulated = make_empty_check(lambda spec: _iter_unsimulated_fields(spec, ""))


def _iter_localhost_profiles(item: Obj, path: str) -> Iterator[str]:
    for field in ("appArmorProfile", "seccompProfile"):
        if get(item, "securityContext", field, "type") == "Localhost":
            where = f"{path}.securityContext.{field}"
            yield f"{where}: the node must have the profile, but does not enforce it"
