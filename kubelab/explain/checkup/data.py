"""Detect the data that a container's predecessor had at a path, and that it no longer has there.

Only claims and hostPath volumes count, because an emptyDir is meant to end with its pod. The
kubelets record each mount and its files, so a reopened cluster knows only the losses since then.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kubelab.api.objects import Obj, controller_of, get, namespace_of, uid_of
from kubelab.explain.apps.disks import FileLog, describe_files
from kubelab.explain.checkup.record import Concern, Harm, build_concern, find_app
from kubelab.explain.health.inference import Stored, get_subject, is_active, is_deleted
from kubelab.explain.health.problems import Problems
from kubelab.explain.records.holds import find_subject, name_subject
from kubelab.explain.state_log import get_log
from kubelab.node.kubelet.volume.claims import CLAIM, VOLUME
from kubelab.node.kubelet.volume.uses import VolumeUse, identify_replica
from kubelab.node.runtime.filesystem.base_images import DOCUMENT_ROOTS
from kubelab.node.runtime.filesystem.disk import NETWORK_PREFIX, Listing
from kubelab.sim.records.reasons import Subject


class Location(NamedTuple):
    """A folder in a volume. The volume's root is the folder ""."""

    place: str
    folder: str


class Loss(NamedTuple):
    """The files that an earlier pod had in a mount, and the mounts of the pod that lacks them."""

    pod: Obj
    old: VolumeUse
    files: Listing
    mounts: list[VolumeUse]


def iter_lost_data(problems: Problems) -> Iterator[Concern]:
    """Yield each path at which an app has started without its data, and where that data is now."""
    log = get_log(problems.cluster, FileLog)
    replicas: dict[str, list[Obj]] = {}
    for pod in problems.stored.list_kind("Pod") if log.uses else ():
        # Each run of a Job is meant to start afresh. A mirror pod lacks the UID of its static pod.
        if is_active(pod) and get(controller_of(pod), "kind") not in ("Job", "Node"):
            replicas.setdefault(identify_replica(pod), []).append(pod)
    for replica, pods in replicas.items():
        if uses := [one for one in log.uses.get(replica, ()) if one[0] <= problems.event]:
            for loss in MountHistory(log, uses, problems.event).list_losses(pods):
                yield _build(problems, loss)


class MountHistory:
    """The mounts that the pods of one replica have had up to the event `end`, the oldest first."""

    def __init__(self, log: FileLog, uses: list[tuple[int, VolumeUse]], end: int) -> None:
        self.log, self.end = log, end
        self.by_pod: dict[str, list[VolumeUse]] = {}
        # For each path of a container, the first mount of each folder that it has led to.
        self.first: dict[tuple[str, str], dict[Location, tuple[int, VolumeUse]]] = {}
        for event, use in uses:
            self.by_pod.setdefault(use.pod_uid, []).append(use)
            known = self.first.setdefault((use.container, use.path), {})
            known.setdefault(Location(use.place, use.sub_path), (event, use))

    def list_losses(self, pods: list[Obj]) -> list[Loss]:
        running = [one for one in pods if get(one, "status", "phase") == "Running"]
        losses = (self._find_loss(running, *key) for key in self.first if running)
        return list(filter(None, losses))

    def _find_loss(self, pods: list[Obj], container: str, path: str) -> Loss | None:
        earlier = self.first[container, path]
        current = [_resolve(self._list_mounts(one, container), path) for one in pods]
        pod, location = pods[0], current[0]
        since = earlier[location][0] if location in earlier else self.end + 1
        for old, (event, use) in reversed(earlier.items()):
            # A return to an earlier volume is a repair, and leaves the later one behind on purpose.
            if old in current or event >= since or not _runs_same_program(pod, use):
                continue
            if location in earlier and earlier[location][1].created == use.created:
                # Pods that were created together each have their own node's directory.
                continue
            if location and location.place != old.place and self._began_with_files(location, since):
                # The data was copied there beforehand, or the volume has data of its own.
                continue
            mounts = self._list_mounts(pod, container)
            if _is_served_now(use, mounts):
                continue
            files = _select(self.log.find_last(old.place, self.end), old.folder, location, old)
            if files and not self._is_used_elsewhere(old, mounts):
                return Loss(pod, use, files, mounts)
        return None

    def _list_mounts(self, pod: Obj, container: str) -> list[VolumeUse]:
        return [one for one in self.by_pod.get(uid_of(pod), ()) if one.container == container]

    def _began_with_files(self, location: Location, since: int) -> bool:
        listing = self.log.find_last(location.place, min(since, self.end))
        return _select(listing, location.folder) is not None

    def _is_used_elsewhere(self, old: Location, mounts: list[VolumeUse]) -> bool:
        """Check whether a container has changed a folder's files since it was mounted elsewhere."""
        for use in (one for one in mounts if (one.place, one.sub_path) == old):
            moved = self.first[use.container, use.path][old][0]
            before, now = (self.log.find_last(old.place, at) for at in (moved, self.end))
            if before and now and before[:2] != now[:2]:
                return True
        return False


def _resolve(mounts: list[VolumeUse], path: str) -> Location | None:
    """Return the folder to which a container's path leads, unless that ends with the pod."""
    above = [one for one in mounts if _is_within(path, one.path.rstrip("/"))]
    if not above:
        return None
    use = max(above, key=lambda one: len(one.path))
    return Location(use.place, f"{use.sub_path}{path[len(use.path) :]}".strip("/"))


def _is_served_now(old: VolumeUse, mounts: list[VolumeUse]) -> bool:
    """Check for a volume that has moved to its web server's document root, which is a repair."""
    root = DOCUMENT_ROOTS.get(_get_program(old.image))
    return root not in (None, old.path) and any(
        (one.place, one.path) == (old.place, root) for one in mounts
    )


def _is_within(path: str, folder: str) -> bool:
    return not folder or f"{path}/".startswith(f"{folder}/")


def _select(
    listing: Listing | None, folder: str, new: Location | None = None, old: Location | None = None
) -> Listing | None:
    """Return a folder's listed files. Those of a `new` folder within the `old` one do not count."""
    names = [one for one in listing.names if _is_within(one, folder)] if listing else []
    if new and old and new.place == old.place and len(new.folder) > len(folder):
        names = [one for one in names if not _is_within(one, new.folder)]
    # A program leaves empty folders behind even if it has stored nothing.
    names = [one.removeprefix(f"{folder}/") for one in names if not one.endswith("/")]
    if not (listing and names):
        return None
    is_whole = not folder and len(names) == len(listing.names)
    return Listing(listing.total if is_whole else len(names), tuple(names))


def _runs_same_program(pod: Obj, use: VolumeUse) -> bool:
    """Rule out another program under the same name, which has no use for the earlier data."""
    images = (one["image"] for one in pod["spec"]["containers"] if one["name"] == use.container)
    return _get_program(use.image) in map(_get_program, images)


def _get_program(image: str) -> str:
    return image.partition("@")[0].rpartition("/")[2].partition(":")[0]


def _build(problems: Problems, loss: Loss) -> Concern:
    stored, old, subject = problems.stored, loss.old, get_subject(loss.pod)
    app = find_app(stored, subject)
    # The replicas of a StatefulSet have their own data, and their names stay.
    who = name_subject(subject if app.kind == "StatefulSet" else app)
    holder, where = _locate(stored, loss)
    files = describe_files(loss.files)
    if where:
        verb = "are" if loss.files.total > 1 and files != "a database" else "is"
        cause = f"{files} {verb} still {where}"
    else:
        cause = f"the earlier volume of claim {old.claim} has been deleted, with {files}"
    concern = build_concern(
        problems,
        Harm.LOST_DATA,
        subject,
        f"{old.container}:{old.path}",
        f"{who} no longer has its data at {old.path}: {cause}",
        cause=cause,
        about=filter(None, [holder]),
        # Nothing can bring a deleted volume back, so that loss is news only when it happens.
        is_quiet=not where,
    )
    return concern._replace(root=(concern.key, who))


def _locate(stored: Stored, loss: Loss) -> tuple[Subject | None, str]:
    """Return the object that has the files, and where they are. That is "" if they are gone."""
    old = loss.old
    node, _, directory = old.place.partition(":")
    node = "" if old.place.startswith(NETWORK_PREFIX) else node
    same = [one for one in loss.mounts if one.place == old.place]
    if not old.claim:
        return None, f"in {directory} on {node}{_describe_mount(old, same) if same else ''}"
    claim = Subject(CLAIM, f"{namespace_of(loss.pod)}/{old.claim}")
    obj = find_subject(stored.moment, claim)
    if obj and get(obj, "spec", "volumeName") == old.volume:
        if not same and any(one.claim == old.claim for one in loss.mounts):
            return claim, f"on {node}, because claim {old.claim} is a directory of each node"
        state = ", which is being deleted" if is_deleted(obj) else _describe_mount(old, same)
        return claim, f"on claim {old.claim}{state}"
    volume = Subject(VOLUME, old.volume)
    if obj := find_subject(stored.moment, volume):
        return volume, f"on volume {old.volume}, which is {get(obj, 'status', 'phase')}"
    return None, ""


def _describe_mount(old: VolumeUse, same: list[VolumeUse]) -> str:
    """Say how a container mounts the volume now, given its mounts of that volume."""
    for use in same:
        if use.sub_path == old.sub_path:
            return f", which it now mounts at {use.path}"
    if not same:
        return ", which it no longer mounts"
    if old.sub_path:
        return f", in the subPath {old.sub_path}, which it no longer mounts"
    return f", of which it now mounts only the subPath {same[0].sub_path}"
