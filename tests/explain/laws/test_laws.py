"""A quick sample of the generated stories, a larger one, and all of them in the sweep."""

import os

import pytest

from tests.explain.laws import cases
from tests.explain.laws.laws import Run, press
from tests.support.tiers import mark_others

EVERY = bool(os.environ.get("KUBELAB_EVERY"))
QUICK = """
clean:0:typed/two-objects clean:0:app/deny clean:0:app/unhealthy clean:0:typed/replicaset
crash-loop:0:service/delete fault:0:app/replicas load:0:typed/no-coredns
""".split()  # noqa: SIM905


def check(*chosen):
    runs = (Run(case).play() for case in chosen)
    reports = [run.report() for run in runs if run.faults]
    assert not reports, "\n\n".join(reports)


@pytest.mark.parametrize("name", mark_others(QUICK, "sweep", keep=3))
def test_a_quick_sample(name):
    run = Run(cases.Case.parse(name)).play()
    assert run.endings and not run.faults, run.report()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "words"),
    mark_others(
        [
            ("clean:0:app/resources", "no room for the requested"),
            ("clean:0:app/autoscale", "285 s before it scales"),
            ("clean:0:node/fill-memory", "before it clears the pressure condition"),
            ("clean:0:app/pause:app/image:app/replicas", "4 pods instead of 2"),
            ("crash-loop:0:node/drain", "node-3 is cordoned"),
            ("crash-loop:1:node/drain", "Pod client is gone"),
            ("clean:1:controller-manager/isolate:pod/force", "cuts the controller manager off"),
            ("clean:1:typed/create+typed/expose", "creates 2 new pods of api"),
        ],
        "sweep",
        keep=1,
    ),
)
def test_a_story_obeys_the_laws_and_tells_a_fact(name, words):
    run = Run(cases.Case.parse(name)).play()
    assert not run.faults and words in " ".join(run.log), run.report()


@pytest.mark.slow
@pytest.mark.sweep
@pytest.mark.parametrize(
    "name",
    [
        "crash-loop:31:pod/labels",
        "crash-loop:31:node/drain",
        "clean:31:typed/no-execute:typed/zero:typed/replicaset",
        "apps:31:add/add-configmap:scheduler/isolate:kubelet/stop",
    ],
)
def test_a_story_in_which_a_pod_leaves(name):
    check(cases.Case.parse(name))


@pytest.mark.slow
def test_the_scheduler_may_not_end_on_another_pod_or_omit_a_replica():
    run = Run(cases.Case.parse("clean:0:app/replicas"))
    cases.perform(run.page, run.cluster, "app/replicas")
    press(run.page, "finish")
    followed = run.position.pod
    run.page.select("tab", "scheduler")
    frame = run.page.live.view.owner.frame
    assert run.shows_last_replica(frame, followed)
    for change in (
        {"pod": "default/client", "replicas": [{"key": "default/client"}]},
        {"pod": frame["replicas"][0]["key"]},
        {"replicas": frame["replicas"][1:]},
    ):
        assert not run.shows_last_replica(frame | change, followed)


@pytest.mark.slow
@pytest.mark.parametrize("actions", ["typed/create+typed/scale", "app/replicas+service/port"])
def test_replay_after_a_second_action_skips_no_step_of_the_first(actions):
    check(cases.Case("clean", 1, (actions,)))


@pytest.mark.slow
@pytest.mark.parametrize("number", mark_others(range(600 if EVERY else 12), "sweep", keep=1))
def test_a_random_case(number):
    check(cases.draw_case(number))


@pytest.mark.slow
@pytest.mark.sweep
@pytest.mark.skipif(not EVERY, reason="only in .ci/sweep")
@pytest.mark.parametrize("menu", [*cases.MENUS, "typed"])
@pytest.mark.parametrize("surrounding", cases.SURROUNDINGS)
def test_every_action(surrounding, menu):
    actions = [one for one in cases.list_actions(surrounding) if one.startswith(f"{menu}/")]
    check(*(cases.Case(surrounding, 0, (action,)) for action in actions))
