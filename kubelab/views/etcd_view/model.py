"""Build the frames of the etcd view: the history, the current write and its watchers."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Mapping
from functools import lru_cache
from itertools import islice
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapters.chapter import STEP
from kubelab.explain.cut import Cut
from kubelab.explain.past import read_key_at
from kubelab.explain.records.actions import USER_CLIENTS
from kubelab.explain.records.writers import get_author, get_request
from kubelab.explain.story import get_story
from kubelab.explain.wording.decisions import describe_actor
from kubelab.sim.kernel import Event
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing import scrolling
from kubelab.views.core.drawing.evidence import (
    cite,
    cite_key,
    cite_revision,
    compute,
)
from kubelab.views.core.drawing.marks import GONE, REFUSED
from kubelab.views.core.drawing.stand_ins import get_stand_in_name
from kubelab.views.core.inspection.changes import diff_fields, diff_keys
from kubelab.views.core.inspection.etcd_journal import (
    NOISE,
    Entry,
    Journal,
    get_journal,
    get_notified_kind,
    get_prefix_of_kind,
    is_expired_watch,
    is_visible,
)
from kubelab.views.etcd_view.browsing import get_browsing
from kubelab.views.etcd_view.conflicts import Conflict, find_conflict
from kubelab.views.etcd_view.endings import describe_race, name_key
from kubelab.views.etcd_view.fields import Version, describe_fields, rank_changes
from kubelab.views.etcd_view.history import HistoryBuilder, Write
from kubelab.views.etcd_view.leases import describe_lease
from kubelab.views.etcd_view.ownership import narrow_options
from kubelab.views.etcd_view.prefixes import count_keys
from kubelab.views.etcd_view.reading import describe_read
from kubelab.views.etcd_view.story_keys import Opened, Outcome, StoryKeys, rank_key
from kubelab.views.etcd_view.summaries import find_actor
from kubelab.views.etcd_view.watchers import count_received, describe_expiry, describe_watchers
from kubelab.views.etcd_view.whole_value import WholeValue, describe_whole_value
from kubelab.views.etcd_view.writes import (
    describe_entry,
    describe_transaction,
    describe_value,
)

MAX_COLUMNS = 10
REJECTIONS = ("failed", "conflict")
NOTIFICATIONS = ("watch_response", "watched")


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
    key = key or next(iter(StoryKeys(cluster, len(cluster.trace), {}).keys), prefix)
    # A key such as /a leads to the root, which includes every later story too.
    if key.startswith(prefix) and not (prefix == "/" and key.startswith("/registry/")):
        return prefix
    return "/registry/" if key.startswith("/registry/") else split_key(key)[0]


def _choose_entries(
    journal: Journal, event: int, options: dict[str, Any]
) -> tuple[list[Entry], bool]:
    """Choose the latest entries, and report if there are more."""
    # A rejected write has a column only until the next entry.
    visible = enumerate(journal.iter_entries_before(event, options))
    kept = (one for at, one in visible if not at or one.type not in REJECTIONS)
    entries = list(islice(kept, MAX_COLUMNS + 1))
    return entries[:MAX_COLUMNS][::-1], len(entries) > MAX_COLUMNS


def _find_current(journal: Journal, focus: Event | None, entries: list[Entry]) -> Entry | None:
    """Find the entry that a step is about, which may be older than those in the grid."""
    if (
        focus is not None
        and focus.verb in NOTIFICATIONS
        and (entry := journal.find_notified(focus))
    ):
        return entry
    own = [entry for entry in entries if focus is not None and entry.event == focus.id]
    return (own or entries)[-1] if entries else None


def _find_end_of_revision(journal: Journal, cursor: Cursor) -> int:
    """Return the last event of a cursor before the entry that follows its focus."""
    entries = journal.quiet_entries
    at = bisect_right(entries, cursor.focus, key=lambda entry: entry.event)
    return min(cursor.event, entries[at].event - 1) if at < len(entries) else cursor.event


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Describe the store, its recent history and its watchers at the cursor."""
    trace, journal, prefix = cluster.trace, get_journal(cluster), options["prefix"]
    focus = trace[cursor.focus - 1] if cursor.focus else None
    read = options.get("read")
    shows_read = read and read.is_shown(cluster, cursor)
    position, browsing = cursor, get_browsing(cluster, cursor, options)
    options = narrow_options(cluster, cursor.event, options)
    story = StoryKeys(cluster, cursor.event, options)
    clicked = _find_write(journal, cursor.event, browsing.write, browsing.key)
    opened = options.get("opened")
    opened_key = opened.key if isinstance(opened, Opened) and opened.event == cursor.event else ""
    if cursor.cut and cursor.focus and not (clicked or opened_key or cursor.is_ending):
        # A cut has no single revision, so show the store as the write that is being told left it.
        cursor = cursor._replace(event=_find_end_of_revision(journal, cursor))
    until = cursor.focus if cursor.chapter and cursor.focus else cursor.event
    if cursor.is_ending and story.story.start == 1 and not story.keys:
        # A new cluster has no story to point at, so it opens on its latest write.
        until, focus = cursor.event, None
    entries, has_earlier = _choose_entries(journal, until, options)
    entry = _find_current(journal, focus, entries)
    if entry and entry not in entries:
        entries.insert(0, entry)
    moment = cluster.at(event=cursor.event)
    if entries and entries[-1].revision > moment.revision:
        # One of several members has applied a write that the others have not applied yet.
        moment = cluster.at(revision=entries[-1].revision)
    stored = {kv.key.decode("utf-8", "replace"): kv for kv in moment.keys("")}
    owned = options.get("keys", stored)
    kvs = {key: kv for key, kv in stored.items() if key.startswith(prefix) and key in owned}
    count = cite_key(prefix, moment.revision, len(kvs), "count")
    if "keys" in options:
        versions = (
            cite_key(key, moment.revision, kv.version, "version") for key, kv in kvs.items()
        )
        count = compute("count", *versions)
    # The API server keeps a key of its own outside of /registry/, which is not worth a mention.
    root = "/registry/" if prefix.startswith("/registry/") else ""
    total = sum(key.startswith(root) for key in stored)
    columns = [describe_entry(cluster, one, options) for one in entries]
    compactions = bisect_right(journal.compactions, cursor.event)
    data: dict[str, Any] = {
        "revision": moment.revision,
        "prefix": prefix,
        "count": len(kvs),
        "count_source": count,
        "total": cite_key(root, moment.revision, total, "count"),
        "owner": options.get("owner", ""),
        "ribbon": columns,
        "earlier": has_earlier,
        "focus": cursor.focus,
        "compacted": cite(trace[journal.compactions[compactions - 1] - 1], "compacted")
        if compactions
        else None,
        "since": _diff_keys(cluster, moment, cursor.event, options),
        "fields": [],
        "notification": None,
        "expiry": None,
        "in_flight": False,
        "stand_in": get_stand_in_name(cluster, "store", cursor.event),
    }
    ending = _describe_ending(story, position, entry, moment.revision)
    is_rejected = entry and entry.type in REJECTIONS and entry.event >= story.story.start
    is_refused = ending and ending["is_refused"]
    data["has_story"] = bool(story.keys or is_rejected or is_refused) and prefix == "/registry/"
    is_story = data["has_story"] and not (options.get("everything") or options.get("noise"))
    data["is_story"] = is_story and not data["owner"]
    by_writer = is_story and bool(options.get("folds") or ending)
    step = (entry, _choose_key(entry, focus, options)) if entry else None
    recent = [] if data["is_story"] else entries
    if by_writer and ending and not is_refused and position.shows != STEP:
        # The last picture follows the chain of writes from its start.
        told = (one for one in story.writes.get(ending["key"], ()) if one.event in story.told)
        if first := next(told, None):
            step, ending, focus = (first, ending["key"]), None, None
            if not story.keys[1:] and first.changes == ("update",):
                # A single key has room for its writes from before the story.
                by_writer, recent = False, journal.list_writes(step[1], until)
    conflict = find_conflict(cluster, step[0]) if step and not ending else None
    if step and conflict and find_actor(cluster, journal, step[0]).startswith(USER_CLIENTS):
        # The writes that explain a conflict are usually older than the story.
        by_writer, recent = False, [*recent, *conflict.list_writes()]
    subject = ending["key"] if ending else step[1] if step else ""
    outcome = story.describe_key(opened_key, moment.revision) if opened_key else ending
    data["outcome"] = None if shows_read or data["since"] or clicked else outcome
    data["received"] = count_received(journal, cursor.event)
    data["is_clicked"] = bool(clicked)
    if browsing.shows_contents:
        data["contents"] = count_keys(journal, stored, moment.revision)
    if clicked or shows_read or browsing.shows_contents:
        data["explains"] = True
    current = clicked or step
    _add_current(story, data, current, None if clicked else focus, cursor.event)
    if data["outcome"] or data["expiry"] or data["since"]:
        current = None
    if read and shows_read:
        data["read"] = describe_read(cluster, read, moment.revision, data["compacted"])
        current = _find_write(journal, position.event, str(data["read"]["written"]), read.key)
    if by_writer and ending:
        step = None
    elif shows_read and not by_writer:
        step = current
    builder = HistoryBuilder(story, browsing, step, current)
    if browsing.writer:
        data["history"] = builder.arrange_key(position.get_cut())
    elif by_writer:
        data["history"] = builder.arrange_by_writer(position.get_cut(), {subject, opened_key})
    else:
        keys, end = _choose_keys(story, data, kvs), position.event if position.is_ending else until
        data["history"] = builder.arrange_by_revision(Cut(end), recent, keys)
    data["rows"] = _describe_rows(story, cursor.event, data, kvs)
    data["whole_value"] = _describe_whole_value(cluster, data) if browsing.shows_value else None
    data["first_revision"] = min((one[0].revision for one in story.writes.values()), default=0)
    return data


def _find_write(journal: Journal, event: int, name: str, key: str) -> Write | None:
    if name in ("", "0"):
        return None
    entries = journal.iter_entries_before(event, {"prefix": key, "noise": True})
    return next(((one, key) for one in entries if one.name == name and key in one.keys), None)


def _choose_key(entry: Entry, focus: Event | None, options: Mapping[str, object]) -> str:
    keys = [key for key in entry.keys if is_visible(key, options)] or [*entry.keys, ""]
    if focus is None or focus.verb not in NOTIFICATIONS:
        return keys[0]
    # One revision can change several keys, but a watch event is about one of them.
    name = focus.detail.get("key") or f"/{focus.detail.get('name')}"
    return next((key for key in keys if key.endswith(name)), keys[0])


def _add_current(
    story: StoryKeys, data: dict[str, Any], write: Write | None, focus: Event | None, event: int
) -> None:
    """Add the write that the panel shows, and its watchers."""
    cluster, journal, current = story.cluster, story.journal, None
    data["kind"], data["race"] = "", None
    if write:
        entry, key = write
        current = describe_entry(cluster, entry, {**story.options, "noise": True})
        current["key"], current["writer"] = key, describe_actor(find_actor(cluster, journal, entry))
        current["names"] = [name_key(journal, one) for one in current["changes"]]
        data["kind"] = journal.find_kind(key)
        data["transaction"] = describe_transaction(cluster, entry)
        if race := describe_race(cluster, entry):
            data["race"] = list(race)
        if entry.keys:
            data["fields"], data["value"] = describe_value(
                cluster, entry, key, data["revision"], event
            )
        if (conflict := find_conflict(cluster, entry)) and conflict.read:
            _add_missed_changes(story, data, conflict, conflict.read)
    data["current"], notified, expired = current, "", 0
    if focus is not None and focus.verb in NOTIFICATIONS:
        notified = focus.target if event == focus.id or is_expired_watch(focus) else ""
        data["notification"] = [cite(focus, "actor"), cite(focus, "target")]
        if is_expired_watch(focus):
            expired, data["expiry"] = focus.id, describe_expiry(cluster, focus.id)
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


def _describe_ending(
    story: StoryKeys, cursor: Cursor, entry: Entry | None, revision: int
) -> Outcome | None:
    """Return the key that a story's ending is about."""
    experiment = get_desk(story.cluster).experiment
    # A rejection or a compaction changes no key, and a question about etcd ends on its last write.
    is_news = entry and entry.type != "write" and entry.event >= story.story.start
    if (is_news and not story.keys) or (experiment and experiment.tab == "etcd"):
        return None
    return story.describe_ending(cursor, revision)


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


def _choose_keys(story: StoryKeys, data: dict[str, Any], kvs: dict[str, Any]) -> list[str]:
    """List the story's keys and the one that is open. A wider view also lists the others."""
    keys = story.keys[: scrolling.MAX_ROWS]
    if not data["is_story"]:
        keys += sorted(sorted(one["key"] for one in data["ribbon"] if one["key"]), key=rank_key)
        # Most keys of a cluster are its built-in roles, which would crowd out the user's objects.
        is_long = len(kvs) > scrolling.MAX_ROWS and data["prefix"] in ("", "/registry/")
        if story.options.get("everything") or data["owner"] or not (is_long and keys):
            others = list(kvs)
            if is_long:
                others.sort(key=lambda key: (key.startswith(NOISE), -kvs[key].create_revision))
            keys += sorted(others, key=rank_key)[: scrolling.MAX_ROWS]
    opened = data["outcome"] and data["outcome"]["key"]
    return [opened, *keys] if opened and opened not in keys else keys


def _describe_rows(
    story: StoryKeys, event: int, data: dict[str, Any], kvs: dict[str, Any]
) -> list[dict[str, Any]]:
    """Describe the keys that have a row of their own."""
    current, outcome = data["current"], data["outcome"]
    refused = current["key"] if current and current["verb"] in REJECTIONS else ""
    if outcome:
        refused = outcome["key"] if outcome["is_refused"] else ""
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
