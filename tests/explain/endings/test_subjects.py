"""A sentence names its subject: a namespace, a load's target, an account, a budget."""

import pytest

from kubelab.explain.endings.wording import list_details
from kubelab.explain.story import get_story
from tests.explain.endings.test_ending_record import boot, finish
from tests.support.endings import enter, press
from tests.support.page import Page
from tests.views.stories import resource

pytestmark = pytest.mark.slow

DRAIN = "drain node-1 node-2 --ignore-daemonsets --force"


@pytest.fixture
def c():
    return boot().fork()


def prepare(c, *lines):
    for line in lines:
        c.terminal(line)
    c.run(20)


def list_titles(c):
    return [one.title for one in get_story(c, len(c.trace)).list_chapters(c)]


def add_agent(c):
    labels = {"app": "agent"}
    pod = {
        "metadata": {"labels": labels},
        "spec": {"containers": [{"name": "a", "image": "nginx"}]},
    }
    spec = {"selector": {"matchLabels": labels}, "template": pod}
    c.apply(resource("apps/v1", "DaemonSet", "agent", spec=spec))
    c.run(20)


@pytest.mark.parametrize(("name", "shown"), [("web", "prod/web"), ("api", "api")])
def test_an_app_has_its_namespace_only_if_it_has_a_namesake(c, name, shown):
    prepare(c, "kubectl create namespace prod")
    _, text = finish(c, f"-n prod create deployment {name} --image=nginx:nope")
    assert text.startswith(f"{shown} is stuck")
    titles = list_titles(c)
    assert titles[0] == f"You create Deployment {shown}"
    assert f"The ReplicaSet controller creates 1 new pod of {shown}" in titles
    assert f"Also, 1 pod of {shown} is in" in finish(c, "scale deployment web --replicas=3")[1]


def test_a_response_from_a_namesake_has_its_namespace(c):
    prepare(c, "kubectl create namespace prod", "kubectl -n prod create deploy web --image=nginx")
    prepare(c, "kubectl -n prod expose deployment web --port=80")
    assert "comes from pod prod/web-" in finish(c, "exec client -- wget -qO- web.prod")[1]
    assert "comes from pod web-" in finish(c, "exec client -- wget -qO- web")[1]


def test_a_load_on_another_app_is_only_in_the_details(c):
    prepare(c, "load http://web/ 2")
    ending, text = finish(c, "create deployment db --image=nginx:nope")
    assert "requests" not in text and "All requests to web succeed." in list_details(ending)


def test_a_failing_load_is_not_taken_for_that_of_the_headline(c):
    prepare(c, "kubectl create service clusterip db --tcp=80", "load http://db/ 2 db")
    prepare(c, "load http://web/ 2 web")
    ending, text = finish(c, "set image deployment web main=nginx:nope")
    assert "All requests to web succeed." in text and "db" not in text
    assert "100% of the requests to db fail." in list_details(ending)


def test_chapters_before_the_ending_leave_the_traffic_out(c):
    prepare(c, "load http://web/ 2")
    page = enter(Page(c.show()), "kubectl scale deployment web --replicas=3")
    texts = []
    while "details" not in page.head["sentence"]:
        texts.append(page.head["sentence"]["text"])
        press(page, "step")
    assert len(texts) > 3 and "requests" not in " ".join(texts)
    assert "All requests to web succeed." in page.head["sentence"]["text"]


@pytest.mark.parametrize("is_task", [False, True])
def test_a_refused_pod_is_told_by_its_account_except_in_a_task(c, is_task):
    c.history.hides_causes = is_task
    prepare(c, "kubectl run robot --image=bitnami/kubectl --command -- sleep infinity")
    assert c.terminal("kubectl exec robot -- kubectl get pods").status
    _, text = finish(c)
    assert "HTTP 403" in text and ("as ServiceAccount default" in text) is not is_task


@pytest.mark.parametrize("is_task", [False, True])
def test_a_drain_that_succeeds_names_the_budget_that_it_waited_for(c, is_task):
    c.history.hides_causes = is_task
    prepare(c, "kubectl scale deployment web --replicas=3")
    prepare(c, "kubectl create pdb guard --selector=app=web --min-available=2")
    _, text = finish(c, DRAIN)
    assert ("PodDisruptionBudget guard held back an eviction" in text) is not is_task


@pytest.mark.sweep
def test_a_refused_drain_names_the_budget_of_its_own_pod(c):
    prepare(c, "kubectl create deployment aside --image=nginx")
    prepare(c, "kubectl create pdb aside --selector=app=aside --min-available=1")
    prepare(c, "kubectl create pdb guard --selector=app=web --min-available=2")
    assert c.terminal(f"kubectl {DRAIN} --pod-selector=app=web --timeout=8s").status
    _, text = finish(c)
    assert text.count("PodDisruptionBudget") == text.count("PodDisruptionBudget guard") == 1


@pytest.mark.parametrize("selector", ["app=agent", "app"])
def test_a_drain_names_the_daemon_set_that_it_skips(c, selector):
    add_agent(c)
    _, text = finish(c, f"{DRAIN} --pod-selector={selector}")
    assert "DaemonSet agent still has 2 pods on node-1 and node-2" in text
    assert text.startswith("The drain evicted no pod") is (selector == "app=agent")


def test_a_cordon_is_not_told_as_a_drain(c):
    add_agent(c)
    _, text = finish(c, "cordon node-1")
    assert "drain" not in text and "only where new pods go" in text
