"""The strategy for CertificateSigningRequests and their two subresources.

The `approval` subresource changes only the conditions. The `status` subresource sets the
certificate but cannot change an approval or denial. Both add timestamps to conditions.

Upstream: pkg/registry/certificates/certificates/strategy.go.
"""

from __future__ import annotations

from kubelab.api.objects import EMPTY, NOTHING, Arr, Obj, get, merge_fields, with_

DECISIONS = ("Approved", "Denied")


def prepare_for_create(obj: Obj, who: Obj) -> Obj:
    """Set the requester from the authenticated user, ignoring the values in the request."""
    user_fields = {field: who.get(field) for field in ("username", "uid", "groups", "extra")}
    result: Obj = with_(obj, ("spec",), merge_fields(obj.get("spec") or EMPTY, **user_fields))
    return result


def prepare_for_update(old: Obj, new: Obj) -> Obj:
    """Keep the old spec, which is immutable."""
    return merge_fields(new, spec=old.get("spec"))


def prepare_approval(old: Obj, new: Obj, now: str) -> Obj:
    """Return the status after a write to `approval`."""
    conditions = _populate_condition_timestamps(old, _get_conditions(new), now)
    return merge_fields(old.get("status") or EMPTY, conditions=conditions or None)


def prepare_status(old: Obj, new: Obj, now: str) -> Obj:
    """Return the status after a write to `status`."""
    conditions = list(_get_conditions(new))
    for decision in DECISIONS:
        old_decisions = [
            condition for condition in _get_conditions(old) if condition.get("type") == decision
        ]
        places = [
            at for at, condition in enumerate(conditions) if condition.get("type") == decision
        ]
        # If a decision was added or removed, leave it for validation to reject.
        if len(old_decisions) == len(places):
            for at, condition in zip(places, old_decisions, strict=True):
                conditions[at] = condition
    return merge_fields(
        new.get("status") or EMPTY,
        conditions=_populate_condition_timestamps(old, Arr(conditions), now) or None,
    )


def _get_conditions(obj: Obj) -> Arr:
    conditions: Arr = get(obj, "status", "conditions", default=NOTHING) or NOTHING
    return conditions


def _populate_condition_timestamps(old: Obj, conditions: Arr, now: str) -> Arr:
    """Fill in missing lastUpdateTime and lastTransitionTime values."""
    since = {
        (condition.get("type"), condition.get("status")): condition.get("lastTransitionTime")
        for condition in _get_conditions(old)
    }
    return Arr(
        [
            merge_fields(
                condition,
                lastUpdateTime=condition.get("lastUpdateTime") or now,
                lastTransitionTime=condition.get("lastTransitionTime")
                or since.get((condition.get("type"), condition.get("status")))
                or now,
            )
            for condition in conditions
        ]
    )
