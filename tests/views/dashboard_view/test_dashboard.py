"""The dashboard lists what needs attention and explains each item when it is clicked."""

from __future__ import annotations

import pytest

from kubelab import Cluster, views
from tests.addons.ingress import scene
from tests.views.browser.cast import client, deployment, service
from tests.views.owners_view.test_owners import web


def pod(name: str, cpu: str) -> dict[str, object]:
    container = {"name": "main", "image": "nginx", "resources": {"requests": {"cpu": cpu}}}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name},
        "spec": {"containers": [container]},
    }


@pytest.mark.slow
def test_a_pending_pod_is_one_click_from_its_reasons() -> None:
    """Selecting the alert opens a panel that says why each node was rejected."""
    cluster = Cluster(nodes=3, dns=False)
    cluster.apply([pod("big", "30"), pod("small", "1")])
    cluster.settle()
    view = views.dashboard(cluster)
    (row,) = view.frame["attention"]
    assert row["text"] == (
        "pod big is Pending, because no node fits: "
        "3 nodes have no room for the requested 30 CPU (at most 4 allocatable)"
    )
    view.select(row["kind"], row["name"])
    panel = view.frame["panel"]
    assert panel["kind"] == "scheduler"
    svg = view.select("tab", "why").picture().svg()
    for number in (1, 2, 3):
        assert f"node-{number}" in svg
    # The scheduler decided before it had placed the small pod.
    assert svg.count(">has 0 of 4 CPU requested, no room for 30<") == 3


@pytest.mark.slow
def test_a_tab_keeps_what_is_selected() -> None:
    cluster = Cluster(nodes=1, seed=0)
    cluster.apply(pod("big", "30"))
    cluster.settle()
    view = views.dashboard(cluster).select("Pod", "default/big")
    for tab, key in (
        ("etcd", "title"),
        ("scheduler", "message"),
        ("cluster", "apiserver-1"),
        ("why", "message"),
    ):
        view.select("tab", tab)
        assert view.desk.selection == ("Pod", "default/big")
        assert view.picture().piece(key) is not None
    view.select("tab", "etcd")
    stored = view.picture().piece("title")
    assert stored is not None
    assert stored.name == "/registry/pods/default/big"
    # The pod has no node, so no kubelet watches it.
    watchers = view.picture().piece("watchers").label
    assert "scheduler" in watchers and "kubelet" not in watchers


def test_a_running_pod_shows_its_life() -> None:
    """For a scheduled pod, the panel shows the kubelet view."""
    cluster = Cluster(nodes=1, dns=False)
    cluster.apply(pod("small", "1"))
    cluster.settle()
    view = views.dashboard(cluster).select("Pod", "default/small")
    assert view.frame["panel"]["kind"] == "kubelet"
    assert view.frame["attention"] == []


@pytest.mark.slow
def test_stopped_parts_and_empty_services_need_attention() -> None:
    cluster = Cluster(nodes=1, dns=False)
    cluster.apply(web(selector="wbe"))
    cluster.settle()
    cluster.faults.stop("scheduler")
    said = [row["text"] for row in views.dashboard(cluster).frame["attention"]]
    assert said == [
        "the scheduler is stopped",
        "Service web has no endpoints, because no pod matches app=wbe. "
        "Service web selects app=wbe, and the pods of Deployment web have app=web",
    ]


@pytest.mark.slow
def test_a_node_that_is_off_is_explained_and_can_be_mended() -> None:
    """The panel starts with the user's action, and the bar offers to power the node on."""
    cluster = Cluster(nodes=2, dns=False)
    cluster.settle()
    view = views.dashboard(cluster)
    view.use("power-node-2", "")
    cluster.run(60)
    (row,) = view.now().frame["attention"]
    assert row["text"] == "node-2 is powered off"
    panel = view.select(row["kind"], row["name"]).frame["panel"]
    assert panel["kind"] == "reasons"
    said = [line["text"] for line in panel["frame"]["rows"]]
    assert said[0] == "You power off node-2."
    assert "The node controller" in said[-1] and "node-2" in said[-1]
    assert view.use("selected-start_node").run(20).frame["attention"] == []


@pytest.mark.slow
def test_a_service_shows_the_last_request_to_it() -> None:
    """The panel shows the Service's pods at first, and the path of the last request afterward."""
    cluster = Cluster(nodes=1)
    cluster.settle()
    cluster.apply([deployment("web", 1), service("web"), client()])
    cluster.settle()
    view = views.dashboard(cluster).select("Service", "default/web")
    assert view.frame["panel"]["kind"] == "owners"
    cluster.curl("default/client", "http://web/")
    panel = view.frame["panel"]
    assert panel["kind"] == "traffic"
    assert panel["frame"]["end"] == "answer 200"
    pod = panel["frame"]["answered_by"]
    assert "node-1" in view.select("Pod", pod).frame["panel"]["verdict"]


@pytest.mark.slow
def test_every_selection_can_be_drawn() -> None:
    cluster = Cluster(nodes=2, dns=False)
    cluster.apply(web())
    cluster.settle()
    view = views.dashboard(cluster)
    things = {(p.kind, p.name) for p in view.picture().pieces if p.name}
    for kind, name in sorted(things):
        assert view.select(kind, name).state()["picture"].pieces, (kind, name)


def test_an_empty_cluster_says_what_to_do() -> None:
    view = views.dashboard(Cluster(nodes=1, dns=False))
    (add,) = view.state()["head"]["controls"]["header"]
    assert (add["label"], add["fields"][0]["label"]) == ("+ Add", "App (Deployment)…")
    view.step(5)
    assert view.cursor.event > 0


@pytest.mark.slow
def test_a_node_is_found_among_many_and_cuts_are_healed() -> None:
    """The dashboard has the same controls as the cluster view."""
    cluster = Cluster(nodes=14, dns=False)
    cluster.settle()
    view = views.dashboard(cluster).use("find", "node-13")
    assert view.desk.selection == ("Node", "node-13")
    assert "Nothing has 'nope'" in view.select("", "").use("find", "nope").alert
    cluster.faults.partition(["node-1"], ["apiserver-1"])
    assert view.now().frame["attention"]
    assert view.use("heal").frame["attention"] == []


@pytest.mark.slow
def test_an_owner_is_shown_with_what_belongs_to_it() -> None:
    """The panel for a Deployment or Service omits unrelated objects in the namespace."""
    cluster = Cluster(nodes=2, dns=False)
    cluster.apply([deployment("web", 1), deployment("db", 1), service("web"), client()])
    cluster.apply(service("typo", selector="wbe"))
    cluster.settle()
    for kind, name, services in (
        ("Deployment", "web", ["default/web"]),
        ("Deployment", "db", []),
        ("Service", "web", ["default/web"]),
        ("Service", "typo", ["default/typo"]),
    ):
        view = views.dashboard(cluster).select(kind, f"default/{name}")
        data = view.frame["panel"]["frame"]
        assert [row["name"] for row in data["services"]] == services
        assert len(data["trees"]) == 1


@pytest.mark.slow
def test_objects_without_a_card_are_listed_and_found_by_name() -> None:
    cluster = Cluster(nodes=1, dns=False)
    cluster.kubectl("create deployment web --image=nginx")
    cluster.kubectl("expose deployment web --port=80")
    cluster.settle()
    (one,) = cluster.list("EndpointSlice", selector="kubernetes.io/service-name=web")
    name, view = one["metadata"]["name"], views.dashboard(cluster)
    selected = "EndpointSlice", f"default/{name}"
    assert view.use(f"objects-{'-'.join(selected)}").desk.selection == selected
    for text, expected in {
        name: selected,
        "web": ("Deployment", "default/web"),
        "standard": ("StorageClass", "standard"),
        "Cluster-Admin": ("ClusterRoleBinding", "cluster-admin"),
    }.items():
        assert view.select("", "").use("find", text).desk.selection == expected


@pytest.mark.sweep
def test_a_broken_route_needs_attention_until_it_is_repaired() -> None:
    cluster = scene.boot().fork()
    cluster.kubectl("create ingress site --class=nginx --rule=a.test/*=shop:81")
    cluster.apply(scene.build_object("HTTPRoute", "lost", {"parentRefs": [{"name": "egde"}]}))
    cluster.settle()
    view = views.dashboard(cluster)
    route, ingress = (row["text"] for row in view.frame["attention"])
    assert "Gateway egde, does not exist" in route and "has no port 81" in ingress
    assert view.use("problems").tab == "app"
    assert view.use("problem-1").innermost.desk.selection == ("Ingress", "default/site")
    cluster.kubectl("delete httproute lost")
    cluster.kubectl("""patch svc shop --type=merge -p '{"spec": {"ports": [{"port": 81}]}}'""")
    cluster.settle()
    (row,) = views.dashboard(cluster).frame["attention"]
    assert "uses targetPort 81 (the default), and the program listens on 5678" in row["text"]
    ports = '[{"port": 81, "targetPort": 5678}]'
    cluster.kubectl(f"""patch svc shop --type=merge -p '{{"spec": {{"ports": {ports}}}}}'""")
    cluster.settle()
    assert views.dashboard(cluster).frame["attention"] == []
