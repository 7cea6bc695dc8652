"""Choose the request that a cell or a typed command is about.

The candidates are the requests since the previous display, back to the last wait, and the pods that
controllers have created because of them. A refusal comes first, then an object that admission has
changed in an unusual way, and then the last request that is more than a look. No display or wait
separates the commands of a real client, so only the requests of the latest one count.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from http import HTTPStatus
from itertools import pairwise, takewhile
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.rest import ADMIN, JSON_PATCH
from kubelab.explain.index import index_of
from kubelab.explain.records.invocations import RELEASE_RECORD, is_same_command
from kubelab.explain.records.passages import Passage, list_requests, read_passage
from kubelab.explain.story import find_story_span
from kubelab.sim.kernel import Event
from kubelab.sim.records.passages import SCHEMA, Stage, is_own_request
from kubelab.views.api_server_view.marks import list_marks
from kubelab.views.core.desk import get_desk
from kubelab.views.core.spoilers import hides_drawings

MUTATOR_KINDS = ("LimitRange", "MutatingWebhookConfiguration", "MutatingAdmissionPolicyBinding")
# Only this many of the user's requests are read, and as many of the components'.
MAX_CANDIDATES = 300
# The selector by which `kubectl describe`, unlike `kubectl events`, lists an object's Events.
DESCRIBED_KIND = re.compile(r"(?=.*involvedObject\.uid=)(?:.*involvedObject\.kind=(\w+))?")


class Target(NamedTuple):
    """The object to whose requests the view is limited."""

    kind: str
    namespace: str
    name: str


class Choice(NamedTuple):
    """A request's first and last event. If no server has recorded it, they are the client's."""

    first: int
    last: int


def choose_request(cluster: ClusterLike, target: Target | None) -> Choice | None:
    history, trace = cluster.history, cluster.trace
    if history.followed:
        return None
    floor = max(history.hidden_until, history.setup_end, history.created_at)
    experiment = get_desk(cluster).experiment
    size = experiment.find_last_event(cluster) if experiment and not target else len(trace)
    starts = [trace[one - 1] for one in list_requests(cluster, size, floor)]
    if unrecorded := _find_unrecorded(cluster, starts, floor, size, target):
        return unrecorded
    if hides_drawings(cluster):
        # Why a controller's or an app's request fails is what the learner has to find out.
        starts = [one for one in starts if one.actor == "you"]
    chosen = _choose_for(cluster, starts, target) if target else _choose_latest(cluster, starts)
    return Choice(chosen.events[0], chosen.events[-1]) if chosen else None


def _name_attempt(event: Event) -> str:
    if event.target != "you":
        return ""
    return "sent" if event.verb == "ask" else "unanswered" if "unanswered" in event.detail else ""


def _find_unrecorded(
    cluster: ClusterLike, starts: Sequence[Event], floor: int, size: int, target: Target | None
) -> Choice | None:
    """Return the user's last request if no server has a record of it."""
    index = index_of(cluster, "user requests", _name_attempt)
    sent = index.find_last("sent", size)
    if sent <= floor or any(one.id > sent and one.actor == "you" for one in starts):
        return None
    detail = cluster.trace[sent - 1].detail
    if target and target.name not in (detail.get("object_name"), *detail["path"].split("/")):
        return None
    return Choice(sent, max(sent, index.find_last("unanswered", size)))


def _read(cluster: ClusterLike, starts: Sequence[Event]) -> list[Passage]:
    passages = (read_passage(cluster, one.id) for one in starts[-MAX_CANDIDATES:])
    return [one for one in passages if one and (one.code or one.is_own)]


def _choose_for(cluster: ClusterLike, starts: Sequence[Event], target: Target) -> Passage | None:
    # The path of a create request has no name.
    places = (target, target._replace(name=""))
    near = (one for one in starts if tuple(map(one.detail.get, Target._fields)) in places)
    passages = [one for start in near for one in _read(cluster, [start]) if one.name == target.name]
    telling = [one for one in passages if not _is_look(one)]
    candidates = [one for one in telling if one.is_own] or telling or passages
    if not candidates:
        return None
    last = candidates[-1].events[0]
    since = max(_find_group_start(cluster, last), _find_command_start(cluster, starts, last))
    return _prefer([one for one in candidates if one.events[0] > since], []) or candidates[-1]


def _choose_latest(cluster: ClusterLike, starts: Sequence[Event]) -> Passage | None:
    sent = [one for one in starts if is_own_request(one.actor, one.detail.get("user", ""))]
    if not sent:
        return None
    get_root, shown = cluster.trace.get_root_cause_id, find_display(cluster, sent[-1].id)
    shown = max(shown, _find_command_start(cluster, sent, sent[-1].id))
    sent = [one for one in sent if one.id > shown]
    # An app that keeps polling must not take the place of what the user has just done.
    own = _read(cluster, [one for one in sent if get_root(one.id) > shown] or sent)
    telling = [one for one in own if not _is_look(one)]
    if not telling:
        return _choose_read(own)
    # Helm ends by writing the record of its release, which says nothing about the chart.
    telling = [one for one in telling if not _is_release_record(one)] or telling
    last = _skip_migration(telling)
    if last.subresource == "eviction":
        # A drain evicts the system's pods last, but the user's own say more.
        evictions = (one for one in reversed(telling) if one.subresource == "eviction")
        last = next((one for one in evictions if one.namespace != "kube-system"), last)
    since = max(shown, _find_group_start(cluster, last.events[0]))
    group = [one for one in telling if one.events[0] > since]
    roots = {get_root(one.events[0]) for one in group}
    pods = [one for one in starts if one.id > since and _creates_pod(one)]
    caused = _read(cluster, [one for one in pods if get_root(one.id) in roots])
    has_new_mutator = any(one.kind in MUTATOR_KINDS for one in telling)
    if not has_new_mutator and (last.verb == "delete" or last.subresource):
        # After a mere scale or eviction, it is no news that admission changes the app's pods.
        caused = [one for one in caused if one.refusal]
    return _prefer(group, [one for one in caused if not one.is_own]) or last


def _choose_read(passages: Sequence[Passage]) -> Passage | None:
    """Return the last read, apart from discovery and what `kubectl describe` looks up."""
    reads = [one for one in passages if one.kind] or list(passages)
    for at in reversed(range(len(reads))):
        if described := DESCRIBED_KIND.match(reads[at].selector):
            # The real kubectl leaves out the kind when it describes a pod.
            kind = described[1] or "Pod"
            # A node's Lease follows its Events, and so does a list such as a workload's pods.
            later = [one for one in reads[at + 1 :] if one.kind != "Lease"]
            if later and later[0].selector and later[0].kind != kind:
                del later[0]
            reads = later or [one for one in reads[:at] if one.kind == kind] or reads
            break
    return reads[-1] if reads else None


def _skip_migration(passages: Sequence[Passage]) -> Passage:
    """Return the last request, unless kubectl only tidies managedFields after an apply."""
    last = passages[-1]
    followups = list(
        takewhile(lambda one: one.path == last.path and _is_empty_patch(one), reversed(passages))
    )
    earlier = passages[: len(passages) - len(followups)]
    is_migration = any(one.content_type == JSON_PATCH and one.revision for one in followups)
    return earlier[-1] if is_migration and earlier and earlier[-1].path == last.path else last


def _is_empty_patch(passage: Passage) -> bool:
    if passage.method != "PATCH" or passage.refusal or not passage.old:
        return False
    return not any(one.is_requested for one in list_marks(passage, passage.steps))


def find_display(cluster: ClusterLike, request: int) -> int:
    """Return the last moment before an event at which the user saw a view or made a fork."""
    # `find_previous_display` goes by stories, and a read begins none.
    marks = (*cluster.history.action_starts, *cluster.history.fork_points)
    return max((one for one in marks if one < request), default=0)


def _find_group_start(cluster: ClusterLike, request: int) -> int:
    """The trace does not say which requests one command has sent, so go back to the last wait."""
    waits = [one[-1] for one in cluster.history.user_waits if one and one[-1] < request]
    # A served cluster runs without any wait, and only kubectl and Helm identify their commands.
    story = find_story_span(cluster, request)[0] - 1 if cluster.history.is_served else 0
    return max([find_display(cluster, request), story, *waits])


def _find_command_start(cluster: ClusterLike, starts: Sequence[Event], request: int) -> int:
    """Return the last event before a real tool's command began or ended, up to a request."""
    own = (one for one in reversed(starts) if one.actor == "you" and one.id <= request)
    causes = (one.cause or 0 for one in own)
    asks = (cluster.trace[one - 1] for one in causes if one > cluster.trace.begins)
    for later, earlier in pairwise(asks):
        if not is_same_command(earlier, later):
            return later.id - 1
    return 0


def _prefer(own: Sequence[Passage], caused: Sequence[Passage]) -> Passage | None:
    candidates = [*reversed(own), *caused]
    refused = [one for one in candidates if _is_refused(one) and not _was_retried(one, own)]
    return next(iter(refused or filter(_is_altered, candidates)), None)


def _creates_pod(start: Event) -> bool:
    request = tuple(map(start.detail.get, ("verb", "kind", "subresource")))
    return request == ("create", "Pod", None)


def _is_refused(passage: Passage) -> bool:
    # `apply` asks whether an object exists, and a cell often deletes one just in case.
    is_absent = passage.code == HTTPStatus.NOT_FOUND and passage.method in ("GET", "DELETE")
    return passage.refusal is not None and not is_absent


def _is_look(passage: Passage) -> bool:
    is_admin = passage.access is not None and passage.access.user == ADMIN
    # Logs and exec go on to a kubelet, although their method can be GET.
    stages = [one.stage for one in (*passage.steps, passage.waiting) if one]
    is_relayed = bool(passage.subresource) and Stage.PROXY in stages
    return passage.method == "GET" and is_admin and not (is_relayed or _is_refused(passage))


def _is_release_record(passage: Passage) -> bool:
    return f"/{passage.name}".startswith(RELEASE_RECORD) and not _is_refused(passage)


def _is_altered(passage: Passage) -> bool:
    return any(
        step.stage == Stage.MUTATING or step.actor.part == SCHEMA.part
        for step in passage.steps
        if step.changes and not step.actor.is_routine
    )


def _was_retried(denied: Passage, others: Sequence[Passage]) -> bool:
    """Check whether a user without permission has asked again, as after a new RoleBinding."""
    if denied.access is None or denied.access.is_allowed:
        return False
    asked = denied.access.user, denied.access.question
    later = [one for one in others if one.events[0] > denied.events[0]]
    # kubectl repeats the refused GET of a stream as a POST, which needs another verb.
    if denied.method == "GET" and denied.subresource and later:
        if (later[0].method, later[0].path) == ("POST", denied.path):
            return True
    return any(one.access and (one.access.user, one.access.question) == asked for one in later)
