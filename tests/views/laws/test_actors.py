"""In every step by chapter, the words name each component that the picture marks as acting.

The API server, etcd, the runtimes and the nodes' networks only carry or store a request. The views
of the controllers and of traffic have this law among their own tests. On etcd, the writer of the
highlighted write counts as acting.
"""

import re
from itertools import pairwise

import pytest

from kubelab import views
from kubelab.explain.chapters.chapter import ENDING, WAIT
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.sim.links import get_role
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others
from tests.views import stories
from tests.views.laws.steps import check_each_step_changes_the_picture, walk

pytestmark = pytest.mark.slow

CARRIERS = ("apiserver", "etcd", "runtime", "kernel", "tools", "resolver")
ACTIONS = {name: act for name, (act, _) in stories.STORIES.items()} | {
    "cascade": stories.run("delete deployment web"),
    "foreground": stories.run("delete deployment web --cascade=foreground --wait=false"),
    "orphan": stories.run("delete deployment web --cascade=orphan --wait=false"),
    "relabel": stories.run("label pod -l app=web app=old --overwrite"),
    "unexpose": stories.run("delete service web"),
    "expose": stories.run("expose deployment web --name=front --port=80 --type=NodePort"),
}
PREPARED = {build.__name__: build for build in stories.PREPARED_STORIES}


def play(name):
    """Return a cluster in which a story has come to its end."""
    if name in PREPARED:
        cluster = PREPARED[name](3)
    else:
        cluster = stories.build_cluster()
        ACTIONS[name](cluster, 3)
    views.architecture(cluster, by="chapter").end()
    return cluster


def list_acting_on_map(step):
    frame = step.frame
    for name in frame["involved"]:
        role, _, place = name.partition("/")
        if name in frame["stopped"] or get_role(name) in CARRIERS:
            continue
        if get_role(name) == "controller-manager":
            yield frame["controller"] or "controller"
        elif role in ("you", "faults"):
            yield "you"
        elif role == "kube-proxy":
            yield f"kube-proxy .*({place}|nodes)"
        elif role == "kubelet":
            yield f"kubelet on {place}|kubelets|kubelet .*{place}"
        else:
            yield place if role == "operator" else get_role(name).replace("-", ".")


def list_acting_on_owners(step):
    if "who" in step.picture:
        yield from step.frame["who"]["label"].split()


def list_acting_on_kubelet(step):
    if "--kl-tint-kubelet" in step.picture.get("kubelet", (0, 0, ""))[2]:
        yield "kubelet"


def list_acting_on_etcd(step):
    # An ending sums up an object, and its highlighted write is no step.
    if step.kind != ENDING and "history" in step.frame:
        history = step.frame["history"]
        for cell in (one for one in history["cells"] if one["is_current"]):
            yield history["columns"][cell["column"]]["writer"].removesuffix("s")


def list_acting_on_dns(step):
    card = step.picture.get("server", (0, 0, ""))[2].partition(">")[0]
    if "--kl-deep-dns" in card:
        yield "CoreDNS"


def find_unnamed(steps, list_acting):
    return [
        f"{step.label}: {pattern!r} is not in {step.words!r}"
        for step in steps
        for pattern in list_acting(step)
        if not re.search(pattern, step.words, re.I)
    ]


def list_cards(step):
    """Return the column of each card of an object, from the top down."""
    cards = [(y, x, key) for key, (x, y, _) in step.picture.items() if key.startswith("own/")]
    return {key: x for _, x, key in sorted(cards)}


def check_cards_stay(steps):
    for before, after in pairwise(steps):
        # A pod that is adopted joins its owner, and the first Service needs a column.
        kinds = {one.kind for one in after.cursor.chapter.milestones}
        adds_column = after.frame["services"] and not before.frame["services"]
        if MilestoneKind.ADOPTED not in kinds and not adds_column:
            old, new = list_cards(before), list_cards(after)
            kept = [one for one in old.items() if one[0] in new]
            assert kept == [one for one in new.items() if one[0] in old], after.words


def check_subjects_are_marked(steps):
    for step in (one for one in steps if one.kind not in (WAIT, ENDING)):
        for kind, key in {one.target for one in step.cursor.chapter.milestones}:
            if card := step.picture.get(f"own/{kind}/{key}"):
                assert "--kl-tint-" in card[2], f"{key} is not marked in {step.words!r}"


@pytest.mark.parametrize(
    "name",
    mark_others([*ACTIONS, *PREPARED], "sweep", keep=["cascade", "unexpose"]),
)
def test_whoever_is_marked_as_acting_is_named(name):
    cluster = play(name)
    owners = walk(views.owners(cluster, by="chapter").replay())
    unnamed = find_unnamed(owners, list_acting_on_owners)
    on_map = walk(views.architecture(cluster, by="chapter").replay())
    unnamed += find_unnamed(on_map, list_acting_on_map)
    in_etcd = walk(views.etcd(cluster, by="chapter").replay())
    unnamed += find_unnamed(in_etcd, list_acting_on_etcd)
    pods = [one.name for step in on_map for one in step.cursor.chapter.milestones if one.is_pod]
    for pod in pods[:1]:
        view = views.kubelet(cluster, pod, by="chapter").replay()
        unnamed += find_unnamed(walk(view), list_acting_on_kubelet)
    assert not unnamed, "\n".join(unnamed)
    check_each_step_changes_the_picture(owners)
    check_cards_stay(owners)
    check_subjects_are_marked(owners)


def test_the_dns_view_names_coredns_when_it_marks_it():
    cluster = stories.build_cluster()
    cluster.kubectl("run client --image=busybox -- sleep infinity")
    cluster.settle()
    for name in ("example.com", "nosuch"):
        cluster.terminal(f"kubectl exec client -- nslookup {name}")
    cluster.kubectl("expose deployment web --name=front --port=80")
    cluster.settle()
    cluster.dns.resolve("front", pod="client")
    steps = walk(views.dns(cluster, by="chapter").replay())
    assert sum(len(list(list_acting_on_dns(step))) for step in steps) > 2
    unnamed = find_unnamed(steps, list_acting_on_dns)
    assert not unnamed, "\n".join(unnamed)


def test_the_kubelet_view_draws_the_pod_whose_image_is_pulled():
    cluster = fork_settled(3)
    cluster.kubectl("create deployment web --image=nginx")
    cluster.settle()
    cluster.delete("Pod", cluster.list("Pod", "default")[0]["metadata"]["name"])
    cluster.settle()
    steps = walk(views.kubelet(cluster, by="chapter").replay())
    drawn = [step.frame["pod"] for step in steps if step.label == "Image pull"]
    assert drawn == [f"default/{cluster.list('Pod', 'default')[0]['metadata']['name']}"]


def test_the_map_lights_the_proxies_that_a_chapter_names():
    cluster = fork_settled(3)
    cluster.faults.stop("kube-proxy/node-2")
    cluster.kubectl("create deployment web --image=nginx")
    cluster.kubectl("expose deployment web --port=80")
    cluster.run(5)
    cluster.kubectl("scale deployment web --replicas=2")
    cluster.settle()
    steps, told = walk(views.architecture(cluster, by="chapter").replay()), 0
    for step in steps:
        parts = (one for one in step.picture.items() if one[0].startswith("kube-proxy/"))
        lit = [key for key, (_, _, body) in parts if "--kl-tint-proxy" in body]
        is_told = "kube-proxy updates its rules on node-1 and node-3" in step.words
        assert lit == (["kube-proxy/node-1", "kube-proxy/node-3"] if is_told else []), step.words
        told += is_told and step.label == "Endpoints"
    assert told == 1
