"""Every display shows the same task session, whose files outlive its cluster and its record."""

import json
import shutil
from pathlib import Path

import pytest

from kubelab import Cluster, learn
from kubelab.learn.packs import packs
from kubelab.learn.packs.results import progress
from kubelab.learn.packs.session import PracticeSession
from kubelab.learn.playground.session import Playground
from kubelab.learn.tasks import attempts, selftest
from kubelab.learn.tasks.attempts import Attempt
from kubelab.learn.workspace import student
from kubelab.views.core.stepping import moves
from tests.support.page import Page

ID = "week/one"
TASK = """\
kind: Task
title: A ConfigMap
text: Complete app/a.yaml, and apply it.
allow: [etcdctl]
files: [app]
start: {nodes: 1}
checks:
- that: the value is right
  kubectl: get configmap a -o jsonpath={.data.v}
  says: right
hints: [Fill in the gap.]
solution: |
  etcdctl member list
  kubectl create configmap a --from-literal=v=right
"""
SERIES = "manifests: app\nsolution_files: {a.yaml: app/a.yaml}\n"
NAME = "app/a.yaml"
TEMPLATE = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {v: ___}\n"
RIGHT, WRONG = (TEMPLATE.replace("___", value) for value in ("right", "wrong"))
APPLY = "kubectl apply -f app"
each_widget = pytest.mark.parametrize("open_task", [learn.challenge, learn.practice])


@pytest.fixture(autouse=True)
def launch(tmp_path, monkeypatch):
    """Return a function that starts a kernel in a new folder with the pack."""

    def launch(name):
        (tmp_path / name / "week/app").mkdir(parents=True)
        monkeypatch.chdir(tmp_path / name)
        monkeypatch.setattr(progress, "_OPEN", {})
        Path("week", NAME).write_bytes(TEMPLATE.encode())
        Path("week/one.yaml").write_text(TASK)
        Path("week/first.yaml").write_text(TASK + SERIES)
        Path("week/second.yaml").write_text(f"{TASK}{SERIES}continues: first\n")

    monkeypatch.setattr("kubelab.learn.tasks.practice_widget._SESSIONS", {})
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "data"))
    for name in ("KUBELAB_STILL", "KUBELAB_PROGRESS", student.SEED_VARIABLE):
        monkeypatch.setenv(name, "")
    launch("monday")
    return launch


def enter(task, text, kind="feed"):
    """Give a widget an input, and return its whole screen."""
    if task.session.in_workbench:
        journal = task.view.innermost.cluster.journal
        journal.type(kind, text, in_notebook=True)
        journal.run_requests()
        return journal.screen
    task.on_command({"do": "terminal", "type": "line" if kind == "feed" else "save", "text": text})
    return "\n".join([*task.lines, task.said])


def save(task, text, name=NAME):
    enter(task, f"nano ~/{name}")
    enter(task, text, "close_editor")


def locate(task, name=NAME):
    return Path(task.session.folder.location, name)


def bring_back(task, text):
    task.on_command({"do": "files"})
    (key,) = [one["key"] for one in task.get_state()["files"]["versions"] if text in one["text"]]
    task.on_command({"do": "version", "key": key})


def list_events(cluster):
    return [(event.ns, event.target, event.verb) for event in cluster.trace]


def assert_replay_passes(task):
    assert task.check()
    saved = attempts.list_stored(task.id, 0)[f"{task.session.attempt.key}, solved"]
    replayed = attempts.replay(saved, *packs.resolve_location(task.id))
    assert replayed.check()
    assert list_events(replayed.stage.cluster) == list_events(task.cluster)


def open_playground(id=ID):
    playground = Playground(Cluster(1))
    playground.on_reset(id)
    return playground


def type_in_playground(playground, text):
    return playground.on_terminal("feed", [text])["output"] + playground.on_tick(60)["output"]


DISPLAYS = {
    "challenge": (learn.challenge, enter),
    "practice": (learn.practice, enter),
    "playground": (open_playground, type_in_playground),
}


@pytest.mark.parametrize("display", DISPLAYS)
def test_every_display_has_the_same_commands_and_keeps_files_at_start_over(display):
    open_task, type_line = DISPLAYS[display]
    task = open_task(ID)
    assert "started, " in type_line(task, "etcdctl member list")
    assert "Fill in the gap." in type_line(task, "hint")
    assert "usage: resolve" in type_line(task, "resolve --help")
    assert "stop_node is not allowed" in type_line(task, "true; stop_node node-1")
    for line in (f"sed -i s/___/right/ {NAME}", APPLY, "again"):
        type_line(task, line)
    assert "Solved." not in type_line(task, "check")
    type_line(task, APPLY)
    assert "Solved." in type_line(task, "check")


@pytest.mark.slow
@pytest.mark.parametrize("id", ["etcd/survive-two", "ckad/exit-code"])
@pytest.mark.parametrize("display", DISPLAYS)
def test_a_reference_solution_can_be_typed_into_every_display(display, id):
    open_task, type_line = DISPLAYS[display]
    task = open_task(id)
    type_line(task, packs.load_item(*packs.resolve_location(id)).solution.text)
    assert "Solved." in type_line(task, "check")


@pytest.mark.slow
@pytest.mark.native
def test_the_real_shell_shares_the_rules_and_keeps_files():
    pytest.importorskip("cryptography")
    from kubelab.learn.tasks.real_shell import Terminal

    shell = Terminal(PracticeSession([packs.resolve_location(ID)]))
    try:
        assert "started, " in shell.run_command(["etcdctl", "member", "list"], "")[0]
        assert shell.run_command(["stop_node", "node-1"], "")[1]
        (shell.work / NAME).write_text(RIGHT)
        assert shell.run_command(["again"], "")[1] == 0
        assert (shell.work / NAME).read_text() == RIGHT
    finally:
        shell.end()


@pytest.mark.slow
@pytest.mark.native
@pytest.mark.parametrize(
    ("text", "copies"), [(RIGHT, [RIGHT]), (TEMPLATE, [])], ids=["edit", "none"]
)
def test_the_real_shell_keeps_a_text_that_the_next_task_replaces(text, copies):
    pytest.importorskip("cryptography")
    from kubelab.learn.tasks.real_shell import Terminal

    Path("week/two.yaml").write_text(TASK)
    shell = Terminal(PracticeSession([packs.resolve_location(one) for one in (ID, "week/two")]))
    try:
        (shell.work / NAME).write_text(text)
        assert shell.run_command(["next"], "")[1] == 0
        assert [path.read_text() for path in (shell.work / "app").iterdir()] == [TEMPLATE]
        assert [path.read_text() for path in shell.work.glob("replaced/app/*")] == copies
    finally:
        shell.end()


@each_widget
def test_a_typed_solution_is_recorded_and_says_what_it_costs(open_task):
    task = open_task(ID)
    screen = enter(task, "solution")
    assert "no points" in screen and "--from-literal" not in screen
    assert not open_task(ID).session.attempt.solution_shown
    assert "--from-literal" in enter(task, "solution") and "no points" in task.alert
    assert open_task(ID).again().session.attempt.solution_shown


@each_widget
def test_switching_attempts_remembers_a_shown_solution(open_task):
    older, newer = open_task(ID), open_task(ID)
    enter(newer, "kubectl create namespace second-tab")
    enter(older, "kubectl create namespace first-tab")
    enter(older, "solution")
    assert "--from-literal" in enter(older, "solution")
    bring_back(older, "second-tab")
    stored = open_task(ID).session.attempt
    assert "second-tab" in str(stored.commands) and stored.solution_shown


def test_the_self_test_names_a_solution_that_a_learner_cannot_type():
    Path("week/one.yaml").write_text(TASK.replace("allow: [etcdctl]\n", ""))
    report = selftest.check_item(*packs.resolve_location(ID), seeds=1)
    assert report.holds
    assert "when a learner types it: `etcdctl member list` fails" in report.remarks[0]
    assert [path.name for path in Path().iterdir()] == ["week"]


def test_undo_redo_and_forks_change_only_the_cluster():
    task = learn.challenge(ID)
    enter(task, APPLY)
    save(task, WRONG)
    task.journal.undo()
    assert "NotFound" in enter(task, "kubectl get configmap a")
    task.journal.redo()
    assert locate(task).read_text() == WRONG
    task.on_command({"do": "test"})
    task.view.innermost.cluster.terminal("echo from a cell > note")
    save(task, RIGHT)
    assert "from a cell" in enter(task, "cat note")
    Page(task.view).ask("leave")
    enter(task, APPLY)
    assert_replay_passes(task)


@each_widget
@pytest.mark.parametrize("share", [0, 0.3])
def test_what_passes_after_a_rewind_passes_on_replay(open_task, share):
    task = open_task(ID)
    start = len(task.cluster.trace)
    enter(task, f"{APPLY}; kubectl create namespace b")
    end = len(task.cluster.trace)
    save(task, RIGHT)
    enter(task, "cd app")
    task.cluster.rewind(start + round(share * (end - start)))
    task.cluster.run(1)
    enter(task, f"{APPLY} || kubectl apply -f .")
    assert_replay_passes(task)


@each_widget
def test_an_edit_in_jupyterlab_is_recorded_and_every_text_can_be_brought_back(open_task):
    task = open_task(ID)
    save(task, WRONG)
    locate(task).write_bytes(RIGHT.replace("\n", "\r\n").encode("utf-16"))
    enter(task, f"{APPLY}; rm -r app")
    assert_replay_passes(task)
    assert not locate(task).exists()
    for text in (WRONG, TEMPLATE, RIGHT):
        bring_back(task, text)
        assert locate(task).read_text() == text


@each_widget
def test_a_screenshot_stays_out_of_the_record_until_a_command_names_it(open_task):
    task = open_task(ID)
    locate(task, "app/shot.png").write_bytes(bytes(range(256)) * 100)
    assert "a command names it: app/shot.png" in enter(task, f"sed -i s/___/right/ {NAME}")
    assert Path(progress.FILE).stat().st_size < 5_000
    enter(task, f"test -s app/shot.png && {APPLY}")
    assert_replay_passes(task)


def test_a_folder_on_disk_replaces_a_link_in_the_terminal():
    task = learn.challenge(ID)
    enter(task, "mv app other; ln -s other app")
    locate(task).parent.mkdir()
    locate(task).write_bytes(RIGHT.encode())
    assert TEMPLATE + RIGHT in enter(task, f"cat other/a.yaml {NAME}")


def test_check_records_the_files_that_it_reads():
    Path("week/first.yaml").write_text(
        TASK.replace("hints:", "- {that: the files do it, rebuild: app}\nhints:") + SERIES
    )
    task = learn.challenge("week/first")
    enter(task, task.item.solution.text)
    assert not task.check()
    locate(task).write_text(RIGHT)
    assert_replay_passes(task)


@each_widget
def test_a_hidden_file_survives_in_the_record(open_task):
    task = open_task(ID)
    assert "Not saved to disk: .env" in enter(task, "echo mine | tr a-z A-Z > .env")
    task.again()
    assert "MINE" in enter(open_task(ID), "cat .env")


@each_widget
def test_a_second_tab_does_not_lose_a_hidden_file(open_task):
    older, newer = open_task(ID), open_task(ID)
    enter(newer, "echo mine | tr a-z A-Z > .env")
    enter(newer.again(), "echo second tab")
    enter(older, "ls")
    assert "MINE" in enter(open_task(ID), "cat .env")
    enter(older, APPLY)
    bring_back(older, "second tab")
    assert "MINE" in enter(older, "cat .env")


@pytest.mark.parametrize("names", ["a", "abc"])
def test_an_uploaded_progress_file_opens_whole_or_is_offered_whole(names, launch):
    for text in WRONG, RIGHT:
        save(learn.challenge(ID), text)
    uploaded = progress.parse_entries(Path(progress.FILE).read_bytes())
    launch("tuesday")
    for name in names:
        enter(learn.challenge(ID), f"touch {name}")
    progress.get_progress_store().add(uploaded)
    task = learn.challenge(ID)
    sides = [{NAME: RIGHT}, {NAME: TEMPLATE} | dict.fromkeys(names, "")]
    first, second = sides if names == "a" else reversed(sides)
    assert task.session.folder.read() == first and "another attempt" in task.alert
    bring_back(task, "$ ")
    assert task.session.folder.read() == second


def test_a_progress_file_without_its_folder_brings_the_files():
    save(learn.challenge(ID), RIGHT)
    shutil.rmtree("my-tasks")
    assert locate(learn.challenge(ID)).read_text() == RIGHT


@each_widget
def test_a_look_in_an_older_widget_displaces_nothing_and_work_leaves_a_choice(open_task):
    older, newer = open_task(ID), open_task(ID)
    save(newer, RIGHT)
    enter(newer, APPLY)
    assert "v: right" in enter(older, f"kubectl get pods; sleep 5; cat {NAME}")
    assert "second tab" in older.alert
    assert not older.check() and open_task(ID).check()
    enter(older, "kubectl create namespace other")
    task = open_task(ID)
    assert "another attempt" in task.alert and not task.check()
    bring_back(task, APPLY)
    assert_replay_passes(task)
    bring_back(task, "namespace other")
    assert "other" in str(open_task(ID).cluster.kubectl("get namespaces"))


def test_looks_before_and_after_restore_do_not_hide_the_work(launch):
    enter(learn.challenge(ID), f"sed -i s/___/right/ {NAME}; {APPLY}")
    assert learn.save_work("../work.zip")
    launch("tuesday")
    task = learn.challenge(ID)
    for line in ("ls app", f"cat {NAME}", "kubectl get pods", "ls"):
        enter(task, line)
    assert learn.restore_work("../work.zip")
    assert "v: right" in enter(task, f"cat {NAME}")
    assert learn.challenge(ID).check()


def test_the_advice_at_the_limit_keeps_the_files_and_earns_the_mark(monkeypatch):
    monkeypatch.setattr(attempts, "MAX_COMMANDS", 3)
    task = learn.challenge(ID)
    save(task, WRONG)
    save(task, RIGHT)
    assert "Press Start over" in task.alert
    enter(task.again(), APPLY)
    assert_replay_passes(task)


@pytest.mark.parametrize(("choice", "text"), [("keep", WRONG), ("replace", f"# later\n{RIGHT}")])
def test_bring_takes_the_latest_files_and_asks_before_it_replaces_one(choice, text):
    first, second = learn.challenge("week/first"), learn.challenge("week/second")
    save(first, RIGHT)
    enter(first, APPLY)
    assert first.check()
    save(first, f"# later\n{RIGHT}")
    save(second, WRONG)
    second.on_command({"do": "bring"})
    assert NAME in second.alert and locate(second).read_text() == WRONG
    second.on_command({"do": choice})
    assert locate(second).read_text() == text
    assert bool(second.check()) == (choice == "replace")


@pytest.mark.parametrize("is_typed", [False, True])
def test_solved_stands_above_the_result(is_typed):
    task = learn.challenge(ID)
    page = Page(task.view)
    save(task, RIGHT)
    page.ask("type", kind="feed", text=f"{APPLY}; kubectl run web --image=nginx")
    assert not moves.is_over(task.view.innermost)
    if is_typed:
        page.ask("type", kind="feed", text="check")
    else:
        task.on_command({"do": "check"})
    assert task.get_state()["solved"] and moves.is_over(task.view.innermost)


def test_an_old_attempt_that_was_set_aside_is_written_out_once():
    Path("week", NAME).write_text(TEMPLATE, "utf-8-sig", newline="\r\n")
    work = Attempt(ID, 0, (f"nano {NAME}", f"\x13{RIGHT}"))
    attempts.save(work, work)
    attempts.save(Attempt(ID, 0, ("ls", "ls", "ls")), Attempt(ID, 0))
    path = locate(learn.practice(ID))
    assert path.read_text() == RIGHT
    path.unlink()
    assert not locate(learn.practice(ID)).exists()


@each_widget
def test_old_inputs_keep_their_rules_and_time_when_the_attempt_goes_on(open_task):
    in_workbench = open_task is learn.challenge
    new_command = "hint" if in_workbench else "resolve --help"
    line = f"{new_command} || sed -i s/___/right/ {NAME}"
    command = json.dumps(["feed", line]) if in_workbench else line
    old = Attempt(ID, 0, (command,), in_workbench=in_workbench)
    attempts.save(old, old)
    task = open_task(ID)
    elapsed = task.cluster.now - task.sitting.stage.before.cluster.now
    assert elapsed.seconds == (0 if in_workbench else 2)
    enter(task, f"{new_command} && {APPLY}")
    assert_replay_passes(task)


def test_an_old_link_keeps_its_rules_and_no_link_writes_a_file():
    playground = Playground(Cluster(1))
    lines = [f"echo > {NAME}", "again", f"etcdctl member list || sed -i s/___/right/ {NAME}"]
    actions = [[0, "feed", line] for line in lines]
    playground.on_restore({"version": 4, "start": {"item": ID}, "actions": actions, "end": 10**9})
    type_in_playground(playground, f"etcdctl member list && {APPLY}")
    assert not playground.on_restore(playground.on_state())["differs"]
    assert playground.session.check() and not Path("my-tasks").exists()


@each_widget
def test_a_latin_1_file_keeps_its_bytes(open_task, launch):
    task, data = open_task(ID), "café\n".encode("latin-1")
    locate(task, "note").write_bytes(data)
    assert "caf\ufffd" in enter(task, "cat note; cp note copy")
    save(task, "caf\ufffd\n", "copy")
    task.on_command({"do": "files"})
    state = task.get_state()
    assert "caf\ufffd".encode() in json.dumps(state, ensure_ascii=False).encode()
    task.on_command({"do": "version", "key": state["files"]["versions"][0]["key"]})
    assert learn.save_work("../work.zip")
    launch("tuesday")
    assert learn.restore_work("../work.zip")
    task = open_task(ID)
    assert [locate(task, name).read_bytes() for name in ("note", "copy")] == [data, data]


@each_widget
def test_pauses_run_jobs_are_replayed_and_are_not_commands(open_task, monkeypatch):
    monkeypatch.setattr(attempts, "MAX_COMMANDS", 3)
    task = open_task(ID)
    enter(task, "(sleep 7; kubectl create configmap a --from-literal=v=right) &")
    assert "a created" not in enter(task, "ls")
    assert "a created" in enter(task, "ls")
    monkeypatch.setattr("kubelab.views.core.controls.pauses.TYPING_SECONDS", 1)
    assert_replay_passes(task)
    assert list_events(open_task(ID).cluster) == list_events(task.cluster)


def test_time_passes_after_check_although_the_learner_was_stepping():
    task = learn.challenge(ID)
    page = Page(task.view)
    page.ask("type", kind="feed", text="kubectl run web --image=nginx")
    page.ask("step")
    assert not task.check()
    assert "Running" in page.ask("type", kind="feed", text="kubectl get pods")["screen"]
