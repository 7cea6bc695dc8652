"""Common tasks with the JavaScript client from npm, running under Node.js."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest

from kubelab import Cluster
from tests.project.pyodide import prepare

pytestmark = [pytest.mark.native, pytest.mark.slow]

CLIENT = "@kubernetes/client-node@1.4.0"
MISSING = 'pods "none" not found'
TWICE = 'deployments.apps "js" already exists'


@pytest.mark.sweep
def test_javascript_client_behaves_as_with_a_real_server(node: str, npm: str, fetched: Any) -> None:
    package = fetched(prepare.package, npm, CLIENT)
    cluster = Cluster(nodes=2)
    cluster.settle()
    script = str(Path(__file__).with_name("ordinary.mjs"))
    with cluster.serve(speed=20) as server:
        ended = subprocess.run(
            [node, script, str(package), server.kubeconfig],
            capture_output=True,
            text=True,
            check=False,
            timeout=100,
        )
    assert ended.returncode == 0, ended.stderr
    assert json.loads(ended.stdout) == {
        "created": [True, 2],
        "patched": [1, {"a": "b"}, "nginx:1.27", [{"name": "X", "value": "1"}]],
        "missing": [404, "NotFound", MISSING],
        "twice": [409, "AlreadyExists", TWICE],
        "cached": ["told"],
        "told": [["add", "told", "1"], ["update", "told", "2"], ["delete", "told", "2"]],
        "watched": [["ADDED", "Deployment"]],
        "any": {"p": "cQ=="},
        "applied": {"p": "cQ==", "r": "cw=="},
        "deleted": "Success",
        "ran": ["out\n", "err\n", "Failure", "NonZeroExitCode", "3"],
        "logged": 1,
    }
