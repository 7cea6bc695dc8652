"""A work file has the work and nothing personal, and it earns what the whole folder would."""

import json
import os
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.packs import course
from kubelab.learn.saved_work import selection, work_file
from kubelab.learn.saved_work.selection import Scope
from tests.learn.grading.hand_ins import encode_link, grade, make_zip, write_files
from tests.learn.saved_work import test_saved_work
from tests.learn.saved_work.test_saved_work import make_course, write
from tests.learn.tasks.classroom import open_buttons

pytestmark = pytest.mark.slow
start_kernel = test_saved_work.start_kernel


def make_notebook(*cells, output=""):
    outputs = [{"output_type": "stream", "name": "stdout", "text": output}]
    cells = [{"cell_type": "code", "source": one, "outputs": outputs} for one in cells]
    return json.dumps({"cells": cells, "nbformat": 4})


def make_object(kind, name, **fields):
    return json.dumps({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **fields})


def make_task(name):
    return (
        f"kind: Task\ntitle: A ConfigMap\ntext: Create the ConfigMap `{name}`.\n"
        "minutes: 1\nstart: {nodes: 1}\n"
        f"checks:\n- that: it exists\n  kubectl: get configmap {name} -o name\n  count: 1\n"
        f"solution: kubectl create configmap {name}\n"
    )


PACK = {
    "week3/pack.yaml": "title: Week 3\n",
    **{f"week3/{one}.yaml": make_task(f"{one}-map") for one in ("typed", "named", "unnamed")},
    **{f"week3/{one}.yaml": make_task(f"{one}-map") for one in ("coded", "script", "skipped")},
    "week3/figure.png": "picture",
}
OPEN = "from kubelab.learn import practice\n"
WORK = {
    **PACK,
    "week3.ipynb": make_notebook(
        f"{OPEN}import helpers\ntask = practice('week3/coded')\nhelpers.solve(task.cluster)",
        output="bank id_rsa passwords.csv diary.txt",
    ),
    "helpers.py": "def solve(c):\n    c.kubectl(f'create configmap {open(\"a name.txt\").read()}')",
    "a name.txt": "coded-map",
    "solve.py": f"{OPEN}task = practice('week3/script')\n"
    "task.cluster.kubectl('create configmap script-map')",
    "ada-named.yaml": make_object("ConfigMap", "named-map"),
    "answers/mine.yml": make_object("ConfigMap", "unnamed-map"),
    "07.2.py": "def score(): pass",
    "link.txt": encode_link({"v": 1, "commands": []}),
    "my-kubernetes/dns.py": "# Mine",
}
KUBECONFIG = "apiVersion: v1\nkind: Config\nusers:\n- name: me\n  user:\n    token: hunter2\n"
CREDENTIALS = {
    "id_rsa": "hunter2",
    "server": "-----BEGIN OPENSSH PRIVATE KEY-----\nhunter2",
    "passwords.csv": "hunter2",
    "prod.env": "A=hunter2",
    "prod.yaml": KUBECONFIG,
    "key.json": json.dumps({"private_key": "-----BEGIN PRIVATE KEY-----\nhunter2"}),
    "admin_accessKeys.csv": "Access key ID,Secret access key\r\na,hunter2",
}
DRIVE = {"drive/MyDrive/other.ipynb": make_notebook("import kubelab  # hunter2")}
PERSONAL = {
    "bank/statement.pdf": "hunter2",
    "diary.txt": "hunter2",
    "taxes.ipynb": make_notebook("income = 'hunter2'", output="/home/ada/kubelab"),
    "scraper.py": "def main():\n    login('hunter2')",
    "compose.yaml": "services: {db: {environment: [A=hunter2]}}",
    "payroll.yaml": make_object("Secret", "payroll", stringData={"a": "hunter2"}),
    "job/deploy.yaml": make_object("ConfigMap", "billing", data={"a": "hunter2"}),
    "bookmarks.html": encode_link({"v": 1}) + " hunter2" * 1000,
    "conda/conda-meta/history": "",
    "conda/lib/cli.py": "import kubelab  # hunter2",
}


def save(**options):
    report = learn.save_work("../work.zip", **options)
    assert report, report.plain()
    return work_file.read_work(Path("../work.zip").read_bytes(), "").files, report.plain()


def test_outside_a_course_only_the_work_is_taken_and_the_rest_is_named():
    write(WORK | CREDENTIALS | DRIVE | PERSONAL)
    files, text = save()
    assert files.keys() == WORK.keys()
    assert "(a mounted drive): drive/." in text and "bank/, bookmarks.html" in text
    omitted = dict(open_buttons().press("unrestored")["omitted"])
    tops = {"".join(name.partition("/")[:2]) for name in CREDENTIALS | DRIVE | PERSONAL}
    assert omitted.keys() == tops - {"conda/"}


@pytest.mark.sweep
def test_the_marks_equal_those_of_the_whole_folder(tmp_path):
    write(WORK | CREDENTIALS | PERSONAL)
    task = learn.practice("week3/typed")
    task.run_commands("kubectl create configmap typed-map")
    assert task.check()
    for name in ("coded", "script"):
        # The student has run this code, so the progress has its pass.
        task = learn.practice(f"week3/{name}")
        task.cluster.kubectl(f"create configmap {name}-map")
        assert task.check()
    files = {
        f"{scope.name}.zip": work_file.format_work(work_file.collect_work(Path(), scope))
        for scope in (Scope.WORK, Scope.EVERYTHING)
    }
    ours, whole = grade(tmp_path, str(Path("week3").absolute()), files, "--run-code").values()
    marks = [{k: v for k, v in row.items() if k.startswith("week3/")} for row in (ours, whole)]
    assert marks[0] == marks[1]
    assert [item for item, mark in marks[0].items() if float(mark or 0) < 1] == ["week3/skipped"]


ANSWER = make_object("ConfigMap", "named-map")
SECRET = make_object("Secret", "payroll", stringData={"a": "hunter2"})


@pytest.mark.parametrize(
    "answer",
    [
        {"homework/answers/named.yaml": ANSWER},
        {"a/b/c/named/mine.yaml": ANSWER},
        {"answers.zip": make_zip({"answers/named.yaml": ANSWER})},
        {"a/b/all.zip": make_zip({"named.yaml": ANSWER, "diary.txt": "hunter2"})},
        {"hidden.zip": make_zip({"named.yaml": ANSWER, ".env": "A=hunter2"})},
    ],
    ids=lambda answer: min(answer),
)
def test_a_manifest_that_is_named_after_an_item_is_work_wherever_it_is(tmp_path, answer):
    others = {
        "job/old/named.yaml": SECRET,
        "job/old/named-cluster.yaml": KUBECONFIG,
        "job/old/deploy.yaml": make_object("ConfigMap", "billing", data={"a": "hunter2"}),
        "job/backup.zip": make_zip({"named.yaml": SECRET}),
        "pack.zip": make_zip({"pack.yaml": "hunter2", "solutions/named.yaml": ANSWER}),
    }
    write(PACK)
    write_files(Path(), answer | others)
    files, text = save()
    assert f"({selection.DOUBTFUL}): job/old/named-cluster.yaml and job/old/named.yaml" in text
    (taken,) = files.keys() - PACK.keys()
    assert files[taken] in (ANSWER.encode(), answer.get("answers.zip"))
    hand_in = {"ada.zip": Path("../work.zip").read_bytes()}
    assert grade(tmp_path, str(Path("week3/named").absolute()), hand_in)["ada"]["points"] == "1"


def test_another_project_stays_out_although_its_files_have_the_names_of_items():
    items = ["project/deployment", "tour/deploy", "app-configuration/secret", "cka/database"]
    items += ["cka/load-balancer", "https://example.com/week3/one-more"]
    work = {
        "a.ipynb": make_notebook(OPEN, *(f"practice('{one}')" for one in items)),
        "homework/3/one-more.yaml": make_object("Role", "zz"),
    }
    doubtful = {
        "job/k8s/deployment.yaml": make_object("Deployment", "shop"),
        "job/k8s/database.yaml": make_object("StatefulSet", "payroll"),
        "job/k8s/load-balancer.yaml": make_object("Service", "payroll"),
    }
    personal = {
        "site/secret.yaml": SECRET,
        "site/deploy.py": "login('hunter2')",
        "database/connect.py": "login('hunter2')",
        "old/deploy/payroll.yaml": make_object("Deployment", "payroll"),
        "database.zip": make_zip({"a.yaml": make_object("StatefulSet", "payroll")}),
    }
    write_files(Path(), work | doubtful | personal)
    files, text = save()
    assert files.keys() == work.keys()
    (line,) = (one for one in text.splitlines() if selection.DOUBTFUL in one)
    assert {name for name in doubtful | personal if name in line} == doubtful.keys()


def test_an_answer_is_taken_whatever_the_student_has_called_it():
    volumes = [{"name": "v", "secret": {"secretName": "zz-key"}}]
    work = {
        "a.ipynb": make_notebook(f"{OPEN}practice('week3/limit')"),
        "week3/pack.yaml": "title: Week 3\n",
        "week3/limit.yaml": make_task("limit") + "hints: [Use quotas.]\n",
        "x.yaml": make_object("NetworkPolicy", "zz"),
        "untitled": make_object("Pod", "zz", spec={"volumes": volumes}),
        "y.yaml": make_object("Secret", "zz-key"),
        "mine/z.yaml": make_object("ResourceQuota", "qq"),
        "one.py": "import sys, kubelab",
        "two.py": "from one import *\nkubelab.learn.check('07.2', 3)",
    }
    personal = {
        "config": "apiVersion: v1\nkind: Config\nclusters: [{name: prod}]\n",
        "job/role.yaml": make_object("Role", "auditor"),
        "both.yaml": make_object("Role", "b") + "\n---\n" + make_object("Secret", "payroll"),
        "lint.py": "check('spelling')",
    }
    write(work | personal | PERSONAL | CREDENTIALS)
    assert save()[0].keys() == work.keys()


def test_a_course_copy_keeps_everything_but_drives_and_credentials():
    make_course()
    kept = {
        "notes.md": "mine",
        "bank/statement.pdf": "",
        "id_rsa.pub": "",
        "secret.yaml": make_object("Secret", "db"),
        "db.env": "A=1",
        "a.ipynb": make_notebook(
            "import kubelab\n%kubectl create secret generic db --from-env-file=db.env",
            "kubelab.Cluster.from_kubeconfig(kubeconfig='prod.yaml')",
        ),
    }
    write(kept | CREDENTIALS | DRIVE)
    files, text = save()
    assert files.keys() == kept.keys() and all(name in text for name in (*CREDENTIALS, "drive/"))
    copy = open_buttons().save(isCopy=True)
    assert work_file.read_work(copy, "").files == files


def test_any_mount_point_is_a_drive_unless_it_holds_work(monkeypatch):
    make_course()
    write({"usb/photo.jpg": "", "my-kubernetes/dns.py": ""})
    monkeypatch.setattr(os.path, "ismount", lambda path: path.name in ("usb", "my-kubernetes"))
    assert save()[0].keys() == {"my-kubernetes/dns.py"}


def test_the_browsers_copy_keeps_notes_outside_a_course():
    write({"notes.md": "mine", **CREDENTIALS})
    assert work_file.read_work(open_buttons().save(isCopy=True), "").files.keys() == {"notes.md"}


def test_a_tasks_simulated_key_is_work():
    learn.practice("cka/refused").run_commands("echo a > id_rsa")
    assert [Path(name).name for name in save()[0]] == ["id_rsa"]


@pytest.mark.parametrize(("folder", "is_taken"), [("week3", True), ("Downloads", False)])
def test_a_pack_at_the_top_takes_its_folder_unless_that_is_personal(start_kernel, folder, is_taken):
    start_kernel(folder)
    write({name.partition("/")[2]: text for name, text in PACK.items()} | CREDENTIALS)
    files, _ = save()
    assert "typed.yaml" in files and ("figure.png" in files) == is_taken
    assert files.keys().isdisjoint(CREDENTIALS)


def test_a_folder_that_code_uses_is_taken():
    used = {"app/Dockerfile": "", "app/static/a.css": "", "k8s/a.yaml": make_object("Pod", "zz")}
    used["a.ipynb"] = make_notebook("import kubelab\nc.build_image('app')\n%kubectl apply -f k8s")
    write(used | {"k8s/diary.txt": "", "other/Dockerfile": ""})
    assert save()[0].keys() == used.keys()


def test_the_student_can_add_what_was_left_out():
    write({"notes/a.md": "", "notes/id_rsa": "", "drive/MyDrive/a/b": "", "drive/MyDrive/c": ""})
    files, text = save(add=["notes/", Path("drive/MyDrive/a").absolute()])
    assert files.keys() == {"notes/a.md", "drive/MyDrive/a/b"}
    assert "(may hold credentials): notes/id_rsa." in text
    data = open_buttons().save(added=["notes/id_rsa"], isHandIn=True)
    assert work_file.read_work(data, "").files.keys() == {"notes/id_rsa"}


@pytest.mark.parametrize("add", [["nosuch"], [".."], [""], [3], 3, None])
def test_a_bad_addition_is_refused(add):
    report = learn.save_work("../work.zip", add=add)
    assert not report and "add" in report.plain() and not Path("../work.zip").exists()


def test_a_huge_folder_does_not_keep_the_work_from_being_saved(monkeypatch):
    monkeypatch.setattr(work_file, "MAX_FILES", 20)
    monkeypatch.setattr(selection, "MAX_SEARCHED", 30)
    write({f"photos/{year}/{day}.jpg": "" for year in range(20) for day in range(20)} | PACK)
    files, text = save()
    assert files.keys() == PACK.keys() and ": photos/." in text
    assert not course.is_copy(Path())
