"""The cause that the DNS view names is a cause, and its chain is the Corefile that was loaded.

The faults and their repairs are made with kubectl. The only things that are read from the view are
the kind of fact that it names, and the number of the line.
"""

import random
from functools import cache
from typing import NamedTuple

import pytest

from kubelab import views
from kubelab.network.dns.trail import REPLIES, Outcome, read_trail
from tests.support.tiers import mark_others
from tests.views.dns_view.scenes import (
    SECOND_NAME,
    add_lines,
    build_cluster,
    get_corefile,
    store_corefile,
)

CORP = "10.96.0.53"
FORWARD = "    forward . /etc/resolv.conf {\n       max_concurrent 1000\n    }\n"
OBJECTS = """
apiVersion: v1
kind: ConfigMap
metadata: {name: corp, namespace: prod}
data:
  Corefile: |
    .:53 {
        template IN A {
            answer "{{ .Name }} 60 IN A 10.9.9.9"
        }
        template IN AAAA {
            rcode NOERROR
        }
    }
---
apiVersion: v1
kind: Pod
metadata: {name: corp, namespace: prod, labels: {app: corp}}
spec:
  containers:
  - name: dns
    image: registry.k8s.io/coredns/coredns:v1.14.2
    args: [-conf, /etc/coredns/Corefile]
    volumeMounts: [{name: config, mountPath: /etc/coredns}]
  volumes: [{name: config, configMap: {name: corp}}]
---
apiVersion: v1
kind: Service
metadata: {name: corp, namespace: prod}
spec: {clusterIP: 10.96.0.53, selector: {app: corp}, ports: [{port: 53, protocol: UDP}]}
---
apiVersion: v1
kind: Service
metadata: {name: big}
spec: {clusterIP: None, ports: [{port: 80}]}
"""
STUB_DOMAINS = """
corp.test alias.test {
    cache 30
    forward . 127.0.0.1:5300
}
corp.test:5300 {
    hosts {
        10.20.0.5 db.corp.test
    }
}
alias.test:5300 {
    template IN ANY {
        answer "{{ .Name }} 30 IN CNAME web.default.svc.cluster.local."
    }
}
.:5300 {
    forward . 8.8.8.8
}
pair.test google.com {
    forward google.com 8.8.8.8
    forward . 10.250.0.1 8.8.8.8 {
        policy sequential
    }
}
own.test {
    rewrite name shop.own.test web.default.svc.cluster.local
    forward . 8.8.8.8
}
acl.test {
    acl
    forward . 8.8.8.8
}
"""
NDOTS_1 = {"dnsConfig": {"options": [{"name": "ndots", "value": "1"}]}}
# Each client's image and settings, and the client that differs from it only in one kind of fact.
CLIENTS = {
    "client": (None, {}, {}),
    "alpine": (None, {}, {"musl": "client"}),
    "few-dots": ("nginx", NDOTS_1, {}),
    "alpine-few-dots": ("alpine", NDOTS_1, {"musl": "few-dots"}),
    "node-dns": ("nginx", {"dnsPolicy": "Default"}, {"name-server": "client"}),
    "no-search": (
        "nginx",
        {"dnsPolicy": "None", "dnsConfig": {"nameservers": ["10.96.0.10"]}},
        {"search-list": "client"},
    ),
    "corp-search": ("nginx", {"dnsConfig": {"searches": ["corp.test"]}}, {"search-list": "client"}),
    "aliased": (
        "nginx",
        {"hostAliases": [{"ip": "10.1.1.1", "hostnames": ["web", "example.com"]}]},
        {"hosts-file": "client"},
    ),
}
NAMES = (
    "web", "web.default", "web.default.svc.cluster.local", "api", "api.prod", "nope", "empty",
    "alias", "big", "example.com", "shop.example.com", "db.corp.test", "api.my.test",
)  # fmt: skip


class Edit(NamedTuple):
    """A change to the Corefile, and the start of each line that the view may name for it."""

    old: str
    new: str
    named: tuple[str, ...]


def insert(*lines):
    return Edit("    ready\n", add_lines("    ready\n", *lines), lines)


def append(*lines):
    return Edit("    loadbalance\n}\n", "    loadbalance\n}\n" + "\n".join(lines) + "\n", lines)


EDITS = {
    "second name": insert(SECOND_NAME),
    "wrong target": insert("rewrite name example.com gone.default.svc.cluster.local"),
    "no answer rule": insert(r"rewrite name regex (.*)\.my\.test {1}.prod.svc.cluster.local"),
    "hosts": insert("hosts {", "  10.2.2.2 db.corp.test", "  fallthrough", "}"),
    "no fallthrough": insert("hosts {", "  10.2.2.3 shop.example.com", "}"),
    "no AAAA": insert("template ANY AAAA {", "  rcode NXDOMAIN", "}"),
    "no forward": Edit(FORWARD, "", (".:53",)),
    "dead upstream": Edit("forward . /etc/resolv.conf", "forward . 10.250.0.1", ("forward . 10",)),
    "two upstreams": Edit("/etc/resolv.conf", f"{CORP} 8.8.8.8", (f"forward . {CORP}",)),
    "other zone": Edit("kubernetes cluster.local", "kubernetes lab.local", ("kubernetes",)),
    "stub domain": append("corp.test:53 {", f"forward . {CORP}", "}"),
    "dead stub domain": append("corp.test:53 {", "forward . 10.250.0.2", "}"),
}
DENY = {
    "apiVersion": "networking.k8s.io/v1",
    "kind": "NetworkPolicy",
    "metadata": {"name": "deny"},
    "spec": {"podSelector": {}, "policyTypes": ["Egress"]},
}
PATCH_DNS = "-n kube-system patch service kube-dns"
TCP = '{"name":"dns-tcp","port":53,"protocol":"TCP"}'
# The faults on the way, under the name that the view has for each, with their repairs.
WAY = {
    "network-policy": (DENY, "delete networkpolicy deny"),
    "no-endpoints": (
        PATCH_DNS + """ -p '{"spec":{"selector":{"k8s-app":"none"}}}'""",
        PATCH_DNS + """ -p '{"spec":{"selector":{"k8s-app":"kube-dns"}}}'""",
    ),
    "truncated": (
        PATCH_DNS + """ --type=json -p '[{"op":"remove","path":"/spec/ports/1"}]'""",
        PATCH_DNS + f""" --type=json -p '[{{"op":"add","path":"/spec/ports/-","value":{TCP}}}]'""",
    ),
}


def build_slice(service, count):
    return {
        "apiVersion": "discovery.k8s.io/v1",
        "kind": "EndpointSlice",
        "metadata": {"name": f"{service}-own", "labels": {"kubernetes.io/service-name": service}},
        "addressType": "IPv4",
        "endpoints": [{"addresses": [f"10.7.0.{one + 1}"]} for one in range(count)],
        "ports": [{"port": 80}],
    }


def do(c, action):
    c.kubectl(action) if isinstance(action, str) else c.apply(action)
    c.run(2)


@cache
def build_base():
    c = build_cluster()
    c.apply(OBJECTS)
    c.apply(build_slice("big", 45))
    c.kubectl("create service clusterip empty --clusterip=None")
    c.kubectl("create service externalname alias --external-name=gone.default.svc.cluster.local")
    for name, (image, settings, _) in CLIENTS.items():
        container = {"name": "main", "image": image, "command": ["sleep", "infinity"]}
        spec = {"containers": [container], **settings}
        if image:
            c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})
    c.run(20)
    return c


def write_corefile(edits):
    text = get_corefile(build_base())
    for name in edits:
        text = text.replace(*EDITS[name][:2])
    return text


@cache
def build_edited(edits):
    return store_corefile(build_base().fork(), write_corefile(edits)) if edits else build_base()


def look_up(c, name, client):
    """Return what a program gets, and which server and which of its sources gave each response."""
    start = len(c.trace)
    output = str(c.terminal(f"kubectl exec {client} -- getent hosts {name}", pause=0))
    responses, sources = set(), set()
    for detail in (one.detail for one in c.trace[start:] if "rcode" in one.detail):
        responses.add((detail.get("name"), detail.get("type"), detail["rcode"]))
        for step in read_trail(detail).steps:
            if step.outcome in (*REPLIES, Outcome.REWRITTEN):
                sources.add((detail["name"], step.plugin, step.values.get("upstream")))
    return sorted(output.split()), responses, sources


def repair(c, cause, name, client, edits):
    """Change only the fact that the view has named. Return the client to look the name up from."""
    decider, label = cause["decider"], name.partition(".")[0]
    if decider in CLIENTS[client][2]:
        return CLIENTS[client][2][decider]
    if decider in WAY:
        do(c, WAY[decider][1])
    elif decider == "line":
        line = write_corefile(edits).splitlines()[cause["line"] - 1].strip()
        blamed = [one for one in edits if line.startswith(tuple(map(str.strip, EDITS[one].named)))]
        assert blamed, f"no edit has made the line {line!r}"
        store_corefile(c, write_corefile([one for one in edits if one != blamed[0]]))
    elif decider == "upstream":
        picked = [one for one in c.trace[-60:] if one.target == "internet"]
        text = write_corefile(edits).replace(" 8.8.8.8" if picked else f" {CORP}", "", 1)
        store_corefile(c, text)
    elif decider == "outside":
        store_corefile(c, write_corefile(edits).replace("/etc/resolv.conf", CORP))
    elif decider in ("cache", "not-loaded"):
        c.run(125)
    elif decider == "service":
        do(c, f"delete service {label}" + " -n prod" * (label == "api"))
    elif decider in ("no-service", "other-namespace"):
        do(c, f"create service clusterip {label} --tcp=80")
    elif decider == "alias-target":
        do(c, "create service clusterip gone --tcp=80")
    else:
        assert decider == "no-ready-endpoint", f"{client} has no fact of the kind {decider}"
        do(c, build_slice(label, 1))
    return client


def check_cause(edits, faults, name, client, *, is_loaded=True, is_repeat=False):
    """Check the law for one lookup. Return the kind of fact that is named, and the repair."""
    c = build_edited(edits if is_loaded else ()).fork()
    for fault in faults:
        do(c, WAY[fault][0])
    if not is_loaded:
        store_corefile(c, write_corefile(edits), seconds=0)
    for _ in range(8 * is_repeat):
        # Each of the two servers has its own cache.
        look_up(c, name, client)
    before = look_up(c, name, client)
    view = views.dns(c)
    story = f"{name} from {client} with {edits} and {faults}: {view.told}"
    cause, fork = view.frame["cause"], c.fork()
    try:
        other = repair(fork, cause, name, client, edits if is_loaded else ())
    except AssertionError as error:
        raise AssertionError(f"{error}. {story}") from None
    assert look_up(fork, name, other) != before, story
    return cause["decider"], fork


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(26))
def test_the_named_cause_is_a_cause(seed):
    chance = random.Random(seed)
    # The last seed of each round keeps kubeadm's Corefile.
    edits = tuple(EDITS)[seed % (len(EDITS) + 1) :][:1]
    for _ in range(10):
        faults = chance.sample(list(WAY), chance.choice((0, 0, 0, 1)))
        state = chance.choice(({}, {}, {}, {"is_loaded": False}, {"is_repeat": not faults}))
        check_cause(edits, faults, chance.choice(NAMES), chance.choice(list(CLIENTS)), **state)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edits", "faults", "name", "client", "first", "second"),
    mark_others(
        [
            (
                ("no forward",),
                ["network-policy"],
                "example.com",
                "client",
                "network-policy",
                "line",
            ),
            (("no AAAA",), [], "web", "alpine", "musl", "service"),
            (("no fallthrough",), ["no-endpoints"], "web", "client", "no-endpoints", "line"),
            (("no fallthrough",), [], "api", "client", "line", "other-namespace"),
            (("no fallthrough",), [], "web", "node-dns", "name-server", "line"),
            (("no forward",), [], "api", "client", "other-namespace", "service"),
            (("no forward",), [], "empty", "client", "no-ready-endpoint", "service"),
            (("other zone",), [], "web.default", "alpine-few-dots", "musl", "line"),
            (("other zone",), [], "alias", "client", "line", "alias-target"),
            (("wrong target", "dead upstream"), [], "example.com", "client", "line", "line"),
            (("dead stub domain", "no forward"), [], "db.corp.test", "few-dots", "line", "line"),
            (("no answer rule",), ["truncated"], "api.my.test", "client", "line", "outside"),
            (("stub domain",), [], "example.com", "corp-search", "search-list", "outside"),
            ((), ["network-policy"], "web", "no-search", "search-list", "network-policy"),
            ((), ["network-policy"], "api", "client", "network-policy", "other-namespace"),
            (
                (),
                ["no-endpoints", "network-policy"],
                "web",
                "client",
                "no-endpoints",
                "network-policy",
            ),
            ((), ["truncated"], "big", "client", "truncated", "service"),
            ((), ["truncated"], "big", "alpine", "truncated", "service"),
            ((), ["no-endpoints"], "web", "aliased", "hosts-file", "no-endpoints"),
            ((), [], "alias", "client", "alias-target", "service"),
        ],
        "sweep",
        keep=2,
    ),
)
def test_the_first_fault_is_named_and_after_its_repair_the_second(
    edits, faults, name, client, first, second
):
    named, repaired = check_cause(edits, faults, name, client)
    assert (named, views.dns(repaired).frame["cause"]["decider"]) == (first, second)


@pytest.mark.slow
def test_a_corefile_that_is_not_loaded_yet_is_named_only_if_it_matters():
    edits = ("second name",)
    assert check_cause(edits, [], "shop.example.com", "client", is_loaded=False)[0] == "not-loaded"
    assert check_cause(edits, [], "api", "client", is_loaded=False)[0] == "other-namespace"


@pytest.mark.slow
@pytest.mark.parametrize("edit", mark_others(list(EDITS), "sweep", keep=1))
def test_every_step_draws_the_corefile_that_its_server_had_loaded(edit):
    c, chance, lookups = build_base().fork(), random.Random(edit), []
    store_corefile(c, write_corefile((edit,)), seconds=0)
    for name in ("shop.example.com.", "alias", chance.choice(NAMES)):
        servers = c.world.components.peek_items()
        loaded = {key: one.config.text for key, one in servers if key.startswith("coredns/")}
        start = len(c.trace)
        c.dns.resolve(name, pod="few-dots")
        lookups.append((name, start, loaded))
        c.run(0 if lookups[1:] else 125)
    drawn = 0
    for name, start, loaded in lookups:
        view = views.dns(c, name, pod="few-dots", by="message")
        for stop in view.stops.iter_forward(start):
            frame = view.jump(stop).frame
            if frame["chain"] is None:
                continue
            lines = [" ".join(one.split()) for one in loaded[frame["path"]["server"]].splitlines()]
            rows = [row for row in frame["chain"]["rows"] if row["lines"]]
            for number, text in (one for row in rows for one in row["lines"]):
                assert lines[number - 1].removesuffix(" {") == text
            assert all(row["lines"][0][1].split()[0] == row["plugin"] for row in rows)
            drawn += len(rows)
    assert drawn


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edit", "name"),
    mark_others(
        [("no fallthrough", "web"), ("other zone", "web"), ("hosts", "alias")], "sweep", keep=1
    ),
)
def test_the_ending_and_diagnose_give_the_same_cause(edit, name):
    c = build_edited((edit,)).fork()
    c.dns.resolve(name, pod="client")
    cause = views.dns(c).told.partition(", because ")[2].partition(". ")[0]
    # A long cause begins a sentence of its own.
    cause = cause[1:]
    assert cause and cause in views.architecture(c, by="chapter").end().told
    assert cause in c.diagnose(f"svc/{name}").text()


@pytest.mark.slow
def test_a_forwarding_loop_is_named_with_its_line():
    c = build_cluster()
    store_corefile(c, get_corefile(c).replace("/etc/resolv.conf", "127.0.0.1"))
    c.dns.resolve("web", pod="client")
    assert "line 13 of the Corefile sends queries back to CoreDNS in a loop" in views.dns(c).told


def store_edit(c, *lines, seconds=125):
    return store_corefile(c, get_corefile(c) + "\n".join(lines) + "\n", seconds)


def tell(c, name, client="client"):
    c.dns.resolve(name, pod=client)
    return views.dns(c).told


@cache
def build_caching():
    """Return a cluster whose only CoreDNS pod caches the cluster's names, and has stub domains."""
    c = build_base().fork()
    c.kubectl("-n kube-system scale deployment coredns --replicas=1")
    lines = [one for one in get_corefile(c).splitlines() if "disable" not in one]
    return store_corefile(c, "\n".join(lines) + STUB_DOMAINS)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "words"),
    mark_others(
        [
            ("no.corp.test", "because the upstream server 127.0.0.1:5300 returns SERVFAIL"),
            ("db.alias.test", "returns only an alias for web.default.svc.cluster.local"),
            ("db.pair.test", "because the upstream server 10.250.0.1 does not respond"),
            ("shop.own.test", "its server block, which has no kubernetes plugin"),
            ("db.acl.test", "(acl) is not simulated"),
            ("www.google.com", "because that outside host is not simulated"),
            ("web.svc.cluster.local", "missing. The full name is web.default.svc.cluster.local."),
            (
                "web.default.cluster.local",
                "missing. The full name is web.default.svc.cluster.local.",
            ),
            ("default.web.svc.cluster.local", "because there is no namespace web"),
            ("client.default.pod.cluster.local", "has the IP address client"),
            ("my.shop.api", "because it is neither a Service nor"),
        ],
        "sweep",
        keep=4,
    ),
)
def test_a_failure_is_not_blamed_on_a_fact_that_merely_looks_related(name, words):
    assert words in tell(build_caching().fork(), name)


@pytest.mark.slow
def test_a_dead_upstream_server_is_still_named_once_queries_skip_it():
    c = build_caching().fork()
    tell(c, "db.pair.test")
    c.run(10)
    told = tell(c, "db.pair.test")
    assert "because the upstream server 10.250.0.1 has failed its health checks" in told
    assert "therefore forwards db.pair.test to 8.8.8.8, which returns NXDOMAIN" in told


@pytest.mark.slow
def test_an_answer_names_the_upstream_server_that_was_skipped():
    lines = "example.com {", "forward . 10.250.0.1 8.8.8.8 {", "policy sequential", "}", "}"
    c = store_edit(build_cluster(), *lines)
    # Each CoreDNS pod has health checks of its own.
    for _ in range(6):
        c.dns.resolve("www.example.com.", pod="client")
    c.run(10)
    words = "to 8.8.8.8, because the upstream server 10.250.0.1 has failed its health checks"
    assert words in tell(c, "www.example.com.")


@pytest.mark.slow
def test_the_cache_is_the_cause_only_if_a_new_query_would_go_differently():
    c = build_caching().fork()
    c.dns.resolve("empty", pod="client")
    told = tell(c, "empty")
    assert "because Service empty is headless" in told and "from its cache for another" in told
    do(c, build_slice("empty", 1))
    assert "because CoreDNS has NXDOMAIN in its cache" in tell(c, "empty")
    # Loading this would empty the cache, but what it says makes no difference.
    store_edit(c, "# A comment", seconds=0)
    assert "because CoreDNS has NXDOMAIN in its cache" in tell(c, "empty")


@pytest.mark.slow
def test_an_invalid_corefile_is_quoted_but_never_given_as_the_cause():
    c = store_edit(build_cluster(), "example.com {", "proxy . 8.8.8.8", "}")
    for name, start in (
        ("db.example.com", "is not found, and CoreDNS still uses its old Corefile."),
        ("www.example.com", "resolves to 192.0.2.80. CoreDNS got the answer from the upstream"),
        ("api", "is not found, because it is in another namespace."),
    ):
        told = tell(c, name)
        assert f"{name} {start}" in told and "Unknown directive 'proxy'" in told


@pytest.mark.slow
def test_a_deleted_kube_dns_is_named():
    c = build_cluster()
    do(c, "-n kube-system delete service kube-dns")
    assert "because Service kube-system/kube-dns does not exist" in tell(c, "web")
