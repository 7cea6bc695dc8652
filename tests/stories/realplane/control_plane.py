"""Run a real Kubernetes control plane as child processes on free loopback ports.

The binaries must be in $K8S_BIN or ~/.cache/kubelab-k8s/bin. To install them, run:

    micromamba create -y -p ~/.cache/kubelab-k8s -c conda-forge kubernetes-server etcd

kubectl is installed with the test requirements. The recordings come from 1.34.3, with the feature
gates that 1.36 enables by default turned on. Stories accept the remaining differences between the
two versions.
"""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import secrets
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from tests.stories.realplane.kubelets import Kubelets

FOLDER = Path(os.environ.get("K8S_BIN", Path.home() / ".cache/kubelab-k8s/bin"))
PROGRAMS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
NOT_READY = "node.kubernetes.io/not-ready"
# Enabled by default in 1.36, and available but disabled in 1.34 (pkg/features/kube_features.go).
GATES = (
    "ClearingNominatedNodeNameAfterBinding",
    "ContainerRestartRules",
    "DeploymentReplicaSetTerminatingReplicas",
    "EnvFiles",
    "HPAConfigurableTolerance",
    "HostnameOverride",
    "ImageVolume",
    "NominatedNodeNameForExpectation",
    "PodTopologyLabelsAdmission",
    "RelaxedServiceNameValidation",
)


def find_kubectl() -> str | None:
    """Find kubectl in this Python environment, or else on the PATH."""
    return shutil.which("kubectl", path=Path(sys.executable).parent) or shutil.which("kubectl")


def missing() -> str:
    """Describe what is missing for a live run. The result is empty if nothing is missing."""
    lacking = [name for name in PROGRAMS if not (FOLDER / name).exists()]
    lacking += [] if find_kubectl() else ["kubectl"]
    lacking += [] if shutil.which("openssl") else ["openssl"]
    where = f"in {FOLDER} or, of the last, on the path"
    return f"a live run needs {', '.join(lacking)} {where}" if lacking else ""


class Connection(threading.local):
    """Sends JSON requests as an administrator, with one connection per thread."""

    def __init__(self, port: int, token: str, lines: list[http.client.HTTPSConnection]) -> None:
        self.token = token
        # The server's certificate is self-signed.
        context = ssl._create_unverified_context()
        self.line = http.client.HTTPSConnection("127.0.0.1", port, timeout=60, context=context)
        # The owner of this list closes the connections of all threads.
        lines.append(self.line)

    def send(
        self, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None
    ) -> tuple[int, Any, list[str]]:
        """Return the status code, decoded body and warnings. A watch returns a list of events."""
        headers = {
            "Accept": "application/json",
            "Content-Type": "application/json",
            "User-Agent": "story/1",
            "Authorization": f"Bearer {self.token}",
            **(headers or {}),
        }
        data = None if body is None else json.dumps(body).encode()
        for last in (False, True):  # An idle connection may have been closed.
            try:
                self.line.request(method, path, data, headers)
                answer = self.line.getresponse()
                text = answer.read().decode()
                break
            except (OSError, http.client.HTTPException):
                self.line.close()
                if last:
                    raise
        warnings = answer.headers.get_all("Warning") or []
        if "watch=true" in path and answer.status == 200:
            return answer.status, [json.loads(line) for line in text.splitlines()], warnings
        with contextlib.suppress(ValueError):
            return answer.status, json.loads(text), warnings
        return answer.status, text, warnings


class ControlPlane:
    """etcd, the API server, the controller manager, the scheduler and the fake kubelets."""

    calm = 2.0

    def __init__(self, nodes: Sequence[Any] = ()) -> None:
        self.folder = tempfile.TemporaryDirectory(prefix="plane-")
        self.home = Path(self.folder.name)
        self.processes: list[subprocess.Popen[bytes]] = []
        self.kubelets: Kubelets | None = None
        ports = free_ports(5)
        token = secrets.token_hex(16)
        self.lines: list[http.client.HTTPSConnection] = []
        self.connection = Connection(ports[0], token, self.lines)
        self.send = self.connection.send
        self._write_files(ports[0], token)
        try:
            self._start(*ports)
            self.kubelets = Kubelets(self.send, nodes)
            # New pods cannot be scheduled until this taint is removed.
            self._await(lambda: NOT_READY not in json.dumps(self._nodes()))
        except BaseException:
            self.close()
            raise

    def _nodes(self) -> list[Any]:
        return self.send("GET", "/api/v1/nodes")[1]["items"]

    def _write_files(self, port: int, token: str) -> None:
        server = {"server": f"https://127.0.0.1:{port}", "insecure-skip-tls-verify": True}
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "it",
            "clusters": [{"name": "it", "cluster": server}],
            "users": [{"name": "it", "user": {"token": token}}],
            "contexts": [{"name": "it", "context": {"cluster": "it", "user": "it"}}],
        }
        (self.home / "kubeconfig").write_text(json.dumps(config))
        (self.home / "tokens").write_text(f'{token},kubernetes-admin,admin,"system:masters"\n')
        for command in (
            "genrsa -out accounts.key 2048",
            "req -x509 -newkey rsa:2048 -nodes -subj /CN=signer -keyout signer.key -out signer.crt",
        ):
            words = ["openssl", *command.split()]
            subprocess.run(words, cwd=self.home, check=True, capture_output=True)

    def _start(self, api: int, manager: int, scheduler: int, etcd: int, peers: int) -> None:
        store, peer = f"http://127.0.0.1:{etcd}", f"http://127.0.0.1:{peers}"
        gates = ",".join(f"{gate}=true" for gate in GATES)
        common = {
            "feature_gates": gates,
            "kubeconfig": "kubeconfig",
            "leader_elect": "false",
            "bind_address": "127.0.0.1",
        }
        self._run(
            "etcd",
            data_dir="etcd",
            listen_client_urls=store,
            advertise_client_urls=store,
            listen_peer_urls=peer,
            initial_advertise_peer_urls=peer,
            initial_cluster=f"default={peer}",
        )
        self._run(
            "kube-apiserver",
            feature_gates=gates,
            etcd_servers=store,
            bind_address="127.0.0.1",
            secure_port=str(api),
            cert_dir="tls",
            token_auth_file="tokens",
            client_ca_file="signer.crt",
            authorization_mode="Node,RBAC",
            allow_privileged="true",
            service_account_issuer="https://kubernetes.default.svc",
            service_cluster_ip_range="10.96.0.0/16",
            endpoint_reconciler_type="none",
            service_account_key_file="accounts.key",
            service_account_signing_key_file="accounts.key",
        )
        self._await(lambda: self.send("GET", "/readyz")[0] == 200)
        self._run(
            "kube-controller-manager",
            **common,
            secure_port=str(manager),
            use_service_account_credentials="true",
            service_account_private_key_file="accounts.key",
            root_ca_file="tls/apiserver.crt",
            cluster_signing_cert_file="signer.crt",
            cluster_signing_key_file="signer.key",
        )
        self._run("kube-scheduler", **common, secure_port=str(scheduler))
        first = "/api/v1/namespaces/default/serviceaccounts/default"
        self._await(lambda: self.send("GET", first)[0] == 200)

    def _run(self, name: str, **flags: str) -> None:
        words = [f"--{flag.replace('_', '-')}={value}" for flag, value in flags.items()]
        with (self.home / f"{name}.log").open("wb") as log:
            process = subprocess.Popen(
                [FOLDER / name, *words], cwd=self.home, stdout=log, stderr=log
            )
        self.processes.append(process)

    def _await(self, condition: Callable[[], bool], seconds: float = 90) -> None:
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError, http.client.HTTPException):
                if condition():
                    return
            time.sleep(0.3)
        logs = [log.read_text()[-500:] for log in self.home.glob("*.log")]
        raise TimeoutError("\n".join(["the control plane does not come up", *logs]))

    def kubectl(self, words: list[str], folder: str) -> tuple[int, str, str]:
        """Run the real kubectl and return its exit code, stdout and stderr."""
        home = {"KUBECONFIG": str(self.home / "kubeconfig"), "HOME": str(self.home)}
        done = subprocess.run(
            [find_kubectl() or "kubectl", *words],
            cwd=folder,
            env={**os.environ, **home},
            capture_output=True,
            text=True,
            timeout=120,
            check=False,
        )
        return done.returncode, done.stdout, done.stderr

    def sleep(self, seconds: float) -> None:
        """Wait for the given time."""
        time.sleep(seconds)

    def stop_node(self, name: str) -> None:
        """Stop a node's heartbeats and status updates."""
        assert self.kubelets
        self.kubelets.stopped.add(name)

    def start_node(self, name: str) -> None:
        """Resume a node's heartbeats and status updates."""
        assert self.kubelets
        self.kubelets.stopped.discard(name)

    def close(self) -> None:
        """Stop everything that this object started, in reverse order."""
        if self.kubelets:
            self.kubelets.end()
        for line in self.lines:
            line.close()
        for process in reversed(self.processes):
            process.terminate()
            try:
                process.wait(20)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        self.folder.cleanup()


def free_ports(count: int) -> list[int]:
    """Return unused loopback ports."""
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.socket()) for _ in range(count)]
        for each in sockets:
            each.bind(("127.0.0.1", 0))
        return [each.getsockname()[1] for each in sockets]
