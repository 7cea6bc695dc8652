"""What the controllers, kubelet, scheduler and etcd views claim about the moment that they show."""

import pytest

from kubelab import views
from kubelab.explain.health.summary import summarize
from tests.support.boots import fork_settled
from tests.views.browser.cast import deployment


def build_cluster(*commands, **options):
    c = fork_settled(**{"nodes": 1, "dns": False, **options})
    for command in commands:
        c.kubectl(command)
        c.run(10)
    return c


def get_head(view):
    return view.state()["head"]


def get_lane(view, name):
    return next(row for row in view.frame["rows"] if row["name"] == name)


@pytest.mark.slow
def test_a_card_does_not_repeat_a_comparison_that_is_out_of_date():
    view = views.controllers(build_cluster("create deployment web --image=nginx --replicas=3"))
    assert get_lane(view, "replicaset")["comparison"]["current"] == "3"
    assert view.frame["request"] is None
    assert "create 3" not in repr(view)
    assert get_lane(view.replay().step(2), "replicaset")["action"].endswith("3 pods")


@pytest.mark.slow
def test_an_old_action_is_marked_in_the_table_and_is_not_highlighted():
    view = views.controllers(build_cluster("create namespace shop"), "serviceaccount")
    assert "earlier: create ServiceAccount default" in repr(view)
    assert not view.picture().piece("loop/serviceaccount").ring


@pytest.mark.slow
def test_the_chapters_of_a_pod_leave_out_other_pods():
    c = build_cluster()
    c.kubectl("run other --image=busybox -- sh -c 'exit 1'")
    c.kubectl("run web --image=nginx")
    view = views.kubelet(c, "web", by="chapter").step(8)
    _, *middle, ending = [one.title for one in view.chapters]
    assert middle == [
        "The scheduler assigns pod web to node-1",
        "The kubelet on node-1 mounts the service account token",
        "The kubelet on node-1 gets a sandbox from the runtime",
        "The kubelet on node-1 pulls nginx:latest",
        "The kubelet on node-1 starts the container web",
        "The kubelet on node-1 reports pod web Ready",
    ]
    assert ending == "Pod web is Ready on node-1"


@pytest.mark.slow
def test_a_chapter_of_another_view_does_not_announce_the_next_chapter_of_a_pod():
    c = build_cluster("create deployment web --image=nginx")
    pod = views.kubelet(c, c.list("Pod", "default")[0]["metadata"]["name"])
    overview = views.architecture(c, by="chapter").replay().step()
    assert get_head(overview)["sentence"]["what"].startswith("The Deployment controller creates")
    assert "create" not in get_head(pod)["sentence"]["what"]


@pytest.mark.slow
def test_a_new_container_does_not_inherit_failed_probes():
    c, manifest = build_cluster(), deployment("web", 1)
    probe = {"tcpSocket": {"port": 81}, "periodSeconds": 5}
    manifest["spec"]["template"]["spec"]["containers"][0]["livenessProbe"] = probe
    c.apply(manifest)
    c.run_until(lambda c: "1 (" in str(c.kubectl("get pods")), 60)
    view = views.kubelet(c, c.list("Pod", "default")[0]["metadata"]["name"])
    assert "liveness failed before the restart" in repr(view)
    assert (
        "3 of 3" not in [one for one in view.picture().pieces if one.kind == "container"][-1].body
    )


@pytest.mark.slow
def test_a_pod_on_a_node_without_power_is_not_called_running():
    c = build_cluster("run web --image=nginx")
    c.faults.stop_node("node-1")
    assert "was last at stage ready. Not running" in get_head(views.kubelet(c, "web"))["alt"]


@pytest.mark.slow
def test_watchers_are_numbered_if_they_have_replicas():
    c = build_cluster("create configmap one", apiservers=2)
    view = views.etcd(c, "/registry/configmaps/default/")
    assert {"apiserver-1", "apiserver-2"} <= {row["label"] for row in view.frame["readers"]}
    assert "at your request" in get_head(view)["alt"]


@pytest.mark.slow
def test_a_restarted_kubelet_does_not_blame_the_history():
    c = build_cluster("run web --image=nginx")
    c.faults.stop("kubelet/node-1")
    c.faults.start("kubelet/node-1")
    c.run(5)
    assert "history" not in get_head(views.kubelet(c, "web"))["alt"]


@pytest.mark.slow
def test_a_status_that_cannot_be_sent_is_not_called_reported():
    c = build_cluster("run web --image=nginx")
    c.faults.stop("apiserver-1")
    c.faults.kill_container("web", "web")
    c.run(3)
    assert "reported" not in views.kubelet(c, "web").picture().piece("reports").body


def test_a_stopped_runtime_is_not_blamed_on_the_kubelet():
    c = build_cluster("run web --image=nginx")
    c.faults.stop("runtime/node-1")
    c.kubectl("delete pod web --wait=false")
    assert views.kubelet(c, "web").frame["outage"].startswith("The container runtime is stopped.")


@pytest.mark.slow
def test_a_secret_that_exists_is_not_asked_for():
    c, manifest = build_cluster(), deployment("web", 1)
    manifest["spec"]["template"]["spec"]["containers"][0]["envFrom"] = [
        {"secretRef": {"name": "db"}}
    ]
    c.apply(manifest)
    c.run(8)
    c.kubectl("create secret generic db")
    view = views.kubelet(c, c.list("Pod", "default")[0]["metadata"]["name"])
    assert "it has been created since" in view.frame["waits"]


@pytest.mark.slow
def test_the_retry_delay_of_a_crash_loop_is_its_back_off():
    c = build_cluster()
    c.kubectl("run crash --image=busybox -- sh -c 'exit 1'")
    view = views.kubelet(c, "crash")
    delays = (view.step().frame["waits"].partition("retry delay ")[2] for _ in range(40))
    assert float(next(filter(None, delays)).removesuffix(" s")) > 5


@pytest.mark.slow
def test_a_controller_only_tries_to_create_pods_that_are_refused():
    c = build_cluster("label namespace default pod-security.kubernetes.io/enforce=restricted")
    c.apply(deployment("web", 1))
    c.run(1)
    assert "tries to create 1 pod" in views.controllers(c).replay().step(2).told


@pytest.mark.slow
def test_a_later_chapter_does_not_show_the_comparison_of_an_earlier_one():
    c = build_cluster("create deployment web --image=nginx")
    view = views.controllers(c, by="chapter").replay().step(2)
    assert get_lane(view, "replicaset")["comparison"]["current"] == "0"
    assert get_lane(view.step(), "replicaset")["comparison"]["current"] == "1"


def test_one_idle_controller_does_not_speak_for_the_others():
    assert (
        "The Job controller has not acted"
        in views.controllers(build_cluster(), "job").picture().svg()
    )


@pytest.mark.slow
def test_the_periodic_check_for_garbage_is_not_a_deletion():
    c = build_cluster("run web --image=nginx", "delete node node-1")
    c.run(60)
    assert (
        views.controllers(c, "pod-garbage-collector")
        .replay()
        .step()
        .told.endswith("finds 1 pod to delete.")
    )


@pytest.mark.sweep
def test_a_pod_is_not_mixed_with_its_namesake_on_another_node():
    c = build_cluster(nodes=2)
    command = 'run db --image=busybox --overrides=\'{"spec": {"nodeName": "%s"}}\' -- sleep 999'
    c.kubectl(command % "node-1")
    c.run(10)
    c.kubectl("delete pod db --force --grace-period=0")
    assert views.kubelet(c, "db").run(0.5).frame["station"] == "stopping"
    c.kubectl(command % "node-2")
    c.run(40)
    view = views.kubelet(c, "db").now()
    assert (view.frame["node"], view.frame["station"]) == ("node-2", "ready")
    assert any("on node-1" in view.back().told for _ in range(30))
    assert view.frame["node"] == "node-1"


def test_the_kubelet_view_says_why_no_scheduler_takes_a_pod():
    c = build_cluster()
    c.faults.stop("scheduler")
    c.kubectl("run web --image=nginx")
    c.kubectl(
        """run late --image=nginx --overrides='{"spec":{"schedulingGates":[{"name":"a"}]}}'"""
    )
    assert "The scheduler is stopped" in get_head(views.kubelet(c, "web"))["alt"]
    assert "no node fits" not in get_head(views.kubelet(c, "late"))["alt"]


def list_steps(view, count):
    view.replay()
    return " ".join(view.step().told for _ in range(count))


@pytest.mark.slow
def test_decisions_that_follow_a_response_are_steps():
    c = build_cluster("create job pi --image=busybox -- true")
    assert "marks Job pi as Complete" in list_steps(views.controllers(c, "job"), 2)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("autoscale deployment web --min=2 --max=3")
    c.run(20)
    assert "from 1 to 2" in list_steps(views.controllers(c, "horizontalpodautoscaler"), 1)


@pytest.mark.slow
def test_an_owner_exists_during_a_foreground_deletion():
    c = build_cluster(
        "create deployment web --image=nginx", "delete deployment web --cascade=foreground"
    )
    told = list_steps(views.controllers(c, "garbage-collector"), 4)
    assert "is being deleted" in told and "no longer exists" not in told


@pytest.mark.slow
def test_proportional_scaling_names_every_replica_set():
    c = build_cluster(
        "create deployment web --image=nginx --replicas=4",
        "set image deployment/web nginx=nginx:nope",
        "scale deployment web --replicas=8",
    )
    assert "scales several ReplicaSets at once" in list_steps(views.controllers(c), 1)


@pytest.mark.slow
def test_a_failed_pull_names_the_new_image_and_no_doubtful_delay():
    view = views.kubelet(
        build_cluster("run web --image=nginx", "set image pod/web web=nginx:no"), "web"
    )
    assert "fails to pull nginx:no for pod web" in str([one.title for one in view.chapters])
    view.replay()
    assert not any(view.step().frame["waits"].endswith("retry delay 1 s") for _ in range(6))
    assert "nginx:no cannot be pulled" in summarize(view.cluster, view.cursor.event).problems[0]


@pytest.mark.slow
def test_a_pod_of_a_deleted_node_is_not_evicted():
    c = build_cluster("run web --image=nginx", "delete node node-1")
    c.run(60)
    assert "evicted" not in str(views.kubelet(c, "web").chapters)


@pytest.mark.slow
def test_the_scheduler_view_says_that_its_pod_is_missing_while_others_wait():
    c = build_cluster("cordon node-1", "run other --image=nginx")
    assert "There is no pod default/web" in get_head(views.scheduler(c, "web"))["alt"]


@pytest.mark.slow
def test_a_watcher_is_stopped_when_its_static_pod_is():
    c = build_cluster(control_plane="kubeadm")
    c.shell("control-plane", "mv /etc/kubernetes/manifests/kube-scheduler.yaml /root/")
    c.run(25)
    c.kubectl("run web --image=nginx")
    readers = views.etcd(c, "/registry/pods/").frame["readers"]
    assert [row["stopped"] for row in readers if row["name"] == "scheduler"] == [True]


@pytest.mark.slow
def test_pods_that_start_together_all_wait_for_their_volumes():
    c = build_cluster(
        "cordon node-1", "create deployment web --image=nginx --replicas=3", "uncordon node-1"
    )
    for pod in c.list("Pod", "default"):
        assert "not needed" not in repr(views.kubelet(c, pod["metadata"]["name"]))


@pytest.mark.slow
def test_an_address_is_released_only_once():
    c = build_cluster("run web --image=nginx", "delete pod web")
    assert sum("releases IP address" in c.tell(event) for event in c.trace) == 1


def test_the_user_does_not_allocate_the_address_of_a_service():
    c = build_cluster("create service clusterip web --tcp=80")
    told = list_steps(views.etcd(c, "/registry/ipaddresses/"), 2)
    assert "The API server created IPAddress" in told


@pytest.mark.slow
def test_a_quota_that_is_gone_does_not_reject_pods():
    c = build_cluster("create quota q --hard=pods=0", "create deployment web --image=nginx")
    c.kubectl("delete quota q")
    assert "the last attempt was rejected" in get_head(views.controllers(c))["alt"]
    assert "quota" not in summarize(c, len(c.trace)).describe_troubles()


@pytest.mark.slow
def test_a_pod_is_not_blocked_while_its_container_is_recreated():
    c = build_cluster()
    c.kubectl("run crash --image=busybox -- sh -c 'exit 1'")
    view = views.kubelet(c, "crash")
    assert any("for restart 2" in view.step().told for _ in range(40))
    assert not view.frame["waits"]


@pytest.mark.slow
def test_a_second_init_container_does_not_finish_again():
    c, manifest = build_cluster(), deployment("web", 1)
    manifest["spec"]["template"]["spec"]["initContainers"] = [
        {"name": name, "image": "busybox", "command": ["sleep", "2"]} for name in ("one", "two")
    ]
    c.apply(manifest)
    c.run(20)
    assert not any("again" in one.title for one in views.architecture(c).chapters)


@pytest.mark.slow
def test_a_fault_names_the_replica_that_it_affects():
    c = build_cluster(apiservers=2)
    c.faults.stop("apiserver-1")
    c.run(2)
    assert views.controllers(c).chapters[0].title == "You stop API server 1"


@pytest.mark.slow
def test_a_liveness_loop_is_not_done_while_the_probe_passes():
    c, manifest = build_cluster(), deployment("web", 1)
    spec = manifest["spec"]["template"]["spec"]
    spec["terminationGracePeriodSeconds"] = 1
    spec["containers"][0] = {
        "name": "main",
        "image": "busybox",
        "command": ["sh", "-c", "touch /ok; sleep 10; rm /ok; sleep 600"],
        "livenessProbe": {"exec": {"command": ["cat", "/ok"]}, "periodSeconds": 2},
    }
    c.apply(manifest)
    c.run_until(lambda c: "2 (" in str(c.kubectl("get pods")), 90)
    c.run(5)
    (problem,) = summarize(c, len(c.trace)).problems
    assert problem.startswith("1 pod of web") and "the liveness probe keeps failing" in problem
