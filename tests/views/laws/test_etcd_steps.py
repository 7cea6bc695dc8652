"""By chapter, the etcd view's chain only grows, and the finished trace confirms whom it wakes."""

from itertools import pairwise
from random import Random

import pytest

from kubelab import views
from kubelab.explain.chapters.chapter import ENDING
from kubelab.explain.records.writers import get_author, get_decision, get_request, iter_causes
from tests.support import campus
from tests.support.boots import fork_settled
from tests.views.browser import cast
from tests.views.laws.steps import check_back, check_each_step_changes_the_picture, walk
from tests.views.worlds import manifest

pytestmark = pytest.mark.slow


def build_workload(kind, **spec):
    shared = cast.deployment("db", 1)["spec"]
    spec |= {"selector": shared["selector"], "template": shared["template"]}
    return manifest("apps/v1", kind, "db", spec=spec)


CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
DATABASE = build_workload(
    "StatefulSet", replicas=2, volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}]
)
RECREATE = (
    """patch deployment web -p '{"spec":{"strategy":{"type":"Recreate","rollingUpdate":null}}}'"""
)
ROLLOUT = "set image deployment web nginx=nginx:1.27"
SCALE = "scale deployment web --replicas=COUNT"
# Each story has its preparation and its actions. A tuple is a fault, and a list has manifests.
CHAINS = {
    "create": ([], ["create deploy a --image=nginx --replicas=COUNT", "expose deploy a --port=80"]),
    "delete a pod": ([], ["delete pod POD --wait=false"]),
    "force a deletion": ([], ["delete pod POD --force"]),
    "scale up": ([], [SCALE]),
    "scale down": ([], ["scale deployment web --replicas=1"]),
    "roll out": ([], [ROLLOUT]),
    "recreate": ([RECREATE], [ROLLOUT]),
    "wrong image": ([], ["set image deployment web nginx=nginx:nope"]),
    "crash": ([], ["run bad --image=busybox -- false"]),
    "delete the app": ([], ["delete deployment web"]),
    "foreground": ([], ["delete deployment web --cascade=foreground --wait=false"]),
    "delete the ReplicaSet": ([], ["delete replicaset -l app=web"]),
    "delete the Service": ([], ["delete service web"]),
    "headless": ([], ["expose deployment web --name=peers --port=80 --cluster-ip=None"]),
    "load balancer": ([], ["expose deployment web --name=lb --port=80 --type=LoadBalancer"]),
    "selector": ([], ["set selector service web app=other"]),
    "job": ([], ["create job once --image=busybox -- true"]),
    "database": ([], [[DATABASE]]),
    "daemons": ([], [[build_workload("DaemonSet")]]),
    "make room": ([[cast.pod(f"p{n}", "3") for n in range(4)]], ["delete pod p0 --wait=false"]),
    "quota": (["create quota few --hard=pods=4"], [SCALE]),
    "no scheduler": ([("stop", "scheduler")], [SCALE]),
    "real app": ([], [campus.build_manifests()]),
}
STORIES = CHAINS | {
    "relabel": ([], ["label pod POD app=other --overwrite"]),
    "drain": (["create pdb web --selector=app=web --min-available=1"], ["drain NODE"]),
    "taint": ([[build_workload("DaemonSet")]], ["taint node NODE a=b:NoExecute"]),
    "uncordon": (["cordon node-1 node-2 node-3", SCALE], ["uncordon NODE"]),
    "delete a node": ([], ["delete node NODE"]),
    "namespace": (["create ns a", "run a -n a --image=nginx"], ["delete ns a --wait=false"]),
    "claims": ([[DATABASE], "delete statefulset db"], ["delete pvc --all --wait=false"]),
    "power cut": ([], [("stop_node", "NODE")]),
    "late scheduler": ([("stop", "scheduler"), SCALE], [("start", "scheduler")]),
}
USUAL = ("create", "delete a pod", "roll out")
CASES = [
    pytest.param(name, has_run, marks=() if name in USUAL else pytest.mark.sweep)
    for name in STORIES
    for has_run in (False, True)
]


def act(cluster, action, chance):
    if isinstance(action, list):
        cluster.apply(action)
        return
    pod = chance.choice(cluster.list("Pod", selector="app=web")[:2])
    node = pod["spec"].get("nodeName", "node-1")
    if isinstance(action, tuple):
        getattr(cluster.faults, action[0])(action[1].replace("NODE", node))
    else:
        line = action.replace("POD", pod["metadata"]["name"]).replace("NODE", node)
        cluster.kubectl(line.replace("COUNT", str(chance.randint(4, 12))))


def open_story(name, has_run):
    chance, cluster = Random(f"{name} {has_run}"), fork_settled(nodes=3)
    cluster.kubectl(f"create deployment web --image=nginx --replicas={chance.randint(2, 3)}")
    preparation, actions = STORIES[name]
    for action in ("expose deployment web --port=80", *preparation):
        cluster.settle()
        act(cluster, action, chance)
    cluster.run(20)
    cluster = cluster.fork()
    for action in actions:
        act(cluster, action, chance)
    if has_run:
        views.etcd(cluster, by="chapter").end()
    return views.etcd(cluster, by="chapter").replay()


def locate_rows(step):
    return {key: y for key, (_, y, _) in step.picture.items() if key.startswith("line/")}


def check_growth(steps):
    """Columns and rows are only added at the end. Rows move once, or else because of a fold."""
    chain, moves = [one for one in steps if one.frame["history"]["by_writer"]], []
    for before, after in pairwise(chain):
        histories = before.frame["history"], after.frame["history"]
        old, new = ([column["writer"] for column in one["columns"]] for one in histories)
        if after.kind == ENDING:
            # The side effects that no chapter has told go where they have happened.
            rest = iter(new)
            assert all(one in rest for one in old), after.words
        else:
            assert new[: len(old)] == old, after.words
        old, new = ([row["name"] for row in one["rows"]] for one in histories)
        assert [one for one in old if one in new] == [one for one in new if one in old], after.words
        if set(old) <= set(new):
            assert new[: len(old)] == old, after.words
            if not locate_rows(before).items() <= locate_rows(after).items():
                moves.append(after.words)
        else:
            assert any(row["title"] for row in histories[1]["rows"]), after.words
    assert len(moves) <= 1


def check_highlights(cluster, steps):
    """A chapter highlights one of its own writes, or says that it has none."""
    for step in (one for one in steps if one.kind != ENDING):
        # As long as only the user has written, a step is one write instead of a chapter.
        events = step.cursor.chapter.events if step.cursor.chapter else [step.cursor.focus]
        writes = {one for one in events if cluster.trace[one - 1].target.startswith("etcd")}
        marked = {one["event"] for one in step.frame["history"]["cells"] if one["is_current"]}
        assert marked <= writes and bool(marked) == bool(writes), step.words
        assert ("stores nothing" in step.words) == bool(events and not writes), step.words


def name_actor(event):
    decision, author = get_decision(event), get_author(event)
    return decision.actor if author == "controller-manager" else author


def list_woken(frame):
    workers = (one for one in frame["receivers"] if one["has_work"])
    return {one["controller"] or name for one in workers for name in one["names"]}


def check_wakes(view, steps):
    """Each component that reacted to a write was named, and each named one received it."""
    trace, woken, received = view.cluster.trace, {}, set()
    for event in trace:
        if event.verb == "watched":
            received.add((str(event.detail.get("revision")), event.target))
    frames = [step.frame for step in steps]
    cells = {one["event"]: one for frame in frames for one in frame["history"]["cells"]}
    # A click reaches the writes that have no step of their own.
    for cell in frames[-1]["history"]["cells"]:
        frames.append(view.select("write", f"{cell['name']}/{cell['key']}").frame)
        view.change(browsing=None)
    for frame in (one for one in frames if one["current"] and one["current"]["verb"] == "write"):
        revision, names = str(frame["current"]["revision"]), list_woken(frame)
        # An eviction changes the pod and its disruption budget in one revision.
        assert woken.setdefault((revision, frame["kind"]), names) == names
        assert name_actor(trace[frame["current"]["event"] - 1]) not in names - {"garbage-collector"}
        for name in (name for one in frame["receivers"] for name in one["names"]):
            assert (revision, name) in received, frame["current"]["key"]
    authors = {one["name"]: name_actor(trace[event - 1]) for event, one in cells.items()}
    for event, cell in cells.items():
        causes = iter_causes(trace, get_request(trace, trace[event - 1]))
        watched = next((one for one in causes if one.verb == "watched"), None)
        revision, actor = str(watched and watched.detail.get("revision")), authors[cell["name"]]
        write = revision, watched and watched.detail.get("kind")
        if write in woken and actor not in ("you", authors.get(revision)):
            assert actor in woken[write], (cell, watched.detail)


@pytest.mark.parametrize(("name", "has_run"), CASES)
def test_each_chapter_adds_to_the_chain(name, has_run):
    view = open_story(name, has_run)
    steps = walk(view)
    layouts = [step.frame["history"]["by_writer"] for step in steps[:-1]]
    assert all(layouts) if name in CHAINS else layouts == sorted(layouts)
    check_growth(steps)
    check_highlights(view.cluster, steps)
    check_each_step_changes_the_picture(steps, lambda step: "stores nothing" in step.words)
    check_wakes(view, steps)
    check_back(view.select("", ""), steps)
