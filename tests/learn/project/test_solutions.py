"""Each part of the project accepts right solutions, refuses wrong ones, and says why.

Each file in `solutions` maps a part to its `right` and `wrong` solutions, by name. A solution
begins with the working copy of the previous part, and may use the part's variables. Its steps are:

    LINE                                Type a command.
    {write: PATH, text: TEXT}           Write a file in the editor.
    {edit: PATH, old: TEXT, new: TEXT}  Replace the first occurrence of a text.
    {model: true}                       Write the files of the model solution.
    {expect: PATTERN}                   In the end, the screen or Check must show this.

Without KUBELAB_EVERY, there is one seed, and each file gives one solution.
"""

import os
import random
import re
from pathlib import Path

import pytest
import yaml

from kubelab import learn
from kubelab.learn.packs import packs
from kubelab.learn.packs.loading.parser import substitute_variables
from tests.learn.project.student import open_with_working_copy, play, press, solve
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

EVERY = bool(os.environ.get("KUBELAB_EVERY"))
PACK = packs.load_pack("project")


def iter_solutions():
    for path in sorted(Path(__file__).with_name("solutions").glob("*.yaml")):
        cases = [
            pytest.param(part, label, steps, id=f"{path.stem}: {part} {label}: {name}")
            for part, groups in yaml.safe_load(path.read_text("utf-8")).items()
            for label, solutions in groups.items()
            for name, steps in solutions.items()
        ]
        yield from cases if EVERY else random.Random(1).sample(cases, 1)


@pytest.mark.promise
@pytest.mark.parametrize("seed", range(20) if EVERY else [7])
def test_one_shop_grows_through_all_parts(seed):
    learn.set_seed(seed)
    for name in PACK.order:
        task = learn.challenge(f"project/{name}")
        if task.item.previous:
            press(task, "bring")
        solve(task)
        assert task.check(), task.plain()
    assert learn.report("project").plain().count("✓") == len(PACK.order)


@pytest.mark.parametrize(
    ("part", "label", "steps"), mark_others(list(iter_solutions()), "sweep", keep=1)
)
def test_a_solution_is_marked_correctly(part, label, steps):
    task = open_with_working_copy(part)
    play(task, steps)
    result = task.check()
    shown = f"{task.journal.screen}\n{result.plain()}"
    assert ("right" if result else "wrong") == label, shown
    for step in steps:
        if isinstance(step, dict) and "expect" in step:
            assert re.search(substitute_variables(step["expect"], task.item.names), shown), shown


@pytest.mark.parametrize("name", PACK.order if EVERY else ["pod"])
def test_neither_the_working_copy_nor_a_solution_for_other_values_passes(name):
    task = open_with_working_copy(f"project/{name}")
    assert not task.check()
    solve(task, packs.load_item(PACK, name, 2).solution_files)
    assert not task.check()
