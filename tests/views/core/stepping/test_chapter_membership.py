"""A step, an arrow or a pod appears only under the chapter or component that it belongs to."""

import pytest

from kubelab import Cluster, views
from kubelab.api.helpers.podstatus import PodSummary
from kubelab.views.core.frames.headline import MEANWHILE
from tests.views.browser.cast import deployment
from tests.views.claims.test_fault_claims import list_titles
from tests.views.claims.test_frame_claims import build_node, fill_disk_under_daemon_set
from tests.views.core.stepping.test_chapters import assert_tells
from tests.views.truth import find_problems, frames


def build_web(replicas=2, **options):
    c = Cluster(**{"nodes": 2, "dns": False, **options})
    c.settle()
    c.kubectl(f"create deployment web --image=nginx --replicas={replicas}")
    c.settle()
    c.run(2)
    return c


def list_heads(view):
    start = view.chapters[0].start
    return [view.state()["head"] for _ in frames(view, start)]


@pytest.mark.slow
def test_a_step_of_a_concurrent_change_is_marked():
    c = build_web(1)
    c.kubectl("create quota few --hard=pods=2")
    c.run(2)
    c.kubectl("scale deployment web --replicas=3")
    c.run(4)
    notes = {}
    for head in list_heads(views.cluster(c)):
        strip = head["chapters"]
        label = strip["items"][strip["at"]][0] if strip["at"] < len(strip["items"]) else ""
        if label in ("Image pull", "Ready"):
            notes[head["sentence"]["text"]] = strip["note"]
    assert {note for text, note in notes.items() if "tries again" in text} == {MEANWHILE}
    assert MEANWHILE not in {note for text, note in notes.items() if "pulling" in text}


@pytest.mark.slow
def test_a_chapter_draws_only_the_messages_of_its_own_change():
    c = build_web(12)
    c.kubectl("set image deployment web nginx=nginx:1.27")
    c.run(1)
    view = views.architecture(c, by="chapter").replay()
    view.open_chapter([one.label for one in view.chapters].index("Scaled down"))
    assert "pod" not in " ".join(hop["label"] for hop in view.frame["hops"])


@pytest.mark.slow
@pytest.mark.parametrize(
    "change", ["set image deployment web nginx=nginx:1.27", "rollout restart deployment web"]
)
def test_a_rollback_is_not_told_as_another_command(change):
    c = build_web(1)
    c.kubectl(change)
    c.run(8)
    assert list_titles(c)[0].startswith(("You set the image", "You restart"))
    c.kubectl("rollout undo deployment web")
    c.run(1)
    first = views.cluster(c).chapters[0]
    assert first.title == "You roll back Deployment web" or "restartedAt is removed" in first.why


def test_the_restart_of_a_daemon_set_is_no_rollback():
    c = fill_disk_under_daemon_set(1)
    c.kubectl("rollout restart daemonset agent")
    assert list_titles(c)[0] == "You restart DaemonSet agent"


@pytest.mark.slow
def test_a_repeat_leaves_out_other_workloads_and_counts_every_failure():
    c = build_web(1, nodes=1)
    agent = deployment("agent", 1) | {"kind": "DaemonSet"}
    del agent["spec"]["replicas"]
    c.apply(agent)
    c.run(5)
    c.faults.fill_disk("node-1")
    c.run(60)
    chapters = views.architecture(c).chapters
    assert any("evicts 1 pod of web" in one.title for one in chapters)
    repeats = [f"{one.title} {one.why}" for one in chapters if one.kind == "repeat"]
    assert any("more pods of agent" in one.partition("evicts")[2] for one in repeats)
    assert not any("of web" in one for one in repeats)


@pytest.mark.slow
def test_a_story_does_not_end_between_two_evictions():
    c = build_web(3, nodes=1)
    c.faults.fill_disk("node-1")
    while sum(pod["status"]["phase"] == "Failed" for pod in c.list("Pod", "default")) < 3:
        assert views.cluster(c).chapters[-1].kind != "ending"
        c.run(1)


@pytest.mark.slow
def test_a_failed_pod_of_a_daemon_set_awaits_its_replacement():
    title = list_titles(fill_disk_under_daemon_set(90))[-1]
    assert "agent is stuck with 0 of 1 pod Ready" in title


def test_an_evicted_pod_is_evicted_however_its_container_exits():
    ended = {"name": "app", "state": {"terminated": {"exitCode": 137, "reason": "Error"}}}
    status = {"phase": "Failed", "reason": "Evicted", "containerStatuses": [ended]}
    summary = PodSummary({"metadata": {}, "status": status})
    assert (summary.word, summary.label) == ("Error", "Evicted")


def test_the_scheduler_does_not_hold_a_pod_that_names_another_one():
    c = build_node()
    c.kubectl("run web --image=nginx")
    c.kubectl("""run lost --image=nginx --overrides='{"spec": {"schedulerName": "mine"}}'""")
    c.kubectl("run late --image=nginx")
    c.run(5)
    assert ">0 in its queue<" in views.architecture(c).picture().svg()
    assert "no scheduler can take it" in repr(views.scheduler(c, "late"))


@pytest.mark.slow
@pytest.mark.parametrize("show", [views.architecture, views.cluster])
def test_a_force_deleted_pod_is_drawn_beside_its_replacement(show):
    c = Cluster(nodes=2, dns=False)
    c.apply(deployment("db", 1) | {"kind": "StatefulSet"})
    c.settle()
    c.faults.partition([c.get("pod/db-0")["spec"]["nodeName"]])
    c.run(60)
    c.kubectl("delete pod db-0 --force --grace-period=0")
    c.run(10)
    picture = show(c).picture()
    states = [one.state for one in picture.pieces if one.key.startswith(("po", "unlisted/"))]
    assert states.count("unreported") == states.count("ready") == 1
    assert not list(find_problems(c, picture, len(c.trace)))


@pytest.mark.slow
def test_the_owners_view_shows_each_deletion_once_and_names_a_deleted_owner():
    c = build_web(etcd=3)
    c.kubectl("delete deployment web")
    c.run(2)
    view = views.owners(c)
    texts = [repr(view) for _ in frames(view, view.chapters[0].start)]
    assert not any("applies committed entry" in text for text in texts)
    assert any("(not shown or deleted)" in text for text in texts)


@pytest.mark.slow
def test_a_namespace_is_emptied_by_its_controller():
    c = build_node()
    c.kubectl("create namespace shop")
    c.kubectl("create deployment cart --image=nginx -n shop")
    c.kubectl("expose deployment cart --port=80 -n shop")
    c.run(8)
    c.kubectl("delete namespace shop --wait=false")
    c.run(8)
    told, drawn = (
        " ".join(head["sentence"]["text"] for head in list_heads(show(c)))
        for show in (views.owners, views.architecture)
    )
    assert "amespace controller deletes Deployment cart" in told
    assert "removes Deployment cart at the controller manager's request" in drawn
    assert "kube-proxy on node-1 removes its rules for Service shop/cart" in drawn


@pytest.mark.slow
def test_the_cluster_view_shows_an_orphaned_replica_set():
    c = build_web(1)
    c.kubectl("delete deployment web --cascade=orphan")
    c.run(10)
    assert views.cluster(c).picture().piece("workload").kind == "ReplicaSet"


@pytest.mark.slow
def test_a_replica_set_grows_before_its_pods_are_created():
    c = build_web(1)
    c.kubectl("create deployment api --image=nginx")
    c.run(5)
    c.kubectl("set image deployment web nginx=nginx:1.27")
    c.kubectl("scale deployment api --replicas=3")
    c.run(1)
    assert_tells(views.cluster(c), "up to 3|creates|new pods from web and api")


@pytest.mark.slow
def test_a_refused_eviction_creates_no_pod():
    c = build_web(1, nodes=1)
    c.kubectl("create pdb web --selector=app=web --min-available=1")
    c.run(2)
    with pytest.raises(Exception, match="disruption budget"):
        c.kubectl("drain node-1 --timeout=1s")
    view = views.cluster(c)
    refused = [hop["label"] for _ in frames(view) for hop in view.frame["hops"] if hop["failed"]]
    assert set(refused) == {"evict"}


@pytest.mark.slow
def test_a_job_at_its_deadline_says_why_its_pod_and_then_the_job_are_deleted():
    c = build_node()
    job = deployment("slow", 1) | {"apiVersion": "batch/v1", "kind": "Job"}
    template = job["spec"]["template"]
    template["spec"]["restartPolicy"] = "Never"
    job["spec"] = {"template": template, "activeDeadlineSeconds": 5, "ttlSecondsAfterFinished": 1}
    c.apply(job)
    c.run(12)
    told = " ".join(head["sentence"]["text"] for head in list_heads(views.cluster(c)))
    assert "because Job slow is ending (DeadlineExceeded)" in told
    told = " ".join(head["sentence"]["text"] for head in list_heads(views.owners(c)))
    assert "removes the last finalizer of Job slow" in told


@pytest.mark.slow
def test_the_pods_of_a_stateful_set_terminate_in_turn():
    c = build_node()
    c.apply(deployment("db", 3) | {"kind": "StatefulSet"})
    c.settle()
    c.kubectl("scale statefulset db --replicas=0")
    c.run(1)
    assert_tells(views.cluster(c), "deletes pod db-2|removes pod db-2|2 more pods of db")


def test_a_suspended_job_is_not_done():
    c = build_node()
    c.kubectl("create job slow --image=nginx")
    c.run(5)
    c.kubectl("""patch job slow -p '{"spec": {"suspend": true}}'""")
    c.run(10)
    ending = views.architecture(c).chapters[-1]
    assert (ending.label, ending.title) == ("Settled", "Job slow is suspended")


@pytest.mark.slow
def test_a_hook_is_not_the_program_of_its_container():
    c = build_node()
    web = deployment("web", 1)
    hook = {"preStop": {"exec": {"command": ["sleep", "15"]}}}
    web["spec"]["template"]["spec"]["containers"][0]["lifecycle"] = hook
    c.apply(web)
    c.settle()
    c.kubectl("scale deployment web --replicas=0")
    for seconds in (1, 20):
        c.run(seconds)
        assert_tells(views.cluster(c), "for the preStop hook to finish")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("strategy", "reason"),
    [
        ({"rollingUpdate": {"maxSurge": 0}}, "because 2 pods are available and the minimum is 1"),
        ({"type": "Recreate"}, "because the strategy is Recreate"),
    ],
)
def test_an_old_replica_set_that_shrinks_first_says_why(strategy, reason):
    c = build_node()
    web = deployment("web", 2)
    web["spec"]["strategy"] = strategy
    c.apply(web)
    c.settle()
    start = len(c.trace)
    c.kubectl("rollout restart deployment web")
    c.run(0.2)
    assert reason in next(c.tell(one) for one in c.trace[start:] if " 2 → " in str(one.detail))


@pytest.mark.slow
def test_the_cluster_view_names_a_stopped_replica():
    c = build_web(1, schedulers=2, controller_managers=2)
    c.faults.stop("scheduler")
    c.faults.stop("controller-manager")
    assert "Stopped: controller-manager and scheduler." in repr(views.cluster(c))


@pytest.mark.slow
def test_the_cluster_view_shows_every_replica_of_the_scheduler():
    c = build_web(1, schedulers=2)
    c.faults.stop("scheduler")
    c.run(20)
    start = len(c.trace)
    c.kubectl("run late --image=nginx")
    c.run(2)
    view, drawn = views.cluster(c), set()
    for cursor in frames(view, start):
        picture = view.state()["picture"]
        assert not list(find_problems(c, picture, cursor.event))
        drawn |= {piece.key for piece in picture.pieces}
    assert {"scheduler", "scheduler-2"} <= drawn
    c.faults.stop("scheduler-2")
    assert "Stopped: scheduler and scheduler-2." in repr(views.cluster(c))


@pytest.mark.slow
@pytest.mark.parametrize("node", ["node-1", "node-2"])
def test_a_fault_precedes_a_write_that_was_still_on_its_way(node):
    c = Cluster()
    c.settle()
    c.kubectl("run hello --image=nginx")
    views.api_server(c).note_display()
    c.faults.stop_node(node)
    c.run(5)
    assert [one.label for one in c.show().chapters][:2] == ["Power cut", "Scheduled"]
