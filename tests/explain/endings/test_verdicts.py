"""A request has one verdict, and an ending says why requests have failed."""

import json
from functools import cache
from importlib.resources import files
from string import Template

import pytest

from kubelab import Cluster
from tests.explain.laws import verdicts
from tests.explain.laws.drawing import find_text_problems
from tests.explain.laws.length import check_length
from tests.support.endings import play_lines, press
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.stories import manifest, resource

SHOP = {"app": "shop", "replicas": 5, "port": 8080, "cpu": "100m", "memory": "64Mi"}
SHOP |= {"service_port": 80, "backend": "stock", "namespace": "depot", "backend_port": 2001}
NODE = "$(kubectl get pods -n depot -o jsonpath={.items[0].spec.nodeName})"
IMAGES = {"old": "busybox:1.28", "new": "busybox", "client": "nicolaka/netshoot"}
INGRESS = "kubectl create ingress web --class=nginx --rule='cafe.test/*=web:80'"


@cache
def boot():
    c = Cluster(nodes=3)
    c.apply(manifest("web", 1))
    c.kubectl("expose deployment web --port=80")
    c.kubectl("expose deployment web --name=bad --port=80 --target-port=81")
    c.kubectl("create service clusterip empty --clusterip=None")
    for name, image in IMAGES.items():
        c.kubectl(f"run {name} --image={image} -- sleep 9999")
    c.run(30)
    return c


@cache
def open_shop():
    """Return the project as it stands before its last part."""
    c = Cluster(nodes=3)
    c.kubectl("run client --image=curlimages/curl -- sleep 9999")
    for name in ("backend", "config", "service", "deployment-spread"):
        path = files("kubelab.learn") / f"core_lessons/project/solutions/{name}.yaml"
        c.apply(Template(path.read_text("utf-8")).safe_substitute(SHOP))
        c.settle()
    return c


@pytest.fixture
def c():
    return boot().fork()


def finish(c, *lines):
    page = play_lines(c, *lines)
    assert not list(check_length(c, page.live.view.position.chapter, page.head["sentence"]["why"]))
    return page


def tell(c, *lines):
    return finish(c, *lines).head["sentence"]["text"]


def apply(obj):
    return f"echo '{json.dumps(obj)}' | kubectl apply -f -"


@pytest.mark.parametrize("pod", IMAGES)
def test_an_ending_agrees_with_what_the_command_prints(c, pod):
    assert verdicts.run(c.fork(), "true", pod)
    for command in verdicts.COMMANDS:
        if pod == "client" or command.startswith("nslookup"):
            assert not list(verdicts.check_typed(c, command, pod))


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("exec old -- nslookup nosuch", "no Service is named nosuch"),
        ("exec new -- nslookup empty", "no ready endpoints"),
        ("exec new -- wget -O- bad", "targetPort of Service bad is 81"),
        ("run t --rm -i --restart=Never --image=busybox -- wget -O- bad", "Service bad is 81"),
    ],
)
def test_the_ending_and_the_tab_give_the_same_cause(c, line, cause):
    page = finish(c, f"kubectl {line}")
    assert cause in page.head["sentence"]["text"]
    page.select("tab", "dns")
    assert cause in page.head["sentence"]["text"]


@pytest.mark.parametrize(
    ("fault", "headline", "cause"),
    [
        ("true", "gets HTTP 200", "comes from pod shop-"),
        ("kubectl scale deploy stock -n depot --replicas=0", "gets HTTP 502", "no ready endpoints"),
        (
            "echo '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: shut}, "
            "spec: {podSelector: {}}}' | kubectl apply -n depot -f -",
            "times out",
            "a NetworkPolicy drops",
        ),
    ],
)
def test_a_verdict_is_about_the_typed_request_and_follows_the_servers_call(fault, headline, cause):
    c = open_shop().fork()
    c.terminal(f"{fault}; skip 10s")
    page = finish(c, "kubectl exec client -- curl -m 2 shop/stock")
    verdict = f"The request to shop {headline}."
    assert page.head["sentence"]["what"] == verdict and cause in page.head["sentence"]["why"]
    page.select("tab", "dns")
    sentence = page.head["sentence"]
    lead = "The request fails, although " if headline == "times out" else ""
    assert sentence["what"].startswith(f"{lead}shop resolves to") and verdict in sentence["why"]
    assert fault == "true" or cause in sentence["why"]
    assert fault == "true" or cause in c.diagnose("pod/client").text()


def test_step_follows_a_request_past_the_servers_call_to_its_response():
    page = Page(open_shop().fork().show())
    page.select("tab", "dns")
    page.ask("type", kind="feed", text="kubectl exec client -- curl shop/stock")
    press(page, "replay")
    for _ in range(12):
        press(page, "step")
    assert page.head["is_over"]
    assert page.head["sentence"]["why"].endswith("The request to shop gets HTTP 200.")


@pytest.mark.parametrize("command", ["nc -z web 80", "ping -c 1 localhost"])
def test_a_connection_without_http_can_succeed(c, command):
    assert "gets a reply" in tell(c, f"kubectl exec client -- {command}")


@pytest.mark.parametrize("host", ["web", "localhost"])
def test_the_chapters_of_a_ping_name_no_port(c, host):
    page = finish(c, f"kubectl exec client -- ping -c 1 -W 1 {host}")
    text = " ".join(f"{one.title} {one.why}" for one in page.live.view.owner.chapters)
    assert host in text and "port 0" not in text and ":0" not in text


@pytest.mark.parametrize(("host", "has_failed"), [("web", False), ("web:81", True), ("wbe", True)])
def test_only_a_failed_request_is_labeled_as_one(c, host, has_failed):
    page = finish(c, f"kubectl exec client -- curl -m 2 {host}")
    assert (page.live.view.owner.chapters[-1].label == "Failed") == has_failed


def test_a_refused_file_takes_the_headline_from_an_unchanged_one(c):
    page = finish(
        c,
        "mkdir shop; kubectl run one --image=nginx --dry-run=client -o yaml > shop/pod.yaml",
        "kubectl apply -f shop/",
        "kubectl create deploy two --image=nginx --dry-run=client -o yaml > shop/deployment.yaml",
        "echo 'colour: red' >> shop/deployment.yaml; kubectl apply -f shop/",
    )
    text = page.head["sentence"]["text"]
    assert text.startswith("The API server refused your request") and "colour" in text


def test_a_ping_to_a_service_lacks_no_port(c):
    assert "a ping uses none" in tell(c, "kubectl exec client -- ping -c 1 -W 1 web")


def test_a_repair_names_the_wait_that_it_ends(c):
    app = manifest("api", 1, envFrom=[{"secretRef": {"name": "key"}}])
    text = tell(c, apply(app), "kubectl create secret generic key")
    assert "no longer stuck" in text and "Secret key" in text


def test_a_taint_is_told_for_the_app_that_it_keeps_away(c):
    c.terminal("kubectl taint node node-1 a=b:NoSchedule; skip 5s")
    pod = {"tolerations": [{"operator": "Exists"}]}
    pod["nodeSelector"] = {"kubernetes.io/hostname": "node-1"}
    c.apply([manifest("own", 1, pod=pod), manifest("api", 1)])
    assert any("For api, node-1 " in one.why for one in c.show().end().chapters)


def test_a_refused_login_is_a_failure(c):
    c.kubectl("run db --image=mysql:8 --env=MYSQL_ROOT_PASSWORD=a --port=3306 --expose")
    c.run(60)
    assert "Access denied" in tell(c, "kubectl exec db -- mysql -h db -uroot -pb -e 'select 1'")


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        (f"kubectl drain {NODE} --ignore-daemonsets --force; skip 20s", "lost its only endpoint"),
        ("kubectl set image deploy/stock -n depot '*=httpd:2.4'; skip 20s", "no readiness probe"),
        pytest.param(f"stop_node {NODE}", "lost its only endpoint", marks=pytest.mark.sweep),
    ],
)
def test_failed_requests_are_explained_one_service_further_on(line, cause):
    c = open_shop().fork()
    c.terminal("load http://shop/stock 20; skip 2s")
    page = finish(c, line)
    text, view = page.head["sentence"]["text"], page.live.view.owner
    assert cause in text and "Service depot/stock" in text
    assert "stuck" not in text and "targetPort" not in text
    picture = view.kind.draw(view.frame, 800)
    assert "flow/backend" in picture.keys and not list(find_text_problems(picture))


def test_an_ingress_is_unserved_only_if_curl_fails(c):
    both = f"kubectl create deployment api --image=nginx; {INGRESS}"
    assert "no ingress controller" in tell(c.fork(), both)
    c.terminal("minikube addons enable ingress; settle")
    assert "no ingress controller" not in tell(c, INGRESS)
    for seconds in (0, 90):
        c.run(seconds)
        assert "200 OK" in str(c.terminal("curl -sI cafe.test"))
        assert c.diagnose("ingress/web").state == "Healthy"


@pytest.mark.parametrize("period", mark_others([30, 10, 20, 45, 90], "sweep", keep=1))
def test_a_slow_liveness_probe_is_named(period):
    c, probe = Cluster(1, dns=False), {"exec": {"command": ["false"]}, "periodSeconds": period}
    c.settle()
    oven = manifest("oven", 1, image="busybox", command=["sleep", "9999"], livenessProbe=probe)
    assert "liveness probe" in tell(c, apply(oven))


def test_replacing_a_deployment_with_itself_undoes_nothing(c):
    line = apply(manifest("api", 1))
    text = tell(c, line, line.replace("apply", "replace"))
    assert text.partition(" Also, Service bad ")[0] == "Deployment api is unchanged."


def test_a_resumed_rollout_is_a_rollout(c):
    lines = ("rollout pause deploy web", "set image deploy web main=nginx:1.28")
    text = tell(c, *(f"kubectl {one}" for one in (*lines, "rollout resume deploy web")))
    assert text.startswith("web now runs nginx:1.28") and "lost" not in text


def test_a_service_that_selects_a_second_app_does_not_blame_its_port(c):
    text = tell(c, "kubectl run other --image=redis -l app=web")
    assert text.startswith("Service web selects the pods of Deployment web and pod other")


def test_a_policy_is_told_with_the_client_that_it_spares(c):
    c.kubectl("delete service bad empty")
    c.run(5)
    rule = {"from": [{"podSelector": {"matchLabels": {"run": "client"}}}]}
    spec = {"podSelector": {}, "ingress": [rule]}
    policy = resource("networking.k8s.io/v1", "NetworkPolicy", "few", spec=spec)
    assert tell(c.fork(), apply(policy)).startswith("Some pods can no longer reach Service web")
    c.curl("client", "http://web/")
    assert "Pod client can still reach Service web" in tell(c, apply(policy))


def test_older_problems_and_gaps_are_only_in_the_details(c):
    c.terminal("kubectl run typo --image=ngnix; skip 30s")
    sentence = finish(c, "kubectl scale deployment web --replicas=2").head["sentence"]
    for words in ("typo", "HTTP"):
        assert words in sentence["details"] and words not in sentence["text"]


def test_diagnose_calls_no_error_page_a_success(c):
    c.kubectl("exec deploy/web -- rm /usr/share/nginx/html/index.html")
    c.kubectl("delete service bad")
    for name in ("deployment/web", "service/web"):
        answer = c.diagnose(name)
        assert answer.state == "Degraded" and "status 403" in answer.text()


def test_diagnose_offers_no_new_volume_for_a_claim_that_names_one(c):
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    c.apply(resource("v1", "PersistentVolumeClaim", "shelf", spec=spec | {"volumeName": "gone"}))
    volume = {"name": "v", "persistentVolumeClaim": {"claimName": "shelf"}}
    c.apply(manifest("menu", 1, pod={"volumes": [volume]}))
    c.run(5)
    (remedy,) = c.diagnose("deployment/menu").parts[0].remedies
    for step in remedy.steps:
        step.carry_out(c)
    assert c.run_until("deployment/menu condition=Available", 60)


def test_a_lookup_names_the_flag_that_gave_the_pod_its_name_server():
    c = Cluster(1, control_plane="kubeadm")
    c.settle()
    c.shell("node-1", "echo KUBELET_EXTRA_ARGS=--cluster-dns=10.96.0.99 > /etc/default/kubelet")
    c.shell("node-1", "systemctl restart kubelet")
    c.terminal("kubectl run new --image=busybox -- sleep 9999; skip 20s")
    page = finish(c, "kubectl exec new -- nslookup kubernetes")
    for tab in ("map", "dns"):
        page.select("tab", tab)
        assert "--cluster-dns" in page.head["sentence"]["text"]


def test_only_an_ending_that_has_looked_ahead_says_stuck(c):
    line = "kubectl set resources deploy web --requests=cpu=100"
    assert "is stuck" in tell(c.fork(), line)
    c.load.start("http://web", rps=lambda seconds: 1)
    chapter = finish(c, line).live.view.position.chapter
    assert chapter.label == "Failing" and "is incomplete" in chapter.title


def test_a_stopped_loads_failures_are_explained_once(c):
    c.terminal("load http://bad 10; skip 5s")
    text = tell(c, "stop_load")
    assert "requests to bad failed" in text and "81" in text and "succeed" not in text
    assert "failed" not in tell(c, "kubectl create configmap a")


def test_a_forbidden_read_has_its_own_ending(c):
    text = tell(c, "kubectl create configmap a", "kubectl get deploy --as=ann")
    assert text.startswith("The API server refused") and 'in API group "apps"' in text


def test_one_missing_record_is_not_told_as_all_names(c):
    assert "resolve some names" in tell(c, "etcdctl del /registry/namespaces/default")


def test_a_wiped_registry_is_not_done(c):
    page = finish(c, "etcdctl del --prefix /registry/")
    assert page.live.view.position.chapter.label == "Settled"


def test_a_suggested_name_joins_no_other_apps_service(c):
    c.kubectl("run postgres --image=redis -l app=db")
    assert Page(c.show()).use("add-statefulset") == ""
    assert c.get("statefulset/db2")["spec"]["selector"]["matchLabels"] == {"app": "db2"}


def test_an_outage_with_stale_endpoints_is_not_told_as_brief(c):
    c.terminal("stop controller-manager; kubectl delete pod -l app=web; skip 5s")
    sentence = finish(c, "start controller-manager").head["sentence"]
    assert "and had none for" not in sentence["text"] + sentence["details"]


def test_an_earlier_jobs_failed_pods_are_only_in_the_details(c):
    c.terminal("kubectl create job old --image=busybox -- false; skip 12m")
    sentence = finish(c, "kubectl create configmap a").head["sentence"]
    assert "failed pods" in sentence["details"] and "failed" not in sentence["text"]


def test_a_broken_rollout_is_not_repaired_by_a_request_or_by_scaling_to_zero(c):
    c.terminal("kubectl set resources deploy web --requests=cpu=100; skip 5s")
    assert "deadline" not in tell(c, "kubectl exec client -- curl web")
    page = finish(c, "kubectl scale deploy web --replicas=0")
    assert "stuck" not in page.head["sentence"]["text"] + page.head["sentence"]["details"]
    reasons = " ".join(one.why for one in page.live.view.chapters)
    assert "wants 0 replicas" in reasons and reasons.count("wants 0 and has 1") == 2


@pytest.mark.parametrize(
    ("change", "host", "verdict"),
    [
        ("delete pod old --wait=false", "nosuch", "nosuch is not found"),
        ("delete pod old --wait=false", "web", "gets HTTP 200"),
        ("delete pod old --wait=false", "bad", "Service bad is 81"),
        ("create job nap --image=busybox -- sleep 20", "web:81", "has no port 81"),
    ],
)
def test_a_verdict_is_kept_when_an_earlier_change_finishes_after_it(c, change, host, verdict):
    c.kubectl(change)
    page = finish(c, f"kubectl exec client -- curl -m 3 {host}")
    assert verdict in page.head["sentence"]["text"]
    assert (page.live.view.owner.chapters[-1].label == "Failed") == (host != "web")


@pytest.mark.parametrize(
    ("repair", "result"),
    [
        ("add_node cpu=8", "web now runs 1 pod with the cpu request of 6"),
        ("kubectl rollout undo deploy web", "web is back to 1 pod"),
    ],
)
def test_a_stuck_rollout_goes_back_only_if_it_is_undone(c, repair, result):
    assert tell(c, "kubectl set resources deploy web --requests=cpu=6", repair).startswith(result)


def test_an_added_stateful_set_has_its_service_and_a_drain_names_the_cordon_once(c):
    page = Page(c.show())
    assert page.use("add-statefulset") == ""
    page.ask("finish")
    assert "names no Service" not in page.head["sentence"]["text"]
    assert c.get("service/db")["spec"]["clusterIP"] == "None"
    node = c.get("pod/db-0")["spec"]["nodeName"]
    sentence = finish(c, f"kubectl drain {node} --ignore-daemonsets --force").head["sentence"]
    assert (sentence["text"] + sentence["details"]).count(f"{node} is cordoned") == 1
