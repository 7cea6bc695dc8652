"""Whatever has happened, the panel has an object's values, and each leads to its own write."""

import json
from ast import literal_eval
from pathlib import Path
from random import Random

import pytest
import yaml

from kubelab.explain.records.passages import apply_steps, list_requests, read_passage
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.inspection.yaml_panel import describe_yaml, read_shown
from tests.support.boots import fork_settled
from tests.views.core.inspection.mutators import add_limits, add_policy, add_webhook

MANIFESTS = sorted((Path(__file__).parents[3] / "support/manifests").glob("*.yaml"))
CHANGES = (
    "kubectl scale deployment {app} --replicas={number}",
    "kubectl set env deployment {app} MODE={number} OTHER{number}=x",
    "kubectl set env deployment {app} MODE-",
    "kubectl set image deployment {app} '*=nginx:1.2{number}'",
    "kubectl set resources deployment {app} --requests=cpu=0.{number}",
    "kubectl rollout undo deployment {app}",
    "kubectl label pod {pod} --overwrite color={number}",
    "kubectl annotate pod {pod} --overwrite kubernetes.io/limit-ranger={number}",
    "kubectl set image pod {pod} '*=nginx:1.2{number}'",
    "kubectl delete pod {pod} --wait=false",
    "kubectl taint node node-{number} --overwrite team={number}:PreferNoSchedule",
    """kubectl patch service {service} -p '{{"spec": {{"type": "NodePort"}}}}'""",
    "kubectl create job once-{number} --image=busybox -- true",
    "stop_node node-{number}",
)


def flatten(tree, path=(), *, by_name=False):
    """Map each path to its value. With `by_name`, a named item is known by its name."""
    if not (isinstance(tree, dict | list) and tree):
        return {path: tree}
    items = tree.items() if isinstance(tree, dict) else enumerate(tree)
    if by_name and isinstance(tree, list):
        names = [one.get("name") if isinstance(one, dict) else None for one in tree]
        items = zip(names, tree, strict=True) if len({*names} - {None}) == len(tree) else items
    return {
        place: value
        for key, child in items
        if key != "managedFields"
        for place, value in flatten(child, (*path, key), by_name=by_name).items()
    }


def build_cluster(manifest, seed):
    c, random = fork_settled(3), Random(seed)
    for add in (add_webhook, add_policy, add_limits):
        add(c)
    c.settle()
    c.apply(manifest.read_text("utf-8"))
    c.run(20)
    for change in random.choices(CHANGES, k=8):
        names = {
            word: random.choice(c.list(kind, "default"))["metadata"]["name"]
            for word, kind in (("app", "Deployment"), ("pod", "Pod"), ("service", "Service"))
        }
        c.terminal(change.format(number=random.randint(1, 3), **names))
        c.run(random.choice((0.01, 2, 20)))
    return c


def check_lines(c, event, key):
    """The lines are the object's YAML, and each value has a line with an author."""
    stored = c.at(event=event).decode_key(key)
    panel = describe_yaml(c, Cursor(event, 0), "key", key)
    values = flatten(stored)
    assert flatten(yaml.safe_load(panel["yaml"])) == values
    del values["metadata", "resourceVersion"]
    text = "".join(f"{line['text']}\n" for line in panel["lines"])
    assert flatten(yaml.safe_load(text)) == values
    lines = {literal_eval(one["id"]): one for one in panel["lines"] if one.get("author")}
    assert lines.keys() == values.keys()
    assert sum(count for _, _, count in panel["counts"]) == len(values)
    return {path: (values[path], lines[path]["author"]) for path in values}


def check_writes(c, event, key, values):
    """Each value leads to a write that put it there, after which it has stayed."""
    authors, versions = read_shown(c, Cursor(event, 0), "key", key).authors, {}
    for path, (value, _) in values.items():
        credit = authors.find(path)
        assert 0 < credit.event <= event, (key, path)
        place = credit.event, credit.key
        if place not in versions:
            objects = (c.at(event=credit.event - back).decode_key(credit.key) for back in (1, 0))
            versions[place] = [flatten(one) for one in objects]
        before, after = versions[place]
        assert after[credit.path] == value, (key, path)
        # A new item of a list can take the place of one that had some of the same values.
        item = credit.path[: max(at * isinstance(one, int) for at, one in enumerate(credit.path))]
        scope = credit.path[: len(item) + 1] if item else credit.path
        changed = [one for one in after if before.get(one, ...) != after[one]]
        assert any(one[: len(scope)] == scope for one in changed), (key, path)
        if not (item or credit.owner):
            later = list_versions(c, key, credit.event, event)
            assert all(flatten(one).get(path, ...) == value for one in later), (key, path)


def list_versions(c, key, since, until):
    revision, first = c.at(event=until).revision, c.at(event=since).revision
    while revision >= first and (obj := c.at(revision=revision).decode_key(key)):
        yield obj
        revision = int(obj["metadata"]["resourceVersion"]) - 1


def check_admission(c, event, passage, values):
    """A mutator has the values that its step changed, unless they were overwritten since."""
    obj, expected = passage.submitted, {}
    for step in passage.steps:
        old, obj = flatten(obj, by_name=True), apply_steps(obj, [step])
        for path, value in flatten(obj, by_name=True).items():
            if old.get(path, ...) != value:
                expected[path] = f"{step.actor.kind} {step.actor.name}".lower()
    versions = list_versions(c, passage.key, c.find_revision_event(passage.revision), event)
    latest, *earlier = (flatten(one, by_name=True) for one in versions)
    kept = [path for path in latest if all(one.get(path, ...) == latest[path] for one in earlier)]
    plain = flatten(c.at(event=event).decode_key(passage.key))
    tags = {named: values.get(path, ("", ""))[1] for named, path in zip(latest, plain, strict=True)}
    mutators = ("limitrange small", "mutatingadmissionpolicy mesh", "webhook inject.mesh.example")
    for mutator in mutators:
        credited = {path for path, tag in tags.items() if tag.lower() == mutator}
        assert credited == {path for path in kept if expected.get(path) == mutator}, passage.key
    return {tag.lower() for tag in tags.values()} & {*mutators}


def check_cluster(c, event):
    passages = (read_passage(c, one) for one in list_requests(c, event))
    creations = {
        one.key: one
        for one in passages
        if one and (one.kind, one.verb, one.subresource, one.code) == ("Pod", "create", "", 201)
    }
    mutators, count = set(), 0
    for record in c.at(event=event).keys("/registry/"):
        key = record.key.decode()
        if ("/default/" not in key and "/minions/" not in key) or "/events/" in key:
            continue
        values = check_lines(c, event, key)
        check_writes(c, event, key, values)
        count += len(values)
        if key in creations:
            mutators |= check_admission(c, event, creations[key], values)
    assert len(mutators) == 3
    return count


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("manifest", MANIFESTS, ids=lambda path: path.stem)
def test_each_value_has_one_true_author(manifest, seed):
    c = build_cluster(manifest, seed)
    check_cluster(c, len(c.trace) - seed * 300)


@pytest.mark.slow
def test_values_of_any_shape_keep_their_yaml():
    c = fork_settled(1)
    data = {"a.b": "x: y", "1": "true", "text": " one\n\ntwo\n", "long": "word " * 80, "y": ""}
    spec = {"grid": [[1, [2, {"a": [], "b": [{"c": "d\ne"}]}]], [], [{}], ["f\ng"]], "data": data}
    obj = {"apiVersion": "a.example/v1", "kind": "A", "metadata": {"name": "a"}, "spec": spec}
    c.etcd.put(b"/registry/a.example/as/a", json.dumps(obj).encode())
    values = check_lines(c, len(c.trace), "/registry/a.example/as/a")
    assert {author for _, author in values.values()} == {"You"}
