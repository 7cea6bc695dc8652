"""Server verification and client authentication with a kubeconfig work as in kubectl."""

from __future__ import annotations

import json
import socketserver
import stat
import sys
import threading
from base64 import b64encode
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from kubelab import Cluster
from kubelab.cli.main import main
from kubelab.tools.kubeconfig import loader
from kubelab.tools.kubeconfig.loader import ConfigError
from kubelab.tools.kubectl import remote
from kubelab.tools.serve.credentials import CertificateAuthority
from tests.tools.serve.test_user_certificates import create_credentials

pytestmark = [pytest.mark.slow, pytest.mark.native]
REVIEW = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
REVIEWS = "/apis/authentication.k8s.io/v1/selfsubjectreviews"


@pytest.fixture(scope="module")
def server() -> Iterator[Any]:
    """Provide a server whose certificate is signed by its own CA."""
    with Cluster(nodes=0, dns=False).serve(speed=0) as running:
        yield running


@pytest.fixture(autouse=True)
def plain(monkeypatch: pytest.MonkeyPatch) -> None:
    """Ignore any proxies and kubeconfigs that the test did not set up."""
    for name in ("HTTPS_PROXY", "HTTP_PROXY", "NO_PROXY", "KUBECONFIG", "SSL_CERT_FILE"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.lower(), raising=False)


def trusted(server: Any) -> dict[str, Any]:
    """Return the cluster entry for the server, including its CA."""
    return {
        "server": server.url,
        "certificate-authority-data": b64encode(server.authority.pem).decode(),
    }


def config(folder: Path, cluster: dict[str, Any], user: dict[str, Any]) -> str:
    """Write a kubeconfig with one context."""
    file = folder / "config"
    file.write_text(
        json.dumps(
            {
                "clusters": [{"name": "c", "cluster": cluster}],
                "users": [{"name": "u", "user": user}],
                "contexts": [
                    {"name": "x", "context": {"cluster": "c", "user": "u", "namespace": "shop"}}
                ],
                "current-context": "x",
            }
        )
    )
    return str(file)


def who(path: str) -> str:
    """Return the identity that the server sees."""
    answer = remote.from_kubeconfig(path)[0].request("POST", REVIEWS, REVIEW)
    return str(answer.body["status"]["userInfo"]["username"]) if answer.ok else str(answer.status)


def test_system_cas_are_used_by_default(server, tmp_path, monkeypatch, capsys):
    path = config(tmp_path, {"server": server.url}, {"token": server.token})
    heard: list[dict[str, str]] = []
    monkeypatch.setattr(
        server, "authenticate", lambda headers, _: heard.append(headers) or ("", ())
    )
    assert remote.main(["get", "nodes", "--kubeconfig", path]) == 1
    said = capsys.readouterr().err
    assert said == (
        "Unable to connect to the server: tls: failed to verify certificate: "
        "x509: certificate signed by unknown authority\n"
    )
    assert heard == []
    monkeypatch.undo()
    (tmp_path / "system.pem").write_bytes(server.authority.pem)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "system.pem"))
    assert who(path) == "kubernetes-admin"


def test_configured_ca_replaces_the_system_cas(server, tmp_path, monkeypatch):
    (tmp_path / "system.pem").write_bytes(server.authority.pem)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "system.pem"))
    other = b64encode(CertificateAuthority().pem).decode()
    cluster = {"server": server.url, "certificate-authority-data": other}
    with pytest.raises(OSError, match="signed by unknown authority"):
        who(config(tmp_path, cluster, {"token": server.token}))


def test_insecure_skip_tls_verify_accepts_any_certificate_and_excludes_a_ca(server, tmp_path):
    cluster = {"server": server.url, "insecure-skip-tls-verify": True}
    assert who(config(tmp_path, cluster, {"token": server.token})) == "kubernetes-admin"
    with pytest.raises(ConfigError, match="with the insecure flag is not allowed"):
        who(config(tmp_path, {**trusted(server), **cluster}, {}))


def test_tls_server_name_must_match_the_certificate(server, tmp_path):
    login = {"token": server.token}
    for name, accepted in (("kubernetes.default.svc", True), ("elsewhere", False)):
        path = config(tmp_path, {**trusted(server), "tls-server-name": name}, login)
        if accepted:
            assert who(path) == "kubernetes-admin"
        else:
            with pytest.raises(OSError, match="failed to verify certificate"):
                who(path)


def test_token_file_is_reread_for_each_request(server, tmp_path):
    (tmp_path / "token").write_text("old\n")
    path = config(tmp_path, trusted(server), {"tokenFile": "token"})
    far, namespace = remote.from_kubeconfig(path)
    assert far.request("POST", REVIEWS, REVIEW).status == 401
    (tmp_path / "token").write_text(f"{server.token}\n")
    answer = far.request("POST", REVIEWS, REVIEW)
    assert answer.body["status"]["userInfo"]["username"] == "kubernetes-admin"
    assert namespace == "shop"
    (tmp_path / "token").unlink()
    with pytest.raises(ConfigError, match="unable to read tokenFile"):
        far.request("POST", REVIEWS, REVIEW)


def test_impersonation_is_sent_with_each_request(server, tmp_path):
    user = {"token": server.token, "as": "jane", "as-groups": ["a", "system:masters"]}
    path = config(tmp_path, trusted(server), user)
    answer = remote.from_kubeconfig(path)[0].request("POST", REVIEWS, REVIEW)
    info = answer.body["status"]["userInfo"]
    assert (info["username"], info["groups"][:2]) == ("jane", ["a", "system:masters"])


PLUGIN = """#!{python}
import json, os, sys
info = json.loads(os.environ["KUBERNETES_EXEC_INFO"])
with open({log!r}, "a") as log:
    log.write(json.dumps([sys.argv[1:], os.environ.get("MORE"), info]) + "\\n")
status = json.load(open({status!r}))
print(json.dumps(dict(kind="ExecCredential", apiVersion=info["apiVersion"], status=status)))
"""


def plugin(folder: Path, status: dict[str, Any], version: str = "v1", **more: Any) -> Any:
    """Return a user entry with a credential plugin that responds with `status`."""
    program, log, answer = (folder / name for name in ("login", "log", "status"))
    program.write_text(PLUGIN.format(python=sys.executable, log=str(log), status=str(answer)))
    program.chmod(program.stat().st_mode | stat.S_IXUSR)
    answer.write_text(json.dumps(status))
    return {
        "exec": {
            "command": "./login",
            "args": ["--cluster", "lab"],
            "interactiveMode": "IfAvailable",
            "env": [{"name": "MORE", "value": "yes"}],
            "provideClusterInfo": True,
            "apiVersion": f"client.authentication.k8s.io/{version}",
            **more,
        }
    }


@pytest.mark.parametrize("version", ["v1", "v1beta1"])
def test_exec_plugin_gets_cluster_info_and_its_token_is_cached(server, tmp_path, version):
    path = config(tmp_path, trusted(server), plugin(tmp_path, {"token": "old"}, version))
    far, _ = remote.from_kubeconfig(path)
    assert far.request("GET", "/version").status == 401
    (tmp_path / "status").write_text(json.dumps({"token": server.token}))
    for _ in range(3):
        answer = far.request("POST", REVIEWS, REVIEW)
        assert answer.body["status"]["userInfo"]["username"] == "kubernetes-admin"
    runs = [json.loads(line) for line in (tmp_path / "log").read_text().splitlines()]
    # Two runs returned the old token, because a rejection runs the plugin again.
    assert len(runs) == 3
    arguments, more, info = runs[0]
    assert (arguments, more) == (["--cluster", "lab"], "yes")
    assert info["spec"] == {"interactive": False, "cluster": trusted(server)}


def test_exec_plugin_can_provide_a_client_certificate(server, tmp_path):
    names = ("clientCertificateData", "clientKeyData")
    pair = create_credentials(server.cluster, tmp_path)
    status = {name: part.decode() for name, part in zip(names, pair, strict=True)}
    assert who(config(tmp_path, trusted(server), plugin(tmp_path, status))) == "mia"


@pytest.mark.parametrize(
    ("more", "said"),
    [
        ({"command": "no-such-login"}, "exec: executable no-such-login not found"),
        ({"command": "false"}, "exec: executable false failed with exit code 1"),
        ({"apiVersion": "client.authentication.k8s.io/v1alpha1"}, "invalid apiVersion"),
        ({"interactiveMode": None}, "interactiveMode must be specified for u"),
        ({"interactiveMode": "Always"}, "standard input is not a terminal"),
        ({"command": "echo"}, "decoding stdout"),
    ],
)
def test_failing_exec_plugin_is_reported_before_any_request(server, tmp_path, capsys, more, said):
    path = config(tmp_path, trusted(server), plugin(tmp_path, {"token": "x"}, **more))
    assert remote.main(["get", "nodes", "--kubeconfig", path]) == 1
    assert said in capsys.readouterr().err
    assert main(["operator", __file__, "--kubeconfig", path]) == 1
    assert said in capsys.readouterr().err


@pytest.mark.parametrize(
    ("cluster", "user", "said"),
    [
        ({}, {"auth-provider": {"name": "gcp"}}, 'no Auth Provider found for name "gcp"'),
        ({"proxy-url": "socks5://127.0.0.1:1"}, {}, "only http:// proxies"),
        ({}, {"token": "a", "username": "b"}, "found [token basicAuth], only one is allowed"),
        ({}, {"client-certificate-data": "YQ=="}, "client-key-data or client-key must be"),
        ({"certificate-authority": "none.pem", "certificate-authority-data": ""}, {}, "none.pem"),
        ({}, {"as-groups": ["a"]}, "without impersonating a user"),
    ],
)
def test_unsupported_kubeconfig_settings_are_rejected_by_name(
    server, tmp_path, capsys, cluster, user, said
):
    path = config(tmp_path, {**trusted(server), **cluster}, user)
    assert remote.main(["get", "nodes", "--kubeconfig", path]) == 1
    assert said in capsys.readouterr().err


class Proxy(socketserver.StreamRequestHandler):
    """A proxy that forwards connections and records each client and target."""

    asked: list[str]

    def handle(self) -> None:
        import select
        import socket

        head = self.rfile.readline().decode()
        while self.rfile.readline().strip():
            pass
        self.asked.append(head.split(" HTTP")[0])
        host, _, port = head.split()[1].rpartition(":")
        with socket.create_connection((host, int(port)), timeout=10) as there:
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            pairs = {self.connection: there, there: self.connection}
            while True:
                for ready in select.select(list(pairs), [], [], 10)[0]:
                    data = ready.recv(65536)
                    if not data:
                        return
                    pairs[ready].sendall(data)


def test_proxy_url_is_used_for_its_cluster(server, tmp_path, monkeypatch):
    proxy = type("Noting", (Proxy,), {"asked": []})
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), proxy) as running:
        running.daemon_threads = True
        threading.Thread(target=running.serve_forever, args=(0.05,), daemon=True).start()
        url = f"http://127.0.0.1:{running.server_address[1]}"
        login = {"token": server.token}
        monkeypatch.setenv("HTTPS_PROXY", url)
        assert who(config(tmp_path, trusted(server), login)) == "kubernetes-admin"
        assert proxy.asked == []
        cluster = {**trusted(server), "proxy-url": url}
        assert who(config(tmp_path, cluster, login)) == "kubernetes-admin"
        assert proxy.asked == [f"CONNECT 127.0.0.1:{server.port}"]
        running.shutdown()


def test_token_is_never_sent_over_plain_http(tmp_path):
    with Cluster(nodes=0, dns=False).serve(speed=0, http=True) as open_server:
        heard: list[dict[str, str]] = []
        before = open_server.authenticate
        open_server.authenticate = lambda headers, shown: (
            heard.append(headers) or before(headers, shown)
        )
        assert who(config(tmp_path, {"server": open_server.url}, {"token": "secret"}))
        assert heard and not any("Authorization" in headers for headers in heard)


@pytest.mark.parametrize("text", ["", "kind:\n", 'apiVersion: ""\nkind: Config\n'])
def test_kubeconfig_needs_no_api_version_or_kind(tmp_path, text):
    file = tmp_path / "config"
    file.write_text(f"{text}contexts:\n- name: here\n  context: {{}}\n")
    assert [row["name"] for row in loader.load(str(file)).data["contexts"]] == ["here"]


def test_flags_override_the_kubeconfig(server, tmp_path, capsys):
    path = config(tmp_path, trusted(server), {"token": "old"})
    line = ["get", "ns", "--kubeconfig", path]
    assert remote.main(line) == 1
    assert remote.main([*line, "--token", server.token]) == 0
    capsys.readouterr()
    assert remote.main(["exec", "web", "--kubeconfig", path, "--", "curl", "-s", "http://x"]) == 1
    assert "You must be logged in" in capsys.readouterr().err
    assert remote.main([*line, "--context", "none"]) == 1
    assert capsys.readouterr().err == 'error: context "none" does not exist\n'
