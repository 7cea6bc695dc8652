"""Translates kind's `kubeadmConfigPatches` into component settings and node labels.

Upstream: pkg/internal/patch in sigs.k8s.io/kind, and kubeadm's configuration types.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from kubelab.api.formats import manifests
from kubelab.tools.standins.component_settings import ComponentSettings
from kubelab.tools.standins.invocation import CommandError
from kubelab.tools.standins.tool import get_field

PROGRAMS = {
    "apiServer": "kube-apiserver",
    "controllerManager": "kube-controller-manager",
    "scheduler": "kube-scheduler",
}
HEADER = ("apiVersion", "kind", "metadata")


def format_scalar(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


@dataclass
class NodePatcher:
    """Applies patches for one node. `is_first` marks the node on which `kubeadm init` runs."""

    settings: ComponentSettings
    node: str
    is_first: bool
    labels: dict[str, str]

    def apply(self, text: object, *, is_shared: bool) -> None:
        """Apply a patch of the node, or one that the whole cluster shares."""
        try:
            documents = manifests.load_documents(str(text))
        except manifests.ManifestError as error:
            raise CommandError(f"error: kubeadmConfigPatches: {error}") from None
        for document in documents:
            kind = get_field(document, "kind", str)
            fields = {name: value for name, value in document.items() if name not in HEADER}
            if kind in ("InitConfiguration", "JoinConfiguration", ""):
                if not is_shared or self.is_first == (kind == "InitConfiguration"):
                    self._patch_registration(fields)
            elif self.is_first:
                self._patch_cluster(kind, fields)
            elif not is_shared:
                self.settings.session.note(
                    f"the {kind} patch of {self.node} has no effect, because a node that joins "
                    "gets that configuration from the cluster."
                )

    def _patch_registration(self, fields: dict[str, object]) -> None:
        self._note_others(fields, "nodeRegistration")
        registration = get_field(fields, "nodeRegistration", dict)
        for name, value in self._read_arguments(registration, "kubeletExtraArgs").items():
            if name == "node-labels":
                pairs = (pair.strip().partition("=") for pair in value.split(","))
                self.labels.update({key: text for key, _, text in pairs if key})
            else:
                self.settings.add_flag("kubelet", name, value, self.node)

    def _patch_cluster(self, kind: str, fields: dict[str, object]) -> None:
        if kind == "KubeletConfiguration":
            self.settings.patch_kubelet(fields)
        elif kind == "KubeProxyConfiguration":
            self.settings.patch_proxy(fields)
        elif kind == "ClusterConfiguration":
            self._note_others(fields, *PROGRAMS)
            for section, program in PROGRAMS.items():
                arguments = self._read_arguments(get_field(fields, section, dict), "extraArgs")
                for name, value in arguments.items():
                    self.settings.add_flag(program, name, value)
        else:
            self.settings.note_ignored(f"a patch of the kind {kind}")

    def _read_arguments(self, section: dict[str, object], key: str) -> dict[str, str]:
        """Read flags from a mapping (v1beta3) or from a list of names and values (v1beta4)."""
        self._note_others(section, key)
        if isinstance(rows := section.get(key), list):
            pairs = {get_field(row, "name", str): row.get("value", "") for row in rows}
        else:
            pairs = get_field(section, key, dict)
        return {str(name): format_scalar(value) for name, value in pairs.items()}

    def _note_others(self, fields: Mapping[str, object], *known: str) -> None:
        self.settings.session.note_ignored_fields(fields, known)
