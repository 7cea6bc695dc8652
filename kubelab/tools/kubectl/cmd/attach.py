"""kubectl attach: connect to the main process of a running container.

Upstream: k8s.io/kubectl/pkg/cmd/attach.
"""

from __future__ import annotations

from kubelab.api.objects import EMPTY, Obj, get, name_of, namespace_of
from kubelab.tools.kubectl import streaming
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.paths import build_resource_path
from kubelab.tools.kubectl.session import Session, quote

RECORDED = (
    "All commands and output from this session will be recorded in container logs, including "
    "credentials and sensitive information passed through the command prompt."
)
ENTER = "If you don't see a command prompt, try pressing enter."
NO_TTY = "Unable to use a TTY - input is not a terminal or the right kind of file"
COMPLETED = ("Succeeded", "Failed")
END_OF_INPUT = "\x04"


def attach(session: Session, args: list[str]) -> None:
    """Run `kubectl attach`."""
    if not args and not session.files:
        raise make_command_error("at least 1 argument is required for attach")
    if len(args) > 1:
        raise make_command_error(f'the server doesn\'t have a resource type "{args[0]}"')
    pod = streaming.found(session, args[0])
    phase = get(pod, "status", "phase")
    if phase in COMPLETED:
        raise make_command_error(
            f"cannot attach a container in a completed pod; current phase is {phase}"
        )
    container = streaming.select_container(session, pod, doing="cannot attach to the container: ")
    attach_to(session, pod, container)


def attach_to(session: Session, pod: Obj, container: str, *, stay: bool = False) -> None:
    """Print a container's output and send it any input. With `stay`, wait until it exits."""
    flags = session.flags
    given = _get_containers_by_name(pod).get(container) or EMPTY
    stdin = flags.on("stdin") and bool(given.get("stdin"))
    if flags.on("tty") and not given.get("tty") and not flags.on("quiet"):
        session.warn(f"error: Unable to use a TTY - container {container} did not allocate one")
    elif flags.on("tty") and not (session.console and session.console.has_tty):
        session.warn(NO_TTY)
    if not flags.on("quiet"):
        session.warn(RECORDED)
        session.warn(ENTER)
    stream = streaming.open_stream(
        session, pod, "attach", streaming.build_query([], container, stdin)
    )
    typed = stdin and bool(given.get("tty"))
    if session.console is not None:
        session.console.connect(stream, stdin=stdin, tty=typed)
        if typed and session.console.has_tty and not flags.on("quiet"):
            _print_reattach_message(session, pod, container)
        return
    if stdin:
        # On a terminal, end of input is a keystroke, and the program may keep writing.
        stream.write(session.stdin + END_OF_INPUT * typed, end=not typed)
    if stdin or stay:
        streaming.follow_stream(session, stream)
    else:
        streaming.wait_until_settled(session, stream)
    session.out.append(stream.text(1))
    if stream.text(2):
        session.err.append(stream.text(2))
    status = streaming.get_stream_status(stream)
    stream.cancel()
    if status is not None and status.get("status") != "Success":
        raise make_command_error(status.get("message", ""))


def _print_reattach_message(session: Session, pod: Obj, container: str) -> None:
    """Say how to resume a session, if the pod outlives it."""
    if get(pod, "spec", "restartPolicy") != "Always":
        return
    command = f"'kubectl attach {name_of(pod)} -c {container} -i -t'"
    if any(c["name"] == container for c in get(pod, "spec", "ephemeralContainers", default=())):
        session.print(
            "Session ended, the ephemeral container will not be restarted but may be reattached "
            f"using {command} if it is still running"
        )
    else:
        session.print(f"Session ended, resume using {command} command when the pod is running")


def wait_for_container(session: Session, pod: Obj, container: str, limit_seconds: float) -> Obj:
    """Wait until a container is running or has terminated, and return its state."""

    def get_state(obj: Obj | None) -> Obj:
        rows = [
            row
            for field in ("containerStatuses", "ephemeralContainerStatuses")
            for row in get(obj or EMPTY, "status", field, default=())
            if row["name"] == container
        ]
        return rows[0].get("state", EMPTY) if rows else EMPTY

    def has_started(obj: Obj | None) -> bool:
        return obj is None or not {"running", "terminated"}.isdisjoint(get_state(obj))

    where = (streaming.POD, namespace_of(pod), name_of(pod))
    if not session.wait(*where, has_started, limit_seconds):
        raise make_command_error("timed out waiting for the condition")
    return get_state(session.get(*where))


def show_log(session: Session, pod: Obj, container: str) -> None:
    """Print a container's log."""
    path = build_resource_path(streaming.POD, namespace_of(pod), name_of(pod), "log")
    text = session.call("GET", f"{path}?container={quote(container)}", None, {"Accept": "*/*"})
    session.out.append(text.decode(errors="replace") if isinstance(text, bytes) else str(text))


def _get_containers_by_name(pod: Obj) -> dict[str, Obj]:
    return {c["name"]: c for field in streaming.FIELDS for c in get(pod, "spec", field, default=())}
