"""What a widget needs in order to show a task around its view. `web/task_pane.js` displays it."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple


class TaskPane(NamedTuple):
    """The functions through which a widget reaches its task.

    Attributes:
        describe: Returns the task's text, goals, files and buttons.
        handle: Carries out a request from the page, and returns further fields for the reply.
        render_still: Returns the task's part of the output that the notebook saves.
    """

    describe: Callable[[], Mapping[str, object]]
    handle: Callable[[Mapping[str, object]], Mapping[str, object]]
    render_still: Callable[[], Mapping[str, object]]
