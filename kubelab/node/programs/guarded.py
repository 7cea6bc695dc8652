"""A learner's image class, whose mistakes end its container instead of the simulation."""

from __future__ import annotations

from kubelab.node.runtime.process import Process, Refuse
from kubelab.sim.user_code.extension import Extension
from kubelab.sim.user_code.guard import ENDLESS_LOOP, PRINTING_LOOP
from kubelab.sim.user_code.mistakes import Mistake


class GuardedProgram(Extension):
    """The program of one process. The constructor raises Mistake if that of the class fails."""

    def __init__(self, process: Process, program: type) -> None:
        super().__init__(process.runtime, program)
        self.process = process
        super().call("")

    def call(self, method: str, *args: object) -> object:
        try:
            return super().call(method, *args)
        except Mistake as mistake:
            if method == "__getattribute__":
                # Other components read properties such as `steady`, and must not end the container.
                return None
            self._exit(mistake)
            return Refuse

    def _exit(self, mistake: Mistake) -> None:
        process, error = self.process, mistake.error
        if isinstance(error, SystemExit) and isinstance(error.code, int | None):
            process.exit((error.code or 0) % 256)
            return
        if isinstance(error, OSError):
            process.log(str(error))
        else:
            process.write(f"{mistake}\n")
            process.runtime.note(raised=mistake.problem)
        process.exit(137 if mistake.problem in (ENDLESS_LOOP, PRINTING_LOOP) else 1)
