"""Doing what the scheduler view's advice says, and no more, gets every pod a node."""

import re

import pytest

from kubelab import views
from tests.control_plane.scheduler.model import PREFERRED, ZONE
from tests.support.tiers import mark_others
from tests.views.browser import cast
from tests.views.laws import scheduling_stories as stories
from tests.views.laws.scheduling_stories import REQUIRED, build_app, build_rule, set_up
from tests.views.laws.test_scheduler_causes import PORT, build_disk, match, mount, select
from tests.views.worlds import manifest

pytestmark = pytest.mark.slow
ON_NODE_1 = {"kubernetes.io/hostname": "node-1"}


def update(c, app):
    set_up(c, app)
    app["spec"]["template"]["spec"]["containers"][0]["image"] = "nginx:1.27"
    return app


def split_disks(c):
    for name, node in (("data", "node-1"), ("logs", "node-2")):
        terms = [match("kubernetes.io/hostname", node)]
        c.apply(build_disk(name, nodeAffinity={"required": {"nodeSelectorTerms": terms}}))
    volumes = [{**mount(name)[0], "name": name} for name in ("data", "logs")]
    return cast.pod("app", volumes=volumes)


def lack_claim(c):
    return cast.pod("app", volumes=mount("data"))


def lack_claim_and_class(c):
    c.kubectl("delete storageclass --all")
    return lack_claim(c)


def lack_volume(c):
    _, claim = build_disk("data")
    claim["spec"] = {**claim["spec"], "volumeName": "", "storageClassName": "fast"}
    c.apply(claim)
    return lack_claim(c)


def ask_too_much(c):
    return cast.pod("app", "6")


def ask_too_much_in_order(c):
    return build_app("app", 2, "6", kind="StatefulSet")


def overfill(c):
    return build_app("app", 4, "3")


def meet_taints(c):
    c.kubectl("taint node --all gpu=yes:NoSchedule")
    return cast.pod("app", "5")


def meet_cordons(c):
    c.kubectl("cordon -l kubernetes.io/os=linux")
    return cast.pod("app")


def lack_label(c):
    return build_app("app", 2, nodeSelector={"disk": "ssd"})


def keep_apart(c):
    return build_app("app", 4, affinity=build_rule("podAntiAffinity", "app"))


def spread_without_zones(c):
    rule = {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule", **select("app", f"{ZONE}s")}
    return build_app("app", 2, topologySpreadConstraints=[rule])


def share_a_port(c):
    return build_app("app", 4, container=PORT)


def update_one_port(c):
    return update(c, build_app("app", 1, container=PORT, nodeSelector=ON_NODE_1))


def update_apart(c):
    return update(c, build_app("app", 3, affinity=build_rule("podAntiAffinity", "app")))


def update_large_pods(c):
    return update(c, build_app("app", 3, "3"))


def update_daemons(c):
    app = build_app(
        "app", 1, kind="DaemonSet", hostNetwork=True, container={"ports": [{"containerPort": 80}]}
    )
    app["spec"]["updateStrategy"] = {"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}
    return update(c, app)


def fill_every_node(c):
    return build_app("app", 4, hostNetwork=True, container={"ports": [{"containerPort": 80}]})


def lack_two_labels(c):
    return cast.pod("app", nodeSelector={"disk": "ssd", "team": "ml"})


def lose_the_node_with_the_disk(c):
    terms = [match("kubernetes.io/hostname", "node-1")]
    c.apply(build_disk("data", nodeAffinity={"required": {"nodeSelectorTerms": terms}}))
    c.faults.stop_node("node-1")
    c.run(70)
    return cast.pod("app", volumes=mount("data"))


def meet_lesser_pods(c):
    c.kubectl("create priorityclass high --value=10")
    c.kubectl("create namespace other")
    port = {"hostNetwork": True, "container": {"ports": [{"containerPort": 80}]}}
    for number in (1, 2, 3):
        pod = cast.pod(f"low-{number}", nodeName=f"node-{number}", **port)
        pod["metadata"]["namespace"] = "other"
        c.apply(pod)
    return cast.pod("app", **port)


CASES = (
    split_disks,
    ask_too_much_in_order,
    update_one_port,
    update_daemons,
    lack_claim,
    lack_claim_and_class,
    lack_volume,
    ask_too_much,
    overfill,
    meet_taints,
    meet_cordons,
    lack_label,
    keep_apart,
    spread_without_zones,
    share_a_port,
    update_apart,
    update_large_pods,
    fill_every_node,
    lack_two_labels,
    lose_the_node_with_the_disk,
    meet_lesser_pods,
)


class Reader:
    """A learner who has only the words, and does what each phrase says."""

    def __init__(self, c, app):
        self.c, self.app = c, app
        self.spec = app["spec"].get("template", app)["spec"]
        self.pending = []

    def follow(self, text):
        rest = text.partition(": ")[2]
        for pattern, action in PHRASES.items():
            if phrase := re.search(pattern, rest):
                action(self, *phrase.groups())
                rest = rest.replace(phrase[0], "")
        assert not re.sub(r"\band\b|[ ,.]", "", rest), f"not understood: {rest}"
        self.c.apply(self.app)
        for name in self.pending:
            self.c.kubectl(f"delete pod {name}")

    def create_claim(self, name, size, storage_class=None):
        claim = manifest("v1", "PersistentVolumeClaim", name)
        claim["spec"] = {
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": size}},
        }
        if storage_class is not None:
            claim["spec"]["storageClassName"] = storage_class
        self.c.apply(claim)

    def replace_claim(self, name):
        self.create_claim("empty", "1Gi", self.c.get("pvc", name)["spec"]["storageClassName"])
        for volume in self.spec["volumes"]:
            if volume["persistentVolumeClaim"]["claimName"] == name:
                volume["persistentVolumeClaim"]["claimName"] = "empty"

    def create_volume(self, size, storage_class):
        volume, _ = build_disk("new")
        volume["spec"] |= {"capacity": {"storage": size}, "storageClassName": storage_class or ""}
        self.c.apply(volume)

    def request(self, cpu):
        self.spec["containers"][0]["resources"]["requests"]["cpu"] = cpu

    def soften(self):
        rules = self.spec["affinity"]["podAntiAffinity"]
        rules[PREFERRED] = [{"weight": 100, "podAffinityTerm": one} for one in rules.pop(REQUIRED)]

    def set_strategy(self, **strategy):
        field = "updateStrategy" if self.app["kind"] == "DaemonSet" else "strategy"
        self.app["spec"][field] = strategy


PHRASES = {
    r"create the claim (\S+) \(for example, with (\w+)\)": Reader.create_claim,
    r"replace the claim (\S+) with a new, empty one": Reader.replace_claim,
    r"create a (\w+) volume(?: of class (\w+))? for (?:it|the claim \w+)": Reader.create_volume,
    r"request (\w+) cpu instead of \w+": Reader.request,
    r"tolerate (\w+)=(\w+):(\w+)": lambda r, *taint: r.spec.update(
        tolerations=[dict(zip(("key", "value", "effect"), taint, strict=True))]
    ),
    r"uncordon (?:any of \d nodes, such as )?([\w-]+)": lambda r, node: r.c.kubectl(
        f"uncordon {node}"
    ),
    r"remove the node selector (\w+)=\w+": lambda r, key: r.spec["nodeSelector"].pop(key),
    "change the pod anti-affinity from required to preferred": Reader.soften,
    r"set the topology spread constraint on \S+ to (\w+)": lambda r, value: r.spec[
        "topologySpreadConstraints"
    ][0].update(whenUnsatisfiable=value),
    r"remove the host port \d+": lambda r: r.spec["containers"][0].pop("ports"),
    r"set maxSurge to (\d) and maxUnavailable to (\d)": lambda r, a, b: r.set_strategy(
        rollingUpdate={"maxSurge": int(a), "maxUnavailable": int(b)}
    ),
    r"set maxUnavailable to (\d)": lambda r, n: r.set_strategy(
        rollingUpdate={"maxUnavailable": int(n)}
    ),
    r"use the strategy (\w+)": lambda r, name: r.set_strategy(type=name, rollingUpdate=None),
    r"then delete the Pending pod ([\w-]+)": lambda r, name: r.pending.append(name),
    r"add a node like ([\w-]+)": lambda r, node: r.c.add_nodes(1, like=node),
    r"label any of \d nodes, such as ([\w-]+), with ((?:\w+=\w+ ?)+)": lambda r, node, labels: (
        r.c.kubectl(f"label node {node} {labels}")
    ),
    r"make ([\w-]+) Ready": lambda r, node: r.c.faults.start_node(node),
    r"use the priority class (\w+), .+ such as [\w-]+": lambda r, name: r.spec.update(
        priorityClassName=name
    ),
    r"This undoes the spread of .+": lambda r: None,
    "The recreated pod": lambda r: r.c.kubectl("delete pod app"),
    r"(?:The pod)? then fits[^.]*|so that old pods (?:stop first|make room)": lambda r: None,
}


def test_a_stateful_pods_disk_does_not_hold_back_the_replicas_to_come():
    c = stories.start()
    pinned = {"required": {"nodeSelectorTerms": [match("kubernetes.io/hostname", "node-1")]}}
    app = build_app("app", 3, kind="StatefulSet", affinity=build_rule("podAntiAffinity", "app"))
    volume, claim = build_disk("data-app-0", nodeAffinity=pinned)
    template = {key: claim["spec"][key] for key in ("accessModes", "resources")}
    app["spec"]["volumeClaimTemplates"] = [{"metadata": {"name": "data"}, "spec": template}]
    set_up(c, [volume, claim], "cordon node-1", app)
    assert views.scheduler(c).frame["fix"]["text"].startswith("Smallest change: uncordon node-1.")


@pytest.mark.parametrize("case", mark_others(CASES, "sweep", keep=2))
def test_following_the_words_has_the_promised_result(case):
    c = stories.start()
    app = case(c)
    set_up(c, app)
    text = views.scheduler(c).frame["fix"]["text"]
    assert text.startswith("Usual fix") == case.__name__.startswith("update"), text
    Reader(c, app).follow(text)
    c.run(40)
    pods = c.list("Pod", "default")
    assert len(pods) == app["spec"].get("replicas", 3 if app["kind"] == "DaemonSet" else 1), text
    assert all(pod["spec"].get("nodeName") for pod in pods), text
    assert len({pod["spec"]["containers"][0]["image"] for pod in pods}) == 1, text
    if app["kind"] == "Pod" and not text.endswith("then fits."):
        assert pods[0]["spec"]["nodeName"] in text
    # A node that the reader has left as it was cannot be promised.
    assert text.endswith("then fits there.") == ("any of" in text), text


def test_the_advice_counts_the_pods_that_came_after_the_decision():
    c, app = stories.start(1), cast.pod("app", "6")
    set_up(c, app)
    first = views.scheduler(c, "app").frame["fix"]["text"]
    set_up(c, cast.pod("later", "2"))
    text = views.scheduler(c, "app").frame["fix"]["text"]
    Reader(c, app).follow(text)
    c.run(40)
    assert text != first and c.get("Pod", "app")["spec"].get("nodeName"), text
