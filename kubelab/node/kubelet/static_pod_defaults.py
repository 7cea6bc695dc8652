"""Default values for static pods.

The API server applies defaults to its pods, but the kubelet must do so itself for a manifest on
disk. Only the fields that the kubelet reads are defaulted here; the API server defaults the rest on
the mirror pod.

Upstream: SetObjectDefaults_Pod in pkg/apis/core/v1, called from pkg/kubelet/config/common.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import Obj, freeze, get
from kubelab.node.runtime import images

SOURCE = "kubernetes.io/config.source"
PROBE_DEFAULTS = {
    "timeoutSeconds": 1,
    "periodSeconds": 10,
    "successThreshold": 1,
    "failureThreshold": 3,
}


def is_static(pod: Obj) -> bool:
    """Check whether a pod comes from a manifest file on the node."""
    return bool(get(pod, "metadata", "annotations", SOURCE, default="api") == "file")


def apply_defaults(spec: Obj) -> Obj:
    """Return a pod spec with defaults applied."""
    result: dict[str, Any] = {
        "restartPolicy": "Always",
        "terminationGracePeriodSeconds": 30,
        "dnsPolicy": "ClusterFirst",
        "enableServiceLinks": True,
        "securityContext": {},
        "schedulerName": "default-scheduler",
        **spec,
    }
    for field in ("containers", "initContainers"):
        if result.get(field):
            result[field] = [_default_container(item) for item in result[field]]
    return freeze(result)  # type: ignore[no-any-return]


def _default_container(container: Obj) -> dict[str, Any]:
    result: dict[str, Any] = {
        "imagePullPolicy": default_pull_policy(container.get("image", "")),
        "terminationMessagePath": "/dev/termination-log",
        "terminationMessagePolicy": "File",
        "resources": {},
        **container,
    }
    limits = result["resources"].get("limits") or {}
    if limits:
        requests = {**limits, **(result["resources"].get("requests") or {})}
        result["resources"] = {**result["resources"], "requests": requests}
    for name in ("livenessProbe", "readinessProbe", "startupProbe"):
        if result.get(name):
            result[name] = _default_probe(result[name])
    return result


def _default_probe(probe: Obj) -> dict[str, Any]:
    result: dict[str, Any] = {**PROBE_DEFAULTS, **probe}
    if "httpGet" in result:
        result["httpGet"] = {"path": "/", "scheme": "HTTP", **result["httpGet"]}
    return result


def default_pull_policy(image: str) -> str:
    """Return the default pull policy for an image."""
    try:
        reference = images.parse(image)
    except images.InvalidName:
        return "IfNotPresent"
    latest = reference.tag == "latest" or not (reference.tag or reference.digest)
    return "Always" if latest else "IfNotPresent"
