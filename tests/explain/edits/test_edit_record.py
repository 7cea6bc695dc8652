"""The record of a user's change has the stored values, and says truly where they came from."""

import json
import random

import pytest

from kubelab import editable
from kubelab.api.objects import get
from kubelab.explain.readers.edited_fields import list_edited_fields, read_field, write_field
from kubelab.explain.readers.edits import Origin, find_last_edit, list_edits, merge_edits
from kubelab.explain.records.secrets import mask_passwords
from kubelab.explain.wording.edits import describe_edits, describe_result
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others

SPEC_CHOICES = {"replicas": [0, 1, 2], "minReadySeconds": [1, 2], "revisionHistoryLimit": [10, 20]}
CONTAINER_CHOICES = {
    "env": [[{"name": "A", "value": "1"}], [{"name": "B"}, {"name": "A", "value": "2"}]],
    "args": [["nginx"], ["nginx", "-g", "daemon off;"]],
    "imagePullPolicy": ["Always", "IfNotPresent"],
    "resources": [{"limits": {"cpu": "1000m"}}, {"limits": {"cpu": "0.2", "memory": "1Gi"}}],
    "ports": [[{"containerPort": 80}], [{"containerPort": 81}, {"containerPort": 80}]],
    "readinessProbe": [{"tcpSocket": {"port": 80}, **more} for more in ({}, {"periodSeconds": 3})],
}


def build_web(spec=(), **container):
    containers = [{"name": "web", "image": "nginx:1.27", **container}]
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": containers}}
    spec = {"selector": {"matchLabels": {"app": "web"}}, "template": template, **dict(spec)}
    head = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}}
    return {**head, "spec": spec}


def build_settings(kind, **data):
    field = "stringData" if kind == "Secret" else "data"
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": "settings"}, field: data}


def draw(dice, choices):
    return {name: dice.choice(values) for name, values in choices.items() if dice.random() < 0.6}


def apply_both(c, first, second):
    c.apply(first)
    start = len(c.trace)
    c.apply(second)
    return merge_edits(list_edits(c, start))


@pytest.mark.parametrize("seed", mark_others(range(12), "sweep", keep=2))
def test_each_value_is_the_stored_one_and_each_origin_is_true(seed):
    c, dice, applied = fork_settled(nodes=1), random.Random(seed), build_web()
    c.apply(applied)
    origins = set()
    for how in ["apply", "apply", *dice.choices(["apply", "patch", "edit", "undo"], k=8), "undo"]:
        c.run(1)
        before, start, previous = c.get("deployment/web"), len(c.trace), applied
        sets = c.list("ReplicaSet", "default")
        sent = build_web(draw(dice, SPEC_CHOICES), **draw(dice, CONTAINER_CHOICES))
        if how == "apply":
            c.apply(applied := sent)
        elif how == "patch":
            c.kubectl(f"patch deploy web --type=merge -p '{json.dumps(sent)}'")
        elif how == "edit":
            sent = {**editable(before), "spec": sent["spec"]}
            assert c.request("PUT", "/apis/apps/v1/namespaces/default/deployments/web", sent).ok
        else:
            c.kubectl("rollout undo deploy/web")
        after, edits, rebuilt = c.get("deployment/web"), list_edits(c, start), before
        for one in edits:
            origins.add(one.origin)
            assert one.old == read_field(before, one.steps) != one.new
            assert one.new is None or one.new == get(after, *one.path)
            assert one.is_applied == (how == "apply")
            assert (one.origin is Origin.UNDO) == (how == "undo")
            if how == "undo":
                revision = ("metadata", "annotations", "deployment.kubernetes.io/revision")
                chosen = next(it for it in sets if get(it, *revision) == str(one.revision))
                assert one.new is None or one.new == get(chosen, *one.path)
            elif one.new is not None:
                # A port gets a default protocol, and a merge can move an item.
                is_sent = (read_field(sent, one.steps), get(sent, *one.path)) != (None, None)
                assert (one.origin is Origin.DEFAULT) != is_sent
            if one.origin is Origin.DROPPED:
                assert read_field(previous, one.steps) is not None
                assert read_field(sent, one.steps) is None
            rebuilt = write_field(rebuilt, one.steps, one.new, one.path[-1])
        # No change is missing from the record.
        assert list_edited_fields(rebuilt, after) == []
    assert len(origins) > 2


def test_a_dropped_field_has_the_default_but_a_written_one_does_not():
    three = build_web({"replicas": 3})
    dropped = apply_both(fork_settled(nodes=1), three, build_web())
    assert describe_edits(dropped) == (
        "Your apply removed replicas: 3 from Deployment web (now the default, 1)"
    )
    written = apply_both(fork_settled(nodes=1), three, build_web({"replicas": 1}))
    assert describe_edits(written) == "Your apply changed replicas of Deployment web from 3 to 1"


def test_removals_come_before_additions():
    first, second = build_settings("ConfigMap", b="1", c="2"), build_settings("ConfigMap", a="3")
    assert describe_edits(apply_both(fork_settled(nodes=1), first, second)) == (
        "Your apply removed the key b=1 and the key c=2 from ConfigMap settings, "
        "and made 1 more change"
    )


@pytest.mark.parametrize(
    "build",
    [
        lambda text: build_settings("Secret", color=text),
        lambda text: build_settings("ConfigMap", DB_PASSWORD=text),
        lambda text: build_settings("ConfigMap", config=f"user: a\npassword: {text}\n"),
        lambda text: build_web(env=[{"name": "PGPASSWORD", "value": text}]),
        lambda text: build_web(env=[{"name": f"API_KEY_{len(text)}", "value": text}]),
        lambda text: build_web(env=[{"name": "DB", "value": f"postgres://app:{text}@db"}]),
        lambda text: build_web(env=[{"name": "COPY", "value": f"{text}-stored"}]),
        lambda text: build_web(args=["--requirepass", text]),
        lambda text: build_web(args=[f"--password={text}"]),
        lambda text: build_web(command=["sh", "-c", f"mysql -uroot -p{text} shop"]),
    ],
)
def test_no_password_is_shown(build):
    c = fork_settled(nodes=1)
    c.kubectl("create secret generic more --from-literal=a=hunter2-stored")
    c.kubectl("create secret generic most --from-literal=a=hunter33-stored")
    edits = apply_both(c, build("hunter2"), build("hunter33"))
    assert edits
    for one in edits:
        assert "hunter" not in f"{one.shown}{describe_edits([one])}{describe_result([one])}"
        assert "aHVudGVy" not in str(one.shown)


@pytest.mark.parametrize(
    "value",
    [
        *("mysql -uroot -phunter2 db", ["mysql", "-phunter2"], ["-uroot", "-phunter2"]),
        *(["-uroot", "-phunter"], ["-h", "db", "-a", "hunter2"]),
        ["-u", "admin", "-p", "hunter2"],
        *("redis-cli -h db -a hunter2 ping", ["redis-cli", "-a", "hunter2"], "masterauth hunter2"),
        *("curl -s -u admin:hunter2 http://web", ["curl", "-u", "admin:hunter2"]),
        *("postgres://a:hunter/2@db/x", "postgres://a:hunter:2@db", "postgres://a:p@hunter2@db"),
        *("https://hunter2@example.com/x", "root:hunter2@tcp(db)/x"),
        *("Authorization: Basic hunter2", "Authorization: Bearer hunter2", "token: Bearer hunter2"),
        *("db:\n  password: |\n    hunter2\n  user: a", "password: my hunter2"),
        *("<password>hunter2</password>", "run --token hunter2", "run --api-key hunter2"),
        *("CREATE USER a IDENTIFIED BY 'hunter2'", {"login": {"password": "hunter2"}}),
    ],
)
def test_a_password_is_masked_in_its_usual_places(value):
    masked = mask_passwords(value)
    assert "hunter" not in str(masked)
    assert mask_passwords(masked) == masked


@pytest.mark.parametrize(
    "value",
    [
        *(
            "mkdir -p /data",
            ["mkdir", "-p", "/data"],
            ["-port=80"],
            ["-p8080"],
            ["mysql", "-P3306"],
        ),
        *("mysql -h db -P 3306", "http://web:8080/users/a@example.com", "nginx:1.27@sha256:ab"),
        *("postgres://app@db/shop", {"secret": {"secretName": "login"}}, {"key": "color"}),
    ],
)
def test_what_only_resembles_a_password_is_shown(value):
    assert mask_passwords(value) == value


def test_a_sentence_quotes_no_value_that_a_headline_would_show_differently():
    before, after = (build_web(env=[{"name": "A", "value": one}]) for one in ("x", "echo `date`"))
    text = describe_edits(apply_both(fork_settled(nodes=1), before, after))
    assert "variable A" in text and "date" not in text


def test_a_new_block_does_not_show_the_value_of_a_secret():
    c = fork_settled(nodes=1)
    c.kubectl("create secret generic login --from-literal=a=hunter2")
    probe = {"exec": {"command": ["check", "hunter2"]}}
    (edit,) = apply_both(c, build_web(), build_web(livenessProbe=probe))
    assert "check" in str(edit.shown) and "hunter2" not in str(edit.shown)


def test_a_field_remembers_its_value_from_before_the_change():
    c = fork_settled(nodes=1)
    apply_both(c, build_web(), build_web(image="nginx:1.28"))
    path = ("spec", "template", "spec", "containers", 0, "image")
    assert find_last_edit(c, c.get("deployment/web"), path).old == "nginx:1.27"
    assert find_last_edit(c, c.get("deployment/web"), ("spec", "replicas")) is None


def test_the_changes_of_a_set_up_or_in_a_task_are_not_listed():
    c = fork_settled(nodes=1)
    apply_both(c, build_web(), build_web({"replicas": 2}))
    c.history.setup_end = len(c.trace)
    c.kubectl("label deployment web a=b")
    assert [one.path for one in list_edits(c)] == [("metadata", "labels", "a")]
    c.history.hides_causes = True
    assert list_edits(c) == []
