"""The kernel's side of a challenge's screen: its tabs, its checklist and its saved output."""

import json
from types import SimpleNamespace

import pytest

from kubelab import learn
from kubelab.explain.records.waits import list_pending_waits
from kubelab.learn.tasks import attempts
from kubelab.sim.kernel import SECOND
from kubelab.views.core.widgets.widget import LiveView
from tests.support.page import Page
from tests.support.task_page import kept_work as kept_work

POD = "shop/pod.yaml"


@pytest.fixture
def task(kept_work):
    return learn.challenge("project/pod")


@pytest.mark.slow
def test_an_untouched_task_about_names_is_not_stuck_on_any_tab(kept_work):
    page = Page(learn.challenge("dns/fewer-queries", tab="dns").view)
    for tab in ("dns", "map"):
        page.select("tab", tab)
        assert page.head["chapters"]["items"][-1][0] == "Settled"


def test_a_refused_save_changes_nothing(task):
    before = task.session.folder.read()
    names = ("", "/a", "../a", "shop/.a", "shop", "shop/", f"{POD}/a", "a\nb", "a" * 300)
    for name, text in [*((name, "a") for name in names), (POD, "é" * 600_000)]:
        assert task.on_command({"do": "save", "name": name, "text": text})["saved"]["error"], name
    assert task.session.folder.read() == before


def test_creating_a_file_that_exists_keeps_its_text(task):
    before = task.session.folder.read()
    for name in (POD, "shop/new.yaml"):
        saved = task.on_command({"do": "save", "name": name, "is_new": True})["saved"]
        assert not saved["error"] and not saved["notice"]
    assert task.session.folder.read() == {**before, "shop/new.yaml": ""}


def test_line_endings_are_no_conflict_and_a_binary_file_gets_no_tab(task):
    task.session.folder.write({POD: "\ufeffa: 1\r\n", "logo.png": "a\0b"})
    reply = task.on_command({"do": "save", "name": POD, "text": "a: 2", "base": "a: 1\n"})
    texts = task.get_state()["texts"]
    assert (texts[POD], texts["logo.png"]) == ("a: 2\n", None) and not reply["saved"]["notice"]


@pytest.mark.sweep
@pytest.mark.slow
def test_a_solved_task_shows_its_result_and_saves_a_record_that_passes(task):
    replies = []
    page = SimpleNamespace(on_msg=lambda _: None, send=replies.append)
    live = task.view.live = LiveView(task.view, page)
    for message in (
        {"command": "task", "do": "save", "name": POD, "text": task.item.solution_files[POD]},
        {"command": "type", "kind": "feed", "text": "kubectl apply -f shop/"},
        {"command": "first"},
        {"command": "task", "do": "check"},
    ):
        live.received(page, message, [])
    head = replies[-1]["update"]["head"]
    assert {goal["state"] for goal in replies[-1]["task"]["goals"]} == {"met"}
    assert head["is_over"] and task.item.names["app"] in head["sentence"]["text"]
    saved, record = live.render_still(), attempts.build_output([task.id])
    assert record and record.items() <= saved.items()
    assert "Solved." in saved["text/html"] and "API server" in saved["text/html"]
    solved = attempts.load_solved(task.id, task.sitting.seed)
    assert attempts.replay(solved, task.sitting.entry.pack, "pod").check()


@pytest.mark.slow
@pytest.mark.usefixtures("task")
@pytest.mark.parametrize("has_player", [False, True])
def test_without_a_player_the_picture_shows_the_result_of_a_drain(has_player):
    task = learn.challenge("ops-maintenance/empty-node")
    page = SimpleNamespace(on_msg=lambda _: None, send=lambda _: None)
    live = task.view.live = LiveView(task.view, page)
    for line in task.item.solution.text.splitlines():
        message = {"command": "type", "kind": "feed", "text": line, "has_player": has_player}
        live.received(page, message, [])
    assert task.view.innermost.position.is_behind_cluster == has_player
    assert task.journal.screen.endswith("node/node-1 drained\n") != has_player


def click(page, name, value=""):
    """Use a control on a page that shows no player, and return the seconds that have passed."""
    world = page.live.view.cluster.world
    before = world.now
    assert page.use(name, value, has_player=False) == ""
    return (world.now - before) / SECOND


def list_pods(cluster):
    """Return the node and the name of each pod of web that is not being deleted."""
    pods = [pod for pod in cluster.list("pods") if "deletionTimestamp" not in pod["metadata"]]
    pairs = ((pod["spec"]["nodeName"], pod["metadata"]["name"]) for pod in pods)
    return sorted(pair for pair in pairs if pair[1].startswith("web-"))


@pytest.mark.slow
@pytest.mark.usefixtures("task")
def test_without_a_player_clicks_lead_to_their_outcome_and_replay():
    task = learn.challenge("tour/spread")
    page = Page(task.view)
    click(page, "power-node-2", True)
    assert "3 of 3 nodes" in page.head["sentence"]["text"] and page.head["is_over"]
    page.select("Pod", f"default/{list_pods(task.cluster)[1][1]}")
    click(page, "selected-delete")
    assert "1 new pod on node-2" in page.head["sentence"]["text"] and task.check().good
    solved = attempts.load_solved(task.id, task.sitting.seed)
    assert {json.loads(action)[0] for action in solved.commands} == {"run", "step"}
    replayed = attempts.replay(solved, task.sitting.entry.pack, "spread")
    assert replayed.stage.cluster.now == task.cluster.now and replayed.check()


@pytest.mark.sweep
@pytest.mark.usefixtures("task")
def test_a_reopened_task_has_the_outcome_of_its_last_click():
    task = learn.challenge("tour/spread")
    click(Page(task.view), "power-node-2", True)
    reopened = learn.challenge("tour/spread")
    assert reopened.cluster is not task.cluster and reopened.cluster.now == task.cluster.now
    assert "NotReady" not in str(reopened.cluster.kubectl("get nodes"))


@pytest.mark.slow
@pytest.mark.usefixtures("task")
def test_without_a_player_a_click_never_passes_a_slow_timer():
    page = Page(learn.challenge("tour/spread").view)
    assert "Press End" not in page.use("power-node-1", False)
    page.ask("task", do="test")
    cluster = page.live.view.cluster
    pods = list_pods(cluster)
    assert click(page, "power-node-1", False) < 5
    click(page, "power-node-1", True)
    assert list_pods(cluster) == pods
    # Another action's story is still going when the pods' toleration is about to expire.
    click(page, "power-node-3", False)
    cluster.run(60)
    eviction_ns = min(wait.until_ns for wait in list_pending_waits(cluster.world))
    cluster.run((eviction_ns - cluster.world.now) / SECOND - 2.5)
    assert click(page, "power-node-2", True) > 1
    assert cluster.world.now < eviction_ns and list_pods(cluster) == pods


@pytest.mark.slow
@pytest.mark.usefixtures("task")
def test_a_change_is_no_new_hint():
    task = learn.challenge("tour/spread")
    page = Page(task.view)
    shown = page.ask("task", do="hint")["task"]
    assert shown["hints"] == [f"Hint 1/3: {task.item.hints[0]}"] and shown["hints_given"] == 1
    click(page, "power-node-2", True)
    assert not {"hints", "hints_given"} & page.reply["task"].keys()
