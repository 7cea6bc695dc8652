"""The kubelet's configuration, read from `/var/lib/kubelet/config.yaml` at startup.

The file is a KubeletConfiguration. Kubernetes' defaults apply if the file or a field is missing.
Use `Cluster.write_file` to change it; the change takes effect the next time that `kubelet/<node>`
starts. The flags in `FLAG_FIELDS` override the file.

See also: `docs/reference/nodes.md`.

Upstream: pkg/kubelet/apis/config, with its v1beta1 defaults. Only the fields in `DEFAULTS` are
simulated.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from fractions import Fraction
from typing import Any, NamedTuple

from kubelab.api import quantity
from kubelab.api.formats import manifests
from kubelab.api.formats.durations import parse_go_seconds
from kubelab.api.objects import EMPTY, Obj, freeze
from kubelab.network.resolvconf import CLUSTER_DNS, CLUSTER_DOMAIN
from kubelab.node.runtime.filesystem.disk import Disk

DIRECTORY, FILE = "/var/lib/kubelet", "config.yaml"
PATH = f"{DIRECTORY}/{FILE}"
STATIC_POD_PATH = "/etc/kubernetes/manifests"
DEFAULTS: Obj = freeze(
    {
        "clusterDNS": [CLUSTER_DNS],
        "clusterDomain": CLUSTER_DOMAIN,
        "crashLoopBackOff": {"maxContainerRestartPeriod": "5m"},
        "evictionHard": {
            "memory.available": "100Mi",
            "nodefs.available": "10%",
            # Upstream has no default threshold for PIDs.
            "pid.available": "10%",
        },
        "evictionMaxPodGracePeriod": 0,
        "evictionPressureTransitionPeriod": "5m",
        "evictionSoft": {},
        "evictionSoftGracePeriod": {},
        "imageGCHighThresholdPercent": 85,
        "imageGCLowThresholdPercent": 80,
        "imageMinimumGCAge": "2m",
        "kubeReserved": {},
        "maxParallelImagePulls": 0,
        "maxPods": 0,
        "serializeImagePulls": True,
        "staticPodPath": STATIC_POD_PATH,
        "systemReserved": {},
    }
)
# Upstream's defaults for the fields that every installer sets. They apply when one of the fields
# is deleted from kubeadm's file. A short file of overrides keeps the installer's values.
UNSET: Obj = freeze({"clusterDNS": [], "clusterDomain": "", "staticPodPath": ""})
FLAG_FIELDS = {
    "cluster-dns": "clusterDNS",
    "cluster-domain": "clusterDomain",
    "eviction-hard": "evictionHard",
    "eviction-max-pod-grace-period": "evictionMaxPodGracePeriod",
    "eviction-pressure-transition-period": "evictionPressureTransitionPeriod",
    "eviction-soft": "evictionSoft",
    "eviction-soft-grace-period": "evictionSoftGracePeriod",
    "image-gc-high-threshold": "imageGCHighThresholdPercent",
    "image-gc-low-threshold": "imageGCLowThresholdPercent",
    "kube-reserved": "kubeReserved",
    "max-pods": "maxPods",
    "minimum-image-ttl-duration": "imageMinimumGCAge",
    "pod-manifest-path": "staticPodPath",
    "serialize-image-pulls": "serializeImagePulls",
    "system-reserved": "systemReserved",
}
RESERVATIONS = ("kubeReserved", "systemReserved")
# The resources that can be reserved, with the eviction signal of each.
RESERVABLE = {
    "cpu": "",
    "memory": "memory.available",
    "ephemeral-storage": "nodefs.available",
    "pid": "pid.available",
}
SIGNAL = re.compile(
    r"(memory|allocatableMemory|pid)\.available|(node|image|container)fs\.(available|inodesFree)"
)
# The file that a node starts with when kubeadm has not written one.
INITIAL_FILE = f"""\
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
staticPodPath: {STATIC_POD_PATH}
clusterDomain: {CLUSTER_DOMAIN}
clusterDNS:
"""


def parse_seconds(text: Any) -> float:
    """Convert a Go duration such as `1m30s` to seconds. A bare number is already in seconds."""
    return float(text) if isinstance(text, int | float) else parse_go_seconds(str(text))


class EvictionThreshold(NamedTuple):
    """An eviction threshold: the minimum available amount of a resource, and a grace period."""

    signal: str
    amount: str
    grace_seconds: float = 0.0
    hard: bool = True

    def of(self, capacity: int) -> int:
        """Return the threshold in whole units, resolving a percentage against `capacity`."""
        if self.amount.endswith("%"):
            # As upstream, 100% turns the threshold off.
            return int(capacity * (float(self.amount[:-1]) % 100) / 100)
        return quantity.to_whole_units(self.amount)


def format_initial_file(cluster_dns: tuple[str, ...]) -> str:
    return INITIAL_FILE + "".join(f"- {address}\n" for address in cluster_dns)


def write_initial_file(disk: Disk, cluster_dns: tuple[str, ...]) -> None:
    """Create the configuration file, unless the node already has one."""
    if not disk.is_file(PATH):
        disk.write(PATH, format_initial_file(cluster_dns))


def load_config(
    disk: Disk, path: str = PATH, flags: Mapping[str, str] = EMPTY, defaults: Obj = DEFAULTS
) -> tuple[Obj, str]:
    """Load a node's configuration and return it with any error. On error, use the defaults."""
    try:
        documents = manifests.load_documents((disk.text(path) if path else "") or "")
        document = documents[0] if documents and isinstance(documents[0], dict) else EMPTY
        return build_config(document, flags, defaults), ""
    except ValueError as error:
        return defaults, f"failed to load Kubelet config file {path}: {error}"


def build_config(
    document: Mapping[str, object], flags: Mapping[str, str] = EMPTY, defaults: Obj = DEFAULTS
) -> Obj:
    """Combine the defaults, a file's fields and the flags. Raises ValueError."""
    fields = dict(defaults)
    if "config" in flags and any(key in document for key in UNSET):
        fields |= UNSET
    # kubeadm writes unset durations as "0s".
    fields |= {key: document[key] for key in DEFAULTS if document.get(key) not in (None, "0s")}
    for flag, key in FLAG_FIELDS.items():
        if flag in flags:
            fields[key] = _parse_flag(flags[flag], DEFAULTS[key])
    config: Obj = freeze(fields)
    for key, default in DEFAULTS.items():
        try:
            if type(config[key]) is not type(default) and (key in UNSET or type(default) is Obj):
                raise ValueError(f"unexpected value {fields[key]!r:.60}")
            _validate_field(key, config[key])
        except (ValueError, TypeError) as error:
            raise ValueError(f"invalid configuration: {key}: {error}") from None
    backoff = Obj({**DEFAULTS["crashLoopBackOff"], **config["crashLoopBackOff"]})
    return Obj({**config, "crashLoopBackOff": backoff})


def _parse_flag(text: str, default: object) -> object:
    """Convert a flag's value to the type of its field."""
    if isinstance(default, bool):
        return text.lower() in ("true", "t", "1")
    if isinstance(default, int | str):
        return type(default)(text)
    items = [item.strip() for item in text.split(",") if item.strip()]
    if isinstance(default, Mapping):
        return dict(item.replace("<", "=").partition("=")[::2] for item in items)
    return items


def _validate_field(key: str, value: Any) -> None:
    if key in RESERVATIONS:
        for resource, amount in value.items():
            if resource not in RESERVABLE:
                raise ValueError(f'cannot reserve "{resource}" resource')
            if quantity.parse(amount) < 0:
                raise ValueError(f'resource quantity for "{resource}" cannot be negative')
    elif key in ("evictionHard", "evictionSoft"):
        for signal, amount in value.items():
            if not SIGNAL.fullmatch(signal):
                raise ValueError(f"unsupported eviction signal {signal}")
            text = str(amount)
            if not (0 <= float(text[:-1]) <= 100 if "%" in text else quantity.parse(text) >= 0):
                raise ValueError(f"eviction threshold {signal} is out of range: {text}")
    elif isinstance(DEFAULTS[key], int):
        if int(value) < 0 and key != "evictionMaxPodGracePeriod":
            raise ValueError(f"{value} must not be a negative number")
    elif key not in UNSET:
        # The kubelet accepts a negative period, except for a grace period or the back-off.
        is_table = isinstance(DEFAULTS[key], Mapping)
        for duration in value.values() if is_table else (value,):
            if not (0 if is_table else -1e9) <= parse_seconds(duration) < 1e9:
                raise ValueError(f"the duration {duration} is out of range")


def get_reserved(config: Obj, resource: str) -> Fraction:
    """Return the amount of a resource that is set aside for the system and for Kubernetes."""
    amounts = (config[key][resource] for key in RESERVATIONS if resource in config[key])
    return sum(map(quantity.parse, amounts), Fraction())


def compute_allocatable(config: Obj, capacity: Mapping[str, str]) -> dict[str, str]:
    """Subtract the reservations and the hard eviction thresholds from a node's capacity.

    The result is empty if none of them is configured, so the node keeps its manifest's numbers.
    """
    if all(config[key] == DEFAULTS[key] for key in (*RESERVATIONS, "evictionHard")):
        return {}
    allocatable = {}
    for resource, signal in RESERVABLE.items():
        if resource in capacity:
            total = quantity.parse(capacity[resource])
            threshold = EvictionThreshold(signal, str(config["evictionHard"].get(signal, 0)))
            left = total - get_reserved(config, resource) - threshold.of(int(total))
            family = quantity.BINARY if resource == "memory" else quantity.DECIMAL
            allocatable[resource] = quantity.format_quantity(max(left, Fraction()), family)
    return allocatable


def parse_thresholds(config: Obj) -> list[EvictionThreshold]:
    """Return the eviction thresholds, hard thresholds first."""
    soft, grace = config["evictionSoft"], config["evictionSoftGracePeriod"]
    return [
        *(
            EvictionThreshold(signal, str(amount))
            for signal, amount in config["evictionHard"].items()
        ),
        *(
            EvictionThreshold(signal, str(amount), parse_seconds(grace.get(signal, 0)), hard=False)
            for signal, amount in soft.items()
        ),
    ]
