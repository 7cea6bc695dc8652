"""Defaults for the apps, batch and autoscaling groups.

Upstream: pkg/apis/{apps,batch,autoscaling}/*/defaults.go.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.control_plane.apiserver.defaults import pods
from kubelab.control_plane.apiserver.defaults.helpers import (
    apply_to_spec,
    fill_unset,
    map_field,
    map_items,
    set_field,
)
from kubelab.sim.tree import EMPTY, Arr, Obj, freeze, memoize_by_identity

MAX_INT32 = (1 << 31) - 1

DEPLOYMENT = freeze(
    {
        "replicas": 1,
        "strategy": {},
        "revisionHistoryLimit": 10,
        "progressDeadlineSeconds": 600,
    }
)
ROLLING_UPDATE = Obj({"maxUnavailable": "25%", "maxSurge": "25%"})
STATEFUL_SET = freeze(
    {
        "replicas": 1,
        "serviceName": "",
        "podManagementPolicy": "OrderedReady",
        "updateStrategy": {},
        "revisionHistoryLimit": 10,
        "persistentVolumeClaimRetentionPolicy": {},
    }
)
RETENTION = Obj({"whenDeleted": "Retain", "whenScaled": "Retain"})
DAEMON_SET = freeze({"updateStrategy": {}, "revisionHistoryLimit": 10})
CRON_JOB = freeze(
    {
        "concurrencyPolicy": "Allow",
        "suspend": False,
        "successfulJobsHistoryLimit": 3,
        "failedJobsHistoryLimit": 1,
    }
)
CPU_METRIC = freeze(
    [
        {
            "type": "Resource",
            "resource": {
                "name": "cpu",
                "target": {"type": "Utilization", "averageUtilization": 80},
            },
        }
    ]
)
SCALE_UP = freeze(
    {
        "stabilizationWindowSeconds": 0,
        "selectPolicy": "Max",
        "policies": [
            {"type": "Pods", "value": 4, "periodSeconds": 15},
            {"type": "Percent", "value": 100, "periodSeconds": 15},
        ],
    }
)
SCALE_DOWN = freeze(
    {
        "selectPolicy": "Max",
        "policies": [{"type": "Percent", "value": 100, "periodSeconds": 15}],
    }
)


def _set_defaults_strategy(strategy: Any, rolling: Obj) -> Any:
    """Default an update strategy to RollingUpdate and fill in its parameters."""
    strategy = fill_unset(strategy, Obj({"type": "RollingUpdate"}))
    if strategy["type"] != "RollingUpdate":
        return strategy
    strategy = fill_unset(strategy, Obj({"rollingUpdate": EMPTY}))
    return map_field(strategy, "rollingUpdate", lambda value: fill_unset(value, rolling))


@memoize_by_identity
def set_defaults_deployment(spec: Any) -> Any:
    """Apply defaults to the spec of a Deployment."""
    spec = map_field(fill_unset(spec, DEPLOYMENT), "template", pods.set_defaults_pod_template)
    return map_field(spec, "strategy", lambda held: _set_defaults_strategy(held, ROLLING_UPDATE))


@memoize_by_identity
def set_defaults_replica_set(spec: Any) -> Any:
    """Apply defaults to the spec of a ReplicaSet."""
    return map_field(
        fill_unset(spec, Obj({"replicas": 1})), "template", pods.set_defaults_pod_template
    )


@memoize_by_identity
def set_defaults_stateful_set(spec: Any) -> Any:
    """Apply defaults to the spec of a StatefulSet."""
    spec = map_field(fill_unset(spec, STATEFUL_SET), "template", pods.set_defaults_pod_template)
    spec = map_field(spec, "updateStrategy", _set_defaults_stateful_set_strategy)
    spec = map_field(spec, "ordinals", lambda held: fill_unset(held, Obj({"start": 0})))
    spec = map_field(
        spec, "persistentVolumeClaimRetentionPolicy", lambda held: fill_unset(held, RETENTION)
    )
    return map_items(spec, "volumeClaimTemplates", _set_defaults_claim_template)


def _set_defaults_stateful_set_strategy(strategy: Any) -> Any:
    """Default the update strategy. One that specifies only its type gets no partition."""
    if strategy.get("type") and strategy.get("rollingUpdate") is None:
        return strategy
    return _set_defaults_strategy(strategy, Obj({"partition": 0, "maxUnavailable": 1}))


def _set_defaults_claim_template(claim: Any) -> Any:
    claim = fill_unset(
        claim, Obj({"kind": "PersistentVolumeClaim", "apiVersion": "v1", "status": EMPTY})
    )
    claim = map_field(claim, "status", lambda value: fill_unset(value, Obj({"phase": "Pending"})))
    return map_field(claim, "spec", pods.set_defaults_claim_spec)


@memoize_by_identity
def set_defaults_daemon_set(spec: Any) -> Any:
    """Apply defaults to the spec of a DaemonSet."""
    spec = map_field(fill_unset(spec, DAEMON_SET), "template", pods.set_defaults_pod_template)
    bounds = Obj({"maxUnavailable": 1, "maxSurge": 0})
    return map_field(spec, "updateStrategy", lambda held: _set_defaults_strategy(held, bounds))


def set_defaults_job(obj: Obj) -> Obj:
    """Apply Job defaults: one pod, one completion, and the labels of the pod template."""
    spec = obj.get("spec")
    if spec is None:
        return obj
    if spec.get("completions") is None and spec.get("parallelism") is None:
        spec = fill_unset(spec, Obj({"completions": 1}))
    limit = 6 if spec.get("backoffLimitPerIndex") is None else MAX_INT32
    failed = spec.get("podFailurePolicy") is not None
    spec = fill_unset(
        spec,
        Obj(
            {
                "parallelism": 1,
                "backoffLimit": limit,
                "completionMode": "NonIndexed",
                "suspend": False,
                "podReplacementPolicy": "Failed" if failed else "TerminatingOrFailed",
                "manualSelector": False,
            }
        ),
    )
    spec = map_field(spec, "template", pods.set_defaults_pod_template)
    spec = map_field(
        spec,
        "podFailurePolicy",
        lambda held: map_items(held, "rules", _set_defaults_pod_failure_rule),
    )
    labels = ((spec.get("template") or EMPTY).get("metadata") or EMPTY).get("labels")
    metadata = obj.get("metadata") or EMPTY
    if labels and not metadata.get("labels"):
        obj = set_field(obj, "metadata", Obj({**metadata, "labels": labels}))
    return set_field(obj, "spec", spec)  # type: ignore[no-any-return]


def _set_defaults_pod_failure_rule(rule: Any) -> Any:
    return map_items(
        rule, "onPodConditions", lambda value: fill_unset(value, Obj({"status": "True"}))
    )


def set_defaults_cron_job(spec: Any) -> Any:
    """Apply CronJob defaults. In the job template, only the pod template is defaulted."""
    return map_field(fill_unset(spec, CRON_JOB), "jobTemplate", _set_defaults_job_template)


def _set_defaults_job_template(template: Any) -> Any:
    template = fill_unset(template, Obj({"metadata": EMPTY}))
    return map_field(
        template, "spec", lambda spec: map_field(spec, "template", pods.set_defaults_pod_template)
    )


def set_defaults_hpa(spec: Any) -> Any:
    """Apply defaults to the spec of an autoscaling/v2 HorizontalPodAutoscaler."""
    spec = fill_unset(spec, Obj({"minReplicas": 1}))
    if not spec.get("metrics") and "targetCPUUtilizationPercentage" not in spec:
        spec = set_field(spec, "metrics", CPU_METRIC)
    return map_field(spec, "behavior", _set_defaults_hpa_behavior)


def _set_defaults_hpa_behavior(behavior: Any) -> Any:
    behavior = fill_unset(behavior, Obj({"scaleUp": EMPTY, "scaleDown": EMPTY}))
    behavior = map_field(
        behavior, "scaleUp", lambda value: _set_defaults_scaling_rules(value, SCALE_UP)
    )
    return map_field(
        behavior, "scaleDown", lambda value: _set_defaults_scaling_rules(value, SCALE_DOWN)
    )


def _set_defaults_scaling_rules(rules: Any, defaults: Any) -> Any:
    if not rules.get("policies"):
        rules = Obj({**rules, "policies": Arr()})
        rules = set_field(rules, "policies", defaults["policies"])
    return fill_unset(rules, defaults)


DEFAULTS: dict[tuple[str, str], Callable[[Obj], Obj]] = {
    ("apps", "DaemonSet"): apply_to_spec(set_defaults_daemon_set),
    ("apps", "Deployment"): apply_to_spec(set_defaults_deployment),
    ("apps", "ReplicaSet"): apply_to_spec(set_defaults_replica_set),
    ("apps", "StatefulSet"): apply_to_spec(set_defaults_stateful_set),
    ("autoscaling", "HorizontalPodAutoscaler"): apply_to_spec(set_defaults_hpa),
    ("batch", "CronJob"): apply_to_spec(set_defaults_cron_job),
    ("batch", "Job"): set_defaults_job,
}
