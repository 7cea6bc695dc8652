"""`%%experiment`: a question whose commands are the lines of a notebook cell.

The cell may leave out the question's waits, and its files are found beside the notebook. A cell
that says the same as the question asks that question. Any other runs in the command line's shell,
without a prediction or a verdict.
"""

from __future__ import annotations

from kubelab.learn.whatif import menu
from kubelab.learn.whatif.cell_script import PACK_COMMANDS
from kubelab.learn.whatif.cell_text import CellCommand, parse_cell, quote_step
from kubelab.learn.whatif.experiment import open_question
from kubelab.tools.terminal.commands import list_names
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.view import View

USAGE = "%%experiment takes the ID of one question, as in `%%experiment scheduler/too-big`"


def open_cell(id: str, text: str) -> View:
    """Open the question with an ID. Raises LookupError or ValueError if the cell is invalid."""
    if len(id.split()) != 1:
        raise Misuse(USAGE)
    item = menu.load_question(id.strip(), 0)
    commands = parse_cell(text, [*list_names(), *PACK_COMMANDS])
    question = [quote_step(step) for step in item.broken.steps]
    return open_question(item, 0, tabs=False, cell=_restore_waits(commands, question))


def _restore_waits(cell: list[CellCommand], question: list[CellCommand]) -> list[CellCommand]:
    """Put a cell's commands in the places of the question's, if there are equally many."""
    commands = [one for one in cell if not one.is_wait]
    waits = [one.words for one in question if one.is_wait]
    has_own_waits = any(one.is_wait and one.words not in waits for one in cell)
    if has_own_waits or len(commands) != len(question) - len(waits):
        return cell
    restored: list[CellCommand] = []
    for one in question:
        if one.is_wait:
            restored.append(one._replace(line=restored[-1].line if restored else 1))
        else:
            own = commands.pop(0)
            restored.append(own._replace(fails=own.fails or one.fails))
    return restored
