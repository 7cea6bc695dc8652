"""An output stays with its own story once a later cell shows the cluster after another action."""

import gc
import weakref

import pytest

from kubelab import Cluster
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.frames.rendering import Renderer
from kubelab.views.core.widgets.bookmark import GONE
from tests.support.tiers import mark_others
from tests.views.core.widgets.notebook import Notebook

pytest.importorskip("anywidget")
pytestmark = pytest.mark.slow

CREATE_WEB = 'k("create deployment web --image=nginx --replicas=2")'
WEB = f"{CREATE_WEB}; c.settle()"
SHOP = 'k("create deployment shop --image=redis"); c.settle()'
POWER_CUT = 'c.faults.stop_node("node-2")'
MAP = "views.architecture(c, by='chapter')"


@pytest.fixture(scope="module")
def booted():
    cluster = Cluster(nodes=2)
    cluster.settle()
    return cluster


@pytest.fixture
def notebook(booted, monkeypatch):
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    with Notebook(booted.fork()) as notebook:
        yield notebook


def test_an_output_follows_until_the_cluster_is_displayed_again(notebook):
    first = notebook.run(WEB, MAP)
    own = first.screen
    notebook.run(SHOP)
    assert "shop" in first.text and not first.is_earlier
    notebook.run("", "views.etcd(c.fork())")
    assert not first.is_earlier
    notebook.run("", "views.etcd(c).back()")
    assert first.is_earlier and first.screen == own
    assert "shop" in first.press("now").text and not first.is_earlier


def test_an_earlier_output_still_offers_the_steps_of_its_cells_wait(notebook):
    notebook.run(WEB)
    first = notebook.run(f"{POWER_CUT}; c.run(60)", "views.controllers(c)")
    notebook.run(SHOP, "views.controllers(c)")
    assert first.is_earlier and first.head["is_at_end"]
    assert first.press("replay").text.startswith("You power off node-2")


def test_going_to_now_shows_what_the_last_cell_does(notebook):
    first = notebook.run('k("create configmap a")', "views.etcd(c)")
    last = notebook.run('k("create configmap b")', "views.etcd(c)")
    own = last.screen
    assert first.screen != own
    assert first.press("now").screen == last.screen == own


def test_an_output_returns_to_where_the_user_left_it(notebook):
    first = notebook.run(WEB, "c.show()").press("replay").press("step")
    left = first.press("tab", name="etcd").screen
    notebook.run(SHOP, MAP)
    assert first.is_earlier and first.screen == left and first.head["tab"] == "etcd"


def test_tabs_tell_the_earlier_story(notebook):
    def visit(output):
        tabs = ("scheduler", "etcd", "dns", "node", "map")
        screens = [output.press("tab", name=tab).screen for tab in tabs]
        output.press("replay").press("step").press("tab", name="scheduler")
        return [*screens, output.press("finish").press("tab", name="map").screen]

    first = notebook.run(WEB, "c.show()")
    alone = notebook.run("", "c.fork().show()")
    notebook.run(SHOP, MAP)
    assert visit(first) == visit(alone) and first.is_earlier


def test_a_preview_stays_in_the_past_until_it_is_applied(notebook):
    first = notebook.run(WEB, "views.scheduler(c)")
    notebook.run(SHOP, MAP)
    first.press("control", name="pods", value="5")
    assert first.is_earlier and first.head["preview"]
    assert not first.press("control", name="apply").is_earlier
    assert notebook.c.get("Deployment", "web")["spec"]["replicas"] == 5


@pytest.mark.parametrize(
    "shown",
    mark_others(
        ["views.architecture(c)", "views.etcd(c, noise=True, by='message')", "views.dns(c)"],
        "sweep",
        keep=1,
    ),
)
def test_a_finished_story_stops_at_any_step_size(notebook, shown):
    first, size = notebook.run(WEB, shown), len(notebook.c.trace)
    notebook.run(SHOP, MAP)
    for command in ("step", "step", "finish", "tick"):
        assert first.press(command, seconds=1).head["focus"] <= size
    assert first.is_earlier


def test_an_ending_stays_although_earlier_work_is_unfinished(notebook):
    notebook.run(f'{WEB}; c.faults.stop_node("node-2"); c.run(60)')
    first = notebook.run('k("create configmap a")', MAP).press("finish")
    assert first.view.player.can_continue
    ending = first.screen
    notebook.run('k("create configmap b"); c.run(5)', MAP)
    assert first.press("step").press("finish").screen == ending
    assert "Go to now" in first.head["alert"]


def test_an_interrupted_story_continues_into_what_really_followed(notebook):
    first = notebook.run(CREATE_WEB, MAP)
    own = first.screen
    second = notebook.run('k("scale deployment web --replicas=3"); c.settle()', MAP)
    notebook.run(SHOP, MAP)
    assert first.screen == own
    told = [first.press("step").text for _ in range(15)]
    assert told[-1] == second.text and "shop" not in " ".join(told)
    assert first.is_earlier and first.head["is_over"]


def test_an_interrupted_story_that_catches_up_runs_the_cluster(notebook):
    first = notebook.run(CREATE_WEB, MAP)
    notebook.run('k("scale deployment web --replicas=3")', MAP)
    assert not first.press("finish").is_earlier
    assert notebook.c.get("Deployment", "web")["status"]["readyReplicas"] == 3


def test_commands_forms_and_save_work_in_the_present(notebook, tmp_path):
    typed, form, saved, completed = (notebook.run("", "c.show()") for _ in range(4))
    notebook.run(SHOP, MAP)
    completed.press("complete", text="kubectl get deployment sh")
    assert "shop" in str(completed.reply["completion"]) and completed.is_earlier
    assert not form.press("control", name="add-manifest", phase="open").is_earlier
    saved.press("control", name="save", value={"file": str(tmp_path / "a")})
    assert Cluster.open(tmp_path / "a.kubelab").get("Deployment", "shop")
    typed.press("type", kind="feed", text="kubectl delete deployment shop")
    assert not typed.is_earlier and not notebook.c.list("Deployment", "default")


def test_outputs_with_no_action_between_them_move_together(notebook):
    first, second = notebook.run(WEB, MAP), notebook.run("c.settle(); k('get pods')", MAP)
    assert not first.is_earlier
    last = notebook.run(SHOP, MAP)
    own = last.screen
    for output, command in (second, "replay"), (second, "step"), (first, "step"), (first, "finish"):
        before = output.text
        assert before != output.press(command).text == first.text == second.text
    assert first.is_earlier and second.is_earlier and last.screen == own


@pytest.mark.parametrize(
    ("action", "wait"),
    mark_others(
        [(POWER_CUT, "c.run(10)"), (CREATE_WEB, "c.settle()"), (CREATE_WEB, "c.step(50)")],
        "sweep",
        keep=1,
    ),
)
def test_a_cell_that_only_runs_the_cluster_has_its_own_picture(notebook, action, wait):
    first = notebook.run(action, MAP)
    before = first.screen
    second = notebook.run(wait, MAP)
    after = second.screen
    assert first.screen == before != after
    notebook.run(SHOP, MAP)
    assert first.press("step").screen != before and second.screen == after


def test_steps_that_run_the_cluster_keep_outputs_together(notebook):
    first, second = notebook.run(CREATE_WEB, MAP), notebook.run("", MAP)
    second.press("step")
    notebook.run("", MAP)
    second.view.end()
    notebook.run("", MAP)
    assert not first.is_earlier and not second.is_earlier


def test_a_rewound_story_continues_as_far_as_a_later_output_has_it(notebook):
    size = len(notebook.c.trace)
    first = notebook.run(POWER_CUT, MAP)
    notebook.run("c.run(60)", MAP)
    notebook.run(f"c.rewind({size})", MAP)
    told = [first.press("step").text for _ in range(12)]
    assert "marks node-2 NotReady" in " ".join(told)
    assert first.head["alert"] == GONE and len(notebook.c.trace) == size


def test_python_sees_the_present_and_takes_the_output_along(notebook):
    first = notebook.run(WEB, MAP)
    last = notebook.run(SHOP, MAP)
    first.press("replay")
    assert first.view.story() == last.view.story() and first.view.told == last.view.told
    assert first.view.cluster is notebook.c and first.is_earlier
    first.view.replay()
    assert not first.is_earlier and first.text.startswith("You create Deployment shop")


def test_one_view_in_two_cells_has_two_pictures(notebook):
    first = notebook.run(WEB, "c.show()")
    own = first.screen
    second = notebook.run(SHOP, first.view)
    assert first.screen == own and "shop" in second.text
    assert first.press("now").text == second.text


def test_a_comparison_keeps_both_of_its_sides(notebook):
    first = notebook.run(WEB, "views.side_by_side(c, c.fork())")
    own = first.screen
    notebook.run(SHOP, MAP)
    assert first.press("whole").screen == own and first.is_earlier


@pytest.mark.parametrize("reason", ["embedded", "task", "served"])
def test_some_outputs_keep_following(notebook, reason):
    first = notebook.run(WEB, MAP)
    if reason == "embedded":
        assert first.view.widget is first.live.widget
    get_journal(notebook.c).is_task = reason == "task"
    notebook.c.history.is_served = reason == "served"
    notebook.run(SHOP, MAP)
    assert not first.is_earlier and first.head["event"] == len(notebook.c.trace)


def test_an_output_says_when_its_story_has_been_undone(notebook):
    first = notebook.run(WEB, "c.show()")
    first.press("type", kind="feed", text="kubectl delete deployment web")
    last = notebook.run(SHOP, "c.show()").press("undo", where="now")
    assert first.head["undone"] == GONE and not first.head["alert"]
    last.press("redo")
    assert first.is_earlier and not first.head["undone"]


def test_rewinding_to_an_output_rewinds_the_cluster(notebook):
    first, size = notebook.run(WEB, MAP), len(notebook.c.trace)
    notebook.run(SHOP, MAP)
    assert not first.press("rewind").is_earlier and len(notebook.c.trace) == size


@pytest.mark.sweep
def test_a_late_cell_draws_no_more_pictures_than_an_early_one(notebook, monkeypatch):
    counts, render = [], Renderer.render

    def count(self, frame):
        counts[-1] += 1
        return render(self, frame)

    monkeypatch.setattr(Renderer, "render", count)
    for number in range(24):
        counts.append(0)
        notebook.run(f'k("create configmap a{number}")', "views.etcd(c)")
    assert counts == [1, *[2] * 23]


@pytest.mark.sweep
def test_closing_an_output_frees_its_fork(notebook):
    first = notebook.run(WEB, MAP)
    notebook.run(SHOP, MAP)
    fork = weakref.ref(first.press("replay").live.root.cluster)
    notebook.outputs.pop(0).live.close()
    del first
    gc.collect()
    assert fork() is None
