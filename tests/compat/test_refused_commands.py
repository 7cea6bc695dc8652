"""A right answer keeps its mark, although one of its commands is now refused.

`e4e5a75/access/record.py` recorded the answers.
"""

from pathlib import Path

import pytest

from kubelab.cli.main import main
from kubelab.learn.workspace import student
from tests.learn.grading.hand_ins import read_grades

RECORDED = Path(__file__).parent / "e4e5a75"

pytestmark = [pytest.mark.promise, pytest.mark.slow, pytest.mark.native]


def test_a_refused_shell_and_a_refused_edit_keep_their_marks(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(student.SEED_VARIABLE, "")
    assignment, hand_ins = RECORDED / "grading/assignment.yaml", RECORDED / "access/hand-ins"
    assert not main(["grade", str(assignment), str(hand_ins), "-o", "out"])
    for folder in (RECORDED / "access", tmp_path / "out"):
        marks = {name: row["week12/viewer"] for name, row in read_grades(folder).items()}
        assert marks == {"fay": "1", "gus": "1"}
