"""The grader finds hand-ins of 0.6.0 that contain the same person's work."""

import shutil
from pathlib import Path

import pytest

from kubelab.learn.grading import command

RECORDED = Path(__file__).with_name("2aaac4d")


@pytest.mark.slow
@pytest.mark.native
def test_only_hand_ins_with_the_same_work_are_listed(tmp_path, monkeypatch, capsys):
    shutil.copytree(RECORDED / "grading", tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    # `test_2aaac4d.py` grades the whole class, and checks that nobody else is listed.
    for path in list(Path("hand-ins").iterdir()):
        if path.stem not in ("ada", "bob"):
            path.unlink()
    shutil.copy(RECORDED / "folder.zip", "hand-ins/same-computer.zip")
    shutil.copy("hand-ins/bob.ipynb", "hand-ins/friend.ipynb")
    assert command.main(["assignment.yaml", "hand-ins", "--replay-only"]) == 0
    lines = capsys.readouterr().out.splitlines()
    pairs = [line.partition(" share work on ")[0] for line in lines if " share work on " in line]
    assert pairs == ["  ada and same-computer", "  bob and friend"]
