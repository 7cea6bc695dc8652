"""How far a story has come in one picture, and what the objects were when it began."""

from __future__ import annotations

import weakref
from functools import cached_property

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, uid_of
from kubelab.explain.chapters.chapter import STATE, Chapter
from kubelab.explain.cut import Cut
from kubelab.explain.endings.comparison import find_action
from kubelab.explain.endings.record import Ending
from kubelab.explain.health.inference import get_subject, is_deleted
from kubelab.explain.readers.field_changes import FieldChange, list_changed_fields
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone, is_well_formed
from kubelab.explain.records.holds import find_subject
from kubelab.explain.story import Story, get_story
from kubelab.sim.records.reasons import Subject
from kubelab.sim.tree import VIEW_CACHE_LIMIT, memoize_by_identity
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.marks import CHANGED, GONE, NEW

Objects = dict[Subject, Obj]

# Controllers keep their own counters in these annotations.
COUNTERS = ("annotations.deployment.kubernetes.io/", "annotations.deprecated.daemonset.")
# The objects just before each story, by kind.
_ORIGINALS: weakref.WeakKeyDictionary[Story, dict[str, Objects]] = weakref.WeakKeyDictionary()


def _find_well_formed(obj: Obj) -> Subject | None:
    return get_subject(obj) if is_well_formed(obj) else None


_get_well_formed = memoize_by_identity(_find_well_formed, VIEW_CACHE_LIMIT)


def read_kind(snapshot: SnapshotLike, kind: str) -> Objects:
    """Return the objects of a kind, which need not be defined."""
    try:
        return {subject: obj for obj in snapshot.list(kind) if (subject := _get_well_formed(obj))}
    except ApiError:
        return {}


def read_subject(snapshot: SnapshotLike, subject: Subject) -> Obj | None:
    """Return a stored object. A plain key in etcd becomes an object with the field `value`."""
    if subject.kind != "Key":
        obj = find_subject(snapshot, subject)
        return obj if obj and is_well_formed(obj) else None
    for record in snapshot.keys(subject.key)[:1]:
        if record.key.decode("utf-8", "replace") == subject.key:
            is_plain = isinstance(record.value, bytes) and not subject.key.startswith("/registry/")
            if is_plain:
                value = record.value.decode("utf-8", "replace")
            else:
                value = "readable" if snapshot.decode_key(subject.key) else "unreadable"
            return Obj(kind="Key", metadata=Obj(name=subject.key), value=value)
    return None


def get_setup_end(cluster: ClusterLike) -> int:
    """Return the last event that has set up a question or an incident, or else -1."""
    experiment = get_desk(cluster).experiment
    return max(experiment.since if experiment else -1, int(cluster.history.hidden_until))


def find_story(cluster: ClusterLike, event: int) -> Story | None:
    """Return the story of the user's own action. Marks on a set-up would give its answer away."""
    set_up_until = get_setup_end(cluster)
    if event <= set_up_until:
        return None
    story = get_story(cluster, event)
    return story if story.start > set_up_until and find_action(cluster, story.start) else None


def find_ending(cluster: ClusterLike, story: Story | None, cursor: Cursor) -> Chapter | None:
    """Return the chapter with the story's ending, if a cursor has reached it."""
    if story is None:
        return None
    if cursor.chapter:
        return cursor.chapter if cursor.chapter.ending else None
    if cursor.shows != STATE or cursor.event < story.seen:
        return None
    chapters = story.list_chapters(cluster)
    return chapters[-1] if chapters and chapters[-1].ending else None


class StoryState:
    """The part of a story that a cut includes. Without a story, nothing has changed.

    Attributes:
        origin: The last event before the story.
        whole: All of the story's milestones, including those beyond the cut.
        mentioned: The event in which the story first mentions each subject.
        written: The user's last write to each object.
    """

    def __init__(
        self, cluster: ClusterLike, story: Story | None, cut: Cut, ending: Ending | None = None
    ) -> None:
        self.cluster, self.cut, self.ending = cluster, cut, ending
        self.snapshot = cut.read_store(cluster)
        self.has_begun, self._story = story is not None, story
        self.origin = story.start - 1 if story else cut.end
        self._originals = _ORIGINALS.setdefault(story, {}) if story else {}
        self.whole = [one for wave in story.waves for one in wave.milestones] if story else []
        self.milestones = [one for one in self.whole if cut.includes(one.event)]
        self.mentioned: dict[Subject, int] = {}
        self.written: dict[Subject, Milestone] = {}
        for one in self.milestones:
            # The subject of a pull is its node, which it does not change.
            if one.subject.kind[:1].isupper() and one.kind is not MilestoneKind.IMAGE_PULL:
                self.mentioned.setdefault(one.subject, one.event)
                if one.is_user:
                    self.written[one.subject] = one

    @cached_property
    def _first_snapshot(self) -> SnapshotLike:
        return self.cluster.at(event=self.origin)

    def list_originals(self, kind: str) -> Objects:
        """Return the objects of a kind as they were before the story."""
        if self.has_begun and kind not in self._originals:
            self._originals[kind] = read_kind(self._first_snapshot, kind)
        return self._originals.get(kind, {})

    def find_original(self, subject: Subject) -> Obj | None:
        if subject.kind == "Key":
            return read_subject(self._first_snapshot, subject)
        return self.list_originals(subject.kind).get(subject)

    def tells(self, subject: Subject) -> bool:
        """Check whether an object's changes belong to the story, and so are marked."""
        if self._story is None:
            return False
        return subject in self.mentioned or self._story.reach.includes(subject, self.cut.end)

    def find_mark(self, subject: Subject, new: Obj | None) -> str:
        """Compare an object, or its absence, with the start of the story."""
        if not self.tells(subject):
            return ""
        old = self.find_original(subject)
        if new is None:
            return GONE if old or subject in self.written else ""
        if old is new:
            return ""
        if old is None or uid_of(old) != uid_of(new):
            return NEW
        is_changed = is_deleted(old) != is_deleted(new) or self.list_changes(subject, old, new)
        return CHANGED if is_changed else ""

    def list_changes(self, subject: Subject, old: Obj, new: Obj) -> list[FieldChange]:
        ignored = COUNTERS if subject in self.written else ("annotations", "finalizers")
        changes = [one for one in list_changed_fields(old, new) if not one.path.startswith(ignored)]
        # The API server copies serviceAccountName to this deprecated field.
        changes = [one for one in changes if one.path != "serviceAccount"]
        # A replaced value comes before the defaults that come or go with it.
        return sorted(changes, key=lambda one: None in (one.before, one.after))
