"""Build the frames of the etcd view: the history, the current write and its watchers."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapters.chapter import ACTION, REPEAT, STEP
from kubelab.explain.past import read_key_at
from kubelab.explain.readers.stored_fields import diff_fields, diff_keys
from kubelab.explain.records.actions import USER_CLIENTS
from kubelab.explain.records.writers import get_author, get_request
from kubelab.explain.story import get_story
from kubelab.explain.wording.decisions import describe_actor
from kubelab.sim.kernel import Event
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing import scrolling
from kubelab.views.core.drawing.evidence import cite, cite_key, cite_revision, compute
from kubelab.views.core.drawing.marks import GONE, REFUSED
from kubelab.views.core.drawing.stand_ins import get_stand_in_name
from kubelab.views.core.inspection.etcd_journal import (
    NOISE,
    REGISTRY,
    Entry,
    get_journal,
    get_notified_kind,
    get_prefix_of_kind,
    is_expired_watch,
    is_visible,
)
from kubelab.views.etcd_view.conflicts import Conflict, find_conflict
from kubelab.views.etcd_view.fields import Version, describe_fields, rank_changes
from kubelab.views.etcd_view.heartbeats import Silence, describe_silence
from kubelab.views.etcd_view.history import History, HistoryBuilder, Write
from kubelab.views.etcd_view.leases import describe_lease
from kubelab.views.etcd_view.maintenance import describe_maintenance, read_size
from kubelab.views.etcd_view.names import name_key
from kubelab.views.etcd_view.ownership import narrow_options
from kubelab.views.etcd_view.prefixes import count_keys
from kubelab.views.etcd_view.races import describe_race
from kubelab.views.etcd_view.reading import describe_read
from kubelab.views.etcd_view.story_keys import StoryKeys, rank_key
from kubelab.views.etcd_view.subjects import (
    NOTIFICATIONS,
    REJECTIONS,
    Chain,
    Inventory,
    Restored,
    Revisions,
    Scene,
    Subject,
    choose_subject,
)
from kubelab.views.etcd_view.summaries import find_actor
from kubelab.views.etcd_view.watchers import count_received, describe_expiry, describe_watchers
from kubelab.views.etcd_view.whole_value import WholeValue, describe_whole_value
from kubelab.views.etcd_view.woken import describe_receivers, read_update
from kubelab.views.etcd_view.writes import describe_entry, describe_transaction, describe_value


def select_stops(cluster: ClusterLike, by: str, options: dict[str, Any]) -> Callable[[Event], bool]:
    """Stop at the journal's entries, at expired watches and, by message, at notifications."""
    given = options
    journal, options = get_journal(cluster), narrow_options(cluster, len(cluster.trace), options)

    def is_relevant(event: Event) -> bool:
        nonlocal journal, options
        if journal.trace is not cluster.trace:
            journal = get_journal(cluster)
            options = narrow_options(cluster, len(cluster.trace), given)
        elif event.id > journal.seen:
            journal = get_journal(cluster)
        if event.id in journal.by_event:
            keys = [key for entry in journal.by_event[event.id] for key in entry.keys]
            owned = options.get("keys", ())
            if any(key not in owned and journal.creators.get(key) in owned for key in keys):
                options = narrow_options(cluster, len(cluster.trace), options)
            return not keys or any(is_visible(key, options) for key in keys)
        if event.verb in ("relay", "hang_up"):
            watch = journal.find_command_watch(event.id)
            return watch is not None and watch.event == event.id
        if event.verb not in NOTIFICATIONS:
            return False
        if is_expired_watch(event):
            prefix, wanted = (
                get_prefix_of_kind(get_notified_kind(cluster.trace, event)) or "",
                options["prefix"],
            )
            return bool(prefix.startswith(wanted) or wanted.startswith(prefix))
        entry = journal.find_notified(event) if by == "message" else None
        return entry is not None and any(is_visible(key, options) for key in entry.keys)

    return is_relevant


def is_routine_report(cluster: ClusterLike, event: Event, options: Mapping[str, object]) -> bool:
    """Check for a component's update that is no milestone of its story, such as a status report."""
    request = get_request(cluster.trace, event)
    if options.get("noise") or request is None or get_author(event).startswith(USER_CLIENTS):
        return False
    if event.detail.get("change") in ("create", "delete"):
        return False
    return event.id not in get_story(cluster, event.id).reader.events


def has_routine_stops(cluster: ClusterLike, by: str, options: dict[str, Any]) -> bool:
    """Return whether Step should wait for the next heartbeat."""
    return bool(options.get("noise"))


@lru_cache(maxsize=4096)
def split_key(key: str) -> tuple[str, str]:
    """Split a key into its folder, including the last slash, and its name."""
    folder, slash, name = key.rstrip("/").rpartition("/")
    return folder + slash, key[len(folder + slash) :] if name else key


def choose_prefix(cluster: ClusterLike, prefix: str, key: str) -> str:
    """Keep a prefix if it includes a key, or else what the latest action wrote. If not, move it."""
    story = None if key else StoryKeys(cluster, len(cluster.trace), {})
    keys = sorted(story.own) or story.keys[:1] if story else [key]
    has_objects = any(one.startswith(REGISTRY) for one in keys)
    # A key such as /a leads to the root, which includes every later story too.
    if all(one.startswith(prefix) for one in keys) and not (prefix == "/" and has_objects):
        return prefix
    folder, *others = {split_key(one)[0] for one in keys}
    return REGISTRY if has_objects or others or folder in ("", "/") else folder


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Describe the store, its recent history and its watchers at the cursor."""
    scene = Scene(cluster, cursor, options)
    subject = choose_subject(scene)
    data, stored = _describe_store(scene, subject)
    current = _add_panel(scene, subject, data)
    builder = HistoryBuilder(scene.story, scene.browsing, subject.step, current)
    if isinstance(subject, Inventory):
        data["contents"] = count_keys(scene.journal, stored, data["revision"])
        data["history"] = builder.arrange_revisions([], [])
    elif isinstance(subject, Restored):
        data["restoration"], data["history"] = (
            subject.restoration,
            builder.arrange_revisions([], []),
        )
    elif scene.browsing.writer:
        data["history"] = builder.arrange_key(cursor)
    elif isinstance(subject, Chain):
        # A chapter's own key stays in its fold, because the rows would move with every step.
        key = "" if cursor.chapter and not cursor.is_ending else subject.key
        data["history"] = builder.arrange_by_writer(cursor, {key, scene.opened})
    else:
        # The columns follow the slider.
        builder.step = current if scene.read else subject.step
        # A question's empty table does not offer the boot's writes as routine ones.
        is_empty = subject.is_story and not subject.entries
        entries = [] if is_empty else builder.select(scene.cut, subject.entries)
        keys = _choose_keys(scene, data, stored)
        if subject.is_story:
            # The keys that were written before the story come first, as their columns do.
            keys[:0] = [one.keys[0] for one in entries if one.event < scene.story.start]
        if data["silence"]:
            keys.sort(key=rank_key)
        data["history"] = builder.arrange_revisions(entries, keys)
        if data["silence"]:
            _label_stored_status(data["history"], data["silence"])
    data["rows"] = _describe_rows(scene.story, scene.event, data, stored)
    data["kept"] = [
        {
            "key": key,
            "revision": apply.request.revision,
            "name": one.name,
            "path": one.path,
            "manager": one.manager,
        }
        for apply, key, fields in scene.story.kept_fields
        for one in fields
    ]
    shows_value = scene.browsing.shows_value
    data["whole_value"] = _describe_whole_value(cluster, data) if shows_value else None
    return data


def _label_stored_status(history: History, silence: Silence) -> None:
    """Label a silent node's last write with the status that it stored, whatever it changed."""
    ready = silence["ready"]
    cells = [cell for cell in history["cells"] if cell["key"] == ready["key"]]
    for cell in cells[-1:]:
        cell["text"] = "Ready" if ready["value"] == "True" else "not Ready"


def _describe_store(scene: Scene, subject: Subject) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return the part of a frame that all layouts have, and the record of each stored key."""
    cluster, journal, options, recent = scene.cluster, scene.journal, scene.options, scene.recent
    moment, prefix = cluster.at(event=scene.event), options["prefix"]
    if recent and recent[-1].revision > moment.revision:
        # One of several members has applied a write that the others have not applied yet.
        moment = cluster.at(revision=recent[-1].revision)
    stored = {kv.key.decode("utf-8", "replace"): kv for kv in moment.keys("")}
    keys, revision = _list_scope(options, stored), moment.revision
    count = cite_key(prefix, revision, len(keys), "count")
    if "keys" in options:
        versions = (cite_key(key, revision, stored[key].version, "version") for key in keys)
        count = compute("count", *versions)
    # The API server keeps a key of its own outside of /registry/, which is not worth a mention.
    root = REGISTRY if prefix.startswith(REGISTRY) else ""
    compactions = journal.compactions[: bisect_right(journal.compactions, scene.event)]
    is_story = isinstance(subject, Chain) and not options.get("owner")
    written = [one[0].revision for one in scene.story.writes.values()]
    if isinstance(subject, Revisions) and subject.is_story:
        is_story, written = True, [*written, *(one.revision for one in subject.entries)]
    has_story = prefix == REGISTRY and (is_story or scene.story.keys)
    return {
        "revision": revision,
        "prefix": prefix,
        "count": len(keys),
        "count_source": count,
        "total": cite_key(root, revision, sum(key.startswith(root) for key in stored), "count"),
        "owner": options.get("owner", ""),
        "is_story": is_story,
        "first_revision": min(written, default=0) if has_story else 0,
        "ribbon": [describe_entry(cluster, one, options) for one in recent],
        "focus": scene.focus.id if scene.focus else scene.cursor.focus,
        "compacted": cite(cluster.trace[compactions[-1] - 1], "compacted") if compactions else None,
        "since": _diff_keys(cluster, moment, scene.event, options),
        "received": count_received(journal, scene.event),
        "in_flight": False,
        "stand_in": get_stand_in_name(cluster, "store", scene.event),
    }, stored


def _list_scope(options: dict[str, Any], stored: dict[str, Any]) -> list[str]:
    owned = options.get("keys", stored)
    return [key for key in stored if key.startswith(options["prefix"]) and key in owned]


def _add_panel(scene: Scene, subject: Subject, data: dict[str, Any]) -> Write | None:
    """Add what the panel shows, and return the write to highlight. The user's choice goes first."""
    key = scene.opened
    if isinstance(subject, Revisions) or (isinstance(subject, Chain) and not subject.step):
        key = key or subject.key
    is_replaced = scene.read or scene.clicked or data["since"]
    outcome = scene.story.describe_key(key, data["revision"]) if key and not is_replaced else None
    # The headline must tell the write that is drawn, even if the cursor is on another one.
    is_elsewhere = scene.cursor.shows == STEP and subject.step != scene.step
    data["outcome"], data["is_clicked"] = outcome, bool(scene.clicked or is_elsewhere)
    data["is_chosen"] = bool(scene.clicked or scene.read or scene.browsing.shows_contents)
    current = scene.clicked or subject.step
    focus = scene.focus if current == scene.step and not scene.clicked else None
    _add_current(scene, data, current, focus)
    _add_chapter(scene, data)
    if read := scene.read:
        data["read"] = describe_read(scene.cluster, read, data["revision"], data["compacted"])
        return scene.find_write(str(data["read"]["written"]), read.key)
    return None if outcome or data["expiry"] or data["since"] else current


def _add_chapter(scene: Scene, data: dict[str, Any]) -> None:
    """Add what a chapter says besides its write, unless the user has asked for something else."""
    data |= {"no_write": "", "silence": None, "chapter_reason": "", "is_one_of_many": False}
    if data["is_chosen"]:
        return
    chapter, data["no_write"] = scene.cursor.chapter, scene.no_write
    if scene.silent_node:
        data["silence"] = describe_silence(scene.cluster, scene.silent_node, data["revision"])
    if not (chapter and data["current"] and scene.cursor.focus in chapter.events):
        return
    data["is_one_of_many"] = len(scene.journal.by_event.keys() & chapter.events) > 1
    is_passive = any(one.is_passive for one in chapter.milestones[:1])
    if (is_passive or chapter.kind == REPEAT) and not scene.experiment:
        # The title tells of a container or of several steps, and does not say who writes.
        data["needs_writer"] = True
    # A status report records no reason, and one write's reason does not explain the others.
    is_report = any(one["path"].startswith("status.") for one in data["fields"][:1])
    is_decided = any(one.decision and one.row.uses_decision for one in chapter.milestones)
    has_reason = is_decided and not is_report and (data["value"] or {}).get("reason")
    if chapter.kind != ACTION and (data["is_one_of_many"] or not has_reason):
        data["chapter_reason"] = chapter.why


def _add_current(
    scene: Scene, data: dict[str, Any], write: Write | None, focus: Event | None
) -> None:
    """Add the write that the panel shows, and its watchers."""
    story, event = scene.story, scene.event
    cluster, journal, current = story.cluster, story.journal, None
    data |= {"kind": "", "caption": None, "fields": [], "notification": None, "expiry": None}
    data["receivers"], data["idle_roles"] = [], []
    if write:
        entry, key = write
        current = describe_entry(cluster, entry, {**story.options, "noise": True})
        current["key"], current["writer"] = key, describe_actor(find_actor(cluster, journal, entry))
        current["names"] = [name_key(journal, one) for one in current["changes"]]
        data["kind"] = journal.find_kind(key)
        data["transaction"] = describe_transaction(cluster, entry)
        data["size"] = read_size(cluster, entry)
        if caption := describe_race(cluster, entry) or describe_maintenance(cluster, entry):
            data["caption"] = list(caption)
        if entry.keys:
            data["fields"], data["value"] = describe_value(
                cluster, entry, key, data["revision"], event, scene.find_milestone(entry)
            )
        if entry.type == "write":
            data |= describe_receivers(cluster, journal, entry, key)
            is_unexplained = not (data["value"]["meaning"] or entry.keys[1:])
            if is_unexplained and data["kind"] and not read_update(cluster, entry, key):
                # A direct write can store anything under the key of an object.
                current["names"] = [f"key {key}"]
        if (conflict := find_conflict(cluster, entry)) and conflict.read:
            _add_missed_changes(story, data, conflict, conflict.read)
    data["current"], notified, expired = current, "", 0
    if focus is not None and focus.verb in NOTIFICATIONS:
        notified = focus.target if event == focus.id or is_expired_watch(focus) else ""
        data["notification"] = [cite(focus, "actor"), cite(focus, "target")]
        if is_expired_watch(focus):
            expired, data["expiry"] = focus.id, describe_expiry(cluster, focus.id)
    data["notified"] = notified
    stored = current if current and current["verb"] == "write" else None
    columns = data["ribbon"]
    if stored and all(one["event"] != stored["event"] for one in columns):
        columns = [*columns, stored]
    data["readers"] = describe_watchers(cluster, journal, columns, event, stored, notified, expired)


def _add_missed_changes(
    story: StoryKeys, data: dict[str, Any], conflict: Conflict, read: Entry
) -> None:
    """Show what has changed in a key since a stale request read it, instead of its value."""
    # The view shows what etcd has, which excludes the values of compacted revisions.
    if read.revision > story.journal.compacted and conflict.missed:
        old, new = (
            Version(read_key_at(story.cluster, one.revision, conflict.key), one.revision)
            for one in (read, conflict.missed[-1])
        )
        changes = rank_changes(diff_fields(old.record, new.record), is_whole=False)
        data["fields"] = describe_fields(conflict.key, old, new, changes)
        data["value"]["field_count"] = len(changes)
        data["shows_missed"] = True


def _describe_whole_value(cluster: ClusterLike, data: dict[str, Any]) -> WholeValue | None:
    if read := data.get("read"):
        revision = read["revision"]
        is_readable = not read["is_compacted"]
        return describe_whole_value(cluster, read["key"], 0, revision) if is_readable else None
    if outcome := data["outcome"]:
        since = outcome["first_revision"]["value"] - 1 if outcome["first_revision"] else 0
        return describe_whole_value(cluster, outcome["key"], since, data["revision"])
    if (current := data["current"]) and current["key"]:
        revision = current["revision"]
        since = revision - 1 if current["verb"] == "write" else 0
        return describe_whole_value(cluster, current["key"], since, revision)
    return None


def _choose_keys(scene: Scene, data: dict[str, Any], stored: dict[str, Any]) -> list[str]:
    """List the story's keys and the one that is open. A wider view also lists the others."""
    keys = scene.story.keys[: scrolling.MAX_ROWS]
    if not data["is_story"]:
        keys += sorted(sorted(one["key"] for one in data["ribbon"] if one["key"]), key=rank_key)
        others = _list_scope(scene.options, stored)
        # Most keys of a cluster are its built-in roles, which would crowd out the user's objects.
        is_long = len(others) > scrolling.MAX_ROWS and data["prefix"] in ("", REGISTRY)
        if scene.options.get("everything") or data["owner"] or not (is_long and keys):
            if is_long:
                others.sort(key=lambda key: (key.startswith(NOISE), -stored[key].create_revision))
            keys += sorted(others, key=rank_key)[: scrolling.MAX_ROWS]
    opened = data["outcome"] and data["outcome"]["key"]
    return [opened, *keys] if opened and opened not in keys else keys


def _describe_rows(
    story: StoryKeys, event: int, data: dict[str, Any], kvs: dict[str, Any]
) -> list[dict[str, Any]]:
    """Describe the keys that have a row of their own."""
    current = None if data["outcome"] else data["current"]
    refused = current["key"] if current and current["verb"] in REJECTIONS else ""
    rows = []
    for row in (one for one in data["history"]["rows"] if not one["title"]):
        key = row["name"]
        kv, kind = kvs.get(key), story.journal.find_kind(key)
        mark = row["mark"] or story.get_mark(key, kv.create_revision if kv else 0)
        lease = describe_lease(story.cluster, event, kv.lease) if kv and kv.lease else None
        rows.append(
            {
                "key": key,
                "kind": kind,
                "object": key.removeprefix(story.journal.find_key(kind, "")),
                "name": split_key(key)[1],
                "exists": mark != GONE if row["mark"] else bool(kv),
                "mark": mark or (REFUSED if key == refused else ""),
                "lease": lease,
            }
        )
    return rows


def _diff_keys(
    cluster: ClusterLike, moment: Any, event: int, options: dict[str, Any]
) -> dict[str, Any] | None:
    """List the keys that differ from the moment that the views compare with, if there is one."""
    since = get_desk(cluster).since
    if since is None:
        return None
    since = min(since, len(cluster.trace))
    other = cluster.at(event=since)
    early, late = sorted((other, moment), key=lambda one: int(one.revision))
    prefix, skip = options["prefix"], () if options.get("noise") else NOISE
    rows: list[dict[str, Any]] = [*diff_keys(early.keys(prefix), late.keys(prefix), skip)]
    for row in rows:
        revision = early.revision if row["what"] == "deleted" else late.revision
        kv = read_key_at(cluster, revision, row["key"])
        row["facts"] = [cite_key(row["key"], revision, kv.mod_revision, "mod_revision")]
    facts = [cite_revision(since, other.revision), cite_revision(event, moment.revision)]
    facts.append(compute("count", *(row["facts"][0] for row in rows)))
    return {
        "revision": other.revision,
        "from": early.revision,
        "to": late.revision,
        "facts": facts,
        "rows": rows,
    }
