"""The scheduler view shows a decision step by step, with the scheduler's own numbers."""

from __future__ import annotations

import json
import re
from html import unescape
from pathlib import Path
from typing import Any

import pytest

from kubelab import Cluster, views
from kubelab.views.core.controls.dispatch import find_control
from kubelab.views.core.view import View
from tests.views.browser import cast
from tests.views.stand_in import decide, pod, refused, story
from tests.views.truth import Audit
from tests.views.worlds import ZONE, manifest, random_world, seeds, volume

GOLDEN = Path(__file__).parents[1] / "golden" / "scheduler.json"


def states(view: View) -> dict[str, str]:
    """Return the state of each node in the picture."""
    return {p.name: p.state for p in view.picture().pieces if p.kind == "Node"}


def drawn_text(view, key=""):
    """Return the text of the pieces whose keys begin with `key`."""
    bodies = "".join(piece.body for piece in view.picture().pieces if piece.key.startswith(key))
    return unescape(" ".join(re.findall(r">([^<]+)</text>", bodies)))


def audit_of(view):
    audit = Audit()
    audit.check(view, also=check_decision)
    return audit.problems


def test_each_step_asks_all_nodes_one_filter() -> None:
    """The pod requests 3 CPUs with 2 free, so all nodes pass the taint filter but then fail."""
    cluster = story(cpu="3")
    view = views.scheduler(cluster, "web")
    view.step(3)
    assert set(states(view).values()) == {"working"}
    assert "3 nodes pass the TaintToleration filter" in view.state()["head"]["sentence"]["text"]
    view.step()
    said = view.state()["head"]["sentence"]["text"]
    assert (
        "rules out 3 nodes with the NodeResourcesFit filter" in said
        and ": each has 2 of 4 CPU requested, no room for 3" in said
    )
    assert set(states(view).values()) == {"failed"}
    assert view.frame["message"] == ""
    view.step()
    assert view.frame["message"] == "0/3 nodes are available: 3 Insufficient cpu."


def test_scores_add_up_to_the_totals() -> None:
    """At the end the column sums are the decision's totals, and the winner is marked."""
    cluster = story(fits=True, cpu="1")
    view = views.scheduler(cluster, "web", by="decision")
    view.step()
    data = view.frame
    assert data["winner"] == "node-1"
    assert data["totals"] == {"node-1": 390, "node-2": 389, "node-3": 388}
    assert states(view)["node-1"] == "ready"


def test_an_earlier_decision_is_shown_in_the_past() -> None:
    """If a pod has two decisions, Back shows the first one."""
    cluster = story()
    cluster.settle()
    first = views.scheduler(cluster, "web", by="decision").cursor.focus
    decide(cluster, refused(cluster, "web", ["node-1"]))
    view = views.scheduler(cluster, "web", by="decision")
    view.step()
    assert view.frame["all"] == 1
    view.back()
    assert view.cursor.focus == first
    assert view.frame["all"] == 3


def test_many_nodes_with_the_same_verdict_share_a_row() -> None:
    view = views.scheduler(story(nodes=50), "web", by="decision").step()
    (group,) = (piece for piece in view.picture().pieces if piece.kind == "group")
    assert group.label == "50 nodes"
    assert drawn_text(view, "verdict") == "have no room for the requested 3 CPU"


def test_without_a_pod_the_next_decision_is_shown() -> None:
    view = views.scheduler(story(), by="decision")
    assert "No pod is waiting" in view.picture().svg()
    assert view.step().frame["pod"] == "default/web"


def test_waiting_pods_are_listed_with_their_queue() -> None:
    """A pod that was rejected is listed as unschedulable, and a new pod as active."""
    cluster = story()
    told = {"type": "PodScheduled", "status": "False"}
    cluster.writes_object("/registry/pods/default/old", pod("old", conditions=[told]))
    cluster.settle()
    waiting = views.scheduler(cluster, "web").frame["waiting"]
    assert [(row["name"], row["state"]) for row in waiting] == [
        ("default/web", "active"),
        ("default/old", "unschedulable"),
    ]


def test_frames_are_as_recorded(update_golden: bool) -> None:
    """Compare the frame of every step of a small decision with the golden file."""
    cluster = story(fits=True, cpu="1")
    view = views.scheduler(cluster, "web")
    frames = [view.step().frame for _ in range(8)]
    if update_golden:
        GOLDEN.parent.mkdir(exist_ok=True)
        GOLDEN.write_text(json.dumps(frames, indent=1) + "\n", "utf-8")
    assert json.loads(json.dumps(frames)) == json.loads(GOLDEN.read_text("utf-8"))


def test_cells_tell_how_they_came_about() -> None:
    """A verdict cell shows the filter's result, and a score cell shows raw and weighted points."""
    cluster = story(fits=True, cpu="1")
    view = views.scheduler(cluster, "web", by="decision").step()
    view.select("score", "TaintToleration/node-2")
    rows = dict(view.state()["head"]["selected"]["rows"])
    assert (rows["raw points"], rows["weight"], rows["counts"]) == ("0", "×3", "300")
    view.select("verdict", "NodeResourcesFit/node-1")
    assert dict(view.state()["head"]["selected"]["rows"])["verdict"] == "passes"


def test_a_woken_pod_backs_off() -> None:
    """An unschedulable pod that an event has requeued is listed as backing off."""
    cluster = story()
    told = {"type": "PodScheduled", "status": "False"}
    cluster.writes_object("/registry/pods/default/old", pod("old", conditions=[told]))
    cluster.will("apiserver-1", "watched", "scheduler", woken=["default/old"], count=1)
    cluster.settle()
    waiting = {row["name"]: row["state"] for row in views.scheduler(cluster).frame["waiting"]}
    assert waiting["default/old"] == "backoff"


def test_a_decision_that_was_made_can_be_played_from_before_it() -> None:
    """In play mode, Back returns to the previous step and asks the same question again."""
    cluster = story(cpu="3")
    cluster.settle()
    view = views.scheduler(cluster, "web", play=True).first().step(2)
    assert view.game is not None and view.game.question is not None
    asked, there = view.game.question, view.cursor
    view.guess(asked.options[0]).step().back()
    assert (view.game.question, view.cursor) == (asked, there)
    assert not view.game.guess


def test_a_decision_that_was_cut_down_keeps_its_numbers(monkeypatch: pytest.MonkeyPatch) -> None:
    """A trimmed decision names only some nodes, but keeps each filter's rejection count."""
    cluster = Cluster(nodes=60, dns=False)
    cluster.settle()
    for number in range(1, 31):
        taint = f"taint node node-{number} a=b:NoSchedule"
        cluster.kubectl(f"cordon node-{number}" if number % 2 else taint)
    cluster.apply(cast.pod("web"))
    cluster.run(1)

    def seen() -> Any:
        frame = views.scheduler(cluster, "web").frame
        count = sum(
            row["count"]["value"] if not row["name"] else not row["open"] for row in frame["rows"]
        )
        return count, [(gate["plugin"], gate["lost"]) for gate in frame["gates"]]

    whole = seen()
    cut = [item.trim().trim() for item in cluster.scheduler.decisions("default/web")]
    monkeypatch.setattr(type(cluster.scheduler), "decisions", lambda self, pod: cut)
    assert whole[0] == 60 and len(cut[-1].verdicts) < 30
    cluster = cluster.fork()
    assert seen() == whole
    assert audit_of(views.scheduler(cluster, "web")) == []
    assert views.scheduler(cluster, "web").picture().svg()


def test_a_pod_that_no_node_is_checked_for_says_why() -> None:
    """A scheduling gate or a missing claim stops the pod before any node is filtered."""
    cluster = Cluster(nodes=1, dns=False)
    cluster.settle()
    claim = {"persistentVolumeClaim": {"claimName": "data"}}
    cluster.apply(
        [
            cast.pod("gated", schedulingGates=[{"name": "example.com/approval"}]),
            cast.pod("lost", volumes=[{"name": "data", **claim}]),
        ]
    )
    cluster.run(1)
    gated = views.scheduler(cluster, "gated")
    assert "scheduling gate example.com/approval keeps this pod out" in gated.picture().svg()
    assert gated.frame["waiting"][0]["state"] == "gated"
    assert "not checked: persistentvolumeclaim" in drawn_text(views.scheduler(cluster, "lost"))


def settled(nodes):
    cluster = Cluster(nodes=nodes, dns=False)
    cluster.settle()
    return cluster


def prefer(key, value):
    term = {"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]}
    rules = [{"weight": 1, "preference": term}]
    return {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": rules}}


def test_free_cpu_is_what_the_scheduler_saw_in_every_step():
    """Replicas that are assumed but not yet bound count, and later pods do not."""
    cluster = settled(2)
    cluster.kubectl("create deployment web --image=nginx --replicas=0")
    cluster.kubectl("set resources deployment web --requests=cpu=1")
    cluster.kubectl("scale deployment web --replicas=3")
    cluster.settle()
    decisions = [event for event in cluster.trace if event.verb == "schedule_one"]
    for event, expected in zip(decisions, ([4000, 4000], [3000, 4000], [3000, 3000]), strict=True):
        view = views.scheduler(cluster, event.detail["pod"]).now()
        for _ in range(3):
            rows = view.frame["rows"]
            assert sorted(row["free"]["value"] for row in rows) == expected
            assert all(block["pod"] for row in rows for block in row["blocks"])
            view.back()


def test_the_plugin_that_decided_is_shown_even_if_the_best_nodes_are_alike():
    cluster = settled(12)
    cluster.kubectl(f"label node {' '.join(f'node-{n}' for n in range(1, 7))} disk=ssd")
    cluster.apply(cast.pod("p", affinity=prefer("disk", "ssd")))
    cluster.settle()
    view = views.scheduler(cluster, "p")
    totals = [row["total"]["value"] for row in view.frame["rows"]]
    assert totals[0] - totals[-1] == 200
    assert drawn_text(view, "header").endswith("affinity")
    assert drawn_text(view, "rule") == "prefers disk=ssd"


@pytest.fixture(scope="module")
def crowded():
    """Three full nodes, and a pod that can preempt on two of them."""
    cluster = settled(3)
    for value in (100, 1000, 2000):
        cluster.apply(manifest("scheduling.k8s.io/v1", "PriorityClass", f"p{value}", value=value))
    pods = [("a", "1", 1, 0), ("b", "1", 1, 0), ("c", "2", 2, 100), ("d", "2", 3, 2000)]
    for name, cpu, node, priority in [*pods, *((f"db{n}", "2", n, 2000) for n in (1, 2, 3))]:
        spec = {"priorityClassName": f"p{priority}"} if priority else {}
        cluster.apply(cast.pod(name, cpu, nodeName=f"node-{node}", **spec))
    cluster.run(3)
    cluster.apply(cast.pod("urgent", "2", priorityClassName="p1000"))
    cluster.run(40)
    return cluster


def test_preemption_shows_the_victims_and_why_the_other_nodes_lose(crowded, check_picture):
    view = views.scheduler(crowded.fork(), "urgent", by="decision").first()
    assert "a · 0" in drawn_text(view, "node/node-1") and "b · 0" in drawn_text(view, "node/node-1")
    assert "2 victims, highest priority 0 chosen" in drawn_text(view, "verdict/node-1")
    assert "c · 100" in drawn_text(view, "node/node-2")
    assert "a victim of higher priority" in drawn_text(view, "verdict/node-2")
    assert "no pod here has a lower priority" in drawn_text(view, "verdict/node-3")
    assert view.frame["preemption"]["decided_by"] == "highest_priority"
    check_picture(view)
    assert audit_of(view) == []


def test_a_nominated_node_is_not_called_the_only_one_that_passes(crowded):
    view = views.scheduler(crowded.fork(), "urgent", by="decision")
    assert "nominated for it, so it is tried first" in view.told
    assert drawn_text(view).count("not checked: the nominated node is tried first") == 2


def test_a_smaller_request_is_tried_on_a_fork(crowded):
    view = views.scheduler(crowded.fork(), "urgent", by="decision").first()
    events = len(view.cluster.trace)
    what_if = view.use("cpu", "1000")
    assert what_if is view and len(what_if.frame["victims"]) == 1
    assert "would preempt" in what_if.told
    assert what_if.use("cpu", "0").frame["winner"]
    assert len(view.use("reset").frame["victims"]) == 2 and len(view.cluster.trace) == events
    with pytest.raises(ValueError, match="non-negative integer"):
        view.use("cpu", "lots")


def test_a_what_if_that_changes_nothing_repeats_the_decision():
    """The first replica is recomputed on the nodes as they were, with the same random choice."""
    cluster = settled(4)
    cluster.apply(cast.deployment("web", 5))
    cluster.settle()
    view = views.scheduler(cluster, by="decision").first()
    before = view.frame
    what_if = view.use("plugin", "NodeResourcesFit").use("weight", "1")
    assert what_if.frame["what_if"]
    assert (what_if.frame["winner"], what_if.frame["totals"]) == (
        before["winner"],
        before["totals"],
    )
    assert {"plugin": "NodeResourcesFit", "weight": 0, "cells": {}} in what_if.use(
        "weight", "0"
    ).frame["scale"]


def test_a_volume_and_the_zones_are_drawn():
    world = random_world(0, [volume])
    world.cluster.run(20)
    view = views.scheduler(world.cluster, world.pods[0])
    assert "in zone=b" in drawn_text(view, "rule")
    assert "zone=a" in drawn_text(view, "node/node-1")
    assert drawn_text(view, "verdict/node-1") == "the volume is in zone=b"


def test_spread_shows_the_peers_and_the_skew():
    cluster = settled(2)
    for node, zone in (("node-1", "a"), ("node-2", "b")):
        cluster.kubectl(f"label node {node} {ZONE}={zone} --overwrite")
    rule = {"maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule"}
    rule["labelSelector"] = {"matchLabels": {"app": "x"}}
    pods = [cast.pod("old", nodeName="node-1"), cast.pod("new", topologySpreadConstraints=[rule])]
    for one in pods:
        one["metadata"]["labels"] = {"app": "x"}
        cluster.apply(one)
        cluster.settle()
    view = views.scheduler(cluster, "new")
    assert [row["peers"]["value"] for row in view.frame["rows"]] == [1, 0]
    assert "zone=a has 1 peer and the emptiest has 0" in drawn_text(view, "verdict/node-1")
    assert audit_of(view) == []


def test_groups_add_up_to_the_message_and_open_on_click_or_search():
    cluster = settled(50)
    cluster.kubectl("cordon node-1 node-2")
    cluster.kubectl("taint node node-3 node-4 node-5 a=b:NoSchedule")
    cluster.apply(cast.pod("big", "5"))
    cluster.run(1)
    view = views.scheduler(cluster, "big")
    groups = [row for row in view.frame["rows"] if not row["name"]]
    assert [row["count"]["value"] for row in groups] == [2, 3, 45]
    assert "2 node(s) were unschedulable, 3 node(s) had untolerated" in view.frame["message"]
    assert [row["reason"] for row in groups] == [
        "are cordoned",
        "have the untolerated taint a=b:NoSchedule",
        "have no room for the requested 5 CPU",
    ]
    assert audit_of(view) == []
    view.use("find", "node-37")
    assert drawn_text(view, "verdict/node-37") == "has 0 of 4 CPU requested, no room for 5"
    view.select("group", groups[2]["group"])
    offered = find_control(view, "selected-node").options
    assert list(offered[1:]) == [f"node-{number}" for number in range(6, 51)]
    assert list(states(view.use("selected-node", "node-6"))) == ["node-6"]
    assert audit_of(view) == []


def test_nodes_beyond_the_sample_are_shown_as_not_checked():
    cluster = settled(150)
    cluster.apply(cast.pod("p"))
    cluster.run(1)
    view = views.scheduler(cluster, "p")
    assert drawn_text(view, "group/unchecked").startswith("50 nodes")
    assert "the search stops when 100 nodes pass" in drawn_text(view, "verdict/unchecked")
    assert audit_of(view) == []


def classify(event):
    detail = event.detail
    if event.verb != "schedule_one":
        return event.verb
    types = [*detail.get("refused", ()), "placed" if detail.get("node") else "unschedulable"]
    return (
        types
        + [name for name in ("victims", "totals") if name in detail]
        + ["nominated"] * (detail.get("unchecked") == "nominated")
    )


def check_decision(view, frame, picture):
    """Compare what a frame says about each node with the decision's event."""
    if not frame["decided"]:
        return
    detail = view.cluster.trace[frame["event"] - 1].detail
    rows = [row for row in frame["rows"] if not (row["name"] and row["open"])]
    if sum(1 if row["name"] else row["count"]["value"] for row in rows) != detail["total"]:
        yield "the rows do not add up to all nodes"
    if not frame["done"]:
        return
    marked = [
        piece.name
        for piece in picture.pieces
        if piece.kind == "Node" and piece.state in ("ready", "nominated")
    ]
    expected = detail["node"] or (frame["preemption"] and detail["nominated"])
    if marked != ([expected] if expected else []):
        yield f"{marked} are marked, but the scheduler chose {expected}"
    for row in frame["rows"]:
        if (
            row["name"] in detail.get("rejected", ())
            and row["plugin"] != detail["rejected"][row["name"]]["plugin"]
        ):
            yield f"{row['name']} fails at the wrong filter"
        parts = sum(part["value"] for part in row.get("parts", ()))
        if row["total"] and parts + frame["points"]["equal"]["value"] != row["total"]["value"]:
            yield f"the scores of {row['name']} do not add up"
    for row in (frame["preemption"] or {}).get("rows", ()):
        if row["chosen"] and list(row["victims"]) != list(detail["victims"]):
            yield "the victims are wrong"


@pytest.mark.sweep
@pytest.mark.slow
def test_every_frame_of_random_worlds_agrees_with_the_trace():
    audit = Audit(classify)
    for seed in seeds():
        world = random_world(seed)
        view = views.scheduler(world.cluster)
        audit.check(view, since=world.start, context=world, also=check_decision)
    filters = {"NodeResourcesFit", "TaintToleration", "VolumeBinding"}
    outcomes = {"placed", "unschedulable", "totals", "victims", "nominated"}
    audit.assert_true(claimed={"watched", "response", *filters, *outcomes})


def test_later_decisions_recall_the_preemption(crowded):
    view = views.scheduler(crowded.fork(), "urgent", by="decision")
    assert drawn_text(view, "preempted") == "Earlier, this pod preempted a and b on node-1."
    view.first()
    assert drawn_text(view, "preempted") == ""
    view.step()
    assert "nominated for node-1" in drawn_text(view, "pod")
    assert "nominated" in drawn_text(view, "node/node-1")
    waiting = r"wait for the termination of (a|b|a and b), which it has preempted on node-1\.$"
    assert re.search(waiting, drawn_text(view, "no-preemption"))


def test_a_pod_that_fits_nowhere_is_told_of_terminating_pods():
    cluster = settled(1)
    container = "{name: c, image: busybox, args: [sleep, '999'], resources: {requests: {cpu: 3}}}"
    pod = f"apiVersion: v1\nkind: Pod\nspec: {{containers: [{container}]}}\nmetadata:\n  name: "
    cluster.apply(f"{pod}old")
    cluster.settle()
    cluster.kubectl("delete pod old --wait=false")
    cluster.apply(f"{pod}new")
    cluster.run(0.1)
    note = drawn_text(views.scheduler(cluster, "new"), "terminating")
    assert note == "Terminating pods take up room until they are gone: old."


@pytest.mark.parametrize(
    "command",
    [
        "delete pod {} --wait=false",
        "label pod {} app-",
        """patch pod {} --subresource=status -p '{{"status": {{"phase": "Failed"}}}}'""",
    ],
)
def test_a_replaced_pod_that_still_exists_is_not_a_replica(command):
    cluster = settled(1)
    cluster.kubectl("create deployment web --image=busybox --replicas=2 -- sleep 9999")
    cluster.settle()
    old, kept = (one["metadata"]["name"] for one in cluster.list("Pod", "default"))
    cluster.kubectl(command.format(old))
    cluster.run(2)
    names = {one["metadata"]["name"] for one in cluster.list("Pod", "default")}
    (new,) = names - {old, kept}
    replicas = views.scheduler(cluster, new).frame["replicas"]
    assert old in names
    assert [one["key"] for one in replicas] == [f"default/{kept}", f"default/{new}"]
