"""Tell apart the apps that have the same name in different namespaces."""

from __future__ import annotations

from collections.abc import Mapping

from kubelab.api.clusterlike import SnapshotLike

APP_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "CronJob", "Job", "Pod", "Service")
# For each name, the namespaces that have an app with it.
Homes = Mapping[str, set[str]]


def find_homes(moment: SnapshotLike) -> Homes:
    homes: dict[str, set[str]] = {}
    for kind in APP_KINDS:
        for record in moment.keys(moment.row_of(kind).prefix):
            namespace, name = record.key.decode(errors="replace").split("/")[-2:]
            homes.setdefault(name, set()).add(namespace)
    return homes


def get_qualifier(homes: Homes, namespace: str, name: str) -> str:
    """Return a prefix such as `prod/` if an app has a namesake and is not in `default`."""
    has_namesake = any(one != namespace for one in homes.get(name, ()))
    return f"{namespace}/" if has_namesake and namespace not in ("", "default") else ""
