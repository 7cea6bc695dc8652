"""Titles, stages and reasons that must agree with what the cluster did."""

import pytest

from kubelab import Cluster, views
from kubelab.explain.health.summary import summarize
from tests.support.boots import fork_settled
from tests.views.browser.cast import deployment
from tests.views.claims.test_fault_claims import break_cluster, find_last, list_faults, list_titles
from tests.views.core.stepping.test_chapters import assert_tells, step_until


def build_node():
    return fork_settled(nodes=1, dns=False)


def fill_disk_under_daemon_set(seconds):
    c = build_node()
    agent = deployment("agent", 1) | {"kind": "DaemonSet"}
    del agent["spec"]["replicas"]
    c.apply(agent)
    c.run(5)
    c.faults.fill_disk("node-1")
    c.run(seconds)
    return c


def get_alt(view):
    return view.state()["head"]["alt"]


@pytest.mark.slow
def test_pods_without_an_owner_are_not_workloads():
    c = build_node()
    c.kubectl("create deployment web --image=nginx --replicas=2")
    for name in "abc":
        c.kubectl(f"run {name} --image=nginx")
    c.settle()
    assert "3 new pods (a, b and c) and 2 new pods of web" in " ".join(list_titles(c))


@pytest.mark.slow
def test_a_replacement_is_not_created_together_with_the_pod_that_preempts():
    c = build_node()
    c.kubectl("create priorityclass high --value=1000")
    for name, priority in (("low", {}), ("vip", {"priorityClassName": "high"})):
        manifest = deployment(name, 1)
        spec = manifest["spec"]["template"]["spec"]
        spec |= priority
        spec["containers"][0]["resources"] = {"requests": {"cpu": "3"}}
        c.apply(manifest)
        c.run(10)
    assert_tells(
        views.architecture(c),
        "creates 1 new pod of vip|preempts 1 pod of low|creates 1 new pod of low",
    )


def test_a_single_candidate_is_not_scored():
    c = build_node()
    c.kubectl("run web --image=nginx")
    c.settle()
    labels = [one.label for one in views.scheduler(c, "web").chapters]
    assert labels == ["Queue", "Filter", "Choose", "Bind"]


@pytest.mark.slow
def test_a_pod_that_does_not_exist_yet_need_not_be_applied():
    c = build_node()
    c.kubectl("create deployment web --image=nginx")
    c.settle()
    view = views.scheduler(c, c.list("Pod", "default")[0]["metadata"]["name"]).jump(1)
    assert "unless a controller will create it" in get_alt(view)


def test_a_bound_pod_does_not_say_that_its_claim_is_still_unbound():
    c = build_node()
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    db = deployment("db", 1) | {"kind": "StatefulSet"}
    db["spec"]["volumeClaimTemplates"] = [{"metadata": {"name": "data"}, "spec": claim}]
    c.apply(db)
    c.settle()
    assert "unbound before scheduling" in views.scheduler(c, "db-0").picture().svg()


@pytest.mark.slow
def test_a_pod_that_has_ended_is_no_longer_stopping():
    c = build_node()
    c.kubectl("run once --image=busybox --restart=Never -- echo hi")
    c.run(10)
    view = views.kubelet(c, "once")
    assert "has stopped" in get_alt(view) and "stopped the pod" in view.picture().svg()


@pytest.mark.slow
def test_a_daemon_set_says_why_it_keeps_and_deletes_failed_pods():
    c = fill_disk_under_daemon_set(30)

    def tell_last(act):
        return c.tell(
            find_last(
                c,
                lambda one: (
                    (one.detail.get("controller"), one.detail.get("act")) == ("daemonset", act)
                ),
            )
        )

    assert "because a pod has terminated" in tell_last("delete 1")
    assert "backs off before it replaces a failed pod" in tell_last("—")


@pytest.mark.slow
def test_a_back_off_gets_another_try_after_its_node_recovers():
    c = fill_disk_under_daemon_set(90)
    c.faults.free_disk("node-1")
    c.run(290)
    view = step_until(views.architecture(c, by="chapter"))
    assert_tells(view, "no longer reports DiskPressure|Ready|Done")


@pytest.mark.slow
def test_a_wrong_clock_is_a_fault_until_it_is_reset():
    c = break_cluster("", kind="ha")
    c.faults.set_clock("etcd-2", 3)
    c.run(1)
    during = len(c.trace)
    assert list_faults(c) == ["the clock runs fast on etcd-2"]
    c.faults.set_clock("etcd-2", 1)
    c.run(1)
    assert list_faults(c) == []
    assert summarize(c, during).faults == ["the clock runs fast on etcd-2"]


def test_a_pull_names_the_image():
    c = build_node()
    for name, image in (("calc", "redis:7"), ("typo", "nginx:nope-404")):
        c.kubectl(f"run {name} --image={image}")
        c.run(5)
        assert f"PullImage {image}" in views.kubelet(c, name).use("calls").picture().svg()


def test_the_kubelet_view_allows_for_a_pod_that_a_controller_will_create():
    view = views.kubelet(build_node(), "db-0")
    assert "Apply it unless a controller will create it" in view.told


@pytest.mark.slow
def test_the_rules_chapter_leaves_out_a_stopped_kube_proxy():
    c = Cluster(nodes=2, dns=False)
    c.settle()
    c.faults.stop("kube-proxy/node-2")
    c.kubectl("run web --image=nginx --port=80 --expose")
    c.run(10)
    [why] = [one.why for one in views.architecture(c).chapters if "its rules" in one.why]
    assert why.endswith("kube-proxy updates its rules on node-1.")


@pytest.mark.slow
def test_a_count_over_several_workloads_is_a_total():
    c = build_node()
    for name in "ab":
        c.kubectl(f"create deployment {name} --image=nginx")
        c.kubectl(f"expose deployment {name} --port=80")
    c.settle()
    titles = " ".join(list_titles(c))
    assert "2 new pods from a and b" in titles
    assert "adds a total of 2 ready endpoints" in titles


@pytest.mark.slow
def test_the_cluster_view_draws_a_pending_pod_in_every_step():
    c = build_node()
    c.kubectl("create deployment web --image=nginx --replicas=0")
    c.kubectl("cordon node-1")
    c.kubectl("run late --image=nginx")
    c.run(1)
    c.kubectl("scale deployment web --replicas=5")
    c.run(1)
    view = views.cluster(c).replay()
    for _ in range(8):
        assert view.step().picture().piece("pod/default/late").state == "waiting"
