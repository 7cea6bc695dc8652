"""The default tier touches every package, view, lesson and lab, and needs only the `test` extra."""

import pkgutil
import re
import subprocess
import sys

import pytest

import kubelab
from kubelab import diy, views
from kubelab.learn import catalog
from kubelab.learn.packs.course import CORE_LESSONS
from tests.support import samples, tiers
from tests.support.make_outputs import list_notebooks
from tests.support.tidy import ROOT

pytestmark = pytest.mark.native

# Collect the tier as if the other extras were not installed.
COLLECT = """
import sys, pytest
absent = "jupyterlite_core jupytext kopf kr8s kubernetes lightkube mkdocs playwright zstandard"
sys.modules.update(dict.fromkeys(absent.split()))
sys.exit(pytest.main("--tier=default --collect-only -q --disable-plugin-autoload".split()))
"""
# The tests of the packages that have no test folder of the same name.
TESTED_IN = {
    "_compat": "compat/",
    "learn/grading": "compat/test_grading_files.py",
    "learn/playground": "project/site/test_lab.py",
    "tools/nodetools": "node/kubeadm/",
}


@pytest.fixture(scope="module")
def collected():
    command = [sys.executable, "-c", COLLECT]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout[-4000:] + result.stderr
    return "\n".join(line for line in result.stdout.splitlines() if line.startswith("tests/"))


def test_every_entry_selects_a_test(collected):
    entries = (*tiers.FILES, *tiers.TESTS)
    assert [each for each in entries if f"tests/{each.rstrip('*')}" not in collected] == []


def test_every_sample_names_a_test():
    for file, starts in samples.SAMPLES.items():
        source = (ROOT / "tests" / file).read_text("utf-8")
        assert [start for start in starts if f"def test_{start}" not in source] == [], file


def test_every_package_is_tested(collected):
    packages = [module.name for module in pkgutil.iter_modules(kubelab.__path__) if module.ispkg]
    for group in ("control_plane", "node", "tools"):
        inside = pkgutil.iter_modules([str(ROOT / "kubelab" / group)])
        packages += [f"{group}/{module.name}" for module in inside]
    packages += [f"learn/{name}" for name in ("diy", "grading", "packs", "playground")]
    paths = [TESTED_IN.get(name, f"{name}/") for name in packages]
    assert [path for path in paths if f"tests/{path}" not in collected] == []


def test_every_view_lab_and_notebook_is_tested(collected):
    expected = [f"test_the_example_runs[kubelab.views.{name}]" for name in views.__all__]
    expected += [f"test_a_single_reference_solution[{lab.name}]" for lab in diy.LABS]
    expected += [f"{path.name}]" for path in list_notebooks()]
    assert [name for name in expected if name not in collected] == []


def test_a_question_or_a_solution_of_every_lesson_runs(collected):
    tested = re.findall(r"(?:read_from_the_trace|every_solution_passes)\[(\w+)[.-]", collected)
    lessons = {unit.number for unit in catalog.load_units() if unit.moments or unit.exercises}
    assert lessons <= set(tested)


def test_the_explanations_main_views_and_core_lessons_are_tested(collected):
    expected = ["test_a_story_matches_its_transcript[", "explain/laws/"]
    expected += [f"tests/views/test_{view}.py" for view in ("scheduler", "etcd", "dns")]
    expected += [f"test_the_task_accepts_only_its_solutions[{name}]" for name in CORE_LESSONS]
    assert [name for name in expected if name not in collected] == []


def test_ci_runs_the_command_in_the_readme():
    for name in ("README.md", ".ci/run"):
        assert "python3 scripts/start.py test" in (ROOT / name).read_text("utf-8")
