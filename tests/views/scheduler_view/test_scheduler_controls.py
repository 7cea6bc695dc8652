"""The scheduler view's previews, smallest changes and arithmetic agree with the real scheduler."""

import re
from functools import cache

import pytest

from kubelab import Cluster, views
from kubelab.views.core.controls.dispatch import list_controls
from tests.support.tiers import mark_others
from tests.views import scheduler_scenes
from tests.views.browser import cast
from tests.views.scheduler_view.test_scheduler import drawn_text

NODE_3 = "kubernetes.io/hostname=node-3"
SCORE = ("select", "score", "node-1")
REMOVE_SELECTOR = ("select", "rule", "requires hostname=node-3"), ("remove-nodeSelector", "")


@cache
def build_scene(name):
    return getattr(scheduler_scenes, name)()


def start(scene="uneven"):
    return views.scheduler(build_scene(scene).fork())


def near(strength, app):
    return "pod-affinity", {"strength": strength, "domain": "node", "label": f"app={app}"}


def explain(view, plugin, node):
    view.select("score", f"{plugin}/{node}")
    return dict(view.state()["head"]["selected"]["rows"])[plugin]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edits", "node"),
    mark_others(
        [
            ([("cpu", "3000")], "node-2"),
            ([("cpu", "3000"), ("memory", "4096")], None),
            ([("selector", {"label": NODE_3})], "node-3"),
            ([("selector", {"label": "disk=ssd"})], None),
            (
                [("selector", {"label": NODE_3}), ("apply", ""), *REMOVE_SELECTOR],
                "node-1",
            ),
            ([("node-affinity", {"strength": "prefers to", "label": NODE_3})], "node-3"),
            ([("node-affinity", {"strength": "must", "label": NODE_3})], "node-3"),
            ([near("must", "checkout")], "node-3"),
            ([near("must not", "catalog"), near("prefers not to", "db")], "node-3"),
            ([("strategy", "MostAllocated")], "node-3"),
            ([("plugin", "NodeResourcesFit"), ("weight", "0")], "node-2"),
            ([SCORE, ("selected-plugin", "NodeResourcesFit"), ("selected-weight", "0")], "node-2"),
            ([("select", "Node", "node-1"), ("selected-cordon", "")], "node-2"),
            ([("new-node", "")], "node-4"),
        ],
        "sweep",
        keep=2,
    ),
)
def test_applying_a_draft_does_what_its_preview_showed(edits, node):
    view = start()
    for edit in edits:
        view.select(*edit[1:]) if edit[0] == "select" else view.use(*edit)
    preview = view.frame
    assert preview["what_if"] and preview["winner"] == node
    view.use("apply")
    assert view.cluster.get("pod/report")["spec"].get("nodeName") == node
    assert not view.frame["what_if"] and view.frame["totals"] == preview["totals"]


def test_previews_leave_the_cluster_alone_and_can_be_reset():
    view = start()
    before, events = view.frame, len(view.cluster.trace)
    view.use("cpu", "3000").use("strategy", "MostAllocated").use("priority", "100")
    with pytest.raises(ValueError, match=r"spec\.nodeSelector: Invalid value"):
        view.use("selector", {"label": "a b=c"})
    assert view.use("reset").frame == before and len(view.cluster.trace) == events
    assert view.use("again").frame["totals"] == before["totals"]


@pytest.mark.slow
def test_a_workload_gets_the_draft_in_its_template():
    view = start("zones")
    for domain in ("node", "zone"):
        view.use("spread", {"strength": "must", "domain": domain, "skew": "1"})
        view.use("priority", "200").use("apply")
    specs = [pod["spec"] for pod in view.cluster.moment().list("Pod", "default")]
    assert sorted(spec["nodeName"] for spec in specs) == ["node-1", "node-2", "node-3", "node-3"]
    assert {(spec["priority"], len(spec["topologySpreadConstraints"])) for spec in specs} == {
        (200, 2)
    }
    view.use("replica")
    assert len(view.cluster.moment().list("Pod", "default")) == 5


def test_a_request_counts_the_sidecar_and_raises_the_limit():
    view, pod = start(), cast.pod("pair")
    container = {"image": "registry.k8s.io/pause:3.10", "resources": {"limits": {"cpu": "200m"}}}
    pod["spec"]["containers"] = [container | {"name": name} for name in "ab"]
    view.cluster.apply(pod)
    view.settle().use("cpu", "3000").use("apply")
    assert (view.frame["cpu"], view.frame["bound"]) == (3000, "node-2")


@pytest.mark.slow
def test_a_preview_before_the_binding_compares_with_the_real_decision():
    cluster = start().cluster
    cluster.kubectl("delete pod report")
    view = cluster.show().select("tab", "scheduler").innermost.use("new-pod")
    assert not view.frame["bound"]
    for cpu, words in (("600", "still go to node-1"), ("3000", "go to node-2 instead of node-1")):
        assert words in view.use("cpu", cpu).state()["head"]["sentence"]["text"]


@pytest.mark.slow
def test_the_scoring_survives_saving(tmp_path):
    view = start().use("strategy", "MostAllocated").use("weight", "3").use("apply")
    view.cluster.save(tmp_path / "packed.kubelab")
    opened = views.scheduler(Cluster.open(tmp_path / "packed.kubelab")).use("new-pod")
    assert opened.frame["totals"] == view.use("new-pod").frame["totals"]
    assert opened.frame["winner"] == "node-3"


@pytest.mark.slow
@pytest.mark.parametrize("argument", ["Most", "Nope=1", "NodeAffinity=-1", "NodeAffinity=x"])
def test_invalid_scoring_is_refused(argument):
    output = str(start().cluster.terminal(f"set_scoring {argument}; echo status $?"))
    assert argument.partition("=")[0] in output and "status 0" not in output


@pytest.mark.slow
def test_the_smallest_change_works_and_a_smaller_one_does_not():
    view = start("full")
    assert "request 500m cpu instead of 2" in drawn_text(view, "fix")
    assert view.use("cpu", "501").frame["winner"] is None
    view.use("reset").use("fix")
    assert view.cluster.get("pod/report")["status"]["phase"] == "Pending"
    view.use("apply")
    assert view.cluster.get("pod/report")["status"]["phase"] == "Running"


@pytest.mark.slow
def test_each_score_is_explained_from_its_inputs():
    view = start("zones").use(*near("prefers not to", "store"))
    view.use("node-affinity", {"strength": "prefers to", "label": NODE_3})
    assert "100 for hostname=node-3 = 100" in explain(view, "NodeAffinity", "node-3")
    assert "2 pods in this node × −100 (anti-affinity to app=store)" in explain(
        view, "InterPodAffinity", "node-1"
    )
    assert "2 peers in this zone × ln(2 zones + 2)" in explain(view, "PodTopologySpread", "node-1")
    for name in ("first", "second"):
        view.cluster.kubectl(f"run {name} --image=docker.io/library/nginx:latest")
        view.run(30)
    assert "Mi × 3/3 nodes that have it" in explain(view, "ImageLocality", "node-1")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("component", "reason"),
    [
        ("scheduler", "The scheduler is stopped"),
        ("apiserver-1", "cannot bind the pod, because the API server is stopped"),
        ("etcd-1", "cannot bind the pod, because etcd-1 is stopped"),
    ],
)
def test_a_preview_says_what_would_prevent_it(component, reason):
    view = start().use("cpu", "3000")
    view.cluster.faults.stop(component)
    sentence = view.run(30).state()["head"]["sentence"]["text"]
    assert "would not be scheduled" in sentence and "Otherwise, it would go to node-2" in sentence
    assert reason in drawn_text(view, "obstacle")


@pytest.mark.slow
def test_a_real_change_is_no_preview_and_survives_reset():
    view = start().select("Node", "node-1").use("selected-taint", {})
    for _ in range(2):
        assert not view.state()["head"]["preview"]
        assert "dedicated=gpu" in drawn_text(view, "verdict/node-1")
        assert "shows node-1 after the change" in drawn_text(view, "changed")
        assert view.use("cpu", "600").state()["head"]["preview"]
        view.use("reset")
    assert "before the change to node-1" in drawn_text(view.use("original"), "changed")


@pytest.mark.slow
def test_a_plugin_keeps_its_color_when_another_one_decides():
    def find_color(view):
        return re.search(r'fill="([^"]+)">free room<', view.picture().piece("header").body)[1]

    view = start()
    color = find_color(view)
    view.use("node-affinity", {"strength": "prefers to", "label": NODE_3})
    assert "affinity free room" in drawn_text(view, "header") and find_color(view) == color
    assert "packing" in drawn_text(view.use("strategy", "MostAllocated"), "header")


@pytest.mark.slow
def test_the_picture_has_at_most_six_controls():
    view = start("full").use("priority", "500")
    placed = [one.name for one in list_controls(view) if one.at]
    assert placed == ["cpu", "memory", "priority", "rules", "apply", "reset"]


@pytest.mark.slow
def test_an_old_decision_can_be_explained_and_edited_after_a_compaction():
    view = start("zones")
    before = explain(view, "PodTopologySpread", "node-1")
    view.cluster.run(1000, quick=True)
    assert explain(view, "PodTopologySpread", "node-1") == before
    assert view.use("selector", {"label": NODE_3}).frame["winner"] == "node-3"
