"""`kubelab grade dns` meant the lab in 0.2.0 and the lesson in 0.3.0, and both still work."""

import json

import pytest

from kubelab.cli.main import main
from kubelab.learn.packs import course
from tests.learn.grading.hand_ins import grade, make_notebook, write_files

pytestmark = [pytest.mark.native, pytest.mark.usefixtures("in_process")]
NAMES = {
    "dns": ("DNSServer", "dns/fewer-queries"),
    "kubelet": ("Kubelet", "kubelet/stuck"),
    "scheduler": ("Scheduler", "scheduler/gpu"),
}


def make_lab(name):
    return f"from kubelab.diy import {NAMES[name][0]} as Base\nclass Mine(Base): pass\n"


def make_lesson(name):
    notebook = json.loads((course.NOTEBOOKS / course.NOTEBOOK_FILES[name]).read_bytes())
    notebook["cells"].append({"cell_type": "code", "metadata": {}, "source": "1"})
    return json.dumps(notebook)


@pytest.mark.slow
@pytest.mark.parametrize("name", NAMES)
def test_the_hand_ins_decide(tmp_path, capsys, name):
    def choose(folder, files, assignment=name):
        write_files(tmp_path / folder, files)
        return main(["grade", assignment, folder, "--dry-run"]), capsys.readouterr().err

    lab, lesson = {"a.ipynb": make_notebook(make_lab(name))}, {"b.ipynb": make_lesson(name)}
    assert "means the lab" in choose("lab", lab)[1]
    assert f"For the lab, write `build/{name}`" in choose("lesson", lesson)[1]
    status, error = choose("both", lab | lesson)
    assert status == 1
    for spelling in (f"build/{name}", course.NOTEBOOK_FILES[name]):
        assert f"`{spelling}`" in error
        assert choose("both", {}, spelling) == (0, "")
    assert choose("both", {}, f"{name},build/{name}") == (0, "")


def test_the_short_name_gives_the_marks_of_the_lab(tmp_path):
    code = "from kubelab import diy\nclass Mine(diy.get_lab('dns').solution, diy.DNSServer): pass"
    short, long = (grade(tmp_path, name, {"one.py": code})["one"] for name in ("dns", "build/dns"))
    assert short == long and "build/dns" in short
