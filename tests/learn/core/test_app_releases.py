"""What the lesson on releases says about its pictures and its commands."""

from itertools import pairwise

import pytest

from tests.learn.core.playing import assert_in_order, follow_suggestion, press_end, type_command
from tests.learn.whatif.plays import group_by_lesson, take_page

pytestmark = [pytest.mark.slow, group_by_lesson("app-releases")]


def count_labels(page, text):
    return page.live.view.picture().svg().count(f">{text}<")


@pytest.mark.sweep
def test_the_old_pod_goes_after_the_probe_succeeds_and_no_request_fails():
    page, headlines = take_page("app-releases/rolling")
    assert_in_order(headlines, "probe succeeds", "adds 1 ready endpoint", "deletes", "preStop")
    assert "waited for the new pod to pass the readiness probe" in headlines[-1]
    assert count_labels(page, "Clients on node-1") == 1
    stats = page.live.view.cluster.load.stats()
    assert stats.requests > 100 and stats.errors == 0


def test_without_a_probe_the_rollout_succeeds_and_the_outage_ends_by_itself():
    page, headlines = take_page("app-releases/no-probe")
    assert_in_order(headlines[-1:], "no readiness probe", "requests to web fail")
    assert "The rollout waited" not in headlines[-1]
    assert "Failed to connect" in page.head["experiment"]["evidence"][0]["output"]
    assert "successfully rolled out" in follow_suggestion(page)
    cluster = page.live.view.cluster
    cluster.run(15)
    assert cluster.load.stats(last=5).errors == 0


def test_the_deadline_is_only_reported_and_an_undo_keeps_the_old_pod():
    page, headlines = take_page("app-releases/no-rollback")
    assert_in_order(headlines, "ProgressDeadlineExceeded", "never rolls back")
    assert all(one != following for one, following in pairwise(headlines))
    running = type_command(page, "kubectl get pods -o name --field-selector=status.phase=Running")
    follow_suggestion(page)
    press_end(page)
    assert type_command(page, "kubectl get pods -o name") == running


def test_a_rollback_leaves_the_color():
    page, headlines = take_page("app-releases/undo")
    assert_in_order(headlines[-1:], "http:1", "ConfigMap settings", "red")
    assert count_labels(page, "COLOR=red") and not count_labels(page, "COLOR=blue")


@pytest.mark.sweep
def test_a_drain_cordons_and_evicts_before_there_is_a_replacement():
    page, headlines = take_page("app-releases/drain")
    assert_in_order(headlines, "cordon", "evict", "creates 1 new pod", "requests to web fail")
    assert "an eviction does not wait" in headlines[-1] and "probe" not in headlines[-1]
    follow_suggestion(page)
    press_end(page)
    assert_in_order([type_command(page, "kubectl get pods -o wide")], "1/1", "node-2")


@pytest.mark.sweep
def test_the_rules_lead_to_the_old_pod_until_kube_proxy_is_back():
    page, headlines = take_page("app-releases/no-kube-proxy")
    assert_in_order(headlines[-1:], "kube-proxy on node-1 is stopped", "requests to web fail")
    assert "stale rules on node-1" in page.live.view.picture().svg()
    follow_suggestion(page)
    assert_in_order([press_end(page)], "succeed again", "whose pod was gone")
