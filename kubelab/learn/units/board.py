"""The table in notebook 02 that shows what still works when a component is stopped."""

from __future__ import annotations

from kubelab.api.errors import ApiError
from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds
from kubelab.learn.rendering import format_table


def is_responding(c: Cluster) -> bool:
    """Check on a fork whether web responds to a client."""
    try:
        return bool(c.fork().curl("default/client", "http://web/").status == 200)
    except (ApiError, ValueError):
        return False


def is_writable(c: Cluster) -> bool:
    """Check on a fork whether a write succeeds within three attempts, since real clients retry."""
    twin = c.fork()
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "probe-of-a-write"}}
    for _ in range(3):
        response = twin.request("POST", "/api/v1/namespaces/default/configmaps", body)
        if response.status in (201, 409):
            return True
        twin.run(5)
    return False


def board(c: Cluster, *parts: str) -> str:
    """Return a table of what works with each component stopped, using one fork for each row.

    When a kubelet is stopped, the new pod and the container restart are tested on its node.
    """
    rows = [
        [
            "stopped",
            "read",
            "write",
            "scaling",
            "new pod runs",
            "container restarts",
            "web responds",
        ]
    ]
    for part in parts:
        twin = c.fork()
        if part != "nothing":
            twin.faults.stop(part)
            twin.run(15)
        rows.append(
            [
                part,
                *(
                    "yes" if holds else "no"
                    for holds in _try_operations(twin, part.partition("/")[2])
                ),
            ]
        )
    note = "When a kubelet is stopped, the new pod and the restart are tested on its node."
    return "\n".join(
        [format_table(rows), *([note] if any("kubelet/" in part for part in parts) else [])]
    )


def _try_operations(c: Cluster, node: str) -> tuple[bool, ...]:
    reads = c.fork().request("GET", "/api/v1/namespaces/default/pods").ok
    return (
        reads,
        is_writable(c),
        _can_scale(c),
        _can_start_pod(c, node),
        _can_restart_container(c, node),
        is_responding(c),
    )


def _can_scale(c: Cluster) -> bool:
    twin = c.fork()
    path = "/apis/apps/v1/namespaces/default/deployments/web/scale"
    patch = {"Content-Type": "application/merge-patch+json"}
    response = twin.request("PATCH", path, {"spec": {"replicas": 4}}, patch)
    twin.run(10)
    return response.ok and len(twin.moment().list("Pod", "default", "app=web")) == 4


def _can_start_pod(c: Cluster, node: str) -> bool:
    twin = c.fork()
    where = {"nodeSelector": {"kubernetes.io/hostname": node}} if node else {}
    pod = worlds.build_pod("one-more", spec=where)
    response = twin.request("POST", "/api/v1/namespaces/default/pods", pod)
    twin.run(30)
    return response.ok and any(
        checks.is_ready_and_active(p)
        for p in twin.moment().list("Pod", "default")
        if name_of(p) == "one-more"
    )


def _can_restart_container(c: Cluster, node: str) -> bool:
    twin = c.fork()
    pods = twin.moment().list("Pod", "default", "app=web")
    pod = next((one for one in pods if get(one, "spec", "nodeName") == node), pods[0])
    container = pod["spec"]["containers"][0]["name"]
    address = get(pod, "status", "podIP")
    twin.faults.kill_container(f"default/{name_of(pod)}", container)
    twin.run(30)
    return bool(
        twin.connect("default/client", address, 8080).status == 200
        or not twin.connect("default/client", address, 8080).error
    )
