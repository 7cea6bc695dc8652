"""A running item: the learner's cluster and a snapshot of its initial state.

    stage = Stage(packs.item("cka/refused"), seed=1)
    stage.run_checks()  # Runs each check on a fork of the cluster.

The same item and seed produce the same cluster on every machine. The setup runs in simulated time,
so objects have realistic ages. With `until`, the setup ends at exactly that time.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta
from functools import cached_property, lru_cache
from pathlib import Path
from typing import Any, cast

from kubelab.api.errors import ApiError
from kubelab.api.formats import manifests
from kubelab.cluster.cluster import Cluster
from kubelab.explain.records.actions import has_changes
from kubelab.learn.packs.items import INCIDENT, QUESTION, Check, InitialCluster, Item, ScriptCommand
from kubelab.learn.packs.loading import paths, source
from kubelab.learn.packs.loading.evidence import collect_evidence
from kubelab.learn.packs.loading.parser import INSTALLS, substitute_variables
from kubelab.learn.packs.loading.scripts import parse_duration
from kubelab.learn.packs.playing import causes, checks, file_advice, helm, leftovers
from kubelab.learn.packs.playing.checks import CheckResult, InitialState
from kubelab.learn.packs.playing.runner import CommandFailedError, Runner
from kubelab.learn.packs.results.verdicts import CheckFailedError
from kubelab.sim.host import storage
from kubelab.sim.running.history import EventLimitReached

# The default age of an incident when the learner receives it.
UNNOTICED_SECONDS = 300
# The time allowed for each setup command that waits.
WAIT_SECONDS = 30
MAX_START_ATTEMPTS = 6
# Where a file is copied before an item's file replaces it. `kubectl apply` does not read it there.
REPLACED_FOLDER = "replaced"
# The options that many items have in common. A cluster with these boots only once.
SHARED_OPTIONS: tuple[dict[str, bool], ...] = ({}, {"dns": False})


@lru_cache(maxsize=16)
def _build_settled_cluster(nodes: int, seed: int, *, dns: bool = True) -> Cluster:
    """Return a settled cluster. Most items start from a fork of one."""
    cluster = Cluster(nodes, seed=seed, dns=dns)
    cluster.settle()
    return cluster


def has_default_cluster(start: InitialCluster) -> bool:
    """Check whether a setup can begin with a fork of a settled default cluster."""
    return isinstance(start.nodes, int) and not start.options


class SetupError(Exception):
    """Raised when an item cannot be set up. The message says which step failed."""


class Stage:
    """A running item. `runner` holds the learner's cluster and answers."""

    def __init__(
        self, item: Item, seed: int = 0, until: datetime | None = None, *, in_exam: bool = False
    ) -> None:
        self.item, self.seed = item, seed
        # The range of events that make up the hidden root cause.
        self.broke = range(0)
        # The commands of the start script as they ran, with the etcd members filled in.
        self.setup_steps: list[ScriptCommand] = []
        self.has_handed_out = False
        # The work that the checks have last seen, and its first unmet goal, which Hint reuses.
        self._checked_work: object = None
        self._unmet_check: Check | None = None
        if item.needs_helm and (reason := helm.explain_unavailable()):
            raise SetupError(f"{item.id} cannot be started, because {reason}")
        try:
            self.runner = self._set_up(None) if until is None else self._set_up_until(until)
        except (
            ApiError,
            CommandFailedError,
            EventLimitReached,
            ValueError,
            TypeError,
            TimeoutError,
            OverflowError,
        ) as error:
            raise SetupError(f"{item.id} cannot be started: {error}") from None
        # The learner's own work has no event limit.
        self.cluster.history.end = float("inf")
        self.since = self.cluster.history.setup_end = len(self.cluster.trace)
        if self.broke or item.kind == INCIDENT:
            self.cluster.history.hidden_until = self.since
        self.cluster.history.hides_causes = not item.is_prediction or in_exam
        self.last = self.cluster.trace[self.since - 1]
        self.before = InitialState(self.cluster.fork())

    @property
    def cluster(self) -> Any:
        """The learner's cluster."""
        return self.runner.cluster

    def _set_up_until(self, until: datetime) -> Runner:
        """Run the setup so that it ends at a given time, which keeps object ages correct."""
        scripts = (self.item.start.script, self.item.broken, self.item.since)
        steps = [step for script in scripts for step in script.steps]
        # Most commands take no time, but some wait.
        took = sum(parse_duration(s.rest) if s.word == "skip" else WAIT_SECONDS for s in steps)
        took += 2 * WAIT_SECONDS
        for _ in range(MAX_START_ATTEMPTS):
            runner = self._set_up(until - timedelta(seconds=took))
            early = (until - runner.cluster.now).total_seconds()
            if early >= 0:
                runner.cluster.run(early)
                return runner
            took += WAIT_SECONDS - int(early)
        raise TimeoutError("its scripts take longer on every attempt")

    def _set_up(self, epoch: datetime | None) -> Runner:
        item, start = self.item, self.item.start
        is_common = isinstance(start.nodes, int) and start.options in SHARED_OPTIONS
        is_shared = is_common and epoch is None
        if is_shared:
            nodes = cast(int, start.nodes)
            cluster = _build_settled_cluster(nodes, self.seed, **start.options).fork()
        else:
            cluster = Cluster(start.nodes, seed=self.seed, epoch=epoch, **start.options)
        cluster.history.awaits_retries = False
        runner = Runner(cluster, item)
        runner.limit_events()
        # In a large cluster, each call adds events, so `setup_code.py` must settle equally often.
        if has_default_cluster(start) or not is_shared:
            cluster.settle()
        for name, description in start.images.items():
            cluster.add_image(name, description)
        for given in start.apply:
            cluster.apply(manifests.load(self.load_manifest(given)))
        cluster.settle()
        runner.run(start.script)
        self.setup_steps = [done.step for done in runner.done]
        if item.kind != QUESTION:
            before = len(cluster.trace)
            runner.run(item.broken)
            self.broke = range(before, len(cluster.trace))
            runner.run(item.since)
            if item.kind == INCIDENT and not item.since.steps:
                cluster.run(UNNOTICED_SECONDS, quick=True)
        runner.done.clear()
        return runner

    def load_manifest(self, given: str) -> str:
        """Return the text of a manifest that the item names or contains."""
        if "\n" in given or ": " in given:
            return given
        file = INSTALLS.get(given) or paths.resolve_inside(self.item.folder, given)
        return substitute_variables(
            source.read_pack_file(file, manifests.MAX_MANIFEST_BYTES), self.item.names
        )

    def hand_out(self, folder: Path, *, replaces: bool = True) -> None:
        """Copy the item's files into the learner's folder, with the `vary` values filled in.

        Raises:
            SetupError: If a file cannot be copied, or its source or target is outside its folder.
        """
        try:
            for name, data in self._iter_handouts():
                target = paths.resolve_inside(folder, name)
                if data is None:
                    target.mkdir(parents=True, exist_ok=True)
                    continue
                if target.exists() and not replaces:
                    continue
                if target.is_file() and (earlier := target.read_bytes()) != data:
                    copy = paths.resolve_inside(folder, f"{REPLACED_FOLDER}/{name}")
                    copy.parent.mkdir(parents=True, exist_ok=True)
                    storage.choose_free_name(copy, "earlier", earlier).write_bytes(earlier)
                target.parent.mkdir(parents=True, exist_ok=True)
                target.write_bytes(data)
        except (ValueError, OSError) as error:
            raise SetupError(f"cannot copy the files of {self.item.id}: {error}") from None
        self.has_handed_out = True

    def read_handouts(self) -> dict[str, str]:
        """Return the item's files for a simulated terminal, by relative path."""
        try:
            files = {Path(name): data for name, data in self._iter_handouts() if data is not None}
        except (ValueError, OSError) as error:
            raise SetupError(f"cannot copy the files of {self.item.id}: {error}") from None
        return {
            path.as_posix(): re.sub(r"\r\n?", "\n", files[path].decode("utf-8", "replace"))
            for path in sorted(files)
        }

    def _iter_handouts(self) -> Iterator[tuple[str, bytes | None]]:
        """Yield the name and the contents of each of the item's files, or None for a folder."""
        size = 0
        for name, path in paths.walk(self.item.folder, list(self.item.files)):
            if path.is_dir():
                yield name, None
                continue
            data = path.read_bytes()
            with suppress(UnicodeDecodeError):
                data = substitute_variables(data.decode(), self.item.names).encode()
            size += len(data)
            paths.check_totals(0, size)
            yield name, data

    def reset(self) -> None:
        """Reset the cluster to its initial state."""
        self.runner = Runner(self.before.cluster.fork(), self.item)
        self.has_handed_out = False

    def leads_to(self, cluster: Cluster) -> bool:
        """Check whether a cluster's history includes the start of this item."""
        return len(cluster.trace) >= self.since and cluster.trace[self.since - 1] == self.last

    def fork(self) -> Runner:
        """Return a runner on a copy of the cluster."""
        return self.runner.fork()

    def run_checks(self, runner: Runner | None = None) -> list[CheckResult]:
        """Run the checks on the learner's cluster, or on another runner's."""
        runner = runner or self.runner
        # Reading the files afterward could record a text that the checks have not seen.
        work = self._describe_work() if runner is self.runner else None
        results = checks.run_checks(runner, self.before)
        if failure := next((one for one in results if not one.holds), None):
            leftovers.explain_failure(failure, runner, self.before)
        self._checked_work, self._unmet_check = work, failure.hinted_check if failure else None
        return results

    def find_unmet_check(self) -> Check | None:
        """Return the first check that the learner's cluster does not pass, if there is one."""
        if not self.item.checks or not self.leads_to(self.cluster):
            return None
        work = self._describe_work()
        if work != self._checked_work:
            results = checks.iter_checks(self.runner, self.before, explains=False)
            self._unmet_check = next((one.hinted_check for one in results if not one.holds), None)
            self._checked_work = work
        return self._unmet_check

    def is_untouched(self) -> bool:
        """Check whether the learner has changed neither the cluster nor a file."""
        return not has_changes(self.cluster, self.since) and not self.runner.has_edited_files()

    def advise_on_files(self) -> str:
        """Say why the learner's changes to the manifests are not in the cluster, if they aren't."""
        files = self.runner.read_manifests() if self.item.manifests else {}
        # The files that a task begins with may not be meant to be applied as they are.
        if not files or files.items() <= self.read_handouts().items():
            return ""
        return file_advice.advise_on_files(self.runner)

    def _describe_work(self) -> object:
        """Return all that the checks depend on. A cluster follows from its inputs and its age."""
        cluster, runner = self.cluster, self.runner
        history = list(cluster.history.inputs), cluster.now, len(cluster.trace)
        return history, dict(runner.read_manifests()), runner.answer, cluster.kubeconfig

    def has_progress(self, results: list[CheckResult]) -> bool:
        """Check whether any check passes now that failed at the start."""
        passing = [result.check for result in results if result.holds]
        known = self.before.outcomes
        if any((check, False) in known for check in passing):
            return True
        untried = tuple(check for check in passing if (check, True) not in known)
        untouched = Runner(self.before.cluster, replace(self.item, checks=untried))
        for result in checks.iter_checks(untouched, self.before, explains=False) if untried else ():
            known.append((result.check, result.holds))
            if not result.holds:
                return True
        return False

    def is_root_cause(self, what: str) -> bool:
        """Check whether a name, such as `quota/budget`, is the incident's root cause.

        Raises ApiError if the name has an unknown kind.
        """
        return causes.matches_cause(what, self.culprits, self.before.moment)

    @cached_property
    def culprits(self) -> list[causes.Culprit]:
        """What the `break` script acted on."""
        events = [self.before.cluster.trace[number] for number in self.broke]
        return causes.find_culprits(events, self.before.moment)

    def find_true_options(self) -> str:
        """Return the letters of a question's options that turn out to be true."""
        if self.item.is_diagnosis:
            # The learner's experiments and repairs must not change the answer.
            return find_true_options(Runner(self.before.cluster.fork(), self.item), self.before)
        return find_true_options(self.fork(), self.before)


def find_true_options(runner: Runner, before: InitialState) -> str:
    """Run a question's commands, and return the letters of the options that are then true."""
    runner.kubeconfig = runner.pin_kubeconfig(before.cluster).kubeconfig
    runner.run(runner.item.broken)
    return check_options(runner, before)


def check_options(runner: Runner, before: InitialState) -> str:
    """Collect the evidence in `runner.evidence`, and return the letters of the true options."""
    failures = run_options(runner, before)
    return "".join(letter for letter, failure in failures.items() if failure is None)


def run_options(runner: Runner, before: InitialState) -> dict[str, CheckFailedError | None]:
    """Collect the evidence, and return each option's failure, or None if the option is true."""
    runner.evidence = collect_evidence(runner)
    return {
        letter: checks.run_check(runner.cluster, option.when, runner, before)
        for letter, option in runner.item.lettered.items()
    }
