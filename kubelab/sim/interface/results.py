"""Strings, lists and tuples that behave as the plain ones do, but display well in a notebook."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import NamedTuple, SupportsIndex, TypeVar, cast, overload

from kubelab.sim.interface.tables import Printer, Table, TableDisplay, format_printable

T = TypeVar("T")
_List = TypeVar("_List")

# The length at which a display cuts off stored data, and a record no longer fits one line.
MAX_VALUE_LENGTH = 48
MAX_RECORD_LENGTH = 200


class Text(str):
    """Text that displays as in a terminal, without quotes. So does a slice of several lines."""

    __slots__ = ()

    def __getitem__(self, index: SupportsIndex | slice) -> str:
        part = str.__getitem__(self, index)
        return Text(part) if "\n" in part and part.strip() else part

    def _repr_pretty_(self, printer: Printer, cycle: bool) -> None:
        printer.text(self.rstrip("\n"))


class ResultList(list[T]):
    """A list whose slices keep its class and its attributes."""

    _name_advice = ""

    @overload
    def __getitem__(self, index: SupportsIndex) -> T: ...
    @overload
    def __getitem__(self: _List, index: slice) -> _List: ...
    def __getitem__(self, index: SupportsIndex | slice) -> object:
        if isinstance(index, str):
            raise TypeError(f"a list's index must be a number, got {index!r}{self._name_advice}")
        if not isinstance(index, slice):
            return super().__getitem__(index)
        part = type(self).__new__(type(self))
        vars(part).update(vars(self))
        part.extend(super().__getitem__(index))
        return part


class RecordList(TableDisplay, ResultList[T]):
    """A list with a row for each record. If it has none, it displays the text `empty`."""

    def __init__(
        self, records: Iterable[T] = (), empty: str = "[]", columns: tuple[str, ...] = ()
    ) -> None:
        super().__init__(records)
        self._empty, self._columns = empty, columns

    def to_records(self) -> list[dict[str, object]]:
        return [build_row(record) for record in self]

    def _build_table(self) -> Table:
        return tabulate(self.to_records(), *([] if self else [self._empty]))


class RecordTuple(TableDisplay, tuple[T, ...]):
    """A tuple with a row for each record."""

    __slots__ = ()

    @overload
    def __getitem__(self, index: SupportsIndex) -> T: ...
    @overload
    def __getitem__(self, index: slice) -> RecordTuple[T]: ...
    def __getitem__(self, index: SupportsIndex | slice) -> object:
        if isinstance(index, slice):
            return RecordTuple(super().__getitem__(index))
        return super().__getitem__(index)

    def to_records(self) -> list[dict[str, object]]:
        return [build_row(record) for record in self]

    def _build_table(self) -> Table:
        return tabulate(self.to_records(), *([] if self else ["()"]))


def build_row(record: object) -> dict[str, object]:
    """Return a record's row: the one that its `_build_row` method chooses, or all its fields."""
    build = getattr(record, "_build_row", None) or getattr(record, "_asdict", None)
    return dict(build()) if build else {"value": record}


def tabulate(rows: list[dict[str, object]], *above: str) -> Table:
    """Build a table from rows. The column `value` holds stored data, so only its start is shown."""
    columns = list(dict.fromkeys(name for row in rows for name in row))
    return Table(columns, [[_format_cell(row, name) for name in columns] for row in rows], above)


def _format_cell(row: Mapping[str, object], name: str) -> object:
    cell = row.get(name)
    if name == "value" and isinstance(cell, str) and len(cell) > MAX_VALUE_LENGTH:
        return f"{cell[:MAX_VALUE_LENGTH]}…"
    return ", ".join(map(str, cell)) if isinstance(cell, (list, tuple)) else cell


def display_briefly(record_type: type[T]) -> type[T]:
    """Make a notebook show a long named tuple with one shortened line for each field."""
    record_type._repr_pretty_ = _print_fields  # type: ignore[attr-defined]
    return record_type


def _print_fields(record: object, printer: Printer, cycle: bool) -> None:
    text = repr(record)
    if len(text) > MAX_RECORD_LENGTH:
        fields = cast(NamedTuple, record)._asdict()
        lines = [f"    {format_printable(f'{name}={value!r}')}," for name, value in fields.items()]
        text = "\n".join([f"{type(record).__name__}(", *lines, ")"])
    printer.text(text)
