"""After a restore, the map agrees with each node's runtime or says that it does not."""

import re
from random import Random

import pytest

from kubelab import views
from kubelab.explain.health.problems import Problems
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others
from tests.views.laws.claims import Screen
from tests.views.restores import restore, save_snapshot
from tests.views.truth import find_problems

CHANGES = [
    "delete deployment,service web",
    "create deployment late --image=nginx --replicas=2",
    "run solo --image=nginx",
    "scale deployment shop --replicas=4",
    "scale deployment shop --replicas=0",
    "set image deployment shop nginx=nginx:1.27",
    "delete pod -l app=shop",
]


def prepare(changes):
    cluster = fork_settled(nodes=2, control_plane="kubeadm")
    for name in ("web", "shop"):
        cluster.kubectl(f"create deployment {name} --image=nginx --replicas=2")
    cluster.kubectl("expose deployment web --port=80")
    cluster.settle()
    save_snapshot(cluster)
    for command in changes:
        cluster.kubectl(command)
        cluster.run(10)
    views.etcd(cluster).note_display()
    return cluster


def list_running(cluster, node):
    lines = cluster.fork().shell(node, "crictl ps").splitlines()
    return {one.split()[-2] for one in lines if one.split()[-1] == "default"}


def check_map(cluster):
    """Return the number of pods that are marked as differing."""
    frame, count = views.architecture(cluster.fork()).now().frame, 0
    stored = {
        one["metadata"]["name"]: one["status"]["phase"] for one in cluster.moment().list("Pod")
    }
    for node in ("node-1", "node-2"):
        (pods,) = (one["pods"] for one in frame["nodes"] if one["name"] == node)
        rows = [one for one in pods if one["name"].startswith("default/")]
        drawn = {one["short"] for one in rows if one["state"] in ("ready", "unreported")}
        leaving = {one["short"] for one in rows if one["state"] in ("leaving", "working")}
        running = list_running(cluster, node)
        assert drawn <= running <= drawn | leaving, (node, rows)
        for row in rows:
            if (stored.get(row["short"]) == "Running") != (row["short"] in running):
                assert "API says" in row["word"] or row["short"] in leaving, row
                count += 1
    return count


@pytest.mark.slow
@pytest.mark.parametrize("seed", mark_others(range(16), "sweep", keep=1))
def test_the_maps_pods_agree_with_crictl_or_are_marked(seed):
    chance, is_bumped = Random(seed), bool(seed % 2)
    cluster = prepare(chance.sample(CHANGES, chance.randint(1, 3)))
    restore(cluster, is_bumped=is_bumped, seconds=chance.uniform(1, 4))
    for seconds in (chance.uniform(1, 20), 100):
        check_map(cluster)
        cluster.run(seconds)
    differing = check_map(cluster)
    assert bool(differing) != is_bumped
    assert (views.architecture(cluster.fork()).chapters[-1].label == "Done") == is_bumped
    if differing:
        problems = Problems(cluster)
        (fault,) = (one for one in problems.faults if one.reason == "stale cache")
        watchers = {one.component for one in problems.outages.stale_objects} - {"apiserver-1"}
        cluster.shell("control-plane", "crictl stop $(crictl ps -q --name kube-apiserver)")
        cluster.run(20)
        for name in sorted(watchers) if "watchers" in fault.remedy else ():
            cluster.faults.stop(name)
            cluster.run(3)
            cluster.faults.start(name)
        cluster.run(90)
        assert not Problems(cluster).stale_objects
        assert check_map(cluster) == 0


@pytest.mark.sweep
def test_the_view_and_diagnose_name_the_stale_caches():
    cluster = prepare(CHANGES[:2])
    restore(cluster, is_bumped=False)
    view = views.etcd(cluster.fork())
    changes = {one["name"]: one["change"] for one in view.frame["restoration"]["keys"]}
    assert (changes["Deployment late"], changes["Service web"]) == ("lost", "back")
    assert list(find_problems(view.cluster, view.picture(), view.cursor.event)) == []
    assert re.search("API server.*controller manager.*kubelets", Screen(view).text)
    for text in (Screen(view).sentence, Screen(views.architecture(cluster.fork())).sentence):
        assert "still cache the state from before" in text and "Restart the API server" in text
    for subject in ("svc/web", "deployment/web"):
        answer = str(cluster.diagnose(subject))
        assert "Restart the API server" in answer and "targetPort" not in answer


@pytest.mark.slow
@pytest.mark.parametrize("is_bumped", [False, True])
def test_the_map_claims_no_rules_for_a_service_that_kube_proxy_has_missed(is_bumped):
    cluster = prepare(["delete deployment shop", CHANGES[0]])
    restore(cluster, is_bumped=is_bumped)
    view = views.architecture(cluster)
    assert ("rules on every node" in view.picture().piece("service/default/web").body) == is_bumped
    assert Screen(view).sentence.count("still cache") == (not is_bumped)
    assert ("stored as Running but down" in Screen(view).sentence) != is_bumped
