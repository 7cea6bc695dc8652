"""Container logs as files under a node's /var/log.

The files are generated on demand, when a command in the node's shell might read them.

Upstream: the container runtime writes the files and the kubelet links them (`legacy.go` in
pkg/kubelet/kuberuntime).
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from kubelab.sim.kernel import to_datetime

if TYPE_CHECKING:
    from kubelab.node.runtime.cri.container import Container

PODS, CONTAINERS = "/var/log/pods", "/var/log/containers"


def get_log_path(held: Container) -> str:
    """Return the path of a container's log, relative to /var/log/pods."""
    config, pod = held.config, held.sandbox.config
    return f"{pod.namespace}_{pod.name}_{pod.uid}/{config.name}/{config.attempt}.log"


def format_timestamp(ns: int) -> str:
    """Format a timestamp as container runtimes do."""
    return f"{to_datetime(ns):%Y-%m-%dT%H:%M:%S}.{ns % 1_000_000_000:09d}Z"


def format_log(held: Container) -> str:
    """Return a container's log in the CRI log format."""
    lines = held.read_log()
    return "".join(
        f"{format_timestamp(ns)} {_detect_stream(text)} F {text}\n" for ns, text in lines
    )


def _detect_stream(text: str) -> str:
    """Return the stream of a log line. Kubernetes components log to stderr."""
    return "stderr" if text[:1] in tuple("IWEF") and text[1:5].isdigit() else "stdout"


def build_log_volumes(containers: Iterable[Container]) -> dict[str, dict[str, str]]:
    """Return the contents of /var/log/pods and /var/log/containers."""
    pods: dict[str, str] = {}
    links: dict[str, str] = {}
    for container in containers:
        pod = container.sandbox.config
        if pod.uid:
            name = f"{pod.name}_{pod.namespace}_{container.config.name}-{container.id}.log"
            pods[get_log_path(container)] = links[name] = format_log(container)
    return {PODS: pods, CONTAINERS: links}
