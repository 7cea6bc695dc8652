"""Whatever a cell has had scheduled or resolved is shown, listed as a chip, or counted."""

import re
from random import Random

import pytest

from kubelab import views
from kubelab.views.core.drawing.picture import HEIGHT
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others
from tests.views.truth import find_problems

CELLS = 3
SEEDS = mark_others(list(range(30)), "sweep", keep=2)
NO_SUCH_DISK = """--overrides='{"spec":{"nodeSelector":{"disk":"none"}}}'"""
NAMES = ["api", "api.shop", "api.shop.svc.cluster.local", "api.shop.svc.cluster.local."]
NAMES += ["nope", "kubernetes", "www.example.com", "a..b"]


def display(view):
    """Display a view, check its row, and return its chips."""
    view.note_display()
    picture, chips = view.picture(), view.frame["chips"]
    drawn = [piece for piece in picture.pieces if piece.kind == "chip"]
    more = picture.piece("chips/more")
    counted = int(re.search(r">(\d+) more<", more.body)[1]) if more else 0
    assert len(drawn) <= 3 and len(drawn) + counted == len(chips)
    assert [piece.name for piece in drawn] == [chip["target"] for chip in chips[: len(drawn)]]
    assert all(piece.x + piece.w <= picture.width for piece in drawn)
    assert picture.height == HEIGHT
    assert not list(find_problems(view.cluster, picture, view.cursor.event))
    return chips


def list_pods(c):
    """Return the app and the node of each pod, by UID."""
    labels = ((pod, pod["metadata"]["labels"]) for pod in c.list("Pod", "default"))
    return {
        pod["metadata"]["uid"]: (own.get("app") or own["run"], pod["spec"].get("nodeName"))
        for pod, own in labels
    }


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_every_scheduled_app_is_shown_or_listed(seed):
    random = Random(seed)
    nodes = random.choice([2, 3, 8])
    c, deployments = fork_settled(nodes=nodes), []
    for cell in range(CELLS):
        before = list_pods(c)
        for number in range(random.randint(1, 5)):
            name, action = f"app-{cell}{number}", random.randrange(5)
            if action < 2:
                c.kubectl(f"run {name} --image=nginx {NO_SUCH_DISK * action}")
            elif action == 2 and deployments:
                c.kubectl(f"scale deployment {deployments.pop()} --replicas=4")
            else:
                c.kubectl(f"create deployment {name} --image=nginx --replicas={action - 1}")
                deployments.append(name)
            if random.random() < 0.3:
                c.run(random.choice([1, 12]))
        if random.random() < 0.3:
            # This makes the scheduler try the Pending pods of earlier cells again.
            c.kubectl(f"label node node-1 cell-{cell}=yes")
        c.settle()
        apps = {}
        for uid, (app, node) in list_pods(c).items():
            if uid not in before:
                apps.setdefault(app, []).append(node)
        view = views.scheduler(c)
        chips = display(view)
        assert sorted({view.frame["app"], *(chip["name"] for chip in chips)}) == sorted(apps)
        assert len(chips) == len(apps) - 1
        assert sum(piece.kind == "Node" for piece in view.picture().pieces) == nodes
        for chip in chips:
            homes = set(apps[chip["name"]])
            assert chip["is_failure"] == (None in homes)
            if None not in homes:
                place = f"{len(homes)} nodes" if len(homes) > 1 else min(homes)
                assert chip["result"].endswith(f"on {place}")
            frame = view.select("chip", chip["target"]).frame
            assert frame["app"] == chip["name"] and frame["done"]
            assert {frame["app"], *(one["name"] for one in frame["chips"])} == set(apps)


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_every_resolved_name_is_shown_or_listed(seed):
    random, c = Random(seed), fork_settled(nodes=2)
    c.kubectl("create namespace shop")
    c.kubectl("create service clusterip api --tcp=80 -n shop")
    c.kubectl("run client --image=busybox -- sleep infinity")
    c.settle()
    for cell in range(CELLS):
        answers = {}
        for number in range(random.randint(1, 5)):
            if random.random() < 0.3:
                c.kubectl(f"create service clusterip other-{cell}{number} --tcp=80")
                c.run(random.choice([0, 2]))
            name = random.choice(NAMES)
            answers[name] = c.dns.resolve(name, pod="client").answers
        view = views.dns(c)
        chips = display(view)
        assert sorted([view.frame["name"], *(chip["name"] for chip in chips)]) == sorted(answers)
        for chip in chips:
            records = answers[chip["name"]]
            assert chip["is_failure"] == (not records)
            assert not records or records[0].data in chip["result"]
        for name in [chip["name"] for chip in chips]:
            [target] = [one["target"] for one in view.frame["chips"] if one["name"] == name]
            frame = view.select("chip", target).frame
            assert view.state()["head"]["sentence"]["what"].count(name) and not frame["origin"]
            assert {frame["name"], *(one["name"] for one in frame["chips"])} == set(answers)
