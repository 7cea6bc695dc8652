"""Keep a learner's predictions in their progress. They serve for review, and are never graded."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.packs.results.progress_entries import PREDICTION_FIELDS, Entry


class FirstPrediction(NamedTuple):
    """The option that a learner had chosen when a question was first decided."""

    key: str
    is_right: bool


def record_choice(id: str, key: str, sure: int | None = None) -> None:
    """Record a prediction in place of the latest one. The caller saves the store."""
    entry = get_progress_store().get_entry(id)
    if "right" in entry:
        _keep_first(entry)
        for field in PREDICTION_FIELDS:
            entry.pop(field, None)
    entry["key"] = key
    if sure:
        entry["sure"] = sure


def record_result(id: str, is_right: bool, misconception: str = "") -> None:
    """Record whether the latest prediction came true. The caller saves the store."""
    entry = get_progress_store().get_entry(id)
    entry.update(right=is_right, misconception=misconception)
    _keep_first(entry)


def get_first(entry: Entry) -> FirstPrediction | None:
    """Return the first decided prediction. Earlier releases kept only the latest one."""
    match entry.get("first", entry):
        case {"key": str(key), "right": bool(is_right)}:
            return FirstPrediction(key, is_right)
    return None


def is_missed(entry: Entry) -> bool:
    """Check whether a question was answered wrongly, and has not been answered correctly since."""
    first = get_first(entry)
    return first is not None and not entry.get("right", first.is_right)


def _keep_first(entry: Entry) -> None:
    if first := get_first(entry):
        entry["first"] = {"key": first.key, "right": first.is_right}
