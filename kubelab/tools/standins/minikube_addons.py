"""`minikube addons`: the add-ons that kubelab can install.

Upstream: pkg/addons and deploy/addons in k8s.io/minikube.
"""

from __future__ import annotations

from functools import partial

from kubelab.api.objects import Obj, freeze, get, name_of, namespace_of
from kubelab.tools.standins import provisioning, services
from kubelab.tools.standins.invocation import CommandError, NotSimulated
from kubelab.tools.standins.local_cluster import LocalCluster
from kubelab.tools.standins.minikube_profiles import TOOL, find_profile, require_running
from kubelab.tools.standins.tool import Session

STORAGE_CLASS = ("standard", "k8s.io/minikube-hostpath", "Immediate")
DEFAULT_ADDONS = ("default-storageclass", "storage-provisioner")
# The add-ons that install objects.
INSTALLED_ADDONS = ("default-storageclass", "ingress", "metrics-server")
# The add-ons whose job every simulated cluster already does.
BUILT_IN_ADDONS = {
    "dashboard": "`minikube dashboard` leads to kubelab's own view of the cluster.",
    "ingress-dns": "curl already resolves the host names of Ingresses in this shell.",
    "metallb": "LoadBalancer Services already get an address.",
    "registry": "`docker push` already works with any registry name.",
    "storage-provisioner": "volumes are always provisioned.",
}
ADDONS = tuple(sorted((*INSTALLED_ADDONS, *BUILT_IN_ADDONS)))


def _load_objects(addon: str) -> list[Obj]:
    if addon not in ADDONS:
        advice = f"The simulated add-ons are {', '.join(ADDONS)}."
        raise NotSimulated(f"the add-on {addon!r}", advice)
    if addon == "default-storageclass":
        return [freeze(provisioning.make_storage_class(*STORAGE_CLASS))]
    return provisioning.load_manifest(addon) if addon in INSTALLED_ADDONS else []


def enable_addon(session: Session, local: LocalCluster, addon: str) -> None:
    """Install an add-on and wait until its pods are ready."""
    objects, wait_until = _load_objects(addon), session.workstation.wait_until
    if addon in BUILT_IN_ADDONS:
        session.note(f"{addon} installs nothing here, because {BUILT_IN_ADDONS[addon]}")
    for obj in objects:
        if obj["kind"] == "Namespace":
            # An add-on that was just disabled may still be terminating.
            wait_until(local.cluster, partial(_is_usable, local, name_of(obj)), 60)
        if local.find_object(obj["kind"], name_of(obj), namespace_of(obj)) is None:
            local.cluster.apply(obj)
    if addon not in local.addons:
        local.addons.append(addon)
    names = [(name_of(obj), namespace_of(obj)) for obj in objects if obj["kind"] == "Deployment"]
    if not wait_until(
        local.cluster,
        lambda: all(local.is_available(*name) for name in names),
        provisioning.READY_TIMEOUT_SECONDS,
    ):
        raise CommandError(
            f"X The pods of the {addon} addon did not become ready. Run "
            f"`kubectl describe pods -n {names[0][1]} --show-events` to see why."
        )
    if addon == "ingress":
        services.note_moved_ports(session, local)


def _is_usable(local: LocalCluster, namespace: str) -> bool:
    return not get(local.find_object("Namespace", namespace), "metadata", "deletionTimestamp")


@TOOL.command("addons enable", "force refresh", ignored="images= registries=")
def enable(session: Session) -> None:
    """Enable an add-on, such as ingress or metrics-server."""
    (addon,) = session.require_args(1, 1, "ADDON")
    enable_addon(session, require_running(session), addon)
    session.print(f"* The '{addon}' addon is enabled")


@TOOL.command("addons disable")
def disable(session: Session) -> None:
    """Disable an add-on."""
    (addon,) = session.require_args(1, 1, "ADDON")
    local = require_running(session)
    provisioning.delete_objects(local, _load_objects(addon))
    if addon in local.addons:
        local.addons.remove(addon)
    if addon in BUILT_IN_ADDONS or addon == "metrics-server":
        session.note(f"the function of {addon} is built into the simulation and keeps working.")
    session.print(f"* The '{addon}' addon is disabled")


@TOOL.command("addons list", "output|o=")
def list_addons(session: Session) -> None:
    """List the add-ons that are simulated."""
    local = find_profile(session)
    profile, enabled = (local.name, local.addons) if local else ("minikube", [])
    states = {addon: "enabled" if addon in enabled else "disabled" for addon in ADDONS}
    if session.get_choice("output", "list", "json") == "json":
        session.print_json({a: {"Profile": profile, "Status": s} for a, s in states.items()})
    else:
        rows = [(addon, profile, state) for addon, state in states.items()]
        session.print_table([("ADDON NAME", "PROFILE", "STATUS"), *rows])
