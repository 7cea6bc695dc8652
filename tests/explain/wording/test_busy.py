"""The notice about a request loop names the busiest pod, with its own URL and its own rate."""

import re

import pytest

from kubelab import Cluster
from kubelab.explain.wording.busy import describe_busy

SECONDS = 2


def count_requests(c, pod):
    return c.kubectl(f"logs {pod}").count("sent")


def test_the_notice_agrees_with_the_log_of_the_busiest_pod():
    c = Cluster(nodes=1)
    c.kubectl("run menu --image=nginx --port=80 --expose")
    c.settle()
    pauses, busiest = {"a": 0.09, "b": 0.04, "c": 0.07}, "b"
    for pod, pause in pauses.items():
        loop = f"while :; do wget -qO /dev/null http://menu/?{pod}; echo sent; sleep {pause}; done"
        c.kubectl(f"run {pod} --image=busybox -- sh -c '{loop}'")
    assert all(c.run_until(f"pod/{pod} condition=Ready") for pod in pauses)
    before = count_requests(c, busiest)
    c.run(SECONDS)
    logged_rate = (count_requests(c, busiest) - before) / SECONDS
    # The answer must not depend on which pod has sent the last request.
    for _ in range(5):
        c.run(0.02)
        notice = describe_busy(c)
        pod, rate = re.match(r"Pod (\w+) sends about (\d+) requests per second", notice).groups()
        assert pod == busiest and int(rate) == pytest.approx(logged_rate, rel=0.1)
        assert f"`kubectl delete pod {pod} --now`" in notice
        assert f"`load http://menu/?{pod} {rate}`" in notice
