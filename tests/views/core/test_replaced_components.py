"""Views of a cluster in which a learner has replaced a component."""

from kubelab import Cluster, diy
from kubelab.explain.records.outages import list_stopped_components


def test_a_replaced_leader_is_not_shown_as_stopped():
    c = Cluster(nodes=1)
    c.settle()
    c.replace("scheduler", diy.get_lab("scheduler").solution)
    c.run(5)
    assert list_stopped_components(c, len(c.trace)) == set()
    c.faults.stop("scheduler")
    c.run(1)
    assert list_stopped_components(c, len(c.trace)) == {"scheduler"}
