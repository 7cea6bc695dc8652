"""Questions for notebook 29: retries, interruptions, parallel pods and overlapping runs."""

from __future__ import annotations

from datetime import datetime

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.rendering import join_names, pluralize

# The range of seconds that each option of 29.c stands for.
DURATIONS = {"one": (20, 30), "shared": (50, 60), "three": (60, 80), "five": (100, 130)}
OBSERVED_SECONDS = 300


def build_job(name: str, script: str, **spec: int) -> dict[str, object]:
    container = worlds.build_container("busybox", command=["sh", "-c", script])
    template = {"spec": {"restartPolicy": "Never", "containers": [container]}}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": name},
        "spec": {"template": template, **spec},
    }


def _run_job(seed: int, job: dict[str, object], seconds: float) -> Cluster:
    c = worlds.build_cluster(1, seed, dns=False)
    c.apply(job)
    c.run(seconds)
    return c


def _get_ending(c: Cluster, name: str) -> str:
    """Return `Complete` or `Failed` for a Job that has finished, and otherwise an empty string."""
    conditions = get(worlds.find_object(c, "Job", name) or {}, "status", "conditions", default=())
    return next((one["type"] for one in conditions if one["type"] in ("Complete", "Failed")), "")


def _parse_time(text: str) -> datetime:
    return datetime.fromisoformat(text.replace("Z", "+00:00"))


def _count_attempts(c: Cluster) -> tuple[int, int]:
    """Return the number of pods of the Job broken, and the sum of their restarts."""
    pods = c.moment().list("Pod", "default", "job-name=broken")
    rows = [row for pod in pods for row in get(pod, "status", "containerStatuses", default=())]
    return len(pods), sum(row["restartCount"] for row in rows)


def answer_retries(c: Cluster) -> str | None:
    keys = {(1, 0): "one", (1, 2): "restarted", (2, 0): "two", (3, 0): "three"}
    return keys.get(_count_attempts(c), ELSE) if _get_ending(c, "broken") else None


def explain_retries(c: Cluster) -> str:
    pods, restarts = _count_attempts(c)
    return (
        f"The Job's status is {_get_ending(c, 'broken')}. It has {pluralize(pods, 'pod')}, with "
        f"{pluralize(restarts, 'restart')} in total."
    )


def stage_retries(seed: int) -> Cluster:
    return _run_job(seed, build_job("broken", "exit 1", backoffLimit=2), 120)


def _list_billing_runs(c: Cluster) -> list[str]:
    created = traces.list_etcd_writes(c, 0, "/registry/jobs/default/billing", "create")[-1]
    events = traces.iter_events_after(c, created.id)
    pods = [str(event.detail.get("pod")) for event in events if event.verb == "start_container"]
    return [pod.partition("/")[2] for pod in pods if pod.startswith("default/billing-")]


def answer_interruption(c: Cluster) -> str | None:
    if not (ending := _get_ending(c, "billing")):
        return None
    keys = {("Complete", 2): "twice", ("Failed", 1): "fails"}
    return keys.get((ending, len(_list_billing_runs(c))), ELSE)


def explain_interruption(c: Cluster) -> str:
    pods = _list_billing_runs(c)
    return (
        f"The Job's status is {_get_ending(c, 'billing')}, and its command was started in "
        f"{pluralize(len(pods), 'pod')}: {join_names(pods)}."
    )


def stage_interruption(seed: int) -> Cluster:
    c = _run_job(seed, build_job("billing", "echo charged 20 dollars; sleep 60"), 10)
    c.kubectl("delete pod -l job-name=billing")
    c.run(90)
    return c


def _measure_duration(c: Cluster) -> float:
    status = worlds.find_object(c, "Job", "thumbnails")["status"]
    return (
        _parse_time(status["completionTime"]) - _parse_time(status["startTime"])
    ).total_seconds()


def answer_duration(c: Cluster) -> str | None:
    if _get_ending(c, "thumbnails") != "Complete":
        return None
    seconds = _measure_duration(c)
    return next((key for key, (low, high) in DURATIONS.items() if low <= seconds < high), ELSE)


def explain_duration(c: Cluster) -> str:
    return f"The Job was complete {_measure_duration(c):.0f} seconds after it started."


def stage_duration(seed: int) -> Cluster:
    return _run_job(seed, build_job("thumbnails", "sleep 20", completions=5, parallelism=2), 90)


def _list_active_jobs(c: Cluster) -> list[str] | None:
    """Return the active Jobs of sync five minutes after its creation, or None until then."""
    writes = traces.list_etcd_writes(c, 0, "/registry/cronjobs/default/sync", "create")
    if not writes or (c.now - writes[-1].time).total_seconds() < OBSERVED_SECONDS:
        return None
    moment = c.at(event=traces.find_last_within(c, writes[-1].id, OBSERVED_SECONDS))
    active = [job for job in moment.list("Job", "default") if get(job, "status", "active")]
    return [name_of(job) for job in active if name_of(job).startswith("sync-")]


def answer_overlap(c: Cluster) -> str | None:
    jobs = _list_active_jobs(c)
    keys = {1: "one", 2: "some", 3: "some", 4: "all", 5: "all"}
    return None if jobs is None else keys.get(len(jobs), ELSE)


def explain_overlap(c: Cluster) -> str:
    jobs = pluralize(len(_list_active_jobs(c) or ()), "active Job")
    return f"Five minutes after it was created, the CronJob had {jobs}."


def stage_overlap(seed: int) -> Cluster:
    c = worlds.build_cluster(1, seed, dns=False)
    c.kubectl("create cronjob sync --image=busybox --schedule='* * * * *' -- sleep 150")
    c.run(OBSERVED_SECONDS)
    return c
