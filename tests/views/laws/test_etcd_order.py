"""Each arrow points right, and joins the write that its pill describes to one that this caused."""

import json
import re
from contextlib import suppress
from random import Random

import pytest

from kubelab import KubectlError, views
from kubelab.explain.records.writers import get_request, iter_causes
from kubelab.views.etcd_view.drawing import draw
from kubelab.views.etcd_view.grid import Grid
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others
from tests.views.laws.test_etcd import find_change, flatten, read_key
from tests.views.laws.test_etcd_steps import build_workload
from tests.views.restores import restore, save_snapshot
from tests.views.truth import find_problems

FINALIZERS = """patch {} --type=merge -p '{{"metadata":{{"finalizers":["a.io/a","a.io/b"]}}}}'"""
# Each story has its preparation and its actions. A number is a wait.
STORIES = {
    "autoscaler": (
        ["autoscale deployment web --min=4 --max=8", 40],
        ["scale deploy web --replicas=1", 30],
    ),
    "scaled ReplicaSet": ([], ["scale replicaset -l app=web --replicas=COUNT"]),
    "deleted ReplicaSet": ([], ["delete replicaset -l app=web"]),
    "deleted pod": ([], ["delete pod POD --wait=false"]),
    "deleted pods": ([], ["delete pod -l app=web --wait=false"]),
    "forced pods": ([], ["delete pod -l app=web --force"]),
    "namesake": ([[build_workload("StatefulSet", replicas=2)]], ["delete pod db-0 --wait=false"]),
    "rollout": ([], ["set image deployment web nginx=nginx:1.27"]),
    "rollback": ([], ["set image deployment web nginx=nginx:1.27", 2, "rollout undo deploy web"]),
    "two sizes": ([], ["scale deploy web --replicas=COUNT", "scale deploy web --replicas=1"]),
    "conflict": ([], ["scale deployment web --replicas=COUNT", "STALE"]),
    "held pod": ([FINALIZERS.format("pod POD")], ["delete pod -l app=web --wait=false", 40]),
    "held app": (
        [FINALIZERS.format("deploy web")],
        ["delete deploy web --cascade=foreground --wait=false"],
    ),
    "restore": (
        ["SAVE", "scale deployment web --replicas=COUNT", 5, "RESTORE"],
        ["delete pod POD --wait=false"],
    ),
}
CASES = [f"{name}/{seed}" for seed in range(5) for name in STORIES]
FIELDS = {r"replicas: (\d+)": "spec.replicas", r"(node-\d)": "spec.nodeName"}


def act(cluster, action, chance):
    if isinstance(action, int):
        cluster.run(action)
    elif isinstance(action, list):
        cluster.apply(action)
    elif action == "SAVE":
        save_snapshot(cluster)
    elif action == "RESTORE":
        restore(cluster, is_bumped=True)
    elif action == "STALE":
        version = str(int(cluster.get("deployment", "web")["metadata"]["resourceVersion"]) - 1)
        patch = json.dumps({"metadata": {"resourceVersion": version}})
        with suppress(KubectlError):
            cluster.kubectl(f"patch deployment web -p '{patch}'")
    else:
        pod = chance.choice(cluster.list("Pod", selector="app=web"))["metadata"]["name"]
        cluster.kubectl(action.replace("POD", pod).replace("COUNT", str(chance.randint(5, 12))))


def play(case):
    name, chance = case.partition("/")[0], Random(case)
    options = {"control_plane": "kubeadm"} if name == "restore" else {}
    cluster = fork_settled(nodes=2, **options)
    cluster.kubectl(f"create deployment web --image=nginx --replicas={chance.randint(2, 4)}")
    if chance.random() < 0.6:
        cluster.kubectl("expose deployment web --port=80")
    preparation, actions = STORIES[name]
    for action in preparation:
        cluster.settle()
        act(cluster, action, chance)
    cluster.run(20)
    views.etcd(cluster).note_display()
    for action in actions:
        act(cluster, action, chance)
    cluster.settle()
    return cluster


def is_caused_by(cluster, effect, cause):
    """Follow a write's request back to the watch event that woke its sender, and so on."""
    trace, revision = cluster.trace, cluster.trace[cause - 1].detail["revision"]
    while effect > cause and (request := get_request(trace, trace[effect - 1])):
        watched = next((one for one in iter_causes(trace, request) if one.verb == "watched"), None)
        if watched is None:
            return False
        if int(watched.detail["revision"]) == revision:
            return True
        effect = cluster.find_revision_event(int(watched.detail["revision"]))
    return False


def check_text(cluster, cell):
    """Compare a pill with the store before and after its own write."""
    revision, key, text = int(cell["name"]), cell["key"], cell["text"]
    assert cluster.trace[cell["event"] - 1].detail["revision"] == revision
    change, record = find_change(cluster, revision, key), read_key(cluster, revision, key)
    fields = flatten(record.value) if record else {}
    if cell["row"] != key:
        text = text.partition(" ")[2]
    for pattern, path in FIELDS.items():
        if match := re.fullmatch(pattern, text):
            assert fields[path] == match[1]
            return
    if match := re.fullmatch(r"(\d+) ready", text):
        ready = [one for path, one in fields.items() if path.endswith(".conditions.ready")]
        assert int(match[1]) == int(fields.get("status.readyReplicas", ready.count("true")))
        return
    truths = {
        f"{change}d": True,
        "no node": change == "create" and "spec.nodeName" not in fields,
        "bound": "spec.nodeName" in fields,
        "Terminating": "metadata.deletionTimestamp" in fields,
        "Ready": fields.get("status.conditions[Ready].status") == "True",
        "not Ready": fields.get("status.conditions[Ready].status") == "False",
    }
    old = read_key(cluster, revision - 1, key)
    changed = fields.items() ^ (flatten(old.value) if old else {}).items()
    is_named = any(text in (value, *path.split(".")) for path, value in changed)
    assert truths.get(text, is_named), cell


def check_arrows(view):
    cluster, history = view.cluster, view.frame["history"]
    for ends in history["arrows"]:
        cause, effect = (history["cells"][at] for at in ends)
        assert cause["column"] < effect["column"]
        assert is_caused_by(cluster, effect["event"], cause["event"]), (cause, effect)
        check_text(cluster, cause)
        check_text(cluster, effect)
    for row in (one["name"] for one in history["rows"] if not one["title"]):
        cells = sorted(
            (one["column"], one["event"]) for one in history["cells"] if one["row"] == row
        )
        assert [event for _, event in cells] == sorted(event for _, event in cells), row
    return len(history["arrows"])


@pytest.mark.slow
@pytest.mark.parametrize("case", mark_others(CASES, "sweep", keep=CASES[: len(STORIES) : 2]))
def test_arrows_follow_causes_from_left_to_right(case):
    view = views.etcd(play(case))
    assert list(find_problems(view.cluster, view.picture(), view.cursor.event)) == []
    count = check_arrows(view)
    (lit,) = (
        one for one in view.picture().pieces if one.kind == "write" and one.state == "current"
    )
    assert view.picture().piece("title").name == lit.name.partition("/")[2]
    steps = views.etcd(view.cluster.fork(), by="chapter").replay()
    for _ in steps.chapters[1:]:
        count += check_arrows(steps.step())
    assert count


@pytest.mark.slow
@pytest.mark.parametrize(
    ("case", "writer", "advice"),
    mark_others(
        [
            ("autoscaler/0", "Autoscaler", "spec.replicas is back at 4"),
            ("scaled ReplicaSet/0", "Deployment controller", "Change Deployment web instead"),
            ("deleted pod/0", "ReplicaSet controller", "pods, so scale or delete it instead"),
            ("deleted pods/0", "ReplicaSet controller", "has replaced the pods that you deleted"),
            ("forced pods/0", "ReplicaSet controller", "has replaced the pods that you deleted"),
            ("namesake/0", "StatefulSet controller", "StatefulSet db still wants 2 pods"),
        ],
        "sweep",
        keep=2,
    ),
)
def test_the_undoing_is_lit_and_the_headline_says_what_to_change(case, writer, advice):
    view = views.etcd(play(case))
    history, sentence = view.frame["history"], view.state()["head"]["sentence"]
    (lit,) = (one for one in history["cells"] if one["is_current"])
    assert history["columns"][lit["column"]]["writer"] == writer
    assert advice in f"{sentence['what']} {sentence['why']}"
    assert bool(history["reaction"]) == (writer == "Autoscaler")


def test_removing_the_first_of_two_finalizers_shows_only_that_one():
    cluster = fork_settled(nodes=1)
    cluster.kubectl("create configmap notes")
    cluster.kubectl(FINALIZERS.format("configmap notes"))
    cluster.kubectl(FINALIZERS.format("configmap notes").replace('"a.io/a",', ""))
    view = views.etcd(cluster)
    assert [(one["old"], one["new"]) for one in view.frame["fields"]] == [("a.io/a", "")]
    assert [one["text"] for one in view.frame["history"]["cells"]][1:] == [
        "+2 finalizers",
        "−finalizer",
    ]
    assert list(find_problems(cluster, view.picture(), view.cursor.event)) == []


@pytest.mark.slow
@pytest.mark.parametrize("replicas", [2, 8])
def test_a_long_rollout_shows_the_last_write_of_each_row(replicas):
    cluster = fork_settled(nodes=2)
    cluster.kubectl(f"create deployment web --image=nginx --replicas={replicas}")
    cluster.run(20)
    views.etcd(cluster).note_display()
    cluster.kubectl("set image deployment web nginx=nginx:1.27")
    cluster.settle()
    view = views.etcd(cluster)
    picture = draw(view.frame, 880)
    results = {one.facts[0]["value"] for one in picture.pieces if one.key.startswith("result/")}
    count = "" if replicas == 2 else f"{replicas} "
    assert results >= {"replicas: 0", f"{count}Ready", f"{count}deleted"}
    assert list(find_problems(cluster, picture, view.cursor.event)) == []


@pytest.mark.slow
def test_a_drain_has_the_arrows_of_its_first_eviction():
    cluster = fork_settled(nodes=2)
    cluster.kubectl("create deployment web --image=nginx --replicas=2")
    cluster.run(20)
    views.etcd(cluster).note_display()
    cluster.kubectl("drain node-2 --ignore-daemonsets")
    cluster.settle()
    view = views.etcd(cluster)
    assert check_arrows(view)
    history = view.frame["history"]
    assert history["cells"][history["arrows"][0][0]]["text"] == "Terminating"


@pytest.mark.slow
def test_a_phone_shows_each_write_with_its_cause_after_an_undoing():
    steps = views.etcd(play("autoscaler/0"), by="chapter").replay()
    checked = 0
    for _ in steps.chapters[2:]:
        history = steps.step().frame["history"]
        spans = Grid(history, 356, "", has_watch=False).spans
        for cause, effect in ([history["cells"][at] for at in one] for one in history["arrows"]):
            if effect["is_current"]:
                assert {cause["column"], effect["column"]} <= set(spans), effect
                checked += bool(history["reaction"])
    assert checked


@pytest.mark.slow
@pytest.mark.parametrize("is_wanted", [True, False])
def test_only_a_pod_on_the_same_node_replaces_that_of_a_daemon_set(is_wanted):
    cluster = fork_settled(nodes=2)
    cluster.kubectl("taint node node-2 closed=yes:NoSchedule")
    cluster.apply(build_workload("DaemonSet"))
    cluster.settle()
    if not is_wanted:
        cluster.kubectl("taint node node-1 closed=yes:NoSchedule")
    cluster.run(20)
    views.etcd(cluster).note_display()
    cluster.kubectl("delete pod --all --wait=false")
    cluster.kubectl("taint node node-2 closed-")
    cluster.settle()
    assert ("has replaced" in views.etcd(cluster).state()["head"]["sentence"]["what"]) == is_wanted


@pytest.mark.slow
def test_an_apply_without_a_change_draws_the_write_that_has_set_the_kept_field():
    cluster = fork_settled(nodes=2)
    cluster.apply(build_workload("Deployment"))
    cluster.settle()
    cluster.kubectl("set env deployment --all DEBUG=1")
    cluster.run(30)
    views.etcd(cluster).note_display()
    cluster.apply(build_workload("Deployment"))
    cluster.settle()
    view = views.etcd(cluster)
    revision = re.search(r"at revision (\d+)", view.state()["head"]["sentence"]["why"])[1]
    columns = view.frame["history"]["columns"]
    assert [one["writer"] for one in columns] == ["You", "You"]
    assert columns[-1]["name"] == revision


def test_a_write_stands_right_of_its_cause_even_if_one_writer_has_made_both():
    cluster = fork_settled(nodes=1)
    cluster.kubectl("create deployment web --image=nginx")
    cluster.settle()
    views.etcd(cluster).note_display()
    cluster.kubectl("delete deployment web")
    cluster.settle()
    history = views.etcd(cluster).frame["history"]
    # The garbage collector deletes both the ReplicaSet and its pod.
    assert [one["column"] for one in history["cells"]] == [0, 1, 2, 3]
    assert history["arrows"] == [[0, 1], [1, 2], [2, 3]]
