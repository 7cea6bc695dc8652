"""A request's pictures put each pod in its node, and leave a node only when the packet does."""

import re
from functools import cache
from ipaddress import ip_address, ip_network
from random import Random

import pytest

from kubelab import Cluster, views
from kubelab.addons.ingress import nginx
from kubelab.views.request_parts.hops import parse_packet_hosts
from tests.support.tiers import mark_others
from tests.views.request_stories import EGRESS, INGRESS, add_policy
from tests.views.truth import find_problems, frames, touches

pytestmark = pytest.mark.slow

SETUP = """
kubectl create deployment blog --image=httpd --replicas=2
kubectl expose deployment blog --port=80
kubectl create deployment web --image=nginx --replicas={replicas}
kubectl expose deployment web --port=80 --type=LoadBalancer
kubectl expose deployment web --name=pay --port=80 --target-port=8080
kubectl create service clusterip empty --tcp=80
kubectl create ingress web --class=nginx --rule=/*=web:80
kubectl run host --image=nginx --overrides='{{"spec": {{"hostNetwork": true}}}}'
kubectl run self --image=nginx --port=80 --expose
"""
# The numbers of nodes and of replicas.
SIZES = [(3, 3), (1, 2), (2, 5), (6, 14)]


@cache
def build(nodes, replicas):
    cluster = Cluster(nodes=nodes)
    cluster.apply(str(nginx.MANIFEST))
    cluster.run(40)
    cluster.terminal(SETUP.format(replicas=replicas))
    for node in cluster.list("Node"):
        name = node["metadata"]["name"]
        place = f'{{"spec": {{"nodeName": "{name}"}}}}'
        cluster.kubectl(f"run on-{name} --image=busybox --overrides='{place}' -- sleep infinity")
    cluster.run(60)
    cluster.settle()
    return cluster


def pick_pod_ip(c, chance):
    return chance.choice(c.list("Pod", selector="app=web"))["status"]["podIP"]


def pick_node_port(c, chance):
    address = chance.choice(c.list("Node"))["status"]["addresses"][0]["address"]
    return f"{address}:{c.get('Service', 'web')['spec']['ports'][0]['nodePort']}"


def get_external_ip(c, kind):
    return c.get(kind, "web")["status"]["loadBalancer"]["ingress"][0]["ip"]


def get_cluster_ip(c, chance=None):
    return c.get("Service", "web")["spec"]["clusterIP"]


def deny(c, spec):
    return get_cluster_ip(add_policy(c, "deny", spec))


def outdate_rules(c, chance):
    for node in c.list("Node"):
        c.faults.stop(f"kube-proxy/{node['metadata']['name']}")
    c.kubectl("delete pod -l app=web --wait=false")
    c.run(40)
    return "web"


# The client, which is any of the `on-` pods by default, and a function that returns the host.
REQUESTS = {
    "cluster-ip": ("", lambda c, chance: "web"),
    "pod-ip": ("", pick_pod_ip),
    "node-port": ("", pick_node_port),
    "node-port-from-outside": ("internet", pick_node_port),
    "load-balancer": ("internet", lambda c, chance: get_external_ip(c, "Service")),
    "ingress": ("internet", lambda c, chance: get_external_ip(c, "Ingress")),
    "ingress-from-inside": ("", lambda c, chance: get_external_ip(c, "Ingress")),
    "to-host-network": ("", lambda c, chance: c.get("Pod", "host")["status"]["podIP"]),
    "from-host-network": ("default/host", get_cluster_ip),
    "own-service": ("default/self", lambda c, chance: "self"),
    "own-address": ("default/self", lambda c, chance: c.get("Pod", "self")["status"]["podIP"]),
    "refused": ("", lambda c, chance: "pay"),
    "refused-pod-ip": ("", lambda c, chance: f"{pick_pod_ip(c, chance)}:81"),
    "no-endpoints": ("", lambda c, chance: "empty"),
    "no-host": ("", lambda c, chance: "10.244.99.9"),
    "outside": ("", lambda c, chance: "example.com"),
    "ingress-policy": ("", lambda c, chance: deny(c, INGRESS)),
    "egress-policy": ("", lambda c, chance: deny(c, {**EGRESS, "egress": []})),
    "stale-rules": ("", outdate_rules),
}  # fmt: skip


def send(name, seed):
    """Send one request, and return the cluster, the client and the last event before it."""
    chance = Random(f"{name}/{seed}")
    cluster = build(*SIZES[seed % len(SIZES)]).fork()
    client, choose_host = REQUESTS[name]
    client = client or f"default/on-{chance.choice(cluster.list('Node'))['metadata']['name']}"
    url = f"http://{choose_host(cluster, chance)}/"
    cluster.show()
    since = len(cluster.trace)
    cluster.curl(client, url)
    return cluster, client, since


def find_nodes(picture, x, y):
    frames = [one for one in picture.pieces if one.kind == "Node"]
    return {
        one.name for one in frames if one.x <= x <= one.x + one.w and one.y <= y <= one.y + one.h
    }


def list_misplaced(cluster, event, picture):
    for piece in (one for one in picture.pieces if one.kind == "Pod" and one.key != "card/pod"):
        namespace, name = piece.name.split("/")
        pod = cluster.at(event=event).get("Pod", name, namespace)
        corners = (piece.x + 1, piece.y + 1), (piece.x + piece.w - 1, piece.y + piece.h - 1)
        if pod and any(find_nodes(picture, *one) != {pod["spec"]["nodeName"]} for one in corners):
            yield f"{name} is not drawn in {pod['spec']['nodeName']}"


def list_places(picture, arrow):
    """Return the node at each corner of an arrow. Outside of all nodes is one place."""
    way = arrow.way or re.search(r' d="([^"]+)"', arrow.body)[1]
    numbers = [float(one) for one in re.findall(r"-?[\d.]+", way)]
    points = zip(numbers[::2], numbers[1::2], strict=True)
    return [min(find_nodes(picture, *one), default="internet") for one in points]


def list_drawn_crossings(picture):
    """Return the places at the ends of each arrow that leaves one."""
    crossings = set()
    for piece in picture.pieces:
        if piece.ends or piece.key.startswith("trail/"):
            places = list_places(picture, piece)
            if len(set(places)) > 1:
                crossings.add(frozenset((places[0], places[-1])))
    return crossings


def get_machines(*kernels):
    return [one.removeprefix("kernel/") for one in kernels]


def list_true_crossings(view, frame):
    """Return the two machines of each packet that has been sent on, up to the step shown."""
    crossings = set()
    for hop in frame["scene"]["hops"]:
        event = view.cluster.trace[hop["event"] - 1]
        # An event's rules come before it sends the packet.
        if not hop["rule"] and event.detail.get("verdict") == "forwarded":
            # A server sends its reply through the kernel that has called it.
            sender = event.target if event.target.startswith("kernel/") else event.actor
            crossings.add(frozenset(get_machines(sender, event.detail["to"])))
    return crossings


def check_request_view(view, since):
    problems, count = [], 0
    for cursor in frames(view, since):
        frame = view.frame
        for view.width in (340, 800) if frame["scene"] else ():
            picture, count = view.state(frame)["picture"], count + 1
            found = [*list_misplaced(view.cluster, cursor.event, picture)]
            found += find_problems(view.cluster, picture, cursor.event)
            drawn, true = list_drawn_crossings(picture), list_true_crossings(view, frame)
            if any(one.key.startswith("link/") for one in picture.pieces):
                # A broken link takes the place of the other nodes, and of the arrows to them.
                true &= drawn
            found += [f"drawn or sent, but not both: {drawn ^ true}"] if drawn != true else []
            problems += [f"{cursor.focus}/{cursor.part} at {view.width}: {one}" for one in found]
    assert count and not problems, "\n".join(problems[:10])


def replay(view):
    """Go through a view's chapters, and yield their labels."""
    view.replay()
    for index, chapter in enumerate(view.chapters):
        view.step() if index else None
        yield chapter.label


def check_route_steps(cluster, client, since):
    """Each packet that takes a request to another node has one step, which names its route."""
    view = views.traffic(cluster, client, by="chapter")
    told = [view.told for label in replay(view) if label == "Route"]
    ranges = {one["metadata"]["name"]: one["spec"]["podCIDR"] for one in cluster.list("Node")}
    sent = []
    for arrival in (one for one in cluster.trace[since:] if one.verb == "packet"):
        ends = get_machines(arrival.actor, arrival.target)
        packet = cluster.trace[arrival.cause - 1].detail
        if (packet["kind"], packet["protocol"]) == ("request", "TCP") and "internet" not in ends:
            sent.append((*ends, parse_packet_hosts(packet["packet"])[1]))
    assert len(told) == len(sent)
    for words, (node, to, address) in zip(told, sent, strict=True):
        assert f"{node} routes the packet to {to}." in words
        assert (ranges[to] if ip_address(address) in ip_network(ranges[to]) else address) in words


def check_map(cluster, since):
    sent = [one for one in cluster.trace[since:] if one.verb == "packet"]
    true = {end for one in sent for end in get_machines(one.actor, one.target)}
    view = views.architecture(cluster, by="chapter")
    for _ in replay(view):
        picture = view.picture()
        assert not [*list_misplaced(cluster, view.cursor.event, picture)]
        assert not [*find_problems(cluster, picture, view.cursor.event)]
        for arrow in (one for one in picture.pieces if one.ends):
            ends = [picture.piece(key) for key in arrow.ends]
            nodes = {node for one in ends for node in find_nodes(picture, one.x + 1, one.y + 1)}
            if all(one.key.startswith("pod/") for one in ends):
                assert (len(set(list_places(picture, arrow))) > 1) == (len(nodes) > 1)
            assert len(nodes) < 2 or nodes <= true


CASES = [(name, seed) for seed in range(2 * len(SIZES)) for name in REQUESTS]


@pytest.mark.parametrize(("name", "seed"), mark_others(CASES, "sweep", keep=len(REQUESTS) // 6))
def test_pods_are_in_their_nodes_and_only_packets_cross(name, seed):
    cluster, client, since = send(name, seed)
    check_request_view(views.traffic(cluster, client), since)
    check_route_steps(cluster, client, since)
    check_map(cluster, since)
    if client != "internet":
        check_request_view(views.dns(cluster), since)


@pytest.mark.parametrize("node", ["node-1", "node-2", "node-3"])
def test_the_hops_of_a_query_cross_only_with_it(node):
    cluster = build(3, 3).fork()
    since = len(cluster.trace)
    cluster.dns.resolve("web", pod=f"on-{node}")
    check_request_view(views.dns(cluster).select("link", "hops"), since)


@pytest.mark.parametrize("seed", mark_others(range(0, 40, 4), "sweep", keep=1))
def test_the_map_draws_a_refusal_at_the_pod_that_the_rules_chose(seed):
    cluster, client, _ = send("refused", seed)
    chosen = views.traffic(cluster, client).frame["scene"]["picked"]
    (pod,) = (one for one in cluster.list("Pod") if one["status"]["podIP"] == chosen)
    server = f"pod/default/{pod['metadata']['name']}"
    view = views.architecture(cluster, by="chapter")
    pictures = {label: view.picture() for label in replay(view)}
    for picture in pictures.values():
        services = [
            one for one in picture.pieces if one.kind == "Service" and "service/" in one.key
        ]
        assert max(services, key=lambda one: one.w).name == "default/pay"
    picture = pictures["Not delivered"]
    (arrow,) = (one for one in picture.pieces if one.ends)
    assert (arrow.ends, arrow.actor) == ((f"pod/{client}", server), "alarm")
    cross = picture.piece("refused-by")
    assert touches(picture.piece(server), cross.x, cross.y)
