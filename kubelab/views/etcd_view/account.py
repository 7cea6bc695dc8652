"""Say what decided the stored state, or else sum up what a story has stored.

Every result is read from the store. The first of these that applies takes the headline: the
database as a whole, a request that stored nothing, a key that outlasts its deletion, a write that
a component has undone, the fields that an apply has kept, and a count of the changed keys.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from itertools import islice

from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.chapters.chapter import CHAPTER, STEP, WAIT, Chapter
from kubelab.explain.cut import Cut
from kubelab.explain.endings.wording import describe_etcd
from kubelab.explain.records.actions import MAX_COMMAND_EVENTS, REQUEST_VERBS
from kubelab.explain.records.last_request import is_futile
from kubelab.explain.records.outages import Outages
from kubelab.explain.records.passages import Passage
from kubelab.explain.sentences import MAX_TITLE_LENGTH
from kubelab.explain.story import get_story
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.kernel import SECOND, Event
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.frames.account import Account
from kubelab.views.core.frames.headline import has_looked_since
from kubelab.views.core.inspection.etcd_journal import REGISTRY, Entry, get_journal, is_visible
from kubelab.views.core.stepping.verdicts import is_refusal
from kubelab.views.core.view import View
from kubelab.views.etcd_view import held_keys, maintenance, own_writes, restores
from kubelab.views.etcd_view.heartbeats import describe_silence, find_unnoticed_node
from kubelab.views.etcd_view.names import VERBS, name_key
from kubelab.views.etcd_view.ownership import narrow_options
from kubelab.views.etcd_view.races import describe_overwrite, describe_race
from kubelab.views.etcd_view.story_keys import StoryKeys, has_row, is_default_scope
from kubelab.views.etcd_view.summaries import ALLOCATION_KEYS

HEARTBEATS = ("/registry/leases/", "/registry/masterleases/", "/registry/minions/")
MIN_IDLE_SECONDS = 20
NOTHING_STORED = "etcd has stored nothing for this command"
FROM_WATCHES = "CoreDNS and kube-proxy work from what their watches have already told them."


def give_account(view: View, cursor: Cursor) -> Account:
    """Say what has happened in etcd during the story, up to a cursor."""
    story = _read_story(view, cursor.event)
    ending = cursor.chapter if cursor.is_ending else None
    own, entries = _list_entries(story)
    last = max([story.start, *(one.event for one in own)])
    account = maintenance.explain_latest_call(story, last)
    account = account or maintenance.explain_full_database(story)
    account = account or _explain_traffic(view, story, own)
    account = account or restores.explain_restore(story, has_own_writes=bool(own))
    if not account and ending and is_refusal(ending) and has_looked_since(view):
        # The refusal would seem to be that of the later line.
        return Account(NOTHING_STORED)
    account = account or explain_result(story, own, entries, ending)
    if account:
        return account
    is_counting_down = view.position.is_stepping and cursor.chapter and cursor.chapter.kind == WAIT
    if is_counting_down or not entries:
        if silence := _explain_silence(story):
            return silence
    if is_counting_down:
        return Account("etcd stores only routine writes during this wait")
    return _sum_up(story, own, entries, cursor)


def put_aside(view: View) -> Account | None:
    """Lead a step with what it depends on, or a chapter with its being about another object."""
    cursor, owner = view.cursor, view.options.get("owner")
    if cursor.shows == CHAPTER and owner:
        if view.stops.find_last_stop(cursor.event) < get_story(view.cluster, cursor.event).start:
            name = name_key(get_journal(view.cluster), owner)
            return Account(f"This story has not changed {name}")
    if cursor.shows == CHAPTER and view.is_present and not view.position.is_stepping:
        # A typed defragmentation has finished, although its chapter only tells the call.
        story = _read_story(view, len(view.cluster.trace))
        if story.keys:
            return None
        call = maintenance.explain_latest_call(story, story.start)
        return call or maintenance.explain_full_database(story)
    if cursor.shows != STEP or view.player.has_moved or not (view.is_plain and view.is_present):
        return None
    # A view opens on its latest step for as long as the story has no ending.
    story = _read_story(view, cursor.event)
    own = story.list_own(Cut(cursor.event))
    if own and own[-1].event == cursor.focus and own[-1].type != "write":
        return _explain_obstacle(story, story.last_request, None)
    full = maintenance.explain_full_database(story)
    if full or cursor.focus in story.journal.maintenance:
        return full
    return restores.explain_restore(story, has_own_writes=bool(own))


def _read_story(view: View, event: int) -> StoryKeys:
    return StoryKeys(view.cluster, event, narrow_options(view.cluster, event, dict(view.options)))


def _list_entries(story: StoryKeys) -> tuple[list[Entry], list[Entry]]:
    """List the user's writes and refusals, and all of the story's notable ones."""
    cut = Cut(story.event)
    own = story.list_own(cut)
    # By default, the picture leaves out the boot's writes.
    has_entries = own or story.keys or not is_default_scope(story.options)
    return own, story.list_notable(cut) if has_entries else []


def _explain_traffic(view: View, story: StoryKeys, own: list[Entry]) -> Account | None:
    """Say that the user's lookup or request has stored nothing, and whether it has read etcd."""
    action = story.cluster.trace[story.story.start - 1] if story.event else None
    is_request = action is not None and action.verb in REQUEST_VERBS and not (own or story.keys)
    if action is None or not is_request:
        # A request from outside the cluster begins no story.
        is_typed = view.position.shows_response and story.event == view.player.shared.event
        return Account("etcd has stored nothing for this request") if is_typed else None
    noun = "lookup" if action.verb == "resolve" else "request"
    if reads := _list_etcd_calls(story, action):
        return Account(f"etcd has stored nothing for this {noun}, but was read", "", reads)
    return Account(f"etcd has no part in this {noun}", FROM_WATCHES)


def _list_etcd_calls(story: StoryKeys, start: Event) -> tuple[int, ...]:
    """List etcd's events that follow from a request, as one to the API server has."""
    reached, calls = {start.id}, []
    count = min(story.event - start.id, MAX_COMMAND_EVENTS)
    for event in islice(story.cluster.trace.iter_from(start.id), count):
        if event.cause in reached:
            reached.add(event.id)
            calls += [event.id] if event.target.startswith("etcd") else []
    return tuple(calls)


def explain_result(
    story: StoryKeys, own: list[Entry], entries: list[Entry], ending: Chapter | None
) -> Account | None:
    """Explain a result that differs from what the user has asked for."""
    cluster, is_default = story.cluster, is_default_scope(story.options)
    for last in ((own if is_default else []) or entries)[-1:]:
        if race := describe_race(cluster, last):
            return Account(race.title, race.why, (last.event,), race.is_failure, True)
    if entries and not is_default and (overwrite := describe_overwrite(story, entries)):
        return Account(overwrite.title, overwrite.why, _list_events(entries), tells_ending=True)
    writes = [one for one in own if one.type == "write"]
    request = story.last_request
    account = _explain_obstacle(story, request, ending)
    account = account or own_writes.explain_refusal(ending, has_stored=bool(writes))
    own_keys = dict.fromkeys(one.keys[0] for one in writes)
    account = account or held_keys.explain_held_key(story, own_keys, ending, is_own=True)
    if request and not writes:
        account = account or own_writes.explain_kept_fields(story)
        account = account or own_writes.explain_no_change(story, request)
    account = account or held_keys.explain_leftovers(story, writes)
    account = account or own_writes.explain_undoing(story)
    if writes:
        account = account or held_keys.explain_release(story, writes[-1])
    account = account or held_keys.explain_held_key(story, story.keys, ending, is_own=False)
    return account or own_writes.explain_kept_fields(story)


def _explain_obstacle(
    story: StoryKeys, request: Passage | None, ending: Chapter | None
) -> Account | None:
    """Explain the unfinished deletion that has kept the user's request from having an effect."""
    if request is None or not is_futile(request):
        return None
    namespace = story.journal.find_key("Namespace", request.namespace)
    # An object in a terminating namespace can still be updated and deleted.
    is_barred = request.verb == "create" and request.namespace
    keys = [story.find_requested_key(request), *([namespace] if is_barred else [])]
    start = "Your request was refused." if request.refusal else "Your request changed nothing."
    held = held_keys.explain_held_key(story, filter(None, keys), ending, is_own=True, start=start)
    return held and held._replace(tells_ending=True)


def _explain_silence(story: StoryKeys) -> Account | None:
    """Say what is still stored about a node that has stopped sending heartbeats."""
    cluster = story.cluster
    if not is_default_scope(story.options):
        return None
    node = find_unnoticed_node(cluster, story.event)
    silence = describe_silence(cluster, node, story.revision) if node else None
    if node is None or silence is None or silence["ready"]["value"] != "True":
        return None
    writes = node.list_last_writes(story.journal, story.event)[-1:]
    why = "".join(f"Its last heartbeat is revision {one.revision}." for one in writes)
    return Account(f"etcd still says that {node.name} is Ready", why, _list_events(writes))


def describe_inventory(count: int, keys: Iterable[str]) -> Caption:
    """Introduce what etcd contains, given the number of its keys, and those or their prefixes."""
    has_objects = any(key.startswith(REGISTRY) for key in keys)
    why = "Each object is one key, whose prefix names its kind." if has_objects else ""
    return Caption(f"etcd holds {format_count(count, 'key')}", why)


def _sum_up(story: StoryKeys, own: list[Entry], entries: list[Entry], cursor: Cursor) -> Account:
    """Count the keys that the story has changed."""
    cluster, prefix = story.cluster, str(story.options["prefix"])
    own = own if is_default_scope(story.options) else []
    changes, events = _list_changes(story, entries), _list_events(entries)
    if not changes or (own and own[-1].type == "failed"):
        return _describe_unchanged(story, (own or entries)[-1:], prefix)
    if _is_fault(story) and not (own or any(map(story.journal.find_kind, story.keys))):
        return Account(_describe_members(story))
    if prefix != REGISTRY:
        return Account(f"etcd has {_name_changes(changes, 'key', str)}", events=events)
    last_write = _describe_last_write(story, own)
    title, why = last_write or _describe_writers(story, changes)
    ending = cursor.chapter.ending if cursor.chapter else None
    # What is unfinished or has gone wrong matters more than the heartbeats.
    is_idle = ending is not None and not ending.has_problems
    beats = _describe_heartbeats(story, get_time_ns(cluster.trace, cursor)) if is_idle else ""
    is_plain_write = is_idle and last_write is not None and story.is_by_user(own[-1])
    why = beats or why if last_write else why or beats
    return Account(title, why, events, tells_ending=is_plain_write)


def _list_changes(story: StoryKeys, entries: list[Entry]) -> dict[str, str]:
    """Compare each key's stored value with that before its first write, whatever was requested."""
    first: dict[str, str] = {}
    for entry in entries:
        for key, change in zip(entry.keys, entry.changes, strict=False):
            if is_visible(key, story.options) and has_row(entry, key, story.options):
                first.setdefault(key, change)
    changes = {}
    for key, change in first.items():
        later = [one.get_change(key) for one in story.writes.get(key, ())] or [change]
        # A key that the story has created is new, however often it is updated.
        is_new = "create" in later
        changes[key] = "delete" if later[-1] == "delete" else "create" if is_new else "update"
    return changes


def _list_events(entries: Iterable[Entry]) -> tuple[int, ...]:
    return tuple(one.event for one in entries)


def _is_fault(story: StoryKeys) -> bool:
    return bool(story.event) and story.cluster.trace[story.story.start - 1].target == "faults"


def _describe_members(story: StoryKeys) -> str:
    if story.event < len(story.cluster.trace):
        # Who leads is known only for the present.
        return f"etcd is at revision {story.revision}"
    return describe_etcd(story.cluster)


def _describe_unchanged(story: StoryKeys, entries: list[Entry], prefix: str) -> Account:
    """Sum up a story that has changed no key."""
    cluster = story.cluster
    if entries and entries[-1].type == "failed":
        title = f"etcd stored nothing in {entries[-1].keys[0]}, because the condition was false"
        return Account(title, events=_list_events(entries))
    if entries and entries[-1].type != "write":
        title = "etcd stored nothing, because the API server refused your request"
        return Account(title, is_failure=True)
    if Outages(cluster, story.event).lacks_majority():
        return Account(_describe_members(story), is_failure=True)
    is_wide = prefix in ("", REGISTRY) and not is_default_scope(story.options)
    # An action that writes nothing in a cluster with several members is usually about those.
    is_about_members = prefix == REGISTRY and story.told and "etcd-2" in cluster.world.components
    if is_wide or is_about_members or _is_fault(story):
        return Account(_describe_members(story))
    if prefix == REGISTRY and story.last_request:
        return Account(NOTHING_STORED)
    keys = list(cluster.at(event=story.event).keys("" if prefix == REGISTRY else prefix))
    if prefix != REGISTRY:
        return Account(f"etcd has {format_count(len(keys), 'key')} under {prefix}")
    caption = describe_inventory(len(keys), [prefix])
    # A bare title is followed by what the story itself has come to.
    return Account(caption.title, "" if story.told else caption.why, tells_ending=not story.told)


def _describe_last_write(story: StoryKeys, own: list[Entry]) -> tuple[str, str] | None:
    """Name the write that the picture ends on, if a count of keys would hide their revisions."""
    writes = [one for one in own if one.type == "write"]
    keys = [key for one in writes for key in one.keys]
    if len(set(keys)) == len(keys) or story.has_component_writes():
        return None
    last, name = writes[-1], partial(name_key, story.journal)
    action = _name_changes(dict(zip(last.keys, last.changes, strict=True)), "key", name)
    why = f"This is etcd revision {last.revision}, the last of {len(writes)} writes."
    if edits := own_writes.describe_own_edits(story, last.revision):
        return edits.title, join_sentences(edits.why, why)
    return f"{'You' if story.is_by_user(last) else 'etcd'} {action}", why


def _describe_writers(story: StoryKeys, changes: dict[str, str]) -> tuple[str, str]:
    """Name or count what the user has written, and count what the components have."""
    own = {
        key: changes.pop(key)
        for key in [*changes]
        if key in story.own and not key.startswith(ALLOCATION_KEYS)
    }
    if not own:
        return f"The components {_count_changes(changes, 'object')}", ""
    noun = "object" if all(map(story.journal.find_kind, own)) else "key"
    title, why = f"You {_name_changes(own, noun, partial(name_key, story.journal))}", ""
    if noun == "object" and set(own.values()) == {"update"} and is_default_scope(story.options):
        title, why, _ = own_writes.describe_own_edits(story) or Caption(title)
    if not changes:
        return title, why
    kinds = sorted(set(changes.values()))
    verb = VERBS[kinds[0]] if len(kinds) == 1 else "wrote"
    others = f"{len(changes)} more" if len(own) > 1 else format_count(len(changes), "object")
    if len(joined := f"{title}, and the components {verb} {others}") <= MAX_TITLE_LENGTH:
        return joined, why
    return title, why or f"The components {verb} {format_count(len(changes), 'object')}."


def _describe_heartbeats(story: StoryKeys, now_ns: int) -> str:
    """Explain why the revision has kept rising, if the user has let the cluster idle."""
    cluster, beats = story.cluster, list[Entry]()
    entries = story.journal.iter_entries_before(story.event, {"noise": True})
    for entry in (one for one in entries if one.type == "write"):
        beats.append(entry)
        # A Node is written by its kubelet's heartbeats, but also when something happens to it.
        if story.is_notable(entry) or not entry.keys[0].startswith(HEARTBEATS):
            break
    seconds = (now_ns - cluster.trace[beats[-1].event - 1].ns) / SECOND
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
