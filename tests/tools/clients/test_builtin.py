"""Run the session in `tale.py` with the built-in kubectl, which needs no subprocess."""

from __future__ import annotations

import pytest

from kubelab import Cluster
from kubelab.tools.kubectl.commands import execute
from tests.tools.clients.tale import FILES, TALE
from tests.tools.clients.test_kubectl import words

pytestmark = pytest.mark.slow


@pytest.mark.sweep
def test_builtin_kubectl_passes_the_real_kubectl_scenario(tmp_path):
    for name, text in FILES.items():
        (tmp_path / f"{name}.yaml").write_text(text, "utf-8")
    cluster = Cluster(nodes=2)
    cluster.settle()
    failed = []
    for text, code, said in TALE:
        ended, out, err = execute(cluster, words(text, tmp_path), "", "")
        # Time passes while a real process runs, so advance it between commands here.
        cluster.run(1)
        if ended != code or said not in out + err:
            failed.append(f"kubectl {text}\n  {ended}: {(out + err)[-300:]}")
    assert not failed, "\n".join(failed)
