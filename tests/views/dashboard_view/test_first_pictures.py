"""The picture after a typed change shows that command's own effect and subject."""

import pytest

from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.core.controls.test_pauses import LOOK, enter
from tests.views.laws.sessions import build_cluster
from tests.views.laws.test_subject import read_picture

pytestmark = pytest.mark.slow

POD = """kubectl apply -f - <<EOF
apiVersion: v1
kind: Pod
metadata: {name: notes}
spec:
  containers: [{name: main, image: "nginx:1.27", %s}]
  volumes: [{name: data, %s}]
EOF"""
MOUNT, EMPTY_DIR = "volumeMounts: [{name: data, mountPath: /data}]", "emptyDir: {}"


@pytest.fixture
def page():
    return Page(build_cluster().fork().show())


def draw(page, *lines):
    enter(page, *lines)
    return read_picture(page.live.view)


def test_a_command_in_a_pod_shows_its_file_and_its_app(page):
    enter(page, POD % (MOUNT, EMPTY_DIR))
    assert "mine.txt" in draw(page, "kubectl exec notes -- touch /data/mine.txt")
    assert "cart: wants 2" in draw(page, "kubectl exec deploy/cart -- touch /tmp/x")


@pytest.mark.parametrize(
    ("host", "app"),
    mark_others([("cart", "cart"), ("billing.shop:80", "billing")], "sweep", keep=1),
)
def test_clients_come_and_go_with_their_load(page, host, app):
    picture = draw(page, f"load http://{host}/ 5")
    assert "Clients" in picture and f"{app}: wants 2" in picture
    assert "requests succeed" in draw(page, LOOK)
    picture = draw(page, "stop_load")
    assert "Clients" not in picture and f"{app}: wants 2" in picture


@pytest.mark.parametrize("tab", ["map", "scheduler"])
def test_a_cordon_is_drawn_without_waiting_for_its_taint(page, tab):
    page.select("tab", tab)
    assert "cordoned" in draw(page, "kubectl cordon node-1")
    picture = draw(page, "kubectl uncordon node-1")
    assert "cordoned" not in picture and "taint unschedulable" not in picture


@pytest.mark.parametrize(
    "use",
    [("envFrom: [{secretRef: {name: key}}]", EMPTY_DIR), (MOUNT, "secret: {secretName: key}")],
)
def test_a_secret_that_a_pod_waits_for_is_no_longer_missing(page, use):
    enter(page, POD % use, LOOK)
    page.select("tab", "node")
    assert "does not exist" in draw(page, LOOK)
    picture = draw(page, "kubectl create secret generic key --from-literal=a=b")
    assert page.head["sentence"]["what"] == "You create Secret key."
    assert "not read yet" in picture and "not found" not in picture


def test_pods_with_different_grace_periods_share_no_reason(page):
    enter(page, "kubectl run once --image=busybox --restart=Never -- true")
    enter(page, "kubectl delete pods --all --wait=false")
    why = page.live.view.cursor.chapter.why
    assert why.startswith("For pod ") and why.count("grace period") == 1


@pytest.mark.parametrize("tab", ["etcd", "scheduler", "dns", "node"])
def test_the_map_shows_a_command_that_was_typed_in_another_tab(page, tab):
    page.select("tab", tab)
    enter(page, "kubectl cordon node-1")
    page.select("tab", "map")
    assert page.head["sentence"]["what"] == "You cordon node-1."
