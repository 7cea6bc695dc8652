"""Set up a pod's volumes on the node, keep them up to date, and unmount them at the end.

No container runs until every used volume is set up. Failures are retried after 0.5, 1, 2, up to 122
seconds. After 123 seconds, an Event lists the volumes that the pod is still waiting for. While the
pod runs, its files are rewritten on each resync and whenever a pod update affects them. If a
refresh fails, the old files remain and the same backoff applies.

Upstream: pkg/kubelet/volumemanager and pkg/volume/util/nestedpendingoperations.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from kubelab.api.helpers.origins import get_stored_version
from kubelab.api.helpers.volumes import get_unique_name, is_attach_required
from kubelab.api.objects import Obj, get
from kubelab.api.rest import resolve_kind
from kubelab.node.kubelet.node import node_status
from kubelab.node.kubelet.object_cache import LONG_LIVED_NAMES, Key, ObjectRef, get_resource_version
from kubelab.node.kubelet.pod import downward_api
from kubelab.node.kubelet.volume import claims, contents, uses
from kubelab.node.runtime.filesystem.disk import is_system_directory
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

INITIAL_BACKOFF_NS = SECOND // 2
MAX_BACKOFF_NS = 122 * SECOND
MOUNT_TIMEOUT_NS = 123 * SECOND
# The delay before retrying after a mount timeout or an unbound claim.
RETRY_NS = 10 * SECOND
RESYNC_SECONDS = 60.0


class VolumeManager:
    """Manages the volumes of one pod."""

    def __init__(self, worker: PodWorker) -> None:
        self.worker = worker
        self.done = False
        # The number of volumes that were in use when the setup finished.
        self.used_count = 0
        self.failures = 0
        self.since_ns = 0
        # The earliest time at which a failed setup is retried.
        self.due_ns = 0
        self.pending: list[str] = []
        # Why each volume could not be set up the last time.
        self.errors: dict[str, str] = {}
        # The node paths of the volumes behind the pod's claims.
        self.places: dict[str, str] = {}
        self.timer: int | None = None
        self.token_timer: int | None = None
        # The resourceVersion of each mounted ConfigMap and Secret when the files were last written.
        self.versions: dict[ObjectRef, str] = {}

    def get_downward_api_values(self) -> downward_api.DownwardApiContext:
        """Return the downward API values that are not part of the pod object."""
        kubelet = self.worker.kubelet
        node = kubelet.node.node or kubelet.manifest
        allocatable = get(node, "status", "allocatable", default=None) or node_status.CAPACITY
        sandbox = self.worker.sandbox
        return downward_api.DownwardApiContext(
            self.worker.ip,
            kubelet.address,
            kubelet.node_name,
            allocatable,
            ",".join(sandbox.ips) if sandbox is not None else "",
            ",".join(kubelet.addresses),
        )

    def begin(self) -> None:
        """Fetch the referenced objects, and then set up all volumes."""
        worker = self.worker
        if not self.since_ns:
            self.since_ns = worker.kubelet.now
        if worker.kubelet.now < self.due_ns:
            self._end_pass({})
            return
        refs = [*contents.get_referenced_objects(worker.pod), *claims.claim_refs(worker.pod)]
        if worker.kubelet.objects.fetch(worker, refs, "mounting.on_claims_fetched"):
            self.on_claims_fetched()

    def on_claims_fetched(self) -> None:
        """Fetch the PersistentVolumes that the pod's claims are bound to."""
        worker = self.worker
        refs = claims.get_volume_refs(worker.pod, worker.kubelet.objects)
        if worker.kubelet.objects.fetch(worker, refs, "mounting.on_volumes_fetched"):
            self.on_volumes_fetched()

    def on_volumes_fetched(self) -> None:
        """Fetch the CSIDrivers of the volumes, which say whether to wait for an attachment."""
        worker, objects = self.worker, self.worker.kubelet.objects
        volumes = map(objects.get, claims.get_volume_refs(worker.pod, objects))
        refs = filter(None, map(claims.get_driver_ref, volumes))
        if objects.fetch(worker, refs, "mounting.set_up_ready_volumes"):
            self.set_up_ready_volumes()

    def set_up_ready_volumes(self) -> None:
        """Set up each volume whose dependencies are available, now that all fetches are done."""
        worker = self.worker
        self.pending = []
        waits = self._resolve_claims()
        adopted = worker.adopting.due and worker.kubelet.taken_over
        if waits and not adopted:
            self._schedule_retry(waits)
            return
        self._set_up_volumes(contents.get_used_volumes(worker.pod), quiet=adopted)
        # A hollow node can be given its kubelet while the API server is unavailable.
        incomplete = adopted and bool(self.pending) and worker.kubelet.since is not None
        if adopted:
            # An adopted pod already has its volumes mounted, even if setting them up failed here.
            self.pending = []
        if not self.pending:
            self.done, self.used_count = True, len(contents.get_used_volumes(worker.pod))
            worker.release("setup")
            if self.failures:
                self.failures = 0
                worker.record_progress()
            if incomplete:
                self._schedule_resync(self._next_backoff_ns() / SECOND)
            elif contents.has_mutable_sources(worker.pod):
                self._schedule_resync(RESYNC_SECONDS)
            self._schedule_token_renewal()
            worker.advance()
            return
        self._schedule_retry({})

    def _set_up_volumes(self, wanted: Sequence[Obj], *, quiet: bool = False) -> None:
        """Set up volumes. Each failure is marked as pending and, unless `quiet`, reported in an
        Event.
        """
        worker = self.worker
        self.versions = self._get_cached_versions()
        for volume in wanted:
            message = self._set_up(volume)
            if message:
                self.pending.append(volume["name"])
                self.errors[volume["name"]] = message
            if message and not quiet:
                text = f'MountVolume.SetUp failed for volume "{volume["name"]}" : {message}'
                worker.record_event("Warning", "FailedMount", text)

    def _get_cached_versions(self) -> dict[ObjectRef, str]:
        cache, refs = self.worker.kubelet.objects, contents.get_referenced_objects(self.worker.pod)
        changing = (ref for ref in refs if ref.token is None and ref.name not in LONG_LIVED_NAMES)
        return {ref: get_resource_version(cache.get(ref)) for ref in changing}

    def is_up_to_date(self) -> bool:
        """Return whether a resync would change nothing, so that a time skip may leave it out.

        The kubelet is not notified when a mounted object changes, so this looks into the store.
        It never affects what the kubelet does.
        """
        world = self.worker.kubelet.world
        return not self.failures and all(
            get_stored_version(world, resolve_kind(ref.kind), ref.namespace, ref.name) == version
            for ref, version in self.versions.items()
        )

    def _next_backoff_ns(self) -> int:
        """Count a failure and return the delay before the next attempt."""
        self.failures += 1
        return min(INITIAL_BACKOFF_NS << min(self.failures - 1, 10), MAX_BACKOFF_NS)

    def _resolve_claims(self) -> dict[str, str]:
        """Resolve the paths of the pod's claims, and return the reason for each that is not
        ready.
        """
        worker, waits = self.worker, {}
        attached = [row["name"] for row in worker.kubelet.node.list_attached_volumes()]
        for volume, ref in claims.iter_claimed_volumes(worker.pod):
            if volume not in contents.get_used_volumes(worker.pod):
                continue
            name = volume["name"]
            try:
                persistent = claims.get_bound_volume(
                    ref, worker.pod, volume, worker.kubelet.objects
                )
            except claims.ClaimNotReadyError as error:
                waits[name] = str(error)
                continue
            driver = claims.get_driver_ref(persistent)
            is_attachable = driver and is_attach_required(worker.kubelet.objects.get(driver))
            unique = get_unique_name(persistent) if is_attachable else ""
            if unique:
                worker.kubelet.node.mark_volume_in_use(unique, worker.uid)
            if unique and unique not in attached:
                waits[name] = ""
            else:
                self.places[name] = claims.get_volume_path(persistent)
                if "nfs" in persistent["spec"]:
                    # A cluster of 0.14 or earlier may have been saved while this one was deleted.
                    disk = worker.kubelet.runtime.disk
                    disk.merge_volume(claims.get_named_path(persistent), self.places[name])
        return waits

    def _schedule_retry(self, waits: dict[str, str]) -> None:
        """Schedule a retry. `waits` maps the claims that are not ready to their reasons."""
        worker = self.worker
        kubelet = worker.kubelet
        self.pending += list(waits)
        self.errors |= {name: text or "it is not attached yet" for name, text in waits.items()}
        reasons = [text for text in waits.values() if text]
        kubelet.note(pod=worker.key, waits_for=list(self.pending))
        if errors := {name: self.errors[name] for name in self.pending if name not in waits}:
            kubelet.note(volume_errors=errors)
        if reasons:
            names = " ".join(name for name, text in waits.items() if text)
            text = (
                f"Unable to attach or mount volumes: unmounted volumes=[{names}], unattached "
                f"volumes=[], failed to process volumes=[{names}]: {'; '.join(reasons)}"
            )
            worker.record_event("Warning", "FailedMount", text)
            worker.retry(RETRY_NS)
        if len(self.pending) > len(waits):
            self.due_ns = kubelet.now + self._next_backoff_ns()
        self._end_pass(waits)

    def _end_pass(self, waits: dict[str, str]) -> None:
        """End the pass, and record an Event if the pod has waited too long for its volumes."""
        worker, kubelet = self.worker, self.worker.kubelet
        if not any(waits.values()) and kubelet.now - self.since_ns >= MOUNT_TIMEOUT_NS:
            self.since_ns = kubelet.now + RETRY_NS
            unattached = " ".join(waits)
            text = (
                f"Unable to attach or mount volumes: unmounted volumes=[{' '.join(self.pending)}], "
                f"unattached volumes=[{unattached}], failed to process volumes=[]: context "
                "deadline exceeded"
            )
            worker.record_event("Warning", "FailedMount", text)
        if self.due_ns > kubelet.now:
            worker.retry(self.due_ns - kubelet.now)
        if self.since_ns + MOUNT_TIMEOUT_NS > kubelet.now:
            worker.retry(self.since_ns + MOUNT_TIMEOUT_NS - kubelet.now)
        if self.pending:
            name = self.pending[0]
            refs = {volume["name"]: ref for volume, ref in claims.iter_claimed_volumes(worker.pod)}
            on = worker.find_missing(contents.get_referenced_objects(worker.pod), self.errors[name])
            if name in refs:
                on = Subject(claims.CLAIM, f"{refs[name].namespace}/{refs[name].name}")
            until_ns = kubelet.now + worker.retry_ns if worker.retry_ns else 0
            details = {"volume": name, "message": self.errors[name]}
            worker.hold(Reason.MOUNT, "setup", until_ns=until_ns, on=on, **details)
        worker.end_pass()

    def _set_up(self, volume: Obj) -> str:
        """Set up one volume, and return an error message or an empty string."""
        worker = self.worker
        disk = worker.kubelet.runtime.disk
        path = contents.get_host_path(worker.pod, volume, self.places)
        if "hostPath" in volume:
            problem = claims.check_host_path(volume["hostPath"], disk)
            if problem:
                return problem
        try:
            files = contents.build_files(
                worker.pod, volume, worker.kubelet.objects, self.get_downward_api_values()
            )
        except contents.MountError as error:
            return str(error)
        if contents.get_volume_type(volume) in contents.DIRECTORY_TYPES:
            if "hostPath" not in volume:
                group = contents.get_fs_group(worker.pod)
                in_memory = contents.is_memory_directory(volume)
                disk.set_volume_ownership(path, group, in_memory=in_memory)
                disk.note_mount(path)
                uses.record_uses(worker, volume, path)
            elif not disk.is_file(path):
                disk.ensure_volume(path)
                if not is_system_directory(path):
                    disk.note_mount(path)
                    uses.record_uses(worker, volume, path)
        else:
            disk.replace(path, files, worker.kubelet.now)
            worker.copies.record_volume(volume)
        return ""

    def _schedule_resync(self, seconds: float) -> None:
        kubelet, uid = self.worker.kubelet, self.worker.uid
        kubelet.cancel(self.timer)
        self.timer = kubelet.after(seconds, "refetch", uid, background=True)

    def _schedule_token_renewal(self) -> None:
        """Schedule the renewal of the pod's tokens before they expire."""
        kubelet, seconds = self.worker.kubelet, contents.get_token_seconds(self.worker.pod)
        if seconds:
            uid = self.worker.uid
            self.token_timer = kubelet.after(seconds, "renew_tokens", uid, background=True)

    def renew_tokens(self) -> None:
        """Renew the pod's tokens."""
        self._schedule_token_renewal()
        self.fetch_again()

    def refresh_volumes(self) -> None:
        """Write the current contents of the pod's ConfigMaps and Secrets to its volumes."""
        self.timer = None
        if not self.worker.ending.begun:
            self._schedule_resync(RESYNC_SECONDS)
            self.fetch_again()

    def on_pod_updated(self) -> None:
        """Refresh the ConfigMap, Secret and downward API volumes after a pod update."""
        pod = self.worker.pod
        if self.done and len(contents.get_used_volumes(pod)) > self.used_count:
            # An ephemeral container has come to use a volume that no other one mounts.
            self.done, self.since_ns = False, 0
        elif self.done and (
            contents.has_mutable_sources(pod) or contents.exposes_mutable_fields(pod)
        ):
            self.fetch_again()

    def has_mounted(self, key: Key) -> bool:
        """Check whether the pod's volumes are set up, and contain the object with a cache key."""
        refs = contents.get_referenced_objects(self.worker.pod)
        return self.done and any(ref.key == key for ref in refs)

    def fetch_again(self) -> None:
        """Fetch any stale objects and rewrite the volumes."""
        worker = self.worker
        if worker.kubelet.objects.fetch(
            worker, contents.get_referenced_objects(worker.pod), "mounting.on_objects_refreshed"
        ):
            self.on_objects_refreshed()

    def on_objects_refreshed(self) -> None:
        """Rewrite the volumes from the fetched objects."""
        self.pending = []
        if self._get_cached_versions() != self.versions:
            # New content can change what probes and programs on this node find.
            self.worker.kubelet.promote()
        volumes = contents.get_used_volumes(self.worker.pod)
        self._set_up_volumes(
            [
                row
                for row in volumes
                if contents.get_volume_type(row) not in contents.DIRECTORY_TYPES
            ]
        )
        if self.pending:
            self._schedule_resync(self._next_backoff_ns() / SECOND)
        else:
            self.failures = 0

    def unmount(self) -> None:
        """Delete the pod's own volumes and release the attached ones."""
        disk = self.worker.kubelet.runtime.disk
        self.worker.kubelet.node.release(self.worker.uid)
        for volume in contents.get_volumes(self.worker.pod):
            if contents.get_volume_type(volume) not in ("hostPath", *contents.CLAIM_TYPES):
                disk.remove(contents.get_host_path(self.worker.pod, volume))
