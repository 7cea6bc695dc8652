"""Default values match those that a real API server stores."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.api import kinds
from kubelab.control_plane.apiserver.defaults import defaults
from kubelab.control_plane.apiserver.schemas import strict
from kubelab.sim.tree import freeze
from tests.support.golden_data import cases

# Fields of each kind that are set by the strategy, admission or the IP allocator instead.
OTHERS = {
    "*": {"metadata.name", "spec.clusterIP", "spec.clusterIPs"},
    "CertificateSigningRequest": {"spec.username", "spec.uid", "spec.groups"},
    "DaemonSet": {"metadata.annotations"},
    "Event": {"deprecatedSource", "deprecatedFirstTimestamp", "deprecatedLastTimestamp"},
    "IPAddress": {"spec.parentRef.group"},
    "Job": {"metadata.labels", "spec.template.metadata.labels", "spec.selector"},
    "Namespace": {"metadata.labels", "spec.finalizers", "status.phase"},
    "Node": {"spec.taints"},
    "PersistentVolume": {"metadata.finalizers", "status.phase", "status.lastPhaseTransitionTime"},
    "PersistentVolumeClaim": {"metadata.finalizers", "status.phase"},
    "Pod": {
        "spec.serviceAccountName",
        "spec.serviceAccount",
        "spec.tolerations",
        "spec.priority",
        "spec.preemptionPolicy",
        "spec.volumes",
        "status.phase",
        "status.qosClass",
        "status.conditions",
    },
    "Service": {"spec.ipFamilies", "spec.ipFamilyPolicy", "spec.healthCheckNodePort"},
    "VolumeAttributesClass": {"metadata.finalizers"},
}
# An empty list of drivers is serialized as null.
OTHERS["CSINode"] = {"spec.drivers"}
# This has a default in 1.37, in pkg/apis/apps/v1/defaults.go.
OTHERS["StatefulSet"] = {"spec.updateStrategy.rollingUpdate.maxUnavailable"}


def differences(one: Any, other: Any, path: str = "") -> list[str]:
    """List the paths at which two values differ, ignoring volume mounts and node ports."""
    if isinstance(one, dict) and isinstance(other, dict):
        return [
            found
            for key in {**one, **other}
            if key not in ("nodePort", "volumeMounts")
            for found in (
                differences(one[key], other[key], f"{path}.{key}")
                if key in one and key in other
                else [f"{path}.{key}"]
            )
        ]
    if isinstance(one, list) and isinstance(other, list) and len(one) == len(other):
        pairs = zip(one, other, strict=True)
        return [found for left, right in pairs for found in differences(left, right, path)]
    return [] if one == other else [path]


@pytest.mark.parametrize("case", cases("kind_defaults"), ids=lambda case: case["name"])
def test_defaults_match_recordings(case):
    kind = kinds.get_by_qualified_name(case["kind"])
    clean, _, wrong = strict.decode_strict(kind, freeze(case["given"]))
    assert wrong is None
    found = differences(defaults.apply_defaults(kind, clean), case["stored"])
    expected = OTHERS["*"] | OTHERS.get(kind.kind, set())
    assert {path.lstrip(".") for path in found} <= expected


@pytest.mark.parametrize("case", cases("kind_defaults"), ids=lambda case: case["name"])
def test_defaulting_a_complete_object_returns_the_same_object(case):
    kind = kinds.get_by_qualified_name(case["kind"])
    once = defaults.apply_defaults(kind, strict.decode_strict(kind, freeze(case["given"]))[0])
    assert defaults.apply_defaults(kind, once) is once


def test_volume_sources_are_defaulted():
    volumes = [{"name": "e"}, {"name": "c", "configMap": {"name": "x"}}]
    pod = freeze({"spec": {"containers": [], "volumes": volumes}})
    filled = defaults.apply_defaults(kinds.get_by_qualified_name("v1/Pod"), pod)["spec"]["volumes"]
    assert filled == [
        {"name": "e", "emptyDir": {}},
        {"name": "c", "configMap": {"name": "x", "defaultMode": 420}},
    ]


def test_defaulting_shares_unchanged_subtrees():
    kind = kinds.get_by_qualified_name("v1/Pod")
    whole = defaults.apply_defaults(
        kind, freeze({"spec": {"containers": [{"name": "a", "image": "x"}]}})
    )
    first = whole["spec"]["containers"][0]
    longer = freeze({"spec": {"containers": [first, {"name": "b", "image": "y"}]}})
    assert defaults.apply_defaults(kind, longer)["spec"]["containers"][0] is first


def test_pod_condition_always_has_both_timestamps():
    pod = freeze({"status": {"conditions": [{"type": "Ready", "status": "True"}]}})
    filled = defaults.apply_defaults(kinds.get_by_qualified_name("v1/Pod"), pod)["status"][
        "conditions"
    ][0]
    assert filled == {"type": "Ready", "status": "True", "lastProbeTime": None}


@pytest.mark.parametrize(("given", "stored"), [({}, 1), ({"maxUnavailable": 2}, 2)])
def test_a_stateful_set_replaces_one_pod_at_a_time_by_default(given, stored):
    rolling = {**given, "partition": 1}
    spec = {"template": {}, "updateStrategy": {"rollingUpdate": rolling}}
    made = defaults.apply_defaults(
        kinds.get_by_qualified_name("apps/v1/StatefulSet"), freeze({"spec": spec})
    )
    assert made["spec"]["updateStrategy"] == {
        "type": "RollingUpdate",
        "rollingUpdate": {"partition": 1, "maxUnavailable": stored},
    }
