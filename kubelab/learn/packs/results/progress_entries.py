"""The fields of a progress entry, and the rules for merging two versions of one.

A field that is missing from one version is never treated as deleted, because that version may be an
older file that the learner has uploaded.
"""

from __future__ import annotations

import json
import re
import zlib
from collections.abc import Sequence
from typing import Any

from kubelab.learn.packs.results import ancestry

Entry = dict[str, Any]
Entries = dict[str, Entry]

# These fields describe one prediction, so they must all come from the same version.
PREDICTION_FIELDS = ("key", "sure", "right", "misconception", "clicked")
GROWING_FIELDS = ("passed", "score", "hints")
FIELD_TYPES: dict[str, type | tuple[type, ...]] = {
    **dict.fromkeys(("key", "misconception", "answers", "borrowed"), str),
    **dict.fromkeys(("passed", "tries", "hints"), int),
    "score": (int, float),
    **dict.fromkeys(("attempts", "first"), dict),
    **dict.fromkeys(("discarded", "sides"), list),
}
# The key of the attempt that a task opens. Every other attempt's key has a suffix.
LATEST_KEY = re.compile(r"(?:workbench, )?seed (-?[0-9]{1,100})")
# Only the latest attempt needs these fields.
LATEST_FIELDS = ("ancestry", "folder")
# The limits of a task's discarded attempts. The last one is kept whatever its length.
MAX_DISCARDED, MAX_DISCARDED_LENGTH = 30, 200_000


def clean_entry(entry: Entry) -> Entry:
    """Return a copy of an entry without the fields that have the wrong type."""
    fields = {k: v for k, v in entry.items() if isinstance(v, FIELD_TYPES.get(k, object))}
    # Attempts are added to their table and replaced in it, but never changed themselves.
    return fields | {"attempts": dict(entry["attempts"])} if "attempts" in fields else fields


def merge(base: Entry, mine: Entry, theirs: Entry) -> Entry:
    """Apply the changes from `base` to `mine` on top of `theirs`."""
    merged = _merge_fields(base, mine, theirs)
    old, own, other = map(_get_prediction, (base, mine, theirs))
    # `max` returns the first of equal candidates.
    prediction = max((own, other) if own != old else (other, own), key=lambda one: "key" in one)
    merged = {k: v for k, v in merged.items() if k not in PREDICTION_FIELDS} | prediction
    for name in GROWING_FIELDS:
        if name in mine and name in theirs:
            merged[name] = max(mine[name], theirs[name])
    if "tries" in merged:
        before, now, saved = (entry.get("tries", 0) for entry in (base, mine, theirs))
        merged["tries"] = max(before, saved) + now - before
    if "attempts" in merged:
        merged["attempts"] = _merge_fields(*(e.get("attempts", {}) for e in (base, mine, theirs)))
    return merged


def combine_fields(current: Entry, other: Entry) -> Entry:
    """Merge all of two entries but their sides. The current prediction is preferred."""
    combined = merge(other, other, current)
    if current.get("key") == other.get("key"):
        combined = _get_prediction(other) | combined
    for key, attempt in other.get("attempts", {}).items():
        if not LATEST_KEY.fullmatch(key):
            table = combined["attempts"]
            lesser, table[key] = _sort_by_work(attempt, table[key])
            set_aside(table, key, lesser)
    for attempt in other.get("discarded", []):
        keep_discarded(combined, attempt)
    return combined


def get_ancestry(attempt: object) -> str:
    """Return a stored attempt's ancestry. One from an earlier release has a single state."""
    match attempt:
        case {"ancestry": str(recorded)}:
            return recorded
    commands = get_commands(attempt)
    return ancestry.derive("", json.dumps(commands)) if commands else ""


def get_count(attempt: object, name: str) -> int:
    count = attempt.get(name) if isinstance(attempt, dict) else None
    return count if isinstance(count, int) else 0


def list_seeds(entry: Entry) -> list[int]:
    """Return the seeds with which an item has been attempted."""
    matches = map(LATEST_KEY.fullmatch, entry.get("attempts", {}))
    return sorted({int(match[1]) for match in matches if match})


def list_latest(entry: Entry, seed: int) -> dict[str, Entry]:
    """Return the attempts that `challenge` and `practice` open with a seed, by their keys."""
    attempts, keys = entry.get("attempts", {}), (f"workbench, seed {seed}", f"seed {seed}")
    return {key: attempts[key] for key in keys if isinstance(attempts.get(key), dict)}


def strip_latest_fields(attempt: object) -> object:
    """Return an attempt as it is stored under any key but that of the latest one."""
    if not isinstance(attempt, dict):
        return attempt
    return {name: value for name, value in attempt.items() if name not in LATEST_FIELDS}


def keep_discarded(entry: Entry, attempt: object) -> None:
    """Keep an attempt that the learner can bring back, but that is not graded."""
    kept, attempt = list(entry.get("discarded", [])), strip_latest_fields(attempt)
    if attempt in kept:
        return
    kept = sorted([*kept, attempt], key=lambda one: get_count(one, "revision"))[-MAX_DISCARDED:]
    while len(json.dumps(kept[:-1])) > MAX_DISCARDED_LENGTH:
        del kept[0]
    entry["discarded"] = kept


def _sort_by_work(*attempts: object) -> list[object]:
    """Put the attempt to continue last. Looks count only between attempts with equal work."""
    are_counted = all(_get_changes(one) is not None for one in attempts)

    def measure(attempt: object) -> tuple[int, int, str]:
        changes, length = _get_changes(attempt), len(get_commands(attempt))
        # Earlier releases did not count the changes, so any command may be one.
        work = length if changes is None else changes
        return work if are_counted else min(work, 1), length, json.dumps(attempt, sort_keys=True)

    return sorted(attempts, key=measure)


def _get_changes(attempt: object) -> int | None:
    changes = attempt.get("changes") if isinstance(attempt, dict) else None
    return changes if isinstance(changes, int) else None


def format_aside_key(key: str, commands: Sequence[object]) -> str:
    """Return the key under which an attempt is set aside."""
    return f"{key}, {zlib.crc32(json.dumps(commands).encode()):08x}"


def set_aside(attempts: dict[str, object], key: str, replaced: object) -> None:
    """Keep a replaced attempt under another key, unless its replacement continues it."""
    commands = get_commands(replaced)
    if commands != get_commands(attempts[key])[: len(commands)]:
        attempts[format_aside_key(key, commands)] = strip_latest_fields(replaced)


def _merge_fields(base: Entry, mine: Entry, theirs: Entry) -> Entry:
    return mine | theirs | {name: value for name, value in mine.items() if base.get(name) != value}


def _get_prediction(entry: Entry) -> Entry:
    return {name: entry[name] for name in PREDICTION_FIELDS if name in entry}


def get_commands(attempt: object) -> list[object]:
    commands = attempt.get("commands") if isinstance(attempt, dict) else None
    return commands if isinstance(commands, list) else []
