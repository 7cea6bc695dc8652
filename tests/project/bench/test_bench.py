"""Run every benchmark at its small size and check that it is deterministic."""

from __future__ import annotations

import pytest

from tests.project.bench.harness import Watch, benchmarks
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    "benchmark", mark_others(benchmarks(), "sweep", keep=4), ids=lambda each: each.name
)
def test_small_benchmark_run_is_repeatable(benchmark, monkeypatch):
    monkeypatch.setattr(Watch, "exact", False)
    first, again = benchmark.run(benchmark.small), benchmark.run(benchmark.small)
    assert first.count > 0
    assert first.seconds >= 0
    assert first.hash == again.hash
