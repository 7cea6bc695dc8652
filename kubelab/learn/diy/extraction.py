"""Turn a class in a notebook into a module, by copying the statements that it depends on.

The statements come from the kernel's input history, in the order in which they ran. A name that a
statement reads refers to the last binding before it, and a name in a function's body refers to the
last binding of all. The history also holds experiments and code that failed, so the live values
decide where they can: a definition must match its live function, and plain data keeps its value.

This is an approximation, so `diy.save` loads and tests the result.
"""

from __future__ import annotations

import ast
import builtins
import inspect
import linecache
import sys
from collections.abc import Iterator
from contextlib import suppress
from types import FunctionType, ModuleType
from typing import cast

from kubelab.cluster.cluster import Cluster
from kubelab.learn.diy.statements import Statement, split_cell
from kubelab.sim.user_code.mistakes import is_student_file

Namespace = dict[str, object]

# Loading a saved file must not repeat any of these calls.
EXPERIMENTS = {
    "get_ipython",
    "input",
    "kubelab.Cluster",
    "diy.test",
    "diy.save",
    "diy.finale",
    "diy.load",
}


def extract_source(program: type) -> str:
    """Return a module that defines a class and everything that it refers to."""
    collector = _Collector(program, ())
    collector.add_value(program)
    return "".join(f"{line}\n" for line in sorted(collector.futures)) + collector.render()


def _iter_own_functions(value: object) -> Iterator[FunctionType]:
    """Iterate over the functions that the student wrote: the value itself, or its methods."""
    for member in vars(value).values() if isinstance(value, type) else [value]:
        if isinstance(member, property):
            member = member.fget
        if inspect.getattr_static(member, "__wrapped__", None):
            member = inspect.unwrap(cast(FunctionType, member))
        if isinstance(member, FunctionType):
            file = member.__code__.co_filename
            is_own = is_student_file(file) and "-packages" not in file and file != "<string>"
            is_solution = str(member.__module__).startswith("kubelab.learn.diy.solutions")
            if (is_own or is_solution) and linecache.getlines(file):
                yield member


def _read_cell(function: FunctionType) -> str:
    return "".join(linecache.getlines(function.__code__.co_filename))


def _find_namespace(value: object) -> Namespace:
    """Return the globals of the notebook or file in which a class or function was defined."""
    for owner in getattr(value, "__mro__", [value]):
        for function in _iter_own_functions(owner):
            if function.__module__ == value.__module__:
                return function.__globals__
    return getattr(sys.modules.get(value.__module__), "__dict__", {})


def _list_cells(root: object, namespace: Namespace) -> list[str]:
    """Return the input history. Without one, return the sources of the namespace's functions."""
    history = namespace.get("_ih")
    if isinstance(history, list) and any(history):
        return history
    cells = [
        _read_cell(function)
        for value in (*namespace.values(), root)
        for owner in (reversed(value.__mro__) if isinstance(value, type) else [value])
        for function in _iter_own_functions(owner)
        if function.__globals__ is namespace
    ]
    return list(dict.fromkeys(cells)) or [
        "".join(linecache.getlines(str(namespace.get("__file__"))))
    ]


def _format_literal(value: object) -> str | None:
    if value is None or type(value) in (bool, int, float, str, bytes, tuple, list, set, dict):
        with suppress(ValueError, SyntaxError, RecursionError):
            if ast.literal_eval(repr(value)) == value:
                return repr(value)
    return None


def _format_import(name: str, value: object) -> str | None:
    original = getattr(value, "__name__", name)
    alias = "" if original == name else f" as {name}"
    if isinstance(value, ModuleType):
        return f"import {original}{alias}"
    module = getattr(getattr(value, "__self__", None) or value, "__module__", None)
    module = getattr(value, "__module__", None) or module or "__main__"
    if module != "__main__" and getattr(sys.modules.get(module), original, None) is value:
        return f"from {module} import {original}{alias}"
    return None


class _Collector:
    """Selects the statements of one namespace. A position is an index into `statements`."""

    def __init__(self, root: object, importers: tuple[Namespace, ...]) -> None:
        self.namespace = _find_namespace(root)
        self.open_namespaces = (*importers, self.namespace)
        cells = _list_cells(root, self.namespace)
        split = {cell: split_cell(cell) for cell in dict.fromkeys(cells)}
        self.statements = [statement for cell in cells for statement in split[cell]]
        self.end = len(self.statements)
        self.futures = {s.text for s in self.statements if s.text.startswith("from __future__ ")}
        self.known_names = {*self.namespace, *vars(builtins)}
        self.known_names.update(*(statement.names.bound for statement in self.statements))
        self.selected: set[int] = set()
        self.resolved: set[tuple[str, int]] = set()
        # Code that is generated from live values, by the position that it follows and by name.
        self.generated: dict[tuple[int, str], str] = {}
        # The classes and functions of other files are copied, so that the module stands alone.
        self.others: list[_Collector] = []
        self._helpers: dict[tuple[int, bool], list[Statement]] = {}

    def render(self) -> str:
        parts = {
            (at, ""): self.statements[at].text for at in sorted(self.selected)
        } | self.generated
        source, was_long = "".join(other.render() for other in self.others), True
        for _, text in sorted(parts.items()):
            is_long = "\n" in text
            source += ("\n\n" if source and (is_long or was_long) else "") + f"{text}\n"
            was_long = is_long
        return source

    def add_value(self, value: object) -> str:
        """Add a class or function, and return the name that the module gives it."""
        name = str(getattr(value, "__name__", ""))
        if self.namespace.get(name) is not value:
            # A later definition may have taken the name, or a function may have created the value.
            position = self._find_definition(name, value, self.end)
            if position is not None:
                self._add_statement(position)
                return name
            name = next((key for key, other in self.namespace.items() if other is value), "")
        if self._find_binding(name, self.end) is None:
            raise ValueError(
                f"cannot find the source of {getattr(value, '__name__', value)}; define it with "
                "class or def, at the top level of a cell"
            )
        self._add_name(name, self.end)
        return name

    def _find_definition(self, name: str, value: object, before: int) -> int | None:
        """Return the position of the statement from which a live class or function came."""
        functions = [f for f in _iter_own_functions(value) if f.__qualname__.split(".")[0] == name]
        for position in reversed(range(before if functions else 0)):
            statement, line = self.statements[position], functions[0].__code__.co_firstlineno
            if statement.is_definition and name in statement.names.bound:
                last = statement.node.end_lineno or 0
                is_at_line = last - statement.text.count("\n") <= line <= last
                if is_at_line and statement.text in _read_cell(functions[0]):
                    return position
        return None

    def _find_binding(self, name: str, before: int) -> int | None:
        """Return the position of the last statement that gave a name its value."""
        for position in reversed(range(before)):
            statement = self.statements[position]
            if name not in statement.names.bound:
                continue
            if statement.is_definition:
                # A definition after the live one never ran, because its cell failed.
                live = self._find_definition(name, self.namespace.get(name), before)
                return position if live is None else live
            if not self._has_failed(statement):
                return position
        return None

    def _has_failed(self, statement: Statement) -> bool:
        match statement.node:
            case ast.Import([alias]):
                return alias.name not in sys.modules
            case ast.ImportFrom(str(module), [alias], 0):
                return alias.name != "*" and not hasattr(sys.modules.get(module), alias.name)
        return not statement.names.read <= self.known_names

    def _add_name(self, name: str, before: int) -> None:
        """Add the code that gives a name the value that it had at a position."""
        if (name, before) in self.resolved or (name.startswith("__") and name.endswith("__")):
            return
        self.resolved.add((name, before))
        binding = self._find_binding(name, before)
        changes = self._list_changes(name, binding)
        positions = [at for at in (binding, *changes) if at is not None and at < before]
        is_live = name in self.namespace and binding == self._find_binding(name, self.end)
        if before == self.end and not is_live:
            return
        if is_live and all(at < before for at in changes) and self._add_live_value(name, positions):
            return
        if self._is_experiment(binding) if binding is not None else is_live and not changes:
            raise ValueError(
                f"cannot save the global variable {name}, because it comes from a cluster, a test "
                "or a magic, or its source is not available; create it inside your class, or "
                "assign it with ordinary Python in a cell"
            )
        for position in positions:
            self._add_statement(position)
        if is_live and _format_literal(self.namespace[name]) is None:
            # Later changes reach the same object, as when a cell adds a method to a class.
            self._add_name(name, self.end)
        if binding is not None and not self.statements[binding].replaces_names:
            earlier = self._find_binding(name, binding)
            if earlier is not None and not self._is_experiment(earlier):
                self._add_name(name, binding)

    def _add_live_value(self, name: str, positions: list[int]) -> bool:
        """Generate code from a name's value, unless the statements at `positions` are better."""
        value, text = self.namespace[name], None
        if (literal := _format_literal(value)) is not None:
            if len(positions) != 1 or not self._is_initial_value(positions[0], value):
                text = f"{name} = {literal}"
        elif any(self.statements[at].is_definition for at in positions):
            return False
        elif other := self._find_collector(value):
            original = other.add_value(value)
            self.futures |= other.futures
            for position in positions[1:]:
                self._add_statement(position)
            if original == name:
                return True
            text, positions = f"{name} = {original}", positions[:1]
        elif not positions:
            text = _format_import(name, value)
        if text is not None:
            self.generated[max(positions, default=-1), name] = text
        return text is not None

    def _find_collector(self, value: object) -> _Collector | None:
        """Return the collector for a value from another file of the student's."""
        owners = value.__mro__ if isinstance(value, type) else [value]
        if not any(any(_iter_own_functions(owner)) for owner in owners):
            return None
        namespace = _find_namespace(value)
        if any(namespace is other for other in self.open_namespaces):
            return None
        if not any(other is value for other in namespace.values()):
            return None
        if not any(other.namespace is namespace for other in self.others):
            self.others.append(_Collector(value, self.open_namespaces))
        return next(other for other in self.others if other.namespace is namespace)

    def _is_initial_value(self, position: int, value: object) -> bool:
        """Check whether a statement assigns the value, or an empty cache that the class filled."""
        statement = self.statements[position]
        if isinstance(statement.node, ast.Assign | ast.AnnAssign) and statement.node.value:
            with suppress(ValueError, TypeError):
                initial = ast.literal_eval(statement.node.value)
                later = self.statements[position + 1 :]
                is_cache = (
                    initial in ([], {}, set())
                    and any(statement.names.bound & s.names.modified_later for s in later)
                    and not any(statement.names.bound & s.names.modified for s in later)
                )
                return bool(initial == value) or is_cache
        return False

    def _add_statement(self, position: int) -> None:
        if position in self.selected:
            return
        self.selected.add(position)
        names = self.statements[position].names
        helpers = self._list_helpers(position, with_classes=True)
        for name in sorted(names.read.union(*(helper.names.read_later for helper in helpers))):
            self._add_name(name, position)
        for name in sorted(names.read_later):
            self._add_name(name, self.end)

    def _list_helpers(self, position: int, with_classes: bool = False) -> list[Statement]:
        """Return the definitions of the functions that a statement may call, even indirectly."""
        if (position, with_classes) not in self._helpers:
            helpers = self._helpers[position, with_classes] = []
            statement = self.statements[position]
            bases = {ast.unparse(base) for base in getattr(statement.node, "bases", ())}
            names = sorted(statement.names.read - bases)
            for name in names:
                if (binding := self._find_binding(name, position)) is None:
                    continue
                helper = self.statements[binding]
                if (helper.is_definition or helper.names.read_later) and (
                    with_classes or not isinstance(helper.node, ast.ClassDef)
                ):
                    helpers.append(helper)
                    names += sorted(helper.names.read_later - set(names))
        return self._helpers[position, with_classes]

    def _list_changes(self, name: str, binding: int | None) -> list[int]:
        """Return the positions of the statements that modify a name's value after it was bound."""
        value = self.namespace.get(name)
        if isinstance(value, ModuleType) or (hasattr(builtins, name) and binding is None):
            return []
        is_own_object = type(value).__module__ == self.namespace.get("__name__")
        changes = []
        for position in range(0 if binding is None else binding + 1, self.end):
            statement = self.statements[position]
            names = statement.names
            called = [helper.names for helper in self._list_helpers(position)]
            is_change = (
                name in names.modified
                or (is_own_object and name in names.receivers)
                or any(name in function.modified_later for function in called)
                or (
                    name in names.read
                    and not callable(value)
                    and any(function.modifies_arguments for function in called)
                )
            )
            if is_change and not self._has_failed(statement) and not self._is_experiment(position):
                changes.append(position)
        return changes

    def _is_experiment(self, position: int) -> bool:
        """Check whether running a statement would use a cluster, a test or the kernel."""
        statement = self.statements[position]
        if statement.is_definition or statement.is_import:
            return False
        for part in (statement, *self._list_helpers(position)):
            values = [self.namespace.get(name) for name in part.names.read | part.names.read_later]
            calls = {ast.unparse(n.func) for n in ast.walk(part.node) if isinstance(n, ast.Call)}
            if calls & EXPERIMENTS or any(v is Cluster or isinstance(v, Cluster) for v in values):
                return True
        return False
