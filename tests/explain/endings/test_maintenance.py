"""The stories of a class on Jobs and node maintenance are about what the lecturer has done."""

import pytest

from kubelab import views
from tests.support.boots import fork_settled
from tests.views.stories import resource

pytestmark = pytest.mark.slow

DRAIN = "kubectl drain node-1 --ignore-daemonsets"
IGNORE = {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}


@pytest.fixture
def c():
    return fork_settled(nodes=3)


def add_web(c, replicas, least=0):
    c.kubectl(f"create deployment web --image=nginx --replicas={replicas}")
    if least:
        c.kubectl(f"create pdb web --selector=app=web --min-available={least}")
    c.run(20)


def add_job(c, **settings):
    container = {"name": "work", "image": "busybox", "command": ["sleep", "120"]}
    template = {"spec": {"restartPolicy": "Never", "containers": [container]}}
    spec = {"completions": 3, "parallelism": 3, "template": template, **settings}
    c.apply(resource("batch/v1", "Job", "render", spec=spec))
    c.run(20)


def tell(c, *lines):
    for line in lines:
        c.terminal(line)
    return views.architecture(c).end().chapters


def test_a_complete_drain_outranks_the_apps_that_have_moved(c):
    add_web(c, 3)
    ending = tell(c, DRAIN)[-1]
    assert ending.title == "node-1 is drained"
    assert ending.why.startswith("web is back to 3 pods")


def test_a_drain_of_some_pods_does_not_count_as_complete(c):
    add_web(c, 3)
    add_job(c)
    assert tell(c, f"{DRAIN} --pod-selector=app=web")[-1].title.startswith("web is back")


def test_a_cordon_beside_a_drain_is_not_part_of_it(c):
    add_web(c, 3)
    c.kubectl("cordon node-2")
    c.kubectl(DRAIN.removeprefix("kubectl "))
    assert tell(c)[-1].title == "node-1 is drained"


def test_a_pod_that_is_gone_for_good_outranks_the_drain(c):
    c.kubectl("""run alone --image=nginx --overrides='{"spec": {"nodeName": "node-1"}}'""")
    c.run(20)
    assert tell(c, f"{DRAIN} --force")[-1].title.startswith("Pod alone is gone")


def test_a_drain_that_kubectl_gives_up_names_what_is_left(c):
    add_web(c, 3)
    c.kubectl("""run alone --image=nginx --overrides='{"spec": {"nodeName": "node-1"}}'""")
    c.run(20)
    ending = tell(c, DRAIN)[-1]
    assert ending.why.startswith("node-1 is not drained, and still has 2 pods (alone and web).")


@pytest.mark.parametrize("is_task", [False, True])
def test_a_blocked_drain_names_its_node_and_its_budget_except_in_a_task(c, is_task):
    c.history.hides_causes = is_task
    add_web(c, 3, least=3)
    ending = tell(c, f"{DRAIN} --timeout=8s")[-1]
    assert (ending.title == "The drain of node-1 is blocked") is not is_task
    assert ending.why.startswith("PodDisruptionBudget web allows no eviction") is not is_task


@pytest.mark.parametrize(
    ("settings", "title", "is_counted"),
    [
        ({"backoffLimit": 1}, "node-1 is drained", True),
        ({"backoffLimit": 0}, "Job render has failed", True),
        ({"backoffLimit": 0, "podFailurePolicy": IGNORE}, "node-1 is drained", False),
    ],
)
def test_an_eviction_counts_against_a_job_unless_its_policy_says_no(c, settings, title, is_counted):
    add_job(c, **settings)
    ending = tell(c, DRAIN)[-1]
    assert ending.title == title
    assert ("You evicted 1 pod of Job render, which counts against" in ending.why) is is_counted


def test_a_deadline_is_told_with_its_value(c):
    add_job(c, activeDeadlineSeconds=30)
    assert tell(c)[-1].why.endswith("Its activeDeadlineSeconds is 30.")


@pytest.mark.sweep
def test_a_reason_does_not_repeat_the_headline(c):
    add_job(c)
    ending = tell(c, """kubectl patch job render -p '{"spec": {"suspend": true}}'""")[-1]
    assert ending.title == "Job render is suspended" and ending.title not in ending.why


def test_a_shortened_story_keeps_every_eviction(c):
    add_web(c, 6, least=5)
    add_job(c)
    chapters = tell(c, DRAIN)
    evicted = [one for chapter in chapters for one in chapter.milestones if one.is_user]
    assert len(chapters) == 15
    assert sorted(one.workload for one in evicted if one.is_pod) == ["render", "web", "web"]


def test_a_round_of_maintenance_names_its_node(c):
    add_web(c, 6, least=5)
    for node in ("node-1", "node-2"):
        c.kubectl(f"drain {node} --ignore-daemonsets")
        c.kubectl(f"uncordon {node}")
    assert any(one.title == "The same steps repeat for node-2" for one in tell(c))
