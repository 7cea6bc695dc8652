"""The work file: a zip archive of what a student has made in the course folder.

It holds the new and edited files under their own paths, the progress file, and a manifest with the
format version and the seed. Restoring it runs no code, stays inside the folder, and replaces a
file that the student has changed only in a task, which keeps the replaced text.
"""

from __future__ import annotations

import io
import json
import os
import stat
import sys
import zipfile
from collections import deque
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple

from kubelab.api.credentials import private_files
from kubelab.api.formats.manifests import decode_text
from kubelab.api.links import DownloadError
from kubelab.learn.packs import course
from kubelab.learn.packs.loading import archives, paths
from kubelab.learn.packs.results import progress, sides
from kubelab.learn.packs.results.progress_entries import Entries
from kubelab.learn.saved_work import inner_folders
from kubelab.learn.saved_work.belonging import COMPONENTS_FOLDER, is_work_folder
from kubelab.learn.saved_work.selection import CREDENTIAL, UNRELATED, Scope, Selection
from kubelab.learn.tasks import marker, saved_notebooks, transfer, unrestored
from kubelab.learn.tasks.attempts import MIME_TYPE
from kubelab.learn.tasks.disk import INVALID_NAME
from kubelab.learn.tasks.folder import find_base, parse_folder_name
from kubelab.learn.tasks.unrestored import Works
from kubelab.learn.workspace import course_files, student
from kubelab.sim.host import storage

MANIFEST = progress.WORK_MANIFEST
# Since version 2, the tasks' markers and attempts have an ancestry. Since version 3, work that is
# only in a notebook or in the file of unrestored work is not known to be the student's.
VERSION = UNRESTORED_VERSION = 3
MAX_BYTES = archives.UNPACKED_BYTES
# The manifest, the progress and the unrestored work count toward the limit of an archive.
MAX_FILES = archives.MAX_FILES - 3
# The room that is left for the manifest and for the archive's own headers.
RESERVED_BYTES = 2_000_000
SIZE_LIMIT = f"a work file is limited to {MAX_BYTES // 10**6} MB"
# `Icon\r` holds the icon of a folder on macOS.
GENERATED_NAMES = ("Icon\r", "__pycache__", "__MACOSX", "node_modules")
# A folder with one of these is an environment of venv or conda.
ENVIRONMENT_MARKS = ("pyvenv.cfg", "conda-meta")
# Other hidden files can hold credentials, or configure programs that would run what they contain.
HARMLESS_HIDDEN_FILES = (".dockerignore", ".gitignore", ".helmignore")
# The modification time of the originals on the website. Every file access is a slow request there,
# so they are recognized by this time instead of their contents.
WEBSITE_FILE_TIME = 1_767_225_600

# A file's name, its contents, and whether it is executable.
Member = tuple[str, bytes, bool]


@dataclass
class Work:
    """The contents of a work file. `left_out` has the reason for each file that is missing."""

    files: dict[str, bytes]
    entries: Entries
    seed: int
    left_out: dict[str, str] = field(default_factory=dict)
    executables: set[str] = field(default_factory=set)
    # The markers of the task folders, and the earlier versions of their files.
    task_records: dict[str, bytes] = field(default_factory=dict)
    unrestored: Works = field(default_factory=list)
    # The files that hold the progress of other course folders or work files inside this one.
    inner_progress: list[str] = field(default_factory=list)
    # The reason for each file or `folder/` that was not chosen. A task's record may have a copy.
    omitted: dict[str, str] = field(default_factory=dict)


class Manifest(NamedTuple):
    version: int
    seed: int


def collect_work(folder: Path, scope: Scope | None = None, added: Iterable[str] = ()) -> Work:
    """Gather the work in a folder. Raises ValueError if it has too many files.

    The scope depends by default on whether the folder is a course copy. `added` has further paths.
    """
    store = progress.get_progress_store()
    work = Work({}, {k: v for k, v in store.entries.items() if v}, student.find_last_seed())
    if not os.environ.get("KUBELAB_PROGRESS"):
        # `kubelab practice` saves here if it is started outside the course folder.
        _add_progress(work, storage.get_data_folder() / progress.FILE)
    files, tasks = _select_files(work, Selection(folder, scope, added))
    in_tasks = tuple(f"{task.name}/{marker.FILES}/" for task in tasks)
    for name, path in list(files.items()):
        is_progress = path.name in (progress.FILE, store.path().name)
        if not name.startswith(in_tasks) and inner_folders.is_inner_progress(folder, name):
            # It may be another person's, so it travels as it is, like a notebook's records.
            work.inner_progress.append(name)
        elif is_progress and not name.startswith(in_tasks) and _add_progress(work, path):
            del files[name]
        elif path.name == unrestored.FILE and not name.startswith(in_tasks):
            with suppress(OSError, ValueError):
                if path.parent.samefile(find_base()):
                    unrestored.parse_works(path.read_bytes())
                    del files[name]
    work.unrestored = unrestored.get_store().list_all()
    room = MAX_BYTES - RESERVED_BYTES - sum(map(len, format_progress(work).values()))
    room -= sum(map(len, work.files.values()))
    room -= sum(len(marker.format_marker(task.marker)) for task in tasks)
    # Start with the small files, so that one large download cannot crowd out the notebooks.
    statuses = {name: path.stat() for name, path in files.items()}
    for size, name in sorted((status.st_size, name) for name, status in statuses.items()):
        if name in (MANIFEST, progress.FILE, unrestored.FILE):
            work.left_out[name] = "this version of kubelab cannot use it"
        elif size > room:
            work.left_out[name] = SIZE_LIMIT
        else:
            try:
                data = files[name].read_bytes()
            except OSError as error:
                work.left_out[name] = str(error.strerror)
                continue
            if not _is_work_file(data):
                work.files[name] = data
                room -= size
            if statuses[name].st_mode & stat.S_IXUSR:
                work.executables.add(name)
    for task in tasks:
        task.note_left_out(work.left_out)
    count = MAX_FILES - len(work.files) - len(tasks)
    work.task_records = transfer.export_records(tasks, room, count)
    return work


def is_empty(work: Work, folder: Path) -> bool:
    """Return whether the student has done nothing but run cells of the course."""
    if work.entries or work.task_records or work.unrestored:
        return False
    return set(work.files) == course_files.find_only_run(folder, work.files)


def _select_files(
    work: Work, selection: Selection
) -> tuple[dict[str, Path], list[transfer.TaskExport]]:
    """Return the files and the tasks to save, and record in `work` what stays behind."""
    unreadable: dict[str, str] = {}
    files, tasks = _list_edited_files(selection, unreadable)
    # A task's folder is taken whole, except for the keys that the task itself does not read.
    own = {f"{task.name}/{marker.FILES}/{name}" for task in tasks for name in task.disk.files}
    in_tasks = tuple(f"{task.name}/" for task in tasks)
    others = {name: path for name, path in files.items() if not name.startswith(in_tasks)}
    chosen = selection.choose(others, work.entries)
    for name in sorted(files.keys() - others.keys()):
        if name in own or name in selection.added or not private_files.is_key(name, files[name]):
            chosen.add(name)
        else:
            selection.omitted[name] = CREDENTIAL
    files = {name: path for name, path in files.items() if name in chosen}
    work.files |= selection.unpacked
    _check_count(len(files) + len(work.files) + len(tasks), selection.folder)
    for name, reason in unreadable.items():
        is_wanted = name.startswith(in_tasks) or selection.is_added(name) or _may_be_work(name)
        if is_wanted or selection.scope is not Scope.WORK:
            work.left_out[name] = reason
        else:
            selection.omitted[name] = UNRELATED
    work.omitted = selection.omitted
    return files, tasks


def _may_be_work(name: str) -> bool:
    top = name.partition("/")[0]
    return name.endswith(".ipynb") or top in (
        ".",
        storage.TASKS_FOLDER,
        COMPONENTS_FOLDER,
    )


def _check_count(count: int, folder: Path) -> None:
    if count > MAX_FILES:
        raise ValueError(
            f"{folder.absolute()} has too many files, since a work file is limited to "
            f"{archives.MAX_FILES:,}; keep the course in a folder of its own"
        )


def _list_edited_files(
    selection: Selection, left_out: dict[str, str]
) -> tuple[dict[str, Path], list[transfer.TaskExport]]:
    """Return the new and edited files, and the task folders that contain work."""
    folder = selection.folder
    if (folder / "kubelab").resolve() == course.PACKAGE:
        raise ValueError("this is kubelab's source folder; work in its `notebooks` folder instead")

    files: dict[str, Path] = {}
    tasks: list[transfer.TaskExport] = []
    skipped: set[str] = set()
    # Each path comes with whether it is inside a folder that is all work. The nearest paths go
    # first, because the search of a large folder ends early.
    pending = deque([(folder, folder, False)])
    base = _find_task_base(folder)
    if base != folder and (base / storage.TASKS_FOLDER).is_dir():
        pending.append((base, base / storage.TASKS_FOLDER, True))
        with suppress(ValueError):
            inside = base.relative_to(folder.resolve()) / storage.TASKS_FOLDER
            skipped.add(inside.as_posix())
    while pending:
        root, path, is_work = pending.popleft()
        name = path.relative_to(root).as_posix()
        if name in skipped:
            continue
        try:
            status = path.lstat()
            if stat.S_ISDIR(status.st_mode):
                children = os.listdir(path)
                is_marked = storage.TASK_MARKER in children and path != folder
                if is_marked and not any(one.as_posix() in skipped for one in Path(name).parents):
                    task = transfer.TaskExport(root, name)
                    skipped |= {name, *task.skipped}
                    tasks += [task] if task.has_work else []
                if path != folder:
                    if any(one in children for one in ENVIRONMENT_MARKS):
                        continue
                    searched = 0 if is_work else len(files) + len(pending)
                    # Such a folder is taken even if it is mounted, as a container's volume is.
                    if is_marked or path.name == storage.TASKS_FOLDER or is_work_folder(path):
                        is_work = True
                    elif not selection.enters(name, children, searched):
                        continue
                kept = [one for one in sorted(children) if not _is_ignored(one)]
                pending += [(root, path / one, is_work) for one in kept]
            elif not stat.S_ISREG(status.st_mode):
                left_out[name] = "it is a link or a special file"
            elif not paths.is_plain_name(name):
                left_out[name] = INVALID_NAME
            elif not _is_original(status):
                files[name] = path
        except OSError as error:
            left_out[name] = str(error.strerror)
        # Outside a course copy, most of the files may turn out not to be work.
        spare = 0 if selection.scope is not Scope.WORK else 10 * MAX_FILES
        _check_count(len(files) + len(tasks) - spare, folder)
    unedited = _find_unedited(folder)
    edited = {name: path for name, path in files.items() if name not in unedited}
    return edited, sorted(tasks, key=lambda task: task.name)


def _find_task_base(folder: Path) -> Path:
    """Return the folder that has `my-tasks`, which follows the progress file if that is moved."""
    base = find_base().resolve()
    return base if os.environ.get("KUBELAB_PROGRESS") and base != folder.resolve() else folder


def _find_unedited(folder: Path) -> set[str]:
    is_website = sys.platform == "emscripten" and not (folder / course_files.RECORD_NAME).exists()
    return set() if is_website else course_files.find_unedited(folder)


def _is_original(status: os.stat_result) -> bool:
    return sys.platform == "emscripten" and status.st_mtime == WEBSITE_FILE_TIME


def _is_ignored(name: str) -> bool:
    return name in GENERATED_NAMES or (name[:1] == "." and name not in HARMLESS_HIDDEN_FILES)


def _is_work_file(data: bytes) -> bool:
    with suppress(zipfile.BadZipFile, ValueError, NotImplementedError):
        return MANIFEST in zipfile.ZipFile(io.BytesIO(data)).namelist()
    return False


def _add_progress(work: Work, path: Path) -> bool:
    """Add the entries of a progress file, and return whether it could be read."""
    try:
        entries = progress.parse_entries(path.read_bytes())
    except (OSError, ValueError):
        return False
    work.entries |= {k: sides.combine(work.entries.get(k, {}), v) for k, v in entries.items() if v}
    return True


def list_unrestored(work: Work) -> Works:
    """Return the unrestored work in collected work, with that of notebooks and inner folders."""
    works = list(work.unrestored)
    for name, data in work.files.items():
        if name.endswith(".ipynb") and MIME_TYPE.encode() in data:
            notebook = unrestored.name_notebook(course.find_work_folder() / name)
            with suppress(ValueError):
                works += saved_notebooks.read_works(data, notebook)
    return [one for one in works if not one.is_restored()] + list_inner_works(work)


def list_inner_works(work: Work) -> Works:
    """Return the unrestored work of the course folders and work files inside collected work."""
    names = sorted(name for name in work.inner_progress if name in work.files)
    works = [one for name in names for one in inner_folders.read_works(name, work.files[name])]
    return [one for one in works if not one.is_restored()]


def format_progress(work: Work) -> dict[str, bytes]:
    """Return the progress file, and the file of unrestored work if there is any."""
    files = {progress.FILE: progress.format_entries(work.entries)}
    if work.unrestored:
        files[unrestored.FILE] = unrestored.format_works(work.unrestored)
    return files


def format_work(work: Work) -> bytes:
    """Return the contents of a work file. The same work always produces the same bytes."""
    manifest = json.dumps({"version": VERSION, "seed": work.seed}).encode()
    files = {**work.files, MANIFEST: manifest, **format_progress(work)}
    files |= work.task_records
    members = [(name, files[name], name in work.executables) for name in sorted(files)]
    others = work.files.keys() - _find_task_members(work).keys()
    start = _pack_other_files(tuple(member for member in members if member[0] in others))
    return _extend_archive(start, [member for member in members if member[0] not in others])


@lru_cache(maxsize=1)
def _pack_other_files(members: tuple[Member, ...]) -> bytes:
    """Compress notebooks and the like only once, although a page saves after every command."""
    return _extend_archive(b"", members)


def _extend_archive(start: bytes, members: Iterable[Member]) -> bytes:
    buffer = io.BytesIO(start)
    with zipfile.ZipFile(buffer, "a") as archive:
        for name, data, is_executable in members:
            row = zipfile.ZipInfo(name)
            if is_executable:
                row.external_attr = (stat.S_IFREG | 0o755) << 16
            archive.writestr(row, data, zipfile.ZIP_DEFLATED)
    return buffer.getvalue()


def parse_manifest(data: bytes, name: str) -> Manifest:
    """Read a manifest. Raises ValueError if it is damaged or from a newer version."""
    with suppress(json.JSONDecodeError, UnicodeError, RecursionError):
        if isinstance(manifest := json.loads(data), dict):
            version = storage.check_version(name, manifest.get("version"), VERSION)
            if type(seed := manifest.get("seed", 0)) is int and seed >= 0:
                return Manifest(version, seed)
    raise ValueError(f"{name} is damaged: its {MANIFEST} is invalid")


def read_work(data: bytes, name: str) -> Work:
    """Read a work file or a notebook. Raises ValueError if it is damaged, too large or newer."""
    if len(data) > MAX_BYTES:
        raise ValueError(f"{name} is too large: {SIZE_LIMIT}")
    is_json = decode_text(data[:1_000]).lstrip().startswith("{")
    if is_json or (name.endswith(".ipynb") and not _is_work_file(data)):
        return _read_notebook(data, name)
    try:
        members = archives.read_files(name, data, "work file")
    except DownloadError as error:
        raise ValueError(str(error)) from None
    members = {path: one for path, one in members.items() if not archives.CLUTTER.search(path)}
    top = _find_top_folder(members, name)
    work = Work({}, {}, parse_manifest(members.pop(top + MANIFEST), name).seed)
    if (works := members.pop(top + unrestored.FILE, None)) is not None:
        work.unrestored = unrestored.parse_works(works)
    if (entries := members.pop(top + progress.FILE, None)) is not None:
        work.entries = progress.parse_entries(entries, f"the progress in {name}")
    for member, contents in members.items():
        path = member.removeprefix(top)
        if not member.startswith(top):
            work.left_out[member[:200]] = "it is outside the folder that has your work"
        elif not paths.is_plain_name(path):
            work.left_out[path[:200]] = INVALID_NAME
        elif any(map(_is_ignored, path.split("/"))):
            work.left_out[path] = "it is a hidden or generated file"
        else:
            work.files[path] = contents
    work.executables = {one.removeprefix(top) for one in archives.list_executables(data)}
    for path, prefix in _find_task_members(work).items():
        if path == prefix + storage.TASK_MARKER:
            transfer.read_saved_marker(work.files[path])
        if not path.startswith(f"{prefix}{marker.FILES}/"):
            work.task_records[path] = work.files.pop(path)
    return work


def _read_notebook(data: bytes, name: str) -> Work:
    remedy = "to copy the file itself, upload it in Jupyter's file browser"
    try:
        works = saved_notebooks.read_works(data, Path(name).name)
    except storage.NewerVersionError:
        raise
    except ValueError as error:
        raise ValueError(f"{name} cannot be read, because {error}; {remedy}") from None
    if not works:
        raise ValueError(f"{name} has no saved work on a task; {remedy}")
    work = gather_works([one for one in works if one.is_main])
    work.unrestored = [one for one in works if not one.is_main]
    return work


def gather_works(works: Works) -> Work:
    """Return the work from notebooks in the form in which it is restored."""
    work = Work({}, {}, 0)
    for one in works:
        entry = saved_notebooks.prepare_entry(one)
        work.entries[one.item] = sides.combine(work.entries.get(one.item, {}), entry)
        work.seed = one.seed or work.seed
    return work


def _find_task_members(work: Work) -> dict[str, str]:
    """Return the prefix of the task folder for each path that belongs to one."""
    names = filter(marker.is_visible_name, [*work.files, *work.task_records])
    # The course folder itself is never a task folder.
    return marker.find_task_files(name for name in names if "/" in name)


def _find_top_folder(members: archives.Files, name: str) -> str:
    """Return the prefix of the manifest. Compressing a download that Safari unpacked adds one."""
    tops = [one.removesuffix(MANIFEST) for one in members if f"/{one}".endswith(f"/{MANIFEST}")]
    top = min(tops, key=len, default=None)
    if top is None or not all(one.startswith(top) for one in tops):
        raise ValueError(f"{name} is not a work file; choose a file that save_work created")
    return top


def restore_files(work: Work, folder: Path) -> dict[str, str]:
    """Write the files outside tasks, and add those that cannot be written to `work.left_out`.

    Returns the name of the second copy for each file that the student has changed in the meantime.
    A notebook that was only run is not worth a second copy, so it is removed from `work.files`.
    """
    unedited = _find_unedited(folder)
    only_run = course_files.find_only_run(folder, work.files)
    in_tasks = _find_task_members(work)
    copies = {}
    # Second copies from an earlier restore have longer names, and must get those names back first.
    for name in sorted(work.files, key=len, reverse=True):
        if name in in_tasks:
            continue
        data = work.files[name]
        try:
            target = paths.resolve_inside(folder, name)
            is_same = target.is_file() and target.read_bytes() == data
            is_taken = target.exists() and not (
                is_same or name in unedited or _is_original(target.stat())
            )
            if is_taken and name in only_run:
                del work.files[name]
                continue
            if is_taken:
                target = storage.choose_free_name(target, "restored", data)
            if not is_same:
                target.parent.mkdir(parents=True, exist_ok=True)
                storage.write_file(target, data)
            if name in work.executables:
                _make_executable(target)
            if is_taken:
                copies[name] = target.name
        except paths.UnsafePathError:
            work.left_out[name] = "a link leads out of the course folder"
        except OSError as error:
            work.left_out[name] = str(error.strerror)
    return copies


def keep_unrestored(work: Work, folder: Path, copies: dict[str, str]) -> None:
    """Store the unrestored work, once `restore_files` has returned its `copies`.

    A whole class has notebooks with the same names. Work whose own notebook has not taken its place
    must therefore stay out of the one that is there, and only Hand in offers it.
    """
    placed = work.files.keys() - copies.keys() - work.left_out.keys()
    notebooks = {unrestored.name_notebook(folder / one) for one in placed if one.endswith(".ipynb")}
    works = [
        one if one.notebook in notebooks else replace(one, role=unrestored.FORMER)
        for one in work.unrestored
    ]
    unrestored.get_store().add(works)


def _list_tasks(work: Work) -> dict[str, transfer.SavedTask]:
    contents, own = work.files | work.task_records, progress.get_progress_store().entries
    tasks = transfer.list_saved_tasks(work.entries, own)
    for path, prefix in _find_task_members(work).items():
        name = prefix.rstrip("/")
        if name not in tasks:
            # The files have been edited without a command.
            item, seed = parse_folder_name(name)
            entries = work.entries.get(item, {}), own.get(item, {})
            tasks[name] = transfer.SavedTask(name, {}, seed, *entries, item)
        tasks[name].members[path.removeprefix(prefix)] = contents[path]
    return tasks


def _list_all_tasks(work: Work, base: Path) -> list[transfer.SavedTask]:
    """Return the tasks of both sides, including those that only have edited files here."""
    tasks = _list_tasks(work)
    with suppress(OSError):
        storage.forget_if_deleted(base / storage.TASKS_FOLDER)
        for child in os.listdir(base / storage.TASKS_FOLDER):
            name = f"{storage.TASKS_FOLDER}/{child}"
            tasks.setdefault(name, transfer.SavedTask(name, item=parse_folder_name(name)[0]))
    return list(tasks.values())


def list_begun_tasks(work: Work, folder: Path) -> tuple[Entries, Entries]:
    """Return the progress on each task that has been begun in a folder, and in saved work."""
    base = _find_task_base(folder)
    here: Entries = {}
    there: Entries = {}
    for task in _list_all_tasks(work, base):
        own, saved = task.read_sides(base)
        for begun, side, entry in (here, own, task.own_entry), (there, saved, task.entry):
            # A shown solution leaves no history.
            if side.present or any(map(sides.is_aided, side.attempts.values())):
                begun[task.item or task.name] = entry
    return here, there


def is_unrelated(work: Work, folder: Path) -> bool:
    """Check whether a folder and saved work both have work on tasks, but no common history."""
    base = _find_task_base(folder)
    if any(task.shares_history(base) for task in _list_tasks(work).values()):
        return False
    has_own = has_other = False
    for task in _list_all_tasks(work, base):
        own, saved = task.read_sides(base)
        # A shown solution leaves no history, so it counts only if the saved work lacks it.
        has_own |= bool(own.present) or not sides.includes(task.entry, task.own_entry)
        is_known = own.continues(saved) or sides.has_side(task.own_entry, saved)
        has_other |= not (is_known and sides.includes(task.own_entry, task.entry))
    return has_own and has_other


def restore_tasks(work: Work, folder: Path) -> transfer.Outcome:
    """Write the files of tasks, and add those that cannot be written to `work.left_out`."""
    tasks = _list_tasks(work)
    outcome, task_base = transfer.Outcome(work.left_out), _find_task_base(folder)
    for name, task in tasks.items():
        is_in_use = name.startswith(f"{storage.TASKS_FOLDER}/")
        transfer.restore_task(task_base if is_in_use else folder, task, outcome)
    return outcome


def _make_executable(path: Path) -> None:
    """Allow execution wherever reading is allowed. Some file systems have no such permission."""
    with suppress(OSError):
        mode = stat.S_IMODE(path.stat().st_mode)
        path.chmod(mode | (mode & 0o444) >> 2)
