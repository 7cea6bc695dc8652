"""`kubelab start` and `kubelab shell`, with a real background process."""

import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import time
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import yaml

from kubelab import Cluster
from kubelab.cli.background.home import Home, build_python_command
from kubelab.cli.main import main
from tests.project.test_examples import BLOCK, mask_varying
from tests.support.tidy import ROOT

pytestmark = [
    pytest.mark.slow,
    pytest.mark.native,
    pytest.mark.skipif(os.name != "posix", reason="needs Unix"),
]

OWN_KUBECONFIG = """\
# My clusters.
apiVersion: v1
kind: Config
current-context: minikube
clusters:
- name: minikube
  cluster: {server: 'https://127.0.0.1:1'}
users:
- name: minikube
  user: {token: real}
contexts:
- name: minikube
  context: {cluster: minikube, user: minikube}
"""


@pytest.fixture
def home(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("KUBELAB_HOME", str(tmp_path / "kubelab home"))
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
    (tmp_path / "config").write_text(OWN_KUBECONFIG)
    home = Home()
    yield home
    if home.address_file.exists() and home.is_process_running():
        os.kill(read_address(home)["pid"], signal.SIGKILL)


@pytest.fixture
def run(capsys):
    def run(line, status=0):
        capsys.readouterr()
        actual = main(line.split())
        output = capsys.readouterr()
        assert actual == status, output
        return output

    return run


def read_address(home):
    return json.loads(home.address_file.read_text())


def fetch(url, method="GET", body=None, headers=None, trust=None):
    scheme, _, rest = url.strip().partition("://")
    host, slash, path = rest.partition("/")
    connection = (
        http.client.HTTPSConnection(host, timeout=60, context=trust)
        if scheme == "https"
        else http.client.HTTPConnection(host, timeout=60)
    )
    with contextlib.closing(connection):
        connection.request(method, slash + path, body, headers or {})
        response = connection.getresponse()
        return response.status, response.read().decode()


def run_shell(script, *options):
    command = [sys.executable, "-m", "kubelab", "shell", *options]
    result = subprocess.run(
        command, input=script, capture_output=True, text=True, timeout=300, check=False
    )
    assert result.returncode == 0, result.stdout + result.stderr
    return result


def reserve_node_port():
    """Return a socket that listens on a port in the NodePort range."""
    for port in range(30100, 32000):
        with contextlib.suppress(OSError):
            return socket.create_server(("127.0.0.1", port))
    raise AssertionError("no port is free")


@pytest.mark.sweep
def test_the_life_of_a_background_cluster(home, run):
    run("start --nodes 2")
    config = yaml.safe_load(Path("config").read_text())
    assert config["current-context"] == "kubelab"
    assert home.path.stat().st_mode & 0o077 == 0
    run("kubectl create namespace shop")
    run("kubectl config set-context --current --namespace=shop")
    run("kubectl create deployment web --image=nginx")
    run("kubectl create deployment cache --image=redis")
    run("kubectl expose deployment cache --port=6379")
    with reserve_node_port() as other:
        port = other.getsockname()[1]
        run(f"kubectl create service nodeport web --tcp=80 --node-port={port}")
        moved = run("service web --url")
        assert f"port {port} is already in use" in moved.err
        assert "Welcome to nginx" in fetch(moved.out)[1]
    assert fetch(moved.out, "POST", b"", {"Content-Length": "x"})[0] == 400
    cache_port = int(run("service cache --url").out.rpartition(":")[2])
    with socket.create_connection(("127.0.0.1", cache_port), 60) as cache:
        cache.sendall(b"*1\r\n$4\r\nPING\r\n")
        assert cache.recv(100) == b"+PONG\r\n"
    token = run("kubectl create token default").out.strip()
    run("ssh -n node-2 echo kept > /root/note")

    run("stop")
    assert not home.is_process_running()
    assert Path("config").read_text().startswith("# My clusters.")
    assert yaml.safe_load(Path("config").read_text()) == yaml.safe_load(OWN_KUBECONFIG)
    with pytest.raises(ConnectionRefusedError):
        fetch(moved.out)

    run("start")
    assert run("service web --url").out == f"http://127.0.0.1:{port}\n"
    assert fetch(f"http://127.0.0.1:{port}")[0] == 200
    assert run("ssh -n node-2 cat /root/note").out == "kept\n"
    assert "serviceaccount:shop:default" in run(f"kubectl auth whoami --token={token}").out

    os.kill(read_address(home)["pid"], signal.SIGKILL)
    while home.is_process_running():
        time.sleep(0.05)
    stale = run("status", status=3)
    assert "ended unexpectedly" in stale.err
    assert re.search(r"saved last \(\w+ at [-\d]+ [:\d]+, \d+s ago\)", stale.err)
    assert "Stopped" in stale.out
    assert yaml.safe_load(Path("config").read_text()) == yaml.safe_load(OWN_KUBECONFIG)
    run("delete")
    assert list(home.clusters.iterdir()) == []


@pytest.mark.sweep
def test_commands_need_the_token_and_never_replace_a_foreign_context(home, run):
    foreign = OWN_KUBECONFIG.replace("minikube", "kubelab")
    Path("config").write_text(foreign)
    assert "kubelab did not create" in run("start", status=1).err
    assert Path("config").read_text() == foreign

    run_shell("docker version", "--no-start")
    address = read_address(home)
    trust = ssl.create_default_context(cadata=address["authority"])
    url, valid = (
        f"https://127.0.0.1:{address['port']}/",
        {"Authorization": f"Bearer {address['token']}"},
    )
    body = json.dumps({"argv": ["kind", "version"], "cwd": ".", "env": {}, "kubeconfig": "config"})
    for headers, status in [
        ({}, 401),
        ({"Authorization": "Bearer wrong"}, 401),
        ({**valid, "Origin": "https://example.com"}, 403),
        ({**valid, "Host": "example.com"}, 403),
        (valid, 200),
    ]:
        assert fetch(url, "POST", body, headers, trust)[0] == status
    assert fetch(url, "POST", "[]", valid, trust)[0] == 400


@pytest.mark.skipif(not shutil.which("curl"), reason="needs curl")
def test_the_lab_sheet_in_the_manual_runs_without_the_real_programs(
    home, tmp_path, monkeypatch, refusing_proxy
):
    traps = tmp_path / "traps"
    traps.mkdir()
    for name in ("minikube", "kind", "k3d", "docker", "sudo"):
        (traps / name).write_text(f"#!/bin/sh\ntouch {tmp_path}/trapped\nexit 1\n")
        (traps / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{traps}{os.pathsep}{os.environ['PATH']}")
    (tmp_path / "json.py").write_text("raise SystemExit('imported from the working directory')")
    page = (ROOT / "docs/reference/lab-sheets.md").read_text("utf-8")
    sheet = "".join(block["code"] for block in BLOCK.finditer(page))
    shown = mask_varying("".join(block["output"] for block in BLOCK.finditer(page)))
    more = """
    curl -fsSk https://menu.example
    curl -fsS "$(minikube dashboard --url)" | sed -n '/<noscript>/,/<.noscript>/p' | grep -c menu
    curl -fsS "http://$(kubectl get node minikube -o jsonpath='{.status.addresses[0].address}'):$(
      kubectl get service menu -o jsonpath='{.spec.ports[0].nodePort}')"
    minikube ssh
    hostname
    exit
    sudo docker images -q menu | wc -l
    minikube delete
    """
    command = [str(Path(sys.executable).with_name("kubelab")), "shell", "--no-start"]
    script = f"set -e\n{{\n{sheet}}} 2>&1{more}"
    result = subprocess.run(
        command, input=script, capture_output=True, text=True, timeout=300, check=False
    )
    assert result.returncode == 0, result.stdout + result.stderr
    assert mask_varying(result.stdout)[: len(shown)] == shown
    assert result.stdout.count("<h1>Menu</h1>") == 4
    assert "\nminikube\n1\n" in result.stdout.replace(" ", "")
    assert not (tmp_path / "trapped").exists()
    assert Path("config").read_text() == OWN_KUBECONFIG
    assert refusing_proxy.requests == []


@pytest.mark.skipif(not shutil.which("curl"), reason="needs curl")
@pytest.mark.parametrize(
    ("setting", "expected"),
    [
        ("no_proxy=hub.test", ["other.test"]),
        ("NO_PROXY=hub.test", ["other.test"]),
        ("no_proxy='*'", []),
    ],
)
def test_the_shell_keeps_the_learners_own_proxy_settings(home, refusing_proxy, setting, expected):
    port = refusing_proxy.server_port
    resolve = " ".join(f"--resolve {host}:{port}:127.0.0.1" for host in ("hub.test", "other.test"))
    urls = " ".join(f"http://{host}:{port}/" for host in ("hub.test", "other.test"))
    run_shell(f"unset no_proxy; export {setting}; curl -s {resolve} {urls}", "--no-start")
    # A proxy is asked for a whole URL, and a server only for a path.
    assert len(refusing_proxy.requests) == 2
    assert [host for url in refusing_proxy.requests if (host := urlsplit(url).hostname)] == expected


def test_the_substitute_for_kubectl_forwards_real_ports(home, refusing_proxy):
    c = Cluster(nodes=1, dns=False)
    c.kubectl("run web --image=nginx")
    c.settle()
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    command = [
        *build_python_command("kubelab.cli.builtin_kubectl"),
        "port-forward",
        "web",
        f"{port}:80",
    ]
    with c.serve(), subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as kubectl:
        try:
            assert kubectl.stdout.readline() == f"Forwarding from 127.0.0.1:{port} -> 80\n"
            assert "Welcome to nginx" in fetch(f"http://127.0.0.1:{port}/")[1]
            assert fetch(f"http://127.0.0.1:{port}/missing")[0] == 404
        finally:
            kubectl.kill()
