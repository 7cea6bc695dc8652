"""Read from a node what its API objects leave out: logs and commands."""

from __future__ import annotations

import re

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get, name_of, namespace_of
from kubelab.explain.health.clues import (
    EXITS,
    find_container,
    format_command,
    list_clues,
)
from kubelab.explain.health.faults import name_stale_components
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.readers.transitions import (
    describe_memory_limit,
)
from kubelab.explain.records.holds import find_subject
from kubelab.explain.records.logs import read_exit_message, read_log
from kubelab.explain.sentences import unwrap_start_error
from kubelab.sim.records.differences import CONTENTS, DATA, EMPTY_DATA
from kubelab.sim.records.reason_names import Reason

MAX_LOG_LINES = 3
MAX_LINE_LENGTH = 300
KLOG_ERROR = re.compile(r": [EF]\d{4} ")
MANIFESTS = "/etc/kubernetes/manifests"


def list_evidence(problems: Problems, problem: Problem) -> list[str]:
    """Return the facts that may show why a container or a component has a problem."""
    symptom, root = problem.last_symptom, problem.root
    facts = [*list_clues(problems, symptom), *_read_symptom(problems, symptom)]
    if setting := root.setting:
        if setting.setting not in (CONTENTS, DATA, EMPTY_DATA):
            old, new = (_shorten(one or "not set") for one in (setting.generated, setting.actual))
            facts.insert(0, f"in {setting.file}, it was {old} and is now {new}")
        facts += filter(None, [_shorten(root.detail)])
    return facts


def _read_symptom(problems: Problems, root: Problem) -> list[str]:
    cluster = problems.cluster
    if root.setting:
        return []
    if root.reason == Reason.STALE_CACHE:
        stale = (one.component for one in problems.outages.stale_objects)
        names = name_stale_components(stale, cluster.world)
        return [f"a restore sends no watch events, so these differ from etcd: {', '.join(names)}"]
    if root.subject.kind == "component":
        return read_component(cluster, root.subject.key)
    if root.reason == Reason.NOT_READY and not root.cause:
        return read_component(cluster, f"kubelet/{root.subject.key}")
    pod = find_subject(cluster.moment(), root.subject) if root.subject.kind == "Pod" else None
    if pod is None or not (container := find_container(pod, root)):
        return []
    name, facts = container["name"], []
    if root.values.get("exit_reason") == "OOMKilled":
        return [f"it runs out of memory (OOMKilled), and {describe_memory_limit(container)}"]
    if root.reason in EXITS:
        if command := format_command(cluster, pod, container):
            facts.append(f"container {name} runs: {command}")
    elif "probe" not in root.values or root.reason == Reason.PROBE_ERROR:
        return []
    node = get(pod, "spec", "nodeName", default="")
    facts += _quote(read_log(cluster, node, namespace_of(pod), name_of(pod), name))
    if root.reason in EXITS and (message := read_exit_message(cluster, pod, name)[0]):
        facts.append(f"status: {_shorten(message)}")
    return facts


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
    # Without an API server, only the runtime knows why a program could not start.
    runtime = cluster.world.components[f"runtime/{node}"]
    status = runtime.find("kube-system", f"{program}-{node}", program)
    if not lines and status and status.message:
        lines = [f"status: {_shorten(unwrap_start_error(status.message))}"]
    return [f"it runs as a static pod from {MANIFESTS}/{file} on {node}", *lines]


def _run(cluster: ClusterLike, node: str, command: str) -> list[str]:
    """Run a command on a copy of a node, and return its lines. A node that is down has none."""
    from kubelab.network.podclient import run_node_command

    try:
        return run_node_command(cluster.fork(), node, command).splitlines()
    except (ValueError, TimeoutError):
        return []


def _quote(lines: list[str]) -> list[str]:
    return [f"log: {_shorten(line)}" for line in lines[-MAX_LOG_LINES:]]


def _shorten(text: str) -> str:
    text = " ".join(text.split())
    return text if len(text) <= MAX_LINE_LENGTH else f"{text[:MAX_LINE_LENGTH]}…"
