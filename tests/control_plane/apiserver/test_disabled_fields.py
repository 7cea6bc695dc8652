"""The fields whose gates are off are dropped, and the kinds that nothing acts on say so."""

import json

import pytest

from kubelab import Cluster
from kubelab.api import kinds
from kubelab.api.objects import freeze, thaw
from kubelab.api.release import GATED_FIELDS
from kubelab.api.schema import openapi
from kubelab.control_plane.apiserver.registry import disabled_fields
from kubelab.node.kubeadm import certificates
from kubelab.sim.kernel import EPOCH_NS, to_datetime
from kubelab.tools.kubectl.commands import execute

pytestmark = pytest.mark.slow

AUTHORITY = certificates.create_ca("ca", to_datetime(EPOCH_NS), 0)
SUBJECTS = ("pod", "serviceAccount", "node")
# For each kind, a valid spec, a row of its table, an invalid change and the error for that.
STORED = {
    "ClusterTrustBundle": (
        {"trustBundle": AUTHORITY},
        "one <none>",
        {"trustBundle": "text"},
        "at least one trust anchor",
    ),
    "DeviceTaintRule": (
        {"taint": {"key": "broken", "effect": "NoExecute"}},
        "one 2026-",
        {"taint": {"effect": "Never"}},
        'Unsupported value: "Never"',
    ),
    "PodCertificateRequest": (
        {"signerName": "a.example/b"} | {s + f: "x" for s in SUBJECTS for f in ("Name", "UID")},
        "one x x x a.example/b Pending",
        {"podName": "y"},
        "immutable",
    ),
    "StorageVersionMigration": (
        {"resource": {"group": "apps", "resource": "deployments"}},
        "one deployments.apps Unknown",
        {"resource": {"group": "batch"}},
        "immutable",
    ),
}


def build_deployment(*, gated):
    probe = {"httpGet": {"port": 80, **({"protocol": "HTTP2"} if gated else {})}}
    mount = {"name": "v", "mountPath": "/v", **({"bindMountOptions": ["noexec"]} if gated else {})}
    spec = {
        "containers": [
            {"name": "web", "image": "nginx", "readinessProbe": probe, "volumeMounts": [mount]}
        ],
        "volumes": [{"name": "v", "emptyDir": {"mode": 0o700} if gated else {}}],
    }
    labels = {"app": "web"}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web"},
        "spec": {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": spec},
        },
    }


def send(c, command, obj):
    status, _, errors = execute(c, [*command.split(), "-f", "-"], json.dumps(obj), "default")
    assert status == 0, errors
    return errors


def list_gates(routes):
    for route in routes.values():
        yield from [route] if isinstance(route, str) else list_gates(route)


def test_every_gated_field_is_in_the_schema_of_a_served_kind():
    for name in disabled_fields.GATES:
        definition, _, field = name.rpartition(".")
        assert field in openapi.load_definitions()[definition]["properties"]
    reached = {gate for kind in kinds.ALL for gate in list_gates(disabled_fields._get_routes(kind))}
    assert reached == set(GATED_FIELDS)


@pytest.mark.parametrize("command", ["create", "apply", "apply --server-side"])
def test_a_new_template_loses_its_gated_fields_without_a_warning(command):
    plain, gated = Cluster(1), Cluster(1)
    send(plain, command, build_deployment(gated=False))
    assert send(gated, command, build_deployment(gated=True)) == ""
    assert gated.get("Deployment", "web")["spec"] == plain.get("Deployment", "web")["spec"]
    assert gated.run_until("deployment/web condition=Available")


def test_an_update_that_only_adds_gated_fields_starts_no_rollout():
    c, gated = Cluster(1), build_deployment(gated=True)
    send(c, "apply --server-side", build_deployment(gated=False))
    before = c.get("Deployment", "web")["spec"]
    for command in ("apply --server-side", "replace", "apply"):
        c.settle()
        send(c, command, gated)
        assert c.get("Deployment", "web")["spec"] == before
    for type_ in ("merge", "strategic"):
        c.kubectl(f"patch deployment web --type={type_} -p '{json.dumps(gated)}'")
        assert c.get("Deployment", "web")["spec"] == before
    c.settle()
    assert len(c.list("ReplicaSet", namespace="default")) == 1


def test_an_update_keeps_only_the_gates_that_the_old_object_uses():
    kind, old = kinds.resolve("deployment"), build_deployment(gated=False)
    old["spec"]["template"]["spec"]["volumes"][0]["emptyDir"]["mode"] = 0o700
    new = freeze(build_deployment(gated=True))
    assert thaw(disabled_fields.drop_disabled_fields(kind, new, freeze(old))) == old


@pytest.mark.parametrize(("extra", "is_kept"), [({}, True), ({"namespace": "other"}, False)])
def test_a_claim_loses_a_data_source_in_another_namespace(extra, is_kept):
    spec = {
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}},
        "dataSourceRef": {"kind": "PersistentVolumeClaim", "name": "original", **extra},
    }
    c, kind = Cluster(1), "PersistentVolumeClaim"
    for _ in ("create", "update"):
        c.apply({"apiVersion": "v1", "kind": kind, "metadata": {"name": "copy"}, "spec": spec})
        assert ("dataSourceRef" in c.get(kind, "copy")["spec"]) == is_kept


def test_a_saved_template_with_a_gated_field_still_rolls_out(tmp_path, monkeypatch):
    deployment = build_deployment(gated=False)
    spec = deployment["spec"]["template"]["spec"]
    spec["os"], spec["containers"][0]["lifecycle"] = {"name": "linux"}, {"stopSignal": "SIGQUIT"}
    with monkeypatch.context() as earlier_release:
        earlier_release.setattr(disabled_fields, "drop_disabled_fields", lambda _, obj, *__: obj)
        c = Cluster(1)
        c.apply(deployment)
        c.settle()
        c.save(tmp_path / "saved.kubelab")
    c = Cluster.open(tmp_path / "saved.kubelab")
    c.kubectl("set env deployment/web A=b")
    c.run(60)
    assert len(c.list("ReplicaSet", namespace="default")) == 2
    (pod,) = c.list("Pod", namespace="default")
    assert pod["spec"]["containers"][0]["lifecycle"] == {"stopSignal": "SIGQUIT"}


@pytest.mark.parametrize("name", kinds.STORED_ONLY)
def test_a_kind_that_nothing_acts_on_is_served_and_says_so(name):
    c, kind, (spec, row, change, error) = Cluster(1), kinds.resolve(name), STORED[name]
    obj = {"apiVersion": kind.api_version, "kind": name, "metadata": {"name": "one"}, "spec": spec}
    assert f"kubelab stores this {name}, but does not act on it" in send(c, "apply", obj)
    assert row in " ".join(str(c.kubectl(f"get {kind.plural}")).split())
    patch = ["patch", kind.plural, "one", "--type=merge", "-p", json.dumps({"spec": change})]
    assert error in execute(c, patch, "", "default")[2]
    c.kubectl(f"delete {kind.plural} --all")
    assert not c.list(name)


@pytest.mark.parametrize(
    "source",
    [
        {"clusterTrustBundle": {"name": "one", "path": "ca.pem"}},
        {"podCertificate": {"signerName": "a.example/b", "keyType": "ED25519", "keyPath": "key"}},
    ],
)
def test_a_pod_with_certificates_or_trust_bundles_waits_and_says_why(source):
    c, deployment, (name,) = Cluster(1), build_deployment(gated=False), source
    volume = {"name": "v", "projected": {"sources": [source]}}
    deployment["spec"]["template"]["spec"]["volumes"] = [volume]
    assert f"projected.sources[0].{name}: the pod will wait" in send(c, "apply", deployment)
    c.run(10)
    assert f"kubelab does not simulate {name}" in str(c.kubectl("describe pods"))
