"""Say what has changed since an app worked. Only a fork's result is given as a cause."""

from __future__ import annotations

import re
from collections.abc import Sequence

from kubelab.api.helpers.links.record import Miss
from kubelab.explain.checkup.blame.suspects import Suspects, Verdict
from kubelab.explain.health.inference import get_subject
from kubelab.explain.readers.edits import Edit
from kubelab.explain.records.holds import name_subject
from kubelab.explain.sentences import to_lower
from kubelab.explain.wording.edits import MAX_NAMED, describe_edits, name_author
from kubelab.sim.interface.plurals import format_count

EVIDENCE = {
    Verdict.BLAMED: "A fork without this change does not have the problem.",
    Verdict.NO_SINGLE_CHANGE: "In a fork, no single change explains the problem.",
    Verdict.CLEARED: "A fork without your latest changes has the problem too.",
    Verdict.TOO_COSTLY: "A search for the harmful change would take too long.",
}


def describe_suspects(suspects: Suspects, most: int = MAX_NAMED) -> str:
    """Return one sentence, without its period, that names at most `most` changes."""
    edits, verdict = suspects.edits, suspects.verdict
    if verdict is Verdict.UNTESTED and len(edits) > 1:
        # Naming one of them would be a guess.
        noun = "field" if all(one.path for one in edits) else "change"
        verb = "changed" if noun == "field" else "made"
        return f"{name_author(edits)} {verb} {format_count(len(edits), noun)}"
    changes = describe_edits(edits, most)
    if verdict is Verdict.BLAMED:
        return f"This is because {to_lower(changes)}"
    if verdict is Verdict.NO_SINGLE_CHANGE:
        return f"No single change explains this: {to_lower(changes)}"
    if verdict is Verdict.CLEARED:
        return EVIDENCE[verdict].removesuffix(".")
    return changes


def are_told(edits: Sequence[Edit], text: str) -> bool:
    """Check whether a text already names the only changed field, or every deleted object."""
    if edits[0].path and not edits[1:]:
        # A plain word, such as `port`, can be there for other reasons.
        name = str(edits[0].path[-1])
        return name in text and name.isalpha() and not name.islower()
    gone = r"{} (?:(?:is|was) (?:gone|deleted|marked)|does not exist)"
    patterns = (gone.format(re.escape(name_subject(one.subject))) for one in edits)
    has_fields = any(one.path for one in edits)
    return not has_fields and all(re.search(one, text, re.I) for one in patterns)


def is_linked(miss: Miss | None, edits: Sequence[Edit]) -> bool:
    """Check whether a broken link has one of some changed fields at an end."""
    return any(
        get_subject(end.obj) == one.subject
        and end.path[: len(one.path)] == one.path[: len(end.path)]
        for end in ((miss.wanted, miss.found) if miss else ())
        for one in edits
        if end.obj and one.path
    )
