"""True numbers and true refusals: what an ending shows is checked against the cluster itself."""

import json
import re
from itertools import product

import pytest

from kubelab.explain.story import get_story
from tests.explain.laws import cases
from tests.explain.laws.mistakes import MISTAKES, list_workloads
from tests.support.endings import press
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.tools.oncall.broken import play

pytestmark = pytest.mark.slow

APP = r"(?:(?P<namespace>[\w-]+)/)?(?P<app>[\w.-]+)(?: in (?:namespace )?(?P<home>[\w-]+))?"
COUNTS = (
    rf"{APP} (?:has|is stuck with) (?P<count>\d+) of \d+ pods? Ready",
    rf"{APP} (?:is running with|now has) (?P<count>\d+) Ready pods?",
    rf"[Pp]od {APP} is Ready\b",
    r"(?P<count>\d+) of \d+ application pods? (?:is|are) (?:reported )?Ready",
)
ANY_COUNT = re.compile(r"\d+ Ready pod|\d+ (application )?pods? (is |are )?(reported )?Ready")


def read_screen(page):
    sentence = page.head["sentence"]
    return f"{sentence['what']} {sentence['why']}"


def type_line(page, line):
    page.ask("type", kind="feed", text=line)
    while page.head.get("is_waiting"):
        page.ask("wait")


def read_ending(page, cluster):
    """Press End, and return the headline and its sentences."""
    press(page, "finish")
    assert get_story(cluster, len(cluster.trace)).list_chapters(cluster)[-1].ending
    return read_screen(page)


def count_ready_pods(cluster, app="", namespace=""):
    """Count the Ready pods that are named after an app, or those of all of the user's apps."""
    count = 0
    for pod in cluster.moment().list("Pod"):
        meta = pod["metadata"]
        if app:
            is_own = f"{meta['name']}-".lower().startswith(f"{app.lower()}-")
            is_own &= namespace in ("", meta["namespace"]) and "deletionTimestamp" not in meta
        else:
            is_own = meta["namespace"] != "kube-system"
        states = {row["type"]: row["status"] for row in pod["status"].get("conditions", ())}
        count += is_own and states.get("Ready") == "True"
    return count


def check_numbers(cluster, text):
    rest = text
    for pattern in COUNTS:
        for match in re.finditer(pattern, text):
            claim = match.groupdict()
            namespace = claim.get("namespace") or claim.get("home") or ""
            stored = count_ready_pods(cluster, claim.get("app", ""), namespace)
            assert int(claim.get("count", 1)) == stored, text
        rest = re.sub(pattern, "", rest)
    assert not ANY_COUNT.search(rest), f"The law cannot read a count in: {text}"


def build_app(name, kind):
    """Return a workload with a mistake, or a pod with the same one."""
    obj = MISTAKES[name].plant(list_workloads()[0])
    spec = obj["spec"]["template"]["spec"]
    obj["metadata"]["name"] = "library"
    if kind == "Pod":
        return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "library"}, "spec": spec}
    return obj


PLANTED = [("pinned claim", "Pod"), ("pinned claim", "workload"), ("probe's port", "Pod")]
PLANTED = list(dict.fromkeys([*PLANTED, *product(MISTAKES, ("Pod", "workload"))]))


@pytest.mark.parametrize(("name", "kind"), mark_others(PLANTED, "sweep", keep=3))
def test_an_app_with_a_mistake_has_its_true_number_of_ready_pods(name, kind):
    cluster = cases.build_cluster("clean", 0).fork()
    play(cluster, [*MISTAKES[name].steps, 10])
    page = Page(cluster.show())
    type_line(page, f"kubectl apply -f - <<'EOF'\n{json.dumps(build_app(name, kind))}\nEOF")
    check_numbers(cluster, read_ending(page, cluster))


SETBACKS = {
    "none": "",
    "manager": "stop controller-manager",
    "scheduler": "stop scheduler",
    "kubelet": "stop kubelet/NODE",
    "runtime": "stop runtime/NODE",
    "split": "partition NODE from apiserver-1",
    "power": "stop_node NODE",
}
CHANGES = {
    "create": "kubectl create deployment api --image=nginx --replicas=3",
    "scale": "kubectl scale deployment web --replicas=5",
    "image": "kubectl set image deployment web nginx=nginx:nope",
    "delete": "kubectl delete pod POD --wait=false",
    "nodes": "stop_node node-1; stop_node node-2; stop_node node-3",
    "node object": "kubectl delete node NODE",
}
STORIES = [("kubelet", "create"), ("none", "nodes"), ("manager", "scale")]
STORIES = list(dict.fromkeys([*STORIES, *product(SETBACKS, CHANGES)]))


@pytest.mark.parametrize(("setback", "change"), mark_others(STORIES, "sweep", keep=1))
def test_a_change_during_a_fault_has_its_true_number_of_ready_pods(setback, change):
    cluster = cases.build_cluster("clean", 0).fork()
    lines = [cases.fill_in(cluster, one) for one in (SETBACKS[setback], CHANGES[change]) if one]
    page = Page(cluster.show())
    for line in lines:
        type_line(page, line)
        check_numbers(cluster, read_ending(page, cluster))


@pytest.mark.parametrize(
    "text",
    [
        "web is running with 3 Ready pods.",
        "web is stuck with 1 of 2 pods Ready.",
        "Pod library is Ready on node-2.",
        "3 of 3 nodes and 2 of 3 application pods are Ready.",
        "There are 2 Ready pods.",
    ],
)
def test_the_law_rejects_a_false_or_unknown_count(text):
    with pytest.raises(AssertionError):
        check_numbers(cases.build_cluster("clean", 0), text)


READER = (
    "kubectl create clusterrole reader --verb=get,list --resource=pods,nodes; "
    "kubectl create clusterrolebinding ada --clusterrole=reader --user=ada"
)
COMMANDS = {
    "all": "delete all --all",
    "labeled": "delete all -l app=web",
    "ignored": "delete pod nope --ignore-not-found",
    "missing": "delete pod nope",
    "scale": "scale deployment web --replicas=5",
    "create": "create configmap prices",
    "exists": "create deployment web --image=nginx",
    "invalid": "create configmap Prices",
    "forbidden": "delete deployment web --as=ada",
    "no events": "describe pod client --as=ada",
    "no lease": "describe node node-1 --as=ada",
    "pod": "delete pod POD --wait=false",
    "dry run": "delete deployment web --dry-run=server",
    "label": "label service web tier=front",
}
OBSTACLES = {
    "none": "",
    "slow disk": "slow_disk etcd-1 8s",
    "etcd": "stop etcd-1",
    "server": "stop apiserver-1",
    "split": "partition etcd-1 from apiserver-1",
    "slow link": "set_latency apiserver-1 etcd-1 40s",
    "manager": "stop controller-manager",
}
REQUESTS = [("none", one) for one in ("all", "ignored", "missing", "no events")]
REQUESTS += [("slow disk", "scale"), ("etcd", "create")]
REQUESTS = list(dict.fromkeys([*REQUESTS, *product(OBSTACLES, COMMANDS)]))


def read_wishes(cluster):
    """Return what only the commands above can change."""
    moment = cluster.moment()
    objects = [
        one
        for kind in ("Deployment", "Service", "ConfigMap", "Pod")
        for one in moment.list(kind, "default")
    ]
    return [
        (one["metadata"]["uid"], one["metadata"].get("labels"), one.get("spec"))
        for one in objects
        if "deletionTimestamp" not in one["metadata"]
    ]


@pytest.mark.parametrize(("obstacle", "command"), mark_others(REQUESTS, "sweep", keep=6))
def test_only_a_request_that_failed_and_was_not_stored_is_refused(obstacle, command):
    cluster = cases.build_cluster("clean", 0).fork()
    for line in filter(None, [READER, OBSTACLES[obstacle], "skip 1s"]):
        assert not cluster.terminal(line).status
    line, before = f"kubectl {cases.fill_in(cluster, COMMANDS[command])}", read_wishes(cluster)
    has_failed = bool(cluster.fork().terminal(line).status)
    page = Page(cluster.show())
    type_line(page, line)
    first = read_screen(page)
    press(page, "finish")
    text, is_stored = read_screen(page), read_wishes(cluster) != before
    for screen in (first, text):
        if re.search("refuse[sd] your request", screen):
            assert has_failed and not is_stored, screen
    if "is not stored" in text or "Nothing was written" in text:
        assert not is_stored, text
    if "but it was stored" in text:
        assert has_failed and is_stored, text
    if (obstacle, command) in (("none", "missing"), ("none", "forbidden"), ("none", "exists")):
        assert "refused your request" in text
    if (obstacle, command) == ("slow disk", "scale"):
        assert "may still be stored" in first and "timed out, but it was stored" in text
