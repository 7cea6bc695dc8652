"""Node registration, conditions and Leases."""

from __future__ import annotations

from kubelab.api.objects import Obj, get
from kubelab.sim.kernel import SECOND
from tests.node.kubelet.stub import NODE, Lab

PATH = f"/api/v1/nodes/{NODE}"
LEASE = f"/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/{NODE}"


def conditions(lab: Lab) -> list[tuple[str, str, str, str]]:
    """Return the node's conditions from the API server."""
    rows = lab.api.objects[PATH]["status"]["conditions"]
    return [(row["type"], row["status"], row["reason"], row["message"]) for row in rows]


def node_events(lab: Lab) -> list[tuple[str, str]]:
    """Return the reason and message of each Event for the node."""
    events = [event for _, event in lab.api.events]
    return [(e["reason"], e["message"]) for e in events if e["involvedObject"]["kind"] == "Node"]


def test_node_with_a_pod_cidr_registers_as_ready() -> None:
    lab = Lab()
    node = lab.api.objects[PATH]
    assert conditions(lab) == [
        (
            "MemoryPressure",
            "False",
            "KubeletHasSufficientMemory",
            "kubelet has sufficient memory available",
        ),
        ("DiskPressure", "False", "KubeletHasNoDiskPressure", "kubelet has no disk pressure"),
        (
            "PIDPressure",
            "False",
            "KubeletHasSufficientPID",
            "kubelet has sufficient PID available",
        ),
        ("Ready", "True", "KubeletReady", "kubelet is posting ready status"),
    ]
    labels = node["metadata"]["labels"]
    assert (labels["kubernetes.io/hostname"], labels["kubernetes.io/os"]) == (NODE, "linux")
    assert node["status"]["addresses"] == [
        {"type": "InternalIP", "address": "192.168.0.11"},
        {"type": "Hostname", "address": NODE},
    ]
    assert node["status"]["nodeInfo"]["kubeletVersion"] == "v1.37.1"
    assert node["status"]["allocatable"]["cpu"] == "4"


def test_node_is_not_ready_until_it_has_a_pod_cidr() -> None:
    lab = Lab(pod_cidr="")
    kind, state, reason, message = conditions(lab)[-1]
    assert (kind, state, reason) == ("Ready", "False", "KubeletNotReady")
    assert message.startswith("container runtime network not ready: NetworkReady=false reason:Netw")
    node = lab.api.objects[PATH]
    lab.put(PATH, {**node, "spec": {"podCIDR": "10.244.3.0/24"}})
    lab.run(1)
    assert conditions(lab)[-1][1:3] == ("True", "KubeletReady")
    assert node_events(lab)[-1] == ("NodeReady", f"Node {NODE} status is now: NodeReady")


def test_kubelet_records_its_startup_events() -> None:
    lab = Lab()
    names = ("NodeHasSufficientMemory", "NodeHasNoDiskPressure", "NodeHasSufficientPID")
    assert node_events(lab)[:4] == [
        ("Starting", "Starting kubelet."),
        *((name, f"Node {NODE} status is now: {name}") for name in names),
    ]


def test_given_node_keeps_its_capacity_and_labels() -> None:
    status = {"capacity": {"cpu": "64", "pods": "9"}, "allocatable": {"cpu": "63", "pods": "9"}}
    lab = Lab(status=status)
    node = lab.api.objects[PATH]
    assert node["status"]["capacity"] == status["capacity"]
    assert node["status"]["allocatable"] == status["allocatable"]


def test_the_lease_is_renewed_every_ten_seconds() -> None:
    """The Lease is the heartbeat. An unchanged status is sent only every 5 minutes."""
    lab = Lab()
    before = len(lab.api.requests)
    lab.run(301)
    later = lab.api.requests[before:]
    renewals = [request for request in later if request.path == LEASE]
    reports = [request for request in later if request.path == f"{PATH}/status"]
    assert (len(renewals), len(reports)) == (30, 1)
    spec = lab.api.objects[LEASE]["spec"]
    assert (spec["holderIdentity"], spec["leaseDurationSeconds"]) == (NODE, 40)


def test_idle_kubelet_has_only_background_work() -> None:
    lab = Lab()
    assert lab.world.get_next_foreground_time() is None


def test_restarted_kubelet_adopts_its_existing_node() -> None:
    lab = Lab()
    created: Obj = lab.api.objects[PATH]
    lab.world.stop_component(f"kubelet/{NODE}")
    lab.run(100)
    lab.world.begin(f"kubelet/{NODE}")
    lab.run(20)
    assert conditions(lab)[-1][1] == "True"
    beat = get(lab.api.objects[PATH], "status", "conditions", 3, "lastHeartbeatTime")
    assert beat > created["status"]["conditions"][3]["lastHeartbeatTime"]


def test_full_disk_causes_disk_pressure_within_ten_seconds() -> None:
    lab = Lab()
    lab.runtime.fill_disk()
    lab.run(10)
    kind, state, reason, message = conditions(lab)[1]
    assert (kind, state, reason) == ("DiskPressure", "True", "KubeletHasDiskPressure")
    assert message == "kubelet has disk pressure"
    assert lab.world.now < lab.begin + 11 * SECOND


def test_node_is_not_ready_after_30_seconds_without_its_runtime() -> None:
    lab = Lab()
    lab.world.stop_component(f"runtime/{NODE}")
    lab.run(20)
    assert conditions(lab)[-1][1] == "True"
    lab.run(20)
    assert conditions(lab)[-1] == (
        "Ready",
        "False",
        "KubeletNotReady",
        "container runtime is down",
    )
