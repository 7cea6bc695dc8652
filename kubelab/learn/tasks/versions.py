"""List what a learner can get back: earlier versions, starting files and other attempts."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from contextlib import suppress
from difflib import SequenceMatcher
from typing import NamedTuple

from kubelab.api.formats.manifests import decode_file
from kubelab.learn.packs.results import sides
from kubelab.learn.packs.results.labels import Labels
from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.packs.results.progress_entries import get_commands
from kubelab.learn.tasks import attempts, previews, unrestored
from kubelab.learn.tasks.attempts import Attempt
from kubelab.learn.tasks.folder import TaskFolder
from kubelab.learn.tasks.snapshots import Snapshot
from kubelab.learn.tasks.unrestored import NotebookWork
from kubelab.tools.terminal.session import make_printable

MAX_PREVIEW_LENGTH = 4_000
MAX_QUOTED_LENGTH = 24


class Offer(NamedTuple):
    """A file with its `name`, an `attempt` with its commands as the text, or whole `work`."""

    key: str
    label: str
    text: str
    name: str = ""
    # When the version was saved, in seconds since 1970, if that is known.
    time: float = 0
    attempt: Attempt | None = None
    work: sides.Side | NotebookWork | None = None

    def to_json(self, files: Mapping[str, str], labels: Labels) -> dict[str, object]:
        """Return what `versions.js` shows, with the lines that differ from the present file's."""
        text = self.text[:MAX_PREVIEW_LENGTH] + ("…" if self.text[MAX_PREVIEW_LENGTH:] else "")
        label, changed = self.label, list[int]()
        if self.name in files:
            changed, is_added, line = _compare(files[self.name], self.text)
            # The versions of one file have nothing else to tell them apart but their times.
            if line and label == self.name:
                key = "version_with" if is_added else "version_without"
                label = labels.fill(key, name=self.name, line=line)
        texts = {"label": make_printable(label), "text": make_printable(text)}
        return {"key": self.key, "time": self.time, "changed": changed, **texts}


def _compare(present: str, earlier: str) -> tuple[list[int], bool, str]:
    """Return the indexes of an earlier text's own lines, whether it has any, and one to quote."""
    new, old = (text[:MAX_PREVIEW_LENGTH].split("\n") for text in (present, earlier))
    blocks = SequenceMatcher(None, new, old).get_opcodes()
    if max(len(present), len(earlier)) > MAX_PREVIEW_LENGTH:
        # An earlier edit makes the two texts end at different places, which is no difference.
        blocks = blocks[:-1]
    edits = [one for one in blocks if one[0] != "equal"]
    changed = [index for *_, start, end in edits for index in range(start, end)]
    added = [old[index].strip() for index in changed if old[index].strip()]
    missing = [line.strip() for _, start, end, *_ in edits for line in new[start:end]]
    line = next(filter(None, added or missing), "")
    if len(line) > MAX_QUOTED_LENGTH:
        # A long line is quoted from shortly before the place where it begins to differ.
        pairs = zip(line, missing[0] if added and missing else "", strict=False)
        same = next((at for at, (own, other) in enumerate(pairs) if own != other), 0)
        start = max(0, min(same - MAX_QUOTED_LENGTH // 2, len(line) - MAX_QUOTED_LENGTH))
        end = start + MAX_QUOTED_LENGTH
        line = "…" * bool(start) + line[start:end] + "…" * (end < len(line))
    return changed, bool(added), line


def list_offers(folder: TaskFolder, attempt: Attempt, labels: Labels) -> list[Offer]:
    """Return whole work, earlier versions (newest first), starting files and other attempts."""
    offers, files = list_whole_offers(attempt, labels), folder.read()
    for version in folder.list_versions():
        name, text = version.name, folder.read_version(version.number)
        if text is not None and text not in (files.get(name), folder.starting.get(name)):
            offers.append(Offer(f"version {version.number}", name, text, name, version.time))
    for number, (name, text) in enumerate(folder.starting.items()):
        if files.get(name) != text:
            label = labels.fill("starting_file", name=name)
            offers.append(Offer(f"start {number}", label, text, name))
    others = attempts.list_set_aside(attempt) | attempts.list_discarded(attempt)
    in_sides = [get_commands(side.attempts.get(attempt.key)) for side in _list_closed(attempt)]
    for key, other in others.items():
        if any(tuple(one[: len(other.commands)]) == other.commands for one in in_sides):
            continue
        lines = list(_iter_commands(other))
        label = labels.fill("attempt", count=len(lines))
        offers.append(Offer(key, label, "\n".join(lines), attempt=other))
    return offers


def list_whole_offers(attempt: Attempt, labels: Labels) -> list[Offer]:
    """Return the running notebook's unrestored work, and the sides that did not open."""

    def build_offer(kind: str, side: sides.Side, work: sides.Side | NotebookWork) -> Offer:
        files = Snapshot.from_json(side.folder).files
        lines = [f"# {name}\n{decode_file(data)}" for name, data in files.items()]
        for stored in side.attempts.values():
            with suppress(ValueError):
                lines += [f"$ {line}" for line in _iter_commands(Attempt.from_json(stored))]
        label = labels.fill(kind, count=side.count_changes())
        if isinstance(work, NotebookWork) and work.notebook in unrestored.get_store().candidates:
            label = labels.fill("named_side", name=work.notebook, count=side.count_changes())
        return Offer(f"{kind} {side.name!a}", label, "\n".join(lines), work=work)

    offers = [
        build_offer("notebook_side", sides.read_open(work.entry, attempt.seed), work)
        for work in previews.list_unknown(attempt.item, attempt.seed)
    ]
    return offers + [build_offer("side", side, side) for side in _list_closed(attempt)]


def _list_closed(attempt: Attempt) -> list[sides.Side]:
    entry = get_progress_store().entries.get(attempt.item, {})
    return [side for side in sides.list_closed(entry) if side.seed == attempt.seed]


def _iter_commands(attempt: Attempt) -> Iterator[str]:
    for action in attempt.upgrade().commands:
        with suppress(ValueError, RecursionError):
            match json.loads(action):
                case ["feed" | "run", str(command), *_]:
                    yield command
