"""Generate answer sheets, assignments and slides for teachers."""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

from kubelab.learn.catalog import UnknownIdError
from kubelab.learn.decks import slides
from kubelab.learn.packs.lesson_choice import choose_lesson
from kubelab.learn.packs.packs import NotFoundError
from kubelab.learn.teacher import guide, teaching
from kubelab.sim.interface.plurals import format_count


def main(args: list[str] | None = None) -> int:
    """Run a command and return its exit code, which is 1 if a notebook or file is missing."""
    parser = argparse.ArgumentParser(prog="python -m kubelab.learn", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    sheet = commands.add_parser(
        "answers", help="print the correct answers for a notebook, for each seed"
    )
    sheet.add_argument("notebook", help="the number of the notebook, such as 07")
    sheet.add_argument("--seeds", type=int, default=3, help="the number of seeds (default 3)")
    graded = commands.add_parser(
        "assignment", help="convert a notebook into an nbgrader source notebook"
    )
    graded.add_argument("notebook", type=Path)
    graded.add_argument("target", type=Path)
    pages = commands.add_parser("guide", help="update the answer key and the teaching notes")
    pages.add_argument("notebooks", type=Path, help="the directory that contains the notebooks")
    pages.add_argument("pages", type=Path, help="the directory that contains the guide")
    decks = commands.add_parser("slides", help="write slides for a lesson, or for all lessons")
    decks.add_argument("source", type=Path, nargs="+", help="notebooks, or their directory")
    decks.add_argument("target", type=Path, help="the directory to write the slides to")
    options = parser.parse_args(args)
    try:
        if options.command == "answers":
            _print_answers(options.notebook, options.seeds)
        elif options.command == "guide":
            count = guide.write_pages(options.pages)
            sys.stdout.write(f"{options.pages}: {count} questions\n")
        elif options.command == "slides":
            _write_slides(options.source, options.target)
        else:
            count = teaching.write_assignment(options.notebook, options.target)
            sys.stdout.write(f"{options.target}: {count} exercises to grade\n")
    except (UnknownIdError, NotFoundError, OSError, ValueError) as error:
        sys.stderr.write(f"error: {error}\n")
        return 1
    return 0


def _print_answers(name: str, seeds: int) -> None:
    lesson = choose_lesson(name)
    if not lesson.id.isdecimal():
        raise ValueError(f"the answers of {name} are in its plan; run `kubelab lesson plan {name}`")
    sys.stderr.write(lesson.notice and f"{lesson.notice}\n")
    sys.stdout.write(teaching.format_answers(lesson.id, seeds) + "\n")


def _write_slides(sources: list[Path], target: Path) -> None:
    if target.is_file():
        raise ValueError(
            f"{target} is a file; the last argument must be a directory for the slides"
        )
    for source in sources:
        count = slides.write_decks(source, target)
        written = target if source.is_dir() else target / f"{source.stem}.html"
        sys.stdout.write(f"{written}: {format_count(count, 'deck')} of slides\n")


if __name__ == "__main__":
    sys.exit(main())
