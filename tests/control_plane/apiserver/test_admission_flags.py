"""Each admission plugin acts on a request while it is enabled, and not once it is disabled."""

import base64
import json
from typing import NamedTuple

import pytest

from kubelab.api.credentials import signing, x509
from tests.control_plane.apiserver.test_admission_chain import (
    CLAIM,
    EXPECTED_ROWS,
    VOLUME,
    set_flags,
)

CORE = "/api/v1/namespaces/default"
PODS, CLAIMS, CONFIG_MAPS = f"{CORE}/pods", f"{CORE}/persistentvolumeclaims", f"{CORE}/configmaps"
MISSING = "/api/v1/namespaces/missing/configmaps"
NETWORKING, ADMISSION = "/apis/networking.k8s.io/v1", "/apis/admissionregistration.k8s.io/v1"
PRIORITIES = "/apis/scheduling.k8s.io/v1/priorityclasses"
CSRS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
CLIENT_SIGNER = "kubernetes.io/kube-apiserver-client"
RULE = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"]}
RULES = [{**RULE, "resources": ["configmaps"]}]


class Case(NamedTuple):
    """`text` is in the response to `request` only while the plugin is on."""

    text: str
    request: tuple
    setup: tuple = ()
    statuses: tuple = (201, 201)
    # The plugins that would otherwise act first.
    disable: tuple = ()


def post(path, name="a", metadata=None, **fields):
    return "POST", path, {"metadata": {"name": name, **(metadata or {})}, **fields}


def patch(path, **fields):
    return "PATCH", path, fields, {"Content-Type": "application/merge-patch+json"}


def impersonate(request, user, group="system:authenticated"):
    headers = {"Impersonate-User": user, "Impersonate-Group": group}
    return *request[:3], {**dict(*request[3:]), **headers}


def pod(**spec):
    return post(PODS, spec={"containers": [{"name": "a", "image": "nginx:1.27"}], **spec})


def limit_range(**limit):
    return post(f"{CORE}/limitranges", spec={"limits": [limit]})


def certificate_request(group):
    pem = x509.create_request((("O", group), ("CN", "ann")), signing.derive_key("ann"))
    request = base64.b64encode(pem.encode()).decode()
    spec = {"request": request, "signerName": CLIENT_SIGNER, "usages": ["client auth"]}
    return post(CSRS, spec=spec)


def policy(kind, binding, **spec):
    spec = {"matchConstraints": {"resourceRules": RULES}, **spec}
    return (
        post(f"{ADMISSION}/{kind}admissionpolicies", spec=spec),
        post(f"{ADMISSION}/{kind}admissionpolicybindings", spec={"policyName": "a", **binding}),
    )


def missing_webhook(kind):
    hook = {
        "name": "guard.example.com",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "clientConfig": {"service": {"namespace": "default", "name": "missing"}},
        "rules": RULES,
    }
    setup = (post(f"{ADMISSION}/{kind}webhookconfigurations", webhooks=[hook]),)
    return Case("failed calling webhook", post(CONFIG_MAPS), setup, (500, 201))


REFUSED, UPDATE_REFUSED = (403, 201), (403, 200)
# Ann may write to every certificate request, but has no permission for its signer.
CSR_OF_ANN = (
    certificate_request("staff"),
    post(
        f"{RBAC}/clusterroles",
        rules=[
            {
                "apiGroups": ["certificates.k8s.io"],
                "resources": [
                    f"certificatesigningrequests/{one}" for one in ("approval", "status")
                ],
                "verbs": ["patch"],
            }
        ],
    ),
    post(
        f"{RBAC}/clusterrolebindings",
        roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "a"},
        subjects=[{"kind": "User", "name": "ann"}],
    ),
)
APPROVED = {"conditions": [{"type": "Approved", "status": "True"}]}
CERTIFICATE = base64.b64encode(x509.encode_pem("CERTIFICATE", b"any").encode()).decode()
DEFAULT_CLASS = {"ingressclass.kubernetes.io/is-default-class": "true"}
ZONE = {"topology.kubernetes.io/zone": "north"}
SELECTOR = {"scheduler.alpha.kubernetes.io/node-selector": "disk=fast"}
ADD_DATA = '[JSONPatch{op: "add", path: "/data", value: {"added": "yes"}}]'

MUTATING = {
    "NamespaceAutoProvision": Case('"namespace": "missing"', post(MISSING), (), (201, 404)),
    "NamespaceLifecycle": Case("not found", post(MISSING), (), (404, 201)),
    "LimitRanger": Case("300m", pod(), (limit_range(type="Container", default={"cpu": "300m"}),)),
    "ServiceAccount": Case("kube-api-access", pod()),
    "NodeRestriction": Case(
        "is not allowed to modify node",
        impersonate(post("/api/v1/nodes"), "system:node:other", "system:nodes"),
        statuses=REFUSED,
    ),
    "TaintNodesByCondition": Case("not-ready", post("/api/v1/nodes")),
    "AlwaysPullImages": Case('"imagePullPolicy": "Always"', pod()),
    "PodNodeSelector": Case("fast", pod(), (patch(CORE, metadata={"annotations": SELECTOR}),)),
    "Priority": Case('"priority": 7', pod(priorityClassName="a"), (post(PRIORITIES, value=7),)),
    "DefaultTolerationSeconds": Case("tolerationSeconds", pod()),
    "DefaultStorageClass": Case("storageClassName", post(CLAIMS, spec=CLAIM)),
    "StorageObjectInUseProtection": Case("pvc-protection", post(CLAIMS, spec=CLAIM)),
    "RuntimeClass": Case("not found", pod(runtimeClassName="missing"), (), REFUSED),
    "DefaultIngressClass": Case(
        "usual",
        post(
            f"{NETWORKING}/namespaces/default/ingresses",
            spec={"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}},
        ),
        (
            post(
                f"{NETWORKING}/ingressclasses",
                "usual",
                {"annotations": DEFAULT_CLASS},
                spec={"controller": "a/b"},
            ),
        ),
    ),
    "MutatingAdmissionPolicy": Case(
        "added",
        post(CONFIG_MAPS),
        policy(
            "mutating",
            {},
            reinvocationPolicy="Never",
            mutations=[{"patchType": "JSONPatch", "jsonPatch": {"expression": ADD_DATA}}],
        ),
    ),
    "MutatingAdmissionWebhook": missing_webhook("mutating"),
    "AlwaysDeny": Case("denying all", post(CONFIG_MAPS), (), REFUSED),
}
VALIDATING = {
    "PodResizeValidator": Case(
        "enough allocatable resources",
        patch(f"{PODS}/a/resize", spec={"resources": {"requests": {"cpu": "1000"}}}),
        (
            post("/api/v1/nodes", status={"allocatable": {"cpu": "4"}}),
            pod(nodeName="a", resources={"requests": {"cpu": "100m"}}),
        ),
        UPDATE_REFUSED,
    ),
    "NamespaceExists": Case("not found", post(MISSING), (), (404, 201), ("NamespaceLifecycle",)),
    "LimitRanger": Case(
        "maximum storage",
        post(CLAIMS, spec=CLAIM),
        (limit_range(type="PersistentVolumeClaim", max={"storage": "1Mi"}),),
        REFUSED,
    ),
    "PodSecurity": Case(
        "violates PodSecurity",
        pod(hostNetwork=True),
        (patch(CORE, metadata={"labels": {"pod-security.kubernetes.io/enforce": "baseline"}}),),
        REFUSED,
    ),
    "Priority": Case(
        "Only one default",
        post(PRIORITIES, "b", value=2, globalDefault=True),
        (post(PRIORITIES, value=1, globalDefault=True),),
        REFUSED,
    ),
    "PersistentVolumeClaimResize": Case(
        "can be resized",
        patch(f"{CLAIMS}/a", spec={"resources": {"requests": {"storage": "2Gi"}}}),
        (
            post("/api/v1/persistentvolumes", spec=VOLUME),
            post(CLAIMS, spec={**CLAIM, "storageClassName": ""}),
        ),
        UPDATE_REFUSED,
    ),
    "CertificateApproval": Case(
        "not permitted to approve",
        impersonate(patch(f"{CSRS}/a/approval", status=APPROVED), "ann"),
        CSR_OF_ANN,
        UPDATE_REFUSED,
    ),
    "CertificateSigning": Case(
        "not permitted to sign",
        impersonate(patch(f"{CSRS}/a/status", status={"certificate": CERTIFICATE}), "ann"),
        CSR_OF_ANN,
        UPDATE_REFUSED,
    ),
    "CertificateSubjectRestriction": Case(
        "group is not allowed", certificate_request("system:masters"), (), REFUSED
    ),
    "DenyServiceExternalIPs": Case(
        "is denied",
        post(f"{CORE}/services", spec={"ports": [{"port": 80}], "externalIPs": ["192.0.2.1"]}),
        statuses=REFUSED,
    ),
    "ValidatingAdmissionPolicy": Case(
        "denied request",
        post(CONFIG_MAPS),
        policy(
            "validating", {"validationActions": ["Deny"]}, validations=[{"expression": "false"}]
        ),
        (422, 201),
    ),
    "ValidatingAdmissionWebhook": missing_webhook("validating"),
    "ResourceQuota": Case(
        "exceeded quota",
        pod(),
        (post(f"{CORE}/resourcequotas", spec={"hard": {"pods": "0"}}),),
        REFUSED,
    ),
}


def prepare(c, plugin, setup, disable=()):
    """Send the requests of `setup`, and return a fork with the plugin and one without it."""
    for request in setup:
        response = c.request(*request)
        assert response.ok, response.message
    c.settle()
    enabled, disabled = c.fork(), c.fork()
    set_flags(enabled, [plugin], disable)
    set_flags(disabled, [], [plugin, *disable])
    return enabled, disabled


def test_every_row_that_can_act_has_a_case():
    mutating, validating = map(set, EXPECTED_ROWS)
    assert mutating - {*MUTATING} == {"AlwaysAdmit", "PodTopologyLabels"}
    # The mutating row of AlwaysDeny refuses every request before the validating one sees it.
    assert validating - {*VALIDATING} == {"AlwaysAdmit", "AlwaysDeny"}


@pytest.mark.parametrize(
    ("plugin", "case"),
    [
        pytest.param(plugin, case, id=f"{stage}-{plugin}")
        for stage, cases in (("mutating", MUTATING), ("validating", VALIDATING))
        for plugin, case in cases.items()
    ],
)
def test_the_flags_switch_every_row(c, plugin, case):
    forks = prepare(c, plugin, case.setup, case.disable)
    responses = [fork.request(*case.request) for fork in forks]
    assert tuple(one.status for one in responses) == case.statuses, responses
    assert [case.text in json.dumps(one.body) for one in responses] == [True, False], responses


def test_the_flags_switch_the_labels_that_a_binding_adds(c):
    setup = (post("/api/v1/nodes", metadata={"labels": ZONE}), pod(schedulerName="none"))
    labels = []
    for fork in prepare(c, "PodTopologyLabels", setup):
        assert fork.request(*post(f"{PODS}/a/binding", target={"kind": "Node", "name": "a"})).ok
        labels.append(fork.get("pod", "a")["metadata"].get("labels"))
    assert labels == [ZONE, None]
