"""Each surface tells the findings of the checkup, and leads with the one that matters."""

import pytest

from kubelab import ApiError, views
from kubelab.addons.ingress import nginx
from tests.explain.checkup.test_findings import build_policy
from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow

LOOPBACK = "listens on port 8080 only at its loopback address"
API = "{ports: [80], routes: [{path: /, calls: [{url: 'tcp://store:6379'}]}]}"


def build(kind, name, spec, version="v1"):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def build_store(name="store", storage_class=None):
    container = {
        "name": "redis",
        "image": "redis:7",
        "args": ["--appendonly", "yes"],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    template = {
        "metadata": {"labels": {"app": name}},
        "spec": {"containers": [container], "volumes": volumes},
    }
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claim |= {"storageClassName": storage_class} if storage_class else {}
    spec = {"selector": {"matchLabels": {"app": name}}, "template": template}
    return [
        build("PersistentVolumeClaim", "data", claim),
        build("Deployment", name, spec, "apps/v1"),
        build("Service", name, {"selector": {"app": name}, "ports": [{"port": 6379}]}),
    ]


@pytest.fixture
def shop():
    """An API that calls its store for each request of a load."""
    c = fork_settled(nodes=2)
    c.add_image("team/api", API)
    c.apply(build_store())
    c.terminal("kubectl create deployment api --image=team/api:1")
    c.terminal("kubectl expose deployment api --port=80; settle")
    c.load.start("http://api/", rps=5)
    c.run(10)
    return c


def end(c, line="", view=views.architecture):
    c.terminal(line)
    return view(c).end().state()["head"]["sentence"]["text"]


@pytest.mark.sweep
def test_a_cause_outlasts_the_request_that_tests_it():
    c = fork_settled(nodes=2)
    c.kubectl("run client --image=curlimages/curl --command -- sleep infinity")
    c.kubectl("create deployment web --image=busybox -- httpd -f -p 127.0.0.1:8080")
    c.settle()
    assert LOOPBACK in end(c, "kubectl expose deployment web --port=80 --target-port=8080")
    c.terminal("kubectl exec client -- curl web")
    for view in (views.architecture, views.traffic, views.dns):
        assert LOOPBACK in end(c.fork(), view=view), view
    assert "Also, web-" in end(c, "kubectl create configmap notes")


def test_a_policy_that_selects_no_pod_outlasts_a_request_that_succeeds():
    c = fork_settled(nodes=2)
    c.kubectl("run client --image=curlimages/curl --command -- sleep infinity")
    c.terminal("kubectl create deployment shop --image=nginx; kubectl expose deploy shop --port=80")
    policy = build_policy("lock", "friend")
    policy["spec"]["podSelector"]["matchLabels"]["app"] = "shpo"
    c.apply(policy)
    c.settle()
    c.terminal("kubectl exec client -- curl shop")
    for view in (views.architecture, views.traffic):
        text = end(c.fork(), view=view)
        assert "HTTP 200" in text and "Also, NetworkPolicy lock selects app=shpo" in text
    assert "lock" not in end(c, "kubectl scale deploy shop --replicas=2", views.scheduler)


def test_a_kept_disk_does_not_displace_the_cause_of_an_outage(shop):
    text = end(shop, "kubectl scale deployment store --replicas=0")
    assert text.startswith("100% of the requests to api fail. store now has 0 pods instead of 1")
    assert "disk" not in text
    answer = shop.diagnose("service/api").text()
    assert "Deployment store is scaled to 0" in answer and "succeed" not in answer
    shop.run(20)
    text = end(shop, "kubectl scale deployment store --replicas=1")
    assert text.startswith("store now has 1 pod") and " failed in " in text


def test_a_harmless_rollout_does_not_displace_a_deleted_service(shop):
    text = end(shop, "kubectl delete service store; kubectl set env deployment/api MOOD=good")
    assert text.startswith("100% of the requests to api fail. Service store is deleted.")
    shop.run(15)
    assert "because Service store does not exist" in shop.diagnose().reasons[0]


def test_a_request_leads_to_the_workload_that_cannot_create_its_pods(shop):
    shop.terminal("kubectl create quota team --hard=pods=1; kubectl delete pod -l app=store")
    shop.run(20)
    (finding,) = shop.diagnose().reasons
    assert finding.startswith("100% of the requests to api fail") and "exceeded quota" in finding
    assert "no pod matches" not in shop.diagnose("service/api").text()


def test_a_diagnosis_does_not_call_an_unanswered_request_a_success(shop):
    shop.load.stop()
    rules = [{"ports": [{"port": 6379}, {"port": 53}]}]
    spec = {"podSelector": {"matchLabels": {"app": "api"}}, "policyTypes": ["Egress"]}
    shop.apply(build("NetworkPolicy", "out", spec | {"egress": rules}, "networking.k8s.io/v1"))
    shop.run(5)
    answer = shop.diagnose("service/api")
    assert answer.state == "Degraded" and "succeed" not in answer.text()
    assert "NetworkPolicy out" in answer.text()


def test_a_block_that_a_policy_always_had_does_not_displace_a_new_harm(shop):
    policy = build_policy("lock", "api")
    policy["spec"]["podSelector"]["matchLabels"]["app"] = "store"
    shop.apply(policy)
    shop.kubectl("create deployment front --image=nginx")
    shop.load.stop()
    shop.settle()
    policy["spec"]["ingress"][0]["ports"] = [{"port": 6379}]
    shop.apply(policy)
    assert end(shop, "kubectl delete deployment api").startswith("Deployment api is gone")


def test_a_deleted_disk_leads_however_many_workloads_have_changed(shop):
    shop.load.stop()
    shop.terminal("kubectl exec deploy/store -- redis-cli set seats 90")
    shop.terminal("for n in a b c; do kubectl create deployment $n --image=nginx; done; settle")
    text = end(shop, "kubectl delete deployment,pvc --all")
    assert text.startswith("The disk of claim data is deleted")


def test_a_released_volume_is_named_for_a_claim_that_waits_for_its_pod():
    c = fork_settled(nodes=2)
    mode = {"accessModes": ["ReadWriteOnce"], "storageClassName": "local"}
    volume = {"capacity": {"storage": "1Gi"}, "hostPath": {"path": "/mnt/ssd"}, **mode}
    local = {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": {"name": "local"},
        "provisioner": "kubernetes.io/no-provisioner",
        "volumeBindingMode": "WaitForFirstConsumer",
    }
    c.apply([local, build("PersistentVolume", "ssd-1", volume), *build_store("db", "local")])
    c.terminal("settle; kubectl delete deployment/db pvc/data; settle")
    c.apply(build_store("db", "local"))
    assert "Volume ssd-1 is Released and still refers to its old claim" in end(c)
    assert "Released volume ssd-1" in c.diagnose("deployment/db").text()


def test_both_comparisons_begin_with_what_only_one_side_has(shop):
    def close(c):
        c.apply(build("NetworkPolicy", "shut", {"podSelector": {}}, "networking.k8s.io/v1"))

    outcome = shop.what_if(close, 20)
    assert outcome.has_effect and outcome.to_dict()["findings"] == list(outcome.findings)
    assert outcome.text().startswith("With the change, 100% of the requests to api fail, because")
    closed = outcome.cluster
    state = views.side_by_side(shop, closed).state()
    assert state["head"]["sentence"]["text"].startswith("Only in “What if”, 100% of the requests")
    assert "all fail" in state["picture"].svg()
    repair = closed.what_if(lambda c: c.kubectl("delete networkpolicy shut"), 20)
    assert repair.text().startswith("Only without the change, 100% of the requests to api fail")


def test_a_diagnosis_without_an_object_lists_the_findings_of_a_namespace():
    c = fork_settled(nodes=2)
    assert c.diagnose().says == "No problems found in the cluster."
    c.terminal("kubectl create namespace shop; kubectl run web -n shop --image=ngnix")
    c.terminal("kubectl create service clusterip spare --tcp=80; skip 30s")
    answer = c.diagnose()
    assert answer.says == "The cluster has 1 problem:" and "shop" in answer.reasons[0]
    assert answer.notes[0].startswith("This may be intended: Service spare has no endpoints")
    assert c.diagnose(namespace="default").state == "Healthy"
    with pytest.raises(ApiError, match="not found"):
        c.diagnose(namespace="shpo")


def test_a_slip_at_another_port_is_not_the_cause_of_a_failure():
    c = fork_settled(nodes=1)
    c.kubectl("run client --image=curlimages/curl --command -- sleep infinity")
    c.kubectl("create deployment web --image=nginx")
    ports = [{"name": "web", "port": 80}, {"name": "stats", "port": 9113, "targetPort": "stats"}]
    c.apply(build("Service", "web", {"selector": {"app": "web"}, "ports": ports}))
    c.settle()
    for url, is_cause in (("web/missing", False), ("web:9113", True)):
        text = end(c.fork(), f"kubectl exec client -- curl -f {url}")
        assert "stats" in text and ("Also, " in text) is not is_cause, text
    for url, cause in (("web/missing", "status 404"), ("web:81", "Service web has no port 81")):
        twin = c.fork()
        twin.load.start(f"http://{url}", rps=5)
        twin.run(12)
        assert twin.diagnose().reasons[0].endswith(cause)


def test_the_count_of_edits_does_not_displace_the_cause_of_an_outage(shop):
    store = build_store()[1]
    store["spec"]["replicas"] = 0
    shop.kubectl("set env deployment/api MOOD=good")
    shop.apply(store)
    text = end(shop)
    assert "store is scaled to 0" in text or "store now has 0 pods" in text


def test_the_rollout_of_another_app_does_not_explain_a_deleted_ingress(shop):
    shop.load.stop()
    shop.apply(nginx.MANIFEST)
    shop.kubectl("create ingress site --class=nginx --rule=shop.example.com/=api:80")
    shop.run(70)
    url = "http://ingress-nginx-controller.ingress-nginx/"
    shop.load.start(url, rps=5, headers={"Host": "shop.example.com"})
    shop.run(6)
    text = end(shop, "kubectl delete ingress site; kubectl set env deployment/api MOOD=good")
    assert "no rule matches" in text and "api now runs" not in text


def test_the_list_gives_no_all_clear_in_a_task(shop):
    shop.history.hides_causes = True
    shop.terminal("kubectl set selector service store app=stroe; skip 10s")
    text = shop.diagnose().text()
    assert "No problems" not in text and "intended" not in text and "app=store" not in text


def test_a_selector_without_labels_is_named():
    c = fork_settled(nodes=1)
    rule = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {}}
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [rule]}}
    c.kubectl("run first --image=nginx")
    c.settle()
    containers = [{"name": "web", "image": "nginx"}]
    c.apply(build("Pod", "second", {"affinity": affinity, "containers": containers}))
    c.settle()
    assert "(any pod by kubernetes.io/hostname)" in c.diagnose("second").text()


def test_the_port_of_a_proxy_is_not_looked_for_in_its_backend(shop):
    shop.load.stop()
    shop.apply(nginx.MANIFEST)
    shop.kubectl("create ingress site --class=nginx --rule=shop.example.com/=store:6379")
    shop.terminal("kubectl scale deployment store --replicas=0; skip 70s")
    url = "http://ingress-nginx-controller.ingress-nginx/"
    shop.load.start(url, rps=5, headers={"Host": "shop.example.com"})
    shop.run(6)
    assert "Deployment store is scaled to 0" in shop.diagnose().reasons[0]
