"""The deprecated annotations that selected AppArmor and seccomp profiles before fields did.

Upstream: applyAppArmorVersionSkew in pkg/registry/core/pod/strategy.go.
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.objects import NOTHING, Obj, annotations_of, get, with_

APPARMOR_ANNOTATION = "container.apparmor.security.beta.kubernetes.io/"
SECCOMP_POD_ANNOTATION = "seccomp.security.alpha.kubernetes.io/pod"
SECCOMP_CONTAINER_ANNOTATION = "container.seccomp.security.alpha.kubernetes.io/"
CONTAINER_FIELDS = ("initContainers", "containers", "ephemeralContainers")


def iter_containers(spec: Obj) -> Iterator[Obj]:
    """Yield the init containers, containers and ephemeral containers of a pod spec."""
    for field in CONTAINER_FIELDS:
        yield from spec.get(field) or NOTHING


def apply_apparmor_annotations(pod: Obj) -> Obj:
    """Copy AppArmor annotations to the containers that have no `appArmorProfile`."""
    annotations = annotations_of(pod)
    if not annotations or get(pod, "spec", "os", "name") == "windows":
        return pod
    pod_profile = get(pod, "spec", "securityContext", "appArmorProfile")
    path = ("securityContext", "appArmorProfile")
    for field in CONTAINER_FIELDS:
        containers = list(get(pod, "spec", field, default=NOTHING))
        for index, container in enumerate(containers):
            profile = _profile_for(
                annotations.get(APPARMOR_ANNOTATION + container.get("name", ""), "")
            )
            if profile not in (None, pod_profile) and get(container, *path) is None:
                containers[index] = with_(container, path, profile)
                pod = with_(pod, ("spec", field), containers)
    return pod


def _profile_for(annotation: str) -> Obj | None:
    if annotation.startswith("localhost/") and annotation != "localhost/":
        return Obj(type="Localhost", localhostProfile=annotation.removeprefix("localhost/"))
    type_ = {"unconfined": "Unconfined", "runtime/default": "RuntimeDefault"}.get(annotation)
    return Obj(type=type_) if type_ else None
