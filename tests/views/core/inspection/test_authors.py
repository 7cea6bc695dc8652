"""Stories in which the author of a value is known beforehand."""

import json

import pytest

from kubelab import Cluster, views
from kubelab.api.objects import key_of
from kubelab.etcd import EtcdCluster
from kubelab.learn.packs import packs
from kubelab.learn.packs.playing.stage import Stage
from tests.support.boots import fork_settled
from tests.support.page import Page
from tests.support.yaml_panel import Panel, open_panel
from tests.views.api_server_view.cells import CRD, PIZZA
from tests.views.core.inspection.mutators import add_limits, add_policy, add_webhook

pytestmark = pytest.mark.slow
WEB = "Deployment", "default/web"
IMAGE = "spec", "containers", 0, "image"
POD_SPEC = {"containers": [{"name": "app", "image": "nginx:1.26"}]}
CLAIM_SPEC = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
TEMPLATE = {"metadata": {"labels": {"app": "db"}}, "spec": POD_SPEC}


def build(api_version, kind, name, **spec):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def build_workload(kind, **spec):
    selector = {"matchLabels": {"app": "db"}}
    return build("apps/v1", kind, "db", selector=selector, template=TEMPLATE, **spec)


def run(c, *commands):
    for command in commands:
        c.kubectl(command)
        c.settle()
    return c


def open_pod(c, selector="app=web"):
    name = c.list("Pod", selector=selector)[0]["metadata"]["name"]
    return open_panel(c, "Pod", f"default/{name}")


@pytest.fixture
def c():
    return run(fork_settled(2), "create deployment web --image=nginx:1.26")


def test_a_pod_is_written_by_every_component(c):
    add_limits(c)
    panel = open_pod(run(c, "rollout restart deployment web", "label pod -l app=web tier=front"))
    node = panel.find("spec", "nodeName")["text"].split()[-1]
    expected = {
        IMAGE: "You, in Deployment web",
        ("metadata", "labels", "tier"): "You",
        ("metadata", "name"): "API server, from generateName",
        ("metadata", "uid"): "API server",
        ("metadata", "resourceVersion"): "API server, from etcd",
        ("metadata", "ownerReferences", 0, "kind"): "ReplicaSet controller",
        ("spec", "dnsPolicy"): "Default, in Deployment web",
        ("spec", "enableServiceLinks"): "Default",
        (*IMAGE[:3], "resources", "limits", "memory"): "LimitRange small",
        ("spec", "tolerations", 1, "key"): "DefaultTolerationSeconds plugin",
        ("spec", "nodeName"): "Scheduler",
        ("status", "podIP"): f"Reported by the kubelet on {node}",
    }
    assert {path: panel.name_author(*path) for path in expected} == expected
    assert panel.content["headline"].startswith("You wrote 5 of this pod's ")
    folded = [one["text"].split()[0] for one in panel.content["folds"]]
    assert "tolerations:" in folded and "containers:" not in folded
    assert "The scheduler assigns" in panel.click("spec", "nodeName")["why"]
    assert "Its IP address is" in panel.click("status", "podIP")["why"]
    name = panel.page.head["selected"]["name"].partition("/")[2]
    assert panel.content["yaml"].strip() == c.kubectl(f"get pod {name} -o yaml").strip()


def test_the_api_server_marks_a_bound_pod_as_scheduled(c):
    conditions = c.list("Pod", "default")[0]["status"]["conditions"]
    at = [one["type"] for one in conditions].index("PodScheduled")
    assert open_pod(c).name_author("status", "conditions", at, "status") == "API server"


def test_a_refusal_of_a_workloads_pods_is_summed_up(c):
    assert open_panel(c, *WEB).page.head["selected"]["rows"] == []
    c.kubectl("create quota few --hard=pods=1")
    c.run(5)
    c.kubectl("scale deployment web --replicas=2")
    c.run(5)
    rows = dict(open_panel(c, *WEB).page.head["selected"]["rows"])
    assert rows["refused"].startswith("exceeded quota: few")


def test_the_yaml_is_sent_only_while_it_is_open(c):
    page = Page(views.architecture(c).select(*WEB))
    assert "yaml" not in page.head and "apiVersion" not in json.dumps(page.head["selected"])
    assert "yaml" in page.ask("open", name="yaml", open=True)["update"]["head"]
    assert "yaml" not in page.ask("open", name="yaml", open=False)["update"]["head"]


def test_a_copied_value_leads_to_its_owner_and_its_chapter(c):
    panel = open_pod(run(c, "scale deployment web --replicas=2"))
    head = panel.show_step(*IMAGE)
    assert head["selected"]["title"] == "Deployment web" and head["mode"] == "past"
    assert head["sentence"]["what"].startswith("You create Deployment web")
    assert panel.content["explained"]["id"] == panel.find("spec", "template", *IMAGE)["id"]
    assert panel.find("spec", "replicas")["text"] == "  replicas: 1"


@pytest.mark.parametrize(
    ("field", "sender"), [("priority", "The ReplicaSet"), ("dnsPolicy", "You")]
)
def test_only_the_workbench_leads_into_the_api_server(c, field, sender):
    alone = open_pod(c)
    assert not alone.click("spec", field)["request"]
    panel = Panel(views.dashboard(c).select("Pod", alone.page.head["selected"]["name"]))
    assert not panel.click("spec", "nodeName")["request"]
    panel.page.ask("look_inside", request=panel.click("spec", field)["request"])
    assert panel.page.head["tab"] == "api_server"
    assert panel.page.head["sentence"]["what"].startswith(sender)


def test_a_step_marks_what_it_has_changed_and_removed(c):
    run(c, "label deployment web old=yes")
    panel = Panel(views.dashboard(c).select(*WEB))
    patch = {"metadata": {"labels": {"old": None, "fresh": "x"}}, "spec": {"replicas": 3}}
    panel.page.ask("type", kind="feed", text=f"kubectl patch deploy web -p '{json.dumps(patch)}'\n")
    panel.page.select(*WEB)
    changes = {"fresh: x": "new", "replicas: 3": "was 1", "generation: 2": "was 1"}
    assert panel.list_changes() == changes
    assert panel.content["notes"] == ['This step removed metadata.labels.old: "yes"']
    panel.page.ask("finish")
    assert panel.list_changes() == {}


def test_replicas_that_an_autoscaler_has_set(c):
    c.kubectl("autoscale deployment web --min=2 --max=3 --cpu=50%")
    c.run(30)
    panel = open_panel(c, *WEB)
    assert panel.name_author("spec", "replicas") == "Horizontal pod autoscaler"
    assert panel.name_author("metadata", "generation") == "API server"


def test_a_sidecar_from_a_webhook(c):
    add_webhook(c)
    panel = open_pod(run(c, "rollout restart deployment web"))
    assert panel.find(*IMAGE)["text"].endswith("redis")
    assert panel.name_author(*IMAGE) == "Webhook inject.mesh.example"
    assert panel.name_author(*IMAGE[:3], "imagePullPolicy") == "Default"
    assert panel.name_author("spec", "containers", 1, "image") == "You, in Deployment web"
    overwritten = "spec", "terminationGracePeriodSeconds"
    assert panel.name_author(*overwritten) == "Webhook inject.mesh.example"


def test_a_service_and_its_endpoints(c):
    panel = open_panel(run(c, "expose deploy web --port=80 --type=NodePort"), "Service", WEB[1])
    assert panel.name_author("spec", "clusterIP") == "API server's allocator"
    edit = [{"op": "replace", "path": "/spec/ports/0/port", "value": 81}]
    run(c, f"patch service web --type=json -p '{json.dumps(edit)}'")
    panel = open_panel(c, "Service", WEB[1])
    assert panel.name_author("spec", "ports", 0, "port") == "You"
    assert panel.name_author("spec", "ports", 0, "nodePort") == "API server's allocator"
    address = c.get("service/web")["spec"]["clusterIP"]
    assert open_panel(c, "key", f"/registry/ipaddresses/{address}").list_authors() == {"API server"}
    (one,) = c.list("EndpointSlice", selector="kubernetes.io/service-name=web")
    panel = open_panel(c, "EndpointSlice", f"default/{one['metadata']['name']}")
    address = "endpoints", 0, "addresses", 0
    assert panel.name_author(*address) == "Stored by the EndpointSlice controller"
    assert "admission may have added it" in panel.click(*address)["how"]
    assert panel.name_author("metadata", "uid") == "API server"


def test_the_taints_of_a_node_without_power(c):
    c.kubectl("taint node node-1 team=a:PreferNoSchedule")
    c.faults.stop_node("node-1")
    c.run(70)
    panel = open_panel(c, "Node", "node-1")
    taints = enumerate(c.get("node/node-1")["spec"]["taints"])
    assert {one["key"]: panel.name_author("spec", "taints", at, "key") for at, one in taints} == {
        "team": "You",
        "node.kubernetes.io/unreachable": "Stored by the node controller",
    }


def test_your_own_claim_and_a_stateful_sets(c):
    c.apply(build("v1", "PersistentVolumeClaim", "mine", **CLAIM_SPEC))
    claims = [{"metadata": {"name": "data"}, "spec": CLAIM_SPEC}]
    c.apply(build_workload("StatefulSet", volumeClaimTemplates=claims))
    c.settle()
    mine = open_panel(c, "PersistentVolumeClaim", "default/mine")
    size, storage_class = ("spec", "resources", "requests", "storage"), ("spec", "storageClassName")
    assert mine.name_author(*size) == "You"
    assert mine.name_author(*storage_class) == "StorageClass standard"
    assert mine.name_author("metadata", "finalizers", 0) == "StorageObjectInUseProtection plugin"
    theirs = open_panel(c, "PersistentVolumeClaim", "default/data-db-0")
    assert theirs.name_author(*size) == "You, in StatefulSet db"
    for path in (storage_class, ("metadata", "finalizers", 0), ("spec", "volumeMode")):
        assert theirs.name_author(*path) == mine.name_author(*path)


def test_what_controllers_build_from_templates_has_exact_authors(c):
    request = {"name": "gpu", "exactly": {"deviceClassName": "gpu.example.com"}}
    devices = {"devices": {"requests": [request]}}
    c.apply(build("resource.k8s.io/v1", "ResourceClaimTemplate", "gpu", spec=devices))
    claims = [{"name": "gpu", "resourceClaimTemplateName": "gpu"}]
    c.apply(build("v1", "Pod", "trainer", resourceClaims=claims, **POD_SPEC))
    volumes = [{"name": "tmp", "ephemeral": {"volumeClaimTemplate": {"spec": CLAIM_SPEC}}}]
    c.apply(build("v1", "Pod", "scratch", volumes=volumes, **POD_SPEC))
    c.kubectl("create cronjob tick --image=busybox --schedule='* * * * *' -- true")
    c.run_until(lambda c: c.list("Job"))
    finalizer = ("metadata", "finalizers", 0), "StorageObjectInUseProtection plugin"
    device = "spec", "devices", "requests", 0, "exactly", "deviceClassName"
    expected = {
        "ReplicaSet": (("spec", "replicas"), "Deployment controller"),
        "Job": (("spec", "backoffLimit"), "Default"),
        "PersistentVolumeClaim": finalizer,
        "PersistentVolume": finalizer,
        "ResourceClaim": (device, "You, in ResourceClaimTemplate gpu"),
    }
    senders = []
    for kind, (path, author) in expected.items():
        (obj,) = (one for one in c.list(kind) if one["metadata"].get("namespace") != "kube-system")
        assert open_panel(c, kind, key_of(obj)).name_author(*path) == author
        view = views.api_server(c, f"{kind.lower()}/{obj['metadata']['name']}").replay()
        senders.append(Page(view).head["sentence"]["what"].partition(" sends a POST")[0])
    assert senders == [
        "The Deployment controller",
        "The CronJob controller",
        "The ephemeral volume controller",
        "The volume provisioner",
        "The resource claim controller",
    ]


def test_a_pod_below_a_partition_has_its_values_from_the_earlier_template(c):
    c.apply(build_workload("StatefulSet", updateStrategy={"rollingUpdate": {"partition": 1}}))
    c.settle()
    panel = open_pod(run(c, "set image statefulset db app=nginx:1.27", "delete pod db-0"), "app=db")
    assert panel.find(*IMAGE)["text"].endswith("1.26")
    assert panel.name_author(*IMAGE) == "You, in StatefulSet db"


def test_the_templates_of_other_workloads(c):
    c.apply(build_workload("DaemonSet"))
    job = {"spec": {"template": {"spec": {**POD_SPEC, "restartPolicy": "Never"}}}}
    c.apply(build("batch/v1", "CronJob", "tick", schedule="* * * * *", jobTemplate=job))
    volume = {"name": "tmp", "ephemeral": {"volumeClaimTemplate": {"spec": CLAIM_SPEC}}}
    c.apply(build("v1", "Pod", "scratch", volumes=[volume], **POD_SPEC))
    c.run(65)
    daemon = open_pod(c, "app=db")
    assert daemon.name_author(*IMAGE) == "You, in DaemonSet db"
    assert daemon.name_author("spec", "tolerations", 0, "key") == "DaemonSet controller"
    assert open_pod(c, "job-name").name_author(*IMAGE) == "You, in CronJob tick"
    claim = open_panel(c, "PersistentVolumeClaim", "default/scratch-tmp")
    assert claim.name_author("spec", "accessModes", 0) == "You, in Pod scratch"


def test_a_value_that_was_changed_back_belongs_to_the_last_write(c):
    patch = """patch deployment web -p '{"spec": {"revisionHistoryLimit": %d}}'"""
    path = "spec", "revisionHistoryLimit"
    assert open_panel(c, *WEB).name_author(*path) == "Default"
    revision = run(c, patch % 3).kubectl(patch % 10 + " -o jsonpath={.metadata.resourceVersion}")
    panel = open_panel(c, *WEB)
    assert panel.name_author(*path) == "You"
    assert panel.click(*path)["when"].endswith(f"revision {revision}")


def test_a_pod_after_a_rollback_has_the_image_of_the_first_template(c):
    first = open_pod(c).click(*IMAGE)
    panel = open_pod(run(c, "set image deploy web nginx=nginx:1.27", "rollout undo deploy web"))
    assert panel.name_author(*IMAGE) == "You, in Deployment web"
    assert panel.click(*IMAGE) == first
    assert open_panel(c, *WEB).click("spec", "template", *IMAGE)["when"] != first["when"]


def test_compaction_loses_no_author(c):
    before = open_pod(c).content["lines"]
    c.etcd.compact(c.revision)
    assert open_pod(c).content["lines"] == before


def test_an_object_that_is_created_again_starts_afresh(c):
    run(c, "create service clusterip api --tcp=80 --clusterip=10.96.0.77", "delete service api")
    panel = open_panel(run(c, "create service clusterip api --tcp=80"), "Service", "default/api")
    assert panel.name_author("spec", "clusterIP") == "API server's allocator"


def test_a_custom_resource_and_the_learners_own_controller(c):
    class Baker:
        kinds = ("Pizza",)

        def reconcile(self, api, key):
            if "labels" not in (pizza := api.get("Pizza", key))["metadata"]:
                api.patch(pizza, {"metadata": {"labels": {"baked": "true"}}})

    c.apply(CRD)
    c.settle()
    c.apply(PIZZA % "")
    c.add_operator("baker", Baker)
    c.settle()
    panel = open_panel(c, "Pizza", "default/lunch")
    assert panel.name_author("spec", "size") == "Default"
    assert "CRD pizzas.food.example" in panel.click("spec", "size")["how"]
    assert panel.name_author("metadata", "labels", "baked") == "Stored by controller baker"


def test_a_history_that_is_too_long_is_not_guessed(c, monkeypatch):
    monkeypatch.setattr("kubelab.explain.records.versions.MAX_TRACED_VERSIONS", 2)
    panel = open_panel(run(c, "label deployment web a=1", "label deployment web b=2"), *WEB)
    assert panel.name_author("metadata", "labels", "a") == "Already there"
    assert panel.name_author("metadata", "labels", "b") == "You"


@pytest.mark.parametrize("way", ["reopened", "imported"])
def test_what_a_cluster_began_with_was_already_there(c, way, tmp_path):
    if way == "reopened":
        c.save(tmp_path / "saved.kubelab")
        c = Cluster.open(tmp_path / "saved.kubelab")
    else:
        c = Cluster.from_dump(str(c.kubectl("get nodes,all,ns -A -o yaml")))
    c.settle()
    panel = open_pod(c)
    assert panel.list_authors() == {"Already there"}
    assert "You" not in panel.content["headline"] and not panel.click(*IMAGE)["when"]
    panel = open_pod(run(c, "set env deployment web MODE=a"))
    assert panel.name_author(*IMAGE) == "Already there, in Deployment web"
    assert panel.name_author(*IMAGE[:3], "env", 0, "value") == "You, in Deployment web"


@pytest.mark.sweep
def test_a_restored_etcd_credits_no_later_write():
    c = run(fork_settled(2, control_plane="kubeadm"), "create deployment web --image=nginx")
    backup = "--cacert=ca.crt --cert=server.crt --key=server.key snapshot save /opt/backup.db"
    c.terminal(f'ssh control-plane "cd /etc/kubernetes/pki/etcd && etcdctl {backup}"')
    run(c, "scale deployment web --replicas=4")
    restore = "etcdutl snapshot restore /opt/backup.db --data-dir /var/lib/restored"
    switch = "sed -i 's#/var/lib/etcd#/var/lib/restored#' /etc/kubernetes/manifests/etcd.yaml"
    c.terminal(f'ssh control-plane "{restore} && {switch}"\nskip 2m')
    panel = open_panel(run(c, "label deployment web a=1"), *WEB)
    assert panel.find("spec", "replicas")["text"] == "  replicas: 1"
    assert panel.name_author("metadata", "labels", "a") == "You"
    assert panel.name_author("spec", "revisionHistoryLimit") in ("Default", "Already there")
    assert "scale" not in panel.click("spec", "replicas")["why"]


@pytest.mark.parametrize("in_exam", [False, True])
def test_a_task_credits_nothing_of_its_setup(in_exam):
    c = Stage(packs.load_item(*packs.resolve_location("cka/refused")), in_exam=in_exam).cluster
    for record in c.moment().keys("/registry/deployments/"):
        panel = open_panel(c, "key", record.key.decode())
        assert panel.list_authors() == {"Already there"} and not panel.list_changes()


def test_a_task_names_no_admission_object(c):
    add_policy(c)
    c.history.hides_causes, c.history.setup_end = True, len(c.trace)
    run(c, "run own --image=nginx", "rollout restart deployment web")
    assert open_pod(c, "run=own").name_author(*IMAGE) == "Admission"
    assert open_pod(c).name_author(*IMAGE) == "Stored by the ReplicaSet controller"


def test_a_secret_shows_no_earlier_value(c):
    run(c, "create secret generic db --from-literal=password=first --from-literal=gone=first")
    panel = Panel(views.dashboard(c))
    patch = json.dumps({"stringData": {"password": "second"}, "data": {"gone": None}})
    panel.page.ask("type", kind="feed", text=f"kubectl patch secret db -p '{patch}'\n")
    panel.page.select("Secret", "default/db")
    assert panel.list_changes() == {"password: c2Vjb25k": "changed"}
    assert panel.name_author("data", "password") == "You"
    panel.click("data", "password")
    assert not any(word in json.dumps(panel.content) for word in ("first", "Zmlyc3Q", "second"))


@pytest.mark.parametrize("value", [b"", b"blue", b"\xff\0", b"[1]", b'{"metadata": {"a": 1}}'])
def test_a_key_of_a_standalone_etcd(value):
    etcd = EtcdCluster(3)
    for one in (b"first", value):
        etcd.put(b"color", one)
    panel = open_panel(etcd, "key", "color")
    assert panel.list_authors() == {"You"}
    panel.page.ask("explain", line=panel.content["lines"][-1]["id"])
    assert panel.content["explained"]["when"].endswith("revision 3")


def test_a_damaged_object_keeps_the_authors_of_its_last_good_version(c):
    c.etcd.put(b"/registry/deployments/default/web", b"junk")
    assert open_panel(c, *WEB).name_author("spec", "revisionHistoryLimit") == "Default"
    assert open_panel(c, "key", "/registry/deployments/default/web").list_authors() == {"You"}


@pytest.mark.parametrize(
    "name", ["cluster", "scheduler", "etcd", "controllers", "owners", "kubelet", "api_server"]
)
def test_every_view_leads_to_the_step_that_wrote_a_value(c, name):
    pod = f"default/{c.list('Pod', 'default')[0]['metadata']['name']}"
    panel = Panel(getattr(views, name)(c).select("Pod", pod))
    panel.show_step("spec", "nodeName")
    assert panel.find("spec", "nodeName")["change"] == "new"
    assert panel.show_step(*IMAGE)["selected"]["title"] == "Deployment web"
    assert panel.name_author("spec", "template", *IMAGE) == "You"
