"""The manual builds without broken links, and its generated pages are complete."""

from __future__ import annotations

import json
import re

import pytest

from kubelab import Cluster, views
from tests.support.tidy import ROOT

pytest.importorskip("mkdocs", reason="no MkDocs: pip install -e '.[site]'")

from website import manual, reference


@pytest.fixture(scope="module")
def built(tmp_path_factory):
    folder = tmp_path_factory.mktemp("manual")
    manual.build(folder)
    return folder


@pytest.mark.slow
def test_search_finds_the_generated_references(built):
    entries = json.loads((built / "search/search_index.json").read_text("utf-8"))["docs"]
    # A label such as "classmethod" can follow the name, after two spaces.
    titles = {re.sub(r"<.*?>|  .*", "", entry["title"]).strip() for entry in entries}
    methods = {name for name in dir(Cluster) if callable(getattr(Cluster, name))}
    offered = {name for name in dir(Cluster(nodes=1)) if not name.startswith("_")}
    assert (methods & offered) | set(views.__all__) <= titles
    assert {"kubelab serve", "kubelab practice", "%kubectl", "%%manifest"} <= titles
    assert not [entry for entry in entries if entry["location"].startswith("teaching/answers")]


@pytest.mark.slow
def test_the_gallery_has_a_picture_of_every_view(built):
    pictures = re.findall(r'src="(gallery/\w+\.svg)"', (built / "views.html").read_text("utf-8"))
    assert len(pictures) >= 11
    assert all("<text" in (built / name).read_text("utf-8") for name in pictures)


def test_every_annotation_is_documented():
    source = "".join(path.read_text("utf-8") for path in (ROOT / "kubelab").rglob("*.py"))
    keys = set(re.findall(r'"(kubelab\.io/[\w-]+)"', source))
    assert keys
    assert [key for key in keys if key not in reference.annotations_table()] == []


def test_every_variable_of_the_configurable_images_is_documented():
    source = (ROOT / "kubelab/node/programs/lab.py").read_text("utf-8")
    names = set(re.findall(r'"([A-Z_]{4,})"', source)) - {"SIGTERM", "JOB_COMPLETION_INDEX"}
    page = (ROOT / "docs/reference/images.md").read_text("utf-8")
    assert names
    assert [name for name in names if f"`{name}`" not in page] == []
