"""After any few writes, the etcd view draws the last one, with true values and without the boot."""

import json
import re
from contextlib import suppress
from random import Random
from typing import NamedTuple

import pytest

from kubelab import Cluster, KubectlError, views
from tests.support.boots import fork_settled
from tests.views.laws.claims import Screen, read_drawn

FOLDER = "/registry/configmaps/default/"
KEYS = (f"{FOLDER}a", f"{FOLDER}b", f"{FOLDER}c", "/demo/a", "/other/b", "plain", "/registry/own/a")
SEEDS = [*range(3), *(pytest.param(one, marks=pytest.mark.sweep) for one in range(3, 48))]


class Attempt(NamedTuple):
    key: str
    # The revision that it created, or 0 if it was refused.
    revision: int


def read(cluster, key, revision):
    records = cluster.at(revision=revision).keys(key)
    return next((one for one in records if one.key.decode() == key), None)


def format_value(record):
    if record is None:
        return "deleted"
    value = record.value
    return value.decode() if isinstance(value, bytes) else f"k: {value['data']['k']}"


def act(cluster, chance, key, value, path):
    """Write to a key in one of the ways that are possible, some of which are refused."""
    old, name = read(cluster, key, cluster.revision), key.rpartition("/")[2]
    if not key.startswith(FOLDER):
        if old and chance.random() < 0.3:
            response = cluster.etcd.delete_range(key.encode())
        else:
            response = cluster.etcd.put(key.encode(), value.encode())
        return Attempt(key, response.header.revision)
    commands = [f"create configmap {name} --from-literal=k={value}", f"delete configmap {name}"]
    if old:
        patch = json.dumps({"data": {"k": value}})
        commands += [f"patch configmap {name} -p '{patch}'", f"replace -f {path}"] * 2
    command = chance.choice(commands if old else commands[:1] * 4 + commands[1:])
    metadata = {"name": name, "resourceVersion": str(old.create_revision if old else 0)}
    manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"k": value}}
    path.write_text(json.dumps(manifest))
    with suppress(KubectlError):
        cluster.kubectl(command)
        writes = range(cluster.revision, 0, -1)
        versions = ((at, read(cluster, key, at), read(cluster, key, at - 1)) for at in writes)
        return Attempt(key, next(at for at, new, before in versions if new != before))
    return Attempt(key, 0)


def check_picture(cluster, screen, attempts):
    last, written = attempts[-1], {one.revision: one.key for one in attempts if one.revision}
    pills = screen.list_pieces("write")
    for pill in pills:
        name, _, key = pill.name.partition("/")
        if name.isdecimal():
            assert written.get(int(name)) == key, "the user has not made this write"
            assert read_drawn(pill) == format_value(read(cluster, key, int(name)))
    (current,) = (one for one in pills if one.state == "current")
    assert current.x == max(one.x for one in pills)
    name, _, key = current.name.partition("/")
    panel = {one.key: read_drawn(one) for one in screen.pieces}
    assert key == last.key == panel["title"]
    assert bool(re.search("refuse|rejected", screen.sentence)) == (not last.revision)
    if not last.revision:
        assert read_drawn(current).startswith("×") and panel["caption"].startswith("Not stored")
        return
    assert name == str(last.revision) and panel["caption"].startswith(f"Revision {name} ")
    lines = [read_drawn(one) for one in screen.pieces if one.key.startswith("field/")]
    for sign, revision in (("+", last.revision), ("−", last.revision - 1)):
        if record := read(cluster, key, revision):
            value = format_value(record).rpartition(" ")[2]
            assert any(one.startswith(sign) and one.endswith(f": {value}") for one in lines)
    # The key keeps its earlier revisions, as far back as the columns go.
    drawn = {int(one.name) for one in screen.list_pieces("revision") if one.name.isdecimal()}
    earlier = {revision for revision in written if written[revision] == key}
    assert earlier <= drawn or "page/left" in panel


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_each_picture_ends_on_the_last_write_or_refusal(seed, tmp_path):
    chance = Random(seed)
    # Every third cluster is still booting, so that the boot's writes come between the user's.
    cluster = Cluster(nodes=1) if seed % 3 == 2 else fork_settled(nodes=1)
    keys, attempts = chance.sample(KEYS, chance.randint(1, 3)), []
    count = chance.randint(1, 6)
    for number in range(count):
        attempts.append(
            act(cluster, chance, chance.choice(keys), f"v{number}", tmp_path / "a.json")
        )
        if number == count - 1 or chance.random() < 0.5:
            chance.choice([cluster.settle, lambda: cluster.run(0.3), lambda: None])()
            view = views.etcd(cluster, chance.choice([None, "/registry/"]))
            check_picture(cluster, Screen(view), attempts)
            view.note_display()
