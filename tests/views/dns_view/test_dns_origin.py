"""The DNS view shows where a record comes from, and how it appears, changes and goes."""

import json

import pytest

from kubelab import diy, views
from kubelab.network.dns.corefile import DEFAULT_COREFILE
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.core.stepping.test_position import get_label, press, type_line
from tests.views.dns_view.test_dns_controls import build_scene
from tests.views.request_stories import cut_off_coredns
from tests.views.traffic_view.test_request_truth import read


@pytest.fixture
def page():
    return Page(build_scene().fork().show().select("tab", "dns"))


def list_marks(page, prefix="zone/0/records/"):
    return [one.state for one in page.live.view.picture().pieces if one.key.startswith(prefix)]


def step_to_record(page, line):
    type_line(page, line)
    while not get_label(page).startswith("Record"):
        assert not page.head["is_over"] and not any(list_marks(page))
        press(page, "step")
    return page.head["sentence"]["what"]


@pytest.mark.parametrize(
    ("command", "title", "marks"),
    mark_others(
        [
            ("create service clusterip db --tcp=80", "adds the name db, for 10.", ["new"]),
            ("create service clusterip db --clusterip=None", "knows Service db, but has no", []),
            (
                "-n shop create svc externalname a --external-name b.c",
                "adds the name a.shop",
                ["new"],
            ),
            ("delete service api", "removes the name api", ["gone"]),
            ("delete pod kv-2 --wait=false", "drops kv-2 from the name", ["", "", "gone"]),
            ("exec kv-1 -- touch /tmp/unready", "drops kv-1 from the name", ["", "gone", ""]),
            ("delete service api kv", "removes the records of 2 Services", ["gone"]),
        ],
        "sweep",
        keep=1,
    ),
)
def test_the_object_changes_one_step_before_the_record(page, command, title, marks):
    assert step_to_record(page, f"kubectl {command}").startswith(f"CoreDNS {title}")
    pieces = page.live.view.picture().pieces
    assert list_marks(page) == marks
    assert [one.ends for one in pieces if one.way] == [("api", "server")]
    press(page, "back")
    assert any(list_marks(page, ("service", "endpoints/"))) and not any(list_marks(page))
    press(page, "finish")
    assert list_marks(page) == marks and page.head["is_over"]


def test_a_cluster_ip_stays_while_its_endpoints_change(page):
    type_line(page, "kubectl scale deployment api --replicas=0")
    text = press(page, "finish")[1]
    assert text.startswith("No DNS record has changed. The name api stands for 10.")
    assert "can no longer reach Service api" in text
    assert (list_marks(page), list_marks(page, "endpoints/")) == ([""], ["gone", "gone"])


def test_a_pod_that_is_cut_off_keeps_its_records_until_it_reconnects(page):
    cut_off_coredns(page.live.view.cluster)
    type_line(page, "kubectl delete service api")
    assert "still has the old records of api" in press(page, "finish")[1]
    assert (list_marks(page), list_marks(page, "zone/1/records/")) == (["gone"], [""])
    assert list_marks(page, "watch/") == ["", "failed"]
    assert "out of date" in read(page.live.view.picture(), "answer")
    type_line(page, "heal")
    assert list_marks(page, "watch/") == ["", ""]
    assert press(page, "step")[1].startswith("CoreDNS removes the name api")
    assert press(page, "finish")[1].startswith("The name api has no record")
    assert list_marks(page, "watch/") == [""]


def test_a_pod_that_reconnects_hears_of_a_service_that_is_already_deleted(page):
    cut_off_coredns(page.live.view.cluster)
    type_line(page, "kubectl create service clusterip db --tcp=80")
    type_line(page, "kubectl delete service db")
    type_line(page, "heal")
    assert press(page, "step")[1].startswith("CoreDNS learns that Service db has come and gone")


def test_an_answer_leads_to_its_service_and_back():
    view = views.dns(build_scene().fork()).use("name", "kv-headless")
    answer = view.picture().piece("response/0")
    view.select(answer.kind, answer.name)
    assert view.desk.clicked == ("Service", "default/kv-headless")
    assert "kv-2 ready" in read(view.select("", "").picture(), "endpoints/2")
    assert view.use("details").picture().piece("query/1")
    assert view.select(answer.kind, answer.name).back(2).picture().piece("query/1")


def test_the_records_of_a_replaced_pod_can_still_be_shown():
    cluster = build_scene().fork()
    records = views.dns(cluster, "api").frame["records"]
    cluster.kubectl("delete service kv")
    cluster.kubectl("delete pod -n kube-system -l k8s-app=kube-dns")
    cluster.run(15)
    assert views.dns(cluster, "api").frame["records"] == records and "default/kv" in records


API = "api.default.svc.cluster.local"
OVERRIDES = {
    "the hosts plugin": f"hosts {{\n192.0.2.7 {API}\nfallthrough\n}}",
    "the rewrite plugin": f"rewrite name {API} kv.default.svc.cluster.local",
    "the template plugin": f'template IN A {API} {{\nanswer "{API}. 5 IN A 192.0.2.7"\n}}',
    "your DNS server": "",
}


class FixedAnswer(diy.DNSServer):
    def resolve(self, name, type, services, slices):
        return "NOERROR", [{"type": "A", "data": "192.0.2.7"}]


def build_overridden(override):
    cluster = build_scene().fork()
    if rule := OVERRIDES[override]:
        patch = {"data": {"Corefile": DEFAULT_COREFILE.replace("errors", rule)}}
        cluster.kubectl(f"patch configmap coredns -n kube-system -p '{json.dumps(patch)}'")
    else:
        cluster.replace("dns", FixedAnswer)
    cluster.run(150)
    return cluster


@pytest.mark.parametrize("override", OVERRIDES)
def test_no_record_is_drawn_for_a_name_that_something_else_answers(override):
    page = Page(build_overridden(override).show().select("tab", "dns"))
    title = f"The answer for api is up to {override}."
    page.use("name", "api")
    press(page, "finish")
    assert "ClusterIP of Service api" not in page.head["sentence"]["why"]
    for line in ("delete service api", "create service clusterip api --tcp=80"):
        assert step_to_record(page, f"kubectl {line}") == title
        assert press(page, "finish")[1].startswith(title) and not list_marks(page)
        assert override in read(page.live.view.picture(), "zone/0")
        assert "out of date" not in page.live.view.picture().svg()
    step_to_record(page, "kubectl delete service kv")
    assert list_marks(page) == (["gone"] if OVERRIDES[override] else [])


def test_the_name_of_a_pod_leads_to_its_dns_name():
    view = views.dns(build_scene().fork()).use("name", "kv-1").use("remedy")
    assert (view.frame["name"], len(view.frame["answers"])) == ("kv-1.kv-headless", 1)


def test_an_alias_for_a_cached_name_is_not_a_cache_hit():
    cluster = build_scene().fork()
    for _ in range(8):
        cluster.dns.resolve("example.com.", pod="client")
    view = views.dns(cluster).use("external-name", {"name": "pay", "target": "example.com"})
    assert any(row["down"] == "Finds it in the cache" for row in view.frame["chain"]["rows"])
    assert "kubernetes" in read(view.picture(), "plugins")
