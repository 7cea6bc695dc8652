"""The record of one finding of the checkup, and how a detector builds it."""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from enum import IntEnum, auto
from typing import NamedTuple

from kubelab.api.helpers.links.record import Grade, Miss
from kubelab.api.helpers.links.table import TEMPLATES, get_pod_path
from kubelab.api.objects import get, namespace_of
from kubelab.explain.health.inference import Stored, get_subject
from kubelab.explain.health.links.objects import find_author, list_in
from kubelab.explain.health.links.wording import describe_miss, is_told, write_sentence
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.records.holds import find_subject, name_subject
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.records.reasons import Subject

MAX_AFFECTED = 3


class Harm(IntEnum):
    """What a finding means for an app, beginning with the worst."""

    LOST_DATA = auto()
    REQUESTS_FAIL = auto()
    FAULT = auto()
    DOWN = auto()
    UNREACHABLE = auto()
    DENIED = auto()
    SLOW = auto()
    IDLE_RULE = auto()


class Key(NamedTuple):
    """What identifies a finding at any moment and in any fork. It names no workload's pod."""

    harm: Harm
    app: Subject
    reason: str


class Concern(NamedTuple):
    """One finding of the checkup.

    Attributes:
        subject: The object that shows the harm, which may be one pod of an app.
        statement: A clause that says what is wrong, without the broken link.
        cause: A clause that gives only the root cause.
        root: What is equal in all findings of one moment that have this root cause.
        about: The cause's chain, both ends of the link, their apps and those apps' Services.
        is_quiet: Whether working apps have such findings too, so that only a failure makes it news.
        problem: The chain of problems, if a status, a hold or a fault shows the harm.
        miss: The broken link behind it.
        merged: The lesser findings that have the same root cause.
    """

    key: Key
    subject: Subject
    statement: str
    cause: str
    root: Hashable
    about: frozenset[Subject]
    is_quiet: bool = False
    problem: Problem | None = None
    miss: Miss | None = None
    merged: tuple[Concern, ...] = ()

    @property
    def harm(self) -> Harm:
        return self.key.harm

    @property
    def parts(self) -> tuple[Concern, ...]:
        """This finding and those that were merged into it, each on its own."""
        return (self._replace(merged=()), *self.merged)

    @property
    def own_keys(self) -> set[Key]:
        """Its key or, for a fault of several nodes or components, that of each of them."""
        faults = self.problem.parts if self.problem and self.harm is Harm.FAULT else ()
        return {self.key._replace(app=one.subject) for one in faults} or {self.key}

    @property
    def text(self) -> str:
        """The whole finding, in lower case at the start and without a final period."""
        text = self.statement
        # A changed setting is the cause of the findings that it is merged with, and no victim.
        settings = [one for one in self.merged if one.problem and one.problem.setting]
        if settings:
            text += f", because {settings[0].cause}"
        victims = (one.key.app for one in self.merged if one not in settings)
        apps = dict.fromkeys(one for one in victims if one != self.key.app)
        if apps and self.harm is not Harm.REQUESTS_FAIL:
            names = join_names(map(name_subject, apps), MAX_AFFECTED)
            text += f". This also affects {names}"
        if self.miss and not is_told(self.miss, text):
            text += f". {write_sentence(self.miss).removesuffix('.')}"
        return text


def build_concern(
    problems: Problems,
    harm: Harm,
    subject: Subject,
    reason: str,
    statement: str,
    *,
    cause: str = "",
    problem: Problem | None = None,
    miss: Miss | None = None,
    about: Iterable[Subject] = (),
    is_quiet: bool = False,
) -> Concern:
    """Return a finding, with the key, the root and the objects that follow from its parts.

    Args:
        problems: The moment that is examined.
        harm: What the finding means for the app.
        subject: The object that shows the harm.
        reason: What tells it from the app's other findings. It must not name a pod or a time.
        statement: A clause that says what is wrong.
        cause: A clause with only the root cause, unless the link or the problem gives it.
        problem: The chain of problems behind it.
        miss: The broken link behind it.
        about: Further objects that it concerns.
        is_quiet: Whether working apps have such findings too. A likely slip is never quiet.
    """
    stored = problems.stored
    key = Key(harm, find_app(stored, subject), str(reason))
    subjects = [subject, *about, *(link.subject for link in (problem.chain if problem else ()))]
    root: Hashable = key
    if miss:
        subjects += [get_subject(end.obj) for end in (miss.wanted, miss.found) if end.obj]
        root = cause = describe_miss(miss)
        is_quiet = is_quiet and miss.grade is not Grade.LIKELY
    elif problem:
        root, cause = identify_root(stored, problem), cause or problem.root.brief
    related = frozenset(_add_neighbors(stored, subjects))
    return Concern(
        key, subject, statement, cause or statement, root, related, is_quiet, problem, miss
    )


def identify_root(stored: Stored, problem: Problem) -> Hashable:
    """Return what all problems with the same root cause have in common."""
    root = problem.root
    if root.setting:
        return root.text
    if root.is_fault:
        # One fault covers all the nodes or components that are in the same state.
        return root.reason
    reason, subject = problem.root_cause
    # One node can have several expired certificates, and one pod several failing containers.
    part = root.values.get("certificate") or root.values.get("container")
    return reason, find_app(stored, subject), part


def find_app(stored: Stored, subject: Subject) -> Subject:
    """Return the workload that a pod, a ReplicaSet or a Job belongs to, or else the subject."""
    is_part = subject.kind in ("Pod", "ReplicaSet", "Job")
    obj = find_subject(stored.moment, subject) if is_part else None
    return get_subject(find_author(stored, obj)) if obj else subject


def _add_neighbors(stored: Stored, subjects: list[Subject]) -> set[Subject]:
    """Add the apps of some objects, and the Services in front of those apps."""
    apps = dict.fromkeys(find_app(stored, one) for one in subjects)
    about = {*subjects, *apps}
    for app in apps:
        if app.kind in TEMPLATES and (obj := find_subject(stored.moment, app)):
            labels = get(obj, *get_pod_path(obj, "metadata", "labels"), default={})
            for service in list_in(stored, "Service", namespace_of(obj)):
                selector = get(service, "spec", "selector")
                if isinstance(selector, dict) and selector and selector.items() <= labels.items():
                    about.add(get_subject(service))
    return about
