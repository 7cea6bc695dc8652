"""What a story has done to the data of its apps: what was lost, what was kept and what is empty."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.objects import Obj, get, key_of, name_of, uid_of
from kubelab.explain.apps.disks import (
    MAX_NAMES_LENGTH,
    Disk,
    FileRecords,
    Source,
    compare_disks,
    describe_files,
    find_command_pod,
    get_pod_app,
    list_claims,
)
from kubelab.explain.endings.comparison import Comparison, is_system
from kubelab.explain.endings.record import Effect, EffectKind, Fact, Rank
from kubelab.explain.health.inference import count_restarts, get_subject, is_deleted
from kubelab.sim.interface.plurals import get_natural_sort_key, join_names
from kubelab.sim.records.reasons import Subject

# No rule lies behind these, so one disk cannot stand for the others.
WRITES = ("disk holds", "disk emptied")
PLURALS = {
    "claim stays": "claims stay",
    "disk deleted": "disks deleted",
    "disk retained": "disks retained",
}


def list_data_effects(story: Comparison) -> list[Effect]:
    """Return one effect for each thing that has happened to disks, beginning with the losses."""
    if story.action is None:
        return []
    data = DataComparison(story, story.action.id)
    groups = (
        data.iter_deleted_volumes(),
        data.iter_lost_directories(),
        data.iter_mounts(),
        data.iter_unused(),
        data.iter_kept_in_use(),
    )
    alike: dict[str, list[Effect]] = {}
    for group in groups:
        for effect in group:
            alike.setdefault(effect.facts[0].name, []).append(effect)
    return list(map(_merge, alike.values()))


def _merge(effects: list[Effect]) -> Effect:
    first = min(effects, key=lambda one: (one.rank, not one.facts[0].values["files"]))
    result, *details = first.facts
    names = sorted({str(one.facts[0].values["name"]) for one in effects}, key=get_natural_sort_key)
    if names[1:] and result.name in PLURALS:
        is_short = len(", ".join(names)) <= MAX_NAMES_LENGTH
        claims = f"claims {join_names(names)}" if is_short else f"{len(names)} claims"
        with_files = Fact("with their files") if result.values["files"] else None
        result = Fact(PLURALS[result.name], {"claims": claims, "with_files": with_files})
        return first._replace(facts=(result, *details))
    others = [one.facts[0] for one in effects if one is not first]
    if result.name not in WRITES:
        others = [Fact("more disks", {"count": len(others)})] if others else []
    elif len(others) > 1 or len(names) < len(effects):
        others = [Fact("more changed disks", {"count": len(others)})]
    return first._replace(facts=(*first.facts, *others))


class DataComparison:
    """The disks of a story's apps, before the event `start` and now."""

    def __init__(self, story: Comparison, start: int) -> None:
        self.story, self.start = story, start
        self.records = FileRecords(story.cluster, len(story.cluster.trace))
        told = {story.get_owner(one.target) for one in story.milestones}
        if pod := find_command_pod(story.cluster, start):
            told.add(story.get_owner(pod))
        own = {one for one in told if not (is_system(one) or story.keeps_old_trouble(one))}
        apps = {one.key for one in own if one in story.now.apps or one in story.before.apps}
        self.old, self.new = compare_disks(
            story.before.list_kind, story.now.list_kind, apps, own, self.records
        )

    def _build(self, disk: Disk, *names: str, leads: bool = True, **values: object) -> Effect:
        """Return the effect with the rows `names`. One that `leads` can take the headline."""
        files = self._name_files(disk)
        values = {
            "disk": disk.title,
            "name": disk.name,
            "node": disk.node,
            "files": files,
            "with_files": Fact("with files", {"files": files}) if files else None,
            **values,
        }
        facts = tuple(Fact(name, values) for name in names)
        rank = Rank.DECIDER if leads else Rank.ASIDE
        return Effect(EffectKind.DECIDER, self._find_subject(disk), rank, facts)

    def _find_subject(self, disk: Disk) -> Subject:
        pods = disk.pods or self.old.get(disk.place, disk).pods
        obj = pods[0] if pods else disk.claim or disk.volume
        return self.story.get_owner(get_subject(obj)) if obj else Subject("Node", disk.node)

    def _name_files(self, disk: Disk) -> str:
        listing = self.records.find_last(disk)
        return describe_files(listing) if listing else ""

    def _find_earlier(self, pod: Obj) -> Obj | None:
        earlier = self.story.before.find(get_subject(pod))
        return earlier if earlier and uid_of(earlier) == uid_of(pod) else None

    def _list_newcomers(self, disk: Disk) -> list[Obj]:
        """Return the pods that have started with a disk during the story."""
        return [one for one in disk.pods if _has_run(one) and not _has_run(self._find_earlier(one))]

    def _is_release(self, disk: Disk) -> bool:
        """Check for a new template, which matters more than data that has come to no harm."""
        app = self._find_subject(disk)
        old, new = self.story.before.find(app), self.story.now.find(app)
        return bool(old and new) and get(old, "spec", "template") != get(new, "spec", "template")

    def iter_deleted_volumes(self) -> Iterator[Effect]:
        for disk in self.old.values():
            if disk.volume and disk.is_disposable:
                if not self.story.now.find(get_subject(disk.volume)):
                    yield self._build(disk, "disk deleted", "policy Delete")

    def iter_lost_directories(self) -> Iterator[Effect]:
        fresh: dict[tuple[str, str], set[str]] = {}
        for disk in self.new.values():
            if disk.source is Source.EMPTY_DIR and self._list_newcomers(disk):
                key = get_pod_app(disk.pods[0]), disk.name
                fresh.setdefault(key, set()).add(self._name_files(disk))
        for place, disk in self.old.items():
            if disk.source is not Source.EMPTY_DIR or not (files := self._name_files(disk)):
                continue
            is_removed = any(one.is_removal for one in self.records.iter_since(disk, self.start))
            if not is_removed and (place in self.new or _has_ended(disk.pods[0])):
                continue
            successors = fresh.get((get_pod_app(disk.pods[0]), disk.name), set())
            if not successors:
                is_asked_for = get_subject(disk.pods[0]) in self.story.writes
                yield self._build(disk, "files lost", "emptyDir rule", leads=is_asked_for)
            elif files not in successors:
                yield self._build(disk, "files lost", "emptyDir anew")
            elif not self._is_release(disk):
                yield self._build(disk, "files lost", "emptyDir refilled")

    def iter_mounts(self) -> Iterator[Effect]:
        for disk in self.new.values():
            pods = self._list_newcomers(disk) if disk.source is not Source.EMPTY_DIR else []
            mounts = (one for one in self.records.iter_since(disk, self.start) if one.is_mount)
            if pods and (found := next(mounts, None)):
                yield self._read_mount(disk, pods, describe_files(found))

    def _read_mount(self, disk: Disk, pods: list[Obj], files: str) -> Effect:
        who, earlier = _name_pods(pods), self.old.get(disk.place)
        if files:
            is_shared = any(one not in pods and not _has_ended(one) for one in disk.pods)
            rule = "claim shared" if is_shared else "claim outlives"
            if not disk.claim:
                rule = "node directory"
            elif not self.story.before.find(get_subject(disk.claim)):
                rule = "volume reused"
            leads = not self._is_release(disk)
            return self._build(disk, "files found", rule, leads=leads, who=who, files=files)
        for other in self.new.values():
            is_twin = other.path == disk.path and other.node != disk.node
            if is_twin and other.place in self.old and self._name_files(other):
                provisioner = other.unpinning_provisioner
                rule = "no affinity" if provisioner else "node directory"
                return self._build(
                    other, "files elsewhere", rule, to=disk.node, provisioner=provisioner
                )
        if earlier and any(map(_has_run, earlier.pods)):
            leads = not self._is_release(disk)
            return self._build(disk, "still empty", "mount path", leads=leads, who=who)
        app = self.story.before.apps.get(self._find_subject(disk))
        if app and disk.claim and not earlier and get(app.obj, "spec", "volumeClaimTemplates"):
            return self._build(disk, "empty disk", "own claims", who=who)
        return self._build(disk, "empty disk", leads=False, who=who)

    def iter_unused(self) -> Iterator[Effect]:
        pods = self.story.now.list_kind("Pod") if self.new else []
        wanted = {key for pod in pods for key in list_claims(pod)}
        for place, disk in self.new.items():
            old = self.old.get(place)
            if old is None or disk.pods:
                continue
            if old.claim and not disk.claim and disk.policy == "Retain":
                yield self._build(old, "disk retained", "policy Retain")
            elif old.pods and disk.claim and key_of(disk.claim) not in wanted:
                if not is_deleted(disk.claim):
                    yield self._build(disk, "claim stays", "claim outlives")

    def iter_kept_in_use(self) -> Iterator[Effect]:
        earlier = FileRecords(self.story.cluster, self.start - 1)
        is_only_news = not (self.story.changed or self.story.writes)
        for disk in self.new.values():
            old, new = earlier.find_last(disk), self.records.find_last(disk)
            if not (old and new) or new.is_removal:
                continue
            if (old.total, old.names) != (new.total, new.names):
                if is_only_news:
                    yield self._build(disk, "disk holds" if new.total else "disk emptied")
            elif new.total and any(map(self._has_restarted, disk.pods)):
                yield self._build(disk, "restart keeps", leads=False)

    def _has_restarted(self, pod: Obj) -> bool:
        return count_restarts(pod) > count_restarts(self._find_earlier(pod) or pod)


def _has_run(pod: Obj | None) -> bool:
    return get(pod, "status", "phase") in ("Running", "Succeeded")


def _has_ended(pod: Obj) -> bool:
    return get(pod, "status", "phase") in ("Succeeded", "Failed")


def _name_pods(pods: list[Obj]) -> str:
    """Name the pod that was the first to mount a disk."""
    return "the first new pod" if pods[1:] else f"pod {name_of(pods[0])}"
