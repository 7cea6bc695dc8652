"""Find the broken link or the change that a view shows, and offer its buttons."""

from __future__ import annotations

__lazy_modules__ = ["kubelab.explain.checkup.remedies"]

from typing import TYPE_CHECKING

from kubelab.api.helpers.links.record import Grade
from kubelab.explain.chapters.chapter import ENDING, STATE, STEP, Chapter
from kubelab.explain.checkup.blame.suspects import Suspects, Verdict
from kubelab.explain.checkup.blame.wording import is_linked
from kubelab.explain.checkup.remedies import find_objection
from kubelab.explain.endings.own_edits import run_search
from kubelab.explain.endings.record import Ending
from kubelab.explain.endings.wording import describe_standing
from kubelab.explain.health.links.mends import Mend
from kubelab.explain.health.links.wording import is_told, write_sentence
from kubelab.explain.story import get_story
from kubelab.views.core.controls.control import Control, Refused
from kubelab.views.core.controls.remedies import preview_remedy
from kubelab.views.core.drawing.broken_link import MENDS, build_link_card, draw_card, is_drawn
from kubelab.views.core.drawing.edit_card import FIND, build_edit_card
from kubelab.views.core.drawing.picture import Picture
from kubelab.views.core.stepping import moves, projection

if TYPE_CHECKING:
    from kubelab.views.core.view import View


def _find_reached_ending(view: View) -> Chapter | None:
    """Return the story's last chapter, if that is an ending and a view has come to it."""
    # The verdict of a question or a quiz has its own evidence.
    if view.game or view.desk.experiment:
        return None
    has_opened = view.is_present and not view.position.is_stepping
    if not (has_opened or moves.shows_outcome(view)):
        return None
    if not (view.kind.component or view.player.stepper.tells_story):
        result = view.kind.words(view.frame).result
        # If all is well in the picture, it is not worth running a fork to find the ending.
        if result and not result.is_failure:
            return None
    story = get_story(view.cluster, view.cursor.event)
    last = next(reversed(story.list_chapters(view.cluster)), None)
    return last if last and last.kind == ENDING else None


def find_link_ending(view: View) -> Ending | None:
    """Return the story's ending, if a view has come to it and its own component shows the link."""
    last = _find_reached_ending(view)
    if not (last and last.ending and (last.ending.miss or last.ending.suspects)):
        return None
    start = get_story(view.cluster, view.cursor.event).start
    return last.ending if _shows_failure(view, last, start) else None


def describe_finding(view: View, headline: str) -> str:
    """Return the checkup's sentence in a component's view, which needs no breakage to tell it."""
    component = None if view.desk.selection else view.kind.component
    last = _find_reached_ending(view) if component else None
    if not (component and last and last.ending):
        return ""
    return describe_standing(last.ending, component.actors, headline)


def _shows_failure(view: View, ending: Chapter, start: int) -> bool:
    """Check that the failure lies in what a view shows, and not in some other component."""
    cursor = view.cursor
    if view.kind.component is None:
        return True
    if cursor.shows == STEP:
        result = view.kind.words(view.frame).result
        if cursor.focus >= start and result is not None and result.is_failure:
            return True
    account = projection.find_account(view, cursor._replace(chapter=ending, shows=STATE))
    return bool(account and account.is_failure and account.events)


def find_drawn_ending(view: View) -> Ending | None:
    """Like `find_link_ending`, but a selection brings back the pieces that the link replaces."""
    return None if view.desk.selection else find_link_ending(view)


def _get_drawn_change(view: View, ending: Ending) -> Suspects | None:
    """Return the changes that the card shows, unless a link has their field or a likely slip."""
    miss, suspects = ending.miss, ending.suspects
    # A component's view keeps its own steps, which show how the change leads to the failure.
    if suspects is None or suspects.verdict is Verdict.CLEARED or view.kind.component:
        return None
    if miss and is_drawn(miss) and (miss.grade is Grade.LIKELY or is_linked(miss, suspects.edits)):
        return None
    # The picture itself shows a deleted object, or a new number of pods.
    has_lines = any(one.path not in ((), ("spec", "replicas")) for one in suspects.edits)
    return suspects if has_lines or suspects.verdict is Verdict.UNTESTED else None


def _can_search(view: View, suspects: Suspects) -> bool:
    return suspects.verdict is Verdict.UNTESTED and view.is_present and not view.is_preview


def _get_restore(view: View, ending: Ending) -> Mend | None:
    # A component's view has advice of its own, such as the scheduler's.
    is_offered = view.kind.component is None and view.is_present and not view.is_preview
    return ending.restore if is_offered else None


def describe_broken_link(view: View, headline: str) -> str:
    """Return the sentence with both values, unless a view's own headline already has them."""
    ending = find_link_ending(view)
    miss = ending.miss if ending else None
    return write_sentence(miss) if miss and not is_told(miss, headline) else ""


def add_broken_link(view: View, picture: Picture) -> None:
    if (ending := find_drawn_ending(view)) is None:
        return
    if suspects := _get_drawn_change(view, ending):
        can_search, restore = _can_search(view, suspects), _get_restore(view, ending)
        draw_card(picture, build_edit_card(suspects, can_search=can_search, restore=restore))
    elif ending.miss and is_drawn(ending.miss):
        # The remedy of a second slip waits until that of the first has been applied.
        mends = () if view.is_preview else ending.mends
        draw_card(picture, build_link_card(ending.miss, mends))


def list_mend_controls(view: View) -> list[Control]:
    ending = find_drawn_ending(view) if view.is_present and not view.is_preview else None
    if ending is None or view.cluster.followed:
        return []
    if suspects := _get_drawn_change(view, ending):
        if restore := _get_restore(view, ending):
            return [_build_restore_button(ending, restore)]
        return [_build_search_button(suspects)] if _can_search(view, suspects) else []
    if not (ending.miss and is_drawn(ending.miss)):
        return []
    request = ending.change.request if ending.change.is_failed_request else 0

    def build_button(name: str, piece: str, mend: Mend) -> Control:
        def preview(shown: View, _: str) -> None:
            preview_remedy(shown, mend.commands, request)

        hint, style = "\n".join(mend.commands), "primary" if mend.is_fix else ""
        return Control(name, mend.label, apply=preview, hint=hint, style=style, at=(piece, 0, 0))

    rows = zip(("mend", "other-mend"), MENDS, ending.mends, strict=False)
    return [build_button(*row) for row in rows if row[2].commands]


def _build_restore_button(ending: Ending, restore: Mend) -> Control:
    request = ending.change.request if ending.change.is_failed_request else 0

    def preview(shown: View, _: str) -> None:
        if objection := find_objection(shown.cluster, restore, ending.concerns):
            raise Refused(f"In a fork, changing it back did harm. {objection}")
        preview_remedy(shown, restore.commands, request)

    hint = "\n".join(restore.commands)
    return Control("mend", restore.label, apply=preview, hint=hint, at=(MENDS[0], 0, 0))


def _build_search_button(suspects: Suspects) -> Control:
    def find(shown: View, _: str) -> None:
        cluster = shown.cluster
        run_search(cluster, suspects)
        get_story(cluster, len(cluster.trace)).forget_ending()
        shown.open_tab.player.pass_to_present(None, was_over=False)

    return Control("find-change", FIND, apply=find, style="primary", at=(MENDS[0], 0, 0))
