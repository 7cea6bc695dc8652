"""Sum up what a story has stored, or who won a race for a key."""

from __future__ import annotations

from collections.abc import Mapping

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption
from kubelab.explain.cut import Cut
from kubelab.explain.endings.record import Fate
from kubelab.explain.endings.wording import describe_etcd
from kubelab.explain.records.actions import USER_CLIENTS
from kubelab.explain.wording.decisions import describe_actor
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.views.core.inspection.etcd_journal import Entry, Journal, get_journal, is_visible
from kubelab.views.etcd_view.conflicts import Conflict, find_conflict
from kubelab.views.etcd_view.ownership import narrow_options
from kubelab.views.etcd_view.story_keys import StoryKeys
from kubelab.views.etcd_view.summaries import ALLOCATION_KEYS, find_actor, summarize_write

VERBS = {"create": "created", "update": "updated", "delete": "deleted"}


def name_key(journal: Journal, key: str) -> str:
    """Return the kind and name of the object that a key holds, or else the key."""
    kind = journal.find_kind(key)
    return f"{kind} {key.rpartition('/')[2]}" if kind else key


def _describe_conflict(cluster: ClusterLike, conflict: Conflict) -> Caption:
    journal, sent = get_journal(cluster), conflict.sent["value"]
    title = f"The API server refuses a stale write to {name_key(journal, conflict.key)}"
    why = f"The request has resourceVersion {sent}, but the key is at {conflict.stored['value']}."
    if cause := conflict.cause:
        who = describe_actor(find_actor(cluster, journal, cause))
        start = f"The request has resourceVersion {sent}"
        why = f"{start}. {who} changed the object after that, at revision {cause.revision}."
    return Caption(title, why, is_failure=True)


def describe_race(cluster: ClusterLike, entry: Entry) -> Caption | None:
    """Explain a stale write, or a failed transaction whose rival had the same condition."""
    if conflict := find_conflict(cluster, entry):
        return _describe_conflict(cluster, conflict)
    detail, journal = cluster.trace[entry.event - 1].detail, get_journal(cluster)
    if entry.type != "failed" or "proposed" not in detail:
        return None
    (key,) = entry.keys
    earlier = journal.iter_entries_before(entry.event, {"prefix": key})
    first = next((one for one in earlier if one.type == "write" and key in one.keys), None)
    if first is None:
        return None
    rival = cluster.trace[first.event - 1].detail
    if rival.get("compare") != detail["compare"] or not rival["succeeded"]:
        return None
    winner, loser = (summarize_write(cluster, journal, one, key) for one in (first, entry))
    if winner == loser or winner in VERBS.values():
        winner, loser = "Writer 1", "writer 2"
    condition, result = detail["compare"].replace(f'("{key}")', ""), "that is no longer true"
    if detail["compare"] == f'mod("{key}") = "{detail.get("expected")}"':
        condition, result = "the key was new", "the key already exists"
        if expected := detail["expected"]:
            condition = "the key was unchanged"
            result = f"the key is at revision {detail['found']}, not {expected}"
            result = result if detail["found"] else "the key is gone"
    return Caption(
        f"{winner} won the race for {key}, and {loser} lost",
        f"Both wrote on condition that {condition}. {winner} came first, so {result}, and etcd "
        f"stored nothing for {loser}.",
    )


def _describe_overwrite(story: StoryKeys, entries: list[Entry]) -> Caption | None:
    """Explain a story of two plain puts to the same key."""
    cluster, key = story.cluster, entries[0].keys[0]
    if len(entries) != 2 or story.journal.find_kind(key):
        return None
    for entry in entries:
        if entry.keys != (key,) or "compare" in cluster.trace[entry.event - 1].detail:
            return None
    loser, winner = (summarize_write(cluster, story.journal, one, key) for one in entries)
    if winner == loser or {winner, loser} & {*VERBS.values()}:
        return None
    return Caption(
        f"{winner} overwrote {loser} in {key}",
        f"Neither write had a condition, so etcd stored both, and the last one won. {loser} was "
        "lost without an error.",
    )


def _describe_unchanged(story: StoryKeys, entries: list[Entry], prefix: str) -> str | Caption:
    """Sum up a story that has changed no key. The API server's refusal keeps its own ending."""
    cluster, compactions = story.cluster, story.journal.compactions
    latest = max([story.start, *story.told, *(one.event for one in entries)])
    if compactions and compactions[-1] >= latest:
        event = cluster.trace[compactions[-1] - 1]
        actor = find_actor(cluster, story.journal, story.journal.by_event[event.id][0])
        if actor.startswith(USER_CLIENTS):
            return Caption(
                f"etcd has compacted its history up to revision {event.detail['compacted']}",
                "Every key keeps its value, but earlier revisions can no longer be read.",
            )
    for chapter in story.story.list_chapters(cluster)[-1:]:
        if chapter.ending and chapter.ending.change.fate is Fate.REFUSED:
            return ""
    if entries and entries[-1].type == "failed":
        return f"etcd stored nothing in {entries[-1].keys[0]}, because the condition was false"
    if prefix not in ("", "/registry/") and cluster.trace[story.story.start - 1].target != "faults":
        keys = list(cluster.at(event=len(cluster.trace)).keys(prefix))
        return f"etcd has {format_count(len(keys), 'key')} under {prefix}"
    return describe_etcd(cluster)


def describe_stored(cluster: ClusterLike, options: Mapping[str, object]) -> str | Caption:
    """Say what the latest story has stored, apart from routine writes, or else how etcd stands."""
    end = len(cluster.trace)
    options = narrow_options(cluster, end, dict(options))
    story = StoryKeys(cluster, end, options)
    entries, journal = story.list_notable(Cut(end)), story.journal
    if entries and (
        race := describe_race(cluster, entries[-1]) or _describe_overwrite(story, entries)
    ):
        return race
    changes: dict[str, str] = {}
    for entry in entries:
        for key, change in zip(entry.keys, entry.changes, strict=False):
            # A key that the story has created is new, however often it is updated.
            if is_visible(key, options) and (key not in changes or change != "update"):
                changes[key] = change
    if not changes:
        return _describe_unchanged(story, entries, str(options["prefix"]))
    is_fault = cluster.trace[story.story.start - 1].target == "faults"
    if is_fault and not any(map(journal.find_kind, story.keys)):
        return describe_etcd(cluster)
    if any(one.is_failure for one in story.story.list_chapters(cluster)[-1:]):
        # What went wrong, and why, matters more than a count of keys.
        return ""
    if options["prefix"] != "/registry/" or not all(map(journal.find_kind, story.own)):
        if len(changes) > 1:
            return f"etcd has {_count_changes(changes, 'key')}"
        ((key, change),) = changes.items()
        return f"etcd has {VERBS[change]} {key}"
    own = {
        key: changes.pop(key)
        for key in [*changes]
        if key in story.own and not key.startswith(ALLOCATION_KEYS)
    }
    if not own:
        return f"The components {_count_changes(changes, 'object')}"
    action = _count_changes(own, "object")
    if len(own) == 1:
        ((key, change),) = own.items()
        action = f"{VERBS[change]} {name_key(journal, key)}"
    if not changes:
        return f"You {action}"
    kinds = sorted(set(changes.values()))
    verb = VERBS[kinds[0]] if len(kinds) == 1 else "wrote"
    others = f"{len(changes)} more" if len(own) > 1 else format_count(len(changes), "object")
    return f"You {action}, and the components {verb} {others}"


def _count_changes(changes: Mapping[str, str], noun: str) -> str:
    counts = {verb: [*changes.values()].count(change) for change, verb in VERBS.items()}
    (verb, count), *others = (item for item in counts.items() if item[1])
    return join_names([f"{verb} {format_count(count, noun)}", *(f"{a} {b}" for a, b in others)])
