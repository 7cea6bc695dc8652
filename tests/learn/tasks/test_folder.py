"""A task's files on disk, their versions, and the files that must stay in memory."""

import errno
import json
import os
import shutil
from concurrent import futures
from pathlib import Path

import pytest

from kubelab.learn.tasks import disk, marker
from kubelab.learn.tasks.folder import TaskFolder, choose_folder_name
from kubelab.sim.host import storage

POD = "shop/pod.yaml"
STARTING = {POD: "image: ___\n"}
TOP = Path("my-tasks/project_pod")
FILE, MARKER = TOP / "files" / POD, TOP / "kubelab-task.json"
posix = pytest.mark.skipif(os.name == "nt", reason="needs links and permissions")


@pytest.fixture(autouse=True)
def course(tmp_path, monkeypatch):
    (tmp_path / "course").mkdir()
    monkeypatch.chdir(tmp_path / "course")
    for name in ("KUBELAB_STILL", "KUBELAB_PROGRESS"):
        monkeypatch.delenv(name, raising=False)


def open_task(starting=STARTING, **options):
    return TaskFolder("project/pod", 0, starting, **options)


def list_texts(folder, name=POD):
    return [folder.read_version(one.number) for one in folder.list_versions() if one.name == name]


def read_tree(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def test_starting_files_are_written_once():
    folder = open_task()
    assert folder.read() == STARTING
    assert Path(folder.location, POD).read_text() == STARTING[POD]
    folder.write({POD: None, "shop": "now a file"})
    assert open_task().read() == {"shop": "now a file"}
    assert not folder.list_versions() and not folder.take_notices()


def test_a_new_starting_file_replaces_only_an_untouched_one():
    open_task(dict.fromkeys("abc", "old")).write({"a": "mine", "b": None})
    assert open_task(dict.fromkeys("abcd", "new")).read() == {"a": "mine", "c": "new", "d": "new"}


def test_every_writer_leaves_the_earlier_version():
    first, second = open_task(), open_task()
    second.read()
    first.write({POD: "first kernel"})
    FILE.write_text("JupyterLab")
    second.write({POD: "second kernel"})
    assert first.read() == {POD: "second kernel"}
    FILE.unlink()
    assert open_task().read() == {}
    assert list_texts(open_task()) == ["second kernel", "JupyterLab", "first kernel"]


def test_an_open_task_outlives_the_deletion_of_its_folder():
    folder = open_task()
    folder.write({POD: "mine"})
    shutil.rmtree("my-tasks")
    assert folder.read() == open_task().read() == {POD: "mine"}


@pytest.mark.parametrize("on_disk", [True, False])
def test_one_busy_file_does_not_push_out_a_deleted_one(on_disk, monkeypatch):
    monkeypatch.setattr(marker, "MAX_FILE_VERSIONS", 3)
    monkeypatch.setattr(marker, "MAX_VERSIONS", 4)
    folder = open_task(on_disk=on_disk)
    for name, texts in (("a", ["gone", None]), (POD, "1234526")):
        for text in texts:
            folder.write({name: text})
    assert list_texts(folder) == ["2", "5", "4"]
    folder.write({"b": "gone too"})
    folder.write({"b": None})
    assert (list_texts(folder), list_texts(folder, "a")) == (["2", "5"], ["gone"])
    assert len(read_tree(TOP / "versions")) == (5 if on_disk else 0)


def test_a_static_run_neither_reads_nor_writes_the_disk(tmp_path, monkeypatch):
    open_task().write({POD: "mine"})
    before = read_tree(tmp_path)
    monkeypatch.setenv("KUBELAB_STILL", "1")
    folder = open_task()
    assert folder.read() == STARTING
    folder.write({POD: None, "new": "text"})
    assert (folder.read(), folder.take_notices(), folder.location) == ({"new": "text"}, [], "")
    assert read_tree(tmp_path) == before


def test_tasks_and_seeds_never_share_a_folder():
    ids = ["a/b-c", "a-b/c", "a/b", "A/b", "a_b", "a/b_seed-1", "../..", "é/b", "è/b", "x" * 300]
    names = [choose_folder_name(one, seed) for one in ids for seed in (0, 1)]
    assert len({name.lower() for name in names}) == len(names)
    assert all(marker.is_visible_name(name) and "/" not in name for name in names)


@pytest.mark.parametrize(
    "name", [".env", "a/.git/config", "../up", "../../../up", "..\\up", "C:up", "a\0", "\udcff"]
)
def test_an_unsafe_name_stays_in_memory(name, tmp_path):
    folder = open_task({name: "from the pack"})
    assert folder.read() == {name: "from the pack"}
    folder.write({name: "mine"})
    assert folder.read() == {name: "mine"}
    assert b"only in memory" in folder.take_notices()[0].encode()
    folder.write({name: None})
    assert (folder.read(), list_texts(folder, name)) == ({}, ["mine"])
    assert [path.name for path in read_tree(tmp_path) if path.suffix != ".lock"] == [MARKER.name]


@posix
@pytest.mark.native
@pytest.mark.parametrize("exists", [True, False])
@pytest.mark.parametrize(
    "link",
    [
        *(FILE, *FILE.parents[:-1], MARKER, storage.get_lock_file(MARKER)),
        *(TOP / "versions", TOP / "versions/1-pod.yaml"),
    ],
    ids=str,
)
def test_no_link_is_followed(link, exists, tmp_path):
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / "pod.yaml").write_text("secret")
    target = outside / "pod.yaml" if link.suffix else outside
    link.parent.mkdir(parents=True, exist_ok=True)
    link.symlink_to(target if exists else outside / "missing")
    folder = open_task()
    assert folder.read() == STARTING
    for text in ("one", "two", None, "three"):
        folder.write({POD: text})
        assert folder.read().get(POD) == text
    assert set(list_texts(folder)) == {"one", "two"}
    assert [path.read_text() for path in outside.iterdir()] == ["secret"]


@posix
@pytest.mark.native
def test_a_script_is_not_executable_and_a_pipe_is_not_opened():
    folder = open_task({"run.sh": "#!/bin/sh\n"})
    folder.write({"run.sh": "#!/bin/sh\nls\n"})
    assert not any(path.stat().st_mode & 0o111 for path in read_tree(TOP))
    os.mkfifo(TOP / "files/pipe")
    assert list(folder.read()) == ["run.sh"]


def test_files_beyond_the_limits_are_neither_written_nor_replaced(monkeypatch):
    monkeypatch.setattr(disk, "MAX_FILES", 2)
    folder, large = open_task(), "x" * (disk.MAX_FILE_BYTES + 1)
    folder.write({"large": large, "a": "fits", "b": "does not"})
    assert set(folder.read()) - set(open_task().read()) == {"large", "b"}
    assert len(folder.take_notices()) == 2
    FILE.write_text(large)
    assert POD not in folder.read()
    assert "cannot read shop/pod.yaml" in folder.take_notices()[0]
    folder.write({"a": None, POD: "small"})
    assert (folder.read()[POD], FILE.read_text()) == ("small", large)


@pytest.mark.parametrize("writes", range(4))
@pytest.mark.parametrize("is_edited", [False, True])
def test_a_full_disk_loses_nothing(writes, is_edited, monkeypatch):
    folder, write_file, allowed = open_task(), storage.write_file, [True] * writes
    folder.write({POD: "one"})

    def write_until_full(*args):
        if not allowed:
            raise OSError(errno.ENOSPC, "No space left on device")
        allowed.pop()
        write_file(*args)

    with monkeypatch.context() as patch:
        patch.setattr(storage, "write_file", write_until_full)
        folder.write({POD: "two"})
        folder.write({POD: "three"})
        assert folder.read() == {POD: "three"}
        assert "No space left" in folder.take_notices()[0]
    if is_edited:
        FILE.write_text("newer")
    assert folder.read()[POD] == FILE.read_text() == ("newer" if is_edited else "three")
    assert {"one", "two", "three"} <= {FILE.read_text(), *list_texts(folder)}


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_file_is_read_as_an_editor_saved_it(encoding):
    folder = open_task()
    folder.read()
    FILE.write_bytes("name: café\n".encode(encoding))
    assert folder.read() == {POD: "name: café\n"}
    folder.write({POD: None})
    assert list_texts(folder) == ["name: café\n"]


@pytest.mark.parametrize("value", [None, "x", -1, [[]], {"../a": "b"}, [{"name": "a"}]], ids=str)
def test_a_damaged_marker_costs_no_file(value):
    open_task().write({POD: "mine"})
    fields = json.loads(MARKER.read_text())
    for text in ("", json.dumps(value), *(json.dumps({**fields, key: value}) for key in fields)):
        MARKER.write_text(text)
        assert open_task().read() == {POD: "mine"}


def test_a_folder_from_a_newer_release_is_left_alone():
    open_task().write({POD: "mine"})
    MARKER.write_text('{"version": 3}')
    folder, before = open_task(), read_tree(TOP)
    assert folder.read() == {POD: "mine"}
    folder.write({POD: "later"})
    assert "upgrade kubelab" in folder.take_notices()[0]
    assert read_tree(TOP) == before


def test_an_old_attempt_is_written_out_once_and_replaces_no_work():
    folder = open_task(STARTING | {"deleted": "text"})
    folder.adopt({POD: "latest", "notes": "text", "deleted": None}, "first")
    folder.adopt({POD: "set aside", "shop/other.yaml": "text"}, "second")
    folder.write({"notes": None})
    open_task().adopt({POD: "latest", "notes": "text"}, "first")
    assert (folder.read(), list_texts(folder)) == ({POD: "latest"}, ["set aside"])
    assert POD in folder.take_notices()[0]
    assert open_task().has_adopted("second") and not open_task().has_adopted("third")


@pytest.mark.native
def test_simultaneous_saves_are_all_kept():
    texts = [str(number) for number in range(12)]
    with futures.ThreadPoolExecutor(3) as pool:
        list(pool.map(lambda text: open_task().write({POD: text}), texts))
    assert {FILE.read_text(), *list_texts(open_task())} == set(texts)
