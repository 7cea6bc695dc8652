"""However a class has passed work around, each line of shared work is true, and none is missing."""

import random
from itertools import combinations

import pytest

from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.shared_work import find_shared_work
from kubelab.learn.grading.students import Student
from kubelab.learn.grading.submissions import Submission

ITEM = GradedItem("week/one", "task", "week/one")


@pytest.mark.parametrize("seed", range(5))
def test_each_line_has_the_students_of_a_pairs_latest_common_change(seed):
    chance, histories = random.Random(seed), {}
    for name in "abcdefghijkl":
        source = chance.choice([[], *histories.values()])
        own = [f"{name}{number}" for number in range(chance.randrange(4))]
        histories[name] = source[: chance.randint(0, len(source))] + own
    expected = set()
    for one, other in combinations(histories.values(), 2):
        if common := [change for change in one if change in other]:
            expected.add(tuple(name for name in histories if common[-1] in histories[name]))
    students = [Student(name, submissions=[Submission(name)]) for name in histories]
    changes = [{ITEM.id: set(history)} for history in histories.values()]
    lines = [line.students for line in find_shared_work([ITEM], students, changes)]
    assert expected and sorted(lines) == sorted(expected)
