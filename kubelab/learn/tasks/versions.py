"""List what a learner can get back: earlier versions, starting files and other attempts."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import suppress
from typing import NamedTuple

from kubelab.learn.packs.results.labels import Labels
from kubelab.learn.tasks import attempts
from kubelab.learn.tasks.attempts import Attempt
from kubelab.learn.tasks.folder import TaskFolder
from kubelab.tools.terminal.session import make_printable

MAX_PREVIEW_LENGTH = 4_000


class Offer(NamedTuple):
    """A file with its `name`, or an `attempt` with its commands as the text."""

    key: str
    label: str
    text: str
    name: str = ""
    # When the version was saved, in seconds since 1970, if that is known.
    time: float = 0
    attempt: Attempt | None = None

    def to_json(self) -> dict[str, object]:
        """Return what `versions.js` shows."""
        text = self.text[:MAX_PREVIEW_LENGTH] + ("…" if self.text[MAX_PREVIEW_LENGTH:] else "")
        label = make_printable(self.label)
        return {"key": self.key, "label": label, "time": self.time, "text": make_printable(text)}


def list_offers(folder: TaskFolder, attempt: Attempt, labels: Labels) -> list[Offer]:
    """Return the earlier versions, newest first, then the starting files and the other attempts."""
    offers, files = [], folder.read()
    for version in folder.list_versions():
        name, text = version.name, folder.read_version(version.number)
        if text is not None and text not in (files.get(name), folder.starting.get(name)):
            offers.append(Offer(f"version {version.number}", name, text, name, version.time))
    for number, (name, text) in enumerate(folder.starting.items()):
        if files.get(name) != text:
            label = labels.fill("starting_file", name=name)
            offers.append(Offer(f"start {number}", label, text, name))
    others = attempts.list_set_aside(attempt) | attempts.list_discarded(attempt)
    for key, other in others.items():
        lines = list(_iter_commands(other))
        label = labels.fill("attempt", count=len(lines))
        offers.append(Offer(key, label, "\n".join(lines), attempt=other))
    return offers


def _iter_commands(attempt: Attempt) -> Iterator[str]:
    for action in attempt.upgrade().commands:
        with suppress(ValueError, RecursionError):
            match json.loads(action):
                case ["feed" | "run", str(command), *_]:
                    yield command
