"""A student repeats every cell of a lesson, breaks things in between, and redoes each question.

On the way, the student runs the commands in every hint and submits every folded solution.
"""

from __future__ import annotations

import json
import re
from contextlib import suppress

import pytest

from kubelab import ApiError, Cluster, KubectlError
from kubelab.learn import predict
from kubelab.learn.exercises import lab, lookup
from kubelab.learn.lessons.solutions import CHECK_CALL, Solution
from kubelab.learn.packs import course
from kubelab.learn.predictions import experiments
from kubelab.learn.tasks.challenge_widget import Challenge
from kubelab.views.core.view import View
from tests.learn.hint_commands import run_hints
from tests.learn.student_shell import open_shell
from tests.support.make_outputs import FOLDER, PREDICT
from tests.support.tiers import mark_others

pytestmark = [pytest.mark.slow, pytest.mark.native]

LESSONS = {
    f"{number}-{topic}": FOLDER / course.NOTEBOOK_FILES[number]
    for number, topic in course.NUMBERED_LESSONS.items()
} | {path.stem: path for path in sorted(FOLDER.glob("teaching/*.ipynb"))}
CHECK = re.compile(r'^check\("(\d+\.[a-z])", \w+\)', re.M)
COMPLAINT = re.compile(r"^(?:error|Error from server|%%terminal).*", re.M)


def meddle(c):
    """Change a cluster in ways that would spoil most experiments."""
    if isinstance(c, Cluster):
        # The lesson itself may have stopped the control plane.
        with suppress(KubectlError, ApiError):
            c.kubectl("delete pods,configmaps --all --force --grace-period=0 --wait=false")
            c.kubectl("create deployment meddling --image=nginx")
            c.run(2)
    elif c is not None:
        c.faults.stop("etcd-1", "etcd-2")


def answer(number, is_correct):
    """Choose an option by the number that it is displayed with."""
    question = lookup.find_by_id(number)
    option = next(one for one in question.options if bool(one.feedback) != is_correct)
    predict(number, question.get_option_label(option.key))


class Student:
    def __init__(self, shell):
        self.shell, self.problems, self.solved = shell, [], set()

    @property
    def cluster(self):
        return self.shell.names.get("c") or self.shell.names.get("e")

    def expect(self, holds, problem, source, text):
        if not holds:
            self.problems.append(f"{problem}: {source[:70]!r}\n{text[-500:]}")

    def run(self, source, is_correct=True):
        output = self.shell.run(source)
        is_fine = not output.error and "Next: run the cell" not in output.text
        self.expect(is_fine, "fails", source, output.text)
        for number in PREDICT.findall(source):
            answer(number, is_correct)
        for number in CHECK.findall(source):
            mark = f"{number} {'✓' if is_correct else '✕'}"
            self.expect(mark in output.text, "wrong verdict", source, output.text)
        return output

    def repeat(self, source):
        """Run a cell, and run it again on a cluster that has been changed."""
        if experiments.CALL.search(source):
            first = self.run(source)
            meddle(self.cluster)
            again = self.run(source)
            is_same = again.text == first.text or "check(" in source
            self.expect(is_same, "has another result", source, again.text)
            return
        first, again = self.run(source), self.run(source)
        is_same = len(COMPLAINT.findall(again.text)) == len(COMPLAINT.findall(first.text))
        self.expect(is_same, "cannot be repeated", source, again.text)
        if isinstance(again.value, Challenge):
            self.follow_hints(source, again.value.item.hints, again.value.cluster)
        c = self.cluster
        if not experiments.is_provided(c) or not re.search(r"\b[ce]\b[.,)]", source):
            return
        saved, names = c.fork(), dict(self.shell.names)
        meddle(c)
        # A cell that inspects the cluster may now say that an object is missing.
        changed = self.run(source) if CHECK.fullmatch(source) else self.shell.run(source)
        self.expect("Traceback" not in changed.text, "has a traceback", source, changed.text)
        if isinstance(changed.value, View):
            changed.value._repr_mimebundle_()
        c.history.restore(saved.history)
        self.shell.names.update(names)

    def follow_hints(self, number, hints, cluster):
        errors = run_hints(hints, cluster, self.shell.names)
        self.expect(not errors, "has a hint that fails", number, "\n".join(errors))

    def solve(self, number, solution, call):
        incident = lab.parse_number(number)
        item = lab.INCIDENTS[incident] if incident else lookup.find_by_id(number)
        self.follow_hints(number, item.hints, self.cluster)
        code = f"{Solution.from_markdown(solution).code}\n{call}"
        text, verdict, _ = self.shell.run(code)
        points = lab.REPAIRED + lab.UNHURT if incident else item.points
        self.expect(verdict and verdict.points == points, "is not solved", number, text)
        self.solved.add(number)

    def redo_questions(self, sources):
        """Check each question from another section, and then repeat it with a wrong answer."""
        for end, source in reversed(list(enumerate(sources))):
            for call in CHECK.finditer(source):
                answer(call[1], is_correct=True)
                self.run(call[0])
                start = next(n for n, one in enumerate(sources) if call[1] in PREDICT.findall(one))
                for one in sources[start : end + 1]:
                    if one is source or not CHECK.fullmatch(one):
                        self.run(one, is_correct=False)


@pytest.mark.parametrize("name", mark_others(LESSONS, "sweep", keep=1))
def test_lesson_can_be_repeated_and_played_with(name):
    path, sources, calls = LESSONS[name], [], {}
    with open_shell(path.parent) as shell:
        student = Student(shell)
        for cell in json.loads(path.read_text("utf-8"))["cells"]:
            source, tags = "".join(cell["source"]), cell["metadata"].get("tags", ())
            if "solution" in tags:
                number = cell["metadata"]["exercise"]
                student.solve(number, source, calls[number])
            elif "exercise" in tags:
                number = cell["metadata"]["exercise"]
                calls[number] = CHECK_CALL.search(source)[0]
                assert f'check("{number}"' in calls[number]
                # Checking is the expensive part, and the solution repeats it anyway.
                student.run(source.rpartition("check(")[0])
                student.expect(not student.run(source).value, "passes unsolved", number, "")
            elif cell["cell_type"] == "code":
                sources.append(source)
                student.repeat(source)
                assert shell.shell.find_line_magic("kubectl")
        student.redo_questions(sources)
    if student.problems:
        pytest.fail("\n".join(student.problems), pytrace=False)
    number = name.partition("-")[0]
    if number in lookup.list_numbers():
        assert set(calls) >= {one.id for one in lookup.load_unit(number).exercises}
    assert student.solved == set(calls)
