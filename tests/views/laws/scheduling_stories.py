"""Stories in which the scheduler decides. Each sets a cluster up, and ends with its action."""

from functools import cache

from kubelab import Cluster
from tests.control_plane.scheduler.model import HOSTNAME
from tests.views.browser import cast
from tests.views.worlds import manifest

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


@cache
def _boot(nodes, seed):
    cluster = Cluster(nodes=nodes, seed=seed)
    cluster.settle()
    cluster.run(20)
    return cluster


def start(nodes=3, seed=0):
    return _boot(nodes, seed).fork()


def build_app(name, count, cpu="100m", kind="Deployment", **spec):
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": cast.pod(name, cpu, **spec)["spec"]}
    fields = {"selector": {"matchLabels": labels}, "template": template}
    if kind != "DaemonSet":
        fields["replicas"] = count
    return manifest("apps/v1", kind, name) | {"spec": fields}


def build_rule(kind, app, **term):
    term = {"topologyKey": HOSTNAME, "labelSelector": {"matchLabels": {"app": app}}, **term}
    return {kind: {REQUIRED: [term]}}


def set_up(c, *steps):
    for step in steps:
        (c.kubectl if isinstance(step, str) else c.apply)(step)
        c.settle()
    c.run(10)


def taint(c, count):
    c.kubectl("taint node node-1 gpu=yes:NoSchedule")
    c.kubectl(f"create deployment web --image=nginx --replicas={count}")


def overfill(c, count):
    c.apply(build_app("big", count + 1, "3"))


def scale(c, count):
    set_up(c, build_app("web", 2))
    c.kubectl(f"scale deployment web --replicas={2 + count}")


def drain(c, count):
    set_up(c, build_app("web", 2 + count))
    c.kubectl("drain node-2 --force")


def evict(c, count):
    set_up(c, build_app("web", 2 + count), "taint node node-1 maint=yes:NoSchedule")
    c.kubectl("taint node node-2 maint=yes:NoExecute")


def uncordon(c, count):
    set_up(c, "cordon -l kubernetes.io/os=linux", build_app("web", count, "1500m"))
    c.kubectl("uncordon node-2")


def roll_out(c, count):
    set_up(c, build_app("web", count, "500m"))
    c.kubectl("set image deployment web *=nginx:1.26")


def preempt(c, count):
    batch = build_app("batch", len(c.list("Node")), "2800m")
    set_up(c, "create priorityclass high --value=1000", batch)
    c.apply(build_app("urgent", count // 2, "2400m", priorityClassName="high"))


def keep_apart(c, count):
    c.apply(build_app("web", count, affinity=build_rule("podAntiAffinity", "web")))


def start_in_order(c, count):
    c.apply(build_app("db", count, kind="StatefulSet"))


def start_everywhere(c, count):
    c.apply(build_app("agent", count, kind="DaemonSet"))


def start_two_apps(c, count):
    c.apply([build_app("web", count, "700m"), build_app("api", 2, "900m")])


STORIES = (
    taint,
    overfill,
    scale,
    drain,
    evict,
    uncordon,
    roll_out,
    preempt,
    keep_apart,
    start_in_order,
    start_everywhere,
    start_two_apps,
)
