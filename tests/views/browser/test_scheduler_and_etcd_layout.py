"""The scheduler and etcd views fit into a notebook cell and a phone, in unscripted stories."""

import pytest

from kubelab import Cluster, views
from tests.views.browser.bench import Bench
from tests.views.browser.cast import deployment, pod
from tests.views.truth import frames
from tests.views.worlds import (
    compaction,
    lease_expiry,
    preemption,
    random_world,
    unschedulable,
    volume,
)

pytestmark = [pytest.mark.browser, pytest.mark.slow]
SAMPLES = 8


@pytest.mark.sweep
@pytest.mark.parametrize("screen", ["cell", "phone"])
@pytest.mark.parametrize("show", [views.scheduler, views.etcd])
def test_no_text_is_clipped_or_overlaps(stage, show, screen):
    world = random_world(1, [volume, preemption, unschedulable, lease_expiry, compaction])
    view = show(world.cluster, by="decision")
    stops = [cursor.focus for cursor in frames(view, world.start)]
    for stop in stops[:: max(len(stops) // SAMPLES, 1)]:
        stage.show(view.scrub(stop), screen)
        assert stage.layout_problems() == [], view.told


@pytest.mark.sweep
def test_a_group_of_nodes_offers_its_members(stage):
    cluster = Cluster(nodes=20, dns=False)
    cluster.settle()
    cluster.kubectl("cordon node-1 node-2")
    cluster.apply(pod("web", "1"))
    cluster.settle()
    view = views.scheduler(cluster, "web")
    stage.show(view)
    assert stage.layout_problems() == []
    stage.click(next(row["group"] for row in view.frame["rows"] if row["plugin"]))
    Bench(stage.root).use("selected-node", "node-2")
    assert view.frame["rows"][-1]["name"] == "node-2"
    assert stage.layout_problems() == []


@pytest.mark.sweep
@pytest.mark.parametrize("keyboard", [False, True])
def test_replicas_are_opened_and_placed_again(stage, keyboard):
    cluster = Cluster(nodes=3, dns=False)
    cluster.settle()
    cluster.apply(deployment("web", 5, resources={"requests": {"cpu": "1"}}))
    cluster.settle()
    view = views.scheduler(cluster, by="chapter")
    bench = Bench(stage.show(view).root, keyboard=keyboard)
    bench.select("replica", view.frame["replicas"][1]["key"])
    assert "has bound pod 2 of web" in bench.sentence
    bench.drag("pods", 8).drag("cpu", 1500)
    assert "2 of the 8 pods of web would stay Pending" in bench.sentence
    bench.select("replica", view.frame["replicas"][2]["key"])
    assert "Filter for pod 3" in bench.drawn
    assert stage.layout_problems() == []
    assert stage.show(view, "phone").layout_problems() == []


def test_the_menu_of_a_key_leaves_its_value_visible(stage):
    cluster = Cluster(nodes=1, dns=False)
    cluster.settle()
    cluster.apply(deployment("web", 1))
    cluster.settle()
    stage.show(views.etcd(cluster, by="chapter"))
    stage.root.locator('[data-key="key//registry/deployments/default/web"]').click()
    menu = stage.root.locator(".kl-open-menu")
    menu.wait_for()
    frame = stage.root.bounding_box()
    assert menu.bounding_box()["x"] > frame["x"] + frame["width"] / 2
