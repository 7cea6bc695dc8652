"""Handle the commands that the page sends when a button or key is pressed.

A command that moves the view or changes the cluster first gives the player the buttons' size.
The page then receives one reply, with the new picture and whatever was put into `live.reply`.

`select` and `point` come from the picture, and always go to the view that is displayed. Whatever a
host draws around the picture has a command of its own: `tab`, `question` or `task`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import TYPE_CHECKING, Any

from kubelab.explain.chapters.chapter import STATE
from kubelab.sim.interface.arguments import validate_number
from kubelab.views.core import forks
from kubelab.views.core.arguments import Misuse, require_cluster
from kubelab.views.core.controls import dispatch, messages
from kubelab.views.core.controls.control import Control, join_command
from kubelab.views.core.exports import images
from kubelab.views.core.inspection.yaml_panel import find_credit, format_id
from kubelab.views.core.kind import BY_CHAPTER, SWEEP
from kubelab.views.core.stepping import cursors, moves, outcome
from kubelab.views.core.stepping.results import Arrival
from kubelab.views.core.widgets import actions

if TYPE_CHECKING:
    from kubelab.views.core.view import View
    from kubelab.views.core.widgets.widget import LiveView

Content = dict[str, Any]

MAX_TICK_SECONDS = 10
NO_STORY = "There is nothing to skip. Change something to begin a story."
# These call the view's method of the same name, which does not depend on the size of a step.
METHODS = ("now", "pin", "rewind")
# The other commands only look, so they leave the picture of a step that Python has taken.
MOVES = (
    *("step", "back", "tick", "finish", "replay", "first", "mine", "jump", "zoom", "now"),
    *("act", "run", "settle", "until", "control", "type", "use", "stroke", "undo", "redo"),
    *("continue", "show_write"),
)


def handle_command(live: LiveView, content: Content) -> None:
    """Dispatch a command from the page to its handler."""
    command, player = str(content.get("command")), live.view.owner.player
    if command in MOVES and not content.get("phase"):
        player.set_size(player.button_size)
    if command in METHODS:
        getattr(live.view, command)()
    elif command in COMMANDS:
        COMMANDS[command](live, content)
    else:
        raise Misuse(
            f"the page sent the command {command!r}, which this version of kubelab does not know; "
            "reload the page and run the cell again"
        )


def _on_task(live: LiveView, content: Content) -> None:
    if live.root.task_pane is None:
        raise Misuse("This view does not belong to a task.")
    fields = live.root.task_pane.handle(content)
    live.reply |= fields


def _on_step(live: LiveView, content: Content) -> None:
    with live.view.player.moving(keeps_quiz=True):
        live.view.step_once()


def _on_back(live: LiveView, content: Content) -> None:
    with live.view.player.moving():
        live.view.player.back()


def _on_act(live: LiveView, content: Content) -> None:
    with live.view.player.moving():
        live.view.player.act()


def _on_tick(live: LiveView, content: Content) -> None:
    seconds = min(max(float(content["seconds"]), 0), MAX_TICK_SECONDS)
    validate_number(seconds, "seconds")
    with live.view.player.moving(keeps_quiz=True):
        live.view.play_once(seconds)


def _on_chapter(live: LiveView, content: Content) -> None:
    live.view.go_to_chapter(int(content["index"]))


def _on_zoom(live: LiveView, content: Content) -> None:
    """Open the current chapter into its steps, or return from them to the chapters."""
    view = live.view
    view.set_button_size(view.step_size if view.by == BY_CHAPTER else BY_CHAPTER)
    chapters, index = moves.locate(view)
    if index < len(chapters) and view.cursor.shows != STATE:
        view.go_to_chapter(index)


def _on_run(live: LiveView, content: Content) -> None:
    live.view.run(float(content.get("seconds", 10)))


def _on_until(live: LiveView, content: Content) -> None:
    with _explaining_standstill(live.view, "That condition is already true."):
        live.view.until(str(content.get("text", "")).strip())


def _on_replay(live: LiveView, content: Content) -> None:
    # The page hides the button in the first chapter, but cannot tell a smaller step's place.
    reason = "" if live.view.by == BY_CHAPTER else "This is the first step of the story."
    with _explaining_standstill(live.view, reason):
        live.view.replay()


def _on_settle(live: LiveView, content: Content) -> None:
    with _explaining_standstill(live.view, "The cluster has already settled."):
        live.view.settle()


def _on_jump(live: LiveView, content: Content) -> None:
    live.view.go_to(partial(moves.go_to_event, event=int(content["event"])))


def _on_climb(live: LiveView, content: Content) -> None:
    live.view.set_button_size(str(content["by"]))


def _on_scrub(live: LiveView, content: Content) -> None:
    ids = live.view.stops.ids
    at = int(content["position"])
    if 1 <= at <= len(ids):
        live.view.go_to(lambda view: Arrival(cursors.at_stop(view, ids[at - 1])))


def _on_fork(live: LiveView, content: Content) -> None:
    live.show_result(live.view.owner.fork())


def _on_open(live: LiveView, content: Content) -> None:
    """Record that a section was opened or closed. Its contents are only sent while it is open."""
    live.opened[str(content.get("name"))] = bool(content.get("open"))
    live.refresh()


def _on_explain(live: LiveView, content: Content) -> None:
    """Say more about a line of the selected object's YAML, or stop if the line is empty."""
    live.explained = live.view.desk.selection, str(content.get("line", ""))
    live.refresh()


def _on_show_write(live: LiveView, content: Content) -> None:
    """Go to the step that wrote a line. For a copy from a template, select the owner there."""
    view, line = live.view, str(content.get("line", ""))
    item = view.desk.selection
    credit = find_credit(view.cluster, view.cursor, *item, line) if item else None
    if not (item and credit and credit.event):
        raise Misuse("that value is no longer shown; click it again")
    view.go_to(partial(moves.go_to_write, event=credit.event))
    if credit.owner:
        item = ("key", credit.key) if item[0] == "key" else (credit.owner.kind, credit.owner.key)
        _on_select(live, {"kind": item[0], "name": item[1]})
    live.explained = item, format_id(credit.path)


def _on_compare(live: LiveView, content: Content) -> None:
    live.view.compare(live.view.cursor.event if content.get("on") else None)


def _on_guess(live: LiveView, content: Content) -> None:
    live.view.owner.guess(str(content.get("value", "")), int(content.get("sure", 1)))


def _on_use(live: LiveView, content: Content) -> None:
    name, value = str(content.get("name", "")), str(content.get("value", ""))
    live.show_result(dispatch.use_control(live.view, name, value))


def _on_select(live: LiveView, content: Content) -> None:
    """Pass a click on the picture to the view that has drawn it, whatever the item's kind."""
    view, kind, name = live.view, str(content.get("kind", "")), str(content.get("name", ""))
    if view.by == SWEEP and kind:
        # The picture of a sweep has nothing but its runs.
        live.show_result(view.descend(name))
    else:
        view.click(kind, name)
        live.view.owner.desk.selection = live.view.desk.selection


def _on_tab(live: LiveView, content: Content) -> None:
    _require_workbench(live).look_inside(str(content.get("name")))


def _on_question(live: LiveView, content: Content) -> None:
    _require_workbench(live).select("question", str(content.get("name")))


def _require_workbench(live: LiveView) -> View:
    if not live.root.describe_tabs():
        raise Misuse("only the workbench has tabs and questions; open it with c.show()")
    return live.root


def _on_look_inside(live: LiveView, content: Content) -> None:
    live.root.look_inside("api_server", request=int(content["request"]))


def _on_point(live: LiveView, content: Content) -> None:
    """Select the item at a point inside a piece that contains many items."""
    view, at = live.view, live.view.kind.at
    place = str(content["key"]), float(content["x"]), float(content["y"])
    kind, name = at(view.frame, view.picture(), *place) if at is not None else ("", "")
    view.click(kind, name)


def _on_action(live: LiveView, content: Content) -> None:
    """Replay an action from an old playground link."""
    words = {key: str(content.get(key, "")) for key in ("what", "kind", "name", "text")}
    if words["what"] != "open":
        live.show_result(actions.perform_action(live.view, **words))


def _on_leave(live: LiveView, content: Content) -> None:
    """Close the what-if or the preview that is displayed."""
    view, outer = live.view, live.view.outer
    # The second click of a double click finds nothing to leave.
    if live.can_leave and outer is not None:
        outer.show_inside(None)
        if view.desk.experiment and view.cluster is not outer.cluster:
            live.root.select("tab", "map")


def _on_finish(live: LiveView, content: Content) -> None:
    """Go toward the end of the story. While a search is under way, the page asks again."""
    if not content.get("has_player", True):
        # This is a task's Apply, with which the learner has not asked to wait for an expiry.
        outcome.finish_story(live.view)
        live.refresh()
        return
    # A search's last request may find nothing left to do, although the press has had an effect.
    is_searching = live.view.player.pending is not None
    has_story = is_searching or live.state["head"]["is_over"] or moves.can_start_over(live.view)
    # At the end of a story, the page grays the button out instead.
    with _explaining_standstill(live.view, "" if has_story else NO_STORY):
        live.view.end()
    live.reply["resume"] = "finish"


@contextmanager
def _explaining_standstill(view: View, reason: str) -> Iterator[None]:
    """Give a reason if the block leaves both the view and the clock where they are."""

    def locate() -> tuple[int, ...]:
        cursor = view.cursor
        return cursor.event, cursor.focus, cursor.part, cursor.shows, view.cluster.world.now

    before = locate()
    yield
    if locate() == before and not view.player.pending:
        view.alert = view.alert or reason


def _on_stroke(live: LiveView, content: Content) -> None:
    """Handle a line drawn across the picture: select a time range, or else partition the
    network.
    """
    line = [float(number) for number in content["line"]]
    span = live.view.kind.span
    if span is not None:
        live.view.between(*span(live.view, line[0], line[2]))
    else:
        one, other = actions.split_by_line(live.view, line)
        command = join_command("partition", *one, "from", *other)
        messages.run_control(live, Control("cut", "", run=command), content)


def _on_dock(live: LiveView, content: Content) -> None:
    live.root.dock()
    live.refresh()


def _on_save(live: LiveView, content: Content) -> None:
    """Send an image for the page to download. The page itself converts it if it wants a PNG."""
    view, form = live.view, str(content.get("format"))
    theme = "dark" if content.get("dark") else "light"
    draw = images.render_animation_svg if form == "animation" else images.render_frame_svg
    name = f"{view.kind.name}-{'story' if form == 'animation' else view.cursor.event}"
    live.reply["download"] = {"name": name, "format": form, "svg": draw(view, theme=theme)}


def _on_side_by_side(live: LiveView, content: Content) -> None:
    """Compare a fork with the cluster that it was made from."""
    if live.view.origin is None:
        raise Misuse(
            "this view does not show a fork; choose 'Fork the cluster from here' in its menu first"
        )
    original = require_cluster(live.view.origin.cluster, "side_by_side")
    live.show_result(original.show_beside(live.view.cluster))


def _on_story(live: LiveView, content: Content) -> None:
    live.reply["story"] = live.view.story()


COMMANDS: dict[str, Callable[[LiveView, Content], object]] = {
    "control": messages.on_control,
    "type": messages.on_type,
    "task": _on_task,
    "continue": messages.on_continue,
    "wait": messages.on_wait,
    "stop": lambda live, _: live.stop_waiting(),
    "check": messages.on_check,
    "complete": messages.on_complete,
    "undo": messages.on_undo_or_redo,
    "redo": messages.on_undo_or_redo,
    "copy": messages.on_copy,
    "leave": _on_leave,
    "return": lambda live, content: forks.return_to(live, int(content["index"])),
    "finish": _on_finish,
    "step": _on_step,
    "back": _on_back,
    "act": _on_act,
    "first": lambda live, _: live.view.go_to(moves.go_to_first),
    "mine": lambda live, _: live.view.go_to(moves.go_to_last_action),
    "tick": _on_tick,
    "chapter": _on_chapter,
    "zoom": _on_zoom,
    "run": _on_run,
    "until": _on_until,
    "settle": _on_settle,
    "replay": _on_replay,
    "jump": _on_jump,
    "climb": _on_climb,
    "scrub": _on_scrub,
    "fork": _on_fork,
    "open": _on_open,
    "explain": _on_explain,
    "show_write": _on_show_write,
    "compare": _on_compare,
    "guess": _on_guess,
    "use": _on_use,
    "select": _on_select,
    "tab": _on_tab,
    "question": _on_question,
    "look_inside": _on_look_inside,
    "do": _on_action,
    "point": _on_point,
    "stroke": _on_stroke,
    "dock": _on_dock,
    "story": _on_story,
    "save": _on_save,
    "side_by_side": _on_side_by_side,
}
