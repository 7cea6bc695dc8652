"""Find out which credentials a work file holds, and which files have really stayed behind.

The choice of files is not enough for that, because a task's record has a copy of each file that a
command has read. So do its earlier attempts, its folder's versions and a notebook's outputs.
"""

from __future__ import annotations

import json
import re
from base64 import b64encode
from collections.abc import Collection, Iterator
from contextlib import suppress
from itertools import batched
from pathlib import Path
from typing import NamedTuple

from kubelab.api.credentials import private_files
from kubelab.api.credentials.search import find_credentials
from kubelab.api.formats.manifests import decode_file, decode_text
from kubelab.learn.packs.results import sides
from kubelab.learn.packs.results.progress_entries import Entry
from kubelab.learn.saved_work import inner_folders, selection, work_file
from kubelab.learn.saved_work.work_file import Work
from kubelab.learn.tasks import marker, saved_notebooks, transfer
from kubelab.learn.tasks.attempts import MIME_TYPE, Attempt
from kubelab.learn.tasks.disk import MAX_FILE_BYTES
from kubelab.learn.tasks.folder import parse_folder_name
from kubelab.learn.tasks.snapshots import Snapshot
from kubelab.sim.host.storage import TASK_MARKER
from kubelab.views.core.controls.journal import FILES, TASK_FILES

# The name of a typed line or an editor's text, which is not a file.
PASTED_KEY = "a pasted key or login"
SETTING_NAME = re.compile(rb"^\s*(?:export )?[\w.-]+\s*=\s*(?=[^=])")
BASE64_LINE_LENGTH = 76


class Copy(NamedTuple):
    """A file's text in a work file. `item` is the task or exercise whose work has it, if any."""

    name: str
    text: str
    item: str = ""
    is_from_notebook_folder: bool = False


class Contents(NamedTuple):
    """What a report says about a work file.

    Attributes:
        credentials: Each included file that may hold credentials, and the items whose work has it.
        omitted: The reason for each file or `folder/` of which the work file has no copy.
    """

    credentials: dict[str, list[str]]
    omitted: dict[str, str]


def inspect_work(work: Work, folder: Path) -> Contents:
    """Examine the work that has been collected from a folder."""
    copies = list(dict.fromkeys(_iter_copies(work)))
    private = list(filter(_is_private, copies))
    texts = [one.text for one in private if one.name != PASTED_KEY]
    credentials: dict[str, set[str]] = {}
    for copy in private:
        if copy.name != PASTED_KEY or private_files.omit_known(find_credentials(copy.text), texts):
            credentials.setdefault(copy.name, set()).add(copy.item)
    members = work.files | work.task_records | work_file.format_progress(work)
    # The copies only say where a credential came from. What none of them explains, such as a key in
    # a notebook's cell, is listed under the name of the member that has it.
    texts = [one.text for one in private]
    for name, data in members.items():
        if private_files.omit_known(find_credentials(decode_text(data)), texts):
            credentials.setdefault(name, set())
    read = [one for one in copies if one.is_from_notebook_folder]
    omitted = dict(work.omitted)
    for name in work.omitted:
        # A command names a file from the notebook's folder, which may be a subfolder.
        namesakes = [one for one in read if f"/{name}".endswith(f"/{one.name}")]
        # The folder may have thousands of unrelated files, so only the likely keys are opened.
        may_be_key = "/" not in name or name.endswith((".pem", ".key"))
        if may_be_key and private_files.is_key_data(name, _read(folder / name)):
            omitted[name] = selection.CREDENTIAL
        is_private = selection.may_hold_credentials(name, omitted[name])
        data = _read(folder / name) if namesakes or is_private else b""
        if any(one in private or one.text == decode_file(data) for one in namesakes):
            del omitted[name]
        elif is_private and _has_values(members.values(), data):
            # A command has copied or encoded it, and has since been undone.
            del omitted[name]
            credentials.setdefault(name, set()).update(
                one.item for one in copies if _has_values([_encode(one.text)], data)
            )
    taken = [*work.files, *work.task_records, *work.omitted.keys() - omitted.keys()]
    return Contents(
        {name: sorted(filter(None, credentials[name])) for name in sorted(credentials)},
        selection.summarize_omitted(omitted, taken),
    )


def _is_private(copy: Copy) -> bool:
    has_private_name = private_files.has_key_name(copy.name) or private_files.is_suspect(copy.name)
    return has_private_name or bool(find_credentials(copy.text))


def _iter_copies(work: Work) -> Iterator[Copy]:
    members = work.files | work.task_records
    in_tasks, works = marker.find_task_files(members), list(work.unrestored)
    for path, data in members.items():
        if path in in_tasks:
            yield from _iter_task_copies(path, in_tasks[path], members)
        elif path in work.inner_progress:
            works += inner_folders.read_works(path, data)
        elif path.endswith(".ipynb") and MIME_TYPE.encode() in data:
            # A damaged notebook is still searched for the values of omitted files.
            with suppress(ValueError):
                works += saved_notebooks.read_works(data)
        else:
            yield Copy(path, decode_file(data))
    for item, entry in [*work.entries.items(), *((one.item, one.entry) for one in works)]:
        yield from _iter_recorded_copies(item, entry)


def _iter_task_copies(path: str, prefix: str, members: dict[str, bytes]) -> Iterator[Copy]:
    """Yield a task's file, or all the versions that its marker lists."""
    item, name = parse_folder_name(prefix.rstrip("/"))[0], path.removeprefix(prefix)
    if name == TASK_MARKER:
        for version in transfer.read_saved_marker(members[path]).versions:
            if (data := members.get(prefix + version.path)) is not None:
                yield Copy(version.name, decode_file(data), item)
    elif name.startswith(f"{marker.FILES}/"):
        yield Copy(name.removeprefix(f"{marker.FILES}/"), decode_file(members[path]), item)


def _iter_recorded_copies(item: str, entry: Entry) -> Iterator[Copy]:
    closed = sides.list_closed(entry)
    stored = [*entry.get("attempts", {}).values(), *entry.get("discarded", [])]
    stored += [one for side in closed for one in side.attempts.values()]
    snapshots = [side.folder for side in closed]
    for fields in stored:
        with suppress(ValueError):
            attempt = Attempt.from_json(fields).upgrade()
            snapshots.append(attempt.folder)
            for action in attempt.commands:
                yield from _iter_action_copies(item, action)
    for snapshot in snapshots:
        for name, data in Snapshot.from_json(snapshot).files.items():
            yield Copy(name, decode_file(data), item)


def _iter_action_copies(item: str, action: str) -> Iterator[Copy]:
    with suppress(ValueError, RecursionError, AttributeError):
        match json.loads(action):
            case [str(kind), str(text), *_] if kind in (FILES, TASK_FILES):
                for name, contents in json.loads(text).items():
                    if isinstance(contents, str) and not name.endswith("/"):
                        yield Copy(name, contents, item, kind == FILES)
            case [str(), str(text), *_]:
                yield Copy(PASTED_KEY, text, item)


def _has_values(members: Collection[bytes], data: bytes) -> bool:
    """Check whether some members have all the values in a file, as they are or in base64."""

    def is_present(text: bytes) -> bool:
        return any(text in member for member in members)

    lines = [line for line in data.splitlines() if not line.startswith(b"#")]
    values = [SETTING_NAME.sub(b"", line).strip(b" \t\"'") for line in lines]
    values = [one for one in values if len(one) >= private_files.MIN_SECRET_LENGTH]
    encoded = map(bytes, batched(b64encode(data), BASE64_LINE_LENGTH, strict=False))
    return bool(values) and (
        all(is_present(one) or is_present(b64encode(one)) for one in values)
        or all(map(is_present, encoded))
    )


def _read(path: Path) -> bytes:
    """Return as much of a file as a task can have read."""
    with suppress(OSError), path.open("rb") as file:
        return file.read(MAX_FILE_BYTES)
    return b""


def _encode(text: str) -> bytes:
    return text.encode("utf-8", "replace")
