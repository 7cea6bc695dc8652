"""A pack built only from the examples on the teachers' page works."""

from __future__ import annotations

import re

import pytest

from kubelab.learn.packs import packs
from kubelab.learn.packs.loading import parser, probes, scripts
from kubelab.learn.packs.selection import select_items
from kubelab.learn.tasks.selftest import check_item
from tests.support.tidy import ROOT
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

TEXT = (ROOT / "docs/teaching/packs.md").read_text("utf-8")
FILES = dict(re.findall(r"^```yaml\n# week3/([\w.-]+)\n(.*?)^```", TEXT, re.M | re.S))


@pytest.fixture
def week3(tmp_path):
    """The pack, copied verbatim from the page."""
    folder = tmp_path / "week3"
    folder.mkdir()
    for name, text in FILES.items():
        (folder / name).write_text(text, "utf-8")
    return packs.load_pack(folder)


@pytest.mark.parametrize(
    "name",
    mark_others([name[:-5] for name in FILES if name[:4] not in ("pack", "shop")], "sweep", keep=2),
)
def test_documented_item_passes_only_when_solved(week3, name):
    found = check_item(week3, name, seeds=1)
    assert found.holds and not found.remarks, "\n".join(found.format_lines())


def test_pack_order_is_preserved(week3):
    assert [name for _, name in select_items(week3, 3)] == [
        "one-more",
        "no-endpoints",
        "room",
        "release",
        "refused",
    ]


def test_documentation_lists_every_field_check_and_command():
    fields = {name for known in parser.FIELDS.values() for name in known}
    known = [*fields, *probes.FIELDS, *scripts.VERBS, *packs.FIELDS]
    # The page links to the table of kubelab's own commands.
    text = TEXT + (ROOT / "docs/reference/packs.md").read_text("utf-8")
    assert "(../faults.md#all-faults-and-commands)" in text
    text += (ROOT / "docs/faults.md").read_text("utf-8").partition("## All faults")[2]
    marked = " ".join(a or b for a, b in re.findall(r"`([^`\n]+)`|^(\w+):", text, re.M))
    assert not [name for name in known if not re.search(rf"\b{name}\b", marked)]
