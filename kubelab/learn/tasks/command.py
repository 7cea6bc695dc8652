"""The command line of `kubelab practice`."""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
from collections.abc import Sequence

from kubelab.learn.packs import packs
from kubelab.learn.packs.loading import sources
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.packs.playing.stage import SetupError
from kubelab.learn.packs.results.progress import keep_progress
from kubelab.learn.packs.selection import select_items
from kubelab.learn.packs.session import PracticeSession
from kubelab.learn.tasks import shells
from kubelab.sim.interface.escaping import escape_controls
from kubelab.tools.serve import signals
from kubelab.tools.serve.clock import wall_clock

MAX_JOBS = 64
MAX_SEEDS = 10_000
NO_ITEMS = "no items found; an item is a YAML file with `kind: Task` and a `title`"
NEEDS_UNIX = (
    "error: this command needs a Unix shell. On Windows, run it in WSL, or use "
    "kubelab.learn.practice() in a notebook.\n"
)
DETAILS = """\
How to open a pack:

- A folder or a zip file: `kubelab practice week3`,
  `kubelab practice week3.zip`.
- The URL of a zip file or of a single task:
  `kubelab practice https://example.org/week3.zip`.
- A folder, task or release in a public GitHub repository: `kubelab practice
  https://github.com/OWNER/REPOSITORY/tree/main/week3`.
- A Python package that contains the folder: `kubelab practice week3`, if the
  package declares the entry point `week3 = "my_package.week3"` in the group
  `kubelab.packs`.

`practice(…)` accepts the same names. To select one task from a zip file, use
`week3.zip/refused` or `https://example.org/week3.zip#refused`.

An `--exam` has no hints, and scores each task's final state after the last
`next`, or when time is up. In timed sessions and exams, the seed alone selects
the tasks, without the questions of `cka/` and `ckad/` domains.

In a task, `check` exits with status 1 unless the task is solved, and `hint`
exits with status 1 when no hint is left. If you have not passed yet, the first
`solution` only warns that it costs the points, and exits with status 1. In
`kubelab practice`, a script or piped input gets the solution without that
warning. In a notebook, a single command line, such as a loop, can run these
three commands at most 10 times.

`--test` runs every item with five seeds, and exits with a nonzero status
unless:

- The starting cluster can be built, and at least one check fails on it.
- Every command of the `solution` succeeds, and all checks pass afterward.
- The same is true for each of the `alternatives`, which are other correct
  solutions.
- Each of the `cheats`, which are incorrect solutions, fails at least one
  check.
- Exactly one option of a question is true.

It also types the `solution` into the learner's terminal, and adds a remark if
it fails only there. It lists checks that never failed, because they may test
nothing. With `--real`, the solutions are pasted into a real shell and run with
the kubectl that is installed there.
"""


def build_parser() -> argparse.ArgumentParser:
    """Build the argument parser for `kubelab practice`."""
    parser = argparse.ArgumentParser(
        prog="kubelab practice",
        description=(
            "Solve Kubernetes tasks in your own shell and have them graded on a simulated\ncluster."
        ),
        epilog=DETAILS,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument(
        "what",
        nargs="*",
        metavar="PACK",
        help=(
            "a pack (cka), a single task (cka/refused), or a folder, archive or URL; omit it to "
            "list the packs"
        ),
    )
    parser.add_argument(
        "--minutes",
        type=_parse_positive_int,
        default=0,
        help="choose tasks for this many minutes and show a timer",
    )
    parser.add_argument(
        "--exam", action="store_true", help="disable hints and show results only at the end"
    )
    parser.add_argument(
        "--domain", default="", help="only choose tasks from this domain, such as networking"
    )
    parser.add_argument("--seed", type=int, help="random seed; reuse one to repeat the same tasks")
    parser.add_argument(
        "--solved",
        action="store_true",
        help="start with the solution already applied (for pack authors)",
    )
    parser.add_argument(
        "--test", action="store_true", help="test every item and its solution (for pack authors)"
    )
    parser.add_argument(
        "--seeds",
        type=_parse_positive_int,
        default=5,
        help="with --test, the number of seeds to try (default: 5)",
    )
    parser.add_argument(
        "--jobs",
        type=_parse_positive_int,
        default=1,
        help="with --test, the number of parallel processes (default: 1)",
    )
    parser.add_argument(
        "--real",
        action="store_true",
        help=(
            "with --test, run the solutions in a real shell with no sandbox; only use it on packs "
            "that you trust"
        ),
    )
    parser.add_argument(
        "--verbose", action="store_true", help="with --test, show which check caught each cheat"
    )
    return parser


def main(argv: Sequence[str]) -> int:
    """Run the command and return its exit status."""
    options = build_parser()
    arguments = options.parse_args(argv)
    if arguments.jobs > MAX_JOBS or arguments.seeds > MAX_SEEDS:
        options.error(f"--jobs is limited to {MAX_JOBS} and --seeds to {MAX_SEEDS:,}")
    if arguments.real and any(map(sources.is_url_or_archive, arguments.what)):
        options.error(
            "--real runs solutions with no sandbox, so it does not accept URLs or archives; "
            "unpack the pack and read it first"
        )
    try:
        return _run_tests(arguments) if arguments.test else _run_practice(arguments)
    except (PackError, SetupError, packs.NotFoundError) as error:
        sys.stderr.write(escape_controls(f"error: {error}\n"))
        return 1


def _parse_positive_int(text: str) -> int:
    if not text.isdecimal() or not int(text):
        raise argparse.ArgumentTypeError(f"expected a positive integer, got {text!r}")
    return int(text)


def _run_practice(arguments: argparse.Namespace) -> int:
    """Open the learner's shell on one task or a sequence of tasks."""
    if not arguments.what:
        sys.stdout.write(_format_pack_list())
        return 0
    if os.name != "posix":
        sys.stderr.write(NEEDS_UNIX)
        return 1
    from kubelab.learn.tasks.real_shell import KEYBOARD_SIGNALS, TERMINATION_SIGNALS, Terminal

    keep_progress()
    places = [packs.resolve_location(what) for what in arguments.what]
    alone = len(places) == 1 and places[0][1]
    seed = arguments.seed
    if seed is None:
        seed = 0 if alone else int(wall_clock().timestamp())
    chosen = []
    for pack, name in places:
        selected = (
            [(pack, name)]
            if name
            else select_items(pack, seed, arguments.minutes, arguments.domain, exam=arguments.exam)
        )
        chosen += selected
    if not chosen:
        raise packs.NotFoundError(NO_ITEMS)
    # Nothing is written while the cluster starts, so a signal can safely end the process.
    sitting = PracticeSession(
        chosen, seed, exam=arguments.exam, minutes=arguments.minutes, clock=wall_clock
    )
    if not alone:
        is_sample = arguments.minutes and not all(name for _, name in places)
        others = ". For others, use another seed or none." if is_sample else ""
        sitting.closing_note = f"To repeat these tasks, use --seed {seed}{others}"
    if arguments.solved:
        sitting.stage.runner.run(sitting.item.solution, strict=False)
    received = signals.collect_signals(*KEYBOARD_SIGNALS, *TERMINATION_SIGNALS)
    terminal = Terminal(sitting)
    try:
        if received:
            return 128 + received[0]
        terminal.run(received)
        kept = terminal.keep_files()
        summary = f"\n{sitting.finish().plain()}\n"
        summary += f"Your files are kept in {kept}\n" if kept else ""
        try:
            sys.stdout.write(summary)
            sys.stdout.flush()
        except OSError:
            # The terminal is gone. Stop Python from flushing to it at exit.
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 0
    finally:
        terminal.end()


def _format_pack_list() -> str:
    """List the available packs, with example commands."""
    lines = ["Practice packs:"]
    for name in packs.list_pack_names():
        pack = packs.load_pack(name)
        lines.append(f"  {name:<8} {pack.title}, {len(pack.files)} tasks and questions")
    lines += [
        "",
        "kubelab practice cka               all tasks, ordered by the exam's domain weights",
        "kubelab practice cka --minutes 30  a timed 30-minute session",
        "kubelab practice cka/refused       a single task",
        "",
    ]
    return escape_controls("\n".join(lines))


def _run_tests(arguments: argparse.Namespace) -> int:
    """Self-test items and report their problems."""
    from kubelab.learn.packs.items import QUESTION
    from kubelab.learn.tasks.selftest import check_in_shell, check_item

    items = []
    for what in arguments.what or packs.list_pack_names():
        pack, name = packs.resolve_location(what)
        items += [(pack, one) for one in ([name] if name else pack.files)]
    if not items:
        raise packs.NotFoundError(NO_ITEMS)
    if arguments.real and os.name != "posix":
        sys.stderr.write(NEEDS_UNIX)
        return 1
    if arguments.jobs > 1 and len(items) > 1:
        return _run_tests_in_parallel(arguments, [str(pack.files[name]) for pack, name in items])
    bad = 0
    for pack, name in items:
        if arguments.real and packs.load_item(pack, name).kind != QUESTION:
            result = check_in_shell(pack, name)
        else:
            result = check_item(pack, name, arguments.seeds, arguments.verbose)
        bad += not result.holds
        sys.stdout.write("\n".join(result.format_lines()) + "\n")
        sys.stdout.flush()
    sys.stdout.write(f"{len(items) - bad} of {len(items)} passed\n")
    return 1 if bad else 0


def _run_tests_in_parallel(arguments: argparse.Namespace, files: list[str]) -> int:
    """Run the self-test in several processes, dividing the items among them."""
    parts = [files[number :: arguments.jobs] for number in range(arguments.jobs)]
    command = [*shells.build_kubelab_command(), "practice", "--test", "--seeds"]
    more = [
        str(arguments.seeds),
        *(["--verbose"] if arguments.verbose else []),
        *(["--real"] if arguments.real else []),
    ]
    children = [
        subprocess.Popen(
            [*command, *more, *part],
            stdout=subprocess.PIPE,
            encoding="utf-8",
            env={**os.environ, "PYTHONIOENCODING": "utf-8"},
        )
        for part in parts
        if part
    ]
    good = 0
    for child in children:
        assert child.stdout is not None
        last = ""
        for line in child.stdout:
            sys.stdout.write(last)
            sys.stdout.flush()
            last = line
        good += int(last.partition(" ")[0]) if last.endswith("passed\n") else 0
    status = [child.wait() for child in children]
    sys.stdout.write(f"{good} of {len(files)} passed\n")
    return 1 if any(status) else 0
