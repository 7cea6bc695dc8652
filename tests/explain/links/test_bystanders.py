"""A value that is right in itself is no slip, and no remedy takes what another app has."""

import json

import pytest

from kubelab import views
from kubelab.api.helpers.links.record import Grade
from kubelab.explain.endings.record import Rank
from kubelab.explain.story import get_story
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others


def apply(version, kind, name, namespace="default", metadata=(), **fields):
    metadata = {"name": name, "namespace": namespace, **dict(metadata)}
    obj = {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}
    return f"echo '{json.dumps(obj)}' | kubectl apply -f -"


def deploy(name, kind="Deployment", namespace="default", spec=(), container=(), **pod):
    labels, containers = {"app": name}, [{"name": "app", "image": "nginx", **dict(container)}]
    template = {"metadata": {"labels": labels}, "spec": {"containers": containers, **pod}}
    spec = {"selector": {"matchLabels": labels}, "template": template, **dict(spec)}
    return apply("apps/v1", kind, name, namespace, spec=spec)


DISK = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
TEMPLATES = {"volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": DISK}]}
VIEWER = "--as=system:serviceaccount:default:viewer"


def claim(name, namespace="default"):
    return apply("v1", "PersistentVolumeClaim", name, namespace, spec=DISK)


def mount(app, name, **options):
    volume = {"name": "a", "persistentVolumeClaim": {"claimName": name}}
    return deploy(app, volumes=[volume], **options)


def read_secret(app, name, key=None):
    if key is None:
        return deploy(app, container={"envFrom": [{"secretRef": {"name": name}}]})
    variable = {"name": "A", "valueFrom": {"secretKeyRef": {"name": name, "key": key}}}
    return deploy(app, container={"env": [variable]})


def grant(**rule):
    rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"], **rule}]
    return [
        apply("rbac.authorization.k8s.io/v1", "Role", "read", rules=rules),
        "kubectl create serviceaccount viewer",
        "kubectl create rolebinding read --role=read --serviceaccount=default:viewer",
    ]


def admit(labels, to="web"):
    rule = {"from": [{"podSelector": {"matchLabels": labels}}]}
    spec = {"podSelector": {"matchLabels": {"app": to}}, "ingress": [rule]}
    return apply("networking.k8s.io/v1", "NetworkPolicy", f"to-{to}", spec=spec)


def tolerate(app, team):
    return deploy(app, tolerations=[{"key": "team", "value": team, "effect": "NoSchedule"}])


WEB = [deploy("web"), "kubectl expose deployment web --port=80"]
CALL = [
    "kubectl run card --image=busybox --labels=app=card -- sleep infinity",
    "kubectl exec card -- wget -T 2 -O- http://web",
]
DENY = apply("networking.k8s.io/v1", "NetworkPolicy", "deny", spec={"podSelector": {}})
DELIBERATE = {
    "a real verb": [
        *grant(verbs=["get", "watch"]),
        "kubectl run web --image=nginx",
        f"kubectl label pod web a=b {VIEWER}",
    ],
    "a user's name": [
        "kubectl create clusterrolebinding mark --clusterrole=cluster-admin --user=mark",
        "kubectl get pods --as=mary",
    ],
    "a user with the name of an account": [
        "kubectl create rolebinding a --clusterrole=view --user=viewer",
        f"kubectl get pods {VIEWER}",
    ],
    "a group that has the resource too": [
        *grant(resources=["events"]),
        f"kubectl get events.events.k8s.io {VIEWER}",
    ],
    "every resource of one group": [*grant(resources=["*"]), f"kubectl get deployments {VIEWER}"],
    "the name of another object": [
        "kubectl create configmap cart; kubectl create configmap card",
        *grant(resources=["configmaps"], resourceNames=["cart"]),
        f"kubectl get configmap card {VIEWER}",
    ],
    "a policy that denies everything": [*WEB, DENY, *CALL],
    "a policy for another client": [*WEB, deploy("cart"), admit({"app": "cart"}), *CALL],
    "a policy for another server": [
        *WEB,
        deploy("wed", spec={"replicas": 0}),
        DENY,
        admit({"app": "card"}, to="wed"),
        *CALL,
    ],
}
# Each case has the two values that its ending names.
TAKEN = {
    "a claim": (
        [claim("mysql-data"), mount("mysql", "mysql-data"), mount("mssql", "mssql-data")],
        ("mysql-data", "mssql-data"),
    ),
    "a Secret": (
        [
            "kubectl create secret generic cart-db",
            read_secret("cart", "cart-db"),
            read_secret("card", "card-db"),
        ],
        ("cart-db", "card-db"),
    ),
    "a key of a Secret": (
        [
            "kubectl create secret generic db --from-literal=cart-key=x",
            read_secret("cart", "db", "cart-key"),
            read_secret("card", "db", "card-key"),
        ],
        ("cart-key", "card-key"),
    ),
    "an account": (
        [
            "kubectl create serviceaccount cart-sa",
            deploy("cart", serviceAccountName="cart-sa"),
            deploy("card", serviceAccountName="card-sa"),
        ],
        ("cart-sa", "card-sa"),
    ),
    "a node's label": (
        [
            "kubectl label node node-1 tier=cold",
            deploy("archive", "DaemonSet", nodeSelector={"tier": "cold"}),
            deploy("shop", nodeSelector={"tier": "gold"}),
        ],
        ("tier=cold", "tier=gold"),
    ),
    "a taint": (
        [
            "kubectl taint node node-1 team=cold:NoSchedule",
            tolerate("archive", "cold"),
            tolerate("shop", "gold"),
        ],
        ("team=cold", "team=gold"),
    ),
    "the pods of another Service": (
        [*WEB, "kubectl expose deployment web --name=front --port=80 --selector=app=wed"],
        ("app=wed",),
    ),
    "the claim of a StatefulSet without pods": (
        [
            deploy("db", "StatefulSet", spec=TEMPLATES),
            "kubectl scale statefulset db --replicas=0",
            mount("backup", "date-db-0"),
        ],
        ("date-db-0", "data-db-0"),
    ),
    "a claim that is left in another namespace": (
        [
            "kubectl create namespace prod",
            claim("data", "prod"),
            mount("db", "data", namespace="prod"),
            "kubectl delete deployment db -n prod",
            mount("db", "data"),
        ],
        ("data", "prod"),
    ),
    "a Secret of another namespace": (
        [
            "kubectl create namespace prod; kubectl create secret generic db -n prod",
            read_secret("shop", "db"),
        ],
        ("db", "prod"),
    ),
    "one of two namesakes": (
        [
            "for n in prod test; do kubectl create ns $n; kubectl create configmap ui -n $n; done",
            deploy("shop", container={"envFrom": [{"configMapRef": {"name": "ui"}}]}),
        ],
        ("prod", "test"),
    ),
}


def tell_ending(c, *lines):
    for line in lines[:-1]:
        c.terminal(line)
        c.settle()
    c.terminal(lines[-1])
    last = views.architecture(c).end().chapters[-1]
    return f"{last.title}. {last.why}"


def get_ending(c):
    return get_story(c, len(c.trace)).list_chapters(c)[-1].ending


@pytest.mark.parametrize("case", mark_others(DELIBERATE, "sweep", keep=list(DELIBERATE)[::2]))
def test_no_remedy_opens_a_deliberate_refusal(case):
    c = fork_settled(nodes=1)
    tell_ending(c, *DELIBERATE[case])
    ending = get_ending(c)
    assert ending.change.is_failed_request or ending.change.rank is Rank.REJECTED
    assert not (ending.miss and ending.miss.grade is Grade.LIKELY)
    assert not ending.mends


@pytest.mark.parametrize(
    ("rule", "asked"),
    [
        ({"verbs": ["lsit"]}, "pods"),
        ({"resources": ["pod"]}, "pods"),
        ({"resources": ["deployments"]}, "deployments"),
        ({"resources": ["deployments"], "apiGroups": ["app"]}, "deployments"),
    ],
)
def test_a_value_that_grants_nothing_is_a_slip(rule, asked):
    c = fork_settled(nodes=1)
    tell_ending(c, *grant(**rule), f"kubectl get {asked} {VIEWER}")
    c.terminal("\n".join(get_ending(c).mends[0].commands))
    assert "yes" in c.kubectl(f"auth can-i list {asked} {VIEWER}")


@pytest.mark.parametrize(
    "case",
    mark_others(
        TAKEN, "sweep", keep=[*list(TAKEN)[::4], "the claim of a StatefulSet without pods"]
    ),
)
def test_what_another_app_has_gets_both_values_and_no_remedy(case):
    c = fork_settled(nodes=1)
    lines, values = TAKEN[case]
    text = tell_ending(c, *lines)
    assert all(one in text for one in values), text
    ending = get_ending(c)
    assert ending.miss and not ending.mends


@pytest.mark.parametrize("is_owned", [False, True])
def test_no_remedy_edits_what_a_controller_has_made(is_owned):
    c = fork_settled(nodes=1)
    c.kubectl("create configmap maker")
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "maker", "controller": True}
    owner["uid"] = c.get("ConfigMap", "maker")["metadata"]["uid"]
    spec = {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 81}]}
    metadata = {"ownerReferences": [owner] * is_owned}
    tell_ending(
        c, deploy("web"), apply("v1", "Service", "web", metadata=metadata, spec=spec), *CALL
    )
    ending = get_ending(c)
    assert ending.miss and bool(ending.mends) is not is_owned


def test_a_copy_does_not_belong_to_the_release_of_its_original():
    c = fork_settled(nodes=1)
    metadata = {
        "finalizers": ["example.com/keep"],
        "labels": {"app.kubernetes.io/managed-by": "Helm", "team": "web"},
        "annotations": {"meta.helm.sh/release-name": "shop"},
    }
    tell_ending(
        c,
        deploy("shop", container={"envFrom": [{"configMapRef": {"name": "site"}}]}),
        apply("v1", "ConfigMap", "sites", metadata=metadata, data={"a": "b"}),
    )
    c.terminal("\n".join(get_ending(c).mends[0].commands))
    copy = c.get("ConfigMap", "site")
    assert copy["data"] == {"a": "b"} and copy["metadata"]["labels"] == {"team": "web"}
    assert not copy["metadata"].get("annotations") and "finalizers" not in copy["metadata"]


@pytest.mark.parametrize(
    ("change", "is_slip"),
    [("scale deployment shop --replicas=2", True), ("set image deployment/shop app=redis", False)],
)
def test_only_a_new_program_excuses_the_port_of_a_service(change, is_slip):
    c = fork_settled(nodes=1)
    tell_ending(
        c,
        deploy("shop"),
        "kubectl run client --image=busybox -- sleep infinity",
        "kubectl expose deployment shop --port=80 --target-port=8080",
        f"kubectl {change}",
        "kubectl exec client -- wget -T 2 -O- http://shop",
    )
    assert bool(get_ending(c).mends) is is_slip
