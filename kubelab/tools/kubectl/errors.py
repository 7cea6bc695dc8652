"""kubectl's exceptions and error formatting.

`KubectlError` is what callers of `Cluster.kubectl` see. It carries stderr, stdout and the exit
code. `CommandError` is internal, and ends a command with a message on stderr.

An `ApiError` from the server is formatted from the reason and message of its Status or, for an
invalid object, from the causes in its details.

Upstream: StandardErrorMessage and MultilineError in k8s.io/kubectl/pkg/cmd/util/helpers.go.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api.errors import ApiError

# The API server's address in the cluster's kubeconfig.
SERVER = "192.168.0.2:6443"


class CommandOutput(Exception):
    """What a failed command printed on stdout. As the error's cause, it appears in tracebacks."""


class KubectlError(Exception):
    """Raised when a kubectl command fails. It has the command's `stderr`, `stdout` and `code`."""

    def __init__(self, stderr: str, code: int = 1, stdout: str = "") -> None:
        message, output = stderr.rstrip("\n"), stdout.rstrip("\n")
        # `auth can-i` prints only "no", on stdout.
        super().__init__(message or output or f"kubectl exited with code {code}")
        if message and output:
            # As a note, the output would break callers' patterns in `pytest.raises(match=...)`.
            self.__cause__ = CommandOutput(f"the command printed:\n{output}")
        self.stderr = stderr
        self.code = code
        self.stdout = stdout
        self.__notes__: list[str] = []
        # A notebook shows these below the error, as the command line does.
        self.list_hints: Callable[[], list[str]] = list

    def __reduce__(self) -> Any:
        return KubectlError, (self.stderr, self.code, self.stdout), {"__notes__": self.__notes__}

    def _render_traceback_(self) -> list[str]:
        """Show kubectl's output in a notebook, without a traceback."""
        lines = [*self.stdout.splitlines(), *self.stderr.splitlines()] or [str(self)]
        # A note knows more about the failure than a hint, which has only the command and its error.
        return [*lines, *(self.__notes__ or (f"kubelab: {one}" for one in self.list_hints()))]


class CommandError(Exception):
    """Ends a command. The text, if any, is printed on stderr unchanged."""

    def __init__(self, text: str, code: int = 1) -> None:
        super().__init__(text)
        self.text = text
        self.code = code


def make_command_error(text: str) -> CommandError:
    """Return a failure with kubectl's usual "error:" prefix."""
    return CommandError(f"error: {text}")


def build_usage_error(command: str, text: str) -> CommandError:
    """Return a failure that points to the command's help."""
    return CommandError(f"error: {text}\nSee 'kubectl {command} -h' for help and examples")


def terminate_line(text: str) -> str:
    """Add a newline to an error message, unless it is a client error that already has one."""
    return (text.removesuffix("\n") if text.startswith("error: ") else text) + "\n"


def format_server_error(error: ApiError, doing: str = "") -> str:
    """Format an API error as kubectl does. `doing` is the context to put before the message."""
    status = error.status
    if error.code == 503 and str(status.get("message", "")).endswith(": connection refused"):
        # This error represents a port that nothing is listening on.
        return (
            f"The connection to the server {SERVER} was refused - did you specify the right host "
            "or port?"
        )
    if error.code == 503 and " x509: " in str(status.get("message", "")):
        return f"Unable to connect to the server: {status['message'].partition(': ')[2]}"
    if error.code == 422 and error.reason in ("Invalid", ""):
        return _format_invalid(status)
    message = f"{doing}: {status.get('message', '')}" if doing else status.get("message", "")
    if error.code == 401:
        return f"error: You must be logged in to the server ({message})"
    reason = f" ({error.reason})" if error.reason else ""
    return f"Error from server{reason}: {message}"


def _format_invalid(status: Any) -> str:
    details = status.get("details") or {}
    causes = details.get("causes") or ()
    if details.get("kind") or details.get("name"):
        head = f'The {details.get("kind", "")} "{details.get("name", "")}" is invalid'
    else:
        head = "The request is invalid"
        if not causes:
            return f"{head}: {status.get('message', '')}"
    texts = list(dict.fromkeys(f"{c.get('field', '')}: {c.get('message', '')}" for c in causes))
    if len(texts) > 1:
        return "\n* ".join([f"{head}: ", *texts])
    return f"{head}: {texts[0]}" if texts else head
