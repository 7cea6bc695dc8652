"""kubelab's diagnoses and remedies hold on a real control plane."""

from __future__ import annotations

import contextlib

import pytest

from tests.stories.realplane import control_plane
from tests.tools.oncall.judge import Judge

# This one needs two kinds of change. `python -m tests.tools.oncall` runs all of `situations.py`.
FEW = ["selector-and-cpu"]


@pytest.mark.slow
@pytest.mark.native
@pytest.mark.sweep
def test_answers_hold_on_a_real_control_plane() -> None:
    if lacking := control_plane.missing():
        pytest.skip(lacking)
    with contextlib.closing(Judge()) as judge:
        for found in judge.judge(FEW):
            assert found.ours == found.real, found.name
            assert found.remedies
            assert [wrong for _, wrong in found.remedies] == [""] * len(found.remedies)
        ours, real = judge.moved("drain", 60)
        assert ours == real
