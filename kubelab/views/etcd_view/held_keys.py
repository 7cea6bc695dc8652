"""Say why a key is still in etcd after its deletion, or after that of its namespace or its CRD."""

from __future__ import annotations

from collections.abc import Iterable

from kubelab.api.helpers import finalizers
from kubelab.api.objects import Obj, get, key_of
from kubelab.control_plane.controllers.util.pods import is_terminal
from kubelab.explain.captions import join_sentences
from kubelab.explain.chapters.chapter import Chapter
from kubelab.explain.health.inference import get_subject, is_deleted
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.past import read_key_at
from kubelab.explain.readers.milestones import is_well_formed
from kubelab.explain.records.holds import find_subject
from kubelab.explain.records.versions import find_finalizer_addition
from kubelab.explain.sentences import to_upper
from kubelab.explain.wording.decisions import describe_actor
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.records.reason_names import Reason
from kubelab.views.core.frames.account import MAX_WHY_LENGTH, Account
from kubelab.views.core.inspection.etcd_journal import REGISTRY, Entry
from kubelab.views.etcd_view.names import name_key
from kubelab.views.etcd_view.story_keys import StoryKeys
from kubelab.views.etcd_view.summaries import find_actor

# Who removes each built-in finalizer.
KEEPERS = {
    finalizers.FOREGROUND: "The garbage collector",
    finalizers.ORPHAN: "The garbage collector",
    finalizers.JOB_TRACKING: "The Job controller",
    finalizers.CLAIM_PROTECTION: "The claim protection controller",
    finalizers.VOLUME_PROTECTION: "The volume protection controller",
    finalizers.CRD_CLEANUP: "The API server",
    finalizers.LOAD_BALANCER_CLEANUP: "The load balancer's controller",
    finalizers.DEVICE_PROTECTION: "The ResourceClaim controller",
}
# A story can delete thousands of objects, of which the first few show what holds them.
MAX_EXAMINED = 20


def read_object(story: StoryKeys, key: str, revision: int) -> Obj | None:
    """Return the API object that a key holds at a revision, if it holds one."""
    record = read_key_at(story.cluster, revision, key)
    value = record.value if record else None
    return value if isinstance(value, Obj) and is_well_formed(value) else None


def explain_held_key(
    story: StoryKeys, keys: Iterable[str], ending: Chapter | None, *, is_own: bool, start: str = ""
) -> Account | None:
    """Explain the first of some keys that is marked for deletion, but is still stored.

    Unless the user has asked for that deletion, one that is merely under way does not count.
    `start` is a sentence with which the explanation begins.
    """
    stored = ((key, read_object(story, key, story.revision)) for key in keys)
    held = [(key, obj) for key, obj in stored if obj and is_deleted(obj)]
    if not held:
        return None
    problems = Problems(story.cluster, story.event)
    record = ending.ending if ending else None
    subject = record.subject if record else None
    held.sort(key=lambda one: get_subject(one[1]) != subject)
    for key, obj in held[:MAX_EXAMINED]:
        if (problem := problems.find_for(obj)) and problem.is_lasting:
            keeper = _describe_keeper(story, key, obj)
            keeper = join_sentences(keeper, _describe_finished_user(problems, problem))
            why = _explain_problem(problem, start, keeper)
            is_told = any(one.subject == subject for one in problem.chain)
            if record and record.root_cause == problem.root_cause and not is_told:
                # The ending follows with the same cause.
                why = start
            return Account(to_upper(problem.text), why, _list_events(story, key), True, is_told)
    if not is_own:
        return None
    key, obj = held[0]
    title = f"{name_key(story.journal, key)} is still in etcd, marked for deletion"
    why = join_sentences(start, _describe_keeper(story, key, obj))
    return Account(title, why, _list_events(story, key), tells_ending=ending is None)


def _explain_problem(problem: Problem, start: str, keeper: str) -> str:
    cause = f"{to_upper(problem.root.text)}." if problem.cause else ""
    if problem.reason == Reason.RETRY and problem.brief != problem.text:
        # Only the brief form quotes the error.
        cause = f"{to_upper(problem.brief)}."
    why = join_sentences(start, keeper, cause, problem.remedy)
    if len(why) <= MAX_WHY_LENGTH:
        return why
    # The blocker and its remedy matter more than the mechanism.
    return join_sentences(start, cause or keeper, problem.remedy)


def _describe_finished_user(problems: Problems, problem: Problem) -> str:
    user = problem.hold.on if problem.hold and problem.reason == Reason.IN_USE else None
    pod = find_subject(problems.stored.moment, user) if user and user.kind == "Pod" else None
    is_finished = pod is not None and is_terminal(pod) and not is_deleted(pod)
    return "The pod has finished, but counts until it is deleted." if is_finished else ""


def _list_events(story: StoryKeys, key: str) -> tuple[int, ...]:
    """Return the write that has marked a key for deletion, if the history has it."""
    marked: tuple[int, ...] = ()
    for write in reversed(story.journal.list_writes(key, story.event)):
        obj = read_object(story, key, write.revision)
        if not (obj and is_deleted(obj)):
            break
        marked = (write.event,)
    return marked


def _describe_keeper(story: StoryKeys, key: str, obj: Obj) -> str:
    """Say who has to act before the API server removes a marked object's key."""
    names = get(obj, "metadata", "finalizers") or ()
    if get(obj, "metadata", "deletionGracePeriodSeconds") and obj["kind"] == "Pod":
        return "Its key only has a deletionTimestamp until the kubelet ends the grace period."
    if custom := finalizers.list_custom_finalizers(obj):
        record = read_key_at(story.cluster, story.revision, key)
        event = find_finalizer_addition(story.cluster, record, custom[0])
        if event is None or event.id not in story.journal.by_event:
            return "The deletion has only set deletionTimestamp in its key."
        added = story.journal.by_event[event.id][-1]
        who = describe_actor(find_actor(story.cluster, story.journal, added))
        return f"{to_upper(who)} added {custom[0]} at revision {added.revision}."
    if names:
        return f"{KEEPERS[names[0]]} holds its key with the finalizer {names[0]}."
    if obj["kind"] == "Namespace":
        return "The namespace controller holds its key until it is empty."
    return "The deletion has only set deletionTimestamp in its key."


def explain_leftovers(story: StoryKeys, own: list[Entry]) -> Account | None:
    """Tell of the keys that outlast a namespace or a CRD whose finalizer the user has removed."""
    journal = story.journal
    for entry in (one for one in own if one.changes[:1] == ("delete",)):
        key = entry.keys[0]
        kind, name = journal.find_kind(key), key.rpartition("/")[2]
        if kind not in ("Namespace", "CustomResourceDefinition"):
            continue
        if read_object(story, key, story.revision):
            continue
        plural, _, group = name.partition(".")
        is_namespace = kind == "Namespace"
        prefix = REGISTRY if is_namespace else f"{REGISTRY}{group}/{plural}/"
        values = (kv.value for kv in story.cluster.at(event=story.event).keys(prefix))
        left = [one for one in values if isinstance(one, Obj) and is_well_formed(one)]
        if is_namespace:
            left = [one for one in left if key_of(one).startswith(f"{name}/")]
        if left:
            names = join_names((f"{one['kind']} {one['metadata']['name']}" for one in left), 2)
            title = f"{kind} {name} is gone, but etcd keeps {format_count(len(left), 'key')} of it"
            verb, pronoun = ("are", "them") if left[1:] else ("is", "it")
            why = (
                f"{names} {verb} left behind, because your write skipped the cleanup. A new {kind} "
                f"of that name would inherit {pronoun}."
            )
            return Account(title, why, (entry.event,), is_failure=True, tells_ending=True)
    return None


def explain_release(story: StoryKeys, last: Entry) -> Account | None:
    """Say that the user's write has let go of a key whose deletion was waiting for a finalizer."""
    key = last.keys[0]
    old = read_object(story, key, last.revision - 1)
    names = get(old, "metadata", "finalizers")
    is_released = old and names and is_deleted(old) and last.get_change(key) == "delete"
    if not is_released or read_object(story, key, story.revision):
        return None
    title = f"{name_key(story.journal, key)} is gone from etcd"
    why = f"It was already marked for deletion, and only {join_names(names)} had kept its key."
    return Account(title, why, (last.event,))
