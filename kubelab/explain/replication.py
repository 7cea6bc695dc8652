"""Tell how one of the user's writes travels from the leader's log to a majority.

The members record the events at which they append or commit such a write. These are
chapters for the buttons, but unlike the steps in `raft.py`, they add no stop for a program.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from itertools import groupby

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption
from kubelab.explain.chapters.chapter import CHANGE, Chapter
from kubelab.explain.index import index_of
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event

APPEND, COPY, MAJORITY = "Appended", "Copied", "Majority"


def classify(event: Event) -> str:
    """Return the part that an event has in the replication of a user's write, if any."""
    if "user_entry" not in event.detail:
        return ""
    return {"append_entries": COPY, "append_result": MAJORITY}.get(event.verb, APPEND)


def list_events(cluster: ClusterLike, start: int, end: int, *parts: str) -> list[Event]:
    """Return the events of the given parts, from one event to another."""
    index, numbers = index_of(cluster, "replication", classify), []
    for ids in (index.ids.get(part, []) for part in parts):
        numbers += ids[bisect_left(ids, start) : bisect_right(ids, end)]
    return [cluster.trace[number - 1] for number in sorted(numbers)]


def list_chapters(cluster: ClusterLike, start: int, end: int) -> list[Chapter]:
    """Return the chapters of a period's first and last writes. Others would only repeat them."""
    appends = list_events(cluster, start, end, APPEND)
    chapters = []
    for append in appends[:1] + appends[1:][-1:]:
        runs = groupby(_follow_entry(cluster, append, end), lambda one: (classify(one), one.ns))
        chapters += [_build_chapter(list(run)) for _, run in runs]
    return chapters


def _follow_entry(cluster: ClusterLike, append: Event, end: int) -> list[Event]:
    """Return the events of one entry, from the leader's append to its commit."""
    events = [append]
    for event in list_events(cluster, append.id + 1, end, APPEND, COPY, MAJORITY):
        if event.detail["user_entry"] != append.detail["user_entry"]:
            continue
        if classify(event) == APPEND:
            # Another leader has given the same index to a different write.
            break
        events.append(event)
        if classify(event) == MAJORITY:
            # A slower follower's copy no longer decides anything.
            break
    return events


def _build_chapter(events: Sequence[Event]) -> Chapter:
    last, (title, why, _) = events[-1], _describe(events)
    chapter = Chapter(title, classify(last), CHANGE, events[0].id, last.id, last.ns, why)
    return chapter._replace(actor=last.target)


def _describe(events: Sequence[Event]) -> Caption:
    event = events[-1]
    member, entry = event.target, f"entry {event.detail['user_entry']}"
    if classify(event) == APPEND:
        title = f"{member} is the leader, and appends your write to its log as {entry}"
        return Caption(title, "The entry takes effect only when a majority has stored it.")
    if classify(event) == COPY:
        followers = join_names([one.target for one in events], len(events))
        title = f"{followers} {'copy' if events[1:] else 'copies'} {entry} from {event.actor}"
        return Caption(title, "A follower stores the entry first, and then acknowledges it.")
    stored_by, voters = event.detail["stored_by"], event.detail["voter_count"]
    return Caption(
        f"{member} commits {entry}, which a majority now has",
        f"With {event.actor}'s acknowledgment, the leader counts {stored_by} of {voters} members, "
        "including itself.",
    )
