"""The kubelet view's fields preview another `command` or `args`, and Apply makes it real."""

import json

import pytest

from kubelab import Cluster, learn, views
from kubelab.views.kubelet_view.command_edits import format_field, parse_field
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.browser.cast import pod

TEMPLATE = {
    "metadata": {"labels": {"app": "app"}},
    "spec": {"containers": [{"name": "main", "image": "nginx", "command": ["false"]}]},
}


def make(kind, template=TEMPLATE, **spec):
    if kind == "Pod":
        return pod("app", image="nginx", container={"command": ["false"]})
    spec = {"selector": {"matchLabels": {"app": "app"}}, "template": template, **spec}
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "app"}, "spec": spec}


@pytest.fixture(scope="module")
def built():
    cluster = Cluster(nodes=1, dns=False)
    cluster.settle()
    return cluster


def open_page(built, *manifests):
    cluster = built.fork()
    cluster.apply(list(manifests))
    cluster.run(15)
    return Page(views.kubelet(cluster))


def list_controls(page):
    return {one["name"]: one for one in page.head["controls"].get("picture", ())}


def read_outcome(view):
    container = view.frame["interior"]["containers"][-1]
    rows = container["inside"]["processes"]
    return container["text"], [(one["command"], one["note"], one["ports"]) for one in rows]


@pytest.mark.parametrize(
    "words",
    [
        [],
        [""],
        ["sh", "-c", "echo 'a' \"b\" \\ $X"],
        ["it's"],
        ["a\nb", "\t"],
        ["[", "-f", "x", "]"],
    ],
)
def test_a_field_keeps_its_words(words):
    assert parse_field("args", format_field(words)) == words
    assert parse_field("args", json.dumps(words)) == words


@pytest.mark.parametrize("text", ["'open", "[a, [b]]", "[a", "[" * 5000, "x" * 10_001])
def test_a_field_refuses_what_is_no_list_of_words(text):
    with pytest.raises(ValueError, match="args"):
        parse_field("args", text)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "outcome"),
    [
        ("", "no longer stuck"),
        pytest.param("nginx", "code 0", marks=pytest.mark.sweep),
        pytest.param("ngnix", "The image has no program ngnix", marks=pytest.mark.sweep),
    ],
)
@pytest.mark.parametrize(
    "kind",
    mark_others(
        ["Pod", "Deployment", "StatefulSet", "DaemonSet", "ReplicaSet"],
        "sweep",
        keep=["Pod", "Deployment"],
    ),
)
def test_apply_gives_the_outcome_of_the_preview_and_undo_takes_it_back(built, kind, text, outcome):
    page = open_page(built, make(kind))
    cluster = page.live.view.cluster
    before, length = cluster.list("Pod"), len(cluster.trace)
    assert page.use("command", text) == "" and len(cluster.trace) == length
    assert page.head["sentence"]["what"].startswith("Preview: ")
    assert outcome in page.head["sentence"]["text"]
    assert ("files will be lost" in page.head["sentence"]["why"]) == (kind == "Pod")
    command = "replace --force" if kind == "Pod" else f"kubectl patch {kind.lower()} app"
    assert command in page.head["console"]["preview"]
    promised = read_outcome(page.live.view)
    assert page.use("apply") == "" and not page.head["preview"]
    cluster.run(40)
    newest = max(cluster.list("Pod"), key=lambda one: one["metadata"]["creationTimestamp"])
    assert read_outcome(views.kubelet(cluster, newest["metadata"]["name"]))[1] == promised[1]
    page.ask("undo", where="now")
    assert page.live.view.cluster.list("Pod") == before


@pytest.mark.slow
def test_both_fields_add_up_and_leave_drops_them(built):
    page = open_page(built, make("Deployment"))
    assert page.use("command", "sleep") == page.use("args", "999") == ""
    assert read_outcome(page.live.view) == ("running", [("sleep 999", "your command", [])])
    ending = page.head["sentence"]["what"]
    assert page.ask("replay") and page.ask("step") and page.head["sentence"]["what"] != ending
    assert page.finish()["sentence"]["what"] == ending
    page.ask("leave")
    assert not page.head["preview"]
    assert [list_controls(page)[name]["value"] for name in ("command", "args")] == ["false", ""]


@pytest.mark.slow
def test_a_job_and_a_paused_deployment_say_why_they_cannot_be_changed(built):
    template = {"spec": TEMPLATE["spec"] | {"restartPolicy": "Never"}}
    job = make("Job") | {"apiVersion": "batch/v1", "spec": {"template": template}}
    paused = open_page(built, make("Deployment"))
    paused.ask("type", kind="feed", text="kubectl rollout pause deployment app")
    paused.live.view.change(pod=paused.live.view.cluster.list("Pod")[0]["metadata"]["name"])
    for page, reason in ((open_page(built, job), "a Job's pod template"), (paused, "is paused")):
        assert reason in page.use("command", "true") and not page.head["preview"]


@pytest.mark.slow
def test_a_static_pod_says_where_it_comes_from():
    cluster = Cluster(nodes=1, control_plane="kubeadm")
    cluster.settle()
    page = Page(views.kubelet(cluster, "kube-system/kube-scheduler-control-plane"))
    assert "a file on its node" in page.use("command", "nothing") and not page.head["preview"]


@pytest.mark.slow
def test_a_secrets_value_is_masked_and_never_written_back(built):
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db"}}
    container = {"command": ["sh", "-c"], "args": ["sleep 999; echo tulip-42"]}
    app = pod("app", image="busybox", container=container)
    page = open_page(built, secret | {"stringData": {"password": "tulip-42"}}, app)
    view, shown = page.live.view, list_controls(page)["args"]["value"]
    assert "sleep 999" in shown and "tulip" not in json.dumps(view.frame) + view.picture().svg()
    assert "Secret's value" in page.use("args", f"{shown} more")
    assert page.use("command", "/bin/sh -c") == "" and "tulip" not in json.dumps(page.reply)
    assert page.use("apply") == ""
    (stored,) = view.cluster.get("pod/app")["spec"]["containers"]
    assert (list(stored["command"]), list(stored["args"])) == (["/bin/sh", "-c"], container["args"])


@pytest.mark.slow
def test_questions_and_tasks_have_no_fields():
    task = learn.challenge("kubelet/stuck", tab="node", resume=False)
    for view in (learn.what_if("kubelet/crash", tabs=False), task.view):
        page = Page(view)
        assert "calls" in list_controls(page) and "command" not in list_controls(page)
        assert page.use("command", "true")


@pytest.mark.slow
def test_the_end_of_a_replaced_pod_is_not_drawn_in_its_successor(built):
    page = open_page(built, pod("app", image="busybox", container={"args": ["sleep", "999"]}))
    assert page.use("args", "httpd -f -p 81") == page.use("apply") == ""
    view = page.live.view.run(40)
    assert read_outcome(view) == ("running", [("httpd -f -p 81", "your args", [":81"])])
    assert view.frame["interior"]["has_sandbox"] and view.frame["station"] == "ready"


@pytest.mark.sweep
def test_the_preview_of_a_long_rollout_says_that_it_stops_early(built):
    template = TEMPLATE | {"spec": {"containers": [{"name": "main", "image": "nginx"}]}}
    page = open_page(built, make("Deployment", template, replicas=80))
    page.live.view.change(
        pod=f"default/{page.live.view.cluster.list('Pod')[0]['metadata']['name']}"
    )
    assert page.use("command", "sleep 999") == ""
    assert page.head["sentence"]["what"] == "Preview: The story is not over yet."
    assert read_outcome(page.live.view)[1] == [("sleep 999", "your command", [])]
