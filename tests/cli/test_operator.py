"""`kubelab operator` runs a controller class from a notebook against a served cluster."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from base64 import b64encode
from pathlib import Path

import pytest
import yaml

from kubelab.cli.main import main
from kubelab.cli.operator import OperatorRunner
from kubelab.cluster import Cluster
from kubelab.learn.units import crews
from kubelab.tools.kubectl.remote import RemoteClient, from_kubeconfig
from tests.project.test_docs import source_of
from tests.tools.serve.test_user_certificates import create_credentials

pytestmark = [pytest.mark.slow, pytest.mark.native]


def wait_for(c: Cluster, count: int) -> None:
    """Wait in real time until `count` pods exist."""
    limit = time.monotonic() + 30
    while time.monotonic() < limit:
        pods = [p for p in c.list("Pod", "default") if not p["metadata"].get("deletionTimestamp")]
        if len(pods) == count:
            return
        time.sleep(0.2)
    raise AssertionError(f"{len(pods)} pods, and {count} were desired")


@pytest.mark.sweep
def test_operator_class_works_against_a_served_cluster(tmp_path):
    file = tmp_path / "crews.py"
    file.write_text("\n\n".join(source_of("20", start) for start in ("POD = ", "class Crews")))
    c = Cluster(2, dns=False)
    c.apply(crews.DEFINITION)
    with c.serve(speed=1, kubeconfig=tmp_path / "config"):
        command = [sys.executable, "-m", "kubelab", "operator", str(file)]
        env = {**os.environ, "KUBECONFIG": str(tmp_path / "config")}
        process = subprocess.Popen(command, env=env, stdout=subprocess.PIPE, text=True)
        try:
            c.apply(crews.make_crew("night", 3))
            wait_for(c, 3)
            crews.resize_crew(c, "night", 1)
            wait_for(c, 1)
        finally:
            process.terminate()
            said = process.communicate(timeout=20)[0].splitlines()
    assert process.returncode == 0
    assert said[0].startswith("crews: running against https://127.0.0.1:")
    assert "Controller crews reconciles night (desired 3, current 0): create 3 Pods." in said


def test_lost_server_is_reported_once():
    with Cluster(0, dns=False).serve(speed=0, http=True) as server:
        url = server.url
    said: list[str] = []
    at_work = OperatorRunner(RemoteClient(url), {"crews": Crews}, tell=said.append)
    limit = time.monotonic() + 3
    at_work.run(lambda: time.monotonic() > limit or at_work.world.now > at_work.world.epoch + 2e9)
    assert said == [f"cannot reach {url}, retrying: [Errno 111] Connection refused"]


class Crews:
    """A controller that does nothing."""

    kinds = ("ConfigMap",)

    def reconcile(self, api, key):
        """Do nothing."""


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("x = 1", "defines no controller"),
        ("1 / 0", "ZeroDivisionError"),
        (None, "cannot connect to the cluster"),
    ],
)
def test_startup_errors_print_one_line_and_exit_with_1(text, words, tmp_path, capsys):
    config = Path(tmp_path / "config")
    if text is not None:
        with Cluster(0, dns=False).serve(kubeconfig=config):
            pass
        capsys.readouterr()  # Discard the notice about the clock.
    file = tmp_path / "mine.py"
    file.write_text(text or "")
    assert main(["operator", str(file), "--kubeconfig", str(config)]) == 1
    error = capsys.readouterr().err
    assert words in error and error.count("\n") == 1


@pytest.mark.parametrize("inline", [True, False], ids=["in the file", "beside it"])
def test_operator_authenticates_with_a_client_certificate(inline, tmp_path):
    config = tmp_path / "config"
    with Cluster(1, dns=False).serve(kubeconfig=config) as server:
        held = yaml.safe_load(config.read_text())
        parts = create_credentials(server.cluster, tmp_path)
        names = ("client-certificate", "client-key")
        if inline:
            user = {f"{n}-data": b64encode(p).decode() for n, p in zip(names, parts, strict=True)}
        else:
            user = {name: f"{name}.pem" for name in names}
            for name, part in zip(names, parts, strict=True):
                (tmp_path / f"{name}.pem").write_bytes(part)
        held["users"][0]["user"] = user
        config.write_text(yaml.safe_dump(held))
        remote, _ = from_kubeconfig(str(config))
        body = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
        answer = remote.request("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", body)
    assert answer.body["status"]["userInfo"]["username"] == "mia"


@pytest.mark.parametrize("lease", ["", "leader"])
def test_an_operator_needs_permissions_in_one_namespace_only(tmp_path, lease):
    seen = []

    class Recorder:
        kinds = ("Crew", "Pod")

        def reconcile(self, api, key):
            seen.append(key)

    c = Cluster(0, dns=False)
    c.apply(crews.DEFINITION)
    c.settle()
    c.apply(crews.make_crew("night", 3))
    c.kubectl("create rolebinding jane --clusterrole=cluster-admin --user=jane")
    with c.serve(speed=1, kubeconfig=tmp_path / "config"):
        config = yaml.safe_load((tmp_path / "config").read_text())
        for user in config["users"]:
            user["user"]["as"] = "jane"
        (tmp_path / "jane").write_text(yaml.safe_dump(config))
        remote, namespace = from_kubeconfig(str(tmp_path / "jane"))
        assert remote.request("GET", "/api/v1/pods").status == 403
        limit = time.monotonic() + 30
        operator = OperatorRunner(remote, {"crews": Recorder}, lease=lease, namespace=namespace)
        operator.run(lambda: bool(seen) or time.monotonic() > limit)
    assert seen[:1] == ["default/night"]
