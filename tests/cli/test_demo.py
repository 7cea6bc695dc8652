"""`kubelab demo` prints its complete walkthrough in a terminal."""

from __future__ import annotations

import io
import re
import subprocess
import sys

import pytest

from kubelab.cli import demo
from tests.support.tidy import ROOT


def test_demo_runs_from_apply_to_response_deterministically() -> None:
    first, second = io.StringIO(), io.StringIO()
    assert demo.run_demo(first, seed=3) == 0 == demo.run_demo(second, seed=3)
    told = first.getvalue()
    assert told == second.getvalue()
    parts = (
        "  kind: Deployment\n",
        "You create Deployment web and Service web.",
        "The ReplicaSet controller creates 3 new pods of web.",
        "The scheduler spreads 3 new pods",
        "The EndpointSlice controller adds",
        "/registry/deployments/default/web ",
        "/registry/replicasets/default/web-",
        "From pod client: curl http://web/",
        "CoreDNS finds Service web",
        "send the request to pod web-",
        "The request to web gets HTTP 200.",
    )
    positions = [told.index(part) for part in parts]
    assert positions == sorted(positions)
    writers = re.findall(r"/registry/pods/\S+ +\d+  (.*)", told)
    assert writers == ["controller-manager, scheduler, kubelet"] * 3
    assert max(map(len, told.splitlines())) <= 100


@pytest.mark.slow
@pytest.mark.native
def test_demo_handles_a_closed_pipe() -> None:
    command = [sys.executable, "-m", "kubelab", "demo"]
    with subprocess.Popen(
        command, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
    ) as process:
        assert process.stdout is not None and process.stderr is not None
        assert "3 nodes" in process.stdout.readline()
        process.stdout.close()
        assert process.stderr.read() == ""
        assert process.wait(30) == 141
