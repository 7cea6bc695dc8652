"""Experiments in the scheduler and DNS views in JupyterLab, with no Python and no typed command."""

import pytest

pytestmark = [pytest.mark.browser, pytest.mark.slow]

ZONE = "topology.kubernetes.io/zone"
LAST_LOOKUP = "[e.detail for e in c.trace if 'questions' in e.detail and 'asked' in e.detail][-1]"


@pytest.fixture
def start(open_bench):
    def open_scene(tab, scene, *, alone=False, keyboard=False):
        view = f"views.{tab.lower()}(c)" if alone else "c.show()"
        bench = open_bench(f"c = Cluster()\n{view}")
        bench.keyboard = keyboard
        if not alone:
            bench.tab(tab)
        bench.use(f"scene-{scene}")
        return bench

    return open_scene


@pytest.fixture
def schedule(open_bench):
    def open_scene(scene, *, alone=False, keyboard=False):
        view = "views.scheduler(c)" if alone else "c.show()"
        source = f"from tests.views.scheduler_scenes import {scene}\nc = {scene}()\n{view}"
        bench = open_bench(source, keyboard=keyboard)
        return bench if alone else bench.tab("Scheduler")

    return open_scene


def get_node(bench, pod="report"):
    return bench.python(f"c.get('pod/{pod}')['spec'].get('nodeName')")


def get_lookup(bench, field):
    return bench.python(f"{LAST_LOOKUP}[{field!r}]")


@pytest.mark.sweep
def test_edit_the_corefile_from_the_picture(open_bench):
    bench = open_bench(
        "from tests.views.dns_view.scenes import build_cluster\nc = build_cluster()\n"
        "c.dns.resolve('shop.example.com', pod='client')\nviews.dns(c)"
    )
    bench.select("link", "chain").press("Edit the Corefile…")
    editor = bench.root.locator(".kl-editor textarea")
    rule = "name shop.example.com web.default.svc.cluster.local"
    editor.fill(editor.input_value().replace("ready\n", f"ready\n    rewirte {rule}\n"))
    assert "Line 7" in bench.press("Preview").root.locator(".ke-problem").inner_text()
    editor.fill(editor.input_value().replace("rewirte", "rewrite"))
    assert "Line 7 of the Corefile rewrites" in bench.press("Preview").sentence
    assert "CoreDNS has reloaded its Corefile" in bench.press("Apply").finish().sentence


@pytest.mark.sweep
def test_drag_the_requests_until_the_winner_changes_and_nothing_fits(schedule):
    bench = schedule("uneven")
    assert get_node(bench) == "node-1"
    bench.drag("cpu", 1000, 2000, 3000)
    assert "would go to node-2 instead of node-1" in bench.sentence
    assert "3000m" in bench.command
    bench.drag("memory", 2048, 4096)
    assert "would stay Pending" in bench.sentence
    assert get_node(bench) == "node-1"
    bench.use("apply").finish()
    assert get_node(bench) is None
    assert "Smallest change" in bench.drawn
    bench.use("fix")
    assert bench.sentence.startswith("Preview: ") and get_node(bench) is None
    bench.use("apply")
    assert get_node(bench)


@pytest.mark.sweep
def test_taint_a_node_and_tolerate_it(schedule):
    bench = schedule("uneven")
    bench.select("Node", "node-1")
    bench.use("selected-taint")
    assert "has the untolerated taint" in bench.drawn
    bench.use("apply")
    assert get_node(bench) == "node-2"
    bench.use("toleration")
    bench.use("apply")
    assert get_node(bench) == "node-1"
    assert bench.python("len(c.get('node/node-1')['spec']['taints'])") == 1


@pytest.mark.sweep
def test_label_zones_and_spread_over_them(schedule):
    bench = schedule("uneven", alone=True)
    for number, zone in enumerate("aab", 1):
        bench.select("Node", f"node-{number}")
        bench.use("selected-labels", labels=f"{ZONE}={zone}")
    bench.use("spread")
    bench.use("apply")
    bench.use("replica").finish()
    assert (get_node(bench), get_node(bench, "report-2")) == ("node-1", "node-3")
    assert "zone=a has 1 peer" in bench.drawn


@pytest.mark.sweep
def test_switch_between_spreading_and_bin_packing(schedule):
    bench = schedule("uneven")
    for strategy, node in (("MostAllocated", "node-3"), ("LeastAllocated", "node-1")):
        bench.select("score", "node-2").use("selected-strategy", strategy)
        assert f"would go to {node}" in bench.sentence
        bench.use("apply").finish()
        assert get_node(bench) == node


@pytest.mark.sweep
def test_raise_the_priority_until_the_pod_preempts_by_keyboard(schedule):
    bench = schedule("full", keyboard=True)
    assert get_node(bench) is None
    assert "would stay Pending" in bench.drag("priority", 200).sentence
    assert "would preempt backup on node-2" in bench.drag("priority", 300).sentence
    bench.use("apply")
    assert get_node(bench) == "node-2"
    assert "backup" not in bench.python("str(c.kubectl('get pods'))")


@pytest.fixture
def look_up(open_bench):
    def open_lookup(name, *, objects=False, alone=False, keyboard=False):
        setup = "from tests.views.request_stories import build_namespaces\nc = build_namespaces()"
        view = "views.dns(c)" if alone else "c.show()"
        bench = open_bench(f"{setup if objects else 'c = Cluster()'}\n{view}")
        bench.keyboard = keyboard
        return (bench if alone else bench.tab("DNS")).use("name", name).finish()

    return open_lookup


@pytest.mark.sweep
def test_look_up_one_name_from_two_namespaces(look_up):
    bench = look_up("api", objects=True)
    assert bench.python("c.get('service/api')['spec']['clusterIP']") in bench.drawn
    bench.use("pod", "shop/client").finish()
    assert get_lookup(bench, "result") == "NXDOMAIN"
    field, button = (bench.page.locator(f'[data-input="{one}"]') for one in ("name", "remedy"))
    field.fill("other")
    assert button.inner_text() == "Look up"
    field.fill("api")
    bench.press("Try api.default")
    assert (get_lookup(bench, "result"), get_lookup(bench, "questions")) == ("NOERROR", 2)


@pytest.mark.sweep
def test_drag_ndots_and_count_the_queries_by_keyboard(look_up):
    bench = look_up("www.example.com", keyboard=True)
    bench.drag("ndots", 3)
    assert "4 queries sent" in bench.drawn
    bench.drag("ndots", 2)
    assert "1 query sent" in bench.drawn
    assert get_lookup(bench, "questions") == 4
    bench.use("apply")
    assert get_lookup(bench, "questions") == 1
    assert bench.python("c.get('pod/client')['spec']['dnsConfig']['options'][0]['value']") == "2"


@pytest.mark.sweep
def test_compare_a_headless_service_with_a_normal_one_while_a_pod_is_unready(look_up):
    bench = look_up("kv-headless", objects=True, alone=True)
    assert "3 records" in bench.drawn
    bench.select("Pod", "default/kv-2").use("selected-fail-probe")
    assert bench.python("c.get('pod/kv-2')['status']['containerStatuses'][0]['ready']") is False
    assert "2 records" in bench.drawn and "not ready" in bench.drawn
    bench.use("name", "kv")
    address = bench.python("c.get('service/kv')['spec']['clusterIP']")
    assert get_lookup(bench, "answers") == [f"A {address}"]


@pytest.mark.sweep
def test_scale_coredns_to_zero_and_then_block_it(look_up):
    bench = look_up("www.example.com")
    bench.select("Deployment", "kube-system/coredns").use("selected-replicas", 0).finish()
    assert "coredns" not in bench.python("str(c.kubectl('get pods -A'))")
    assert "connection refused" in bench.drawn
    bench.select("Deployment", "kube-system/coredns").use("selected-replicas", 1)
    assert get_lookup(bench, "result") == "NOERROR"
    bench.use("deny-egress").finish()
    assert get_lookup(bench, "result") == "TIMEOUT"
    assert "deny-egress" in bench.drawn
