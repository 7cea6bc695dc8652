"""The two tables of admission plugins, the flags that switch them, and the requests that they see.

`admission_order.txt` has two lines that kube-apiserver 1.34.3 logs at startup. It had every plugin
enabled except EventRateLimit and ImagePolicyWebhook, which need a configuration.
"""

import json
from pathlib import Path

import pytest

from kubelab import Cluster, KubectlError, views
from kubelab.control_plane.apiserver.admission import chain
from kubelab.explain.records.passages import list_requests, read_passage
from kubelab.sim.records.passages import Stage

LOG = Path(__file__).with_name("admission_order.txt").read_text().splitlines()
# These also validate upstream, where they repeat a check that their mutating row has made.
ONLY_MUTATING = {"ServiceAccount", "AlwaysPullImages", "PodNodeSelector", "RuntimeClass"}
NOT_SIMULATED = {
    "ClusterTrustBundleAttest",
    "ExtendedResourceToleration",
    "LimitPodHardAntiAffinityTopology",
    "OwnerReferencesPermissionEnforcement",
    "PodTolerationRestriction",
}
LOGGED = [line.rpartition(" ")[2].rstrip(".").split(",") for line in LOG]
# This one is newer than the log. Its place is from pkg/kubeapiserver/options/plugins.go in 1.37.
LOGGED[1].insert(LOGGED[1].index("ValidatingAdmissionPolicy"), "PodResizeValidator")
EXPECTED_ROWS = [
    [name for name in LOGGED[0] if name not in NOT_SIMULATED],
    [name for name in LOGGED[1] if name not in NOT_SIMULATED | ONLY_MUTATING],
]
STORAGE = {"accessModes": ["ReadWriteOnce"]}
CLAIM = {**STORAGE, "resources": {"requests": {"storage": "1Gi"}}}
VOLUME = {**STORAGE, "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/data"}}
POLICY = """
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: keep}
spec:
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE]
      resources: [pods/eviction, serviceaccounts/token]
  validations:
  - expression: "false"
    messageExpression: "'no ' + request.kind.kind + ' ' + object.apiVersion + ' ' + request.name"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: keep}
spec: {policyName: keep, validationActions: [Deny]}
"""
SHORT_TOKENS = """
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: short}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [serviceaccounts/token]}
  reinvocationPolicy: Never
  mutations: [MUTATION]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: short}
spec: {policyName: short}
"""
PATCH = '[JSONPatch{op: "add", path: "/spec/expirationSeconds", value: 600}]'
CONFIGURATION = "Object{spec: Object.spec{expirationSeconds: 600}}"
DRAIN = "drain node-1 --pod-selector=run=web --force --timeout=8s"


def set_flags(c, enable=(), disable=()):
    server = c.world.components["apiserver-1"]
    server.admission_plugins, _ = chain.resolve_plugins(enable, disable)


def read_last(c):
    return read_passage(c, list_requests(c, len(c.trace))[-1])


def create(c, path, **fields):
    return c.request("POST", f"/api/v1/{path}", {"metadata": {"name": "a"}, **fields})


@pytest.fixture(scope="module")
def with_pod():
    c = Cluster(nodes=1, dns=False)
    c.settle()
    c.kubectl("run web --image=nginx")
    c.run(10)
    return c


def test_the_order_is_the_one_that_a_real_server_logs():
    tables = (chain.MUTATING, chain.VALIDATING)
    assert [[plugin.name for plugin in table] for table in tables] == EXPECTED_ROWS


def test_the_flags_report_the_plugins_that_are_not_simulated():
    unlogged = {"EventRateLimit", "ImagePolicyWebhook"}
    names = [*LOGGED[0], *LOGGED[1], *unlogged]
    assert chain.resolve_plugins(names, [])[1] == NOT_SIMULATED | unlogged


@pytest.mark.parametrize(
    ("plugin", "path", "spec", "field"),
    [
        (
            "StorageObjectInUseProtection",
            "namespaces/default/persistentvolumeclaims",
            CLAIM,
            ("metadata", "finalizers"),
        ),
        ("StorageObjectInUseProtection", "persistentvolumes", VOLUME, ("metadata", "finalizers")),
        ("TaintNodesByCondition", "nodes", {"unschedulable": True}, ("spec", "taints")),
    ],
)
def test_finalizers_and_taints_are_credited_to_their_plugin(c, plugin, path, spec, field):
    without = c.fork()
    assert create(c, path, spec=spec).body[field[0]][field[1]]
    steps = [one for one in read_last(c).steps if field in [row.path for row in one.changes]]
    assert [(one.stage, one.actor.part) for one in steps] == [(Stage.MUTATING, plugin)]
    set_flags(without, disable=[plugin])
    assert field[1] not in create(without, path, spec=spec).body[field[0]]


def test_disabling_a_plugin_disables_both_of_its_rows(c):
    set_flags(c, disable=["Priority"])
    for name in "ab":
        c.kubectl(f"create priorityclass {name} --value=1 --global-default")
    c.kubectl("run web --image=nginx")
    assert "priority" not in c.get("pod", "web")["spec"]


@pytest.mark.parametrize(
    ("plugin", "stage", "path", "status"),
    [
        ("DenyServiceExternalIPs", Stage.VALIDATING, "namespaces/default/services", 403),
        ("NamespaceExists", Stage.VALIDATING, "namespaces/missing/services", 404),
        ("AlwaysDeny", Stage.MUTATING, "namespaces/default/services", 403),
    ],
)
def test_an_optional_plugin_refuses_in_its_own_stage(c, plugin, stage, path, status):
    set_flags(c, enable=[plugin], disable=["NamespaceLifecycle"])
    spec = {"ports": [{"port": 80}], "externalIPs": ["192.0.2.1"]}
    assert create(c, path, spec=spec).status == status
    refusal = read_last(c).refusal
    assert (refusal.stage, refusal.actor.part) == (stage, plugin)


@pytest.mark.parametrize(
    ("command", "message"),
    [
        (DRAIN, "no Eviction policy/v1 web"),
        (f"{DRAIN} --dry-run=server", "no Eviction policy/v1 web"),
        ("create token default", "no TokenRequest authentication.k8s.io/v1 default"),
    ],
)
def test_a_policy_can_refuse_an_eviction_or_a_token(with_pod, command, message):
    c = with_pod.fork()
    c.apply(POLICY)
    c.run(1)
    with pytest.raises(KubectlError, match=message):
        c.kubectl(command)
    assert "deletionTimestamp" not in c.get("pod", "web")["metadata"]


@pytest.mark.parametrize(
    "mutation",
    [
        {"patchType": "JSONPatch", "jsonPatch": {"expression": PATCH}},
        {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": CONFIGURATION}},
    ],
    ids=["patch", "apply"],
)
def test_a_policy_can_change_a_token_request(c, mutation):
    c.apply(SHORT_TOKENS.replace("MUTATION", json.dumps(mutation)))
    c.run(1)
    response = create(c, "namespaces/default/serviceaccounts/default/token", spec={})
    assert response.body["spec"]["expirationSeconds"] == 600
    assert "policy short" in str(views.api_server(c))


@pytest.mark.parametrize(
    ("path", "body", "kind"),
    [
        ("pods/web/eviction", {"deleteOptions": 3}, "Eviction"),
        ("pods/web/eviction", {"metadata": {"labels": 3}}, "Eviction"),
        ("serviceaccounts/default/token", {"spec": "x"}, "TokenRequest"),
        ("serviceaccounts/default/token", {"spec": {"expirationSeconds": "1h"}}, "TokenRequest"),
    ],
)
def test_a_body_of_the_wrong_type_never_reaches_admission(with_pod, path, body, kind):
    response = with_pod.fork().request("POST", f"/api/v1/namespaces/default/{path}", body)
    assert response.status == 400
    assert f"cannot be handled as a {kind}: json: cannot unmarshal" in response.message


def test_the_budget_is_checked_after_admission(with_pod):
    c = with_pod.fork()
    body = {"metadata": {"name": "web"}}
    assert c.request("POST", "/api/v1/namespaces/default/pods/web/eviction", body).ok
    stages = [Stage.MUTATING, Stage.VALIDATING, Stage.VALIDATION, Stage.STORAGE]
    assert list(read_last(c).stages)[2:] == stages
    text = str(views.api_server(c))
    assert text.rindex("Validating admission") < text.rindex("Eviction check")


def test_a_dry_run_of_a_drain_asks_the_server_and_changes_nothing(with_pod):
    c = with_pod.fork()
    assert "drained (server dry run)" in c.kubectl(f"{DRAIN} --dry-run=server")
    output = c.kubectl(f"{DRAIN} --dry-run=server --disable-eviction")
    assert "drained (server dry run)" in output and "evicting" not in output
    assert c.get("pod", "web") == with_pod.get("pod", "web")
    c.kubectl("create pdb web --selector=run=web --min-available=1")
    c.run(2)
    assert "drained (dry run)" in c.kubectl(f"{DRAIN} --dry-run=client")
    with pytest.raises(KubectlError, match="disruption budget"):
        c.kubectl(f"{DRAIN} --dry-run=server")


def test_a_node_can_evict_only_its_own_pods(with_pod):
    c = with_pod.fork()
    own = c.get("pod", "web")["spec"]["nodeName"]
    for node, status in (("elsewhere", 403), (own, 201)):
        headers = {"Impersonate-User": f"system:node:{node}", "Impersonate-Group": "system:nodes"}
        path = "/api/v1/namespaces/default/pods/web/eviction"
        assert c.request("POST", path, {"metadata": {"name": "web"}}, headers).status == status
