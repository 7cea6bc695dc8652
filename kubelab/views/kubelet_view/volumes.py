"""Describe a pod's volumes, and the Secrets and ConfigMaps that its environment comes from."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypedDict

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.objects import Obj, namespace_of
from kubelab.explain.past import find_object
from kubelab.node.kubelet.object_cache import hash_contents
from kubelab.node.kubelet.pod import env
from kubelab.node.kubelet.volume.contents import get_used_volumes, get_volume_type, get_volumes
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold, Subject
from kubelab.views.core.drawing.marks import CHANGED
from kubelab.views.kubelet_view.containers import list_specs
from kubelab.views.kubelet_view.life import Copy, PodLifecycle

# For a type of volume, the kind of its source, the field that names it, and its noun.
SOURCES = {
    "secret": ("Secret", "secretName", "Secret"),
    "configMap": ("ConfigMap", "name", "ConfigMap"),
    "persistentVolumeClaim": ("PersistentVolumeClaim", "claimName", "claim"),
}
TOKEN_PREFIX = "kube-api-access"


class Volume(TypedDict):
    """A volume or a source of variables. Its state is `absent`, `working`, `ready` or `failed`."""

    title: str
    text: str
    state: str
    mark: str
    # The kind and key of the object that it comes from, if that exists.
    source: list[str]
    # Where the containers mount it.
    paths: list[str]


def name_volumes(pod: Obj) -> list[str]:
    """Name a pod's volumes for a sentence."""
    return ["the " * _is_token(one) + _identify(pod, one)[0] for one in get_volumes(pod)]


def _is_token(volume: Obj) -> bool:
    return "projected" in volume and str(volume["name"]).startswith(TOKEN_PREFIX)


def _identify(pod: Obj, volume: Obj) -> tuple[str, Subject | None]:
    field = get_volume_type(volume)
    if _is_token(volume):
        return "service account token", None
    if field not in SOURCES:
        return f"{field} {volume['name']}", None
    kind, key, noun = SOURCES[field]
    name = volume[field].get(key, "")
    return f"{noun} {name}", Subject(kind, f"{namespace_of(pod)}/{name}")


class VolumeReader:
    """Compares what a pod has with the store. Marks are relative to the event `start`."""

    def __init__(
        self,
        life: PodLifecycle,
        pod: Obj,
        store: SnapshotLike,
        holds: Sequence[Hold],
        supplied: Sequence[Subject],
        start: int,
    ) -> None:
        self.life, self.pod, self.store, self.holds, self.start = life, pod, store, holds, start
        self.supplied = supplied

    def list_volumes(self) -> list[Volume]:
        """List the pod's own volumes, the sources of its variables, and then its token."""
        users: dict[Subject, dict[str, None]] = {}
        for _, spec in list_specs(self.pod):
            for ref in env.get_referenced_objects(self.pod, spec):
                source = Subject(ref.kind, f"{ref.namespace}/{ref.name}")
                users.setdefault(source, {})[spec["name"]] = None
        volumes = get_volumes(self.pod)
        return [
            *(self._describe_volume(one) for one in volumes if not _is_token(one)),
            *(self._describe_variables(source, list(names)) for source, names in users.items()),
            *(self._describe_volume(one) for one in volumes if _is_token(one)),
        ]

    def _describe_volume(self, volume: Obj) -> Volume:
        life, (title, source) = self.life, _identify(self.pod, volume)
        mounts = {
            spec["name"]: mount
            for _, spec in list_specs(self.pod)
            for mount in spec.get("volumeMounts") or ()
            if mount["name"] == volume["name"] and not _is_token(volume)
        }
        paths = list(dict.fromkeys(one["mountPath"] for one in mounts.values()))
        copy = life.volume_copies.get(title)
        is_past_mounts = any(hold.reason in (Reason.DEVICES, Reason.SANDBOX) for hold in self.holds)
        if "stopping" in life.done or life.station == "gone":
            state, text = "absent", "unmounted"
        elif volume not in get_used_volumes(self.pod):
            state, text = "absent", "no container mounts it"
        elif life.is_mounted or is_past_mounts:
            state, text = "ready", f"at {', '.join(paths)}" if paths else "mounted"
        elif volume["name"] in life.pending_volumes:
            state, text = "failed", "cannot be mounted"
        elif life.has_mount_errors:
            state, text = "ready", "mounted"
        else:
            state, text = ("working", "fetched") if copy else ("absent", "not mounted")
        # A file that is mounted with subPath is never updated.
        for name, mount in mounts.items():
            if mount.get("subPath") or mount.get("subPathExpr"):
                copy = life.started_with.get((name, "volume"), {}).get(title)
        row = Volume(title=title, text=text, state=state, mark="", source=[], paths=paths)
        return self._compare(row, source, copy, "files") if source else row

    def _describe_variables(self, source: Subject, users: list[str]) -> Volume:
        life, title = self.life, f"{source.kind} {source.key.partition('/')[2]}"
        copies = [life.started_with.get((name, "container"), {}).get(title) for name in users]
        rows = [life.containers[name] for name in users if name in life.containers]
        if any(hold.on == source for hold in self.holds if hold.reason == Reason.CANNOT_START):
            state, text = "failed", "cannot be read"
        elif any(row["created"] is not None for row in rows):
            state, text = "absent" if "stopping" in life.done else "ready", "as variables"
        elif title in life.container_copies:
            state, text = "working", "fetched"
        else:
            state, text = "absent", "not read yet"
        row = Volume(title=title, text=text, state=state, mark="", source=[], paths=[])
        return self._compare(row, source, min(filter(None, copies), default=None), "variables")

    def _compare(self, row: Volume, source: Subject, copy: Copy | None, noun: str) -> Volume:
        """Say so if the source is missing, or has changed since the pod first got its copy."""
        stored = find_object(self.store, *source)
        row["source"] = list(source) if stored else []
        if row["state"] == "failed" and not stored:
            row["text"] = "does not exist"
        elif row["state"] == "failed" and source in self.supplied:
            row["state"], row["text"] = "working", "not read yet"
        elif row["state"] == "ready" and not (stored or copy or self.life.is_restored):
            # The reference is optional.
            row["state"], row["text"] = "absent", "does not exist"
        elif row["state"] != "ready" or copy is None:
            return row
        elif stored is None:
            row["text"], row["mark"] = f"deleted, {noun} stay", CHANGED
        elif hash_contents(stored) != copy.version:
            row["text"], row["mark"] = f"{noun} not updated", CHANGED
        elif copy.updated >= self.start:
            row["text"], row["mark"] = f"{noun} updated", CHANGED
        return row
