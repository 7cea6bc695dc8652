"""An ending and `diagnose` name why a container fails, and where a real cluster shows the error."""

import pytest

from kubelab import views
from kubelab.explain.health.refusals import TEXTS
from kubelab.explain.story import get_story
from kubelab.node.runtime.filesystem.refusals import Cause
from tests.explain.health.failing_pods import image, mount, play, pod, shell, tell, with_files
from tests.explain.laws.attempts import read_ending
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

FLASK = "from flask import Flask\napp = Flask(__name__)\napp.run(port=5000)\n"
DOCKERFILE = (
    'FROM python:3.12\nRUN pip install flask\nCOPY app.py /app/\nCMD ["python", "/app/app.py"]'
)
APP = image({"Dockerfile": DOCKERFILE, "app.py": FLASK})
NAMED_PORT = {"httpGet": {"port": "http"}}
DELETE = "delete pod app --wait=false"
LOGS, DESCRIBE = "kubectl logs", "kubectl describe pod"


def script(text, mode=0o755):
    return with_files(pod("alpine", "/s/run.sh"), "/s", {"run.sh": text}, mode)


def hook(*command):
    return pod("nginx", lifecycle={"preStop": {"exec": {"command": list(command)}}})


# The words of the cause, where the error is shown, and the steps.
CASES = {
    "line endings": ("Windows line endings", LOGS, script("#!/bin/sh\r\nsleep 9\r\n")),
    "interpreter": ("names /bin/bash, which the image", LOGS, script("#!/bin/bash\nsleep 9\n")),
    "mode": ("without defaultMode", DESCRIBE, script("#!/bin/sh\nsleep 9\n", None)),
    "hidden": (
        "mounted on /app hides",
        LOGS,
        APP,
        with_files(pod("mine:1"), "/app", {"a.conf": "a"}),
    ),
    "typo": ("has no program ngnix", DESCRIBE, pod("nginx", "ngnix")),
    "daemon": ("nginx goes into the background", DESCRIBE, pod("nginx", "nginx")),
    "one word": ("name of one program", DESCRIBE, pod("busybox", "sleep 999")),
    "option": ("options belong in args", DESCRIBE, pod("redis", "--appendonly", "yes")),
    "no -c": ("no -c comes before it", LOGS, pod("busybox", "sh", "sleep 999")),
    "no input": ("has no input", DESCRIBE, pod("busybox")),
    "no shebang": ("does not start with a #! line", LOGS, script("sleep 9\n")),
    "two servers": (
        "main already listens on port 80",
        LOGS,
        pod("nginx", spec={"containers": [{"name": "other", "image": "nginx"}]}),
    ),
    "no subPath": (
        "a mount without subPath is a directory",
        DESCRIBE,
        with_files(pod("nginx"), "/etc/nginx/nginx.conf", {"nginx.conf": "events {}"}),
    ),
    "database as root": ("refuses to run as root", LOGS, pod("postgres:16", "postgres")),
    "memory": (
        "counts toward the memory limit of 64Mi",
        DESCRIBE,
        mount(
            shell(
                "dd if=/dev/zero of=/m/x bs=1M count=200", resources={"limits": {"memory": "64Mi"}}
            ),
            "/m",
            {"emptyDir": {"medium": "Memory"}},
        ),
    ),
    "hook": (
        "has no program nope",
        DESCRIBE,
        pod("nginx", lifecycle={"postStart": {"exec": {"command": ["sh", "-c", "nope"]}}}),
    ),
    "root": (
        "nginx runs as root",
        DESCRIBE,
        pod("nginx", securityContext={"runAsNonRoot": True}),
    ),
    **{
        f"{kind} port": (
            "no port named http",
            DESCRIBE,
            pod("nginx", **{f"{kind}Probe": NAMED_PORT}),
        )
        for kind in ("liveness", "readiness", "startup")
    },
    "behind startup": (
        "no port named http",
        DESCRIBE,
        pod("nginx", startupProbe=NAMED_PORT, livenessProbe={"tcpSocket": {"port": 80}}),
    ),
    "probe program": (
        "has no program bash",
        DESCRIBE,
        shell("sleep infinity", livenessProbe={"exec": {"command": ["bash", "-c", "true"]}}),
    ),
    "loopback": (
        "only at its loopback address",
        "",
        APP,
        pod("mine:1", readinessProbe={"tcpSocket": {"port": 5000}}),
    ),
    "variable": (
        "variable in it was not expanded",
        "",
        shell(
            "wget $URL",
            env=[{"name": "URL", "value": "http://$(HOST)/"}, {"name": "HOST", "value": "web"}],
        ),
    ),
    "hostPath": (
        "fsGroup does not apply to a hostPath",
        LOGS,
        mount(
            shell("touch /data/x", spec={"securityContext": {"runAsUser": 1000, "fsGroup": 1000}}),
            "/data",
            {"hostPath": {"path": "/srv/data", "type": "DirectoryOrCreate"}},
        ),
    ),
    "second name server": (
        "CoreDNS is down",
        "",
        "scale deployment coredns -n kube-system --replicas=0",
        shell("wget http://kubernetes", spec={"dnsConfig": {"nameservers": ["8.8.8.8"]}}),
    ),
}


def test_every_cause_has_a_sentence():
    assert TEXTS.keys() == set(Cause)
    assert all(list(row)[-1] == "" for row in TEXTS.values())


@pytest.mark.parametrize("name", mark_others(CASES, "sweep", keep=3))
def test_the_cause_and_its_source_are_named(name):
    words, source, *steps = CASES[name]
    ending, diagnosis = tell(*steps)
    assert words in ending and words in diagnosis, (ending, diagnosis)
    assert source in diagnosis
    if source == LOGS:
        assert "Its log" in ending or LOGS in ending
    elif source:
        assert source in ending and "Its log" not in ending and LOGS not in diagnosis


@pytest.mark.parametrize(
    "name", [name for name in CASES if name.endswith((" port", "program", "startup"))]
)
def test_a_probe_that_cannot_run_ends_the_story(name):
    c = play(*CASES[name][2:])
    start = c.world.now
    assert c.settle() and c.world.now - start < 60e9


def test_a_refusal_that_a_script_has_survived_is_no_cause():
    context = {"readOnlyRootFilesystem": True}
    for text in tell(shell("touch /x || true; echo giving up; exit 3", securityContext=context)):
        assert "readOnlyRootFilesystem" not in text


@pytest.mark.parametrize(
    ("text", "is_cause"),
    [
        ('nope; if [ -z "$DB" ]; then echo DB is not set; exit 1; fi', False),
        ('nope || echo skipped; [ -n "$DB" ] || exit 1', False),
        ("nope; if [ $? -ne 0 ]; then echo failed; exit 1; fi", True),
        ("nope || { echo failed; exit 1; }", True),
    ],
)
def test_a_failure_is_a_cause_only_if_the_script_looks_at_it(text, is_cause):
    for told in tell(shell(text)):
        assert ("has no program nope" in told) == is_cause


def test_a_headline_has_only_the_error_of_a_start_or_a_hook():
    failing = {"postStart": {"exec": {"command": ["sh", "-c", "echo no >&2; exit 3"]}}}
    assert "postStart hook fails: exit code 3: no." in tell(pod("nginx", lifecycle=failing))[0]
    spec = {"restartPolicy": "Never", "containers": [{"name": "other", "image": "nginx"}]}
    assert "runc" not in "".join(tell(pod("redis", "nope", spec=spec)))


def test_a_task_keeps_the_cause_to_itself():
    c = play(script("#!/bin/sh\r\nsleep 9\r\n"))
    c.history.hides_causes = True
    assert "Windows" not in read_ending(c).why


@pytest.mark.parametrize(
    ("target", "words"),
    [
        (pod("busybox", "sleep", "infinity"), "sleep is process 1 and has no handler for SIGTERM"),
        (shell("trap 'exit' TERM; sleep 999"), "only after its current command"),
        (hook("sleep", "90"), "has used up the grace period"),
        (hook("nope"), "preStop hook has failed"),
    ],
)
def test_a_slow_or_failed_stop_is_explained(target, words):
    assert words in tell(target, DELETE)[0]


@pytest.mark.parametrize(
    "fields",
    mark_others(
        [
            {"command": ["sh", "-c", "echo error $(P); exit 1"]},
            {"command": ["$(P)"]},
            {"command": ["sh", "-c", "exit 1 # hunter-2X"]},
            {"command": ["sh", "-c", "sleep 99$P"]},
            {"readinessProbe": {"exec": {"command": ["sh", "-c", "echo no $P; exit 1"]}}},
            {"livenessProbe": {"exec": {"command": ["sh", "-c", "echo no $P; exit 1"]}}},
            {"readinessProbe": {"httpGet": {"port": 80, "path": "/health?token=hunter-2X"}}},
            {"lifecycle": {"postStart": {"exec": {"command": ["sh", "-c", "echo $P; exit 1"]}}}},
        ],
        "sweep",
        keep=1,
    ),
)
def test_a_secret_is_masked_even_after_it_is_deleted(fields):
    env = [{"name": "P", "valueFrom": {"secretKeyRef": {"name": "s", "key": "p"}}}]
    c = play("create secret generic s --from-literal=p=hunter-2X", pod("nginx", env=env, **fields))
    read_ending(c)
    chapters = get_story(c, len(c.trace)).list_chapters(c)
    texts = [f"{one.title} {one.why}" for one in chapters]
    texts += [views.kubelet(c, "app").picture().svg()]
    texts += map(str, c.trace)
    texts.append(views.export(views.kubelet(c, "app"), steps=3))
    c.kubectl("delete secret s")
    texts.append(c.diagnose("app").text())
    assert [text[:300] for text in texts if "hunter-2X" in text] == []
