"""CronJobs when the clocks change or keep no history, and the pods of Indexed Jobs."""

from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from kubelab import Cluster
from kubelab.api.formats import cron
from tests.support.tiers import mark_others

MINUTE = timedelta(minutes=1)
# Both changes of 2026. Lord Howe moves by half an hour, and Santiago changes at midnight.
CHANGES = {
    "Europe/Berlin": ("03-29", "10-25"),
    "America/New_York": ("03-08", "11-01"),
    "Australia/Lord_Howe": ("04-04", "10-03"),
    "America/Santiago": ("04-05", "09-06"),
}
SCHEDULES = ("30 2 * * *", "*/15 * * * *", "0 0 * * 0", "45 1,23 * * 0,6", "10 2 * * 0")


@pytest.mark.parametrize(
    ("name", "day"), [(name, day) for name, days in CHANGES.items() for day in days]
)
def test_a_schedule_has_each_minute_at_which_the_local_clock_matches(name, day):
    zone, start = ZoneInfo(name), datetime.fromisoformat(f"2026-{day}T00:00Z") - timedelta(days=1)
    minutes = [(start + step * MINUTE).astimezone(zone) for step in range(1, 3 * 24 * 60)]
    assert len({one.utcoffset() for one in minutes}) == 2
    for schedule in map(cron.parse, SCHEDULES):
        moment = start.astimezone(zone)
        for one in minutes:
            if one.minute in schedule.minutes and one.hour in schedule.hours:
                if schedule.matches_day(one):
                    moment = schedule.next_after(moment)
                    assert moment.timestamp() == one.timestamp()
        assert schedule.next_after(moment).timestamp() > minutes[-1].timestamp()


def start_cron_job(schedule, spec, epoch=None):
    c = Cluster(1, dns=False, epoch=epoch)
    c.kubectl(f"create cronjob tick --image=busybox --schedule='{schedule}' -- true")
    c.kubectl(f"patch cronjob tick -p '{{\"spec\": {spec}}}'")
    return c


@pytest.mark.slow
@pytest.mark.parametrize(
    ("start", "schedule", "runs"),
    mark_others(
        [
            ("03-29T00:50", "30 2 * * *", []),
            ("10-25T00:40", "*/15 * * * *", ["00:45", "01:00", "01:15", "01:30"]),
            ("10-25T00:40", "@every 25m", ["01:05", "01:30"]),
        ],
        "sweep",
        keep=1,
    ),
)
def test_jobs_start_on_time_when_the_clocks_change(start, schedule, runs):
    spec = '{"timeZone": "Europe/Berlin", "successfulJobsHistoryLimit": 9}'
    c = start_cron_job(schedule, spec, datetime.fromisoformat(f"2026-{start}").replace(tzinfo=UTC))
    c.run(55 * 60)
    assert [job["metadata"]["creationTimestamp"][11:16] for job in c.list("Job")] == runs


@pytest.mark.slow
def test_a_success_is_recorded_although_no_job_is_kept():
    c = start_cron_job("* * * * *", '{"successfulJobsHistoryLimit": 0}')
    c.run(150)
    assert c.get("CronJob", "tick")["status"]["lastSuccessfulTime"] and not c.list("Job")
    assert "MissingJob" not in {one["reason"] for one in c.list("Event")}


@pytest.mark.slow
def test_an_indexed_pod_keeps_its_index_in_its_name_and_its_own_variable():
    c, name = Cluster(0, dns=False), "j" * 58
    env = [{"name": "JOB_COMPLETION_INDEX", "value": "own"}]
    pod = {"restartPolicy": "Never", "containers": [{"name": "c", "image": "busybox", "env": env}]}
    spec = {"completionMode": "Indexed", "completions": 1, "template": {"spec": pod}}
    c.apply({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name}, "spec": spec})
    c.run(2)
    (made,) = c.list("Pod", "default")
    assert made["metadata"]["name"].startswith(f"{name[:55]}-0-")
    assert made["spec"]["containers"][0]["env"] == env
