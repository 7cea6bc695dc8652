"""Build the frames of the etcd view: recent revisions as columns, and their keys as rows."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Callable, Iterable
from functools import lru_cache
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.kernel import Event
from kubelab.views.core import scrolling
from kubelab.views.core.changes import diff_fields, diff_keys
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.etcd_journal import (
    NOISE,
    Entry,
    Journal,
    get_journal,
    get_kind_of_key,
    get_notified_kind,
    get_prefix_of_kind,
    is_expired_watch,
    is_visible,
)
from kubelab.views.core.evidence import (
    Fact,
    cite,
    cite_key,
    cite_revision,
    compute,
    constant,
    count_rest,
)
from kubelab.views.core.stand_ins import get_stand_in_name
from kubelab.views.core.workload_colors import KINDS, get_workload_tone
from kubelab.views.etcd_view.leases import describe_lease
from kubelab.views.etcd_view.reading import describe_read
from kubelab.views.etcd_view.watchers import describe_expiry, describe_watchers
from kubelab.views.etcd_view.writes import describe_entry, describe_transaction, describe_value

MAX_COLUMNS = 10
# The rows of the grid, including the headings of folders.
MAX_ROWS = 11
NOTIFICATIONS = ("watch_response", "watched")
# The panel has room for fewer keys than this, so the changes of later ones are not cited.
MAX_COMPARED_KEYS = 24


def select_stops(cluster: ClusterLike, by: str, options: dict[str, Any]) -> Callable[[Event], bool]:
    """Stop at the journal's entries, at expired watches and, by message, at notifications."""
    journal = get_journal(cluster)

    def is_relevant(event: Event) -> bool:
        nonlocal journal
        if event.id > journal.seen:
            journal = get_journal(cluster)
        if event.id in journal.by_event:
            keys = [key for entry in journal.by_event[event.id] for key in entry.keys]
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


def has_routine_stops(cluster: ClusterLike, by: str, options: dict[str, Any]) -> bool:
    """Return whether Step should wait for the next heartbeat."""
    return bool(options.get("noise"))


@lru_cache(maxsize=4096)
def split_key(key: str) -> tuple[str, str]:
    """Split a key into its folder, including the last slash, and its name."""
    folder, slash, name = key.rstrip("/").rpartition("/")
    return folder + slash, key[len(folder + slash) :] if name else key


def _count_rows(keys: Iterable[str]) -> int:
    keys = set(keys)
    return len(keys) + len({split_key(key)[0] for key in keys} - {""})


def _choose_entries(
    journal: Journal, event: int, options: dict[str, Any]
) -> tuple[list[Entry], bool]:
    """Choose the latest entries whose keys fit into the grid, and report if there are more."""
    entries: list[Entry] = []
    keys: set[str] = set()
    for entry in journal.iter_entries_before(event, options):
        if entries and entry.type in ("failed", "conflict"):
            # A rejected write has no revision, so it has a column only until the next entry.
            continue
        keys |= {key for key in entry.keys if is_visible(key, options)}
        if entries and (len(entries) == MAX_COLUMNS or _count_rows(keys) > MAX_ROWS):
            if any(one.keys for one in entries) or len(entries) == MAX_COLUMNS:
                return entries[::-1], True
        entries.append(entry)
    return entries[::-1], False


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


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Describe the store, its recent history and its watchers at the cursor."""
    trace, journal, prefix = cluster.trace, get_journal(cluster), options["prefix"]
    focus = trace[cursor.focus - 1] if cursor.focus else None
    entries, has_earlier = _choose_entries(journal, cursor.event, options)
    entry = _find_current(journal, focus, entries)
    moment = cluster.at(event=cursor.event)
    if entries and entries[-1].revision > moment.revision:
        # One of several members has applied a write that the others have not applied yet.
        moment = cluster.at(revision=entries[-1].revision)
    kvs = {kv.key.decode("utf-8", "replace"): kv for kv in moment.keys(prefix)}
    columns = [describe_entry(cluster, one, options) for one in entries]
    current = describe_entry(cluster, entry, options) if entry else None
    if current and focus and focus.verb in NOTIFICATIONS:
        # One revision can change several keys, but a watch event is about one of them.
        name = focus.detail.get("key") or f"/{focus.detail.get('name')}"
        current["key"] = next(
            (key for key in current["changes"] if key.endswith(name)), current["key"]
        )
    compactions = bisect_right(journal.compactions, cursor.event)
    data: dict[str, Any] = {
        "revision": moment.revision,
        "prefix": prefix,
        "count": len(kvs),
        "count_source": cite_key(prefix, moment.revision, len(kvs), "count"),
        "ribbon": columns,
        "earlier": has_earlier,
        "current": current,
        "kind": journal.find_kind(current["key"]) if current else "",
        "focus": cursor.focus,
        "compacted": cite(trace[journal.compactions[compactions - 1] - 1], "compacted")
        if compactions
        else None,
        "since": _diff_keys(cluster, moment, cursor.event, options),
        "fields": [],
        "notification": None,
        "expiry": None,
        # Whether the step's messages are still on their way.
        "in_flight": False,
        "stand_in": get_stand_in_name(cluster, "store", cursor.event),
    }
    data["rows"] = _choose_rows(cluster, cursor.event, data, kvs, options)
    if entry is not None and current is not None:
        data["transaction"] = describe_transaction(cluster, entry)
        if entry.keys:
            key, revision = current["key"], moment.revision
            data["fields"], data["value"] = describe_value(
                cluster, entry, key, revision, cursor.event
            )
    notified = expired = None
    if focus is not None and focus.verb in NOTIFICATIONS:
        notified = focus.target
        data["notification"] = [cite(focus, "actor"), cite(focus, "target")]
        if is_expired_watch(focus):
            expired, data["expiry"] = focus.id, describe_expiry(cluster, focus.id)
    if (read := options.get("read")) and read.is_shown(cluster, cursor):
        data["explains"] = True
        data["read"] = describe_read(cluster, read, moment.revision, data["compacted"])
    tracked = columns if current is None or entry in entries else [current, *columns]
    revision = current["revision"] if current and current["verb"] == "write" else 0
    data["readers"] = describe_watchers(
        cluster, journal, tracked, cursor.event, revision, notified or "", expired or 0
    )
    return data


def _choose_rows(
    cluster: ClusterLike,
    event: int,
    data: dict[str, Any],
    kvs: dict[str, Any],
    options: dict[str, Any],
) -> list[dict[str, Any]]:
    """List the keys that the columns touch, some of their neighbors, and other folders, folded."""
    keys: dict[str, None] = {}
    current = data["current"]
    touched = [key for column in reversed(data["ribbon"]) for key in column["changes"]]
    neighbors = []
    if current and current["key"]:
        touched.insert(0, current["key"])
        folder = split_key(current["key"])[0]
        neighbors = [key for key in kvs if key.startswith(folder) and is_visible(key, options)]
    for key in dict.fromkeys(touched):
        if _count_rows([*keys, key]) <= MAX_ROWS:
            keys[key] = None
    # Leave room for a few folded folders.
    for key in (neighbors or list(kvs))[:MAX_ROWS]:
        if _count_rows([*keys, key]) <= MAX_ROWS - 3:
            keys[key] = None
    if len(kvs) < scrolling.MAX_ROWS and len({split_key(key)[0] for key in (*kvs, *keys)}) == 1:
        # A single folder is listed in full. The keys without recent writes scroll into view.
        rest = [key for key in kvs if key not in keys]
    else:
        rest = []
    listed = [*sorted(keys, key=split_key), *rest]
    rows: list[dict[str, Any]] = []
    folders, ordered = {""}, sorted(kvs)
    for key in listed:
        folder, name = split_key(key)
        if folder not in folders:
            folders.add(folder)
            rows.append({"folder": folder, "count": None})
            total = bisect_left(ordered, f"{folder}\U0010ffff") - bisect_left(ordered, folder)
            shown = sum(other.startswith(folder) and other in kvs for other in listed)
            if total > shown:
                count = cite_key(
                    max(folder, data["prefix"], key=len), data["revision"], total, "count"
                )
                rows[-1]["omitted"] = count_rest(count, shown)
        kv = kvs.get(key)
        lease = describe_lease(cluster, event, kv.lease) if kv and kv.lease else None
        rows.append({"key": key, "name": name, "exists": kv is not None, "lease": lease})
        if get_kind_of_key(key) in KINDS:
            rows[-1]["tone"] = get_workload_tone(cluster, "/".join(key.split("/")[-2:]), "api")
    return rows + _list_collapsed_folders(data, kvs, keys)


def _list_collapsed_folders(
    data: dict[str, Any], kvs: dict[str, Any], shown: dict[str, None]
) -> list[dict[str, Any]]:
    """List the subfolders of the prefix that contain none of the keys that are shown."""
    start = len(data["prefix"]) + 1
    counts = Counter([key[: key.find("/", start) + 1] for key in kvs])
    for key in ("", *shown):
        counts.pop(key[: key.find("/", start) + 1], None)
    rows = []
    for folder, count in sorted(counts.items()):
        fact: Fact = cite_key(folder, data["revision"], count, "count")
        rows.append({"folder": folder, "count": fact})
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
    versions = [
        (one.revision, {kv.key.decode("utf-8", "replace"): kv for kv in one.keys(prefix)})
        for one in (early, late)
    ]
    rows: list[dict[str, Any]] = [
        *diff_keys(versions[0][1].values(), versions[1][1].values(), skip)
    ]
    for index, row in enumerate(rows):
        key = row["key"]
        stored = [(revision, kvs[key]) for revision, kvs in versions if key in kvs]
        revision, kv = stored[-1]
        row["facts"] = [cite_key(key, revision, kv.mod_revision, "mod_revision")]
        if stored[1:] and index < MAX_COMPARED_KEYS:
            row["facts"] += _cite_changes(key, stored)
    facts = [cite_revision(since, other.revision), cite_revision(event, moment.revision)]
    facts.append(compute("count", *(row["facts"][0] for row in rows)))
    return {
        "revision": other.revision,
        "from": early.revision,
        "to": late.revision,
        "facts": facts,
        "rows": rows,
    }


def _cite_changes(key: str, stored: list[tuple[int, Any]]) -> list[Fact]:
    """Cite the old and new values of a key's first two changed fields, and count the others."""
    (early, old), (late, new) = stored
    changes = diff_fields(old, new)
    before = [cite_key(key, early, change.old, "value", change.path) for change in changes[:2]]
    after = [cite_key(key, late, change.new, "value", change.path) for change in changes]
    paths = [constant(change.path) for change in changes[:2]]
    return [*before, *after[:2], compute("count", *after[2:]), *paths]
