"""Turn the chosen request into its steps. They are built once, so that Step only has to draw."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.credentials.users import MASTERS
from kubelab.api.rest import format_status
from kubelab.explain.captions import Caption
from kubelab.explain.records.passages import Access, Passage, Refusal, read_passage
from kubelab.explain.sentences import shorten_note
from kubelab.sim.kernel import Event
from kubelab.sim.records.passages import CACHE, DROPPED, Outcome, Stage, format_field
from kubelab.views.api_server_view import access, stages
from kubelab.views.api_server_view.choice import Choice, Target
from kubelab.views.api_server_view.marks import list_marks
from kubelab.views.api_server_view.model import (
    REQUEST,
    RESPONSE,
    ROWS,
    WATCHES,
    Frame,
    Row,
    Scene,
    make_panel,
)
from kubelab.views.api_server_view.refusals import tell_refusal
from kubelab.views.api_server_view.responses import tell_response
from kubelab.views.core.drawing.evidence import cite
from kubelab.views.core.inspection.request_names import (
    UNNAMED,
    YOU,
    format_tag,
    hide_actor,
    name_actor,
    name_sender,
)
from kubelab.views.core.inspection.yaml_lines import format_value
from kubelab.views.core.spoilers import hides_drawings

MAX_CACHED_REQUESTS, MAX_LISTED_CHANGES, MAX_LISTED_LENGTH = 8, 100, 40
# These stages are rare, and take the row of the one that they replace.
STAND_INS = {
    Stage.DECODING: Stage.DEFAULTS,
    Stage.MERGING: Stage.DEFAULTS,
    Stage.PROXY: Stage.STORAGE,
}
UNWRITTEN = {Outcome.DRY_RUN: "skipped in a dry run", Outcome.UNCHANGED: "nothing to write"}
NETWORK_ERRORS = {
    "refused": "The connection was refused, so no stage has seen the request.",
    "timeout": "The request timed out.",
    "closed": "The connection was closed before a response came.",
}


class Stop(NamedTuple):
    """A step, with the event in which it happened and its label on the time track."""

    event: int
    label: str
    frame: Frame


class _Cache:
    def __init__(self) -> None:
        self.stops: dict[Choice, tuple[object, list[Stop]]] = {}


def list_stops(cluster: ClusterLike, choice: Choice | None) -> list[Stop]:
    trace = cluster.trace
    if choice is None or choice.first <= trace.begins or choice.last > len(trace):
        return []
    first, last = trace[choice.first - 1], trace[choice.last - 1]
    # After a rewind, the same IDs can belong to other events.
    known, version = cluster.caches.of(_Cache).stops, (first, last, hides_drawings(cluster))
    if choice not in known or known[choice][0] != version:
        if len(known) >= MAX_CACHED_REQUESTS:
            known.clear()
        passage = read_passage(cluster, *choice)
        stops = _iter_stops(cluster, passage) if passage else _iter_unrecorded(first, last)
        known[choice] = version, list(stops)
    return known[choice][1]


def build_empty_frame(cluster: ClusterLike, target: Target | None) -> Frame:
    caption = Caption("You have not sent a request yet", "Run a kubectl command to follow it here.")
    if cluster.history.followed:
        why = "kubelab sees what a real cluster stores, but not what its API server does."
        caption = Caption("No requests are recorded for a followed cluster", why)
    elif target:
        why = "The API server records your requests, those of pods, refusals and new pods."
        caption = Caption(f"No request for {target.kind} {target.name} is recorded so far", why)
    note = (
        "A request passes through these stages from top to bottom, unless one of them refuses it."
    )
    return _build_frame(Scene(caption, make_panel("Inside the API server", note=note)))


def _build_frame(scene: Scene, start: Event | None = None, sender: str = "") -> Frame:
    return Frame(
        sender=sender.removeprefix("The "),
        server="",
        method=start.detail["method"] if start else "",
        path=start.detail["path"] if start else "",
        status="",
        is_refused=False,
        stage="",
        rows=[Row(stage=stage, label=label, note="", state="") for stage, label in ROWS.items()],
        panel=scene.panel,
        changes=[],
        title=scene.caption.title,
        why=scene.caption.why,
        is_failure=scene.caption.is_failure,
        facts=[cite(start, "method"), cite(start, "path")] if start else [],
    )


def _iter_unrecorded(sent: Event, last: Event) -> Iterator[Stop]:
    if sent.verb != "ask":
        return
    why = "It has not reached kubelab's built-in API server, the only one that records its stages."
    caption = Caption("Nothing was recorded for this request", why)
    if reason := last.detail.get("why"):
        why = NETWORK_ERRORS.get(reason, f"The connection failed: {reason}.")
        caption = Caption("No API server answered the request", why, is_failure=True)
    frame = _build_frame(Scene(caption, make_panel("No stages to show", note=why)), sent, YOU)
    frame["status"], frame["is_refused"] = "no response" if reason else "", bool(reason)
    yield Stop(last.id, "Request", frame)


def _iter_stops(cluster: ClusterLike, passage: Passage) -> Iterator[Stop]:
    if hides_drawings(cluster):
        passage = _hide_causes(passage)
    start, sender = cluster.trace[passage.events[0] - 1], name_sender(cluster, passage)
    scenes = list(_iter_scenes(cluster, passage, sender))
    marks = list_marks(passage, passage.steps)[:MAX_LISTED_CHANGES]
    rows: dict[str, Row] = {}
    event, changes = start.id, list[list[str]]()
    for stage, scene in scenes:
        frame, label = _build_frame(scene, start, sender), _label_stage(passage, stage)
        row = frame["stage"] = STAND_INS.get(stage, stage)
        rows[row] = Row(stage=row, label=label, note=scene.note, state=scene.state)
        event = max(event, passage.stages.get(stage, 0))
        if scene is scenes[-1][1]:
            event = passage.events[-1]
            frame["status"] = _format_result(passage)
            frame["is_refused"] = scene.caption.is_failure
            if note := UNWRITTEN.get(passage.outcome):
                rows[Stage.STORAGE] = Row(stage=Stage.STORAGE, label="etcd", note=note, state="")
        for (path, action, old, new), _, actor, *_ in (one for one in marks if one.stage == stage):
            value = shorten_note(format_value(old if action == DROPPED else new), MAX_LISTED_LENGTH)
            changes.append([format_field(path), value, action, format_tag(actor)])
        frame["rows"] = [rows.get(one["stage"], one) for one in frame["rows"]]
        if passage.subresource == "eviction":
            # The budget is checked after both admission stages, and its row is Validation's.
            at = list(ROWS).index(Stage.VALIDATION)
            frame["rows"].insert(at + 1, frame["rows"].pop(at))
        frame["changes"] = list(changes)
        frame["server"] = passage.server if "apiserver-2" in cluster.world.components else ""
        yield Stop(event, label, frame)


def _format_result(passage: Passage) -> str:
    if passage.review:
        # The review's own status is 201 Created, whatever it says.
        return f"allowed: {str(passage.review.is_allowed).lower()}"
    return format_status(passage.code) if passage.code else "no response"


def _label_stage(passage: Passage, stage: str) -> str:
    if stage == Stage.STORAGE and passage.steps[-1].actor == CACHE:
        return "Watch cache"
    if stage == Stage.VALIDATION and passage.subresource == "eviction":
        return "Eviction check"
    return ROWS.get(stage, stage.capitalize())


def _iter_scenes(
    cluster: ClusterLike, passage: Passage, sender: str
) -> Iterator[tuple[str, Scene]]:
    yield REQUEST, stages.tell_request(passage, sender)
    decision, unfinished = passage.access, passage.refusal or passage.waiting
    ends = {step.stage: at + 1 for at, step in enumerate(passage.steps)}
    for stage, end in ends.items():
        is_unwritten = stage == Stage.STORAGE and passage.method != "GET" and not passage.revision
        if is_unwritten or (unfinished and stage == unfinished.stage):
            continue
        if stage == Stage.AUTHENTICATION and decision:
            yield stage, access.tell_authentication(passage, decision)
        elif stage == Stage.AUTHORIZATION and decision:
            yield stage, access.tell_authorization(decision, is_review=bool(passage.review))
        elif stage in stages.TELLERS:
            yield stage, stages.TELLERS[stage](passage, passage.steps[:end])
    if passage.refusal:
        yield passage.refusal.stage, tell_refusal(cluster, passage, passage.refusal)
    elif passage.code and decision:
        if passage.outcome and (watches := stages.tell_watches(cluster, passage)):
            yield WATCHES, watches
        yield RESPONSE, tell_response(passage, decision)
    else:
        yield unfinished.stage if unfinished else RESPONSE, _tell_wait(passage)


def _tell_wait(passage: Passage) -> Scene:
    why = ""
    if step := passage.waiting:
        peers = {Stage.STORAGE: "etcd", Stage.PROXY: "another component"}
        why = f"It was last waiting for {peers.get(step.stage) or name_actor(step.actor)}."
    caption = Caption("The API server has not answered the request", why, is_failure=True)
    return Scene(caption, make_panel("No response", note=why), "waiting", "waiting")


def _is_named_in_response(refusal: Refusal) -> bool:
    # A LimitRange is never named, although its name may be a word of the message, such as `memory`.
    texts = refusal.message, *(one.message for one in refusal.causes)
    return refusal.actor.kind != "LimitRange" and any(refusal.actor.name in one for one in texts)


def _hide_causes(passage: Passage) -> Passage:
    """Leave out the bindings and admission objects that the response itself does not name."""

    def hide(decision: Access | None) -> Access | None:
        if decision is None or decision.reason == MASTERS:
            return decision
        return decision._replace(grants=(), reason="")

    refusal = passage.refusal
    if refusal and refusal.actor.kind and not _is_named_in_response(refusal):
        refusal = refusal._replace(actor=UNNAMED._replace(part=refusal.actor.part))
    return passage._replace(
        access=hide(passage.access),
        review=hide(passage.review),
        steps=tuple(map(hide_actor, passage.steps)),
        refusal=refusal,
        waiting=None,
    )
