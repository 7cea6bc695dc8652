"""Practice in the playground: the catalog of tasks, visitors' own packs and the task panel."""

from __future__ import annotations

import shutil
from base64 import b64decode, b64encode
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from importlib.util import find_spec
from itertools import count
from pathlib import Path, PurePosixPath
from typing import Any

from kubelab.learn.packs import course, packs, selection
from kubelab.learn.packs.items import INCIDENT, Item, Pack
from kubelab.learn.packs.loading import archives, sources
from kubelab.learn.packs.playing.checks import CheckResult
from kubelab.learn.packs.playing.feedback import list_goals
from kubelab.learn.packs.results.labels import Labels
from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.packs.session import PracticeSession
from kubelab.learn.tasks.task_commands import TaskCommands

# Where the visitor's own packs are unpacked.
PACKS = Path("packs")
# A pack is unpacked here until it is known whether it replaces another one.
TRIAL_FOLDER = "~0"
# These tasks sign a certificate, which needs the cryptography package.
CERTIFICATE_TASKS = ("cka/user-certificate",)
MAX_EXAM_MINUTES = 240


def summarize_item(path: str, item: Item) -> dict[str, Any]:
    """Return an item's entry in the catalog."""
    return {
        "id": path,
        "title": item.title,
        "kind": item.kind,
        "area": item.area,
        "minutes": item.minutes,
    }


def build_catalog() -> list[dict[str, Any]]:
    """List the built-in packs, with the items that can be solved in a browser."""
    catalog = []
    for pack in map(packs.load_pack, packs.list_pack_names()):
        loaded = {f"{pack.name}/{name}": packs.load_item(pack, name) for name in pack.files}
        items = [
            summarize_item(path, item)
            for path, item in loaded.items()
            if path not in CERTIFICATE_TASKS and not item.needs_helm
        ]
        areas = [*pack.domains, *(item["area"] for item in items)]
        items.sort(key=lambda item: (areas.index(item["area"]), item["minutes"], item["title"]))
        catalog.append({"name": pack.name, "title": pack.title, "items": items})
    return catalog


def import_pack(
    files: dict[str, str] | None, link: str, stored: Sequence[Mapping[str, Any]] = ()
) -> dict[str, Any]:
    """Load a pack from uploaded files or from a link.

    The result lists the valid items, the errors in the other items, and the pack's files, so that
    the page can store them. `stored` has earlier results. If one of them is another pack with the
    same folder, the new one gets a name such as `~2/week3`, so that its tasks keep their own IDs.
    """
    if files is None:
        source = sources.fetch_pack(link)
    else:
        given = {name: b64decode(data) for name, data in files.items()}
        source = archives.pack_from_files("mine", given)
        if len(given) == 1 and archives.is_archive(next(iter(given))):
            source = archives.read_archive(*given.popitem())
    namesakes = [one for one in stored if PurePosixPath(one["name"]).name == source.folder]
    for one in namesakes:
        if (link and one.get("link") == link) or one["files"] in (files, _encode_files(source)):
            return _unpack(source, one["name"], link)
    # Two links lead to two packs, but an upload may be a revision of any.
    if candidates := [one for one in namesakes if not (link and one.get("link"))]:
        new = _unpack(source, f"{TRIAL_FOLDER}/{source.folder}", link)
        shutil.rmtree(PACKS / TRIAL_FOLDER)
        for one in candidates:
            if _is_revision(new, one):
                return _unpack(source, one["name"], link)
    taken = {one["name"] for one in namesakes}
    names = (f"~{n}/{source.folder}" if n > 1 else source.folder for n in count(1))
    return _unpack(source, next(name for name in names if name not in taken), link)


def _is_revision(new: Mapping[str, Any], old: Mapping[str, Any]) -> bool:
    """Check whether two packs have the same title and a task in common."""
    # Earlier releases stored each item as a pair of its ID and its title.
    titles = {one["title"] if isinstance(one, dict) else one[1] for one in old["items"]}
    has_common_task = any(one["title"] in titles for one in new["items"])
    # An author's only task may have a mistake, before or after the revision.
    has_same_files = new["files"].keys() == old["files"].keys() and not new["items"]
    return new["title"] == old["title"] and (has_common_task or has_same_files or not titles)


def _encode_files(source: archives.PackFiles) -> dict[str, str]:
    files = source.files.items()
    return {f"{source.folder}/{name}": b64encode(data).decode() for name, data in files}


def _unpack(source: archives.PackFiles, pack_name: str, link: str) -> dict[str, Any]:
    folder = PACKS / pack_name
    shutil.rmtree(folder, ignore_errors=True)
    archives.write_files(source.files, folder)
    pack = packs.load_unpacked(folder)
    if source.item:
        pack.files.setdefault(Path(source.item).stem, folder / source.item)
    place = pack.folder.relative_to(Path.cwd()).as_posix()
    items, wrong = [], []
    for name in (*pack.order, *(name for name in pack.files if name not in pack.order)):
        try:
            items.append(summarize_item(f"{place}/{name}", packs.load_item(pack, name)))
        except packs.PackError as error:
            wrong.append(str(error))
    if not items and not wrong:
        raise packs.NotFoundError("no items found; an item needs `kind: Task` and a `title`")
    return {
        "name": pack_name,
        "title": pack.title,
        "items": items,
        "wrong": wrong,
        "first": f"{place}/{Path(source.item).stem}" if source.item else "",
        "link": link,
        "files": _encode_files(source),
    }


def choose_task(path: str) -> list[tuple[Pack, str]]:
    """Return the items of a session with a single task. Raise ValueError if it cannot run here."""
    if path in CERTIFICATE_TASKS and find_spec("cryptography") is None:
        raise ValueError(
            f"{path} needs to sign certificates, which a browser cannot do; run it on your own "
            "machine"
        )
    pack, name = packs.resolve_location(path)
    if not name:
        raise ValueError(f"{path} is a pack; choose one of its tasks")
    return [(pack, name)]


def choose_exam(path: str, minutes: int, seed: int, solved: list[str]) -> list[tuple[Pack, str]]:
    """Choose tasks by domain weight, as `kubelab practice --exam` does, but unsolved ones first."""
    if not 1 <= minutes <= MAX_EXAM_MINUTES:
        raise ValueError(f"an exam takes from 1 to {MAX_EXAM_MINUTES} minutes, got {minutes}")
    pack, _ = packs.resolve_location(path)
    for name in solved:
        if name.startswith(f"{path}/"):
            get_progress_store().get_entry(pack.name + name.removeprefix(path))["passed"] = True
    files = {n: file for n, file in pack.files.items() if f"{path}/{n}" not in CERTIFICATE_TASKS}
    pack = replace(pack, files=files)
    return selection.select_items(pack, seed, minutes, exam=True, prefers_unsolved=True)


def describe(task: TaskCommands) -> dict[str, Any]:
    """Return what the task panel shows. An exam reveals no checks, and no score until its end."""
    session = task.sitting
    item, entry = session.item, session.entry
    return {
        "title": item.title,
        "kind": item.kind,
        "area": item.area,
        "minutes": item.minutes,
        "text": item.text,
        "files": list(item.files),
        "options": {letter: option.says for letter, option in item.lettered.items()},
        "answer": session.stage.runner.answer,
        "hides_workbench": session.hides_workbench,
        "verdict": list(session.verdict),
        "lessons": [_describe_lesson(one) for one in item.notebooks] if session.verdict else [],
        "checks": [] if session.exam else [check.that for check in item.checks],
        "hints": [hint.text for hint in entry.list_shown_hints()],
        "has_more_hints": entry.has_more_hints,
        "solution": session.solution_text if entry.shown else "",
        "warning": task.solution_warning,
        "solved": not session.exam and entry.share == 1,
        "needs_cause": item.kind == INCIDENT
        and (session.exam or (0 < entry.share < 1 and not entry.missing)),
        "exam": _describe_exam(session) if session.exam else None,
    }


def _describe_lesson(lesson: str) -> dict[str, str]:
    """Return a lesson's name, and its address from the site's front page."""
    name = course.get_notebook_title(lesson)
    if lesson in course.MAIN_LESSONS:
        return {"name": lesson, "path": f"lessons/{lesson}/"}
    is_known = lesson in course.NOTEBOOK_FILES
    return {"name": name, "path": f"course/lab/index.html?path={name}" if is_known else "lessons/"}


def _describe_exam(session: PracticeSession) -> dict[str, Any]:
    exam: dict[str, Any] = {
        "position": session.at,
        "opened": [entry.begun for entry in session.entries],
    }
    if session.over:
        exam["results"] = [
            summarize_item(entry.name, entry.item)
            | {
                "share": entry.share,
                "reasons": session.explain_loss(entry),
                "lessons": [_describe_lesson(one) for one in session.list_lessons(entry)],
            }
            for entry in session.entries
        ]
    return exam


def describe_results(
    item: Item, results: Iterable[CheckResult], labels: Labels
) -> Iterator[dict[str, object]]:
    """Yield the goal that the task panel shows for each check, as soon as it has run."""
    so_far: list[CheckResult] = []
    for number, result in enumerate(results):
        so_far.append(result)
        goal = list_goals(item, so_far, labels, opens_forks=False)[number]
        yield {"passed": result.holds, **goal._asdict()}
