"""Stories for the controllers view, and a way to look at each of their steps."""

from functools import cache
from typing import NamedTuple

from kubelab import views
from tests.support import campus
from tests.support.boots import fork_settled

POD_SPEC = {"containers": [{"name": "app", "image": "nginx"}]}
CLAIM = {
    "metadata": {"name": "data"},
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
}


class Mirror:
    kinds = ("ConfigMap", "Secret")

    def reconcile(self, api, key):
        if key == "default/a":
            source = api.get("ConfigMap", key)
            copies = api.list("Secret", owner=source)
            api.note(desired=1, current=len(copies))
            if not copies:
                api.create({"apiVersion": "v1", "kind": "Secret"}, owner=source)


class Broken:
    kinds = ("ConfigMap",)

    def reconcile(self, api, key):
        if key == "default/a":
            raise KeyError("size")


def apply_workload(kind, **spec):
    labels = {"app": "db"}
    template = {"metadata": {"labels": labels}, "spec": POD_SPEC}
    spec |= {"selector": {"matchLabels": labels}, "template": template}
    manifest = {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "db"}, "spec": spec}
    return lambda c: c.apply(manifest)


def delete_pod(c):
    c.kubectl(f"delete pod {c.list('Pod', selector='app=web')[0]['metadata']['name']} --wait=false")


def stop_manager(c):
    c.faults.stop("controller-manager")


def settle(c):
    c.settle()


# A story is a list of kubectl commands, functions and seconds to wait.
STORIES = {
    "deletion": [delete_pod, settle],
    "scale": ["scale deployment web --replicas=5", settle],
    "rollout": ["set image deployment web nginx=nginx:1.27", settle],
    "job": ["create job once --image=busybox -- true", settle],
    "cascade": ["delete deployment web", settle],
    "quota": ["create quota q --hard=pods=4", 2, "scale deployment web --replicas=6", 10],
    "power cut": [lambda c: c.faults.stop_node("node-2"), 370],
    "stopped manager": [stop_manager, "scale deployment web --replicas=5", delete_pod, 5],
}
MORE_STORIES = {
    "creation": [
        "create deployment shop --image=nginx",
        "expose deployment shop --port=80",
        settle,
    ],
    "own controller": [lambda c: c.add_operator("mirror", Mirror), 2, "create configmap a", 1],
    "own mistake": [lambda c: c.add_operator("broken", Broken), 2, "create configmap a", 1],
    "scale down": ["scale deployment web --replicas=1", settle],
    "all pods": ["delete pod -l app=web --wait=false", settle],
    "bad image": ["set image deployment web nginx=nginx:nope", 30],
    "foreground": ["delete deployment web --cascade=foreground", settle],
    "orphans": ["delete deployment web --cascade=orphan", settle],
    "relabel": ["label pod -l app=web app=other --overwrite", settle],
    "selector": ["set selector service web app=none", settle],
    "drain": ["drain node-2", settle],
    "deleted node": ["delete node node-2", 70],
    "restart": [stop_manager, delete_pod, 5, lambda c: c.faults.start("controller-manager"), 30],
    "StatefulSet": [
        apply_workload("StatefulSet", replicas=2, volumeClaimTemplates=[CLAIM]),
        settle,
    ],
    "StatefulSet update": [
        *(apply_workload("StatefulSet", replicas=2), settle),
        *("set image statefulset db app=nginx:1.27", settle),
    ],
    "StatefulSet pods": [
        *(apply_workload("StatefulSet", replicas=3, podManagementPolicy="Parallel"), settle),
        *("delete pod -l app=db --wait=false", settle),
    ],
    "DaemonSet": [apply_workload("DaemonSet"), settle],
    "DaemonSet update": [
        *(apply_workload("DaemonSet"), settle),
        *("set image daemonset db app=nginx:1.27", settle),
    ],
    "DaemonSet power cut": [
        *(apply_workload("DaemonSet"), settle),
        *(lambda c: c.faults.stop_node("node-2"), 60),
    ],
    "CronJob": ["create cronjob tick --image=busybox --schedule='* * * * *' -- true", 70],
    "failing Job": ["create job bad --image=busybox -- false", 40],
    "autoscaler": ["autoscale deployment web --min=4 --max=6", 20],
    "namespace": [
        *("create namespace shop", "create deployment a -n shop --image=nginx", settle),
        *("delete namespace shop", settle),
    ],
    "load balancer": ["expose deployment web --name=lb --port=80 --type=LoadBalancer", settle],
    "CoreDNS": ["delete pod -n kube-system -l k8s-app=kube-dns --wait=false", settle],
}
CAMPUS_STORIES = {
    "campus restart": ["rollout restart deployment", settle],
    "campus drain": [f"drain {campus.NODES[0]} --delete-emptydir-data", settle],
    "campus power cut": [lambda c: c.faults.stop_node(campus.NODES[0]), 400],
}


class Step(NamedTuple):
    cursor: object
    frame: dict
    picture: object
    text: str


@cache
def _boot():
    cluster = fork_settled()
    cluster.kubectl("create deployment web --image=nginx --replicas=3")
    cluster.kubectl("expose deployment web --port=80")
    cluster.settle()
    cluster.run(15)
    return cluster


def play(story, cluster=None):
    cluster = cluster or _boot().fork()
    for move in story:
        if isinstance(move, str):
            cluster.kubectl(move)
        elif callable(move):
            move(cluster)
        else:
            cluster.run(move)
    return cluster


def look(view):
    state = view.state()
    return Step(view.cursor, view.frame, state["picture"], state["head"]["sentence"]["text"])


def replay(view):
    view.replay()
    return [look(view), *(look(view.step()) for _ in view.chapters[1:])]


@cache
def record(name):
    """Return a story's cluster, which must not be changed, and its steps by chapter."""
    if name in CAMPUS_STORIES:
        cluster = play(CAMPUS_STORIES[name], campus.fork_deployed())
    else:
        cluster = play((STORIES | MORE_STORIES)[name])
    return cluster, replay(views.controllers(cluster, by="chapter"))
