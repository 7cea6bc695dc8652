"""The calls of the CRI: times, answers, errors, and what survives."""

from __future__ import annotations

from kubelab.node.runtime.cri.api import ContainerConfig, Mount, SandboxConfig
from kubelab.sim.kernel import SECOND
from tests.node.programs.machine import Machine


def test_sandboxes_get_sequential_addresses() -> None:
    machine = Machine()
    begin = machine.world.now
    sandbox = machine.answer("run_pod_sandbox", SandboxConfig("default", "b", "uid-b")).value
    assert round((machine.world.now - begin) / SECOND, 1) == 0.3
    assert (machine.sandbox.ip, sandbox.ip) == ("10.244.1.2", "10.244.1.3")


def test_sandbox_creation_fails_when_addresses_run_out() -> None:
    machine = Machine()
    machine.kernel.configure("192.168.0.11", "10.244.1.0/30")
    answer = machine.answer("run_pod_sandbox", SandboxConfig("default", "b", "uid-b"))
    assert not answer.ok
    assert "no IP addresses available in range set" in answer.error


def test_stopping_a_sandbox_kills_its_containers_and_frees_its_address() -> None:
    machine = Machine()
    container = machine.start("nginx:1")
    for _ in range(2):
        assert machine.answer("stop_pod_sandbox", machine.sandbox.id).ok
    assert machine.status(container).exit_code == 137
    assert machine.kernel.pods == {}
    assert machine.answer("remove_pod_sandbox", machine.sandbox.id).ok
    assert (
        machine.runtime.list_container_statuses("uid"),
        machine.runtime.list_sandboxes("uid"),
    ) == ([], [])


def test_errors_name_the_missing_object() -> None:
    machine = Machine()
    assert "not found" in machine.answer("start_container", "abc").error
    config = ContainerConfig("app", "never-pulled:1")
    error = machine.answer("create_container", machine.sandbox.id, config).error
    assert error == 'failed to find image "never-pulled:1": not found'


def test_exec_shares_the_containers_files_and_reports_missing_commands() -> None:
    machine = Machine()
    container = machine.start("busybox", command=("sleep", "100"))
    result = machine.answer("exec_sync", container, ("sh", "-c", "echo a > /tmp/x; cat /tmp/x"))
    assert (result.value.exit_code, result.value.output) == (0, "a\n")
    begin = machine.world.now
    assert machine.answer("exec_sync", container, ("sleep", "5")).value.exit_code == 0
    assert round((machine.world.now - begin) / SECOND) == 5
    answer = machine.answer("exec_sync", container, ("nope",))
    assert not answer.ok and 'exec: "nope": executable file not found in $PATH' in answer.error


def test_exec_ends_with_its_container() -> None:
    machine = Machine()
    container = machine.start("kubelab/crash:1", env=(("CRASH_AFTER", "3"),))
    assert machine.answer("exec_sync", container, ("sleep", "50")).value.exit_code == 137


def test_volume_is_shared_between_containers_and_read_only_is_enforced() -> None:
    machine = Machine()
    mount, locked = Mount("/data", "/v"), Mount("/data", "/v", True)
    one = machine.start("busybox", "one", command=("sleep", "99"), mounts=(mount,))
    two = machine.start("busybox", "two", command=("sleep", "99"), mounts=(locked,))
    machine.answer("exec_sync", one, ("sh", "-c", "echo shared > /data/f"))
    assert machine.answer("exec_sync", two, ("cat", "/data/f")).value.output == "shared\n"
    refused = machine.answer("exec_sync", two, ("sh", "-c", "echo no > /data/f")).value
    assert refused.exit_code == 1
    assert refused.output == "sh: can't create /data/f: Read-only file system\n"


def test_power_cut_keeps_images_and_records_but_not_processes() -> None:
    machine = Machine()
    container = machine.start("nginx:1")
    machine.world.stop_component("runtime/n")
    machine.run(5)
    machine.world.begin("runtime/n")
    machine.run(1)
    status = machine.status(container)
    assert (status.state, status.exit_code, status.reason) == ("exited", 255, "Unknown")
    assert machine.runtime.list_sandboxes("uid")[0].ready is False
    assert machine.answer("image_status", "nginx:1").value is not None


def test_killed_container_exits_with_137_and_notifies_the_kubelet() -> None:
    machine = Machine()
    container = machine.start("nginx:1")
    machine.runtime.kill("default", "web", "app")
    machine.run(1)
    assert machine.status(container).exit_code == 137
    assert len(machine.caller.changes) == 1
