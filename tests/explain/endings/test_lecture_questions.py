"""A lecture room asks about two failures under traffic, and the visible ending answers."""

from functools import cache

import pytest

from kubelab import Cluster
from tests.support.endings import enter, read_ending
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

CORDON = "kubectl cordon node-1 node-2 node-3"
TYPO = "kubectl set image deploy/web nginx=nginx:typo"
KILL, POWER_CUT = "kill_container POD nginx", "stop_node node-2"
# The lines that are typed, what the ending must say, and what it must not.
QUESTIONS = {
    "stale-rules": (
        ["stop kube-proxy/node-1", "kubectl rollout restart deploy/web"],
        ["are out of date, because kube-proxy on node-1 is stopped", "100% of the requests"],
        [],
    ),
    "two-replicas": (["stop etcd-1; stop apiserver-1"], ["other replicas are running"], []),
    "no-restart": (
        ["stop kubelet/node-2", KILL],
        ["Nothing restarted the container", "because the kubelet on node-2 is stopped"],
        [],
    ),
    "no-start": (
        ["stop kubelet/node-2; stop etcd-1; stop etcd-2", KILL],
        ["kubelet on node-2 is stopped"],
        ["readiness probe"],
    ),
    "stuck-rollout": ([TYPO, POWER_CUT], ["rollout", "nginx:typo", "dead node"], ["coredns"]),
    "cordoned": ([CORDON, POWER_CUT], ["2 of 3 pods Ready, because", "cordoned"], []),
    "too-big-anyway": (
        [POWER_CUT, "kubectl set resources deploy/web --requests=cpu=100"],
        ["100 CPU"],
        ["Fewer nodes"],
    ),
    "one-dns-pod": (["stop kube-proxy/node-1", POWER_CUT], ["only some of the time"], []),
    "delete-all": (
        ["kubectl delete all --all"],
        ["100% of the requests to web fail"],
        ["Service kubernetes"],
    ),
}


@cache
def boot():
    c = Cluster(nodes=3, etcd=3, apiservers=2)
    c.kubectl("create deployment web --image=nginx:1.27 --replicas=3")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("run client --image=nicolaka/netshoot -- sleep infinity")
    c.settle()
    c.load.start("http://web/", rps=20)
    c.run(5)
    return c


def ask(lines, *, is_task=False):
    c = boot().fork()
    c.history.hides_causes = is_task
    (pod,) = (one for one in c.list("Pod", "default") if one["spec"]["nodeName"] == "node-2")
    lines = [one.replace("POD", pod["metadata"]["name"]) for one in lines]
    text = read_ending(enter(Page(c.show()), *lines))
    print(text)
    return text


@pytest.mark.parametrize("name", mark_others(list(QUESTIONS), "sweep", keep=1))
def test_the_ending_answers(name):
    lines, wanted, unwanted = QUESTIONS[name]
    text = ask(lines)
    assert [one for one in wanted if one not in text] == []
    assert [one for one in unwanted if one in text] == []


@pytest.mark.sweep
@pytest.mark.parametrize(("first", "cause"), [(CORDON, "unschedulable"), (TYPO, "typo")])
def test_a_task_omits_the_earlier_cause(first, cause):
    text = ask([first, POWER_CUT], is_task=True)
    assert cause not in text
    assert "cordon" not in text


@pytest.mark.parametrize("is_task", [False, True])
def test_a_task_names_only_one_of_the_faults_that_cost_an_app_its_pods(is_task):
    c = boot().fork()
    c.history.hides_causes = is_task
    c.terminal("stop_load; stop kubelet/node-2; stop kubelet/node-3; skip 60s")
    c.run(1)
    text = read_ending(enter(Page(c.show()), "kubectl scale deploy/web --replicas=4"))
    assert text.count("the kubelet on") == (1 if is_task else 2)
