"""Tell a learner whose files are right that their cluster has something left from before.

The goals stay unmet, because the cluster is what is graded. A remedy is offered only after it has
worked on a fork.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from itertools import islice
from typing import NamedTuple

from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.cluster.cluster import Cluster
from kubelab.explain.records.actions import get_action_log
from kubelab.learn.packs.hooks import grading_hook
from kubelab.learn.packs.items import Check
from kubelab.learn.packs.playing import deletions, drift, folders, namespaces
from kubelab.learn.packs.playing.checks import (
    SETTLE_SECONDS,
    START_OVER,
    CheckResult,
    InitialState,
    iter_checks,
)
from kubelab.learn.packs.playing.observations import format_namespace
from kubelab.learn.packs.playing.runner import CommandFailedError, Runner
from kubelab.learn.packs.results.verdicts import Finding, fork_cluster
from kubelab.sim.running.history import EventLimitReached

MAX_REMEDIES = 4
# What these do depends only on their latest version, unlike a Secret that a pod has already read.
FORGETFUL_RESOURCES = ("deployments", "horizontalpodautoscalers", "ingresses", "networkpolicies")
FILES_WORK = "Your files work on a new cluster"
HAS_LEFTOVER = FILES_WORK + ", but this one still has {leftover} from before."


class Remedy(NamedTuple):
    """A leftover, and the arguments with which kubectl removes it."""

    leftover: str
    arguments: str
    needs_apply: bool = False


def explain_failure(result: CheckResult, runner: Runner, before: InitialState) -> None:
    """Replace the finding of a task's first failure, if the files pass on a new cluster."""
    error, check = result.failed, result.check
    if error is None or not runner.item.manifests or check.look.kind == "rebuild":
        return
    has_advice = error.finding.advice and not error.finding.is_remedy
    if grading_hook.get() or has_advice or error.finding.loss:
        # A grader needs only the result. A deletion and a faulty or unapplied file are named.
        return
    work = runner.read_manifests(), runner.answer
    if work == before.failed_work:
        return
    try:
        rebuilt = _rebuild(runner, before, check, is_refused=error.finding.is_remedy)
        if rebuilt is None:
            return
        others = [one for one in runner.item.checks if one != check and one.look.kind != "rebuild"]
        # The failed check comes first, because it usually fails again.
        if not _passes(rebuilt, before, check, *others):
            before.failed_work = work
            return
        rebuilt.cluster.run(SETTLE_SECONDS)
        remedies = list(islice(_iter_remedies(runner, rebuilt.cluster), MAX_REMEDIES))
        if namespaces.get_default_namespace(runner.cluster) != "default":
            remedies = [_name_default_namespace(one) for one in remedies]
        if error.finding.is_remedy:
            # The cluster has refused a file, so only a remedy that lets it in can help.
            remedies = [one for one in remedies if one.needs_apply]
        remedy = next((one for one in remedies if _is_cure(one, check, runner, before)), None)
    except (CommandFailedError, EventLimitReached):
        return
    command = f"kubectl {remedy.arguments}" if remedy else error.finding.command
    if error.finding.is_remedy and command == error.finding.command:
        advice = f"{FILES_WORK}. {error.finding.advice}"
        error.finding = error.finding._replace(observation="", advice=advice)
        return
    if remedy is None and deletions.list_deleted(runner, before.moment):
        # This cluster may lack something, so what the check saw is the best that is known.
        advice = f"{error.finding.cause} {FILES_WORK}. {START_OVER}".lstrip()
        error.finding = error.finding._replace(advice=advice)
        return
    if remedy is None:
        advice = f"{HAS_LEFTOVER.format(leftover='something')} {START_OVER}"
        error.finding = error.finding._replace(observation="", cause="", advice=advice)
        return
    then = ", and apply again" if remedy.needs_apply else ""
    advice = f"{HAS_LEFTOVER.format(leftover=remedy.leftover)} Type `{command}`{then}."
    error.finding = Finding("", command, check.that, advice=advice, is_remedy=True)


def _name_default_namespace(remedy: Remedy) -> Remedy:
    command = namespaces.add_namespace(f"kubectl {remedy.arguments}", "default")
    return remedy._replace(arguments=command.removeprefix("kubectl "))


def _rebuild(
    runner: Runner, before: InitialState, check: Check, *, is_refused: bool
) -> Runner | None:
    """Apply the files to a new cluster, unless the learner's history has left nothing behind."""
    history = _list_changes(runner.cluster, before)
    if not history:
        return None
    rebuilt = runner.copy_for(fork_cluster(before.cluster))
    folders.apply_manifests(rebuilt, runner.read_manifests())
    further = history - _list_changes(rebuilt.cluster, before)
    # An experiment on each node depends on where earlier rollouts have put the pods.
    if is_refused or (further and check.each) or not all(map(_is_harmless_edit, further)):
        return rebuilt
    return rebuilt if further and drift.describe_drift(runner.cluster, rebuilt.cluster) else None


def _list_changes(cluster: Cluster, before: InitialState) -> Counter[tuple[str, str]]:
    """Count the learner's changes by their HTTP method and path, or else by their verb."""
    start = len(before.cluster.trace)
    events = (cluster.event(one) for one in get_action_log(cluster).changes if one > start)
    return Counter(
        (one.detail.get("method", one.verb), one.detail.get("path", "")) for one in events
    )


def _is_harmless_edit(change: tuple[str, str]) -> bool:
    method, path = change
    return method == "PATCH" and any(f"/{plural}/" in path for plural in FORGETFUL_RESOURCES)


def _passes(runner: Runner, before: InitialState, *checks: Check) -> bool:
    trial = runner.copy_for(runner.cluster)
    trial.item = replace(runner.item, checks=tuple(replace(one, reports=()) for one in checks))
    return all(result.holds for result in iter_checks(trial, before, explains=False))


def _is_cure(remedy: Remedy, check: Check, runner: Runner, before: InitialState) -> bool:
    trial = runner.fork()
    trial.limit_events()
    status, _, _ = trial.kubectl(remedy.arguments)
    try:
        if remedy.needs_apply:
            folders.apply_manifests(trial, runner.read_manifests())
    except CommandFailedError:
        return False
    return not status and _passes(trial, before, check)


def _iter_remedies(runner: Runner, rebuilt: Cluster) -> Iterator[Remedy]:
    """Yield what may be left over, with the most specific suspects first."""
    own = runner.cluster
    moment = own.moment()
    for node in moment.list("Node"):
        if get(node, "spec", "unschedulable"):
            yield Remedy(f"a cordon on {name_of(node)}", f"uncordon {name_of(node)}")
    for cronjob in moment.list("CronJob"):
        if names := [job["name"] for job in get(cronjob, "status", "active") or ()]:
            arguments = f"delete job {' '.join(names)}{format_namespace(namespace_of(cronjob))}"
            yield Remedy("unfinished Jobs" if names[1:] else "an unfinished Job", arguments)
    for obj in moment.list("StatefulSet"):
        claims = [
            f"pvc/{name_of(claim)}"
            for claim, new in drift.iter_pairs(own, rebuilt, "PersistentVolumeClaim")
            if namespace_of(claim) == namespace_of(obj) and new and _is_other_disk(claim, new)
        ]
        if claims:
            targets = " ".join([f"statefulset/{name_of(obj)}", *claims])
            yield Remedy("claims", f"delete {targets}{format_namespace(namespace_of(obj))}", True)
        else:
            yield Remedy(drift.name_object(obj), f"delete {_format_target(obj)}", True)
    for obj in drift.list_extras(own, rebuilt)[:2]:
        yield Remedy(drift.name_object(obj), f"delete {_format_target(obj)}")
    for kind in ("Deployment", "Pod"):
        for obj in moment.list(kind):
            if not folders.find_file(runner.read_manifests(), f"{kind.lower()} {name_of(obj)}"):
                continue
            if kind == "Pod":
                yield Remedy(drift.name_object(obj), f"delete {_format_target(obj)}", True)
            else:
                yield Remedy(f"pods of {name_of(obj)}", f"rollout restart {_format_target(obj)}")


def _is_other_disk(claim: Obj, new: Obj) -> bool:
    fields = ("resources", "accessModes", "storageClassName")
    return any(get(claim, "spec", field) != get(new, "spec", field) for field in fields)


def _format_target(obj: Obj) -> str:
    return f"{obj['kind'].lower()} {name_of(obj)}{format_namespace(namespace_of(obj) or '')}"
