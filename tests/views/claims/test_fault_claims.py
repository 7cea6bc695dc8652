"""What the views say about faults, in cases where the obvious reading of the trace is wrong."""

import pytest

from kubelab import Cluster, views
from kubelab.explain.health.summary import summarize
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.story import get_story
from kubelab.views.architecture_view.steps import get_api_stages
from kubelab.views.core.inspection.causes import summarize_event
from kubelab.views.load_view.markers import get_marker_text, get_marker_tone
from kubelab.views.scheduler_view.requirements import read_requirements
from tests.views.claims.test_fault_matrix import build_cluster, inject
from tests.views.stories import STORIES


def break_cluster(calls, seconds=0, kind="default"):
    c = build_cluster(kind).fork()
    inject(c, calls)
    c.run(seconds)
    return c


def find_last(c, matches):
    return next(event for event in reversed(c.trace) if matches(event))


def list_faults(c):
    return summarize(c, len(c.trace)).faults


def list_titles(c):
    return [chapter.title for chapter in views.architecture(c).chapters]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("call", "words"),
    [
        ("expire apiserver", "certificate"),
        ("shutdown_node node-1", "shut"),
        ("take_pids node-1", "process IDs"),
        ("free_pids node-1", "process IDs"),
    ],
)
def test_a_fault_is_told_as_what_it_is(call, words):
    c = break_cluster(call, kind="kubeadm")
    assert words in c.tell(find_last(c, lambda one: one.target == "faults"))


@pytest.mark.slow
def test_an_expired_certificate_is_a_fault_until_it_is_renewed():
    c = break_cluster("expire apiserver", 1, "kubeadm")
    broken = len(c.trace)
    c.shell("control-plane", "kubeadm certs renew apiserver")
    c.run(1)
    assert not list_faults(c)
    assert summarize(c, broken).faults == ["the apiserver certificate on control-plane has expired"]


@pytest.mark.slow
def test_pods_that_a_shutdown_ended_are_neither_faults_nor_replicas():
    c = break_cluster("shutdown_node node-2", 35)
    c.faults.start_node("node-2")
    c.run(5)
    assert not list_faults(c)
    assert "≠" not in views.controllers(c).picture().svg()
    c.faults.stop("coredns")
    assert "CoreDNS" in list_faults(c)[0]


def test_a_kubelet_that_fails_to_start_is_still_stopped():
    c = break_cluster("stop kubelet/node-1; stop runtime/node-1; start kubelet/node-1", 1)
    assert "kubelet on node-1" in list_faults(c)[0]


@pytest.mark.slow
def test_a_member_that_catches_up_does_not_retell_old_writes():
    c = break_cluster("partition etcd-3", 5, "ha")
    c.kubectl("scale deployment shop --replicas=3")
    c.run(3)
    c.faults.heal()
    c.run(3)
    assert "shop" not in " ".join(list_titles(c))


def test_a_response_is_not_told_after_a_later_fault():
    assert "curl" not in " ".join(list_titles(break_cluster("stop_node node-2", 1)))


@pytest.mark.slow
def test_a_leader_is_marked_as_soon_as_it_has_the_lease():
    c = break_cluster("", kind="ha")
    event = find_last(c, lambda one: one.detail.get("act") == "lead")
    pieces = views.architecture(c).jump(event.id).state()["picture"].pieces
    assert event.target in [piece.name for piece in pieces if piece.state == "leader"]


def test_a_stopped_component_gets_no_requests():
    c = break_cluster("stop apiserver-1", 3)
    assert summarize_event(find_last(c, lambda one: one.verb == "request"))[1] == "misses a message"


def test_a_single_member_does_not_replicate():
    c = break_cluster("slow_disk etcd-1 0.2", 3)
    event = find_last(c, lambda one: one.verb == "txn")
    assert c.tell(event).endswith(f"as entry {event.detail['index']}.")


@pytest.mark.slow
def test_blocked_pods_are_not_undercounted():
    c = break_cluster("")
    STORIES["missing Secret"][0](c, 3)
    c.run(1)
    assert "cannot start at least 2 new pods of app" in " ".join(list_titles(c))


def test_a_recovered_pod_is_not_drawn_as_failed_while_its_report_travels():
    c = break_cluster("kill_container web POD", 3)
    event = find_last(c, lambda one: one.detail.get("call") == "start_container")
    assert views.kubelet(c).jump(event.id).frame["pods"][0]["word"] == "ready, API says Error"


def test_peers_are_only_the_pods_that_spreading_counts():
    c = build_cluster("kubeadm")
    daemon = next(pod for pod in c.moment().list("Pod") if "kube-proxy" in pod["metadata"]["name"])
    assert not read_requirements(c.moment(), daemon, 0).is_peer(daemon)
    replica = c.list("Pod", selector="app=shop")[0]
    is_peer = read_requirements(c.moment(), replica, 0).is_peer
    assert is_peer(replica)
    assert not is_peer({"metadata": {**replica["metadata"], "deletionTimestamp": "now"}})


def test_a_faster_link_is_not_called_slower():
    c = break_cluster("set_latency apiserver-1 etcd-1 0.0001")
    assert list_titles(c)[0].startswith("You change the link")


@pytest.mark.slow
def test_the_pod_of_a_stopped_etcd_is_not_drawn_as_running():
    pods = views.kubelet(break_cluster("stop etcd-1", 5, "kubeadm")).frame["pods"]
    assert {pod["name"]: pod["word"] for pod in pods if not pod["done"]} == {
        "kube-system/etcd-control-plane": "not running, API says Running"
    }


@pytest.mark.slow
def test_a_liveness_loop_is_not_done_between_restarts():
    c = break_cluster("")
    STORIES["liveness"][0](c, 3)
    c.run(70)
    (problem,) = summarize(c, len(c.trace)).problems
    assert problem.startswith("3 pods of") and "the liveness probe keeps failing" in problem


@pytest.mark.slow
def test_an_old_reconciliation_is_marked():
    view = views.controllers(break_cluster("stop_node node-2", 60))
    assert "marked it NotReady" in view.state()["picture"].piece("loop/node-lifecycle").label
    assert "marked" not in view.replay().step(2).picture().piece("loop/node-lifecycle").label


@pytest.mark.slow
def test_workloads_are_not_paired_with_nodes():
    c = break_cluster("")
    c.kubectl("run one --image=nginx")
    c.kubectl("run two --image=nginx")
    c.run(1)
    assert "(one and two) across node-1 and node-2" in " ".join(list_titles(c))


@pytest.mark.slow
def test_old_results_and_samples_of_a_load_are_not_presented_as_current_totals():
    c = break_cluster("")
    c.load.start("http://web/", 2)
    c.run(12.5)
    assert "ago" not in views.load(c).state()["head"]["sentence"]["why"]
    assert (
        "answered 1×" in views.traffic(c, "client", "http://web/").step(3).state()["picture"].svg()
    )
    c.load.stop()
    c.run(30)
    assert "ago" in views.load(c).state()["head"]["sentence"]["why"]


def test_only_the_controllers_that_take_part_have_rows():
    c = break_cluster("")
    c.kubectl("scale deployment shop --replicas=3")
    c.run(0.1)
    picture = views.controllers(c).state()["picture"]
    assert picture.piece("loop/endpointslice") is None
    assert "replicas wanted 3, in its ReplicaSets 3" in picture.piece("loop/deployment").label


@pytest.mark.slow
def test_a_toleration_does_not_hold_up_the_replacement_of_ended_pods():
    c = break_cluster("shutdown_node node-2", 40)
    assert c.get("deployment/shop")["status"]["readyReplicas"] == 2
    text = views.architecture(c).state()["head"]["sentence"]["text"]
    assert text.startswith("Pod web is Terminated.")
    assert "waits another 260 s for the pods' toleration to expire" in text
    assert "replace" not in text


@pytest.mark.slow
def test_evicted_pods_are_counted_and_not_called_completed():
    c = break_cluster("fill_disk node-2", 40)
    assert "2 failed pods are still listed" in summarize(c, len(c.trace)).counts
    for make in (views.cluster, views.owners, views.kubelet):
        svg = make(c).state()["picture"].svg()
        assert "Evicted" in svg
        assert "Completed" not in svg
    assert views.kubelet(c, "web").frame["reports"][-1]["text"] == "Failed"


@pytest.mark.slow
def test_a_missed_request_is_labeled_and_says_who_is_stopped():
    c = break_cluster("stop apiserver-1", 3)
    event = find_last(c, lambda one: one.verb == "request")
    assert c.tell(event).startswith("The API server is stopped, so")
    assert "not delivered" in views.architecture(c).jump(event.id).state()["picture"].svg()


@pytest.mark.slow
def test_replies_without_a_quorum_do_not_sound_like_successes():
    c = break_cluster("stop etcd-2; stop etcd-3", 5, "ha")
    start = len(c.trace)
    c.run(20)
    told = " ".join(c.tell(event) for event in c.trace[start:] if event.verb == "answered")
    assert "given up on" in told
    assert "receives a response from etcd" not in told


def test_the_owners_view_does_not_draw_a_dead_pod_as_running():
    c = break_cluster("stop kubelet/node-2; kill_container web web", 1)
    picture = views.owners(c).state()["picture"]
    assert picture.piece("own/Pod/default/web").state == "failed"
    assert picture.piece("own/Pod/default/client").state == "ready"


@pytest.mark.slow
def test_overlapping_steps_are_neither_added_up_nor_drawn_early():
    c = break_cluster("")
    c.kubectl("scale deployment shop --replicas=5")
    c.run(0.2)
    batch = find_last(c, lambda one: one.detail.get("act") == "create 2")
    assert summarize_event(batch)[1] == "create 2 remaining"
    first = find_last(c, lambda one: one.detail.get("act") == "create 3")
    frame = views.cluster(c).jump(first.id).frame
    assert frame["subjects"] and {pod["name"] for pod in frame["tray"]} >= set(frame["subjects"])


@pytest.mark.slow
def test_a_heartbeat_in_a_large_cluster_belongs_to_its_kubelet():
    c = break_cluster("stop runtime/node-39", 30, "large")
    event = find_last(c, lambda one: one.target == "kubelets" and "leases/" in str(one.detail))
    assert c.tell(event).startswith("The kubelet on node-")
    request = find_last(c, lambda one: (one.actor, one.verb) == ("kubelets", "request"))
    assert "from the kubelet on node-" in c.tell(request)
    assert "shared cache" not in views.etcd(c).state()["picture"].svg()


def test_a_failed_handshake_is_not_a_response():
    c = break_cluster("expire apiserver", 3, "kubeadm")
    event = find_last(c, lambda one: one.verb == "request" and one.actor == "scheduler")
    assert "rejects its certificate" in c.tell(event)


def test_a_quiet_second_and_a_repair_do_not_look_like_outages():
    c = break_cluster("stop scheduler; start scheduler")
    assert get_marker_text(find_last(c, lambda one: one.target == "faults")) == "restart"
    c.load.start("http://web/", 0.5)
    c.run(10)
    assert "none was due" in c.tell(find_last(c, lambda one: one.detail.get("requests") == 0))


@pytest.mark.slow
def test_powering_on_neither_kills_pods_nor_reports_them():
    c = break_cluster("stop_node control-plane", 5, "kubeadm")
    c.faults.start_node("control-plane")
    c.run(5)
    assert "dead, with code" in " ".join(list_titles(c))
    start = find_last(c, lambda one: (one.target, one.verb) == ("kubelet/control-plane", "start"))
    assert summarize_event(start)[1] == "starts"


@pytest.mark.slow
def test_a_stopped_coredns_is_neither_running_nor_a_usable_endpoint():
    c = break_cluster("stop coredns", 30)
    pods = [pod for node in views.cluster(c).frame["nodes"] for pod in node["pods"]]
    assert {pod["word"] for pod in pods if "coredns" in pod["name"]} == {"stopped"}
    write = find_last(c, lambda one: one.verb == "txn" and "endpointslices" in str(one.detail))
    assert "has no ready pod" in views.architecture(c).jump(write.id).state()["picture"].svg()


def test_the_timeline_gives_the_age_of_an_old_decision():
    view = views.timeline(break_cluster("stop scheduler", 10))
    assert "ago" in view.state()["head"]["sentence"]["why"]


@pytest.mark.slow
def test_retries_are_told_as_attempts():
    c = break_cluster("")
    c.kubectl("create quota small --hard=pods=4")
    c.kubectl("scale deployment shop --replicas=5")
    c.run(30)
    event = find_last(c, lambda one: one.detail.get("act") == "create 3")
    sentence = views.cluster(c).jump(event.id).state()["head"]["sentence"]
    assert "tries again to create 3 pods" in sentence["text"]
    early = [one for one in c.trace if one.detail.get("act") == "create 3"][5]
    strip = views.cluster(c).jump(early.id).state()["head"]["chapters"]
    assert "refuses a request" in strip["items"][strip["at"]][1]
    c = break_cluster("stop apiserver-1", 3)
    assert "tries to reconnect" in c.tell(find_last(c, lambda one: one.verb == "reconnect"))


def test_a_load_is_attributed_neither_to_a_pod_nor_to_kubelets():
    c = break_cluster("")
    start = len(c.trace)
    c.load.start("http://web/", 2)
    c.run(12)
    assert "kubelets" not in views.timeline(c).state()["picture"].svg()
    end = len(c.trace)
    assert not [one for one in views.dns(c, "web").stops.ids if start < one <= end]


@pytest.mark.slow
def test_a_failed_pod_is_not_drawn_as_running_while_its_report_travels():
    c = break_cluster("fill_disk node-2", 20)
    event = find_last(c, lambda one: one.detail.get("call") == "stop_pod_sandbox")
    words = {pod["name"]: pod["word"] for pod in views.kubelet(c).jump(event.id).frame["pods"]}
    assert words[event.detail["pod"]] == "Failed, API says Running"


@pytest.mark.slow
def test_earlier_writes_are_not_drawn_as_effects_of_a_fault():
    c = break_cluster("set_latency apiserver-1 etcd-1 0.2")
    c.kubectl("scale deployment shop --replicas=3")
    c.run(10)
    c.faults.stop("scheduler")
    event = find_last(c, lambda one: one.target == "faults")
    assert not views.cluster(c).jump(event.id).frame["hops"]


@pytest.mark.slow
def test_a_rejection_says_that_the_listed_endpoints_are_not_ready():
    view = views.traffic(break_cluster("stop_node node-2", 60), "client", "http://web/")
    assert "No endpoint is ready." in view.step(4).state()["picture"].svg()


@pytest.mark.slow
def test_a_pod_that_has_been_given_a_node_is_not_in_the_queue():
    c = break_cluster("")
    c.kubectl("scale deployment shop --replicas=5")
    c.run(1)
    last = find_last(c, lambda one: one.verb == "schedule_one")
    assert sum(not pod["spec"].get("nodeName") for pod in c.at(event=last.id).list("Pod")) > 1
    waiting = views.scheduler(c).jump(last.id).frame["waiting"]
    assert [row["name"] for row in waiting] == [last.detail["pod"]]


def read_sentence(view):
    return view.state()["head"]["sentence"]["text"]


def test_the_first_creation_under_a_quota_is_an_attempt():
    c = break_cluster("")
    c.kubectl("create quota small --hard=pods=4")
    c.kubectl("scale deployment shop --replicas=5")
    c.run(1)
    first = next(one for one in c.trace if one.detail.get("act") == "create 3")
    assert "tries to create 3 pods" in read_sentence(views.cluster(c).jump(first.id))


def test_sentences_do_not_present_simulator_parts_as_parts_of_kubernetes():
    c = build_cluster("large")
    events = [one for one in c.trace if "kubelets" in (one.actor, one.target)]
    assert events
    assert not any("shared cache" in c.tell(one) for one in events)
    c = build_cluster("kubeadm")
    packet = find_last(c, lambda one: str(one.detail.get("to")).startswith("door/"))
    assert "to the API server's port" in c.tell(packet)


@pytest.mark.parametrize(
    ("call", "text"),
    [
        ("fill_disk node-1", "fault on node-1"),
        ("free_disk node-1", "repair on node-1"),
        ("free_pids node-1", "repair on node-1"),
        ("slow_disk etcd-1 0", "repair"),
        ("set_clock etcd-1 1", "repair"),
        ("set_latency apiserver-1 etcd-1 0.001", "latency set"),
    ],
)
def test_a_repair_is_not_marked_as_a_fault(call, text):
    event = find_last(break_cluster(call), lambda one: one.target == "faults")
    assert get_marker_text(event) == text
    assert (get_marker_tone(event) == "alarm") == text.startswith("fault")


@pytest.mark.slow
def test_a_cluster_in_a_liveness_loop_is_not_called_settled():
    c = break_cluster("")
    STORIES["liveness"][0](c, 3)
    c.run(70)
    assert "no further step" in views.dns(c, "web", by="message").step(9).alert


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "calls"), [("ha", "stop scheduler"), ("default", "stop scheduler; start scheduler")]
)
def test_a_scheduler_without_the_lease_is_not_about_to_take_a_pod(kind, calls):
    c = break_cluster(calls, kind=kind)
    c.kubectl("run late --image=nginx")
    c.run(2)
    assert "acquires the leader Lease" in read_sentence(views.scheduler(c, "late"))
    c.run(20)
    c.kubectl("run later --image=nginx")
    assert not views.scheduler(c, "later").frame.get("obstacle")


@pytest.mark.slow
def test_components_do_not_share_a_leader_lease():
    assert "lose their leader Leases" in str(list_titles(break_cluster("stop etcd-1", 20)))


@pytest.mark.slow
def test_an_old_write_is_not_presented_as_the_effect_of_a_fault():
    view = views.etcd(break_cluster("stop metrics-server", 3), by="chapter").back()
    assert not any(one.kind == "write" for one in view.picture().pieces)
    assert "stores nothing" in read_sentence(view)
    assert "stores nothing" in read_sentence(view.change(prefix="/registry/pods/"))
    assert not any(one.state == "current" for one in view.picture().pieces)


def test_a_failed_connection_is_not_labelled_as_a_reply():
    c = break_cluster("stop_node node-2")
    c.curl("client", "http://web/")
    event = find_last(c, lambda one: one.verb == "answered" and one.target.startswith("tools/"))
    assert summarize_event(event)[1] == "gets an error"


def test_a_stopped_runtime_makes_no_sandbox():
    c = break_cluster("stop runtime/node-1; stop runtime/node-2")
    c.kubectl("run late --image=nginx")
    c.run(1)
    event = find_last(c, lambda one: one.verb == "run_pod_sandbox")
    assert summarize_event(event)[1] == "misses a message"


def test_a_probe_of_the_api_server_does_not_come_from_a_pod():
    c = build_cluster("kubeadm")
    probe = find_last(c, lambda one: one.target.startswith("door/") and one.verb == "received")
    assert "a request over the network" in c.tell(probe)


@pytest.mark.slow
def test_an_exit_that_a_returning_kubelet_reports_is_not_told_as_new():
    c = break_cluster("stop kubelet/node-2; kill_container web web", 60)
    c.faults.start("kubelet/node-2")
    c.run(3)
    assert "finds pod web dead" in str(list_titles(c))


@pytest.mark.slow
def test_a_pod_has_not_been_terminating_since_it_became_unready():
    c = break_cluster("stop_node node-2", 70)
    c.kubectl("delete pod web --wait=false")
    assert "Terminating" in views.kubelet(c, "web").picture().svg()
    assert ("default/web", "Terminating", "node-2", "") in views.kubelet(c).state()["words"].tables[
        -1
    ].rows


@pytest.mark.slow
def test_the_routine_errors_of_a_restarted_api_server_are_not_a_chapter():
    c = break_cluster("stop apiserver-1; start apiserver-1", 3)
    assert any(one.detail.get("code") == 422 for one in c.trace)
    waves = get_story(c, len(c.trace)).waves
    kinds = [one.kind for wave in waves for one in wave.milestones]
    assert MilestoneKind.ACTION in kinds and MilestoneKind.REFUSED not in kinds


@pytest.mark.slow
def test_the_cleanup_after_a_shutdown_is_not_an_eviction():
    # The cluster's own pods are told only if it has no others.
    c = Cluster(nodes=2, control_plane="kubeadm")
    c.run(20)
    c.faults.shutdown_node("node-2")
    c.run(22)
    titles = str(list_titles(c)[:-1])
    assert "of kube-proxy" in titles
    assert "evict" not in titles


def test_a_breadcrumb_does_not_name_a_repair_after_its_fault():
    event = find_last(break_cluster("free_disk node-1"), lambda one: one.target == "faults")
    assert summarize_event(event)[1] == "repair"


@pytest.mark.slow
def test_curl_is_not_said_to_connect_before_it_has():
    c = break_cluster("stop_node node-2", 60)
    c.curl("client", "http://web/")
    assert "tries port 80" in c.tell(find_last(c, lambda one: "connects" in one.detail))


def test_grouped_kubelets_write_their_own_status():
    c = build_cluster("large")
    write = find_last(c, lambda one: one.detail.get("compared") == "/registry/minions/node-28")
    assert "the kubelet" in views.etcd(c.fork()).jump(write.id).picture().piece("writer").body


def test_a_lower_latency_is_not_called_slow():
    c = break_cluster("set_latency apiserver-1 etcd-1 0.001")
    assert summarize_event(find_last(c, lambda one: one.target == "faults"))[1] == "set latency"


def test_a_binding_does_not_bypass_admission_and_validation():
    c = build_cluster("default")
    request = find_last(c, lambda one: "binds" in one.detail)
    _, stages = get_api_stages(c.trace, request, [request])
    assert stages["admission"] == stages["validation"] == "passed"


@pytest.mark.slow
def test_a_watcher_whose_pod_has_ended_is_not_merely_behind():
    c = break_cluster("shutdown_node node-2", 28)
    write = find_last(c, lambda one: "endpointslices/" in str(one.detail.get("compared")))
    rows = views.etcd(c).jump(write.id).frame["readers"]
    assert any(row["stopped"] for row in rows if row["label"].startswith("CoreDNS"))


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "is_red"), [("ha", False), ("default", True)])
def test_controllers_are_not_drawn_as_stopped_after_a_failover(kind, is_red):
    picture = views.cluster(break_cluster("stop controller-manager", 20, kind)).state()["picture"]
    card = picture.piece("group/controller-manager") or picture.piece("controller-manager")
    assert ("deep-alarm" in card.body) == is_red


@pytest.mark.slow
def test_a_stopped_api_server_is_not_said_to_be_notifying():
    view = views.etcd(break_cluster("stop apiserver-1", 3))
    assert not any(piece.way for piece in view.picture().pieces)
    assert "notifies" not in read_sentence(view)


@pytest.mark.slow
def test_refused_requests_are_tallied_and_return_by_way_of_the_rules():
    c = break_cluster("")
    c.curl("client", "http://web/")
    c.kubectl("""patch service web -p '{"spec":{"ports":[{"port":80,"targetPort":8080}]}}'""")
    c.run(3)
    view = views.traffic(c, "client", "http://web/").use("hundred")
    state = view.state()
    assert "100 of the last 100 connections failed." in state["head"]["sentence"]["why"]
    returns = [key for key in state["picture"].keys if key.endswith("/client")]
    assert returns == ["trail/rules/client"]
