"""Stories whose steps overlap in time, so that grouping them could draw what never was."""

import json
from itertools import product

import pytest

from tests.explain.laws import cases
from tests.explain.laws.laws import MAX_PRESSES, press
from tests.explain.laws.states import History
from tests.support.page import Page
from tests.support.tiers import mark_others

# The ConfigMaps leave time for a refusal, without a pause that would begin another story.
NO_ACCOUNT = "kubectl set sa deployment web late" + "".join(
    f"; kubectl create configmap {name}" for name in "abcdef"
)
ROLLOUTS = list(product((6, 4, 9), (("25%", "25%"), (0, 2), (1, 1), (3, 0))))


def play(setup, commands):
    """Run commands from Python, then replay their story and check each step."""
    cluster = cases.build_cluster("clean", 0).fork()
    cluster.terminal(f"{setup}\nsettle\nskip 10s")
    pods = [pod["metadata"]["name"] for pod in cluster.moment().list("Pod", "default", "app=web")]
    history = History(cluster, len(cluster.trace))
    cluster.terminal(commands.replace("FIRST", pods[0]).replace("LAST", pods[-1]))
    page = Page(cluster.show())
    press(page, "replay")
    for _ in range(MAX_PRESSES):
        if chapter := page.live.view.position.chapter:
            history.add_picture(chapter, page.live.view.owner.frame)
        if page.head["is_over"]:
            break
        press(page, "step")
    titles = "\n".join(one.title for one in history.chapters)
    assert page.head["is_over"] and not list(history.find_contradictions()), titles
    return history


@pytest.mark.parametrize("number", mark_others(range(len(ROLLOUTS)), "sweep", keep=1))
def test_a_rollout_is_drawn_with_no_more_pods_than_it_had(number):
    replicas, (surge, unavailable) = ROLLOUTS[number]
    strategy = {"rollingUpdate": {"maxSurge": surge, "maxUnavailable": unavailable}}
    patch = json.dumps({"spec": {"replicas": replicas, "strategy": strategy}})
    play(f"kubectl patch deployment web -p '{patch}'", "kubectl rollout restart deployment web")


@pytest.mark.parametrize("delay", mark_others([0.6, 0, 0.3, 0.8], "sweep", keep=1))
def test_an_endpoint_is_removed_before_it_returns(delay):
    """The delay decides how soon the kubelet notices the exit."""
    play(f"sleep {delay}", "kill_container FIRST nginx; kubectl delete pod LAST --wait=false")


@pytest.mark.parametrize("delay", mark_others([0.008, 0.004, 0.012], "sweep", keep=1))
def test_a_pod_is_created_once_if_a_replay_begins_amid_the_creations(delay):
    play("", f"kubectl create deployment api --image=nginx --replicas=3; sleep {delay}")


@pytest.mark.parametrize(
    ("commands", "is_refused"),
    [
        (f"{NO_ACCOUNT}; kubectl create sa late", False),
        (f"{NO_ACCOUNT}; kubectl create sa other", True),
        ("kubectl delete service web --as=ann; kubectl delete service web", False),
        ("kubectl create configmap a --as=ann; kubectl create configmap a", False),
        ("kubectl create configmap a --as=ann; kubectl create configmap b", True),
    ],
)
def test_a_refusal_stays_until_a_retry_succeeds(commands, is_refused):
    history = play("kubectl scale deployment web --replicas=1", commands)
    assert any(one.is_failure for one in history.chapters)
    assert bool(history.refusal) == is_refused
