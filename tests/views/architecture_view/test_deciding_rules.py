"""Pictures and endings show the Ingress rule, the policy or the binding that decided a request."""

from __future__ import annotations

import pytest

from kubelab import Cluster, views
from kubelab.addons.ingress.nginx import MANIFEST
from tests.explain.laws.drawing import find_text_problems
from tests.support.tiers import mark_others
from tests.views.architecture_view.test_map_marks import apply, play, read
from tests.views.truth import find_problems


def policy(name, rules="", pods="app: shop"):
    head = f"apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: {name}}}"
    return apply(f"{{{head}, spec: {{podSelector: {{matchLabels: {{{pods}}}}}, {rules}}}}}")


def allow(peer, port=80):
    return policy("allow", f"ingress: [{{from: [{{{peer}}}], ports: [{{port: {port}}}]}}]")


def ingress(rule, more="--class=nginx"):
    return f"kubectl create ingress extra --rule='{rule}' {more}"


def curl(host, path="/"):
    url = f"http://ingress-nginx-controller.ingress-nginx{path}"
    return f"kubectl exec client -- curl -sI -H 'Host: {host}' {url}"


def bind(name, role):
    return f"kubectl create rolebinding {name} --clusterrole={role} --user=dev\n"


def slow(*values):
    return pytest.param(*values, marks=pytest.mark.slow)


CALL = "kubectl exec client -- curl -sI shop"
FRONTEND = "podSelector: {matchLabels: {role: frontend}}"
CLIENT = "podSelector: {matchLabels: {run: client}}"
REWRITE = "--class=nginx --annotation nginx.ingress.kubernetes.io/rewrite-target=/"
FORWARD = "kubectl port-forward -n ingress-nginx svc/ingress-nginx-controller 8080:80 &"
READER = apply(
    "{apiVersion: v1, kind: Pod, metadata: {name: reader}, spec: {containers: "
    "[{name: a, image: nginx, envFrom: [{secretRef: {name: db}}]}]}}"
)
PODS_ROLE = "kubectl create clusterrole pods --verb=get,create --resource=pods,nodes\n"


@pytest.fixture(scope="module")
def scene():
    c = Cluster(2)
    c.apply(str(MANIFEST))
    c.terminal("""kubectl create deployment shop --image=nginx
kubectl expose deployment shop --port=80
kubectl create secret generic db --from-literal=A=b
kubectl run client --image=curlimages/curl --command -- sleep infinity
kubectl create ingress site --class=nginx --rule='a.test/*=shop:80' --rule='a.test/api*=shop:80'
skip 70s""")
    return c


@pytest.mark.parametrize(
    ("setup", "command", "said", "drawn"),
    mark_others(
        [
            (
                "",
                curl("b.test"),
                "no rule has its host",
                "answers 404 a.test/ (Prefix) another host",
            ),
            (
                "",
                curl("a.test", "/api"),
                "not from the ingress controller",
                "less specific a.test/api (Prefix) to shop:80",
            ),
            slow(
                ingress("*.b.test/x=shop:80"),
                curl("w.b.test", "/x/"),
                "/x is Exact, and does not match /x/",
                "404 *.b.test/x (Exact) another path |",
            ),
            slow(
                ingress("b.test/=shop:81"), curl("b.test"), "no port 81, only 80", "has no port 81"
            ),
            slow(ingress("b.test/=x:80"), curl("b.test"), "does not exist", "no Service x"),
            slow(
                ingress("b.test/=shop:80", "--class=x"),
                curl("b.test"),
                "ignores Ingress extra",
                "ignored: class x",
            ),
            slow(
                ingress("b.test/x=shop:80", REWRITE),
                curl("b.test", "/x"),
                "rewrites /x to /",
                "rewrites to /",
            ),
            slow(
                "", ingress("b.test/=shop:81"), "cannot serve b.test/", "81 to 80 in Ingress extra"
            ),
            slow(
                FORWARD,
                "curl localhost:8080",
                "no rule has its host",
                "You localhost/ gets HTTP 404",
            ),
            slow(
                allow(CLIENT),
                curl("a.test"),
                "controller is in namespace ingress-nginx",
                "the proxy has app=ingress-nginx",
            ),
            (
                allow(FRONTEND),
                CALL,
                "the client has other labels",
                "has run=client, calls port 80 allow from role=frontend",
            ),
            slow(allow(CLIENT, 81), CALL, "is to port 80", "on port 81 another port"),
            slow(
                allow("ipBlock: {cidr: 192.0.2.0/24}"),
                CALL,
                "has the address 10.",
                "another address",
            ),
            slow(
                f"{policy('deny')}\n{allow(CLIENT)}",
                CALL,
                "deny cannot block it",
                "allows it deny no rules",
            ),
            slow(
                policy("out", "policyTypes: [Egress]", "run: client"),
                CALL,
                "out of pod client",
                "port 53/UDP",
            ),
            slow(allow(FRONTEND), allow(CLIENT), "can now reach Service shop", "allows it"),
            slow("", policy("deny", pods="app: x"), "selects no pod", "app=x, nothing in"),
        ],
        "sweep",
        keep=11,
    ),
)
def test_the_map_shows_the_rule_that_decided(scene, setup, command, said, drawn):
    view, pictures = play(scene, command, setup)
    assert said in view.told
    assert drawn in " | ".join(read(pictures[-1]))
    assert list(find_problems(view.cluster, pictures[-1], view.cursor.event)) == []


def test_the_verdict_on_a_routed_request_names_its_path(scene):
    view, _ = play(scene, curl("a.test", "/api?page=2"), "")
    assert "The request to a.test/api gets HTTP 404" in view.told


@pytest.mark.slow
def test_a_drop_is_blamed_on_every_policy_that_isolates_the_pod(scene):
    view, _ = play(scene, f"{policy('deny')}\n{allow(FRONTEND)}", "")
    assert "NetworkPolicies deny and allow drop the connection" in view.told
    assert view.chapters[-1].ending.root_cause.subject.key == "default/allow"


def test_a_past_request_keeps_its_rules_and_credits_the_app(scene):
    c = scene.fork()
    c.terminal(f"{curl('a.test', '/api')}\nkubectl delete ingress site\nskip 3s")
    picture = views.traffic(c, "client").picture()
    assert "a.test/api (Prefix) to shop:80" in read(picture, "rule-table/")[0]
    assert read(picture, "packet")[0].startswith("HTTP 404 from pod shop-")
    (failed,) = (one.name for one in picture.pieces if (one.kind, one.state) == ("Pod", "failed"))
    assert failed.startswith("default/shop-")
    assert list(find_text_problems(picture)) == []


@pytest.mark.slow
def test_the_next_story_draws_no_rules(scene):
    _, pictures = play(scene, "kubectl create configmap x", f"{policy('deny')}\n{curl('b.test')}")
    assert not any(read(one, "rule-table/") for one in pictures)


@pytest.mark.parametrize(
    ("setup", "command", "said"),
    [
        (PODS_ROLE, bind("b", "pods"), "User dev may now get and create pods in namespace default"),
        (
            bind("b", "view"),
            "kubectl get pods -A --as=dev",
            "RoleBinding b grants ClusterRole view only in namespace default",
        ),
        (
            bind("a", "view") + bind("b", "edit"),
            "kubectl delete secret db --as=dev",
            "RoleBinding b allowed it with ClusterRole edit. "
            "Permissions only add up, so RoleBinding a",
        ),
        slow(bind("a", "edit"), bind("b", "view"), "RoleBinding a still applies"),
        slow(
            bind("a", "view") + bind("b", "edit"),
            "kubectl delete rolebinding b",
            "may no longer create, change and delete pods",
        ),
        slow("", bind("b", "x"), "ClusterRole x, which does not exist"),
        slow(
            PODS_ROLE + bind("b", "pods"),
            f"{READER} --as=dev",
            "Secret db, although user dev may not get it",
        ),
    ],
)
def test_an_ending_says_who_may_do_what(scene, setup, command, said):
    view, _ = play(scene, command.strip(), setup)
    assert said in view.told
