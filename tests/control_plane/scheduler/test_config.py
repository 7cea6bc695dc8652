"""KubeSchedulerConfiguration: plugin merging, weights, arguments and validation."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.api.objects import Obj, freeze
from kubelab.control_plane.scheduler.config import configuration as config
from kubelab.control_plane.scheduler.framework.profile import get_default_points
from kubelab.control_plane.scheduler.schedule_one import num_feasible_nodes_to_find
from tests.control_plane.scheduler.lab import Scene, node, pod


def settings(**fields: Any) -> config.SchedulerSettings:
    """Load the settings from a configuration with the given fields."""
    head = {"apiVersion": config.API_VERSION, "kind": "KubeSchedulerConfiguration"}
    return config.load_settings(freeze({**head, **fields}))


def points(plugins: Any) -> dict[str, list[tuple[str, int]]]:
    """Return the plugins at each extension point for a profile with this `plugins` field."""
    return settings(profiles=[{"plugins": plugins}]).resolved[0].points


LIGHT = {"name": "ImageLocality", "weight": -1}
HEAVY = {"name": "InterPodAffinity", "args": {"hardPodAffinityWeight": 101}}


def test_empty_configuration_has_the_default_profile() -> None:
    assert config.load_settings(None).resolved[0].points == get_default_points()
    assert settings().resolved[0].name == "default-scheduler"


def test_default_plugins_have_upstream_order_and_weights() -> None:
    found = get_default_points()
    assert [name for name, _ in found["filter"]] == [
        "NodeName",
        "NodeUnschedulable",
        "TaintToleration",
        "NodeAffinity",
        "NodePorts",
        "NodeResourcesFit",
        "VolumeRestrictions",
        "NodeVolumeLimits",
        "VolumeBinding",
        "VolumeZone",
        "PodTopologySpread",
        "InterPodAffinity",
        "DynamicResources",
        "NodeDeclaredFeatures",
    ]
    assert found["score"] == [
        ("TaintToleration", 3),
        ("NodeAffinity", 2),
        ("NodeResourcesFit", 1),
        ("VolumeBinding", 1),
        ("PodTopologySpread", 2),
        ("InterPodAffinity", 2),
        ("DynamicResources", 2),
        ("NodeResourcesBalancedAllocation", 1),
        ("ImageLocality", 1),
    ]


def test_plugin_enabled_without_a_weight_has_weight_one() -> None:
    found = points({"score": {"enabled": [{"name": "TaintToleration"}]}})
    assert found["score"][0] == ("TaintToleration", 1)
    found = points({"multiPoint": {"enabled": [{"name": "PodTopologySpread"}]}})
    assert dict(found["score"])["PodTopologySpread"] == 1


def test_score_weight_and_order_override_multipoint() -> None:
    found = points(
        {
            "multiPoint": {"enabled": [{"name": "ImageLocality", "weight": 7}]},
            "score": {"enabled": [{"name": "ImageLocality", "weight": 9}]},
        }
    )
    assert found["score"][0] == ("ImageLocality", 9)
    assert len(found["score"]) == 9


def test_plugins_can_be_disabled_by_name_or_wildcard() -> None:
    found = points({"score": {"disabled": [{"name": "*"}], "enabled": [{"name": "NodeAffinity"}]}})
    assert found["score"] == [("NodeAffinity", 1)]
    assert len(found["filter"]) == 14
    found = points({"multiPoint": {"disabled": [{"name": "TaintToleration"}]}})
    assert "TaintToleration" not in dict(found["filter"])
    assert "TaintToleration" not in dict(found["score"])


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        (
            {"profiles": [{"plugins": {"score": {"enabled": [{"name": "TaintTolerance"}]}}}]},
            "profiles[0].plugins.score.enabled[0]: there is no plugin 'TaintTolerance'; "
            "did you mean TaintToleration?",
        ),
        (
            {"profiles": [{"plugins": {"score": {"enabled": [LIGHT]}}}]},
            "profiles[0].plugins.score.enabled[0].weight: Invalid value: -1: "
            "must be a non-negative integer",
        ),
        (
            {"profiles": [{"plugins": {"scores": {}}}]},
            "profiles[0].plugins: there is no extension point 'scores'; did you mean score?",
        ),
        (
            {"profiles": [{"plugins": {"score": {"enabled": [{"name": "NodeName"}]}}}]},
            "plugin 'NodeName' does not extend score plugin",
        ),
        (
            {"extenders": [{"urlPrefix": "http://x"}]},
            "extenders: HTTP extenders are not simulated (http://x)",
        ),
        (
            {"percentageOfNodesToScore": 101},
            "percentageOfNodesToScore: Invalid value: 101: "
            "must be an integer that is between 0 and 100",
        ),
        (
            {"podInitialBackoffSeconds": 5, "podMaxBackoffSeconds": 2},
            "podMaxBackoffSeconds: Invalid value: 2: must be greater than or equal to "
            "PodInitialBackoffSeconds",
        ),
        ({"profiles": [{}, {}]}, 'profiles[1].schedulerName: Duplicate value: "default-scheduler"'),
        (
            {"profiles": [{"pluginConfig": [HEAVY]}]},
            "profiles[0].pluginConfig[0].args.hardPodAffinityWeight: Invalid value: 101: "
            "must be in the range [0, 100]",
        ),
        ({"profils": []}, "there is no field 'profils'; did you mean profiles?"),
        (
            {"profiles": [{"plugins": {"multiPoint": {"disabled": [{"name": "*"}]}}}]},
            "profiles[0].plugins.queueSort: exactly one plugin is needed",
        ),
    ],
)
def test_invalid_configuration_error_names_the_field(fields: Any, message: str) -> None:
    with pytest.raises(ValueError) as caught:
        settings(**fields)
    assert str(caught.value) == message


@pytest.mark.parametrize(
    ("nodes", "percentage", "wanted"),
    [
        (99, 0, 99),
        (100, 0, 100),
        (200, 0, 100),
        (250, 0, 120),
        (375, 0, 176),
        (500, 0, 230),
        (1000, 0, 420),
        (2000, 0, 680),
        (5000, 0, 500),
        (6000, 0, 300),
        (250, 60, 150),
    ],
)
def test_percentage_of_nodes_to_score_shrinks_with_cluster_size(
    nodes: int, percentage: int, wanted: int
) -> None:
    assert num_feasible_nodes_to_find(nodes, percentage) == wanted


def manifest(**profile: Any) -> Obj:
    """Build a configuration with the default profile and a second one."""
    return freeze({"profiles": [{}, {"schedulerName": "packer", **profile}]})


def test_second_profile_schedules_its_pods_and_signs_their_events() -> None:
    packing = {"type": "MostAllocated", "resources": [{"name": "cpu", "weight": 1}]}
    profile = {
        "plugins": {
            "score": {"disabled": [{"name": "*"}], "enabled": [{"name": "NodeResourcesFit"}]}
        },
        "pluginConfig": [{"name": "NodeResourcesFit", "args": {"scoringStrategy": packing}}],
    }
    scene = Scene(
        node("a"),
        node("b"),
        pod("u", "b", {"cpu": "1"}),
        pod("p", requests={"cpu": "1"}, schedulerName="packer"),
        pod("q", requests={"cpu": "1"}),
        configuration=manifest(**profile),
    )
    assert scene.node_of("p") == "b"
    reporters = {
        event["involvedObject"]["name"]: event["reportingComponent"]
        for event in scene.server.store["events"].values()
    }
    assert reporters == {"p": "packer", "q": "default-scheduler"}


def test_message_omits_preemption_without_a_post_filter_plugin() -> None:
    plugins = {"postFilter": {"disabled": [{"name": "*"}]}}
    configuration = freeze({"profiles": [{"plugins": plugins}]})
    scene = Scene(node("a", "1"), pod("p", requests={"cpu": "2"}), configuration=configuration)
    assert scene.message("p") == "0/1 nodes are available: 1 Insufficient cpu."
