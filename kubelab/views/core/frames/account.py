"""What a component's view says about its own component, ahead of the cluster's story.

Every `Kind` has to name its `Component`, or pass None if it shows the whole cluster. Between steps,
`choice.py` leads with the component's account, and puts the story's ending or countdown second.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, NamedTuple

from kubelab.explain.captions import join_sentences

if TYPE_CHECKING:
    from kubelab.views.core.cursor import Cursor
    from kubelab.views.core.view import View

# About two lines below the headline.
MAX_WHY_LENGTH = 220


class Account(NamedTuple):
    """What happened in one component during a story, or that nothing did, and why.

    Attributes:
        title: A clause without a final period.
        why: The full sentences that explain it.
        events: The IDs of the events that the title rests on, or none if nothing has happened.
        is_failure: Whether the title tells of something that went wrong.
        tells_ending: Whether it already says what the story has come to.
        tells_cause: Whether it already gives the root cause of what the story has broken.
    """

    title: str
    why: str = ""
    events: tuple[int, ...] = ()
    is_failure: bool = False
    tells_ending: bool = False
    tells_cause: bool = False

    def add_story(self, title: str, cause: str = "", timing: str = "") -> str:
        """Return the second line: the account's reason, and then the story's own headline.

        If there is no room for the story's `cause`, the reason why nothing has happened gives way.
        """
        if self.tells_ending:
            return join_sentences(self.why, timing)
        story = f"{title}.", "" if self.tells_cause else cause, timing
        is_crowded = story[1] and len(join_sentences(self.why, *story)) > MAX_WHY_LENGTH
        why = "" if is_crowded and not (self.events or self.is_failure) else self.why
        # No sentence appears twice.
        return join_sentences(*list(dict.fromkeys((f"{self.title}.", why, *story)))[1:])


class Component(NamedTuple):
    """The part of the cluster that a view speaks for.

    Attributes:
        actors: The prefixes of the names under which it handles events and holds objects.
        account: Returns the headline at a cursor between steps, which need not be the view's own.
        aside: Returns what precedes the view's chapter or step, if the story has passed it by.
    """

    actors: tuple[str, ...]
    account: Callable[[View, Cursor], Account]
    aside: Callable[[View], Account | None] | None = None
