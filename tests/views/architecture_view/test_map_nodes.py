"""The map draws each pod on the node that it names, and names the nodes where it can."""

import pytest

from kubelab import Cluster, views
from tests.views.laws.claims import Screen

pytestmark = pytest.mark.slow


def build_cluster(nodes):
    c = Cluster(nodes=nodes, dns=False)
    c.kubectl(f"create deployment web --image=nginx --replicas={min(nodes, 10)}")
    c.settle()
    c.run(5)
    return c


@pytest.mark.parametrize("make", [views.architecture, views.cluster])
@pytest.mark.parametrize("nodes", [3, 10])
def test_a_deleted_node_stays_while_pods_name_it(nodes, make):
    c = build_cluster(nodes)
    c.kubectl("delete node node-2")
    c.run(3)
    view = make(c)
    row = next(one for one in view.frame["nodes"] if one["name"] == "node-2")
    assert row["pods"] and "deleted" in row["status"] and not view.frame["tray"]
    assert "node-2" in Screen(view).text
    c.run(120)
    assert "node-2" not in [one["name"] for one in make(c).frame["nodes"]]


@pytest.mark.parametrize(("nodes", "are_named"), [(10, True), (100, False)])
def test_tiles_have_names_where_they_fit(nodes, are_named):
    words = Screen(views.architecture(build_cluster(nodes))).text.split()
    assert all(f"node-{one}" in words for one in range(1, nodes + 1)) is are_named
