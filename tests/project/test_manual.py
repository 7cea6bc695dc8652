"""The manual builds without broken links, and its generated pages are complete."""

from __future__ import annotations

import json
import os
import re
from pathlib import Path

import pytest

from generators import glossary
from kubelab import Cluster, views
from kubelab.learn.whatif.cell import open_cell
from tests.learn.core.lesson import tell
from tests.support.page import Page
from tests.support.tidy import ROOT

pytest.importorskip("mkdocs", reason="no MkDocs: pip install -e '.[site]'")

from website import lessons, manual

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def built(tmp_path_factory):
    if site := os.environ.get("KUBELAB_TEST_SITE"):
        return Path(site) / "manual"
    folder = tmp_path_factory.mktemp("manual")
    manual.build(folder)
    return folder


def test_search_finds_the_generated_references(built):
    entries = json.loads((built / "search/search_index.json").read_text("utf-8"))["docs"]
    # A label such as "classmethod" can follow the name, after two spaces.
    titles = {re.sub(r"<.*?>|  .*", "", entry["title"]).strip() for entry in entries}
    methods = {name for name in dir(Cluster) if callable(getattr(Cluster, name))}
    offered = {name for name in dir(Cluster(nodes=1)) if not name.startswith("_")}
    assert (methods & offered) | set(views.__all__) <= titles
    assert {"kubelab serve", "kubelab practice", "%kubectl and %%kubectl", "%%manifest"} <= titles
    assert not [entry for entry in entries if entry["location"].startswith("teaching/answers")]


def test_each_term_has_a_short_search_entry_and_leads_to_its_lesson(built):
    entries = json.loads((built / "search/search_index.json").read_text("utf-8"))["docs"]
    texts = [entry["text"] for entry in entries if entry["location"].startswith("glossary.html#")]
    rows = glossary.ROW.findall(glossary.SOURCE.read_text("utf-8"))
    assert len(texts) == len(rows) and max(map(len, texts)) < 500
    page = (built / "glossary.html").read_text("utf-8")
    notebooks = set(re.findall(r'\?path=(.+?)"', page))
    assert "more/etcd.ipynb" in notebooks and notebooks.isdisjoint(lessons.PAGES)
    assert 'href="../lessons/scheduler/"' in page


def test_the_gallery_has_a_picture_of_every_view(built):
    pictures = re.findall(r'src="(pictures/\w+\.svg)"', (built / "views.html").read_text("utf-8"))
    assert len(pictures) >= 12
    assert all("<text" in (built / name).read_text("utf-8") for name in pictures)


def test_the_example_of_an_experiment_reaches_its_verdict(monkeypatch):
    text = (ROOT / "docs/reference/magics.md").read_text("utf-8")
    ((question, commands),) = re.findall(r"^%%experiment (\S+)\n(.*?)```", text, re.M | re.S)
    monkeypatch.chdir(ROOT / "notebooks")
    assert tell(Page(open_cell(question, commands)))
