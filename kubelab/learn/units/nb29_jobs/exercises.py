"""The exercise for notebook 29: a CronJob whose runs can be slow or hang."""

from __future__ import annotations

from kubelab.api.objects import get
from kubelab.cluster import Cluster
from kubelab.learn import worlds
from kubelab.learn.checks import require
from kubelab.learn.units.nb19_isolation.exercises import apply_or_refuse, require_kinds

POLL_SECONDS = 20
OBSERVED_MINUTES = 14


def _observe_backups(c: Cluster, situation: str) -> tuple[int, int]:
    """Return how many backups started and succeeded, and require that none overlap."""
    started: set[str] = set()
    succeeded: set[str] = set()
    for _ in range(OBSERVED_MINUTES * 60 // POLL_SECONDS):
        c.run(POLL_SECONDS)
        running = 0
        for pod in c.moment().list("Pod", "default"):
            metadata, phase = pod["metadata"], get(pod, "status", "phase")
            started.add(metadata["name"])
            if phase == "Succeeded":
                succeeded.add(metadata["name"])
            running += phase == "Running" and "deletionTimestamp" not in metadata
        require(running <= 1, f"the backups {situation}", f"{running} at once", "one at a time")
    return len(started), len(succeeded)


def check_backups(thing: object, seed: int) -> str:
    """Run the CronJob with backups that are quick, that are slow, and that hang."""
    objects = require_kinds(thing, ("CronJob",))
    # Each row has a backup's duration, and how many backups must start and succeed in the period.
    for situation, duration, min_started, min_succeeded in (
        ("when each takes 3 minutes", "3m", 3, 3),
        ("when each takes 10 seconds", "10s", 6, 6),
        ("when they hang", "60m", 3, 0),
    ):
        c = worlds.build_hidden_cluster(1, seed, dns=False)
        c.add_image("backup", {"startup": duration})
        apply_or_refuse(c, objects, "default")
        for cron_job in c.list("CronJob", "default"):
            pod_spec = get(cron_job, "spec", "jobTemplate", "spec", "template", "spec")
            require(
                all(
                    one["image"] == "backup:1" and not {"command", "args"} & set(one)
                    for one in pod_spec["containers"]
                ),
                "the CronJob's containers",
                "another image or command",
                "the image backup:1 with its own command",
            )
        started, succeeded = _observe_backups(c, situation)
        subject = f"{OBSERVED_MINUTES} minutes of backups {situation}"
        require(
            succeeded >= min_succeeded,
            subject,
            f"{succeeded} succeeded",
            f"at least {min_succeeded}",
        )
        require(started >= min_started, subject, f"{started} started", f"at least {min_started}")
        require(started <= OBSERVED_MINUTES // 2, subject, f"{started} started", "one in 2 minutes")
    return "Backups never overlapped, slow ones finished, and one that hung was stopped."
