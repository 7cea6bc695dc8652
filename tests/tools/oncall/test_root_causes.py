"""`c.diagnose` names the root cause, and claims no more than it has checked."""

from functools import cache

import pytest

from kubelab import Cluster
from tests.support.tiers import mark_others
from tests.tools.oncall import broken

pytestmark = pytest.mark.slow

CASES = [(setup, name) for setup, (_, cases) in broken.CLUSTERS.items() for name in cases]


@cache
def build(setup):
    return broken.build(**broken.CLUSTERS[setup][0])


@pytest.mark.parametrize(("setup", "name"), mark_others(CASES, "sweep", keep=30))
def test_the_root_cause_is_named(setup, name):
    c = build(setup).fork()
    steps, (what, state, *phrases) = broken.CLUSTERS[setup][1][name]
    broken.play(c, steps)
    before = len(c.trace), c.now
    answer = c.diagnose(what)
    text = answer.text()
    assert [phrase for phrase in phrases if phrase not in text] == [], text
    assert answer.state == state if state else answer.state != "Healthy"
    assert "No problems found" not in text
    assert (len(c.trace), c.now) == before


@pytest.mark.parametrize("setup", broken.CLUSTERS)
@pytest.mark.parametrize("what", ["svc/web", "deploy/web", "client", "svc/kube-system/kube-dns"])
def test_a_working_cluster_gets_no_false_alarm(setup, what):
    answer = build(setup).diagnose(what)
    assert (answer.state, answer.sure) == ("Healthy", "certain"), answer


@pytest.mark.parametrize(
    "spec", [{"type": "NodePort"}, {"type": "LoadBalancer", "externalTrafficPolicy": "Local"}]
)
def test_an_exposed_service_is_tested_from_outside(spec):
    c = build("default").fork()
    broken.play(c, [broken.patch("service web", **spec), 60])
    answer = c.diagnose("svc/web")
    assert answer.state == "Healthy" and "outside the cluster" in answer.text(), answer


def test_the_remedy_for_a_stuck_rollout_works():
    c = build("default").fork()
    broken.play(c, broken.DEFAULT["old pod holds the host port"][0])
    (remedy,) = c.diagnose("deploy/web").remedies
    remedy(c)
    c.run(60)
    assert c.diagnose("deploy/web").state == "Healthy"


def test_an_imported_cluster_gets_inferences_and_no_requests():
    c = build("default").fork()
    broken.play(c, ["run typo --image=ngnix", 30])
    c = Cluster.from_dump(c.kubectl("get nodes,deploy,rs,pods,svc,events -A -o json"))
    pod, service = c.diagnose("typo"), c.diagnose("svc/web")
    assert pod.sure == "likely" and "inferred" in pod.text() and "ngnix" in pod.text()
    assert service.sure == "cannot say" and "No request was sent" in service.text()


def test_a_kind_without_a_check_gets_no_all_clear():
    assert build("default").diagnose("serviceaccount/default").sure == "cannot say"
