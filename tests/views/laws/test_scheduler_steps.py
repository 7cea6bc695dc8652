"""Each step of the scheduler view adds one thing, and gives nothing away."""

from itertools import pairwise
from random import Random

import pytest

from kubelab import views
from tests.support.tiers import mark_others
from tests.views.laws import scheduling_stories as stories
from tests.views.laws.claims import SEEDS
from tests.views.laws.steps import check_back, check_each_step_changes_the_picture, read_step, walk

pytestmark = pytest.mark.slow
# A word that the filters' heading must have if a plugin has rejected a node.
HEADINGS = {
    "NodeUnschedulable": ("schedulable", "cordon"),
    "TaintToleration": ("taints",),
    "NodeResourcesFit": ("requests", "resources"),
    "InterPodAffinity": ("affinity",),
}


def open_story(story, count=4, *, nodes=3, seed=0, has_run=True):
    """Return a view on the first step of a story."""
    cluster = stories.start(nodes, seed)
    story(cluster, count)
    if has_run:
        cluster.settle()
    view = views.scheduler(cluster, by="chapter")
    # A drain waits for its pods, so the cluster has run in any case.
    return view.replay() if has_run or story is stories.drain else view.step()


def list_placed(step):
    return {one["key"] for one in step.frame["replicas"] if one["node"]}


def check_no_pod_is_early(steps):
    for index, step in enumerate(steps):
        told = {one.frame["pod"] for one in steps[: index + 1] if one.frame["winner"]}
        to_come = {one.frame["pod"] for one in steps[index:] if one.frame["winner"]} - told
        in_bars = {one["pod"] for row in step.frame["rows"] for one in row.get("blocks", ())}
        assert not to_come & (list_placed(step) | in_bars), step.words
    for index, (before, after) in enumerate(pairwise(steps), 1):
        if before.frame["app"] == after.frame["app"] and "sums up" not in after.words:
            seen = set().union(*map(list_placed, steps[:index]))
            assert list_placed(after) - seen <= {after.frame["pod"]}, after.words


def check_words(step, *, is_binding_told=False):
    if step.label == "Filter":
        heading = step.picture["header"][2]
        if plugins := {row["plugin"] for row in step.frame["rows"] if row["plugin"]}:
            named = {one for one in HEADINGS if any(word in heading for word in HEADINGS[one])}
            assert named == plugins, step.words
    is_full_binding = step.label == "Bind" and not step.cursor.is_brief
    explains_binding = is_full_binding and "spec.nodeName" in step.words
    assert explains_binding or is_binding_told or not is_full_binding, step.words
    if (
        not explains_binding
        and (is_full_binding or step.frame["is_confirmation"])
        and step.frame["points"]
    ):
        # A pod that has only one step gets its reason there.
        assert step.frame["points"]["rival"] in step.words or "ties with" in step.words
    assert " ago." not in step.words


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("has_run", [True, False])
@pytest.mark.parametrize("story", mark_others(stories.STORIES, "sweep", keep=4))
def test_each_step_adds_one_thing(story, has_run, seed):
    chance = Random(f"{story.__name__} {seed}")
    view = open_story(story, chance.randint(3, 6), nodes=3 + seed % 3, seed=seed, has_run=has_run)
    steps = walk(view)
    check_each_step_changes_the_picture(steps)
    check_no_pod_is_early(steps)
    *earlier, last = steps
    for step in earlier:
        check_words(step)
    # Once binding has been explained, the last picture may give the deciding fact instead.
    check_words(last, is_binding_told=any("spec.nodeName" in one.words for one in earlier))
    check_back(view, steps)


def test_a_click_shows_later_pods_only_once_they_have_been_told():
    view = open_story(stories.taint).step(4)
    first = view.frame["replicas"][0]["key"]
    assert len(list_placed(read_step(view.select("replica", first)))) == 2
    view = open_story(stories.taint).end().select("replica", first)
    assert [one["state"] for one in view.frame["replicas"]] == ["placed", *["later"] * 3]


def test_only_a_decision_of_an_earlier_story_has_an_age():
    cluster = stories.start()
    stories.set_up(cluster, "run web --image=nginx")
    assert " ago." not in read_step(views.scheduler(cluster, "web")).words
    stories.set_up(cluster, "create configmap other")
    assert " ago." in read_step(views.scheduler(cluster, "web")).words


def test_an_eviction_is_told_with_the_effect_of_each_taint():
    words = " ".join(step.words for step in walk(open_story(stories.evict)))
    assert "which was evicted because it does not tolerate the taint maint" in words
    assert "node-1 has the untolerated taint maint=yes:NoSchedule" in words
    assert "node-2 has the untolerated taint maint=yes:NoExecute" in words


def test_room_that_is_kept_for_a_nominated_pod_is_not_called_requested():
    steps = walk(open_story(stories.preempt, 2))
    reasons = " ".join(row["reason"] for step in steps for row in step.frame["rows"])
    assert "2.4 CPU is kept for the nominated pod urgent-" in reasons and "5.3" not in reasons
    assert not any("4 pods" in chip["result"] for step in steps for chip in step.frame["chips"])


def test_a_drain_tells_the_stages_of_the_users_pod():
    cluster = stories.start()
    stories.set_up(cluster, stories.build_app("web", 3))
    node = cluster.list("Pod", "kube-system")[0]["spec"]["nodeName"]
    stories.set_up(cluster, f"drain {node}")
    steps = walk(views.scheduler(cluster, by="chapter").replay())
    assert {step.frame["app"] for step in steps if step.label == "Filter"} == {"web"}
    assert "coredns" in [step.label for step in steps]
