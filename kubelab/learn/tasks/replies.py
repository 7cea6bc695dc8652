"""What `check`, `hint` and `solution` have replied during one input to a task's terminal.

The rest of a line can depend on a reply, as in `check || kubectl apply -f app`. A replay therefore
uses the recorded replies, and never runs these commands. Until kubelab 0.5.0, they printed nothing
and succeeded within the line, so that is what an input without recorded replies gets.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence

# The output and the exit status.
Reply = tuple[str, int]

SILENCE = "", 0
# A check can take seconds, so a loop must not run it hundreds of times.
MAX_REPLIES = 10
TOO_MANY = f"kubelab: one line can run check, hint and solution at most {MAX_REPLIES} times", 1


class Replies:
    """The replies of one input, of which the last one also stands for all further ones."""

    def __init__(self, recorded: Sequence[Reply] = ()) -> None:
        self.given, self._count = list(recorded), 0

    def record(self, run: Callable[[], Reply]) -> Reply:
        """Run a command and keep its reply."""
        if len(self.given) < MAX_REPLIES:
            self.given.append(run())
        elif len(self.given) == MAX_REPLIES:
            self.given.append(TOO_MANY)
        return self.given[-1]

    def repeat(self) -> Reply:
        """Return the next of the recorded replies."""
        self._count = min(self._count + 1, len(self.given))
        return self.given[self._count - 1] if self.given else SILENCE


def parse_replies(text: str) -> list[Reply]:
    """Read recorded replies. Raises ValueError or TypeError if they are damaged."""
    replies = []
    for reply in json.loads(text):
        match reply:
            case [str(output), 0 | 1 as status]:
                replies.append((output, int(status)))
            case _:
                raise TypeError(reply)
    return replies
