"""The checkup finds nothing wrong after the solution of a core task."""

import pytest

from kubelab import learn
from kubelab.explain.checkup.findings import run_checkup
from kubelab.explain.health.problems import Problems
from kubelab.learn.packs.playing import folders
from tests.learn.core.test_solutions import FILES
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

TASKS = sorted({task for tasks in FILES.values() for task in tasks})


@pytest.mark.parametrize("id", mark_others(TASKS, "sweep", keep=["kube-proxy/connect"]))
def test_a_solution_leaves_only_quiet_findings(id, monkeypatch):
    monkeypatch.setenv("KUBELAB_STILL", "1")
    stage = learn.challenge(id).sitting.stage
    runner = stage.fork()
    if stage.item.solution_files:
        folders.apply_manifests(runner, stage.item.solution_files)
    runner.run(stage.item.solution)
    cluster = runner.cluster
    cluster.run(45)
    cluster.history.hides_causes = False
    found = [one.text for one in run_checkup(Problems(cluster)) if not one.is_quiet]
    assert found == []
