"""List the decisions that the steps of a scheduler output cover."""

from __future__ import annotations

from itertools import takewhile
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapters.chapter import STEP
from kubelab.explain.index import index_of
from kubelab.explain.scheduling.attempts import ATTEMPTS, find_attempt, get_event_pod
from kubelab.explain.story import find_previous_display, find_story_span
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.stepping.by_stage import EPISODE_GAP_NS
from kubelab.views.core.stepping.episodes import Episode
from kubelab.views.core.view import View
from kubelab.views.scheduler_view.other_apps import list_other_apps

NOUN = "decision"


class Attempt(NamedTuple):
    """One attempt to place a pod. Its stops include the pod's arrival and its binding."""

    event: Event
    stops: list[int]

    @property
    def outcome(self) -> tuple[str, ...]:
        """What came of the attempt. That of a failure has the filters that rejected a node."""
        detail = self.event.detail
        if detail.get("node"):
            return ("placed",)
        return ("preempted",) if detail.get("victims") else ("failed", *detail.get("refused", ()))


def list_episodes(view: View, last: Cursor, with_others: bool) -> list[Episode]:
    """List the decisions on the app that a picture draws, and on those that have a chip."""
    cluster, clicked = view.cluster, view.desk.clicked
    if clicked and clicked.kind == "Pod":
        # The user has given the view a subject.
        return []
    pod = get_event_pod(cluster.trace[last.focus - 1]) if last.focus and last.shows == STEP else ""
    colors = get_workload_colors(cluster, last.event)
    since = find_previous_display(cluster, last.event)
    apps = _group_attempts(view, since, last.event)
    episodes: dict[int, Episode] = {}
    if pod and (drawn := find_attempt(cluster, pod, last.focus)):
        own = apps
        if drawn.id <= since:
            # The drawn app keeps its steps, even if an earlier output has shown them.
            own = _group_attempts(view, find_story_span(cluster, drawn.id)[0] - 1, last.event)
        episodes |= tell_each(cluster, own.get(colors.get_workload("Pod", pod), []))
    for chip in list_other_apps(cluster, last, view.options, pod) if with_others else ():
        attempts = apps.get(colors.get_workload("Pod", chip["target"]), [])
        if chip["is_failure"] or _has_had_trouble(cluster, attempts):
            episodes |= tell_each(cluster, attempts)
        elif attempts:
            # An app that simply got its nodes is probably the setup for the one that is drawn.
            stops = attempts[0].stops[0], attempts[-1].stops[-1]
            setup = Episode(stops, NOUN, chip["name"], is_brief=True, size=len(attempts))
            episodes[attempts[-1].event.id] = setup
    return [episodes[event] for event in sorted(episodes)]


def _group_attempts(view: View, since: int, until: int) -> dict[Subject, list[Attempt]]:
    """Return each app's attempts between two events, without retries that fail as before."""
    colors = get_workload_colors(view.cluster, until)
    apps: dict[Subject, list[Attempt]] = {}
    arrivals: dict[str, list[int]] = {}
    latest: dict[str, Attempt] = {}
    for stop in takewhile(lambda one: one <= until, view.stops.iter_forward(since)):
        event = view.cluster.trace[stop - 1]
        pod = get_event_pod(event)
        if event.verb == "watched":
            # A new pod can have the name of an earlier one.
            arrivals[pod] = [stop]
            latest.pop(pod, None)
        elif event.verb in ATTEMPTS:
            if _is_premature(view.cluster, event, until):
                continue
            attempt = Attempt(event, [*arrivals.pop(pod, ()), stop])
            if (
                pod not in latest
                or event.detail.get("node")
                or latest[pod].outcome != attempt.outcome
            ):
                latest[pod] = attempt
                apps.setdefault(colors.get_workload("Pod", pod), []).append(attempt)
        elif pod in latest:
            latest[pod].stops.append(stop)
    return apps


def _is_premature(cluster: ClusterLike, event: Event, until: int) -> bool:
    """Check for a failed retry that another follows at once, without any action in between.

    An uncordon wakes a pod before the cordon's taint is gone, and again a moment later.
    """
    pod, detail = get_event_pod(event), event.detail
    if detail.get("node") or detail.get("victims") or not find_attempt(cluster, pod, event.id - 1):
        return False
    end = min(find_story_span(cluster, event.id)[1], until)
    events = index_of(cluster, "scheduling", get_event_pod).ids[pod]
    following = next((cluster.trace[one - 1] for one in events if event.id < one <= end), None)
    if following is None or following.verb not in ATTEMPTS:
        return False
    return following.ns - event.ns <= EPISODE_GAP_NS


def _has_had_trouble(cluster: ClusterLike, attempts: list[Attempt]) -> bool:
    """Check whether an app has preempted, or had no node until the user did something else."""
    for attempt in attempts:
        detail = attempt.event.detail
        if detail.get("victims"):
            return True
        # Within one story, a pod may only have waited for a new cluster's nodes or for its volume.
        story_end = find_story_span(cluster, attempt.event.id)[1]
        if not detail.get("node") and story_end < attempts[-1].event.id:
            return True
    return False


def tell_each(cluster: ClusterLike, attempts: list[Attempt]) -> dict[int, Episode]:
    """Return an episode by the event of each attempt. Like replicas in a story are repeats."""
    episodes, seen = {}, set[object]()
    for attempt in attempts:
        likeness = find_story_span(cluster, attempt.event.id)[0], attempt.outcome
        is_repeat = likeness in seen
        seen.add(likeness)
        episodes[attempt.event.id] = Episode(
            attempt.stops, NOUN, is_brief=is_repeat, is_repeat=is_repeat
        )
    return episodes
