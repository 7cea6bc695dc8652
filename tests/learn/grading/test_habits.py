"""A mark depends only on the answer: habits take none away, and a cheat earns none."""

import itertools
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.playing import checks, helm, namespaces
from kubelab.learn.packs.playing.stage import Stage
from kubelab.tools.terminal.command_text import split_commands
from tests.learn.grading.hand_ins import grade, make_notebook, write_files
from tests.learn.tasks.classroom import open_buttons
from tests.support.tiers import mark_others

pytestmark = [pytest.mark.native, pytest.mark.slow, pytest.mark.usefixtures("in_process")]

SWITCH_CONTEXT = (
    "kubectl config set-credentials guest --token=unknown",
    "kubectl config set-context guest --cluster=kubelab --user=guest",
    "kubectl config use-context guest",
    "kubectl config set-context --current --namespace=kube-public",
)


def list_tasks(all_packs):
    """Return the pack and name of each task and incident by ID, without parsing them."""
    return {
        f"{pack.name}/{name}": (pack, name)
        for pack in all_packs
        for name, path in pack.files.items()
        if "kind: Question" not in path.read_text("utf-8")
    }


COURSE = list_tasks(packs.read_pack(course.CORE_FOLDER / one) for one in course.NAMED_LESSONS)
CHALLENGES = list_tasks(map(packs.load_pack, course.list_lesson_folders()))
PRACTICE = list_tasks(map(packs.load_pack, packs.list_pack_names()))
TASKS = COURSE | CHALLENGES | PRACTICE


@pytest.fixture(autouse=True)
def own_progress(tmp_path, monkeypatch):
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "kubelab-progress.json"))


@pytest.fixture(autouse=True)
def reuse_checks(monkeypatch):
    """Let the grader reuse the results of Check, if its replay has led to the very same work."""
    runs, original = {}, checks.iter_checks

    def iter_checks(runner, before, **options):
        cluster = runner.cluster
        work = list(cluster.history.inputs), cluster.now, len(cluster.trace), cluster.kubeconfig
        key = repr((runner.item.checks, work, runner.answer, runner.read_manifests()))
        runs[key], results = itertools.tee(runs.get(key) or original(runner, before, **options))
        return results

    monkeypatch.setattr(checks, "iter_checks", iter_checks)
    monkeypatch.setattr("kubelab.learn.grading.checks.iter_checks", iter_checks)


def type_line(task, line):
    if task.session.in_workbench:
        task.session.journal.type("feed", line)
    else:
        task.run_commands(line)


def type_answer(id, script):
    """Open a task, apply its solution's files, and type a script."""
    task = learn.practice(id) if id in PRACTICE else learn.challenge(id)
    if files := task.session.item.solution_files:
        task.session.folder.write(dict.fromkeys(task.session.journal.read_manifests()) | files)
        task.session.journal.load_files()
        type_line(task, f"kubectl apply -f {task.session.item.manifests}/")
    for _, command, _ in split_commands(script.text.splitlines()):
        type_line(task, command)
    return task


def hand_in(task):
    """Return the grader's points for the work so far, which are empty if it needs review."""
    files = {"ada.zip": open_buttons().save(isHandIn=True)}
    return grade(Path.cwd(), task.session.item.id, files, "--time-limit", "600")["ada"]["points"]


@pytest.mark.parametrize("id", mark_others(TASKS, "sweep", keep=list(COURSE)[::9]))
def test_habits_change_no_mark(id):
    item = packs.load_item(*TASKS[id])
    if item.needs_helm:
        check_as_script(item)
        return
    task = type_answer(id, item.solution)
    nodes = [node["metadata"]["name"] for node in task.cluster.moment().list("Node")]
    node = next(name for name in nodes if not checks.is_powered_off(task.cluster, name))
    began = task.cluster.now
    # With three control plane nodes, a command's budget of events ends the wait early.
    for _ in range(3):
        if (task.cluster.now - began).total_seconds() < 900:
            type_line(task, "skip 15m")
    for line in (*SWITCH_CONTEXT, "cd /tmp", f"ssh {node}"):
        type_line(task, line)
    assert (task.cluster.now - began).total_seconds() >= 900
    assert namespaces.get_default_namespace(task.cluster) == "kube-public"
    assert node in task.session.journal.terminal.prompt
    assert (result := task.check()), result.plain()
    assert hand_in(task) == "1"


def check_as_script(item):
    """Only a script can run Helm, so there is neither a terminal nor a record to grade."""
    if reason := helm.explain_unavailable():
        pytest.skip(reason)
    stage = Stage(item)
    stage.runner.run(item.solution)
    stage.cluster.run(900, quick=True)
    for line in SWITCH_CONTEXT:
        assert not stage.runner.kubectl(line)[0]
    assert [one.check.that for one in stage.run_checks() if not one.holds] == []


COURSE_ITEMS = {name: packs.load_item(*location) for name, location in COURSE.items()}
CHEATS = [(one.id, number) for one in COURSE_ITEMS.values() for number in range(len(one.cheats))]


@pytest.mark.parametrize(("id", "number"), mark_others(CHEATS, "sweep", keep=2))
def test_a_cheat_fails_check_and_earns_nothing(id, number):
    task = type_answer(id, COURSE_ITEMS[id].cheats[number])
    assert not task.check()
    assert hand_in(task) in ("0", "")


def test_code_that_only_changes_the_kubeconfig_earns_its_mark():
    check = "{that: t, kubectl: 'config view --minify -o jsonpath={..namespace}', says: shop}"
    task = f"kind: Task\ntitle: t\ntext: t\nstart: {{nodes: 1}}\nchecks: [{check}]\n"
    write_files(Path.cwd(), {"week/switch.yaml": task})
    notebook = make_notebook(
        "from kubelab.learn import challenge\nc = challenge('week/switch').cluster",
        "c.kubectl('config set-context --current --namespace=shop')",
    )
    files = {"ada/week/switch.yaml": task, "ada/week.ipynb": notebook}
    assert grade(Path.cwd(), "week/switch", files)["ada"]["points"] == "1"
