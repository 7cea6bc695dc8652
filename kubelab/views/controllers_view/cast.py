"""Find who takes part in a story up to a cursor, and where each of them stands.

A row appears when its gap opens or its controller first acts or waits, and keeps its place until
the story ends.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapters.chapter import CHAPTER, STATE, STEP, WAIT
from kubelab.explain.endings.comparison import is_system
from kubelab.explain.health.controllers import OPERATOR
from kubelab.explain.index import MAX_SCANNED_EVENTS, index_of
from kubelab.explain.readers.milestones import NEW, OLD, SYSTEM
from kubelab.explain.records.holds import get_reason, list_holds
from kubelab.explain.story import Story, find_latest_start
from kubelab.sim.records.reasons import Hold
from kubelab.views.controllers_view import chapters
from kubelab.views.controllers_view.chapters import Scene
from kubelab.views.controllers_view.gauges import Gauges, Slot
from kubelab.views.controllers_view.loops import get_acting_controller, get_reconciling_controller
from kubelab.views.controllers_view.rows import Part
from kubelab.views.controllers_view.work import (
    Work,
    get_holder,
    get_pod_verb,
    get_slot,
    group_by_slot,
    read_reconciliation,
    read_step,
)
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.spoilers import hides_drawings

# How far to look back for the work that no chapter tells, in reconciliations of one controller.
MAX_RECENT = 40


class Cast:
    """The slots that take part in a story, in the order of their appearance."""

    def __init__(self, options: Mapping[str, object]) -> None:
        self.options = options
        self.parts: dict[Slot, Part] = {}

    def add(self, slot: Slot) -> Part:
        """Return a slot's part. That of a controller which the view leaves out is not kept."""
        if not chapters.is_shown(slot, self.options):
            return Part(slot)
        return self.parts.setdefault(slot, Part(slot))

    def add_work(self, work: Iterable[Work]) -> None:
        for slot, own in group_by_slot(work).items():
            part = self.add(slot)
            if not part.work or part.work[-1].event.id <= own[-1].event.id:
                part.work, part.held, part.is_answered = own, [], True

    def add_hold(self, hold: Hold) -> Part:
        part = self.add(get_slot(get_holder(hold), hold.subject))
        part.held = [hold.subject]
        return part

    def add_scene(self, scene: Scene) -> None:
        self.add_work(scene.work)
        for hold in scene.holds:
            self.add_hold(hold)
        self.read_gauges(scene.gauges)

    def read_gauges(self, gauges: Gauges) -> None:
        for slot in chapters.list_gaps(gauges):
            self.add(slot)
        for slot in chapters.list_siblings(gauges, self.parts):
            self.add(slot)
        for slot, part in self.parts.items():
            part.before, part.gauge = part.gauge, gauges.get(slot)
            part.is_answered &= part.has_gap

    def light(self, work: Iterable[Work]) -> None:
        for slot, own in group_by_slot(work).items():
            part = self.add(slot)
            part.lit, part.is_lit = own, True


def follow_story(
    cluster: ClusterLike,
    story: Story,
    scenes: Sequence[Scene],
    cursor: Cursor,
    options: Mapping[str, object],
) -> list[Part]:
    """Return the parts at a cursor, of which those that its headline names are lit."""
    cast, chapter = Cast(options), cursor.chapter
    scenes = [one for one in scenes if one.chapter.end > _get_hidden_until(cluster, cursor)]
    for scene in scenes:
        if scene.chapter.position < cursor.order and scene.chapter != chapter:
            cast.add_scene(scene)
    told = [hold for one in scenes if one.chapter.position <= cursor.order for hold in one.holds]
    lit: list[Work] = []
    if cursor.shows == STEP and cursor.focus:
        step = read_step(cluster.trace, cluster.trace[cursor.focus - 1], cursor.event)
        lit = [step] if step else []
        for work in _list_recent_actions(cluster, story, cursor.focus):
            cast.add_work([work])
    elif current := next((one for one in scenes if one.chapter == chapter), None):
        lit = chapters.list_lit_work(current)
        cast.add_work(current.work)
    cast.light(lit)
    _add_own_controllers(cluster, story, cursor, cast)
    own_holds = chapters.list_told_holds(chapter) if chapter else []
    for hold in own_holds:
        part = cast.add_hold(hold)
        # Only the title of a wait names the controller.
        part.hold, part.is_lit = hold, chapter is not None and chapter.kind == WAIT
    has_system = any(slot.key.startswith(f"{SYSTEM}/") for slot in cast.parts)
    gauges = chapters.measure(cluster, story, cursor.get_cut(), has_system=has_system)
    cast.read_gauges(gauges)
    if not cast.parts and cursor.shows == STATE and not (chapter and chapter.kind == WAIT):
        _add_resting_rows(cluster, story, cursor, gauges, cast)
    _add_holds(cluster, cursor, told, cast)
    _add_results(cluster, story, cursor, cast)
    _add_pending_work(scenes, cursor, cast)
    _mark_revisions(cast)
    return list(cast.parts.values())


def _add_results(cluster: ClusterLike, story: Story, cursor: Cursor, cast: Cast) -> None:
    results, cut = chapters.get_results(cluster, story), cursor.get_cut()
    hidden_until = _get_hidden_until(cluster, cursor)
    is_read = story.seen - story.start < MAX_SCANNED_EVENTS
    for slot, part in cast.parts.items():
        own = results.get(slot, ())
        part.results = [one for one in own if one.event > hidden_until and cut.includes(one.event)]
        part.has_all_results = is_read and story.cycles.muted.isdisjoint(one.subject for one in own)


def _get_hidden_until(cluster: ClusterLike, cursor: Cursor) -> int:
    """Return the end of an incident's setup, which is secret until a headline tells of it."""
    end = cluster.history.hidden_until
    return 0 if cursor.shows == CHAPTER and cursor.event <= end else end


def _add_pending_work(scenes: Sequence[Scene], cursor: Cursor, cast: Cast) -> None:
    """Find the decisions about pods that have been made, but that a later chapter tells."""
    cut = cursor.get_cut()
    later = (one for one in scenes if one.chapter.position > cursor.order)
    for work in (one for scene in later for one in chapters.list_lit_work(scene)):
        part = cast.parts.get(work.slot)
        if part and part.is_measured and get_pod_verb([work]) and cut.includes(work.event.id):
            if not any(one.decision == work.decision for one in part.results):
                part.pending = part.pending or work._replace(requests=())


def _mark_revisions(cast: Cast) -> None:
    """Call a Deployment's ReplicaSets old and new, if an old one is in the picture."""
    measured = [(part, part.gauge) for part in cast.parts.values() if part.gauge]
    rollouts = {gauge.deployment for _, gauge in measured if gauge.is_outdated}
    for part, gauge in measured:
        if gauge.deployment in rollouts:
            part.age = OLD if gauge.is_outdated else NEW


def _list_recent_actions(cluster: ClusterLike, story: Story, until: int) -> list[Work]:
    """Return the story's smaller steps so far, some of which no chapter tells."""
    index, trace = index_of(cluster, "acts", get_acting_controller), cluster.trace
    first = max(story.start, cluster.history.hidden_until + 1)
    numbers = (one for name in index.ids for one in index.list_until(name, until)[-MAX_RECENT:])
    events = (trace[one - 1] for one in sorted(numbers) if one >= first)
    return [read_reconciliation(one) for one in events if story.includes(one)]


def _add_own_controllers(cluster: ClusterLike, story: Story, cursor: Cursor, cast: Cast) -> None:
    """Give a user's controller a row for each object that it has compared during the story."""
    index, cut = index_of(cluster, "turns", get_reconciling_controller), cursor.get_cut()
    for actor in (name for name in cluster.world.components if name.startswith(OPERATOR)):
        numbers = index.list_until(actor.removeprefix(OPERATOR), cursor.event)[-MAX_RECENT:]
        events = (cluster.trace[one - 1] for one in numbers if one >= story.start)
        for event in (one for one in events if one.target == actor and cut.includes(one.id)):
            work = read_reconciliation(event)
            if work.decision or "desired" in event.detail or work.slot in cast.parts:
                cast.add(work.slot).look = event
            if work.decision:
                cast.add_work([work])


def _add_resting_rows(
    cluster: ClusterLike, story: Story, cursor: Cursor, gauges: Gauges, cast: Cast
) -> None:
    """Fill a picture whose chapters have no controller: with minor work, or what is maintained."""
    if 0 < find_latest_start(cluster) <= story.start:
        for work in _list_recent_actions(cluster, story, cursor.event):
            cast.add_work([work])
        cast.read_gauges(gauges)
    if cast.parts:
        return
    for slot, gauge in gauges.items():
        if gauge.desired.value:
            cast.add(slot).gauge = gauge
    name = str(cast.options.get("controller") or "")
    if name and not cast.parts:
        last = index_of(cluster, "acts", get_acting_controller).find_last(name, cursor.event)
        if last > max(cluster.history.hidden_until, 0):
            cast.add_work([read_reconciliation(cluster.trace[last - 1])])


def _add_holds(cluster: ClusterLike, cursor: Cursor, told: Sequence[Hold], cast: Cast) -> None:
    """Say what rows wait for. A chapter does not give away a hold that a later one tells."""
    is_secret = hides_drawings(cluster) or get_journal(cluster).is_task
    known = {(one.subject, one.reason) for one in told}
    for hold in list_holds(cluster, cursor.event) if cast.parts else ():
        part = cast.parts.get(get_slot(get_holder(hold), hold.subject))
        if part is None or _has_outlasted(part, hold):
            continue
        is_open = cursor.shows != CHAPTER and part.has_gap
        is_free = is_open and not is_secret
        # Even if its reason is secret, a controller that waits has seen the gap.
        part.is_answered |= is_open and is_secret and get_reason(hold).blocks
        is_told = (hold.subject, hold.reason) in known
        if part.hold is None and get_reason(hold).blocks and (is_told or is_free):
            part.hold = hold
        # A wait has one hold, but also stands for the other objects that wait for the same reason.
        if part.hold and part.hold.reason == hold.reason and not is_system(hold.subject):
            part.held.append(hold.subject)


def _has_outlasted(part: Part, hold: Hold) -> bool:
    """Check whether a controller has acted at the end of a wait, which it has yet to release."""
    own = (one.event for one in part.work if one.subject == hold.subject)
    return any(0 < hold.until_ns <= event.ns for event in own)
