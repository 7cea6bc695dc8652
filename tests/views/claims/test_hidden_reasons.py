"""A frame mentions a reason that decided its outcome, even if the picture has no mark for it."""

from __future__ import annotations

import re

import pytest

from kubelab import views
from kubelab.api.objects import freeze
from kubelab.explain.readers.transitions import summarize_update
from tests.support.boots import fork_settled
from tests.views.core.stepping.test_chapters import assert_tells


def deploy(cluster, name, replicas, container, **spec):
    labels = {"app": name}
    spec["containers"] = [{"name": "app", "image": "nginx", **container}]
    cluster.apply(
        {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": name},
            "spec": {
                "replicas": replicas,
                "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": spec},
            },
        }
    )


@pytest.mark.slow
def test_a_restart_follows_the_liveness_probe_even_if_readiness_failed_first():
    cluster = fork_settled(nodes=2)
    container = {
        "image": "kubelab/http",
        "env": [{"name": "FAIL_AFTER", "value": "15"}],
        "livenessProbe": {"httpGet": {"path": "/healthz", "port": 8080}, "periodSeconds": 5},
        "readinessProbe": {"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 3},
    }
    deploy(cluster, "api", 1, container)
    cluster.run(45)
    assert_tells(views.architecture(cluster), "readiness probe|liveness probe|kills|restarts")


def stop_etcd_leader():
    cluster = fork_settled(nodes=2, etcd=3)
    elections = [event for event in cluster.trace if event.detail.get("role") == "leader"]
    cluster.faults.stop(elections[-1].target)
    cluster.run(30)
    return cluster


@pytest.mark.slow
def test_an_election_is_told_if_the_leader_stops_soon_after_the_boot():
    assert_tells(views.raft(stop_etcd_leader()), "You stop etcd-|is elected as the etcd leader")


@pytest.mark.slow
def test_the_timeline_does_not_claim_that_a_fault_had_no_effects():
    view = views.timeline(stop_etcd_leader(), by="outcome").replay()
    assert "You stop etcd-" in repr(view)
    assert "effects that are not drawn" in repr(view)


@pytest.mark.slow
def test_a_pod_that_seems_to_fit_is_told_about_the_nominated_pod():
    cluster = fork_settled(nodes=2)
    cluster.kubectl("create priorityclass high --value=1000")
    deploy(cluster, "low", 4, {"resources": {"requests": {"cpu": "1700m"}}})
    cluster.settle()
    cluster.run(2)
    deploy(cluster, "vip", 1, {"resources": {"requests": {"cpu": "2"}}}, priorityClassName="high")
    cluster.run(50)
    vip, low = (one.why for one in views.cluster(cluster).chapters if one.label == "No node")
    assert "reserved" not in vip
    assert "reserved for higher-priority pods" in low


@pytest.mark.slow
def test_only_the_pod_that_needs_an_image_is_shown_pulling_it():
    cluster = fork_settled(nodes=1)
    cluster.kubectl("run other --image=redis")
    cluster.settle()
    cluster.kubectl("run web --image=nginx")
    cluster.settle()
    view = views.kubelet(cluster, "web", by="chapter").replay().step(4)
    assert "pulls nginx" in repr(view)
    assert "is at stage pull." in repr(view)
    assert "is at stage ready." in repr(views.kubelet(cluster, "other"))


@pytest.mark.slow
def test_scores_that_differ_because_of_missing_requests_say_so():
    cluster = fork_settled(nodes=3)
    cluster.kubectl("run first --image=nginx")
    cluster.settle()
    assert "missing request" not in views.scheduler(cluster, "first").picture().svg()
    cluster.kubectl("create deployment web --image=nginx --replicas=3")
    cluster.settle()
    cluster.kubectl("run last --image=nginx")
    cluster.settle()
    assert "missing request" in views.scheduler(cluster, "last").picture().svg()


@pytest.mark.slow
def test_six_nodes_leave_room_for_the_note_on_missing_requests():
    cluster = fork_settled(nodes=6)
    cluster.kubectl("create deployment web --image=nginx --replicas=8")
    cluster.settle()
    cluster.kubectl("run last --image=nginx")
    cluster.settle()
    svg = views.scheduler(cluster, "last").picture().svg()
    assert "missing request counts as 100m or 200Mi." in svg


@pytest.mark.slow
def test_the_map_shows_pressure_that_no_controller_has_turned_into_a_taint():
    cluster = fork_settled(nodes=2)
    cluster.faults.stop("controller-manager")
    cluster.faults.fill_disk("node-2")
    cluster.run(30)
    assert "disk-pressure" not in str(cluster.kubectl("get node node-2 -o yaml"))
    assert ">Ready, DiskPressure<" in views.architecture(cluster).picture().svg()


def test_a_group_of_kubelets_says_which_of_them_saw_a_write():
    cluster = fork_settled(nodes=3)
    cluster.kubectl("label node node-2 disk=ssd")
    cluster.settle()
    view = views.etcd(cluster, "/registry/minions/")
    (row,) = (row for row in view.frame["readers"] if row["label"] == "kubelet ×3")
    assert row["state"] == "seen (only kubelet on node-2)"
    assert row["woken"] == ["kubelet/node-2"]
    assert "kubelet on node-2" in view.picture().piece("other watchers").body


@pytest.mark.sweep
@pytest.mark.slow
def test_progress_postpones_the_countdown_to_the_deadline():
    cluster = fork_settled(nodes=2)
    container = {
        "image": "kubelab/http",
        "env": [{"name": "START_DELAY", "value": "120"}],
        "resources": {"requests": {"cpu": "3"}},
        "readinessProbe": {"httpGet": {"path": "/ready", "port": 8080}},
    }
    deploy(cluster, "slow", 3, container)
    cluster.run(200)
    left = re.search(r"another (\d+) s for the rollout", repr(views.architecture(cluster)))[1]
    before = cluster.now
    assert cluster.run_until("deployment/slow condition=Progressing=False", timeout=900)
    # As upstream does, the controller checks one second after the deadline.
    assert (cluster.now - before).total_seconds() == pytest.approx(int(left) + 1, abs=1)


@pytest.mark.slow
def test_a_sync_during_a_back_off_does_not_say_that_it_has_expired():
    cluster = fork_settled(nodes=1)
    cluster.kubectl("run web --image=nginx:bad-tag")
    cluster.run(90)
    wakes = [one for one in cluster.trace if one.verb == "wake" and "starts" in one.detail]
    pulls = [one.ns for one in cluster.trace if one.verb == "pull_image"]
    is_pulling = [any(0 < ns - one.ns < 10**8 for ns in pulls) for one in wakes]
    assert ["prepares to start" in cluster.tell(one) for one in wakes] == is_pulling
    assert set(is_pulling) == {False, True}


@pytest.mark.slow
def test_a_leader_learns_only_once_that_a_follower_has_an_entry():
    cluster = fork_settled(nodes=1, etcd=3)
    sentences = [cluster.tell(one) for one in cluster.trace if one.verb == "append_result"]
    news = [one for one in sentences if " has stored entry " in one]
    assert len(set(news)) == len(news) > 10
    assert any("has already acknowledged" in one for one in sentences)


def request_web(cluster, target_port):
    deploy(cluster, "web", 1, {})
    cluster.kubectl(f"expose deployment web --port=80 --target-port={target_port}")
    cluster.kubectl("run client --image=busybox -- sleep infinity")
    cluster.settle()
    cluster.run(5)
    cluster.curl("client", "http://web/")


@pytest.mark.slow
def test_a_refused_request_names_the_closed_port():
    cluster = fork_settled(nodes=3)
    request_web(cluster, 8080)
    assert_tells(
        views.architecture(cluster), "resolves web|nothing is listening on port 8080|fails"
    )
    assert ">refuses<" in views.timeline(cluster).replay().step(2).picture().svg()


@pytest.mark.slow
def test_a_dropped_request_names_the_policy():
    cluster = fork_settled(nodes=3)
    cluster.apply(
        {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "NetworkPolicy",
            "metadata": {"name": "no-egress"},
            "spec": {"podSelector": {}, "policyTypes": ["Egress"]},
        }
    )
    request_web(cluster, 80)
    assert_tells(views.architecture(cluster), "starts fetching|default/no-egress|could not resolve")


@pytest.mark.slow
def test_a_story_does_not_end_before_an_autoscaler_has_seen_the_action():
    cluster = fork_settled(nodes=2)
    deploy(cluster, "web", 1, {"resources": {"requests": {"cpu": "100m"}}})
    cluster.kubectl("autoscale deployment web --max=4")
    cluster.run(40)
    cluster.kubectl("annotate pod -l app=web kubelab.io/usage-cpu=300m")
    view = views.architecture(cluster, by="chapter").replay().step()
    assert "Done" not in [chapter.label for chapter in view.chapters]
    assert_tells(view.step(), "autoscaler scales Deployment web up to 4")


def test_a_changed_condition_is_named_with_its_status():
    progressing = {"type": "Progressing", "status": "True", "reason": "NewReplicaSetCreated"}
    available = {"type": "Available", "status": "False"}
    old, new = (
        freeze({"kind": "Deployment", "metadata": {}, "status": {"conditions": conditions}})
        for conditions in ([progressing], [available, progressing])
    )
    assert summarize_update(old, new) == "the change is status.conditions[Available]=False"


@pytest.mark.slow
def test_the_evicted_pods_of_a_dead_node_are_all_terminating():
    cluster = fork_settled(nodes=3)
    node = cluster.list("Pod", "kube-system")[0]["spec"]["nodeName"]
    deploy(cluster, "db", 1, {}, nodeName=node)
    cluster.settle()
    cluster.faults.stop_node(node)
    cluster.run(420)
    (row,) = (one for one in views.architecture(cluster).frame["nodes"] if one["name"] == node)
    assert [pod["status"] for pod in row["pods"][:2]] == ["Terminating"] * 2


def run_job(cluster, exit_code, **spec):
    env = [{"name": "EXIT_CODE", "value": str(exit_code)}]
    containers = [{"name": "app", "image": "kubelab/job", "env": env}]
    spec["template"] = {"spec": {"restartPolicy": "Never", "containers": containers}}
    cluster.apply(
        {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "render"}, "spec": spec}
    )
    cluster.run(60)


def step_to(view, words):
    view.replay()
    assert any(words in repr(view.step()) for _ in range(100)), words
    return view


@pytest.mark.slow
def test_the_job_controller_is_the_one_that_fails_a_job():
    cluster = fork_settled(nodes=1)
    run_job(cluster, 2, backoffLimit=1)
    view = step_to(views.cluster(cluster, by="chapter"), "render as Failed (BackoffLimitExceeded)")
    assert ">Job controller<" in view.picture().piece("controller-manager").body


@pytest.mark.slow
def test_a_deletion_that_only_sets_a_timestamp_is_not_called_an_update():
    cluster = fork_settled(nodes=1)
    run_job(cluster, 0, ttlSecondsAfterFinished=20)
    view = step_to(views.owners(cluster, by="message"), "collector requests the deletion of Pod")
    assert view.frame["who"]["text"] == "delete"


@pytest.mark.slow
def test_the_retry_delay_of_a_pull_is_the_whole_back_off():
    cluster = fork_settled(nodes=1)
    cluster.kubectl("run web --image=nginx:bad-tag")
    cluster.run(100)
    assert views.kubelet(cluster, "web").frame["waits"].endswith("retry delay 80 s")


@pytest.mark.slow
def test_the_pod_that_is_being_filtered_does_not_wait_for_its_turn():
    cluster = fork_settled(nodes=3)
    cluster.kubectl("run web --image=nginx")
    cluster.settle()
    text = repr(views.scheduler(cluster, "web", by="message").replay().step())
    assert "being scheduled" in text and "waiting for its turn" not in text


def test_a_step_by_outcome_does_not_run_the_cluster_for_a_scheduled_pod():
    cluster = fork_settled(nodes=1)
    cluster.kubectl("run crash --image=kubelab/crash")
    cluster.run(20)
    before = cluster.now
    view = views.scheduler(cluster, "crash", by="outcome").replay().step(3)
    assert cluster.now == before and "scheduled only once" in view.alert
