"""The exercise for notebook 23: repairing a control plane component on its machine."""

from __future__ import annotations

from typing import Any

from kubelab.api.errors import ApiError
from kubelab.cluster import Cluster
from kubelab.learn import checks, traces, worlds
from kubelab.learn.checks import CannotGradeError, require
from kubelab.learn.units.nb23_kubeadm.predictions import MACHINE as MACHINE
from kubelab.learn.units.nb23_kubeadm.predictions import MANIFESTS as MANIFESTS

COMPONENTS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
# The sed expression with which the notebook breaks each component's manifest.
BREAKS = {
    "kube-controller-manager": "s/controller-manager.conf/manager.conf/",
    "kube-apiserver": "s/127.0.0.1:2379/127.0.0.1:2378/",
    "kube-scheduler": "s/--leader-elect=/--leader-elected=/",
}
# The longest that the kubelet waits before restarting a container in CrashLoopBackOff.
TIMEOUT_SECONDS = 330
POLL_SECONDS = 30


def find_breakage(c: Cluster) -> int:
    """Find the event in which the notebook last broke a component, or raise `CannotGradeError`."""
    event_id = traces.find_last(
        c,
        lambda e: (
            e.verb in ("shell", "login", "login_input")
            and any(edit in str(e.detail.get("command")) for edit in BREAKS.values())
        ),
    )
    if not event_id:
        raise CannotGradeError(
            "nothing has been broken in this cluster", "first run the cell that breaks a component"
        )
    return event_id


def check_repair(thing: Any, _: int) -> str:
    """Check that all components run as static pods and that the cluster works."""
    c = checks.require_cluster(thing)
    since = find_breakage(c)
    checks.require_no_shortcuts(c, since)
    later = worlds.fork_cluster(c)
    _wait_until_stable(later)
    for part in COMPONENTS:
        status, said = _get_component_status(later, part)
        require(status, f"{part} on {MACHINE}", said, "a running container")
    name = worlds.name(since, "mended")
    try:
        later.apply(worlds.build_deployment(name, 2))
        later.run(60)
        pods = later.moment().list("Pod", "default", f"app={name}")
    except ApiError as error:
        raise checks.CheckFailedError(
            "a new Deployment", str(error), "the API server to accept it"
        ) from None
    ready = sum(map(checks.is_ready_and_active, pods))
    require(ready == 2, "a new Deployment, a minute later", f"{ready} of 2 pods are ready", "2")
    return "All four components are running, and a new Deployment gets its pods."


def _wait_until_stable(c: Cluster) -> None:
    """Run until every component has a stable container, or until the back-off must have ended."""
    before = ""
    for _ in range(TIMEOUT_SECONDS // POLL_SECONDS):
        c.run(POLL_SECONDS)
        now = c.shell(MACHINE, "crictl ps -q")
        if now == before and all(_get_component_status(c, part)[0] for part in COMPONENTS):
            break
        before = now


def _get_component_status(c: Cluster, part: str) -> tuple[bool, str]:
    """Return whether the kubelet runs a component's static pod, and what to report if not."""
    if f"{part}.yaml" not in c.shell(MACHINE, f"ls {MANIFESTS}"):
        return False, "no manifest"
    rows = c.shell(MACHINE, f"crictl ps --name {part}").strip().splitlines()[1:]
    return bool(rows), "its container has exited"
