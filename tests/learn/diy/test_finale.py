"""The finale, and the files that carry a student's classes to it."""

import pytest

from kubelab import Cluster, diy
from tests.learn.diy.sweep import define, list_seeds, mutate
from tests.support.tiers import mark_others

SOLUTIONS = [lab.solution for lab in diy.LABS]


@pytest.mark.sweep
def test_all_reference_solutions_together():
    assert len(SOLUTIONS) == 10
    for seed in list_seeds(10):
        diy.finale(SOLUTIONS, seed=seed).assert_passed()


@pytest.mark.promise
@pytest.mark.parametrize("lab", diy.LABS, ids=lambda lab: lab.name)
def test_a_single_reference_solution(lab):
    for seed in list_seeds(10):
        diy.finale([lab.solution], seed=seed).assert_passed()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "stage"),
    mark_others([("apiserver", 1), ("dns", 2), ("node", 3)], "sweep", keep=1),
)
def test_a_starter_fails_in_the_stage_that_needs_it(name, stage):
    result = diy.finale([diy.get_lab(name).starter])
    assert result.stages[stage - 1].outcome == "failed", result
    assert result.story and str(result.show())


@pytest.mark.slow
def test_the_reference_solutions_stay_small():
    assert sum(len(lab.solution_source.splitlines()) for lab in diy.LABS) < 1000


@pytest.mark.sweep
def test_a_cluster_of_student_components_forks_and_rewinds():
    c = Cluster(nodes=2, etcd=3)
    for lab in diy.LABS:
        c.replace(lab.name, lab.solution)
    c.run(5)
    c.kubectl("create deployment web --image=nginx --replicas=2")
    c.step(50)
    middle, twin = len(c.trace), c.fork()
    c.run(8)
    twin.run(8)
    assert c.get("deployment/web")["status"]["readyReplicas"] == 2
    expected = list(twin.trace)
    assert list(c.trace)[: len(expected)] == expected
    c.rewind(middle)
    c.run(8)
    assert list(c.trace) == expected
    assert all(c.tell(event) for event in c.trace)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("programs", "words"),
    [
        ([], "is empty"),
        (SOLUTIONS[0], "list of classes"),
        ([int], "expected a class"),
        ([SOLUTIONS[0], diy.LABS[0].starter], "pass only one"),
    ],
)
def test_bad_arguments(programs, words):
    with pytest.raises((TypeError, ValueError), match=words):
        diy.finale(programs)


CELLS = """
import bisect as search
from collections import OrderedDict

FIRST = 0
c = object()


def unused():
    return c


def find_start(history, revision):
    return search.bisect_right([change["revision"] for change in history], revision, FIRST)


class SimpleStore(SimpleStore):
    def history_after(self, revision):
        c = OrderedDict(start=find_start(self.history, revision))
        return self.history[c["start"] :]
"""


@pytest.mark.sweep
def test_save_follows_references_and_load_reads_them_back(tmp_path):
    program = define(diy.get_lab("store").solution_source + CELLS)
    assert "Saved SimpleStore" in diy.save(program, tmp_path)
    path = tmp_path / "store.py"
    source = path.read_text()
    assert "unused" not in source and "FIRST = 0" in source
    assert "not saved" in diy.save(diy.get_lab("store").starter, tmp_path)
    assert path.read_text() == source
    for encoding in ("utf-8-sig", "utf-16"):
        path.write_text(source, encoding=encoding, newline="\r\n")
        (loaded,) = diy.load(tmp_path)
        assert diy.test(loaded).passed


@pytest.mark.slow
@pytest.mark.parametrize("lab", diy.LABS, ids=lambda lab: lab.name)
def test_every_reference_solution_can_be_written_out(lab):
    from kubelab.learn.diy.saving import extract_source

    source = extract_source(define(lab.solution_source))
    definitions = [
        line for line in lab.solution_source.splitlines() if line.startswith(("def ", "class "))
    ]
    assert all(line in source for line in definitions)
    assert define(source).__name__ == lab.solution.__name__


@pytest.mark.slow
@pytest.mark.sweep
def test_problems_with_saving_and_loading_are_explained(tmp_path):
    program = mutate(
        "store",
        ("class Simple", "from kubelab import Cluster\nLOCK = Cluster(nodes=0)\nclass Simple"),
        ("self.history = []", "self.history = LOCK and []"),
    )
    with pytest.raises(ValueError, match="global variable LOCK"):
        diy.save(program, tmp_path)
    for text, words in (("def broken(:", "SyntaxError"), ("x = 1", "must define a class")):
        (tmp_path / "dns.py").write_text(text)
        with pytest.raises(ValueError, match=words):
            diy.load(tmp_path)
