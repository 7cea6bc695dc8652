"""kubectl drain: cordon a node and evict its pods.

Upstream: k8s.io/kubectl/pkg/cmd/drain.
"""

from __future__ import annotations

from kubelab.api import kinds, selectors
from kubelab.api.errors import ApiError
from kubelab.api.formats.durations import format_go
from kubelab.api.objects import (
    Obj,
    annotations_of,
    controller_of,
    get,
    name_of,
    namespace_of,
    uid_of,
)
from kubelab.sim.kernel import SECOND
from kubelab.tools.kubectl.cmd.cordon import select_nodes, set_unschedulable
from kubelab.tools.kubectl.errors import build_usage_error, make_command_error
from kubelab.tools.kubectl.paths import build_resource_path
from kubelab.tools.kubectl.session import Session, get_dry_run_suffix

POD = kinds.get_by_qualified_name("v1/Pod")
# The time allowed to see that a pod is gone after other pods have used up the timeout.
MIN_WAIT_SECONDS = 1


REASONS = {
    "local": "cannot delete Pods with local storage (use --delete-emptydir-data to override)",
    "daemon": "cannot delete DaemonSet-managed Pods (use --ignore-daemonsets to ignore)",
    "alone": "cannot delete Pods that declare no controller (use --force to override)",
}


def drain(session: Session, args: list[str]) -> None:
    """Run `kubectl drain`."""
    if args and session.flags.has("selector"):
        raise build_usage_error("drain", "cannot specify both a node name and a --selector option")
    try:
        selectors.parse_labels(session.flags.get_string("pod-selector"))
    except selectors.SelectorError:
        raise make_command_error(
            "--pod-selector=<pod_selector> must be a valid label selector"
        ) from None
    nodes = select_nodes(session, args)
    for target, node in nodes:
        set_unschedulable(session, target, node, True)
    pending: dict[str, list[str]] = {}
    for target, node in nodes:
        leaving, refused = _get_pods_for_deletion(session, name_of(node))
        errors = [
            f"{text}: {', '.join(refused[reason])}"
            for reason, text in REASONS.items()
            if reason in refused
        ] or _remove_pods(session, name_of(node), leaving)
        if errors:
            pending[name_of(node)] = errors
            session.record_failure(
                make_command_error(
                    f'unable to drain node "{name_of(node)}" due to error: '
                    f"{_aggregate_errors(errors)}, continuing command..."
                )
            )
        else:
            session.print(f"{target.shown} drained{get_dry_run_suffix(session)}")
    if pending:
        session.warn("There are pending nodes to be drained:")
        # Print one line per reason for a single node, and one line per node otherwise.
        texts = [_aggregate_errors(reasons) for reasons in pending.values()]
        if len(pending) == 1:
            [texts] = pending.values()
        for line in (*(f" {name}" for name in pending), *texts):
            session.warn(line)


def _aggregate_errors(texts: list[str]) -> str:
    """Join errors in the format of Go's aggregate errors."""
    return texts[0] if len(texts) == 1 else f"[{', '.join(texts)}]"


def _get_pods_for_deletion(session: Session, node: str) -> tuple[list[Obj], dict[str, list[str]]]:
    """Return the pods to evict, and the pods that block the drain grouped by reason."""
    flags = session.flags
    leaving: list[Obj] = []
    refused: dict[str, list[str]] = {}
    warned: dict[str, list[str]] = {}
    for pod in session.list(POD, "", flags.get_string("pod-selector"), f"spec.nodeName={node}"):
        name, owner = f"{namespace_of(pod)}/{name_of(pod)}", controller_of(pod)
        ended = get(pod, "status", "phase") in ("Succeeded", "Failed")
        if "kubernetes.io/config.mirror" in annotations_of(pod):
            continue
        if owner is not None and owner["kind"] == "DaemonSet" and not ended:
            if flags.on("ignore-daemonsets"):
                warned.setdefault("ignoring DaemonSet-managed Pods", []).append(name)
            else:
                refused.setdefault("daemon", []).append(name)
            continue
        scratch = any("emptyDir" in v for v in get(pod, "spec", "volumes", default=()))
        if scratch and not ended and not flags.on("delete-emptydir-data"):
            refused.setdefault("local", []).append(name)
        elif owner is None and not ended and not flags.on("force"):
            refused.setdefault("alone", []).append(name)
        else:
            if owner is None and not ended:
                warned.setdefault("deleting Pods that declare no controller", []).append(name)
            leaving.append(pod)
    if warned and not refused:
        texts = [f"{what}: {', '.join(names)}" for what, names in warned.items()]
        session.warn(f"Warning: {'; '.join(texts)}")
    return leaving, refused


def _remove_pods(session: Session, node: str, pods: list[Obj]) -> list[str]:
    """Evict a node's pods and wait for them to terminate. Return an error for each that remains."""
    timeout = session.parse_timeout(session.flags.get_string("timeout"))
    deadline = session.now_ns + timeout * SECOND
    evicted, errors = _evict_pods(session, pods, deadline, timeout)
    for pod in evicted:
        if not _wait_for_deletion(session, pod, deadline):
            errors[uid_of(pod)] = (
                f'error when waiting for pod "{name_of(pod)}" in namespace "{namespace_of(pod)}" '
                "to terminate: context deadline exceeded"
            )
    remaining = [pod for pod in pods if uid_of(pod) in errors]
    texts = [errors[uid_of(pod)] for pod in remaining]
    if remaining:
        session.warn(
            f'There are pending pods in node "{node}" when an error occurred: '
            f"{_aggregate_errors(texts)}"
        )
        for pod in remaining:
            session.warn(f"pod/{name_of(pod)}")
    return texts


def _evict_pods(
    session: Session, pods: list[Obj], deadline: float, timeout: float
) -> tuple[list[Obj], dict[str, str]]:
    """Evict pods, retrying those that a disruption budget blocks.

    kubectl evicts in parallel, so a blocked pod does not delay the others, and all share a timeout.

    Returns:
        The evicted pods, and the errors of the others by UID.
    """
    dry_run = get_dry_run_suffix(session)
    is_local = session.flags.get_string("dry-run") == "client"
    evicted: list[Obj] = []
    errors: dict[str, str] = {}
    while pods:
        if is_local or not session.flags.on("disable-eviction"):
            for pod in pods:
                session.print(f"evicting pod {namespace_of(pod)}/{name_of(pod)}{dry_run}")
        if is_local:
            break
        blocked, is_late = [], session.now_ns > deadline
        for pod in pods:
            about = f'error when evicting pods/"{name_of(pod)}" -n "{namespace_of(pod)}"'
            if is_late:
                errors[uid_of(pod)] = f"{about}: global timeout reached: {format_go(timeout)}"
                continue
            try:
                _evict_pod(session, pod)
                if not dry_run:
                    evicted.append(pod)
            except ApiError as error:
                if error.code == 429:
                    session.warn(f"{about} (will retry after 5s): {error.status.get('message')}")
                    blocked.append(pod)
                else:
                    errors[uid_of(pod)] = f"{about}: {error.status.get('message')}"
        pods = blocked
        if pods:
            session.wait(POD, namespace_of(pods[0]), name_of(pods[0]), lambda pod: pod is None, 5)
    return evicted, errors


def _evict_pod(session: Session, pod: Obj) -> None:
    """Send one eviction request. With `--disable-eviction`, delete the pod despite any budget."""
    namespace, name = namespace_of(pod), name_of(pod)
    grace = session.flags.get_int("grace-period", -1)
    options: dict[str, object] = {"gracePeriodSeconds": grace} if grace >= 0 else {}
    if get_dry_run_suffix(session):
        options["dryRun"] = ["All"]
    body = {
        "apiVersion": "policy/v1",
        "kind": "Eviction",
        "metadata": {"name": name, "namespace": namespace},
        **({"deleteOptions": options} if options else {}),
    }
    try:
        with session.ignoring(404):
            if session.flags.on("disable-eviction"):
                session.call("DELETE", build_resource_path(POD, namespace, name), options or None)
            else:
                session.call("POST", build_resource_path(POD, namespace, name, "eviction"), body)
    except ApiError as error:
        if error.code != 404:
            raise


def _wait_for_deletion(session: Session, pod: Obj, deadline: float) -> bool:
    """Wait for an evicted pod to terminate, and return whether it did so before the deadline."""
    namespace, name, uid = namespace_of(pod), name_of(pod), uid_of(pod)

    def is_gone(found: Obj | None) -> bool:
        return found is None or uid_of(found) != uid

    remaining = max((deadline - session.now_ns) / SECOND, MIN_WAIT_SECONDS)
    if not session.wait(POD, namespace, name, is_gone, remaining):
        return False
    session.print(f"pod/{name} {'deleted' if session.flags.on('disable-eviction') else 'evicted'}")
    return True
