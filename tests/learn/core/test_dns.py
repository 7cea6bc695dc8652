"""What the lesson on DNS says about its pictures."""

import pytest

from kubelab import learn
from tests.learn.core.lesson import read_cells, run_cell, tell
from tests.learn.core.playing import (
    assert_in_order,
    follow_suggestion,
    press_end,
    read_output,
    type_command,
)
from tests.learn.whatif.plays import group_by_lesson, take_page
from tests.support.page import Page

pytestmark = [pytest.mark.slow, group_by_lesson("dns")]


def test_the_picture_shows_a_services_address_only_after_the_prediction():
    page = run_cell("dns/service-name")
    assert ">10.96.0.80<" not in page.live.view.picture().svg()
    page.ask("guess", value="a")
    assert ">10.96.0.80<" in page.live.view.picture().svg()


def test_a_short_name_is_completed_and_resolves_to_the_cluster_ip():
    page, headlines = take_page("dns/service-name")
    assert_in_order(headlines, "web.default.svc.cluster.local", "ClusterIP of Service web")
    assert all(word in page.live.view.picture().svg() for word in ("DNAT", "TTL"))
    assert page.use("request") == ""
    assert "The response comes from pod web-" in press_end(page)
    assert page.live.view.drawn_controls["ndots"].at is None
    resolv_conf = type_command(page, "kubectl exec client -- cat /etc/resolv.conf")
    assert any(resolv_conf in cell["source"] for cell in read_cells("dns"))


def test_another_namespace_must_be_named():
    page = run_cell("dns/other-namespace")
    assert page.use("details") == ""
    assert "shop.svc.cluster.local" in page.live.view.picture().svg()
    assert sum("returns NXDOMAIN" in line for line in tell(page)) == 4
    assert page.use("remedy") == ""
    assert press_end(page).startswith("api.default resolves to")


def test_the_command_line_shows_the_exit_code_only_with_the_result():
    page = run_cell("dns/other-namespace")
    page.ask("guess", value="a")
    assert page.head["console"]["output"] == ""
    press_end(page)
    assert "exit code 1" in page.head["console"]["output"]


def test_ndots_or_a_final_dot_saves_three_queries():
    page, headlines = take_page("dns/outside-name")
    assert headlines[-1].endswith("took 4 queries.")
    assert page.use("name", "www.example.com.") == ""
    assert press_end(page).endswith("took 1 query.")
    assert page.use("name", "www.example.com") == page.use("ndots", "2") == ""
    assert page.head["sentence"]["what"].endswith("would resolve after 1 query.")


def test_a_headless_service_follows_its_pods():
    page, _ = take_page("dns/headless")
    assert read_output(page).count("Address: 10.244.") == 3
    assert follow_suggestion(page).count("Address: 10.244.") == 2


def test_a_pod_has_a_name_only_below_its_service():
    page = run_cell("dns/pod-name")
    address = page.live.view.cluster.get("pod", "web-1")["status"]["podIP"]
    page, headlines = take_page("dns/pod-name")
    assert_in_order(headlines, "web-1.peers.default.svc.cluster.local", f"resolves to {address}")
    assert page.use("name", "web-1") == ""
    assert press_end(page).startswith("web-1 is not found")


def measure_coredns(page):
    pieces = page.live.view.picture().pieces
    return max(one.w for one in pieces if one.key.startswith("pod/kube-system/coredns"))


def test_coredns_is_replaced_like_any_other_pod():
    page = run_cell("dns/ordinary-pod")
    assert measure_coredns(page) < 20
    page, headlines = take_page("dns/ordinary-pod")
    assert measure_coredns(page) == 40
    assert_in_order(headlines, "The ReplicaSet controller", "The scheduler", "The kubelets")
    output = follow_suggestion(page)
    assert "10.96.0.10#53" in output and "web.default.svc.cluster.local" in output


def test_without_coredns_only_addresses_work():
    page, _ = take_page("dns/coredns-down")
    assert press_end(page).startswith("No name can be resolved")
    follow_suggestion(page)
    assert "succeed again" in press_end(page)


@pytest.mark.sweep
def test_the_task_is_solved_by_the_slider_at_the_value_with_the_fewest_queries():
    task = learn.challenge("dns/fewer-queries", tab="dns", resume=False)
    page, totals = Page(task.view), dict.fromkeys("1352", 0)
    for name in ("www.example.com", "api.shop"):
        assert page.use("name", name) == ""
        for ndots in totals:
            assert page.use("ndots", ndots) == ""
            totals[ndots] += int(page.head["sentence"]["what"].split()[-2])
    assert totals == {"1": 4, "2": 3, "3": 6, "5": 6}
    assert page.use("apply") == ""
    task.check()
    assert task.results[-1] == "Solved."


def test_the_task_opens_on_a_name_and_its_check_tells_of_the_setting():
    task = learn.challenge("dns/fewer-queries", tab="dns", resume=False)
    page = Page(task.view)
    assert page.head["sentence"]["text"].startswith("CoreDNS has the address")
    page.select("tab", "map")
    assert page.head["sentence"]["text"].endswith("are Ready.")
    task.check()
    assert "4 queries. The template's dnsConfig does not set ndots." in task.results[0]


def test_a_resumed_task_shows_a_typed_command_but_not_the_wait_of_a_control(monkeypatch):
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    page = Page(learn.challenge("dns/fewer-queries", tab="dns", resume=False).view)
    assert page.use("ndots", "2") == page.use("apply") == ""
    resumed = learn.challenge("dns/fewer-queries")
    assert "settle" in resumed.journal.screen and resumed.journal.last_command == ""
    type_command(Page(resumed.view), "kubectl create namespace a")
    resumed = learn.challenge("dns/fewer-queries")
    assert resumed.journal.last_command == "kubectl create namespace a"


def test_an_answer_leads_to_its_endpoints_and_a_record_goes_with_its_service():
    page, _ = take_page("dns/headless")
    answer = page.live.view.picture().piece("response/0")
    page.select(answer.kind, answer.name)
    assert "EndpointSlice" in page.live.view.picture().svg()
    page, _ = take_page("dns/service-name")
    type_command(page, "kubectl delete service web")
    page.ask("step")
    assert page.head["sentence"]["what"] == "CoreDNS removes the name web."
    assert page.live.view.picture().piece("zone/0/records/0").state == "gone"


def test_one_line_gives_a_service_a_second_name():
    [text] = [one for one in read_cells("dns") if "**Edit the Corefile…**" in one["source"]]
    page = run_cell("dns/other-namespace")
    assert "edit-corefile" not in page.live.view.drawn_controls
    tell(page)
    page.select("link", "chain")
    assert page.live.view.drawn_controls["edit-corefile"].at
    corefile = page.ask("control", name="edit-corefile", phase="open")["form"]["fields"][0]["value"]
    line = text["source"].split("```")[1].removeprefix("text")
    assert page.use("edit-corefile", {"text": corefile.replace("ready\n", f"ready{line}")}) == ""
    assert "Line 7 of the Corefile rewrites api.shop.svc" in page.head["sentence"]["why"]
    assert page.head["sentence"]["what"].startswith("api resolves to 10.")
    pieces = page.live.view.picture().pieces
    assert [one.label[:15] for one in pieces if one.state == "deciding"] == ["rewrite, line 7"]
