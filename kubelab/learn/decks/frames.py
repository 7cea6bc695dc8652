"""Record the chapters of a view as pictures. Only an experiment moves the view itself."""

from __future__ import annotations

from kubelab import views
from kubelab.cluster.cluster import Cluster
from kubelab.explain.chapters.chapter import ACTION, ENDING
from kubelab.explain.story import get_story
from kubelab.learn.decks.records import Answer, Frame
from kubelab.learn.packs.items import LETTERS
from kubelab.learn.whatif.experiment import QuestionExperiment
from kubelab.views.core.experiment import get_open_experiment
from kubelab.views.core.kind import BY_CHAPTER, SWEEP
from kubelab.views.core.stepping import by_story, moves
from kubelab.views.core.view import View

# A story that never ends, such as a crash loop, is cut off here.
MAX_FRAMES = 20
MAX_EXPERIMENT_STEPS = 60


def record_experiment(view: View, id: str) -> Answer:
    """Step the view of a `%%experiment` cell to its verdict. Raise ValueError if it has none."""
    experiment = get_open_experiment(view)
    if not isinstance(experiment, QuestionExperiment):
        raise ValueError(
            f"the cell differs from `then` in the question {id}, so its story has no vote or "
            "verdict. Both need the same commands, apart from waits, and the same files. To edit "
            "a question of the course, copy it with `kubelab lesson new FOLDER --from LESSON`"
        )
    # The starting picture still has the label of the setup's last chapter.
    story: list[Frame] = [{**_capture(view), "label": ""}]
    for _ in range(MAX_EXPERIMENT_STEPS):
        frame = _capture(view.step())
        if frame != story[-1]:
            story[MAX_FRAMES - 1 :] = [frame]
        if "answer" in experiment.describe(view):
            break
    else:
        raise ValueError(
            f"{id} reaches no verdict in {MAX_EXPERIMENT_STEPS} steps; exactly one option must be "
            "true, and its story must end"
        )
    item, correct = experiment.item, LETTERS.index(experiment.answer)
    options = [option.says for option in item.options]
    feedback = [option.because for option in item.options]
    reason, feedback[correct] = feedback[correct], ""
    return {
        "question": {"id": id, "text": item.text, "options": options, "first_label": "a"},
        "correct": correct,
        "reason": reason,
        "evidence": item.suggestion,
        "feedback": feedback,
        "story": story,
    }


def record_view(view: View) -> list[Frame]:
    """Return a frame for each chapter of a view's story, or its picture if it tells no story."""
    view = view.get_content()
    if not view.kind.stepper.has_chapters or view.by == SWEEP:
        return [_capture(view)]
    copy = view.copy_for(view.cluster.fork())
    copy.desk.adopt_click(view.desk.click)
    if view.player.tour.covers_view() or (
        copy.is_plain and copy.follows_story and not view.is_past
    ):
        return _record_output(copy) if moves.can_start_over(copy) else [_capture(view)]
    copy.climb(BY_CHAPTER)
    if view.is_past:
        copy.jump(view.cursor.event)
    if not copy.player.stepper.tells_story:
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
    fork.history.note_action_start(after)
    view = views.architecture(fork, by=BY_CHAPTER).pin()
    frames: list[Frame] = []
    story = get_story(view.cluster, len(view.cluster.trace))
    while story.start > max(after, view.cluster.trace.begins + 1):
        chapters = story.list_chapters(view.cluster)
        if frames and len(frames) + len(chapters) > MAX_FRAMES:
            break
        for index in reversed(range(len(chapters))):
            view.player.go(by_story.arrive(view, story, index))
            frames.insert(0, _capture(view))
        story = get_story(view.cluster, story.start - 1)
    return frames


def _record_output(view: View) -> list[Frame]:
    """Finish the story of a view on a fork, and record the steps that its buttons then have."""
    if not moves.shows_outcome(view):
        view.player.run(moves.skip_to_end)
        view.now()
    steps, frames = moves.list_steps(view), []
    for arrival in [steps.find(index) for index in range(len(steps.chapters))]:
        view.player.open_step(arrival)
        frames.append(_capture(view))
    return frames or [_capture(view)]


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
        frames[moves.locate(view)[1]] = _capture(view)
        view.step()
    return list(frames.values())


def _is_at_ending(view: View) -> bool:
    chapters, index = moves.locate(view)
    return index < len(chapters) and chapters[index].kind == ENDING


def _capture(view: View) -> Frame:
    was_large, view.has_large_text = view.has_large_text, True
    try:
        state = view.state()
    finally:
        view.has_large_text = was_large
    head = state["head"]
    chapters, index = moves.locate(view) if view.by == BY_CHAPTER else ([], 0)
    evidence = (head.get("experiment") or {}).get("evidence", ())
    return {
        "label": chapters[index].label if index < len(chapters) else "",
        "clock": head["clock"],
        "what": head["sentence"]["what"],
        "why": head["sentence"]["why"],
        "headline": head["headline"],
        "svg": state["picture"].svg(),
        "alt": head["alt"],
        "evidence": "\n".join(f"$ {one['command']}\n{one['output']}".rstrip() for one in evidence),
    }
