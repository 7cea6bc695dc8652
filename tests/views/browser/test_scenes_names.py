"""Browser tests for the DNS and traffic views."""

from __future__ import annotations

import re

import pytest

from tests.views.browser.notebook import Notebook

pytestmark = [pytest.mark.browser, pytest.mark.slow]

SHOP = """
c = Cluster(nodes=3, seed=0)
c.settle()
c.apply([deployment("web"), service("web"), client()])
c.settle()
"""


@pytest.mark.sweep
def test_a_name_of_another_namespace_takes_two_questions(notebook: Notebook) -> None:
    """`api.prod` fails in the pod's own namespace and resolves with the next search domain.

    Clicking the answer selects the Service in every view.
    """
    source = """
c = Cluster(nodes=2, seed=0)
c.settle()
c.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "prod"}})
c.apply([deployment("api", 1, "prod"), service("api", "api", "prod"), client()])
c.settle()
owners = views.owners(c)
views.dns(c, "api.prod", by="decision")
"""
    view = notebook.play(source)
    other = notebook.play("owners")
    for _ in range(6):
        notebook.press(view, "Step")
        if notebook.thing(view, kind="query", state="ready").count():
            break
    rungs = notebook.thing(view, kind="query").evaluate_all(
        "all => all.map(g => [g.dataset.name, g.dataset.state])"
    )
    answered = [row for row in rungs if row[1] != "waiting"]
    assert answered == [
        ["api.prod.default.svc.cluster.local. A", "failed"],
        ["api.prod.svc.cluster.local. A", "ready"],
    ]
    assert "no such Service" in notebook.drawn(view)
    notebook.click(view, kind="query", state="ready")
    for one in (view, other):
        assert "Service api" in one.locator(".kl-side h4").first.inner_text()
    assert other.locator("g.kl-selected[data-name='prod/api']").count() == 1


@pytest.mark.sweep
def test_a_headless_name_has_one_address_for_each_ready_pod(notebook: Notebook) -> None:
    source = """
c = Cluster(nodes=3, seed=0)
c.settle()
probe = {"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 2}
c.apply([pod(f"web-{number}", image="kubelab/http:1", labels={"app": "web"},
             env={"FAIL_AFTER": "40"} if number == 2 else {},
             container={"readinessProbe": probe}) for number in range(3)])
c.apply([service("web", clusterIP="None"), client()])
c.settle()
views.dns(c, "web", by="decision")
"""
    view = notebook.play(source)
    assert resolved(notebook, view) == 3
    # Wait for the probe to fail and for the CoreDNS cache to expire.
    notebook.cell("c.run(60)")
    assert resolved(notebook, view) == 2
    page = notebook.cell("from kubelab.learn import card\ncard('S26')")
    assert page.locator("[data-seed=S26]").count() == 1


def resolved(notebook: Notebook, view: object) -> int:
    """Run a lookup, step to its end and return the number of records shown."""
    notebook.press(view, "Ask")
    for _ in range(5):
        notebook.press(view, "Step")
        if view.locator(".kl-alert").inner_text():  # type: ignore[attr-defined]
            break
    notebook.press(view, "Back")
    answer = notebook.thing(view, kind="query", state="ready").last.get_attribute("aria-label")
    return int(re.search(r"(\d+) records", answer)[1])


@pytest.mark.sweep
def test_a_hundred_requests_are_spread(notebook: Notebook) -> None:
    """Each of three endpoints gets 20 to 47 of 100 requests, which bypass the control plane."""
    view = notebook.play(SHOP + 'views.traffic(c, "client", "http://web/", by="decision")')
    notebook.press(view, "Send 100")
    counts = [int(count) for count in re.findall(r"answered (\d+)×", notebook.drawn(view))]
    assert len(counts) == 3
    assert sum(counts) == 100
    assert all(20 <= count <= 47 for count in counts)
    assert "kube-proxy only writes these rules" in notebook.drawn(view)


@pytest.mark.sweep
def test_a_stale_node_sends_to_a_dead_address(notebook: Notebook) -> None:
    """A node whose kube-proxy is stopped still sends requests to pods that have been replaced.

    The view shows the stale endpoint. The same request succeeds from another node.
    """
    source = """
c = Cluster(nodes=3, seed=0)
c.settle()
here = {"kubernetes.io/hostname": "node-1"}
there = {"kubernetes.io/hostname": "node-2"}
near, far = client(), client()
near["metadata"]["name"], near["spec"]["nodeSelector"] = "near", here
far["metadata"]["name"], far["spec"]["nodeSelector"] = "far", there
c.apply([deployment("web"), service("web"), near, far])
c.settle()
c.faults.stop("kube-proxy/node-1")
for old in c.list("Pod", "default", "app=web"):
    c.delete("Pod", old["metadata"]["name"])
c.run(60)
views.traffic(c, "near", "http://web/", by="decision")
"""
    view = notebook.play(source)
    notebook.press(view, "Send")
    for _ in range(8):
        notebook.press(view, "Step")
    words = notebook.drawn(view)
    live = notebook.python('[p["status"]["podIP"] for p in c.list("Pod", "default", "app=web")]')
    chosen = notebook.thing(view, kind="hop", state="picked").first.get_attribute("aria-label")
    chosen = re.search(r"chooses ([\d.]+)", chosen)[1]
    assert chosen.startswith("10.244.")
    assert chosen not in live
    assert "timed out" in words
    other = notebook.play('views.traffic(c, "far", "http://web/", by="decision")')
    notebook.press(other, "Send")
    for _ in range(8):
        notebook.press(other, "Step")
    assert "HTTP 200" in notebook.drawn(other)


@pytest.mark.sweep
def test_a_typo_in_a_selector_is_refused_at_once(notebook: Notebook) -> None:
    """The Service has no endpoints, and the owners view highlights the mismatched selector."""
    source = """
c = Cluster(nodes=2, seed=0)
c.settle()
c.apply([deployment("web"), service("web", "wbe"), client()])
c.settle()
views.traffic(c, "client", "http://web/", by="message")
"""
    view = notebook.play(source)
    notebook.press(view, "Send")
    for _ in range(8):
        notebook.press(view, "Step")
        if "refuses a connection" in notebook.said(view):
            break
    assert "default/web has no endpoints" in notebook.said(view)
    refused = notebook.thing(view, kind="Service", name="default/web", state="failed")
    assert refused.count() == 1
    assert "rejects the packet" in notebook.drawn(view)
    owners = notebook.play("views.owners(c)")
    drawn = notebook.thing(owners, kind="Service", name="default/web")
    assert drawn.get_attribute("data-state") == "failed"
    assert "app=wbe" in " ".join(drawn.locator("text").all_text_contents())
    assert "a pod has app=web" in drawn.locator("text").all_text_contents()
