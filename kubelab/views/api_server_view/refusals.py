"""Tell the last step of a request that fails: who refuses it, and on what evidence."""

from __future__ import annotations

import re
from http import HTTPStatus

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.records.origins import explain_refusal
from kubelab.explain.records.passages import Passage, Refusal
from kubelab.explain.sentences import shorten_note
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.records.passages import ESCALATION, FIELD_MANAGER, IMPERSONATION, Stage
from kubelab.views.api_server_view.access import CREDENTIALS, tell_authorization
from kubelab.views.api_server_view.manifest import show_body, show_object
from kubelab.views.api_server_view.model import Panel, Scene, make_entry, make_panel
from kubelab.views.api_server_view.stages import describe_purpose, is_deletion, name_peer
from kubelab.views.core.inspection.request_names import (
    capitalize,
    format_tag,
    name_actor,
    name_subject,
)

MAX_ERROR_LENGTH = 600
# The title, the reason and the row's note for the checks that belong to no plugin.
CHECKS = {
    IMPERSONATION: (
        "The caller may not act as another user",
        "That takes a role with the verb impersonate.",
        "may not impersonate",
    ),
    ESCALATION: (
        "RBAC refuses to grant these permissions",
        "Users can grant only the permissions that they have themselves.",
        "privilege escalation",
    ),
    FIELD_MANAGER: (
        "The apply conflicts with another field manager",
        "Server-side apply does not overwrite a field that another manager owns, unless forced.",
        "field conflict",
    ),
}


def tell_refusal(cluster: ClusterLike, passage: Passage, refusal: Refusal) -> Scene:
    scene = _tell(passage, refusal)
    rest = "" if passage.is_own else "Controllers pass through the same stages as you do."
    if origin := explain_refusal(cluster, passage):
        rest = f"{capitalize(origin)}."
    elif passage.verb == "deletecollection" and passage.old:
        rest = "Each object is deleted separately, so the others may be gone."
    elif (
        refusal.stage in (Stage.MUTATING, Stage.VALIDATION, Stage.VALIDATING) and not refusal.budget
    ):
        rest = rest or "Nothing is written to etcd."
    return scene._replace(
        caption=scene.caption._replace(why=join_sentences(scene.caption.why, rest))
    )


def _tell(passage: Passage, refusal: Refusal) -> Scene:
    if passage.access and not passage.access.is_allowed and refusal.actor != IMPERSONATION:
        return tell_authorization(passage.access)
    if refusal.actor in CHECKS:
        title, why, note = CHECKS[refusal.actor]
        return _fail(title, why, _show_error(passage, refusal), note)
    if not passage.kind and passage.code == HTTPStatus.NOT_FOUND:
        why = "No built-in resource or CRD has this path."
        return _fail(
            "The API server serves nothing at this path",
            why,
            _show_error(passage, refusal),
            "not found",
        )
    if refusal.quota:
        return _tell_quota(passage, refusal)
    if refusal.versions:
        return _tell_conflict(passage, refusal)
    if refusal.budget:
        return _tell_budget(passage, refusal)
    match refusal.stage:
        case Stage.AUTHENTICATION:
            return _tell_unknown_user(passage)
        case Stage.MUTATING | Stage.VALIDATING:
            return _tell_admission(passage, refusal)
        case Stage.VALIDATION:
            return _tell_invalid(passage, refusal)
        case Stage.STORAGE:
            return _tell_storage(passage, refusal)
    if fields := [
        one.field for one in refusal.causes if one.field and refusal.stage == Stage.DECODING
    ]:
        why = f"It does not accept {join_names(fields, 2)}, so admission never sees the request."
        return _fail(
            f"Decoding refuses {_name_refused(passage)}",
            why,
            _show_error(passage, refusal),
            "refused",
        )
    title = f"The API server cannot {describe_purpose(passage)}"
    why = "It cannot accept the request as it is written, so admission never sees it."
    if refusal.stage != Stage.DECODING:
        why = f"The error comes from {name_peer(passage)}." if passage.peer else ""
    return _fail(title, why, _show_error(passage, refusal), "failed")


def _fail(title: str, why: str, panel: Panel, note: str) -> Scene:
    return Scene(Caption(title, why, is_failure=True), panel, note, "failed")


def _show_error(passage: Passage, refusal: Refusal) -> Panel:
    fields = [one.field for one in refusal.causes if one.field]
    if passage.submitted and refusal.stage != Stage.STORAGE:
        panel = show_object(capitalize(name_subject(passage)), passage, passage.steps, (), fields)
    elif passage.body and refusal.stage == Stage.DECODING:
        panel = show_body("The body", passage.body)
    else:
        panel = make_panel("The response")
    text = refusal.message
    if fields and refusal.stage == Stage.VALIDATION:
        # The examples, regular expressions and diffs that follow a rule would bury it.
        text = "; ".join(re.split(r"\n| \(e\.g\. ", one.message)[0] for one in refusal.causes)
    text = re.sub(r",(?=[`a-z])", ", ", text)
    panel["error"], panel["note"] = shorten_note(" ".join(text.split()), MAX_ERROR_LENGTH), ""
    return panel


def _name_refused(passage: Passage) -> str:
    if is_deletion(passage) or passage.method == "GET":
        return f"to {describe_purpose(passage)}"
    return f"{'the change to ' if passage.old else ''}{name_subject(passage)}"


def _tell_unknown_user(passage: Passage) -> Scene:
    credential = CREDENTIALS.get(passage.credential, "credential")
    entries = make_entry("credential", credential, state="failed"), make_entry("user", "unknown")
    title = f"Authentication does not accept the {credential}"
    if passage.credential == "none":
        title = "Authentication refuses a request without credentials"
    why = "The API server cannot tell who is asking, so it never checks any permissions."
    return _fail(title, why, make_panel("Who is asking?", *entries), "unknown user")


def _tell_quota(passage: Passage, refusal: Refusal) -> Scene:
    quota, first = capitalize(name_actor(refusal.actor)), refusal.quota[0]
    entries = (
        make_entry(one.resource, one.used, f"+ {one.requested}", one.hard, state="failed")
        for one in refusal.quota
    )
    panel = make_panel(quota, *entries, columns=("", "used", "requested", "limit"))
    why = (
        f"It limits {first.resource} to {first.hard}, "
        f"and this would add {first.requested} to the {first.used} in use."
    )
    return _fail(f"{quota} refuses {_name_refused(passage)}", why, panel, "over quota")


def _tell_conflict(passage: Passage, refusal: Refusal) -> Scene:
    sent, stored = refusal.versions
    entries = make_entry("in the request", sent, state="failed"), make_entry("in etcd", stored)
    note = "The versions are compared before validation. Read the object again, and retry."
    title = f"{capitalize(name_subject(passage))} has changed since it was read"
    why = (
        f"The request is based on resourceVersion {sent}, but etcd has {stored}, so it is refused."
    )
    return _fail(
        title, why, make_panel("resourceVersion", *entries, note=note), "has another version"
    )


def _tell_budget(passage: Passage, refusal: Refusal) -> Scene:
    budget, status = capitalize(name_actor(refusal.actor)), refusal.budget
    panel = make_panel(
        budget,
        make_entry("healthy pods", str(status.get("currentHealthy", 0))),
        make_entry("must stay healthy", str(status.get("desiredHealthy", 0))),
        make_entry("disruptions allowed", str(status.get("disruptionsAllowed", 0)), state="failed"),
    )
    title = f"{budget} forbids the eviction of {name_subject(passage)}"
    why = "It allows no disruption now, so the pod stays. The client may try again later."
    return _fail(title, why, panel, "disruption budget")


def _tell_admission(passage: Passage, refusal: Refusal) -> Scene:
    actor = name_actor(refusal.actor)
    title = f"{capitalize(actor)} refuses {_name_refused(passage)}"
    why = "The sender is authorized, but admission also judges what the request contains."
    if passage.code >= HTTPStatus.INTERNAL_SERVER_ERROR and refusal.actor.kind == "webhook":
        title = f"The call to {actor} fails, so the request is refused"
        why = "The API server goes on without a webhook only if its failurePolicy is Ignore."
    elif refusal.actor.kind == "LimitRange":
        why = "It sets bounds on the resources of each object in its namespace."
    elif refusal.actor.part == "NamespaceLifecycle" and passage.verb == "create":
        state = "does not exist" if passage.code == HTTPStatus.NOT_FOUND else "is being deleted"
        why = f"Its namespace, {passage.namespace}, {state}."
    elif refusal.actor.part == "PodSecurity" and passage.kind == "Pod":
        why = (
            f"The pod violates the Pod Security level that namespace {passage.namespace} enforces."
        )
    return _fail(title, why, _show_error(passage, refusal), format_tag(refusal.actor))


def _tell_invalid(passage: Passage, refusal: Refusal) -> Scene:
    fields = list(dict.fromkeys(one.field for one in refusal.causes if one.field))
    why, note = "", "invalid"
    if fields:
        why = f"It objects to {join_names(fields, 2)}."
        note = format_count(len(fields), "invalid field")
    title = f"Validation refuses {_name_refused(passage)}"
    return _fail(title, why, _show_error(passage, refusal), note)


def _tell_storage(passage: Passage, refusal: Refusal) -> Scene:
    subject, panel = capitalize(name_subject(passage)), _show_error(passage, refusal)
    if refusal.reason == "AlreadyExists":
        why = "etcd creates a key only if it is not taken, so the stored object stays as it is."
        return _fail(f"{subject} already exists", why, panel, "the key is taken")
    if refusal.reason == "NotFound":
        why = "The request is allowed, but nothing is stored under that name."
        return _fail(f"{subject} does not exist", why, panel, "not found")
    title = f"The API server cannot {describe_purpose(passage)}"
    return _fail(
        title, "The request passes the earlier stages, but fails at storage.", panel, "failed"
    )
