"""The kernel's side of the editor's tabs, which read and write a task's folder directly.

No command waits for these files, so the terminal stays free. It sees a saved file in the same way
as one from JupyterLab's editor.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping

from kubelab.api.credentials.private_files import MAKE_THROWAWAY
from kubelab.learn.tasks.disk import FOREIGN_KEY, MAX_FILE_BYTES
from kubelab.learn.tasks.session import TaskSession

MAX_TAB_LENGTH = 100_000
MAX_NAME_LENGTH = 200
_NOT_TEXT = re.compile("[\0\ud800-\udfff]")


def read_tabs(session: TaskSession) -> dict[str, str | None]:
    """Return the text of each file. It is None for a long or binary file, which gets no tab."""
    return {
        name: None if len(text) > MAX_TAB_LENGTH or _NOT_TEXT.search(text) else text
        for name, text in session.folder.read().items()
        if "/." not in f"/{name}" and name.isprintable()
    }


def save_tab(session: TaskSession, request: Mapping[str, object]) -> dict[str, object]:
    """Save a `text` under a `name`, and return the outcome for its draft.

    The editor expects the file to hold `base`, or `sent` if its unanswered save has arrived.
    With `is_new`, a file that the page has not heard of yet keeps its text.
    """
    name, text = str(request.get("name", "")), _normalize(str(request.get("text", "")))
    files = session.folder.read()
    error, notice = _find_name_problem(name, files), ""
    if len(text.encode("utf-8", "replace")) > MAX_FILE_BYTES:
        error = f"the file is larger than the limit of {MAX_FILE_BYTES:,} bytes"
    elif not error and session.folder.is_foreign_key(name, text):
        error = f"{FOREIGN_KEY}. {MAKE_THROWAWAY}"
    if not error and not (request.get("is_new") and name in files):
        known = [_normalize(str(request.get(key, text))) for key in ("text", "base", "sent")]
        if _normalize(files.get(name, text)) not in known:
            # The task's alert would not outlast the Apply or Check that has caused this save.
            notice = session.labels.fill("changed_elsewhere", name=name)
        session.folder.write({name: text})
        session.record(False)
        session.on_change()
    return {
        "ticket": request.get("ticket"),
        "error": error,
        "notice": notice,
        "is_in_memory": name in session.folder.unsaved,
    }


def _normalize(text: str) -> str:
    text = re.sub(r"\r\n?", "\n", text.removeprefix("\ufeff"))
    return text if not text or text.endswith("\n") else f"{text}\n"


def _find_name_problem(name: str, files: Collection[str]) -> str:
    if len(name) > MAX_NAME_LENGTH:
        return f"the name is longer than the limit of {MAX_NAME_LENGTH} characters"
    if not name.isprintable() or any(part[:1] in ("", ".") for part in name.split("/")):
        return "use a name such as web.yaml, which does not begin with a dot or a slash"
    for other in files:
        if other.startswith(f"{name}/"):
            return f"{name} is a directory, so choose another name"
        if name.startswith(f"{other}/"):
            return f"{other} is a file, not a directory, so choose another name"
    return ""
