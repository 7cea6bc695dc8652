"""A cluster that is saved and opened carries on where it was."""

import base64
import gzip

import pytest

from kubelab import DEMO_SHOP, Cluster, KubectlError, views
from kubelab.api.credentials import token_stamps
from kubelab.learn.diy.solutions import store
from tests.addons.load import apps
from tests.stories.fuzz.saving import check_round_trip
from tests.stories.fuzz.scenarios import boot
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

APP = """
from http.server import *
class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"%d" % (6 * 7))
HTTPServer(("", 80), Handler).serve_forever()
"""
WORKLOADS = """
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: keeper}
spec:
  containers:
  - name: main
    image: busybox
    command: [sh, -c, "mkdir /work && echo started | tee -a /data/log && sleep infinity"]
    volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
---
apiVersion: v1
kind: Pod
metadata: {name: slow}
spec:
  containers:
  - name: main
    image: slow
    livenessProbe: {tcpSocket: {port: 80}, initialDelaySeconds: 100, failureThreshold: 1}
"""


@pytest.fixture
def c():
    cluster = boot("default", "plain").fork()
    cluster.kubectl("run me --image=nginx")
    cluster.settle()
    return cluster


def lasting_objects(cluster):
    keys = cluster.world.components["etcd-1"].store.latest
    return {
        key: row
        for key, row in keys.items()
        if key.split(b"/")[2:3] not in ([b"events"], [b"leases"])
    }


@pytest.mark.sweep
@pytest.mark.parametrize(
    "options",
    [
        {"seed": "été", "ip_families": ["IPv4", "IPv6"], "runtime": "cri-o"},
        {"etcd": 3, "apiservers": 2, "schedulers": 2, "controller_managers": 2},
        {"control_plane": "kubeadm", "runtime": "docker"},
        {"nodes": 42},
    ],
    ids=["dual-stack", "replicated", "kubeadm", "large"],
)
def test_an_opened_cluster_has_nothing_to_repair(options, reopen):
    c = Cluster(**{"nodes": 2, **options})
    c.add_image("slow", {"ports": [80], "startup": "90s"})
    c.apply(DEMO_SHOP)
    c.apply(WORKLOADS)
    c.kubectl("run crashing --image=busybox -- false")
    c.kubectl("run missing --image=nginx:none")
    c.kubectl("run cache --image=redis")
    c.kubectl("run web --image=nginx --port=80 --expose")
    c.kubectl("create job once --image=busybox -- echo migrated")
    c.run(115)
    c.kubectl("exec cache -- redis-cli set visits 7")
    c.kubectl("exec web -- sh -c 'echo été > /usr/share/nginx/html/index.html'")
    c.kubectl("exec web -- rm /etc/nginx/nginx.conf")
    events = len(c.trace)

    opened = reopen(check_round_trip(c, is_quiet=True))

    assert len(c.trace) == events
    assert opened.curl("keeper", "http://web/").body == "été\n"
    opened.run(15)
    assert lasting_objects(opened) == lasting_objects(c)
    assert opened.kubectl("exec keeper -- cat /data/log").split() == ["started"]
    assert opened.kubectl("logs keeper").split() == ["started"]
    assert opened.kubectl("logs job/once").split() == ["migrated"]
    assert opened.kubectl("exec cache -- redis-cli get visits").split() == ["7"]
    assert "Scheduled" in opened.kubectl("describe pod web")
    assert "keeper" in opened.kubectl("top pods")


def test_the_control_plane_works_at_once_and_reuses_no_uid(c, reopen):
    for round_ in range(3):
        c = reopen(c)
        c.kubectl(f"create deployment new-{round_} --image=nginx:1.27")
        assert c.run_until(f"deployment/new-{round_} condition=Available", timeout=3)
    uids = [row.value["metadata"]["uid"] for row in lasting_objects(c).values()]
    assert len(set(uids)) == len(uids)


@pytest.mark.parametrize("steps", [0, 5, 300])
@pytest.mark.parametrize("nodes", [1, 41])
def test_a_cluster_can_be_saved_while_it_boots(steps, nodes, reopen):
    c = Cluster(nodes=nodes)
    c.step(steps)
    assert reopen(c).run_until("deployment/coredns condition=Available", namespace="kube-system")


def test_a_file_always_opens_the_same_way_and_can_be_rewound(c, path):
    c.faults.stop_node("node-3")
    c.save(path)
    first, second = Cluster.open(path), Cluster.open(path)
    for cluster in (first, second):
        cluster.kubectl("scale deployment web --replicas=4")
        cluster.run(5)
    assert list(first.trace) == list(second.trace)
    assert list(first.fork(900).trace) == list(first.trace[:900])
    assert first.tell(1) == "You open a saved cluster."
    assert list(first.why("service/web")) == [first.trace[0]]


@pytest.mark.parametrize(
    "name",
    mark_others(
        ["architecture", "cluster", "dashboard", "etcd", "scheduler", "controllers", "timeline"],
        "sweep",
        keep=1,
    ),
)
def test_views_work_without_the_earlier_history(c, reopen, name):
    c.faults.stop_node("node-3")
    opened = reopen(c)
    view = getattr(views, name)(opened)
    before = repr(view)
    opened.kubectl("scale deployment web --replicas=3")
    for _ in range(5):
        view.step()
    assert repr(view) != before


def test_services_and_dns_work_while_the_control_plane_is_down(c, reopen):
    c.faults.stop("etcd")
    c.faults.stop("apiserver")
    opened = reopen(reopen(c))
    assert opened.curl("me", "http://web/").status == 200
    assert opened.request("GET", "/api/v1/pods").status == 503


def test_the_rules_of_a_stopped_proxy_stay_stale(c, reopen):
    proxy = f"kube-proxy/{c.get('pod/me')['spec']['nodeName']}"
    c.faults.stop(proxy)
    c.kubectl("expose deployment web --port=80 --name=later")
    c.settle()
    opened = reopen(reopen(c))
    assert opened.curl("me", "http://web/").status == 200
    assert opened.curl("me", "http://later/").error
    opened.faults.start(proxy)
    opened.settle()
    assert opened.curl("me", "http://later/").status == 200


def test_faults_of_disks_links_and_clocks_stay_in_effect(reopen):
    c = Cluster(nodes=2, etcd=3, dns=False)
    c.settle()
    c.faults.fill_disk("node-1")
    c.faults.take_pids("node-2")
    c.faults.set_latency("scheduler", "apiserver", 0.3)
    c.faults.drop("etcd-2", "etcd-3", 0.1, delay=0.01)
    c.faults.set_clock("etcd-3", 0.5)
    c.run(15)
    opened = reopen(c)
    opened.run(15)
    assert lasting_objects(opened) == lasting_objects(c)
    assert opened.world.links.overrides == c.world.links.overrides
    for name in ("etcd-2", "etcd-3"):
        one, other = opened.world.components[name], c.world.components[name]
        assert (one.noise, one.clock_rate) == (other.noise, other.clock_rate)


def test_a_broken_kubeadm_cluster_can_be_repaired_after_opening(reopen):
    c = boot("kubeadm", "plain").fork()
    spare = c.add_machine()
    c.shell("node-1", "systemctl stop kubelet")
    manifest = "/etc/kubernetes/manifests/kube-scheduler.yaml"
    c.shell("control-plane", f"sed -i s/--leader-elect/--leader-typo/ {manifest}")
    c.run(70)
    opened = reopen(c)
    opened.kubectl("run new --image=nginx")
    opened.run(20)
    assert "NotReady" in opened.kubectl("get node node-1")
    assert "Pending" in opened.kubectl("get pod new")
    opened.shell("node-1", "systemctl start kubelet")
    opened.shell("control-plane", f"sed -i s/--leader-typo/--leader-elect/ {manifest}")
    opened.shell(spare, opened.shell("control-plane", "kubeadm token create --print-join-command"))
    for name in ("pod/new", "node/node-1", f"node/{spare}"):
        assert opened.run_until(f"{name} condition=Ready")


def test_loads_schedulers_metrics_and_the_namespace_are_kept(c, reopen):
    c.load.start("http://web/", rps=20, source="me", keepalive=True)
    c.load.start("http://web/", rps=lambda seconds: 5, name="varying")
    c.scheduler.add("batch")
    c.set_metric("deployment/web", "queue", 3)
    c.etcd.put(b"\xff", b"\x00\xfe")
    c.kubectl("config set-context --current --namespace=kube-system")
    opened = reopen(c)
    opened.kubectl("""run job --image=nginx --overrides='{"spec":{"schedulerName":"batch"}}'""")
    opened.run(10)
    assert opened.get("pod", "job", "kube-system")["status"]["phase"] == "Running"
    assert opened.load.running == ["default", "varying"]
    assert opened.load.stats().requests > 150
    assert opened.request("GET", "/apis/custom.metrics.k8s.io/v1beta1").ok
    assert lasting_objects(opened)[b"\xff"].value == b"\x00\xfe"


@pytest.mark.sweep
def test_the_terminal_keeps_its_files_images_and_clusters(c, reopen):
    c.terminal("""
mkdir site && cd site && echo Menu > index.html && chmod 600 index.html && ln -s index.html link
printf 'FROM nginx\\nCOPY index.html /usr/share/nginx/html/\\n' > Dockerfile
docker build -q -t menu:dev .
minikube start --addons ingress && minikube image load menu:dev
kubectl run menu --image=menu:dev --port=80 --expose
kubectl create ingress menu --class=nginx --rule='/*=menu:80'
sleep 30
""")
    script = "ls -l; cat link; docker images -q; kubectl get nodes -o name; curl -s $(minikube ip)"
    expected = c.terminal(script)
    assert expected.count("Menu") == 2
    assert reopen(c).terminal(script) == expected


def test_python_apps_run_only_with_consent(c, reopen, tmp_path, capsys):
    (tmp_path / "app.py").write_text(APP)
    (tmp_path / "Dockerfile").write_text("FROM python:3.12\nCOPY app.py /\nCMD python /app.py\n")
    c.build_image("answer:1", tmp_path)
    c.kubectl("create deployment answer --image=answer:1 --port=80")
    c.kubectl("expose deployment answer")
    c.settle()
    opened = reopen(c)
    assert "allow_code=True" in capsys.readouterr().err
    for _ in range(2):
        assert "allow_code=True" in opened.curl("me", "http://answer/").body
        assert "allow_code=True" in opened.kubectl("logs deployment/answer")
        opened.kubectl("rollout restart deployment answer")
        opened.settle()
    assert reopen(opened, allow_code=True).curl("me", "http://answer/").body == "42"


def test_the_report_names_the_classes_that_are_left_out(c, path):
    class Mine:
        kinds = ("ConfigMap",)

        def start(self, process): ...
        def reconcile(self, *args): ...
        def score(self, cycle, node):
            return 0

    assert c.save(path).not_saved == ()
    c.add_image("mine", Mine)
    c.add_plugin(Mine)
    c.add_operator("mine", Mine)
    c.replace("store", next(one for one in vars(store).values() if isinstance(one, type)))
    c.kubectl("create configmap late")
    report = str(c.save(path))
    for method in ("add_image", "add_plugin", "add_operator", "replace"):
        assert f"call {method} again" in report
    assert Cluster.open(path).get("configmap/late") == c.get("configmap/late")


def test_an_imported_cluster_keeps_its_objects_and_disks(c, reopen):
    copy = Cluster.from_dump(str(c.kubectl("get nodes,all,ns,endpointslices -A -o yaml")))
    copy.settle()
    copy.shell("node-1", "echo mine > /root/notes")
    copy.add_nodes()
    copy.settle()
    opened = reopen(copy)
    opened.run(60)
    assert opened.list("Pod") == copy.list("Pod")
    assert opened.shell("node-1", "cat /root/notes").split() == ["mine"]
    assert opened.imported.facts == copy.imported.facts
    assert opened.curl("me", "http://web/").status == 200


def test_the_tokens_in_a_file_do_not_open_the_served_cluster(c, path):
    secret = token_stamps.SECRETS[c.world] = b"secret"
    token = c.kubectl("create token default").strip()
    c.kubectl(f"create secret generic copy --from-literal=token={token}")
    c.write_file("node-1", "/root/token", token)
    assert token_stamps.is_stamped(secret, token)
    c.save(path)
    document = gzip.decompress(path.read_bytes())
    restored = token_stamps.restore_stamps(document, secret, 0)
    for form in (token.encode(), base64.b64encode(token.encode())):
        assert form not in document
        assert form in restored
    opened = Cluster.open(path)
    token = opened.shell("node-1", "cat /root/token").strip()
    assert not token_stamps.is_stamped(secret, token)
    assert "serviceaccount" in opened.terminal(f"kubectl auth whoami --token={token}")


@pytest.mark.sweep
def test_a_pod_under_load_is_never_reported_as_idle(tmp_path):
    c = apps.web(nodes=1)
    apps.measure(c, 35, rps=100)
    opened = Cluster.open(c.save(tmp_path / "busy.kubelab").path)
    with pytest.raises(KubectlError, match="not available"):
        apps.top(opened)
    opened.run(15)
    assert apps.top(opened) == pytest.approx(apps.top(c), rel=0.15)


def test_an_opened_cluster_counts_time_from_the_same_moment_as_its_views(tmp_path):
    c = Cluster(nodes=1)
    c.run(100)
    c.save(tmp_path / "c.kubelab")
    opened = Cluster.open(tmp_path / "c.kubelab")
    opened.run(7)
    assert "t+7.250 s" in repr(opened)
    assert "t+00:07.250" in str(views.architecture(opened).state()["head"])
