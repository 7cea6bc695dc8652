"""Say what is wrong with an object or with the control plane at any moment, down to the root cause.

A problem comes from a fault that is in force, from a hold that a component has recorded or, where
there is neither, from the stored state (`inference.py`). The endings of stories, the workbench's
list and `diagnose` all read this module, so they cannot disagree.

    problem = Problems(cluster).find(Subject("Deployment", "default/album"))
    problem.text        # Deployment album has 0 of 1 pod Ready
    problem.root.brief  # StorageClass fast does not exist
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import NamedTuple

from kubelab.api import quantity
from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.errors import ApiError
from kubelab.api.helpers.links.names import list_homes
from kubelab.api.helpers.podstatus import is_true
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import Obj, controller_of, get, labels_of, name_of, namespace_of, uid_of
from kubelab.api.selectors import compile_selector
from kubelab.explain.health import faults, inference
from kubelab.explain.health.faults import COMPONENT, Fault
from kubelab.explain.health.inference import Inference, Stored, get_subject, is_active, is_ready
from kubelab.explain.past import split_name
from kubelab.explain.readers import transitions
from kubelab.explain.readers.milestones import is_well_formed
from kubelab.explain.readers.rejections import summarize_tally
from kubelab.explain.records import settings
from kubelab.explain.records.hold_reasons import DELETION_HOLDS
from kubelab.explain.records.holds import fill_hold_text, find_subject, get_reason, name_subject
from kubelab.explain.records.origins import find_refused_request
from kubelab.explain.records.outages import Outages
from kubelab.explain.records.secrets import mask_secrets
from kubelab.explain.records.settings import Settings
from kubelab.explain.records.stale_caches import StaleObject
from kubelab.explain.scheduling.obstacles import get_obstacle_key, read_obstacles
from kubelab.explain.sentences import shorten_message
from kubelab.sim.interface.plurals import get_natural_sort_key, join_names
from kubelab.sim.links import get_role
from kubelab.sim.records.differences import Difference
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold, Subject

WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController", "Job")
# The states that are no component's hold. The texts are templates, as in `hold_reasons.py`.
STATES: dict[str, str] = {
    Reason.MISSING: "{subject} does not exist",
    Reason.UNREGISTERED: "{subject} does not exist, and its kubelet registers it only when it "
    "starts",
    Reason.DEGRADED: "{subject} has {count} of {wanted:pod} {health}",
    Reason.ROLLOUT: "the rollout of {subject} is incomplete",
    Reason.UNOBSERVED: "no controller has acted on the latest change to {subject}",
    Reason.NOT_CREATED: "{subject} has {count} of its {wanted:pod}, and no reason was recorded",
    Reason.RETRY_DUE: "{subject} is only waiting to retry creating pods",
    Reason.JOB_FAILED: "{subject} has failed: {message:…}",
    Reason.JOB_ENDING: "{subject} cannot finish while {on} is terminating",
    Reason.OWN_POD: "{on} is in the way, and is kept until the new pod is Ready",
    Reason.FAILED: "{subject} has failed ({state}): {message:…}",
    Reason.UNDECIDED: "the scheduler has not placed {subject} yet",
    Reason.NO_CHOICE: "the scheduler chose no node for {subject}: {message:…}",
    Reason.OTHER_SCHEDULER: "{subject} waits for {scheduler}, which has made no decision",
    Reason.STARTING: "{subject} is not Ready yet",
    Reason.NO_SETUP: "{subject} cannot be set up: {message:…}",
    Reason.PROBE_KILLS: "the kubelet keeps killing container {container} of {subject}",
    Reason.HOOK_KILLS: "the kubelet keeps killing container {container} of {subject}",
    Reason.RESTARTS: "container {container} of {subject} has restarted repeatedly, most "
    "recently after exit code {exit_code}",
    Reason.TERMINATING: "{subject} is terminating",
    Reason.UNCONFIRMED: "{subject} stays Terminating until its kubelet confirms that it has "
    "stopped",
    Reason.NODE_LOST: "{subject} is on a node that cannot run it or report on it",
    Reason.NOT_EMPTIED: "{subject} is not removed: {message:…}",
    Reason.NO_ENDPOINTS: "{subject} has no ready endpoints",
    Reason.PODS_DELETED: "{subject} has no ready endpoints",
    Reason.UNAVAILABLE: "{subject} is unavailable: {message:…}",
    Reason.LOST: "{subject} has lost its volume {volume}",
    Reason.NOT_READY: "{subject} is NotReady: {message:…}",
    Reason.UNDER_PRESSURE: "{subject} is under {condition}",
    Reason.CORDONED: "{subject} is cordoned",
}
# Why a subject is in one of those states, as a hold's `because`.
CAUSES: dict[str, str] = {
    Reason.PROBE_KILLS: "its {probe} probe fails: {message:…}",
    Reason.HOOK_KILLS: "its postStart hook fails: {message:…}",
    Reason.PODS_DELETED: "its pods have been deleted",
}
# Shorter sentences, to follow "because" where the subject has been named.
BRIEFS: dict[str, str] = {
    Reason.PULL_FAILED: "{image} cannot be pulled",
    Reason.CANNOT_START: "container {container} cannot start: {message:…}",
    Reason.CRASH_BACK_OFF: "container {container} keeps exiting with code {exit_code}",
    "out of memory": "container {container} keeps running out of memory (OOMKilled)",
    "slow start": "its program is still starting",
    Reason.PROBE_FAILS: "the {probe} probe fails: {message:…}",
    Reason.PROBE_ERROR: "the {probe} probe cannot run: {message:…}",
    Reason.PROBE_KILLS: "the {probe} probe keeps failing ({message:…})",
    Reason.HOOK_KILLS: "the postStart hook keeps failing",
    Reason.INIT_CONTAINER: "the init container {container} has not {goal}",
    Reason.UNSCHEDULABLE: "no node fits: {message:…}",
    Reason.NO_CHOICE: "the scheduler chose no node: {message:…}",
    Reason.SCHEDULER_ERROR: "the scheduler failed: {message:…}",
    Reason.MOUNT: "volume {volume} cannot be mounted: {message:…}",
    Reason.REFUSED: "the API server refuses: {message:…}",
    Reason.FORBIDDEN: "the API server refuses its requests: {message:…}",
    Reason.NO_MATCHING_PODS: "no pod matches {selector}",
    Reason.PODS_DELETED: "every pod that matches {selector} has been deleted",
    Reason.FAILED: "{message:…}",
    Reason.NOT_READY: "{subject} is NotReady",
}
# What follows from some of the briefs.
CONSEQUENCES: dict[str, str] = dict.fromkeys(
    (Reason.PROBE_KILLS, Reason.HOOK_KILLS), ", so the kubelet keeps killing container {container}"
)
REMEDIES: dict[str, str] = {
    Reason.OWN_POD: "Set maxUnavailable to 1.",
    Reason.CORDONED: "Uncordon {subject}.",
}
# The reasons that end by themselves although they have no time, and those that do not despite one.
PASSING = {
    Reason.PULLING,
    Reason.HOOK,
    Reason.LOAD_BALANCER,
    Reason.VOLUME_BINDING,
    Reason.PROVISIONING,
    Reason.RETRY_DUE,
}
PASSING |= {
    Reason.UNDECIDED,
    Reason.STARTING,
    Reason.TERMINATING,
    Reason.RESTARTS,
    Reason.UNOBSERVED,
    Reason.NOT_CREATED,
}
LASTING = (Reason.PROBE_FAILS, Reason.PROBE_ERROR, Reason.PROBE_KILLS)
# The holds that a pod can have although it is Ready.
UNREPORTED = (Reason.FORBIDDEN, Reason.PROBE_ERROR)
# The reasons that are only one phase of another. A crash loop's container runs now and then.
PHASES: dict[str, str] = {Reason.RESTARTS: Reason.CRASH_BACK_OFF}
# What a container goes through after a kill, and on the way to any restart.
AFTER_KILL = (Reason.CRASH_BACK_OFF, Reason.RESTARTS, Reason.PROBE_KILLS)
RESTARTING = (Reason.GRACE_PERIOD, Reason.PULLING, Reason.PROBE_DELAY, Reason.STARTING)
# The reasons whose cause lies within a container's program.
IN_PROGRAM = (
    Reason.CRASH_BACK_OFF,
    Reason.RESTARTS,
    Reason.INIT_CONTAINER,
    Reason.PROBE_FAILS,
    Reason.PROBE_KILLS,
    Reason.HOOK_KILLS,
    Reason.FAILED,
)
# These are stored facts, to which no component could add a reason.
FACTS = (
    Reason.MISSING,
    Reason.UNREGISTERED,
    Reason.PODS_DELETED,
    Reason.FAILED,
    Reason.JOB_FAILED,
    Reason.CORDONED,
    Reason.UNAVAILABLE,
    Reason.UNDER_PRESSURE,
)
# What a user has switched off on purpose.
SWITCHES = (
    ("Deployment", Reason.PAUSED, "the rollout of {} is paused"),
    ("Job", Reason.SUSPEND, "Job {} is suspended"),
)
# The holds on a pod that only delay the remedy for its node's problem.
NODE_HOLDS = (Reason.TOLERATION, Reason.NODE_DELETED)
# The reasons that an unusable CNI file leads to.
NEEDS_NETWORK = (Reason.NO_SETUP, Reason.SANDBOX)
# A request can wait for two fsyncs, which then come close to the timeouts of the control plane.
HARMFUL_FSYNC_SECONDS = 2
PODLESS = (Reason.NO_MATCHING_PODS, Reason.PODS_DELETED)
# The program that cannot work without each of kubeadm's certificates.
CERTIFIED = {
    "apiserver": "kube-apiserver",
    "apiserver-etcd-client": "kube-apiserver",
    "controller-manager": "kube-controller-manager",
    "scheduler": "kube-scheduler",
    "kubelet": "kubelet",
}
HOST_PORT, ANTI_AFFINITY = "host port", "anti-affinity rule"


class RootCause(NamedTuple):
    """The end of a chain of problems. It stays the same for as long as the fault does."""

    reason: str
    subject: Subject


class Problem(NamedTuple):
    """One link in the chain from a symptom to its root cause.

    Attributes:
        subject: What has the problem. A process has the kind `component`.
        reason: A key of `HOLD_REASONS` or of `STATES`, or the reason of a `Fault`.
        text: A clause that names the subject, without a final period.
        brief: The same in fewer words, to follow "because".
        cause: The problem that this one waits on, if any.
        values: The names and numbers that the text refers to.
        own_remedy: What ends this problem, if that is certain.
        is_inferred: Whether the reason was worked out from the stored state, and not recorded.
        ends_by_itself: Whether it is a normal stage, such as the download of an image.
        hold: The record that it comes from, if there is one.
        detail: Full sentences that add to the text.
        parts: For a fault of several nodes or components, the same fault for each of them.
        setting: The changed setting, if that is what this link is.
        state: The text without its own cause, if it has one.
        gist: The brief without its consequence, if it has one.
    """

    subject: Subject
    reason: str
    text: str
    brief: str
    cause: Problem | None = None
    values: Mapping[str, object] = {}
    own_remedy: str = ""
    is_inferred: bool = False
    ends_by_itself: bool = False
    hold: Hold | None = None
    detail: str = ""
    parts: tuple[Problem, ...] = ()
    setting: Difference | None = None
    state: str = ""
    gist: str = ""

    @property
    def chain(self) -> list[Problem]:
        """This problem and its causes, ending with the root cause."""
        return [self, *(self.cause.chain if self.cause else ())]

    @property
    def root(self) -> Problem:
        return self.chain[-1]

    @property
    def last_symptom(self) -> Problem:
        """The root cause or, if that is a changed setting, what the setting leads to."""
        return self.chain[-2] if self.cause and self.root.setting else self.root

    @property
    def root_cause(self) -> RootCause:
        root = self.root
        return RootCause(PHASES.get(root.reason, root.reason), root.subject)

    @property
    def remedy(self) -> str:
        """The certain remedy that is closest to the root cause, or an empty string."""
        return next((one.own_remedy for one in self.chain[::-1] if one.own_remedy), "")

    @property
    def is_passing(self) -> bool:
        return self.root.ends_by_itself

    @property
    def is_lasting(self) -> bool:
        """Whether it is no normal stage. A crash loop lasts even while its container runs."""
        return not self.is_passing or bool(self.root.values.get("may_recur"))

    @property
    def is_fault(self) -> bool:
        """Whether it is a partition, or a fault of some nodes or components."""
        return bool(self.names) or self.reason == Reason.PARTITIONED

    @property
    def names(self) -> list[str]:
        """The nodes or components that a fault affects."""
        names = self.values.get("names")
        return names if isinstance(names, list) else []

    @property
    def plugins(self) -> Sequence[str]:
        """The scheduler's plugins that have rejected a pod."""
        plugins = self.values.get("plugins")
        return plugins if isinstance(plugins, (list, tuple)) else ()


def build_problem(
    subject: Subject, reason: str, text: str, detail: str = "", cause: Problem | None = None
) -> Problem:
    """Return a problem that no hold or state shows, such as one that a packet has run into."""
    return Problem(subject, reason, text, text, cause, detail=detail)


def blame_setting(setting: Difference, detail: str = "") -> Problem:
    """Return a changed setting as a root cause. `detail` says how it does harm without an error."""
    subject = Subject(COMPONENT, settings.get_component(setting.component, setting.node))
    if setting.error and not setting.error.startswith(setting.file):
        detail = f"The error is: {setting.error}"
    problem = build_problem(subject, Reason.SETTING, settings.describe_setting(setting), detail)
    return problem._replace(setting=setting, values={"file": setting.file, "name": setting.setting})


def _from_fault(fault: Fault, cause: Problem | None = None) -> Problem:
    subject, reason, text, remedy, values = fault
    return Problem(subject, reason, text, text, cause, values, "" if cause else remedy)


def _from_hold(hold: Hold, cause: Problem | None = None) -> Problem:
    """Put a hold into words. One without a holder is an inference."""
    row, reason = get_reason(hold), hold.reason
    if reason in STATES:
        row = row._replace(state=STATES[reason], because=CAUSES.get(reason, ""))
    is_oom = hold.values.get("exit_reason") == "OOMKilled" and reason == Reason.CRASH_BACK_OFF
    brief = BRIEFS.get("out of memory" if is_oom else reason, row.sentence)
    remedy = REMEDIES.get(reason, row.remedy)
    message = shorten_message(str(hold.values.get("message")))
    short = hold._replace(values=Obj(hold.values, message=message))
    consequence = CONSEQUENCES.get(reason, "")
    is_timed = bool(hold.until_ns) and not row.recurs and reason not in LASTING
    return Problem(
        hold.subject,
        reason,
        fill_hold_text(row.sentence, hold),
        fill_hold_text(brief + consequence, short),
        cause,
        hold.values,
        fill_hold_text(remedy, hold),
        not hold.holder,
        is_timed or reason in PASSING,
        hold if hold.holder else None,
        state=fill_hold_text(row.state, hold) if row.because else "",
        gist=fill_hold_text(brief, short) if consequence else "",
    )


def _from_state(subject: Subject, state: Inference, cause: Problem | None = None) -> Problem:
    problem = _from_hold(
        Hold(subject, "", state.reason, Obj(state.values), 0, 0, 0, state.on), cause
    )
    is_fact = cause is not None or state.reason in FACTS
    return problem._replace(is_inferred=not is_fact)


class Problems:
    """What is wrong with a cluster now, or was wrong just after an event.

    `store` replaces the objects at that event, for a chapter that is drawn at a cut.
    `reveals` includes the settings that a task or an incident leaves for the learner to find.
    """

    def __init__(
        self,
        cluster: ClusterLike,
        event: int | None = None,
        store: SnapshotLike | None = None,
        *,
        reveals: bool = False,
    ) -> None:
        self.hidden_until = -1 if reveals else cluster.history.hidden_until
        self.hides_causes = not reveals and cluster.history.hides_causes
        size = len(cluster.trace)
        self.cluster = cluster
        self.event = size if event is None else event
        now_ns = cluster.trace[self.event - 1].ns if 0 < self.event < size else cluster.world.now
        self.stored = Stored(store or cluster.at(event=self.event), now_ns, cluster)
        self.has_api = "apiserver-1" in cluster.world.components
        self._problems: dict[Subject, Problem | None] = {}
        self._no_fits: dict[object, str] = {}

    @cached_property
    def outages(self) -> Outages:
        return Outages(self.cluster, self.event)

    @cached_property
    def settings(self) -> Settings:
        return Settings(self.cluster.world, self.event, self.hidden_until)

    @cached_property
    def failed_settings(self) -> list[Problem]:
        """The changed settings that have caused an error, whether or not any object shows it."""
        return [blame_setting(one) for one in self.settings.list_failures()]

    @cached_property
    def holds(self) -> dict[Subject, list[Hold]]:
        """The open holds by subject, including those that block nothing."""
        holds = defaultdict(list)
        is_present = self.event >= len(self.cluster.trace)
        for hold in self.cluster.world.holds.list_open(None if is_present else self.event):
            holds[hold.subject].append(hold)
        return dict(holds)

    @cached_property
    def faults(self) -> list[Problem]:
        """The faults in force, such as stopped components, and the nodes that are not healthy."""
        stored = self.stored if self.has_api else None
        found = list(faults.iter_faults(self.outages, stored, hides_causes=self.hides_causes))
        states: dict[str, list[str]] = defaultdict(list)
        for node in self.stored.list_kind("Node") if self.has_api else ():
            name = name_of(node)
            if not is_ready(node) and f"kernel/{name}" not in self.outages.stopped:
                states[Reason.NOT_READY].append(name)
            if get(node, "spec", "unschedulable"):
                states[Reason.CORDONED].append(name)
            for condition in transitions.PRESSURES:
                if is_true(node.get("status"), condition):
                    states[f"under {condition}"].append(name)
        found += [faults.describe_nodes(names, state) for state, names in states.items()]
        return [*map(self._explain_fault, found), *self.switches]

    @cached_property
    def switches(self) -> list[Problem]:
        """The workloads that are paused or suspended."""
        return [
            build_problem(get_subject(obj), field, state.format(name_of(obj)))
            for kind, field, state in (SWITCHES if self.has_api else ())
            for obj in self.stored.list_kind(kind)
            if get(obj, "spec", field)
        ]

    def narrow_fault(self, fault: Problem, names: list[str]) -> Problem:
        """Return a fault as it concerns only some of its nodes or components."""
        if fault.subject.kind == COMPONENT:
            return self._explain_fault(faults.describe_stopped(names, self.outages))
        return self._explain_fault(faults.describe_nodes(names, fault.reason))

    def _explain_fault(self, fault: Fault) -> Problem:
        """Add the parts of a fault, and the cause if they have the same one."""
        problem = _from_fault(fault)
        names = problem.names
        if len(names) > 1:
            parts = tuple(self.narrow_fault(problem, [name]) for name in names)
            is_shared = all(one.cause and one.root == parts[0].root for one in parts)
            return _from_fault(fault, parts[0].cause if is_shared else None)._replace(parts=parts)
        if names and fault.subject.kind == COMPONENT:
            return _from_fault(fault, self._explain_stop(names[0]))
        return problem

    def find_outage(self, role: str = "apiserver", replicas: Sequence[str] = ()) -> Problem | None:
        """Say why the API server cannot store anything, or why a role cannot do its work.

        Args:
            role: `apiserver`, `scheduler`, `controller-manager` or a name such as `kubelet/node-1`.
            replicas: The components that can do the work, if not all those of the role.
        """
        outages, names = self.outages, self.cluster.world.components
        own = [role] if "/" in role else [one for one in names if get_role(one) == role]
        own = list(replicas or (outages.voters if role == "etcd" else own))
        for group in (own, outages.voters, outages.servers):
            stopped = [name for name in group if name in outages.stopped]
            is_etcd = group is outages.voters
            if stopped and (outages.lacks_majority() if is_etcd else stopped == group):
                return self._explain_fault(faults.describe_stopped(stopped, outages))
        running = [name for name in own if name not in outages.stopped]
        if outages.groups and outages.members and running:
            if not any(map(outages.can_write, running)):
                if not self.hides_causes and (cut := faults.describe_cut(outages, own)):
                    return _from_fault(cut)
                return self.blame_partition(self._describe_symptom_of_cut(running[0]))
        for group in (outages.members, outages.servers, running):
            if group and all(name in self._expired for name in group):
                return self._expired[group[0]]
        for group in (running, outages.servers, outages.members):
            failures = list(filter(None, map(self.settings.find_failure, group)))
            if failures and len(failures) == len(group):
                text = f"{faults.name_component(group[0], self.cluster.world)} does not work"
                cause = blame_setting(failures[0])
                return build_problem(
                    Subject(COMPONENT, group[0]), Reason.FAILING, text, cause=cause
                )
        leases = (
            one for holds in self.holds.values() for one in holds if one.reason == Reason.LEASE
        )
        return next((_from_hold(one) for one in leases if one.holder in running), None)

    @cached_property
    def _expired(self) -> dict[str, Problem]:
        """The expired certificate without which each component is of no use."""
        expired = {}
        for node, name in faults.list_expired_certificates(self.cluster, self.event):
            # In a task, only kubectl's own error gives a certificate away.
            if name in CERTIFIED and (name == "apiserver" or not self.hides_causes):
                component = settings.get_component(CERTIFIED[name], node)
                expired[component] = _from_fault(faults.describe_expiry(node, name))
        return expired

    def blame_partition(self, symptom: str = "") -> Problem:
        """Return the partition as a root cause. A task tells only a symptom, and not the sides."""
        text = symptom if self.hides_causes else ""
        return _from_fault(faults.describe_partition(self.outages, text))

    def _describe_symptom_of_cut(self, component: str) -> str:
        outages, node = self.outages, component.partition("/")[2]
        if node and outages.is_cut_off(node):
            return f"a network partition cuts {node} off from the API server"
        who = "the control plane"
        if any(map(outages.can_write, set(outages.servers) - outages.stopped)):
            who = faults.name_component(component, self.cluster.world)
        return f"a network partition keeps {who} from storing changes"

    def _explain_stop(self, component: str) -> Problem | None:
        """Return the problem of a stopped component's static pod, or the setting that stops it."""
        problem = self.static_pod_problems.get(component)
        setting = self.settings.find_failure(component)
        if setting and not (problem and problem.root.setting):
            return blame_setting(setting)
        return problem

    @cached_property
    def static_pod_problems(self) -> dict[str, Problem]:
        """The lasting problems of the control plane's own pods, by component."""
        problems = {}
        is_kubeadm = self.has_api and "runtime/control-plane" in self.cluster.world.components
        for pod in self.stored.list_kind("Pod") if is_kubeadm else ():
            if settings.is_static(pod) and (component := settings.get_pod_component(pod)):
                # While the API server is down, the stored status is out of date.
                state, hold = inference.infer(self.stored, pod), self._choose_hold(pod)
                problem = self._find_kill(pod, state)
                if state and state.reason == Reason.FAILED:
                    problem = _from_state(get_subject(pod), state)
                elif hold and not problem:
                    problem = _from_hold(hold)
                if problem is None:
                    continue
                problem = self._add_expiry(component, self._add_setting(pod, problem))
                problem = self._add_slow_disk(problem)
                # A readiness probe also fails while the API server or etcd is down.
                is_echo = (
                    problem.root.reason == Reason.PROBE_FAILS
                    and self.outages.stopped.intersection(
                        self.outages.servers + self.outages.members
                    )
                )
                if problem.is_lasting and not is_echo:
                    if (
                        problem.root.reason == Reason.PROBE_FAILS
                        and get_role(component) == "scheduler"
                    ):
                        problem = problem._replace(cause=self._find_sync_failure(component, pod))
                    problems[component] = problem
        return problems

    def _add_expiry(self, component: str, problem: Problem) -> Problem:
        """Continue the exits of an API server to the certificate with which it calls etcd."""
        fault = self._expired.get(component)
        if fault and fault.values["certificate"] == "apiserver-etcd-client" and not problem.cause:
            return problem._replace(cause=fault) if problem.reason in IN_PROGRAM else problem
        return problem

    def _add_slow_disk(self, problem: Problem) -> Problem:
        """Continue the failure of a control plane pod to a disk on which its requests time out."""
        if problem.cause or self.hides_causes or problem.reason not in IN_PROGRAM:
            return problem
        disk = faults.find_slow_disk(self.outages, HARMFUL_FSYNC_SECONDS)
        return problem._replace(cause=_from_fault(disk)) if disk else problem

    def _find_sync_failure(self, scheduler: str, pod: Obj) -> Problem | None:
        """Say why a scheduler cannot read from its node's API server, which it must to be Ready."""
        node, outages = get(pod, "spec", "nodeName"), self.outages
        if outages.links.is_partitioned(scheduler, settings.get_component("kube-apiserver", node)):
            return self.blame_partition("a network partition cuts it off from the API server")
        for fault in faults.iter_faults(outages, self.stored):
            is_needed = fault.values.get("certificate") in ("apiserver", "scheduler")
            if is_needed and fault.subject.key == node:
                return _from_fault(fault)
        return None

    def _add_setting(self, obj: Obj, problem: Problem) -> Problem:
        """Continue the problem of a pod or a node to the changed setting that lies behind it."""
        if problem.cause or not self.settings.changed:
            return problem
        node = name_of(obj) if obj["kind"] == "Node" else get(obj, "spec", "nodeName")
        if problem.reason in NEEDS_NETWORK:
            component = f"runtime/{node}"
        elif obj["kind"] == "Node":
            component = f"kubelet/{node}"
        else:
            component = settings.get_pod_component(obj)
        if problem.reason in (*IN_PROGRAM, *NEEDS_NETWORK, Reason.PULL_FAILED, Reason.CANNOT_START):
            # An API server exits if it cannot reach etcd.
            needed = (
                [settings.get_component("etcd", node)] if component in self.outages.servers else []
            )
            for failure in filter(None, map(self.settings.find_failure, [component, *needed])):
                return problem._replace(cause=blame_setting(failure))
        probe = f"{problem.values.get('probe')}Probe"
        container = transitions.get_container(obj, str(problem.values.get("container")))
        names = [*settings.SUSPECTS.get(problem.reason, ()), probe]
        if plugin := settings.PROBED_PLUGINS.get(get(container, probe, "httpGet", "path")):
            names.append(plugin)
        if setting := self.settings.find(component, names):
            return problem._replace(cause=blame_setting(setting)._replace(is_inferred=True))
        return problem

    def _find_controller_outage(self, kind: str) -> Problem | None:
        outage = self.find_outage("controller-manager")
        if outage is None and (setting := self.settings.find_disabled_controller(kind)):
            return blame_setting(setting, f"That turns off a controller that a {kind} needs.")
        return outage

    def find(self, subject: Subject, obj: Obj | None = None) -> Problem | None:
        """Return what is wrong with an object or a component, or None if nothing is known to be."""
        if subject not in self._problems:
            # Two objects can wait on each other.
            self._problems[subject] = None
            self._problems[subject] = self._classify_object(obj) if obj else self._classify(subject)
        return self._problems[subject]

    def find_for(self, obj: Obj) -> Problem | None:
        """Like `find`, for an object of this moment."""
        return self.find(get_subject(obj), obj)

    def locate_missing(self, subject: Subject) -> str:
        """Return the words to follow "does not exist", if an object is only in other namespaces."""
        namespace, name = split_name(subject.key)
        if self.hides_causes or not namespace:
            return ""
        try:
            objects = self.stored.list_kind(subject.kind)
        except ApiError:
            return ""  # The reference names an unknown kind.
        homes = list(map(namespace_of, list_homes(name, namespace, objects)))
        return f" in namespace {namespace}, only in {join_names(homes)}" if homes else ""

    def list_all(self) -> list[Problem]:
        """Return the problem of every object that has one, except for nodes (see `faults`)."""
        kinds = (*WORKLOADS, "Pod", "PersistentVolumeClaim", "Service", "Namespace", "ConfigMap")
        objects = [
            obj
            for kind in ((*kinds, "HorizontalPodAutoscaler") if self.has_api else ())
            for obj in self.stored.list_kind(kind)
            if get(controller_of(obj), "kind") != "Deployment"
        ]
        problems = [problem for obj in objects if (problem := self.find_for(obj))]
        # Objects of other kinds, such as custom resources, are known only by their holds.
        listed = {one.subject for one in problems}
        for subject, holds in self.holds.items() if self.has_api else ():
            for hold in holds if subject not in listed else ():
                is_own = hold.holder.startswith("operator/")
                is_stuck = get_reason(hold).is_retry or hold.reason in DELETION_HOLDS
                if is_stuck and (is_own or subject.kind not in (*kinds, "Node", "Lease", "")):
                    if is_own or find_subject(self.stored.moment, subject):
                        problem = self._follow(hold)
                        if is_own and hold.reason == Reason.REFUSED:
                            problem = _from_hold(hold._replace(reason=Reason.RETRY), problem)
                        problems.append(problem)
                        break
        return problems

    def _classify(self, subject: Subject) -> Problem | None:
        if subject.kind == COMPONENT:
            if subject.key in self.outages.stopped:
                return self._explain_fault(faults.describe_stopped([subject.key], self.outages))
            return self.find_outage(get_role(subject.key))
        obj = find_subject(self.stored.moment, subject)
        if obj is None:
            if stale := self._find_stale_cache(subject):
                return stale
            kubelet = f"kubelet/{subject.key}"
            if subject.kind == "Node" and kubelet in self.cluster.world.components:
                if kubelet not in self.outages.stopped and not self.find_outage(kubelet):
                    return _from_state(subject, Inference(Reason.UNREGISTERED))._replace(
                        reason=Reason.MISSING
                    )
            problem = _from_state(subject, Inference(Reason.MISSING))
            if place := self.locate_missing(subject):
                name = name_subject(subject._replace(key=split_name(subject.key)[1]))
                text = f"{name} does not exist{place}"
                return problem._replace(text=text, brief=text)
            return problem
        return self._classify_object(obj) if is_well_formed(obj) else None

    @cached_property
    def stale_objects(self) -> dict[Subject, StaleObject]:
        """The objects about which some cache is wrong after a restore. A task has none."""
        stale = () if self.hides_causes or not self.has_api else self.outages.stale_objects
        return {one.subject: one for one in reversed(stale)}

    def _find_stale_cache(self, subject: Subject, obj: Obj | None = None) -> Problem | None:
        """Recognize an object on which the components do not act, whatever its status says."""
        if not self.stale_objects or (obj and settings.is_static(obj)):
            return None
        # A Service's endpoints are as wrong as what is known about its pods.
        pods = self.stored.list_pods(obj) if obj and subject.kind == "Service" else []
        parts = (self.stale_objects.get(one) for one in (subject, *map(get_subject, pods)))
        stale, fault = next(filter(None, parts), None), faults.describe_stale_caches(self.outages)
        if stale is None or fault is None:
            return None
        state = "is in etcd, but the components do not know it"
        if stale.cached:
            place = "has another version in" if stale.stored else "is gone from"
            state = f"{place} etcd, but the components act on their copies"
        text = f"{name_subject(stale.subject)} {state}"
        return build_problem(subject, Reason.NOT_CACHED, text, cause=_from_fault(fault))

    def _classify_object(self, obj: Obj) -> Problem | None:
        if stale := self._find_stale_cache(get_subject(obj), obj):
            return stale
        if obj["kind"] == "Pod" and settings.is_static(obj):
            if own := self.static_pod_problems.get(settings.get_pod_component(obj)):
                return own
        problem = self._find_symptom(obj)
        if problem and problem.reason in PODLESS and not (problem.cause or self.hides_causes):
            return self._explain_podless(obj, problem)
        if (
            problem
            and problem.reason == Reason.RESTARTS
            and settings.is_static(obj)
            and is_ready(obj)
        ):
            # A control plane component runs only after it has passed its checks at startup.
            if settings.get_pod_component(obj) not in ("", *self.outages.stopped):
                return None
        if problem and obj["kind"] in ("Pod", "Node") and problem.subject == get_subject(obj):
            return self._add_setting(obj, self._add_stopped_server(obj, problem))
        return problem

    def _add_stopped_server(self, pod: Obj, problem: Problem) -> Problem:
        """Continue a failing probe to the fault that has stopped CoreDNS inside its container."""
        server = f"coredns/{name_of(pod)}"
        if problem.reason != Reason.PROBE_FAILS or problem.cause or self.hides_causes:
            return problem
        if server not in self.outages.stopped:
            return problem
        cause = _from_fault(faults.describe_stopped([server], self.outages))
        return problem._replace(cause=cause)

    def _find_symptom(self, obj: Obj) -> Problem | None:
        kind, subject = obj["kind"], get_subject(obj)
        if kind in WORKLOADS and not inference.is_deleted(obj):
            return self._classify_workload(obj)
        if kind == "CronJob":
            jobs = self.stored.list_owned(obj)
            return self.find_for(jobs[-1]) if jobs else None
        if kind == "Node":
            return self._classify_node(obj)
        if kind == "Pod" and (lost := self._find_lost_pod(obj)):
            return lost
        state, hold = inference.infer(self.stored, obj), self._choose_hold(obj)
        if kind == "Pod" and is_active(obj) and (kill := self._find_kill(obj, state)):
            return kill
        if state and kind == "Pod" and (message := state.values.get("message")):
            # A status or an Event can quote a command line or its output.
            masked = mask_secrets(self.cluster, obj, str(message))
            state = state._replace(values={**state.values, "message": masked})
        if state and state.reason == Reason.PROBE_KILLS:
            # If the kubelet has restarted since the kill, only its Events remember.
            return _from_state(subject, state)
        # A hold can outlast the state that it explains by the time that a watch event takes.
        is_in_status = kind in ("Pod", "PersistentVolumeClaim")
        if hold and (state or not is_in_status or hold.reason in UNREPORTED):
            if state is None or state.reason != Reason.FAILED:
                return self._follow(hold)
        if state is None:
            return None
        cause = self.find(state.on) if state.on else None
        if state.reason == Reason.UNDECIDED:
            cause = self.find_outage("scheduler")
        elif kind != "Pod" and cause is None:
            cause = self.find_outage("controller-manager")
            if cause and state.reason in PODLESS and not self._awaits_pods(obj):
                cause = None
        return _from_state(subject, state, cause)

    def _explain_podless(self, service: Obj, problem: Problem) -> Problem:
        """Continue a Service's lack of pods to the workload that should have made them."""
        workload = inference.find_selected_workload(self.stored, service)
        if workload is None:
            return problem
        if (cause := self.find_for(workload)) and cause.is_lasting:
            return _from_state(problem.subject, Inference(Reason.NO_ENDPOINTS), cause)
        if get(workload, "spec", "replicas") != 0:
            return problem
        brief = f"{name_subject(get_subject(workload))} is scaled to 0"
        text = f"{problem.state or problem.text}, because {brief}"
        values = {**problem.values, "workload": get_subject(workload)}
        return problem._replace(text=text, brief=brief, values=values)

    def _awaits_pods(self, service: Obj) -> bool:
        """Check whether a running controller manager would create pods that a Service selects."""
        workload = inference.find_selected_workload(self.stored, service)
        return workload is not None and get(workload, "spec", "replicas") != 0

    def _choose_hold(self, obj: Obj) -> Hold | None:
        """Return the hold that explains most: a failure, or else one that will not end soon."""
        holds = [
            hold
            for hold in self.holds.get(get_subject(obj), ())
            # A mirror pod has another UID than the static pod that the kubelet runs.
            if (hold.uid in ("", uid_of(obj)) or settings.is_static(obj))
            and get_reason(hold).blocks
            and hold.reason not in NODE_HOLDS
        ]
        return min(
            holds,
            key=lambda one: (
                one.reason == Reason.RETRY,
                one.reason != Reason.FORBIDDEN,
                not get_reason(one).is_retry,
                not one.on,
                one.reason not in LASTING,
            ),
            default=None,
        )

    def _follow(self, hold: Hold) -> Problem:
        if hold.reason == Reason.REFUSED and self._has_quota_room(hold):
            return _from_hold(hold._replace(reason=Reason.RETRY_DUE))
        if hold.reason in (Reason.UNSCHEDULABLE, Reason.REFUSED, Reason.FORBIDDEN):
            message = str(hold.values.get("message")).rpartition(" is forbidden: ")[2]
            if hold.reason == Reason.UNSCHEDULABLE:
                message = message.split(". ")[0].split("available: ")[-1]
            hold = hold._replace(values=Obj({**hold.values, "message": message}))
        problem = _from_hold(hold, self.find(hold.on) if hold.on else None)
        if hold.reason == Reason.MOUNT and not problem.cause and not self.hides_causes:
            # The kubelet only sees that the volume is not attached. The controller knows why.
            for other in self.holds.get(hold.subject, ()):
                if other.reason == Reason.ATTACHED_ELSEWHERE:
                    return problem._replace(cause=self._follow(other))
        if (
            hold.reason == Reason.UNSCHEDULABLE
            and hold.values.get("tally")
            and not self.hides_causes
        ):
            # A task keeps to the scheduler's own message, which names no label, taint or amount.
            nodes = self._describe_no_fit(hold)
            text = f"no node fits {name_subject(hold.subject)}: {nodes}"
            return problem._replace(text=text, brief=f"no node fits: {nodes}")
        if (hold.reason, hold.values.get("code")) == (Reason.RETRY, 500) and not self.hides_causes:
            # An internal error, such as a webhook that cannot be called, says what has failed.
            error = shorten_message(str(hold.values["message"]))
            return problem._replace(brief=f"the API server responds: {error}")
        if self._is_early(hold):
            return problem._replace(
                brief=BRIEFS["slow start"], values=Obj(hold.values, is_early=True)
            )
        return problem

    def _describe_no_fit(self, hold: Hold) -> str:
        pod, tally = find_subject(self.stored.moment, hold.subject), hold.values["tally"]
        if pod is None:
            return summarize_tally(tally, Obj())
        # Finding the holders takes a cycle of the scheduler, which similar pods can share.
        key = get_obstacle_key(pod, tally)
        if key not in self._no_fits:
            tally = read_obstacles(self.cluster, self.event, pod).complete_tally(tally)
            self._no_fits[key] = summarize_tally(tally, pod["spec"])
        return self._no_fits[key]

    def _has_quota_room(self, hold: Hold) -> bool:
        """Check whether a quota has refused a request, and would admit it by now."""
        request = find_refused_request(self.cluster, hold)
        refusal = request.refusal if request else None
        if refusal is None or refusal.actor.kind != "ResourceQuota":
            return False
        key = f"{split_name(hold.subject.key)[0]}/{refusal.actor.name}"
        quota = find_subject(self.stored.moment, Subject("ResourceQuota", key))
        if quota is None:
            return True
        used, limits = (get(quota, "status", field, default=Obj()) for field in ("used", "hard"))
        return bool(refusal.quota) and all(
            quantity.parse(used.get(one.resource, "0")) + quantity.parse(one.requested)
            <= quantity.parse(limits[one.resource])
            for one in refusal.quota
            if one.resource in limits
        )

    def _is_early(self, probe: Hold) -> bool:
        """Check for a probe that is meant to fail, because its container's program is starting."""
        if probe.reason != Reason.PROBE_FAILS or probe.values.get("probe") == "liveness":
            return False
        return any(
            (one.reason, one.values.get("goal")) == (Reason.PROGRAM, "start")
            and one.values["container"] == probe.values.get("container")
            for one in self.holds.get(probe.subject, ())
        )

    def _find_kill(self, pod: Obj, state: Inference | None) -> Problem | None:
        """Recognize a container that exits, or is about to again, because the kubelet kills it."""
        holds = self.holds.get(get_subject(pod), ())
        phases: list[Hold | Inference] = [one for one in holds if get_reason(one).blocks]
        phases += [state] if state else []
        for kill in (one for one in holds if one.reason == Reason.KILLED):
            is_under_way = 0 < kill.values.get("repeats", 0) == inference.count_restarts(pod)
            if is_under_way or any(_is_phase_of(one, kill, pod) for one in phases):
                killed_by = kill.values["killed_by"]
                reason = Reason.HOOK_KILLS if killed_by == "postStart" else Reason.PROBE_KILLS
                values = Obj(kill.values, probe=killed_by)
                return _from_hold(kill._replace(reason=reason, values=values))
        return None

    def find_node_outage(self, name: str) -> Problem | None:
        if f"kernel/{name}" in self.outages.stopped:
            return _from_fault(
                faults.describe_nodes([name], Reason.POWERED_OFF, f"Power on {name}.")
            )
        if f"runtime/{name}" in self.outages.stopped:
            return _from_fault(faults.describe_stopped([f"runtime/{name}"], self.outages))
        return self.find_outage(f"kubelet/{name}")

    def _classify_node(self, node: Obj) -> Problem | None:
        state, hold = inference.infer(self.stored, node), self._choose_hold(node)
        cause = self.find_node_outage(name_of(node))
        if state is None or state.reason != Reason.NOT_READY:
            return cause or (_from_state(get_subject(node), state) if state else None)
        is_silent = get_condition(node, "Ready").get("status") == "Unknown"
        if cause is None and is_silent and (flag := self.settings.find_missing_node_authorizer()):
            cause = blame_setting(flag, "Without the Node authorizer, kubelets are refused.")
        if cause is None and (file := self.settings.find_failure(f"runtime/{name_of(node)}")):
            cause = blame_setting(file)
        if hold and hold.reason in (Reason.ALL_NODES_DOWN, Reason.ZONE_DOWN):
            return _from_hold(hold, cause or _from_state(hold.subject, state))
        return _from_state(get_subject(node), state, cause or (_from_hold(hold) if hold else None))

    def _find_lost_pod(self, pod: Obj) -> Problem | None:
        """Recognize a pod whose stored status says nothing, because of its node."""
        name, is_deleted = get(pod, "spec", "nodeName"), inference.is_deleted(pod)
        if not name or not (is_active(pod) or is_deleted):
            return None
        if is_ready(pod) and not is_deleted and f"kernel/{name}" not in self.outages.stopped:
            # A static pod has its component's problem, and a task keeps to the stored status.
            if self.hides_causes or settings.is_static(pod) or not self.outages.is_down(pod):
                return None
        node = self.find(Subject("Node", name))
        if node is None or node.reason in (
            Reason.CORDONED,
            Reason.UNDER_PRESSURE,
            Reason.TERMINATING,
        ):
            return None
        if any(one.reason == Reason.NETWORK for one in self.holds.get(get_subject(pod), ())):
            return None
        if not is_deleted and node in (self.find_outage(), self.find_outage("etcd")):
            # An outage of the API does not explain a failure that the kubelet has reported.
            reported = inference.infer(self.stored, pod)
            if reported and reported.reason in (
                Reason.CRASH_BACK_OFF,
                Reason.PULL_FAILED,
                Reason.PROBE_KILLS,
            ):
                return None
        state = Inference(Reason.UNCONFIRMED if is_deleted else Reason.NODE_LOST)
        return _from_state(get_subject(pod), state, node)

    def _classify_workload(self, obj: Obj) -> Problem | None:
        subject, pods = get_subject(obj), self.stored.list_pods(obj)
        if is_true(obj.get("status"), "Failed"):
            failed = get_condition(obj, "Failed")
            message = f"{inference.get_message(failed)} ({failed.get('reason')})"
            is_retried = failed.get("reason") != "DeadlineExceeded" and pods
            cause = self.find_for(pods[-1]) if is_retried else None
            return _from_state(subject, Inference(Reason.JOB_FAILED, {"message": message}), cause)
        active, wanted = list(filter(is_active, pods)), inference.count_wanted_pods(obj)
        problems = [problem for pod in active if (problem := self.find_for(pod))]
        ready = sum(is_ready(pod) and not self.find_for(pod) for pod in active)
        if inference.is_unobserved(obj):
            cause, hold = self._find_controller_outage(obj["kind"]), self._choose_hold(obj)
            if hold and hold.reason == Reason.REFUSED:
                cause = cause or self._follow(hold)
            return _from_state(subject, Inference(Reason.UNOBSERVED), cause)
        if inference.is_rolling_out(obj):
            state = Inference(Reason.ROLLOUT)
        elif ready < wanted:
            ready += sum(is_ready(pod) and self._has_unreported_hold(pod) for pod in active)
            # A pod is still reported Ready on a dead node, or until a probe kills its container.
            is_hidden = ready < sum(map(is_ready, active))
            count, health = (len(active) - ready, "failing") if is_hidden else (ready, "Ready")
            state = Inference(Reason.DEGRADED, {"count": count, "wanted": wanted, "health": health})
        else:
            return None
        problems[:1] = [self._explain_crowding(one, obj, pods) or one for one in problems[:1]]
        causes = [*self._iter_workload_causes(obj, pods), *problems]
        if len(active) < wanted or not causes:
            values = {"count": len(active), "wanted": wanted}
            unknown = _from_state(subject, Inference(Reason.NOT_CREATED, values))
            causes.append(self._find_controller_outage(obj["kind"]) or unknown)
        cause = max(causes, key=lambda one: one.is_lasting)
        problem = _from_state(subject, state, self.join_faults(cause, causes))
        if obj["kind"] == "Job":
            # A Job's goal is for its pods to finish, and not to be Ready.
            return problem._replace(text=f"{name_subject(subject)} is not complete")
        return problem

    def join_faults(self, problem: Problem, others: list[Problem]) -> Problem:
        """Extend a root cause on one node or in one process to the others that have cost pods."""
        root = problem.root
        roots = [one.root for one in (problem, *others) if one.root.is_fault]
        # In a task, finding the other faults is the learner's job.
        if self.hides_causes or not root.is_fault or len({one.text for one in roots}) < 2:
            return problem
        if problem.cause:
            return problem._replace(cause=self.join_faults(problem.cause, others))
        groups: dict[tuple[str, str], set[str]] = defaultdict(set)
        for one in roots:
            groups[one.subject.kind, one.reason].update(one.names)
        joined = []
        for (kind, reason), group in groups.items():
            names = sorted(group, key=get_natural_sort_key)
            if reason == Reason.PARTITIONED:
                joined.append(_from_fault(faults.describe_partition_briefly(self.outages)))
            elif kind == COMPONENT:
                joined.append(self._explain_fault(faults.describe_stopped(names, self.outages)))
            else:
                remedy = f"Power on {join_names(names)}." if reason == Reason.POWERED_OFF else ""
                joined.append(self._explain_fault(faults.describe_nodes(names, reason, remedy)))
        text = ", and ".join(one.text for one in joined)
        return joined[0]._replace(subject=root.subject, text=text, brief=text, cause=None)

    def _has_unreported_hold(self, pod: Obj) -> bool:
        return any(one.reason in UNREPORTED for one in self.holds.get(get_subject(pod), ()))

    def _iter_workload_causes(self, obj: Obj, pods: list[Obj]) -> Iterator[Problem]:
        """Name what keeps a workload's controller from giving it the pods that it should have."""
        sets = self.stored.list_owned(obj) if obj["kind"] == "Deployment" else []
        for owner in (obj, *sets):
            if hold := self._choose_hold(owner):
                problem = self._follow(hold)
                if cause := self._explain_crowding(problem.root, obj, pods):
                    problem = problem._replace(cause=cause)
                # A hold whose cause has gone ends with its controller's next sync.
                yield problem._replace(ends_by_itself=problem.ends_by_itself or bool(hold.on))
        for old in map(get_subject, inference.list_awaited_pods(obj, pods)):
            yield _from_state(
                get_subject(obj), Inference(Reason.JOB_ENDING, on=old), self.find(old)
            )
        for owner in sets or [obj]:
            owned = self.stored.list_owned(owner)
            if sum(map(is_ready, owned)) >= inference.count_wanted_pods(owner):
                continue
            if obj["kind"] == "StatefulSet":
                for old in map(get_subject, filter(inference.is_deleted, owned)):
                    yield _from_state(
                        get_subject(obj), Inference(Reason.NAME_TAKEN, on=old), self.find(old)
                    )
            failed = [pod for pod in owned if get(pod, "status", "phase") == "Failed"]
            if failed[1:] and get(owner, "spec", "template", "spec", "nodeName"):
                # No scheduler checks these pods, so the kubelet rejects one after another.
                for last in filter(None, [self.find_for(failed[-1])]):
                    state = last.values.get("state", "Failed")
                    brief = f"nodeName bypasses the scheduler, and each pod fails ({state})"
                    yield last._replace(brief=f"{brief}: {last.brief}")
            elif sum(map(is_active, owned)) < inference.count_wanted_pods(owner):
                if not self._choose_hold(owner) and not self.find_outage("controller-manager"):
                    if refusal := inference.infer_refusal(self.stored, owner):
                        yield _from_state(get_subject(owner), refusal)

    def _explain_crowding(self, root: Problem, owner: Obj, pods: list[Obj]) -> Problem | None:
        """Add to a pod's problem that it cannot share a node with the others of its workload."""
        new = next((pod for pod in pods if get_subject(pod) == root.subject), None)
        if root.reason != Reason.UNSCHEDULABLE or new is None:
            return None
        plugins = root.plugins
        placed = [pod for pod in pods if is_active(pod) and get(pod, "spec", "nodeName")]
        rivals = [pod for pod in placed if _find_conflict(new, pod, plugins)]
        wanted = inference.count_wanted_pods(owner)
        nodes = len(self.stored.list_kind("Node"))
        used = len({pod["spec"]["nodeName"] for pod in rivals})
        if 0 < used < wanted:
            rule = _find_conflict(new, rivals[0], plugins)
            supply = f"the cluster has {nodes}" if used == nodes else f"only {used} can take one"
            brief = f"{wanted} pods with this {rule} need {wanted} nodes, and {supply}"
            return root._replace(brief=brief)
        for old in rivals:
            if controller_of(old) != controller_of(new) and is_ready(old):
                rule = _find_conflict(new, old, plugins)
                what = f"holds the {rule}" if rule == HOST_PORT else f"matches its {rule}"
                brief = f"an old pod {what}, and is kept until the new pod is Ready"
                own = _from_state(root.subject, Inference(Reason.OWN_POD, on=get_subject(old)))
                return root._replace(cause=own._replace(brief=brief, is_inferred=False))
        return None


def _find_conflict(new: Obj, other: Obj, plugins: Sequence[str]) -> str:
    """Return the rule by which the scheduler's plugins keep a pod away from another, if any."""
    if "NodePorts" in plugins and _get_host_ports(other) & _get_host_ports(new):
        return HOST_PORT
    rules = get(new, "spec", "affinity", "podAntiAffinity") or {}
    terms = rules.get("requiredDuringSchedulingIgnoredDuringExecution") or ()
    selectors = (compile_selector(term.get("labelSelector")) for term in terms)
    is_shunned = any(selector.matches(labels_of(other)) for selector in selectors)
    return ANTI_AFFINITY if is_shunned and "InterPodAffinity" in plugins else ""


def _is_phase_of(phase: Hold | Inference, kill: Hold, pod: Obj) -> bool:
    """Check whether a container's state leads up to another kill, or follows from the last."""
    values, killed_by = phase.values, kill.values["killed_by"]
    if values.get("container") not in (None, kill.values["container"]):
        return False
    if phase.reason in AFTER_KILL or values.get("state") == "PostStartHookError":
        return True
    restarts = inference.count_restarts(pod)
    if phase.reason in RESTARTING:
        return restarts > 1
    return restarts > 0 and killed_by in (values.get("probe"), values.get("hook"))


def _get_host_ports(pod: Obj) -> set[int]:
    ports = [port for one in get(pod, "spec", "containers") for port in one.get("ports") or ()]
    return {port["hostPort"] for port in ports if port.get("hostPort")}
