"""CRI-O, a runtime built only for Kubernetes.

A small helper, pinns, pins a pod's namespaces so that no process has to hold them open. An infra
container is started only if the pod shares its process namespace. Each container has a conmon
process that records its output and exit code. crun looks up the command when the container is
created, so a missing command fails before the start.

Upstream: github.com/cri-o/cri-o, server/sandbox_run_linux.go with drop_infra_ctr=true.
"""

from __future__ import annotations

from kubelab.api.release import CURRENT
from kubelab.node.runtime.cri.api import SandboxConfig
from kubelab.node.runtime.cri.errors import CannotStart
from kubelab.node.runtime.cri.runtime_service import Runtime
from kubelab.node.runtime.images import ImageReference, PullError, get_registry_host


class CriO(Runtime):
    """CRI-O, at the same minor version as Kubernetes."""

    flavour = "cri-o"
    prefix = "cri-o://"
    version = f"cri-o://{CURRENT.name}.0"
    socket = "/var/run/crio/crio.sock"
    checks_early = True
    steps = {
        "run_pod_sandbox": ("reserve name", "pinns: pin namespaces", "CNI ADD"),
        "create_container": ("reserve name", "create storage", "conmon", "crun create"),
        "start_container": ("crun start",),
        "stop_container": ("crun kill",),
        "stop_pod_sandbox": ("CNI DEL", "unpin namespaces"),
    }

    def sandbox_steps(self, config: SandboxConfig) -> tuple[str, ...]:
        if config.share_process_ids:
            return (*self.steps["run_pod_sandbox"], "start infra container")
        return self.steps["run_pod_sandbox"]

    def format_network_error(self, sandbox_id: str, config: SandboxConfig, error: str) -> str:
        pod = f"{config.name}_{config.namespace}_{config.uid}_{config.attempt}"
        return (
            f"failed to create pod network sandbox k8s_{pod}({sandbox_id}): error adding pod "
            f'{config.namespace}_{config.name} to CNI network "kubelab": {error}'
        )

    def format_handler_error(self, handler: str) -> str:
        handlers = "map[crun:{} runc:{}]"
        return f"failed to find runtime handler {handler} from runtime list {handlers}"

    def pull_problem(self, name: str, reference: ImageReference, error: PullError) -> str:
        reason = (
            "requested access to the resource is denied" if error.denied else "manifest unknown"
        )
        place = f"{reference.domain}/{reference.path}"
        text = (
            f"reading manifest {reference.digest or reference.tag or 'latest'} in {place}: {reason}"
        )
        if error.away:
            host = get_registry_host(reference)
            text = f'pinging container registry {host}: Get "https://{host}/v2/": {error.away}'
        return (
            "unable to pull image or OCI artifact: pull image err: initializing source "
            f"docker://{name}: {text}; artifact err: get manifest: build image source: {text}"
        )

    def format_start_error(self, problem: CannotStart) -> str:
        if problem.why == "permission denied":
            return f"container create failed: open `{problem.word}`: Permission denied"
        if not problem.word:
            return f"container create failed: {problem.why}"
        where = "" if "/" in problem.word else " in $PATH"
        return (
            f"container create failed: executable file `{problem.word}` not found{where}: "
            "No such file or directory"
        )
