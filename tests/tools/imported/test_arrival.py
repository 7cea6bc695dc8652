"""Which text of an object an import keeps, and that the answers do not depend on the rest."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from kubelab import Cluster, views
from kubelab.api import kinds
from kubelab.api.objects import freeze
from kubelab.api.schema import openapi
from kubelab.cli.main import main
from kubelab.explain.readers.edits import list_edits
from kubelab.explain.wording.edits import describe_edit
from kubelab.tools.imported import files, writer
from kubelab.tools.imported.dump import Dump
from kubelab.tools.imported.kubelet_messages import clean_message
from kubelab.tools.imported.redaction import RedactionMarks, redact
from kubelab.tools.oncall import changes
from kubelab.tools.oncall.recent_changes import find_recent_changes
from tests.tools.imported import example
from tests.tools.imported.mock import Mock
from tests.tools.imported.test_reading import Still
from tests.tools.oncall import broken, test_root_causes

pytestmark = pytest.mark.slow

# Each field of the built-in kinds whose text reaches a dump. Read a change to it as a review.
# The messages of Kubernetes' own Events and conditions also do, and have tests of their own.
KEPT_FIELDS = Path(__file__).with_name("kept_fields.txt")


def arrive(kind, marks=None, **fields):
    version, _, kind = kind.rpartition("/")
    return redact({"apiVersion": version, "kind": kind, **fields}, marks or RedactionMarks())


def fill(schema, place, parents=()):
    """Build a value with the marker `{Definition.field}` in every field that takes any text."""
    if name := openapi.get_ref_name(schema):
        short, definition = name.rpartition(".")[2], openapi.resolve_ref(schema)
        if short in ("Time", "MicroTime", "Quantity", "IntOrString") or name in parents:
            return None
        if "properties" not in definition:
            return {"anything": [f"{{{place}}}"]}
        fields = {
            field: fill(part, f"{short}.{field}", (*parents, name))
            for field, part in definition["properties"].items()
        }
        return {**fields, "fromTheFuture": {"name": "{unknown.field}"}}
    if "items" in schema:
        item = fill(schema["items"], place, parents)
        return [] if item is None else [item]
    if isinstance(schema.get("additionalProperties"), dict):
        return {"example.com/key": fill(schema["additionalProperties"], place, parents)}
    return f"{{{place}}}" if schema.get("type") == "string" and "enum" not in schema else None


def list_markers(text):
    return set(re.findall(r"\{(\w+\.[\w$-]+)\}", text))


def test_only_the_listed_fields_reach_the_file(tmp_path):
    items = [{"apiVersion": "example.com/v1", "kind": "Widget", "spec": {"name": "{custom.name}"}}]
    for row in kinds.ALL:
        if row.stored and (name := openapi.get_definition_name(row.api_version, row.kind)):
            item = fill({"$ref": f"#/definitions/{name}"}, "")
            items.append({**item, "apiVersion": row.api_version, "kind": row.kind})
    text = json.dumps({"kind": "List", "items": items})
    dump = files.load(text)
    assert all("metadata" in item for item in dump.items[1:])
    writer.save(dump, tmp_path / "dump.json")
    kept = list_markers((tmp_path / "dump.json").read_text())
    listed = {
        f"{definition}.{field}"
        for definition, *fields in map(str.split, KEPT_FIELDS.read_text().splitlines())
        for field in fields
    }
    assert kept == listed
    assert list_markers(text) - kept >= {
        *("Container.command", "Container.args", "ExecAction.command", "HTTPHeader.value"),
        *("EnvVar.value", "ObjectMeta.annotations", "StorageClass.parameters", "Secret.data"),
        *("Secret.stringData", "PersistentVolumeSpec.mountOptions", "WebhookClientConfig.url"),
        *("CSIVolumeSource.volumeAttributes", "ContainerStateTerminated.message", "custom.name"),
        *("ContainerStateWaiting.message", "GitRepoVolumeSource.repository", "unknown.field"),
    }


def test_equal_values_get_equal_marks_throughout_a_namespace():
    marks = RedactionMarks()

    def get_args(kind, namespace, *args):
        spec = {"containers": [{"name": "a", "args": list(args)}]}
        spec = spec if kind == "v1/Pod" else {"template": {"spec": spec}}
        spec = arrive(kind, marks, metadata={"namespace": namespace}, spec=spec)["spec"]
        return spec.get("template", {"spec": spec})["spec"]["containers"][0]["args"]

    one, two = get_args("apps/v1/Deployment", "a", "--password", "x")
    assert one != two and get_args("v1/Pod", "a", "x", "--password") == [two, one]
    assert get_args("v1/Pod", "b", "x") == [one]


START = (
    "failed to create containerd task: failed to create shim task: OCI runtime create failed: runc "
    'create failed: unable to start container process: error during container init: exec: "{}": '
    "executable file not found in $PATH: unknown"
)


@pytest.mark.parametrize(
    ("reason", "message"),
    [
        ("StartError", START),
        ("Failed", f"Error: {START}"),
        ("Unhealthy", "Liveness probe failed: {}"),
        ("Unhealthy", 'Readiness probe failed: command timed out: "{}" timed out after 1s'),
        (
            "Unhealthy",
            'Readiness probe failed: Get "http://10.0.0.1:80/up{}": dial tcp 10.0.0.1:80: connect: '
            "connection refused",
        ),
        ("ProbeWarning", "Readiness probe warning: Probe terminated redirects, Response body: {}"),
        (
            "FailedPostStartHook",
            'Exec lifecycle hook ([{0}]) for Container "a" in Pod "p_default(1-2)" failed - error: '
            "command '{0}' exited with 1: {0}",
        ),
        (
            "FailedMount",
            'MountVolume.SetUp failed for volume "v" : mount failed: exit status 32\n{}: '
            "Permission denied",
        ),
        ("AReasonFromTheFuture", "{}"),
    ],
)
def test_a_kubelets_message_keeps_everything_but_what_it_quotes(reason, message):
    cleaned = message.format("<redacted>")
    assert clean_message(message.format("?-p hunter2\nagain"), reason) == cleaned
    assert clean_message(cleaned, reason) == cleaned


def test_a_registrys_error_loses_its_signature():
    message = 'failed to pull and unpack image "a:1": Get "https://{0}@cdn.test/blob?{0}": EOF'
    assert clean_message(message.format("s=1"), "ErrImagePull") == message.format("<redacted>")


LEAKS = (
    "cannot connect to postgres://app:hunter2@db:5432/shop",
    'Get "https://vault.test/?token=hunter2": EOF',
    "login failed with password: hunter2",
)


def build_event(reporter, message, reason="Failed", **subject):
    subject = {"kind": "Pod", "name": "web"} | subject
    fields = {"source": {"component": reporter}, "reason": reason, "message": message}
    return {"apiVersion": "v1", "kind": "Event", "involvedObject": subject, **fields}


@pytest.mark.parametrize("leak", LEAKS)
def test_no_message_brings_a_password_into_a_dump(tmp_path, leak):
    denial = f'Error creating: admission webhook "policy.test" denied the request: {leak}'
    driver = f'AttachVolume.Attach failed for volume "v" : rpc error: code = Internal desc = {leak}'

    policy = f"ValidatingAdmissionPolicy 'a' with binding 'b' denied request: {leak}"
    adapter = f"unable to fetch metrics from external metrics API: Internal error occurred: {leak}"

    def report(version, kind, type_, message, reason="Down"):
        row = {"type": type_, "status": "False", "reason": reason, "message": message}
        return {"apiVersion": version, "kind": kind, "status": {"conditions": [row]}}

    note = {"reportingController": "db-operator", "reason": "Failed", "note": leak}
    items = [
        *(build_event(reporter, leak) for reporter in ("db-operator", "", "kubelet")),
        {"apiVersion": "events.k8s.io/v1", "kind": "Event", **note},
        build_event("replicaset-controller", denial),
        build_event("attachdetach-controller", driver),
        build_event("replicaset-controller", policy),
        build_event("horizontal-pod-autoscaler", adapter),
        # Operators whose names or reasons are also Kubernetes', or whose reasons are messages.
        build_event("controller-manager", leak),
        build_event("job-controller", leak, apiVersion="batch.example.com/v1", kind="Job"),
        build_event("backup-operator", leak, "Scheduled", kind="StatefulSet"),
        build_event("db-operator", "", leak) | {"action": leak},
        report("example.com/v1", "Database", "Synced", "", leak),
        report("apps/v1", "Deployment", "ReplicaFailure", denial),
        report("example.com/v1", "Database", "Ready", leak),
        report("v1", "Pod", "example.com/gate", leak),
        report("v1", "Node", "KernelDeadlock", leak),
        report("v1", "Service", "LoadBalancerReady", leak),
    ]
    # Similar objects are read by a faster path, which must hide the same text.
    copies = [
        item | {"metadata": {"name": f"x{at}-{n}", "namespace": "default"}}
        for at, item in enumerate(items)
        for n in range(6)
    ]
    texts = [json.dumps(one).replace("hunter2", f"hunter{n}") for n, one in enumerate(copies)]
    dump = files.load(f'{{"kind": "List", "items": [{", ".join(texts)}]}}')
    writer.save(dump, tmp_path / "dump.json")
    saved = (tmp_path / "dump.json").read_text()
    assert len(dump.items) >= len(copies) - 6 and "hunter" not in saved
    assert "policy.test" in saved and '"Down"' in saved


@pytest.mark.parametrize(
    ("reporter", "reason", "message"),
    [
        ("my-scheduler", "FailedScheduling", "0/3 nodes are available: 3 Insufficient cpu."),
        ("job-controller", "FailedCreate", 'pods "a" is forbidden: exceeded quota: small'),
        ("job-controller", "FailedCreate", 'admission webhook "a" denied the request: {}'),
        ("job-controller", "FailedCreate", "spec.template: Invalid value: {}"),
        ("horizontal-pod-autoscaler", "FailedGetExternalMetric", 'Get "http://{0}@m/?{0}": EOF'),
    ],
)
def test_a_message_of_kubernetes_keeps_everything_but_what_it_quotes(reporter, reason, message):
    cleaned = message.format("<redacted>")
    for text in (message.format("{password=hunter2}"), cleaned):
        assert redact(build_event(reporter, text, reason), RedactionMarks())["message"] == cleaned


def test_no_secret_of_a_running_cluster_is_saved(tmp_path):
    c = Cluster(nodes=1, dns=False)
    c.kubectl("create secret generic db --from-literal=password=hunter1")
    c.kubectl("create configmap settings --from-literal=color=blue")
    variable = {"name": "P", "valueFrom": {"secretKeyRef": {"name": "db", "key": "password"}}}
    probe = {"path": "/x?t=hunter2", "port": 80, "httpHeaders": [{"name": "A", "value": "hunter3"}]}
    failing = {"exec": {"command": ["sh", "-c", "echo hunter4; exit 1"]}}
    containers = [
        {**broken.shell("echo $P; exit 1"), "terminationMessagePolicy": "FallbackToLogsOnError"},
        {"name": "b", "image": "nginx", "readinessProbe": {"httpGet": probe}},
        {**broken.shell("sleep 999 # hunter5", "c"), "readinessProbe": failing},
        {**broken.shell("sleep 999", "d"), "lifecycle": {"postStart": failing}},
        {"name": "e", "image": "busybox", "command": ["hunter6"]},
    ]
    c.apply(broken.make("Pod", "p", containers=[{**one, "env": [variable]} for one in containers]))
    c.kubectl("annotate pod p kubernetes.io/change-cause=hunter7")
    c.run(60)
    text = c.kubectl("get nodes,pods,events,secrets -A -o json")
    assert len(set(re.findall(r"hunter\d", text))) == 7 and "aHVudGVyMQ" in text
    copy = Cluster.from_dump(text)
    assert copy.get("Secret", "db")["data"] == {"password": ""}
    with Mock(Still(c), tmp_path) as mock:
        path = tmp_path / "dump.json"
        assert main(["save", str(path), "--configmaps", "--kubeconfig", mock.kubeconfig]) == 0
    saved = path.read_text() + copy.kubectl("get pods,events,secrets -A -o json")
    assert "hunter" not in saved and "aHVudGVy" not in saved
    assert Cluster.from_dump(path).get("ConfigMap", "settings")["data"] == {"color": "blue"}


def import_twice(c):
    """Return a copy of a cluster as an import makes it, and one from which nothing is removed."""
    items = example.objects(c, unread=())
    dump = files.load(json.dumps({"kind": "List", "items": items}))
    whole = Dump(list(freeze(items)), *dump[1:])
    return Cluster.from_dump(dump, seed=1), Cluster.from_dump(whole, seed=1)


def conclude(answer):
    remedies = [one.command for one in answer.remedies]
    return answer.about, answer.state, answer.sure, remedies, list(map(conclude, answer.parts))


@pytest.mark.parametrize(
    ("setup", "name"),
    [
        pytest.param(*case, marks=[pytest.mark.sweep] * bool(number % 12))
        for number, case in enumerate(test_root_causes.CASES)
    ],
)
def test_redaction_changes_no_conclusion(setup, name):
    c = test_root_causes.build(setup).fork()
    steps, (what, *_) = broken.CLUSTERS[setup][1][name]
    broken.play(c, steps)
    results = []
    for copy in import_twice(c):
        history = find_recent_changes(copy, copy.get("Deployment", "web", "default")).text()
        drain = changes.simulate_change(copy, "drain", ["node-1"])
        pods = drain.moved, [(one.owner, len(one.pods)) for one in drain.waiting]
        results.append((conclude(copy.diagnose(what)), history, pods))
    assert results[0] == results[1]


CRASHING = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: app, annotations: {team: shop}}
spec:
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}, annotations: {checksum: abc}}
    spec:
      containers:
      - {name: a, image: busybox, command: [sh, -c, exit 1], resources: {requests: {cpu: 10m}}}
"""


@pytest.mark.parametrize("cpu", ["10m", "20m"])
def test_applying_the_real_command_does_not_repair_an_app(tmp_path, cpu):
    c = Cluster(nodes=1, dns=False)
    c.apply(CRASHING)
    c.run(100)
    (tmp_path / "app.yaml").write_text(CRASHING.replace("10m", cpu))
    ours, whole = (
        changes.simulate_change(copy, "apply", [str(tmp_path / "app.yaml")])
        for copy in import_twice(c)
    )
    assert "0 of 1" in ours.workloads[0].says and "0 of 1" in whole.workloads[0].says
    assert "whether the command of deployment/default/app changes" in ours.text()
    assert ("rolls out at all" in ours.text()) == (cpu == "10m")
    assert "<redacted-" not in ours.text()


def test_a_hidden_value_is_no_known_change_and_is_never_restored():
    c = Cluster(nodes=1, dns=False)
    c.apply(CRASHING.replace("exit 1]", "sleep 9999], env: [{name: MODE, value: a}]"))
    c.run(10)
    ours, _ = import_twice(c)
    ours.kubectl("set env deployment/app MODE=b")
    assert list_edits(ours) == []
    ours.kubectl("annotate deployment app team-")
    patch = [{"op": "add", "path": "/spec/template/spec/containers/0/command", "value": ["false"]}]
    ours.kubectl(["patch", "deployment", "app", "--type=json", "-p", json.dumps(patch)])
    ours.run(60)
    assert [describe_edit(one) for one in list_edits(ours)] == [
        "removed the annotation team from Deployment app",
        "changed command of Deployment app to [false]",
    ]
    answer = ours.diagnose("deployment/app")
    assert "<redacted-" not in f"{answer.text()} {answer.to_dict()} {ours.diagnose()}"
    assert "redacted-" not in str(views.architecture(ours).end().state())


def test_pods_with_redacted_commands_run_on_full_nodes():
    c = test_root_causes.build("default").fork()
    check = {"exec": {"command": ["true"]}}
    client = {
        **broken.shell("sleep 9999", "busybox"),
        "livenessProbe": check,
        "readinessProbe": check,
    }
    c.kubectl("create deployment tool --image=busybox")
    c.kubectl(broken.patch("deployment tool", template={"spec": {"containers": [client]}}))
    c.run(60)
    copy, _ = import_twice(c)
    for node in copy.list("Node"):
        copy.make_whole(node["metadata"]["name"])
    copy.kubectl("delete pods -A -l 'app in (web,tool)'")
    copy.kubectl("delete pods -n kube-system -l k8s-app=kube-dns")
    copy.run(120)
    assert "nginx" in copy.kubectl("exec deploy/tool -- wget -qO- http://web")
    statuses = [one["status"]["containerStatuses"][0] for one in copy.list("Pod")]
    assert {(one["ready"], one["restartCount"]) for one in statuses} == {(True, 0)}


@pytest.mark.slow
def test_a_copy_of_a_simulation_with_the_same_seed_repeats_none_of_its_ids(tmp_path):
    def list_ids(cluster):
        pods = cluster.list("Pod", "default")
        containers = {one["status"]["containerStatuses"][0]["containerID"] for one in pods}
        return containers | {one["metadata"]["uid"] for one in pods}

    c = Cluster(nodes=2)
    c.kubectl("create deployment web --image=nginx --replicas=4")
    c.settle()
    seen = list_ids(c)
    for _ in range(2):
        dump = c.kubectl("get nodes,ns,pods,rs,deploy,ds,svc,sa -A -o json")
        (tmp_path / "dump.json").write_text(dump)
        c = Cluster.from_dump(tmp_path / "dump.json")
        for node in c.list("Node"):
            c.make_whole(node["metadata"]["name"])
        for _ in range(3):
            c.kubectl("delete pods --all")
            c.run(30)
            new = list_ids(c)
            assert len(new) == 8 and seen.isdisjoint(new)
            seen |= new


def test_a_custom_resource_keeps_nothing_below_a_field_with_a_harmless_name():
    spec = {"kind": {"login": "hunter2"}, "conditions": [{"type": "Up", "message": ["hunter2"]}]}
    item = {"apiVersion": "a.io/v1", "kind": "Rule", "metadata": {"name": "a"}, "spec": spec}
    text = json.dumps(redact(item, RedactionMarks()))
    assert "hunter2" not in text and '"Up"' in text and '"Rule"' in text


def test_last_writer_is_kept_and_status_updates_are_ignored():
    fields = {"apiVersion": "v1", "fieldsType": "FieldsV1", "fieldsV1": {"f:spec": {}}}
    rows = [
        {"manager": "helm", "operation": "Update", "time": "2026-01-01T00:00:00Z", **fields},
        {"manager": "jane", "operation": "Apply", "time": "2026-01-02T00:00:00Z", **fields},
        {
            "manager": "kubelet",
            "operation": "Update",
            "time": "2026-01-03T00:00:00Z",
            "subresource": "status",
            **fields,
        },
    ]
    scaled = {"manager": "bob", "operation": "Update", "subresource": "scale", **fields}
    item = arrive("v1/Service", metadata={"name": "a", "managedFields": [scaled, *rows]})
    kept = [{**row, "fieldsV1": {}} for row in (rows[1], scaled)]
    assert item["metadata"]["managedFields"] == kept
