"""Explain why admission rejects a workload's pods, and find changes that would fix it.

A pod from the template is sent to a copy's API server as a dry run, and the error gives the reason,
such as a quota, a LimitRange or Pod Security. Candidate fixes are tested the same way.

Upstream: controllers report the same error in a FailedCreate event.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from fractions import Fraction
from functools import partial
from typing import NamedTuple

from kubelab.api import quantity
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, freeze, get, name_of, namespace_of
from kubelab.api.rest import build_url, resolve_kind
from kubelab.control_plane.scheduler.whatif.max_request import (
    RequestedResource,
    get_requested_amounts,
)
from kubelab.control_plane.scheduler.whatif.trial import Spec
from kubelab.control_plane.scheduler.whatif.units import generate_unit_changes
from kubelab.explain.checkup.record import find_app
from kubelab.explain.checkup.trials import Verdict, read_stored, try_change
from kubelab.explain.health.inference import get_subject
from kubelab.explain.records.origins import explain_refusal
from kubelab.explain.records.passages import read_latest_run
from kubelab.tools.imported.rejections import build_original_error
from kubelab.tools.oncall.remedies import Remedy, build_patch, get_target_and_patch
from kubelab.tools.oncall.steps import DRY, CreateStep, PatchStep, Step, carry_out
from kubelab.tools.oncall.templates import get_desired_pod_count, next_pod

QUOTA = re.compile(r"exceeded quota: (\S+), requested: (.*), used: (.*), limited: ")
ACCOUNT = re.compile(r'serviceaccount "([^"]+)" not found')
# How long to wait for a new template to roll out, and for quota usage to be recomputed.
WAIT_SECONDS, COUNTED_SECONDS = 30, 10
SECURE = {
    "allowPrivilegeEscalation": False,
    "runAsNonRoot": True,
    "capabilities": {"drop": ["ALL"]},
    "seccompProfile": {"type": "RuntimeDefault"},
}


class PodRejection(NamedTuple):
    """The reason that a pod is rejected, its remedies, and where the rejected value comes from."""

    message: str
    remedies: tuple[Remedy, ...]
    origin: str = ""


def diagnose_rejection(cluster: ClusterLike, owner: Obj, missing: int) -> PodRejection | None:
    """Return why the owner's next pod is rejected, or None. `cluster` must be a copy."""
    start = len(cluster.trace)
    message = _dry_run_pod(cluster, owner, ())
    if not message:
        return None
    verdicts = (one for one in cluster.trace.iter_from(start) if "refused_in" in one.detail)
    passages = (read_latest_run(cluster, one) for one in verdicts)
    origin = explain_refusal(
        cluster, next((one for one in passages if one and one.is_dry_run), None)
    )
    remedies = []
    # A fix cannot be tested against a webhook or policy that only the real cluster has.
    tries = (
        ()
        if build_original_error(message)
        else _iter_candidate_fixes(cluster, owner, message, missing)
    )
    for words, cost, steps in tries:
        if not _is_fixed_by(cluster, owner, steps):
            continue
        target, patch = get_target_and_patch(steps[0])
        command = " && ".join(step.command for step in steps)
        remedies.append(Remedy(words, target, patch, command, (), cost, tuple(steps)))
    return PodRejection(
        _extract_reason(message), tuple(sorted(remedies, key=lambda one: one.cost)[:3]), origin
    )


def format_rejection_message(cluster: ClusterLike, owner: Obj) -> str:
    """Return the error for the owner's next pod, or "". `cluster` must be a copy."""
    return _extract_reason(_dry_run_pod(cluster, owner, ()))


def _extract_reason(message: str) -> str:
    message = build_original_error(message) or message
    # The start of the message names the pod of the dry run, which the user has never seen.
    return re.split("is forbidden: |is invalid: ", message, maxsplit=1)[-1]


def _is_fixed_by(cluster: ClusterLike, owner: Obj, steps: list[Step]) -> bool:
    """Check whether the steps let the owner create all of its pods, or at least the next one."""
    changes_owner = any(isinstance(one, PatchStep) and one.kind == owner["kind"] for one in steps)

    def is_admitted(fork: ClusterLike) -> bool:
        if changes_owner:
            return _creates_all_pods(fork, owner)
        # The controller may back off for 15 minutes, so test with a dry run instead.
        fork.run(COUNTED_SECONDS)
        # If it has retried meanwhile, its pods have used up a raised quota.
        return not _dry_run_pod(fork, owner, ()) or _creates_all_pods(fork, owner)

    change, app = partial(carry_out, steps), find_app(read_stored(cluster), get_subject(owner))
    return try_change(cluster, change, is_admitted, spared=[app]).verdict is Verdict.FIX


def _creates_all_pods(cluster: ClusterLike, owner: Obj) -> bool:
    """Check whether the owner creates all of its pods within `WAIT_SECONDS`."""
    space, name, kind = namespace_of(owner), name_of(owner), owner["kind"]

    def has_all_pods(c: ClusterLike) -> bool:
        now = c.moment().get(kind, name, space)
        status = now.get("status") or {}
        if status.get("observedGeneration", 0) < now["metadata"].get("generation", 0):
            return False
        count = status.get("updatedReplicas", status.get("replicas", status.get("active", 0)))
        return bool(count >= get_desired_pod_count(now))

    return bool(cluster.run_until(has_all_pods, WAIT_SECONDS))


def _dry_run_pod(
    cluster: ClusterLike, owner: Obj, edits: tuple[Callable[[Spec], object], ...]
) -> str:
    """Dry-run an edited pod from the template. Return the error, or "" if it is accepted."""
    pod = next_pod(owner)
    for edit in edits:
        edit(pod["spec"])
    answer = cluster.request("POST", build_url(resolve_kind("Pod"), namespace_of(owner)) + DRY, pod)
    return "" if answer.status < 400 else str(answer.message)


Try = tuple[str, float, list[Step]]


def _iter_candidate_fixes(
    cluster: ClusterLike, owner: Obj, message: str, missing: int
) -> Iterator[Try]:
    """Yield the description, cost and steps of each candidate fix."""
    space = namespace_of(owner)
    spec = owner["spec"]["template"]["spec"]
    for change in generate_unit_changes(spec, cluster.moment().list("Node")):
        assert change.pod is not None
        yield change.words, change.cost, _build_patch_steps(owner, change.pod)
    for requested in get_requested_amounts(spec):
        amount = _include_limits(requested, spec)
        most = _find_largest_cap(cluster, owner, amount)
        if 0 < most < amount.most:
            edit = partial(cap_resources, amount, most)
            now, then = amount.format_quantity(most), amount.format_quantity(amount.most)
            words = f"lower each container's {amount.resource} from {then} to {now}"
            if most >= requested.most:
                words = f"lower the {amount.resource} limit from {then} to at most {now}"
            yield words, 1 + 2 * (1 - most / amount.most), _build_patch_steps(owner, edit)
    quota = QUOTA.search(message)
    if quota is not None:
        name, asked, used = quota.groups()
        wanted, used_amounts = _parse_quantities(asked), _parse_quantities(used)
        hard = {
            key: quantity.format_quantity(
                used_amounts[key] + number * max(missing, 1), _get_quantity_format(key)
            )
            for key, number in wanted.items()
        }
        sizes = ", ".join(f"{key}={value}" for key, value in hard.items())
        patch = freeze({"spec": {"hard": hard}})
        yield (
            f"raise the quota {name} to {sizes}",
            2,
            [PatchStep("ResourceQuota", space, name, patch)],
        )
    if "violates PodSecurity" in message and not _dry_run_pod(
        cluster, owner, (restrict_security_context,)
    ):
        words = "set the securityContext that the namespace's Pod Security level requires"
        yield words, 1.5, _build_patch_steps(owner, restrict_security_context)
    account = ACCOUNT.search(message)
    if account is not None:
        metadata = {"name": account[1], "namespace": space}
        obj = freeze({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata})
        yield f"create the ServiceAccount {account[1]}", 1, [CreateStep(obj)]


def _include_limits(amount: RequestedResource, spec: Spec) -> RequestedResource:
    """Start from the largest limit, because a quota or a LimitRange may refuse only that."""
    containers = (one for field in amount.fields for one in spec.get(field) or ())
    limits = (get(one, "resources", "limits", amount.resource, default=0) for one in containers)
    largest = max(map(quantity.milli_value, limits))
    return amount._replace(most=max(amount.most, -(-largest // amount.unit)))


def _build_patch_steps(owner: Obj, edit: Callable[[Spec], object]) -> list[Step]:
    patch = build_patch(owner, ("spec", "template", "spec"), [edit])
    return [PatchStep(owner["kind"], namespace_of(owner), name_of(owner), patch)]


def _find_largest_cap(cluster: ClusterLike, owner: Obj, amount: RequestedResource) -> int:
    """Return the largest cap on requests and limits that is accepted, or 0 if none is."""
    low, high = 0, amount.most
    if _dry_run_pod(cluster, owner, (partial(cap_resources, amount, 1),)):
        return 0
    while high - low > 1:
        middle = (low + high) // 2
        if _dry_run_pod(cluster, owner, (partial(cap_resources, amount, middle),)):
            high = middle
        else:
            low = middle
    if _is_fixed_by(cluster, owner, _build_patch_steps(owner, partial(cap_resources, amount, low))):
        return low
    # One more pod fits but not all of them, because a rollout needs room for old and new pods.
    high, low = low, 0
    while high - low > 1:
        middle = (low + high) // 2
        if _is_fixed_by(
            cluster, owner, _build_patch_steps(owner, partial(cap_resources, amount, middle))
        ):
            low = middle
        else:
            high = middle
    return low


def cap_resources(amount: RequestedResource, units: int, spec: Spec) -> None:
    """Lower a resource's requests and limits to at most `units`."""
    for field in amount.fields:
        for container in spec.get(field) or ():
            for part in ("requests", "limits"):
                amounts = (container.get("resources") or {}).get(part) or {}
                cap = units * amount.unit
                if (
                    amount.resource in amounts
                    and quantity.milli_value(amounts[amount.resource]) > cap
                ):
                    amounts[amount.resource] = amount.format_quantity(units)


def restrict_security_context(spec: Spec) -> None:
    """Set the security context that the `restricted` level requires."""
    for container in [*(spec.get("containers") or ()), *(spec.get("initContainers") or ())]:
        own = {
            k: v for k, v in (container.get("securityContext") or {}).items() if k != "privileged"
        }
        container["securityContext"] = {**own, **SECURE}


def _parse_quantities(text: str) -> dict[str, Fraction]:
    """Parse quantities such as `cpu=1,memory=2Gi`."""
    pairs = (pair.partition("=") for pair in text.split(","))
    return {key.strip(): quantity.parse(value) for key, _, value in pairs}


def _get_quantity_format(resource: str) -> str:
    binary = resource.endswith(("memory", "storage"))
    return quantity.BINARY if binary else quantity.DECIMAL
