"""`views.story`: a text summary of the user's actions, the resulting decisions and idle time."""

from __future__ import annotations

from kubelab import views
from kubelab.explain.records.actions import is_user_action
from kubelab.views.core.inspection.decisions import is_decision
from tests.support.boots import fork_settled
from tests.views.stand_in import StandIn


def told(lines: int = 8) -> list[str]:
    """Return the story of a fault that is followed by one decision every minute."""
    cluster = StandIn()
    cluster.will("kubeadm", "start", "kubeadm")
    act = cluster.will("you", "halt", "faults", stopped=["kubelet/node-1"])
    for _ in range(3):
        cluster.will(
            "controller-manager",
            "sync",
            "controller-manager",
            cause=act,
            ms=60_000,
            controller="node-lifecycle",
            act="mark node-1 unreachable",
        )
    cluster.will(
        "controller-manager", "sync", "controller-manager", controller="deployment", act="—"
    )
    cluster.settle()
    return views.story(cluster, lines=lines).splitlines()


def test_decisions_stand_below_the_act_before_them() -> None:
    """A paragraph starts with the user's action and omits syncs that did nothing."""
    lines = told()
    assert lines[0].startswith("1. t+00:00.001  ")
    assert sum("handles sync" in line for line in lines) == 3


def test_quiet_time_is_said() -> None:
    assert told()[1].strip() == "… 60 seconds pass …"


def test_what_is_left_out_is_counted() -> None:
    assert told(lines=1)[-1].strip() == "… and 2 more decisions."


def test_a_story_without_acts_says_so() -> None:
    assert views.story(StandIn()) == "You have done nothing yet."


def test_each_decision_stands_under_the_action_that_caused_it():
    c = fork_settled(nodes=2, dns=False)
    start = c.trace[-1]
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("run client --image=nginx")
    c.settle()
    paragraphs = views.story(c, since_event=start, lines=999).split("\n\n")
    actions = list(filter(is_user_action, c.trace[start.id :]))
    assert len(paragraphs) == len(actions) == 3
    for action, paragraph in zip(actions, paragraphs, strict=True):
        caused = [
            c.tell(event)
            for event in c.trace[action.id :]
            if is_decision(event) and c.why(event)[0] == action
        ]
        assert caused and [line.split("  ")[-1] for line in paragraph.splitlines()[1:]] == caused


def test_an_earlier_fault_is_not_told_under_a_later_command():
    c = fork_settled(nodes=2, dns=False)
    c.faults.stop_node("node-1")
    middle = c.trace[-1]
    c.kubectl("create configmap settings")
    c.run(60)
    fault, command = views.story(c, lines=99).split("\n\n")
    assert "node-1" in fault.partition("\n")[2] and "\n" not in command
    command, rest = views.story(c, since_event=middle, lines=99).split("\n\n")
    assert "\n" not in command and rest.startswith("Meanwhile, for other reasons:")
    assert views.story(c, since_revision=c.revision) == "You have done nothing since then."
    assert views.story(c, about="namespace/default") == "None of your actions led to that."
    assert "settings" in views.story(c, about="cm/settings", since_event=middle)
    later = views.story(c, about="cm/settings", since_revision=c.revision)
    assert later == "None of your actions since then led to that."
