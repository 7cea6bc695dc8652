"""Attached, expanded and ephemeral volumes: the order of operations and the Events recorded."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import ApiError, Cluster
from kubelab.api.objects import get
from tests.stories.test_storage import claim, events, exists, volume

pytestmark = pytest.mark.slow


def pod(name: str, node: str, command: str, **source: Any) -> dict[str, Any]:
    """Build a pod on the given node with a volume mounted at /data."""
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name},
        "spec": {
            "nodeName": node,
            "terminationGracePeriodSeconds": 1,
            "containers": [
                {
                    "name": "c",
                    "image": "busybox",
                    "command": ["sh", "-c", command],
                    "volumeMounts": [{"name": "v", "mountPath": "/data"}],
                }
            ],
            "volumes": [
                {"name": "v", **(source or {"persistentVolumeClaim": {"claimName": "data"}})}
            ],
        },
    }


def disk(**spec: Any) -> dict[str, Any]:
    """Build a CSI volume that can be attached to one node at a time."""
    made = volume("disk", "1Gi", csi={"driver": "disks.example.com", "volumeHandle": "vol-1"})
    del made["spec"]["hostPath"]
    return {**made, "spec": {**made["spec"], **spec}}


@pytest.fixture(scope="module")
def attached() -> Cluster:
    """A pod on node-1 that has written to an attached volume."""
    cluster = Cluster(2, dns=False)
    cluster.apply(
        [
            disk(),
            claim("data", "1Gi", storageClassName=""),
            pod("one", "node-1", "echo hello > /data/x; sleep 3600"),
        ]
    )
    cluster.settle()
    cluster.run(5)
    return cluster


def test_a_volume_is_attached_before_it_is_mounted(attached: Cluster) -> None:
    (held,) = attached.list("VolumeAttachment")
    assert held["spec"] == {
        "attacher": "disks.example.com",
        "nodeName": "node-1",
        "source": {"persistentVolumeName": "disk"},
    }
    assert held["status"] == {"attached": True}
    unique = "kubernetes.io/csi/disks.example.com^vol-1"
    status = attached.get("Node", "node-1")["status"]
    assert status["volumesAttached"] == [{"name": unique, "devicePath": ""}]
    assert status["volumesInUse"] == [unique]
    text = 'AttachVolume.Attach succeeded for volume "disk" '
    assert ("SuccessfulAttachVolume", text, 1) in events(attached, "Pod")


def test_second_node_waits_until_the_volume_is_detached(attached: Cluster) -> None:
    cluster = attached.fork()
    cluster.apply(pod("two", "node-2", "cat /data/x; sleep 3600"))
    cluster.run(10)
    assert get(cluster.get("Pod", "two"), "status", "phase") == "Pending"
    text = 'Waiting for detach for volume "disk" Volume is already used by pod(s) one'
    assert any(row[:2] == ("FailedAttachVolume", text) for row in events(cluster, "Pod"))
    cluster.delete("Pod", "one")
    assert cluster.run_until("pod/two condition=Ready", 20)
    assert cluster.kubectl("logs two") == "hello\n"
    assert [item["spec"]["nodeName"] for item in cluster.list("VolumeAttachment")] == ["node-2"]


def test_a_bound_claim_says_whether_a_pod_uses_it(attached: Cluster) -> None:
    cluster = attached.fork()

    def read_condition() -> tuple[str, ...]:
        (row,) = cluster.get("PersistentVolumeClaim", "data")["status"]["conditions"]
        return row["type"], row["status"], row["reason"], row["message"]

    used = ("Unused", "False", "PodUsingPVC", "A pod is currently referencing this PVC")
    unused = ("Unused", "True", "NoPodsUsingPVC", "No pods are currently referencing this PVC")
    assert read_condition() == used
    cluster.delete("Pod", "one")
    cluster.run(5)
    assert read_condition() == unused
    assert unused[3] in cluster.kubectl("describe pvc data")
    brief = pod("brief", "node-1", "sleep 5")
    brief["spec"]["restartPolicy"] = "Never"
    cluster.apply([brief, claim("unbound", "1Gi", storageClassName="")])
    cluster.run(1)
    assert read_condition() == used
    assert cluster.run_until("pod/brief jsonpath={.status.phase}=Succeeded", 30)
    cluster.run(1)
    assert read_condition() == unused
    assert "conditions" not in cluster.get("PersistentVolumeClaim", "unbound")["status"]


def test_a_driver_that_asks_for_csi_nodes_is_told_that_there_are_none(attached: Cluster) -> None:
    driver = {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "CSIDriver",
        "metadata": {"name": "disks.example.com"},
        "spec": {"preventPodSchedulingIfMissing": True},
    }
    response = attached.fork().request("POST", "/apis/storage.k8s.io/v1/csidrivers", body=driver)
    assert "does not simulate spec.preventPodSchedulingIfMissing" in str(response.headers)


def test_volume_is_force_detached_from_a_dead_node_after_six_minutes(attached: Cluster) -> None:
    cluster = attached.fork()
    cluster.faults.stop_node("node-1")
    cluster.run(60)
    cluster.kubectl("delete pod one --force --grace-period=0")
    cluster.apply(pod("two", "node-2", "cat /data/x; sleep 3600"))
    cluster.run(350)
    assert get(cluster.get("Pod", "two"), "status", "phase") == "Pending"
    assert cluster.run_until("pod/two condition=Ready", 30)


def test_out_of_service_taint_detaches_volumes_immediately(attached: Cluster) -> None:
    cluster = attached.fork()
    cluster.faults.stop_node("node-1")
    cluster.run(60)
    cluster.kubectl("delete pod one --wait=false")
    cluster.kubectl("taint node node-1 node.kubernetes.io/out-of-service=shutdown:NoExecute")
    cluster.apply(pod("two", "node-2", "cat /data/x; sleep 3600"))
    assert cluster.run_until("pod/two condition=Ready", 60)


def test_volume_is_detached_even_if_a_status_update_is_lost(attached: Cluster) -> None:
    cluster = attached.fork()
    cluster.kubectl("delete pod one --wait=false")
    kubelet: Any = cluster.world.components["kubelet/node-1"]
    assert cluster.history.run_until(lambda: not kubelet.node.in_use, 10)
    cluster.faults.stop("etcd-1")
    cluster.run(15)
    cluster.faults.start("etcd-1")
    cluster.run(5)
    cluster.apply(pod("two", "node-2", "cat /data/x; sleep 3600"))
    assert cluster.run_until("pod/two condition=Ready", 60)


def test_claim_expands_only_if_its_class_allows_it() -> None:
    cluster = Cluster(1, dns=False)
    grow = {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": {"name": "grow"},
        "provisioner": "kubelab.dev/directory",
        "allowVolumeExpansion": True,
    }
    rigid = {**grow, "metadata": {"name": "rigid"}, "allowVolumeExpansion": False}
    claims = [claim("data", "1Gi", storageClassName="grow")]
    claims.append(claim("fixed", "1Gi", storageClassName="rigid"))
    cluster.apply([grow, rigid, *claims])
    cluster.settle()
    more = '{"spec":{"resources":{"requests":{"storage":"2Gi"}}}}'
    cluster.kubectl(["patch", "pvc", "data", "-p", more])
    cluster.settle()
    held = cluster.get("PersistentVolumeClaim", "data")
    assert held["status"]["capacity"] == {"storage": "2Gi"}
    assert [row["type"] for row in held["status"]["conditions"]] == ["Unused"]
    made = cluster.get("PersistentVolume", held["spec"]["volumeName"])
    assert made["spec"]["capacity"] == {"storage": "2Gi"}
    reasons = [row[0] for row in events(cluster, "PersistentVolumeClaim")]
    assert {"ExternalExpanding", "Resizing", "VolumeResizeSuccessful"} <= {*reasons}
    with pytest.raises(ApiError, match="only dynamically provisioned pvc can be resized"):
        cluster.apply(claim("fixed", "2Gi", storageClassName="rigid"))


def test_ephemeral_claim_is_owned_by_its_pod() -> None:
    cluster = Cluster(1, dns=False)
    template = {
        "spec": {
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": "1Gi"}},
        }
    }
    made = pod("db", "", "sleep 3600", ephemeral={"volumeClaimTemplate": template})
    del made["spec"]["nodeName"]
    cluster.apply(made)
    cluster.settle()
    owner = cluster.get("PersistentVolumeClaim", "db-v")["metadata"]["ownerReferences"][0]
    assert (owner["kind"], owner["name"]) == ("Pod", "db")
    assert get(cluster.get("Pod", "db"), "status", "phase") == "Running"
    cluster.delete("Pod", "db")
    cluster.settle()
    cluster.run(5)
    assert not exists(cluster, "PersistentVolumeClaim", "db-v")


def test_recreated_claim_does_not_see_the_old_data() -> None:
    cluster = Cluster(1, dns=False)
    for number in (1, 2):
        pods = pod("p", "", "cat /data/x; echo hi > /data/x; sleep 3600")
        cluster.apply([claim("data", "1Gi"), pods])
        cluster.settle()
        log = cluster.kubectl("logs p")
        assert log == "cat: can't open '/data/x': No such file or directory\n", number
        cluster.delete("Pod", "p")
        cluster.delete("PersistentVolumeClaim", "data")
        cluster.settle()


def test_unbound_claim_or_missing_directory_blocks_the_mount() -> None:
    cluster = Cluster(1, dns=False)
    cluster.settle()
    cluster.apply(
        [
            pod("claims", "node-1", "sleep 3600"),
            pod("looks", "node-1", "sleep 3600", hostPath={"path": "/data", "type": "Directory"}),
        ]
    )
    cluster.run(3)
    told = [text for reason, text, _ in events(cluster, "Pod") if reason == "FailedMount"]
    assert told == [
        "Unable to attach or mount volumes: unmounted volumes=[v], unattached volumes=[], failed "
        "to process volumes=[v]: error processing PVC default/data: failed to fetch PVC from API "
        'server: persistentvolumeclaims "data" not found',
        'MountVolume.SetUp failed for volume "v" : hostPath type check failed: /data is not a '
        "directory",
    ]


def test_a_driver_that_needs_no_attachment_is_not_waited_for():
    c = Cluster(1, dns=False)
    driver = {"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver"}
    driver |= {"metadata": {"name": "disks.example.com"}, "spec": {"attachRequired": False}}
    c.apply([driver, disk(), claim("data", "1Gi", storageClassName="")])
    c.apply(pod("one", "node-1", "sleep 3600"))
    assert c.run_until("pod/one condition=Ready", 30)
    assert not c.list("VolumeAttachment")
    assert not get(c.get("Node", "node-1"), "status", "volumesInUse")


def test_a_deleted_pod_that_never_ran_frees_its_disk_and_the_wait_is_reported_once():
    c = Cluster(2, dns=False)
    stuck = pod("one", "node-1", "sleep 3600")
    stuck["spec"]["containers"][0]["image"] = "redis:nosuchtag"
    c.apply([disk(), claim("data", "1Gi", storageClassName=""), stuck])
    c.run(20)
    c.faults.stop_node("node-1")
    c.kubectl("delete pod one --wait=false")
    c.apply(pod("two", "node-2", "sleep 3600"))
    assert not c.run_until("pod/two condition=Ready", 350)
    assert c.run_until("pod/two condition=Ready", 150)
    reports = [one for one in c.list("Event") if one["reason"] == "FailedAttachVolume"]
    assert [one["count"] for one in reports] == [1]


def test_a_provisioned_volume_has_the_mount_options_of_its_class():
    c = Cluster(1, dns=False)
    fast = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "fast"}}
    fast |= {"provisioner": "kubelab.dev/directory", "mountOptions": ["noatime"]}
    c.apply([fast, claim("data", "1Gi", storageClassName="fast")])
    c.settle()
    assert [one["spec"]["mountOptions"] for one in c.list("PersistentVolume")] == [["noatime"]]
