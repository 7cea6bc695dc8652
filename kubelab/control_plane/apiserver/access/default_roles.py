"""The default RBAC roles and bindings of a new cluster.

Each rule is written as `verbs | groups | resources`, with `-` for the core group, or as `verbs |
paths` for non-resource URLs. The API server creates all of them if none exist, and
`role_reconciliation.py` restores them on later starts. Controller roles are in
`controller_roles.py`, and add-on roles are in `addon_roles.py`.

Upstream: plugin/pkg/auth/authorizer/rbac/bootstrappolicy/policy.go.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from typing import Any

from kubelab.api.objects import Obj, freeze, name_of, namespace_of
from kubelab.api.rbac.rule_resolver import PREFIXES
from kubelab.control_plane.apiserver.access import addon_roles, controller_roles

GROUP = "rbac.authorization.k8s.io"
VERSION = f"{GROUP}/v1"
READ = "get list watch"
WRITE = "create delete deletecollection patch update"
ALL = "create delete deletecollection get list patch update watch"
AUTHENTICATED, UNAUTHENTICATED = "system:authenticated", "system:unauthenticated"
EVENTS = "create patch update | - events.k8s.io | events"

_VIEW = (
    f"{READ} | - | configmaps endpoints persistentvolumeclaims persistentvolumeclaims/status pods "
    "replicationcontrollers replicationcontrollers/scale serviceaccounts services services/status",
    f"{READ} | - | bindings events limitranges namespaces/status pods/log pods/status "
    "replicationcontrollers/status resourcequotas resourcequotas/status",
    f"{READ} | - | namespaces",
    f"{READ} | discovery.k8s.io | endpointslices",
    f"{READ} | apps | controllerrevisions daemonsets daemonsets/status deployments "
    "deployments/scale deployments/status replicasets replicasets/scale replicasets/status "
    "statefulsets statefulsets/scale statefulsets/status",
    f"{READ} | autoscaling | horizontalpodautoscalers horizontalpodautoscalers/status",
    f"{READ} | batch | cronjobs cronjobs/status jobs jobs/status",
    f"{READ} | extensions | daemonsets daemonsets/status deployments deployments/scale "
    "deployments/status ingresses ingresses/status networkpolicies replicasets replicasets/scale "
    "replicasets/status replicationcontrollers/scale",
    f"{READ} | policy | poddisruptionbudgets poddisruptionbudgets/status",
    f"{READ} | networking.k8s.io | ingresses ingresses/status networkpolicies",
    f"{READ} | resource.k8s.io | resourceclaims resourceclaims/status resourceclaimtemplates",
)
_EDIT = (
    f"{READ} | - | pods/attach pods/exec pods/portforward pods/proxy secrets services/proxy",
    "impersonate | - | serviceaccounts",
    f"{WRITE} | - | pods pods/attach pods/exec pods/portforward pods/proxy",
    "create | - | pods/eviction",
    f"{WRITE} | - | configmaps events persistentvolumeclaims replicationcontrollers "
    "replicationcontrollers/scale secrets serviceaccounts services services/proxy",
    "create | - | serviceaccounts/token",
    f"{WRITE} | apps | daemonsets deployments deployments/rollback deployments/scale replicasets "
    "replicasets/scale statefulsets statefulsets/scale",
    f"{WRITE} | autoscaling | horizontalpodautoscalers",
    f"{WRITE} | batch | cronjobs jobs",
    f"{WRITE} | extensions | daemonsets deployments deployments/rollback deployments/scale "
    "ingresses networkpolicies replicasets replicasets/scale replicationcontrollers/scale",
    f"{WRITE} | policy | poddisruptionbudgets",
    f"{WRITE} | networking.k8s.io | ingresses networkpolicies",
    f"{ALL} | coordination.k8s.io | leases",
    f"{WRITE} | resource.k8s.io | resourceclaims resourceclaimtemplates",
)
_ADMIN = (
    "create | authorization.k8s.io | localsubjectaccessreviews",
    f"{ALL} | {GROUP} | rolebindings roles",
)
_PUBLIC = "get | /healthz /livez /readyz /version /version/"

ROLES: dict[str, tuple[str, ...]] = {
    "cluster-admin": ("* | * | *", "* | *"),
    "system:discovery": (
        "get | /api /api/* /apis /apis/* /healthz /livez /openapi /openapi/* /readyz /version "
        "/version/",
    ),
    "system:monitoring": (
        "get | /healthz /healthz/* /livez /livez/* /metrics /metrics/slis /readyz /readyz/*",
    ),
    "system:basic-user": (
        "create | authorization.k8s.io | selfsubjectaccessreviews selfsubjectrulesreviews",
        "create | authentication.k8s.io | selfsubjectreviews",
    ),
    "system:public-info-viewer": (_PUBLIC,),
    "system:aggregate-to-admin": _ADMIN,
    "system:aggregate-to-edit": _EDIT,
    "system:aggregate-to-view": _VIEW,
    "system:heapster": (f"{READ} | - | events namespaces nodes pods",
                        f"{READ} | extensions | deployments"),
    "system:node": (
        "create | authentication.k8s.io | tokenreviews",
        "create | authorization.k8s.io | localsubjectaccessreviews subjectaccessreviews",
        f"{READ} | - | services", f"create {READ} | - | nodes", "patch update | - | nodes/status",
        "patch update | - | nodes", "create patch update | - | events", f"{READ} | - | pods",
        "create delete | - | pods",
        "patch update | - | pods/status", "create | - | pods/eviction",
        f"{READ} | - | configmaps secrets", "get | - | persistentvolumeclaims persistentvolumes",
        "get | - | endpoints", f"create {READ} | certificates.k8s.io | certificatesigningrequests",
        "create delete get patch update | coordination.k8s.io | leases",
        "get | storage.k8s.io | volumeattachments", "create | - | serviceaccounts/token",
        "get patch update | - | persistentvolumeclaims/status",
        f"{READ} | storage.k8s.io | csidrivers",
        "create delete get patch update | storage.k8s.io | csinodes",
        f"{READ} | node.k8s.io | runtimeclasses", "get | resource.k8s.io | resourceclaims",
        "deletecollection | resource.k8s.io | resourceslices", "get | - | serviceaccounts",
    ),
    "system:node-problem-detector": ("get | - | nodes", "patch | - | nodes/status", EVENTS),
    "system:kubelet-api-admin": (
        f"{READ} | - | nodes", "proxy | - | nodes",
        "* | - | nodes/configz nodes/healthz nodes/log nodes/metrics nodes/pods nodes/proxy "
        "nodes/stats",
    ),
    "system:node-bootstrapper": (
        f"create {READ} | certificates.k8s.io | certificatesigningrequests",
    ),
    "system:auth-delegator": (
        "create | authentication.k8s.io | tokenreviews",
        "create | authorization.k8s.io | subjectaccessreviews",
    ),
    "system:kube-aggregator": (f"{READ} | - | endpoints services",),
    "system:kube-controller-manager": (
        EVENTS, "create | coordination.k8s.io | leases",
        "get update | coordination.k8s.io | leases | kube-controller-manager",
        "create | - | secrets serviceaccounts", "delete | - | secrets",
        "get | - | configmaps namespaces secrets serviceaccounts",
        "update | - | secrets serviceaccounts", "create | authentication.k8s.io | tokenreviews",
        "create | authorization.k8s.io | subjectaccessreviews", "list watch | * | *",
        "create | - | serviceaccounts/token",
    ),
    "system:kube-scheduler": (
        EVENTS, "create | coordination.k8s.io | leases",
        "get list update watch | coordination.k8s.io | leases | kube-scheduler",
        f"{ALL} | coordination.k8s.io | leasecandidates", f"{READ} | - | nodes",
        f"delete {READ} | - | pods", "create | - | bindings pods/binding",
        "patch update | - | pods/status", f"{READ} | - | replicationcontrollers services",
        f"{READ} | apps extensions | replicasets", f"{READ} | apps | statefulsets",
        f"{READ} | policy | poddisruptionbudgets",
        f"{READ} | - | persistentvolumeclaims persistentvolumes",
        "create | authentication.k8s.io | tokenreviews",
        "create | authorization.k8s.io | subjectaccessreviews",
        f"{READ} | storage.k8s.io | csinodes", f"{READ} | storage.k8s.io | volumeattachments",
        f"{READ} | - | namespaces", f"{READ} | storage.k8s.io | csidrivers",
        f"{READ} | storage.k8s.io | csistoragecapacities",
        f"{READ} | resource.k8s.io | deviceclasses",
        "get list patch update watch | resource.k8s.io | resourceclaims",
        "get list patch update watch | resource.k8s.io | resourceclaims/status",
        "get list patch update watch | - | pods/finalizers",
        f"{READ} | resource.k8s.io | resourceslices",
    ),
    "system:kube-dns": ("list watch | - | endpoints services",),
    "system:persistent-volume-provisioner": (
        f"create delete {READ} | - | persistentvolumes",
        "get list update watch | - | persistentvolumeclaims",
        f"{READ} | storage.k8s.io | storageclasses",
        "watch | - | events", EVENTS,
    ),
    "system:volume-scheduler": (
        "get list patch update watch | - | persistentvolumes",
        f"{READ} | storage.k8s.io | storageclasses",
        "get list patch update watch | - | persistentvolumeclaims",
    ),
    "system:node-proxier": (
        "list watch | - | endpoints services", f"{READ} | - | nodes", EVENTS,
        "list watch | networking.k8s.io | servicecidrs",
        "list watch | discovery.k8s.io | endpointslices",
    ),
    "system:service-account-issuer-discovery": (
        "get | /.well-known/openid-configuration /.well-known/openid-configuration/ "
        "/openid/v1/jwks /openid/v1/jwks/",
    ),
    **{
        f"system:certificates.k8s.io:{signer}-approver": (
            f"approve | certificates.k8s.io | signers | kubernetes.io/{signer}",
        )
        for signer in ("kube-apiserver-client", "kube-apiserver-client-kubelet", "kubelet-serving",
                       "legacy-unknown")
    },
    "system:certificates.k8s.io:certificatesigningrequests:nodeclient": (
        "create | certificates.k8s.io | certificatesigningrequests/nodeclient",
    ),
    "system:certificates.k8s.io:certificatesigningrequests:selfnodeclient": (
        "create | certificates.k8s.io | certificatesigningrequests/selfnodeclient",
    ),
}  # fmt: skip
# Aggregated from the roles labeled `rbac.authorization.k8s.io/aggregate-to-NAME: true`.
AGGREGATED = {
    "admin": (*_EDIT, *_VIEW, *_ADMIN),
    "edit": (*_EDIT, *_VIEW),
    "view": _VIEW,
}
BINDINGS: dict[str, tuple[str, str, tuple[str, ...]]] = {
    # Each value is (role, subject kind, subject names).
    "cluster-admin": ("cluster-admin", "Group", ("system:masters",)),
    "system:monitoring": ("system:monitoring", "Group", ("system:monitoring",)),
    "system:discovery": ("system:discovery", "Group", (AUTHENTICATED,)),
    "system:basic-user": ("system:basic-user", "Group", (AUTHENTICATED,)),
    "system:public-info-viewer": (
        "system:public-info-viewer",
        "Group",
        (AUTHENTICATED, UNAUTHENTICATED),
    ),
    "system:node-proxier": ("system:node-proxier", "User", ("system:kube-proxy",)),
    "system:kube-controller-manager": (
        "system:kube-controller-manager",
        "User",
        ("system:kube-controller-manager",),
    ),
    "system:kube-dns": ("system:kube-dns", "ServiceAccount", ("kube-dns",)),
    "system:kube-scheduler": ("system:kube-scheduler", "User", ("system:kube-scheduler",)),
    "system:volume-scheduler": ("system:volume-scheduler", "User", ("system:kube-scheduler",)),
    "system:node": ("system:node", "", ()),
    "system:service-account-issuer-discovery": (
        "system:service-account-issuer-discovery",
        "Group",
        ("system:serviceaccounts",),
    ),
}
# kubeadm adds this binding for administrators.
BINDINGS["kubeadm:cluster-admins"] = ("cluster-admin", "Group", ("kubeadm:cluster-admins",))


def _parse_rule(text: str) -> dict[str, Any]:
    parts = [part.split() for part in text.split(" | ")]
    if len(parts) == 2:
        return {"verbs": parts[0], "nonResourceURLs": parts[1]}
    groups = ["" if group == "-" else group for group in parts[1]]
    rule = {"verbs": parts[0], "apiGroups": groups, "resources": parts[2]}
    return {**rule, "resourceNames": parts[3]} if len(parts) > 3 else rule


def _build_object(
    kind: str, name: str, labels: dict[str, str] | None = None, *, default: bool = True
) -> dict[str, Any]:
    metadata: dict[str, Any] = {"name": name}
    if default and not name.startswith("kubeadm:"):
        metadata["annotations"] = {"rbac.authorization.kubernetes.io/autoupdate": "true"}
        metadata["labels"] = {"kubernetes.io/bootstrapping": "rbac-defaults", **(labels or {})}
    return {"kind": kind, "apiVersion": VERSION, "metadata": metadata}


def get_default_role_rules(name: str) -> list[Obj]:
    """Return the rules of a default ClusterRole."""
    return [freeze(_parse_rule(rule)) for rule in ROLES[name]]


@lru_cache(maxsize=1)
def build_default_objects() -> tuple[Obj, ...]:
    """Return the default RBAC objects, without the fields that are set on creation."""
    manifests: list[dict[str, Any]] = []
    for name, rules in ROLES.items():
        target = name.removeprefix("system:aggregate-to-")
        labels = {f"{GROUP}/aggregate-to-{target}": "true"} if target != name else {}
        role = _build_object("ClusterRole", name, labels)
        manifests.append({**role, "rules": [_parse_rule(rule) for rule in rules]})
    above = {"view": "edit", "edit": "admin"}
    for name, rules in AGGREGATED.items():
        labels = {f"{GROUP}/aggregate-to-{above[name]}": "true"} if name in above else {}
        selector = {"matchLabels": {f"{GROUP}/aggregate-to-{name}": "true"}}
        role = _build_object("ClusterRole", name, labels)
        aggregation = {"clusterRoleSelectors": [selector]}
        manifests.append(
            {**role, "aggregationRule": aggregation, "rules": [_parse_rule(rule) for rule in rules]}
        )
    for name, (role_name, kind, names) in BINDINGS.items():
        binding = _build_object("ClusterRoleBinding", name)
        binding["roleRef"] = {"apiGroup": GROUP, "kind": "ClusterRole", "name": role_name}
        if names:
            binding["subjects"] = [_build_subject(kind, subject) for subject in names]
        manifests.append(binding)
    manifests += [
        *_build_controller_roles(),
        *_build_namespace_roles(),
        *_build_addon_roles(),
    ]
    return tuple(freeze(obj) for obj in manifests)


def _build_controller_roles() -> Iterator[dict[str, Any]]:
    """Yield each controller's ClusterRole and the binding to its service account."""
    for account, rules in controller_roles.CONTROLLERS.items():
        name = f"system:controller:{account}"
        yield {**_build_object("ClusterRole", name), "rules": [_parse_rule(rule) for rule in rules]}
        reference = {"apiGroup": GROUP, "kind": "ClusterRole", "name": name}
        subjects = [_build_subject("ServiceAccount", account)]
        yield {
            **_build_object("ClusterRoleBinding", name),
            "roleRef": reference,
            "subjects": subjects,
        }


def _build_namespace_roles() -> Iterator[dict[str, Any]]:
    """Yield the default roles of the system namespaces and their bindings."""
    for namespace, name, rules in controller_roles.ROLES:
        role = _build_object("Role", name)
        role["metadata"]["namespace"] = namespace
        yield {**role, "rules": [_parse_rule(rule) for rule in rules]}
    for namespace, name, role_name, users, accounts in controller_roles.BINDINGS:
        binding = _build_object("RoleBinding", name)
        binding["metadata"]["namespace"] = namespace
        reference = {"apiGroup": GROUP, "kind": "Role", "name": role_name}
        subjects = [_build_subject("User", user) for user in users.split()]
        subjects += [_build_subject("ServiceAccount", account) for account in accounts.split()]
        yield {**binding, "roleRef": reference, "subjects": subjects}


def _build_addon_roles() -> Iterator[dict[str, Any]]:
    """Yield the add-on roles and their bindings."""
    for name, rules in addon_roles.ROLES.items():
        yield {
            **_build_object("ClusterRole", name, default=False),
            "rules": [_parse_rule(r) for r in rules],
        }
    for name, (role, account) in addon_roles.BINDINGS.items():
        reference = {"apiGroup": GROUP, "kind": "ClusterRole", "name": role}
        subjects = [_build_subject("ServiceAccount", account)]
        head = _build_object("ClusterRoleBinding", name, default=False)
        yield {**head, "roleRef": reference, "subjects": subjects}
    metadata = {"name": "kube-proxy", "namespace": "kube-system"}
    proxy_rules = [_parse_rule(rule) for rule in addon_roles.PROXY_RULES]
    yield {"kind": "Role", "apiVersion": VERSION, "metadata": metadata, "rules": proxy_rules}
    reference = {"apiGroup": GROUP, "kind": "Role", "name": "kube-proxy"}
    subjects = [_build_subject("User", addon_roles.PROXY_USER)]
    head = {"kind": "RoleBinding", "apiVersion": VERSION, "metadata": metadata}
    yield {**head, "roleRef": reference, "subjects": subjects}


def build_service_accounts() -> Iterator[Obj]:
    """Yield the service accounts of the controllers and add-ons."""
    for name in (*controller_roles.ACCOUNTS, *addon_roles.ACCOUNTS):
        metadata = {"name": name, "namespace": "kube-system"}
        yield freeze({"kind": "ServiceAccount", "apiVersion": "v1", "metadata": metadata})


def _build_subject(kind: str, name: str) -> dict[str, str]:
    if kind == "ServiceAccount":
        return {"kind": kind, "name": name, "namespace": "kube-system"}
    return {"kind": kind, "apiGroup": GROUP, "name": name}


@lru_cache(maxsize=1)
def index_default_roles() -> Obj:
    """Return the default roles and bindings by storage key."""
    by_key = {}
    for obj in build_default_objects():
        if obj["kind"] in PREFIXES:
            name = f"{namespace_of(obj)}/{name_of(obj)}".lstrip("/")
            by_key[PREFIXES[obj["kind"]] + name] = obj
    return Obj(by_key)
