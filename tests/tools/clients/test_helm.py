"""Run the real Helm against a served cluster. These tests are skipped if it is not installed."""

import os
import shutil
import subprocess
from functools import partial
from pathlib import Path

import pytest

from kubelab import Cluster

pytestmark = [pytest.mark.native, pytest.mark.slow]
VENDOR_CHART = Path(__file__).parent / "vendor-chart"
HELM = shutil.which("helm")
CHART = {
    "Chart.yaml": "apiVersion: v2\nname: shop\nversion: 0.1.0\n",
    "values.yaml": "copies: 1\n",
    "templates/web.yaml": """apiVersion: apps/v1
kind: Deployment
metadata: {name: "{{ .Release.Name }}"}
spec:
  replicas: {{ .Values.copies }}
  selector: {matchLabels: {app: "{{ .Release.Name }}"}}
  template:
    metadata: {labels: {app: "{{ .Release.Name }}"}}
    spec: {containers: [{name: main, image: nginx}]}
""",
    "templates/hook.yaml": """apiVersion: batch/v1
kind: Job
metadata:
  name: prepare
  annotations: {"helm.sh/hook": "pre-install", "helm.sh/hook-delete-policy": hook-succeeded}
spec:
  template:
    spec: {restartPolicy: Never, containers: [{name: main, image: busybox, command: ["true"]}]}
""",
    "templates/tests/try.yaml": """apiVersion: v1
kind: Pod
metadata: {name: try, annotations: {"helm.sh/hook": test}}
spec: {restartPolicy: Never, containers: [{name: main, image: busybox, command: ["true"]}]}
""",
}


needs_helm = pytest.mark.skipif(
    HELM is None, reason="Helm is not installed; run .ci/install-system"
)


def run_helm(server, folder, words):
    """Run Helm against a server, and return its output."""
    env = {**os.environ, "KUBECONFIG": server.kubeconfig, "HOME": str(folder)}
    done = subprocess.run(
        [HELM, *words.split()],
        cwd=folder,
        env=env,
        capture_output=True,
        text=True,
        timeout=100,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.sweep
@needs_helm
def test_helm_install_upgrade_rollback_test_and_uninstall(tmp_path):
    for name, text in CHART.items():
        file = tmp_path / "shop" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
    c = Cluster(nodes=1)
    with c.serve(speed=20, kubeconfig=str(tmp_path / "kubeconfig")) as server:
        helm = partial(run_helm, server, tmp_path)
        assert "Install complete" in helm("install one shop --wait")
        helm("upgrade one shop --set copies=3 --wait")
        assert c.kubectl("get pods -l app=one").count("Running") == 3
        helm("rollback one 1 --wait")
        assert "Rollback to 1" in helm("history one")
        assert "Succeeded" in helm("test one")
        helm("uninstall one --wait")
        assert "one" not in c.kubectl("get deployments")


@pytest.mark.sweep
@needs_helm
def test_a_chart_that_relies_on_a_vendors_images_becomes_ready(tmp_path):
    shutil.copytree(VENDOR_CHART, tmp_path / "chart")
    c = Cluster(nodes=1)
    with c.serve(speed=10, kubeconfig=str(tmp_path / "kubeconfig")) as server:
        run_helm(server, tmp_path, "install one chart --wait --timeout 60s")
        assert "Succeeded" in run_helm(server, tmp_path, "test one")
    cli = "exec cache-0 -- redis-cli -p 6380"
    assert "NOAUTH" in c.kubectl(f"{cli} ping")
    assert c.kubectl(f"{cli} -a sesame config get appendonly").split() == ["appendonly", "yes"]
    assert "Welcome to nginx" in c.curl("cache-0", "http://web").body
