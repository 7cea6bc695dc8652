"""The DNS server lab: wrong and correct solutions, and what a pod sees of a student's answers."""

import pytest

from kubelab import Cluster, diy
from tests.learn.diy.sweep import assert_caught, assert_passes, define, mutate
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

SOLUTION = diy.get_lab("dns").solution
IGNORES_NAMESPACE = ('f"{labels[-1]}/{labels[-2]}"', 'f"default/{labels[-2]}"')
# Each wrong solution has the stage that it must fail, and the edits that produce it.
WRONG = {
    "forgets NodePort Services": (
        1,
        ("if not addresses:", 'if not addresses or service["spec"]["type"] != "ClusterIP":'),
    ),
    "ignores the namespace": (1, IGNORES_NAMESPACE),
    "remembers Services forever": (
        1,
        ("service = services[key]", "service = vars(self).setdefault(key, services[key])"),
    ),
    "denies a name that lacks the type": (2, ('return "NOERROR", []', 'return "NXDOMAIN", []')),
    "never denies a name": (
        2,
        ('services:\n            return "NXDOMAIN"', 'services:\n            return "NOERROR"'),
    ),
    "is case-sensitive": (2, ("name = name.lower()", "pass")),
    "ignores the type": (2, ('if type != "A":', "if False:")),
    "treats every type but AAAA as A": (2, ('if type != "A":', 'if type == "AAAA":')),
    "checks the type before the endpoints": (
        3,
        ("if not addresses:", 'if not addresses and type == "A":'),
    ),
    "lists endpoints that are not ready": (3, ('endpoint["conditions"]["ready"] and ', "")),
    "reads only one slice": (3, ("slices[key]", "slices[key][:1]")),
    "ignores the hostname": (4, (' and hostname in ("", endpoint.get("hostname"))', "")),
    "checks the type before the hostname": (
        4,
        ("if not addresses:", 'if not addresses and (type == "A" or not hostname):'),
    ),
    "ignores the type for a hostname": (4, ('if type != "A":', 'if type != "A" and not hostname:')),
    "looks for a hostname in only one slice": (
        4,
        ("slices[key]", "slices[key][: 1 if hostname else None]"),
    ),
    "matches part of a hostname": (
        4,
        ('hostname in ("", endpoint.get("hostname"))', 'hostname in endpoint.get("hostname", "")'),
    ),
    "ignores extra labels": (
        4,
        ("len(labels) not in (2, 3)", "len(labels) < 2"),
        ("labels[0] if len(labels) == 3", "labels[-3] if len(labels) > 2"),
    ),
    "leaves the alias out of an AAAA answer": (
        4,
        ("[alias])", '[] if type == "AAAA" else [alias])'),
    ),
    "answers only CNAME queries with an alias": (
        4,
        ("if hostname else (", 'if type != "CNAME" else ('),
    ),
}

ZONE_FILE = '''
class ZoneFile(diy.DNSServer):
    """Builds the whole zone, and then looks the name up in it."""

    def resolve(self, name, type, services, slices):
        zone = {}
        for key, service in services.items():
            owner, spec = ".".join(key.split("/")[::-1]) + ".svc.cluster.local.", service["spec"]
            if "externalName" in spec:
                zone[owner] = [{"type": "CNAME", "data": spec["externalName"] + "."}]
            elif spec["clusterIP"] != "None":
                zone[owner] = [{"type": "A", "data": spec["clusterIP"]}]
            for endpoint in [endpoint for item in slices[key] for endpoint in item["endpoints"]]:
                record = {"type": "A", "data": endpoint["addresses"][0]}
                if endpoint["conditions"]["ready"] and spec["clusterIP"] == "None":
                    zone.setdefault(owner, []).append(record)
                    if "hostname" in endpoint:
                        zone[f"{endpoint['hostname']}.{owner}"] = [record]
        if name.lower() not in zone:
            return "NXDOMAIN", []
        return "NOERROR", [item for item in zone[name.lower()] if item["type"] in (type, "CNAME")]
'''


@pytest.mark.parametrize("name", mark_others(WRONG, "sweep", keep=1))
def test_wrong_solution_is_caught(name):
    stage, *edits = WRONG[name]
    result = assert_caught(mutate("dns", *edits), "is wrong")
    assert result.stages[stage - 1].outcome == "failed", result


@pytest.mark.sweep
@pytest.mark.parametrize("program", mark_promises([SOLUTION, define(ZONE_FILE)], 1))
def test_correct_solution_passes(program):
    assert_passes(program)


def test_an_answer_can_use_lists_or_tuples():
    program = mutate("dns", ('return "NXDOMAIN", []', 'return ["NXDOMAIN", ()]'))
    diy.test(program, stage=2).assert_passed()


def test_the_report_of_an_exception_names_the_query():
    program = mutate("dns", ("name = name.lower()", 'name = name.lower(); name.split(".")[4]'))
    result = diy.test(program, stage=2)
    assert "IndexError" in result.violation
    assert "A query for cart.cluster.local. failed" in result.log[-1]


@pytest.fixture(scope="module")
def base():
    c = Cluster(nodes=1)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("run client --image=busybox -- sleep 86400")
    c.settle()
    return c


def test_a_wrong_answer_reaches_the_pod(base):
    c = base.fork()
    c.replace("dns", mutate("dns", IGNORES_NAMESPACE))
    c.settle()
    assert c.curl("client", "http://web.elsewhere.svc.cluster.local.").status == 200


def test_new_coredns_pods_run_the_students_class(base):
    c = base.fork()
    c.replace("dns", SOLUTION)
    c.kubectl("rollout restart deployment/coredns -n kube-system")
    c.settle()
    start = len(c.trace)
    assert c.curl("client", "http://web").status == 200
    assert c.dns.resolve("example.com.").addresses
    assert any("SimpleDNSServer" in c.tell(event) for event in c.trace[start:])


@pytest.mark.parametrize(
    "answer", ["None", '"NOERROR", ["10.0.0.1"]', '"NOERROR", [{"type": "A", "data": "None"}]']
)
def test_a_malformed_answer_becomes_servfail(base, answer, capsys):
    c = base.fork()
    c.replace("dns", mutate("dns", ("name = name.lower()", f"return {answer}")))
    c.settle()
    assert c.dns.resolve("web.default.svc.cluster.local.").rcode == "SERVFAIL"
    assert "resolve must return" in capsys.readouterr().err
