"""Whatever a student does, no saved text and no passed Check is lost.

A seeded student works in two kernels, through the messages that the pages send. A model says what
each task's folder must contain, and these laws are checked after every step:

1. The folder has exactly the files that were saved last.
2. Every other text that was ever saved is offered under My files.
3. Whatever Check has passed gets its mark from the grader, which has only the progress file.
4. A student who always carries their latest work between three computers and a lesson's page finds
   exactly that work open, and it gets the same mark. With work files alone, nothing is asked.
5. Running and saving a stranger's notebook changes none of the student's files, seeds or marks,
   except that a zero can go to review. The notebook keeps its mark, and a third gains no work.
6. On a shared computer, one side opens whole, and the other opens whole from My files.

A failure prints the steps. The student never uses Python or reaches a limit.
"""

import copy
import io
import itertools
import json
import random
import zipfile
from base64 import b64decode, b64encode
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.widgets import _grade_attempt
from kubelab.learn.packs.results import progress
from kubelab.learn.playground import lesson_page, worker
from kubelab.learn.tasks import attempts, practice_widget
from kubelab.learn.tasks.folder import TaskFolder
from kubelab.learn.workspace import student
from tests.learn.tasks.classroom import REVIEW, format_notebook, grade, open_buttons
from tests.project.site.lesson_reader import Reader
from tests.support.page import Page

ID = "pack/setting"
TASK = """\
kind: Task
title: Store a setting
vary: {color: [blue, green, teal, plum, gold, gray, pink]}
text: Fill in shop/a.yaml with the color $color, and apply it.
files: [shop/a.yaml]
start: {nodes: 1}
checks:
- that: the color is right
  kubectl: get configmap shop -o jsonpath={.data.color}
  says: $color
"""
PLAIN_TASK = TASK + "solution: kubectl create configmap shop --from-literal=color=$color"
# Check reads the files of this variant, which `practice` does not open.
FOLDER_TASK = f"""{TASK}\
- that: the files build the same
  rebuild: shop
manifests: shop
solution_files:
  a.yaml: shop/solved.yaml
"""
TEMPLATE = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: shop}\ndata: {color: ___}\n"
STARTING = {"shop/a.yaml": TEMPLATE}
NAMES = ("shop/a.yaml", "shop/b.yaml", "notes.txt")
COMMANDS = (
    *("ls -R", "kubectl get configmaps", "sleep 3", "cd /tmp", "cd"),
    *("kubectl apply -f ~/shop/", "kubectl delete configmap shop"),
    "kubectl apply -f ~/shop/; sleep 2; kubectl create deployment web --image=nginx",
)
EVENTS = itertools.count()


@dataclass
class Expected:
    """The model of the work with one seed."""

    files: dict = field(default_factory=STARTING.copy)
    texts: set = field(default_factory=lambda: set(STARTING.items()))
    # The values of `in_workbench` with which Check has passed.
    passed: set = field(default_factory=set)
    # Everything that may have changed the work.
    events: set = field(default_factory=set)
    # The files of each side that may have been closed.
    closed: list = field(default_factory=list)

    def put(self, name, text):
        if text != self.files.get(name):
            self.events.add(next(EVENTS))
        if text is None:
            self.files.pop(name, None)
        else:
            self.files[name] = text
            self.texts.add((name, text))

    def restore(self, saved, found):
        """Check the files that were `found` after Restore, and continue with them."""
        if self.events <= saved.events:
            assert found == saved.files
        elif saved.events <= self.events:
            assert found == self.files
        else:
            # The model does not know which commands have changed the cluster.
            assert found in (self.files, saved.files)
            self.events.add(next(EVENTS))
            self.closed.append(dict(saved.files if found == self.files else self.files))
        self.closed += [one for one in saved.closed if one not in self.closed]
        self.files = found
        self.events |= saved.events
        self.texts |= saved.texts
        self.passed |= saved.passed


def read_files(seed):
    return TaskFolder(ID, seed, STARTING).read()


class Tab:
    """A task's widget, in a kernel of its own."""

    def __init__(self, patch, location, seed, in_workbench):
        self.patch, self.location = patch, location
        self.seed, self.in_workbench = seed, in_workbench
        self.stores, self.sessions = {}, {}
        self.activate()
        self.run_cell()

    def activate(self):
        self.patch.setattr(progress, "_OPEN", self.stores)
        self.patch.setattr(practice_widget, "_SESSIONS", self.sessions)
        self.patch.setenv(student.SEED_VARIABLE, str(self.seed))

    def run_cell(self, resume=True):
        if self.in_workbench:
            self.task = learn.challenge(self.location, resume=resume)
        else:
            self.task = learn.practice(self.location, self.seed, resume=resume)
        assert "not restored" not in self.task.alert, self.task.alert
        self.page = None

    def ask(self, command, **content):
        """Send a message to the workbench, which `practice` has in a second cell."""
        if self.page is None or self.page.live.root.cluster is not self.task.cluster:
            self.page = Page(self.task.view if self.in_workbench else self.task.cluster.show())
        return self.page.ask(command, **content)

    def press(self, do, **content):
        self.task.on_command({"do": do, **content})
        state = json.loads(json.dumps(self.task.get_state()))
        assert "did not work" not in state["alert"], state["alert"]
        return state

    def type(self, line):
        if self.in_workbench:
            assert "refusal" not in self.ask("type", kind="feed", text=line)
        else:
            self.press("terminal", type="line", text=line)

    def get_editor(self):
        if not self.in_workbench:
            return self.task.get_state()["terminal"]["editor"]
        self.ask("open", name="")
        editor = self.page.head["console"]["editor"]
        return editor and dict(zip(("path", "text"), editor, strict=True))

    def close_editor(self, text=None):
        if editor := self.get_editor():
            message = {"text": text, "path": editor["path"], "ticket": 1}
            if self.in_workbench:
                reply = self.ask("type", kind="close_editor", **message)
            else:
                reply = self.press("terminal", type="save" if text else "quit", **message)
                reply = reply["terminal"]
            assert reply["closed"] == {"ticket": 1, "error": "", "is_in_memory": False}

    def list_offers(self):
        offers = self.press("files")["files"]["versions"]
        self.press("files")
        return offers


class Student:
    def __init__(self, seed, root, patch):
        self.random, self.root, self.patch = random.Random(seed), root, patch
        self.item = GradedItem(ID, "task", str(root / "pack/setting.yaml"))
        self.count, self.downloads, self.marks = 0, [], {}
        (root / "pack/shop").mkdir(parents=True)
        (root / "pack/setting.yaml").write_text(FOLDER_TASK if seed % 3 == 0 else PLAIN_TASK)
        self.hosts = [True] if seed % 3 == 0 else [True, False]
        (root / "pack/shop/a.yaml").write_text(TEMPLATE)
        (root / "pack/shop/solved.yaml").write_text(TEMPLATE.replace("___", "$color"))
        self.launch()

    @property
    def expected(self):
        return self.model.setdefault(self.tab.seed, Expected())

    def choose(self, options):
        choice = self.random.choice(options)
        print(f"{choice!r:.150}", end=" ")
        return choice

    def compose(self, is_right=None):
        self.count += 1
        is_right = is_right or self.choose([True, True, False])
        color = self.tab.task.session.item.names["color"] if is_right else "red"
        return f"# thé {self.count}\n" + TEMPLATE.replace("___", color)

    def type(self, line):
        # Undo and Rewind can return to an open editor.
        self.tab.close_editor()
        self.tab.type(line)

    # Files.

    def edit(self, name=None, is_right=None, meanwhile=lambda: None):
        name = name or self.choose(NAMES)
        self.type(f"mkdir -p ~/shop; nano ~/{name}")
        assert self.tab.get_editor()["text"] == self.expected.files.get(name, "")
        meanwhile()
        text = self.compose(is_right)
        assert self.tab.get_editor()
        self.tab.close_editor(text)
        self.expected.put(name, text)

    def edit_in_both_kernels(self):
        def edit_in_other_kernel():
            self.switch_kernel()
            self.edit(NAMES[0])
            self.switch_kernel()

        self.edit(NAMES[0], meanwhile=edit_in_other_kernel)

    def edit_in_tab(self):
        """Press +, which opens a file that exists, and save a text in its tab."""
        if not self.tab.in_workbench:
            return
        name = self.choose(NAMES)
        base = self.expected.files.get(name, "")
        assert self.tab.press("save", name=name, is_new=True)["texts"][name] == base
        self.expected.put(name, base)
        text = self.compose()
        self.tab.press("save", name=name, text=text, base=base)
        self.expected.put(name, text)

    def edit_in_jupyter(self):
        name = self.choose(NAMES)
        text = self.compose() if self.choose([True, True, False]) else None
        path = Path(self.tab.task.session.folder.location, name)
        path.parent.mkdir(exist_ok=True)
        path.unlink(missing_ok=True)
        if text is not None:
            path.write_bytes(text.encode())
        self.expected.put(name, text)

    def change_in_shell(self):
        name, files = self.choose(NAMES), self.expected.files
        other, text = NAMES[NAMES.index(name) - 1], files.get(name)
        changes = {f"echo '# more' >> ~/{name}": {name: f"{text or ''}# more\n"}}
        if text is not None:
            changes[f"rm ~/{name}"] = {name: None}
            changes[f"mv ~/{name} ~/{other}"] = {name: None, other: text}
            changes[f"cp ~/{name} ~/{other}; kubectl apply -f ~/shop/"] = {other: text}
            changes["rm -r ~/shop"] = dict.fromkeys(NAMES[:2])
        line = self.choose(list(changes))
        self.type(f"mkdir -p ~/shop; {line}")
        for change in changes[line].items():
            self.expected.put(*change)

    def take_offer(self):
        if offers := self.tab.list_offers():
            offer = self.choose(offers)
            self.tab.press("version", key=offer["key"])
            if offer["key"].startswith("side"):
                self.expected.closed.append(self.expected.files)
                self.expected.files = read_files(self.tab.seed)
                assert self.expected.files in self.expected.closed[:-1]
            for name in NAMES:
                if name in offer["label"]:
                    self.expected.put(name, offer["text"])

    # The cluster.

    def run_command(self):
        self.type(self.choose(COMMANDS))

    def use_control(self):
        self.tab.ask("select", kind="Node", name="node-1")
        self.tab.ask("control", name="selected-cordon", where="now")

    def step(self):
        self.tab.ask(self.choose(["step", "finish", "run"]))

    def undo(self):
        for command in self.choose([["undo"], ["undo"] * 3, ["undo", "redo"], ["redo"]]):
            self.tab.ask(command, where="now")

    def rewind(self):
        for command in ["finish", *["back"] * self.choose([1, 2, 4]), "rewind"]:
            self.tab.ask(command)

    def start_over(self):
        self.tab.press("again")

    def fork(self):
        if self.tab.in_workbench and self.choose([True, False]):
            self.tab.press("test")
        else:
            self.tab.ask("fork")

    def leave_fork(self):
        self.tab.ask("leave")

    def check(self):
        state, tab = self.tab.press("check"), self.tab
        has_passed = bool(state["solved"]) if tab.in_workbench else "Solved" in state["said"]
        if has_passed and tab.task.session.attempt.is_unaided_pass:
            # An earlier solution must not stand in for this one.
            assert self.earns_mark(tab.task.session.attempt)
            self.expected.passed.add(tab.in_workbench)
        return has_passed

    def solve(self):
        """Apply a first try, correct it, and do something else before applying it again."""
        self.type("kubectl apply -f ~/shop/")
        self.edit(NAMES[0], is_right=True)
        getattr(self, self.choose(["rewind", "undo", "start_over", "rerun_cell", "step"]))()
        self.leave_fork()
        while self.tab.page.live.view.cluster is not self.tab.task.cluster:
            self.leave_fork()
        if not self.tab.task.session.stage.leads_to(self.tab.task.cluster):
            self.start_over()
        self.type(f"rm -f ~/{NAMES[1]}; kubectl apply -f ~/shop/")
        self.expected.put(NAMES[1], None)
        assert self.check(), self.tab.task.get_state()

    def show_solution(self):
        self.leave_fork()
        self.type("solution")
        self.type("solution")

    def apply_and_check(self):
        self.type(COMMANDS[-1])
        getattr(self, self.choose(["rewind", "rewind", "undo", "edit_in_jupyter"]))()
        self.check()

    # Kernels and launches.

    def rerun_cell(self):
        self.tab.run_cell(resume=self.choose([True, True, False]))

    def restart_kernel(self):
        seed, in_workbench = self.choose([0, 0, 0, 17]), self.choose(self.hosts)
        self.tab = Tab(self.patch, self.item.location, seed, in_workbench)

    def switch_kernel(self):
        self.tab, self.other_tab = self.other_tab, self.tab
        if self.tab is None:
            self.restart_kernel()
        self.tab.activate()

    def launch(self):
        self.count += 1
        (self.root / f"launch-{self.count}").mkdir()
        self.patch.chdir(self.root / f"launch-{self.count}")
        self.model, self.other_tab = {}, None
        self.restart_kernel()

    def rename_folder(self):
        """Rename the course folder or `my-tasks`, which takes the earlier versions with it."""
        self.count += 1
        if len(self.model) > 1 or self.choose([True, False]):
            course = Path.cwd()
            self.patch.chdir(self.root)
            self.patch.chdir(course.rename(self.root / f"renamed-{self.count}"))
        else:
            Path("my-tasks").rename(f"renamed-{self.count}")
            self.expected.texts = {*STARTING.items(), *self.expected.files.items()}
        self.type("ls")

    def save(self):
        data = open_buttons().save()
        self.downloads.append((data, copy.deepcopy(self.model)))
        self.check_marks(zipfile.ZipFile(io.BytesIO(data)).read(progress.FILE))

    def restore(self, index=None):
        if self.downloads:
            data, model = self.downloads[index or self.choose(range(len(self.downloads)))]
            open_buttons().restore(data, isConfirmed=True)
            self.tab.activate()
            for seed, saved in model.items():
                self.model.setdefault(seed, Expected()).restore(saved, read_files(seed))

    def come_back(self):
        self.save()
        self.launch()
        self.take_step(self.choose(["run_command", "edit", "check"]))
        self.restore(-1)

    def take_step(self, step):
        print(f"\n{step}", end=": ")
        getattr(self, step)()
        if step not in ("save", "restore", "come_back", "check", "rerun_cell", "restart_kernel"):
            self.expected.events.add(next(EVENTS))

    # The laws.

    def earns_mark(self, attempt):
        if attempt not in self.marks:
            self.marks[attempt] = _grade_attempt(self.item, attempt).share == 1
        return self.marks[attempt]

    def check_marks(self, data):
        stored = attempts.read_progress(progress.parse_entries(data))
        solved = [one for one in stored if one.is_unaided_pass]
        assert all(map(self.earns_mark, solved))
        for seed, expected in self.model.items():
            assert expected.passed <= {one.in_workbench for one in solved if one.seed == seed}

    def check_laws(self):
        path = Path(progress.FILE)
        self.check_marks(path.read_bytes() if path.exists() else progress.format_entries({}))
        offers = self.tab.list_offers()
        for name, text in self.expected.texts - self.expected.files.items():
            assert any(name in one["label"] and one["text"] == text for one in offers), (name, text)
        for seed, expected in self.model.items():
            folder = TaskFolder(ID, seed, STARTING)
            kept = {(one.name, folder.read_version(one.number)) for one in folder.list_versions()}
            assert expected.texts <= {*kept, *expected.files.items(), *STARTING.items()}
            top = Path(folder.location)
            paths = {one.relative_to(top).as_posix(): one for one in top.rglob("*.*")}
            assert {name: one.read_text("utf-8") for name, one in paths.items()} == expected.files


class Traveler(Student):
    """A student who takes their latest work along whenever they change computers."""

    def __init__(self, seed, root, patch):
        self.seed, self.carried = 17 if seed % 4 == 1 else 0, []
        super().__init__(seed, root, patch)
        # The other computers: each one's folder, the texts that it keeps, and its open task.
        self.computers = [(root / name, set(), None) for name in ("home", "library")]
        self.browser_copy, self.has_carried_notebook = None, False

    def restart_kernel(self):
        self.tab = Tab(self.patch, self.item.location, self.seed, self.choose(self.hosts))

    def describe_work(self):
        """Return what each kind of widget opens, the questions that it asks, and the mark."""
        opened = []
        for in_workbench in self.hosts:
            task = Tab(self.patch, self.item.location, self.seed, in_workbench).task
            session, others = task.session, attempts.list_set_aside(task.session.attempt)
            assert "another text" not in task.alert
            shown = session.attempt.solution_shown or session.attempt.solution_doubted
            opened.append((session.journal.list_work(), session.folder.read(), shown, set(others)))
        stored = attempts.read_progress(progress.get_progress_store().entries)
        self.tab.activate()
        return opened, any(map(self.earns_mark, stored))

    def upload(self, data):
        # A history that has come through a notebook may be that of a whole class.
        reply = open_buttons().restore(data, isConfirmed=self.has_carried_notebook)
        assert "question" not in reply and "both places" not in reply["text"]

    def pack(self, is_notebook):
        if not is_notebook:
            return open_buttons().save()
        return json.dumps(
            {"cells": [{"outputs": [{"data": attempts.build_output([ID])}]}]}
        ).encode()

    def move(self, texts):
        """Go to another computer, where the task may still be open."""
        folder, own_texts, tab = self.computers.pop(self.choose([0, 1]))
        self.computers.append((Path.cwd(), self.expected.texts, self.tab))
        self.expected.texts = {*own_texts, *texts, *self.expected.files.items()}
        folder.mkdir(exist_ok=True)
        self.patch.chdir(folder)
        self.tab, self.other_tab = tab, None
        if tab is None or self.choose([True, False]):
            self.restart_kernel()
        self.tab.activate()

    def travel(self, vehicle):
        self.restart_kernel()
        self.type("ls")
        latest, data = self.describe_work(), self.pack(vehicle != "zip")
        if self.choose([True, False]):
            self.type("kubectl get configmaps")
            self.tab.press("check")
        self.has_carried_notebook |= vehicle != "zip"
        self.move(self.expected.texts if vehicle == "zip" else ())
        if vehicle == "running notebook":
            (self.root / "lesson.ipynb").write_bytes(data)
            self.patch.setenv("JPY_SESSION_NAME", str(self.root / "lesson.ipynb"))
            self.restart_kernel()
            assert self.tab.task.session.folder.read() == self.expected.files
            for notebook, _ in open_buttons().press("unrestored")["unrestored"]:
                open_buttons().press("restore", notebook=notebook, isConfirmed=True)
            self.patch.delenv("JPY_SESSION_NAME")
        else:
            older = self.random.sample(self.carried, min(len(self.carried), 1))
            for one in self.random.sample([data, data, *older], len(older) + 2):
                self.upload(one)
        self.carried.append(data)
        assert self.describe_work() == latest
        self.restart_kernel()

    def carry_zip(self):
        self.travel("zip")

    def carry_notebook(self):
        self.travel("notebook")

    def run_notebook(self):
        self.travel("running notebook")

    def visit_page(self):
        """Restore on a lesson's page, edit a file there, and take that to another computer."""
        (opened, _), data, text = self.describe_work(), self.pack(False), self.compose()
        with self.patch.context() as patch:
            patch.setattr(worker, "page", worker.page)
            patch.setattr(practice_widget, "_SESSIONS", {})
            patch.setenv("KUBELAB_PROGRESS", "")
            patch.chdir(self.root)
            lesson_page.start(str(self.root / f"page-{self.count}"))
            reader = Reader()
            for file in filter(None, (self.browser_copy, b64encode(data).decode())):
                reader.ask("load", file=file)
            reader.open("task", self.item.location)
            assert reader.read_task()["texts"] == self.expected.files
            assert practice_widget.find_session(ID).journal.list_work() == opened[0][0]
            reader.send("task", do="save", name=NAMES[0], text=text)
            self.browser_copy, latest = reader.copy["file"], self.describe_work()
        self.move(self.expected.texts)
        self.expected.put(NAMES[0], text)
        self.upload(b64decode(self.browser_copy))
        assert self.describe_work() == latest
        self.restart_kernel()


class Classmate(Student):
    """A student who meets the work of a second student and of a teacher."""

    def work_as(self, steps):
        """Let another person work in a new folder, and return that person and their notebook."""
        other, here = copy.copy(self), Path.cwd()
        other.launch()
        for step in steps:
            other.take_step(step)
        other.type("ls")
        other.folder, notebook = Path.cwd(), format_notebook(other.tab.task)
        self.count = other.count
        self.patch.chdir(here)
        self.tab.activate()
        return other, notebook

    def run_and_save(self, name, in_workbench, seed):
        """Run a notebook's cells in a new kernel, and return what Jupyter saves."""
        with self.patch.context() as patch:
            patch.setattr(progress, "_OPEN", {})
            patch.setattr(practice_widget, "_SESSIONS", {})
            patch.setenv(student.SEED_VARIABLE, "")
            patch.setenv("JPY_SESSION_NAME", name)
            learn.report()
            location = self.item.location
            task = learn.challenge(location) if in_workbench else learn.practice(location, seed)
            return format_notebook(task)

    def run_other_notebook(self, steps):
        other, notebook = self.work_as(steps)
        cell = other.tab.in_workbench, other.tab.seed

        def describe():
            Path("third.ipynb").write_text('{"cells": []}')
            third = json.loads(self.run_and_save("third.ipynb", *cell))
            entries = progress.get_progress_store().entries
            return third, copy.deepcopy({name: one for name, one in entries.items() if one})

        def grade_folder():
            # Without any notebook, a hand-in that has no attempt yet would go to review.
            return grade(self.item, open_buttons().save(added=["third.ipynb"]))

        path = Path(self.choose(["demo.ipynb", "lesson.ipynb"]))
        path.unlink(missing_ok=True)
        before, mark = describe(), grade_folder()
        path.write_bytes(notebook)
        for _ in range(2):
            path.write_bytes(self.run_and_save(path.name, *cell))
        assert describe() == before
        their_mark = grade(self.item, notebook)
        assert grade(self.item, path.read_bytes()) == their_mark
        may_be_flagged = mark == 0 and (their_mark != 0 or "solve" in steps)
        assert grade_folder() in (mark, REVIEW if may_be_flagged else mark)

    def run_friends_notebook(self):
        self.run_other_notebook(["edit", self.choose(["solve", "run_command", "edit_in_tab"])])

    def run_demo(self):
        self.run_other_notebook(["show_solution", self.choose(["solve", "edit"]), "start_over"])

    def share_computer(self):
        """Restore into another student's folder, and go on working there."""
        self.take_step("edit")
        self.save()
        other, _ = self.work_as(["edit", self.choose(["show_solution", "solve", "edit"])])
        seed, own = self.tab.seed, dict(self.expected.files)
        self.patch.chdir(other.folder)
        self.model, self.other_tab = other.model, other.tab
        self.tab = Tab(self.patch, self.item.location, seed, self.choose(self.hosts))
        theirs = dict(self.expected.files)
        assert open_buttons().restore(self.downloads[-1][0])["question"]
        assert read_files(seed) == theirs
        self.restore(-1)
        opened = [self.expected.files]
        for offer in self.tab.list_offers():
            if offer["key"].startswith("side"):
                self.tab.press("version", key=offer["key"])
                opened.append(read_files(seed))
        assert own in opened and theirs in (*opened, STARTING)
        self.expected.files = dict(opened[-1])
        self.expected.closed += opened


SHORT = ["solve", "undo", "start_over", "come_back", "edit_in_tab"]
EVERY = [
    *(*SHORT, "edit", "rewind", "fork", "change_in_shell"),
    *("edit_in_both_kernels", "edit_in_jupyter", "take_offer", "leave_fork", "step", "use_control"),
    *("run_command", "run_command", "undo", "rewind", "solve", "check", "apply_and_check"),
    *("rerun_cell", "restart_kernel", "switch_kernel", "switch_kernel", "save", "restore"),
    *("show_solution", "rename_folder"),
]
TRIPS = ["carry_zip", "carry_notebook", "run_notebook", "visit_page"]
WITH_TRIPS = [*TRIPS * 2, *(one for one in EVERY if one not in ("come_back", "save", "restore"))]


@pytest.mark.parametrize(
    ("seed", "steps"),
    [
        pytest.param(0, SHORT, id="0", marks=pytest.mark.promise),
        *(pytest.param(n, EVERY, id=str(n), marks=pytest.mark.slow) for n in range(1, 4)),
        *(pytest.param(n, EVERY * 2, id=str(n), marks=pytest.mark.sweep) for n in range(4, 60)),
    ],
)
def test_nothing_is_lost(seed, steps, play):
    play(Student, seed, steps)


@pytest.mark.parametrize(
    ("seed", "steps"),
    [
        pytest.param(
            0, [*TRIPS, "solve", "start_over", "rename_folder"], id="0", marks=pytest.mark.promise
        ),
        pytest.param(1, WITH_TRIPS, id="1", marks=pytest.mark.slow),
        *(pytest.param(n, WITH_TRIPS, id=str(n), marks=pytest.mark.sweep) for n in range(2, 40)),
    ],
)
def test_the_latest_work_follows_the_student(seed, steps, play):
    play(Traveler, seed, steps)


MEETINGS = ["run_friends_notebook", "run_demo", "share_computer"]


@pytest.mark.parametrize(
    ("seed", "steps"),
    [
        pytest.param(1, [*MEETINGS, "solve"], id="1"),
        *(
            pytest.param(n, MEETINGS * 2 + EVERY, id=str(n), marks=pytest.mark.sweep)
            for n in range(2, 20)
        ),
    ],
)
def test_other_peoples_work_stays_apart(seed, steps, play):
    play(Classmate, seed, steps)


@pytest.fixture
def play(tmp_path, monkeypatch):
    pytest.importorskip("ipywidgets")
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "data"))
    for name in ("KUBELAB_STILL", "KUBELAB_PROGRESS"):
        monkeypatch.setenv(name, "")

    def play_steps(student_class, seed, steps):
        ada = student_class(seed, tmp_path, monkeypatch)
        for step in ada.random.sample(steps, len(steps)):
            ada.take_step(step)
            ada.check_laws()

    return play_steps
