"""Helpers that test right and wrong solutions, on one seed or on the full sweep.

`KUBELAB_DIY_SWEEP=1` tests wrong solutions on 10 seeds and correct ones on 200. A larger number
runs the same sweep but stops after that many seeds.
"""

import linecache
import os
from unittest import mock

from kubelab import diy
from kubelab.learn.diy.tester import _StageSearch

MAX_STORY_STEPS = 6


def list_seeds(full):
    setting = int(os.environ.get("KUBELAB_DIY_SWEEP") or 0)
    return range({0: 1, 1: full}.get(setting, min(setting, full)))


def define(source):
    """Run source code as a notebook cell would, and return the last class that it defines."""
    filename = f"<cell {len(linecache.cache)}>"
    linecache.cache[filename] = (len(source), None, source.splitlines(True), filename)
    namespace = {"__name__": "cell", "diy": diy}
    exec(compile(source, filename, "exec"), namespace)
    classes = [value for value in namespace.values() if isinstance(value, type)]
    return [value for value in classes if value.__module__ == "cell"][-1]


def mutate(lab, *edits):
    """Return a lab's reference solution with each `(old, new)` edit applied to its source."""
    source = diy.get_lab(lab).solution_source
    for old, new in edits:
        assert old in source, f"the solution no longer contains {old!r}"
        source = source.replace(old, new)
    return define(source)


def run_seeds(program, full):
    """Yield the result for each seed. A story that passed for an earlier seed is not played
    again.
    """
    play, passed = _StageSearch.play, set()

    def play_once(search, steps):
        key = search.stage.title, repr(list(steps))
        failure = None if key in passed else play(search, steps)
        if failure is None:
            passed.add(key)
        return failure

    for seed in list_seeds(full):
        with mock.patch.object(_StageSearch, "play", play_once):
            result = diy.test(program, seed=seed)
        yield seed, result


def assert_caught(program, words=""):
    """Check that the default search finds a short story whose violation contains `words`."""
    for seed, result in run_seeds(program, 10):
        assert not result.passed, f"seed {seed} did not catch {program.__name__}"
        assert len(result.story) <= MAX_STORY_STEPS, result
        assert words in result.violation, result
    return result


def assert_passes(program):
    for _, result in run_seeds(program, 200):
        result.assert_passed()
