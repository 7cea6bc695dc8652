"""Work on a part of the project as a student does, through its buttons, editor and command line."""

from kubelab import learn
from kubelab.learn.packs.loading.parser import substitute_variables


def press(task, button):
    assert button in list_buttons(task)
    task.on_command({"do": button})
    assert not task.alert.startswith("That did not work"), task.alert


def list_buttons(task):
    return [offer["do"] for offer in task.get_state()["offers"]]


def open_with_working_copy(id):
    task = learn.challenge(id, resume=False)
    for button in ("copy", "take"):
        if button in list_buttons(task):
            press(task, button)
    return task


def write(task, path, text):
    task.journal.type("feed", f"nano {path}")
    task.journal.type("close_editor", text)


def write_model_files(task, files=None):
    files, own = files or task.item.solution_files, task.journal.read_manifests()
    for path in own:
        if path not in files:
            task.journal.type("feed", f"kubectl delete -f {path}; rm {path}")
    for path, text in files.items():
        if own.get(path) != text:
            write(task, path, text)


def solve(task, files=None):
    write_model_files(task, files)
    task.journal.type("feed", "kubectl apply -f shop/")
    if task.id == "project/backend":
        task.journal.type("feed", f"kubectl rollout restart deployment {task.item.names['app']}")


def play(task, steps):
    """Take the steps of a solution, in the format that `test_solutions.py` describes."""

    def fill(text):
        return substitute_variables(text, task.item.names)

    for step in steps:
        match step:
            case {"model": True}:
                write_model_files(task)
            case {"write": path, "text": text}:
                write(task, path, fill(text))
            case {"edit": path, "old": old, "new": new}:
                text = task.journal.session.read_file(path)
                assert fill(old) in text, f"{path} does not contain {old!r}"
                write(task, path, text.replace(fill(old), fill(new), 1))
            case {"expect": _}:
                pass
            case _:
                task.journal.type("feed", fill(step))
