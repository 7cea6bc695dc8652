"""Decide how much of a question's `try` still applies, from what the learner has done since.

Each sentence is a step, apart from those that ask a question. A step consists of its commands, or
of one use of a control if it has none. A step goes once it is done, and the questions go with the
next move. All of it goes when the learner turns to something else.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from kubelab.explain.records.actions import get_action_log
from kubelab.views.core.controls.journal import Journal

# A sentence ends before a capital, and never inside a command.
SENTENCE = re.compile(r"(?=\S)(?:`[^`]*`|.)+?(?:[.?!](?=\s+[A-Z])|$)")
COMMAND = re.compile(r"`([^`]+)`")


class Move(NamedTuple):
    """A typed line, or one use of a control, which has the empty string as its `command`."""

    command: str
    is_change: bool
    # Whether the picture has moved on, as it also does for a request or a wait.
    is_shown: bool


def list_moves(journal: Journal, event: int) -> list[Move]:
    """Return what the learner has done since an event."""
    requests, moves = get_action_log(journal.cluster).requests, list[Move]()
    firsts = {action.first for action in journal.done}
    for index, entry in enumerate(journal.entries):
        if entry.kind not in ("feed", "run") or entry.start.events < event:
            continue
        text = entry.text or ""
        # A long wait is recorded like a control, even if it was typed.
        is_wait = text.startswith("skip ") and index in firsts
        is_change = journal.has_changes(entry.start.inputs, entry.end.inputs)
        # A refused command does not count, because the evidence is still true after it.
        has_request = any(entry.start.events < one <= entry.end.events for one in requests)
        is_shown = is_change or has_request or is_wait or entry.has_waited
        if entry.kind == "run" and index not in firsts and moves and not moves[-1].command:
            # One control can run several commands.
            earlier = moves.pop()
            is_change, is_shown = is_change or earlier.is_change, is_shown or earlier.is_shown
        moves.append(Move(text if entry.kind == "feed" or is_wait else "", is_change, is_shown))
    return moves


class Advice:
    """A question's suggestion. `labels` are those of the controls that came with the verdict."""

    def __init__(self, text: str, labels: Iterable[str] = ()) -> None:
        self.text = text
        sentences = SENTENCE.findall(" ".join(text.split()))
        self.steps = [one for one in sentences if not one.endswith("?")]
        self.questions = [one for one in sentences if one.endswith("?")]
        self.labels = set(filter(None, labels))

    def describe(
        self, moves: Sequence[Move], labels: Iterable[str], *, is_over: bool, is_preview: bool
    ) -> dict[str, object]:
        """Return the steps that are left as `suggestion`, or else the questions as `follow_up`.

        `labels` are those of the controls that the view has now, and `is_over` says whether it
        shows the end of its story.
        """
        done = self._count_done(moves)
        if done is None:
            return {}
        is_finished = is_over and any(move.is_shown for move in moves)
        if done and COMMAND.search(self.steps[done - 1]) and not is_finished:
            # The rest of that sentence may say to press End, or what to look for in the output.
            done -= 1
        missing = self.labels.difference(labels)
        if done < len(self.steps) and _names_control(self.steps[done], missing):
            if is_preview:
                return {}
            # A control that only changes the picture is no move, but gives way to its opposite.
            done += 1
        if done < len(self.steps):
            rest = " ".join([*self.steps[done:], *self.questions])
            return {"suggestion": rest if done else self.text}
        return {"follow_up": " ".join(self.questions)} if self.questions else {}

    def _count_done(self, moves: Sequence[Move]) -> int | None:
        """Return how many steps are done, or None if the learner has turned to something else."""
        expected = [
            (index, command)
            for index, step in enumerate(self.steps)
            for command in COMMAND.findall(step) or [""]
        ]
        for move in moves:
            # The program and its verb are enough, because the learner may vary the rest.
            starts = [command.split()[:2] for _, command in expected]
            if (start := move.command.split()[:2]) in starts:
                del expected[: starts.index(start) + 1]
            # A request or a wait leaves a command as good as before, but may replace the controls.
            elif move.is_change or (move.is_shown and not any(starts[:1])):
                return None
        return expected[0][0] if expected else len(self.steps)


def _names_control(step: str, labels: Iterable[str]) -> bool:
    prose = COMMAND.sub("", step)
    return any(re.search(rf"(?<!\w){re.escape(label)}(?!\w)", prose) for label in labels)
