"""A story tells nothing that is unrelated to its action, and misses nothing that is related."""

import os
import random

import pytest

from tests.explain.laws import reach
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

EVERY = bool(os.environ.get("KUBELAB_EVERY"))
NEIGHBORS = ["app-jobs/never", "app-jobs/overlap", "app-releases/no-rollback"]
CHANGES = ["scheduler/preemption", "ckad/private-registry", "ckad/no-endpoints"]


def choose(ids, kept):
    others = [one for one in ids if one not in kept]
    others = others if EVERY else random.Random(0).sample(others, 16)
    return mark_others([*kept, *others], "sweep", keep=kept)


@pytest.mark.parametrize("id", choose(reach.list_items("app-", "ckad/"), NEIGHBORS))
def test_nothing_unrelated(id):
    cluster = reach.start_beside(id)
    if cluster is None and id not in NEIGHBORS:
        pytest.skip("the item needs a special cluster, or sets rules for every app")
    for action in reach.ACTIONS if EVERY else random.Random(id).sample(reach.ACTIONS, 2):
        alone = reach.tell_alone(action, cluster.history.hides_causes)
        assert reach.tell(cluster, action) == alone, action


def start_before_scale_up():
    """Return a cluster in which an autoscaler's next check asks for more pods than fit."""
    cluster = reach.start_beside("app-autoscaling/no-room")
    cluster.run(0.5)
    cluster.kubectl("scale deployment web --replicas=1")
    cluster.run(2)
    return cluster


@pytest.mark.parametrize(("cpu", "is_told"), [("0", False), ("100m", True)])
def test_another_apps_lack_of_cpu_is_told_only_if_the_action_reserves_some(cpu, is_told):
    cluster = start_before_scale_up()
    apps, *_ = reach.tell(cluster, f"kubectl set resources deployment mine --requests=cpu={cpu}")
    assert (("Deployment", "default/web") in apps) == is_told


def test_a_lack_of_cpu_is_told_if_the_action_keeps_a_job_from_making_room():
    cluster = start_before_scale_up()
    script = "sleep 8; until wget -q -T 2 -O- mine; do sleep 2; done"
    container = {"name": "wait", "image": "busybox", "command": ["sh", "-c", script]}
    container["resources"] = {"requests": {"cpu": "500m"}}
    spec = {"template": {"spec": {"restartPolicy": "Never", "containers": [container]}}}
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "wait"}, "spec": spec}
    cluster.apply(job)
    cluster.run(3)
    apps, *_ = reach.tell(cluster, "kubectl scale deployment mine --replicas=0")
    assert ("Deployment", "default/web") in apps


@pytest.mark.parametrize("id", choose(reach.list_items(), CHANGES))
def test_nothing_missed(id):
    stories = [one for one in reach.iter_stories(id) if one[1]]
    if not stories and id not in CHANGES:
        pytest.skip("the item needs a special cluster, or changes no app")
    assert stories
    for command, changed, told in stories:
        assert changed <= told, command
