"""The kube-proxy lab: wrong and correct solutions, and where a student's rules send real
packets.
"""

from collections import Counter

import pytest

from kubelab import Cluster, diy
from tests.learn.diy.sweep import assert_caught, assert_passes, define, mutate
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

SOLUTION = diy.get_lab("proxy").solution
FIRST_ONLY = ("1 / (len(backends) - number)", "1")
NO_REJECT = ("if not backends:", "if False:")
APPENDS = (
    "iptables.restore(rules)",
    "iptables.flush()\n        for rule in rules:\n            iptables.append(rule)",
)
# Each wrong solution has the stage that it must fail, words from the violation, and its edits.
WRONG = {
    "forgets NodePort Services": (
        3,
        "default/public",
        ('"None") != "None":', '"None") != "None" and service["spec"]["type"] == "ClusterIP":'),
    ),
    "stops at a slice that lacks the port": (
        3,
        "does not reach",
        (
            '        for port in endpoint_slice["ports"]:',
            '        if port_name not in [port["name"] for port in endpoint_slice["ports"]]:\n'
            "            break\n"
            '        for port in endpoint_slice["ports"]:',
        ),
    ),
    "keeps the Service's port": (1, "does not reach", ("{port['port']}", "8080")),
    "never removes a rule": (
        1,
        "does not reach",
        ("iptables.restore(rules)", "[*map(iptables.append, rules)]"),
    ),
    "uses only the first endpoint": (2, "equal shares", FIRST_ONLY),
    "gives each rule 1/n": (
        2,
        "equal shares",
        ("1 / (len(backends) - number)", "1 / len(backends) if backend != backends[-1] else 1"),
    ),
    "reads only one slice": (2, "equal shares", ("slices[key]", "slices[key][:1]")),
    "uses endpoints that are not ready": (3, "", (' and endpoint["conditions"]["ready"]', "")),
    "mixes up ports": (3, "does not reach", ('port["name"] == port_name and ', "")),
    "does not reject": (3, "is not rejected", NO_REJECT),
    "assumes a ClusterIP": (
        3,
        "line",
        ('service["spec"].get("clusterIP", "None") != "None"', "True"),
    ),
    "uses the first slice's ports for all slices": (
        3,
        "does not reach",
        ('endpoint_slice["ports"]', 'slices[0]["ports"]'),
    ),
    "matches ports by position": (
        3,
        "does not reach",
        ('port["name"] == port_name', 'port is endpoint_slice["ports"][port_name]'),
        ('port.get("name", "")', 'service["spec"]["ports"].index(port)'),
    ),
    "uses the Service's targetPort": (
        3,
        "does not reach",
        ('"to": backend', """"to": f"{backend.split(':')[0]}:{port['targetPort']}" """),
    ),
    "rejects only if there are no endpoints at all": (
        3,
        "is not rejected",
        ("if not backends:", 'if not any(item["endpoints"] for item in slices):'),
    ),
    "skips a Service without slices": (
        3,
        "is not rejected",
        ('!= "None":', '!= "None" and slices[key]:'),
    ),
    "rejects only TCP": (
        3,
        "default/multi",
        ('"action": "REJECT"', '"action": "REJECT", "protocol": "TCP"'),
    ),
    "writes only when the endpoints change": (
        3,
        "does not reach",
        (
            "iptables.restore(rules)",
            'targets = [rule.get("to") for rule in rules]\n'
            '        if targets != vars(self).get("targets"):\n'
            "            iptables.restore(rules)\n"
            "        self.targets = targets",
        ),
    ),
    "identifies a Service without its namespace": (
        3,
        "/web",
        ("services.items()", '{k.split("/")[1]: (k, v) for k, v in services.items()}.values()'),
    ),
    "identifies a port by its number": (
        3,
        "default/dual",
        ('service["spec"]["ports"]', '{p["port"]: p for p in service["spec"]["ports"]}.values()'),
    ),
    "flushes and appends": (4, "while your rules are being updated", APPENDS),
}

INCREMENTAL = '''
class Incremental(diy.Proxy):
    """Tracks the remaining share of traffic, and writes only when something has changed."""

    def __init__(self):
        self.written = None

    def sync(self, services, slices, iptables):
        rules = []
        for key, spec in ((key, service["spec"]) for key, service in services.items()):
            for port in spec["ports"] if spec.get("clusterIP") not in (None, "None") else ():
                base = dict(address=spec["clusterIP"], port=port["port"], protocol=port["protocol"])
                targets = [
                    f"{endpoint['addresses'][0]}:{target['port']}"
                    for item in slices[key]
                    for endpoint in item["endpoints"]
                    for target in item["ports"]
                    if endpoint["conditions"]["ready"] and target["name"] == port.get("name", "")
                ]
                remaining = 1.0
                for target in reversed(targets):
                    chance = min(1, round(1 / len(targets) / remaining, 6))
                    rules.append(dict(base, action="DNAT", to=target, probability=chance))
                    remaining -= 1 / len(targets)
                rules.append(dict(base, action="REJECT"))
        if rules != self.written:
            iptables.restore(rules)
            self.written = rules
'''


@pytest.mark.parametrize("name", mark_others(WRONG, "sweep", keep=1))
def test_wrong_solution_is_caught(name):
    stage, words, *edits = WRONG[name]
    result = assert_caught(mutate("proxy", *edits), words)
    assert result.stages[stage - 1].outcome == "failed", result


@pytest.mark.sweep
@pytest.mark.parametrize("program", mark_promises([SOLUTION, define(INCREMENTAL)], 1))
def test_correct_solution_passes(program):
    assert_passes(program)


def test_a_service_without_a_cluster_ip_causes_a_sync():
    program = mutate("proxy", ('.get("clusterIP", "None")', '["clusterIP"]'))
    (step,) = diy.test(program, stage=3).story
    assert "ExternalName" in step


@pytest.fixture(scope="module")
def base():
    c = Cluster(nodes=2)
    c.kubectl("create deployment web --image=nginx --replicas=3")
    c.kubectl("expose deployment web --port=80 --type=NodePort")
    c.kubectl("run client --image=busybox -- sleep 86400")
    c.settle()
    return c


def replace(base, program):
    c = base.fork()
    c.replace("proxy", program)
    c.settle()
    return c


def count_pods(c, requests=30):
    return Counter(c.curl("client", "http://web").pod for _ in range(requests))


def test_real_packets_follow_the_students_rules(base):
    assert len(count_pods(replace(base, mutate("proxy", FIRST_ONLY)))) == 1
    c = replace(base, SOLUTION)
    assert len(count_pods(c)) == 3
    assert "--probability 0.33333333349" in c.shell("node-1", "iptables-save")
    address = c.get("node/node-2")["status"]["addresses"][0]["address"]
    port = c.get("service/web")["spec"]["ports"][0]["nodePort"]
    assert c.curl("client", f"http://{address}:{port}").status == 200


@pytest.mark.parametrize(
    ("edits", "error"), [((), "Failed to connect"), ((NO_REJECT,), "timed out")]
)
def test_a_service_without_endpoints(base, edits, error):
    c = replace(base, mutate("proxy", *edits))
    c.kubectl("scale deployment web --replicas=0")
    c.settle()
    assert error in c.curl("client", "http://web").error


@pytest.mark.sweep
def test_the_proxy_survives_a_reboot_and_runs_on_new_nodes(base):
    c = replace(base, SOLUTION)
    c.faults.stop_node("node-1")
    c.faults.start_node("node-1")
    (added,) = c.add_nodes()
    c.settle()
    for node in ("node-1", added):
        assert "default/web cluster IP" in c.shell(node, "iptables-save")
        assert any(e.target == f"kube-proxy/{node}" and "SimpleProxy" in c.tell(e) for e in c.trace)
    c.replace("proxy", None)
    c.settle()
    assert len(count_pods(c)) == 3
