"""Put a story's writes into columns, so that left to right is the order of their causes.

A column belongs to one writer. A write joins the first column of its writer that is to the right of
its cause and of the previous write to its key. If there is none, the writer gets another column.
Writes are placed turn by turn, so a later step only adds columns at the right. Only the ending
inserts any, for the side effects that no chapter has told.
"""

from __future__ import annotations

from collections.abc import Container, Mapping
from dataclasses import dataclass, field

from kubelab.sim.kernel import SECOND
from kubelab.views.core.inspection.etcd_journal import Entry
from kubelab.views.etcd_view.story_keys import StoryKeys
from kubelab.views.etcd_view.summaries import find_actor, name_writer
from kubelab.views.etcd_view.turns import AT_ENDING
from kubelab.views.etcd_view.writes import find_cause

# A chain leads through at most this many writes that are not drawn.
MAX_HIDDEN_CAUSES = 6
# A write that comes this long after its cause has waited for a timer, and others have passed it.
MIN_DELAY_NS = 5 * SECOND
# Its reports on a pod are all alike, and a crash loop has no end of them.
KUBELET = name_writer("kubelet")


def find_drawn_cause(story: StoryKeys, entry: Entry, drawn: Container[Entry]) -> Entry | None:
    """Return the nearest of a write's causes that is drawn."""
    for _ in range(MAX_HIDDEN_CAUSES):
        cause = find_cause(story.cluster, story.journal, entry)
        if cause is None or cause in drawn:
            return cause
        entry = cause
    return None


@dataclass(eq=False)
class _Column:
    writer: str
    # The turn and the time of its first write.
    turn: float
    ns: int
    index: int = 0
    entries: list[Entry] = field(default_factory=list)
    # What it does to the new pods, and to the old ones. Each of those groups may share a cell.
    pod_steps: dict[bool, object] = field(default_factory=dict)


def place_writes(story: StoryKeys, turns: Mapping[Entry, float]) -> list[list[Entry]]:
    """Return the entries of each column, given the turn in which each joins the picture."""
    return _Placement(story, turns).place_all()


class _Placement:
    def __init__(self, story: StoryKeys, turns: Mapping[Entry, float]) -> None:
        self.story, self.turns = story, dict(turns)
        self.columns: list[_Column] = []
        self.homes: dict[Entry, _Column] = {}
        self.new_keys: set[str] = set()
        self.writers: dict[Entry, str] = {}
        self.causes: dict[Entry, Entry | None] = {}
        self.previous: dict[Entry, Entry] = {}
        latest: dict[str, Entry] = {}
        for entry in sorted(turns):
            self.writers[entry] = name_writer(find_actor(story.cluster, story.journal, entry))
            cause = find_drawn_cause(story, entry, turns)
            # A writer that is woken by its own report has not been returned to.
            is_echo = cause and self._continues(entry, cause)
            self.causes[entry] = self.causes[cause] if cause and is_echo else cause
            if earlier := [latest[key] for key in entry.keys if key in latest]:
                self.previous[entry] = max(earlier)
            latest |= dict.fromkeys(entry.keys, entry)
        # The turn in which each write first has a drawn effect.
        self.answered: dict[Entry, float] = {}
        for entry in sorted(turns, reverse=True):
            turn, cause = self.turns[entry], self.causes[entry]
            # A write that has no chapter of its own must still be placed before what follows it.
            for other in filter(None, (cause, self.previous.get(entry))):
                self.turns[other] = min(self.turns[other], turn)
            if cause:
                self.answered[cause] = min(self.answered.get(cause, turn), turn)

    def place_all(self) -> list[list[Entry]]:
        for entry in sorted(self.turns, key=lambda one: (self.turns[one], one)):
            if entry.get_change(entry.keys[0]) == "create":
                self.new_keys.add(entry.keys[0])
            self.homes[entry] = column = self._find_column(entry)
            column.entries.append(entry)
        return [sorted(column.entries) for column in self.columns]

    def _find_column(self, entry: Entry) -> _Column:
        key, writer, turn = entry.keys[0], self.writers[entry], self.turns[entry]
        first, ns = self._find_leftmost(entry), self._get_ns(entry)
        if previous := self.previous.get(entry):
            home = self.homes[previous]
            # A write that has led to another keeps its cell, where the arrow begins.
            is_answered = previous in self.answered and self.answered[previous] <= turn
            if home.index >= first and not is_answered and self._continues(entry, previous):
                return home
            first = max(first, home.index + 1)
        is_pod, is_new = self.story.journal.find_kind(key) == "Pod", key in self.new_keys
        step, end = self._get_step(entry), len(self.columns)
        for column in self.columns[first:]:
            if turn == AT_ENDING and column.ns - ns >= MIN_DELAY_NS:
                end = column.index
                break
            if column.writer == writer:
                if not is_pod or column.pod_steps.setdefault(is_new, step) == step:
                    return column
        added = _Column(writer, turn, ns, pod_steps={is_new: step} if is_pod else {})
        self.columns.insert(end, added)
        for index in range(end, len(self.columns)):
            self.columns[index].index = index
        return added

    def _find_leftmost(self, entry: Entry) -> int:
        """Return the index of the first column that a write's cause and its time allow."""
        cause, first, ns = self.causes[entry], 0, self._get_ns(entry)
        if cause:
            # A writer works through like objects in batches, each of which wakes it for the next.
            # So does an aside on its way, such as a ControllerRevision.
            is_batch = self.writers[cause] == self.writers[entry] and (
                self._get_step(cause) == self._get_step(entry) or cause.event not in self.story.told
            )
            first = self.homes[cause].index + (not is_batch)
        if cause is None or ns - self._get_ns(cause) >= MIN_DELAY_NS:
            for column in reversed(self.columns[first:]):
                if column.turn != self.turns[entry] and column.ns < ns:
                    return column.index
        return first

    def _continues(self, entry: Entry, earlier: Entry) -> bool:
        """Check for another update like an earlier write to its key, whose cell it can take."""
        story, writer = self.story, self.writers[entry]
        if entry.keys != earlier.keys or self.writers[earlier] != writer:
            return False
        if entry.get_change(entry.keys[0]) != "update" or story.is_by_user(entry):
            return False
        kinds = story.told.get(earlier.event), story.told.get(entry.event)
        return None in kinds or kinds[0] == kinds[1] or writer == KUBELET

    def _get_step(self, entry: Entry) -> object:
        """Return what like writes of like objects have in common."""
        key = entry.keys[0]
        change = entry.get_change(key)
        is_plain = change != "update" or self.writers[entry] == KUBELET
        told = None if is_plain else self.story.told.get(entry.event)
        return self.story.journal.find_kind(key), change, told

    def _get_ns(self, entry: Entry) -> int:
        return self.story.cluster.trace[entry.event - 1].ns
