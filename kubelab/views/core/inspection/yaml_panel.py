"""The selected object's YAML, with an author beside each value. `details.js` displays it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from itertools import pairwise
from typing import NamedTuple, TypedDict

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.formats.yamltext import to_yaml
from kubelab.api.objects import get
from kubelab.explain.chapters.chapter import STATE
from kubelab.explain.cut import Cut
from kubelab.explain.past import find_object, read_key_at
from kubelab.explain.records.passages import read_passage
from kubelab.explain.records.versions import Record
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.records.passages import FieldPath, format_field
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.inspection.author_words import (
    explain_credit,
    format_author,
    write_headline,
)
from kubelab.views.core.inspection.authors import (
    Authors,
    drop_managed_fields,
    read_value,
)
from kubelab.views.core.inspection.credits import Act, Credit, Group, get_hidden_end
from kubelab.views.core.inspection.etcd_journal import get_prefix_of_kind
from kubelab.views.core.inspection.lineage import ABSENT, Lineage, get_schema, get_value, iter_paths
from kubelab.views.core.inspection.yaml_lines import format_indent, format_value, list_children

# A block folds if it has at least this many lines, and a single value if it is this long.
MIN_FOLDED_LINES, MIN_FOLDED_LENGTH = 4, 240
MAX_REMOVED = 5


class Line(TypedDict, total=False):
    """One line. A line that only opens a block has the first three keys alone.

    Attributes:
        id: The path, as text.
        parent: The index of the line that has to be shown with this one, or -1.
        change: What the current step has done to the value, such as `new` or `was 2`.
    """

    id: str
    text: str
    parent: int
    author: str
    group: str
    change: str


class Fold(TypedDict):
    """One line that stands for those from `start` until before `end`."""

    start: int
    end: int
    text: str


class Shown(NamedTuple):
    """The selected object or key at the moment that a view shows."""

    key: str
    record: Record
    # The object as `kubectl get` returns it, or None if the key has none.
    served: object
    # What the lines show. etcd itself stores no resourceVersion, so a key's lines have none.
    value: object
    authors: Authors


def read_shown(cluster: ClusterLike, cursor: Cursor, kind: str, name: str) -> Shown | None:
    """Read an object, or a key if `kind` is `key`. Return None if it does not exist."""
    store, key = cursor.read_store(cluster), name
    obj = None if kind == "key" else find_object(store, kind, name)
    if obj is not None:
        place = filter(None, (obj["metadata"].get("namespace"), obj["metadata"].get("name")))
        key = store.row_of(kind).prefix + "/".join(place)
    record = _read_record(store, key)
    revision = int(obj["metadata"]["resourceVersion"]) if obj else 0
    if record and 0 < revision < record.mod_revision:
        # The stored value is damaged, so the cluster still acts on an earlier one.
        record = read_key_at(cluster, revision, key)
    if record is None:
        return None
    if obj is not None:
        served = drop_managed_fields(obj)
        return Shown(key, record, served, served, Authors(cluster, record, cursor.event, served))
    value = read_value(record)
    has_api = "apiserver-1" in cluster.world.components
    obj = store.decode_key(key) if has_api and isinstance(value, dict) else None
    authors = Authors(cluster, record, cursor.event)
    return Shown(key, record, obj and drop_managed_fields(obj), value, authors)


def _read_record(store: SnapshotLike, key: str) -> Record | None:
    return next((one for one in store.keys(key) if one.key.decode("utf-8", "replace") == key), None)


def format_id(path: FieldPath) -> str:
    """Name a line. Unlike the API's notation, this is unambiguous for keys that contain dots."""
    return repr(path)


def describe_yaml(
    cluster: ClusterLike,
    cursor: Cursor,
    kind: str,
    name: str,
    explained: str = "",
    *,
    offers_request: bool = False,
) -> dict[str, object]:
    """Build the panel.

    `explained` is the ID of the line that the user has clicked. With `offers_request`, its answer
    can lead into the API server's view.
    """
    shown = read_shown(cluster, cursor, kind, name)
    if shown is None:
        return {"headline": "", "counts": [], "lines": [], "folds": [], "notes": [], "yaml": ""}
    step = _Step(cluster, cursor, shown)
    writer = _Writer(shown, step)
    counts = Counter(one.group for one in writer.credits.values())
    answer = None
    if credit := writer.credits.get(explained):
        is_offered = offers_request and credit.act in (Act.DEFAULTED, Act.ADMITTED)
        request = credit.request if is_offered and read_passage(cluster, credit.request) else 0
        answer = {"id": explained, "request": request, **explain_credit(cluster, credit)}
    text = shown.value if isinstance(shown.value, str) else to_yaml(shown.served or shown.value)
    return {
        "headline": write_headline(get(shown.value, "kind"), counts),
        "counts": [[*group.value, counts[group]] for group in Group if counts[group]],
        "lines": writer.lines,
        "folds": writer.folds,
        "notes": list(step.describe_removals()),
        "yaml": text,
        "explained": answer,
    }


def find_credit(
    cluster: ClusterLike, cursor: Cursor, kind: str, name: str, line: str
) -> Credit | None:
    """Return the author of the line with an ID, if the selected item has such a line."""
    shown = read_shown(cluster, cursor, kind, name)
    paths = iter_paths(shown.value) if shown else ()
    path = next((one for one in paths if format_id(one) == line), None)
    return shown.authors.find(path) if shown and path is not None else None


class _Step:
    """What the current step has changed in an object that existed before it."""

    def __init__(self, cluster: ClusterLike, cursor: Cursor, shown: Shown) -> None:
        self._before = self._now = self._lineage = None
        self._is_secret = shown.key.startswith(get_prefix_of_kind("Secret") or "")
        cut = _find_cut_before(cursor)
        if cut is None or cut.end < max(get_hidden_end(cluster), cluster.trace.begins, 1):
            return
        record = _read_record(cut.read_store(cluster), shown.key)
        if record is None or record.create_revision != shown.record.create_revision:
            return
        if record.mod_revision != shown.record.mod_revision:
            self._before, self._now = read_value(record), read_value(shown.record)
            self._lineage = Lineage([self._before, self._now], get_schema(self._now))

    def describe_change(self, path: FieldPath, value: object) -> str:
        """Return the mark for a value, or "" if the step has not changed it."""
        # What the API server adds on a read, such as the resourceVersion, is not marked.
        if self._lineage is None or get_value(self._now, path) != value:
            return ""
        version, _, replaced = self._lineage.find(path)
        if version == 0:
            return ""
        if replaced is ABSENT:
            return "new"
        return "changed" if self._is_secret else f"was {format_value(replaced)}"

    def describe_removals(self) -> Iterator[str]:
        """Name the fields that have no line anymore."""
        if self._lineage is None:
            return
        backward = Lineage([self._now, self._before], get_schema(self._now))
        paths = [one.path for one in backward.iter_blocks() if one[::2] == (1, ABSENT)]
        for path in paths[:MAX_REMOVED]:
            value = "" if self._is_secret else f": {format_value(get_value(self._before, path))}"
            yield f"This step removed {format_field(path)}{value}"
        if rest := len(paths[MAX_REMOVED:]):
            yield f"It also removed {format_count(rest, 'other field')}."


def _find_cut_before(cursor: Cursor) -> Cut | None:
    """Return the moment before the current step, or None if the view shows only a state."""
    if cursor.cut and cursor.cut.before:
        return cursor.cut.before
    if cursor.shows == STATE or not cursor.focus:
        return None
    return Cut(cursor.since or cursor.focus - 1)


class _Writer:
    def __init__(self, shown: Shown, step: _Step) -> None:
        self._authors, self._step = shown.authors, step
        self.lines: list[Line] = []
        self.folds: list[Fold] = []
        self.credits: dict[str, Credit] = {}
        if list_children(shown.value):
            self._write_children(shown.value, (), -1)
        else:
            self._add_value((), str(shown.value), shown.value, -1)

    def _write_children(self, tree: object, at: FieldPath, parent: int, dash: str = "") -> None:
        """Write a block. If it is an item of a list, its first line begins with `dash`."""
        for key, value in list_children(tree):
            path, start = (*at, key), len(self.lines)
            if isinstance(key, int):
                # A list within a list continues the line of the outer item.
                head = f"{dash}- " if dash else self._indent(path)
            else:
                head = f"{dash or self._indent(path)}{to_yaml(key)[:-1]}: "
            if not list_children(value):
                self._write_value(path, head, value, parent)
            elif isinstance(key, int):
                self._write_children(value, path, parent, head)
            else:
                self.lines.append(Line(id=format_id(path), text=head[:-1], parent=parent))
                self._write_children(value, path, start)
            if at and list_children(value):
                self._fold_block(start, head, value)
            if dash:
                # An item has no line of its own, so its first line stands for it.
                parent, dash = start, ""

    @staticmethod
    def _indent(path: FieldPath) -> str:
        nested = sum(isinstance(one, int) and isinstance(two, int) for one, two in pairwise(path))
        return "  " * nested + format_indent(path, opens_item=False)

    def _write_value(self, path: FieldPath, head: str, value: object, parent: int) -> None:
        first, *rest = to_yaml(value)[:-1].split("\n")
        indent = " " * (len(self._indent(path)) + 2 * isinstance(path[-1], str))
        text = "\n".join([head + first, *(indent + line for line in rest)])
        self._add_value(path, text, value, parent)
        if len(rest) >= MIN_FOLDED_LINES or len(text) >= MIN_FOLDED_LENGTH:
            end = len(self.lines)
            if "change" not in self.lines[-1]:
                self.folds.append(Fold(start=end - 1, end=end, text=head + format_value(value)))

    def _add_value(self, path: FieldPath, text: str, value: object, parent: int) -> None:
        name, credit = format_id(path), self._authors.find(path)
        self.credits[name] = credit
        author, group = format_author(credit), credit.group.value[0]
        self.lines.append(Line(id=name, text=text, parent=parent, author=author, group=group))
        if change := self._step.describe_change(path, value):
            self.lines[-1]["change"] = change

    def _fold_block(self, start: int, head: str, block: object) -> None:
        """Fold the lines since `start` if they are routine, unchanged and by one author."""
        values = [one for one in self.lines[start:] if "author" in one]
        if len(self.lines) - start < MIN_FOLDED_LINES:
            return
        if all(
            one["author"] == values[0]["author"]
            and self.credits[one["id"]].is_routine
            and "change" not in one
            for one in values
        ):
            self.folds = [one for one in self.folds if one["start"] < start]
            self.folds.append(
                Fold(start=start, end=len(self.lines), text=head + format_value(block))
            )
