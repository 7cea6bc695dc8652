"""A Job's pod failure policy: classify failures by exit code or pod condition.

The first matching rule applies. FailJob fails the Job, FailIndex fails the index, Ignore does not
count the failure, and Count does. A failure that matches no rule is counted.

Upstream: pkg/controller/job/pod_failure_policy.go.
"""

from __future__ import annotations

from collections.abc import Iterable

from kubelab.api.objects import NOTHING, Obj, get, key_of
from kubelab.control_plane.controllers.util import conditions


def match_pod_failure_policy(job: Obj, pod: Obj) -> tuple[int, Obj, str] | None:
    """Return the first rule that a failed pod matches, with its index and a message."""
    for number, rule in enumerate(get(job, "spec", "podFailurePolicy", "rules", default=())):
        if rule.get("onExitCodes"):
            text = _match_exit_codes(rule["onExitCodes"], pod)
        else:
            text = _match_pod_conditions(rule.get("onPodConditions") or (), pod)
        if text:
            return number, rule, text
    return None


def is_failure_counted(job: Obj, pod: Obj) -> bool:
    """Check whether a pod's failure counts toward the backoff limits."""
    rule = match_pod_failure_policy(job, pod)
    return rule is None or rule[1]["action"] != "Ignore"


def _match_exit_codes(rule: Obj, pod: Obj) -> str:
    name, inside = rule.get("containerName"), rule["operator"] == "In"
    for field in ("containerStatuses", "initContainerStatuses"):
        for item in get(pod, "status", field, default=NOTHING):
            code = get(item, "state", "terminated", "exitCode")
            if name not in (None, item["name"]) or not code:
                continue
            if (code in rule["values"]) == inside:
                return (
                    f"Container {item['name']} for pod {key_of(pod)} failed with exit code {code}"
                )
    return ""


def _match_pod_conditions(patterns: Iterable[Obj], pod: Obj) -> str:
    for item in conditions.get_conditions(pod):
        for pattern in patterns:
            if (item["type"], item["status"]) == (pattern["type"], pattern.get("status", "True")):
                return f"Pod {key_of(pod)} has condition {item['type']}"
    return ""
