"""The rules that every file with a user's work follows."""

import os
from concurrent import futures

import pytest

from kubelab.sim.host import storage

pytestmark = [pytest.mark.slow, pytest.mark.native]


def test_concurrent_updates_are_all_kept(tmp_path):
    def append(number):
        storage.update_file(tmp_path / "file", lambda data: (data or b"") + bytes([number]))

    with futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(append, range(40)))
    assert sorted((tmp_path / "file").read_bytes()) == list(range(40))


def test_a_failed_write_names_the_file_and_leaves_it_intact(tmp_path, monkeypatch):
    def fail(handle):
        raise OSError(28, "No space left on device")

    storage.write_file(tmp_path / "notes", "old")
    monkeypatch.setattr(os, "fsync", fail)
    with pytest.raises(OSError, match=r"No space left.*notes'"):
        storage.write_file(tmp_path / "notes", "new")
    assert [path.read_text() for path in tmp_path.iterdir()] == ["old"]


@pytest.mark.skipif(os.name != "posix", reason="needs symbolic links and modes")
def test_a_link_and_the_mode_of_its_target_are_kept(tmp_path):
    storage.write_file(tmp_path / "target", "old", 0o640)
    (tmp_path / "link").symlink_to("target")
    storage.write_file(tmp_path / "link", "new")
    assert (tmp_path / "target").read_text() == "new"
    assert (tmp_path / "target").stat().st_mode & 0o777 == 0o640


def test_a_backup_never_replaces_a_different_one(tmp_path):
    names = []
    for text in ("a", "a", "b"):
        storage.write_file(tmp_path / "notes.txt", text)
        names.append(storage.back_up(tmp_path / "notes.txt", "old").name)
    assert names == ["notes.old.txt", "notes.old.txt", "notes.old-2.txt"]
