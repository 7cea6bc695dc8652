"""The interface between etcdctl and the place where it runs."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping
from typing import Any

from kubelab.node.kubeadm.etcd_listener import Credentials, Route

# A request or a response, by the field names of etcd's API.
Message = Mapping[str, Any]
# The component that relays calls to the members (`control_plane/etcd/client.py`).
CLIENT = "you/etcd"
# etcdctl's exit statuses.
ERROR, BAD_CONNECTION, INVALID_INPUT, BAD_FEATURE, INTERRUPTED, BAD_ARGUMENTS = 1, 2, 3, 4, 5, 128


class CommandFailed(Exception):
    """Raised to end etcdctl with an error message and an exit status."""

    def __init__(self, message: str, status: int = BAD_ARGUMENTS) -> None:
        super().__init__(message)
        self.status = status


class Host(ABC):
    """The clock, files, streams and network of one run of etcdctl."""

    @abstractmethod
    def get_time_ns(self) -> int:
        """Return the simulated time."""

    @abstractmethod
    def get_environment(self) -> Mapping[str, str]:
        """Return the environment variables."""

    @abstractmethod
    def get_default_endpoints(self) -> tuple[str, ...]:
        """Return the endpoints to use if the user names none."""

    @abstractmethod
    def dial(self, endpoint: str, credentials: Credentials) -> Route:
        """Make one attempt to connect to an endpoint."""

    @abstractmethod
    def exchange(self, member: str, method: str, fields: Message, seconds: float) -> Message:
        """Send a call through `EtcdClient.relay`, and wait for the response."""

    @abstractmethod
    def sleep(self, seconds: float, *, is_periodic: bool = False) -> None:
        """Wait. A cluster can settle during a periodic wait."""

    @abstractmethod
    def repeat(self, step: Callable[[], bool]) -> None:
        """Call a function until it returns False. It must keep no state between the calls."""

    @abstractmethod
    def write(self, text: str, *, is_error: bool = False) -> None:
        """Write to stdout or stderr."""

    @abstractmethod
    def read_input(self, *, one_line: bool = False) -> str:
        """Read all of stdin, or its next line. The result is empty at the end of the input."""

    @abstractmethod
    def read_file(self, path: str) -> str | None:
        """Return a file's contents, or None if it does not exist."""

    @abstractmethod
    def write_file(self, path: str, text: str) -> bool:
        """Write a file, or return False if its directory does not exist."""
