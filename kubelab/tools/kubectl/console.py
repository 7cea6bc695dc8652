"""The interface of a terminal in which kubectl can wait, follow streams and take keyboard input.

A cluster object that has a `console` attribute provides it (see `kubelab/tools/terminal`). Without
one, commands such as `get --watch` run the cluster until it settles and then print everything at
once.

Upstream: genericiooptions.IOStreams and k8s.io/kubectl/pkg/util/term.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, Protocol

from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj

if TYPE_CHECKING:
    from kubelab.tools.kubectl.cmd.get_watch import WatchPrinter
    from kubelab.tools.kubectl.session import Session


class Console(Protocol):
    """A terminal. Each method returns when the user or the cluster has ended the operation."""

    @property
    def has_tty(self) -> bool:
        """Whether standard input is the keyboard."""

    def attach(self, session: Session) -> None:
        """Start showing the output of a command."""

    def wait(
        self,
        kind: Kind,
        namespace: str,
        name: str,
        holds: Callable[[Obj | None], bool],
        timeout_seconds: float,
    ) -> bool:
        """Wait until a predicate is true for an object, or return False at the timeout."""

    def watch(self, path: str, headers: Any, printer: WatchPrinter, timeout_seconds: float) -> None:
        """Print the events of a watch as they arrive. A timeout of 0 means no limit."""

    def follow_logs(self, logs: Sequence[tuple[Any, Callable[[str], None]]]) -> None:
        """Pass the text of each stream to its function as it arrives."""

    def connect(self, stream: Any, *, stdin: bool, tty: bool) -> Any:
        """Connect to an exec or attach stream, and return its final Status, if there is one."""

    def listen_for_pod(self, pod: Obj, ports: Sequence[tuple[int, int]]) -> None:
        """Forward local ports to the ports of a pod."""

    def read_line(self) -> str:
        """Read a line of input."""

    def edit(self, text: str, form: str) -> tuple[str, str]:
        """Open text in the editor, and return the saved text and the path of its file."""

    def remove_file(self, path: str) -> None:
        """Remove the file of a finished edit."""
