"""Pod termination: signals, hooks, grace periods, ordering and the final API requests."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.sim.kernel import SECOND, parse_timestamp
from tests.node.kubelet.stub import Lab

STUBBORN = {"name": "app", "image": "busybox:1", "command": ["sleep", "3600"]}
NGINX = {"name": "app", "image": "nginx:1"}


def gone_after(lab: Lab, path: str, grace: int) -> float:
    """Delete a pod that is 20 seconds old, and return how long its object takes to disappear."""
    lab.at(20)
    lab.begin = lab.world.now
    lab.delete(path, grace)
    lab.run(60)
    return lab.phases()[-1][0]


def test_program_that_handles_sigterm_exits_immediately() -> None:
    lab = Lab()
    assert gone_after(lab, lab.pod(NGINX), 30) == 0.008
    assert [phase for _, phase in lab.phases()] == ["Pending", "Running", "Succeeded", "gone"]
    assert lab.happened("Killing") == [(0.002, "Killing", "Stopping container app")]
    last = next(request for request in lab.api.requests if request.method == "DELETE")
    assert last.body == {"gracePeriodSeconds": 0, "preconditions": {"uid": "uid-web"}}
    assert (lab.runtime.containers, lab.runtime.sandboxes, lab.kubelet.workers) == ({}, {}, {})


def test_program_that_ignores_sigterm_is_killed_after_the_grace_period() -> None:
    lab = Lab()
    assert gone_after(lab, lab.pod(STUBBORN), 30) == 30.008
    ended = lab.api.history[-1][2]["status"]["containerStatuses"][0]["state"]["terminated"]
    assert (ended["exitCode"], ended["reason"]) == (137, "Error")


def test_shell_trap_runs_on_sigterm() -> None:
    lab = Lab()
    script = "trap 'exit 0' TERM; while true; do sleep 5; done"
    pod = lab.pod({"name": "app", "image": "busybox:1", "command": ["sh", "-c", script]})
    assert 1 < gone_after(lab, pod, 30) < 5


@pytest.mark.parametrize(
    ("hook", "container", "grace", "gone"),
    [
        ({"sleep": {"seconds": 4}}, NGINX, 30, 4),
        ({"exec": {"command": ["sleep", "60"]}}, STUBBORN, 5, 7),
        ({"exec": {"command": ["sleep", "3"]}}, STUBBORN, 10, 10),
        ({"exec": {"command": ["false"]}}, NGINX, 30, 0),
    ],
)
def test_pre_stop_hook_counts_against_the_grace_period(
    hook: dict[str, Any], container: dict[str, Any], grace: int, gone: float
) -> None:
    """The container still gets at least two seconds after the hook."""
    lab = Lab()
    path = lab.pod({**container, "lifecycle": {"preStop": hook}})
    assert gone_after(lab, path, grace) == pytest.approx(gone, abs=0.02)
    failed = [text for _, _, text in lab.happened("FailedPreStopHook")]
    assert failed == (["PreStopHook failed"] if gone == 0 else [])


def test_sidecars_stop_last_in_reverse_order() -> None:
    lab = Lab()
    sidecars = [
        {
            "name": name,
            "image": "kubelab/http:1",
            "restartPolicy": "Always",
            "env": [{"name": "PORT", "value": port}, {"name": "TERM_DELAY", "value": "2"}],
        }
        for name, port in (("s1", "81"), ("s2", "82"))
    ]
    path = lab.pod(NGINX, initContainers=sidecars)
    lab.at(20)
    lab.begin = lab.world.now
    lab.delete(path, 30)
    lab.run(30)
    status = lab.api.history[-1][2]["status"]
    rows = [*status["containerStatuses"], *status["initContainerStatuses"]]
    began = lab.begin // SECOND
    ended = {
        row["name"]: parse_timestamp(row["state"]["terminated"]["finishedAt"]) // SECOND - began
        for row in rows
    }
    assert ended == {"app": 0, "s2": 2, "s1": 4}


def test_second_delete_can_only_shorten_the_grace_period() -> None:
    lab = Lab()
    path = lab.pod(STUBBORN)
    lab.at(20)
    lab.begin = lab.world.now
    lab.delete(path, 30)
    lab.at(5)
    lab.delete(path, 3)
    lab.run(20)
    assert lab.phases()[-1] == (8.008, "gone")


def test_force_deletion_still_stops_the_containers() -> None:
    lab = Lab()
    path = lab.pod(STUBBORN)
    lab.at(20)
    lab.begin = lab.world.now
    lab.api.drop(path)
    lab.run(1.9)
    assert [record.state for record in lab.runtime.list_container_statuses("uid-web")] == [
        "running"
    ]
    lab.run(1)
    assert lab.runtime.containers == {}


def test_active_deadline_fails_the_pod() -> None:
    lab = Lab()
    lab.pod(STUBBORN, activeDeadlineSeconds=20, terminationGracePeriodSeconds=5)
    lab.run(60)
    message = "Pod was active on the node longer than the specified deadline"
    assert lab.happened("DeadlineExceeded") == [(20.001, "DeadlineExceeded", message)]
    assert lab.phases()[-1][1] == "Failed"
    assert lab.phases()[-1][0] == pytest.approx(25, abs=0.02)
    assert (lab.status()["reason"], lab.status()["message"]) == ("DeadlineExceeded", message)


def test_finished_pods_stop_their_sidecars() -> None:
    lab = Lab()
    sidecar = {"name": "side", "image": "nginx:1", "restartPolicy": "Always"}
    job = {"name": "app", "image": "kubelab/job:1"}
    lab.pod(job, restartPolicy="Never", initContainers=[sidecar])
    lab.run(30)
    assert lab.status()["phase"] == "Succeeded"
    assert [record.state for record in lab.runtime.list_container_statuses("uid-web")] == [
        "exited",
        "exited",
    ]


def test_containers_survive_a_kubelet_restart() -> None:
    lab = Lab()
    lab.pod(NGINX)
    lab.run(9)
    before = lab.runtime.list_container_statuses("uid-web")
    written = len(lab.api.history)
    lab.world.stop_component("kubelet/node-1")
    lab.run(20)
    lab.world.begin("kubelet/node-1")
    lab.run(20)
    assert lab.runtime.list_container_statuses("uid-web") == before
    assert len(lab.api.history) == written


def test_power_cycle_recreates_the_sandbox_and_restarts_containers() -> None:
    lab = Lab()
    lab.pod(NGINX)
    lab.run(9)
    parts = ("kernel/node-1", "runtime/node-1", "kubelet/node-1")
    for part in parts:
        lab.world.stop_component(part)
    lab.run(20)
    for part in parts:
        lab.world.begin(part)
    lab.run(20)
    container = lab.status()["containerStatuses"][0]
    assert container["restartCount"] == 1
    assert container["lastState"]["terminated"]["reason"] == "Unknown"
    assert lab.status()["podIPs"] == [{"ip": "10.244.1.3"}]
    text = "Pod sandbox changed, it will be killed and re-created."
    assert [message for _, _, message in lab.happened("SandboxChanged")] == [text]


def test_restarted_kubelet_stops_containers_of_deleted_pods() -> None:
    lab = Lab()
    path = lab.pod(STUBBORN)
    lab.run(9)
    lab.world.stop_component("kubelet/node-1")
    lab.api.drop(path)
    lab.run(20)
    assert [record.state for record in lab.runtime.list_container_statuses("uid-web")] == [
        "running"
    ]
    lab.world.begin("kubelet/node-1")
    lab.run(4)
    assert (lab.runtime.containers, lab.kubelet.workers, lab.kernel.pods) == ({}, {}, {})


def test_http_pre_stop_hook_runs_and_failures_are_reported() -> None:
    lab = Lab()
    good = {"preStop": {"httpGet": {"path": "/healthz", "port": 8080}}}
    bad = {"preStop": {"httpGet": {"path": "/", "port": 81}}}
    one = lab.pod({"name": "app", "image": "kubelab/http:1", "lifecycle": good}, name="one")
    two = lab.pod({"name": "app", "image": "kubelab/http:1", "lifecycle": bad}, name="two")
    lab.run(10)
    lab.delete(one)
    lab.delete(two)
    lab.run(10)
    assert [text for _, _, text in lab.happened("FailedPreStopHook")] == ["PreStopHook failed"]
    assert not [key for key in lab.api.objects if "/pods/" in key]


def test_status_is_reported_once_the_api_server_returns() -> None:
    lab = Lab()
    lab.pod(
        {"name": "app", "image": "kubelab/job:1", "env": [{"name": "DURATION", "value": "20"}]},
        restartPolicy="Never",
    )
    lab.at(10)
    lab.world.stop_component("apiserver-1")
    lab.at(60)
    assert [record.state for record in lab.runtime.list_container_statuses("uid-web")] == ["exited"]
    assert lab.status()["phase"] == "Running"
    lab.world.begin("apiserver-1")
    lab.at(75)
    assert lab.status()["phase"] == "Succeeded"
