"""Every experiment and task runs on the playground's snapshot, without the archives of modules."""

import re
import subprocess
from pathlib import Path

import pytest

from kubelab.learn.packs.course import MAIN_LESSONS
from tests.project.site.conftest import BELOW

pytestmark = [pytest.mark.browser, pytest.mark.native, pytest.mark.slow, pytest.mark.sweep]

HERE = Path(__file__).parent
# This prints each module that would start a download. The snapshot's Python skips assertions.
PROGRAM = """
import functools, importlib
from kubelab.learn.playground import lesson_page
from website import later

def find_spec(name, path=None, target=None, unpack=functools.cache(later.unpack)):
    if name.partition(".")[0] in later.ARCHIVED_PACKAGES:
        print(name)
        unpack("/tmp/libraries.zip")
        importlib.invalidate_caches()

later.Later.find_spec = find_spec
lesson_page.start("/home/course")
exec(compile({reader!r}, "lesson_reader.py", "exec", optimize=0))
Reader().{call}
"""


@pytest.mark.parametrize("lesson", MAIN_LESSONS)
def test_a_lesson_imports_nothing_beyond_the_snapshot(site, node, lesson):
    html = (site / BELOW / f"lessons/{lesson}/index.html").read_text("utf-8")
    experiments = re.findall(r'class="player" id="(.+?)"', html)
    tasks = re.findall(r'class="task" id="(.+?)" data-tab="(.*?)"', html)
    assert experiments and tasks
    assert_no_download(site, node, f"finish({experiments!r}, {tasks!r})")


def test_ordinary_commands_and_tabs_import_nothing_beyond_the_snapshot(site, node):
    assert_no_download(site, node, "explore('scheduler/gpu')")


def assert_no_download(site, node, call):
    reader = (HERE / "lesson_reader.py").read_text("utf-8")
    result = subprocess.run(
        [node, HERE / "run_in_snapshot.mjs", site / BELOW],
        input=PROGRAM.format(reader=reader, call=call),
        capture_output=True,
        text=True,
        check=False,
    )
    assert result.returncode == 0, result.stderr[-3000:]
    assert not result.stdout, f"import these in website/begin_playground.py:\n{result.stdout}"
