"""Tell how a request arrives, and what each stage that it passes does with it."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import EMPTY, get, main_owner_of
from kubelab.api.rest import APPLY_PATCH, JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.records.passages import Passage, Step, apply_steps
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.records.passages import (
    ALLOCATOR,
    CACHE,
    DEFAULT,
    DROPPED,
    SCHEMA,
    Outcome,
    Stage,
    format_field,
)
from kubelab.views.api_server_view.access import describe_action, name_briefly
from kubelab.views.api_server_view.manifest import show_body, show_object
from kubelab.views.api_server_view.marks import (
    Mark,
    describe_changes,
    list_marks,
    name_fields,
)
from kubelab.views.api_server_view.model import Panel, Scene, make_entry, make_panel
from kubelab.views.core.inspection.etcd_journal import get_journal
from kubelab.views.core.inspection.request_names import (
    YOU,
    capitalize,
    format_tag,
    name_actor,
    name_kind,
    name_subject,
)
from kubelab.views.etcd_view.woken import describe_receivers

PATCH_TYPES = {
    JSON_PATCH: "a JSON patch",
    MERGE_PATCH: "a merge patch",
    STRATEGIC_PATCH: "a strategic merge patch",
    APPLY_PATCH: "a server-side apply",
}
VERBS = {"get": "read", "": "read", "update": "replace", "deletecollection": "delete"}
REVIEWS = {
    "SelfSubjectReview": "look up the sender's identity",
    "SelfSubjectRulesReview": "list the sender's permissions",
    "TokenReview": "check a token",
}
SUBRESOURCE_ACTIONS = {
    "eviction": "evict",
    "log": "read the logs of",
    "exec": "run a command in",
    "attach": "attach to",
    "portforward": "forward a port to",
    "token": "issue a token for",
}


def describe_purpose(passage: Passage) -> str:
    subject, verb = name_subject(passage), VERBS.get(passage.verb, passage.verb)
    if passage.kind in REVIEWS:
        return REVIEWS[passage.kind]
    if passage.subresource in SUBRESOURCE_ACTIONS:
        return f"{SUBRESOURCE_ACTIONS[passage.subresource]} {subject}"
    if passage.subresource:
        return f"{verb} the {passage.subresource} subresource of {subject}"
    return f"{verb} {subject.replace('the new ', 'a new ')}{_describe_selector(passage)}"


def _describe_selector(passage: Passage) -> str:
    # A collection's deletion that has failed is about the one object that it failed on.
    return f" matching {passage.selector}" if passage.selector and not passage.old else ""


def tell_request(passage: Passage, sender: str) -> Scene:
    title = f"{sender} {'send' if sender == YOU else 'sends'} a {passage.method} request"
    why = f"It asks to {describe_purpose(passage)}{', as a dry run' if passage.is_dry_run else ''}."
    if not passage.is_own and get(passage.body, "metadata", "ownerReferences"):
        reference = main_owner_of(passage.body)
        owner = f"{get(reference, 'kind')} {get(reference, 'name')}"
        why = f"It asks to {describe_purpose(passage)} for {owner}."
    if review := passage.review:
        why = f"It asks whether {name_briefly(review.user)} may {describe_action(review.question)}."
    if isinstance(passage.body, dict | list) and passage.body:
        form = PATCH_TYPES.get(passage.content_type)
        panel = show_body(f"The body, {form}" if form else "The body", passage.body)
    else:
        values = {"kind": passage.kind, "namespace": passage.namespace, "name": passage.name}
        values = {"verb": passage.verb, **values, "selector": passage.selector}
        values = values if passage.kind else {"path": passage.path}
        entries = (make_entry(*one) for one in values.items() if one[1])
        panel = make_panel("What the method and the path ask for", *entries)
    return Scene(Caption(title, why), panel)


def _show(passage: Passage, steps: Sequence[Step]) -> Panel:
    has_news = any(one.is_notable for one in _list_new_marks(passage, steps))
    unfolded = () if has_news else (steps[-1].stage,)
    return show_object(capitalize(name_subject(passage)), passage, steps, unfolded)


def _list_new_marks(passage: Passage, steps: Sequence[Step]) -> list[Mark]:
    return [one for one in list_marks(passage, steps) if one.stage == steps[-1].stage]


def describe_notable(marks: Sequence[Mark]) -> list[str]:
    """Return a clause for each actor that has made a notable change."""
    notable = [one for one in marks if one.is_notable]
    return [
        f"{capitalize(name_actor(actor))} "
        + describe_changes([one for one in notable if one.actor == actor])
        for actor in dict.fromkeys(one.actor for one in notable)
    ]


def tell_defaults(passage: Passage, steps: Sequence[Step]) -> Scene:
    marks, panel = _list_new_marks(passage, steps), _show(passage, steps)
    defaults = [one for one in marks if one.actor.part == DEFAULT.part]
    unknown = [one for one in marks if one.actor.part == SCHEMA.part]
    count, note = format_count(len(defaults), "default"), f"{len(defaults)} filled in"
    if unknown := [one for one in unknown if one.change.action == DROPPED]:
        why = f"It keeps only the fields that the {passage.kind} schema defines."
        why = join_sentences(why, f"It also fills in {count}." if defaults else "")
        caption = Caption(f"The API server drops {name_fields(unknown)}", why)
        return Scene(caption, panel, f"{format_count(len(unknown), 'field')} dropped")
    # A default that only returns to its stored value has no mark.
    filled = {change.path for one in steps if one.actor == DEFAULT for change in one.changes}
    restored = len(filled - {one.change.path for one in marks})
    if restored and not defaults:
        title = f"The API server puts back {format_count(restored, 'default')}"
        why = "A default that the request removes is filled in again, with the same value."
        return Scene(Caption(title, why), panel, f"{restored} put back")
    if not defaults:
        why = "No field that has a default is missing."
        if passage.old:
            why = "The object keeps the defaults that it got when it was stored."
        return Scene(Caption("There are no defaults to add", why), panel, "none needed")
    title = next(iter(describe_notable(defaults)), f"The API server fills in {count}")
    why = "A field that the request leaves out gets its default value."
    if restored:
        why += f" It also puts back {restored} that the stored object already had."
    return Scene(Caption(title, why), panel, note)


def describe_ignored(passage: Passage, steps: Sequence[Step]) -> str:
    own = dict.fromkeys(one.actor.name for one in steps)
    names = join_names([name for name in own if name in passage.ignored], empty="")
    return names and f"The call to webhook {names} failed, but its failurePolicy is Ignore."


def _describe_ignored(passage: Passage, steps: Sequence[Step]) -> str:
    return describe_ignored(passage, [one for one in steps if one.stage == steps[-1].stage])


def tell_mutation(passage: Passage, steps: Sequence[Step]) -> Scene:
    marks, panel = _list_new_marks(passage, steps), _show(passage, steps)
    usual = dict.fromkeys(
        one.actor for one in marks if one.actor.is_routine and one.actor != DEFAULT
    )
    plugins, ignored = (
        format_count(len(usual), "built-in plugin"),
        _describe_ignored(passage, steps),
    )
    if clauses := describe_notable(marks):
        why = "Mutating admission may change an object before it is validated."
        why = " ".join(f"{one}." for one in clauses[1:3]) or why
        first = next(one.actor for one in marks if one.is_notable)
        note = "several changes" if clauses[1:] else format_tag(first)
        return Scene(Caption(clauses[0], join_sentences(why, ignored)), panel, note)
    if marks:
        title = f"Mutating admission sets {format_count(len(marks), 'field')}"
        why = "Built-in plugins complete an object before it is validated."
        return Scene(Caption(title, join_sentences(why, ignored)), panel, plugins)
    callers = [one.actor for one in steps if one.stage == Stage.MUTATING and one.actor.kind]
    # Only changes to a stored object are recorded, and these two bodies are never stored.
    if callers and not ignored and passage.subresource in ("eviction", "token"):
        title = f"The request passes through {name_actor(callers[0])}"
        why = "Mutating admission may change its body, which is never stored."
        return Scene(Caption(title, why), panel, format_tag(callers[0]))
    why = ignored or "Plugins and webhooks could change the request here, but none does."
    return Scene(Caption("Mutating admission changes nothing", why), panel, "no change")


def explain_overruling(passage: Passage, mark: Mark) -> str:
    field = format_field(mark.change.path)
    if mark.change.path[0] == "status" and not passage.subresource:
        return f"The API server ignores {field}, which only the status subresource can change."
    return f"The API server does not let this request set {field}."


def tell_validation(passage: Passage, steps: Sequence[Step]) -> Scene:
    marks, panel = _list_new_marks(passage, steps), _show(passage, steps)
    if passage.subresource == "eviction":
        why = "An eviction is a deletion that first checks the pod's disruption budget."
        return Scene(Caption("No PodDisruptionBudget forbids the eviction", why), panel, "allowed")
    title = f"The {'change' if passage.old else name_kind(passage)} is valid"
    why = f"Validation checks each field against the {passage.kind} schema and its rules."
    if any(one.actor == ALLOCATOR and one.is_notable for one in marks):
        why = "It runs just before validation, and assigns each Service IP and node port only once."
        return Scene(Caption(describe_notable(marks)[0], f"{why} {title}."), panel, "valid")
    if ignored := [one for one in marks if one.is_notable]:
        why = explain_overruling(passage, ignored[0])
    # The UID and the other fields that the server manages would distract from the check.
    panel = show_object(panel["title"], passage, steps)
    return Scene(Caption(title, why), panel, "valid")


def tell_validating_admission(passage: Passage, steps: Sequence[Step]) -> Scene:
    actors = dict.fromkeys(one.actor for one in steps if one.stage == Stage.VALIDATING)
    checks = [one for one in actors if one.kind and one.name not in passage.ignored]
    why = "Quotas, policies and webhooks could refuse it here, but none does."
    if checks:
        # A policy that only warns or audits lets a request through although its check fails.
        why = f"It is checked by {join_names(map(name_actor, checks))}, and is not refused."
    why = join_sentences(why, _describe_ignored(passage, steps))
    caption = Caption("Validating admission accepts the request", why)
    note = format_tag(checks[0]) if len(checks) == 1 else "accepted"
    return Scene(caption, _show(passage, steps), note)


def count_items(passage: Passage) -> str:
    if passage.items is None:
        return name_subject(passage)
    return format_count(passage.items, name_kind(passage)) + _describe_selector(passage)


def show_read(passage: Passage) -> Panel:
    source = "the API server's watch cache" if passage.steps[-1].actor == CACHE else "etcd"
    result = "a stream of changes" if passage.verb == "watch" else count_items(passage)
    values = {"read from": source, "namespace": passage.namespace, "result": result}
    return make_panel("The read", *(make_entry(*one) for one in values.items() if one[1]))


def tell_storage(passage: Passage, steps: Sequence[Step]) -> Scene:
    subject = name_subject(passage)
    if passage.method == "GET":
        if steps[-1].actor == CACHE:
            why = "The API server keeps a copy of etcd's objects in memory. A read skips admission."
            caption = Caption("The watch cache answers, instead of etcd", why)
            return Scene(caption, show_read(passage), "instead of etcd")
        why = "A read changes nothing, so it skips admission and validation."
        if passage.selector:
            why = "etcd knows nothing of selectors, so the API server reads them all and filters."
        return Scene(
            Caption(f"The API server reads {subject} from etcd", why), show_read(passage), "read"
        )
    revision = f"revision {passage.revision}"
    if passage.outcome == Outcome.DELETED:
        panel = make_panel("The write", make_entry("deleted key", passage.key))
        caption = Caption(f"etcd deletes {subject}", f"Its key is gone as of {revision}.")
        return Scene(caption, panel, f"deleted at {revision}")
    why = f"The write gets {revision}, which becomes the object's resourceVersion."
    if is_deletion(passage):
        caption = Caption(
            f"etcd keeps {subject}, now with a deletionTimestamp", explain_delay(passage) or why
        )
        return Scene(caption, _show(passage, steps), revision)
    panel = _show(passage, steps)
    # The note counts the folded fields, without which etcd would seem to hold only these.
    panel["title"] = f"Key: {passage.key}"
    title = f"etcd stores {'the new version of ' if passage.old else ''}{subject}"
    return Scene(Caption(title, why), panel, revision)


def is_deletion(passage: Passage) -> bool:
    return passage.method == "DELETE" or passage.subresource == "eviction"


def explain_delay(passage: Passage) -> str:
    obj = apply_steps(passage.submitted or passage.old or EMPTY, passage.steps)
    if finalizers := get(obj, "metadata", "finalizers") or get(obj, "spec", "finalizers"):
        return f"It stays until its finalizers are removed: {join_names(finalizers)}."
    if seconds := get(obj, "metadata", "deletionGracePeriodSeconds"):
        return f"Its kubelet has to stop the containers, within {seconds} s, before it is removed."
    return ""


def tell_proxy(passage: Passage, steps: Sequence[Step]) -> Scene:
    why = "The answer is not in etcd, so the API server cannot give it."
    if passage.kind == "Pod" and passage.peer.startswith("kubelet/"):
        why = "etcd only says which node the pod is on. Its containers and their logs are there."
    title = f"The API server passes the request on to {name_peer(passage)}"
    return Scene(Caption(title, why), show_proxy(passage), "instead of etcd")


def name_peer(passage: Passage) -> str:
    """Name the component that has answered a request which the API server passed on."""
    role, _, node = passage.peer.partition("/")
    if role == "kubelet":
        return f"the kubelet on {node}"
    return f"the aggregated API server {role}" if role and not node else "another component"


def show_proxy(passage: Passage) -> Panel:
    values = {"request": describe_purpose(passage), "answered by": name_peer(passage)}
    return make_panel("Passed on", *(make_entry(*one) for one in values.items()))


def tell_watches(cluster: ClusterLike, passage: Passage) -> Scene | None:
    """Name the clients that hear of a write, as the etcd view does."""
    journal = get_journal(cluster)
    entry = journal.by_revision.get(passage.revision)
    # After a restore, the revision may belong to another write.
    if entry is None or passage.key not in entry.keys:
        return None
    receivers = describe_receivers(cluster, journal, entry, passage.key)["receivers"]
    woken = [one["label"] for one in receivers if one["has_work"]]
    entries = [
        make_entry(one["label"], "has work to do" if one["has_work"] else "only takes note")
        for one in receivers
    ]
    note = "Controllers that have nothing to do are not listed."
    if not entries:
        note = "No running component has to act on this write."
    panel = make_panel("Who hears of the write?", *entries, note=note)
    why = "The API server gives no orders. It reports each write to the clients that watch for it."
    if not woken:
        return Scene(Caption("The write wakes no component", why), panel, "no component wakes")
    names = [_add_article(one) for one in woken]
    note = f"wakes {format_count(len(names), 'component') if names[1:] else names[0]}"
    # "And 1 more" is hardly shorter than the third name.
    listed = join_names(names, 2 if names[3:] else 3)
    return Scene(Caption(f"The write wakes {listed}", why), panel, note)


def _add_article(label: str) -> str:
    return (
        f"the {label}"
        if label.endswith(("controller", "scheduler", "collector", "binder"))
        or label.startswith("kubelet ")
        else label
    )


TELLERS = {
    Stage.DEFAULTS: tell_defaults,
    Stage.MUTATING: tell_mutation,
    Stage.VALIDATION: tell_validation,
    Stage.VALIDATING: tell_validating_admission,
    Stage.STORAGE: tell_storage,
    Stage.PROXY: tell_proxy,
}
