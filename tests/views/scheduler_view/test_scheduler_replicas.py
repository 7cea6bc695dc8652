"""The scheduler view shows all replicas, and a control changes nothing but what it names."""

from functools import cache

import pytest

from kubelab import Cluster, views
from tests.views.browser import cast
from tests.views.scheduler_scenes import REQUESTS, full
from tests.views.scheduler_view.test_scheduler import audit_of, drawn_text
from tests.views.truth import find_problems


@cache
def build_web():
    cluster = Cluster()
    cluster.settle()
    cluster.apply(cast.deployment("web", 3, **REQUESTS))
    cluster.settle()
    return cluster


def open_tab(cluster):
    return cluster.show().select("tab", "scheduler").innermost


def start(*commands):
    cluster = build_web().fork()
    for command in commands:
        cluster.kubectl(command)
        cluster.settle()
    return open_tab(cluster)


def list_nodes(view):
    return [one["node"] for one in view.frame["replicas"]]


def click(view, number):
    return view.select("replica", view.frame["replicas"][number - 1]["key"])


def test_end_shows_all_replicas_and_a_click_opens_one():
    view = start().replay().step(4).end()
    assert "has bound the 3 pods of web to 3 nodes" in view.told
    frame = click(view, 2).frame
    assert [one["state"] for one in frame["replicas"]] == ["placed", "placed", "later"]
    assert view.desk.clicked == ("Pod", frame["pod"]) and not view.is_past
    assert view.chapters[-1].label == "Pod 3"
    assert click(view, 1).step().frame["shown"]["number"] == 2
    assert view.end().frame["shown"]["number"] == 3
    assert audit_of(view) == []


def test_a_click_on_another_app_opens_its_decision():
    view = start("run solo --image=nginx")
    block = view.picture().piece("app/node-1/web")
    assert view.select(block.kind, block.name).frame["shown"]["name"] == "web 1"
    assert view.end().frame["pod"] == "default/solo"


def test_a_slider_keeps_the_pod_and_the_moment():
    view = click(start(), 1)
    before = view.frame
    assert view.use("cpu", "500").frame["totals"] == before["totals"]
    assert view.use("cpu", "600").frame["points"]["lead"]["value"] < 5
    assert view.use("reset").frame == before


def test_a_change_to_a_node_keeps_the_pod():
    view = click(start(), 1)
    pod = view.frame["pod"]
    view.select("Node", "node-1").use("selected-cordon")
    assert view.frame["pod"] == pod and set(list_nodes(view)) == {"node-2", "node-3"}


def test_after_a_rollout_the_old_pods_take_no_room():
    view = start("set resources deployment web --requests=cpu=1").use("cpu", "2800")
    assert sorted(list_nodes(view)) == ["node-1", "node-2", "node-3"]
    assert "today's nodes" in drawn_text(view, "basis")


def test_a_preview_and_its_ending_both_say_that_the_rollout_is_stuck():
    view = start().use("cpu", "3800")
    assert "The rollout of web would get stuck beside the old pods. With 3.8 CPU each" in view.told
    assert list_nodes(view) == [""] and drawn_text(view, "bar/node-1/cpu") == "old"
    assert list(find_problems(view.cluster, view.picture(), view.cursor.event)) == []
    view.use("apply").end()
    assert "The rollout of web is stuck beside 3 old pods" in view.told
    assert "3 pods must stay available" in view.told
    assert list_nodes(view) == [""] and drawn_text(view, "bar/node-1/cpu") == "old"


@pytest.mark.parametrize(
    "strategy",
    ['{"type":"Recreate","rollingUpdate":null}', '{"rollingUpdate":{"maxUnavailable":1}}'],
)
def test_a_strategy_that_removes_old_pods_first_does_not_get_stuck(strategy):
    view = start(f"""patch deployment web -p '{{"spec":{{"strategy":{strategy}}}}}'""")
    assert all(list_nodes(view.use("cpu", "3800"))) and "stuck" not in view.told


def test_a_preview_of_more_and_larger_pods_stops_where_apply_does():
    view = start().use("pods", "8").use("cpu", "2800")
    nodes, old = list_nodes(view), view.frame["stall"]["old"]
    view.use("apply").end()
    assert sorted(map(bool, list_nodes(view))) == sorted(map(bool, nodes))
    assert f"stuck beside {len(old)} old pods" in view.told


def test_the_pending_row_appears_only_with_a_pod():
    assert start().picture().piece("pending") is None
    assert start().use("pods", "30").picture().piece("pending")


def test_the_queue_step_names_the_change_that_woke_the_pod():
    cluster = build_web().fork()
    cluster.apply(cast.pod("fast", nodeSelector={"disk": "ssd"}))
    cluster.settle()
    assert "again" not in open_tab(cluster).replay().told
    cluster.kubectl("label node node-2 disk=ssd")
    cluster.settle()
    view = open_tab(cluster).replay()
    headlines = [view.told, *(view.step().told for _ in range(4))]
    assert any("again, because node node-2 was relabeled" in one for one in headlines)


@pytest.mark.parametrize("tab", ["map", "scheduler"])
@pytest.mark.parametrize("cpu", ["3600m", "500m"], ids=["victim stays Pending", "victim moves"])
def test_preemption_is_in_the_headline(tab, cpu):
    cluster = build_web().fork()
    cluster.kubectl("delete deployment web")
    cluster.kubectl("create priorityclass high --value=1000")
    cluster.apply(cast.deployment("hog", 3, resources={"requests": {"cpu": cpu}}))
    cluster.settle()
    vip = cast.deployment("vip", 1, resources={"requests": {"cpu": "3700m"}})
    vip["spec"]["template"]["spec"]["priorityClassName"] = "high"
    cluster.apply(vip)
    view = cluster.show().end().select("tab", tab).innermost
    title = view.state()["head"]["sentence"]["what"]
    assert title == "The scheduler has preempted 1 pod of hog to make room for vip."


def test_applying_a_number_of_pods_only_scales():
    view = start().use("pods", "7")
    nodes = list_nodes(view)
    assert view.frame["preview"] == "kubectl scale deployment web --replicas=7 -n default"
    assert list_nodes(view.use("apply").end()) == nodes
    with pytest.raises(ValueError, match="pods must be from 1"):
        view.use("pods", "0")


def test_pods_that_find_no_node_keep_their_place_on_the_track():
    cluster = build_web().fork()
    cluster.apply(cast.deployment("big", 5, resources={"requests": {"cpu": "1800m"}}))
    cluster.settle()
    view = open_tab(cluster).replay().step(3)
    for number in range(2, 6):
        track = view.step().state()["head"]["chapters"]
        assert track["items"][track["at"]][0] == f"Pod {number}"
        assert view.frame["shown"]["number"] == number
    assert "No node fits 2 of the 5 pods of big" in view.told


def test_a_preview_ends_at_a_preemption():
    cluster = full()
    cluster.run(2)
    cluster.apply(cast.deployment("web", 5, **REQUESTS))
    cluster.settle()
    view = open_tab(cluster).use("priority", "300")
    assert "3 of the 5 pods of web would fit without preemption" in view.told
    assert "Pod 4 would preempt backup" in view.told
    assert "ends at the first preemption" in drawn_text(view, "basis")


def test_a_preview_of_a_preemption_numbers_the_earlier_replicas():
    cluster = build_web().fork()
    cluster.apply(cast.deployment("vip", 1, resources={"requests": {"cpu": "1800m"}}))
    cluster.settle()
    view = open_tab(cluster).use("priority", "300").use("pods", "4")
    text = " ".join(drawn_text(view, f"node/node-{number}") for number in (1, 2, 3))
    assert "would preempt" in view.told
    assert "vip 1 · 300" in text and "vip-" not in text


def test_a_replica_has_the_number_that_is_on_the_track():
    view = start(*(f"scale deployment web --replicas={count}" for count in (0, 12, 3)))
    track = view.state()["head"]["chapters"]
    label = track["items"][track["at"]][0]
    assert label == f"Pod {view.frame['shown']['number']}" != "Pod 3"
    assert audit_of(view) == []


@pytest.mark.slow
@pytest.mark.parametrize("is_preempted", [True, False])
def test_a_replica_keeps_its_number_when_another_leaves(is_preempted):
    cluster = Cluster()
    cluster.settle()
    cluster.kubectl("create priorityclass high --value=100")
    size = {"resources": {"requests": {"cpu": "3"}}}
    cluster.apply(cast.deployment("web", 3, **size))
    cluster.settle()
    rows = views.scheduler(cluster.fork()).frame["replicas"]
    numbers = {one["key"]: one["number"] for one in rows}
    assert sorted(numbers.values()) == [1, 2, 3]
    if is_preempted:
        vip = cast.pod("vip", priorityClassName="high")
        vip["spec"]["nodeSelector"] = {"kubernetes.io/hostname": rows[0]["node"]}
        vip["spec"]["containers"][0] |= size
        cluster.apply(vip)
    else:
        cluster.kubectl(f"delete pod {rows[0]['key'].partition('/')[2]}")
    cluster.run(40)
    view = views.scheduler(cluster, by="chapter").replay()
    for _ in range(14):
        replicas = [one for one in view.step().frame["replicas"] if "/web-" in one["key"]]
        assert len({one["number"] for one in replicas}) == len(replicas)
        for one in replicas:
            assert numbers.setdefault(one["key"], one["number"]) == one["number"]
    assert len(numbers) == 4


def test_a_preview_says_what_it_leaves_out():
    view = start("create quota small --hard=pods=4", "run solo --image=nginx")
    block = view.picture().piece("app/node-1/web")
    view.select(block.kind, block.name).use("pods", "6")
    assert "ignores ResourceQuota small" in drawn_text(view, "ignored")
    assert "1 other pod that came later" in drawn_text(view, "newer")


def test_a_preview_does_not_claim_that_running_pods_leave_a_cordoned_node():
    view = start().use("pods", "5").select("Node", "node-1").use("selected-cordon")
    assert "If they were created now" in view.told
    assert "Running pods never move" in drawn_text(view, "basis")


@pytest.mark.sweep
def test_after_scaling_the_headline_counts_the_pods_that_exist():
    cluster = Cluster(nodes=3)
    cluster.settle()
    cluster.apply(cast.deployment("web", 0, resources={"requests": {"cpu": "1"}}))
    view = views.scheduler(cluster, by="chapter").settle()
    for count in (12, 3, 12, 11, 10, 2, 12):
        cluster.kubectl(f"scale deployment web --replicas={count}")
        told = view.settle().told
        nodes = [pod["spec"].get("nodeName", "") for pod in cluster.list("pods", "default")]
        start = f"No node fits {nodes.count('')} of" if "" in nodes else "has bound"
        assert f"{start} the {count} pods of web" in told
        assert sorted(list_nodes(view)) == sorted(nodes)
    cluster.kubectl("scale deployment web --replicas=0")
    assert "Pending" not in view.settle().told


@pytest.mark.parametrize("has_claims", [False, True])
def test_a_stateful_set_waits_for_each_pod_and_stays_with_its_volumes(has_claims):
    cluster, manifest = build_web().fork(), cast.deployment("db", 3, **REQUESTS)
    manifest["spec"].pop("strategy", None)
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claims = [{"metadata": {"name": "data"}, "spec": claim}] * has_claims
    manifest["spec"]["volumeClaimTemplates"] = claims
    cluster.apply(manifest | {"kind": "StatefulSet"})
    cluster.run(60)
    view = open_tab(cluster).use("cpu", "3500")
    assert [one["name"] for one in view.frame["replicas"]] == ["db-0", "db-1", "db-2"]
    assert ("only the marked pod" if has_claims else "has to wait") in drawn_text(view, "basis")


def test_a_lost_node_leads_to_the_pod_that_was_placed_instead():
    cluster = build_web().fork()
    size = len(cluster.trace)
    cluster.faults.stop_node("node-1")
    view = open_tab(cluster).end()
    assert view.frame["event"] > size and set(list_nodes(view)) == {"node-2", "node-3"}


@pytest.mark.slow
def test_jobs_whose_names_differ_in_a_number_count_their_pods_apart():
    cluster = build_web().fork()
    for name in ("job-1", "job-2"):
        cluster.kubectl(f"create job {name} --image=busybox -- sleep 600")
        cluster.run(3)
    assert views.scheduler(cluster).frame["shown"]["name"] == "job-2 1"
