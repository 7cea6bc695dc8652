"""rkt, which has no daemon. Each pod is a systemd unit with systemd as its init process.

With rktlet, rkt's CRI implementation, an empty pod starts first (`rkt app sandbox`) and apps are
added and removed individually. Before the CRI, pods were immutable, so restarting a container
restarted the whole pod. A missing command is not a start error: systemd tries to run it, and the
app exits immediately.

Upstream: github.com/kubernetes-retired/rktlet (archived in 2019), and pkg/kubelet/rkt in Kubernetes
1.9 and earlier.
"""

from __future__ import annotations

from typing import Any

from kubelab.node.runtime.cri.api import ContainerConfig, Sandbox
from kubelab.node.runtime.cri.errors import CannotStart
from kubelab.node.runtime.cri.runtime_service import Runtime
from kubelab.node.runtime.images import ImageReference, PullError, get_registry_host
from kubelab.node.runtime.process import Process, Program

# systemd's exit code for a command that cannot be executed (203/EXEC).
EXEC_FAILED = 203


class ExitImmediately(Program):
    """A process that exits immediately with the given code."""

    def __init__(self, code: int) -> None:
        self.code = code

    def start(self, process: Process) -> None:
        process.exit(self.code)


class Rktlet(Runtime):
    """rkt through rktlet."""

    flavour = "rkt"
    prefix = "rkt://"
    version = "rkt://1.30.0"
    socket = "/var/run/rktlet.sock"
    chain: tuple[str, ...] = ("rktlet", "rkt", "systemd")
    steps = {
        "run_pod_sandbox": (
            "systemd-run rkt app sandbox",
            "wait for the UUID file",
            "stage1: CNI ADD",
        ),
        "create_container": ("rkt app add",),
        "start_container": ("rkt app start",),
        "stop_container": ("rkt app stop",),
        "remove_container": ("rkt app rm",),
        "stop_pod_sandbox": ("systemctl stop", "stage1: CNI DEL"),
    }

    def container_id(self, sandbox: Sandbox, config: ContainerConfig, drawn: str) -> str:
        """Return the pod's UUID combined with the app's name."""
        digits = sandbox.id
        uuid = "-".join((digits[:8], digits[8:12], digits[12:16], digits[16:20], digits[20:32]))
        return f"{uuid}:{config.attempt}-{config.name}"

    def pull_problem(self, name: str, reference: ImageReference, error: PullError) -> str:
        tag = reference.digest or reference.tag or "latest"
        url = f"https://{get_registry_host(reference)}/v2/{reference.path}/manifests/{tag}"
        why = f"Unexpected HTTP code: {401 if error.denied else 404}, URL: {url}"
        if error.away:
            why = f"Get {url}: {error.away}"
        return f'unable to fetch image "{name}": exit status 254: fetch: {why}'

    def get_fallback_program(self, problem: CannotStart) -> Any:
        return ExitImmediately(EXEC_FAILED)


class RktBeforeCri(Rktlet):
    """rkt as the kubelet used it before the CRI existed."""

    flavour = "rkt-before-cri"
    chain = ("rkt", "systemd")
    immutable_pods = True
    steps = {
        "run_pod_sandbox": ("rkt prepare",),
        "create_container": ("part of the prepared pod",),
        "start_container": ("systemctl start: rkt run-prepared", "stage1: CNI ADD"),
        "stop_container": ("systemctl stop: the whole pod",),
        "stop_pod_sandbox": ("systemctl stop", "stage1: CNI DEL", "rkt gc"),
    }
