"""The four parts of an ending, and the order in which they claim its headline."""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum, IntEnum, auto
from typing import TYPE_CHECKING, NamedTuple

from kubelab.addons.autoscaler.findings import Cause
from kubelab.api.helpers.links.record import Miss
from kubelab.api.objects import Obj
from kubelab.explain.checkup.blame.suspects import Suspects
from kubelab.explain.checkup.record import Concern
from kubelab.explain.health.clues import EXITS
from kubelab.explain.health.links.mends import Mend
from kubelab.explain.health.problems import Problem, RootCause
from kubelab.explain.readers.edits import Edit
from kubelab.explain.records.namesakes import Homes
from kubelab.explain.wording.preemptions import Preemption
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.addons.load.statistics import FailureOrigin

# Unlike a policy, these reasons for a failed connection cannot be intended.
MISROUTED = (
    Reason.CLOSED_PORT,
    Reason.NO_NAMED_PORT,
    Reason.NO_SERVER,
    Reason.STALE_RULES,
    Reason.STALE_ENDPOINT,
)
# A change to one of these can make a NetworkPolicy allow a connection.
POLICY_INPUTS = ("NetworkPolicy", "Pod", "Namespace")
# An app that falls short for these reasons is not stuck.
HARMLESS = (Reason.PAUSED, Reason.RETRY_DUE)
# The results in which data is lost. No summary of many apps takes their place.
LOSSES = ("data left", "disk deleted", "disks deleted")
# The results in which data has come to no harm. They explain no failure, and end none.
KEPT = ("files found", "claim stays", "claims stay", "disk retained", "disks retained")


class Rank(IntEnum):
    """What a finding is about. The one that comes first here takes the headline.

    What is wrong comes first, with the gravest at the top. From `DECIDER` to `FAULT` follows
    what the user has achieved, and only then the side effects on the cluster's own pods.
    """

    BLOCKED = auto()
    INTERRUPTION = auto()
    BROKEN = auto()
    REJECTED = auto()
    OUTAGE = auto()
    DECIDER = auto()
    APP = auto()
    RESPONSE = auto()
    COMPONENT = auto()
    FAULT = auto()
    SYSTEM_APP = auto()
    RECOVERY = auto()
    # Every ending has a change, so what follows it never takes the headline.
    CHANGE = auto()
    ASIDE = auto()


class Fact(NamedTuple):
    """The name of a row in `texts.py`, and the values that the row refers to."""

    name: str
    values: Mapping[str, object] = {}


class Fate(Enum):
    IN_EFFECT = auto()
    REFUSED = auto()
    UNDONE = auto()
    WAITING = auto()


class Change(NamedTuple):
    """What became of the user's action.

    Attributes:
        subject: The object, node or component that the fate is about, if there is one.
        facts: The result, followed by its details.
        problem: The refusal, or what the change waits for.
        written: Every object that the user wrote.
        is_contested: Whether it keeps being undone and redone.
        is_failed_request: Whether it was a lookup or a request to an app, and has failed.
        request: The event in which that lookup or request began.
        access: Whether it was stored despite a timeout or without some fields, and who made it
            with which permission, unless that was the administrator.
        drain: The budgets and DaemonSets that a drain has met.
    """

    fate: Fate
    subject: Subject | None
    rank: Rank
    facts: tuple[Fact, ...]
    problem: Problem | None = None
    written: tuple[Subject, ...] = ()
    is_contested: bool = False
    is_failed_request: bool = False
    request: int = 0
    access: tuple[Fact, ...] = ()
    drain: tuple[Fact, ...] = ()


class EffectKind(Enum):
    NEW = auto()
    GONE = auto()
    CHANGED = auto()
    BROKEN = auto()
    REPAIRED = auto()
    # What a disk or an autoscaler means for the subject, besides what became of its pods.
    DECIDER = auto()


class Effect(NamedTuple):
    """One difference that the action has made.

    Attributes:
        facts: The result, followed by its details. An aside may have none.
        problem: What is wrong with a subject that is newly broken.
        fields: The paths that differ in a changed object, such as `spec.replicas`.
    """

    kind: EffectKind
    subject: Subject
    rank: Rank = Rank.ASIDE
    facts: tuple[Fact, ...] = ()
    problem: Problem | None = None
    fields: tuple[str, ...] = ()


class Reach(Enum):
    """How many of a client's test connections succeeded."""

    ALL = auto()
    SOME = auto()
    NONE = auto()
    UNTESTED = auto()


class Connection(NamedTuple):
    """Whether a client reached one port of a Service before the action, and does now.

    Attributes:
        client: A workload, a pod without one, or a node.
        subject: The Service. That of the cluster's DNS is tested with a lookup.
        problem: Why connections fail now.
        is_news: Whether the action has broken or restored it.
        node: The node of the tested pod, if the client's pods on other nodes may fare better.
        facts: What to say instead of who cannot reach what.
        has_called: Whether the client has used the Service itself. Otherwise it is never named.
        is_selective: Whether that of another client to the same Service fares differently.
        gates: The decisions of the NetworkPolicies on its way.
        outlasts_repair: Whether another fault keeps it failing after a repair.
    """

    client: Subject
    subject: Subject
    port: int
    before: Reach
    after: Reach
    problem: Problem | None = None
    is_news: bool = False
    rank: Rank = Rank.ASIDE
    node: str = ""
    facts: tuple[Fact, ...] = ()
    has_called: bool = False
    is_selective: bool = False
    gates: tuple[Obj, ...] = ()
    outlasts_repair: bool = False


class Traffic(NamedTuple):
    """How the requests of the loads have fared.

    Attributes:
        failed: The failures during the story, and in an outage that was under way at its start.
        failing_share: The share of the latest requests to `targets` that failed.
        origin: Where the most common failure began, among the latest ones if there are any.
        cut_off: The loads whose latest requests all failed, unless another fails only in part.
        spared: The loads whose latest requests all succeeded.
        has_stopped: Whether a load that lost requests has stopped, so no recovery is known.
        is_new: Whether a load fails that did not fail just before the story.
        targets: Where requests fail now, or else where they have failed, or else where they go.
        spared_targets: The targets of the other running loads.
        outage_ns: The time from the first of the `failed` requests to the last.
    """

    failed: int
    failing_share: float
    origin: FailureOrigin | None
    cut_off: tuple[str, ...] = ()
    spared: tuple[str, ...] = ()
    has_stopped: bool = False
    is_new: bool = False
    targets: tuple[str, ...] = ()
    spared_targets: tuple[str, ...] = ()
    outage_ns: int = 0


class Clients(NamedTuple):
    """What clients notice.

    Attributes:
        connections: The results of the probes. There are none if nothing relevant has changed.
        untested: What the probes left out.
        traffic: The results of the running loads.
        interruption: Why requests failed on the way, or else what a Service went through.
        has_outage: Whether requests still fail, and the story has to do with that.
        other_traffic: The results of the loads that the action has nothing to do with.
        downtime: How many Services had no endpoints for a while, if several did.
    """

    connections: tuple[Connection, ...] = ()
    untested: Fact | None = None
    traffic: Traffic | None = None
    interruption: Fact | None = None
    has_outage: bool = False
    other_traffic: Traffic | None = None
    downtime: Fact | None = None

    @property
    def lost(self) -> list[Connection]:
        return [one for one in self.connections if one.is_news and one.problem]

    @property
    def unrepaired(self) -> list[Connection]:
        return [one for one in self.connections if one.outlasts_repair]

    @property
    def restored(self) -> list[Connection]:
        return [one for one in self.connections if one.is_news and not one.problem]


class Stall(NamedTuple):
    """Work that is left undone because of a fault.

    Attributes:
        outage: The fault that was injected.
        work: What nothing does now.
        trigger: Another fault that has made the work necessary, such as a node's power cut.
        symptom: The outage as it appears among the causes of an object's problem.
    """

    outage: Problem
    work: Fact
    trigger: Problem | None = None
    symptom: Problem | None = None


class NodeScaling(NamedTuple):
    """Why the cluster autoscaler adds no node for the story's pods, and why it keeps some nodes."""

    pending: tuple[Cause, ...]
    kept: tuple[tuple[str, Cause], ...]
    now_ns: int


class Role(IntEnum):
    """What a finding of the checkup is to an ending, beginning with the most needed."""

    # It is why the story's requests fail.
    CAUSE = auto()
    # It concerns the object that the action was aimed at, or the app that a request went to.
    TOUCHED = auto()
    # It concerns a neighbor of that object, or the headline has a cause of its own.
    BESIDE = auto()
    # It concerns another app, and takes only a sentence that would stay empty.
    ELSEWHERE = auto()


class Standing(NamedTuple):
    """A finding of the checkup that an ending may add to its sentences."""

    concern: Concern
    role: Role


Finding = Change | Effect | Connection


class Ending(NamedTuple):
    """The answer to a story.

    Attributes:
        earlier: The problems and faults that remain, and that the action has not caused.
        has_remedy: Whether the remedy for the headline's problem has helped on a fork.
        has_looked_ahead: Whether it has lasted on a fork. Otherwise it only describes the present.
        preemption: The pods that had to make room for others, which explains the apps' results.
        unfinished: An object beyond the action's reach on which earlier work is still going on.
        clues: The setting or the request behind the headline. A task's endings have none.
        other_clues: The same for the other apps that the action has broken.
        stalls: The faults that decide the outcome, whenever they began. A task's endings have none.
        homes: The namespaces that have an app of each name, to tell namesakes apart.
        hides_causes: Whether it belongs to a task, an incident or an exam.
        api_failure: Why the user's writes fail, although the action suggests that they work.
        first_repair: The fault that has to be repaired before that of the headline.
        replaces_partition: Whether the action has reconnected what an earlier partition cut off.
        missed: The earlier problem of an app that the action may have been meant to end.
        miss: The broken link behind the headline. A task's endings have none.
        mends: The remedies for that link, if it is likely to be a slip.
        edits: What the action has changed. A task's endings have none.
        restore: The untried way back from the one edit that a harm follows from.
        suspects: What has changed since a harmed app last worked. A task's endings have none.
        node_scaling: Why the node groups stay as they are. A task's endings do not say.
        concerns: What the checkup finds now, whatever the action was. A task's endings have none.
        standing: Those of them that no other sentence tells. The first that is news gets one.
    """

    change: Change
    effects: tuple[Effect, ...]
    clients: Clients
    earlier: tuple[Problem, ...]
    has_remedy: bool = False
    has_looked_ahead: bool = False
    preemption: Preemption | None = None
    unfinished: Subject | None = None
    clues: tuple[Fact, ...] = ()
    other_clues: tuple[tuple[Subject, Fact], ...] = ()
    stalls: tuple[Stall, ...] = ()
    homes: Homes = {}
    hides_causes: bool = False
    api_failure: Stall | None = None
    first_repair: Problem | None = None
    replaces_partition: bool = False
    missed: Effect | None = None
    miss: Miss | None = None
    mends: tuple[Mend, ...] = ()
    node_scaling: NodeScaling | None = None
    edits: tuple[Edit, ...] = ()
    suspects: Suspects | None = None
    restore: Mend | None = None
    concerns: tuple[Concern, ...] = ()
    standing: tuple[Standing, ...] = ()

    @property
    def headline(self) -> Finding:
        findings: list[Finding] = [self.change, *self.effects, *self.clients.connections]
        return min(findings, key=lambda one: one.rank)

    @property
    def leads_with_outage(self) -> bool:
        """Whether failing requests come before the headline's finding, which says less."""
        rank = self.headline.rank
        return self.clients.has_outage and rank > Rank.OUTAGE and rank is not Rank.RESPONSE

    @property
    def subject(self) -> Subject | None:
        return self.headline.subject

    @property
    def gated_connection(self) -> Connection | None:
        """The test connection that shows best what NetworkPolicies have to do with the story."""
        headline, written = self.headline, self.change.written
        if isinstance(headline, Connection):
            is_about_policy = any(one.kind in POLICY_INPUTS for one in written)
            return headline if headline.gates and (headline.problem or is_about_policy) else None
        for one in self.clients.connections if headline.rank is Rank.CHANGE else ():
            keys = (key for gate in one.gates for key in gate["selecting"])
            if any(Subject("NetworkPolicy", key) in written for key in keys):
                return one
        return None

    @property
    def root_cause(self) -> RootCause | None:
        """The root cause of the headline's problem, as `diagnose` gives it for `subject`."""
        problem = self.headline.problem
        return problem.root_cause if problem else None

    @property
    def is_symptom(self) -> bool:
        """Whether the root is an exit or a failing probe, with a setting or request behind it."""
        reasons = *EXITS, Reason.PROBE_FAILS, Reason.PROBE_ERROR
        return self.root_cause is not None and self.root_cause.reason in reasons

    @property
    def is_failure(self) -> bool:
        """Whether something that the story touched falls short of its desired state."""
        headline, change = self.headline, self.change
        if headline is change and change.is_contested:
            return True
        if headline.rank is Rank.REJECTED:
            return change.fate is Fate.REFUSED and bool(change.written)
        if headline.problem is None:
            return False
        if headline.rank is Rank.OUTAGE:
            return headline.problem.reason in MISROUTED or headline in self.clients.unrepaired
        return headline.rank <= Rank.BROKEN and headline.problem.root.reason not in HARMLESS

    @property
    def has_breakage(self) -> bool:
        """Whether the story has left something broken, even if that was intended.

        Unlike `is_failure`, this counts a connection that a policy drops, and a stopped component.
        """
        if self.is_failure or self.leads_with_outage or self.clients.lost:
            return True
        return self.headline.rank in (Rank.OUTAGE, Rank.FAULT) and self.headline.problem is not None

    @property
    def has_problems(self) -> bool:
        """Whether anything is wrong, even if it was intended."""
        loads = filter(None, (self.clients.traffic, self.clients.other_traffic))
        if self.earlier or self.clients.lost or any(one.failing_share for one in loads):
            return True
        if not all(one.is_quiet for one in self.concerns):
            return True
        called = (one for one in self.clients.connections if one.has_called)
        if any(one.problem and one.problem.reason in MISROUTED for one in called):
            return True
        is_held_up = self.change.rank is Rank.BLOCKED or self.change.fate is Fate.WAITING
        return is_held_up or bool(self.change.problem) or any(one.problem for one in self.effects)
