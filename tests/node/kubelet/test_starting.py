"""Pod startup: ordering, timing, and the exact text of Events and status."""

from __future__ import annotations

from tests.node.kubelet.stub import Lab

APP = {"name": "app", "image": "nginx:1.27"}


def test_a_pod_runs_after_sandbox_pull_create_and_start() -> None:
    """The sandbox takes 0.3 s, the pull 2 s, and create and start 0.1 s each.

    Every step records an Event.
    """
    lab = Lab()
    lab.pod(APP)
    lab.run(20)
    assert lab.phases() == [(0.002, "Pending"), (2.516, "Running")]
    assert lab.states() == [(0.002, "ContainerCreating 0"), (2.516, "Running 0 ready")]
    size = lab.runtime.images.get("nginx:1.27")
    assert size is not None
    pulled = (
        'Successfully pulled image "nginx:1.27" in 2.002s (2.004s including waiting). '
        f"Image size: {size.size_bytes} bytes."
    )
    assert lab.happened() == [
        (0.308, "Pulling", 'Pulling image "nginx:1.27"'),
        (2.31, "Pulled", pulled),
        (2.414, "Created", "Container created"),
        (2.516, "Started", "Container started"),
    ]


def test_running_pod_has_ordered_conditions_and_container_status() -> None:
    lab = Lab()
    lab.pod({**APP, "resources": {"requests": {"cpu": "100m"}}})
    lab.run(20)
    status = lab.status()
    rows = [(row["type"], row["status"]) for row in status["conditions"]]
    names = ["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]
    assert rows == [(name, "True") for name in names]
    assert all(row["observedGeneration"] == 1 for row in status["conditions"])
    assert (status["hostIP"], status["podIP"]) == ("192.168.0.11", "10.244.1.2")
    assert status["qosClass"] == "Burstable"
    container = status["containerStatuses"][0]
    assert container["image"] == "docker.io/library/nginx:1.27"
    assert container["imageID"].startswith("docker.io/library/nginx@sha256:")
    assert len(container["containerID"]) == len("containerd://") + 64
    assert container["allocatedResources"] == {"cpu": "100m"}


def test_pod_ip_is_reported_before_images_are_pulled() -> None:
    lab = Lab()
    lab.pod(APP)
    lab.at(1)
    assert lab.status()["podIP"] == "10.244.1.2"
    assert lab.status()["conditions"][0]["status"] == "True"
    assert lab.status()["phase"] == "Pending"


def test_containers_start_sequentially() -> None:
    lab = Lab()
    lab.pod(APP, {"name": "two", "image": "redis:7"})
    lab.run(20)
    reasons = [reason for _, reason, _ in lab.happened()]
    assert reasons == ["Pulling", "Pulled", "Created", "Started"] * 2


def test_init_containers_run_in_order_and_sidecars_keep_running() -> None:
    init = [
        {"name": "one", "image": "busybox:1", "command": ["sh", "-c", "sleep 2"]},
        {
            "name": "side",
            "image": "busybox:1",
            "command": ["sleep", "99"],
            "restartPolicy": "Always",
        },
        {"name": "two", "image": "busybox:1", "command": ["true"]},
    ]
    lab = Lab()
    lab.pod(APP, initContainers=init)
    lab.at(3)
    condition = lab.status()["conditions"][1]
    assert condition["reason"] == "ContainersNotInitialized"
    assert condition["message"] == "containers with incomplete status: [one side two]"
    lab.run(20)
    assert lab.states("one") == [
        (0.002, "PodInitializing 0"),
        (2.516, "Running 0"),
        (5.001, "Completed 0 ready"),
    ]
    assert lab.states("side")[1:] == [(5.207, "Running 0 ready")]
    assert lab.states("two")[1:] == [(5.413, "Completed 0 ready")]
    assert lab.states("app") == [(0.002, "PodInitializing 0"), (7.623, "Running 0 ready")]


def test_a_failing_init_container_fails_a_pod_that_never_restarts() -> None:
    lab = Lab()
    lab.pod(
        APP,
        restartPolicy="Never",
        initContainers=[{"name": "one", "image": "busybox:1", "command": ["false"]}],
    )
    lab.run(20)
    assert lab.phases() == [(0.002, "Pending"), (3.003, "Failed")]
    assert lab.states("app") == [(0.002, "PodInitializing 0")]


def test_missing_config_map_volume_is_retried_until_it_exists() -> None:
    lab = Lab()
    mount = {"name": "cfg", "mountPath": "/cfg"}
    volume = {"name": "cfg", "configMap": {"name": "app"}}
    lab.pod({**APP, "volumeMounts": [mount]}, volumes=[volume])
    lab.at(5)
    message = 'MountVolume.SetUp failed for volume "cfg" : configmap "app" not found'
    assert lab.happened() == [(t, "FailedMount", message) for t in (0.004, 0.506, 1.508, 3.51)]
    assert lab.states() == [(0.002, "ContainerCreating 0")]
    lab.config_map("app", {"key": "value"})
    lab.run(20)
    assert lab.phases()[-1] == (10.026, "Running")
    assert lab.volumes() == [{"key": "value"}]


def test_config_map_change_reaches_files_at_the_next_resync() -> None:
    lab = Lab()
    lab.config_map("app", {"key": "old"})
    volume = {"name": "cfg", "configMap": {"name": "app"}}
    lab.pod({**APP, "volumeMounts": [{"name": "cfg", "mountPath": "/cfg"}]}, volumes=[volume])
    lab.at(10)
    lab.config_map("app", {"key": "new"})
    lab.at(50)
    assert lab.volumes() == [{"key": "old"}]
    lab.at(70)
    assert lab.volumes() == [{"key": "new"}]


def test_unsupported_volume_type_blocks_the_pod_with_an_event() -> None:
    lab = Lab()
    app = {**APP, "volumeMounts": [{"name": "v", "mountPath": "/v"}]}
    lab.pod(app, volumes=[{"name": "v", "nfs": {"server": "a", "path": "/"}}])
    lab.at(0.3)
    assert lab.happened() == [
        (
            0.002,
            "FailedMount",
            'MountVolume.SetUp failed for volume "v" : kubelab does not simulate nfs volumes',
        )
    ]


def test_missing_config_map_for_env_is_retried_until_it_exists() -> None:
    lab = Lab()
    source = {"configMapKeyRef": {"name": "app", "key": "k"}}
    lab.pod({**APP, "env": [{"name": "A", "valueFrom": source}]})
    lab.at(15)
    waiting = lab.status()["containerStatuses"][0]["state"]["waiting"]
    assert waiting["reason"] == "CreateContainerConfigError"
    assert waiting["message"] == 'configmap "app" not found'
    text = 'Error: configmap "app" not found'
    assert lab.happened("Failed") == [(2.314, "Failed", text), (12.318, "Failed", text)]
    lab.config_map("app", {"other": "v"})
    lab.at(25)
    waiting = lab.status()["containerStatuses"][0]["state"]["waiting"]
    assert waiting["message"] == "couldn't find key k in ConfigMap default/app"
    lab.config_map("app", {"k": "v"})
    lab.run(20)
    assert lab.phases()[-1][1] == "Running"


def test_kubelet_rejects_a_pod_that_does_not_fit() -> None:
    lab = Lab()
    lab.pod({**APP, "resources": {"requests": {"cpu": "3"}}}, name="first")
    path = lab.pod({**APP, "resources": {"requests": {"cpu": "2"}}})
    lab.run(5)
    message = "Node didn't have enough resource: cpu, requested: 2000, used: 3000, capacity: 4000"
    assert (0.002, "OutOfcpu", message) in lab.happened()
    status = lab.status(path)
    assert (status["phase"], status["reason"]) == ("Failed", "OutOfcpu")
    assert status["message"] == f"Pod was rejected: {message}"
    assert len(lab.runtime.sandboxes) == 1


def test_host_network_pod_uses_the_node_address() -> None:
    lab = Lab(pod_cidr="")
    lab.pod(APP, hostNetwork=True)
    lab.run(5)
    assert lab.status()["podIP"] == "192.168.0.11"


def test_pods_wait_until_the_node_has_a_pod_network() -> None:
    lab = Lab(pod_cidr="")
    lab.pod(APP)
    lab.at(5)
    assert [reason for _, reason, _ in lab.happened()] == ["NetworkNotReady"]
    node = lab.api.objects["/api/v1/nodes/node-1"]
    spec = {**node, "spec": {"podCIDR": "10.244.7.0/24"}}
    lab.put("/api/v1/nodes/node-1", spec)
    lab.at(10)
    assert lab.status()["podIP"] == "10.244.7.2"


def test_missing_pull_secret_is_not_reported_if_the_pod_starts() -> None:
    lab = Lab()
    lab.config_map("there", {}, "Secret")
    lab.pod(APP, imagePullSecrets=[{"name": "there"}, {"name": "regcred"}])
    lab.run(10)
    assert "FailedToRetrieveImagePullSecret" not in [row[1] for row in lab.happened()]
    assert lab.phases()[-1][1] == "Running"
