"""The default tier touches every package, view, lesson and lab, and `.ci/run` skips no content."""

import json
import pkgutil
import re
import subprocess
import sys

import pytest

import kubelab
from kubelab import diy, views
from kubelab.learn.exercises import lookup
from kubelab.learn.packs.course import MAIN_LESSONS
from tests.support.make_outputs import list_notebooks
from tests.support.tidy import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.native]

# List each test with its tier and fixtures, as if only the `test` extra were installed.
COLLECT = """
import json, pathlib, sys, pytest
from tests.support.tiers import get_tier

class Listing:
    def pytest_collection_finish(self, session):
        rows = [(one.nodeid, get_tier(one), one.fixturenames) for one in session.items]
        pathlib.Path(sys.argv[1]).write_text(json.dumps(rows))

absent = "jupyterlite_core jupytext kopf kr8s kubernetes lightkube mkdocs playwright zstandard"
sys.modules.update(dict.fromkeys(absent.split()))
sys.exit(pytest.main(["--collect-only", "-qq", "--disable-plugin-autoload"], [Listing()]))
"""
# These fixtures need a browser or a download.
EXTERNAL_FIXTURES = {"chromium", "fetched", "npm"}
# The tests of the packages that have no test folder of the same name.
TESTED_IN = {
    "_compat": "compat/",
    "learn/playground": "project/site/test_lab.py",
    "tools/nodetools": "node/kubeadm/",
}


@pytest.fixture(scope="module")
def listing(tmp_path_factory):
    path = tmp_path_factory.mktemp("tiers") / "tests.json"
    command = [sys.executable, "-c", COLLECT, path]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout[-4000:] + result.stderr
    return json.loads(path.read_text())


@pytest.fixture(scope="module")
def collected(listing):
    """The IDs of the default tier, one on each line."""
    return "\n".join(name for name, tier, _ in listing if tier == "default")


def test_the_default_tier_needs_no_browser_and_no_download(listing):
    external = {name: tier for name, tier, used in listing if EXTERNAL_FIXTURES.intersection(used)}
    assert external
    assert [name for name, tier in external.items() if tier == "default"] == []


@pytest.mark.parametrize(
    "test",
    [
        "test_a_notebook_gives_its_outputs_verdicts_and_deck",
        "test_the_story_ends_in_the_verdict_and_the_suggestion_runs",
        "test_the_answer_is_read_from_the_trace",
        "test_the_task_accepts_only_its_solutions",
        "test_one_shop_grows_through_all_parts",
        "test_item_passes_only_when_solved",
        "test_built_in_challenge_accepts_only_its_solutions",
        "test_the_solution_in_the_yaml_file_passes",
        "test_every_solution_passes",
        "test_a_single_reference_solution",
        "test_responses_match_the_recordings_except_for_accepted_differences",
    ],
)
def test_no_content_is_left_to_the_sweep(listing, test):
    tiers = {tier for name, tier, _ in listing if f"::{test}[" in name}
    assert tiers and "sweep" not in tiers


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
    lessons = {unit.number for unit in lookup.load_units() if unit.moments or unit.exercises}
    assert lessons <= set(tested)


def test_the_explanations_views_and_core_lessons_are_tested(collected):
    expected = ["test_a_story_matches_its_transcript[", "explain/laws/"]
    expected += [f"/test_{view}.py" for view in ("scheduler", "etcd", "dns")]
    expected += [f"tests/views/{path.name}/" for path in (ROOT / "tests/views").glob("*_view")]
    expected += [f"test_the_task_accepts_only_its_solutions[{name}]" for name in MAIN_LESSONS]
    assert [name for name in expected if name not in collected] == []


def test_ci_runs_the_command_in_the_readme():
    for name in ("README.md", ".ci/run"):
        assert "python3 scripts/start.py test" in (ROOT / name).read_text("utf-8")
