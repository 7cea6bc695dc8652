"""The same pod under each container runtime: containerd, CRI-O, Docker and rkt."""

from __future__ import annotations

import pytest

from kubelab import Cluster
from tests.stories.nodes.lines import cluster, line, pod, state, status, told

pytestmark = pytest.mark.slow

FLAVOURS = {
    "containerd": ("containerd://", "containerd://2."),
    "cri-o": ("cri-o://", "cri-o://1.37."),
    "docker": ("docker://", "docker://29."),
    "dockershim": ("docker://", "docker://20."),
    "rkt": ("rkt://", "rkt://1.30."),
    "rkt-before-cri": ("rkt://", "rkt://1.30."),
}


def steps(c: Cluster, call: str) -> list[str]:
    """Return the steps that the runtime took to handle a CRI call."""
    event = next(e for e in c.trace if e.verb == call and e.target == "runtime/node-1")
    return list(event.detail["steps"])


@pytest.mark.parametrize("flavour", FLAVOURS)
def test_container_ids_and_node_status_name_the_runtime(flavour: str) -> None:
    prefix, version = FLAVOURS[flavour]
    c = cluster(runtime=flavour)
    c.apply(pod("web", {"image": "nginx:1"}))
    c.settle()
    info = c.get("Node", "node-1")["status"]["nodeInfo"]
    assert info["containerRuntimeVersion"].startswith(version)
    assert state(c, "web")["containerID"].startswith(prefix)
    assert [text for _, text in line(c, "web")] == [
        "Pending",
        "Pending waiting/ContainerCreating 0",
        "Running Ready running 0",
    ]


def test_each_runtime_calls_the_cni_at_its_own_point() -> None:
    """containerd calls CNI before starting pause, Docker calls it after, and CRI-O has no pause."""
    seen = {}
    for flavour in ("containerd", "cri-o", "docker"):
        c = cluster(runtime=flavour)
        c.apply(pod("web", {"image": "nginx:1"}))
        c.settle()
        seen[flavour] = steps(c, "run_pod_sandbox")
    assert seen["containerd"].index("CNI ADD") < seen["containerd"].index("start pause")
    assert seen["docker"].index("docker start pause") < seen["docker"].index("CNI ADD")
    assert not any("infra" in step for step in seen["cri-o"])


def test_cri_o_starts_an_infra_container_for_shared_process_ids() -> None:
    c = cluster(runtime="cri-o")
    c.apply(pod("web", {"image": "nginx:1"}, shareProcessNamespace=True))
    c.settle()
    assert steps(c, "run_pod_sandbox")[-1] == "start infra container"


def test_docker_names_its_containers_after_the_pod() -> None:
    """The format is `k8s_<container>_<pod>_<namespace>_<uid>_<attempt>`."""
    c = cluster(runtime="docker")
    c.apply(pod("web", {"image": "nginx:1"}))
    c.settle()
    uid = c.get("Pod", "web")["metadata"]["uid"]
    made = next(e for e in c.trace if e.verb == "create_container")
    assert made.detail["name"] == f"k8s_c_web_default_{uid}_0"


@pytest.mark.parametrize(("flavour", "restarts"), [("rkt", 0), ("rkt-before-cri", 1)])
def test_only_the_pre_cri_runtime_restarts_the_whole_pod(flavour: str, restarts: int) -> None:
    c = cluster(runtime=flavour)
    stays = {"name": "stays", "image": "nginx:1"}
    c.apply(
        pod("web", {"image": "kubelab/job:1", "env": [{"name": "DURATION", "value": "20"}]}, stays)
    )
    c.run(10)
    address = status(c, "web")["podIP"]
    c.run(20)
    assert state(c, "web")["restartCount"] == 1
    assert state(c, "web", "stays")["restartCount"] == restarts
    assert (status(c, "web")["podIP"] != address) is bool(restarts)
    reasons = [reason for _, reason, _, _ in told(c, "web")]
    assert ("SandboxChanged" in reasons) is bool(restarts)


def test_unknown_runtime_error_lists_the_valid_ones() -> None:
    with pytest.raises(ValueError, match="expected one of containerd, cri-o"):
        Cluster(nodes=1, runtime="podman")


def calls(c: Cluster, since: int) -> list[str]:
    """Return the kubelet's calls to its runtime since the given event."""
    return [
        event.verb
        for event in c.trace[since:]
        if (event.actor, event.target) == ("kubelet/node-1", "runtime/node-1")
    ]


def test_order_of_cri_calls_for_start_restart_and_stop() -> None:
    c = cluster()
    since = len(c.trace)
    other = {"name": "d", "image": "kubelab/sleep:1"}
    c.apply(pod("web", {"image": "nginx:1"}, other, terminationGracePeriodSeconds=1))
    c.settle()
    image = ["image_status", "pull_image", "image_status", "create_container", "start_container"]
    assert calls(c, since) == ["run_pod_sandbox", "pod_sandbox_status", *image, *image]
    since = len(c.trace)
    c.faults.kill_container("default/web", "c")
    c.run(3)
    assert calls(c, since) == ["image_status", "create_container", "start_container"]
    since = len(c.trace)
    c.delete("Pod", "web")
    c.run(30)
    assert calls(c, since) == [
        "stop_container",
        "stop_container",
        "stop_pod_sandbox",
        "remove_container",
        "remove_container",
        "remove_container",
        "stop_pod_sandbox",
        "remove_pod_sandbox",
    ]


def test_killed_sandbox_is_recreated_and_its_containers_restart() -> None:
    c = cluster()
    c.apply(pod("web", {"image": "nginx:1"}, {"name": "d", "image": "kubelab/sleep:1"}))
    c.settle()
    before = c.get("Pod", "web")
    c.faults.kill_container("default/web", "POD")
    c.run(20)
    after = c.get("Pod", "web")
    assert [box["restartCount"] for box in after["status"]["containerStatuses"]] == [1, 1]
    assert after["metadata"]["uid"] == before["metadata"]["uid"]
    assert after["status"]["podIP"] != before["status"]["podIP"]
    heard = [event["message"] for event in c.list("Event") if event["reason"] == "SandboxChanged"]
    assert heard == ["Pod sandbox changed, it will be killed and re-created."]


@pytest.mark.parametrize(
    ("runtime", "words"),
    [
        ("containerd", 'failed to do request: Head "https://registry-1.docker.io/v2/library/nginx'),
        ("cri-o", "pinging container registry registry-1.docker.io"),
        ("docker", 'Error response from daemon: Get "https://registry-1.docker.io/v2/"'),
        ("rkt", "fetch: Get https://registry-1.docker.io/v2/library/nginx/manifests/1"),
    ],
)
def test_unreachable_registry_blocks_only_new_images(runtime: str, words: str) -> None:
    c = cluster(runtime=runtime)
    c.apply(pod("here", {"image": "redis:1"}))
    c.settle()
    c.faults.partition(["kernel/internet"])
    c.apply(pod("again", {"image": "redis:1"}))
    c.apply(pod("new", {"image": "nginx:1"}))
    c.run(20)
    assert c.get("Pod", "again")["status"]["phase"] == "Running"
    heard = [event["message"] for event in c.list("Event") if event["reason"] == "Failed"]
    assert words in heard[0] and "lookup registry-1.docker.io: i/o timeout" in heard[0]
    c.faults.heal()
    assert c.run_until("pod/new condition=Ready", timeout=60)


INIT = (
    "failed to create shim task: OCI runtime create failed: runc create failed: unable to start "
    'container process: error during container init: exec: "nosuch": executable file not found in '
    "$PATH: unknown"
)
# Each runtime's errors for a missing tag and a missing command, and the resulting container state.
SAYS = {
    "containerd": (
        'failed to pull and unpack image "docker.io/library/nginx:missing": failed to resolve '
        "image: docker.io/library/nginx:missing: not found",
        f"failed to create containerd task: {INIT}",
        (128, "StartError"),
    ),
    "cri-o": (
        "unable to pull image or OCI artifact: pull image err: initializing source "
        "docker://nginx:missing: reading manifest missing in docker.io/library/nginx: manifest "
        "unknown; artifact err: get manifest: build image source: reading manifest missing in "
        "docker.io/library/nginx: manifest unknown",
        "container create failed: executable file `nosuch` not found in $PATH: "
        "No such file or directory",
        None,
    ),
    "docker": (
        "Error response from daemon: manifest for nginx:missing not found: manifest unknown: "
        "manifest unknown",
        'failed to start container "c": Error response from daemon: failed to create task for '
        f"container: {INIT}",
        (127, "ContainerCannotRun"),
    ),
    "rkt": (
        'unable to fetch image "nginx:missing": exit status 254: fetch: Unexpected HTTP code: 404, '
        "URL: https://registry-1.docker.io/v2/library/nginx/manifests/missing",
        "",
        (203, "Error"),
    ),
}


@pytest.mark.parametrize("flavour", SAYS)
def test_error_messages_depend_on_the_runtime(flavour: str) -> None:
    c = cluster(runtime=flavour)
    c.apply(pod("tag", {"image": "nginx:missing"}))
    c.apply(pod("command", {"image": "busybox:1", "command": ["nosuch"]}, restartPolicy="Never"))
    c.run(6)
    pull, start, ended = SAYS[flavour]
    failed = [text for _, reason, text, _ in told(c, "tag") if reason == "Failed"]
    assert failed[0] == f'Failed to pull image "nginx:missing": {pull}'
    failed = [text for _, reason, text, _ in told(c, "command") if reason == "Failed"]
    assert failed == ([f"Error: {start}"] if start else [])
    held = state(c, "command")["state"]
    if ended is None:
        assert held["waiting"]["reason"] == "CreateContainerError"
    else:
        assert (held["terminated"]["exitCode"], held["terminated"]["reason"]) == ended


@pytest.mark.parametrize(
    ("flavour", "words"),
    [
        ("containerd", 'failed to setup network for sandbox "'),
        ("cri-o", "failed to create pod network sandbox k8s_p5_default_"),
        ("docker", 'failed to set up sandbox container "'),
    ],
)
def test_pod_waits_for_a_free_address(flavour: str, words: str) -> None:
    node = {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": "small"},
        "spec": {"podCIDR": "10.9.0.0/29"},
        "status": {"capacity": {"cpu": "4", "memory": "8Gi", "pods": "20"}},
    }
    c = cluster(nodes=[node], runtime=flavour)
    for number in range(6):
        c.apply(pod(f"p{number}", {"image": "nginx:1"}))
    c.run(30)
    said = [text for _, reason, text, _ in told(c, "p5") if reason == "FailedCreatePodSandBox"]
    before = "Failed to create pod sandbox: rpc error: code = Unknown desc = "
    assert said[0].startswith(before + words)
    assert said[0].endswith("no IP addresses available in range set: 10.9.0.1-10.9.0.6")
    assert state(c, "p5")["state"] == {"waiting": {"reason": "ContainerCreating"}}
    c.delete("Pod", "p0")
    c.run(90)
    assert "running" in state(c, "p5")["state"]
