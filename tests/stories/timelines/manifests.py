"""Minimal manifests that the timelines apply by name."""

from __future__ import annotations

from typing import Any

Manifest = dict[str, Any]
FOREVER = {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute"}

SECOND = {"kubernetes.io/hostname": "node-2"}


def pods(name: str, image: str = "kubelab/http:1", **spec: Any) -> Manifest:
    """Build a pod template. `env` sets the container's environment variables."""
    env = [{"name": key, "value": value} for key, value in spec.pop("env", {}).items()]
    container = {"name": "c", "image": image, "env": env, **spec.pop("container", {})}
    return {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container], **spec}}


def workload(kind: str, name: str, template: Manifest | None = None, **spec: Any) -> Manifest:
    """Build a Deployment, StatefulSet or DaemonSet."""
    return {
        "apiVersion": "apps/v1",
        "kind": kind,
        "metadata": {"name": name},
        "spec": {
            "selector": {"matchLabels": {"app": name}},
            "template": template or pods(name),
            **spec,
        },
    }


def job(name: str, image: str = "kubelab/job:1", **spec: Any) -> Manifest:
    """Build a Job. Its restart policy is Never unless `restart` is given."""
    template = {"restartPolicy": spec.pop("restart", "Never"), "env": spec.pop("env", {})}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": name},
        "spec": {"template": {"spec": pods(name, image, **template)["spec"]}, **spec},
    }


def cron(name: str, seconds: int, **spec: Any) -> Manifest:
    """Build a CronJob that runs every minute, with Jobs that take `seconds` to finish."""
    template = job(name, env={"DURATION": str(seconds)})["spec"]
    return {
        "apiVersion": "batch/v1",
        "kind": "CronJob",
        "metadata": {"name": name},
        "spec": {"schedule": "* * * * *", "jobTemplate": {"spec": template}, **spec},
    }


def other(api: str, kind: str, name: str, **fields: Any) -> Manifest:
    """Build an object of any other kind."""
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name}, **fields}


def budget(name: str, **spec: Any) -> Manifest:
    """Build a PodDisruptionBudget for the pods labeled `app=NAME`."""
    selector = {"matchLabels": {"app": name}}
    return other("policy/v1", "PodDisruptionBudget", name, spec={"selector": selector, **spec})


CLAIMS = [
    {
        "metadata": {"name": "data"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    }
]
DELETE = {"whenScaled": "Delete", "whenDeleted": "Delete"}
INDEXED = {"completionMode": "Indexed", "completions": 3, "parallelism": 3}

ALL = (
    workload("Deployment", "web", replicas=3),
    workload("Deployment", "ten", replicas=10),
    workload("Deployment", "once", replicas=2, strategy={"type": "Recreate"}),
    workload("Deployment", "slow", replicas=2, minReadySeconds=10),
    workload(
        "Deployment", "impatient",
        pods("impatient", tolerations=[{**FOREVER, "tolerationSeconds": 20}], nodeSelector=SECOND),
    ),
    workload("StatefulSet", "db", serviceName="db", replicas=3),
    workload(
        "StatefulSet", "par", serviceName="par", replicas=3, podManagementPolicy="Parallel",
        volumeClaimTemplates=CLAIMS, persistentVolumeClaimRetentionPolicy=DELETE,
    ),
    workload("DaemonSet", "ds"),
    job("good", env={"DURATION": "5"}),
    job("bad", "kubelab/crash:1"),
    job("restarts", "kubelab/crash:1", restart="OnFailure", backoffLimit=2),
    job("late", env={"DURATION": "100"}, activeDeadlineSeconds=10),
    job("long", env={"DURATION": "20"}),
    job("short-lived", env={"DURATION": "5"}, ttlSecondsAfterFinished=10),
    job("each", "kubelab/crash:1", backoffLimitPerIndex=1, **INDEXED),
    job(
        "first", env={"DURATION": "5"}, **INDEXED,
        successPolicy={"rules": [{"succeededIndexes": "0"}]},
    ),
    job(
        "hopeless", "kubelab/crash:1",
        podFailurePolicy={"rules": [{
            "action": "FailJob", "onExitCodes": {"operator": "In", "values": [1]},
        }]},
    ),
    job("wide", env={"DURATION": "20"}, completions=4, parallelism=2),
    job("paused", env={"DURATION": "5"}, suspend=True),
    job("once-only", "kubelab/crash:1", backoffLimit=0),
    job(
        "patient", podReplacementPolicy="Failed", env={"DURATION": "100", "IGNORE_SIGTERM": "true"}
    ),
    job("lenient", "kubelab/crash:1", backoffLimitPerIndex=0, maxFailedIndexes=1, **INDEXED),
    cron("tick", 1),
    cron("noon", 1, schedule="0 12 * * *", timeZone="Asia/Kolkata"),
    cron("hasty", 1, startingDeadlineSeconds=30),
    cron("never", 1, schedule="0 0 31 2 *"),
    cron("often", 1, schedule="@every 90s"),
    cron("forbid", 90, concurrencyPolicy="Forbid"),
    cron("replace", 90, concurrencyPolicy="Replace"),
    budget("none", minAvailable=1),
    budget("ds", maxUnavailable=1),
    budget("web", minAvailable=2),
)  # fmt: skip
MANIFESTS: dict[str, Manifest] = {
    ("pdb-" if item["kind"] == "PodDisruptionBudget" else "") + item["metadata"]["name"]: item
    for item in ALL
}
