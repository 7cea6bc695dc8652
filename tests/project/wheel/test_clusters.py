"""Clusters survive an upgrade, a restart, a full disk and a kill during a write."""

import contextlib
import json
import os
import shutil
import signal
import sys
import time

import pytest

from tests.support.tidy import ROOT
from tests.support.tiers import mark_promises

pytestmark = [pytest.mark.slow, pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")]

# Commands, with what they print for the clusters of tests/compat/9db6b6d/background/record.sh.
RECORDED = {
    "kubectl exec keeper -- cat /data/notes.txt": "week-one",
    "kubectl exec keeper -- wget -qO- http://menu": "<h1>Menu été</h1>",
    "kubectl rollout history deploy/web | grep -c none": "2",
    "kubectl get ns default -o jsonpath={.metadata.labels.team}": "blue",
    "kubectl get sa default -o jsonpath={.imagePullSecrets[0].name}": "regcred",
    "kubectl -n kube-system get deploy coredns -o jsonpath={.spec.replicas}": "3",
    "kubectl -n kube-system get cm coredns -o jsonpath={.data.extra}": "mine",
    "kubectl get node minikube-m02 -o jsonpath={.spec.unschedulable}": "true",
    "kubectl get cm owned -o name": "configmap/owned",
    "kubectl get pods -l job-name=migrate -o jsonpath={..phase}": "Succeeded",
    "docker images | grep -c -e menu -e answer": "2",
    "docker logs hello": "hello",
    "minikube config get memory": "4096",
}


@pytest.fixture
def folder(user):
    folder = user.home / ".local/share/kubelab/local"
    yield folder
    with contextlib.suppress(OSError):
        os.kill(read_pid(folder), signal.SIGKILL)


def read_pid(folder):
    return json.loads((folder / "process.json").read_text())["pid"]


def shell(user, script):
    return user.run("kubelab", "shell", "--no-start", "-c", script).stdout


@pytest.mark.sweep
@pytest.mark.parametrize("release", mark_promises(["9db6b6d", "c517777"], 1))
def test_an_old_cluster_is_whole_after_an_upgrade_and_after_a_restart(user, folder, release):
    shutil.copytree(ROOT / "tests/compat" / release / "background", folder)
    for _ in range(2):
        shell(user, "minikube start")
        output = shell(user, "\n".join(f'echo "$({line})"' for line in RECORDED))
        assert output.splitlines() == list(RECORDED.values())
        user.run("kubelab", "stop")
    code = (
        "from kubelab import Cluster\n"
        f"c = Cluster.open({str(folder / 'clusters/minikube.kubelab')!r})\n"
        "print(c.curl('keeper', 'http://menu/').body)"
    )
    assert "Menu été" in user.python(code).stdout


def test_a_private_file_from_c517777_keeps_the_token_and_the_consent(user, folder):
    shutil.copytree(ROOT / "tests/compat/c517777/background", folder)
    token = json.loads((folder / "clusters/kubelab.private.json").read_text())["secrets"]["token"]
    script = """kubelab start
kubectl run client --image=busybox --restart=Never --rm -i -- wget -qO- http://answer"""
    assert "42" in shell(user, script)
    assert token in (folder / "kubeconfig").read_text()


@pytest.mark.sweep
def test_a_cluster_that_cannot_be_saved_keeps_running(user, folder):
    import resource

    def limit_file_size(size):
        resource.prlimit(read_pid(folder), resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))

    user.run("kubelab", "start", "--nodes", "1")
    limit_file_size(10_000)
    shell(user, "kubectl create configmap recent")
    result = user.run("kubelab", "stop", check=False)
    assert result.returncode == 1
    assert "could not be saved, so it keeps running" in result.stderr
    limit_file_size(resource.RLIM_INFINITY)
    user.run("kubelab", "stop")
    user.run("kubelab", "start")
    assert "recent" in shell(user, "kubectl get configmaps")

    limit_file_size(10_000)
    os.kill(read_pid(folder), signal.SIGTERM)
    deadline = time.monotonic() + 120
    while "saved last" not in user.run("kubelab", "status", check=False).stderr:
        assert time.monotonic() < deadline


def kill_at_write(number):
    return f"""
import itertools, os
writes = itertools.count(1)
os.fsync = lambda handle: next(writes) == {number} and os.kill(os.getpid(), 9)
"""


@pytest.mark.sweep
def test_a_kill_while_saving_leaves_the_previous_file(user):
    code = f"""{kill_at_write(2)}
from kubelab import Cluster
c = Cluster(nodes=1)
for name in ("first", "second"):
    c.kubectl(f"create configmap {{name}}")
    c.save("lab.kubelab")
"""
    assert user.python(code, check=False).returncode == -signal.SIGKILL
    code = "import kubelab; print(kubelab.Cluster.open('lab.kubelab').kubectl('get cm'))"
    assert "first" in user.python(code).stdout


def test_a_kill_during_any_write_of_the_migration_loses_nothing(user, folder):
    shutil.copytree(ROOT / "tests/compat/9db6b6d/background", folder)
    (folder / "clusters/minikube.zip").unlink()
    load = """
from kubelab import Cluster
from kubelab.cli.background import home, state
from kubelab.tools.standins import Workstation
tools = Workstation(Cluster)
state.StateFolder(home.Home(), tools).load()
tools.start_cluster(tools.clusters["kubelab"])
print(*tools.docker.images, tools.current.cluster.shell("node-1", "ls -l /root/notes"))
"""
    # Docker's file, then the private file, and then the cluster's file.
    for number in (1, 2, 2):
        assert user.python(kill_at_write(number) + load, check=False).returncode == -signal.SIGKILL
    output = user.python(load).stdout
    assert "menu:dev" in output
    assert "-rw-------" in output
