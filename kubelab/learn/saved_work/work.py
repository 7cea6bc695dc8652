"""`save_work` and `restore_work`, and the buttons that save, hand in and restore."""

from __future__ import annotations

import hashlib
import json
import os
import shlex
import sys
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, cast

from kubelab.learn.packs import course
from kubelab.learn.packs.results import sides
from kubelab.learn.packs.results.progress import get_progress_store, parse_entries
from kubelab.learn.packs.results.progress_entries import Entries
from kubelab.learn.packs.results.rendering import Renderable, is_static, pluralize
from kubelab.learn.predictions import page
from kubelab.learn.saved_work import grader_limits, work_file
from kubelab.learn.saved_work.contents import Contents, inspect_work
from kubelab.learn.saved_work.selection import Scope
from kubelab.learn.saved_work.work_file import Work
from kubelab.learn.tasks import practice_widget, unrestored
from kubelab.learn.tasks.transfer import Outcome
from kubelab.learn.workspace import student
from kubelab.sim.host import storage
from kubelab.sim.interface.escaping import escape_controls
from kubelab.sim.interface.plurals import join_names
from kubelab.views.core.widgets.editing import identify_launch
from kubelab.views.core.widgets.saved_output import Still

if TYPE_CHECKING:
    from ipywidgets import VBox

    from kubelab.views.core.view import View

DEFAULT_NAME = "my-work.zip"
MAX_LISTED_FILES = 10
# What has not been done to the work if a request fails.
VERBS = {"save": "saved", "upload": "restored", "restore": "restored", "answers": "restored"}
OWN_BROWSER = (
    "To keep your work apart, use a private window or a browser profile of your own, and restore "
    "your work there."
)
OWN_FOLDER = (
    "To get a folder of your own, run `kubelab lab {folder}` in a terminal, and restore your work "
    "there. On Binder or the website, use a private window."
)
HOW_TO_RESTORE = 'If that work is yours, press "Hand in…" and then "It is mine: restore it".'
HOW_TO_ADD = "To add one, select it above and download again."
# The digests of the work files that this kernel has written or restored, which need no backup.
_KNOWN_FILES: set[str] = set()


class WithButtons(Renderable):
    """A message or a progress report that is displayed above the buttons."""

    is_notice = False
    opens_views = False
    is_in_jupyter = True
    # Whether displaying this closes an earlier widget with the same text, as after a rerun.
    replaces_same_text = True
    # What a saved notebook says in place of the buttons.
    saved_advice = "To save or restore your work, run a report() cell, as on the start page."

    def get_state(self) -> dict[str, object]:
        """Return what the widget shows above the buttons. Every reply carries it again."""
        return {"text": self.plain()}

    def on_request(self, request: Mapping[str, object]) -> str | View:
        """Handle a request that is not about files. Return a message, or a view to show below."""
        return ""

    def _render_static(self) -> dict[str, str]:
        """Return the output for a notebook that cannot have the buttons."""
        return super()._repr_mimebundle_()

    def _repr_mimebundle_(self, **_: object) -> dict[str, str]:
        render = super()._repr_mimebundle_
        if is_static() or (widget_class := page.load_widget_class("saved_work/work.js")) is None:
            return self._render_static()
        connection = WorkConnection(widget_class, self)
        widget = connection.widget
        name = f"work {self.plain() if self.replaces_same_text else widget.model_id}"
        page.register_widget(widget, name, is_permanent=self.is_notice)
        if connection.box is not None:
            page.register_widget(connection.box, f"box of {name}")
        return Still(widget, render, self.saved_advice).show(connection.box)


class WorkReport(WithButtons):
    """A message above the buttons that save and restore. It is truthy if nothing went wrong."""

    def __init__(self, *lines: str, succeeded: bool = True, is_notice: bool = False) -> None:
        self.lines, self.succeeded, self.is_notice = lines, succeeded, is_notice
        # The files that restoring has replaced, which the page reloads if they are open.
        self._replaced: list[str] = []

    def __bool__(self) -> bool:
        return self.succeeded

    def plain(self) -> str:
        """Return the message as text."""
        return escape_controls("\n".join(self.lines))


def save_work(
    path: str | os.PathLike[str] = DEFAULT_NAME, *, add: Iterable[str | os.PathLike[str]] = ()
) -> WorkReport:
    """Save what you have made in the course folder into one zip file.

    The file holds your new and edited files, including `my-kubernetes`, as well as your progress,
    the commands that you typed in tasks, and your seed. You can restore it later or hand it in.
    Notebooks are included as they were last saved.

    Mounted drives and credentials stay behind in any folder. The report names whatever stays
    behind, so that you can add it. A file that a task's command has read is part of the work, and
    the report names it if it may hold credentials. Unrestored work is saved separately from yours.

    Virtual environments, other work files, symbolic links and tasks' untouched starting files are
    never saved. Neither are hidden files, except for `.dockerignore`, `.gitignore` and
    `.helmignore`. Earlier versions of tasks' files are added while there is room, newest first.

    Work that exceeds the grader's limits, contains a damaged archive, or has a solution of over
    1,000 commands is saved with a warning.

    Outside a copy of the course, only the work is saved: packs, lesson folders, course folders,
    `my-kubernetes`, the notebooks and scripts that use kubelab, and the files that their code
    names. Manifests beside them count too, but a Secret or a ConfigMap alone only if they name it.
    A script, or a manifest one folder down, counts if it is named after an exercise, or has an
    object, a kind or a function that they name. A manifest that is named after one of your items
    counts at any depth if they name one of its objects, or if the item is your teacher's and has a
    name such as `one-more`. It does not count if its name only says its kind, as `deployment.yaml`
    does, or if it has a Secret that they do not name. The report lists doubtful manifests apart.
    An answer also counts in an archive of up to 2 MB, whose other files stay behind.

    Args:
        path: The file to write. An existing file is first copied to `NAME.previous.zip`, unless
            this kernel has saved or restored it.
        add: Further files and folders to save, named as in the report. A folder is added without
            its credentials.

    Returns:
        A report, for display, with buttons that download and restore your work. If anything could
        not be saved, the report is falsy and explains why.

    Example:
        >>> saved = learn.save_work("my-work.zip")
    """
    try:
        target = _parse_path(path)
        storage.refuse_read_only(target)
        work = work_file.collect_work(course.find_work_folder(), added=_parse_added(add))
        data = work_file.format_work(work)
        lines = [*list_grader_warnings(work, data), f"Saved {summarize(work)} to {target}."]
        contents = inspect_work(work, course.find_work_folder())
        lines += [*_describe_credentials(contents), *_describe_omitted(contents.omitted)]
        lines += _warn_of_unrestored(work_file.list_unrestored(work))
        # The existing file may be an upload that the student has not restored yet.
        _KNOWN_FILES.add(_digest(data))
        if target.is_file() and _digest(target.read_bytes()) not in _KNOWN_FILES:
            lines.append(f"The earlier file is now {storage.back_up(target, 'previous')}.")
        storage.write_file(target, data)
    except (OSError, ValueError) as error:
        return _warn(_report_error("saved", error))
    return _warn(_report(work, *lines, "Notebooks are included as they were last saved."))


def restore_work(path: str | os.PathLike[str] = DEFAULT_NAME) -> WorkReport:
    """Restore a file from `save_work` into the course folder.

    In each task, work that continues yours replaces it, and My files keeps the replaced texts.
    If a task has changed on both sides, one of them opens, and My files offers the other.
    Progress is merged. If you have changed any other file in the meantime, your version stays, and
    the saved one is written next to it as `NAME.restored.EXT`. Unlike the button, this function
    does not ask whether the file is yours.

    The button asks if the seeds differ, or if both sides have work on tasks but share no history.
    Starting from the same notebook is not shared history. A lesson's web page does not ask about
    work from the browser's storage. It keeps the parts of a file that it cannot show, such as the
    project, for the next save.

    A file that is damaged, too large or from a newer release is refused before anything is written.
    Names that are not valid on every system are left out. Scripts stay executable, except in a
    task's folder. The restored seed applies to every notebook that does not set another.

    Args:
        path: The file to read. It can also be a saved notebook, whose tasks are then restored.

    Returns:
        A report, for display, with buttons that download and restore your work. If anything could
        not be restored, the report is falsy and explains why.

    Example:
        >>> saved = learn.save_work("my-work.zip")
        >>> restored = learn.restore_work("my-work.zip")
    """
    try:
        source = _parse_path(path)
        if not source.is_file():
            raise ValueError(f"there is no file {source}; upload the zip file, or check its name")
        with source.open("rb") as file:
            data = file.read(work_file.MAX_BYTES + 1)
        return _warn(_restore(work_file.read_work(data, str(source)), data, str(source)))
    except (OSError, ValueError) as error:
        return _warn(_report_error("restored", error))


def _parse_path(path: object) -> Path:
    if not isinstance(path, (str, os.PathLike)) or not path:
        raise ValueError(f'path must be a file name such as "{DEFAULT_NAME}", got {path!r}')
    return Path(os.path.expanduser(path))


def _parse_added(paths: object) -> list[str]:
    """Return the names of paths within the course folder. Raises ValueError for any other."""
    is_list = isinstance(paths, Iterable) and not isinstance(paths, (str, bytes))
    folder, names = course.find_work_folder().resolve(), []
    for path in cast("Iterable[object]", paths) if is_list else [paths]:
        if not isinstance(path, (str, os.PathLike)) or not path:
            raise ValueError(f'add must be a list of names such as ["notes.md"], got {path!r}')
        full = Path(os.path.normpath(folder / os.path.expanduser(path)))
        if not full.is_relative_to(folder) or not os.path.lexists(full):
            raise ValueError(f"cannot add {path}, because it is not in {folder}")
        names.append(full.relative_to(folder).as_posix())
    return names


def _describe_credentials(contents: Contents) -> list[str]:
    """Name the included files that may hold credentials, and say how to take them out."""
    names = [
        f"{name} (in your work on {join_names(items)})" if items else name
        for name, items in contents.credentials.items()
    ]
    if not names:
        return []
    advice = "To take a real one out, move it out of this folder and its subfolders."
    if items := {item for items in contents.credentials.values() for item in items}:
        # A ready-made call for one of several tasks could erase the pass of the wrong one.
        argument = json.dumps(items.pop()) if len(items) == 1 else '"THAT TASK"'
        advice += (
            " Then clear the task's output, save the notebook, shut down any other kernel, run "
            f"learn.erase_attempts({argument}), and solve it again with made-up values."
        )
    return [f"Included (may hold credentials): {join_names(names, len(names))}.", advice]


def _describe_omitted(omitted: Mapping[str, str]) -> list[str]:
    """Name what has stayed behind on purpose, with one sentence for each reason."""
    lines = []
    for reason in sorted(set(omitted.values())):
        names = [name for name, one in omitted.items() if one == reason]
        lines.append(f"Not included ({reason}): {join_names(names, MAX_LISTED_FILES)}.")
    return [*lines, 'To add any of these, pass add=["NAME"].'] if lines else []


def _ask_about_owner(work: Work, name: str, is_in_jupyter: bool) -> dict[str, str]:
    """Return a question if the work may be another person's, and the advice if it is."""
    place, seed = "this folder" if is_in_jupyter else "this browser", student.find_last_seed()
    if seed and work.seed and seed != work.seed:
        reason = (
            f"The work in {name} has seed {work.seed}, but the work in {place} has seed {seed}."
        )
    elif work_file.is_unrelated(work, course.find_work_folder()):
        reason = f"There is already work in {place}, which was begun separately from {name}."
    else:
        return {}
    here, there = work_file.list_begun_tasks(work, course.find_work_folder())
    lines = [
        reason,
        f"Tasks in {place}: {_describe_begun(here)}",
        f"Tasks in {name}: {_describe_begun(there)}",
        "Restoring combines them for good. Are both yours?",
    ]
    advice = OWN_FOLDER.format(folder=_suggest_folder()) if is_in_jupyter else OWN_BROWSER
    return {
        "text": escape_controls("\n".join(lines)),
        "advice": escape_controls(f"Nothing was changed. {advice}"),
    }


def _describe_begun(entries: Entries) -> str:
    """List tasks with what helps a student to recognize their own."""
    tasks = []
    for item, entry in sorted(entries.items()):
        state = "solved" if entry.get("passed") else "not solved"
        latest = [one for side in sides.list_open(entry) for one in side.attempts.values()]
        if any(map(sides.is_aided, latest)):
            state += ", solution shown"
        tasks.append(f"{item} ({state})")
    return ", ".join(tasks) or "none"


def _suggest_folder() -> str:
    """Return a folder beside the shared one, as an argument that works from any directory."""
    path = str(course.find_work_folder().resolve().parent / "YOUR-NAME")
    return f'"{path}"' if sys.platform == "win32" else shlex.quote(path)


def describe_unrestored(works: unrestored.Works) -> dict[str, str]:
    """Return a sentence about the unrestored work of each notebook, by the notebook's name."""
    sentences = {}
    for notebook in sorted({work.notebook for work in works}):
        items = ", ".join(sorted({work.item for work in works if work.notebook == notebook}))
        sentences[notebook] = escape_controls(
            f"The work on {items} from {notebook} has not been restored, so it does not count as "
            "yours without your teacher's review."
        )
    return sentences


def _warn_of_unrestored(works: unrestored.Works) -> list[str]:
    return [*describe_unrestored(works).values(), HOW_TO_RESTORE] if works else []


def _restore(work: Work, data: bytes, name: str, is_in_jupyter: bool = True) -> WorkReport:
    report = restore(work, name, is_in_jupyter)
    if not work.left_out:
        _KNOWN_FILES.add(_digest(data))
    return report


def restore(work: Work, name: str, is_in_jupyter: bool = True) -> WorkReport:
    """Restore files, progress and the seed into the course folder, and update the open tasks."""
    before = _stat_files(work.files)
    tasks = work_file.restore_tasks(work, course.find_work_folder())
    has_seed = student.restore_seed(work.seed)
    store = get_progress_store()
    store.add({k: v for k, v in work.entries.items() if k != student.SEED_ENTRY}, tasks.choices)
    store.save()
    # A notebook without edits may not be written again, but it counts as it did when it was saved.
    saved = replace(work, files=dict(work.files))
    copies = work_file.restore_files(work, course.find_work_folder())
    work_file.keep_unrestored(work, course.find_work_folder(), copies)
    replaced = [file for file, status in _stat_files(before).items() if status != before[file]]
    if store.error:
        work.left_out["your progress"] = store.error
    practice_widget.update_sessions([*work.entries, *tasks.choices])
    lines = [f"Restored {summarize(saved)} from {name}."]
    lines += _shorten([_describe_copy(file, to, is_in_jupyter) for file, to in copies.items()])
    lines += _describe_tasks(tasks)
    if work.seed:
        unused = f"The file's seed, {work.seed}, was not restored, because you have set another."
        lines.append(f"Your seed is {work.seed}." if has_seed else unused)
    if is_in_jupyter and work.entries.keys() - {*tasks.outdated, student.SEED_ENTRY}:
        which = "another" if tasks.outdated else "a"
        lines.append(f"If {which} task does not show this work yet, run its cell again.")
    if is_in_jupyter and any(file.endswith(".ipynb") and file not in copies for file in work.files):
        lines.append(
            "If an open notebook lacks your work, choose File > Reload Notebook from Disk. If "
            "Jupyter says that it has changed, choose Revert or Reload from Disk, because "
            "Overwrite discards your work."
        )
    report = _report(work, *lines)
    if is_in_jupyter:
        report._replaced = sorted({*replaced, *_stat_files(tasks.replaced)})
    return report


def _describe_copy(file: str, to: str, is_in_jupyter: bool) -> str:
    if not is_in_jupyter:
        return f"This browser already has another {file}, so the restored one is kept as {to}."
    return (
        f"{file} has been {'run or ' if file.endswith('.ipynb') else ''}edited here, so your "
        f"saved version is {to}. Open that file if it has your latest work."
    )


def _describe_tasks(tasks: Outcome) -> list[str]:
    opened = {True: "The restored work", False: "The work that was here"}
    lines = [
        f"{task} has changed in both places. {opened[opens]} is open, and My files has the other."
        for task, opens in tasks.diverged.items()
    ]
    for task, files in tasks.outdated.items():
        kept = f" The first version of {join_names(files)} in My files is the saved one."
        lines.append(f"Your work on {task} is newer here, and stays open.{kept if files else ''}")
    lines = _shorten(lines)
    if tasks.replaced and not any(tasks.diverged.values()):
        count = pluralize(len(tasks.replaced), "file")
        lines.append(f"Your newer work has replaced {count}. My files has the earlier texts.")
    return lines


def _restore_answers(text: str) -> WorkReport:
    """Add the predictions from the website's recordings, which come as a progress file."""
    entries, store = parse_entries(text.encode(), "this browser's copy"), get_progress_store()
    store.add(entries)
    store.save()
    if store.error:
        raise ValueError(store.error)
    return WorkReport(f"Restored your answers to {pluralize(len(entries), 'question')}.")


def _stat_files(names: Iterable[str]) -> dict[str, tuple[int, int]]:
    """Return the modification time and the size of each file that the course folder has."""
    folder, statuses = course.find_work_folder(), {}
    for name in names:
        with suppress(OSError):
            storage.forget_if_deleted(folder / name)
            status = (folder / name).stat()
            statuses[name] = (status.st_mtime_ns, status.st_size)
    return statuses


def _digest(data: bytes) -> str:
    """Identify a work file together with the folder that has its contents."""
    return hashlib.sha256(bytes(course.find_work_folder().absolute()) + data).hexdigest()


def summarize(work: Work) -> str:
    names = [name for name in work.files if name not in work.left_out]
    items = sum(name != student.SEED_ENTRY for name in work.entries)
    progress = f"your progress on {pluralize(items, 'item')}"
    files = pluralize(len(names), "file")
    if components := _list_components(names):
        noun = "component" if len(components) == 1 else "components"
        files += f" (with your {join_names(components, len(components))} {noun})"
        # The build labs record no progress, so "0 items" would suggest that they are missing.
        if not items:
            return files
    return f"{files} and {progress}" if names else progress


def _list_components(names: Iterable[str]) -> list[str]:
    """Return the build labs whose classes `diy.save` has written to these files."""
    saved = {path.stem for path in map(Path, names) if path.match("my-kubernetes/*.py")}
    if not saved:
        return []
    # Imported lazily, because most lessons never need the labs.
    from kubelab.learn.diy.catalog import LABS

    return [lab.name for lab in LABS if lab.name in saved]


def _require_contents(work: Work) -> None:
    if not (work.files or work.unrestored) and work.entries.keys() <= {student.SEED_ENTRY}:
        raise ValueError(
            "there is nothing to hand in, because this kernel finds no edited file and no progress"
        )


def _shorten(lines: list[str]) -> list[str]:
    rest = len(lines) - MAX_LISTED_FILES
    return sorted(lines)[:MAX_LISTED_FILES] + ([f"… and {rest} more."] if rest > 0 else [])


def list_left_out(work: Work) -> list[str]:
    return _shorten([f"Left out {name}: {reason}." for name, reason in work.left_out.items()])


def list_grader_warnings(work: Work, data: bytes) -> list[str]:
    return _shorten(grader_limits.list_warnings(work, len(data)))


def _report(work: Work, *lines: str) -> WorkReport:
    return WorkReport(*list_left_out(work), *lines, succeeded=not work.left_out)


def _report_error(verb: str, error: Exception) -> WorkReport:
    reason = f"{error.filename}: {error.strerror}" if isinstance(error, OSError) else error
    return WorkReport(f"Your work was not {verb}: {reason}.", succeeded=False)


def _warn(report: WorkReport) -> WorkReport:
    """Print a failure, because a notebook displays only the value of a cell's last line."""
    if not report:
        sys.stderr.write(f"Warning: {report.plain().splitlines()[0]}\n")
    return report


class WorkConnection:
    """The kernel's side of `work.js` or `autosave.js`, which replies to each of its requests."""

    def __init__(self, widget_class: type, shown: WithButtons) -> None:
        self.shown, self.upload = shown, bytearray()
        self.widget = widget_class()
        self.box: VBox | None = None
        if shown.opens_views:
            import ipywidgets

            self.box = ipywidgets.VBox([self.widget])
        self.widget.whole = {
            **shown.get_state(),
            "isWork": True,
            "isNotice": shown.is_notice,
            "fileName": DEFAULT_NAME,
            "maxBytes": work_file.MAX_BYTES,
            "launch": identify_launch(course.find_work_folder()),
        }
        self.widget.on_msg(self.on_message)

    def on_message(
        self, _: object, request: Mapping[str, object], buffers: Sequence[memoryview]
    ) -> None:
        """Handle a request to save the work, to receive a part of a file, or to restore it.

        Any other request goes to what is shown above the buttons.
        """
        reply, files, report = {"id": request.get("id")}, [], WorkReport()
        action = request.get("do")
        try:
            if action == "save":
                folder = course.find_work_folder()
                work = self._collect(request)
                if request.get("isHandIn"):
                    _require_contents(work)
                data = work_file.format_work(work)
                reply["digest"] = _digest(data)
                reply["summary"] = "" if work_file.is_empty(work, folder) else summarize(work)
                files = [] if reply["digest"] == request.get("digest") else [data]
                name = request.get("name", DEFAULT_NAME)
                warnings = list_grader_warnings(work, data)
                if request.get("isHandIn"):
                    warnings += _warn_of_unrestored(work_file.list_unrestored(work))
                else:
                    # Unlike a notebook's work, this opens in no task after it has been taken home.
                    warnings += _warn_of_unrestored(work_file.list_inner_works(work))
                # The browser's copy is saved after every change, and shows no report.
                if not request.get("isCopy"):
                    contents = inspect_work(work, folder)
                    warnings += _describe_credentials(contents)
                    reply["omitted"] = list(contents.omitted.items())
                    if omitted := contents.omitted:
                        warnings.append(f"Not included: {join_names(omitted)}. {HOW_TO_ADD}")
                report = _report(work, *warnings, f"Downloaded {summarize(work)} as {name}.")
            elif action == "upload":
                if not request.get("offset"):
                    self.upload.clear()
                self.upload += buffers[0]
            elif action == "restore":
                report = self._restore_or_ask(request, reply)
            elif action == "unrestored":
                # Hand in asks this before it downloads anything.
                work = self._collect(request)
                works = work_file.list_unrestored(work)
                reply["unrestored"] = list(describe_unrestored(works).items())
                contents = inspect_work(work, course.find_work_folder())
                reply["included"] = escape_controls("\n".join(_describe_credentials(contents)))
                reply["omitted"] = list(contents.omitted.items())
            elif action == "answers":
                report = _restore_answers(str(request.get("progress")))
            else:
                report = self._show(self.shown.on_request(request))
            reply["state"] = self.shown.get_state()
        except Exception as error:
            # A traceback in a message handler would not appear in the notebook.
            report = _report_error(VERBS.get(str(action), "read"), error)
        self.widget.send({**reply, "text": report.plain(), "succeeded": bool(report)}, files)

    def _collect(self, request: Mapping[str, object]) -> Work:
        """Gather the work for a request, with the files that the student has selected."""
        # The browser's copy is all that is left when Binder ends, and it goes to no other person.
        scope = Scope.FOLDER if request.get("isCopy") else None
        scope = scope if self.shown.is_in_jupyter else Scope.EVERYTHING
        added = map(str, cast("list[object]", request.get("added", [])))
        return work_file.collect_work(course.find_work_folder(), scope, added)

    def _restore_or_ask(
        self, request: Mapping[str, object], reply: dict[str, object]
    ) -> WorkReport:
        """Restore the upload or a notebook's unrestored work, or put a question into the reply."""
        data, self.upload = bytes(self.upload), bytearray()
        name = str(request.get("notebook", request.get("name")))
        if "notebook" in request:
            works = work_file.list_unrestored(self._collect(request))
            work = work_file.gather_works([one for one in works if one.notebook == name])
        else:
            work = work_file.read_work(data, name)
        is_in_jupyter = self.shown.is_in_jupyter
        question = {} if request.get("isConfirmed") else _ask_about_owner(work, name, is_in_jupyter)
        if question:
            reply["question"] = question
            return WorkReport()
        if "progress" in request:
            # A page's answers go first, because they are newer than those in its file.
            _restore_answers(str(request["progress"]))
        report = _restore(work, data, name, is_in_jupyter)
        reply["replaced"] = report._replaced
        return report

    def _show(self, result: str | View) -> WorkReport:
        if isinstance(result, str):
            return WorkReport(result)
        assert self.box is not None
        self.box.children = [self.widget, result.widget]
        return WorkReport("The question is open below.")
