"""The ResourceQuota admission plugin.

A controller records usage in each quota's status. To keep a burst of requests from exceeding a
quota before the controller counts them, the server also reserves what it has admitted. Reservations
expire after two seconds.

Upstream: k8s.io/apiserver/pkg/admission/plugin/resourcequota, which updates the status itself.
Reservations are not shared between API servers.
"""

from __future__ import annotations

from fractions import Fraction
from typing import TYPE_CHECKING

from kubelab.api import quantity
from kubelab.api.helpers import quotas
from kubelab.api.helpers.podresources import has_pod_level_resources
from kubelab.api.kinds import Kind
from kubelab.api.objects import EMPTY, NOTHING, Obj, get, key_of, name_of
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.passages import Actor, Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

# If a quota limits one of these resources, every container must specify it, unless the pod has
# any pod-level resource.
COMPUTE = ("cpu", "memory", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory")
RESERVATION_TTL_NS = 2 * SECOND
NANO = 10**9


def check_quotas(server: APIServer, pending: PendingRequest, obj: Obj, old: Obj | None) -> str:
    """Return why a create or update violates a quota, or an empty string.

    For an update from `old`, only increases in usage count.
    """
    kind, namespace = pending.route.kind, pending.route.namespace
    namespace_quotas = server.caches["/registry/resourcequotas/"].list_objects(namespace)
    reservations: list[tuple[str, dict[str, Fraction]]] = []
    for quota in namespace_quotas:
        use = _compute_usage(kind, obj, quota)
        if old is not None:
            before = _compute_usage(kind, old, quota)
            more = {key: amount - before.get(key, Fraction(0)) for key, amount in use.items()}
            use = {key: amount for key, amount in more.items() if amount > 0}
        if not use:
            continue
        actor = Actor("ResourceQuota", "ResourceQuota", name_of(quota))
        pending.progress.enter(Stage.VALIDATING, actor)
        missing = _describe_missing_resources(obj, quota) if quotas.is_pod(kind) else ""
        if missing:
            return f"failed quota: {name_of(quota)}: must specify {missing}"
        problem = _describe_excess(server, pending, quota, obj, use)
        if problem:
            return problem
        pending.progress.leave()
        reservations.append((key_of(quota), use))
    if not pending.dry:
        for key, use in reservations:
            _reserve_usage(server, key, use)
    return ""


def _compute_usage(kind: Kind, obj: Obj, quota: Obj) -> dict[str, Fraction]:
    """Return the object's usage of each resource that a quota limits."""
    hard = get(quota, "spec", "hard", default=EMPTY)
    resources = [resource for resource in hard if quotas.is_counted(kind, resource)]
    if not resources or not quotas.matches_scopes(kind, obj, quota):
        return {}
    get_usage = quotas.get_pod_usage if quotas.is_pod(kind) else quotas.get_object_usage
    return {resource: get_usage(obj, resource) for resource in resources}


def _describe_missing_resources(pod: Obj, quota: Obj) -> str:
    """List the required resources that containers omit, formatted for the error message."""
    if has_pod_level_resources(pod):
        return ""
    missing = []
    for resource in sorted(get(quota, "spec", "hard", default=EMPTY)):
        if resource not in COMPUTE:
            continue
        part, _, name = resource.rpartition(".")
        names = [
            container["name"]
            for field in ("containers", "initContainers")
            for container in get(pod, "spec", field, default=NOTHING)
            if get(container, "resources", part or "requests", name) is None
        ]
        if names:
            missing.append(f"{resource} for: {','.join(sorted(names))}")
    return "; ".join(missing)


def _get_current_usage(server: APIServer, quota: Obj) -> dict[str, Fraction]:
    used = {
        resource: quantity.parse(text)
        for resource, text in get(quota, "status", "used", default=EMPTY).items()
    }
    until, reserved = server.reserved.get(key_of(quota), (0, EMPTY))
    if server.now < until:
        for resource, amount in reserved.items():
            used[resource] = max(used.get(resource, Fraction(0)), Fraction(amount, NANO))
    return used


def _describe_excess(
    server: APIServer, pending: PendingRequest, quota: Obj, obj: Obj, use: dict[str, Fraction]
) -> str:
    used = _get_current_usage(server, quota)
    hard = quota["spec"]["hard"]
    over = [
        resource
        for resource in sorted(use)
        if use[resource]
        and used.get(resource, Fraction(0)) + use[resource] > quantity.parse(hard[resource])
    ]
    if not over:
        return ""

    sums = []
    for resource in over:
        family = quotas.get_usage_suffix_family(obj, resource)
        requested = quantity.format_quantity(use[resource], family)
        counted = get(quota, "status", "used", resource, default="0")
        family = quantity.get_suffix_family(counted) if quantity.parse(counted) else family
        in_use = quantity.format_quantity(used.get(resource, 0), family)
        sums.append((resource, in_use, requested, hard[resource]))

    server.note(quota=name_of(quota), over=over)
    pending.progress.evidence["quota"] = tuple(sums)
    in_use, requested, limited = (
        ",".join(f"{row[0]}={row[column]}" for row in sums) for column in (1, 2, 3)
    )
    return (
        f"exceeded quota: {name_of(quota)}, requested: {requested}, used: {in_use}, "
        f"limited: {limited}"
    )


def _reserve_usage(server: APIServer, key: str, use: dict[str, Fraction]) -> None:
    quota = server.get_cached_object("/registry/resourcequotas/", key)
    assert quota is not None
    used = _get_current_usage(server, quota)
    total = {
        resource: int((used.get(resource, Fraction(0)) + amount) * NANO)
        for resource, amount in use.items()
    }
    _, reserved = server.reserved.get(key, (0, EMPTY))
    server.reserved[key] = (server.now + RESERVATION_TTL_NS, Obj({**reserved, **total}))
