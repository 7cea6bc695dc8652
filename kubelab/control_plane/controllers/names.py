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
    enabled, disabled, errors = dict[str, None](), dict[str, None](), []
    for entry in words:
        name = entry.removeprefix("-")
        short = name.removesuffix("-controller")
        short = ALIASES.get(short, short)
        if name != "*" and short not in known and short not in ABSENT:
            errors.append(f'"{name}" is not in the list of known controllers')
        (disabled if entry.startswith("-") else enabled)[short] = None
    if errors:
        raise ValueError(errors[0] if len(errors) == 1 else f"[{', '.join(errors)}]")
    enable_all = "*" in enabled
    return tuple(
        name
        for name in known
        if name not in disabled
        and (name in enabled or (enable_all and name not in DISABLED_BY_DEFAULT))
    )
