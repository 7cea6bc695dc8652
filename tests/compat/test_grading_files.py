"""An assignment, a roster, a pack and links from release 9db6b6d, with the grades that it gave."""

import sys
from pathlib import Path

import pytest

from kubelab.cli.main import main
from kubelab.learn.packs import packs
from kubelab.learn.tasks import selftest
from tests.learn.grading.hand_ins import read_grades

FOLDER = Path(__file__).parent / "9db6b6d" / "grading"


@pytest.mark.promise
@pytest.mark.native
@pytest.mark.skipif(sys.platform == "win32", reason="grading needs Unix")
def test_the_class_gets_the_same_grades(tmp_path):
    """One link types a generated pod name. The wrong one is flagged if it replays differently."""
    arguments = FOLDER / "assignment.yaml", FOLDER / "hand-ins", "--output", tmp_path
    assert main(["grade", *map(str, arguments)]) == 0
    recorded = read_grades(FOLDER)
    # The same check fails for the same reason, in today's words.
    recorded["bob"]["comments"] = (
        "15.4: No answer was handed in. week3/label: Not true yet: one pod has the label. "
        "The check saw 2 lines: “pod/web-7d876db474-4zpdz ↵ pod/web-7d876db474-tdg4n”. "
        "To look, type `kubectl get pods -l tier=silver -o name`. Expected: 1."
    )
    assert read_grades(tmp_path) == {name: row | {"review": ""} for name, row in recorded.items()}


def test_the_pack_passes_its_self_test():
    pack = packs.read_pack(FOLDER / "week3")
    assert (pack.title, pack.order, pack.domains["basics"].weight) == ("Week 3", ("label",), 2)
    assert selftest.check_item(pack, "label", [17]).problems == []
