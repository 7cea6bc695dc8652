"""The owners view draws ownership and selectors, and shows where labels do not match."""

from __future__ import annotations

from functools import cache
from typing import Any

import pytest

from kubelab import Cluster, views
from kubelab.views.core.drawing.names import use_names_of
from kubelab.views.core.drawing.picture import LABELS
from kubelab.views.owners_view import tree
from tests.views.laws.steps import walk


def web(replicas: int = 3, selector: str = "web") -> list[dict[str, Any]]:
    """Build a Deployment and a Service. With any other `selector`, the Service matches no pods."""
    labels = {"app": "web"}
    template = {
        "metadata": {"labels": labels},
        "spec": {"containers": [{"name": "web", "image": "nginx"}]},
    }
    return [
        {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": "web"},
            "spec": {
                "replicas": replicas,
                "selector": {"matchLabels": labels},
                "template": template,
            },
        },
        {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {"name": "web"},
            "spec": {"selector": {"app": selector}, "ports": [{"port": 80}]},
        },
    ]


@cache
def settled(**options: Any) -> Cluster:
    """Return a cached, settled cluster with the objects from `web`."""
    cluster = Cluster(nodes=2, dns=False)
    cluster.apply(web(**options))
    cluster.settle()
    return cluster


def made(**options: Any) -> Cluster:
    """Return a fork of the settled cluster."""
    return settled(**options).fork()


def test_a_deployment_owns_a_replica_set_that_owns_pods() -> None:
    """The tree has three levels with counts, and the Service selects the pods."""
    frame = views.owners(made()).frame
    deployment = next(row for row in frame["trees"] if row["kind"] == "Deployment")
    (replica_set,) = deployment["children"]
    assert (deployment["word"], replica_set["kind"]) == ("3 of 3 ready", "ReplicaSet")
    assert [pod["kind"] for pod in replica_set["children"]] == ["Pod"] * 3
    service = next(row for row in frame["services"] if row["short"] == "web")
    assert len(service["fits"]) == 3
    assert service["ready"] == 3


@pytest.mark.slow
def test_a_typo_in_a_selector_is_shown_beside_the_nearest_labels(check_picture) -> None:
    """A Service that selects nothing shows the closest pod and the label that differs."""
    view = views.owners(made(selector="wbe"))
    (service,) = (row for row in view.frame["services"] if row["short"] == "web")
    assert service["fits"] == []
    assert service["selector"] == [["app=wbe", False]]
    assert service["near_labels"] == [["app=web", False]]
    assert "selects no pod" in view.state()["head"]["alt"]
    check_picture(view)


@pytest.mark.parametrize(
    ("name", "app", "hint"),
    [("web", "frontend", True), ("web-public", "wbe", True), ("api", "api", False),
     ("webs", "webs", False), ("typo", "wbe", True), ("hooks", "webhook", False)],
)  # fmt: skip
def test_the_labels_of_another_app_are_no_hint(name: str, app: str, hint: bool) -> None:
    cluster = made()
    service = web(selector=app)[1] | {"metadata": {"name": name}}
    cluster.apply(service)
    card = views.owners(cluster).picture().piece(f"svc/default/{name}")
    assert "but no pod matches" in card.label and ("a pod has app=web" in card.label) == hint


def test_a_cascade_leaves_each_card_where_it_was() -> None:
    cluster = made()
    cluster.kubectl("create deployment peers --image=redis")
    cluster.run(10)
    cluster.kubectl("delete deployment web")
    cluster.settle()
    steps = walk(views.owners(cluster, by="chapter").replay())
    places = [
        {key: piece[:2] for key, piece in step.picture.items() if key.startswith(("own/", "svc/"))}
        for step in steps
    ]
    assert len(places[0]) == 9 and all(one == places[0] for one in places)
    (deletion,) = (one for one in steps if "collector deletes 3 pods" in one.words)
    assert sum(key.startswith("arrow/") for key in deletion.picture) == 3
    assert "a pod has" not in steps[-1].picture["svc/default/web"][2]


@pytest.mark.slow
def test_siblings_fold() -> None:
    """Only five pods are drawn, and the rest are shown as a count."""
    view = views.owners(made(replicas=20))
    picture = view.picture()
    assert sum(piece.kind == "Pod" for piece in picture.pieces) == 5
    assert "15 more pods, all ready" in picture.svg()


def test_every_step_makes_or_cuts_a_link_and_back_is_exact() -> None:
    cluster = made()
    view = views.owners(cluster).first()
    drawn = [view.picture().svg()]
    drawn += [view.step().picture().svg() for _ in range(6)]
    for before in reversed(drawn[:-1]):
        assert view.back().picture().svg() == before


def test_labels_are_tried_out_on_a_what_if() -> None:
    """Relabeling a pod creates a fork in which the pod is orphaned. The original is unchanged."""
    cluster = made()
    view = views.owners(cluster)
    pod = cluster.moment().list("Pod", "default")[0]["metadata"]["name"]
    before = len(cluster.trace)
    view.select("Pod", f"default/{pod}")
    where = view.use("labels", "app=study")
    assert where.origin is view and len(cluster.trace) == before
    alone = [row["short"] for row in where.frame["trees"] if row["kind"] == "Pod"]
    assert alone == [pod]
    assert pod not in where.frame["services"][0]["fits"]
    with pytest.raises(ValueError, match="'app' is not a valid label"):
        view.use("labels", "app")


def test_a_deletion_is_previewed_by_its_policy() -> None:
    """Each propagation policy previews its effect. Nothing is deleted until Delete is pressed."""
    cluster = made()
    view = views.owners(cluster)
    view.select("Deployment", "default/web")
    said = {}
    for policy in ("background", "foreground", "orphan"):
        view.use("policy", policy)
        said[policy] = [view.frame["deletion"], view.picture().svg().count("would be deleted")]
    assert said["background"][0].startswith(
        "Background: web is deleted immediately, followed by 1 ReplicaSet"
    )
    assert "1 ReplicaSet and 3 Pods first" in said["foreground"][0]
    assert "without an owner" in said["orphan"][0] and said["orphan"][1] == 1
    assert cluster.moment().list("Deployment", "default")
    view.use("delete")
    assert not cluster.moment().list("Deployment", "default")
    assert cluster.moment().list("ReplicaSet", "default")


def relabelled() -> Any:
    """Return a view at the step in which a pod is relabeled, and the pod's name."""
    cluster = made()
    pod = cluster.list("Pod", "default")[0]["metadata"]["name"]
    cluster.kubectl(f"label pod {pod} app=study --overwrite")
    view = views.owners(cluster, by="message").mine()
    while not view.step().frame["who"]:
        pass
    return view, pod


def test_another_label_lets_the_line_to_the_service_go_on_landing() -> None:
    """The label and the line to the Service change only when the request arrives."""
    view, pod = relabelled()
    who = view.frame["who"]
    assert (who["label"], who["target"]) == ("You", f"own/Pod/default/{pod}")
    line = f"selects/default/web/own/Pod/default/{pod}"
    before, after = view.before_step(), view.picture()
    assert line in before.keys and line not in after.keys
    assert line.replace("selects/", "lost/") in after.keys
    assert "app=study" not in before.svg() and "app=study" in after.svg()
    assert not any(piece.way for piece in before.pieces)
    (sent,) = [piece for piece in after.pieces if piece.kind == "message"]
    assert sent.event == view.cursor.focus and sent.label == "update"


def test_what_is_deleted_is_seen_going() -> None:
    """A deleted pod is drawn one last time, with the kubelet's request that deleted it."""
    cluster = made()
    pod = cluster.list("Pod", "default")[0]["metadata"]["name"]
    cluster.delete("Pod", pod)
    cluster.settle()
    view = views.owners(cluster)
    view.scrub(view.stops.ids[-1])
    while (view.frame["who"] or {}).get("text") != "delete":
        view.back()
    assert view.frame["who"]["target"] == f"own/Pod/default/{pod}"
    assert view.frame["who"]["actor"] == "kubelet"
    piece = view.picture().piece(f"own/Pod/default/{pod}")
    assert piece is not None and piece.state == "leaving"


@pytest.mark.slow
@pytest.mark.parametrize("width", [340, 700, 860, 1100, 1300])
def test_cards_keep_apart_at_every_width(width: int) -> None:
    """Objects and message labels stay inside the picture and do not overlap."""
    view, _ = relabelled()
    view.cluster.apply(web(9, "wbe"))
    view.cluster.settle()
    view.width = width
    for _ in range(4):
        pieces = [piece for piece in view.picture().pieces if piece.w and piece.layer >= 2]
        boxes = [
            (
                piece.x - (piece.w / 2 if piece.layer == LABELS else 0),
                piece.y - (piece.h / 2 if piece.layer == LABELS else 0),
                piece.w,
                piece.h,
            )
            for piece in pieces
            if not piece.passing
        ]
        for at, (x, y, w, h) in enumerate(boxes):
            assert x >= -0.1 and x + w <= width + 0.1
            for ox, oy, ow, oh in boxes[at + 1 :]:
                assert x + w <= ox or ox + ow <= x or y + h <= oy or oy + oh <= y
        view.back()


def test_a_learner_is_spoken_to() -> None:
    """The narration uses the second person for the user's actions."""
    cluster = Cluster(nodes=0, dns=False)
    cluster.settle()
    cluster.kubectl("run client --image=nginx")
    said = views.owners(cluster).state()["head"]["sentence"]["text"]
    assert said == "You create Pod client."


def test_replicas_whose_names_end_alike_are_abbreviated_differently() -> None:
    cluster = Cluster(nodes=1, dns=False)
    spec = {"containers": [{"name": "app", "image": "nginx"}]}
    (owner,) = cluster.apply("{apiVersion: v1, kind: Secret, metadata: {name: storefront}}")
    reference = {"apiVersion": "v1", "kind": "Secret", "name": "storefront", "controller": True}
    owners = [reference | {"uid": owner["metadata"]["uid"]}]
    for suffix in ("bcdk7", "bcfk7"):
        metadata = {"name": f"storefront-{suffix}", "ownerReferences": owners}
        cluster.apply({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
    frame = views.owners(cluster).frame
    with use_names_of(cluster):
        drawn = "".join(one.body for w in range(140, 260, 4) for one in tree.draw(frame, w).pieces)
    assert "…dk7<" in drawn and "…fk7<" in drawn and "…k7<" not in drawn


@pytest.mark.slow
def test_the_other_apps_make_room_for_the_pods_of_the_story() -> None:
    cluster = Cluster(nodes=0, dns=False)
    for number in range(12):
        cluster.kubectl(f"create deployment app-{number} --image=nginx")
    cluster.run(10)
    cluster.kubectl("scale deployment app-11 --replicas=3")
    cluster.run(1)
    pods = [pod["metadata"]["name"] for pod in cluster.list("Pod", selector="app=app-11")]
    picture = views.owners(cluster).picture()
    assert len(pods) == 3 and all(picture.piece(f"own/Pod/default/{name}") for name in pods)
