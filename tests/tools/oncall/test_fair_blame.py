"""A diagnosis blames no bystander, and does not point away from the cause."""

import pytest

from tests.support.boots import fork_settled

POLICY = """
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: guard}
spec: {podSelector: {matchLabels: {run: %s}}, %s}
"""
POD = "{apiVersion: v1, kind: Pod, metadata: {name: %s}, spec: {containers: [%s]}}"


def start_web():
    c = fork_settled(nodes=1)
    c.kubectl("run web --image=nginx --port=80 --expose")
    c.kubectl("run cache --image=nginx")
    return c


def test_a_policy_that_keeps_out_only_strangers_is_no_fault():
    c = start_web()
    c.kubectl("run api --image=nginx --env=WEB_URL=http://web")
    c.apply(POLICY % ("web", "ingress: [{from: [{podSelector: {matchLabels: {run: api}}}]}]"))
    c.run(10)
    text = str(c.diagnose("service/web"))
    assert "fail" not in text and "A NetworkPolicy keeps out pod default/cache" in text
    assert "not all requests" not in str(c.diagnose("pod/web"))
    # A pod that has tried to connect is no stranger.
    c.terminal("kubectl exec cache -- curl -m 1 web")
    assert "Test requests fail" in str(c.diagnose("service/web"))


@pytest.mark.parametrize(
    ("ports", "words"),
    [("{protocol: UDP}", "on any UDP port, but"), ("{port: 53}, {port: 80}", "port 53/TCP or 80,")],
)
def test_a_rules_ports_show_the_protocol_that_differs(ports, words):
    c = start_web()
    c.apply(POLICY % ("cache", f"policyTypes: [Egress], egress: [{{ports: [{ports}]}}]"))
    c.run(10)
    assert words in str(c.diagnose("service/web"))


def test_apps_that_hold_equal_shares_of_a_node_are_all_named():
    c = fork_settled(nodes=1)
    for name in ("carts", "orders", "users", "late"):
        c.apply(POD % (name, "{name: a, image: nginx, resources: {requests: {cpu: 1200m}}}"))
        c.run(1)
    assert "beside carts, orders and users" in str(c.diagnose("pod/late"))


def test_a_memory_limit_in_thousandths_is_given_in_bytes():
    c = fork_settled(nodes=1)
    c.apply(POD % ("web", "{name: a, image: nginx, resources: {limits: {memory: 64m}}}"))
    c.run(20)
    assert "its memory limit is 64m, which is 0.064 bytes" in str(c.diagnose("pod/web"))


def test_a_call_to_localhost_is_not_said_to_be_routed():
    c = fork_settled(nodes=1)
    c.add_image("api", "{ports: [80], routes: [{path: /, calls: [{url: 'tcp://localhost:5432'}]}]}")
    c.kubectl("run api --image=api --port=80 --expose")
    c.run(10)
    c.load.start("http://api/", rps=5)
    c.run(10)
    text = str(c.diagnose("service/api"))
    assert "default/api connects to itself" in text and "routed" not in text
