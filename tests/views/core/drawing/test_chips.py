"""The chips with which the scheduler and DNS views list a cell's other subjects."""

from functools import cache

import pytest

from kubelab import Cluster, views
from kubelab.views.core.drawing.picture import HEIGHT
from tests.support.boots import fork_settled
from tests.views.core.widgets.notebook import Notebook

BIG = """run big --image=nginx --overrides='{"spec":{"nodeSelector":{"disk":"ssd"}}}'"""
FULL_NAME = "api.shop.svc.cluster.local"


@cache
def build_cluster():
    c = fork_settled(nodes=3)
    c.kubectl("create namespace shop")
    c.kubectl("create deployment api --image=nginx --replicas=3 -n shop")
    c.kubectl("expose deployment api --port=80 -n shop")
    c.kubectl("run client --image=busybox -- sleep infinity")
    c.kubectl("run neighbor -n shop --image=busybox -- sleep infinity")
    c.settle()
    views.architecture(c).note_display()
    return c


@pytest.fixture
def c():
    return build_cluster().fork()


def list_chips(view):
    return [piece.label for piece in view.picture().pieces if piece.kind == "chip"]


def get_headline(view):
    return view.state()["head"]["sentence"]["what"]


def run_two_pods(c):
    c.kubectl(BIG)
    c.kubectl("run small --image=nginx")
    c.settle()
    return c.get("pod/small")["spec"]["nodeName"]


def test_a_pod_that_fits_is_listed_beside_one_that_does_not(c, tmp_path):
    node = run_two_pods(c)
    view = views.scheduler(c)
    assert get_headline(view).startswith("No node fits big")
    assert list_chips(view) == [f"small: placed later on {node}"]
    assert f">placed later on {node}<" in views.save_frame(view, tmp_path / "saved.svg").read_text()
    assert f"Also: small (placed later on {node})." in repr(view)
    assert list_chips(view.select("chip", "default/small")) == ["big: no node fits"]
    assert "Also waiting" not in view.picture().svg()


@pytest.mark.slow
def test_a_subject_or_a_prediction_has_no_chips(c):
    run_two_pods(c)
    assert not list_chips(views.scheduler(c, "small"))
    assert not list_chips(views.scheduler(c, play=True))
    c.dns.resolve("api", pod="client")
    c.dns.resolve("api.shop", pod="client")
    assert list_chips(views.dns(c)) == ["api: not found"]
    assert not list_chips(views.dns(c, "api.shop"))
    assert not list_chips(views.dns(c, play=True))


@pytest.mark.slow
def test_only_results_up_to_the_cursor_are_listed(c):
    c.dns.resolve("api", pod="client")
    first = len(c.trace)
    c.dns.resolve("api.shop", pod="client")
    assert not list_chips(views.dns(c).jump(first))
    c.kubectl("run first --image=nginx")
    c.settle()
    first = len(c.trace)
    c.kubectl("run second --image=nginx")
    c.settle()
    assert len(list_chips(views.scheduler(c))) == 1
    assert not list_chips(views.scheduler(c).jump(first))


@pytest.mark.slow
def test_the_boot_is_not_listed():
    c = Cluster(nodes=2)
    c.kubectl("create deployment web --image=nginx --replicas=2")
    c.settle()
    assert not list_chips(views.scheduler(c))


@pytest.mark.parametrize("wait", [0, 10])
@pytest.mark.slow
def test_a_pod_that_was_already_pending_does_not_take_over_a_drain(c, wait):
    c.kubectl(BIG)
    c.run(wait)
    c.settle()
    views.scheduler(c).note_display()
    c.kubectl("drain node-2 --force")
    c.settle()
    view = views.scheduler(c)
    assert view.frame["app"] == "api"
    assert not any(chip.startswith("big") for chip in list_chips(view))


@pytest.mark.slow
def test_a_pending_pod_that_finds_a_node_is_news(c):
    c.kubectl(BIG)
    c.settle()
    views.scheduler(c).note_display()
    c.kubectl("label node node-1 disk=ssd")
    c.run(12)
    c.kubectl("run small --image=nginx")
    c.settle()
    assert list_chips(views.scheduler(c)) == ["big: on node-1"]


def test_a_final_dot_stays_in_the_headline(c):
    address = c.dns.resolve(FULL_NAME, pod="client").answers[0].data
    c.dns.resolve(f"{FULL_NAME}.", pod="client")
    view = views.dns(c)
    assert get_headline(view) == f"{FULL_NAME}. resolves to {address}."
    assert list_chips(view) == [f"{FULL_NAME}: {address}, 4 queries"]
    c.dns.resolve("api.", pod="client")
    assert get_headline(views.dns(c)).startswith("api. is not found")


@pytest.mark.slow
def test_a_final_dot_that_is_typed_into_nslookup_stays(c):
    for name in ("www.example.com", "www.example.com."):
        c.kubectl(f"exec client -- nslookup {name}")
        assert get_headline(views.dns(c)) == f"{name} resolves to 192.0.2.80."
    assert list_chips(views.dns(c)) == ["www.example.com: 192.0.2.80"]


@pytest.mark.slow
def test_the_same_name_is_listed_only_for_another_client_or_result(c):
    c.dns.resolve("api", pod="client")
    c.dns.resolve("api", pod="client")
    assert not list_chips(views.dns(c))
    c.dns.resolve("api", pod="shop/neighbor")
    assert list_chips(views.dns(c)) == ["api from client: not found"]
    views.dns(c).note_display()
    c.dns.resolve("api", pod="client")
    c.kubectl("create service clusterip api --tcp=80")
    c.run(40)
    c.dns.resolve("api", pod="client")
    assert list_chips(views.dns(c)) == ["api: not found"]


@pytest.mark.slow
def test_nslookup_is_one_chip_and_a_request_keeps_the_row(c):
    c.terminal("kubectl exec client -- nslookup nope")
    assert not list_chips(views.dns(c))
    c.curl("client", "http://api.shop/")
    view = views.dns(c)
    assert list_chips(view) == ["nope: not found"] and view.picture().height == HEIGHT


def test_a_service_that_shows_the_last_answer_does_not_repeat_it(c):
    c.dns.resolve("api.shop", pod="client")
    view = views.dns(c).select("Service", "shop/api")
    assert view.frame["origin"] and not list_chips(view)


@pytest.mark.slow
@pytest.mark.parametrize("shown", ["views.scheduler(c)", "c.show().select('tab', 'scheduler')"])
@pytest.mark.parametrize("is_earlier", [False, True])
def test_a_click_in_an_output_opens_the_steps(c, shown, is_earlier, monkeypatch):
    pytest.importorskip("anywidget")
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    with Notebook(c) as notebook:
        run_two_pods(c)
        output = notebook.run("", shown)
        if is_earlier:
            notebook.run("k('run later --image=nginx'); c.settle()", "views.scheduler(c)")
        assert "bound small" in output.press("select", kind="chip", name="default/small").text
        assert list_chips(output.live.view) == ["big: no node fits"]
        assert "takes small from its queue" in output.press("replay").text
