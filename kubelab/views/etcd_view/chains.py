"""Choose the arrows: from the causes of one write, through it, to the last of its effects."""

from __future__ import annotations

from collections.abc import Mapping
from itertools import pairwise

from kubelab.views.core.inspection.etcd_journal import Entry
from kubelab.views.etcd_view.columns import find_drawn_cause
from kubelab.views.etcd_view.story_keys import StoryKeys
from kubelab.views.etcd_view.writes import find_cause

# A write, and one that it has caused.
Link = tuple[Entry, Entry]


class Chains:
    """The causes among the drawn writes, which are given with their columns."""

    def __init__(self, story: StoryKeys, columns: Mapping[Entry, int]) -> None:
        self.story, self.columns = story, columns
        # For each write, the next drawn one to its key.
        self.successors: dict[Entry, Entry] = {}
        latest: dict[str, Entry] = {}
        for entry in sorted(columns):
            if entry.keys[0] in latest:
                self.successors[latest[entry.keys[0]]] = entry
            latest[entry.keys[0]] = entry

    def _find_cause(self, entry: Entry) -> Entry | None:
        """Return the nearest cause in a column further left. A batch continues its own chain."""
        cause = find_drawn_cause(self.story, entry, self.columns)
        while cause and self.columns[cause] >= self.columns[entry]:
            cause = find_drawn_cause(self.story, cause, self.columns)
        successor = self.successors.get(cause) if cause else None
        if successor and successor < entry:
            # A writer that has been woken by way of other writes acts on the newer value.
            return (
                cause
                if cause == find_cause(self.story.cluster, self.story.journal, entry)
                else None
            )
        return cause

    def list_causes(self, entry: Entry) -> list[Link]:
        """List the links that lead to a write, the nearest first."""
        links = []
        while cause := self._find_cause(entry):
            links.append((cause, entry))
            entry = cause
        return links

    def list_effects(self, start: Entry) -> list[Link]:
        """List the links of the longest chain that begins with a write."""
        causes, lengths = dict[Entry, Entry](), {start: 0}
        for entry in sorted(one for one in self.columns if one > start):
            if (cause := self._find_cause(entry)) and cause in lengths:
                causes[entry], lengths[entry] = cause, lengths[cause] + 1
        path = [max(lengths, key=lengths.__getitem__)]
        while path[-1] in causes:
            path.append(causes[path[-1]])
        return list(pairwise(reversed(path)))
