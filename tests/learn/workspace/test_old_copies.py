"""Copies of the released notebooks keep running next to the current course."""

from __future__ import annotations

import json

import pytest

from kubelab._compat.course import MANIFESTS, restore_manifests
from kubelab.learn.packs.course import NUMBERED_LESSONS
from kubelab.learn.saved_work import work_file
from kubelab.learn.workspace.course_copy import (
    list_forwarding_notebooks,
    list_old_addresses,
    update_copy,
)
from kubelab.learn.workspace.course_files import read_course, write_record
from tests.support.tidy import ROOT

pytestmark = pytest.mark.slow


@pytest.fixture
def folder(tmp_path):
    update_copy(tmp_path, read_course())
    return tmp_path


def test_every_old_address_leads_to_the_lesson_with_the_same_number():
    addresses = list_old_addresses()
    assert len(addresses) == 56 and len(set(addresses.values())) == len(NUMBERED_LESSONS)
    assert all((ROOT / "notebooks" / new).is_file() for new in addresses.values())
    assert addresses["0-primer.ipynb"] == "more/primer.ipynb"
    assert addresses["05-how-many-must-agree.ipynb"] == addresses["05-raft.ipynb"]
    assert addresses["05-raft.ipynb"] == "more/raft.ipynb"


def build_notebook(text):
    return json.dumps({"cells": [{"cell_type": "markdown", "metadata": {}, "source": text}]})


def test_an_upgrade_keeps_an_edited_lesson_and_forwards_its_links(tmp_path):
    mine, linked, unused = "04-etcd.ipynb", "05-raft.ipynb", "15-dns.ipynb"
    also_mine = "01-reconciliation.ipynb"
    for name in (mine, also_mine, linked, unused):
        (tmp_path / name).write_text(build_notebook(name))
    write_record(tmp_path)
    text = build_notebook(f"[Raft]({linked}) [back]({also_mine})")
    for name in (mine, also_mine):
        (tmp_path / name).write_text(text)
    course = read_course()
    report = update_copy(tmp_path, course).describe()
    assert f"Kept your {mine}, which still works. Its current version is more/etcd.ipynb." in report
    assert "The course is new: open 0-start.ipynb. The old lessons are in more/." in report
    assert update_copy(tmp_path, course).describe() == ["Nothing needed updating."]
    assert (tmp_path / mine).read_text() == (tmp_path / also_mine).read_text() == text
    assert all((tmp_path / name).read_bytes() == data for name, data in course.items())
    assert not (tmp_path / unused).exists() and list_forwarding_notebooks(tmp_path) == [linked]
    assert "](more/raft.ipynb)" in (tmp_path / linked).read_text()
    for name in (mine, also_mine):
        (tmp_path / name).unlink()
    assert update_copy(tmp_path, course).removed == [linked]


def test_old_work_is_restored_next_to_the_new_lessons(folder):
    files = {name: build_notebook("mine").encode() for name in list_old_addresses()}
    work = work_file.Work(dict(files), {}, 0)
    assert work_file.restore_files(work, folder) == {} and not work.left_out
    update_copy(folder, course := read_course())
    assert all((folder / name).read_bytes() == data for name, data in (course | files).items())


def test_old_cell_gets_its_manifests_without_losing_the_learners_edits(folder):
    (folder / "big.yaml").write_text("mine")
    restore_manifests(['c.apply("fill.yaml"); c.apply("big.yaml"); c.apply("x.yaml")'], folder)
    assert (folder / "fill.yaml").read_bytes() == (MANIFESTS / "fill.yaml").read_bytes()
    assert (folder / "big.yaml").read_text() == "mine"
    assert len(list(folder.glob("*.yaml"))) == 2


def test_nothing_is_written_for_a_current_lesson_or_outside_the_course(folder):
    restore_manifests(['c.apply("manifests/big.yaml")', 'c.apply("fill.yaml")'], folder)
    restore_manifests(['c.apply("../manifests/big.yaml")', 'c.apply("fill.yaml")'], folder)
    restore_manifests(['c.apply("fill.yaml")'], folder / "figures")
    assert not list(folder.glob("*.yaml")) and not list(folder.glob("figures/*.yaml"))
