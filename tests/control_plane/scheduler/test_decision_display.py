"""A scheduling decision prints as a table of nodes."""

import pytest

from kubelab import Cluster


@pytest.fixture(scope="module")
def booted():
    c = Cluster(nodes=3, dns=False)
    c.settle()
    return c


@pytest.mark.parametrize("cordoned", [["node-1"], ["node-1", "node-2"]])
def test_the_table_names_the_chosen_node_and_the_rejecting_plugin(booted, cordoned):
    c = booted.fork()
    c.kubectl(["cordon", *cordoned])
    c.kubectl("run web --image=nginx")
    c.settle()
    decision = c.scheduler.explain("web")
    title, _, *lines = str(decision).splitlines()
    rows = {line.split()[0]: line for line in lines}
    assert title == f"default/web: assigned to {decision.node}"
    assert sorted(rows) == ["node-1", "node-2", "node-3"]
    assert rows[decision.node].split()[1] == "chosen"
    assert all("rejected by NodeUnschedulable" in rows[node] for node in cordoned)
    for node, total in decision.rank_nodes():
        printed_total, *weighted_scores = map(int, rows[node].split()[2:])
        assert printed_total == total == sum(weighted_scores)
