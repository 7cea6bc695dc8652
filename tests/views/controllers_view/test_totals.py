"""A resting row says what its controller did, and the rows agree with each other."""

import re

import pytest

from kubelab import views
from tests.support.tiers import mark_others
from tests.views.controllers_view.stories import look, play, record, replay, settle
from tests.views.truth import find_problems

pytestmark = pytest.mark.slow
NAMES = ["rollout", "deletion", "scale", "job", "all pods", "scale down", "StatefulSet update"]


def list_rows(step, name):
    return [row for row in step.frame["rows"] if row["name"] == name]


@pytest.mark.parametrize("name", mark_others(NAMES, "sweep", keep=3))
def test_the_pods_that_rows_say_they_created_are_the_new_ones(name):
    cluster, steps = record(name)
    start = cluster.at(event=steps[0].cursor.chapter.start - 1)
    old, new = ({pod["metadata"]["uid"] for pod in one.list("Pod")} for one in (start, cluster))
    actions = " ".join(row["action"] for row in steps[-1].frame["rows"])
    assert sum(map(int, re.findall(r"created (\d+) pod", actions))) == len(new - old)
    assert not list(find_problems(cluster, steps[-1].picture, len(cluster.trace)))


def test_a_long_rollout_is_counted_in_full():
    story = ["scale deployment web --replicas=9", settle, "rollout restart deployment web", settle]
    rows = views.controllers(play(story)).frame["rows"]
    assert [(row["note"], row["action"]) for row in rows[:3]] == [
        ("", "scaled the new ReplicaSet to 9 and the old one to 0"),
        ("new", "created 9 pods"),
        ("old", "deleted 9 pods"),
    ]


def test_a_rollback_shows_the_replica_set_that_it_keeps():
    story = ["set image deployment web nginx=nginx:nope", 5, "rollout undo deployment web", settle]
    rows = list_rows(look(views.controllers(play(story))), "replicaset")
    assert {row["note"]: row["comparison"]["desired"] for row in rows} == {"old": "0", "new": "3"}


def test_a_controller_that_has_decided_is_not_idle():
    cluster = play(["scale replicaset -l app=web --replicas=1", settle])
    steps = replay(views.controllers(cluster, by="chapter"))
    actions = [list_rows(step, "replicaset")[0]["action"] for step in steps]
    assert actions[1:3] == ["has already decided to delete 2 pods", "delete 2 pods"]
    assert actions[-1] == "deleted 2 pods, created 2 pods"


def test_a_job_counts_its_completions():
    container = {"name": "grade", "image": "busybox", "command": ["sleep", "5"]}
    template = {"spec": {"restartPolicy": "Never", "containers": [container]}}
    spec = {"completions": 4, "parallelism": 2, "template": template}
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "grade"}, "spec": spec}
    steps = replay(views.controllers(play([lambda c: c.apply(job), 30]), by="chapter"))
    rows = [list_rows(step, "job")[0] for step in steps]
    assert {"0 of 4 succeeded", "2 of 4 succeeded"} < {row["note"] for row in rows}
    label = steps[-1].picture.piece("loop/job").label
    assert label.endswith("completions 4, pods succeeded 4, created 4 pods, marked it Complete")


def test_a_collected_pod_wants_nothing():
    assert not any("wants 0" in step.text for step in record("cascade")[1])
