"""A draft: the changes to a pod and to the scoring that the view previews before they are applied.

The draft is kept in the view's options. `cpu`, `memory` and `spec` map the pod's key to its new
requests and to the fields that replace those of its spec. Likewise, `replicas` has the number of
pods, `shown` the index of the one whose decision is open, and `today` asks for the present nodes.
`weights` and `strategy` have no key.
"""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from typing import Any

from kubelab.api import quantity
from kubelab.api.helpers.podresources import get_pod_requests, to_node_units
from kubelab.api.objects import EMPTY, Obj, freeze, get, namespace_of
from kubelab.api.patching.patch import merge_patch
from kubelab.api.patching.strategic import create_three_way_merge_patch
from kubelab.views.core.controls.pod_edits import build_edit_command, find_workload, format_kubectl

Changes = dict[str, Any]
POD_OPTIONS = ("cpu", "memory", "spec", "replicas", "shown", "today")
SCORING_OPTIONS = ("weights", "strategy")
NO_DRAFT = dict.fromkeys((*POD_OPTIONS, *SCORING_OPTIONS))
SPREAD = "topologySpreadConstraints"


def read_changes(options: Mapping[str, Any], pod: str) -> Changes:
    """Return the parts of a view's draft that apply to a pod."""
    if options.get("spec") and pod not in options["spec"]:
        return {}
    changes = {name: options[name] for name in SCORING_OPTIONS if options.get(name)}
    return changes | {
        name: options[name][pod] for name in POD_OPTIONS if pod in (options.get(name) or ())
    }


def is_edited(changes: Changes) -> bool:
    """Check whether a draft changes anything, rather than only deciding again."""
    names = ("cpu", "memory", "replicas", *SCORING_OPTIONS)
    return bool(changes.get("spec")) or any(name in changes for name in names)


def _build_resources_patch(spec: Obj, changes: Changes) -> dict[str, dict[str, str]]:
    """Patch the resources of the pod, or of its first container, to reach the new totals."""
    patch: dict[str, dict[str, str]] = {}
    holder = spec if spec.get("resources") else spec["containers"][0]
    others = [] if holder is spec else spec["containers"][1:]
    rest = to_node_units(get_pod_requests({"spec": {"containers": others}}))
    for name in filter(changes.__contains__, ("cpu", "memory")):
        amount = max(changes[name] - rest.get(name, 0), 0)
        text = f"{amount}m" if name == "cpu" else f"{amount >> 20}Mi"
        patch.setdefault("requests", {})[name] = text
        limit = get(holder, "resources", "limits", name)
        if limit and quantity.milli_value(limit) < quantity.milli_value(text):
            # The API server refuses a request that is above its limit.
            patch.setdefault("limits", {})[name] = text
    return patch


def edit_pod(pod: Obj, changes: Changes) -> Obj:
    """Return a pod as it would be if it were created with the changes."""
    spec = {**pod["spec"], **changes.get("spec", {}), "nodeName": None}
    if resources := _build_resources_patch(pod["spec"], changes):
        if spec.get("resources"):
            spec["resources"] = merge_patch(spec["resources"], resources)
        else:
            first, *others = spec["containers"]
            spec["containers"] = [merge_patch(first, {"resources": resources}), *others]
    spec = {name: value for name, value in spec.items() if value is not None}
    return Obj({**pod, "spec": freeze(spec), "status": EMPTY})


def starts_rollout(pod: Obj, changes: Changes, count: int) -> bool:
    """Check whether applying a draft of `count` replicas gives their workload a new template."""
    if changes.get("spec") or get_pod_requests(edit_pod(pod, changes)) != get_pod_requests(pod):
        return True
    is_patched = "cpu" in changes or "memory" in changes
    return count > 1 and not is_patched and any(name in changes for name in SCORING_OPTIONS)


def build_commands(
    pod: Obj, changes: Changes, classes: list[Obj], count: int
) -> tuple[str, list[str]]:
    """Return a button's label and the commands that make a draft of `count` replicas real."""
    spec, commands, fields = pod["spec"], [], changes.get("spec", {})
    scoring = [changes["strategy"]] if "strategy" in changes else []
    scoring += [f"{plugin}={weight}" for plugin, weight in changes.get("weights", {}).items()]
    if scoring:
        commands.append(shlex.join(["set_scoring", *scoring]))
    old = {name: spec[name] for name in fields if name in spec}
    new = freeze({name: value for name, value in fields.items() if value is not None})
    patch = dict(create_three_way_merge_patch(old, new, old))
    if patch.get(SPREAD) and spec.get(SPREAD):
        patch[SPREAD] = [*patch[SPREAD], {"$patch": "replace"}]
    if (value := patch.get("priority")) is not None:
        # Admission sets a pod's priority from its class.
        policy = spec.get("preemptionPolicy", "PreemptLowerPriority")
        same = (
            one for one in classes if (one["value"], one.get("preemptionPolicy")) == (value, policy)
        )
        name = get(next(same, None), "metadata", "name")
        if name is None:
            name, flag = f"priority-{value}", ""
            if policy == "Never":
                name, flag = f"{name}-never", " --preemption-policy=Never"
            commands.append(f"kubectl create priorityclass {name} --value={value}{flag}")
        patch |= {"priorityClassName": name, "priority": None}
    if resources := _build_resources_patch(spec, changes):
        container = {"resources": resources, "name": spec["containers"][0]["name"]}
        patch |= {"resources": resources} if spec.get("resources") else {"containers": [container]}
    label, command = build_edit_command(pod, patch)
    workload, namespace = find_workload(pod), namespace_of(pod)
    if not (workload and count):
        return label, [*commands, command]
    target = workload[0].lower(), workload[1]
    if not patch and count > 1:
        label, command = (
            "Replace the pods",
            format_kubectl(namespace, "rollout", "restart", *target),
        )
    if "replicas" not in changes:
        return label, [*commands, command]
    scale = format_kubectl(namespace, "scale", *target, f"--replicas={changes['replicas']}")
    # Scaling in the middle of a rollout would divide the new replicas between both revisions.
    return (label, [*commands, scale, command]) if patch or scoring else ("Scale", [scale])
