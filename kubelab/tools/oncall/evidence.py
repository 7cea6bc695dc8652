"""Read from a node what its API objects leave out: logs, commands and open ports."""

from __future__ import annotations

import re
import shlex

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.explain.health.problems import Problem
from kubelab.explain.readers.transitions import (
    describe_memory_limit,
    get_container,
    list_container_statuses,
)
from kubelab.explain.records.holds import find_subject
from kubelab.explain.records.logs import read_log
from kubelab.explain.sentences import unwrap_start_error
from kubelab.node.programs.fileserver import FileServer
from kubelab.node.runtime.resource_usage import own_program
from kubelab.node.runtime.work import LiveProgram
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.records.differences import CONTENTS, DATA, EMPTY_DATA

MAX_LOG_LINES = 3
MAX_LINE_LENGTH = 300
KLOG_ERROR = re.compile(r": [EF]\d{4} ")
MANIFESTS = "/etc/kubernetes/manifests"


def list_evidence(cluster: ClusterLike, problem: Problem) -> list[str]:
    """Return the facts that may show why a container or a component has a problem."""
    facts, root = _read_symptom(cluster, problem.last_symptom), problem.root
    if setting := root.setting:
        if setting.setting not in (CONTENTS, DATA, EMPTY_DATA):
            old, new = (_shorten(one or "not set") for one in (setting.generated, setting.actual))
            facts.insert(0, f"in {setting.file}, it was {old} and is now {new}")
        facts += filter(None, [_shorten(root.detail)])
    return facts


def _read_symptom(cluster: ClusterLike, root: Problem) -> list[str]:
    if root.setting:
        return []
    if root.subject.kind == "component":
        return read_component(cluster, root.subject.key)
    if root.reason == "NotReady" and not root.cause:
        return read_component(cluster, f"kubelet/{root.subject.key}")
    pod = find_subject(cluster.moment(), root.subject) if root.subject.kind == "Pod" else None
    if pod is None or not (container := find_container(pod, root)):
        return []
    name, facts = container["name"], []
    if root.values.get("exit_reason") == "OOMKilled":
        return [f"it runs out of memory (OOMKilled), and {describe_memory_limit(container)}"]
    if probe := get(container, f"{root.values.get('probe')}Probe"):
        delay = probe.get("initialDelaySeconds", 0)
        facts.append(f"the probe starts after {delay} s and {_describe_probe(probe)}")
        statuses = list_container_statuses(pod)
        if any(one["name"] == name and get(one, "state", "running") for one in statuses):
            facts += filter(None, [describe_open_ports(cluster, pod)])
    elif root.reason in ("crash back-off", "restarts", "init container", "failed"):
        if command := [*container.get("command", ()), *container.get("args", ())]:
            facts.append(f"container {name} runs: {_shorten(shlex.join(command))}")
        if root.values.get("exit_code") == 0:
            facts.append("its program finishes, and restartPolicy Always restarts it even so")
    else:
        return []
    node = get(pod, "spec", "nodeName", default="")
    facts += _quote(read_log(cluster, node, namespace_of(pod), name_of(pod), name))
    is_forbidden = any(" is forbidden: User " in fact for fact in facts)
    return facts + (_list_near_bindings(cluster, pod) if is_forbidden else [])


def find_container(pod: Obj, problem: Problem) -> Obj | None:
    """Return the container that a problem is about, or else the first that is not ready."""
    name = problem.values.get("container")
    for status in () if name else list_container_statuses(pod):
        if not status.get("ready") and get(status, "state", "terminated", "exitCode") != 0:
            name = name or status["name"]
    return get_container(pod, name) or None


def _list_near_bindings(cluster: ClusterLike, pod: Obj) -> list[str]:
    """Name the RoleBindings that miss a pod's ServiceAccount only by a namespace."""
    space, account = namespace_of(pod), get(pod, "spec", "serviceAccountName")
    return [
        f"RoleBinding {key_of(binding)} grants permissions in namespace {namespace_of(binding)} to "
        f"ServiceAccount {other}/{account}, and the pod runs as {space}/{account}"
        for binding in cluster.moment().list("RoleBinding")
        for row in binding.get("subjects") or ()
        if (row["kind"], row["name"]) == ("ServiceAccount", account)
        and ((other := row.get("namespace") or namespace_of(binding)) == space)
        != (namespace_of(binding) == space)
    ]


def _describe_probe(probe: Obj) -> str:
    if action := probe.get("httpGet"):
        return f"requests {action.get('path', '/')} on port {action['port']}"
    if action := probe.get("tcpSocket") or probe.get("grpc"):
        return f"connects to port {action['port']}"
    return f"runs: {_shorten(shlex.join(get(probe, 'exec', 'command', default=())))}"


def describe_open_ports(cluster: ClusterLike, pod: Obj) -> str:
    """Say which ports a pod listens on, or return "" if that is unknown."""
    kernel = cluster.world.components.get(f"kernel/{get(pod, 'spec', 'nodeName')}")
    if kernel is None or cluster.imported is not None:
        return ""
    ports = [key[1:] for key, one in kernel.listeners.items() if one.pod == key_of(pod)]
    names = [f"{port or 'any port'}/{protocol}" for protocol, port in sorted(set(ports))]
    return f"{name_of(pod)} listens on {join_names(names, 6, empty='no port')}"


def is_loopback_only(cluster: ClusterLike, pod: Obj, port: int) -> bool:
    """Check whether the server on a pod's port accepts requests only from inside the pod."""
    runtime = cluster.world.components.get(f"runtime/{get(pod, 'spec', 'nodeName')}")
    for container in runtime.containers.values() if runtime else ():
        process, program = container.process, own_program(container.program)
        if container.running and container.pod == key_of(pod) and ("TCP", port) in process.ports:
            if isinstance(program, (FileServer, LiveProgram)):
                return not program.accepts(process, port, "")
    return False


def read_component(cluster: ClusterLike, name: str) -> list[str]:
    """Say why a component of a kubeadm cluster is down."""
    if "runtime/control-plane" not in cluster.world.components:
        return []
    # Imported lazily, because only kubeadm clusters need it.
    from kubelab.node.kubeadm.processes import locate_manifest

    role, _, node = name.partition("/")
    if role in ("kubelet", "runtime"):
        unit = "kubelet" if role == "kubelet" else "containerd"
        lines = _run(cluster, node, f"journalctl -u {unit} | tail -n 12")
        return _quote([line.partition("] ")[2] for line in lines if KLOG_ERROR.search(line)][-1:])
    node, file = locate_manifest(name)
    if not file:
        return []
    if file not in _run(cluster, node, f"ls -1 {MANIFESTS}"):
        return [f"its manifest {MANIFESTS}/{file} is missing on {node}"]
    program = file.removesuffix(".yaml")
    lines = _quote(read_log(cluster, node, "kube-system", f"{program}-{node}", program))
    return [f"it runs as a static pod from {MANIFESTS}/{file} on {node}", *lines]


def _run(cluster: ClusterLike, node: str, command: str) -> list[str]:
    """Run a command on a copy of a node, and return its lines. A node that is down has none."""
    from kubelab.network.podclient import run_node_command

    try:
        return run_node_command(cluster.fork(), node, command).splitlines()
    except (ValueError, TimeoutError):
        return []


def _quote(lines: list[str]) -> list[str]:
    return [f"log: {_shorten(unwrap_start_error(line))}" for line in lines[-MAX_LOG_LINES:]]


def _shorten(text: str) -> str:
    text = " ".join(text.split())
    return text if len(text) <= MAX_LINE_LENGTH else f"{text[:MAX_LINE_LENGTH]}…"
