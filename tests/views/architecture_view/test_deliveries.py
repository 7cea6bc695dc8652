"""The chapters of a request draw the way that its packets took."""

import json
import re
from functools import cache

import pytest

from kubelab import Cluster, views
from tests.views.truth import find_problems

SETUP = """
kubectl create deployment web --image=nginx --replicas=3
kubectl expose deployment web --port=80 --type=NodePort
kubectl run client --image=busybox -- sleep 3600
settle
"""


@cache
def prepare(nodes=3, mode="iptables"):
    c = Cluster(nodes)
    c.settle()
    if mode != "iptables":
        config = c.get("ConfigMap", "kube-proxy", "kube-system")["data"]["config.conf"]
        patch = {"data": {"config.conf": re.sub(r"(?m)^mode:.*$", f"mode: {mode}", config)}}
        c.kubectl(f"patch configmap kube-proxy -n kube-system -p '{json.dumps(patch)}'")
        c.run(20)
    assert not c.terminal(SETUP).status
    return c


def replay(c):
    """Return the words, the frame and the arrows of each chapter, by its label."""
    view, steps = views.architecture(c, by="chapter"), {}
    view.replay()
    for at, chapter in enumerate(view.chapters):
        if at:
            view.step()
        for width in (360, 1240, 900):
            view.width = width
            assert not list(find_problems(c, view.picture(), view.cursor.event))
        arrows = [one.ends for one in view.picture().pieces if one.ends]
        steps[chapter.label] = view.told, view.frame, arrows
    return steps


def get_node(c, pod):
    return c.get("Pod", pod)["spec"]["nodeName"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "options", [{}, {"nodes": 1}, {"mode": "ipvs"}, {"mode": "nftables"}], ids=str
)
def test_a_request_passes_coredns_and_the_rules_of_its_node(options):
    c = prepare(**options).fork()
    exchange = c.curl("client", "http://web")
    coredns = [one.target for one in c.trace if one.target.startswith("coredns/")][-1]
    name, node = coredns.partition("/")[2], get_node(c, "client")
    steps = replay(c)
    assert list(steps) == ["Request", "DNS", "Response", "Done"]
    words, _, arrows = steps["DNS"]
    assert f"CoreDNS, in pod {name}" in words
    assert arrows == [("pod/default/client", f"pod/kube-system/{name}")]
    words, frame, arrows = steps["Response"]
    address = c.get("Pod", exchange.pod.partition("/")[2])["status"]["podIP"]
    assert f"On {node}, kube-proxy's rules chose" in words and f"to {address}:80" in words
    assert arrows == [("pod/default/client", f"pod/{exchange.pod}")]
    assert f"kube-proxy/{node}" in frame["involved"]


@pytest.mark.slow
def test_the_runtime_has_no_part_in_a_request():
    c = prepare().fork()
    c.kubectl("exec client -- wget -qO- web")
    assert replay(c)["Request"][1]["involved"] == ["default/client"]


@pytest.mark.slow
def test_no_rule_chooses_a_pod_that_is_addressed_directly():
    c = prepare().fork()
    pod = c.list("Pod", selector="app=web")[0]
    c.curl("client", f"http://{pod['status']['podIP']}")
    words, frame, arrows = replay(c)["Response"]
    assert "rules" not in words and not any("kube-proxy" in one for one in frame["involved"])
    assert arrows == [("pod/default/client", f"pod/default/{pod['metadata']['name']}")]


@pytest.mark.slow
def test_a_node_port_uses_the_rules_of_the_node_that_was_called():
    c = prepare().fork()
    port = c.get("Service", "web")["spec"]["ports"][0]["nodePort"]
    address = c.get("Node", "node-2")["status"]["addresses"][0]["address"]
    c.curl("internet", f"http://{address}:{port}")
    assert "On node-2, kube-proxy's rules chose" in replay(c)["Response"][0]


@pytest.mark.slow
def test_a_query_that_nothing_answers_names_no_pod():
    c = prepare().fork()
    c.terminal("kubectl scale deployment coredns -n kube-system --replicas=0\nsettle\nskip 40s")
    views.architecture(c).note_display()
    c.terminal("kubectl exec client -- wget -qO- web")
    words, _, arrows = replay(c)["DNS"]
    assert "comes from" not in words and not arrows


@pytest.mark.slow
def test_a_repeated_response_is_not_said_to_come_from_coredns():
    c = prepare().fork()
    c.kubectl("exec client -- sh -c 'for i in 1 2 3 4 5 6; do wget -qO- web; done'")
    view = views.architecture(c, by="chapter").replay()
    captions = [view.step().told for _ in view.chapters[1:]]
    repeats = [one for one in captions if "resolves" in one and "receives" in one]
    assert repeats and not any("comes from CoreDNS" in one for one in repeats)
