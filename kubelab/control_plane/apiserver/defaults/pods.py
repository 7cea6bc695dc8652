"""Defaults for pods and pod templates.

Templates get the same defaults as pods, with three exceptions that apply only to pods: copying
limits to requests, filling in host ports, and enabling service links.

Upstream: pkg/apis/core/v1/defaults.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.helpers.podresources import format_amount, get_pod_requests
from kubelab.api.helpers.podspecs import get_representative_spec
from kubelab.control_plane.apiserver.defaults.helpers import (
    fill_unset,
    fill_zero,
    map_field,
    map_items,
    set_field,
)
from kubelab.sim.tree import EMPTY, Arr, Obj, freeze, memoize_by_identity, merge_fields

CONTAINER = freeze(
    {
        "resources": {},
        "terminationMessagePath": "/dev/termination-log",
        "terminationMessagePolicy": "File",
    }
)
POD_SPEC = freeze(
    {
        "restartPolicy": "Always",
        "terminationGracePeriodSeconds": 30,
        "dnsPolicy": "ClusterFirst",
        "securityContext": {},
        "schedulerName": "default-scheduler",
    }
)
PROBE = freeze(
    {
        "timeoutSeconds": 1,
        "periodSeconds": 10,
        "successThreshold": 1,
        "failureThreshold": 3,
    }
)
HTTP_GET = Obj({"path": "/", "scheme": "HTTP"})
PROTOCOL = Obj({"protocol": "TCP"})
MODE = Obj({"defaultMode": 420})
API_VERSION = Obj({"apiVersion": "v1"})
DIVISOR = Obj({"divisor": "0"})
CLAIM_SPEC = Obj({"volumeMode": "Filesystem", "resources": EMPTY})
GROUP = Obj({"apiGroup": None})
VALUE = Obj({"value": ""})

# Defaults for each volume source.
SOURCES: dict[str, Obj] = {
    "hostPath": Obj({"type": ""}),
    "secret": MODE,
    "configMap": MODE,
    "iscsi": Obj({"iscsiInterface": "default", "lun": 0}),
    "rbd": Obj({"pool": "rbd", "user": "admin", "keyring": "/etc/ceph/keyring"}),
    "azureDisk": Obj(
        {"cachingMode": "ReadWrite", "kind": "Shared", "fsType": "ext4", "readOnly": False}
    ),
    "scaleIO": Obj({"storageMode": "ThinProvisioned", "fsType": "xfs"}),
}


def set_defaults_pod(obj: Obj) -> Obj:
    """Apply defaults to a Pod's spec and status."""
    obj = map_field(obj, "spec", _set_defaults_spec_if_needed)
    return map_field(obj, "status", _set_defaults_pod_status)  # type: ignore[no-any-return]


def _set_defaults_pod_status(status: Any) -> Any:
    return map_field(status, "conditions", _set_defaults_conditions)


@memoize_by_identity
def _set_defaults_conditions(conditions: Any) -> Any:
    """Give each condition a lastProbeTime, which is null if it was never probed."""
    if all("lastProbeTime" in condition for condition in conditions):
        return conditions
    return Arr([fill_unset(condition, Obj({"lastProbeTime": None})) for condition in conditions])


def _set_defaults_spec_if_needed(spec: Any) -> Any:
    """Apply defaults to a pod's spec, skipping the work if an equivalent spec needs none."""
    representative = get_representative_spec(spec)
    return (
        spec
        if _set_defaults_spec_of_pod(representative) is representative
        else _set_defaults_spec_of_pod(spec)
    )


@memoize_by_identity
def _set_defaults_spec_of_pod(spec: Any) -> Any:
    spec = map_items(set_defaults_pod_spec(spec), "containers", _default_requests_to_limits)
    spec = map_items(spec, "initContainers", _default_requests_to_limits)
    if spec.get("resources"):
        spec = set_field(spec, "resources", _default_pod_requests(spec))
    if spec.get("hostNetwork"):
        spec = map_items(spec, "containers", _default_host_network_ports)
        spec = map_items(spec, "initContainers", _default_host_network_ports)
    return fill_unset(spec, _LINKS)


_LINKS = Obj({"enableServiceLinks": True})


def _default_requests_to_limits(container: Any) -> Any:
    """Default missing requests to the limits."""
    resources = container["resources"]
    limits, requests = resources.get("limits"), resources.get("requests") or EMPTY
    if not limits or all(name in requests for name in limits):
        return container
    return set_field(
        container, "resources", set_field(resources, "requests", Obj({**limits, **requests}))
    )


def _default_pod_requests(spec: Any) -> Any:
    """Default pod-level requests to the containers' total, or else to the pod-level limits."""
    resources = spec["resources"]
    requests, limits = dict(resources.get("requests") or ()), resources.get("limits") or EMPTY
    for name, amount in get_pod_requests({"spec": spec}, pod_level=False, overhead=False).items():
        if name in ("cpu", "memory"):
            requests.setdefault(name, format_amount(name, amount))
    for name, limit in limits.items():
        requests.setdefault(name, limit)
    if requests == (resources.get("requests") or EMPTY):
        return resources
    return set_field(resources, "requests", Obj(requests))


def _default_host_network_ports(container: Any) -> Any:
    return map_items(container, "ports", _default_host_port)


def _default_host_port(port: Any) -> Any:
    return fill_zero(port, Obj({"hostPort": port["containerPort"]}))


def set_defaults_pod_template(obj: Any) -> Any:
    """Apply the defaults of a PodTemplateSpec."""
    return map_field(fill_unset(obj, Obj({"metadata": EMPTY})), "spec", set_defaults_pod_spec)


@memoize_by_identity
def set_defaults_pod_spec(spec: Any) -> Any:
    """Apply PodSpec defaults and keep `serviceAccount` in sync with `serviceAccountName`."""
    spec = fill_unset(spec, POD_SPEC)
    account = spec.get("serviceAccountName") or spec.get("serviceAccount")
    if account and (spec.get("serviceAccountName"), spec.get("serviceAccount")) != (account,) * 2:
        spec = merge_fields(spec, serviceAccountName=account, serviceAccount=account)
    spec = map_items(spec, "volumes", set_defaults_volume)
    spec = map_items(spec, "initContainers", set_defaults_container)
    spec = map_items(spec, "containers", set_defaults_container)
    return map_items(spec, "ephemeralContainers", set_defaults_container)


def set_defaults_container(obj: Any) -> Any:
    """Apply the defaults of a regular, init or ephemeral container."""
    obj = fill_unset(obj, CONTAINER)
    if not obj.get("imagePullPolicy"):
        obj = set_field(obj, "imagePullPolicy", default_pull_policy(obj.get("image") or ""))
    obj = map_items(obj, "ports", lambda port: fill_unset(port, PROTOCOL))
    obj = map_items(obj, "env", _set_defaults_env_var)
    for name in ("livenessProbe", "readinessProbe", "startupProbe"):
        obj = map_field(obj, name, _set_defaults_probe)
    return map_field(obj, "lifecycle", _set_defaults_lifecycle)


def default_pull_policy(image: str) -> str:
    """Return Always for the `latest` tag or an image without a tag or digest, else IfNotPresent."""
    name, _, digest = image.partition("@")
    tag = name.rpartition("/")[2].partition(":")[2]
    return "Always" if tag == "latest" or (not tag and not digest) else "IfNotPresent"


def _set_defaults_env_var(variable: Any) -> Any:
    return map_field(variable, "valueFrom", _set_defaults_field_reference)


def _set_defaults_field_reference(source: Any) -> Any:
    """Default a field reference in an environment variable or downward API volume."""
    source = map_field(source, "fieldRef", lambda ref: fill_unset(ref, API_VERSION))
    return map_field(source, "resourceFieldRef", lambda ref: fill_unset(ref, DIVISOR))


def _set_defaults_probe(probe: Any) -> Any:
    return _set_defaults_handler(fill_zero(probe, PROBE))


def _set_defaults_handler(handler: Any) -> Any:
    handler = map_field(handler, "httpGet", _set_defaults_http_get)
    return map_field(handler, "grpc", lambda grpc: fill_unset(grpc, Obj({"service": ""})))


def _set_defaults_http_get(action: Any) -> Any:
    return map_items(
        fill_unset(action, HTTP_GET), "httpHeaders", lambda header: fill_unset(header, VALUE)
    )


def _set_defaults_lifecycle(lifecycle: Any) -> Any:
    return map_field(
        map_field(lifecycle, "postStart", _set_defaults_handler), "preStop", _set_defaults_handler
    )


def set_defaults_volume(obj: Any) -> Any:
    """Apply volume defaults. A volume without a source becomes an emptyDir."""
    if len(obj) == 1 and "name" in obj:
        return set_field(obj, "emptyDir", EMPTY)
    for source, defaults in SOURCES.items():
        if source in obj:
            obj = set_field(obj, source, fill_unset(obj[source], defaults))
    obj = map_field(
        obj,
        "downwardAPI",
        lambda held: map_items(fill_unset(held, MODE), "items", _set_defaults_field_reference),
    )
    obj = map_field(obj, "projected", _set_defaults_projected_volume)
    if image_reference := (obj.get("image") or EMPTY).get("reference"):
        policy = Obj({"pullPolicy": default_pull_policy(image_reference)})
        obj = map_field(obj, "image", lambda held: fill_unset(held, policy))
    return map_field(
        obj,
        "ephemeral",
        lambda held: map_field(held, "volumeClaimTemplate", _set_defaults_claim_template),
    )


def _set_defaults_projected_volume(source: Any) -> Any:
    return map_items(fill_unset(source, MODE), "sources", _set_defaults_volume_projection)


def _set_defaults_volume_projection(source: Any) -> Any:
    source = map_field(
        source,
        "serviceAccountToken",
        lambda token: fill_unset(token, Obj({"expirationSeconds": 3600})),
    )
    return map_field(
        source, "downwardAPI", lambda api: map_items(api, "items", _set_defaults_field_reference)
    )


def _set_defaults_claim_template(claim_template: Any) -> Any:
    return map_field(
        fill_unset(claim_template, Obj({"metadata": EMPTY})), "spec", set_defaults_claim_spec
    )


def set_defaults_claim_spec(spec: Any) -> Any:
    """Apply the defaults of a PersistentVolumeClaimSpec."""
    spec = fill_unset(spec, CLAIM_SPEC)
    for source in ("dataSource", "dataSourceRef"):
        spec = map_field(spec, source, lambda held: fill_unset(held, GROUP))
    return spec
