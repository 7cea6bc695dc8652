"""The chain of plugins, which a query goes down and its reply comes back up.

A plugin's `serve` returns None if it has no interest in a query. Otherwise it replies, or asks the
chain for a reply: from the `Next` plugin, from a `Lookup` through the whole server, or from an
upstream server with `Forward`. That reply goes to its `on_reply`, which has the same choices.

Invariant: a query that waits for an upstream server is plain data, so it forks and rewinds.

Upstream: plugin/plugin.go, plugin/pkg/upstream and core/dnsserver/server.go in CoreDNS.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import Any, NamedTuple, Protocol

from kubelab.network.dns.corefile import Files
from kubelab.network.dns.names import (
    KubernetesPluginOptions,
    LookupCaches,
    PluginReply,
    match_zone,
    normalize_name,
)
from kubelab.network.dns.trail import Failure, Outcome
from kubelab.network.dns.wire import Query
from kubelab.sim.times import SECOND
from kubelab.sim.tree import freeze

# The limits of one query's lookups of aliases' targets, which end a cycle of aliases.
MAX_DEPTH, MAX_LOOKUPS = 8, 32


class Place(NamedTuple):
    """The index of a directive in its block, and the line of one of its settings, if any."""

    directive: int
    setting: tuple[object, ...] | None = None


class Next(NamedTuple):
    """Pass a query on. Here and below, `state` is immutable, and comes back with the reply."""

    query: Query
    state: Any = None


class Lookup(NamedTuple):
    name: str
    type: str
    state: Any = None


class Forward(NamedTuple):
    query: Query
    host: str
    port: int
    protocol: str
    state: Any = None


class Drop(NamedTuple):
    """Send no response."""

    state: None = None


Action = PluginReply | Next | Lookup | Forward | Drop


@dataclass(frozen=True)
class Plugin:
    """A plugin's settings and behavior. What changes at run time is in `Server.plugin_state`."""

    place: Place

    def serve(self, chain: Chain, query: Query) -> Action | None:
        return None

    def on_reply(self, chain: Chain, query: Query, state: Any, reply: PluginReply) -> Action:
        return reply

    def takes_name(self, name: str) -> bool:
        """Check whether the plugin keeps an A query for a name from the plugins after it."""
        return False


class ServerBlock(NamedTuple):
    """A server block's plugins that see queries, in order, and the name of each directive."""

    zones: tuple[str, ...]
    port: int
    plugins: tuple[Plugin, ...]
    names: tuple[str, ...]

    def get_name(self, plugin: Plugin) -> str:
        return self.names[plugin.place.directive]


class Routes(NamedTuple):
    """The server blocks, the index of the block for each port and zone, and the trail's record."""

    blocks: tuple[ServerBlock, ...]
    ports: Mapping[int, Mapping[str, int]]
    record: Sequence[object]

    def find_block(self, port: int, name: str) -> int:
        """Return the index of the block with the longest zone that contains a name, or -1."""
        zones = self.ports.get(port, {})
        return zones.get(match_zone(zones, name), -1)


class Connection(NamedTuple):
    """Where a query came from, the server's port at which it arrived, and when."""

    flow_id: int
    protocol: str
    address: str
    port: int
    server_port: int
    arrived_ns: int


class Frame(NamedTuple):
    """A plugin that waits for a reply, and the query as that plugin saw it."""

    block: int
    position: int
    depth: int
    query: Query
    state: Any


class PendingQuery(NamedTuple):
    """A client's query. It keeps its routes, so a reload does not affect it."""

    connection: Connection
    query: Query
    routes: Routes
    frames: tuple[Frame, ...] = ()
    steps: tuple[Sequence[Any], ...] = ()
    lookups: int = 0


class Server(Protocol):
    """What plugins use of the CoreDNS process."""

    address: str
    version: str
    pending: dict[int, tuple[PendingQuery, str]]
    # When the Corefile was put in force.
    loaded_ns: int
    # Each plugin's own data, which a reload discards.
    plugin_state: dict[tuple[object, ...], Any]
    counts: dict[tuple[str, ...], int]
    probes: dict[tuple[int, str], tuple[str, int]]

    @property
    def now(self) -> int: ...
    @property
    def chance(self) -> Any: ...
    def log(self, line: str) -> None: ...
    def exit_with_error(self, line: str) -> None: ...
    def record_loop(self, name: str, error: str) -> None: ...
    def start_health_checks(self, key: tuple[int, int, str, int]) -> None: ...
    def get_files(self) -> Files: ...
    def get_caches(self) -> LookupCaches: ...
    def has_synced(self) -> bool: ...
    def note_source(self, reply: PluginReply) -> None: ...
    def encode_reply(self, query: Query, reply: PluginReply, protocol: str) -> bytes: ...
    def resolve_cluster_name(
        self, options: KubernetesPluginOptions, name: str, type_: str
    ) -> PluginReply: ...


class Chain:
    """Works on one query during one event, and records its trail."""

    def __init__(self, server: Server, pending: PendingQuery) -> None:
        self.server = server
        self.connection, self.query, self.routes, frames, steps, self.lookups = pending
        self.frames, self.steps = list(frames), list(steps)
        # The plugin that is at work.
        self.block, self.position, self.depth = -1, 0, 0

    def freeze(self) -> PendingQuery:
        """Return the state of a query that has to wait."""
        frames, steps = tuple(self.frames), tuple(self.steps)
        return PendingQuery(self.connection, self.query, self.routes, frames, steps, self.lookups)

    def run(self, response: PluginReply | None = None) -> PluginReply | Forward | Drop:
        """Begin, or continue with an upstream's response, until the query ends or has to wait."""
        query, blocks = self.query, self.routes.blocks
        action = response or self._enter(query)
        while True:
            if isinstance(action, PluginReply):
                if not self.frames:
                    return action
                self.block, self.position, self.depth, query, state = self.frames.pop()
                plugin = blocks[self.block].plugins[self.position]
                action = plugin.on_reply(self, query, state, action)
                continue
            self.frames.append(Frame(self.block, self.position, self.depth, query, action.state))
            if isinstance(action, Next):
                query = action.query
                action = self._descend(query, self.position + 1)
            elif isinstance(action, Lookup):
                query = query._replace(name=action.name, type=action.type)
                action = self._look_up(query)
            else:
                return action

    def _look_up(self, query: Query) -> Action:
        self.record(Outcome.LOOKED_UP, name=query.name, type=query.type)
        self.depth, self.lookups = self.depth + 1, self.lookups + 1
        if self.depth > MAX_DEPTH or self.lookups > MAX_LOOKUPS:
            return self.fail(query, Failure.TOO_DEEP, place=NOWHERE)
        if not normalize_name(query.name):
            return self.fail(query, Failure.INVALID_NAME, place=NOWHERE)
        return self._enter(query)

    def _enter(self, query: Query) -> Action:
        self.block = self.routes.find_block(self.connection.server_port, query.name)
        if self.block < 0:
            return self.fail(query, Failure.NO_BLOCK, rcode="REFUSED", place=NOWHERE)
        if not self.plugins:
            return self.fail(query, Failure.NO_NEXT_PLUGIN, rcode="REFUSED", place=NOWHERE)
        return self._descend(query, 0)

    def _descend(self, query: Query, first: int) -> Action:
        plugins = self.plugins
        for position in range(first, len(plugins)):
            self.position = position
            if (action := plugins[position].serve(self, query)) is not None:
                return action
        error = f"plugin/{self.plugin_name}: no next plugin found"
        return self.fail(query, Failure.NO_NEXT_PLUGIN, error, place=NOWHERE)

    # For plugins.

    @property
    def plugins(self) -> tuple[Plugin, ...]:
        return self.routes.blocks[self.block].plugins

    @property
    def plugin(self) -> Plugin:
        return self.routes.blocks[self.block].plugins[self.position]

    @property
    def plugin_name(self) -> str:
        return self.routes.blocks[self.block].get_name(self.plugin)

    def poll_file(self, path: str, seconds: float) -> str | None:
        """Return a file as it was last read again, or None if it has not been.

        The first query in each interval reads the file, so that an idle server needs no timer.
        """
        server, key = self.server, ("poll", self.block, path, seconds)
        text: str | None
        checked, text = server.plugin_state.get(key, (0, None))
        due = (server.now - server.loaded_ns) // (seconds * SECOND) if seconds > 0 else 0
        if due > checked and (latest := server.get_files().get_text(path)) is not None:
            text, server.plugin_state[key] = latest, (due, latest)
        return text

    def record(self, outcome: Outcome, place: Place | None = None, /, **values: object) -> None:
        """Add a step of the current plugin to the trail, in the form that `read_trail` reads."""
        place = place or self.plugin.place
        self.steps.append(_build_step(outcome, self.depth, self.block, place, **values))

    def answer(
        self, query: Query, reply: PluginReply, place: Place | None = None, **values: object
    ) -> PluginReply:
        """Record that the current plugin replies."""
        if reply.missing_target:
            values["missing_target"] = reply.missing_target
        # The event has the client's name for the query, and steps without one are shared more.
        if query.name != self.query.name:
            values["name"] = query.name
        self.record(
            Outcome.ANSWERED, place, rcode=reply.rcode, records=len(reply.answers), **values
        )
        return reply._replace(plugin=self.plugin_name)

    def fail(
        self,
        query: Query,
        reason: Failure,
        error: str = "",
        *,
        rcode: str = "SERVFAIL",
        place: Place | None = None,
    ) -> PluginReply:
        """Record a failure, for which the plugin leaves the response to the server."""
        values = {"error": error} if error else {}
        self.record(
            Outcome.FAILED, place, name=query.name, rcode=rcode, reason=reason.value, **values
        )
        plugin = "" if place is NOWHERE else self.plugin_name
        return PluginReply(rcode, plugin=plugin, authoritative=False, is_written=False, error=error)


@lru_cache(maxsize=512)
def _build_step(
    outcome: Outcome, depth: int, block: int, place: Place, /, **values: object
) -> Sequence[Any]:
    """Freeze a step once, so that repeated queries share it in the trace."""
    step: Sequence[Any] = freeze((outcome.value, depth, block, *place, values))
    return step


# The place of the server's own steps.
NOWHERE = Place(-1)


class Fallthrough(NamedTuple):
    """The zones in which a plugin passes on the names that it does not have."""

    zones: tuple[str, ...] = ()
    place: Place | None = None

    def passes(self, chain: Chain, query: Query) -> bool:
        """Check whether a query falls through, and record it if so."""
        if not match_zone(self.zones, query.name):
            return False
        chain.record(Outcome.FELL_THROUGH, self.place, name=query.name)
        return True


NO_FALLTHROUGH = Fallthrough()
