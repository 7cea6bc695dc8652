"""Named experiments, which make the cells of a lesson repeatable.

An experiment runs on a fork of its starting point. When its cell ends, another fork is put aside as
its result. Later experiments start from that result, and its question is checked against it, so
nothing that the learner does in between affects either.
"""

from __future__ import annotations

import re
import sys
from dataclasses import dataclass
from html import escape
from pathlib import Path
from typing import TYPE_CHECKING
from weakref import WeakSet

from kubelab.cluster.cluster import Cluster
from kubelab.control_plane.etcd.cluster import EtcdCluster
from kubelab.learn import notebook_cells
from kubelab.learn.packs.labels import load_labels
from kubelab.learn.packs.rendering import Renderable

if TYPE_CHECKING:
    from IPython.core.interactiveshell import ExecutionInfo, ExecutionResult, InteractiveShell

CALL = re.compile(r"""(?:\bexperiment\(\s*|--experiment[ =])["']?((?<=["'])[^"']+|[^\s"',]+)""")
REPLACES_CLUSTER = re.compile(r"^c = |\bexperiment\(|--experiment\b", re.M)
USES_CLUSTER = re.compile(
    r"^(%%?(kubectl|terminal|step|run_for)|(?!def |check\(|\s|#).*\bc[.,)])", re.M
)
RUNS_REAL_KUBECTL = re.compile(r"^\s*! *kubectl\b", re.M)


class SkippedCellError(LookupError):
    """Raised when a cell needs an experiment that has not been run."""


@dataclass
class Experiment:
    """The cluster that the learner works with, and a copy from the end of its cell."""

    cluster: Cluster | EtcdCluster
    result: Cluster | EtcdCluster | None = None


_experiments: dict[str, Experiment] = {}
# The clusters that the lesson has handed out, as opposed to the learner's own.
_provided: WeakSet[Cluster | EtcdCluster] = WeakSet()


class Caption(Renderable):
    """A line in small type that says which cluster is current."""

    def __init__(self, text: str) -> None:
        self.text = text

    def plain(self) -> str:
        return self.text

    def html(self) -> str:
        return f'<div style="font-size:12px;opacity:0.75">{escape(self.text)}</div>'


def experiment(name: str, start: str | Cluster | EtcdCluster) -> Cluster | EtcdCluster:
    """Begin an experiment on a fresh copy of a starting point, so that its cell can be repeated.

    In a notebook, a copy of a `Cluster` becomes the current cluster, `c`, which `%kubectl` uses.

    Args:
        name: The experiment's name. If it is the ID of a question or an exercise, or several IDs
            separated by commas, `check` uses this experiment even after another one has begun.
        start: A cluster, or the name of an earlier experiment. A name stands for that experiment's
            cluster as it was when its cell ended or, outside a notebook, as it is now.

    Returns:
        The copy.

    Raises:
        LookupError: The earlier experiment has not been run. The message says where its cell is.
        TypeError: `name` is not a string, or `start` is neither a name nor a cluster.
        ValueError: The experiment starts from itself, or the cluster uses a real etcd.

    Example:
        >>> c = learn.experiment("empty", Cluster(nodes=1))
        >>> c = learn.experiment("first pod", start="empty")
    """
    if not isinstance(name, str) or not isinstance(start, (str, Cluster, EtcdCluster)):
        raise TypeError(
            'expected a name and a starting point, as in experiment("empty", Cluster()) or '
            'experiment("first pod", start="empty")'
        )
    if start in _split_name(name):
        raise ValueError(f"the experiment {name!r} cannot start from itself; give it a new name")
    shell = _get_shell()
    if shell and not shell.find_line_magic("kubectl"):  # type: ignore[no-untyped-call]
        shell.run_line_magic("load_ext", "kubelab")
    origin = ""
    if isinstance(start, str):
        if (earlier := _experiments.get(start)) is None:
            todo = _describe_skipped(start) or f'run the cell with `experiment("{start}", …)`'
            raise SkippedCellError(f"the experiment “{start}” has not been run yet. Next: {todo}")
        origin, start = start, earlier.result or earlier.cluster
    cluster = start.fork()
    _experiments.update(dict.fromkeys(_split_name(name), Experiment(cluster)))
    _provided.add(cluster)
    if shell and isinstance(cluster, Cluster):
        from IPython.display import display

        shell.user_ns["c"] = cluster
        label = "current_copy" if origin else "current_cluster"
        caption = Caption(load_labels(Path()).fill(label, name=name, start=origin))
        display(caption)  # type: ignore[no-untyped-call]
    return cluster


def is_provided(thing: object) -> bool:
    """Check whether a value is a cluster that the lesson has handed out."""
    return isinstance(thing, (Cluster, EtcdCluster)) and thing in _provided


def has_begun(name: str) -> bool:
    return name in _experiments


def find_experiment(id: str) -> Experiment | None:
    """Return the experiment of a question or an exercise, or None if the notebook has none.

    Raises SkippedCellError, with the next step as its message, if it has not been run.
    """
    if id not in _experiments and (todo := _describe_skipped(id)):
        raise SkippedCellError(todo)
    return _experiments.get(id)


def _split_name(name: str) -> list[str]:
    return [name, *(part.strip() for part in name.split(","))]


def _describe_skipped(name: str) -> str:
    cell = notebook_cells.find_cell(
        lambda source: any(name in _split_name(one) for one in CALL.findall(source))
    )
    if cell and cell.heading:
        line = cell.source.splitlines()[0]
        return load_labels(Path()).fill("run_cell", heading=cell.heading, line=line)
    return f"run {cell.describe()}" if cell else ""


def _get_shell() -> InteractiveShell | None:
    return sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None


def follow_cells(shell: InteractiveShell) -> None:
    """Keep track of the cells that a shell runs, starting with the current one."""
    if shell.history_manager is not None:
        notebook_cells.record_running_cell(shell.history_manager.input_hist_raw[-1])
    shell.events.register("pre_run_cell", _on_cell_started)
    shell.events.register("post_run_cell", _on_cell_ended)


def find_needed_cell() -> notebook_cells.Cell | None:
    """Return the cell whose experiment the running cell continues, unless that is current."""
    source, shell = notebook_cells.get_running_source(), _get_shell()
    current = shell.user_ns.get("c") if shell else None
    if not is_provided(current) or REPLACES_CLUSTER.search(source):
        return None
    if not USES_CLUSTER.search(source):
        return None
    above = notebook_cells.find_cells_above(REPLACES_CLUSTER.search)
    for cell in above:
        if not (names := CALL.findall(cell.source)):
            return None
        begun = _experiments.get(names[-1])
        if begun and (begun.cluster is current or isinstance(begun.cluster, EtcdCluster)):
            return None
    return above[0] if above else None


def _on_cell_started(info: ExecutionInfo) -> None:
    notebook_cells.record_running_cell(info.raw_cell or "", getattr(info, "cell_id", None) or "")
    if cell := find_needed_cell():
        sys.stderr.write(
            "The current cluster is not the one that this cell was written for. "
            f"Next: run {cell.describe()}, and then this one.\n"
        )
    shell = _get_shell()
    current = shell.user_ns.get("c") if shell else None
    if (
        RUNS_REAL_KUBECTL.search(info.raw_cell or "")
        and ".serve(" not in (info.raw_cell or "")
        and isinstance(current, Cluster)
        and is_provided(current)
        and not current.history.is_served
    ):
        sys.stderr.write(
            "`!kubectl` does not use this lesson's cluster. For that, use `%kubectl`.\n"
        )


def _on_cell_ended(outcome: ExecutionResult | None) -> None:
    for name, begun in list(_experiments.items()):
        if begun.result is not None:
            continue
        if outcome is not None and outcome.success:
            begun.result = begun.cluster.fork()
        else:
            # Half of an experiment is not a starting point.
            del _experiments[name]
