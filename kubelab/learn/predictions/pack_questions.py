"""Ask a pack's question in a notebook, where the learner's cells perform its experiment.

An option's check can pass before the experiment, as "the Deployment does not exist" does. The
question's own scripts are therefore run once, to learn which objects the experiment changes. An
answer is given only if the learner has changed them too, and the outcome is no longer changing.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator

from kubelab.cluster.cluster import Cluster
from kubelab.learn.catalog import ELSE, NeedsViewError, Option, PredictionQuestion
from kubelab.learn.packs.items import Item, ScriptCommand
from kubelab.learn.packs.loading.evidence import collect_evidence
from kubelab.learn.packs.playing import checks
from kubelab.learn.packs.playing.checks import InitialState
from kubelab.learn.packs.playing.runner import Runner
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.packs.results.labels import load_labels
from kubelab.learn.packs.results.verdicts import CheckFailedError, fork_cluster, truncate_value
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.links import is_user_client

MAX_CACHED_QUESTIONS = 16
GENERATED_SUFFIX = re.compile(r"(?:-[bcdfghjklmnpqrstvwxz2456789]{5,10})+$")
# The types of check that compare a cluster with its state before the experiment.
COMPARING_CHECKS = ("same", "only", "always_ready", "not_forced", "access")
# The kind and the name of a changed object, or the type of a fault.
Subject = tuple[str, str]

_experiments: dict[str, _Experiment] = {}


def build_question(item: Item) -> PredictionQuestion:
    """Convert a pack's question. Raises SetupError or CommandFailedError if its scripts fail."""
    if any(option.when.look.kind == "result" for option in item.options):
        raise NeedsViewError(item.id)
    key = repr(item)
    experiment = _experiments[key] = _experiments.get(key) or _Experiment(item)
    if len(_experiments) > MAX_CACHED_QUESTIONS:
        del _experiments[next(iter(_experiments))]
    feedback = {letter: " ".join(one.because.splitlines()) for letter, one in item.lettered.items()}
    reason = feedback.pop(experiment.expected, "")
    options = tuple(
        Option(letter, one.says.rstrip("."), feedback=feedback.get(letter, ""))
        for letter, one in item.lettered.items()
    )
    return PredictionQuestion(
        item.id,
        item.text,
        options,
        experiment.find_answer,
        experiment.describe_evidence,
        experiment.stage,
        todo=load_labels(item.folder)["run_experiment"],
        # Only feedback marks an outcome as unexpected, in which case the reason would be false.
        reason=reason if all(feedback.values()) else "",
    )


def _iter_actions(cluster: Cluster) -> Iterator[tuple[Subject, Event]]:
    """Yield the user's writes and faults, each with what it changed."""
    for event in cluster.trace:
        if not is_user_client(event.actor):
            continue
        if event.target == "faults":
            yield ("fault", event.verb), event
        elif event.verb == "request" and event.detail.get("method") != "GET":
            kind, name = str(event.detail.get("kind")), event.detail.get("name")
            if not name and event.cause:
                # The path of a POST has no name, but the client has noted what it sends.
                name = str(cluster.event(event.cause).detail.get("what", "")).rpartition(" ")[2]
            # The generated names of pods differ between clusters.
            yield (kind, GENERATED_SUFFIX.sub("", str(name))), event


def _count_actions(cluster: Cluster) -> Counter[Subject]:
    return Counter(subject for subject, _ in _iter_actions(cluster))


class _Experiment:
    """What a question's scripts do, and how far a learner's cluster has followed them."""

    def __init__(self, item: Item) -> None:
        self.item, stage = item, Stage(item)
        self.setup = _count_actions(stage.cluster)
        self.initial = self._find_true_options(stage.cluster, stage.before)
        stage.runner.run(item.broken)
        self.actions = _count_actions(stage.cluster) - self.setup
        self.expected = self._find_true_options(stage.cluster, stage.before)
        self.wait_ns = self._measure_wait(stage.cluster)

    def stage(self, seed: int) -> Cluster:
        runner = Stage(self.item, seed).runner
        runner.run(self.item.broken)
        return runner.cluster

    def find_answer(self, cluster: Cluster) -> str | None:
        done = _count_actions(cluster)
        if not self.actions.keys() <= done.keys():
            return None
        before = self._find_start(cluster)
        true = self._find_true_options(cluster, before)
        # A notebook may reach the expected change with fewer commands than the scripts have.
        if true != self.expected or true == self.initial:
            is_complete = self.setup.keys() <= done.keys() and all(
                done[subject] > self.setup[subject] for subject in self.actions
            )
            if not is_complete or (not self.actions and true != self.expected):
                return None
        if (remaining := self.wait_ns - self._measure_wait(cluster)) > 0:
            later = fork_cluster(cluster)
            later.run(remaining / SECOND)
            if self._find_true_options(later, before) != true:
                return None
        return true if len(true) == 1 else ELSE

    def describe_evidence(self, cluster: Cluster) -> str:
        """Show the output of the true option's command, or else what ruled out the others."""
        failures = self._check_options(cluster, self._find_start(cluster))
        true = [self.item.lettered[letter] for letter in failures if failures[letter] is None]
        observed = {one.looked_at: one.saw for one in failures.values() if one is not None}
        if shown := collect_evidence(Runner(cluster, self.item)):
            observed = {one.command: one.output or '""' for one in shown}
        elif len(true) == 1 and (look := true[0].when.look).kind in ("kubectl", "ssh", "etcdctl"):
            runner = Runner(cluster.fork(), self.item)
            runner.run(true[0].when.after)
            result = runner.step(ScriptCommand(0, look.kind, look.what))
            observed = {result.step.shown: result.out or result.err or '""'}
        evidence = "; ".join(
            f"{what} → {truncate_value(' | '.join(output.strip().splitlines()), 400)}"
            for what, output in observed.items()
        )
        is_reason_hidden = not all(option.because for option in self.item.options)
        reason = true[0].because if len(true) == 1 and is_reason_hidden else ""
        return " ".join(f"{reason} {evidence}".split())

    def _measure_wait(self, cluster: Cluster) -> int:
        """Return the nanoseconds since the last action that belongs to the question."""
        subjects = self.actions or self.setup
        times = [event.ns for subject, event in _iter_actions(cluster) if subject in subjects]
        return int(cluster.world.now - max(times, default=cluster.world.epoch))

    def _find_start(self, cluster: Cluster) -> InitialState:
        """Return the cluster as it was before the experiment, if a check needs that."""
        if any(option.when.look.kind in COMPARING_CHECKS for option in self.item.options):
            events = [event for subject, event in _iter_actions(cluster) if subject in self.actions]
            if events:
                return InitialState(cluster.fork(events[-self.actions.total() :][0].id - 1))
        return InitialState(cluster)

    def _check_options(
        self, cluster: Cluster, before: InitialState
    ) -> dict[str, CheckFailedError | None]:
        runner = Runner(cluster, self.item)
        runner.evidence = collect_evidence(runner)
        return {
            letter: checks.run_check(cluster, option.when, runner, before)
            for letter, option in self.item.lettered.items()
        }

    def _find_true_options(self, cluster: Cluster, before: InitialState) -> str:
        failures = self._check_options(cluster, before)
        return "".join(letter for letter in failures if failures[letter] is None)
