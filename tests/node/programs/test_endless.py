"""`yes` and the random devices never end by themselves, and `head` gets what it asks for."""

import subprocess
from functools import cache

import pytest

from kubelab import Cluster
from tests.conftest import program
from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow

LINES = [
    "yes | head -c 1M | wc -c",
    "yes | head -c 8M | wc -c",
    "yes abc | head -n 300000 | md5sum",
    "yes é | head -c 200001 | md5sum",
    "yes | tr -d '\\n' | head -c 300000 | md5sum",
    "yes | base64 | head -c 300000 | md5sum",
    "yes | sed s/y/n/ | head -n 2000 | md5sum",
    "yes | grep y | head -n 2000 | wc -l",
    "yes | head -c 2000 | head -c 50M | wc -c",
    "(yes | head -c 5000; echo end) | tail -n 2",
    "yes | (head -c 5000 > /dev/null; echo read)",
    "yes | dd bs=1024 count=300 iflag=fullblock status=none | wc -c",
    "yes | while read a; do echo $a; break; done",
    "yes | true; yes | cat | cat | true; echo done",
    "yes | cat | head -1; echo ${PIPESTATUS[@]}",
    "x=$(yes | head -c 5000); echo ${#x}",
    "tr -dc A-Za-z0-9 < /dev/urandom | head -c 1000 | wc -c",
    "LC_ALL=C tr -dc A-Za-z0-9 < /dev/urandom | head -c 8M | wc -c",
    "cat /dev/urandom | tr -dc 0-9 | head -c 100000 | wc -c",
    "cat /dev/urandom | head -n 30 | wc -l",
    "base64 /dev/urandom | head -c 1M | wc -c",
    "echo a | cat - /dev/zero | head -c 9000 | md5sum",
    "tr '\\0' a < /dev/zero | head -c 70000 | md5sum",
    "set -o pipefail; head -c 5000 < /dev/urandom | wc -c; echo $?",
    "set -o pipefail; tr -dc a < /dev/urandom | head -c 3; echo $?",
]


@cache
def boot():
    c = fork_settled(nodes=1)
    c.kubectl("run box --image=debian:12 -- sleep 99999")
    c.settle()
    return c


@pytest.mark.native
@pytest.mark.parametrize("line", LINES)
def test_a_pipeline_prints_what_bash_does(line):
    command = [program("bash", "install bash"), "-c", line]
    real = subprocess.run(command, capture_output=True, text=True, timeout=20).stdout
    c = boot().fork()
    assert c.kubectl(["exec", "box", "--", "bash", "-c", line]) == real
    assert c.terminal(line) == real


def start(script, volume=None):
    c = boot().fork()
    container = {"name": "app", "image": "busybox", "command": ["sh", "-c", script]}
    container["volumeMounts"] = [{"name": "v", "mountPath": "/v"}]
    spec = {"containers": [container], "volumes": [{"name": "v", "emptyDir": volume or {}}]}
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"}, "spec": spec})
    c.run(120)
    return c


@pytest.mark.parametrize(
    "script",
    ["yes", "yes > /v/f", "yes | wc -l", "yes | cat > /dev/null", "cat /dev/urandom > /dev/null"],
)
def test_a_source_keeps_running_and_is_saved(script, tmp_path):
    c = start(script)
    c.save(tmp_path / "c.kubelab")
    opened = Cluster.open(tmp_path / "c.kubelab")
    opened.run(30)
    for cluster in (c, opened):
        assert cluster.kubectl("get pod app --no-headers").split()[1:4] == ["1/1", "Running", "0"]


def test_a_blocked_source_goes_on_in_an_opened_cluster(tmp_path):
    start("yes | (sleep 200; head -c 9000 | wc -c); sleep 999").save(tmp_path / "c.kubelab")
    c = Cluster.open(tmp_path / "c.kubelab")
    c.run(100)
    assert c.kubectl("logs app") == "9000\n"


@pytest.mark.parametrize(
    "ending", ["| head -c 5000000", "| head -c 500M", "| dd bs=1M count=50", ""]
)
def test_its_output_counts_toward_a_size_limit(ending):
    c = start(
        f"yes {ending} > /v/f; sleep 999".replace("count=50 > ", "count=50 of="),
        {"sizeLimit": "1Mi"},
    )
    assert c.get("pod/app")["status"]["reason"] == "Evicted"


@pytest.mark.parametrize(
    ("script", "notice"),
    [
        ("yes", "yes keeps running, but writes only 2,000 bytes"),
        ("yes | tr -d y | head -c 8M > /dev/null", "writes only 10,485,760 bytes"),
        ("yes | grep n | head -1", "writes only 262,144 bytes"),
        ("yes | while read a; do :; done", "writes only 16,384 bytes"),
        ("yes | nl | head -1; sleep 999", "nl needs all of its input at once"),
        ("yes | head -c 50M | wc -c; sleep 999", "printing more than 10,000,000 bytes"),
        ("timeout 5 yes | wc -l > /dev/null; echo ended; sleep 999", "ended"),
    ],
)
def test_a_limit_is_named(script, notice):
    assert notice in start(script).kubectl("logs app")
