"""Record the data of the ConfigMaps and Secrets that a container or a volume is given.

A pod works with copies, which can be older than the stored objects. The record has a digest in
place of each secret, binary or long value.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING
from zlib import crc32

from kubelab.api.objects import EMPTY, Obj, get, namespace_of
from kubelab.node.kubelet.object_cache import CERTIFICATE, ObjectRef
from kubelab.node.kubelet.pod import container_actions, env
from kubelab.sim.tree import memoize_by_identity

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

MAX_RECORDED_LENGTH = 2000
# The word with which a pod's spec refers to each kind.
SOURCE_FIELDS = {"ConfigMap": "configMap", "Secret": "secret"}


@memoize_by_identity
def summarize_data(obj: Obj) -> Obj:
    """Return each key of a ConfigMap or a Secret with its text, or with a number as its digest."""
    values: dict[str, str | int] = {}
    for field in ("data", "binaryData"):
        is_readable = field == "data" and obj.get("kind") != "Secret"
        data = obj.get(field)
        for key, value in data.items() if isinstance(data, dict) else ():
            text = str(value)
            is_kept = is_readable and len(text) <= MAX_RECORDED_LENGTH
            values[key] = text if is_kept else crc32(text.encode(errors="replace"))
    return Obj(values)


def iter_volume_sources(volume: Obj) -> Iterator[tuple[str, str, list[Obj]]]:
    """Yield the kind, the name and the `items` of each ConfigMap and Secret in a volume."""
    for source in (volume, *(get(volume, "projected", "sources") or ())):
        for kind, field in SOURCE_FIELDS.items():
            if field in source:
                name = get(source, field, "secretName") or get(source, field, "name")
                if name != CERTIFICATE:
                    yield kind, name, get(source, field, "items") or []


def list_lasting_containers(pod: Obj) -> list[Obj]:
    """Return the regular containers and the sidecars."""
    sidecars = filter(container_actions.is_sidecar, container_actions.init_containers(pod))
    return [*(get(pod, "spec", "containers") or ()), *sidecars]


def is_sub_path(mount: Obj) -> bool:
    return bool(mount.get("subPath") or mount.get("subPathExpr"))


class CopyRecorder:
    """Records the copies of one pod, each under a name such as `ConfigMap settings`."""

    def __init__(self, worker: PodWorker) -> None:
        self.worker = worker
        self.volumes: dict[str, Obj] = {}

    def record_container(self, container: Obj) -> None:
        """Record what a new container keeps for life: its variables and its subPath mounts."""
        name = container["name"]
        if refs := env.get_referenced_objects(self.worker.pod, container):
            copies = Obj({f"{ref.kind} {ref.name}": self._read(ref) for ref in refs})
            self._note(f"env/{name}", copies)
        for mount in container.get("volumeMounts") or ():
            if is_sub_path(mount) and mount["name"] in self.volumes:
                self._note(f"subPath/{name}/{mount['name']}", self.volumes[mount["name"]])

    def record_volume(self, volume: Obj) -> None:
        """Record the files that were just written, unless they are the same as before."""
        name, copies = volume["name"], dict[str, Obj]()
        for kind, source, items in iter_volume_sources(volume):
            data = self._read(ObjectRef(kind, namespace_of(self.worker.pod), source))
            keys = [item["key"] for item in items] or list(data)
            chosen = {key: data[key] for key in keys if key in data}
            copies[f"{kind} {source}"] = Obj({**copies.get(f"{kind} {source}", EMPTY), **chosen})
        earlier = self.volumes.get(name)
        if not copies or copies == earlier:
            return
        self.volumes[name] = Obj(copies)
        self._note(f"volume/{name}", self.volumes[name])
        if earlier and self._is_followed(name):
            kubelet = self.worker.kubelet
            rows = [[self.worker.key, one] for one in copies if copies[one] != earlier.get(one)]
            kubelet.note(refreshed_files=[*kubelet.world.detail.get("refreshed_files", ()), *rows])

    def _is_followed(self, volume: str) -> bool:
        return any(
            mount["name"] == volume and not is_sub_path(mount)
            for container in list_lasting_containers(self.worker.pod)
            for mount in container.get("volumeMounts") or ()
        )

    def _read(self, ref: ObjectRef) -> Obj:
        return summarize_data(self.worker.kubelet.objects.get_known(ref) or EMPTY)

    def _note(self, slot: str, copies: Obj) -> None:
        # One response can serve several pods.
        kubelet = self.worker.kubelet
        earlier = kubelet.world.detail.get("config_copies", ())
        row = [namespace_of(self.worker.pod), self.worker.uid, slot, copies]
        kubelet.note(config_copies=[*earlier, row])
