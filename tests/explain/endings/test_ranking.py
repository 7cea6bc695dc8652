"""An ending is about the gravest thing that is wrong, or else about what the user has done."""

import pytest

from kubelab import Cluster, views
from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow

MANIFESTS = "/etc/kubernetes/manifests"
REPOSITORY = """
sed -i s/v1.36/v1.37/ /etc/apt/sources.list.d/kubernetes.list && apt-get update
apt-mark unhold kubeadm kubelet && apt-get install -y kubeadm=1.37.1-1.1
"""
WINDOW = '{"spec": {"behavior": {"scaleDown": {"stabilizationWindowSeconds": 30}}}}'


def end(c):
    return views.architecture(c).end().chapters[-1]


def autoscale(*, cpu="500m", nodes=1, **group):
    c = fork_settled(nodes=nodes)
    if group:
        c.add_node_group("pool", 0, 1, **group)
    c.kubectl("create deployment web --image=registry.k8s.io/hpa-example")
    if cpu:
        c.kubectl(f"set resources deployment web --requests=cpu={cpu} --limits=cpu={cpu}")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("autoscale deployment web --cpu=50% --max=10")
    c.settle()
    c.run(60)
    return c


@pytest.mark.sweep
def test_a_lost_quorum_outranks_the_api_servers_that_restart():
    c = Cluster(nodes=1, etcd=3, control_plane="kubeadm")
    c.settle()
    for node in ("control-plane-2", "control-plane-3"):
        c.shell(node, f"mv {MANIFESTS}/etcd.yaml /root/")
    c.run(60)
    expected = "etcd-2 and etcd-3 are stopped, so etcd has no quorum"
    assert views.architecture(c).state()["head"]["sentence"]["what"].startswith(expected)
    assert end(c).title.startswith(expected)


@pytest.mark.sweep
def test_an_upgrade_ends_with_its_versions():
    c = fork_settled(nodes=1, control_plane="kubeadm")
    c.shell("control-plane", f"{REPOSITORY}kubeadm upgrade apply v1.37.1 -y")
    *chapters, ending = views.architecture(c).end().chapters
    assert ending.title == "The control plane now runs v1.37.1"
    assert ending.why.startswith("The kubelets run v1.36")
    assert not any(" again" in one.title + one.why for one in chapters)
    c.shell("node-1", f"{REPOSITORY}apt-get install -y kubelet=1.37.1-1.1")
    c.shell("node-1", "systemctl daemon-reload && systemctl restart kubelet")
    assert end(c).title == "The kubelet on node-1 now runs v1.37.1"


def test_a_renewed_certificate_ends_with_the_api():
    c = fork_settled(nodes=1, control_plane="kubeadm")
    c.faults.expire("apiserver")
    c.run(60)
    c.shell("control-plane", "kubeadm certs renew all")
    c.run(60)
    assert end(c).title == "The API works again"


def test_a_changed_flag_outranks_the_restart_that_applies_it():
    c = fork_settled(nodes=1, control_plane="kubeadm")
    c.shell("control-plane", f"sed -i s/=Node,RBAC/=AlwaysAllow/ {MANIFESTS}/kube-apiserver.yaml")
    assert end(c).title.startswith("The --authorization-mode flag")


@pytest.mark.parametrize("host", ["web", "other"])
def test_an_autoscaler_that_cannot_work_outranks_the_load_on_its_app(host):
    c = autoscale(cpu="")
    c.kubectl("create deployment other --image=nginx")
    c.kubectl("expose deployment other --port=80")
    c.run(10)
    c.load.start(f"http://{host}/", rps=2)
    ending = end(c)
    assert ("has no CPU request" in ending.why) == (ending.label == "Stuck") == (host == "web")


def test_a_new_autoscaler_ends_on_the_error_that_lasts():
    c = fork_settled(nodes=1)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("autoscale deployment web --cpu=50% --max=3")
    assert "has no CPU request" in end(c).why


def test_pods_that_a_load_leaves_pending_outrank_its_lost_requests():
    c = autoscale()
    c.load.start("http://web/", rps=25)
    ending = end(c)
    assert ending.label == "Stuck" and "No node fits" in ending.why


@pytest.mark.parametrize("is_load_first", [False, True])
def test_a_story_lasts_until_its_load_has_changed(is_load_first):
    c = autoscale()
    if not is_load_first:
        c.kubectl(f"patch hpa web -p '{WINDOW}'")
    c.load.start("http://web/", rps=lambda t: 1 if t < 150 else 6 if t < 250 else 1)
    if is_load_first:
        c.run(5)
        c.kubectl(f"patch hpa web -p '{WINDOW}'")
    chapters = views.architecture(c).end().chapters
    assert {"Load rises", "Load falls"} <= {one.label for one in chapters}
    assert chapters[-1].title.endswith("and down to 1")


@pytest.mark.sweep
def test_a_story_without_a_fork_sees_what_its_last_timer_sets_off():
    c = autoscale(cpu="1500m", memory="16Gi")
    c.kubectl(f"patch hpa web -p '{WINDOW}'")
    c.load.start("http://web/", rps=lambda t: 25 if t < 120 else 1)
    assert "Node deleted" in [one.label for one in views.architecture(c).end().chapters]


def test_a_load_that_never_settles_is_followed_for_a_few_minutes():
    c = autoscale()
    start = c.now
    c.load.start("http://web/", rps=lambda t: 1 + t / 10_000)
    end(c)
    assert 120 < (c.now - start).total_seconds() < 300


def test_a_refused_request_is_not_done():
    c = fork_settled(nodes=1)
    c.kubectl("create configmap notes")
    c.run(1)
    c.terminal("kubectl create configmap notes")
    assert end(c).label == "Failed"
