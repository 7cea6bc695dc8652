"""Find the changed setting behind a failure, and put it into words.

A component that fails because of a setting attaches its error to the `Difference`. A setting can
also do harm by working as written, so each failure names the settings that it depends on.
"""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.objects import Obj, get, labels_of, namespace_of
from kubelab.control_plane.controllers.names import is_controller_enabled
from kubelab.explain.sentences import shorten_note
from kubelab.network import cni
from kubelab.network.load_balancer import is_manual
from kubelab.node.kubelet.static_pods import VALID_POD
from kubelab.sim.kernel import World
from kubelab.sim.links import get_role
from kubelab.sim.records.differences import (
    ALL_NODES,
    CONTENTS,
    DATA,
    EMPTY_DATA,
    LOOPING,
    Difference,
)
from kubelab.sim.records.reason_names import Reason

# The reason of a problem that is a changed setting.
MAX_VALUE_LENGTH = 50
NODE_PROGRAMS = {"kubelet": "kubelet", "containerd": "runtime"}
STATIC_PROGRAMS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
# The add-ons, by the label `k8s-app` of their pods.
ADD_ONS = {"kube-proxy": "kube-proxy", "kube-dns": "coredns"}
PROBED = ("ports", "hostNetwork", "--secure-port", "--listen-metrics-urls", "healthzBindAddress")
# The plugins of CoreDNS that answer a probe, by the path that each one serves.
PROBED_PLUGINS = {"/health": "health", "/ready": "ready"}
# The settings that can give a component's pod, or a kubelet's node, a problem with some reason.
SUSPECTS: dict[str, tuple[str, ...]] = {
    Reason.PULL_FAILED: ("image", "imagePullPolicy"),
    Reason.FAILED: ("resources.requests", "nodeSelector"),
    Reason.PROBE_FAILS: PROBED,
    Reason.PROBE_KILLS: PROBED,
    Reason.HOOK_KILLS: ("lifecycle",),
    Reason.INIT_CONTAINER: ("initContainers",),
    Reason.UNDER_PRESSURE: ("evictionHard",),
}
# The controllers that an object depends on, unless there is only the one named after its kind.
CONTROLLERS = {
    "Deployment": ("deployment", "replicaset"),
    "ReplicationController": ("replication",),
}


def get_component(program: str, node: str) -> str:
    """Return the name of the component that a program runs on a node."""
    if program in STATIC_PROGRAMS:
        # Imported lazily, because only kubeadm clusters need it.
        from kubelab.node.kubeadm.processes import get_component_name

        return get_component_name(program, node)
    return f"{NODE_PROGRAMS[program]}/{node}" if program in NODE_PROGRAMS else program


def get_pod_component(pod: Obj) -> str:
    """Return the component that a pod runs, or an empty string."""
    if namespace_of(pod) != "kube-system":
        return ""
    labels = labels_of(pod)
    if labels.get("component") in STATIC_PROGRAMS and is_static(pod):
        return get_component(labels["component"], get(pod, "spec", "nodeName", default=""))
    return ADD_ONS.get(labels.get("k8s-app", ""), "")


def is_static(pod: Obj) -> bool:
    return bool(get(pod, "metadata", "annotations", "kubernetes.io/config.mirror"))


class Settings:
    """The changed settings that take effect, just after an event."""

    def __init__(self, world: World, event: int, hidden_until: int) -> None:
        simulated = [one for one in world.differences.list_all(event) if one.is_simulated]
        self.changed = [one for one in simulated if one.event > hidden_until]
        # The components that fail because of a setting that an incident has changed.
        self.hidden_failures = {
            get_component(one.component, one.node)
            for one in simulated
            if one.is_failure and one.event <= hidden_until
        }
        if is_manual(world):
            # These machines begin without a CNI file.
            self.changed = [one for one in self.changed if one.file != cni.DIRECTORY]
        self.changed.sort(key=lambda one: -one.event)

    def _list_for(self, component: str) -> list[Difference]:
        """Return the settings of a component, or of every replica of a role, newest first."""
        return [
            one
            for one in self.changed
            if component == get_component(one.component, one.node)
            or (one.node == ALL_NODES and one.component == get_role(component))
        ]

    def find_failure(self, component: str) -> Difference | None:
        """Return the setting that keeps a component from doing its work."""
        return next(filter(_is_fatal, self._list_for(component)), None)

    def find(self, component: str, names: Sequence[str]) -> Difference | None:
        """Return the latest change to one of some settings, or to a field within one."""
        sections = tuple(f"{name}." for name in names)
        changes = self._list_for(component)
        return next((one for one in changes if f"{one.setting}.".startswith(sections)), None)

    def list_failures(self) -> list[Difference]:
        """Return one setting for each file in which a change has caused an error or lost data."""
        failures: dict[tuple[str, str], Difference] = {}
        for one in self.changed:
            if one.is_failure or one.setting == EMPTY_DATA:
                failures.setdefault((one.node, one.file), one)
        return list(failures.values())

    def find_disabled_controller(self, kind: str) -> Difference | None:
        """Return the flag that turns off a controller which a kind of workload depends on."""
        needed = CONTROLLERS.get(kind, (kind.lower(),))
        for one in self.changed:
            if one.setting == "--controllers" and one.actual:
                if not all(is_controller_enabled(name, one.actual.split(",")) for name in needed):
                    return one
        return None

    def find_missing_node_authorizer(self) -> Difference | None:
        for one in self.changed:
            if one.setting == "--authorization-mode" and one.actual:
                if {"Node", "AlwaysAllow"}.isdisjoint(one.actual.split(",")):
                    return one
        return None


def _is_fatal(one: Difference) -> bool:
    """Check for an error that affects more than one static pod, or than logs and exec."""
    if one.component == "kubelet":
        return one.is_failure and one.generated != VALID_POD
    is_for_kubelets = (
        one.component == "kube-apiserver" and "kubelet-client" in one.setting + one.file
    )
    return one.is_failure and not is_for_kubelets


def is_manifest_removed(one: Difference) -> bool:
    """Check for the usual way to stop a static pod on purpose."""
    is_removed = one.setting == CONTENTS and one.actual is None
    return is_removed and one.file.endswith(f"/{one.component}.yaml")


def name_setting(one: Difference) -> str:
    """Name a setting along with its file and node."""
    place = f" on {one.node}" if one.node else ""
    if one.setting in (CONTENTS, DATA, EMPTY_DATA):
        return f"{one.file}{place}"
    file = one.file.rpartition("/")[2]
    owner = "the kubelet's " if one.component == "kubelet" and "kubelet" not in file else ""
    if one.component == "kube-proxy" and one.file.startswith("/"):
        owner = "kube-proxy's "
    if one.component == "coredns" and file == "Corefile":
        return f"the {one.setting} plugin in the Corefile"
    noun = "flag" if one.setting.startswith("-") else "field"
    return f"the {one.setting} {noun} in {owner}{file}{place}"


def describe_setting(one: Difference) -> str:
    """Say in a clause how a setting has changed."""
    name = name_setting(one)
    if one.setting == CONTENTS and one.actual == LOOPING:
        place = f"on line {one.line} of" if one.line else "in"
        return f"the forward plugin {place} the Corefile sends queries back to CoreDNS in a loop"
    if one.line:
        return f"{name} skips line {one.line}, which does not begin with an IP address"
    if one.setting == EMPTY_DATA:
        return f"etcd started with an empty {one.file}, so every earlier object is lost"
    if one.setting in (CONTENTS, DATA):
        states = {None: "is missing or empty", "invalid": "is invalid"}
        if is_manifest_removed(one):
            return f"{name} is missing"
        return f"{name} {states.get(one.actual, 'was changed')}"
    if one.actual is None:
        return f"{name} was removed"
    if one.generated is None:
        return f"{name} was added"
    value = shorten_note(one.actual.removeprefix('["').removesuffix('"]'), MAX_VALUE_LENGTH)
    # A plugin's line begins with its name, and may have nothing else.
    if value == one.setting or set(value) & set('{"…'):
        return f"{name} was changed"
    return f"{name} was changed to {value or 'nothing'}"
