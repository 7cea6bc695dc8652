"""How a kubelet's config file differs from the generated one (see `sim/records/differences.py`)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from kubelab.api.formats import manifests
from kubelab.api.objects import Obj
from kubelab.node.kubelet import config
from kubelab.sim.records.differences import CONTENTS, Difference, compare_settings

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet

CLIENT_CA = "authentication.x509.clientCAFile"
# The other generated fields spell out upstream's defaults, so removing one changes nothing.
NON_DEFAULT_FIELDS = (*config.UNSET, "cgroupDriver", "rotateCertificates", CLIENT_CA)
# The usage of disks and PIDs is not measured, so only a fault crosses their thresholds.
UNMEASURED_SIGNALS = tuple(
    f"{field}.{signal}"
    for field in ("evictionHard", "evictionSoft")
    for signal in ("nodefs", "imagefs", "containerfs", "pid")
)


def compare_config(
    node: str, path: str, generated: object, document: Mapping[str, object], applied: Obj
) -> list[Difference]:
    """Compare the fields of a file. `applied` is the configuration that results from them."""
    differences = []
    for one in compare_settings("kubelet", node, path, generated, document, config.DEFAULTS):
        if one.actual is not None:
            differences.append(one)
            if one.setting.startswith(UNMEASURED_SIGNALS):
                usage = f"the usage behind {one.setting}"
                differences.append(one._replace(setting=usage, is_simulated=False))
        # A short file of overrides, which has none of the installer's fields, removes nothing.
        elif one.setting in NON_DEFAULT_FIELDS and any(key in document for key in config.UNSET):
            is_applied = one.is_simulated and not applied[one.setting]
            differences.append(one._replace(is_simulated=is_applied))
    return differences


def record_without_systemd(kubelet: Kubelet) -> list[str]:
    """Record the differences on a node that kubeadm has not set up, and return the notices.

    Such a kubelet never exits. It uses its defaults in place of an invalid file.
    """
    node, world, path = kubelet.node_name, kubelet.world, config.PATH
    text, initial = kubelet.runtime.disk.text(path), config.format_initial_file(kubelet.cluster_dns)
    differences = []
    if text is None:
        differences = [Difference("kubelet", node, path, CONTENTS, "valid", None, False)]
    elif text != initial:
        try:
            generated, document = map(manifests.load_configuration, (initial, text))
            applied = config.build_config(document)
            differences = compare_config(node, path, generated, document, applied)
        except ValueError as error:
            differences = [Difference("kubelet", node, path, CONTENTS, "valid", str(error), False)]
    return world.differences.record(world.current, "kubelet", node, differences)
