"""Long commands in the dashboard and in the background process can always be ended."""

import json
import os
import signal
import subprocess
import time
from threading import Thread
from urllib.request import urlopen

import pytest

from kubelab import Cluster
from kubelab.cli.background.home import build_python_command
from kubelab.tools.serve import dashboard
from tests.tools.serve import test_dashboard
from tests.tools.serve.test_background import read_address
from tests.tools.serve.test_dashboard import ask, connect, get_url, type_line

pytestmark = test_dashboard.pytestmark
home, run, server = test_dashboard.home, test_dashboard.run, test_dashboard.server

LONG = {"command": "type", "kind": "feed", "text": "kubectl create configmap late; skip 9999h"}
CTRL_C = {"command": "type", "kind": "interrupt"}


def read_reply(link):
    while "done" not in (reply := json.loads(link.recv())):
        pass
    return reply


def start_long_command(link, cluster, **command):
    """Send a command, and return once it has moved the clock."""
    before = cluster.world.now
    link.send(json.dumps(LONG | command))
    while cluster.world.now < before + 60e9:
        time.sleep(0.01)


@pytest.mark.parametrize(
    "line",
    [
        LONG["text"],
        "sleep 9999",
        "kubectl wait node/node-1 --for=delete --timeout=1h",
        "ssh node-1 sleep 9999",
        "while true; do sleep 1; done",
    ],
)
def test_ctrl_c_takes_a_typed_command_back(server, line):
    c, before = server.cluster, server.cluster.now
    with connect(get_url(server)) as link:
        # One write delivers both messages before the command begins, for it may end by itself.
        texts = map(json.dumps, [LONG | {"text": line}, CTRL_C])
        frame = test_dashboard.websocket.ABNF
        frames = (frame.create_frame(text, frame.OPCODE_TEXT).format() for text in texts)
        link.sock.sendall(b"".join(frames))
        assert "you interrupted it" in read_reply(link)["alert"]
        assert (c.now - before).total_seconds() < 1 and "late" not in c.kubectl("get configmaps")
        assert "42" in type_line(link, "echo $((6*7))")


def test_a_watch_outlasts_a_canceled_command():
    c = Cluster(1, dns=False)
    c.settle()
    with (
        c.serve(http=True) as server,
        connect(get_url(server)) as link,
        urlopen(f"{server.url}/api/v1/configmaps?watch=true", timeout=60) as watch,
    ):
        start_long_command(link, c)
        assert "canceled" in ask(link, "cancel")["alert"]
        type_line(link, "kubectl create configmap next")
        while b'"next"' not in (line := watch.readline()):
            assert line and b'"late"' not in line


def test_closing_the_page_or_stopping_the_server_cancels(server):
    c, before = server.cluster, server.cluster.now
    with connect(get_url(server)) as link:
        start_long_command(link, c)
    assert "late" not in c.kubectl("get configmaps")
    with connect(get_url(server)) as link:
        start_long_command(link, c)
        server.stop()
    assert (c.now - before).total_seconds() < 1


def test_a_command_does_not_lock_out_other_clients_for_long(server, monkeypatch):
    with connect(get_url(server)) as link:
        ask(link, "here")
        monkeypatch.setattr(dashboard, "MAX_COMMAND_SECONDS", 0.1)
        assert "shorter steps" in ask(link, "run", seconds=10**8)["alert"]


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.parametrize("how", ["kubelab stop", "SIGTERM"])
def test_stopping_interrupts_the_dashboard_and_saves(home, run, how):
    run("start --nodes=1")
    stopping = Thread(target=run, args=["stop"])
    with connect(run("dashboard --url").out) as link:
        type_line(link, "kubectl create configmap early")
        link.send(json.dumps(LONG))
        time.sleep(0.5)
        if how == "SIGTERM":
            os.kill(read_address(home)["pid"], signal.SIGTERM)
        else:
            stopping.start()
        assert "is being stopped" in read_reply(link)["alert"]
    if how != "SIGTERM":
        stopping.join()
    while home.is_process_running():
        time.sleep(0.05)
    assert "unexpectedly" not in run("start").err
    with connect(run("dashboard --url").out) as link:
        screen = type_line(link, "kubectl get configmaps")
    assert "early" in screen and "late" not in screen


@pytest.mark.sweep
@pytest.mark.slow
def test_a_background_command_ends_with_its_client_or_at_a_stop(home, run):
    def send(line):
        command = [*build_python_command("kubelab.cli.standin"), *line.split()]
        return subprocess.Popen(command, stderr=subprocess.PIPE, text=True)

    def start_waiting():
        # This waits in real time, for a pod that never starts.
        client = send("minikube service web --url")
        time.sleep(2)
        assert client.poll() is None
        return client

    run("start --nodes=1")
    with connect(run("dashboard --url").out) as link:
        type_line(link, "kubectl create service nodeport web --tcp=80")
    with start_waiting() as client:
        client.send_signal(signal.SIGINT)
    assert "Running" in run("status").out
    with start_waiting() as client:
        run("stop")
        assert client.wait() == 130 and "is being stopped" in client.stderr.read()
