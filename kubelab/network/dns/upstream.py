"""The simulated internet: one host that runs a DNS server and a web server.

Each node's resolv.conf points to the DNS server at 192.0.2.53. It resolves `example.com` and
`www.example.com` to the web server at 192.0.2.80, and returns NXDOMAIN for every other name.

These names and addresses are reserved for documentation (RFC 5737, RFC 3849 and RFC 2606), so they
never refer to real hosts. The same DNS server also stands in for the usual public resolvers.
"""

from __future__ import annotations

import re
from typing import Any

from kubelab.network.dns import narration, wire
from kubelab.network.fabric import FABRIC, OUTSIDE_MACHINE
from kubelab.network.kernel import Kernel
from kubelab.network.payloads import HttpRequest, HttpResponse, ResourceRecord
from kubelab.sim.kernel import Component, Event, World

MACHINE = OUTSIDE_MACHINE
NAME = "internet"
SERVER = "192.0.2.53"
PUBLIC_RESOLVERS = ("1.0.0.1", "1.1.1.1", "8.8.4.4", "8.8.8.8", "9.9.9.9")
WEB = "192.0.2.80"
WEB_IPV6 = "2001:db8::80"
TTL = 300
# The root zone's SOA data, which accompanies negative responses.
ROOT = "a.root-servers.net. nstld.verisign-grs.com. 2026010100 1800 900 604800 86400"

# The external names that exist, with their records.
RECORDS = {
    "example.com.": (("A", WEB), ("AAAA", WEB_IPV6)),
    "www.example.com.": (("A", WEB), ("AAAA", WEB_IPV6)),
}
ONLY_SITE = "The only site on the simulated internet is example.com."
# Names that may exist on the real internet. Every country has a two-letter ending, but endings
# such as `.dev` and `.qa` are more often namespaces, unless the name starts with `www`.
PUBLIC_NAME = re.compile(
    r"(?!(.*\.)?example\.|.*\.(local|svc|internal|test|invalid|localhost)\.$)"
    r"(www\..+\.[a-z]+|.+\.(?!(db|ns|qa|ci|ui)\.$)([a-z]{2}|com|org|net|edu|gov|mil|int|info|biz|"
    r"name|pro|aero|asia|coop|mobi|museum|travel|run|xyz|online|site|tech|top|club|cloud|page|"
    r"link|live|news|wiki|space|website|google|goog))\."
)


def resolve_external_name(name: str, type_: str) -> tuple[str, tuple[ResourceRecord, ...]]:
    """Return the rcode and records for an external name."""
    records = RECORDS.get(name.lower())
    if records is None:
        return "NXDOMAIN", ()
    return "NOERROR", tuple(
        ResourceRecord(name, TTL, kind, data) for kind, data in records if kind == type_
    )


class Internet(Component):
    """The DNS and HTTP servers on the external host."""

    def __init__(self, name: str = NAME) -> None:
        super().__init__(name)

    def start(self) -> None:
        kernel = self._get_kernel()
        kernel.configure(SERVER)
        kernel.add_address(WEB)
        # These routes never change, so they need no announcements in the trace.
        kernel.own.update(dict.fromkeys(PUBLIC_RESOLVERS))
        self.world.components[FABRIC].hosts.update(dict.fromkeys(PUBLIC_RESOLVERS, MACHINE))
        for protocol in ("UDP", "TCP"):
            kernel.close(SERVER, protocol, 53)
            kernel.listen(SERVER, protocol, 53, self.name, "dns")
        kernel.close(WEB, "TCP", 80)
        kernel.listen(WEB, "TCP", 80, self.name, "http")

    def _get_kernel(self) -> Kernel:
        kernel = self.world.components[MACHINE]
        assert isinstance(kernel, Kernel)
        return kernel

    def received(self, token: str, flow_id: int, payload: Any) -> None:
        """Handle a DNS query or an HTTP request from the cluster."""
        kernel = self._get_kernel()
        if token == "http":
            self.note(request="http")
            if isinstance(payload, HttpRequest):
                kernel.reply(flow_id, HttpResponse(200, "Example Domain\n"))
            else:
                kernel.refuse(flow_id)
            return
        query = wire.read_query(payload) if isinstance(payload, bytes) else None
        if query is None:
            return
        rcode, answers = (
            (query.error, ()) if query.error else resolve_external_name(query.name, query.type)
        )
        self.note(name=query.name, type=query.type, rcode=rcode)
        denial = () if answers or query.error else (ResourceRecord(".", 86400, "SOA", ROOT),)
        message = wire.encode_response(
            query, rcode, answers, denial, authoritative=False, recursive=True
        )
        kernel.reply(flow_id, message)

    @staticmethod
    def tell(event: Event) -> str:
        return narration.describe_internet_event(event)


def add_internet(world: World) -> None:
    """Add the external host and its servers to a world."""
    world.add(Kernel(MACHINE))
    world.add(Internet())
