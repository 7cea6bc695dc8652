"""A view explains the terms that it shows."""

from __future__ import annotations

import pytest

from kubelab import Cluster, views

pytestmark = [pytest.mark.browser, pytest.mark.slow]


@pytest.fixture
def c():
    c = Cluster(nodes=2)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("run client --image=nginx")
    c.settle()
    c.curl("client", "http://web/")
    return c


def test_the_help_defines_only_the_terms_that_are_shown(stage, c):
    view = views.traffic(c, "client", "http://web/", by="decision").replay().step()
    stage.show(view).press("Keys and terms")
    terms = stage.root.locator(".kl-terms b").all_inner_texts()
    assert {"KUBE-SEP", "kube-proxy"} <= set(terms)
    assert not {"minions", "request"} & set(terms)


@pytest.mark.sweep
def test_a_label_in_the_picture_is_explained_on_hover(stage, c):
    stage.show(views.etcd(c, "/registry/minions/"))
    stage.root.locator("svg text", has_text="minions").first.hover(force=True)
    assert "original name for nodes" in stage.root.get_by_role("tooltip").inner_text()
    stage.press("Back")
    assert not stage.root.get_by_role("tooltip").count() and not stage.errors


def test_a_term_in_the_sentence_is_explained_on_a_click(stage, c):
    stage.show(views.traffic(c, "client", "http://web/", by="decision").replay().step())
    term = stage.root.locator("dfn", has_text="KUBE-SEP")
    stage.page.mouse.move(0, 0)
    assert term.evaluate("term => getComputedStyle(term).textDecorationLine") == "underline"
    term.click()
    assert "one Service endpoint" in stage.root.get_by_role("tooltip").inner_text()
