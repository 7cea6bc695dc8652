"""Release what a notebook cell left behind once the cell runs again.

The user's variables are not all that keeps a cluster alive. IPython stores the value of every cell
in `Out`, and a widget stays open after its output has been replaced. This module removes those two
references. A cluster that a variable or another cell's output refers to is not affected.

A front end that sends no cell IDs, such as the classic Notebook, keeps the views of 20 runs.
"""

from __future__ import annotations

import gc
import sys
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple, Protocol

from kubelab.sim.host import memory
from kubelab.sim.host.cache import clear_memos

if TYPE_CHECKING:
    from IPython.core.interactiveshell import ExecutionResult, InteractiveShell

# Some front ends send no cell IDs, so it is unknown what they have replaced. This many runs stay.
MAX_ANONYMOUS_RUNS = 20


class Output(Protocol):
    """A live widget. It is in use if a container may be showing it outside its own cell."""

    @property
    def is_in_use(self) -> bool: ...
    def close(self) -> None: ...


@dataclass(eq=False)
class Run:
    """One execution of a cell, with its widgets and its keys in `Out`."""

    id: str = ""
    cell: str = ""
    source: str = ""
    outputs: list[Output] = field(default_factory=list)
    counts: list[int] = field(default_factory=list)


class Execution(NamedTuple):
    """The ID of a cell, if its front end sends one, and a token for one run of it."""

    cell: str
    token: object

    def repeats(self, earlier: Execution) -> bool:
        """Check for a later run of the same cell. Without IDs, any cell may be an edited one."""
        return self.cell == earlier.cell and self.token is not earlier.token


_runs: list[Run] = []
# For each cell that has created a cluster, by ID or else by source, its first and last such run.
_first_runs: dict[str, str] = {}
_last_runs: dict[str, str] = {}


def _get_shell() -> InteractiveShell | None:
    ipython = sys.modules.get("IPython")
    shell = getattr(ipython, "get_ipython", lambda: None)()
    return shell if hasattr(shell, "kernel") else None


def get_current_run() -> Run:
    """Return the kernel's current request. Outside a kernel, its fields are empty."""
    try:
        # JupyterLite's kernel takes no channel argument. In ipykernel, the default is "shell".
        request = _get_shell().kernel.get_parent()  # type: ignore[union-attr]
        metadata, run_id = request["metadata"], request["header"]["msg_id"]
        cell = metadata.get("cellId") or metadata.get("colab", {}).get("cell_id") or ""
    except (AttributeError, LookupError, TypeError):
        return Run()
    if _runs and _runs[-1].id == run_id:
        return _runs[-1]
    return Run(run_id, cell, request.get("content", {}).get("code", ""))


def get_execution() -> Execution | None:
    """Return the run of the cell that is in progress, or None in a script or a callback."""
    shell = getattr(sys.modules.get("IPython"), "get_ipython", lambda: None)()
    result = getattr(getattr(shell, "displayhook", None), "exec_result", None)
    if result is None:
        return None
    cell = get_current_run().cell or getattr(result.info, "cell_id", None) or ""
    return Execution(cell, result.info)


def track_cluster() -> None:
    """Record that the running cell, if there is one, has created a cluster."""
    if (shell := _get_shell()) is None:
        return
    run = get_current_run()
    _first_runs.setdefault(run.cell or run.source, run.id)
    _last_runs[run.cell or run.source] = run.id
    # IPython ignores a callback that is already registered.
    shell.events.register("post_run_cell", _on_cell_ended)


def track_output(output: Output) -> None:
    """Keep a widget open until every cell that has displayed it has run again."""
    run = get_current_run()
    run.outputs.append(output)
    _replace_earlier_runs(run)


def _on_cell_ended(outcome: ExecutionResult | None) -> None:
    run = get_current_run()
    if outcome and outcome.execution_count and (run.outputs or _may_hold_cluster(outcome.result)):
        run.counts.append(outcome.execution_count)
    _replace_earlier_runs(run)
    if _last_runs.get(run.cell or run.source) == run.id:
        if _first_runs[run.cell or run.source] != run.id:
            clear_memos()
            # Clusters contain cycles, and the collector rarely runs by itself (`gc_pause.py`).
            gc.collect()
        memory.check()


def _may_hold_cluster(value: object) -> bool:
    """Check whether a value is one of kubelab's objects, or a collection that has one."""
    if isinstance(value, dict):
        parts = [value, *value.values()]
    else:
        parts = [value, *value] if isinstance(value, (list, tuple)) else [value]
    return any(
        str(type(part).__module__).startswith("kubelab.") and not isinstance(part, str)
        for part in parts
    )


def _find_replaced_runs(run: Run) -> list[Run]:
    earlier = [one for one in _runs if one.cell == run.cell and one is not run]
    if run.cell:
        return earlier
    alike = [one for one in earlier if bool(one.outputs) == bool(run.outputs)]
    if len(alike) < MAX_ANONYMOUS_RUNS or run not in _runs:
        return []
    repeated = [one for one in alike if one.source == run.source]
    return (repeated or (alike if run.outputs else []))[:1]


def _replace_earlier_runs(run: Run) -> None:
    if (run.outputs or run.counts) and run not in _runs:
        _runs.append(run)
    for old in _find_replaced_runs(run):
        for count in old.counts:
            _forget_result(count)
        # What a container still shows stays with the old run, and is examined again next time.
        outputs, old.counts = old.outputs, []
        old.outputs = [one for one in outputs if one.is_in_use and run.cell]
        if not old.outputs:
            _runs.remove(old)
        for output in outputs:
            if not (output.is_in_use or any(output in one.outputs for one in _runs)):
                output.close()


def _forget_result(count: int) -> None:
    """Remove the value of an execution from `Out`, `_N` and the underscore variables."""
    shell = _get_shell()
    if shell is None:
        return
    # IPython 9 also keeps everything that an execution has displayed.
    getattr(shell.history_manager, "outputs", {}).pop(count, None)
    results = shell.user_ns.get("_oh", {})
    if not _may_hold_cluster(results.get(count)):
        return
    value = results.pop(count)
    is_shown_again = any(value is other for other in results.values())
    for names in (shell.user_ns, getattr(shell, "user_ns_hidden", {}), vars(shell.displayhook)):
        if names.get(f"_{count}") is value:
            del names[f"_{count}"]
        for name in ("_", "__", "___"):
            if names.get(name) is value and not is_shown_again:
                names[name] = ""
