"""Notebook cells about the API server, each with the point that its last picture has to make."""

import json
from functools import cache
from typing import NamedTuple

from kubelab import Cluster, views

CRD = """{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
metadata: {name: pizzas.food.example}, spec: {group: food.example, scope: Namespaced,
names: {plural: pizzas, kind: Pizza}, versions: [{name: v1, served: true, storage: true,
schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object,
properties: {size: {type: integer, default: 30, maximum: 50}}}}}}}]}}"""
LIMITS = """{apiVersion: v1, kind: LimitRange, metadata: {name: small},
spec: {limits: [{type: Container, default: {memory: 128Mi}}]}}"""
WEBHOOK = """{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration,
metadata: {name: mesh}, webhooks: [{name: inject.mesh.example, admissionReviewVersions: [v1],
sideEffects: None, failurePolicy: Fail, clientConfig: {service: {namespace: default, name: mesh}},
rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}]}"""
POLICY = """{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicy,
metadata: {name: mesh}, spec: {reinvocationPolicy: Never, matchConstraints: {resourceRules: [
{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]},
mutations: [{patchType: JSONPatch, jsonPatch: {expression: "[JSONPatch{op: 'add',
path: '/spec/containers/0', value: Object.spec.containers{name: 'proxy', image: 'nginx'}}]"}}]}}"""
BINDING = """{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicyBinding,
metadata: {name: mesh}, spec: {policyName: mesh}}"""
PIZZA = "{apiVersion: food.example/v1, kind: Pizza, metadata: {name: lunch}, spec: {%s}}"
READER = (
    "create role reader --verb=get,list --resource=pods",
    "create rolebinding ann-reads --role=reader --user=ann",
)
RUN, WEB = "run hello --image=nginx", "create deployment web --image=nginx"
BOARD = "create configmap board --from-literal=a=1"
PODS, MAPS = "/api/v1/namespaces/default/pods", "/api/v1/namespaces/default/configmaps"


def write_pod(*others, **fields):
    spec = {"containers": [*others, {"name": "app", "image": "nginx", **fields}]}
    return json.dumps(
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "hello"}, "spec": spec}
    )


ENV = [{"name": f"SETTING_{n}", "value": str(n)} for n in range(45)]
LONG_POD = write_pod({"name": "cache", "image": "redis", "env": ENV})


def update_stale_copy(c):
    old = c.get("ConfigMap", "board")
    c.kubectl("label configmap board x=y")
    c.request("PUT", f"{MAPS}/board", {**old, "data": {"a": "2"}})


def evict(c):
    body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "hello"}}
    c.request("POST", f"{PODS}/hello/eviction", body)


def merge_container(**container):
    patch = {"spec": {"template": {"spec": {"containers": [container]}}}}
    return f"patch deploy web --type=merge -p '{json.dumps(patch)}'"


def display(c):
    views.api_server(c).note_display()


def pipe(command, manifest):
    return f"{command} -f - <<'EOF'\n{manifest}\nEOF"


class Cell(NamedTuple):
    setup: tuple
    action: object
    status: str
    headline: str
    evidence: str


TEXTBOOK = {
    "longer pod": Cell((), write_pod(), "201", "fields that the request did not", "tolerations"),
    "limit range": Cell((LIMITS,), RUN, "201", "limit and request of 128Mi", "LimitRange small"),
    "allowed read": Cell(READER, "get pods --as=ann", "200", "ann-reads allows it", "get, list"),
    "missing verb": Cell(READER, f"{RUN} --as=ann", "403", "ann may not create", "get, list"),
    "other namespace": Cell(
        READER, "get pods -n kube-system --as=ann", "403", "only in namespace default", "nearest"
    ),
    "wrong token": Cell(
        (),
        lambda c: c.request("GET", PODS, None, {"Authorization": "Bearer wrong"}),
        "401",
        "not accept the bearer token",
        "unknown",
    ),
    "invalid name": Cell((), "run Hello_World --image=nginx", "422", "metadata.name", "RFC 1123"),
    "pod security": Cell(
        ("label namespace default pod-security.kubernetes.io/enforce=baseline",),
        f"{RUN} --privileged",
        "403",
        "PodSecurity",
        "privileged: true",
    ),
    "quota": Cell(
        ("create quota budget --hard=pods=2",),
        f"{WEB} --replicas=3",
        "403",
        "limits pods to 2",
        "ReplicaSet controller",
    ),
    "stale update": Cell((BOARD,), update_stale_copy, "409", "has changed since", "in etcd"),
    "dry run": Cell((), f"{RUN} --dry-run=server", "201", "nothing is stored", "skipped"),
    "scale": Cell((WEB,), "scale deployment web --replicas=2", "200", "from 1 to 2", "web/scale"),
    "custom default": Cell((CRD,), PIZZA % "", "201", "size: 30", "CRD's default"),
    "address": Cell((), "create service nodeport web --tcp=80", "201", "allocator", "nodePort"),
}
CELLS = TEXTBOOK | {
    "long manifest": Cell((LIMITS,), LONG_POD, "201", "memory limit", "LimitRange small"),
    "controller's pod": Cell((LIMITS,), WEB, "201", "memory limit", "ReplicaSet controller"),
    "foreign limit": Cell(
        (LIMITS,),
        write_pod(resources={"requests": {"memory": "1Gi"}}),
        "422",
        "LimitRange small",
        "128Mi",
    ),
    "sidecar": Cell((POLICY, BINDING), RUN, "201", "the container proxy", "policy mesh"),
    "no image": Cell((), write_pod(image=None), "422", "containers[0].image", "Required"),
    "pruned": Cell(
        (CRD,),
        pipe("create --validate=false", PIZZA % "crust: thin"),
        "201",
        "without the field crust",
        "thin",
    ),
    "strict": Cell((), write_pod(prots=1), "400", "Decoding refuses", "prots"),
    "can-i no": Cell(READER, "auth can-i delete pods --as=ann", "allowed: false", "No,", "delete"),
    "can-i yes": Cell(READER, "auth can-i list pods --as=ann", "allowed: true", "Yes,", "reader"),
    "set image": Cell((WEB,), "set image deploy web nginx=httpd", "200", "to httpd", "→ httpd"),
    "recreate": Cell(
        (WEB,),
        """patch deploy web -p '{"spec":{"strategy":{"type":"Recreate"}}}'""",
        "422",
        "rollingUpdate",
        "Recreate",
    ),
    "immutable": Cell((write_pod(),), write_pod(command=["sleep", "1"]), "422", "refuses", "sleep"),
    "server-side": Cell(
        (write_pod(),),
        pipe("apply --server-side", write_pod(image="redis")),
        "200",
        "to redis",
        "redis",
    ),
    "field conflict": Cell(
        (pipe("apply --server-side --field-manager=ann", write_pod()),),
        pipe("apply --server-side --field-manager=bob", write_pod(image="redis")),
        "409",
        "another field manager",
        "Merging",
    ),
    "back to default": Cell(
        (f"{WEB} --replicas=3",),
        """patch deploy web -p '{"spec":{"replicas":null}}'""",
        "200",
        "changes replicas from 3 to 1. The request removes spec.replicas",
        "3 → 1",
    ),
    "merge patch": Cell(
        (WEB,),
        merge_container(name="cache", image="redis"),
        "200",
        "adds the container cache, and drops the container nginx. A merge patch replaces a list",
        "4 filled in",
    ),
    "defaults put back": Cell(
        (WEB,), merge_container(name="nginx", image="httpd"), "200", "to httpd", "4 put back"
    ),
    "stringData": Cell(
        ("create secret generic db --from-literal=password=old",),
        """patch secret db -p '{"stringData":{"password":"new"}}'""",
        "200",
        "overwrites the key password",
        "(hidden)",
    ),
    "unchanged": Cell((BOARD,), "patch configmap board -p {}", "200", "as it was", "nothing to"),
    "status": Cell(
        (WEB,), """patch deploy web -p '{"status":{"replicas":9}}'""", "200", "ignores status", "9"
    ),
    "warning": Cell(
        ("label namespace default pod-security.kubernetes.io/warn=restricted",),
        RUN,
        "201",
        "with a warning",
        "would violate",
    ),
    "escalation": Cell(
        (READER[0].replace("get,list", "create").replace("pods", "roles"), READER[1]),
        "create role spy --verb=get --resource=secrets --as=ann",
        "403",
        "refuses to grant",
        "no change",
    ),
    "no such path": Cell((), "get --raw /apis/x/v1/things", "404", "serves nothing", "things"),
    "whoami": Cell((), "auth whoami --as=ann", "201", "sender as ann", "system:authenticated"),
    "exists": Cell((BOARD,), BOARD, "409", "already exists", "taken"),
    "dry run exists": Cell((BOARD,), f"{BOARD} --dry-run=server", "409", "already exists", "taken"),
    "absent": Cell((), "get pod nosuch", "404", "does not exist", "not found"),
    "no namespace": Cell((), f"{RUN} -n nosuch", "404", "NamespaceLifecycle", "not found"),
    "delete": Cell((BOARD,), "delete configmap board", "200", "is deleted", "deleted at"),
    "grace": Cell((RUN,), "delete pod hello", "200", "only marks", "deletionTimestamp"),
    "eviction": Cell((RUN,), evict, "201", "only marks", "deletionTimestamp"),
    "budget": Cell(
        (RUN, "create pdb one --selector=run=hello --min-available=1"),
        evict,
        "429",
        "PodDisruptionBudget one",
        "healthy",
    ),
    "describe": Cell((RUN, display), "describe pod hello", "200", "returns pod hello", "etcd"),
    "selector": Cell(
        (RUN, WEB, display),
        "get pods -l app=web --field-selector=status.phase=Running",
        "200",
        "returns 1 pod matching app=web,status.phase=Running",
        "app=web",
    ),
    "cache": Cell(
        (), lambda c: c.request("GET", f"{PODS}?resourceVersion=0"), "200", "0 pods", "Watch cache"
    ),
    "logs": Cell((RUN, display), "logs hello", "200", "logs of pod hello", "Proxy"),
    "health": Cell((), "get --raw /healthz", "200", "/healthz", "system:masters"),
    "in a pod": Cell(
        ("run robot --image=bitnami/kubectl --command -- sleep infinity",),
        "exec robot -- kubectl get pods",
        "403",
        "ServiceAccount default",
        "Pod robot",
    ),
    "webhook down": Cell((WEBHOOK,), RUN, "500", "inject.mesh.example fails", "failed calling"),
    "webhook ignored": Cell((WEBHOOK.replace("Fail", "Ignore"),), RUN, "201", "Ignore", "nginx"),
    "server down": Cell(
        (RUN, lambda c: c.faults.stop("apiserver-1")),
        "get pods",
        "no response",
        "No API",
        "refused",
    ),
    "etcd down": Cell((lambda c: c.faults.stop("etcd-1"),), BOARD, "500", "storage", "timed out"),
}


@cache
def boot():
    c = Cluster(nodes=2)
    c.settle()
    return c


def perform(c, action):
    if callable(action):
        action(c)
    else:
        c.terminal(f"kubectl {pipe('apply', action) if action.startswith('{') else action}")


def run_cell(name, c=None):
    c, cell = c or boot().fork(), CELLS[name]
    for action in cell.setup:
        perform(c, action)
    c.settle()
    perform(c, cell.action)
    c.settle()
    return c
