"""What a widget needs in order to show a task around its view. `web/task_pane.js` displays it."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

# The fields of an update's header that the command line needs. The others describe the cluster.
TERMINAL_FIELDS = ("console", "alert", "is_waiting", "searching")


class TaskPane(NamedTuple):
    """The functions through which a widget reaches its task.

    Attributes:
        describe: Returns the task's text, goals, files and buttons.
        handle: Carries out a request from the page, and returns further fields for the reply.
        render_still: Returns the task's part of the output that the notebook saves.
        has_only_terminal: Whether the page and the saved output get nothing of the view but its
            command line.
    """

    describe: Callable[[], Mapping[str, object]]
    handle: Callable[[Mapping[str, object]], Mapping[str, object]]
    render_still: Callable[[], Mapping[str, object]]
    has_only_terminal: bool = False
