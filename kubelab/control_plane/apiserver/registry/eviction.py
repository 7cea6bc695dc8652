"""Pod eviction: a deletion that must respect PodDisruptionBudgets.

The server decrements the budget's allowed disruptions in the same transaction that deletes the pod,
conditional on the budget's revision. Two concurrent evictions therefore cannot both use the last
allowed disruption. The disruption controller recomputes the status afterward. Pods that are not
running or are terminating do not count against the budget, and unready pods count only if its
policy requires it.

Upstream: pkg/registry/core/pod/storage/eviction.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api import errors, kinds, selectors
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    freeze,
    get,
    labels_of,
    merge_fields,
    name_of,
    namespace_of,
    with_,
)
from kubelab.api.rest import Response
from kubelab.control_plane.apiserver.admission import chain
from kubelab.control_plane.apiserver.handlers import decoding
from kubelab.control_plane.apiserver.handlers.pending import ConditionalWrite, PendingRequest
from kubelab.control_plane.apiserver.registry import deletion, store
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.sim.kernel import format_timestamp
from kubelab.sim.records.passages import EVICTION, Actor, Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

BUDGETS = "/registry/poddisruptionbudgets/"
WOULD_VIOLATE = "Cannot evict pod as it would violate the pod's disruption budget."
MAX_DISRUPTED_PODS = 2000
RETRY_SECONDS = 10
SUCCESS: Obj = freeze(
    {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "code": 201}
)


def evict(server: APIServer, pending: PendingRequest) -> ConditionalWrite | Response:
    """Handle a POST of an Eviction."""
    body = decoding.parse_body(pending.request) or EMPTY
    body_name = get(body, "metadata", "name", default="")
    if body_name and body_name != pending.route.name:
        raise errors.bad_request("name in URL does not match name in Eviction object")
    pending.dry = pending.dry or bool(get(body, "deleteOptions", "dryRun"))
    body = chain.admit_subresource(server, pending, body)
    options = Obj(get(body, "deleteOptions", default=EMPTY))
    old, revision = store.get_current(server, pending)
    pending.progress.turn_to(old)
    pending.progress.enter(Stage.VALIDATION, EVICTION)
    changed = _plan_budget_update(server, pending, old)
    pending.progress.leave()
    marked = _add_disruption_condition(old, format_timestamp(server.now))
    outcome = deletion.plan_deletion(server, pending, pending.route.kind, marked, revision, options)
    if isinstance(outcome, ConditionalWrite):
        beside = () if changed is None else (changed,)
        return outcome._replace(answer=SUCCESS, status=201, stamp=False, beside=beside)
    return Response(201, EMPTY, SUCCESS)


def _add_disruption_condition(pod: Obj, now: str) -> Obj:
    """Add the DisruptionTarget condition to a pod."""
    condition = {
        "type": "DisruptionTarget",
        "status": "True",
        "reason": "EvictionByEvictionAPI",
        "message": "Eviction API: evicting",
        "lastProbeTime": None,
        "lastTransitionTime": now,
    }
    others = [
        c
        for c in get(pod, "status", "conditions", default=NOTHING)
        if c["type"] != "DisruptionTarget"
    ]
    return with_(pod, ("status", "conditions"), [*others, condition])  # type: ignore[no-any-return]


def _plan_budget_update(
    server: APIServer, pending: PendingRequest, pod: Obj
) -> tuple[str, Obj, int] | None:
    """Return the budget update that an eviction requires, if any, or raise ApiError."""
    not_running = get(pod, "status", "phase") in ("Succeeded", "Failed", "Pending")
    if not_running or get(pod, "metadata", "deletionTimestamp"):
        return None
    budgets = [
        budget
        for budget in server.caches[BUDGETS].list_objects(namespace_of(pod))
        if selectors.compile_selector(get(budget, "spec", "selector")).matches(labels_of(pod))
    ]
    if len(budgets) > 1:
        text = (
            "This pod has more than one PodDisruptionBudget, which the eviction subresource does "
            "not support."
        )
        raise errors.new_status_error(500, text)
    if not budgets or _can_evict_unhealthy(budgets[0], pod):
        return None
    budget = budgets[0]
    server.note(budget=name_of(budget), status=budget.get("status") or EMPTY)
    actor = Actor(EVICTION.part, "PodDisruptionBudget", name_of(budget))
    pending.progress.enter(Stage.VALIDATION, actor)
    pending.progress.evidence["budget"] = budget.get("status") or EMPTY
    return _check_and_decrement(budget, name_of(pod), format_timestamp(server.now))


def _can_evict_unhealthy(budget: Obj, pod: Obj) -> bool:
    """Check whether an unready pod can be evicted without counting as a disruption."""
    if is_ready(pod):
        return False
    if get(budget, "spec", "unhealthyPodEvictionPolicy") == "AlwaysAllow":
        return True
    status = budget.get("status") or EMPTY
    wanted = status.get("desiredHealthy", 0)
    return bool(status.get("currentHealthy", 0) >= wanted > 0)


def _check_and_decrement(budget: Obj, pod: str, now: str) -> tuple[str, Obj, int]:
    """Decrement a budget's allowed disruptions, or raise ApiError if none are left."""
    status, name = budget.get("status") or EMPTY, name_of(budget)
    kind = kinds.get_by_qualified_name("policy/v1/PodDisruptionBudget")
    if status.get("observedGeneration", 0) < get(budget, "metadata", "generation", default=0):
        message = f"The disruption budget {name} is still being processed by the server."
        raise _build_budget_error(message, retry_after=RETRY_SECONDS)
    allowed, disrupted = status.get("disruptionsAllowed", 0), status.get("disruptedPods") or EMPTY
    if allowed < 0:
        raise errors.new_forbidden(kind, name, "pdb disruptions allowed is negative")
    if len(disrupted) > MAX_DISRUPTED_PODS:
        reason = "DisruptedPods map too big - too many evictions not confirmed by PDB controller"
        raise errors.new_forbidden(kind, name, reason)
    if not allowed:
        raise _build_budget_error(_explain_denial(name, status))
    changed = merge_fields(
        status, disruptionsAllowed=allowed - 1, disruptedPods={**disrupted, pod: now}
    )
    key = etcd_keys.build_key_path(kind, namespace_of(budget), name)
    revision = int(budget["metadata"]["resourceVersion"])
    return key, merge_fields(budget, status=changed), revision


def _explain_denial(name: str, status: Obj) -> str:
    for condition in status.get("conditions") or NOTHING:
        if (condition.get("type"), condition.get("reason")) == ("DisruptionAllowed", "SyncFailed"):
            return (
                f"The disruption budget {name} does not allow evicting pods currently because it "
                f"failed sync: {condition.get('message', '')}"
            )
    return (
        f"The disruption budget {name} needs {status.get('desiredHealthy', 0)} healthy pods and "
        f"has {status.get('currentHealthy', 0)} currently"
    )


def _build_budget_error(message: str, *, retry_after: int = 0) -> errors.ApiError:
    cause: Any = Obj(reason="DisruptionBudget", message=message)
    return errors.too_many_requests(WOULD_VIOLATE, retry_after=retry_after, causes=[cause])
