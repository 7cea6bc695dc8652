"""Tell the last step of a request that succeeds. A handout keeps only this picture."""

from __future__ import annotations

import json
from collections.abc import Sequence
from http import HTTPStatus

from kubelab.api.rest import ADMIN, MERGE_PATCH
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.records.passages import Access, Passage
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.records.passages import (
    ADDED,
    DEFAULT,
    DROPPED,
    REGISTRY,
    Outcome,
    Stage,
    format_field,
)
from kubelab.views.api_server_view import access
from kubelab.views.api_server_view.manifest import show_object
from kubelab.views.api_server_view.marks import (
    Mark,
    describe_changes,
    list_marks,
    name_fields,
)
from kubelab.views.api_server_view.model import Scene
from kubelab.views.api_server_view.stages import (
    REVIEWS,
    count_items,
    describe_ignored,
    describe_notable,
    describe_purpose,
    explain_delay,
    explain_overruling,
    is_deletion,
    name_peer,
    show_proxy,
    show_read,
)
from kubelab.views.core.inspection.request_names import capitalize, name_actor, name_subject
from kubelab.views.core.inspection.yaml_lines import MAX_VALUE_LENGTH

PANEL_TITLES = {Outcome.STORED: "{}, as stored", Outcome.DRY_RUN: "{}, as it would be stored"}


def tell_response(passage: Passage, decision: Access) -> Scene:
    if passage.review:
        return _tell_review(passage.review)
    if not passage.outcome:
        return _tell_answer(passage, decision)
    marks, subject = list_marks(passage, passage.steps), capitalize(name_subject(passage))
    # The routine fields are the point only if nothing else is.
    has_point = passage.is_dry_run or passage.warnings or any(one.is_notable for one in marks)
    unfolded = () if has_point else passage.stages
    title = PANEL_TITLES.get(passage.outcome, "{}").format(subject)
    panel = show_object(
        subject if is_deletion(passage) else title, passage, passage.steps, unfolded
    )
    if passage.warnings:
        panel["note"] = f"Warning: {passage.warnings[0]}"
    elif passage.method == "PATCH" and len(body := json.dumps(passage.body)) <= MAX_VALUE_LENGTH:
        panel["note"] = f"The request's body was {body}"
    caption = _describe_write(passage, marks)
    aside = describe_ignored(passage, passage.steps)
    if passage.is_own and decision.grants and decision.user != ADMIN:
        aside = aside or access.explain_decision(decision)
    return Scene(caption._replace(why=join_sentences(caption.why, aside)), panel)


def _tell_review(review: Access) -> Scene:
    user, action = access.name_briefly(review.user), access.describe_action(review.question)
    title = f"Yes, {user} may {action}" if review.is_allowed else f"No, {user} may not {action}"
    why = access.explain_decision(review)
    return Scene(Caption(title, why, not review.is_allowed), access.show_decision(review))


def _tell_answer(passage: Passage, decision: Access) -> Scene:
    """Tell a request that stores nothing. Unless an administrator asks, the point is who may."""
    why, panel = access.explain_decision(decision), access.show_decision(decision)
    user = access.name_briefly(decision.user)
    title = f"The API server lets {user} {describe_purpose(passage)}"
    if passage.code >= HTTPStatus.BAD_REQUEST:
        is_absent = passage.code == HTTPStatus.NOT_FOUND
        title = (
            f"The API server {'serves nothing' if is_absent else 'reports a failure'} at this path"
        )
        return Scene(Caption(title, "The request itself is authorized.", is_failure=True), panel)
    if passage.kind == "SelfSubjectReview":
        panel = access.tell_authentication(passage, decision).panel
        why = "Kubernetes stores no users. The name and the groups come with each request."
        return Scene(Caption(f"The API server knows the sender as {user}", why), panel)
    if passage.verb == "watch":
        why = "The response does not end. Each later change is sent on it as an event."
        return Scene(
            Caption(f"The API server opens a watch on {name_subject(passage)}", why),
            show_read(passage),
        )
    if passage.peer:
        peer = capitalize(name_peer(passage))
        if decision.user == ADMIN:
            title = f"{peer} answers the request to {describe_purpose(passage)}"
            why = "The API server checks the request, and then only relays the answer."
            return Scene(Caption(title, why), show_proxy(passage))
        why = f"{why} {peer} answers it."
    elif passage.verb == "deletecollection" and passage.is_dry_run:
        why = "This is a dry run, so it checks each object's deletion, and deletes nothing."
    elif passage.verb == "deletecollection":
        why = "It deletes each object separately, and those stages are not shown here."
    elif passage.kind in REVIEWS or passage.subresource == "token":
        why = "It computes the answer itself, and stores nothing."
    elif decision.question.path.startswith("/api") and decision.user == ADMIN:
        why = "This is discovery, by which a client learns which kinds of object the server has."
    elif passage.verb in ("get", "list") and Stage.STORAGE in passage.stages:
        if decision.user == ADMIN:
            title = f"The API server returns {count_items(passage)}"
            why = "A read is authenticated and authorized, but skips admission and validation."
            return Scene(Caption(title, why), show_read(passage))
        why = f"{why} The response has {count_items(passage)}."
    return Scene(Caption(title, why), panel)


def explain_unchanged(passage: Passage) -> str:
    """Say why a successful request has left nothing to write."""
    marks = list_marks(passage, passage.steps)
    if undone := describe_notable(marks):
        return _find_overruling(passage, marks) or f"{undone[0]}, so there is nothing to write."
    # A whole object leaves out many fields by habit, whereas a patch names what it wants.
    edits = (one for one in passage.requested if one.action != ADDED and passage.verb == "patch")
    for change in (one for one in edits if one.path[-1] != "creationTimestamp"):
        return (
            f"The API server puts {change.path[-1]} back as it was, so there is nothing to write."
        )
    return "The result equals the stored object, so nothing is written and no watch hears of it."


def _find_overruling(passage: Passage, marks: Sequence[Mark]) -> str:
    ignored = [one for one in marks if one.is_notable and one.actor == REGISTRY]
    return explain_overruling(passage, ignored[0]) if ignored else ""


def _describe_write(passage: Passage, marks: Sequence[Mark]) -> Caption:
    subject = name_subject(passage)
    overruled = _find_overruling(passage, marks)
    if passage.outcome == Outcome.DRY_RUN:
        why = "A dry run goes through the same checks as a real request, and stops before etcd."
        return Caption(
            f"The request to {describe_purpose(passage)} would succeed, but nothing is stored", why
        )
    if passage.outcome == Outcome.UNCHANGED:
        why = explain_unchanged(passage)
        return Caption(f"The request leaves {subject} as it was", why)
    if passage.outcome == Outcome.DELETED:
        why = "No finalizer or grace period holds it back, so its key is removed from etcd."
        if not is_deletion(passage):
            why = "It was already marked for deletion, and this request removed its last finalizer."
        return Caption(f"{capitalize(subject)} is deleted", why)
    if is_deletion(passage):
        # kubectl waits, so the object is often gone by the time that this step is shown.
        return Caption(f"The request only marks {subject} for deletion", explain_delay(passage))
    if overruled:
        return Caption(f"Only a part of the change to {subject} is stored", overruled)
    if notable := [one for one in marks if one.is_notable]:
        return _describe_surprise(capitalize(subject), notable)
    if passage.warnings:
        why = "A warning goes back to the client, but does not stop the request."
        return Caption(f"{capitalize(subject)} is stored, with a warning", why)
    if passage.old:
        return _describe_update(passage, [one for one in marks if one.is_requested])
    return _describe_creation(passage, [one for one in marks if one.change.action == ADDED])


def _describe_update(passage: Passage, requested: Sequence[Mark]) -> Caption:
    subject = name_subject(passage)
    why = f"The new version of {subject} is stored. The response does not wait for any effects."
    dropped = [one.path for one in passage.requested if one.action == DROPPED]
    if passage.content_type == MERGE_PATCH and any(int in map(type, path) for path in dropped):
        why = "A merge patch replaces a list as a whole, so whatever it leaves out is removed."
    elif reset := [one for one in requested if one.actor == DEFAULT]:
        field = format_field(reset[0].change.path)
        why = f"The request removes {field}, so that field gets its default value."
    changes = describe_changes(requested)
    changes = changes or f"changes only the bookkeeping in the metadata of {subject}"
    return Caption(f"The {passage.method} request {changes}", why)


def _describe_surprise(subject: str, notable: Sequence[Mark]) -> Caption:
    first = notable[0]
    is_dropped = first.change.action == DROPPED
    own = [
        one
        for one in notable
        if one.actor == first.actor and (one.change.action == DROPPED) == is_dropped
    ]
    others = dict.fromkeys(name_actor(one.actor) for one in notable)
    del others[name_actor(first.actor)]
    actor, pronoun = name_actor(first.actor), "them" if own[1:] else "it"
    title = f"{subject} is stored {'without' if is_dropped else 'with'} {name_fields(own)}"
    why = f"The sender did not write {pronoun}. {capitalize(actor)} set {pronoun}."
    if is_dropped and first.stage == Stage.DEFAULTS:
        why = f"The request had {pronoun}, but a field that the schema does not define is dropped."
    elif is_dropped:
        why = f"The request had {pronoun}, but {actor} dropped {pronoun}."
    rest = f"Other changes come from {join_names(others, 2)}." if others else ""
    return Caption(title, join_sentences(why, rest))


def _describe_creation(passage: Passage, added: Sequence[Mark]) -> Caption:
    subject = capitalize(name_subject(passage))
    admitted = sum(one.stage == Stage.MUTATING for one in added)
    defaults = sum(one.actor == DEFAULT and one.stage != Stage.MUTATING for one in added)
    if passage.kind == "Secret":
        why = "Its values end up under data. This view hides them, but etcd has them."
        return Caption(f"{subject} is stored", why)
    if not (defaults or admitted):
        return Caption(
            f"{subject} is stored", "The API server adds only the fields that it manages."
        )
    sources = [format_count(defaults, "default")] if defaults else []
    sources += [f"{admitted} from admission"] if admitted else []
    sources.append(f"{len(added) - defaults - admitted} that the server manages")
    title = f"{subject} is stored with {len(added)} fields that the request did not have"
    meaning = "Created means stored, not running." if passage.kind == "Pod" else ""
    return Caption(title, join_sentences(f"They are {join_names(sources)}.", meaning))
