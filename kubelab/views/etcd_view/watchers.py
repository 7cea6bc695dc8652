"""Work out which watchers have seen each write, and which are still waiting for it.

The API server watches etcd, and other components watch the API server. A watcher is behind only if
it has missed a write that matches its watch. For example, a kubelet watches just its own pods.
"""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.etcd_events import is_in_range
from kubelab.api.objects import get
from kubelab.api.selectors import (
    FieldSelector,
    LabelSelector,
    SelectorError,
    parse_fields,
    parse_labels,
)
from kubelab.explain.past import find_object, read_key_at
from kubelab.explain.records.outages import list_stopped_components
from kubelab.sim.interface.plurals import join_names
from kubelab.views.core.drawing.evidence import Fact, cite, compute, constant
from kubelab.views.core.drawing.palette import get_actor, get_label
from kubelab.views.core.inspection.etcd_journal import (
    TOO_OLD,
    USER_CLIENT,
    Entry,
    Journal,
    Watch,
    get_kind_of_key,
    is_expired_watch,
)

MAX_ROWS = 5
REPLICA = re.compile(r"(apiserver|scheduler|controller-manager)(?:-(\d+))?")
MAX_CACHED_VALUES = 512
ROLE_NAMES = {
    "scheduler": "scheduler",
    "controller-manager": "controller manager",
    "kubelet": "kubelet",
    "kube-proxy": "kube-proxy",
    "coredns": "CoreDNS",
    "you": "Your watch",
}
# The watchers that are most likely to act on a write come first.
ACTORS = ("you", "proxy", "kubelet", "scheduler", "controllers", "dns", "api")


@dataclass
class Watcher:
    """One client's progress through the revisions in the grid."""

    name: str
    seen: set[int] = field(default_factory=set)
    missed: set[int] = field(default_factory=set)
    # The last event in which the client was notified, or else the one that opened its watch.
    event: int = 0
    # The event in which it learned that its watch had expired.
    expired: int = 0
    is_stopped: bool = False
    # The event in which a server accepted its latest watch.
    opened: int = 0


@lru_cache(maxsize=8192)
def _parse_selector(text: str) -> FieldSelector | LabelSelector:
    try:
        if text.startswith(("spec.", "status.", "metadata.", "involvedObject.")):
            return parse_fields(text)
        return parse_labels(text)
    except SelectorError:
        # The trace truncates long selectors.
        return LabelSelector(nothing=True)


def _read(cluster: ClusterLike, journal: Journal, key: str, revision: int) -> Any:
    if (key, revision) not in journal.values:
        if len(journal.values) > MAX_CACHED_VALUES:
            journal.values.clear()
        kv = read_key_at(cluster, revision, key) if revision > 0 else None
        journal.values[key, revision] = kv.value if kv and isinstance(kv.value, dict) else None
    return journal.values[key, revision]


def _watch_matches_key(
    cluster: ClusterLike, journal: Journal, watch: Watch, key: str, revision: int
) -> bool:
    """Return whether a watch selects a key, either before or after a write."""
    if watch.namespace and key.split("/")[-2] != watch.namespace:
        return False
    if not watch.selector:
        return True
    selector = _parse_selector(watch.selector)
    for obj in (_read(cluster, journal, key, number) for number in (revision, revision - 1)):
        if obj is not None:
            is_fields = isinstance(selector, FieldSelector)
            if selector.matches(obj if is_fields else obj["metadata"].get("labels")):
                return True
    return False


def _find_last_event_id(events: Sequence[int], until: int) -> int:
    index = bisect_right(events, until)
    return events[index - 1] if index else 0


@lru_cache(maxsize=256)
def _select_ranges(key: str, watches: tuple[tuple[str, ...], ...]) -> list[tuple[str, ...]]:
    """Select the watches on etcd, each identified by its client and range, that include a key."""
    return [watch for watch in watches if is_in_range(key, watch[-2:])]


def _find_watches(journal: Journal, key: str) -> Iterator[tuple[Watch, str]]:
    """Yield the watches that may select a key, each with the kind that indexes its progress."""
    direct = journal.watches.get("", {})
    for identity in _select_ranges(key, tuple(direct)):
        watch = direct[identity]
        yield watch, get_kind_of_key(key) if watch.client.startswith("apiserver") else ""
    kind = journal.find_kind(key)
    for watch in journal.watches.get(kind, {}).values() if kind else ():
        yield watch, kind


def _track_watchers(
    cluster: ClusterLike, journal: Journal, columns: list[dict[str, Any]], event: int
) -> dict[str, Watcher]:
    """Sort the columns into seen and missed for every client that watches one of their keys."""
    stopped = list_stopped_components(cluster, event)
    watchers: dict[str, Watcher] = {}
    for column in columns:
        revision = column["revision"]
        for key in column["changes"] if column["verb"] == "write" else ():
            for watch, kind in _find_watches(journal, key):
                name, opened = watch.client, _find_last_event_id(watch.opened, event)
                if not opened or not _watch_matches_key(cluster, journal, watch, key, revision):
                    continue
                progress = journal.progress.get((name, kind))
                notified, reached = progress.get_progress_at(event) if progress else (0, 0)
                expired = _find_last_event_id(journal.expirations.get((name, kind), []), event)
                # A restart ends a watch too, although the client sends no message about it.
                ends = watch.closed, cluster.world.switches.get(name, ())
                closed = max(_find_last_event_id(events, event) for events in ends)
                is_closed = closed > opened and name not in stopped
                is_later = watch.opened[0] > column["event"]
                if reached >= revision:
                    # A client that began to watch later learned of the write by listing, if at all.
                    if is_later and not (progress and revision in progress.revisions):
                        continue
                elif expired < notified or not expired:
                    if is_closed or is_later:
                        continue
                watcher = watchers.setdefault(name, Watcher(name, is_stopped=name in stopped))
                (watcher.seen if reached >= revision else watcher.missed).add(revision)
                watcher.event = max(watcher.event, notified or opened)
                watcher.opened = max(watcher.opened, opened)
                if expired > notified:
                    watcher.expired = expired
    for name, watcher in watchers.items():
        if name.startswith("coredns/") and watcher.missed:
            # A CoreDNS server also stops without a fault, when its pod ends.
            pod = find_object(
                cluster.at(event=event), "Pod", name.replace("coredns", "kube-system", 1)
            )
            watcher.is_stopped |= get(pod, "status", "phase") not in ("Pending", "Running")
    if command := journal.find_command_watch(event):
        # This row stays while the watch is paused, to show what it is missing.
        revisions = {
            column["revision"]
            for column in columns
            if column["verb"] == "write"
            and any(is_in_range(key, command.key_range) for key in column["changes"])
        }
        missed = {revision for revision in revisions if 0 < command.next_revision <= revision}
        seen = {one for one in revisions if command.first_revision <= one < command.next_revision}
        if revisions or not columns or command.state == "watching":
            expired = command.event * is_expired_watch(cluster.trace[command.event - 1])
            watchers[USER_CLIENT] = Watcher(
                USER_CLIENT, seen, missed, command.event, expired, command.state != "watching"
            )
    return watchers


def list_running_watchers(
    cluster: ClusterLike, journal: Journal, entry: Entry, key: str
) -> list[Watcher]:
    """List the clients that had an open watch on a key when a write changed it."""
    column = {"verb": "write", "revision": entry.revision, "event": entry.event, "changes": [key]}
    watchers = _track_watchers(cluster, journal, [column], entry.event).values()
    selecting = (one for one in watchers if one.seen or one.missed)
    return [one for one in selecting if not (one.is_stopped or one.expired)]


def count_received(journal: Journal, event: int) -> Fact | None:
    """Count the events that the user's watch has received, which is one for each changed key."""
    command = journal.find_command_watch(event)
    if command is None:
        return None
    entries = map(journal.by_revision.get, range(command.first_revision, command.next_revision))
    keys = (key for entry in entries if entry for key in entry.keys)
    return constant(sum(is_in_range(key, command.key_range) for key in keys))


def name_component(name: str) -> str:
    """Return the label of a component, such as `kubelet on node-1`."""
    role, _, place = name.partition("/")
    if role in ("kubelet", "kube-proxy") and place:
        return f"{role} on {place}"
    if role == "coredns" and place:
        return f"CoreDNS {place.rpartition('-')[2]}"
    if role.startswith(("apiserver-", "etcd-")) and not role.endswith("-1"):
        return role
    return ROLE_NAMES.get(role) or get_label(name)


def describe_watchers(
    cluster: ClusterLike,
    journal: Journal,
    columns: list[dict[str, Any]],
    event: int,
    write: dict[str, Any] | None,
    notified: str,
    expired: int,
) -> list[dict[str, Any]]:
    """Return a row for each watcher, or for each group of similar watchers if there are many.

    Args:
        cluster: The cluster.
        journal: Its journal.
        columns: The writes to track.
        event: The moment that the view shows.
        write: The column that the step is about.
        notified: The client that is notified in this step, which always gets its own row.
        expired: The event of this step, if it ends that client's watch.
    """
    watchers = _track_watchers(cluster, journal, columns, event)
    current = write["revision"] if write else 0
    if expired:
        watchers.setdefault(notified, Watcher(notified, event=expired)).expired = expired
    elif notified and current:
        # A hollow node's kubelet has no watch of its own, because it shares one with the others.
        watchers.setdefault(notified, Watcher(notified, {current}, event=event))
    groups: dict[tuple[Any, ...], list[Watcher]] = {}
    for name, watcher in watchers.items():
        is_alone = len(watchers) <= MAX_ROWS or name == notified or bool(watcher.expired)
        role = name if is_alone or name.startswith("outside/") else name.partition("/")[0]
        groups.setdefault((role, bool(watcher.missed), watcher.is_stopped), []).append(watcher)

    rows = [_describe_group(cluster, group, current) for group in groups.values()]

    def rank(row: dict[str, Any]) -> tuple[object, ...]:
        is_failing = row["state"] == "expired" or (row["stopped"] and bool(row["missed"]))
        order = ACTORS.index(row["actor"]) if row["actor"] in ACTORS else len(ACTORS)
        return row["name"] != notified, not is_failing, row["actor"] == "api", order

    return sorted(rows, key=rank)


def _describe_group(cluster: ClusterLike, group: list[Watcher], current: int) -> dict[str, Any]:
    first, trace = group[0], cluster.trace
    missed = sorted({revision for watcher in group for revision in watcher.missed})
    seen = sorted({revision for watcher in group for revision in watcher.seen} - set(missed))
    label = name_component(first.name)
    if replica := REPLICA.fullmatch(first.name):
        role, number = replica.groups()
        if f"{role}-2" in cluster.world.components:
            label = f"{ROLE_NAMES.get(role, role)}-{number or 1}"
    facts: list[Fact] = [cite(trace[watcher.event - 1], "id") for watcher in group]
    if len(group) > 1:
        label = f"{name_component(first.name.partition('/')[0])} ×{len(group)}"
        facts = [compute("count", *facts)]
    state = "waiting" if current in missed else "seen" if current in seen else "not selected"
    # Each kubelet watches only its own node and pods, so a write rarely reaches a whole group.
    woken = [one.name for one in group if current in one.seen or current in one.missed]
    only = join_names(map(name_component, woken), 2) if 0 < len(woken) < len(group) else ""
    state += f" (only {only})" if only else ""
    return {
        "name": first.name,
        "names": [watcher.name for watcher in group],
        "woken": woken,
        "only": only if len(woken) == 1 else "",
        "label": label,
        "actor": get_actor(first.name),
        "seen": seen,
        "missed": missed,
        "state": "expired" if first.expired else state,
        "stopped": first.is_stopped,
        "expiry": describe_expiry(cluster, first.expired) if first.expired else None,
        "facts": facts,
    }


def describe_expiry(cluster: ClusterLike, event_id: int) -> dict[str, Any]:
    """Return the revision from which an expired watch began, and the oldest one available."""
    trace = cluster.trace
    event = trace[event_id - 1]
    if match := TOO_OLD.match(event.detail.get("message", "")):
        facts = [cite(event, "message")]
        return {"direct": False, "from": int(match[1]), "oldest": int(match[2]), "facts": facts}
    causes = (trace[number - 1] for number in reversed(trace.get_causal_chain(event_id)[-4:]))
    watch = next((one for one in causes if one.verb == "watch" and one.actor == event.target), None)
    facts = [cite(event, "compact_revision"), *([cite(watch, "start")] if watch else [])]
    start = watch.detail["start"] if watch else 0
    return {"direct": True, "from": start, "oldest": facts[0]["value"], "facts": facts}
