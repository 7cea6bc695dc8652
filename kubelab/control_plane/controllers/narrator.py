"""Select and fill in the sentence for a controller manager event.

The templates are in `narration.py`. This module matches the action that a controller recorded
against their patterns, and extracts the names and numbers in it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache
from typing import Any

from kubelab.api.client.narration import describe_client_event
from kubelab.control_plane.controllers.disruption import STALE_KEY_PREFIX
from kubelab.control_plane.controllers.narration import ACTORS, ACTS, COMMON_ACTS, IDLE, Acts
from kubelab.sim.kernel import Event
from kubelab.sim.templates import Outcomes, choose_sentence

# Why the node controller adds each taint.
TAINT_REASONS = {
    "unschedulable": "the node is cordoned",
    "not-ready": "the node's Ready condition is False",
    "unreachable": "the node's Ready condition is Unknown",
    "disk-pressure": "the node is low on disk space",
    "memory-pressure": "the node is low on memory",
    "pid-pressure": "the node is low on process IDs",
    "network-unavailable": "the node's network is not configured",
}

UID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")

# The kind that a controller's keys refer to, for the templates that controllers share.
KINDS = {
    "replicaset": "ReplicaSet",
    "replication": "ReplicationController",
    "deployment": "Deployment",
    "daemonset": "DaemonSet",
    "statefulset": "StatefulSet",
    "job": "Job",
}


def format_controller_subject(controller: str) -> str:
    """Name a controller to start a sentence: `The Job controller`, `The garbage collector`."""
    if controller == "horizontalpodautoscaler":
        return "The horizontal pod autoscaler"
    label = ACTORS.get(controller, "Controller manager")
    first_word = label.partition(" ")[0]
    # Kinds keep their capital letters.
    if first_word in ("Deployment", "Job", "Endpoints") or not first_word.istitle():
        return f"The {label}"
    return f"The {label[0].lower()}{label[1:]}"


def tell(event: Event) -> str:
    """Describe an event that the controller manager handled."""
    detail = event.detail
    who = format_controller_subject(str(detail.get("controller", "")))
    if event.verb == "requeue" and "key" in detail:
        if str(detail["key"]).startswith("("):
            return f"{who} starts its next periodic check."
        if str(detail["key"]).startswith(STALE_KEY_PREFIX):
            pod = _format_key(detail["key"].removeprefix(STALE_KEY_PREFIX))
            return (
                f"{who} checks whether pod {pod}, which was marked for disruption, has been "
                "evicted."
            )
        # The garbage collector identifies objects only by UID.
        key = "an object" if UID.fullmatch(str(detail["key"])) else _format_key(detail["key"])
        return f"{who} requeues {key} after a delay."
    has_decided = detail.get("act", IDLE) != IDLE or "proposed" in detail
    if "key" in detail and (event.verb == "sync" or has_decided):
        return _describe_sync(who, event)
    return describe_client_event(event)


def _describe_sync(who: str, event: Event) -> str:
    """Describe what a controller did in one sync, and why."""
    detail = event.detail
    act, values = str(detail.get("act", IDLE)), _derive_values(detail)
    acts = ACTS.get(str(detail["controller"]), COMMON_ACTS)
    for template, captured in (*_match_templates(acts, act), *_match_templates(COMMON_ACTS, act)):
        outcomes = {"": template} if isinstance(template, str) else template
        if text := choose_sentence(outcomes, event, **{**values, **captured, "who": who}):
            return text
    return f"{who} reconciles {_format_key(detail['key'])}."


def _derive_values(detail: Any) -> dict[str, Any]:
    """Derive the extra conditions and placeholder values that the templates need."""
    desired, current = detail.get("desired"), detail.get("current")
    is_job = detail["controller"] == "job"
    values: dict[str, Any] = {
        "key": _format_key(detail["key"]),
        "resource": f"{KINDS.get(detail['controller'], '')} {_format_key(detail['key'])}".lstrip(),
        # A Job's finished pods don't count toward the number that it wants.
        "existing": f"{current} active" if is_job and current is not None else current,
        "periodic": str(detail["key"]).startswith("("),
        "same": desired == current,
        "empty": desired == current == 0,
        "object": str(detail.get("object", "")).rpartition("/")[2] or None,
        "unbound": detail.get("why") == "unbound",
        "homeless": detail.get("why") == "node",
        "off": detail.get("why") == "out of service",
        "tolerated": detail.get("patience") not in (None, "0 s", "for ever"),
        "taints": None if detail.get("taints") == "none" else detail.get("taints"),
        "below": detail.get("why") == "All metrics below target",
        "untainted": detail.get("taints") == "none",
    }
    if type(desired) is int and type(current) is int:
        values["late"] = desired - current
        # An HPA can scale up on an earlier recommendation that its metrics no longer call for.
        values["stabilized"] = detail.get("proposed", desired) <= current < desired
    several = len(detail.get("added") or detail.get("removed") or ()) > 1
    values["taint"] = "the taints" if several else "the taint"
    for taint in detail.get("added", ())[:1]:
        values["why"] = TAINT_REASONS.get(
            taint.partition("/")[2].partition(":")[0], "the node's status changed"
        )
    return values


def _format_key(key: Any) -> str:
    """Format a work queue key for display, such as `web`, `shop/web` or `Pod web`."""
    kind, colon, name = str(key).partition(":")
    if colon and kind in ("pod", "claim"):
        return f"{kind} {name.removeprefix('default/')}"
    return str(key).replace(" default/", " ").removeprefix("default/")


def _match_templates(acts: Acts, act: str) -> Iterator[tuple[str | Outcomes, dict[str, Any]]]:
    """Yield the templates that match an action, each with the values captured from it."""
    for pattern, template in acts.items():
        match = _compile_pattern(pattern).fullmatch(act)
        if match:
            yield template, {k: int(v) if v.isdigit() else v for k, v in match.groupdict().items()}


@cache
def _compile_pattern(form: str) -> re.Pattern[str]:
    """Compile an action pattern such as `create {count}` into a regular expression.

    The catch-all patterns `{act}` and `{acts}` match every action except `IDLE`.
    """
    if form == "{act}" or form == "{acts}":
        return re.compile(rf"(?P<{form[1:-1]}>(?!{IDLE}).+)")
    return re.compile(re.sub(r"\\\{(\w+)\\\}", r"(?P<\1>.+?)", re.escape(form)))
