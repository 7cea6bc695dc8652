"""No pack reads or changes anything outside its own folder and the learner's practice folder.

Every generated path, including absolute ones and link targets, stays inside a temporary folder.
"""

import io
import os
import stat
import subprocess
import sys
import tarfile
import tempfile
import zipfile
from contextlib import suppress
from json import dumps
from pathlib import Path

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from kubelab import Cluster
from kubelab.learn.packs import packs
from kubelab.learn.packs.loading import archives, paths
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.packs.playing.stage import SetupError, Stage
from kubelab.learn.tasks import shells

pytestmark = [pytest.mark.slow, pytest.mark.native, pytest.mark.last]
SECRET = b"title: private data"
TASK = "kind: Task\ntitle: t\nchecks: [{that: a, kubectl: get ns}]\n"
OPENED = []
PARTS = ["..", ".", "a", "b", "bin", "hint", "home", "secret.md", "practice", "pack.yaml"]
ODD_PARTS = ["..\\a", "C:", ".. ", "x" * 300, "\x01", "é", ".git"]
relative = st.lists(st.sampled_from(PARTS * 3 + ODD_PARTS), min_size=1, max_size=3).map("/".join)
names = st.one_of(
    st.sampled_from(["a", "b", "a/b", "../bin/hint", "../home", "../home/secret.md"]),
    relative,
    relative.map("ROOT/{}".format),
)
entries = st.lists(
    st.one_of(
        st.tuples(names, st.just("file"), st.sampled_from([0, 10, 30_000, 200_000])),
        st.tuples(names, st.sampled_from(["symlink", "hardlink", "fifo"]), names),
    ),
    max_size=4,
)


@pytest.fixture(scope="module", autouse=True)
def record_opened_files():
    active = [True]

    def on_event(event, args):
        if active and event == "open" and not isinstance(args[0], int):
            OPENED.append(args[0])

    sys.addaudithook(on_event)
    yield
    active.clear()


def write_pack(root, form, task, members):
    """Write the pack as a folder or an archive, and return its path."""
    folder = root / "bin"
    folder.mkdir()
    (folder / "hint").write_text("from the pack")
    (folder / "t.yaml").write_text(task)
    if form == "folder":
        for name, kind, value in members:
            with suppress(OSError, paths.UnsafePathError):
                path = paths.resolve_inside(folder, name)
                path.parent.mkdir(parents=True, exist_ok=True)
                if os.path.lexists(path):
                    continue
                if kind == "file":
                    path.write_bytes(b"x" * value)
                elif kind == "fifo":
                    os.mkfifo(path)
                else:
                    path.symlink_to(value)
        return folder
    path = root / f"bin.{form}"
    members = [("t.yaml", "task", task), *members]
    with (
        zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED)
        if form == "zip"
        else tarfile.open(path, "w:gz") as archive
    ):
        for name, kind, value in members:
            data = b"x" * value if kind == "file" else value.encode()
            if form == "zip":
                entry = zipfile.ZipInfo(name)
                entry.external_attr = (stat.S_IFLNK if "link" in kind else stat.S_IFREG) << 16
                archive.writestr(entry, data)
                continue
            entry = tarfile.TarInfo(name)
            if kind in ("file", "task"):
                entry.size = len(data)
            else:
                types = {"symlink": tarfile.SYMTYPE, "hardlink": tarfile.LNKTYPE}
                entry.type, entry.linkname = types.get(kind, tarfile.FIFOTYPE), value
            archive.addfile(entry, io.BytesIO(data))
    return path


def snapshot(top, *excluded):
    found = (Path(folder, name) for folder, dirs, files in os.walk(top) for name in dirs + files)
    return {
        path: path.read_bytes() if stat.S_ISREG(path.lstat().st_mode) else None
        for path in found
        if not any(path.is_relative_to(folder) for folder in excluded)
    }


def hand_out(item, folder):
    """Copy an item's files as a session does, without the cost of starting its cluster."""
    stage = Stage.__new__(Stage)
    stage.item = item
    stage.hand_out(folder)


@pytest.mark.sweep
@pytest.mark.skipif(os.name != "posix", reason="needs symbolic links and named pipes")
@pytest.mark.filterwarnings("ignore:Duplicate name")
@settings(max_examples=int(os.environ.get("KUBELAB_HOSTILE_PACKS", "100")), deadline=None)
@given(
    st.sampled_from(["folder", "zip", "tar.gz", "tgz"]),
    entries,
    st.lists(names, max_size=2),
    st.booleans(),
)
@example("zip", [("hint", "file", 10)], ["../bin/hint"], False)
@example("folder", [], ["../bin/hint"], False)
@example("folder", [], ["ROOT/bin/hint"], False)
@example("folder", [("a/b", "symlink", "ROOT/home/secret.md")], ["a"], False)
@example("folder", [("pack.yaml", "symlink", "../home/secret.md")], [], False)
@example("folder", [("a/a", "symlink", "."), ("a/b", "symlink", ".")], ["a"], False)
@example("folder", [("b/hint", "file", 10)], ["b"], False)
def test_a_pack_stays_in_its_folders(form, members, files, hand_out_everything):
    with tempfile.TemporaryDirectory() as temporary, pytest.MonkeyPatch.context() as patch:
        top = Path(temporary).resolve()
        # Deep enough that no chain of generated `..` can leave the temporary folder.
        root = top.joinpath(*"d" * 16)
        home, work, cache = root / "home", root / "session" / "practice", root / "cache"
        for folder in (home, work, cache):
            folder.mkdir(parents=True)
        (home / "secret.md").write_bytes(SECRET)
        # The learner may have links in the practice folder, too.
        (work / "b").symlink_to(home)
        patch.setattr(archives, "get_cache_folder", lambda: cache)
        patch.setattr(archives, "UNPACKED_BYTES", 100_000)
        patch.setattr(paths, "MAX_BYTES", 100_000)

        def expand(value):
            return value.replace("ROOT", str(root)) if isinstance(value, str) else value

        listed = ["."] if hand_out_everything else list(map(expand, files))
        task = f"{TASK}text: t\nfiles: {dumps(listed)}\n"
        pack = write_pack(root, form, task, [tuple(map(expand, one)) for one in members])
        before = snapshot(top, work, cache)
        OPENED.clear()
        with suppress(PackError, SetupError, packs.NotFoundError):
            hand_out(packs.load_item(packs.load_pack(pack), "t"), work)
        opened = [Path(os.path.realpath(path)) for path in OPENED[:]]
        for path in opened:
            if path.is_relative_to(top):
                assert any(path.is_relative_to(folder) for folder in (pack, work, cache)), path
        assert snapshot(top, work, cache) == before
        copies = [data for data in snapshot(work).values() if data]
        assert SECRET not in copies and sum(map(len, copies)) <= 100_000


def test_ordinary_files_are_handed_out(tmp_path):
    members = [("a/b/c", "file", 3)]
    pack = write_pack(tmp_path, "folder", f"{TASK}text: t\nfiles: [a, ./hint]\n", members)
    hand_out(packs.load_item(packs.load_pack(pack), "t"), tmp_path / "work")
    assert (tmp_path / "work/a/b/c").read_text() == "xxx"
    assert (tmp_path / "work/hint").exists()


def test_python_files_in_the_practice_folder_are_not_imported(tmp_path):
    for name in ("kubelab.py", "argparse.py"):
        (tmp_path / name).write_text("raise SystemExit(7)")
    subprocess.run([*shells.build_kubelab_command(), "--version"], cwd=tmp_path, check=True)


@pytest.mark.skipif(os.name != "posix", reason="needs Unix permissions")
def test_the_cache_is_private(tmp_path, monkeypatch):
    monkeypatch.setattr(archives, "get_cache_folder", lambda: tmp_path / "kubelab")
    umask = os.umask(0o002)
    try:
        folder = archives.cache_pack(archives.PackFiles("pack", {"a": b""}))
    finally:
        os.umask(umask)
    assert [stat.S_IMODE(path.stat().st_mode) for path in list(folder.parents)[:3]] == [0o700] * 3


@pytest.mark.parametrize(
    "fields",
    [
        f"vary: {{a: [{'x' * 90_000}]}}\ntext: {'$a' * 45_000}",
        f"text: &a {'x' * 90_000}\nnotebooks: [{'*a,' * 10_000}]",
        "text: t\nsolution: |\n  kubectl get '\n" + "  a\n" * 40_000,
        "text: t\nsolution: |\n" + "  settle\n" * 1000,
        f"text: t\nsolution: kubectl get {'$(kubectl get ' * 1000}{')' * 1000}",
        f"text: t\ncheats: [{'settle,' * 1000}]",
        f"text: t\nminutes: {'9' * 5000}",
        f"text: t\nstart: {{nodes: [{{kind: List, items: [{'{kind: Node},' * 101}]}}]}}",
    ],
    ids=["vary", "aliases", "quote", "commands", "nesting", "cheats", "digits", "nodes"],
)
def test_oversized_items_are_refused_when_read(tmp_path, fields):
    (tmp_path / "t.yaml").write_text(f"{TASK}{fields}\n")
    with pytest.raises(PackError, match=r"limited to|at most|more than|from 1 to"):
        packs.load_item(packs.load_pack(tmp_path), "t")


@pytest.mark.parametrize("name", ["nodes", "apiservers", "schedulers", "controller_managers"])
def test_oversized_clusters_are_refused(name):
    with pytest.raises(ValueError, match=name):
        Cluster(**{name: 10**7})
