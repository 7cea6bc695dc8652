"""Endings, waits and steps in stories whose stored status hides what has happened."""

import re

import pytest

from kubelab import Cluster, views
from kubelab.explain.chapters.outline import Outline, Wave
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.sim.records.reasons import Subject
from kubelab.views.architecture_view.frame import build_frame
from kubelab.views.core.drawing.fonts import shorten_name
from tests.views.claims.test_fault_claims import break_cluster, find_last, list_faults
from tests.views.core.stepping.test_chapters import assert_tells, begin, get_sentence, step_until


def finish(c):
    return step_until(views.architecture(c, by="chapter"))


@pytest.mark.slow
def test_pods_that_no_controller_replaces_are_missed():
    c = break_cluster("stop controller-manager", 1)
    c.kubectl("delete pod -l app=shop --wait=false")
    assert_tells(finish(c), "Stuck|0 of 2 pods Ready, because the controller manager is stopped")


@pytest.mark.slow
def test_a_job_that_cannot_create_pods_is_stuck():
    c = break_cluster("")
    c.kubectl("create quota cap --hard=pods=1")
    c.run(3)
    c.kubectl("create job sum --image=busybox -- true")
    assert_tells(finish(c), "Stuck: Job sum is stuck|refuses: exceeded quota")


@pytest.mark.slow
def test_a_paused_rollout_is_not_done():
    c = break_cluster("")
    c.kubectl("rollout pause deployment shop")
    assert_tells(finish(c), "Settled: The rollout of|shop is paused")
    event = find_last(c, lambda one: one.detail.get("controller") == "deployment")
    assert "its rollout is paused" in get_sentence(views.controllers(c).jump(event.id))


@pytest.mark.slow
def test_a_pod_that_starts_without_etcd_is_running():
    c = break_cluster("")
    c.kubectl("run late --image=nginx")
    c.run(0.2)
    c.faults.stop("etcd-1")
    view = finish(c)
    assert_tells(view, "Pod late is running, but still reported as ContainerCreating")
    assert "running, API says ContainerCreating" in repr(view)


@pytest.mark.slow
def test_a_crash_loop_names_the_probe_behind_it():
    c = break_cluster("")
    probe = {"httpGet": {"port": 81}, "periodSeconds": 1}
    spec = {"containers": [{"name": "app", "image": "nginx", "livenessProbe": probe}]}
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "ill"}, "spec": spec})
    assert_tells(finish(c), "Stuck|keeps killing|Its liveness probe fails")


@pytest.mark.slow
def test_the_waits_of_node_pressure_are_named():
    c = break_cluster("fill_disk node-1", 45)
    assert_tells(views.architecture(c), "evicts|next eviction check")
    c.faults.free_disk("node-1")
    view = step_until(views.architecture(c, by="chapter"), "wait")
    promised = view.chapters[-1].wait.until_ns
    assert_tells(view.step(), "before it clears the pressure|no longer reports DiskPressure")
    assert view.chapters[-1].ns == pytest.approx(promised, abs=10**8)


@pytest.mark.slow
def test_the_decisions_of_a_new_leader_are_shown():
    c = break_cluster("stop scheduler;stop controller-manager", 25, "ha")
    c.kubectl("create deployment late --image=nginx")
    c.run(5)
    pod = c.list("Pod", selector="app=late")[0]
    assert f"It picks {pod['spec']['nodeName']}" in repr(
        views.scheduler(c, pod["metadata"]["name"])
    )
    text = repr(views.controllers(c))
    assert "late-" in text and "manager is stopped" not in text
    details = views.controllers(c).state()["head"]["sentence"]["details"]
    assert "but other replicas are running" in details
    view = views.architecture(c).replay()
    steps = " ".join(get_sentence(view.step()) for _ in range(7))
    assert "ReplicaSet controller tries to create" in steps and "Scheduler 2 picks" in steps


def test_a_standby_adds_no_steps():
    view = views.scheduler(break_cluster("", kind="ha"), "web", by="message")
    assert [one.label for one in view.chapters] == ["Queue", "Filter", "Score", "Bind"]


def test_step_does_not_wait_for_a_bound_pod_to_be_scheduled():
    c = break_cluster("stop_node node-1")
    before = c.now
    view = views.scheduler(c, "web").step()
    assert "scheduled only once" in view.alert and c.now == before
    assert " s ago." in repr(view)


def test_a_forgotten_decision_is_not_denied(monkeypatch):
    c = break_cluster("")
    for module in ("sim.running.scans", "views.core.cursor", "views.scheduler_view.waiting"):
        monkeypatch.setattr(f"kubelab.{module}.MAX_SCANNED_EVENTS", 20)
    assert "older than the events that views cover" in repr(views.scheduler(c, "web"))


def test_a_lookup_does_not_call_a_failing_cluster_settled():
    view = views.dns(break_cluster("stop kubelet/node-1"), "web", pod="client").step(20)
    assert "no further step" in view.alert


@pytest.mark.sweep
def test_an_update_says_what_it_changes():
    view = begin("rollout", by="decision")
    steps = " ".join(get_sentence(view.step()) for _ in range(32))
    for change in ("status is now ContainerCreating", "spec.replicas=2", "of 4 endpoints ready"):
        assert change in steps


def test_a_write_that_nothing_acts_on_is_an_effect():
    c = break_cluster("")
    c.kubectl("create configmap unused")
    assert c.trace[views.timeline(c).frame["followed"][-1] - 1].target == "etcd-1"


def test_the_etcd_view_does_not_notify_through_grouped_kubelets():
    c = break_cluster("", kind="large")
    event = find_last(c, lambda one: one.actor == "kubelets" and one.verb == "watched")
    assert get_sentence(views.etcd(c).jump(event.id)).startswith("The API server notifies")


class Herder:
    kinds = ("Secret", "Pod")

    def reconcile(self, api, key):
        herd = api.get("Secret", key)
        spec = {"containers": [{"name": "app", "image": "nginx"}]}
        for name in ("goat-0", "goat-1"):
            if not api.get("Pod", f"default/{name}"):
                pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
                api.create(pod, owner=herd)


@pytest.mark.slow
def test_the_pods_of_an_operator_have_an_owner_and_one_color(tmp_path):
    c = break_cluster("")
    c.add_operator("herder", Herder)
    c.kubectl("create secret generic herd")
    c.run(3)
    c.save(tmp_path / "herd")
    for cluster in (c, Cluster.open(tmp_path / "herd")):
        tree = next(one for one in views.owners(cluster).frame["trees"] if one["short"] == "herd")
        first, second = tree["children"]
        assert first["tone"] == second["tone"] != "system"
    assert "default/herd" in [row["name"] for row in views.architecture(c).frame["objects"]]


class Broken:
    kinds = ("Secret",)

    def reconcile(self, api, key):
        raise KeyError(key)


@pytest.mark.slow
@pytest.mark.parametrize("program", [Herder, Broken])
def test_an_operator_that_keeps_failing_is_named(program):
    c = break_cluster("")
    c.kubectl("create quota cap --hard=pods=1")
    c.add_operator("herder", program)
    c.run(3)
    c.kubectl("create secret generic herd")
    assert_tells(finish(c), "Failing: Controller herder keeps failing")


def test_a_count_of_pods_is_finished():
    init, ready = MilestoneKind.RUNNING, MilestoneKind.POD_COMPLETED
    steps = [(init, "a"), (init, "b"), (init, "c"), (ready, "a"), (ready, "b"), (ready, "c")]
    events = [
        Milestone(n, n, step, subject=Subject("Pod", pod), actor="kubelet/node-1", workload="web")
        for n, (step, pod) in enumerate(steps, 1)
    ]
    outline = Outline(1, [Wave(events[:1], 1), Wave(events[1:2], 2), Wave(events[2:], 6)])
    assert outline.chapters[1].title == "The kubelet on node-1 starts 2 more pods of web"


def test_a_clipped_pod_keeps_the_name_of_its_workload():
    assert (
        shorten_name("checkoutservice-5d8b67c66-bdrdj", 160, 12, mono=True)
        == "checkoutservice…bdrdj"
    )


def test_a_write_without_etcd_is_an_attempt():
    c = break_cluster("stop etcd-1", 12)
    event = find_last(c, lambda one: one.verb == "request" and "stores" in one.detail)
    assert "tries to write" in get_sentence(views.timeline(c).jump(event.id))


def test_the_routine_errors_of_a_restarted_api_server_are_not_steps():
    c = break_cluster("stop apiserver-1;start apiserver-1", 2)
    errors = {one.id for one in c.trace if one.detail.get("code") == 422}
    for view in (views.timeline(c), views.architecture(c)):
        assert errors and errors.isdisjoint(view.stops.ids)


@pytest.mark.slow
def test_a_pod_that_has_ended_is_not_about_to_look_up_a_name():
    c = break_cluster("")
    c.kubectl("run gone --image=busybox --restart=Never -- false")
    c.run(9)
    assert "has ended" in get_sentence(views.dns(c, "web", pod="gone").step())


@pytest.mark.slow
def test_a_single_node_is_singular():
    c = Cluster(nodes=1)
    c.settle()
    assert_tells(finish(c), "1 of 1 node is Ready")


@pytest.mark.slow
def test_the_wait_for_a_stopped_runtime_is_named_and_ends_on_time():
    c = break_cluster("stop runtime/node-1", 12)
    running = views.architecture(c).chapters[1]
    c.run(40)
    past = views.architecture(c).chapters[1]
    assert "for the container runtime to respond" in past.title
    assert (running.title, running.wait.until_ns) == (past.title, past.wait.until_ns)


@pytest.mark.slow
def test_a_large_cluster_reports_refused_pods_without_stored_events():
    c = break_cluster("", kind="large")
    c.kubectl("create quota cap --hard=pods=1")
    c.run(3)
    c.kubectl("create job sum --image=busybox -- true")
    assert_tells(finish(c), "Failing: Job sum is not complete|refuses: exceeded quota")


@pytest.mark.slow
def test_a_failing_init_container_is_told_apart_from_the_application():
    c = break_cluster("")
    spec = {
        "initContainers": [{"name": "setup", "image": "busybox", "command": ["false"]}],
        "containers": [{"name": "app", "image": "nginx"}],
    }
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "ill"}, "spec": spec})
    assert_tells(finish(c), "init container exits with code 1 in pod ill")


@pytest.mark.slow
def test_the_kubelet_view_says_why_a_pod_has_no_node_and_later_lists_its_pull():
    c = break_cluster("")
    c.kubectl("cordon -l kubernetes.io/os=linux")
    c.kubectl("run late --image=redis")
    c.run(1)
    assert "no node fits it" in repr(views.kubelet(c, "late"))
    c.kubectl("uncordon node-1")
    c.run(15)
    calls = [row["title"] for row in views.kubelet(c, "late").frame["calls"]]
    assert calls == ["RunPodSandbox", "PullImage", "CreateContainer", "StartContainer"]


@pytest.mark.slow
def test_controllers_do_not_run_without_the_leader_lease():
    c = break_cluster("stop etcd-1", 20)
    view = views.controllers(c)
    assert "has lost its leader Lease" in repr(view)
    assert {row["state"] for row in view.frame["rows"]} == {"stopped"}
    c.faults.start("etcd-1")
    c.run(40)
    assert not views.controllers(c).frame["stopped"]


@pytest.mark.slow
def test_several_actions_are_not_labeled_as_one_of_them():
    c = break_cluster("")
    c.load.start("http://web/", rps=1)
    c.run(1)
    c.load.stop()
    assert views.architecture(c).chapters[0].label == "Load stopped"
    c.faults.stop("scheduler")
    c.faults.stop_node("node-1")
    faults = views.architecture(c).chapters[-1]
    assert faults.label == "Faults"
    assert "scheduler" in faults.title and "node-1" in faults.title


@pytest.mark.slow
def test_no_kubelet_hears_about_a_pod_whose_node_is_off():
    c = break_cluster("", kind="large")
    c.faults.stop_node(c.list("Pod", "default", "app=shop")[0]["spec"]["nodeName"])
    c.run(60)
    event = find_last(c, lambda one: one.target == "kubelets" and one.detail.get("kind") == "Pod")
    assert event.id not in views.cluster(c, by="message").stops.ids


@pytest.mark.parametrize(
    ("kind", "fault"),
    [
        ("ha", "API server 1 and etcd-1 are stopped, but other replicas are running"),
        ("default", "the API server and etcd-1 are stopped"),
    ],
    ids=["ha", "default"],
)
def test_a_stopped_replica_is_not_the_whole_component(kind, fault):
    c = break_cluster("stop apiserver-1; stop etcd-1", 1, kind)
    assert list_faults(c) == [fault]


@pytest.mark.slow
def test_the_map_marks_components_that_have_lost_their_lease():
    def list_idle(c):
        pieces = views.architecture(c).picture().pieces
        return [one.name for one in pieces if one.state == "idle without its Lease"]

    c = break_cluster("stop etcd-1", 20)
    assert list_idle(c) == ["controller-manager", "scheduler"]
    c.faults.start("etcd-1")
    c.run(40)
    assert not list_idle(c)
    assert not list_idle(break_cluster("", kind="ha"))


@pytest.mark.slow
def test_a_pod_on_a_hollow_node_starts_without_etcd():
    c = break_cluster("", kind="large")
    c.kubectl("run late --image=nginx:1.27")
    c.run(0.2)
    c.faults.stop("etcd-1")
    assert "running, API says" not in repr(views.architecture(c))
    c.run(8)
    assert "default/late" in c.world.components["kubelets"].unwritten
    assert "Pod late is running, but still reported as" in repr(views.architecture(c))


@pytest.mark.slow
def test_a_wait_has_its_own_reason_and_nothing_about_traffic():
    c = break_cluster("")
    c.load.start("http://web/", rps=1)
    c.run(2)
    view = views.architecture(c).select("component", "etcd-1").use("selected-stop")
    c.run(6)
    view.now().play(0.1)
    why = view.state()["head"]["sentence"]["why"]
    assert why.startswith("Without a renewal") and "requests" not in why


@pytest.mark.slow
def test_growing_etcd_is_one_story():
    view = views.etcd(break_cluster("")).use("members-3")
    steps = ("You set up etcd-{} with an empty disk", "You start etcd-{}")
    *titles, ending = [one.title for one in view.chapters]
    assert titles == [step.format(n) for n in (2, 3) for step in steps]
    assert ending.startswith("etcd has 3 members")


@pytest.mark.slow
def test_pods_that_are_scheduled_together_keep_their_chapters():
    c = break_cluster("")
    c.kubectl("create deployment trio --image=nginx --replicas=3")
    c.run(1)
    view = views.scheduler(c, by="chapter")
    labels = ["Queue", "Filter", "Score", "Bind", "Pod 2", "Pod 3"]
    assert [one.label for one in view.chapters] == labels
    assert "has bound pod 2" in get_sentence(view.back())
    pod = view.back().frame["pod"]
    assert [view.back().frame["pod"] for _ in range(3)] == [pod] * 3


def test_a_stale_endpoint_is_not_simply_ready():
    c = break_cluster("stop controller-manager", 1)
    c.kubectl("delete pod web")
    view = views.traffic(c, "client", "http://web/").step(3)
    assert "listed as ready, but the pod is deleted" in repr(view)
    assert "pod is deleted" in view.picture().svg()


def test_an_endpoint_on_a_node_that_is_off_is_marked():
    c = break_cluster("")
    c.faults.stop_node(c.get("pod/web")["spec"]["nodeName"])
    url = f"http://{c.get('service/web')['spec']['clusterIP']}/"
    assert "but the node is off" in repr(views.traffic(c, "client", url).step(2))


@pytest.mark.slow
def test_removing_one_taint_is_not_told_as_setting_the_other():
    c = break_cluster("stop_node node-2", 60)
    c.faults.start_node("node-2")
    c.run(0.1)
    assert "remove the taint unreachable:NoSchedule" in repr(views.controllers(c))


@pytest.mark.slow
def test_a_chapter_shows_the_reconciliation_behind_it():
    c = break_cluster("stop controller-manager", 1, "ha")
    c.kubectl("delete pod -l app=shop --wait=false")
    view = step_until(views.controllers(c, by="chapter"))
    while "controller creates" not in get_sentence(view):
        assert not view.back().alert
    (row,) = (row for row in view.frame["rows"] if row["is_lit"])
    assert row["subject"].startswith("ReplicaSet shop") and row["action"].startswith("create")


def test_a_client_on_a_node_that_is_off_cannot_ask():
    c = break_cluster("")
    c.kubectl("run late --image=nginx")
    c.run(5)
    node = c.get("pod/late")["spec"]["nodeName"]
    c.faults.stop_node(node)
    for view in (views.dns(c, "web", pod="late"), views.traffic(c, "late", "http://web/")):
        assert f"because {node} is powered off" in repr(view.step())


@pytest.mark.slow
def test_a_watcher_that_has_exited_is_not_just_behind():
    c = break_cluster("")
    c.kubectl("scale deployment coredns -n kube-system --replicas=0")
    c.run(8)
    assert "Behind: CoreDNS ×2 (stopped)" in repr(views.etcd(c))


@pytest.mark.sweep
@pytest.mark.slow
def test_a_fast_rollout_does_not_seem_to_exceed_its_surge():
    c = Cluster(nodes=3)
    c.kubectl("create deployment web --image=nginx --replicas=40")
    c.settle()
    c.run(5)
    c.kubectl("set image deployment web nginx=nginx:1.27")
    c.run(30)
    view = views.architecture(c)
    assert not any("40 new pods" in chapter.title for chapter in view.chapters)
    assert_tells(view, "Ready|The same steps repeat|more pods of web Ready")


@pytest.mark.slow
def test_a_coredns_pod_that_has_ended_is_no_alternative():
    c = Cluster(nodes=3)
    c.settle()
    server = c.list("Pod", "kube-system", selector="k8s-app=kube-dns")[0]
    c.faults.shutdown_node(server["spec"]["nodeName"])
    c.run(40)
    c.kubectl("run client --image=busybox -- sleep infinity")
    c.run(10)
    c.dns.resolve("kubernetes", pod="client")
    assert ">2 ready<" in views.dns(c, "kubernetes", pod="client").picture().svg()


@pytest.mark.slow
def test_a_container_that_exits_at_once_is_not_marked_as_pending():
    c = break_cluster("")
    c.kubectl("run once --image=busybox --restart=Never -- sh -c 'exit 1'")
    c.run(10)
    event = find_last(c, lambda one: one.detail.get("call") == "start_container")
    view = views.cluster(c, by="message").jump(event.id)
    assert view.frame["subjects"] == ["default/once"]
    assert "exited immediately" in view.told


@pytest.mark.slow
def test_a_finished_shutdown_is_not_announced_as_future():
    view = views.architecture(break_cluster("shutdown_node node-1", 60))
    assert_tells(view, "shutdown of node-1 with a grace period of 30 s|powers off")


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["fill_disk", "take_pids"])
def test_the_wait_before_the_first_eviction_is_named(fault):
    c = Cluster(nodes=2)
    c.kubectl("create deployment web --image=nginx --replicas=2")
    c.run(21)
    getattr(c.faults, fault)("node-1")
    c.run(15)
    assert_tells(views.architecture(c), "next eviction check|Pressure")


def test_a_write_is_told_by_its_change_and_not_by_its_comparison():
    c = break_cluster("")
    c.kubectl("label deployment shop tier=front")
    view = views.etcd(c, "/registry/deployments/", by="decision").replay()
    assert "You set labels.tier=front on" in view.told and "not changed" not in view.told


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "label"),
    [
        ("--image=busybox -- sh -c 'sleep 3; exit 1'", "reports Error"),
        ("--image=ngnix", "reports ErrImagePull"),
    ],
)
def test_a_report_of_a_failed_container_is_not_labeled_with_the_phase(arguments, label):
    c = break_cluster("")
    c.kubectl(f"run broken {arguments}")
    c.run(10)
    reason = label.removeprefix("reports ")
    event = find_last(
        c, lambda one: one.target.startswith("kubelet/") and reason in str(one.detail.get("status"))
    )
    assert label in views.timeline(c, by="message").jump(event.id).picture().svg()


def test_the_api_is_not_said_to_keep_a_status_that_it_has_replaced():
    c = break_cluster("")
    c.kubectl("run late --image=nginx")
    c.settle()
    report = find_last(
        c, lambda one: one.detail.get("pod") == "default/late" and "status" in one.detail
    )
    cursor = views.architecture(c).jump(report.id).cursor
    assert "keeps the earlier status" in build_frame(c, cursor, {})["why"]
    assert "why" not in build_frame(c, cursor._replace(event=len(c.trace)), {})


@pytest.mark.slow
def test_pending_pods_are_counted_with_their_siblings():
    c = Cluster(nodes=1)
    c.kubectl("run client --image=nginx")
    c.kubectl("create deployment web --image=nginx --replicas=3")
    c.settle()
    c.faults.stop("scheduler")
    c.kubectl("scale deployment web --replicas=5")
    c.run(5)
    picture = views.cluster(c).picture()
    assert ">web: wants 5, has 5<" in picture.svg()
    assert sum(piece.state == "waiting" for piece in picture.pieces) == 2


@pytest.mark.slow
def test_a_request_to_the_wrong_port_of_a_service_names_the_missing_rule():
    c = Cluster(nodes=1)
    c.kubectl("run web --image=nginx --port=80 --expose")
    c.kubectl("run client --image=busybox -- sleep infinity")
    c.settle()
    address = c.get("Service", "web")["spec"]["clusterIP"]
    c.curl("client", "http://web:81/")
    picture = views.traffic(c, "client", "http://web:81/").picture().piece("rules").body
    assert f"no Service rule or host matches {address}:81" in re.sub("(<[^>]+>)+", " ", picture)
