"""The messages that are encoded without dnspython are the same as with it."""

import subprocess
import sys
from random import Random

import pytest

from kubelab.network.dns import plain_wire, wire
from kubelab.network.dns.upstream import ROOT
from kubelab.network.payloads import ResourceRecord

NAMES = (
    "4547991504243258144.3688648895315093531.",
    ".",
    "Mixed.Case.",
    "shares.NET.",
    "relative",
    "a\\.b.c.",
    "a..b.",
    "é.org.",
    "x" * 64 + ".",
    ("x" * 62 + ".") * 4 + "y.",
    ("x" * 62 + ".") * 4 + "yy.",
)
DENIALS = (
    (),
    (ResourceRecord(".", 30, "SOA", ROOT),),
    (ResourceRecord(".", 30, "SOA", ROOT),) * 2,
    (ResourceRecord(".", 2**31, "SOA", ROOT),),
    (ResourceRecord("net.", 30, "SOA", ROOT),),
    (ResourceRecord(".", 0, "SOA", "a.b. c.B. 1 2 3 4 5"),),
    (ResourceRecord(".", 0, "SOA", "a.b. c.d. 1 2 3 4"),),
    (ResourceRecord(".", 0, "SOA", "a.b. c.d. 1 2h 3 4 5"),),
    (ResourceRecord(".", 0, "SOA", f"{('a' * 60 + '.') * 4} {('b' * 60 + '.') * 4} 1 2 3 4 5"),),
    (ResourceRecord(".", 0, "NS", "a.b."),),
)
CACHES = (wire._encode_query, wire._read_query, wire._encode_response, wire._read_response)
FIRST_RUN = """
import sys
from kubelab import Cluster

c = Cluster(nodes=1)
c.run(10)
assert any(e.detail.get("type") == "HINFO" and "rcode" in e.detail for e in c.trace)
assert "dns" not in sys.modules
"""


def exchange(seed):
    """Return the bytes and the contents of a query and its response, also after damage."""
    chance = Random(seed)
    options = {name: chance.random() < 0.5 for name in ("recursion", "authentic")}
    flags = {name: chance.random() < 0.5 for name in ("authoritative", "recursive", "truncated")}
    rcode, denial = chance.choice(wire.RCODES), chance.choice(DENIALS)
    try:
        sent = wire.encode_query(chance.choice(NAMES), "HINFO", 7, **options)
        query = wire.read_query(sent)._replace(checking_disabled=chance.random() < 0.5)
        answer = wire.encode_response(query, rcode, (), denial, limit=wire.UDP_BYTES, **flags)
    except ValueError as error:
        return str(error)
    messages = [sent, answer]
    for whole in (sent, answer) * 3:
        damaged = bytearray(whole)
        damaged[chance.randrange(len(whole))] ^= 1 << chance.randrange(8)
        messages += [bytes(damaged), whole[: chance.randrange(len(whole))]]
    return [(one, wire.read_query(one), wire.read_response(one)) for one in messages]


def test_dnspython_agrees_on_generated_messages(monkeypatch):
    results = [exchange(seed) for seed in range(200)]
    answers = [rows[1][0] for rows in results if not isinstance(rows, str)]
    assert sum(bool(plain_wire.decode(wire.NO_ID + one[2:])) for one in answers) > 15
    monkeypatch.setattr(plain_wire, "encode", lambda message: None)
    for cache in CACHES:
        cache.cache_clear()
    assert results == [exchange(seed) for seed in range(200)]


@pytest.mark.slow
def test_the_loop_probe_does_not_import_dnspython():
    subprocess.run([sys.executable, "-c", FIRST_RUN], check=True)
