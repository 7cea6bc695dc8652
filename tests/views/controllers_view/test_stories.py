"""Every step of a story in the controllers view: its numbers, its lit row and what it changes."""

import re
from itertools import pairwise

import pytest

from kubelab import views
from kubelab.api.client.reasons import REASONS
from kubelab.explain.chapters.chapter import ENDING, WAIT
from kubelab.views.controllers_view import lanes, wording
from kubelab.views.core.drawing.picture import HEIGHT
from tests.support import campus
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.controllers_view.stories import (
    CAMPUS_STORIES,
    MORE_STORIES,
    STORIES,
    delete_pod,
    look,
    play,
    record,
    replay,
)
from tests.views.truth import Audit

pytestmark = pytest.mark.slow
ALL = mark_others([*STORIES, *MORE_STORIES, *CAMPUS_STORIES], "sweep", keep=len(STORIES) + 3)
WANTS = re.compile(r"(\w+ \S+) wants (\d+)(?: pods?)? and has (\d+)")


def list_owned(store, kind, owner):
    return [
        one
        for one in store.list(kind, "default")
        if [ref["uid"] for ref in one["metadata"].get("ownerReferences", ())]
        == [owner["metadata"]["uid"]]
    ]


def list_active(pods):
    pods = [one for one in pods if one["status"]["phase"] in ("Pending", "Running")]
    return [one for one in pods if "deletionTimestamp" not in one["metadata"]]


def count_states(store):
    """Count desired, current and old for each object, without any of the view's code."""
    states = {}
    for one in store.list("Deployment", "default"):
        containers, sizes = one["spec"]["template"]["spec"]["containers"], [0, 0]
        for child in list_owned(store, "ReplicaSet", one):
            is_old = child["spec"]["template"]["spec"]["containers"] != containers
            sizes[is_old] += child["spec"]["replicas"]
        states[f"Deployment {one['metadata']['name']}"] = one["spec"]["replicas"], *sizes
    for one in store.list("ReplicaSet", "default"):
        pods = list_active(list_owned(store, "Pod", one))
        states[f"ReplicaSet {one['metadata']['name']}"] = one["spec"]["replicas"], len(pods), 0
    for one in store.list("Job", "default"):
        pods = list_owned(store, "Pod", one)
        left = 1 - sum(pod["status"]["phase"] == "Succeeded" for pod in pods)
        # When no work is left, the row compares the completions.
        current = len(list_active(pods)) if left else 1
        states[f"Job {one['metadata']['name']}"] = 1, current, 0
    conditions = (
        condition
        for pod in list_active(store.list("Pod", "default", "app=web"))
        for condition in pod["status"].get("conditions", ())
    )
    ready = sum((one["type"], one["status"]) == ("Ready", "True") for one in conditions)
    (stored,) = store.list("EndpointSlice", "default", "kubernetes.io/service-name=web")
    endpoints = sum(one["conditions"]["ready"] for one in stored.get("endpoints") or ())
    return states | {"Service web": (ready, endpoints, 0)}


def read_numbers(row):
    comparison = row["comparison"]
    return int(comparison["desired"]), int(comparison["current"]), comparison["old"]


def list_lines(step):
    return [piece.label for piece in step.picture.pieces if piece.kind == "loop"]


@pytest.mark.parametrize("name", STORIES)
def test_the_numbers_are_those_of_the_stored_objects(name):
    cluster, steps = record(name)
    checked = 0
    for step in steps:
        cut = step.cursor.get_cut()
        after = count_states(cut.read_store(cluster))
        # A lit row shows what its controller compared, before it acted.
        before = count_states((cut.before or cut).read_store(cluster))
        rows = {row["subject"]: row for row in step.frame["rows"] if row["comparison"]}
        for subject, row in rows.items():
            assert read_numbers(row) == (before if row["is_lit"] else after)[subject], step.text
            checked += 1
        gaps = {subject for subject, (a, b, old) in after.items() if a != b or old}
        assert gaps <= rows.keys(), step.text
    assert checked >= 4


@pytest.mark.parametrize("name", ALL)
def test_the_lit_controller_is_the_one_that_the_words_name(name):
    for step in record(name)[1]:
        lit = {row["label"] for row in step.frame["rows"] if row["is_lit"]}
        assert len(lit) <= 1 and all(one.lower() in step.text.lower() for one in lit), step.text
        named = {
            row["label"]
            for row in step.frame["rows"]
            if step.text.lower().removeprefix("the ").startswith(row["label"].lower())
        }
        assert named <= lit or step.cursor.is_ending, step.text
        arrows = [piece.ends for piece in step.picture.pieces if piece.ends]
        keys = {row["key"] for row in step.frame["rows"] if row["is_lit"]}
        assert all(keys.intersection(ends) for ends in arrows), step.text
        assert bool(arrows) == bool(step.frame["watch"] or step.frame["request"]), step.text


@pytest.mark.parametrize("name", ALL)
def test_each_step_changes_the_picture_and_leaves_the_rows_in_place(name):
    steps = record(name)[1]
    for before, after in pairwise(steps):
        if after.cursor.chapter.kind not in (WAIT, ENDING):
            bodies = [[piece.body for piece in one.picture.pieces] for one in (before, after)]
            assert bodies[0] != bodies[1], after.text
        for piece in (one for one in before.picture.pieces if one.kind == "loop"):
            # A broken link takes the place of the rows.
            if after.picture.piece(piece.key) or not after.picture.piece("link/wanted"):
                assert after.picture.piece(piece.key).y == piece.y, after.text
        assert after.picture.height <= HEIGHT
    narrow = lanes.draw(steps[-1].frame, 378)
    assert all(piece.x + piece.w <= 378 for piece in narrow.pieces if piece.kind == "loop")


@pytest.mark.parametrize("name", mark_others([*STORIES, *MORE_STORIES], "sweep", keep=3))
def test_the_smaller_steps_are_true(name):
    cluster, steps = record(name)
    audit, view = Audit(), views.controllers(cluster, by="decision")
    audit.check(view, since=steps[0].cursor.chapter.start - 1)
    audit.assert_true()


def test_a_deleted_pod_opens_two_gaps_that_close_one_after_the_other():
    steps = record("deletion")[1]
    rows = [[(*read_numbers(row)[:2], row["action"]) for row in one.frame["rows"]] for one in steps]
    assert rows == [
        [(3, 2, "has not acted yet"), (2, 3, "has not acted yet")],
        [(3, 2, "create 1 pod"), (2, 3, "has not acted yet")],
        [(3, 3, "created 1 pod"), (2, 3, "remove 1 endpoint")],
        [(3, 3, "created 1 pod"), (3, 2, "has not acted yet")],
        [(3, 3, "created 1 pod"), (3, 2, "add 1 endpoint")],
        [(3, 3, "created 1 pod"), (3, 3, "removed 1 endpoint, added 1 endpoint")],
    ]
    labels = [piece.label for piece in steps[1].picture.pieces if piece.kind == "message"]
    assert labels == ["watch: Pod changed", "create Pod"]


def test_stepping_into_the_future_shows_what_a_replay_shows():
    view = views.controllers(play([delete_pod]), by="chapter").replay()
    expected = record("deletion")[1]
    steps = [look(view), *(look(view.step()) for _ in expected[1:])]
    assert list(map(list_lines, steps)) == list(map(list_lines, expected))


def test_settling_leads_to_the_ending():
    view = views.controllers(play([delete_pod]))
    assert "has not acted yet" in list_lines(look(view))[0]
    Page(view).ask("settle")
    assert list_lines(look(view)) == list_lines(record("deletion")[1][-1])


def test_similar_objects_share_a_row():
    step = next(one for one in record("cascade")[1] if "deletes 3 pods" in one.text)
    (row,) = (one for one in step.frame["rows"] if one["is_lit"])
    assert (row["subject"], row["action"]) == ("3 pods", "delete 3 pods")


def test_a_controller_without_numbers_says_what_it_saw():
    step = next(one for one in record("power cut")[1] if "NotReady" in one.text)
    line = "Node controller: node-2, its last heartbeat was 50 s ago, set Ready to Unknown"
    assert list_lines(step) == [line]


@pytest.mark.parametrize("name", ALL)
def test_the_reason_has_the_numbers_of_the_lit_row(name):
    for step in record(name)[1]:
        rows = {row["subject"]: row for row in step.frame["rows"] if row["is_lit"]}
        for subject, desired, current in WANTS.findall(step.text):
            if subject in rows:
                wanted, new, old = read_numbers(rows[subject])
                assert (wanted, new + old) == (int(desired), int(current)), step.text


@pytest.mark.parametrize("name", ["all pods", "StatefulSet pods"])
def test_several_reconciliations_are_told_as_one_gap(name):
    step = next(one for one in record(name)[1] if "creates 3 new pods" in one.text)
    (row,) = (one for one in step.frame["rows"] if one["is_lit"])
    assert (read_numbers(row), row["action"]) == ((3, 0, 0), "create 3 pods")
    assert "wants 3 and has 0. The controller closes the gap in" in step.text


def test_the_pods_of_a_deleted_node_are_marked_and_then_deleted():
    rows = (row for step in record("deleted node")[1] for row in step.frame["rows"])
    actions = [row["action"] for row in rows if row["name"] == "pod-garbage-collector"]
    assert actions[:3] == [
        "waits before it deletes the node's pods",
        "mark 1 pod Failed",
        "delete 1 pod",
    ]
    assert set(actions[3:]) == {"deleted it"}


def test_an_action_says_what_it_counts():
    bare = {
        name
        for name, reason in REASONS.items()
        if re.fullmatch(r"\S+ (1|{count})", reason.act) and not reason.noun
    }
    assert bare and bare <= {*wording.ACTIONS, *wording.VERBS}


def test_a_daemon_pod_that_may_stay_on_a_tainted_node_is_no_gap():
    cluster, steps = record("DaemonSet power cut")
    assert "daemonset" not in {row["name"] for step in steps for row in step.frame["rows"]}
    (row,) = views.controllers(cluster, "daemonset").now().frame["rows"]
    assert (read_numbers(row), row["action"]) == ((2, 2, 0), "nothing to do")


def test_a_refusal_is_drawn_and_its_gap_remains():
    steps = record("quota")[1]
    refusal = next(one for one in steps if "refuses" in one.text)
    assert refusal.frame["request"]["text"] == "create Pod: refused"
    assert any("pods wanted 6, pods it has 4" in line for line in list_lines(steps[-1]))


def test_pods_are_created_in_batches():
    """The lesson on controllers tells its reader to press Step twice."""
    cluster = play(["create deployment ten --image=nginx --replicas=10"])
    view = views.controllers(cluster)
    page = Page(view)
    page.ask("step")
    page.ask("step")
    step = look(view)
    assert step.frame["request"]["text"] == "create Pod × 10, in batches of 1, 2, 4 and 3"
    step = look(views.controllers(cluster, by="decision").mine().step(2))
    assert step.frame["request"]["text"] == "create Pod, the first batch"


def test_a_controller_of_your_own_has_a_row():
    lines = [list_lines(one) for one in record("own controller")[1]]
    assert lines[1:] == [
        ["Controller mirror: ConfigMap a, desired 1, current 0, create Secret"],
        ["Controller mirror: ConfigMap a, desired 1, current 1, created 1 Secret"],
    ]


def test_the_row_of_your_own_controller_shows_its_exception():
    (line,) = list_lines(look(views.controllers(record("own mistake")[0]).now()))
    assert "stopped with KeyError" in line


@pytest.mark.sweep
def test_ten_services_share_three_rows():
    rows = record("campus restart")[1][-1].frame["rows"]
    assert [row["subject"] for row in rows] == ["10 Deployments", "20 ReplicaSets", "10 Services"]
    assert {read_numbers(row) for row in rows} == {(14, 14, 0)}


@pytest.mark.sweep
def test_a_sixth_controller_takes_the_place_of_an_idle_one():
    cluster = campus.fork_empty()
    cluster.apply(campus.build_manifests())
    cluster.settle()
    steps = replay(views.controllers(cluster, by="chapter"))
    assert steps[-1].frame["hidden"] == 1
    names = [[row["name"] for row in one.frame["rows"]] for one in steps]
    for before, after in pairwise(names):
        assert all(after.index(one) == at for at, one in enumerate(before) if one in after)
    assert {"deployment", "replicaset", "statefulset", "endpointslice"} < set(names[-1])


def test_the_setup_of_an_incident_leaves_no_rows_behind():
    cluster = play(["delete deployment web", 2])
    assert "Garbage collector" in repr(views.controllers(cluster))
    cluster.history.hidden_until = len(cluster.trace)
    assert "Garbage collector" not in repr(views.controllers(cluster))


def test_a_secret_wait_is_neither_explained_nor_denied():
    cluster = play(["set image deployment web nginx=ngnix:nope", 30])
    cluster.history.hidden_until, cluster.history.hides_causes = len(cluster.trace), True
    assert views.controllers(cluster).frame["rows"][0]["action"] == "has more to do"


def test_the_rows_do_not_point_to_a_hidden_change_in_kube_system():
    cluster = play(["delete pod -n kube-system -l k8s-app=kube-dns --wait=false", 20])
    cluster.history.hidden_until = len(cluster.trace)
    subjects = [row["subject"] for row in views.controllers(cluster).frame["rows"]]
    assert subjects == ["Deployment web", "ReplicaSet web-7887448d46", "Service web"]


def test_a_headline_about_the_setup_of_an_incident_has_its_row():
    cluster = record("deletion")[0].fork()
    cluster.history.hidden_until = len(cluster.trace)
    step = look(views.controllers(cluster, by="chapter").back().back())
    assert step.text.startswith("The kubelet")
    assert list_lines(step) == list_lines(record("deletion")[1][3])


@pytest.mark.parametrize("name", ["deletion", "scale", "job", "cascade"])
def test_a_view_without_arguments_opens_on_the_ending(name):
    cluster, steps = record(name)
    opening = look(views.controllers(cluster.fork()))
    assert (opening.text, list_lines(opening)) == (steps[-1].text, list_lines(steps[-1]))


def test_a_job_whose_pod_has_succeeded_says_what_is_left_to_do():
    cluster = play(["create job report --image=busybox -- sleep 5", 30])
    steps = replay(views.controllers(cluster, by="chapter"))
    actions = [row["action"] for step in steps for row in step.frame["rows"]]
    assert actions[:3] == ["has not acted yet", "create 1 pod", "has yet to mark it Complete"]


def test_a_service_without_endpoints_leads_to_the_deployment_that_has_no_pods():
    cluster = play(["scale deployment coredns -n kube-system --replicas=0", 20])
    text = look(views.controllers(cluster, by="chapter").end()).text
    assert "has no endpoints" in text and "kube-system/coredns is scaled to 0" in text
    assert "No pod matches" not in text
