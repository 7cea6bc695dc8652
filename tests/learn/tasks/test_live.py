"""In the playground, a task's files outlast its cluster, other tasks and the page."""

import json
from pathlib import Path

import pytest

from kubelab import Cluster
from kubelab.learn.packs.results import progress
from kubelab.learn.playground.session import HOME, Playground
from tests.learn.tasks.test_session import APPLY, ID, NAME, RIGHT, TASK, TEMPLATE, WRONG
from tests.learn.tasks.test_session import type_in_playground as enter


@pytest.fixture(autouse=True)
def pack(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(progress, "_OPEN", {})
    for name in ("KUBELAB_STILL", "KUBELAB_PROGRESS"):
        monkeypatch.setenv(name, "")
    Path("week/app").mkdir(parents=True)
    Path("week", NAME).write_bytes(TEMPLATE.encode())
    for name in ("one", "two"):
        Path(f"week/{name}.yaml").write_text(TASK)
    yield
    assert not Path("my-tasks").exists()


def open_task(kept=None):
    page = Playground(Cluster(1))
    assert not page.on_reset(ID, kept)["files_changed"]
    return page


def save(page, text):
    assert page.on_terminal("write_file", [HOME + NAME, text])["files_changed"]


def read(page, name=NAME):
    return page.terminal.read_file(HOME + name)


def keep(page, kept=None):
    return json.loads(json.dumps(page.on_keep(ID, kept)["record"]))


def list_offers(page):
    return {one["text"]: one["key"] for one in page.on_versions()["versions"]}


def share(page):
    other = Playground(Cluster(1))
    update = other.on_restore(json.loads(json.dumps(page.on_state())))
    assert not (update["differs"] or update["files_changed"] or other.on_tick()["files_changed"])
    return other


@pytest.mark.parametrize("way", ["undo", "rewind", "again"])
def test_going_back_keeps_files_and_versions(way):
    page = open_task()
    start = len(page.cluster.trace)
    page.journal.run(["kubectl create configmap b"])
    save(page, WRONG)
    enter(page, f"sleep 3; sed -i s/wrong/right/ {NAME}")
    if way == "again":
        page.on_practice("again")
    else:
        page.journal.repeat(way, *([start] if way == "rewind" else []))
    assert "NotFound" in enter(page, "kubectl get configmap b")
    assert list(list_offers(page)) == [WRONG, TEMPLATE]
    assert "Solved." in enter(page, f"{APPLY}; check")


def test_the_next_visit_and_its_link_have_the_files():
    page = open_task()
    save(page, RIGHT)
    enter(page, f"rm {NAME}; echo mine > note")
    page = open_task(keep(page))
    assert NAME not in page.on_files()["files"]
    page.on_version(list_offers(page)[RIGHT])
    enter(page, APPLY)
    other = share(page)
    assert read(other, "note") == "mine\n"
    assert other.on_practice("check")["task"]["solved"]
    other.on_version(list_offers(other)[TEMPLATE])
    assert (read(other), list(list_offers(other))) == (TEMPLATE, [RIGHT])


def test_typing_makes_one_version_until_the_text_is_erased():
    page, kept = open_task(), None
    for text in [*(RIGHT[: length + 1] for length in range(len(RIGHT))), "", "new"]:
        save(page, text)
        kept = keep(page, kept)
    page = open_task(kept)
    assert (read(page), list(list_offers(page))) == ("new", [RIGHT, TEMPLATE])


def test_a_second_tab_keeps_the_first_ones_text():
    first, second = open_task(), open_task()
    save(first, RIGHT)
    save(second, WRONG)
    page = open_task(keep(second, keep(first)))
    assert (read(page), list(list_offers(page))) == (WRONG, [RIGHT, TEMPLATE])
    assert page.on_keep("week/two") == {}


def test_a_damaged_record_opens_and_a_newer_one_is_not_replaced():
    page = open_task({"files": {"../a": "a", "b": 1, NAME: RIGHT}, "earlier": [3, [NAME, WRONG]]})
    assert keep(page, "text") == {"version": 1, "files": {NAME: RIGHT}, "earlier": [[NAME, WRONG]]}
    with pytest.raises(ValueError, match="newer version"):
        keep(page, {"version": 2})


def test_an_exam_has_one_shell_and_a_folder_for_each_task():
    page = Playground(Cluster(1))
    page.on_exam("week", 60, 0, [])
    save(page, RIGHT)
    enter(page, "folder=app; next")
    assert read(page) == TEMPLATE
    save(page, WRONG)
    page.on_practice("back", "1")
    enter(page, "kubectl apply -f $folder")
    page.on_practice("next")
    assert read(page) == WRONG
    results = page.on_practice("finish")["task"]["exam"]["results"]
    assert [result["share"] for result in results] == [1, 0]


@pytest.mark.parametrize("line", [f"rm {NAME}", f"mv {NAME} other", f"true > {NAME}"])
def test_a_starting_file_is_offered_until_it_is_back(line):
    page = open_task()
    enter(page, line)
    page.on_version(list_offers(page)[TEMPLATE])
    assert read(page) == TEMPLATE and TEMPLATE not in list_offers(page)
