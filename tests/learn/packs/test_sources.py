"""Where packs come from: folders, archives, links and installed packages."""

from __future__ import annotations

import functools
import http.server
import io
import json
import sys
import tarfile
import threading
import zipfile
from urllib.parse import quote

import pytest

from kubelab.learn.packs import packs
from kubelab.learn.packs.loading import archives
from kubelab.learn.packs.loading import github as module

pytestmark = pytest.mark.slow

ITEM = "kind: Question\ntitle: Which?\nask: a\noptions:\n" + "".join(
    f"- {{say: {word}, when: {{kubectl: get nodes}}}}\n" for word in ("one", "two")
)


@pytest.fixture(autouse=True)
def cache(tmp_path, monkeypatch):
    """Redirect the user's cache to a temporary folder."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setattr("sys.platform", "linux")


def archive(**files: str) -> bytes:
    """Build a zip archive of the given files."""
    held = io.BytesIO()
    with zipfile.ZipFile(held, "w", zipfile.ZIP_DEFLATED) as made:
        for name, text in files.items():
            made.writestr(name.replace("__", "/").replace("_", ".") + ".yaml", text)
    return held.getvalue()


def test_bundled_exams_have_weights_that_sum_to_100():
    assert packs.list_pack_names()[:3] == ["cka", "ckad", "kcna"]
    for name in packs.list_pack_names()[:3]:
        assert sum(domain.weight for domain in packs.load_pack(name).domains.values()) == 100


@pytest.mark.parametrize("files", [{"which": ITEM}, {"week3__which": ITEM}])
def test_pack_loads_from_a_zip(tmp_path, files):
    (tmp_path / "week3.zip").write_bytes(archive(**files))
    found = packs.load_pack(tmp_path / "week3.zip")
    assert (found.name, list(found.files)) == ("week3", ["which"])
    assert packs.load_item(found, "which").id == "week3/which"


@pytest.mark.native
def test_pack_loads_from_a_url(tmp_path):
    (tmp_path / "week3.zip").write_bytes(archive(which=ITEM))
    handler = functools.partial(Quiet, directory=str(tmp_path))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        link = f"http://127.0.0.1:{server.server_port}"
        assert list(packs.resolve_location(f"{link}/week3.zip")[0].files) == ["which"]
        with pytest.raises(packs.NotFoundError, match=r"cannot download .*: File not found"):
            packs.load_pack(f"{link}/week4.zip")
        with pytest.raises(packs.NotFoundError, match=r"is not a readable zip .* it is a web page"):
            packs.load_pack(link)
        (tmp_path / "tasks").mkdir()
        (tmp_path / "tasks" / "which.yaml").write_text(ITEM)
        for one in (f"{link}/tasks/which.yaml", f"{link}/week3.zip#which"):
            assert packs.resolve_location(one)[1] == "which"
        server.shutdown()


class Quiet(http.server.SimpleHTTPRequestHandler):
    """A request handler that does not log."""

    def log_message(self, format: str, *args: object) -> None:
        """Suppress the request log."""


GITHUB = "https://github.com/school/tasks"
RAW = "https://raw.githubusercontent.com/school/tasks"


@pytest.fixture
def github(monkeypatch):
    """A local server that imitates GitHub for a repository with two branches and one release."""
    inner = {"week3__which": ITEM, "week3__other": ITEM, "week4__third": ITEM, "mkdocs": "a: 1"}
    files = {name.replace("__", "/") + ".yaml": text.encode() for name, text in inner.items()}
    branches = {"HEAD", "main", "refs/heads/main", "autumn/one", "v1", "refs/tags/v1"}
    answers = {
        "/site/school/small/archive/HEAD.zip": archive(**{"small-main__week3__which": ITEM}),
        "/site/school/tasks/releases/download/v1/week3.zip": archive(which=ITEM),
        "/site/school/busy/archive/HEAD.zip": 429,
        "/raw/school/tasks/main/week5.zip": archive(which=ITEM),
    }
    for name in branches:
        root = f"tasks-{name.replace('/', '-')}"
        held = {f"{root}__{path}": text for path, text in inner.items()}
        answers[f"/site/school/tasks/archive/{name}.zip"] = archive(**held)
        rows = [{"path": path, "type": "blob", "size": len(data)} for path, data in files.items()]
        listed = json.dumps({"tree": [{"path": "week3", "type": "tree"}, *rows]}).encode()
        answers[f"/repos/school/tasks/git/trees/{quote(name, safe='')}?recursive=1"] = listed
        answers |= {f"/raw/school/tasks/{name}/{path}": data for path, data in files.items()}

    class Answers(Quiet):
        def do_GET(self) -> None:
            asked.append(self.path)
            found = answers.get(self.path, 404)
            if isinstance(found, int):
                self.send_error(found)
                return
            self.send_response(200)
            self.end_headers()
            self.wfile.write(found)

    asked: list[str] = []
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Answers) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        home = f"http://127.0.0.1:{server.server_port}"
        for name, path in (("SITE", "site"), ("RAW", "raw"), ("LISTS", "repos")):
            monkeypatch.setattr(module, name, f"{home}/{path}")
        yield asked
        server.shutdown()


@pytest.mark.native
@pytest.mark.parametrize("archives_allowed", [True, False])
@pytest.mark.parametrize(
    ("link", "pack", "item"),
    [
        (f"{GITHUB}/tree/main/week3", "week3", ""),
        (f"{GITHUB}/tree/main/week3/?tab=readme-ov-file#readme", "week3", ""),
        (f"{GITHUB}/tree/autumn/one/week3", "week3", ""),
        (f"{GITHUB}/blob/main/week3/which.yaml#L3", "week3", "which"),
        (f"{GITHUB}/tree/main/week3/which", "week3", "which"),
        (f"{GITHUB}/raw/refs/heads/main/week3/which.yaml", "week3", "which"),
        (f"{RAW}/main/week3/which.yaml", "week3", "which"),
        (f"{RAW}/refs/heads/main/week3/which.yaml", "week3", "which"),
        ("github.com/school/tasks/tree/v1/week4", "week4", ""),
    ],
)
def test_pack_loads_from_any_github_url(github, monkeypatch, archives_allowed, link, pack, item):
    monkeypatch.setattr(module, "ARCHIVES", archives_allowed)
    found, name = packs.resolve_location(link)
    assert (found.name, name) == (pack, item)
    assert set(found.files) == ({"third"} if pack == "week4" else {"which", "other"})
    assert any(path.startswith("/site" if archives_allowed else "/raw") for path in github)


@pytest.mark.native
@pytest.mark.parametrize(
    ("link", "said"),
    [
        (GITHUB, "contains several packs; choose one of these folders: week3, week4"),
        (f"{GITHUB}/releases/tag/v1", "choose one of these folders: week3, week4"),
        (f"{GITHUB}/archive/refs/tags/v1.zip", "choose one of these folders: week3, week4"),
        (f"{GITHUB}/tree/main/weak3", "tasks does not contain weak3; did you mean `week3`"),
        (f"{GITHUB}/tree/mian/week3", "cannot find mian/week3 in school/tasks"),
        ("https://github.com/school/secret", "cannot find school/secret on GitHub; .* public"),
        ("https://github.com/school/busy", "rate limit .* download school/busy"),
    ],
)
def test_missing_github_path_gets_a_helpful_error(github, link, said):
    with pytest.raises(packs.NotFoundError, match=said):
        packs.resolve_location(link)


@pytest.mark.native
def test_zip_in_a_repository_needs_no_listing(github, monkeypatch):
    """In a browser, a zip is fetched directly, because GitHub allows only 60 listings an hour."""
    monkeypatch.setattr(module, "ARCHIVES", False)
    assert packs.resolve_location(f"{GITHUB}/blob/main/week5.zip")[0].name == "week5"
    assert github == ["/raw/school/tasks/main/week5.zip"]


@pytest.mark.native
def test_only_pack_of_a_repository_is_found_automatically(github):
    assert packs.resolve_location("https://github.com/school/small.git")[0].name == "week3"


def test_item_is_referenced_by_id_or_else_by_file(tmp_path, monkeypatch):
    folder = tmp_path / "deep" / "week3"
    folder.mkdir(parents=True)
    (folder / "which.yaml").write_text(ITEM)
    for place, wanted in (
        (tmp_path, "deep/week3/which.yaml"),
        (folder.parent, "week3/which"),
        (folder, "which.yaml"),
    ):
        monkeypatch.chdir(place)
        said = packs.get_item_argument(packs.load_item(packs.load_pack(folder), "which"))
        assert said == wanted and packs.resolve_location(said)[1] == "which"
    assert (
        packs.get_item_argument(packs.load_item(packs.load_pack("cka"), "refused")) == "cka/refused"
    )


def test_tar_archives_archive_items_and_macos_metadata_work(tmp_path):
    (tmp_path / "week3").mkdir()
    (tmp_path / "week3" / "which.yaml").write_text(ITEM)
    (tmp_path / "week3" / "._which.yaml").write_bytes(b"\0\5\x16\7title: a")
    with tarfile.open(tmp_path / "week3.tar.gz", "w:gz") as made:
        made.add(tmp_path / "week3", "./week3")
    found, name = packs.resolve_location(tmp_path / "week3.tar.gz/which")
    assert (found.name, list(found.files), name) == ("week3", ["which"], "which")
    with pytest.raises(
        packs.NotFoundError, match="week3 does not contain wich; did you mean `which`"
    ):
        packs.resolve_location(tmp_path / "week3.tar.gz/wich")


def test_unsafe_or_oversized_archive_is_rejected(tmp_path, monkeypatch):
    bad = tmp_path / "bad.zip"
    bad.write_text("no zip")
    with pytest.raises(packs.NotFoundError, match="is not a readable zip"):
        packs.load_pack(bad)
    with zipfile.ZipFile(bad, "w") as made:
        made.writestr("../../../../out.yaml", ITEM)
        made.writestr("/abs.yaml", ITEM)
    packs.load_pack(bad)
    outside = [path for path in tmp_path.rglob("*.yaml") if "bad" not in path.parts]
    assert not outside
    monkeypatch.setattr(archives, "UNPACKED_BYTES", 100)
    bad.write_bytes(archive(which=ITEM + "#" * 10_000))
    with pytest.raises(packs.NotFoundError, match="pack is limited to"):
        packs.load_pack(bad)


def test_pack_is_found_by_entry_point_without_importing_it(tmp_path, monkeypatch):
    (tmp_path / "school" / "week3").mkdir(parents=True)
    (tmp_path / "school" / "__init__.py").touch()
    (tmp_path / "school" / "week3" / "__init__.py").write_text("raise SystemExit\n")
    (tmp_path / "school" / "week3" / "which.yaml").write_text(ITEM)
    info = tmp_path / "school-1.0.dist-info"
    info.mkdir()
    (info / "METADATA").write_text("Metadata-Version: 2.1\nName: school\nVersion: 1.0\n")
    (info / "entry_points.txt").write_text("[kubelab.packs]\nautumn = school.week3\n")
    monkeypatch.syspath_prepend(str(tmp_path))
    packs.find_installed_packs.cache_clear()
    try:
        assert "autumn" in packs.list_pack_names()
        found, name = packs.resolve_location("autumn/which")
        assert packs.load_item(found, name).id == "autumn/which"
    finally:
        packs.find_installed_packs.cache_clear()
        sys.modules.pop("school", None)


def test_items_are_yaml_files_inside_the_folder(tmp_path):
    (tmp_path / "own.yaml").write_text(ITEM)
    folder = tmp_path / "week3"
    folder.mkdir()
    (folder / "which.yml").write_text(ITEM)
    (folder / "link.yaml").symlink_to(tmp_path / "own.yaml")
    assert list(packs.load_pack(folder).files) == ["which"]
