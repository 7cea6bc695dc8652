"""Snapshots of an app's memory, which are restored in place.

A snapshot holds a shallow copy of every mutable object that is reachable from its roots. Restoring
it puts those contents back into the same objects, so references between them stay valid.

A replay creates a task's objects again, while other tasks may still refer to the earlier ones. Each
object therefore has a label, which its later incarnations inherit. A task restores a snapshot with
its own incarnation of each label.
"""

from __future__ import annotations

import copy
import itertools
from collections.abc import Container, Iterable, Mapping, Sequence
from operator import is_
from typing import Any, NamedTuple
from weakref import WeakSet

from kubelab.node.programs.pyapp import object_rules
from kubelab.node.programs.pyapp.object_rules import ATOMS, BULK, LIST, SET, Contents, Part, Rule
from kubelab.node.programs.pyapp.object_rules import AppModule as AppModule

MAX_VALUES = 2_000_000
# A list of at least this many atoms is copied as a whole, and its size is estimated from a sample.
MIN_BULK_LENGTH, SAMPLE_LENGTH = 20_000, 1000
# Sizes as in 64-bit CPython. `sys.getsizeof` would give each platform different results.
REFERENCE_BYTES, VALUE_BYTES, TEXT_BYTES, OBJECT_BYTES = 8, 32, 17, 90
MAX_RULES = 2000


class TooLarge(Exception):
    """Raised when an app holds more values than a snapshot can record."""


class CannotRestore(Exception):
    """Raised when an app's memory cannot be put back into an earlier state."""


class Bulk:
    """A copy of a buffer or a long list. Snapshots share it until the original changes."""

    def __init__(self, value: Any) -> None:
        self.data = copy.copy(value)
        if isinstance(value, list):
            sample = value[:: len(value) // SAMPLE_LENGTH]
            is_repetitive = 2 * len(dict.fromkeys(map(id, sample))) < len(sample)
            each = REFERENCE_BYTES if is_repetitive else _measure_values(sample) // len(sample)
            self.size = each * len(value)
        else:
            self.size = len(value) * getattr(value, "itemsize", 1)


class Outline(NamedTuple):
    """The labels and type names of the objects that a task could reach, without the objects."""

    labels: tuple[int, ...]
    kinds: tuple[str, ...]


class Snapshot:
    """The reachable objects and their contents."""

    def __init__(self) -> None:
        # The objects that have an identity, in the order of their discovery, and their labels.
        self.objects: dict[int, Any] = {}
        self.labels: dict[int, int] = {}
        # How many of them are reachable without the variables of other tasks.
        self.visible = 0
        self.has_unordered_objects = False
        self.entries: list[tuple[Part, Any, Contents]] = []
        # How many entries are reachable without the variables of any task.
        self.shared = 0
        self.bulk: dict[int, Bulk] = {}
        # The objects that cannot be written back, each with its rule and the result of its probe.
        self.probes: list[tuple[Rule, object, object]] = []
        # The number of values, the bytes of memory, and the part of those that tasks share.
        self.values = self.size = self.shared_size = 0

    def get_outline(self, later: Snapshot | None = None) -> Outline:
        """Return the outline, preferring the labels that the objects have in a later snapshot."""
        keys, labels = list(self.objects)[: self.visible], (later or self).labels
        return Outline(
            tuple([labels.get(key, self.labels[key]) for key in keys]),
            tuple([type(self.objects[key]).__name__ for key in keys]),
        )

    def map_replayed_objects(self, original: Outline) -> dict[int, object]:
        """Return this replay's object for each label of the original run. Raises CannotRestore."""
        missing = dict(zip(*original, strict=True))
        objects, created = {}, []
        for label, value in zip(self.labels.values(), self.objects.values(), strict=True):
            if missing.pop(label, None):
                objects[label] = value
            else:
                created.append(value)
        for kind, value in itertools.zip_longest(missing.values(), created):
            if kind != type(value).__name__:
                raise CannotRestore(
                    f"{self.describe(value)} was different when the code was replayed after a wait"
                )
        return objects | dict(zip(missing, created, strict=True))

    def restore(self, own: Mapping[int, object] | None = None) -> Snapshot:
        """Put the contents back, using a task's own objects by label. Raises CannotRestore.

        Return the snapshot from which the next one inherits its labels.
        """
        swaps = self._find_replacements(own) if own else {}
        for rule, value, state in self.probes:
            if rule.probe is not None and rule.probe(swaps.get(id(value), value)) != state:
                raise self._refuse(value)
        is_unaffected = swaps.keys().isdisjoint
        # Members come before their containers, because their hashes can depend on their contents.
        for (read, write), target, contents in reversed(self.entries):
            if write is None:
                continue
            if swaps:
                target = swaps.get(id(target), target)
                if contents and not is_unaffected(map(id, contents)):
                    contents = tuple(map(swaps.get, map(id, contents), contents))
            current = read(target)
            if len(current) != len(contents) or (current and not all(map(is_, current, contents))):
                write(target, contents)
        for key, bulk in self.bulk.items():
            target = swaps.get(key, self.objects[key])
            if target != bulk.data:
                target[:] = bulk.data
        if not swaps:
            return self
        base = Snapshot()
        objects = list(map(swaps.get, self.objects, self.objects.values()))
        base.objects = dict(zip(map(id, objects), objects, strict=True))
        base.labels = dict(zip(map(id, objects), self.labels.values(), strict=True))
        base.bulk = {id(swaps[key]) if key in swaps else key: b for key, b in self.bulk.items()}
        return base

    def refill_sets(self) -> None:
        """Give each set a reproducible order, which otherwise depends on its past members."""
        for part, target, contents in self.entries:
            if part is SET and part.write is not None:
                part.write(target, contents)

    def has_numeric_set(self) -> bool:
        """Check for a set of integers, whose order in CPython is the same in every process."""
        return any(
            part is SET and len(contents) > 1 and all(type(item) is int for item in contents)
            for part, _, contents in self.entries
        )

    def _find_replacements(self, own: Mapping[int, object]) -> dict[int, Any]:
        """Return the objects to replace by ID, including immutable ones that refer to others."""
        swaps = {
            key: own[label]
            for key, label in self.labels.items()
            if label in own and id(own[label]) != key
        }
        is_changing = bool(swaps)
        rebuilt: dict[int, list[int]] = {}
        while is_changing:
            is_changing = False
            for index, (part, holder, contents) in enumerate(self.entries):
                if part.write or swaps.keys().isdisjoint(map(id, contents)):
                    continue
                key, contents = id(holder), tuple(map(swaps.get, map(id, contents), contents))
                members = list(map(id, contents))
                if self.labels.get(key) in own or rebuilt.get(key) == members:
                    continue
                if (twin := object_rules.rebuild(holder, contents)) is not None:
                    swaps[key], rebuilt[key], is_changing = twin, members, True
                elif index < self.shared:
                    raise self._refuse(holder)
        return swaps

    def _refuse(self, value: object) -> CannotRestore:
        kind = getattr(value, "type_name", type(value).__name__)
        return CannotRestore(
            f"{self.describe(value)} holds an object of type {kind}, whose state cannot be "
            "restored after a wait, a fork or a rewind; keep that state in numbers, lists or dicts"
        )

    def describe(self, value: object) -> str:
        """Name the variable through which an object was reached."""
        parents: dict[int, tuple[object, str]] = {}
        for part, parent, contents in self.entries:
            has_names = part.write and (part is object_rules.ATTRIBUTES or type(parent) is type)
            if has_names or part is object_rules.DICT:
                for name, child in object_rules.to_pairs(contents):
                    step = f".{name}" if has_names else f"[{name!r}]" if type(name) in ATOMS else ""
                    parents.setdefault(id(child), (parent, step))
            for child in contents:
                parents.setdefault(id(child), (parent, ""))
        path = ""
        while id(value) in parents and type(value) not in (AppModule, type(None)):
            value, step = parents.pop(id(value))
            path = step + path
        if path.startswith("['"):
            path = path[2:].replace("']", "", 1)
        return f"the variable `{path.lstrip('.')[:200]}`" if path else "a local variable"


class Heap:
    """Takes the snapshots of one interpreter. `modules` are the names of the app's own modules."""

    def __init__(self, modules: Container[str]) -> None:
        self.modules = modules
        self.rules: dict[type, Rule] = {}
        self.new_labels = itertools.count()
        self.snapshots: WeakSet[Snapshot] = WeakSet()

    def capture(
        self,
        base: Snapshot,
        shared: Sequence[object],
        own: Sequence[object],
        others: Iterable[object] | None,
        probes_own: bool = False,
    ) -> Snapshot:
        """Record everything that is reachable from three groups of roots. Raises TooLarge.

        Args:
            base: The snapshot whose labels and copies are reused.
            shared: The roots that all tasks can reach.
            own: The variables of the running task.
            others: The variables of waiting tasks, or None if only an outline is needed.
            probes_own: Whether the task's variables will be restored rather than created again.
        """
        if len(self.rules) > MAX_RULES:
            self.rules.clear()
        result = Snapshot()
        seen: dict[int, object] = {}
        values = self._walk(result, base, seen, shared, True)
        result.shared, shared_values = len(result.entries), len(values)
        if others is not None:
            result.size = result.shared_size = _measure_snapshot(result, values)
        values += self._walk(result, base, seen, own, probes_own)
        result.visible = len(result.objects)
        if own and result.has_unordered_objects:
            # A member of a shared set may also be in a variable, which gives it a reliable place.
            ordered = Snapshot()
            self._walk(ordered, result, {}, [*shared, *own], False)
            result.objects = ordered.objects
        if others is not None:
            values += self._walk(result, base, seen, others, False)
            if len(values) > shared_values:
                result.size = _measure_snapshot(result, values)
            self.snapshots.add(result)
        labels = map(base.labels.get, result.objects, self.new_labels)
        result.labels = dict(zip(result.objects, labels, strict=True))
        return result

    def _walk(
        self,
        result: Snapshot,
        base: Snapshot,
        seen: dict[int, object],
        roots: Iterable[object],
        has_probes: bool,
    ) -> list[object]:
        """Add objects to a snapshot, breadth first, and return all values inside them."""
        rules, objects, add_entry = self.rules, result.objects, result.entries.append
        values: list[object] = []
        # The members of sets come last, because their order differs in a replay.
        members: list[object] = []
        level: list[Any] = list(roots)
        while level:
            children: list[object] = []
            for value in [value for value in level if type(value) not in ATOMS]:
                key = id(value)
                if key in seen:
                    continue
                seen[key], kind = value, type(value)
                rule = rules.get(kind)
                if rule is None:
                    rule = rules[kind] = object_rules.build_rule(kind, self.modules)
                parts, probe, has_identity = rule
                if has_identity:
                    objects[key] = value
                if probe and has_probes:
                    result.probes.append((rule, value, probe(value)))
                for part in parts:
                    if part is BULK or (part is LIST and list.__len__(value) >= MIN_BULK_LENGTH):
                        if bulk := _copy_bulk(value, base.bulk.get(key)):
                            result.bulk[key] = bulk
                            continue
                    contents = part[0](value)
                    add_entry((part, value, contents))
                    if part is SET:
                        members += contents
                        result.has_unordered_objects |= not ATOMS.issuperset(map(type, contents))
                    else:
                        children += contents
            level, members = (children, members) if children else (members, [])
            values += level
            result.values += len(level)
            if result.values > MAX_VALUES:
                raise TooLarge(f"an app can keep at most {MAX_VALUES:,} values in memory")
        return values


def _copy_bulk(value: Any, earlier: Bulk | None) -> Bulk | None:
    if earlier is not None and earlier.data == value:
        return earlier
    is_flat = not isinstance(value, list) or ATOMS.issuperset(map(type, value))
    return Bulk(value) if is_flat else None


def _measure_values(values: Sequence[Any]) -> int:
    distinct = dict(zip(map(id, values), values, strict=True)).values()
    texts = [value for value in distinct if type(value) is str or type(value) is bytes]
    overhead = REFERENCE_BYTES * len(values) + VALUE_BYTES * len(distinct)
    return overhead + TEXT_BYTES * len(texts) + sum(map(len, texts))


def _measure_snapshot(snapshot: Snapshot, values: Sequence[object]) -> int:
    buffers = sum([bulk.size for bulk in snapshot.bulk.values()])
    return _measure_values(values) + OBJECT_BYTES * len(snapshot.objects) + buffers
