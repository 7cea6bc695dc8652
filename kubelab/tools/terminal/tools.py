"""Connects the stand-ins for minikube, kind, k3d and docker to the terminal's shell."""

from __future__ import annotations

import contextlib
from typing import Any

from kubelab.node.programs.shell import dispatch
from kubelab.node.programs.shell.language import control
from kubelab.node.programs.shell.language.script import Script
from kubelab.tools import standins
from kubelab.tools.kubectl.errors import CommandError
from kubelab.tools.terminal import kubeconfig, preview, ssh
from kubelab.tools.terminal.computer import get_computer
from kubelab.tools.terminal.files import TerminalFiles

# The time that the program takes to start. It also keeps a loop of commands from freezing the
# clock.
START_SECONDS = 0.05


class InputPending(BaseException):
    """Raised when a stand-in reads stdin before all of it has arrived."""


def run_tool(script: Script, argv: list[str]) -> Any:
    """Run a stand-in, and then carry out the part that needs a terminal."""
    if script.heard:
        return ssh.continue_session(script)
    if not script.again and not script.reading:
        script.process.after(START_SECONDS, script.key)
        return control.AGAIN
    computer = get_computer(script)
    workstation = computer.workstation
    computer.stand_in_runs += 1
    # A stand-in also works while the kubeconfig is damaged, which kubectl reports.
    with contextlib.suppress(CommandError):
        kubeconfig.adopt_edits(computer)
    contexts, current = list(workstation.clusters), workstation.current

    def read_stdin() -> str:
        text = script.take_all()
        if text is None:
            raise InputPending
        return text

    files, env = TerminalFiles(script), script.get_environment()
    try:
        result = standins.run(workstation, standins.Invocation(tuple(argv), files, env, read_stdin))
    except InputPending:
        return control.READ
    for name, local in workstation.clusters.items():
        if name not in contexts:
            local.cluster.history.created_at = len(local.cluster.trace)
    kubeconfig.update_contexts(computer, contexts, current)
    script.write(result.stdout)
    script.write_error(result.stderr)
    handoff = result.handoff
    if isinstance(handoff, standins.RunKubectl):
        return dispatch.splice_command(
            script, ["kubectl", f"--context={handoff.context}", *handoff.args]
        )
    if isinstance(handoff, standins.OpenNodeShell):
        return ssh.open_session(script, workstation.clusters[handoff.context].cluster, handoff.node)
    if isinstance(handoff, standins.OpenUrl):
        computer.page = preview.load_page(computer, handoff.url)
    return result.status
