"""A chapter names the user's class that has replaced a component, and gives it no built-in rule."""

from kubelab import diy
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.story import get_story
from kubelab.learn.diy.solutions.kubelet import SimpleKubelet
from tests.support.boots import fork_settled


class FirstNode(diy.Scheduler):
    def schedule(self, pod, nodes):
        return None if pod["metadata"]["name"] == "picky" else nodes[0]["metadata"]["name"]


def tell(cluster, event):
    chapters = get_story(cluster, event).list_chapters(cluster)
    return {one.milestones[0].kind: (one.title, one.why) for one in chapters if one.milestones}


def run(lab, program, command):
    cluster = fork_settled(2)
    cluster.replace(lab, program)
    cluster.run(1)
    cluster.kubectl(command)
    cluster.settle()
    return cluster


def test_a_scheduler_is_not_said_to_score_even_after_it_is_removed():
    cluster = run("scheduler", FirstNode, "create deployment web --image=nginx --replicas=2")
    event = len(cluster.trace)
    cluster.replace("scheduler", None)
    cluster.run(1)
    cluster.kubectl("run later --image=nginx")
    cluster.settle()
    told = tell(cluster, event)[MilestoneKind.SCHEDULED]
    assert told == ("FirstNode assigns 2 new pods of web to node-1", "")
    title, why = tell(cluster, len(cluster.trace))[MilestoneKind.SCHEDULED]
    assert title.startswith("The scheduler assigns") and "score" in why


def test_a_scheduler_is_not_said_to_rule_out_nodes():
    cluster = run("scheduler", FirstNode, "run picky --image=nginx")
    told = tell(cluster, len(cluster.trace))[MilestoneKind.NO_NODE]
    assert told == ("FirstNode finds no node for pod picky", "")


def test_a_kubelet_is_named_with_its_nodes():
    cluster = run("kubelet", SimpleKubelet, "create deployment web --image=nginx --replicas=2")
    told = tell(cluster, len(cluster.trace))[MilestoneKind.READY]
    assert told == ("SimpleKubelet on node-1 and node-2 reports 2 new pods of web Ready", "")
