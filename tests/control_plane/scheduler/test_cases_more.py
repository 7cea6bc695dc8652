"""More tests in a complete cluster: pod affinity, volumes, preemption, the queue and profiles."""

from __future__ import annotations

from typing import Any

from kubelab import Cluster
from kubelab.control_plane.scheduler.framework.interface import unschedulable
from tests.control_plane.scheduler.whole import (
    HOSTNAME,
    ZONE,
    cluster,
    condition,
    decide,
    events,
    node,
    pod,
)

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


def term(app: str, key: str = HOSTNAME, **more: Any) -> Any:
    """Build a required affinity term that selects an app's pods."""
    return {"topologyKey": key, "labelSelector": {"matchLabels": {"app": app}}, **more}


def priority(name: str, value: int) -> Any:
    head = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass"}
    return {**head, "metadata": {"name": name}, "value": value}


def test_each_kind_of_pod_affinity_has_its_own_rejection_message() -> None:
    guard = {"podAntiAffinity": {REQUIRED: [term("new")]}}
    made = cluster(
        [node("a"), node("b"), node("c"), node("d")],
        pod("db1", "a", labels={"app": "db"}),
        pod("db2", "b", labels={"app": "db"}),
        pod("loud", "b", labels={"app": "loud"}),
        pod("db3", "c", labels={"app": "db"}),
        pod("guard", "c", affinity=guard),
    )
    affinity = {
        "podAffinity": {REQUIRED: [term("db")]},
        "podAntiAffinity": {REQUIRED: [term("loud")]},
    }
    found = decide(made, pod("p", labels={"app": "new"}, affinity=affinity))
    filters = {k: v["InterPodAffinity"] for k, v in found.to_dict()["filters"].items()}
    assert found.node == "a"
    assert filters == {
        "a": [],
        "b": ["node(s) didn't match pod anti-affinity rules"],
        "c": ["node(s) didn't satisfy existing pods anti-affinity rules"],
        "d": ["node(s) didn't match pod affinity rules"],
    }


def test_namespace_selector_matches_namespace_labels() -> None:
    team = {
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {"name": "t", "labels": {"t": "1"}},
    }
    made = cluster([node("a"), node("b")], team, pod("w", "b", namespace="t", labels={"app": "w"}))
    near = term("w", namespaceSelector={"matchLabels": {"t": "1"}})
    found = decide(made, pod("p", affinity={"podAffinity": {REQUIRED: [near]}}))
    assert found.node == "b"


def test_first_pod_matching_its_own_affinity_is_scheduled() -> None:
    made = cluster([node("a", labels={ZONE: "x"}), node("b")])
    affinity = {"podAffinity": {REQUIRED: [term("w", ZONE)]}}
    found = decide(made, pod("p", labels={"app": "w"}, affinity=affinity))
    assert found.node == "a"


def test_match_label_keys_restrict_affinity_to_equal_values() -> None:
    made = cluster(
        [node("a"), node("b")],
        pod("w1", "a", labels={"app": "w", "v": "1"}),
        pod("w2", "b", labels={"app": "w", "v": "2"}),
    )
    affinity = {"podAffinity": {REQUIRED: [term("w", matchLabelKeys=["v"])]}}
    found = decide(made, pod("p", labels={"app": "w", "v": "2"}, affinity=affinity))
    assert found.node == "b"


def test_host_port_conflict_is_resolvable_by_preemption() -> None:
    port = [{"containerPort": 80, "hostPort": 80}]
    bound, wanting = pod("w", "a"), pod("p", priorityClassName="high")
    for manifest in (bound, wanting):
        manifest["spec"]["containers"][0]["ports"] = port
    made = cluster([node("a")], priority("high", 10), bound)
    made.settle()
    found = decide(made, wanting)
    assert found.message == (
        "0/1 nodes are available: 1 node(s) didn't have free ports for the requested pod ports."
        " preemption: found a potential placement for pod on node a, preempting 1 victims"
    )
    assert found.to_dict()["victims"] == ["default/w"]


def test_preemptor_is_nominated_and_bound_after_its_victim_exits() -> None:
    made = cluster(
        [node("a", "2"), node("b", "2"), node("c", "500m")],
        priority("high", 1000),
        priority("mid", 5),
        pod("v1", "a", {"cpu": "1500m"}, priorityClassName="mid"),
        pod("v2", "b", {"cpu": "1500m"}),
    )
    made.settle()
    found = decide(made, pod("p", requests={"cpu": "1"}, priorityClassName="high")).to_dict()
    assert (found["nominatedNode"], found["victims"]) == ("b", ["default/v2"])
    assert found["message"] == (
        "0/3 nodes are available: 3 Insufficient cpu."
        " preemption: found a potential placement for pod on node b, preempting 1 victims"
    )
    assert made.get("Pod", "p")["status"]["nominatedNodeName"] == "b"
    uid = made.get("Pod", "p")["metadata"]["uid"]
    made.settle()
    bound = made.get("Pod", "p")
    assert bound["spec"]["nodeName"] == "b"
    assert "nominatedNodeName" not in bound["status"]
    assert events(made, "p")[-1] == ("Scheduled", "Successfully assigned default/p to b")
    assert events(made, "v2") == [("Preempted", f"Preempted by pod {uid} on node b")]


def test_preemption_prefers_the_node_without_a_budget_violation() -> None:
    budget = {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": "b"},
        "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "db"}}},
    }
    made = cluster(
        [node("a", "1"), node("b", "1")],
        priority("high", 9),
        budget,
        pod("db", "a", {"cpu": "800m"}, labels={"app": "db"}),
        pod("w", "b", {"cpu": "800m"}),
    )
    made.settle()
    found = decide(made, pod("p", requests={"cpu": "500m"}, priorityClassName="high"))
    assert found.victims == ("default/w",)


def test_terminating_pod_keeps_its_resources_until_it_is_gone() -> None:
    slow = pod("w", "a", {"cpu": "1"}, image="busybox:1", terminationGracePeriodSeconds=20)
    slow["spec"]["containers"][0]["command"] = ["sleep", "3600"]
    made = cluster([node("a", "1")], slow)
    made.settle()
    made.delete("Pod", "w")
    made.run(1)
    assert decide(made, pod("p", requests={"cpu": "1"})).node is None
    made.settle()
    assert made.get("Pod", "p")["spec"]["nodeName"] == "a"


def test_gated_and_foreign_pods_get_no_events() -> None:
    made = cluster([node("a")], pod("g", schedulingGates=[{"name": "x"}]), pod("o"))
    made.apply(pod("s", schedulerName="somebody"))
    made.settle()
    assert condition(made, "g")["reason"] == "SchedulingGated"
    assert (events(made, "g"), events(made, "s")) == ([], [])
    assert not condition(made, "s")
    open_ = [{"op": "remove", "path": "/spec/schedulingGates"}]
    headers = {"Content-Type": "application/json-patch+json"}
    made.request("PATCH", "/api/v1/namespaces/default/pods/g", open_, headers)
    made.settle()
    assert made.get("Pod", "g")["spec"]["nodeName"] == "a"


def test_scheduler_name_selects_the_profile_and_the_event_source() -> None:
    packing = {
        "schedulerName": "packer",
        "plugins": {
            "score": {"disabled": [{"name": "*"}], "enabled": [{"name": "NodeResourcesFit"}]},
        },
        "pluginConfig": [
            {
                "name": "NodeResourcesFit",
                "args": {"scoringStrategy": {"type": "MostAllocated"}},
            }
        ],
    }
    config = {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "profiles": [{"schedulerName": "default-scheduler"}, packing],
    }
    made = cluster(
        [node("a"), node("b")], pod("w", "a", {"cpu": "1", "memory": "1Gi"}), config=config
    )
    ask = {"cpu": "500m", "memory": "512Mi"}
    assert decide(made, pod("p", requests=ask, schedulerName="packer")).node == "a"
    assert decide(made, pod("q", requests=ask)).node == "b"
    made.settle()
    signed = {
        event["involvedObject"]["name"]: event["reportingComponent"]
        for event in made.list("Event")
        if event["reason"] == "Scheduled"
    }
    assert signed == {"p": "packer", "q": "default-scheduler"}


def test_higher_priority_pod_goes_first_after_a_restart() -> None:
    made = cluster([node("a", "1")], priority("high", 9))
    made.faults.stop("scheduler")
    made.apply(
        [
            pod("low", requests={"cpu": "1"}),
            pod("top", requests={"cpu": "1"}, priorityClassName="high"),
        ]
    )
    made.faults.start("scheduler")
    made.settle()
    assert made.get("Pod", "top")["spec"]["nodeName"] == "a"
    assert "nodeName" not in made.get("Pod", "low")["spec"]


def test_added_capacity_requeues_a_pod_but_a_label_does_not() -> None:
    made = cluster([node("a", "1")])
    decide(made, pod("p", requests={"cpu": "2"}))
    made.settle()
    path, headers = "/api/v1/nodes/a", {"Content-Type": "application/merge-patch+json"}
    made.request("PATCH", path, {"metadata": {"labels": {"x": "1"}}}, headers)
    made.settle()
    assert len(made.scheduler.decisions("default/p")) == 1
    more = {"cpu": "4", "memory": "8Gi", "pods": "110"}
    made.request("PATCH", f"{path}/status", {"status": {"allocatable": more}}, headers)
    made.run(2)
    assert made.get("Pod", "p")["spec"]["nodeName"] == "a"


def test_schedule_one_takes_no_time_when_the_queue_is_empty() -> None:
    made = cluster([node("a", "1")])
    made.settle()
    before = made.now
    assert made.scheduler.schedule_one() is None
    assert made.now == before


def test_every_event_has_a_sentence() -> None:
    made: Cluster = cluster(
        [node("a", "1"), node("b", "1", unschedulable=True)],
        priority("high", 9),
        pod("w", requests={"cpu": "1"}),
    )
    made.settle()
    made.apply(
        [pod("p", requests={"cpu": "1"}, priorityClassName="high"), pod("q", requests={"cpu": "3"})]
    )
    made.settle()
    made.run(400)
    told = {e.verb: made.tell(e) for e in made.trace if e.target == "scheduler"}
    assert "schedule_one" in told
    for event in made.trace:
        if event.target == "scheduler":
            text = made.tell(event)
            assert text.startswith("The scheduler ")
            assert text.endswith(".")


class NotToday:
    """A custom plugin that rejects every pod at Permit."""

    def permit(self, cycle: Any, node: Any) -> Any:
        return unschedulable("not today")


def test_schedule_one_returns_the_reasons_for_an_unschedulable_pod() -> None:
    made = cluster([node("a")])
    made.scheduler.add_plugin(NotToday)
    made.apply(pod("p"))
    found = made.scheduler.schedule_one()
    assert (found.node, found.message) == (None, "0/1 nodes are available: 1 not today.")
    assert made.scheduler.explain("p") == found
