"""The DNS view's controls change the cluster and repeat the lookup, and its long names wrap."""

from functools import cache

import pytest

from kubelab import Cluster, views
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.dns_view.controls import build_controls
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.request_stories import build_namespaces
from tests.views.traffic_view.test_request_truth import check_meaning, read
from tests.views.truth import Audit


@cache
def build_scene():
    return views.dns(build_namespaces()).use("name", "api").cluster


@pytest.fixture
def view():
    return views.dns(build_scene().fork())


def summarize(view):
    frame = view.frame
    return frame["result"], len(frame["questions"]), len(frame["answers"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edits", "expected"),
    mark_others(
        [
            ([("name", "api.")], ("NXDOMAIN", 1, 0)),
            ([("name", "10.96.0.10")], ("NOERROR", 1, 1)),
            ([("name", "10.96.0.10"), ("name", "api")], ("NOERROR", 1, 1)),
            ([("name", "kv-headless"), ("type", "SRV")], ("NOERROR", 1, 3)),
            ([("external-name", {"name": "pay", "target": "example.com"})], ("NOERROR", 1, 2)),
            ([("new-client", {"namespace": "test"})], ("NXDOMAIN", 4, 0)),
            ([("pod", "shop/client"), ("new-service", {"name": "api"})], ("NOERROR", 1, 1)),
            ([("deny-egress", ""), ("allow-dns", "")], ("NOERROR", 1, 1)),
        ],
        "sweep",
        keep=3,
    ),
)
def test_a_control_repeats_the_lookup(view, edits, expected):
    for edit in edits:
        before = len(view.cluster.trace)
        assert view.use(*edit).cursor.focus > before
    assert summarize(view) == expected


@pytest.mark.slow
@pytest.mark.parametrize("client", ["client", "api-"])
@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        ([("ndots", "0")], ("NOERROR", 2, 1)),
        ([("ndots", "1"), ("name", "example.com")], ("NOERROR", 1, 1)),
        ([("dns-policy", {"policy": "Default", "server": ""})], ("NXDOMAIN", 1, 0)),
        ([("search", {"domains": "example.com"}), ("name", "www")], ("NOERROR", 4, 1)),
        ([("headless", "")], ("NOERROR", 1, 2)),
    ],
)
def test_applying_a_draft_does_what_its_preview_showed(view, client, edits, expected):
    names = [pod["metadata"]["name"] for pod in view.cluster.moment().list("Pod", "default")]
    view.use("pod", next(name for name in names if name.startswith(client)))
    events = len(view.cluster.trace)
    for edit in edits:
        view.use(*edit)
    assert summarize(view.inner) == expected and len(view.cluster.trace) == events
    assert summarize(view.use("apply")) == expected


@pytest.mark.slow
def test_the_menus_of_drawn_objects_repeat_the_lookup(view):
    view.use("look-up").select("Service", "default/api").use("selected-delete")
    assert summarize(view) == ("NXDOMAIN", 4, 0)
    card = view.picture().piece("server")
    view.select(card.kind, card.name).use("selected-replicas", "0")
    assert "because CoreDNS is down" in view.told


@pytest.mark.sweep
def test_an_unready_pod_leaves_only_a_headless_name(view):
    view.use("name", "kv-headless").select("Pod", "default/kv-2").use("selected-fail-probe")
    assert summarize(view) == ("NOERROR", 1, 2) and "kv-2 not ready" in read(view.picture())
    assert summarize(view.use("publish")) == ("NOERROR", 1, 3)
    view.cluster.kubectl("scale deployment api --replicas=0")
    view.cluster.settle()
    assert summarize(view.now().use("name", "api")) == ("NOERROR", 1, 1)


def get_placed(view):
    return {one["name"]: one["label"] for one in view.state()["head"]["controls"]["picture"]}


def test_a_name_from_another_namespace_shows_where_it_is_and_what_to_try(view):
    view.use("pod", "shop/client")
    events, picture = len(view.cluster.trace), view.picture()
    assert view.frame["current"] == "api.shop.svc.cluster.local."
    assert "shop has no api" in read(picture, "query/1") and "no api here" in read(picture)
    assert [piece.name for piece in picture.pieces if piece.state == "match"] == ["default/api"]
    assert get_placed(view)["remedy"] == "Try api.default" and len(get_placed(view)) <= 6
    assert len(view.cluster.trace) == events
    assert summarize(view.use("remedy")) == ("NOERROR", 2, 1)


@pytest.mark.sweep
def test_a_remedy_is_offered_only_if_it_works_for_that_pod(view):
    view.use("pod", "shop/client").use("dns-policy", {"policy": "None", "server": "10.96.0.10"})
    assert get_placed(view.use("apply"))["remedy"] == "Try its full name"
    view.use("dns-policy", {"policy": "Default", "server": ""}).use("apply")
    assert view.frame["result"] == "NXDOMAIN" and "remedy" not in get_placed(view)


@pytest.mark.slow
def test_one_click_is_enough_in_an_empty_cluster():
    view = views.dns(Cluster(nodes=1))
    assert get_placed(view)["look-up"] == "Look up"
    assert "www.example.com resolves to 192.0.2.80" in view.use("look-up").told


@pytest.mark.slow
def test_a_lookup_continues_into_its_request(view):
    view.climb("chapter").use("look-up").use("request")
    assert "The request to api gets HTTP 200" in view.told
    labels = [chapter.label for chapter in view.chapters]
    assert ",".join(labels) == "resolv.conf,Names,Send,Query 1,Address,Rules,Route,Server,Response"
    assert view.picture().piece("rules").name == "default/api"
    assert view.go_to_chapter(4).picture().piece("query/1").state == "ready"
    audit = Audit()
    audit.check(view.climb("message"), also=check_meaning)
    audit.assert_true(claimed={"lookup", "transmit", "received", "answered"})


@pytest.mark.parametrize("name", ["new-service", "external-name"])
def test_a_form_proposes_a_service_that_does_not_exist(view, name):
    page = Page(view)
    for _ in range(2):
        fields = page.ask("control", name=name, phase="open")["form"]["fields"]
        assert page.use(name, {one["name"]: one["value"] for one in fields}) == ""
        page.finish()


def test_bad_input_is_refused_and_changes_nothing(view):
    events = len(view.cluster.trace)
    for edit, message in (
        (("name", "two words"), "one name"),
        (("ndots", "99"), "0 to 15"),
        (("dns-policy", {"policy": "None", "server": ""}), "nameserver"),
        (("new-service", {"name": "api"}), "already exists"),
    ):
        with pytest.raises(ValueError, match=message):
            view.use(*edit)
    assert len(view.cluster.trace) == events


@pytest.mark.slow
@pytest.mark.parametrize("width", [340, 800])
def test_long_names_are_shown_in_full(view, width):
    view.width, name = width, "_http._tcp.kv-headless"
    view.use("name", name).use("type", "SRV")
    text = read(view.picture()).replace(" ", "")
    for host in (name, *(f"kv-{n}.kv-headless" for n in range(3))):
        assert f"{host}.default.svc.cluster.local" in text
    assert "x" * 63 in read(view.use("name", "x" * 63).picture(), "query/1").replace(" ", "")


@pytest.mark.parametrize("name", ["api", "missing"])
def test_a_result_is_whole_or_left_out(view, name):
    view.use("name", name).end()
    results = set()
    for view.width in range(340, 900, 20):
        results.add(read(view.picture(), "result") if view.picture().piece("result") else "")
    assert len(results) > 1 and not any("…" in one for one in results)


@pytest.mark.slow
def test_a_cluster_ip_answers_without_coredns(view):
    journal = get_journal(view.use("coredns", "0").cluster)
    assert "--replicas=0" in journal.last_command
    view.use("request-ip")
    assert "gets HTTP 200" in view.told and "needed no DNS" in view.told
    assert view.picture().piece("rules").name == "default/api"


@pytest.mark.slow
def test_the_tab_follows_a_typed_lookup_of_another_name(view):
    bench = view.cluster.show().select("tab", "dns").use("name", "api").end()
    Page(bench).ask("type", kind="feed", text="kubectl exec client -- nslookup example.com.")
    assert bench.end().innermost.frame["current"] == "example.com."
    assert len(bench.innermost.state()["head"]["controls"]["more"]) <= 8


def test_a_wrong_selector_is_not_blamed_on_coredns(view):
    view.select("Service", "kube-system/kube-dns").use("selected-selector", {"labels": "a=b"})
    assert "cannot reach CoreDNS" in view.settle().use("look-up").told
    assert [one.key for one in view.picture().pieces if one.state == "failed"] == [
        "query/1",
        "network",
    ]


@pytest.mark.slow
def test_the_slider_belongs_to_the_pod_that_is_named_beside_it():
    cluster = Cluster(nodes=1)
    cluster.kubectl("create deployment app --image=nginx:1.27")
    cluster.settle()
    views.dns(cluster).use("name", "kubernetes")
    spec = "{dnsConfig: {options: [{name: ndots, value: '2'}]}}"
    cluster.kubectl(f'patch deployment app -p "spec: {{template: {{spec: {spec}}}}}"')
    cluster.settle()
    view = cluster.show().select("tab", "dns").innermost
    shown = {control.name: control.value for control in build_controls(view, view.frame)}
    assert shown["pod"] != view.frame["pod"]
    assert (view.frame["ndots"], shown["ndots"]) == (5, 2)
