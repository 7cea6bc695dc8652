"""What the API server and the kubelet do while the component behind them is unavailable."""

import pytest

from kubelab.sim.kernel import SECOND
from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"


def create(c, name):
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}}
    return c.request("POST", CONFIG_MAPS, body)


@pytest.mark.parametrize(("members", "stopped"), [(1, 1), (3, 2), (3, 3)])
def test_an_api_server_that_starts_without_etcd_judges_and_stores_nothing(members, stopped):
    c = fork_settled(1, etcd=members)
    etcd, first = [f"etcd-{number + 1}" for number in range(stopped)], len(c.trace)
    for name in ("apiserver-1", *etcd):
        c.faults.stop(name)
    c.run(5)
    c.faults.start("apiserver-1")
    asked = c.world.now
    assert "connection refused" in create(c, "failed").message
    assert c.world.now - asked < 30 * SECOND
    for name in etcd:
        c.faults.start(name)
    assert create(c, "stored").ok
    c.run(30)
    assert "failed" not in c.kubectl("get configmaps")
    assert not [one for one in c.trace[first:] if one.detail.get("code") in (401, 403)]


def test_a_client_leaves_a_server_that_cannot_reach_etcd_for_one_that_can():
    c = fork_settled(1, apiservers=2)
    c.faults.stop("apiserver-1")
    c.faults.partition(["apiserver-1"], ["etcd-1"])
    c.faults.start("apiserver-1")
    assert create(c, "stored").ok


def test_late_timeouts_do_not_lead_a_client_back_to_a_server_that_is_cut_off():
    c = fork_settled(3, apiservers=2)
    c.faults.partition(["apiserver-1"])
    c.run(30)
    first = len(c.trace)
    c.run(90)
    unanswered = [one.target for one in c.trace[first:] if "unanswered" in one.detail]
    assert not [name for name in unanswered if name.startswith("kubelet/")]


def test_retries_on_a_slow_disk_do_not_multiply():
    c = fork_settled(1)
    c.faults.slow_disk("etcd-1", 8)
    c.faults.stop("apiserver-1")
    c.faults.start("apiserver-1")
    c.run(45)
    assert 1 <= sum(event.verb == "seed_roles" for event in c.trace) <= 6


def build_pod(name, kind, *, is_mounted=False, is_optional=False):
    """Build a pod whose variables come from the ConfigMap or the Secret of the same name."""
    source = {"name": name, "optional": is_optional}
    container = {"name": "app", "image": "nginx:1.27", "envFrom": [{f"{kind}Ref": source}]}
    spec = {"containers": [container]}
    if is_mounted:
        spec["volumes"] = [{"name": "files", "projected": {"sources": [{kind: source}]}}]
        container["volumeMounts"] = [{"name": "files", "mountPath": "/files"}]
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}


@pytest.mark.parametrize("kind", ["configMap", "secret"])
@pytest.mark.parametrize("age", [30, 3600])
def test_a_kubelet_restarts_containers_with_the_objects_that_it_still_watches(kind, age):
    c = fork_settled(1)
    pods = {
        "plain": {},
        "optional": {"is_optional": True},
        "absent": {"is_optional": True},
        "immutable": {},
        "mounted": {"is_mounted": True, "is_optional": True},
    }
    command = "create configmap" if kind == "configMap" else "create secret generic"
    for name in ("plain", "optional", "immutable", "mounted"):
        c.kubectl(f"{command} {name} --from-literal=COLOR=red")
    c.kubectl(f"""patch {kind.lower()} immutable -p '{{"immutable": true}}'""")
    for name, options in pods.items():
        c.apply(build_pod(name, kind, **options))
    c.settle()
    c.run(age)
    c.faults.stop("apiserver-1")
    for name in pods:
        c.faults.kill_container(name, "app")
    c.run(90)

    rows = [line.split() for line in str(c.shell("node-1", "crictl ps")).splitlines()]
    running = {name: row[0] for name in pods for row in rows if name in row}
    assert list(running) == (list(pods) if age < 300 else ["immutable", "mounted"])
    for name, container in running.items():
        variables = str(c.shell("node-1", f"crictl exec {container} env"))
        assert ("COLOR=red" in variables) == (name != "absent")
    assert "red" in str(c.shell("node-1", f"crictl exec {running['mounted']} cat /files/COLOR"))
