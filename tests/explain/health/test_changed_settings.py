"""Endings and `diagnose` follow a failure to the setting that was changed."""

import json
from functools import cache

import pytest

from kubelab import Cluster, views
from kubelab.explain.endings import connections
from kubelab.explain.endings.wording import list_details
from kubelab.explain.health.problems import Problems
from kubelab.explain.story import get_story
from kubelab.learn.packs import packs
from kubelab.learn.packs.playing.stage import Stage
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

MANIFESTS = "/etc/kubernetes/manifests"
SCHEDULER, API_SERVER = f"{MANIFESTS}/kube-scheduler.yaml", f"{MANIFESTS}/kube-apiserver.yaml"
KUBELET = "/var/lib/kubelet/config.yaml"
RESTART = "systemctl restart kubelet"
AUDIT = r"/- kube-apiserver$/a\    - --audit-policy-file=/etc/audit.yaml"


@cache
def boot(**options):
    c = Cluster(nodes=1, **options)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("run client --image=busybox -- sleep infinity")
    c.run(20)
    return c


@pytest.fixture
def c():
    return boot(control_plane="kubeadm").fork()


def finish(c):
    for _ in range(90):
        c.run(10)
        last = get_story(c, len(c.trace)).list_chapters(c)[-1]
        if last.ending:
            print(last.label, last.title, last.why, sep=" | ")
            return last.ending, f"{last.title}. {last.why}"
    pytest.fail(f"the story does not end: {last.title}")


def diagnose(c, what):
    text = c.diagnose(what).text()
    print(text)
    assert "does not know why" not in text and "No problems found" not in text
    return text


# The node, the file, the edit, the command that applies it, and what the explanations must say.
EDITS = {
    "image": (
        "control-plane",
        SCHEDULER,
        "s,io/kube-scheduler,io/kube-schedular,",
        "",
        "image",
        "pull",
    ),
    "cpu": ("control-plane", SCHEDULER, "s/cpu: 100m/cpu: 100/", "", "requests.cpu", "enough"),
    "probe": (
        "control-plane",
        API_SERVER,
        "s/Port: 6443/Port: 6433/",
        "",
        "ports",
        "startup probe",
    ),
    "audit": ("control-plane", API_SERVER, AUDIT, "", "--audit-policy-file", "no such file"),
    "authorizer": ("control-plane", API_SERVER, "s/Node,RBAC/RBAC/", "", "--authorization-mode"),
    "CA": (
        "control-plane",
        API_SERVER,
        "s,pki/etcd/ca.crt,pki/ca.crt,",
        "",
        "--etcd-cafile",
        "x509",
    ),
    "scheduler.conf": (
        "control-plane",
        "/etc/kubernetes/scheduler.conf",
        "s/:6443/:6444/",
        "crictl stop $(crictl ps -q --name kube-scheduler)",
        "scheduler.conf",
        "6444",
    ),
    "kubelet.conf": (
        "node-1",
        "/etc/kubernetes/kubelet.conf",
        "s/:6443/:6444/",
        RESTART,
        "kubelet.conf",
    ),
    "etcd port": (
        "control-plane",
        f"{MANIFESTS}/etcd.yaml",
        "/listen-client/s/2379/2389/g",
        "",
        "--listen-client-urls",
    ),
    "kubelet login": ("control-plane", API_SERVER, "/--kubelet-client/d", "", "Unauthorized"),
    "CNI": ("node-1", "/etc/cni/net.d/10-kubelab.conf", "s/{/junk/", "", "10-kubelab.conf"),
}


@pytest.mark.parametrize("name", mark_others(EDITS, "sweep", keep=2))
def test_an_edit_is_named_until_it_is_repaired(c, name):
    node, file, edit, restart, *phrases = EDITS[name]
    c.shell(node, f"cp {file} /root/saved; sed -i '{edit}' {file}; {restart}")
    ending, text = finish(c)
    answer = diagnose(c, "deploy/web" if node == "control-plane" else f"node/{node}")
    assert all(phrase in text and phrase in answer for phrase in phrases)
    assert ending.headline.problem.root.setting.file == file
    if ending.subject.kind != "component":
        assert c.diagnose("/".join(ending.subject)).root_cause == ending.root_cause
    c.shell(node, f"cp /root/saved {file}; {restart}")
    ending, text = finish(c)
    assert not ending.has_problems and not Problems(c).failed_settings


@pytest.mark.parametrize("name", mark_others(["kubelet login", "CNI"], "sweep", keep=1))
def test_the_list_of_findings_has_a_setting_that_no_pod_shows(c, name):
    node, file, edit, _, phrase = EDITS[name]
    c.shell(node, f"sed -i '{edit}' {file}")
    c.run(90)
    (finding,) = c.diagnose().reasons
    assert phrase in finding and "also affects" not in finding
    assert sum(phrase in note for note in c.diagnose("deploy/web").notes) == 1


def test_a_disabled_controller_is_blamed_only_for_its_own_kind(c):
    file = f"{MANIFESTS}/kube-controller-manager.yaml"
    c.shell("control-plane", rf"sed -i 's/controllers=\*,/&-replicaset,/' {file}")
    finish(c)
    c.kubectl("scale deployment web --replicas=2")
    assert "--controllers" in finish(c)[1] and "--controllers" in diagnose(c, "deploy/web")
    assert Problems(c).settings.find_disabled_controller("Job") is None


def test_etcd_starts_empty(c):
    away = f"mv {MANIFESTS}/etcd.yaml /root/; sleep 30"
    c.shell("control-plane", f"{away}; rm -rf /var/lib/etcd; mv /root/etcd.yaml {MANIFESTS}/")
    assert finish(c)[1].startswith("etcd started with an empty /var/lib/etcd")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("edit", "setting"),
    [("s/10.96.0.10/10.96.0.1/", "clusterDNS"), ("s/cluster.local/lab.local/", "clusterDomain")],
)
def test_the_kubelet_misleads_new_pods(c, edit, setting):
    c.shell("node-1", f"sed -i '{edit}' {KUBELET}; {RESTART}")
    assert not finish(c)[0].clients.lost
    c.kubectl("run new --image=busybox -- sleep infinity")
    assert setting in finish(c)[1] and setting in diagnose(c, "svc/web")
    c.dns.resolve("web", pod="new")
    assert setting in finish(c)[1]
    c.dns.resolve("nope", pod="client")
    assert setting not in finish(c)[1]


def edit_add_on(c, what, edit, label):
    kubectl = "kubectl -n kube-system"
    replace = f"{kubectl} get {what} -o yaml | sed '{edit}' | kubectl replace -f -"
    c.shell("control-plane", f"{replace}; {kubectl} delete pod -l k8s-app={label} --wait=false")


def test_hosts_without_fallthrough(c):
    edit = r"s/^\( *\)ready$/&\n\1hosts {\n\1  10.0.0.1 a.test\n\1}/"
    edit_add_on(c, "cm coredns", edit, "kube-dns")
    ending, text = finish(c)
    assert "fallthrough" in text and "fallthrough" in diagnose(c, "svc/web")
    assert c.diagnose("svc/web").root_cause == ending.root_cause


@pytest.mark.parametrize(
    ("what", "old", "new"),
    [("cm", ":6443", ":6444"), ("ds", "proxy/config.conf", "proxy/nope.conf")],
)
def test_kube_proxy(c, what, old, new):
    edit_add_on(c, f"{what} kube-proxy", f"s,{old},{new},", "kube-proxy")
    assert new in finish(c)[1] and new in diagnose(c, "ds/kube-system/kube-proxy")
    edit_add_on(c, f"{what} kube-proxy", f"s,{new},{old},", "kube-proxy")
    assert not finish(c)[0].has_problems


def test_a_deleted_node_is_not_registered_again(c):
    c.kubectl("delete node node-1")
    c.run(20)
    assert "only when it starts" in diagnose(c, "node/node-1")


def test_a_pod_waits_for_a_provisioner_that_does_not_exist():
    c = boot().fork()
    c.apply("""
{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: cloud},
 provisioner: disk.example.com, volumeBindingMode: WaitForFirstConsumer}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {
 storageClassName: cloud, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: db}, spec: {containers: [{name: db, image: redis}],
 volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}}
""")
    c.run(300)
    text = diagnose(c, "db")
    assert "disk.example.com" in text and "retries" not in text


def test_a_fault_is_told_once():
    c = boot().fork()
    c.faults.stop("kube-proxy/node-1")
    c.faults.stop("scheduler")
    c.run(5)
    c.kubectl("scale deployment web --replicas=2")
    ending, text = finish(c)
    text = " ".join([text, *list_details(ending)]).replace("Start the scheduler", "")
    assert text.count("scheduler") == text.count("kube-proxy") == 1


def test_a_failure_still_says_what_was_not_tested(monkeypatch):
    monkeypatch.setattr(connections, "MAX_CLIENTS", 1)
    c = boot().fork()
    c.kubectl("set image deployment/web nginx=nginx:missing")
    ending, _ = finish(c)
    assert ending.is_failure and "Some clients or Services were not tested." in list_details(ending)


def test_the_dot_that_nslookup_adds_is_not_the_users():
    c = boot().fork()
    c.kubectl("exec client -- nslookup web.default.svc.cluster.local")
    picture = views.dns(c).picture().svg()
    assert "BusyBox" in picture and "ends with a dot" not in picture


def test_a_service_without_a_creation_time_gets_endpoints():
    c = boot().fork()
    service = json.loads(str(c.kubectl("get service web -o json")))
    service["metadata"] = {"name": "raw", "namespace": "default", "uid": "raw"}
    c.terminal(f"etcdctl put /registry/services/specs/default/raw '{json.dumps(service)}'")
    c.run(2)
    assert "raw-" in str(c.kubectl("get endpointslices"))


@pytest.mark.sweep
def test_an_ending_does_not_give_away_an_incident():
    stage = Stage(packs.load_item(*packs.resolve_location("cka/all-pending")))
    c = stage.cluster.fork()
    c.rewind(stage.since - 1)
    c.kubectl("run probe --image=nginx")
    text = finish(c)[1]
    assert "scheduler" in text and "--kubeconfig" not in text and "log says" not in text
    assert "--kubeconfig" in diagnose(c, "pod/probe")
    c.shell("control-plane", f"sed -i s/schedule.conf/typo.conf/ {SCHEDULER}")
    assert "typo.conf" in finish(c)[1]


def test_a_scheduler_is_not_ready_because_of_a_partition(c):
    c.terminal("partition scheduler")
    ending, text = finish(c)
    assert ending.root_cause.reason == "partitioned" and "statuscode" not in text


@pytest.mark.sweep
def test_one_of_three_api_servers_has_an_expired_certificate():
    c = boot(control_plane="kubeadm", etcd=3).fork()
    c.faults.expire("apiserver")
    assert finish(c)[1].startswith("The apiserver certificate on control-plane has expired")
    chapters = get_story(c, len(c.trace)).list_chapters(c)
    assert any(one.why.startswith("For pod kube-") for one in chapters)


@pytest.mark.sweep
def test_api_servers_without_a_quorum_are_neither_the_cause_nor_ready():
    c = boot(control_plane="kubeadm", etcd=3).fork()
    c.terminal("stop etcd-2; stop etcd-3")
    ending, text = finish(c)
    assert ending.subject.kind == "component" and "quorum" in text
    c.faults.stop("runtime/node-1")
    c.run(400)
    assert finish(c)[0].subject.key == "runtime/node-1"
