"""The disks behind pods' volumes, and the files that the nodes have recorded on them."""

from __future__ import annotations

import re
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Collection, Iterable, Iterator
from enum import Enum
from functools import cached_property
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.provisioners import HOSTNAME_LABEL, PROVISIONERS, ZONE_LABEL, Home
from kubelab.api.helpers.volumes import PROVISIONED_BY
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.explain.readers.event_reader import find_target_pod
from kubelab.explain.readers.milestones import get_workload
from kubelab.explain.readers.transitions import is_bound
from kubelab.explain.sentences import shorten_note
from kubelab.explain.state_log import StateLog, get_log
from kubelab.node.kubelet.volume import contents
from kubelab.node.kubelet.volume.claims import CLAIM, VOLUME, claim_refs, get_volume_path
from kubelab.node.kubelet.volume.uses import USES_KEY, VolumeUse
from kubelab.node.runtime.filesystem.disk import (
    FILES_KEY,
    NETWORK_PREFIX,
    Listing,
    get_place,
    normalize_path,
)
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.interface.tables import format_printable
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject

MAX_NAMES_LENGTH = 44
# Returns the stored objects of a kind at one moment.
Lister = Callable[[str], Iterable[Obj]]


class Source(Enum):
    EMPTY_DIR = "emptyDir"
    HOST_PATH = "hostPath"
    CLAIM = "claim"
    # A PersistentVolume without a claim.
    VOLUME = "volume"


class Disk(NamedTuple):
    """One directory with data. A hostPath is a different disk on each node.

    Attributes:
        node: Where it is, or nothing if it is network storage.
        pods: The pods that have it among their volumes.
    """

    source: Source
    name: str
    node: str
    path: str
    pods: tuple[Obj, ...] = ()
    claim: Obj | None = None
    volume: Obj | None = None

    @property
    def place(self) -> str:
        return get_place(self.node, self.path)

    @property
    def zone(self) -> str:
        """The zone whose nodes can attach it, if it is on no node and in only one zone."""
        return "" if self.node else _find_required_label(self.volume, ZONE_LABEL)

    @property
    def title(self) -> str:
        return f"{self.source.value} {shorten_note(self.name, MAX_NAMES_LENGTH)}"

    @property
    def policy(self) -> str:
        return str(get(self.volume, "spec", "persistentVolumeReclaimPolicy", default=""))

    @property
    def provisioner(self) -> str:
        return str(get(self.volume, "metadata", "annotations", PROVISIONED_BY, default=""))

    @property
    def is_unpinned(self) -> bool:
        """Whether it is a PersistentVolume's directory that does not keep pods on its node."""
        return bool(self.node and self.volume and not get(self.volume, "spec", "nodeAffinity"))

    @property
    def unpinning_provisioner(self) -> str:
        """Its provisioner, if the real one also sets no affinity."""
        known = PROVISIONERS.get(self.provisioner)
        return self.provisioner if known and known.home is Home.ANY_NODE else ""

    @property
    def is_disposable(self) -> bool:
        """Whether its files go when its pod or its PersistentVolume does."""
        is_deleted_with_claim = bool(self.provisioner) and self.policy == "Delete"
        return self.source is Source.EMPTY_DIR or is_deleted_with_claim


class FileLog(StateLog):
    """The events that have listed each place, oldest first, their listings, and who mounts it."""

    def __init__(self) -> None:
        super().__init__()
        self.events: dict[str, list[int]] = {}
        self.listings: dict[tuple[str, int], Listing] = {}
        # The mounts of each replica's pods, each with the ID of its event.
        self.uses: dict[str, list[tuple[int, VolumeUse]]] = {}

    def find_last_event(self, place: str, end: int) -> int:
        events = self.events.get(place, [])
        at = bisect_right(events, end)
        return events[at - 1] if at else 0

    def find_last(self, place: str, end: int) -> Listing | None:
        return self.listings.get((place, self.find_last_event(place, end)))

    def read(self, event: Event) -> None:
        for record in event.detail.get(USES_KEY, ()):
            self.uses.setdefault(record["replica"], []).append((event.id, VolumeUse(**record)))
        for place in event.detail.get(FILES_KEY, ()):
            self.events.setdefault(place, []).append(event.id)
            listing = Listing(**event.detail[FILES_KEY][place])
            # An event that has been packed has a list here, which would not equal a tuple.
            self.listings[place, event.id] = listing._replace(names=tuple(listing.names))


class FileRecords:
    """The listings that were recorded up to the event `end`."""

    def __init__(self, cluster: ClusterLike, end: int) -> None:
        self.cluster, self.end = cluster, end

    @cached_property
    def _log(self) -> FileLog:
        # A copy of a real cluster lacks the files on its disks.
        return get_log(self.cluster, FileLog) if self.cluster.imported is None else FileLog()

    def find_last_event(self, disk: Disk) -> int:
        return self._log.find_last_event(disk.place, self.end)

    def find_last(self, disk: Disk) -> Listing | None:
        return self._log.find_last(disk.place, self.end)

    def iter_since(self, disk: Disk, start: int) -> Iterator[Listing]:
        events = self._log.events.get(disk.place, [])
        for at in range(bisect_left(events, start), bisect_right(events, self.end)):
            yield self._log.listings[disk.place, events[at]]


def name_files(listing: Listing) -> list[str]:
    """Return wordings for what a disk holds, from the longest to the shortest."""
    files = [name for name in listing.names if name not in listing.databases]
    names = [" ".join(format_printable(name).split()) for name in files]
    if count := len(listing.databases):
        names.append("a database" if count == 1 else "databases")
    wordings = [join_names(names)] if listing.total == len(listing.names) else []
    if listing.total > 1:
        wordings.append(f"{names[0]} and {listing.total - 1} more")
    noun = "folder" if names and names[0].endswith("/") else "file"
    fitting = [one for one in wordings if 0 < len(one) <= MAX_NAMES_LENGTH]
    return [*fitting, "data" if count else format_count(listing.total, noun)]


def describe_files(listing: Listing) -> str:
    """Say what a disk holds, such as `the file dump.rdb`, or return "" if it is empty."""
    if not listing.total:
        return ""
    if listing.databases:
        return name_files(listing)[0]
    *names, count = name_files(listing)
    noun = "folder" if listing.names[0].endswith("/") else "file"
    return f"the {noun}{'s' * (listing.total > 1)} {names[0]}" if names else count


def get_pod_app(pod: Obj) -> str:
    return f"{namespace_of(pod)}/{get_workload(pod) or name_of(pod)}"


def find_command_pod(cluster: ClusterLike, start: int) -> Subject | None:
    """Return the pod in which a story's action runs a command, which may write to its disks."""
    action = cluster.trace[start - 1] if 0 < start <= len(cluster.trace) else None
    key = find_target_pod(action) if action else ""
    return Subject("Pod", key) if key else None


def list_claims(pod: Obj) -> list[str]:
    return [f"{ref.namespace}/{ref.name}" for ref in claim_refs(pod)]


def compare_disks(
    before: Lister,
    now: Lister,
    apps: Collection[str],
    subjects: Iterable[Subject],
    records: FileRecords,
) -> tuple[dict[str, Disk], dict[str, Disk]]:
    """Return the disks of some apps, claims and volumes at two moments, by their places."""
    own = set(subjects)
    for list_kind in (before, now):
        own.update(_iter_own_storage(list_kind, apps, own))
    old, new = (_collect_disks(one, apps, own, records) for one in (before, now))
    nodes = set(map(name_of, now("Node"))) if old else set()
    for place, disk in old.items():
        if disk.source is Source.HOST_PATH and disk.node in nodes:
            new.setdefault(place, disk._replace(pods=()))
    return old, new


def list_claimed_disks(list_kind: Lister, pods: list[Obj], records: FileRecords) -> list[Disk]:
    """List the disks of some scheduled pods' claims, including their directories on other nodes."""
    keys = {key for pod in pods for key in list_claims(pod)}
    claims = [claim for claim in list_kind(CLAIM) if key_of(claim) in keys] if keys else []
    own = {Subject(VOLUME, get(claim, "spec", "volumeName", default="")) for claim in claims}
    return list(_iter_persistent(list_kind, pods, own, records)) if own else []


def _iter_own_storage(
    list_kind: Lister, apps: Collection[str], subjects: Collection[Subject]
) -> Iterator[Subject]:
    claims = list(list_kind(CLAIM))
    pods = [pod for pod in list_kind("Pod") if get_pod_app(pod) in apps] if claims else []
    used = {key for pod in pods for key in list_claims(pod)}
    # A StatefulSet finds the claims of its earlier pods by their names.
    named = {_strip_ordinal(one.key) for one in subjects if one.kind == CLAIM}
    stems: set[str] = set()
    for owner in list_kind("StatefulSet") if claims else ():
        own = {
            f"{namespace_of(owner)}/{get(template, 'metadata', 'name')}-{name_of(owner)}"
            for template in get(owner, "spec", "volumeClaimTemplates") or ()
        }
        if key_of(owner) in apps or own & named:
            stems |= own
    for claim in claims:
        key = key_of(claim)
        if key in used or Subject(CLAIM, key) in subjects or _strip_ordinal(key) in stems:
            yield Subject(CLAIM, key)
            yield Subject(VOLUME, get(claim, "spec", "volumeName", default=""))


def _strip_ordinal(key: str) -> str:
    return re.sub(r"-\d+$", "", key)


def _collect_disks(
    list_kind: Lister, apps: Collection[str], own: set[Subject], records: FileRecords
) -> dict[str, Disk]:
    pods = [pod for pod in list_kind("Pod") if get(pod, "spec", "nodeName")]
    found = [one for pod in pods if get_pod_app(pod) in apps for one in _iter_inline(pod, records)]
    if any(one.kind == VOLUME for one in own):
        found += _iter_persistent(list_kind, pods, own, records)
    disks: dict[str, Disk] = {}
    for disk in found:
        others = disks[disk.place].pods if disk.place in disks else ()
        disks[disk.place] = disk._replace(pods=(*others, *disk.pods))
    return disks


def _iter_inline(pod: Obj, records: FileRecords) -> Iterator[Disk]:
    for volume in contents.get_used_volumes(pod):
        if "emptyDir" not in volume and "hostPath" not in volume:
            continue
        node, path = pod["spec"]["nodeName"], normalize_path(contents.get_host_path(pod, volume))
        if "emptyDir" in volume:
            disk = Disk(Source.EMPTY_DIR, volume["name"], node, path, (pod,))
        else:
            disk = Disk(Source.HOST_PATH, path, node, path, (pod,))
        is_set_up = "emptyDir" in volume and get(pod, "status", "phase") == "Running"
        if is_set_up or records.find_last_event(disk):
            yield disk


def _iter_persistent(
    list_kind: Lister, pods: list[Obj], own: set[Subject], records: FileRecords
) -> Iterator[Disk]:
    bound = filter(is_bound, list_kind(CLAIM))
    claims = {get(one, "spec", "volumeName"): one for one in bound}
    nodes = list(map(name_of, list_kind("Node")))
    users: dict[str, list[Obj]] = {}
    for pod in pods:
        for key in list_claims(pod):
            users.setdefault(key, []).append(pod)
    for volume in list_kind(VOLUME):
        if Subject(VOLUME, name_of(volume)) not in own:
            continue
        claim, path = claims.get(name_of(volume)), normalize_path(get_volume_path(volume))
        source = Source.CLAIM if claim else Source.VOLUME
        using = tuple(users.get(key_of(claim), ())) if claim else ()
        disk = Disk(source, name_of(claim or volume), "", path, using, claim, volume)
        if path.startswith(NETWORK_PREFIX):
            yield disk
            continue
        home = _find_required_label(volume, HOSTNAME_LABEL)
        for node in nodes:
            local = tuple(pod for pod in using if pod["spec"]["nodeName"] == node)
            copy = disk._replace(node=node, pods=local)
            if local or node == home or records.find_last_event(copy):
                yield copy


def _find_required_label(volume: Obj | None, key: str) -> str:
    """Return the value that a volume's affinity requires of a node label, if it allows only one."""
    terms = get(volume, "spec", "nodeAffinity", "required", "nodeSelectorTerms") or ()
    for rule in (get(terms, 0, "matchExpressions") or ()) if len(terms) == 1 else ():
        is_by_value = (rule.get("key"), rule.get("operator")) == (key, "In")
        if is_by_value and len(rule.get("values") or ()) == 1:
            return str(rule["values"][0])
    return ""
