"""The workbench in `kubelab dashboard`, while the cluster's clock is running."""

import shutil
import subprocess

import pytest

from kubelab import Cluster
from kubelab.cli import standin
from kubelab.cli.background import served
from kubelab.cli.background.home import Home
from kubelab.tools.kubeconfig.registry import Record
from tests.tools.serve import test_proxied_apps
from tests.tools.serve.test_dashboard import HUB, get_url
from tests.views.browser.bench import GO_TO_NOW, Bench
from tests.views.scheduler_scenes import type_uneven_loads

pytestmark = [pytest.mark.browser, pytest.mark.slow]
jupyter = test_proxied_apps.jupyter

NAMESPACES = (
    "kubectl create service clusterip api --tcp=80; kubectl create namespace shop; "
    "for ns in default shop; do kubectl run client -n $ns --image=nginx; "
    "kubectl wait pod/client -n $ns --for=condition=Ready; done"
)
CAN_CONNECT = """url => new Promise(resolve => {
  const socket = new WebSocket(url.replace("http", "ws"));
  socket.onopen = () => socket.send('{"command": "here"}');
  socket.onmessage = () => resolve(true);
  socket.onclose = () => resolve(false);
})"""
CAN_READ = "url => fetch(url, {credentials: 'include'}).then(reply => reply.ok, () => false)"


@pytest.fixture
def server():
    c = Cluster()
    c.settle()
    with c.serve() as server:
        yield server


@pytest.fixture
def page(browser):
    size, errors = {"width": 1280, "height": 720}, []
    with browser.new_context(viewport=size, reduced_motion="reduce") as context:
        context.set_default_timeout(120_000)
        page = context.new_page()
        page.on("pageerror", lambda error: errors.append(error))
        yield page
    assert errors == []


def visit(page, url):
    response = page.goto(url)
    assert response.ok, response.text()
    return Bench(page.locator(".kl[data-view]")).wait()


@pytest.fixture
def bench(server, page):
    return visit(page, get_url(server))


def wait_for_update(bench):
    bench.page.wait_for_selector(f'.kl:not([data-time="{bench.root.get_attribute("data-time")}"])')


def test_the_private_file_leads_to_the_dashboard(server, page, tmp_path, monkeypatch):
    monkeypatch.setenv("KUBELAB_HOME", str(tmp_path / "home"))
    page.goto(standin._write_redirect(Home(), get_url(server)))
    Bench(page.locator(".kl[data-view]")).wait()
    assert page.url == get_url(server)


@pytest.mark.sweep
def test_add_an_app_scale_it_and_expose_it(bench, server):
    bench.use("add-deployment", name="shop", replicas=2).press("Increase Replicas").press("Expose")
    assert server.cluster.run_until("deployment/shop jsonpath={.status.readyReplicas}=3")
    assert server.cluster.get("service/shop")["spec"]["selector"] == {"app": "shop"}
    bench.press("Details and YAML")
    server.cluster.kubectl("label deployment/shop service/shop team=bakers")
    bench.page.wait_for_selector(".kl-yaml:has-text('bakers')")
    server.stop()
    bench.page.wait_for_selector("text=Not connected")


@pytest.mark.sweep
def test_a_question_runs_beside_the_served_cluster(bench, server):
    bench.press("What if a pod fits on no node?").press(
        "It waits, and the other pods stay."
    ).finish()
    assert "You were right" in bench.root.get_by_role("group", name="Verdict").inner_text()
    assert "kind: Pod" in bench.type("cat big.yaml").root.inner_text()
    bench.page.keyboard.press("Escape")
    bench.press("Leave the question")
    assert not server.cluster.moment().list("Pod", "default")


@pytest.mark.sweep
def test_a_fork_has_undo_and_redo(bench):
    bench.use("add-configmap").press("Undo").press("Go back in a fork")
    bench.use("add-configmap", name="mine")
    bench.root.press("u")
    assert bench.wait().command.startswith("# undone")
    bench.root.press("Shift+U")
    assert bench.wait().command.startswith("# redone: kubectl create configmap mine")


@pytest.mark.sweep
def test_drag_a_request_until_the_winner_changes(bench, server):
    type_uneven_loads(bench).drag("cpu", 1000, 2000, 3000)
    wait_for_update(bench)
    assert "would go to node-2 instead of node-1" in bench.sentence
    bench.use("apply")
    assert server.cluster.get("pod/report")["spec"]["nodeName"] == "node-2"


@pytest.mark.sweep
def test_put_a_key_twice_and_read_the_old_revision(bench, server):
    bench.tab("etcd").use("put", value="plum")
    wait_for_update(bench)
    bench.use("put", value="lime")
    with server.cluster.lock:
        (key,) = server.cluster.moment().keys("/demo/color")
    assert (key.value, key.version) == (b"lime", 2)
    wait_for_update(bench.drag("read", key.create_revision))
    assert "value: plum" in bench.drawn and "value: lime" not in bench.drawn


@pytest.mark.sweep
def test_look_up_one_name_from_two_namespaces(bench, server):
    bench.type(NAMESPACES).tab("DNS").use("pod", "default/client")
    wait_for_update(bench.use("name", "api"))
    address = server.cluster.get("service/api")["spec"]["clusterIP"]
    assert address in bench.drawn
    bench.use("pod", "shop/client")
    assert "not found" in bench.drawn and f"A {address}" not in bench.drawn and not bench.error
    assert "namespace: shop" in (words := " ".join(bench.drawn.split()))
    assert "namespace: default" in words


@pytest.mark.skipif(not shutil.which("kubectl"), reason="needs kubectl")
@pytest.mark.sweep
def test_the_real_kubectl_tells_a_story_and_the_past_does_not_stop_it(bench, server, tmp_path):
    def kubectl(line):
        flags = [f"--kubeconfig={server.kubeconfig}", f"--cache-dir={tmp_path}"]
        subprocess.run(["kubectl", *flags, *line.split()], check=True, timeout=120)

    kubectl("create deployment web --image=nginx --replicas=2")
    kubectl("rollout status deployment web")
    bench.page.wait_for_selector('[data-chapter=ending][title*="web is running with 2 Ready pods"]')
    bench.root.locator('.kl-track [title$="controller creates 2 new pods of web"]').click()
    moment = bench.wait().root.get_attribute("data-event")
    kubectl("scale deployment web --replicas=5")
    kubectl("rollout status deployment web")
    assert bench.root.get_attribute("data-event") == moment and "2 new pods" in bench.sentence
    assert "The scheduler" in bench.press("Step").sentence
    bench.press(GO_TO_NOW).page.wait_for_selector('.kl-track [title*="3 new pods of web"]')


def test_it_works_behind_the_proxy_and_apps_cannot_reach_it(server, page, jupyter):
    def get_urls(command, *args):
        env = {**HUB, "JUPYTERHUB_PUBLIC_URL": jupyter}
        result = served.run_minikube(Record(server.endpoint), command, [*args, "--url"], env)
        return result.stdout.strip(), result.stderr.split()[-1]

    direct, proxied = get_urls("dashboard")
    assert proxied.startswith(f"{jupyter}/proxy/")
    bench = visit(page, f"{proxied}?token={test_proxied_apps.TOKEN}")
    bench.type("kubectl run app --image=nginx --port=80 --expose")
    assert server.cluster.run_until("pod/app condition=Ready")
    assert page.evaluate(CAN_CONNECT, proxied) and page.evaluate(CAN_READ, proxied)
    for app in get_urls("service", "app"):
        assert "nginx" in page.goto(app).text()
        assert not any(page.evaluate(CAN_CONNECT, url) for url in (direct, proxied))
        for url in (direct, proxied, f"{jupyter}/api/contents"):
            assert not page.evaluate(CAN_READ, url)


@pytest.mark.sweep
def test_a_long_command_gets_a_button_that_cancels_it(bench, server):
    page, before = bench.page, server.cluster.now
    button = page.get_by_role("button", name="Cancel the command")
    assert not button.is_visible()
    page.get_by_label("Command line").fill("skip 9999h")
    page.keyboard.press("Enter")
    button.wait_for()
    button.click()
    page.wait_for_selector("text=The command was canceled")
    wait_for_update(bench)
    assert page.get_by_text("The command was canceled").first.is_visible()
    assert not button.is_visible() and (server.cluster.now - before).total_seconds() < 600
