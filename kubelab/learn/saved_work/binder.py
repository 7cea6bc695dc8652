"""The notice that a Binder session is temporary, which appears when a notebook imports kubelab."""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.learn.packs.results.rendering import is_static
from kubelab.learn.predictions import page
from kubelab.learn.saved_work.work import WorkConnection, WorkReport
from kubelab.learn.tasks import saved_notebooks

if TYPE_CHECKING:
    from IPython.core.interactiveshell import ExecutionInfo, ExecutionResult

NOTICE = WorkReport(
    "This Binder session is temporary.",
    "Binder deletes your files after about ten idle minutes. Keep them in the notebooks folder, "
    "save your work before you leave, and restore it when you come back.",
    is_notice=True,
)


def show_notice() -> None:
    """Display the notice in the running cell, and again whenever that cell is rerun."""
    from IPython import get_ipython
    from IPython.display import display

    shell = get_ipython()
    if shell is None or getattr(shell, "kernel", None) is None or is_static():
        return
    first_cell: list[str | None] = []

    def on_cell_end(result: ExecutionResult | None) -> None:
        if not first_cell and result is not None and result.info is not None:
            first_cell.append(_identify_cell(result.info))

    def on_cell_start(info: ExecutionInfo) -> None:
        if _identify_cell(info) in first_cell:
            display(NOTICE)  # type: ignore[no-untyped-call]

    shell.events.register("post_run_cell", on_cell_end)
    shell.events.register("pre_run_cell", on_cell_start)
    display(NOTICE)  # type: ignore[no-untyped-call]
    _start_autosave()


def _start_autosave() -> None:
    """Keep the browser's copy up to date, with a widget that is never displayed.

    The notice cannot do this, because its output can be cleared, and because Jupyter does not
    render the widgets of a restored notebook, which is untrusted, when the page is reloaded.
    """
    saved_notebooks.adopt_or_warn()
    if widget_class := page.load_autosave_class():
        page.register_widget(
            WorkConnection(widget_class, NOTICE).widget, "autosave", is_permanent=True
        )


def _identify_cell(info: ExecutionInfo) -> str | None:
    return getattr(info, "cell_id", None) or info.raw_cell
