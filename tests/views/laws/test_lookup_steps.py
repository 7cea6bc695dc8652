"""Each step of a lookup adds one thing, whether or not the cluster has already run."""

from functools import cache
from itertools import pairwise
from random import Random

import pytest

from kubelab import views
from tests.support.tiers import mark_others
from tests.views import request_stories as stories
from tests.views.browser.cast import pod
from tests.views.laws.steps import check_back, check_each_step_changes_the_picture, walk

pytestmark = pytest.mark.slow

FIVE = ["resolv.conf", "Names", "Send", "Query 1", "Result"]
NAMES = (
    "web", "db", "db-1.db", "db-2.db", "pay", "api", "api.prod", "web.prod", "db.default", "nope",
    "example.com", "example.com.", "api.prod.svc.cluster.local", "kube-dns.kube-system",
)  # fmt: skip
CLIENTS = ("client", "prod/client", "eager", "outsider", "alpine")
FAULTS = {
    "stopped": lambda c: c.faults.stop("coredns"),
    "no pods": lambda c: stories.run(c, "scale deploy coredns -n kube-system --replicas=0"),
    "egress": lambda c: stories.add_policy(c, "no-egress", stories.EGRESS),
    "ingress": lambda c: stories.add_policy(c, "deny", stories.INGRESS, "kube-system"),
}


@cache
def build_cluster():
    c = stories.shop().fork()
    c.apply(pod("eager", dnsConfig={"options": [{"name": "ndots", "value": "1"}]}))
    c.apply(pod("outsider", dnsPolicy="Default"))
    return stories.run(
        c,
        "create namespace prod",
        "create service clusterip api -n prod --tcp=80",
        "run client -n prod --image=busybox -- sleep infinity",
        "run alpine --image=alpine -- sleep infinity",
        "run tools --image=nicolaka/netshoot -- sleep infinity",
    )


def replay(cluster, width=800):
    view = views.dns(cluster, by="chapter")
    view.width = width
    return view, walk(view.replay())


def list_labels(steps):
    return [step.label for step in steps]


def check_laws(view, steps):
    check_each_step_changes_the_picture(steps)
    check_back(view, steps)
    for before, after in pairwise(steps):
        for key in before.picture.keys() & after.picture.keys():
            if key.startswith(("record/Service/", "namespace/", "client", "network")):
                assert before.picture[key][:2] == after.picture[key][:2], (key, after.words)
    for step in steps[:-1]:
        assert not step.picture.keys() & {"result", "response/0"}, step.words


@pytest.mark.parametrize("seed", mark_others(range(70), "sweep", keep=2))
def test_a_lookup_has_the_same_steps_before_and_after_it_has_run(seed):
    chance, cluster = Random(seed), build_cluster().fork()
    name, client = NAMES[seed % len(NAMES)], CLIENTS[seed % len(CLIENTS)]
    if chance.random() < 0.3:
        FAULTS[chance.choice(list(FAULTS))](cluster)
    live = views.dns(cluster.fork(), name, pod=client, by="chapter")
    live.width = chance.choice([378, 800, 948])
    ahead = walk(live.step())
    check_laws(live, ahead)
    result = cluster.dns.resolve(name, pod=client)
    view, steps = replay(cluster, live.width)
    check_laws(view, steps)
    queries = [f"Query {at + 1}" for at in range(len({one.name for one in result.steps}))]
    assert list_labels(steps) == [*FIVE[:3], *queries, "Result"]
    assert [one.words for one in ahead] == [one.words for one in steps]


@pytest.mark.parametrize(
    ("command", "labels"),
    [
        ("tools -- nslookup web", FIVE),
        ("tools -- nslookup example.com. 192.0.2.53", FIVE[1:]),
        ("tools -- dig web", FIVE[1:]),
        ("client -- nslookup web", FIVE),
        ("client -- nslookup web.default", FIVE),
        ("client -- nslookup api", [*FIVE[:4], "Query 2", "Query 3", "Result"]),
        ("client -- nslookup web 192.0.2.53", [*FIVE[1:4], "Query 2", "Query 3", "Result"]),
        ("tools -- curl web", [*FIVE[:4], "Address", "Rules", "Server", "Response"]),
    ],
)
def test_a_command_has_the_steps_that_it_took(command, labels):
    cluster = build_cluster().fork()
    cluster.terminal(f"kubectl exec {command}")
    view, steps = replay(cluster)
    assert list_labels(steps) == labels
    check_each_step_changes_the_picture(steps)
    check_back(view, steps)


@pytest.mark.parametrize(
    ("name", "client", "fault", "labels"),
    [
        ("db", "client", "", ["Names", "Query 1", "Result"]),
        ("web", "client", "", FIVE[3:]),
        ("web", "client", "stopped", FIVE[2:]),
        ("web", "eager", "", FIVE),
    ],
)
def test_a_later_lookup_skips_what_has_not_changed(name, client, fault, labels):
    cluster = build_cluster().fork()
    cluster.dns.resolve("web", pod="client")
    if fault:
        FAULTS[fault](cluster)
    cluster.dns.resolve(name, pod=client)
    view, steps = replay(cluster)
    assert list_labels(steps) == FIVE + labels
    check_each_step_changes_the_picture(steps)
    check_back(view, steps)


def test_a_file_that_was_opened_beforehand_covers_no_later_step():
    view = views.dns(build_cluster().fork(), "web", by="chapter").use("details")
    assert [one.label for one in walk(view.step()) if "resolv.conf" in one.picture] == FIVE[:1]
    assert view.use("details").picture().piece("resolv.conf")


def test_a_name_in_the_hosts_file_has_only_a_result():
    view = stories.look_up_by_curl(build_cluster().fork(), "localhost").climb("chapter")
    assert list_labels(view.chapters) == ["Result"]


@pytest.mark.parametrize("fault", mark_others(FAULTS, "sweep", keep=2))
def test_a_query_that_does_not_arrive_fails_on_its_way(fault):
    cluster = build_cluster().fork()
    FAULTS[fault](cluster)
    cluster.dns.resolve("web", pod="client")
    assert replay(cluster)[1][2].words.startswith("The query to 10.96.0.10 reaches no DNS server. ")


def test_a_request_has_a_step_for_the_network_if_it_is_lost_there():
    view = stories.TRAFFIC["ingress-policy"](build_cluster().fork()).climb("chapter")
    assert list_labels(view.chapters) == ["DNS", "Rules", "Route", "Network", "Response"]


@pytest.mark.parametrize("by", ["message", "decision", "chapter"])
def test_a_quiz_shows_no_name_before_it_has_asked_for_it(by):
    view = views.dns(build_cluster().fork(), "api.prod", play=True, by=by)
    for name in ("api.prod.default.svc.cluster.local", "api.prod.svc.cluster.local"):
        asked = view.game.asked
        view.guess(name)
        while view.game.asked == asked:
            assert name not in view.told + " ".join(one.label for one in view.picture().pieces)
            view.step()
    assert view.game.right == 2


def test_a_coredns_that_has_restarted_without_an_api_server_has_no_records():
    cluster = build_cluster().fork()
    cluster.dns.resolve("db", pod="client")
    cluster.faults.stop("apiserver-1")
    cluster.faults.stop("coredns")
    cluster.faults.start("coredns")
    cluster.run(1)
    frame = stories.look_up(cluster, "web").frame
    assert (frame["result"], frame["records"]) == ("SERVFAIL", {})
    assert "default/web" in views.dns(cluster, "db").frame["records"]


def test_a_refused_query_names_the_rules_that_reject_it():
    cluster = build_cluster().fork()
    cluster.kubectl("scale deployment coredns -n kube-system --replicas=0")
    cluster.settle()
    cluster.dns.resolve("web", pod="client")
    node = cluster.get("Pod", "client")["spec"]["nodeName"]
    words = {step.label: step.words for step in walk(views.dns(cluster, by="chapter").replay())}
    assert f"The rules on {node} reject it." in words["Query 1"]


def test_the_reason_for_a_long_missing_name_is_not_cut():
    cluster = build_cluster().fork()
    cluster.dns.resolve("recommendations", pod="client")
    assert ">no such Service<" in views.dns(cluster).picture().piece("query/1").body
