"""An IPython startup file that says what to do when a lesson's cell runs before its first cell.

It must not import kubelab, because that import displays the buttons that save a student's work.
"""


def _register_next_step() -> None:
    import sys

    from IPython import get_ipython
    from IPython.core.error import UsageError
    from IPython.core.interactiveshell import ExecutionResult

    def on_cell_end(result: ExecutionResult) -> None:
        if "kubelab" not in sys.modules and isinstance(
            result.error_in_exec, (NameError, UsageError)
        ):
            sys.stderr.write(
                "kubelab is not loaded yet. "
                "Next: in a lesson, run the first code cell, and then this one.\n"
            )

    get_ipython().events.register("post_run_cell", on_cell_end)


_register_next_step()
