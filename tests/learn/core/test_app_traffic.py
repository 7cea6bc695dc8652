"""What the lesson on Ingress and NetworkPolicy says about its pictures."""

import pytest

from kubelab import learn
from tests.learn.core.playing import assert_in_order, follow_suggestion, press_end, type_command
from tests.learn.whatif.plays import group_by_lesson, play, take_page
from tests.support.page import Page

pytestmark = [pytest.mark.slow, group_by_lesson("app-traffic")]


def test_both_rules_are_drawn_and_the_shorter_one_catches_the_rest():
    page, _ = take_page("app-traffic/route")
    assert_in_order(
        [page.live.view.picture().svg()], "/ (Prefix)", "less specific", "/api (Prefix)"
    )
    assert "Hello from shop" in follow_suggestion(page)


def test_one_404_comes_from_the_app_and_the_other_from_the_proxy():
    page, _ = take_page("app-traffic/prefix")
    assert "HTTP 404 from pod help-" in page.live.view.picture().svg()
    follow_suggestion(page)
    assert_in_order([press_end(page)], "404", "no rule")


def test_a_policy_compares_labels_and_leaves_other_pods_open():
    page, _ = take_page("app-traffic/policy")
    assert_in_order([page.live.view.picture().svg()], "app=client", "app=shop")
    assert "Hello from api" in follow_suggestion(page)


def test_deny_all_blocks_the_shop_only_when_it_is_the_only_policy():
    page, headlines = take_page("app-traffic/deny")
    assert_in_order(headlines[-1:], "HTTP 200", "allow-shop", "deny-all")
    follow_suggestion(page)
    assert "timed out" in type_command(page, "kubectl exec shop -- curl -sS -m 3 http://api/")


def test_the_task_gives_504_while_the_policy_blocks_the_proxy():
    page = Page(learn.challenge("app-traffic/publish", resume=False).view)
    type_command(page, "kubectl create ingress api --class=nginx --rule=shop.example.com/v1=api:80")
    assert "504" in type_command(page, "curl http://shop.example.com/v1")


def test_an_ending_names_the_port_only_if_it_is_not_the_declared_one():
    ending = play("app-traffic/container-port").headlines[-1]
    assert "listens on port 80, although it declares only containerPort 9000" in ending
    assert "declares" not in play("app-traffic/deny").headlines[-1]


def test_without_coredns_the_proxy_reaches_an_endpoint_but_a_call_by_name_fails():
    page, headlines = take_page("app-traffic/no-dns")
    assert "Could not resolve host: api" in page.head["experiment"]["evidence"][1]["output"]
    picture = page.live.view.picture().svg()
    (row,) = (one for one in follow_suggestion(page).splitlines() if one.startswith("api-"))
    address = row.split()[3]
    assert address in picture
    assert_in_order(headlines, f"proxies the request for /api/items to {address}:8080")


def test_only_the_question_without_coredns_shows_that_it_is_down():
    for name, is_down in (("no-dns", True), ("route", False)):
        page, headlines = take_page(f"app-traffic/{name}")
        assert ("CoreDNS is down" in page.live.view.picture().svg()) == is_down
        assert sum("CoreDNS is down" in one for one in headlines) == 2 * is_down
