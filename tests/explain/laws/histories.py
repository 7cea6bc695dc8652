"""Typed stories with faults and their repairs, on clusters of different ages, for endings' laws.

A law takes a cluster and the ending that it has just reached, and yields what is wrong.
"""

import json
import random
from typing import NamedTuple

from tests.explain.laws import cases, lasting, length, verdicts
from tests.support.page import Page

LAWS = {"lasting": lasting.check, "verdict": verdicts.check, "length": length.check_length}
AGES = (0, 40, 130, 700, 4000)
PAUSES = (0, 0, 7, 35, 100, 400)
EARLIER_ACTIONS = 30
MAX_END_EVENTS = 200_000
PAGE = "/usr/share/nginx/html/index.html"
PROBE = {"httpGet": {"path": "/index.html", "port": 80}}


def create_pod(name, volume=None, **container):
    spec = {"containers": [{"name": "app", "image": "nginx", **container}]}
    if volume:
        spec["volumes"] = [{"name": "data", **volume}]
        spec["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
    return f"echo '{json.dumps(pod)}' | kubectl apply -f -"


def stop_and_start(component):
    return f"stop {component}", "kubectl delete pod POD --wait=false", f"start {component}"


# Each line is a story of its own.
PLOTS = {
    "env": (
        create_pod("env", envFrom=[{"configMapRef": {"name": "look"}}]),
        "kubectl create configmap look",
    ),
    "volume": (
        create_pod("volume", {"secret": {"secretName": "key"}}),
        "kubectl create secret generic key",
    ),
    "readiness": (
        create_pod("ready", readinessProbe=PROBE),
        f"kubectl exec ready -- rm {PAGE}",
        f"kubectl exec ready -- touch {PAGE}",
    ),
    "liveness": (create_pod("live", livenessProbe=PROBE), f"kubectl exec live -- rm {PAGE}"),
    "late-probe": (
        create_pod("late", livenessProbe={"tcpSocket": {"port": 81}, "initialDelaySeconds": 60}),
        "kubectl delete pod late --wait=false",
    ),
    "empty-dir": (
        create_pod("full", {"emptyDir": {"sizeLimit": "1Ki"}}),
        "kubectl exec full -- sh -c 'seq 1000 > /data/numbers'",
    ),
    "mounted-file": (
        "kubectl create configmap flags",
        create_pod(
            "flag",
            {"configMap": {"name": "flags"}},
            readinessProbe={"exec": {"command": ["cat", "/data/ready"]}},
        ),
        """kubectl patch configmap flags -p '{"data": {"ready": "yes"}}'""",
    ),
    "dependency": (
        "kubectl run needy --image=busybox -- sh -c 'wget -T 2 -O- backend && sleep infinity'",
        "kubectl expose deployment web --name=backend --port=80",
    ),
    "image": (
        "kubectl set image deployment web nginx=nginx:nope",
        "kubectl rollout undo deployment web",
    ),
    "quota": (
        "kubectl create quota few --hard=pods=2",
        "kubectl scale deployment web --replicas=5",
        "kubectl delete quota few",
    ),
    "account": (
        "kubectl set serviceaccount deployment web robot",
        "kubectl create serviceaccount robot",
    ),
    "selector": tuple(f"kubectl set selector service web app={one}" for one in ("other", "web")),
    "policy": (cases.TYPED["deny-egress"], "kubectl delete networkpolicy out"),
    "dns": (
        cases.TYPED["no-coredns"],
        "kubectl scale deployment coredns -n kube-system --replicas=2",
    ),
    "node": ("stop_node node-2", "start_node node-2"),
    "split": (cases.TYPED["split"], "heal"),
    "api": ("stop apiserver-1", "start apiserver-1"),
    "scheduler": stop_and_start("scheduler"),
    "manager": stop_and_start("controller-manager"),
    "proxy": stop_and_start("kube-proxy/node-1"),
}


class History(NamedTuple):
    """`age` is in seconds, and `earlier` is the number of actions before the first plot."""

    surrounding: str
    seed: int
    age: int
    earlier: int
    plots: tuple[str, ...]

    def __str__(self):
        return ":".join(map(str, (*self[:-1], *self.plots)))

    @classmethod
    def parse(cls, text):
        surrounding, seed, age, earlier, *plots = text.split(":")
        return cls(surrounding, int(seed), int(age), int(earlier), tuple(plots))


def draw_history(number, *, seed=0):
    chance = random.Random(f"history/{seed}/{number}")
    surrounding = chance.choices(list(cases.SURROUNDINGS), (6, 3, 3, 2, 2, 1))[0]
    # The others cannot skip their idle time.
    ages = AGES if surrounding in ("clean", "apps", "crash-loop") else AGES[:3]
    plots = tuple(chance.sample(list(PLOTS), chance.choice((1, 2))))
    earlier = chance.choice((0, 0, EARLIER_ACTIONS))
    return History(surrounding, seed, chance.choice(ages), earlier, plots)


def draw_chore(chance, number):
    """Return an everyday action that leaves the cluster healthy, and about as large as it was."""
    return chance.choice(
        (
            f"kubectl scale deployment web --replicas={chance.choice((2, 3))}",
            f"kubectl set env deployment web COLOR={chance.choice(('red', 'green', 'blue'))}",
            f"kubectl label node NODE round={number} --overwrite",
            "kubectl delete pod POD --wait=false",
            "kubectl exec client -- curl -s -m 2 web",
            "kubectl create configmap note; kubectl delete configmap note",
        )
    )


def type_and_end(page, line):
    """Type a line, press End, and return the chapter on the screen."""
    cluster = page.live.view.cluster
    limit = len(cluster.trace) + MAX_END_EVENTS
    page.ask("type", kind="feed", text=cases.fill_in(cluster, line))
    page.ask("finish")
    while page.head["searching"]:
        assert len(cluster.trace) < limit, f"End does not return after: {line}"
        page.ask("finish")
    return page.live.view.position.chapter


def play(history, log=None):
    """Yield the cluster and its ending after each line. The lines of two plots are interleaved."""
    chance, log = random.Random(str(history)), [] if log is None else log
    cluster = cases.build_cluster(history.surrounding, history.seed).fork()
    cluster.run(history.age, quick=True)
    for number in range(history.earlier):
        cluster.terminal(cases.fill_in(cluster, draw_chore(chance, number)))
        cluster.run(chance.randrange(2, 9))
    page, plots = Page(cluster.show()), [list(PLOTS[name]) for name in history.plots]
    while plots := [lines for lines in plots if lines]:
        line, pause = chance.choice(plots).pop(0), chance.choice(PAUSES)
        cluster.run(pause, quick=True)
        start = len(cluster.trace)
        log.append(f"$ skip {pause}s; {line}")
        chapter = type_and_end(page, line)
        if page.live.view.position.story.start > start:
            assert chapter and chapter.ending, f"there is no ending after: {line}"
            log.append(f"  [{chapter.label}] {chapter.title}. {chapter.why}")
            yield cluster, chapter


class HistoryRun:
    """One history. Like a `Run`, it collects the laws that are broken in `faults`."""

    def __init__(self, history):
        self.history = history
        self.faults, self.log, self.endings = [], [], []

    def play(self):
        for cluster, chapter in play(self.history, self.log):
            self.endings.append(chapter.ending)
            for name, law in LAWS.items():
                self.faults += [(name, text) for text in law(cluster, chapter)]
        return self

    def report(self):
        again = f"python -m tests.explain.laws --endings {self.history}"
        return "\n".join([again, *(f"{law}: {text}" for law, text in self.faults), *self.log])
