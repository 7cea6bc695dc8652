"""A task's files in one state, apart from their folder.

A work file has a snapshot as a folder with a marker. The latest attempt has one as JSON, which
brings the files back if a notebook or a progress file travels alone.
"""

from __future__ import annotations

import json
from collections.abc import Container, Iterable
from contextlib import suppress
from dataclasses import dataclass, field

from kubelab.learn.packs.results import ancestry
from kubelab.learn.packs.results.progress_entries import Entry, list_latest
from kubelab.learn.tasks.disk import MAX_FILES, DiskFolder, RefusedError
from kubelab.learn.tasks.marker import FILES, Marker, format_marker, is_visible_name, parse_marker


@dataclass
class Snapshot:
    """The new and edited files. The marker lists only the starting files that were deleted."""

    marker: Marker = field(default_factory=Marker)
    files: dict[str, bytes] = field(default_factory=dict)

    def continues(self, marker: Marker) -> bool:
        """Check whether these files are in a folder's state, or descend from it."""
        return ancestry.continues(self.marker.ancestry, marker.ancestry)

    def to_json(self) -> dict[str, object]:
        """Return the snapshot as an attempt stores it."""
        texts = {name: data.decode("utf-8", "surrogateescape") for name, data in self.files.items()}
        # As a string of JSON, bytes that are not text can be sent to a notebook.
        files = json.dumps(texts, sort_keys=True)
        return {**json.loads(format_marker(self.marker)), "files": files}

    @classmethod
    def from_json(cls, data: object) -> Snapshot:
        """Read a stored snapshot. A damaged one is empty, since the commands have the files too."""
        fields = data if isinstance(data, dict) else {}
        with suppress(ValueError, LookupError, TypeError, AttributeError, RecursionError):
            texts = json.loads(fields["files"])
            files = {name: text.encode("utf-8", "surrogateescape") for name, text in texts.items()}
            if len(files) <= MAX_FILES and all(map(is_visible_name, files)):
                return cls(parse_marker(json.dumps(fields).encode()), files)
        return cls()


def take_snapshot(disk: DiskFolder, names: Container[str]) -> Snapshot:
    """Return the state of a folder. Edited files that are not among `names` stay behind."""
    edited = disk.list_edited()
    absent = {name for name in (*edited, *disk.unread) if name not in names}
    marker = Marker(
        starting={name: disk.marker.starting[name] for name in disk.list_deleted()},
        adopted=list(disk.marker.adopted),
        ancestry=disk.marker.ancestry,
        absent=sorted(filter(is_visible_name, absent.union(disk.marker.absent))),
    )
    return Snapshot(marker, {name: disk.files[name] for name in edited if name in names})


def list_recorded(entry: Entry, seed: int) -> list[Snapshot]:
    """Return the snapshots in a task's progress entry."""
    return [Snapshot.from_json(one.get("folder")) for one in list_latest(entry, seed).values()]


def choose_newest(snapshots: Iterable[Snapshot]) -> Snapshot:
    """Return the first snapshot, unless another one descends from it."""
    newest = Snapshot()
    for other in snapshots:
        if other.continues(newest.marker) and not newest.continues(other.marker):
            newest = other
    return newest


def catch_up(disk: DiskFolder, snapshots: Iterable[Snapshot]) -> None:
    """Give a folder the newest files that continue its own, for example after it has vanished."""
    newest = choose_newest(one for one in snapshots if one.continues(disk.marker))
    if not ancestry.continues(disk.marker.ancestry, newest.marker.ancestry):
        replace_files(disk, newest)


def replace_files(disk: DiskFolder, snapshot: Snapshot) -> dict[str, str]:
    """Put a folder into another state. Return why any file was not changed."""
    saved, problems = snapshot.marker, {}
    changed = {*disk.list_edited(), *disk.list_deleted(), *saved.starting}
    for name in sorted(changed.difference(snapshot.files, saved.absent)):
        try:
            disk.write(name, None)
        except OSError as error:
            problems[name] = str(error.strerror)
            continue
        if name in saved.starting:
            disk.marker.starting.setdefault(name, saved.starting[name])
        else:
            # If this is a starting file, the task hands it out again.
            disk.marker.starting.pop(name, None)
    for name, data in snapshot.files.items():
        try:
            if name not in disk.unread or name in disk.foreign_keys:
                disk.write(name, data)
            elif disk.locate(f"{FILES}/{name}").read_bytes() != data:
                raise RefusedError(f"{disk.unread[name]}, so move the one here away first")
        except OSError as error:
            problems[name] = str(error.strerror)
    disk.marker.absent = list(saved.absent)
    disk.marker.adopted = list(dict.fromkeys([*disk.marker.adopted, *saved.adopted]))
    # After a failure the folder stays in its old state, so that another try replaces the rest.
    disk.set_state(disk.marker.ancestry if problems else saved.ancestry)
    return problems
