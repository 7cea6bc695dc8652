"""Handle the page's messages about controls, the command line, Undo and Redo."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from typing import TYPE_CHECKING, Any

from kubelab.explain.story import find_latest_start
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls import dispatch, edited_texts, long_wait
from kubelab.views.core.controls.cell import format_cell
from kubelab.views.core.controls.control import Control, Refused, Value
from kubelab.views.core.controls.journal import Journal, get_journal
from kubelab.views.core.stepping import outcome
from kubelab.views.core.widgets.editing import close_editor

if TYPE_CHECKING:
    from kubelab.views.core.view import View
    from kubelab.views.core.widgets.widget import LiveView

Content = dict[str, Any]

# The command line has room for about this many characters of a command and its output.
LINE_LENGTH = 95
NOT_DOWNLOADED = "The manifest was not downloaded. Open its URL in your browser, and copy its text."


def on_control(live: LiveView, content: Content) -> None:
    """Use a control. In the phases `open`, `hint` and `drag`, the cluster does not change."""
    view, name, phase = live.view.owner, str(content.get("name")), content.get("phase")
    value: Value = content.get("value", "")
    # During a drag, the control that was just drawn saves computing the frame a second time.
    control = view.drawn_controls.get(name) if phase else None
    control = control or dispatch.find_control(view, name)
    if control and control.run is not None and phase == "open" and _is_in_past_of_task(live):
        # A form has to offer the present values, or it would overwrite later changes.
        control = dispatch.find_control(view.now(), name)
    if control is None:
        raise Misuse("That control no longer applies, because the cluster has changed.")
    if phase in ("open", "hint"):
        live.reply["hint"] = control.describe(value)
        if phase == "open":
            fields = [field.to_json() for field in control.list_fields()]
            live.reply["form"] = control.to_json() | {"fields": fields}
            editor = edited_texts.find_form_editor(view, control)
            live.reply |= edited_texts.take_undone(view, editor)
        return
    if control.run is None:
        live.show_result(dispatch.apply_setting(view, control, value))
    elif phase == "drag":
        view.preview(control.build_commands(value), control.seconds)
    else:
        run_control(live, control, content)
    live.reply["used"] = name


def _is_in_past_of_task(live: LiveView) -> bool:
    # The playground's tasks have no pane. They still ask, because old links replay the answer.
    view = live.view.owner
    return bool(live.root.task_pane and get_journal(view.cluster).is_task and view.is_past)


def run_control(live: LiveView, control: Control, content: Content) -> None:
    value, where = content.get("value", ""), str(content.get("where", ""))
    if not where and _is_in_past_of_task(live):
        # Only the present counts in a task, and typed commands go there too.
        where = dispatch.NOW
    if isinstance(control.run, str) and _begin_long_wait(live, control.run, where):
        return
    owner = live.view.owner
    edited = edited_texts.find_text(owner, control, value)
    # The entries of a submenu have no place of their own.
    is_in_menu = control.place == "selection" or control.name.startswith("selected-")
    with nullcontext() if is_in_menu else _clearing_selection(owner):
        view, error = dispatch.run_control(
            owner, control, value, where, has_player=content.get("has_player", True)
        )
    live.show_result(view)
    live.reply["shows_output"] = control.shows_output
    if edited:
        edited_texts.note_applied(view, edited)
    if control.applies:
        live.reply["applied"] = control.applies
    if error and not dispatch.awaits_result(view, view.frame):
        live.report_refusal(error, content)


@contextmanager
def _clearing_selection(view: View) -> Iterator[None]:
    """Clear an earlier click if the block begins a story, which has a subject of its own."""
    start, click = find_latest_start(view.cluster), view.desk.click
    yield
    if find_latest_start(view.cluster) != start and view.desk.click is click:
        view.desk.selection = None


def on_type(live: LiveView, content: Content) -> None:
    """Pass a line or a key to the terminal."""
    session = get_journal(live.view.owner.cluster).get_session()
    if session and content.get("kind") == "close_editor":
        live.reply |= close_editor(session, content, lambda: _type(live, content))
        live.refresh()
    else:
        _type(live, content)


def _type(live: LiveView, content: Content) -> None:
    view, text = live.view.owner, content.get("text")
    is_line = content.get("kind") == "feed" and get_journal(view.cluster).has_command_line
    if is_line and _begin_long_wait(live, str(text), str(content.get("where", dispatch.NOW))):
        return
    is_open_choice = is_line and "where" not in content and _needs_choice(live, str(text))
    where = "" if is_open_choice else str(content.get("where", dispatch.NOW))
    view = dispatch.choose_target(view, where)
    journal = get_journal(view.cluster)
    missed_downloads = _count_missed_downloads(journal)
    kind, text = str(content.get("kind")), None if text is None else str(text)
    story_start, editor = find_latest_start(view.cluster), edited_texts.find_kubectl_editor(view)
    with _clearing_selection(view):
        has_note = dispatch.type_input(
            view,
            kind,
            text,
            in_notebook=live.in_notebook,
            has_player=content.get("has_player", True),
        )
    if editor and text and kind == "close_editor" and not journal.was_look:
        edited_texts.note_applied(view, edited_texts.EditedText(editor, text))
    live.reply |= edited_texts.take_undone(view, edited_texts.find_kubectl_editor(view))
    # A command that never reaches the cluster leaves the open output in place.
    has_effect = len(view.cluster.trace) != journal.input_start.events
    live.show_result(view)
    journal.run_requests()
    if _count_missed_downloads(journal) > missed_downloads:
        _offer_paste_box(live)
    output = journal.last_output.strip()
    is_long = has_note or "\n" in output or len(journal.last_command + output) > LINE_LENGTH
    live.reply["has_output"] = bool(output)
    live.reply["is_change"] = find_latest_start(view.cluster) != story_start
    if is_long or has_effect:
        live.reply["shows_output"] = is_long


def _needs_choice(live: LiveView, line: str) -> bool:
    """Check for a change that is typed in the past. A look simply reads the present."""
    view = live.view.owner
    if not view.is_past or view.cluster.followed or get_journal(view.cluster).is_task:
        return False
    return dispatch.may_change_cluster(view, line, in_notebook=live.in_notebook)


def _count_missed_downloads(journal: Journal) -> int:
    session = journal.get_session()
    return session.missed_downloads if session else 0


def _offer_paste_box(live: LiveView) -> None:
    if dispatch.find_control(live.view.owner, "add-manifest"):
        request = {"command": "control", "name": "add-manifest", "phase": "open"}
        live.report_refusal(Refused(NOT_DOWNLOADED, ("Paste a manifest", "")), request)


def _begin_long_wait(live: LiveView, line: str, where: str) -> bool:
    """Begin to wait, or return False if the line is anything but a long wait."""
    view = live.view.owner
    if not long_wait.parse_long_wait(get_journal(view.cluster), line):
        return False
    view = dispatch.choose_target(view, where)
    view.has_acted = True
    live.wait = long_wait.LongWait(dispatch.open_journal(view), line, dispatch.remember_place(view))
    live.show_result(view)
    _continue_wait(live, long_wait.FIRST_SLICE_EVENTS)
    return True


def on_wait(live: LiveView, content: Content) -> None:
    """Continue a long wait. The page asks again until it is over."""
    _continue_wait(live, long_wait.SLICE_EVENTS)


def _continue_wait(live: LiveView, events: int) -> None:
    if live.wait is not None:
        if not live.wait.advance(events):
            live.wait = None
        live.view.owner.now()
    live.refresh()


def on_continue(live: LiveView, content: Content) -> None:
    """Let a task's cluster go on, and record the time that has passed."""
    view = live.view.owner
    view.end_preview()
    with get_journal(view.cluster).deferring_changes():
        outcome.run_pending(view)


def on_complete(live: LiveView, content: Content) -> None:
    journal = get_journal(live.view.owner.cluster)
    live.reply["completion"] = {}
    if journal.has_command_line and not journal.cluster.followed:
        if session := journal.get_session():
            live.reply["completion"] = session.complete(str(content.get("text", "")))._asdict()


def on_check(live: LiveView, content: Content) -> None:
    """Find the errors in the editor's text. `name` is the control that has opened the editor."""
    text, replaces = str(content.get("text", "")), content.get("name") == "selected-yaml"
    control = live.view.owner.drawn_controls.get(str(content.get("name")))
    if control and control.check:
        errors = control.check(text)
    else:
        journal = get_journal(live.view.owner.cluster)
        session = None if getattr(journal.cluster, "followed", False) else journal.get_session()
        errors = session.check_manifest(text, replaces=replaces) if session else []
    live.reply["checked"] = {"text": text, "errors": errors}


def on_undo_or_redo(live: LiveView, content: Content) -> None:
    view, where = live.view.owner, content.get("where")
    journal, is_undo = dispatch.open_journal(view), content["command"] == "undo"
    view.end_preview()
    actions = journal.done if is_undo else journal.undone
    if where == dispatch.COPY and actions:
        live.show_result(view.open_twin(actions[-1].checkpoint.cluster.fork()))
    else:
        move = journal.undo if is_undo else journal.redo
        move(force=where == dispatch.NOW, restore_view=dispatch.remember_place(view))
        moved = journal.undone[-1] if is_undo else journal.done[-1]
        edited_texts.note_move(view, moved, is_undo=is_undo)
        view.desk.refresh()


def on_copy(live: LiveView, content: Content) -> None:
    view = live.view.owner
    passages = view.desk.experiment.list_passages(view) if view.desk.experiment else []
    live.reply["cell"] = format_cell(get_journal(view.cluster), passages)
