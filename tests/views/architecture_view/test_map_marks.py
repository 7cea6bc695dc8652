"""The map's cards, marks and notes say what a story has changed, or what has prevented it."""

from __future__ import annotations

import json
from itertools import pairwise

import pytest

from kubelab import Cluster, learn, views
from tests.explain.laws.drawing import find_text_problems, list_texts
from tests.explain.laws.laws import press
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.truth import find_problems


def apply(manifest):
    return f"echo '{manifest}' | kubectl apply -f -"


PIZZAS = apply(
    "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: "
    "{name: pizzas.x.io}, spec: {group: x.io, scope: Namespaced, names: {kind: Pizza, plural: "
    "pizzas}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: "
    "{type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}"
)
LUNCH = apply("{apiVersion: x.io/v1, kind: Pizza, metadata: {name: lunch}, spec: {size: 2}}")
DENY = apply(
    "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, "
    "spec: {podSelector: {}}}"
)
SET_COLOR = """kubectl patch configmap settings -p '{"data":{"COLOR":"%s"}}'"""
PAUSE = "kubectl rollout pause deployment/web"
SCALE = "kubectl scale deployment web --replicas=4"


@pytest.fixture(scope="module")
def scene():
    c = Cluster(3)
    c.terminal("""kubectl create configmap settings --from-literal=COLOR=red
kubectl create secret generic db --from-literal=PASS=swordfish
kubectl create deployment web --image=nginx:1.27 --replicas=0
kubectl set env deployment/web --from=configmap/settings
kubectl set env deployment/web --from=secret/db
kubectl scale deployment web --replicas=3
kubectl expose deployment web --port=80""")
    c.run(15)
    return c


def play(scene, command, setup=""):
    """Return the view at a story's ending, and the picture of each chapter."""
    c = scene.fork()
    assert not c.terminal(f"{setup}\nskip 2s").status
    page, pictures = Page(c.show()), []
    page.ask("type", kind="feed", text=command)
    view = page.live.view.owner
    for _ in range(30):
        pictures.append(view.picture())
        problems = find_problems(c, pictures[-1], view.cursor.event)
        assert [one for one in problems if one.startswith("card/")] == []
        assert list(find_text_problems(pictures[-1])) == []
        if page.head["is_over"]:
            return view, pictures
        press(page, "step")
    pytest.fail("the story has no ending")


def read(picture, prefix=""):
    """Return the text of each piece whose key has a prefix."""
    pieces = (one for one in picture.pieces if one.key.startswith(prefix))
    return [" ".join(text for text, *_ in list_texts(one.markup())) for one in pieces]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setup", "command", "words"),
    mark_others(
        [
            (f"{PIZZAS}\nsettle\n{LUNCH}", LUNCH.replace("2", "3"), "Pizza lunch size: 2 → 3"),
            ("", "kubectl label node node-2 disk=ssd", "Node node-2 + label disk: ssd"),
            ("", "kubectl delete configmap settings", "ConfigMap settings COLOR=red gone"),
            ("", "kubectl create role r --verb=get --resource=pods", "Role r get pods new"),
            ("", "etcdctl put /greeting hello", "Key /greeting value=hello new"),
            (PAUSE, "kubectl set image deployment/web nginx=nginx:1.28", "1.28 still paused"),
            (PAUSE, "kubectl cordon node-1", "Deployment web paused, 3 ×"),
            (
                "",
                "kubectl set serviceaccount deployment web bot",
                '| serviceaccount "bot" not found',
            ),
            ("", DENY, "deny no rules allows nothing"),
            (
                "",
                "kubectl delete deployment web --as=ann",
                "refused by RBAC: delete Deployment web",
            ),
            (
                "kubectl create quota q --hard=pods=3",
                SCALE,
                "refused by ResourceQuota q: create Pod",
            ),
            (
                "kubectl label namespace default pod-security.kubernetes.io/enforce=restricted",
                "kubectl run p --image=nginx",
                "refused by PodSecurity",
            ),
        ],
        "sweep",
        keep=4,
    ),
)
def test_the_last_picture_says_what_happened(scene, setup, command, words):
    view, pictures = play(scene, command, setup)
    assert words in " | ".join(read(pictures[-1]))
    for card in view.frame["cards"]:
        view.select(card["kind"], card["name"]).state()
        is_object = card["mark"] != "gone" and card["kind"] != "Key"
        assert ("selected-yaml" in view.drawn_controls) == is_object


@pytest.mark.slow
def test_a_deleted_namespace_leaves_no_refusal(scene):
    setup = "kubectl create ns test\nkubectl -n test create deployment api --image=nginx\nsettle"
    view, pictures = play(scene, "kubectl delete namespace test", setup)
    assert read(pictures[-1], "card/Namespace") == ["Namespace test was Active gone"]
    assert view.frame["refusal"] is None


@pytest.mark.slow
def test_a_rollout_marks_its_pods_and_moves_nothing(scene):
    _, pictures = play(scene, "kubectl set image deployment/web nginx=nginx:1.28")
    assert not read(pictures[0], "gone/") and len(read(pictures[0], "card/ReplicaSet")) == 1
    assert read(pictures[-1], "card/Deployment") == ["Deployment web image: 1.27 → 1.28"]
    for prefix, end in (("gone/", "1.27 gone"), ("pod/default/", "1.28 new")):
        texts = read(pictures[-1], prefix)
        assert len(set(texts)) == 3 and all(text.endswith(end) for text in texts)
    for old, new in pairwise(pictures):
        for piece in old.pieces:
            if piece.key.startswith(("card/", "pod/", "gone/")) and piece.state != "waiting":
                later = new.piece(piece.key) or new.piece(f"gone/{piece.name}")
                assert (later.x, later.y) == (piece.x, piece.y), piece.key


@pytest.mark.slow
def test_each_pod_shows_the_value_that_it_started_with(scene):
    view, pictures = play(scene, SET_COLOR % "blue", f"{SET_COLOR % 'green'}\n{SCALE}\nsettle")
    assert read(pictures[-1], "card/ConfigMap") == ["ConfigMap settings COLOR: green → blue"]
    values = []
    for pod in (one for one in pictures[-1].pieces if one.kind == "Pod"):
        name = pod.name.partition("/")[2]
        values.append(view.cluster.kubectl(f"exec {name} -- printenv COLOR").strip())
        assert pod.label.endswith(f"COLOR={values[-1]}")
    assert sorted(values) == ["green", "red", "red", "red"]


def test_a_secret_shows_its_key_and_never_its_value(scene):
    secret = "{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {PASS: marlin}}"
    view, pictures = play(scene, apply(secret))
    assert read(pictures[-1], "card/Secret") == ["Secret db PASS → a new value"]
    everything = json.dumps(view.frame) + pictures[-1].svg()
    assert not any(one in everything for one in ("swordfish", "marlin", "c3dvcmRm", "bWFybGlu"))


def test_a_question_opens_without_the_marks_and_arrows_of_its_setup():
    view = learn.what_if("controllers/delete-pod", tabs=False)
    frame = Page(view).live.view.owner.frame
    assert frame["cards"] and not frame["hops"]
    assert not any(card["mark"] for card in frame["cards"])


def test_the_map_names_coredns_and_the_internet_and_counts_the_stored_pods(scene):
    c = scene.fork()
    picture = views.architecture(c).picture()
    assert read(picture, "system/") == ["CoreDNS", "CoreDNS"]
    assert read(picture, "stored-pods") == ["3 Pods"]
    c.terminal("kubectl run client --image=nginx:1.27; settle")
    c.dns.resolve("www.example.com", pod="client")
    picture = views.architecture(c).picture()
    assert read(picture, "stored-pods") == ["3 other Pods"]
    assert read(picture, "internet") == ["internet"]
    assert list(find_text_problems(picture)) == []


def test_the_text_check_finds_problems(scene):
    picture = views.architecture(scene.fork()).picture()
    picture.piece("scheduler").x, picture.piece("etcd-1").y = 0, -20
    problems = list(find_text_problems(picture))
    assert "'You' overlaps 'Scheduler'" in problems and "'etcd' leaves the picture" in problems


@pytest.mark.slow
def test_a_failed_pod_is_not_marked_as_new(scene):
    _, pictures = play(scene, "kubectl run bad --image=nginx:nope")
    assert "new" not in read(pictures[-1], "pod/default/bad")[0].split()


@pytest.mark.sweep
@pytest.mark.slow
def test_coredns_is_drawn_large_only_in_its_own_story(scene):
    def measure(command):
        picture = play(scene, command)[1][-1]
        assert bool(read(picture, "system/")) == (command == SCALE)
        return {one.w for one in picture.pieces if one.key.startswith("pod/kube-system/coredns")}

    assert max(measure(SCALE)) < 20
    assert min(measure("kubectl delete pods -n kube-system -l k8s-app=kube-dns")) >= 40


@pytest.mark.slow
def test_one_long_name_does_not_shrink_the_pods(scene):
    setup = "kubectl create deployment ingress-nginx-controller --image=nginx --replicas=3\nsettle"
    _, pictures = play(scene, "kubectl run client --image=nginx", setup)
    assert {one.w for one in pictures[-1].pieces if one.key.startswith("pod/default/")} == {40}
