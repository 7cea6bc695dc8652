"""Each task's solution earns full marks in every format, and its cheats do not.

By default, only a few tasks are graded. Set KUBELAB_EVERY=1 to grade all of them.
"""

from __future__ import annotations

import itertools
import os
import re
from pathlib import Path
from types import SimpleNamespace

import pytest

from kubelab import learn
from kubelab.learn.packs import packs
from kubelab.learn.packs.items import QUESTION
from kubelab.learn.packs.playing import checks, helm
from kubelab.learn.packs.playing.runner import Runner
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.tasks import attempts
from tests.learn.grading.hand_ins import grade, make_link, make_notebook

pytestmark = [pytest.mark.native, pytest.mark.slow, pytest.mark.usefixtures("in_process")]

SEEDS = (0, 17, 42)
TASKS = ["ckad/cron-job", "cka/resize-in-place"]
if os.environ.get("KUBELAB_EVERY") == "1":
    TASKS = [
        f"{pack.name}/{name}"
        for pack in map(packs.load_pack, packs.list_pack_names())
        for name in pack.files
        if packs.load_item(pack, name).kind != QUESTION
    ]
CODE = """\
from kubelab.learn import check, practice
from kubelab.learn.packs.loading.scripts import parse
task = practice({task!r}, {seed})
task.sitting.stage.runner.run(parse({text!r}), strict=False)
"""
CREATES_OBJECTS = re.compile(r"(?:-n \S+ )?(?:apply|create|run|expose|autoscale) ")


@pytest.fixture(autouse=True)
def reuse_setups(monkeypatch):
    """Set up each variation of a task once, and give every hand-in a fork of it."""
    set_up, clusters = Stage._set_up, {}

    def fork_setup(stage, epoch):
        key = repr(stage.item), stage.seed, epoch
        if key not in clusters:
            clusters[key] = set_up(stage, epoch).cluster, stage.broke
        cluster, stage.broke = clusters[key]
        return Runner(cluster.fork(), stage.item)

    monkeypatch.setattr(Stage, "_set_up", fork_setup)


@pytest.fixture(autouse=True)
def reuse_checks(monkeypatch):
    """Check identical clusters once. A cluster is determined by its inputs and its time."""
    runs = {}

    def iter_checks(runner, before):
        cluster = runner.cluster
        inputs = runner.item, runner.answer, runner.cause, list(cluster.history.inputs)
        key = repr(inputs), cluster.world.seed, cluster.world.now, len(cluster.trace)
        runs[key], results = itertools.tee(runs.get(key) or original(runner, before))
        return results

    original = checks.iter_checks
    monkeypatch.setattr("kubelab.learn.grading.checks.iter_checks", iter_checks)
    monkeypatch.setattr(
        "kubelab.learn.exercises.pack_items.checks", SimpleNamespace(iter_checks=iter_checks)
    )


def make_manifest(item, seed, script):
    """Return the objects of a script that does nothing but create or apply them, or else None."""
    steps = [step for step in script.steps if not step.rest.startswith(("wait", "rollout status"))]
    if not all(step.word == "kubectl" and CREATES_OBJECTS.match(step.rest) for step in steps):
        return None
    runner, documents = Stage(item, seed).runner, []
    for step in steps:
        if step.rest == "apply -f -":
            documents.append(runner.substitute_commands(step.stdin) if step.filled else step.stdin)
        else:
            command, dashes, rest = runner.substitute_commands(step.rest).partition(" -- ")
            arguments = f"{command} --dry-run=client -o yaml{dashes}{rest}"
            documents.append(runner.kubectl(arguments, step.stdin)[1])
        runner.step(step)
    return "\n---\n".join(documents) if all(documents) else None


def solve_in_widget(item, seed, script, folder):
    """Type a script into the widget, and return the saved notebook and the work file."""
    folder.mkdir()
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.delenv("KUBELAB_STILL", raising=False)
        patch.setenv("KUBELAB_PROGRESS", str(folder / "kubelab-progress.json"))
        learn.practice(item.id, seed).on_command({"do": "type", "line": script.text})
        assert learn.save_work("work.zip")
        code = f"from kubelab.learn import practice\npractice({item.id!r}, {seed})"
        notebook = make_notebook(code, data=attempts.build_output([item.id]))
    return {"widget.ipynb": notebook, "work.zip": (folder / "work.zip").read_bytes()}


def make_hand_ins(item, seed, script, folder):
    code = CODE.format(task=item.id, seed=seed, text=script.text)
    files = {"script.py": code, "notebook.ipynb": make_notebook(code, f"check({item.id!r})")}
    # Neither the widget nor the playground can run Helm.
    if not item.needs_helm:
        files |= solve_in_widget(item, seed, script, folder)
        # The playground shows every student the variation with seed 0.
        if seed == 0:
            files["link.txt"] = make_link(item.id, *script.text.splitlines())
    if manifest := make_manifest(item, seed, script):
        files["manifest.yaml"] = manifest
    return files


@pytest.mark.sweep
@pytest.mark.parametrize("task", TASKS)
@pytest.mark.parametrize("seed", SEEDS)
def test_only_the_solution_earns_marks(tmp_path, task, seed):
    item = packs.load_item(*packs.resolve_location(task), seed)
    if item.needs_helm and (reason := helm.explain_unavailable()):
        pytest.skip(reason)
    scripts = {"solution": item.solution} | {f"cheat{n}": one for n, one in enumerate(item.cheats)}
    files = {
        f"{author}-{name}": content
        for author, script in scripts.items()
        for name, content in make_hand_ins(item, seed, script, tmp_path / author).items()
    }
    expected = {Path(name).stem: str(int(name.startswith("solution"))) for name in files}
    roster = "".join(f"{student},{seed}\n" for student in expected)
    rows = grade(tmp_path, task, files | {"seeds.csv": roster}, "--time-limit", "600")
    assert {n: rows[n]["comments"] for n in expected if rows[n]["points"] != expected[n]} == {}
