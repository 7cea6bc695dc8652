"""The headline has a line's own result, or else an outage, or else the state of the app."""

import pytest

from tests.learn.whatif.plays import group_by_lesson, play
from tests.support.page import Page
from tests.views.core.controls.test_pauses import LOOK, enter, press
from tests.views.laws.sessions import TABS, build_cluster

pytestmark = pytest.mark.slow

ADDRESS = "$(kubectl get service web -o jsonpath={.spec.clusterIP})"
APPLY = "kubectl create configmap flags --dry-run=client -o yaml | kubectl apply -f -"
BAD_IMAGE = "kubectl set image deployment/web nginx=nginx:1.277"
# No two neighbors have the same result, so a headline that stays is noticed.
RESULTS = {
    "kubectl create deployment web --image=nginx": "The API server refuse",
    APPLY: "Nothing was written",
    f"ssh node-1 curl -s {ADDRESS}": "gets HTTP 200",
    "curl web": "web is not found, because the names of Services resolve only in pods",
    "kubectl delete pod nosuch": "The API server refuse",
    "kubectl scale deployment nosuch --replicas=2": "Nothing was written",
    "kubectl get pods --as=bob": "The API server refuse",
    "kubectl scale deployment cart --replicas=2": "Nothing was written",
}


@pytest.fixture
def page():
    return Page(build_cluster().fork().show())


def tell(page, *lines):
    enter(page, *lines)
    return page.head["sentence"]["what"]


@pytest.mark.parametrize("earlier", [LOOK, pytest.param(BAD_IMAGE, marks=pytest.mark.sweep)])
@pytest.mark.parametrize("tab", TABS)
def test_the_result_of_the_last_line_leads(page, tab, earlier):
    enter(page, APPLY, earlier)
    page.select("tab", tab)
    for line, result in RESULTS.items():
        headline = tell(page, line)
        # A component's view first says what the line has meant for that component.
        text = headline if tab == "map" else page.head["sentence"]["text"]
        assert result.lower() in text.lower(), line
    assert "refuse" not in tell(page, "kubectl delete pod nosuch", LOOK)


def test_after_a_request_the_dns_tab_leads_with_its_lookup(page):
    enter(page, "kubectl run box --image=busybox -- sleep 3600", "skip 10s")
    enter(page, "kubectl exec box -- wget -T 2 -qO- web:81")
    page.select("tab", "dns")
    assert page.head["sentence"]["what"].startswith("The request fails, although web resolves to")
    assert "has no port 81/TCP. It has 80/TCP." in page.head["sentence"]["why"]


def test_a_write_that_cannot_reach_the_api_server_has_its_error(page):
    assert "failed" in tell(page, "stop apiserver-1", "kubectl create configmap a")
    assert "refused" in page.head["sentence"]["why"]


def test_a_request_to_the_api_server_has_its_status(page):
    assert "gets HTTP 200" in tell(page, "ssh node-1 curl -sk https://10.96.0.1/healthz")
    assert "gets HTTP 403" in tell(page, "ssh node-1 curl -sk https://10.96.0.1/api/v1/pods")


def test_step_goes_on_after_a_line_that_was_partly_refused(page):
    assert "refuses" in tell(page, "kubectl scale deploy web --replicas=3; kubectl create ns shop")
    assert any("new pod of web" in press(page, "step") for _ in range(3))


def test_a_line_that_only_prints_has_no_verdict(page):
    for line in ("kubectl rollout status deploy/web", "kubectl create ns a --dry-run=client"):
        assert "Nothing was written" not in tell(page, line)
    assert "docker" not in tell(page, "minikube ssh -- ls")


@pytest.mark.parametrize("tab", ["map", "dns", "etcd", "node"])
def test_a_look_is_headed_by_the_problem(page, tab):
    enter(page, BAD_IMAGE, LOOK)
    page.select("tab", tab)
    # These two first say what is stored, and that no record is affected.
    part = "why" if tab in ("dns", "etcd") else "what"
    assert "nginx:1.277 cannot be pulled" in page.head["sentence"][part]


def test_a_countdown_leads_only_while_the_user_steps(page):
    assert "pod report-" in tell(
        page, "kubectl create job report --image=busybox -- sleep 40", LOOK
    )
    press(page, "replay")
    assert any("waits another" in press(page, "step") for _ in range(8))


@pytest.mark.sweep
def test_an_outage_leads_its_own_story_but_not_that_of_another_app(page):
    stops = "; ".join(f"stop kube-proxy/node-{number}" for number in (1, 2, 3))
    enter(page, "load http://web/ 5", "kubectl scale deployment web --replicas=0")
    assert (
        press(page, "finish") == "100% of the requests to web fail."
        and page.head["sentence"]["tone"]
    )
    assert "web now has 0 pods" in page.head["sentence"]["why"]
    enter(page, "kubectl scale deployment cart --replicas=3")
    assert press(page, "finish").startswith("cart now has 3 pods")
    enter(page, "kubectl scale deployment web --replicas=2", stops, "kubectl delete pod -l app=web")
    assert "is back" not in press(page, "finish") and page.head["sentence"]["tone"]
    assert "kube-proxy" in page.head["sentence"]["text"]


def test_an_outage_leads_before_the_story_has_ended(page):
    pods = page.live.view.cluster.moment().list("Pod", "default")
    node = max(one["spec"]["nodeName"] for one in pods if one["metadata"]["labels"]["app"] == "web")
    assert "of the requests to web fail" in tell(
        page, "load http://web/ 10", f"stop_node {node}", "sleep 20; true", LOOK
    )
    assert f"{node} is powered off" in page.head["sentence"]["why"]


def test_nslookups_other_search_names_are_explained(page):
    enter(page, "kubectl run box --image=busybox -- sleep 3600")
    for name in ("web", "web.default.svc.cluster.local"):
        output = enter(page, f"kubectl exec box -- nslookup {name}")
        assert (
            ("NXDOMAIN" in output)
            == ("harmless" in page.head["sentence"]["why"])
            == (name == "web")
        )


@group_by_lesson("app-releases")
def test_a_slow_start_is_told_as_one():
    assert any("for the program to start" in one for one in play("app-releases/rolling").headlines)
    ending = play("app-releases/drain").headlines[-1]
    assert "still starting" in ending and "You evicted 1 pod" in ending and "probe" not in ending


@group_by_lesson("app-storage")
def test_the_node_is_chosen_before_the_disk_is_created():
    before, after = " ".join(play("app-storage/claim").headlines).split("creates volume")
    assert "random choice" in before and "random choice" not in after
