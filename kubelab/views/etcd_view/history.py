"""Arrange writes in a table, with a row for each key, and columns in the order of causes.

`columns.py` gives each writer as many columns as it needs. Where the exact order matters, each
revision has a column of its own instead.

Every write of the story is in a cell, in a column to which the user can page, or in the count of
routine writes.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import zip_longest
from typing import TypedDict

from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.chapters.chapter import ACTION, STEP
from kubelab.explain.cut import Cut
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.records.holds import format_duration
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.kernel import SECOND
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing import scrolling
from kubelab.views.core.drawing.marks import CHANGED, GONE, NEW
from kubelab.views.core.drawing.palette import get_actor
from kubelab.views.core.inspection.etcd_journal import NOISE, Entry, is_visible
from kubelab.views.etcd_view.browsing import KEY_HISTORY, ROUTINE, Browsing
from kubelab.views.etcd_view.chains import Chains
from kubelab.views.etcd_view.columns import place_writes
from kubelab.views.etcd_view.folding import Group, KeyState, fold_keys
from kubelab.views.etcd_view.story_keys import StoryKeys, has_row, rank_key
from kubelab.views.etcd_view.summaries import find_actor, name_writer, summarize_write
from kubelab.views.etcd_view.turns import AT_ENDING, assign_turns

# No picture has room for more revisions than this.
MAX_REVISIONS = 10
GROUP_WORDS = {
    MilestoneKind.SCHEDULED: "bound",
    MilestoneKind.READY: "Ready",
    MilestoneKind.UNREADY: "not Ready",
    MilestoneKind.MARKED_UNREADY: "not Ready",
    MilestoneKind.NO_NODE: "unschedulable",
    MilestoneKind.DELETED: "Terminating",
    MilestoneKind.EVICTED: "Terminating",
    MilestoneKind.USER_DELETED: "Terminating",
    MilestoneKind.USER_EVICTED: "Terminating",
}
MARKS = {"create": NEW, "delete": GONE}

Write = tuple[Entry, str]
# The name of a row, and the index of a column.
Place = tuple[str, int]


class Column(TypedDict):
    """A writer, or one of its writes if it has a `name`. `count` is the number of its revisions."""

    name: str
    writer: str
    actor: str
    event: int
    count: int


class Cell(TypedDict):
    """The `count` writes of a column to a row. `name` and `key` identify the one that is shown."""

    row: str
    column: int
    name: str
    key: str
    event: int
    change: str
    text: str
    count: int
    is_current: bool


class Row(TypedDict):
    """A key, or a fold if it has a `title`. `result` sums up the last write to each of its keys."""

    name: str
    title: str
    is_open: bool
    mark: str
    result: str


class Reaction(TypedDict):
    """A write that has undone another without being woken by it. `ends` are indexes of cells."""

    ends: list[int]
    delay: str


class History(TypedDict):
    """The table. Of `total` columns, it describes those from the index `first` on.

    Attributes:
        last: The index of a column that must be visible, as far to the right as possible.
        arrows: Pairs of indexes into `cells`, from a write to one that it caused.
        wanted: The columns that the arrows join, with the most important one first.
        routine: The number of the story's routine writes, which are drawn if `shows_routine`.
        reveal: The name of a row that must be visible.
        most_rows: The largest number of rows that this or an earlier step has had.
    """

    by_writer: bool
    is_detail: bool
    is_paged: bool
    rows: list[Row]
    columns: list[Column]
    cells: list[Cell]
    arrows: list[list[int]]
    reaction: Reaction | None
    wanted: list[int]
    first: int
    last: int
    total: int
    routine: int
    shows_routine: bool
    reveal: str
    most_rows: int


class HistoryBuilder:
    """Builds the history of a story. A click changes the `current` write, but not the `step`."""

    def __init__(
        self, story: StoryKeys, browsing: Browsing, step: Write | None, current: Write | None
    ) -> None:
        self.story, self.cluster, self.journal = story, story.cluster, story.journal
        self.browsing, self.step, self.current = browsing, step, current
        self.shows_routine = ROUTINE in browsing.folds
        self.scope = {**story.options, "noise": True}
        self.routine = 0
        # A step without a write keeps the arrows and the scroll position of the previous write.
        self.previous: Write | None = None

    def _place(self, cursor: Cursor) -> tuple[dict[Entry, float], list[list[Entry]]]:
        """Return the turn of each write that is drawn at a cursor, and each column's writes."""
        turns, cut = self._select_turns(cursor), cursor.get_cut()
        if cursor.shows == STEP and self.step:
            # A step by decision lasts until its requests land, but the next writes have their own.
            later = (one.event - 1 for one in turns if one.event > cursor.focus)
            cut = Cut(min(later, default=cut.end))
            turns = {entry: turn for entry, turn in turns.items() if entry.event <= cut.end}
        elif cursor.chapter and cursor.chapter.kind == ACTION and self.step:
            # It is not known yet which of the writes during a long command will get a chapter.
            cut = Cut(self.step[0].event)
        if turns and cursor.chapter and not (cursor.is_ending or self.step):
            pod = self.journal.find_key("Pod", cursor.pod)
            latest = max(turns, key=lambda one: (turns[one], pod in one.keys, one))
            self.previous = latest, latest.keys[0]
        turns = {one: turns.get(one, AT_ENDING) for one in self.select(cut, list(turns))}
        # Routine writes have no turns, so with them, all writes are placed in their true order.
        order = dict.fromkeys(turns, 0.0) if self.shows_routine else turns
        return turns, place_writes(self.story, order)

    def arrange_by_writer(self, cursor: Cursor, subjects: set[str]) -> History:
        """Give the writers columns and the keys rows, in the order in which they were told."""
        turns, writers = self._place(cursor)
        keys: dict[str, KeyState] = {}
        for entry, turn in turns.items():
            for key, change in zip(entry.keys, entry.changes or [""], strict=True):
                if self._has_row(entry, key):
                    old = keys.get(key) or KeyState(turn, change == "create", "")
                    mark = MARKS.get(change) or old.mark or (change and CHANGED)
                    keys[key] = KeyState(min(old.turn, turn), old.is_new, mark)
        for subject in sorted(subjects - {""}):
            keys.setdefault(subject, KeyState(AT_ENDING, False, ""))
        order = sorted(keys, key=lambda key: (keys[key].turn, self._rank_row(key)))
        subjects = {*subjects, self.story.find_main_key()}
        folds = fold_keys(
            self.journal, {key: keys[key] for key in order}, subjects, self.browsing.folds
        )
        history = self._build(folds.rows, writers, by_writer=True)
        for row in history["rows"]:
            row["mark"] = "" if row["title"] else keys[row["name"]].mark
        history["last"], history["most_rows"] = self._find_last(writers), folds.most_rows
        return history

    def _select_turns(self, cursor: Cursor) -> dict[Entry, float]:
        """Return the notable entries whose turn has come, each with its turn."""
        # The writes that the cut hides still decide how long later ones have to wait.
        notable = self.story.list_notable(Cut(cursor.event))
        turns = assign_turns(self.story, {one: self._name(one) for one in notable})
        if cursor.chapter is None or cursor.is_ending:
            return turns
        return {entry: turn for entry, turn in turns.items() if turn <= cursor.event}

    def arrange_key(self, cursor: Cursor) -> History:
        """Give each write a column, for the key or the cell that the user has opened."""
        key, writer = self.browsing.key, self.browsing.writer
        if writer == KEY_HISTORY:
            entries = self.journal.list_writes(key, cursor.get_cut().end)
        else:
            columns = self._place(cursor)[1]
            cells = ([one for one in column if key in one.keys] for column in columns)
            clicked = self.browsing.write
            entries = next((cell for cell in cells if any(one.name == clicked for one in cell)), [])
        return self.arrange_revisions(entries, [key])

    def _has_row(self, entry: Entry, key: str) -> bool:
        return is_visible(key, self.scope) and has_row(entry, key, self.scope)

    def _rank_row(self, key: str) -> tuple[int, int]:
        """Put what the user stored first, with the workloads last, just above what they own."""
        if key in self.story.own:
            return 0, -rank_key(key)
        return 1 + key.startswith(NOISE), rank_key(key)

    def select(self, cut: Cut, notable: list[Entry]) -> list[Entry]:
        """Count the writes that are not notable, and add them if the user has asked for them."""
        if self.step:
            notable = [*notable, self.step[0]]
        chosen = {one for one in notable if one.keys}
        entries = self.story.list_entries(cut, self.scope)
        routine = [one for one in entries if one.type == "write" and one not in chosen]
        self.routine = len(routine)
        return sorted(chosen.union(routine) if self.shows_routine else chosen)

    def arrange_revisions(self, entries: list[Entry], keys: Sequence[str]) -> History:
        """Give each entry a column, in the true order."""
        columns = [[entry] for entry in entries]
        last = self._find_last(columns)
        first = max(last + 1 - MAX_REVISIONS, 0)
        columns = columns[first : first + MAX_REVISIONS]
        names = dict.fromkeys(keys)
        for (entry,) in columns:
            visible = [key for key in entry.keys if self._has_row(entry, key)]
            names |= dict.fromkeys(visible[: scrolling.MAX_ROWS])
        history = self._build([Group(key, [key]) for key in names], columns, by_writer=False)
        history["first"], history["last"], history["total"] = first, last, len(entries)
        return history

    def _find_last(self, columns: list[list[Entry]]) -> int:
        if self.browsing.last_column is not None:
            return min(self.browsing.last_column, len(columns) - 1)
        anchor = self.step or self.previous
        own = (at for at, one in enumerate(columns) if anchor and anchor[0] in one)
        return next(own, len(columns) - 1)

    def _name(self, entry: Entry) -> str:
        return name_writer(find_actor(self.cluster, self.journal, entry))

    def _build(self, rows: list[Group], columns: list[list[Entry]], *, by_writer: bool) -> History:
        row_names = {key: row.name for row in rows for key in row.keys}
        cells: dict[Place, list[Write]] = {}
        for index, entries in enumerate(columns):
            for entry in entries:
                for key in filter(row_names.__contains__, entry.keys):
                    cells.setdefault((row_names[key], index), []).append((entry, key))
        anchor = self.current or self.previous
        reveal = row_names.get(anchor[1], "") if anchor else ""
        if self.browsing.folds and not self.browsing.write and not self.shows_routine:
            reveal = self.browsing.folds[-1]
        shown = {place: self._choose_shown(writes) for place, writes in cells.items()}
        arrows, reaction = self._trace_chain(cells, shown, anchor)
        places, joined = list(cells), list(arrows)
        if reaction:
            # Once the story has moved on from an undoing, the current write's own cause is first.
            joined.insert(shown[places[reaction["ends"][1]]] != anchor, reaction["ends"])
        return History(
            by_writer=by_writer,
            is_detail=bool(self.browsing.writer),
            is_paged=self.browsing.last_column is not None,
            rows=[self._describe_row(one, cells if by_writer else {}) for one in rows],
            columns=[self._describe_column(one, by_writer=by_writer) for one in columns],
            cells=[self._describe_cell(place, cells[place], shown[place]) for place in cells],
            arrows=arrows,
            reaction=reaction,
            wanted=list(dict.fromkeys(places[at][1] for ends in joined for at in ends)),
            first=0,
            last=0,
            total=len(columns),
            routine=self.routine,
            shows_routine=self.shows_routine,
            reveal=reveal,
            most_rows=len(rows),
        )

    def _describe_row(self, row: Group, cells: dict[Place, list[Write]]) -> Row:
        own = (write for place in cells if place[0] == row.name for write in cells[place])
        writes, result = sorted(one for one in own if one[0].type == "write"), ""
        if writes and row.title:
            result = self._summarize_group(writes)
        elif writes:
            result = summarize_write(self.cluster, self.journal, *writes[-1])
        return Row(name=row.name, title=row.title, is_open=not row.keys, mark="", result=result)

    def _describe_column(self, entries: list[Entry], *, by_writer: bool) -> Column:
        actor = find_actor(self.cluster, self.journal, entries[0])
        writer = name_writer(actor)
        return Column(
            name="" if by_writer else entries[0].name,
            writer="Kubelets" if by_writer and writer == "Kubelet" else writer,
            actor="controllers" if actor in ACTORS else get_actor(actor),
            event=entries[0].event,
            count=len(entries),
        )

    def _choose_shown(self, writes: list[Write]) -> Write:
        return (
            next((one for one in (self.current, self.previous) if one in writes), None)
            or writes[-1]
        )

    def _describe_cell(self, place: Place, writes: list[Write], shown: Write) -> Cell:
        entry, key = shown
        change = entry.get_change(key)
        if place[0] == key:
            text = summarize_write(self.cluster, self.journal, entry, key)
        else:
            text, change = self._summarize_group(writes), ""
        return Cell(
            row=place[0],
            column=place[1],
            name=entry.name,
            key=key,
            event=entry.event,
            change=change,
            text=text,
            count=len(writes),
            is_current=(entry, key) == self.current,
        )

    def _summarize_group(self, writes: list[Write]) -> str:
        """Count the keys if their last writes are alike, or else the writes."""
        latest = {key: entry for entry, key in writes}
        if not _is_alike(writes):
            return format_count(len(writes), "write")
        key, entry = next(iter(latest.items()))
        change, kinds = (
            entry.get_change(key),
            {self.story.told.get(one.event) for one in latest.values()},
        )
        word = f"{change}d" if change != "rejected" else change
        if change == "update" and len(kinds) == 1 and (kind := kinds.pop()):
            word = GROUP_WORDS.get(kind, word)
        return f"{len(latest)} {word}"

    def _trace_chain(
        self, cells: dict[Place, list[Write]], shown: dict[Place, Write], anchor: Write | None
    ) -> tuple[list[list[int]], Reaction | None]:
        """Join the cells along the chain of a write. A fold then shows its write on that chain."""
        homes: dict[Entry, tuple[Place, Write]] = {}
        for place, writes in cells.items():
            # An arrow may only touch a write that its cell's text describes.
            is_fold = place[0] != shown[place][1]
            members = [shown[place]] if not is_fold else writes if _is_alike(writes) else []
            latest = {key: (entry, key) for entry, key in members}
            for write in latest.values():
                if write[0] not in homes or write == anchor:
                    homes[write[0]] = place, write
        if anchor is None or anchor[0] not in homes:
            return [], None
        chains = Chains(self.story, {entry: place[1] for entry, (place, _) in homes.items()})
        causes, effects = chains.list_causes(anchor[0]), chains.list_effects(anchor[0])
        if not (causes or effects or self.browsing.write):
            # A first write can lead to nothing, as a drain's cordon does, while the next one does.
            later = (one for one in sorted(homes) if one > anchor[0] and self.story.is_by_user(one))
            effects = next(filter(None, map(chains.list_effects, later)), [])
        # The chain can also have begun with an undoing.
        answers = (anchor[0], *(cause for cause, _ in causes[-1:]))
        answer = next((one for one in answers if self._find_undone(one, homes)), anchor[0])
        origin = self._find_undone(answer, homes)
        is_unprompted = origin is not None and all(cause != origin for cause, _ in causes)
        if origin:
            # What the undone write had set off matters as much as what its undoing does.
            pairs = zip_longest(chains.list_effects(origin), effects)
            effects = [link for pair in pairs for link in pair if link]
        indexes, joined = (
            {place: at for at, place in enumerate(cells)},
            {homes[anchor[0]][0]: anchor[0]},
        )
        arrows = []
        # The start of the chain comes second, so that a narrow picture leaves out its middle.
        for link in dict.fromkeys((*causes[:1], *causes[-1:], *causes, *effects)):
            if all(joined.get(homes[one][0], one) == one for one in link):
                joined |= {homes[one][0]: one for one in link}
                arrows.append([indexes[homes[one][0]] for one in link])
        shown.update(homes[one] for one in joined.values())
        if not (origin and is_unprompted):
            return arrows, None
        start, end = (self.cluster.trace[one.event - 1].ns for one in (origin, answer))
        delay = f"{format_duration(end - start)} later" if end - start >= SECOND else ""
        ends = [indexes[homes[one][0]] for one in (origin, answer)]
        return arrows, Reaction(ends=ends, delay=delay)

    def _find_undone(self, answer: Entry, homes: dict[Entry, tuple[Place, Write]]) -> Entry | None:
        """Return the user's write that another one has undone, if it is drawn further left."""
        undoings = filter(None, self.story.undoings.values())
        events = {one.write.id for one in undoings if one.answer.id == answer.event}
        left = (one for one in homes if homes[one][0][1] < homes[answer][0][1])
        return next((one for one in left if one.event in events), None)


def _is_alike(writes: list[Write]) -> bool:
    """Check whether the last writes to some keys have all created, updated or deleted them."""
    return len(set({key: entry.get_change(key) for entry, key in writes}.values())) == 1
