"""`%%experiment`: a question whose commands are the lines of a notebook cell.

The cell may leave out the question's waits, and its files are found beside the notebook. A cell
that does anything else than the question runs without a prediction or a verdict.
"""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from kubelab.learn.packs import scripts
from kubelab.learn.packs.items import Item, Script, ScriptCommand
from kubelab.learn.packs.source import PackError
from kubelab.learn.whatif import menu
from kubelab.learn.whatif.experiment import open_question
from kubelab.learn.whatif.files import expand_words
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.view import View

USAGE = "%%experiment takes the ID of one question, as in `%%experiment scheduler/too-big`"


def open_cell(id: str, text: str) -> View:
    """Open the question with an ID. Raises LookupError or ValueError if the cell is invalid."""
    if len(id.split()) != 1:
        raise Misuse(USAGE)
    item = menu.load_question(id.strip(), 0)
    try:
        # The magic is the first line of the cell.
        script = scripts.parse(f"\n{text}".replace("\r\n", "\n"), "the cell")
    except PackError as error:
        raise Misuse(str(error)) from None
    own = replace(item, folder=Path.cwd(), broken=_restore_waits(script, item.broken))
    if _describe_commands(own) != _describe_commands(item):
        own = replace(own, options=())
    return open_question(item, 0, tabs=False, cell=own)


def _restore_waits(cell: Script, question: Script) -> Script:
    """Put a cell's commands in the places of the question's, if there are equally many."""
    commands = [step for step in cell.steps if not step.is_wait]
    waits = {step.shown for step in cell.steps if step.is_wait}
    has_own_waits = not waits <= {step.shown for step in question.steps}
    if has_own_waits or len(commands) != sum(not step.is_wait for step in question.steps):
        return cell
    steps: list[ScriptCommand] = [
        step if step.is_wait else replace(commands.pop(0), fails=step.fails)
        for step in question.steps
    ]
    return Script(cell.text, tuple(steps))


def _describe_commands(item: Item) -> list[object]:
    return [(expand_words(step.shown, item), step.stdin.rstrip()) for step in item.broken.steps]
