"""An ending says what a stopped component would have done, if that work is outstanding."""

import re

import pytest

from kubelab import Cluster, views
from kubelab.explain.endings.wording import list_details
from kubelab.explain.sentences import merge_actions
from tests.explain.endings.test_ending_record import boot, finish
from tests.support.endings import enter
from tests.support.page import Page
from tests.support.tiers import mark_others

BECAUSE = ", because the controller manager is stopped."
WORK = {
    "kubectl delete deployment web": "Nothing deletes the remaining pods",
    "kubectl run extra --image=nginx -l app=web": "Nothing updates the endpoints of Service web",
    "kubectl taint node NODE a=b:NoExecute": "Nothing evicts the pods? on node-.",
    "kubectl delete node NODE": "Nothing removes the pods? of the deleted node-.",
    "kubectl create cronjob a --image=busybox --schedule='* * * * *' -- true": "Nothing starts "
    "the runs of CronJob a",
    "kubectl autoscale deployment web --min=3 --max=5": "Nothing acts on Horiz.* web",
}


@pytest.fixture
def c():
    return boot().fork()


def act(c, line):
    node = c.list("Pod", "default")[-1]["spec"]["nodeName"]
    c.terminal(line.replace("NODE", node))
    return finish(c)


@pytest.mark.slow
@pytest.mark.parametrize("line", mark_others(list(WORK), "sweep", keep=2))
def test_the_work_of_a_stopped_controller_manager_is_named(c, line):
    act(c, "stop controller-manager")
    assert re.search(WORK[line] + BECAUSE, act(c, line)[1])


@pytest.mark.slow
def test_no_replacement_is_promised_for_a_pod_without_a_controller(c):
    c.kubectl("delete deployment web")
    c.run(40)
    act(c, "stop controller-manager")
    assert f" NotReady{BECAUSE}" in act(c, "stop_node NODE")[1]


@pytest.mark.slow
def test_older_work_stays_out_of_an_unrelated_ending(c):
    act(c, "stop controller-manager; stop_node NODE")
    ending, text = finish(c, "create configmap notes")
    assert "controller manager" not in text
    assert "The controller manager is stopped." in list_details(ending)


@pytest.mark.slow
def test_a_task_leaves_the_earlier_fault_to_the_learner(c):
    c.history.hides_causes = True
    act(c, "stop controller-manager")
    assert "controller manager" not in act(c, "stop_node NODE")[1]


@pytest.mark.slow
def test_the_faults_of_one_line_are_one_action(c):
    page = enter(Page(c.show()), "stop scheduler; stop_node node-1; stop_node node-2")
    sentence = page.head["sentence"]
    assert sentence["what"] == "You stop the scheduler and power off node-1 and node-2."
    assert sentence["why"].startswith("Press Step")


@pytest.mark.parametrize(
    ("groups", "merged"),
    [
        ([["You stop etcd-1", "You stop etcd-2"]], "You stop etcd-1 and etcd-2"),
        ([["You stop etcd-1", "You stop etcd-1"]], "You stop etcd-1"),
        (
            [["You stop the scheduler", "You stop the API server"]],
            "You stop the scheduler and the API server",
        ),
        (
            [["You partition the network"], ["You stop etcd-1"]],
            "You partition the network and stop etcd-1",
        ),
    ],
)
def test_actions_share_their_verb(groups, merged):
    assert merge_actions(groups) == merged


def test_only_a_fault_by_itself_is_told_with_its_result():
    c = Cluster(1, etcd=3, dns=False)
    c.settle()
    c.faults.partition("etcd-1")
    assert "can no longer reach" in views.architecture(c.fork()).chapters[0].why
    c.faults.stop("scheduler")
    title = views.architecture(c).chapters[0].title
    assert title == "You partition the network and stop the scheduler"
