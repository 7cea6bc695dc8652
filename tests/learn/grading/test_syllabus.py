"""The syllabus names assignments that exist."""

from __future__ import annotations

import re

from kubelab import diy
from kubelab.learn.grading.assignment import load_assignment
from tests.support.tidy import ROOT


def test_every_week_can_be_graded_and_the_project_has_every_lab():
    text = (ROOT / "docs/teaching/syllabus.md").read_text("utf-8")
    weeks = re.findall(r"^\| \d+ \|.*`", text, re.M)
    assert len(weeks) == 12
    arguments = re.findall("`(.+?)`", "\n".join(weeks))
    items = [item for argument in arguments for item in load_assignment(argument).items]
    assert {item.location for item in items if item.kind == "lab"} == {lab.name for lab in diy.LABS}
    assert {one.id for one in load_assignment("core,apps").items} <= {one.id for one in items}
