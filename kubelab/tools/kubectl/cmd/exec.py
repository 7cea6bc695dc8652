"""kubectl exec: run a command in a container.

Outside kubelab's terminal, the command reads the text that the caller passes as stdin.

Upstream: k8s.io/kubectl/pkg/cmd/exec.
"""

from __future__ import annotations

from kubelab.api.objects import Obj, get
from kubelab.tools.kubectl import streaming
from kubelab.tools.kubectl.cmd.attach import COMPLETED, NO_TTY
from kubelab.tools.kubectl.errors import build_usage_error, make_command_error
from kubelab.tools.kubectl.session import Session


def execute(session: Session, args: list[str]) -> None:
    """Run `kubectl exec`."""
    flags = session.flags
    command = flags.rest or []
    if not args:
        raise make_command_error("pod, type/name or --filename must be specified")
    if not command and len(args) > 1:
        raise build_usage_error(
            "exec",
            "exec [POD] [COMMAND] is not supported anymore. Use exec [POD] -- [COMMAND] instead",
        )
    if not command:
        raise make_command_error("you must specify at least one command for the container")
    pod = streaming.found(session, args[0])
    phase = get(pod, "status", "phase")
    if phase in COMPLETED:
        raise make_command_error(
            f"cannot exec into a container in a completed pod; current phase is {phase}"
        )
    container = streaming.select_container(session, pod)
    if session.console is not None:
        stdin = flags.on("stdin")
        tty = stdin and flags.on("tty") and session.console.has_tty
        if stdin and flags.on("tty") and not tty:
            session.warn(NO_TTY)
        query = streaming.build_query(command, container, stdin, tty)
        stream = streaming.open_stream(session, pod, "exec", query)
        status = session.console.connect(stream, stdin=stdin, tty=tty)
        streaming.check_status(status or Obj(message="lost connection to pod"))
        return
    if flags.on("tty"):
        session.warn(NO_TTY)
    query = streaming.build_query(command, container, flags.on("stdin"))
    stream = streaming.open_stream(session, pod, "exec", query)
    if flags.on("stdin"):
        stream.write(session.stdin, end=True)
    stream.wait(streaming.MAX_WAIT_SECONDS)
    streaming.print_stream_result(session, stream)
