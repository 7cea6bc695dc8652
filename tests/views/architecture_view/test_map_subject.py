"""A crowded map names the story's apps, folds the others, and shares its marks with other views."""

from collections import Counter
from itertools import combinations
from random import Random

import pytest

import kubelab
from kubelab import Cluster, views
from kubelab.views.architecture_view.facts.pod_rows import Relevance
from kubelab.views.architecture_view.facts.store import describe_writes
from kubelab.views.architecture_view.picture.folding import are_alike, fold_pods
from tests.explain.laws.drawing import find_text_problems
from tests.views.architecture_view.test_map_marks import read
from tests.views.browser import cast
from tests.views.laws.sessions import Session, build_cluster
from tests.views.truth import find_problems


def act(cluster, *commands):
    for command in commands:
        cluster.run(1)
        cluster.kubectl(command)
        cluster.run(6)
    return views.architecture(cluster, by="chapter")


def list_keys(picture, prefix):
    return [one.key.removeprefix(prefix) for one in picture.pieces if one.key.startswith(prefix)]


@pytest.fixture
def c():
    return build_cluster().fork()


def test_folding_loses_no_pod_and_names_the_most_relevant():
    chance = Random(0)
    for _ in range(300):
        pods = [
            {"app": chance.choice("abcdef"), "relevance": chance.choice(list(Relevance)), "at": at}
            | {"state": chance.choice(["ready", "failed"]), "word": "", "has_news": False}
            for at in range(chance.randint(1, 20))
        ]
        room = chance.randint(2, 8)
        lines = fold_pods(pods, room)
        assert len(lines) <= room
        assert sorted(pod["at"] for line in lines for pod in line) == list(range(len(pods)))
        named = [pod["relevance"] for line in filter(are_alike, lines) for pod in line]
        assert min(named) == min(pod["relevance"] for pod in pods)


@pytest.mark.sweep
def test_the_panels_follow_the_action_and_then_a_click(c):
    view = act(c, "scale deploy web --replicas=18", "-n shop scale deploy billing --replicas=3")
    counts = Counter(pod["spec"]["nodeName"] for pod in c.list("Pod", selector="app=web"))
    for width in (370, 800):
        picture = view.kind.draw(view.frame, width)
        assert sorted(read(picture, "folded/")) == sorted(f"web ×{n}" for n in counts.values())
        assert ["billing" in text for text in read(picture, "pod/shop/")] == [True] * 3
        assert picture.piece("workload").name == "shop/billing"
        assert list_keys(picture, "endpoint/shop/") == list_keys(picture, "pod/shop/")
        assert not list(find_problems(c, picture, view.cursor.event))
    picture = view.select("Deployment", "default/cart").picture()
    assert picture.piece("workload").name == "default/cart"
    assert len(list_keys(picture, "endpoint/default/cart")) == 2
    picture = act(c, "create deployment worker --image=nginx").picture()
    assert picture.piece("workload").name == "default/worker"
    assert not list_keys(picture, "endpoint/")
    assert read(act(c, "delete deployment worker").picture(), "workload") == ["worker: deleted"]


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(6))
def test_cards_keep_their_order_and_no_text_overlaps(seed):
    session, pairs = Session(seed, tabs=("map",)), set()
    for did in session.play(3):
        if did == "tab":
            continue
        view = session.view.owner
        frame = view.frame
        pairs |= set(combinations([card["key"] for card in frame["cards"]], 2))
        assert not [pair for pair in pairs if pair[::-1] in pairs], session.log
        for width in (370, 800):
            assert not list(find_text_problems(view.kind.draw(frame, width))), session.log


def test_volumes_and_old_replica_sets_are_counted_in_later_stories(c):
    c.apply(
        "{apiVersion: v1, kind: PersistentVolume, metadata: {name: disk}, spec: "
        "{capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /data}}}"
    )
    view = act(c, "rollout restart deployment web", "create configmap other")
    kinds = Counter(kind for kind, _ in view.frame["card_names"])
    assert (kinds["PersistentVolume"], kinds["ReplicaSet"]) == (1, 4)
    folded = kinds.total() - len(list_keys(view.picture(), "card/"))
    assert f"{folded} more objects" in read(view.picture(), "etcd-1")[0]


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [3, 4, 8])
def test_every_component_of_a_node_is_named(nodes):
    view = act(Cluster(nodes=nodes), "create deployment web --image=nginx --replicas=16")
    for width in (340, 370, 720, 800, 1240):
        picture = view.kind.draw(view.frame, width)
        assert set(read(picture, "kubelet/")) == {"kubelet"}
        assert set(read(picture, "runtime/")) <= {"containerd", "runtime"}
        assert set(read(picture, "kube-proxy/")) <= {"kube-proxy", "proxy"}
        assert not list(find_text_problems(picture))


@pytest.mark.slow
def test_a_large_cluster_opens_a_node_of_the_story():
    apps = [f"create deployment {name} --image=nginx" for name in ("web", "api")]
    assert list_keys(act(Cluster(nodes=12), *apps).picture(), "pod/default/api")


@pytest.mark.sweep
@pytest.mark.slow
def test_requests_between_apps_are_drawn_up_to_their_failure():
    c = Cluster(nodes=3)
    c.apply(kubelab.DEMO_SHOP)
    c.run(30)
    c.load.start("http://frontend/", rps=20)
    picture = act(c, "scale deployment api --replicas=3").picture()
    calls = {key.replace("default/", "") for key in list_keys(picture, "flow/call/")}
    assert calls == {"frontend/api", "api/cache", "api/db"}
    picture = act(c, "scale deployment db --replicas=0").picture()
    assert list_keys(picture, "service/default/") == ["frontend", "api", "db"]
    assert picture.piece("flow/backend").state == "failed"


def test_etcd_counts_the_writes_of_a_step_in_every_namespace(c):
    start = len(c.trace)
    act(c, "run one --image=nginx", "-n shop run two --image=nginx")
    created = [one for one in c.trace[start:] if one.detail.get("change") == "create"]
    assert describe_writes(c, created)["text"] == "+ 2 pods"


def test_views_count_the_same_endpoints(c):
    probe = {"readinessProbe": {"tcpSocket": {"port": 1}}}
    c.apply(cast.pod("unready", labels={"app": "web"}, container=probe))
    picture = act(c, "run client --image=nginx").picture()
    assert picture.piece("service/default/web").state == "2 endpoints"
    assert "2 of 3 endpoints ready" in views.owners(c).picture().piece("svc/default/web").label
    c.curl("client", "http://web/")
    request = views.traffic(c, "client", "http://web/", by="chapter")
    assert request.picture().piece("rules").label.endswith("· 2 endpoints")


@pytest.mark.slow
def test_other_views_use_the_names_and_marks_of_the_map(c):
    original = c.fork()
    view = act(c, "scale deployment web --replicas=3")
    (new,) = (pod for node in view.frame["nodes"] for pod in node["pods"] if pod["mark"])
    name, node = f"web {new['name'][-5:]}", new["node"]
    for sides, mark in (((original, c), "new"), ((c, original), "gone")):
        picture = views.side_by_side(*sides).picture()
        assert f"{mark} {name}" in read(picture, f"1/Node/{node}")[0]
        assert "--kl-dns" not in "".join(piece.body for piece in picture.pieces)
    owners = views.owners(c, "default")
    assert read(owners.picture(), f"own/Pod/{new['name']}")[0].startswith(name)
    assert {row["short"]: row["mark"] for row in owners.frame["trees"]} == {
        "web": "changed",
        "cart": "",
    }
    assert f"picks {node}" in read(views.timeline(c, new["short"]).picture(), "said/")
    c.load.start("http://web/", rps=5)
    c.run(5)
    act(c, "scale deployment web --replicas=4")
    assert "web: 3 → 4" in read(views.load(c).picture(), "marker/")


@pytest.mark.slow
def test_service_accounts_and_custom_resources_are_counted_in_later_stories(c):
    before = act(c, "create configmap other").frame["card_names"]
    c.apply(
        "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, "
        "metadata: {name: plants.example.com}, spec: {group: example.com, scope: Namespaced, "
        "names: {kind: Plant, plural: plants}, versions: [{name: v1, served: true, storage: true, "
        "schema: {openAPIV3Schema: {type: object}}}]}}"
    )
    act(c, "create serviceaccount robot")
    c.apply("{apiVersion: example.com/v1, kind: Plant, metadata: {name: fern}}")
    view = act(c, "label configmap other a=b")
    added = [one for one in view.frame["card_names"] if one not in before]
    assert [kind for kind, _ in added] == ["ServiceAccount", "CustomResourceDefinition", "Plant"]
    for kind, name in added:
        assert view.use(f"objects-{kind}-{name}").state()["head"]["selected"]
