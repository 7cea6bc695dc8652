"""Tell what has happened to the database as a whole: its size, its alarm and its restoration."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from typing import TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.amounts import format_size
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.records.actions import USER_CLIENTS
from kubelab.sim.kernel import Event
from kubelab.views.core.drawing.evidence import Fact, cite
from kubelab.views.core.frames.account import Account
from kubelab.views.core.inspection.etcd_journal import Entry
from kubelab.views.etcd_view.story_keys import StoryKeys
from kubelab.views.etcd_view.watchers import describe_expiry

DISARM = "The NOSPACE alarm blocks writes until you run etcdctl alarm disarm."


class FileSize(TypedDict):
    """The bytes of the database file and of its used part, before and after some maintenance."""

    bytes_before: Fact
    used_before: Fact
    bytes: Fact
    used: Fact


def read_size(cluster: ClusterLike, entry: Entry) -> FileSize | None:
    """Return the sizes that etcd has recorded for a compaction or a defragmentation."""
    event = cluster.trace[entry.event - 1]
    if entry.keys or "used" not in event.detail:
        return None
    return FileSize(
        bytes_before=cite(event, "bytes_before"),
        used_before=cite(event, "used_before"),
        bytes=cite(event, "bytes"),
        used=cite(event, "used"),
    )


def describe_maintenance(cluster: ClusterLike, entry: Entry) -> Caption | None:
    """Say what the user's compaction or defragmentation has done to the file."""
    if read_size(cluster, entry) is None:
        return None
    event = cluster.trace[entry.event - 1]
    detail, size = event.detail, format_size(event.detail["bytes"])
    if entry.type == "compact":
        freed = detail["used_before"] - detail["used"]
        title = f"etcd has compacted its history up to revision {detail['compacted']}"
        why = "Every key keeps its value, but earlier revisions can no longer be read."
        if freed:
            title += f", but its file stays at {size}"
            why = (
                f"Dropping the earlier revisions frees {format_size(freed)} inside the file for "
                "new writes. Only a defragmentation gives that space back."
            )
        return Caption(title, why)
    who = event.target if "etcd-2" in cluster.world.components else "etcd"
    others = "Each member has a file of its own to defragment." * (who != "etcd")
    if detail["bytes"] == detail["bytes_before"]:
        why = "All of it is in use, because old revisions stay until a compaction drops them."
        return Caption(f"{who} has defragmented its file, which stays at {size}", why)
    before = format_size(detail["bytes_before"])
    why = "It has rewritten the file without the space that compaction had only marked as free."
    title = f"{who} has defragmented its file from {before} to {size}"
    return Caption(title, join_sentences(why, others))


def _find_last(events: Sequence[int], until: int) -> int:
    index = bisect_right(events, until)
    return events[index - 1] if index else 0


def _find_raised_alarm(story: StoryKeys) -> int:
    """Return the event that raised the NOSPACE alarm, if that is still in force."""
    event = _find_last(story.journal.alarms, story.event)
    if event < _find_last(story.journal.restores, story.event) or not event:
        return 0
    return event if "NOSPACE" in story.cluster.trace[event - 1].detail["alarms"] else 0


def explain_full_database(story: StoryKeys) -> Account | None:
    """Say that etcd is out of space, and what is left to do about it."""
    alarm, trace = _find_raised_alarm(story), story.cluster.trace
    if not alarm:
        return None
    title = "etcd rejects new writes, because its NOSPACE alarm is raised"
    overflow = _find_last(story.journal.overflows, alarm)
    if not overflow:
        return Account(title, DISARM, (alarm,), is_failure=True, tells_ending=True)
    quota = trace[overflow - 1].detail["quota"]
    # Each member has its own file, but what was done last shows what the user has left out.
    done = [trace[one - 1] for one in story.journal.maintenance if overflow < one <= story.event]
    last = done[-1] if done else None
    # The write that did not fit was rejected, so a full file can be just below the quota.
    has_shrunk = any(one.detail["bytes"] < one.detail["bytes_before"] for one in done)
    if last and has_shrunk and (size := last.detail["bytes"]) < quota:
        why = f"The file is back to {format_size(size)} of {format_size(quota)}. {DISARM}"
        return Account(title, why, (alarm, last.id), is_failure=True, tells_ending=True)
    title = (
        f"etcd rejects new writes, because its file has reached the quota of {format_size(quota)}"
    )
    return Account(title, _advise_on_space(done), (overflow, alarm), True, tells_ending=True)


def _advise_on_space(done: list[Event]) -> str:
    """Say why the compactions and defragmentations since the overflow have not been enough."""
    if done and done[-1].verb != "defragment":
        return (
            "Your compaction has not made the file smaller. Defragment, and then disarm the "
            "NOSPACE alarm."
        )
    if any(one.verb != "defragment" for one in done):
        return (
            "It is too large even after your compaction and defragmentation. Delete keys, compact "
            "up to the latest revision and defragment again, or raise --quota-backend-bytes."
        )
    start = "A defragmentation keeps old revisions" if done else "Old revisions take up space too"
    return f"{start}. Compact, defragment, and then disarm the NOSPACE alarm."


def explain_latest_call(story: StoryKeys, after: int) -> Account | None:
    """Tell the last maintenance or stale read of the user's, if it follows an event."""
    cluster, journal, end = story.cluster, story.journal, story.event
    expired = [
        _find_last(events, end)
        for (client, _), events in journal.expirations.items()
        if client.startswith(USER_CLIENTS)
    ]
    watch, read = max(expired, default=0), _find_last(journal.compacted_reads, end)
    work, alarm = _find_last(journal.maintenance, end), _find_last(journal.alarms, end)
    if _find_raised_alarm(story):
        # While writes still fail, what is left to do matters more than what has been done.
        work = alarm = 0
    event = max(watch, read, work, alarm)
    if event < after or not event:
        return None
    if event == watch:
        return _explain_expired_watch(cluster, event)
    if event == read:
        oldest = cluster.trace[(_find_last(journal.compactions, event) or event) - 1].detail
        why = (
            f"Its history starts at revision {oldest['compacted']}."
            if "compacted" in oldest
            else ""
        )
        revision = cluster.trace[event - 1].detail["too_old"]
        title = f"etcd cannot serve your read, because revision {revision} has been compacted"
        return Account(title, why, (event,), is_failure=True, tells_ending=True)
    if event == alarm:
        title = "etcd accepts writes again, because you have disarmed its alarm"
        why = "It raises the alarm again if the file is still full."
        return Account(title, why, (event,), tells_ending=True)
    caption = describe_maintenance(cluster, journal.by_event[event][0])
    assert caption is not None
    return Account(caption.title, caption.why, (event,), tells_ending=True)


def _explain_expired_watch(cluster: ClusterLike, event: int) -> Account:
    expiry = describe_expiry(cluster, event)
    start = f"starts at revision {expiry['from']}" if expiry["from"] else "has fallen behind"
    title, source = "etcd has canceled your watch", "a compaction has dropped the history"
    if not expiry["direct"]:
        title, source = "Your watch gets 410 Gone", "the API server's cache has no changes"
    why = f"It {start}, but {source} before {expiry['oldest']}. List again, and watch from there."
    return Account(f"{title}, because its revision is too old", why, (event,), True, True)
