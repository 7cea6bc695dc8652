"""Which request the API server view shows, after reads, streams and the commands of real tools."""

from functools import cache

import pytest

from kubelab import views
from tests.views.api_server_view.cells import MAPS, PODS, WEB, boot, display

SECRETS = "/api/v1/namespaces/default/secrets"
HELM = {"User-Agent": "Helm/3.19.0"}


@cache
def prepare():
    c = boot().fork()
    c.terminal(f"kubectl {WEB}; kubectl run bad --image=nginx:nope")
    c.terminal("kubectl run client --image=busybox -- sleep 1d; settle")
    return c


def show_after(*lines):
    c = prepare().fork()
    display(c)
    for line in lines:
        c.terminal(f"kubectl {line}")
    return views.api_server(c)


@pytest.mark.parametrize(
    ("lines", "path"),
    [
        (["get nodes", "get pods -l app=web"], "/pods"),
        (["get deployment web", "get pods -l app=web"], "/pods"),
        (["get pods", "get events"], "/events"),
        (["get nodes", "describe deployment web"], "/deployments/web"),
        (["get pods", "describe node node-1"], "/nodes/node-1"),
        (["get nodes", "describe pods -l app=web"], "/pods"),
        (["describe deployment web", "get pods -l app=web"], "/pods"),
        (["describe pod client", "get pods -l app=web"], "/pods"),
        (["label pod client a=b", "get pods"], "/pods/client"),
        (["label pod client a=b", "exec client -- ls"], "/exec"),
        (["label pod client a=b", "logs client", "get pods"], "/log"),
    ],
    ids=str,
)
def test_the_last_request_that_the_user_meant_is_shown(lines, path):
    assert show_after(*lines).frame["path"].endswith(path)


@pytest.mark.parametrize(
    ("line", "pod"),
    [("logs client", "client"), ("exec client -- ls", "client"), ("logs bad", "bad")],
)
def test_the_first_picture_names_the_kubelet_that_answers(line, pod):
    view = show_after(line)
    assert f"kubelet on {view.cluster.get('Pod', pod)['spec']['nodeName']}" in view.told
    assert "another component" not in " ".join(one.title for one in view.chapters)


def create_map(c, name, headers):
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}}
    c.request("POST", MAPS, body, headers)


def test_each_command_of_a_real_kubectl_takes_the_picture():
    c, seen = prepare().fork(), []
    for session, name in enumerate(["a", "a", "b", "", "b", ""]):
        headers = {"Kubectl-Session": str(session)}
        c.request("GET", "/api", None, headers)
        if name:
            create_map(c, name, headers)
        else:
            c.request("GET", PODS, None, headers)
        seen.append(views.api_server(c).frame["status"][:3])
    assert seen == ["201", "409", "201", "200", "409", "200"]


def test_a_refusal_still_leads_within_one_command():
    c, headers = prepare().fork(), {"Kubectl-Session": "1"}
    for name in ("a", "a", "b"):
        create_map(c, name, headers)
    assert views.api_server(c).frame["status"].startswith("409")


def test_helm_is_shown_by_an_object_of_its_chart():
    c, name = prepare().fork(), "sh.helm.release.v1.shop.v1"
    record = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}}
    c.request("POST", SECRETS, record, HELM)
    create_map(c, "shop", HELM)
    c.request("PUT", f"{SECRETS}/{name}", record | {"stringData": {"release": "x"}}, HELM)
    assert "ConfigMap shop" in views.api_server(c).told


def test_a_pod_that_the_real_kubectl_describes_is_shown_instead_of_its_events():
    c, headers = prepare().fork(), {"Kubectl-Session": "1"}
    uid = c.get("Pod", "client")["metadata"]["uid"]
    selector = f"involvedObject.name%3Dclient,involvedObject.uid%3D{uid}"
    c.request("GET", f"{PODS}/client", None, headers)
    c.request("GET", f"/api/v1/namespaces/default/events?fieldSelector={selector}", None, headers)
    assert views.api_server(c).frame["path"] == f"{PODS}/client"
