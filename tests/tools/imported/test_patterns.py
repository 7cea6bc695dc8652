"""Objects from one template are read by comparing text, with the same result as parsing."""

from __future__ import annotations

import json
import random

import pytest

from kubelab.control_plane.apiserver.schemas import strict
from kubelab.tools.imported import files
from kubelab.tools.imported.patterns import Pattern
from kubelab.tools.imported.redaction import RedactionMarks, redact

pytestmark = pytest.mark.slow


def pod(number: int, chance: random.Random) -> dict:
    """Return one of the many pods of a ReplicaSet, occasionally with a variation."""
    name, time = f"web-{number}", f"2026-03-01T10:00:{chance.randrange(60):02}Z"
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "uid": "u"}
    container = {
        "name": "app",
        "args": ["--id", f"replica-{number % 5}"],
        "env": [{"name": "KEY", "value": name}],
        "volumeMounts": [{"name": f"token-{number}", "mountPath": "/var/run"}],
    }
    metadata = {
        "name": name,
        "annotations": {"example.com/address": f"10.0.0.{number}"},
        "uid": f"uid-{number}",
        "resourceVersion": str(number),
        "ownerReferences": [{**owner, "controller": True}],
        "managedFields": [
            {"manager": "kcm", "time": time},
            {"manager": "kubelet", "time": time, "subresource": "status"},
        ],
    }
    status = {"podIP": f"10.0.0.{number}", "restarts": 0, "note": "same"}
    odd = chance.randrange(12)
    if odd == 0:
        status["note"] = chance.choice(['a "quoted" one', "back\\slash", "wörk", "", "{", "\n"])
    elif odd == 1:
        status["restarts"] = chance.randrange(3)
    elif odd == 2:
        metadata["labels"] = {name: "x"}
    elif odd == 3:
        metadata["managedFields"].insert(0, {"manager": "jane", "time": time})
    elif odd < 6:
        # The entry for the scale subresource is kept, regardless of its position.
        parts = chance.sample(["scale", "status"], 2)
        metadata["managedFields"] = [
            {"manager": f"of-{part}", "time": time, "subresource": part} for part in parts
        ]
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "spec": {"containers": [container], "nodeName": f"n{number % 7}"},
        "status": status,
    }


@pytest.mark.parametrize("indent", [None, 4])
@pytest.mark.parametrize("named", [True, False])
def test_pattern_based_parsing_preserves_objects(monkeypatch, indent, named):
    found = []
    read = Pattern.read
    monkeypatch.setattr(Pattern, "read", lambda *args: found.append(read(*args)) or found[-1])
    for seed in range(6):
        chance = random.Random(seed)
        items = [pod(number, chance) for number in range(100)]
        written = items if named else [{**item, "kind": None} for item in items]
        for item in written if not named else ():
            del item["kind"], item["apiVersion"]
        document = {"kind": "PodList", "apiVersion": "v1", "items": written}
        text = json.dumps(document, indent=indent, ensure_ascii=bool(seed % 2))
        marks = RedactionMarks()
        assert files.load(text).items == [redact(item, marks) for item in items]
    assert sum(one is not None for one in found) > 150


@pytest.mark.parametrize(
    ("field", "wrong"),
    [("startTime", "yesterday"), ("startTime", "2026-13-01T10:00:00Z"), ("cpu", "x")],
)
def test_pattern_placeholders_are_still_validated(field, wrong):
    items = [pod(number, random.Random(1)) for number in range(30)]
    for number, item in enumerate(items):
        container = {"name": "app", "resources": {"requests": {"cpu": f"{number + 1}m"}}}
        time = f"2026-03-01T10:00:{number:02}Z"
        item["spec"] = {"containers": [container]}
        item["status"] = {"startTime": time}
    assert len(files.load({"kind": "List", "items": items}, strict.decode_strict).items) == 30
    held = items[20]["status"] if field == "startTime" else container_of(items[20])
    held[field] = wrong
    text = json.dumps({"kind": "List", "items": items})
    with pytest.raises(files.DumpError, match="Pod web-20 in this dump is invalid"):
        files.load(text, strict.decode_strict)


def container_of(item: dict) -> dict:
    """Return the resource requests of a pod's container."""
    return item["spec"]["containers"][0]["resources"]["requests"]


@pytest.mark.parametrize("first", ["CrashLoopBackOff", "RunContainerError"])
def test_a_pattern_lets_no_message_or_query_through(first):
    items = [pod(number, random.Random(5)) for number in range(40)]
    for number, item in enumerate(items):
        is_late = number > 20
        reason = "RunContainerError" if is_late else first
        state = {"waiting": {"reason": reason, "message": f"hunter{number}" if is_late else reason}}
        item["status"] = {"containerStatuses": [{"name": "app", "state": state}]}
        path = f"/{number}?token=hunter{number}" if is_late else f"/{number}"
        item["spec"]["containers"][0]["livenessProbe"] = {"httpGet": {"path": path, "port": 80}}
    loaded, marks = files.load(json.dumps({"kind": "List", "items": items})), RedactionMarks()
    assert loaded.items == [redact(item, marks) for item in items]
    assert "hunter" not in json.dumps(loaded.items)


@pytest.mark.parametrize("name", ["rewrite-target", "app-root"])
@pytest.mark.parametrize(
    "url", ["/$2?apikey={}", "/$2?{}", "/app#token={}", "https://jane:{}@example.com/$2"]
)
def test_a_url_in_a_kept_annotation_loses_its_secret(name, url):
    key = f"nginx.ingress.kubernetes.io/{name}"
    values = [f"/v{n}" if n <= 20 else url.format(f"hunter{n}") for n in range(40)]
    head = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "spec": {}}
    items = [
        {**head, "metadata": {"name": f"web-{n}", "annotations": {key: value}}}
        for n, value in enumerate(values)
    ]
    loaded = files.load(json.dumps({"kind": "List", "items": items}))
    kept = [item["metadata"]["annotations"][key] for item in loaded.items]
    assert kept[:21] == values[:21]
    assert kept[21] == url.replace("jane:", "").replace("apikey=", "").replace("token=", "").format(
        "<redacted-1>"
    )
    assert "hunter" not in json.dumps(loaded.items)
