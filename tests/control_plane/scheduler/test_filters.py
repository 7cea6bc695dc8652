"""Filter plugins: when they reject a node, with what message, and whether preemption might help."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.api.objects import Obj, freeze
from kubelab.api.selectors import Requirement
from kubelab.control_plane.scheduler.framework.interface import UNRESOLVABLE, UNSCHEDULABLE
from tests.control_plane.scheduler.lab import ZONE, Lab, node, pod

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


def verdict(lab: Lab, incoming: Obj, name: str = "a") -> tuple[str, str, tuple[str, ...]] | None:
    """Return the rejecting plugin, status code and reasons for a node, or None."""
    status = dict(lab.decide(incoming).verdicts)[name]
    return (status.plugin, status.code, status.reasons) if status else None


def selector(key: str, operator: str, *values: str) -> dict[str, Any]:
    """Build a required node affinity with one expression."""
    expression = {"key": key, "operator": operator, "values": list(values)}
    terms = [{"matchExpressions": [expression]}]
    return {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": terms}}}


def test_cordoned_node_is_rejected_first_unless_tolerated() -> None:
    lab = Lab([node("a", unschedulable=True)])
    words = ("node(s) were unschedulable",)
    assert verdict(lab, pod("p")) == ("NodeUnschedulable", UNRESOLVABLE, words)
    toleration = {"key": "node.kubernetes.io/unschedulable", "operator": "Exists"}
    assert verdict(lab, pod("p", tolerations=[toleration])) is None


@pytest.mark.parametrize(
    ("taint", "toleration", "passes"),
    [
        (("k", "v", "NoSchedule"), None, False),
        (("k", "v", "NoExecute"), None, False),
        (("k", "v", "PreferNoSchedule"), None, True),
        (("k", "v", "NoSchedule"), {"key": "k", "value": "v"}, True),
        (("k", "v", "NoSchedule"), {"key": "k", "value": "w"}, False),
        (("k", "v", "NoSchedule"), {"key": "k", "operator": "Exists"}, True),
        (("k", "v", "NoSchedule"), {"operator": "Exists"}, True),
        (("k", "v", "NoSchedule"), {"operator": "Exists", "effect": "NoExecute"}, False),
        (("k", "", "NoSchedule"), {"key": "k"}, True),
        (("k", "5", "NoSchedule"), {"key": "k", "operator": "Gt", "value": "3"}, False),
    ],
)
def test_toleration_matching(taint: tuple[str, str, str], toleration: Any, passes: bool) -> None:
    tolerations = [toleration] if toleration else []
    found = verdict(Lab([node("a", taints=[taint])]), pod("p", tolerations=tolerations))
    refused = ("TaintToleration", UNRESOLVABLE, ("node(s) had untolerated taint(s)",))
    assert found == (None if passes else refused)


@pytest.mark.parametrize(
    ("affinity", "passes"),
    [
        (selector("zone", "In", "x", "y"), True),
        (selector("zone", "In", "y"), False),
        (selector("zone", "NotIn", "y"), True),
        (selector("missing", "NotIn", "y"), True),
        (selector("zone", "Exists"), True),
        (selector("missing", "DoesNotExist"), True),
        (selector("cores", "Gt", "7"), True),
        (selector("cores", "Gt", "8"), False),
        (selector("cores", "Lt", "9"), True),
        (selector("zone", "Gt", "1"), False),
        ({"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": [{}]}}}, False),
    ],
)
def test_node_affinity_operators_and_empty_terms(affinity: Any, passes: bool) -> None:
    lab = Lab([node("a", labels={"zone": "x", "cores": "8"})])
    refused = (
        "NodeAffinity",
        UNRESOLVABLE,
        ("node(s) didn't match Pod's node affinity/selector",),
    )
    assert verdict(lab, pod("p", affinity=affinity)) == (None if passes else refused)


def test_node_name_terms_restrict_which_nodes_are_filtered() -> None:
    lab = Lab([node("a"), node("b", unschedulable=True), node("c")])
    fields = [{"key": "metadata.name", "operator": "In", "values": ["b"]}]
    affinity = {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": [{"matchFields": fields}]}}}
    outcome = lab.decide(pod("p", affinity=affinity))
    assert [name for name, _ in outcome.verdicts] == ["b"]
    assert outcome.format_fit_error() == (
        "0/3 nodes are available: 1 node(s) were unschedulable, "
        "2 node(s) didn't satisfy plugin(s) [NodeAffinity]."
    )


def test_conflicting_node_names_fail_in_pre_filter() -> None:
    fields = [{"key": "metadata.name", "operator": "In", "values": [name]} for name in ("a", "b")]
    affinity = {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": [{"matchFields": fields}]}}}
    outcome = Lab([node("a"), node("b")]).decide(pod("p", affinity=affinity))
    assert outcome.format_fit_error() == "0/2 nodes are available: pod affinity terms conflict."
    assert outcome.refused_by == ("NodeAffinity",)


@pytest.mark.parametrize(
    ("wanted", "passes"),
    [
        ({"hostPort": 80}, False),
        ({"hostPort": 81}, True),
        ({"hostPort": 80, "protocol": "UDP"}, True),
        ({"hostPort": 80, "hostIP": "127.0.0.1"}, False),
    ],
)
def test_host_ports_conflict_on_equal_or_wildcard_addresses(
    wanted: dict[str, Any], passes: bool
) -> None:
    def with_port(name: str, on: str, port: dict[str, Any]) -> Obj:
        ports = [{"containerPort": 1, **port}]
        return pod(name, on, containers=[{"name": "c", "image": "i", "ports": ports}])

    lab = Lab([node("a")], [with_port("u", "a", {"hostPort": 80})])
    words = ("node(s) didn't have free ports for the requested pod ports",)
    refused = ("NodePorts", UNSCHEDULABLE, words)
    assert verdict(lab, with_port("p", "", wanted)) == (None if passes else refused)


class TestFit:
    def test_all_insufficient_resources_are_reported_in_order(self) -> None:
        """A request that exceeds the node's capacity also makes the rejection unresolvable."""
        lab = Lab(
            [node("a", "1", "1Gi", pods=1)], [pod("u", "a", {"cpu": "500m", "memory": "1Gi"})]
        )
        found = verdict(lab, pod("p", requests={"cpu": "600m", "memory": "1Mi"}))
        words = ("Too many pods", "Insufficient cpu", "Insufficient memory")
        assert found == ("NodeResourcesFit", UNSCHEDULABLE, words)
        found = verdict(lab, pod("p", requests={"cpu": "2"}))
        words = ("Too many pods", "Insufficient cpu")
        assert found == ("NodeResourcesFit", UNRESOLVABLE, words)

    def test_pod_without_requests_fits_an_overcommitted_node(self) -> None:
        lab = Lab([node("a", "1")], [pod("u", "a", {"cpu": "2"})])
        assert verdict(lab, pod("p")) is None

    def test_missing_extended_resource_is_unresolvable(self) -> None:
        found = verdict(Lab([node("a")]), pod("p", requests={"x.io/gpu": "1"}))
        assert found == ("NodeResourcesFit", UNRESOLVABLE, ("Insufficient x.io/gpu",))

    def test_rejection_records_the_compared_amounts(self) -> None:
        lab = Lab([node("a")], [pod("u", "a", {"cpu": "2"})])
        status = dict(lab.decide(pod("p", requests={"cpu": "3"})).verdicts)["a"]
        assert status is not None
        assert status.detail["short"]["cpu"] == {"asks": 3000, "free": 2000, "of": 4000}

    @pytest.mark.parametrize(
        ("inits", "cpu"),
        [
            ([("s", "500m", True), ("i", "2", False)], 2500),
            ([("i", "2", False), ("s", "500m", True)], 2000),
        ],
    )
    def test_sidecar_requests_add_only_to_later_init_containers(
        self, inits: list[tuple[str, str, bool]], cpu: int
    ) -> None:
        containers = [
            {
                "name": name,
                "image": "i",
                "resources": {"requests": {"cpu": amount}},
                **({"restartPolicy": "Always"} if sidecar else {}),
            }
            for name, amount, sidecar in inits
        ]
        incoming = pod("p", requests={"cpu": "1500m"}, initContainers=containers)
        assert Lab([]).pod_info(incoming).requests.cpu == cpu

    def test_pod_level_requests_apply_to_filtering_but_not_scoring(self) -> None:
        incoming = pod("p", requests={"cpu": "1"}, resources={"requests": {"cpu": "3"}})
        info = Lab([]).pod_info(incoming)
        assert (info.requests.cpu, info.scored.cpu) == (3000, 1000)


def spread(skew: int, key: str = ZONE, **more: Any) -> dict[str, Any]:
    """Build a DoNotSchedule constraint for pods labeled app=x."""
    return {
        "maxSkew": skew,
        "topologyKey": key,
        "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": {"app": "x"}},
        **more,
    }


class TestSpread:
    def lab(self) -> Lab:
        """Build a `Lab` with two pods in zone 1, one in zone 2 and a node that has no zone."""
        nodes = [node("a", labels={ZONE: "1"}), node("b", labels={ZONE: "2"}), node("c")]
        return Lab(nodes, [pod(f"u{n}", on, labels={"app": "x"}) for n, on in enumerate("aab")])

    def incoming(self, **more: Any) -> Obj:
        return pod("p", labels={"app": "x"}, topologySpreadConstraints=[spread(1, **more)])

    def test_max_skew_rejects_crowded_zones_and_unlabeled_nodes(self) -> None:
        """In zone 1, the skew would be 2 + 1 − 1, which exceeds 1. Only zone 2 accepts the pod."""
        found = self.lab().reasons(self.incoming())
        words = "node(s) didn't match pod topology spread constraints"
        assert found == {
            "a": ("PodTopologySpread", words),
            "b": None,
            "c": ("PodTopologySpread", f"{words} (missing required label)"),
        }

    def test_global_minimum_is_zero_below_min_domains(self) -> None:
        found = self.lab().reasons(self.incoming(minDomains=3))
        assert found["b"] == (
            "PodTopologySpread",
            "node(s) didn't match pod topology spread constraints",
        )

    def test_tainted_zones_count_unless_the_taints_policy_is_honor(self) -> None:
        nodes = [
            node("a", labels={ZONE: "1"}),
            node("b", labels={ZONE: "2"}, taints=[("k", "", "NoSchedule")]),
        ]
        lab = Lab(nodes, [pod("u", "a", labels={"app": "x"})])
        assert lab.reasons(self.incoming())["a"] is not None
        assert lab.reasons(self.incoming(nodeTaintsPolicy="Honor"))["a"] is None

    def test_spread_ignores_pods_in_other_namespaces(self) -> None:
        nodes = [node("a", labels={ZONE: "1"}), node("b", labels={ZONE: "2"})]
        lab = Lab(nodes, [pod("u", "a", labels={"app": "x"}, namespace="other")])
        assert lab.reasons(self.incoming())["a"] is None


def near(app: str, key: str = ZONE, **more: Any) -> dict[str, Any]:
    """Build an affinity term that selects an app's pods."""
    return {"labelSelector": {"matchLabels": {"app": app}}, "topologyKey": key, **more}


class TestInterPod:
    nodes = [node("a", labels={ZONE: "1"}), node("b", labels={ZONE: "2"}), node("c")]

    def test_pod_affinity_requires_a_matching_pod_in_the_domain(self) -> None:
        lab = Lab(self.nodes, [pod("u", "a", labels={"app": "x"})])
        found = lab.reasons(pod("p", affinity={"podAffinity": {REQUIRED: [near("x")]}}))
        refused = ("InterPodAffinity", "node(s) didn't match pod affinity rules")
        assert found == {"a": None, "b": refused, "c": refused}

    def test_first_pod_matching_its_own_term_needs_only_the_topology_key(self) -> None:
        affinity = {"podAffinity": {REQUIRED: [near("x")]}}
        found = Lab(self.nodes).reasons(pod("p", labels={"app": "x"}, affinity=affinity))
        refused = ("InterPodAffinity", "node(s) didn't match pod affinity rules")
        assert found == {"a": None, "b": None, "c": refused}

    def test_one_pod_must_match_all_affinity_terms(self) -> None:
        pods = [pod("u", "a", labels={"app": "x"}), pod("v", "a", labels={"app": "y"})]
        affinity = {"podAffinity": {REQUIRED: [near("x"), near("y")]}}
        assert Lab(self.nodes, pods).reasons(pod("p", affinity=affinity))["a"] is not None

    def test_anti_affinity_rejects_matching_domains_but_not_unlabeled_nodes(self) -> None:
        lab = Lab(self.nodes, [pod("u", "a", labels={"app": "x"})])
        found = lab.reasons(pod("p", affinity={"podAntiAffinity": {REQUIRED: [near("x")]}}))
        words = "node(s) didn't match pod anti-affinity rules"
        assert found == {"a": ("InterPodAffinity", words), "b": None, "c": None}

    def test_anti_affinity_of_existing_pods_rejects_the_new_pod(self) -> None:
        repelling = pod("u", "a", affinity={"podAntiAffinity": {REQUIRED: [near("x")]}})
        found = Lab(self.nodes, [repelling]).reasons(pod("p", labels={"app": "x"}))
        words = "node(s) didn't satisfy existing pods anti-affinity rules"
        assert found == {"a": ("InterPodAffinity", words), "b": None, "c": None}

    def test_match_and_mismatch_label_keys_narrow_a_term(self) -> None:
        there = pod("u", "a", labels={"app": "x", "v": "1"})
        lab = Lab(self.nodes, [there])

        def fits(version: str, field: str) -> bool:
            affinity = {"podAffinity": {REQUIRED: [near("x", **{field: ["v"]})]}}
            return lab.reasons(pod("p", labels={"v": version}, affinity=affinity))["a"] is None

        assert fits("1", "matchLabelKeys")
        assert not fits("2", "matchLabelKeys")
        assert fits("2", "mismatchLabelKeys")

    def test_affinity_term_defaults_to_its_own_namespace(self) -> None:
        there = pod("u", "a", labels={"app": "x"}, namespace="shop")
        shop = freeze(
            {
                "apiVersion": "v1",
                "kind": "Namespace",
                "metadata": {"name": "shop", "labels": {"t": "1"}},
            }
        )
        lab = Lab(self.nodes, [there], [shop])

        def fits(**more: Any) -> bool:
            affinity = {"podAffinity": {REQUIRED: [near("x", **more)]}}
            return lab.reasons(pod("p", affinity=affinity))["a"] is None

        assert not fits()
        assert fits(namespaces=["shop"])
        assert fits(namespaceSelector={"matchLabels": {"t": "1"}})
        assert fits(namespaceSelector={})
        assert not fits(namespaceSelector={"matchLabels": {"t": "2"}})


def test_failure_message_counts_reasons_and_sorts_them_as_strings() -> None:
    nodes = [node(f"n{n:02}", unschedulable=True) for n in range(10)]
    nodes += [node(f"m{n}", "1", "1Gi") for n in range(2)]
    outcome = Lab(nodes).decide(pod("p", requests={"cpu": "2", "memory": "2Gi"}))
    assert outcome.format_fit_error() == (
        "0/12 nodes are available: 10 node(s) were unschedulable, "
        "2 Insufficient cpu, 2 Insufficient memory."
    )


def test_nodes_are_searched_round_robin_across_zones() -> None:
    names = ["a1", "a2", "a3", "b1", "c1", "c2"]
    lab = Lab([node(name, labels={ZONE: name[0]}) for name in names])
    assert [info.name for info in lab.cache.list_nodes()] == ["a1", "b1", "c1", "a2", "c2", "a3"]


@pytest.mark.parametrize(
    ("value", "fits"),
    [("11", True), ("10", False), ("1_1", False), ("+11", True), ("99999999999999999999", False)],
)
def test_gt_operator_accepts_only_64_bit_decimal_integers(value: str, fits: bool) -> None:
    assert Requirement("n", "Gt", ("10",)).matches({"n": value}) == fits
