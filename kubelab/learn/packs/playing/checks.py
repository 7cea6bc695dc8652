"""Run the checks of a task against a cluster.

Each check runs on its own fork, so the learner's cluster never changes. The simulation first
advances a little, which gives the learner's last command time to take effect. A check that does not
pass raises `CheckFailedError` with what it examined, what it found and what it expected.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import takewhile
from typing import TYPE_CHECKING, Any

from kubelab.api import references
from kubelab.api.errors import ApiError
from kubelab.api.formats import jsonpath
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import get, name_of, uid_of
from kubelab.api.regexp.machine import compile_regexp
from kubelab.cluster.changes import NOISY_PREFIXES
from kubelab.cluster.cluster import Cluster
from kubelab.explain.checkup.loads import iter_failing_targets
from kubelab.explain.health.problems import Problems
from kubelab.explain.sentences import to_upper
from kubelab.explain.traffic.probes import Client, Probe
from kubelab.learn.packs.hooks import grading_hook
from kubelab.learn.packs.items import (
    QUESTION,
    TASK,
    Check,
    CheckSpec,
    Report,
    Script,
    ScriptCommand,
)
from kubelab.learn.packs.loading import probes
from kubelab.learn.packs.playing import (
    access,
    changes,
    deletions,
    drift,
    file_advice,
    folders,
    loads,
    namespaces,
    observations,
    obstacles,
    requests,
    responses,
)
from kubelab.learn.packs.playing.observations import format_namespace
from kubelab.learn.packs.playing.runner import CommandFailedError, Runner
from kubelab.learn.packs.results.verdicts import (
    CheckFailedError,
    Finding,
    build_failure,
    fork_cluster,
    require,
    truncate_value,
)
from kubelab.network import podclient
from kubelab.network.podclient import OUTSIDE
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.kernel import SECOND, Event, World
from kubelab.sim.links import is_user_client
from kubelab.sim.records import internal_errors
from kubelab.sim.records.reasons import Subject
from kubelab.sim.running.history import EventLimitReached
from kubelab.views.core.controls.pauses import TYPING_SECONDS

if TYPE_CHECKING:
    from kubelab.cluster.cluster import Cluster

# How long the simulation advances before the checks run.
SETTLE_SECONDS = 30
MAX_TRIALS = 10
UNDO = "Bring it back, or type `again` to start over."
START_OVER = "Press Start over, which keeps your files, and then Apply."
EMPTY_NAMESPACE = "kubelab-empty"
# A longer response, such as a web page, would crowd out the setting that explains it.
MAX_EFFECT_LENGTH = 50
# How often a check with `for` is repeated while no object changes.
MAX_TIMED_ROUNDS, MAX_ROUND_SECONDS = 120, 20
RETRY_SECONDS = 0.5
# With `for`, these are checked only at the end, because they cover the whole time or ignore it.
CUMULATIVE_KINDS = ("always_ready", "answer", "not_forced", "rebuild", "result")
FAILURES = {
    "refused": "a refused connection",
    "timeout": "a timeout",
    "unknown": "a failed DNS lookup",
}
# A Go template words what a check saw, so the learner gets its output, and the command without it.
_TEMPLATE = re.compile(r" -o go-template='[^']*'")
_EXEC = re.compile(r"exec (?:-n (\S+) )?(\w\S*) (?:-n (\S+) )?-- ")
# An age in kubectl's output, which is higher on a check's fork even if nothing has happened.
_AGE = re.compile(r"\b(?:\d+[smhdy])+\b")
_READS_LIMIT = re.compile(r"\.(?:spec|hard)\b")
_EXIT_NOTICE = re.compile(r"command terminated with exit code \d+$")


class CheckCrashedError(CheckFailedError):
    """The failure of a check during which kubelab has failed to simulate a program."""


@dataclass
class InitialState:
    """The cluster as it was at the start of the task."""

    cluster: Any
    _things: dict[Any, Any] | None = None
    # The checks that have run on this cluster, each with whether it held.
    outcomes: list[tuple[Check, bool]] = field(default_factory=list)
    # The latest files and answer that have failed on a copy of it, which need no second trial.
    failed_work: object = None

    @property
    def moment(self) -> Any:
        """Return a snapshot of the cluster's objects."""
        return self.cluster.moment()

    @property
    def things(self) -> dict[Any, Any]:
        """Return the user-managed objects, which `only` compares against."""
        if self._things is None:
            self._things = changes.get_tracked_objects(self.moment)
        return self._things

    @cached_property
    def is_healthy(self) -> bool:
        """Whether the task began without a problem, whose cause the learner might have to find."""
        problems = Problems(self.cluster, reveals=True)
        has_fault = problems.faults or problems.failed_settings
        return not (has_fault or problems.list_all() or any(iter_failing_targets(problems)))


@dataclass(frozen=True)
class CheckResult:
    """The result of one check. `failed` is None if the check passed."""

    check: Check
    failed: CheckFailedError | None = None
    # Whether the task passes only in the namespace to which the learner has switched.
    is_in_learners_namespace: bool = False

    @property
    def holds(self) -> bool:
        """Return whether the check passed."""
        return self.failed is None

    @property
    def hinted_check(self) -> Check:
        """The check for Hint. What it is known to lack replaces its author's hint."""
        if self.failed is None or not self.failed.finding.loss:
            return self.check
        loss = to_upper(self.failed.finding.loss)
        return replace(self.check, hint=f"{loss}, but this goal needs it. {UNDO}")

    def open_fork(self) -> Cluster:
        """Return a copy of the fork on which the check failed, for a goal that offers one."""
        assert self.failed is not None and self.failed.finding.fork is not None
        fork = self.failed.finding.fork.fork()
        fork.history.end = float("inf")
        return fork


class Forks:
    """The learner's cluster where the checks begin, with and without the learner's own loads."""

    def __init__(self, cluster: Cluster, before: InitialState) -> None:
        self._cluster: Cluster = fork_cluster(cluster)
        self._before = before
        self._has_loads = bool(loads.list_changed(cluster, before.cluster))

    @cached_property
    def _with_loads(self) -> Cluster:
        fork = self._cluster.fork() if self._has_loads else self._cluster
        fork.run(SETTLE_SECONDS)
        return fork

    @cached_property
    def _without_loads(self) -> Cluster:
        if not self._has_loads:
            return self._with_loads
        fork = self._cluster.fork()
        loads.reset_loads(fork, self._before.cluster)
        fork.run(SETTLE_SECONDS)
        return fork

    def get_world(self) -> World:
        """Return the world in which the checks begin."""
        return self._with_loads.world

    def run_check(self, check: Check, runner: Runner) -> CheckFailedError | None:
        """Run one check, and return its failure or None."""
        before = self._before
        if loads.has_own_load(check, before.cluster):
            return run_check(self._without_loads, check, runner, before)
        # A task may ask for a load, but one that it has not asked for must not fail it.
        error = run_check(self._with_loads, check, runner, before)
        if error and self._has_loads and not run_check(self._without_loads, check, runner, before):
            return None
        return error


def run_checks(runner: Runner, before: InitialState) -> list[CheckResult]:
    """Run all checks of the runner's item, without changing the runner's cluster."""
    return list(iter_checks(runner, before))


def iter_checks(
    runner: Runner, before: InitialState, *, explains: bool = True
) -> Iterator[CheckResult]:
    """Run the checks one at a time, so that the caller can stop at the first failure.

    They run in the namespace with which the task started. If the learner has switched to another
    one, the task also passes if the work is there (see `_holds_in_learners_namespace`).

    With `explains`, that failure's command shows the same to the learner, or else it has a fork.
    """
    later = Forks(runner.cluster, before)
    runner, learners = runner.pin_kubeconfig(before.cluster), runner
    has_failed = False
    for number, check in enumerate(runner.item.checks):
        if has_failed and check.look.kind == "rebuild":
            # This goal needs the others. `leftovers.py` tells whether the files are right.
            saw = "an unmet check above, so it has not tried this yet"
            finding = Finding(saw, condition=check.that)
            yield CheckResult(check, build_failure(check.that, saw, "no unmet check", finding))
            continue
        # Only the first failure is shown, so the reports of later ones would be wasted.
        trial = replace(check, reports=()) if has_failed else check
        error = later.run_check(trial, runner)
        if isinstance(error, CheckCrashedError):
            # What the check has seen says nothing about the learner's work.
            has_failed = True
            yield CheckResult(check, error)
            continue
        is_first_failure = error is not None and not has_failed
        if is_first_failure and _holds_in_learners_namespace(later, learners, before):
            for other in runner.item.checks[number:]:
                yield CheckResult(other, is_in_learners_namespace=True)
            return
        if error is not None and is_first_failure and not runner.item.has_only_terminal:
            error.finding = _find_deletion(error.finding, check, runner, before)
        if error is not None and runner.item.has_only_terminal:
            # What a check has seen, and even where it has looked, can point to the cause.
            error.finding = Finding(condition=check.that)
        elif error is not None and explains and not has_failed:
            fork = error.finding.fork
            finding = _choose_finding(error.finding, check, runner, before)
            error.finding = observations.describe_new_pods(finding, fork, runner.cluster)
            error.finding = _adapt_to_namespace(error, check, runner, before)
            if error.finding.loss and not (error.finding.advice or error.finding.cause):
                advice = START_OVER if runner.item.manifests else UNDO
                error.finding = error.finding._replace(advice=advice)
        if error is not None:
            _add_internal_errors(error, later.get_world())
        has_failed |= error is not None
        yield CheckResult(check, error)


def _find_deletion(seen: Finding, check: Check, runner: Runner, before: InitialState) -> Finding:
    """Replace a finding if the check passes once an object that the learner has deleted is back."""

    def passes(cluster: Cluster) -> bool:
        return not Forks(cluster, before).run_check(replace(check, reports=()), runner)

    # A grader needs only the result, and a new cluster has all objects of the start.
    if seen.loss or grading_hook.get() or check.look.kind == "rebuild":
        return seen
    loss = deletions.describe_needed(runner, before.moment, passes)
    return Finding(f"that {loss}", condition=check.that, loss=loss) if loss else seen


def _add_internal_errors(error: CheckFailedError, world: World) -> None:
    """Tell the learner and the grader of kubelab's own faults, on which a failure may depend."""
    internal_errors.announce(world.internal_errors)
    if recent := internal_errors.list_recent(world.internal_errors, world.now):
        # Any other cause may be no more than a consequence of this one.
        error.finding = error.finding._replace(cause=f"{recent[-1].located_cause}.", advice="")


def _holds_in_learners_namespace(forks: Forks, runner: Runner, before: InitialState) -> bool:
    """Check whether the learner has built what the task asks for in a namespace of their choice."""
    if not namespaces.has_switched(runner.cluster, before.cluster):
        return False
    pinned = runner.pin_kubeconfig(before.cluster)
    moved = runner.pin_kubeconfig(before.cluster, follows_learner=True)
    trials = [replace(check, reports=()) for check in runner.item.checks]
    if any(forks.run_check(trial, moved) for trial in trials):
        return False
    unmet = (trial for trial in trials if forks.run_check(trial, pinned))
    return all(_can_move(trial, moved, before) for trial in unmet)


def _can_move(check: Check, moved: Runner, before: InitialState) -> bool:
    """Check whether a goal asks for something new, which the learner's namespace did not have.

    What is to be absent or repaired has to be so in the task's namespace. Such a check holds in an
    empty namespace, or sees something at the start that it does not see there.
    """
    start = Runner(fork_cluster(before.cluster), moved.item, moved.answer)
    start.read_manifests = moved.read_manifests
    start.kubectl(f"create namespace {EMPTY_NAMESPACE}")
    start.cluster.run(SETTLE_SECONDS)
    empty = start.copy_for(start.cluster)
    empty.kubeconfig = namespaces.move_contexts(start.cluster, EMPTY_NAMESPACE)
    in_task, in_empty = (run_check(start.cluster, check, one, before) for one in (start, empty))
    if in_task is None or in_empty is None:
        return False
    saw = in_empty.saw.replace(EMPTY_NAMESPACE, start.get_namespace(str(check.look.what)))
    if in_task.saw != saw:
        return False
    # Switching to a namespace that already has the answer is no work, unless that is the task.
    is_asked = namespaces.asks_for_kubeconfig(moved.item)
    return is_asked or run_check(start.cluster, check, moved, before) is not None


def _adapt_to_namespace(
    error: CheckFailedError, check: Check, runner: Runner, before: InitialState
) -> Finding:
    """Make a finding's command work in the learner's namespace, and point to work done there."""
    finding, context = error.finding, namespaces.find_context(error.finding.command)
    # Only kubectl follows a context. For the other kinds of checks, a plain name is in `default`.
    is_kubectl = context or check.look.kind == "kubectl"
    implied = runner.get_namespace(finding.command) if is_kubectl else "default"
    if finding.is_remedy or implied == namespaces.get_default_namespace(runner.cluster, context):
        return finding
    has_left = runner.get_namespace() != namespaces.get_default_namespace(runner.cluster)
    if has_left and not context:
        # This outranks the advice to press Apply, which would use the wrong namespace again.
        subject = f"{error.looked_at} {finding.command}"
        advice = namespaces.explain_misplacement(runner.cluster, before.cluster, subject)
        finding = finding._replace(advice=advice or finding.advice)
    return finding._replace(command=namespaces.add_namespace(finding.command, implied))


def _choose_finding(finding: Finding, check: Check, said: Runner, before: InitialState) -> Finding:
    """Prefer what the learner can see in their own cluster to what only the check's fork shows."""
    if said.item.manifests and (files := said.read_manifests()):
        applied = said.fork()
        # The files are tried as the administrator, in the task's namespace.
        applied.cluster.kubeconfig = before.cluster.kubeconfig
        try:
            folders.apply_manifests(applied, files)
        except CommandFailedError as error:
            # The cluster lacks what the learner has written, so its state would only puzzle them.
            refusal = file_advice.explain_refusal(error, said.cluster, files)
            return refusal._replace(condition=check.that)
        if check.look.kind != "rebuild":
            advice = file_advice.explain_omission(said.cluster, applied.cluster, files)
            finding = finding._replace(advice=advice)
    if finding.steps or check.look.kind == "rebuild":
        return finding
    if not finding.command:
        return finding._replace(fork=None)
    present = said.fork()
    present.cluster.run(TYPING_SECONDS)
    look = check.look
    if look.kind == "wait":
        look = replace(look, wants={"within": 0})
    # The finding has no steps, so an experiment has failed at its first command.
    first = Script("", tuple(step for step in check.after.steps if not step.is_wait)[:1])
    failure = _run_trial(present, replace(check, look=look, after=first, lasts=0), said, before)
    now = failure.finding if failure else Finding()
    is_same = _AGE.sub("", now.observation) == _AGE.sub("", finding.observation)
    if is_same and now.command == finding.command and not now.steps:
        return finding._replace(observation=now.observation, fork=None)
    return finding


def run_check(
    cluster: Cluster, check: Check, said: Runner, before: InitialState
) -> CheckFailedError | None:
    """Run one check on a fork of the cluster, and return its failure or None."""
    with internal_errors.watch() as errors:
        failure = _run_trials(cluster, check, said, before)
    if not errors:
        return failure
    # Even a pass is in doubt, because a check may expect a request to fail.
    cause = errors[-1].located_cause
    failure = CheckCrashedError(check.that, cause, "a result")
    failure.finding = Finding(condition=check.that, cause=f"{cause}.")
    return failure


def _run_trials(
    cluster: Cluster, check: Check, said: Runner, before: InitialState
) -> CheckFailedError | None:
    try:
        words = list_words(said.copy_for(cluster), check)
    except (CommandFailedError, ValueError) as problem:
        finding = Finding(_quote_output(str(problem)), condition=check.that)
        return build_failure(check.each, str(problem), "something to try", finding)
    for word in words:
        if error := _run_trial(said.copy_for(cluster.fork()), fill_each(check, word), said, before):
            if word:
                # These few commands say which of the trials failed.
                steps = tuple(step for step in error.finding.steps if word in step)
                error.finding = error.finding._replace(
                    steps=steps or error.finding.steps, word=word
                )
            return error
    return None


def list_words(runner: Runner, check: Check) -> list[str]:
    """Return the words of `each`, as they are after the waits with which `after` begins."""
    if not check.each:
        return [""]
    later = runner.fork()
    later.run(Script("", tuple(takewhile(lambda step: step.is_wait, check.after.steps))))
    words = list(dict.fromkeys(later.substitute_commands(check.each).split()))
    if not 0 < len(words) <= MAX_TRIALS:
        raise ValueError(f"`each` must give 1 to {MAX_TRIALS} words, got {len(words)}")
    return words[:1] if check.tries_first_only else words


def fill_each(check: Check, word: str) -> Check:
    """Return the check for one word of its `each`."""
    if not check.each:
        return check
    steps = (replace(one, rest=one.rest.replace("$each", word)) for one in check.after.steps)
    return replace(check, after=Script(check.after.text, tuple(steps)), each="")


def _run_trial(
    runner: Runner, check: Check, said: Runner, before: InitialState
) -> CheckFailedError | None:
    runner.done, runner.evidence = list(said.done), said.evidence
    error = _find_failure(runner, check, before)
    if error is None:
        return None
    prepared = runner.done[len(said.done) :][: len(check.after.steps)]
    succeeded = [one for one in prepared if bool(one.status) == one.step.fails]
    reports, item = check.reports, runner.item
    if succeeded != prepared and not error.finding.effect:
        # The experiment did not take place, so the values that it is about would mislead.
        reports = tuple(one for one in reports if not one.fields)
    if error.finding.target and not (reports or check.is_experiment):
        if item.kind == TASK and item.area != "troubleshooting" and before.is_healthy:
            reports = (Report(error.finding.target),)
    runner.limit_events()
    finding = error.finding
    has_load = check.look.kind == "failed_requests"
    start = before.moment
    absence = observations.describe_not_found(error.saw, finding.command, runner.cluster, start)
    if lost := _describe_loss(runner, finding, absence, said, before):
        # The learner's own cluster has the loss, whatever the check has done first.
        finding, prepared = lost, []
    elif reported := observations.describe_reports(
        runner, reports, finding, start, said.cluster, has_load=has_load
    ):
        lost = _describe_loss(runner, reported, None, said, before) if reported.needs else None
        finding, prepared = (lost, []) if lost else (reported, succeeded)
    elif absence:
        finding, prepared = absence, succeeded
    elif reports and finding.probe:
        should_time_out = check.look.wants["gives"] == "timeout"
        finding = responses.explain_request(
            runner.cluster, finding, should_time_out=should_time_out
        )
    elif check.look.kind == "etcdctl" and check.is_experiment:
        finding = finding._replace(cause=observations.explain_quorum(runner.cluster))
    error.finding = finding._replace(
        observation=finding.observation or _quote_output(error.saw),
        condition=check.that,
        steps=finding.steps or tuple(one.step.shown for one in prepared if not one.step.is_wait),
        fork=runner.cluster if finding.fork is None else finding.fork,
    )
    return error


def _describe_loss(
    trial: Runner, seen: Finding, absence: Finding | None, said: Runner, before: InitialState
) -> Finding | None:
    """Say what the check's commands have needed, if the learner has deleted or stopped it."""
    needs = [one.needs for one in (seen, absence) if one and one.needs]
    needs += obstacles.iter_used_services(trial.cluster, trial.first_event, before.cluster)
    needs += obstacles.iter_loaded_services(trial, before.cluster)
    loss = obstacles.describe_loss(needs, said.cluster, before.cluster) if needs else ""
    if not loss:
        return None
    if absence:
        # This also points to what the learner has made in its place.
        return absence._replace(loss=loss)
    return Finding(f"that {loss}", seen.command, loss=loss)


def _find_failure(runner: Runner, check: Check, before: InitialState) -> CheckFailedError | None:
    try:
        runner.run(check.after)
        if check.lasts:
            _check_throughout(runner, check, before)
        else:
            CHECKERS[check.look.kind](runner, check.look, before)
    except CheckFailedError as error:
        return error
    except CommandFailedError as error:
        failure = CheckFailedError(
            f"`{truncate_value(error.done.step.shown, 100)}`, on a copy of your cluster",
            _EXIT_NOTICE.sub("", error.done.err).strip()
            or (error.done.err or error.done.out).strip(),
            "the command to succeed",
        )
        failure.finding = Finding(command="" if error.done.step.stdin else error.done.step.shown)
        if effect := _describe_obstacle(error.done.step, failure.saw):
            failure.finding = failure.finding._replace(observation=effect, effect=effect)
        return failure
    except EventLimitReached as error:
        return CheckFailedError(check.that, str(error), "the cluster to settle")
    except (ApiError, ValueError, LookupError, TimeoutError) as error:
        return CheckFailedError(
            _describe_check(check.look), truncate_value(str(error)), "a response without an error"
        )
    return None


def _check_throughout(runner: Runner, check: Check, before: InitialState) -> None:
    """Repeat a check with `for` whenever an object changes, and at intervals in between."""
    cluster, look, checker = runner.cluster, check.look, CHECKERS[check.look.kind]
    if look.kind in CUMULATIVE_KINDS:
        cluster.run(check.lasts)
        checker(runner, look, before)
        return
    if look.kind == "wait":
        # Only the first time may the condition take a while to become true.
        checker(runner, look, before)
        look = replace(look, wants={"within": 0})
    start_ns = cluster.world.now
    end_ns = start_ns + check.lasts * SECOND
    interval = min(max(check.lasts / MAX_TIMED_ROUNDS, 1), MAX_ROUND_SECONDS)
    if look.kind == "failed_requests":
        # A share needs enough requests.
        cluster.run(min(look.wants["last"] or check.lasts, check.lasts))
    elif look.kind != "wait":
        # The last command of `after` has to reach the nodes.
        cluster.run(1)
    while True:
        first, now_ns = len(cluster.trace), cluster.world.now
        try:
            checker(runner, look, before)
        except CheckFailedError as error:
            when = f"after {(now_ns - start_ns) // SECOND} of {check.lasts} seconds"
            observation = f"{error.finding.observation or _quote_output(error.saw)} {when}"
            wanted = look.what.partition(" ")[2].strip() if look.kind == "wait" else error.wanted
            finding = error.finding._replace(observation=observation)
            raise build_failure(f"{error.looked_at} {when}", error.saw, wanted, finding) from None
        if cluster.world.now >= end_ns:
            return
        # The budget is for scripts that run away, and not for the rounds themselves.
        cluster.history.end += len(cluster.trace) - first
        # An object may have changed while the check was running.
        is_stale = any(map(_changes_object, cluster.trace.iter_from(first)))
        remaining = (end_ns - cluster.world.now) / SECOND
        _run_until_change(cluster, min(RETRY_SECONDS if is_stale else interval, remaining))


def _changes_object(event: Event) -> bool:
    return event.verb == "txn" and not str(event.detail.get("key", "")).startswith(NOISY_PREFIXES)


def _run_until_change(cluster: Cluster, seconds: float) -> None:
    trace = cluster.trace
    size = len(trace)
    cluster.history.run_until(
        lambda: len(trace) > size and _changes_object(trace[-1]), seconds, ("etcd-",)
    )


def _describe_obstacle(step: ScriptCommand, error: str) -> str:
    """Quote what stopped an experiment, if that is an effect of the learner's settings."""
    if step.rest.startswith("drain ") and "disruption budget" in error:
        return "a disruption budget block the drain"
    is_from_container = _EXEC.match(step.rest) and not error.lower().startswith("error")
    return _quote_output(error) if is_from_container else ""


def _describe_check(spec: CheckSpec) -> str:
    return f"{spec.kind} {spec.what}" if isinstance(spec.what, str) else spec.kind


def _check_wait(runner: Runner, spec: CheckSpec, _: InitialState) -> None:
    within = spec.wants["within"]
    if not runner.cluster.run_until(spec.what, within):
        what, _, condition = spec.what.partition(" ")
        raise _build_state_failure(runner, what, f"{condition.strip()} within {within} s")


def _format_target(what: str) -> str:
    """Turn `service/shop/web` into the arguments of kubectl."""
    kind, namespace, name = _parse_name(what)
    return f"{kind} {name}{format_namespace(namespace)}"


def _build_state_failure(runner: Runner, what: str, wanted: str) -> CheckFailedError:
    """Describe an object using the columns that `kubectl get` prints."""
    target = _format_target(what)
    if _parse_name(what)[1] == "default" != runner.get_namespace():
        # The task has started in another namespace than the one that a plain name implies.
        target += " -n default"
    _, out, err = runner.kubectl(f"get {target}")
    rows = [re.split(r" {2,}", line) for line in out.splitlines()]
    if len(rows) != 2 or len(rows[0]) > len(rows[1]):
        saw = err.strip() or out.strip() or "nothing"
        return build_failure(what, saw, wanted, Finding(command=f"kubectl get {target}"))
    columns = list(zip(*rows, strict=False))[1:]
    # The check has waited, so the age is not the one that the learner would see.
    saw = ", ".join(f"{head} {cell}" for head, cell in columns if head != "AGE") or "no status"
    finding = Finding(f"{what} with {saw}", f"kubectl describe {target}", target=target)
    return build_failure(what, saw, wanted, finding)


def _require_running(runner: Runner, who: str, namespace: str | None = None) -> None:
    """Raise `CheckFailedError` with the state of a pod or workload that cannot run a command."""
    moment = runner.cluster.moment()
    try:
        who = references.choose_pod(moment, who, namespace)
    except (ValueError, ApiError):
        kind, namespace, name = references.parse(moment, who, namespace)
    else:
        kind, namespace, name = references.parse(moment, who, namespace, pod=True)
        statuses = get(moment.find(kind, name, namespace), "status", "containerStatuses") or ()
        if any(get(one, "state", "running") for one in statuses):
            return
    place = "" if namespace == "default" else f"{namespace}/"
    error = _build_state_failure(runner, f"{kind.kind.lower()}/{place}{name}", "a running pod")
    error.finding = error.finding._replace(needs=Subject(kind.kind, f"{namespace}/{name}"))
    raise error


def _check_kubectl(runner: Runner, spec: CheckSpec, _: InitialState) -> None:
    command = runner.substitute_commands(spec.what)
    status, out, err = runner.kubectl(command)
    # `kubectl auth can-i` prints "no" and exits with status 1, so a check that has expectations
    # about the output is decided by those alone.
    if spec.wants and "fails" not in spec.wants and out.strip():
        status = 0
    try:
        _check_command_output(f"kubectl {spec.what}", spec.wants, status, out, err)
    except CheckFailedError as error:
        if status and (target := _EXEC.match(command)):
            _require_running(runner, target[2], target[1] or target[3] or runner.get_namespace())
        command, has_template = _TEMPLATE.subn(" -o wide", command)
        if has_template:
            command = re.sub(r"^get (\w\S* \w\S*) -o wide$", r"describe \1", command)
        observation = out if has_template and not status else error.finding.observation
        if not status and runner.item.kind != QUESTION:
            with suppress(ValueError):
                observation = observations.name_fields(runner, command) or observation
        effect = observation if _EXEC.match(command) else ""
        lines = len(out.splitlines())
        if effect and not status and re.search(r" dig .*\+noall \+question [^+]*$", command):
            # With these options, dig prints nothing but one line for each query.
            effect = format_count(lines, "query")
        elif effect and not status and lines > 2:
            effect = f"{lines} lines of output"
        if (
            not status
            and "count" in spec.wants
            and (count := observations.count_objects(runner, command, out))
        ):
            effect = count
        error.finding = Finding(observation, f"kubectl {command}", effect=effect)
        raise


def _check_program(runner: Runner, spec: CheckSpec, _: InitialState) -> None:
    runner.run(Script("", (ScriptCommand(0, spec.kind, spec.what),)), strict=False)
    done = runner.done[-1]
    _check_command_output(done.step.shown, spec.wants, done.status, done.out, done.err or done.out)


def _check_result(runner: Runner, spec: CheckSpec, _: InitialState) -> None:
    done = runner.done[spec.what - 1]
    _check_command_output(done.step.shown, spec.wants, done.status, done.out, done.err or done.out)


def _check_shows(runner: Runner, spec: CheckSpec, _: InitialState) -> None:
    output = "\n".join(one.output for one in runner.evidence if one.output and not one.is_result)
    _compare_output("the evidence", spec.wants, 0, output, "")


def _check_access(runner: Runner, spec: CheckSpec, before: InitialState) -> None:
    moment = before.moment
    access.require_access(runner, moment, spec.what, spec.wants.get("can", ()), allowed=True)
    access.require_access(runner, moment, spec.what, spec.wants.get("cannot", ()), allowed=False)
    if "limit" in spec.wants:
        start = Runner(before.cluster.fork(), runner.item)
        access.require_limit(runner, start, spec.what, spec.wants["limit"])


def _check_command_output(
    what: str, wants: dict[str, Any], status: int, out: str, err: str
) -> None:
    """Raise `CheckFailedError` unless a command's exit status and output meet a check's
    expectations.
    """
    try:
        _compare_output(what, wants, status, out.strip(), err.strip())
    except CheckFailedError as error:
        output = (_EXIT_NOTICE.sub("", err).strip() or out) if status else out
        if "lacks" in wants and not status:
            is_unwanted = compile_regexp(wants["lacks"]).matches
            output = "\n".join(filter(is_unwanted, out.splitlines())) or out
        error.finding = Finding(_quote_output(output, counts=not status), what)
        raise


def _quote_output(output: str, *, counts: bool = False) -> str:
    """Fit a command's output into a sentence."""
    lines = [" ".join(row.split()) for row in output.splitlines() if row.strip()]
    if not lines:
        return "no output"
    if counts and len(lines) > 1:
        if len(set(lines)) == 1:
            return f"{len(lines)} lines that say “{truncate_value(lines[0], 120)}”"
        return f"{len(lines)} lines: “{truncate_value(' ↵ '.join(lines), 120)}”"
    # A command that fails ends with the reason.
    return f"“{truncate_value(lines[-1], 200)}”"


def _compare_output(what: str, wants: dict[str, Any], status: int, out: str, err: str) -> None:
    if "fails" in wants:
        words = "" if wants["fails"] in ("true", "yes", "True") else wants["fails"]
        wanted = f"an error that contains {words!r}" if words else "an error"
        require(
            status and words in err, what, err if status else out or "the command succeeded", wanted
        )
        return
    expected = wants.get("says") or "the command to succeed"
    require(not status, what, err or out or f"exit status {status}", expected)
    saw = out or "no output"
    if "says" in wants:
        require(out == wants["says"].strip(), what, saw, wants["says"].strip() or "no output")
    if "matches" in wants:
        is_match = compile_regexp(f"(?s){wants['matches']}").matches(out)
        require(is_match, what, saw, _describe_pattern("output with", wants["matches"]))
    if "lacks" in wants:
        is_match = compile_regexp(f"(?s){wants['lacks']}").matches(out)
        require(not is_match, what, saw, _describe_pattern("output without", wants["lacks"]))
    if "count" in wants and (lines := len(out.splitlines())) != wants["count"]:
        raise CheckFailedError(what, f"a line count of {lines}", str(wants["count"]))
    for name, holds in (("least", float.__ge__), ("most", float.__le__)):
        if name in wants:
            # A status omits a count of zero, but a limit that is not set is no limit at all.
            is_unset = not out and name == "most" and _READS_LIMIT.search(what)
            require(not is_unset, what, saw, f"at {name} {wants[name]:g}")
            number = _parse_number(out, what)
            require(holds(number, wants[name]), what, saw, f"at {name} {wants[name]:g}")


def _describe_pattern(start: str, pattern: str) -> str:
    """Quote a pattern only if it is plain text. Otherwise the goal says it better."""
    return f"{start} “{pattern}”" if re.fullmatch(r"[\w :,/=-]+", pattern) else ""


def _parse_number(text: str, what: str) -> float:
    try:
        return probes.parse_number(text or "0")
    except ValueError:
        raise CheckFailedError(what, truncate_value(text), "a number") from None


def find_senders(runner: Runner, who: str) -> list[str]:
    """Return the pods that send a request: one by name, or all ready pods with a label."""
    space, _, rest = who.rpartition("/")
    if "=" not in rest:
        return [who]
    space = space or "default"
    pods = [pod for pod in runner.cluster.moment().list("Pod", space, rest) if _is_serving(pod)]
    if not pods:
        command = f"kubectl get pods -l {rest}{format_namespace(space)}"
        finding = Finding(f"no ready pod with the label {rest}", command)
        what = f"pods with the label {who}"
        raise build_failure(what, "no ready pod", "at least one ready pod", finding)
    return sorted(f"{space}/{name_of(pod)}" for pod in pods)


def _is_serving(pod: Any) -> bool:
    ok = is_ready(pod)
    return ok and not get(pod, "metadata", "deletionTimestamp")


def _check_curl(runner: Runner, spec: CheckSpec, _: InitialState) -> None:
    wanted = spec.wants["gives"]
    for pod in find_senders(runner, spec.wants["from"]):
        command = requests.format_command(spec, pod)
        try:
            options = requests.build_options(runner.cluster, spec, pod, runner.get_namespace())
        except requests.UnusableSecretError as error:
            finding = Finding(f"that {error}", "kubectl get secrets -A")
            raise build_failure(spec.what, str(error), "a certificate", finding) from None
        for __ in range(spec.wants["times"]):
            try:
                answer = podclient.curl(runner.cluster, pod, spec.what, options=options)
            except (ApiError, ValueError):
                if pod != OUTSIDE:
                    _require_running(runner, pod)
                raise
            body = str(answer.body or "").strip()
            if wanted in probes.CURL_EXIT_CODES:
                holds = not answer.status and probes.CURL_EXIT_CODES[wanted] in str(answer.error)
            elif wanted.isdecimal():
                holds = answer.status == int(wanted)
            else:
                holds = answer.status == 200 and compile_regexp(f"(?s){wanted}").matches(body)
            if not holds:
                if node := _find_node(runner, pod):
                    _require_running(runner, pod)
                saw = str(answer.error or f"{answer.status} {body}".strip())
                what = f"{spec.what} from {pod}" + (f" on {node}" if node else "")
                response = _quote_output(
                    truncate_value(" ".join(saw.split()), 200 if answer.error else 60)
                )
                finding = Finding(response, command)
                if body and len(body) <= MAX_EFFECT_LENGTH:
                    finding = finding._replace(effect=response)
                if node or options.resolve:
                    key = pod if "/" in pod else f"default/{pod}"
                    client = Client(node, key) if node else Client(OUTSIDE)
                    finding = finding._replace(probe=Probe(client, "curl", (spec.what, *options)))
                raise build_failure(what, saw, _describe_expected_response(wanted), finding)


def _describe_expected_response(gives: str) -> str:
    """Describe the response that a `curl` check expects."""
    if gives in FAILURES:
        return FAILURES[gives]
    return (
        f"HTTP status {gives}" if gives.isdecimal() else _describe_pattern("a response with", gives)
    )


def _find_node(runner: Runner, pod: str) -> str:
    space, _, name = pod.rpartition("/")
    pods = runner.cluster.moment().list("Pod", space or "default")
    nodes = [get(one, "spec", "nodeName", default="") for one in pods if name_of(one) == name]
    return nodes[0] if nodes else ""


def _parse_name(text: str) -> tuple[str, str, str]:
    """Split `service/web` or `service/shop/web` into kind, namespace and name."""
    kind, *rest = text.split("/")
    return kind, rest[0] if len(rest) == 2 else "default", rest[-1]


def _check_same(runner: Runner, spec: CheckSpec, before: InitialState) -> None:
    now = runner.cluster.moment()
    for what, path in spec.what:
        kind, space, name = _parse_name(what)
        row = now.row_of(kind)
        old, new = before.moment.find(row, name, space), now.find(row, name, space)
        require(old is not None, what, "it did not exist at the start", "an existing object")
        assert old is not None
        command = f"kubectl get {_format_target(what)} -o yaml"
        if new is None:
            finding = Finding(f"that {what} was deleted", command)
            raise build_failure(what, "it was deleted", "it to still exist", finding)
        is_replaced = uid_of(old) != uid_of(new)
        replaced = Finding(f"that {what} was deleted and re-created", command)
        if path:
            initial, current = (_render_jsonpath(path, obj) for obj in (old, new))
            if initial != current:
                changed = Finding(f"that {path.strip('{.}')} of {what} was changed", command)
                finding = replaced if is_replaced else changed
                raise build_failure(
                    f"{what} {path}", current, f"{initial}, as at the start", finding
                )
            continue
        if is_replaced:
            raise build_failure(what, "it was deleted and re-created", "the original", replaced)
        for part in ("spec", "data"):
            if old.get(part) != new.get(part):
                finding = Finding(f"that the {part} of {what} was changed", command)
                raise build_failure(what, f"its {part} was changed", "no change", finding)


def _render_jsonpath(path: str, obj: Any) -> str:
    template = path if "{" in path else jsonpath.normalize_relaxed_path(path)
    return jsonpath.compile_template(template).render(obj).strip() or "nothing"


def _check_only(runner: Runner, spec: CheckSpec, before: InitialState) -> None:
    moment = runner.cluster.moment()
    allowed = []
    for text in spec.what:
        kind, space, name = _parse_name(text)
        row = moment.row_of(kind)
        allowed.append((row.kind, space if row.namespaced else "", name))
    hurt = changes.find_changes(before.things, moment, allowed.__contains__)
    wanted = f"changes only to {', '.join(spec.what)}" if spec.what else "no changes"
    if hurt:
        first = next(one for one in before.things.values() if one.shown == hurt[0])
        target = f"{first.kind.lower()} {first.name}{format_namespace(first.namespace)}"
        saw = ", ".join(hurt[:3])
        finding = Finding(f"changes to {saw}", f"kubectl describe {target}")
        raise build_failure("the objects that changed", saw, wanted, finding)


def _check_answer(runner: Runner, spec: CheckSpec, _: InitialState) -> None:
    if not runner.answer:
        finding = Finding("no answer, which you give with `answer VALUE`")
        expected = "an answer, given with `answer VALUE`"
        raise build_failure("your answer", "no answer yet", expected, finding)
    wanted = spec.wants.get("says")
    if wanted is None:
        status, out, err = runner.kubectl(runner.substitute_commands(spec.what))
        require(not status, f"kubectl {spec.what}", err.strip(), "the command to succeed")
        words = re.split(r"\s+", out.strip())
        wanted = words[spec.wants["word"] - 1] if len(words) >= spec.wants["word"] else ""
    # `kubectl get -o name` puts the kind before a name.
    given, right = (text.strip().lower().rpartition("/")[2] for text in (runner.answer, wanted))
    same = given == right
    # The verdict must not reveal the correct answer.
    require(same, "your answer", runner.answer, "a different answer")


def _check_always_ready(runner: Runner, spec: CheckSpec, before: InitialState) -> None:
    namespace, _, selector = spec.what.rpartition("/")
    namespace, minimum = namespace or "default", spec.wants["pods"]
    writes = [event.id for event in _iter_pod_writes(runner.cluster, before, namespace)]
    for event_id in (*writes, len(runner.cluster.trace)):
        pods = runner.cluster.at(event=event_id).list("Pod", namespace, selector)
        count = sum(is_ready(pod) and not get(pod, "metadata", "deletionTimestamp") for pod in pods)
        if count < minimum:
            what = f"the ready pods with the label {selector} at event {event_id}"
            finding = Finding(
                f"the number of Ready pods fall to {count}, which no later command can repair",
                f"kubectl get events{format_namespace(namespace)}",
            )
            raise build_failure(what, count, f"at least {minimum} at all times", finding)


def _check_not_forced(runner: Runner, spec: CheckSpec, before: InitialState) -> None:
    _, namespace, name = _parse_name(spec.what)
    pod = before.moment.find(before.moment.row_of("pod"), name, namespace)
    require(pod is not None, spec.what, "it did not exist at the start", "an existing pod")
    node = get(pod, "spec", "nodeName")
    if not node or is_powered_off(before.cluster, node):
        return
    trace = runner.cluster.trace
    for event in _iter_pod_writes(runner.cluster, before, namespace):
        if event.detail["key"].endswith(f"/{name}") and event.detail.get("change") == "delete":
            # In a graceful deletion, the request that removes the object comes from the kubelet.
            request = event
            while request.verb != "request" and request.cause:
                request = trace[request.cause - 1]
            expected = "its kubelet to confirm that it has stopped"
            if is_user_client(request.actor):
                finding = Finding(f"that {spec.what} was force-deleted", f"kubectl get node {node}")
                raise build_failure(spec.what, "it was force-deleted", expected, finding)


def _check_failed_requests(runner: Runner, spec: CheckSpec, before: InitialState) -> None:
    stats = loads.count_requests(runner, before.cluster, spec.wants["last"])
    require(stats.requests, "the load", "no requests", "a running load")
    if 100 * stats.errors > spec.what * stats.requests:
        commonest = max(stats.failures, key=lambda failure: failure.requests)
        saw = f"{stats.errors} of {stats.requests} requests fail"
        finding = observations.describe_failed_requests(runner.cluster, saw, commonest)
        raise build_failure("the load", saw, f"at most {spec.what}% to fail", finding)


def _check_rebuild(runner: Runner, spec: CheckSpec, before: InitialState) -> None:
    """Apply the learner's manifests to the initial cluster, and run the other checks there."""
    others = tuple(check for check in runner.item.checks if check.look.kind != spec.kind)
    rebuilt = runner.copy_for(fork_cluster(before.cluster))
    rebuilt.item, rebuilt.kubeconfig = replace(runner.item, checks=others), None
    what, wanted = f"the files in {spec.what}/", "them to pass the other checks"
    steps = (f"kubectl apply -f {spec.what}/",)
    try:
        folders.apply_manifests(rebuilt, runner.read_manifests())
    except CommandFailedError as error:
        finding = file_advice.explain_refusal(error, before.cluster, runner.read_manifests())
        if finding.is_remedy:
            # The learner cannot delete anything from the initial cluster.
            finding = observations.describe_refusal(error)
        finding = finding._replace(steps=steps, fork=before.cluster)
        raise build_failure(what, error.done.err.partition("\n")[0], wanted, finding) from None
    if _list_workloads(rebuilt.cluster) == _list_workloads(runner.cluster):
        # These workloads have just passed with every word of `each`, which takes long.
        shortened = tuple(replace(check, tries_first_only=True) for check in others)
        rebuilt.item = replace(runner.item, checks=shortened)
    for result in iter_checks(rebuilt, before, explains=False):
        if result.failed is not None:
            saw = f"that the files alone do not achieve “{result.check.that}”"
            rebuilt.cluster.run(SETTLE_SECONDS)
            cause = drift.describe_drift(runner.cluster, rebuilt.cluster)
            if result.check.look.wants.get("count") == 0 and result.check.reports:
                unwanted = result.check.reports[0].target
                if path := folders.find_file(runner.read_manifests(), unwanted):
                    saw += f": {path} still defines {unwanted}"
            finding = result.failed.finding._replace(
                observation=saw, steps=steps, target="", cause=cause, probe=None
            )
            raise build_failure(what, saw, wanted, finding)


def _list_workloads(cluster: Cluster) -> list[object]:
    moment, kinds = cluster.moment(), ("Deployment", "StatefulSet", "DaemonSet")
    return [obj["spec"] for kind in kinds for obj in moment.list(kind)]


def _iter_pod_writes(cluster: Cluster, before: InitialState, namespace: str) -> Iterator[Event]:
    """Yield etcd's writes to the pods of a namespace since the start of the task."""
    prefix = f"/registry/pods/{namespace}/"
    for event in cluster.trace.iter_from(len(before.cluster.trace)):
        if event.verb == "txn" and str(event.detail.get("key", "")).startswith(prefix):
            yield event


def is_powered_off(cluster: Cluster, node: str) -> bool:
    """Return whether a node's machine is off, as opposed to merely unreachable."""
    kernel = cluster.world.components.get(f"kernel/{node}")
    return kernel is not None and kernel.stopped


CHECKERS = {
    "wait": _check_wait,
    "kubectl": _check_kubectl,
    "ssh": _check_program,
    "etcdctl": _check_program,
    "result": _check_result,
    "shows": _check_shows,
    "access": _check_access,
    "curl": _check_curl,
    "same": _check_same,
    "only": _check_only,
    "answer": _check_answer,
    "always_ready": _check_always_ready,
    "not_forced": _check_not_forced,
    "failed_requests": _check_failed_requests,
    "rebuild": _check_rebuild,
}
