"""Read what a container has logged, which is the only record of why its program fails."""

from __future__ import annotations

import re

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.explain.records.secrets import mask_secrets
from kubelab.explain.sentences import unwrap_start_error

MAX_READ_LINES = 20
# The reasons with which containerd and Docker end a container whose program could not start.
START_ERRORS = ("StartError", "ContainerCannotRun")
ERROR_LINE = re.compile(r"\b(error|forbidden|denied|refused|failed|unauthorized)\b", re.IGNORECASE)
# A sentence that goes on in an indented line, which a frame of a stack trace does not.
WRAP = re.compile(r"(?<=[a-z])\n +(?!at |from )(?=[a-z-]+ [a-z])")
# How clients report a failed lookup or request, often without any of the words above.
NETWORK_ERROR = re.compile(
    r"bad address|(not|n't|unable to|failed to) (resolve|connect|find .*: )|connection refused"
    r"|timed out|no route to host|name or service not known|returned error",
    re.IGNORECASE,
)


def read_log(cluster: ClusterLike, node: str, space: str, pod: str, container: str) -> list[str]:
    """Return the last distinct lines of a container's log, or of the log of its previous run."""
    runtime = cluster.world.components.get(f"runtime/{node}")
    for previous in (False, True) if runtime and getattr(cluster, "imported", None) is None else ():
        if status := runtime.find(space, pod, container, previous=previous):
            start = max(runtime.count_log_lines(status.id) - MAX_READ_LINES, 0)
            lines = [line for _, line in runtime.logs(status.id, start) if line.strip()]
            if lines:
                place = Obj(metadata=Obj(namespace=space), spec=Obj(nodeName=node))
                text = mask_secrets(cluster, place, "\n".join(lines), status.asked_image)
                return list(dict.fromkeys(WRAP.sub(" ", text).split("\n")[::-1]))[::-1]
    return []


def read_exit_message(cluster: ClusterLike, pod: Obj, container: str) -> tuple[str, bool]:
    """Return the message in the status of a container's last run, and whether that never started.

    `kubectl describe pod` shows it, and `kubectl logs` does not.
    """
    fields = ("initContainerStatuses", "containerStatuses")
    for status in (one for field in fields for one in get(pod, "status", field, default=())):
        ended = get(status, "state", "terminated") or get(status, "lastState", "terminated")
        if status["name"] == container and ended:
            message = mask_secrets(cluster, pod, unwrap_start_error(ended.get("message", "")))
            return message.removesuffix(": unknown"), ended.get("reason") in START_ERRORS
    return "", False


def read_errors(
    cluster: ClusterLike, pod: Obj, container: Obj, last: int = MAX_READ_LINES
) -> list[str]:
    """Return those of the last lines of a container's log that report an error."""
    place = get(pod, "spec", "nodeName"), namespace_of(pod), name_of(pod), container["name"]
    lines = read_log(cluster, *place)[-last:]
    errors = list(filter(ERROR_LINE.search, lines))
    # A client's error names the host, which in a task may be what the learner has to find.
    if not errors and not cluster.history.hides_causes:
        errors = list(filter(NETWORK_ERROR.search, lines[-1:]))
    return errors
