"""Waits, reasons and orders of events that hold up after repairs and under several faults."""

import pytest

from kubelab import Cluster, views
from kubelab.explain.health.summary import summarize
from tests.views.browser.cast import deployment
from tests.views.claims.test_fault_claims import break_cluster, find_last, list_faults, list_titles
from tests.views.core.stepping.test_chapters import assert_tells, get_sentence, step_until


def list_problems(c):
    return "; ".join(summarize(c, len(c.trace)).problems)


def get_node(c, pod):
    return c.get("Pod", pod)["spec"]["nodeName"]


@pytest.mark.slow
def test_a_node_that_is_back_is_not_waited_for():
    c = break_cluster("stop_node node-1", 25)
    c.faults.start_node("node-1")
    c.run(2)
    assert "heartbeat" not in get_sentence(views.architecture(c))


@pytest.mark.slow
def test_a_node_that_is_ready_again_has_no_eviction_to_count_down():
    c = break_cluster("stop_node node-1", 68.5)
    c.faults.start_node("node-1")
    c.run(1.5)
    assert "toleration" not in get_sentence(views.architecture(c))


@pytest.mark.slow
def test_a_node_that_was_cut_off_has_no_pressure_to_clear():
    c = break_cluster("partition node-1", 69)
    c.faults.heal()
    c.run(20)
    titles = " ".join(list_titles(c))
    assert "marks node-1 Ready" in titles and "pressure" not in titles


@pytest.mark.slow
def test_a_daemon_set_backs_off_from_failed_pods():
    c = break_cluster("")
    agent = deployment("agent", 1) | {"kind": "DaemonSet"}
    del agent["spec"]["replicas"]
    c.apply(agent)
    c.run(5)
    c.faults.fill_disk("node-1")
    c.run(45)
    text = " ".join([*list_titles(c), get_sentence(views.architecture(c))])
    assert "DaemonSet controller waits" in text and "minReadySeconds" not in text


@pytest.mark.slow
def test_a_controller_manager_without_etcd_promises_no_eviction():
    c = break_cluster("stop_node node-1", 60)
    assert "toleration" in get_sentence(views.architecture(c))
    c.faults.stop("etcd-1")
    c.run(1)
    assert "toleration" not in get_sentence(views.architecture(c))


@pytest.mark.slow
def test_the_pods_of_a_deleted_node_wait_for_garbage_collection():
    c = break_cluster("")
    node = get_node(c, "web")
    c.faults.stop_node(node)
    assert f"Down: {node} (powered off, API says Ready)" in repr(views.cluster(c))
    assert "faults" not in repr(views.architecture(c))
    c.run(1)
    c.kubectl(f"delete node {node}")
    c.run(1)
    assert "pod garbage collector waits" in get_sentence(views.architecture(c))
    c.run(60)
    assert_tells(views.architecture(c), "pod garbage collector waits|DeletionByPodGC")


def test_a_new_autoscaler_reports_its_first_check_at_once():
    c = break_cluster("")
    c.kubectl("autoscale deployment shop --max=3")
    c.run(1)
    assert "shop cannot scale" in get_sentence(views.architecture(c))


@pytest.mark.slow
def test_an_autoscaler_that_gets_its_metrics_says_so():
    c = break_cluster("")
    c.kubectl("autoscale deployment shop --max=3")
    c.run(16)
    c.kubectl("set resources deployment shop --requests=cpu=100m")
    c.run(65)
    assert_tells(views.architecture(c), "HorizontalPodAutoscaler shop has metrics now")


@pytest.mark.slow
def test_deleted_objects_are_neither_evicted_nor_short_of_replicas():
    c = break_cluster("stop kubelet/node-1;stop kubelet/node-2", 1)
    c.kubectl("delete deployment,pod --all --cascade=foreground --wait=false")
    c.run(70)
    assert "Terminating but still running, because the kubelet on node-" in list_problems(c)
    assert "≠" not in views.controllers(c).picture().svg()


@pytest.mark.slow
def test_pods_on_several_failed_nodes_are_not_blamed_on_one():
    c = break_cluster("")
    c.kubectl("scale deployment shop --replicas=6")
    c.kubectl("delete pod client web --force")
    c.run(5)
    c.faults.stop_node("node-1")
    c.faults.stop_node("node-2")
    c.run(60)
    for node in ("node-1", "node-2"):
        assert f"3 pods of shop are not Ready, because {node} is powered off" in list_problems(c)


def test_an_earlier_exit_does_not_hide_why_a_container_cannot_start():
    c = break_cluster("")
    c.kubectl("create configmap settings")
    app = deployment("app", 1)
    container = app["spec"]["template"]["spec"]["containers"][0]
    container["envFrom"] = [{"configMapRef": {"name": "settings"}}]
    c.apply(app)
    c.run(6)
    c.kubectl("delete configmap settings")
    pod = next(one for one in c.list("Pod") if one["metadata"]["name"].startswith("app-"))
    c.faults.kill_container(pod["metadata"]["name"], container["name"])
    c.run(3)
    assert "ConfigMap settings does not exist" in list_problems(c)


def test_a_slow_disk_is_a_fault_until_it_is_repaired():
    c = break_cluster("slow_disk etcd-1 2", 1)
    slow = len(c.trace)
    c.faults.slow_disk("etcd-1", 0)
    assert not list_faults(c)
    assert summarize(c, slow).faults == ["the disk is slow on etcd-1"]


def test_a_fault_is_told_after_the_writes_that_preceded_it():
    c = break_cluster("")
    c.kubectl("scale deployment shop --replicas=3")
    c.run(0.05)
    c.faults.stop("etcd-1")
    c.run(1)
    assert_tells(views.architecture(c), "You scale|creates|assigns|You stop etcd")


@pytest.mark.slow
def test_a_pod_is_preempted_before_it_is_replaced():
    c = break_cluster("")
    c.kubectl("set resources deployment shop --requests=cpu=3")
    c.kubectl(f"scale deployment shop --replicas={len(c.list('Node'))}")
    c.run(10)
    vip = deployment("vip", 1)["spec"]["template"]["spec"]
    vip["containers"][0]["resources"] = {"requests": {"cpu": "3"}}
    vip["priorityClassName"] = "system-cluster-critical"
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "vip"}, "spec": vip})
    assert_tells(
        step_until(views.architecture(c, by="chapter")), "preempts|creates 1 new pod of shop"
    )


@pytest.mark.slow
def test_a_graceful_shutdown_powers_off_by_itself():
    c = break_cluster("")
    node = c.list("Pod", "kube-system", selector="k8s-app=kube-dns")[0]["spec"]["nodeName"]
    c.kubectl("delete pod client --force")
    c.run(3)
    c.faults.shutdown_node(node)
    c.run(31)
    assert_tells(views.architecture(c), f"before it terminates any critical pods|{node} powers off")
    assert c.tell(find_last(c, lambda one: one.verb == "halt")).startswith(f"{node} powers off")


def test_a_taint_is_not_explained_by_heartbeats():
    c = break_cluster("")
    c.kubectl("cordon node-1")
    c.run(0.1)
    text = repr(views.controllers(c))
    assert "unschedulable" in text and "heard of" not in text


@pytest.mark.slow
def test_the_taint_of_a_second_failed_node_waits_for_no_heartbeat():
    c = Cluster(nodes=4)
    c.run(11)
    c.faults.stop_node("node-1")
    c.faults.stop_node("node-2")
    c.run(80)
    assert_tells(views.architecture(c), "heartbeat|NotReady|before it updates a node's taints")


@pytest.mark.slow
def test_an_autoscaler_without_metrics_does_not_wait_to_scale():
    c = break_cluster("")
    c.kubectl("autoscale deployment shop --max=3")
    c.run(20)
    assert_tells(
        views.architecture(c).end(),
        "no metrics returned|Stuck: HorizontalPodAutoscaler shop cannot|has no CPU request",
    )


@pytest.mark.slow
def test_a_pod_of_the_current_template_is_not_old():
    c = break_cluster("")
    pod = c.list("Pod", selector="app=shop")[0]
    c.faults.stop_node(pod["spec"]["nodeName"])
    c.run(400)
    c.faults.start_node(pod["spec"]["nodeName"])
    c.kubectl("scale deployment shop --replicas=3")
    c.run(30)
    titles = " ".join(list_titles(c))
    assert "new pod" in titles and "removes" in titles and "old pod" not in titles


def test_a_force_deleted_pod_that_still_runs_is_mentioned():
    node = get_node(break_cluster(""), "web")
    c = break_cluster(f"partition {node}", 1)
    c.kubectl("delete pod web --force")
    c.run(1)
    assert f"pod web runs on {node}, but the API does not list it there" in list_faults(c)
    c.faults.heal()
    c.run(30)
    assert not list_faults(c)


def test_the_controllers_view_shows_a_stopped_api_server():
    view = views.controllers(break_cluster("stop apiserver-1", 1))
    assert "API server (stopped)" in view.state()["picture"].svg()


def test_latency_is_a_fault_until_it_is_reset():
    c = break_cluster("set_latency apiserver-1 etcd-1 0.5", 1)
    assert list_faults(c) == ["the link between apiserver-1 and etcd-1 has a latency of 0.5 s"]
    c.faults.set_latency("apiserver-1", "etcd-1", 0.001)
    assert not list_faults(c)


@pytest.mark.slow
def test_the_headline_mentions_a_failing_load():
    c = break_cluster("")
    c.kubectl("expose deployment shop --name=wrong --port=80 --target-port=81")
    c.run(2)
    c.load.start("http://wrong/", rps=20)
    c.run(20)
    assert "100% of the requests to wrong fail" in get_sentence(views.dashboard(c))
    c.load.stop()
    assert not list_faults(c)


@pytest.mark.slow
def test_reopening_a_cluster_tells_no_story_of_its_boot(tmp_path):
    break_cluster("").save(tmp_path / "saved.kubelab")
    c = Cluster.open(tmp_path / "saved.kubelab")
    c.run(3)
    assert [one.kind for one in views.architecture(c).chapters] == ["action", "ending"]


@pytest.mark.slow
def test_a_grace_period_that_begins_after_a_partition_is_awaited():
    c = break_cluster(f"partition {get_node(break_cluster(''), 'client')}", 380)
    c.faults.heal()
    c.run(29)
    assert "for the grace period to end" in get_sentence(views.architecture(c))


@pytest.mark.slow
def test_a_node_counts_down_the_rest_of_its_shutdown():
    c = Cluster(nodes=1)
    c.run(20)
    c.kubectl("scale deployment coredns -n kube-system --replicas=0")
    c.run(40)
    c.faults.shutdown_node("node-1", grace_seconds=60, critical_seconds=45)
    c.run(40)
    assert "node-1 waits another 20 s for the shutdown's grace" in repr(views.architecture(c))
    c.run(21)
    titles = [chapter.title for chapter in views.architecture(c).chapters]
    assert "for the shutdown's grace period to end" in titles[titles.index("node-1 powers off") - 1]


@pytest.mark.slow
def test_an_ssh_session_is_not_an_unlisted_pod():
    c = break_cluster("")
    c.shell("node-1", "systemctl stop kubelet")
    assert list(list_faults(c)) == ["the kubelet on node-1 is stopped"]
