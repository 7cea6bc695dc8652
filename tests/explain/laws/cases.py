"""The stories to check: the menus' actions and the fault commands, in several surroundings."""

import random
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple

from kubelab import Cluster
from tests.support.page import Page

APP = """\
kubectl create deployment web --image=nginx:1.27 --replicas=0
kubectl set resources deployment web --requests=cpu=100m
kubectl scale deployment web --replicas=2
kubectl expose deployment web --port=80
kubectl run client --image=curlimages/curl -- sleep 1000000
settle
skip 20s"""
NOTICEBOARD = (Path(__file__).parents[2] / "support/manifests/noticeboard.yaml").read_text("utf-8")
SEVERAL_APPS = f"kubectl apply -f - <<'EOF'\n{NOTICEBOARD}\nEOF"
BYSTANDER = "flaky"
# The arguments of each cluster, and the commands that follow APP.
SURROUNDINGS = {
    "clean": ({}, ""),
    "apps": ({}, f"{SEVERAL_APPS}\nsettle\nskip 10s"),
    "crash-loop": (
        {},
        f"kubectl run {BYSTANDER} --image=busybox -- sh -c 'sleep 5; false'\nskip 45s",
    ),
    "fault": ({}, "stop kube-proxy/node-3\nstop scheduler\nskip 30s"),
    "load": ({}, "load http://web/ 2 web\nskip 10s"),
    "kubeadm": ({"control_plane": "kubeadm", "etcd": 3}, ""),
}
# What is selected for each menu. POD is the first pod of web, and NODE is its node.
MENUS = {
    "add": ("", ""),
    "app": ("Deployment", "default/web"),
    "pod": ("Pod", "default/POD"),
    "service": ("Service", "default/web"),
    "node": ("Node", "NODE"),
    **{name: ("component", name) for name in ("scheduler", "controller-manager")},
    **{name: ("component", f"{name}-1") for name in ("apiserver", "etcd")},
    **{name: ("component", f"{name}/NODE") for name in ("kubelet", "kube-proxy", "runtime")},
}
# Values for the controls whose defaults change nothing.
VALUES = {
    "add/add-manifest": {"text": NOTICEBOARD},
    "app/replicas": "4",
    "app/resources": {"cpu_requests": "64"},
    "app/strategy": {"type": "Recreate"},
    "pod/labels": {"labels": "app=other"},
    "service/selector": {"labels": "app=other"},
    "service/port": {"port": "81"},
    "node/labels": {"labels": "disk=ssd"},
}
# The fault commands and repairs that no menu of a healthy cluster has, and some typed changes.
TYPED = {
    "split": "partition NODE from apiserver-1",
    "latency": "set_latency scheduler apiserver-1 200ms",
    "slow-disk": "slow_disk etcd-1 200ms",
    "drop": "drop etcd-1 etcd-2",
    "delay": "delay etcd-1 etcd-2 1s",
    "time-out": "time_out etcd-1",
    "expire": "expire apiserver",
    "heal": "heal",
    "start-scheduler": "start scheduler",
    "start-node": "start_node NODE",
    "zero": "kubectl scale deployment web --replicas=0",
    "no-server": "kubectl set image deployment web nginx=redis",
    "replicaset": "kubectl scale replicaset -l app=web --replicas=4",
    "no-execute": "kubectl taint node NODE a=b:NoExecute",
    "no-coredns": "kubectl scale deployment coredns -n kube-system --replicas=0",
    "no-kube-dns": "kubectl delete service kube-dns -n kube-system",
    "two-objects": "kubectl create deployment api --image=nginx --replicas=3; "
    "kubectl expose deployment api --port=80",
    "deny-egress": "echo '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: "
    "{name: out}, spec: {podSelector: {}, policyTypes: [Egress]}}' | kubectl apply -f -",
}

# Lines that only make sense together, so random cases leave them out.
LINES = {
    "create": "kubectl create deployment api --image=nginx --replicas=2",
    "expose": "kubectl expose deployment api --port=80",
    "scale": "kubectl scale deployment api --replicas=3",
}


class Case(NamedTuple):
    surrounding: str
    seed: int
    actions: tuple[str, ...]

    def __str__(self):
        return ":".join([self.surrounding, str(self.seed), *self.actions])

    @classmethod
    def parse(cls, text):
        surrounding, seed, *actions = text.split(":")
        return cls(surrounding, int(seed), tuple(actions))


@lru_cache(maxsize=12)
def build_cluster(surrounding, seed):
    arguments, commands = SURROUNDINGS[surrounding]
    cluster = Cluster(3, seed=seed, **arguments)
    cluster.terminal(f"{APP}\n{commands}")
    return cluster


def fill_in(cluster, text):
    pods = cluster.moment().list("Pod", "default")
    pod = next((one for one in pods if one["metadata"]["name"].startswith("web-")), None)
    name = pod["metadata"]["name"] if pod else "web"
    node = (pod and pod["spec"].get("nodeName")) or "node-1"
    return text.replace("POD", name).replace("NODE", node)


def open_menu(page, cluster, menu):
    """Select a menu's object, and return its controls that run commands, by action."""
    kind, name = MENUS[menu]
    page.select(kind, fill_in(cluster, name))
    prefix = "selected-" if kind else "add-"
    return {
        f"{menu}/{one.name.removeprefix('selected-')}": one
        for one in page.list_commands()
        if one.name.startswith(prefix)
    }


@lru_cache
def list_actions(surrounding):
    cluster = build_cluster(surrounding, 0).fork()
    page = Page(cluster.show())
    in_menus = [action for menu in MENUS for action in open_menu(page, cluster, menu)]
    return [*in_menus, *(f"typed/{name}" for name in TYPED)]


def perform(page, cluster, action):
    """Carry out an action as a user would. Return its commands, or nothing if it is not offered."""
    if "+" in action:
        # These follow each other without a Step in between.
        return "\n".join(perform(page, cluster, one) for one in action.split("+"))
    menu, _, name = action.partition("/")
    if menu == "typed":
        command = fill_in(cluster, (TYPED | LINES)[name])
        page.ask("type", kind="feed", text=command)
    elif control := open_menu(page, cluster, menu).get(action):
        value = VALUES.get(action, "")
        command = "\n".join(control.build_commands(value)) if control.describe(value) else ""
        page.use(control.name, value)
    else:
        command = ""
    page.select("", "")
    return command


def draw_case(number, *, seed=0):
    """Return a random case: one action off the clean app, or three actions anywhere."""
    chance = random.Random(f"{seed}/{number}")
    surrounding = chance.choice(list(SURROUNDINGS))
    count = 3 if surrounding == "clean" or chance.random() < 0.3 else 1
    return Case(surrounding, seed, tuple(chance.sample(list_actions(surrounding), count)))
