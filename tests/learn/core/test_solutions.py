"""The core tasks accept right solutions, refuse wrong ones, and say why.

Each file in `solutions` maps a task to its `right` and `wrong` solutions, which are model-labelled.
A solution has a name, and the lines that are typed into the task's command line, as a list or a
block of text. Without KUBELAB_EVERY, each file gives one of each kind for a task.
A task's `feedback` maps the name of a wrong solution to words that its failure must contain.
"""

import os
import random
import re
from pathlib import Path

import pytest
import yaml

from kubelab import learn
from kubelab.learn.packs.playing.checks import iter_checks
from kubelab.learn.playground.practice import describe_results
from tests.support.checklist import assert_one_visible_failure
from tests.support.page import Page
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

FILES = {
    path.stem: yaml.safe_load(path.read_text("utf-8"))
    for path in sorted(Path(__file__).with_name("solutions").glob("*.yaml"))
}
# What the learner has to find out, and neither the goals nor the first failure may say.
CAUSES = {
    "api-server/no-room": "(?i)quota|demo",
    "assemble/unfinished": "(?i)dns|network|cni",
    "controllers/stuck-rollout": "(?i)image|1.288",
    "etcd/survive-two": "healthy|five",
    "kube-proxy/connect": "Service api|restart",
    "kubelet/stuck": "(?i)secret|login",
    "scheduler/gpu": "taint|tolerat",
}


def iter_solutions():
    for file, tasks in FILES.items():
        for task, groups in tasks.items():
            for label, solutions in groups.items():
                if label == "feedback":
                    continue
                names = list(solutions)
                if not os.environ.get("KUBELAB_EVERY") and file != "regressions":
                    names = [random.Random(task).choice(names)]
                for name in names:
                    case = f"{file}: {task} {label}: {name}"
                    feedback = groups.get("feedback", {}).get(name, "")
                    yield pytest.param(task, label, solutions[name], feedback, id=case)


def list_cases():
    """Promise a wrong solution of every task, and those that once got the wrong mark."""
    cases = list(iter_solutions())
    wrong = {case.values[0]: case for case in cases if case.values[1] == "wrong"}
    regressions = [case for case in cases if case.id.startswith("regressions")]
    return mark_promises(cases, [*wrong.values(), *regressions])


@pytest.fixture(autouse=True)
def nothing_kept(monkeypatch):
    monkeypatch.setenv("KUBELAB_STILL", "1")


@pytest.mark.sweep
@pytest.mark.parametrize(("id", "label", "lines", "feedback"), list_cases())
def test_a_solution_is_marked_correctly(id, label, lines, feedback):
    task = learn.challenge(id)
    for line in lines.splitlines() if isinstance(lines, str) else lines:
        task.journal.type("feed", line)
    result = task.check()
    assert ("right" if result else "wrong") == label, f"{task.journal.screen}\n{result}"
    if not result:
        assert feedback in next(line for line in task.results if line.startswith("✗"))
        assert_one_visible_failure(task.sitting.stage.runner, task.sitting.stage.run_checks())


@pytest.mark.parametrize("id", mark_others(FILES["edges"], "sweep", keep=1))
def test_an_untouched_task_gives_the_same_sentences_everywhere_and_commands_that_run(id):
    task = learn.challenge(id)
    text = task.check().plain()
    assert not re.search(r"\{\{|jsonpath|exit code|upgrade connection|c\.settle", text)
    first = next(line for line in task.results if line.startswith("✗"))
    assert re.fullmatch(r"✗ Not true yet: .+\. .*check saw .+\. .+ `.+`\.", first)
    assert task.sitting.check().plain() == text
    assert first.removeprefix("✗ ") in learn.check(id).plain()
    results = list(iter_checks(task.sitting.stage.runner, task.sitting.stage.before))
    (on_site,) = [one for one in describe_results(task.item, results, task.labels) if one["reason"]]
    assert on_site["reason"] in first
    if next(one.failed for one in results if one.failed).finding.fork is None:
        assert first.endswith(f"`{on_site['command']}`.")
    else:
        # The site cannot open a fork, so its reason quotes the command.
        assert first.endswith(on_site["reason"]) and not on_site["command"]
    assert_one_visible_failure(task.sitting.stage.runner, results)
    assert not re.search(CAUSES.get(id, "^$"), text)
    page = Page(task.view)
    for command in re.findall(r"`([^`]+)`\.$", text, re.M):
        assert "refusal" not in page.ask("type", kind="feed", text=command)
        output = task.journal.last_output
        assert output and not re.search(r"^(kubelab|error):|NotFound", output, re.M), command
