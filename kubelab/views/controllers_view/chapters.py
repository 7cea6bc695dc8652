"""Follow the controllers through a story, without the chapters that change nothing for them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple
from weakref import WeakKeyDictionary

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapters.chapter import ACTION, CHANGE, ENDING, WAIT, Chapter
from kubelab.explain.cut import Cut, find_cut
from kubelab.explain.health.controllers import OPERATOR, Outage, get_outage
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.story import Story
from kubelab.sim.records.reasons import Hold
from kubelab.views.controllers_view.gauges import AUTOSCALER, Gauges, Slot, measure_all
from kubelab.views.controllers_view.wording import describe_passes
from kubelab.views.controllers_view.work import (
    Work,
    get_holder,
    get_pod_verb,
    get_slot,
    group_by_slot,
    group_results,
    read_chapter,
)

# Enough for every chapter of a story, and for some of its smaller steps.
MAX_MEASUREMENTS = 40


class Scene(NamedTuple):
    """A chapter with the state after it, and with the work and the holds that it tells."""

    chapter: Chapter
    gauges: Gauges
    outage: Outage
    work: list[Work]
    holds: list[Hold]

    def list_slots(self) -> list[Slot]:
        """Return the rows that take part: those that act or wait, and then those with a gap."""
        held = [get_slot(get_holder(one), one.subject) for one in self.holds]
        slots = [*(one.slot for one in self.work), *held, *list_gaps(self.gauges)]
        return [*slots, *list_siblings(self.gauges, slots)]


class Script(NamedTuple):
    """The scenes of one outline, and the chapters that are kept for each `controller` option."""

    outline: object
    scenes: list[Scene]
    kept: dict[object, list[Chapter]]
    # Each row's writes, including those for which the outline has no room.
    results: dict[Slot, list[Milestone]]


class Measurements:
    """The gauges of each story that is still in use, by the versions that they were read from."""

    def __init__(self) -> None:
        self.stories: WeakKeyDictionary[Story, dict[object, Gauges]] = WeakKeyDictionary()
        self.scripts: WeakKeyDictionary[Story, Script] = WeakKeyDictionary()


def list_gaps(gauges: Gauges) -> list[Slot]:
    # An autoscaler's status is its last result, so only the controller itself can open that gap.
    return [slot for slot, gauge in gauges.items() if gauge.has_gap and slot.actor != AUTOSCALER]


def list_siblings(gauges: Gauges, slots: Iterable[Slot]) -> list[Slot]:
    """Return the ReplicaSets that must be shown with these, to add up to their Deployment's row."""
    owners = {gauges[one].deployment for one in slots if one in gauges} - {""}
    return [slot for slot, one in gauges.items() if one.deployment in owners and one.desired.value]


def measure(cluster: ClusterLike, story: Story, cut: Cut, *, has_system: bool = False) -> Gauges:
    """Return the gauges at a cut. Those of kube-system need a story that is about it."""
    told = (one for chapter in story.outline.chapters for one in chapter.milestones)
    # Rows of kube-system would give away where the setup of an incident has been at work.
    hidden_until = cluster.history.hidden_until
    has_system = has_system or any(one.is_system and one.event > hidden_until for one in told)
    snapshot = cut.read_store(cluster)
    known = cluster.caches.of(Measurements).stories.setdefault(story, {})
    key = snapshot.revision, tuple(cut.versions.items()), has_system
    if key not in known:
        if len(known) >= MAX_MEASUREMENTS:
            del known[next(iter(known))]
        known[key] = measure_all(snapshot, has_system=has_system)
    return known[key]


def list_scenes(cluster: ClusterLike, story: Story) -> list[Scene]:
    """Return a scene for each of a story's chapters so far, without a running wait or an ending."""
    return _get_script(cluster, story).scenes


def get_results(cluster: ClusterLike, story: Story) -> dict[Slot, list[Milestone]]:
    return _get_script(cluster, story).results


def _get_script(cluster: ClusterLike, story: Story) -> Script:
    outline, known = story.outline, cluster.caches.of(Measurements).scripts
    if story not in known or known[story].outline is not outline:
        scenes = [_build_scene(cluster, story, index) for index in range(len(outline.chapters))]
        scenes[1:] = [_sum_up_passes(scene, before.gauges) for before, scene in pairwise(scenes)]
        # Like the steps, the totals leave out kube-system unless the story is about it.
        has_system = any(one.is_system for each in outline.chapters for one in each.milestones)
        milestones = (one for one in story.milestones if has_system or not one.is_system)
        known[story] = Script(outline, scenes, {}, group_results(cluster.trace, milestones))
    return known[story]


def _build_scene(cluster: ClusterLike, story: Story, index: int) -> Scene:
    chapters = story.outline.chapters
    chapter, cut = chapters[index], find_cut(cluster.trace, story, chapters, index)
    work = read_chapter(cluster.trace, chapter)
    outage = get_outage(cluster, chapter.end)
    return Scene(chapter, measure(cluster, story, cut), outage, work, list_told_holds(chapter))


def _sum_up_passes(scene: Scene, before: Gauges) -> Scene:
    """Give the whole gap as the reason if a controller closes it in several reconciliations.

    The row shows that gap, but each reconciliation has recorded only the part that it saw.
    """
    for slot, work in group_by_slot(list_lit_work(scene)).items():
        if len({one.subject for one in work}) > 1:
            # The garbage collector's row has several objects, each of which it reconciles once.
            continue
        gauge = before.get(slot)
        if len(work) > 1 and get_pod_verb(work) and gauge and gauge.has_gap and not gauge.old.value:
            why = describe_passes(work, gauge.desired.value, gauge.current.value)
            return scene._replace(chapter=scene.chapter._replace(why=why))
    return scene


def list_told_holds(chapter: Chapter) -> list[Hold]:
    """Return the controllers' holds that a chapter's title tells."""
    if chapter.kind == WAIT:
        holds = [chapter.wait.hold] if chapter.wait else []
    else:
        holds = [one.hold for one in chapter.milestones] if chapter.kind == CHANGE else []
    return [one for one in holds if one and get_holder(one)]


def list_lit_work(scene: Scene) -> list[Work]:
    """Return the work of the controller that a chapter's title names. A repeat names none."""
    if scene.chapter.kind != CHANGE:
        return []
    return [one for one in scene.work if scene.chapter.actor in (one.actor, one.event.target)]


def is_shown(slot: Slot, options: Mapping[str, object]) -> bool:
    return options.get("controller") in (None, slot.actor.removeprefix(OPERATOR))


def retell(cluster: ClusterLike, story: Story, options: Mapping[str, object]) -> list[Chapter]:
    """Return the user's actions, the chapters that light or change a row, and the ending.

    A tab that the user has opened from the map has `every_chapter`, and so keeps step with it.
    """
    script, controller = _get_script(cluster, story), options.get("controller")
    tails = story.list_chapters(cluster)[len(script.scenes) :]
    if options.get("every_chapter") and controller is None:
        return [*(one.chapter for one in script.scenes), *tails]
    # The player asks several times for each step.
    if controller not in script.kept:
        script.kept[controller] = _choose_chapters(script.scenes, options)
    return [*script.kept[controller], *(one for one in tails if _is_always_told(one, options))]


def _choose_chapters(scenes: Sequence[Scene], options: Mapping[str, object]) -> list[Chapter]:
    kept: list[Chapter] = []
    slots: dict[Slot, None] = {}
    before: object = None
    was_lit = False
    for scene in scenes:
        slots.update((one, None) for one in scene.list_slots() if is_shown(one, options))
        readings = {one: one in scene.gauges and scene.gauges[one].reading for one in slots}
        after = readings, scene.outage
        is_lit = any(is_shown(one.slot, options) for one in list_lit_work(scene))
        has_changed = after != before and scene.chapter.kind != WAIT
        # A round that ends where it began still shows that the lit controller has gone on.
        has_changed |= was_lit and any(is_shown(one.slot, options) for one in scene.work)
        if is_lit or has_changed or _is_always_told(scene.chapter, options):
            kept.append(scene.chapter)
            before, was_lit = after, is_lit or scene.chapter.kind == WAIT
    return kept


def _is_always_told(chapter: Chapter, options: Mapping[str, object]) -> bool:
    holders = (Slot(get_holder(one)) for one in list_told_holds(chapter))
    return chapter.kind in (ACTION, ENDING) or any(is_shown(one, options) for one in holders)
