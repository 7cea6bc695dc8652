"""What the lesson on the API server says about its pictures."""

import pytest

from kubelab import learn
from tests.learn.core.lesson import iter_steps, run_cell
from tests.learn.core.playing import (
    assert_in_order,
    follow_suggestion,
    press_end,
    read_output,
    type_command,
)
from tests.learn.whatif.plays import group_by_lesson, play, take_page
from tests.support.page import Page

pytestmark = [pytest.mark.slow, group_by_lesson("api-server")]


def test_a_pod_is_created_although_its_image_does_not_exist():
    page, headlines = take_page("api-server/accepted")
    assert_in_order(headlines, "You create pod hello", "fails to pull", "ImagePullBackOff")
    assert read_output(page).strip() == "pod/hello created"
    assert_in_order([follow_suggestion(page).replace("\n", " ")], "spec:", "status:", "waiting:")


def read_stages(page):
    return {row["label"]: row["state"] for row in page.live.view.frame["rows"] if row["state"]}


def test_a_pod_passes_every_stage_and_a_read_skips_most():
    page, _ = take_page("api-server/stages")
    assert list(read_stages(page).values()) == ["passed"] * 8
    svg = page.live.view.picture().svg()
    assert all(text in svg for text in ("201 Created", "restartPolicy: Always", "ServiceAccount"))
    follow_suggestion(page)
    press_end(page)
    assert list(read_stages(page)) == ["Authentication", "Authorization", "etcd"]


def test_a_forbidden_request_ends_at_authorization():
    page, _ = take_page("api-server/forbidden")
    assert read_stages(page) == {"Authentication": "passed", "Authorization": "failed"}
    assert "403 Forbidden" in page.live.view.picture().svg()
    assert "3/3" in follow_suggestion(page)
    assert "ann-views" in press_end(page)
    assert list(page.head["experiment"]) == ["suggestion"]


@pytest.mark.parametrize("look", ["kubectl get pods", "kubectl get pods --as=bob"])
def test_a_look_before_the_verdict_leaves_the_questions_request_in_place(look):
    page, headlines = run_cell("api-server/forbidden"), []
    for head in iter_steps(page):
        headlines.append(head["sentence"]["text"])
        if "answer" not in head["experiment"]:
            assert type_command(page, look).splitlines()[-1][:40] in page.head["console"]["output"]
    assert headlines == play("api-server/forbidden").headlines


@pytest.mark.parametrize("id", ["api-server/stages", "api-server/watch"])
def test_back_leaves_the_verdict_after_a_step_too_many(id):
    page, headlines = take_page(id)
    for command in ("now", "step", "back"):
        page.ask(command)
    assert page.head["sentence"]["text"] == headlines[-2]


def test_validation_refuses_a_wrong_selector_but_not_a_missing_image():
    page, _ = take_page("api-server/invalid")
    assert read_stages(page).popitem() == ("Validation", "failed")
    follow_suggestion(page)
    press_end(page)
    assert read_stages(page)["etcd"] == "passed"


def test_admission_refuses_the_controllers_requests():
    page, headlines = take_page("api-server/quota")
    refusal = "refuses a request from the ReplicaSet controller"
    assert_in_order(headlines, "creates 1 new pod", refusal, "tries again", "4 of 6 pods")
    assert "exceeded quota: budget" in follow_suggestion(page).partition("Events:")[2]


def test_three_watches_get_a_pod_its_node_within_a_second():
    page = run_cell("api-server/watch")
    view = page.live.view
    start = view.cluster.world.now
    page.ask("guess", value="a")
    for actor in ("Deployment controller", "ReplicaSet controller", "scheduler"):
        page.ask("step")
        assert page.head["sentence"]["what"].startswith(f"The {actor}")
        assert "1. watch" in view.picture().svg()
    assert view.cluster.trace[view.cursor.event - 1].ns - start < 1e9


def test_any_api_server_can_take_over():
    page, headlines = take_page("api-server/replicas")
    phrases = "You stop API server 1", "creates ReplicaSet", "running with 2 Ready pods"
    assert_in_order(headlines, *phrases)
    writes = [one for one in page.live.view.cluster.trace if one.verb == "request"]
    servers = [one.target for one in writes if one.detail.get("stores", "").endswith("default/web")]
    assert servers[0] == "apiserver-1" != servers[-1]
    assert follow_suggestion(page).count("Running") == 2


def test_apps_outlive_the_api_server():
    page, headlines = take_page("api-server/off")
    assert_in_order(headlines, "lose their leader Leases", "All requests to web succeed")
    assert "was refused" in follow_suggestion(page)


@pytest.mark.sweep
def test_the_task_is_solved_by_making_room_in_the_quota():
    task = learn.challenge("api-server/no-room", resume=False)
    page = Page(task.view)
    assert "exceeded quota" in type_command(page, "kubectl describe replicaset -l app=web")
    type_command(page, "kubectl delete deployment demo")
    press_end(page)
    assert task.check().good, task.results


def test_the_step_into_etcd_admits_that_it_folds_the_defaults():
    page = run_cell("api-server/stages")
    next(head for head in iter_steps(page) if head["sentence"]["what"].startswith("etcd stores"))
    svg = page.live.view.picture().svg()
    assert "/registry/pods/default/web" in svg and "Not shown: 11 defaults" in svg
