"""The marks for work with a volume that PostgreSQL 18 refuses."""

import json

import pytest

from kubelab import learn
from kubelab.node.programs import database_setup
from tests.learn.grading.hand_ins import grade, write_files
from tests.learn.grading.test_releases import RECORD, REVIEW, studying
from tests.support.page import Page

pytestmark = [pytest.mark.native, pytest.mark.slow, pytest.mark.usefixtures("in_process")]

TASK = """\
kind: Task
title: A database
text: Start the pod `db`.
start: {nodes: 1}
checks:
- {that: db runs, kubectl: "get pod db -o jsonpath={..ready}", says: "true"}
solution: kubectl run db --image=postgres --env=POSTGRES_PASSWORD=x
"""
OLD = "/var/lib/postgresql/data"


def make_pod(path, variable="POSTGRES_PASSWORD"):
    container = {
        "name": "db",
        "image": "postgres:latest",
        "env": [{"name": variable, "value": "x"}],
    }
    container["volumeMounts"] = [{"name": "v", "mountPath": path}]
    spec = {"containers": [container], "volumes": [{"name": "v", "emptyDir": {}}]}
    return json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "db"}, "spec": spec})


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    write_files(tmp_path, {"week/db.yaml": TASK})
    monkeypatch.chdir(tmp_path)


def test_a_manifest_with_the_old_mount_gets_zero(tmp_path):
    files = {
        "Ada.yaml": make_pod(OLD),
        "Bob.yaml": make_pod("/var/lib/postgresql"),
        "Eve.yaml": make_pod("/var/lib/postgresql", "PASSWORD"),
    }
    rows = grade(tmp_path, "week/db.yaml", files)
    assert [rows[name]["week/db"] for name in ("Ada", "Bob", "Eve")] == ["0", "1", "0"]


def test_an_attempt_of_the_last_release_goes_to_review(tmp_path):
    with studying("0.13.0"), pytest.MonkeyPatch.context() as patch:
        patch.setattr(database_setup, "_check_old_mount", lambda process, data: None)
        page = Page(learn.challenge("week/db.yaml").view)
        for line in (f"echo '{make_pod(OLD)}' | kubectl apply -f -", "check"):
            page.ask("type", kind="feed", text=line)
    rows = grade(tmp_path, "week/db.yaml", {f"Ada/{RECORD.name}": RECORD.read_text()})
    assert rows["Ada"]["week/db"] == REVIEW
