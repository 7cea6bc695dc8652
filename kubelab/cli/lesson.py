"""`kubelab lesson`: create and test a lesson folder, and prepare any lesson for a class."""

from __future__ import annotations

import argparse
import shlex
import sys
from pathlib import Path
from typing import TYPE_CHECKING

from kubelab.cli import details

if TYPE_CHECKING:
    from kubelab.learn.packs.lesson_choice import Choice
    from kubelab.learn.packs.loading.lesson_file import LessonFile

MAX_SEEDS = 100


def add_commands(commands: argparse._SubParsersAction[argparse.ArgumentParser]) -> None:
    """Add `lesson` and its subcommands to the command line."""
    parser = commands.add_parser("lesson")
    parser.set_defaults(run=_run)
    actions = parser.add_subparsers(dest="action", required=True)
    new = actions.add_parser("new", help="create a working lesson to edit")
    test = actions.add_parser("test", help="run a lesson's notebook, solutions and cheats")
    slides = actions.add_parser("slides", help="run a lesson and write its slides as one page")
    plan = actions.add_parser("plan", help="run a lesson and write a one-page plan for teaching it")
    handout = actions.add_parser("handout", help="write a student's copy, without the solutions")
    details.add_details(actions, "lesson")
    for action in (new, test):
        action.add_argument("folder", type=Path, metavar="FOLDER", help="the lesson's folder")
    for action in (slides, plan, handout):
        action.add_argument(
            "lesson",
            metavar="LESSON",
            help="an ID such as scheduler or 07, a notebook, or the folder of your own lesson",
        )
    handout.add_argument("folder", type=Path, metavar="FOLDER", help="a new folder for the copy")
    new.add_argument(
        "--from",
        dest="example",
        metavar="LESSON",
        help="copy a lesson of the course, such as scheduler or 07",
    )
    test.add_argument("--seeds", type=int, default=3, help="the number of seeds (default: 3)")
    for name, action in (("slides", slides), ("plan", plan)):
        default = f"LESSON-{name}.html, or {name}.html in your own lesson's folder"
        action.add_argument(
            "-o", "--output", type=Path, help=f"the file to write (default: {default})"
        )


def _run(arguments: argparse.Namespace) -> int:
    from kubelab.sim.interface.escaping import escape_controls

    actions = {"new": _create, "test": _test, "handout": _write_handout}
    try:
        return actions.get(arguments.action, _write_page)(arguments)
    except BrokenPipeError:
        raise
    except OSError as error:
        problem = f"{error.filename}: {error.strerror}" if error.filename else str(error)
    except (LookupError, ValueError) as error:
        problem = str(error)
    sys.stderr.write(escape_controls(f"error: {problem}\n"))
    return 1


def _read_lesson(folder: Path) -> LessonFile:
    from kubelab.learn.packs.loading.lesson_file import NAME, read_lesson_file

    lesson = read_lesson_file(folder.parent if folder.is_file() else folder)
    if lesson is None:
        raise ValueError(
            f"{folder} is not a folder with a {NAME} of `kind: Lesson`; "
            "create one with `kubelab lesson new FOLDER`"
        )
    return lesson


def _choose(name: str) -> Choice:
    from kubelab.learn.packs.lesson_choice import choose_lesson

    choice = choose_lesson(name)
    sys.stderr.write(choice.notice and f"{choice.notice}\n")
    return choice


def _find_notebook(name: str) -> tuple[Path, LessonFile | None]:
    """Return the notebook that an argument names, and its lesson's settings if it has any."""
    from kubelab.api.formats.manifests import decode_text
    from kubelab.learn.packs import course
    from kubelab.learn.packs.loading.lesson_file import read_lesson_file

    path = Path(name)
    own = read_lesson_file(path.parent if path.is_file() else path)
    if path.suffix == ".ipynb" and path.is_file():
        if own or course.is_namesake(path.name, decode_text(path.read_bytes())):
            return path, own
        key = course.find_lesson_id(path.name)
        folder = course.list_lesson_folders().get(key, course.CORE_FOLDER / key)
        return path, read_lesson_file(folder)
    if own:
        return own.find_notebook(), own
    choice = _choose(name)
    return choice.find_notebook(), read_lesson_file(choice.folder) if choice.folder else None


def _create(arguments: argparse.Namespace) -> int:
    from kubelab.learn.lessons.scaffold import create_lesson

    if arguments.example is not None:
        _choose(arguments.example)
    names = create_lesson(arguments.folder, arguments.example)
    folder = shlex.quote(str(arguments.folder))
    sys.stdout.write("".join(f"{arguments.folder / name}\n" for name in names))
    sys.stdout.write(f"\nEdit it:  jupyter lab {folder}\nTest it:  kubelab lesson test {folder}\n")
    return 0


def _test(arguments: argparse.Namespace) -> int:
    from kubelab.learn.grading.rehearsal import Rehearsal
    from kubelab.sim.interface.plurals import format_count

    if not 1 <= arguments.seeds <= MAX_SEEDS:
        raise ValueError(f"--seeds must be from 1 to {MAX_SEEDS}, got {arguments.seeds}")
    count = 0
    for result in Rehearsal(_read_lesson(arguments.folder), arguments.seeds).iter_results():
        count += len(result.problems)
        sys.stdout.write("".join(f"{line}\n" for line in result.format_lines()))
        sys.stdout.flush()
    sys.stdout.write(f"Found {format_count(count, 'problem') if count else 'no problems'}.\n")
    return int(count > 0)


def _write_handout(arguments: argparse.Namespace) -> int:
    from kubelab.learn.lessons import handout

    notebook, _ = _find_notebook(arguments.lesson)
    files = handout.read_lesson(notebook)
    names = handout.write_folder(arguments.folder, files)
    for name in handout.list_left_out(notebook, files):
        sys.stderr.write(
            f"warning: {name} was left out, because it is outside the notebook's folder. "
            "If students need it, move it next to the notebook.\n"
        )
    sys.stdout.write("".join(f"{arguments.folder / name}\n" for name in names))
    sys.stdout.write(f"\nGive your students the whole folder {arguments.folder}.\n")
    sys.stdout.write(
        "They open its notebook in JupyterLab, where `report()` has a Hand in button.\n"
        "Share only a folder that has not been worked in, as Start over keeps passes and files.\n"
        "After a trial, write the handout again, into a new folder.\n"
    )
    return 0


def _write_page(arguments: argparse.Namespace) -> int:
    from kubelab.learn.decks import slides
    from kubelab.sim.host import storage

    notebook, lesson = _find_notebook(arguments.lesson)
    default = Path(f"{Path(arguments.lesson).stem}-{arguments.action}.html")
    if lesson and lesson.folder == notebook.resolve().parent:
        default = lesson.folder / f"{arguments.action}.html"
    target = arguments.output or default
    if target.suffix.lower() not in (".html", ".htm"):
        raise ValueError(f"--output must name an .html file, got {target}")
    page = slides.build_pages(notebook, lesson)[arguments.action]
    target.parent.mkdir(parents=True, exist_ok=True)
    storage.save_file(target, page)
    sys.stdout.write(f"Wrote {target}. Open it in a browser.\n")
    return 0
