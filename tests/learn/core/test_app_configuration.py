"""What the lesson on configuration says about its pictures and its commands."""

import pytest

from tests.learn.core.playing import assert_in_order, follow_suggestion, press_end, type_command
from tests.learn.whatif.plays import group_by_lesson, take_page

pytestmark = [pytest.mark.slow, group_by_lesson("app-configuration")]


def count_labels(page, text):
    return page.live.view.picture().svg().count(f">{text}<")


def test_the_mounted_files_hold_the_values_and_are_read_only():
    page, headlines = take_page("app-configuration/mount")
    assert_in_order(headlines[-1:], "mounted ConfigMap settings", "/config/color and /config/curr")
    assert count_labels(page, "COLOR=blue") == 2
    assert follow_suggestion(page).strip() == "EUR"
    assert "Read-only" in type_command(page, "kubectl exec deploy/web -- touch /config/size")


def test_each_pod_shows_both_values_and_only_a_new_pod_has_the_new_variable():
    page, headlines = take_page("app-configuration/edit")
    assert_in_order(headlines[-1:], "red", "/config/color", "COLOR=blue")
    assert count_labels(page, "COLOR=blue") == count_labels(page, "file: red") == 2
    follow_suggestion(page)
    press_end(page)
    assert (count_labels(page, "COLOR=blue"), count_labels(page, "COLOR=red")) == (2, 1)


def test_nginx_uses_the_new_file_after_a_restart():
    page, headlines = take_page("app-configuration/reload")
    assert "reads the file again" in headlines[-1]
    type_command(page, "kubectl rollout restart deployment web")
    press_end(page)
    assert "We are open" in type_command(page, "kubectl exec deploy/web -- curl -sS localhost")


@pytest.mark.sweep
def test_the_waiting_pod_starts_when_its_configmap_is_back():
    page, headlines = take_page("app-configuration/missing")
    assert "ConfigMap settings does not exist" in headlines[-1]
    assert count_labels(page, "ContainerCreating") == 1
    follow_suggestion(page)
    assert "3 Ready pods" in press_end(page)


def test_a_secret_is_shown_in_base64_and_protected_by_authorization():
    page, _ = take_page("app-configuration/secret")
    assert "dHVsaXA=" in page.live.view.picture().svg()
    assert_in_order([follow_suggestion(page)], "token:", "5 bytes")
    assert "Forbidden" in type_command(page, "kubectl get secret payment --as=guest")


def test_the_file_beside_a_stopped_kubelet_is_stale_until_the_kubelet_is_back():
    page, headlines = take_page("app-configuration/no-kubelet")
    assert_in_order(headlines, "The kubelet on node-2 updates the files")
    labels = ("file: blue", "file: red", "still running")
    assert [count_labels(page, label) for label in labels] == [1, 1, 1]
    read_file = page.head["experiment"]["evidence"][0]["command"]
    assert "\nred" in follow_suggestion(page)
    type_command(page, "start kubelet/node-1")
    press_end(page)
    assert type_command(page, read_file).strip() == "red"
