"""An index agrees with its trace, also after a rewind."""

from kubelab import Cluster
from kubelab.sim.running.scans import Index


def test_the_latest_events_are_those_of_the_present_trace():
    cluster, index = Cluster(nodes=1), Index(lambda event: "all")
    cluster.settle()
    for name in ("first", "second"):
        twin = cluster.fork()
        twin.kubectl(f"create configmap {name}")
        trace = twin.trace
        latest = index.update(trace).list_latest("all", len(trace), 50)
        assert latest[::-1] == list(trace.iter_from(len(trace) - 50))
