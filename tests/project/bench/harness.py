"""The benchmark harness. A benchmark takes a size and returns a count and the CPU time used.

The `sizes` decorator declares a small size for pytest, the default sizes, and the slow sizes that
only run with `--full`. Only the code inside `with stopwatch() as watch` is timed, so setup is
excluded. The hash in the result shows whether two runs did the same work.
"""

from __future__ import annotations

import gc
import hashlib
import importlib
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

# Runs shorter than this are repeated, and the best of three is reported.
SHORT_SECONDS = 2.0


class Result(NamedTuple):
    """A count and its unit, the CPU time in seconds, and a hash of the output."""

    count: int
    unit: str
    seconds: float
    hash: str


class Benchmark(NamedTuple):
    """A benchmark function and its sizes.

    `of` is the unit of the sizes, and `marks` maps a size to its target time.
    """

    name: str
    run: Callable[[int], Result]
    of: str
    small: int
    usual: tuple[int, ...]
    full: tuple[int, ...]
    marks: dict[int, float]

    def best(self, size: int) -> Result:
        """Return the best of three runs, or a single run if it is slow."""
        result = self.run(size)
        for _ in range(2):
            if result.seconds < SHORT_SECONDS:
                result = min(result, self.run(size), key=lambda each: each.seconds)
        return result


class Watch:
    """The CPU seconds measured by a stopwatch."""

    seconds = 0.0
    # Whether to run the garbage collector first, which is slow but makes the timing accurate.
    exact = True


@contextmanager
def stopwatch() -> Iterator[Watch]:
    """Measure the CPU time of the `with` block."""
    watch = Watch()
    if watch.exact:
        gc.collect()
    begin = time.process_time()
    yield watch
    watch.seconds = time.process_time() - begin


def sizes(
    of: str,
    *,
    small: int,
    usual: tuple[int, ...],
    full: tuple[int, ...] = (),
    marks: dict[int, float] | None = None,
) -> Callable[[Callable[[int], Result]], Benchmark]:
    """Turn a function into a benchmark. `marks` maps a size to its target in CPU seconds."""

    def make(function: Callable[[int], Result]) -> Benchmark:
        name = function.__name__.removeprefix("bench_")
        return Benchmark(name, function, of, small, usual, full, marks or {})

    return make


def digest(rows: Iterable[Any]) -> str:
    """Return a short hash of values that have a stable repr."""
    sha = hashlib.sha256()
    for row in rows:
        sha.update(repr(row).encode())
    return sha.hexdigest()[:12]


def trace_digest(trace: Iterable[Any]) -> str:
    """Return a short hash of the time, actor, verb and target of every event."""
    return digest((event.ns, event.actor, event.verb, event.target) for event in trace)


def benchmarks() -> list[Benchmark]:
    """Collect all benchmarks, ordered by file name."""
    here = Path(__file__).parent
    found = []
    for path in sorted(here.glob("bench_*.py")):
        module = importlib.import_module(f"tests.project.bench.{path.stem}")
        found += [value for value in vars(module).values() if isinstance(value, Benchmark)]
    return found
