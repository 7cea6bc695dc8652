"""The pods and the answers in a preview are those that the cluster has after Apply and End.

Each seed makes several edits in a row to one cluster, so later ones start from a broken state.
"""

from functools import cache
from random import Random

import pytest

from kubelab import Cluster, views
from kubelab.api.helpers.nodeaffinity import REQUIRED
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.views.scheduler_view import needs
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.browser import cast
from tests.views.dns_view.scenes import SECOND_NAME, SHOP, add_lines, build_cluster, get_corefile
from tests.views.kubelet_view.test_fields import make

pytestmark = pytest.mark.slow

EDITS_PER_SEED = 4
HOST = "kubernetes.io/hostname"


def swap(old, new):
    return lambda text: text.replace(old, new)


def insert(*lines):
    return lambda text: add_lines(text, *lines)


# Each edit starts from kubeadm's Corefile, and comes with a name that it bears on.
COREFILE_EDITS = [
    (insert(SECOND_NAME), SHOP),
    (swap("/etc/resolv.conf", "127.0.0.1"), "web"),
    (swap("/etc/resolv.conf", "10.96.0.10"), "web"),
    (swap("/etc/resolv.conf", "192.0.2.1"), "www.example.com."),
    (swap("    reload\n", ""), "web"),
    (swap("    ready\n", ""), "api.prod"),
    (swap(".:53", ".:54"), "web"),
    (swap("cluster.local", "corp.local"), "web"),
    (insert("hosts {", "10.20.0.5 db.corp", "fallthrough", "}"), "db.corp"),
    (insert("hosts {", "10.20.0.500 db.corp", "}"), "web"),
    (lambda text: text + "corp:53 {\n    loop\n    forward . 127.0.0.1\n}\n", "web"),
    (lambda text: text, "web"),
    (lambda _: "", "web"),
]
COMMANDS = ["", "nginx", "ngnix", "sleep 999", "sleep 20", "sh -c 'exit 3'", "true", "sleep 5"]
KINDS = ["Deployment", "Pod", "StatefulSet", "DaemonSet", "ReplicaSet"]


def read_pods(cluster):
    def read(pod):
        statuses = pod["status"].get("containerStatuses", ())
        containers = [(list(one["state"]), one["restartCount"]) for one in statuses]
        is_leaving = "deletionTimestamp" in pod["metadata"]
        return pod["spec"], pod["status"]["phase"], is_ready(pod), is_leaving, containers

    return {pod["metadata"]["name"]: read(pod) for pod in cluster.moment().list("Pod")}


@cache
def boot():
    cluster = Cluster(nodes=3, dns=False)
    cluster.settle()
    return cluster


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(len(COREFILE_EDITS)))
def test_a_corefile(seed):
    cluster, chance = build_cluster(), Random(seed)
    original = get_corefile(cluster)
    # Every edit comes second once, and the last one is made twice.
    edits = [COREFILE_EDITS[seed - 1], COREFILE_EDITS[seed], *[chance.choice(COREFILE_EDITS)] * 2]
    for edit, name in edits:
        page = Page(views.dns(cluster, name, pod="client"))
        assert page.use("edit-corefile", {"text": edit(original)}) == ""
        preview = page.live.view
        promised = read_pods(preview.cluster), sorted(preview.frame["answers"])
        result = preview.frame["result"]
        assert page.use("apply") == ""
        page.finish()
        cluster.dns.resolve(name, pod="client")
        real = views.dns(cluster, name, pod="client").frame
        assert (read_pods(cluster), sorted(real["answers"])) == promised
        assert real["result"] == result != ""


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(10))
def test_a_command(seed):
    cluster, chance, kind = boot().fork(), Random(seed), KINDS[seed % len(KINDS)]
    app = make(kind, **({} if kind in ("Pod", "DaemonSet") else {"replicas": 2}))
    cluster.apply(app)
    cluster.run(15)
    for _ in range(EDITS_PER_SEED):
        pods = [one["metadata"]["name"] for one in cluster.list("Pod", "default")]
        page = Page(views.kubelet(cluster, chance.choice(pods)))
        current = page.live.view.frame["fields"]["command"]
        assert page.use("command", chance.choice([one for one in COMMANDS if one != current])) == ""
        preview = page.live.view
        promised, shown = read_pods(preview.cluster), preview.frame["pod"].partition("/")[2]
        assert preview.is_preview and page.use("apply") == ""
        page.finish()
        assert read_pods(cluster) == promised and shown in promised


def build_stuck_app(cluster, chance, case):
    """Leave a pod of the app web without a node, for a reason that a command can remove."""
    replicas = chance.randint(4, 6)
    app = cast.deployment("web", replicas)
    spec, selector = app["spec"]["template"]["spec"], {"matchLabels": {"app": "web"}}
    container = spec["containers"][0]
    if case == "anti-affinity":
        term = {"topologyKey": HOST, "labelSelector": selector}
        spec["affinity"] = {"podAntiAffinity": {REQUIRED: [term]}}
    elif case == "host port":
        container["ports"] = [{"containerPort": 80, "hostPort": 80}]
    elif case == "selector":
        spec["nodeSelector"] = {"disk": "ssd"}
    elif case == "requests":
        container["resources"] = {"requests": {"cpu": chance.choice(["2500m", "3", "9"])}}
    elif case == "taint":
        cluster.kubectl("taint nodes --all team=a:NoSchedule")
    elif case == "cordon":
        cluster.kubectl("cordon node-1 node-2 node-3")
    elif case == "bare pod":
        app = cast.pod("web", str(replicas + 2))
    elif case.endswith("rollout"):
        app["spec"]["replicas"] = 3
        container["ports"] = [{"containerPort": 8080, "hostPort": 80}]
        cluster.apply(app)
        cluster.settle()
        # nginx fails the readiness probe.
        container["image"] = "kubelab/http:2" if case == "rollout" else "nginx"
    cluster.apply(app)


def count_nodes(cluster):
    pods = cluster.list("Pod", "default", "app=web")
    return len({pod["spec"]["nodeName"] for pod in pods if is_ready(pod)})


CASES = [
    "anti-affinity",
    "host port",
    "selector",
    "requests",
    "taint",
    "cordon",
    "bare pod",
    "rollout",
    "broken rollout",
]


@pytest.mark.parametrize("seed", mark_others(range(5), "sweep", keep=1))
@pytest.mark.parametrize("case", mark_others(CASES, "sweep", keep=CASES[::3]))
def test_a_remedy(case, seed, monkeypatch):
    cluster, chance, forks = boot().fork(), Random(f"{case} {seed}"), {}

    def try_fix(source, pod, command, goal, original=needs._try_fix, **options):
        forks[command] = original(source, pod, command, goal, **options)
        return forks[command]

    monkeypatch.setattr(needs, "_try_fix", try_fix)
    if seed:
        cluster.apply(cast.deployment("other", seed, resources={"requests": {"cpu": "200m"}}))
        cluster.settle()
    build_stuck_app(cluster, chance, case)
    page = Page(views.scheduler(cluster))
    page.finish()
    fix, before = page.live.view.frame["fix"], count_nodes(cluster)
    pods = read_pods(cluster)
    for _ in range(2):
        assert page.use("fix") == "" and page.head["preview"] and read_pods(cluster) == pods
    promised = read_pods(page.live.view.cluster)
    assert page.use("apply") == "" and not page.head["preview"]
    page.finish()
    assert read_pods(cluster) == read_pods(forks[fix["command"]].fork) == promised
    assert all(pod["spec"].get("nodeName") for pod in cluster.list("Pod", "default"))
    loss = "is left with 0 Ready pods" if case == "broken rollout" else "undoes the spread"
    assert (loss in fix["text"]) == (count_nodes(cluster) < before), fix
