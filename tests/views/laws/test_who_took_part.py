"""Both ends of every arrow that a view draws appear in the recorded path."""

import re
from functools import cache

import pytest

from kubelab import Cluster, views
from tests.support.tiers import mark_others
from tests.views.laws.test_etcd_order import is_caused_by
from tests.views.picture_text import describe_picture
from tests.views.stored_stories import STORIES, play
from tests.views.truth import touches

SETUP = """
kubectl create deployment web --image=nginx --replicas=2
kubectl expose deployment web --port=80 --type=NodePort
kubectl create service clusterip db --clusterip=None --tcp=80
kubectl run db-0 --image=nginx -l app=db --overrides='{"spec":{"hostname":"db-0","subdomain":"db"}}'
kubectl run client --image=curlimages/curl -- sleep infinity
"""
TARGETS = ["db-0.db", "localhost", "web", "db", "pod IP", "ClusterIP", "node port"]
CASES = [(client, target) for target in TARGETS for client in ("db-0", "client")]


@cache
def build():
    c = Cluster(nodes=2)
    c.terminal(SETUP)
    c.settle()
    return c


def get_address(c, target):
    spec, node = c.get("Service", "web")["spec"], c.get("Node", "node-1")
    return {
        "pod IP": c.list("Pod", selector="app=web")[0]["status"]["podIP"],
        "ClusterIP": spec["clusterIP"],
        "node port": f"{node['status']['addresses'][0]['address']}:{spec['ports'][0]['nodePort']}",
    }.get(target, target)


def list_flow_ends(picture):
    """Return the two ends of each line of requests, as the cards and Services that they touch."""
    cards = [one for one in picture.pieces if re.match(r"clients$|service/", one.key)]
    for flow in (one for one in picture.pieces if one.key.startswith("flow/")):
        numbers = [
            float(n) for n in re.findall(r"-?[\d.]+", re.search(r' d="(.*?)"', flow.body)[1])
        ]
        ends = numbers[:2], numbers[-2:]
        yield flow.key, {card.key for card in cards for end in ends if touches(card, *end)}


@pytest.mark.parametrize(("client", "target"), mark_others(CASES, "slow", keep=3))
def test_a_request_is_drawn_between_those_who_took_part(client, target):
    c = build().fork()
    start = len(c.trace)
    c.kubectl(f"exec {client} -- sh -c 'curl -s {get_address(c, target)} || true'")
    details = [event.detail for event in c.trace[start:]]
    server = next(one["answered_by"] for one in details if "answered_by" in one)
    was_translated = any("DNAT" in str(one) and ":80" in str(one) for one in details)
    assert was_translated == (target in ("web", "ClusterIP", "node port"))
    allowed = {"clients", "service/default/web"} if was_translated else {"clients"}

    view = views.architecture(c).end()
    lines = dict(list_flow_ends(view.picture()))
    assert (f"flow/{server}" in lines) == (server not in (None, f"default/{client}"))
    for key, ends in lines.items():
        assert key in (f"flow/{server}", "flow/clients") and ends and ends <= allowed, key


def list_ancestors(c, number):
    while number:
        yield number
        number = c.trace[number - 1].cause


def has_taken_part(c, piece, path):
    """Check that a packet or a message in a recorded path has reached what a piece stands for."""
    if piece.kind in ("component", "Deployment"):
        name = piece.name if piece.kind == "component" else "coredns/"
        return any(one.target.startswith(name) for one in path)
    packets = " ".join(f"{one.detail.get('packet')} {one.detail.get('rules')}" for one in path)
    namespace, _, name = piece.name.partition("/")
    obj = c.get(piece.kind, name, namespace=namespace)
    if piece.kind == "Pod":
        return f"{obj['status']['podIP']}:" in packets or piece.name in str(path[0].detail)
    spec = obj["spec"]
    return f"{spec['clusterIP']}:" in packets or f":{spec['ports'][0].get('nodePort')}" in packets


@pytest.mark.slow
@pytest.mark.parametrize(
    ("client", "target"),
    mark_others([*CASES, ("client", "nope"), ("client", "web:81")], "sweep", keep=2),
)
def test_every_step_of_a_request_has_arrows_only_between_those_who_took_part(client, target):
    c = build().fork()
    start, count = len(c.trace), 0
    c.kubectl(f"exec {client} -- sh -c 'curl -s -m 2 {get_address(c, target)} || true'")
    first = next(one.id for one in c.trace[start:] if one.verb == "curl")
    path = [one for one in c.trace[start:] if first in list_ancestors(c, one.id)]
    for open_view in (views.architecture, views.dns, views.traffic):
        view = open_view(c.fork()).end()
        for index in range(len(view.chapters)):
            picture = view.go_to_chapter(index).picture()
            ends = [picture.piece(key) for one in picture.pieces for key in one.ends or ()]
            # A piece without a kind is the client's own node.
            for piece in (one for one in ends if one.kind):
                assert has_taken_part(c, piece, path), (view.kind.name, index, piece.name)
                count += 1
    # The client's own node refuses that request, so nothing travels.
    assert count or (client, target) == ("client", "localhost")


CHAINS = ["scaling", "rollout", "deleted pods", "foreground deletion", "undone rule", "dead node"]


@pytest.mark.slow
@pytest.mark.parametrize("story", mark_others(list(STORIES), "sweep", keep=["scaling"]))
def test_an_arrow_between_two_writes_follows_the_recorded_causes(story):
    c = play(story)
    view = views.etcd(c)
    history = view.frame["history"]
    assert history["arrows"] or story not in CHAINS
    for ends in history["arrows"]:
        cause, effect = (history["cells"][at]["event"] for at in ends)
        assert is_caused_by(c, effect, cause), ends


def test_a_failure_goes_once_it_may_have_been_repaired():
    c = build().fork()
    c.kubectl("""patch service web -p '{"spec": {"ports": [{"port": 80, "targetPort": 81}]}}'""")
    c.settle()
    c.curl("client", "http://web")
    assert views.architecture(c).end().frame["clients"]["failed"]
    c.kubectl("label service web repaired=no")
    clients = views.architecture(c).end().frame["clients"]
    assert clients is None or clients["note"] != "gets an error"


def list_titles(c):
    return [chapter.title for chapter in views.architecture(c).end().chapters]


def test_a_forced_deletion_of_a_terminating_pod_is_told_as_a_deletion():
    c = build().fork()
    c.kubectl("delete pod client --wait=false")
    views.architecture(c).step()
    c.kubectl("delete pod client --force")
    own = [title for title in list_titles(c) if title.startswith("You")]
    assert set(own) == {"You delete pod client"}


def test_a_changed_word_is_told_with_the_rest_of_its_command():
    c = build().fork()
    c.kubectl("create deployment nap --image=busybox -- sleep 500")
    list_titles(c)
    patch = (
        '[{"op": "replace", "path": "/spec/template/spec/containers/0/command/1", "value": "900"}]'
    )
    c.kubectl(f"patch deployment nap --type=json -p '{patch}'")
    assert "containers.command=[sleep, 900]" in list_titles(c)[0]


@pytest.mark.slow
def test_kubectl_on_a_node_is_you_in_the_picture_of_etcd():
    c = Cluster(nodes=1, control_plane="kubeadm")
    c.settle()
    c.terminal("ssh control-plane kubectl create configmap notes")
    text = describe_picture(views.etcd(c).end().picture())
    assert "You" in text and "API client" not in text
