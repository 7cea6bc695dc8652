"""The traffic view on a running cluster: rules, DNAT, endpoints and failed requests."""

from __future__ import annotations

import re
from typing import Any

import pytest

from kubelab import views
from kubelab.addons.ingress import nginx

MANIFEST = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: kubelab/server, ports: [{containerPort: 80}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: nobody}
spec: {selector: {app: wbe}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Pod
metadata: {name: client}
spec: {containers: [{name: main, image: busybox, command: [sleep, infinity]}]}
"""


def test_each_rule_is_a_step_with_the_addresses_before_and_after(cluster: Any) -> None:
    """The first Step sends the request. Later steps show each matching rule, including the DNAT."""
    size = len(cluster.trace)
    view = views.traffic(cluster, "client", "http://web/")
    assert "Press Step to send it" in view.told and len(cluster.trace) == size
    home = cluster.get("Pod", "client")["spec"]["nodeName"]
    assert home in view.picture().svg(), "the client runs on its node before it asks"
    seen = []
    for _ in range(14):
        view.step()
        hops = view.frame["hops"]
        if hops and hops[-1]["event"] == view.cursor.focus:
            seen.append(hops[-1]["what"])
        if view.frame["end"]:
            break
    assert [what[:9] for what in seen[:3]] == ["KUBE-SERV", "KUBE-SVC-", "KUBE-SEP-"]
    address = cluster.moment().get("Service", "web")["spec"]["clusterIP"]
    rewrites = next(h for h in view.frame["hops"] if h["what"].startswith("KUBE-SEP-"))
    assert rewrites["before"].endswith(f"> {address}:80")
    assert not rewrites["after"].endswith(f"> {address}:80")
    assert view.frame["end"] == "answer 200"
    here = view.picture().svg()
    now = cluster.world.now
    view.back(8).step(8)
    assert view.picture().svg() == here and cluster.world.now == now


@pytest.mark.parametrize(("flags", "method"), [("", "GET"), ("-I", "HEAD"), ("-d a=1", "POST")])
def test_the_arrow_names_the_method_of_its_request(cluster, flags, method):
    cluster.kubectl("run curl --image=curlimages/curl --command -- sleep infinity")
    cluster.settle()
    cluster.kubectl(f"exec curl -- curl -s {flags} http://web/cart")
    view = views.traffic(cluster).replay()
    pictures = "".join(view.step().picture().svg() for _ in range(14))
    assert set(re.findall(r">([A-Z]+) /cart<", pictures)) == {method}


def test_bars_count_the_answers_of_each_endpoint(cluster: Any) -> None:
    """The counts add up to 60 requests, and each of the three endpoints receives some."""
    for _ in range(60):
        cluster.curl("default/client", "http://web/")
    counts = [row["count"] for row in views.traffic(cluster, "client").frame["endpoints"]]
    assert sum(counts) == 60 and len(counts) == 3 and min(counts) >= 8


def test_a_service_without_endpoints_refuses_at_once(cluster: Any) -> None:
    """The REJECT rule is highlighted, and curl reports a connection failure."""
    cluster.curl("default/client", "http://nobody/")
    view = views.traffic(cluster, "client", "http://nobody/")
    assert any(hop["bad"] and "no endpoints" in hop["rule"] for hop in view.frame["hops"])
    assert view.frame["failed"] and "curl: (7)" in view.frame["end"]
    (rules,) = [p for p in view.picture().pieces if p.key == "rules"]
    assert rules.state == "failed" and "0 endpoints" in rules.label
    assert not [p for p in view.picture().pieces if p.name == "nobody"]


def test_an_address_that_nobody_has_is_a_timeout(cluster: Any) -> None:
    """A lost packet is shown differently from a refused connection."""
    cluster.connect("default/client", "10.244.9.9", 80)
    view = views.traffic(cluster, "client", "10.244.9.9:80")
    assert view.frame["hops"][0]["what"].startswith("lost: ")
    assert "timed out" in view.frame["end"]


def test_the_proxy_stands_beside_the_path(cluster: Any) -> None:
    """kube-proxy handles no packets. The view shows only when it wrote the rules."""
    cluster.curl("default/client", "http://web/")
    view = views.traffic(cluster, "client")
    assert view.frame["proxy"]["event"] > 0
    actors = {cluster.trace[hop["event"] - 1].target for hop in view.frame["hops"]}
    assert not any(name.startswith("kube-proxy") for name in actors)
    assert "is not on the path" in view.state()["words"].alt


def test_datagrams_go_the_same_way(cluster: Any) -> None:
    """A UDP datagram to the DNS ClusterIP is matched to the kube-dns Service."""
    view = views.traffic(cluster, "client", "10.96.0.10:53", "UDP", by="decision")
    view.step(3)
    assert view.frame["service"] == "kube-system/kube-dns"


def test_what_is_missing_is_said(cluster: Any) -> None:
    """A missing URL and an unknown protocol both raise an error."""
    with pytest.raises(ValueError, match="say what to request"):
        views.traffic(cluster, "client").step()
    with pytest.raises(ValueError, match="TCP, UDP, SCTP"):
        views.traffic(cluster, "client", "http://web/", "ICMP")


def test_a_rule_leads_to_the_slice_and_the_write_behind_it(cluster: Any) -> None:
    """Selecting the rule that chose an endpoint shows where the rule came from.

    The panel names the EndpointSlice, the command that prints the rule on a node, and the event in
    which kube-proxy wrote it.
    """
    cluster.curl("default/client", "http://web/")
    view = views.traffic(cluster, "client", "http://web/")
    hop = next(hop for hop in view.frame["hops"] if hop["does"] == "chooses")
    view.select("hop", f"{hop['event']}/{hop['part']}")
    selected = view.state()["head"]["selected"]
    rows = dict(selected["rows"])
    assert rows["rule"] == hop["rule"]
    # A rule for external clients comes first, then the rules with chances of 1 in 3 and 1 in 2.
    place = {"in 3": 1, "in 2": 2}
    assert hop["others"] == next((at for words, at in place.items() if words in hop["says"]), 3)
    assert hop["leads"].partition(":")[0] in rows["behind the endpoint"]
    assert "EndpointSlice web-" in rows["behind the endpoint"]
    assert selected["kubectl"] == f"iptables-save | grep {hop['what']}"
    assert cluster.trace[selected["event"] - 1].target.startswith("kube-proxy/")


def test_the_proxy_is_played_move_by_move(cluster: Any) -> None:
    """Play mode asks for the Service, the endpoint and the source address of the response."""
    view = views.traffic(cluster, "client", "http://web/", play=True)
    asked = []
    for _ in range(30):
        question = view.game.question
        if view.frame["end"].startswith("answer"):
            break
        if question is not None and not view.game.guess:
            asked.append(question.key)
            view.guess(question.options[0])
        view.step()
    assert asked == ["service", "endpoint", "sender"]
    assert view.game.asked == 3
    assert view.game.verdict["outcome"].endswith(":80")


def test_a_request_from_outside_comes_by_a_node_port(cluster: Any) -> None:
    """An external client uses a node's address, and the view shows that node and the Service."""
    cluster.kubectl("""patch service web -p '{"spec": {"type": "NodePort"}}'""")
    cluster.settle()
    port = cluster.get("Service", "web")["spec"]["ports"][0]["nodePort"]
    address = cluster.get("Node", "node-2")["status"]["addresses"][0]["address"]
    view = views.traffic(cluster, "internet", f"http://{address}:{port}/", by="decision").step(8)
    data = view.frame
    assert (data["end"], data["node"], data["service"]) == ("answer 200", "node-2", "default/web")
    assert "node port" in next(
        hop["does"] for hop in data["hops"] if hop["what"] == "KUBE-NODEPORTS"
    )
    assert data["answered_by"] in [row["name"] for row in data["endpoints"]]


@pytest.mark.slow
def test_an_ingress_is_followed_to_the_pod_behind_it(cluster: Any) -> None:
    """The path continues from the ingress controller to the backend pod and back."""
    cluster.apply(str(nginx.MANIFEST))
    cluster.run(40)
    cluster.kubectl("create ingress web --class=nginx --rule=/*=web:80")
    cluster.run(60)
    address = cluster.get("Ingress", "web")["status"]["loadBalancer"]["ingress"][0]["ip"]
    view = views.traffic(cluster, "internet", f"http://{address}/")
    sent = []
    for _ in range(40):
        view.step()
        picture = view.picture().svg()
        assert "nan" not in picture
        sent += [piece.ends for piece in view.picture().pieces if piece.ends]
        if view.frame["end"]:
            break
    data = view.frame
    proxy, behind = data["answered_by"], data["behind"]
    assert (data["end"], behind["proxy"], behind["service"]) == ("answer 200", proxy, "default/web")
    asked = next(row for row in behind["endpoints"] if f"{row['address']}:80" == behind["asks"])
    first, last = f"pod/{data['endpoints'][0]['address']}", f"pod/{asked['address']}"
    assert sent[0] == ("client", "rules") and sent[-1][1] == "client"
    assert any(source == first and last in target for source, target in sent)
    assert any(last in source and target == first for source, target in sent)
    assert asked["name"].rpartition("/")[2] in str(view)
