"""Static pods, which the kubelet runs directly from manifests on the node's disk.

The kubelet scans its `staticPodPath` at startup, when a file is written, and on every node
status check. A new file starts a pod, a changed file replaces its pod, and a removed file stops it.
The pod's UID is a hash of the manifest, and its name ends with the node's name. Every file
whose name does not start with a dot counts, so a backup beside a manifest can mask an edit.

To make a static pod visible, the kubelet maintains a mirror pod in the API server. The mirror has
no effect on the pod, and it is recreated if it is deleted.

Upstream: file.go and common.go in pkg/kubelet/config, and pkg/kubelet/pod/mirror_client.go.
Manifests from a URL are not supported, and a volume that mounts a parent directory does not show
the manifests.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from kubelab.api.formats import manifests
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import EMPTY, Obj, freeze, get, key_of, merge_fields, name_of, namespace_of
from kubelab.api.rest import Response
from kubelab.api.schema import openapi
from kubelab.node.kubelet import config, static_pod_defaults
from kubelab.node.kubelet.pod.pod_worker import PodWorker
from kubelab.node.kubelet.static_pod_defaults import SOURCE, is_static
from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.sim.records.differences import CONTENTS, Difference
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet

DIRECTORY = config.STATIC_POD_PATH
HASH = "kubernetes.io/config.hash"
MIRROR = "kubernetes.io/config.mirror"
SEEN = "kubernetes.io/config.seen"
RETRY_SECONDS = 10.0
VALID_POD = "a valid Pod"


def is_mirror(pod: Obj) -> bool:
    """Check whether a pod is the mirror of a static pod."""
    return MIRROR in get(pod, "metadata", "annotations", default=EMPTY)


def _read_manifest(text: str) -> Obj:
    """Return the first document in a file, which must be a Pod. Raises ValueError."""
    try:
        objects = manifests.load_first_document(str(text))
        if len(objects) != 1:
            raise ValueError("a manifest must contain one Pod")
        version, kind = objects[0]["apiVersion"], objects[0]["kind"]
        if (version, kind) == ("v1", "Pod"):
            return objects[0]
        if openapi.get_definition_name(version, kind):
            raise ValueError(f"invalid pod: the object is a {kind}")
        raise ValueError(f'no kind "{kind}" is registered for version "{version}"')
    except ValueError as error:
        why = str(error).removeprefix(manifests.YAML_ERROR_PREFIX)
        raise ValueError(f"couldn't parse as pod({why}), please check config file") from None


def parse_static_pod(
    text: str, path: str, node: str, timestamp: str, decode: Callable[[Obj], Obj] = freeze
) -> Obj:
    """Parse a manifest into a static pod. Raises ValueError with the kubelet's message."""
    manifest = _read_manifest(text)
    serialized = json.dumps(manifest, sort_keys=True, default=dict)
    uid = hashlib.md5(f"{serialized}\nhost:{node}\nfile:{path}".encode()).hexdigest()
    pod = decode(manifest)
    metadata = pod["metadata"]
    annotations = {**get(metadata, "annotations", default=EMPTY)}
    annotations.update({HASH: uid, SEEN: timestamp, SOURCE: "file"})
    spec = static_pod_defaults.apply_defaults(pod["spec"])
    tolerations = [*get(spec, "tolerations", default=())]
    tolerations.append({"effect": "NoExecute", "operator": "Exists"})
    return freeze(  # type: ignore[no-any-return]
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {
                **metadata,
                "name": f"{name_of(pod)}-{node}",
                "uid": uid,
                "namespace": metadata.get("namespace") or "default",
                "annotations": annotations,
            },
            "spec": {**spec, "nodeName": node, "tolerations": tolerations},
            "status": {"phase": "Pending"},
        }
    )


class StaticPods:
    """Manages one kubelet's static pods and their mirror pods."""

    def __init__(self, kubelet: Kubelet) -> None:
        self.kubelet = kubelet
        # A relative path starts at the directory of the configuration file.
        path = kubelet.config["staticPodPath"]
        self.path: str = path and normalize_path(path, kubelet.config_file.rpartition("/")[0])
        kubelet.runtime.disk.ensure_volume(DIRECTORY)
        kubelet.runtime.watched_path = self.path or DIRECTORY
        # The contents of each file at the last scan, and the pod that it defines.
        self.files: dict[str, str] = {}
        self.pods: dict[str, Obj] = {}
        # Why each of the other files is not a valid Pod.
        self.errors: dict[str, str] = {}
        # The mirror pods in the API server, by key.
        self.mirrors: dict[str, Obj] = {}
        # Pending requests by key. For a deletion, the value is the mirror pod's UID.
        self.asked: dict[str, str] = {}

    def find_worker(self, key: str) -> PodWorker | None:
        """Return the worker for a static pod, if there is one."""
        for worker in self.kubelet.workers.values():
            if worker.key == key and is_static(worker.pod):
                return worker
        return None

    def get_desired_pod(self, key: str) -> Obj | None:
        """Return the pod that the manifests define for a key. If several do, the last wins."""
        paths = [path for path, pod in self.pods.items() if key_of(pod) == key]
        return self.pods[max(paths)] if paths else None

    # Manifest files.

    def scan(self) -> None:
        """Scan the manifest directory, and start or stop pods to match it."""
        kubelet = self.kubelet
        listed = kubelet.runtime.disk.read_files(self.path) if self.path else {}
        files = {path: listed[path] for path in sorted(listed) if path.rpartition("/")[2][0] != "."}
        if files == self.files:
            return
        paths = {key_of(pod): name for name, pod in self.pods.items()}
        errors = {}
        for name, text in files.items():
            if text == self.files.get(name):
                continue
            try:
                pod = parse_static_pod(
                    text, name, kubelet.node_name, kubelet.timestamp, kubelet.decode_pod
                )
            except ValueError as error:
                errors[name] = self.errors[name] = str(error)
                kubelet.note(unreadable=name, manifest_errors=errors)
                self.pods.pop(name, None)
            else:
                self.errors.pop(name, None)
                self.pods[name] = pod
                paths[key_of(pod)] = name
        for name in self.files:
            if name not in files:
                self.pods.pop(name, None)
                self.errors.pop(name, None)
        self.files = files
        self.record_errors()
        for key, name in paths.items():
            self.reconcile(key, name)

    def record_errors(self) -> None:
        """Keep the invalid manifests among the kubelet's differences."""
        world, node = self.kubelet.world, self.kubelet.node_name
        rows = [one for one in world.differences.get("kubelet", node) if one.generated != VALID_POD]
        for path, error in self.errors.items():
            rows.append(
                Difference("kubelet", node, path, CONTENTS, VALID_POD, "invalid", error=error)
            )
        world.differences.record(world.current, "kubelet", node, rows)

    def reconcile(self, key: str, path: str = "") -> None:
        """Start or stop the pod with a key so that it matches its manifest, which is at `path`."""
        kubelet, desired, worker = self.kubelet, self.get_desired_pod(key), self.find_worker(key)
        if worker is not None:
            if desired is None or desired["metadata"]["uid"] != worker.uid:
                self._terminate(worker, path)
            return
        if desired is not None:
            worker = kubelet.workers[desired["metadata"]["uid"]] = PodWorker(kubelet, desired)
            kubelet.note(pod=key, static=True)
            worker.mirror = self._get_mirror_uid(worker)
            worker.on_pod_added()
        self.sync_mirror_pod(key)

    def _terminate(self, worker: PodWorker, path: str) -> None:
        """Gracefully terminate a pod whose manifest was changed or removed."""
        if worker.ending.begun:
            return
        spec = worker.pod["spec"]
        metadata = merge_fields(
            worker.pod["metadata"],
            deletionTimestamp=self.kubelet.timestamp,
            deletionGracePeriodSeconds=spec.get("terminationGracePeriodSeconds", 30),
        )
        change = "changed" if path in self.files else "removed"
        if path in self.errors:
            change = "invalid"
        self.kubelet.note(pod=worker.key, manifest_gone=True, manifest=path, manifest_change=change)
        worker.update(merge_fields(worker.pod, metadata=metadata))

    def on_pod_cleaned_up(self, worker: PodWorker) -> None:
        """Start any replacement that was waiting for a static pod to be cleaned up."""
        if is_static(worker.pod):
            self.reconcile(worker.key)

    # Mirror pods.

    def on_mirror(self, old: Obj | None, new: Obj | None) -> None:
        """Handle a change to a mirror pod."""
        pod = new if new is not None else old
        assert pod is not None
        key = key_of(pod)
        if new is None:
            self.mirrors.pop(key, None)
        else:
            self.mirrors[key] = new
        worker = self.find_worker(key)
        if worker is not None:
            before, worker.mirror = worker.mirror, self._get_mirror_uid(worker)
            if worker.mirror and worker.mirror != before:
                worker.writer.send_full_status()
            elif worker.mirror and old and new and is_ready(old) and not is_ready(new):
                worker.writer.reconcile(new)
        self.sync_mirror_pod(key)

    def _get_mirror_uid(self, worker: PodWorker) -> str:
        """Return the UID of the up-to-date mirror for a worker's pod, or an empty string."""
        mirror = self.mirrors.get(worker.key)
        if mirror is None or mirror["metadata"].get("deletionTimestamp"):
            return ""
        if mirror["metadata"]["annotations"][MIRROR] != worker.uid:
            return ""
        return str(mirror["metadata"]["uid"])

    def sync_mirror_pod(self, key: str) -> None:
        """Create a missing mirror pod, or delete an outdated one."""
        kubelet, mirror, worker = self.kubelet, self.mirrors.get(key), self.find_worker(key)
        if not kubelet.ready_for_pods or key in self.asked:
            return
        if mirror is not None:
            if worker is None or not worker.mirror:
                self._record_deletion(mirror, worker)
                uid = self.asked[key] = mirror["metadata"]["uid"]
                options = {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}}
                kubelet.delete(
                    "v1/Pod",
                    namespace_of(mirror),
                    name_of(mirror),
                    body=options,
                    reply="static.on_mirror_response",
                    context=(key,),
                )
        elif worker is not None and not worker.ending.begun:
            kubelet.note(mirror=key, does="creates the mirror pod for a static pod")
            kubelet.decide(Subject("Pod", key), "create-mirror-pod")
            self.asked[key] = ""
            kubelet.create(
                self._build_mirror(worker.pod), reply="static.on_mirror_response", context=(key,)
            )

    def _record_deletion(self, mirror: Obj, worker: PodWorker | None) -> None:
        """Record why a mirror pod is deleted."""
        kubelet, subject = self.kubelet, Subject("Pod", key_of(mirror))
        if worker is None or worker.ending.begun:
            fate = "is gone"
            kubelet.decide(subject, "delete-mirror-pod")
        elif mirror["metadata"]["annotations"][MIRROR] != worker.uid:
            fate = "has changed"
            kubelet.decide(subject, "replace-mirror-pod")
        else:
            fate = "is not stopped"
            kubelet.decide(subject, "renew-mirror-pod")
        kubelet.note(mirror=subject.key, does=f"deletes a mirror pod whose static pod {fate}")

    def _build_mirror(self, pod: Obj) -> Obj:
        """Build the mirror pod for a static pod."""
        metadata = {k: v for k, v in pod["metadata"].items() if k != "uid"}
        metadata["annotations"] = {**metadata["annotations"], MIRROR: pod["metadata"]["uid"]}
        node = self.kubelet.node.node
        if node is not None:
            metadata["ownerReferences"] = [
                {
                    "apiVersion": "v1",
                    "kind": "Node",
                    "name": name_of(node),
                    "uid": node["metadata"]["uid"],
                    "controller": True,
                }
            ]
        return freeze(  # type: ignore[no-any-return]
            {
                "apiVersion": "v1",
                "kind": "Pod",
                "metadata": metadata,
                "spec": pod["spec"],
            }
        )

    def on_mirror_response(self, response: Response, key: str) -> None:
        """Handle the result of creating or deleting a mirror pod, and retry if it failed."""
        deleting = self.asked.pop(key)
        kubelet = self.kubelet
        kubelet.promote()
        if response.status == 404 or (response.ok and deleting):
            mirror = self.mirrors.get(key)
            if mirror is not None and mirror["metadata"]["uid"] == deleting:
                del self.mirrors[key]
            self.sync_mirror_pod(key)
        elif response.ok:
            self.mirrors.setdefault(key, response.body)
        else:
            kubelet.note(mirror=key, error=response.message[:200])
            kubelet.after(RETRY_SECONDS, "reflect", key, background=True)

    def get_uid_in_api(self, worker: Any) -> str:
        """Return the UID of a worker's pod in the API server, or an empty string if it has none."""
        return worker.mirror if is_static(worker.pod) else worker.uid  # type: ignore[no-any-return]
