"""One experiment for each main view in the playground. Typed commands check the results."""

import re

import pytest

from kubelab import Cluster
from tests.project.site.conftest import LAPTOP, find_outside_window
from tests.project.site.test_play import SCREEN, VIEW, copy_link, enter
from tests.views.browser.bench import Bench
from tests.views.browser.test_yaml_panel import find_line
from tests.views.scheduler_scenes import type_uneven_loads

pytestmark = [pytest.mark.browser, pytest.mark.native, pytest.mark.slow, pytest.mark.sweep]


@pytest.fixture
def bench(visit):
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    page = visitor.live("play/")
    # The archive of rarely used modules must not be needed.
    yield Bench(page.locator(VIEW))
    assert not [url for url in visitor.asked if url.endswith("libraries.zip")]


def read(page, command):
    enter(page, f"echo got-$((6 * 7)) $({command})", "got-42")
    return page.evaluate(SCREEN).partition("got-42")[2].partition("\n")[0].strip()


def test_a_question_leads_to_its_verdict(bench):
    for question in ("What if a pod fits on no node?", "What if the etcd leader dies?"):
        bench.press(question).press("Skip").finish()
        bench.root.get_by_role("group", name="Verdict").wait_for()
        bench.press("Leave the question")


def test_scale_an_app_undo_and_share_it(bench, visit):
    bench.use("add-deployment", name="shop", replicas=2).press("Increase Replicas")
    assert bench.press("Expose").finish().command.startswith("kubectl expose")
    assert find_outside_window(bench.page, VIEW) == []
    bench.press("Undo")
    phone = visit(viewport={"width": 360, "height": 640}, reduced_motion="reduce")
    page = phone.live("play/" + copy_link(bench.page))
    assert page.inner_text("#state") == "Paused at the link's step."
    assert page.evaluate("document.documentElement.scrollWidth") == 360
    with page.expect_download() as download:
        Bench(page.locator(VIEW)).use("save")
    cluster = Cluster.open(download.value.path())
    assert cluster.get("deployment/shop")["spec"]["replicas"] == 3
    assert len(cluster.list("Service", "default")) == 1


def test_a_remedy_reaches_the_terminal_and_a_fork_is_not_left_unasked(bench):
    app = "k create deploy shop --image=nginx; k expose deploy shop --port=80 --selector=app=shpo"
    enter(bench.page, app, "service/shop exposed")
    assert bench.wait().finish().use("mend").sentence.startswith("Preview: ")
    bench.press("Apply")
    assert read(bench.page, "k get svc shop -o jsonpath={.spec.selector.app}") == "shop"
    notice, questions = bench.page.locator("#in-fork"), []
    assert not notice.is_visible()
    bench.press("Fork the cluster from here").use("add-deployment", name="extra")
    assert notice.is_visible() and "In a fork" in bench.root.inner_text()
    bench.press("Leave the fork")
    bench.page.on("dialog", lambda dialog: (questions.append(dialog.type), dialog.dismiss()))
    with bench.page.expect_event("dialog"):
        bench.page.evaluate("setTimeout(() => location.reload())")
    assert questions == ["beforeunload"] and "extra" in bench.press("Return to the fork").drawn


def test_look_up_the_author_of_a_value_and_go_inside_its_request(bench):
    bench.use("add-deployment", name="shop", replicas=1).finish()
    pod = bench.root.locator('[data-kind="Pod"][data-name^="default/shop-"]').first
    bench.select("Pod", pod.get_attribute("data-name")).press("Details and YAML")
    find_line(bench, "tolerations").click()
    bench.press("Look inside the API server")
    assert "sends a POST request" in bench.sentence


def test_drag_a_request_until_another_node_wins(bench):
    def type_line(line):
        # The playground has a terminal of its own, in place of the view's command line.
        name = re.search(r'"name": "(\w+)"', line)[1]
        enter(bench.page, line, f"pod/{name} created")

    type_uneven_loads(bench, type_line).drag("cpu", 1000, 2000, 3000)
    assert "would go to node-2 instead of node-1" in bench.sentence
    assert find_outside_window(bench.page, f"{VIEW} .kl-console") == []
    bench.use("apply")
    assert read(bench.page, "k get pod report -o jsonpath={.spec.nodeName}") == "node-2"


def test_race_two_writers(bench):
    bench.tab("etcd").use("put").use("race").press("Step")
    assert "Stored only if the key is still at" in bench.drawn
    bench.press("Undo").use("race", compares=False)
    assert read(bench.page, "etcdctl get /demo/color") == "/demo/color bob"


def test_drag_ndots_and_count_the_queries(bench):
    assert (
        "4 queries sent" in bench.tab("DNS").use("name", "www.example.com").drag("ndots", 3).drawn
    )
    assert "1 query sent" in bench.drag("ndots", 2).drawn
    bench.use("apply")
    assert read(bench.page, "k exec client -- grep ndots /etc/resolv.conf") == "options ndots:2"


def test_a_crashing_pod_is_shown_with_its_cause(bench):
    command = "kubectl run api --image=python:3.12-slim -- python /srv/api.py"
    enter(bench.page, command, "pod/api created")
    assert "The container has no file /srv/api.py" in bench.wait().finish().sentence
    assert "/srv/api.py is missing" in bench.tab("Node").drawn
