"""Iterators and generators that keep their position in attributes, where snapshots can reach it."""

from __future__ import annotations

import gc
import itertools
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from types import GeneratorType
from typing import TYPE_CHECKING, Any

from kubelab.node.programs.pyapp.library.attributes import get_public_attributes
from kubelab.node.programs.pyapp.object_rules import Opaque
from kubelab.node.programs.pyapp.tasks import RUN, count_step

if TYPE_CHECKING:
    from kubelab.node.programs.pyapp.interpreter import Interpreter

SEQUENCES = (list, tuple, range, str, bytes)
_KEYS: type = type({}.keys())
_VALUES: type = type({}.values())
_ITEMS: type = type({}.items())
_END = Opaque(None)
FINISHED = -1


class _Iterator:
    def __iter__(self) -> Iterator[Any]:
        return self

    def __next__(self) -> Any:
        raise NotImplementedError


class _SequenceIterator(_Iterator):
    def __init__(self, items: Any, index: int = 0, step: int = 1) -> None:
        self.items, self.index, self.step = items, index, step

    def __next__(self) -> Any:
        if self.index < 0 or not self.items[self.index : self.index + 1]:
            self.items = ()
            raise StopIteration
        self.index += self.step
        return self.items[self.index - self.step]


class _CollectionIterator(_SequenceIterator):
    def __init__(self, source: Any) -> None:
        self.kind = type(source)
        is_view = self.kind in (_KEYS, _VALUES, _ITEMS)
        self.source = gc.get_referents(source)[0] if is_view else source
        super().__init__(list(self.source))

    def __next__(self) -> Any:
        if self.items != () and len(self.items) != len(self.source):
            problems: dict[type, str] = {set: "Set changed size", deque: "deque mutated"}
            problem = problems.get(self.kind, "dictionary changed size")
            raise RuntimeError(f"{problem} during iteration")
        key = super().__next__()
        if self.kind not in (_VALUES, _ITEMS):
            return key
        value = dict.__getitem__(self.source, key)
        return value if self.kind is _VALUES else (key, value)


def iterate(items: Any, *sentinel: object) -> Iterator[Any]:
    """Return an iterator, as `iter` does."""
    if not sentinel and type(items) in SEQUENCES:
        return _SequenceIterator(items)
    if not sentinel and type(items) in (dict, set, frozenset, deque, _KEYS, _VALUES, _ITEMS):
        return _CollectionIterator(items)
    iterator: Iterator[Any] = iter(items, *sentinel)
    return iterator


def _reverse(items: Any) -> Iterator[object]:
    is_sequence = type(items) in SEQUENCES
    return _SequenceIterator(items, len(items) - 1, -1) if is_sequence else reversed(items)


_SUBSTITUTES: tuple[tuple[object, Callable[..., object]], ...] = (
    (iter, iterate),
    (reversed, _reverse),
    (enumerate, lambda iterable, start=0: zip(_Count(start), iterate(iterable), strict=False)),
    (zip, lambda *sources, strict=False: zip(*map(iterate, sources), strict=strict)),
    (map, lambda function, *sources: map(function, *map(iterate, sources))),
    (filter, lambda function, source: filter(function, iterate(source))),
)


def substitute(function: object) -> object:
    """Return the restorable version of a built-in function, unless the app has redefined it."""
    return next((ours for builtin, ours in _SUBSTITUTES if builtin is function), function)


class Cursor:
    """The state of a `for` loop or a `yield from` in a generator."""

    def __init__(self, items: object) -> None:
        self.iterator: Any = iterate(items)
        self.value: object = None

    def advance(self, receive: Callable[[], object] | None = None) -> bool:
        """Move to the next value, after passing on what the generator has received."""
        try:
            try:
                sent = receive() if receive else None
            except BaseException as error:
                if not hasattr(self.iterator, "throw"):
                    raise
                self.value = self.iterator.throw(error)
            else:
                self.value = next(self.iterator) if sent is None else self.iterator.send(sent)
        except StopIteration as end:
            self.value = end.value
            return False
        return True


class Generator(_Iterator):
    """A generator whose code `generators.py` has turned into an ordinary function.

    The function takes the number of the `yield` to continue from and a function that returns the
    sent value. It returns the next number and value.
    """

    def __init__(
        self, resume: Callable[[int, Callable[[], object]], tuple[int, object]], is_endless: bool
    ) -> None:
        self.resume, self.is_endless = resume, is_endless
        self.place, self.gi_running = 0, False

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        return GeneratorType

    def __next__(self) -> Any:
        return self._continue(type(None))

    def send(self, value: object) -> object:
        if not self.place and value is not None:
            raise TypeError("can't send non-None value to a just-started generator")
        return self._continue(lambda: value)

    def throw(self, error: Any, value: object = None, traceback: object = None) -> object:
        def fail() -> None:
            if isinstance(value, BaseException):
                raise value
            raise error if value is None else error(value)

        if self.place <= 0 and not self.gi_running:
            self.place = FINISHED
            fail()
        return self._continue(fail)

    def close(self) -> None:
        try:
            self.throw(GeneratorExit)
        except (GeneratorExit, StopIteration):
            return
        raise RuntimeError("generator ignored GeneratorExit")

    def _continue(self, receive: Callable[[], object]) -> object:
        if self.gi_running:
            raise ValueError("generator already executing")
        if self.place == FINISHED:
            raise StopIteration
        place, self.place, self.gi_running = self.place, FINISHED, True
        try:
            self.place, value = self.resume(place, receive)
        except StopIteration as error:
            raise RuntimeError("generator raised StopIteration") from error
        finally:
            self.gi_running = False
        if self.place == FINISHED:
            raise StopIteration if value is None else StopIteration(value)
        _note_source(self.is_endless)
        return value


def _note_source(is_endless: bool) -> None:
    if (run := RUN.get(None)) is not None:
        run.is_endless = is_endless


def generate(select: Callable[[object], list[Any]], items: object, is_nested: bool) -> Generator:
    """Evaluate a generator expression. `select` returns a list with an item's result, if any."""
    results: Iterator[Any] = _Chain.from_iterable(map(select, iterate(items)))
    results = _Chain.from_iterable(results) if is_nested else results

    def resume(place: int, receive: Callable[[], object]) -> tuple[int, object]:
        receive()
        value = next(results, _END)
        return (FINISHED, None) if value is _END else (1, value)

    return Generator(resume, False)


class _Count(_Iterator):
    def __init__(self, start: float = 0, step: float = 1) -> None:
        self.value, self.increment = start, step

    def __next__(self) -> Any:
        count_step()
        value, self.value = self.value, self.value + self.increment
        return value

    def __repr__(self) -> str:
        return f"count({self.value}{'' if self.increment == 1 else f', {self.increment}'})"


class _Cycle(_Iterator):
    def __init__(self, iterable: Iterable[object]) -> None:
        self.source, self.index = iterate(iterable), -1
        self.items: list[object] = []

    def __next__(self) -> Any:
        count_step()
        if self.index < 0 and (value := next(self.source, _END)) is not _END:
            self.items.append(value)
            return value
        if not self.items:
            raise StopIteration
        self.index += 1
        return self.items[self.index % len(self.items)]


class _Chain(_Iterator):
    def __init__(self, *sources: object) -> None:
        self.sources, self.current = iterate(sources), iterate(())

    @classmethod
    def from_iterable(cls, sources: object) -> _Chain:
        chain = cls()
        chain.sources = iterate(sources)
        return chain

    def __next__(self) -> Any:
        while (value := next(self.current, _END)) is _END:
            self.current = iterate(next(self.sources))
        return value


class _OneWayIterator(_Iterator):
    """Counts the uses of an iterator that cannot be restored, so that a snapshot notices them."""

    def __init__(self, iterator: Iterator[object]) -> None:
        self.type_name = type(iterator).__name__
        self.iterator, self.uses = iterator, 0

    def __next__(self) -> Any:
        count_step()
        self.uses += 1
        value = next(self.iterator)
        _note_source(False)
        return value

    def probe_state(self) -> object:
        return self.uses


def _count_uses(function: Any) -> Callable[..., object]:
    def create(*args: object, **options: object) -> object:
        result = function(*args, **options)
        is_several = isinstance(result, tuple)
        return tuple(map(_OneWayIterator, result)) if is_several else _OneWayIterator(result)

    return create


def build_itertools_module(interpreter: Interpreter) -> dict[str, object]:
    others = {name: _count_uses(value) for name, value in get_public_attributes(itertools).items()}
    return {**others, "count": _Count, "cycle": _Cycle, "chain": _Chain}


# A `for` loop over one of these can continue from a checkpoint.
RESUMABLE_TYPES = (*SEQUENCES, _Count, _Cycle, Generator)
