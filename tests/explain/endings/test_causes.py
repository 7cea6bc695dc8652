"""An ending names a wrong namespace, port or client, and probes only where a copy may run."""

import re

import pytest

from kubelab import views
from kubelab.addons.ingress.nginx import MANIFEST
from kubelab.explain.endings.wording import list_details
from kubelab.explain.story import get_story
from kubelab.explain.traffic import own_requests
from kubelab.learn.packs.playing.stage import Stage
from tests.explain.laws.attempts import load_item, read_ending
from tests.explain.laws.mistakes import ELSEWHERE, HEADLESS, MENU
from tests.explain.laws.test_one_cause import build_cluster, make_mistake
from tests.tools.oncall.broken import DATABASE, patch, play
from tests.views.browser import cast
from tests.views.stories import manifest

pytestmark = pytest.mark.slow

SHOP, SCOUT = "create namespace shop", "create serviceaccount scout -n shop"
BIND = "create clusterrolebinding scout --clusterrole=view --serviceaccount=default:scout"
CASES = {
    f"Service menu, which {ELSEWHERE}": (
        lambda c: c.apply(MANIFEST),
        SHOP,
        "create service clusterip menu --tcp=80 -n shop",
        30,
        "create ingress menu --class=nginx --rule=menu.test/*=menu:80",
    ),
    f"ServiceAccount scout {ELSEWHERE}": (SHOP, SCOUT, BIND),
    f"Role reader {ELSEWHERE}": (
        SHOP,
        "create role reader --verb=get --resource=pods -n shop",
        "create rolebinding ada --role=reader --user=ada",
    ),
    "pod menu matches in default": (SHOP, MENU, "create service clusterip menu --tcp=80 -n shop"),
    "port name http, and pod menu declares none": (
        MENU,
        "expose pod menu --port=80 --target-port=http",
    ),
    "nothing maps port 8080": HEADLESS,
    "node-2 has the untolerated taint gpu=yes": (
        "cordon node-1",
        "taint node node-2 gpu=yes:NoSchedule",
        MENU,
    ),
    **{
        f"{field} of Service menu is Local": (
            MENU,
            "expose pod menu --port=80 --type=NodePort",
            patch("service menu", **{field: "Local"}),
        )
        for field in ("internalTrafficPolicy", "externalTrafficPolicy")
    },
    "serviceName peers names no Service": (
        {**DATABASE, "spec": {**DATABASE["spec"], "serviceName": "peers"}},
    ),
    "db-0 has an earlier template": (
        manifest("db", 1, "StatefulSet", "ngnix"),
        "set image statefulset/db main=nginx",
    ),
}


def tell(c, *steps):
    play(c, [*steps[:-1], 10, steps[-1]] if steps else [])
    chapter = read_ending(c)
    return f"{chapter.title}. {chapter.why}"


@pytest.mark.parametrize("in_task", [False, pytest.param(True, marks=pytest.mark.sweep)])
@pytest.mark.parametrize("words", CASES)
def test_a_setting_is_named_except_in_a_task(words, in_task):
    c = build_cluster().fork()
    c.history.hides_causes = in_task
    text = tell(c, *CASES[words])
    assert (words in text) is not in_task, text


@pytest.mark.parametrize("in_task", [False, True])
def test_a_scheduling_failure_has_the_same_words_everywhere(in_task):
    c, _ = make_mistake("selector", in_task=in_task)
    ending = tell(c)
    chapters = get_story(c, len(c.trace)).list_chapters(c)
    texts = [
        ending,
        next(one.why for one in chapters if one.label == "No node"),
        views.architecture(c, by="chapter").end().picture().svg(),
        repr(views.kubelet(c, c.list("pods")[0]["metadata"]["name"])),
    ]
    for text in texts:
        assert ("2 nodes lack the label disk=ssd" in text) is not in_task, text
        assert ("node(s)" in text) is in_task, text


@pytest.mark.parametrize("in_task", [False, True])
def test_each_app_that_one_file_breaks_has_its_setting(in_task):
    c = build_cluster().fork()
    c.history.hides_causes = in_task
    probes = {name: {"httpGet": {"port": 80, "path": f"/{name}-up"}} for name in ("web", "api")}
    c.apply([manifest(name, 1, readinessProbe=probe) for name, probe in probes.items()])
    chapter = read_ending(c)
    text = " ".join([chapter.why, *list_details(chapter.ending)])
    assert [f"/{name}-up" in text for name in probes] == [not in_task] * 2, text


def test_a_binding_to_a_misplaced_account_promises_nothing():
    assert "may now" not in tell(build_cluster().fork(), SHOP, SCOUT, BIND)
    text = tell(build_cluster().fork(), SHOP, SCOUT, "create serviceaccount scout", BIND)
    assert "scout may now" in text


def test_a_setting_leaves_room_for_failing_requests():
    c, strategy = build_cluster().fork(), {"strategy": {"type": "Recreate"}}
    play(c, [manifest("web", 1, spec=strategy), "expose deployment web --port=80", 10])
    c.load.start("http://web", rps=1)
    text = tell(c, manifest("web", 1, spec=strategy, readinessProbe={"tcpSocket": {"port": 81}}))
    assert "port 81" in text and "of the requests to web fail" in text


def test_a_request_is_explained_as_it_would_fare_now():
    c, app = make_mistake("host")
    read_ending(c)
    steps = "run menus --image=nginx", "expose pod menus --port=81 --target-port=80"
    play(c, [*steps, 5])
    assert "no Service is named" not in c.diagnose(app).text()
    assert "no Service is named" not in tell(c)


def test_with_the_users_code_the_recorded_request_is_told_without_a_probe(monkeypatch):
    class Indifferent:
        def filter(self, cycle, node):
            return None

    c = build_cluster().fork()
    c.scheduler.add_plugin(Indifferent)
    monkeypatch.setattr(own_requests, "send_probes", lambda *_: pytest.fail("a probe was sent"))
    text = tell(c, "create deployment till --image=busybox -- wget http://menus")
    assert "no Service is named menus" in text


def test_a_policy_that_admits_one_client_does_not_speak_for_the_others():
    item = load_item("app-traffic/publish")
    c = Stage(item).cluster
    for text in item.solution_files.values():
        c.apply(text)
    assert tell(c).startswith("Some pods can now reach Service api")


def test_the_scheduler_view_says_that_a_daemons_pod_is_tied_to_its_node():
    c, _ = make_mistake("daemon's request")
    c.run(2)
    svg = views.scheduler(c, c.list("pods")[0]["metadata"]["name"]).picture().svg()
    assert "tied to another node" in svg


@pytest.mark.parametrize("start", ["true", "kind create cluster"])
def test_the_terminals_advice_on_diagnose_works(start):
    c = build_cluster().fork()
    output = c.terminal(f"{start}\nkubectl create deployment web --image=nginx\ndiagnose web")
    call = re.search(r"or (c\..*\)) in a Python cell", str(output))[1]
    assert "default/web" in eval(call.replace("NAME", "web"), {"c": c}).text()


@pytest.mark.parametrize("in_task", [False, True])
def test_a_mount_and_an_undeclared_port_are_named_except_in_a_task(in_task):
    c = build_cluster().fork()
    c.history.hides_causes = in_task
    c.kubectl("create configmap menu --from-literal=soup=leek")
    main = {"ports": [{"containerPort": 9000}], "volumeMounts": [{"name": "a", "mountPath": "/a"}]}
    c.apply(
        cast.pod("menu", container=main, volumes=[{"name": "a", "configMap": {"name": "menu"}}])
    )
    assert ("/a/soup" in tell(c)) is not in_task
    request = f"exec menu -- curl {c.get('pod/menu')['status']['podIP']}"
    assert ("containerPort 9000" in tell(c, request)) is not in_task
    text = tell(c, f"{request}/missing")
    assert "HTTP 404" in text and "containerPort" not in text


def test_a_port_that_another_container_declares_is_not_called_undeclared():
    c = build_cluster().fork()
    pod = cast.pod("menu", container={"ports": [{"containerPort": 9000}]})
    [idle] = cast.client()["spec"]["containers"]
    pod["spec"]["containers"].append(idle | {"name": "idle", "ports": [{"containerPort": 80}]})
    c.apply(pod)
    c.run(10)
    text = tell(c, f"exec menu -- curl {c.get('pod/menu')['status']['podIP']}")
    assert "comes from pod menu" in text and "containerPort" not in text
