"""`ssh NODE`, which connects the terminal to a root shell on one of the cluster's machines."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get, name_of
from kubelab.node.programs.shell.language import control
from kubelab.node.programs.shell.language.script import Script
from kubelab.node.runtime.login import CONNECTION_FAILED, NodeLogin
from kubelab.tools.nodetools.ssh import parse_arguments
from kubelab.tools.terminal import editor
from kubelab.tools.terminal.computer import RemoteShell, Wait, get_computer

Outcome = int | type[control.READ] | type[control.AGAIN]


def ssh(script: Script, args: list[str]) -> Outcome:
    """Run `ssh [-nt] [USER@]NODE [COMMAND…]`."""
    if script.heard:
        return continue_session(script)
    options = parse_arguments(args)
    if not options.operands:
        script.error("usage: ssh NODE [COMMAND]")
        return CONNECTION_FAILED
    cluster, host = get_computer(script).cluster, options.operands[0].rpartition("@")[2]
    for node in cluster.moment().list("Node"):
        if any(row["address"] == host for row in get(node, "status", "addresses", default=())):
            host = name_of(node)
    command = " ".join(options.operands[1:])
    return open_session(
        script, cluster, host, command, reads_stdin="n" not in options, wants_tty="t" in options
    )


def open_session(
    script: Script,
    cluster: ClusterLike,
    node: str,
    command: str = "",
    *,
    reads_stdin: bool = True,
    wants_tty: bool = False,
) -> Outcome:
    """Start a command or an interactive shell on a node. `continue_session` takes it from there."""
    stdin = script.take_all() if reads_stdin and not script.reads_terminal else ""
    if stdin is None:
        return control.READ
    computer, tty = get_computer(script), script.reads_terminal and (wants_tty or not command)
    try:
        login = NodeLogin(cluster, node, command, None if tty else stdin, tty=tty)
    except ConnectionError as error:
        script.error(str(error))
        return CONNECTION_FAILED
    if tty:
        computer.remote = RemoteShell(script.key)
    computer.logins[script.key] = login
    script.heard[:] = [login]
    return continue_session(script)


def continue_session(script: Script) -> Outcome:
    """Pass on typed keys or the text of a closed editor, and show the node's output."""
    login: NodeLogin = script.heard[0]
    computer = get_computer(script)
    if computer.editor_key == script.key:
        login.reply(editor.take_saved_text(script))
    elif login.tty and (keys := script.take_some()):
        login.type(keys)
    update = login.poll()
    for stdout, stderr in update.output:
        script.write(computer.apply_clear(stdout) if login.tty else stdout)
        script.write_error(stderr)
    if update.status is not None:
        computer.release(script.key)
        return update.status
    if update.request:
        _, path, text, _ = update.request
        if editor.open_editor(script, f"{login.node}:{path}", text):
            return control.AGAIN
        login.reply(None)
    if login.tty and computer.remote is not None:
        computer.remote.prompt = update.prompt
    wait = Wait(login.cluster, answer=login.token, is_endless=update.runs_forever)
    wait.reads_input = login.tty and script.expects_input
    computer.add_wait(script, wait)
    return control.AGAIN
