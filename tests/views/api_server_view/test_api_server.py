"""The API server view finds a cell's request, and each of its steps is true."""

import json
import re
from base64 import b64encode
from html import unescape

import pytest

from kubelab import Cluster, diy, views
from kubelab.api.objects import get
from kubelab.learn.packs import packs
from kubelab.learn.packs.playing.stage import Stage
from kubelab.views.api_server_view.drawing import draw
from kubelab.views.core.drawing.picture import HEIGHT
from tests.support.tiers import mark_others
from tests.views.api_server_view.cells import (
    BINDING,
    BOARD,
    CELLS,
    ENV,
    LIMITS,
    MAPS,
    POLICY,
    READER,
    RUN,
    TEXTBOOK,
    WEB,
    boot,
    display,
    perform,
    pipe,
    run_cell,
    write_pod,
)
from tests.views.laws.test_player import Buttons
from tests.views.truth import TEXT, find_problems

SAMPLE = [*TEXTBOOK, "foreign limit", "sidecar", "can-i no", "budget", "in a pod", "server down"]


def read_picture(view):
    return unescape(" ".join(text for _, text in TEXT.findall(view.picture().svg())))


def list_marked(view):
    return [row["label"] for row in view.frame["rows"] if row["state"]]


def open_after(*actions):
    c = boot().fork()
    for action in actions:
        perform(c, action)
    return views.api_server(c)


def type_line(page, line):
    return page.press("type", kind="feed", text=line)


@pytest.mark.slow
@pytest.mark.parametrize("name", mark_others(list(CELLS), "sweep", keep=SAMPLE))
def test_the_last_picture_makes_the_point_and_each_step_adds_one_stage(name):
    c, cell = run_cell(name), CELLS[name]
    view, size = views.api_server(c), len(c.trace)
    last = view.frame
    assert last["status"].startswith(cell.status)
    assert cell.headline in view.told
    assert cell.evidence in read_picture(view)
    labels = [one.label for one in view.chapters]
    assert len(labels) <= 10
    view.replay()
    for count in range(1, len(labels) + 1):
        assert list_marked(view) == [one for one in labels[1:count] if one != "Response"]
        assert bool(view.frame["status"]) == (count == len(labels))
        picture = view.picture()
        assert picture.height == HEIGHT
        assert not list(find_problems(c, picture, view.cursor.event))
        view.step()
    assert view.frame == last
    assert view.is_present
    assert len(c.trace) == size


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "kind", "obj"),
    [
        ("limit range", "Pod", "hello"),
        ("address", "Service", "web"),
        ("scale", "Deployment", "web"),
    ],
)
def test_the_marked_values_are_those_in_etcd(name, kind, obj):
    c = run_cell(name)
    frame = views.api_server(c).frame
    revision = int(frame["rows"][-2]["note"].split()[-1])
    stored = c.at(revision=revision).get(kind, obj)
    plain = [row for row in frame["changes"] if row[1][0] not in "[{"]
    assert len(plain) > 2
    for field, value, _, _ in plain:
        path = [int(one) if one.isdecimal() else one for one in re.findall(r"\w+", field)]
        assert json.dumps(get(stored, *path)).strip('"') == value.strip('"'), field


@pytest.mark.sweep
def test_consecutive_cells_on_one_cluster_each_show_their_own_request():
    c = boot().fork()
    for name, cell in TEXTBOOK.items():
        perform(c, "delete deployments,pods,quota --all")
        view = views.api_server(run_cell(name, c))
        assert cell.headline in view.told, name
        view.note_display()


def test_an_object_can_be_chosen():
    c = open_after(RUN, display, BOARD, "get pod hello").cluster
    assert "ConfigMap board is stored" in views.api_server(c).told
    assert "Pod hello is stored" in views.api_server(c, "pod/hello").told
    assert "No request for Pod other" in views.api_server(c, "pod/other").told
    with pytest.raises(ValueError, match="invalid object reference"):
        views.api_server(c, "a/b/c/d")


def test_a_policy_that_only_warns_is_not_said_to_pass():
    policy = POLICY.partition("mutations:")[0].replace("reinvocationPolicy: Never, ", "")
    policy += 'validations: [{expression: "false"}]}}'
    binding = BINDING.replace("policyName", "validationActions: [Warn], policyName")
    view = open_after(*(one.replace("Mutating", "Validating") for one in (policy, binding)), RUN)
    assert "with a warning" in view.told
    assert "Policy mesh, and is not refused" in view.back(3).told


def test_the_step_into_etcd_shows_the_finalizer_that_keeps_an_object():
    keep = """patch configmap board -p '{"metadata":{"finalizers":["example.com/backup"]}}'"""
    view = open_after(BOARD, keep, "delete configmap board --wait=false").back(2)
    assert "deletionTimestamp. It stays until its finalizers" in view.told
    assert "finalizers: [example.com/backup]" in read_picture(view)


def test_a_denial_gives_way_to_its_retry():
    view = open_after("get pods --as=ann", *READER, "get pods --as=ann")
    assert view.frame["status"] == "200 OK"


@pytest.mark.slow
@pytest.mark.parametrize("place", ["alone", "tab", "fork"])
def test_a_typed_line_begins_its_own_request(place):
    view = open_after(BOARD)
    page = Buttons(
        view.cluster.show() if place == "tab" else view.fork() if place == "fork" else view
    )
    if place == "tab":
        page.select("component", "apiserver-1")
        page.use("api_server")
        assert page.head["tabs"][-1]["label"] == "API server ×"
    for line, method, ending in [
        ("get pods --as=ann", "GET", "User ann may not list"),
        ("get nodes", "GET", "returns 2 nodes"),
        (RUN, "POST", "Pod hello is stored"),
    ]:
        assert type_line(page, f"kubectl {line}") == f"You send a {method} request."
        steps = page.step_to_end()
        assert ending in steps[-1]
        assert page.replay() == steps
    type_line(page, f"kubectl {RUN} --dry-run=client")
    assert "sent no request" in page.head["alert"]
    assert "hello" not in page.press("undo")
    assert page.use("list-as")
    assert "guest may not list" in page.press("finish")


def test_a_cell_that_sends_nothing_says_that_the_request_is_older():
    assert "sent no request since" in open_after(BOARD, display, f"{RUN} --dry-run=client").told
    assert "sent no request" not in open_after(BOARD).told


def test_a_rewind_forgets_the_request():
    view = open_after(BOARD)
    c, size = view.cluster, len(view.cluster.trace)
    c.kubectl(RUN)
    assert "hello" in view.told
    c.rewind(size)
    assert "board" in view.told


@pytest.mark.slow
def test_exports_have_the_steps_of_a_mere_read():
    assert views.sheet(open_after("get pods")).count("<li><b>") == 5


SECRET = "{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {key: hunter22}}"
SECRET_LINES = [
    "create secret generic other --from-literal=key=hunter22",
    """patch secret db -p '{"stringData":{"key":"hunter22"}}'""",
    """patch secret db -p '{"stringData":{"$patch":"remove","key":"hunter22"}}'""",
    pipe("apply", SECRET),
    "get pods --token=hunter22",
]


@pytest.mark.slow
@pytest.mark.parametrize("line", mark_others(SECRET_LINES, "sweep", keep=SECRET_LINES[:3]))
def test_secrets_stay_out_of_the_view_and_its_exports(line):
    view = open_after("create secret generic db")
    page = Buttons(view)
    for part in f"kubectl {line}".splitlines():
        type_line(page, part)
    page.press("finish")
    text = views.export(view) + views.sheet(view) + repr(view) + view.story()
    assert "hunter22" not in text
    assert b64encode(b"hunter22").decode()[:8] not in text


def test_the_client_still_says_why_a_secret_is_refused():
    c = open_after("create secret generic db --as=ann").cluster
    assert "secrets is forbidden" in views.architecture(c).told


@pytest.mark.slow
def test_a_large_value_is_shortened():
    body = {"metadata": {"name": "big"}, "data": {"file": "<b>x " * 200_000}}
    view = open_after(lambda c: c.request("POST", MAPS, body)).replay()
    assert len(json.dumps(view.frame)) < 5000
    assert "<b>" in read_picture(view)
    assert "<b>" not in view.picture().svg()


@pytest.mark.slow
def test_one_of_several_servers_is_named():
    c = Cluster(nodes=1, apiservers=2)
    c.settle()
    c.faults.stop("apiserver-1")
    c.kubectl(BOARD)
    assert "You → apiserver-2" in read_picture(views.api_server(c))


@pytest.mark.slow
def test_a_quiz_asks_whether_each_stage_passes():
    view = views.api_server(run_cell("missing verb"), play=True).replay()
    view.guess("Yes").step().guess("Yes").step()
    assert view.state()["head"]["score"] == "1 of 2 right"


@pytest.mark.slow
def test_a_task_shows_neither_its_setup_nor_its_causes():
    c = open_after(LIMITS, *READER).cluster
    c.history.setup_end, c.history.hides_causes = len(c.trace), True
    assert "not sent a request" in views.api_server(c.fork()).told
    for line in (RUN, WEB, "get pods -A --as=ann", "auth can-i delete pods --as=ann"):
        fork = c.fork()
        perform(fork, line)
        fork.run(1)
        view = views.api_server(fork)
        assert view.frame["sender"] == "You"
        assert not re.search(
            "LimitRange small|ann-reads|Role reader", views.sheet(view) + repr(view)
        )


@pytest.mark.slow
@pytest.mark.parametrize("in_exam", [False, True])
def test_a_real_task_begins_without_a_request(in_exam):
    c = Stage(packs.load_item(*packs.resolve_location("cka/refused")), in_exam=in_exam).cluster
    assert "not sent a request" in views.api_server(c).told
    c.kubectl(BOARD)
    assert "board is stored" in views.api_server(c).told


@pytest.mark.slow
def test_a_task_names_only_the_refuser_that_the_response_names():
    c = run_cell("budget")
    c.history.hides_causes = True
    assert "PodDisruptionBudget one forbids" in views.api_server(c).told
    assert list_marked(views.api_server(c))[-1] == "Eviction check"
    perform(c, LIMITS.replace("small", "memory").replace("default", "max"))
    perform(c, write_pod(resources={"limits": {"memory": "1Gi"}}).replace("hello", "big"))
    assert "The LimitRanger plugin refuses" in views.api_server(c).told


@pytest.mark.slow
def test_a_task_does_not_say_where_a_refused_value_came_from():
    c = boot().fork()
    c.history.hides_causes = True
    run_cell("foreign limit", c)
    for show in (views.api_server, Cluster.show):
        assert "from LimitRange" not in Buttons(show(c)).head["sentence"]["text"]
        assert (
            "from LimitRange" in Buttons(show(run_cell("foreign limit"))).head["sentence"]["text"]
        )


@pytest.mark.slow
def test_a_phone_keeps_the_row_that_does_not_match():
    grant = "create rolebinding ann-views --clusterrole=view --user=ann"
    view = open_after(grant, "get deploy coredns -n kube-system --as=ann")
    texts = [text for _, text in TEXT.findall(draw(view.frame, 372).svg())]
    assert any("more line" in text for text in texts)
    assert "namespace" in texts


@pytest.mark.slow
def test_a_long_body_keeps_its_resource_version():
    view = open_after(WEB, "get deploy web -o yaml > web.yaml", "replace -f web.yaml").replay()
    assert "resourceVersion" in read_picture(view)


@pytest.mark.slow
def test_the_tab_keeps_its_stage_while_another_is_open():
    bench = open_after(RUN).cluster.show().select("tab", "api_server")
    page = Buttons(bench)
    page.press("replay")
    stage = page.press("step")
    page.select("tab", "map")
    page.select("tab", "api_server")
    assert page.headline == stage


@pytest.mark.slow
def test_a_long_manifest_keeps_what_admission_refuses():
    manifest = write_pod(env=ENV, securityContext={"privileged": True})
    view = open_after(*CELLS["pod security"].setup, manifest)
    assert "privileged: true" in read_picture(view)
    assert "privileged: true" in read_picture(view.replay())


@pytest.mark.slow
def test_a_fork_in_the_middle_of_a_request_can_finish_it():
    fork = open_after(RUN).replay().step(2).fork()
    assert "waiting for etcd" in fork.told
    assert "Pod hello is stored" in Buttons(fork).press("step")


@pytest.mark.slow
def test_a_learners_server_shows_no_older_request():
    c = open_after(BOARD).cluster
    c.replace("apiserver", diy.get_lab("apiserver").solution)
    c.kubectl("create configmap other")
    assert "Nothing was recorded" in views.api_server(c).told


@pytest.mark.slow
def test_a_saved_cluster_opens_without_a_request(tmp_path):
    open_after(BOARD).cluster.save(tmp_path / "saved.kubelab")
    c = Cluster.open(tmp_path / "saved.kubelab")
    assert "not sent a request" in views.api_server(c).told
    c.kubectl(RUN)
    assert "Pod hello is stored" in views.api_server(c).told


@pytest.mark.slow
def test_an_ingress_without_a_controller_wakes_no_component():
    c = boot().fork()
    c.kubectl("create ingress shop --rule=shop.test/*=web:80")
    c.settle()
    view = views.api_server(c).replay()
    told = [view.step().told for _ in view.chapters]
    assert any("The write wakes no component" in one for one in told)
