"""Copies of the released notebooks keep running next to the current course."""

from __future__ import annotations

import pytest

from kubelab._compat.course import MANIFESTS, RENAMED_NOTEBOOKS, restore_manifests
from kubelab.learn.course_copy import update_copy
from kubelab.learn.course_files import read_course
from tests.support.tidy import ROOT


@pytest.fixture
def folder(tmp_path):
    update_copy(tmp_path, read_course())
    return tmp_path


def test_every_old_address_leads_to_the_lesson_with_the_same_number():
    for old, new in RENAMED_NOTEBOOKS.items():
        assert old[:3] == new[:3] and (ROOT / "notebooks" / new).is_file()


def test_old_cell_gets_its_manifests_without_losing_the_learners_edits(folder):
    (folder / "big.yaml").write_text("mine")
    restore_manifests(['c.apply("fill.yaml"); c.apply("big.yaml"); c.apply("x.yaml")'], folder)
    assert (folder / "fill.yaml").read_bytes() == (MANIFESTS / "fill.yaml").read_bytes()
    assert (folder / "big.yaml").read_text() == "mine"
    assert len(list(folder.glob("*.yaml"))) == 2


def test_nothing_is_written_for_a_current_lesson_or_outside_the_course(folder):
    restore_manifests(['c.apply("manifests/big.yaml")', 'c.apply("fill.yaml")'], folder)
    restore_manifests(['c.apply("fill.yaml")'], folder / "figures")
    assert not list(folder.glob("*.yaml")) and not list(folder.glob("figures/*.yaml"))
