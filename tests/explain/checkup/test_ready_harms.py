"""The checkup finds the harms that leave every pod Ready, and only for as long as they last."""

import pytest

from kubelab import DEMO_SHOP, Cluster, views
from kubelab.addons.ingress import nginx
from kubelab.explain.checkup.findings import list_keys, run_checkup
from kubelab.explain.checkup.record import Harm
from kubelab.explain.health.problems import Problems
from kubelab.views.core.cursor import Cursor
from kubelab.views.dashboard_view.attention import list_problems
from tests.explain.checkup.ready_harms import APP, CASES, MOUNT, harm, start
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow


def list_findings(c, *harms):
    concerns = run_checkup(Problems(c))
    if harms:
        return [part for one in concerns for part in one.parts if part.harm in harms]
    return [one for one in concerns if not one.is_quiet]


@pytest.mark.parametrize("name", mark_others(CASES, "sweep", keep=["unmounted"]))
def test_a_harm_is_found_until_it_is_repaired(name):
    case = CASES[name]
    c = harm(case)
    (finding,) = [one for one in list_findings(c, case.harm) if not one.is_quiet]
    for phrase in case.phrases:
        assert phrase in finding.text

    attention = list_problems(c, Cursor(len(c.trace), len(c.trace)))
    assert any(finding.statement in one["text"] for one in attention)
    diagnosis = str(c.diagnose(case.subject))
    assert case.phrases[-1] in diagnosis
    assert "No problems found" not in diagnosis
    assert case.harm is not Harm.SLOW or "succeed" not in diagnosis
    ending = views.architecture(c.fork()).end().chapters[-1]
    assert ending.label != "Done"
    assert case.phrases[-1] in f"{ending.title}. {ending.why}"

    # Other pods in another fork have the same finding.
    twin = c.fork()
    twin.kubectl("delete pods --all --wait=false")
    twin.run(45)
    assert finding.key in list_keys(run_checkup(Problems(twin)))

    c.apply(APP)
    c.run(20)
    assert not list_findings(c)


def test_a_working_app_stays_quiet_through_restarts_and_scaling():
    c = start()
    for command in ("rollout restart deployment", "scale deploy/api --replicas=2"):
        c.kubectl(command)
        for _ in range(6):
            c.run(3)
            assert not list_findings(c, Harm.LOST_DATA, Harm.SLOW, Harm.DENIED, Harm.IDLE_RULE)


def test_a_probe_that_waits_for_the_cpu_leads_to_the_limit():
    c = start()
    c.load.start("http://api/", rps=30)
    c.kubectl("set resources deploy/api --limits=cpu=100m")
    c.run(20)
    assert c.run_until("deployment/api condition=Available=False", 60)
    cause = "container server has a CPU limit of 100m"
    assert cause in str(c.diagnose("deployment/api"))
    assert any(cause in one.text for one in list_findings(c))


def test_requests_that_time_out_on_a_busy_node_lead_to_the_missing_cpu_request():
    c = start()
    c.apply(APP.replace("resources: {limits: {cpu: 1000m}}", ""))
    c.run(15)
    c.apply("""
        {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: hog}, spec: {
          selector: {matchLabels: {app: hog}}, template: {metadata: {labels: {app: hog}}, spec: {
            containers: [{name: hog, image: polinux/stress, command: [stress, --cpu, "8"],
                          resources: {requests: {cpu: "3"}}}]}}}}""")
    c.run(25)
    assert any("container server has no CPU request" in one.text for one in list_findings(c))


def test_an_ingress_is_found_by_the_host_header_of_a_failing_load():
    c = start()
    c.apply(nginx.MANIFEST)
    c.kubectl("create ingress site --class=nginx --rule=shop.example.com/=api:80")
    c.run(70)
    url = "http://ingress-nginx-controller.ingress-nginx/items"
    c.load.start(url, rps=5, headers={"Host": "shop.example.com"})
    c.run(6)
    diagnosis = str(c.diagnose("ingress/site"))
    assert "no rule matches shop.example.com/items" in diagnosis
    assert "succeed" not in diagnosis

    c.kubectl("""patch ingress site -p '{"spec": {"rules": [{"host": "shop.example.com"}]}}'""")
    c.run(6)
    assert "no rule matches" in str(c.diagnose("ingress/site"))


def test_requests_that_were_always_slow_are_a_quiet_finding():
    c = start()
    c.load.stop()
    c.kubectl("set resources deploy/api --limits=cpu=100m")
    c.run(15)
    c.load.start("http://api/", rps=3, name="later")
    c.run(15)
    (finding,) = list_findings(c, Harm.SLOW)
    assert finding.is_quiet
    assert "CPU limit of 100m" in finding.text


def test_data_that_was_copied_to_another_claim_is_not_lost():
    c = start()
    c.apply("""
        {apiVersion: v1, kind: Pod, metadata: {name: copy}, spec: {
          restartPolicy: Never, nodeSelector: {kubernetes.io/hostname: node-1},
          volumes: [{name: a, persistentVolumeClaim: {claimName: data}},
                    {name: b, persistentVolumeClaim: {claimName: spare}}],
          containers: [{name: copy, image: busybox, command: [sh, -c, "cp -r /a/* /b"],
            volumeMounts: [{name: a, mountPath: /a}, {name: b, mountPath: /b}]}]}}""")
    c.run(15)
    c.apply(APP.replace("claimName: data", "claimName: spare"))
    c.run(15)
    assert "90" in c.kubectl("exec deploy/store -- redis-cli get seats")
    assert not list_findings(c, Harm.LOST_DATA)


def test_a_deleted_volume_is_a_quiet_finding_that_tells_forks_apart():
    c = start()
    c.kubectl("delete deploy/store pvc/data")
    c.apply(APP)
    c.run(20)
    (finding,) = list_findings(c, Harm.LOST_DATA)
    assert finding.is_quiet
    assert "has been deleted" in finding.text


def test_a_reopened_cluster_notices_a_later_loss(tmp_path):
    start().save(tmp_path / "app.kubelab")
    c = Cluster.open(tmp_path / "app.kubelab")
    c.run(5)
    assert not list_findings(c)
    c.apply(APP.replace(MOUNT, ""))
    c.run(15)
    assert list_findings(c, Harm.LOST_DATA)


@pytest.mark.sweep
def test_a_static_pod_that_keeps_its_volume_has_lost_nothing():
    c = fork_settled(nodes=1)
    manifest = """{apiVersion: v1, kind: Pod, metadata: {name: notes}, spec: {
      volumes: [{name: v, hostPath: {path: /srv/notes}}],
      containers: [{name: main, image: busybox, command: [sh, -c, "touch /v/a; sleep 999"],
                    volumeMounts: [{name: v, mountPath: /v}]}]}}"""
    c.terminal(f"ssh node-1\ncat > /etc/kubernetes/manifests/notes.yaml <<'END'\n{manifest}\nEND")
    c.run(30)
    assert c.get("Pod", "notes-node-1")["status"]["phase"] == "Running"
    assert not list_findings(c, Harm.LOST_DATA)


def test_a_deleted_account_is_named_but_a_typed_request_is_not():
    c = start()
    c.terminal("kubectl exec deploy/mailer -- kubectl get secrets")
    assert not list_findings(c, Harm.DENIED)
    c.kubectl("delete serviceaccount postman")
    c.run(35)
    (finding,) = list_findings(c, Harm.DENIED)
    assert "ServiceAccount postman has been deleted" in finding.text


def test_a_rule_about_an_app_that_is_not_deployed_is_no_slip():
    c = start()
    c.apply(APP.replace("'app': store", "app: billing").replace('"app": store', "app: ledger"))
    c.run(10)
    assert not list_findings(c)


def test_a_preference_for_a_label_that_no_node_resembles_is_no_slip():
    c = start()
    c.apply("""
        {apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {
          containers: [{name: web, image: nginx}],
          affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [
            {weight: 1, preference: {matchExpressions: [{key: disk, operator: Exists}]}}]}}}}""")
    assert not list_findings(c, Harm.IDLE_RULE)
    c.kubectl("label node node-1 dsik=ssd")
    assert list_findings(c, Harm.IDLE_RULE)


@pytest.mark.parametrize(
    ("name", "sentence"),
    [
        ("selector", "it selects app=stroe, and the pods have app=store."),
        ("topology", "no node has the label topology.kubernetes.io/zone."),
    ],
)
def test_the_scheduler_view_names_a_rule_without_effect(name, sentence):
    c = harm(CASES[name])
    (pod,) = [one for one in c.list("Pod") if one["metadata"]["name"].startswith("mailer")]
    view = views.scheduler(c, pod["metadata"]["name"])
    assert f"The anti-affinity has no effect: {sentence}" in " ".join(str(view).split())


def test_a_restart_of_the_demo_shop_has_only_quiet_findings():
    c = fork_settled(nodes=2)
    c.apply(DEMO_SHOP)
    c.settle()
    c.kubectl("rollout restart deployment")
    for _ in range(6):
        c.run(2)
        assert [one.text for one in list_findings(c)] == []


WRITERS = """
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {
  replicas: 2, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}},
  spec: {
    volumes: [{name: pages, hostPath: {path: /srv/pages}}],
    initContainers: [{name: write, image: busybox, command: [sh, -c, "echo hi > /out/index.html"],
                      volumeMounts: [{name: pages, mountPath: /out}]}],
    containers: [{name: web, image: nginx, volumeMounts: [{name: pages, mountPath: /www}]}]}}}}
"""


def test_a_pod_has_not_lost_the_files_of_its_sibling_on_another_node():
    c = fork_settled(nodes=2)
    c.apply(WRITERS)
    c.settle()
    assert len({pod["spec"]["nodeName"] for pod in c.list("Pod")}) == 2
    for node in ("node-1", "node-2"):
        twin = c.fork()
        twin.terminal(f"kubectl drain {node} --ignore-daemonsets; skip 20s")
        assert not list_findings(twin, Harm.LOST_DATA)


def test_moving_pages_to_the_document_root_loses_nothing_but_moving_them_away_does():
    served = WRITERS.replace("/www", "/usr/share/nginx/html")
    for first, second in ((WRITERS, served), (served, WRITERS)):
        c = fork_settled(nodes=1)
        for manifest in (first, second):
            c.apply(manifest)
            c.settle()
        assert bool(list_findings(c, Harm.LOST_DATA)) is (first is served)
