"""Give a text back to its editor when the action that applied it is undone."""

from __future__ import annotations

from collections import deque
from typing import TYPE_CHECKING, NamedTuple

from kubelab.views.core.controls.control import Control, Value
from kubelab.views.core.controls.journal import MAX_UNDO_STEPS, Action, Mark, get_journal

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# The name of a file or a control, and the object that the control edits, if any.
type Editor = tuple[str, tuple[str, str] | None]


class EditedText(NamedTuple):
    editor: Editor
    text: str


class _EditedTexts:
    """A cluster's applied texts with the start of their actions, and those that were undone."""

    def __init__(self) -> None:
        self.applied: deque[tuple[Mark, EditedText]] = deque(maxlen=MAX_UNDO_STEPS)
        self.undone: dict[Editor, str] = {}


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
            texts.undone[editor] = text
        elif start is action.start:
            texts.undone.pop(editor, None)


def take_undone(view: View, control: Control) -> str | None:
    """Return an undone text for the editor that opens. From then on, the browser keeps it."""
    if (area := _find_area(control)) is None:
        return None
    texts: _EditedTexts = view.cluster.caches.of(_EditedTexts)
    return texts.undone.pop(_identify_editor(view, control, area), None)


def _find_area(control: Control) -> Control | None:
    fields = control.list_fields() if control.type == "form" else ()
    return next((one for one in fields if one.type == "area"), None)


def _identify_editor(view: View, control: Control, area: Control) -> Editor:
    if area.file:
        return area.file[0], None
    return control.name, view.desk.selection if control.name.startswith("selected-") else None
