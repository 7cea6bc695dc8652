"""Every page and section of a released manual is still found, also from a learner's folder."""

import json
import posixpath
import re
from pathlib import Path

import pytest

from kubelab._compat.manual import MOVED_PAGES, find_address
from kubelab.learn.workspace.course_copy import update_copy
from kubelab.learn.workspace.course_files import read_course
from tests.support.tidy import ROOT

RELEASED = Path(__file__).with_name("manual_addresses.txt").read_text("utf-8").split()
# Each link to the manual in the notebooks of the four releases, as in a clone and as in a copy.
NOTEBOOK_LINKS = [
    ("build/README.md", "../../docs/build-your-own.md", "Build your own Kubernetes"),
    ("teaching/first-lesson.ipynb", "../../docs/teaching/lesson.md", "The lessons in `more/`"),
    ("22-inspecting-a-cluster.ipynb", "../docs/on-call.md", "On call"),
    ("23-control-plane-maintenance.ipynb", "../docs/machines.md", "Nodes"),
    ("26-shipping-your-app.ipynb", "../docs/own-images.md", "Your own images"),
    ("30-helm-and-kustomize.ipynb", "../docs/lab-sheets.md", "lab sheets"),
]


def is_in_manual(address):
    page, _, anchor = address.partition("#")
    path = ROOT / "docs" / page
    if not path.is_file():
        return False
    headings = re.findall(r"^#+ (.*)", path.read_text("utf-8"), re.M)
    anchors = [re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-") for text in headings]
    return not anchor or anchor in anchors


def write_notebook(path, links):
    path.parent.mkdir(exist_ok=True)
    source = " ".join(f"[text]({link})" for link in links)
    cell = {"cell_type": "markdown", "metadata": {}, "source": source}
    path.write_text(source if path.suffix == ".md" else json.dumps({"cells": [cell]}))


def follow(folder, start, link):
    """Return the text that a link leads to. JupyterLab ignores a `..` that leaves its folder."""
    page, _, anchor = link.partition("#")
    path = posixpath.normpath(posixpath.join("/", posixpath.dirname(start), page))[1:]
    text = (folder / path).read_text("utf-8")
    heading = re.escape(anchor) if anchor else r"\S+\.md"
    note = re.search(rf"^## {heading}\n\nThis text has moved to .*\((.*)\)", text, re.M)
    return follow(folder, path, note[1].partition("#")[0]) if note else text


def test_every_released_address_leads_to_a_heading():
    lost = [old for old in (*RELEASED, *MOVED_PAGES) if not is_in_manual(find_address(old))]
    assert lost == [], "add or correct these rows in kubelab/_compat/moved_pages.json"


def test_no_row_hides_a_current_address():
    assert [old for old in MOVED_PAGES if is_in_manual(old)] == []


@pytest.mark.slow
@pytest.mark.parametrize("is_copy", [False, True])
def test_links_in_edited_notebooks_lead_to_the_text_after_an_upgrade(tmp_path, is_copy):
    links = [(name, link[3:] if is_copy else link, title) for name, link, title in NOTEBOOK_LINKS]
    for name, link, _ in links:
        write_notebook(tmp_path / name, [link])
    update_copy(tmp_path, read_course())
    for name, link, title in links:
        assert title in follow(tmp_path, name, link).partition("\n")[0], link


@pytest.mark.slow
def test_notes_replace_the_old_pages_and_last_as_long_as_the_links(tmp_path):
    course = read_course()
    update_copy(tmp_path, {"docs/machines.md": b"old", "docs/load.md": b"old"})
    links = ["docs/machines.md#upgrade-the-cluster", "docs/machines.md", "docs/missing.md"]
    write_notebook(tmp_path / "mine.ipynb", links)
    assert update_copy(tmp_path, course).removed == ["docs/load.md"]
    assert "### Upgrade the cluster" in follow(tmp_path, "mine.ipynb", links[0])
    assert "## Run commands on a node" in follow(tmp_path, "mine.ipynb", links[1])
    assert update_copy(tmp_path, course).describe() == ["Nothing needed updating."]
    (tmp_path / "mine.ipynb").unlink()
    assert update_copy(tmp_path, course).removed == ["docs/machines.md"]
