"""Replace the tracebacks of common notebook mistakes with a one-sentence explanation.

Almost every learner runs a cell before the cells above it, or misspells something in a call to
kubelab. A traceback through kubelab's internals does not help with either mistake, so it is
omitted. Bugs in the learner's own code, and bugs in kubelab, keep their normal tracebacks.
"""

from __future__ import annotations

import difflib
import re
from pathlib import Path
from types import TracebackType
from typing import Any

from kubelab.control_plane.etcd.records import EtcdError

PACKAGE_DIR = str(Path(__file__).parents[2])
# The exceptions that kubelab raises for invalid arguments.
USAGE_ERRORS = (ValueError, TypeError, LookupError, OSError, EtcdError)
# These subclasses of LookupError indicate a bug in kubelab instead.
INTERNAL_ERRORS = (KeyError, IndexError)
# A kubectl command as it is typed in a terminal, or copied from one together with the prompt.
SHELL_COMMAND = re.compile(r"\s*(?:\$ *)?(?:kubectl|k) +(?P<arguments>[a-z-].*)")
# IPython takes a cell magic for a line magic if anything precedes it.
MISPLACED_MAGIC = re.compile(r"Line magic function `(?P<name>%%\w+)` not found")
CELL_MAGIC = re.compile(r"^[ \t]*(%%\w+)", re.M)
# The text of the cell that is running.
_running = {"cell": ""}


class CellError(ValueError):
    """A mistake in one line of a cell that a magic reads."""

    def __init__(self, line: int, problem: str) -> None:
        ending = "" if problem.endswith((".", "?", "…")) else "."
        super().__init__(f"In line {line} of this cell: {problem}{ending}")


def count_leading_blank_lines() -> int:
    """Return the number of lines above the running cell's magic, which IPython does not pass on."""
    cell = _running["cell"]
    return cell.count("\n", 0, len(cell) - len(cell.lstrip()))


def _describe_misplaced_magic(name: str) -> str:
    return (
        f"`{name}` must be the first line of its cell. "
        "Next: move it to the top, above any comments."
    )


def _suggest_attribute(owner: object, name: str) -> str:
    near = difflib.get_close_matches(name, dir(owner), n=1)
    if near:
        return f"did you mean {near[0]!r}?"
    return "press Tab after the dot to list its attributes"


def explain_error(error: BaseException, trace: TracebackType | None, cell: str = "") -> str:
    """Explain why a cell failed, or return an empty string if the traceback is more useful."""
    if isinstance(error, CellError):
        return str(error)
    # Python reads the lines below a misplaced magic before IPython can report the magic itself.
    if isinstance(error, SyntaxError) and not cell.lstrip().startswith("%%"):
        if misplaced := CELL_MAGIC.search(cell):
            return _describe_misplaced_magic(misplaced[1])
    if isinstance(error, SyntaxError) and (command := SHELL_COMMAND.match(error.text or "")):
        return (
            f"In line {error.lineno} of this cell: a kubectl command needs a percent sign in a "
            f"notebook. Next: change the line to `%kubectl {command['arguments'].strip()}`."
        )
    if type(error).__name__ == "UsageError" and (magic := MISPLACED_MAGIC.match(str(error))):
        return _describe_misplaced_magic(magic["name"])
    places, is_ours = [], False
    while trace is not None:
        code = trace.tb_frame.f_code
        is_ours = code.co_filename.startswith(PACKAGE_DIR)
        # A missing attribute is the mistake of the line that asks for it.
        if code.co_name not in ("__getattr__", "_reject_guess"):
            places.append((code.co_filename, trace.tb_lineno))
        trace = trace.tb_next
    ours = next(
        (n for n, (file, _) in enumerate(places) if file.startswith(PACKAGE_DIR)), len(places)
    )
    # IPython's own code comes between a cell and a magic.
    numbers = [number for file, number in places[:ours] if "IPython" not in Path(file).parts]
    line = f"line {numbers[-1] if numbers else 1} of this cell"
    if ours < len(places):
        if isinstance(error, INTERNAL_ERRORS) or not isinstance(error, USAGE_ERRORS):
            return ""
        before = "an argument has the wrong type: " if type(error) is TypeError else ""
        return f"In {line}: {before}{error}{'' if str(error).endswith(('.', '?')) else '.'}"
    if isinstance(error, NameError) and not isinstance(error, UnboundLocalError):
        return (
            f"In {line}: {error.name!r} is not defined yet. Next: run the cells above this "
            "one (Run > Run All Above Selected Cell), or check the spelling."
        )
    # Where kubelab recognizes a guess, its error has no `name` and already says what to write.
    if isinstance(error, AttributeError) and error.name is None and is_ours:
        return f"In {line}: {error}."
    if isinstance(error, AttributeError) and type(error.obj).__module__.startswith("kubelab"):
        remedy = _suggest_attribute(error.obj, str(error.name))
        return f"In {line}: {type(error.obj).__name__} has no attribute {error.name!r}; {remedy}"
    return ""


def install_exception_handler(shell: Any) -> None:
    """Install the exception handler in an IPython shell."""
    shell.events.register("pre_run_cell", lambda info: _running.update(cell=info.raw_cell or ""))

    def on_exception(
        shell: Any, kind: Any, error: Any, trace: Any, tb_offset: int | None = None
    ) -> None:
        message = explain_error(error, trace, _running["cell"])
        is_misused_magic = type(error).__name__ == "UsageError"
        if message:
            # IPython calls this method to get the lines to display.
            error._render_traceback_ = [message].copy
            # It does not do so for a syntax error or a misused magic.
            kind = Exception if isinstance(error, SyntaxError) or is_misused_magic else kind
        shell.showtraceback((kind, error, trace), tb_offset=tb_offset)

    shell.set_custom_exc((Exception,), on_exception)
