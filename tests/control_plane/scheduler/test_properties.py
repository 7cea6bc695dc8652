"""On any cluster, scheduling respects capacity, is deterministic and is unaffected by caching."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from kubelab.api.objects import Obj
from kubelab.control_plane.scheduler.plugins.interpodaffinity import InterPodAffinity
from kubelab.control_plane.scheduler.plugins.podtopologyspread import PodTopologySpread
from tests.control_plane.scheduler.lab import HOSTNAME, ZONE, Lab, Scene, node, pod

CPUS = st.sampled_from(["0", "100m", "500m", "1", "2"])
LABELS = st.sampled_from([{}, {"app": "x"}, {"app": "y"}])
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


@st.composite
def clusters(draw: Any) -> list[Obj]:
    """Generate a few nodes in two zones, some of them tainted or cordoned."""
    count = draw(st.integers(1, 5))
    return [
        node(
            f"n{index}",
            draw(st.sampled_from(["1", "2", "4"])),
            pods=draw(st.integers(1, 4)),
            labels={ZONE: draw(st.sampled_from("ab"))},
            taints=draw(st.sampled_from([[], [("k", "", "NoSchedule")]])),
            unschedulable=draw(st.sampled_from([False, False, True])),
        )
        for index in range(count)
    ]


@st.composite
def pods(draw: Any) -> list[Obj]:
    """Generate pods with a variety of scheduling preferences."""
    found = []
    for index in range(draw(st.integers(1, 8))):
        more: dict[str, Any] = {"labels": draw(LABELS), "priority": draw(st.integers(0, 2))}
        term = {
            "labelSelector": {"matchLabels": {"app": draw(st.sampled_from("xy"))}},
            "topologyKey": draw(st.sampled_from([HOSTNAME, ZONE])),
        }
        kind = draw(st.sampled_from(["", "podAffinity", "podAntiAffinity", "spread"]))
        if kind == "spread":
            more["topologySpreadConstraints"] = [
                {
                    **term,
                    "maxSkew": 1,
                    "whenUnsatisfiable": draw(st.sampled_from(["DoNotSchedule", "ScheduleAnyway"])),
                }
            ]
        elif kind:
            more["affinity"] = {kind: {REQUIRED: [term]}}
        requests = {"cpu": draw(CPUS), "memory": draw(st.sampled_from(["0", "1Gi"]))}
        found.append(pod(f"p{index}", requests=requests, **more))
    return found


@given(clusters(), pods())
@settings(max_examples=60, deadline=None)
def test_bindings_respect_capacity_and_filters_and_are_unique(
    nodes: list[Obj], waiting: list[Obj]
) -> None:
    scene = Scene(*nodes)
    scene.put(*waiting, seconds=20)
    for info in scene.scheduler.cache.list_nodes():
        assert len(info.pods) <= info.max_pods
        for name, amount in info.requested.items():
            asked = any(one.requests.get_quantity(name) for one in info.pods)
            assert not asked or amount <= info.allocatable.get_quantity(name)
    bindings = [one.path for one in scene.server.asked if one.path.endswith("/binding")]
    assert len(bindings) == len(dict.fromkeys(bindings))
    for decisions in scene.scheduler.decisions.values():
        for decision in decisions:
            if decision.node is not None:
                assert dict(decision.verdicts)[decision.node] is None


@given(clusters(), pods())
@settings(max_examples=60, deadline=None)
def test_caching_does_not_change_filter_results_or_scores(
    nodes: list[Obj], waiting: list[Obj]
) -> None:
    quick, plain = Lab(nodes), Lab(nodes, memo=False)
    for obj in waiting + waiting:
        first, second = quick.decide(obj), plain.decide(obj)
        assert first == second._replace(feasible=first.feasible)
        assert [n.name for n in first.feasible] == [n.name for n in second.feasible]
        if first.feasible:
            name = first.feasible[0].name
            for lab in (quick, plain):
                info = lab.pod_info(obj)
                if info.key not in lab.cache.pods:
                    lab.cache.add_pod(info._replace(node=name))


@given(clusters(), pods())
@settings(max_examples=30, deadline=None)
def test_same_pod_and_nodes_give_the_same_decision(nodes: list[Obj], waiting: list[Obj]) -> None:
    lab = Lab(nodes)
    for obj in waiting:
        first = lab.decide(obj)
        assert lab.decide(obj) == first
        if first.feasible:
            lab.cache.add_pod(lab.pod_info(obj)._replace(node=first.feasible[-1].name))


@given(clusters(), pods())
@settings(max_examples=20, deadline=None)
def test_same_seed_gives_the_same_trace(nodes: list[Obj], waiting: list[Obj]) -> None:
    traces = []
    for _ in range(2):
        scene = Scene(*nodes, seed=7)
        scene.put(*waiting, seconds=5)
        traces.append(list(scene.world.trace))
    assert traces[0] == traces[1]


@given(clusters(), pods())
@settings(max_examples=40, deadline=None)
def test_victims_have_lower_priority_and_run_on_the_nominated_node(
    nodes: list[Obj], waiting: list[Obj]
) -> None:
    scene = Scene(*nodes)
    scene.put(*[one for one in waiting if one["spec"]["priority"] == 0], seconds=5)
    placed = {key: info.node for key, info in scene.scheduler.cache.pods.items()}
    scene.put(*[one for one in waiting if one["spec"]["priority"]], seconds=1)
    for decisions in scene.scheduler.decisions.values():
        for decision in decisions:
            priority = scene.get(decision.pod)["spec"]["priority"] if decision.victims else 0
            for victim in decision.victims:
                assert placed.get(victim, decision.nominated_node) == decision.nominated_node
                found = scene.server.store["pods"].get(victim)
                assert found is None or found["spec"]["priority"] < priority


def test_zone_rules_are_evaluated_once_per_zone(monkeypatch: pytest.MonkeyPatch) -> None:
    nodes = [node(f"n{index}", labels={ZONE: "abc"[index % 3]}) for index in range(60)]
    term = {"labelSelector": {"matchLabels": {"app": "x"}}, "topologyKey": ZONE}
    for plugin, method, more in (
        (
            PodTopologySpread,
            "filter",
            {
                "topologySpreadConstraints": [
                    {**term, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}
                ]
            },
        ),
        (
            PodTopologySpread,
            "rate",
            {
                "topologySpreadConstraints": [
                    {**term, "maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway"}
                ]
            },
        ),
        (InterPodAffinity, "filter", {"affinity": {"podAffinity": {REQUIRED: [term]}}}),
    ):
        asked: list[Any] = []
        rule = getattr(plugin, method)

        def counted(self: Any, cycle: Any, about: Any, rule: Any = rule, asked: Any = asked) -> Any:
            asked.append(about)
            return rule(self, cycle, about)

        lab = Lab(nodes, [pod("old", on="n0", labels={"app": "x"})])
        with monkeypatch.context() as patch:
            patch.setattr(plugin, method, counted)
            outcome = lab.decide(pod("new", labels={"app": "x"}, **more))
        assert len(outcome.verdicts) == 60 and len(asked) == 3, (method, asked)
