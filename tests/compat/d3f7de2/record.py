"""Record what this release stores. Run this here, with release d3f7de2 on PYTHONPATH.

grading/hand-ins   One file for each student below, with the marks in `grades.csv`.
folders            The folders of Cat and Dan, as they lie on their disks.
tasks.json         The files, the earlier versions and the cluster of each student's tasks.
"""

# These modules are where that release had them.
import os
import shutil
import subprocess
import sys
import tempfile
from importlib import import_module
from pathlib import Path
from zipfile import ZipFile

from kubelab import learn
from kubelab.learn.tasks import attempts, unrestored
from tests.learn.tasks.classroom import open_buttons

earlier = import_module("tests.compat.2aaac4d.record")
Student, move_to = earlier.Student, earlier.move_to
HERE, HAND_INS, TASKS = earlier.HERE, earlier.HAND_INS, earlier.TASKS
GREEN = "sed -i s/red/green/ app/theme.yaml; kubectl apply -f app/"


def hand_in(name, *students, keeps_folder=False):
    TASKS[name] = {student.task.id: student.describe() for student in students}
    # The grader would take the pack's solution for the student's own manifest.
    shutil.rmtree("week7")
    if keeps_folder:
        shutil.make_archive(HERE / "folders" / name, "zip", Path.cwd())
    (HAND_INS / f"{name}.zip").write_bytes(open_buttons().save(isHandIn=True))
    return ZipFile(HAND_INS / f"{name}.zip")


def write_notebook(path, student):
    """Open a task in a real kernel, and save the notebook with its output."""
    source = f'from kubelab.learn import challenge\n\nchallenge("{student.task.id}")'
    notebook = earlier.nbformat.v4.new_notebook(cells=[earlier.nbformat.v4.new_code_cell(source)])
    earlier.NotebookClient(notebook, record_timing=False, store_widget_state=False).execute()
    earlier.nbformat.write(notebook, path)
    return notebook.cells[0].outputs[0].data[attempts.MIME_TYPE]


def record_ada(folder):
    """Solve `your-app` with a seed, after a first try at each file."""
    move_to(folder, 7)
    student = Student("your-app/write")
    student.solve()
    hand_in("ada", student)


def record_bob(folder):
    """Solve a task at home and begin it differently in class, and hand in the notebook."""
    work_on_two_sides(folder)
    student = Student("week7/color")
    TASKS["bob"] = {student.task.id: student.describe()}
    output = write_notebook(HAND_INS / "bob.ipynb", student)
    assert output.version == 7 and output.sides


def record_cat(folder):
    """Do the same, and hand in the work file."""
    work_on_two_sides(folder)
    hand_in("cat", Student("week7/color"), keeps_folder=True)


def work_on_two_sides(folder):
    move_to(folder / "home")
    Student("week7/color").solve()
    assert learn.save_work(folder / "home.zip")
    move_to(folder / "class")
    Student("week7/color").enter(GREEN)
    assert learn.restore_work(folder / "home.zip")


def record_dan(folder):
    """Run a teacher's solved demo without restoring it, and solve another task."""
    move_to(folder / "teacher")
    teacher = Student("week7/color")
    teacher.solve()
    write_notebook(folder / "demo.ipynb", teacher)
    move_to(folder / "own")
    os.environ["JPY_SESSION_NAME"] = str(shutil.copy(folder / "demo.ipynb", folder / "own"))
    Student("week7/color")
    del os.environ["JPY_SESSION_NAME"]
    work_file = hand_in("dan", solve_canary(), keeps_folder=True)
    assert unrestored.FILE in work_file.namelist()


def solve_canary():
    student = Student("week7/canary")
    student.enter(earlier.SCALE)
    student.label_new_pod()
    student.finish()
    return student


def record_eve(folder):
    """Restore work into a folder in which another person opened the solution, and then pass."""
    move_to(folder / "own")
    Student("week7/canary").enter("kubectl scale deployment web --replicas=2")
    assert learn.save_work(folder / "own.zip")
    move_to(folder / "shared")
    Student("week7/canary").enter("solution", "solution")
    assert learn.restore_work(folder / "own.zip")
    student = solve_canary()
    assert student.task.session.attempt.solution_doubted
    hand_in("eve", student)


def main(scratch):
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    HAND_INS.mkdir()
    for record in (record_ada, record_bob, record_cat, record_dan, record_eve):
        record(scratch / record.__name__.removeprefix("record_"))
    earlier.write_json("tasks.json", TASKS)
    grade = ["grade", "grading/assignment.yaml", HAND_INS, "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=HERE, check=True)
    shutil.copy(scratch / "grades/grades.csv", HERE / "grading")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
