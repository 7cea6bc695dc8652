"""A stage is titled by its result, and a lookup or a request ends in its answer."""

import json

import pytest

from kubelab import Cluster, views
from tests.views.browser.cast import pod
from tests.views.request_stories import (
    DNS,
    TRAFFIC,
    cluster_ip,
    look_up,
    look_up_with,
    request,
    run,
    shop,
    stopped,
)

pytestmark = pytest.mark.slow


def read_chapters(view):
    chapters = view.climb("chapter").chapters
    return {one.label: f"{one.title}. {one.why}".strip() for one in chapters}


def read_headline(view):
    sentence = view.state()["head"]["sentence"]
    return sentence["what"], sentence["why"]


def schedule(*commands, nodes=3, **spec):
    c = Cluster(nodes=nodes)
    c.settle()
    for command in commands:
        c.kubectl(command)
    c.settle()
    c.apply(pod("web", **spec))
    c.run(0.5)
    return views.scheduler(c, "web", by="chapter")


SSD = {"nodeSelector": {"disk": "ssd"}}
HUGE = {"container": {"resources": {"requests": {"cpu": "30"}}}}


def test_the_filter_stage_names_the_rejected_node_although_the_last_filter_rejects_none():
    view = schedule("label node node-2 node-3 disk=ssd", **SSD).replay().step()
    assert read_headline(view) == (
        "The filters reject node-1, which lacks disk=ssd.",
        "2 nodes are left.",
    )
    assert view.told.endswith("which lacks disk=ssd. 2 nodes are left.")


def test_the_score_stage_names_the_winner_and_what_decided():
    view = schedule("taint node node-1 node-3 busy=yes:PreferNoSchedule")
    chapters = read_chapters(view)
    assert chapters["Filter"].startswith("All 3 nodes pass the filters.")
    assert chapters["Score"].startswith("The scheduler picks node-2 for pod web.")
    assert (
        "TaintToleration (taints +300, free room −2). That plugin avoids the nodes with a Prefer"
        in chapters["Score"]
    )
    assert chapters["Bind"].startswith("The scheduler has bound web to node-2.")


def test_each_fault_stays_with_its_nodes():
    view = schedule("cordon node-1", "taint node node-2 gpu=yes:NoSchedule", nodes=4, **HUGE)
    assert read_chapters(view)["Filter"].startswith("The filters reject 4 nodes.")
    title, why = read_headline(view)
    assert title == "No node fits web, so it stays Pending."
    assert "node-1 is cordoned;" in why
    assert "node-2 has the untolerated taint gpu=yes:NoSchedule;" in why
    assert "node-3 and node-4 have no room for the requested 30 CPU even when empty" in why


def test_the_rejected_nodes_of_a_large_cluster_are_counted():
    chapters = read_chapters(schedule("label node node-7 disk=ssd", nodes=60, **SSD))
    assert chapters["Filter"] == "The filters reject 59 nodes, which lack disk=ssd. 1 node is left."


def test_a_pod_that_a_client_bound_was_waiting_for_its_own_scheduler(tmp_path):
    c = schedule(schedulerName="mine").cluster
    c.run(60)
    binding = {"apiVersion": "v1", "kind": "Binding", "metadata": {"name": "web"}}
    path = tmp_path / "binding.json"
    path.write_text(json.dumps(binding | {"target": {"kind": "Node", "name": "node-2"}}))
    c.kubectl(f"create -f {path.as_posix()}")
    c.run(5)
    assert views.scheduler(c, "web").told.endswith(
        "A client bound this pod to node-2: "
        "the pod was waiting for its own scheduler, mine. This was 65 s ago."
    )
    c.kubectl("delete pod web")
    c.settle()
    c.apply(pod("web", nodeName="node-1"))
    c.run(5)
    assert "already assigned to node-1" in views.scheduler(c, "web").state()["head"]["alt"]


def test_a_lookup_tells_each_query_and_ends_in_its_address():
    c = shop().fork()
    chapters = read_chapters(look_up(c, "web.default"))
    assert chapters["Query 1"].startswith("CoreDNS finds no Service named default in namespace")
    assert chapters["Query 2"].startswith("CoreDNS finds Service web in namespace default.")
    assert chapters["Result"].startswith(f"web.default resolves to {cluster_ip(c)}.")
    arrival = views.dns(c, "web.default").back().back()
    assert arrival.told.endswith(f"reaches pod client: CoreDNS answered {cluster_ip(c)}.")


def look_up_from_another_namespace(c, name):
    run(c, "create namespace shop")
    run(c, "run client -n shop --image=busybox -- sleep 9999")
    return look_up(c, name, pod="shop/client")


def test_a_service_in_another_namespace_is_found_by_its_full_name():
    c = shop().fork()
    assert read_headline(look_up_from_another_namespace(c, "web")) == (
        "web is not found, because it is in another namespace.",
        "This pod searches shop, and the Service is in default.",
    )
    output = c.kubectl("exec -n shop client -- nslookup web.default.svc.cluster.local")
    assert cluster_ip(c) in str(output)


def test_the_policy_that_is_suggested_for_the_host_network_works():
    title, why = read_headline(look_up_with(shop().fork(), "web", hostNetwork=True))
    assert title == "web is not found, because the pod does not use the cluster's DNS."
    assert "hostNetwork: true" in why and "ClusterFirstWithHostNet" in why
    view = look_up_with(shop().fork(), "web", hostNetwork=True, dnsPolicy="ClusterFirstWithHostNet")
    assert read_headline(view)[0].startswith("web resolves to 10.")


def expose(c, options):
    return request(run(c, f"expose deployment web --name=api {options}"), "http://api/")


def power_off_other_nodes(c):
    for node in sorted(
        {"node-1", "node-2", "node-3"} - {c.get("Pod", "client")["spec"]["nodeName"]}
    ):
        c.faults.stop_node(node)
    return c


def stop_proxy(c):
    return stopped(c, f"kube-proxy/{c.get('Pod', 'client')['spec']['nodeName']}")


# A story, a part of its last title, and a part of the line below that.
ENDINGS = {
    "headless": (DNS["headless"], "db.default resolves to 10.", "Service db is headless"),
    "alias": (DNS["external-name"], "resolves to 192.0.2.80", "an alias for example.com"),
    "hosts file": (DNS["hosts-file"], "resolves to 127.0.0.1", "/etc/hosts"),
    "no Service": (lambda c: look_up(c, "nope"), "no Service is named nope", ""),
    "no namespace": (lambda c: look_up(c, "web.prod"), "no namespace prod", "is in default"),
    "final dot": (
        lambda c: look_up(c, "web."),
        "its final dot turns off the search list",
        "web.default.svc",
    ),
    "no record": (lambda c: look_up(c, "web", "AAAA"), "exists, but has no AAAA record", ""),
    "no ready pod": (
        lambda c: look_up(run(c, "delete pod db-0 db-1 --now"), "db"),
        "Service db is headless and has no ready endpoints",
        "publishNotReadyAddresses",
    ),
    "own name server": (
        lambda c: look_up_with(c, "web", dnsPolicy="None", dnsConfig={"nameservers": ["10.9.9.9"]}),
        "10.9.9.9 does not respond",
        "dnsPolicy: None",
    ),
    "no CoreDNS": (DNS["no-pods"], "CoreDNS is down", "kube-dns has no ready endpoints"),
    "stopped CoreDNS": (DNS["stopped"], "CoreDNS is stopped", ""),
    "blocked query": (TRAFFIC["dns-blocked"], "a NetworkPolicy drops the query", "no-egress"),
    "dead node": (lambda c: look_up(power_off_other_nodes(c), "web"), "is powered off", "endpoint"),
    "no endpoints": (TRAFFIC["no-endpoints"], "no ready endpoints", "no pod matches app=typo"),
    "targetPort": (
        lambda c: expose(c, "--port=80 --target-port=81"),
        "is refused, because the targetPort of Service api is 81",
        "listens on 8080",
    ),
    "named targetPort": (lambda c: expose(c, "--port=80 --target-port=x"), "targetPort names", ""),
    "Service port": (lambda c: expose(c, "--port=81"), "has no port 80/TCP", "It has 81/TCP"),
    "closed port": (TRAFFIC["closed-port"], "db-0 does not listen on port 81", "listens on 80"),
    "policy": (TRAFFIC["ingress-policy"], "times out, because a NetworkPolicy", "deny-all"),
    "old rules": (TRAFFIC["stale"], "are out of date", "is stopped"),
    "missing rules": (lambda c: expose(stop_proxy(c), "--port=80"), "out of date", "is stopped"),
}


@pytest.mark.parametrize("name", ENDINGS)
def test_a_lookup_or_request_ends_in_its_answer_or_root_cause(name):
    story, title, why = ENDINGS[name]
    headline = read_headline(story(shop().fork()))
    assert title in headline[0] and why in headline[1], headline


@pytest.mark.parametrize(
    ("command", "cause"),
    [
        ("delete service web", "503, because its route leads to Service web, which does not exist"),
        ("set selector service web app=typo", "503, because Service web has no ready endpoints"),
        (
            """patch service web -p '{"spec": {"ports": [{"port": 80, "targetPort": 81}]}}'""",
            "does not listen on port 81",
        ),
    ],
)
def test_the_error_page_of_an_ingress_is_traced_to_its_backend(command, cause):
    view = TRAFFIC["ingress"](shop().fork())
    title, _ = read_headline(request(run(view.cluster, command), view.options["url"], "internet"))
    assert cause in title


def test_a_proxys_own_request_is_not_told_as_the_clients():
    view = TRAFFIC["ingress"](shop().fork()).climb("chapter")
    hops = [one for one in view.chapters if one.label in ("Rules", "Route")]
    # The proxy connects to a pod's own address, which no rule changes.
    assert [one.label for one in hops] == ["Rules", "Route", "Route"]
    clients, _, proxys = (one.title for one in hops)
    assert "send the request to pod ingress" in clients and "send the request" not in proxys


def test_a_write_says_what_it_means_and_whom_it_wakes():
    c = Cluster(nodes=1)
    c.settle()
    c.kubectl("create deployment web --image=nginx")
    c.settle()
    view = views.etcd(c, "/registry/pods/default/", by="decision").replay()
    created, bound = view.step().told, view.step().told
    assert (
        "The ReplicaSet controller creates Pod web-" in created
        and ". That is because Repl" in created
    )
    assert created.endswith("This wakes the scheduler.")
    assert "The scheduler binds Pod" in bound and "to node-1" in bound
    assert "This wakes the kubelet on node-1" in bound
    c.faults.stop("kubelet/node-1")
    c.kubectl("label pods -l app=web tier=front")
    c.run(1)
    labeled = views.etcd(c, "/registry/pods/default/", by="decision").told
    assert "You set labels.tier=front on" in labeled and "This is etcd revision" in labeled
    assert "kubelet" not in labeled


@pytest.mark.parametrize("host", ["web.test", "shop.example.org", "a.apps.test"])
def test_the_host_of_an_ingress_has_no_record(host):
    c = shop().fork()
    assert "Ingress" not in read_headline(look_up(c, host))[0]
    run(c, f"create ingress site --rule={host.replace('a.apps', '*.apps')}/=web:80")
    title, why = read_headline(look_up(c, host))
    assert title == f"{host} is not found, because an Ingress creates no DNS record."
    assert "Ingress site" in why


def test_an_srv_record_is_told_as_a_port_and_a_name():
    c, name = shop().fork(), "_https._tcp.kubernetes"
    c.dns.resolve(name, "SRV", pod="client")
    chapters = read_chapters(views.dns(c, name, type="SRV"))
    answer = "port 443 of kubernetes.default.svc.cluster.local"
    assert chapters["Query 1"].startswith("CoreDNS finds Service kubernetes")
    assert chapters["Result"].startswith(f"{name} resolves to {answer}.")
