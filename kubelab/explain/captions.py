"""The result of a scheduler's stage, a lookup or a request, as a title and a second line."""

from __future__ import annotations

from typing import NamedTuple


class Caption(NamedTuple):
    """A clause without a final period, and the full sentences that explain it."""

    title: str
    why: str = ""
    is_failure: bool = False

    @property
    def text(self) -> str:
        return f"{self.title}. {self.why}".strip()


def add_cause(state: str, cause: str) -> str:
    return f"{state}, because {cause}" if cause else state


def join_sentences(*sentences: str) -> str:
    return " ".join(filter(None, sentences))
