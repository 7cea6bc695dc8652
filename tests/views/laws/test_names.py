"""At every step, shortened names differ, do not overlap, and are whole in their piece's label."""

import re
from dataclasses import replace
from functools import cache
from random import Random

import pytest

from kubelab import Cluster, views
from kubelab.views.core.drawing.abbreviations import RECOGNIZABLE_LENGTH
from tests.explain.laws.drawing import find_text_problems, list_texts
from tests.support import campus
from tests.support.tiers import mark_others
from tests.views.browser import cast
from tests.views.truth import find_problems

pytestmark = pytest.mark.slow

WORDS = ("orders", "order-history", "orders-v2", "auth", "author", "eu-1", "eu-11", "a", "b")
SHARED = "university-library-production-platform-managed-application-stack"
APPS = [0, *(pytest.param(one, marks=pytest.mark.sweep) for one in ("campus", 1, 2))]
VIEWS = {
    "deploy": ("architecture", "scheduler", "etcd", "dns"),
    "scale": ("architecture", "scheduler", "etcd", "dns"),
    "lookup": ("dns",),
    "power cut": ("architecture", "scheduler", "etcd"),
}


def generate_names(chance, count, shape):
    """Return names with a common prefix, suffix or both. The longest may have 63 characters."""
    words, gap = chance.sample(WORDS, count), chance.choice(["-", "-", ""])
    spare = chance.choice([40, 63, 63]) - max(map(len, words)) - 2 * len(gap)
    length = (spare // 2, spare, 0)[shape % 3]
    prefix, suffix = SHARED[:length].strip("-"), SHARED[length:spare].strip("-")
    return [gap.join(filter(None, (prefix, word, suffix))) for word in words]


@cache
def deploy(app):
    if app == "campus":
        return campus.fork_deployed()
    chance = Random(app)
    cluster = Cluster(nodes=campus.build_nodes(generate_names(chance, 3, app + 1)), seed=app)
    cluster.settle()
    names = generate_names(chance, 3 + app % 3, app)
    cluster.apply([*map(cast.service, names), *(cast.deployment(name, 2) for name in names)])
    cluster.settle()
    return cluster


def play(cluster, story):
    name, pod = (
        cluster.list("Deployment", "default")[0]["metadata"]["name"],
        cluster.list("Pod", "default")[-1],
    )
    if story == "scale":
        cluster.kubectl(f"scale deployment {name} --replicas=4")
        cluster.settle()
    elif story == "lookup":
        cluster.dns.resolve(name, pod=pod["metadata"]["name"])
    elif story == "power cut":
        cluster.faults.stop_node(pod["spec"]["nodeName"])
        cluster.run(400)
    return cluster


def iter_pictures(view):
    view.replay()
    yield view.picture()
    for _ in view.chapters[1:]:
        view.step()
        yield view.picture()


def read_label(piece):
    """Return the words of a piece that are made from its object's name, if they shorten it."""
    name = piece.name.rpartition("/")[2]
    words = " ".join(one[0] for one in list_texts(piece.markup(data=False))).split()
    # A pod is labeled with its workload, whose end the API server may have cut off.
    is_pod = piece.kind == "Pod"
    parts = [
        word
        for word in (one.rstrip(":") for one in words)
        if re.search(".*".join(map(re.escape, word.split("…"))), name) or (is_pod and "…" in word)
    ]
    return " ".join(parts) if any("…" in part for part in parts) else ""


def list_shortened(picture):
    objects = [piece for piece in picture.pieces if piece.kind[:1].isupper() and piece.name]
    return [(piece, label) for piece in objects if (label := read_label(piece))]


def find_name_problems(picture):
    owners = {}
    for piece, label in list_shortened(picture):
        name = piece.name.rpartition("/")[2]
        if owners.setdefault((piece.kind, label), name) != name:
            yield f"{label!r} is both {name} and {owners[piece.kind, label]}"
        if name not in piece.label:
            yield f"the label of {piece.key} lacks the whole name"
    visible = [piece for piece in picture.pieces if not piece.passing]
    yield from find_text_problems(replace(picture, pieces=visible))


@pytest.mark.parametrize("story", VIEWS)
@pytest.mark.parametrize("app", mark_others(APPS, "sweep", keep=1))
def test_names_can_be_told_apart_at_every_step(app, story):
    cluster, problems = play(deploy(app).fork(), story), {}
    for name in VIEWS[story]:
        view, count = getattr(views, name)(cluster.fork(), by="chapter"), 0
        for step, picture in enumerate(iter_pictures(view)):
            count += len(list_shortened(picture))
            problems |= dict.fromkeys(find_name_problems(picture), (name, step))
        assert count, f"{name} shortened no name"
        assert not list(find_problems(view.cluster, picture, view.cursor.event))
    assert not problems, "\n".join(map(str, problems.items()))


def test_a_label_stays_while_the_other_names_come_and_go():
    cluster = campus.fork_empty()
    for name in campus.SERVICES[2:4]:
        cluster.kubectl(f"create deployment {name} --image=nginx")
    cluster.settle()
    pictures = list(iter_pictures(views.architecture(cluster, by="chapter")))
    cluster.kubectl(f"delete deployment {name}")
    cluster.settle()
    pictures += iter_pictures(views.architecture(cluster, by="chapter"))
    labels = {}
    for piece, label in (one for picture in pictures for one in list_shortened(picture)):
        # The status of a pod that is not Ready takes some of its name's room.
        is_ready_pod = piece.key.startswith("pod/") and piece.state == "ready"
        if is_ready_pod or piece.key.startswith(("node/", "card/Deployment")):
            assert labels.setdefault(piece.key, label) == label
    assert len(labels) == 7


def test_each_replica_shows_the_suffix_that_kubectl_prints():
    cluster = campus.fork_empty()
    cluster.kubectl("create deployment nginx-deployment --image=nginx --replicas=6")
    cluster.kubectl("expose deployment nginx-deployment --port=80")
    cluster.settle()
    picture = views.architecture(cluster).picture()
    for name in (pod["metadata"]["name"] for pod in cluster.list("Pod", "default")):
        label = read_label(picture.piece(f"pod/default/{name}"))
        assert label.startswith(name[:RECOGNIZABLE_LENGTH]) and label.endswith(name[-5:])


def read_texts(piece):
    return tuple(one[0] for one in list_texts(piece.markup(data=False)))


@pytest.mark.parametrize("count", [2, 5])
@pytest.mark.parametrize("shape", range(3))
@pytest.mark.parametrize("key", ["app", "app.kubernetes.io/name"])
def test_different_selectors_look_different(key, shape, count):
    cluster = campus.fork_empty()
    for at, value in enumerate(generate_names(Random(shape), count, shape)):
        service = cast.service(f"shop-{at}")
        service["spec"]["selector"] = {"app.kubernetes.io/component": "server", key: value}
        cluster.apply(service)
    view = views.architecture(cluster)
    picture = view.picture()
    cards = [picture.piece(f"card/Service/default/shop-{at}") for at in range(count)]
    # The first two texts are the kind and the name.
    assert len({read_texts(card)[2:] for card in cards}) == count
    assert not list(find_problems(cluster, picture, view.cursor.event))


@pytest.mark.slow
@pytest.mark.parametrize("app", ["web", "nginx-deployment"])
def test_the_client_of_a_lookup_keeps_its_suffix(app):
    cluster = campus.fork_empty()
    cluster.kubectl(f"create deployment {app} --image=nginx --replicas=4")
    cluster.settle()
    cluster.dns.resolve("kubernetes", pod=f"deploy/{app}")
    client = views.dns(cluster).picture().piece("client")
    label = read_texts(client)[0]
    assert label.startswith(app[:5]) and label.endswith(client.name[-5:])


def test_a_narrow_chip_keeps_the_name_of_its_claim():
    chip = views.scheduler(campus.fork_deployed(), f"{campus.DATABASE}-0").picture().piece("rule/0")
    assert read_texts(chip) == ("claim data…postgresql-0",)
    assert chip.label == f"claim data-{campus.DATABASE}-0, unbound before scheduling"


def test_the_first_headline_counts_every_object():
    assert len(campus.build_manifests()) == 11 + 10 + 1 + 5
    assert views.architecture(campus.fork_deployed()).chapters[0].title == (
        f"You create 11 Services, 10 Deployments, StatefulSet {campus.DATABASE} and 5 more objects"
    )


def test_a_cut_verdict_names_the_wanted_label_and_not_the_nodes_own():
    cluster, pod = campus.fork_empty(), cast.pod("pinned", "1")
    wanted = "campus-production-b-general-purpose"
    pod["spec"]["nodeSelector"] = {"eks.amazonaws.com/nodegroup": wanted}
    cluster.apply(pod)
    cluster.settle()
    verdict = views.scheduler(cluster, "pinned").picture().piece(f"verdict/{campus.NODES[0]}")
    assert read_texts(verdict)[-1].endswith("-b-general-purpose")
    assert verdict.label.endswith(f"{wanted}, has campus-production-a-general-purpose")
