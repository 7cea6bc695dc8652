"""Write a request's progress into the current event. `explain/records/passages.py` reads it.

Recording every request would enlarge the trace by more than half. The server therefore records
those of users and pods, every creation of a kind that controllers build from a template, and every
refusal that is more than a lost race.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import TYPE_CHECKING

from kubelab.api import errors
from kubelab.api.objects import EMPTY, Arr, Obj, get
from kubelab.api.rbac import grant_records
from kubelab.api.rest import Request, Response
from kubelab.control_plane.apiserver.access import rbac
from kubelab.control_plane.apiserver.handlers import decoding
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.control_plane.apiserver.recording import redaction
from kubelab.control_plane.apiserver.recording.changes import Row, list_changes
from kubelab.control_plane.apiserver.recording.progress import with_definition
from kubelab.control_plane.apiserver.recording.redaction import redact
from kubelab.control_plane.apiserver.routes import Route
from kubelab.sim.records.passages import (
    ADDED,
    CHANGED,
    DECODER,
    DROPPED,
    IMPERSONATION,
    MAX_CHANGES,
    PASSAGES_KEY,
    SCHEMA,
    SERVER,
    Actor,
    Outcome,
    Stage,
    format_field,
    is_own_request,
)
from kubelab.sim.tree import intern_array, memoize_by_identity

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

Record = dict[str, object]
ACCESS_STAGES = (Stage.AUTHENTICATION, Stage.AUTHORIZATION)
# Components get other errors, such as 404 and 409, in the normal course of their work.
REFUSAL_CODES = (400, 401, 403, 413, 422, 429, 500)

# Cached because controllers create many pods from the same body.
_redact_cached = memoize_by_identity(redact)


def note_stages(server: APIServer, pending: PendingRequest) -> None:
    """Note the stages that a request has passed. Unlike a full record, every write gets this."""
    stages = {stage: None for stage, _, _ in pending.progress.steps if stage != Stage.DECODING}
    server.note(stages=intern_array(*ACCESS_STAGES, *stages))


def record_immediate_response(
    server: APIServer,
    client: str,
    request: Request,
    route: Route | None,
    stage: str,
    response: Response,
) -> None:
    """Record a request that ends before any handler: a denial, or a path such as `/healthz`."""
    passed = ACCESS_STAGES[: (*ACCESS_STAGES, Stage.DECODING).index(stage)]
    # Authentication itself only ever answers 401.
    actor = IMPERSONATION if not passed and response.status != 401 else SERVER
    # A failing health check is an answer, and no refusal.
    is_refused = not response.ok and (response.status < 500 or stage != Stage.DECODING)
    if is_refused:
        server.note(stages=intern_array(*passed), refused_in=stage, refuser=intern_array(*actor))
    is_wanted = is_own_request(client, request.user) or response.status in REFUSAL_CODES
    if not (is_wanted and server.records_requests):
        return
    body = _parse_body(request) if route else None
    record = _describe_request(request, body, _is_secret(route, body))
    record |= {"passed": passed, "code": response.status, "last": None}
    if passed:
        question = rbac.get_request_attributes(request, route)
        verdict = rbac.run_authorizers(server, request.user, request.groups, question)
        record["access"] = grant_records.describe_access(
            server.grants, request.user, request.groups, question, verdict
        )
    if is_refused:
        record |= _describe_error(response, str)
        record["last"] = _build_step(stage, actor)
    _append(server, server.world.current, record)


def record_wait(server: APIServer, pending: PendingRequest) -> None:
    """Record how far a request has come before it has to wait."""
    if pending.is_wanted and server.records_requests:
        record = _describe_progress(server, pending)
        _append(server, pending.asked, {**record, "last": _build_step(*pending.progress.current)})


def record_response(server: APIServer, pending: PendingRequest, response: Response) -> None:
    """Record how a request ends."""
    progress = pending.progress
    stage, actor = progress.current
    is_refused = response.status >= 400
    if is_refused:
        note_stages(server, pending)
        server.note(refused_in=stage, refuser=intern_array(*actor))
    if not ((pending.is_wanted or response.status in REFUSAL_CODES) and server.records_requests):
        return
    record = {**_describe_progress(server, pending), **progress.evidence}
    record |= {"code": response.status, "last": _build_step(stage, actor)}
    if pending.warnings:
        record["warnings"] = tuple(_clean_text(pending, text) for text in pending.warnings)
    if is_refused:
        record |= _describe_refusal(pending, response)
        if pending.is_secret and "message" in server.world.detail:
            # Stories quote this message, and the view and its exports show stories.
            server.note(reason=record["reason"], message=record["message"])
    elif record.get("outcome") == Outcome.STORED:
        sent = get(progress.submitted, "metadata", "resourceVersion")
        path, action = ("metadata", "resourceVersion"), ADDED if sent is None else CHANGED
        record["last"] = _build_step(stage, actor, [(path, action, sent, str(record["revision"]))])
    elif record.get("outcome") in (Outcome.DRY_RUN, Outcome.UNCHANGED):
        record["last"] = None
    elif stage not in (Stage.STORAGE, Stage.PROXY):
        # The server computes the answer itself, as for a review or a token.
        record["last"] = None
    _append(server, pending.asked, record)


def _append(server: APIServer, request: int | None, record: Record) -> None:
    detail = server.world.detail
    detail[PASSAGES_KEY] = Arr([*detail.get(PASSAGES_KEY, ()), Obj(record, request=request or 0)])


# What was sent.


def _parse_body(request: Request) -> object:
    try:
        decoding.check_size(request)
        body = decoding.parse_body(request)
    except (errors.ApiError, TypeError, ValueError, RecursionError):
        return None
    return body if isinstance(body, (dict, list)) else None


def _is_secret(route: Route | None, body: object) -> bool:
    # A Secret that is sent to the wrong path is still a Secret.
    kinds = redaction.SECRET_KINDS
    return (route is not None and route.kind.kind in kinds) or get(body, "kind") in kinds


def _redact_object(obj: object, is_secret: bool) -> object:
    return redact(obj, (), is_secret) if is_secret else _redact_cached(obj)


def _get_name(obj: object) -> str:
    name = get(obj, "metadata", "name") or get(obj, "metadata", "generateName")
    return name[: redaction.MAX_TEXT] if isinstance(name, str) else ""


def _describe_request(request: Request, body: object, is_secret: bool) -> Record:
    record: Record = {"author": request.author, "is_dry_run": bool(request.query.get("dryRun"))}
    if request.decision:
        record["decider"] = request.decision["actor"]
    if request.method in ("GET", "DELETE"):
        selectors = request.query.get("labelSelector"), request.query.get("fieldSelector")
        if text := ",".join(map(str, filter(None, selectors))):
            record["selector"] = redaction.shorten(text, redaction.MAX_TEXT)
    if body is not None:
        record["content_type"] = decoding.get_header(request, "Content-Type")
        record |= {"body": _redact_object(body, is_secret), "name": _get_name(body)}
    return record


# What the stages did.


def _describe_progress(server: APIServer, pending: PendingRequest) -> Record:
    """Return what the earlier records of a request do not have yet."""
    request, route, progress = pending.request, pending.route, pending.progress
    record: Record = {}
    if not pending.is_recorded:
        pending.is_recorded = True
        # The server does not read a body that it only passes on.
        is_opaque = route.subresource == "proxy" or not route.kind.kind
        body = None if is_opaque else _parse_body(request)
        pending.is_secret = _is_secret(route, body)
        record = _describe_request(request, body, pending.is_secret)
        question = rbac.get_request_attributes(request, route if route.kind.kind else None)
        record["passed"] = ACCESS_STAGES
        record["access"] = grant_records.describe_access(
            server.grants, request.user, request.groups, question, (True, *pending.permission)
        )
    if progress.is_recorded:
        return record
    progress.is_recorded = True
    old, submitted, is_secret = progress.old, progress.submitted, pending.is_secret
    record |= {"steps": tuple(_iter_steps(pending)), "is_dry_run": pending.dry}
    if submitted is not None:
        record["submitted"] = _redact_object(submitted, is_secret)
        versions = [submitted, *[obj for _, _, obj in progress.steps if obj]]
        record["name"] = _get_name(versions[-1])
    if old is not None:
        record["old"] = _redact_object(old, is_secret)
        record["requested"] = _redact_changes(list_changes(old, submitted or old), is_secret)
    return record


def _iter_steps(pending: PendingRequest) -> Iterator[object]:
    progress, is_secret = pending.progress, pending.is_secret
    before = progress.submitted
    has_defaults = Stage.DEFAULTS in [step[0] for step in progress.steps]
    seen: set[tuple[str, Actor]] = set()
    for stage, actor, obj in progress.steps:
        rows: list[Row] = []
        if obj is not None and before is not None and obj is not before:
            rows, before = list_changes(before, obj), obj
        if stage == Stage.DECODING:
            # Upstream decodes, prunes and defaults in one pass, so they count as one stage.
            if rows and has_defaults:
                yield from _iter_decoder_steps(pending, rows)
        elif rows:
            yield _build_step(stage, actor, _redact_changes(rows, is_secret))
        elif (stage, actor) not in seen and stage != Stage.STORAGE:
            # The plugins run again after a webhook, which only matters if they change something.
            yield _build_step(stage, actor)
        seen.add((stage, actor))


def _iter_decoder_steps(pending: PendingRequest, rows: list[Row]) -> Iterator[object]:
    """Separate the unknown fields that the decoder has dropped from those that it normalized."""
    unknown = set(_list_unknown_fields(pending))
    schema = with_definition(SCHEMA, pending.route.kind)
    groups: dict[Actor, list[Row]] = {schema: [], DECODER: []}
    for row in rows:
        is_unknown = row[1] == DROPPED and format_field(row[0]) in unknown
        groups[schema if is_unknown else DECODER].append(row)
    for actor, own in groups.items():
        if own:
            yield _build_step(Stage.DEFAULTS, actor, _redact_changes(own, pending.is_secret))


def _list_unknown_fields(pending: PendingRequest) -> list[str]:
    return [report.partition('"')[2][:-1] for report in pending.progress.unknown]


def _build_step(stage: str, actor: Actor, rows: Iterable[Row] = ()) -> object:
    return stage, intern_array(*actor), tuple(rows)


def _redact_changes(rows: list[Row], is_secret: bool) -> tuple[Row, ...]:
    return tuple(
        [
            (path, action, old and redact(old, path, is_secret), redact(new, path, is_secret))
            for path, action, old, new in rows[:MAX_CHANGES]
        ]
    )


# Refusals.


def _clean_text(pending: PendingRequest, text: str) -> str:
    if pending.is_secret:
        progress = pending.progress
        versions = [progress.old, progress.submitted, *(obj for _, _, obj in progress.steps)]
        text = redaction.hide_values(text, versions)
    return redaction.shorten(text, redaction.MAX_MESSAGE)


def _describe_refusal(pending: PendingRequest, response: Response) -> Record:
    stage, actor = pending.progress.current
    clean: Callable[[str], str] = partial(redaction.shorten, length=redaction.MAX_MESSAGE)
    if pending.is_secret and actor == DECODER:
        clean = redaction.hide_quoted_body
    elif actor.kind and actor.kind != "ResourceQuota":
        # The user's webhooks and policies can quote any value.
        clean = partial(_clean_text, pending)
    record = _describe_error(response, clean)
    if actor.kind == "webhook":
        record["reason"] = clean(str(record["reason"]))
    is_strict = pending.request.query.get("fieldValidation") == "Strict"
    if stage == Stage.DECODING and is_strict and (unknown := _list_unknown_fields(pending)):
        fields = unknown[: redaction.MAX_ITEMS]
        record["causes"] = tuple((field, "unknown field") for field in fields)
    return record


def _describe_error(response: Response, clean: Callable[[str], str]) -> Record:
    status = response.body if isinstance(response.body, dict) else EMPTY
    # A webhook writes its own Status, so nothing in it has a certain type.
    causes = get(status, "details", "causes")
    return {
        "reason": str(status.get("reason", "")),
        "message": clean(str(status.get("message", ""))),
        "causes": tuple(
            (str(get(cause, "field", default="")), clean(str(get(cause, "message", default=""))))
            for cause in (causes[: redaction.MAX_ITEMS] if isinstance(causes, list) else ())
        ),
    }
