"""The scheduler view, the ending and `diagnose` name the same obstacle, and the same holder.

`test_scheduler_causes.py` shows with forks that the factors in the view's frame are the cause.
"""

import re
from random import Random

import pytest

from kubelab import views
from kubelab.explain.readers.milestones import get_workload
from tests.control_plane.scheduler.model import HOSTNAME
from tests.support.endings import read_ending
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.browser import cast
from tests.views.laws import scheduling_stories as stories
from tests.views.laws import test_scheduler_advice as advice
from tests.views.laws import test_scheduler_causes as causes
from tests.views.laws.decisions import build_pod
from tests.views.laws.steps import read_step

pytestmark = pytest.mark.slow
OBSTACLES = {
    "NodeUnschedulable": "cordoned",
    "TaintToleration": "taint|unreachable",
    "NodeAffinity": "lacks? |node selector or affinity",
    "NodePorts": "host port",
    "NodeResourcesFit": "no room for the requested|to make room",
    "VolumeRestrictions": "cannot share the ReadWriteOncePod claim",
    "NodeVolumeLimits": "limit on attached volumes",
    "VolumeBinding": "volume",
    "VolumeZone": "zone of the pod's volume",
    "PodTopologySpread": r"too unevenly, because|no \S+ label",
    "InterPodAffinity": "affinity rule",
    "DynamicResources": "too few devices",
}


def name_holder(c, key, pod):
    """Return a pattern for a pod's name, for its app's, or for the words that stand for them."""
    namespace, _, name = key.partition("/")
    app = get_workload(c.get("Pod", name, namespace))
    if app and app == get_workload(pod):
        return rf"\b{name}\b|pods? of {app}|old pod|\d pods with this"
    return rf"\b{name}\b|pods? of {app}|room for {app}" if app else rf"\b{name}\b"


def check_pending_pods(c):
    """Check every Pending pod, and return the filters whose holders were named."""
    c.settle()
    ending, seen = read_ending(Page(c.show())), set()
    for pod in c.list("Pod", "default"):
        name = pod["metadata"]["name"]
        if pod["spec"].get("nodeName"):
            continue
        step = read_step(views.scheduler(c, name))
        texts = [step.words, ending, c.diagnose(f"pod/{name}").text()]
        if not step.frame["cause"]:
            # No filter has run, because of the pod's claim.
            _, missing, *_ = step.frame["blocker"].split()
            assert all(re.search(rf"\b{missing}\b", text) for text in texts), texts
            continue
        factors = step.frame["cause"]["factors"]
        assert factors, step.words
        for text in texts:
            # A text that leaves out some faults keeps those that other pods cause.
            is_whole = not re.search("ruled out too|other filters reject|…|An old pod", text)
            for factor in (one for one in factors if one["pods"] or is_whole):
                assert re.search(OBSTACLES[factor["plugin"]], text), (factor, text)
                if factor["plugin"] == "PodTopologySpread" or re.search(r"\d other pods", text):
                    continue
                for key in factor["pods"]:
                    assert re.search(name_holder(c, key, pod), text), (key, text)
                    seen.add(factor["plugin"])
    return seen


def test_all_three_name_the_pod_that_holds_a_host_port():
    c = stories.start(1)
    stories.set_up(c, *(cast.pod(name, container=causes.PORT) for name in ("holder", "late")))
    assert check_pending_pods(c) == {"NodePorts"}
    assert "host port 8080 in use by holder" in c.diagnose("pod/late").text()
    c.history.hides_causes = True
    assert "holder" not in read_ending(Page(c.fork().show()))
    assert "by holder" not in read_step(views.scheduler(c.fork(), "late")).words


@pytest.mark.parametrize("case", mark_others(advice.CASES, "sweep", keep=2))
def test_the_pods_that_get_advice(case):
    c = stories.start()
    c.apply(case(c))
    check_pending_pods(c)
    assert not all(pod["spec"].get("nodeName") for pod in c.list("Pod", "default"))


@pytest.mark.parametrize(
    "story", mark_others([stories.overfill, stories.keep_apart, stories.preempt], "sweep", keep=1)
)
def test_the_pods_of_the_stories(story):
    c = stories.start()
    story(c, 8 if story is stories.preempt else 4)
    assert check_pending_pods(c)


@pytest.mark.parametrize("offer", [causes.offer_devices, causes.offer_attachments])
def test_pods_that_lack_devices_or_attachments(offer):
    c = stories.start(1)
    claim = offer(c)
    stories.set_up(c, cast.pod("idle"), cast.pod("alpha", **claim("alpha", 5)))
    c.apply(cast.pod("new", **claim("new", 4)))
    assert check_pending_pods(c)


@pytest.mark.sweep
@pytest.mark.parametrize("seed", causes.SEEDS)
def test_generated_pods_on_varied_nodes(seed):
    chance, start, seen = Random(seed), causes.build_scene(seed), set()
    pods = [build_pod(chance, "new", **spec) for spec in causes.draw_requirements(chance)]
    pods += [cast.pod("new", container=causes.PORT), cast.pod("new", labels={"app": "loud"})]
    for pod in pods:
        c = start.fork()
        decision = causes.decide(c, pod)
        rejected = [node for node, status in decision.verdicts if status]
        if decision.node and rejected:
            # Tie the pod to a node that has rejected it.
            pod["spec"].setdefault("nodeSelector", {})[HOSTNAME] = chance.choice(rejected)
            c = start.fork()
            causes.decide(c, pod)
        seen |= check_pending_pods(c)
    assert seen
