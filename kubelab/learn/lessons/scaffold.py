"""Create a lesson folder from the template, or from a lesson of the course."""

from __future__ import annotations

import json
import re
import unicodedata
from functools import partial
from pathlib import Path

from kubelab.learn import course_files, slides, units
from kubelab.learn.packs import course, lesson_file
from kubelab.learn.packs.labels import DEFAULT_LABELS
from kubelab.sim import storage

TEMPLATE = Path(__file__).with_name("template")
TEMPLATE_ID = "my-lesson"
NOTEBOOKS = course_files.SOURCE / "notebooks"
SUPPORTING_FILE = re.compile(r"\b(?:manifests|figures)/[\w.-]*\w")
COURSE_LINK = re.compile(r"(?<!!)\[([^\[\]]*)\]\([\w./-]+\.(?:ipynb|md)(?:#[^)]*)?\)")
# Matches `from PACKAGE.FILE import` and `from PACKAGE import FILE as ALIAS` within the course.
COURSE_IMPORT = re.compile(
    rf"from {re.escape(units.__name__)}(?:\.(nb\w+))?(?:\.(\w+) import| import (\w+)(?: as (\w+))?)"
)
# These fields, and retired questions, mean nothing in a copy.
BOOKKEEPING = re.compile(
    r"^ *(?:statements|misconceptions?|form|methods):.*\n|^  \w+:\n    retired: true\n(.+\n)*\n?",
    re.M,
)
ALL_LABELS = DEFAULT_LABELS | slides.DEFAULT_LABELS
LABELS_COMMENT = (
    "# The words in the widgets and on the slides. Translate them, but keep each {placeholder}.\n"
    "# A label that you delete is shown in English.\n"
)


def create_lesson(folder: Path, example: str | None = None) -> list[str]:
    """Write a working lesson, and return the names of its files. Raises ValueError or OSError."""
    if folder.exists() and (folder.is_file() or any(folder.glob("[!.]*"))):
        raise ValueError(f"{folder} already exists and is not empty; choose a new folder")
    name = re.sub(r"[^\w-]+", "-", unicodedata.normalize("NFC", folder.resolve().name)).strip("-")
    if not lesson_file.is_valid_id(name):
        name = f"lesson-{name}"
    if example is None:
        files = {key: text.replace(TEMPLATE_ID, name) for key, text in _read(TEMPLATE).items()}
    else:
        files = _copy_lesson(_find_number(example), name)
    files[f"{name}.ipynb"] = files.pop("lesson.ipynb")
    # With quotes, a translation can contain a colon or an apostrophe.
    labels = (f"  {key}: {json.dumps(v, ensure_ascii=False)}\n" for key, v in ALL_LABELS.items())
    files[lesson_file.NAME] += f"\n{LABELS_COMMENT}labels:\n{''.join(labels)}"
    for path, text in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        storage.write_file(folder / path, text)
    return sorted(files)


def _read(folder: Path) -> dict[str, str]:
    return {path.name: path.read_text("utf-8") for path in sorted(folder.glob("[!._]*.*"))}


def _find_number(example: str) -> str:
    numbers = list(course.NUMBERED_LESSONS)
    # The primer is 0, and the tour is 00.
    number = example if example in numbers else example.zfill(2)
    if not example or number not in numbers:
        raise ValueError(f"there is no lesson {example!r}; choose one of {', '.join(numbers)}")
    return number


def _copy_lesson(number: str, name: str) -> dict[str, str]:
    """Return the files of a built-in lesson, with IDs that leave the original's progress alone."""
    folder = course.list_lesson_folders().get(number)
    files = _read(folder) | _copy_code(folder) if folder else {}
    notebook = json.loads((NOTEBOOKS / course.NOTEBOOK_FILES[number]).read_text("utf-8"))
    rename = partial(_rename_ids, number, name)
    files = {file: rename(text) for file, text in files.items()}
    # The primer and the lesson with the incidents have no questions or exercises.
    title = json.dumps(notebook["cells"][0]["source"][0].strip("# \n"))
    empty = f'kind: Lesson\nformat: 1\nid: "{number}"\ntitle: {title}\nlanguage: en\n'
    settings = BOOKKEEPING.sub("", files.get(lesson_file.NAME, empty))
    files[lesson_file.NAME] = settings.replace(f'id: "{number}"', f"id: {name}")
    for cell in notebook["cells"]:
        source = rename("".join(cell["source"]))
        if cell["cell_type"] == "code":
            cell.update(outputs=[], execution_count=None)
        else:
            source = COURSE_LINK.sub(r"\1", source)
        cell["source"] = source.splitlines(keepends=True)
        cell["metadata"].pop("exercise", None)
        for path in SUPPORTING_FILE.findall(source):
            files |= _read_supporting_files(NOTEBOOKS / path)
    files["lesson.ipynb"] = json.dumps(notebook, indent=1, ensure_ascii=False) + "\n"
    return files


def _rename_ids(number: str, name: str, text: str) -> str:
    """Turn `07.a` into `NAME/a` and `07/pending` into `NAME/pending`, but leave other numbers."""
    text = re.sub(rf"(?<![\w.:/-]){number}(?:\.(?=[a-z]\b)|/(?=[a-z]))", f"{name}/", text)
    # An exercise's ID looks like a decimal number, so only its context identifies it.
    call = r'(?:check|hint|experiment)\("|start="|--experiment |--start '
    text = re.sub(rf"({call}){number}\.(?=\d\b)", rf"\g<1>{name}/", text)
    return re.sub(rf"(xercise |^#+ ){number}\.(?=\d\b)", r"\1", text, flags=re.M)


def _read_supporting_files(path: Path) -> dict[str, str]:
    """Read a manifest, a figure, or every file of a folder such as a Helm chart."""
    paths = [one for one in (path, *sorted(path.rglob("[!.]*"))) if one.is_file()]
    return {one.relative_to(NOTEBOOKS).as_posix(): one.read_text("utf-8") for one in paths}


def _copy_code(folder: Path) -> dict[str, str]:
    """Return a lesson's Python files, and those that they import from the rest of the course."""
    pending = {path.stem: path for path in sorted(folder.glob("[!._]*.py"))}

    def make_relative(match: re.Match[str]) -> str:
        package, stem = match[1] or "", match[2] or match[3]
        is_borrowed = package not in ("", folder.name)
        copy = f"{package.partition('_')[0]}_{stem}" if is_borrowed else stem
        pending[copy] = folder.parent / package / f"{stem}.py"
        if match[2]:
            return f"from .{copy} import"
        alias = match[4] or stem
        return f"from . import {copy}" + ("" if alias == copy else f" as {alias}")

    files: dict[str, str] = {}
    while pending:
        stem, path = pending.popitem()
        if f"{stem}.py" not in files:
            files[f"{stem}.py"] = COURSE_IMPORT.sub(make_relative, path.read_text("utf-8"))
    return files
