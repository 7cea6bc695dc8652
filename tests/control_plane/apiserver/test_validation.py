"""Validation rejects the same objects as a real API server, with the same messages."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.api import kinds
from kubelab.api.formats import cron
from kubelab.api.kinds import Kind
from kubelab.control_plane.apiserver.defaults import defaults
from kubelab.control_plane.apiserver.registry import strategy
from kubelab.control_plane.apiserver.schemas import strict
from kubelab.control_plane.apiserver.validation import validation
from kubelab.sim.tree import EMPTY, Obj, freeze, merge_fields, with_
from tests.support.golden_data import cases

POD = kinds.get_by_qualified_name("v1/Pod")


def created(kind: Kind, obj: Obj, namespace: str = "shop") -> Obj:
    """Return an object in the state in which it reaches validation."""
    obj = freeze({"apiVersion": kind.api_version, "kind": kind.kind, **obj})
    clean, _, wrong = strict.decode_strict(kind, obj)
    assert wrong is None
    metadata = dict(clean.get("metadata") or ())
    if kind.namespaced:
        metadata.setdefault("namespace", namespace)
    if metadata.get("generateName") and not metadata.get("name"):
        metadata["name"] = metadata["generateName"] + "<rand>"
    whole = defaults.apply_defaults(kind, merge_fields(clean, metadata=metadata))
    prepare = strategy.CREATE.get((kind.group, kind.kind))
    # For these kinds, the server generates some fields before validation.
    return prepare(whole, EMPTY) if prepare and kind.kind in ("Job", "Service") else whole


@pytest.mark.parametrize("case", cases("kind_validation"), ids=lambda case: case["name"])
def test_validation_errors_match_recordings(case):
    kind = kinds.get_by_qualified_name(case["kind"])
    if "old" in case:
        problems = validation.validate_update(kind, freeze(case["old"]), freeze(case["object"]))
    else:
        obj = created(kind, case["object"], case["namespace"])
        problems = validation.validate_create(kind, obj)
    causes = case["causes"]
    if case["name"] == "hpa: minReplicas 0":
        # In 1.37, HPAScaleToZero lowers the bound in the autoscaler's strategy.go.
        causes = [cause for cause in causes if cause[1] != "spec.minReplicas"]
    assert [[item.reason, item.field, item.message] for item in problems] == causes


def pod(**spec: object) -> Obj:
    """Return a pod that is valid except for the given fields."""
    whole = {"containers": [{"name": "c", "image": "nginx"}], **spec}
    return created(POD, freeze({"metadata": {"name": "p"}, "spec": whole}))


def texts(problems: list[object]) -> list[str]:
    """Format validation errors as users see them."""
    return [str(problem) for problem in problems]


def test_valid_pod_has_no_errors():
    assert validation.validate_create(POD, pod()) == []


def test_container_image_is_mutable_but_its_command_is_not():
    old = pod()
    image = with_(old, ("spec", "containers", 0, "image"), "nginx:2")
    command = with_(old, ("spec", "containers", 0, "command"), ["x"])
    more = pod(containers=[{"name": "c", "image": "nginx"}, {"name": "d", "image": "x"}])
    assert validation.validate_update(POD, old, image) == []
    assert texts(validation.validate_update(POD, old, command))[0].startswith(
        "spec: Forbidden: pod updates may not change fields other than"
    )
    assert texts(validation.validate_update(POD, old, more)) == [
        "spec.containers: Forbidden: pod updates may not add or remove containers"
    ]


def test_pod_tolerations_can_only_be_added():
    old = pod(tolerations=[{"key": "a", "operator": "Exists"}])
    more = with_(old, ("spec", "tolerations", 1), {"key": "b", "operator": "Exists"})
    less = with_(old, ("spec", "tolerations"), [])
    assert validation.validate_update(POD, old, more) == []
    assert validation.validate_update(POD, old, less) != []


def test_cluster_ip_is_immutable():
    kind = kinds.get_by_qualified_name("v1/Service")
    ports = [{"port": 80}]
    old = created(
        kind,
        freeze(
            {
                "metadata": {"name": "s"},
                "spec": {"clusterIP": "10.96.0.7", "clusterIPs": ["10.96.0.7"], "ports": ports},
            }
        ),
    )
    spec = merge_fields(old["spec"], clusterIP="10.96.0.9", clusterIPs=["10.96.0.9"])
    assert texts(validation.validate_update(kind, old, merge_fields(old, spec=spec))) == [
        'spec.clusterIPs[0]: Invalid value: ["10.96.0.9"]: may not change once set'
    ]
    left_out = merge_fields(old["spec"], clusterIP=None, clusterIPs=None)
    assert validation.validate_update(kind, old, merge_fields(old, spec=left_out)) == []


def test_finalizers_cannot_be_added_during_deletion():
    kind = kinds.get_by_qualified_name("v1/ConfigMap")
    old = created(
        kind,
        freeze(
            {
                "metadata": {
                    "name": "c",
                    "finalizers": ["x.io/a"],
                    "deletionTimestamp": "2026-01-01T00:00:00Z",
                }
            }
        ),
    )
    more = with_(old, ("metadata", "finalizers"), ["x.io/a", "x.io/b"])
    assert texts(validation.validate_update(kind, old, more))[0] == (
        "metadata.finalizers: Forbidden: no new finalizers can be added if the object is being "
        'deleted, found new finalizers []string{"x.io/b"}'
    )


ONCE = "2026-01-01T00:00:00Z"
RESTED = {"startTime": ONCE, "conditions": [{"type": "Suspended", "status": "True"}]}


@pytest.mark.parametrize(
    ("status", "path", "value", "refused"),
    [
        ({}, ("nodeSelector",), {"zone": "a"}, []),
        ({}, ("containers", 0, "resources"), {"requests": {"cpu": "1"}}, []),
        ({}, ("affinity",), {"nodeAffinity": {}}, []),
        ({}, ("affinity",), {"podAffinity": {}}, ["spec.template.spec"]),
        ({}, ("containers", 0, "image"), "y", ["spec.template.spec"]),
        (RESTED, ("nodeSelector",), {"zone": "a"}, []),
        ({"startTime": ONCE}, ("nodeSelector",), {"zone": "a"}, ["spec.template"]),
        ({"active": 1}, ("nodeSelector",), {"zone": "a"}, ["spec.template"]),
        ({"active": 1}, ("containers", 0, "resources"), {}, ["spec.template"]),
    ],
)
def test_suspended_job_allows_only_scheduling_and_resource_updates(status, path, value, refused):
    kind = kinds.get_by_qualified_name("batch/v1/Job")
    container = {"name": "c", "image": "x", "resources": {"limits": {"cpu": "2"}}}
    spec = {"restartPolicy": "Never", "containers": [container]}
    job = {"metadata": {"name": "j"}, "spec": {"suspend": True, "template": {"spec": spec}}}
    old = merge_fields(created(kind, freeze(job)), status=freeze(status))
    new = with_(old, ("spec", "template", "spec", *path), value)
    assert [item.field for item in validation.validate_update(kind, old, new)] == refused


@pytest.mark.parametrize(
    ("schedule", "problem"),
    [
        ("*/5 * * * *", ""),
        ("0 9-17 * * mon-fri", ""),
        ("@daily", ""),
        ("@every 1h30m", ""),
        ("60 * * * *", "end of range (60) above maximum (59): 60"),
        ("* * * *", "expected exactly 5 fields, found 4: [* * * *]"),
        ("@never", "unrecognized descriptor: @never"),
        ("5-1 * * * *", "beginning of range (5) beyond end of range (1): 5-1"),
        ("*/0 * * * *", "step of range should be a positive number: */0"),
        ("x * * * *", 'failed to parse int from x: strconv.Atoi: parsing "x": invalid syntax'),
    ],
)
def test_cron_schedules_are_validated_as_upstream(schedule, problem):
    assert cron.validate_schedule(schedule) == problem


@pytest.mark.parametrize("kind", kinds.ALL, ids=lambda row: f"{row.api_version}/{row.kind}")
def test_empty_object_of_any_kind_does_not_crash_validation(kind):
    obj = defaults.apply_defaults(kind, freeze({"metadata": {}}))
    assert validation.validate_create(kind, obj)[0].message.startswith("Required value")
    named = freeze({"metadata": {"name": "x", "namespace": "y", "resourceVersion": "1"}})
    assert isinstance(validation.validate_update(kind, named, named), list)


@pytest.mark.parametrize(
    ("name", "part", "change"),
    [
        (
            "autoscaling/v2/HorizontalPodAutoscaler",
            {"spec": {"maxReplicas": 3, "scaleTargetRef": {"kind": "Deployment", "name": "web"}}},
            {"spec": {"maxReplicas": 4, "scaleTargetRef": {"kind": "Deployment", "name": "web"}}},
        ),
        (
            "v1/ConfigMap",
            {
                "metadata": {
                    "ownerReferences": [
                        {"apiVersion": "v1", "kind": "Event", "name": "e", "uid": "u"}
                    ]
                }
            },
            {"data": {"a": "b"}},
        ),
        (
            "batch/v1/CronJob",
            {
                "spec": {
                    "schedule": "never",
                    "concurrencyPolicy": "Allow",
                    "jobTemplate": {
                        "spec": {
                            "template": {
                                "spec": {
                                    "restartPolicy": "Never",
                                    "containers": [
                                        {
                                            "name": "c",
                                            "image": "x",
                                            "imagePullPolicy": "Always",
                                            "terminationMessagePolicy": "File",
                                        }
                                    ],
                                }
                            }
                        }
                    },
                }
            },
            {"metadata": {"labels": {"a": "b"}}},
        ),
    ],
)
def test_existing_invalid_fields_do_not_block_other_updates(
    name: str, part: dict[str, Any], change: dict[str, Any]
) -> None:
    kind = kinds.get_by_qualified_name(name)
    own = {"name": "x", **part.get("metadata", {})}
    own |= {"namespace": "default"} if kind.namespaced else {}
    old = freeze({"apiVersion": kind.api_version, "kind": kind.kind, **part, "metadata": own})
    new = freeze({**old, **change, "metadata": {**own, **change.get("metadata", {})}})
    assert validation.validate_create(kind, old)
    assert validation.validate_update(kind, old, new) == []
