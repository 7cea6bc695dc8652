"""Progress files and items are read however an editor has saved them."""

from __future__ import annotations

import shutil

import pytest

from kubelab.learn.packs import packs
from kubelab.learn.packs.results import progress

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_progress_file_with_a_byte_order_mark_is_read(tmp_path, monkeypatch, encoding):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    path = tmp_path / "progress.json"
    path.write_text('{"version": 1, "entries": {"cka/refused": {"passed": true}}}', encoding)
    store = type(progress.get_progress_store())
    monkeypatch.setattr(store, "path", lambda _: path)
    assert store().entries == {"cka/refused": {"passed": True}}


def test_an_items_extension_can_be_in_capitals(tmp_path):
    shutil.copy(packs.load_pack("ckad").files["roll-back"], tmp_path / "Task.YAML")
    assert packs.load_item(*packs.resolve_location(tmp_path / "Task.YAML")).kind == "Task"
