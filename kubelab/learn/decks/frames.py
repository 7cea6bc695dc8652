"""Record the chapters of a view as pictures, without moving the view or its cluster."""

from __future__ import annotations

from kubelab import views
from kubelab.cluster.cluster import Cluster
from kubelab.explain.chapter import ACTION, ENDING
from kubelab.explain.index import get_readings
from kubelab.explain.story import get_story
from kubelab.learn.decks.records import Frame
from kubelab.views.core import by_chapter
from kubelab.views.core.kind import BY_CHAPTER, SWEEP
from kubelab.views.core.view import View

# A story that never ends, such as a crash loop, is cut off here.
MAX_FRAMES = 20


def record_view(view: View) -> list[Frame]:
    """Return a frame for each chapter of a view's story, or its picture if it tells no story."""
    view = view.get_content()
    if not view.kind.has_chapters or view.by == SWEEP:
        return [_capture(view)]
    copy = view.copy_for(view.cluster.fork()).climb(BY_CHAPTER)
    copy.desk.selection = view.desk.selection
    if view.is_past:
        copy.jump(view.cursor.event)
    if view.kind.stages:
        return _record_stages(copy) or [_capture(view)]
    if not view.is_past and not any(chapter.kind == ACTION for chapter in copy.chapters):
        return [_capture(view)]
    if _is_at_ending(copy.replay()) and len(copy.chapters) == 1:
        return _record_steps(view)
    frames = [_capture(copy)]
    while len(frames) < MAX_FRAMES and not _is_at_ending(copy) and not copy.step().alert:
        frames.append(_capture(copy))
    return frames


def record_actions(cluster: Cluster, after: int) -> list[Frame]:
    """Return the map's chapters for the actions that were taken after an event."""
    fork = cluster.fork()
    # Begin a story here even if no time has passed since the previous action.
    get_readings(fork).action_starts.append(after)
    view = views.architecture(fork, by=BY_CHAPTER).pin()
    frames: list[Frame] = []
    story = get_story(view.cluster, len(view.cluster.trace))
    while story.start > max(after, view.cluster.trace.begins + 1):
        chapters = story.list_chapters(view.cluster)
        if frames and len(frames) + len(chapters) > MAX_FRAMES:
            break
        for chapter in reversed(chapters):
            view.cursor = by_chapter.get_cursor(view, chapter)
            frames.insert(0, _capture(view))
        story = get_story(view.cluster, story.start - 1)
    return frames


def _record_steps(view: View) -> list[Frame]:
    """Record the steps after a past moment that no chapter tells, such as the first election."""
    copy = view.copy_for(view.cluster.fork()).jump(view.cursor.event)
    frames = [_capture(copy)]
    while len(frames) < MAX_FRAMES and copy.is_past and not copy.step().alert:
        frames.append(_capture(copy))
    return frames


def _record_stages(view: View) -> list[Frame]:
    """Record one decision or lookup in a view that has chapters of its own."""
    if view.chapters and view.kind.action is None:
        view.replay()
    else:
        view.step()
    # A chapter that was still under way is replaced by its finished picture.
    frames: dict[int, Frame] = {}
    beginning = [chapter.start for chapter in view.chapters[:1]]
    for _ in range(MAX_FRAMES):
        if view.alert or [chapter.start for chapter in view.chapters[:1]] != beginning:
            break
        frames[by_chapter.locate(view)[1]] = _capture(view)
        view.step()
    return list(frames.values())


def _is_at_ending(view: View) -> bool:
    chapters, index = by_chapter.locate(view)
    return index < len(chapters) and chapters[index].kind == ENDING


def _capture(view: View) -> Frame:
    state = view.state()
    head = state["head"]
    chapters, index = by_chapter.locate(view) if view.by == BY_CHAPTER else ([], 0)
    return {
        "label": chapters[index].label if index < len(chapters) else "",
        "clock": head["clock"],
        "what": head["sentence"]["what"],
        "why": head["sentence"]["why"],
        "svg": state["picture"].svg(),
        "alt": head["alt"],
    }
