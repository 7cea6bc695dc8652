"""Hosts in which a student's class is only the core of a larger built-in component.

A store sits inside an etcd member, for example, behind the built-in request handling. Such a host
sees every question that the class is asked and every answer that it gives, so it can audit them. A
wrong answer still takes effect. The host only records a finding in the trace, and a trial turns
the findings whose topic belongs to its stage into violations.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from typing import Any, ClassVar, NoReturn

from kubelab.learn.diy.cluster_trial import ClusterTrial
from kubelab.learn.diy.hosting import Host
from kubelab.learn.diy.log import read_log
from kubelab.learn.diy.search import Belief, Violation
from kubelab.sim.kernel import Event
from kubelab.sim.user_code.guard import Guard
from kubelab.sim.user_code.mistakes import Mistake


class EmbeddingHost(Host):
    """A host that can run several classes, and whose events keep their built-in descriptions."""

    def create_guard(self, program: type) -> Guard:
        return Guard(program, seed=f"{self.world.seed}/{self.name}/{self.now}")

    def call_guard(
        self, guard: Guard, method: str, *args: object, convert: Callable[[Any], Any] | None = None
    ) -> Any:
        """Call a method of a student's class. A Mistake is reported and then raised again."""
        self.note(stand_in=guard.program.__name__, embedded=True)
        try:
            result = guard.call(self, method, *args, convert=convert, now=self.seconds)
        except Mistake as mistake:
            self._log_output(guard)
            self._report(mistake)
            raise
        self._log_output(guard)
        return result

    def fail_method(self, guard: Guard, method: str, problem: str) -> NoReturn:
        """Report and raise a Mistake that came to light only after a method had returned."""
        code = getattr(getattr(guard.program, method), "__code__", None)
        mistake = Mistake(guard.program, problem, (code, code.co_firstlineno) if code else None)
        self._report(mistake)
        raise mistake

    def record_finding(
        self, topic: str, sentence: str, subject: str, believed: str, actual: str, hint: str = ""
    ) -> None:
        """Record in the current event that the student's class has behaved incorrectly."""
        finding = (topic, sentence, subject, believed, actual, hint)
        self.note(findings=(*self.world.detail.get("findings", ()), finding))


def is_defined(program: type, base: type, method: str) -> bool:
    """Check whether a student's class overrides a method of its lab's base class."""
    return getattr(program, method) is not getattr(base, method)


def require_methods(program: type, base: type, methods: Collection[str]) -> None:
    """Raise Mistake if a class lacks one of the methods that a stage is about."""
    for method in methods:
        if not is_defined(program, base, method):
            raise Mistake(program, f"this stage needs the method {method}, which is missing")


def raise_findings(event: Event, topics: Collection[str]) -> None:
    """Raise Violation if an event has a finding on one of the topics."""
    for topic, sentence, *belief, hint in event.detail.get("findings", ()):
        if topic in topics:
            raise Violation(sentence, [Belief(*belief)] if any(belief) else [], hint)


class AuditedTrial(ClusterTrial):
    """A trial in a whole cluster, which fails on the host's findings about `topics`."""

    topics: ClassVar[tuple[str, ...]] = ()

    def inspect_event(self, event: Event) -> None:
        raise_findings(event, self.topics)

    def list_log(self) -> Sequence[str]:
        # A class may run only during the warm-up, and its output from then is worth seeing.
        since = self.cluster.world.replacements[self.lab].since
        mistake = self.broken_at.detail.get("mistake") if self.broken_at else None
        lines = read_log(self.cluster, since=since)
        return [line for line in lines if not (mistake and line.endswith(mistake))]

    def find_mistake(self) -> Event:
        return self.broken_at or self.cluster.trace[-1]

    def compare_beliefs(self, event: int) -> list[Belief]:
        findings = self.cluster.event(event).detail.get("findings", ())
        return [Belief(*belief) for topic, _, *belief, hint in findings if topic in self.topics]
