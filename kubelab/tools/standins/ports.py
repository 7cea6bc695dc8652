"""Assigns a loopback port to each route.

A route gets the port that the learner expects whenever that port is available. Otherwise it gets
another one and records the reason, so that commands can explain the difference.
"""

from __future__ import annotations

import errno
from collections.abc import Iterable, Iterator
from itertools import count
from typing import NamedTuple

from kubelab.sim.host.loopback import LOOPBACK_NAMES, LOOPBACK_SUFFIXES
from kubelab.tools.standins.routes import LOOPBACK, Destination, Route

FIRST_UNPRIVILEGED_PORT = 1024
# A privileged port moves by this much if it is unavailable, for example from 80 to 20080.
PRIVILEGED_PORT_OFFSET = 20000
FIRST_DYNAMIC_PORT = 49152
TAKEN, PRIVILEGED = "is already in use", "needs administrator privileges"


class OpenRoute(NamedTuple):
    """A route and its loopback port. `problem` says why the wanted port was not available."""

    route: Route
    port: int
    problem: str = ""

    @property
    def address(self) -> str:
        return f"{LOOPBACK}:{self.port}"

    def describe_problem(self) -> str:
        route = self.route
        return (
            f"port {route.wanted_port} {self.problem} on this computer, so the {route.kind} "
            f"{route.port} of {route.name} is at {self.address} instead."
        )


class PortTable:
    """The open routes. Ports exist only in this table, unless a subclass listens on them."""

    def __init__(self) -> None:
        self.routes: list[OpenRoute] = []
        self._ports: dict[int, None] = {}

    def listen(self, port: int) -> int:
        """Open a port, or any free port for 0, and return its number. Raises OSError."""
        if port in self._ports:
            raise OSError(errno.EADDRINUSE, "address already in use")
        port = port or next(n for n in count(FIRST_DYNAMIC_PORT) if n not in self._ports)
        self._ports[port] = None
        return port

    def close(self, port: int) -> None:
        del self._ports[port]

    def is_taken(self, port: int) -> bool:
        """Check whether something already listens on a port."""
        try:
            self.close(self.listen(port))
        except OSError as error:
            return error.errno == errno.EADDRINUSE
        return False

    def update(self, routes: Iterable[Route]) -> None:
        """Open the new routes and close those that are gone. The others keep their ports."""
        wanted = {route.key: route for route in routes}
        opened = {
            entry.route.key: entry._replace(route=wanted[entry.route.key])
            for entry in self.routes
            if entry.route.key in wanted
        }
        kept_ports = [entry.port for entry in opened.values()]
        for port in dict.fromkeys(entry.port for entry in self.routes):
            if port not in kept_ports:
                self.close(port)
        for key, route in wanted.items():
            if key not in opened and (entry := self._open_route(route, opened.values())):
                opened[key] = entry
        self.routes = [opened[key] for key in wanted if key in opened]

    def _open_route(self, route: Route, others: Iterable[OpenRoute]) -> OpenRoute | None:
        """Find a port for a route, or return None if the computer has no sockets left."""
        wanted, problem = route.wanted_port, ""
        for other in others:
            if (
                wanted
                and other.route.wanted_port == wanted
                and other.route.context == route.context
            ):
                if other.route.destination == route.destination:
                    return other._replace(route=route)
                if (
                    other.route.kind in ("port mapping", "hostPort")
                    and route.kind != other.route.kind
                ):
                    # The learner chose what this port leads to, so losing it needs no explanation.
                    wanted = 0
        is_privileged = 0 < wanted < FIRST_UNPRIVILEGED_PORT
        for port in (wanted, *([wanted + PRIVILEGED_PORT_OFFSET] if is_privileged else ()), 0):
            try:
                return OpenRoute(route, self.listen(port), problem)
            except OSError as error:
                problem = problem or (PRIVILEGED if error.errno == errno.EACCES else TAKEN)
        return None

    def find_destination(self, port: int) -> Destination | None:
        """Return where a loopback port leads."""
        return next((entry.route.destination for entry in self.routes if entry.port == port), None)

    def iter_aliases(self) -> Iterator[tuple[str, int, OpenRoute]]:
        """Yield the other hosts and ports under which a lab sheet may look for each route."""
        for entry in self.routes:
            route = entry.route
            if route.address:
                yield route.address, route.port, entry
            if entry.problem == PRIVILEGED:
                for name in LOOPBACK_NAMES[:2]:
                    yield name, route.wanted_port, entry
            for host in route.hosts:
                yield host, route.wanted_port or route.port, entry

    def resolve(self, host: str, port: int) -> Destination | None:
        """Return where a host and port lead from the learner's computer."""
        host = host.lower()
        if host in LOOPBACK_NAMES or host.endswith(LOOPBACK_SUFFIXES):
            return self.find_destination(port)
        for name, number, entry in self.iter_aliases():
            if (name, number) == (host, port):
                return entry.route.destination
        return None
