"""What the lesson on the controllers says about its pictures."""

import pytest

from kubelab import learn
from tests.learn.core.lesson import run_cell
from tests.learn.core.playing import follow_suggestion, press_end, type_command
from tests.learn.whatif.plays import group_by_lesson, take_page
from tests.support.page import Page

pytestmark = [pytest.mark.slow, group_by_lesson("controllers")]


def finish(name):
    page, headlines = take_page(f"controllers/{name}")
    return page, " ".join(headlines)


def list_pods(page):
    return [pod["metadata"] for pod in page.live.view.cluster.list("pods", "default")]


def try_suggestion(page):
    """Type the command that the verdict suggests, and return the pods that exist afterward."""
    follow_suggestion(page)
    page.live.view.cluster.run(40)
    return list_pods(page)


def test_two_loops_react_to_one_change():
    page, story = finish("two-loops")
    assert "The Deployment controller scales ReplicaSet" in story
    assert story.index("controller deletes 2 pods") < story.index("controller creates 2 new pods")
    assert len(try_suggestion(page)) == 1


def test_one_change_opens_a_gap_in_both_rows():
    page = run_cell("controllers/two-loops")
    assert "≠" not in page.live.view.picture().svg()
    page.ask("guess", value="a")
    assert page.live.view.picture().svg().count(">≠<") == 2


def test_the_map_names_the_loop_that_is_acting():
    page = Page(learn.what_if("controllers/two-loops").select("tab", "map"))
    for controller in ("Deployment controller", "ReplicaSet controller"):
        while not page.head["sentence"]["what"].startswith(f"The {controller}"):
            assert "answer" not in page.head["experiment"]
            page.ask("step")
        assert f">{controller}<" in page.live.view.picture().svg()


def test_relabeled_pods_are_released_and_replaced():
    page, story = finish("lost-label")
    assert "releases 2 pods" in story and "wants 2 and has 0" in story
    assert sorted(len(pod.get("ownerReferences", ())) for pod in list_pods(page)) == [0, 0, 1, 1]
    assert len(try_suggestion(page)) == 2


def test_an_adopted_pod_is_not_called_new():
    page, _ = finish("lost-label")
    follow_suggestion(page)
    ending = press_end(page)
    assert "that it adopted" in ending and "new pod" not in ending


def test_the_garbage_collector_follows_owners():
    page = run_cell("controllers/delete-owner")
    [replica_set] = page.live.view.cluster.list("replicasets", "default")
    assert set(replica_set["spec"]["selector"]["matchLabels"]) == {"app", "pod-template-hash"}
    page, headlines = take_page("controllers/delete-owner")
    story = " ".join(headlines)
    assert story.index("collector deletes ReplicaSet") < story.index("collector deletes 2 pods")
    assert [pod["name"] for pod in list_pods(page)] == ["my-pod"]
    assert try_suggestion(page) == []


def test_a_rollout_waits_for_each_new_pod_and_keeps_the_old_replica_set():
    page, story = finish("rolling-update")
    assert "maxUnavailable is 0, maxSurge is 1" in story
    assert story.index("1 new pod of web Ready") < story.index("deletes 1 old pod")

    def list_sizes():
        replica_sets = page.live.view.cluster.list("replicasets", "default")
        return [one["spec"]["replicas"] for one in replica_sets]

    sizes = list_sizes()
    assert follow_suggestion(page).count("web-") == 2
    type_command(page, "kubectl rollout undo deployment web")
    page.live.view.cluster.run(40)
    assert sorted(sizes) == [0, 3] and list_sizes() == sizes[::-1]


def test_the_controllers_catch_up_when_they_return():
    page, story = finish("stopped")
    assert "No controller has acted" in story and len(list_pods(page)) == 3
    assert len(try_suggestion(page)) == 5


def test_the_task_is_solved_by_undoing_the_rollout():
    task = learn.challenge("controllers/stuck-rollout", resume=False)
    page = Page(task.view)
    page.select("Pod", f"default/{task.cluster.list('pods')[0]['metadata']['name']}")
    assert page.use("selected-owner") == page.use("selected-rollback") == ""
    assert task.check().good, task.results
