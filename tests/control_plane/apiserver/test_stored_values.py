"""The API server reads values that another client of etcd has written."""

import gzip
import json
from pathlib import Path

import pytest

from kubelab import Cluster
from kubelab.api import kinds
from kubelab.api.objects import freeze, without
from kubelab.api.rest import build_url
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.control_plane.etcd.records import encode
from tests.control_plane.apiserver.test_every_kind import KINDS, SAMPLES

STORED = {kind.kind: kind for kind in reversed(kinds.ALL) if kind.stored}


@pytest.fixture(scope="module")
def scene():
    c = Cluster(nodes=1, dns=False)
    c.settle()
    return c


def put(c, kind, body):
    namespace = "default" if kind.namespaced else ""
    value = {**body, "metadata": {"name": "odd", "namespace": namespace}}
    key = etcd_keys.build_key_path(kind, namespace, "odd")
    c.terminal(f"etcdctl put {key} '{json.dumps(value)}'; sleep 3")
    return str(c.terminal(f"kubectl get {kind.plural} odd"))


@pytest.mark.parametrize("name", STORED)
def test_an_object_with_only_a_name_is_served_or_refused(scene, name):
    output = put(scene.fork(), STORED[name], {})
    assert "NAME" in output or "REASON" in output or f"a stored {name} without" in output


@pytest.mark.parametrize(
    ("name", "missing", "expected"),
    [
        ("Deployment", "spec.replicas", "/1"),
        ("CronJob", "status", "SCHEDULE"),
        ("ReplicaSet", "spec.template.metadata", "does not simulate"),
        ("CustomResourceDefinition", "spec.versions", "does not simulate"),
    ],
)
def test_a_missing_field_gets_its_default_or_is_refused(scene, name, missing, expected):
    kind = STORED[name]
    body = without(freeze(SAMPLES[kind.api_version, name]), tuple(missing.split(".")))
    assert expected in put(scene.fork(), kind, body)


def test_objects_from_a_snapshot_are_unchanged():
    c = Cluster(nodes=1, control_plane="kubeadm")
    c.settle()
    c.terminal("kubectl run a --image=nginx; kubectl debug a --image=busybox -- true")
    assert c.get("pod/a")["spec"]["ephemeralContainers"]
    for kind in KINDS:
        if "admission" not in kind.group:
            body = without(freeze(SAMPLES[kind.api_version, kind.kind]), ("metadata", "namespace"))
            c.request("POST", build_url(kind, "default"), body)
    c.run(5)
    assert c.moment().list("StatefulSet")
    for kv in c.moment().keys("/registry/"):
        assert etcd_keys.decode(kv._replace(value=encode(kv.value))) == etcd_keys.decode(kv)


def flatten(value, path=""):
    if not value or not isinstance(value, (dict, list, tuple)):
        return {path: json.dumps(value)}
    items = value.items() if isinstance(value, dict) else enumerate(value)
    return {at: leaf for name, one in items for at, leaf in flatten(one, f"{path}.{name}").items()}


def test_objects_that_releases_stored_are_unchanged():
    """The file has an object of each kind, as the API server of each release stored it."""
    path, added = Path(__file__).parents[2] / "compat" / "stored_objects.json.gz", set()
    for release, objects in json.loads(gzip.decompress(path.read_bytes())).items():
        for key, stored in objects.items():
            old, new = flatten(stored), flatten(etcd_keys.parse_value(key, encode(stored))[0])
            assert old.items() <= new.items(), (release, key)
            added |= {(release, *field) for field in new.items() - old.items()}
    # As in a real upgrade to 1.37, a StatefulSet gets its new default when it is read.
    default = (".spec.updateStrategy.rollingUpdate.maxUnavailable", "1")
    assert default in {row[1:] for row in added}
    assert {row for row in added if row[1:] != default} == {("94d5b90", ".spec.serviceName", '""')}


def test_an_object_that_is_older_than_a_rule_or_a_default_is_served_whole():
    spec = {"containers": [{"name": "a", "image": "a"}], "dnsConfig": {"options": [{"value": "x"}]}}
    spec["containers"][0] |= {"unknown": 1, "workingDir": ""}
    identity = {"uid": "1", "creationTimestamp": "2026-01-01T00:00:00Z"}
    pod = freeze({"metadata": {"name": "a", "namespace": "default", **identity}, "spec": spec})
    served, _ = etcd_keys.parse_value("/registry/pods/default/a", encode(pod))
    assert flatten(pod).items() <= flatten(served).items()
    assert served["spec"]["restartPolicy"] == "Always"


@pytest.mark.parametrize("field", ["names", "names.kind", "names.plural", "group", "scope"])
def test_a_stored_definition_that_has_lost_a_name_is_refused(scene, field):
    c, kind = scene.fork(), STORED["CustomResourceDefinition"]
    c.request("POST", build_url(kind, ""), SAMPLES[kind.api_version, kind.kind])
    [record] = c.moment().keys(kind.prefix)
    c.etcd.put(record.key, encode(without(record.value, ("spec", *field.split(".")))))
    assert f"without a valid spec.{field}" in c.terminal("sleep 3; kubectl get crd")


def test_a_definition_whose_version_has_no_name_is_refused(scene):
    kind = STORED["CustomResourceDefinition"]
    body = json.loads(json.dumps(SAMPLES[kind.api_version, kind.kind]))
    del body["spec"]["versions"][0]["name"]
    assert "does not simulate" in put(scene.fork(), kind, body)
    assert scene.fork().request("POST", build_url(kind, ""), body).status == 422
