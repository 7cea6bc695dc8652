"""Handle the page's commands in an output that shows its bookmark.

Whatever only looks is left to the pinned copy. Whatever changes the cluster first brings the output
to the present. A step must not invent a future on the copy's fork, so one that runs the fork is
taken back. A finished story then stops, and an interrupted one gets more of the real history.

A form goes to the present as soon as it opens, so that it has the present values.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from kubelab.explain.story import find_story_span
from kubelab.sim.kernel import SECOND
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls import dispatch, messages
from kubelab.views.core.nesting import list_clusters
from kubelab.views.core.stepping import search
from kubelab.views.core.stepping.results import stay_at_end
from kubelab.views.core.widgets.bookmark import GONE, Bookmark, find_sequel, list_companions
from kubelab.views.core.widgets.commands import Content
from kubelab.views.core.widgets.pinned_copy import fork_with_stories, pin_copy

if TYPE_CHECKING:
    from kubelab.views.core.view import View
    from kubelab.views.core.widgets.widget import LiveView

FORWARD_COMMANDS = ("step", "finish", "tick")
CHANGING_COMMANDS = ("type", "undo", "redo", "run", "settle", "until", "act", "use", "do")
# These are about the user's cluster and its terminal, but leave the picture where it is.
SESSION_COMMANDS = ("complete", "check", "copy", "dock")
# One move looks for an ending in this many stories, and then takes all of the history at once.
MAX_EXTENSIONS = 4
UNFINISHED = "This story ends here. Go to now to see what has become of the unfinished work."


def handle_command(live: LiveView, bookmark: Bookmark, content: Content) -> None:
    view, command = live.view.owner, content.get("command")
    if view.cluster is not bookmark.view.cluster and command != "dock":
        # A fork or a question that is open in the output has a cluster of its own.
        live.run_command(content)
    elif command in ("now", "pin"):
        _go_to_present(live)
    elif command in CHANGING_COMMANDS or (command == "stroke" and view.kind.span is None):
        _go_to_present(live, keeps_subject=command == "act")
        live.run_command(content)
    elif command in SESSION_COMMANDS:
        live.display(live.following)
        try:
            live.run_command(content)
        finally:
            live.display(bookmark.view)
    elif command == "rewind":
        _rewind(live, bookmark)
    elif command == "control":
        _use_control(live, content)
    else:
        _look(live, bookmark, content)


def _go_to_present(live: LiveView, *, keeps_subject: bool = False) -> None:
    """Show the user's own view again, in the tab that is open."""
    earlier, root = live.view.owner, live.following
    tab = live.root.describe_tabs().get("tab")
    live.display(root)
    shown = root.open_tab
    shown.show_inside(None)
    shown.pin(False)
    with shown.player.moving():
        # Unlike `now`, this leaves the other outputs at their endings.
        if shown.position.is_past:
            shown.position.reset()
        shown.player.follow()
    if keeps_subject:
        root.desk.selection = earlier.desk.selection
    if tab:
        root.select("tab", str(tab))
    if keeps_subject and live.view.kind is earlier.kind and not list_clusters(earlier)[1:]:
        live.view.change(**earlier.options)


def _rewind(live: LiveView, bookmark: Bookmark) -> None:
    event = min(live.view.owner.cursor.event, len(bookmark.trace))
    if event > bookmark.count_remaining_events():
        raise Misuse(GONE)
    bookmark.cluster.rewind(event)
    _go_to_present(live)


def _use_control(live: LiveView, content: Content) -> None:
    name, phase = str(content.get("name")), content.get("phase")
    control = None if phase in ("hint", "drag") else dispatch.find_control(live.view.owner, name)
    if control is None or (control.run is None and name != "save"):
        live.run_command(content)
    elif phase == "open" or control.run is None:
        # A form has to offer the present values, or it would overwrite what later cells have set.
        _go_to_present(live, keeps_subject=True)
        live.run_command(content)
    else:
        # The button runs the commands that it has shown, such as those of a preview.
        if callable(control.run):
            control = replace(control, run=control.build_commands(content.get("value", "")))
        _go_to_present(live, keeps_subject=True)
        with live.limiting_moves(content):
            messages.run_control(live, control, content)
        live.reply["used"] = name


def _look(live: LiveView, bookmark: Bookmark, content: Content) -> None:
    before = live.root.position.cursor, live.root.desk.click
    if content.get("command") in FORWARD_COMMANDS and not live.view.is_preview:
        _move_forward(live, bookmark, content)
    else:
        live.run_command(content)
    if live.is_earlier and before != (live.root.position.cursor, live.root.desk.click):
        for companion in list_companions(live):
            _bring_along(*companion, leader=bookmark)


def _move_forward(live: LiveView, bookmark: Bookmark, content: Content) -> None:
    if live.view.player.can_continue:
        live.view.alert = UNFINISHED
        live.refresh()
        return
    for attempt in range(MAX_EXTENSIONS + 2):
        has_ended = search.has_ended(bookmark.view.cluster)
        if _try_move(live, bookmark, content, has_ended=has_ended):
            return
        player, cluster = live.view.player, None if has_ended else find_sequel(bookmark)
        if cluster is None:
            player.go(stay_at_end(player.arrival.cursor, player.shared))
            if bookmark.is_gone and not has_ended:
                live.view.alert = GONE
            return
        if len(cluster.trace) == len(bookmark.trace):
            # The output has caught up, so the move runs the cluster itself.
            _go_to_present(live)
            if live.view.cluster is cluster:
                live.view.player.go(player.arrival)
                live.run_command(content)
            return
        end = find_story_span(cluster, len(bookmark.trace) + 1)[1]
        is_all = attempt == MAX_EXTENSIONS or end == len(cluster.trace)
        bookmark.move_to(pin_copy(live.root, fork_with_stories(cluster, None if is_all else end)))
        live.display(bookmark.view)


def _try_move(live: LiveView, bookmark: Bookmark, content: Content, *, has_ended: bool) -> bool:
    """Make a move, and take it back if it goes beyond what has really happened."""
    before, is_valid = pin_copy(bookmark.view), False
    try:
        live.run_command(content)
        is_valid = not _has_overrun(live.view, bookmark, has_ended=has_ended)
    finally:
        if not is_valid:
            bookmark.view = before
            live.display(before)
    return is_valid


def _has_overrun(view: View, bookmark: Bookmark, *, has_ended: bool) -> bool:
    size, extra_ns = len(bookmark.trace), view.cluster.world.now - bookmark.ns
    if has_ended:
        # To find where the last chapter ends, Step runs slightly past it.
        return bool(view.player.pending or view.cursor.focus > size or extra_ns > SECOND)
    return bool(len(view.cluster.trace) > size or extra_ns)


def _bring_along(live: LiveView, bookmark: Bookmark, *, leader: Bookmark) -> None:
    """Move an output to the position and the selection of another, which has its own fork."""
    position = leader.view.position
    if position.cursor.event > len(bookmark.view.cluster.trace):
        bookmark.move_to(pin_copy(bookmark.view, fork_with_stories(leader.view.cluster)))
        bookmark.trace, bookmark.ns = leader.trace, leader.ns
    desk = bookmark.view.desk
    desk.adopt_click(leader.view.desk.click)
    desk.position.move(position.cursor, is_news=not position.is_past)
    for view in desk.iter_views():
        view.player.follow()
        if view.game is not None:
            view.game.begin(view)
    live.display(bookmark.view)
