"""Benchmark for a default `diy.test` run on a correct solution, which runs every stage."""

from __future__ import annotations

from kubelab import diy
from tests.project.bench.harness import Result, digest, sizes, stopwatch


@sizes("lab", small=0, usual=tuple(range(1, len(diy.LABS) + 1)))
def bench_test_of_lab(number: int) -> Result:
    """Test the reference solution of the lab with this number, or only one stage for 0."""
    solution = diy.LABS[max(0, number - 1)].solution
    with stopwatch() as watch:
        result = diy.test(solution, stage=None if number else 1)
    result.assert_passed()
    return Result(
        sum(stage.runs for stage in result.stages), "stories", watch.seconds, digest([result])
    )
