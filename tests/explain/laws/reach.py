"""The laws of an action's reach, on the workloads of the lessons and of the practice bank.

Apps are observed through the API and with requests, and never with the code under test.
"""

import random
from functools import cache
from pathlib import Path

import kubelab.learn
from kubelab import Cluster
from kubelab.learn.packs.packs import load_item, load_pack, read_pack
from kubelab.learn.packs.playing.stage import Stage
from tests.support.endings import press
from tests.support.page import Page

LESSONS = Path(kubelab.learn.__file__).with_name("core_lessons")
# No lesson or task uses this name or image.
OWN_APP = """\
kubectl create deployment mine --image=httpd:2.4.62 --replicas=2
kubectl expose deployment mine --port=80
skip 20s"""
ACTIONS = (
    "kubectl scale deployment mine --replicas=3",
    "kubectl create configmap unused",
    "kubectl set image deployment mine httpd=httpd:none",
    "kubectl delete service mine",
    "kubectl rollout restart deployment mine",
    "kubectl delete deployment mine",
    "kubectl create job once --image=httpd:2.4.62 -- sleep 20",
)
# These apply to every app in their namespace or cluster, so no app is unrelated to them.
SHARED_KINDS = ("NetworkPolicy", "ResourceQuota", "LimitRange", "ValidatingAdmissionPolicy")
# A state is lasting if it is the same after each of these further seconds.
CHECK_SECONDS = (70, 13, 17)


@cache
def read_packs():
    lessons = {one.parent.name: read_pack(one.parent) for one in LESSONS.glob("*/lesson.yaml")}
    return lessons | {name: load_pack(name) for name in ("ckad", "cka")}


def list_items(*prefixes):
    ids = (f"{name}/{one}" for name, pack in read_packs().items() for one in pack.files)
    return sorted(one for one in ids if one.startswith(prefixes or ""))


def set_up(id):
    """Return a runner at an item's start and the commands that follow, unless it is a large one."""
    pack, _, name = id.partition("/")
    item = load_item(read_packs()[pack], name)
    if item.needs_helm or item.manifests or item.start.options:
        return None, []
    runner = Stage(item).runner
    return runner, runner.fill_roles(item.broken if item.options else item.solution)


def find_app(moment, kind, key):
    """Return the topmost owner of an object, or None if the object does not exist."""
    namespace, _, name = key.rpartition("/")
    for obj in moment.list(kind, namespace or None):
        if obj["metadata"]["name"] == name:
            for owner in obj["metadata"].get("ownerReferences") or ():
                return find_app(moment, owner["kind"], f"{namespace}/{owner['name']}")
            return kind, key
    return None


def finish(page):
    """Press End, and return the ending and the apps of the story's milestones and waits."""
    press(page, "finish")
    view = page.live.view
    story, cluster = view.position.story, view.cluster
    chapters = story.list_chapters(cluster)
    told = {one.target: one.event for wave in story.waves for one in wave.milestones}
    told |= {one.subject: one.end for one in chapters if one.kind == "wait" and one.subject}
    apps = {
        find_app(cluster.at(event=at), *subject)
        for subject, event in told.items()
        for at in (story.start - 1, event - 1, event)
        if subject.kind not in ("", "Key")
    }
    return chapters[-1].ending, apps - {None}


def tell(cluster, action):
    """Return the apps that an action's story tells and marks, its outcome and its cause."""
    page = Page(cluster.fork().show())
    page.ask("type", kind="feed", text=action)
    ending, apps = finish(page)
    cards = page.live.view.owner.frame["cards"]
    marked = {card["key"].partition("-")[0] for card in cards if card["mark"]}
    outcome = ending.subject, ending.change.fate, [one.name for one in ending.headline.facts[:1]]
    return apps, marked, outcome, ending.root_cause and ending.root_cause.reason


@cache
def build_own_cluster():
    cluster = Cluster(2)
    cluster.terminal(OWN_APP)
    return cluster


@cache
def tell_alone(action, hides_causes=False):
    """Tell an action without neighbors. A task's ending does not name what a command changed."""
    cluster = build_own_cluster().fork()
    cluster.history.hides_causes = hides_causes
    return tell(cluster, action)


def start_beside(id):
    """Return a cluster with the own app, in which an item's commands have only just run."""
    runner, steps = set_up(id)
    if runner is None:
        return None
    cluster = runner.cluster
    cluster.terminal(OWN_APP)
    while steps and steps[-1].is_wait:
        steps.pop()
    for step in steps:
        runner.step(step)
    moment = cluster.moment()
    has_closed_node = any(one["spec"].get("taints") for one in moment.list("Node"))
    return None if has_closed_node or any(map(moment.list, SHARED_KINDS)) else cluster


def observe(cluster):
    """Return how each app's pods fare, and whether each Service answers on its first port."""
    moment, states = cluster.moment(), {}
    for pod in moment.list("Pod"):
        meta, status = pod["metadata"], pod["status"]
        true = [one["type"] for one in status.get("conditions", ()) if one["status"] == "True"]
        if app := find_app(moment, "Pod", f"{meta['namespace']}/{meta['name']}"):
            states[app] = sorted([*states.get(app, ()), (status["phase"], "Ready" in true)])
    clients = [one for one in moment.list("Pod", "default") if one["metadata"]["name"] == "tester"]
    for service in moment.list("Service") if clients and clients[0]["status"].get("podIP") else ():
        meta, spec = service["metadata"], service["spec"]
        if spec.get("selector") and spec.get("ports") and meta["namespace"] != "kube-system":
            url = f"http://{meta['name']}.{meta['namespace']}:{spec['ports'][0]['port']}/"
            try:
                is_reached = bool(cluster.fork().curl("tester", url).status)
            except (kubelab.ApiError, ValueError, LookupError):
                continue
            states["Service", f"{meta['namespace']}/{meta['name']}"] = is_reached or None
    return states


def find_differences(*clusters):
    """Return the apps whose lasting state differs between two clusters."""
    histories, now_ns = [], max(one.world.now for one in clusters)
    for cluster in clusters:
        cluster.run((now_ns - cluster.world.now) / 1e9, quick=True)
        histories.append([])
        for seconds in CHECK_SECONDS:
            cluster.run(seconds, quick=True)
            histories[-1].append(observe(cluster))
    return {
        app
        for app in histories[0][0].keys() | histories[1][0].keys()
        if all(one.get(app) != other.get(app) for one in histories[0] for other in histories[1])
    }


def compare(command, cluster, without):
    """Yield a command that has just run, the apps that it changes, and those that are told."""
    page = Page(cluster.show())
    start = page.live.view.position.story.start
    if start <= len(without.trace):
        return
    # A command that waits, such as a drain, can have several stories.
    if cluster.trace[start - 1].ns - without.world.now > 1e9:
        without = cluster.fork(start - 1)
    ending, told = finish(page)
    told |= {one.subject for one in (*ending.effects, *ending.clients.connections)}
    yield command, find_differences(cluster.fork(), without), told


def list_disruptions(cluster):
    """Return commands that take away something on which the cluster's apps may depend."""
    moment = cluster.moment()
    node = moment.list("Node")[-1]["metadata"]["name"]
    deletions = [
        f"kubectl delete {kind} {meta['name']} -n {meta['namespace']} --wait=false"
        for kind in ("Service", "Deployment", "Secret")
        for meta in (one["metadata"] for one in moment.list(kind))
        if meta["name"] != "kubernetes"
    ]
    return [*deletions, f"stop_node {node}", f"kubectl taint node {node} a=b:NoExecute"]


def iter_stories(id):
    """Compare each of an item's commands, and then one disruption, with a fork without it."""
    runner, steps = set_up(id)
    if runner is None:
        return
    cluster = runner.cluster
    runner.kubectl("run tester --image=nginx:1.27")
    for step in steps:
        cluster.run(5)
        without = cluster.fork()
        runner.step(step)
        if not step.is_wait:
            yield from compare(step.shown, cluster.fork(), without)
    cluster.run(5)
    without, command = cluster.fork(), random.Random(id).choice(list_disruptions(cluster))
    cluster.terminal(f"{command} || true")
    yield from compare(command, cluster, without)
