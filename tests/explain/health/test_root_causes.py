"""While a fault is unchanged, so is its root cause."""

import pytest

from kubelab import Cluster
from kubelab.explain.health.problems import Problems
from kubelab.sim.records.reasons import Subject
from tests.support.tiers import mark_others
from tests.views.stories import manifest

pytestmark = pytest.mark.slow

APP = Subject("Deployment", "default/app")
BAD_PROBE = {"httpGet": {"port": 80, "path": "/healthz"}}
SLEEPER = {"image": "busybox", "command": ["sleep", "infinity"]}
LOOPS = {
    "liveness": ("probe kills", {"livenessProbe": BAD_PROBE}),
    "ignores SIGTERM": ("probe kills", {"livenessProbe": BAD_PROBE, **SLEEPER}),
    "both probes": ("probe kills", {"livenessProbe": BAD_PROBE, "readinessProbe": BAD_PROBE}),
    "startup": ("probe kills", {"startupProbe": BAD_PROBE}),
    "hook": ("hook kills", {"lifecycle": {"postStart": {"exec": {"command": ["false"]}}}}),
    "crash": ("crash back-off", {"image": "busybox", "command": ["sh", "-c", "sleep 9; false"]}),
}


@pytest.mark.parametrize("name", mark_others(LOOPS, "sweep", keep=2))
def test_a_restart_loop_has_one_root_cause_in_all_its_phases(name):
    c, (reason, container) = Cluster(nodes=1, dns=False), LOOPS[name]
    c.apply(manifest("app", 2, **container))
    c.run(150)
    cause = c.diagnose("deployment/app").root_cause
    assert cause.reason == reason
    for _ in range(200):
        c.run(1.7)
        assert Problems(c).find(APP).root_cause == cause
    assert "program finishes" not in c.diagnose("deployment/app").text()


def test_a_later_exit_is_not_blamed_on_an_earlier_kill():
    c = Cluster(nodes=1, dns=False)
    probe = {"exec": {"command": ["test", "!", "-e", "/tmp/x"]}, "periodSeconds": 1}
    c.apply(manifest("app", 1, livenessProbe=probe))
    c.run(20)
    c.kubectl("exec deploy/app -- touch /tmp/x")
    c.run(20)
    assert Problems(c).find(APP) is None
    for _ in range(2):
        c.run(3)
        c.faults.kill_container(c.list("pods")[0]["metadata"]["name"], "main")
    c.run(3)
    assert Problems(c).find(APP).root_cause.reason == "crash back-off"
