"""One command records the repository's URL everywhere."""

import shutil

import pytest
import yaml

from scripts.set_repository import set_repository
from tests.support.tidy import ROOT

FILES = ("README.md", "pyproject.toml", "CITATION.cff")


@pytest.fixture
def clone(tmp_path):
    for name in FILES:
        shutil.copy(ROOT / name, tmp_path)
    return tmp_path


def test_a_second_url_replaces_the_first(clone):
    tomllib = pytest.importorskip("tomllib")
    set_repository("https://github.com/old-owner/lab", clone)
    set_repository("https://github.com/new-owner/lab.git", clone)
    readme, pyproject, citation = ((clone / name).read_text("utf-8") for name in FILES)
    url = "https://github.com/new-owner/lab"
    assert readme.count("mybinder.org/v2/gh/new-owner/lab/") == 1
    assert tomllib.loads(pyproject)["project"]["urls"]["Repository"] == url
    assert yaml.safe_load(citation)["repository-code"] == url
    assert "old-owner" not in readme + pyproject + citation


@pytest.mark.parametrize("url", ["", "owner/lab", 'https://github.com/a/b"', "https://a.test/b/c"])
def test_an_invalid_url_changes_nothing(clone, url):
    with pytest.raises(ValueError, match="expected a URL"):
        set_repository(url, clone)
    assert all((clone / name).read_bytes() == (ROOT / name).read_bytes() for name in FILES)
