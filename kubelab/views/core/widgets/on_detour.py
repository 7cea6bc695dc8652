"""Handle the page's commands in a view that is on a detour (see `stepping/detour.py`)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.records.passages import list_requests
from kubelab.views.core.controls import dispatch, messages
from kubelab.views.core.stepping import moves
from kubelab.views.core.stepping.detour import Detour
from kubelab.views.core.widgets.commands import Content

if TYPE_CHECKING:
    from kubelab.views.core.widgets.widget import LiveView

OFFSETS = {"step": 1, "tick": 1, "back": -1}
# These are about the story or the cluster, so the map carries them out.
MAP_COMMANDS = (
    *("finish", "now", "first", "mine", "run", "settle", "until"),
    *("type", "undo", "redo", "fork", "return", "rewind"),
)


def handle_command(live: LiveView, detour: Detour, content: Content) -> bool:
    """Carry out a command, or return False once the view in which it has to run is displayed."""
    command, player = content.get("command"), live.view.owner.player
    if command in OFFSETS:
        _turn_to(live, detour, detour.at + OFFSETS[command])
    elif command == "replay":
        _turn_to(live, detour, 0)
    elif command == "chapter":
        index = moves.require_chapter_index(int(content["index"]), len(detour.stages))
        _turn_to(live, detour, index)
    elif command == "control" and not content.get("phase"):
        return _use_control(live, content)
    else:
        if command in MAP_COMMANDS:
            _return_to_map(live)
        elif command in ("climb", "zoom"):
            # Smaller steps are the view's own, and continue from the stage that is shown.
            player.continue_from_detour()
        return False
    return True


def _turn_to(live: LiveView, detour: Detour, index: int) -> None:
    view = live.view.owner
    if turned := detour.turn_to(index):
        view.end_preview()
        view.player.show_detour(turned)
        view.player.is_fresh = index == detour.at + 1
        view.refresh()
    else:
        _return_to_map(live)


def _return_to_map(live: LiveView) -> None:
    live.root.select("tab", "map")


def _find_last_request(cluster: ClusterLike) -> int:
    requests = reversed(list_requests(cluster, len(cluster.trace)))
    return next((one for one in requests if cluster.trace[one - 1].actor == "you"), 0)


def _use_control(live: LiveView, content: Content) -> bool:
    view, name = live.view.owner, str(content.get("name"))
    control = dispatch.find_control(view, name)
    if control is None or control.run is None:
        return False
    if any(one.name == name for one in dispatch.iter_shared_controls(view)):
        _return_to_map(live)
        return False
    if view.is_past and not content.get("where"):
        # The user is asked where to run it, and may still choose to stay.
        return False
    if view.kind.stepper.has_one_request:
        # The view would leave the chapter for an example request, but the map keeps its place.
        _return_to_map(live)
    else:
        # The control may exist only at this stage, and the view shows what it leads to.
        view.player.end_detour()
    with live.limiting_moves(content):
        messages.run_control(live, control, content)
    live.reply["used"] = name
    if view.kind.stepper.has_one_request:
        live.root.look_inside("api_server", request=_find_last_request(live.view.owner.cluster))
    return True
