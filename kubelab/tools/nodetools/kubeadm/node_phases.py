"""The phases that check a machine, start its kubelet and wait for its static pods.

Upstream: preflight.go, kubelet.go and waitcontrolplane.go in cmd/kubeadm/app/cmd/phases/init.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import partial

from kubelab.api.formats import yamltext
from kubelab.api.objects import freeze
from kubelab.api.release import get_series
from kubelab.node.kubeadm import manifests, objects, packages
from kubelab.node.kubelet.static_pods import DIRECTORY as MANIFESTS
from kubelab.node.runtime.cri.api import CallResult
from kubelab.sim.kernel import SECOND
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.kubeadm.workflow import Setup
from kubelab.tools.nodetools.requests import ProgramRun

ETCD_DATA_DIR = "/var/lib/etcd"
KUBELET_SECONDS = CONTROL_PLANE_SECONDS = 240.0
KUBELET_URL = "http://127.0.0.1:10248/healthz"
UNHEALTHY_MESSAGE = """[kubelet-check] The kubelet is not healthy after 4m0s

Unfortunately, an error has occurred, likely caused by:
\t- The kubelet is not running
\t- The kubelet is unhealthy due to a misconfiguration of the node in some way (required cgroups \
disabled)

If you are on a systemd-powered system, you can try to troubleshoot the error with the following \
commands:
\t- 'systemctl status kubelet'
\t- 'journalctl -xeu kubelet'
"""


def check_files(setup: Setup, *paths: str) -> Iterator[tuple[str, str]]:
    """Yield the preflight errors for files that must not exist yet."""
    for path in paths:
        if setup.read(path) is not None:
            yield f"FileAvailable-{path.replace('/', '-')}", f"{path} already exists"


def check_services(setup: Setup) -> Iterator[tuple[str, str]]:
    """Yield the preflight errors that apply to every kind of node."""
    if setup.run.call_once(lambda: setup.runtime.stopped):
        yield "CRI", f"could not connect to the container runtime: {setup.runtime.unavailable()}"
    if setup.run.call_once(lambda: setup.systemd.running):
        yield "Port-10250", "Port 10250 is in use"


def check_control_plane(setup: Setup) -> Iterator[tuple[str, str]]:
    """Yield the preflight errors for what remains of an earlier control plane."""
    kernel, files = setup.runtime.kernel, setup.run.script.files
    for port in (6443, 10259, 10257, 2379):
        if setup.run.call_once(kernel.find_listener, kernel.node_ip, "TCP", port):
            yield f"Port-{port}", f"Port {port} is in use"
    yield from check_files(setup, *(f"{MANIFESTS}/{name}.yaml" for name in objects.SECTIONS))
    if setup.run.call_once(lambda: bool(files.names(ETCD_DATA_DIR))):
        yield "DirAvailable--var-lib-etcd", f"{ETCD_DATA_DIR} is not empty"


def list_images(version: str) -> list[str]:
    etcd_image, *programs = manifests.list_images(version)
    series = get_series(version)
    return [*programs, series.coredns_image, series.pause_image, etcd_image]


def pull_image(run: ProgramRun, image: str) -> None:
    """Pull an image unless the node has it. Raises ProgramExit."""
    script, runtime = run.script, run.script.process.runtime
    if run.call_once(runtime.images.get, image):
        return

    def ask_runtime() -> CallResult:
        if runtime.stopped:
            return CallResult(False, None, runtime.unavailable())
        script.pending = ("again", "again")
        runtime.send(runtime.name, "pull_image", runtime.name, script.key, image)
        raise run.suspend()

    if error := run.call_once(ask_runtime).error:
        raise build_exit_error(f'failed to pull image "{image}": {error}')


def pull_images(setup: Setup) -> None:
    setup.print("[preflight] Pulling images required for setting up a Kubernetes cluster")
    for image in list_images(setup.machine.version):
        pull_image(setup.run, image)


def build_kubelet_configuration(setup: Setup) -> dict[str, object]:
    """Return the configuration that all kubelets share."""
    dns = {"clusterDNS": [setup.machine.dns_address]}
    return {**objects.build_kubelet_configuration(), **dns, **setup.config.kubelet}


def start_kubelet(setup: Setup, configuration: Mapping[str, object] | None = None) -> None:
    """Write the kubelet's configuration and restart it."""
    settings = dict(configuration or build_kubelet_configuration(setup))
    text = yamltext.to_yaml(freeze({**settings, "containerRuntimeEndpoint": objects.RUNTIME}))
    setup.run.call_once(setup.systemd.stop_kubelet)
    setup.write({**packages.build_kubelet_config_files(), packages.CONFIG: text})
    dns = settings.get("clusterDNS")
    addresses = tuple(map(str, dns)) if isinstance(dns, list | tuple) else ()
    setup.run.call_once(setup.systemd.start_after_joining, addresses)
    setup.print(
        f'[kubelet-start] Writing kubelet configuration to file "{packages.INSTANCE}"',
        '[patches] Applied patch of type "application/strategic-merge-patch+json" to target '
        '"kubeletconfiguration"',
        f'[kubelet-start] Writing kubelet configuration to file "{packages.CONFIG}"',
        f'[kubelet-start] Writing kubelet environment file with flags to file "{packages.FLAGS}"',
        "[kubelet-start] Starting the kubelet",
    )


def wait_for_kubelet(setup: Setup) -> None:
    run, began = setup.run, setup.run.now
    setup.print(
        f"[kubelet-check] Waiting for a healthy kubelet at {KUBELET_URL}. This can take up to 4m0s"
    )
    # The kubelet starts listening after half a second.
    run.sleep(0.5)
    if not run.poll_until(lambda: run.call_once(lambda: setup.systemd.running), KUBELET_SECONDS):
        setup.print(UNHEALTHY_MESSAGE)
        raise build_exit_error(
            "failed while waiting for the kubelet to start: "
            f"The HTTP call equal to 'curl -sSL {KUBELET_URL}' returned error: "
            f'Get "{KUBELET_URL}": dial tcp 127.0.0.1:10248: connect: connection refused'
        )
    setup.print(f"[kubelet-check] The kubelet is healthy after {(run.now - began) / 1e6}ms")


def wait_for_components(setup: Setup) -> None:
    run, began, prefix = setup.run, setup.run.now, "[control-plane-check]"
    urls = {
        "kube-apiserver": f"{setup.machine.local_url}/livez",
        "kube-controller-manager": "https://127.0.0.1:10257/healthz",
        "kube-scheduler": "https://127.0.0.1:10259/livez",
    }
    setup.print(
        f"{prefix} Waiting for healthy control plane components. This can take up to 4m0s",
        *(f"{prefix} Checking {program} at {url}" for program, url in urls.items()),
    )
    for program, url in urls.items():
        if not run.poll_until(partial(_is_serving, run, url), CONTROL_PLANE_SECONDS):
            setup.print(
                f"{prefix} {program} is not healthy after 4m0s",
                "kubelab: find its container with 'crictl ps -a', and then run 'crictl logs'",
            )
            raise build_exit_error(
                f"failed while waiting for the control plane to start: {program} check failed at "
                f"{url}: context deadline exceeded"
            )
        setup.print(f"{prefix} {program} is healthy after {(run.now - began) / SECOND}s")


def _is_serving(run: ProgramRun, url: str) -> bool:
    # The request is anonymous, which an API server may be configured to reject.
    return run.fetch("GET", url).status in (200, 401)
