"""A node pulls one image at a time, and its Events report how long each pull took."""

from __future__ import annotations

import re

import pytest

from kubelab.api.helpers.status_conditions import get_condition
from tests.stories.nodes.lines import cluster, line, pod, told

pytestmark = pytest.mark.slow

TOOK = re.compile(r'Successfully pulled image "(.+)" in (\S+) \((\S+) including waiting\)')


def test_image_pulls_are_serialized() -> None:
    c = cluster()
    c.apply([pod("one", {"image": "nginx:1"}), pod("two", {"image": "redis:7"})])
    c.settle()
    times = {}
    for name in ("one", "two"):
        text = next(message for _, reason, message, _ in told(c, name) if reason == "Pulled")
        found = TOOK.match(text)
        assert found is not None
        times[found[1]] = [float(found[n].removesuffix("s")) for n in (2, 3)]
    assert [round(t, 1) for t in times["nginx:1"]] == [2.0, 2.0]
    assert round(times["redis:7"][0], 1) == 2.0
    assert 3.5 < times["redis:7"][1] < 4.1
    ready = [next(when for when, text in line(c, n) if "Ready" in text) for n in ("one", "two")]
    assert 1.5 < ready[1] - ready[0] < 2.1


def test_missing_tag_gets_the_containerd_error() -> None:
    c = cluster()
    c.apply(pod("web", {"image": "nginx:missing"}))
    c.run(3)
    error = (
        'failed to pull and unpack image "docker.io/library/nginx:missing": failed to resolve '
        "image: docker.io/library/nginx:missing: not found"
    )
    assert told(c, "web")[1:] == [
        ("Normal", "Pulling", 'Pulling image "nginx:missing"', 1),
        ("Warning", "Failed", f'Failed to pull image "nginx:missing": {error}', 1),
        ("Warning", "Failed", "Error: ErrImagePull", 1),
        ("Normal", "BackOff", 'Back-off pulling image "nginx:missing"', 1),
        ("Warning", "Failed", "Error: ImagePullBackOff", 1),
    ]


def test_private_image_requires_a_pull_secret_for_every_pod() -> None:
    c = cluster()
    c.add_private_registry("registry.example.com", "ann", "secret")
    options = "--docker-server=registry.example.com --docker-username=ann --docker-password="
    c.kubectl(f"create secret docker-registry right {options}secret")
    c.kubectl(f"create secret docker-registry wrong {options}guess")
    image = "registry.example.com/shop/app:1"
    has = {"right": [{"name": "right"}], "wrong": [{"name": "wrong"}], "none": []}
    for name, secrets in has.items():
        c.apply(pod(name, {"image": image}, imagePullSecrets=secrets))
        c.run(5)
    c.apply(pod("never", {"image": image, "imagePullPolicy": "Never"}))
    c.run(5)
    denied = "authorization failed: "
    seen = {}
    for name in (*has, "never"):
        texts = [text.partition(denied)[2] or text for _, _, text, _ in told(c, name)]
        seen[name] = texts[2] if name != "never" else texts[1]
    assert seen.pop("right").startswith("Successfully pulled image")
    assert seen == {
        "none": "no basic auth credentials",
        "wrong": "unexpected status from HEAD request to "
        "https://registry.example.com/v2/shop/app/manifests/1: 401 Unauthorized",
        "never": f'Container image "{image}" is present with pull policy of Never but does not '
        "have the proper auth (image secret) that was used to pull the image",
    }


def test_pull_retry_picks_up_a_late_secret() -> None:
    c = cluster()
    c.add_private_registry("registry.example.com", "ann", "secret")
    image = "registry.example.com/shop/app:1"
    c.apply(pod("web", {"image": image}, imagePullSecrets=[{"name": "late"}]))
    c.run(15)
    c.kubectl(
        "create secret docker-registry late --docker-server=registry.example.com "
        "--docker-username=ann --docker-password=secret"
    )
    c.run(30)
    rows = {reason: (message, count) for _, reason, message, count in told(c, "web")}
    message, count = rows["FailedToRetrieveImagePullSecret"]
    assert message.startswith("Unable to retrieve some image pull secrets (late); ")
    assert count > 1
    assert rows["Pulled"][0].startswith(f'Successfully pulled image "{image}"')


def test_a_pod_without_a_ready_sandbox_says_why() -> None:
    c = cluster()
    volumes = [{"name": "v", "configMap": {"name": "missing"}}]
    mounts = [{"name": "v", "mountPath": "/v"}]
    c.apply(pod("early", {"image": "nginx", "volumeMounts": mounts}, volumes=volumes))
    c.apply(pod("done", {"image": "busybox", "command": ["true"]}, restartPolicy="Never"))
    c.run(15)
    for name, message in (("early", "no pod sandbox exists"), ("done", "pod sandbox is not ready")):
        row = get_condition(c.get("Pod", name), "PodReadyToStartContainers")
        assert (row["status"], row["reason"]) == ("False", "PodSandboxNotReady")
        assert row["message"] == message


def test_the_events_of_a_registered_node_have_its_uid() -> None:
    c = cluster()
    events = c.list("Event", "default")
    uids = {one["involvedObject"]["uid"] for one in events if one["reason"] == "NodeReady"}
    assert uids == {node["metadata"]["uid"] for node in c.list("Node")}
