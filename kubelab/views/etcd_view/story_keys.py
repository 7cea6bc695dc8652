"""Find the keys that a story has written, and what it has made of one of them."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Mapping
from functools import cached_property
from typing import NamedTuple, TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapters.chapter import STATE
from kubelab.explain.cut import Cut
from kubelab.explain.endings.kept_fields import Apply, KeptField, list_applies, list_kept_fields
from kubelab.explain.endings.undoings import Undoing, find_undoing
from kubelab.explain.past import read_key_at
from kubelab.explain.readers.stored_fields import diff_fields
from kubelab.explain.records.actions import USER_CLIENTS
from kubelab.explain.records.last_request import find_last_request
from kubelab.explain.records.passages import Passage
from kubelab.explain.story import find_previous_display, get_story
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.evidence import Fact, cite, cite_key, count_events
from kubelab.views.core.drawing.marks import CHANGED, GONE, NEW
from kubelab.views.core.inspection.etcd_journal import (
    REGISTRY,
    Entry,
    get_journal,
    get_kind_of_key,
    is_visible,
)
from kubelab.views.etcd_view.fields import Field, Version, describe_fields, rank_changes
from kubelab.views.etcd_view.ownership import narrow_options
from kubelab.views.etcd_view.summaries import ALLOCATION_KEYS, find_actor

# Owners are listed above what they own, and any other key follows.
OWNER_ORDER = (
    "Node", "CronJob", "Deployment", "StatefulSet", "DaemonSet", "Job", "ReplicaSet", "Pod",
    "Service",
)  # fmt: skip
# These only repeat what the EndpointSlices say.
LEGACY_ENDPOINTS = "/registry/services/endpoints/"
# Only the user's latest writes are compared with what has become of them.
MAX_EXAMINED = 20


class Opened(NamedTuple):
    """A key that the user has opened. It applies only while the view stays at the event."""

    key: str
    event: int


class Outcome(TypedDict):
    """A key compared with the start of the story. Without `writes`, the fields are its value."""

    key: str
    exists: bool
    writes: Fact
    first_revision: Fact | None
    # The key's `create_revision` and `mod_revision`, if it exists.
    numbers: list[Fact]
    fields: list[Field]
    field_count: int


def rank_key(key: str) -> int:
    kind = get_kind_of_key(key)
    return OWNER_ORDER.index(kind) if kind in OWNER_ORDER else len(OWNER_ORDER)


def has_row(entry: Entry, key: str, options: Mapping[str, object]) -> bool:
    """Rule out the address and the ports that come with a Service, unless the view is of them."""
    is_side_effect = key.startswith(ALLOCATION_KEYS) and not entry.keys[0].startswith(
        ALLOCATION_KEYS
    )
    return not is_side_effect or str(options.get("prefix")).startswith(ALLOCATION_KEYS)


def is_default_scope(options: Mapping[str, object]) -> bool:
    """Check whether the options leave it to the story what the view shows."""
    return options["prefix"] == REGISTRY and not (options.get("noise") or options.get("everything"))


def is_outside_story(cluster: ClusterLike, event: int, owner: str) -> bool:
    """Check whether a story has written keys, but none of an object or of what it owns."""
    keys = StoryKeys(cluster, event, {"prefix": "/registry/"}).keys
    return bool(keys and narrow_options(cluster, event, {"owner": owner})["keys"].isdisjoint(keys))


class StoryKeys:
    """The writes of a story up to an event.

    Attributes:
        writes: The writes to each key since the story began.
        keys: The keys that the story tells of, with the user's own first.
        own: Those of the keys that the user was the first to write.
        told: The kind of milestone of each event that the story tells.
    """

    def __init__(self, cluster: ClusterLike, event: int, options: Mapping[str, object]) -> None:
        self.cluster, self.journal, self.options = cluster, get_journal(cluster), options
        self.event, chosen = event, options.get("story_start")
        self.story = get_story(cluster, chosen if isinstance(chosen, int) else event)
        entries, restores = self.journal.quiet_entries, self.journal.restores
        self.start = start = max(self.story.start, restores[bisect_right(restores, event) - 1])
        first, last = (
            bisect_right(entries, at, key=lambda one: one.event) for at in (start - 1, event)
        )
        self.told = told = {
            one.event: one.kind for wave in self.story.waves for one in wave.milestones
        }
        self.has_begun = any(number <= event for number in told)
        self.writes: dict[str, list[Entry]] = {}
        is_own: dict[str, bool] = {}
        for entry in entries[first:last]:
            for key in entry.keys if entry.type == "write" else ():
                self.writes.setdefault(key, []).append(entry)
                if entry.event in told and key not in is_own and has_row(entry, key, options):
                    is_own[key] = self.is_by_user(entry)
        for key in list(is_own):
            if (owner := self.journal.creators.get(key, "")) in self.writes:
                is_own.setdefault(owner, False)
        self.own = {key for key in is_own if is_own[key]}
        self.keys = sorted(
            (key for key in is_own if is_visible(key, options)),
            key=lambda key: (not is_own[key], "/kube-system/" in key, rank_key(key)),
        )

    @cached_property
    def revision(self) -> int:
        """The store's revision after the event. One member may be ahead of the others."""
        entries = self.journal.iter_entries_before(self.event, {"noise": True})
        written = next((one.revision for one in entries if one.type == "write"), 0)
        return max(written, self.cluster.at(event=self.event).revision)

    def is_by_user(self, entry: Entry) -> bool:
        return find_actor(self.cluster, self.journal, entry).startswith(USER_CLIENTS)

    def _is_by_component(self, entry: Entry) -> bool:
        # Outside of the API server's keys, only etcd itself writes, when the user's lease ends.
        return entry.keys[0].startswith(REGISTRY) and not self.is_by_user(entry)

    def _is_reached(self, entry: Entry) -> bool:
        return self.story.includes(self.cluster.trace[entry.event - 1])

    def is_boot_write(self, entry: Entry) -> bool:
        if not entry.keys or self.is_by_user(entry):
            return False
        event = self.cluster.trace[entry.event - 1]
        return all(self.story.reader.is_boot_write(self.cluster, event, key) for key in entry.keys)

    def list_entries(self, cut: Cut, options: Mapping[str, object]) -> list[Entry]:
        """List the story's writes and rejections in a cut, as far as some options show them."""
        entries = self.journal.entries if options.get("noise") else self.journal.quiet_entries
        first, last = (
            bisect_right(entries, at, key=lambda one: one.event) for at in (self.start - 1, cut.end)
        )
        entries = entries[first:last]
        keys = {key for one in entries for key in one.keys}
        visible = {key for key in keys if is_visible(key, options)}
        return [
            one for one in entries if not (one.event in cut.hidden or visible.isdisjoint(one.keys))
        ]

    def list_writes(self, cut: Cut) -> list[Entry]:
        """List all of the story's writes that the view shows."""
        return [one for one in self.list_entries(cut, self.options) if one.type == "write"]

    @cached_property
    def last_request(self) -> Passage | None:
        """The request of the story's last action, if that went to the API server."""
        return find_last_request(self.cluster, self.story.start, self.event)

    def find_requested_key(self, request: Passage) -> str:
        name = (
            request.name if request.kind == "Namespace" else f"{request.namespace}/{request.name}"
        )
        return self.journal.find_key(request.kind, name)

    @cached_property
    def undoings(self) -> dict[str, Undoing | None]:
        """What has undone the user's last write to each of the latest keys, if anything has."""
        trace, undoings = self.cluster.trace, dict[str, Undoing | None]()
        for key in [one for one in self.keys if one in self.own][-MAX_EXAMINED:]:
            last = next(filter(self.is_by_user, reversed(self.writes[key])))
            undoings[key] = find_undoing(self.cluster, trace[last.event - 1], key, self.event)
        return undoings

    @cached_property
    def kept_fields(self) -> list[tuple[Apply, str, list[KeptField]]]:
        """The story's applies that have left some fields alone, each with its key."""
        kept = []
        for apply in list_applies(self.cluster, self.start, self.event):
            key = self.find_requested_key(apply.request)
            if key and is_visible(key, self.options):
                if fields := list_kept_fields(self.cluster, apply, key, self.event):
                    kept.append((apply, key, fields))
        return kept

    @cached_property
    def _answers(self) -> set[int]:
        return {one.answer.id for one in self.undoings.values() if one}

    def is_notable(self, entry: Entry) -> bool:
        """Check for the user's entries, what undoes them, milestones, creations and deletions."""
        if entry.event in self.told or self.is_by_user(entry) or entry.event in self._answers:
            return True
        if not self._is_reached(entry):
            return False
        if entry.event in self.story.reader.events:
            return True
        is_update = all(change == "update" for change in entry.changes)
        if is_update or entry.keys[0].startswith(LEGACY_ENDPOINTS):
            return False
        return not (self.told and self.is_boot_write(entry))

    def list_notable(self, cut: Cut) -> list[Entry]:
        entries = self.list_entries(cut, {**self.options, "noise": False})
        return self._drop_retries(list(filter(self.is_notable, entries)))

    def list_own(self, cut: Cut) -> list[Entry]:
        """List the user's writes and refusals."""
        entries = self.list_entries(cut, self.options)
        return self._drop_retries([one for one in entries if not self._is_by_component(one)])

    def iter_unseen(self) -> Iterator[Entry]:
        """Iterate over the user's entries before the story, back to a display or a chain of writes.

        A cell has several stories if time passes between its commands, as it does in a terminal.
        """
        since = find_previous_display(self.cluster, self.event)
        for entry in self.journal.iter_entries_before(self.start - 1, self.options):
            if entry.event <= since:
                return
            if self.is_by_user(entry):
                yield entry
            elif entry.event in get_story(self.cluster, entry.event).reader.events:
                # Any other write is a routine report, which only happens to come in between.
                return

    def _drop_retries(self, entries: list[Entry]) -> list[Entry]:
        """Drop an update's failed comparison once the API server has tried again."""
        trace = self.cluster.trace
        failed = {one: trace[one.event - 1].detail for one in entries[:-1] if one.type == "failed"}
        retried = {one for one, it in failed.items() if it.get("request_event") and it["expected"]}
        return [one for one in entries if one not in retried]

    def has_component_writes(self) -> bool:
        """Check only up to the event, so that Back shows the picture that Step has shown."""
        entries = self.list_entries(Cut(self.event), self.options)
        writes = (one for one in entries if self._is_by_component(one) and self.is_notable(one))
        return bool(self.keys) and any(writes)

    def get_mark(self, key: str, create_revision: int) -> str:
        """Return a key's mark. Its `create_revision` is 0 if it does not exist."""
        if key not in self.writes or not self.has_begun:
            return ""
        if not any(one.event in self.told or self._is_reached(one) for one in self.writes[key]):
            return ""
        if not create_revision:
            return GONE
        return NEW if create_revision >= self.writes[key][0].revision else CHANGED

    def find_ending_key(self, cursor: Cursor) -> str:
        """At the end of a story, return the key of the object that it began with."""
        chapter = cursor.chapter
        if chapter is None and cursor.shows == STATE:
            chapters = self.story.list_chapters(self.cluster)
            chapter = chapters[-1] if chapters and chapters[-1].end == cursor.event else None
        return self.find_main_key() if chapter and chapter.ending else ""

    def find_main_key(self) -> str:
        """Return the key of the object that the story began with, if the view shows it."""
        objects = filter(self.journal.find_kind, self.keys)
        key = str(self.options.get("owner") or next(objects, ""))
        return key if self.journal.find_kind(key) and is_visible(key, self.options) else ""

    def describe_key(self, key: str, revision: int) -> Outcome:
        """Compare a key at a revision with what it was before the story first wrote it."""
        writes, cluster = self.writes.get(key, []), self.cluster
        old, new = Version(None, 0), Version(read_key_at(cluster, revision, key), revision)
        first_revision = None
        if writes:
            first = writes[0]
            old = Version(read_key_at(cluster, first.revision - 1, key), first.revision - 1)
            first_revision = cite(cluster.trace[first.event - 1], *first.path, "revision")
        is_whole = not (old.record and new.record)
        changes = rank_changes(diff_fields(old.record, new.record), is_whole=is_whole)
        shown = changes
        if key in self.own and not is_whole:
            # What the user asked for should not drown in what the components report.
            shown = [one for one in changes if not one.path.startswith("status.")] or changes
        names = ("create_revision", "mod_revision") if new.record else ()
        return Outcome(
            numbers=[cite_key(key, revision, getattr(new.record, one), one) for one in names],
            key=key,
            exists=bool(new.record),
            writes=count_events(one.event for one in writes),
            first_revision=first_revision,
            fields=describe_fields(key, old, new, shown),
            field_count=len(changes),
        )
