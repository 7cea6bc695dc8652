"""Fit clauses into sentences, without changing the spelling of a name."""

from __future__ import annotations

from collections.abc import Iterable

MAX_NOTE_LENGTH = 130
SENTENCE_STARTS = (
    "You ", "Your ", "The ", "A ", "No ", "Pod ", "Key ", "It ", "Its ", "Every ", "Controller ",
    "Scheduler ",
)  # fmt: skip
# A clause that starts with any other word may start with a name.
COMMON_WORDS = (
    "a", "all", "an", "at", "claim", "container", "controller", "couldn't", "every", "exceeded",
    "failed", "it", "its", "key", "messages", "must", "no", "only", "pod", "pods", "scheduler",
    "the", "they", "unable", "volume", "you",
)  # fmt: skip


def to_upper(text: str) -> str:
    """Start a sentence with a clause."""
    return text[0].upper() + text[1:] if text.partition(" ")[0] in COMMON_WORDS else text


def to_lower(text: str) -> str:
    """Continue a sentence with a clause."""
    return text[0].lower() + text[1:] if f"{text} ".startswith(SENTENCE_STARTS) else text


def join_sentences(clauses: Iterable[str]) -> str:
    """Make a sentence of each clause that is not empty."""
    sentences = [to_upper(one.strip().rstrip(".")) for one in clauses if one]
    return " ".join(one if one.endswith("…") else f"{one}." for one in sentences)


def shorten_note(note: str, limit: int = MAX_NOTE_LENGTH) -> str:
    note = " ".join(note.split())
    return note if len(note) <= limit else f"{note[: limit - 1]}…"
