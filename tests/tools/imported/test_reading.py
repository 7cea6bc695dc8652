"""Reading a cluster: the requests sent, the data kept, and the errors reported."""

from __future__ import annotations

import gzip
import json
import sys
import time
from typing import Any

import pytest
import yaml

from kubelab import Cluster
from kubelab.cli.main import main
from kubelab.tools.imported import reader, resource_list, server
from tests.tools.imported.mock import Mock

pytestmark = [pytest.mark.slow, pytest.mark.native]
SHOP = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: app
        image: nginx
        env: [{name: PASSWORD, value: hunter2}]
---
apiVersion: v1
kind: Secret
metadata: {name: shop}
stringData: {key: hunter3}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop}
data: {key: hunter4}
"""


class Still:
    """An unchanging cluster that caches each of its responses."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.known: dict[str, Any] = {}

    def request(self, method: str, path: str, body: Any, headers: Any) -> Any:
        key = f"{path} {headers}"
        if key not in self.known:
            self.known[key] = self.cluster.request(method, path, body, headers)
        return self.known[key]


@pytest.fixture(scope="module")
def shop() -> Any:
    """Return a cluster with a workload and some sensitive data."""
    c = Cluster(nodes=2, dns=False)
    c.apply(SHOP)
    c.settle()
    return Still(c)


@pytest.fixture
def mock(shop, tmp_path, monkeypatch) -> Any:
    """Serve that cluster on a socket."""
    monkeypatch.delenv("KUBECONFIG", raising=False)
    with Mock(shop, tmp_path) as running:
        yield running


def read(mock: Mock, **options: Any) -> Any:
    """Return the data read from the served cluster."""
    return reader.read_cluster(server.create_client("prod", mock.kubeconfig), **options).dump


def test_reader_sends_only_gets_and_never_reads_secrets(mock, tmp_path, capsys):
    file = tmp_path / "prod.json.gz"
    assert main(["save", str(file), "--kubeconfig", mock.kubeconfig]) == 0
    assert {method for method, _, _ in mock.asked} == {"GET"}
    assert all(headers["User-Agent"].startswith("kubelab/") for _, _, headers in mock.asked)
    assert not [path for path in mock.paths() if "secret" in path or "configmap" in path]
    text = gzip.decompress(file.read_bytes()).decode()
    assert "hunter" not in text and '"PASSWORD"' in text
    saved = json.loads(text)
    kinds = {item["kind"] for item in saved["items"]}
    assert {"Node", "Pod", "Deployment", "ReplicaSet", "Lease", "Event"} <= kinds
    assert not kinds & {"Secret", "ConfigMap"}
    said = capsys.readouterr()
    assert said.err == ""
    assert said.out.startswith(
        f"Saved {len(saved['items'])} objects from {mock.url} (Kubernetes v1"
    )


def test_config_maps_are_read_only_on_request(mock):
    names = [
        item["metadata"]["name"]
        for item in read(mock, configmaps=True).items
        if item["kind"] == "ConfigMap"
    ]
    assert "shop" in names


def test_changing_the_copy_sends_nothing_to_the_real_cluster(mock):
    c = Cluster.from_kubeconfig("prod", mock.kubeconfig)
    count = len(mock.asked)
    c.kubectl("scale deployment web --replicas=5")
    assert c.run_until("deployment/web jsonpath={.status.readyReplicas}=5", 60)
    assert len(mock.asked) == count and {method for method, _, _ in mock.asked} == {"GET"}


def test_expired_page_restarts_the_list_without_duplicates(mock, monkeypatch):
    monkeypatch.setattr(reader, "PAGE_SIZE", 2)
    expired = json.dumps({"kind": "Status", "code": 410, "message": "too old"}).encode()
    left = [2]

    def expire(handler: Any) -> Any:
        if "continue=" in handler.path and left[0]:
            left[0] -= 1
            return 410, "application/json", expired
        return NotImplemented

    mock.rules["/v1/pods"] = expire
    dump = read(mock)
    pods = [item["metadata"]["uid"] for item in dump.items if item["kind"] == "Pod"]
    assert sorted(pods) == sorted(
        pod["metadata"]["uid"] for pod in mock.cluster.cluster.list("Pod")
    )
    left[0] = 1000
    assert len([item for item in read(mock).items if item["kind"] == "Pod"]) == len(pods)


def test_forbidden_kinds_are_reported_and_the_rest_is_read(mock, tmp_path, capsys):
    told = json.dumps({"kind": "Status", "code": 403, "message": "not yours"}).encode()
    mock.rules["/persistentvolumes"] = (403, "application/json", told)
    mock.rules["/horizontalpodautoscalers"] = (500, "text/plain", b"oh")
    dump = read(mock)
    assert [tuple(one) for one in dump.refused] == [
        ("horizontalpodautoscalers.autoscaling", 500, "the server returned 500"),
        ("persistentvolumes", 403, "not yours"),
    ]
    assert main(["save", str(tmp_path / "a"), "--kubeconfig", mock.kubeconfig]) == 0
    said = capsys.readouterr().err
    assert "could not list persistentvolumes (403), so results for pods with persistent" in said


def hang(handler: Any) -> None:
    """Send no response until the test finishes."""
    handler.mock.over.wait(10)


def cut(handler: Any) -> None:
    """Send fewer bytes than the Content-Length header announces."""
    handler.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 5000\r\n\r\n{")


def spoilt(handler: Any) -> None:
    """Send invalid data that is labeled as gzip."""
    handler.wfile.write(
        b"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nContent-Length: 4\r\n\r\nabcd"
    )


STATUS = b'{"kind": "Status", "message": "no"}'
HTML = (200, "text/html; charset=utf-8", b"<html>Log in")


@pytest.mark.parametrize(
    ("word", "rule", "said"),
    [
        ("/nodes", hang, "timed out"),
        ("/nodes", cut, "was cut off"),
        ("/nodes", spoilt, "was cut off"),
        ("/nodes", lambda _: None, "was cut off"),
        ("/", HTML, "returned text/html instead of Kubernetes objects"),
        ("/pods", HTML, "returned text/html instead of Kubernetes objects"),
        ("/nodes", (302, "text/html", b""), "returned text/html"),
        ("/pods", (200, "application/json", b'{"items": ['), "invalid JSON"),
        ("/pods", (200, "application/json", b"[" * 100_000), "invalid JSON"),
        ("/pods", (200, "application/json", b"[]"), "instead of Kubernetes objects"),
        ("/pods", (200, "application/json", b'{"items": 7}'), "invalid list of pods"),
        ("/pods", (200, "application/json", b'{"items": [{}]}'), "invalid list of pods"),
        ("/apis", (200, "application/json", b"{}"), "invalid API discovery document"),
        ("/apis", (404, "text/plain", b""), "API discovery failed"),
        ("/", (401, "application/json", STATUS), "rejected your credentials (401)"),
        ("/nodes", (403, "application/json", STATUS), "`kubelab role`"),
        ("/nodes", (404, "application/json", STATUS), "(404: no)"),
        ("/nodes", (500, "application/json", STATUS), "(500: no)"),
        ("/nodes", (410, "application/json", STATUS), "(410: no)"),
    ],
)
def test_unreadable_server_gets_a_short_error(
    mock, tmp_path, monkeypatch, capsys, word, rule, said
):
    monkeypatch.setattr(server, "TIMEOUT_SECONDS", 0.3)
    monkeypatch.setattr("kubelab.tools.kubeconfig.transport.RESET_DELAY_SECONDS", 0)
    mock.rules[word] = rule
    file = tmp_path / "out.json"
    file.write_text("before")
    assert main(["save", str(file), "--kubeconfig", mock.kubeconfig]) == 1
    err = capsys.readouterr().err
    assert said in err and err.startswith("error: ") and err.count("\n") == 1
    assert file.read_text() == "before"
    assert not [path for path in tmp_path.iterdir() if path.name.startswith(".out")]


def test_retry_after_is_honored(mock, monkeypatch):
    slept: list[float] = []
    monkeypatch.setattr(time, "sleep", slept.append)
    left = [2]

    def busy(handler: Any) -> Any:
        if not left[0]:
            return NotImplemented
        left[0] -= 1
        handler.wfile.write(
            b"HTTP/1.1 429 Too Many Requests\r\nRetry-After: 1\r\nContent-Length: 0\r\n\r\n"
        )
        return None

    mock.rules["/api/v1/pods"] = busy
    assert not read(mock).refused
    assert slept == [1, 1]


def test_server_certificate_is_verified(mock, tmp_path, capsys):
    path = mock.config("bare", {})
    assert main(["save", str(tmp_path / "a"), "--kubeconfig", path]) == 1
    assert "cannot verify the certificate" in capsys.readouterr().err
    assert mock.asked == []
    path = mock.config("insecure", {"insecure-skip-tls-verify": True})
    assert main(["save", str(tmp_path / "a"), "--kubeconfig", path]) == 0


def test_expired_plugin_token_is_renewed(mock, tmp_path):
    program = (
        "import json, pathlib, sys, time; log = pathlib.Path(sys.argv[1]); "
        "log.write_text(log.read_text() + 'x'); "
        "print(json.dumps(dict(kind='ExecCredential', apiVersion=sys.argv[2], status=dict("
        "token=log.read_text(), expirationTimestamp='2020-01-01T00:00:00Z'))))"
    )
    (tmp_path / "log").write_text("")
    version = "client.authentication.k8s.io/v1"
    plugin = {
        "command": sys.executable,
        "args": ["-c", program, str(tmp_path / "log"), version],
        "apiVersion": version,
        "interactiveMode": "Never",
    }
    authority = {"certificate-authority": str(tmp_path / "ca.pem")}
    (tmp_path / "ca.pem").write_bytes(mock.authority.pem)
    far = server.create_client("", mock.config("exec", authority, token="", exec=plugin))
    for _ in range(2):
        far.get("/version")
    far.close()
    tokens = [headers["Authorization"] for _, _, headers in mock.asked]
    assert len(tokens) == len(set(tokens)) == 2


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (["--kubeconfig", "none"], "none"),
        (["--context", "other"], 'context "other" does not exist'),
    ],
)
def test_incomplete_kubeconfig_error_names_what_is_missing(
    mock, tmp_path, monkeypatch, capsys, arguments, said
):
    monkeypatch.setenv("KUBECONFIG", mock.kubeconfig)
    assert main(["save", str(tmp_path / "a"), *arguments]) == 1
    assert said in capsys.readouterr().err
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "nothing"))
    assert main(["save", str(tmp_path / "a")]) == 1
    assert "no cluster is configured in the kubeconfig (looked in" in capsys.readouterr().err
    assert mock.asked == []


def test_older_server_is_read_with_legacy_discovery(mock):
    plain = {
        "groups": [
            {
                "name": "apps",
                "preferredVersion": {"version": "v1"},
                "versions": [{"groupVersion": "apps/v1", "version": "v1"}],
            },
            {
                "name": "policy",
                "preferredVersion": {"version": "v1beta1"},
                "versions": [{"groupVersion": "policy/v1beta1", "version": "v1beta1"}],
            },
        ]
    }
    budgets = [{"name": "poddisruptionbudgets", "kind": "PodDisruptionBudget", "verbs": ["list"]}]
    budget = {"metadata": {"name": "b", "namespace": "shop", "uid": "1", "resourceVersion": "2"}}
    page = {"metadata": {"resourceVersion": "9"}, "items": [budget]}
    mock.rules = {
        path: (200, "application/json", json.dumps(body).encode())
        for path, body in (
            ("/apis/policy/v1beta1/pod", page),
            ("/apis/policy/v1beta1", {"resources": budgets}),
        )
    }
    mock.rules["/apis"] = lambda handler: (
        (200, "application/json", json.dumps(plain).encode())
        if handler.path == "/apis"
        else NotImplemented
    )
    dump = read(mock)
    found = [item["apiVersion"] for item in dump.items if item["kind"] == "PodDisruptionBudget"]
    assert found == ["policy/v1"]
    assert any(item["kind"] == "Deployment" for item in dump.items)
    assert not any(item["kind"] == "Lease" for item in dump.items)


WIDGETS = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: widgets, singular: widget, kind: Widget}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {
      spec: {type: object, x-kubernetes-preserve-unknown-fields: true}}}}}
"""


def test_only_the_metadata_of_custom_owners_is_read(shop, tmp_path):
    twin = shop.cluster.fork()
    twin.apply(WIDGETS)
    twin.settle()
    widget = {"apiVersion": "example.com/v1", "kind": "Widget", "spec": {"secret": "hunter5"}}
    owner, _ = twin.apply([{**widget, "metadata": {"name": name}} for name in ("a", "b")])
    reference = {"apiVersion": "example.com/v1", "kind": "Widget", "name": "a"}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": "p",
            "ownerReferences": [{**reference, "uid": owner["metadata"]["uid"]}],
        },
        "spec": {"containers": [{"name": "a", "image": "nginx"}]},
    }
    twin.apply(pod)
    with Mock(twin, tmp_path) as mock:
        dump = read(mock)
    widgets = [item for item in dump.items if item["kind"] == "Widget"]
    assert [(item["metadata"]["name"], sorted(item)) for item in widgets] == [
        ("a", ["apiVersion", "kind", "metadata"])
    ]


@pytest.mark.parametrize("who", [["--user", "jane"], ["--serviceaccount", "default:eye"], []])
def test_role_grants_exactly_the_permissions_that_are_needed(shop, capsys, tmp_path, who):
    assert main(["role", *who]) == 0
    c = shop.cluster.fork()
    given = capsys.readouterr().out
    c.apply(given)
    subject = list(yaml.safe_load_all(given))[-1]["subjects"][0]
    name = subject["name"]
    if subject["kind"] == "ServiceAccount":
        name = f"system:serviceaccount:{subject['namespace']}:{name}"
    headers = {"Impersonate-User": name, "Impersonate-Group": "system:authenticated"}
    ask = c.request
    c.request = lambda method, path, body=None, more=None: ask(
        method, path, body, {**(more or {}), **headers}
    )
    with Mock(c, tmp_path) as mock:
        dump = read(mock)
        assert dump.refused == ()
        asked = {path for path in mock.paths() if path.count("/") > 2}
    verbs = ("get", "create", "delete", "patch")
    assert c.request("GET", "/api/v1/secrets").status == 403
    assert c.request("GET", "/api/v1/configmaps").status == 403
    assert c.request("GET", "/apis/coordination.k8s.io/v1/leases").status == 403
    assert c.request("DELETE", "/api/v1/nodes/node-1").status == 403
    rules = [rule for one in yaml.safe_load_all(given) for rule in one.get("rules") or ()]
    assert not [rule for rule in rules if set(rule["verbs"]) & set(verbs)]
    allowed = {name for rule in rules for name in rule["resources"]}
    assert allowed == {path.rpartition("/")[2] for path in asked}, "what is asked for"
    assert allowed == {name for row in resource_list.ALL for name in row.plurals.split()}
