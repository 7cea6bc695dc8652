"""What the lesson on storage says about its pictures and its commands."""

import pytest

from tests.learn.core.playing import assert_in_order, follow_suggestion, press_end, type_command
from tests.learn.whatif.plays import group_by_lesson, take_page

pytestmark = [pytest.mark.slow, group_by_lesson("app-storage")]


def count_labels(page, text):
    return page.live.view.picture().svg().count(f">{text}<")


def test_the_pod_waits_for_the_provisioner_and_the_binder():
    page, headlines = take_page("app-storage/claim")
    assert_in_order(headlines, "provisioner creates", "volume binder", "scheduler assigns", "Ready")
    assert_in_order([follow_suggestion(page)], "Delete", "Bound", "default/notes")


def test_an_emptydir_outlives_a_container_but_not_a_pod():
    page, headlines = take_page("app-storage/emptydir")
    assert_in_order(headlines[-1:], "lost", "draft.txt", "order.txt")
    assert count_labels(page, "lost: draft.txt") == count_labels(page, "order.txt") == 1
    type_command(page, "kubectl exec deploy/notes -- touch /scratch/kept /tmp/lost")
    type_command(page, "kubectl exec deploy/notes -- kill 1")
    press_end(page)
    files = type_command(page, "kubectl exec deploy/notes -- ls /scratch /tmp /data").split()
    assert {"kept", "lost", "order.txt"} & set(files) == {"kept", "order.txt"}


def test_the_old_pod_is_gone_before_the_new_one_gets_its_name_and_disk():
    page, headlines = take_page("app-storage/identity")
    assert_in_order(
        headlines, "removes pod db-0", "creates pod db-0", "order.txt on claim data-db-0"
    )
    assert "200 OK" in follow_suggestion(page)


def test_the_new_disk_is_empty_and_scaling_down_keeps_every_claim():
    page, _ = take_page("app-storage/replica")
    assert (count_labels(page, "order.txt"), count_labels(page, "empty")) == (2, 1)
    follow_suggestion(page)
    press_end(page)
    assert type_command(page, "kubectl get pods -o name").split() == ["pod/db-0"]
    assert type_command(page, "kubectl get pvc").count("Bound") == 3


def test_a_disk_stays_until_its_claim_is_deleted():
    page, headlines = take_page("app-storage/uninstall")
    assert "kept" in headlines[-1] and count_labels(page, "order.txt") == 1
    follow_suggestion(page)
    press_end(page)
    volumes = type_command(page, "kubectl get pv")
    assert "data-db-1" in volumes and "data-db-0" not in volumes


def test_the_claim_waits_for_the_scheduler_to_choose_a_node():
    page, headlines = take_page("app-storage/no-scheduler")
    assert "the scheduler is stopped" in headlines[-1]
    assert "WaitForFirstConsumer" in type_command(page, "kubectl get storageclass standard")
    assert "No resources" in type_command(page, "kubectl get pv")
    follow_suggestion(page)
    assert "1 Ready pod" in press_end(page)
    assert "Bound" in type_command(page, "kubectl get pvc")
