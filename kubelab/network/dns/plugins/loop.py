"""The `loop` plugin, which makes CoreDNS exit if it forwards queries to itself.

At startup, the server queries itself for a random name. If that query comes back repeatedly, the
servers are forwarding to each other in a loop.

Upstream: plugin/loop in CoreDNS.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from kubelab.network.addresses import join_host_port
from kubelab.network.dns.chain import Action, Chain, Drop, Plugin
from kubelab.network.dns.controller import Controller
from kubelab.network.dns.wire import Query

# A server that receives its own probe more often than this is in a forwarding loop.
MAX_PROBE_ARRIVALS = 2
# The probe is delayed until the cluster is up, so that booting requires no DNS messages.
START_SECONDS = 3.0
TRIES_SECONDS, RETRY_SECONDS = 30.0, 1.0
HELP = "see https://coredns.io/plugins/loop#troubleshooting"


@dataclass(frozen=True)
class Loop(Plugin):
    zone: str

    def serve(self, chain: Chain, query: Query) -> Action | None:
        if query.type != "HINFO":
            return None
        connection, probes = chain.connection, chain.server.probes
        key = (connection.server_port, self.zone)
        name, arrivals = probes.get(key, ("", 0))
        if query.name.lower() != name:
            return None
        probes[key] = (name, arrivals + 1)
        if arrivals < MAX_PROBE_ARRIVALS:
            return None
        ends = f"{join_host_port(connection.address, connection.port)} -> :{connection.server_port}"
        problem = f'Loop ({ends}) detected for zone "{self.zone}"'
        chain.server.record_loop(name, f'plugin/loop: Loop detected for zone "{self.zone}"')
        chain.server.exit_with_error(f'plugin/loop: {problem}, {HELP}. Query: "HINFO {name}"')
        return Drop()


def setup(c: Controller) -> Iterator[Plugin]:
    for place in c.iter_directives(once=True):
        if c.advance_in_line():
            raise c.make_count_error()
        yield Loop(place, c.zones[0])
