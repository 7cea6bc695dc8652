"""One command records the repository's URL everywhere."""

import json
import re
import shutil
import subprocess
import sys

import pytest
import yaml

from kubelab import __version__
from scripts.set_repository import FILES, set_repository
from tests.support.tidy import ROOT

pytestmark = pytest.mark.slow

BINDER_REF = re.compile(r"mybinder\.org/v2/gh/[^/]+/[^/]+/([^?]+)")


@pytest.fixture
def clone(tmp_path):
    pages = [path.relative_to(ROOT) for path in ROOT.glob("docs/**/*.md")]
    for name in (*FILES, *pages, "generators/package_readme.py", "kubelab/__init__.py"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, tmp_path / name)
    return tmp_path


def read_pages(folder):
    return "".join(p.read_text("utf-8") for p in (*folder.rglob("*.md"), *folder.rglob("*.ipynb")))


def read_jobs(name):
    return yaml.safe_load((ROOT / ".github/workflows" / name).read_text("utf-8"))["jobs"]


def test_a_second_url_replaces_the_first(clone):
    tomllib = pytest.importorskip("tomllib")
    set_repository("https://github.com/old-owner/lab", clone)
    set_repository("https://github.com/new-owner/lab.git", clone)
    readme, pyproject, citation, notebook = ((clone / name).read_text("utf-8") for name in FILES)
    url = "https://github.com/new-owner/lab"
    assert readme.count("mybinder.org/v2/gh/new-owner/lab/") == 1
    assert tomllib.loads(pyproject)["project"]["urls"]["Repository"] == url
    assert yaml.safe_load(citation)["repository-code"] == url
    assert "old-owner" not in read_pages(clone) + pyproject + citation
    install = json.loads(notebook)["cells"][1]["source"][0]
    assert install.startswith("%pip install") and install.endswith(f" git+{url}\n")


@pytest.mark.parametrize(
    ("name", "site"),
    [("Lab", "https://owner.github.io/Lab/"), ("Owner.github.io", "https://owner.github.io/")],
)
def test_the_links_lead_to_the_site_and_to_notebooks_that_exist(clone, name, site):
    set_repository(f"https://github.com/Owner/{name}", clone)
    readme = (clone / "README.md").read_text("utf-8")
    assert f"({site})" in readme and f"({site}gallery/)" in readme
    assert f"({site}lessons/)" in readme
    for before in ("lab/tree/", "blob/main/"):
        assert (ROOT / re.search(rf"{before}(\S+\.ipynb)\)", readme)[1]).is_file()


@pytest.mark.parametrize("url", ["", "owner/lab", 'https://github.com/a/b"', "https://a.test/b/c"])
def test_an_invalid_url_changes_nothing(clone, url):
    with pytest.raises(ValueError, match="expected a URL"):
        set_repository(url, clone)
    assert all((clone / name).read_bytes() == (ROOT / name).read_bytes() for name in FILES)


def test_no_placeholder_remains_and_no_picture_is_on_another_host(clone):
    set_repository("https://github.com/owner/lab", clone)
    text = read_pages(clone)
    assert not re.findall(r"[+=`]URL\b|-c URL|\bADDRESS\b|address\s+of\s+\S+\s+repository", text)
    commands = re.findall(r"(?:git\+|git clone )([^\s'@\\]+)", text)
    assert set(commands) == {"https://github.com/owner/lab"}
    assert not re.findall(r'(?:!\[[^]]*\]\(|src=")http', text)
    set_repository("https://github.com/owner/lab", clone)
    assert read_pages(clone) == text


def test_the_first_screen_leads_to_binder_and_installs_with_or_without_an_address(clone):
    def read_first_screen():
        text = (clone / "README.md").read_text("utf-8").partition("\n## ")[0]
        (source,) = re.findall(r"`%pip install (\S+) anywidget matplotlib networkx`", text)
        (binder,) = re.findall(r"\]\((https://mybinder\.org[^)?]*)", text)
        assert "URL" not in text
        return source, binder

    before = read_first_screen()
    if "\nRepository = " not in (clone / "pyproject.toml").read_text("utf-8"):
        assert before == ("/path/to/clone", "https://mybinder.org")
    set_repository("https://github.com/owner/lab", clone)
    assert read_first_screen() == (
        "git+https://github.com/owner/lab",
        f"https://mybinder.org/v2/gh/owner/lab/v{__version__}",
    )
    assert "/path/to/clone" not in read_pages(clone)


def test_every_link_of_the_package_description_is_absolute_and_has_a_target(clone):
    wheel = pytest.importorskip("hatchling.builders.wheel")
    set_repository("https://github.com/owner/lab", clone)
    metadata = wheel.WheelBuilder(str(clone)).metadata.core
    assert "pip install" in metadata.readme
    assert metadata.urls["Homepage"] == "https://owner.github.io/lab/"
    links = re.findall(r'(?:\]\(|src="|href=")([^)"#]+)', metadata.readme)
    assert all(link.startswith("https://") for link in links)
    assert all(link.startswith("https://raw.") for link in links if link.endswith(".svg"))
    files = [link.partition("/main/")[2] for link in links if "/owner/lab/" in link]
    assert "LICENSE" in files and all((ROOT / name).exists() for name in files)


def test_the_link_to_binder_names_the_current_release(clone):
    set_repository("https://github.com/owner/lab", clone)
    assert BINDER_REF.findall((clone / "README.md").read_text("utf-8")) == [f"v{__version__}"]
    published = set(BINDER_REF.findall((ROOT / "README.md").read_text("utf-8")))
    assert published <= {f"v{__version__}"}, "run scripts/set_repository.py again"


@pytest.mark.native
@pytest.mark.skipif(not (shutil.which("git") and shutil.which("sh")), reason="needs Git and sh")
def test_the_printed_commands_publish_a_clone_that_has_no_remote(clone, tmp_path_factory):
    def run(*command):
        return subprocess.check_output(command, cwd=clone, text=True)

    url, server = "https://github.com/owner/k8s-class", tmp_path_factory.mktemp("server")
    shutil.copytree(ROOT / "scripts", clone / "scripts")
    run("git", "init", "--quiet", "--bare", server)
    run("git", "init", "--quiet", "--initial-branch=master")
    settings = {"user.name": "a", "user.email": "a@example.org", f"url.{server}.insteadOf": url}
    for name, value in settings.items():
        run("git", "config", name, value)
    run("sh", "-c", "git add --all && git commit --quiet --message Start")
    output = run(sys.executable, "scripts/set_repository.py", f"{url}.git")
    assert run("git", "-C", server, "for-each-ref") == ""
    run("sh", "-ec", "\n".join(re.findall(r"(?m)^git .*", output)))
    for revision in ("main", f"v{__version__}"):
        assert "owner/k8s-class" in run("git", "-C", server, "show", f"{revision}:README.md")


def test_the_site_is_built_once_and_that_folder_is_tested_and_uploaded():
    jobs = read_jobs("site.yml")
    first, *_, build, test, upload = jobs[jobs["deploy"]["needs"]]["steps"]
    assert "configure-pages" in first["uses"]
    assert str(jobs).count("-m website") == 1 and "KUBELAB_SITE_DRAFT" not in str(jobs)
    folder = upload["with"]["path"]
    assert build["run"].endswith(f"-m website {folder}")
    assert "tests/project/site" in test["run"] and test["env"]["KUBELAB_TEST_SITE"] == folder


def test_a_tag_needs_no_account_on_pypi():
    conditions = [job.get("if") for job in read_jobs("release.yml").values() if "pypi" in str(job)]
    assert conditions == ["vars.PUBLISH_TO_PYPI == 'true'"]


def test_an_untried_system_blocks_neither_the_site_nor_a_release():
    site = read_jobs("site.yml")
    assert all(job.get("runs-on") == "ubuntu-latest" for job in site.values())
    for job in read_jobs("ci.yml").values():
        assert job["runs-on"] == "ubuntu-latest" or "!= 'ubuntu-latest'" in job["continue-on-error"]
