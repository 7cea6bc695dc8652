"""The map's summaries leave out neither a full resource nor an operator's workload."""

import pytest

from kubelab import views
from tests.support.boots import fork_settled
from tests.views import stories
from tests.views.laws.claims import read_piece
from tests.views.laws.steps import walk

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("requests", "bar"), [("cpu=100m,memory=5Gi", "Memory"), ("cpu=3,memory=1Gi", "CPU")]
)
def test_a_narrow_node_shows_its_fuller_resource(requests, bar):
    cluster = fork_settled(3)
    cluster.kubectl("create deployment big --image=nginx --replicas=0")
    cluster.kubectl(f"set resources deployment big --requests={requests}")
    cluster.kubectl("scale deployment big --replicas=4")
    cluster.run(1)
    nodes = [one for one in views.cluster(cluster).picture().pieces if one.kind == "Node"]
    assert len(nodes) == 3 and all(bar in read_piece(one) for one in nodes)


def test_a_workload_that_a_custom_resource_owns_is_counted():
    cluster = stories.operator_repairs(2)
    cluster.run(10)
    steps = walk(views.architecture(cluster, by="chapter").replay())
    cards = [step.picture["controller-manager"][2] for step in steps]
    assert not [one for one in cards[1:] if "no workload" in one]
    assert steps[-1].frame["workload"]["text"] == "wants 2, has 2"
