"""The kernel's side of the editor's drafts, which the browser keeps until a save is confirmed."""

from __future__ import annotations

import os
import platform
from collections.abc import Callable, Mapping
from pathlib import Path

from kubelab.api.clusterlike import TerminalLike


def identify_launch(folder: Path | None = None) -> str:
    """Return the name under which a browser keeps work, by default the current directory's."""
    try:
        location = str((folder or Path()).absolute())
    except OSError:
        # The current directory has been deleted.
        location = ""
    # Every launch on Binder has its own URL prefix and host name.
    return f"{os.environ.get('JUPYTERHUB_SERVICE_PREFIX', '')} {platform.node()} {location}"


def close_editor(
    session: TerminalLike, message: Mapping[str, object], apply: Callable[[], object]
) -> dict[str, object]:
    """Save or discard the editor's text, and return the part of the reply that tells the outcome.

    Args:
        session: The terminal whose command waits for the editor.
        message: The page's request, with the `path` that it shows and a `ticket` for the reply.
        apply: Passes the input to the terminal, and records it.
    """
    if "ticket" not in message:
        apply()
        return {}
    error = ""
    if message.get("path") != session.edited_path:
        # Another page has closed this file, and may have opened a different one.
        error = "the terminal no longer has this file open"
    elif message.get("text") is not None and (obstacle := session.find_save_obstacle()):
        # The terminal itself accepts such a save, because stored attempts may contain one.
        error = obstacle
    else:
        session.is_save_in_memory = False
        session.save_error = "the terminal did not accept the text"
        try:
            apply()
            error = session.save_error
        except (ValueError, OSError) as problem:
            error = str(problem)
    outcome = {"error": error, "is_in_memory": session.is_save_in_memory}
    return {"closed": {"ticket": message["ticket"], **outcome}}
