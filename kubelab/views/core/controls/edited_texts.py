"""Give a text back to its editor when the action that applied it is undone."""

from __future__ import annotations

import re
from collections import deque
from typing import TYPE_CHECKING, NamedTuple

from kubelab.views.core.controls.control import Control, Value
from kubelab.views.core.controls.journal import MAX_UNDO_STEPS, Action, Mark, get_journal

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# A file's name, a control's name or an object's UID, and the object that the control edits, if any.
type Editor = tuple[str, tuple[str, str] | None]

UID_LINE = re.compile(r'^ +"?uid"?: .*', re.MULTILINE)


class EditedText(NamedTuple):
    editor: Editor
    text: str


class _EditedTexts:
    """A cluster's applied texts with the start of their actions, and those that were undone."""

    def __init__(self) -> None:
        self.applied: deque[tuple[Mark, EditedText]] = deque(maxlen=MAX_UNDO_STEPS)
        self.undone: dict[Editor, tuple[Mark, str]] = {}


def find_text(view: View, control: Control, value: Value) -> EditedText | None:
    """Return the text from an editor that a control is about to apply."""
    if control.applies:
        file, text = control.applies
        return EditedText((file, None), text)
    if (area := _find_area(control)) is None or isinstance(value, str) or area.name not in value:
        return None
    return EditedText(_identify_editor(view, control, area), str(value[area.name]))


def note_applied(view: View, edited: EditedText) -> None:
    """Record the text of the latest action."""
    if done := get_journal(view.cluster).done:
        view.cluster.caches.of(_EditedTexts).applied.append((done[-1].start, edited))


def note_move(view: View, action: Action, *, is_undo: bool) -> None:
    """Set an action's text aside after Undo, and drop it again after Redo."""
    texts = view.cluster.caches.of(_EditedTexts)
    for start, (editor, text) in texts.applied:
        if start is action.start and is_undo:
            texts.undone[editor] = start, text
        elif start is action.start:
            texts.undone.pop(editor, None)


def take_undone(view: View, editor: Editor | None) -> dict[str, object]:
    """Return the part of a reply that hands an undone text to the browser, which then keeps it."""
    texts: _EditedTexts = view.cluster.caches.of(_EditedTexts)
    if editor not in texts.undone:
        return {}
    start, text = texts.undone.pop(editor)
    # After another change, the text could overwrite it, so the editor only offers the text.
    is_current = not get_journal(view.cluster).has_changes(start.inputs)
    return {"undone": {"text": text, "is_current": is_current}}


def find_form_editor(view: View, control: Control) -> Editor | None:
    area = _find_area(control)
    return _identify_editor(view, control, area) if area else None


def find_kubectl_editor(view: View) -> Editor | None:
    """Identify an open `kubectl edit` by its object, because its file has a new name each time."""
    path, text = get_journal(view.cluster).editor or ("", "")
    uid = UID_LINE.search(text) if "/kubectl-edit-" in path else None
    return (uid[0], None) if uid else None


def _find_area(control: Control) -> Control | None:
    fields = control.list_fields() if control.type == "form" else ()
    return next((one for one in fields if one.type == "area"), None)


def _identify_editor(view: View, control: Control, area: Control) -> Editor:
    if area.file:
        return area.file[0], None
    return control.name, view.desk.selection if control.name.startswith("selected-") else None
