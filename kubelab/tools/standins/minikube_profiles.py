"""Finds the cluster that a `minikube` command refers to."""

from __future__ import annotations

from kubelab.tools.standins.invocation import CommandError
from kubelab.tools.standins.local_cluster import LocalCluster
from kubelab.tools.standins.tool import Session, Tool

TOOL = Tool("minikube", "profile|p= alsologtostderr logtostderr v= user= rootless")
DEFAULT_PROFILE = "minikube"
# minikube's exit codes for a profile that does not exist and for a cluster that is not running.
EXIT_NO_PROFILE, EXIT_NOT_RUNNING = 85, 83


def get_profile_name(session: Session) -> str:
    """Return the profile named by `--profile`, the environment or `minikube profile`."""
    return (
        session.get_flag("profile")
        or session.invocation.env.get("MINIKUBE_PROFILE")
        or session.workstation.minikube_config.get("profile", DEFAULT_PROFILE)
    )


def find_profile(session: Session) -> LocalCluster | None:
    """Return the profile's cluster, or the current one if `minikube start` was never run."""
    name, workstation = get_profile_name(session), session.workstation
    local = workstation.find_cluster("minikube", name)
    return local or (workstation.find_substitute("minikube") if name == DEFAULT_PROFILE else None)


def require_own_cluster(session: Session) -> LocalCluster:
    """Return the cluster that minikube created. Commands that could harm it take no substitute."""
    name = get_profile_name(session)
    local = session.workstation.find_cluster("minikube", name)
    if local is None:
        raise CommandError(
            f'* Profile "{name}" not found. Run "minikube profile list" to view all profiles.\n'
            + _advise_start(name),
            EXIT_NO_PROFILE,
        )
    return local


def require_running(session: Session) -> LocalCluster:
    local = find_profile(session) or require_own_cluster(session)
    if not local.is_running:
        raise CommandError(
            f"* The control-plane node {local.name} host is not running: state=Stopped\n"
            + _advise_start(local.name),
            EXIT_NOT_RUNNING,
        )
    return local


def _advise_start(name: str) -> str:
    flag = "" if name == DEFAULT_PROFILE else f" -p {name}"
    return f'  To start a cluster, run: "minikube start{flag}"'
