"""A chapter says who does what and why, and the rule that shapes a story is one of them."""

import pytest

from kubelab import Cluster, views
from tests.explain.hold_checker import check_story
from tests.support.tiers import mark_others
from tests.views.core.stepping.test_chapters import assert_tells, get_sentence, step_until
from tests.views.stories import CLAIM, build_cluster, manifest, prepare, service

pytestmark = pytest.mark.slow


def finish(c):
    view = step_until(views.architecture(c, by="chapter"))
    assert len(view.chapters) <= 15
    check_story(c)
    return view


def test_each_step_of_a_new_deployment_shows_an_actor_and_a_reason():
    c = build_cluster()
    c.kubectl("create deployment shop --image=redis --replicas=2")
    view = views.architecture(c, by="chapter").step()
    assert get_sentence(view).endswith("Deployment shop has a new pod template.")
    title, reason = get_sentence(view.step()).split(". ")
    assert title == "The ReplicaSet controller creates 2 new pods of shop"
    assert reason.endswith("wants 2 and has 0.")
    assert all(one.why and ";" not in one.title for one in step_until(view).chapters[1:-1])


def test_max_unavailable_is_told_before_an_old_pod_is_deleted():
    c = build_cluster()
    c.kubectl("set image deployment web nginx=nginx:1.27")
    assert_tells(finish(c), "3 must be available (maxUnavailable is 0,|Ready|deletes 1 old pod")


def test_recreate_is_told_between_the_old_pods_and_the_new():
    c = prepare(manifest("web", 2, spec={"strategy": {"type": "Recreate"}}))
    c.kubectl("set env deployment web MODE=sale")
    assert_tells(finish(c), "down to 0|starts no new pod|remove|creates ReplicaSet|Ready")


def test_a_budget_explains_a_refused_eviction():
    probe = {"httpGet": {"port": 80}, "initialDelaySeconds": 4}
    c = prepare(manifest("api", 4, readinessProbe=probe), nodes=2)
    c.kubectl("create pdb api --selector=app=api --min-available=3")
    c.run(2)
    c.kubectl("drain node-2 --ignore-daemonsets")
    view = finish(c)
    assert_tells(view, "You evict|allows no eviction. It requires 3 healthy pods")
    assert_tells(view, "in its first 4 s (initialDelaySeconds)|Ready")
    assert "coredns" not in str(view.chapters[:-1])


def test_the_cluster_s_own_pods_are_told_if_you_change_them():
    c = build_cluster()
    c.kubectl("scale deployment coredns -n kube-system --replicas=1")
    c.kubectl("run late --image=nginx")
    assert_tells(finish(c), "deletes 1 pod of coredns")


def test_an_init_container_finishes_before_the_pull_that_follows_it():
    command = ["sh", "-c", "until nslookup db.default.svc.cluster.local; do sleep 2; done"]
    init = {"name": "wait", "image": "busybox", "command": command}
    c = prepare(manifest("blog", 1, pod={"initContainers": [init]}), etcd=3)
    c.kubectl("create service clusterip db --tcp=5432")
    assert_tells(finish(c), "init container wait finishes|pulls nginx|Ready")


def test_each_value_stays_with_its_subject():
    c = build_cluster()
    c.kubectl("label node node-3 disk=ssd")
    c.kubectl("label node node-1 zone=x")
    assert [one.title for one in finish(c).chapters[:2]] == [
        "You change node-3: labels.disk=ssd",
        "You change node-1: labels.zone=x",
    ]


def test_defaults_are_not_told_as_your_change_and_a_probe_fails_from_its_first_try():
    c = prepare(manifest("web", 2))
    c.apply(manifest("web", 2, readinessProbe={"httpGet": {"port": 8080}}))
    view = finish(c)
    assert view.chapters[0].title == "You change Deployment web: containers.readinessProbe is added"
    failure = next(one for one in view.chapters if one.label == "Probe fails")
    assert "8080" in failure.why and failure.ns - view.chapters[0].ns < 15 * 10**9


def test_a_kill_is_not_told_as_an_exit():
    c = prepare()
    c.apply(manifest("site", 1, livenessProbe={"httpGet": {"path": "/healthz", "port": 80}}))
    view = finish(c)
    assert_tells(view, "kills the container|liveness probe failed 3 times in a row|404|restarts")
    assert not any("exits with" in one.title for one in view.chapters[:-1])


def test_a_daemon_set_follows_a_label():
    agent = manifest("agent", 1, "DaemonSet", pod={"nodeSelector": {"disk": "ssd"}})
    del agent["spec"]["replicas"]
    c = prepare(agent)
    c.kubectl("label node node-3 disk=ssd")
    assert_tells(finish(c), "DaemonSet controller creates|labels and taints|makes 1, and has 0")


def test_an_assembled_cluster_starts_etcd_from_its_manifest():
    c = Cluster(nodes=1, control_plane="manual")
    for phase in ("certs all", "kubeconfig all", "kubelet-start", "etcd local"):
        c.shell("control-plane", f"kubeadm init phase {phase}")
    view = step_until(views.architecture(c, by="chapter"))
    assert_tells(view, "phase etcd local|kubelet|starts etcd from its manifest")
    assert "`" not in str(view.chapters)


@pytest.mark.parametrize("count", mark_others([2, 20], "sweep", keep=1))
def test_many_workloads_and_actions_still_fit_in_one_story(count):
    c = prepare()
    for number in range(count):
        c.apply(manifest(f"app{number}", 1))
        c.apply(service(f"app{number}"))
        c.kubectl(f"label node node-1 step={number} --overwrite")
    c.settle()
    assert_tells(finish(c), "You create|step=")


HOOK = {"lifecycle": {"preStop": {"sleep": {"seconds": 9}}}}
CALLS_BACK = {"exec": {"command": ["wget", "-qT", "1", "http://back"]}, "timeoutSeconds": 2}
DENY = {
    "apiVersion": "networking.k8s.io/v1",
    "kind": "NetworkPolicy",
    "metadata": {"name": "deny"},
    "spec": {"podSelector": {"matchLabels": {"app": "back"}}},
}
STRESS = ["stress", "--vm", "1", "--vm-bytes", "250M"]
HOG = {"image": "polinux/stress", "command": STRESS, "resources": {"limits": {"memory": "100Mi"}}}
WEB = manifest("web", 1)
# What exists, what the user then does, and the links that a teacher would tell.
LINKS = {
    "addresses": (
        [WEB],
        "expose deployment web --port=80 --type=NodePort",
        "reserves the ClusterIP 10.|node port 3|adds 1 ready endpoint|kube-proxy|Done",
    ),
    "target port": (
        [WEB],
        "expose deployment web --port=80 --target-port=8080",
        "Stuck: Service web sends to port 8080|listen on 80",
    ),
    "admission": (
        [],
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", **CLAIM},
        "You create claim|the default StorageClass, standard",
    ),
    "finalizer": (
        [WEB],
        "delete deployment web --cascade=orphan --wait=false",
        "has the finalizer orphan|releases|left 1 pod running",
    ),
    "hook": (
        [manifest("web", 1, **HOOK)],
        "delete pod -l app=web --wait=false",
        "grace period of 30 s|preStop hook of pod|to stop|SIGTERM|removes",
    ),
    "taint": (
        [],
        "taint node --all gpu:NoSchedule;run late --image=nginx",
        "finds no node|untolerated taint gpu",
    ),
    "limit": ([], manifest("hog", 1, **HOG), "limit is 100Mi|Stuck|limit is 100Mi"),
    "log": ([], manifest("db", 1, image="postgres:16"), "Stuck|Its log says|password"),
    "policy": (
        [
            manifest("back", 1),
            service("back"),
            manifest("front", 1, image="nginx:alpine", readinessProbe=CALLS_BACK),
        ],
        DENY,
        "NetworkPolicy drops a connection|No rule in deny|fails the readiness probe|Stuck"
        "|http://back|times out, because NetworkPolicy deny drops",
    ),
}


@pytest.mark.parametrize(
    ("objects", "change", "phrases"), mark_others(LINKS.values(), "sweep", keep=4), ids=LINKS
)
def test_a_story_tells_each_link_in_a_title_that_fits(objects, change, phrases):
    c = prepare(*objects)
    if isinstance(change, str):
        for command in change.split(";"):
            c.kubectl(command)
    else:
        c.apply(change)
    view = finish(c)
    assert_tells(view, phrases)
    assert all(len(one.title) <= 85 and len(one.why) <= 210 for one in view.chapters)
    assert "same steps repeat for 1 pod" not in str(view.chapters)


def test_a_rollback_reuses_a_replica_set():
    c = prepare(WEB)
    c.kubectl("set env deployment web MODE=sale")
    c.run(10)
    c.kubectl("rollout undo deployment web")
    assert_tells(finish(c), "reuses ReplicaSet|revision 3|up to 1")


def test_diagnose_names_a_binding_for_an_account_in_another_namespace():
    c = prepare()
    c.kubectl("create rolebinding r --clusterrole=view --serviceaccount=kube-system:default")
    c.kubectl("run lister --image=bitnami/kubectl --restart=Never --command -- kubectl get pods")
    c.run(20)
    assert "names ServiceAccount kube-system/default" in c.diagnose("lister").text()


def test_replacing_pods_one_by_one_gives_no_counts_that_contradict_the_title():
    c = build_cluster()
    c.kubectl("delete pods -l app=web")
    (chapter,) = [one for one in finish(c).chapters if "creates 3 new pods" in one.title]
    assert chapter.why.endswith("wants 3, and loses pods one after another.")
