"""Authentication and authorization: tokens, anonymous users, RBAC, impersonation and reviews."""

from __future__ import annotations

import pytest

from kubelab import Cluster
from kubelab.api.client.user import make_request

RBAC = "/apis/rbac.authorization.k8s.io/v1"
AUTHN = "/apis/authentication.k8s.io/v1"
AUTHZ = "/apis/authorization.k8s.io/v1"
GROUP = "rbac.authorization.k8s.io"
FORBIDDEN = 'is forbidden: User "jane" cannot'


@pytest.fixture(scope="module")
def settled() -> Cluster:
    cluster = Cluster(nodes=1, dns=False)
    cluster.settle()
    return cluster


@pytest.fixture
def c(settled) -> Cluster:
    return settled.fork()


def as_user(cluster, user, method, path, body=None, *groups):
    """Send a request as the given user."""
    headers = {"Impersonate-User": user}
    if groups:
        headers["Impersonate-Group"] = "\n".join(groups)
    return cluster.request(method, path, body, headers)


def grant(cluster, role, user, kind="User", namespace="default"):
    """Bind a ClusterRole to a subject in a namespace."""
    subject = {"kind": kind, "name": user}
    subject |= {"namespace": "default"} if kind == "ServiceAccount" else {"apiGroup": GROUP}
    answer = cluster.request(
        "POST",
        f"{RBAC}/namespaces/{namespace}/rolebindings",
        {
            "metadata": {"name": f"{role}-{user}"},
            "roleRef": {"apiGroup": GROUP, "kind": "ClusterRole", "name": role},
            "subjects": [subject],
        },
    )
    assert answer.status == 201, answer.message


def token(cluster, **spec) -> str:
    """Return a token for the default service account."""
    path = "/api/v1/namespaces/default/serviceaccounts/default/token"
    answer = cluster.request("POST", path, {"spec": spec})
    assert answer.status == 201, answer.message
    return answer.body["status"]["token"]


def with_token(cluster, text, method="GET", path="/api/v1/namespaces/default/pods", body=None):
    """Send a request with a bearer token."""
    return cluster.request(method, path, body, {"Authorization": f"Bearer {text}"})


@pytest.mark.parametrize(
    ("path", "words"),
    [
        (
            "/api/v1/pods",
            f'pods {FORBIDDEN} list resource "pods" in API group "" at the cluster scope',
        ),
        (
            "/api/v1/namespaces/shop/pods/x/log",
            f'pods "x" {FORBIDDEN} get resource "pods/log" in API group "" in the namespace "shop"',
        ),
        (
            "/apis/apps/v1/namespaces/shop/deployments/web",
            f'deployments.apps "web" {FORBIDDEN} get resource "deployments" in API group "apps" '
            'in the namespace "shop"',
        ),
        ("/metrics", 'forbidden: User "jane" cannot get path "/metrics"'),
    ],
)
def test_forbidden_error_names_the_user_verb_and_resource(c, path, words):
    answer = as_user(c, "jane", "GET", path)
    assert (answer.status, answer.reason, answer.message) == (403, "Forbidden", words)


@pytest.mark.parametrize(
    ("path", "anonymous", "known"),
    [
        ("/version", 200, 200),
        ("/healthz", 200, 200),
        ("/api", 403, 200),
        ("/apis", 403, 200),
        ("/api/v1/nodes", 403, 403),
    ],
)
def test_health_is_public_and_discovery_needs_authentication(c, path, anonymous, known):
    nobody = c.ask(make_request("GET", path, None, {}, ""))
    assert (nobody.status, as_user(c, "jane", "GET", path).status) == (anonymous, known)


def test_unknown_token_is_401(c):
    answer = with_token(c, "wrong", path="/version")
    assert (answer.status, answer.reason, answer.message) == (401, "Unauthorized", "Unauthorized")


def test_token_has_exactly_the_permissions_of_its_service_account(c):
    text = token(c)
    refused = with_token(c, text)
    assert 'User "system:serviceaccount:default:default" cannot list' in refused.message
    grant(c, "view", "default", "ServiceAccount")
    assert with_token(c, text).status == 200
    assert with_token(c, text, "POST", body={"kind": "Pod"}).status == 403


def test_token_is_invalid_after_expiry_or_account_deletion(c):
    text = token(c, expirationSeconds=600)
    grant(c, "view", "default", "ServiceAccount")
    twin = c.fork()
    assert with_token(c, text).status == 200
    c.run(601)
    assert with_token(c, text).status == 401
    twin.delete("ServiceAccount", "default")
    twin.settle()
    assert with_token(twin, text).status == 401


def test_token_lifetime_below_ten_minutes_is_rejected(c):
    path = "/api/v1/namespaces/default/serviceaccounts/default/token"
    answer = c.request("POST", path, {"spec": {"expirationSeconds": 10}})
    assert answer.status == 422
    assert "may not specify a duration less than 10 minutes" in answer.message


def test_tampered_token_is_rejected(c):
    head, claims, signature = token(c).split(".")
    flipped = claims[:-2] + ("A" if claims[-2] != "A" else "B") + claims[-1]
    assert with_token(c, f"{head}.{flipped}.{signature}").status == 401


def test_impersonation_requires_the_impersonate_verb(c):
    text = token(c)
    headers = {"Authorization": f"Bearer {text}", "Impersonate-User": "jane"}
    answer = c.request("GET", "/api/v1/pods", None, headers)
    assert answer.message == (
        'users "jane" is forbidden: User "system:serviceaccount:default:default" cannot '
        'impersonate resource "users" in API group "" at the cluster scope'
    )


def test_permissions_of_the_view_edit_and_admin_roles(c):
    paths = {
        "pods": ("GET", "/api/v1/namespaces/default/pods"),
        "secrets": ("GET", "/api/v1/namespaces/default/secrets"),
        "roles": ("GET", f"{RBAC}/namespaces/default/roles"),
    }
    for role, seen in (("view", "pods"), ("edit", "pods secrets"), ("admin", "pods secrets roles")):
        grant(c, role, f"user-{role}")
        allowed = [n for n, p in paths.items() if as_user(c, f"user-{role}", *p).status == 200]
        assert allowed == seen.split()


def test_aggregated_role_picks_up_new_rules(c):
    grant(c, "view", "jane")
    path = f"{RBAC}/namespaces/default/roles"
    assert as_user(c, "jane", "GET", path).status == 403
    labels = {f"{GROUP}/aggregate-to-view": "true"}
    rules = [{"verbs": ["list"], "apiGroups": [GROUP], "resources": ["roles"]}]
    more = {"metadata": {"name": "more", "labels": labels}, "rules": rules}
    assert c.request("POST", f"{RBAC}/clusterroles", more).status == 201
    c.settle()
    assert as_user(c, "jane", "GET", path).status == 200


def test_privilege_escalation_is_prevented(c):
    grant(c, "admin", "jane")

    def role(name, verb, resource):
        rules = [{"verbs": [verb], "apiGroups": [""], "resources": [resource]}]
        body = {"metadata": {"name": name}, "rules": rules}
        return as_user(c, "jane", "POST", f"{RBAC}/namespaces/default/roles", body)

    assert role("reader", "get", "pods").status == 201
    refused = role("nodes", "get", "nodes")
    assert refused.status == 403
    assert refused.message == (
        'roles.rbac.authorization.k8s.io "nodes" is forbidden: user "jane" '
        '(groups=["system:authenticated"]) is attempting to grant RBAC permissions not currently '
        'held:\n{APIGroups:[""], Resources:["nodes"], Verbs:["get"]}'
    )


def test_self_subject_review_returns_the_user_and_groups(c):
    answer = as_user(c, "jane", "POST", f"{AUTHN}/selfsubjectreviews", {}, "devs", "ops")
    assert answer.status == 201
    info = answer.body["status"]["userInfo"]
    assert info == {"username": "jane", "groups": ["devs", "ops", "system:authenticated"]}


def test_subject_access_review_names_the_allowing_binding(c):
    grant(c, "view", "jane")

    def review(verb):
        wanted = {"verb": verb, "resource": "pods", "namespace": "default"}
        spec = {"user": "jane", "resourceAttributes": wanted}
        return c.request("POST", f"{AUTHZ}/subjectaccessreviews", {"spec": spec}).body["status"]

    assert review("list") == {
        "allowed": True,
        "reason": 'RBAC: allowed by RoleBinding "default/view-jane" of ClusterRole "view" to User '
        '"jane"',
    }
    assert review("delete") == {"allowed": False}


def test_token_review_returns_the_user_or_an_error(c):
    good = c.request("POST", f"{AUTHN}/tokenreviews", {"spec": {"token": token(c)}})
    status = good.body["status"]
    assert (status["authenticated"], status["user"]["username"]) == (
        True,
        "system:serviceaccount:default:default",
    )
    bad = c.request("POST", f"{AUTHN}/tokenreviews", {"spec": {"token": "no"}})
    assert "authenticated" not in bad.body["status"]
    assert bad.body["status"]["error"] == "invalid bearer token"
    spec = {"token": token(c), "audiences": ["vault"]}
    other = c.request("POST", f"{AUTHN}/tokenreviews", {"spec": spec})
    assert other.body["status"]["error"] == (
        "[invalid bearer token, token audiences "
        '["https://kubernetes.default.svc.cluster.local"] is invalid for the target audiences '
        '["vault"]]'
    )


def test_reviews_must_have_no_name_and_a_matching_namespace(c):
    wanted = {"verb": "get", "resource": "pods"}
    spec = {"user": "jane", "resourceAttributes": wanted}
    local = f"{AUTHZ}/namespaces/default/localsubjectaccessreviews"
    for path, metadata, words in (
        (f"{AUTHZ}/subjectaccessreviews", {"name": "x"}, "metadata: Invalid value: "),
        (local, {}, "spec.resourceAttributes.namespace: Invalid value: "),
    ):
        answer = c.request("POST", path, {"metadata": metadata, "spec": spec})
        assert answer.status == 422
        assert answer.message.startswith(f'.authorization.k8s.io "" is invalid: {words}')


def test_trace_records_the_user_and_the_allowing_binding(c):
    grant(c, "view", "jane")
    as_user(c, "jane", "GET", "/api/v1/namespaces/default/pods")
    event = next(e for e in reversed(c.trace) if e.verb == "request")
    assert event.detail["impersonates"] == "jane"
    assert "view-jane" in event.detail["authorized_by"]


def test_request_gets_the_first_matching_flow_schema(c):
    flow = "/apis/flowcontrol.apiserver.k8s.io/v1"

    def schema(user, path, *groups):
        headers = as_user(c, user, "GET", path, None, *groups).headers
        uids = (
            headers["X-Kubernetes-Pf-Flowschema-Uid"],
            headers["X-Kubernetes-Pf-Prioritylevel-Uid"],
        )
        found = []
        for kind, uid in zip(("flowschemas", "prioritylevelconfigurations"), uids, strict=True):
            items = c.request("GET", f"{flow}/{kind}").body["items"]
            found += [item["metadata"]["name"] for item in items if item["metadata"]["uid"] == uid]
        return found

    pods = "/api/v1/namespaces/default/pods"
    assert schema("boss", pods, "system:masters") == ["exempt", "exempt"]
    assert schema("jane", pods) == ["global-default", "global-default"]
    assert schema("jane", "/healthz") == ["probes", "exempt"]
    account = "system:serviceaccount:kube-system:x"
    assert schema(account, pods) == ["kube-system-service-accounts", "workload-high"]
    rule = {"verbs": ["*"], "apiGroups": [""], "resources": ["pods"], "namespaces": ["default"]}
    subject = {"kind": "User", "user": {"name": "jane"}}
    own = {
        "priorityLevelConfiguration": {"name": "system"},
        "matchingPrecedence": 50,
        "rules": [{"subjects": [subject], "resourceRules": [rule]}],
    }
    assert c.request("POST", f"{flow}/flowschemas", {"metadata": {"name": "mine"}, "spec": own}).ok
    assert schema("jane", pods) == ["mine", "system"]
    assert schema("joe", pods) == ["global-default", "global-default"]
