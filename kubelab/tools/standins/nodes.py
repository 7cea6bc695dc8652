"""The operations on nodes that several tools offer."""

from __future__ import annotations

import posixpath
import shlex

from kubelab.network import podclient
from kubelab.tools.standins.invocation import CommandError, NotSimulated
from kubelab.tools.standins.local_cluster import LocalCluster
from kubelab.tools.standins.tool import Session

READY_TIMEOUT_SECONDS = 60
MAX_FILE_BYTES = 500_000
# Lab sheets expect the Docker CLI on minikube's nodes. This script passes its commands to crictl.
DOCKER_PATH = "/usr/bin/docker"
DOCKER_SCRIPT = """\
#!/bin/sh
[ "$1" = container ] && shift
verb=$1
[ $# -gt 0 ] && shift
case $verb in
  ls) verb=ps ;;
  kill | restart) verb=stop ;;
  ps | images | logs | exec | inspect | stats | stop | rm | pull | rmi) ;;
  *) echo "kubelab: 'docker $verb' on a node is not simulated. Use crictl instead." >&2; exit 1 ;;
esac
echo "kubelab: Docker on a node is not simulated, so 'crictl $verb' runs instead." >&2
crictl "$verb" "$@"
"""


def run_checked(local: LocalCluster, node: str, command: str, stdin: str = "") -> str:
    """Run a command on a node and return its output. Raises CommandError if it fails."""
    text, status = podclient.run(local.cluster, node, command, stdin)
    if status:
        raise CommandError(text.rstrip(), status)
    return text


def write_node_file(local: LocalCluster, node: str, path: str, text: str) -> None:
    if len(text) > MAX_FILE_BYTES:
        raise CommandError(f"kubelab: files on a node are limited to {MAX_FILE_BYTES // 1000} KB.")
    folder = shlex.quote(posixpath.dirname(path) or ".")
    run_checked(local, node, f"mkdir -p {folder} && cat > {shlex.quote(path)}", text)


def install_docker(local: LocalCluster, node: str) -> None:
    """Give a node a `docker` command, unless it has one."""
    command = f"[ -e {DOCKER_PATH} ] || {{ cat > {DOCKER_PATH} && chmod +x {DOCKER_PATH}; }}"
    podclient.run(local.cluster, node, command, DOCKER_SCRIPT, is_setup=True)


def set_power(local: LocalCluster, node: str, *, is_on: bool) -> None:
    if is_on != local.is_powered_on(node):
        faults = local.cluster.faults
        (faults.start_node if is_on else faults.stop_node)(node)


def wait_for_node(session: Session, local: LocalCluster, node: str) -> None:
    def is_ready() -> bool:
        return local.is_node_ready(node)

    if not session.workstation.wait_until(local.cluster, is_ready, READY_TIMEOUT_SECONDS):
        raise CommandError(f"error: {node} is not ready after {READY_TIMEOUT_SECONDS} seconds")


def remove_node(local: LocalCluster, node: str) -> None:
    """Power a worker off for good, and delete its Node object."""
    if local.is_control_plane(node):
        raise NotSimulated("removing a control plane node", "Delete the whole cluster instead.")
    set_power(local, node, is_on=False)
    if local.find_object("Node", node) is not None:
        local.cluster.delete("Node", node)
    local.deleted_nodes.append(node)
