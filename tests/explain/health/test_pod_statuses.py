"""A summary does not take the way in which a container has ended for a state of its pod."""

import pytest

from kubelab import Cluster
from kubelab.explain.health.summary import summarize

pytestmark = pytest.mark.slow


def list_states(c, line, seconds):
    start = len(c.trace)
    c.kubectl(line)
    c.run(seconds)
    summaries = (summarize(c, event) for event in range(start, len(c.trace)))
    return {text.partition(", because")[0] for one in summaries for text in one.problems}


@pytest.mark.parametrize("image", ["nginx", "busybox -- sleep infinity"])
def test_a_deleted_pod_is_terminating_until_it_is_gone(image):
    c = Cluster(nodes=1, dns=False)
    c.kubectl(f"run a --image={image}")
    c.settle()
    assert list_states(c, "delete pod a --grace-period=2", 1) == {"pod a is Terminating"}


@pytest.mark.parametrize(("program", "status"), [("true", "Completed"), ("false", "Error")])
def test_a_pod_whose_container_has_exited_has_the_status_that_kubectl_lists(program, status):
    c = Cluster(nodes=1, dns=False)
    c.settle()
    assert f"pod a is listed as {status}" in list_states(c, f"run a --image=busybox {program}", 5)
