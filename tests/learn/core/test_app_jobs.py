"""What the lesson on Jobs says about its pictures."""

import pytest

from kubelab.views.core.exports.images import render_frame_svg
from kubelab.views.core.exports.still import render_html
from tests.learn.core.playing import assert_in_order, follow_suggestion, press_end, type_command
from tests.learn.whatif.plays import group_by_lesson, play, take_page

pytestmark = [pytest.mark.slow, group_by_lesson("app-jobs")]


def test_three_components_run_the_job_and_its_log_stays():
    page, headlines = take_page("app-jobs/run")
    assert_in_order(headlines, "The Job controller", "The scheduler", "The kubelet", "Complete")
    assert_in_order(headlines, "enough pods for the work that is left")
    assert "42 orders" in follow_suggestion(page)


def test_the_image_of_a_job_cannot_be_changed():
    page, _ = take_page("app-jobs/again")
    assert "immutable" in type_command(page, "kubectl set image job/report report=alpine")


def test_the_job_controller_waits_between_attempts_and_gives_up():
    page, headlines = take_page("app-jobs/never")
    assert_in_order(headlines, "10 s and doubles", "backoffLimit is 2")
    assert page.head["experiment"]["evidence"][0]["output"].startswith("report-")
    assert "BackoffLimitExceeded" in follow_suggestion(page)


def test_the_work_is_done_although_the_proxy_keeps_the_job_open():
    page, headlines = take_page("app-jobs/helper")
    assert "container proxy still runs" in headlines[-1]
    view = page.live.view
    svg, html = render_frame_svg(view), render_html(view.state())
    assert "1 of 2 running" in svg and "restartPolicy" in svg and "`" not in svg
    assert "<code>restartPolicy: Always</code>" in html
    assert "42 orders" in follow_suggestion(page)


def test_runs_overlap_and_three_finished_jobs_are_kept():
    page, headlines = take_page("app-jobs/overlap")
    assert_in_order(headlines[-1:], "2 Jobs", "concurrencyPolicy Allow")
    assert follow_suggestion(page).count("Complete") == 3


def test_an_unchanged_manifest_does_not_take_credit_for_the_first_run():
    (headline,) = play("app-jobs/again").headlines
    assert headline.startswith("Nothing changed.")


def test_only_the_latest_run_that_an_outage_prevented_starts_afterward():
    page, headlines = take_page("app-jobs/no-api-server")
    assert_in_order(
        headlines[-1:], "has missed 2 runs", "Nothing starts the runs", "the API server is stopped"
    )
    follow_suggestion(page)
    assert press_end(page).startswith("CronJob backup has started only the latest of 2 missed runs")
    assert [one[0] for one in page.head["chapters"]["items"]].count("Job created") == 1
    assert type_command(page, "kubectl get jobs").count("backup-") == 1
    assert "T00:02:00Z" in type_command(page, "kubectl get cronjob backup -o yaml | grep lastSch")
