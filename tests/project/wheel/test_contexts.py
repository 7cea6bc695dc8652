"""All commands see the same clusters, and no crash points kubectl somewhere else unannounced."""

import json
import os
import signal
import subprocess
import sys
import time
from contextlib import contextmanager, suppress

import pytest
import yaml

from tests.support.tidy import ROOT
from tests.tools.kubeconfig.test_writing import THEIRS
from tests.tools.serve.test_background import fetch

pytestmark = [pytest.mark.slow, pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")]

SERVE = "from kubelab import Cluster; Cluster(0, dns=False).serve(kubeconfig='.kube/config')"
DIE_WHILE_WRITING = """
import os, sys
def die(event, args):
    if event == "os.rename" and str(args[1]).endswith("/config"):
        os.kill(os.getpid(), 9)
sys.addaudithook(die)
"""
WEB = "kubectl create deployment web --image=nginx && kubectl expose deployment web --port=80"


@pytest.fixture
def config(user):
    file = user.home / ".kube" / "config"
    file.parent.mkdir()
    file.write_text(THEIRS)
    yield file
    with suppress(FileNotFoundError, ProcessLookupError):
        signal_background_process(user, signal.SIGKILL)


def get_address_file(user):
    return user.home / ".local/share/kubelab/local/process.json"


def signal_background_process(user, number):
    os.kill(json.loads(get_address_file(user).read_text())["pid"], number)


def get_current(config):
    return yaml.safe_load(config.read_text())["current-context"]


def wait_until(condition):
    deadline = time.monotonic() + 180
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.1)


@contextmanager
def running(user, *command):
    """Wait for the first line of a command, and kill it at the end of the block."""
    with subprocess.Popen(command, cwd=user.home, env=user.env, stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout.readline()
            yield
        finally:
            process.kill()


@pytest.mark.sweep
def test_binder_has_one_cluster_that_outlives_a_killed_notebook(user, config):
    user.env["JUPYTERHUB_SERVICE_PREFIX"] = "/user/ada/"
    code = (
        "from jupyterlab.labapp import LabApp\n"
        "app = LabApp(); app.load_config_file(); print(app.default_url)"
    )
    assert "0-start.ipynb" in user.run(ROOT / "binder/start", "python", "-c", code).stdout
    wait_until(lambda: get_current(config) == "kubelab")
    assert "already running" in user.run("kubelab", "start").stdout
    user.run("kubelab", "shell", "-c", WEB)
    service = user.run("kubelab", "service", "web", "--url")
    assert fetch(service.stdout)[0] == 200
    assert f"/user/ada/proxy/{service.stdout.strip().rpartition(':')[2]}/" in service.stderr

    before = config.read_text()
    with running(user, "python", "-uc", f"{SERVE}; print(); import signal; signal.pause()"):
        assert get_current(config) == "kubelab-served"
        assert "c.serve()" in user.run("kubelab", "status").stdout
    wait_until(lambda: config.read_text() == before)
    assert "web" in user.run("kubelab", "kubectl", "get", "deployments").stdout
    assert "is now kubelab. It was kubelab-served." in user.run("kubelab", "status").stderr

    # At a logout, there is no terminal in which to announce that `prod` is current again.
    signal_background_process(user, signal.SIGTERM)
    wait_until(lambda: not get_address_file(user).exists())
    assert get_current(config) == "kubelab"
    assert "is now prod" in user.run("kubelab", "status", check=False).stderr
    assert config.read_text() == THEIRS


@pytest.mark.sweep
def test_the_other_commands_use_the_cluster_of_kubelab_serve(user, config):
    with running(user, "kubelab", "serve", "--nodes=1", "--kubeconfig", config):
        shell = user.run("kubelab", "shell", "-c", f"{WEB} && minikube service web --url")
        url = shell.stdout.split()[-1]
        assert "Welcome to nginx" in fetch(url)[1]
        assert user.run("kubelab", "service", "web", "--url").stdout.strip() == url
        assert "already running" in user.run("kubelab", "start").stdout
        assert "Ctrl-C" in user.run("kubelab", "stop", "kubelab-served", check=False).stderr
    status = user.run("kubelab", "status", check=False)
    assert "There is no cluster" in status.stdout
    assert "is now prod" in status.stderr
    assert config.read_text() == THEIRS


@pytest.mark.sweep
def test_start_recovers_from_a_kill_during_a_write_but_fails_on_a_foreign_lock(user, config):
    lock = config.with_name("config.lock")
    assert user.python(DIE_WHILE_WRITING + SERVE, check=False).returncode == -signal.SIGKILL
    assert config.read_text() == THEIRS
    assert lock.exists()
    assert "is now kubelab. It was prod." in user.run("kubelab", "start", "--nodes=1").stdout
    assert "is now prod. It was kubelab." in user.run("kubelab", "stop").stderr

    lock.touch()
    failed = user.run("kubelab", "start", check=False)
    assert (failed.returncode, failed.stdout) == (1, "")
    assert "is locked by another program" in failed.stderr
    assert config.read_text() == THEIRS
    lock.unlink()
    assert "Restarted" in user.run("kubelab", "start").stdout
