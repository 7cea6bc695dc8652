"""Behavior that the recordings of a real 1.34 control plane in `realplane` cannot cover."""

import pytest

from kubelab.api.objects import freeze
from kubelab.control_plane.apiserver.admission import podsecurity
from kubelab.control_plane.apiserver.handlers import autoscaling_v1, dispatch
from kubelab.control_plane.apiserver.schemas import cel_rules
from tests.control_plane.apiserver.asking import DEFAULT, get_


def test_a_bug_in_the_server_is_logged_with_its_traceback(c, monkeypatch, caplog):
    monkeypatch.setitem(dispatch.WRITERS, "create", lambda *_: {}["missing"])
    assert c.request("POST", f"{DEFAULT}/configmaps", {"metadata": {"name": "a"}}).status == 500
    assert f"panicked on POST '{DEFAULT}/configmaps'" in caplog.text
    assert "Traceback" in caplog.text and "KeyError: 'missing'" in caplog.text


def test_a_failed_rule_shows_a_scalar_value():
    age = {
        "type": "integer",
        "x-kubernetes-validations": [{"rule": "self < 30", "message": "too old"}],
    }
    (error,) = cel_rules.validate_rules({"properties": {"age": age}}, freeze({"age": 99}), None)
    assert str(error) == "age: Invalid value: 99: too old"


@pytest.mark.parametrize(
    ("level", "version", "expected"),
    [
        ("baseline", "v1.34", {"procMount"}),
        ("baseline", "v1.35", set()),
        ("restricted", "v1.34", {"procMount", "runAsNonRoot", "runAsUser=0"}),
        ("restricted", "v1.99", {"procMount"}),
    ],
)
def test_user_namespaces_relax_pod_security_since_1_35(level, version, expected):
    context = {
        "runAsUser": 0,
        "procMount": "Unmasked",
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    spec = freeze({"hostUsers": False, "containers": [{"name": "a", "securityContext": context}]})
    assert {
        text.split()[0] for text in podsecurity.find_violations(spec, level, version)
    } == expected


def test_the_status_of_an_autoscaler_survives_a_round_trip_through_v1():
    metric = {
        "type": "Pods",
        "pods": {"metric": {"name": "hits"}, "current": {"averageValue": "3"}},
    }
    conditions = [
        {"type": "AbleToScale", "status": "True", "lastTransitionTime": "2026-01-01T00:00:00Z"}
    ]
    status = {
        "currentReplicas": 1,
        "desiredReplicas": 2,
        "currentMetrics": [metric],
        "conditions": conditions,
    }
    v2 = freeze({"metadata": {"name": "h"}, "spec": {"maxReplicas": 3}, "status": status})
    v1 = autoscaling_v1.to_v1(v2)
    assert v1["status"] == {"currentReplicas": 1, "desiredReplicas": 2}
    assert autoscaling_v1.from_v1(v1) == v2


@pytest.mark.parametrize("text", ["{", "3", "[3]", '[{"pods": 1}]', '[{"type": 1}]', '"a"'])
@pytest.mark.parametrize("annotation", [autoscaling_v1.METRICS, autoscaling_v1.BEHAVIOR])
def test_malformed_autoscaler_annotations_are_ignored(annotation, text):
    v1 = freeze({"metadata": {"annotations": {annotation: text}}, "spec": {"maxReplicas": 3}})
    assert autoscaling_v1.from_v1(v1) == {"metadata": {}, "spec": {"maxReplicas": 3}}


def test_openapi_describes_quantities(c):
    schemas = get_(c, "/openapi/v3/api/v1", {"Accept": "application/json"})["components"]["schemas"]
    assert schemas["io.k8s.apimachinery.pkg.api.resource.Quantity"]["description"].startswith(
        "A quantity is a number with an optional suffix"
    )


def test_a_lost_claim_has_no_access_modes(c):
    spec = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
    volume = {**spec, "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/data"}}
    claim = {**spec, "resources": {"requests": {"storage": "1Gi"}}}
    for kind, body in (("PersistentVolume", volume), ("PersistentVolumeClaim", claim)):
        c.apply({"apiVersion": "v1", "kind": kind, "metadata": {"name": "a"}, "spec": body})
    c.settle()
    c.kubectl("delete pv a --wait=false")
    c.kubectl("""patch pv a --type=merge -p '{"metadata":{"finalizers":null}}'""")
    c.run(20)
    status = c.get("PersistentVolumeClaim", "a")["status"]
    assert (status["phase"], status.keys()) == ("Lost", {"phase", "conditions"})
    assert [row["type"] for row in status["conditions"]] == ["Unused"]
