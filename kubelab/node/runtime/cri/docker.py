"""Docker behind a shim: dockershim in the kubelet before 1.24, and cri-dockerd since then.

Docker has no concept of a pod. A sandbox is a pause container whose network namespace the other
containers join. The CNI plugin is called only after that container is running, and a checkpoint
file records the sandbox. Containers are identified by name:
`k8s_<container>_<pod>_<namespace>_<uid>_<attempt>`.

Upstream: pkg/kubelet/dockershim (removed in 1.24) and github.com/Mirantis/cri-dockerd.
"""

from __future__ import annotations

from kubelab.node.runtime.cri.api import SandboxConfig
from kubelab.node.runtime.cri.errors import INIT_ERROR_PREFIX, RPC_ERROR_PREFIX, CannotStart
from kubelab.node.runtime.cri.runtime_service import Runtime
from kubelab.node.runtime.images import ImageReference, PullError, get_registry_host

DAEMON_ERROR_PREFIX = "Error response from daemon: "


class CriDockerd(Runtime):
    """Docker through cri-dockerd. Calls pass through cri-dockerd, dockerd, containerd and runc."""

    flavour = "docker"
    prefix = "docker://"
    version = "docker://29.1.0"
    chain = ("cri-dockerd", "dockerd", "containerd", "runc")
    socket = "/var/run/cri-dockerd.sock"
    keeps_containers = False
    cannot_start = "ContainerCannotRun"
    steps = {
        "run_pod_sandbox": (
            "pull pause",
            "docker create pause",
            "write checkpoint",
            "docker start pause",
            "CNI ADD",
        ),
        "create_container": ("docker create --net=container:pause",),
        "start_container": ("docker start",),
        "stop_container": ("docker stop",),
        "stop_pod_sandbox": ("CNI DEL", "docker stop pause (10 s)"),
    }

    def describe_name(self, container: str, config: SandboxConfig, attempt: int) -> dict[str, str]:
        pod = f"{config.name}_{config.namespace}_{config.uid}"
        return {"name": f"k8s_{container}_{pod}_{attempt}"}

    def format_network_error(self, sandbox_id: str, config: SandboxConfig, error: str) -> str:
        return (
            f'failed to set up sandbox container "{sandbox_id}" network for pod "{config.name}": '
            f'networkPlugin cni failed to set up pod "{config.name}_{config.namespace}" network: '
            f"{error}"
        )

    def format_handler_error(self, handler: str) -> str:
        return f'RuntimeHandler "{handler}" not supported'

    def pull_problem(self, name: str, reference: ImageReference, error: PullError) -> str:
        if error.away:
            return (
                f'{DAEMON_ERROR_PREFIX}Get "https://{get_registry_host(reference)}/v2/": '
                f"{error.away}"
            )
        path = f"{reference.domain}/{reference.path}".removeprefix("docker.io/")
        path = path.removeprefix("library/")
        if error.denied:
            return (
                f"{DAEMON_ERROR_PREFIX}pull access denied for {path}, repository does not exist "
                "or may require "
                "'docker login': denied: requested access to the resource is denied"
            )
        tag = f"@{reference.digest}" if reference.digest else f":{reference.tag or 'latest'}"
        return (
            f"{DAEMON_ERROR_PREFIX}manifest for {path}{tag} not found: manifest unknown: manifest "
            "unknown"
        )

    def format_start_error(self, problem: CannotStart) -> str:
        return (
            "failed to create task for container: failed to create shim task: OCI runtime create "
            f"failed: runc create failed: {INIT_ERROR_PREFIX}{problem.init_error}: unknown"
        )

    def format_start_response(self, name: str, text: str) -> str:
        return f'failed to start container "{name}": {DAEMON_ERROR_PREFIX}{text}'

    def exit_code(self, problem: CannotStart) -> int:
        return 126 if problem.why == "permission denied" else 127

    def format_exec_error(self, error: str, drawn: str) -> str:
        return error


class Dockershim(CriDockerd):
    """Docker through dockershim, with which the kubelet calls dockerd directly."""

    flavour = "dockershim"
    version = "docker://20.10.7"
    socket = "/var/run/dockershim.sock"
    chain = ("dockershim", "dockerd", "containerd", "runc")

    def pull_problem(self, name: str, reference: ImageReference, error: PullError) -> str:
        return RPC_ERROR_PREFIX + super().pull_problem(name, reference, error)
