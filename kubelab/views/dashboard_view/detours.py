"""Choose what a look inside a component shows of the map's chapter.

There is one way to choose. `plan_detour` goes back from the map's chapter, and asks the tab's
planner about each one until the component has had a part in it. If it has had none, its own
question still gets a detour, from the tab's fallback.

`core/stepping/detour.py` describes how the user then goes through the stages.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from functools import partial
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get, key_of
from kubelab.explain.chapters.chapter import CHANGE, CHAPTER, ENDING, STEP, Chapter
from kubelab.explain.chapters.shortening import ROOMY_CHAPTERS
from kubelab.explain.index import index_of
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.actions import REQUEST_VERBS, get_action_log
from kubelab.explain.records.passages import read_passage
from kubelab.explain.records.writers import find_request_start, iter_causes
from kubelab.explain.scheduling.attempts import ATTEMPTS, find_attempt, get_event_pod
from kubelab.explain.story import Story, find_story_span, get_story
from kubelab.explain.traffic.packets import list_consequences
from kubelab.sim.kernel import Event
from kubelab.sim.links import get_role
from kubelab.sim.records.reasons import Subject
from kubelab.views.api_server_view.choice import Choice, choose_request
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.desk import get_desk
from kubelab.views.core.inspection.arrivals import find_last_arrival
from kubelab.views.core.inspection.topic import Topic
from kubelab.views.core.stepping import by_story, projection
from kubelab.views.core.stepping.detour import Stage, list_stages
from kubelab.views.core.stepping.position import get_subject
from kubelab.views.core.stepping.tour import list_episode_steps
from kubelab.views.core.view import View
from kubelab.views.dashboard_view.answers import build_request_options, find_selected_request
from kubelab.views.dashboard_view.chapter_requests import find_request
from kubelab.views.dashboard_view.tabs import NODE_ROLES, get_clicked_node
from kubelab.views.request_parts.chapters import PROGRAMS, is_in_request
from kubelab.views.request_parts.hops import OUTSIDE
from kubelab.views.scheduler_view.episodes import Attempt, tell_each
from kubelab.views.traffic_view import view as traffic

PLACEMENTS = (MilestoneKind.SCHEDULED, MilestoneKind.NO_NODE)
# The subject of these is a claim or a victim, and not the pod that is being placed.
SIDE_EFFECTS = (MilestoneKind.NODE_SELECTED, MilestoneKind.PREEMPTED)
RESULTS = (MilestoneKind.RESOLVED, MilestoneKind.RESPONSE, MilestoneKind.NOT_DELIVERED)
# Finding out whether a request has had a lookup or a packet means reading its events.
MAX_SEARCHED_REQUESTS = 20
# The same goes for a story that has a decision, or a part of a pod's start.
MAX_SEARCHED_STORIES = 8


class Plan(NamedTuple):
    """The options that turn a tab to a subject, and a function that then lists its stages."""

    options: Mapping[str, object]
    list_stages: Callable[[View], list[Stage]]


class Planner(NamedTuple):
    """How a tab finds its component's work.

    Attributes:
        roles: The components whose question leads to the tab.
        in_chapter: Plans the work that a cursor's chapter tells of, if there is any.
        fallback: Plans what the question shows if no chapter so far has any.
    """

    roles: tuple[str, ...]
    in_chapter: Callable[[ClusterLike, Cursor], Plan | None] | None = None
    fallback: Callable[[ClusterLike, Cursor], Plan | None] | None = None


def plan_detour(cluster: ClusterLike, tab: str, cursor: Cursor) -> Plan | None:
    """Return the detour that a tab offers from the chapter at a cursor, if any."""
    roles, in_chapter, fallback = PLANNERS[tab]
    kind, name = get_desk(cluster).selection or ("", "")
    if tab == "request" and kind in ("Pod", "Service"):
        return _plan_selected_request(cluster, cursor)
    is_asked = kind == "component" and get_role(name) in roles
    # After the chapters, a tab shows the result, whereas a question asks how it came about.
    if in_chapter and (is_asked or (cursor.chapter and not cursor.is_ending)):
        for chapter in _list_recent_chapters(cluster, cursor):
            if plan := in_chapter(cluster, cursor._replace(chapter=chapter)):
                return plan
    return fallback(cluster, cursor) if fallback and is_asked else None


def _is_in_story(cluster: ClusterLike, cursor: Cursor) -> bool:
    """Check whether the map shows a chapter, or the verdict that stands for a story's ending.

    Otherwise, there is no place to keep, and a view stays open for the commands that follow.
    """
    return bool(cursor.chapter or get_desk(cluster).position.caption)


def _list_recent_chapters(cluster: ClusterLike, cursor: Cursor) -> list[Chapter]:
    """List a story's chapters, from the cursor's back to the first.

    A tab opens on its component's latest work in any case. Without a detour, Step would then run
    the rest of the story in search of more.
    """
    chapters = get_story(cluster, cursor.event).outline.chapters
    earlier = [one for one in reversed(chapters) if one.position < cursor.order]
    return [cursor.chapter, *earlier] if cursor.chapter else earlier


# The API server.


def plan_request(cluster: ClusterLike, request: int) -> Plan | None:
    """Follow a recorded request, which is given by its first event."""
    passage = read_passage(cluster, request)
    return _follow_choice(Choice(request, passage.events[-1])) if passage else None


def _follow_choice(choice: Choice) -> Plan:
    return Plan({"request": choice}, lambda view: list_stages(view, view.stops.ids))


def _plan_api_server(cluster: ClusterLike, cursor: Cursor) -> Plan | None:
    if not _is_in_story(cluster, cursor):
        return None
    if (cursor.is_ending or not cursor.chapter) and _has_cleaned_up(cluster):
        # The request that `kubectl run --rm` was typed for is its first, and not the deletion.
        chapters = _list_recent_chapters(cluster, cursor)
        cursor = cursor._replace(chapter=chapters[-1], shows=CHAPTER) if chapters else cursor
    if request := find_request(cluster, cursor):
        return plan_request(cluster, request.event)
    # An ending stands for the whole story, and a fault or a `kubectl exec` writes nothing.
    choice = choose_request(cluster, None)
    return _follow_choice(choice) if choice else None


def _has_cleaned_up(cluster: ClusterLike) -> bool:
    log = get_action_log(cluster)
    return bool(log.actions) and "is_cleanup" in log.events[log.actions[-1]].detail


# The scheduler.


def _plan_scheduler(cluster: ClusterLike, cursor: Cursor) -> Plan | None:
    clicked = get_desk(cluster).clicked
    asked = clicked.key if clicked and clicked.kind == "Pod" else ""
    # The milestone that tells each attempt. Several victims can share one.
    told: dict[int, Milestone] = {}
    for milestone in cursor.chapter.milestones if cursor.chapter else ():
        attempt = _find_attempt(cluster, milestone)
        if attempt and asked in ("", get_event_pod(attempt), milestone.subject.key):
            told.setdefault(attempt.id, milestone)
    if not told:
        return None
    pods = list(dict.fromkeys(get_event_pod(cluster.trace[one - 1]) for one in told))
    # On its own, a pod goes through all stages, even if another replica has come before it.
    return Plan({"pod": pods[0] if len(pods) == 1 else None}, partial(_list_decisions, told))


def _plan_earlier_decision(cluster: ClusterLike, cursor: Cursor) -> Plan | None:
    """Follow the decisions of an earlier story, unless Step may yet lead to some in this one."""
    subject = get_subject(cursor)
    obj = find_object(cursor.read_store(cluster), *subject) if subject else None
    has_ended = cursor.is_ending or get_desk(cluster).position.caption
    if not (has_ended or get(obj, "spec", "nodeName")):
        return None
    start, floor = find_story_span(cluster, cursor.event)[0], _find_setup_end(cluster)
    for _ in range(MAX_SEARCHED_STORIES):
        if start - 1 <= floor:
            break
        story = get_story(cluster, start - 1)
        for chapter in reversed(story.outline.chapters):
            if plan := _plan_scheduler(cluster, cursor._replace(chapter=chapter)):
                return plan
        start = story.start
    return None


def _find_setup_end(cluster: ClusterLike) -> int:
    """Return the last event of the cluster's creation, or of the hidden setup of an incident."""
    return max(cluster.history.created_at, cluster.history.hidden_until, cluster.trace.begins)


def _find_attempt(cluster: ClusterLike, milestone: Milestone) -> Event | None:
    if milestone.kind in PLACEMENTS:
        return find_attempt(cluster, milestone.subject.key, milestone.decided or milestone.event)
    if milestone.kind not in SIDE_EFFECTS:
        return None
    causes = iter_causes(cluster.trace, cluster.trace[(milestone.decided or milestone.event) - 1])
    return next((one for one in causes if one.verb in ATTEMPTS and get_event_pod(one)), None)


def _list_decisions(told: Mapping[int, Milestone], view: View) -> list[Stage]:
    """List the stages of a chapter's first decision, and then one for each that is like it."""
    attempts = [_read_attempt(view, one, told[one]) for one in sorted(told) if one in view.stops]
    episodes = list(tell_each(view.cluster, attempts).values())
    steps = list_episode_steps(view, episodes, ROOMY_CHAPTERS)
    return [Stage(one.chapter, one.arrival.cursor, one.summary) for one in steps]


def _read_attempt(view: View, attempt: int, milestone: Milestone) -> Attempt:
    event = view.cluster.trace[attempt - 1]
    if milestone.kind is not MilestoneKind.SCHEDULED:
        # The next attempt, if there is one, belongs to a later chapter.
        return Attempt(event, [attempt])
    events = index_of(view.cluster, "scheduling", get_event_pod).ids[get_event_pod(event)]
    stops = [one for one in events if one >= attempt and one in view.stops]
    # A pod that waits for its volume is bound long after the attempt.
    last = next((one for one in stops if one > milestone.event), stops[-1])
    return Attempt(event, [one for one in stops if one <= last])


# The kubelet.


def _plan_kubelet(cluster: ClusterLike, cursor: Cursor) -> Plan | None:
    node = get_clicked_node(cluster, *NODE_ROLES)
    pod = node and _choose_pod(cluster, cursor, node)
    return Plan({"pod": pod, "node": None}, partial(_list_duties, cursor, pod)) if pod else None


def _choose_pod(cluster: ClusterLike, cursor: Cursor, node: str) -> str:
    """Return the pod that matters most on a node, unless the story's own is already gone."""
    topic = Topic(cluster, cursor)
    pod = topic.find_pod_on(node)
    told = [one for chapter in _list_recent_chapters(cluster, cursor) for one in chapter.milestones]
    if Subject("Pod", pod) in (one.target for one in told):
        return pod
    own = (one.target for one in told if one.actor == f"kubelet/{node}")
    gone = (one.key for one in own if one.kind == "Pod" and not find_object(topic.moment, *one))
    return next(gone, pod)


def _list_duties(cursor: Cursor, pod: str, view: View) -> list[Stage]:
    """List the node's work on a pod up to the map's chapter, or else the start of that pod."""
    cluster = view.cluster
    start = _list_starting_stories(cluster, pod, cursor.event)
    own = [get_story(cluster, cursor.event)] if cursor.event > cluster.trace.begins else []
    is_starting = bool(start) and start[-1].seen >= cursor.event
    for stories in [start] if is_starting else [own, start]:
        stages = [
            Stage(one, by_story.arrive(view, story, index).cursor)
            for story in stories
            for index, one in enumerate(projection.retell(view, story))
            if _is_work_on(one, pod) and min(one.events, default=one.end) <= cursor.event
        ]
        if stages:
            return stages
    return []


def _list_starting_stories(cluster: ClusterLike, pod: str, until: int) -> list[Story]:
    """List the stories in which a pod starts. Each command in the meantime begins another."""
    stories: list[Story] = []
    event = find_last_arrival(cluster, pod, until)
    while cluster.trace.begins < event <= until and len(stories) < MAX_SEARCHED_STORIES:
        stories.append(get_story(cluster, event))
        stored = find_object(cluster.at(event=stories[-1].seen), "Pod", pod)
        if get(stored, "status", "phase") != "Pending":
            break
        event = stories[-1].seen + 1
    return stories


def _is_work_on(chapter: Chapter, pod: str) -> bool:
    if chapter.wait:
        # A grace period or a back-off is part of the work, but an ending's may be another pod's.
        return chapter.kind != ENDING and get_role(chapter.wait.holder) in NODE_ROLES
    own = (one for one in chapter.milestones if one.target == Subject("Pod", pod))
    return any(get_role(one.actor) in NODE_ROLES for one in own)


# DNS and kube-proxy.


def _find_told_request(cluster: ClusterLike, cursor: Cursor) -> Event | None:
    """Return the start of the user's lookup or request that a chapter tells of."""
    for milestone in cursor.chapter.milestones if cursor.chapter else ():
        event = cluster.trace[milestone.event - 1]
        if milestone.kind is MilestoneKind.ACTION and event.verb in REQUEST_VERBS:
            return event
        if milestone.kind in RESULTS:
            return find_request_start(cluster.trace, event)
    return None


def _iter_requests(cluster: ClusterLike, cursor: Cursor) -> Iterator[Event]:
    """Yield the user's lookups and requests: those later in the story, then the earlier ones."""
    log, end = get_action_log(cluster), find_story_span(cluster, cursor.event)[1]
    # An app's calls have no chapters, but the latest may be all that the user has sent.
    starts = sorted({*log.requests, log.last_request.id if log.last_request else 0})
    later = [one for one in starts if cursor.event < one <= end]
    earlier = [one for one in reversed(starts) if cluster.trace.begins < one <= cursor.event]
    return (cluster.trace[one - 1] for one in (*later, *earlier)[:MAX_SEARCHED_REQUESTS])


def _list_events(cluster: ClusterLike, start: Event) -> list[Event]:
    return list_consequences(cluster, start, len(cluster.trace))


def _list_request_stages(events: list[Event], view: View) -> list[Stage]:
    return list_stages(view, (one.id for one in events if one.id in view.stops))


def _plan_lookup(cluster: ClusterLike, start: Event | None) -> Plan | None:
    """Follow the lookup of a program, unless it has needed none."""
    events = _list_events(cluster, start) if start else []
    lookup = [one for one in events if not is_in_request(cluster, one)]
    if not any(one.verb == "lookup" for one in lookup):
        return None
    return Plan({}, partial(_list_request_stages, lookup))


def _plan_told_lookup(cluster: ClusterLike, cursor: Cursor) -> Plan | None:
    return _plan_lookup(cluster, _find_told_request(cluster, cursor))


def _plan_any_lookup(cluster: ClusterLike, cursor: Cursor) -> Plan | None:
    plans = (_plan_lookup(cluster, one) for one in _iter_requests(cluster, cursor))
    return next(filter(None, plans), None) or _plan_picture(cluster, cursor, "DNS", {})


def _plan_routing(cluster: ClusterLike, cursor: Cursor, start: Event | None) -> Plan | None:
    """Follow a request from the rules of the selected kube-proxy, unless it has sent no packet."""
    events = _list_events(cluster, start) if start and start.verb in PROGRAMS else []
    request = [one for one in events if is_in_request(cluster, one)]
    if start is None or not any(one.target.startswith("kernel/") for one in request):
        return None
    node, options = get_clicked_node(cluster, "kube-proxy"), build_request_options(start)
    # A request meets the rules of its client's node or, from outside, of the node that it enters.
    places = (one.target.partition("/")[2] for one in request)
    if next((one for one in places if one != OUTSIDE), node) != node:
        last = Cursor(request[-1].id, request[-1].id)
        if service := traffic.build_frame(cluster, last, options)["service"]:
            options |= {"node": node, "service": service}
            return Plan(options, lambda _: [_build_picture(cluster, cursor, "Rules")])
    return Plan(options, partial(_list_request_stages, request))


def _plan_told_rules(cluster: ClusterLike, cursor: Cursor) -> Plan | None:
    chapter, node = cursor.chapter, get_clicked_node(cluster, "kube-proxy")
    if chapter is None or not node:
        return None
    if any(one.kind is MilestoneKind.RULES for one in chapter.milestones):
        return Plan({"url": None, "node": node}, partial(_list_updates, chapter, cursor))
    return _plan_routing(cluster, cursor, _find_told_request(cluster, cursor))


def _plan_any_rules(cluster: ClusterLike, cursor: Cursor) -> Plan | None:
    plans = (_plan_routing(cluster, cursor, one) for one in _iter_requests(cluster, cursor))
    if plan := next(filter(None, plans), None):
        return plan
    node, service = get_clicked_node(cluster, "kube-proxy"), _choose_service(cluster, cursor)
    rules = {"node": node, "service": service} if service else {}
    return _plan_picture(cluster, cursor, "Rules", {"url": None, **rules})


def _choose_service(cluster: ClusterLike, cursor: Cursor) -> str:
    """Return a Service that has rules: the story's, or else any that the user has created."""
    topic = Topic(cluster, cursor)
    keys = [
        key_of(one)
        for one in topic.moment.list("Service")
        if get(one, "spec", "clusterIP") not in (None, "", "None")
    ]
    own = (
        key for key in keys if key != "default/kubernetes" and not key.startswith("kube-system/")
    )
    return next((key for key in (*topic.services, *own) if key in keys), "")


def _plan_selected_request(cluster: ClusterLike, cursor: Cursor) -> Plan | None:
    """Follow the last request from the selected pod or to the selected Service."""
    start = find_selected_request(cluster, find_story_span(cluster, cursor.event)[1])
    if start is None:
        return None
    events = _list_events(cluster, start)
    return Plan(build_request_options(start), partial(_list_request_stages, events))


def _plan_picture(
    cluster: ClusterLike, cursor: Cursor, label: str, options: Mapping[str, object]
) -> Plan | None:
    if not _is_in_story(cluster, cursor):
        return None
    return Plan(options, lambda _: [_build_picture(cluster, cursor, label)])


def _build_picture(cluster: ClusterLike, cursor: Cursor, label: str) -> Stage:
    """Show what a component has ready at a chapter, when there is no work to follow."""
    event = cursor.event
    chapter = Chapter(label, label, CHANGE, event, event, get_time_ns(cluster.trace, cursor))
    return Stage(chapter, Cursor(event, 0, shows=STEP))


def _list_updates(told: Chapter, cursor: Cursor, view: View) -> list[Stage]:
    """List the updates to one node's rules that a chapter of the map tells for all nodes."""
    story = get_story(view.cluster, told.end)
    stages = [
        Stage(one, by_story.arrive(view, story, index).cursor)
        for index, one in enumerate(projection.retell(view, story))
        if not one.milestones and set(one.events) & set(told.events)
    ]
    # A node that is down or cut off has missed the update.
    return stages or [_build_picture(view.cluster, cursor, "Rules")]


PLANNERS = {
    # Each chapter has a request behind it, which is either its own or the story's command.
    "api_server": Planner(("apiserver",), fallback=_plan_api_server),
    "scheduler": Planner(("scheduler",), _plan_scheduler, _plan_earlier_decision),
    # The Node tab by itself follows the story, in which a kubelet may have most of the steps.
    "node": Planner(NODE_ROLES, fallback=_plan_kubelet),
    "dns": Planner(("coredns",), _plan_told_lookup, _plan_any_lookup),
    "request": Planner(("kube-proxy",), _plan_told_rules, _plan_any_rules),
}
