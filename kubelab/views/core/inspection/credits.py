"""Divide the values that one write stored among its sender, defaults, admission and the server.

The API server records the stages only of some requests. Without them, the sender cannot be told
from defaults and admission, so its request is said to have stored a value, and not to have set it.
"""

from __future__ import annotations

from enum import Enum, auto
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.explain.readers.milestones import OWN_CONTROLLERS
from kubelab.explain.records.passages import (
    Passage,
    Step,
    build_passage,
    list_request_ids,
    locate_changes,
)
from kubelab.explain.records.versions import find_write_event
from kubelab.explain.records.writers import get_author, get_decision, get_request, iter_causes
from kubelab.explain.sentences import to_lower
from kubelab.explain.wording.decisions import describe_actor
from kubelab.sim.kernel import Event
from kubelab.sim.links import OUTSIDE, get_role
from kubelab.sim.records.passages import DEFAULT, DROPPED, MAX_CHANGES, FieldPath, Stage
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.drawing.palette import get_actor
from kubelab.views.core.inspection.lineage import get_value
from kubelab.views.core.inspection.request_names import (
    hide_actor,
    is_conversion,
    name_actor,
    name_sender,
)
from kubelab.views.core.spoilers import hides_drawings

THE_SERVER = "the API server"
# The API server overwrites whatever a client sends in these fields of the metadata.
SERVER_FIELDS = (
    *("uid", "creationTimestamp", "generation"),
    *("deletionTimestamp", "deletionGracePeriodSeconds"),
)
# A request to one of these subresources consists of a single value.
SUBRESOURCE_FIELDS = {"binding": ("spec", "nodeName"), "scale": ("spec", "replicas")}
# The real programs through which the user works on a served cluster.
USER_TOOLS = (f"{OUTSIDE}kubectl", f"{OUTSIDE}helm")
MAX_NAME_PREFIX, NAME_SUFFIX_LENGTH = 58, 5


class Group(Enum):
    """The kinds of authors, in the order of the panel's counts, each with its label and color."""

    YOU = "You", "you"
    SETUP = "Setup", "muted"
    DEFAULTS = "Defaults", "muted"
    ADMISSION = "Admission", "api"
    SERVER = "API server", "api"
    CONTROLLERS = "Controllers", "controllers"
    PROGRAMS = "Programs", "controllers"
    SCHEDULER = "Scheduler", "scheduler"
    KUBELET = "Kubelet", "kubelet"
    REAL = "Real cluster", "muted"
    UNKNOWN = "Already there", "muted"


COMPONENT_GROUPS = {"api": Group.SERVER, "scheduler": Group.SCHEDULER, "kubelet": Group.KUBELET}


class Act(Enum):
    """How a value came to be in an object."""

    SENT = auto()
    REPORTED = auto()
    # It was in the result of a request whose stages are not known.
    STORED = auto()
    DEFAULTED = auto()
    ADMITTED = auto()
    # The API server itself set it while it handled the request.
    SET = auto()
    NAMED = auto()
    # The resourceVersion, which is not part of the stored value.
    NUMBERED = auto()
    # The API server adds it to the stored value on every read.
    SERVED = auto()
    # A followed cluster shows changes, but not the requests behind them.
    OBSERVED = auto()
    # The history does not reach back to the write, or that is part of a task's setup.
    FOUND = auto()


class Credit(NamedTuple):
    """The author of one value.

    Attributes:
        author: The name for use within a sentence, such as `the kubelet on node-1`.
        is_routine: Whether the value has no cause in anything that the user has set up.
        event: The write that stored the value, or 0 if it is not known.
        key: The etcd key that the write changed. For a copied value, it is the owner's.
        path: The place of the value in that write.
        request: The first event of the write's request, if its stages are known.
        owner: The object in whose template the value was written, if it is a copy.
    """

    act: Act
    group: Group
    author: str = ""
    is_routine: bool = True
    event: int = 0
    key: str = ""
    path: FieldPath = ()
    request: int = 0
    owner: Subject | None = None


UNKNOWN = Credit(Act.FOUND, Group.UNKNOWN, is_routine=False)


def get_hidden_end(cluster: ClusterLike) -> int:
    """Return the last event of a setup about which the learner must not be told."""
    history = cluster.history
    return max(history.hidden_until, history.setup_end if hides_drawings(cluster) else 0)


def find_write(cluster: ClusterLike, key: str, revision: int, until: int) -> Event | None:
    """Return the event that stored a revision of a key, if it can be shown."""
    event = find_write_event(cluster, key, revision)
    return event if event and get_hidden_end(cluster) < event.id <= until else None


class Write:
    """A write to a key, which stored `value` and, if `is_creation`, began a new object."""

    def __init__(
        self, cluster: ClusterLike, event: Event, key: str, value: object, *, is_creation: bool
    ) -> None:
        self.event, self.key, self.value, self.is_creation = event, key, value, is_creation
        self._is_observed = cluster.history.followed
        self._request = get_request(cluster.trace, event)
        self._subresource = self._request.detail.get("subresource", "") if self._request else ""
        # A Service's transaction also stores the IPAddress that the API server has made for it.
        self._is_beside = self._request is not None and key != event.detail.get("key")
        passage = _read_passage(cluster, event, self._request)
        self.sender, self.group = _name_writer(cluster, event, passage)
        if passage and hides_drawings(cluster):
            # As in the API server view, a task shows the stages only of the learner's requests.
            steps = tuple(map(hide_actor, passage.steps))
            passage = passage._replace(steps=steps) if passage.client == "you" else None
        self._passage = passage
        self._steps = _index_changes(passage) if passage else {}

    def credit(self, path: FieldPath) -> Credit:
        """Name the author of a value that this write has changed."""
        request = self._passage.events[0] if self._passage else 0
        return Credit(*self._attribute(path), self.event.id, self.key, path, request)

    def _attribute(self, path: FieldPath) -> tuple[Act, Group, str, bool]:
        if self._is_observed:
            return Act.OBSERVED, Group.REAL, "the real cluster", False
        if self._is_beside:
            return Act.SET, Group.SERVER, THE_SERVER, True
        if self._passage:
            changes = (self._steps.get(path[:depth]) for depth in range(1, len(path) + 1))
            if latest := max(filter(None, changes), default=None):
                if author := self._attribute_step(latest[1], path, is_conversion=latest[2]):
                    return author
        elif self._request and self._is_generated_name(path):
            return Act.NAMED, Group.SERVER, THE_SERVER, True
        elif self._request and path[0] == "metadata" and path[-1] in SERVER_FIELDS and not path[2:]:
            return Act.SET, Group.SERVER, THE_SERVER, True
        elif self._subresource == "binding" and path[0] == "status":
            # A Binding has no status. The API server itself marks the pod as scheduled.
            return Act.SET, Group.SERVER, THE_SERVER, True
        # A kubelet sends its node's first status along with the new Node.
        is_report = self._subresource == "status" or self.group is Group.KUBELET
        if path[:1] == ("status",) and is_report:
            return Act.REPORTED, self.group, self.sender, self.group is not Group.YOU
        # A write that goes straight to etcd has no stages that could have changed it.
        is_certain = self._passage or not self._request
        is_sent = is_certain or SUBRESOURCE_FIELDS.get(self._subresource) == path
        is_routine = self.group not in (Group.YOU, Group.SETUP, Group.PROGRAMS)
        return Act.SENT if is_sent else Act.STORED, self.group, self.sender, is_routine

    def _attribute_step(
        self, step: Step, path: FieldPath, *, is_conversion: bool
    ) -> tuple[Act, Group, str, bool] | None:
        """Name the part of the server that changed a value, or return None for the sender."""
        actor = step.actor
        if is_conversion:
            # The decoder also fills in the empty values that Go's types always have.
            is_sent = get_value(self.value, path) or path[0] == "data"
            return None if is_sent else (Act.SET, Group.SERVER, THE_SERVER, True)
        if actor.part == DEFAULT.part:
            return Act.DEFAULTED, Group.DEFAULTS, name_actor(actor) if actor.kind else "", True
        if step.stage == Stage.MUTATING:
            return Act.ADMITTED, Group.ADMISSION, name_actor(actor), actor.is_routine
        act = Act.NAMED if self._is_generated_name(path) else Act.SET
        return act, Group.SERVER, THE_SERVER if actor.kind else name_actor(actor), actor.is_routine

    def _is_generated_name(self, path: FieldPath) -> bool:
        if path != ("metadata", "name"):
            return False
        prefix = get(self.value, "metadata", "generateName", default="")[:MAX_NAME_PREFIX]
        return bool(prefix) and get(self.value, *path)[:-NAME_SUFFIX_LENGTH] == prefix


def _read_passage(cluster: ClusterLike, write: Event, request: Event | None) -> Passage | None:
    """Return the stages that led to a write, if all of their changes were recorded."""
    call = write.detail.get("call_event")
    if request is None or not call or request.id <= cluster.trace.begins:
        return None
    # The handler can run several times, and the run that counts is the one that called etcd.
    for event in iter_causes(cluster.trace, cluster.trace[call - 1]):
        if event.id < request.id:
            break
        if request.id in list_request_ids(event):
            runs = [request] if event.id == request.id else [request, event]
            passage = build_passage(request, runs)
            if passage is None or passage.submitted is None:
                break
            return passage if all(len(one.changes) < MAX_CHANGES for one in passage.steps) else None
    return None


def _index_changes(passage: Passage) -> dict[FieldPath, tuple[int, Step, bool]]:
    """Return the last change at each path: its number, its step and whether it only converts."""
    changes: dict[FieldPath, tuple[int, Step, bool]] = {}
    for number, (step, change) in enumerate(locate_changes(passage.steps)):
        converts = is_conversion(passage, step, change)
        # Rewriting a value, as in rounding a quantity, leaves it with its author.
        is_rewrite = converts and change.old is not None
        if change.action != DROPPED and not is_rewrite:
            changes[change.path] = number, step, converts
    return changes


def _name_writer(cluster: ClusterLike, write: Event, passage: Passage | None) -> tuple[str, Group]:
    author, history = get_author(write), cluster.history
    if get_role(author) in ("you", "faults") or author in USER_TOOLS:
        is_setup = write.id <= max(history.setup_end, history.created_at)
        return ("the setup", Group.SETUP) if is_setup else ("you", Group.YOU)
    if get_role(author) == "door":
        sender = name_sender(cluster, passage) if passage else describe_actor(author)
        return sender[0].lower() + sender[1:], Group.PROGRAMS
    if author.startswith(OWN_CONTROLLERS):
        return to_lower(describe_actor(author)), Group.PROGRAMS
    if author == "kubeadm":
        return author, Group.SETUP
    # The controller manager sends the requests of all controllers, and the decision says whose.
    decision = get_decision(write) if get_role(author) == "controller-manager" else None
    name = to_lower(describe_actor(decision.actor if decision else author))
    return name, COMPONENT_GROUPS.get(get_actor(author), Group.CONTROLLERS)
