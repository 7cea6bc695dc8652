"""Open the API server view, and connect its parts to the player."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import cast

from kubelab.api import references
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import ApiError
from kubelab.explain.captions import Caption
from kubelab.sim.interface import notices
from kubelab.sim.kernel import Event
from kubelab.views.api_server_view.choice import Choice, Target, choose_request, find_display
from kubelab.views.api_server_view.drawing import draw
from kubelab.views.api_server_view.frame import Stop, build_empty_frame, list_stops
from kubelab.views.api_server_view.model import REQUEST, RESPONSE, WATCHES, Frame
from kubelab.views.core.arguments import Misuse, require_cluster
from kubelab.views.core.controls.control import Control
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import lock_of
from kubelab.views.core.frames.account import Account, Component
from kubelab.views.core.frames.words import Table, Words
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.quiz import Question, Quiz
from kubelab.views.core.stepping.stages import Stages
from kubelab.views.core.stepping.steppers import RequestStepper
from kubelab.views.core.view import Kind, View

Options = Mapping[str, object]

NOTHING_NEW = "You have sent no request since the previous view or fork."
# None of these changes the cluster, so each can be tried again and again.
EXAMPLES = {
    "dry-run": ("Create a pod as a dry run", "kubectl run example --image=nginx --dry-run=server"),
    "list": ("List the pods", "kubectl get pods"),
    "list-as": ("List the pods as another user", "kubectl get pods --as=guest"),
}


def api_server(
    cluster: ClusterLike,
    what: references.NameOrObject | None = None,
    namespace: str | None = None,
    *,
    by: str | None = None,
    play: bool = False,
    projector: bool = False,
) -> View:
    """Follow one request through the API server, and show who changes or refuses its object.

    The view shows your latest request. If that came with others, or made a controller create pods,
    it prefers one that was refused, and then one that a LimitRange, a policy or a webhook changed.

    In a task or an exam, it shows only your own requests, and names no binding or admission object
    that the response does not.

    To follow another request, type its command. The view also switches to a read. To see the fields
    that are folded, call `print(view)`, whose last table lists up to 100 changes. A Secret's values
    stay hidden.

    Lists come from etcd here, but a real server normally answers them from its watch cache.

    Args:
        cluster: The cluster.
        what: Choose only among the requests for this object, such as `pod/hello`.
        namespace: The namespace of the object, if its name does not include one.
        by: The size of a step. `message`, `chapter` and the default go stage by stage, `decision`
            joins the stages that run without a wait, and `outcome` shows only the response.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.api_server(c, "pod/client").back()
    """
    with lock_of(require_cluster(cluster, KIND.name)):
        target = None if what is None else _parse_target(cluster, what, namespace)
        request = choose_request(cluster, target)
        options = {"target": target, "request": request}
        # A cell may seem to send a request, as with --dry-run=client, although it does not.
        is_old = request and find_display(cluster, len(cluster.trace) + 1) > request.last
        if is_old and not target and notices.is_called_by_user():
            options["earlier_request"] = request
        view = View(
            cluster, KIND, options, by=by, python_by=BY_CHAPTER, play=play, projector=projector
        )
        view.player.narrow = _choose_again
    return view


def _parse_target(
    cluster: ClusterLike, what: references.NameOrObject, namespace: str | None
) -> Target:
    try:
        reference = references.parse(cluster.moment(), what, namespace)
    except (ApiError, ValueError) as error:
        raise Misuse(str(error)) from None
    return Target(reference.kind.kind, reference.namespace, reference.name)


def _choose_again(view: View) -> Options:
    return {"request": choose_request(view.cluster, view.options["target"])}


def _list_stops(cluster: ClusterLike, options: Options) -> list[Stop]:
    return list_stops(cluster, cast("Choice | None", options["request"]))


def make_stop_filter(cluster: ClusterLike, by: str, options: Options) -> Callable[[Event], bool]:
    stops = _list_stops(cluster, options)
    events = {one.event for one in (stops[-1:] if by == "outcome" else stops)}
    return lambda event: event.id in events


def get_stages(cluster: ClusterLike, event: Event, options: Options) -> Stages:
    stops = [one for one in _list_stops(cluster, options) if one.event == event.id]
    is_waiting = any(row["state"] == "waiting" for one in stops[-1:] for row in one.frame["rows"])
    is_answer = any(one.frame["status"] for one in stops) and not is_waiting
    return Stages(options["request"], [one.label for one in stops], is_answer=is_answer)


def _count_shown(stops: list[Stop], cursor: Cursor) -> int:
    parts = sum(one.event == cursor.focus for one in stops)
    return sum(one.event < cursor.focus for one in stops) + min(parts, cursor.part + 1)


def build_frame(cluster: ClusterLike, cursor: Cursor, options: Options) -> Frame:
    stops = _list_stops(cluster, options)
    if count := _count_shown(stops, cursor):
        frame = stops[count - 1].frame.copy()
        if count == len(stops) and options.get("earlier_request") == options["request"]:
            frame["why"] = f"{frame['why']} {NOTHING_NEW}".strip()
        return frame
    frame = build_empty_frame(cluster, cast("Target | None", options["target"]))
    if stops:
        frame["title"], frame["why"] = "The request is still to come", "Press Step to follow it."
    return frame


def give_account(view: View, cursor: Cursor) -> Account:
    """Tell a moment that is none of the request's steps, which are all that the view shows."""
    ending = cursor.chapter.ending if cursor.chapter else None
    is_refused = ending is not None and ending.headline is ending.change
    return Account("The API server has no request of yours to show here", tells_ending=is_refused)


def explain_end(cluster: ClusterLike, options: Options) -> str:
    if options["request"]:
        return "This is the request's last step. Send another request, or press Replay."
    return "There is no request to step through."


def describe_frame(frame: Frame) -> Words:
    panel, caption = frame["panel"], Caption(frame["title"], frame["why"], frame["is_failure"])
    stages = [(one["label"], one["state"] or "not run", one["note"]) for one in frame["rows"]]
    evidence = [(one["text"], one["tag"]) for one in panel["lines"]]
    for entry in panel["entries"]:
        label, *values = entry["cells"]
        named = [f"{a}: {b}" for a, b in zip(panel["columns"][1:], values, strict=False)]
        evidence.append((label, "; ".join(filter(None, [*(named or values), entry["state"]]))))
    tables = (
        Table("Stages", ("Stage", "Result", "Note"), tuple(stages)),
        Table(panel["title"], ("Item", "Detail"), tuple(evidence)),
        Table("Changes", ("Field", "Value", "Change", "By"), tuple(map(tuple, frame["changes"]))),
    )
    request = f"{frame['sender']}: {frame['method']} {frame['path']}" if frame["method"] else ""
    parts = (
        request,
        frame["server"],
        frame["status"],
        caption.title,
        panel["error"],
        panel["note"],
    )
    return Words(
        " ".join(f"{one.rstrip('.')}." for one in parts if one),
        actor="you" if frame["stage"] == REQUEST else "api",
        tables=tuple(one for one in tables if one.rows),
        result=caption,
    )


def list_controls(view: View, frame: Options) -> list[Control]:
    return [
        Control(name, label, run=command, keeps_failure=True)
        for name, (label, command) in EXAMPLES.items()
    ]


def ask_next_stage(view: View) -> Question | None:
    stops = _list_stops(view.cluster, view.options)
    for stop in stops[_count_shown(stops, view.cursor) :][:1]:
        if stop.frame["stage"] not in ("", REQUEST, RESPONSE, WATCHES):
            text = f"{stop.label} comes next. Does the request get through?"
            return Question(stop.frame["stage"], text, ("Yes", "No"))
    return None


def read_answer(view: View, question: Question) -> str | None:
    rows = build_frame(view.cluster, view.cursor, view.options)["rows"]
    state = next(one["state"] for one in rows if one["stage"] == question.key)
    return "Yes" if state == "passed" else "No"


# The player handles every view's frame as a plain dictionary.
KIND = Kind(
    "api_server",
    lambda frame: "API server",
    lambda cluster, cursor, options: dict(build_frame(cluster, cursor, options)),
    lambda frame, width: draw(cast(Frame, frame), width),
    lambda frame: describe_frame(cast(Frame, frame)),
    make_stop_filter,
    lambda cluster, event, options: len(get_stages(cluster, event, options).labels),
    controls=list_controls,
    play=Quiz(ask_next_stage, read_answer),
    explain_end=explain_end,
    stages=get_stages,
    stepper=RequestStepper,
    component=Component(("apiserver",), give_account),
)
