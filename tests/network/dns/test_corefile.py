"""The Corefile, and how its plugins affect responses."""

from __future__ import annotations

import pytest

from kubelab.network.dns import wire
from kubelab.network.dns.corefile import DEFAULT_COREFILE, CorefileError, find_block, parse
from kubelab.network.dns.forwarding import parse_server_address
from kubelab.network.dns.hosts import look_up_hosts
from kubelab.network.dns.server import CoreDNS
from tests.network.lab import Lab, namespace, service, with_dns

OWN = """
.:53 {
    errors  # a comment
    hosts {
        10.9.9.9 db.corp db
        fallthrough
    }
    rewrite name exact old.example.org. web.default.svc.cluster.local.
    rewrite stop name suffix .lab.example .default.svc.cluster.local
    kubernetes cluster.local {
        pods disabled
        ttl 7
    }
    forward . 192.0.2.53
    cache 10
}
example.com:53 { forward . 203.0.113.1 }
"""


def test_kubeadm_corefile_is_parsed() -> None:
    (block,) = parse(DEFAULT_COREFILE)
    assert block.zones == (".",)
    options = block.kubernetes
    assert options is not None
    assert (options.zone, options.ttl, options.pods) == ("cluster.local.", 30, "insecure")
    assert options.fallthrough == ("in-addr.arpa.", "ip6.arpa.")
    assert (block.forward, block.cache_seconds) == (("/etc/resolv.conf",), 30)
    assert (block.uncached, block.undenied) == (("cluster.local.",), ("cluster.local.",))
    assert block.balanced


def test_defaults_of_the_kubernetes_plugin() -> None:
    (block,) = parse(".:53 {\n kubernetes cluster.local\n}\n")
    assert block.kubernetes is not None
    assert (block.kubernetes.ttl, block.kubernetes.pods) == (5, "disabled")
    assert block.kubernetes.fallthrough == ()


def test_longest_matching_zone_handles_a_query() -> None:
    blocks = parse(OWN)
    assert find_block(blocks, "www.example.com.") is blocks[1]
    assert find_block(blocks, "notexample.com.") is blocks[0]
    assert find_block((blocks[1],), "example.org.") is None


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (".:53 {\n  nosuch\n}\n", ":2 - Error during parsing: Unknown directive 'nosuch'"),
        (".:53 {\n  errors\n", "Unexpected EOF"),
        (".:53 {\n kubernetes c.l {\n pods maybe\n }\n}\n", "wrong value for pods: maybe"),
        (".:53 {\n kubernetes c.l {\n foo\n }\n}\n", "unknown property 'foo'"),
    ],
)
def test_invalid_corefile_is_rejected_with_the_coredns_message(text: str, message: str) -> None:
    with pytest.raises(CorefileError, match=message):
        parse(text)


@pytest.fixture(scope="module")
def lab() -> Lab:
    """Return a lab that runs CoreDNS with a custom Corefile."""
    lab = Lab(1)
    lab.server.put(namespace("default"))
    lab.server.put(service("web", "10.97.3.4", 80))
    address = lab.kernels[1].attach("own", pod="kube-system/own")
    lab.world.add(CoreDNS("coredns/own", node="node-1", address=address, corefile=OWN))
    lab.settle()
    return lab


@pytest.mark.parametrize(
    ("name", "rcode", "answers"),
    [
        ("db.corp.", "NOERROR", ["db.corp. 10 A 10.9.9.9"]),
        ("old.example.org.", "NOERROR", ["old.example.org. 7 A 10.97.3.4"]),
        ("web.lab.example.", "NOERROR", ["web.lab.example. 7 A 10.97.3.4"]),
        ("10-1-1-1.default.pod.cluster.local.", "NXDOMAIN", []),
        ("www.example.com.", "SERVFAIL", []),
        ("nosuch.org.", "NXDOMAIN", []),
    ],
)
def test_hosts_rewrite_pods_and_forward_plugins(
    lab: Lab, name: str, rcode: str, answers: list[str]
) -> None:
    server = lab.world.components["coredns/own"]
    assert isinstance(server, CoreDNS)
    outcome = lab.open(
        "192.168.0.2", server.address, 53, wire.encode_query(name, "A", 1), protocol="UDP"
    )
    message = wire.read_response(outcome.payload)
    assert message is not None
    assert message.rcode == rcode
    rows = [f"{row.name} {row.ttl} {row.type} {row.data}" for row in message.answers]
    assert rows == answers


@pytest.mark.parametrize(
    ("rule", "name", "becomes"),
    [
        ("name exact a.b web.x", "A.b.", "web.x."),
        ("name regex (.*)-(.*)\\.old\\. {2}.{1}.new", "x-y.old.", "y.x.new."),
        ("name substring foo bar", "a.foo.c.", "a.bar.c."),
        ("name prefix www- web-", "www-1.x.", "web-1.x."),
        ("continue name suffix .a .b answer auto", "x.a.", "x.b."),
        ("ttl regex .* 5", "x.a.", "x.a."),
    ],
)
def test_each_rewrite_match_type(rule: str, name: str, becomes: str) -> None:
    (block,) = parse(f".:53 {{\n rewrite {rule}\n}}\n")
    assert block.rewrite_name(name) == becomes


def test_forward_fails_over_to_the_next_upstream() -> None:
    lab = Lab(1)
    server = lab.dns()
    server.blocks = parse(". {\n forward . 192.0.2.99 192.0.2.53\n}\n")
    for _ in range(6):
        outcome = lab.open(
            "192.168.0.2",
            server.address,
            53,
            wire.encode_query("example.com.", "A", 1),
            protocol="UDP",
        )
        message = wire.read_response(outcome.payload)
        assert message is not None
        assert (message.rcode, message.answers[0].data) == ("NOERROR", "192.0.2.80")
    server.blocks = parse(". {\n forward . 192.0.2.99\n}\n")
    outcome = lab.open(
        "192.168.0.2", server.address, 53, wire.encode_query("example.com.", "A", 1), protocol="UDP"
    )
    assert wire.read_response(outcome.payload).rcode == "SERVFAIL"  # type: ignore[union-attr]


def test_upstream_address_accepts_a_scheme_port_and_brackets() -> None:
    for text, there in (
        ("192.0.2.53", ("192.0.2.53", 53)),
        ("dns://1.1.1.1:5353", ("1.1.1.1", 5353)),
        ("2001:db8::1", ("2001:db8::1", 53)),
        ("[2001:db8::1]:54", ("2001:db8::1", 54)),
    ):
        assert parse_server_address(text) == there


def test_hosts_plugin_answers_reverse_lookups() -> None:
    (block,) = parse(".:53 {\n hosts {\n 10.0.0.1 db.x cache.x\n fallthrough\n }\n}\n")
    reply = look_up_hosts(block, "1.0.0.10.in-addr.arpa.", "PTR")
    assert reply is not None
    assert [row.data for row in reply.answers] == ["db.x.", "cache.x."]
    assert look_up_hosts(block, "2.0.0.10.in-addr.arpa.", "PTR") is None


def test_namespaces_and_ignore_empty_service_hide_records() -> None:
    lab = Lab(2)
    server = with_dns(lab)
    lab.server.put(service("web", "10.97.3.4", 80))
    lab.settle()

    def rcode(name: str) -> str:
        return server.answer(wire.Query(1, f"{name}.svc.cluster.local.", "A")).rcode

    assert (rcode("web.default"), rcode("kube-dns.kube-system")) == ("NOERROR", "NOERROR")
    server.blocks = parse(". {\n kubernetes cluster.local {\n namespaces kube-system\n}\n}\n")
    assert (rcode("web.default"), rcode("kube-dns.kube-system")) == ("NXDOMAIN", "NOERROR")
    server.blocks = parse(". {\n kubernetes cluster.local {\n ignore empty_service\n}\n}\n")
    assert (rcode("web.default"), rcode("kube-dns.kube-system")) == ("NXDOMAIN", "NOERROR")
