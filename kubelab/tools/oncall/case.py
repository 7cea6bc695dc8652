"""What the parts of one diagnosis share, and how a chain of problems becomes an answer."""

from __future__ import annotations

from collections.abc import Callable
from functools import cached_property
from itertools import pairwise

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, key_of
from kubelab.control_plane.scheduler.whatif.decide import is_running
from kubelab.explain.checkup.record import Concern, Harm
from kubelab.explain.checkup.troubles import CONTROL_ROLES
from kubelab.explain.health.clues import describe_limit
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.links.walk import can_tell
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.records.holds import describe_hold, find_subject
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.tools.oncall import coverage
from kubelab.tools.oncall.answer import CERTAIN, LIKELY, NO_ANSWER, UNKNOWN, Answer
from kubelab.tools.oncall.broken_links import add_likely_remedies
from kubelab.tools.oncall.evidence import list_evidence
from kubelab.tools.oncall.findings import add_findings
from kubelab.tools.oncall.likely_remedies import LikelyRemedies

# How long the scheduler of a new copy may take to sync its caches.
START_SECONDS = 5
# The reasons that describe a state without giving its cause.
UNEXPLAINED = (
    Reason.NOT_CREATED,
    Reason.UNOBSERVED,
    Reason.UNDECIDED,
    Reason.STARTING,
    Reason.NOT_READY,
    Reason.OTHER_SCHEDULER,
    Reason.TERMINATING,
    Reason.UNCONFIRMED,
    Reason.DEGRADED,
    Reason.ROLLOUT,
    Reason.RETRY,
    Reason.NO_ENDPOINTS,
)


def with_scheduler_running(cluster: ClusterLike) -> ClusterLike:
    """Return a fork whose scheduler has synced its caches, unless it is stopped."""
    twin = cluster.fork()
    if "scheduler" in twin.world.replacements:
        return twin
    scheduler = twin.scheduler.component
    twin.run_until(lambda c: scheduler().stopped or is_running(scheduler()), START_SECONDS)
    return twin


def format_about(obj: Obj) -> str:
    """Format the subject of an answer, such as `pod/shop/web`."""
    return f"{obj['kind'].lower()}/{key_of(obj).lstrip('/')}"


def format_name(obj: Obj) -> str:
    """Name an object in a headline, as in `pod shop/web`."""
    return format_about(obj).replace("/", " ", 1)


class Case:
    """One call of `diagnose`. It reads the user's cluster, and experiments only on forks."""

    def __init__(self, cluster: ClusterLike, diagnose: Callable[[Case, Obj], Answer]) -> None:
        self.cluster, self.problems = cluster, Problems(cluster, reveals=True)
        self.stored, self.facts = self.problems.stored, coverage.get_import_facts(cluster)
        self.likely_remedies = LikelyRemedies(self.problems)
        self._diagnose = diagnose
        self._seen: set[Subject] = set()
        # Only the object that the user has asked about gets the checkup's findings.
        self.tells_findings = True

    @cached_property
    def twin(self) -> ClusterLike:
        """The copy for scheduling cycles and dry runs."""
        return with_scheduler_running(self.cluster)

    @property
    def concerns(self) -> list[Concern]:
        """What the checkup finds."""
        return self.likely_remedies.concerns

    def serves_load_badly(self, obj: Obj) -> bool:
        """Check for a load that fails or has slowed down, which one test request does not show."""
        harms = Harm.REQUESTS_FAIL, Harm.SLOW
        loud = (one for one in self.concerns if one.harm in harms and not one.is_quiet)
        return any(get_subject(obj) in one.about for one in loud)

    @cached_property
    def outages(self) -> list[Problem]:
        """The problems of the control plane, which every answer mentions."""
        outages = filter(None, map(self.problems.find_outage, CONTROL_ROLES))
        return [*outages, *self.problems.static_pod_problems.values()]

    def find(self, kind: str, key: str) -> Obj | None:
        return find_subject(self.stored.moment, Subject(kind, key))

    def follow(self, *objects: Obj) -> tuple[Answer, ...]:
        """Diagnose those of some objects that this diagnosis has not covered yet."""
        answers = []
        for obj in objects:
            if get_subject(obj) not in self._seen:
                self._seen.add(get_subject(obj))
                is_first, self.tells_findings = self.tells_findings, False
                answer = self._add_root_cause(obj, self._examine(obj))
                if is_first and can_tell(self.problems):
                    answer = add_findings(self.problems, self.concerns, obj, answer)
                answers.append(add_likely_remedies(self.likely_remedies, obj, answer))
        return tuple(answers)

    def find_state_in(self, fork: ClusterLike, subject: Subject) -> str:
        """Return the state that this diagnosis would give an object in a fork."""
        case = Case(fork, self._diagnose)
        case.tells_findings = False
        obj = case.find(*subject)
        return case._examine(obj).state if obj else NO_ANSWER

    def _examine(self, obj: Obj) -> Answer:
        problem = self.problems.find_for(obj) if self.problems.stale_objects else None
        if problem and problem.root.reason == Reason.STALE_CACHE:
            # Any test would only find symptoms, such as a port on which nothing listens.
            return self.explain(format_about(obj), "StaleCache", problem)
        return self._diagnose(self, obj)

    def _add_root_cause(self, obj: Obj, answer: Answer) -> Answer:
        """Take the cause of the object's own problem, or else the first that a test has found."""
        if answer.state == NO_ANSWER:
            return answer
        if problem := self.problems.find_for(obj):
            return answer._replace(root_cause=problem.root_cause)
        causes = [one.root_cause for one in (answer, *answer.parts) if one.root_cause]
        subject = get_subject(obj)
        causes += [one.root_cause for one in self.problems.switches if one.subject == subject]
        return answer._replace(root_cause=next(iter(causes), None))

    def follow_unhealthy(self, *objects: Obj) -> tuple[Answer, ...]:
        """Like `follow`, but leave out the objects that work."""
        return tuple(
            one
            for one in self.follow(*objects)
            if one.state != "Healthy" and (one.state != "NoSelector" or one.reasons)
        )

    def describe_holds(self, obj: Obj) -> tuple[str, ...]:
        """Describe everything that an object waits for, even if that is no problem."""
        return tuple(map(describe_hold, self.problems.holds.get(get_subject(obj), ())))

    def explain(self, about: str, state: str, problem: Problem) -> Answer:
        """Build the answer that follows a problem to its root cause."""
        root = problem.root
        evidence = list_evidence(self.problems, problem)
        links = [b.text for a, b in pairwise(problem.chain) if b.text not in a.text]
        reasons = (*(f"because {text}" for text in links), *evidence)
        sure, notes = CERTAIN, []
        if root.reason in UNEXPLAINED and not evidence:
            sure = UNKNOWN
            notes = ["kubelab does not know why: no component has recorded a reason."]
        elif root.is_inferred and root.setting:
            sure, notes = LIKELY, ["That this setting is the cause is inferred."]
        elif root.is_inferred:
            sure, notes = LIKELY, ["This is inferred from the stored status and Events."]
        elif root.reason == Reason.INIT_CONTAINER:
            sure = LIKELY
        # Starting a component again does not help if it has stopped for a reason of its own.
        is_repeatable = bool(evidence) and root.reason == Reason.STOPPED
        advice = (problem.remedy,) if problem.remedy and not is_repeatable else ()
        answer = Answer(about, state, f"{problem.text}.", reasons, (), advice, sure, tuple(notes))
        if limit := describe_limit(self.problems, root):
            answer = answer._replace(says=f"{limit}. Here, {answer.says}", sure=UNKNOWN)
        return answer._replace(root_cause=problem.root_cause)
