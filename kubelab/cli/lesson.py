"""`kubelab lesson`: create a lesson folder, test it and build its slides."""

from __future__ import annotations

import argparse
import shlex
import sys
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from kubelab.learn.packs.lesson_file import LessonFile

MAX_SEEDS = 100


def add_commands(commands: argparse._SubParsersAction[argparse.ArgumentParser]) -> None:
    """Add `lesson` and its subcommands to the command line."""
    parser = commands.add_parser("lesson", help="write a lesson of your own")
    parser.set_defaults(run=_run)
    actions = parser.add_subparsers(dest="action", required=True)
    new = actions.add_parser("new", help="create a working lesson to edit")
    test = actions.add_parser("test", help="run a lesson's notebook, solutions and cheats")
    slides = actions.add_parser("slides", help="run a lesson and write its slides as one page")
    for action in (new, test, slides):
        action.add_argument("folder", type=Path, metavar="FOLDER", help="the lesson's folder")
    new.add_argument(
        "--from",
        dest="example",
        metavar="NUMBER",
        help="copy a lesson of the course, such as 07",
    )
    test.add_argument("--seeds", type=int, default=3, help="the number of seeds (default: 3)")
    slides.add_argument(
        "-o", "--output", type=Path, help="the file to write (default: FOLDER/slides.html)"
    )


def _run(arguments: argparse.Namespace) -> int:
    from kubelab.learn.packs.rendering import escape_controls

    try:
        return {"new": _create, "test": _test, "slides": _write_slides}[arguments.action](arguments)
    except BrokenPipeError:
        raise
    except OSError as error:
        problem = f"{error.filename or arguments.folder}: {error.strerror or error}"
    except ValueError as error:
        problem = str(error)
    sys.stderr.write(escape_controls(f"error: {problem}\n"))
    return 1


def _read_lesson(folder: Path) -> LessonFile:
    from kubelab.learn.packs.lesson_file import NAME, read_lesson_file

    lesson = read_lesson_file(folder.parent if folder.is_file() else folder)
    if lesson is None:
        raise ValueError(
            f"{folder} is not a folder with a {NAME} of `kind: Lesson`; "
            "create one with `kubelab lesson new FOLDER`"
        )
    return lesson


def _create(arguments: argparse.Namespace) -> int:
    from kubelab.learn.lessons.scaffold import create_lesson

    names = create_lesson(arguments.folder, arguments.example)
    folder = shlex.quote(str(arguments.folder))
    sys.stdout.write("".join(f"{arguments.folder / name}\n" for name in names))
    sys.stdout.write(f"\nEdit it:  jupyter lab {folder}\nTest it:  kubelab lesson test {folder}\n")
    return 0


def _test(arguments: argparse.Namespace) -> int:
    from kubelab.learn.grading.rehearsal import Rehearsal
    from kubelab.sim.plurals import format_count

    if not 1 <= arguments.seeds <= MAX_SEEDS:
        raise ValueError(f"--seeds must be from 1 to {MAX_SEEDS}, got {arguments.seeds}")
    count = 0
    for result in Rehearsal(_read_lesson(arguments.folder), arguments.seeds).iter_results():
        count += len(result.problems)
        sys.stdout.write("".join(f"{line}\n" for line in result.format_lines()))
        sys.stdout.flush()
    sys.stdout.write(f"Found {format_count(count, 'problem') if count else 'no problems'}.\n")
    return int(count > 0)


def _write_slides(arguments: argparse.Namespace) -> int:
    from kubelab.learn import slides
    from kubelab.learn.lessons.loading import load_lesson
    from kubelab.learn.packs.packs import list_ids
    from kubelab.sim import storage

    lesson = _read_lesson(arguments.folder)
    target = arguments.output or lesson.folder / "slides.html"
    if target.suffix.lower() not in (".html", ".htm"):
        raise ValueError(f"--output must name an .html file, got {target}")
    # An error in one of the lesson's files would otherwise end up on a slide.
    load_lesson(lesson.folder)
    list_ids(lesson)
    page = slides.build_deck(lesson.find_notebook(), labels=lesson.labels, language=lesson.language)
    target.parent.mkdir(parents=True, exist_ok=True)
    storage.save_file(target, page)
    sys.stdout.write(f"Wrote {target}. Open it in a browser.\n")
    return 0
