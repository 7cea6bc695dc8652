"""One command records the repository's URL everywhere."""

import json
import re
import shutil

import pytest
import yaml

from scripts.set_repository import FILES, set_repository
from tests.support.tidy import ROOT


@pytest.fixture
def clone(tmp_path):
    for name in FILES:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        shutil.copy(ROOT / name, tmp_path / name)
    return tmp_path


def test_a_second_url_replaces_the_first(clone):
    tomllib = pytest.importorskip("tomllib")
    set_repository("https://github.com/old-owner/lab", clone)
    set_repository("https://github.com/new-owner/lab.git", clone)
    readme, pyproject, citation, notebook = ((clone / name).read_text("utf-8") for name in FILES)
    url = "https://github.com/new-owner/lab"
    assert readme.count("mybinder.org/v2/gh/new-owner/lab/") == 1
    assert tomllib.loads(pyproject)["project"]["urls"]["Repository"] == url
    assert yaml.safe_load(citation)["repository-code"] == url
    assert "old-owner" not in readme + pyproject + citation + notebook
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
    for before, folder in (("lab/tree/", ""), ("blob/main/", ""), ("html.path=", "notebooks")):
        assert (ROOT / folder / re.search(rf"{before}(\S+\.ipynb)\)", readme)[1]).is_file()


@pytest.mark.parametrize("url", ["", "owner/lab", 'https://github.com/a/b"', "https://a.test/b/c"])
def test_an_invalid_url_changes_nothing(clone, url):
    with pytest.raises(ValueError, match="expected a URL"):
        set_repository(url, clone)
    assert all((clone / name).read_bytes() == (ROOT / name).read_bytes() for name in FILES)
