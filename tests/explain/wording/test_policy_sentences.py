"""A sentence about a NetworkPolicy describes the right end of the connection, in each direction."""

import pytest

from kubelab.explain.traffic.policies import explain_drop, explain_passage
from kubelab.network.policy import PodInfo, PolicyStore, parse_policy
from tests.network.test_policy import policy

CLIENT, SERVER = "10.0.0.1", "10.0.0.2"
PODS = {
    CLIENT: PodInfo("front/web", "front", {"app": "web"}),
    SERVER: PodInfo("back/db", "back", {"app": "db"}),
}
WORDS = {
    "ingress": {
        "side": "from",
        "home": "back",
        "peer": "the client",
        "namespace": "front",
        "address": CLIENT,
    },
    "egress": {
        "side": "to",
        "home": "front",
        "peer": "the destination",
        "namespace": "back",
        "address": SERVER,
    },
}
ANY_POD = {"namespaceSelector": {}}
API = {"podSelector": {"matchLabels": {"app": "api"}}}
ELSEWHERE = {"ipBlock": {"cidr": "192.0.2.0/24"}}


def record_gate(direction, peers, port=80):
    """Compare a connection to port 80 with a policy that has one rule for each peer."""
    words, store = WORDS[direction], PolicyStore()
    rules = [{words["side"]: [peer], "ports": [{"port": port}]} for peer in peers]
    spec = {"policyTypes": [direction.title()], direction: rules}
    parsed = parse_policy(policy("p", None, words["home"], **spec))
    store.pods, store.policies = PODS, {parsed.key: parsed}
    return getattr(store, f"check_{direction}")(CLIENT, SERVER, 80, "TCP").to_record()


@pytest.mark.parametrize("direction", WORDS)
@pytest.mark.parametrize(
    ("peer", "port", "allowed", "miss"),
    [
        (ANY_POD, 81, "any pod in any namespace", "the connection is to port 80"),
        (ANY_POD | API, 80, "app=api in any namespace", "{peer} has other labels"),
        (API, 80, "app=api in namespace {home}", "{peer} is in namespace {namespace}"),
        (ELSEWHERE, 80, "192.0.2.0/24", "{peer} has the address {address}"),
    ],
    ids=["port", "labels", "namespace", "address"],
)
def test_a_drop_names_what_differs_at_the_other_end(direction, peer, port, allowed, miss):
    words = WORDS[direction]
    reason = f"traffic {words['side']} {allowed} on port {port}, but {miss}.".format(**words)
    name = f"NetworkPolicy {words['home']}/p"
    assert explain_drop(record_gate(direction, [peer], port)) == f"{name} allows only {reason}"
    among_others = record_gate(direction, [ELSEWHERE, peer, ELSEWHERE], port)
    assert explain_drop(among_others) == f"The closest rule, in {name}, allows {reason}"


def test_a_policy_without_rules_names_the_pod_that_it_isolates():
    assert explain_drop(record_gate("ingress", [])).endswith("any traffic into pod db.")
    assert explain_drop(record_gate("egress", [])).endswith("any traffic out of pod web.")


def test_a_passage_credits_each_policy_with_its_direction():
    egress, ingress = record_gate("egress", [ANY_POD]), record_gate("ingress", [ANY_POD])
    assert "front/p allows traffic to any pod" in explain_passage([egress])
    assert "back/p allows traffic from any pod" in explain_passage([ingress])
    assert explain_passage([egress, ingress]) == (
        "NetworkPolicy front/p lets the traffic out, and NetworkPolicy back/p lets it in."
    )
    assert explain_passage([egress, record_gate("ingress", [API])]) == ""
