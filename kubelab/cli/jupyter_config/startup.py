# Let any experiment, task or report be the first cell that a kernel runs.
#
# `kubelab lab` and Binder name this file in PYTHONSTARTUP, so it runs in the user's namespace, and
# must leave nothing there, not even a docstring. It imports kubelab only when a cell needs it,
# because on Binder that import displays the buttons that save a student's work.


def _prepare_kernel() -> None:
    import re
    import sys
    from collections.abc import Callable
    from importlib.util import find_spec

    # The variable also reaches a plain Python prompt, and the kernels of other environments.
    if "IPython" not in sys.modules or find_spec("kubelab") is None:
        return

    from IPython import get_ipython
    from IPython.core.error import UsageError
    from IPython.core.interactiveshell import ExecutionInfo, ExecutionResult

    shell = get_ipython()
    if shell is None:
        return

    def is_loaded() -> bool:
        return "experiment" in shell.magics_manager.lsmagic()["cell"]

    def list_hooks() -> list[Callable[[ExecutionInfo], None]]:
        return list(getattr(shell.events, "callbacks", {}).get("pre_run_cell", ()))

    def on_cell_start(info: ExecutionInfo) -> None:
        cell = info.raw_cell or ""
        names = "challenge|incident|practice|report|what_if"
        called = re.findall(rf"(?m)^(?:\w+ *= *)?({names}) *\(", cell)
        missing = [name for name in called if name not in shell.user_ns]
        if missing or re.search(r"(?m)^\s*%%experiment\b", cell):
            earlier = list_hooks()
            from kubelab import learn, load_ipython_extension

            shell.user_ns.update({name: getattr(learn, name) for name in missing})
            if not is_loaded():
                load_ipython_extension(shell)
            # IPython would call the hooks that kubelab has just added only from the next cell on.
            for hook in list_hooks():
                if hook not in earlier:
                    hook(info)

    def on_cell_end(result: ExecutionResult | None) -> None:
        error = result.error_in_exec if result else None
        if "kubelab" not in sys.modules and isinstance(error, (NameError, UsageError)):
            sys.stderr.write(
                "kubelab is not loaded, because this kernel is new or has restarted. "
                "Next: run the first code cell, and then this one.\n"
            )

    shell.events.register("pre_run_cell", on_cell_start)
    shell.events.register("post_run_cell", on_cell_end)


def _run_users_startup_file() -> None:
    import os

    path = os.environ.get("KUBELAB_USER_PYTHONSTARTUP", "")
    if os.path.isfile(path):
        with open(path, "rb") as file:
            exec(compile(file.read(), path, "exec"), globals())


_prepare_kernel()
_run_users_startup_file()
del _prepare_kernel, _run_users_startup_file
