"""Sum up what a story has stored, or who won a race for a key."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import partial

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption
from kubelab.explain.cut import Cut
from kubelab.explain.endings.record import Fate
from kubelab.explain.endings.wording import describe_etcd
from kubelab.explain.wording.decisions import describe_actor
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.kernel import SECOND
from kubelab.views.core.inspection.etcd_journal import (
    REGISTRY,
    Entry,
    Journal,
    get_journal,
    is_visible,
)
from kubelab.views.etcd_view.conflicts import Conflict, find_conflict
from kubelab.views.etcd_view.ownership import narrow_options
from kubelab.views.etcd_view.story_keys import StoryKeys, has_row, is_default_scope
from kubelab.views.etcd_view.summaries import ALLOCATION_KEYS, find_actor, summarize_write

VERBS = {"create": "created", "update": "updated", "delete": "deleted"}
HEARTBEATS = ("/registry/leases/", "/registry/masterleases/", "/registry/minions/")
MIN_IDLE_SECONDS = 20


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


def describe_inventory(count: int, keys: Iterable[str]) -> Caption:
    """Introduce what etcd contains, given the number of its keys, and those or their prefixes."""
    has_objects = any(key.startswith(REGISTRY) for key in keys)
    why = "Each object is one key, whose prefix names its kind." if has_objects else ""
    return Caption(f"etcd holds {format_count(count, 'key')}", why)


def _describe_compaction(story: StoryKeys, entries: list[Entry]) -> Caption | None:
    """Describe the user's compaction, if the story has done nothing after it."""
    latest = max([story.start, *story.told, *(one.event for one in entries)])
    event = max(story.journal.compactions, default=0)
    if event < latest or not story.is_by_user(story.journal.by_event[event][0]):
        return None
    revision = story.cluster.trace[event - 1].detail["compacted"]
    return Caption(
        f"etcd has compacted its history up to revision {revision}",
        "Every key keeps its value, but earlier revisions can no longer be read.",
    )


def _describe_unchanged(story: StoryKeys, entries: list[Entry], prefix: str) -> str | Caption:
    """Sum up a story that has changed no key. The API server's refusal keeps its own ending."""
    cluster = story.cluster
    for chapter in story.story.list_chapters(cluster)[-1:]:
        if chapter.ending and chapter.ending.change.fate is Fate.REFUSED:
            return ""
    if entries and entries[-1].type == "failed":
        return f"etcd stored nothing in {entries[-1].keys[0]}, because the condition was false"
    is_wide = prefix in ("", REGISTRY) and not is_default_scope(story.options)
    # An action that writes nothing in a cluster with several members is usually about those.
    is_about_members = prefix == REGISTRY and story.told and "etcd-2" in cluster.world.components
    if is_wide or is_about_members or cluster.trace[story.story.start - 1].target == "faults":
        return describe_etcd(cluster)
    keys = list(cluster.at(event=len(cluster.trace)).keys("" if prefix == REGISTRY else prefix))
    if prefix != REGISTRY:
        return f"etcd has {format_count(len(keys), 'key')} under {prefix}"
    caption = describe_inventory(len(keys), [prefix])
    # A bare title is followed by what the story itself has come to.
    return caption.title if story.told else caption


def describe_stored(cluster: ClusterLike, options: Mapping[str, object]) -> str | Caption:
    """Say what the latest story has stored, apart from routine writes, or else how etcd stands."""
    end, prefix, is_default = len(cluster.trace), str(options["prefix"]), is_default_scope(options)
    story = StoryKeys(cluster, end, narrow_options(cluster, end, dict(options)))
    # By default, the picture ends on the user's last attempt, and leaves out the boot's writes.
    own = story.list_own(Cut(end)) if is_default else []
    entries = story.list_notable(Cut(end)) if own or story.keys or not is_default else []
    last = (own or entries)[-1:]
    race = describe_race(cluster, last[0]) if last else None
    if caption := race or _describe_compaction(story, entries):
        return caption
    if entries and not is_default and (overwrite := _describe_overwrite(story, entries)):
        return overwrite
    changes: dict[str, str] = {}
    for entry in entries:
        for key, change in zip(entry.keys, entry.changes, strict=False):
            is_drawn = is_visible(key, story.options) and has_row(entry, key, story.options)
            # A key that the story has created is new, however often it is updated.
            if is_drawn and (key not in changes or change != "update"):
                changes[key] = change
    if not changes or (own and own[-1].type == "failed"):
        return _describe_unchanged(story, last, prefix)
    is_fault = cluster.trace[story.story.start - 1].target == "faults"
    if is_fault and not (own or any(map(story.journal.find_kind, story.keys))):
        return describe_etcd(cluster)
    is_failure = any(one.is_failure for one in story.story.list_chapters(cluster)[-1:])
    if is_failure or (own and own[-1].type != "write"):
        # What went wrong, and why, matters more than a count of keys.
        return ""
    if prefix != REGISTRY:
        return f"etcd has {_name_changes(changes, 'key', str)}"
    title, why = _describe_last_write(story, own) or (_describe_writers(story, changes), "")
    why = _describe_heartbeats(story) or why
    return Caption(title, why) if why else title


def _describe_last_write(story: StoryKeys, own: list[Entry]) -> tuple[str, str] | None:
    """Name the write that the picture ends on, if a count of keys would hide their revisions."""
    writes = [one for one in own if one.type == "write"]
    keys = [key for one in writes for key in one.keys]
    if len(set(keys)) == len(keys) or story.has_component_writes():
        return None
    last, name = writes[-1], partial(name_key, story.journal)
    action = _name_changes(dict(zip(last.keys, last.changes, strict=True)), "key", name)
    why = f"This is etcd revision {last.revision}, the last of {len(writes)} writes."
    return f"{'You' if story.is_by_user(last) else 'etcd'} {action}", why


def _describe_writers(story: StoryKeys, changes: dict[str, str]) -> str:
    """Count what the user has written, and what the components have."""
    own = {
        key: changes.pop(key)
        for key in [*changes]
        if key in story.own and not key.startswith(ALLOCATION_KEYS)
    }
    if not own:
        return f"The components {_count_changes(changes, 'object')}"
    noun = "object" if all(map(story.journal.find_kind, own)) else "key"
    action = _name_changes(own, noun, partial(name_key, story.journal))
    if not changes:
        return f"You {action}"
    kinds = sorted(set(changes.values()))
    verb = VERBS[kinds[0]] if len(kinds) == 1 else "wrote"
    others = f"{len(changes)} more" if len(own) > 1 else format_count(len(changes), "object")
    return f"You {action}, and the components {verb} {others}"


def _describe_heartbeats(story: StoryKeys) -> str:
    """Explain why the revision has kept rising, if the user has let the cluster idle."""
    cluster, beats = story.cluster, list[Entry]()
    for entry in (one for one in reversed(story.journal.entries) if one.type == "write"):
        beats.append(entry)
        # A Node is written by its kubelet's heartbeats, but also when something happens to it.
        if story.is_notable(entry) or not entry.keys[0].startswith(HEARTBEATS):
            break
    seconds = (cluster.world.now - cluster.trace[beats[-1].event - 1].ns) / SECOND
    if seconds < MIN_IDLE_SECONDS or len(beats) == 1:
        return ""
    revisions = f"from {beats[-1].revision} to {beats[0].revision}"
    return f"In the last {seconds:.0f} s, heartbeats alone have raised the revision {revisions}."


def _name_changes(changes: Mapping[str, str], noun: str, name: Callable[[str], str]) -> str:
    (key, change), *others = changes.items()
    return _count_changes(changes, noun) if others else f"{VERBS[change]} {name(key)}"


def _count_changes(changes: Mapping[str, str], noun: str) -> str:
    counts = {verb: [*changes.values()].count(change) for change, verb in VERBS.items()}
    (verb, count), *others = (item for item in counts.items() if item[1])
    return join_names([f"{verb} {format_count(count, noun)}", *(f"{a} {b}" for a, b in others)])
