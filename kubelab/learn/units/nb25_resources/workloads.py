"""Pods that use a known amount of CPU or memory, and readings of what became of them."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.api.quantity import milli_value
from kubelab.cluster import Cluster
from kubelab.learn import worlds

METRICS_PATH = "/apis/metrics.k8s.io/v1beta1/namespaces/default/pods"


def build_cpu_hog(name: str, request: str, limit: str = "") -> dict[str, Any]:
    """Return a pod that tries to keep four CPUs busy."""
    return _build_stress_pod(name, ["--cpu", "4"], "cpu", request, limit)


def build_memory_hog(
    name: str, mebibytes: int, request: str = "", limit: str = "", priority_class: str = ""
) -> dict[str, Any]:
    """Return a pod that allocates memory and holds on to it."""
    options = ["--vm", "1", "--vm-bytes", f"{mebibytes}M", "--vm-hang", "0"]
    return _build_stress_pod(name, options, "memory", request, limit, priority_class)


def _build_stress_pod(
    name: str, options: list[str], resource: str, request: str, limit: str, priority_class: str = ""
) -> dict[str, Any]:
    amounts = {"requests": request, "limits": limit}
    return worlds.build_pod(
        name,
        image="polinux/stress",
        command=["stress", *options],
        resources={field: {resource: amount} for field, amount in amounts.items() if amount},
        spec={"priorityClassName": priority_class} if priority_class else {},
    )


def measure_cpu(c: Cluster) -> dict[str, int]:
    """Return the millicores that each pod uses, as `kubectl top` reports them."""
    metrics = c.fork().request("GET", METRICS_PATH).body
    return {
        name_of(pod): sum(milli_value(container["usage"]["cpu"]) for container in pod["containers"])
        for pod in get(metrics, "items", default=())
    }


def list_evicted(c: Cluster) -> list[str]:
    """Return the names of the pods that a kubelet has evicted."""
    pods = c.moment().list("Pod", "default")
    return [name_of(pod) for pod in pods if get(pod, "status", "reason") == "Evicted"]
