"""Short programs that reach the same objects in one story get the same plain pictures.

Each program begins with a new cluster. Its variants differ in what a newcomer would not think
about: a `settle()` before the first change, and reads between the changes.
"""

import random
import re

import pytest

from kubelab import Cluster, views
from kubelab.explain.story import find_latest_start
from tests.support.tiers import mark_others

STATEFUL_SET = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  replicas: 2
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: db, image: redis}]}
"""
WEB = "create deployment web --image=nginx"
EXPOSE = "expose deployment web --port=80"
# The ways to write each app, which all reach the same objects.
APPS = {
    "deployment": [[f"{WEB} --replicas=3"], [WEB, "scale deployment web --replicas=3"]],
    "service": [
        [f"{WEB} --replicas=3", EXPOSE],
        [WEB, EXPOSE, "scale deployment web --replicas=3"],
        ["create service clusterip web --tcp=80", f"{WEB} --replicas=3"],
    ],
    "pod": [["run web --image=nginx", "expose pod web --port=80"]],
    "statefulset": [[STATEFUL_SET, "create service clusterip db --clusterip=None"]],
    "namespace": [["create namespace shop", f"{WEB} -n shop", f"{EXPOSE} -n shop"]],
    "two apps": [[WEB, "create deployment db --image=redis", EXPOSE]],
    "taint": [["taint node node-1 gpu=yes:NoSchedule", f"{WEB} --replicas=2"]],
    "typo": [["create deployment web --image=ngnix", EXPOSE]],
    "job": [["create job once --image=busybox -- true"]],
    "label": [["label node node-1 disk=ssd"]],
    "empty namespace": [["create namespace shop"]],
    "configmap": [["create configmap settings --from-literal=color=blue"]],
}
READS = ("get pods", "get nodes", "get all -A", "describe nodes", "get deploy,svc", "get events")


def write_program(rng, app):
    """Return the changes of an app, with reads among them."""
    lines = []
    for change in rng.choice(APPS[app]):
        lines += [*rng.sample(READS, rng.randint(0, 3)), change]
    return lines


def run(lines):
    c = Cluster(nodes=3)
    for line in lines:
        if line == "settle":
            c.settle()
        elif line == STATEFUL_SET:
            c.apply(line)
        else:
            c.kubectl(line)
    return c


def generalize(text):
    """Leave out what depends on timing: generated names, addresses, nodes and durations."""
    text = re.sub(r"(-[bcdf-hj-np-tv-xz2-9]{5,10})+\b", "-*", text)
    return re.sub(r"node-\d|\d+(\.\d+){3}|\d+ s\b", "*", text)


def describe(view):
    """Return a view's headline, and the marks that it draws."""
    state = view.state()
    marks = [(row["name"], row["mark"]) for row in view.frame.get("history", {}).get("rows", ())]
    for table in state["words"].tables:
        for column in {"mark", "change"} & {*table.columns} if table.caption != "Writes" else ():
            marks += [(row[0], row[table.columns.index(column)]) for row in table.rows]
    marks = sorted((generalize(name), mark) for name, mark in marks if mark)
    return generalize(state["head"]["sentence"]["what"]), marks


def open_views(c):
    moment = c.world.now, len(c.trace)
    kinds = (views.architecture, views.scheduler, views.etcd, views.dns)
    pictures = {kind.__name__: describe(kind(c)) for kind in kinds}
    assert (c.world.now, len(c.trace)) == moment
    return pictures


CASES = [(app, seed) for seed in range(4) for app in APPS]


@pytest.mark.slow
@pytest.mark.parametrize(("app", "seed"), mark_others(CASES, "sweep", keep=len(APPS)))
def test_the_same_objects_give_the_same_endings_and_marks(app, seed):
    rng = random.Random(f"{app} {seed}")
    expected = open_views(run(["settle", *APPS[app][0], "settle"]))
    lines = [*["settle"] * (seed % 4 == 3), *write_program(rng, app), "settle"]
    assert open_views(run(lines)) == expected, lines


@pytest.mark.slow
@pytest.mark.parametrize("seed", mark_others(range(8), "sweep", keep=2))
def test_a_settle_between_changes_begins_a_story_about_the_later_one(seed):
    rng = random.Random(seed)
    lines = [*write_program(rng, "deployment"), "settle", *rng.sample(READS, 2), EXPOSE, "settle"]
    c = run(lines)
    assert c.trace[find_latest_start(c) - 1].detail["path"].endswith("/services")
    plain = ["settle", f"{WEB} --replicas=3", "settle", EXPOSE, "settle"]
    assert open_views(c) == open_views(run(plain)), lines
