"""The work of an earlier action stays out of a story, until the user waits or goes on."""

import pytest

from kubelab import Cluster, views
from tests.explain.laws.reach import build_own_cluster, finish
from tests.support.endings import press
from tests.support.page import Page

pytestmark = pytest.mark.slow

JOB, UNUSED = "kubectl create job slow --image=busybox -- sleep 40", "kubectl create configmap x"
SLOW, MINE = ("Job", "default/slow"), ("Deployment", "default/mine")


@pytest.fixture
def c():
    return build_own_cluster().fork()


def enter(c, *lines):
    page = Page(c.show())
    for line in lines:
        page.ask("type", kind="feed", text=line)
        while page.live.wait:
            page.ask("wait")
    return page


def is_complete(c):
    return bool(c.moment().get("Job", "slow", "default")["status"].get("succeeded"))


@pytest.mark.parametrize("button", ["step", "finish"])
def test_an_ending_offers_to_continue(c, button):
    page = enter(c, JOB, UNUSED)
    assert SLOW not in finish(page)[1] and not is_complete(c)
    assert "still affecting Job slow" in page.head["sentence"]["why"]
    press(page, button)
    assert page.live.view.position.chapter.subject.key.startswith("default/slow")
    ending, told = finish(page)
    assert is_complete(c) and SLOW in told and ending.unfinished is None


def test_a_further_end_continues_the_eviction_after_a_power_cut(c):
    page = enter(c, "stop_node node-2", UNUSED)
    ending, told = finish(page)
    assert MINE not in told and ending.unfinished == ("Node", "node-2")
    assert finish(page)[0].subject == MINE


def test_a_power_cut_leaves_out_the_apps_on_other_nodes(c):
    c.terminal(f"kubectl cordon node-2; {JOB}; skip 5s; kubectl uncordon node-2")
    told = finish(enter(c, "stop_node node-2"))[1]
    assert MINE in told and SLOW not in told


def test_python_finishes_earlier_work_without_telling_it(c):
    view = enter(c, JOB, UNUSED).live.view.end()
    assert is_complete(c)
    assert [one.subject.kind for one in view.chapters] == ["ConfigMap", "ConfigMap"]


def test_a_job_between_two_attempts_is_unfinished(c):
    c.kubectl("create job slow --image=busybox -- sh -c 'sleep 8; exit 1'")
    c.run(3)
    c.kubectl("create configmap x")
    assert finish(Page(c.show()))[0].unfinished == SLOW


def test_python_waits_for_a_retry_that_an_earlier_action_lets_succeed(c):
    c.kubectl("create quota small --hard=pods=2")
    c.kubectl("create deployment late --image=nginx")
    c.run(100)
    view = enter(c, "kubectl delete quota small", "sleep 1", UNUSED).live.view
    view.end()
    assert "1/1" in c.kubectl("get deployment late")


def test_python_finishes_a_rollout_that_repairs_an_app(c):
    c.kubectl("create deployment late --image=redis:none")
    c.run(30)
    c.kubectl("""patch deployment late -p '{"spec": {"minReadySeconds": 30}}'""")
    enter(c, "kubectl set image deployment late redis=redis", "sleep 10", UNUSED).live.view.end()
    assert len(c.kubectl("get pods -l app=late -o name").split()) == 1


def test_a_service_of_a_crash_loop_is_no_unfinished_work(c):
    c.kubectl("run loop --image=busybox --expose --port=80 -- sh -c 'sleep 5; exit 1'")
    c.run(40)
    assert finish(enter(c, UNUSED))[0].unfinished is None


@pytest.mark.parametrize("wait", ["skip 1m", "sleep 60"])
def test_a_wait_tells_of_earlier_work_without_a_duration(c, wait):
    page = enter(c, JOB, UNUSED, wait)
    ending, told = finish(page)
    assert SLOW in told and ending.subject == SLOW
    assert "ns" not in ending.headline.facts[0].values
    page.ask("undo")
    c.run(60)
    assert SLOW not in finish(page)[1]


def test_a_deleted_apps_grace_period_is_no_wait_of_the_next_story(c):
    page = enter(c, JOB, "kubectl delete job slow", "kubectl run new --image=nginx")
    assert finish(page)[1] == {("Pod", "default/new")}
    assert "Terminating" in c.kubectl("get pods")


def test_a_service_waits_for_the_app_that_it_selects(c):
    c.kubectl("create deployment late --image=redis")
    c.run(0.2)
    c.kubectl("expose deployment late --port=6379")
    assert ("Deployment", "default/late") in finish(Page(c.show()))[1]


@pytest.mark.parametrize("tab", ["etcd", "scheduler"])
def test_a_tab_leaves_out_the_runs_of_a_cron_job(c, tab):
    cron = "kubectl create cronjob backup --image=busybox --schedule='* * * * *' -- date"
    page = enter(c, cron, JOB.replace("40", "70"))
    page.select("tab", tab)
    for _ in range(12):
        press(page, "step")
        assert "backup" not in page.head["sentence"]["text"]
    assert is_complete(c) and "backup" in c.kubectl("get jobs")
    assert "backup" not in str(page.live.view.owner.frame.get("history"))


@pytest.mark.parametrize("name", ["scheduler", "etcd", "cluster", "controllers", "kubelet"])
def test_the_first_steps_on_a_new_cluster_are_about_the_action(name):
    c = Cluster(nodes=3)
    c.kubectl("create deployment web --image=nginx --replicas=2")
    page = Page(getattr(views, name)(c))
    texts = [page.head["sentence"]["what"]]
    for _ in range(3):
        press(page, "step")
        texts.append(page.head["sentence"]["what"])
    assert "web" in texts[1], texts
    assert not any(one in str(texts) for one in ("coredns", "kube-dns", "kubernetes")), texts
