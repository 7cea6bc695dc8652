"""Documentation links are valid."""

from __future__ import annotations

import json
import re
from functools import cache
from pathlib import Path
from urllib.parse import unquote

import pytest
import yaml

from kubelab.learn.packs.course import NOTEBOOK_FILES
from tests.support.make_outputs import list_notebooks
from tests.support.tidy import ROOT

NOTEBOOKS = list_notebooks()
TEXTS = [
    ROOT / "README.md",
    ROOT / "CONTRIBUTING.md",
    *(ROOT / folder / "README.md" for folder in ("kubelab", "notebooks", "tests", "website")),
    ROOT / "kubelab/RECIPES.md",
    ROOT / "notebooks/glossary.md",
    *sorted((ROOT / "docs").rglob("*.md")),
]
LINK = re.compile(r"\]\(([^)\s]+)\)")
# Matches the notebook that a JupyterHub or Binder link opens.
OPENS = re.compile(r"lab/tree/(?:kubelab/)?(notebooks/[\w-]+\.ipynb)")


@cache
def written(path: Path) -> str:
    """Return a file's text, or the source of all the cells if it is a notebook."""
    text = path.read_text("utf-8")
    if path.suffix != ".ipynb":
        return text
    return "\n\n".join("".join(cell["source"]) for cell in json.loads(text)["cells"])


def source_of(number: str, start: str) -> str:
    """Return the source of the first notebook cell that starts with the given text."""
    path = ROOT / "notebooks" / NOTEBOOK_FILES[number]
    cells = json.loads(path.read_text("utf-8"))["cells"]
    return next("".join(c["source"]) for c in cells if "".join(c["source"]).startswith(start))


@pytest.mark.parametrize("path", [*TEXTS, *NOTEBOOKS], ids=lambda path: path.name)
def test_relative_links_point_to_existing_files(path):
    links = [link for link in LINK.findall(written(path)) if "://" not in link]
    lost = [
        link
        for link in links
        if not link.startswith("#") and not (path.parent / unquote(link.partition("#")[0])).exists()
    ]
    assert not lost


@pytest.mark.parametrize("path", TEXTS, ids=lambda path: str(path.relative_to(ROOT)))
def test_lab_links_point_to_existing_notebooks(path):
    for name in OPENS.findall(unquote(written(path))):
        assert (ROOT / name).is_file(), name


def test_jupyterhub_values_are_valid_and_open_the_start_page():
    values = yaml.safe_load(written(ROOT / "docs/teaching/zero-to-jupyterhub.yaml"))
    assert set(values) <= {"hub", "singleuser", "cull", "prePuller", "scheduling", "proxy"}
    user = values["singleuser"]
    assert OPENS.findall(user["defaultUrl"]) == ["notebooks/0-start.ipynb"]
    assert set(user["image"]) == {"name", "tag"} and isinstance(user["image"]["tag"], str)
    assert user["memory"]["guarantee"] == "350M"
