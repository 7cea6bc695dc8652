"""The admission chain and the smaller built-in plugins.

Between authorization and storage, a request passes through the mutating plugins and then the
validating ones. Each plugin depends only on the request's object and the server's caches. It
returns the object, possibly modified, or raises ApiError. It raises `RetryAdmission` when a
required object is expected to appear soon, and the server then retries.

Upstream: plugin/pkg/admission and k8s.io/apiserver/pkg/admission. This module runs
NamespaceLifecycle, LimitRanger, ServiceAccount, Priority, DefaultTolerationSeconds, RuntimeClass,
PodSecurity and ResourceQuota. The other plugins are in `plugins.py`, `policies.py` and
`webhooks.py`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from kubelab._compat.corrections import use_correction
from kubelab.api import errors, quantity
from kubelab.api.helpers import podspecs
from kubelab.api.kinds import Kind
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Arr,
    Obj,
    annotations_of,
    freeze,
    get,
    name_of,
    with_,
)
from kubelab.control_plane.apiserver.admission import (
    dynamic,
    enabled_plugins,
    limitranger,
    matching,
    plugins,
    podsecurity,
    resourcequota,
)
from kubelab.control_plane.apiserver.admission.defaulttolerationseconds import (
    add_default_tolerations,
)
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.control_plane.apiserver.routes import Route
from kubelab.sim.records.passages import Actor, Stage
from kubelab.sim.tree import memoize_by_identity

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

IMMORTAL_NAMESPACES = ("default", "kube-system", "kube-public")
# The storage prefixes that plugins read. The server keeps a watch cache for each.
REQUIRED_CACHES = (
    "/registry/namespaces/",
    "/registry/serviceaccounts/",
    "/registry/priorityclasses/",
    "/registry/limitranges/",
    "/registry/resourcequotas/",
    "/registry/runtimeclasses/",
)
TOKEN_PATH = "/var/run/secrets/kubernetes.io/serviceaccount"
NAMESPACE_FIELD = {"apiVersion": "v1", "fieldPath": "metadata.namespace"}
# The projected volume with the token, the cluster's CA certificate and the namespace.
TOKEN_FILES = freeze(
    {
        "sources": [
            {"serviceAccountToken": {"expirationSeconds": 3607, "path": "token"}},
            {
                "configMap": {
                    "name": "kube-root-ca.crt",
                    "items": [{"key": "ca.crt", "path": "ca.crt"}],
                }
            },
            {"downwardAPI": {"items": [{"path": "namespace", "fieldRef": NAMESPACE_FIELD}]}},
        ],
        "defaultMode": 420,
    }
)
NO_OVERHEAD = "pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead"
# How many times to retry when a namespace is missing from the cache.
LAG_TRIES = 2


class RetryAdmission(Exception):
    """Raised to retry admission shortly. The client gets `error` after `tries` attempts."""

    def __init__(self, error: errors.ApiError, tries: int = 10) -> None:
        super().__init__(str(error))
        self.error = error
        self.tries = tries


def get_display_name(obj: Obj | None) -> str:
    """Return an object's name for error messages, falling back to its generateName."""
    return name_of(obj) or str(get(obj, "metadata", "generateName", default="Unknown"))


def admit_namespace_lifecycle(
    server: APIServer, route: Route, obj: Obj | None, user: str
) -> Obj | None:
    """Reject creation in a missing or terminating namespace, and protect system namespaces."""
    if route.kind.kind == "Namespace":
        if route.verb == "delete" and route.name in IMMORTAL_NAMESPACES:
            raise errors.new_forbidden(route.kind, route.name, "this namespace may not be deleted")
        return obj
    if route.verb != "create" or not route.kind.namespaced:
        return obj
    namespace = server.get_cached_object("/registry/namespaces/", route.namespace)
    if namespace is None:
        missing = errors.not_found_named("namespaces", "", route.namespace)
        provisioned = enabled_plugins.provision_namespace(server, route.namespace)
        if (
            provisioned
            or route.namespace in IMMORTAL_NAMESPACES
            or route.namespace == "kube-node-lease"
        ):
            raise RetryAdmission(missing)
        # The cache may not have seen a newly created namespace yet.
        raise RetryAdmission(missing, tries=LAG_TRIES)
    if get(namespace, "status", "phase") == "Terminating" and not route.subresource:
        raise errors.namespace_terminating(route.kind, get_display_name(obj), route.namespace)
    return obj


def admit_service_account(server: APIServer, route: Route, obj: Obj, user: str) -> Obj:
    """Set a pod's service account and mount the account's token."""
    spec = obj["spec"]
    if get(obj, "metadata", "annotations", "kubernetes.io/config.mirror"):
        return obj
    name = spec.get("serviceAccountName") or "default"
    account = server.get_cached_object("/registry/serviceaccounts/", f"{route.namespace}/{name}")
    if account is None:
        missing = errors.new_forbidden(
            route.kind,
            get_display_name(obj),
            f"error looking up service account {route.namespace}/{name}: "
            f'serviceaccount "{name}" not found',
        )
        # Every namespace gets a default account shortly after it is created, so wait for it.
        if name == "default":
            raise RetryAdmission(missing)
        raise missing
    changed: dict[str, Any] = {"serviceAccountName": name, "serviceAccount": name}
    pull_secrets = account.get("imagePullSecrets")
    if pull_secrets and not spec.get("imagePullSecrets"):
        changed["imagePullSecrets"] = pull_secrets
    wanted = spec.get("automountServiceAccountToken")
    if wanted is None:
        wanted = account.get("automountServiceAccountToken")
    if wanted is not False:
        changed |= _mount_service_account_token(spec, server)
    return Obj(obj, spec=Obj(spec, **changed))


def _mount_service_account_token(spec: Obj, server: APIServer) -> dict[str, Any]:
    """Return the spec fields that change when the token is mounted into the containers."""
    volumes = spec.get("volumes") or NOTHING
    token_volumes = [
        v["name"] for v in volumes if v["name"].startswith(podspecs.TOKEN_VOLUME_PREFIX)
    ]
    volume = (
        token_volumes[0]
        if token_volumes
        else f"{podspecs.TOKEN_VOLUME_PREFIX}{server.chance.generate_suffix()}"
    )
    mount = Obj(name=volume, readOnly=True, mountPath=TOKEN_PATH)
    changed: dict[str, Any] = {}
    for field in ("initContainers", "containers"):
        containers = spec.get(field) or ()
        if not all(map(_has_token, containers)):
            changed[field] = Arr(
                [
                    container if _has_token(container) else _add_volume_mount(container, mount)
                    for container in containers
                ]
            )
    if changed and not token_volumes:
        changed["volumes"] = Arr([*volumes, Obj(name=volume, projected=TOKEN_FILES)])
    return changed


@memoize_by_identity
def _has_token(container: Obj) -> bool:
    """Check whether a container already has a mount at the token path."""
    return any(
        mount.get("mountPath") == TOKEN_PATH for mount in container.get("volumeMounts") or ()
    )


def _add_volume_mount(container: Obj, mount: Obj) -> Obj:
    return Obj(container, volumeMounts=Arr([*(container.get("volumeMounts") or ()), mount]))


def admit_priority(server: APIServer, route: Route, obj: Obj, user: str) -> Obj:
    """Resolve a pod's priority class to a numeric priority."""
    spec = obj["spec"]
    name = spec.get("priorityClassName")
    policy = "PreemptLowerPriority"
    if name:
        priority_class = server.get_cached_object("/registry/priorityclasses/", name)
        if priority_class is None:
            error = errors.new_forbidden(
                route.kind, get_display_name(obj), f"no PriorityClass with name {name} was found"
            )
            raise RetryAdmission(error) if name.startswith("system-") else error
    else:
        classes = server.caches["/registry/priorityclasses/"].objects.values()
        marked = [candidate for candidate in classes if candidate.get("globalDefault")]
        priority_class = min(marked, key=name_of) if marked else None
    value = 0
    changed: dict[str, Any] = {}
    if priority_class is not None:
        value, policy = priority_class["value"], priority_class.get("preemptionPolicy") or policy
        changed["priorityClassName"] = name_of(priority_class)
    specified = spec.get("priority")
    if specified is not None and specified != value:
        raise errors.new_forbidden(
            route.kind,
            get_display_name(obj),
            f"the integer value of priority ({specified}) must not be provided in pod spec; "
            f"priority admission controller computed {value} from the given PriorityClass name",
        )
    changed |= {"priority": value, "preemptionPolicy": spec.get("preemptionPolicy") or policy}
    return Obj(obj, spec=Obj(spec, **changed))


def admit_limit_ranger(server: APIServer, pending: PendingRequest, obj: Obj) -> Obj:
    """Apply the default requests and limits of the namespace's LimitRanges."""
    for actor, limit_range in _list_limit_ranges(server, pending):
        pending.progress.enter(Stage.MUTATING, actor)
        obj = limitranger.apply_default_resources(obj, [limit_range])
        pending.progress.leave(obj)
    return obj


def _list_limit_ranges(server: APIServer, pending: PendingRequest) -> list[tuple[Actor, Obj]]:
    if "LimitRanger" in server.left_out:
        return []
    ranges = server.caches["/registry/limitranges/"].list_objects(pending.route.namespace)
    return [(Actor("LimitRanger", "LimitRange", name_of(one)), one) for one in ranges]


def admit_runtime_class(server: APIServer, route: Route, obj: Obj, user: str) -> Obj:
    """Apply the overhead and scheduling constraints of a pod's RuntimeClass."""
    name = obj["spec"].get("runtimeClassName")
    if not name:
        if obj["spec"].get("overhead"):
            raise errors.new_forbidden(route.kind, get_display_name(obj), NO_OVERHEAD)
        return obj
    definition = server.get_cached_object("/registry/runtimeclasses/", name)
    if definition is None:
        text = f'pod rejected: RuntimeClass "{name}" not found'
        raise errors.new_forbidden(route.kind, get_display_name(obj), text)
    overhead = get(definition, "overhead", "podFixed")
    specified = obj["spec"].get("overhead")
    if specified and specified != overhead:
        text = "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead"
        raise errors.new_forbidden(
            route.kind, get_display_name(obj), text if overhead else NO_OVERHEAD
        )
    if overhead:
        obj = with_(obj, ("spec", "overhead"), overhead)
    return _set_scheduling(route, obj, definition.get("scheduling") or EMPTY)


def _set_scheduling(route: Route, obj: Obj, scheduling: Obj) -> Obj:
    """Merge a RuntimeClass's node selector and tolerations into a pod."""
    own = get(obj, "spec", "nodeSelector", default=EMPTY)
    selector = scheduling.get("nodeSelector") or EMPTY
    for key, value in selector.items():
        if key in own and own[key] != value:
            text = (
                f"conflict: runtimeClass.scheduling.nodeSelector[{key}] = {value}; "
                f"pod.spec.nodeSelector[{key}] = {own[key]}"
            )
            raise errors.new_forbidden(route.kind, get_display_name(obj), text)
    if selector:
        obj = with_(obj, ("spec", "nodeSelector"), freeze({**own, **selector}))
    existing = get(obj, "spec", "tolerations", default=NOTHING)
    more = [item for item in scheduling.get("tolerations") or NOTHING if item not in existing]
    return with_(obj, ("spec", "tolerations"), [*existing, *more]) if more else obj


Plugin = Callable[["APIServer", Route, Any, str], Any]
POD_CREATION: tuple[tuple[Actor, Plugin], ...] = (
    (Actor("ServiceAccount"), admit_service_account),
    (Actor("Priority"), admit_priority),
    (Actor("DefaultTolerationSeconds"), add_default_tolerations),
    (Actor("RuntimeClass"), admit_runtime_class),
)
POD_UPDATE: tuple[tuple[Actor, Plugin], ...] = (
    (Actor("DefaultTolerationSeconds"), add_default_tolerations),
)
NAMESPACE_LIFECYCLE, POD_SECURITY = Actor("NamespaceLifecycle"), Actor("PodSecurity")
# The kind from which a plugin takes its values, and the pod's field that names the object.
CLASSES = {
    "Priority": ("PriorityClass", "priorityClassName"),
    "RuntimeClass": ("RuntimeClass", "runtimeClassName"),
}


def admit(server: APIServer, pending: PendingRequest, route: Route, obj: Obj) -> Obj:
    """Run the applicable mutating plugins, and return the object."""
    progress, user = pending.progress, pending.request.user
    if "NamespaceLifecycle" not in server.left_out or "NamespaceExists" in server.added:
        progress.enter(Stage.MUTATING, NAMESPACE_LIFECYCLE)
        admit_namespace_lifecycle(server, route, obj, user)
        progress.leave()
    if server.added:
        obj = enabled_plugins.run_optional_plugins(server, progress, route, obj)
    # Validation rejects a pod without a spec later.
    if route.kind.kind == "Pod" and route.verb != "delete" and obj.get("spec"):
        if route.verb == "create" or route.subresource == "resize":
            obj = admit_limit_ranger(server, pending, obj)
        if not route.subresource:
            obj = _admit_pod(server, pending, route, obj)
    progress.complete(Stage.MUTATING)
    return obj


def _admit_pod(server: APIServer, pending: PendingRequest, route: Route, pod: Obj) -> Obj:
    for actor, plugin in POD_CREATION if route.verb == "create" else POD_UPDATE:
        if actor.part in server.left_out:
            continue
        pending.progress.enter(Stage.MUTATING, actor)
        pod = plugin(server, route, pod, pending.request.user)
        kind, field = CLASSES.get(actor.part, ("", ""))
        name = pod["spec"].get(field)
        # The classes of the system's pods exist in every cluster.
        is_custom = name and not name.startswith("system-")
        source = Actor(actor.part, kind, name) if is_custom else actor
        pending.progress.add(Stage.MUTATING, source, pod)
    return pod


# Validating plugins, which run after object validation.


def validate_admission(
    server: APIServer,
    pending: PendingRequest,
    kind: Kind,
    operation: str,
    obj: Obj | None,
    old: Obj | None,
) -> None:
    """Run the built-in plugins, then policies and webhooks, and last of all the quotas.

    Raises ApiError, or `WebhookCallNeeded`.
    """
    plugins.run_validating_plugins(server, pending, kind, operation, obj, old)
    counted = obj if obj is not None and _needs_quota(server, pending.route, obj, old) else None
    # Before 0.11.0, an update of a Service or a claim was counted first.
    if counted and old and kind.kind != "Pod" and not use_correction(since=(0, 11)):
        _check_quotas(server, pending, counted, old)
        counted = None
    try:
        if obj is not None:
            _check_object(server, pending, obj, old)
    except errors.ApiError:
        # Before 0.11.0, webhooks were called first, which changes the names of later pods.
        if matching.has_dynamic_admission(server) and not use_correction(since=(0, 11)):
            dynamic.run_validating_admission(server, pending, kind, operation, obj, old)
        raise
    dynamic.run_validating_admission(server, pending, kind, operation, obj, old)
    if counted:
        _check_quotas(server, pending, counted, old)
    pending.progress.complete(Stage.VALIDATING)


def _check_object(server: APIServer, pending: PendingRequest, obj: Obj, old: Obj | None) -> None:
    """Run LimitRanger, PodSecurity and PersistentVolumeClaimResize."""
    kind, subresource = pending.route.kind, pending.route.subresource
    if kind.kind == "Pod" and old is not None:
        if subresource == "resize" and not _is_being_deleted(old):
            _check_limit_ranges(server, pending, obj)
        if podsecurity.is_significant_update(subresource, old, obj):
            _check_pod_security(server, pending, obj)
        return
    if subresource:
        return
    if kind.kind == "Namespace":
        _check_namespace_labels(server, pending, obj)
        return
    is_claim = kind.kind == "PersistentVolumeClaim"
    if (is_claim or kind.kind == "Pod") and (old is None or not _is_being_deleted(old)):
        _check_limit_ranges(server, pending, obj)
    if is_claim and old is not None and "PersistentVolumeClaimResize" not in server.left_out:
        _check_claim_resize(server, pending, obj)
    _check_pod_security(server, pending, obj)


def _needs_quota(server: APIServer, route: Route, obj: Obj, old: Obj | None) -> bool:
    """Check whether a write can increase the usage in a namespace that has a quota."""
    kind = route.kind
    if route.subresource:
        can_increase = route.subresource == "resize"
    elif old is None:
        can_increase = kind.namespaced
    elif kind.kind == "Pod":
        # Setting a deadline moves the pod into the quota scope Terminating.
        can_increase = _has_deadline(old) != _has_deadline(obj)
    else:
        can_increase = (kind.group, kind.kind) in plugins.QUOTA_CHECKED_ON_UPDATE
    if not can_increase or "ResourceQuota" in server.left_out:
        return False
    return bool(server.caches["/registry/resourcequotas/"].list_objects(route.namespace))


def _is_being_deleted(obj: Obj) -> bool:
    return bool(get(obj, "metadata", "deletionTimestamp"))


def _has_deadline(pod: Obj) -> bool:
    return get(pod, "spec", "activeDeadlineSeconds") is not None


def _check_limit_ranges(server: APIServer, pending: PendingRequest, obj: Obj) -> None:
    for actor, limit_range in _list_limit_ranges(server, pending):
        _reject_or_pass(pending, obj, actor, limitranger.check_limits(obj, [limit_range]))


def _check_quotas(server: APIServer, pending: PendingRequest, obj: Obj, old: Obj | None) -> None:
    if problem := resourcequota.check_quotas(server, pending, obj, old):
        raise errors.new_forbidden(pending.route.kind, name_of(obj), problem)


def _check_claim_resize(server: APIServer, pending: PendingRequest, obj: Obj) -> None:
    """Allow a claim to grow only if its StorageClass permits volume expansion."""
    old_claim = pending.current[0] if pending.current is not None else obj
    sizes = [
        get(o, "spec", "resources", "requests", "storage", default="0") for o in (old_claim, obj)
    ]
    if quantity.compare(sizes[1], sizes[0]) <= 0:
        return
    name = get(obj, "spec", "storageClassName", default="")
    storage_class = server.get_cached_object("/registry/storageclasses/", name) if name else None
    problem = ""
    if storage_class is None or not storage_class.get("allowVolumeExpansion"):
        problem = (
            "only dynamically provisioned pvc can be resized and the storageclass that provisions "
            "the pvc must support resize"
        )
    _reject_or_pass(pending, obj, Actor("PersistentVolumeClaimResize"), problem)


def _reject_or_pass(pending: PendingRequest, obj: Obj, actor: Actor, problem: str) -> None:
    pending.progress.enter(Stage.VALIDATING, actor)
    if problem:
        raise errors.new_forbidden(pending.route.kind, name_of(obj), problem)
    pending.progress.leave()


def _check_pod_security(server: APIServer, pending: PendingRequest, obj: Obj) -> None:
    """Enforce the namespace's Pod Security level on pods, and warn about pod templates."""
    kind = pending.route.kind.kind
    pod = kind == "Pod"
    has_template = kind in TEMPLATES and pending.door != "scale"
    if "PodSecurity" in server.left_out or not (pod or has_template):
        return
    namespace = server.get_cached_object("/registry/namespaces/", pending.route.namespace) or EMPTY
    spec = obj.get("spec") if pod else get(obj, *TEMPLATES[kind])
    if not spec:
        return
    annotations = (
        get(obj if pod else get(obj, *TEMPLATES[kind][:-1]), "metadata", "annotations") or EMPTY
    )
    if pod:
        level, version = podsecurity.get_level_and_version(namespace, "enforce")
        violations = podsecurity.find_violations(spec, level, version, annotations)
        text = (
            f'violates PodSecurity "{level}:{version}": {", ".join(violations)}'
            if violations
            else ""
        )
        _reject_or_pass(pending, obj, POD_SECURITY, text)
    warned, version = podsecurity.get_level_and_version(namespace, "warn")
    violations = podsecurity.find_violations(spec, warned, version, annotations)
    if violations:
        pending.warn(f'would violate PodSecurity "{warned}:{version}": {", ".join(violations)}')


TEMPLATE = ("spec", "template", "spec")
TEMPLATES: dict[str, tuple[str, ...]] = {
    "Deployment": TEMPLATE,
    "ReplicaSet": TEMPLATE,
    "StatefulSet": TEMPLATE,
    "DaemonSet": TEMPLATE,
    "Job": TEMPLATE,
    "ReplicationController": TEMPLATE,
    "CronJob": ("spec", "jobTemplate", *TEMPLATE),
    "PodTemplate": ("template", "spec"),
}


def _check_namespace_labels(server: APIServer, pending: PendingRequest, obj: Obj) -> None:
    """Validate a namespace's Pod Security labels and warn about pods that violate a new level."""
    if "PodSecurity" in server.left_out:
        return
    problems = list(podsecurity.validate_labels(get(obj, "metadata", "labels", default=EMPTY)))
    if problems:
        pending.progress.enter(Stage.VALIDATING, POD_SECURITY)
        raise errors.new_invalid(pending.route.kind, name_of(obj), problems)
    level, version = podsecurity.get_level_and_version(obj, "enforce")
    old = server.get_cached_object("/registry/namespaces/", name_of(obj)) or EMPTY
    old_level, old_version = podsecurity.get_level_and_version(old, "enforce")
    is_stricter = podsecurity.LEVELS.index(level) > podsecurity.LEVELS.index(old_level)
    if pending.route.verb == "create" or (version == old_version and not is_stricter):
        return
    violations: dict[str, list[str]] = {}
    for pod in server.caches["/registry/pods/"].list_objects(name_of(obj)):
        pod_violations = podsecurity.find_violations(
            pod["spec"], level, version, annotations_of(pod)
        )
        if pod_violations:
            text = ", ".join(row.partition(" (")[0] for row in pod_violations)
            violations.setdefault(text, []).append(name_of(pod))
    if violations:
        pending.warn(
            f'existing pods in namespace "{name_of(obj)}" violate the new PodSecurity enforce '
            f'level "{level}:{version}"'
        )
    for text, names in sorted(violations.items(), key=lambda row: row[1]):
        first, more = min(names), len(names) - 1
        others = f" (and {more} other pod{'s' if more > 1 else ''})" if more else ""
        pending.warn(f"{first}{others}: {text}")
