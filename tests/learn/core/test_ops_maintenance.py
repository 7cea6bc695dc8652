"""What the lesson on node maintenance says about its pictures."""

import re

import pytest

from tests.learn.core.playing import assert_in_order, follow_suggestion, press_end, type_command
from tests.learn.whatif.plays import group_by_lesson, take_page

pytestmark = [pytest.mark.slow, group_by_lesson("ops-maintenance")]


def test_a_cordoned_node_is_ready_but_gets_no_new_pod():
    page, headlines = take_page("ops-maintenance/cordon")
    assert_in_order(headlines, "to node-2", "node-1 is cordoned")
    assert "Ready,SchedulingDisabled" in follow_suggestion(page)


def test_the_replacement_waits_for_the_controller_manager():
    page, headlines = take_page("ops-maintenance/no-controllers")
    assert_in_order(headlines[-1:], "1 of 2", "controller manager is stopped")
    follow_suggestion(page)
    press_end(page)
    assert "2/2" in type_command(page, "kubectl get deployment web")


def test_only_the_pods_of_daemon_sets_stay_and_a_drain_needs_its_flag():
    page, headlines = take_page("ops-maintenance/daemonset")
    assert "DaemonSet" in headlines[-1]
    assert re.search(r"agent +2 +2 +2 ", follow_suggestion(page))
    assert "--ignore-daemonsets" in type_command(page, "kubectl drain node-2")


def test_the_second_eviction_waits_for_the_first_replacement():
    page, headlines = take_page("ops-maintenance/paced")
    assert_in_order(headlines, "You evict 1 pod", "refuses", "Ready", "evict 1 more pod")
    assert "PodDisruptionBudget" in headlines[-1]
    assert re.search(r"web +2 +N/A +1 ", follow_suggestion(page))


def test_a_blocked_drain_leaves_the_node_cordoned_and_a_deletion_ignores_the_budget():
    page, headlines = take_page("ops-maintenance/blocked")
    assert "PodDisruptionBudget web allows no eviction" in headlines[-1]
    assert "SchedulingDisabled" in follow_suggestion(page)
    assert type_command(page, "kubectl delete pods -l app=web").count("deleted") == 2


def test_the_budget_neither_prevents_a_failure_nor_delays_the_replacement():
    page, headlines = take_page("ops-maintenance/power")
    assert_in_order(headlines[-1:], "1 of 2", "powered off")
    follow_suggestion(page)
    press_end(page)
    assert "2/2" in type_command(page, "kubectl get deployment web")
