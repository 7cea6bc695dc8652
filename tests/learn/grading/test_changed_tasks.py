"""A failed replay is a zero or needs review, depending on what has changed since the work."""

from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.grading.task_copies import ADDED_CHECK, CHANGED_SETUP
from kubelab.learn.grading.widgets import REPLAY_FAILS
from kubelab.learn.lessons.handout import remove_solutions
from kubelab.learn.packs import course, packs
from tests.learn.grading.hand_ins import TASK as SETTING
from tests.learn.grading.hand_ins import grade, make_notebook, write_files
from tests.learn.tasks.classroom import open_buttons
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = [pytest.mark.native, pytest.mark.slow, pytest.mark.usefixtures("in_process")]

TASK = """\
kind: Task
title: Change the color
text: Set the color of `theme` to blue.
start:
  nodes: 1
  apply: [theme.yaml]
  do: kubectl create configmap fonts --from-file=fonts=fonts.conf
solution: kubectl patch configmap theme -p '{"data":{"color":"blue"}}'
checks:
- that: the color is blue
  kubectl: get configmap theme -o jsonpath={.data.color}
  says: blue
"""
THEME = "{apiVersion: v1, kind: ConfigMap, metadata: {name: theme}, data: {color: red}}\n"
PACK = {"week/color.yaml": TASK, "week/theme.yaml": THEME, "week/fonts.conf": "serif\n"}
SOLVE = """kubectl patch configmap theme -p '{"data":{"color":"blue"}}'"""
PATCH = f"kubectl({SOLVE.removeprefix('kubectl ')!r})"
ADDED = "- {that: there is a backup, kubectl: get configmap backup}\n"
# The solution no longer works, because the ConfigMap cannot be changed.
FROZEN = {"week/theme.yaml": THEME.replace(" data:", " immutable: true, data:")}
TIDY = """\
kind: Task
title: Remove every CronJob
text: Delete the CronJobs of all namespaces.
start:
  nodes: 1
  do: kubectl create cronjob a --image=busybox --schedule='0 0 * * *' -- true
solution: kubectl delete cronjobs -A --all
checks:
- {that: no CronJob is left, kubectl: get cronjobs -A -o name, count: 0}
"""
# Before 0.11.0, -A implied --all.
DELETE = "kubectl delete cronjobs -A"


@pytest.fixture(autouse=True)
def own_progress(tmp_path, monkeypatch):
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "kubelab-progress.json"))


def work_on(pack, id, *lines):
    """Type some lines, and return the files of a hand-in that has the student's copy."""
    write_files(Path.cwd(), pack)
    page = Page(learn.challenge(id).view)
    for line in lines:
        page.ask("type", kind="feed", text=line)
    copies = {
        name: remove_solutions(text) if text.startswith("kind: Task") else text
        for name, text in pack.items()
    }
    return copies | {"kubelab-progress.json": Path("kubelab-progress.json").read_text()}


def grade_with(changes, id, files):
    write_files(Path.cwd(), changes)
    row = grade(Path.cwd(), id, {f"ada/{name}": text for name, text in files.items()})["ada"]
    return row["points"], row["comments"]


@pytest.mark.parametrize(
    ("changes", "points", "reason"),
    mark_others(
        [
            ({"week/color.yaml": TASK + ADDED}, "0", ADDED_CHECK),
            (
                {"week/color.yaml": "# v2\n" + TASK.replace("is blue", "is right") + ADDED},
                "0",
                ADDED_CHECK,
            ),
            ({"week/color.yaml": TASK + ADDED.replace("backup", "fonts")}, "1", ""),
            (
                {"week/color.yaml": TASK.replace("says: blue", "says: navy") + ADDED},
                "",
                REPLAY_FAILS,
            ),
            ({"week/color.yaml": TASK + ADDED, "week/fonts.conf": "sans\n"}, "", CHANGED_SETUP),
            ({"week/color.yaml": TASK.replace("nodes: 1", "nodes: 2") + ADDED}, "", CHANGED_SETUP),
            ({"week/color.yaml": TASK.replace("nodes: 1", "nodes: 2")}, "1", ""),
        ],
        "sweep",
        keep=1,
    ),
    ids=["added", "reworded", "met", "altered", "file", "setup", "harmless"],
)
def test_a_pass_is_a_zero_only_if_the_teacher_has_merely_added_checks(changes, points, reason):
    files = work_on(PACK, "week/color", SOLVE, "check")
    actual, comments = grade_with(changes, "week/color", files)
    assert actual == points and reason in comments


def test_the_file_from_hand_in_has_the_students_copy():
    work_on(PACK, "week/color", SOLVE, "check")
    saved = open_buttons().save(isHandIn=True)
    points, comments = grade_with({"week/color.yaml": TASK + ADDED}, "week/color", {"a.zip": saved})
    assert points == "0" and ADDED_CHECK in comments


@pytest.mark.parametrize(
    "lost",
    mark_others(
        [{"week/color.yaml": ""}, {"week/color.yaml": "kind: Task\n["}, {"week/fonts.conf": ""}],
        "sweep",
        keep=1,
    ),
)
def test_a_pass_needs_review_if_the_students_copy_is_incomplete(lost):
    files = work_on(PACK, "week/color", SOLVE, "check") | lost
    files = {name: text for name, text in files.items() if text}
    points, comments = grade_with({"week/color.yaml": TASK + ADDED}, "week/color", files)
    assert points == "" and REPLAY_FAILS in comments


@pytest.mark.parametrize(
    ("lines", "changes", "points"),
    [
        ([SOLVE], FROZEN, ""),
        (["kubectl get pods"], FROZEN, "0"),
        (["kubectl delete cm theme"], {}, "0"),
    ],
)
def test_unchecked_work_needs_review_only_after_a_change_to_the_setup(lines, changes, points):
    actual, comments = grade_with(changes, "week/color", work_on(PACK, "week/color", *lines))
    assert actual == points and (CHANGED_SETUP in comments) == (not points)


def test_code_that_fails_after_a_change_to_the_setup_needs_review():
    patch = SOLVE.removeprefix("kubectl ")
    code = "from kubelab.learn import challenge\nc = challenge('week/color').cluster"
    notebook = make_notebook(code, f"c.kubectl('create configmap backup')\nc.kubectl({patch!r})")
    points, comments = grade_with(PACK | FROZEN, "week/color", PACK | {"week.ipynb": notebook})
    assert points == "" and CHANGED_SETUP in comments


def test_an_easier_copy_earns_nothing():
    easier = PACK | {"week/color.yaml": TASK.replace("says: blue", "says: green")}
    files = work_on(easier, "week/color", SOLVE.replace("blue", "green"), "check")
    assert grade_with(PACK, "week/color", files)[0] == ""


def test_a_check_that_a_release_adds_to_its_own_task_is_not_the_teachers(monkeypatch):
    files = work_on(PACK, "week/color", SOLVE, "check")
    monkeypatch.setattr(course, "PACKAGE", Path.cwd().resolve())
    points, comments = grade_with({"week/color.yaml": TASK + ADDED}, "week/color", files)
    assert points == "" and REPLAY_FAILS in comments


def test_a_pass_that_no_longer_replays_is_not_blamed_on_an_added_check():
    files = work_on({"week/tidy.yaml": TIDY}, "week/tidy", f"{DELETE} --all", "check")
    files["kubelab-progress.json"] = files["kubelab-progress.json"].replace(" --all", "")
    points, comments = grade_with({"week/tidy.yaml": TIDY + ADDED}, "week/tidy", files)
    assert points == "" and REPLAY_FAILS in comments


def test_an_added_check_gives_no_zero_to_work_from_another_release(monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr("kubelab.__version__", "0.1.1")
        files = work_on(PACK, "week/color", SOLVE, "check")
    points, comments = grade_with({"week/color.yaml": TASK + ADDED}, "week/color", files)
    assert points == "" and "another release" in comments


@pytest.mark.sweep
def test_a_shop_that_answers_404_earns_nothing():
    task = learn.challenge("project/backend")
    solution = task.item.solution_files
    files = {
        path: text.replace("proxy_pass", "try_files $uri =404; proxy_pass")
        for path, text in solution.items()
    }
    assert files != solution
    task.session.folder.write(files)
    task.journal.load_files()
    task.journal.type("feed", f"kubectl apply -f {task.item.manifests}/")
    assert not task.check()
    saved = open_buttons().save(isHandIn=True)
    row = grade(Path.cwd(), task.id, {"ada.zip": saved}, "--time-limit", "600")["ada"]
    assert row["points"] == "0"


@pytest.mark.parametrize("lines", [[SOLVE, "check"], [SOLVE]])
@pytest.mark.parametrize("new", ["week/1-color.yaml", "exam/1-color.yaml"])
def test_work_on_a_task_that_was_renamed_goes_to_review(new, lines):
    files = work_on(PACK, "week/color", *lines)
    del files["week/fonts.conf"]
    folder = new.partition("/")[0]
    Path("week/color.yaml").rename("week/1-color.yaml")
    Path("week").rename(folder)
    write_files(Path.cwd(), {f"{folder}/tidy.yaml": TIDY})
    row = grade(Path.cwd(), folder, {f"ada/{name}": text for name, text in files.items()})["ada"]
    assert row["review"] == f"{folder}/1-color" and row[f"{folder}/tidy"] == "0"
    assert "work on week/color" in row["comments"]


@pytest.mark.parametrize("runs_code", [False, True])
def test_work_in_python_on_a_task_that_was_renamed_goes_to_review(runs_code):
    write_files(Path.cwd(), PACK)
    code = f"from kubelab import learn\nt = learn.challenge('week/color')\nt.cluster.{PATCH}"
    exec(f"{code}\nassert t.check()", {})
    files = {
        "ada/kubelab-progress.json": Path("kubelab-progress.json").read_text(),
        "bob.py": code,
    }
    Path("week/color.yaml").rename("week/1-color.yaml")
    rows = grade(Path.cwd(), "week", files, runs_code=runs_code)
    assert [row["review"] for row in rows.values()] == ["week/1-color"] * 2


def test_without_the_students_copy_any_unanswered_task_may_be_the_renamed_one():
    work_on(PACK | {"week/tidy.yaml": TIDY}, "week/tidy", f"{DELETE} --all")
    record = work_on(PACK, "week/color", SOLVE)["kubelab-progress.json"]
    Path("week/color.yaml").rename("week/blue.yaml")
    row = grade(Path.cwd(), "week", {"ada/kubelab-progress.json": record})["ada"]
    assert row["review"] == "week/blue" and row["week/tidy"] == "1"


@pytest.mark.parametrize("has_copy", [False, True])
def test_work_on_a_task_with_a_new_pack_name_and_title_goes_to_review(has_copy):
    files = work_on(PACK, "week/color", SOLVE, "check")
    files = files if has_copy else {"kubelab-progress.json": files["kubelab-progress.json"]}
    files.pop("week/fonts.conf", None)
    Path("week/color.yaml").unlink()
    Path("week").rename("exam")
    changes = {"exam/paint.yaml": TASK.replace("title: ", "title: New ")}
    points, comments = grade_with(changes, "exam", files)
    assert points == "" and "work on week/color" in comments


@pytest.mark.parametrize(("nodes", "points"), [(1, "0"), (2, "")])
@pytest.mark.parametrize("answer", ["color.yml", "solve.py"])
def test_a_failing_answer_of_any_format_needs_review_after_a_change_to_the_setup(
    answer, nodes, points
):
    code = "from kubelab import learn\nlearn.challenge('week/color').check()"
    files = work_on(PACK, "week/color", "kubectl get pods") | {
        answer: code if answer == "solve.py" else THEME
    }
    del files["week/fonts.conf"], files["kubelab-progress.json"]
    changes = {"week/color.yaml": TASK.replace("nodes: 1", f"nodes: {nodes}")}
    result = grade_with(changes, "week/color", files)
    assert result[0] == points and (CHANGED_SETUP in result[1]) == (nodes == 2)


REVISIONS = {
    "identical": TASK,
    "title": TASK.replace("title: ", "title: New "),
    "checks": TASK.replace("title: ", "title: New ").replace("blue", "navy"),
    "setup": TASK.replace("title: ", "title: New ").replace("nodes: 1", "nodes: 2") + ADDED,
}


@pytest.mark.parametrize("id", ["week/color-v2", "week4/paint"])
@pytest.mark.parametrize("revision", REVISIONS)
def test_a_pass_of_a_task_that_was_copied_and_revised_goes_to_review(capsys, id, revision):
    files = work_on(PACK, "week/color", SOLVE, "check")
    del files["week/fonts.conf"]
    copies = {name.replace("week", "week4"): PACK[name] for name in list(PACK)[1:]}
    points, comments = grade_with(copies | {f"{id}.yaml": REVISIONS[revision]}, id, files)
    assert points == "" and "passes week/color, which has the same setup or checks" in comments
    notice = f"No work on {id} was found in any hand-in. Outside the assignment, there is work on "
    notice += "week/color (1 student)."
    assert capsys.readouterr().out.startswith(notice)
    assert notice in Path("out/overview.html").read_text()


@pytest.mark.parametrize(
    ("old", "new", "points"),
    mark_others(
        [
            ([SOLVE], [], ""),
            ([SOLVE, "check"], ["kubectl get pods", "check"], ""),
            ([SOLVE.replace("blue", "pink"), "check"], [], "0"),
            (["solution", "solution", SOLVE, "check"], [], "0"),
            ([SOLVE, "check"], [SOLVE.replace("blue", "pink")], "0"),
            ([SOLVE, "check"], [SOLVE], "1"),
        ],
        "sweep",
        keep=1,
    ),
    ids=["unchecked", "looked", "wrong", "aided", "wrong on the copy", "right on the copy"],
)
def test_only_a_pass_of_the_original_without_work_on_the_copy_needs_review(old, new, points):
    pack = PACK | {"week/v2.yaml": TASK}
    work_on(pack, "week/color", *old)
    record = work_on(pack, "week/v2", *new)["kubelab-progress.json"]
    assert grade_with({}, "week/v2", {"kubelab-progress.json": record})[0] == points


@pytest.mark.parametrize(("name", "points"), [("shop", ""), ("other", "0")])
def test_an_empty_cluster_alone_does_not_make_a_task_a_revision(name, points):
    solve = "kubectl create configmap shop --from-literal=color=plum"
    files = work_on({"week/setting.yaml": SETTING}, "week/setting", solve, "check")
    revised = SETTING.replace("title: ", "title: New ").replace("says: $color", "says: x")
    assert grade_with({"week/b.yaml": revised.replace("shop", name)}, "week/b", files)[0] == points


def test_a_teachers_copy_of_one_of_kubelabs_tasks_goes_to_review():
    path = packs.load_pack("cka").files["node-port"]
    steps = packs.load_item(packs.load_pack("cka"), "node-port").solution.steps
    files = work_on({}, "cka/node-port", *(step.shown for step in steps), "check")
    points, comments = grade_with({"mine/nightly.yaml": path.read_text()}, "mine/nightly", files)
    assert points == "" and "passes cka/node-port" in comments


@pytest.mark.sweep
def test_one_answer_in_the_class_removes_the_notice(capsys):
    pack = PACK | {"week/tidy.yaml": TIDY}
    files = {
        "ada/kubelab-progress.json": work_on(pack, "week/color", SOLVE)["kubelab-progress.json"]
    }
    files["bob/kubelab-progress.json"] = work_on(pack, "week/tidy", f"{DELETE} --all")[
        "kubelab-progress.json"
    ]
    grade(Path.cwd(), "week/tidy", files)
    lines = capsys.readouterr().out.splitlines()
    assert [line.split()[:2] for line in lines[:2]] == [["ada", "0"], ["bob", "1"]]


@pytest.mark.parametrize("assignment", ["week/tidy", "exam"])
def test_work_on_a_task_that_was_not_assigned_is_no_answer(assignment):
    files = work_on(PACK, "week/color", SOLVE)
    del files["week/fonts.conf"]
    changes = {"week/tidy.yaml": TIDY, "exam/tidy.yaml": TIDY}
    assert grade_with(changes, assignment, files)[0] == "0"


@pytest.mark.sweep
@pytest.mark.parametrize(("release", "points"), [("0.1.1", ""), (None, "0")])
def test_earlier_work_with_a_wrong_certificate_goes_to_review(monkeypatch, release, points):
    patch = '{"spec": {"tls": [{"hosts": ["*.example.com"], "secretName": "certificate"}]}}'
    junk = '{"stringData": {"tls.crt": "x"}}'
    lines = (
        f"kubectl patch ingress site -p '{patch}'",
        f"kubectl patch secret certificate -p '{junk}'",
    )
    with monkeypatch.context() as context:
        if release:
            context.setattr("kubelab.__version__", release)
        files = work_on({}, "ckad/ingress-https", *lines)
    assert grade_with({}, "ckad/ingress-https", files)[0] == points
