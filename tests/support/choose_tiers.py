"""Measure a folder's tests, and choose their tiers by what they add for their cost.

    python -m tests.support.choose_tiers tests/explain

This rewrites the folder's part of `tests/tiers.txt`.

A case keeps the tier of its markers if it is skipped, starts a process or needs the `dev` extra.

See also: `tests/README.md`.
"""

import argparse
import sys
from pathlib import Path

import pytest

from tests.support import tiers
from tests.support.measure_cases import Meter

# The default tier takes a case that adds at least this many lines per second of CPU time.
MIN_RATE = 150
# Assertions count too, even on lines that have already run. These are their values in lines: for
# any case, and for the first case of a function and of a file.
CASE_VALUE, FUNCTION_VALUE, FILE_VALUE = 1, 4, 100
MIN_SECONDS = 0.001


class Choice:
    """A growing set of cases. Sets of lines are integers, with a bit for each line."""

    def __init__(self, cases):
        self._cases = cases
        self._paid, self._functions, self._files = set(), set(), set()
        self._keys = {name: tiers.build_key(name) for name in cases}
        self._costs = {}
        bits = {work: build_bits(work.lines) for work in collect_work(cases.values())}
        # The cases that have not been taken, with the lines that each would add.
        self.remaining = {name: bits[cases[name]] for name in sorted(cases)}
        for name, case in cases.items():
            for work in case.uses:
                self.remaining[name] |= bits[work]
        self._new_lines = {name: lines.bit_count() for name, lines in self.remaining.items()}

    def compute_cost(self, name):
        if name not in self._costs:
            case = self._cases[name]
            self._costs[name] = case.seconds + sum(one.seconds for one in case.uses - self._paid)
        return self._costs[name]

    def compute_rate(self, name):
        file, function, _ = self._keys[name]
        value = CASE_VALUE + self._new_lines[name]
        if (file, function) not in self._functions:
            value += FUNCTION_VALUE
        if file not in self._files:
            value += FILE_VALUE
        return value / max(self.compute_cost(name), MIN_SECONDS)

    def take(self, name):
        if not self._cases[name].uses <= self._paid:
            self._paid |= self._cases[name].uses
            self._costs.clear()
        file, function, _ = self._keys[name]
        self._files.add(file)
        self._functions.add((file, function))
        taken = self.remaining.pop(name)
        for other, lines in self.remaining.items():
            if common := lines & taken:
                self.remaining[other] ^= common
                self._new_lines[other] -= common.bit_count()


def build_bits(numbers):
    digits = bytearray(b"0" * (max(numbers, default=0) + 1))
    for number in numbers:
        digits[-1 - number] = ord("1")
    return int(digits, 2)


def collect_work(cases):
    return {work for case in cases for work in (case, *case.uses)}


def sum_seconds(cases):
    return sum(work.seconds for work in collect_work(cases))


def choose_tiers(cases):
    """Return the tier of each case."""
    choice = Choice(cases)
    while choice.remaining:
        best = max(choice.remaining, key=choice.compute_rate)
        if choice.compute_rate(best) < MIN_RATE:
            break
        choice.take(best)
    return {name: "rest" if name in choice.remaining else "default" for name in cases}


class Candidates:
    """A pytest plugin that runs only the cases that may move, and notes what they start with."""

    def __init__(self):
        self.marked = {}

    def pytest_collection_modifyitems(self, items):
        items[:] = filter(tiers.is_movable, items)
        self.marked = {item.nodeid: tiers.get_marked_tier(item) for item in items}


def renew_moves(folder, cases, candidates):
    """Replace a folder's moves, and return a table of its tiers before and after them."""
    marked = {name: candidates.marked[name] for name in cases}
    chosen = choose_tiers(cases)
    old = tiers.read_moves(tiers.MOVES)
    moves = {key: tier for key, tier in old.items() if not Path(key[0]).is_relative_to(folder)}
    moves |= {tiers.build_key(name): tier for name, tier in chosen.items() if tier != marked[name]}
    tiers.write_moves(tiers.MOVES, moves)
    rows = []
    for title, assigned in (("By markers", marked), ("Chosen", chosen)):
        for tier in tiers.MEASURED_TIERS:
            own = [cases[name] for name in cases if assigned[name] == tier]
            rows.append(f"{title:11}{tier:8}{len(own):5} cases {sum_seconds(own):6.1f} s")
    return "\n".join(rows)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("folder", type=Path, help="a folder of tests, such as tests/explain")
    folder = parser.parse_args().folder.resolve()
    tests = tiers.MOVES.resolve().parent
    if not (folder.is_dir() and folder.is_relative_to(tests)):
        parser.error(f"expected a folder in {tests}, got {folder}")
    sys.modules.update(dict.fromkeys(tiers.DEV_MODULES))
    meter, candidates = Meter(), Candidates()
    meter.install()
    options = ["-q", "--disable-plugin-autoload", "-p", "hypothesispytest", str(folder)]
    if pytest.main(options, [meter, candidates]) != pytest.ExitCode.OK:
        sys.exit("The tiers are unchanged, because a test failed or the folder has none to move.")
    print(renew_moves(folder.relative_to(tests.parent), meter.cases, candidates))


if __name__ == "__main__":
    main()
