"""Decide what the picture is about. `choose_subject` returns one of four layouts."""

from __future__ import annotations

from bisect import bisect_right
from itertools import islice
from typing import Any, NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapters.chapter import ACTION, STATE, STEP
from kubelab.explain.cut import Cut
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import WORKLOAD_KINDS
from kubelab.sim.records.reason_names import Reason
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.inspection.etcd_journal import Entry, get_journal, is_visible
from kubelab.views.etcd_view.account import explain_result
from kubelab.views.etcd_view.browsing import get_browsing
from kubelab.views.etcd_view.conflicts import find_conflict
from kubelab.views.etcd_view.heartbeats import SilentNode, find_silent_node, find_unnoticed_node
from kubelab.views.etcd_view.history import MAX_REVISIONS, Write
from kubelab.views.etcd_view.own_writes import find_unchanged_key
from kubelab.views.etcd_view.ownership import narrow_options
from kubelab.views.etcd_view.restores import Restoration, find_restoration
from kubelab.views.etcd_view.story_keys import StoryKeys, is_default_scope
from kubelab.views.etcd_view.summaries import find_actor, name_writer
from kubelab.views.etcd_view.woken import read_update

REJECTIONS = ("failed", "conflict", "refused")
NOTIFICATIONS = ("watch_response", "watched")
# The reasons why a chapter has no write to show.
STORES_NOTHING, OUT_OF_SCOPE = "stores nothing", "out of scope"
# A change to the spec of one of these sets off a chain of writes.
CHAIN_KINDS = (*WORKLOAD_KINDS, "ReplicationController", "Service")


class Inventory(NamedTuple):
    """What etcd contains, by kind."""

    step: None = None


class Restored(NamedTuple):
    """The keys that a restore has changed, which no write has."""

    restoration: Restoration
    step: None = None


class Chain(NamedTuple):
    """Columns for the writers. Without a `step`, the panel sums up `key` instead of one write."""

    step: Write | None
    key: str


class Revisions(NamedTuple):
    """A column for each entry. Unless `is_story`, the other keys of the prefix have rows too."""

    step: Write | None
    entries: list[Entry]
    is_story: bool
    # The key that the panel sums up, instead of one write.
    key: str = ""


Subject = Inventory | Restored | Chain | Revisions


class Scene:
    """The story and the store's latest entries at a cursor, and what the user has opened there.

    Attributes:
        event: The event after which the store is read.
        cut: The events whose writes can have a column.
        recent: The latest entries that the options show, whichever story they belong to.
        step: The entry that the cursor is on, with one of its keys.
        is_stepping: Whether the user has moved to that entry, instead of looking at the outcome.
        no_write: Why the cursor's chapter has no entry, if it has none.
        silent_node: The node whose missing heartbeats are shown instead of an entry.
    """

    def __init__(self, cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> None:
        self.cluster, self.cursor, self.journal = cluster, cursor, get_journal(cluster)
        self.options = narrow_options(cluster, cursor.event, options)
        self.story = StoryKeys(cluster, cursor.event, self.options)
        self.browsing = get_browsing(cluster, cursor, options)
        self.experiment = get_desk(cluster).experiment
        self.is_question = self.experiment is not None and self.experiment.tab == "etcd"
        # A plain view can open on the step that happens to be the latest, such as the boot's.
        has_moved = cursor.event != options.get("opens_at") or cursor.chapter
        self.is_stepping = bool(has_moved) and cursor.shows != STATE and not cursor.is_ending
        self.clicked = self.find_write(self.browsing.write, self.browsing.key)
        opened, read = options.get("opened"), options.get("read")
        self.opened = opened.key if opened and opened.event == cursor.event else ""
        self.read = read if read and read.is_shown(cluster, cursor) else None
        self.event, self.focus = cursor.event, None
        # A new cluster has no story to point at, so it ends on its latest write.
        if cursor.focus and (self.story.keys or self.story.start > 1 or not cursor.is_ending):
            self.focus = cluster.trace[self._choose_focus() - 1]
        if cursor.cut and self.focus and not (self.clicked or self.opened or cursor.is_ending):
            # A cut has no single revision, so show the store as the write being told left it.
            entries = self.journal.quiet_entries
            at = bisect_right(entries, self.focus.id, key=lambda entry: entry.event)
            self.event = min([cursor.event, *(one.event - 1 for one in entries[at : at + 1])])
        until = self.focus.id if cursor.chapter and self.focus else self.event
        self.cut = Cut(cursor.event if cursor.is_ending else until)
        # A question about etcd ends on its last write.
        self.ending_key = "" if self.is_question else self.story.find_ending_key(cursor)
        self.recent = self._list_recent(until)
        self.step = self._find_step()
        if self.step and self.step[0] not in self.recent:
            self.recent.insert(0, self.step[0])
        self.no_write = self._explain_missing_write()
        self.silent_node = self._find_silent_node()
        if self.no_write or self.silent_node:
            self.step = None

    def _choose_focus(self) -> int:
        """Among the objects of one command, prefer the workload with which the chain begins."""
        chapter, key = self.cursor.chapter, self.story.find_main_key()
        if not (chapter and chapter.kind == ACTION and chapter.subject):
            return self.cursor.focus
        if (
            chapter.subject.kind in WORKLOAD_KINDS
            or self.journal.find_kind(key) not in WORKLOAD_KINDS
        ):
            return self.cursor.focus
        events = (one.event for one in self.story.writes.get(key, ()))
        return next((one for one in events if one in chapter.events), self.cursor.focus)

    def find_milestone(self, entry: Entry) -> MilestoneKind | None:
        """Return what an entry is told as. One report can have a restart and an exit."""
        milestones = self.cursor.chapter.milestones if self.cursor.chapter else ()
        kinds = (one.kind for one in reversed(milestones) if one.event == entry.event)
        return next(kinds, self.story.told.get(entry.event))

    def _explain_missing_write(self) -> str:
        chapter = self.cursor.chapter
        if chapter is None or self.cursor.is_ending or self.cursor.shows == STEP:
            return ""
        if self.cursor.focus in chapter.events:
            return ""
        # A command or a refusal is told at another event than the one that etcd handles.
        is_command = chapter.kind == ACTION or chapter.is_failure
        if is_command and self.step and self.story.is_by_user(self.step[0]):
            if self.step[0].event >= chapter.start or self.step[0].type in REJECTIONS:
                return ""
        is_stored = any(event in self.journal.by_event for event in chapter.events)
        return OUT_OF_SCOPE if is_stored else STORES_NOTHING

    def _find_silent_node(self) -> SilentNode | None:
        if not is_default_scope(self.options) or self.options.get("owner"):
            return None
        wait = self.cursor.chapter.wait if self.cursor.chapter and self.no_write else None
        if wait and wait.hold and wait.hold.reason == Reason.HEARTBEAT:
            return find_silent_node(self.cluster, self.cursor.event)
        # Until the story's first write, the node's silence is all there is to see.
        if self.story.keys or self.story.list_own(self.cut):
            return None
        return find_unnoticed_node(self.cluster, self.cursor.event)

    def _list_recent(self, until: int) -> list[Entry]:
        entries = self.journal.iter_entries_before(until, self.options)
        if self.experiment and self.cursor.event >= self.experiment.since:
            # The cluster's own objects would distract from a question, or give its answer away.
            entries = (one for one in entries if not self.story.is_boot_write(one))
        # A rejected write has a column only until the next entry.
        kept = (one for at, one in enumerate(entries) if not at or one.type not in REJECTIONS)
        return list(islice(kept, MAX_REVISIONS))[::-1]

    def _find_step(self) -> Write | None:
        focus, notified, name = self.focus, None, ""
        if focus and focus.verb in NOTIFICATIONS:
            # One revision can change several keys, but a watch event is about one of them.
            notified = self.journal.find_notified(focus)
            name = focus.detail.get("key") or f"/{focus.detail.get('name')}"
        own = [one for one in self.recent if focus and one.event == focus.id]
        entry = notified or next(reversed(own or self.recent), None)
        return self.choose_key(entry, name) if entry else None

    def choose_key(self, entry: Entry, name: str = "") -> Write:
        """Pair an entry with its first visible key, preferably one that ends with a name."""
        keys = [key for key in entry.keys if is_visible(key, self.options)] or [*entry.keys, ""]
        return entry, next((key for key in keys if key.endswith(name)), keys[0])

    def find_write(self, name: str, key: str) -> Write | None:
        """Return the entry with a name, if it belongs to a key and is not after the cursor."""
        if name in ("", "0"):
            return None
        scope = {"prefix": key, "noise": True}
        entries = self.journal.iter_entries_before(self.cursor.event, scope)
        return next(((one, key) for one in entries if one.name == name and key in one.keys), None)


def choose_subject(scene: Scene) -> Subject:
    """Choose the layout from who has written in the story."""
    story = scene.story
    if scene.browsing.shows_contents:
        return Inventory()
    if not is_default_scope(scene.options):
        return _choose_latest_writes(scene)
    own = story.list_own(scene.cut)
    if not own and (restoration := _find_restoration(scene)):
        return Restored(restoration)
    if not (own or story.keys):
        return _choose_without_writes(scene)
    if own and not (story.has_component_writes() or _expects_chain(scene)):
        return _choose_own_writes(scene, own)
    return _choose_chain(scene, own)


def _find_restoration(scene: Scene) -> Restoration | None:
    """Return a restore that has changed some keys, unless the user is looking at something else."""
    is_open = scene.opened or scene.read or scene.clicked or scene.options.get("owner")
    is_compared = get_desk(scene.cluster).since is not None
    if scene.is_stepping or is_open or is_compared or scene.browsing.shows_contents is False:
        return None
    restoration = find_restoration(scene.story)
    return restoration if restoration and restoration["keys"] else None


def _expects_chain(scene: Scene) -> bool:
    if not scene.options.get("folds") or scene.cursor.is_ending or scene.ending_key:
        return False
    return _asks_for_chain(scene.story) if scene.cursor.chapter else awaits_chain(scene.story)


def awaits_chain(story: StoryKeys) -> bool:
    """Check whether components are going to write, even if only the user has written so far."""
    return _asks_for_chain(story) and not has_ended_unanswered(story)


def _asks_for_chain(story: StoryKeys) -> bool:
    """Check whether the user has created, deleted or changed a workload, a pod or a Service."""
    journal = story.journal
    # A later command of the same story counts too, or the layout would change at its chapter.
    for entry in (one for event in story.told for one in journal.by_event.get(event, ())):
        if entry.type == "write" and journal.find_kind(entry.keys[0]) in CHAIN_KINDS:
            update = story.is_by_user(entry) and read_update(story.cluster, entry, entry.keys[0])
            if update and update.changes("spec", "metadata.deletionTimestamp"):
                return True
    return False


def has_ended_unanswered(keys: StoryKeys) -> bool:
    story, stored = keys.story, keys.journal.by_event
    if not all(keys.is_by_user(stored[event][0]) for event in keys.told if event in stored):
        return False
    return not story.is_latest or any(one.ending for one in story.list_chapters(keys.cluster)[-1:])


def _list_conflict(scene: Scene, step: Write | None) -> list[Entry]:
    """List the writes that explain a stale write of the user's, which are usually older."""
    is_own = step and scene.story.is_by_user(step[0])
    conflict = find_conflict(scene.cluster, step[0]) if step and is_own else None
    return conflict.list_writes() if conflict else []


def _choose_latest_writes(scene: Scene) -> Revisions:
    """Show the story's writes after the latest ones of earlier stories."""
    story, step = scene.story, scene.step
    # A rejection or a compaction changes no key, so there is nothing else to sum up.
    is_news = step and step[0].type != "write" and step[0].event >= story.start
    key = "" if is_news and not story.keys else scene.ending_key
    entries = [*scene.recent, *story.list_writes(scene.cut), *_list_conflict(scene, step)]
    return Revisions(step, entries, False, key)


def _choose_without_writes(scene: Scene) -> Subject:
    """Show what etcd contains, unless the user is looking at something in its history."""
    story, step, experiment = scene.story, scene.step, scene.experiment
    is_open = scene.opened or scene.read or scene.options.get("owner")
    is_asked_for = scene.browsing.shows_contents is False
    if is_open or is_asked_for or get_desk(scene.cluster).since is not None:
        return _choose_latest_writes(scene)
    if node := scene.silent_node:
        return Revisions(None, node.list_last_writes(scene.journal, scene.cursor.event), True)
    if experiment and scene.is_question and story.start <= experiment.since:
        # The question's commands will fill the table.
        return Revisions(step, scene.recent, True)
    is_compaction = step and step[0].event >= story.start and story.is_by_user(step[0])
    watch = scene.journal.find_command_watch(scene.event)
    is_watching = watch and (watch.state == "watching" or watch.event >= story.start)
    is_stepping = scene.is_stepping and scene.cursor.focus >= story.start
    if is_stepping or not scene.recent or is_compaction or is_watching:
        return _choose_latest_writes(scene)
    key = find_unchanged_key(story)
    if key and is_visible(key, scene.options):
        writes = scene.journal.list_writes(key, scene.event)
        if story.kept_fields:
            # The headline names a write of the user's, which status reports would push out.
            writes = list(filter(story.is_by_user, writes)) or writes
        return Revisions(None, writes[-MAX_REVISIONS:], True, key)
    return Inventory()


def _choose_own_writes(scene: Scene, own: list[Entry]) -> Revisions:
    """Show the user's writes and refusals, after the earlier revisions of their keys."""
    story, step = scene.story, scene.step
    is_compaction = step and not step[0].keys and story.is_by_user(step[0])
    if not (scene.is_stepping or is_compaction or scene.no_write):
        step = scene.choose_key(own[-1])
    # A conflict brings the few writes that explain it, which others could push out of sight.
    keys = {key for one in own if one.type != "conflict" for key in one.keys}
    older = scene.journal.iter_entries_before(own[-1].event, {**scene.options, "keys": keys})
    writes = (one for one in older if one.type == "write" and not story.is_boot_write(one))
    entries = [*islice(writes, MAX_REVISIONS), *own]
    entries += _list_conflict(scene, step) or _list_unseen_writes(scene)
    return Revisions(step, entries, not scene.options.get("owner"))


def _list_unseen_writes(scene: Scene) -> list[Entry]:
    return [one for one in islice(scene.story.iter_unseen(), MAX_REVISIONS) if one.type == "write"]


def _choose_chain(scene: Scene, own: list[Entry]) -> Subject:
    """Show who wrote what. Steps that are smaller than a chapter keep the true order."""
    story, step, key = scene.story, scene.step, scene.ending_key
    is_present = scene.cursor.shows == STATE and scene.cursor.chapter is None
    if key and scene.cursor.shows == STEP:
        step = None
    elif key:
        is_refused = own and own[-1].type in REJECTIONS
        step = scene.choose_key(own[-1]) if is_refused else _find_headline_write(scene, own)
        step = step or _find_first_link(scene, key)
    elif is_present and not (scene.clicked or scene.opened or scene.is_question):
        # The headline can already name an undoing while the story still waits for something.
        step = _find_headline_write(scene, own) or step
    is_story = not scene.options.get("owner")
    if conflict := _list_conflict(scene, step):
        return Revisions(step, [*own, *conflict], is_story)
    if key or scene.options.get("folds"):
        return Chain(step, step[1] if step else key)
    earlier = [] if is_story else scene.recent
    return Revisions(step, [*earlier, *story.list_writes(scene.cut)], is_story)


def _find_headline_write(scene: Scene, own: list[Entry]) -> Write | None:
    """Return the write that the ending's headline is about, unless that only counts the writes."""
    ending = scene.cursor.chapter if scene.cursor.is_ending else None
    account = explain_result(scene.story, own, [], ending)
    entries = (
        scene.journal.by_event.get(account.events[-1], []) if account and account.events else []
    )
    visible = [one for one in entries if any(is_visible(key, scene.options) for key in one.keys)]
    return scene.choose_key(visible[-1]) if visible else None


def _find_first_link(scene: Scene, key: str) -> Write | None:
    """Return the last write to a key by the writer with which the story's chain begins."""
    story = scene.story
    writes = list(filter(story.is_notable, story.writes.get(key, ())))
    names = {one: name_writer(find_actor(scene.cluster, scene.journal, one)) for one in writes}
    first = next((names[one] for one in writes if one.event in story.told), None)
    return next(((one, key) for one in reversed(writes) if names[one] == first), None)
