"""Collect the controls of a view, and carry out the one that the user has chosen."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import nullcontext
from dataclasses import replace
from typing import TYPE_CHECKING, Any
from weakref import ref

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.records.actions import has_changes
from kubelab.explain.records.permissions import explain_review
from kubelab.explain.sentences import join_sentences
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls import pauses, remedies
from kubelab.views.core.controls.control import (
    Control,
    Refused,
    Value,
    format_value,
    iter_controls,
)
from kubelab.views.core.controls.journal import Journal, get_journal, get_terminal, run_command
from kubelab.views.core.controls.objects import list_selection_controls
from kubelab.views.core.controls.plain import add_plain_control
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.picture import Picture, Piece
from kubelab.views.core.frames.broken_links import list_mend_controls
from kubelab.views.core.kind import BY_CHAPTER, SWEEP
from kubelab.views.core.spoilers import hides_drawings
from kubelab.views.core.stepping import moves, outcome, search
from kubelab.views.core.stepping.verdicts import Verdict, find_verdict

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# Where an action runs if the view shows the past or a real cluster. By default, the user is asked.
COPY, NOW = "copy", "now"
MAX_ERROR_LENGTH = 2000
AHEAD = "(The cluster is ahead of the picture, so this output may show later steps.)\n"
OTHER_CLUSTER = (
    "kubectl now uses another cluster, which this view does not show. "
    "`kubectl config use-context kubelab` returns to the first one."
)
EARLIER_REQUEST = "That line sent no request for this view, which still shows the earlier one."
TOO_EARLY = "The cluster needs more time for this. Press End, and try again."
FOLLOWED = "This view follows a real cluster, which kubelab never changes."
NO_UNDO = "This change cannot be undone."


def is_exercise(cluster: ClusterLike) -> bool:
    """Check whether a preview would answer a question, or test a fix that is there to be found."""
    is_asked = get_desk(cluster).experiment or get_journal(cluster).is_task
    return bool(is_asked or hides_drawings(cluster))


def list_controls(view: View, frame: dict[str, Any] | None = None) -> list[Control]:
    """Return the view's own controls, followed by those of the selection and the workbench."""
    kind = view.kind
    if remedy := remedies.get_previewed_remedy(view):
        # The others would act on a cluster that lacks what the picture shows.
        own = [*list_mend_controls(view), *remedies.list_preview_controls(remedy)]
        return [*own, *view.outermost.list_shared_controls(view)]
    frame = frame or (view.inner if view.inner and view.inner.is_preview else view).frame
    if view.by == SWEEP:
        return kind.sweep.inputs(frame, view.options) if kind.sweep and kind.sweep.inputs else []
    controls = kind.controls(view, frame) if kind.controls else []
    selected: list[Control] = []
    if selection := view.desk.selection:
        selected = list_selection_controls(view, *selection)
        if kind.selection_controls:
            selected = kind.selection_controls(view, *selection, selected)
        if kind.related and not view.outermost.describe_tabs():
            selected = [*selected, *_offer_related_view(kind.related(view, *selection))]
    selected = [replace(one, place="selection") for one in selected]
    controls = [*controls, *list_mend_controls(view)]
    return [*controls, *selected, *view.outermost.list_shared_controls(view)]


def iter_shared_controls(view: View) -> Iterator[Control]:
    """Iterate over the controls that every tab has: those of the selection and the workbench."""
    selection = view.desk.selection
    yield from iter_controls(list_selection_controls(view, *selection) if selection else ())
    yield from iter_controls(view.outermost.list_shared_controls(view))


def _offer_related_view(related: tuple[str, Callable[[], View]] | None) -> list[Control]:
    if related is None:
        return []
    label = f"Open the {related[0]} view"
    return [Control("related", label, apply=lambda view, _: view.show_inside(related[1]()))]


def describe_controls(view: View, frame: dict[str, Any], picture: Picture) -> dict[str, object]:
    """Return the part of the header that describes the controls and the command line.

    The picture gets a plain drawing of each control that sits on it.
    """
    owner, preview = view.owner, frame.get("preview") or view.is_preview
    controls = list_controls(owner, frame)
    owner.drawn_controls = {one.name: one for one in iter_controls(controls)}
    rows: dict[str, list[dict[str, object]]] = {}
    for control in controls:
        if control.place == "unlisted":
            continue
        if control.at is None:
            rows.setdefault(control.place, []).append(control.to_json())
        elif position := _put_on_picture(control, picture):
            rows.setdefault("picture", []).append(control.to_json() | position)
    # The likeliest question comes first, and the rare controls last.
    rows.get("selection", []).sort(
        key=lambda one: (one.get("style") != "link", one["name"] == "selected-more")
    )
    has_commands = any(one.run is not None or one.hint for one in owner.drawn_controls.values())
    console = describe_console(
        owner, preview if isinstance(preview, str) else view.previewed_commands
    )
    if awaits_result(view, frame):
        console |= {"output": "", "error": "", "lines": 0}
    return {
        "controls": rows,
        "console": console if has_commands or owner.has_acted or owner.desk.experiment else None,
        "preview": bool(preview),
    }


def awaits_result(view: View, frame: Mapping[str, Any]) -> bool:
    """Check whether the picture has yet to come to the result of the last command."""
    sent_after = get_journal(view.owner.cluster).input_start.events
    return bool(frame.get("result_event", 0) > max(view.cursor.event, sent_after))


def describe_console(owner: View, preview: str) -> dict[str, object]:
    """Return the part of the header that describes the command line, Undo and Redo."""
    journal = get_journal(owner.cluster)
    journal.forget_rewound()
    output, error = journal.last_output.strip(), journal.last_error
    # The row ends with the error, if there is one, and not with the remarks that follow it.
    before, error_line, _ = output.rpartition(error.split("\n")[-1]) if error else ("", "", "")
    lines = (before + error_line or output).split("\n")
    return {
        "command": journal.last_command,
        "output": lines[-1][:200],
        "lines": len(output.splitlines()),
        "task_key": journal.task_key,
        "folder": journal.task_folder,
        "preview": preview,
        "error": error[-MAX_ERROR_LENGTH:] if error_line else "",
        "prompt": journal.prompt,
        "editor": journal.editor,
        "undo": journal.done[-1].checkpoint.label if journal.done else journal.undo_refusal,
        "redo": journal.undone[-1].checkpoint.label if journal.undone else "",
        "accepts_typing": journal.has_command_line,
        "copies": hasattr(owner.cluster, "terminal"),
    }


def _put_on_picture(control: Control, picture: Picture) -> dict[str, object]:
    """Draw a control's stand-in, and return its position, or nothing if its piece is missing."""
    key, dx, dy = control.at or ("", 0, 0)
    piece = picture.piece(key) if key else Piece("", 0, 0, "", w=picture.width)
    if piece is None:
        return {}
    at = round(piece.x + dx + (piece.w if dx < 0 else 0)), round(piece.y + dy), dx < 0
    if control.style == "piece":
        return {"at": at, "piece": key}
    add_plain_control(picture, control, *at)
    return {"at": at}


def find_control(view: View, name: str) -> Control | None:
    try:
        controls = list_controls(view)
    except Exception:
        # The workbench's controls work even in a tab that cannot be drawn.
        controls = view.outermost.list_shared_controls(view)
        if all(one.name != name for one in iter_controls(controls)):
            raise
    return next((one for one in iter_controls(controls) if one.name == name), None)


def use_control(view: View, name: str, value: Value) -> View:
    """Use a control, and return the view in which it took effect: in the past, a fork."""
    control = find_control(view, name) or Control(name, "")
    if control.run is None:
        where = apply_setting(view, control, value)
    else:
        needs_fork = view.is_past or getattr(view.cluster, "followed", False)
        where, _ = run_control(view, control, value, COPY if needs_fork else NOW)
    where.refresh()
    return where


def apply_setting(view: View, control: Control, value: Value) -> View:
    """Use a control that runs no command, and return the view that shows the result."""
    view.alert = ""
    if control.apply is not None:
        top = view.outermost
        control.call(control.apply, value, view)
        # The control may have replaced its own view with another tab.
        return view if view.outermost is top else top
    if view.kind.use is None:
        raise Misuse(f"the {view.kind.name} view has no control named {control.name!r} right now")
    text = json.dumps(control.fill_form(value)) if control.type == "form" else format_value(value)
    return view.kind.use(view, control.name, text)


def choose_target(view: View, where: str, *, needs_undo: bool = False) -> View:
    """Return the view whose cluster an action may change, or ask the user by raising Refused.

    A preview stays until there is an answer, because the answer repeats its button.
    """
    if where != COPY and getattr(view.cluster, "followed", False):
        raise Refused(FOLLOWED, ("Try it on a copy", COPY))
    if where not in (COPY, NOW):
        if needs_undo and not _can_undo(view):
            label = "Apply it in the present" if view.is_past else "Apply it anyway"
            raise Refused(NO_UNDO, ("Try it in a fork", COPY), (label, NOW))
        if view.is_past:
            offers = ("Do it in the present", NOW), ("Try it in a fork from here", COPY)
            raise Refused("You are looking at the past, which cannot be changed.", *offers)
    view.end_preview()
    return view.fork() if where == COPY else view


def _can_undo(view: View) -> bool:
    return not (view.cluster.history.is_served or get_journal(view.cluster).undo_refusal)


def may_change_cluster(view: View, line: str, *, in_notebook: bool) -> bool:
    """Check on a fork whether a typed line changes the cluster, or begins a command that can."""
    session = get_journal(view.cluster).get_session()
    if session is None or not session.is_idle or session.cluster is not view.cluster:
        return False
    try:
        trial = Journal(view.cluster.fork())
        trial.session = session.copy_for(view.cluster, trial.cluster)
        trial.type("feed", line, in_notebook=in_notebook, stops_clock=True)
    except (ValueError, TypeError):
        # Either there can be no fork to choose, or the line is refused wherever it runs.
        return False
    if not trial.session.is_idle:
        # The rest of a command has to go where its first line went, but a file has no past.
        return trial.editor is None or trial.has_sent(trial.entries[0].start)
    return has_changes(trial.cluster, len(view.cluster.trace))


def open_journal(view: View) -> Journal:
    """Return the journal of a view's cluster, which attributes the next action to that view."""
    journal = get_journal(view.cluster)
    journal.author = ref(view.outermost)
    return journal


def run_control(
    view: View, control: Control, value: Value, where: str, *, has_player: bool | None = None
) -> tuple[View, str]:
    """Run a control's commands. Return the view that they ran in, and any error that was kept.

    `has_player` says whether the page shows Step and End. It is None for a call from Python.
    """
    commands = control.build_commands(value)
    view = choose_target(view, where, needs_undo=control.name == "apply")
    if not commands:
        if control.type == "form":
            view.alert = "Nothing was changed, because these values are already set."
        return view, ""
    start, view.has_acted = len(view.cluster.trace), True
    journal, seen = open_journal(view), view.player.find_last_seen()

    def is_look() -> bool:
        if view.kind.stepper.has_one_request:
            return _keeps_request(view)
        return journal.was_look and not (control.seconds or control.then)

    lacks_player = has_player is False
    # A task that is opened again has to show the outcome too.
    with journal.deferring_changes() if lacks_player else nullcontext():
        try:
            with view.player.looking(is_look):
                error = journal.run(
                    commands, keeps_failure=control.keeps_failure, restore_view=remember_place(view)
                )
        except Refused as refusal:
            if journal.is_task and has_player and _works_after_end(view, commands):
                raise Refused(f"{refusal}\n{TOO_EARLY}") from None
            raise
        if is_look():
            _note_review(view, start)
            if not lacks_player:
                note_if_ahead(view, start)
            return view, error
        if control.seconds:
            view.cluster.run(control.seconds)
        if control.then is None:
            show_action(view, start)
        else:
            control.then(view.now(), start)
            view.position.is_stepping = False
        if has_changes(view.cluster, start):
            view.position.remember_passed(seen)
        if lacks_player:
            outcome.run_briefly(view)
            _catch_up(view)
    return view, error


def _works_after_end(view: View, commands: list[str]) -> bool:
    """Check on a fork whether refused commands succeed once the user has pressed End."""
    # A fork has no task, so it accepts what only the task's rules have refused.
    if search.has_ended(view.cluster) or _try_commands(view.cluster.fork(), commands):
        return False
    twin = view.copy_for(view.cluster.fork())
    # With this, `end` goes as far as the button does.
    twin.player.max_events = sys.maxsize
    return _try_commands(twin.end().cluster, commands)


def _try_commands(fork: ClusterLike, commands: list[str]) -> bool:
    """Run commands on a fork, and return whether all of them succeed."""
    terminal = get_terminal(fork)
    return not any(run_command(fork, terminal, command)[1] for command in commands)


def explain_stopped_clock(view: View) -> str:
    """Return why no time passes while the user types, or an empty string if it does."""
    experiment = view.desk.experiment
    if get_journal(view.cluster).has_running_clock:
        return ""
    if experiment and experiment.awaits_verdict(view):
        return pauses.UNANSWERED if experiment.is_open(view) else pauses.UNDECIDED
    if view.game and view.game.question:
        return pauses.UNANSWERED if view.game.is_open() else pauses.UNDECIDED
    return pauses.STEPPING if view.player.is_partway else ""


def type_input(
    view: View, kind: str, text: str | None, *, in_notebook: bool, has_player: bool = True
) -> bool:
    """Give the terminal an input and show its result. Return whether the output got a note."""
    journal, player, view.has_acted = open_journal(view), view.player, True
    seen, note = player.find_last_seen(), explain_stopped_clock(view)
    before_ns, was_over = view.cluster.world.now, moves.is_over(view)
    was_current = journal.current_cluster is view.cluster
    pane = view.outermost.task_pane
    pauses_after = not (has_player or pane is None or pane.has_only_terminal)

    def has_paused() -> bool:
        return bool(journal.input_start.ns > before_ns)

    with player.looking(lambda: (journal.was_look and not has_paused()) or _keeps_request(view)):
        journal.type(
            kind, text, in_notebook=in_notebook, stops_clock=bool(note), pauses_after=pauses_after
        )
    if not was_current or journal.current_cluster is not view.cluster:
        # The workbench goes along with kubectl, but a single view stays with its cluster.
        view.now()
        view.alert = "" if journal.current_cluster is view.cluster else OTHER_CLUSTER
        return False
    start = journal.input_start.events
    if _keeps_request(view):
        journal.screen += note
        return True
    if view.kind.stepper.has_one_request and not view.pinned:
        _show_request(view, start, has_player=has_player)
        return False
    has_effect, is_ahead = len(view.cluster.trace) > start, False
    has_reason = journal.was_look and has_player and _note_review(view, start)
    # A request through a forwarded port is a look, which leaves a user who is stepping in place.
    keeps_place = view.pinned or (journal.was_look and note)
    verdict = None if keeps_place or not _tells_story(view) else _find_verdict(view, journal)
    if verdict:
        player.show_verdict(verdict)
    elif has_effect and not journal.was_look:
        show_action(view, start)
        view.position.remember_passed(seen)
        # A command that waits, such as a drain, reports its progress up to the outcome.
        if has_player and journal.entries[-1].has_waited and "\n" in journal.last_output.strip():
            is_ahead = note_if_ahead(view, start)
    elif has_paused():
        player.pass_to_present(seen, was_over=was_over)
    elif journal.was_look and has_player:
        is_ahead = note_if_ahead(view, start)
    if pauses_after and not verdict and journal.entries[-1].kind == pauses.PAUSE:
        # Even if the action is the only chapter, the picture goes on to its ending or its wait.
        player.pass_to_present(None, was_over=False)
    elif not (has_player or verdict):
        _catch_up(view)
    has_gone_on = journal.entries[-1].has_waited or has_changes(view.cluster, start)
    if note and has_effect and not has_gone_on:
        journal.screen += note
        return True
    return is_ahead or has_reason


def _keeps_request(view: View) -> bool:
    """Check whether a question's request stays in the picture, as it does until the verdict."""
    experiment = view.desk.experiment
    return bool(
        view.kind.stepper.has_one_request and experiment and experiment.awaits_verdict(view)
    )


def _show_request(view: View, start: int, *, has_player: bool) -> None:
    """Turn to the request that a typed line has sent, even if it only reads."""
    view.now()
    if view.stops.next(start):
        if has_player:
            show_action(view, start)
    elif view.stops.ids:
        view.alert = EARLIER_REQUEST


def _catch_up(view: View) -> None:
    """Show the present, on a page that has no buttons with which to step there."""
    if view.position.is_behind_cluster:
        view.player.pass_to_present(None, was_over=False)


def _find_verdict(view: View, journal: Journal) -> Verdict | None:
    session, entry = journal.get_session(), journal.entries[-1]
    # A line that has let time pass was typed for what happens meanwhile.
    is_prompt = entry.kind == "feed" and not entry.has_waited
    attempt = session.last_attempt if session and session.is_idle and is_prompt else None
    return find_verdict(view.cluster, journal.input_start.events, attempt, journal.last_error)


def _note_review(view: View, start: int) -> bool:
    """Explain the answer of `kubectl auth can-i` below it, because a look has no story."""
    journal = get_journal(view.cluster)
    reason = "" if journal.is_task else explain_review(view.cluster, start)
    if reason:
        journal.screen += f"({join_sentences([reason])})\n"
    return bool(reason)


def note_if_ahead(view: View, start: int) -> bool:
    """After a command that began at an event, say so if it may have seen more than the picture."""
    is_ahead = len(view.cluster.trace) > start and view.position.is_behind_cluster
    if is_ahead:
        get_journal(view.cluster).screen += AHEAD
    return is_ahead


def _tells_story(view: View) -> bool:
    return (view.by == BY_CHAPTER or view.follows_story) and not view.cluster.history.is_served


def show_action(view: View, start: int) -> None:
    """Show the beginning of the story that an action has started after the event `start`."""
    with view.player.moving():
        view.player.go_to_present()
        if _tells_story(view) and (beginning := moves.find_beginning(view, start)):
            view.player.go(beginning, is_news=True)
            view.player.is_fresh = True
        view.position.is_stepping = False


def remember_place(view: View) -> Callable[[], None]:
    """Return a function that puts a view back where it is now, once its cluster is restored."""
    options = dict(view.options)
    restore_position = view.player.remember()

    def restore() -> None:
        view.options = options
        view.forget_trace()
        restore_position()

    return restore
