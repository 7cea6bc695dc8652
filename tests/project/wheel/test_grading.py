"""A teacher grades a Canvas export with the installed wheel."""

import pytest

from tests.learn.grading.hand_ins import COLORS, TASK, make_notebook, make_zip, write_files

pytestmark = [pytest.mark.native, pytest.mark.slow]

GRADEBOOK = """\
Student,ID,SIS Login ID,Section,Week 3 (55)
    Points Possible,,,,10.00
"Un, Élodie",1001,eun,A,{}
"Lee, Sam",1002,slee,A,{}
"Cut, Cy",1003,cy,A,
"""
CREATE = "create configmap shop --from-literal=color="
IN_WIDGET = f"""\
from kubelab import learn
task = learn.practice("week3/setting", 17)
task.on_command({{"do": "type", "line": "kubectl {CREATE}{COLORS[17]}"}})
assert learn.save_work("my-work.zip")
"""
# The notebook reads a file of the course, which the student does not hand in.
IN_CODE = f"""\
from kubelab.learn import check, practice
c = practice("week3/setting", 42).cluster
c.apply("manifests/web.yaml")
c.kubectl("{CREATE}{COLORS[42]}")
check("week3/setting", c)
"""


@pytest.mark.sweep
def test_an_export_with_saved_work_becomes_a_gradebook(user):
    student, teacher = user.home / "student", user.home / "teacher"
    write_files(student, {"week3/setting.yaml": TASK})
    # A pass on the teacher's own account would go to review.
    user.python(IN_WIDGET, cwd=student, XDG_DATA_HOME=str(user.home / "account"))
    work = (student / "my-work.zip").read_bytes()
    export = {
        "unélodie_1001_70001_my-work.zip": work,
        "leesam_LATE_1002_70002_week3.ipynb": make_notebook(IN_CODE),
        "cutcy_1003_70003_my-work.zip": work[:100],
    }
    files = {"export.zip": make_zip(export), "book.csv": GRADEBOOK.format("", "")}
    write_files(teacher, files | {"week3/setting.yaml": TASK})
    command = "kubelab grade week3 export.zip --gradebook book.csv --time-limit 300 --run-code"
    assert "Review 1 student" in user.run(*command.split(), cwd=teacher).stdout
    assert (teacher / "grades/gradebook.csv").read_text("utf-8") == GRADEBOOK.format(10, 10)
    assert "Points: 1 of 1" in (teacher / "grades/feedback/Un, Élodie.txt").read_text("utf-8")
