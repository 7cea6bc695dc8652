"""What the workbench shows after a typed line, and what it no longer shows."""

import pytest

from kubelab import Cluster
from tests.support.page import Page
from tests.views.core.controls.test_pauses import CLIENT, CURL, FORWARD, LOOK, enter, press
from tests.views.laws.test_subject import read_picture
from tests.views.scheduler_view.test_scheduler import drawn_text

REQUEST = "kubectl exec client -- wget -qO- -T2 web"
SCALE = "kubectl scale deployment web --replicas=5"
RUN_ONCE = "kubectl run once --rm -i --restart=Never --image=busybox -- {} web"
MYSQL = "kubectl create deployment mysql --image=mysql"
SUCCESS = "The request to web gets HTTP 200."


@pytest.fixture(scope="module")
def scene():
    c = Cluster(nodes=3)
    c.kubectl("create deployment web --image=nginx --replicas=3")
    c.kubectl("expose deployment web --port=80")
    c.kubectl(CLIENT.removeprefix("kubectl "))
    c.settle()
    return c


@pytest.fixture
def page(scene):
    return Page(scene.fork().show())


def read_headline(page):
    return "{what} {why}".format(**page.head["sentence"])


@pytest.mark.slow
@pytest.mark.parametrize(
    "lines",
    [
        [REQUEST],
        ["kubectl set image deployment/web nginx=nginx:1.28", REQUEST],
        [f"{SCALE}; {REQUEST}"],
        [RUN_ONCE.format("wget -qO-")],
    ],
)
def test_a_request_shows_its_verdict_and_the_ending_keeps_it(page, lines):
    enter(page, *lines)
    assert page.head["sentence"]["what"] == SUCCESS and page.head["mode"] == "now"
    press(page, "finish")
    assert SUCCESS[:-1] in read_headline(page)


@pytest.mark.slow
def test_replay_has_the_hops_of_a_request_and_a_later_look_its_age(page):
    enter(page, SCALE, REQUEST, LOOK)
    assert read_headline(page).startswith(SUCCESS) and "5 s ago" in read_headline(page)
    assert "wget in pod client" in press(page, "replay")


def test_a_request_through_a_forwarded_port_has_a_verdict_until_the_next_line(page):
    enter(page, f"{FORWARD} &", f"{CURL}/missing")
    assert "gets HTTP 404" in read_headline(page) and page.head["sentence"]["tone"]
    enter(page, LOOK)
    assert "HTTP" not in read_headline(page)


def test_the_lookup_of_a_deleted_pod_says_so(page):
    page.select("tab", "dns")
    enter(page, RUN_ONCE.format("nslookup"))
    assert "resolves" in read_headline(page)
    assert "Pod once has since been deleted" in read_headline(page)


@pytest.mark.slow
def test_the_scheduler_shows_todays_nodes_under_a_change(page):
    enter(page, "kubectl create deployment hog --image=nginx --replicas=3", "settle")
    page.select("tab", "scheduler")
    enter(page, SCALE)
    assert "hog" in read_picture(page.live.view) and not page.live.view.frame["decided"]


def test_a_click_outlasts_a_look_and_its_own_menu_but_no_other_action(page):
    page.select("Deployment", "default/web")
    enter(page, LOOK)
    assert page.use("selected-replicas", "4") == "" and page.head["selected"]
    enter(page, SCALE)
    assert not page.head["selected"]
    page.select("Deployment", "default/web")
    assert page.use("add-node") == "" and not page.head["selected"]


@pytest.mark.slow
def test_an_app_that_was_already_crashing_does_not_take_the_headline(page):
    enter(page, MYSQL)
    press(page, "finish")
    (pod,) = (one for one in page.live.view.cluster.moment().list("Pod") if "mysql" in str(one))
    enter(page, f"kubectl drain {pod['spec']['nodeName']} --ignore-daemonsets --force", LOOK)
    assert "mysql" not in page.head["sentence"]["what"]
    enter(page, "kubectl set image deployment/web nginx=nginx:1.28", LOOK)
    assert "web" in page.head["sentence"]["what"]


@pytest.mark.slow
@pytest.mark.parametrize("line", ["kubectl get jobs -w", FORWARD, "sleep 1000"])
def test_a_command_that_is_cut_off_says_how_to_keep_it_running(page, line):
    output = enter(page, line)
    assert "end the line with &" in output
    assert ("timeout 120" in output) == ("does not end" in output)


@pytest.mark.slow
def test_a_new_service_has_rules_only_once_kube_proxy_has_written_them(scene):
    bench = scene.fork().show()
    page = Page(bench)
    enter(page, "kubectl expose deployment web --name=shop --port=80")
    drawn = drawn_text(bench.innermost, "service/default/shop")
    assert "0 endpoints" in drawn and "rules" not in drawn
    press(page, "finish")
    assert "rules on every node" in drawn_text(bench.innermost, "service/default/shop")


@pytest.mark.slow
def test_one_of_nslookups_queries_is_not_given_as_their_total(scene):
    bench = scene.fork().show().select("tab", "dns")
    enter(Page(bench), "kubectl exec client -- nslookup nosuch")
    assert drawn_text(bench.innermost, "queries") == "One query at a time is shown"
