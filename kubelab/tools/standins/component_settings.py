"""The component settings that minikube's `--extra-config` and kind's patches ask for.

See also: `docs/reference/nodes.md`.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping
from dataclasses import dataclass, field

from kubelab.api.formats import manifests, yamltext
from kubelab.api.objects import EMPTY, Obj, freeze, get, thaw
from kubelab.api.patching.patch import merge_patch
from kubelab.network import podclient
from kubelab.node.kubeadm import flags, objects, packages
from kubelab.node.kubelet import config as kubelet_config
from kubelab.node.proxy import config as proxy_config
from kubelab.sim.records.differences import compare_settings
from kubelab.tools.standins.invocation import CommandError
from kubelab.tools.standins.local_cluster import LocalCluster
from kubelab.tools.standins.nodes import run_checked, write_node_file
from kubelab.tools.standins.tool import Session

# The flags of `node/kubeadm/flag_effects.py` that need no extra file and no change of address.
SUPPORTED_FLAGS = {
    "kube-apiserver": (
        "allow-privileged", "anonymous-auth", "authorization-mode", "enable-admission-plugins",
        "disable-admission-plugins", "enable-bootstrap-token-auth", "service-node-port-range",
        "service-account-issuer", "default-not-ready-toleration-seconds",
        "default-unreachable-toleration-seconds",
    ),
    "kube-controller-manager": ("controllers", "node-monitor-grace-period"),
    "kubelet": tuple(kubelet_config.FLAG_FIELDS),
}  # fmt: skip
RESTART_TIMEOUT_SECONDS = 90


@dataclass
class ComponentSettings:
    """Collects and checks settings, and reports those that would have no effect."""

    session: Session
    # The flags by program and node. An empty name stands for every node that runs the program.
    flags: dict[tuple[str, str], dict[str, str]] = field(default_factory=dict)
    kubelet: Obj = field(default_factory=Obj)
    proxy: Obj = field(default_factory=Obj)

    def note_ignored(self, setting: str) -> None:
        self.session.note(f"{setting} is not simulated and has no effect.")

    def add_flag(self, program: str, name: str, value: str, node: str = "") -> None:
        if name not in SUPPORTED_FLAGS.get(program, ()):
            verdict = "not simulated" if name in flags.load_flag_types(program) else "unknown"
            self.session.note(f"the flag --{name} of {program} is {verdict} and has no effect.")
            return
        try:
            given = flags.parse_flags(program, (f"--{name}={value}",))
            if program == "kubelet":
                kubelet_config.build_config(EMPTY, given)
        except ValueError as error:
            raise CommandError(f"error: {program}: {str(error).removeprefix('Error: ')}") from None
        self.flags.setdefault((program, node), {})[name] = value

    def patch_kubelet(self, patch: Mapping[str, object]) -> None:
        known, defaults = kubelet_config.DEFAULTS, objects.build_kubelet_configuration()
        for one in compare_settings("kubelet", "", "", defaults, patch, known):
            if one.actual and not one.is_simulated:
                self.note_ignored(f"the kubelet's setting {one.setting}")
        supported = {name: value for name, value in patch.items() if name in known}
        self.kubelet = merge_patch(self.kubelet, freeze(supported))
        try:
            kubelet_config.build_config(self.kubelet)
        except ValueError as error:
            raise CommandError(f"error: kubelet: {error}") from None

    def patch_proxy(self, patch: Mapping[str, object]) -> None:
        self.proxy = merge_patch(self.proxy, freeze(patch))
        try:
            text = yamltext.to_yaml(self.proxy)
            for one in proxy_config.compare(text, proxy_config.parse(text), in_pod=False):
                if not one.is_simulated:
                    self.note_ignored(f"kube-proxy's setting {one.setting}")
        except ValueError as error:
            raise CommandError(f"error: kube-proxy: {error}") from None

    def apply(self, local: LocalCluster) -> None:
        """Reconfigure a running cluster. Raises CommandError if a component does not come back."""
        for node in filter(local.is_powered_on, local.nodes):
            for program in SUPPORTED_FLAGS:
                given = self.flags.get((program, ""), {}) | self.flags.get((program, node), {})
                if program == "kubelet":
                    _configure_kubelet(local, node, given, self.kubelet)
                elif given and local.is_control_plane(node):
                    self._configure_static_pod(local, node, program, given)
        if self.proxy:
            _configure_proxy(local, self.proxy)
        if (self.flags or self.kubelet or self.proxy) and self._is_new(local):
            local.cluster.settle(RESTART_TIMEOUT_SECONDS)

    def _is_new(self, local: LocalCluster) -> bool:
        """Check whether a cluster is still being created, so that no real clock drives it."""
        return self.session.workstation.find_context(local.context) is not local

    def _configure_static_pod(
        self, local: LocalCluster, node: str, program: str, given: Mapping[str, str]
    ) -> None:
        path = f"{kubelet_config.STATIC_POD_PATH}/{program}.yaml"
        try:
            pod = manifests.load_configuration(run_checked(local, node, f"cat {path}"))
            container = pod["spec"]["containers"][0]
            command = container["command"] = _set_flags(container["command"], given)
        except (ValueError, LookupError, TypeError, AttributeError):
            raise CommandError(f"error: {path} on {node} is not a valid manifest") from None
        write_node_file(local, node, path, yamltext.to_yaml(freeze(pod)))

        def is_restarted() -> bool:
            mirror = local.find_object("Pod", f"{program}-{node}", "kube-system")
            is_current = list(get(mirror, "spec", "containers", 0, "command") or ()) == command
            return is_current and bool(get(mirror, "status", "containerStatuses", 0, "ready"))

        if self._is_new(local):
            local.cluster.run_until(lambda _: is_restarted(), RESTART_TIMEOUT_SECONDS)
        else:
            self.session.workstation.wait_until(
                local.cluster, is_restarted, RESTART_TIMEOUT_SECONDS
            )
        if not is_restarted():
            line = f"crictl logs --tail 3 $(crictl ps -ql --name {program})"
            log = podclient.run(local.cluster, node, line)[0].rstrip()
            words = " ".join(_set_flags([], given))
            raise CommandError(f"error: {program} did not become ready with {words}\n{log}")


def _set_flags(words: list[str], given: Mapping[str, str]) -> list[str]:
    kept = [word for word in words if word.partition("=")[0].removeprefix("--") not in given]
    return [*kept, *(f"--{name}={value}" for name, value in given.items())]


def _patch_yaml(text: str, patch: Obj) -> str:
    try:
        return yamltext.to_yaml(merge_patch(freeze(manifests.load_configuration(text)), patch))
    except ValueError as error:
        raise CommandError(f"error: the existing configuration is invalid: {error}") from None


def _read_kubelet_flags(local: LocalCluster, node: str) -> dict[str, str]:
    text = podclient.run(local.cluster, node, f"cat {packages.FLAGS}")[0]
    return dict(re.findall(r"""--([\w-]+)=([^\s"']*)""", text))


def _configure_kubelet(local: LocalCluster, node: str, given: dict[str, str], patch: Obj) -> None:
    if given:
        words = _set_flags([], _read_kubelet_flags(local, node) | given)
        line = shlex.quote(" ".join("".join(word.split()) for word in words))
        write_node_file(local, node, packages.FLAGS, f"KUBELET_KUBEADM_ARGS={line}\n")
    if patch:
        text = run_checked(local, node, f"cat {packages.CONFIG}")
        write_node_file(local, node, packages.CONFIG, _patch_yaml(text, patch))
    if given or patch:
        run_checked(local, node, "systemctl restart kubelet && systemctl status kubelet")


def copy_kubelet_flags(local: LocalCluster, node: str) -> None:
    """Give a new node's kubelet the flags of the first node's."""
    if local.is_powered_on(first := local.nodes[0]):
        _configure_kubelet(local, node, _read_kubelet_flags(local, first), EMPTY)


def _configure_proxy(local: LocalCluster, patch: Obj) -> None:
    config_map = thaw(local.find_object("ConfigMap", proxy_config.NAME, proxy_config.NAMESPACE))
    text = get(config_map, "data", proxy_config.FILE)
    if text is None:
        raise CommandError("error: the cluster has no configuration for kube-proxy")
    config_map["data"][proxy_config.FILE] = _patch_yaml(text, patch)
    local.cluster.request("PUT", "/api/v1/namespaces/kube-system/configmaps/kube-proxy", config_map)
    local.cluster.kubectl("delete pods -n kube-system -l k8s-app=kube-proxy")
