"""Save, follow and copy a real control plane, as an end-to-end check of importing."""

from __future__ import annotations

import contextlib
import json
from pathlib import Path
from typing import Any

import pytest

from kubelab import Cluster
from kubelab.cli.main import main
from tests.stories.realplane import control_plane

pytestmark = [pytest.mark.native, pytest.mark.slow]


def assert_the_role_is_enough(real: Any, folder: Path, capsys: Any) -> None:
    """Check that an unauthorized user is told which role is needed, and that it is enough."""
    known = json.loads((real.home / "kubeconfig").read_text())
    known["users"][0]["user"]["as"] = "jane"
    (folder / "jane").write_text(json.dumps(known))
    line = ["save", str(folder / "jane.json"), "--kubeconfig", str(folder / "jane")]
    assert main(line) == 1
    assert "`kubelab role`" in capsys.readouterr().err
    assert main(["role", "--user", "jane"]) == 0
    (folder / "role.yaml").write_text(capsys.readouterr().out)
    code, _, said = real.kubectl(["apply", "-f", "role.yaml"], str(folder))
    assert code == 0, said
    assert main(line) == 0
    assert capsys.readouterr().err == ""


@pytest.mark.sweep
def test_a_real_control_plane_is_read_and_followed(tmp_path, capsys):
    """Changes show their author, scheduling decisions are reconstructed, and a copy runs."""
    if lacking := control_plane.missing():
        pytest.skip(lacking)
    with contextlib.closing(control_plane.ControlPlane()) as real:
        config, file = str(real.home / "kubeconfig"), str(tmp_path / "real.json.gz")
        code, _, said = real.kubectl(["create", "deployment", "web", "--image=nginx"], ".")
        assert code == 0, said
        assert main(["save", file, "--kubeconfig", config]) == 0
        assert capsys.readouterr().err == ""
        assert_the_role_is_enough(real, tmp_path, capsys)
        nodes = {node["metadata"]["name"] for node in Cluster.from_dump(file).list("Node")}
        live = Cluster.follow(kubeconfig=config)
        try:
            assert {node["metadata"]["name"] for node in live.list("Node")} == nodes
            real.kubectl(["scale", "deployment", "web", "--replicas=3"], ".")
            assert live.run_until("deployment/web jsonpath={.status.readyReplicas}=3", 60)
            told = [live.tell(event) for event in live.trace if event.actor == "cluster"]
            assert "Deployment web was scaled from 1 to 3 by kubectl." in told
            chosen = [event.detail for event in live.trace if event.verb == "schedule_one"]
            placed = {row["pod"]: row["node"] for row in chosen if row.get("node")}
            pods = {
                f"default/{pod['metadata']['name']}": pod["spec"]["nodeName"]
                for pod in live.list("Pod", "default")
            }
            assert placed and placed.items() <= pods.items()
            assert not any(row.get("unexpected") for row in chosen)
            copy = live.fork()
            copy.kubectl("scale deployment web --replicas=5")
            assert copy.run_until("deployment/web jsonpath={.status.readyReplicas}=5", 60)
            assert live.get("Deployment", "web")["spec"]["replicas"] == 3
        finally:
            live.unfollow()
