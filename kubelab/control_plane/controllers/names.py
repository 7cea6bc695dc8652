"""The controller names that kube-controller-manager's `--controllers` flag accepts.

Upstream: cmd/kube-controller-manager/names/controller_names.go.
"""

from __future__ import annotations

from collections.abc import Sequence

# Controllers that `*` does not enable.
DISABLED_BY_DEFAULT = ("bootstrap-signer", "token-cleaner", "selinux-warning")
# Upstream names and legacy aliases that differ from kubelab's names.
ALIASES = {
    "persistentvolume-attach-detach": "attachdetach",
    "certificatesigningrequest-approving": "csrapproving",
    "certificatesigningrequest-cleaner": "csrcleaner",
    "certificatesigningrequest-signing": "csrsigning",
    "endpointslice-mirroring": "endpointslicemirroring",
    "horizontal-pod-autoscaler": "horizontalpodautoscaler",
    "horizontalpodautoscaling": "horizontalpodautoscaler",
    "node-ipam": "nodeipam", "persistentvolume-binder": "persistentvolume",
    "replicationcontroller": "replication", "service-lb": "service", "endpoint": "endpoints",
    "garbagecollector": "garbage-collector", "podgc": "pod-garbage-collector",
    "nodelifecycle": "node-lifecycle", "bootstrapsigner": "bootstrap-signer",
    "tokencleaner": "token-cleaner", "pvc-protection": "persistentvolumeclaim-protection",
    "pv-protection": "persistentvolume-protection",
    "root-ca-cert-publisher": "root-ca-certificate-publisher",
}  # fmt: skip
# Upstream controllers that are accepted by name but that the flag does not control here.
ABSENT = (
    "cloud-node-lifecycle", "device-taint-eviction", "legacy-serviceaccount-token-cleaner",
    "kube-apiserver-serving-clustertrustbundle-publisher", "node-route", "resourceclaim",
    "podcertificaterequest-cleaner", "selinux-warning", "service-cidr", "storage-version-migrator",
    "storageversion-garbage-collector", "volumeattributesclass-protection", "route",
    "storage-version-gc", "cloud-node-lifecycle", "legacy-service-account-token-cleaner",
)  # fmt: skip


def get_enabled_controllers(words: Sequence[str], known: Sequence[str]) -> tuple[str, ...]:
    """Return the `known` controllers that a list of `*`, `name` and `-name` entries enables.

    Raises ValueError, with upstream's message, for an unknown name.
    """
    errors = [
        f'"{entry.removeprefix("-")}" is not in the list of known controllers'
        for entry in words
        if _get_short_name(entry) not in ("*", *known, *ABSENT)
    ]
    if errors:
        raise ValueError(errors[0] if len(errors) == 1 else f"[{', '.join(errors)}]")
    return tuple(name for name in known if is_controller_enabled(name, words))


def is_controller_enabled(name: str, words: Sequence[str]) -> bool:
    entries = [entry for entry in words if _get_short_name(entry) == name]
    if entries:
        return not any(entry.startswith("-") for entry in entries)
    return "*" in words and name not in DISABLED_BY_DEFAULT


def _get_short_name(entry: str) -> str:
    short = entry.removeprefix("-").removesuffix("-controller")
    return ALIASES.get(short, short)
