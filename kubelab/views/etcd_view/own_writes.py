"""Lead with a write of the user's that has changed some fields or none, or has not lasted."""

from __future__ import annotations

from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.chapters.chapter import Chapter
from kubelab.explain.endings.kept_fields import describe_kept_fields
from kubelab.explain.endings.record import Fate
from kubelab.explain.endings.undoings import Reply, describe_undoing
from kubelab.explain.past import read_key_at
from kubelab.explain.readers.edits import list_edits, merge_edits
from kubelab.explain.records.last_request import is_unchanged
from kubelab.explain.records.passages import Passage
from kubelab.explain.sentences import MAX_TITLE_LENGTH, to_lower, to_upper
from kubelab.explain.wording.edits import describe_edits, describe_origin
from kubelab.views.api_server_view.responses import explain_unchanged
from kubelab.views.core.frames.account import Account
from kubelab.views.etcd_view.story_keys import StoryKeys

NO_DIFFERENCE = "Your client has read the object, and found no difference to send."


def find_unchanged_key(story: StoryKeys) -> str:
    """Return the key that the story's last request has left as it was, if there is one."""
    request = story.last_request
    return story.find_requested_key(request) if request and is_unchanged(request) else ""


def explain_no_change(story: StoryKeys, request: Passage) -> Account | None:
    """Say that the API server has accepted a request without writing to etcd."""
    if not is_unchanged(request):
        return None
    key = story.find_requested_key(request)
    record = read_key_at(story.cluster, story.revision, key) if key else None
    title = (
        f"etcd stored nothing, because your request leaves {request.kind} {request.name} as it was"
    )
    revision = f"The key stays at revision {record.mod_revision}." if record else ""
    why = NO_DIFFERENCE if request.verb == "get" else explain_unchanged(request)
    return Account(title, join_sentences(why, revision), tells_ending=True)


def explain_refusal(ending: Chapter | None, has_stored: bool) -> Account | None:
    """Put first that a request has not reached the store, and then the ending's reason for it."""
    if ending is None or ending.ending is None or ending.ending.change.fate is not Fate.REFUSED:
        return None
    if ending.ending.headline is not ending.ending.change:
        return None
    result = ending.ending.change.facts[0].name
    if result != "refused":
        # A timeout, an outage and a skipped manifest already say what is stored.
        return Account(ending.title, ending.why, is_failure=ending.is_failure, tells_ending=True)
    title, _, reason = ending.title.partition(": ")
    start = "etcd did not store your last write" if has_stored else "etcd stored nothing"
    why = join_sentences(reason and f"{to_upper(reason)}.", ending.why)
    return Account(f"{start}, because {to_lower(title)}", why, (), ending.is_failure, True)


def explain_undoing(story: StoryKeys) -> Account | None:
    """Name the component whose later write has undone one of the user's."""
    undoings = list(story.undoings.values())
    first = next(filter(None, undoings), None)
    if first is None:
        return None
    is_return, kind = first.reply in (Reply.RECREATED, Reply.REPLACED), first.obj["kind"]
    owners = first.obj["metadata"].get("ownerReferences")
    is_plural = bool(is_return and undoings[1:]) and all(
        one
        and (one.reply, one.obj["kind"]) == (first.reply, kind)
        and one.obj["metadata"].get("ownerReferences") == owners
        for one in undoings
    )
    caption = describe_undoing(story.cluster, first, story.event, is_plural=is_plural)
    # A pod's ending goes on to tell how its app has recovered.
    goes_on = first.is_partial or (is_return and kind == "Pod")
    events = first.write.id, first.answer.id
    return Account(caption.title, caption.why, events, tells_ending=not goes_on)


def explain_kept_fields(story: StoryKeys) -> Account | None:
    """Name the fields that an apply has left in an object, although its manifest lacks them."""
    if not story.kept_fields:
        return None
    (apply, key, fields), *others = story.kept_fields
    caption = describe_kept_fields(apply, fields, sum(len(one) for _, _, one in others))
    writes = (one for one in story.writes.get(key, ()) if one.revision == apply.request.revision)
    events = tuple(one.event for one in writes if one.event > apply.request.events[0])
    return Account(caption.title, caption.why, events, tells_ending=not events)


def describe_own_edits(story: StoryKeys, revision: int = 0) -> Caption | None:
    """Name the fields that the user has changed in a story, or in its write of one revision."""
    cluster = story.cluster
    edits = list_edits(cluster, story.start, story.event)
    if revision:
        edits = [
            one for one in edits if cluster.trace[one.event - 1].detail["revision"] == revision
        ]
    edits = merge_edits(edits)
    if not edits or not all(one.path for one in edits):
        return None
    title = describe_edits(edits)
    if len(title) > MAX_TITLE_LENGTH:
        title = describe_edits(edits, most=1)
    return Caption(title, describe_origin(edits))
