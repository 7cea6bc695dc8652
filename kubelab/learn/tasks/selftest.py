"""Self-test the items of a pack: `kubelab practice --test FOLDER`.

For each item and seed, the initial cluster must fail the checks, the solution must pass them when
it is typed, and every cheat must fail them. Exactly one of a question's options must be true.
Checks that never fail are reported, because they may not test anything.
"""

from __future__ import annotations

import shlex
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from kubelab.learn.packs import packs
from kubelab.learn.packs.items import QUESTION, Check, Pack
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.packs.playing import checks, folders, helm
from kubelab.learn.packs.playing.runner import CommandFailedError, Runner
from kubelab.learn.packs.playing.stage import SetupError, Stage, run_options
from kubelab.learn.packs.results.verdicts import CheckFailedError, truncate_value
from kubelab.learn.packs.session import PracticeSession
from kubelab.learn.tasks.session import TaskSession
from kubelab.sim.interface.escaping import escape_controls
from kubelab.sim.running.history import EventLimitReached
from kubelab.tools.terminal.command_text import split_commands

# The simulation speed while a pasted solution runs.
FASTER = 20.0


@dataclass
class SelfTestResult:
    """The result of self-testing one item."""

    id: str
    problems: list[str] = field(default_factory=list)
    # The indexes of the checks that failed at least once.
    failed: set[int] = field(default_factory=set)
    remarks: list[str] = field(default_factory=list)
    start: float = 0.0
    check: float = 0.0

    @property
    def holds(self) -> bool:
        """Whether the item has no problems."""
        return not self.problems

    def format_lines(self) -> Iterator[str]:
        """Yield the lines of the report."""
        times = f"start {self.start:.1f} s, checks {self.check:.1f} s" if self.start else ""
        yield escape_controls(f"{'✓' if self.holds else '✗'} {self.id:<32} {times}".rstrip())
        for text in (*self.problems, *self.remarks):
            yield from (f"    {line}" for line in escape_controls(text).splitlines())


def check_item(
    pack: Pack, name: str, seeds: int | Sequence[int] = 5, told: bool = False
) -> SelfTestResult:
    """Self-test an item with a count or list of seeds. `told` reports what caught each cheat."""
    report = SelfTestResult(f"{pack.name}/{name}")
    item = None
    for seed in range(seeds) if isinstance(seeds, int) else seeds:
        try:
            item = packs.load_item(pack, name, seed)
            if item.needs_helm and (reason := helm.explain_unavailable()):
                report.remarks.append(f"not tested, because {reason}")
                return report
            _run_seed(report, pack, name, seed, told)
        except PackError as error:
            # A parse error is the same for every seed.
            report.problems.append(str(error))
            break
        except SetupError as error:
            report.problems.append(f"seed {seed}: {error}")
        except CommandFailedError as error:
            remedy = "\n  If it should fail, begin its line with `!`." if error.done.status else ""
            report.problems.append(f"seed {seed}: {error}{remedy}")
    if item is not None:
        report.remarks += _describe_ignored_flags(item.checks)
    if item is not None and report.holds:
        idle = [c.that for number, c in enumerate(item.checks) if number not in report.failed]
        report.remarks += [
            f"this check never failed, so add a cheat that tests it: {that}" for that in idle
        ]
    return report


def _describe_ignored_flags(checks: Sequence[Check]) -> Iterator[str]:
    """Warn of a flag in `same`, which is read as constant text in the JSONPath."""
    rows = (row for check in checks if check.look.kind == "same" for row in check.look.what)
    for what, path in rows:
        if path.startswith("-"):
            yield (
                f"`same: {what} {path}` ignores its flag; give only an object, one namespace "
                "and a JSONPath, as in `service/web -n shop {.spec.clusterIP}`"
            )


def _run_seed(report: SelfTestResult, pack: Pack, name: str, seed: int, is_verbose: bool) -> None:
    # In Pyodide, process_time overflows and raises an error after 36 minutes.
    began = time.perf_counter()
    sitting = PracticeSession([(pack, name)], seed, in_workbench=True)
    stage, item, sitting.saves_progress = sitting.stage, sitting.item, False
    report.start = max(report.start, time.perf_counter() - began)
    if item.kind == QUESTION:
        began = time.perf_counter()
        true = stage.find_true_options()
        report.check = max(report.check, time.perf_counter() - began)
        if len(true) != 1:
            problem = f"options {' and '.join(true)} are true" if true else "no option is true"
            summary = f"seed {seed}: {problem}; exactly one must be true"
            report.problems.append("\n  ".join([summary, *_describe_options(stage)]))
        return
    began = time.perf_counter()
    untouched = stage.run_checks()
    report.check = max(report.check, time.perf_counter() - began)
    report.failed |= {number for number, result in enumerate(untouched) if not result.holds}
    if all(result.holds for result in untouched):
        report.problems.append(f"seed {seed}: every check passes before the task is solved")
    _try_solution(report, sitting)
    _try_alternatives(report, stage)
    for number, cheat in enumerate(item.cheats, 1):
        runner = _fork_for_script(stage)
        runner.run(cheat, strict=False)
        caught = _find_failing_check(report, stage, runner)
        if caught is None:
            shown = truncate_value(cheat.text.strip(), 200)
            report.problems.append(f"seed {seed}: a cheat passes every check:\n  {shown}")
        elif is_verbose:
            report.remarks.append(f"seed {seed}: cheat {number} is caught by: {caught.that}")


def _describe_options(stage: Stage) -> Iterator[str]:
    """Yield what the check of each false option saw, and then the question's evidence."""
    runner = stage.fork()
    runner.run(stage.item.broken)
    for letter, failure in run_options(runner, stage.before).items():
        if failure is not None:
            text = _describe_failure(stage.item.lettered[letter].when, failure)
            yield f"{letter}) {' '.join(text.split())}"
    for evidence in runner.evidence:
        yield f"$ {evidence.command}"
        yield from evidence.output.splitlines()


def _describe_failure(check: Check, failure: CheckFailedError) -> str:
    # Only the author is shown a pattern.
    wants = (f"{name}: {value}" for name, value in check.look.wants.items())
    wanted = failure.wanted or ", ".join(wants)
    return f"looked at {failure.looked_at} · saw {failure.saw} · wanted {wanted}"


def _fork_for_script(stage: Stage) -> Runner:
    """Return a runner on a fork, to which the solution's manifests have been applied."""
    runner = stage.fork()
    if stage.item.solution_files:
        folders.apply_manifests(runner, stage.item.solution_files)
    return runner


def _try_alternatives(report: SelfTestResult, stage: Stage) -> None:
    """Record a problem for each alternative solution that fails to run or to pass the checks."""
    for number, script in enumerate(stage.item.alternatives, 1):
        runner, name = _fork_for_script(stage), f"seed {stage.seed}: alternative {number}"
        try:
            runner.run(script)
        except CommandFailedError as error:
            report.problems.append(f"{name} stops at line {error.done.step.line}: {error}")
            continue
        report.problems += [
            f"{name} fails “{result.check.that}”\n  {result.failed}"
            for result in stage.run_checks(runner)
            if not result.holds
        ]


def _find_failing_check(report: SelfTestResult, stage: Stage, runner: Runner) -> Check | None:
    """Return a check that catches a cheat, or None.

    All checks that have never failed are run. The others are run only until one fails.
    """
    if runner.cluster.kubeconfig != stage.before.cluster.kubeconfig:
        # Such a cheat is tried with the task's contexts, and in two namespaces.
        results = checks.iter_checks(runner, stage.before, explains=False)
        failures = {number: one.check for number, one in enumerate(results) if not one.holds}
        report.failed.update(failures)
        return next(iter(failures.values()), None)
    later = checks.Forks(runner.cluster, stage.before)
    caught, known = None, set(report.failed)
    for number, check in sorted(enumerate(stage.item.checks), key=lambda row: row[0] in known):
        if caught is not None and number in known:
            break
        if later.run_check(check, runner) is not None:
            report.failed.add(number)
            caught = caught or check
    return caught


def check_in_shell(pack: Pack, name: str, seed: int = 0) -> SelfTestResult:
    """Test an item's solution as a learner would, by running it in a real shell."""
    from kubelab.learn.tasks.real_shell import Terminal

    report = SelfTestResult(f"{pack.name}/{name}")
    terminal = Terminal(PracticeSession([(pack, name)], seed), FASTER)
    try:
        item = terminal.sitting.item
        status, out = terminal.paste(item.solution.text)
        if status:
            last = "\n  ".join(out.strip().splitlines()[-4:])
            report.problems.append(f"the pasted solution exited with status {status}:\n  {last}")
        stage = terminal.sitting.stage
        with stage.cluster.lock:
            missing = [result for result in stage.run_checks() if not result.holds]
        report.problems += [f"the pasted solution fails “{one.check.that}”" for one in missing]
    finally:
        terminal.end()
    return report


def _try_solution(report: SelfTestResult, sitting: PracticeSession) -> None:
    stage, item = sitting.stage, sitting.item
    if not (item.solution.steps or item.solution_files):
        report.problems.append("the item has no `solution`, so it cannot be tested")
        return
    if item.needs_helm:
        # Only a real shell has Helm.
        _run_solution(report, stage)
        return
    runner, stage.runner = stage.runner, stage.fork()
    failure = _type_solution(TaskSession(sitting, in_workbench=True, is_kept=False))
    stage.runner, problem_count = runner, len(report.problems)
    if failure:
        # A script may use the pack's other files and every fault, which a learner cannot.
        _run_solution(report, stage)
        remark = f"the solution works as a script, but not when a learner types it: {failure}"
        if len(report.problems) == problem_count and remark not in report.remarks:
            report.remarks.append(remark)


def _type_solution(session: TaskSession) -> str:
    """Type the solution as a learner would, and return what went wrong, if anything."""
    item, journal = session.item, session.journal
    commands = [command for _, command, _ in split_commands(item.solution.text.splitlines())]
    if item.solution_files:
        session.folder.write({**dict.fromkeys(journal.read_manifests()), **item.solution_files})
        commands.insert(0, f"kubectl apply -f {item.manifests}/")
    journal.load_files()
    journal.runner.limit_events()
    try:
        for command in commands:
            if journal.perform("feed", command)[1]:
                return f"`{truncate_value(command, 100)}` fails. {journal.last_error}".strip()
    except (EventLimitReached, ValueError) as error:
        return str(error) or "it takes too many events"
    failed = [result.check.that for result in session.check() if not result.holds]
    return f"it fails “{failed[0]}”" if failed else ""


def _run_solution(report: SelfTestResult, stage: Stage) -> None:
    seed, item = stage.seed, stage.item
    runner = _fork_for_script(stage)
    try:
        runner.run(item.solution)
    except CommandFailedError as error:
        line = f"{error.done.step.line}: " if error.done.step.line else ""
        report.problems.append(f"seed {seed}: the solution stopped at line {line}{error}")
        return
    for result in stage.run_checks(runner):
        if result.failed is not None:
            report.problems.append(
                f"seed {seed}: the solution fails “{result.check.that}”\n"
                f"  {_describe_failure(result.check, result.failed)}\n"
                "  to investigate, run: kubelab practice "
                f"{shlex.quote(packs.get_item_argument(item))} --seed "
                f"{seed} "
                "--solved"
            )
