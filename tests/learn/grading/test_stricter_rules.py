"""A manifest is marked by today's rules, whereas an earlier release's attempt goes to review."""

import base64
import json
from functools import cache

import pytest

from kubelab import Cluster, learn
from kubelab.api.helpers.provisioners import PROVISIONERS, Home, Provisioner
from tests.addons.ingress.scene import NEW, build_gateway, build_https_listener
from tests.learn.grading.hand_ins import grade, write_files
from tests.learn.grading.test_releases import RECORD, REVIEW, studying
from tests.learn.packs.test_https_checks import TASK as HTTPS_TASK
from tests.stories.test_provisioners import EARLY, LATE, LOCAL_PATH, database, storage_class
from tests.support.page import Page

pytestmark = [pytest.mark.native, pytest.mark.slow, pytest.mark.usefixtures("in_process")]

TASK = """\
kind: Task
title: A task
text: Do it.
start: {{nodes: 2, apply: [{}]}}
checks:
- {{that: it is done, kubectl: "get {} -o jsonpath={{{}}}", says: "{}"}}
"""


def grade_manifests(folder, monkeypatch, task, **answers):
    monkeypatch.chdir(folder)
    if "\n" in task:
        write_files(folder, {"week/one.yaml": task})
        task = "week/one"
    files = {
        f"{name}.yaml": "\n---\n".join(map(json.dumps, objects))
        for name, objects in answers.items()
    }
    rows = grade(folder, task, files)
    return [rows[name][task] for name in answers]


@pytest.mark.sweep
def test_a_volume(tmp_path, monkeypatch):
    second = {"kubernetes.io/hostname": "node-2"}
    marks = grade_manifests(
        tmp_path,
        monkeypatch,
        TASK.format("", "statefulset db", ".status.readyReplicas", 1),
        Ada=[storage_class(LOCAL_PATH, EARLY), database()],
        Bob=[storage_class("kubelab.dev/directory", EARLY), database(nodeSelector=second)],
        Eve=[storage_class(LOCAL_PATH, LATE), database()],
        Joe=[storage_class(LOCAL_PATH, LATE), database(2)],
    )
    assert marks == ["0", "0", "1", "0"]


@cache
def create_pair():
    c = Cluster(nodes=0)
    c.terminal(NEW.format("tls", "example.org"))
    return c.terminal_session.read_file("tls.crt"), c.terminal_session.read_file("tls.key")


def build_secret(name, pair):
    texts = (base64.b64encode(one.encode()).decode() for one in pair)
    data = dict(zip(("tls.crt", "tls.key"), texts, strict=True))
    head = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}}
    return head | {"type": "kubernetes.io/tls", "data": data}


def build_ingress(secret, service, hosts):
    backend = {"service": {"name": service, "port": {"number": 80}}}
    paths = [{"path": "/", "pathType": "Prefix", "backend": backend}]
    rules = [{"host": host, "http": {"paths": paths}} for host in hosts]
    tls = [{"hosts": hosts, "secretName": secret}]
    head = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "site"}}
    return head | {"spec": {"ingressClassName": "nginx", "rules": rules, "tls": tls}}


@pytest.mark.sweep
def test_the_built_in_task_on_https(tmp_path, monkeypatch):
    hosts = ["www.example.com", "shop.example.com"]
    ingress = build_ingress("certificate", "shop", hosts)
    monkeypatch.setattr("kubelab.learn.grading.job.Job.lacks_seed", False)
    marks = grade_manifests(
        tmp_path,
        monkeypatch,
        "ckad/ingress-https",
        Ada=[build_secret("certificate", "xy"), ingress],
        Bob=[build_secret("certificate", create_pair()), ingress],
        Joe=[build_ingress("certificat", "shop", hosts)],
    )
    assert marks == ["0", "0", "0"]


@pytest.mark.sweep
def test_a_listener_with_a_placeholder_for_its_certificate(tmp_path, monkeypatch):
    gateway = build_gateway(build_https_listener("tls"))
    task = TASK.format("nginx-gateway", "gateway edge", ".status.addresses[0].type", "IPAddress")
    answers = {"Ada": [build_secret("tls", "xy"), gateway], "Joe": [gateway]}
    answers["Eve"] = [build_secret("tls", create_pair()), gateway]
    assert grade_manifests(tmp_path, monkeypatch, task, **answers) == ["0", "0", "1"]


@pytest.mark.sweep
def test_a_task_that_verifies_the_certificate(tmp_path, monkeypatch):
    ingress = build_ingress("shop-tls", "api", ["shop.example.com"])
    answer = [build_secret("shop-tls", create_pair()), ingress]
    assert grade_manifests(tmp_path, monkeypatch, HTTPS_TASK, Ada=answer) == ["0"]


@pytest.mark.sweep
def test_an_attempt_of_the_last_release_with_local_path(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    task = TASK.format("", "statefulset db", ".status.readyReplicas", 1)
    write_files(tmp_path, {"week/one.yaml": task})
    objects = storage_class(LOCAL_PATH, EARLY), database()
    lines = [f"echo '{json.dumps(one)}' | kubectl apply -f -" for one in objects]
    with studying("0.13.0"), monkeypatch.context() as patch:
        patch.setitem(PROVISIONERS, LOCAL_PATH, Provisioner(Home.ANY_NODE))
        page = Page(learn.challenge("week/one.yaml").view)
        for line in (*lines, "check"):
            page.ask("type", kind="feed", text=line)
    rows = grade(tmp_path, "week/one", {f"Ada/{RECORD.name}": RECORD.read_text()})
    assert rows["Ada"]["week/one"] == REVIEW
