"""Warnings about valid objects match those of a real API server."""

from __future__ import annotations

import pytest

from kubelab.api import kinds
from kubelab.control_plane.apiserver.validation.warnings import get_warnings
from kubelab.sim.tree import freeze


@pytest.mark.parametrize(
    ("container", "warning"),
    [
        (
            {"ports": [{"containerPort": 80}, {"containerPort": 80}]},
            "containers[0].ports[1]: duplicate port definition with {0}containers[0].ports[0]",
        ),
        (
            {"env": [{"name": "A", "value": "x"}, {"name": "A", "value": "y"}]},
            'containers[0].env[1]: hides previous definition of "A", '
            "which may be dropped when using apply",
        ),
    ],
)
def test_duplicate_ports_and_variables_cause_warnings(container, warning):
    spec = {"containers": [container]}
    for name, obj, field in (
        ("v1/Pod", {"spec": spec}, "spec."),
        ("apps/v1/Deployment", {"spec": {"template": {"spec": spec}}}, "spec.template.spec."),
    ):
        found = get_warnings(kinds.get_by_qualified_name(name), freeze(obj))
        assert found == [field + warning.replace("{0}", field)]


def test_same_port_with_different_protocols_causes_no_warning():
    ports = [{"containerPort": 53, "protocol": "TCP"}, {"containerPort": 53, "protocol": "UDP"}]
    assert (
        get_warnings(
            kinds.get_by_qualified_name("v1/Pod"),
            freeze({"spec": {"containers": [{"ports": ports}]}}),
        )
        == []
    )


def of_pod(**spec):
    """Return the warnings for a pod with one container and these fields."""
    spec = {"containers": [{"name": "c"}], **spec}
    return get_warnings(
        kinds.get_by_qualified_name("v1/Pod"), freeze({"metadata": {"name": "p"}, "spec": spec})
    )


def test_variable_may_extend_its_previous_value_without_a_warning():
    first = {"name": "PATH", "value": "/bin"}
    for value, count in (("$(PATH):/opt", 0), ("$(PATH)", 1), ("/opt", 1)):
        env = [first, {"name": "PATH", "value": value}]
        assert len(of_pod(containers=[{"name": "c", "env": env}])) == count


@pytest.mark.parametrize(
    ("spec", "warning"),
    [
        (
            {"containers": [{"name": "c", "resources": {"limits": {"memory": "100m"}}}]},
            'spec.containers[0].resources.limits[memory]: fractional byte value "100m" is invalid, '
            "must be an integer",
        ),
        (
            {
                "containers": [
                    {"name": "a", "ports": [{"name": "web", "containerPort": 80}]},
                    {"name": "b", "ports": [{"name": "web", "containerPort": 81}]},
                ]
            },
            'spec.containers[1].ports[0]: duplicate port name "web" with '
            "spec.containers[0].ports[0], services and probes that select ports by name will use "
            "spec.containers[0].ports[0]",
        ),
        (
            {
                "containers": [
                    {"name": "a", "ports": [{"containerPort": 80, "hostPort": 80}]},
                    {"name": "b", "ports": [{"containerPort": 80}]},
                ]
            },
            "spec.containers[1].ports[0]: overlapping port definition with "
            "spec.containers[0].ports[0]",
        ),
        (
            {"volumes": [{"name": "v", "gitRepo": {"repository": "x"}}]},
            "spec.volumes[0].gitRepo: deprecated in v1.11, and disabled by default in v1.33+",
        ),
        (
            {
                "volumes": [
                    {
                        "name": "v",
                        "configMap": {
                            "name": "m",
                            "items": [{"key": "a", "path": "x"}, {"key": "b", "path": "x/y"}],
                        },
                    }
                ]
            },
            'volume "v" (ConfigMap "m"): overlapping paths: "x/y" with "x"',
        ),
        (
            {"nodeSelector": {"node-role.kubernetes.io/master": ""}},
            "spec.nodeSelector[node-role.kubernetes.io/master]: "
            'use "node-role.kubernetes.io/control-plane" instead',
        ),
        (
            {
                "affinity": {
                    "podAntiAffinity": {
                        "requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "zone"}]
                    }
                }
            },
            "spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0]"
            ".labelSelector: a null labelSelector results in matching no pod",
        ),
    ],
)
def test_likely_pod_mistakes_cause_warnings_with_their_paths(spec, warning):
    assert of_pod(**spec) == [warning]


def test_service_warnings_match_the_real_server():
    service = {
        "type": "LoadBalancer",
        "externalIPs": ["2001:db8:0::1"],
        "externalName": "x.com",
        "loadBalancerIP": "2001:db8:0::5",
        "trafficDistribution": "PreferClose",
    }
    assert get_warnings(kinds.get_by_qualified_name("v1/Service"), freeze({"spec": service})) == [
        'spec.externalIPs[0]: IPv6 address "2001:db8:0::1" should be in RFC 5952 canonical format '
        '("2001:db8::1")',
        "spec.externalIPs is deprecated and may no longer be implemented in some clusters",
        'spec.loadBalancerIP: IPv6 address "2001:db8:0::5" should be in RFC 5952 canonical format '
        '("2001:db8::5")',
        'spec.externalName is ignored when spec.type is not "ExternalName"',
        'spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"',
    ]
    headless = {"clusterIP": "None", "externalIPs": ["1.2.3.4"], "sessionAffinity": "ClientIP"}
    assert get_warnings(kinds.get_by_qualified_name("v1/Service"), freeze({"spec": headless})) == [
        "spec.externalIPs is ignored for headless services",
        "spec.SessionAffinity is ignored for headless services",
    ]
    plain = {"clusterIP": "None", "sessionAffinity": "None"}
    assert get_warnings(kinds.get_by_qualified_name("v1/Service"), freeze({"spec": plain})) == []


def test_unchanged_names_and_templates_cause_no_warnings_on_update():
    kind = kinds.get_by_qualified_name("apps/v1/Deployment")
    template = {
        "spec": {"containers": [{"name": "c"}], "nodeSelector": {"beta.kubernetes.io/os": "linux"}}
    }
    old = freeze({"metadata": {"name": "a.b"}, "spec": {"template": template}})
    made = get_warnings(kind, old)
    assert made[0].endswith("a DNS label is recommended: [must not contain dots]")
    assert made[1].startswith("spec.template.spec.nodeSelector[beta.kubernetes.io/os]: deprecated")
    assert get_warnings(kind, old, old) == []
    changed = freeze({**old, "spec": {"template": template, "replicas": 2}})
    assert get_warnings(kind, changed, old) == made[1:]


def test_ingress_class_annotation_causes_a_deprecation_warning():
    notes = {"annotations": {"kubernetes.io/ingress.class": "nginx"}}
    (told,) = get_warnings(
        kinds.get_by_qualified_name("networking.k8s.io/v1/Ingress"), freeze({"metadata": notes})
    )
    assert told == (
        'annotation "kubernetes.io/ingress.class" is deprecated, '
        "please use 'spec.ingressClassName' instead"
    )
