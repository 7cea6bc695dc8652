"""Upgrade the static pods of a control plane node, one at a time.

Each component gets new certificates and a new manifest, and the next one is not upgraded until the
kubelet has replaced its pod. etcd keeps its version but is restarted with its new certificates.

Upstream: cmd/kubeadm/app/phases/upgrade/staticpods.go.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import Obj, get
from kubelab.node.kubeadm.manifests import KUBERNETES_DIR, ControlPlaneNode, create_manifests
from kubelab.node.kubeadm.processes import get_component_name
from kubelab.sim.kernel import to_datetime
from kubelab.tools.nodetools import api_client
from kubelab.tools.nodetools.kubeadm import certs, common
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.kubeadm.upgrade_plan import PODS, PROGRAMS
from kubelab.tools.nodetools.requests import ProgramRun

RESTART_SECONDS = 300.0
MANIFESTS, LOG_PREFIX = f"{KUBERNETES_DIR}/manifests", "[upgrade/staticpods]"
ETCD_CERTIFICATES = ("etcd/server", "etcd/peer", "etcd/healthcheck-client")


def upgrade_control_plane(
    run: ProgramRun, server: api_client.Server, machine: ControlPlaneNode
) -> str:
    """Upgrade all control plane components on a node and return the output. Raises ProgramExit."""
    upgraded, files = create_manifests(machine), run.script.files
    moment = to_datetime(run.now)
    backup = f"{KUBERNETES_DIR}/tmp/kubeadm-backup-manifests-{moment:%Y-%m-%d-%H-%M-%S}"
    new = f"{KUBERNETES_DIR}/tmp/kubeadm-upgraded-manifests{run.now % 10**10}"
    current = {
        program: run.call_once(files.text, f"{MANIFESTS}/{program}.yaml") for program in PROGRAMS
    }
    changed = [program for program in PROGRAMS if current[program] != upgraded[f"{program}.yaml"]]
    output = f'{LOG_PREFIX} Writing new Static Pod manifests to "{new}"\n'
    for program in ("etcd", *PROGRAMS):
        output += f'{LOG_PREFIX} Preparing for "{program}" upgrade\n'
        if program not in changed and (program != "etcd" or not changed):
            output += (
                f"{LOG_PREFIX} Current and new manifests of {program} are equal, skipping upgrade\n"
            )
        else:
            output += _renew_certificates(
                run, machine, ETCD_CERTIFICATES if program == "etcd" else PROGRAMS[program]
            )
            restart = _restart_etcd if program == "etcd" else _upgrade_component
            output += restart(
                run, server, machine, f"{backup}/{program}.yaml", upgraded[f"{program}.yaml"]
            )
        if program == "etcd":
            output += "[upgrade/etcd] Waiting for etcd to become available\n"
    done = "The control plane instance for this node was successfully upgraded!"
    return f"{output}[upgrade/control-plane] {done}\n"


def _renew_certificates(run: ProgramRun, machine: ControlPlaneNode, names: tuple[str, ...]) -> str:
    for name in names:
        run.call_once(certs.renew_certificate, run.script, machine, name)
    return "".join(
        f"{LOG_PREFIX} Renewing {certs.DISPLAY_NAMES.get(name, name)} certificate\n"
        for name in names
    )


def _format_waiting_message(program: str) -> str:
    return (
        f"{LOG_PREFIX} Waiting for the kubelet to restart the component\n"
        f"{LOG_PREFIX} This can take up to 5m0s\n"
        f"[apiclient] Found 1 Pods for label selector component={program}\n"
        f'{LOG_PREFIX} Component "{program}" upgraded successfully!\n'
    )


def _wait_for_restart(
    run: ProgramRun, read_state: Callable[[], Any], program: str, machine: ControlPlaneNode
) -> None:
    """Wait for a restart. Raises ProgramExit on timeout."""
    if not run.poll_until(read_state, RESTART_SECONDS):
        prefix = "error execution phase control-plane: couldn't complete the static pod upgrade"
        what = f"static Pod hash for component {program} on Node {machine.name}"
        raise build_exit_error(
            f"{prefix}: {what} did not change after 5m0s: context deadline exceeded"
        )


def back_up_and_replace(script: Any, path: str, kept: str, text: str | None) -> None:
    """Move a file to the backup path `kept`, and replace it with `text` unless that is None."""
    script.files.make_directory(kept.rpartition("/")[0])
    current = script.files.text(path)
    if current is not None:
        script.files.write(kept, current)
        script.files.remove(path)
    if text is not None:
        script.files.write(path, text)
    if path.startswith(MANIFESTS):
        runtime = script.process.runtime
        runtime.send(f"kubelet/{runtime.node}", "file_changed", path)


def _upgrade_component(
    run: ProgramRun, server: api_client.Server, machine: ControlPlaneNode, backup: str, text: str
) -> str:
    """Replace the manifest of a Kubernetes component and wait for its new pod."""
    program = backup.rpartition("/")[2].removesuffix(".yaml")
    path, pod = f"{MANIFESTS}/{program}.yaml", f"{PODS}/{program}-{machine.name}"
    before = _get_static_pod_hash(common.request_or_fail(server, "GET", pod))
    run.call_once(back_up_and_replace, run.script, path, backup, text)
    run.call_once(run.script.process.runtime.generated_files.pop, path, None)
    _wait_for_restart(run, lambda: _is_replaced(server, pod, before), program, machine)
    moves = f'Moving new manifest to "{path}" and backing up old manifest to "{backup}"'
    return f"{LOG_PREFIX} {moves}\n{_format_waiting_message(program)}"


def _restart_etcd(
    run: ProgramRun, server: api_client.Server, machine: ControlPlaneNode, backup: str, text: str
) -> str:
    """Restart etcd by removing its manifest and then restoring it."""
    path, pod = f"{MANIFESTS}/etcd.yaml", f"{PODS}/etcd-{machine.name}"
    current = run.call_once(run.script.files.text, path)
    run.call_once(back_up_and_replace, run.script, path, backup, None)
    runs = partial(_is_running, run.script, "etcd")
    _wait_for_restart(run, lambda: run.call_once(lambda: not runs()), "etcd", machine)
    run.call_once(back_up_and_replace, run.script, path, backup, current)
    _wait_for_restart(
        run, lambda: run.call_once(runs) and _is_replaced(server, pod, ""), "etcd", machine
    )
    restarts = f'Restarting the etcd static pod and backing up its manifest to "{backup}"'
    return f"{LOG_PREFIX} {restarts}\n{_format_waiting_message('etcd')}"


def _is_running(script: Any, program: str) -> bool:
    """Check whether a program is running in a container on this node."""
    runtime = script.process.runtime
    return get_component_name(program, runtime.control_plane_slot) in runtime.processes()


def _is_replaced(server: api_client.Server, pod: str, before: str) -> bool:
    """Check whether a static pod has been replaced and is ready."""
    try:
        response = server.request("GET", pod, None, {"Accept": "application/json"})
    except api_client.UnreachableError:
        return False
    ready = response.ok and is_ready(response.body)
    return ready and _get_static_pod_hash(response.body) != before


def _get_static_pod_hash(pod: Obj) -> str:
    return str(get(pod, "metadata", "annotations", "kubernetes.io/config.hash", default=""))
