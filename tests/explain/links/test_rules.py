"""What counts as near, which end a remedy changes, and who may see a miss."""

import json

import pytest

from kubelab import views
from kubelab.addons.ingress import nginx
from kubelab.api.helpers.links.labels import compare_tolerations
from kubelab.api.helpers.links.nearness import is_near
from kubelab.api.helpers.links.record import End, Grade, Link, Miss
from kubelab.api.helpers.links.table import list_references, read_end
from kubelab.api.helpers.links.values import compare_volumes
from kubelab.api.helpers.tolerations import parse_taints
from kubelab.api.objects import freeze
from kubelab.explain.health.links.mends import list_mends
from kubelab.explain.health.problems import Problems
from kubelab.explain.story import get_story
from kubelab.views.dashboard_view.attention import list_problems
from tests.support.boots import fork_settled
from tests.support.endings import tell_ending


def run_pod(**spec):
    return f"kubectl run app --image=nginx --overrides='{json.dumps({'spec': spec})}'"


ON_SSD = run_pod(nodeSelector={"disk": "ssd"})


@pytest.mark.parametrize(
    ("one", "other", "expected"),
    [
        ("web", "wbe", True),
        ("ssd", "SSD", True),
        ("node1", "node-1", True),
        ("settings", "setings", True),
        ("ro-user", "or-user", True),
        ("ro-user", "rw-user", False),
        ("node-1", "node-2", False),
        ("db1", "db2", False),
        ("adservice", "cartservice", False),
        ("web", "web", False),
    ],
)
def test_near_words(one, other, expected):
    assert is_near(one, other) is is_near(other, one) is expected


def test_the_remedy_changes_what_the_user_changed_last():
    label = "kubectl label node node-1 disk=SSD"
    c = fork_settled(nodes=1)
    tell_ending(c, label, ON_SSD)
    first = c.scheduler.remedies("app")[0]
    assert first.words == "change ssd to SSD in pod app, which recreates the pod"
    assert first.nodes == ("node-1",)
    assert c.diagnose("app").remedies[0].words == first.words
    c = fork_settled(nodes=1)
    tell_ending(c, ON_SSD, label)
    assert c.scheduler.remedies("app")[0].words == "change SSD to ssd on node-1"


def test_an_empty_value_is_written_out():
    c = fork_settled(nodes=1)
    text = tell_ending(c, "kubectl label node node-1 edge=", run_pod(nodeSelector={"edge": "true"}))
    assert 'node-1 has edge=""' in text


def test_the_name_of_a_workload_leads_to_its_service():
    text = tell_ending(
        fork_settled(nodes=1),
        "kubectl create deployment api --image=nginx",
        "kubectl expose deployment api --port=80 --name=front",
        "kubectl run client --image=busybox -- sleep infinity",
        "kubectl exec client -- wget -T 2 -O- http://api",
    )
    assert "api, which is a Deployment, and its Service is front" in text


def test_a_weak_candidate_is_a_plain_fact():
    c = fork_settled(nodes=1)
    c.kubectl("create configmap options")
    mount = {"name": "app", "image": "nginx", "volumeMounts": [{"name": "a", "mountPath": "/a"}]}
    volume = {"name": "a", "configMap": {"name": "settings"}}
    text = tell_ending(c, run_pod(volumes=[volume], containers=[mount]))
    assert "has ConfigMap options, which nothing uses" in text
    assert "link/sign" not in views.architecture(c).picture().keys
    assert not c.diagnose("app").remedies


@pytest.mark.parametrize("in_task", [False, True])
def test_every_place_has_the_candidate_except_in_a_task(in_task):
    c = fork_settled(nodes=1)
    c.history.hides_causes = in_task
    ending = tell_ending(c, "kubectl label node node-1 disk=sdd", ON_SSD)
    view = views.architecture(c)
    attention = list_problems(c, view.cursor)[0]["text"]
    scheduler = views.scheduler(c).state()["head"]["sentence"]["text"]
    for text in (ending, attention, scheduler, c.diagnose("app").text()):
        assert ("node-1 has disk=sdd" in text) is not in_task, text
    assert ("link/sign" in view.picture().keys) is not in_task


DATABASE = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: db, image: nginx}]}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
"""
REPORT = """
apiVersion: batch/v1
kind: CronJob
metadata: {name: report}
spec:
  schedule: "* * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
          - {name: app, image: busybox, command: ["true"], envFrom: [{secretRef: {name: credz}}]}
"""


def get_mends(c):
    return get_story(c, len(c.trace)).list_chapters(c)[-1].ending.mends


def test_the_claim_of_a_statefulset_is_in_use():
    c = fork_settled(nodes=1)
    c.kubectl("create namespace shop")
    c.apply(DATABASE)
    c.settle()

    def mount(claim):
        return run_pod(volumes=[{"name": "a", "persistentVolumeClaim": {"claimName": claim}}])

    assert "only in shop" in tell_ending(c, mount("data-db-0"))
    assert not get_mends(c)
    text = tell_ending(c, f"{mount('photos')} -n shop")
    assert "photos does not exist" in text and "nothing uses" not in text


def test_the_remedy_for_a_cronjob_replaces_its_stuck_job():
    c = fork_settled(nodes=1)
    c.kubectl("create secret generic creds")
    c.apply(REPORT)
    c.run(70)
    remedy = c.diagnose("cronjob/report").parts[0].parts[0].remedies[0]
    assert remedy.words.endswith("in CronJob report, and delete its stuck Job")
    remedy(c)
    c.run(70)
    assert "Succeeded" in {one["status"]["phase"] for one in c.list("Pod", "default")}


@pytest.mark.parametrize(("effect", "value"), [("NoSchedule", "ml"), ("NoExecute", "ML")])
def test_a_remedy_evicts_no_pod(effect, value):
    c = fork_settled(nodes=1)
    pod = run_pod(tolerations=[{"key": "team", "value": "ml", "effect": "NoExecute"}])
    taint = f"kubectl taint node node-1 team={value}:{effect}"
    tell_ending(c, taint, pod, "kubectl label node node-1 changed=last")
    assert c.scheduler.remedies("app")[0].words.endswith("in pod app, which recreates the pod")


def test_a_default_toleration_is_no_slip():
    key = "node.kubernetes.io/not-ready"
    toleration = {"key": key, "operator": "Exists", "effect": "NoExecute"}
    pod = {"kind": "Pod", "spec": {"tolerations": [toleration]}}
    node = {"kind": "Node", "spec": {"taints": [{"key": key, "effect": "NoSchedule"}]}}
    assert compare_tolerations(pod, node, parse_taints(node["spec"]["taints"])[0], 0) is None


@pytest.mark.parametrize("quota", [2, 3])
def test_an_ending_offers_no_remedy_that_the_cluster_refuses(quota):
    c = fork_settled(nodes=1)
    container = {"name": "app", "image": "nginx", "envFrom": [{"configMapRef": {"name": "colors"}}]}
    text = tell_ending(
        c,
        f"kubectl create quota few --hard=configmaps={quota}",
        run_pod(containers=[container]),
        "kubectl create configmap colours",
    )
    assert "ConfigMap colours" in text
    assert ("Copy ConfigMap colours" in text) is (quota == 3)
    assert len(c.list("ConfigMap", "default")) == 2


def test_an_unknown_host_leads_to_the_nearest_ingress():
    c = fork_settled(nodes=1)
    c.apply(nginx.MANIFEST)
    c.settle()
    c.kubectl("create ingress web --class=nginx --rule=shop.local/*=web:80")
    text = tell_ending(c, "curl http://shpo.local")
    assert "to request shop.local instead, or change it to shpo.local in Ingress web?" in text


@pytest.mark.parametrize("attributes", [None, "gold"])
def test_a_volume_that_differs_in_a_second_field_is_no_slip(attributes):
    volume = {"capacity": {"storage": "1Gi"}, "storageClassName": "manual"}
    volume = {"metadata": {}, "spec": volume | {"volumeAttributesClassName": attributes}}
    claim = {"spec": {"resources": {"requests": {"storage": "1Gi"}}, "storageClassName": "manaul"}}
    volume, claim = freeze(volume), freeze(claim)
    assert bool(compare_volumes(claim, claim, ("spec",), [volume])) is not bool(attributes)


@pytest.mark.parametrize("policy", ["Retain", "Delete"])
def test_a_statefulset_is_not_recreated_if_its_claims_would_go_with_it(policy):
    spec = {"serviceName": "dbs", "persistentVolumeClaimRetentionPolicy": {"whenDeleted": policy}}
    owner = freeze({"kind": "StatefulSet", "metadata": {"name": "db"}, "spec": spec})
    wanted = read_end(owner, ("spec", "serviceName")).with_patch_to("db")
    miss = Miss(Link.SUBDOMAIN, wanted, End("the Service", ("name",), "db"), Grade.LIKELY)
    assert bool(list_mends(Problems(fork_settled(nodes=1)), miss)) is (policy == "Retain")


@pytest.mark.parametrize(("field", "kind"), [("configMap", "ConfigMap"), ("secret", "Secret")])
def test_a_projected_volume_names_its_sources_and_their_keys(field, kind):
    source = {field: {"name": "a", "items": [{"key": "b", "path": "c"}]}}
    volume = {"projected": {"sources": [source]}}
    pod = freeze({"kind": "Pod", "metadata": {"namespace": "shop"}, "spec": {"volumes": [volume]}})
    (reference,) = list_references(pod)
    assert (reference.kind, reference.key, reference.keys[0].value) == (kind, "shop/a", "b")
